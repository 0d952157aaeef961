package chart

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file turns the declarations of a pod into the -f of its command.

// readDeclarations reads the pod's own declaration, and those beside it.
func (p *Pod) readDeclarations() error {
	paths, _ := filepath.Glob(filepath.Join(filepath.Dir(p.File), "*.yaml")) // the pattern is valid
	isAlone := p.directory == "" || !slices.Contains(paths, p.File)
	if isAlone && p.name != "" {
		paths = []string{p.File}
	}
	var names []string
	all := map[string]*workspace.Declaration{}
	for _, path := range paths {
		names = append(names, nameOf(path))
		declared, err := workspace.ReadDeclaration(path, p.Options)
		switch {
		case err == nil:
			all[nameOf(path)] = declared
		case p.name != "": // a mistake in one migration must not end the watch of the others
			return err
		}
	}
	p.names = names
	p.declared = all
	return nil
}

// dirOf returns the state directory of a migration.
func (p *Pod) dirOf(name string) string {
	if declared := p.declared[name]; declared != nil {
		return declared.Dir()
	}
	return filepath.Join(p.directory, name, "state")
}

func (p *Pod) history(name string) *history.View { return session.History(p.dirOf(name)) }

// hasJournal reports whether the volume has a journal of a migration, even one that cannot be read.
func (p *Pod) hasJournal(name string) bool {
	past := p.history(name)
	return past.Err != nil || past.HasWrites() || past.Draft != nil
}

func (p *Pod) hasStarted(name string) bool { return p.history(name).Progress.Started }

// isPaused reports whether a journal of the pod's Flink job says that nothing copies.
func (p *Pod) isPaused() bool {
	isIdle := func(name string) bool { return !p.history(name).IdleSince.IsZero() }
	return slices.ContainsFunc(p.names, isIdle) || p.name != "" && isIdle(p.name) // names is empty if a declaration cannot be read
}

// pathOf returns the file of a migration in the release's directory.
func (p *Pod) pathOf(name string) string {
	return filepath.Join(p.directory, name, config.FileName)
}

// asRelease returns the declarations of the pod as a release.
func (p *Pod) asRelease() workspace.Release {
	approved := func(name string) bool { return p.entry(name).Approved }
	return workspace.Release{Name: p.release, Dir: filepath.Dir(p.File), Options: p.Options, Approved: approved}
}

// quiet returns the options without a logger.
func (p *Pod) quiet() workspace.Options {
	o := p.Options
	o.Logger = nil
	return o
}

// completeWithoutVolume writes the file of a migration that the volume has no journal of, if the state topic knows the
// migration. It reports whether it has done so.
func (p *Pod) completeWithoutVolume(ctx context.Context, name string) (bool, error) {
	if !p.applies || p.hasJournal(name) {
		return false, nil
	}
	err := p.asRelease().Complete(ctx, name, p.pathOf(name))
	if errors.Is(err, workspace.ErrNoPlan) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	p.completed[name] = p.pathOf(name)
	p.target = p.pathOf(name)
	return true, nil
}

// completeAsAdopted writes the file that the watching process has, if that process has adopted the connector after the loss of
// the state topic. With the journal, an update would not have the digest in the status. It reports whether it has done so.
func (p *Pod) completeAsAdopted(ctx context.Context) bool {
	if !p.applies || !p.hasStarted(p.name) {
		return false
	}
	dir := filepath.Join(p.dirOf(p.name), statedir.Jobs, "adopted")
	path := filepath.Join(dir, config.FileName)
	if p.asRelease().Complete(ctx, p.name, path) != nil || setStateDir(path, dir) != nil { // the command reports the same cause
		return false
	}
	if s := p.statusAt(ctx, path); s == nil || !s.InService || s.Plan != "" {
		return false
	}
	p.completed[p.name] = path
	p.target = path
	return true
}

// setStateDir changes state.dir in a migration file that the program has written.
func setStateDir(path, dir string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var file map[string]json.RawMessage
	if err := json.Unmarshal(text, &file); err != nil {
		return err
	}
	var section map[string]string
	if err := json.Unmarshal(file["state"], &section); err != nil {
		return err
	}
	section["dir"] = dir
	if file["state"], err = json.Marshal(section); err != nil {
		return err
	}
	return statedir.Write(path, file)
}

