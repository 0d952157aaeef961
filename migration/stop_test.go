package migration_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A flinkSetup is a Flink version, a kind of source and a deployment mode.
type flinkSetup struct {
	version             string
	legacy, application bool
}

func (s flinkSetup) String() string {
	return fmt.Sprintf("%s,legacy=%t,application=%t", s.version, s.legacy, s.application)
}

func (s flinkSetup) start(t *testing.T) *runningJob {
	t.Helper()
	j := newRunningJob(t, func(cfg *flinktest.Config) {
		cfg.Version, cfg.LegacySource, cfg.Application = s.version, s.legacy, s.application
	})
	j.request.Attestations.MaxDuplicates = offsetmap.Attest(int64(10_000), "li", "agreed")
	return j
}

func warningsAboutFlink(b offsetmap.Body) (ids []string) {
	for _, f := range b.Findings {
		if f.Severity != offsetmap.Info && strings.HasPrefix(f.Check, "flink/") {
			ids = append(ids, f.Check)
		}
	}
	return ids
}

func TestCutover_AnApprovedDraftDoesNotHaltOnOldVersions(t *testing.T) {
	t.Parallel()
	for _, s := range []flinkSetup{{"1.13.6", true, false}, {"1.13.6", false, true}, {"1.15.4", false, false}, {"1.15.4", false, true}} {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			j := s.start(t)
			j.load()
			done := j.process().reach(migration.StageProven, j.draft())
			var want []string
			if s.version == "1.13.6" { // the draft announces what the job copies during its stop
				want = []string{"flink/unclean-stop"}
			}
			if got := append(warningsAboutFlink(done.Draft.Body), warningsAboutFlink(done.Plan.Body)...); !slices.Equal(got, want) {
				t.Errorf("a healthy job has the warnings %q, want %q", got, want)
			}
			if stop := j.entries(journal.OpStopJob, journal.PhaseDone)[0].Stop; stop.ExitsWithJob != s.application {
				t.Errorf("the journal has %+v, want application mode: %t", stop, s.application)
			}
			j.wantExactCopy(1)
		})
	}
}

func TestCutover_WithoutRESTTheDraftWarnsOfWhatThePlanWill(t *testing.T) {
	t.Parallel()
	j := flinkSetup{version: "1.15.4"}.start(t)
	j.load()
	j.withoutREST()
	j.request.Stopper = j.flinkStop()
	done := j.process().reach(migration.StageProven, j.draft())
	if draft, plan := warningsAboutFlink(done.Draft.Body), warningsAboutFlink(done.Plan.Body); !slices.Contains(draft, "flink/stop-contradicted") || !slices.Contains(plan, "flink/stop-contradicted") {
		t.Errorf("the draft warns of %q, and the plan of %q; want flink/stop-contradicted in both", draft, plan)
	}
}

// copies returns how often the target has each value, once it has every record of the source.
func (j *runningJob) copies() map[string]int {
	j.Helper()
	j.source.produce(j.T, 0, 1)
	j.source.produce(j.T, 1, 1)
	reader, err := kgo.NewClient(kgo.SeedBrokers(j.target.ListenAddrs()...), kgo.ConsumeTopics("orders"))
	j.must(err)
	defer reader.Close()
	ctx, cancel := context.WithTimeout(j.Context(), time.Minute)
	defer cancel()
	counts := map[string]int{}
	for len(counts) < j.source.wrote[0]+j.source.wrote[1] {
		fetched := reader.PollFetches(ctx)
		j.must(fetched.Err())
		fetched.EachRecord(func(r *kgo.Record) { counts[string(r.Value)]++ })
	}
	return counts
}

func TestCutover_AFlinkKafkaConsumerCausesOnlyAnnouncedDuplicates(t *testing.T) {
	t.Parallel()
	for _, s := range []flinkSetup{{"1.15.4", true, false}, {"1.17.1", true, true}, {"1.20.3", true, false}} {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			j := s.start(t)
			copyMore := func(n int) func() { return func() { j.source.produce(t, 0, n); j.catchUp() } }
			halted := j.process().
				on("before Flink POST /jobs/ID/savepoints #2", copyMore(7)). // the savepoint before the stop covers these
				on("before journal stop-job begin #1", copyMore(3)).
				reach(migration.StageApplied, "")
			if !slices.ContainsFunc(halted.Draft.Body.Findings, preflight.AnnouncesDuplicates) {
				t.Errorf("the draft announces no duplicates: %v", halted.Draft.Body.Findings)
			}
			done := j.process().reach(migration.StageProven, halted.Draft.Digest)
			var twice []string
			for value, n := range j.copies() {
				if n > 1 {
					twice = append(twice, value)
				}
			}
			if slices.Sort(twice); !slices.Equal(twice, []string{"order 0-27", "order 0-28", "order 0-29"}) {
				t.Errorf("the duplicates are %q, want the three records after the last savepoint", twice)
			}
			back, err := j.process().Rollback(t.Context(), done.Plan, migration.RollbackOptions{})
			j.must(err)
			returned, err := j.process().RewriteSavepoint(t.Context(), done.Plan, back.Boundary, migration.SavepointFailback{
				From: done.Savepoint, To: filepath.Join(t.TempDir(), "rewritten"), FlinkStopped: done.Plan.Body.Attestations.FlinkStopped,
			})
			if err != nil {
				t.Errorf("the rollback returned %v and %v", returned, err)
			}
		})
	}
}

