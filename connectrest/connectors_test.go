package connectrest_test

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/connectrest"
)

const absent = "Connector mm2 not found"

// ready answers what Create asks before it writes.
func ready(t *testing.T) *script {
	return newScript(t).on("GET /", status(200, worker39)).on("GET /connectors/mm2", refuse(404, absent))
}

func TestCreateReturnsOnceTheStatusShowsTheState(t *testing.T) {
	s := ready(t).
		on("POST /connectors", status(201, created)).
		on("GET /connectors/mm2/status", refuse(404, noStatus), status(404, jettyNotFound), refuse(409, stale),
			status(200, `{"name":"mm2","connector":{"state":"UNASSIGNED","worker_id":"w:8083"},"tasks":[],"type":"unknown"}`), status(200, stopped))
	info, err := s.client().Create(t.Context(), createMM2())
	if err != nil {
		t.Fatal(err)
	}
	want := connectrest.ConnectorInfo{
		Name: "mm2", Type: "source", Tasks: []connectrest.TaskID{},
		Config: connectrest.Config{"connector.class": "MirrorSourceConnector", "topics": "orders", "name": "mm2"},
	}
	if diff := cmp.Diff(want, info); diff != "" {
		t.Error(diff)
	}
	if got, want := s.body("POST /connectors"), `{"name":"mm2","config":{"connector.class":"MirrorSourceConnector","topics":"orders"},"initial_state":"STOPPED"}`; got != want {
		t.Errorf("sent %s\nwant %s", got, want)
	}
	if n := s.sent("GET /connectors/mm2/status"); n != 5 {
		t.Errorf("the status was read %d times, want 5", n)
	}
}

// A worker without KIP-980 may start at once and copy from the beginning.
func TestCreateStoppedOnAnOldOrUnknownWorkerSendsNothing(t *testing.T) {
	for _, version := range []string{"3.5.1", "3.6.2", "2.8.0", "7.6.1-ccs", "unknown", "v4", "3"} {
		s := newScript(t).on("GET /", status(200, `{"version":"`+version+`","commit":"c","kafka_cluster_id":"id"}`))
		_, err := s.client().Create(t.Context(), createMM2())
		e, ok := errors.AsType[*connectrest.UnsupportedError](err)
		if !ok || !errors.Is(err, connectrest.ErrUnsupported) || e.Found.String() != version || e.Needed.Compare(connectrest.KafkaVersion(3, 7)) != 0 {
			t.Errorf("%s: got %v", version, err)
			continue
		}
		if !strings.Contains(err.Error(), "3.7.0") || !strings.Contains(err.Error(), version) {
			t.Errorf("the error does not name both versions: %v", err)
		}
		if diff := cmp.Diff([]string{"GET /"}, s.all()); diff != "" {
			t.Errorf("%s: requests (-want +got):\n%s", version, diff)
		}
	}
}

func TestAssumedVersionServesOnlyAReportThatSaysNothing(t *testing.T) {
	assume := connectrest.WithAssumedVersion(connectrest.KafkaVersion(3, 9))
	s := ready(t).on("GET /", status(200, `{"version":"acme-12","commit":"c","kafka_cluster_id":"id"}`)).
		on("POST /connectors", status(201, created)).on("GET /connectors/mm2/status", status(200, stopped))
	if _, err := s.client(assume).Create(t.Context(), createMM2()); err != nil {
		t.Error(err)
	}
	s = newScript(t).on("GET /", status(200, `{"version":"3.6.2","commit":"c","kafka_cluster_id":"id"}`))
	_, err := s.client(assume).Create(t.Context(), createMM2())
	checkMeanings(t, err, connectrest.ErrUnsupported)
}

func TestWorkerThatDoesNotKnowTheFieldIsUnsupported(t *testing.T) {
	s := ready(t).on("POST /connectors", refuse(500, `Unrecognized field "initial_state" (class org.apache.kafka.connect.runtime.rest.entities.CreateConnectorRequest), not marked as ignorable (2 known properties: "config", "name"])`))
	_, err := s.client().Create(t.Context(), createMM2())
	checkMeanings(t, err, connectrest.ErrUnsupported)
}

