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

// A jobRun is the command of a pod, with the migrations that it may work on.
type jobRun struct {
	*app
	step     stepCommand
	words    []string // what is run, which differs from step for an update; nil if there is nothing to do
	declared map[string]*workspace.Declaration
}

// nameOf returns the name of the migration that a declaration's file describes.
func nameOf(path string) string { return strings.TrimSuffix(filepath.Base(path), ".yaml") }

// read reads the pod's declarations.
func (r *jobRun) read() error {
	j, paths := r.chart, []string{r.file}
	if j.directory != "" {
		paths, _ = filepath.Glob(filepath.Join(filepath.Dir(r.file), "*.yaml")) // the pattern is valid
	}
	if os.Getenv(wholeVariable) != "" {
		j.name = ""
	}
	r.declared = map[string]*workspace.Declaration{}
	for _, path := range paths {
		name := nameOf(path)
		r.only = append(r.only, name)
		declared, err := workspace.ReadDeclaration(path, r.workspaceOptions())
		switch {
		case err == nil:
			r.declared[name] = declared
		case j.name != "": // a mistake in one migration must not end the watch of the others
			return err
		}
		if name == j.name {
			j.dir = declared.Dir()
		}
	}
	return nil
}

func (r *jobRun) history(name string) *history.View { return session.History(r.declared[name].Dir()) }

func (r *jobRun) hasStarted(name string) bool { return r.history(name).Progress.Started }

// pathOf returns the file of a migration in the release's directory.
func (r *jobRun) pathOf(name string) string {
	return filepath.Join(r.chart.directory, name, config.FileName)
}

// complete writes the file of a migration, and makes it the -f of the command.
func (r *jobRun) complete(ctx context.Context, name string, o workspace.CompleteOptions) error {
	if unapproved := o.Update && !o.Pin; r.chart.directory != "" && !unapproved {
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
	return a.failJob(hint.Next(err, "%s, after you fix the cause", r.command(r.chart.words...)))
}

// performOnAll runs the command on the release's directory. A migration with a plan gets the file that its values describe.
// The others are left to their own Jobs, which discover them.
func (r *jobRun) performOnAll(ctx context.Context) error {
	if r.step.changes() || r.step.isDryRun() {
		return r.failJob(hint.NoNext(hint.Usagef("step: %s works on one migration: set it under migrations.NAME", r.step.name)))
	}
	for name := range r.declared {
		if r.history(name).Progress.Planned {
			_ = r.complete(ctx, name, workspace.CompleteOptions{}) // it has printed the error, and the last file stays
		}
	}
	if err := os.MkdirAll(r.chart.directory, 0o700); err != nil {
		return r.failJob(err)
	}
	r.file = r.chart.directory
	return markEnded(ctx, r.performStep(ctx, r.words...))
}

// approvesSiblings reports whether the command has a digest that covers several migrations.
func (r *jobRun) approvesSiblings() bool {
	_, err := os.Stat(filepath.Join(r.chart.directory, "state", statedir.Named("draft", r.step.flags["approve"])))
	return len(r.only) > 1 && r.step.isApproval() && err == nil
}

// isUpdate reports whether the command is an update, or a dry run or an approval that can only mean one.
func (r *jobRun) isUpdate() bool {
	if r.chart.directory == "" || !r.hasStarted(r.chart.name) {
		return r.step.name == "update"
	}
	digest := r.step.flags["approve"]
	ofCutover := slices.ContainsFunc(r.history(r.chart.name).Entries, func(e journal.Entry) bool {
		return e.Act != journal.OpUpdate && slices.Contains([]string{e.Draft, e.Plan}, digest)
	})
	approvesUpdate := r.step.isApproval() && !ofCutover && !r.approvesSiblings()
	return approvesUpdate || r.step.isDryRun()
}

// prepare chooses the command and its -f. The migrations of one Flink job are checked and cut over together.
func (r *jobRun) prepare(ctx context.Context, o workspace.CompleteOptions) error {
	own := r.chart.name
	waiting := slices.DeleteFunc(slices.Clone(r.only), r.hasStarted)
	draftsSiblings := r.step.isDryRun() && len(waiting) > 1
	switch {
	case r.isUpdate():
		r.words = []string{"update"}
		for _, flag := range []string{"approve", "by", "output"} {
			if value := r.step.flags[flag]; value != "" {
				r.words = append(r.words, "--"+flag, value)
			}
		}
		return r.complete(ctx, own, workspace.CompleteOptions{Update: true})
	case draftsSiblings && own != waiting[0]:
		r.note("migration %s replaces a part of the same Flink job, and the log of its Job has the draft of both", waiting[0])
		r.note("hint: %s, if you need a new draft; if those values are empty already, raise attempt there", r.chart.of(waiting[0]).command(r.words))
		r.words = nil
		return nil
	case draftsSiblings, r.approvesSiblings():
		for _, name := range r.only {
			if err := r.complete(ctx, name, o); err != nil {
				return err
			}
		}
		r.file = r.chart.directory
		return nil
	}
	return r.complete(ctx, own, o)
}
