// Package kube names the Kubernetes resources that own a Flink job or a connector, and says what a
// migration needs from an API server. It has no dependency on client-go: package kubeclient
// implements [API] with it.
package kube

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration/lock"
)

// An API reads and patches single resources of one Kubernetes cluster. It needs no permission to list or watch.
//
// It must use the oldest version of [Kind.Group] that the server has. Strimzi 0.49 to 0.51 serve v1beta2 and
// v1 without conversion, so a read through v1 hides the fields that only v1beta2 has, and a patch deletes them.
type API interface {
	// Get returns the resource as JSON. The error wraps [ErrNotFound] if there is no such resource.
	Get(ctx context.Context, ref Ref) ([]byte, error)
	// Patch changes the resource, and returns the result as JSON. The error wraps [ErrRefused] if the
	// resource is certain to be unchanged.
	Patch(ctx context.Context, ref Ref, patch Patch) ([]byte, error)
	// Lease returns a lock that is held in a coordination.k8s.io Lease.
	Lease(namespace, name string) lock.Locker
	// Context returns the name of the kubeconfig context, or "" in a pod.
	Context() string
}

// An Opener returns the API of a kubeconfig context, or of the current one if context is empty.
// Use kubeclient.Open.
type Opener func(context string) (API, error)

var (
	// ErrRefused means that the API server has rejected a request.
	ErrRefused = errors.New("the API server refused the request")
	// ErrNotFound means that there is no such resource, or no such kind. It comes with [ErrRefused].
	ErrNotFound = errors.New("no such resource")
	// ErrConflict means that the resource has changed since the version that a request names. It comes
	// with [ErrRefused].
	ErrConflict = errors.New("the resource was changed concurrently")
)

// A Patch is a change to a resource.
type Patch struct {
	// Body is a JSON merge patch if it is an object, and a JSON patch if it is an array.
	Body []byte
	// DryRun only tests whether the API server would accept the patch.
	DryRun bool
}

// IsJSONPatch reports whether the body is a list of operations.
func (p Patch) IsJSONPatch() bool { return len(p.Body) > 0 && p.Body[0] == '[' }

// A Kind is the singular name of a type of resource, as kubectl accepts it.
type Kind string

// These are the kinds that a migration uses.
const (
	FlinkDeployment   Kind = "flinkdeployment"
	FlinkSessionJob   Kind = "flinksessionjob"
	KafkaConnect      Kind = "kafkaconnect"
	KafkaConnector    Kind = "kafkaconnector"
	KafkaMirrorMaker2 Kind = "kafkamirrormaker2"
)

// Group returns the kind's API group, and its versions from the newest to the oldest.
func (k Kind) Group() (group string, versions []string) {
	switch k {
	case FlinkDeployment, FlinkSessionJob:
		return "flink.apache.org", []string{"v1beta1"}
	case "configmap": // the Helm chart keeps its status in one
		return "", []string{"v1"}
	default:
		return "kafka.strimzi.io", []string{"v1", "v1beta2"}
	}
}

// A Ref names a resource. The zero value names none.
type Ref struct {
	Namespace string
	Kind      Kind
	Name      string
}

var refForm = regexp.MustCompile(`^([a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?)/(\w+)/([a-z0-9](?:[-a-z0-9.]{0,251}[a-z0-9])?)$`)

// ParseRef parses NAMESPACE/KIND/NAME. The kind must be one of those given, in any case.
func ParseRef(text string, kinds ...Kind) (Ref, error) {
	if m := refForm.FindStringSubmatch(text); m != nil {
		if kind := Kind(strings.TrimSuffix(strings.ToLower(m[2]), "s")); slices.Contains(kinds, kind) {
			return Ref{Namespace: m[1], Kind: kind, Name: m[3]}, nil
		}
	}
	forms := make([]string, len(kinds))
	for i, kind := range kinds {
		forms[i] = Ref{"NAMESPACE", kind, "NAME"}.String()
	}
	return Ref{}, fmt.Errorf("%q is not %s", text, strings.Join(forms, " or "))
}

// String returns the form that [ParseRef] reads.
func (r Ref) String() string { return r.Namespace + "/" + string(r.Kind) + "/" + r.Name }

// Read decodes a resource into a struct that has the fields of interest.
func Read[T any](ctx context.Context, api API, ref Ref) (resource T, err error) {
	text, err := api.Get(ctx, ref)
	if err != nil {
		return resource, err
	}
	if err := json.Unmarshal(text, &resource); err != nil {
		return resource, fmt.Errorf("%s: %w", ref, err)
	}
	return resource, nil
}

// Kubectl returns the command with which a person applies a patch. context may be empty.
func Kubectl(context string, ref Ref, patch Patch) string {
	command, kind := "kubectl", "merge"
	if context != "" {
		command += " --context " + escape.Argument(context)
	}
	if patch.IsJSONPatch() {
		kind = "json"
	}
	return fmt.Sprintf("%s -n %s patch %s %s --type %s -p %s", command, ref.Namespace, ref.Kind, ref.Name, kind, escape.Argument(string(patch.Body)))
}

// Meta is the part of a resource's metadata that a migration uses.
type Meta struct {
	UID             string            `json:"uid"`
	ResourceVersion string            `json:"resourceVersion"`
	Generation      int64             `json:"generation"`
	Labels          map[string]string `json:"labels"`
	Annotations     map[string]string `json:"annotations"`
	ManagedFields   []struct {
		Manager string `json:"manager"`
	} `json:"managedFields"`
	OwnerReferences []struct {
		Kind       string `json:"kind"`
		Name       string `json:"name"`
		Controller bool   `json:"controller"`
	} `json:"ownerReferences"`
}

// gitOpsTools maps the prefixes of the labels, annotations and field managers that a tool leaves to its name.
var gitOpsTools = []struct{ prefix, name string }{
	{"argocd", "Argo CD"},
	{"kustomize.toolkit.fluxcd.io/", "Flux"},
	{"helm.toolkit.fluxcd.io/", "Flux"},
	{"kustomize-controller", "Flux"},
	{"helm-controller", "Flux"},
	{"fleetagent", "Fleet"},
	{"configsync.gke.io", "Config Sync"},
}

// GitOpsOwner names the GitOps tool or the controller that would undo a patch of the resource's
// spec. It returns "" if the metadata shows none.
func (m Meta) GitOpsOwner() string {
	signs := slices.AppendSeq(collect.SortedKeys(m.Labels), maps.Keys(m.Annotations))
	for _, f := range m.ManagedFields {
		signs = append(signs, f.Manager)
	}
	for _, tool := range gitOpsTools {
		if slices.ContainsFunc(signs, func(sign string) bool { return strings.HasPrefix(sign, tool.prefix) }) {
			return tool.name
		}
	}
	for _, owner := range m.OwnerReferences {
		if owner.Controller || owner.Kind == "FlinkBlueGreenDeployment" { // it does not mark itself as the controller
			return "the controller of " + owner.Kind + " " + owner.Name
		}
	}
	return ""
}
