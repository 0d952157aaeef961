package kafkaread

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

const coordinatorWait = 5 * time.Second

// Coordinated calls the function read, retries it for a few seconds while there is no coordinator, and
// returns the last result. Brokers create a coordinator's topic on the first request for it,
// and answer that request with COORDINATOR_NOT_AVAILABLE.
func Coordinated[T any](ctx context.Context, read func() (T, error)) (v T, err error) {
	retry(ctx, func() time.Duration {
		v, err = read()
		if errors.Is(err, kerr.CoordinatorNotAvailable) || errors.Is(err, kerr.CoordinatorLoadInProgress) || errors.Is(err, kerr.NotCoordinator) {
			return coordinatorWait
		}
		return 0
	})
	return v, err
}
