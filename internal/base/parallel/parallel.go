// Package parallel runs functions, or the iterations of a loop, in a limited number of goroutines.
package parallel

import (
	"context"
	"sync"
	"sync/atomic"
)

// Each calls do for 0..n-1, at most limit calls at a time, and waits for all of them.
// The limit must be positive.
func Each(n, limit int, do func(i int)) {
	var next atomic.Int64
	var workers sync.WaitGroup
	for range min(n, limit) {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				do(i)
			}
		})
	}
	workers.Wait()
}

// Do calls the functions at the same time, and waits for all of them.
func Do(all ...func()) { Each(len(all), len(all), func(i int) { all[i]() }) }

// Try is like [Each], but stops when a call fails or ctx is done. It then cancels the running
// calls, starts no more, and returns the first error or the cause of ctx.
func Try(ctx context.Context, n, limit int, do func(ctx context.Context, i int) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	Each(n, limit, func(i int) {
		if ctx.Err() != nil {
			return
		}
		if err := do(ctx, i); err != nil {
			cancel(err)
		}
	})
	return context.Cause(ctx)
}
