package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// RestartMarkKind is the kind of a RestartMark file.
const RestartMarkKind = "RestartMark"

// A RestartMark records the state of a running migration before a planned restart of the
// workers. [Migration.AfterRestart] compares the later state with it.
type RestartMark struct {
	APIVersion string            `json:"apiVersion"`
	Kind       string            `json:"kind"`
	CreatedAt  offsetmap.Time    `json:"createdAt"`
	Plan       string            `json:"plan"` // digest
	Connector  string            `json:"connector"`
	Tasks      []MarkedTask      `json:"tasks"`      // sorted by id
	Partitions []MarkedPartition `json:"partitions"` // sorted
}

// A MarkedTask is a task and its worker at the time of a [RestartMark].
type MarkedTask struct {
	ID     int    `json:"id"`
	Worker string `json:"worker"` // worker_id: the host and port that it advertises
	// Member is the worker's member ID in the Connect group. It changes whenever the worker
	// process restarts. It is empty if the group cannot be read, or keeps rebalancing.
	Member string `json:"member"`
}

// A MarkedPartition is a partition's progress at the time of a [RestartMark].
type MarkedPartition struct {
	offsetmap.TopicPartition
	// Stored is Connect's offset M. A restarted task resumes after M or later. Stored is
	// null if Connect had no offset; the task then starts at C again.
	Stored   offsetmap.SourceOffset `json:"stored"`
	Copied   int64                  `json:"copied"`
	Repeated int64                  `json:"repeated"`        // duplicates before the mark
	Added    bool                   `json:"added,omitempty"` // the plan does not have the partition
	// End is the source offset up to which the partition was proven. It is zero in marks of earlier versions.
	End int64 `json:"end,omitempty"`
}

// A RestartProof is the part of a [Proof] that covers a restart of the workers.
type RestartProof struct {
	MarkedAt offsetmap.Time `json:"markedAt"`
	// Copied counts the records copied since the mark, and Repeated the duplicates since
	// the mark. For a partition that was compared by its latest values, Copied counts offsets.
	Copied   int64 `json:"copied"`
	Repeated int64 `json:"repeated"`
	// Allowed is the most duplicates that one restart can cause: the number of source
	// offsets from Connect's offset at the mark to the end of the proof.
	Allowed int64           `json:"allowed"`
	Tasks   []RestartedTask `json:"tasks"` // sorted by id
	// Open lists the conditions of the restart that were not proven.
	Open []string `json:"open"`
}

// RestartedTask is a task after a restart.
type RestartedTask struct {
	ID     int    `json:"id"`
	Before string `json:"before"` // worker_id at the mark; empty when there was no such task
	After  string `json:"after"`
	// Restarted is true if the task runs on another worker, or in a new process of the
	// same worker.
	Restarted bool `json:"restarted"`
}

// MarkRestart proves that the target has caught up, and records the state before a planned
// restart of the workers. It returns no mark if the proof does not succeed or a task is
// not RUNNING. The errors are those of [Migration.Watch].
func (m *Migration) MarkRestart(ctx context.Context, plan *offsetmap.Plan, o WatchOptions) (_ *RestartMark, _ *Proof, err error) {
	defer addPrefix(&err, "mark restart")
	o.Until = UntilCaughtUp()
	if o.Shard != (Shard{}) {
		return nil, nil, errors.New("a restart affects all shards: mark the whole plan")
	}
	_, _ = m.runningTasks(ctx, plan) // the duplicates of a rebalance belong before the mark; the second call reports errors
	p, err := m.Watch(ctx, plan, o)
	if err != nil {
		return nil, p, err
	}
	tasks, err := m.runningTasks(ctx, plan)
	if err != nil {
		return nil, p, err
	}
	stored, err := m.storedOffsets(ctx, plan)
	if err != nil {
		return nil, p, fmt.Errorf("%w: the stored offsets: %w", ErrNotKnown, err)
	}
	mark := &RestartMark{
		APIVersion: offsetmap.APIVersion, Kind: RestartMarkKind, CreatedAt: offsetmap.At(m.now()),
		Plan: plan.Digest, Connector: plan.Body.Connector.Name, Tasks: tasks,
	}
	for _, one := range p.Partitions {
		end, _ := one.End.Value()
		mark.Partitions = append(mark.Partitions, MarkedPartition{one.TopicPartition, stored[one.TopicPartition], one.Copied, one.Repeated, one.Added, end})
	}
	return mark, p, nil
}

// AfterRestart proves that copying resumed from Connect's offsets after the workers were
// restarted. It watches until the target has caught up. In addition to the usual proof,
// it requires that since [Migration.MarkRestart] recorded the state before the restart:
//
//   - every task has moved to another worker or a new process, and is RUNNING;
//   - records were copied;
//   - no stored offset was rewound;
//   - there are no more duplicates than one restart can cause.
//
// If a task changes its worker during the comparison, the comparison is repeated once, and
// [WatchOptions.Within] applies again. If a condition is not met, the error wraps
// [ErrNotProven], and [Proof.Restart] has the details. The other errors are those of
// [Migration.Watch].
func (m *Migration) AfterRestart(ctx context.Context, plan *offsetmap.Plan, mark *RestartMark, o WatchOptions) (*Proof, error) {
	return observedStep(ctx, m, "after-restart", plan, func(ctx context.Context) (*Proof, error) {
		o.Until = UntilCaughtUp()
		w, done := m.newWatcher(ctx, plan, o)
		defer done()
		p, err := w.afterRestart(ctx, mark)
		m.notifyProof(ctx, p)
		return p, w.record(ctx, p, err)
	})
}

