package migration

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file gives the status of a connector in service the form of a migration's.

// readService returns the connector's present state. It returns nil if the journal shows that the
// connector has not been started, and there is no state topic to say otherwise. The plan may be nil.
func (m *Migration) readService(ctx context.Context, plan *offsetmap.Plan, past *history.View) (*service.Status, error) {
	copying := plan != nil && isCopying(past, plan)
	if m.service == nil && !copying || past.Err != nil {
		return nil, nil //nolint:nilnil // see above
	}
	c, done := m.inService(ctx, plan, past)
	defer done()
	return c.Status(ctx)
}

// drift returns the keys that were changed on the plan's connector without an approval. It returns none if a server cannot be read.
func (m *Migration) drift(ctx context.Context, plan *offsetmap.Plan) []string {
	if now, _ := m.readService(ctx, plan, m.readJournal(ctx)); now != nil {
		return now.Drift
	}
	return nil
}

// serviceGoverns reports whether the connector has outlived the plan, which may be nil.
func (m *Migration) serviceGoverns(plan *offsetmap.Plan, past *history.View, now *service.Status) bool {
	if m.service == nil || now == nil || !now.Managed {
		return false
	}
	if plan == nil {
		return true
	}
	if h := past.Plan(plan.Digest); h.OtherStarted != "" && h.RolledBack && !h.ReturnedToFlink { // this wave has yet to be returned to Flink
		return false
	}
	hasExpired := m.now().After(now.Record.RollbackUntil) && !now.Denied // without the state topic, only the journal can keep a proof
	return hasExpired || now.Diverged || !isCopying(past, plan) || now.Record.Origin != plan.Digest
}

// statusWithJournal is statusInService, in which the plan's last proof counts until the state topic has a comparison. The plan may be nil.
func (m *Migration) statusWithJournal(now *service.Status, plan *offsetmap.Plan, past *history.View) *Status {
	if now.Compared || now.Diverged || plan == nil || now.Record.Origin != plan.Digest {
		return m.statusInService(now)
	}
	h := past.Plan(plan.Digest)
	last := h.Proofs.Last
	if h.Proven && last.ProofOutcome() == history.OutcomeProven && (len(h.AddedTopics) == 0 || h.Update != nil && last.At.After(h.Update.At)) {
		now.ProvenAt = last.At
	}
	if h.ProofFailed {
		now.FailedAt = h.Proofs.Failed[0].At
		now.Problems = append(now.Problems, service.Problem{Kind: service.FailedEarlier, Detail: "the journal has a failed proof, and no later one has found every record"})
	}
	return m.statusInService(now)
}

// A reaction is what a status says about a kind of problem.
type reaction struct {
	cause        DisruptionCause
	failure      Failure
	command, why string
}

var reactions = map[service.Kind]reaction{
	service.JobRunning:    {CauseJobRunning, "", "watch", "after you have canceled the old job"},
	service.OtherWriter:   {CauseOtherWriter, "", "watch", "after you have stopped the other producer"},
	service.Damaged:       {"", FailureProof, "update --dry-run --repair", "to copy again what the target lacks"},
	service.Deleted:       {CauseConnectorDeleted, "", "update --dry-run", "to create the connector again; if the copy should end, first set connector.state to absent"},
	service.Halted:        {CauseConnectorStopped, "", "update --dry-run", "to start the connector; if it should stay stopped, first set connector.state to stopped"},
	service.TaskFailed:    {"", FailureConnector, "update --dry-run", "to restart what has failed, after you fix the cause"},
	service.Expiring:      {"", FailureRetention, "update --dry-run", "after you have set connector.state to running"},
	service.Stalled:       {"", FailureStalled, "watch", "after you have added the missing partitions to the target"},
	service.WorkerLost:    {"", FailureStalled, "status", "after you have started the worker, or Connect has moved its tasks"},
	service.TasksMissing:  {"", FailureStalled, "status", "in a moment, and check the workers if it does not change"},
	service.TopicDeleted:  {"", FailureTopic, "update --dry-run", "after you have removed the topic from the connector's topics"},
	service.FailedEarlier: {"", FailureProof, "watch", "to find out what the target lacks"},
	service.Unexplained:   {"", FailureUnexplained, "watch", "to compare the new records"},
}

