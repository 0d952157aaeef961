package migration

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file tells the job from the other producers of a shared target topic.

// dropOtherRegions removes the running jobs with the same name that copy other clusters into shared topics, and returns
// their ids. The migration's job must be running, so that a second copier of its source would write each record twice.
func (m *Migration) dropOtherRegions(ctx context.Context, facts *preflight.Facts, config connectrest.Config, waivers []offsetmap.Acceptance) (ids []string) {
	evidence := valueOf(facts.Flink)
	sameName := valueOf(evidence.Namesakes)
	if len(sameName) == 0 {
		return nil
	}
	shared := sharedTargets(config, facts.Topics, waivers)
	for _, other := range sameName {
		if m.readsOtherCluster(ctx, other, shared, func(offsetmap.Position) bool { return true }) {
			ids = append(ids, string(other.ID))
		}
	}
	evidence.Namesakes = offsetmap.Known(collect.Without(sameName, func(other flinkrest.JobSummary) bool { return slices.Contains(ids, string(other.ID)) }))
	facts.Flink = offsetmap.Known(evidence)
	return ids
}

// isOtherRegion reports whether a job with the old job's name copies another cluster into a shared topic, although it
// may have started after the cutover, as it does after its own rollback.
func (m *Migration) isOtherRegion(ctx context.Context, other flinkrest.JobSummary) bool {
	stored := sync.OnceValue(func() connectrest.MirrorOffsets {
		all, _ := m.connect.AwaitOffsets(ctx, m.connector, func([]connectrest.Offset) error { return nil }, service.OffsetsTimeout)
		offsets, _ := connectrest.MirrorSourceOffsets(m.connectorConfig[mm2config.KeySourceAlias], all) // without offsets, nothing is known to be copied
		return offsets
	})
	return m.readsOtherCluster(ctx, other, sharedTargets(m.connectorConfig, m.topics, m.service.Waivers), func(p offsetmap.Position) bool {
		return service.ValueOf(p.Next) <= service.ValueOf(stored().Stored[p.TopicPartition].Next())
	})
}

// sharedTargets returns the targets that may have other producers, by their source topics.
func sharedTargets(config connectrest.Config, topics []string, waivers []offsetmap.Acceptance) map[string]string {
	shared := map[string]string{}
	for _, topic := range topics {
		if target, err := preflight.TargetTopic(config, topic); err == nil && sharing.IsStated(waivers, target) {
			shared[topic] = target
		}
	}
	return shared
}

// readsOtherCluster reports whether a running job cannot be a second copier of the shared topics. Either its offsets do not fit the source,
// or the records before them are on the target only once. isCopied reports whether the migration has copied the records before a position.
func (m *Migration) readsOtherCluster(ctx context.Context, other flinkrest.JobSummary, shared map[string]string, isCopied func(offsetmap.Position) bool) bool {
	server, hasMetrics := m.flink.(assess.Flink)
	if !hasMetrics || len(shared) == 0 || other.State.Ended() {
		return false
	}
	job, err := assess.Job(ctx, assess.Request{Flink: server, Job: flinkrest.Job{ID: other.ID}, Source: m.source.Options, Target: m.target.Options, Topics: shared})
	if err != nil {
		return false
	}
	return slices.ContainsFunc(job.Topics, func(t assess.Topic) bool {
		if shared[t.Source] == "" {
			return false
		}
		isAhead := func(p offsetmap.Position) bool { return p.Topic == t.Source && !isCopied(p) }
		wouldHaveDuplicated := t.CopiedOnce && !slices.ContainsFunc(job.Positions, isAhead)
		return t.OnOtherCluster || wouldHaveDuplicated
	})
}

// longestForeignTransaction limits the wait for the transactions of other producers. It is the default of the brokers' transaction.max.timeout.ms.
const longestForeignTransaction = 15 * time.Minute

// A sharedTargetReader searches for the job's last records, which another producer's open transaction may hide.
type sharedTargetReader struct {
	preflight.DeliveryReader
	m       *Migration
	waivers []offsetmap.Acceptance
}

// Deliveries repeats a search without a result once the transactions that are open in its shared topics have ended.
func (r sharedTargetReader) Deliveries(ctx context.Context, req preflight.DeliveryRequest) (map[offsetmap.TopicPartition]preflight.Delivery, error) {
	found, err := r.DeliveryReader.Deliveries(ctx, req)
	var targets []string
	for tp, d := range found {
		if d.Outcome == preflight.Unproven && sharing.IsStated(r.waivers, req.TargetTopic(tp.Topic)) {
			targets = append(targets, req.TargetTopic(tp.Topic))
		}
	}
	if err != nil || len(targets) == 0 {
		return found, err
	}
	if err := r.m.awaitOpenTransactions(ctx, collect.SortedUnique(targets)); err != nil {
		return nil, err
	}
	req.TargetTails = nil // they are from before the wait
	return r.DeliveryReader.Deliveries(ctx, req)
}

// awaitOpenTransactions waits for the transactions that are open in target topics, but not for later ones.
func (m *Migration) awaitOpenTransactions(ctx context.Context, targets []string) error {
	first, err := kafkaread.Ranges(ctx, m.target.Admin, targets...)
	if err != nil {
		return err
	}
	m.log.InfoContext(ctx, LogWait, "for", "the open transactions in "+english.Few(targets)+" to end", "duration", longestForeignTransaction, "limit", true)
	return m.poll(ctx, 100*time.Millisecond, longestForeignTransaction, func() (bool, error) {
		now, err := kafkaread.Ranges(ctx, m.target.Admin, targets...)
		for tp, was := range first {
			if now[tp].Stable.Compare(was.End) < 0 {
				return false, err
			}
		}
		return true, err
	})
}
