package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func (a *app) rehearseCommand() *cobra.Command {
	var o workspace.RehearseOptions
	cmd := a.step("rehearse", "Try the cutover with scratch topics, and measure the pause and the rate",
		`rehearse runs the steps of cutover on the real clusters and workers. It uses a temporary
connector and source alias, flinkmm2-rehearsal-ID, and copies into scratch topics on the
target whose names begin the same way. It prints the proof, and the pause that a cutover
would have had if it was approved in advance. It also prints the connector's rate and the
source's, and exits with status 6 if the connector falls behind.

rehearse also runs the checks of preflight for the real topics. It does not pass while a
finding would block the real plan after the stop.

The old job may keep running, and you do not have to attest anything yet. Any savepoint
of the job works, but use a recent one: all records after it are copied. If the migration
file has flink.rest and no savepoint, Flink takes one, and a second one that stands in for
the stop. These savepoints are not deleted.

rehearse writes nothing to the source, the real target topics, the real connector or the
migration's journal. Its files are in state.dir/rehearsal.

At the end it deletes its connector, offsets and topics, even after a failure or Ctrl-C.
It never deletes anything that it did not create. If it is killed, the next rehearse
cleans up first; --cleanup only cleans up. {program} acls lists the ACLs that it needs.`,
		"{program} -f migration.yaml cutover --dry-run",
		func(ctx context.Context) error { return a.rehearse(ctx, o) })
	flags := cmd.Flags()
	flags.StringVar(&o.Savepoint, "savepoint", "", "rehearse from this savepoint instead of positions.savepoint")
	flags.DurationVar(&o.Within, "within", 10*time.Minute, "how long to wait for the first records, and then for all")
	flags.BoolVar(&o.CleanupOnly, "cleanup", false, "only remove what a killed rehearsal left")
	return cmd
}

func (a *app) rehearse(ctx context.Context, o workspace.RehearseOptions) error {
	// Neither a closed terminal nor a closed pipe may end the process before it has cleaned up.
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP)
	defer stop()
	signal.Ignore(syscall.SIGPIPE)

	if err := a.readFile(func(m *config.Migration) {
		if m.Positions.From == "savepoint" { // init may have left it empty
			m.Positions.Savepoint = cmp.Or(o.Savepoint, m.Positions.Savepoint)
		}
	}); err != nil {
		return err
	}
	m := a.read
	if err := m.RequirePositions(); err != nil && !o.CleanupOnly {
		return err
	}
	if o.Savepoint != "" {
		m.Positions.From = "savepoint"
		m.SavepointFlag = "--savepoint"
	}
	s, err := session.Open(ctx, m, a.options())
	if err != nil {
		return err
	}
	defer s.Close()
	progress := a.progress()
	o.Progress = progress.Show
	r, err := workspaceOf(s).Rehearse(ctx, o)
	progress.End()
	switch {
	case err == nil && o.CleanupOnly:
		return a.printValue(struct {
			Removed string `json:"removed"`
		}{r.Connector}, textf("nothing is left of any rehearsal\n"))
	case r == nil:
	case r.Proof != nil, r.Pace != nil, a.output == "table":
		err = errors.Join(err, printAs(a, r, rehearsalTable))
	}
	next := hint.Of(err).Next
	copied := r != nil && r.PauseMillis > 0 // any findings are then about the real migration
	lacksACL := slices.ContainsFunc(blocking(err), func(f offsetmap.Finding) bool { return f.Check == checkid.TargetRights })
	switch {
	case err == nil:
		a.next(cutoverOf(m)...)
	case slices.Contains(next.Step(), "--cleanup"): // something is left
	case ctx.Err() != nil:
		return hint.Next(fmt.Errorf("rehearse: interrupted: %w", ctx.Err()), "%s", next)
	case copied:
	case lacksACL, unauthorized(err):
		a.printRehearsalACLs()
	}
	return err
}

// cutoverOf returns the command that leads through the cutover. The cutover command can stop a job
// only with a savepoint.
func cutoverOf(m *config.Migration) []string {
	if m.Positions.From == "savepoint" {
		return []string{"cutover", "--dry-run"}
	}
	return []string{"run"}
}

func rehearsalTable(w io.Writer, r *workspace.Rehearsal) {
	if len(r.Findings) > 0 {
		tables.FoldedFindings(w, r.Findings)
		fmt.Fprintln(w)
	}
	if r.Proof != nil {
		proofTable(w, r.Proof, screenRows)
	}
	if r.PauseMillis != 0 {
		rehearsalTimes(w, r)
	}
	if r.Pace != nil {
		fmt.Fprintln(w, r.Pace)
	}
}

func rehearsalTimes(w io.Writer, r *workspace.Rehearsal) {
	seconds := func(millis int64) string { return fmt.Sprintf("%.1fs", float64(millis)/1000) }
	fmt.Fprintln(w)
	tables.Line(w, "STEP", "TOOK")
	for _, step := range r.Steps {
		name := step.Name
		if name == "create" {
			name += " (before the pause)"
		}
		tables.Line(w, name, seconds(step.Millis))
	}
	fmt.Fprintf(w, "\npause: %s from the request to stop the job until the first copy of the slowest busy partition; all records were proven %s later\n",
		seconds(r.PauseMillis), seconds(r.CaughtUpMillis))
	fmt.Fprintln(w, "not included: the last commit of an exactly-once sink, and a stop or an approval by hand")
}