// The connector runs although it was created STOPPED: an emergency.
func TestConnectorThatStartsAnywayIsStoppedAndReported(t *testing.T) {
	for name, seen := range map[string]string{"running with a task": running, "running without": runningNoTask, "stopped with a task": stoppedOne} {
		t.Run(name, func(t *testing.T) {
			var log bytes.Buffer
			s := ready(t).
				on("POST /connectors", status(201, created)).
				on("GET /connectors/mm2/status", refuse(404, noStatus), status(200, seen)).
				on("PUT /connectors/mm2/stop", status(204, "")).
				on("GET /connectors/mm2/topics", status(200, `{"mm2":{"topics":["orders"]}}`))
			_, err := s.client(logTo(&log)).Create(t.Context(), createMM2())
			e, ok := errors.AsType[*connectrest.StartedError](err)
			if !ok || !errors.Is(err, connectrest.ErrStartedAnyway) || errors.Is(err, connectrest.ErrOutcomeUnknown) {
				t.Fatalf("got %v", err)
			}
			if e.Topics != "orders" || e.StopErr != nil || !cmp.Equal(e.Written, []string{"orders"}) || e.Asked != connectrest.StateStopped {
				t.Errorf("got %+v", *e)
			}
			if n := s.sent("PUT /connectors/mm2/stop"); n != 1 {
				t.Errorf("stop was sent %d times, want once", n)
			}
			if !strings.Contains(err.Error(), `records of topics "orders" may have been copied`) || !strings.Contains(log.String(), `"level":"ERROR"`) {
				t.Errorf("err: %v\nlog: %s", err, &log)
			}
		})
	}
}

func TestFailedEmergencyStopIsReported(t *testing.T) {
	s := ready(t).
		on("POST /connectors", status(201, created)).
		on("GET /connectors/mm2/status", status(200, running)).
		on("PUT /connectors/mm2/stop", status(401, "")).
		on("GET /connectors/mm2/topics", refuse(403, "Topic tracking is disabled."))
	_, err := s.client().Create(t.Context(), createMM2())
	e, ok := errors.AsType[*connectrest.StartedError](err)
	if !ok || !errors.Is(e.StopErr, connectrest.ErrUnauthorized) || !errors.Is(e.WrittenErr, connectrest.ErrUnsupported) {
		t.Fatalf("got %v", err)
	}
	if !strings.Contains(err.Error(), "STOP THE CONNECTOR MANUALLY") {
		t.Errorf("got %v", err)
	}
}

func TestEmergencyStopIsSentThoughTheContextHasEnded(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	s := ready(t).
		on("POST /connectors", status(201, created)).
		on("GET /connectors/mm2/status", status(200, running)).
		on("PUT /connectors/mm2/stop", status(204, "")).
		on("GET /connectors/mm2/topics", status(200, `{"mm2":{"topics":[]}}`))
	var log cancelOn
	log.when, log.do = "sending a stop request", cancel
	_, err := s.client(logTo(&log)).Create(ctx, createMM2())
	if e, ok := errors.AsType[*connectrest.StartedError](err); !ok || e.StopErr != nil || ctx.Err() == nil {
		t.Errorf("got %v", err)
	}
}

// cancelOn calls do when a line with the text is logged.
type cancelOn struct {
	when string
	do   func()
}

func (c *cancelOn) Write(b []byte) (int, error) {
	if strings.Contains(string(b), c.when) {
		c.do()
	}
	return len(b), nil
}

func TestStateThatNeverShowsIsAnUnknownOutcome(t *testing.T) {
	failed := `{"name":"mm2","connector":{"state":"FAILED","worker_id":"w","trace":"org.apache.kafka.ConfigException: bad\n\tat x"},"tasks":[],"type":"source"}`
	for name, tt := range map[string]struct {
		seen reply
		says string
	}{
		"no status":    {refuse(404, noStatus), noStatus},
		"other state":  {status(200, failed), "FAILED (org.apache.kafka.ConfigException: bad)"},
		"unauthorized": {status(401, ""), "not authorized"},
	} {
		s := ready(t).on("POST /connectors", status(201, created)).on("GET /connectors/mm2/status", tt.seen)
		info, err := s.client().Create(t.Context(), createMM2())
		if !errors.Is(err, connectrest.ErrOutcomeUnknown) || !strings.Contains(err.Error(), tt.says) || info.Name != "mm2" {
			t.Errorf("%s: got %v, %v", name, info, err)
		}
	}
}

