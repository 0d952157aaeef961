package connectrest_test

import (
	"context"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/connectrest"
)

// publicCall sends what a method of Client sends, for a connector of the given
// name, and returns what it returns.
type publicCall func(ctx context.Context, c *connectrest.Client, name string) (any, error)

// publicCalls holds every method of Client that sends requests. Tests of what
// holds for all of them go through it, and a new method cannot be forgotten.
func publicCalls() map[string]publicCall {
	config := func(name string) connectrest.Config {
		return connectrest.Config{"connector.class": "MirrorSourceConnector", "topics": "orders", "name": name, "sasl.jaas.config": jaas}
	}
	create := func(name string) connectrest.CreateRequest {
		return connectrest.CreateRequest{Name: name, Config: config(name), InitialState: connectrest.StateStopped}
	}
	one := []connectrest.Offset{{Partition: raw(`{"topic":"orders"}`), Offset: raw(`{"offset":1}`)}}
	return map[string]publicCall{
		"Info":    func(ctx context.Context, c *connectrest.Client, _ string) (any, error) { return c.Info(ctx) },
		"Version": func(ctx context.Context, c *connectrest.Client, _ string) (any, error) { return c.Version(ctx) },
		"Health":  func(ctx context.Context, c *connectrest.Client, _ string) (any, error) { return c.Health(ctx) },
		"Probe":   func(ctx context.Context, c *connectrest.Client, _ string) (any, error) { return probed(c.Probe(ctx)) },
		"ProbeForwarding": func(ctx context.Context, c *connectrest.Client, _ string) (any, error) {
			return probed(c.ProbeForwarding(ctx))
		},
		"Plugins":    func(ctx context.Context, c *connectrest.Client, _ string) (any, error) { return c.Plugins(ctx) },
		"AllPlugins": func(ctx context.Context, c *connectrest.Client, _ string) (any, error) { return c.AllPlugins(ctx) },
		"PluginConfig": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.PluginConfig(ctx, name)
		},
		"Validate": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.Validate(ctx, name, config("mm2"))
		},
		"Connectors": func(ctx context.Context, c *connectrest.Client, _ string) (any, error) { return c.Connectors(ctx) },
		"ListConnectors": func(ctx context.Context, c *connectrest.Client, _ string) (any, error) {
			return c.ListConnectors(ctx)
		},
		"Connector": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.Connector(ctx, name)
		},
		"Config": func(ctx context.Context, c *connectrest.Client, name string) (any, error) { return c.Config(ctx, name) },
		"Status": func(ctx context.Context, c *connectrest.Client, name string) (any, error) { return c.Status(ctx, name) },
		"Tasks":  func(ctx context.Context, c *connectrest.Client, name string) (any, error) { return c.Tasks(ctx, name) },
		"TaskStatus": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.TaskStatus(ctx, name, 0)
		},
		"ActiveTopics": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.ActiveTopics(ctx, name)
		},
		"ResetActiveTopics": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return nil, c.ResetActiveTopics(ctx, name)
		},
		"Create": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.Create(ctx, create(name))
		},
		"CreateThenStop": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.CreateThenStop(ctx, create(name), connectrest.MirrorSourceIdle(config(name)))
		},
		"ReplaceConfig": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.ReplaceConfig(ctx, name, config(name))
		},
		"PatchConfig": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.PatchConfig(ctx, name, connectrest.ConfigPatch{Set: connectrest.Config{"sasl.jaas.config": jaas}, Remove: []string{"x"}})
		},
		"Pause": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return nil, c.Pause(ctx, name)
		},
		"Stop": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return nil, c.Stop(ctx, name)
		},
		"Resume": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return nil, c.Resume(ctx, name)
		},
		"Delete": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return nil, c.Delete(ctx, name)
		},
		"Restart": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.Restart(ctx, name, connectrest.RestartRequest{IncludeTasks: true})
		},
		"RestartTask": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return nil, c.RestartTask(ctx, name, 0)
		},
		"Offsets": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.Offsets(ctx, name)
		},
		"AlterOffsets": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return nil, c.AlterOffsets(ctx, name, one)
		},
		"AlterOffsetsOnceStopped": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return nil, c.AlterOffsetsOnceStopped(ctx, name, one, time.Second)
		},
		"AlterOffsetsInParts": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return nil, c.AlterOffsetsInParts(ctx, name, one)
		},
		"ContinueOffsets": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return nil, c.ContinueOffsets(ctx, &connectrest.PartsError{Name: name, Parts: []connectrest.Part{
				{Number: 1, Of: 2, Offsets: one, State: connectrest.PartWritten},
				{Number: 2, Of: 2, Offsets: []connectrest.Offset{{Partition: raw(`{"topic":"more"}`), Offset: raw(`null`)}}, State: connectrest.PartNotWritten},
			}})
		},
		"FenceTasks": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return nil, c.FenceTasks(ctx, name)
		},
		"ResetOffsets": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return nil, c.ResetOffsets(ctx, name)
		},
		"AwaitOffsets": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.AwaitOffsets(ctx, name, func([]connectrest.Offset) error { return nil }, time.Second)
		},
		"AwaitStableOffsets": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.AwaitStableOffsets(ctx, name, time.Second, time.Minute)
		},
		"AwaitStopped": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.AwaitStopped(ctx, name)
		},
		"Loggers": func(ctx context.Context, c *connectrest.Client, _ string) (any, error) { return c.Loggers(ctx) },
		"Logger":  func(ctx context.Context, c *connectrest.Client, name string) (any, error) { return c.Logger(ctx, name) },
		"SetLogger": func(ctx context.Context, c *connectrest.Client, name string) (any, error) {
			return c.SetLogger(ctx, name, "DEBUG", connectrest.ScopeWorker)
		},
	}
}

