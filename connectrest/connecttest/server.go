package connecttest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// request is a parsed HTTP request.
type request struct {
	ctx       context.Context //nolint:containedctx // a request is one call: it lives as long as its context
	process   *process
	method    string
	path      string   // as sent
	segments  []string // unescaped
	query     url.Values
	header    http.Header
	body      []byte
	host      string
	follower  *Follower    // that received the request, nil for the leader
	readFault requestFault // StaleOffsets or ShortOffsets, nil for none
	partial   *PartialWrite
}

// name is the connector's name in paths that have one.
func (r *request) name() string {
	if len(r.segments) < 2 {
		return ""
	}
	return r.segments[1]
}

// task is the task number in paths that have one; the route made sure of it.
func (r *request) task() int {
	n, err := strconv.Atoi(r.segments[3])
	if err != nil {
		return -1
	}
	return n
}

// flag reads a boolean query parameter as JAX-RS does: anything but true is
// false.
func (r *request) flag(name string) bool { return strings.EqualFold(r.query.Get(name), "true") }

// route is one resource method. A segment * is a connector or plugin name, # a
// task number.
type route struct {
	method, path string
	available    func(version) bool // nil: in every version
	takesBody    bool               // the method has an entity parameter
	handle       func(*Worker, *request) (answer, *restError)
}

var routes = []route{
	{"GET", "", nil, false, (*Worker).getRoot},
	{"GET", "health", version.hasHealth, false, (*Worker).getHealth},
	{"GET", "connectors", nil, false, (*Worker).listConnectors},
	{"POST", "connectors", nil, true, (*Worker).createConnector},
	{"GET", "connectors/*", nil, false, (*Worker).getConnector},
	{"DELETE", "connectors/*", nil, false, (*Worker).deleteConnector},
	{"GET", "connectors/*/config", nil, false, (*Worker).getConfig},
	{"PUT", "connectors/*/config", nil, true, (*Worker).putConfig},
	{"PATCH", "connectors/*/config", version.hasPatchConfig, true, (*Worker).patchConfig},
	{"GET", "connectors/*/status", nil, false, (*Worker).getStatus},
	{"GET", "connectors/*/tasks", nil, false, (*Worker).getTasks},
	{"GET", "connectors/*/tasks-config", version.hasTasksConfig, false, (*Worker).getTasksConfig},
	{"GET", "connectors/*/tasks/#/status", nil, false, (*Worker).getTaskStatus},
	{"POST", "connectors/*/tasks/#/restart", nil, false, (*Worker).restartTask},
	{"POST", "connectors/*/restart", nil, false, (*Worker).restartConnector},
	{"PUT", "connectors/*/pause", nil, false, (*Worker).pauseConnector},
	{"PUT", "connectors/*/resume", nil, false, (*Worker).resumeConnector},
	{"PUT", "connectors/*/stop", version.hasStop, false, (*Worker).stopConnector},
	{"GET", "connectors/*/offsets", version.hasStop, false, (*Worker).getOffsets},
	{"PATCH", "connectors/*/offsets", version.hasAlterOffsets, true, (*Worker).alterOffsets},
	{"DELETE", "connectors/*/offsets", version.hasAlterOffsets, false, (*Worker).resetOffsets},
	{"GET", "connectors/*/topics", nil, false, (*Worker).getTopics},
	{"PUT", "connectors/*/topics/reset", nil, false, (*Worker).resetTopics},
	{"POST", "connectors/*/tasks", nil, true, (*Worker).internalOnly},
	{"PUT", "connectors/*/fence", nil, false, (*Worker).internalOnly},
	{"GET", "admin/loggers", nil, false, (*Worker).listLoggers},
	{"GET", "admin/loggers/*", nil, false, (*Worker).getLogger},
	{"PUT", "admin/loggers/*", nil, true, (*Worker).setLogger},
	{"GET", "connector-plugins", nil, false, (*Worker).listPlugins},
	{"GET", "connector-plugins/*/config", nil, false, (*Worker).getPluginConfig},
	{"PUT", "connector-plugins/*/config/validate", nil, true, (*Worker).validatePlugin},
}

