package flinkstate

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Relation says how a group's committed offset compares with C, the next offset in
// the Flink state.
type Relation string

const (
	// Equal means that the committed offset equals the state's next offset.
	Equal Relation = "equal"
	// Behind means that the committed offset is below the state's next offset. This is normal after a stop
	// with savepoint, because the group keeps the offsets of the last periodic
	// checkpoint (KafkaSourceReader.notifyCheckpointComplete).
	Behind Relation = "behind"
	// Ahead means that the committed offset is above the state's next offset, so a consumer kept reading
	// after the state was written.
	Ahead Relation = "ahead"
	// Missing means that the group has no committed offset. Flink commits none for a
	// partition that it has not read from, and the offsets of a group without members
	// expire.
	Missing Relation = "missing"
	// Unread means that the group has a committed offset but the state has no next offset. The
	// state has a marker instead, or only the enumerator knows the partition, or the
	// partition is absent.
	Unread Relation = "unread"
)

// Compared is one partition of a Comparison.
type Compared struct {
	offsetmap.TopicPartition
	Next      offsetmap.NextOffset // C of the state; none with Unread, and where neither has an offset
	Committed offsetmap.NextOffset // none with Missing
	Relation  Relation
	By        int64 // offsets between the two with Behind and Ahead, else 0
	// Between says what those offsets contain. It is empty if they were not read.
	Between Between
}

// A Comparison has one entry for each partition in the state or the group, sorted by
// topic and partition.
type Comparison []Compared

// Compare compares a group's committed offsets with the positions in a Flink state.
// Only [Ahead] indicates a problem by itself, and only if [Comparison.Explain] does not
// rule out records between the two offsets.
//
// If positions lists a partition twice, the last entry is used.
func Compare(positions []offsetmap.Position, committed map[offsetmap.TopicPartition]offsetmap.NextOffset) Comparison {
	next := make(map[offsetmap.TopicPartition]offsetmap.NextOffset, len(positions))
	for tp := range committed {
		next[tp] = offsetmap.NextOffset{}
	}
	for _, p := range positions {
		next[p.TopicPartition] = p.Next
	}
	out := make(Comparison, 0, len(next))
	for tp, c := range next {
		out = append(out, compare(tp, c, committed[tp]))
	}
	slices.SortFunc(out, func(a, b Compared) int { return a.Compare(b.TopicPartition) })
	return out
}

func compare(tp offsetmap.TopicPartition, next, committed offsetmap.NextOffset) Compared {
	c := Compared{TopicPartition: tp, Next: next, Committed: committed}
	n, both := committed.Sub(next)
	switch {
	case committed.IsNone():
		c.Relation = Missing
	case !both:
		c.Relation = Unread
	case n < 0:
		c.Relation = Behind
		c.By = -n
	case n > 0:
		c.Relation = Ahead
		c.By = n
	default:
		c.Relation = Equal
	}
	return c
}

// String returns the relation and the distance, and says if no record is between the
// offsets: "behind 12", or "ahead 1, only transaction markers between".
func (c Compared) String() string {
	text := string(c.Relation)
	if c.By > 0 {
		text += fmt.Sprintf(" %d", c.By)
	}
	switch c.Between {
	case BetweenMarkers:
		text += ", only transaction markers between"
	case BetweenAborted:
		text += ", only aborted records between"
	case BetweenGaps:
		text += ", no records remain between"
	}
	return text
}

// MarshalJSON writes the topic, partition and relation. It adds "by" for [Behind] and
// [Ahead], and "next", "committed" and "between" if they are set.
func (c Compared) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		Topic     string               `json:"topic"`
		Partition int32                `json:"partition"`
		Next      offsetmap.NextOffset `json:"next,omitzero"`
		Committed offsetmap.NextOffset `json:"committed,omitzero"`
		Relation  Relation             `json:"relation"`
		By        int64                `json:"by,omitzero"`
		Between   Between              `json:"between,omitempty"`
	}{c.Topic, c.Partition, c.Next, c.Committed, c.Relation, c.By, c.Between})
}

