package fresh

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

const (
	coordinatorBound = 5 * time.Second
	coordinatorPause = 250 * time.Millisecond
)

// Coordinated reads, and reads again for a few seconds while the answer is that there is no
// coordinator yet: brokers make the topic of a coordinator when one is first asked for, and
// answer that very request with COORDINATOR_NOT_AVAILABLE. It returns the last answer.
func Coordinated[T any](ctx context.Context, read func() (T, error)) (T, error) {
	for end := time.Now().Add(coordinatorBound); ; {
		v, err := read()
		coming := errors.Is(err, kerr.CoordinatorNotAvailable) || errors.Is(err, kerr.CoordinatorLoadInProgress) || errors.Is(err, kerr.NotCoordinator)
		if !coming || !time.Now().Before(end) {
			return v, err
		}
		select {
		case <-ctx.Done():
			return v, err
		case <-time.After(coordinatorPause):
		}
	}
}