func (rt route) matches(segments []string) bool {
	want := strings.Split(rt.path, "/")
	if rt.path == "" {
		want = nil
	}
	return slices.EqualFunc(want, segments, func(w, s string) bool {
		if w == "#" {
			_, err := strconv.ParseInt(s, 10, 32)
			return err == nil
		}
		return w == "*" && s != "" || w == s
	})
}

// serveHTTP reads a request to the leader or to a follower, applies faults, and responds.
func (w *Worker) serveHTTP(p *process, f *Follower, rw http.ResponseWriter, hr *http.Request) {
	ctx, cancel := context.WithCancel(hr.Context())
	defer cancel()
	defer context.AfterFunc(p.live, cancel)()
	r := &request{
		ctx: ctx, process: p, method: hr.Method, path: hr.URL.EscapedPath(), query: hr.URL.Query(),
		header: hr.Header, host: hr.Host, follower: f,
	}
	faults := w.faults
	if f != nil {
		faults = f.faults
	}
	if refused := w.opts.readPath(r); refused != nil {
		refused.send(rw, false)
		return
	}
	body, err := io.ReadAll(hr.Body)
	if err != nil {
		panic(http.ErrAbortHandler) // the caller went away
	}
	r.body = body
	if fault := faults.request(r); fault != nil {
		w.serveFault(fault, rw, r)
		return
	}
	w.dispatch(r).send(rw, false)
}

// dispatch does what the request asks for and returns the answer.
func (w *Worker) dispatch(r *request) answer {
	a, err := w.route(r)
	if err != nil {
		return err.answer()
	}
	return a
}

func (w *Worker) route(r *request) (answer, *restError) {
	method := r.method
	if method == http.MethodHead {
		method = http.MethodGet
	}
	var allowed []string
	for _, rt := range routes {
		if !rt.matches(r.segments) || rt.available != nil && !rt.available(w.opts.version) {
			continue
		}
		if rt.method != method {
			allowed = append(allowed, rt.method)
			continue
		}
		if refused, err := r.negotiate(rt.takesBody); err != nil || refused.status != 0 {
			return refused, err
		}
		return rt.handle(w, r)
	}
	switch {
	case len(allowed) == 0:
		return answer{}, routeError(http.StatusNotFound)
	case method == http.MethodOptions:
		return optionsAnswer(allowed), nil
	default:
		return answer{}, routeError(http.StatusMethodNotAllowed)
	}
}

// waitFailed returns a worker's error for a wait that ended early.
func (w *Worker) waitFailed(ctx context.Context, r *request) *restError {
	if errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
		return w.requestTimedOut(r)
	}
	return internalError("Request interrupted")
}

// requestTimedOut names the stage that the worker is in.
func (w *Worker) requestTimedOut(r *request) *restError {
	if !w.opts.version.reportsStage() {
		return internalError("Request timed out")
	}
	stage := "The worker is currently flushing updates to the status topic"
	if len(r.segments) == 3 && r.segments[2] == "offsets" && r.method != http.MethodGet {
		stage = "The last operation the worker completed was modifying offsets for connector " + r.name()
	}
	return internalError("Request timed out. %s, which began at %s", stage, time.Now().UTC().Format(time.RFC3339))
}

func mustBeStopped(name string) *restError {
	return badRequest("Connectors must be in the STOPPED state before their offsets can be modified. This can be done "+
		"for the specified connector by issuing a 'PUT' request to the '/connectors/%s/stop' endpoint", name)
}

// answer is one HTTP answer, complete before the first byte is sent, so that a
// fault can keep it back, cut it or replace it.
type answer struct {
	status      int
	contentType string // none when empty, as real workers send for 404, 405 and 415 of a route
	location    string
	allow       string
	body        []byte
}

const (
	contentJSON = "application/json"
	contentHTML = "text/html;charset=iso-8859-1" // Jetty's own error pages
)

func jsonAnswer(status int, v any) answer {
	return answer{status: status, contentType: contentJSON, body: encodeJSON(v)}
}

