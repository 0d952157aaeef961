package statetopic

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
)

// The lease is a queue. Each process appends a claim under a key of its own, and holds the lease once no
// claim before it is alive. It renews its claim until it deletes it. The claim of a killed process expires.

const (
	claimLifetime = 30 * time.Second
	renewInterval = 5 * time.Second
	pollInterval  = 200 * time.Millisecond
)

// A claim is one process in the queue.
type claim struct {
	Holder    string `json:"holder"`
	Connector string `json:"connector"`
	// Place is the offset of the claim's first value. That value itself has none.
	Place *int64 `json:"place,omitempty"`

	key       string
	renewedAt time.Time
}

// claims returns all claims, including those that have expired.
func (s *Store) claims() []claim {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []claim
	for key, e := range s.entries {
		if !strings.HasPrefix(key, leasePrefix) {
			continue
		}
		c := claim{Place: new(e.offset), key: key, renewedAt: e.at}
		_ = json.Unmarshal(e.value, &c) // a claim that cannot be read still keeps its place until it expires
		if c.Place == nil {
			c.Place = new(e.offset)
		}
		all = append(all, c)
	}
	return all
}

// Claimed returns the sorted connectors for which a process holds the lease or waits for it.
func (s *Store) Claimed() (connectors []string) {
	for _, c := range s.claims() {
		if time.Since(c.renewedAt) < claimLifetime {
			connectors = append(connectors, c.Connector)
		}
	}
	return collect.SortedUnique(connectors)
}

// ErrLeaseLost is the cause of a context that has ended because its lease could not be renewed.
var ErrLeaseLost = errors.New("the lease in the state topic could not be renewed")

// Lease waits until no other process holds the lease, and takes it. While it waits, it calls waiting once, with
// the other holder. The returned context ends if the lease is lost. Call release to give the lease up.
func (s *Store) Lease(ctx context.Context, holder, connector string, waiting func(holder string)) (_ context.Context, release func(), _ error) {
	own := claim{Holder: holder, Connector: connector, key: leasePrefix + rand.Text()}
	if err := s.writeClaim(ctx, own); err != nil {
		return nil, nil, err
	}
	own.Place = s.claimOf(own.key).Place

	held, cancel := context.WithCancelCause(ctx)
	var renewer sync.WaitGroup
	renewer.Go(func() { cancel(s.renew(held, own)) })
	release = func() {
		cancel(nil)
		renewer.Wait()
		_ = s.write(context.WithoutCancel(ctx), own.key, nil) // otherwise the claim expires
	}
	if err := s.awaitTurn(held, own.key, waiting); err != nil {
		release()
		return nil, nil, err
	}
	return held, release, nil
}

// claimOf returns the claim with a key. Its Place is nil if there is none.
func (s *Store) claimOf(key string) claim {
	for _, c := range s.claims() {
		if c.key == key {
			return c
		}
	}
	return claim{}
}

func (s *Store) writeClaim(ctx context.Context, c claim) error {
	value, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return s.write(ctx, c.key, value)
}

// renew renews a claim until ctx ends. It gives up well before another process would see the claim as expired.
func (s *Store) renew(ctx context.Context, c claim) error {
	deadline := time.Now().Add(claimLifetime - renewInterval)
	for ctxtime.Sleep(ctx, renewInterval) == nil {
		began := time.Now()
		if began.After(deadline) {
			return ErrLeaseLost
		}
		attempt, cancel := context.WithDeadline(ctx, deadline)
		err := s.writeClaim(attempt, c)
		cancel()
		if err == nil {
			deadline = began.Add(claimLifetime - renewInterval)
		} else if time.Until(deadline) < renewInterval {
			return ErrLeaseLost
		}
	}
	return nil
}

// awaitTurn waits until no claim before the one with the key is alive, and deletes those that have expired.
func (s *Store) awaitTurn(ctx context.Context, key string, waiting func(holder string)) error {
	for first := true; ; first = false {
		own := s.claimOf(key)
		if own.Place == nil {
			return ErrLeaseLost
		}
		var before *claim
		for _, other := range s.claims() {
			if own.renewedAt.Sub(other.renewedAt) > claimLifetime {
				_ = s.write(ctx, other.key, nil) // the next process tries again
			} else if *other.Place < *own.Place {
				before = &other
			}
		}
		if before == nil {
			return nil
		}
		if first {
			waiting(before.Holder)
		}
		if err := ctxtime.Sleep(ctx, pollInterval); err != nil {
			return context.Cause(ctx)
		}
		if err := s.Refresh(ctx); err != nil {
			return err
		}
	}
}