func TestCutover_RefusesAFlinkKafkaConsumerBeforeTheStop(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"1.13.6", "1.15.4", "1.20.3"} {
		j := flinkSetup{version: version, legacy: true}.start(t)
		j.request.Attestations.MaxDuplicates.Value = 0
		_, err := j.process().cutover("")
		j.wantError(err, nil, "the job keeps running", "will be duplicated, but maxDuplicates allows 0")
		j.wantUntouched(0)
	}
	j := flinkSetup{version: "1.15.4", legacy: true}.start(t)
	j.request.Stopper = j.flinkStop()
	_, err := j.process().cutover("")
	j.wantError(err, nil, "the job keeps running", "usually makes a stop with savepoint fail on Flink 1.15.4")
	j.wantUntouched(0)
}

func TestCutover_AFlinkKafkaConsumerWithTheFixNeedsOnlyAWaiver(t *testing.T) {
	t.Parallel()
	j := flinkSetup{version: "1.17.2", legacy: true}.start(t)
	j.request.Stopper = j.flinkStop()
	_, err := j.process().cutover("")
	j.wantError(err, nil, "waive this finding if the job has flink-connector-kafka 3.0.1 or later")
	blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
	if !ok || len(blocked.Findings) != 1 {
		t.Fatalf("got %v, want one finding", err)
	}
	j.request.Acceptances = append(j.request.Acceptances, accept(blocked.Findings[0].Check, blocked.Findings[0].Scope))
	j.draft()

	j.request.Attestations.MaxDuplicates.Value = 0 // the waiver does not cover the duplicates
	_, err = j.process().cutover("")
	j.wantError(err, nil, "the job keeps running", "but maxDuplicates allows 0")
}

func TestCutover_ContinuesAStopWithoutATriggerID(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		flinkSetup
		killedAt string
	}{
		{flinkSetup{"1.13.6", true, false}, beforeStop},
		{flinkSetup{"1.13.6", true, false}, afterStop},
		{flinkSetup{"1.13.6", true, true}, afterStop},
		{flinkSetup{"1.15.4", true, false}, "before Flink PATCH /jobs/ID #1"},
		{flinkSetup{"1.15.4", true, false}, "after Flink PATCH /jobs/ID #1"},
	} {
		t.Run(c.String()+","+c.killedAt, func(t *testing.T) {
			t.Parallel()
			j := c.start(t)
			draft, first := j.draft(), j.process().killedAt(c.killedAt)
			if _, err := first.cutover(draft); !first.dead() {
				t.Fatalf("the cutover was not killed: %v", err)
			}
			j.process().reach(migration.StageStarted, draft, until(migration.StageStarted))
			j.wantExactCopy(1)
		})
	}
}

func TestCutover_AsksForTheSavepointOfACanceledApplication(t *testing.T) {
	t.Parallel()
	j := flinkSetup{"1.15.4", true, true}.start(t)
	draft := j.draft()
	_, _ = j.process().killedAt("after Flink PATCH /jobs/ID #1").cutover(draft)
	savepoint := j.entries(journal.OpStopJob, journal.PhaseBegin)[0].Stop.CancelAt
	_, err := j.process().cutover(draft)
	j.wantError(err, migration.ErrOutcomeUnknown, "the final savepoint, which is "+savepoint)
	j.process().reach(migration.StageStarted, draft, until(migration.StageStarted), func(r *migration.CutoverRequest) { r.StoppedAt = savepoint })
	j.wantExactCopy(1)
}

// proxy answers with 503 when the server behind it does not answer.
type proxy struct{ http.RoundTripper }

func (p proxy) RoundTrip(req *http.Request) (*http.Response, error) {
	if resp, err := p.RoundTripper.RoundTrip(req); err == nil {
		return resp, nil
	}
	return &http.Response{StatusCode: http.StatusServiceUnavailable, Body: io.NopCloser(strings.NewReader("no healthy upstream")), Request: req}, nil
}

