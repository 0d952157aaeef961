package session

import (
	"context"
	"errors"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/service/answers"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/stage"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// status returns the stage of the migration, with what package migration does not know: the migration
// file, the files in the state directory, and the servers' first answers.
func (s *Session) status(ctx context.Context, servers answers.Shared, inSet bool) (*migration.Status, error) {
	var status *migration.Status
	for { // a cutover may save a plan while the clusters are read
		plan, err := ReadPlan(s.Dir)
		digest := ""
		if err == nil {
			digest = plan.Digest
		} else if !errors.Is(err, ErrNoPlan) {
			return nil, err
		}
		if status != nil && status.Plan == digest {
			return status, nil
		}
		servers.Files = func(past *history.View) *stage.Files { return s.filesFor(plan, past, inSet) }
		status, err = answers.Give(s.Steps, servers).Status(ctx, plan)
		if err != nil {
			return nil, err
		}
		if status.InService || plan == nil && status.Plan != "" { // the plan is that of another state directory, or no longer matters
			return status, nil
		}
		if servers.Connector() != nil && status.Topics != nil && status.Failure == "" { // the plan is the one that is copying
			return status, nil
		}
	}
}

// AfterReview returns the next command for a person who has just read a plan that can still be applied.
func AfterReview(dir string, plan *offsetmap.Plan) []string {
	return stage.Of(stage.Facts{Plan: plan, Journal: History(dir)}).Next.Command
}

// filesFor reads what the files add to the journal. The plan may be nil.
func (s *Session) filesFor(plan *offsetmap.Plan, past *history.View, inSet bool) *stage.Files {
	f := &stage.Files{StopAttested: s.StopAttested(), FromSavepoint: s.Positions.From == "savepoint", Strimzi: s.Connector.Resource != "", InSet: inSet}
	f.NoJob, f.NewCopy = !s.ReplacesJob(), s.Connector.Start != ""
	_, f.Rehearsed = Rehearsed(s.Migration)
	_, f.RestartAttested = s.Acceptance[migration.AcceptRestart]
	f.DraftValid = s.validDraft(past.Draft) != nil
	if !past.IdleSince.IsZero() { // the approval matters only in the pause
		if approved := s.validDraft(past.StopRequest); approved != nil {
			f.ApprovalValid = !past.StoppedFor(plan) || approved.Difference(plan.Body) == ""
		}
	}
	if plan == nil {
		return f
	}
	if restart, err := migration.ReadProof(s.PathOf(statedir.RestartProof)); err == nil && restart.Plan == plan.Digest {
		f.RestartOutcome = restart.WithJournal(plan, past.Entries).Outcome
	}
	mark, err := migration.ReadRestartMark(s.PathOf(statedir.RestartMark))
	f.RestartMarked = err == nil && mark.Plan == plan.Digest
	list, _ := statedir.Read[migration.AcceptanceList](s.PathOf(statedir.Acceptance), migration.AcceptanceListKind)
	if list != nil && list.Plan == plan.Digest && list.Complete {
		f.SignedOff = list.CreatedAt.Time
	}
	return f
}

// validDraft returns the draft that an entry names. It returns nil if the entry is nil, or if the draft
// has expired or cannot be read.
func (s *Session) validDraft(e *journal.Entry) *migration.Draft {
	if e == nil {
		return nil
	}
	draft, err := migration.ReadDraft(s.PathOf(migration.DraftFile(e.Draft)))
	if err != nil || !time.Now().Before(draft.Body.ExpiresAt.Time) {
		return nil
	}
	return draft
}

// NoFilesDetail describes a connector in service that has no files.
func NoFilesDetail(connector string) string {
	return "connector " + connector + " is in service, but no migration of the directory names it, so nothing verifies or updates it"
}

// StatusWithoutFiles returns the status of such a connector.
func StatusWithoutFiles(connector string) *migration.Status {
	return &migration.Status{
		APIVersion: offsetmap.APIVersion, Kind: migration.StatusKind, At: offsetmap.At(time.Now()), Connector: connector, InService: true,
		Stage: migration.StageFailed, Failure: migration.FailureNoFiles, Copying: "unknown", Why: []string{NoFilesDetail(connector)},
		Next:    migration.NextStep{Why: "restore its files; to end the copy, set connector.state to absent there"},
		Against: []offsetmap.Finding{}, Unknown: []offsetmap.Finding{}, LatestRollback: []migration.RollbackPath{}, Earlier: []string{},
	}
}
