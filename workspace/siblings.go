package workspace

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/jobgraph"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/sharedlock"
	"github.com/flinkmm2/flinkmm2/internal/yarn"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file holds what the migrations of one job do together. They are called siblings.

// job identifies the migration's job. A file that names none has a job of its own. An id alone is not enough,
// because some application clusters give every job the same one.
func (w *Workspace) job() string {
	s := w.session()
	if s.Flink.Resource != "" {
		return s.Kube.Context + " " + s.Flink.Resource
	}
	return cmp.Or(yarn.Identity(s.Flink.REST)+cmp.Or(string(s.Job.ID), s.Job.Name), s.Dir)
}

// join lets the checks of each migration of one job count the copies of the others. A migration's own
// checks look for its records on its target, so the job may be stopped only if all of them pass,
// and if checkTargets finds their targets distinct.
func join(ctx context.Context, group []member) {
	if len(group) == 1 {
		return
	}
	copies := map[string][]string{}
	for _, m := range group {
		s := m.Value.session()
		s.Copies = copies
		copies[jobgraph.Siblings] = append(copies[jobgraph.Siblings], m.Name)
		// With this waiver, a migration passes its checks although no sink writes to its target.
		waivesSinks := slices.ContainsFunc(s.Accept, func(a offsetmap.Acceptance) bool {
			return a.Check == preflight.CheckNotReplaced && a.Scope == "sinks"
		})
		if waivesSinks || s.ReadConnectorConfig(ctx, s.Migration) != nil { // its own checks report an error
			continue
		}
		for _, topic := range s.Topics {
			copies[topic] = append(copies[topic], m.Name)
		}
	}
}

// undoSiblings rolls back all migrations that were cut over together, if this is one of them. They are
// stopped at the same time, because the job repeats what one has copied beyond another.
func (r *rollback) undoSiblings(ctx context.Context) error {
	const why = "the restarted job also writes to the target of migration %s, which must be rolled back too: %w"
	ctx = sharedlock.WithSharing(ctx)
	own := r.s
	set := Set{Dir: filepath.Dir(own.FileDir()), Options: optionsOf(own)}
	for _, name := range session.History(own.Dir).Sample.Copies[jobgraph.Siblings] {
		m := set.locate(name)
		if m.Value, m.Err = Open(m.Path, set.optionsOf(name)); m.Err != nil {
			return refused(fmt.Errorf(why, name, m.Err))
		}
		r.group = append(r.group, m)
	}
	undo := func(w *Workspace) (*migration.FailbackOffsets, error) {
		// Only the journal shows that a connector never ran. A plan that is missing may be lost.
		if past := w.history(); len(past.Entries) > 0 && past.LastOfPlan == nil {
			return nil, nil //nolint:nilnil // there are no offsets
		}
		s, plan, err := w.planned(ctx)
		sibling := rollback{RollbackOptions: r.RollbackOptions, s: s, plan: plan}
		if err == nil {
			err = sibling.undo(ctx)
		}
		if err == nil && sibling.result.RolledBack.ResumePending {
			s.Warnf("a request to resume connector %s may still arrive: delete the connector before you start Flink", s.Connector.Name)
		}
		return sibling.result.Offsets, err
	}
	// A rollback that will be refused comes first, so that the other connectors keep copying.
	for _, one := range each(collect.Without(r.group, func(m member) bool { return r.passesProofCheck(ctx, m) }), 1, undo) {
		if one.Err != nil {
			return fmt.Errorf(why, one.Name, one.Err)
		}
	}
	for _, one := range each(r.group, len(r.group), undo) {
		if one.Err != nil {
			return fmt.Errorf("do not start Flink yet: "+why, one.Name, one.Err)
		}
		r.siblings = append(r.siblings, one.Value)
	}
	return nil
}

// passesProofCheck compares the unverified records of a sibling, and reports whether nothing is missing, or its rollback waives that.
func (r *rollback) passesProofCheck(ctx context.Context, m member) bool {
	sibling := rollback{RollbackOptions: r.RollbackOptions, s: m.Value.session()}
	waives := func(check string) bool {
		return slices.ContainsFunc(sibling.waiversOfStop(), func(a offsetmap.Acceptance) bool { return a.Check == check })
	}
	if !m.Value.history().Progress.Started {
		return true
	}
	if waives(checkid.RollbackUnverified) {
		status, _ := m.Value.Status(ctx)
		return waives(checkid.RollbackProofFailed) || status == nil || status.Failure != migration.FailureProof
	}
	s, plan, err := m.Value.planned(ctx)
	if err != nil {
		return false
	}
	choices, err := s.Steps.RollbackChoices(ctx, plan, migration.ChoicesOptions{Tail: migration.TailBounds{Records: 1}}) // only its findings matter
	return err == nil && !slices.ContainsFunc(choices.Findings, func(f offsetmap.Finding) bool {
		return f.Check == checkid.RollbackUnverified || f.Check == checkid.RollbackProofFailed && !waives(f.Check)
	})
}

// shareFailback copies the journal's record that the job was returned to Flink to the journals of the
// siblings. They would otherwise say that nothing is copying, and allow a new plan from the old savepoint.
func (r *rollback) shareFailback(ctx context.Context) error {
	sent := session.History(r.s.Dir).SentFailbacks(r.plan.Digest)
	for _, m := range r.group {
		past := m.Value.history()
		isRecorded := past.ReturnedSinceStop() && past.IdleSince.IsZero()
		if sent == nil || past.LastOfPlan == nil || isRecorded {
			continue
		}
		e := *sent[len(sent)-1]
		e.Plan = past.LastOfPlan.Plan
		e.Connector = past.LastOfPlan.Connector
		e.At = time.Now().UTC()
		for _, phase := range []journal.Phase{journal.PhaseBegin, journal.PhaseDone} {
			e.Phase = phase
			if err := m.Value.session().Journal().Append(ctx, e); err != nil {
				return err
			}
		}
		// An update without a difference passes the journal's news to the state topic, so that no directory can cancel the rollback.
		if _, err := m.Value.Update(ctx, migration.Approval{By: e.By}); err != nil {
			r.s.Warnf("the state topic does not show that migration %s was returned to Flink: %v", m.Name, err)
		}
		m.Value.Close()
	}
	return nil
}

// findLowestOffsets is findOffsets for the whole job, which must not skip a record that any target lacks.
func (r *rollback) findLowestOffsets(ctx context.Context, missing string) error {
	if err := r.undoSiblings(ctx); err != nil {
		return err
	}
	if slices.Contains(r.siblings, nil) {
		return hint.Next(hint.Blockedf("the job's migrations are rolled back, and %s: one of their connectors never ran, "+
			"so start Flink from its final savepoint, which duplicates what the others have copied: %s", missing, session.PlannedSavepoint(r.plan)),
			"{run:rollback --form old-savepoint}")
	}
	if err := r.findOffsets(ctx, missing); err != nil {
		return err
	}
	r.result.Offsets.Siblings = r.siblings
	for _, sibling := range r.siblings {
		var ahead int64
		for _, lowest := range r.result.Offsets.Positions() {
			n, _ := sibling.Next(lowest.TopicPartition).Sub(lowest.Next) // 0 if it does not copy the partition
			ahead += n
		}
		r.s.Warnf("connector %s is STOPPED. The job resumes at the lowest offsets of its connectors, and repeats the last %d offsets that this one has copied",
			sibling.Connector, ahead)
	}
	return nil
}
