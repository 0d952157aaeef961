package connectrest_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
)

const (
	user     = "ops"
	password = `hunter2/"p@ss&word>%41`
	jaas     = `org.apache.kafka.common.security.plain.PlainLoginModule required username="mm2" password="kafka-secret-7";`
)

// planted are all forms in which a secret could come out.
func planted() []string {
	quoted := strconv.Quote(password) // as JSON quotes it
	return []string{
		password, url.QueryEscape(password), url.PathEscape(password), quoted[1 : len(quoted)-1],
		base64.StdEncoding.EncodeToString([]byte(user + ":" + password)), "hunter2", "kafka-secret-7", "hidden-token",
	}
}

func noSecret(t *testing.T, where, text string) {
	t.Helper()
	for _, s := range planted() {
		if strings.Contains(text, s) {
			t.Errorf("%s holds the secret %q:\n%s", where, s, text)
		}
	}
}

// printed is v in every way in which a program may print it.
func printed(v any) string {
	var b bytes.Buffer
	fmt.Fprintf(&b, "%v %+v %#v %s %q\n", v, v, v, v, v)
	if j, err := json.Marshal(v); err == nil {
		b.Write(j)
	}
	slog.New(slog.NewJSONHandler(&b, nil)).Info("x", "v", v)
	slog.New(slog.NewTextHandler(&b, nil)).Info("x", "v", v)
	return b.String()
}

// The text of Create's error may repeat a configuration's secret alone.
func TestConfigurationSecretsAreTakenOutOfTheWorkersText(t *testing.T) {
	s := ready(t).on("POST /connectors", refuse(400, `Invalid value kafka-secret-7 for configuration password: "`+jaas+`"`))
	req := createMM2()
	req.Config["sasl.jaas.config"] = jaas
	_, err := s.client().Create(t.Context(), req)
	noSecret(t, "error", printed(err))
	if !strings.Contains(err.Error(), "Invalid value <secret> for configuration password") {
		t.Errorf("got %v", err)
	}
}

func TestConfigShowsNoSecretUnlessItIsSent(t *testing.T) {
	config := connectrest.Config{
		"name":                                          "mm2",
		"source.cluster.sasl.jaas.config":               jaas,
		"source.cluster.ssl.keystore.password":          "kafka-secret-7",
		"source.cluster.ssl.keystore.key":               "kafka-secret-7",
		"source.cluster.ssl.key.password":               "${file:/run/secrets/mm2:key}",
		"basic.auth.user.info":                          "u:kafka-secret-7",
		"aws.secret.access.key":                         "kafka-secret-7",
		"oauth.client.secret":                           "kafka-secret-7",
		"proxy":                                         "http://u:kafka-secret-7@proxy:3128",
		"sasl.oauthbearer.token.endpoint.url":           "https://idp/token",
		"value.converter.basic.auth.credentials.source": "USER_INFO",
		"empty.password":                                "",
	}
	for name, v := range map[string]any{
		"config":         config,
		"create request": connectrest.CreateRequest{Name: "mm2", Config: config},
		"connector":      connectrest.ConnectorInfo{Name: "mm2", Config: config},
		"task":           connectrest.TaskInfo{Config: config},
		"patch":          connectrest.ConfigPatch{Set: config},
		"list":           connectrest.ConnectorList{"mm2": {Info: connectrest.ConnectorInfo{Config: config}}},
	} {
		noSecret(t, name, printed(v))
	}
	want := connectrest.Config{
		"name":                                          "mm2",
		"source.cluster.sasl.jaas.config":               "<secret>",
		"source.cluster.ssl.keystore.password":          "<secret>",
		"source.cluster.ssl.keystore.key":               "<secret>",
		"source.cluster.ssl.key.password":               "${file:/run/secrets/mm2:key}",
		"basic.auth.user.info":                          "<secret>",
		"aws.secret.access.key":                         "<secret>",
		"oauth.client.secret":                           "<secret>",
		"proxy":                                         "http://<secret>@proxy:3128",
		"sasl.oauthbearer.token.endpoint.url":           "https://idp/token",
		"value.converter.basic.auth.credentials.source": "USER_INFO",
		"empty.password":                                "",
	}
	for k, v := range config.Redacted() {
		if v != want[k] {
			t.Errorf("%s is redacted to %q, want %q", k, v, want[k])
		}
	}
	sent := newScript(t).on("GET /connectors/mm2", status(200, created)).on("PUT /connectors/mm2/config", status(200, created))
	send := connectrest.Config{"connector.class": "x", "oauth.client.secret": "kafka-secret-7"}
	if _, err := sent.client().ReplaceConfig(t.Context(), "mm2", send); err != nil || !strings.Contains(sent.body("PUT /connectors/mm2/config"), "kafka-secret-7") {
		t.Errorf("the worker was sent %s, %v", sent.body("PUT /connectors/mm2/config"), err)
	}
}

