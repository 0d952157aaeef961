package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Admin reads a cluster's log offsets and topic configs for [Run]. *kadm.Client
// implements it.
type Admin interface {
	kafkaread.Admin
	DescribeTopicConfigs(ctx context.Context, topics ...string) (kadm.ResourceConfigs, error)
}

// Cluster configures access to the source or the target.
type Cluster struct {
	// Options are the client options: seed brokers, TLS, SASL and fetch limits. Run uses no
	// consumer group, commits nothing, and never resets an offset.
	Options []kgo.Opt

	// Isolation decides which records are readable. On the source it must match the
	// connector's source.consumer.isolation.level. On the target it must match the
	// target's consumers.
	Isolation offsetmap.Isolation

	// Admin reads log offsets and topic configs.
	Admin Admin

	// Topics holds the topic configs that the caller already knows. Admin describes the
	// other topics, which needs the DescribeConfigs ACL.
	Topics map[string]Topic

	// Fetcher, if set, reads the records instead of a new client, unless BytesPerSecond is set. Runs that
	// follow each other can share one, which saves them the round trips to connect and to find the leaders.
	Fetcher *kafkaread.Fetcher

	// Aborted, if set, is that of [kafkaread.Streaming]. It is called from several goroutines.
	Aborted func(tp offsetmap.TopicPartition, record int64)

	// Ranges, if set, replaces a run's first measurement of the logs. The caller has measured
	// every partition of the run, and the target before the source.
	Ranges map[offsetmap.TopicPartition]offsetmap.Range
}

// Topic holds the topic settings that the comparison depends on.
type Topic struct {
	// Compacted says that cleanup.policy has compact in it.
	Compacted bool
	// KeepsTombstones is the delete.retention.ms of a compacted topic. Zero is Kafka's default.
	KeepsTombstones time.Duration
	// Deletes says that cleanup.policy has delete in it.
	Deletes bool
	// Retention is retention.ms, and RetentionBytes is retention.bytes. Each is zero if it deletes
	// nothing, or is not reported.
	Retention      time.Duration
	RetentionBytes int64
	// MaxMessageBytes is max.message.bytes, or zero if it is not reported.
	MaxMessageBytes int64
	// Timestamps is Stamped when message.timestamp.type is LogAppendTime. It
	// matters on the target.
	Timestamps Timestamps
}

// Partition is one source partition and the range of it that the target must have.
type Partition struct {
	Source offsetmap.TopicPartition
	// Next is C, the offset at which the connector was to start.
	Next offsetmap.NextOffset
	// End is fixed: the readable records from Next to here must be on the target.
	// It is the source's high watermark or, for read_committed, its last stable
	// offset, at a time after the connector started. An End that is not above
	// Next means that there is nothing to copy.
	End offsetmap.NextOffset

	Target offsetmap.TopicPartition
	// TargetEnd is the target's high watermark as recorded before the connector
	// started. Target records are compared from this offset on.
	TargetEnd offsetmap.NextOffset

	// Align makes Run find where the copy begins on the target. TargetEnd then only says where to look first.
	Align bool
	// Start is the alignment that an earlier run has reported with From.
	Start Alignment

	// OtherWriters says that others are known to write to the target partition too.
	OtherWriters bool

	// LatestValues accepts a compacted target of a source that is not compacted, if every key
	// has the same latest value.
	LatestValues bool
	// LatestAgreed says that the latest values were compared after the last duplicate or foreign record that From counts.
	LatestAgreed bool
	// Committed, if positive, is a source offset below which the copier had written every record when the target ended at Written.
	// End must be the source's end at a later time. Without timestamps, a mark needs both to follow a comparison of latest values.
	Committed, Written int64
	// GivenUp counts the source offsets before From that never had a copy. Those copies would be below the target offset GivenUpBelow.
	GivenUp, GivenUpBelow int64
	// Age is about how long ago the record at Next was written. It shows whether a compacted source
	// can have purged a later tombstone.
	Age time.Duration

	// EndsAtExpiry leaves the rest of the partition unread once the source has deleted records before they
	// were read, because the caller will compare it again from a later offset.
	EndsAtExpiry bool

	// From is the saved progress of an earlier run on the same source and target logs.
	// Without it, the run starts at Next.
	From *Mark
	// ChecksMark makes a resumed run confirm that the last records before From are still in both logs. A log
	// that was truncated and has grown again would otherwise be compared from a wrong offset.
	ChecksMark bool
	// StartEpochs are those in which Next and TargetEnd were valid. With ChecksMark, they are checked if there is no From.
	StartEpochs Epochs
	// NoTopicID says that a recreated topic on either side has to be noticed by its records. It implies ChecksMark.
	NoTopicID bool

	// Hidden is the source offsets that an open transaction hid when End was measured.
	Hidden OffsetRun
}

