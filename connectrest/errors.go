package connectrest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// Sentinel errors for [errors.Is]. One error may match several of them.
var (
	// ErrNotFound means that the worker has no such connector, task, plugin or logger.
	ErrNotFound = errors.New("not found")
	// ErrNoStatus means that the status topic has no entry for the connector yet. The
	// connector may still exist: its status appears about 10 to 200 ms after creation.
	ErrNoStatus = errors.New("connector has no status yet")
	// ErrExists means that a connector with that name exists.
	ErrExists = errors.New("connector already exists")
	// ErrRebalance means that the workers are rebalancing or know no leader. Nothing
	// was done.
	ErrRebalance = errors.New("workers are rebalancing")
	// ErrStaleConfig means that the worker has not read a configuration change yet.
	// Nothing was done.
	ErrStaleConfig = errors.New("worker has not read the newest configuration yet")
	// ErrNotStopped means that the connector is not STOPPED or still has tasks. Nothing
	// was done.
	ErrNotStopped = errors.New("connector is not stopped")
	// ErrUnsupported means that the worker or the connector does not support the call.
	ErrUnsupported = errors.New("not supported by this worker")
	// ErrUnauthorized means that the credentials are missing, wrong (401, or 407 from a
	// proxy) or could not be obtained. Nothing was done.
	ErrUnauthorized = hint.Sentinel(hint.Failure, "not authorized", "check the credentials: {set:connect.user}")
	// ErrForbidden means that the credentials lack the permission (403). Nothing was
	// done.
	ErrForbidden = errors.New("forbidden")
	// ErrForwarding means that the worker could not forward the request to the leader.
	ErrForwarding = errors.New("worker could not forward the request to another worker")
	// ErrNotReady means that the worker, or a gateway in front of it, is temporarily
	// unavailable.
	ErrNotReady = errors.New("worker is not ready")
	// ErrTimedOut means that the worker's 90 s request timeout or [WithAttemptTimeout]
	// expired. The operation may still complete. For a write, the error also matches
	// [ErrOutcomeUnknown] unless it matches [ErrUnreachable].
	ErrTimedOut = errors.New("timed out")
	// ErrUnreachable means that no connection was made, so nothing was sent.
	ErrUnreachable = errors.New("worker cannot be reached")
	// ErrNoAnswer means that the connection broke or the attempt timed out before the
	// response was complete.
	ErrNoAnswer = errors.New("no complete response")
	// ErrOutcomeUnknown means that a write was sent and may have taken effect, or may
	// do so later. Read the state back before you send anything else.
	ErrOutcomeUnknown = hint.Sentinel(hint.Unknown, "outcome unknown", "{run:verify}")
	// ErrRejected means that the connector rejected the values. Nothing was done, and
	// retrying does not help.
	ErrRejected = errors.New("rejected by the connector")
	// ErrBadRequest means that the worker or this client found the request or the
	// configuration invalid. Nothing was done.
	ErrBadRequest = errors.New("bad request")
	// ErrUnexpected means that the response is not a known Kafka Connect response.
	ErrUnexpected = errors.New("unexpected response")
	// ErrName means that a name cannot be used in a request: see [CheckName]. Nothing
	// was done.
	ErrName = errors.New("name cannot be used in a URL")
)

// An Error describes a failed request and the worker's response.
type Error struct {
	Method string
	// URL is the URL of the last attempt, without user-info or query.
	URL string
	// StatusCode is 0 if there was no response.
	StatusCode int
	// Code is the error_code in the response body, or 0 if the body is not a Kafka
	// Connect error.
	Code int
	// Message is the text of the response, limited to 4 KiB. This client's credentials
	// are redacted.
	Message string
	// Attempts counts the attempts on all workers, including those that failed to
	// connect. It is 0 if the credentials could not be obtained.
	Attempts int
	// Hint says how to fix the problem. It may be empty.
	Hint string

	meanings []error
	cause    error
	retry    restapi.Retry
}

