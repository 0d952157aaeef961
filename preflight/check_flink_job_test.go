package preflight_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

var _ preflight.Flink = (*flinkrest.Client)(nil)

// The subjects of the recorded responses.
const (
	recordedJob   = flinkrest.JobID("96ac6d96725be483de33215c981eb99c")
	recordedState = "/flink/sp/savepoint-96ac6d-f060792c2b90/_metadata"
	recordedLast  = int64(5)
	otherJob      = flinkrest.JobID("00112233445566778899aabbccddeeff")
)

// asked replays a real Flink server's responses, and lets a test change the resulting
// evidence.
type asked struct {
	preflight.Flink
	change func(*flinkrest.Evidence)
}

func (a *asked) Evidence(ctx context.Context, job flinkrest.Job) (flinkrest.Evidence, error) {
	e, err := a.Flink.Evidence(ctx, job)
	if a.change != nil {
		a.change(&e)
	}
	return e, err
}

// flink replays a real server's recorded responses about the job. It returns a function that
// restores the previous responses.
func (l *lab) flink(recording string) func() {
	l.t.Helper()
	return l.flinkAt(serve(l.recorded(recording)))
}

// recordedAnswer returns a real server's response for one path.
type recordedAnswer struct {
	Status int
	Body   json.RawMessage
}

func (l *lab) recorded(name string) map[string]recordedAnswer {
	l.t.Helper()
	text, err := os.ReadFile("../flinkstate/flinkrest/testdata/" + name + ".json")
	l.must(err)
	var answers map[string]recordedAnswer
	l.must(json.Unmarshal(text, &answers))
	return answers
}

func serve(answers map[string]recordedAnswer) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		a, known := answers[r.URL.Path]
		if !known {
			http.NotFound(w, r)
			return
		}
		w.WriteHeader(a.Status)
		_, _ = w.Write(a.Body)
	}
}

func (l *lab) flinkAt(answer http.HandlerFunc) func() {
	l.t.Helper()
	server := httptest.NewServer(answer)
	l.t.Cleanup(server.Close)
	client, err := flinkrest.New(strings.Replace(server.URL, "://", "://li:"+password+"@", 1), flinkrest.WithRetry(flinkrest.RetryPolicy{Budget: -1}))
	l.must(err)
	l.t.Cleanup(client.CloseIdleConnections)
	before := l.probe.Flink
	l.probe.Flink = &asked{Flink: client}
	return func() { l.probe.Flink = before }
}

// flinkStopped gives the evidence of a job that was stopped with a savepoint and
// did nothing but copy.
func (l *lab) flinkStopped() {
	l.t.Helper()
	l.flink("2.2.1-stopped-ended")
	l.probe.FlinkJob = flinkrest.Job{Name: "copy orders"}
	l.question.Operators = l.state(stoppedWith).Operators
}

// editEvidence changes the evidence that is derived from the responses.
func (l *lab) editEvidence(change func(*flinkrest.Evidence)) func() {
	a := l.probe.Flink.(*asked)
	before := a.change
	a.change = change
	return func() { a.change = before }
}

// sameNameJob returns another job with the same name. If that job has ended, it ran for a minute.
func sameNameJob(state flinkrest.State, start time.Time) func(*flinkrest.Evidence) {
	other := flinkrest.JobSummary{ID: otherJob, Name: "copy orders", State: state, Start: start, End: offsetmap.Absent[time.Time]()}
	if state.Ended() {
		other.End = offsetmap.Known(start.Add(time.Minute))
	}
	return func(e *flinkrest.Evidence) { e.Namesakes = offsetmap.Known([]flinkrest.JobSummary{other}) }
}

