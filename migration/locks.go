package migration

import (
	"context"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// WithLock adds the locks that every step that changes something must hold. Locks are taken
// in the given order. A step that cannot take all of them does nothing. A step also checks
// that it still holds them before each write.
// By default, there are none.
func WithLock(locks ...lock.Locker) Option {
	return func(m *Migration) { m.locks = append(m.locks, locks...) }
}

// heldLocks are the locks that a call holds, in its context.
type heldLocks []lock.Handle

type heldKey struct{ m *Migration }

// lock takes the locks, unless the context has them.
func (m *Migration) lock(ctx context.Context) (context.Context, func(), error) {
	if _, has := ctx.Value(heldKey{m}).(heldLocks); has || len(m.locks) == 0 {
		return ctx, func() {}, nil
	}
	var all heldLocks
	release := func() {
		for _, held := range slices.Backward(all) {
			// A failed release does not undo the operation, so it is only logged.
			if err := held.Release(); err != nil {
				m.log.WarnContext(ctx, "a lock could not be released", "connector", m.connector, "error", err)
			}
		}
	}
	owner := lock.Owner{Connector: m.connector, By: m.actor, Host: m.host, Job: m.job, Since: offsetmap.At(m.now())}
	for _, l := range m.locks {
		held, err := l.Acquire(ctx, owner)
		if err != nil {
			release()
			return ctx, nil, fmt.Errorf("nothing was done: %w", err)
		}
		all = append(all, held)
	}
	return context.WithValue(ctx, heldKey{m}, all), release, nil
}

// checkLocksHeld checks that the call still holds all of its locks.
func (m *Migration) checkLocksHeld(ctx context.Context) error {
	all, _ := ctx.Value(heldKey{m}).(heldLocks)
	for _, held := range all {
		if err := held.Check(ctx); err != nil {
			return fmt.Errorf("the request was not sent: %w", err)
		}
	}
	return nil
}
