package workspace_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/advice"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/evidence"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// A fixture is a running job on in-memory clusters, and its migration file.
type fixture struct {
	*workspacetest.Env
	t    *testing.T
	path string
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// startJob starts the job, but writes no file.
func startJob(t *testing.T, opts ...workspacetest.Option) *fixture {
	t.Helper()
	t.Parallel()
	env, err := workspacetest.Start(t.Context(), opts...)
	f := &fixture{env, t, filepath.Join(t.TempDir(), "migration.yaml")}
	f.must(err)
	t.Cleanup(env.Close)
	return f
}

func (f *fixture) setup() workspace.Setup {
	return workspace.Setup{
		Flink: f.Flink, Job: f.Job, Connect: []string{f.Connect}, Source: workspace.Cluster{Bootstrap: f.Source}, Target: workspace.Cluster{Bootstrap: f.Target},
		Attest: &workspace.Attestation{By: "li", AutoRestartOff: true}, FlushTimeout: 200 * time.Millisecond,
	}
}

// initialize writes the migration file, with a short observation window.
func (f *fixture) initialize(setup workspace.Setup) {
	f.t.Helper()
	_, err := workspace.Init(f.t.Context(), f.path, setup, workspace.Options{})
	f.must(err)
	text := strings.Replace(f.text(), "\nwindow: 5s", "\n", 1)
	f.must(os.WriteFile(f.path, []byte(text+"window: 100ms\n"), 0o600))
}

func (f *fixture) text() string {
	f.t.Helper()
	text, err := os.ReadFile(f.path)
	f.must(err)
	return string(text)
}

func (f *fixture) open(steps ...migration.Option) *workspace.Workspace {
	f.t.Helper()
	w, err := workspace.Open(f.path, workspace.Options{Steps: steps})
	f.must(err)
	f.t.Cleanup(w.Close)
	return w
}

// initialized starts a job, and opens its new workspace.
func initialized(t *testing.T) (*fixture, *workspace.Workspace) {
	t.Helper()
	f := startJob(t)
	f.initialize(f.setup())
	return f, f.open()
}

// cutover approves a new draft, and requires a proven cutover whose evidence passes the audit.
func (f *fixture) cutover(w *workspace.Workspace, o workspace.CutoverOptions) *workspace.CutoverResult {
	f.t.Helper()
	if o.Approval.Digest == "" {
		draft, err := w.DryRun(f.t.Context())
		f.must(err)
		o.Approval = migration.Approval{Digest: draft.Digest, By: "ana"}
	}
	done, err := w.Cutover(f.t.Context(), o)
	f.must(err)
	if done.Stage != migration.StageProven || done.Report == nil {
		f.t.Fatalf("stage %q and report %v, want a proven cutover with a report", done.Stage, done.Report)
	}
	archive, err := os.Open(filepath.Join(w.Dir(), "evidence.tar"))
	f.must(err)
	defer archive.Close()
	bundle, err := evidence.Read(archive)
	f.must(err)
	_, err = bundle.Audit()
	f.must(err)
	if bundle.Digest != done.Evidence.Digest {
		f.t.Errorf("the archive has the digest %s, want that of the result, %s", bundle.Digest, done.Evidence.Digest)
	}
	return done
}

// rollBack restores the job from a rewritten savepoint, and requires every record exactly once.
func (f *fixture) rollBack(w *workspace.Workspace) {
	f.t.Helper()
	back, err := w.Rollback(f.t.Context(), workspace.RollbackOptions{
		NewSavepoint: filepath.Join(f.t.TempDir(), "savepoint"), FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "ana", "the cutover stopped it"),
	})
	f.must(err)
	f.must(f.JobManager.Restore(f.t.Context(), back.Savepoint.Location))
	f.must(f.CheckCopy(f.t.Context()))
}