// flinkChanged replays a real server's recorded responses, with a text replaced in the
// response for one path.
func (l *lab) flinkChanged(recording, path, old, changed string) func() {
	l.t.Helper()
	answers := l.recorded(recording)
	a, known := answers[path]
	if body := strings.Replace(string(a.Body), old, changed, 1); known && body != string(a.Body) {
		a.Body = json.RawMessage(body)
		answers[path] = a
		return l.flinkAt(serve(answers))
	}
	l.t.Fatalf("%s does not answer %s with %s", recording, path, old)
	return nil
}

func flinkJobBreakages() map[string]breakage {
	changed := func(path, old, now string) breakage {
		return func(l *lab) func() { return l.flinkChanged("2.2.1-stopped-ended", path, old, now) }
	}
	// Another job with the same name, which started after the stopped job had ended.
	beside := func(state string, end int64) breakage {
		return changed("/jobs/overview", `"jobs": [`, fmt.Sprintf(`"jobs": [{"jid":%q,"name":"copy orders","start-time":1796021600000,"end-time":%d,"duration":1,"state":%q,"last-modification":1796021600000,"tasks":{"total":2}},`, otherJob, end, state))
	}
	answers := func(recording string) breakage {
		return func(l *lab) func() { return l.flink(recording) }
	}
	return map[string]breakage{
		"flink/rest-not-asked": func(l *lab) func() {
			before := l.probe.Flink
			l.probe.Flink = nil
			return func() { l.probe.Flink = before }
		},
		"flink/job-unknown": func(l *lab) func() {
			l.probe.FlinkJob = flinkrest.Job{Name: "copy payments"}
			return func() { l.probe.FlinkJob = flinkrest.Job{Name: "copy orders"} }
		},
		"flink/job-running":      answers("2.2.1-running"),
		"flink/namesake-running": beside("RESTARTING", -1),
		"flink/namesake-ran": func(l *lab) func() { // two jobs have ended, and one of them is queried by id
			l.probe.FlinkJob = flinkrest.Job{ID: recordedJob, Name: "copy orders"}
			return beside("FINISHED", 1796021660000)(l)
		},
		"flink/end-contradicted": answers("2.2.1-canceled-ended"),
		"flink/savepoint-not-last": func(l *lab) func() {
			l.question.Location = "/flink/sp/savepoint-96ac6d-000000000000"
			return func() { l.question.Location = recordedState }
		},
		"flink/vertices-beyond-copying": changed("/jobs/"+string(recordedJob), `"name": "Source: `, `"name": "Source: a -> Filter -> `),
		"flink/operator": func(l *lab) func() {
			return l.editEvidence(func(e *flinkrest.Evidence) {
				e.Owner = &flinkrest.Owner{Resource: "flink/flinkdeployment/copy", State: offsetmap.NotKnown[flinkrest.OwnerState](errors.New("the API server is unreachable"))}
			})
		},
		"flink/job-evidence": func(l *lab) func() {
			before := l.probe.Flink
			return func() { l.probe.Flink = before.(*asked).without() }
		},
	}
}

// without stands for the case that no server is configured.
func (*asked) without() preflight.Flink { return nil }

