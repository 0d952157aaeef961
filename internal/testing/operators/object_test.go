//go:build e2e

package operators

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"

	"github.com/flinkmm2/flinkmm2/internal/testing/kubelab"
)

// object names a custom resource. Its methods act as the administrator. They return errors, so that a controller's
// goroutine can call them. A body or a patch is a string of YAML or JSON, or a value that encodes to JSON.
type object struct {
	kind            kind
	namespace, name string
}

// createObject creates an object from a body with its spec, and optionally labels and annotations under metadata.
func createObject(t testing.TB, k kind, namespace, name string, body any) object {
	t.Helper()
	o := object{k, namespace, name}
	var u unstructured.Unstructured
	data, err := toJSON(body)
	must(t, err)
	must(t, json.Unmarshal(data, &u.Object))
	u.SetAPIVersion(k.apiVersion())
	u.SetKind(k.name)
	u.SetName(name)
	u.SetNamespace(namespace)
	_, err = o.client().Create(t.Context(), &u, metav1.CreateOptions{})
	must(t, err)
	return o
}

// String returns the object's name as migration.yaml has it.
func (o object) String() string {
	return o.namespace + "/" + strings.ToLower(o.kind.name) + "/" + o.name
}

// rule allows verbs on this object only.
func (o object) rule(verbs ...string) kubelab.Rule {
	return kubelab.Rule{Namespace: o.namespace, Group: o.kind.group, Resource: strings.ToLower(o.kind.name) + "s", Name: o.name, Verbs: verbs}
}

func (o object) client() dynamic.ResourceInterface {
	return server.Resource(o.kind.apiVersion(), o.kind.name, o.namespace)
}

// read decodes the whole object into a struct.
func (o object) read(ctx context.Context, into any) error {
	u, err := o.client().Get(ctx, o.name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	data, err := u.MarshalJSON()
	if err != nil {
		return err
	}
	return json.Unmarshal(data, into)
}

// patch merges a patch, such as {spec: {state: stopped}}, into everything but the status.
func (o object) patch(ctx context.Context, patch any) error {
	data, err := toJSON(patch)
	if err == nil {
		_, err = o.client().Patch(ctx, o.name, types.MergePatchType, data, metav1.PatchOptions{})
	}
	return err
}

// patchStatus merges fields, such as {observedGeneration: 2}, into the status.
func (o object) patchStatus(ctx context.Context, fields any) error {
	data, err := toJSON(fields)
	if err == nil {
		_, err = o.client().Patch(ctx, o.name, types.MergePatchType, fmt.Appendf(nil, `{"status":%s}`, data), metav1.PatchOptions{}, "status")
	}
	return err
}

func (o object) delete(ctx context.Context) error {
	return o.client().Delete(ctx, o.name, metav1.DeleteOptions{})
}

// revision changes with the object's spec and annotations. It is empty if the object does not exist.
func (o object) revision(ctx context.Context) (string, error) {
	u, err := o.client().Get(ctx, o.name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	return fmt.Sprint(u.GetUID(), u.GetGeneration(), u.GetAnnotations()), nil
}

// controller runs the reconciliations of one object, one at a time.
type controller struct {
	requests chan chan error
	// stop ends the controller and waits for it. The end of the test also calls it.
	stop func()
}

// control calls reconcile at once, whenever the object's generation or annotations change, when the object is created or
// deleted, and after every period. Like an operator, it logs a failed reconciliation and tries again.
func (o object) control(t testing.TB, period time.Duration, reconcile func(context.Context) error) *controller {
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	c := &controller{requests: make(chan chan error), stop: func() { cancel(); wg.Wait() }}
	t.Cleanup(c.stop)
	wg.Go(func() {
		var reconciled, logged string
		var due time.Time
		for ctx.Err() == nil {
			var reply chan error
			select {
			case reply = <-c.requests:
			case <-time.After(25 * time.Millisecond):
			}
			revision, err := o.revision(ctx)
			if err == nil && (reply != nil || revision != reconciled || time.Now().After(due)) {
				if err = reconcile(ctx); err == nil {
					reconciled, due = revision, time.Now().Add(period)
				} else {
					due = time.Time{}
				}
			}
			if reply != nil {
				reply <- err
			} else if err != nil && ctx.Err() == nil && err.Error() != logged {
				logged = err.Error()
				t.Logf("reconciling %s: %v", o, err)
			}
		}
	})
	return c
}

// round runs the periodic reconciliation now and waits for its end, so that a test need not sleep.
func (c *controller) round(t testing.TB) {
	t.Helper()
	reply := make(chan error, 1)
	c.requests <- reply
	must(t, <-reply)
}

func toJSON(v any) ([]byte, error) {
	if text, ok := v.(string); ok {
		return yaml.YAMLToJSON([]byte(text))
	}
	return json.Marshal(v)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
