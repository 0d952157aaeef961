package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
)

func (a *app) statusCommand() *cobra.Command {
	return a.step("status", "Show the stage of the migration and the next command",
		`status shows the stage of the migration and the next command. It reads the current state
of the clusters, the workers, Flink and state.dir/journal.jsonl; it does not rely on
which command ran last. If there is no plan, it shows whether the connector exists.
After a successful proof, it uses the proofs and the acceptance list to say what remains.

If neither the old job nor the connector is copying, it says since when. After a cutover
was killed in its pause, the next command continues it, and the exit status is 3.

After the start, status needs no state directory. For each topic, it finds out what copies
it, how far behind it is, and what the comparisons have verified. "Proven" has the time of the
last comparison. The lag is the age of the oldest record that is not copied yet, by its
timestamp. If records wait, status takes seconds, rarely minutes, to see whether they move.

During the rollback window, it also shows two kinds of deadline, each with its cause: until when the plan can be
started without losing records, and until when each rollback method works. A deadline
that cannot be determined is marked as such.

status writes nothing and starts nothing. It exits with status 0 if the next command can
proceed, and 1 if the stage cannot be determined. Otherwise it says what to do, and exits with:

  4  if the live state differs from the plan, the old job runs again, another producer writes
     to the target, or a person has deleted, stopped or paused the connector;
  6  if a task is FAILED, records wait without progress, a lag of two minutes keeps growing,
     the lag has used half of the retention, or no job runs after a rollback;
  7  if the target lacks records, a log was truncated, or there are too many duplicates;
  8  if a topic is not copied or cannot be verified, or a transaction on the source hangs.

A Kafka cluster or Connect cluster that does not answer is named within seconds. So is
Flink, until its job has been stopped.

If -f is a directory of migrations, status prints a line for each: the topics, the stage,
what is copying, the lag, the last proof and the next command. Details follow only for those
that need attention. The exit status
is 0 if every migration is healthy and no server is down. Otherwise it is that of the most
serious problem, such as a connector in service that has no files.`,
		"the command that it prints",
		func(ctx context.Context) error {
			if a.isSet {
				return a.statusOfSet(ctx)
			}
			s, err := a.openUnconnected()
			if err != nil {
				return err
			}
			defer s.Close()
			status, err := workspaceOf(s).Status(ctx)
			if err != nil {
				return err
			}
			if err := printAs(a, status, a.statusTable); err != nil {
				return err
			}
			if len(status.Next.Command) > 0 {
				a.next(status.Next.Command...)
			}
			return status.Err()
		})
}

func (a *app) statusOfSet(ctx context.Context) error {
	results, verdict := a.set().Status(ctx)
	if len(results) == 0 {
		return a.errNoMigration(verdict)
	}
	copiedBy := map[string]bool{}
	var interrupted []string // continues a cutover whose job may still be stopping
	cutover := []string{"cutover", "--dry-run"}
	err := a.printValue(documentsOf(a, results), func(w io.Writer) {
		tables.Line(w, "NAME", "TOPICS", "STAGE", "COPYING", "LAG", "LAST PROOF", "NEXT")
		for _, r := range results {
			tables.Line(w, tables.Overview(w, r.Name, r.Value)...)
			if r.Value != nil {
				copiedBy[r.Value.Copying] = true
				if next := r.Value.Next.Command; slices.Contains(next, "cutover") && slices.Contains(next, "--by") {
					interrupted = next
				} else if slices.Contains(next, "cutover") && slices.Contains(next, "--approve") {
					cutover = next
				}
			}
		}
		explainEach(a, w, results)
	})
	// Otherwise the steps in the rows come first. In a Helm release, each migration's own Job makes its draft.
	switch {
	case verdict != nil, a.pod != nil:
	case interrupted != nil:
		a.next(interrupted...)
	case copiedBy["flink"] && !copiedBy["nothing"]:
		a.next(cutover...)
	}
	return cmp.Or(err, verdict)
}

// errNoMigration keeps the wrong directory from passing as healthy. cause may be nil.
func (a *app) errNoMigration(cause error) error {
	return cmp.Or(cause, hint.Usagef("%s has no migrations: [[{run:init --all} writes them||{run:init --all} writes them||the first dry run of each entry adds one]]", a.file))
}

// rollbackLabels describes each [migration.RollbackPath.Way] in plain words.
var rollbackLabels = map[string]string{
	"savepoint":         "rollback to the old savepoint",
	"committed offsets": "rollback to the cutover offsets",
	"boundary":          "rollback to Connect's offsets",
	"rollbackWindow":    "rollback window",
}

func statusHead(w io.Writer, s *migration.Status) {
	tables.Line(w, "connector", s.Connector)
	tables.Line(w, "plan", tables.Dash(s.Plan))
	tables.Line(w, "stage", s.Stage)
	if s.InService {
		tables.Field(w, "savepoint", s.Savepoint)
	}
	if s.NotCopyingSince != nil {
		tables.Fieldf(w, "copying", "nothing since %s", s.NotCopyingSince)
	} else if s.Stage == migration.StageHandedBack {
		tables.Field(w, "copying", s.Copying)
	}
	if s.Topics != nil {
		tables.Line(w, "lag", tables.Lag(s))
	}
	tables.Lines(w, "seen\t", s.Why)
	advice := s.Next.Why
	if len(s.Next.Command) > 0 {
		advice = strings.Join(s.Next.Command, " ") + ": " + advice
	}
	tables.Line(w, "advice", advice)
	tables.Lines(w, "earlier wave\t", s.Earlier)
	if s.LatestStart != nil || len(s.LatestRollback) > 0 {
		fmt.Fprintln(w)
		tables.Line(w, "ACTION", "POSSIBLE AT LEAST UNTIL")
	}
	if s.LatestStart != nil {
		tables.Line(w, "start", s.LatestStart)
	}
}

func (a *app) statusTable(w io.Writer, s *migration.Status) {
	statusHead(w, s)
	for _, path := range s.LatestRollback {
		tables.Line(w, cmp.Or(rollbackLabels[path.Way], "rollback to "+path.Way), path.Latest)
	}
	if len(s.Against) > 0 {
		fmt.Fprintf(w, "\nWhat blocks the next step:\n\n")
		tables.FoldedFindings(w, s.Against)
		remediesTable(w, a.remedies(s.Against))
	}
	if len(s.Unknown) > 0 {
		fmt.Fprintf(w, "\nWhat could not be checked:\n\n")
		tables.FoldedFindings(w, s.Unknown)
	}
}
