package migration_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/advice"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/sample/delivery"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

const (
	beforeStop  = "before Flink POST /jobs/ID/stop #1"
	afterStop   = "after Flink POST /jobs/ID/stop #1"
	afterResume = "after Connect PUT /connectors/mm2/resume #1"
)

func TestALimitedProofDoesNotProveTheCutover(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	digest := j.process().reach(migration.StageApplied, "").Plan.Digest
	for _, limited := range []migration.WatchOptions{{Until: migration.UntilFirst(1)}, {Shard: migration.Shard{Of: 2}}} {
		limited.Within = time.Minute
		done := j.process().reach(migration.StageStarted, digest, func(r *migration.CutoverRequest) { r.Watch = limited })
		if done.Proof == nil || !done.Proof.ShowsEveryRecord() {
			t.Errorf("with %+v, the proof is %+v; want one without a fault", limited, done.Proof)
		}
	}
	j.process().reach(migration.StageProven, digest)
}

func TestCutoverHaltsUntilThePlanIsApproved(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	halted := j.process().reach(migration.StageApplied, "")
	if j.flink.Running() || j.connectorState() != connectrest.StateStopped {
		t.Fatalf("at the halt, Flink runs: %t, and the connector is %s", j.flink.Running(), j.connectorState())
	}
	wrong := j.process().reach(migration.StageApplied, "sha256:"+strings.Repeat("0", 64))
	if wrong.Plan.Digest != halted.Plan.Digest || !strings.Contains(wrong.Unapproved, "is not the digest of a draft") {
		t.Errorf("with a wrong digest, the plan is %s, want %s; unapproved: %q", wrong.Plan.Digest, halted.Plan.Digest, wrong.Unapproved)
	}
	_, err := j.process().cutover("", until(migration.StageDrafted))
	j.wantError(err, nil, "the job has already stopped")

	j.process().reach(migration.StageProven, halted.Plan.Digest)
	if starts := j.entries(journal.OpStart, journal.PhaseDone); len(starts) != 1 || starts[0].Approved != "ana" || starts[0].Draft != "" {
		t.Errorf("the journal's starts: %+v", starts)
	}
	j.process().reach(migration.StageStarted, "", until(migration.StageStarted))
	j.wantExactCopy(1)
}

func TestCutoverIsNotDoneWithoutEveryTask(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	j.request.Watch.Progress = func(migration.WatchProgress) { j.worker.Inject(connecttest.HideTask{ID: 0}) }
	done, err := j.process().cutover(j.draft())
	j.wantError(err, migration.ErrNoProgress, "connector mm2")
	if done.Stage != migration.StageStarted || done.Proof == nil {
		t.Errorf("stage %q and proof %v, want a proof of a cutover that is not done", done.Stage, done.Proof)
	}
}

func TestCutoverWithAnApprovedDraftNeitherHaltsNorSleeps(t *testing.T) {
	t.Parallel()
	for name, mode := range map[string]func(*flinktest.Config){
		"session":     func(cfg *flinktest.Config) { cfg.Refresh = time.Minute }, // no step may wait for the cache
		"application": applicationMode,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := newRunningJob(t, mode)
			j.load()
			draft := j.draft()
			if j.wantUntouched(0); j.connectorState() != "" {
				t.Fatal("the draft has created the connector")
			}
			var paused atomic.Bool
			var slept atomic.Int64
			p := j.process(migration.WithRebalanceWindow(10*time.Second), migration.WithClock(nil, func(ctx context.Context, d time.Duration) error {
				if paused.Load() {
					slept.Add(int64(d))
				}
				return j.sleep(ctx, d)
			}))
			p.on(beforeStop, func() { paused.Store(true) }).on(afterResume, func() { paused.Store(false) })
			done := p.reach(migration.StageProven, draft)
			if d := time.Duration(slept.Load()); d > 5*time.Millisecond {
				t.Errorf("the cutover slept for %s between the stop and the resume", d)
			}
			stop, start := j.entries(journal.OpStopJob, journal.PhaseBegin)[0], j.entries(journal.OpStart, journal.PhaseDone)[0]
			if stop.Draft != draft || start.Draft != draft || start.Plan != done.Plan.Digest || start.Approved != "ana" {
				t.Errorf("want the draft %s and the plan %s in the journal:\n%+v\n%+v", draft, done.Plan.Digest, stop, start)
			}
			if p := done.Pause; p == nil || p.AtLeast || !p.From.Equal(stop.At) || !p.To.After(p.From) || len(j.entries(journal.OpFirstCopy, journal.PhaseDone)) != 1 {
				t.Errorf("the pause is %+v, and the stop began at %s", p, stop.At)
			}
			j.wantExactCopy(1)
		})
	}
}

