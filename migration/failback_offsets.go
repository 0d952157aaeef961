package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A DeliveredPartition says how far MirrorMaker 2 copied a partition after its Connect
// offset. Connect commits that offset only every offset.flush.interval.ms, so a killed
// worker may have copied more. The values come from comparing the end of the target with
// the source.
type DeliveredPartition struct {
	offsetmap.TopicPartition
	// Next is C'. The target certainly has every record before Next. It is never below the
	// Next of the partition's [offsetmap.Reverse].
	Next offsetmap.NextOffset `json:"next"`
	// Beyond counts the records from Next onward that were found on the target. Flink will
	// duplicate them.
	Beyond int64 `json:"beyond"`
	// Doubt says why there may be more duplicates. It is empty if Beyond is exact.
	Doubt string `json:"doubt"`
	// TargetEnd is the target end offset at the time of the comparison.
	TargetEnd offsetmap.NextOffset `json:"targetEnd"`
}

// TailBounds limits how much is read to find how far MirrorMaker 2 has copied. Reaching a
// limit is reported in [DeliveredPartition.Doubt].
type TailBounds struct {
	// Records and Bytes limit the reads of each partition, on both clusters together. By
	// default, 1,000,000 and 256 MiB.
	Records, Bytes int64
	// Within is the timeout. By default, 200 ms for each partition, and at least five minutes.
	Within time.Duration
}

func (b TailBounds) check() error {
	if b.Records < 0 || b.Bytes < 0 || b.Within < 0 {
		return fmt.Errorf("tail limits must not be negative: %d records, %d bytes, %s", b.Records, b.Bytes, b.Within)
	}
	return nil
}

// readDelivered compares the stable end of the target with the source, from each C' onward.
// Errors are reported as doubts, because they must not block a rollback.
func (m *Migration) readDelivered(
	ctx context.Context, plan *offsetmap.Plan, rows []offsetmap.Reverse, seen engine.Observed, r statetopic.Record, bounds TailBounds,
) []DeliveredPartition {
	measured := valueOf(seen.Measured)
	begin, ends := copyStarts(plan, seen, r)
	options := proof.DeliveredOptions{
		Source:     m.source.readAt(plan.Body.Isolation),
		Target:     m.target.readAt(offsetmap.ReadCommitted),
		ReadLimits: proof.ReadLimits(bounds),
	}
	out := make([]DeliveredPartition, 0, len(rows))
	if len(rows) == 0 {
		return out
	}
	for _, row := range rows {
		p := proof.Stopped{
			Source: row.TopicPartition, Target: partitionOf(measured[row.TopicPartition].TargetTopic, row.Partition),
			Begin: begin[row.TopicPartition], TargetBegin: ends[row.TopicPartition],
			Next: row.Next, TargetEnd: measured[row.TopicPartition].TargetEnd,
		}
		if row.Added {
			p.Begin, p.TargetBegin = firstOffset, firstOffset
		}
		options.Partitions = append(options.Partitions, p)
		out = append(out, DeliveredPartition{TopicPartition: row.TopicPartition, Next: row.Next, TargetEnd: p.TargetEnd})
	}
	found, err := proof.Delivered(ctx, options)
	for i := range out { // both are sorted
		if err != nil {
			out[i].Doubt = err.Error()
		} else {
			out[i].Next, out[i].Beyond, out[i].Doubt = found[i].Next, found[i].Beyond, found[i].Doubt
		}
	}
	return out
}

