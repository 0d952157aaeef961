package migration

import (
	"context"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/internal/consumers/readers"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// findAffectedGroups adds to job the groups that read a topic for which the report warns of a change.
// Without such a warning, it sends no request.
func (m *Migration) findAffectedGroups(ctx context.Context, report preflight.Report, job *consumers.Job) {
	all := collect.SortedKeys(report.Topics)
	sources := map[string]string{} // by target topic
	for _, f := range report.Findings {
		if consumers.IsWarning(f) {
			for _, topic := range consumers.Topics(f, all) {
				sources[report.Topics[topic]] = topic
			}
		}
	}
	if len(sources) == 0 {
		return
	}
	groups, err := readers.Find(ctx, m.target.Admin, collect.SortedKeys(sources)...)
	if err == nil {
		err = readers.CheckVisible(ctx, m.target.Admin)
	}
	if err != nil {
		m.log.DebugContext(ctx, "the target's consumer groups could not all be listed", "reason", err)
	}
	job.GroupsIncomplete = err != nil
	job.Groups = map[string][]string{}
	for target, source := range sources {
		job.Groups[source] = collect.NonNil(readers.Names(groups, target))
	}
}

// nameAffectedGroups adds the groups to each warning of a change.
func nameAffectedGroups(report *preflight.Report, job consumers.Job) {
	all := collect.SortedKeys(report.Topics)
	for i, f := range report.Findings {
		if consumers.IsWarning(f) {
			report.Findings[i].Detail += " " + job.NameGroups(consumers.Topics(f, all))
		}
	}
}
