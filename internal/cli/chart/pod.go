// Package chart decides what a pod of the Helm chart does: which file its command gets, whether that command
// may run, whether its Job fails, and which values a hint names. The program only parses, runs and prints.
//
// A release has two modes. With the value apply, the watching process owns the running connectors, and needs
// no volume. Without it, the watching process only reads, and a Job applies each change after an approval.
//
// The watching process reads each commit from the API server (commits.go). It and the Jobs write the status ConfigMap,
// each under its own keys.
//
// # Adding a value
//
// Add it to chart/values.yaml and values.schema.json. Helm's --reuse-values keeps the values of the earlier chart, so
// the templates must work without the new value, and a released value must never be removed. Those values may also pin
// an earlier image, so give the program a new input as an environment variable. If a change of the value must not create
// the Jobs again, put it into the key jobs of migrations.yaml.
package chart

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// The chart sets these variables. They are not flags, so that the chart also works with an image that does not know them.
const (
	// uidVariable holds the UID of the pod's Job, which differs when a Job is created again under its name.
	uidVariable = "JOB_UID"
	// directoryVariable holds the directory of the release's migrations.
	directoryVariable = "JOB_DIRECTORY"
	// wholeVariable is set if the command is for that whole directory.
	wholeVariable = "JOB_WHOLE_DIRECTORY"
	// approvalVariable holds the value approve, for the Job of a rollback.
	approvalVariable = "JOB_APPROVAL"
	// releaseVariable holds the beginning of the names of the release's objects. The charts before it have no status.
	releaseVariable = "JOB_RELEASE"
	// applyVariable is set if the value apply is.
	applyVariable = "JOB_APPLY"
)

// A Program parses, runs and prints for a [Pod].
type Program interface {
	// Parse parses a command line without running it. It returns what it has read even with an error.
	Parse(words []string) (Command, error)
	// Run runs a command on a migration file, or on some migrations of a directory. It prints the result and the error.
	Run(ctx context.Context, words []string, file string, only []string) error
	// Report prints an error of a migration that occurred before its command. found may be nil.
	Report(name string, found *workspace.Discovery, err error)
	// Describe returns the text of a migration's error, with its fixes and waivers, but without a next step.
	Describe(name string, err error) string
	// Notef prints a message. The format may have the references of package hint.
	Notef(format string, args ...any)
}

// A Pod is one run of a Job, or the watching process.
type Pod struct {
	Program Program
	Options workspace.Options
	// File is the declaration of the pod's migration. Those of its siblings, or of all migrations, are beside it.
	File string
	// Attempt and Claims are those of [workspace.Request].
	Attempt int
	Claims  string

	name      string // of the migration; empty for a command on all migrations
	directory string // empty with a chart that has only one migration
	release   string
	applies   bool
	objects   *objects // nil with a chart that has no status

	asked Command  // what the values ask for
	words []string // what is run, which differs from that for an update and for the value rollback

	names     []string // of the declarations beside File
	declared  map[string]*workspace.Declaration
	target    string            // the -f of the command
	completed map[string]string // the files that this pod has written, by name

	existing []string // the connectors that [Pod.removedEntries] has last found on the workers

	drafting bool   // see [Pod.IsDrafting]
	claimed  bool   // this pod carries out a request
	declined bool   // its Job has been run before, or has nothing left to do
	proving  func() // if not nil, is called repeatedly during the proof of a cutover

	mu       sync.Mutex
	said     []string
	updates  map[string][]string // what the watching process has logged about the updates of each migration
	values   values              // as they were when the Job started, or in the watcher's last round
	revision int                 // counts the files that commits have changed
	roundDue time.Time           // see [Pod.IsStuck]
}

// errEnded reports that Kubernetes has ended the pod. Its exit status, that of SIGTERM, makes the Job retry.
var errEnded = hint.Sentinel(hint.Terminated, "the pod was ended", "")

