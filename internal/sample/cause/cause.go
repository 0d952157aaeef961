// Package cause finds out from a sample of records why a copy differs from its source.
//
// A [Finder] reads short ranges of both topics around the places where a comparison found
// differences, pairs each source record with its copy in any partition, and reports what the pairs
// have in common. A difference that loses data is a cause only if nearly every pair has it, so one
// damaged record never suggests an option that would hide it.
//
// A cause never decides a verdict. It has no record contents, except the names of headers.
package cause

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// Kind identifies a way in which a copy differs.
type Kind string

// The kinds of causes. Package compare documents each.
const (
	OtherTopic       Kind = "other-topic"
	OtherPartitioner Kind = "other-partitioner"
	DroppedKeys      Kind = "dropped-keys"
	DroppedHeaders   Kind = "dropped-headers"
	AddedHeader      Kind = "added-header"
	LostHeader       Kind = "lost-header"
	ChangedHeader    Kind = "changed-header"
	Base64Headers    Kind = "base64-headers"
	NewTimestamps    Kind = "new-timestamps"
	ReencodedJSON    Kind = "reencoded-json"
	ChangedJSON      Kind = "changed-json"
	AbortedCopied    Kind = "aborted-copied"
	AbortedSkipped   Kind = "aborted-skipped"
	LateStart        Kind = "late-start"
	ShorterRetention Kind = "shorter-retention"
	CompactedTarget  Kind = "compacted-target"
	OlderCopies      Kind = "older-copies"
)

// A Cause is one way in which the copy of a topic differs, with its evidence.
type Cause struct {
	Kind  Kind   `json:"kind"`
	Topic string `json:"topic"`
	// TargetTopic is the topic in which the copies were found.
	TargetTopic string `json:"targetTopic"`
	// Header is the name of an added, lost or changed header.
	Header string `json:"header,omitempty"`
	// Since is a time from which the target seems to have the records of every partition of every
	// topic, and LeftOut counts the source offsets before it. If no such time is safe, NoSince says
	// why. Only the cause of the copy that begins last has these fields.
	Since   time.Time `json:"since,omitzero"`
	LeftOut int64     `json:"leftOut,omitempty"`
	NoSince string    `json:"noSince,omitempty"`
	// Records counts the sampled source records that show the cause, and Sampled those that could
	// have shown it. Both are 0 if the evidence is not a count.
	Records int `json:"records"`
	Sampled int `json:"sampled"`
	// Partition and Offset name one source record that shows the cause. For a late start or a
	// shorter retention, it is the first record of its partition that the target has.
	Partition int32 `json:"partition"`
	Offset    int64 `json:"offset"`
}

// String describes the cause without its topic and evidence, and gives the fix for damage.
func (c Cause) String() string {
	header := escape.Name(c.Header)
	texts := map[Kind]string{
		OtherTopic:       "the copy is in the topic " + c.TargetTopic,
		OtherPartitioner: "the copier uses another partitioner, so the order within a source partition is not kept",
		DroppedKeys:      "the copies have lost their keys",
		DroppedHeaders:   "the copies have lost all their headers",
		AddedHeader:      "the copier adds the header " + header,
		LostHeader:       "the copies have lost the header " + header,
		ChangedHeader:    "the copies have another value in the header " + header,
		Base64Headers: "the copies' header values are damaged by base64 encoding; " +
			"set the connector's header.converter to org.apache.kafka.connect.converters.ByteArrayConverter, and copy the records again",
		NewTimestamps:    "the copies have new timestamps",
		ReencodedJSON:    "the values are equal as JSON, but are written differently",
		ChangedJSON:      "the copier adds or removes JSON members that are null or repeated",
		AbortedCopied:    "the target has records of aborted transactions as ordinary records, because the copier reads with read_uncommitted",
		AbortedSkipped:   "the copier leaves out the records of aborted transactions, because it reads with read_committed",
		LateStart:        "the copy begins later than the source, and the earlier records are not on the target",
		ShorterRetention: "the target lacks the source's first records, and nothing shows that it has deleted their copies",
		CompactedTarget:  "only the target is compacted; to keep every record, give it the source's cleanup.policy, and copy the topic again",
		OlderCopies:      "only the older copies have new timestamps or have lost their keys, so another copier may have written them",
	}
	return cmp.Or(texts[c.Kind], string(c.Kind))
}

// AffectsEveryRecord reports whether the cause keeps further copies from matching too, so that
// waiting for them is useless.
func (c Cause) AffectsEveryRecord() bool {
	return !slices.Contains([]Kind{AbortedCopied, AbortedSkipped, LateStart, ShorterRetention, CompactedTarget, OlderCopies}, c.Kind)
}

// isLate reports whether the target lacks the source's first records.
func (c Cause) isLate() bool { return c.Kind == LateStart || c.Kind == ShorterRetention }

// ofMany is like String, but is the same for all topics whose copies have the same prefix.
func (c Cause) ofMany() string {
	if c.Kind == OtherTopic {
		return "the copy of each TOPIC is in the topic " + strings.TrimSuffix(c.TargetTopic, c.Topic) + "TOPIC"
	}
	return c.String()
}

// Describe returns one line for each distinct cause, with its topics and its evidence.
func Describe(causes []Cause) (lines []string) {
	for rest := slices.Clone(causes); len(rest) > 0; {
		first := rest[0]
		var topics []string
		var records, sampled int
		rest = slices.DeleteFunc(rest, func(c Cause) bool {
			same := c.ofMany() == first.ofMany()
			if same {
				topics = append(topics, c.Topic)
				records += c.Records
				sampled += c.Sampled
				if !c.Since.IsZero() || c.NoSince != "" {
					first = c
				}
			}
			return same
		})
		text := first.String()
		if len(topics) > 1 {
			text = first.ofMany()
		}
		line := english.Few(topics) + ": " + text
		example := fmt.Sprintf("offset %d of %s-%d", first.Offset, first.Topic, first.Partition)
		switch {
		case first.isLate():
			line += fmt.Sprintf(" (the first copied record is at %s)", example)
		case first.Sampled > 0:
			line += fmt.Sprintf(" (%d of %s, such as %s)", records, english.Count(sampled, "sampled record"), example)
		}
		lines = append(lines, line)
	}
	return lines
}