// Error returns the sentinel errors, the request, the response, the cause and the hint.
func (e *Error) Error() string {
	var b strings.Builder
	for _, m := range e.meanings {
		b.WriteString(m.Error() + ": ")
	}
	return b.String() + restapi.Failure{
		Method: e.Method, URL: e.URL, Status: e.StatusCode, Message: e.Message, Cause: e.cause, Attempts: e.Attempts, Hint: e.Hint,
	}.String()
}

// GoString returns the error's text, so that %#v shows no more than %v does.
func (e *Error) GoString() string { return e.Error() }

// Unwrap returns the matching sentinel errors and the cause.
func (e *Error) Unwrap() []error { return append(slices.Clone(e.meanings), restapi.NonNil(e.cause)...) }

// An UnsupportedError reports that a worker is too old for a call, or that its version
// is unknown. It wraps [ErrUnsupported].
type UnsupportedError struct {
	// Feature names the requested feature and its KIP.
	Feature string
	Needed  Version
	// Found is the version that the worker reports. It may be unknown: see
	// [Version.Known].
	Found Version
	// Err is the worker's rejection, or the reason why a capability probe failed. It is
	// nil if the version check failed before the request was sent.
	Err error
}

// Error names the version needed and the one found.
func (e *UnsupportedError) Error() string {
	s := fmt.Sprintf("%v: %s needs Kafka %v or later, the worker reports %q", ErrUnsupported, e.Feature, e.Needed, e.Found.String())
	if !e.Found.Known() {
		s += ", which does not identify a Kafka version (see WithAssumedVersion and WithCapabilityQuestions)"
	}
	if e.Err != nil {
		s += ": " + e.Err.Error()
	}
	return s
}

// Unwrap returns [ErrUnsupported] and the worker's error, if any.
func (e *UnsupportedError) Unwrap() []error { return restapi.NonNil(ErrUnsupported, e.Err) }

// transient reports whether the same request may succeed a moment later.
func transient(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.retry != restapi.Never
}

// ErrorBody is the body with which a worker refuses a request
// (Kafka's ErrorMessage).
type ErrorBody struct {
	Code    int    `json:"error_code"`
	Message string `json:"message"`
}

// answer is the classification of a response, or of a missing response.
type answer struct {
	meaning error
	detail  error // a second sentinel error, or nil
	effect  effect
	retry   restapi.Retry
	hint    string
	// tryOtherWorker means that another worker may succeed.
	tryOtherWorker bool
}

// refused is the answer to a request that had no effect, and is not worth repeating.
func refused(meaning error, hint string) answer {
	return answer{meaning: meaning, effect: nothing, hint: hint}
}

// effect says what a request may have done.
type effect int

const (
	unknown effect = iota // the zero value, so that an unrecognized response has an unknown effect
	nothing               // it was received, and nothing was done
	notSent               // no connection was made
)

const (
	hintAdvertised = "the workers must be able to reach each other: check rest.advertised.host.name and rest.advertised.port, and check that no NetworkPolicy or firewall blocks the port"
	hintJetty      = "this worker's web server (Jetty 12, Kafka 4.x) does not accept % or \\ in a name"
	hintBase       = "if this persists, the base URL does not point to a Kafka Connect worker"
	hintCredential = "the server requires credentials: give a user and a password, or a bearer token" //nolint:gosec // a message, not a credential
	hintRefused    = "the server rejected the credentials: they are wrong, expired, or for a different server"
)