// changes returns the operations that a journal records from the stop of the job to the first record.
func (f *fixture) changes(dir string) (ops []string) {
	f.t.Helper()
	entries, err := journal.NewFile(filepath.Join(dir, "journal.jsonl")).Read(f.t.Context())
	f.must(err)
	for _, e := range entries {
		if e.Act == journal.OpStopJob || len(ops) > 0 && e.Act != journal.OpWatch {
			ops = append(ops, e.Act+" "+string(e.Phase))
		}
	}
	return ops
}

// One Workspace does it all, so nothing of the rehearsal may leak into the later operations.
func TestRehearseRunsTheStepsOfTheCutoverThatFollows(t *testing.T) {
	f, w := initialized(t)
	r, err := w.Rehearse(t.Context(), workspace.RehearseOptions{})
	f.must(err)
	if !r.Pace.CaughtUp || r.Pace.CopyRate <= 0 {
		t.Errorf("got %q, want the rate of a connector that has caught up", r.Pace)
	}
	plan, err := migration.ReadPlan(filepath.Join(w.Dir(), "rehearsal", r.Connector, "plan.json"))
	if f.must(err); !strings.Contains(plan.Body.Savepoint.Location, "/flinkmm2-trial/") {
		t.Errorf("the rehearsal has written %s, want it in flinkmm2-trial", plan.Body.Savepoint.Location)
	}
	var sum int64
	for _, step := range r.Steps[1 : len(r.Steps)-1] {
		sum += step.Millis
	}
	if r.Proof.Copied == 0 || r.PauseMillis < sum || r.PauseMillis > sum+int64(len(r.Steps)) {
		t.Errorf("%d records copied and a pause of %d ms, want some records and the sum of the steps %v", r.Proof.Copied, r.PauseMillis, r.Steps)
	}
	if _, err := w.Plan(); !errors.Is(err, workspace.ErrNoPlan) || !f.JobManager.Running() {
		t.Fatalf("after the rehearsal: %v, want no plan and a running job", err)
	}
	f.cutover(w, workspace.CutoverOptions{})
	if diff := cmp.Diff(f.changes(w.Dir()), f.changes(filepath.Join(w.Dir(), "rehearsal", r.Connector))); diff != "" {
		t.Errorf("the steps in the pause (-cutover +rehearsal):\n%s", diff)
	}
	f.rollBack(w)
}

func TestDryRun_FindsTheRestartedJobAfterARollback(t *testing.T) {
	f, w := initialized(t)
	first := f.cutover(w, workspace.CutoverOptions{})
	f.rollBack(w)
	f.StartLoad()
	_, err := w.Cutover(t.Context(), workspace.CutoverOptions{Approval: migration.Approval{Digest: first.Draft.Digest, By: "ana"}})
	if next := strings.Join(advice.Of(err).Command, " "); next != "cutover --dry-run" {
		t.Errorf("got the step %q after %v, want a new draft", next, err)
	}
	draft, err := w.DryRun(t.Context())
	f.must(err)
	f.cutover(f.open(), workspace.CutoverOptions{Approval: migration.Approval{Digest: draft.Digest, By: "ana"}})
	f.must(f.CheckCopy(t.Context()))
}

func TestCutoverAfterARollbackAsksForTheRestartedJob(t *testing.T) {
	f, w := initialized(t)
	f.cutover(w, workspace.CutoverOptions{})
	_, err := w.Rollback(t.Context(), workspace.RollbackOptions{Group: "copy", FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "ana", "the cutover stopped it")})
	f.must(err)
	if _, err := w.DryRun(t.Context()); migration.ExitStatus(err) != migration.ExitBlocked || !strings.Contains(err.Error(), "restart the job, and make a new draft") {
		t.Errorf("got %v, want the advice to restart the job", err)
	}
}