// Run runs a command line, and prints its result. The error only decides the exit status.
func (p *Pod) Run(ctx context.Context, line string) error {
	if err := p.start(line); err != nil {
		p.Program.Report(p.name, nil, err)
		_ = p.readDeclarations() // only to find the journals, which show a pause
		return p.finish(ctx, err)
	}
	if p.asked.Name == "explain" || p.asked.Name == "version" { // they need no file, and a declaration is no migration file
		return p.finish(ctx, p.Program.Run(ctx, p.words, "", nil))
	}
	work, stop := p.untilWithdrawn(ctx)
	defer stop()
	if within := p.entry(p.name).Within; within != "" && p.asked.Name == "cutover" && p.asked.isApproval() && p.asked.Flags["within"] == "" {
		p.words = append(p.words, "--within", within)
	}
	err := p.perform(work)
	if errors.Is(err, errEnded) && ctx.Err() == nil {
		p.Program.Notef("next: %s, if you want it to run after all", hint.Step(p.words))
		p.publishResult(ctx, "was withdrawn, because the values no longer ask for it")
		return nil
	}
	return p.finish(ctx, err)
}

// start reads the environment and the command line.
func (p *Pod) start(line string) (err error) {
	p.directory = os.Getenv(directoryVariable)
	p.release = os.Getenv(releaseVariable)
	p.applies = os.Getenv(applyVariable) != ""
	p.completed = map[string]string{}
	p.updates = map[string][]string{}
	if os.Getenv(wholeVariable) == "" {
		p.name = nameOf(p.File)
	}
	if p.release != "" {
		if p.objects, err = openObjects(p.Options.Kubernetes, os.Getenv(journal.EnvNamespace), p.release); err != nil {
			return err
		}
	}
	if p.words, err = splitWords(line); err == nil {
		p.asked, err = p.Program.Parse(p.words)
	}
	if err == nil && p.asked.Flags["by"] == namePlaceholder {
		err = errors.New("--by: write your own name in place of " + namePlaceholder)
	}
	if err != nil {
		return hint.NoNext(hint.Usagef("step: %w", err))
	}
	return nil
}

// nameOf returns the name of the migration that a declaration's file describes.
func nameOf(path string) string { return strings.TrimSuffix(filepath.Base(path), ".yaml") }

// fail prints an error that occurred before the command began.
func (p *Pod) fail(err error) error {
	p.Program.Report(p.name, nil, err)
	return err
}

// markEnded marks an error that may be the result of a signal.
func markEnded(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return errors.Join(errEnded, err)
	}
	return err
}

func (p *Pod) perform(ctx context.Context) error {
	if ctx.Err() != nil && !p.asked.changes() {
		return errEnded
	}
	if err := p.readDeclarations(); err != nil {
		return markEnded(ctx, p.fail(err))
	}
	if err := p.findRebuilt(ctx); err != nil {
		return markEnded(ctx, err)
	}
	switch {
	case p.name == "":
		return p.performOnAll(ctx)
	case p.asked.changes():
		return p.performOnce(ctx)
	case p.asked.Name == "cutover" && p.cutoverIsOver(ctx):
		return nil
	}
	release, err := p.awaitTurn(ctx)
	if err != nil {
		return err
	}
	defer release()
	return p.performNow(ctx)
}

// performNow runs a command that changes nothing.
func (p *Pod) performNow(ctx context.Context) error {
	err := p.prepare(ctx, workspace.CompleteOptions{Refresh: p.asked.isDryRun()})
	if err == nil {
		err = p.runAndAdviseHeap(ctx)
	}
	if err == nil && p.words[0] == "cutover" {
		p.offerDraftedValues(ctx)
	}
	return markEnded(ctx, err)
}

func (p *Pod) runCommand(ctx context.Context) error {
	return p.Program.Run(ctx, p.words, p.target, p.names)
}

// performOnAll runs the command on all migrations of the release.
func (p *Pod) performOnAll(ctx context.Context) error {
	if p.asked.changes() || p.asked.isDryRun() {
		return p.fail(hint.NoNext(hint.Usagef("step: %s works on one migration: set it under migrations.NAME", p.asked.Name)))
	}
	if isOwner := p.applies && p.asked.Flags["follow"] == "true"; !isOwner {
		p.completeAll(ctx)
	}
	_ = os.MkdirAll(p.directory, 0o700) // the command reports a missing directory
	p.target = p.directory
	return markEnded(ctx, p.runCommand(ctx))
}