func emptyAnswer(status int) answer { return answer{status: status} }

// errorBody is ErrorMessage of org.apache.kafka.connect.runtime.rest.entities.
type errorBody struct {
	Code    int    `json:"error_code"`
	Message string `json:"message"`
}

// restError is an exception that ConnectExceptionMapper turns into an answer.
type restError struct {
	status  int
	message string
	bare    bool // sent without a Content-Type: the error came from the router, not from a resource
}

func (e *restError) Error() string { return fmt.Sprintf("%d %s", e.status, e.message) }

func (e *restError) answer() answer {
	a := jsonAnswer(e.status, errorBody{e.status, e.message})
	if e.bare {
		a.contentType = ""
	}
	return a
}

func badRequest(format string, args ...any) *restError {
	return &restError{status: http.StatusBadRequest, message: fmt.Sprintf(format, args...)}
}

func notFound(format string, args ...any) *restError {
	return &restError{status: http.StatusNotFound, message: fmt.Sprintf(format, args...)}
}

func forbidden(format string, args ...any) *restError {
	return &restError{status: http.StatusForbidden, message: fmt.Sprintf(format, args...)}
}

func conflict(format string, args ...any) *restError {
	return &restError{status: http.StatusConflict, message: fmt.Sprintf(format, args...)}
}

func internalError(format string, args ...any) *restError {
	return &restError{status: http.StatusInternalServerError, message: fmt.Sprintf(format, args...)}
}

// routeError is what Jersey answers before a resource is reached.
func routeError(status int) *restError {
	return &restError{status: status, message: fmt.Sprintf("HTTP %d %s", status, http.StatusText(status)), bare: true}
}

// jettyPage is an error page of the HTTP server beneath Connect: what is sent
// for a path that Jetty refuses, and for every path while the worker starts.
func jettyPage(status int, uri, message string) answer {
	return answer{status: status, contentType: contentHTML, body: fmt.Appendf(nil, `<html>
<head>
<meta http-equiv="Content-Type" content="text/html;charset=ISO-8859-1"/>
<title>Error %[1]d %[3]s</title>
</head>
<body>
<h2>HTTP ERROR %[1]d %[3]s</h2>
<table>
<tr><th>URI:</th><td>%[2]s</td></tr>
<tr><th>STATUS:</th><td>%[1]d</td></tr>
<tr><th>MESSAGE:</th><td>%[3]s</td></tr>
</table>
<hr/><a href="https://jetty.org/">Powered by Jetty://</a><hr/>

</body>
</html>
`, status, uri, message)}
}

// send writes a. With cut it sends the headers and half of the body and then
// breaks the connection; of an answer without a body, nothing.
func (a answer) send(w http.ResponseWriter, cut bool) {
	if cut && len(a.body) == 0 {
		panic(http.ErrAbortHandler)
	}
	h := w.Header()
	if a.contentType != "" {
		h.Set("Content-Type", a.contentType)
	} else {
		h["Content-Type"] = nil // or net/http would guess one
	}
	if a.location != "" {
		h.Set("Location", a.location)
	}
	if a.allow != "" {
		h.Set("Allow", a.allow)
	}
	body := a.body
	if a.status != http.StatusNoContent {
		h.Set("Content-Length", strconv.Itoa(len(body)))
	}
	if cut {
		body = body[:len(body)/2]
	}
	w.WriteHeader(a.status)
	_, _ = w.Write(body) // an error means that the caller has disconnected
	if cut {
		_ = http.NewResponseController(w).Flush()
		panic(http.ErrAbortHandler)
	}
}