func TestCutoverRefusesBeforeTheStop(t *testing.T) {
	t.Parallel()
	declined := errors.New("declined")
	for name, c := range map[string]struct {
		flink func(*flinktest.Config)
		// arrange returns the digest to approve.
		arrange func(*runningJob) string
		is      error
		text    string
	}{
		"another config than the draft's": {is: migration.ErrApproval, text: "the job keeps running, because the connector or its config has changed", arrange: func(j *runningJob) string {
			defer func() { j.changes = map[string]string{"tasks.max": "1"} }()
			return j.draft()
		}},
		"an edited draft": {is: offsetmap.ErrEdited, text: "does not match its digest", arrange: func(j *runningJob) string {
			digest := j.draft()
			path := filepath.Join(j.request.Dir, migration.DraftFile(digest))
			text, err := os.ReadFile(path)
			j.must(errors.Join(err, os.WriteFile(path, bytes.ReplaceAll(text, []byte(`"72h"`), []byte(`"1h"`)), 0o600)))
			return digest
		}},
		"an expired draft": {is: migration.ErrApproval, text: "expired at", arrange: func(j *runningJob) string {
			defer func() { j.ahead += 14 * 24 * time.Hour }()
			return j.draft()
		}},
		"an unknown draft": {is: migration.ErrApproval, text: "is not the digest of a draft", arrange: func(*runningJob) string { return "sha256:12" }},
		"a declined draft": {is: declined, arrange: func(j *runningJob) string {
			j.request.Confirm = func(context.Context, *migration.Draft) (migration.Approval, error) {
				return migration.Approval{}, declined
			}
			return ""
		}},
		"a missing attestation": {text: "attest/", arrange: func(j *runningJob) string {
			j.request.Attestations.AutoRestartOff = nil
			return ""
		}},
		"no savepoint directory":  {text: "no default savepoint directory", flink: func(cfg *flinktest.Config) { cfg.SavepointDir = "" }},
		"an unwritable directory": {text: "keeps running, but a trial savepoint", flink: func(cfg *flinktest.Config) { cfg.SavepointDir = "nowhere://savepoints" }},
		"an unreadable savepoint": {is: os.ErrPermission, text: "the job keeps running", arrange: func(j *runningJob) string {
			j.request.Read = func(context.Context, string) (*flinkstate.Snapshot, error) { return nil, os.ErrPermission }
			return ""
		}},
		"a savepoint that did not stop the job": {text: "does not stop the job", arrange: func(j *runningJob) string {
			var err error
			j.request.StoppedAt, err = j.flink.Savepoint(j.savepoints)
			j.must(err)
			return ""
		}},
		"workers that keep rebalancing": {text: "its members were", arrange: func(j *runningJob) string {
			leave := j.joinWorkers()
			j.options = append(j.options, migration.WithObservationWindow(time.Minute), migration.WithClock(nil, func(ctx context.Context, d time.Duration) error {
				leave()
				leave = j.joinWorkers()
				return j.sleep(ctx, min(d, time.Millisecond))
			}))
			return ""
		}},
		"no way to stop the job": {text: "cannot stop the job", arrange: func(j *runningJob) string { j.noREST = true; return "" }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if c.flink == nil {
				c.flink = func(*flinktest.Config) {}
			}
			j, digest := newRunningJob(t, c.flink), ""
			if c.arrange != nil {
				digest = c.arrange(j)
			}
			_, err := j.process().cutover(digest)
			j.wantError(err, c.is, c.text)
			j.wantNoRestartAdvice(err)
			j.wantUntouched(0)
		})
	}
}

func TestCutoverRefusesAJobThatFilters(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t, func(cfg *flinktest.Config) {
		cfg.Change = func(r *kgo.Record) bool { return !bytes.ContainsAny(r.Value, "357") }
	})
	_, err := j.process().cutover("")
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); !ok || len(blocked.Findings) != 1 || blocked.Findings[0].Check != "flink/not-a-copy" {
		t.Errorf("got %v, want one finding about the filter", err)
	}
	j.wantUntouched(0)
}