func TestCutoverWithAnApprovalFromBeforeARollbackHalts(t *testing.T) {
	f, w := initialized(t)
	halted, err := w.Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageApplied})
	f.must(err)
	_, err = w.Rollback(t.Context(), workspace.RollbackOptions{})
	f.must(err)
	for _, digest := range []string{halted.Draft.Digest, halted.Plan.Digest} {
		done, err := w.Cutover(t.Context(), workspace.CutoverOptions{Approval: migration.Approval{Digest: digest, By: "ana"}})
		if !errors.Is(err, workspace.ErrUnapproved) || done.Stage != migration.StageApplied {
			t.Errorf("got %v at the stage %q, want a halt for a new approval", err, done.Stage)
		}
	}
}

func TestRollbackBetweenTheStopAndThePlanNamesTheSavepoint(t *testing.T) {
	f, w := initialized(t)
	unreadable := migration.StopFunc(func(context.Context, migration.StopRequest) (string, error) {
		savepoint, err := f.JobManager.Stop(t.TempDir())
		return savepoint, errors.Join(err, os.RemoveAll(strings.TrimPrefix(savepoint, "file:")))
	})
	done, _ := w.Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageApplied, Stopper: unreadable})
	_, err := w.Rollback(t.Context(), workspace.RollbackOptions{})
	if stopped, ok := errors.AsType[*migration.StoppedError](err); !ok || stopped.Savepoint != done.Savepoint || !errors.Is(err, workspace.ErrNoPlan) {
		t.Errorf("got %v, want ErrNoPlan in a StoppedError with the savepoint %s", err, done.Savepoint)
	}
}

func TestCutoverWithoutAnApprovalDoesNotStopTheJob(t *testing.T) {
	f, w := initialized(t)
	refusal := errors.New("not today")
	for want, o := range map[error]workspace.CutoverOptions{
		migration.ErrApproval: {},
		refusal: {ConfirmDraft: func(context.Context, *migration.Draft) (migration.Approval, error) {
			return migration.Approval{}, refusal
		}},
	} {
		if _, err := w.Cutover(t.Context(), o); !errors.Is(err, want) || len(f.JobManager.Stops()) > 0 {
			t.Errorf("got %v and the stops %v, want %v and no stop", err, f.JobManager.Stops(), want)
		}
	}
}

func TestCutoverAdvisesToCompleteTheApproval(t *testing.T) {
	_, w := initialized(t)
	for setting, approval := range map[string]migration.Approval{"CutoverOptions.Approval": {}, "Approval.By": {Digest: "sha256:12"}} {
		_, err := w.Cutover(t.Context(), workspace.CutoverOptions{Approval: approval})
		got := advice.Of(err)
		if !errors.Is(err, migration.ErrApproval) || got.Setting != setting || !strings.Contains(got.Fix, setting) || !strings.HasPrefix(got.Next, "Workspace.Cutover") {
			t.Errorf("got %v with %+v, want the advice to set %s and to repeat the cutover", err, got, setting)
		}
	}
}

func TestCutoverSaysThatNothingIsCopiedIfThePlansApprovalHasNoName(t *testing.T) {
	_, w := initialized(t)
	done, err := w.Cutover(t.Context(), workspace.CutoverOptions{
		ConfirmDraft: func(context.Context, *migration.Draft) (migration.Approval, error) { return migration.Approval{}, nil },
		ConfirmPlan: func(_ context.Context, halted *migration.CutoverResult) (migration.Approval, error) {
			return migration.Approval{Digest: halted.Plan.Digest}, nil
		},
	})
	if !errors.Is(err, workspace.ErrUnapproved) || done.Stage != migration.StageApplied || done.Savepoint == "" {
		t.Errorf("got %v at the stage %q, want ErrUnapproved with the result of the halt", err, done.Stage)
	}
}

func TestCutoverContinuesFromTheHaltInAnotherWorkspace(t *testing.T) {
	f, w := initialized(t)
	halted, err := w.Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageApplied})
	f.must(err)
	if _, err := f.open().Cutover(t.Context(), workspace.CutoverOptions{}); !errors.Is(err, workspace.ErrUnapproved) || migration.ExitStatus(err) != migration.ExitBlocked {
		t.Fatalf("without an approval: %v, want ErrUnapproved with the status 3", err)
	}
	f.cutover(f.open(), workspace.CutoverOptions{Approval: migration.Approval{Digest: halted.Plan.Digest, By: "ana"}})
	if again, err := w.Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageApplied}); err != nil || again.Stage != migration.StageProven || again.Savepoint != halted.Savepoint {
		t.Errorf("the first call, repeated after the start: %v at the stage %q with %s, want a new proof and %s", err, again.Stage, again.Savepoint, halted.Savepoint)
	}
	f.must(f.CheckCopy(t.Context()))
}