// PartitionMark is the saved progress of one partition.
type PartitionMark struct {
	Source offsetmap.TopicPartition
	Mark   Mark
	Start  Alignment
}

// Options configures [Run]. The zero value of an optional field selects its default.
type Options struct {
	Source, Target Cluster
	Partitions     []Partition

	// Ignore names the parts of a record that the copy need not keep.
	Ignore Ignore

	// StampsUntimed says that the copier gives a timestamp to a record without one, as MirrorMaker 2
	// does. If [Run] meets such a record, it begins that partition again, and does not compare its timestamps.
	StampsUntimed bool

	// OtherWriters is [Partition.OtherWriters] for every group of [RunUnordered].
	OtherWriters bool

	// Since, if not zero, says that every source record before the compared ones has an earlier timestamp.
	Since int64

	// Handled has, for some source partitions, the offset below which the copier had handled every record
	// before the target was first measured. A record below it that the target lacks is lost, even if
	// no later record is there. The offset may be that of an earlier topic with the same name, so it counts
	// only once Quiet has passed, and only if the target has some record of the partition. [Run] ignores it
	// for a compacted target.
	Handled map[offsetmap.TopicPartition]int64

	// Expired is for the latest values of [RunUnordered]. It has the offset of each target partition below
	// which the timestamps are older than the source's retention, so that the source need not have their keys.
	// In a single pair of partitions, the offsets come first: see [logState.judgeOrphansByOffset].
	// If Expired is not nil and Since is zero, the target has no copies of the source records before the spans.
	Expired map[offsetmap.TopicPartition]int64

	// Incremental is for a run that is one of many in a row, each from the marks of the last. It reads the window
	// before a mark only once a record does not match, and the mark's own records only if a leader has changed.
	// It begins with the partitions that are furthest behind, so that Bound does not always leave out the same ones.
	Incremental bool

	// Until says how far the run goes. Zero is each partition's End.
	Until Until

	// Bound is the longest time that Run may take. Required.
	Bound time.Duration

	// BytesPerSecond limits the network bytes read from both clusters together, averaged
	// over a few seconds. Zero means no limit.
	BytesPerSecond int64
	// Pace, if not nil, replaces BytesPerSecond with a limit that several runs share.
	Pace *Pace

	// Quiet ends the run early if, for this long, no source record reached the target in any
	// partition, and the records that existed before were all dealt with or cannot be read.
	// Zero waits until Bound.
	Quiet time.Duration
	// Futile, if not nil, is asked at each check once the run has been quiet for two seconds. If
	// it reports that more waiting is useless, the run ends as if Quiet had passed.
	Futile func() bool

	// Interval is the time between two measurements of log ends, which is when the
	// partitions are decided that a fetch does not decide. Zero is one second.
	Interval time.Duration

	// Lookback is how many offsets before Next are read from the source, to detect
	// an early start. Zero is 1000, less than zero is none.
	Lookback int64

	// Window is how many copied source records are remembered, over all partitions. A
	// quarter as many are remembered ahead of the target. A replay that goes back further
	// than a partition's share is counted by reading the logs again. Zero is 2^21, which
	// takes about 150 MB when full. Each partition gets at least 1024.
	Window int

	// Marks is called about every MarkInterval and at the end, from one goroutine, with
	// the sorted marks from which a run may continue. A zero MarkInterval is ten seconds.
	Marks        func([]PartitionMark)
	MarkInterval time.Duration

	// Progress is called about once in each Interval and at the end, always from one goroutine.
	Progress func(Progress)
	// OmitsLag leaves the replication lag out of the progress, which saves the requests that measure it.
	OmitsLag bool
}

