package kafkaread

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

type patienceKey struct{}

// WithPatience returns a context in which [Topics], [Bounds] and [Since] repeat a request for at
// least d after an error that Java's consumer retries, such as a partition without a leader.
// It is for a caller whose result would otherwise end with that error.
func WithPatience(ctx context.Context, d time.Duration) context.Context {
	return context.WithValue(ctx, patienceKey{}, d)
}

// patientWait says for how long the context wants a request to be repeated after err.
func patientWait(ctx context.Context, err error) time.Duration {
	if err == nil || errors.Is(err, kgo.ErrClientClosed) || errors.Is(err, kerr.SaslAuthenticationFailed) || isBrokerError(err) && !Transient(err) {
		return 0
	}
	d, _ := ctx.Value(patienceKey{}).(time.Duration)
	return d
}
