package flinkrest

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// idleJob returns a cluster whose job has nothing to copy, and a request to stop that job.
func idleJob(t *testing.T, cfg flinktest.Config, opts ...Option) (*flinktest.Cluster, *Client, SavepointRequest) {
	t.Helper()
	kafka, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(kafka.Close)
	cfg.Source, cfg.Target, cfg.Topics = kafka.ListenAddrs(), kafka.ListenAddrs(), []string{"orders"}
	flink, err := flinktest.NewCluster(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(flink.Close)
	c, err := New(flink.URL, append(opts, WithRetry(RetryPolicy{MinPause: time.Millisecond, Budget: 20 * time.Millisecond}))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.CloseIdleConnections)
	return flink, c, SavepointRequest{Job: JobID(flink.JobID()), Directory: t.TempDir(), TriggerID: NewTriggerID()}
}

func wantKind(t *testing.T, location string, err error, want flinkstate.SnapshotKind) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	if s, err := flinkstate.ReadDir(location); err != nil || s.Kind != want {
		t.Fatalf("%s is %+v, want a %s: %v", location, s, want, err)
	}
}

// afterPost calls do when Flink has accepted a POST. An error from do replaces the answer.
type afterPost func() error

func (do afterPost) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	req.Close = true
	resp, err := http.DefaultTransport.RoundTrip(req)
	if err == nil && req.Method == http.MethodPost {
		if err := do(); err != nil {
			return nil, errors.Join(err, resp.Body.Close())
		}
	}
	return resp, err
}

func TestASavepointLeavesTheJobRunning(t *testing.T) {
	t.Parallel()
	flink, c, req := idleJob(t, flinktest.Config{})
	location, err := c.Savepoint(t.Context(), req)
	wantKind(t, location, err, flinkstate.KindSavepoint)
	if !strings.Contains(location, req.Directory) || !flink.Running() {
		t.Errorf("the savepoint is %s, and the job runs: %t", location, flink.Running())
	}
}

func TestAStopCanBeRepeated(t *testing.T) {
	t.Parallel()
	flink, c, req := idleJob(t, flinktest.Config{})
	if _, err := c.StopResult(t.Context(), req); !errors.Is(err, ErrNoSuchStop) || len(flink.Stops()) > 0 {
		t.Fatalf("before the stop, got %v and the stops %q", err, flink.Stops())
	}
	location, err := c.Stop(t.Context(), req)
	wantKind(t, location, err, flinkstate.KindStopWithSavepoint)
	for _, when := range []string{"Flink knows the result", "the result has expired"} {
		for _, again := range []func(context.Context, SavepointRequest) (string, error){c.Stop, c.StopResult} {
			if got, err := again(t.Context(), req); got != location || err != nil {
				t.Errorf("when %s, got %q and %v, want %s", when, got, err, location)
			}
		}
		flink.ExpireResults()
	}
	if got := flink.Stops(); len(got) != 1 || got[0] != req.TriggerID || flink.Running() {
		t.Errorf("Flink has received the stops %q, want only %s", got, req.TriggerID)
	}
}

func TestAStopWhoseAnswerIsLostKeepsItsTriggerID(t *testing.T) {
	t.Parallel()
	posts := 0
	flink, c, req := idleJob(t, flinktest.Config{}, WithTransport(afterPost(func() error {
		if posts++; posts == 1 {
			return errors.New("connection reset")
		}
		return nil
	})))
	location, err := c.Stop(t.Context(), req)
	wantKind(t, location, err, flinkstate.KindStopWithSavepoint)
	if posts != 2 || len(flink.Stops()) != 1 {
		t.Errorf("%d requests have caused the stops %q", posts, flink.Stops())
	}
}

