package delivery

import (
	"time"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Package preflight exports the types of this file under other names, so their fields are public API.

// A Request tells a [Reader] what to search for.
type Request struct {
	// Positions holds the Flink job's offsets. If a position is "earliest" or has no
	// offset, the log start offset is used as C.
	Positions []offsetmap.Position
	// Ranges holds the bounds of each partition of Positions.
	Ranges map[offsetmap.TopicPartition]offsetmap.Range
	// TargetTails optionally holds the end offsets of the target's partitions, if they were just
	// read. The search then ends at these offsets. Otherwise the reader measures them.
	TargetTails map[offsetmap.TopicPartition]kafkaread.Tail
	// From optionally sets a lower bound for the records before C. Records below the
	// bound were copied by another writer and are ignored.
	From map[offsetmap.TopicPartition]offsetmap.NextOffset
	// DropsTombstones lists the source topics whose tombstones the job does not copy. Only their
	// records with a value are searched for.
	DropsTombstones []string
	// TargetTopic gives each source topic its name on the target.
	TargetTopic func(topic string) string
	// Isolation is the level at which the Flink job read the source. Unless Running is set, the
	// target is read with read_committed, because an uncommitted record was not delivered.
	Isolation offsetmap.Isolation
	// MayBeCompacted reports whether compaction may remove records from a target topic.
	// It returns true if the topic's cleanup policy is unknown.
	MayBeCompacted func(targetTopic string) bool
	// SourceMayBeCompacted reports the same for a source topic.
	SourceMayBeCompacted func(topic string) bool
	// Sample, if not nil, receives the records that were searched for, with their
	// contents: [Bounds.Samples] records before each C and as many from C onward.
	// It is called from one goroutine.
	Sample func(Sample)
	// Running reports that the job is still copying. The reader then includes the target's uncommitted
	// records, and neither looks at nor counts records from C onward.
	Running bool
}

// A Sample is a source record that was searched for on the target, with its
// contents. Only the Sample callback receives it. No report, plan or journal contains it.
type Sample struct {
	offsetmap.TopicPartition
	Offset offsetmap.NextOffset // of the record itself
	Before bool                 // the record is before C
	Target SampleState
	// Key and Value are nil if the record has none. They are truncated to
	// [MostSampleBytes]. KeySize and ValueSize are their full sizes.
	Key, Value         []byte
	KeySize, ValueSize int
}

// MostSampleBytes is the maximum length of the key and of the value in a [Sample].
const MostSampleBytes = 1024

// SampleState says whether a copy of a sample is on the target.
type SampleState string

// The sample states. Identical records are counted, but cannot be told apart.
const (
	SampleThere    SampleState = "there"
	SampleNotThere SampleState = "not-there"
	SampleNotRead  SampleState = "not-read"    // not found, but the target was read only in part
	SampleUnclear  SampleState = "cannot-tell" // the copy may belong to an identical record
)

// Bounds limits the search of a [Reader]. A zero field selects its
// default.
type Bounds struct {
	// Samples is the number of readable records to search for before each C. The default is 5.
	Samples int
	// Records and Bytes (wire size) limit how much is read for each topic, from both
	// clusters together. The fetches in progress may exceed the limit. Records from C onward that are
	// already on the target are counted only within these limits. The defaults are 2,000
	// records and 4 MiB for each partition, but at least 100,000 records and 256 MiB. They grow if the target has
	// many records since the oldest one that is searched for.
	Records, Bytes int64
	// Within limits the duration of the whole search. The default is 200 ms for each
	// partition, but at least five minutes.
	Within time.Duration
}

// An Outcome says whether the old job delivered a partition's records to the
// target.
type Outcome string

// The outcomes.
const (
	// Delivered: the last records before C are on the target.
	Delivered Outcome = "delivered"
	// NothingBefore: there is no record before C that the Flink job could have delivered.
	NothingBefore Outcome = "nothing-before"
	// NotDelivered: a record before C is not on the target, although the target was read
	// completely from that record's timestamp onward.
	NotDelivered Outcome = "not-delivered"
	// ContentChanged: for most of the missing records, the target has a record with the
	// same key and timestamp but a different value.
	ContentChanged Outcome = "content-changed"
	// CannotTell: the records give no evidence, and reading more would not help.
	CannotTell Outcome = "cannot-tell"
	// Unproven: not enough could be read.
	Unproven Outcome = "unproven"
)

// A Result says which source records of one partition were found on the target.
type Result struct {
	Outcome Outcome
	// Reason explains an outcome that does not prove delivery.
	Reason string
	// Looked is the number of records before C that were searched for. Missing is how
	// many of them are not on the target.
	Looked, Missing int64
	// Ahead is the number of records from C onward that were searched for. Beyond is how
	// many of them are already on the target. BeyondAtLeast means that there may be more:
	// all of them were found, and the search limits were reached.
	Ahead, Beyond int64
	BeyondAtLeast bool
	// BeyondBytes is the size of the keys and values of the records that Beyond counts.
	BeyondBytes int64
	// NotCarried lists the record fields that no copy in the topic preserved:
	// "timestamp", "headers", "key".
	NotCarried []string
	// Keyless means that no copy in the topic has a key, and Transactional that all were written in transactions.
	Keyless, Transactional bool
	// Reencoded means that copies in the topic equal their originals as JSON, but not as bytes.
	Reencoded bool
	// Changed is the number of missing records for which the target has a record with the
	// same key and timestamp but a different value.
	Changed int64
	// Keyed is the number of found records that have a key. Moved lists the keys whose
	// copies are in a different target partition than MirrorMaker 2 will use. The keys
	// are hashed with a secret that is generated for each run.
	Keyed int64
	Moved []string
	// ReadRecords and ReadBytes say how much of the partition's topic was read, from both
	// clusters together.
	ReadRecords, ReadBytes int64
}
