package migration_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// deployments are the ways in which a job runs and is stopped.
var deployments = map[string]func(*testing.T) *runningJob{
	"session":     func(t *testing.T) *runningJob { t.Helper(); return newRunningJob(t) },
	"application": func(t *testing.T) *runningJob { t.Helper(); return newRunningJob(t, applicationMode) },
	"stopper": func(t *testing.T) *runningJob {
		t.Helper()
		j := newRunningJob(t)
		j.request.Stopper = j.flinkStop()
		return j
	},
}

// approvedUnderLoad returns a job under load, and the digest of its draft.
func approvedUnderLoad(t *testing.T, deployment string) (*runningJob, string) {
	t.Helper()
	j := deployments[deployment](t)
	j.request.Assessment = &assess.Result{} // an assessment only reads, and takes most of the time
	j.load()
	return j, j.draft()
}

// killAndRunAgain reports whether the first run came to the point.
func killAndRunAgain(t *testing.T, deployment, point string) bool {
	t.Helper()
	j, draft := approvedUnderLoad(t, deployment)
	first := j.process().killedAt(point)
	if _, err := first.cutover(draft); err != nil && !first.dead() {
		t.Fatal(err)
	}
	j.process().reach(migration.StageProven, draft)
	if applied := j.entries(journal.OpApply, journal.PhaseDone); len(applied) > 1 {
		t.Errorf("the offsets were written %d times", len(applied))
	}
	j.wantExactCopy(1)
	return first.dead()
}

// The tag slow adds every other point.
func TestCutoverIsKilledAndRunAgain(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ deployment, point string }{
		{"session", "after Connect POST /connectors #1"},
		{"session", beforeStop},
		{"session", afterStop},
		{"application", "before journal stop-job done #1"},
		{"stopper", "before journal stop-job done #1"},
		{"session", "after journal plan done #1"},
		{"application", "after Connect PATCH /connectors/mm2/offsets #1"},
		{"session", "after journal resume begin #1"},
		{"session", afterResume},
	} {
		t.Run(c.deployment+" "+c.point, func(t *testing.T) {
			t.Parallel()
			if !killAndRunAgain(t, c.deployment, c.point) {
				t.Error("the cutover did not come to that point")
			}
		})
	}
}

func TestCutoverThatIsCanceledInThePauseSaysThatNothingIsCopied(t *testing.T) {
	t.Parallel()
	for point, mayRestartFlink := range map[string]bool{
		"after journal stop-job done #1":               true,
		"after journal positions done #1":              true,
		"after journal resume begin #1":                true,
		"before Connect PUT /connectors/mm2/resume #1": false,
	} {
		t.Run(point, func(t *testing.T) {
			t.Parallel()
			j, draft := approvedUnderLoad(t, "session")
			first := j.process()
			_, err := first.on(point, first.cancel).cutover(draft)
			j.wantError(err, context.Canceled, "nothing is being copied", "run the cutover again")
			if _, stopped := errors.AsType[*migration.StoppedError](err); stopped != mayRestartFlink {
				t.Errorf("the error advises to restart Flink: %t, want %t:\n%v", stopped, mayRestartFlink, err)
			}
			j.process().reach(migration.StageProven, draft)
			j.wantExactCopy(1)
		})
	}
}

// Kafka 3.6 creates a connector in three requests, of which the first has a temporary config.
func TestCutoverFinishesAnInterruptedCreate(t *testing.T) {
	t.Parallel()
	j := newRunningJobOn(t, withoutInitialStates)
	j.changes = map[string]string{"emit.offset-syncs.enabled": "", "offset-syncs.topic.location": "target", "offset-syncs.topic.replication.factor": "1"}
	j.load()
	draft := j.draft()
	first := j.process().killedAt("after Connect PUT /connectors/mm2/stop #1")
	if _, err := first.cutover(draft); !first.dead() {
		t.Fatalf("the cutover ended before it was killed: %v", err)
	}
	j.process().reach(migration.StageProven, draft)
	j.wantExactCopy(1)
}

// awaitStop waits until a stop that was sent has taken effect.
func (j *runningJob) awaitStop() {
	j.Helper()
	for j.flink.Running() {
		j.must(j.sleep(j.Context(), 1))
	}
}