// checkOffsetsCurrent compares the rollback offsets with the current state: M of every partition, and
// how far the target shows that MirrorMaker 2 copied after M.
func (f *failback) checkOffsetsCurrent(ctx context.Context, rows []offsetmap.Reverse, record statetopic.Record) []offsetmap.Finding {
	b := f.offsets
	// A topic that was created since the rollback changes nothing unless it was copied.
	known := map[string]bool{}
	for _, p := range b.Partitions {
		known[p.Topic] = true
	}
	rows = collect.Without(rows, func(r offsetmap.Reverse) bool { return r.Added && !known[r.Topic] && r.Stored.IsNone() })
	out := b.compareWith(rows)
	if len(out) > 0 || b.Delivered == nil {
		return out
	}
	measured := valueOf(f.seen.Measured)
	var claimed []offsetmap.Reverse
	for i, had := range b.Delivered { // check and compareWith have verified that these match rows
		if end := measured[had.TopicPartition].TargetEnd; had.TargetEnd != end && !engine.MayMove(f.plan, had.String()) {
			out = append(out, offsetsChangedFinding(had.String(), "the target end offset was %s and is now %s: a producer is writing to the target", had.TargetEnd, end))
		}
		if had.Next != rows[i].Next {
			claimed = append(claimed, rows[i])
		}
	}
	// Read without limits, to cover whatever the rollback read.
	for _, now := range f.m.readDelivered(ctx, f.plan, claimed, f.seen, record, TailBounds{Records: math.MaxInt64, Bytes: math.MaxInt64, Within: math.MaxInt64}) {
		switch had := b.Next(now.TopicPartition); {
		case had.Compare(now.Next) > 0 && now.Doubt != "":
			out = append(out, offsetsChangedFinding(now.String(),
				"the rollback offsets say that the target has all records before %s, but that cannot be confirmed now: %s", had, now.Doubt))
		case had.Compare(now.Next) > 0:
			out = append(out, offsetsChangedFinding(now.String(),
				"the rollback offsets say that the target has all records before %s, but only those before %s are confirmed", had, now.Next))
		}
	}
	return out
}

// checkDelivered checks that Delivered is consistent with Partitions.
func (b *FailbackOffsets) checkDelivered() error {
	if b.Delivered == nil {
		return nil
	}
	if len(b.Delivered) != len(b.Partitions) {
		return fmt.Errorf("delivered: %d partitions of %d", len(b.Delivered), len(b.Partitions))
	}
	for i, d := range b.Delivered {
		p := b.Partitions[i]
		switch {
		case d.TopicPartition != p.TopicPartition:
			return fmt.Errorf("delivered[%d]: got partition %s, want %s", i, d.TopicPartition, p.TopicPartition)
		case d.Next.IsNone() || d.Next.Compare(p.Next) < 0:
			return fmt.Errorf("delivered[%d]: %s: next %s is below the partition's next, %s", i, d.TopicPartition, d.Next, p.Next)
		case d.Beyond < 0:
			return fmt.Errorf("delivered[%d]: %s: beyond is negative: %d", i, d.TopicPartition, d.Beyond)
		}
	}
	return nil
}

// Next returns the rollback offset, at which Flink resumes a partition. It is above the
// Connect offset + 1 if more records were found on the target. For an unknown partition,
// Next returns the zero value. If the job has several connectors, use [FailbackOffsets.Positions] instead.
func (b *FailbackOffsets) Next(tp offsetmap.TopicPartition) offsetmap.NextOffset {
	i, found := slices.BinarySearchFunc(b.Partitions, tp, func(r offsetmap.Reverse, tp offsetmap.TopicPartition) int { return r.Compare(tp) })
	switch {
	case !found:
		return offsetmap.NextOffset{}
	case b.Delivered != nil:
		return b.Delivered[i].Next
	default:
		return b.Partitions[i].Next
	}
}

// Repeated counts the records from the rollback offsets onward that were found on the
// target, which Flink will duplicate. It also returns each reason why there may be more.
// With no doubts, the count is exact.
func (b *FailbackOffsets) Repeated() (records int64, doubts []string) {
	if b.Delivered == nil {
		return 0, []string{"the end of the target was not compared: records copied after Connect's last offset flush may be duplicated"}
	}
	for _, d := range b.Delivered {
		records += d.Beyond
		if d.Doubt != "" {
			doubts = append(doubts, d.TopicPartition.String()+": "+d.Doubt)
		}
	}
	if b.ResumeAt != nil {
		doubts = append(doubts, "the job has several connectors, and repeats what one has copied beyond another")
	}
	return records, doubts
}

// flinkOffsets returns the offsets to give to Flink. It returns none if b is nil.
func (b *FailbackOffsets) flinkOffsets() (out []StartingOffset) {
	if b == nil {
		return nil
	}
	for _, p := range b.Partitions {
		out = append(out, StartingOffset{p.TopicPartition, b.Next(p.TopicPartition)})
	}
	out = append(out, b.ResumeAt...)
	for _, sibling := range b.Siblings {
		out = append(out, sibling.flinkOffsets()...)
	}
	slices.SortFunc(out, func(x, y StartingOffset) int { return cmp.Or(x.Compare(y.TopicPartition), x.Next.Compare(y.Next)) })
	return slices.CompactFunc(out, func(x, y StartingOffset) bool { return x.TopicPartition == y.TopicPartition })
}

