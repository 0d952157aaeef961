package parallel

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestEachCallsOnceForEveryIndexWithinTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls, began := make([]int, 10), time.Now()
		Each(len(calls), 3, func(i int) {
			time.Sleep(time.Second)
			calls[i]++
		})
		if took := time.Since(began); took != 4*time.Second || !slices.Equal(calls, slices.Repeat([]int{1}, 10)) {
			t.Errorf("the calls %v took %v, want one each in 4s", calls, took)
		}
	})
}

func TestTryStopsAtTheFirstError(t *testing.T) {
	failure := errors.New("failure")
	var calls atomic.Int64
	err := Try(t.Context(), 100, 2, func(ctx context.Context, i int) error {
		calls.Add(1)
		if i == 1 {
			return failure
		}
		<-ctx.Done()
		return ctx.Err()
	})
	if !errors.Is(err, failure) || calls.Load() > 2 {
		t.Errorf("got %v after %d calls, want the failure after at most 2", err, calls.Load())
	}
}

func TestTryDoesNotReportSkippedCallsAsSuccess(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err := Try(ctx, 3, 2, func(context.Context, int) error {
		t.Error("a call started after the cancellation")
		return nil
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want context.Canceled", err)
	}
}
