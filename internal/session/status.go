package session

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Status returns the stage of the migration. It refines the next step with what package migration
// does not know: the rehearsal, and the files in the state directory.
func (s *Session) Status(ctx context.Context) (*migration.Status, error) {
	plan, err := ReadPlan(s.Dir)
	if err != nil && !errors.Is(err, ErrNoPlan) {
		return nil, err
	}
	status, err := s.Steps.Status(ctx, plan)
	if err != nil {
		return nil, err
	}
	cutoverBegun := slices.Equal(status.Next.Command, []string{"cutover"})
	switch {
	case cutoverBegun:
		status.Next = s.afterDraft(status)
	case plan == nil && status.Stage == migration.StageNoConnector && !s.StopAttested():
		status.Next = s.beforeStop()
	case status.Stage == migration.StageProven:
		open := History(s.Dir).Plan(status.Plan).Proofs.Open
		status.Next = s.afterProof(plan, status, open)
		if len(open) > 0 {
			status.Stage, status.Why = migration.StageRunning, []string{"the connector is RUNNING; an earlier proof found every record, but a later proof did not"}
		}
	}
	return status, nil
}

// beforeStop returns the next step while the old job still runs.
func (s *Session) beforeStop() migration.NextStep {
	if s.Connector.Resource != "" {
		return migration.NextStep{Command: []string{"preflight"}, Why: "the checks can run while the old job runs"}
	}
	if _, passed := Rehearsed(s.Migration); !passed {
		return migration.NextStep{Command: []string{"rehearse"}, Why: "a rehearsal tries the migration while the old job runs"}
	}
	command := "run"
	if s.Positions.From == "savepoint" {
		command = "cutover"
	}
	return migration.NextStep{Command: []string{command}, Why: "the rehearsal has passed; fill in the attest section first"}
}

// afterDraft returns the next step if a cutover has made a draft and has not tried to stop the
// job. The command has no digest that could be pasted, because an approval follows a review.
func (s *Session) afterDraft(status *migration.Status) migration.NextStep {
	digest := ""
	for _, e := range History(s.Dir).Entries {
		switch {
		case e.Connector != s.Connector.Name:
		case e.Act == journal.OpDraft:
			digest = e.Draft
		case e.Act == journal.OpStopJob, e.Plan != "":
			digest = ""
		}
	}
	if digest == "" {
		return status.Next
	}
	draft, err := migration.ReadDraft(s.PathOf(migration.DraftFile(digest)))
	if err != nil || !status.At.Before(draft.Body.ExpiresAt.Time) {
		return migration.NextStep{Command: []string{"cutover", "--dry-run"}, Why: "the last draft has expired or cannot be read"}
	}
	return migration.NextStep{Command: []string{"cutover", "--approve", "DIGEST"}, Why: "give the digest of the draft that you have reviewed, to stop the job and switch to the connector"}
}

// afterProof returns the next step after a proof, using files that package migration does not
// know. An unreadable file counts as absent: the step that needs it reports the error.
func (s *Session) afterProof(plan *offsetmap.Plan, status *migration.Status, open map[string]string) migration.NextStep {
	restart, err := migration.ReadProof(s.PathOf(statedir.RestartProof))
	if err != nil || restart.Plan != status.Plan {
		restart = nil
	}
	restart = WithJournal(s.Dir, plan, restart)
	mark, err := migration.ReadRestartMark(s.PathOf(statedir.RestartMark))
	marked := err == nil && mark.Plan == status.Plan
	_, attested := s.Acceptance[migration.AcceptRestart]
	list, _ := statedir.Read[migration.AcceptanceList](s.PathOf(statedir.Acceptance), migration.AcceptanceListKind)
	afterRestart := []string{"watch", "--after-restart"}
	switch {
	case restart != nil && !restart.ShowsEveryRecord():
		return migration.NextStep{Command: afterRestart, Why: "the proof of the restart ended with " + restart.Outcome}
	case restart != nil && restart.Outcome != "proven" && !attested:
		return migration.NextStep{Command: afterRestart, Why: "the proof of the restart ended with " + restart.Outcome + "; if the restart cannot be proven, attest it under acceptance.restart"}
	case len(open) > 0:
		return migration.NextStep{Command: []string{"watch", "--until", "caught-up"}, Why: "the last proof ended with " + slices.Min(slices.Collect(maps.Values(open)))}
	case restart == nil && marked && !attested:
		return migration.NextStep{Command: afterRestart, Why: "a restart was marked; restart the workers one by one first"}
	case list != nil && list.Plan == status.Plan && list.Complete:
		state := "the migration is done,"
		if len(preflight.NotReplaced(plan.Body.Findings)) > 0 {
			state = "only part of the job is replaced, and that part was"
		}
		return migration.NextStep{Command: []string{}, Why: fmt.Sprintf("%s accepted at %s; keep its report, its evidence and the savepoint until the rollback window has passed", state, list.CreatedAt)}
	case restart == nil && !attested:
		return migration.NextStep{Command: status.Next.Command, Why: status.Next.Why + "; the sign-off needs a restart test first (watch --mark-restart, restart the workers, watch --after-restart), or an attestation under acceptance.restart"}
	default:
		return status.Next
	}
}