func TestDraftSaysThatRecordsWithoutKeysWillChangePartitions(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t, func(cfg *flinktest.Config) {
		cfg.Change = func(r *kgo.Record) bool { r.Key, r.Partition = nil, 0; return true }
	})
	var page strings.Builder
	tables.Draft(&page, j.process().reach(migration.StageDrafted, "", until(migration.StageDrafted)).Draft, hint.Go)
	if want := "the partition with the same number as on the source"; !strings.Contains(page.String(), want) {
		t.Errorf("want %q in the draft:\n%s", want, &page)
	}
}

// onceStopped is a check that reports a finding after the job has stopped, while on is set.
func (j *runningJob) onceStopped(severity offsetmap.Severity, on *atomic.Bool) migration.Option {
	return migration.WithChecks(preflight.Check{
		ID: "acme/freeze", Title: "No change freeze", Severity: severity, Acceptable: offsetmap.Never, Looks: "the calendar", Why: "Policy.", Remedy: "Wait.",
		Judge: func(_ *preflight.Case, r *preflight.Reporter) {
			switch {
			case j.flink.Running() || !on.Load():
			case severity == offsetmap.Block:
				r.Block("", "a freeze has begun")
			default:
				r.Warn("", "a freeze has begun")
			}
		},
	})
}

func TestCutoverHaltsAtAFindingThatTheDraftLacks(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	var frozen atomic.Bool
	frozen.Store(true)
	j.options = append(j.options, j.onceStopped(offsetmap.Warn, &frozen))
	draft := j.draft()
	halted := j.process().reach(migration.StageApplied, draft)
	if !strings.Contains(halted.Unapproved, "new finding") || !strings.Contains(halted.Unapproved, "acme/freeze") || j.connectorState() != connectrest.StateStopped {
		t.Fatalf("unapproved: %q; the connector is %s", halted.Unapproved, j.connectorState())
	}
	j.process().reach(migration.StageApplied, draft)
	j.source.produce(t, 0, 1)
	j.process().reach(migration.StageProven, halted.Plan.Digest)
	j.wantExactCopy(1)
}

func TestCutoverRefusesACallerThatLacksACheckOfTheDraft(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	check := j.onceStopped(offsetmap.Block, new(atomic.Bool))
	draft := j.process(check).reach(migration.StageDrafted, "", until(migration.StageDrafted)).Draft
	if !slices.Equal(draft.Checks, []string{"acme/freeze"}) {
		t.Fatalf("the draft has the checks %q, want acme/freeze", draft.Checks)
	}
	var page strings.Builder
	if tables.Draft(&page, draft, hint.Go); !strings.Contains(page.String(), "acme/freeze (custom)") {
		t.Errorf("want the custom check on the page that is approved:\n%s", &page)
	}
	_, err := j.process().cutover(draft.Digest)
	j.wantError(err, migration.ErrApproval, "the job keeps running", "acme/freeze")
	j.wantUntouched(0)

	edited := *draft
	edited.Checks = nil
	text, err := edited.Encode()
	j.must(err)
	_, err = migration.DecodeDraft(text)
	j.wantError(err, offsetmap.ErrEdited)

	// After the stop, a refusal would be an outage.
	_, _ = j.process(check).killedAt("after journal stop-job done #1").cutover(draft.Digest)
	var log bytes.Buffer
	j.process(migration.WithLogger(slog.New(slog.NewTextHandler(&log, nil)))).reach(migration.StageProven, draft.Digest)
	if !strings.Contains(log.String(), "acme/freeze") {
		t.Errorf("want a warning that names the missing check:\n%s", &log)
	}
	j.wantExactCopy(1)
}

func TestCutoverIsNotProvenByAProveThatLacksAProofOfThePlan(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	digest := j.draft()
	for _, proof := range []*migration.Proof{nil, {Outcome: "proven", Plan: "another"}} {
		j.request.Prove = func(context.Context, *migration.CutoverResult) (*migration.Proof, error) { return proof, nil }
		j.process().reach(migration.StageStarted, digest)
	}
}

