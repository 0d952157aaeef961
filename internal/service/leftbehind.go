package service

import (
	"cmp"
	"context"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
)

// This file looks after the topics that an update has added, and that a rollback therefore does not return to the old job.

// markLeftBehind marks those topics in the record of a connector that is rolled back.
func (s *state) markLeftBehind() {
	r := &s.record
	isRolledBack := r.Phase == statetopic.Rollback || r.Phase == statetopic.Returned
	if !isRolledBack || s.Cutover == nil || s.Cutover.Origin != r.Origin {
		return
	}
	for _, name := range s.Cutover.Added {
		if t, found := r.Topics[name]; found && !t.Removed {
			t.LeftBehind = true
			r.Topics[name] = t
		}
	}
}

// otherRecords returns the records of the other connectors with the same source.
func (s *state) otherRecords() []statetopic.Record {
	if s.Store == nil {
		return nil
	}
	return slices.DeleteFunc(s.Store.AllRecords(), func(r statetopic.Record) bool { return r.Key == s.record.Key || r.SourceCluster != s.source.ClusterID })
}

// judgeLeftBehind adds a problem for each such topic, until a connector copies it or a waiver ends its copy. A pause has more urgent steps.
func (s *state) judgeLeftBehind(f *Facts) {
	if !f.Managed && f.Copier == Nothing {
		return
	}
	for name, t := range collect.InOrder(s.record.Topics) {
		_, exists := s.source.Topics[name]
		copies := func(r statetopic.Record) bool {
			other := r.Topics[name]
			hasTakenOver := other.Epoch == t.Epoch && !other.LeftBehind && r.Pending == nil && r.Phase == statetopic.Absent
			selects := r.Phase.InService() && r.Phase != statetopic.Absent && !other.Removed
			return other.Target == t.Target && (hasTakenOver || selects)
		}
		if !t.LeftBehind || !exists || s.isWaived(checkid.ConnectorTopicRemoved, name) || copies(s.record) || slices.ContainsFunc(s.otherRecords(), copies) {
			continue
		}
		f.Found.add(LeftBehind, "nothing has copied topic %[1]s since the rollback, because the old job does not read it. Add it to a running connector or to a new copy, "+
			"which continues where the rollback has stopped. If it needs no copy, add this waiver under accept: {check: %[2]s, scope: %[1]s, by: NAME, reason: WHY}", name, checkid.ConnectorTopicRemoved)
	}
}

// takeOver records a topic that another connector has left behind as if this one had removed it, and reports whether it has.
func (u *updater) takeOver(name string, others []statetopic.Record) bool {
	if _, isRecorded := u.record.Topics[name]; isRecorded {
		return false
	}
	for _, r := range others {
		left := r.Topics[name]
		wasAdded := r.Phase == statetopic.Returned && left.Epoch != r.Origin && !left.Adopted && !left.Removed // earlier releases have marked no topic
		if isLeft := left.LeftBehind || wasAdded; !isLeft || left.Ends == nil {
			continue
		}
		t := u.topic(name, u.wanted)
		if left.Target != t.Target || left.ID != t.source.ID || cmp.Or(left.TargetID, t.target.ID) != t.target.ID {
			continue
		}
		left.Removed, left.LeftBehind = true, false
		u.record.Topics[name] = left
		for _, repaired := range left.Repaired {
			u.record.Lost += repaired.GivenUp()
		}
		if progress, err := u.Store.Progress(r.Key); err == nil { // otherwise the copy is compared from its start
			u.progress.Topics[name] = progress.Topics[name]
		}
		return true
	}
	return false
}

// lacksOffsets reports whether a topic is copied again whose offsets the connector does not have.
func (u *updater) lacksOffsets(ctx context.Context) (bool, error) {
	if len(u.Resumed) == 0 || !u.exists {
		return false, nil
	}
	stored, err := u.readOffsets(ctx)
	if err != nil {
		return false, err
	}
	for _, name := range u.Resumed {
		if u.isActive() && u.selectionOf(u.live).copies(name) { // an interrupted update has added it, and Connect may not have committed yet
			continue
		}
		t := u.topic(name, u.wanted)
		for _, partition := range t.source.Partitions {
			if stored[t.sourceOf(partition)].IsNone() && t.resumesAt(partition) > t.Start[partition].Source {
				return true, nil
			}
		}
	}
	return false, nil
}
