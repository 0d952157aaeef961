package migration

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/consumers/readers"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file finds the job's consumer group by its offsets, if nobody has named it. Flink does not show the name, and
// a job's group lags by up to a checkpoint interval, so another job's group can be nearer. A group is therefore
// recorded only if the job commits offsets, and no other candidate exists or can be hidden. It never blocks.

const (
	// mostGroups is how many of the nearest groups are read again after the stop.
	mostGroups = 5
	// groupSearchTime limits the search among all groups, and groupReadTime limits the read in the pause.
	groupSearchTime, groupReadTime = 20 * time.Second, time.Second
)

// A nearGroup is a group with offsets in the job's partitions.
type nearGroup struct {
	id        string
	committed map[offsetmap.TopicPartition]offsetmap.NextOffset
	distance  int64 // from the job's offsets, in all partitions together
}

// searchGroups returns the groups without members whose offsets are nearest to the job's. A Flink job never joins its group.
func (m *Migration) searchGroups(ctx context.Context, positions []offsetmap.Position) []nearGroup {
	admin, canList := m.source.Admin.(readers.Admin)
	if !canList {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, groupSearchTime)
	defer cancel()
	listed, err := admin.ListGroups(ctx)
	if err != nil { // a broker that has not answered may have the job's group
		return nil
	}
	var ids []string
	for _, g := range listed.Sorted() {
		if g.State == "Empty" || g.State == "" { // brokers before 2.6 report no state
			ids = append(ids, g.Group)
		}
	}
	near := nearestGroups(ctx, admin, ids, positions)
	if len(near) == 1 && readers.CheckVisible(ctx, admin) != nil { // ACLs may hide the job's group
		return nil
	}
	return near[:min(len(near), mostGroups)]
}

// committedMetric matches the offset that a Kafka source has last committed for a partition. It is negative until the first commit.
var committedMetric = regexp.MustCompile(`\.partition\.\d+\.committedOffsets?$`)

// jobCommits reports whether Flink's metrics show that the job has committed an offset, and therefore has a group.
func (m *Migration) jobCommits(ctx context.Context, job flinkrest.Evidence) bool {
	flink, hasMetrics := m.flink.(assess.Flink)
	if !hasMetrics {
		return false
	}
	id := valueOf(job.Job).ID
	for _, v := range valueOf(job.Vertices) {
		names, _ := flink.MetricNames(ctx, id, v.ID) // a failure only leaves the group unrecorded
		names = slices.DeleteFunc(names, func(name string) bool { return !committedMetric.MatchString(name) })
		offsets, _ := flink.Metrics(ctx, id, v.ID, names...)
		for _, offset := range offsets {
			if offset.Max >= 0 {
				return true
			}
		}
	}
	return false
}

// rereadGroups returns the current offsets of the groups that a search has found.
func (m *Migration) rereadGroups(ctx context.Context, ids []string, positions []offsetmap.Position) []nearGroup {
	admin, canList := m.source.Admin.(readers.Admin)
	if !canList {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, groupReadTime)
	defer cancel()
	near := nearestGroups(ctx, admin, ids, positions)
	if len(near) < len(ids) { // the group that could not be read may be the job's
		return nil
	}
	return near
}

// nearestGroups reads groups, and sorts them by their distance. It leaves out those that cannot be read.
func nearestGroups(ctx context.Context, admin readers.Admin, ids []string, positions []offsetmap.Position) (near []nearGroup) {
	const groupsPerRequest = 200
	for some := range slices.Chunk(ids, groupsPerRequest) {
		for id, answer := range admin.FetchManyOffsets(ctx, some...) {
			g := nearGroup{id: id, committed: map[offsetmap.TopicPartition]offsetmap.NextOffset{}}
			for _, p := range positions {
				next, _ := p.Next.Value()
				at := int64(0)
				if found, has := answer.Fetched.Lookup(p.Topic, p.Partition); has && found.Err == nil && found.At >= 0 {
					at = found.At
					g.committed[p.TopicPartition], _ = offsetmap.Next(at)
				}
				g.distance += max(at-next, next-at)
			}
			if len(g.committed) > 0 {
				near = append(near, g)
			}
		}
	}
	slices.SortFunc(near, func(a, b nearGroup) int { return cmp.Or(cmp.Compare(a.distance, b.distance), cmp.Compare(a.id, b.id)) })
	return near
}

func idsOf(groups []nearGroup) (ids []string) {
	for _, g := range groups {
		ids = append(ids, g.id)
	}
	return ids
}

// addFoundGroup compares the only candidate with the savepoint, and adds its offsets to the report. It returns
// that group, or nil if it may be another job's. If final is true, the job has committed nothing after the savepoint.
func addFoundGroup(report *preflight.Report, near []nearGroup, positions []offsetmap.Position, final bool) *offsetmap.Group {
	if len(near) == 0 {
		return nil
	}
	add := func(check string, severity offsetmap.Severity, scope, format string, args ...any) {
		report.Findings = append(report.Findings, offsetmap.Finding{
			Check: check, Severity: severity, Scope: scope, Acceptable: offsetmap.Never, Detail: fmt.Sprintf(format, args...),
		})
	}
	if len(near) > 1 {
		add(checkid.SourceGroupCompared, offsetmap.Info, "", "each of the groups %s may be the job's or another reader's, so none is recorded",
			english.Join(escape.Names(slices.Sorted(slices.Values(idsOf(near))))))
		return nil
	}
	best := near[0]
	compared := flinkstate.Compare(positions, best.committed)
	add(checkid.SourceGroupCompared, offsetmap.Info, best.id, "group %s is the only one without members that has offsets in these partitions, so it may be the job's: %s", escape.Name(best.id), compared)
	isAhead := func(p flinkstate.Compared) bool { return p.Relation == flinkstate.Ahead && p.By > 1 } // one offset can be a transaction marker
	if i := slices.IndexFunc(compared, isAhead); i >= 0 && final {
		p := compared[i]
		add(checkid.SourceGroupAhead, offsetmap.Warn, p.TopicPartition.String(),
			"group %s has committed %s, %d ahead of the cutover offset %s; if that is the job's group, something has read on after the savepoint",
			escape.Name(best.id), p.Committed, p.By, p.Next)
		return nil
	}
	for i := range report.Rows {
		report.Rows[i].Group = best.committed[report.Rows[i].TopicPartition]
	}
	return &offsetmap.Group{ID: best.id}
}
