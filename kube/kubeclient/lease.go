package kubeclient

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/migration/lock"
)

// leaseLock is a [lock.Locker] for the users of one cluster. It uses a coordination.k8s.io/v1
// Lease, as Kubernetes leader election does. The Lease expires when its holder stops
// renewing it. All times come from the Date header of the API server's responses, so node
// clocks do not matter. Every write names the version that it is based on, so only one of
// two concurrent writes succeeds.
type leaseLock struct {
	namespace, name string
	leases          dynamic.ResourceInterface
	lasts           time.Duration // without renewal
}

func (c *client) Lease(namespace, name string) lock.Locker {
	leases := c.dynamic.Resource(schema.GroupVersionResource{Group: "coordination.k8s.io", Version: "v1", Resource: "leases"})
	return &leaseLock{namespace: namespace, name: name, leases: leases.Namespace(namespace), lasts: leaseLasts}
}

const (
	// leaseLasts is how long others wait for a holder that was killed.
	leaseLasts = 60 * time.Second
	// leaseGrace is how far the clocks of several API servers may differ.
	leaseGrace = 10 * time.Second
	// leaseTime is the form of times in a Lease: RFC 3339 with microseconds.
	leaseTime = "2006-01-02T15:04:05.000000Z07:00"
)

// lease is the part of a Lease that is used.
type lease struct {
	metav1.TypeMeta
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     leaseSpec         `json:"spec"`
}

type leaseSpec struct {
	Holder      string `json:"holderIdentity,omitempty"`
	Lasts       int32  `json:"leaseDurationSeconds,omitempty"`
	Acquired    string `json:"acquireTime,omitempty"`
	Renewed     string `json:"renewTime,omitempty"`
	Transitions int32  `json:"leaseTransitions,omitempty"`
}

// ended reports whether the Lease is free at the given server time.
func (l *lease) ended(server time.Time) (bool, error) {
	if l.Spec.Holder == "" {
		return true, nil
	}
	renewed, err := time.Parse(time.RFC3339Nano, l.Spec.Renewed)
	if err != nil || l.Spec.Lasts <= 0 {
		return false, fmt.Errorf("the Lease is held by %q, and its expiry cannot be computed from renewTime %q and leaseDurationSeconds %d", l.Spec.Holder, l.Spec.Renewed, l.Spec.Lasts)
	}
	return server.After(renewed.Add(time.Duration(l.Spec.Lasts)*time.Second + leaseGrace)), nil
}

// read returns the Lease and the API server's time, which it also returns if there is no Lease.
func (l *leaseLock) read(ctx context.Context) (now lease, server time.Time, err error) {
	object, err := l.leases.Get(context.WithValue(ctx, serverTimeKey{}, &server), l.name, metav1.GetOptions{})
	if err = classified(err); server.IsZero() && (err == nil || errors.Is(err, kube.ErrNotFound)) {
		return now, server, errors.New("the response has no Date header, which is needed to check the Lease's expiry")
	}
	if err == nil {
		err = convert(object, &now)
	}
	return now, server, err
}

// write updates the Lease, or creates it if it has no version.
func (l *leaseLock) write(ctx context.Context, next lease) (written lease, err error) {
	object := &unstructured.Unstructured{}
	if err := convert(&next, object); err != nil {
		return written, err
	}
	if next.Metadata.ResourceVersion == "" {
		object, err = l.leases.Create(ctx, object, metav1.CreateOptions{FieldManager: fieldManager})
	} else {
		object, err = l.leases.Update(ctx, object, metav1.UpdateOptions{FieldManager: fieldManager})
	}
	if err != nil {
		return written, classified(err)
	}
	err = convert(object, &written)
	return written, err
}

func convert[From, To lease | unstructured.Unstructured](from *From, to *To) error {
	text, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, to)
}

func (l *leaseLock) String() string { return "Lease " + l.namespace + "/" + l.name }

