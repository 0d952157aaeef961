//go:build e2e

package operators

import (
	"context"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/clientcmd"
)

// The other tests show that get and patch are enough only if the server refuses everything else.
func TestAccountHasOnlyItsRules(t *testing.T) {
	namespace := server.Namespace(t)
	ours := createObject(t, kafkaConnectors, namespace, "ours", "spec: {state: stopped}")
	other := createObject(t, kafkaConnectors, namespace, "other", "spec: {state: stopped}")
	config, err := clientcmd.BuildConfigFromFlags("", server.Account(t, server.Namespace(t), ours.rule("get")))
	must(t, err)
	client := dynamic.NewForConfigOrDie(config).
		Resource(schema.GroupVersionResource{Group: ours.kind.group, Version: ours.kind.version, Resource: "kafkaconnectors"}).Namespace(namespace)

	_, err = client.Get(t.Context(), ours.name, metav1.GetOptions{})
	must(t, err)
	if _, err := client.Get(t.Context(), other.name, metav1.GetOptions{}); !apierrors.IsForbidden(err) {
		t.Errorf("reading another object: %v, want Forbidden", err)
	}
	if err := client.Delete(t.Context(), ours.name, metav1.DeleteOptions{}); !apierrors.IsForbidden(err) {
		t.Errorf("deleting the object: %v, want Forbidden", err)
	}
}

func TestControllerReconcilesEveryChange(t *testing.T) {
	type resource struct {
		Metadata struct{ Generation int }
		Status   struct{ ObservedGeneration int }
	}
	o := createObject(t, flinkDeployments, server.Namespace(t), "copy", "spec: {job: {state: running}}")
	observed := make(chan int, 10)
	c := o.control(t, time.Hour, func(ctx context.Context) error {
		var r resource
		err := o.read(ctx, &r)
		if err == nil {
			err = o.patchStatus(ctx, map[string]int{"observedGeneration": r.Metadata.Generation})
		}
		if apierrors.IsNotFound(err) {
			err = nil
		}
		observed <- r.Metadata.Generation
		return err
	})
	expect := func(after string, want int) {
		t.Helper()
		var r resource
		if got := <-observed; got != want || want > 0 && (o.read(t.Context(), &r) != nil || r.Status.ObservedGeneration != want) {
			t.Fatalf("after %s, the controller saw generation %d and the object is %+v, want %d", after, got, r, want)
		}
	}
	expect("the start", 1)
	must(t, o.patch(t.Context(), "spec: {job: {state: suspended}}"))
	expect("a change of the spec", 2)
	must(t, o.patch(t.Context(), "metadata: {annotations: {paused: 'true'}}"))
	expect("a new annotation", 2)
	c.round(t)
	expect("a round", 2)
	must(t, o.delete(t.Context()))
	expect("the deletion", 0)
}