func TestCreateWhoseAnswerIsLost(t *testing.T) {
	other := `{"name":"mm2","config":{"name":"mm2","topics":"payments"},"tasks":[],"type":"source"}`
	missing := refuse(404, absent)
	for name, tt := range map[string]struct {
		post   []reply
		get    []reply // first is the question before the write
		posts  int
		want   []error // nil for success
		status reply
	}{
		"done":                   {[]reply{broken}, []reply{missing, status(200, created)}, 1, nil, status(200, stopped)},
		"done, answer cut":       {[]reply{cut(201, `{"name":"mm2"`)}, []reply{missing, status(200, created)}, 1, nil, status(200, stopped)},
		"done, worker timed out": {[]reply{refuse(500, timedOut)}, []reply{missing, status(200, created)}, 1, nil, status(200, stopped)},
		"done by the answer of a proxy": {
			[]reply{status(201, "<html>created?</html>")},
			[]reply{missing, status(200, created)},
			1, nil, status(200, stopped),
		},
		"not done, sent again":   {[]reply{broken, status(201, created)}, []reply{missing, missing}, 2, nil, status(200, stopped)},
		"done after it was read": {[]reply{broken, refuse(409, "Connector mm2 already exists")}, []reply{missing, missing, status(200, created)}, 2, nil, status(200, stopped)},
		"done by somebody else": {
			[]reply{broken},
			[]reply{missing, status(200, other)},
			1,
			[]error{connectrest.ErrOutcomeUnknown, connectrest.ErrNoAnswer},
			nil,
		},
		"somebody else came first": {
			[]reply{broken, refuse(409, "Connector mm2 already exists")},
			[]reply{missing, missing, status(200, other)},
			2,
			[]error{connectrest.ErrOutcomeUnknown, connectrest.ErrNoAnswer, connectrest.ErrExists},
			nil,
		},
		"cannot be read back": {
			[]reply{broken},
			[]reply{missing, status(401, "")},
			1,
			[]error{connectrest.ErrOutcomeUnknown, connectrest.ErrNoAnswer, connectrest.ErrUnauthorized},
			nil,
		},
		"lost twice": {
			[]reply{broken},
			[]reply{missing},
			2,
			[]error{connectrest.ErrOutcomeUnknown, connectrest.ErrNoAnswer, connectrest.ErrNotFound},
			nil,
		},
		"refused the second time": {
			[]reply{broken, refuse(400, "Connector configuration is invalid")},
			[]reply{missing},
			2,
			[]error{connectrest.ErrOutcomeUnknown, connectrest.ErrNoAnswer, connectrest.ErrBadRequest},
			nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := ready(t).on("POST /connectors", tt.post...).on("GET /connectors/mm2", tt.get...)
			if tt.status != nil {
				s.on("GET /connectors/mm2/status", tt.status)
			}
			info, err := s.client().Create(t.Context(), createMM2())
			if tt.want == nil {
				if err != nil || info.Config["topics"] != "orders" {
					t.Errorf("got %v, %v", info, err)
				}
			} else {
				checkMeanings(t, err, tt.want...)
			}
			if n := s.sent("POST /connectors"); n != tt.posts {
				t.Errorf("sent %d times, want %d", n, tt.posts)
			}
		})
	}
}

// After a lost response, Create may stop a running connector only if Create made it. So
// Create checks for an existing connector before it writes anything.
func TestExistingConnectorIsNeitherReplacedNorStopped(t *testing.T) {
	s := ready(t).on("GET /connectors/mm2", status(200, created))
	_, err := s.client().Create(t.Context(), createMM2())
	checkMeanings(t, err, connectrest.ErrExists)
	if diff := cmp.Diff([]string{"GET /", "GET /connectors/mm2"}, s.all()); diff != "" {
		t.Error(diff)
	}
}

