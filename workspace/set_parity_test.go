package workspace_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/advice"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file tests that a directory keeps the promises of a single migration.

func TestSet_Cutover_HoldsOneLockForTheDirectory(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	flink, _ := e.AddMigration("a")
	o := approveSet(t, e)
	events := observeSet(e)
	events.after = func(event string) {
		if event != eventOf("a", journal.OpStopJob, journal.PhaseDone) {
			return
		}
		_, updateErr := e.Set.Update(t.Context(), o.Approval)
		_, initErr := e.Set.Init(t.Context(), e.Setup(), flink.URL)
		if !errors.Is(updateErr, lock.ErrLocked) || !errors.Is(initErr, lock.ErrLocked) {
			t.Errorf("in the pause, Update gives %v and Init gives %v; want a held lock", updateErr, initErr)
		}
		brief, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		if _, err := e.Set.Await(brief, false); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("in the pause, Await gives %v, want it to wait", err)
		}
	}
	release, err := e.Set.Await(t.Context(), true)
	if err != nil {
		t.Fatal(err)
	}
	release()
	runtime.LockOSThread() // as some servers and cgo callers do
	defer runtime.UnlockOSThread()
	results, _ := e.Set.Cutover(t.Context(), o)
	wantStages(t, results, "a:proven")
	if ignored, _ := os.ReadFile(filepath.Join(e.Set.Dir, "a", "state", ".gitignore")); string(ignored) != "*\n" {
		t.Errorf("the state directory's .gitignore has %q, want it to ignore everything", ignored)
	}
}

