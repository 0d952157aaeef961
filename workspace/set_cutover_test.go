package workspace_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// setEvents lists the checks and the journal entries of all migrations, such as "orders create done", in their order.
type setEvents struct {
	mu    sync.Mutex
	seen  []string
	after func(event string)
}

func observeSet(e *settest.Env) *setEvents {
	events := &setEvents{after: func(string) {}}
	e.Set.Options.Steps = []migration.Option{migration.WithObserver(events)}
	return events
}

func (s *setEvents) add(event string) {
	s.mu.Lock()
	s.seen = append(s.seen, event)
	s.mu.Unlock()
	s.after(event)
}

func (s *setEvents) BeginStep(ctx context.Context, step migration.Step) (context.Context, func(migration.StepResult)) {
	return ctx, func(migration.StepResult) { s.add(step.Connector + " ended " + step.Name) }
}

func (s *setEvents) Journaled(_ context.Context, e journal.Entry) {
	s.add(eventOf(e.Connector, e.Act, e.Phase))
}

func (*setEvents) Compared(context.Context, *migration.Proof) {}

func eventOf(connector, act string, phase journal.Phase) string {
	return fmt.Sprint(connector, " ", act, " ", phase)
}

// wantOrder requires that the events have first occurred in this order.
func (s *setEvents) wantOrder(t *testing.T, events ...string) {
	t.Helper()
	last := -1
	for _, event := range events {
		at := slices.Index(s.seen, event)
		if at <= last {
			t.Fatalf("want the order %q, but %q is missing or early in:\n%s", events, event, strings.Join(s.seen, "\n"))
		}
		last = at
	}
}