// firstOffset is the start offset of a log from which nothing was ever deleted.
var firstOffset, _ = offsetmap.Next(0)

// BoundaryKind is the kind of a [FailbackOffsets] file.
const BoundaryKind = "Boundary"

// FailbackOffsets holds the rollback offsets, at which Flink resumes after MirrorMaker 2 has
// run. For each partition it has the rollback offset (the Connect offset + 1), and how
// far the target is complete after that. It is stored as a separate file, so that Flink
// can be resumed without this package. Files, check IDs and some method names call it
// the "boundary".
type FailbackOffsets struct {
	APIVersion string         `json:"apiVersion"`
	Kind       string         `json:"kind"`
	CreatedAt  offsetmap.Time `json:"createdAt"`
	Plan       string         `json:"plan"` // digest
	SourceID   string         `json:"sourceClusterId"`
	Connector  string         `json:"connector"`
	// ResumeAt is set if the job has several connectors. It has the lowest offsets of all of them, sorted. Flink
	// must then resume there, because Partitions and Delivered describe only this connector.
	ResumeAt   []StartingOffset    `json:"resumeAt,omitempty"`
	Partitions []offsetmap.Reverse `json:"partitions"` // sorted
	// Delivered has the same partitions. It is nil if the target was not read.
	Delivered []DeliveredPartition `json:"delivered,omitempty"`
	// Siblings holds the rollback offsets of the job's other connectors, which must be stopped too. Flink
	// then resumes each partition of any of them at the lowest of the offsets. They are not stored.
	Siblings []*FailbackOffsets `json:"-"`
}

// Encode returns the offsets as JSON, in the format that [ReadFailbackOffsets] reads.
func (b *FailbackOffsets) Encode() ([]byte, error) { return jsonfile.Encode(b) }

// ReadFailbackOffsets reads a [FailbackOffsets] file. It returns an error for a wrong version
// or kind, for missing, repeated or unknown fields, and unless the partitions are sorted,
// unique and each have a rollback offset. The file has no digest: each failback method
// compares its contents with the clusters.
func ReadFailbackOffsets(path string) (*FailbackOffsets, error) {
	return readDocument(path, BoundaryKind, DecodeFailbackOffsets)
}

// DecodeFailbackOffsets is [ReadFailbackOffsets] for the content of a file.
func DecodeFailbackOffsets(raw []byte) (*FailbackOffsets, error) {
	return decoderOf(BoundaryKind, (*FailbackOffsets).check)(raw)
}

func (b *FailbackOffsets) check() error {
	if b.APIVersion != offsetmap.APIVersion || b.Kind != BoundaryKind {
		return fmt.Errorf("apiVersion %q, kind %q: want %q and %q", b.APIVersion, b.Kind, offsetmap.APIVersion, BoundaryKind)
	}
	if len(b.Partitions) == 0 {
		return errors.New("partitions: the list is empty")
	}
	for i, p := range b.Partitions {
		switch {
		case p.Next.IsNone():
			return fmt.Errorf("partitions[%d]: %s has no next", i, p.TopicPartition)
		case i > 0 && b.Partitions[i-1].Compare(p.TopicPartition) >= 0:
			return fmt.Errorf("partitions[%d]: %s is listed after %s: partitions must be sorted and unique", i, p.TopicPartition, b.Partitions[i-1].TopicPartition)
		}
	}
	for i, p := range b.ResumeAt {
		if p.Next.IsNone() {
			return fmt.Errorf("resumeAt[%d]: %s has no next", i, p.TopicPartition)
		}
	}
	return b.checkDelivered()
}

// partitionsPerClass limits the partitions in one Java class. A method has at most 64 KiB of
// code, and a class at most 65,535 constants (The Java Virtual Machine Specification,
// 4.7.3 and 4.1).
const partitionsPerClass = 1000

