package migration

import (
	"cmp"
	"context"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/capacity"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// reviewLoad returns the job's rate, and what the connector lacks to carry it. None of these findings blocks.
func (m *Migration) reviewLoad(ctx context.Context, probe preflight.Probe, attested offsetmap.Attestations) []offsetmap.Finding {
	config := probe.Config
	if config == nil {
		info, _ := m.connectorInfo(ctx) // another check reports a connector that cannot be read
		config = info.Config
	}
	load, err := m.observeLoad(ctx, config, probe.Topics)
	if err != nil {
		unknown := blocking(checkid.ConnectorCapacity, "rate", "the job's rate is not known: %v", err)
		unknown.Severity = offsetmap.Info
		return []offsetmap.Finding{unknown}
	}
	return slices.Concat(load.Describe(attested.MaxDuplicates), load.Review(config), load.ReviewQuotas(config, m.quotas(ctx)))
}

// observeLoad returns the load of some topics, and what the workers allow.
func (m *Migration) observeLoad(ctx context.Context, config map[string]string, topics []string) (capacity.Load, error) {
	load, err := capacity.Observe(ctx, m.source.Options, m.target.Options, config, topics)
	if err != nil {
		return load, err
	}
	load.RefusesOverrides = service.RefusesOverrides(ctx, m.connect, m.connector, config)
	load.IsTransactional = m.isTransactional(ctx)
	return load, nil
}

func (m *Migration) isTransactional(ctx context.Context) bool {
	return service.IsTransactional(ctx, m.connect, m.connectorConfig)
}

func (m *Migration) quotas(ctx context.Context) capacity.Quotas {
	return capacity.ReadQuotas(ctx, m.source.Admin, m.target.Admin, m.principals.Source, m.principals.Target)
}

// speedUp says how to make the connector of a plan faster.
func (m *Migration) speedUp(ctx context.Context, plan *offsetmap.Plan) string {
	const unknown = "give the connector more tasks and larger batches, as docs/running.md describes"
	info, err := m.connectorInfo(ctx)
	if err != nil {
		return unknown
	}
	isUnapplied := func(key string) bool { return cmp.Or(m.connectorConfig[key], info.Config[key]) != info.Config[key] }
	if slices.ContainsFunc([]string{mm2config.KeyTasks, mm2config.KeyBatchSize, mm2config.KeyProducerCodec}, isUnapplied) {
		return "the connector does not have its new settings yet, so apply them with an update"
	}
	load, err := m.observeLoad(ctx, info.Config, topicsOf(plan))
	if err != nil {
		return unknown
	}
	quotas := m.quotas(ctx)
	if low := load.ReviewQuotas(info.Config, quotas); len(low) > 0 {
		return low[0].Detail
	}
	if quotas.Source.IsHidden || quotas.Target.IsHidden {
		return "first check the quotas of the connector's users, which the brokers do not show. If there are none, " + load.SpeedUp(info.Config)
	}
	return load.SpeedUp(info.Config)
}