// step returns the next step of a reaction.
func (r reaction) step() NextStep { return NextStep{strings.Fields(r.command), r.why} }

// condition returns what a person must do before the step, or "".
func (r reaction) condition() string {
	const after = "after you "
	if _, what, found := strings.Cut(r.why, after); found {
		return after + what
	}
	return ""
}

var reviewUpdate = reaction{command: "update --dry-run", why: "to review the difference"}

// stepForProblems returns one step for all problems, with the conditions of each. An update comes first, because it fixes
// all that is wrong with the connector at once. A comparison before it would wait for records, and would have to be repeated.
func stepForProblems(now *service.Status) NextStep {
	var all []reaction
	for _, p := range now.Problems {
		all = append(all, reactions[p.Kind])
	}
	if len(now.ToUpdate) > 0 {
		all = append(all, reviewUpdate)
	}
	first := all[max(0, slices.IndexFunc(all, func(r reaction) bool { return r.step().isUpdate() }))]
	var why []string
	if now.Ending && now.Has(service.Damaged) {
		why = append(why, "after you have set connector.state to running")
	}
	for _, r := range slices.Compact(all) {
		if r != first && r.condition() != "" {
			why = append(why, r.condition())
		}
	}
	return NextStep{first.step().Command, strings.Join(append(why, first.why), ", ")}
}

func (n NextStep) isUpdate() bool { return slices.Contains(n.Command, "update") }

// newStatus returns the status of a connector without a plan, with all but its stage and its next step.
func (m *Migration) newStatus(now *service.Status) *Status {
	s := &Status{
		APIVersion: offsetmap.APIVersion, Kind: StatusKind, At: offsetmap.At(m.now()), Connector: m.connector, Plan: now.Record.Origin, InService: true,
		Savepoint: now.Record.Savepoint, ConnectorState: string(now.Connector.Connector.State), Topics: now.Topics, DriftedKeys: now.Drift,
		Why: []string{}, Against: []offsetmap.Finding{}, Unknown: []offsetmap.Finding{}, LatestRollback: []RollbackPath{}, Earlier: []string{},
	}
	s.setTasks(now)
	return s
}

// setTasks counts the tasks, and sets what copies the records.
func (s *Status) setTasks(now *service.Status) {
	s.Tasks = map[string]int{}
	for _, task := range now.Connector.Tasks {
		s.Tasks[string(task.State)]++
	}
	switch mirrors := s.Tasks[string(connectrest.StateRunning)] > 0; {
	case mirrors && now.JobRuns:
		s.Copying = "both"
	case mirrors:
		s.Copying = "mirrormaker2"
	case now.JobRuns:
		s.Copying = "flink"
	default:
		s.Copying = "nothing"
	}
}

