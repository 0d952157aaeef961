package migration

import (
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file tells the judge where a rollback has left the job, and adds the judge's answer to the status of the plan.

// addRollback completes the record of a plan that is rolled back.
func addRollback(r *statetopic.Record, plan *offsetmap.Plan, past *history.View) {
	h := past.Plan(plan.Digest)
	r.IdleSince = past.PauseBegan
	neverRan := h.RollbackDone && !h.Resumed && !h.Stopped
	if neverRan {
		r.Topics = topicsAtCutover(plan)
	}
	usesFinal := neverRan && !h.TruncatedBeforeStart
	if e := h.Failback; e != nil {
		r.RestartFrom = e.Location
		usesFinal = e.Form == journal.FormOldSavepoint
	}
	if final := plan.Body.Savepoint; usesFinal && final != nil && history.RestoreWarning(plan.Body.Rows) == "" {
		r.RestartFrom = strings.TrimSuffix(reportedLocation(past, final.Location), "/_metadata")
	}
}

// topicsAtCutover returns the plan's topics, with the offsets at which the job has stopped copying them.
func topicsAtCutover(plan *offsetmap.Plan) map[string]statetopic.Topic {
	topics := map[string]statetopic.Topic{}
	for _, row := range plan.Body.Rows {
		t, found := topics[row.Topic]
		if !found {
			t = statetopic.Topic{Target: row.TargetTopic, Adopted: true, Ends: map[int32]statetopic.Position{}}
		}
		t.Shared = t.Shared || sharing.Allows(plan.Body.Acceptances, row.TargetTopic) || engine.MayMove(plan, row.String())
		t.Ends[row.Partition] = statetopic.Position{Source: service.ValueOf(row.Next), Target: max(0, service.ValueOf(row.TargetEnd))}
		topics[row.Topic] = t
	}
	return topics
}

// addRollbackVerdict says what copies the topics of a connector that is rolled back.
func (r *statusReading) addRollbackVerdict(s *Status) {
	now := r.verdict
	isFinished := s.Stage == StageRolledBack || s.Stage == StageHandedBack
	switch {
	case now.Record.Origin != "":
		s.Why = append(s.Why, now.Why[1:]...)
	case isFinished && r.past.Draft == nil && !r.JobRuns:
		s.Why = append(s.Why, now.Notes...)
	default:
		return
	}
	s.setCopying(now)
	isConfirmed := now.Copying == judge.Flink && now.Record.Phase == statetopic.Returned
	if isConfirmed && s.Stage == StageHandedBack && now.Record.Origin == r.plan.Digest { // the journal alone cannot say that the job runs
		s.Why[0] = now.Why[0]
	}
	awaitsJob := now.Copying == judge.Nothing && len(s.Next.Command) == 0
	canCancel := now.CancelsRollback() && r.m.hasStateTopic()
	if awaitsJob || canCancel {
		s.Next = NextStep(now.Next)
	}
}
