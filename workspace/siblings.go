package workspace

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/flink/jobgraph"
	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/sharedlock"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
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

const siblingFailed = "the restarted job also writes to the target of migration %s, which must be rolled back too: %w"

// openSiblings returns the migrations that were cut over together, including this one. It returns none if this one was alone.
func openSiblings(own *session.Session) (group []member, _ error) {
	set := Set{Dir: filepath.Dir(own.FileDir()), Options: optionsOf(own)}
	for _, name := range session.History(own.Dir).Sample.Copies[jobgraph.Siblings] {
		m := set.locate(name)
		if m.Value, m.Err = Open(m.Path, set.optionsOf(name)); m.Err != nil {
			return nil, fmt.Errorf(siblingFailed, name, m.Err)
		}
		group = append(group, m)
	}
	return group, nil
}

// undoSiblings rolls back all migrations that were cut over together, if this is one of them. They are
// stopped at the same time, because the job repeats what one has copied beyond another.
func (r *rollback) undoSiblings(ctx context.Context) (err error) {
	ctx = sharedlock.WithSharing(ctx)
	if r.group, err = openSiblings(r.s); err != nil {
		return refused(err)
	}
	undo := func(w *Workspace) (RollbackResult, error) {
		// Only the journal shows that a connector never ran. A plan that is missing may be lost.
		if past := w.history(); len(past.Entries) > 0 && past.LastOfPlan == nil {
			return RollbackResult{}, nil
		}
		s, plan, err := w.planned(ctx)
		sibling := rollback{RollbackOptions: r.RollbackOptions, s: s, plan: plan}
		if err == nil {
			err = sibling.undoPlan(ctx)
		}
		if err == nil && sibling.result.RolledBack.ResumePending {
			s.Warnf("a request to resume connector %s may still arrive: delete the connector before you start Flink", s.Connector.Name)
		}
		return sibling.result, err
	}
	for _, m := range r.group { // if one is refused, all connectors keep copying
		if err := r.checkSibling(ctx, m.Value); err != nil {
			return fmt.Errorf(siblingFailed, m.Name, err)
		}
	}
	for _, one := range each(r.group, len(r.group), undo) {
		if one.Err != nil {
			return fmt.Errorf("do not start Flink yet: "+siblingFailed, one.Name, one.Err)
		}
		r.siblings = append(r.siblings, one.Value.Offsets)
		if back := one.Value.RolledBack; back != nil {
			r.truncated = append(r.truncated, back.Truncated...)
		}
	}
	for i, offsets := range r.siblings {
		if err := r.saveJobOffsets(ctx, r.group[i].Value.session(), offsets); err != nil {
			return err
		}
	}
	return truncatedError(r.truncated)
}

// jobOffsets returns the offsets at which the job resumes so that no sibling's target misses a record.
func (r *rollback) jobOffsets() (lowest []migration.StartingOffset) {
	all := migration.FailbackOffsets{Siblings: r.siblings}
	if slices.Contains(r.siblings, nil) { // that connector's target may lack any record since the cutover
		all.ResumeAt = r.cutoverOffsets()
	}
	for _, p := range r.truncated {
		all.ResumeAt = append(all.ResumeAt, migration.StartingOffset{TopicPartition: p.TopicPartition, Next: p.End})
	}
	for _, p := range all.Positions() {
		lowest = append(lowest, migration.StartingOffset{TopicPartition: p.TopicPartition, Next: p.Next})
	}
	return lowest
}

// cutoverOffsets returns the offsets at which the siblings' copies began.
func (r *rollback) cutoverOffsets() (out []migration.StartingOffset) {
	first, _ := offsetmap.Next(0)
	for i, m := range r.group {
		plan, err := m.Value.Plan()
		if err != nil { // its rollback has shown that it has none
			continue
		}
		for _, row := range plan.Body.Rows {
			out = append(out, migration.StartingOffset{TopicPartition: row.TopicPartition, Next: row.Next})
		}
		for _, p := range cmp.Or(r.siblings[i], new(migration.FailbackOffsets)).Partitions {
			if p.Added {
				out = append(out, migration.StartingOffset{TopicPartition: p.TopicPartition, Next: first})
			}
		}
	}
	return out
}

// saveJobOffsets adds the job's offsets to those of a sibling, which may be nil, and to their file.
func (r *rollback) saveJobOffsets(ctx context.Context, s *session.Session, offsets *migration.FailbackOffsets) error {
	if offsets == nil || r.group == nil {
		return nil
	}
	offsets.ResumeAt = r.jobOffsets()
	text, err := offsets.Encode()
	if err != nil {
		return err
	}
	last := session.History(s.Dir).LastOfPlan
	if last == nil {
		return fmt.Errorf("the journal in %s does not show the rollback", s.Dir)
	}
	// The audit looks for the file's hash.
	e := journal.Entry{At: time.Now().UTC(), By: last.By, Connector: last.Connector, Act: history.OpJobOffsets, Phase: journal.PhaseDone, File: jsonfile.Sum(text)}
	if err := s.Journal().Append(ctx, e); err != nil {
		return err
	}
	return s.Save(statedir.Boundary, offsets)
}

// checkSibling returns the error with which the rollback of a sibling would be refused.
func (r *rollback) checkSibling(ctx context.Context, w *Workspace) error {
	if w.history().LastOfPlan == nil {
		return nil
	}
	s, plan, err := w.planned(ctx)
	if err != nil {
		return err
	}
	sibling := rollback{RollbackOptions: r.RollbackOptions, s: s}
	return s.Steps.CheckRollback(ctx, plan, migration.RollbackOptions{Acceptances: sibling.waiversOfStop()})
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
