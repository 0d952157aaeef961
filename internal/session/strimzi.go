package session

import (
	"context"
	"fmt"
	"maps"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/kube/strimzi"
)

// ReadConnectorConfig completes m.Config from the connector's resource, if there is one.
func (o Options) ReadConnectorConfig(ctx context.Context, m *config.Migration) error {
	if m.Connector.Resource == "" {
		return nil
	}
	api, err := o.KubernetesOf(m, "connector.resource")
	if err != nil {
		return err
	}
	r, err := strimzi.Read(ctx, api, m.ConnectorRef, m.Connector.Name)
	if err != nil {
		return fmt.Errorf("connector.resource: %w", err)
	}
	m.Config = r.Config
	maps.Copy(m.Config, m.Settings)
	return nil
}
