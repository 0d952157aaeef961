// Package ctxtime waits for a time or for the end of a context.
package ctxtime

import (
	"context"
	"errors"
	"time"
)

// Sleep waits for d. It returns the error of ctx if that ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-t.C:
		return nil
	}
}

// Retry calls try until it succeeds, with the interval between two calls. It returns the last error
// once the limit has passed. If ctx ends first, the error wraps that of ctx too.
func Retry(ctx context.Context, interval, limit time.Duration, try func() error) error {
	for end := time.Now().Add(limit); ; {
		err := try()
		if err == nil || time.Now().After(end) {
			return err
		}
		if Sleep(ctx, interval) != nil {
			return errors.Join(ctx.Err(), err)
		}
	}
}