// statusInService returns the status of a connector that its files govern.
func (m *Migration) statusInService(now *service.Status) *Status {
	s := m.newStatus(now)
	s.addProblems(now.Problems)
	s.setLastProof(now)
	tasks := len(now.Connector.Tasks)
	stage := func(stage Stage, format string, args ...any) {
		s.Stage = stage
		s.Why = append(s.Why, fmt.Sprintf(format, args...))
	}
	switch {
	case s.Failure != "":
		s.Stage = StageFailed
	case now.Has(service.Deleted):
		s.Stage = StageNoConnector
	case now.Has(service.Halted):
		s.Stage = StageStopped
	case len(s.Disruptions) > 0:
		s.Stage = StageDrifted
	case !now.Exists:
		stage(StageEnded, "the copy has ended: the connector is deleted, and Connect keeps its offsets")
		s.Topics = nil
	case s.ConnectorState == string(connectrest.StateStopped) || s.ConnectorState == string(connectrest.StatePaused):
		stage(StageSuspended, "the connector is %s on purpose", s.ConnectorState)
	case now.Doubt != "":
		stage(StageRunning, "the connector is %s, tasks: %d, and the last comparison ended with %s", s.ConnectorState, tasks, now.Doubt)
	case now.ProvenAt.IsZero() && len(now.Unproven) == 0:
		stage(StageRunning, "the connector is %s, tasks: %d, and the last comparison found nothing to copy", s.ConnectorState, tasks)
	case now.ProvenAt.IsZero():
		stage(StageRunning, "the connector is %s, tasks: %d, and not every topic has been compared yet", s.ConnectorState, tasks)
	default:
		stage(StageProven, "the connector is %s, tasks: %d, and the comparison at %s found every record on the target", s.ConnectorState, tasks, offsetmap.At(now.ProvenAt))
	}
	s.Why = slices.Concat(s.Why, now.ToUpdate, now.Notes)
	switch {
	case len(now.Problems)+len(now.ToUpdate) > 0:
		s.Next = stepForProblems(now)
	case s.Stage == StageRunning && (now.Doubt != "" || len(now.Unproven) > 0):
		s.Next = NextStep{[]string{"watch"}, "the connector is running, but the copy is not proven yet"}
	case s.Stage == StageEnded:
		s.Next.Why = "you can remove the migration's files"
	default:
		s.Next.Why = "there is nothing to do"
	}
	s.UpdatePending = len(now.ToUpdate) > 0
	return s
}

// addProblems adds problems to the disruptions, the failure and the reasons. The reasons begin with the disruptions.
func (s *Status) addProblems(problems []service.Problem) {
	others := slices.Clone(s.Why[len(s.Disruptions):])
	var details []string
	for _, p := range problems {
		r := reactions[p.Kind]
		if r.cause == "" {
			s.Failure = cmp.Or(s.Failure, r.failure)
			details = append(details, p.Detail)
		} else if !s.Disruptions.Has(r.cause) {
			s.Disruptions = append(s.Disruptions, Disruption{r.cause, p.Detail})
		}
	}
	s.Why = slices.Concat([]string{}, s.Disruptions.details(), details, others)
	if s.Why == nil {
		s.Why = []string{}
	}
}

// setLastProof sets the last comparison, unless a current fact contradicts it.
func (s *Status) setLastProof(now *service.Status) {
	switch {
	case !now.FailedAt.IsZero():
		s.LastProof, s.LastProofAt = "failed", now.FailedAt
	case now.ProvenAt.After(s.LastProofAt) && now.Doubt == "":
		s.LastProof, s.LastProofAt = history.OutcomeProven, now.ProvenAt.UTC().Truncate(time.Microsecond)
	}
	contradicted := now.Has(service.Damaged) || now.Has(service.Unexplained) || now.Has(service.OtherWriter) || now.Has(service.JobRunning)
	if s.LastProof == history.OutcomeProven && contradicted {
		s.LastProof = "outdated"
	}
}