// A redacted configuration must not be accepted as a real one.
func TestRedactedConfigurationIsNeverSent(t *testing.T) {
	redacted := connectrest.Config{"connector.class": "x", "oauth.client.secret": "kafka-secret-7"}.Redacted()
	s := newScript(t)
	c, ctx := s.client(), t.Context()
	_, errCreate := c.Create(ctx, connectrest.CreateRequest{Name: "mm2", Config: redacted})
	_, errReplace := c.ReplaceConfig(ctx, "mm2", redacted)
	_, errPatch := c.PatchConfig(ctx, "mm2", connectrest.ConfigPatch{Set: redacted})
	for _, err := range []error{errCreate, errReplace, errPatch} {
		checkMeanings(t, err, connectrest.ErrBadRequest)
		if !strings.Contains(err.Error(), "oauth.client.secret") {
			t.Errorf("the key is not named: %v", err)
		}
	}
	if sent := s.all(); len(sent) != 0 {
		t.Errorf("sent %v", sent)
	}
}

func TestBaseURLsThatAreRefusedShowNoPassword(t *testing.T) {
	for _, base := range []string{
		"", "connect:8083", "ftp://u:hunter2@host", "http://", "http://:8083", "://hunter2",
		"http://u:hunter2/x@host", "http://u:hunter2#x@host", "http://u:hunter2%zz@host", "u:hunter2@host:8083",
		"http://host:port", "http://host:0", "http://host:65536", "http://host/?token=hunter2", "http://host/#hunter2",
		"http://u:hunter2@host/?", "http://u%3Av:hunter2@host", "http://host/a/../b", "http://host/%2e%2e/b", "http://u:hunter2 @host\x7f",
	} {
		c, err := connectrest.New(base)
		if err == nil {
			t.Errorf("%q: accepted as %v", base, c)
			continue
		}
		noSecret(t, base, err.Error())
	}
}

func TestOptionsThatContradictEachOther(t *testing.T) {
	for name, opts := range map[string][]connectrest.Option{
		"two transports":    {connectrest.WithHTTPClient(http.DefaultClient), connectrest.WithTransport(http.DefaultTransport)},
		"TLS and client":    {connectrest.WithTLSConfig(&tls.Config{}), connectrest.WithHTTPClient(http.DefaultClient)},
		"credentials":       {connectrest.WithBasicAuth("a", "hunter2"), connectrest.WithBasicAuth("a", "hunter2")},
		"colon in the user": {connectrest.WithBasicAuth("a:b", "hunter2")},
		"timeout":           {connectrest.WithAttemptTimeout(0)},
		"pause":             {connectrest.WithRetry(connectrest.RetryPolicy{MinPause: -1})},
		"version":           {connectrest.WithAssumedVersion(connectrest.Version{})},
		"nil client":        {connectrest.WithHTTPClient(nil)},
		"nil transport":     {connectrest.WithTransport(nil)},
		"nil TLS":           {connectrest.WithTLSConfig(nil)},
		"nil logger":        {connectrest.WithLogger(nil)},
		"nil clock":         {connectrest.WithClock(nil)},
		"nil jitter":        {connectrest.WithJitter(nil)},
		"credentials, URL":  nil,
	} {
		base := "http://host"
		if opts == nil {
			base, opts = "http://u:hunter2@host", []connectrest.Option{connectrest.WithBasicAuth("a", "b")}
		}
		_, err := connectrest.New(base, opts...)
		if err == nil {
			t.Errorf("%s: accepted", name)
			continue
		}
		noSecret(t, name, err.Error())
	}
}

