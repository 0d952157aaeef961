package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func (a *app) updateCommand() *cobra.Command {
	var o migration.UpdateOptions
	cmd := a.step("update", "Make the connector match its files: change, stop, end or repair it",
		`update compares the connector with the migration's files. --dry-run shows the difference
and a digest, and --approve applies it. update needs no state directory. With Strimzi, it
patches the resource. The dry run also says how much heap the workers need, and suggests the
settings that a connector lacks for its load.

A change of the config does not stop the connector; its tasks restart. Tasks, tuning,
credentials, offset syncs and the addresses of the same clusters can change. A new topic is
copied from its first record. A topic is removed with a waiver that the dry run prints, or
without one if it no longer exists. A change that would lose or misplace records is refused
with status 3. If the new config does not copy, update restores the old one, and exits with
status 6. A change that was made on the connector itself is restored, or approved if the
files have it too.

connector.state is running, stopped or absent. For absent, update verifies the last records
and deletes the connector; Connect keeps its offsets. update also starts a new copy, adopts a
running connector, restarts failed tasks, and starts or creates a connector that a person has
stopped or deleted. It never starts a connector that is in a cutover, that was rolled back,
or whose target has another writer.

--repair compares both clusters, and rewinds each partition to its first missing record, or
to the start of a recreated topic. The dry run counts the duplicates, and names what the
source no longer has; a waiver accepts that loss. The approval stops the connector, writes
the offsets, reads them back, resumes the connector and verifies the copy. If a task has
failed on a record that the target will never take, the dry run prints a waiver that skips it.

--cancel-rollback starts the connector again after a rollback, unless Flink has been given
its offsets.

If nothing differs, or the migration is not cut over or is rolled back, update exits with
status 0, so a pipeline can run it on every commit. After an interruption, run the same
command again. If -f is a directory, one digest covers all differences that are not
refused. They are applied one after another, up to the first that fails.`,
		"{program} -f migration.yaml watch",
		func(ctx context.Context) error { return a.update(ctx, o) })
	cmd.Example = "  {program} -f migrations update --dry-run\n  {program} -f migrations update --approve sha256:...\n  {program} -f migrations/orders update --dry-run --repair"
	flags := cmd.Flags()
	flags.Bool("dry-run", false, "only show the difference and its digest, which is the default")
	flags.StringVar(&o.Approval.Digest, "approve", "", "the digest of the difference that you approve")
	flags.StringVar(&o.Approval.By, "by", program.User(), "who approves")
	flags.BoolVar(&o.Repair, "repair", false, "also copy again what the target lacks")
	flags.BoolVar(&o.CancelRollback, "cancel-rollback", false, "start the connector again after a rollback that has not given Flink its offsets")
	cmd.MarkFlagsMutuallyExclusive("dry-run", "approve")
	return cmd
}

// updateDocument is the output of update, for a directory and for one migration.
type updateDocument struct {
	Digest     string                              `json:"digest,omitempty"`
	Migrations []resultDocument[*migration.Update] `json:"migrations"`
}

func (a *app) update(ctx context.Context, o migration.UpdateOptions) (err error) {
	var results []workspace.Result[*migration.Update]
	var digest string
	isDryRun := o.Approval.Digest == ""
	if a.isSet {
		results, digest, err = a.set().UpdateWith(ctx, o)
		defer explainEach(a, a.errs, results)
	} else {
		s, openErr := a.openFiles()
		if openErr != nil {
			return openErr
		}
		defer s.Close()
		var u *migration.Update
		u, err = workspaceOf(s).UpdateWith(ctx, o)
		if u == nil || err != nil && (u.State != migration.UpdatePending && u.State != migration.UpdateApplied || a.output == "json") {
			return err
		}
		results = append(results, workspace.Result[*migration.Update]{Name: s.Connector.Name, Path: a.file, Value: u, Err: err})
		if err == nil {
			digest = u.Digest
		}
	}
	isOffered := slices.ContainsFunc(results, func(r workspace.Result[*migration.Update]) bool {
		return r.Err == nil && r.Value.State == migration.UpdatePending
	})
	if isRefused := err != nil && !isOffered; a.isSet && (!isDryRun || isRefused) {
		digest = ""
	}
	printErr := a.printValue(updateDocument{digest, documentsOf(a, results)}, func(w io.Writer) {
		for _, r := range results {
			printUpdate(w, r, isDryRun)
		}
		switch {
		case digest == "":
		case isDryRun && !isOffered: // the digest is that of earlier updates
			fmt.Fprintln(w, "digest none")
		default:
			fmt.Fprintf(w, "digest %s\n", digest)
		}
	})
	if isDryRun {
		a.adviseApproval(results, o, digest)
	} else if err == nil && a.pod == nil && slices.ContainsFunc(results, isNewCopy) { // a Helm release has its own watching process
		a.next("watch")
	}
	return cmp.Or(err, printErr)
}

func isNewCopy(r workspace.Result[*migration.Update]) bool { return r.Value.Start != "" }

// adviseApproval prints the command that applies the differences that are not refused.
func (a *app) adviseApproval(results []workspace.Result[*migration.Update], o migration.UpdateOptions, digest string) {
	pending, restartsTasks := false, false
	for _, r := range results {
		if r.Err == nil && r.Value.State == migration.UpdatePending {
			pending = true
			restartsTasks = restartsTasks || len(r.Value.Changes) > 0
		}
	}
	if restartsTasks {
		a.note("note: the tasks will restart. If a task cannot commit its offsets in time, its last records are duplicated, unless the workers have exactly-once support")
	}
	if !pending {
		if o.Repair && !slices.ContainsFunc(results, func(r workspace.Result[*migration.Update]) bool { return r.Err != nil }) {
			a.note("note: the records that were verified earlier were not compared again. If you know of a gap in those, first run %s", a.command("watch", "--from-start"))
		}
		return
	}
	command := []string{"update", "--approve", digest}
	if o.Repair {
		command = append(command, "--repair")
	}
	if o.CancelRollback {
		command = append(command, "--cancel-rollback")
	}
	a.next(command...)
}

// printUpdate prints the state of one migration's update, and a line for each difference.
func printUpdate(w io.Writer, r workspace.Result[*migration.Update], isDryRun bool) {
	u := r.Value
	fmt.Fprintf(w, "%s: %s\n", escape.Name(r.Name), summaryOfUpdate(r))
	if u == nil || r.Err != nil && !isDryRun {
		return
	}
	for _, line := range tables.UpdateLines(u) {
		fmt.Fprintf(w, "  %s\n", line)
	}
	if u.Proof != nil {
		since := ""
		if len(u.Rewinds) > 0 {
			since = "; a rewound partition is counted from its rewind"
		}
		summary, limits := summaryOf(u.Proof)
		fmt.Fprintf(w, "  %s%s\n", summary, since)
		tables.Lines(w, "  limit: ", limits)
	}
}

func summaryOfUpdate(r workspace.Result[*migration.Update]) string {
	u := r.Value
	switch {
	case r.Err != nil && (u == nil || u.State != migration.UpdateApplied):
		return "not updated"
	case u.State == migration.UpdateNotCopying:
		return "nothing to update: it is not cut over, is rolled back, or is stopped for a wave"
	case u.State == migration.UpdateUnchanged:
		return "no difference"
	case u.State == migration.UpdatePending:
		return "to be updated"
	case u.Copied && r.Err == nil:
		return "updated, and the tasks are copying"
	case u.Idle && r.Err == nil:
		return "updated, and the tasks run; no record is waiting"
	default:
		return "updated"
	}
}