func approveSet(t *testing.T, e *settest.Env) workspace.CutoverOptions {
	t.Helper()
	results, digest, err := e.Set.DryRun(t.Context())
	for _, r := range results {
		if r.Err != nil {
			t.Logf("%s: %v", r.Name, r.Err)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return workspace.CutoverOptions{Approval: migration.Approval{Digest: digest, By: "li"}}
}

// wantStages compares the results with a text such as "a:proven b:failed c:running".
func wantStages(t *testing.T, results []workspace.Result[*workspace.CutoverResult], want string) {
	t.Helper()
	var got []string
	var failures error
	for _, r := range results {
		switch {
		case r.Err != nil:
			got = append(got, r.Name+":failed")
			failures = errors.Join(failures, r.Err)
		case r.Value == nil:
			got = append(got, r.Name+":running")
		default:
			got = append(got, r.Name+":"+string(r.Value.Stage))
		}
	}
	if strings.Join(got, " ") != want {
		t.Fatalf("the results are %s, want %s; errors: %v", got, want, failures)
	}
}

// killAt runs the cutover until an event, and then removes the journal entries that a killed process would not have written.
func killAt(t *testing.T, e *settest.Env, events *setEvents, o workspace.CutoverOptions, at string) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	journals := map[string][]byte{}
	events.after = func(event string) {
		if event != at || ctx.Err() != nil {
			return
		}
		cancel()
		paths, _ := filepath.Glob(filepath.Join(e.Set.Dir, "*", "state", "journal.jsonl"))
		for _, path := range paths {
			journals[path], _ = os.ReadFile(path)
		}
	}
	if _, err := e.Set.Cutover(ctx, o); len(journals) == 0 {
		t.Fatalf("the cutover has ended before %q: %v", at, err)
	}
	for path, text := range journals {
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	events.after = func(string) {}
	events.seen = nil
}

func TestSet_Cutover_PausesOneJobAtATime(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	e.AddMigration("a")
	idle, _ := e.AddMigration("b")
	e.AddMigration("c")
	blocked, path := e.AddMigration("blocked")
	e.Edit(path, blocked.JobID(), strings.Repeat("0", 31)+"f")
	if err := os.CopyFS(filepath.Join(e.Set.Dir, "broken"), os.DirFS(filepath.Dir(path))); err != nil {
		t.Fatal(err)
	}
	e.Edit(filepath.Join(e.Set.Dir, "broken", "migration.yaml"), "\nflink:\n", "\nflink: [\n")
	e.Idle("b")
	if err := idle.CatchUp(t.Context()); err != nil {
		t.Fatal(err)
	}
	o := approveSet(t, e)

	events := observeSet(e)
	events.after = func(event string) {
		if event != eventOf("a", journal.OpStopJob, journal.PhaseDone) {
			return
		}
		if _, err := e.Set.Cutover(t.Context(), o); !errors.Is(err, lock.ErrLocked) {
			t.Errorf("a second cutover during the pause: %v, want a held lock", err)
		}
	}
	results, err := e.Set.Cutover(t.Context(), o)
	wantStages(t, results, "a:proven b:started blocked:running broken:running c:proven")
	if err != nil || !blocked.Running() {
		t.Errorf("error %v, blocked job runs: %t; want no error, and a running job", err, blocked.Running())
	}
	if _, err := os.Stat(filepath.Join(e.Set.Dir, "state", "index.html")); err != nil {
		t.Errorf("want the index page: %v", err)
	}
	events.wantOrder(t, "c ended preflight", eventOf("a", journal.OpCreate, journal.PhaseBegin))
	events.wantOrder(t, "c ended create",
		eventOf("a", journal.OpStopJob, journal.PhaseBegin), "a ended watch",
		eventOf("b", journal.OpStopJob, journal.PhaseBegin), "b ended watch",
		eventOf("c", journal.OpStopJob, journal.PhaseBegin))
	for _, topic := range []string{"a", "b", "c"} {
		e.CheckCopy(topic, e.Target, topic)
	}

	drafts, digest, err := e.Set.DryRun(t.Context())
	if digest != "" || err == nil || drafts[0].Value != nil || drafts[0].Err != nil || drafts[2].Err == nil {
		t.Errorf("a later dry run: digest %q, error %v, results %+v; want no digest, a cut over, and the blocked job named", digest, err, drafts)
	}
}

func TestSet_Cutover_EndsAtTheFirstFailureAndContinuesAfterAKill(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	e.AddMigration("a")
	b, _ := e.AddMigration("b")
	c, _ := e.AddMigration("c")
	o := approveSet(t, e)
	events := observeSet(e)

	b.FailNextStop()
	results, err := e.Set.Cutover(t.Context(), o)
	wantStages(t, results, "a:proven b:failed c:running")
	if !errors.Is(err, migration.ErrNotStopped) || !c.Running() {
		t.Fatalf("error %v, c runs: %t; want the failed stop, and a running job", err, c.Running())
	}

	killAt(t, e, events, o, eventOf("b", journal.OpStopJob, journal.PhaseDone))
	if _, digest, err := e.Set.DryRun(t.Context()); digest != "" || migration.ExitStatus(err) != migration.ExitBlocked {
		t.Errorf("a dry run during a pause: digest %q, error %v; want a refusal", digest, err)
	}
	events.seen = nil
	results, _ = e.Set.Cutover(t.Context(), o)
	wantStages(t, results, "a:proven b:proven c:proven")
	events.wantOrder(t, "b ended watch", "c ended preflight")
	if slices.Contains(events.seen, "a ended watch") {
		t.Error("the proof of a was repeated, although it had passed")
	}
	for _, topic := range []string{"a", "b", "c"} {
		e.CheckCopy(topic, e.Target, topic)
	}
}

func TestSet_Cutover_StopsNoJobUnlessTheApprovalIsIntact(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	a, _ := e.AddMigration("a")
	_, path := e.AddMigration("b")
	o := approveSet(t, e)
	refuses := func(what string, o workspace.CutoverOptions, status int) {
		t.Helper()
		if _, err := e.Set.Cutover(t.Context(), o); migration.ExitStatus(err) != status || !a.Running() {
			t.Errorf("%s: error %v, a runs: %t; want status %d, and a running job", what, err, a.Running(), status)
		}
	}
	refuses("no approval", workspace.CutoverOptions{}, 2)
	refuses("another digest", workspace.CutoverOptions{Approval: migration.Approval{Digest: o.Approval.Digest[:70] + "x", By: "li"}}, migration.ExitDrift)
	e.Edit(filepath.Join(filepath.Dir(path), "connector.json"), `"tasks.max"`, `"producer.override.linger.ms": "7", "tasks.max"`)
	refuses("a changed config", o, migration.ExitDrift)
	e.Edit(path, "\nflink:\n", "\nflink: [\n")
	refuses("a file that is broken since", o, 2)
}

func TestSet_Cutover_StopsNoJobWhoseDraftHasExpiredWhileItWaited(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	flink, _ := e.AddMigration("a")
	o := approveSet(t, e)
	var late atomic.Int64
	events := observeSet(e)
	events.after = func(event string) {
		if event == "a ended create" {
			late.Store(int64(15 * 24 * time.Hour))
		}
	}
	now := func() time.Time { return time.Now().Add(time.Duration(late.Load())) }
	e.Set.Options.Steps = append(e.Set.Options.Steps, migration.WithClock(now, nil))
	if _, err := e.Set.Cutover(t.Context(), o); !errors.Is(err, migration.ErrApproval) || !flink.Running() {
		t.Errorf("error %v, job runs: %t; want an expired approval, and a running job", err, flink.Running())
	}
}

// addTwoSinks adds a job that copies orders to two topics, and its migrations a and b.
func addTwoSinks(e *settest.Env) (flink *flinktest.Cluster, a, b string) {
	second := e.Sink("orders", "orders-copy")
	flink = e.AddJobWithSinks("orders", second)
	return flink, e.AddSibling("a", flink, e.Sink("orders", "orders")), e.AddSibling("b", flink, second)
}

// wantOneStop requires that both journals end with the same stop, and that Flink got no other.
func wantOneStop(t *testing.T, e *settest.Env, flink *flinktest.Cluster) *journal.JobStop {
	t.Helper()
	a, b := session.History(filepath.Join(e.Set.Dir, "a", "state")), session.History(filepath.Join(e.Set.Dir, "b", "state"))
	if a.StopRequest == nil || b.StopRequest == nil || a.Stop.Stop.ID != b.Stop.Stop.ID || len(flink.Stops()) != 1 {
		t.Fatalf("stops of Flink %q, of a %+v, of b %+v; want one, with its intent in both journals", flink.Stops(), a.Stop.Stop, b.Stop.Stop)
	}
	return b.Stop.Stop
}

func TestSet_Cutover_SiblingsShareOneStopDespiteAKill(t *testing.T) {
	t.Parallel()
	for _, at := range []string{
		eventOf("a", journal.OpStopJob, journal.PhaseBegin),
		eventOf("b", journal.OpStopJob, journal.PhaseBegin),
		eventOf("a", journal.OpStopJob, journal.PhaseDone),
	} {
		t.Run(at, func(t *testing.T) {
			t.Parallel()
			e := settest.Start(t)
			e.EveryJob = append(e.EveryJob, func(c *flinktest.Config) { c.Application = true })
			flink, _, b := addTwoSinks(e)
			o := approveSet(t, e)
			events := observeSet(e)
			killAt(t, e, events, o, at)
			if !flink.Running() { // only a has recorded the savepoint, and it cannot be found in the stop's directory, as in an object store
				state := filepath.Join(filepath.Dir(b), "state")
				forgetStopResult(t, filepath.Join(state, "journal.jsonl"))
				decoy := filepath.Join(strings.TrimPrefix(session.History(state).Stop.Stop.Directory, "file://"), "savepoint-decoy")
				if err := errors.Join(os.Mkdir(decoy, 0o700), os.WriteFile(filepath.Join(decoy, "_metadata"), nil, 0o600)); err != nil {
					t.Fatal(err)
				}
			}
			results, _ := e.Set.Cutover(t.Context(), o)
			wantStages(t, results, "a:proven b:proven")
			wantOneStop(t, e, flink)
			e.CheckCopy("orders", e.Target, "orders")
			e.CheckCopy("orders", e.Target, "orders-copy")
		})
	}
}

func TestSet_Cutover_ASiblingOnASessionClusterContinuesAfterAKill(t *testing.T) {
	t.Parallel()
	for name, expired := range map[string]bool{"Flink has the result of the stop": false, "the result has expired": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := settest.Start(t)
			flink, _, b := addTwoSinks(e)
			o := approveSet(t, e)
			killAt(t, e, observeSet(e), o, eventOf("a", journal.OpStopJob, journal.PhaseDone))
			forgetStopResult(t, filepath.Join(filepath.Dir(b), "state", "journal.jsonl"))
			if expired {
				flink.ExpireResults()
			}
			results, _ := e.Set.Cutover(t.Context(), o)
			wantStages(t, results, "a:proven b:proven")
			wantOneStop(t, e, flink)
			e.CheckCopy("orders", e.Target, "orders-copy")
		})
	}
}