// Without Flink's REST API, the file names a savepoint from before the stop. The rollback must not use it.
func TestRollbackRewritesTheFinalSavepointOfAStopper(t *testing.T) {
	f := startJob(t)
	dir := t.TempDir()
	early, err := f.JobManager.Savepoint(dir)
	f.must(err)
	setup := f.setup()
	setup.Flink, setup.Job, setup.Savepoint, setup.Isolation = "", "", early, offsetmap.ReadUncommitted
	f.initialize(setup)
	w := f.open()
	f.cutover(w, workspace.CutoverOptions{
		Stopper: migration.StopFunc(func(context.Context, migration.StopRequest) (string, error) { return f.JobManager.Stop(dir) }),
	})
	f.rollBack(w)
}

func TestCutoverWritesTheEvidenceOfAFailedProof(t *testing.T) {
	f, w := initialized(t)
	done, err := w.Cutover(t.Context(), workspace.CutoverOptions{
		ConfirmDraft: func(context.Context, *migration.Draft) (migration.Approval, error) { return migration.Approval{}, nil },
		ConfirmPlan: func(ctx context.Context, halted *migration.CutoverResult) (migration.Approval, error) {
			next, _ := halted.Plan.Body.Rows[0].Next.Value()
			f.Worker.Inject(connecttest.DropRecord{Topic: workspacetest.Topic, Offset: next + 1})
			return migration.Approval{Digest: halted.Plan.Digest, By: "ana"}, f.Produce(ctx, 5)
		},
	})
	if !errors.Is(err, migration.ErrProofFailed) || done.Stage != migration.StageStarted || done.Proof.Missing != 1 || done.Evidence == nil {
		t.Errorf("got %v at the stage %q, want a failed proof with one missing record, and its evidence", err, done.Stage)
	}
}

func TestWaiveUnblocksTheCutoverAndKeepsTheFile(t *testing.T) {
	f := startJob(t, workspacetest.WithFlink(func(c *flinktest.Config) {
		c.Change = func(r *kgo.Record) bool { r.Partition = (r.Partition + 1) % workspacetest.Partitions; return true }
	}))
	f.initialize(f.setup())
	w := f.open()
	_, err := w.DryRun(t.Context())
	blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
	if !ok {
		t.Fatalf("got %v, want a finding about the moved keys", err)
	}
	if text := err.Error(); strings.Contains(text, "migration file") || strings.Contains(text, "yaml") {
		t.Errorf("the error tells a Go caller to edit YAML: %s", text)
	}
	var waivers []offsetmap.Acceptance
	for _, finding := range blocked.Findings {
		waivers = append(waivers, offsetmap.Acceptance{Check: finding.Check, Scope: finding.Scope, By: "李", Reason: "no: \"order\" # matters\nto consumers"})
	}
	before := f.text()
	if err := w.Waive(waivers[0], offsetmap.Acceptance{Check: "no/such-check"}); migration.ExitStatus(err) != 2 || f.text() != before {
		t.Fatalf("a wrong waiver gave %v, want a usage error and an unchanged file", err)
	}
	f.must(os.Chmod(f.path, 0o644))
	f.must(w.Waive(waivers...))
	if info, err := os.Stat(f.path); err != nil || info.Mode().Perm()&0o044 == 0 {
		t.Errorf("others can no longer read the file: %v, %v", info, err)
	}
	waived := f.text()
	f.must(f.open().Waive(waivers...))
	if f.text() != waived || !strings.Contains(waived, "# offsets are stored under this name") {
		t.Errorf("want each waiver once, and the comments kept:\n%s", f.text())
	}
	for _, w := range []*workspace.Workspace{w, f.open()} {
		draft, err := w.DryRun(t.Context())
		f.must(err)
		if diff := cmp.Diff(waivers, draft.Body.Acceptances); diff != "" {
			t.Errorf("the draft's waivers (-want +got):\n%s", diff)
		}
	}
}