// The responses of real servers are compared with the attestations and with the state that the
// positions come from.
func TestFlinksReportIsComparedWithTheAttestations(t *testing.T) {
	t.Parallel()
	const stop, canceled, failed = offsetmap.StoppedWithSavepoint, offsetmap.Canceled, offsetmap.Failed
	const job120 = "97296f646120af2a3b5c46e609c2adba"
	l := newLab(t, setup{})
	for _, c := range []struct {
		recording string
		end       offsetmap.FlinkEnd
		at        string // the state
		id        int64
		want      []string
		says      string
	}{
		{"2.2.1-stopped-ended", stop, recordedState, 5, nil, ""},
		{"2.2.1-stopped-ended", stop, "file:///flink/sp/savepoint-96ac6d-f060792c2b90/", 5, nil, ""},
		{"2.2.1-stopped-ended", stop, "s3://copies/savepoint-96ac6d-f060792c2b90", 5, nil, ""}, // a copy, recognized by its name
		{"1.20.5-stopped-ended", stop, "/flink/sp/savepoint-97296f-b07d3066dea6", 5, nil, ""},
		{"2.2.1-stopped-history", stop, recordedState, 5, []string{"warn flink/namesake-running " + string(recordedJob), "warn flink/savepoint-not-last checkpoint-5"}, "a history server does not list running jobs"},
		// A savepoint of another job is not mistaken for one of a later run.
		{"2.2.1-stopped-history", stop, "/flink/sp/savepoint-000000-f060792c2b90", 9, []string{"warn flink/namesake-running " + string(recordedJob), "block flink/savepoint-not-last checkpoint-5"}, "does not list that checkpoint"},
		{"2.2.1-stopped-ended", canceled, recordedState, 5, []string{"block flink/end-contradicted " + string(recordedJob), "block flink/unclean-stop"}, "flinkStopped is attested as canceled by ann"},
		{"2.2.1-running", stop, recordedState, 5, []string{"block flink/job-running " + string(recordedJob)}, "has not ended; its state is RUNNING"},
		{"1.20.5-running", canceled, "/flink/chk/chk-4", 4, []string{"block flink/job-running " + job120, "block flink/unclean-stop"}, "has not ended; its state is RUNNING"},
		// A savepoint before a cancel, and the last one.
		{"2.2.1-canceled-ended", stop, "/flink/sp/savepoint-fa5b21-a9f2376409fd", 6, []string{"block flink/end-contradicted fa5b2136b035e2cd3dbde33b95bca187"}, "CANCELED"},
		{"2.2.1-canceled-ended", canceled, "/flink/sp/savepoint-fa5b21-a9f2376409fd", 6, []string{"block flink/unclean-stop"}, ""},
		// The one before the last, another with its number, one that Flink does not know.
		{"2.2.1-canceled-ended", canceled, "/flink/chk/fa5b2136b035e2cd3dbde33b95bca187/chk-5", 5, []string{"block flink/savepoint-not-last checkpoint-6", "block flink/unclean-stop"}, "continued after that: its latest snapshot is savepoint 6, file:/flink/sp/savepoint-fa5b21-a9f2376409fd"},
		{"2.2.1-stopped-ended", stop, "/flink/sp/savepoint-000000-f060792c2b90", 5, []string{"block flink/savepoint-not-last checkpoint-5"}, "come from checkpoint 5, /flink/sp/savepoint-000000-f060792c2b90, but the snapshot of job"},
		{"2.2.1-stopped-ended", stop, recordedState, 9, []string{"block flink/savepoint-not-last checkpoint-5"}, "does not list that checkpoint"},
		{"1.20.5-canceled-plain-ended", canceled, "/flink/chk/7606ef720678b8a4aa824940bf5c1910/chk-4/_metadata", 4, []string{"block flink/unclean-stop"}, ""},
		{"1.20.5-canceled-plain-ended", canceled, "/elsewhere/chk-4", 4, []string{"block flink/savepoint-not-last checkpoint-4", "block flink/unclean-stop"}, "has a different path"},
		{"1.20.5-failed-ended", failed, "/flink/chk/chk-4", 4, []string{"block flink/savepoint-not-last JOB", "block flink/unclean-stop"}, "has no checkpoint or savepoint according to Flink"},
		{"1.20.5-failed-ended", stop, "/flink/chk/chk-4", 4, []string{"block flink/end-contradicted JOB", "block flink/savepoint-not-last JOB"}, "FAILED"},
	} {
		l.flink(c.recording)
		l.question.Attestations.FlinkStopped, l.question.Location, l.question.CheckpointID = attest(c.end), c.at, c.id
		facts := l.observe()
		evidence, _ := facts.Flink.Get()
		job, _ := evidence.Job.Get()
		for i := range c.want {
			c.want[i] = strings.Replace(c.want[i], "JOB", string(job.ID), 1)
		}
		r := preflight.Judge(facts, l.question)
		l.want(r, c.want...)
		if text := (&offsetmap.BlockedError{Findings: r.Findings}).List(); !strings.Contains(text, c.says) || strings.Contains(text, password) {
			t.Errorf("%s, %s, %s %d: it does not say %q: %s", c.recording, c.end, c.at, c.id, c.says, text)
		}
	}
}

