//go:build e2e

package operators

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"sync/atomic"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/flinkmm2/flinkmm2/connectrest"
)

// strimziOperator stands in for Strimzi's operator, for one resource with one connector. It behaves
// like the releases before 1.2.0, which create every connector running.
type strimziOperator struct {
	resource object
	workers  *connectrest.Client
	created  atomic.Int32 // connectors that it has created
}

type strimziConnectorSpec struct {
	Class    string
	State    string
	TasksMax int
	Config   map[string]any
}

type strimziCluster struct {
	Alias, BootstrapServers string
	Config                  map[string]any
}

// strimziObject has the fields of a KafkaConnector and of a KafkaMirrorMaker2.
type strimziObject struct {
	Metadata struct {
		Name        string
		Generation  int
		Annotations map[string]string
	}
	Spec struct {
		strimziConnectorSpec
		Target  strimziCluster
		Mirrors []struct {
			Source          strimziCluster
			TopicsPattern   string
			SourceConnector strimziConnectorSpec
		}
	}
}

func (o strimziObject) paused() bool {
	return o.Metadata.Annotations["strimzi.io/pause-reconciliation"] == "true"
}

// desired returns the connector's config and state.
func (o strimziObject) desired() (connectrest.Config, string) {
	spec, config := o.Spec.strimziConnectorSpec, connectrest.Config{"name": o.Metadata.Name}
	add := func(prefix string, settings map[string]any) {
		for key, value := range settings {
			config[prefix+key] = fmt.Sprint(value)
		}
	}
	for _, m := range o.Spec.Mirrors {
		spec = m.SourceConnector
		spec.Class = "org.apache.kafka.connect.mirror.MirrorSourceConnector"
		config["name"], config["topics"] = m.Source.Alias+"->"+o.Spec.Target.Alias+".MirrorSourceConnector", m.TopicsPattern
		for prefix, c := range map[string]strimziCluster{"source.cluster.": m.Source, "target.cluster.": o.Spec.Target} {
			add(prefix, map[string]any{"alias": c.Alias, "bootstrap.servers": c.BootstrapServers, "security.protocol": "PLAINTEXT"})
			add(prefix, c.Config)
		}
	}
	add("", spec.Config)
	add("", map[string]any{"connector.class": spec.Class, "tasks.max": spec.TasksMax})
	return config, cmp.Or(spec.State, "running")
}

func (s *strimziOperator) reconcile(ctx context.Context) error {
	var o strimziObject
	err := s.resource.read(ctx, &o)
	missing := apierrors.IsNotFound(err)
	if err != nil && !missing {
		return err
	}
	config, state := o.desired()
	all, err := s.workers.ListConnectors(ctx)
	if err != nil {
		return err
	}
	for name := range all {
		if name != config["name"] {
			err = errors.Join(err, s.workers.Delete(ctx, name))
		}
	}
	switch {
	case err != nil, missing:
		return err
	case o.paused():
		return s.resource.patchStatus(ctx, "conditions: [{type: ReconciliationPaused, status: 'True'}]")
	}
	if err := s.reconcileConnector(ctx, config, state); err != nil {
		return err
	}
	return s.resource.patchStatus(ctx, fmt.Sprintf("{observedGeneration: %d, conditions: [{type: Ready, status: 'True'}]}", o.Metadata.Generation))
}

func (s *strimziOperator) reconcileConnector(ctx context.Context, config connectrest.Config, state string) error {
	name := config["name"]
	info, err := s.workers.Connector(ctx, name)
	switch {
	case errors.Is(err, connectrest.ErrNotFound):
		s.created.Add(1)
		_, err = s.workers.Create(ctx, connectrest.CreateRequest{Name: name, Config: config})
	case err == nil && !maps.Equal(info.Config, config):
		_, err = s.workers.ReplaceConfig(ctx, name, config)
	}
	if err != nil {
		return err
	}
	switch status, err := s.workers.Status(ctx, name); {
	case err != nil:
		return err
	case status.Connector.State == connectrest.StateUnassigned:
		return errors.New("the connector is not assigned yet")
	case state == "running" && status.Connector.State == connectrest.StateStopped:
		return s.workers.Resume(ctx, name)
	case state == "stopped" && status.Connector.State != connectrest.StateStopped:
		return s.workers.Stop(ctx, name)
	}
	return nil
}