func TestPrivateCAClientCertificateAndBasicAuth(t *testing.T) {
	s := newPrivateWorker(t)
	roots := x509.NewCertPool()
	roots.AddCert(s.Certificate())
	certs := []tls.Certificate{s.TLS.Certificates[0]}
	withUser := strings.Replace(s.URL, "https://", "https://"+url.UserPassword(user, password).String()+"@", 1)

	for _, tt := range []struct {
		name, base string
		opts       []connectrest.Option
		says       string // empty for success
		is         error
	}{
		{"no CA", withUser, nil, "certificate is not trusted", connectrest.ErrUnreachable},
		{"no client certificate", withUser, []connectrest.Option{connectrest.WithTLSConfig(&tls.Config{RootCAs: roots})}, "may require a client certificate", connectrest.ErrUnreachable},
		{"another host", strings.Replace(withUser, "127.0.0.1", "localhost", 1), []connectrest.Option{connectrest.WithTLSConfig(&tls.Config{RootCAs: roots, Certificates: certs})}, "does not match the host", connectrest.ErrUnreachable},
		{"no credentials", s.URL, []connectrest.Option{connectrest.WithTLSConfig(&tls.Config{RootCAs: roots, Certificates: certs})}, "give a user and a password", connectrest.ErrUnauthorized},
		{"by the URL", withUser, []connectrest.Option{connectrest.WithTLSConfig(&tls.Config{RootCAs: roots, Certificates: certs})}, "", nil},
		{"by the option", s.URL, []connectrest.Option{connectrest.WithBasicAuth(user, password), connectrest.WithTLSConfig(&tls.Config{RootCAs: roots, Certificates: certs})}, "", nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := newClock()
			_, err := dial(t, tt.base, c, tt.opts...).Connectors(t.Context())
			if tt.says == "" {
				if err != nil {
					t.Error(err)
				}
				return
			}
			if err == nil || !errors.Is(err, tt.is) || !strings.Contains(err.Error(), tt.says) {
				t.Errorf("got %v", err)
			}
			noSecret(t, "error", printed(err))
			if n := len(c.slept()); n != 0 {
				t.Errorf("tried again %d times", n)
			}
		})
	}
	if _, err := dial(t, s.URL, newClock()).Connectors(t.Context()); err == nil || !strings.Contains(err.Error(), "unknown authority") {
		t.Errorf("got %v", err)
	}
}

func TestUnverifiedTLSIsLoggedAsAWarning(t *testing.T) {
	var log bytes.Buffer
	dial(t, "https://host", newClock(), logTo(&log), connectrest.WithTLSConfig(&tls.Config{InsecureSkipVerify: true}))
	if !strings.Contains(log.String(), `"level":"WARN"`) || !strings.Contains(log.String(), "verification is disabled") {
		t.Errorf("log: %s", &log)
	}
}

func TestNothingIsLoggedByDefault(t *testing.T) {
	var std bytes.Buffer
	old := slog.Default()
	slog.SetDefault(slog.New(slog.NewTextHandler(&std, nil)))
	defer slog.SetDefault(old)
	s := newScript(t).on("GET /connectors", refuse(409, stale), broken, status(200, `[]`))
	if _, err := s.client().Connectors(t.Context()); err != nil {
		t.Fatal(err)
	}
	if std.Len() != 0 {
		t.Errorf("logged: %s", &std)
	}
}

// Truncating a secret, or changing its white space, would leave part of it unredacted.
func TestSecretsAreTakenOutOfAForeignTextBeforeItIsCut(t *testing.T) {
	for name, key := range map[string]string{"one word": "key-hunter2", "two spaces": "key  hunter2"} {
		for at := 500; at < 515; at++ {
			s := newScript(t).on("GET /connectors", status(403, strings.Repeat("x", at-1)+" "+key+" "+strings.Repeat("y", 100)))
			_, err := s.client(connectrest.WithHeader("X-Api-Key", key)).Connectors(t.Context())
			e, ok := errors.AsType[*connectrest.Error](err)
			if !ok || !strings.HasSuffix(e.Message, "[cut]") || strings.Contains(e.Message, " k") {
				t.Errorf("%s at byte %d: %v", name, at, err)
			}
		}
	}
}

