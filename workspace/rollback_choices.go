package workspace

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// RollbackChoices is [migration.Migration.RollbackChoices] for the whole job. If a [Set] has cut several migrations of
// the job over together, it has their lowest offsets, and counts the duplicates and losses on all their targets.
func (w *Workspace) RollbackChoices(ctx context.Context) (*migration.RollbackChoices, error) {
	ask := func(w *Workspace) (*migration.RollbackChoices, error) {
		s, plan, err := w.planned(ctx)
		if err != nil {
			return nil, err
		}
		return s.Steps.RollbackChoices(ctx, plan, migration.ChoicesOptions{})
	}
	group, err := openSiblings(w.session())
	if err != nil {
		return nil, err
	}
	job, err := ask(w)
	if err != nil {
		return nil, err
	}
	all := []*migration.RollbackChoices{job}
	others := collect.Without(group, func(m member) bool { return m.Value.history().Plan(job.Digest).Planned })
	for _, other := range each(others, 1, func(w *Workspace) (*migration.RollbackChoices, error) {
		if past := w.history(); len(past.Entries) > 0 && !past.ResumedSinceStop() {
			return choicesWithoutStart(job.Forms, w.session().Connector.Name), nil
		}
		return ask(w)
	}) {
		if other.Err != nil {
			return nil, fmt.Errorf(siblingFailed, other.Name, other.Err)
		}
		all = append(all, other.Value)
		job.Siblings = append(job.Siblings, other.Name)
	}
	for _, other := range all[1:] {
		addChoices(job, other)
	}
	var ahead int64
	job.Partitions, ahead = lowestChoices(all)
	for i, f := range job.Forms {
		if f.Form != journal.FormOldSavepoint {
			job.Forms[i].Repeated += ahead
		}
	}
	return job, nil
}

// choicesWithoutStart returns the choices of a connector that never ran, whose target needs the final savepoint.
func choicesWithoutStart(forms []migration.FormChoice, connector string) *migration.RollbackChoices {
	var out migration.RollbackChoices
	for _, f := range forms {
		isOld := f.Form == journal.FormOldSavepoint
		out.Forms = append(out.Forms, migration.FormChoice{Form: f.Form, Possible: isOld, Certain: isOld, Why: "connector " + connector + " of the same job never ran"})
	}
	return &out
}

// addChoices adds the costs and the findings of another migration to those of the job.
func addChoices(job, other *migration.RollbackChoices) {
	job.Unverified = cmp.Or(job.Unverified, other.Unverified)
	job.Repairable = (job.Repairable || other.Repairable) && !hasLastingGap(job) && !hasLastingGap(other)
	job.Findings = append(job.Findings, other.Findings...)
	slices.SortStableFunc(job.Findings, offsetmap.Finding.Compare)
	for i, f := range other.Forms {
		sum := &job.Forms[i]
		sum.Repeated += f.Repeated
		sum.Lost += f.Lost
		sum.Certain = sum.Certain && f.Certain
		if !f.Possible {
			sum.Possible = false
			sum.Why = f.Why
		}
	}
}

// hasLastingGap reports whether a target lacks records that no repair can copy.
func hasLastingGap(c *migration.RollbackChoices) bool {
	return !c.Repairable && slices.ContainsFunc(c.Findings, func(f offsetmap.Finding) bool { return f.Check == checkid.RollbackProofFailed })
}

// lowestChoices returns each partition of the migration that has copied the least of it, and counts the offsets that
// the others have copied beyond that. It returns none if a migration has no rollback offsets.
func lowestChoices(all []*migration.RollbackChoices) (lowest []migration.PartitionChoice, ahead int64) {
	var partitions []migration.PartitionChoice
	for _, one := range all {
		if len(one.Partitions) == 0 {
			return []migration.PartitionChoice{}, 0
		}
		partitions = append(partitions, one.Partitions...)
	}
	slices.SortFunc(partitions, func(a, b migration.PartitionChoice) int {
		return cmp.Or(a.Compare(b.TopicPartition), a.Next.Compare(b.Next))
	})
	for _, p := range partitions {
		if len(lowest) == 0 || lowest[len(lowest)-1].TopicPartition != p.TopicPartition {
			lowest = append(lowest, p)
			continue
		}
		first := &lowest[len(lowest)-1]
		more, _ := p.Next.Sub(first.Next) // both are known
		ahead += more
		first.Beyond += p.Beyond + more
		first.Missing += p.Missing
		first.Doubt = cmp.Or(first.Doubt, p.Doubt)
	}
	return lowest, ahead
}
