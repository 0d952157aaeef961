package connectrest_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/connectrest"
)

const newConfig = `{"name":"mm2","config":{"connector.class":"MirrorSourceConnector","topics":"new","name":"mm2"},"tasks":[],"type":"source"}`

func replaced() connectrest.Config {
	return connectrest.Config{"connector.class": "MirrorSourceConnector", "topics": "new"}
}

// PUT creates what is not there, and starts it at once.
func TestReplacingAConfigurationNeverCreatesAConnector(t *testing.T) {
	s := newScript(t).on("GET /connectors/mm2", refuse(404, absent))
	_, err := s.client().ReplaceConfig(t.Context(), "mm2", replaced())
	checkMeanings(t, err, connectrest.ErrNotFound)
	if n := len(s.all()); n != 1 {
		t.Errorf("sent %v", s.all())
	}
	// The connector is deleted between the check and the change.
	s = newScript(t).on("GET /connectors/mm2", status(200, created)).on("PUT /connectors/mm2/config", status(201, newConfig)).
		on("PUT /connectors/mm2/stop", status(204, "")).on("GET /connectors/mm2/topics", status(200, noTopics))
	_, err = s.client().ReplaceConfig(t.Context(), "mm2", replaced())
	e, ok := errors.AsType[*connectrest.StartedError](err)
	if !ok || e.StopErr != nil || s.sent("PUT /connectors/mm2/stop") != 1 || !strings.Contains(err.Error(), "had been deleted") {
		t.Errorf("sent %v: %v", s.all(), err)
	}
}

func TestChangesOfConfigurationWhoseAnswerIsLost(t *testing.T) {
	replace := func(ctx context.Context, c *connectrest.Client) error {
		_, err := c.ReplaceConfig(ctx, "mm2", replaced())
		return err
	}
	patch := func(ctx context.Context, c *connectrest.Client) error {
		_, err := c.PatchConfig(ctx, "mm2", connectrest.ConfigPatch{Set: connectrest.Config{"topics": "new"}, Remove: []string{"gone"}})
		return err
	}
	withGone := strings.Replace(newConfig, `"topics"`, `"gone":"x","topics"`, 1)
	const put, change = "PUT /connectors/mm2/config", "PATCH /connectors/mm2/config"
	for _, tt := range []struct {
		name   string
		call   func(context.Context, *connectrest.Client) error
		write  string
		writes []reply
		reads  []reply // of the connector, after the first question
		sent   int
		is     error // nil for success
	}{
		{"replaced", replace, put, []reply{broken}, []reply{status(200, newConfig)}, 1, nil},
		{"not replaced, sent again", replace, put, []reply{broken, status(200, newConfig)}, []reply{status(200, created)}, 2, nil},
		{"never replaced", replace, put, []reply{broken}, []reply{status(200, created)}, 2, connectrest.ErrOutcomeUnknown},
		{"not readable", replace, put, []reply{broken}, []reply{refuse(403, "")}, 1, connectrest.ErrOutcomeUnknown},
		{"patched", patch, change, []reply{broken}, []reply{status(200, newConfig)}, 1, nil},
		{"patched in part, sent again", patch, change, []reply{refuse(500, timedOut), status(200, newConfig)}, []reply{status(200, withGone)}, 2, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newScript(t).on("GET /", status(200, worker39)).on(tt.write, tt.writes...)
			if tt.write == put {
				tt.reads = append([]reply{status(200, created)}, tt.reads...)
			}
			s.on("GET /connectors/mm2", tt.reads...)
			if err := tt.call(t.Context(), s.client()); !errors.Is(err, tt.is) {
				t.Errorf("got %v", err)
			}
			if n := s.sent(tt.write); n != tt.sent {
				t.Errorf("sent %d times, want %d", n, tt.sent)
			}
		})
	}
}

func TestPatchSendsValuesAndNulls(t *testing.T) {
	s := newScript(t).on("GET /", status(200, worker39)).on("PATCH /connectors/mm2/config", status(200, newConfig))
	_, err := s.client().PatchConfig(t.Context(), "mm2", connectrest.ConfigPatch{Set: connectrest.Config{"b": "2"}, Remove: []string{"c", "a"}})
	if got, want := s.body("PATCH /connectors/mm2/config"), `{"a":null,"b":"2","c":null}`; err != nil || got != want {
		t.Errorf("sent %s, want %s; %v", got, want, err)
	}
}

func TestPatchesThatAreRefusedBeforeAnyWrite(t *testing.T) {
	for name, patch := range map[string]connectrest.ConfigPatch{
		"nothing":         {},
		"set and removed": {Set: connectrest.Config{"a": "1"}, Remove: []string{"a"}},
		"removed twice":   {Remove: []string{"a", "a"}},
		"another name":    {Set: connectrest.Config{"name": "other"}},
		"no name":         {Remove: []string{"name"}},
	} {
		_, err := newScript(t).client().PatchConfig(t.Context(), "mm2", patch)
		if !errors.Is(err, connectrest.ErrBadRequest) {
			t.Errorf("%s: got %v", name, err)
		}
	}
	s := newScript(t).on("GET /", status(200, `{"version":"3.7.2","commit":"c","kafka_cluster_id":"id"}`))
	_, err := s.client().PatchConfig(t.Context(), "mm2", connectrest.ConfigPatch{Remove: []string{"a"}})
	checkMeanings(t, err, connectrest.ErrUnsupported)
	if !strings.Contains(err.Error(), "3.8.0") || !strings.Contains(err.Error(), "3.7.2") || len(s.all()) != 1 {
		t.Errorf("sent %v: %v", s.all(), err)
	}
}

