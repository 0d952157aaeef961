package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/jobgraph"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file holds what the migrations of one job do together. They are called siblings.

// job identifies the migration's job. It is empty if the file names none. An id alone is not enough,
// because some application clusters give every job the same one.
func (w *Workspace) job() string {
	s := w.session()
	if s.Flink.Resource != "" {
		return s.Kube.Context + " " + s.Flink.Resource
	}
	return s.Flink.REST + cmp.Or(string(s.Job.ID), s.Job.Name)
}

// siblingsIn returns the other members that migrate the same job.
func (w *Workspace) siblingsIn(members []member) []member {
	return slices.DeleteFunc(slices.Clone(members), func(m member) bool {
		return m.Err != nil || m.Value.Dir() == w.Dir() || w.job() == "" || m.Value.job() != w.job()
	})
}

// join lets the checks of each migration of one job count the copies of the others. A migration's own
// checks look for its records on its target, so the job may be stopped only if all of them pass.
// join fails if two would write the same copy.
func join(ctx context.Context, group []member) error {
	if len(group) == 1 {
		return nil
	}
	copies, writers := map[string][]string{}, map[[3]string]string{}
	for _, m := range group {
		s := m.Value.session()
		s.Copies = copies
		copies[jobgraph.Siblings] = append(copies[jobgraph.Siblings], m.Name)
		target, err := preflight.ClusterID(ctx, s.TargetCluster.Options()...)
		// With this waiver, a migration passes its checks although no sink writes to its target.
		waivesSinks := slices.ContainsFunc(s.Accept, func(a offsetmap.Acceptance) bool {
			return a.Check == preflight.CheckNotReplaced && a.Scope == "sinks"
		})
		if waivesSinks || err != nil || s.ReadConnectorConfig(ctx, s.Migration) != nil { // its own checks report an error
			continue
		}
		for _, topic := range s.Topics {
			name, _ := preflight.TargetTopic(s.Config, topic) // config/replication-policy reports the error
			written := [3]string{topic, target, name}
			if other := writers[written]; other != "" {
				return hint.Blockedf("the migrations %s and %s both copy %s to topic %s of the same cluster: remove one, or correct its target",
					other, m.Name, topic, name)
			}
			writers[written] = m.Name
			copies[topic] = append(copies[topic], m.Name)
		}
	}
	return nil
}

// undoSiblings rolls back all migrations that were cut over together, if this is one of them. They are
// stopped at the same time, because the job repeats what one has copied beyond another.
func (r *rollback) undoSiblings(ctx context.Context) error {
	const why = "the restarted job also writes to the target of migration %s, which must be rolled back too: %w"
	own := r.s
	set := Set{filepath.Dir(own.FileDir()), Options{own.Logger, own.Tool, own.StepsWith, own.OpenKubernetes, own.SourceKafka, own.TargetKafka}}
	var group []member
	for _, name := range session.History(own.Dir).Sample.Copies[jobgraph.Siblings] {
		m := set.locate(name)
		if m.Value, m.Err = Open(m.Path, set.optionsOf(name)); m.Err != nil {
			return refused(fmt.Errorf(why, name, m.Err))
		}
		group = append(group, m)
	}
	for _, one := range each(group, len(group), func(w *Workspace) (*migration.FailbackOffsets, error) {
		s, plan, err := w.planned(ctx)
		sibling := rollback{s: s, plan: plan}
		if err == nil {
			err = sibling.undo(ctx)
		}
		return sibling.result.Offsets, err
	}) {
		if one.Err != nil && !errors.Is(one.Err, ErrNoPlan) {
			return fmt.Errorf("do not start Flink yet: "+why, one.Name, one.Err)
		}
		r.siblings = append(r.siblings, one.Value)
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