// Count returns the number of partitions with relation r, and the largest distance in
// offsets among them.
func (c Comparison) Count(r Relation) (partitions int, most int64) {
	for _, p := range c {
		if p.Relation == r {
			partitions++
			most = max(most, p.By)
		}
	}
	return partitions, most
}

// Lacking returns the partitions that have no committed offset although the Flink state's next
// offset is above 0. Their offsets were never committed, or have expired.
func (c Comparison) Lacking() []Compared {
	var out []Compared
	for _, p := range c {
		if next, known := p.Next.Value(); p.Relation == Missing && known && next > 0 {
			out = append(out, p)
		}
	}
	return out
}

// String summarizes the comparison: "3 equal, 1 behind by at most 12, 1 missing". It
// also counts the differences that contain no record: "2 behind by at most 1 (1 only by
// transaction markers or aborted records)".
func (c Comparison) String() string {
	var parts []string
	for _, r := range []Relation{Equal, Behind, Ahead, Missing, Unread} {
		n, most := c.Count(r)
		if n == 0 {
			continue
		}
		part := fmt.Sprintf("%d %s", n, r)
		if most > 0 {
			part += fmt.Sprintf(" by at most %d", most)
			hollow := 0
			for _, p := range c {
				if p.Relation == r && p.Between.Hollow() {
					hollow++
				}
			}
			if hollow > 0 {
				part += fmt.Sprintf(" (%d only by transaction markers or aborted records)", hollow)
			}
		}
		parts = append(parts, part)
	}
	return cmp.Or(english.Join(parts), "no partition")
}

// Between says what the source partition contains between the Flink state's next offset and the
// group's committed offset.
type Between string

const (
	// BetweenRecords means that at least one record is visible to the consumer.
	BetweenRecords Between = "records"
	// BetweenMarkers means that there are only transaction markers. Each marker takes
	// one offset and is never delivered to consumers.
	BetweenMarkers Between = "transaction-markers"
	// BetweenAborted means that there are only aborted records and markers. A
	// read_committed consumer sees neither.
	BetweenAborted Between = "aborted-records"
	// BetweenGaps means that there is no record now, but compaction has removed some
	// offsets. A consumer may have read records from those offsets earlier.
	BetweenGaps Between = "gaps"
)

// Hollow reports whether the range between the two offsets never contained a readable record.
func (b Between) Hollow() bool { return b == BetweenMarkers || b == BetweenAborted }

// ExplainOption changes what [Comparison.Explain] reads.
type ExplainOption func(*explainer)

// WithMostOffsets sets the largest difference that is read. Larger differences are
// assumed to contain records. The default is 1000 offsets.
func WithMostOffsets(n int64) ExplainOption { return func(e *explainer) { e.most = n } }

// WithExplainTimeout limits the total time for reading. Differences not read by then
// stay unexplained. The default is 15 seconds.
func WithExplainTimeout(d time.Duration) ExplainOption { return func(e *explainer) { e.within = d } }

