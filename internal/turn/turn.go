// Package turn lets a set of migrations decide when each of its cutovers continues, and lets the
// migrations of one job share one stop.
//
// A cutover of a running job waits at its [Gate] four times:
//
//  1. after the trial savepoint and the checks;
//  2. after it has created the connector;
//  3. after the quick repetition of the checks;
//  4. after the journal has recorded the intent to stop the job.
//
// A cutover whose job has stopped waits only the first time, and cannot be ended there.
package turn

import (
	"context"
	"errors"

	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// ErrEnded ends a cutover before it has sent the stop.
var ErrEnded = errors.New("the job keeps running, because another migration of the set has failed")

// A Gate controls one cutover.
type Gate struct {
	// Yield returns true when the cutover may continue, and false if it must end.
	Yield func(struct{}) bool
	// Stop is the same for all migrations of a job.
	Stop *Stop
}

// A Stop is the one stop of a job. The first cutover that passes its gate for the third time fills it in.
type Stop struct {
	*journal.JobStop
	// Send stops the job, and sets the savepoint. Every further call only returns the same result.
	Send func() error
}

type key struct{}

// With returns the context for a cutover that waits at the gate.
func With(ctx context.Context, g *Gate) context.Context { return context.WithValue(ctx, key{}, g) }

// From returns the gate of a context, or nil if the cutover is not part of a set.
func From(ctx context.Context) *Gate {
	g, _ := ctx.Value(key{}).(*Gate)
	return g
}

// Wait returns when the cutover may continue, or with [ErrEnded]. Without a gate, it returns at once.
func Wait(ctx context.Context) error {
	if g := From(ctx); g != nil && !g.Yield(struct{}{}) {
		return ErrEnded
	}
	return nil
}