// addService adds to the status of a plan that is copying what only the state topic shows, and the steps that keep the connector.
func (s *Status) addService(now *service.Status) {
	if now.Has(service.WorkerLost) {
		s.setTasks(now)
	}
	if s.Failure == "" && len(s.Disruptions) == 0 {
		unseen := slices.DeleteFunc(slices.Clone(now.Problems), func(p service.Problem) bool {
			return p.Kind != service.Damaged && p.Kind != service.OtherWriter && p.Kind != service.Unexplained && p.Kind != service.WorkerLost
		})
		if len(unseen) > 0 {
			s.Why = slices.Concat(now.ToUpdate, now.Notes)
			s.addProblems(unseen)
			s.Next = reactions[unseen[0].Kind].step()
			s.Stage = StageDrifted
		}
		if s.Failure != "" {
			s.Stage = StageFailed
		}
	}
	s.setLastProof(now)
	s.UpdatePending = len(now.ToUpdate) > 0
	isUnfinished := now.Record.Pending != nil && s.Disruptions.Has(CauseConnectorStopped, CauseConnectorDeleted)
	if (len(now.Problems) > 0 || isUnfinished) && stepForProblems(now).isUpdate() && s.Stage != StageConflict {
		s.Next = stepForProblems(now)
		if s.Failure != "" {
			s.Next.Why += "; or roll back"
		}
	}
	if !now.Remembered {
		s.Why = append(s.Why, "the state topic does not have the connector yet, so only this state directory can show a recreated topic or a change by hand")
	}
}

// statusOnHold returns the status of a connector that another state directory has taken out of service, or nil if there is none.
func (m *Migration) statusOnHold(now *service.Status) *Status {
	s := m.newStatus(now)
	s.InService = false
	since := offsetmap.At(now.Record.ChangedAt)
	runs := s.Copying == "mirrormaker2"
	switch phase := now.Record.Phase; {
	case now.Unaccounted != "":
		s.Stage = StageStopped
		s.Copying = "unknown"
		s.addProblems([]service.Problem{{Kind: service.Halted, Detail: now.Unaccounted}})
		s.Next.Why = "find out why the connector is stopped"
	case phase == statetopic.Rollback && runs:
		s.Stage = StageDrifted
		s.Why = append(s.Why, fmt.Sprintf("a rollback began at %s, but the connector is %s", since, s.ConnectorState))
		s.Next = cancelRollback
	case phase == statetopic.Rollback && !now.Exists && now.Record.Origin != "":
		s.Stage = StageNoConnector
		s.Why = append(s.Why, fmt.Sprintf("a rollback began at %s, and the connector has been deleted since", since))
		s.Next = recreateInRollback
		s.NotCopyingSince = &since
	case phase == statetopic.Rollback && now.Record.Origin != "":
		s.Stage = StageRolledBack
		s.Why = append(s.Why, fmt.Sprintf("the connector was stopped for a rollback at %s, and the old job has not been given its offsets", since))
		s.Next.Why = "finish the rollback where the state directory is; or cancel it with the update command"
		if !now.JobRuns {
			s.NotCopyingSince = &since
		}
	case phase == statetopic.Returned && runs:
		s.Stage = StageDrifted
		s.Why = append(s.Why, fmt.Sprintf("the topics were returned to Flink at %s, but the connector is %s: the target may have two writers", since, s.ConnectorState))
		s.Next = NextStep{[]string{"update", "--dry-run"}, "after you have set connector.state to stopped, unless the old job is not running"}
	case phase == statetopic.Returned:
		s.Stage = StageHandedBack
		if !now.JobRuns { // it may run on another cluster
			s.Copying = "unknown"
		}
		s.Why = append(s.Why, fmt.Sprintf("the topics were returned to Flink at %s", since))
		s.Next.Why = "to migrate again, make a new cutover once the job runs"
	case phase == statetopic.Cutover && !now.Record.PausedAt.IsZero():
		s.Stage = StageCreated
		if s.Copying == "nothing" {
			s.NotCopyingSince = &since
		}
		s.Why = append(s.Why, fmt.Sprintf("a cutover began at %s, and has not started the connector", since))
		s.Next.Why = "the status in the cutover's state directory gives the next step"
	default:
		return nil
	}
	return s
}

var recreateInRollback = NextStep{
	cancelRollback.Command,
	"to create the connector again, unless the old job has been restarted: neither the copy nor its rollback can continue without it",
}

var cancelRollback = NextStep{
	[]string{"update", "--dry-run", "--cancel-rollback"},
	"to keep the connector, if the old job has not been restarted; otherwise finish the rollback",
}