// probed makes an error of what a probe found.
func probed(r connectrest.ProbeReport, err error) (any, error) {
	if err == nil {
		err = r.Err()
	}
	return r, err
}

// silent are the methods that send nothing.
var silent = []string{"CloseIdleConnections", "GoString", "LogValue", "MarshalText", "String"}

func TestTestsOfAllCallsForgetNone(t *testing.T) {
	var methods []string
	client := reflect.TypeFor[*connectrest.Client]()
	for m := range client.Methods() {
		if !slices.Contains(silent, m.Name) {
			methods = append(methods, m.Name)
		}
	}
	if diff := cmp.Diff(methods, slices.Sorted(maps.Keys(publicCalls()))); diff != "" {
		t.Errorf("methods of Client and calls of the tests (-methods +calls):\n%s", diff)
	}
}

func TestNoCallSendsAnythingOnceTheContextHasEnded(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for name, call := range publicCalls() {
		s := newScript(t)
		if _, err := call(ctx, s.client(), "mm2"); err == nil {
			t.Errorf("%s: it succeeded", name)
		}
		if sent := s.all(); len(sent) != 0 {
			t.Errorf("%s: sent %v", name, sent)
		}
	}
}

// nameless are the calls that are about no connector, plugin or logger.
var nameless = []string{
	"AllPlugins", "Connectors", "Health", "Info", "ListConnectors", "Loggers", "Plugins", "Probe", "ProbeForwarding", "Version",
}

func TestEveryCallRefusesANameThatCannotBeAddressedBeforeAnyRequest(t *testing.T) {
	for name, call := range publicCalls() {
		if slices.Contains(nameless, name) {
			continue
		}
		for _, bad := range []string{"", "a/b", "..", "a;b", " a"} {
			s := newScript(t)
			if _, err := call(t.Context(), s.client(), bad); err == nil {
				t.Errorf("%s took name %q", name, bad)
			} else {
				checkMeanings(t, err, connectrest.ErrName)
			}
			if sent := s.all(); len(sent) != 0 {
				t.Errorf("%s, name %q: sent %v", name, bad, sent)
			}
		}
	}
}

