package migration

import (
	"context"
	"errors"
	"fmt"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// groupSample is one sample of a consumer group.
type groupSample struct {
	id        string
	committed history.Ends
	// activity describes the state and the members of a group that is in use. Otherwise it is empty.
	activity string
	// joined says that the group has, or once had, members of the classic
	// protocol. A group that is only committed to has none.
	joined bool
	err    error // why the rest is not known
}

func (m *Migration) sampleGroup(ctx context.Context, group string, topics []string, options ...flinkstate.GroupOption) groupSample {
	read, err := m.groups(options...).Read(ctx, group, topics...)
	switch {
	case errors.Is(err, flinkstate.ErrNoGroup):
		return groupSample{id: group}
	case err != nil && !errors.Is(err, flinkstate.ErrNoCommit):
		return groupSample{id: group, err: err}
	}
	sample := groupSample{id: group, committed: read.Committed(), joined: read.Type == flinkstate.ClassicGroup && read.ProtocolType != ""}
	switch {
	case len(read.Members) > 0:
		sample.activity = read.State + ": its members are " + english.Join(read.Members)
	case read.State != "" && read.State != "Empty":
		sample.activity = read.State + ": it has members, or members are joining"
	}
	return sample
}

// findings checks that the group looks like that of a stopped job: no members, and the
// offsets that the plan recorded. An offset at C' is valid only if an earlier commit of this
// plan may have written it, because an idle running job commits the same offset.
func (g groupSample) findings(plan *offsetmap.Plan, offsets []StartingOffset, earlier history.Failbacks) (out []offsetmap.Finding) {
	switch {
	case g.err != nil:
		return append(out, unchecked(checkid.RollbackGroupUnknown, "", "%v", g.err))
	case g.activity != "":
		out = append(out, blocking(checkid.RollbackGroupActive, "", "group %s is %s", g.id, g.activity))
	case g.joined:
		out = append(out, blocking(checkid.RollbackGroupExpiring, "", "group %s has had members, so its offsets expire counting from when the last member left, "+
			"not from the commit. No API reports that time, so the offsets could expire within minutes", g.id))
	}
	recorded := history.Ends{}
	wasRecorded := plan.Body.Group != nil && plan.Body.Group.ID == g.id
	for _, row := range plan.Body.Rows {
		recorded[row.TopicPartition] = row.Group
	}
	for _, p := range offsets {
		now, planned := g.committed[p.TopicPartition], recorded[p.TopicPartition]
		ahead, _ := now.Sub(p.Next)
		asPlanned := wasRecorded && now == planned && ahead <= 0
		scope := fmt.Sprintf("%s:%d", p.TopicPartition, max(ahead, -ahead))
		held := "the plan recorded no offsets of this group"
		if wasRecorded {
			held = "the plan recorded " + planned.String()
		}
		switch {
		case now.IsNone(), asPlanned, ahead == 0 && earlier.Sent:
		case ahead == 0:
			out = append(out, waivable(checkid.RollbackGroupMoved, scope, "group %s is already at the rollback offset %s (%s), but the journal has no such commit: "+
				"another client has committed, possibly a running Flink job", g.id, now, held))
		case ahead > 0:
			out = append(out, waivable(checkid.RollbackGroupAhead, scope, "group %s is at %s, which is %d after the rollback offset %s: "+
				"a consumer has read further, and the commit makes the group read those records again", g.id, now, ahead, p.Next))
		case !wasRecorded:
			out = append(out, waivable(checkid.RollbackGroupMoved, scope,
				"group %s is at %s, and %s; committing the rollback offset %s advances the group by %d", g.id, now, held, p.Next, -ahead))
		default:
			out = append(out, waivable(checkid.RollbackGroupMoved, scope, "group %s is at %s, but %s: another client has committed since; "+
				"committing the rollback offset %s advances the group by %d", g.id, now, held, p.Next, -ahead))
		}
	}
	return out
}

// checkNoNewCommits compares the Flink job's own group with the plan. A new commit means that the
// job is running or ran alongside MirrorMaker 2, unless a failback wrote that commit. An
// expired commit is ignored.
func (g groupSample) checkNoNewCommits(plan *offsetmap.Plan, offsets []StartingOffset, earlier history.Failbacks) (out []offsetmap.Finding) {
	switch {
	case g.err != nil:
		return append(out, unchecked(checkid.RollbackGroupUnknown, g.id, "the Flink job's own group: %v", g.err))
	case g.activity != "":
		out = append(out, blocking(checkid.RollbackGroupActive, g.id, "the Flink job's own group %s is %s", g.id, g.activity))
	}
	ours := history.Ends{}
	if earlier.ToGroup(g.id) {
		for _, p := range offsets {
			ours[p.TopicPartition] = p.Next
		}
	}
	for _, row := range plan.Body.Rows {
		if now := g.committed[row.TopicPartition]; !now.IsNone() && now != row.Group && now != ours[row.TopicPartition] {
			out = append(out, waivable(checkid.RollbackGroupMoved, fmt.Sprintf("%s:%s:%s", g.id, row.TopicPartition, now),
				"the Flink job's own group %s is at %s, but the plan recorded %s: a client has committed since, possibly the job", g.id, now, row.Group))
		}
	}
	return out
}

// changesUntil compares two samples of the group.
func (g groupSample) changesUntil(later groupSample) (out []offsetmap.Finding) {
	if g.err != nil || later.err != nil {
		return nil // another finding reports the error
	}
	for _, d := range differences("the offset", g.committed, later.committed) {
		out = append(out, blocking(checkid.RollbackGroupActive, "", "another client is committing to group %s: %s between two samples", g.id, d))
	}
	return out
}
