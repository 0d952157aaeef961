package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func (a *app) statusCommand() *cobra.Command {
	return a.step("status", "Show the stage of the migration and the next command",
		`status shows the stage of the migration and the next command. It reads the current state
of the clusters, the workers, Flink and state.dir/journal.jsonl; it does not rely on
which command ran last. If there is no plan, it shows whether the connector exists.
After a successful proof, it uses the proofs and the acceptance list to say what remains.

It also shows two kinds of deadline, each with its cause: until when the plan can be
started without losing records, and until when each rollback method works. A deadline
that cannot be determined is marked as such.

status writes nothing and starts nothing. It exits with status 0 if the next command can
proceed, 4 if the live state no longer matches the plan, and 1 if the stage cannot be
determined. In the stage failed, it says what failed and what to do. It then exits with
status 7 after a failed proof or too many duplicates, or with status 6 if the connector
or a task is FAILED.`,
		"the command that it prints",
		func(ctx context.Context) error {
			s, err := a.open(ctx)
			if err != nil {
				return err
			}
			defer s.Close()
			plan, err := session.ReadPlan(s.Dir)
			if err != nil && !errors.Is(err, session.ErrNoPlan) {
				return err
			}
			status, err := s.Steps.Status(ctx, plan)
			if err != nil {
				return err
			}
			if plan == nil && status.Stage == migration.StageNoConnector && !s.StopAttested() {
				status.Next = beforeTheStop(s.Migration)
			}
			if status.Stage == migration.StageApplied && slices.Contains(status.Next.Command, "start") {
				status.Next = migration.NextStep{Command: []string{"show"}, Why: readFirst}
			}
			if status.Stage == migration.StageProven {
				open := session.JournaledOf(s.Dir, status.Plan).Open
				status.Next = afterTheProof(s, plan, status, open)
				if len(open) > 0 {
					status.Stage, status.Why = migration.StageRunning, []string{"the connector is RUNNING; an earlier proof found every record, but the last proof did not"}
				}
			}
			if status.Failure == migration.FailureConnector {
				status.Next.Why = a.names().Fill(status.Next.Why)
			}
			if err := a.printValue(status, func(w io.Writer) { a.statusTable(w, status) }); err != nil {
				return err
			}
			if len(status.Next.Command) > 0 {
				a.next(status.Next.Command...)
			}
			return status.Err()
		})
}

// beforeTheStop returns the next step while the old job still runs, which the library cannot know.
func beforeTheStop(m *config.Migration) migration.NextStep {
	if _, passed := session.Rehearsed(m); passed {
		return migration.NextStep{Command: []string{cutoverOf(m)}, Why: "the rehearsal has passed; fill in the attest section first"}
	}
	return migration.NextStep{Command: []string{"rehearse"}, Why: "a rehearsal tries the migration while the old job runs"}
}

// afterTheProof returns the next step after a proof, using files that the library does not
// know. An unreadable file counts as absent: the step that needs it reports the error.
func afterTheProof(s *session.Session, plan *offsetmap.Plan, status *migration.Status, open map[string]string) migration.NextStep {
	restart, err := migration.ReadProof(filepath.Join(s.Dir, statedir.RestartProof))
	if err != nil || restart.Plan != status.Plan {
		restart = nil
	}
	restart = session.WithJournal(s.Dir, plan, restart)
	mark, err := migration.ReadRestartMark(filepath.Join(s.Dir, statedir.RestartMark))
	marked := err == nil && mark.Plan == status.Plan
	_, attested := s.Acceptance[migration.AcceptRestart]
	list, _ := statedir.Read[migration.AcceptanceList](filepath.Join(s.Dir, statedir.Acceptance), migration.AcceptanceListKind)
	again := []string{"watch", "--after-restart"}
	switch {
	case restart != nil && !restart.ShowsEveryRecord():
		return migration.NextStep{Command: again, Why: "the proof of the restart ended with " + restart.Outcome}
	case restart != nil && restart.Err() != nil && !attested:
		return migration.NextStep{Command: again, Why: "the proof of the restart ended with " + restart.Outcome + "; if the restart cannot be proven, attest it under acceptance.restart"}
	case len(open) > 0:
		return migration.NextStep{Command: watchAgain, Why: "the last proof ended with " + slices.Min(slices.Collect(maps.Values(open)))}
	case restart == nil && marked && !attested:
		return migration.NextStep{Command: again, Why: "a restart was marked; restart the workers one by one first"}
	case list != nil && list.Plan == status.Plan && list.Complete:
		return migration.NextStep{Command: []string{}, Why: fmt.Sprintf("the migration is done, accepted at %s; keep its report, its evidence and the savepoint until the rollback window has passed", list.CreatedAt)}
	default:
		return status.Next
	}
}

func (a *app) statusTable(w io.Writer, s *migration.Status) {
	line(w, "connector", s.Connector)
	line(w, "plan", dash(s.Plan))
	line(w, "stage", s.Stage)
	for _, why := range s.Why {
		line(w, "seen", why)
	}
	next := s.Next.Why
	if len(s.Next.Command) > 0 {
		next = strings.Join(s.Next.Command, " ") + ": " + next
	}
	line(w, "next", next)
	for _, digest := range s.Earlier {
		line(w, "earlier wave", digest)
	}
	if s.LatestStart != nil || len(s.LatestRollback) > 0 {
		fmt.Fprintln(w)
		line(w, "POSSIBLE", "AT LEAST UNTIL")
	}
	if s.LatestStart != nil {
		line(w, "start", *s.LatestStart)
	}
	for _, way := range s.LatestRollback {
		line(w, "rollback by "+way.Way, way.Latest)
	}
	if len(s.Against) > 0 {
		fmt.Fprintf(w, "\nWhat blocks the next step:\n\n")
		foldedTable(w, s.Against)
		remediesTable(w, remedies(s.Against, a.names()))
	}
	if len(s.Unknown) > 0 {
		fmt.Fprintf(w, "\nWhat could not be checked:\n\n")
		foldedTable(w, s.Unknown)
	}
}