// A worker reads a JSON scalar as its literal text, so configuration files contain scalars.
// A conversion through float64 would write 16777216 as 1.6777216e+07.
func TestNumbersInAConfigurationFileKeepTheirText(t *testing.T) {
	var req connectrest.CreateRequest
	err := json.Unmarshal([]byte(`{"name":"mm2","config":{"tasks.max": 4, "enabled": false, "producer.override.buffer.memory":16777216,
		"x.ratio":1.50, "x.exp":1e3, "big":9007199254740993, "text":"a\u0022b", "empty":""}}`), &req)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		"tasks.max": "4", "enabled": "false", "producer.override.buffer.memory": "16777216",
		"x.ratio": "1.50", "x.exp": "1e3", "big": "9007199254740993", "text": `a"b`, "empty": "",
	}
	if diff := cmp.Diff(want, map[string]string(req.Config)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestValuesThatNoConfigurationHasAreNamedAllWithoutWhatTheyHold(t *testing.T) {
	config := connectrest.Config{"kept": "as it was"}
	err := json.Unmarshal([]byte(`{"z.password":{"key":"hunter2"},"a":null,"m":["hunter2"],"ok":"1"}`), &config)
	if err == nil {
		t.Fatal("read")
	}
	const want = `configuration of a connector: the value of "a" is null, want a string, a number or a boolean
configuration of a connector: the value of "m" is an array, want a string, a number or a boolean
configuration of a connector: the value of "z.password" is an object, want a string, a number or a boolean`
	if diff := cmp.Diff(want, err.Error()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(connectrest.Config{"kept": "as it was"}, config); diff != "" {
		t.Errorf("an error left (-want +got):\n%s", diff)
	}
	if err := json.Unmarshal([]byte(`"hunter2"`), &config); err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("a text: %v", err)
	}
	if err := json.Unmarshal([]byte(`{"name":"mm2","config":null}`), &connectrest.CreateRequest{}); err != nil {
		t.Errorf("no configuration: %v", err)
	}
}

// Third-party connectors give their tasks null values, and old workers stored them. One
// null must not make the whole list unreadable.
func TestNullInAWorkersAnswerReadsAsEmpty(t *testing.T) {
	const info = `{"name":"mm2","config":{"connector.class":"x","name":"mm2","gone":null},"tasks":[],"type":"source"}`
	s := newScript(t).on("GET /connectors/mm2", status(200, info)).
		on("GET /connectors/mm2/config", status(200, `{"gone":null,"name":"mm2"}`)).
		on("GET /connectors/mm2/tasks", status(200, `[{"id":{"connector":"mm2","task":0},"config":{"gone":null,"task.class":"x"}}]`))
	c := s.client()
	got, err := c.Connector(t.Context(), "mm2")
	if err != nil || got.Name != "mm2" || got.Type != "source" || got.Tasks == nil {
		t.Errorf("connector: %+v, %v", got, err)
	}
	config, err := c.Config(t.Context(), "mm2")
	if err != nil {
		t.Error(err)
	}
	tasks, err := c.Tasks(t.Context(), "mm2")
	if err != nil || len(tasks) != 1 || tasks[0].ID != (connectrest.TaskID{Connector: "mm2"}) {
		t.Fatalf("tasks: %+v, %v", tasks, err)
	}
	for what, read := range map[string]connectrest.Config{"connector": got.Config, "configuration": config, "tasks": tasks[0].Config} {
		if v, ok := read["gone"]; !ok || v != "" {
			t.Errorf("%s: null is %q, %v", what, v, ok)
		}
	}
	s = newScript(t).on("GET /connectors/mm2", status(200, strings.Replace(info, "null", "{}", 1)))
	_, err = s.client().Connector(t.Context(), "mm2")
	checkMeanings(t, err, connectrest.ErrUnexpected)
}

func TestConfig_LeavesOutTheKeysOfTheWorker(t *testing.T) {
	const config = `{"__internal.config.version":"1","name":"mm2"}`
	c := newScript(t).on("GET /connectors/mm2/config", status(200, config)).
		on("GET /connectors/mm2", status(200, `{"name":"mm2","config":`+config+`,"tasks":[]}`)).
		on("GET /connectors/mm2/tasks", status(200, `[{"id":{"connector":"mm2","task":0},"config":`+config+`}]`)).client()
	stored, errStored := c.Config(t.Context(), "mm2")
	info, errInfo := c.Connector(t.Context(), "mm2")
	tasks, errTasks := c.Tasks(t.Context(), "mm2")
	if err := errors.Join(errStored, errInfo, errTasks); err != nil {
		t.Fatal(err)
	}
	for _, got := range []connectrest.Config{stored, info.Config, tasks[0].Config} {
		if diff := cmp.Diff(connectrest.Config{"name": "mm2"}, got); diff != "" {
			t.Errorf("the config (-want +got):\n%s", diff)
		}
	}
}