// Connector names that are not plain words: each call must escape them exactly
// once, in whatever the path is made of.
func TestNamesAreEscapedExactlyOnceByEveryCall(t *testing.T) {
	for name, escaped := range map[string]string{
		"flink to mm2":                "flink%20to%20mm2",
		"a->b.MirrorSourceConnector":  "a-%3Eb.MirrorSourceConnector",
		"50%":                         "50%25",
		"50%2":                        "50%252",
		"100%ig":                      "100%25ig",
		"x+y":                         "x%2By",
		"订单复制":                        "%E8%AE%A2%E5%8D%95%E5%A4%8D%E5%88%B6",
		"a,b?c#d&e=f@g:h":             "a%2Cb%3Fc%23d%26e%3Df%40g%3Ah",
		`quote"back\slash|<x>`:        "quote%22back%5Cslash%7C%3Cx%3E",
		"...":                         "...",
		"~tilde_under-dash.dot":       "~tilde_under-dash.dot",
		strings.Repeat("long", 60):    strings.Repeat("long", 60),
		"orders (copy) [2024] 'a', b": "orders%20%28copy%29%20%5B2024%5D%20%27a%27%2C%20b",
	} {
		t.Run(name, func(t *testing.T) {
			var lines []string
			srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				lines = append(lines, r.Method+" "+r.RequestURI)
				if want := "/gate way/connectors/" + name; !strings.HasPrefix(r.URL.Path, want) && r.URL.Path != "/gate way/connectors" && r.URL.Path != "/gate way/" {
					t.Errorf("the server sees %q, want it to begin with %q", r.URL.Path, want)
				}
				refuse(400, "enough")(w, r)
			}))
			defer srv.Close()
			c := dial(t, srv.URL+"/gate%20way/", newClock())
			ctx := t.Context()
			_, err1 := c.Connector(ctx, name)
			_, err2 := c.Config(ctx, name)
			_, err3 := c.Status(ctx, name)
			_, err4 := c.Tasks(ctx, name)
			_, err5 := c.Offsets(ctx, name)
			_, err6 := c.ActiveTopics(ctx, name)
			errs := []error{
				err1, err2, err3, err4, err5, err6,
				c.AlterOffsets(ctx, name, []connectrest.Offset{{Partition: raw(`{}`), Offset: raw(`null`)}}),
				c.ResetOffsets(ctx, name), c.Stop(ctx, name), c.Resume(ctx, name), c.Delete(ctx, name), c.ResetActiveTopics(ctx, name),
			}
			for _, err := range errs {
				checkMeanings(t, err, connectrest.ErrBadRequest)
			}
			p := "/gate%20way/connectors/" + escaped
			want := []string{
				"GET " + p, "GET " + p + "/config", "GET " + p + "/status", "GET " + p + "/tasks", "GET " + p + "/offsets", "GET " + p + "/topics",
				"PATCH " + p + "/offsets", "DELETE " + p + "/offsets", "PUT " + p + "/stop", "PUT " + p + "/resume", "DELETE " + p, "PUT " + p + "/topics/reset",
			}
			if diff := cmp.Diff(want, lines); diff != "" {
				t.Errorf("requests (-want +got):\n%s", diff)
			}
		})
	}
}

