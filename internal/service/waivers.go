package service

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// WaivesWriters reports whether other producers may write to a topic's target.
func (s *Snapshot) WaivesWriters(t *Topic) bool {
	return t.Shared || t.IsMerged || sharing.Allows(s.Waivers, t.Target)
}

// IsWaived reports whether the files waive a check for a scope.
func (s *Snapshot) IsWaived(check, scope string) bool {
	return slices.ContainsFunc(s.Waivers, func(a offsetmap.Acceptance) bool { return a.Check == check && a.Scope == scope })
}
