package compare

import (
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// oppositeTopics returns those of the source's topics that the opposite flow has copied from the target. MirrorMaker 2
// never copies them back. Without a connector, the target's alias is not known. A name such as B.orders only suggests
// it, so a record must show that one of the topics with that beginning is a copy.
func oppositeTopics(ctx context.Context, source, target *flow.Cluster, prefix string, topics []string) (opposite []string, _ error) {
	onTarget, err := target.Topics(ctx)
	if err != nil {
		return nil, err
	}
	targetHas := func(topic string) bool {
		_, found := slices.BinarySearch(onTarget, topic)
		return found
	}
	separator := prefix[len(prefix)-1:]
	originals := map[string][]string{} // by what may be the target's alias, with the separator
	for _, topic := range topics {
		if targetHas(prefix + topic) {
			continue
		}
		for i := range len(topic) { // an alias can contain the separator
			if alias, original := topic[:i], topic[i:]; strings.HasSuffix(alias, separator) && targetHas(original) {
				originals[alias] = append(originals[alias], original)
			}
		}
	}
	for alias, names := range collect.InOrder(originals) {
		if !slices.ContainsFunc(names, func(name string) bool { return isCopy(ctx, source.Client, alias+name, target.Client, name) }) {
			continue
		}
		for _, name := range names {
			opposite = append(opposite, alias+name)
		}
	}
	return collect.SortedUnique(opposite), nil
}

// isCopy reports whether a topic ends with a record of the original topic, which is on the other cluster.
func isCopy(ctx context.Context, client *kgo.Client, topic string, other *kgo.Client, original string) bool {
	digester := proof.NewDigester(proof.Ignore{})
	readers := func(client *kgo.Client, topic string) map[int32]logReader {
		ranges, _ := kafkaread.Ranges(ctx, kadm.NewClient(client), topic) // a partition that is not measured shows nothing
		logs, fetcher := map[int32]logReader{}, kafkaread.NewFetcher(client)
		for tp, r := range ranges {
			logs[tp.Partition] = logReader{
				TopicPartition: tp, start: offsetOf(r.Start), end: offsetOf(r.End), fetcher: fetcher, digester: digester,
				reading: kafkaread.Reading{Isolation: kafkaread.Level(offsetmap.ReadUncommitted), Compacted: true},
			}
		}
		return logs
	}
	originals := readers(other, original)
	for partition, log := range collect.InOrder(readers(client, topic)) {
		if last, exists := log.last(ctx); exists {
			from, hasPartition := originals[partition]
			return hasPartition && len(from.find(ctx, last)) > 0
		}
	}
	return false
}