// Explain reads the offsets between the Flink state's next offset and the committed offset of
// each partition that is slightly [Behind] or [Ahead]. It returns a copy of the comparison with
// [Compared.Between] set. client must connect to the source cluster. Explain fetches 1 MiB at a
// time, and stops at the first record that is visible at the isolation level.
//
// An [*UnexplainedError] lists the partitions that could not be read. Their Between
// stays empty, and they count as if they contained a record.
func (c Comparison) Explain(ctx context.Context, client *kgo.Client, isolation offsetmap.Isolation, opts ...ExplainOption) (Comparison, error) {
	e := &explainer{most: 1000, within: 15 * time.Second}
	for _, o := range opts {
		o(e)
	}
	out := slices.Clone(c)
	var asked []*Compared
	var topics []string
	for i := range out {
		if p := &out[i]; p.By > 0 && p.By <= e.most {
			asked = append(asked, p)
			topics = append(topics, p.Topic)
		}
	}
	if len(asked) == 0 {
		return out, nil
	}
	ctx, cancel := context.WithTimeout(ctx, e.within)
	defer cancel()
	failed := &UnexplainedError{Reasons: map[offsetmap.TopicPartition]error{}}
	var err error
	switch isolation {
	case offsetmap.ReadCommitted:
		e.isolation = kgo.ReadCommitted()
	case offsetmap.ReadUncommitted:
		e.isolation = kgo.ReadUncommitted()
	default:
		err = fmt.Errorf("isolation level %q is neither %s nor %s", isolation, offsetmap.ReadCommitted, offsetmap.ReadUncommitted)
	}
	if err == nil {
		e.fetcher = kafkaread.NewFetcher(client)
		e.fetcher.Prepare(ctx, slices.Compact(topics)...)
	}
	errs := make([]error, len(asked))
	parallel.Each(len(asked), explainReaders, func(i int) {
		if errs[i] = cmp.Or(err, ctx.Err()); errs[i] == nil {
			asked[i].Between, errs[i] = e.explain(ctx, asked[i])
		}
	})
	for i, err := range errs {
		if err != nil {
			failed.Reasons[asked[i].TopicPartition] = err
		}
	}
	if len(failed.Reasons) > 0 {
		return out, failed
	}
	return out, nil
}

// An UnexplainedError lists the partitions that [Comparison.Explain] could not read,
// with the reasons.
type UnexplainedError struct {
	Reasons map[offsetmap.TopicPartition]error
}

// Error names the first partitions, and counts the rest.
func (e *UnexplainedError) Error() string {
	const most = 3
	var first []string
	for _, tp := range collect.KeysInOrder(e.Reasons)[:min(most, len(e.Reasons))] {
		first = append(first, fmt.Sprintf("%s: %v", tp, e.Reasons[tp]))
	}
	text := "could not read the records between the Flink state's next offset and the group's committed offset: " + strings.Join(first, "; ")
	if n := len(e.Reasons) - most; n > 0 {
		text += "; and " + english.Count(n, "more partition")
	}
	return text
}

// Unwrap returns the reasons.
func (e *UnexplainedError) Unwrap() []error { return slices.Collect(maps.Values(e.Reasons)) }

// WithBetween returns a copy of the comparison that reuses the [Compared.Between]
// values of earlier, for partitions whose offsets are the same.
func (c Comparison) WithBetween(earlier Comparison) Comparison {
	known := make(map[Compared]Between, len(earlier))
	for _, p := range earlier {
		between := p.Between
		p.Between = ""
		known[p] = between
	}
	out := slices.Clone(c)
	for i, p := range out {
		out[i].Between = cmp.Or(p.Between, known[p])
	}
	return out
}

type explainer struct {
	fetcher   *kafkaread.Fetcher
	isolation kgo.IsolationLevel
	most      int64
	within    time.Duration
}

// fetchBytes limits one fetch. A fetch still returns at least one batch, of any size.
const fetchBytes = 1 << 20

// explainReaders is how many partitions are read at once. Their fetches share requests.
const explainReaders = 32

// explain reads the offsets between C and the committed offset, up to the first visible
// record.
func (e *explainer) explain(ctx context.Context, p *Compared) (Between, error) {
	next, _ := p.Next.Value()
	committed, _ := p.Committed.Value()
	from, goal := min(next, committed), max(next, committed)
	var hidden, aborted int64
	var shown bool
	_, err := e.fetcher.Read(ctx, p.TopicPartition, from, goal, kafkaread.Reading{
		Isolation: e.isolation, Bytes: fetchBytes, Skipped: func(int64) { hidden++ }, Aborted: func(kafkaread.Producer) { aborted++ },
	}, func(*kgo.Record) bool {
		shown = true
		return false
	})
	switch {
	case err != nil:
		return "", err
	case shown:
		return BetweenRecords, nil
	case hidden < goal-from:
		return BetweenGaps, nil
	case aborted > 0:
		return BetweenAborted, nil
	default:
		return BetweenMarkers, nil
	}
}