func TestStop_BeforeFlink115IsSentOnce(t *testing.T) {
	t.Parallel()
	posts := 0
	flink, c, req := idleJob(t, flinktest.Config{Version: "1.13.6"}, WithTransport(afterPost(func() error {
		posts++
		return errors.New("connection reset")
	})))
	req.FlinkVersion = "1.13.6"
	if _, err := c.StopResult(t.Context(), req); !errors.Is(err, ErrNoSuchStop) {
		t.Fatalf("before the stop, got %v", err)
	}
	// The savepoint takes longer than the cache lasts.
	defer time.AfterFunc(300*time.Millisecond, flink.HoldStops()).Stop()
	location, err := c.Stop(t.Context(), req)
	if again, _ := c.StopResult(t.Context(), req); err != nil || location == "" || again != location || posts != 1 || flink.Running() {
		t.Errorf("%d requests gave %q and %v, and then %q; want one request, and one savepoint", posts, location, err, again)
	}
}

func TestDeployment_RecognizesApplicationModeOnEveryVersion(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"1.13.6", "1.15.4", "2.2.1"} {
		for _, application := range []bool{false, true} {
			_, c, _ := idleJob(t, flinktest.Config{Version: version, Application: application})
			mode, err := c.Deployment(t.Context())
			server, _ := c.Server(t.Context())
			if err != nil || mode != (Deployment{Application: application, ExitsWithJob: application}) || server.Kind != JobManager || server.NoSubmission != application {
				t.Errorf("%s, application mode %t: got %+v, %+v and %v", version, application, mode, server, err)
			}
		}
	}
}

func TestAFailedStopIsNotTakenForACompletedOne(t *testing.T) {
	t.Parallel()
	for text, arrange := range map[string]func(*flinktest.Cluster, *SavepointRequest){
		"could not be completed: java.io.IOException: No space left on device": func(f *flinktest.Cluster, _ *SavepointRequest) { f.FailNextStop() },
		"Failed to create savepoint directory":                                 func(_ *flinktest.Cluster, r *SavepointRequest) { r.Directory = "nowhere://x" },
		"[targetDirectory] must be provided":                                   func(_ *flinktest.Cluster, r *SavepointRequest) { r.Directory = "" },
	} {
		flink, c, req := idleJob(t, flinktest.Config{})
		arrange(flink, &req)
		for range 2 {
			if _, err := c.Stop(t.Context(), req); !errors.Is(err, ErrSavepointFailed) || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), "\n") || !flink.Running() {
				t.Errorf("got %v, want one line with %q", err, text)
			}
		}
	}
}

func TestTwoDifferentStopsBothFail(t *testing.T) {
	t.Parallel()
	var other func() error
	flink, c, req := idleJob(t, flinktest.Config{}, WithTransport(afterPost(func() error { return other() })))
	defer flink.HoldStops()()
	var second error
	other = func() error {
		other = func() error { return nil }
		_, second = c.Stop(t.Context(), SavepointRequest{Job: req.Job, Directory: req.Directory, TriggerID: NewTriggerID()})
		return nil
	}
	if _, first := c.Stop(t.Context(), req); !errors.Is(first, ErrSavepointFailed) || !errors.Is(second, ErrSavepointFailed) || !flink.Running() {
		t.Errorf("got %v and %v", first, second)
	}
}

func TestAStopWithAnUnknownOutcomeHasNotFailed(t *testing.T) {
	t.Parallel()
	for name, arrange := range map[string]func(*flinktest.Cluster, *SavepointRequest){
		"ended without a stop with savepoint": func(f *flinktest.Cluster, _ *SavepointRequest) { f.Cancel() },
		"job not found":                       func(_ *flinktest.Cluster, r *SavepointRequest) { r.Job = JobID(NewTriggerID()) },
		"is not 32 hex digits":                func(_ *flinktest.Cluster, r *SavepointRequest) { r.TriggerID = "" },
		"deadline exceeded":                   func(f *flinktest.Cluster, _ *SavepointRequest) { f.HoldStops() },
	} {
		flink, c, req := idleJob(t, flinktest.Config{})
		arrange(flink, &req)
		within := time.Minute
		if name == "deadline exceeded" {
			within = 100 * time.Millisecond
		}
		ctx, cancel := context.WithTimeout(t.Context(), within)
		if _, err := c.Stop(ctx, req); err == nil || errors.Is(err, ErrSavepointFailed) || errors.Is(err, ErrNoSuchStop) || !strings.Contains(err.Error(), name) {
			t.Errorf("got %v, want %q", err, name)
		}
		cancel()
	}
}