// A failed query must neither pass nor produce one finding for each fact.
func TestAFlinkThatDoesNotTellIsNotTakenForOneWithoutTheJob(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	const scope = "copy orders"
	for name, c := range map[string]struct {
		answer func()
		says   string
	}{
		"not let in": {func() {
			l.flinkAt(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) })
		}, "not authorized"},
		"a proxy's page": {func() { l.flinkAt(http.NotFound) }, "status 404"},
		"gone": {func() {
			client, err := flinkrest.New("http://"+harness.ClosedAddress(t), flinkrest.WithRetry(flinkrest.RetryPolicy{Budget: -1}))
			l.must(err)
			l.probe.Flink = &asked{Flink: client}
		}, "cannot be reached"},
		"several of the name": {func() {
			l.flink("2.2.1-stopped-ended")
			l.editEvidence(func(e *flinkrest.Evidence) {
				e.Job = offsetmap.NotKnown[flinkrest.JobSummary](&flinkrest.AmbiguousError{Name: "copy orders"})
			})
		}, "choose one by its id"},
		"not known": {func() {
			l.flink("2.2.1-stopped-ended")
			l.editEvidence(func(e *flinkrest.Evidence) { e.Job = offsetmap.Absent[flinkrest.JobSummary]() })
		}, "does not prove that the job has ended"},
	} {
		c.answer()
		l.question.Acceptances = nil
		r := l.judge()
		l.want(r, "block flink/job-unknown "+scope)
		f := r.Findings[0]
		l.wantDetail(f, c.says)
		if !f.Unmade || f.Acceptable != offsetmap.Exact {
			t.Errorf("%s: %s, unmade %t, acceptable %q", name, f, f.Unmade, f.Acceptable)
		}
		l.question.Acceptances = []offsetmap.Acceptance{{Check: f.Check, Scope: f.Scope, By: "ann", Reason: "the cluster is gone"}}
		l.want(l.judge(), "warn flink/job-unknown "+scope)
	}
}

// If the job is known but a fact about it is missing, the checks that need that fact could not
// run.
func TestAFactAboutTheJobThatIsMissingIsNamed(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	slow := errors.New("too slow")
	for want, change := range map[string]func(*flinkrest.Evidence){
		"block flink/vertices-beyond-copying": func(e *flinkrest.Evidence) { e.Vertices = offsetmap.NotKnown[[]flinkrest.Vertex](slow) },
		"block flink/end-contradicted, block flink/savepoint-not-last": func(e *flinkrest.Evidence) {
			e.Checkpoints = offsetmap.NotKnown[flinkrest.Checkpoints](slow)
		},
		"block flink/namesake-running": func(e *flinkrest.Evidence) { e.Server = offsetmap.NotKnown[flinkrest.Server](slow) },
	} {
		l.editEvidence(change)
		r := l.judge()
		var all []string
		for id := range strings.SplitSeq(want, ", ") {
			all = append(all, id+" "+string(recordedJob))
		}
		l.want(r, all...)
		for _, f := range r.Findings {
			if f.Severity == offsetmap.Block && (!f.Unmade || !strings.Contains(f.Detail, slow.Error())) {
				t.Errorf("%s, unmade %t", f, f.Unmade)
			}
		}
	}
}

