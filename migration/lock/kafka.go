package lock

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
)

// Kafka is a [Locker] for all processes that can reach the target cluster. It uses a
// transactional id named after the connector, and needs the Describe and Write ACLs on that
// id, and brokers of Kafka 3.0 or later. It never begins a transaction or writes a record.
//
// Each InitProducerId request raises the id's epoch by one and fences earlier producers. An
// even epoch means that the lock is held, and an odd epoch means that it is free. A holder
// detects a lost lock by a changed epoch.
//
// A killed holder leaves the lock held, because the brokers cannot tell whether the holder
// is alive. [Kafka.Break] releases such a lock. Otherwise it expires after
// transactional.id.expiration.ms (7 days by default). Two processes that acquire the lock
// at the same time may both be refused.
type Kafka struct {
	id   string
	opts []kgo.Opt
}

// NewKafka returns a connector's lock on the cluster that opts connect to, which must be
// the target. It returns an error if the connector name is not valid. The transactional id
// is [KafkaID] of the connector.
func NewKafka(connector string, opts ...kgo.Opt) (*Kafka, error) {
	if err := connectrest.CheckName(connector); err != nil {
		return nil, fmt.Errorf("kafka lock: %w", err)
	}
	return &Kafka{KafkaID(connector), opts}, nil
}

// KafkaID returns the transactional id of a connector's [Kafka] lock, for use in ACLs.
func KafkaID(connector string) string { return "flinkmm2-lock-" + connector }

// producerEpoch is the state of a transactional id. The zero value means that the brokers
// do not know the id.
type producerEpoch struct {
	id    int64
	epoch int16
	known bool
}

func (p producerEpoch) held() bool { return p.known && p.epoch%2 == 0 }

func (p producerEpoch) String() string {
	return fmt.Sprintf("epoch %d of producer id %d", p.epoch, p.id)
}

// follows reports whether p is the result of exactly one InitProducerId after before.
func (p producerEpoch) follows(before producerEpoch) bool {
	if !before.known {
		return p.epoch == 0
	}
	return p.id == before.id && p.epoch == before.epoch+1
}

// Acquire takes the lock. It returns a [*LockedError] if the lock is held.
func (l *Kafka) Acquire(ctx context.Context, _ Owner) (Handle, error) {
	client, err := kgo.NewClient(l.opts...)
	if err != nil {
		return nil, fmt.Errorf("kafka lock: %w", err)
	}
	h := &heldKafka{Kafka: l, client: client}
	h.at, err = h.acquire(ctx)
	if err != nil {
		client.Close()
		return nil, err
	}
	return h, nil
}

type heldKafka struct {
	*Kafka
	client *kgo.Client
	at     producerEpoch
}

func (h *heldKafka) acquire(ctx context.Context) (producerEpoch, error) {
	before, err := h.describe(ctx)
	if err != nil {
		return before, err
	}
	locked := func(holder string) error {
		err := &LockedError{Lock: fmt.Sprintf("transactional id %s on the target", h.id), Holder: holder}
		return hint.Usually(err, "{again}, after the lock holder has finished; if it was killed, first run {run:unlock}")
	}
	if before.held() {
		return before, locked(fmt.Sprintf("another process (%s), which may have been killed: unlock only if no process is working on the connector", before))
	}
	at, err := h.raise(ctx)
	if err != nil {
		return at, err
	}
	if at.held() && at.follows(before) {
		return at, nil
	}
	// Other processes raised the epoch at the same time. They are now fenced, so no process
	// holds the lock.
	return at, errors.Join(locked("another process that acquired it at the same time"), h.release(ctx, at))
}

// release raises the epoch until it is odd. An even result means that another process got the odd
// epoch before it and has left, so each competing process causes at most one more request.
func (h *heldKafka) release(ctx context.Context, at producerEpoch) (err error) {
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	for at.held() && err == nil {
		at, err = h.raise(ctx)
	}
	return err
}

