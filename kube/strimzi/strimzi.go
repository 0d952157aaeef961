// Package strimzi reads and changes the KafkaConnector or KafkaMirrorMaker2 through which Strimzi's
// operator owns a connector. It needs the permissions get and patch on that resource.
package strimzi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/preflight"
)

const (
	clusterLabel        = "strimzi.io/cluster"
	pauseAnnotation     = "strimzi.io/pause-reconciliation"
	offsetsAnnotation   = "strimzi.io/connector-offsets"
	resourcesAnnotation = "strimzi.io/use-connector-resources"
)

// ProbeKey is a setting that MirrorMaker 2 ignores. A migration adds it to the resource for a moment.
// If it arrives at the workers, the operator is running, and the resource belongs to those workers.
const ProbeKey = "flinkmm2.probe"

// ErrNoConnector means that a resource does not have the connector.
var ErrNoConnector = errors.New("the resource has no such connector")

// ParseRef parses NAMESPACE/kafkaconnector/NAME or NAMESPACE/kafkamirrormaker2/NAME.
func ParseRef(text string) (kube.Ref, error) {
	return kube.ParseRef(text, kube.KafkaConnector, kube.KafkaMirrorMaker2)
}

// A Resource is one reading of a resource, with the spec of one of its connectors.
type Resource struct {
	Spec
	Ref  kube.Ref
	Meta kube.Meta

	api        kube.API
	apiVersion string
	status     status
}

type status struct {
	ObservedGeneration int64 `json:"observedGeneration"`
	Conditions         []struct {
		Type    string `json:"type"`
		Message string `json:"message"`
	} `json:"conditions"`
}

type object struct {
	APIVersion string          `json:"apiVersion"`
	Metadata   kube.Meta       `json:"metadata"`
	Spec       json.RawMessage `json:"spec"`
	Status     status          `json:"status"`
}

// Read reads the resource of the named connector. If the name is empty, the resource must have exactly
// one MirrorSourceConnector. The error wraps [kube.ErrNotFound] if there is no such resource, and
// [ErrNoConnector] if it does not have the connector.
func Read(ctx context.Context, api kube.API, ref kube.Ref, connector string) (*Resource, error) {
	o, err := kube.Read[object](ctx, api, ref)
	if err != nil {
		return nil, err
	}
	specs, err := Specs(ref.Kind, ref.Name, o.Spec)
	if err != nil {
		return nil, fmt.Errorf("%s: spec: %w", ref, err)
	}
	specs = slices.DeleteFunc(specs, func(s Spec) bool { return !connectrest.IsMirrorSource(s.Config["connector.class"]) })
	var names []string
	for _, s := range specs {
		if s.Config["name"] == connector || connector == "" && len(specs) == 1 {
			return &Resource{Spec: s, Ref: ref, Meta: o.Metadata, api: api, apiVersion: o.APIVersion, status: o.Status}, nil
		}
		names = append(names, s.Config["name"])
	}
	return nil, fmt.Errorf("%s: %w: its MirrorSourceConnectors are %q", ref, ErrNoConnector, names)
}

// Paused reports whether the resource asks the operator to leave the connector as it is.
func (r *Resource) Paused() bool {
	return strings.EqualFold(r.Meta.Annotations[pauseAnnotation], "true")
}

// Reconciled reports whether the operator has acted on the current spec, with or without success.
func (r *Resource) Reconciled() bool { return r.status.ObservedGeneration >= r.Meta.Generation }

// Failure returns the operator's message about a reconciliation that failed, or "". It hides the
// secrets of the config.
func (r *Resource) Failure() string {
	for _, c := range r.status.Conditions {
		if c.Type == "NotReady" {
			return r.Config.Scrub(c.Message)
		}
	}
	return ""
}

// cluster returns the Connect cluster that runs the connector.
func (r *Resource) cluster() preflight.StrimziCluster {
	if r.Ref.Kind == kube.KafkaMirrorMaker2 {
		return preflight.StrimziCluster{Kind: preflight.KafkaMirrorMaker2, Namespace: r.Ref.Namespace, Name: r.Ref.Name}
	}
	return preflight.StrimziCluster{Kind: preflight.KafkaConnect, Namespace: r.Ref.Namespace, Name: r.Meta.Labels[clusterLabel]}
}

// Facts returns what the checks need to know about the resource of a connector that has the given
// config, which is nil if the connector does not exist. It sends a patch as a dry run.
func (r *Resource) Facts(ctx context.Context, config connectrest.Config) preflight.ConnectorResource {
	f := preflight.ConnectorResource{
		Name: r.Ref.String(), UID: r.Meta.UID, Cluster: r.cluster(), State: r.State, Paused: r.Paused(), Reconciled: r.Reconciled(), Failure: r.Failure(),
		GitOps: r.Meta.GitOpsOwner(), StopCommand: r.Command(r.SetState(Stopped)), UnpauseCommand: r.Command(r.Unpause()),
	}
	if config != nil {
		f.OtherConfig = r.Differences(config)
		f.Generated = slices.DeleteFunc(collect.SortedKeys(config), func(key string) bool { return r.Config[key] != "" })
	}
	if request := r.Meta.Annotations[offsetsAnnotation]; request != "list" {
		f.OffsetsRequest = request
	}
	_, f.PatchErr = r.api.Patch(ctx, r.Ref, kube.Patch{Body: r.SetState(Running).encode(), DryRun: true})
	if f.Paused && r.Ref.Kind == kube.KafkaConnector { // otherwise the resource's status shows these problems
		f.Unowned = r.whyUnowned(ctx)
	}
	return f
}

// whyUnowned says why the operator would ignore a KafkaConnector. The permission to read its
// KafkaConnect is optional.
func (r *Resource) whyUnowned(ctx context.Context) string {
	connect := kube.Ref{Namespace: r.Ref.Namespace, Kind: kube.KafkaConnect, Name: r.cluster().Name}
	if connect.Name == "" {
		return "it lacks the label " + clusterLabel
	}
	switch o, err := kube.Read[object](ctx, r.api, connect); {
	case errors.Is(err, kube.ErrNotFound):
		return fmt.Sprintf("its label %s names %s, which does not exist", clusterLabel, connect)
	case err == nil && !strings.EqualFold(o.Metadata.Annotations[resourcesAnnotation], "true"):
		return fmt.Sprintf("%s lacks the annotation %s=true", connect, resourcesAnnotation)
	}
	return ""
}

// APIVersion returns the version for a new KafkaConnector: that of its KafkaConnect if that can be
// read, and otherwise the usual one for the workers' version of Kafka.
func APIVersion(ctx context.Context, api kube.API, connect kube.Ref, kafka connectrest.Version) string {
	usual := "kafka.strimzi.io/v1beta2"
	if kafka.AtLeast(4, 1) {
		usual = "kafka.strimzi.io/v1"
	}
	o, _ := kube.Read[object](ctx, api, connect)
	return cmp.Or(o.APIVersion, usual)
}