// A follower forwards the name "a;b" as "a", so a request could change another connector's
// offsets.
func TestNamesThatCannotBeAddressedAreRefusedBeforeAnyRequest(t *testing.T) {
	for _, name := range []string{"", "a/b", "/", ".", "..", "a\nb", "a\x00", "a\u0085", "\xff", " a", "a ", "a\u00a0", "\t", "a;b", "50%25", "%aF", "a{x}", "{", "}"} {
		s := newScript(t)
		c := s.client()
		ctx := t.Context()
		req := createMM2()
		req.Name = name
		_, errCreate := c.Create(ctx, req)
		_, errConnector := c.Connector(ctx, name)
		_, errConfig := c.Config(ctx, name)
		_, errStatus := c.Status(ctx, name)
		_, errTasks := c.Tasks(ctx, name)
		_, errOffsets := c.Offsets(ctx, name)
		_, errTopics := c.ActiveTopics(ctx, name)
		_, errStopped := c.AwaitStopped(ctx, name)
		_, errValidate := c.Validate(ctx, name, nil)
		for i, err := range []error{
			errCreate, errConnector, errConfig, errStatus, errTasks, errOffsets, errTopics, errStopped, errValidate,
			c.AlterOffsets(ctx, name, nil), c.ResetOffsets(ctx, name), c.Stop(ctx, name), c.Resume(ctx, name),
			c.Delete(ctx, name), c.ResetActiveTopics(ctx, name), connectrest.CheckName(name),
		} {
			if !errors.Is(err, connectrest.ErrName) {
				t.Errorf("name %q, call %d: got %v, want ErrName", name, i, err)
			}
		}
		if got := s.all(); len(got) != 0 {
			t.Errorf("name %q: sent %v", name, got)
		}
	}
}

func TestReads(t *testing.T) {
	s := newScript(t).
		on("GET /", status(200, worker39)).
		on("GET /connector-plugins", status(200, `[{"class":"org.apache.kafka.connect.mirror.MirrorSourceConnector","type":"source","version":"3.9.2"}]`)).
		on("GET /connectors", status(200, `["b","a"]`)).
		on("GET /connectors/mm2/config", status(200, `{"name":"mm2","topics":"orders"}`)).
		on("GET /connectors/mm2/tasks", status(200, `[{"id":{"connector":"mm2","task":0},"config":{"task.assigned.partitions":"orders-0,orders-1"}}]`)).
		on("GET /connectors/mm2/topics", status(200, `{"mm2":{"topics":["orders","a"]}}`)).
		on("GET /connectors/mm2/status", status(200, `{"name":"mm2","connector":{"state":"FROZEN","worker_id":"w","version":"4.3.1","new":1},"tasks":[{"id":3,"state":"FAILED","worker_id":"w2","trace":"boom","version":"4.3.1"}],"type":"source","more":{}}`))
	c, ctx := s.client(), t.Context()
	check := func(got any, err error, want any) {
		t.Helper()
		if diff := cmp.Diff(want, got, cmp.Comparer(func(a, b connectrest.Version) bool { return a == b })); err != nil || diff != "" {
			t.Errorf("%v\n%s", err, diff)
		}
	}
	version, err := connectrest.ParseVersion("3.9.2")
	if err != nil {
		t.Fatal(err)
	}
	info, err := c.Info(ctx)
	check(info, err, connectrest.WorkerInfo{Version: version, Commit: "5e9866f43ab8e7e4", KafkaClusterID: "dGFyZ2V0LWNsdXN0ZXItMQ"})
	plugins, err := c.Plugins(ctx)
	check(plugins, err, []connectrest.PluginInfo{{Class: "org.apache.kafka.connect.mirror.MirrorSourceConnector", Type: "source", Version: "3.9.2"}})
	names, err := c.Connectors(ctx)
	check(names, err, []string{"a", "b"})
	config, err := c.Config(ctx, "mm2")
	check(config, err, connectrest.Config{"name": "mm2", "topics": "orders"})
	tasks, err := c.Tasks(ctx, "mm2")
	check(tasks, err, []connectrest.TaskInfo{{ID: connectrest.TaskID{Connector: "mm2"}, Config: connectrest.Config{"task.assigned.partitions": "orders-0,orders-1"}}})
	topics, err := c.ActiveTopics(ctx, "mm2")
	check(topics, err, []string{"a", "orders"})
	st, err := c.Status(ctx, "mm2")
	check(st, err, connectrest.Status{
		Name: "mm2", Type: "source",
		Connector: connectrest.ConnectorStatus{State: "FROZEN", WorkerID: "w", Version: "4.3.1"},
		Tasks:     []connectrest.TaskStatus{{ID: 3, State: connectrest.StateFailed, WorkerID: "w2", Trace: "boom", Version: "4.3.1"}},
	})
}

