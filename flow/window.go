package flow

import (
	"context"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
)

// A Window is a function that waits between two measurements of a [Flow].
type Window func(context.Context) error

// For returns a Window that sleeps for d.
func For(d time.Duration) Window {
	return func(ctx context.Context) error { return ctxtime.Sleep(ctx, d) }
}