// judgeAnswer classifies a non-2xx response to r. isConnect says whether the body is a
// worker's JSON error, and text is its message or else the body. The texts come from
// Kafka's ConnectorsResource, LoggingResource, HerderRequestHandler, RestClient,
// AbstractHerder, DistributedHerder, Worker and MirrorSourceConnector, recorded from
// 3.4 to 4.3.
func judgeAnswer(status int, isConnect bool, text string, r request) answer {
	has := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(p string) bool { return strings.Contains(text, p) })
	}
	switch status {
	case http.StatusUnauthorized, http.StatusProxyAuthRequired:
		return refused(ErrUnauthorized, hintCredential)
	case http.StatusForbidden:
		if isConnect && has("Topic tracking") {
			return refused(ErrUnsupported, "see topic.tracking.enable and topic.tracking.allow.reset of the worker")
		}
		return refused(ErrForbidden, "the server accepted the credentials, but they lack the permission for this request")
	case http.StatusNotFound:
		return judgeNotFound(isConnect, text, r)
	case http.StatusMethodNotAllowed:
		if isConnect {
			return refused(ErrUnsupported, "")
		}
		return refused(ErrUnexpected, "")
	case http.StatusConflict:
		if isConnect {
			return judgeConflict(has)
		}
	case http.StatusBadRequest:
		if isConnect && has("must be in the STOPPED state") {
			return refused(ErrNotStopped, "")
		}
		if has("Ambiguous URI", "Suspicious Path") {
			return answer{meaning: ErrBadRequest, detail: ErrName, effect: nothing, hint: hintJetty}
		}
		return refused(ErrBadRequest, "")
	case http.StatusNotAcceptable, http.StatusRequestEntityTooLarge, http.StatusRequestURITooLong,
		http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity:
		return refused(ErrBadRequest, "")
	case http.StatusTooManyRequests:
		return answer{meaning: ErrNotReady, effect: nothing, retry: restapi.Patiently, tryOtherWorker: true}
	case http.StatusMovedPermanently, http.StatusFound, http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
		return refused(ErrUnexpected, "")
	case http.StatusInternalServerError:
		if isConnect {
			return judgeServerError(text, has)
		}
	case http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout, http.StatusRequestTimeout:
		// A gateway does not know whether the worker processed the request.
		return answer{meaning: ErrNotReady, retry: restapi.Patiently, tryOtherWorker: true}
	}
	if status >= 500 {
		return answer{meaning: ErrUnexpected, retry: restapi.Quickly}
	}
	return answer{meaning: ErrUnexpected}
}

// judgeNotFound distinguishes a missing connector from the other causes of a 404.
func judgeNotFound(isConnect bool, text string, r request) answer {
	about := func(s string, forms ...string) bool {
		return s != "" && slices.ContainsFunc(forms, func(f string) bool { return text == strings.ReplaceAll(f, "*", s) })
	}
	switch {
	case !isConnect:
		// While a worker starts, Jetty returns this for every path.
		return answer{meaning: ErrNotReady, effect: nothing, retry: restapi.Patiently, tryOtherWorker: true, hint: hintBase}
	case about(r.connector, "Connector * not found", "Unknown connector *", "Unknown connector: *"),
		about(r.part, "Unknown task: *", "Unknown task *", "Unknown plugin *.", "Logger * not found."):
		return refused(ErrNotFound, "")
	case strings.HasPrefix(text, "No status found for connector"), strings.HasPrefix(text, "No status found for task"),
		about(r.connector, "Status for connector * not found"):
		return refused(ErrNoStatus, "")
	case strings.HasPrefix(text, "invalid log level"):
		return refused(ErrBadRequest, "")
	case text == "HTTP 404 Not Found":
		return refused(ErrUnsupported, "the worker has no such endpoint: the worker is too old, or the base URL has an extra path")
	case strings.HasPrefix(text, "Connector ") || strings.HasPrefix(text, "Unknown connector"):
		return refused(ErrUnexpected, "the response names a different connector: the request path was changed before it reached the worker")
	default:
		return refused(ErrUnexpected, "")
	}
}

// judgeConflict classifies a 409. A worker returns 409 only before it has done
// anything, but an unknown text may not come from a worker.
func judgeConflict(has func(...string) bool) answer {
	switch {
	case has("already exists"):
		return refused(ErrExists, "")
	case has("stale configuration"):
		return answer{meaning: ErrStaleConfig, effect: nothing, retry: restapi.UntilEnd}
	case has("rebalance", "conflicting operation", "no known leader"):
		return answer{meaning: ErrRebalance, effect: nothing, retry: restapi.UntilEnd}
	default:
		return answer{meaning: ErrUnexpected}
	}
}

