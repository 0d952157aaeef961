package workspace_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// firstTaskID is the transactional id of the first task in [onExactlyOnceWorkers].
const firstTaskID = "connect-copy-0"

// onExactlyOnceWorkers describes a job that is not exactly-once, so nothing in its connector's config shows the transactions.
func onExactlyOnceWorkers(t *testing.T) (*fixture, *workspace.Workspace) {
	t.Helper()
	f := startJob(t, workspacetest.WithWorker(connecttest.WithExactlyOnce()))
	setup := f.setup()
	setup.Connector = "copy"
	f.initialize(setup)
	return f, f.open()
}

func TestRollback_FencesTheTaskOfAFrozenWorker(t *testing.T) {
	f, w := onExactlyOnceWorkers(t)
	f.StartLoad()
	f.cutover(w, workspace.CutoverOptions{})
	f.StopLoad()
	f.must(f.CheckCopy(t.Context()))

	// The frozen task has written the source's new records, but has not committed them.
	frozen, err := kgo.NewClient(kgo.SeedBrokers(f.Target...), kgo.TransactionalID(firstTaskID), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	f.must(err)
	defer frozen.Close()
	for partition := range int32(workspacetest.Partitions) {
		f.Worker.Inject(connecttest.SilencePartition{Topic: workspacetest.Topic, Partition: partition})
	}
	f.must(f.Produce(t.Context(), 1))
	f.must(frozen.BeginTransaction())
	for partition := range int32(workspacetest.Partitions) {
		f.must(frozen.ProduceSync(t.Context(), &kgo.Record{Topic: workspacetest.Topic, Partition: partition}).FirstErr())
	}
	status, err := w.Status(t.Context())
	f.must(err)
	if status.LagSeconds == nil || *status.LagSeconds == 0 || status.LagIsUpperBound {
		t.Errorf("the status is %+v, want an exact lag above 0, because uncommitted records are not copies", status)
	}

	f.rollBack(w)
	if err := frozen.EndTransaction(t.Context(), kgo.TryCommit); err == nil {
		t.Error("the frozen task has committed after the rollback, want it fenced")
	}
}

func (f *fixture) denyFirstTask() {
	f.TargetCluster.ControlKey(kmsg.InitProducerID.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		f.TargetCluster.KeepControl()
		request := r.(*kmsg.InitProducerIDRequest)
		refusal := request.ResponseKind().(*kmsg.InitProducerIDResponse)
		refusal.ErrorCode = kerr.TransactionalIDAuthorizationFailed.Code
		return refusal, nil, request.TransactionalID != nil && *request.TransactionalID == firstTaskID
	})
}

func TestRollback_NeedsAWaiverIfItCannotFence(t *testing.T) {
	f, w := onExactlyOnceWorkers(t)
	f.StartLoad()
	f.cutover(w, workspace.CutoverOptions{})
	f.StopLoad()
	f.denyFirstTask()
	if _, err := w.Rollback(t.Context(), workspace.RollbackOptions{}); err == nil || !strings.Contains(err.Error(), "rollback/not-fenced") {
		t.Fatalf("the error is %v, want rollback/not-fenced", err)
	}
	f.must(w.Waive(offsetmap.Acceptance{Check: "rollback/not-fenced", Scope: "copy", By: "li", Reason: "every worker answers"}))
	f.rollBack(w)
}

func TestCutover_KeepsTheJobIfTheWorkersCannotRunATransaction(t *testing.T) {
	f, w := onExactlyOnceWorkers(t)
	f.denyFirstTask()
	draft, err := w.DryRun(t.Context())
	f.must(err)
	_, err = w.Cutover(t.Context(), workspace.CutoverOptions{Approval: migration.Approval{Digest: draft.Digest, By: "ana"}})
	if err == nil || !strings.Contains(err.Error(), "the job keeps running") || !strings.Contains(err.Error(), "GROUP-copy-") {
		t.Fatalf("the error is %v, want one before the stop that names the transactional ids", err)
	}
	f.must(f.Produce(t.Context(), 1))
	f.must(f.CheckCopy(t.Context()))
}

// onWorkersOfTheSource describes a job for exactly-once workers that cannot delete an offset.
func onWorkersOfTheSource(t *testing.T) (*fixture, workspace.Setup) {
	t.Helper()
	f := startJob(t)
	worker, err := connecttest.NewWorker(t.Context(), f.Source, connecttest.WithExactlyOnce())
	f.must(err)
	t.Cleanup(worker.Close)
	f.Connect = worker.URL
	setup := f.setup()
	setup.WorkersOnSource = true
	f.initialize(setup)
	return f, setup
}

func TestRollback_BeforeTheStartLeavesOffsetsThatTheWorkersCannotDelete(t *testing.T) {
	f, _ := onWorkersOfTheSource(t)
	w := f.open()
	applied, err := w.Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageApplied})
	f.must(err)
	_, err = w.Rollback(t.Context(), workspace.RollbackOptions{})
	f.must(err)

	f.must(f.JobManager.Restore(t.Context(), applied.Plan.Body.Savepoint.Location))
	f.must(f.Produce(t.Context(), 5))
	f.must(f.CheckCopy(t.Context()))
	f.StartLoad()
	f.cutover(w, workspace.CutoverOptions{})
	f.StopLoad()
	f.must(f.CheckCopy(t.Context()))
}