func TestAProxyThatRefusesPOSTIsNamed(t *testing.T) {
	t.Parallel()
	running := load(t, "2.2.1-running")
	s := serve(t, running)
	s.with = func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPost {
			w.WriteHeader(http.StatusMethodNotAllowed)
		}
		return r.Method == http.MethodPost
	}
	c, _ := connect(t, s.URL)
	_, err := c.Stop(t.Context(), SavepointRequest{Job: running.job(t), TriggerID: NewTriggerID()})
	if !errors.Is(err, ErrSavepointFailed) || !strings.Contains(err.Error(), "use the JobManager's own address") {
		t.Errorf("got %v", err)
	}
}

func TestEvidenceAfterAStop(t *testing.T) {
	t.Parallel()
	for name, application := range map[string]bool{"session": false, "application": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// Evidence would wait for this cache to expire.
			flink, c, req := idleJob(t, flinktest.Config{Application: application, Refresh: time.Hour})
			before := ask(t, c, Job{ID: req.Job})
			s := Stopped{Application: application}
			s.Job, _ = before.Job.Get()
			s.Server, _ = before.Server.Get()
			if s.Server.NoSubmission != application {
				t.Errorf("the server is %+v", s.Server)
			}
			s.Job.State, s.Job.End = Finished, offsetmap.Known(time.Now())
			after := func() (savepoint string, running []JobSummary) {
				e, err := c.EvidenceAfter(t.Context(), s)
				running, known := e.Running().Get()
				if err != nil || !known {
					t.Fatal(err, e.Running().Err())
				}
				stopped, _ := e.StoppedWithSavepoint().Get()
				savepoint, _ = stopped.Path.Get()
				return savepoint, running
			}

			s.Savepoint = "file:/claimed"
			if savepoint, running := after(); savepoint != "" || len(running) != 1 {
				t.Errorf("a job that Flink lists as running has the savepoint %q; running: %v", savepoint, running)
			}
			var err error
			if s.Savepoint, err = c.Stop(t.Context(), req); err != nil {
				t.Fatal(err)
			}
			if savepoint, running := after(); savepoint != s.Savepoint || len(running) != 0 {
				t.Errorf("after the stop, the savepoint is %q; running: %v", savepoint, running)
			}
			if err := flink.Restore(t.Context(), s.Savepoint); err != nil {
				t.Fatal(err)
			}
			if _, running := after(); len(running) != 1 || string(running[0].ID) != flink.JobID() {
				t.Errorf("the restored job is not among %v", running)
			}
		})
	}
}

func TestOnlyAnApplicationClusterMayBeSilentAfterAStop(t *testing.T) {
	t.Parallel()
	const election = `{"errors":["Service temporarily unavailable due to an ongoing leader election. Please refresh."]}`
	for _, c := range []struct {
		status             int
		body               string
		since              time.Duration
		application, known bool
	}{
		{http.StatusBadGateway, "", time.Second, true, true},
		{http.StatusServiceUnavailable, "no healthy upstream", time.Hour, true, true},
		{http.StatusServiceUnavailable, election, time.Second, true, true},
		{http.StatusServiceUnavailable, election, time.Hour, true, false}, // the cluster has been restarted
		{http.StatusInternalServerError, "", time.Second, true, true},
		{http.StatusInternalServerError, "", time.Hour, true, false},
		{http.StatusBadGateway, "", time.Second, false, false},
		{http.StatusUnauthorized, "", time.Second, true, false},
	} {
		s := serve(t, nil)
		s.with = func(w http.ResponseWriter, _ *http.Request) bool { http.Error(w, c.body, c.status); return true }
		client, _ := connect(t, s.URL)
		job := JobSummary{ID: JobID(NewTriggerID()), Name: "copy", State: Finished, End: offsetmap.Known(client.clock.Now().Add(-c.since))}
		e, err := client.EvidenceAfter(t.Context(), Stopped{Job: job, Server: Server{Kind: JobManager}, Savepoint: "file:/s", Application: c.application})
		if _, known := e.Running().Get(); err != nil || known != c.known {
			t.Errorf("%+v: whether the job runs again is known: %t; %v", c, known, err)
		}
	}
}