// fakeOperator is a FlinkDeployment whose operator suspends the job at once.
type fakeOperator struct {
	kube.API
	flink *flinktest.Cluster
	dir   string

	mu        sync.Mutex
	savepoint string
	suspends  int
}

func (*fakeOperator) Context() string { return "" }

func (o *fakeOperator) Get(context.Context, kube.Ref) ([]byte, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	const resource = `{"spec":{"job":{"state":%q,"upgradeMode":"savepoint"},"flinkConfiguration":{"state.savepoints.dir":%q}},
		"status":{"lifecycleState":%q,"jobManagerDeploymentStatus":%q,"jobStatus":{"jobId":%q,"state":%q,"upgradeSavepointPath":%q},
		"reconciliationStatus":{"lastReconciledSpec":"{\"spec\":{\"job\":{\"upgradeMode\":\"savepoint\"}}}"}}}`
	if o.savepoint == "" {
		return fmt.Appendf(nil, resource, "running", o.dir, "STABLE", "READY", o.flink.JobID(), "RUNNING", ""), nil
	}
	return fmt.Appendf(nil, resource, "suspended", o.dir, "SUSPENDED", "MISSING", o.flink.JobID(), "FINISHED", o.savepoint), nil
}

func (o *fakeOperator) Patch(_ context.Context, _ kube.Ref, p kube.Patch) (_ []byte, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !p.DryRun {
		o.suspends++
		o.savepoint, err = o.flink.Stop(o.dir)
	}
	return nil, err
}

