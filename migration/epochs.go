package migration

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file keeps leader epochs in the journal, so that a truncation is found although no state topic remembers them.

// epochsTimeout is short because copying is paused, and a start can do without the epochs.
const epochsTimeout = 3 * time.Second

// leaderEpochs returns the current epochs by topic, or none. Call it after reading the offsets,
// because an epoch that has ended before an offset looks like a truncation.
func leaderEpochs(ctx context.Context, c Cluster, topics []string) map[string][]int32 {
	ctx, cancel := context.WithTimeout(ctx, epochsTimeout)
	defer cancel()
	return verify.LeaderEpochs(ctx, service.Cluster{Admin: c.Admin}, topics)
}

// epochsOfPlan returns the source's epochs from before the checks read any record, so that a truncation during the checks is found later.
func epochsOfPlan(facts preflight.Facts) map[string][]int32 {
	source := map[string][]int32{}
	for _, topic := range facts.Topics {
		if epochs, found := valueOf(facts.Source).LeaderEpochs[topic]; found {
			source[topic] = epochs
		}
	}
	return source
}

// epochsOfStart returns the epochs in which the offsets of a start were read, as far as they are known.
// The source's are those of the plan, because the source may have been truncated while the start waited for its approval.
func (m *Migration) epochsOfStart(ctx context.Context, plan *offsetmap.Plan) (source, target map[string][]int32) {
	source = map[string][]int32{}
	parallel.Do(
		func() { maps.Copy(source, leaderEpochs(ctx, m.source, topicsOf(plan))) },
		func() { target = leaderEpochs(ctx, m.target, targetTopics(plan)) },
	)
	maps.Copy(source, m.readJournal(ctx).Plan(plan.Digest).SourceEpochs)
	return source, target
}

// concurrentEpochRequests limits the requests after a restart of the brokers, which gives every partition a new epoch.
const concurrentEpochRequests = 16

// truncatedSincePlan returns the offsets, below the cutover offsets, at which elections have truncated the source since the plan.
// The error is about the partitions that could not be checked.
func (m *Migration) truncatedSincePlan(ctx context.Context, plan *offsetmap.Plan, planned map[string][]int32) (map[offsetmap.TopicPartition]int64, error) {
	if len(planned) == 0 { // older journals lack them
		return nil, nil //nolint:nilnil // nothing is truncated
	}
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	now, err := kafkaread.Topics(ctx, m.source.Admin, topicsOf(plan)...)
	elected := collect.Without(plan.Body.Rows, func(row offsetmap.Row) bool {
		before, after := service.EpochOf(planned[row.Topic], row.Partition), service.EpochOf(now.LeaderEpochs[row.Topic], row.Partition)
		return before == nil || after == nil || *after <= *before
	})
	if len(elected) == 0 {
		return nil, err
	}
	client, err := kafkaread.NewClient(m.source.Options...)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	fetcher := kafkaread.NewFetcher(client)
	fetcher.Prepare(ctx, topicsOf(plan)...)
	ends, errs := make([]int64, len(elected)), make([]error, len(elected))
	parallel.Each(len(elected), concurrentEpochRequests, func(i int) {
		row := elected[i]
		ends[i], errs[i] = fetcher.EpochEnd(ctx, row.TopicPartition, planned[row.Topic][row.Partition])
	})
	logs, err := kafkaread.Ranges(ctx, m.source.Admin, topicsOf(plan)...)
	truncated := map[offsetmap.TopicPartition]int64{}
	for i, row := range elected {
		end, isKnown := logs[row.TopicPartition].End.Value()
		if errs[i] == nil && ends[i] >= 0 { // otherwise only a log that is still too short shows it
			end, isKnown = ends[i], true
		}
		if isKnown && end < service.ValueOf(row.Next) {
			truncated[row.TopicPartition] = end
		}
	}
	return truncated, cmp.Or(cmp.Or(errs...), err)
}

// epochs are the leader epochs of a journal entry. See [journal.Entry.SourceEpochs].
type epochs struct{ source, target map[string][]int32 }

// journaledEpochs returns the epochs of an entry, which may be nil.
func journaledEpochs(e *journal.Entry) epochs {
	if e == nil {
		return epochs{}
	}
	return epochs{e.SourceEpochs, e.TargetEpochs}
}

// comparedEpochs returns the epochs in which a comparison has checked the logs.
func comparedEpochs(v *verify.Result) epochs {
	set := func(byTopic map[string][]int32, tp offsetmap.TopicPartition, epoch *int32) {
		if epoch == nil {
			return
		}
		for len(byTopic[tp.Topic]) <= int(tp.Partition) {
			byTopic[tp.Topic] = append(byTopic[tp.Topic], -1)
		}
		byTopic[tp.Topic][tp.Partition] = *epoch
	}
	e := epochs{map[string][]int32{}, map[string][]int32{}}
	for _, p := range v.Partitions {
		set(e.source, p.Source, v.Epochs[p.Source].Source)
		set(e.target, p.Target, v.Epochs[p.Source].Target)
	}
	return e
}

func (e epochs) equal(other epochs) bool {
	return maps.EqualFunc(e.source, other.source, slices.Equal) && maps.EqualFunc(e.target, other.target, slices.Equal)
}

// of returns the epochs of a source partition and its copy in a target topic.
func (e epochs) of(tp offsetmap.TopicPartition, target string) statetopic.LeaderEpochs {
	return statetopic.LeaderEpochs{Source: service.EpochOf(e.source[tp.Topic], tp.Partition), Target: service.EpochOf(e.target[target], tp.Partition)}
}

// startEpochs returns the latest epochs in which the start of each of a topic's partitions was intact.
func startEpochs(h *history.Plan, name string, t statetopic.Topic) map[int32]statetopic.LeaderEpochs {
	all := map[int32]statetopic.LeaderEpochs{}
	for partition := range t.Start {
		tp := partitionOf(name, partition)
		proven, started := journaledEpochs(h.Proofs.Complete).of(tp, t.Target), journaledEpochs(h.Start).of(tp, t.Target)
		if known := (statetopic.LeaderEpochs{Source: cmp.Or(proven.Source, started.Source), Target: cmp.Or(proven.Target, started.Target)}); known != (statetopic.LeaderEpochs{}) {
			all[partition] = known
		}
	}
	if len(all) == 0 {
		return nil
	}
	return all
}

// hasNewEpochs reports whether the watcher's last proof is a complete one after an election, and the journal lacks it.
func (w *watcher) hasNewEpochs(last *Proof) bool {
	return w.epochs != nil && last.isComplete() && !w.epochs.equal(journaledEpochs(w.past.Plan(w.plan.Digest).Proofs.Complete))
}