// The trace of a connector that fails may repeat what its configuration holds.
func TestTraceOfAConnectorThatStartedAnywayShowsNoSecretOfItsConfiguration(t *testing.T) {
	trace := `"trace":"org.apache.kafka.common.config.ConfigException: kafka-secret-7 is no password"`
	s := ready(t).on("POST /connectors", status(201, created)).
		on("GET /connectors/mm2/status", status(200, `{"name":"mm2","connector":{"state":"RUNNING",`+trace+`},"tasks":[{"id":0,"state":"FAILED",`+trace+`}],"type":"source"}`)).
		on("PUT /connectors/mm2/stop", status(204, "")).on("GET /connectors/mm2/topics", status(200, noTopics))
	req := createMM2()
	req.Config["sasl.jaas.config"] = jaas
	_, err := s.client().Create(t.Context(), req)
	e, ok := errors.AsType[*connectrest.StartedError](err)
	if !ok || !strings.Contains(e.Status.Connector.Trace, "<secret> is no password") {
		t.Fatalf("got %+v", err)
	}
	noSecret(t, "error", printed(err)+printed(*e))
}

func TestTextOfAnAnswerIsBoundedAndPlain(t *testing.T) {
	s := newScript(t).on("GET /connectors", refuse(400, "\x1b[31mred\x07\n"+strings.Repeat("ü", 70_000)))
	_, err := s.client().Connectors(t.Context())
	e, ok := errors.AsType[*connectrest.Error](err)
	if !ok || len(e.Message) > 5<<10 || !strings.HasSuffix(e.Message, "[cut]") || strings.ContainsAny(e.Message, "\x1b\x07") {
		t.Errorf("%d bytes: %.100q", len(e.Message), e.Message)
	}
}

// oauthToken is a token as golang.org/x/oauth2 has it.
type oauthToken struct{ access string }

func (t *oauthToken) SetAuthHeader(r *http.Request) {
	r.Header.Set("Authorization", "Bearer "+t.access)
}

// tokens is a source of such tokens.
type tokens func() (*oauthToken, error)

func (f tokens) Token() (*oauthToken, error) { return f() }

// credentials are all ways to give them, and each gives a planted one.
func credentials(t *testing.T) map[string]func(base string) (*connectrest.Client, *bytes.Buffer) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("file-hunter2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	with := func(opts ...connectrest.Option) func(string) (*connectrest.Client, *bytes.Buffer) {
		return func(base string) (*connectrest.Client, *bytes.Buffer) {
			var log bytes.Buffer
			return dial(t, base, newClock(), append(opts, logTo(&log))...), &log
		}
	}
	return map[string]func(string) (*connectrest.Client, *bytes.Buffer){
		"URL": func(base string) (*connectrest.Client, *bytes.Buffer) {
			return with()(strings.Replace(base, "http://", "http://"+url.UserPassword(user, password).String()+"@", 1))
		},
		"basic": with(connectrest.WithBasicAuth(user, password)),
		"token": with(connectrest.WithBearerToken("hunter2.token")),
		"file":  with(connectrest.WithBearerTokenFile(file)),
		"OAuth": with(connectrest.WithTokenSource(tokens(func() (*oauthToken, error) { return &oauthToken{"oauth-hunter2"}, nil }))),
		"header": with(connectrest.WithHeader("X-Api-Key", "key-hunter2"), connectrest.WithBasicAuth(user, password),
			connectrest.WithHeader("X-Other", "hunter2 & more")),
	}
}

// echoed is all that a request brought, in the words of a server that repeats it.
func echoed(r *http.Request, body []byte) string {
	u, p, _ := r.BasicAuth()
	return fmt.Sprintf("Authorization: %s user %s password %s at http://%s:%s@host/ keys %s %s body %s bearer hidden-token",
		r.Header.Get("Authorization"), u, p, url.QueryEscape(u), url.QueryEscape(p), r.Header.Get("X-Api-Key"), r.Header.Get("X-Other"), body)
}

// failing answers every request with a status and an echo.
func failing(code int, isJSON bool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		u, p, _ := r.BasicAuth()
		w.Header().Set("Location", "http://"+url.UserPassword(u, p).String()+"@elsewhere/x?password="+url.QueryEscape(p))
		w.WriteHeader(code)
		if !isJSON {
			_, _ = io.WriteString(w, "<html>"+echoed(r, body)+"</html>")
			return
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"error_code": code, "message": echoed(r, body)}) //nolint:errchkjson // the client may have gone
	}
}