// statusWithoutVolume returns the status of the pod's migration, if completeWithoutVolume can write its file. Otherwise it returns nil.
func (p *Pod) statusWithoutVolume(ctx context.Context) *migration.Status {
	if done, _ := p.completeWithoutVolume(ctx, p.name); !done { // the command reports the same cause
		return nil
	}
	return p.statusOf(ctx, p.name)
}

// statusOf returns the present status of a migration whose file the pod has written. It returns nil if there is none.
func (p *Pod) statusOf(ctx context.Context, name string) *migration.Status {
	return p.statusAt(ctx, p.completed[name])
}

// statusAt is statusOf for a migration file.
func (p *Pod) statusAt(ctx context.Context, path string) *migration.Status {
	w, err := workspace.Open(path, p.quiet())
	if err != nil {
		return nil
	}
	defer w.Close()
	status, _ := w.Status(ctx) // the command has reported what cannot be read
	return status
}

// complete writes the file of a migration, and makes it the -f of the command. It prints its error.
func (p *Pod) complete(ctx context.Context, name string, o workspace.CompleteOptions) error {
	if unapproved := o.Update && !o.Pin && !p.applies; p.directory != "" && !unapproved {
		o.Copy = p.pathOf(name)
	}
	o.InRelease = p.applies
	declared := p.declared[name]
	if p.applies && !o.Update && p.history(name).Progress.Planned { // it would warn of changes that need no approval
		if quiet, err := p.readQuietly(name); err == nil {
			declared = quiet
		}
	}
	path, found, err := declared.Complete(ctx, o)
	if err != nil {
		return p.failToComplete(name, found, err)
	}
	if len(p.names) > 1 && o.Copy != "" { // a rollback finds the siblings beside the copy
		path = o.Copy
	}
	p.completed[name] = path
	p.target = path
	return nil
}

// readQuietly returns a declaration that logs nothing.
func (p *Pod) readQuietly(name string) (*workspace.Declaration, error) {
	return workspace.ReadDeclaration(filepath.Join(filepath.Dir(p.File), name+".yaml"), p.quiet())
}

// pinIfApplied records the declared config on the volume if the connector has it already. While the value apply
// was set, the watching process has changed the connector without the volume. The command reports any error.
func (p *Pod) pinIfApplied(ctx context.Context, name string) {
	declared, err := p.readQuietly(name)
	if err != nil || p.applies || !p.hasStarted(name) {
		return
	}
	pinned, _, _ := declared.Complete(ctx, workspace.CompleteOptions{})
	wanted, _, err := declared.Complete(ctx, workspace.CompleteOptions{Update: true})
	if err != nil || wanted == pinned {
		return
	}
	if s := p.statusAt(ctx, wanted); s != nil && s.Topics != nil && s.ConnectorState != "" && !s.UpdatePending {
		_, _, _ = declared.Complete(ctx, workspace.CompleteOptions{Update: true, Pin: true})
	}
}

// findRebuilt looks for the connector of an approved migration that the volume has no journal of. The release may have
// been installed again, so it first waits for the workers. It prints its error.
func (p *Pod) findRebuilt(ctx context.Context) error {
	movesCopy := p.asked.Name == "cutover" || p.asked.Name == "rollback"
	if !p.applies || !movesCopy || !p.entry(p.name).Approved || p.hasJournal(p.name) {
		return nil
	}
	if err := p.declared[p.name].PrepareWorkers(ctx); err != nil {
		return p.failToComplete(p.name, nil, err)
	}
	if _, err := p.completeWithoutVolume(ctx, p.name); err != nil {
		return p.failToComplete(p.name, nil, err)
	}
	return nil
}

func (p *Pod) failToComplete(name string, found *workspace.Discovery, err error) error {
	if hint.Of(err).Next.IsZero() || hint.Of(err).Next.Repeats() {
		err = hint.Next(err, "%s, after you fix the cause", p.Hints(p.name).Command(p.words))
	}
	p.Program.Report(name, found, err)
	return err
}