func TestInitNamesFieldsAndWritesNothingForAWrongSetup(t *testing.T) {
	f := startJob(t)
	for want, change := range map[string]func(*workspace.Setup){
		"Setup.Job: missing":              func(s *workspace.Setup) { s.Job = "" },
		"Setup.Source.Bootstrap: missing": func(s *workspace.Setup) { s.Source.Bootstrap = nil },
		"Setup.Connect: want a URL":       func(s *workspace.Setup) { s.Connect = []string{"connect:8083"} },
		"Setup.Attest.By: missing":        func(s *workspace.Setup) { s.Attest.By = " " },
		"Setup.Attest.AutoRestartOff":     func(s *workspace.Setup) { s.Attest.AutoRestartOff = false },
		"Setup.Rename: the job does not":  func(s *workspace.Setup) { s.Rename = map[string]string{"pay": "pay_dr"} },
	} {
		setup := f.setup()
		change(&setup)
		_, err := workspace.Init(t.Context(), f.path, setup, workspace.Options{})
		if migration.ExitStatus(err) != 2 || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), " --") {
			t.Errorf("got %v, want a usage error with %q and no flag", err, want)
		}
	}
	if _, err := workspace.Open(f.path, workspace.Options{}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Open: %v, want fs.ErrNotExist", err)
	}
	f.initialize(f.setup())
	if _, err := workspace.Init(t.Context(), f.path, workspace.Setup{}, workspace.Options{}); !errors.Is(err, fs.ErrExist) {
		t.Errorf("a second Init: %v, want fs.ErrExist", err)
	}
}

func TestInitKeepsAConnectorConfigThatExists(t *testing.T) {
	f := startJob(t)
	f.initialize(f.setup())
	f.must(os.Remove(f.path)) // as after a crash between the two writes
	other := f.setup()
	other.Tasks = 17
	if _, err := workspace.Init(t.Context(), f.path, other, workspace.Options{}); err == nil || errors.Is(err, fs.ErrExist) || !strings.Contains(err.Error(), "connector.json exists") {
		t.Errorf("with another config: %v, want a refusal that a tool does not take for its own migration file", err)
	}
	f.initialize(f.setup())
}

func TestRollbackRefusesWrongOptionsBeforeItChangesAnything(t *testing.T) {
	f, w := initialized(t)
	if _, err := w.Rollback(t.Context(), workspace.RollbackOptions{}); !errors.Is(err, workspace.ErrNoPlan) {
		t.Errorf("before the cutover: %v, want ErrNoPlan", err)
	}
	f.cutover(w, workspace.CutoverOptions{})
	stopped := offsetmap.Attest(offsetmap.StoppedWithSavepoint, "ana", "the cutover stopped it")
	for want, o := range map[string]workspace.RollbackOptions{
		"set only one":         {Group: "g", Form: journal.FormSQL, FlinkStopped: stopped},
		"rollback/flink-end":   {Group: "g"},
		"unsupported failback": {Form: "java", FlinkStopped: stopped},
		"not from ftp:":        {NewSavepoint: "ftp://127.0.0.1/savepoint", FlinkStopped: stopped},
		"cannot be read":       {NewSavepoint: filepath.Join(t.TempDir(), "new"), From: t.TempDir(), FlinkStopped: stopped},
		"is not a savepoint":   {NewSavepoint: t.TempDir(), FlinkStopped: stopped},
	} {
		if _, err := w.Rollback(t.Context(), o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	f.must(f.CheckCopy(t.Context())) // the connector is still copying
}