func TestSet_Cutover_SiblingsShareOneSuspendOfTheirResource(t *testing.T) {
	t.Parallel()
	for name, killed := range map[string]bool{"in one run": false, "with a kill": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := settest.Start(t)
			e.EveryJob = append(e.EveryJob, func(c *flinktest.Config) { c.Application = true })
			flink, a, b := addTwoSinks(e)
			operator := &fakeOperator{flink: flink, dir: "file://" + t.TempDir()}
			e.Set.Options.Kubernetes = func(string) (kube.API, error) { return operator, nil }
			for _, path := range []string{a, b} {
				e.Edit(path, "\nflink:\n", "\nflink:\n  resource: flink/flinkdeployment/orders\n")
			}
			o := approveSet(t, e)
			if killed {
				killAt(t, e, observeSet(e), o, eventOf("a", journal.OpStopJob, journal.PhaseDone))
				forgetStopResult(t, filepath.Join(filepath.Dir(b), "state", "journal.jsonl"))
			}
			results, _ := e.Set.Cutover(t.Context(), o)
			wantStages(t, results, "a:proven b:proven")
			if stop := wantOneStop(t, e, flink); operator.suspends != 1 || stop.Savepoint != operator.savepoint {
				t.Errorf("%d patches, and b has the stop %+v; want one suspend, with its savepoint", operator.suspends, stop)
			}
			e.CheckCopy("orders", e.Target, "orders-copy")
		})
	}
}