// A restored job has a new id. Whether it is running or stopped again, it has continued from
// C. A job that ran earlier has not.
func TestAJobThatWasRestoredIsFound(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	now := time.Now()
	for _, c := range []struct {
		state flinkrest.State
		start time.Time
		want  []string
	}{
		{flinkrest.Running, now, []string{"block flink/namesake-running " + string(otherJob)}},
		{flinkrest.Suspended, now, []string{"block flink/namesake-running " + string(otherJob)}},
		{"PAUSED", now, []string{"block flink/namesake-running " + string(otherJob)}}, // a state that a future Flink might add
		{flinkrest.Finished, now, []string{"block flink/namesake-ran " + string(otherJob)}},
		{flinkrest.Finished, now.AddDate(-10, 0, 0), nil},
	} {
		l.editEvidence(sameNameJob(c.state, c.start))
		l.want(l.judge(), c.want...)
	}
}

func TestAHistoryServerDoesNotVouchForTheSavepointOfAJobThatKeepsItsID(t *testing.T) {
	t.Parallel()
	const check = "flink/savepoint-not-last"
	l := newLab(t, setup{})
	l.flink("2.2.1-stopped-history")
	r := l.whole()
	if got := result(t, r, check); got.State == preflight.Passed {
		t.Errorf("the archive vouches for the savepoint: %+v", got)
	}
	l.wantDetail(l.one(check), "not proven", "a restored job can keep its id")
	l.wantDetail(found(r, "flink/job-evidence")[0], "an archived run")

	// The job was canceled, restored under the same id, and then stopped with a savepoint.
	l.editEvidence(func(e *flinkrest.Evidence) {
		job, _ := e.Job.Get()
		job.State = flinkrest.Canceled
		e.Job = offsetmap.Known(job)
	})
	l.one("flink/end-contradicted")
	l.question.Location, l.question.CheckpointID = "/flink/sp/savepoint-96ac6d-0123456789ab", 9
	l.want(l.judge(), "warn flink/namesake-running "+string(recordedJob), "warn "+check+" "+string(recordedJob))
	l.wantDetail(l.one(check), "only an earlier run")
}

// The same positions in two clusters are different migrations, so the plan names the cluster.
func TestTheReportNamesTheClustersOfThePositions(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	state := l.state("flink-2.2-dynamic-p2/savepoint")
	one, err := state.InCluster("cluster-a")
	l.must(err)
	source, err := one.Source("")
	l.must(err)
	q := l.question
	q.Positions, q.Operators, q.CheckpointID, q.MetadataVersion = source.Partitions, one.Operators, one.CheckpointID, one.MetadataVersion
	said := found(preflight.Judge(preflight.Facts{}, q), "flink/state-evidence")
	if len(said) != 1 || said[0].Severity != offsetmap.Info {
		t.Fatalf("findings %v", said)
	}
	l.wantDetail(said[0], "checkpoint 1, metadata version 6, written for a stop-with-savepoint; ", "the positions belong to cluster cluster-a")
}

// In the states of real jobs, each operator that has keyed state or reads another source is
// reported by id. State that a sink keeps in a separate file is unknown.
func TestStateBeyondCopyingNamesTheOperator(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	for dir, want := range map[string][]string{
		stoppedWith: nil,
		"flink-1.20-checkpoint-hashmap/checkpoint/chk-1": {"block flink/state-beyond-copying b71731f1c0df9c3076c4a455334d0ad6"},
		"flink-2.2-other-source/savepoint":               {"block flink/state-beyond-copying ca88eee0095684d687a1b6495617f957"},
		"flink-2.2-savepoint-s3": {
			"warn flink/state-beyond-copying 2e588ce1c86a9d46e2e85186773ce4fd", "warn flink/state-beyond-copying 5abb6f104479fbc38acf37f2d04fd907",
		},
	} {
		if strings.HasSuffix(dir, "s3") {
			l.question.Operators = l.mapped(dir).Operators
		} else {
			l.question.Operators = l.state(dir).Operators
		}
		r := l.judge()
		l.want(r, want...)
		if r.Err() == nil {
			continue
		}
		for _, c := range []struct {
			scope string
			ok    bool
		}{{"*", false}, {"", false}, {r.Findings[0].Scope, true}} {
			l.question.Acceptances = []offsetmap.Acceptance{{Check: "flink/state-beyond-copying", Scope: c.scope, By: "ann", Reason: "of another pipeline"}}
			if r := l.judge(); (r.Err() == nil) != c.ok {
				t.Errorf("%s: accepted by %q: %v", dir, c.scope, r.Err())
			}
		}
		l.question.Acceptances = nil
	}
	l.question.Operators = nil
	l.want(l.judge(), "block flink/state-beyond-copying inventory-unknown")
}

