package service

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
)

// This file looks after the topics that an update has added, and that a rollback therefore does not return to the old job.

// markLeftBehind marks those topics in the record of a connector that is rolled back.
func (s *Snapshot) markLeftBehind() {
	r := &s.Record
	if !r.Phase.IsRolledBack() || s.Cutover == nil || s.Cutover.Origin != r.Origin {
		return
	}
	for _, name := range s.Cutover.Added {
		if t, found := r.Topics[name]; found && !t.Removed {
			t.LeftBehind = true
			r.Topics[name] = t
		}
	}
}

// OtherRecords returns the records of the other connectors with the same source.
func (s *Snapshot) OtherRecords() []statetopic.Record {
	if s.Store == nil {
		return nil
	}
	return slices.DeleteFunc(s.Store.AllRecords(), func(r statetopic.Record) bool {
		return r.Key == s.Record.Key || r.SourceCluster != s.SourceCluster.ClusterID
	})
}