func TestARefusalAfterTheStopSaysFirstHowToRestartFlink(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	var frozen atomic.Bool
	frozen.Store(true)
	j.options = append(j.options, j.onceStopped(offsetmap.Block, &frozen))
	draft := j.draft()
	done, err := j.process().cutover(draft)
	stopped, ok := errors.AsType[*migration.StoppedError](err)
	if !ok || stopped.Savepoint != done.Savepoint || migration.ExitStatus(err) != migration.ExitBlocked {
		t.Fatalf("got %v, want a StoppedError that blocks", err)
	}
	if how, why := strings.Index(err.Error(), "flink run --fromSavepoint "+done.Savepoint), strings.Index(err.Error(), "acme/freeze"); how < 0 || why < how {
		t.Errorf("the error does not begin with the restart:\n%v", err)
	}

	frozen.Store(false)
	j.must(j.flink.Restore(j.Context(), stopped.Savepoint))
	_, err = j.process().cutover(draft)
	j.wantError(err, migration.ErrApproval, "belongs to an earlier cutover")
	j.wantUntouched(1)
	j.process().reach(migration.StageProven, j.draft())
	j.wantExactCopy(2)
}

func TestAFailedStopLeavesTheJobCopying(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	draft := j.draft()
	j.flink.FailNextStop()
	_, err := j.process().cutover(draft)
	j.wantError(err, migration.ErrNotStopped, "is RUNNING and still copies records", "No space left on device")
	j.wantNoRestartAdvice(err)
	j.wantUntouched(1)
	j.process().reach(migration.StageProven, draft)
	j.wantExactCopy(2)
}

func TestCutoverWithAStopper(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	var got []migration.StopRequest
	j.request.Stopper = migration.StopFunc(func(context.Context, migration.StopRequest) (string, error) { return "", nil })
	draft, stop := j.draft(), j.flinkStop()
	j.request.Stopper = migration.StopFunc(func(ctx context.Context, req migration.StopRequest) (string, error) {
		switch got = append(got, req); len(got) {
		case 1:
			return "", fmt.Errorf("%w: the platform refused", migration.ErrNotStopped)
		case 2:
			return "", errors.New("the platform did not answer")
		}
		return stop.Stop(ctx, req)
	})
	_, err := j.process().cutover(draft)
	j.wantError(err, migration.ErrNotStopped, "the platform refused")
	_, err = j.process().cutover(draft)
	j.wantError(err, migration.ErrOutcomeUnknown, "may have stopped", "the platform did not answer")
	if fix := advice.Of(err).Fix; !strings.Contains(fix, "only if the job has stopped") {
		t.Errorf("the fix is %q, want it to say when it applies", fix)
	}
	j.wantNoRestartAdvice(err)
	j.draft() // must not call the Stopper
	j.wantUntouched(0)
	done := j.process().reach(migration.StageProven, draft)
	if len(got) != 3 || got[0].ID == got[1].ID || got[1].ID != got[2].ID || got[1].Repeated || !got[2].Repeated || string(got[2].Job.ID) != j.flink.JobID() {
		t.Errorf("the Stopper has received %+v", got)
	}
	if done.Pause == nil || !done.Pause.AtLeast {
		t.Errorf("the pause is %+v, want a lower bound", done.Pause)
	}
	j.wantExactCopy(1)
}

// withoutREST gives the cutover a recent savepoint in place of Flink's REST API.
func (j *runningJob) withoutREST() {
	j.Helper()
	recent, err := j.flink.Savepoint(j.savepoints)
	j.must(err)
	j.request.Snapshot, err = flinkstate.ReadDir(recent)
	j.must(err)
	j.noREST = true
}

func TestCutoverWithoutFlinksREST(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	j.withoutREST()
	j.request.Stopper = j.flinkStop()
	j.process().reach(migration.StageProven, j.draft())
	j.wantExactCopy(1)
}

// Flink does not commit the offsets of its final savepoint.
func TestAGroupThatFallsBehindDoesNotHaltTheCutover(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.commit(oldGroup, 20, 12)
	j.request.Group = oldGroup
	draft := j.draft()
	j.process().on(beforeStop, func() {
		j.source.produce(t, 0, 5)
		j.catchUp()
		j.load()
	}).reach(migration.StageProven, draft)
	j.wantExactCopy(1)
}

func TestCutoverChecksEverythingAgainAfterASlowStop(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	stop := j.flinkStop()
	j.request.Stopper = migration.StopFunc(func(ctx context.Context, req migration.StopRequest) (string, error) {
		_, err := j.source.admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "retention.ms", Value: new("60000")}}, "orders")
		j.must(errors.Join(err, j.sleep(ctx, 10*time.Minute)))
		return stop.Stop(ctx, req)
	})
	_, err := j.process().cutover("")
	j.wantError(err, nil, "flink run --fromSavepoint", "retention.ms is 1m0s")
}