func TestCreateRequestsThatAreRefusedBeforeAnyRequest(t *testing.T) {
	for name, change := range map[string]func(*connectrest.CreateRequest){
		"no config":     func(r *connectrest.CreateRequest) { r.Config = nil },
		"no class":      func(r *connectrest.CreateRequest) { delete(r.Config, "connector.class") },
		"other name":    func(r *connectrest.CreateRequest) { r.Config["name"] = "mm3" },
		"other state":   func(r *connectrest.CreateRequest) { r.InitialState = "stopped" },
		"failed state":  func(r *connectrest.CreateRequest) { r.InitialState = connectrest.StateFailed },
		"unknown state": func(r *connectrest.CreateRequest) { r.InitialState = "FOO" },
	} {
		s := newScript(t)
		req := createMM2()
		change(&req)
		_, err := s.client().Create(t.Context(), req)
		if !errors.Is(err, connectrest.ErrBadRequest) || len(s.all()) != 0 {
			t.Errorf("%s: got %v after %v", name, err, s.all())
		}
	}
}

func TestCreateWithoutInitialStateAsksForNoVersionAndNoStatus(t *testing.T) {
	s := newScript(t).on("GET /connectors/mm2", refuse(404, absent)).on("POST /connectors", status(201, created))
	req := createMM2()
	req.InitialState = ""
	if _, err := s.client().Create(t.Context(), req); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(s.body("POST /connectors"), "initial_state") {
		t.Errorf("sent %s", s.body("POST /connectors"))
	}
}

func TestCreateRunningWaitsForIt(t *testing.T) {
	s := ready(t).on("POST /connectors", status(201, created)).
		on("GET /connectors/mm2/status", refuse(404, noStatus), status(200, runningNoTask))
	req := createMM2()
	req.InitialState = connectrest.StateRunning
	if _, err := s.client().Create(t.Context(), req); err != nil {
		t.Fatal(err)
	}
}

func TestInvalidConfigurationReportsAllErrors(t *testing.T) {
	text := "Connector configuration is invalid and contains the following 1 error(s):\nMissing required configuration \"source.cluster.alias\" which has no default value.\nYou can also find the above list of errors at the endpoint `/connector-plugins/{connectorType}/config/validate`"
	s := ready(t).on("POST /connectors", refuse(400, text))
	_, err := s.client().Create(t.Context(), createMM2())
	checkMeanings(t, err, connectrest.ErrBadRequest)
	if e, ok := errors.AsType[*connectrest.Error](err); !ok || e.Message != text {
		t.Errorf("got %v", err)
	}
}

const (
	worker36    = `{"version":"3.6.2","commit":"c","kafka_cluster_id":"id"}`
	createdIdle = `{"name":"mm2","config":{"connector.class":"MirrorSourceConnector","topics":"/","enabled":"false","name":"mm2"},"tasks":[],"type":"source"}`
	noTopics    = `{"mm2":{"topics":[]}}`
)

// healthyWorker36 is a 3.6 worker on which nothing goes wrong.
func healthyWorker36(t *testing.T) *script {
	return newScript(t).on("GET /", status(200, worker36)).
		on("GET /connectors/mm2", refuse(404, absent), status(200, createdIdle)).
		on("POST /connectors", status(201, createdIdle)).
		on("PUT /connectors/mm2/stop", status(204, "")).
		on("GET /connectors/mm2/status", refuse(404, noStatus), status(200, runningNoTask), status(200, stopped)).
		on("GET /connectors/mm2/topics", status(200, noTopics)).
		on("PUT /connectors/mm2/config", status(200, created))
}

func idle() connectrest.Config { return connectrest.MirrorSourceIdle(createMM2().Config) }

// Kafka 3.6 has no initial state: the real configuration may come only once the
// connector is STOPPED.
func TestCreateThenStopWithoutInitialStates(t *testing.T) {
	s := healthyWorker36(t)
	info, err := s.client().CreateThenStop(t.Context(), createMM2(), idle())
	if err != nil || info.Config["topics"] != "orders" {
		t.Fatalf("got %+v, %v", info, err)
	}
	if got, want := s.body("POST /connectors"), `{"name":"mm2","config":{"connector.class":"MirrorSourceConnector","enabled":"false","topics":"/"}}`; got != want {
		t.Errorf("created with %s\nwant %s", got, want)
	}
	if got, want := s.body("PUT /connectors/mm2/config"), `{"connector.class":"MirrorSourceConnector","topics":"orders"}`; got != want {
		t.Errorf("replaced by %s\nwant %s", got, want)
	}
	var writes []string
	for _, r := range s.all() {
		if !strings.HasPrefix(r, "GET ") {
			writes = append(writes, r)
		}
	}
	if diff := cmp.Diff([]string{"POST /connectors", "PUT /connectors/mm2/stop", "PUT /connectors/mm2/config"}, writes); diff != "" {
		t.Errorf("writes (-want +got):\n%s", diff)
	}
}

