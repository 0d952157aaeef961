package kubelab

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/dynamic"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// Resource returns the administrator's client for the objects of a kind. The namespace is empty for a kind that has none.
func (s *Server) Resource(apiVersion, kind, namespace string) dynamic.ResourceInterface {
	resource, _ := meta.UnsafeGuessKindToResource(schema.FromAPIVersionAndKind(apiVersion, kind))
	return s.Client.Resource(resource).Namespace(namespace)
}

// Apply creates or updates the objects in one or more YAML documents, by a server-side apply. An object of a namespace
// must name its namespace.
func (s *Server) Apply(ctx context.Context, documents string) error {
	decoder := yaml.NewYAMLToJSONDecoder(strings.NewReader(documents))
	for {
		var o unstructured.Unstructured
		if err := decoder.Decode(&o.Object); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("reading YAML: %w", err)
		}
		if o.Object == nil {
			continue
		}
		resource := s.Resource(o.GetAPIVersion(), o.GetKind(), o.GetNamespace())
		if _, err := resource.Apply(ctx, o.GetName(), &o, metav1.ApplyOptions{FieldManager: "kubelab", Force: true}); err != nil {
			return fmt.Errorf("applying %s %s: %w", o.GetKind(), o.GetName(), err)
		}
	}
}

// Define adds a kind whose objects belong to a namespace, keep all fields and have a status subresource. The first
// version is the stored one. Define returns when every version is served.
func (s *Server) Define(ctx context.Context, group, kind string, versions ...string) error {
	schemas := make([]Version, len(versions))
	for i, name := range versions {
		schemas[i] = Version{name, "{type: object, x-kubernetes-preserve-unknown-fields: true}"}
	}
	return s.DefineSchemas(ctx, group, kind, schemas...)
}

// Version is a version of a kind, with its OpenAPI schema as YAML in flow style.
type Version struct{ Name, Schema string }

// DefineSchemas is like [Server.Define], but each version drops the fields that its schema lacks. Nothing converts
// between the versions.
func (s *Server) DefineSchemas(ctx context.Context, group, kind string, versions ...Version) error {
	resource, _ := meta.UnsafeGuessKindToResource(schema.GroupVersionKind{Group: group, Kind: kind})
	var definition strings.Builder
	fmt.Fprintf(&definition, `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[1]s.%[2]s}
spec:
  group: %[2]s
  scope: Namespaced
  names: {kind: %[3]s, plural: %[1]s}
  versions:`, resource.Resource, group, kind)
	for i, version := range versions {
		fmt.Fprintf(&definition, `
  - {name: %s, served: true, storage: %t, subresources: {status: {}},
     schema: {openAPIV3Schema: %s}}`, version.Name, i == 0, version.Schema)
	}
	if err := s.Apply(ctx, definition.String()); err != nil {
		return err
	}
	for _, version := range versions {
		if err := new(harness.Waiter).Poll(ctx, func() error {
			_, err := s.Resource(group+"/"+version.Name, kind, "").List(ctx, metav1.ListOptions{})
			return err
		}); err != nil {
			return fmt.Errorf("waiting for %s %s: %w", kind, version.Name, err)
		}
	}
	return nil
}

// Namespace creates a namespace that no other test has, and returns its name.
func (s *Server) Namespace(t testing.TB) string {
	t.Helper()
	name := uniqueName("test")
	if err := s.Apply(t.Context(), "{apiVersion: v1, kind: Namespace, metadata: {name: "+name+"}}"); err != nil {
		t.Fatal(err)
	}
	return name
}

func uniqueName(prefix string) string { return prefix + "-" + strings.ToLower(rand.Text()[:10]) }