func TestCutoverContinuesAStopThatFlinkHasForgotten(t *testing.T) {
	t.Parallel()
	for _, deployment := range []string{"session", "application"} {
		t.Run(deployment, func(t *testing.T) {
			t.Parallel()
			j, draft := approvedUnderLoad(t, deployment)
			_, _ = j.process().killedAt(afterStop).cutover(draft)
			j.awaitStop()
			j.flink.ExpireResults()
			j.process().reach(migration.StageProven, draft)
			j.wantExactCopy(1)
		})
	}
}

func TestCutoverWaitsForAStopInProgress(t *testing.T) {
	t.Parallel()
	j, draft := approvedUnderLoad(t, "session")
	release := j.flink.HoldStops()
	_, _ = j.process().killedAt(afterStop).cutover(draft)
	j.process().on("after Flink GET /jobs/ID/savepoints/ID #3", release).reach(migration.StageProven, draft)
	j.wantExactCopy(1)
}

// The operator may get the job running again without the program's help.
func TestCutoverOfANewJobAfterAnInterruption(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		deployment, point string
		stops             int
	}{
		"the stop took effect":       {"session", "before journal stop-job done #1", 2},
		"the start was recorded":     {"session", "after journal start done #1", 2},
		"the job was canceled":       {"session", beforeStop, 1},
		"the cluster was redeployed": {"application", "before journal stop-job done #1", 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := deployments[c.deployment](t)
			_, _ = j.process().killedAt(c.point).cutover(j.draft())
			if j.flink.Running() {
				j.flink.Cancel()
			}
			j.must(j.flink.Submit(j.Context(), j.copied()))
			j.source.produce(t, 0, 5) // the draft needs a copy by the new job, and the load may be late
			j.load()
			j.catchUp()
			j.process().reach(migration.StageProven, j.draft())
			j.wantExactCopy(c.stops)
		})
	}
}

// A rerun reads the source's end offsets, and then Connect's offsets, which may have passed them.
func TestCutoverRunAgainDoesNotTakeProgressForAnotherWriter(t *testing.T) {
	t.Parallel()
	j, draft := approvedUnderLoad(t, "session")
	j.process().reach(migration.StageStarted, draft, until(migration.StageStarted))
	j.endLoad()
	frozen := j.now() // so that no observation expires
	j.wrap = func(c migration.Connect) migration.Connect {
		return beforeReadBack{c, sync.OnceFunc(func() {
			j.source.produce(t, 0, 3)
			_, err := j.connect.AwaitOffsets(t.Context(), "mm2", func(all []connectrest.Offset) error {
				view, err := connectrest.MirrorSourceOffsets("source", all)
				if next, _ := view.Stored[offsetmap.TopicPartition{Topic: "orders"}].Next().Value(); next != int64(j.source.wrote[0]) {
					return errors.New("the new records are not committed yet")
				}
				return err
			}, time.Minute)
			j.must(err)
		})}
	}
	j.process(migration.WithClock(func() time.Time { return frozen }, nil)).reach(migration.StageStarted, draft, until(migration.StageStarted))
	j.wantExactCopy(1)
}

type beforeReadBack struct {
	migration.Connect
	do func()
}

func (b beforeReadBack) AwaitOffsets(ctx context.Context, name string, want func([]connectrest.Offset) error, within time.Duration) ([]connectrest.Offset, error) {
	b.do()
	return b.Connect.AwaitOffsets(ctx, name, want, within)
}

// At the halt, the program says that nothing is being copied. That would be false here.
func TestCutoverDoesNotHaltOnceItHasSentTheResume(t *testing.T) {
	t.Parallel()
	j, _ := approvedUnderLoad(t, "session")
	_, _ = j.process().killedAt(afterResume).cutover("", func(r *migration.CutoverRequest) {
		r.Confirm = func(_ context.Context, d *migration.Draft) (migration.Approval, error) {
			return migration.Approval{Digest: d.Digest, By: "ana"}, nil
		}
	})
	j.await(connectrest.StateRunning)
	j.process().reach(migration.StageProven, "")
	j.wantExactCopy(1)
}