// serving is a worker that serves every call for connector mm2, and puts an echo
// wherever an answer has free text. A name other than mm2 exists once it was
// created.
func serving(version string) http.HandlerFunc {
	existing := map[string]map[string]string{"mm2": {"connector.class": "MirrorSourceConnector", "topics": "orders", "name": "mm2", "sasl.jaas.config": jaas}}
	return func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		text := echoed(r, body)
		answer := func(code int, v any) {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(code)
			if v != nil {
				_ = json.NewEncoder(w).Encode(v) //nolint:errchkjson // the client may have gone
			}
		}
		parts := strings.Split(strings.Trim(r.URL.Path, "/"), "/")
		name := ""
		if len(parts) > 1 {
			name = parts[1]
		}
		info := func() map[string]any {
			return map[string]any{"name": name, "config": existing[name], "tasks": []any{}, "type": "source"}
		}
		state := "STOPPED"
		if parts[len(parts)-1] == "restart" {
			state = "RESTARTING"
		}
		statusOf := func(name string) map[string]any {
			return map[string]any{"name": name, "connector": map[string]any{"state": state, "worker_id": "w:8083", "trace": text}, "tasks": []any{}, "type": "source"}
		}
		switch key := r.Method + " " + strings.Join(append(parts[:1:1], parts[min(2, len(parts)):]...), "/"); {
		case parts[0] == "connectors" && name != "" && existing[name] == nil && key != "PUT connectors/config":
			answer(404, map[string]any{"error_code": 404, "message": "Connector " + name + " not found"})
		case r.URL.Path == "/":
			answer(200, map[string]any{"version": version, "commit": "c", "kafka_cluster_id": "id"})
		case key == "GET health":
			answer(503, map[string]any{"status": "starting", "message": text})
		case key == "GET connector-plugins" && name == "", key == "GET connector-plugins/config":
			answer(200, []any{})
		case key == "PUT connector-plugins/config/validate":
			answer(200, map[string]any{"error_count": 1, "configs": []any{map[string]any{"definition": map[string]any{"name": "x"}, "value": map[string]any{"errors": []string{text}}}}})
		case key == "GET connectors" && name == "" && r.URL.RawQuery != "":
			name = "mm2"
			answer(200, map[string]any{"mm2": map[string]any{"status": statusOf("mm2"), "info": info()}})
		case key == "GET connectors" && name == "":
			answer(200, []string{"mm2"})
		case key == "POST connectors":
			var req struct {
				Name   string            `json:"name"`
				Config map[string]string `json:"config"`
			}
			_ = json.Unmarshal(body, &req)
			name, existing[req.Name] = req.Name, req.Config
			existing[req.Name]["name"] = req.Name
			answer(201, info())
		case key == "PUT connectors/config":
			var config map[string]string
			_ = json.Unmarshal(body, &config)
			existing[name] = config
			answer(200, info())
		case key == "GET connectors", key == "PATCH connectors/config":
			answer(200, info())
		case key == "GET connectors/config":
			answer(200, existing[name])
		case key == "GET connectors/status":
			answer(200, statusOf(name))
		case key == "POST connectors/restart":
			answer(202, statusOf(name))
		case key == "GET connectors/tasks":
			answer(200, []any{map[string]any{"id": map[string]any{"connector": name, "task": 0}, "config": map[string]string{"sasl.jaas.config": jaas}}})
		case key == "GET connectors/tasks/0/status":
			answer(200, map[string]any{"id": 0, "state": "FAILED", "worker_id": "w:8083", "trace": text})
		case key == "GET connectors/topics":
			answer(200, map[string]any{name: map[string]any{"topics": []string{}}})
		case key == "GET connectors/offsets":
			answer(200, connectrest.OffsetsBody{Offsets: []connectrest.Offset{{Partition: raw(`{"topic":"orders"}`), Offset: raw(`{"offset":1}`)}}})
		case key == "PATCH connectors/offsets", key == "DELETE connectors/offsets":
			answer(200, map[string]any{"message": text})
		case key == "GET admin/mm2", key == "PUT admin/mm2", key == "GET admin":
			switch {
			case r.Method == http.MethodPut:
				answer(200, []string{"mm2"})
			case len(parts) == 2:
				answer(200, map[string]any{"root": map[string]any{"level": "INFO"}})
			default:
				answer(200, map[string]any{"level": "DEBUG", "last_modified": nil})
			}
		case r.Method == http.MethodDelete:
			delete(existing, name)
			answer(204, nil)
		default: // pause, stop, resume, restart of a task, reset of topics
			answer(202, nil)
		}
	}
}

