// Package sharedlock lets the migrations of one call hold a lock together. A caller can give the same lock to
// every migration of a directory, and those migrations must not then wait for each other.
package sharedlock

import (
	"context"
	"sync"

	"github.com/flinkmm2/flinkmm2/migration/lock"
)

// A Lock is a lock that can be shared. Two of them are the same lock only if they are the same pointer.
type Lock struct{ Locker lock.Locker }

// holders has the locks that one call holds.
type holders struct {
	mu   sync.Mutex
	held map[*Lock]*share
}

type holdersKey struct{}

// WithSharing returns a context in which each Lock is acquired by its first holder, and released by its last.
func WithSharing(ctx context.Context) context.Context {
	return context.WithValue(ctx, holdersKey{}, &holders{held: map[*Lock]*share{}})
}

// Acquire takes the lock, or a share of it if the context is from [WithSharing].
func (l *Lock) Acquire(ctx context.Context, owner lock.Owner) (lock.Handle, error) {
	all, shared := ctx.Value(holdersKey{}).(*holders)
	if !shared {
		return l.Locker.Acquire(ctx, owner)
	}
	all.mu.Lock()
	s := all.held[l]
	if s == nil {
		s = &share{}
		all.held[l] = s
	}
	all.mu.Unlock()

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.count == 0 {
		handle, err := l.Locker.Acquire(ctx, owner)
		if err != nil {
			return nil, err
		}
		s.handle = handle
	}
	s.count++
	return s, nil
}

// A share is the handle of a lock for all of its holders. Each holder must release it exactly once.
type share struct {
	mu     sync.Mutex
	handle lock.Handle
	count  int
}

func (s *share) Check(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.handle.Check(ctx)
}

func (s *share) Release() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count--
	if s.count > 0 {
		return nil
	}
	return s.handle.Release()
}
