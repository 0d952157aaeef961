package session

import (
	"context"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
)

// StoredOffsets returns the offsets that Connect stores for the connector's source.
func (s *Session) StoredOffsets(ctx context.Context) (history.Offsets, error) {
	alias, err := s.SourceAlias(ctx)
	if err != nil {
		return nil, err
	}
	return storedOffsets(ctx, s.Workers, s.Connector.Name, alias)
}

// SourceAlias returns the alias under which the connector stores its offsets.
func (s *Session) SourceAlias(ctx context.Context) (string, error) {
	if alias := s.Config[mm2config.KeySourceAlias]; alias != "" {
		return alias, nil
	}
	config, err := s.Workers.Config(ctx, s.Connector.Name) // a resource holds the config
	return config[mm2config.KeySourceAlias], err
}

func storedOffsets(ctx context.Context, workers *connectrest.Client, connector, alias string) (history.Offsets, error) {
	all, err := workers.Offsets(ctx, connector)
	if err != nil {
		return nil, err
	}
	view, err := connectrest.MirrorSourceOffsets(alias, all)
	return view.Stored, err
}
