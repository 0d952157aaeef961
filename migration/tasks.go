package migration

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/update"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file finds out whether the connector's tasks run, and why a partition is not being copied.

// warnAfter is how long a task or a partition may be late before the log says so.
const warnAfter = 5 * time.Second

// ConfirmCopying checks that the connector has replaced the job of a started plan now: the connector
// and all its tasks are RUNNING, and Flink does not run the job again. A proof covers only the records up
// to its end offsets, so a cutover is done only if this succeeds after the proof. [Migration.Cutover]
// calls it itself.
//
// The error wraps [ErrDisrupted] if the job runs again, or if the connector was deleted, stopped or paused.
// It wraps [ErrProofFailed] if the target is known to lack records.
// It wraps [ErrNoProgress] if a task has failed, or is not running within [WithStartTimeout].
func (m *Migration) ConfirmCopying(ctx context.Context, plan *offsetmap.Plan) error {
	if plan == nil {
		return plan.Check()
	}
	past := m.readJournal(ctx)
	c, done := m.inService(plan, past)
	defer done()
	if now, err := m.ask(ctx, past, c, judge.Health); err == nil { // otherwise the tasks decide
		// A proof reports another producer itself.
		found := slices.DeleteFunc(disruptionsOf(now.Problems), func(d Disruption) bool { return d.Cause == CauseOtherWriter })
		if now.Problems.Has(judge.Damaged) {
			return m.statusOf(now, plan).Err()
		}
		if len(found) > 0 {
			return found.Err()
		}
	}
	_, err := m.awaitRunning(ctx)
	return err
}

// awaitRunning waits until the connector and all its tasks are RUNNING.
func (m *Migration) awaitRunning(ctx context.Context) (connectrest.Status, error) {
	var tasks taskHealth
	began, logged := m.now(), false
	err := m.poll(ctx, 200*time.Millisecond, m.startWait, func() (_ bool, err error) {
		switch tasks, err = m.readTasks(ctx); {
		case err != nil, tasks.problem == "":
			return err == nil, err
		case tasks.failed:
			return true, fmt.Errorf("%w: %s", ErrNoProgress, tasks.problem)
		case !logged && m.now().Sub(began) >= warnAfter: // no warning, because tasks start slowly on a busy worker
			logged = true
			m.log.InfoContext(ctx, LogWait, "for", "the connector's tasks to start", "duration", m.startWait-warnAfter, "limit", true)
		}
		return false, fmt.Errorf("%w: after %s, %s", ErrNoProgress, m.startWait, tasks.problem)
	})
	return tasks.status, err
}

// restartIfFailed restarts what has failed, or a connector without tasks. It is an update, so it refuses if
// the old job runs again, or if the connector would skip records.
func (m *Migration) restartIfFailed(ctx context.Context, plan *offsetmap.Plan, by string) error {
	c, done := m.inService(plan, m.readJournal(ctx))
	defer done()
	if now, _ := c.Read(ctx); now == nil || !now.NeedsRestart() { // the start reports a server that cannot be read
		return nil
	}
	_, err := m.update(ctx, plan, update.Request{OnlyRestart: true, By: by, Approve: func(string) error { return nil }}, nil)
	return err
}

// taskHealth says whether the connector and its tasks run.
type taskHealth struct {
	status  connectrest.Status
	problem string // empty if all are RUNNING
	failed  bool   // the problem lasts until a person restarts the task
}

// readTasks compares the status with the configured tasks, because a task that has never started
// has no status.
func (m *Migration) readTasks(ctx context.Context) (taskHealth, error) {
	status, err := m.connectorStatus(ctx)
	h := taskHealth{status: status}
	if err != nil {
		return h, err
	}
	if h.problem = m.failure(ctx, status); h.problem != "" {
		h.failed = true
		return h, nil
	}
	if status.Connector.State != connectrest.StateRunning {
		h.problem = fmt.Sprintf("connector %s is %s with %s", m.connector, status.Connector.State, english.Count(len(status.Tasks), "task"))
		return h, nil
	}
	info, err := m.connectorInfo(ctx)
	if err != nil {
		return h, err
	}
	h.problem = service.TaskProblem(m.connector, status, len(info.Tasks))
	return h, nil
}

// explainStall says why partitions with waiting records have no copy. othersCopy says whether any other
// partition has one.
func (m *Migration) explainStall(ctx context.Context, plan *offsetmap.Plan, othersCopy bool) string {
	tasks, err := m.readTasks(ctx)
	if err != nil {
		return fmt.Sprintf("the status of connector %s could not be read: %v", m.connector, err)
	}
	if tasks.problem != "" {
		return tasks.problem
	}
	if missing := m.missingOnTarget(ctx, plan); len(missing) > 0 {
		return strings.Join(missing, "\n  ")
	}
	running := fmt.Sprintf("connector %s and its tasks are RUNNING", m.connector)
	if othersCopy {
		return running + ", and other partitions are being copied, so the worker reaches both clusters. " +
			"Check that the stalled partitions have a leader and enough in-sync replicas, and that their topics have their ACLs. Search the worker's log for their names"
	}
	const searchLog = "the worker's log for authentication, authorization or TLS warnings (check the security settings of both clusters, and the topic ACLs)"
	if m.quotas(ctx).MayThrottle() {
		return running + ", so a quota may hold them back. Check consumer_byte_rate of the connector's user on the source, and producer_byte_rate on the target. " +
			"If neither is too low, search " + searchLog
	}
	return running + ", but Connect also reports RUNNING when the worker cannot read the source or write to the target. Search " + searchLog
}

// missingOnTarget describes the target topics that lack a partition of the plan. A record for such a
// partition stalls every partition of its task.
func (m *Migration) missingOnTarget(ctx context.Context, plan *offsetmap.Plan) (texts []string) {
	target, err := kafkaread.Topics(ctx, m.target.Admin)
	info, errInfo := m.connectorInfo(ctx)
	if err != nil || errInfo != nil {
		return nil
	}
	last := map[string]offsetmap.Row{} // the rows are sorted
	for _, r := range plan.Body.Rows {
		last[r.Topic] = r
	}
	for topic, r := range collect.InOrder(last) {
		wanted, has := int(r.Partition)+1, len(target.Topics[r.TargetTopic].Partitions)
		if has >= wanted {
			continue
		}
		text := preflight.MissingPartitions(info.Config, topic, wanted, has)
		if text == "" {
			acl, flag := "Alter", "--alter"
			if has == 0 {
				acl, flag = "Create", "--create"
			}
			text = fmt.Sprintf("topic %s on the target has %d of %s, and a record for a missing partition stalls its task. "+
				"MirrorMaker 2 needs the %s ACL on the topic to add them. Run `kafka-topics.sh --bootstrap-server <TARGET> %s --topic %s --partitions %d`",
				r.TargetTopic, has, english.Count(wanted, "partition"), acl, flag, r.TargetTopic, wanted)
		}
		texts = append(texts, text)
	}
	return texts
}