const (
	defaultInterval = time.Second
	defaultLookback = 1000
	defaultWindow   = 1 << 21
	defaultMarks    = 10 * time.Second

	// The bounds of a partition's share of the window. The index needs the upper one.
	minBefore = 1 << 10
	maxBefore = math.MaxInt32 / 4

	// maxWaiting is how many target records of a partition may wait for the source to be read.
	maxWaiting = 1 << 10
)

func (o *Options) setDefaults() {
	o.Interval = cmp.Or(o.Interval, defaultInterval)
	o.Lookback = max(0, cmp.Or(o.Lookback, defaultLookback))
	o.Window = cmp.Or(o.Window, defaultWindow)
	o.MarkInterval = cmp.Or(o.MarkInterval, defaultMarks)
	o.Partitions = slices.SortedFunc(slices.Values(o.Partitions), func(a, b Partition) int { return a.Source.Compare(b.Source) })
}

func (o *Options) readLimit() *Pace { return cmp.Or(o.Pace, NewPace(o.BytesPerSecond)) }

// share is the part of the window that each partition has.
func (o *Options) share() (before, ahead int) {
	before = min(max(minBefore, o.Window/max(1, len(o.Partitions))), maxBefore)
	return before, before / 4
}

// validate returns every reason why the options cannot be run.
func (o *Options) validate() error {
	var errs []error
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	for w, c := range []Cluster{sourceSide: o.Source, targetSide: o.Target} {
		if len(c.Options) == 0 {
			bad("%s: no client options, so no seed brokers", sideID(w))
		}
		if c.Admin == nil {
			bad("%s: no admin client", sideID(w))
		}
		if i := c.Isolation; i != offsetmap.ReadCommitted && i != offsetmap.ReadUncommitted {
			bad("%s: isolation %q is neither %s nor %s", sideID(w), i, offsetmap.ReadCommitted, offsetmap.ReadUncommitted)
		}
	}
	if o.Bound <= 0 {
		bad("bound %s is not positive", o.Bound)
	}
	if o.Quiet < 0 || o.Interval < 0 || o.MarkInterval < 0 {
		bad("quiet %s, interval %s or mark interval %s is negative", o.Quiet, o.Interval, o.MarkInterval)
	}
	if countsRecords := o.Until.Kind == FirstRecords || o.Until.Kind == TotalRecords; countsRecords && o.Until.Records <= 0 {
		bad("until %d records: want at least one", o.Until.Records)
	}
	if limit := o.readLimit().Limit(); limit < 0 {
		bad("%d bytes per second is negative", limit)
	}
	if o.Window < 0 {
		bad("window %d is negative", o.Window)
	}
	if len(o.Partitions) == 0 {
		bad("no partitions")
	}
	sources, targets := map[offsetmap.TopicPartition]bool{}, map[offsetmap.TopicPartition]bool{}
	for _, p := range o.Partitions {
		if err := p.Source.Validate(); err != nil {
			bad("source partition: %w", err)
		}
		if err := p.Target.Validate(); err != nil {
			bad("target partition of %s: %w", p.Source, err)
		}
		for i, offset := range []offsetmap.NextOffset{p.Next, p.End, p.TargetEnd} {
			if offset.IsNone() {
				bad("%s: no %s", p.Source, []string{"next offset", "end", "recorded target end"}[i])
			}
		}
		if p.From != nil {
			if err := p.From.validate(p); err != nil {
				bad("%s: saved progress of an earlier run: %w", p.Source, err)
			}
		}
		if sources[p.Source] {
			bad("%s: the partition is given twice", p.Source)
		}
		if targets[p.Target] {
			bad("%s: two source partitions have the target %s", p.Source, p.Target)
		}
		sources[p.Source] = true
		targets[p.Target] = true
	}
	return errors.Join(errs...)
}
