package mm2record

import (
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// OffsetSync says that one source record was written as one target record
// (org.apache.kafka.connect.mirror.OffsetSync). Its format has no version.
type OffsetSync struct {
	// Partition has the topic's name on the source.
	Partition offsetmap.TopicPartition
	// Upstream and Downstream are the offsets of the source record and of its copy.
	Upstream, Downstream offsetmap.NextOffset
}

// DecodeOffsetSync reads a record of mm2-offset-syncs.ALIAS.internal.
func DecodeOffsetSync(key, value []byte) (OffsetSync, error) {
	k, v := cursor{rest: key}, cursor{rest: value}
	s := OffsetSync{Partition: k.partition(), Upstream: v.offset("upstream offset"), Downstream: v.offset("downstream offset")}
	return finish(s, "offset sync", &k, &v)
}

// Checkpoint says where a group of the source would resume on the target
// (org.apache.kafka.connect.mirror.Checkpoint).
type Checkpoint struct {
	Group string
	// Partition has the topic's name on the target.
	Partition offsetmap.TopicPartition
	// Upstream is what the group had committed, and Downstream its translation.
	Upstream, Downstream offsetmap.NextOffset
	// Metadata is the text that the group committed with the offset.
	Metadata string
}

// DecodeCheckpoint reads a record of ALIAS.checkpoints.internal.
func DecodeCheckpoint(key, value []byte) (Checkpoint, error) {
	k, v := cursor{rest: key}, cursor{rest: value}
	v.version()
	c := Checkpoint{
		Group: k.text("group"), Partition: k.partition(),
		Upstream: v.offset("upstream offset"), Downstream: v.offset("downstream offset"), Metadata: v.text("metadata"),
	}
	return finish(c, "checkpoint", &k, &v)
}

// Heartbeat says that a MirrorHeartbeatConnector was running at a given time
// (org.apache.kafka.connect.mirror.Heartbeat). It is written to the target of its flow.
type Heartbeat struct {
	SourceAlias, TargetAlias string
	// Time is by the worker's clock, in UTC, to the millisecond.
	Time time.Time
}

// DecodeHeartbeat reads a record of the topic "heartbeats", or of its copy ALIAS.heartbeats.
func DecodeHeartbeat(key, value []byte) (Heartbeat, error) {
	k, v := cursor{rest: key}, cursor{rest: value}
	v.version()
	h := Heartbeat{SourceAlias: k.text("source alias"), TargetAlias: k.text("target alias"), Time: v.time()}
	return finish(h, "heartbeat", &k, &v)
}