func TestCutover_AJournaledStopStaysKnownBehindAProxy(t *testing.T) {
	t.Parallel()
	j := flinkSetup{version: "1.15.4", application: true}.start(t)
	j.toFlink = func(next http.RoundTripper) http.RoundTripper { return proxy{next} }
	j.ahead = -3 * time.Hour // the Flink client has the real clock
	halted := j.process().reach(migration.StageApplied, "")
	j.ahead = 0
	j.process().reach(migration.StageStarted, halted.Plan.Digest, until(migration.StageStarted))
	j.wantExactCopy(1)
}

func TestCutover_SaysHowToRestartAJobThatFailedDuringItsStop(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ application, stopper bool }{"session": {}, "application": {application: true}, "Stopper": {stopper: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := flinkSetup{version: "1.20.3", application: c.application}.start(t)
			if c.stopper {
				j.request.Stopper = j.flinkStop()
			}
			draft := j.draft()
			j.flink.FailJobInNextStop()
			var stopped *migration.StoppedError
			for range 2 {
				_, err := j.process().cutover(draft)
				if !errors.As(err, &stopped) || errors.Is(err, migration.ErrNotStopped) {
					t.Fatalf("got %v, want a StoppedError", err)
				}
				j.wantError(err, migration.ErrJobFailed, "nothing is being copied", "flink run --fromSavepoint "+stopped.Savepoint)
				if s, err := flinkstate.ReadDir(stopped.Savepoint); err != nil || !s.Kind.Stopped() {
					t.Fatalf("%s is not the savepoint of the stop: %v", stopped.Savepoint, err)
				}
			}
			j.must(j.flink.Restore(j.Context(), stopped.Savepoint))
			j.process().reach(migration.StageStarted, j.draft(), until(migration.StageStarted))
			j.wantExactCopy(2)
		})
	}
}

func TestCutover_AJobThatFlink113RestartsWasNotStopped(t *testing.T) {
	t.Parallel()
	j := flinkSetup{version: "1.13.6"}.start(t)
	j.flink.FailJobInNextStop()
	_, err := j.process().cutover("")
	j.wantError(err, migration.ErrNotStopped, "is RUNNING and still copies records")
	j.wantNoRestartAdvice(err)
}

const azure = "abfss://savepoints@account.dfs.core.windows.net/flink"

func TestCutover_KnowsBeforeTheStopThatItCannotReadTheSavepoint(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t, func(cfg *flinktest.Config) { cfg.SavepointDir = azure })
	j.withoutREST()
	j.noREST, j.request.Stopper = false, j.flinkStop()
	j.request.SavepointDir = azure
	_, err := j.process().cutover("")
	j.wantError(err, flinkstate.ErrUnsupported, "the job keeps running", "the savepoint directory "+azure+" cannot be read from here")

	// The given savepoint is a copy of one that cannot be read.
	original := filepath.Dir(j.request.Snapshot.Location)
	local := filepath.Join(t.TempDir(), filepath.Base(original))
	j.must(os.Rename(original, local))
	j.request.SavepointDir = ""
	j.request.Snapshot, err = flinkstate.ReadDir(local)
	j.must(err)
	_, err = j.process().cutover("")
	j.wantError(err, nil, "the job keeps running", "its latest savepoint file:"+original+" cannot be read from here")
	j.wantUntouched(0)
}

func TestCutover_ContinuesWithALocalCopyOfTheFinalSavepoint(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t, applicationMode)
	var local atomic.Pointer[string]
	j.request.Stopper = migration.StopFunc(func(context.Context, migration.StopRequest) (string, error) {
		location, err := j.flink.Stop(j.savepoints)
		local.Store(&location)
		return azure + "/" + filepath.Base(location), err
	})
	draft := j.draft()
	_, err := j.process().cutover(draft)
	j.wantError(err, flinkstate.ErrUnsupported, "flink run --fromSavepoint "+azure+"/"+filepath.Base(*local.Load())+" ")
	j.process().reach(migration.StageStarted, draft, until(migration.StageStarted), func(r *migration.CutoverRequest) { r.StoppedAt = *local.Load() })
	j.wantExactCopy(1)
}

func TestPhasedCutover_DoesNotStopTheJobForADraft(t *testing.T) {
	t.Parallel()
	j := flinkSetup{version: "1.20.3"}.start(t)
	req := j.request
	req.Until = migration.StageDrafted
	p := j.process().PhasedCutover(req)
	_, err := p.Check(t.Context())
	j.must(err)
	j.must(p.CreateConnector(t.Context()))
	migration.ReplaceJob(t.Context(), p)
	done, err := p.Finish(t.Context())
	j.must(err)
	if stops := j.entries(journal.OpStopJob, journal.PhaseBegin); done.Stage != migration.StageDrafted || len(stops) > 0 {
		t.Errorf("the stage is %s, after %d stops; want a draft and no stop", done.Stage, len(stops))
	}
}
