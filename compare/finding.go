package compare

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Finding is something about a whole topic that matters after a failover, and that the counts of
// its records do not show.
type Finding struct {
	Kind  FindingKind `json:"kind"`
	Topic string      `json:"topic"` // the source topic
	// Text describes the finding. It does not name the topic, so equal causes have equal texts.
	Text string `json:"text"`
	// Blocks is true if the finding keeps the outcome from being [Proven]. Otherwise it is a warning.
	Blocks bool `json:"blocks,omitempty"`
}

// A FindingKind identifies the kind of a [Finding]. Later versions may add kinds.
type FindingKind string

// The kinds of findings. A setting that differs does not block, because the comparison of the records
// shows whether it has cost any.
const (
	// FindingNotCopied means that the topic is selected, but the connector does not copy it, or the
	// target lacks it. It blocks, unless the target only lacks a topic that has never had a record.
	FindingNotCopied FindingKind = "not-copied"
	// FindingNothingCopied means that the target lacks the last records of the topic, and that no topic of the
	// target has received a record during [Options.Wait]. It blocks.
	FindingNothingCopied FindingKind = "nothing-copied"
	// FindingAbortedCopied means that records of aborted transactions are ordinary records on the target.
	FindingAbortedCopied FindingKind = "aborted-copied"
	// FindingPartitions means that the copy has another number of partitions.
	FindingPartitions FindingKind = "partition-count"
	// FindingCleanupPolicy means that the copy has another cleanup.policy.
	FindingCleanupPolicy FindingKind = "cleanup-policy"
	// FindingShorterRetention means that the target deletes records sooner than the source.
	FindingShorterRetention FindingKind = "shorter-retention"
	// FindingMessageSize means that the copy has a lower max.message.bytes.
	FindingMessageSize FindingKind = "message-size"
)

// find adds a finding to the report.
func (r *round) find(kind FindingKind, topic string, blocks bool, format string, args ...any) {
	r.report.Findings = append(r.report.Findings, Finding{kind, topic, fmt.Sprintf(format, args...), blocks})
}

// findNotCopied names the selected topics that the connector does not copy. Such a topic belongs to
// the shard of its first partition.
func (r *round) findNotCopied() {
	for topic, reason := range collect.InOrder(r.notCopied) {
		if r.Topics[topic] == "" && r.selects(offsetmap.TopicPartition{Topic: topic}) {
			r.find(FindingNotCopied, topic, true, "not copied by the connector: %s", reason)
		}
	}
}

// findDifferences names what a topic's clients would find changed after a failover.
func (r *round) findDifferences(partitions []*Partition) {
	topic, copied := partitions[0].Topic, partitions[0].TargetTopic
	if r.target.Topics[copied].Missing() {
		hasRecords := slices.ContainsFunc(partitions, func(p *Partition) bool { return p.Outcome != Empty })
		r.find(FindingNotCopied, topic, hasRecords, "the target has no topic for the copy")
		return
	}
	if had, has := len(r.source.Topics[topic].Partitions), len(r.target.Topics[copied].Partitions); had != has {
		format := "the partition count is %d on the source and %d on the target, so keys go to other partitions after a failover"
		if has > had && r.Ignore&IgnorePartition == 0 {
			format += "; any records in the further partitions were not compared"
		}
		r.find(FindingPartitions, topic, false, format, had, has)
	}
	if r.source.undescribed[topic] != nil || r.target.undescribed[copied] != nil {
		return
	}
	source, target := r.source.engine.Topics[topic], r.target.engine.Topics[copied]
	if had, has := cleanupPolicy(source), cleanupPolicy(target); had != has {
		if !source.Deletes && target.Retention > 0 {
			has += fmt.Sprintf(" with retention.ms=%d", target.Retention.Milliseconds())
		}
		r.find(FindingCleanupPolicy, topic, false, "cleanup.policy is %s on the source and %s on the target", had, has)
	}
	findShorter := func(setting string, had, has int64) {
		if isShorter := had == 0 || has < had; source.Deletes && has > 0 && isShorter {
			r.find(FindingShorterRetention, topic, false,
				"%s is %d on the source and %d on the target, which deletes records sooner; raise it on the target", setting, cmp.Or(had, -1), has)
		}
	}
	findShorter("retention.ms", source.Retention.Milliseconds(), target.Retention.Milliseconds())
	findShorter("retention.bytes", source.RetentionBytes, target.RetentionBytes)
	if had, has := source.MaxMessageBytes, target.MaxMessageBytes; 0 < has && has < had {
		r.find(FindingMessageSize, topic, false, "max.message.bytes is %d on the source and %d on the target, which refuses larger batches", had, has)
	}
}

func cleanupPolicy(t proof.Topic) string {
	switch {
	case t.Compacted && t.Deletes:
		return "compact,delete"
	case t.Compacted:
		return "compact"
	case t.Deletes:
		return "delete"
	}
	return "empty"
}

// copiedByConnector reports whether a connector copies every record of a source topic to the topic
// that it is compared with.
func (o *Options) copiedByConnector(topic string) bool {
	if o.flow == nil || o.writesElsewhere {
		return false
	}
	copied, _ := o.flow.Copies(topic)
	target, _ := o.flow.TargetTopic(topic)
	return copied && target == o.Topics[topic] && o.flow.Transforms() == ""
}
