package migration

import (
	"context"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/steps/sharedlock"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// WithLock adds the locks that every step that changes something must hold. Locks are taken
// in the given order. A step that cannot take all of them does nothing. A step also checks
// that it still holds them before each write.
// The migrations of a workspace.Set hold such a lock together. By default, there are none.
func WithLock(locks ...lock.Locker) Option {
	var shared []*sharedlock.Lock
	for _, l := range locks {
		shared = append(shared, &sharedlock.Lock{Locker: l})
	}
	return func(m *Migration) { m.locks = append(m.locks, shared...) }
}

// heldLocks are the locks that a call holds, in its context.
type heldLocks []lock.Handle

type heldKey struct{ m *Migration }

// lock takes the locks, unless the context has them.
func (m *Migration) lock(ctx context.Context) (_ context.Context, release func(), _ error) {
	held, err := m.acquireLocks(ctx)
	if err != nil {
		return ctx, nil, err
	}
	return m.holding(ctx, held), func() { m.releaseLocks(ctx, held) }, nil
}

// acquireLocks takes all locks or none. It returns none if the context already has them.
func (m *Migration) acquireLocks(ctx context.Context) (all heldLocks, _ error) {
	if _, has := ctx.Value(heldKey{m}).(heldLocks); has {
		return nil, nil
	}
	owner := lock.Owner{Connector: m.connector, By: m.actor, Host: m.host, Job: m.job, Since: offsetmap.At(m.now())}
	for _, l := range m.locks {
		held, err := l.Acquire(ctx, owner)
		if err != nil {
			m.releaseLocks(ctx, all)
			return nil, fmt.Errorf("nothing was done: %w", err)
		}
		all = append(all, held)
	}
	return all, nil
}

// holding returns a context that has the locks, if there are any.
func (m *Migration) holding(ctx context.Context, all heldLocks) context.Context {
	if all == nil {
		return ctx
	}
	return context.WithValue(ctx, heldKey{m}, all)
}

// releaseLocks only logs a failure, which does not undo the operation.
func (m *Migration) releaseLocks(ctx context.Context, all heldLocks) {
	for _, held := range slices.Backward(all) {
		if err := held.Release(); err != nil {
			m.log.WarnContext(ctx, "a lock could not be released", "connector", m.connector, "error", err)
		}
	}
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
