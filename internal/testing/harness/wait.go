package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
)

// A Waiter polls for a condition. In a bubble of testing/synctest, it uses the virtual clock.
type Waiter struct {
	// Patience only ends a wait that would never succeed, so it must exceed what the slowest machine takes.
	// Zero means three minutes.
	Patience time.Duration
	// Every is the longest pause between two polls. The first pauses are shorter. Zero means 100 ms.
	Every time.Duration
}

// Poll calls check until it returns nil. If the patience or the context ends first, it wraps the last error.
func (w Waiter) Poll(ctx context.Context, check func() error) error {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(w.Patience, 3*time.Minute))
	defer cancel()
	every := cmp.Or(w.Every, 100*time.Millisecond)
	for pause := every / 16; ; pause = min(2*pause, every) {
		err := check()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("after %s: %w", time.Since(began).Round(time.Second), err)
		case <-time.After(pause):
		}
	}
}

// Eventually is like [Waiter.Poll], but fails the test. It also works in a cleanup.
func (w Waiter) Eventually(t testing.TB, check func() error) {
	t.Helper()
	if err := w.Poll(context.WithoutCancel(t.Context()), check); err != nil {
		t.Fatal(err)
	}
}

// Await waits until done reports true. If it never does, the test fails, and says what it has waited for.
func (w Waiter) Await(t testing.TB, what string, done func() bool) {
	t.Helper()
	w.Eventually(t, func() error {
		if !done() {
			return errors.New("still waiting for " + what)
		}
		return nil
	})
}

// Eventually is [Waiter.Eventually] with the defaults.
func Eventually(t testing.TB, check func() error) {
	t.Helper()
	Waiter{}.Eventually(t, check)
}

// Await is [Waiter.Await] with the defaults.
func Await(t testing.TB, what string, done func() bool) {
	t.Helper()
	Waiter{}.Await(t, what, done)
}