func TestServedCallsShowNoSecretThatTheWorkerRepeats(t *testing.T) {
	for how, client := range credentials(t) {
		for name, call := range publicCalls() {
			version, connector := "4.3.1", "mm2"
			switch name {
			case "Create":
				connector = "fresh"
			case "CreateThenStop":
				version, connector = "3.6.2", "fresh"
			}
			srv := httptest.NewServer(serving(version))
			c, log := client(srv.URL)
			got, err := call(t.Context(), c, connector)
			// The worker says that it starts, and that a probe's connector is not there.
			if err != nil && name != "Probe" && name != "ProbeForwarding" && name != "Resume" && name != "Pause" {
				t.Errorf("%s, %s: %v", how, name, err)
			}
			noSecret(t, name+" by "+how+": result", printed(got))
			noSecret(t, name+" by "+how+": error", printed(err))
			noSecret(t, name+" by "+how+": log", log.String())
			noSecret(t, name+" by "+how+": client", printed(c)+fmt.Sprintf("%v %+v %#v", *c, *c, *c))
			srv.Close()
		}
	}
}

func TestFailedCallsShowNoSecretThatTheServerRepeats(t *testing.T) {
	searchFailedCalls(t, 200, 302, 401)
}

// searchFailedCalls searches the results, errors and logs of every call for secrets that
// a server repeats in a response with one of the status codes.
func searchFailedCalls(t *testing.T, codes ...int) {
	ways, calls := credentials(t), publicCalls()
	for _, code := range codes {
		for _, isJSON := range []bool{true, false} {
			srv := httptest.NewServer(failing(code, isJSON))
			for how, client := range ways {
				if how != "URL" && code != 401 && code != 500 {
					continue // the kind of credential has little effect on how the response is reported
				}
				c, log := client(srv.URL)
				for name, call := range calls {
					ctx, cancel := context.WithCancel(t.Context())
					if name == "AwaitStopped" {
						// Only the context bounds it.
						cancel()
					}
					got, err := call(ctx, c, "mm2")
					cancel()
					where := fmt.Sprintf("%s by %s, status %d", name, how, code)
					if (code != 200 || !isJSON) && err == nil {
						t.Errorf("%s: it succeeded", where)
					}
					noSecret(t, where+": result", printed(got))
					huntError(t, where, err)
				}
				noSecret(t, fmt.Sprintf("log by %s, status %d", how, code), log.String())
			}
			srv.Close()
		}
	}
}

// huntError looks into every error that is in err.
func huntError(t *testing.T, where string, err error) {
	t.Helper()
	if err == nil {
		return
	}
	noSecret(t, where+": error", printed(err))
	if e, ok := errors.AsType[*connectrest.Error](err); ok {
		noSecret(t, where+": Error by value", fmt.Sprintf("%v %+v %#v", *e, *e, *e))
	}
	switch u := err.(type) { //nolint:errorlint // every level is looked at
	case interface{ Unwrap() error }:
		huntError(t, where, u.Unwrap())
	case interface{ Unwrap() []error }:
		for _, one := range u.Unwrap() {
			huntError(t, where, one)
		}
	}
}

// The values themselves are what a program panics with.
func TestPanicTextShowsNoSecret(t *testing.T) {
	const which = "CONNECTREST_PANIC_WITH"
	config := connectrest.Config{"connector.class": "x", "sasl.jaas.config": jaas}
	values := map[string]func() any{
		"client": func() any { return dial(t, "http://host", newClock(), connectrest.WithBasicAuth(user, password)) },
		"error": func() any {
			srv := httptest.NewServer(failing(401, true))
			defer srv.Close()
			_, err := dial(t, srv.URL, newClock(), connectrest.WithBasicAuth(user, password)).Info(t.Context())
			return err
		},
		"config":  func() any { return config },
		"request": func() any { return connectrest.CreateRequest{Name: "mm2", Config: config} },
		"patch":   func() any { return connectrest.ConfigPatch{Set: config} },
		"option":  func() any { return connectrest.WithBearerToken("hunter2.token") },
	}
	if v := os.Getenv(which); v != "" {
		panic(values[v]())
	}
	for name := range values {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestPanicTextShowsNoSecret$")
		cmd.Env = append(os.Environ(), which+"="+name)
		out, err := cmd.CombinedOutput()
		if err == nil || !bytes.Contains(out, []byte("panic: ")) {
			t.Errorf("%s: no panic: %v\n%s", name, err, out)
		}
		noSecret(t, "panic with "+name, string(out))
	}
}