// OffsetsInitializer writes the Java class FlinkMM2Boundary. Its offsets() method returns an
// OffsetsInitializer that starts a KafkaSource at the rollback offset in every
// partition. The initializer uses OffsetResetStrategy.NONE, so an expired offset fails
// the job instead of resetting to the earliest record.
//
// A job that restores state ignores its initializer.
func (b *FailbackOffsets) OffsetsInitializer(w io.Writer) error {
	const imports = `import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.kafka.clients.consumer.OffsetResetStrategy;
import org.apache.kafka.common.TopicPartition;`
	return b.java(w, imports, "TopicPartition", `    public static OffsetsInitializer offsets() {
        return OffsetsInitializer.offsets(next(), OffsetResetStrategy.NONE);
    }

`)
}

// LegacyOffsets writes the Java class FlinkMM2Boundary. Its next() method returns the
// rollback offset of every partition, as the map for
// FlinkKafkaConsumer.setStartFromSpecificOffsets. Also set auto.offset.reset=none on the
// consumer, or an expired offset resets to the latest record.
func (b *FailbackOffsets) LegacyOffsets(w io.Writer) error {
	return b.java(w, "import org.apache.flink.streaming.connectors.kafka.internals.KafkaTopicPartition;", "KafkaTopicPartition", "")
}

// SpecificOffsets returns the value of Flink SQL's scan.startup.specific-offsets for a topic,
// such as "partition:0,offset:42;partition:1,offset:300". A table with specific offsets can
// read only one topic. SpecificOffsets returns an error if b does not have the topic.
func (b *FailbackOffsets) SpecificOffsets(topic string) (string, error) {
	var out []string
	for _, p := range b.flinkOffsets() {
		if p.Topic == topic {
			out = append(out, fmt.Sprintf("partition:%d,offset:%s", p.Partition, p.Next))
		}
	}
	if len(out) == 0 {
		return "", fmt.Errorf("the rollback offsets have no topic %q; their topics are %s", topic, strings.Join(b.Topics(), ", "))
	}
	return strings.Join(out, ";"), nil
}

// TableOptions returns the options that make a Flink SQL table read one topic from the
// rollback offsets onward. Add them to the table's WITH clause, with the connection and
// format options. TableOptions returns an error if b does not have the topic.
func (b *FailbackOffsets) TableOptions(topic string) (string, error) {
	offsets, err := b.SpecificOffsets(topic)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("'topic' = '%s',\n'scan.startup.mode' = 'specific-offsets',\n'scan.startup.specific-offsets' = '%s'\n", topic, offsets), nil
}

// Topics returns the topics of the rollback offsets, sorted.
func (b *FailbackOffsets) Topics() []string {
	return distinct(b.flinkOffsets(), func(p StartingOffset) string { return p.Topic })
}

// java writes the class FlinkMM2Boundary. key is the Java class of a partition, and method is a further method, or "".
func (b *FailbackOffsets) java(w io.Writer, imports, key, method string) (err error) {
	defer addPrefix(&err, "boundary")
	if err := b.check(); err != nil {
		return err
	}
	var calls, parts strings.Builder
	for i, chunk := range slices.Collect(slices.Chunk(b.flinkOffsets(), partitionsPerClass)) {
		fmt.Fprintf(&calls, "        Part%d.put(next);\n", i)
		fmt.Fprintf(&parts, "\n    private static final class Part%d {\n        static void put(Map<%s, Long> next) {\n", i, key)
		for _, p := range chunk {
			if err := p.Validate(); err != nil { // the name becomes a Java string literal
				return err
			}
			fmt.Fprintf(&parts, "            next.put(new %s(\"%s\", %d), %sL);\n", key, p.Topic, p.Partition, p.Next)
		}
		parts.WriteString("        }\n    }\n")
	}
	_, err = fmt.Fprintf(w, `import java.util.HashMap;
import java.util.Map;
%s

/**
 * The offsets at which Flink resumes after MirrorMaker 2: the next record to read in each partition.
 * Source cluster %s, plan %s.
 */
public final class FlinkMM2Boundary {
    private FlinkMM2Boundary() {}

%s    public static Map<%s, Long> next() {
        Map<%[5]s, Long> next = new HashMap<>();
%s        return next;
    }
%s}
`, imports, javaCommentText(b.SourceID), javaCommentText(b.Plan), method, key, &calls, &parts)
	return err
}

// javaCommentText replaces the characters that could end a Java comment or start a Java escape.
func javaCommentText(s string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' || r == '*' || r == '\\' {
			return '?'
		}
		return r
	}, s)
}