func TestSet_Cutover_SharesTheCallersLock(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	addTwoSinks(e)
	e.AddMigration("c")
	own := lock.NewFile(filepath.Join(t.TempDir(), "lock"))
	e.Set.Options.Steps = []migration.Option{migration.WithLock(own)}
	o := approveSet(t, e)

	held, err := own.Acquire(t.Context(), lock.Owner{By: "ana"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := e.Set.Cutover(t.Context(), o); !errors.Is(err, lock.ErrLocked) {
		t.Errorf("while another caller holds the lock: %v, want a held lock", err)
	}
	if err := held.Release(); err != nil {
		t.Fatal(err)
	}
	results, _ := e.Set.Cutover(t.Context(), o)
	wantStages(t, results, "a:proven b:proven c:proven")
	if held, err = own.Acquire(t.Context(), lock.Owner{By: "ana"}); err != nil || held.Release() != nil {
		t.Errorf("after the cutover: %v, want a free lock", err)
	}
}

func panickingCheck() { panic("the ticket system is down") }

func TestSet_Cutover_ReturnsThePanicOfACheckWithItsStack(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	flink, _ := e.AddMigration("a")
	var broken atomic.Bool
	broken.Store(true)
	e.Set.Options.Steps = []migration.Option{migration.WithChecks(preflight.Check{ID: "team/ticket", Judge: func(*preflight.Case, *preflight.Reporter) {
		if !flink.Running() && broken.Load() {
			panickingCheck()
		}
	}})}
	o := approveSet(t, e)
	results, _ := e.Set.Cutover(t.Context(), o)
	_, stopped := errors.AsType[*migration.StoppedError](results[0].Err)
	if text := fmt.Sprint(results[0].Err); !stopped || !strings.Contains(text, "the ticket system is down") || !strings.Contains(text, "panickingCheck") {
		t.Errorf("got %s, want a stopped job, the panic and its function", text)
	}
	broken.Store(false)
	results, _ = e.Set.Cutover(t.Context(), o)
	wantStages(t, results, "a:proven")
}

func TestSet_Status_GivesTheCommandThatEndsAPause(t *testing.T) {
	t.Parallel()
	for _, at := range []string{eventOf("a", journal.OpStopJob, journal.PhaseDone), eventOf("a", journal.OpApply, journal.PhaseDone)} {
		t.Run(at, func(t *testing.T) {
			t.Parallel()
			e := settest.Start(t)
			e.AddMigration("a")
			b, _ := e.AddMigration("b")
			killAt(t, e, observeSet(e), approveSet(t, e), at)
			_, statusErr := e.Set.Status(t.Context())
			_, _, dryRunErr := e.Set.DryRun(t.Context())
			next := advice.Of(statusErr).Command
			if migration.ExitStatus(statusErr) != migration.ExitBlocked || len(next) < 3 || fmt.Sprint(advice.Of(dryRunErr).Command) != fmt.Sprint(next) {
				t.Fatalf("the status gives %v and %q, and the dry run %q; want status 3, and the same approval from both", statusErr, next, advice.Of(dryRunErr).Command)
			}
			results, _ := e.Set.Cutover(t.Context(), workspace.CutoverOptions{Approval: migration.Approval{Digest: next[2], By: "li"}})
			wantStages(t, results, "a:proven b:running")
			if !b.Running() {
				t.Error("the digest of a has stopped b")
			}
		})
	}
}

func TestSet_Cutover_TakesTheSavepointOfThePausedJob(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	flink, path := e.AddMigration("a")
	e.AddMigration("b")
	e.Edit(path, "\nflink:\n", "\nflink:\n  stop: manual\n")
	o := approveSet(t, e)
	o.Savepoint = "file:///nowhere"
	if _, err := e.Set.Cutover(t.Context(), o); migration.ExitStatus(err) != 2 {
		t.Errorf("a savepoint without a pause: %v, want wrong usage", err)
	}
	o.Savepoint = ""
	killAt(t, e, observeSet(e), o, eventOf("a", journal.OpStopJob, journal.PhaseBegin))
	var err error
	if o.Savepoint, err = flink.Stop("file://" + t.TempDir()); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the same call can be repeated
		results, _ := e.Set.Cutover(t.Context(), o)
		wantStages(t, results, "a:proven b:proven")
	}
}

func TestSet_Cutover_FindsTheSavepointThatAnApplicationLeftBehind(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	_, path := e.AddMigration("a", func(c *flinktest.Config) { c.Application = true })
	o := approveSet(t, e)
	killAt(t, e, observeSet(e), o, eventOf("a", journal.OpStopJob, journal.PhaseDone))
	forgetStopResult(t, filepath.Join(filepath.Dir(path), "state", "journal.jsonl"))
	killed := time.Now()
	results, _ := e.Set.Cutover(t.Context(), o)
	wantStages(t, results, "a:proven")
	if pause := results[0].Value.Pause; pause == nil || pause.AtLeast || pause.From.After(killed) {
		t.Errorf("the pause is %+v, want it to begin with the stop before %s", pause, killed)
	}
}

func TestSet_Cutover_RecordsTheJobsGroupWithoutItsName(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	e.AddMigration("a")
	e.AddMigration("b")
	e.AddMigration("c")
	withoutGroup, path := e.AddMigration("d")
	e.Edit(path, withoutGroup.URL, e.WithoutCommits(withoutGroup))
	client, err := kgo.NewClient(kgo.SeedBrokers(e.Source.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	commit := func(group, topic string, at int64) {
		offsets := kadm.Offsets{}
		for p := range int32(settest.Partitions) {
			offsets.AddOffset(topic, p, at, -1)
		}
		if err := kadm.NewClient(client).CommitAllOffsets(t.Context(), group, offsets); err != nil {
			t.Error(err)
		}
	}
	commit("copy-c", "c", 2)
	commit("another-job", "c", 20)
	commit("another-reader", "d", 20)
	commit("copy-a", "a", 20)
	commit("reads-on", "b", 20)
	o := approveSet(t, e)
	events := observeSet(e)
	events.after = func(event string) {
		if event == eventOf("b", journal.OpStopJob, journal.PhaseDone) || event == eventOf("b", journal.OpApply, journal.PhaseDone) {
			commit("reads-on", "b", e.SourceEnd("b")+10)
		}
	}
	results, _ := e.Set.Cutover(t.Context(), o)
	wantStages(t, results, "a:proven b:proven c:proven d:proven")
	for _, r := range results[1:] {
		if group := r.Value.Plan.Body.FoundGroup; group != nil {
			t.Errorf("the plan of %s records group %s, which may be another job's", r.Name, group.ID)
		}
	}
	a := results[0].Value.Plan.Body
	if a.FoundGroup == nil || a.FoundGroup.ID != "copy-a" || a.Rows[0].Group.String() != "20" || len(results[0].Value.NewFindings()) > 0 {
		t.Errorf("the plan has group %+v at %s, want copy-a at 20, and no warning", a.FoundGroup, a.Rows[0].Group)
	}
	if found := results[1].Value.NewFindings(); len(found) != 1 || found[0].Check != "source/group-ahead" {
		t.Errorf("the new findings of b are %v, want one about the group that is ahead", found)
	}
}

func TestSet_Cutover_IsNotDoneIfEveryRecordArrivesTwice(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	_, path := e.AddMigration("a")
	e.Edit(path, "{value: 0}", "{value: 100000}")
	o := approveSet(t, e)
	events := observeSet(e)
	events.after = func(event string) {
		if event != eventOf("a", journal.OpResume, journal.PhaseDone) {
			return
		}
		second, err := flinktest.NewCluster(t.Context(), flinktest.Config{
			Name: "relay", Source: e.Source.ListenAddrs(), Target: e.Target.ListenAddrs(), Topics: []string{"a"}, StartAtLatest: true,
		})
		if err != nil {
			t.Error(err)
			return
		}
		t.Cleanup(second.Close)
		for end := e.SourceEnd("a"); e.SourceEnd("a") < end+10; {
			time.Sleep(10 * time.Millisecond)
		}
	}
	results, err := e.Set.Cutover(t.Context(), o)
	if !errors.Is(err, migration.ErrDisrupted) || !strings.Contains(results[0].Err.Error(), "keep arriving twice") || results[0].Value.Stage == migration.StageProven {
		t.Errorf("the cutover has ended with %v, want a second copier", results[0].Err)
	}
	if _, err := e.Set.Status(t.Context()); !errors.Is(err, migration.ErrDisrupted) {
		t.Errorf("the status gives %v, want the second copier too", err)
	}
}

// One job copies A to B, and another B to C, and the topic keeps its name and its offsets.
func TestInit_AsksWhoWritesIfAnotherJobCopiesATopicOfTheSameName(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	b := e.Kafka("between")
	e.CreateTopic(b, "orders")
	first := e.AddJob("orders", func(c *flinktest.Config) { c.Target = b.ListenAddrs() })
	second, err := flinktest.NewCluster(t.Context(), flinktest.Config{Name: "relay", Source: b.ListenAddrs(), Target: e.Target.ListenAddrs(), Topics: []string{"orders"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(second.Close)
	if err := second.CatchUp(t.Context()); err != nil {
		t.Fatal(err)
	}
	e.ShareCluster(first, second)
	reasons := func(rename map[string]string) string {
		setup := e.Setup()
		setup.Flink, setup.Job, setup.Rename = first.URL, first.JobID(), rename
		found, err := workspace.Init(t.Context(), filepath.Join(t.TempDir(), "migration.yaml"), setup, workspace.Options{})
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(found.Assessment.Reasons)
	}
	if got := reasons(nil); !strings.Contains(got, `"relay"`) {
		t.Errorf("the reasons are %s, want a question about the second job", got)
	}
	if got := reasons(map[string]string{"orders": "orders"}); got != "[]" {
		t.Errorf("with the answer, the reasons are %s, want none", got)
	}
}

func TestRollback_RefusesBeforeItStopsTheConnector(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	_, path := e.AddMigration("a")
	w := e.StartAlone(path)
	e.Idle("a")
	e.Worker.Inject(connecttest.DropRecord{Topic: "a", Offset: e.SourceEnd("a") + 2})
	client, err := kgo.NewClient(kgo.SeedBrokers(e.Source.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for i := range 10 {
		if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "a", Value: fmt.Append(nil, i)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := w.Watch(t.Context(), workspace.WatchOptions{}); !errors.Is(err, migration.ErrProofFailed) {
		t.Fatalf("the proof gives %v, want it to fail", err)
	}
	toNew := rollbackTo(filepath.Join(t.TempDir(), "new"))
	toOld := workspace.RollbackOptions{Form: journal.FormOldSavepoint, FlinkStopped: toNew.FlinkStopped}
	toLost := toOld
	toLost.From = t.TempDir()
	for check, o := range map[string]workspace.RollbackOptions{"rollback/proof-failed": toNew, "rollback/partition-kept": toLost} {
		if _, err := w.Rollback(t.Context(), o); err == nil || !strings.Contains(err.Error(), check) {
			t.Errorf("the rollback gives %v, want %s", err, check)
		}
		if state := connectorState(t, e.Sink("a", "a"), "a"); state != connectrest.StateRunning {
			t.Errorf("after %s, the connector is %s, want RUNNING", check, state)
		}
	}
	if _, err := w.Rollback(t.Context(), toOld); err != nil {
		t.Errorf("the old savepoint gives %v, want it to need no waiver", err)
	}
	if _, err := w.Rollback(t.Context(), toNew); err == nil || !strings.Contains(err.Error(), "rollback/proof-failed") {
		t.Errorf("the rollback offsets then give %v, want them still refused", err)
	}
}

func TestSet_Status_IgnoresAnotherJobAtTheOldJobsAddress(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	old, other := e.AddJob("a"), e.AddJob("logs", jobNamed("a"))
	e.ShareCluster(old, other)
	e.AddSibling("a", old, e.Sink("a", "a"))
	cutOverSet(t, e)
	old.Close()
	if _, err := e.Set.Status(t.Context()); err != nil {
		t.Errorf("the status gives %v, want no problem", err)
	}
}
