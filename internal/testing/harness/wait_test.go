package harness

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestWaiter_Poll(t *testing.T) {
	for name, c := range map[string]struct {
		ready, canceled time.Duration
		want            string
	}{
		"the condition holds in time": {time.Minute, time.Hour, "<nil>"},
		"the patience ends":           {time.Hour, time.Hour, "after 3m0s: not ready"},
		"the context ends":            {time.Minute, time.Second, "after 1s: not ready"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.canceled)
			defer cancel()
			began := time.Now()
			err := Waiter{}.Poll(ctx, func() error {
				if time.Since(began) < c.ready {
					return errors.New("not ready")
				}
				return nil
			})
			if fmt.Sprint(err) != c.want {
				t.Errorf("%s: got %v, want %s", name, err, c.want)
			}
		})
	}
}
