package preflight

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// surveyBrokers reads the facts about the settings of brokers and topics, the ACLs and the age of records.
func (p Probe) surveyBrokers(ctx context.Context, f Facts, s *Surroundings) {
	sources, targets := slices.Concat(f.Topics, p.Earlier), topicsOf(f.TargetTails)
	s.SourceConfigs = topicSettings(ctx, p.Source, f.Source, sources)
	s.TargetConfigs = topicSettings(ctx, p.Target, f.Target, targets)
	s.sourceDenied = deniedForProof(ctx, p.Source, f.Source, sources, s.SourceConfigs)
	s.targetDenied = deniedForProof(ctx, p.Target, f.Target, targets, s.TargetConfigs)
	s.SourceBrokers, s.sourceUnreported = brokerSettings(ctx, p.Source, f.Source)
	s.TargetBrokers, s.targetUnreported = brokerSettings(ctx, p.Target, f.Target)
	s.SourceACLs = readACLs(ctx, p.Source, f.Source)
	s.TargetACLs = readACLs(ctx, p.Target, f.Target)
	s.Principals = p.Principals
	if isKnown(f.Source) {
		s.sourceSupport = kafkaread.SupportOf(ctx, p.Source)
	}
	if isKnown(f.Target) {
		s.targetSupport = kafkaread.SupportOf(ctx, p.Target)
	}

	from := valueOf(s.SourceConfigs)
	wanted := probe.Queries{}
	var remote []string
	for topic, settings := range from {
		sourceTimestamps(f.At, topic, settings, wanted)
		if name, err := TargetTopic(f.config(), topic); err == nil {
			limitTimestamps(f.At, topic, valueOf(s.TargetConfigs)[name], wanted)
		}
		if settings.tiered() {
			remote = append(remote, topic)
		}
	}
	reader := p.openAges(ctx, f)
	defer reader.Close()
	s.ages = reader.Read(ctx, wanted)
	s.sizes = logSizes(ctx, p.Source, from, f)
	s.growthSince, _ = probe.Before(f.At, growthOver.Milliseconds())
	p.countDown(ctx, reader, f, s, from)
	s.localStarts, s.noLocalStart = measured(kafkaread.List(ctx, p.Source, "local log start", p.Source.ListLocalLogStartOffsets, remote...))
	s.SourceOwners = describeOwners(ctx, p.Source, f.Open, f.At)
	s.TargetOwners = describeOwners(ctx, p.Target, f.TargetOpen, f.At)
}

// topicSettings reads the settings of the given topics that exist, in one request.
func topicSettings(ctx context.Context, admin Admin, f offsetmap.Fact[Cluster], names []string) offsetmap.Fact[map[string]Settings] {
	cluster, ok := f.Get()
	if !ok {
		return offsetmap.NotKnown[map[string]Settings](f.Err())
	}
	return fact(probe.TopicSettings[Settings](ctx, admin, cluster.existing(names)))
}

// isDenied reports whether topic configs are unknown for lack of an ACL. The checks that need
// them are then skipped, because reportUnprovable blocks once for all of them.
func isDenied(configs offsetmap.Fact[map[string]Settings]) bool {
	denied, ok := errors.AsType[*probe.DeniedError](configs.Err())
	return ok && len(denied.Topics) > 0
}

// brokerSettings reads each broker's settings from that broker. It also returns the keys
// that are set but whose values are hidden.
func brokerSettings(ctx context.Context, admin Admin, f offsetmap.Fact[Cluster]) (told offsetmap.Fact[map[int32]Settings], untold map[string]bool) {
	cluster, ok := f.Get()
	if !ok {
		return offsetmap.NotKnown[map[int32]Settings](f.Err()), nil
	}
	all, untold, err := probe.BrokerSettings[Settings](ctx, admin, cluster.Brokers)
	return fact(all, err), untold
}

// ReadBrokerSettings reads the settings of every broker in a cluster, each from that broker.
func ReadBrokerSettings(ctx context.Context, admin Admin) (map[int32]Settings, error) {
	cluster, err := kafkaread.Topics(ctx, admin)
	if err != nil {
		return nil, fmt.Errorf("the brokers could not be listed: %w", err)
	}
	all, _, err := probe.BrokerSettings[Settings](ctx, admin, cluster.Brokers)
	return all, err
}

var errNoSourceOptions = errors.New("no client options for the source were given")

func (p Probe) openAges(ctx context.Context, f Facts) *probe.AgeReader {
	r := &probe.AgeReader{Ranges: f.resumedRanges()}
	switch {
	case !isKnown(f.Source):
		r.Err = f.Source.Err()
	case len(p.SourceOptions) == 0:
		r.Err = errNoSourceOptions
	default:
		r.Client, r.Err = sameSource(ctx, f, p.SourceOptions)
	}
	return r
}

// resumedRanges returns the offset ranges of the topics of the migration and of earlier plans.
// Callers must not change the map.
func (f Facts) resumedRanges() byPartition[offsetmap.Range] {
	if len(valueOf(f.Earlier)) == 0 {
		return f.Ranges
	}
	out := byPartition[offsetmap.Range]{}
	maps.Copy(out, f.Ranges)
	for tp, m := range valueOf(f.Earlier) {
		out[tp] = m.Range
	}
	return out
}

// logSizes reads the log sizes, in bytes, of the topics that have a size limit. It uses the
// largest replica. If there is no such topic, it sends no request.
func logSizes(ctx context.Context, admin Admin, configs map[string]Settings, f Facts) offsetmap.Fact[byPartition[int64]] {
	asked := kadm.TopicsSet{}
	for tp := range f.resumedRanges() {
		if configs[tp.Topic].bySize() {
			asked.Add(tp.Topic, tp.Partition)
		}
	}
	if len(asked) == 0 { // kadm would ask for all
		return offsetmap.Absent[byPartition[int64]]()
	}
	return fact(probe.LogSizes(ctx, admin, asked))
}
