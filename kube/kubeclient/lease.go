package kubeclient

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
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
)

// lease is the part of a Lease that is used.
type lease struct {
	metav1.TypeMeta `json:",inline"`
	Metadata        metav1.ObjectMeta `json:"metadata"`
	Spec            leaseSpec         `json:"spec"`
}

type leaseSpec struct {
	Holder      string `json:"holderIdentity,omitempty"`
	Lasts       int32  `json:"leaseDurationSeconds,omitempty"`
	Acquired    string `json:"acquireTime,omitempty"`
	Renewed     string `json:"renewTime,omitempty"`
	Transitions int32  `json:"leaseTransitions,omitempty"`
}

// isFree reports whether the Lease is free at the given server time.
func (l *lease) isFree(server time.Time) (bool, error) {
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
	now, err = l.decode(l.leases.Get(context.WithValue(ctx, serverTimeKey{}, &server), l.name, metav1.GetOptions{}))
	if answered := err == nil || errors.Is(err, kube.ErrNotFound); answered && server.IsZero() {
		err = fmt.Errorf("%s: the response has no Date header, which is needed to check the Lease's expiry", l)
	}
	return now, server, err
}

// write updates the Lease, or creates it if it has no version.
func (l *leaseLock) write(ctx context.Context, next lease) (lease, error) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&next)
	if err != nil {
		return next, err
	}
	object := &unstructured.Unstructured{Object: fields}
	if next.Metadata.ResourceVersion == "" {
		return l.decode(l.leases.Create(ctx, object, metav1.CreateOptions{FieldManager: fieldManager}))
	}
	return l.decode(l.leases.Update(ctx, object, metav1.UpdateOptions{FieldManager: fieldManager}))
}

// decode returns the Lease in a response of the API server.
func (l *leaseLock) decode(object *unstructured.Unstructured, err error) (out lease, _ error) {
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &out)
	}
	if err != nil {
		return out, fmt.Errorf("%s: %w", l, classified(err))
	}
	return out, nil
}

func (l *leaseLock) String() string { return "Lease " + l.namespace + "/" + l.name }

// Acquire takes the Lease if it has no holder or has expired.
func (l *leaseLock) Acquire(ctx context.Context, who lock.Owner) (lock.Handle, error) {
	h := &heldLease{leaseLock: l, holder: who.String()}
	now, server, err := l.read(ctx)
	switch {
	case errors.Is(err, kube.ErrNotFound):
		now = lease{APIVersion: "coordination.k8s.io/v1", Kind: "Lease", Metadata: metav1.ObjectMeta{Name: l.name, Namespace: l.namespace}}
	case err != nil:
		return nil, err
	default:
		free, err := now.isFree(server)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", l, err)
		}
		if !free {
			return nil, &lock.LockedError{Lock: l.String(), Holder: now.Spec.Holder}
		}
		now.Spec.Transitions++
	}
	at := server.UTC().Format(metav1.RFC3339Micro)
	now.Spec = leaseSpec{Holder: h.holder, Lasts: int32(l.lasts / time.Second), Acquired: at, Renewed: at, Transitions: now.Spec.Transitions}
	h.lease, err = l.write(ctx, now)
	switch {
	case errors.Is(err, kube.ErrConflict):
		return nil, &lock.LockedError{Lock: l.String(), Holder: "another process that acquired it at the same moment"}
	case err != nil:
		return nil, err
	}
	ctx, h.stop = context.WithCancel(context.WithoutCancel(ctx)) // it is renewed until it is released
	h.renewing.Go(func() { h.keepRenewing(ctx) })
	return h, nil
}

// heldLease is a Lease that is renewed until it is released.
type heldLease struct {
	*leaseLock
	holder   string
	stop     context.CancelFunc
	renewing sync.WaitGroup

	mu    sync.Mutex
	lease lease
	lost  error
}

// keepRenewing renews the Lease about four times per lease duration, until ctx ends.
func (h *heldLease) keepRenewing(ctx context.Context) {
	for ctxtime.Sleep(ctx, h.lasts/4) == nil {
		// A release waits for the request, because an abandoned one could still take effect.
		request, cancel := context.WithTimeout(context.WithoutCancel(ctx), h.lasts/4)
		_ = h.Check(request) // the step's own check reports a failure
		cancel()
	}
}

// Check renews the Lease, which shows whether it is still held, and makes it last beyond the request that follows.
func (h *heldLease) Check(ctx context.Context) error {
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
		return err
	case now.Spec.Holder != h.holder || now.Spec.Acquired != h.lease.Spec.Acquired:
		h.lost = fmt.Errorf("%w: %s is held by %q now", lock.ErrLost, h, now.Spec.Holder)
		return h.lost
	}
	now.Spec.Renewed = server.UTC().Format(metav1.RFC3339Micro)
	if now, err = h.write(ctx, now); err != nil {
		return err // also after a conflict: the next read shows the holder
	}
	h.lease = now
	return nil
}

// Release stops the renewals and clears the Lease, unless another process holds it.
func (h *heldLease) Release() error {
	h.stop()
	h.renewing.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	err := h.Check(ctx)
	if errors.Is(err, lock.ErrLost) {
		return nil
	}
	if err == nil {
		h.lease.Spec = leaseSpec{Transitions: h.lease.Spec.Transitions}
		_, err = h.write(ctx, h.lease)
	}
	return err
}
