package service

import (
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
)

// IsManaged reports whether the files govern the connector. A connector that has tasks is past its cutover, even if
// the cutover was killed before it could record that.
func (s *Snapshot) IsManaged() bool {
	switch s.Record.Phase {
	case "":
		return s.HasStarted()
	case statetopic.Cutover:
		return s.HasStarted() && s.Cutover == nil
	default:
		return s.Record.Phase.InService()
	}
}

// IsIdle reports whether some partitions are not being copied, because the connector is stopped or a task has failed.
func (s *Snapshot) IsIdle() bool { return !s.IsActive() || FailureOf(s.Status, s.Live) != "" }

// longestUpdate is the time after which an update without a lease counts as interrupted.
const longestUpdate = 10 * time.Minute

// IsUpdating reports whether an update is in progress.
func (s *Snapshot) IsUpdating() bool {
	switch pending := s.Record.Pending; {
	case pending == nil:
		return false
	case s.Stored != nil:
		return slices.Contains(s.Store.Claimed(), s.Name)
	default:
		return s.Now().Sub(pending.At) < longestUpdate
	}
}

// DriftedKeys returns the sorted keys in which the connector's config differs from the approved one. Secrets are not compared.
func (s *Snapshot) DriftedKeys() []string {
	switch {
	case !s.Exists || !s.Record.Phase.InService():
		return nil
	case s.Record.Config == nil:
		return []string{"unknown-keys"}
	}
	live := s.Live.Redacted()
	if pending := s.Record.Pending; pending != nil && maps.Equal(live, pending.Config) {
		return nil
	}
	return mm2config.ChangedKeys(s.Record.Config, live)
}

// Phase returns what the connector was last told to be. Without a record in the store, a connector that is
// as the files say counts as told so.
func (s *Snapshot) Phase() statetopic.Phase {
	actual := statetopic.Running
	if !s.Exists {
		actual = statetopic.Absent
	} else if s.IsStopped() {
		actual = statetopic.Stopped
	}
	if actual == statetopic.Running || s.Stored == nil && actual == s.State {
		return actual
	}
	return s.Record.Phase
}
