package session

import (
	"context"
	"fmt"
	"maps"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/kube/strimzi"
	"github.com/flinkmm2/flinkmm2/migration"
)

// withConnectorResource never fails, because a proof needs no access to Kubernetes. A step that
// needs the resource gets the error when it reads it.
func (s *Session) withConnectorResource() migration.Option {
	api, err := s.Kubernetes()
	if err != nil {
		api = noKubernetes{why: fmt.Errorf("connector.resource: %w", err)}
	}
	return migration.WithConnectorResource(api, s.ConnectorRef)
}

// connectorConfig returns the config for the steps, which read a resource's config themselves.
func (s *Session) connectorConfig() connectrest.Config {
	if s.Connector.Resource != "" {
		return s.Settings
	}
	return s.Config
}

// ReadConnectorConfig completes m.Config from the connector's resource, if there is one.
func (o Options) ReadConnectorConfig(ctx context.Context, m *config.Migration) error {
	if m.Connector.Resource == "" {
		return nil
	}
	api, err := o.KubernetesOf(m.Kube.Context)
	if err != nil {
		return fmt.Errorf("connector.resource: %w", err)
	}
	r, err := strimzi.Read(ctx, api, m.ConnectorRef, m.Connector.Name)
	if err != nil {
		return fmt.Errorf("connector.resource: %w", err)
	}
	m.Config = r.Config
	maps.Copy(m.Config, m.Settings)
	return nil
}
