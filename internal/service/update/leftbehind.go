package update

import (
	"cmp"
	"context"

	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
)

// takeOver records a topic that another connector has left behind as if this one had removed it, and reports whether it has.
func (u *updater) takeOver(name string, others []statetopic.Record) bool {
	if _, isRecorded := u.Record.Topics[name]; isRecorded {
		return false
	}
	for _, r := range others {
		left := r.Topics[name]
		wasAdded := r.Phase == statetopic.Returned && left.Epoch != r.Origin && !left.Adopted && !left.Removed // earlier releases have marked no topic
		if isLeft := left.LeftBehind || wasAdded; !isLeft || left.Ends == nil {
			continue
		}
		t := u.Topic(name, u.wanted)
		if left.Target != t.Target || left.ID != t.SourceTopic.ID || cmp.Or(left.TargetID, t.TargetTopic.ID) != t.TargetTopic.ID {
			continue
		}
		left.Removed, left.LeftBehind = true, false
		u.Record.Topics[name] = left
		for _, repaired := range left.Repaired {
			u.Record.Lost += repaired.GivenUp()
		}
		if progress, err := u.Store.Progress(r); err == nil { // otherwise the copy is compared from its start
			u.Progress.Topics[name] = progress.Topics[name]
		}
		return true
	}
	return false
}

// lacksOffsets reports whether a topic is copied again whose offsets the connector does not have.
func (u *updater) lacksOffsets(ctx context.Context) (bool, error) {
	if len(u.Resumed) == 0 || !u.Exists {
		return false, nil
	}
	stored, err := u.ReadOffsets(ctx)
	if err != nil {
		return false, err
	}
	for _, name := range u.Resumed {
		if u.IsActive() && u.SelectionOf(u.Live).Copies(name) { // an interrupted update has added it, and Connect may not have committed yet
			continue
		}
		t := u.Topic(name, u.wanted)
		for _, partition := range t.SourceTopic.Partitions {
			if stored[t.SourceOf(partition)].IsNone() && t.ResumesAt(partition) > t.Start[partition].Source {
				return true, nil
			}
		}
	}
	return false, nil
}
