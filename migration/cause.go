package migration

import (
	"context"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/sample/cause"
)

// findCauses describes what the faults of a report have in common. It reads nothing for a copy that
// only lags.
func (w *watcher) findCauses(ctx context.Context, r proof.Report) []string {
	differs := func(p proof.PartitionReport) bool {
		c := p.Counts
		mayBeChanged := c.Pending > 0 && c.Foreign+c.Older+c.Undecided > 0 // the target has other records in place of the pending ones
		return c.Faults() > 0 || p.Outcome == proof.PartitionWithoutRecords || mayBeChanged
	}
	if !slices.ContainsFunc(r.Partitions, differs) {
		return nil
	}
	f := cause.Finder{
		Source: w.m.source.Options, Target: w.m.target.Options,
		Isolation: w.plan.Body.Isolation, Planned: true, BytesPerSecond: w.pace.Limit(),
	}
	return cause.Describe(f.Find(ctx, r.Partitions))
}
