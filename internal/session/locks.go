package session

import (
	"context"
	"errors"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// AwaitLocks returns when each of the migration's locks has been free, or when ctx is done. The
// Lease of a killed process stays taken until it expires. Other failures are left to the steps.
func (s *Session) AwaitLocks(ctx context.Context) {
	all, _ := s.locks()
	for _, l := range all {
		for first := true; ; first = false {
			held, err := l.Acquire(ctx, lock.Owner{Connector: s.Connector.Name, By: program.User(), Since: offsetmap.At(time.Now())})
			if err == nil {
				_ = held.Release()
			}
			if !errors.Is(err, lock.ErrLocked) {
				break
			}
			if first {
				s.Notef("waiting for a lock: %v", err)
			}
			if ctxtime.Sleep(ctx, time.Second/2) != nil {
				return
			}
		}
	}
}
