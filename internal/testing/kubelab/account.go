package kubelab

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// Rule allows verbs on one resource.
type Rule struct {
	// Namespace is by default that of the account.
	Namespace string
	// Group is empty for the core API. Resource is in the plural, such as flinkdeployments.
	Group, Resource string
	// Name limits the rule to one object.
	Name  string
	Verbs []string
}

// Account creates a service account with only the given permissions, and returns the path of its kubeconfig. The
// permissions are in effect when Account returns.
func (s *Server) Account(t testing.TB, namespace string, rules ...Rule) (kubeconfig string) {
	t.Helper()
	ctx, name := t.Context(), uniqueName("account")
	if err := s.Apply(ctx, fmt.Sprintf("{apiVersion: v1, kind: ServiceAccount, metadata: {name: %s, namespace: %s}}", name, namespace)); err != nil {
		t.Fatal(err)
	}
	for _, rule := range rules {
		rule.Namespace = cmp.Or(rule.Namespace, namespace)
		if err := s.grant(ctx, "system:serviceaccount:"+namespace+":"+name, rule); err != nil {
			t.Fatal(err)
		}
	}
	issued, err := s.Resource("v1", "ServiceAccount", namespace).Create(ctx, &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "metadata": map[string]any{"name": name},
	}}, metav1.CreateOptions{}, "token")
	if err != nil {
		t.Fatalf("requesting a token for %s: %v", name, err)
	}
	token, _, _ := unstructured.NestedString(issued.Object, "status", "token")
	kubeconfig = filepath.Join(s.dir, name+".kubeconfig")
	if err := s.writeKubeconfig(kubeconfig, namespace, token); err != nil {
		t.Fatal(err)
	}
	return kubeconfig
}

// grant binds a rule to a user, and waits until the authorizer's cache has it.
func (s *Server) grant(ctx context.Context, user string, r Rule) error {
	if len(r.Verbs) == 0 {
		return fmt.Errorf("the rule for %s has no verbs", r.Resource)
	}
	rule, err := json.Marshal(map[string][]string{
		"apiGroups": {r.Group}, "resources": {r.Resource}, "resourceNames": strings.Fields(r.Name), "verbs": r.Verbs,
	})
	if err != nil {
		return err
	}
	if err := s.Apply(ctx, fmt.Sprintf(`
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: %[1]s, namespace: %[2]s}, rules: [%[3]s]}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: %[1]s, namespace: %[2]s},
 roleRef: {kind: Role, name: %[1]s}, subjects: [{kind: User, name: %[4]q}]}`, uniqueName("rule"), r.Namespace, rule, user)); err != nil {
		return err
	}
	const apiVersion, kind = "authorization.k8s.io/v1", "SubjectAccessReview"
	return new(harness.Waiter).Poll(ctx, func() error {
		for _, verb := range r.Verbs {
			review, err := s.Resource(apiVersion, kind, "").Create(ctx, &unstructured.Unstructured{Object: map[string]any{
				"apiVersion": apiVersion, "kind": kind, "spec": map[string]any{"user": user, "resourceAttributes": map[string]any{
					"namespace": r.Namespace, "group": r.Group, "resource": r.Resource, "name": r.Name, "verb": verb,
				}},
			}}, metav1.CreateOptions{})
			if err != nil {
				return err
			}
			if allowed, _, _ := unstructured.NestedBool(review.Object, "status", "allowed"); !allowed {
				return fmt.Errorf("%s may not %s %s", user, verb, r.Resource)
			}
		}
		return nil
	})
}