func (w *watcher) afterRestart(ctx context.Context, mark *RestartMark) (p *Proof, err error) {
	defer addPrefix(&err, "after restart")
	m, plan := w.m, w.plan
	switch err := plan.Check(); {
	case err != nil:
		return nil, err
	case w.o.Shard != (Shard{}):
		return nil, errors.New("a restart affects all shards: watch the whole plan")
	}
	if err := mark.check(plan); err != nil {
		return nil, err
	}
	// A comparison proves nothing about a restart during or after it, so the tasks must be the same on both sides of it.
	var running error
	tasks, _ := m.runningTasks(ctx, plan) // whether the tasks are running is checked after the comparison
	for attempt := 1; ; attempt++ {
		before := tasks
		if p, err = w.prove(ctx); p == nil {
			return nil, err
		}
		if tasks, running = m.runningTasks(ctx, plan); running != nil || !history.IsSuccess(p.Outcome) || slices.Equal(before, tasks) {
			break
		}
		if attempt == 2 {
			running = errors.New("the tasks changed their workers during two comparisons: run the step again when the restart has ended")
			break
		}
	}
	lacks := mark.compareWith(p)
	if running != nil {
		lacks = append(lacks, running.Error())
	}
	lacks = append(lacks, mark.restarted(tasks, p.Restart)...)
	stored, unread := m.storedOffsets(ctx, plan)
	if unread != nil {
		lacks = append(lacks, "the stored offsets are not known: "+unread.Error())
	}
	for _, was := range mark.Partitions {
		if now := stored[was.TopicPartition]; unread == nil && isBelowPlanned(now, was.Stored) {
			lacks = append(lacks, fmt.Sprintf("%s: Connect stores offset %s, but stored %s at the last check before the restart", was.TopicPartition, now, was.Stored))
		}
	}
	p.Restart.Open = append(p.Restart.Open, lacks...)
	if len(lacks) > 0 && history.IsSuccess(p.Outcome) {
		p.Outcome = history.OutcomeRestartNotProven
		err = p.Err()
	}
	return p, err
}

// compareWith fills in p.Restart, and returns the conditions that are not met.
func (r *RestartMark) compareWith(p *Proof) (lacks []string) {
	out := &RestartProof{MarkedAt: r.CreatedAt, Tasks: []RestartedTask{}, Open: []string{}}
	p.Restart = out
	marked := make(map[offsetmap.TopicPartition]MarkedPartition, len(r.Partitions))
	for _, was := range r.Partitions {
		marked[was.TopicPartition] = was
	}
	for _, one := range p.Partitions {
		was := marked[one.TopicPartition] // zero for a partition that was added since the mark
		from := one.Next
		if !was.Stored.IsNone() {
			from = was.Stored.Next()
		}
		allowed, _ := one.End.Sub(from)
		allowed = max(0, allowed)
		copied, repeated := one.Copied-was.Copied, one.Repeated-was.Repeated
		if end, _ := one.End.Value(); one.byLatestValues() { // the number of keys does not show progress
			copied, repeated = max(0, copied), max(0, repeated)
			if was.End > 0 {
				copied = end - was.End
			}
		}
		out.Copied += copied
		out.Repeated += repeated
		out.Allowed += allowed
		if repeated > allowed {
			lacks = append(lacks, fmt.Sprintf("%s: %s since the last check before the restart (up to %d expected from one restart): "+
				"the task did not resume from Connect's offset, or was restarted more than once", one.TopicPartition, english.Count(repeated, "duplicate"), allowed))
		}
	}
	if out.Copied <= 0 {
		lacks = append(lacks, "no record was copied since the last check before the restart, so it is not proven that copying resumed: wait for new records on the source")
	}
	return lacks
}

// restarted fills the tasks, and returns those that are not shown to have been
// restarted.
func (r *RestartMark) restarted(now []MarkedTask, out *RestartProof) (lacks []string) {
	for _, t := range now {
		var was MarkedTask // zero if the task did not run at the mark
		i := slices.IndexFunc(r.Tasks, func(marked MarkedTask) bool { return marked.ID == t.ID })
		if i >= 0 {
			was = r.Tasks[i]
		}
		one := RestartedTask{ID: t.ID, Before: was.Worker, After: t.Worker}
		switch {
		case i < 0 || was.Worker != t.Worker:
			one.Restarted = true
		case was.Member == "" || t.Member == "":
			lacks = append(lacks, fmt.Sprintf("task %d still runs on worker %s, and it is unknown whether that worker restarted, "+
				"because the worker group cannot be read or did not stop rebalancing", t.ID, t.Worker))
		case was.Member == t.Member:
			lacks = append(lacks, fmt.Sprintf("task %d still runs on worker %s, in the same process as at the last check before the restart", t.ID, t.Worker))
		default:
			one.Restarted = true
		}
		out.Tasks = append(out.Tasks, one)
	}
	return lacks
}