// Check asks the coordinator whether the epoch is the one that was acquired.
func (h *heldKafka) Check(ctx context.Context) error {
	now, err := h.describe(ctx)
	if err != nil {
		return err
	}
	if now != h.at {
		return fmt.Errorf("%w: transactional id %s is at %s, but was acquired at %s", ErrLost, h.id, now, h.at)
	}
	return nil
}

// Release frees the lock, unless it was lost.
func (h *heldKafka) Release() error {
	defer h.client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), lockTimeout)
	defer cancel()
	if err := h.Check(ctx); errors.Is(err, ErrLost) {
		return nil // the lock is no longer ours
	} else if err != nil {
		return err
	}
	return h.release(ctx, h.at)
}

// Break releases a lock left by a killed process, and reports whether the lock was held. A
// holder that is still alive detects the loss before its next request, and does not send
// it.
func (l *Kafka) Break(ctx context.Context) (bool, error) {
	client, err := kgo.NewClient(l.opts...)
	if err != nil {
		return false, fmt.Errorf("kafka lock: %w", err)
	}
	defer client.Close()
	h := &heldKafka{Kafka: l, client: client}
	at, err := h.describe(ctx)
	if err != nil || !at.held() {
		return false, err
	}
	return true, h.release(ctx, at)
}

// describe asks the coordinator for the epoch (KIP-664).
func (h *heldKafka) describe(ctx context.Context) (at producerEpoch, err error) {
	req := kmsg.NewPtrDescribeTransactionsRequest()
	req.TransactionalIDs = []string{h.id}
	err = retryWhileUnavailable(ctx, func(ctx context.Context) error {
		resp, err := req.RequestWith(ctx, h.client)
		if err != nil {
			return err
		}
		if n := len(resp.TransactionStates); n != 1 {
			return fmt.Errorf("the brokers describe %d transactional ids", n)
		}
		one := resp.TransactionStates[0]
		at = producerEpoch{one.ProducerID, one.ProducerEpoch, true}
		return kerr.ErrorForCode(one.ErrorCode)
	})
	switch {
	case err == nil:
		return at, nil
	case errors.Is(err, kerr.TransactionalIDNotFound):
		return producerEpoch{}, nil
	case kafkaread.SupportOf(ctx, kadm.NewClient(h.client)).LacksTransactions:
		return at, errors.New("kafka lock: the target's brokers cannot describe a transactional id, which needs Kafka 3.0 or later: " +
			"use a lock file or a Kubernetes Lease instead")
	}
	return at, fmt.Errorf("kafka lock: describe transactional id %s: %w", h.id, err)
}

// raise sends an InitProducerId request (KIP-98). After a retry, the epoch may have been
// raised more than once.
func (h *heldKafka) raise(ctx context.Context) (at producerEpoch, err error) {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID = &h.id
	req.TransactionTimeoutMillis = 60_000 // unused, because no transaction is begun
	err = retryWhileUnavailable(ctx, func(ctx context.Context) error {
		resp, err := req.RequestWith(ctx, h.client)
		if err != nil {
			return err
		}
		at = producerEpoch{resp.ProducerID, resp.ProducerEpoch, true}
		return kerr.ErrorForCode(resp.ErrorCode)
	})
	if err != nil {
		return producerEpoch{}, fmt.Errorf("kafka lock: acquire transactional id %s: %w", h.id, err)
	}
	return at, nil
}

// retryPause is the time between two requests to a coordinator that is not ready.
const retryPause = 200 * time.Millisecond

// retryWhileUnavailable retries a request for up to lockTimeout while the coordinator is being
// discovered, is loading its partition, or is handling a concurrent request.
func retryWhileUnavailable(ctx context.Context, ask func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	for {
		err := ask(ctx)
		refusal, ok := errors.AsType[*kerr.Error](err)
		transient := ok && refusal.Retriable || errors.Is(err, kerr.ConcurrentTransactions)
		if !transient || ctxtime.Sleep(ctx, retryPause) != nil {
			return err
		}
	}
}
