package chart

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file completes the rollback that the value rollback asks for.

// automatic stands for the directory of the new savepoint, unless the values give one.
const automatic = "auto"

// isRollbackValue reports whether the value rollback has made this Job.
func (p *Pod) isRollbackValue() bool {
	return p.asked.Name == "rollback" && (p.entry(p.name).Rollback || p.asked.Flags["rewrite-savepoint"] == automatic) && p.asked.changes()
}

// chooseSavepoint replaces automatic with a directory near the final savepoint.
func (p *Pod) chooseSavepoint() {
	if !p.hasRun() { // the rollback has no offsets to write
		p.words = []string{"rollback"}
		return
	}
	final := p.finalSavepoint()
	if final == "" { // the rollback refuses before it stops the connector
		return
	}
	p.words = slices.Clone(p.words)
	for i, word := range p.words {
		if word == automatic && i > 0 && p.words[i-1] == "--rewrite-savepoint" {
			p.words[i] = writableDirNear(final)
		}
	}
}

// hasRun reports whether the connector was started for the last plan.
func (p *Pod) hasRun() bool {
	plan, err := session.ReadPlan(p.dirOf(p.name))
	return err == nil && p.history(p.name).Plan(plan.Digest).Resumed
}

// finalSavepoint returns the savepoint of the last plan as Flink has reported it, or "".
func (p *Pod) finalSavepoint() string {
	w, err := workspace.Open(p.completed[p.name], p.quiet())
	if err != nil {
		return ""
	}
	plan, err := w.Plan()
	if err != nil || plan.Body.Savepoint == nil {
		return ""
	}
	return cmp.Or(session.Of((*session.Handle)(w)).ReportedSavepoint(plan), session.PlannedSavepoint(plan))
}

// writableDirNear returns a new directory next to a savepoint. On a volume, only Flink can usually write
// to the directories that it has made, so the nearest one above that can be written is used. That is never the pod's temporary directory.
func writableDirNear(savepoint string) string {
	next := strings.TrimSuffix(savepoint, "/") + "-rollback"
	if localfs.IsRemote(next) {
		return next
	}
	path := next
	if localfs.IsURI(next) {
		path, _ = localfs.FromURI(next) // the cutover has read this location
	}
	for dir := filepath.Dir(path); dir != filepath.Dir(dir) && dir != os.TempDir(); dir = filepath.Dir(dir) {
		if probe, err := os.MkdirTemp(dir, ".flinkmm2-"); err == nil {
			_ = os.Remove(probe) // it is empty
			return filepath.Join(dir, filepath.Base(path))
		}
	}
	return path // the rollback refuses it before it stops the connector
}

// startFlink begins the step after a rollback.
const startFlink = "next: start the Flink job from savepoint "

// adviseAfterRollback says where Flink resumes, if that is a savepoint, and how to migrate again.
func (p *Pod) adviseAfterRollback() {
	c, _ := p.Program.Parse(p.words) // the command has run
	savepoint := c.Flags["rewrite-savepoint"]
	if !p.hasRun() {
		savepoint = p.finalSavepoint()
	}
	if savepoint != "" {
		p.Program.Notef(startFlink+"%s", savepoint)
	}
	if !p.isPaused() {
		p.adviseNewCutover()
	}
}

func (p *Pod) adviseNewCutover() {
	p.Program.Notef("next: {run:cutover --dry-run}, if you want a new cutover once the Flink job runs")
}