// awaitTurn waits until no other Job's cutover can be disturbed. Call release afterwards.
func (p *Pod) awaitTurn(ctx context.Context) (release func(), _ error) {
	if p.directory == "" || !p.asked.takesTurns() {
		return func() {}, nil
	}
	p.publishResult(ctx, "is running, or waits for its turn")
	stopsJob := p.asked.Name == "cutover" && p.asked.changes() && !p.hasStarted(p.name)
	release, err := workspace.Set{Dir: p.directory, Options: p.Options, Only: p.names}.Await(ctx, stopsJob)
	if err != nil && ctx.Err() != nil {
		return nil, errEnded
	}
	if err != nil {
		return nil, p.fail(err)
	}
	if err := p.readDeclarations(); err != nil { // the values may have changed during the wait
		release()
		return nil, p.fail(err)
	}
	return release, nil
}

// performOnce runs a command that changes something, unless another Job has claimed it.
func (p *Pod) performOnce(ctx context.Context) error {
	request := p.request(p.name, p.asked)
	request.Run = os.Getenv(uidVariable)
	request.Name = "Job " + os.Getenv(journal.EnvJob)
	if p.asked.Name == "rollback" {
		request.After = approvalAction + os.Getenv(approvalVariable)
	}
	last, _ := request.LastAttempt() // the claim reports a file that cannot be read
	if isNew := last < p.Attempt; isNew {
		if ctx.Err() != nil {
			return errEnded
		}
		if p.hasNothingToDo(ctx) {
			return nil
		}
		release, err := p.awaitTurn(ctx)
		if err != nil {
			return err
		}
		defer release()
		if p.isWithdrawn(ctx) {
			return errEnded
		}
	}
	resumed, err := request.Claim(context.WithoutCancel(ctx))
	if err != nil {
		return markEnded(ctx, p.decline(ctx, err))
	}
	p.claimed = true
	err = p.carryOut(ctx, request, resumed)
	if errors.Is(err, errEnded) && !errors.Is(context.Cause(ctx), errWithdrawn) { // the next pod continues
		return err
	}
	if lost := request.End(context.WithoutCancel(ctx), err); lost != nil {
		p.Program.Notef("warning: the result could not be recorded: %v", lost)
	}
	return err
}

// carryOut runs the command of a claimed request. An upgrade deletes the Jobs that it no longer renders, so there
// may be no next pod. The end of ctx therefore ends only a cutover, and not in its pause.
func (p *Pod) carryOut(ctx context.Context, request workspace.Request, resumed bool) error {
	isUpdate := p.isUpdate()
	work, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		if p.asked.Name == "cutover" && !isUpdate && !request.HasPaused(work) {
			cancel()
		} else {
			p.Program.Notef("note: the Job is being ended, but the command continues while copying may be paused")
		}
	})()
	p.proving = func() {
		if ctx.Err() != nil {
			cancel()
		}
	}
	if resumed {
		p.Program.Notef("note: an earlier pod of this Job was killed, so this one continues")
		release, err := p.awaitTurn(work)
		if err != nil {
			return err
		}
		defer release()
	}
	p.publishResult(work, "is running")
	if err := p.prepare(work, workspace.CompleteOptions{Pin: true}); err != nil {
		return markEnded(work, err)
	}
	if resumed {
		p.awaitLocks(work)
	}
	if p.isRollbackValue() {
		p.chooseSavepoint()
	}
	err := p.runCommand(work)
	if err == nil && isUpdate && p.hasStarted(p.name) {
		err = p.complete(work, p.name, workspace.CompleteOptions{Update: true, Pin: true})
	}
	if err == nil && p.asked.Name == "rollback" {
		p.adviseAfterRollback()
	}
	return markEnded(work, err)
}

// Proving must be called repeatedly during the proof of a cutover. It ends that proof if the pod is being ended.
func (p *Pod) Proving() {
	if p.proving != nil {
		p.proving()
	}
}

// leaseExpiry is longer than the Lease of a killed pod lasts.
const leaseExpiry = 2 * time.Minute

