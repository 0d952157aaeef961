package engine

import (
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// CheckSinceResume checks the offsets of a connector that a start has just resumed. MirrorMaker
// 2 only advances from the Connect offset that the plan wrote, so a lower or absent
// offset is a finding. A higher offset, or one for a partition that is not in the plan,
// may be legitimate. Those are returned in ahead, and the caller checks whether the
// records were copied.
func CheckSinceResume(plan *offsetmap.Plan, stored Stored) (found []offsetmap.Finding, ahead Offsets) {
	ahead = Offsets{}
	found = foreignSince(Start, plan, stored)
	for _, r := range plan.Diff(stored.Offsets).Rows {
		switch {
		case r.Standing == offsetmap.AsPlanned:
		case r.Standing == offsetmap.Rewound, r.Stored.Compare(r.Planned) < 0:
			found = append(found, StartConflict(Start, r.TopicPartition.String(), fmt.Sprintf("the Connect offset is %s, but the plan wrote %s", r.Stored, r.Planned)))
		default:
			ahead[r.TopicPartition] = r.Stored
		}
	}
	slices.SortStableFunc(found, offsetmap.Finding.Compare)
	return found, ahead
}

// CheckSinceWaveResume is like [CheckSinceResume] for a resumed wave. It compares with was, the
// offsets at the final check.
func CheckSinceWaveResume(plan *offsetmap.Plan, was Offsets, stored Stored) (found []offsetmap.Finding, ahead Offsets) {
	ahead = maps.Clone(stored.Offsets)
	found = foreignSince(Continue, plan, stored)
	for tp, before := range was {
		switch now := stored.Offsets[tp]; {
		case now == before:
			delete(ahead, tp)
		case now.Compare(before) < 0:
			delete(ahead, tp)
			found = append(found, StartConflict(Continue, tp.String(), fmt.Sprintf("the Connect offset is %s, but was %s at the final check", now, before)))
		}
	}
	slices.SortStableFunc(found, offsetmap.Finding.Compare)
	return found, ahead
}

func foreignSince(goal Goal, plan *offsetmap.Plan, stored Stored) (found []offsetmap.Finding) {
	for _, f := range stored.Foreign {
		found = append(found, StartConflict(goal, "",
			fmt.Sprintf("Connect stores an offset entry that does not belong to source alias %q: %s", plan.Body.Connector.SourceAlias, f)))
	}
	return found
}

// StartConflict returns the [checkid.StartOvertaken] finding. The scope is a partition, or empty.
// Connect has no conditional write, and plans with separate journals cannot see each other, so only
// the offsets at which the connector started can reveal a conflict.
func StartConflict(goal Goal, scope, detail string) offsetmap.Finding {
	where := "have started at C"
	if goal == Continue {
		where = "have resumed where it stopped"
	}
	return blocking(checkid.StartOvertaken, scope, offsetmap.Never,
		"%s: the connector may not %s, which happens when another client writes between the final check and the resume; stop the connector now",
		detail, where)
}
