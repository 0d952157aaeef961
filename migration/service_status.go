package migration

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file gives the verdict of package service the form of a migration's status. It adds no judgement.

// causes and failures give each kind of problem its released name. A problem that neither has makes the stage unknown.
var (
	causes = map[judge.Kind]DisruptionCause{
		judge.JobRunning: CauseJobRunning, judge.OtherWriter: CauseOtherWriter,
		judge.Deleted: CauseConnectorDeleted, judge.Misnamed: CauseConnectorDeleted, judge.Halted: CauseConnectorStopped,
	}
	failures = map[judge.Kind]Failure{
		judge.Damaged: FailureProof, judge.Unrepairable: FailureProof,
		judge.TaskFailed: FailureConnector, judge.RecordRefused: FailureConnector, judge.KeepsFailing: FailureConnector,
		judge.ExpiringStopped: FailureRetention, judge.Expiring: FailureRetention,
		judge.NoPartition: FailureStalled, judge.WorkerLost: FailureStalled, judge.NoTasks: FailureStalled, judge.TasksMissing: FailureStalled,
		judge.NoProgress: FailureNoProgress, judge.FallsBehind: FailureFallsBehind, judge.OpenTransaction: FailureOpenTransaction,
		judge.Duplicates: FailureDuplicates, judge.TopicMissing: FailureTopic,
		judge.NeverCopied: FailureUncovered, judge.LeftBehind: FailureUncovered, judge.Unverifiable: FailureUncovered, judge.Hidden: FailureUncovered,
		judge.Unexplained:      FailureUnexplained,
		judge.ComparisonBehind: FailureComparisonBehind, judge.Unsaved: FailureStateTopic, judge.Uncompacted: FailureStateTopic,
	}
)

// disruptionsOf returns the first problem of each cause.
func disruptionsOf(problems judge.Problems) (found Disruptions) {
	for _, p := range problems {
		if cause := causes[p.Kind]; cause != "" && !found.Has(cause) {
			found = append(found, Disruption{cause, p.Detail})
		}
	}
	return found
}

// resumeDelay is how long a worker may still report STOPPED after it has accepted a resume.
const resumeDelay = 2 * time.Second

// ask calls read, which is [judge.Read] or [judge.Health]. Just after a resume, it gives the worker time to report that.
func (m *Migration) ask(ctx context.Context, past *history.View, c *service.Connector, read func(context.Context, *service.Connector) (*judge.Status, error)) (*judge.Status, error) {
	now, err := read(ctx, c)
	if err != nil || !now.Problems.Has(judge.Halted) || past.LastResume == nil {
		return now, err
	}
	if rest := min(resumeDelay, resumeDelay-m.now().Sub(past.LastResume.At)); rest > 0 && m.sleep(ctx, rest) == nil {
		return read(ctx, c)
	}
	return now, nil
}

// statusOf returns the status for a verdict. The plan may be nil.
func (m *Migration) statusOf(now *judge.Status, plan *offsetmap.Plan) *Status {
	s := &Status{
		APIVersion: offsetmap.APIVersion, Kind: StatusKind, At: offsetmap.At(m.now()), Connector: m.connector, Plan: now.Record.Origin,
		Stage: Stage(now.Stage), Disruptions: disruptionsOf(now.Problems), Next: NextStep(now.Next), InService: now.Managed && !m.offersRollback(now.Record, plan),
		Savepoint: now.Record.Savepoint, DriftedKeys: now.Drift, UpdatePending: len(now.ToUpdate) > 0,
		Against: []offsetmap.Finding{}, Unknown: []offsetmap.Finding{}, LatestRollback: []RollbackPath{}, Earlier: []string{},
	}
	s.setTasks(now.Connector)
	s.setCopying(now)
	s.Why = collect.NonNil(s.Disruptions.details())
	for _, p := range now.Problems {
		if causes[p.Kind] == "" {
			s.Failure = cmp.Or(s.Failure, failures[p.Kind])
			s.Why = append(s.Why, p.Detail)
		}
	}
	s.Why = append(s.Why, now.Why...)
	if !now.Managed {
		return s
	}
	if s.Stage == StageEnded {
		return s
	}
	s.NeedsRestart = now.Problems.Has(judge.TaskFailed, judge.RecordRefused, judge.NoTasks)
	s.Unverified = now.Unverified
	s.Topics = map[string]string{}
	for _, c := range now.Copies {
		s.Topics[c.Topic] = c.Target
	}
	if now.Lag != nil {
		s.LagSeconds = new(now.Lag.Seconds())
		s.LagIsUpperBound = now.LagIsUpperBound
	}
	switch {
	case s.Failure == FailureProof && !m.hasStateTopic():
		s.Next = NextStep{[]string{"rollback"}, "the target is not a correct copy, and the proof has example offsets; " +
			"if you have fixed the cause, a complete run of the watch command that finds every record clears the failure"}
	case !s.InService && now.Problems.Has(judge.Damaged, judge.TaskFailed, judge.RecordRefused, judge.Duplicates, judge.JobRunning, judge.OtherWriter):
		s.Next.Why += "; or roll back"
	}
	return s
}

// offersRollback reports whether the advice about a connector includes the rollback and the sign-off of a plan, which may be nil.
func (m *Migration) offersRollback(r statetopic.Record, plan *offsetmap.Plan) bool {
	if plan == nil || r.Origin != plan.Digest {
		return false
	}
	return !m.hasStateTopic() || r.Phase == statetopic.Running && r.RepairedAt.IsZero() && m.now().Before(r.RollbackUntil)
}

func (s *Status) setTasks(status connectrest.Status) {
	s.ConnectorState = string(status.Connector.State)
	s.Tasks = map[string]int{}
	for _, task := range status.Tasks {
		s.Tasks[string(task.State)]++
	}
}

// setExceptions sets what the last comparison does not cover.
func (s *Status) setExceptions(now *judge.Status) {
	s.Lost = now.Record.Lost + now.LostInEndedTopics
	s.PartlyCompared = collect.SortedUnique(slices.Concat(now.DeletedTopics, now.PartlyCompared))
	for _, c := range now.Copies {
		s.Uncompared += c.Verified.Uncompared
		if since := c.Verified.Since; c.Verified.Partial && since.After(s.ProvenSince) {
			s.ProvenSince = since.UTC().Truncate(time.Microsecond)
		}
	}
}

// setCopying sets what copies the records, and the last comparison.
func (s *Status) setCopying(now *judge.Status) {
	s.Copying = string(now.Copying)
	s.LastProof, s.LastProofAt = now.LastProof, now.LastProofAt.UTC().Truncate(time.Microsecond)
	if now.Managed || now.LastProof != "" {
		s.setExceptions(now)
	}
	switch {
	case now.Copying != judge.Nothing:
		s.NotCopyingSince = nil
	case now.Problems.Has(judge.Halted, judge.Deleted): // it is not known since when
		s.NotCopyingSince = new(s.At)
	case now.Record.Phase.IsRolledBack():
		s.NotCopyingSince = new(offsetmap.At(cmp.Or(now.JobEndedAt, now.Record.IdleSince, now.Record.ChangedAt)))
	case !now.Managed:
		s.NotCopyingSince = cmp.Or(s.NotCopyingSince, new(offsetmap.At(now.Record.ChangedAt)))
	}
}
