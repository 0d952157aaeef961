package preflight

import (
	"context"

	"github.com/flinkmm2/flinkmm2/internal/sample/delivery"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A DeliveryReader searches the target for the source records around each cutover offset.
type DeliveryReader interface {
	// Deliveries searches for every position. A failure for one partition is reported in
	// that partition's [Delivery]. An error means that there is no result at all.
	Deliveries(ctx context.Context, req DeliveryRequest) (map[offsetmap.TopicPartition]Delivery, error)
}

// A DeliveryRequest tells a [DeliveryReader] what to search for. It has these fields:
//
//   - Positions: the Flink job's offsets. If a position is "earliest" or has no offset, the log
//     start offset is used as C.
//   - Ranges: the bounds of each partition of Positions.
//   - TargetTails, optional: the [Tail] of each target partition, if it was just read. The search
//     then ends at these offsets. Otherwise the reader measures them.
//   - From, optional: a lower bound for the records before C. Records below the bound were copied
//     by another writer and are ignored.
//   - DropsTombstones, optional: the source topics whose tombstones the job does not copy. Only their
//     records with a value are searched for.
//   - TargetTopic: a function that gives each source topic its name on the target.
//   - Isolation: the level at which the Flink job read the source. Unless Running is set, the target
//     is read with read_committed, because an uncommitted record was not delivered.
//   - MayBeCompacted and SourceMayBeCompacted: functions that report whether compaction may remove
//     records from a target topic and a source topic. They return true for an unknown cleanup policy.
//   - Sample, optional: a function that receives each [DeliverySample], from one goroutine.
//   - Running: the job is still copying. The reader then includes the target's uncommitted records,
//     and neither looks at nor counts records from C onward.
type DeliveryRequest = delivery.Request

// A DeliverySample is a source record that was searched for on the target, with its contents. Only
// the Sample callback receives it. No report, plan or journal contains it. It has these fields:
//
//   - TopicPartition and Offset, of the record itself. Before says that the record is before C.
//   - Target: the record's [SampleState].
//   - Key and Value: nil if the record has none, and truncated to [MostSampleBytes]. KeySize and
//     ValueSize are their full sizes.
type DeliverySample = delivery.Sample

// MostSampleBytes is the maximum length of the key and of the value in a [DeliverySample].
const MostSampleBytes = delivery.MostSampleBytes

// SampleState is a string that says whether a copy of a sample is on the target.
type SampleState = delivery.SampleState

// The sample states. Identical records are counted, but cannot be told apart.
const (
	SampleThere    = delivery.SampleThere
	SampleNotThere = delivery.SampleNotThere
	SampleNotRead  = delivery.SampleNotRead // not found, but the target was read only in part
	SampleUnclear  = delivery.SampleUnclear // the copy may belong to an identical record
)

// DeliveryBounds limits the search of a [DeliveryReader]. A zero field selects its default.
//
//   - Samples (int) is the number of readable records to search for before each C. The default is 5.
//   - Records and Bytes (int64; the wire size) limit how much is read for each topic, from both
//     clusters together. The fetches in progress may exceed the limit. Records from C onward that are
//     already on the target are counted only within these limits. The defaults are 2,000 records and
//     4 MiB for each partition, but at least 100,000 records and 256 MiB. They grow if the target has
//     many records since the oldest one that is searched for.
//   - Within (time.Duration) limits the duration of the whole search. The default is 200 ms for each
//     partition, but at least five minutes.
type DeliveryBounds = delivery.Bounds

// A DeliveryOutcome is a string that says whether the old job delivered a partition's records to the target.
type DeliveryOutcome = delivery.Outcome

// The outcomes.
const (
	// Delivered: the last records before C are on the target.
	Delivered = delivery.Delivered
	// NothingBefore: there is no record before C that the Flink job could have delivered.
	NothingBefore = delivery.NothingBefore
	// NotDelivered: a record before C is not on the target, although the target was read
	// completely from that record's timestamp onward.
	NotDelivered = delivery.NotDelivered
	// ContentChanged: for most of the missing records, the target has a record with the
	// same key and timestamp but a different value.
	ContentChanged = delivery.ContentChanged
	// CannotTell: the records give no evidence, and reading more would not help.
	CannotTell = delivery.CannotTell
	// Unproven: not enough could be read.
	Unproven = delivery.Unproven
)

// A Delivery says which source records of one partition were found on the target. It has these fields:
//
//   - Outcome, and the Reason for an outcome that does not prove delivery.
//   - Looked: the number of records before C that were searched for. Missing of them are not on the
//     target. For Changed of those, it has a record with the same key and timestamp but another value.
//   - Ahead: the number of records from C onward that were searched for. Beyond of them are already on
//     the target, with BeyondBytes of keys and values. BeyondAtLeast means that there may be more: all
//     of them were found, and the search limits were reached.
//   - NotCarried: the record fields that the topic's copies do not preserve: "timestamp", "key", "headers".
//   - Keyless: no copy in the topic has a key. Transactional: all were written in transactions.
//   - Reencoded: copies in the topic equal their originals as JSON, but not as bytes.
//   - Keyed: the number of found records that have a key. Moved lists the keys whose copies are in a
//     different target partition than MirrorMaker 2 will use, hashed with a secret that is generated for each run.
//   - ReadRecords and ReadBytes: how much of the partition's topic was read, from both clusters together.
type Delivery = delivery.Result
