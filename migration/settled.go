package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A stopped connector has settled when none of its tasks can commit an offset any more. Only
// waiting shows that, so the step that has waited records it in the journal for the later steps.

func (m *Migration) awaitLateCommits(ctx context.Context) error {
	return m.wait(ctx, "late offset commits from stopped tasks (the flush timeout plus one second)", m.flushTimeout+time.Second)
}

// fence fences the stopped tasks. If that fails, the rollback of a started connector needs a waiver, because the old job
// would copy the records again that such a task still commits.
func (r *reconciler) fence(ctx context.Context) error {
	m := r.m
	if r.goal != engine.Rollback || valueOf(r.seen.History).StartEnds == nil {
		service.FenceOrWarn(ctx, m.connect, m.connector, m.log)
		return nil
	}
	err := service.Fence(ctx, m.connect, m.connector)
	if err == nil || ctx.Err() != nil {
		return err
	}
	failure := waivable(checkid.RollbackNotFenced, m.connector, "the connector is STOPPED, but the workers could not fence its tasks, so a frozen worker could still commit records: %v", err)
	r.unfenced = slices.DeleteFunc(offsetmap.Accept([]offsetmap.Finding{failure}, r.wave.acceptances), func(f offsetmap.Finding) bool { return f.Check != failure.Check })
	return preflight.Blocked(r.unfenced)
}

// settleBeforeStop waits while Flink still runs, if the connector may have run and the journal
// does not show that it has settled. Otherwise that wait would be part of the pause. If the
// connector does not settle, nothing is recorded, and the checks or the apply step deal with it.
func (m *Migration) settleBeforeStop(ctx context.Context, draft offsetmap.Body, connect Connect) error {
	o := &observer{m: m, plan: &offsetmap.Plan{Body: draft}, goal: engine.Apply, prior: priorReads{connect: connect}}
	idle := func(seen engine.Observed) (history.Offsets, bool) {
		_, exists := seen.Connector.Get()
		stored, read := seen.Stored.Get()
		return stored.Offsets, exists && read && !o.sawTasks
	}
	first := o.observe(ctx)
	before, ok := idle(first)
	active, tracked := first.Active.Get()
	if neverRan := tracked && len(active)+len(before) == 0; !ok || neverRan || first.Settled {
		return nil
	}
	if err := m.awaitLateCommits(ctx); err != nil {
		return err
	}
	second := o.observe(ctx)
	if after, ok := idle(second); !ok || !maps.Equal(before, after) {
		return nil
	}
	return m.record(ctx, journal.Entry{Act: journal.OpSettle, Settled: settledAt(before, second.Active)}, nil)
}

// settledAt returns the journal's record of a settled connector with the given offsets.
func settledAt(offsets history.Offsets, active offsetmap.Fact[[]string]) *journal.Settled {
	return &journal.Settled{Offsets: engine.DigestByTopic(offsets), ActiveTopics: slices.Sorted(slices.Values(valueOf(active)))}
}

// stillSettled reports whether the journal records the connector as settled, with the offsets
// and active topics that it has now.
func stillSettled(past *history.View, offsets history.Offsets, active offsetmap.Fact[[]string]) bool {
	recorded := past.Settled()
	if len(recorded) == 0 || active.Err() != nil {
		return false
	}
	now := settledAt(offsets, active)
	return slices.ContainsFunc(recorded, func(was journal.Settled) bool {
		isNew := func(topic string) bool { return !slices.Contains(was.ActiveTopics, topic) }
		return maps.Equal(was.Offsets, now.Offsets) && !slices.ContainsFunc(now.ActiveTopics, isNew)
	})
}

// settledEarlier reports whether the journal makes the wait for late commits unnecessary.
func (o *observer) settledEarlier(past *history.View, seen engine.Observed) bool {
	c, exists := seen.Connector.Get()
	if exists && !c.IsIdle() {
		o.sawTasks = true
	}
	stored, read := seen.Stored.Get()
	measured, known := seen.Measured.Get()
	if !exists || !read || !known || o.sawTasks || o.goal == engine.Rollback { // a rollback stops the connector itself
		return false
	}
	// For these goals the wait also reveals another writer, such as a restarted Flink job. It is
	// needed if Flink was given offsets, or if the target has changed since the connector stopped.
	if o.goal.IsFailback() || o.goal == engine.Continue {
		h := valueOf(seen.History)
		if h.ReturnedToFlink {
			return false
		}
		for tp, end := range fixedEnds(o.plan, measured) {
			if end.IsNone() || end != h.Progress[tp].TargetEnd {
				return false
			}
		}
	}
	return stillSettled(past, stored.Offsets, seen.Active)
}

// ownRuns returns what the journal explains about the connector's offsets and active topics.
// If the journal was lost after a rollback, the state topic takes its place.
func (m *Migration) ownRuns(ctx context.Context, past *history.View, f preflight.Facts) (preflight.OwnRuns, error) {
	connector := valueOf(f.Connector)
	stored, _ := mirrorOffsets(connector.Config["source.cluster.alias"], valueOf(f.Stored)) // the check offsets/unknown reports a failure
	digests := engine.DigestByTopic(stored.Offsets)
	own := preflight.OwnRuns{Offsets: past.OwnOffsets(digests), ActiveTopics: past.OwnActiveTopics()}
	if past.LastResume != nil || len(own.Offsets) == len(digests) || !m.hasStateTopic() {
		return own, nil
	}
	c, done := m.inService(nil, past)
	defer done()
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	record, err := c.ReadRecord(ctx)
	if err != nil && !errors.Is(err, statetopic.ErrDenied) {
		return own, fmt.Errorf("find out whether a rollback explains the connector's offsets: %w", err)
	}
	if record.Phase != statetopic.Returned && record.Phase != statetopic.Cutover {
		return own, nil
	}
	for topic, digest := range collect.InOrder(digests) {
		if digest == digestOfEnds(record, topic) {
			own.Offsets = append(own.Offsets, topic)
			own.ActiveTopics = append(own.ActiveTopics, record.Topics[topic].Target)
		}
	}
	return own, nil
}
