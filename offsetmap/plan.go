package offsetmap

import (
	"fmt"
	"strings"
	"time"
)

// APIVersion and PlanKind identify a plan file. [ReadPlan] rejects any other values.
const (
	APIVersion = "flinkmm2/v1"
	PlanKind   = "Plan"
)

// DefaultLifetime is how long a plan can be applied and started by default. Retention may
// shorten it.
const DefaultLifetime = 24 * time.Hour

// A Plan records, for each partition, the position that was found and the offset that will
// be written. [Seal] makes a plan and [ReadPlan] reads one. A plan must not be changed,
// because its digest covers the whole body.
type Plan struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Digest     string `json:"digest"` // "sha256:" and 64 hex digits, over the canonical body
	Body       Body   `json:"body"`
}

// Body is the content of a [Plan], which its digest covers.
type Body struct {
	Tool      Tool       `json:"tool"`
	CreatedAt Time       `json:"createdAt"`
	ExpiresAt Time       `json:"expiresAt"` // limits apply and start, but not watch and rollback
	Source    Cluster    `json:"source"`
	Target    Cluster    `json:"target"`
	Connector Connector  `json:"connector"`
	Worker    Worker     `json:"worker"`
	Savepoint *Savepoint `json:"savepoint"` // null when planned only from a group, or from a predecessor
	Group     *Group     `json:"group"`     // null when no group was named
	// FoundGroup is the only group that could be the job's, if none was named. [Row.Group]
	// then has its offsets. It may be another reader's, so no check depends on it.
	FoundGroup   *Group       `json:"foundGroup,omitempty"`
	Isolation    Isolation    `json:"isolation"` // the old job's
	Attestations Attestations `json:"attestations"`
	Acceptances  []Acceptance `json:"acceptances"`
	Findings     []Finding    `json:"findings"` // warnings and waived findings; never a blocking one
	// Earlier lists the earlier plans of the same connector. Connect also stores offsets for
	// their partitions.
	Earlier []EarlierPlan `json:"earlier"`
	Rows    []Row         `json:"rows"` // sorted by topic, then partition
	// Predecessor is the replicator that the positions come from, if it is not Flink. Other
	// plans omit the field, so their digests stay compatible with older versions.
	Predecessor *Predecessor `json:"predecessor,omitempty"`
}

// Tool names the program that made the plan.
type Tool struct {
	Name    string `json:"name"`
	Version string `json:"version"`
}

// Cluster identifies a Kafka cluster by the id in its metadata. Addresses are not used,
// because they can be redirected.
type Cluster struct {
	ID string `json:"id"`
}

// Connector names the MirrorSourceConnector whose offsets are written.
type Connector struct {
	Name        string `json:"name"`         // the namespace of the stored offsets
	SourceAlias string `json:"sourceAlias"`  // source.cluster.alias, "cluster" in the stored partitions
	Config      string `json:"configDigest"` // ConfigDigest of the connector's config
	// ActiveTopics are the target topics that the connector had written when the
	// plan was made (KIP-558), sorted; null when the worker does not track them.
	ActiveTopics []string `json:"activeTopics"`
}

// Worker is what the Connect worker reported about itself.
type Worker struct {
	Version       string `json:"version"`
	Commit        string `json:"commit"`
	ClusterID     string `json:"clusterId"`     // the cluster of its bootstrap.servers
	PluginVersion string `json:"pluginVersion"` // of MirrorSourceConnector; may differ from Version
	// ProducerClusterID is the cluster that the data producer reaches: the
	// worker's own, or that of producer.override.bootstrap.servers.
	ProducerClusterID string `json:"producerClusterId"`
}

// Savepoint names the Flink state that the positions come from.
type Savepoint struct {
	Location        string `json:"location"`
	MetadataVersion int    `json:"metadataVersion"`
	CheckpointID    int64  `json:"checkpointId"`
	OperatorID      string `json:"operatorId"` // several are separated by commas
	UID             string `json:"uid"`        // empty before metadata version 5, and for several operators
	Files           []File `json:"files"`
}

// Operators returns the ids of the sources that the positions come from.
func (s *Savepoint) Operators() []string { return strings.Split(s.OperatorID, ",") }

// File is one file that was read: `_metadata` and each state file opened.
type File struct {
	Name   string `json:"name"`
	SHA256 string `json:"sha256"` // 64 lower-case hex digits
}

// Group names the consumer group of the old job.
type Group struct {
	ID string `json:"id"`
}

// Time is a time in UTC with whole seconds, so that each time has one JSON form (RFC 3339).
type Time struct{ time.Time }

// At converts t to UTC and truncates it to whole seconds.
func At(t time.Time) Time { return Time{t.UTC().Truncate(time.Second)} }

// String returns RFC 3339 in UTC with whole seconds.
func (t Time) String() string { return t.UTC().Format(time.RFC3339) }

// MarshalText writes what String returns.
func (t Time) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// MarshalJSON writes the text as a string.
func (t Time) MarshalJSON() ([]byte, error) { return []byte(`"` + t.String() + `"`), nil }

// UnmarshalJSON reads what MarshalJSON writes, and nothing else: no other zone
// and no fraction of a second.
func (t *Time) UnmarshalJSON(b []byte) error {
	parsed, err := time.Parse(`"`+time.RFC3339+`"`, string(b))
	if err != nil || parsed.UTC().Format(`"`+time.RFC3339+`"`) != string(b) {
		return fmt.Errorf("%s is not a time in UTC with whole seconds, such as %q", b, "2026-01-31T12:00:00Z")
	}
	*t = Time{parsed.UTC()}
	return nil
}