// completeAll gives each migration with a plan, or in service, the file that its values describe. The others are left to their own
// Jobs, which discover them. After an error, which it prints, the last file stays.
func (p *Pod) completeAll(ctx context.Context) {
	for name := range p.declared {
		if p.history(name).Progress.Planned {
			p.pinIfApplied(ctx, name)
			_ = p.complete(ctx, name, workspace.CompleteOptions{Update: p.applies && p.hasStarted(name)})
		} else if _, err := p.completeWithoutVolume(ctx, name); err != nil {
			p.Program.Report(name, nil, err)
		}
	}
}

// approvesSiblings reports whether the command has a digest that covers several migrations.
func (p *Pod) approvesSiblings() bool {
	_, err := os.Stat(filepath.Join(p.directory, "state", statedir.Named("draft", p.asked.Flags["approve"])))
	return len(p.names) > 1 && err == nil
}

// isUpdate reports whether the command is an update, or a dry run or an approval that can only mean one.
func (p *Pod) isUpdate() bool {
	if p.asked.Name == "update" {
		return true
	}
	if p.applies || p.directory == "" || !p.hasStarted(p.name) {
		return false
	}
	digest := p.asked.Flags["approve"]
	ofCutover := slices.ContainsFunc(p.history(p.name).Entries, func(e journal.Entry) bool {
		return e.Act != journal.OpUpdate && slices.Contains([]string{e.Draft, e.Plan}, digest)
	})
	approvesUpdate := p.asked.isApproval() && !ofCutover && !p.approvesSiblings()
	return approvesUpdate || p.asked.isDryRun()
}

// prepare chooses the command and its -f. It prints its error.
func (p *Pod) prepare(ctx context.Context, o workspace.CompleteOptions) error {
	if p.asked.Name != "cutover" {
		if done, err := p.completeWithoutVolume(ctx, p.name); err != nil {
			return p.failToComplete(p.name, nil, err)
		} else if done {
			return nil
		}
	}
	if !p.asked.changes() {
		p.pinIfApplied(ctx, p.name)
	}
	switch {
	case p.asked.Name == "update" && p.completeAsAdopted(ctx):
		return nil
	case p.isUpdate():
		p.wordAsUpdate()
		return p.complete(ctx, p.name, workspace.CompleteOptions{Update: true})
	case p.asked.Name == "cutover":
		return p.prepareCutover(ctx, o)
	case p.asked.Name == "rollback": // a mistake in a pending change must not keep it from running
		for _, sibling := range p.names {
			if sibling != p.name && p.history(sibling).Progress.Planned {
				_ = p.complete(ctx, sibling, o) // it has printed the error, and the last file stays
			}
		}
	case p.applies && p.hasStarted(p.name):
		o = workspace.CompleteOptions{Update: true}
	}
	return p.complete(ctx, p.name, o)
}

// wordAsUpdate replaces the words of a draft or an approval with those of an update.
func (p *Pod) wordAsUpdate() {
	if p.words[0] == "update" {
		return
	}
	p.words = []string{"update"}
	for _, flag := range []string{"approve", "by", "output"} {
		if value := p.asked.Flags[flag]; value != "" {
			p.words = append(p.words, "--"+flag, value)
		}
	}
}

// prepareCutover is prepare for a draft or a cutover. The migrations of one Flink job are checked and cut over together.
func (p *Pod) prepareCutover(ctx context.Context, o workspace.CompleteOptions) error {
	names := []string{p.name}
	together := p.approvesSiblings() || p.asked.isDryRun() && len(p.names) > 1
	if together {
		names = p.names
	}
	for _, name := range names {
		if err := p.complete(ctx, name, o); err != nil {
			return err
		}
		if err := p.save(ctx, name); err != nil {
			return p.failToComplete(name, nil, err)
		}
	}
	if together {
		p.target = p.directory
	}
	return nil
}

// save gives the watching process what was discovered. Once the Flink job has stopped, a failure is only a warning.
func (p *Pod) save(ctx context.Context, name string) error {
	if !p.applies {
		return nil
	}
	err := p.asRelease().Save(ctx, name)
	if err != nil && p.history(name).Progress.Stop > 0 {
		p.Program.Notef("warning: the watching process may lack the connector's generated config: %s", err)
		return nil
	}
	return err
}
