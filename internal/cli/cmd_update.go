package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/osuser"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func (a *app) updateCommand() *cobra.Command {
	var approval migration.Approval
	cmd := a.step("update", "Apply the connector's config from the repository, while it keeps copying",
		`update compares the running connector with the config in the migration's files.
--dry-run shows the difference and a digest, and --approve applies it. The connector keeps
its offsets and is not stopped; its tasks restart. With Strimzi, update patches the resource.

Tasks, tuning, credentials, offset syncs and the addresses of the same clusters can change.
A new topic is copied from its first record, and watch proves it. A change that would lose
or misplace records is refused with status 3. A change that was made on the connector itself
is restored, or approved if the files have it too.

update waits until the tasks copy with the new config. If they do not, it restores the old
config, and exits with status 6. After an interruption, run the same command again.

If nothing differs, or the migration is not cut over or is rolled back, update writes
nothing and exits with status 0, so a pipeline can run it on every commit. If -f is a
directory, one digest covers all differences that are not refused. They are applied one
after another, up to the first that fails.`,
		"{program} -f migration.yaml watch",
		func(ctx context.Context) error {
			if a.isSet {
				return a.updateSet(ctx, approval)
			}
			return a.update(ctx, approval)
		})
	cmd.Example = "  {program} -f migrations update --dry-run\n  {program} -f migrations update --approve sha256:..."
	flags := cmd.Flags()
	flags.Bool("dry-run", false, "only show the difference and its digest, which is the default")
	flags.StringVar(&approval.Digest, "approve", "", "the digest of the difference that you approve")
	flags.StringVar(&approval.By, "by", osuser.Name(), "who approves")
	cmd.MarkFlagsMutuallyExclusive("dry-run", "approve")
	return cmd
}

func (a *app) update(ctx context.Context, approval migration.Approval) error {
	s, err := a.openFiles()
	if err != nil {
		return err
	}
	defer s.Close()
	var u *migration.Update
	if approval.Digest == "" {
		u, err = workspaceOf(s).DryRunUpdate(ctx)
	} else {
		u, err = workspaceOf(s).Update(ctx, approval)
	}
	if err != nil {
		return err
	}
	return a.printUpdates(u, u.Digest, []workspace.Result[*migration.Update]{{Name: s.Connector.Name, Value: u}})
}

func (a *app) updateSet(ctx context.Context, approval migration.Approval) (err error) {
	var results []workspace.Result[*migration.Update]
	var digest string
	if approval.Digest == "" {
		results, digest, err = a.set().DryRunUpdate(ctx)
	} else {
		results, err = a.set().Update(ctx, approval)
	}
	explainEach(a, a.errs, results)
	document := struct {
		Digest     string                              `json:"digest,omitempty"`
		Migrations []resultDocument[*migration.Update] `json:"migrations"`
	}{digest, documentsOf(a, results)}
	return cmp.Or(err, a.printUpdates(document, digest, results))
}

var updateStates = map[migration.UpdateState]string{
	migration.UpdateNotCopying: "nothing to update: it is not cut over, is rolled back, or is stopped for a wave",
	migration.UpdateUnchanged:  "no difference",
	migration.UpdatePending:    "to be updated",
	migration.UpdateApplied:    "updated",
}

// printUpdates prints the updates, and their digest unless it is empty.
func (a *app) printUpdates(document any, digest string, results []workspace.Result[*migration.Update]) error {
	pending := false
	err := a.printValue(document, func(w io.Writer) {
		for _, r := range results {
			u, state := cmp.Or(r.Value, &migration.Update{}), "not updated"
			if r.Err == nil {
				state = updateStates[u.State]
				pending = pending || u.State == migration.UpdatePending
			}
			fmt.Fprintf(w, "%s: %s\n", escape.Name(r.Name), state)
			for _, c := range u.Changes {
				fmt.Fprintf(w, "  %s\t%q -> %q\n", escape.Name(c.Key), c.Old, c.New)
			}
			list := func(label string, names []string) {
				if len(names) > 0 {
					fmt.Fprintf(w, "  %s: %s\n", label, strings.Join(escape.Names(names), ", "))
				}
			}
			list("changed on the connector without an approval", u.Drift)
			list("new topics, copied from their first record and not returned to Flink by a rollback", u.Added)
			if u.State == migration.UpdateApplied {
				fmt.Fprintln(w, either(u.Copied, "  the tasks copy with the new config", "  the tasks run with the new config; the source is idle, so no copy was seen"))
			}
		}
		if digest != "" {
			fmt.Fprintln(w, "digest", digest)
		}
	})
	if pending && digest != "" {
		a.note("note: the tasks restart. A task that cannot commit its offsets first duplicates records, which the next proof counts")
		a.next("update", "--approve", digest)
	}
	return err
}