// negotiate imitates Jersey's checks of Content-Type and Accept, which run before a
// resource sees the request. Every resource consumes and produces JSON. A returned
// answer that has a status comes from the underlying HTTP server.
func (r *request) negotiate(takesBody bool) (answer, *restError) {
	unreadable := takesBody && len(r.body) > 0
	if sent, ok := r.header["Content-Type"]; ok {
		t := mediaType(sent[0])
		switch {
		case t == "":
			return jettyPage(http.StatusBadRequest, "http://"+r.host+r.path, "Bad Request"), nil
		case t == contentJSON:
			unreadable = false
		case t != "application/*" && t != "*/*":
			// This applies whether or not a body is present or expected.
			return answer{}, routeError(http.StatusUnsupportedMediaType)
		}
	}
	if accepted, ok := r.header["Accept"]; ok && !acceptsJSON(strings.Join(accepted, ",")) {
		return answer{}, routeError(http.StatusNotAcceptable)
	}
	if unreadable {
		// A resource matched, but its parameter cannot be read from this media type.
		err := routeError(http.StatusUnsupportedMediaType)
		err.bare = false
		return answer{}, err
	}
	return answer{}, nil
}

func acceptsJSON(accept string) bool {
	return slices.ContainsFunc(strings.Split(accept, ","), func(s string) bool {
		t := mediaType(s)
		return t == contentJSON || t == "application/*" || t == "*/*"
	})
}

// mediaType is the type without its parameters, empty for none.
func mediaType(header string) string {
	t, _, err := mime.ParseMediaType(strings.TrimSpace(header))
	if err != nil || !strings.Contains(t, "/") {
		return ""
	}
	return t
}

// methodOrder is the order in which a worker lists methods, that of a HashSet.
var methodOrder = []string{
	http.MethodHead, http.MethodDelete, http.MethodPost, http.MethodGet, http.MethodOptions, http.MethodPut, http.MethodPatch,
}

// optionsAnswer lists the methods of a path.
func optionsAnswer(allowed []string) answer {
	allowed = append(allowed, http.MethodOptions)
	if slices.Contains(allowed, http.MethodGet) {
		allowed = append(allowed, http.MethodHead)
	}
	slices.SortFunc(allowed, func(a, b string) int { return slices.Index(methodOrder, a) - slices.Index(methodOrder, b) })
	return answer{
		status: http.StatusOK, contentType: "text/plain", allow: strings.Join(allowed, ","), body: []byte(strings.Join(allowed, ", ")),
	}
}

// internalOnly are resources that workers call among themselves, with a
// signature.
func (w *Worker) internalOnly(*request) (answer, *restError) {
	return answer{}, badRequest("Internal request missing required signature")
}

// readPath splits the path. Jetty 12 (Kafka 4.0) rejects ambiguous paths with its own
// error page. A connector whose name has a percent sign, a slash or a backslash can
// therefore be created there, but cannot be addressed.
func (o *options) readPath(r *request) *answer {
	path := strings.TrimPrefix(r.path, "/")
	path = strings.TrimSuffix(path, "/")
	if path == "" && r.path != "//" {
		return nil
	}
	for s := range strings.SplitSeq(path, "/") {
		s, _, _ = strings.Cut(s, ";") // a matrix parameter
		u, err := url.PathUnescape(s)
		if err != nil || strings.ContainsRune(u, 0) {
			a := jettyPage(http.StatusBadRequest, "/badMessage", "Bad Request")
			return &a
		}
		if o.version.strictPaths() {
			if why := whyRefused(s, u); why != "" {
				a := jettyPage(http.StatusBadRequest, "/badURI", why)
				return &a
			}
		}
		r.segments = append(r.segments, u)
	}
	return nil
}

// whyRefused returns Jetty 12's reason for rejecting a path segment, or "" if the
// segment is accepted.
func whyRefused(sent, unescaped string) string {
	sent = strings.ToLower(sent)
	switch {
	case sent == "":
		return "Ambiguous URI empty segment"
	case strings.Contains(sent, "%2f"):
		return "Ambiguous URI path separator"
	case strings.Contains(sent, "%25"):
		return "Ambiguous URI path encoding"
	case strings.Contains(sent, "%") && (unescaped == "." || unescaped == ".."):
		return "Ambiguous URI path segment"
	case !utf8.ValidString(unescaped):
		return "Bad UTF-8 encoding"
	case strings.ContainsFunc(unescaped, func(c rune) bool { return c < ' ' || c == 0x7f || c == '\\' }):
		return "Suspicious Path Character"
	default:
		return ""
	}
}