// An answer that decodes but lacks what it is about must not read as "nothing".
func TestAnswersThatLackWhatTheyAreAboutAreUnexpected(t *testing.T) {
	for path, bodies := range map[string][]string{
		"/":                      {`{}`, `null`, `[]`, `{"version":""}`, `{"version":3}`},
		"/connector-plugins":     {`null`, `{}`},
		"/connectors":            {`null`, `{}`, `[1]`},
		"/connectors/mm2":        {`{}`, `null`, `{"name":"mm3","config":{}}`, `{"name":"mm2"}`},
		"/connectors/mm2/config": {`null`, `[]`, `{"a":1}`},
		"/connectors/mm2/tasks":  {`null`, `{}`},
		"/connectors/mm2/topics": {`null`, `{}`, `{"mm3":{"topics":[]}}`, `{"mm2":{}}`},
		"/connectors/mm2/status": {`{}`, `null`, `{"name":"mm2"}`, `{"name":"mm2","connector":{}}`, `{"name":"mm3","connector":{"state":"STOPPED"}}`, `{"name":"mm2","connector":{"state":1}}`},
	} {
		for _, body := range bodies {
			s := newScript(t).on("GET "+path, status(200, body))
			c, ctx := s.client(), t.Context()
			var err error
			switch path {
			case "/":
				_, err = c.Info(ctx)
			case "/connector-plugins":
				_, err = c.Plugins(ctx)
			case "/connectors":
				_, err = c.Connectors(ctx)
			case "/connectors/mm2":
				_, err = c.Connector(ctx, "mm2")
			case "/connectors/mm2/config":
				_, err = c.Config(ctx, "mm2")
			case "/connectors/mm2/tasks":
				_, err = c.Tasks(ctx, "mm2")
			case "/connectors/mm2/topics":
				_, err = c.ActiveTopics(ctx, "mm2")
			case "/connectors/mm2/status":
				_, err = c.Status(ctx, "mm2")
			}
			if !errors.Is(err, connectrest.ErrUnexpected) {
				t.Errorf("%s %s: got %v", path, body, err)
			}
		}
	}
}

func TestCallThatTheWorkerLacksNamesBothVersions(t *testing.T) {
	s := newScript(t).on("GET /", status(200, `{"version":"3.4.1","commit":"c","kafka_cluster_id":"i"}`)).
		on("GET /connectors/mm2/offsets", refuse(404, "HTTP 404 Not Found")).
		on("DELETE /connectors/mm2/offsets", refuse(405, "HTTP 405 Method Not Allowed")).
		on("PUT /connectors/mm2/stop", refuse(404, "HTTP 404 Not Found"))
	c, ctx := s.client(), t.Context()
	_, err := c.Offsets(ctx, "mm2")
	for needed, err := range map[string]error{"3.5.0": err, "3.6.0": c.ResetOffsets(ctx, "mm2")} {
		e, ok := errors.AsType[*connectrest.UnsupportedError](err)
		if !ok || e.Needed.String() != needed || e.Found.String() != "3.4.1" {
			t.Errorf("want %s: got %v", needed, err)
		}
	}
	if err := c.Stop(ctx, "mm2"); !strings.Contains(err.Error(), "KIP-875") {
		t.Errorf("got %v", err)
	}
	// On a worker that is new enough, the same response has another meaning.
	s.on("GET /", status(200, worker39))
	err = c.Stop(ctx, "mm2")
	checkMeanings(t, err, connectrest.ErrUnsupported)
	if _, ok := errors.AsType[*connectrest.UnsupportedError](err); ok || !strings.Contains(err.Error(), "base URL") {
		t.Errorf("got %v", err)
	}
}

