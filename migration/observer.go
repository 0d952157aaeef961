package migration

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// An Observer receives the events of a [Migration], for logs, traces and metrics. The
// packages under telemetry have observers for slog, OpenTelemetry and
// Prometheus. An observer cannot refuse a plan; use [WithChecks] for that.
//
// Observers are called synchronously, even between a step's final check and its write, so
// they must return quickly. They must be safe for concurrent use and must not modify their
// arguments. They never receive secrets or record contents.
type Observer interface {
	// BeginStep is called before a step does anything. The step uses the returned context,
	// which must be ctx or derived from it. If end is not nil, the step calls it once
	// before returning.
	BeginStep(ctx context.Context, s Step) (_ context.Context, end func(StepResult))
	// Journaled is called with each entry that the journal has accepted.
	Journaled(ctx context.Context, e journal.Entry)
	// Compared is called with the proof of Watch, of AfterRestart and of each round of
	// Follow, whatever its outcome.
	Compared(ctx context.Context, p *Proof)
}

// A Step describes one call of a [Migration] method. Queries such as Status and
// RollbackChoices are not steps.
type Step struct {
	// Name is create, preflight, plan, apply, verify, start, watch (also for MarkRestart),
	// follow, after-restart, accept, rollback, commit-boundary, rewrite-savepoint,
	// hand-back (Failback), restore, update, widen (Reconfigure) or continue (ResumeWave). Later
	// versions may add names.
	Name      string
	Connector string
	Plan      string // digest; empty for a step that is given no plan
}

// A StepResult describes how a step ended.
type StepResult struct {
	// Err is the error that the step returns. For Preflight it also reports the blocking
	// findings.
	Err      error
	Duration time.Duration
}

// Outcome returns the [ExitStatus] of Err as a metric label: done, failed, blocked, moved
// ([ExitDrift]), unknown, no-progress, proof-failed or not-proven. Two causes of ExitDrift
// are unrelated to the clusters and have their own labels: not-approved and locked.
func (r StepResult) Outcome() string {
	status := ExitStatus(r.Err)
	switch {
	case status == ExitDrift && errors.Is(r.Err, ErrApproval):
		return "not-approved"
	case status == ExitDrift && errors.Is(r.Err, lock.ErrLocked):
		return "locked"
	}
	return cmp.Or(outcomeLabels[status], "failed")
}

var outcomeLabels = map[int]string{
	0: "done", ExitBlocked: "blocked", ExitDrift: "moved", ExitUnknown: "unknown",
	ExitNoProgress: "no-progress", ExitProof: "proof-failed", ExitNotProven: "not-proven",
}

// WithObserver adds observers and ignores nil ones. Observers are called in order, and in
// reverse order when a step ends. Put a tracer first so that the others see its span.
// By default, there are none.
func WithObserver(observers ...Observer) Option {
	return func(m *Migration) {
		for _, o := range observers {
			if !jsonfile.IsNil(o) {
				m.observers = append(m.observers, o)
			}
		}
	}
}

func observedStep[T any](ctx context.Context, m *Migration, name string, plan *offsetmap.Plan, do func(context.Context) (T, error)) (T, error) {
	ctx, end := m.beginStep(ctx, name, plan)
	out, err := do(ctx)
	end(err)
	return out, err
}

// lockedStep takes the locks inside the step, so that observers see a failure to lock.
func lockedStep[T any](ctx context.Context, m *Migration, name string, plan *offsetmap.Plan, do func(context.Context) (T, error)) (T, error) {
	return observedStep(ctx, m, name, plan, func(ctx context.Context) (none T, _ error) {
		ctx, release, err := m.lock(ctx)
		if err != nil {
			return none, prefixed(name, err)
		}
		defer release()
		return do(ctx)
	})
}

func (m *Migration) beginStep(ctx context.Context, name string, plan *offsetmap.Plan) (context.Context, func(error)) {
	step := Step{Name: name, Connector: m.connector}
	if plan != nil {
		step.Plan = plan.Digest
	}
	began := m.now()
	ends := make([]func(StepResult), len(m.observers))
	for i, o := range m.observers {
		ctx, ends[i] = o.BeginStep(ctx, step) //nolint:fatcontext // each observer is to see what those before it added
	}
	return ctx, func(err error) {
		result := StepResult{Err: err, Duration: m.now().Sub(began)}
		for _, end := range slices.Backward(ends) {
			if end != nil {
				end(result)
			}
		}
	}
}

func (m *Migration) appendEntry(ctx context.Context, e journal.Entry) error {
	if err := m.journalStore.Append(ctx, e); err != nil {
		return err
	}
	for _, o := range m.observers {
		o.Journaled(ctx, e)
	}
	return nil
}

func (m *Migration) notifyProof(ctx context.Context, p *Proof) {
	if p == nil {
		return // nothing was compared
	}
	for _, o := range m.observers {
		o.Compared(ctx, p)
	}
}