// mapped reads a state whose files are not at the paths that it records.
func (l *lab) mapped(dir string) *flinkstate.Snapshot {
	l.t.Helper()
	var e struct {
		Pointer string
		PathMap map[string]string
	}
	text, err := os.ReadFile(savepoints + dir + "/expected.json")
	l.must(err)
	l.must(json.Unmarshal(text, &e))
	snapshot, err := flinkstate.Read(os.DirFS(savepoints+dir), e.Pointer, flinkstate.WithPathMap(e.PathMap))
	l.must(err)
	return snapshot
}

// A job that reached the end of its input, or continued after its savepoint, was not stopped
// with a savepoint, even though it is FINISHED.
func TestAnEndOfTheInputIsNoStop(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	for kind, says := range map[flinkrest.CheckpointType]string{
		flinkrest.Savepoint:     "FINISHED without a stop-with-savepoint: its latest snapshot is savepoint 5, ",
		flinkrest.SyncSavepoint: "",
		"":                      "does not report whether the savepoint was taken by a stop",
	} {
		l.editEvidence(func(e *flinkrest.Evidence) {
			all, _ := e.Checkpoints.Get()
			savepoint, _ := all.Savepoint.Get()
			savepoint.Type = kind
			all.Savepoint = offsetmap.Known(savepoint)
			e.Checkpoints = offsetmap.Known(all)
		})
		r := l.judge()
		if says == "" {
			l.want(r)
			continue
		}
		l.want(r, "block flink/end-contradicted "+string(recordedJob))
		l.wantDetail(r.Findings[0], says)
		if couldNotRun := kind == ""; r.Findings[0].Unmade != couldNotRun {
			t.Errorf("%s, unmade %t", r.Findings[0], !couldNotRun)
		}
	}
}

// If the server does not know the job, there is no way to tell which other jobs came after it.
func TestAnEarlierJobOfTheNameIsNoneThatRanSince(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.probe.FlinkJob = flinkrest.Job{ID: otherJob, Name: "copy orders"}
	l.want(l.judge(), "block flink/job-unknown "+string(otherJob))
}

// A warning at planning time does not stop the plan later. A blocking finding without a waiver
// does.
func TestAPlanIsRecheckedOnlyForBlockingFindings(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	q := l.question
	plan := &offsetmap.Plan{Body: offsetmap.Body{
		Attestations: q.Attestations, Savepoint: &offsetmap.Savepoint{Location: q.Location, CheckpointID: q.CheckpointID},
	}}
	for recording, want := range map[string]string{
		"2.2.1-stopped-ended": "", "2.2.1-stopped-history": "", "2.2.1-running": "flink/job-running", "2.2.1-canceled-ended": "flink/end-contradicted flink/savepoint-not-last",
	} {
		l.flink(recording)
		var got []string
		for _, f := range l.observe().AgainstPlan(plan) {
			got = append(got, f.Check)
			if f.Severity != offsetmap.Block || preflight.JobRuns(f) != (f.Check == "flink/job-running") {
				t.Errorf("%s: %s", recording, f)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %q, want %q", recording, got, want)
		}
	}
	l.probe.Flink = nil
	if got := l.observe().AgainstPlan(plan); len(got) != 0 {
		t.Errorf("nobody was asked, and %v", got)
	}
}