func TestSet_Cutover_AStopperIsNotAskedForASavepointThatASiblingHas(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	flink, a, b := addTwoSinks(e)
	e.Edit(a, "\nflink:\n", "\nflink:\n  stop: manual\n")
	e.Edit(b, "\nflink:\n", "\nflink:\n  stop: manual\n")
	o := approveSet(t, e)
	o.Stopper = migration.StopFunc(func(_ context.Context, req migration.StopRequest) (string, error) {
		if req.Repeated {
			return "", errors.New("the savepoint is reported only once")
		}
		return flink.Stop("file://" + t.TempDir())
	})
	killAt(t, e, observeSet(e), o, eventOf("a", journal.OpStopJob, journal.PhaseDone))
	forgetStopResult(t, filepath.Join(filepath.Dir(b), "state", "journal.jsonl"))
	results, _ := e.Set.Cutover(t.Context(), o)
	wantStages(t, results, "a:proven b:proven")
}

func TestSet_DryRun_BlocksTwoJobsWithOneTargetTopic(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	e.AddMigration("other")
	first := e.AddJob("orders")
	second, err := flinktest.NewCluster(t.Context(), flinktest.Config{
		Name: "again", Source: e.Source.ListenAddrs(), Target: e.Target.ListenAddrs(), Topics: []string{"orders"}, SavepointDir: "file://" + t.TempDir(),
		Change: func(*kgo.Record) bool { return false }, // so that the target shows only one writer
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(second.Close)
	e.Idle("orders")
	if err := errors.Join(first.CatchUp(t.Context()), second.CatchUp(t.Context())); err != nil {
		t.Fatal(err)
	}
	e.AddSibling("a", first, e.Sink("orders", "orders"))
	e.AddSibling("b", second, e.Sink("orders", "orders"))
	results, digest, _ := e.Set.DryRun(t.Context())
	for _, r := range results[:2] {
		if r.Value != nil || !strings.Contains(fmt.Sprint(r.Err), "a and b both write to topic orders") {
			t.Errorf("%s: %v; want no draft, because of the other writer", r.Name, r.Err)
		}
	}
	if digest == "" || results[2].Err != nil {
		t.Errorf("digest %q, error %v; want the third job to be ready", digest, results[2].Err)
	}
}

func TestSet_DryRun_NamesDeadWorkersAtOnce(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	e.AddMigration("a")
	e.Worker.Close()
	harness.KeepClosed(t, e.Worker.URL)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	results, digest, err := e.Set.DryRun(ctx)
	if ctx.Err() != nil || digest != "" || !errors.Is(err, connectrest.ErrUnreachable) || !strings.Contains(results[0].Err.Error(), e.Worker.URL) {
		t.Errorf("digest %q, error %v; want the address of the workers, without a wait", digest, results[0].Err)
	}
}

// forgetStopResult truncates a journal after its first entry about a stop.
func forgetStopResult(t *testing.T, path string) {
	t.Helper()
	text, err := os.ReadFile(path)
	lines := strings.SplitAfter(string(text), "\n")
	intent := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, `"`+journal.OpStopJob+`"`) })
	if err := errors.Join(err, os.WriteFile(path, []byte(strings.Join(lines[:intent+1], "")), 0o600)); err != nil {
		t.Fatal(err)
	}
}