func TestCreateThenStopUsesInitialStatesIfSupported(t *testing.T) {
	s := ready(t).on("POST /connectors", status(201, created)).on("GET /connectors/mm2/status", status(200, stopped))
	if _, err := s.client().CreateThenStop(t.Context(), createMM2(), idle()); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(s.body("POST /connectors"), `"initial_state":"STOPPED"`) || s.sent("PUT /connectors/mm2/stop") != 0 {
		t.Errorf("sent %v", s.all())
	}
}

// Create recognizes the connector of an interrupted call by its configuration and completes
// it, even if the worker was upgraded in between.
func TestCreateThenStopContinuesAnEarlierCall(t *testing.T) {
	for name, tt := range map[string]struct {
		worker, exists string
		is             error
		writes         []string
	}{
		"of 3.6":                     {worker36, createdIdle, nil, []string{"PUT /connectors/mm2/stop", "PUT /connectors/mm2/config"}},
		"of an upgraded worker":      {worker39, createdIdle, nil, []string{"PUT /connectors/mm2/stop", "PUT /connectors/mm2/config"}},
		"with its own configuration": {worker36, created, connectrest.ErrExists, nil},
		"idle in another way":        {worker36, strings.Replace(createdIdle, `"topics":"/"`, `"topics":"orders"`, 1), connectrest.ErrExists, nil},
	} {
		s := healthyWorker36(t).on("GET /", status(200, tt.worker)).on("GET /connectors/mm2", status(200, tt.exists))
		info, err := s.client().CreateThenStop(t.Context(), createMM2(), idle())
		if !errors.Is(err, tt.is) || err == nil && info.Config["topics"] != "orders" {
			t.Errorf("%s: got %+v, %v", name, info, err)
		}
		var writes []string
		for _, r := range s.all() {
			if !strings.HasPrefix(r, "GET ") {
				writes = append(writes, r)
			}
		}
		if diff := cmp.Diff(tt.writes, writes); diff != "" {
			t.Errorf("%s: writes (-want +got):\n%s", name, diff)
		}
	}
	s := healthyWorker36(t).on("GET /connectors/mm2", status(200, createdIdle), refuse(403, "no"))
	_, err := s.client().CreateThenStop(t.Context(), createMM2(), idle())
	checkMeanings(t, err, connectrest.ErrExists, connectrest.ErrForbidden)
}

// A worker that hides its version but supports initial states needs no workaround.
func TestCreateThenStopProbesForInitialStates(t *testing.T) {
	asked := false
	s := ready(t).on("GET /", status(200, acmeWorker)).on("GET /connectors/mm2/status", status(200, stopped))
	s.on("POST /connectors", func(w http.ResponseWriter, r *http.Request) {
		if asked {
			status(201, created)(w, r)
			return
		}
		asked = true
		refuse(500, noSuchState)(w, r)
	})
	_, err := s.client(connectrest.WithCapabilityQuestions()).CreateThenStop(t.Context(), createMM2(), idle())
	if err != nil || s.sent("POST /connectors") != 2 || !strings.Contains(s.body("POST /connectors"), "NONE_SUCH") || s.sent("PUT /connectors/mm2/stop") != 0 {
		t.Errorf("sent %v: %v", s.all(), err)
	}
}

func TestMirrorSourceHasThreeNames(t *testing.T) {
	for class, want := range map[string]bool{
		"org.apache.kafka.connect.mirror.MirrorSourceConnector": true, "MirrorSourceConnector": true, "MirrorSource": true,
		"": false, "org.apache.kafka.connect.mirror.MirrorHeartbeatConnector": false, "mirrorsource": false,
	} {
		if connectrest.IsMirrorSource(class) != want {
			t.Errorf("%q: want %t", class, want)
		}
	}
}

