package cli

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/tables"
)

// repairCommand is compare with another ending: see [app.concludeGroups].
func (a *app) repairCommand() *cobra.Command {
	cmd := a.compareCommand()
	cmd.Use = "repair"
	cmd.Short = "Repair the group offsets that compare --groups reports, without a migration file"
	cmd.Long = `repair runs compare --groups, and takes the same flags. It then commits a new offset on the
target wherever a group would skip records, has no offset, or has one outside the log. The new
offset is that of the group's first unread record. Other offsets are not changed.

Do not repair a group that has already moved to the target: it would be rewound. The brokers
refuse a group that has members there, but they cannot see consumers that assign partitions
themselves, such as Flink's.

The report that repair prints is from before the change. Exit status 0 means that every offset
for which a repair is known was written; run compare again for a verdict. If there is nothing
to repair, the exit status is that of compare.`
	cmd.Example = "  {program} translate repair --connect http://connect-1:8083 --connector mirror --groups 'billing.*'"
	return cmd
}

// concludeGroups repairs the groups if that is the command. Otherwise it prints the command that does, and returns the verdict.
func (a *app) concludeGroups(ctx context.Context, f *compareFlags, r *compare.Report, o compare.Options, verdict error) error {
	groups := slices.DeleteFunc(r.Groups, func(g compare.Group) bool { return g.Repairs == nil })
	if len(groups) == 0 {
		return verdict
	}
	if a.running != "repair" {
		f.given["connect"], _ = config.WithoutPasswords(config.PasswordVariable, f.given["connect"]...)
		a.note("hint: unless the groups have already moved to the target, repair their offsets: {program} translate repair %s", f.given.commandLine(f.flags))
		return verdict
	}
	admin, err := kadm.NewOptClient(o.Target...)
	if err != nil {
		return err
	}
	defer admin.Close()
	a.note("repair: committing new offsets; the report above is from before the change")
	for _, g := range groups {
		if refused := admin.CommitAllOffsets(ctx, g.Name, g.Repairs); refused != nil {
			err = fmt.Errorf("group %s was not repaired; stop its consumers on the target: %w", g.Name, refused)
		}
	}
	return err
}

// printGroups lists the groups that are not proven, or all under -o wide, and then the totals.
func printGroups(w io.Writer, groups []compare.Group) {
	var rows [][]any
	var skipped, repeated int64
	for _, g := range groups {
		skipped += g.Skipped
		repeated += g.Repeated
		if _, wide := w.(tables.Wide); wide || g.Reason != "" {
			rows = append(rows, []any{g.Name, g.Skipped, g.Repeated, g.Reason})
		}
	}
	screenOfRows(w, []any{"GROUP", "SKIPS", "REPEATS", "PROBLEM"}, rows)
	if groups != nil {
		fmt.Fprintf(w, "groups: %d checked; records that they would skip: %d, read again: %d (-o wide lists each group)\n", len(groups), skipped, repeated)
	}
}