func TestValidateReturnsKeysAndErrorsButNoValues(t *testing.T) {
	const body = `{"name":"x.MirrorSourceConnector","error_count":1,"groups":["Common"],"configs":[` +
		`{"definition":{"name":"topics","type":"LIST","required":false,"default_value":".*"},"value":{"name":"topics","value":"a","errors":[]}},` +
		`{"definition":{"name":"sasl.password","type":"PASSWORD","required":true,"default_value":null},"value":{"name":"sasl.password","value":"hidden-password","errors":["Invalid value hidden-password for it"]}},` +
		// A setting that the plugin does not define has no definition (AbstractHerder.convertConfigValue).
		`{"definition":null,"value":{"name":"producer.override.acks","value":"1","errors":["The 'None' policy does not allow 'acks' to be overridden"]}}]}`
	s := newScript(t).on("PUT /connector-plugins/x.MirrorSourceConnector/config/validate", refuse(409, stale), status(200, body))
	config := connectrest.Config{"connector.class": "x", "name": "n", "sasl.password": "hidden-password"}
	got, err := s.client().Validate(t.Context(), "x.MirrorSourceConnector", config)
	if err != nil {
		t.Fatal(err)
	}
	all := ".*"
	want := connectrest.Validation{ErrorCount: 1, Keys: []connectrest.ConfigKey{
		{Name: "topics", Type: "LIST", Default: &all, Errors: []string{}},
		{Name: "sasl.password", Type: "PASSWORD", Required: true, Errors: []string{"Invalid value <secret> for it"}},
		{Name: "producer.override.acks", Errors: []string{"The 'None' policy does not allow 'acks' to be overridden"}},
	}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if sent := s.body("PUT /connector-plugins/x.MirrorSourceConnector/config/validate"); !strings.Contains(sent, "hidden-password") {
		t.Errorf("the worker was sent %s", sent)
	}
	s.on("PUT /connector-plugins/x/config/validate", status(200, `{}`))
	_, err = s.client().Validate(t.Context(), "x", config)
	checkMeanings(t, err, connectrest.ErrUnexpected)
}

func TestVersions(t *testing.T) {
	for _, tt := range []struct {
		text         string
		known        bool
		major, minor int
		same         string // an equal version
	}{
		{"3.9.2", true, 3, 9, "3.9.2"},
		{"3.7.0.redhat-00007", true, 3, 7, "3.7.0"},
		{"4.0.0-SNAPSHOT", true, 4, 0, "4.0.0"},
		{"4.1.0-rc1", true, 4, 1, "4.1.0"},
		{"3.4.1.7.1.9.0-387", true, 3, 4, "3.4.1"},
		{"3.8", true, 3, 8, "3.8.0"},
		{"3.7.x", true, 3, 7, "3.7.0"},
		{"3.9.1+build5", true, 3, 9, "3.9.1"},
		{"7.6.1-ccs", true, 3, 6, "3.6.0"},
		{"7.7.0-ce", true, 3, 7, "3.7.0"},
		{"8.1.0-0-ccs", true, 4, 1, "4.1.0"},
		{"6.2.15-ccs", true, 2, 8, "2.8.0"},
		{"5.5.0-ccs", true, 2, 5, "2.5.0"},
		{"8.0.0-ccs", true, 4, 0, "4.0.0"},
		{"7.6.0-ccs", true, 3, 6, "3.6.0"},
		{"7.6.0-ccs-SNAPSHOT", true, 3, 6, "3.6.0"},
		{"7.6.0-0-ce.1", true, 3, 6, "3.6.0"},
		{"3.9.0-IBM-20250101", true, 3, 9, "3.9.0"},
		{"4.1.0-SNAPSHOT", true, 4, 1, "4.1.0"},
		{"7.5.0", false, 0, 0, ""},
		{"5.0.0", true, 5, 0, "5.0.0"},
		{"6.0.0-cell", false, 0, 0, ""},
		{"9.0.0-ccs", true, 5, 0, "5.0.0"},
		{"10.0.0-ccs", false, 0, 0, ""},
		{"unknown", false, 0, 0, ""},
		{"", false, 0, 0, ""},
		{"3", false, 0, 0, ""},
		{"v3.9.2", false, 0, 0, ""},
		{"3.9.2 ", false, 0, 0, ""},
		{"-3.9", false, 0, 0, ""},
		{"99999.1", false, 0, 0, ""},
	} {
		v, err := connectrest.ParseVersion(tt.text)
		if v.Known() != tt.known || (err == nil) != tt.known || err != nil && !errors.Is(err, connectrest.ErrVersion) {
			t.Errorf("%q: %v, %v", tt.text, v.Known(), err)
			continue
		}
		if tt.text != "" && v.String() != tt.text {
			t.Errorf("%q is printed as %q", tt.text, v)
		}
		if !tt.known {
			if v.AtLeast(0, 0) || v.Compare(connectrest.KafkaVersion(0, 0)) >= 0 || connectrest.KafkaVersion(0, 0).Compare(v) <= 0 {
				t.Errorf("%q: an unknown version is at least something", tt.text)
			}
			continue
		}
		same, err := connectrest.ParseVersion(tt.same)
		if err != nil || v.Compare(same) != 0 || !v.AtLeast(tt.major, tt.minor) || v.AtLeast(tt.major, tt.minor+1) || v.AtLeast(tt.major+1, 0) || !v.AtLeast(tt.major-1, 99) {
			t.Errorf("%q is not %d.%d, %s", tt.text, tt.major, tt.minor, tt.same)
		}
	}
}

func TestHeadersOfARequest(t *testing.T) {
	var got http.Header
	s := newScript(t).on("PATCH /connectors/mm2/offsets", func(w http.ResponseWriter, r *http.Request) {
		got = r.Header
		status(200, `{"message":"ok"}`)(w, r)
	})
	client := s.client(connectrest.WithUserAgent("runbook/1"), connectrest.WithBasicAuth("u", "p"))
	if err := client.AlterOffsets(t.Context(), "mm2", []connectrest.Offset{{Partition: raw(`{}`), Offset: raw(`null`)}}); err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{"User-Agent": "runbook/1", "Content-Type": "application/json", "Accept": "application/json", "Authorization": "Basic dTpw"} {
		if got.Get(key) != want {
			t.Errorf("%s is %q, want %q", key, got.Get(key), want)
		}
	}
}

// Every exported name has a doc comment, or is in a group that has one.
func TestEveryExportedNameIsDocumented(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	names := 0
	for _, path := range files {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		set := token.NewFileSet()
		file, err := parser.ParseFile(set, path, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		check := func(id *ast.Ident, docs ...*ast.CommentGroup) {
			if !id.IsExported() {
				return
			}
			names++
			for _, d := range docs {
				if d.Text() != "" {
					return
				}
			}
			t.Errorf("%s: %s has no documentation", set.Position(id.Pos()), id.Name)
		}
		for _, decl := range file.Decls {
			switch d := decl.(type) {
			case *ast.FuncDecl:
				if d.Recv == nil || exportedReceiver(d) {
					check(d.Name, d.Doc)
				}
			case *ast.GenDecl:
				for _, spec := range d.Specs {
					switch s := spec.(type) {
					case *ast.TypeSpec:
						check(s.Name, s.Doc, d.Doc)
					case *ast.ValueSpec:
						for _, id := range s.Names {
							check(id, s.Doc, s.Comment, d.Doc)
						}
					}
				}
			}
		}
	}
	if names < 150 {
		t.Errorf("only %d exported names were found", names)
	}
}

func exportedReceiver(d *ast.FuncDecl) bool {
	typ := d.Recv.List[0].Type
	if p, ok := typ.(*ast.StarExpr); ok {
		typ = p.X
	}
	id, ok := typ.(*ast.Ident)
	return ok && id.IsExported()
}