func TestSet_Cutover_SiblingsShareOneStopCommand(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	flink, a, b := addTwoSinks(e)
	const command = "\nflink:\n  stopCommand: [sh, -c, 'echo called >>../calls; cat ../savepoint']\n"
	e.Edit(a, "\nflink:\n", command)
	results, digest, _ := e.Set.DryRun(t.Context())
	if digest != "" || results[0].Err == nil || results[1].Err == nil {
		t.Fatalf("digest %q, results %+v; want both refused, because only one has the command", digest, results)
	}
	e.Edit(b, "\nflink:\n", command)
	o := approveSet(t, e)
	events := observeSet(e)
	events.after = func(event string) {
		if event == eventOf("b", journal.OpStopJob, journal.PhaseBegin) {
			savepoint, err := flink.Stop("file://" + t.TempDir())
			if err := errors.Join(err, os.WriteFile(filepath.Join(e.Set.Dir, "savepoint"), []byte(savepoint), 0o600)); err != nil {
				t.Error(err)
			}
		}
	}
	done, _ := e.Set.Cutover(t.Context(), o)
	wantStages(t, done, "a:proven b:proven")
	wantOneStop(t, e, flink)
	if calls, _ := os.ReadFile(filepath.Join(e.Set.Dir, "calls")); string(calls) != "called\n" {
		t.Errorf("the command has written %q, want one call", calls)
	}
}

func TestSet_Cutover_SiblingsShareTheCancellationOfALegacyJob(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	e.EveryJob = append(e.EveryJob, func(c *flinktest.Config) { c.LegacySource, c.Version = true, "1.16.3" })
	flink, a, b := addTwoSinks(e)
	e.Edit(a, "{value: 0}", "{value: 100000}")
	e.Edit(b, "{value: 0}", "{value: 100000}")
	results, _ := e.Set.Cutover(t.Context(), approveSet(t, e))
	wantStages(t, results, "a:proven b:proven")
	if stop := wantOneStop(t, e, flink); stop.CancelAt == "" || stop.CancelAt != results[0].Value.Savepoint {
		t.Errorf("b has the stop %+v, want the cancellation at the savepoint of a", stop)
	}
}

func TestSet_Cutover_NeverStopsHalfAJob(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	flink, _, b := addTwoSinks(e)
	o := approveSet(t, e)

	// The connector is started after the slow checks, so only the last check of b can see it.
	events := observeSet(e)
	events.after = func(event string) {
		if event == "b ended create" {
			if client, err := connectrest.New(e.Worker.URL); err != nil || client.Resume(t.Context(), "b") != nil {
				t.Error("connector b could not be resumed", err)
			}
			e.Edit(b, "\nflink:\n", "\nflink: [\n")
		}
	}
	results, _ := e.Set.Cutover(t.Context(), o)
	wantStages(t, results, "a:running b:failed")

	drafts, digest, _ := e.Set.DryRun(t.Context())
	if digest != "" || drafts[0].Err == nil || len(flink.Stops()) != 0 {
		t.Errorf("digest %q, error of a %v, stops %q; want a blocked by its broken sibling, and no stop", digest, drafts[0].Err, flink.Stops())
	}
}

func TestSet_Cutover_AHaltedSiblingAdvisesTheRollbackBeforeARestart(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	_, _, b := addTwoSinks(e)
	o := approveSet(t, e)
	plan := filepath.Join(filepath.Dir(b), "state", "plan.json")
	events := observeSet(e)
	events.after = func(event string) {
		if event == eventOf("b", journal.OpStopJob, journal.PhaseDone) {
			_ = os.Mkdir(plan, 0o700) // the plan cannot be saved
		}
	}
	results, _ := e.Set.Cutover(t.Context(), o)
	wantStages(t, results, "a:proven b:failed")
	if text := results[1].Err.Error(); !strings.HasPrefix(text, "another migration of this job may be copying") {
		t.Errorf("the error is %q, want the warning about two writers first", text)
	}
	if err := os.Remove(plan); err != nil {
		t.Fatal(err)
	}
	results, _ = e.Set.Cutover(t.Context(), o)
	wantStages(t, results, "a:proven b:proven")
}
