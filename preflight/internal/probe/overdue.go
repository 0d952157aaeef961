package probe

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// markerSearchTime limits [OpenBefore].
const markerSearchTime = 5 * time.Second

// OpenBefore returns the first offset of each partition's oldest open transaction, if that began before a moment.
// A record's timestamp cannot show that, because a copy may have its original's. The next transaction marker
// in the log can, because it has the broker's time. A partition that cannot be read is left out.
func OpenBefore(ctx context.Context, options []kgo.Opt, held map[offsetmap.TopicPartition]kafkaread.Tail, moment time.Time) map[offsetmap.TopicPartition]offsetmap.NextOffset {
	if len(options) == 0 || len(held) == 0 {
		return nil
	}
	client, err := kafkaread.NewClient(append([]kgo.Opt{kgo.KeepControlRecords()}, options...)...)
	if err != nil {
		return nil
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, markerSearchTime)
	defer cancel()

	ends := map[offsetmap.TopicPartition]int64{} // of the partitions that are being read
	newer, _ := kafkaread.Since(ctx, client, moment.UnixMilli(), collect.KeysInOrder(held)...)
	for tp, first := range newer {
		stable, _ := held[tp].Stable.Value()
		end, _ := held[tp].End.Value()
		if stable < first.OrEnd(end) {
			ends[tp] = end
			client.AddConsumePartitions(map[string]map[int32]kgo.Offset{tp.Topic: {tp.Partition: kgo.NewOffset().At(stable)}})
		}
	}
	found := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
	for len(ends) > 0 && ctx.Err() == nil {
		for r := range client.PollFetches(ctx).RecordsAll() {
			tp := offsetmap.TopicPartition{Topic: r.Topic, Partition: r.Partition}
			isMarker := r.Attrs.IsControl()
			if isMarker && r.Timestamp.Before(moment) {
				found[tp] = held[tp].Stable
			}
			if isMarker || r.Offset+1 >= ends[tp] {
				delete(ends, tp)
			}
		}
	}
	return found
}
