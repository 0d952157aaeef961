package kafkaread

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
)

const (
	// failoverWait covers the election that follows a broker's crash. The controller notices
	// the crash after 9 seconds with KRaft and after 18 seconds with ZooKeeper.
	failoverWait = 30 * time.Second
	// briefWait is for errors that either clear at once or describe a lasting state, which
	// the user should hear about promptly.
	briefWait = time.Second

	firstBackoff, maxBackoff = 100 * time.Millisecond, time.Second
)

// retry calls try until it returns zero or ctx ends. A positive result says that try
// failed, and for how long after the first failure it is worth repeating.
func retry(ctx context.Context, try func() time.Duration) {
	wait := try()
	failedAt := time.Now()
	for backoff := firstBackoff; time.Since(failedAt)+backoff < wait; backoff = min(2*backoff, maxBackoff) {
		if ctxtime.Sleep(ctx, backoff) != nil {
			return
		}
		wait = try()
	}
}

// Transient reports whether a broker's error can clear without an operator's action. A failed
// login can: a token may have expired, or a new password may not have reached every broker.
// Java's consumer also retries UNKNOWN_SERVER_ERROR, which tiered storage answers after a failed read.
func Transient(err error) bool {
	return kerr.IsRetriable(err) || errors.Is(err, kerr.SaslAuthenticationFailed) || errors.Is(err, kerr.UnknownServerError)
}

// isPermanent reports whether a failure to read a partition will not clear by itself. Every
// other failure is retried.
func isPermanent(err error) bool {
	for _, lasting := range []error{errRecreated, errTruncated, errUndecodable, kgo.ErrClientClosed} {
		if errors.Is(err, lasting) {
			return true
		}
	}
	return isRefusal(err)
}

// patience says for how long a read with an end is retried after a failure that may clear. A
// partition or an offset that does not exist is usually a lasting state, and so is a missing batch
// in a compacted log.
func (c *Cursor) patience(err error) time.Duration {
	mayBeCleaned := c.caller != nil && c.caller.compacted && errors.Is(err, ErrNoBatch)
	if errors.Is(err, errBeyondEnd) || errors.Is(err, kerr.UnknownTopicOrPartition) || mayBeCleaned {
		return briefWait
	}
	return c.stream.fetcher.retryWait
}

// failures is the series of failures of a cursor since it last advanced.
type failures struct {
	since    time.Time
	patience time.Duration // the longest that any of them allows
	backoff  time.Duration
	retryAt  time.Time
}

// add notes a failure, and reports whether the next attempt is within the patience. The first
// retry is immediate.
func (f *failures) add(patience time.Duration) bool {
	now := time.Now()
	if f.since.IsZero() {
		f.since = now
	} else {
		f.backoff = min(max(2*f.backoff, firstBackoff), maxBackoff)
	}
	f.patience = max(f.patience, patience)
	f.retryAt = now.Add(f.backoff)
	return f.retryAt.Sub(f.since) < f.patience
}

// listingWait says for how long a failed ListOffsets is repeated. franz-go has already
// retried broken connections and NOT_LEADER_OR_FOLLOWER, but it gives up before a dead
// leader is replaced, or a new one has established its high watermark.
func listingWait(err error) time.Duration {
	network, _ := errors.AsType[*net.OpError](err)
	switch {
	case errors.Is(err, kerr.UnknownTopicOrPartition), errors.Is(err, kgo.ErrClientClosed):
		return 0
	case network != nil && network.Op == "dial", errors.Is(err, kerr.OffsetNotAvailable), errors.Is(err, kerr.NotLeaderForPartition):
		return failoverWait
	case isRefusal(err):
		return 0
	default:
		return briefWait
	}
}

// isRefusal reports whether a broker has answered with an error that is not transient.
func isRefusal(err error) bool {
	_, fromBroker := errors.AsType[*kerr.Error](err)
	return fromBroker && !Transient(err)
}

type patienceKey struct{}

// WithPatience returns a context in which [Topics], [Bounds] and [Since] repeat a request for at
// least d after an error that Java's consumer retries, such as a partition without a leader.
// It is for a caller whose result would otherwise end with that error.
func WithPatience(ctx context.Context, d time.Duration) context.Context {
	return context.WithValue(ctx, patienceKey{}, d)
}

// patientWait says for how long the context wants a request to be repeated after err.
func patientWait(ctx context.Context, err error) time.Duration {
	if errors.Is(err, kgo.ErrClientClosed) || errors.Is(err, kerr.SaslAuthenticationFailed) || isRefusal(err) {
		return 0
	}
	d, _ := ctx.Value(patienceKey{}).(time.Duration)
	return d
}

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