func TestCreateThenStopFailures(t *testing.T) {
	for _, tt := range []struct {
		name   string
		change func(*script)
		is     error
		says   string
		config int // times that the real configuration was sent
	}{
		{"too old to stop", func(s *script) { s.on("GET /", status(200, `{"version":"3.4.1"}`)) }, connectrest.ErrUnsupported, "3.5.0", 0},
		{"unknown version", func(s *script) { s.on("GET /", status(200, `{"version":"acme"}`)) }, connectrest.ErrUnsupported, "WithAssumedVersion", 0},
		{"the name exists", func(s *script) { s.on("GET /connectors/mm2", status(200, created)) }, connectrest.ErrExists, "", 0},
		{"it has a task", func(s *script) {
			s.on("GET /connectors/mm2/status", status(200, running), status(200, stopped))
		}, connectrest.ErrStartedAnyway, `records of topics "/"`, 0},
		{"it wrote to a topic", func(s *script) {
			s.on("GET /connectors/mm2/topics", status(200, `{"mm2":{"topics":["orders"]}}`))
		}, connectrest.ErrStartedAnyway, "orders", 0},
		{"what it wrote cannot be read", func(s *script) { s.on("GET /connectors/mm2/topics", refuse(400, "no")) }, connectrest.ErrBadRequest, "exists with its idle configuration, STOPPED", 0},
		{"it does not stop", func(s *script) { s.on("GET /connectors/mm2/status", status(200, runningNoTask)) }, connectrest.ErrNotStopped, "idle configuration", 0},
		{"the stop is refused", func(s *script) { s.on("PUT /connectors/mm2/stop", refuse(403, "")) }, connectrest.ErrForbidden, "may be running", 0},
		{"the configuration is refused", func(s *script) { s.on("PUT /connectors/mm2/config", refuse(400, "invalid")) }, connectrest.ErrBadRequest, "exists with its idle configuration, STOPPED", 1},
		{"it runs with the real one", func(s *script) {
			s.on("GET /connectors/mm2/status", status(200, stopped), status(200, running))
		}, connectrest.ErrStartedAnyway, `records of topics "orders"`, 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := healthyWorker36(t)
			tt.change(s)
			_, err := s.client().CreateThenStop(t.Context(), createMM2(), idle())
			if !errors.Is(err, tt.is) || !strings.Contains(err.Error(), tt.says) {
				t.Errorf("want %v that says %q, got %v", tt.is, tt.says, err)
			}
			if n := s.sent("PUT /connectors/mm2/config"); n != tt.config {
				t.Errorf("the real configuration was sent %d times, want %d", n, tt.config)
			}
		})
	}
}

func TestCreateThenStopWithoutTopicTrackingChecksTasks(t *testing.T) {
	s := healthyWorker36(t).on("GET /connectors/mm2/topics", refuse(403, "Topic tracking is disabled."))
	if _, err := s.client().CreateThenStop(t.Context(), createMM2(), idle()); err != nil {
		t.Error(err)
	}
}

func TestIdleConfigurationsThatAreRefusedBeforeAnyRequest(t *testing.T) {
	paused := createMM2()
	paused.InitialState = connectrest.StatePaused
	other := idle()
	other["connector.class"] = "Other"
	for name, tt := range map[string]struct {
		req  connectrest.CreateRequest
		idle connectrest.Config
	}{
		"the real one":  {createMM2(), createMM2().Config},
		"none":          {createMM2(), nil},
		"another class": {createMM2(), other},
		"paused":        {paused, idle()},
	} {
		s := newScript(t)
		_, err := s.client().CreateThenStop(t.Context(), tt.req, tt.idle)
		checkMeanings(t, err, connectrest.ErrBadRequest)
		if sent := s.all(); len(sent) != 0 {
			t.Errorf("%s: sent %v", name, sent)
		}
	}
	if config := (connectrest.Config{"topics": "a"}); connectrest.MirrorSourceIdle(config)["topics"] != "/" || config["topics"] != "a" {
		t.Error("the configuration that was given was changed, or the copy was not")
	}
}
