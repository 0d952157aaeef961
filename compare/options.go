package compare

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Options configures [Run] and [Follow]. Source, Target and Topics are required.
type Options struct {
	// Source and Target are the client options of each cluster: seed brokers, TLS and SASL.
	Source, Target []kgo.Opt
	// Topics maps each source topic to the name of its copy. [Options.Select] can fill it in.
	Topics map[string]string

	// Since starts each partition at its first record with this timestamp or a later one. By
	// default, each partition starts at its log start offset.
	Since time.Time
	// Ignore names the parts of a record that the copy does not keep. Timestamps are always
	// ignored for a target topic with message.timestamp.type=LogAppendTime.
	Ignore Ignore
	// IgnoredHeaders names headers that are not compared, such as one that the replicator adds.
	// Names are case-sensitive. The other headers are compared in their order.
	IgnoredHeaders []string
	// EqualJSON compares values that are JSON regardless of white space, escapes, the order of
	// members and the notation of numbers. No digit is rounded, a null member differs from an
	// absent one, and every member with a repeated name counts. Other values are compared as bytes.
	EqualJSON bool
	// ReadUncommitted also requires the records of aborted and open transactions, which
	// MirrorMaker 2 copies by default. The target is always read as read_committed.
	ReadUncommitted bool
	// OtherWriters says that other producers also write to the target topics. A record that
	// resembles the expected one then counts as altered only once a later copy has arrived.
	OtherWriters bool
	// LatestValues accepts a compacted target of a source that is not compacted: it needs only the
	// latest value of each key. By default, such a target must have every record, and is not proven
	// once compaction has removed one. A compacted source is always compared by its latest values.
	LatestValues bool
	// Groups, if not empty, is a regular expression for whole names of the source's consumer groups, which
	// are then checked: see [Group]. With [IgnorePartition], no group is proven.
	Groups string
	// Wait is how long to wait for a lagging copy that makes no progress, and for an open
	// transaction on the source. The default is 30 seconds. The context limits the total time.
	// It also limits how long a passing error, such as a missing leader, delays the first measurement.
	Wait time.Duration

	// Shard and Shards select a part of the work: shard 0 to Shards-1. A partition's shard
	// depends only on its name. By default, everything is compared.
	Shard, Shards int
	// Checkpoint is a file in which progress is saved, and from which a later comparison
	// resumes. It holds offsets, counts and timestamps, but no keys, values or headers.
	Checkpoint string
	// BytesPerSecond limits what is read from both clusters together. By default, there is
	// no limit.
	BytesPerSecond int64
	// Progress, if not nil, is called about once a second, from one goroutine at a time.
	Progress func(Progress)

	// flow is the connector of [Options.Select], or nil. The clients of its clusters are closed.
	flow *flow.Flow
	// writesElsewhere is true if the connector is known to write to another cluster than the target.
	writesElsewhere bool
	// notCopied says why the connector does not copy each of the other topics that were selected.
	notCopied map[string]string
}

// Progress says how far a comparison is.
type Progress struct {
	Done, Total         int64 // source offsets
	Partitions, Decided int
	Counts
}

const defaultWait = 30 * time.Second

func (o *Options) validate() error {
	var errs []error
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if len(o.Source) == 0 || len(o.Target) == 0 {
		bad("the source and the target each need client options with seed brokers")
	}
	if len(o.Topics) == 0 {
		bad("no topic is given")
	}
	sourceOf := map[string]string{}
	for source, target := range collect.InOrder(o.Topics) {
		if err := errors.Join(offsetmap.ValidateTopic(source), offsetmap.ValidateTopic(target)); err != nil {
			bad("topic %q and its copy %q: %w", source, target, err)
		} else if other, taken := sourceOf[target]; taken {
			bad("the topics %s and %s have the same target %s: compare them one at a time, and allow other writers", other, source, target)
		}
		sourceOf[target] = source
	}
	if o.Shards < 0 || o.Shard < 0 || o.Shard >= max(o.Shards, 1) {
		bad("there is no shard %d of %d: shards are numbered from 0", o.Shard, o.Shards)
	}
	if _, err := compilePattern(o.Groups); err != nil {
		bad("the group pattern is invalid: %v", err)
	}
	if o.Wait < 0 || o.BytesPerSecond < 0 {
		bad("the wait %s and the rate limit %d must not be negative", o.Wait, o.BytesPerSecond)
	}
	if !o.Since.IsZero() && o.Since.UnixMilli() < 0 {
		bad("the time %s is before 1970", o.Since.Format(time.RFC3339))
	}
	return errors.Join(errs...)
}

// ignoredHeaders returns IgnoredHeaders in the form that reports and checkpoints have.
func (o *Options) ignoredHeaders() []string {
	return collect.SortedUnique(o.IgnoredHeaders)
}

// ignored returns what the digests of records leave out.
func (o *Options) ignored() proof.Ignore {
	return proof.Ignore{Key: o.Ignore&IgnoreKey != 0, Headers: o.Ignore&IgnoreHeaders != 0, NamedHeaders: o.IgnoredHeaders, JSONNotation: o.EqualJSON}
}

// selects reports whether a source partition belongs to the shard.
func (o *Options) selects(tp offsetmap.TopicPartition) bool {
	n := int64(crc32.ChecksumIEEE([]byte(tp.Topic)))
	if o.Ignore&IgnorePartition == 0 { // otherwise a topic is compared as a whole
		n += int64(tp.Partition)
	}
	return n%int64(max(o.Shards, 1)) == int64(o.Shard)
}

// Ignore is a set of the parts of a record that are not compared. The value is always compared.
type Ignore uint8

// The parts that can be ignored.
const (
	IgnoreKey Ignore = 1 << iota
	IgnoreHeaders
	IgnoreTimestamp
	IgnorePartition
)

var partNames = []string{"key", "headers", "timestamp", "partition"}

// ParseIgnore reads a comma-separated list of key, headers, timestamp and partition.
func ParseIgnore(text string) (Ignore, error) {
	var set Ignore
	for name := range strings.SplitSeq(text, ",") {
		name = strings.ToLower(strings.TrimSpace(name))
		if i := slices.Index(partNames, name); i >= 0 {
			set |= 1 << i
		} else if name != "" {
			return 0, fmt.Errorf("%q cannot be ignored: want key, headers, timestamp or partition", name)
		}
	}
	return set, nil
}

// String returns the format of [ParseIgnore].
func (s Ignore) String() string {
	var names []string
	for i, name := range partNames {
		if s&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, ",")
}

// MarshalText returns the format of [ParseIgnore].
func (s Ignore) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText calls [ParseIgnore].
func (s *Ignore) UnmarshalText(text []byte) (err error) {
	*s, err = ParseIgnore(string(text))
	return err
}
