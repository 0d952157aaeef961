package proof

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
)

// reportEpochEnd starts a new leader epoch, and makes the broker report an offset as the end of every earlier one.
func (b *brokers) reportEpochEnd(topic string, end int64) {
	b.ShufflePartitionLeaders()
	b.ControlKey(int16(kmsg.OffsetForLeaderEpoch), func(request kmsg.Request) (kmsg.Response, error, bool) {
		b.KeepControl()
		response := request.ResponseKind().(*kmsg.OffsetForLeaderEpochResponse)
		response.Topics = []kmsg.OffsetForLeaderEpochResponseTopic{{Topic: topic, Partitions: []kmsg.OffsetForLeaderEpochResponseTopicPartition{{EndOffset: end}}}}
		return response, nil, true
	})
}

// truncateAndWrite truncates partition 0 in an unclean election, and then writes records.
func (b *brokers) truncateAndWrite(t *testing.T, offset int64, rs ...*kgo.Record) {
	t.Helper()
	if end, err := fakekafka.ElectUncleanly(t.Context(), b.Cluster, b.client, rs[0].Topic, 0, offset); err != nil || end != offset {
		t.Fatalf("got the end offset %d and the error %v, want the end offset %d", end, err, offset)
	}
	connect(t, b.seed).write(t, copyOf(rs...)...)
}

func TestCheckMarks_LetsTheRecordsDecideWhetherAnEpochHasEndedEarly(t *testing.T) {
	t.Parallel()
	const topic = "orders"
	rs := records(topic, 0, 0, 30)
	equal := slices.Repeat(rs[:1], 20)
	for _, tt := range []struct {
		name           string
		source, target []*kgo.Record
		change         func(*testing.T, *clusters)
		stale          bool
	}{
		{"the source reports too low an end", rs[:20], rs[:20], func(_ *testing.T, c *clusters) { c.source.reportEpochEnd(topic, 19) }, false},
		{"the target reports too low an end", rs[:20], rs[:20], func(_ *testing.T, c *clusters) { c.target.reportEpochEnd(topic, 10) }, false},
		{"both report the end zero", rs[:20], rs[:20], func(_ *testing.T, c *clusters) {
			c.source.reportEpochEnd(topic, 0)
			c.target.reportEpochEnd(topic, 0)
		}, false},
		{"the target has a foreign record", rs[:20], slices.Concat(rs[:15], rs[29:], rs[15:20]), func(_ *testing.T, c *clusters) { c.target.reportEpochEnd(topic, 10) }, false},
		{"the source records have expired", rs[:20], rs[:20], func(t *testing.T, c *clusters) {
			c.source.deleteBefore(t, topic, 15)
			c.target.reportEpochEnd(topic, 10)
		}, true},
		{"the source has new records", rs[:20], rs[:20], func(t *testing.T, c *clusters) { c.source.truncateAndWrite(t, 10, rs[20:]...) }, true},
		{"the source has new records and the same last one", rs[:20], rs[:20], func(t *testing.T, c *clusters) {
			c.source.truncateAndWrite(t, 10, slices.Concat(rs[20:29], rs[19:20])...)
		}, true},
		{"a rewound copier has put the last copy at the same offset", rs[:20], rs[:20], func(t *testing.T, c *clusters) {
			c.source.write(t, copyOf(rs[20:23]...)...)
			c.target.truncateAndWrite(t, 10, slices.Concat(rs[20:23], rs[13:23])...)
		}, true},
		{"equal records have replaced the lost copies", equal, equal, func(t *testing.T, c *clusters) {
			c.source.write(t, copyOf(equal[:10]...)...)
			c.target.truncateAndWrite(t, 10, equal[:10]...)
		}, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			c := startClusters(t)
			c.topic(topic, 1, nil)
			for b, all := range map[*brokers][]*kgo.Record{c.source: tt.source, c.target: tt.target} {
				b.write(t, copyOf(all[:10]...)...)
				b.write(t, copyOf(all[10:]...)...)
			}
			o := c.proof(c.from(topic, 0, 0, 20, 0))
			o.Partitions[0].ChecksMark = true
			o.Partitions[0].From = marked(t, o, 20)
			tt.change(t, c)
			found, _, err := CheckMarks(t.Context(), o)
			if stale := len(found) > 0; err != nil || stale != tt.stale {
				t.Errorf("got %+v and the error %v, want a stale mark: %t", found, err, tt.stale)
			}
		})
	}
}