// An exactly-once sink commits its last transaction moments after the stop.
func TestCutoverWaitsForTheSinksLastCommit(t *testing.T) {
	t.Parallel()
	for _, killed := range []bool{false, true} {
		t.Run(fmt.Sprint("killed=", killed), func(t *testing.T) {
			t.Parallel()
			j := newRunningJob(t)
			j.load()
			var open atomic.Bool
			open.Store(true)
			j.options = append(j.options, migration.WithDeliveryReader(lateCommit{j, delivery.New(j.source.client.Opts(), j.target.client.Opts(), preflight.DeliveryBounds{}), &open}))
			draft := j.draft()
			if killed {
				_, _ = j.process().killedAt("after journal stop-job done #1").cutover(draft)
			}
			j.process().reach(migration.StageProven, draft)
			if open.Load() {
				t.Error("the target was not searched after the stop")
			}
			j.wantExactCopy(1)
		})
	}
}

// lateCommit cannot tell what was delivered in its first search after the stop.
type lateCommit struct {
	job *runningJob
	preflight.DeliveryReader
	open *atomic.Bool
}

func (l lateCommit) Deliveries(ctx context.Context, req preflight.DeliveryRequest) (map[offsetmap.TopicPartition]preflight.Delivery, error) {
	found, err := l.DeliveryReader.Deliveries(ctx, req)
	if !l.job.flink.Running() && l.open.Swap(false) {
		for tp := range found {
			found[tp] = preflight.Delivery{Outcome: preflight.Unproven, Reason: "a transaction is open"}
		}
	}
	return found, err
}

func TestCutoverOfAJobThatTheUserHasStopped(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ given, noREST bool }{
		"Flink names the savepoint": {},
		"the user names it":         {given: true},
		"only the user names it":    {given: true, noREST: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := newRunningJob(t)
			final, err := j.flink.Stop(j.savepoints)
			j.must(err)
			j.source.produce(t, 0, 3)
			j.noREST = c.noREST
			halted := j.process().reach(migration.StageApplied, "", func(r *migration.CutoverRequest) {
				if c.given {
					r.StoppedAt = final
				}
			})
			if halted.Savepoint != final || halted.Draft != nil {
				t.Errorf("got the savepoint %s and the draft %v, want %s and none", halted.Savepoint, halted.Draft, final)
			}
			j.process().reach(migration.StageProven, halted.Plan.Digest)
			j.wantExactCopy(1)
		})
	}
}

func TestCutoverOfACanceledJobSaysWhatIsMissing(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.flink.Cancel()
	_, err := j.process().cutover("")
	j.wantError(err, nil, "has ended without a savepoint")
}

func TestJobStateSeesAStopThatEndsWhileFlinkIsAsked(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	var final string
	p := j.process().on("after Flink GET /jobs/ID/checkpoints #1", func() { final, _ = j.flink.Stop(j.savepoints) })
	if state, err := p.JobState(t.Context()); err != nil || final == "" || state != (migration.JobState{Savepoint: final}) {
		t.Errorf("got %+v and %v, want the savepoint %s", state, err, final)
	}
}

func TestCutoverAgainAfterARollback(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	draft := j.draft()
	first := j.process().reach(migration.StageProven, draft)
	back, err := j.process().Rollback(t.Context(), first.Plan, migration.RollbackOptions{})
	j.must(err)
	returned, err := j.process().Failback(t.Context(), first.Plan, back.Boundary, migration.Failback{
		Form: journal.FormInitializer, FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "ana", "flink list is empty"),
	})
	j.must(err)

	// The old savepoint would duplicate everything that the connector has copied.
	_, err = j.process().cutover(draft)
	j.wantNoRestartAdvice(err)

	from := map[offsetmap.TopicPartition]int64{}
	for _, p := range returned.Partitions {
		from[p.TopicPartition], _ = p.Next.Value()
	}
	j.must(j.flink.Submit(j.Context(), from))
	j.catchUp()
	for _, old := range []string{draft, first.Plan.Digest} {
		_, err = j.process().cutover(old)
		j.wantError(err, migration.ErrApproval)
		j.wantUntouched(1)
	}
	if second := j.process().reach(migration.StageProven, j.draft()); second.Savepoint == first.Savepoint {
		t.Errorf("both cutovers used %s", first.Savepoint)
	}
	j.wantExactCopy(2)
}

