package migration

import (
	"context"
	"maps"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file says which config is approved for a started plan: the plan's own, or that of its last update.

// longestUpdate is the time after which an update without an outcome counts as interrupted.
const longestUpdate = 10 * time.Minute

// isCopying reports whether the journal says that the connector is copying, and that this plan has resumed it.
func isCopying(past *history.View, plan *offsetmap.Plan) bool {
	run, copying := past.CurrentRun(plan.Digest)
	return copying && run.Resume.Plan == plan.Digest
}

// approvedConfig returns the approved config with its secrets redacted. The journals of earlier releases have only
// its digest, so it is nil if both the connector and the migration's config have changed since such a start.
func (m *Migration) approvedConfig(plan *offsetmap.Plan, past *history.Plan, live connectrest.Config) connectrest.Config {
	for _, config := range []connectrest.Config{past.Config, live, m.intendedFor(live)} {
		if digest, _ := offsetmap.ConfigDigest(config); digest == past.ConfigOf(plan) {
			return config.Redacted()
		}
	}
	return nil
}

// unapprovedKeys returns the sorted keys in which a config differs from the approved one. Secrets are not compared.
func (m *Migration) unapprovedKeys(plan *offsetmap.Plan, past *history.Plan, live connectrest.Config) []string {
	approved := m.approvedConfig(plan, past, live)
	if approved == nil {
		return []string{"unknown-keys"}
	}
	return mm2config.ChangedKeys(approved, live.Redacted())
}

// configDrift returns the unapproved keys of a connector that copies for the plan, and the reasons for an update.
// There are no such keys during an update, or if the connector cannot be read.
func (m *Migration) configDrift(ctx context.Context, plan *offsetmap.Plan, past *history.View) (keys, reasons []string) {
	if !isCopying(past, plan) {
		return nil, nil
	}
	h := past.Plan(plan.Digest)
	if h.Updating != nil && m.now().Sub(h.Updating.At) < longestUpdate {
		return nil, []string{"an update is in progress, or was interrupted"}
	}
	info, err := m.connectorInfo(ctx)
	if err != nil {
		return nil, nil
	}
	if keys = m.unapprovedKeys(plan, h, info.Config); len(keys) > 0 {
		return keys, []string{describeDrift(keys)}
	}
	if wanted := m.intendedFor(info.Config); wanted != nil && !maps.Equal(wanted, info.Config) {
		reasons = []string{"the migration's config has changes that are not applied yet"}
	}
	return nil, reasons
}

func describeDrift(keys []string) string {
	return "the connector's config differs from the approved one in " + english.Join(escape.Names(keys))
}

// leaveOutAddedTopics removes from an observation the topics that only an update has selected. The old job must
// not get their offsets: a restored source reads every partition in its state, and its sink may write to one fixed topic.
func leaveOutAddedTopics(plan *offsetmap.Plan, past *history.Plan, seen engine.Observed) {
	first := selectorOf(plan, past.FirstConfig)
	updated := past.Update != nil || len(past.AddedTopics) > 0
	if !updated || first == nil {
		return
	}
	stored := valueOf(seen.Stored)
	measured := valueOf(seen.Measured)
	maps.DeleteFunc(stored.Offsets, func(tp offsetmap.TopicPartition, _ offsetmap.SourceOffset) bool { return !first.Copies(tp.Topic) })
	maps.DeleteFunc(measured, func(tp offsetmap.TopicPartition, _ offsetmap.Measured) bool { return !first.Copies(tp.Topic) })
}