// runningTasks returns the tasks and their workers. All tasks must be RUNNING.
//
// A restart of the workers causes several rebalances, during which tasks are unassigned and the
// brokers show no addresses. A killed worker also stays in the group until its session times
// out. runningTasks waits for these states to pass, for at most the start timeout.
func (m *Migration) runningTasks(ctx context.Context, plan *offsetmap.Plan) (tasks []MarkedTask, err error) {
	err = m.poll(ctx, 200*time.Millisecond, m.startWait, func() (bool, error) {
		var rebalancing bool
		tasks, rebalancing, err = m.readMarkedTasks(ctx, plan)
		return !rebalancing, err
	})
	return tasks, err
}

// readMarkedTasks reads the tasks and their workers once.
func (m *Migration) readMarkedTasks(ctx context.Context, plan *offsetmap.Plan) (tasks []MarkedTask, rebalancing bool, err error) {
	status, err := m.connectorStatus(ctx)
	if err != nil {
		return nil, false, fmt.Errorf("%w: the status of connector %s: %w", ErrNotKnown, m.connector, err)
	}
	if !allRunning(status) {
		rebalancing = status.Connector.State == connectrest.StateUnassigned
		for _, t := range status.Tasks {
			rebalancing = rebalancing || t.State == connectrest.StateUnassigned
		}
		return nil, rebalancing, fmt.Errorf("%w: connector %s is %s, and not all of its %d tasks are RUNNING",
			ErrNotProven, m.connector, status.Connector.State, len(status.Tasks))
	}
	members, readable := m.members(ctx, plan, status)
	for _, t := range status.Tasks {
		tasks = append(tasks, MarkedTask{ID: t.ID, Worker: t.WorkerID, Member: members[t.WorkerID]})
		notYetMember := readable && members[t.WorkerID] == ""
		rebalancing = rebalancing || notYetMember
	}
	slices.SortFunc(tasks, func(a, b MarkedTask) int { return a.ID - b.ID })
	return tasks, rebalancing, nil
}

// members returns the workers' member IDs by advertised address, and whether the group
// can be read, now or after its rebalance.
func (m *Migration) members(ctx context.Context, plan *offsetmap.Plan, status connectrest.Status) (map[string]string, bool) {
	admin := m.target.Admin
	switch plan.Body.Worker.ClusterID {
	case plan.Body.Target.ID:
	case plan.Body.Source.ID:
		admin = m.source.Admin
	default:
		return nil, false
	}
	group, err := preflight.FindConnectGroup(ctx, admin, workerAddresses(status)...)
	if err != nil {
		m.log.DebugContext(ctx, "the worker group cannot be read", "connector", m.connector, "error", err)
		return nil, group.ID != ""
	}
	return group.MemberIDs(), true
}

// check checks that the mark is for the plan, and has its partitions.
func (r *RestartMark) check(plan *offsetmap.Plan) error {
	if err := checkMadeFor(plan, "the state recorded before the restart", r.Plan, r.Connector); err != nil {
		return fmt.Errorf("%w: %w", ErrDrift, err)
	}
	planned := collect.Without(r.Partitions, func(p MarkedPartition) bool { return p.Added })
	if !slices.EqualFunc(planned, plan.Body.Rows, func(a MarkedPartition, b offsetmap.Row) bool { return a.TopicPartition == b.TopicPartition }) {
		return fmt.Errorf("%w: the state recorded before the restart does not have the plan's partitions", ErrDrift)
	}
	for _, p := range r.Partitions {
		if p.Copied < 0 || p.Repeated < 0 {
			return fmt.Errorf("the mark: %s: a count is below zero", p.TopicPartition)
		}
	}
	return nil
}

// Encode returns the mark as JSON, in the format of a mark file.
func (r *RestartMark) Encode() ([]byte, error) { return jsonfile.Encode(r) }

// ReadRestartMark reads a [RestartMark] file. Unknown or missing fields are an error.
func ReadRestartMark(path string) (*RestartMark, error) {
	return readDocument(path, RestartMarkKind, func(text []byte) (*RestartMark, error) {
		r := new(RestartMark)
		return r, offsetmap.DecodeKind(text, RestartMarkKind, r)
	})
}

// storedOffsetsTimeout limits a request for Connect's offsets.
const storedOffsetsTimeout = 10 * time.Second

// anyOffsets makes AwaitOffsets return its first read.
func anyOffsets([]connectrest.Offset) error { return nil }

// storedOffsets returns the current Connect offsets of the plan's connector.
func (m *Migration) storedOffsets(ctx context.Context, plan *offsetmap.Plan) (history.Offsets, error) {
	all, err := m.connect.AwaitOffsets(ctx, m.connector, anyOffsets, storedOffsetsTimeout)
	if err != nil {
		return nil, err
	}
	stored, err := mirrorOffsets(plan.Body.Connector.SourceAlias, all)
	return stored.Offsets, err
}