func TestARollbackAtTheHaltEndsTheDraftsApproval(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	halted := j.process().reach(migration.StageApplied, "")
	_, err := j.process().Rollback(t.Context(), halted.Plan, migration.RollbackOptions{})
	j.must(err)
	again := j.process().reach(migration.StageApplied, halted.Draft.Digest)
	if again.Plan.Digest == halted.Plan.Digest || !strings.Contains(again.Unapproved, "belongs to an earlier cutover") {
		t.Fatalf("the plans are %s and %s; unapproved: %q", halted.Plan.Digest, again.Plan.Digest, again.Unapproved)
	}
	j.source.produce(t, 0, 1)
	j.process().reach(migration.StageProven, again.Plan.Digest)
	j.wantExactCopy(1)
}

func TestCutoverNeverAdvisesASecondWriter(t *testing.T) {
	t.Parallel()
	t.Run("the job runs again", func(t *testing.T) {
		t.Parallel()
		j := newRunningJob(t)
		old, err := j.flink.Stop(j.savepoints)
		j.must(err)
		j.must(j.flink.Restore(j.Context(), old))
		_, err = j.process().cutover("", func(r *migration.CutoverRequest) { r.StoppedAt = old })
		j.wantNoRestartAdvice(err)
		j.wantUntouched(1)
	})
	t.Run("the Stopper only takes a savepoint", func(t *testing.T) {
		t.Parallel()
		j := newRunningJob(t)
		j.withoutREST()
		j.request.Stopper = migration.StopFunc(func(context.Context, migration.StopRequest) (string, error) { return j.flink.Savepoint(j.savepoints) })
		_, err := j.process().cutover(j.draft())
		j.wantError(err, nil, "flink/stop-contradicted")
		j.wantNoRestartAdvice(err)
		j.wantUntouched(0)
	})
	t.Run("the connector runs, and its files are lost", func(t *testing.T) {
		t.Parallel()
		j := newRunningJob(t)
		j.load()
		j.process().reach(migration.StageStarted, j.draft(), until(migration.StageStarted))
		j.request.Dir = t.TempDir()
		_, err := j.process().cutover("")
		j.wantNoRestartAdvice(err)
		j.journal = journal.NewFile(filepath.Join(j.request.Dir, "journal.jsonl"))
		_, err = j.process().cutover("")
		j.wantNoRestartAdvice(err)
		j.wantExactCopy(1)
	})
	t.Run("another cutover holds the lock", func(t *testing.T) {
		t.Parallel()
		j := newRunningJob(t)
		j.load()
		j.options = append(j.options, migration.WithLock(lock.NewFile(filepath.Join(j.request.Dir, "lock"))))
		draft := j.draft()
		var second error
		j.process().on("after journal apply done #1", func() { _, second = j.process().cutover(draft) }).reach(migration.StageProven, draft)
		j.wantError(second, lock.ErrLocked)
		j.wantNoRestartAdvice(second)
		j.wantExactCopy(1)
	})
}

// Without locks, only the journal keeps two cutovers apart.
func TestTwoCutoversSendOneStop(t *testing.T) {
	t.Parallel()
	for _, point := range []string{"before Flink GET /config #1", "after Flink POST /jobs/ID/savepoints #1", "before journal stop-job begin #1"} {
		t.Run(point, func(t *testing.T) {
			t.Parallel()
			j := newRunningJob(t)
			j.load()
			draft, release := j.draft(), j.flink.HoldStops()
			first := j.process().killedAt(afterStop)
			second := j.process().on(point, func() { _, _ = first.cutover(draft) })
			_, err := second.killedAt(afterStop).cutover(draft)
			if j.wantNoRestartAdvice(err); !first.dead() || second.dead() {
				t.Fatalf("only the first cutover may send its stop; the second ended with: %v", err)
			}
			release()
			j.process().reach(migration.StageProven, draft)
			j.wantExactCopy(1)
		})
	}
}