// awaitLocks waits for the locks that a killed pod has left, also those of siblings.
func (p *Pod) awaitLocks(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leaseExpiry)
	defer cancel()
	for _, path := range p.completed {
		if w, err := workspace.Open(path, p.Options); err == nil { // otherwise the command reports it
			session.Of((*session.Handle)(w)).AwaitLocks(ctx)
		}
	}
}

// hasNothingToDo reports whether a request without a claim was carried out all the same, and says so. Its volume may have been lost.
func (p *Pod) hasNothingToDo(ctx context.Context) bool {
	if p.asked.Name == "cutover" {
		return p.cutoverIsOver(ctx)
	}
	if p.asked.Name != "rollback" {
		return false
	}
	if s := p.statusWithoutVolume(ctx); s == nil || s.Stage != migration.StageHandedBack {
		return false
	}
	p.declined = true
	p.Program.Notef("there is nothing left to do: the topics were returned to Flink")
	p.adviseNewCutover()
	return true
}

// cutoverIsOver reports whether the watching process owns the connectors of the pod's Flink job, and says so.
func (p *Pod) cutoverIsOver(ctx context.Context) bool {
	if !p.applies {
		return false
	}
	isOver := !slices.ContainsFunc(p.names, func(name string) bool { return !p.hasStarted(name) }) && !p.isPaused()
	if s := p.statusWithoutVolume(ctx); s != nil {
		isOver = s.InService
	} else if isOver {
		if isOver = p.declaresItsJob(ctx); isOver {
			_ = p.save(ctx, p.name) // for a cutover that was made without the value apply; after the stop, it only warns
		}
	}
	if isOver {
		p.declined = true
		p.Program.Notef("there is nothing left to do: the connector is in service, and the watching process applies each change of the values")
	}
	return isOver
}

// declaresItsJob reports whether the values still describe the cutover that the journal has. Otherwise the command says why not.
func (p *Pod) declaresItsJob(ctx context.Context) bool {
	declared, err := p.readQuietly(p.name)
	if err == nil {
		_, _, err = declared.Complete(ctx, workspace.CompleteOptions{})
	}
	return err == nil
}

// decline ends a Job whose claim has failed with err.
func (p *Pod) decline(ctx context.Context, err error) error {
	p.declined = true
	started := p.hasStarted(p.name)
	// A request in a sibling's entry can undo this one. A connector without a journal has no start to undo.
	isCutOverAgain := started && p.asked.Name == "rollback"
	isRolledBack := !started && p.asked.isApproval() && p.hasJournal(p.name)
	if isUndone := isCutOverAgain || isRolledBack; isUndone && errors.Is(err, workspace.ErrDone) {
		err = hint.Blockedf("nothing was changed, because %w: it has succeeded, but a later request has undone it", workspace.ErrSpent)
	}
	plan, _ := session.ReadPlan(p.dirOf(p.name)) // without one, nothing was rolled back
	wasRolledBack := plan != nil && p.history(p.name).Plan(plan.Digest).LastRollbackDone
	switch {
	case !errors.Is(err, workspace.ErrDone) && !errors.Is(err, workspace.ErrSpent):
		return p.fail(err)
	case p.asked.Name == "cutover" && p.cutoverIsOver(ctx):
		return nil
	case errors.Is(err, workspace.ErrDone):
		p.Program.Notef("%v", err)
		err = nil
	case p.asked.Name == "cutover" && wasRolledBack:
		err = p.fail(hint.Next(err, "{run:cutover --dry-run}, if you want a new cutover: the last one was rolled back"))
	default:
		err = p.fail(hint.Next(err, "%s, if you want it to run again", hint.Step(p.words)))
	}
	if p.applies || p.directory == "" || !p.asked.isApproval() || !started {
		return err
	}
	// The approval stays in the values, so its Job shows a setting that was changed later.
	p.asked = Command{Name: "update"}
	p.declined = false
	release, turnErr := p.awaitTurn(ctx)
	if turnErr != nil {
		return turnErr
	}
	defer release()
	if dryRunErr := p.performNow(ctx); err == nil {
		return dryRunErr
	}
	return err
}
