package compare

import "fmt"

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

// The kinds of findings.
const (
	// FindingNotCopied means that the topic is selected, but the connector does not copy it.
	FindingNotCopied FindingKind = "not-copied"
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