// judgeServerError classifies a worker's 500. Forwarding errors are checked first,
// because their text contains the text of another error.
func judgeServerError(text string, has func(...string) bool) answer {
	switch {
	case has("forward REST request", "handling forwarded request", "Failed to start RestClient"):
		// The text does not reveal whether the request reached the leader.
		return answer{meaning: ErrForwarding, retry: restapi.Quickly, hint: hintAdvertised, tryOtherWorker: true}
	case has("a rebalance is expected"):
		// During a rebalance, reads of a connector get this response and writes get a
		// 409 (RebalanceNeededException, seen from 3.5 on).
		return answer{meaning: ErrRebalance, effect: nothing, retry: restapi.UntilEnd}
	case has("Request timed out"):
		return answer{meaning: ErrTimedOut, retry: restapi.Quickly}
	case has("Request interrupted"):
		return answer{meaning: ErrNotReady, retry: restapi.Quickly, tryOtherWorker: true}
	case has("Failed to read to end of config topic"):
		// The worker returns this before it writes anything.
		return answer{meaning: ErrNotReady, effect: nothing, retry: restapi.Patiently}
	case has("Failed to retrieve offsets"):
		return answer{meaning: ErrNotReady, retry: restapi.Patiently}
	case has("external modification of offsets"):
		return refused(ErrUnsupported, "the connector's class cannot alter offsets")
	case has(`Unrecognized field "initial_state"`):
		return refused(ErrUnsupported, "")
	case strings.HasPrefix(text, "Source offset"), strings.HasPrefix(text, "Source partition"),
		strings.HasPrefix(text, "Offsets may only contain primitive types"):
		return refused(ErrRejected, "")
	case has("[Source: ") && has("Unrecognized", "Unexpected ", "Cannot deserialize", "Cannot construct"),
		has("No enum constant ", "ConnectorOffsets.offsets()", "Failed to find any class that implements Connector"):
		// The first group are Jackson errors: the body was not fully parsed.
		return refused(ErrBadRequest, "")
	default:
		return answer{meaning: ErrUnexpected, retry: restapi.Quickly}
	}
}

// proxyError is an HTTP proxy's rejection of a CONNECT request.
type proxyError struct{ status int }

func (e *proxyError) Error() string {
	return fmt.Sprintf("the HTTP proxy refuses to connect: status %d %s", e.status, http.StatusText(e.status))
}

// refusedByProxy is an http.Transport.OnProxyConnectResponse. It preserves the status,
// which net/http would reduce to text.
func refusedByProxy(_ context.Context, _ *url.URL, _ *http.Request, resp *http.Response) error {
	if resp.StatusCode == http.StatusOK {
		return nil
	}
	return &proxyError{resp.StatusCode}
}

// judgeFailure classifies an attempt that got no complete response. connected is false
// only if it is certain that no connection was made, so that nothing was sent.
func judgeFailure(ctx context.Context, err error, connected bool) answer {
	if _, ok := errors.AsType[*restapi.AnswerError](err); ok {
		return answer{meaning: ErrUnexpected, hint: hintBase}
	}
	if retry, hint, ok := restapi.NotConnected(err, "worker"); ok {
		return answer{meaning: unreachable(err), effect: notSent, retry: retry, hint: hint, tryOtherWorker: retry != restapi.Never}
	}
	if proxy, ok := errors.AsType[*proxyError](err); ok {
		if proxy.status == http.StatusProxyAuthRequired {
			return answer{meaning: ErrUnauthorized, effect: notSent, hint: "the proxy requires credentials: give them in the URL of HTTPS_PROXY"}
		}
		a := answer{meaning: ErrUnreachable, effect: notSent, retry: restapi.Quickly, tryOtherWorker: true}
		if proxy.status >= 500 {
			a.retry = restapi.Patiently // it cannot reach the worker, which may start
		}
		return a
	}
	a := answer{meaning: ErrNoAnswer, retry: restapi.Patiently, tryOtherWorker: true}
	if !connected {
		a.meaning = ErrUnreachable
		a.effect = notSent
	}
	switch timeout, ok := errors.AsType[net.Error](err); {
	case ctx.Err() != nil:
		a.retry = restapi.Never
		a.tryOtherWorker = false
	case ok && timeout.Timeout():
		a.detail = a.meaning
		a.meaning = ErrTimedOut
		a.retry = restapi.Quickly
		if errors.Is(err, context.DeadlineExceeded) { // and not a bound of the transport's own
			a.hint = "the attempt timed out"
		}
	}
	return a
}
