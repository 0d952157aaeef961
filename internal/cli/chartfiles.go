package cli

import (
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file turns the declarations that the Helm chart gives a pod into the -f of the pod's command.

// nameOf returns the name of the migration that a declaration's file describes.
func nameOf(path string) string { return strings.TrimSuffix(filepath.Base(path), ".yaml") }

// readDeclarations reads the pod's own declaration, and those beside it.
func (r *jobRun) readDeclarations() error {
	paths, _ := filepath.Glob(filepath.Join(filepath.Dir(r.file), "*.yaml")) // the pattern is valid
	isAlone := r.directory == "" || !slices.Contains(paths, r.file)
	if isAlone && r.name != "" {
		paths = []string{r.file}
	}
	r.declared = map[string]*workspace.Declaration{}
	for _, path := range paths {
		name := nameOf(path)
		r.only = append(r.only, name)
		declared, err := workspace.ReadDeclaration(path, r.workspaceOptions())
		switch {
		case err == nil:
			r.declared[name] = declared
		case r.name != "": // a mistake in one migration must not end the watch of the others
			return err
		}
		if name == r.name {
			r.dir = declared.Dir()
		}
	}
	return nil
}

func (r *jobRun) history(name string) *history.View { return session.History(r.declared[name].Dir()) }

func (r *jobRun) hasStarted(name string) bool { return r.history(name).Progress.Started }

// pathOf returns the file of a migration in the release's directory.
func (r *jobRun) pathOf(name string) string {
	return filepath.Join(r.directory, name, config.FileName)
}

// complete writes the file of a migration, and makes it the -f of the command.
func (r *jobRun) complete(ctx context.Context, name string, o workspace.CompleteOptions) error {
	if unapproved := o.Update && !o.Pin; r.directory != "" && !unapproved {
		o.Copy = r.pathOf(name)
	}
	path, found, err := r.declared[name].Complete(ctx, o)
	a := r.about(r.pathOf(name))
	switch {
	case err == nil:
		r.file = either(len(r.only) > 1 && o.Copy != "", o.Copy, path) // a rollback finds the siblings beside the copy
		return nil
	case found != nil && found.Manifest != "":
		err = cmp.Or(a.printPage(func(w io.Writer) { manifestText(w, found) }), err)
	default:
		err = a.initFailure(found, err)
	}
	return a.failJob(hint.Next(err, "%s, after you fix the cause", r.chart.command(r.words)))
}

// approvesSiblings reports whether the command has a digest that covers several migrations.
func (r *jobRun) approvesSiblings() bool {
	_, err := os.Stat(filepath.Join(r.directory, "state", statedir.Named("draft", r.step.flags["approve"])))
	return len(r.only) > 1 && err == nil
}

// isUpdate reports whether the command is an update, or a dry run or an approval that can only mean one.
func (r *jobRun) isUpdate() bool {
	if r.directory == "" || !r.hasStarted(r.name) {
		return r.step.name == "update"
	}
	digest := r.step.flags["approve"]
	ofCutover := slices.ContainsFunc(r.history(r.name).Entries, func(e journal.Entry) bool {
		return e.Act != journal.OpUpdate && slices.Contains([]string{e.Draft, e.Plan}, digest)
	})
	approvesUpdate := r.step.isApproval() && !ofCutover && !r.approvesSiblings()
	return approvesUpdate || r.step.isDryRun()
}

// prepare chooses the command and its -f. The migrations of one Flink job are checked and cut over together.
func (r *jobRun) prepare(ctx context.Context, o workspace.CompleteOptions) error {
	if r.isUpdate() {
		r.words = []string{"update"}
		for _, flag := range []string{"approve", "by", "output"} {
			if value := r.step.flags[flag]; value != "" {
				r.words = append(r.words, "--"+flag, value)
			}
		}
		return r.complete(ctx, r.name, workspace.CompleteOptions{Update: true})
	}
	draftsSiblings := r.step.isDryRun() && len(r.only) > 1
	if !draftsSiblings && !r.approvesSiblings() {
		return r.complete(ctx, r.name, o)
	}
	for _, name := range r.only {
		if err := r.complete(ctx, name, o); err != nil {
			return err
		}
	}
	r.file = r.directory
	return nil
}