func TestTwoCutoversAtOnce(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	draft := j.draft()
	j.options = append(j.options, migration.WithLock(lock.NewFile(filepath.Join(j.request.Dir, "lock"))))
	var both sync.WaitGroup
	for _, p := range []*process{j.process(), j.process()} {
		both.Go(func() {
			_, err := p.cutover(draft, until(migration.StageStarted))
			if _, stopped := errors.AsType[*migration.StoppedError](err); stopped {
				t.Errorf("a cutover advises restarting Flink: %v", err)
			}
		})
	}
	both.Wait()
	j.process().reach(migration.StageProven, draft)
	j.wantExactCopy(1)
}

func TestCutoverChecksItsRequest(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	for text, change := range map[string]func(*migration.CutoverRequest){
		"needs a directory":        func(r *migration.CutoverRequest) { r.Dir = "" },
		"a later wave":             func(r *migration.CutoverRequest) { r.Earlier = []*offsetmap.Plan{{}} },
		"cannot end at the stage":  until(migration.StageApplied),
		"the approval has no name": func(r *migration.CutoverRequest) { r.Approval.Digest = "sha256:12" },
	} {
		_, err := j.process().cutover("", change)
		j.wantError(err, nil, text)
	}
	j.wantUntouched(0)
}

func TestCutoverDoesNotTrustAnOldStopThatItCannotSee(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.withoutREST()
	j.request.Stopper = j.flinkStop()
	j.request.Read = func(context.Context, string) (*flinkstate.Snapshot, error) { return nil, errors.New("no access") }
	_, err := j.process().cutover("")
	j.wantError(err, nil, "flink run --fromSavepoint", "no access")
	j.request.Read = nil
	j.must(j.sleep(t.Context(), time.Hour))
	_, err = j.process().cutover("")
	j.wantError(err, nil, "cannot see whether it was restarted", "as its final savepoint")
	j.wantNoRestartAdvice(err)
}

func TestCutoverChecksAgainBeforeItRepeatsAnOldStop(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	calls := 0
	j.request.Stopper = migration.StopFunc(func(context.Context, migration.StopRequest) (string, error) {
		calls++
		return "", errors.New("interrupted")
	})
	draft := j.draft()
	_, err := j.process().cutover(draft)
	j.wantError(err, migration.ErrOutcomeUnknown)
	j.must(j.sleep(t.Context(), 15*24*time.Hour))
	_, err = j.process().cutover(draft)
	if j.wantError(err, migration.ErrApproval, "expired"); calls != 1 {
		t.Errorf("the Stopper was called %d times, want 1", calls)
	}
}

func TestCutover_AcceptsADraftAfterAWeekend(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.load()
	draft := j.draft()
	j.ahead += 72 * time.Hour
	done, err := j.process().cutover(draft)
	if err != nil || done.Stage != migration.StageProven {
		t.Errorf("got the stage %q and %v, want a proven cutover", done.Stage, err)
	}
}

func TestCutoverRefusesASavepointDirectoryWithAPassword(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	j.request.SavepointDir = "s3://key:hunter2@bucket/savepoints"
	_, err := j.process().cutover("")
	if j.wantError(err, nil, "contains a user name or password"); strings.Contains(err.Error(), "hunter2") {
		t.Errorf("the password is in %q", err)
	}
	j.wantUntouched(0)
}

func TestCutoverLeavesAnotherMigrationsConnectorAlone(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t)
	config := j.config()
	config["topics"] = "other"
	_, err := j.connect.Create(t.Context(), connectrest.CreateRequest{Name: "mm2", Config: config})
	j.must(err)
	for status := (connectrest.Status{}); status.Connector.State != connectrest.StateRunning; time.Sleep(10 * time.Millisecond) {
		status, _ = j.connect.Status(t.Context(), "mm2") // there is no status at first
	}
	_, err = j.process().cutover("")
	if j.wantError(err, nil, "the new connector needs another name"); !j.flink.Running() {
		t.Error("the job was stopped")
	}
}

func TestCutover_ARefusalAfterTheStopWarnsOfTheMarkerLatest(t *testing.T) {
	t.Parallel()
	j := newRunningJob(t, func(cfg *flinktest.Config) { cfg.StartAtLatest, cfg.Version = true, "1.17.2" })
	j.send(0, 6, nil)
	j.send(1, 6, nil)
	var frozen atomic.Bool
	frozen.Store(true)
	j.options = append(j.options, j.onceStopped(offsetmap.Block, &frozen))
	_, err := j.process().cutover(j.draft())
	j.wantError(err, nil, "flink run --fromSavepoint", `a marker such as "latest" in place of an offset for orders-2`)
}