// Acquire takes the Lease if it has no holder or has expired.
func (l *leaseLock) Acquire(ctx context.Context, who lock.Owner) (lock.Handle, error) {
	h := &heldLease{leaseLock: l, holder: who.String(), stop: make(chan struct{}), ended: make(chan struct{})}
	now, server, err := l.read(ctx)
	switch {
	case errors.Is(err, kube.ErrNotFound):
		now = lease{TypeMeta: metav1.TypeMeta{APIVersion: "coordination.k8s.io/v1", Kind: "Lease"}, Metadata: metav1.ObjectMeta{Name: l.name, Namespace: l.namespace}}
	case err != nil:
		return nil, fmt.Errorf("%s: %w", l, err)
	default:
		ended, err := now.ended(server)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", l, err)
		}
		if !ended {
			return nil, &lock.LockedError{Lock: l.String(), Holder: now.Spec.Holder}
		}
		now.Spec.Transitions++
	}
	at := server.UTC().Format(leaseTime)
	now.Spec = leaseSpec{Holder: h.holder, Lasts: int32(l.lasts / time.Second), Acquired: at, Renewed: at, Transitions: now.Spec.Transitions}
	h.lease, err = l.write(ctx, now)
	switch {
	case errors.Is(err, kube.ErrConflict):
		return nil, &lock.LockedError{Lock: l.String(), Holder: "another process that acquired it at the same moment"}
	case err != nil:
		return nil, fmt.Errorf("%s: %w", l, err)
	}
	go h.renewing() //nolint:gosec // until it is released, whatever becomes of the context that acquired it
	return h, nil
}

// heldLease is a Lease that is renewed until it is released.
type heldLease struct {
	*leaseLock
	holder      string
	stop, ended chan struct{}

	mu    sync.Mutex
	lease lease
	lost  error
}

// renewing renews the Lease four times per lease duration.
func (h *heldLease) renewing() {
	defer close(h.ended)
	tick := time.NewTicker(h.lasts / 4)
	defer tick.Stop()
	for {
		select {
		case <-h.stop:
			return
		case <-tick.C:
			ctx, cancel := context.WithTimeout(context.Background(), h.lasts/4)
			_ = h.renew(ctx) // Check also renews it, and reports a failure
			cancel()
		}
	}
}

// renew writes the Lease again, which also shows whether it is still held.
func (h *heldLease) renew(ctx context.Context) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.lost != nil {
		return h.lost
	}
	now, server, err := h.read(ctx)
	switch {
	case errors.Is(err, kube.ErrNotFound):
		h.lost = fmt.Errorf("%w: %s was deleted", lock.ErrLost, h)
		return h.lost
	case err != nil:
		return fmt.Errorf("%s: %w", h, err)
	case now.Spec.Holder != h.holder || now.Spec.Acquired != h.lease.Spec.Acquired:
		h.lost = fmt.Errorf("%w: %s is held by %q now", lock.ErrLost, h, now.Spec.Holder)
		return h.lost
	}
	now.Spec.Renewed = server.UTC().Format(leaseTime)
	if now, err = h.write(ctx, now); err != nil {
		return fmt.Errorf("%s: %w", h, err) // also after a conflict: the next read shows the holder
	}
	h.lease = now
	return nil
}

// Check renews the Lease, so that it lasts beyond the request that follows.
func (h *heldLease) Check(ctx context.Context) error { return h.renew(ctx) }

// Release stops the renewals and clears the Lease, unless another process holds it.
func (h *heldLease) Release() error {
	close(h.stop)
	<-h.ended
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if err := h.renew(ctx); err != nil {
		if errors.Is(err, lock.ErrLost) {
			return nil
		}
		return err
	}
	free := h.lease
	free.Spec = leaseSpec{Transitions: free.Spec.Transitions}
	if _, err := h.write(ctx, free); err != nil {
		return fmt.Errorf("%s: %w", h, err)
	}
	return nil
}
