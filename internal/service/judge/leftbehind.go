package judge

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
)

// judgeLeftBehind adds a problem for each such topic, until a connector copies it or a waiver ends its copy.
// A pause has more urgent steps, and so has a connector that runs although it is out of service.
func judgeLeftBehind(s *service.Snapshot, f *Facts) {
	hasUrgentStep := f.Copier == Nothing || runs(f.Connector)
	if !f.Managed && hasUrgentStep {
		return
	}
	for name, t := range collect.InOrder(s.Record.Topics) {
		_, exists := s.SourceCluster.Topics[name]
		copies := func(r statetopic.Record) bool {
			other := r.Topics[name]
			hasTakenOver := other.Epoch == t.Epoch && !other.LeftBehind && r.Pending == nil && r.Phase == statetopic.Absent
			selects := r.Phase.InService() && r.Phase != statetopic.Absent && !other.Removed
			return other.Target == t.Target && (hasTakenOver || selects)
		}
		if !t.LeftBehind || !exists || s.IsWaived(checkid.ConnectorTopicRemoved, name) || copies(s.Record) || slices.ContainsFunc(s.OtherRecords(), copies) {
			continue
		}
		f.Found.add(LeftBehind, "nothing has copied topic %[1]s since the rollback, because the old job does not read it. Add it to a running connector or to a new copy, "+
			"which continues where the rollback has stopped. If it needs no copy, add this waiver under accept: {check: %[2]s, scope: %[1]s, by: NAME, reason: WHY}", name, checkid.ConnectorTopicRemoved)
	}
}

// OmitLeftBehind judges the copy again, without those topics.
func (s *Status) OmitLeftBehind() {
	s.Found = slices.DeleteFunc(s.Found, func(p Problem) bool { return p.Kind == LeftBehind })
	s.Verdict = Judge(s.Facts)
}
