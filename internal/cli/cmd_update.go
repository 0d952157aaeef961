package cli

import (
	"cmp"
	"context"
	"io"
	"slices"

	"github.com/spf13/cobra"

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
		func(ctx context.Context) error { return a.update(ctx, approval) })
	cmd.Example = "  {program} -f migrations update --dry-run\n  {program} -f migrations update --approve sha256:..."
	flags := cmd.Flags()
	flags.Bool("dry-run", false, "only show the difference and its digest, which is the default")
	flags.StringVar(&approval.Digest, "approve", "", "the digest of the difference that you approve")
	flags.StringVar(&approval.By, "by", osuser.Name(), "who approves")
	cmd.MarkFlagsMutuallyExclusive("dry-run", "approve")
	return cmd
}

// updateDocument is the output of update, for a directory and for one migration.
type updateDocument struct {
	Digest     string                              `json:"digest,omitempty"`
	Migrations []resultDocument[*migration.Update] `json:"migrations"`
}

const updatePage = `{{range .Migrations}}{{.Name}}: {{if .Error}}not updated
{{else}}{{with .Result}}
{{- if eq .State "not-copying"}}nothing to update: it is not cut over, is rolled back, or is stopped for a wave
{{else if eq .State "unchanged"}}no difference
{{else if eq .State "pending"}}to be updated
{{else if .Copied}}updated, and the tasks copy with the new config
{{else}}updated, and the tasks run; the source is idle, so no copy was seen
{{end}}
{{- range .Changes}}  {{.Key}}	{{with .Old}}{{printf "%q" .}}{{else}}(not set){{end}} -> {{with .New}}{{printf "%q" .}}{{else}}(not set){{end}}
{{end}}
{{- range .Drift}}  changed on the connector without an approval: {{.}}
{{end}}
{{- range .Added}}  new topic {{.}}: it is copied from its first record, and a rollback does not return it to Flink
{{end}}{{end}}{{end}}{{end}}
{{- with .Digest}}digest {{.}}
{{end}}`

func (a *app) update(ctx context.Context, approval migration.Approval) (err error) {
	var results []workspace.Result[*migration.Update]
	var digest string
	switch {
	case !a.isSet:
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
		results = append(results, workspace.Result[*migration.Update]{Name: s.Connector.Name, Path: a.file, Value: u})
		digest = u.Digest
	case approval.Digest == "":
		results, digest, err = a.set().DryRunUpdate(ctx)
	default:
		results, err = a.set().Update(ctx, approval)
	}
	document := updateDocument{digest, documentsOf(a, results)}
	printErr := a.printValue(document, func(w io.Writer) { printPage(w, updatePage, document) })
	explainEach(a, a.errs, results)
	isPending := func(r workspace.Result[*migration.Update]) bool {
		return r.Err == nil && r.Value.State == migration.UpdatePending
	}
	if approval.Digest == "" && slices.ContainsFunc(results, isPending) {
		a.note("note: the tasks will restart. A task that cannot commit its offsets first duplicates records, which count against the next proof's limit")
		a.next("update", "--approve", digest)
	}
	return cmp.Or(err, printErr)
}
