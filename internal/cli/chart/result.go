package chart

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// This file decides whether a Job fails, and writes its result to the status, where it outlives the pod.
//
// The status has the key NAME for the present state of each migration, and NAME.KIND for the last Job of each kind.

// The kinds of Job in the keys of the status.
const (
	draftKind    = "draft"
	approvalKind = "approve"
	rollbackKind = "rollback"
	stepKind     = "step"
	updateKind   = "update"   // not a Job, but the watching process
	declinedKind = "declined" // a Job that was created again must not replace the result of the first
)

var kinds = []string{draftKind, approvalKind, rollbackKind, stepKind, updateKind, declinedKind}

// Said adds an error, a warning or a next step that the program has printed to the result of the Job.
func (p *Pod) Said(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.name != "" {
		p.said = append(p.said, text)
	}
}

// finish writes the result of a Job, and returns its error only if a person is needed now. Otherwise
// the Failed Job would fail every later upgrade that waits for Jobs.
func (p *Pod) finish(ctx context.Context, err error) error {
	isWatcher := p.name == "" && p.asked.Flags["follow"] == "true"
	if p.objects == nil || isWatcher {
		return err
	}
	if errors.Is(err, errEnded) {
		p.publishResult(context.WithoutCancel(ctx), "was ended before it had finished")
		return err
	}
	ctx = context.WithoutCancel(ctx)
	fails := err != nil && (errors.Is(err, migration.ErrProofFailed) || p.name != "" && p.isPaused())
	states := map[string]*string{}
	if p.name != "" && (p.asked.changes() || p.asked.isDryRun()) {
		for name := range p.completed {
			s := p.statusOf(ctx, name)
			if s != nil {
				states[name] = new(block(stateOf(s)))
			}
			fails = fails || err != nil && p.claimed && p.isBroken(name, s)
		}
	}
	p.publish(ctx, states)
	switch {
	case fails:
		p.publishResult(ctx, "has failed, and needs a person now")
		return err
	case err != nil:
		p.Program.Notef("note: the result has status %d, but the Job does not fail, because it has neither interrupted a copy nor found a missing record itself", migration.ExitStatus(err))
		p.publishResult(ctx, fmt.Sprintf("has ended with status %d", migration.ExitStatus(err)))
	default:
		p.publishResult(ctx, "has succeeded")
	}
	return nil
}

// isBroken reports whether records are missing, or nothing copies them. s is nil if it cannot be read.
// A started connector whose state is unknown counts as broken.
func (p *Pod) isBroken(name string, s *migration.Status) bool {
	if s == nil || s.Copying == "unknown" {
		return p.hasStarted(name)
	}
	switch s.Failure {
	case migration.FailureProof, migration.FailureConnector, migration.FailureStalled, migration.FailureNoProgress:
		return true
	default:
		return s.Copying == "nothing" && s.Stage != migration.StageSuspended && s.Stage != migration.StageEnded
	}
}

// kind returns the kind of the pod's Job in the status.
func (p *Pod) kind() string {
	switch {
	case p.declined:
		return declinedKind
	case p.asked.isDraft() && (p.asked.Name == "cutover" || !p.applies):
		return draftKind
	case p.asked.isApproval() && (p.asked.Name == "cutover" || !p.applies):
		return approvalKind
	case p.asked.Name == "rollback" && p.asked.changes():
		return rollbackKind
	default:
		return stepKind
	}
}

// longestResult limits a key of the status, because a ConfigMap holds 1 MiB.
const longestResult = 3000

// publishResult writes what has become of the pod's Job. A Job that carries out a request replaces the results of all earlier ones.
func (p *Pod) publishResult(ctx context.Context, what string) {
	if p.objects == nil || p.name == "" {
		return
	}
	keys := map[string]*string{}
	if p.claimed {
		for _, name := range p.names {
			for _, kind := range kinds {
				keys[name+"."+kind] = nil
			}
		}
	}
	p.mu.Lock()
	lines := append([]string{fmt.Sprintf("Job %s %s (%s)", os.Getenv(journal.EnvJob), what, now())}, p.said...)
	p.mu.Unlock()
	keys[p.name+"."+p.kind()] = new(block(lines))
	if hasNothingToAdd := p.declined && len(lines) == 1; hasNothingToAdd {
		keys[p.name+"."+declinedKind] = nil
	}
	p.publish(ctx, keys)
}

func (p *Pod) publish(ctx context.Context, keys map[string]*string) {
	if len(keys) == 0 {
		return
	}
	if err := p.objects.setStatus(ctx, keys); err != nil && ctx.Err() == nil {
		p.Program.Notef("warning: the status was not written: %v", err)
	}
}

func now() string { return time.Now().UTC().Format(time.RFC3339) }

// block joins texts so that kubectl prints them as lines, which it does only without tabs and trailing spaces.
// If that is too long, it keeps the beginning, which has the cause, and the last text, which has the next step.
func block(texts []string) string {
	var lines []string
	for line := range strings.Lines(escape.Text(strings.ReplaceAll(strings.Join(texts, "\n"), "\t", " "))) {
		lines = append(lines, strings.TrimRight(line, " \n"))
	}
	whole := strings.Join(lines, "\n") + "\n"
	if len(whole) <= longestResult {
		return whole
	}
	last := lines[len(lines)-1]
	last = strings.ToValidUTF8(last[:min(len(last), longestResult/2)], "")
	return strings.ToValidUTF8(whole[:longestResult-len(last)], "") + " [the log has the rest]\n" + last + "\n"
}

// A state is the present state of a migration, as lines of the status.
type state []string

func (s *state) add(label, text string) {
	if text != "" {
		*s = append(*s, label+": "+text)
	}
}

// stateOf describes a status, which may be nil.
func stateOf(status *migration.Status) (s state) {
	s.add("checked", now())
	if status == nil {
		s.add("stage", "unreadable")
		return s
	}
	s.add("stage", string(tables.PlainStage(status.Stage)))
	s.add("copying", status.Copying)
	if status.Topics != nil {
		s.add("lag", tables.Lag(status))
	}
	s.add("last proof", tables.LastProof(status))
	// After a rollback, Flink must start from the savepoint that its Job names.
	if status.Stage != migration.StageRolledBack && status.Stage != migration.StageHandedBack {
		s.add("final savepoint", status.Savepoint)
	}
	return s
}
