// Package assess finds out what a running Flink job does to Kafka records, and whether
// MirrorMaker 2 can replace it. It only reads.
//
// Flink's REST API shows the job's operators, source partitions and offsets, but not the
// topics that it writes. [Job] therefore reads the records that the job has read last, looks
// for their values on the target, and compares the copies with the originals. The result
// describes that sample: it cannot show what the job does to records of another kind.
//
// # Evidence
//
//   - The source topics and offsets come from Flink's metrics.
//   - The target topic is the one that holds the source's values. If there is none or more than
//     one, the caller must name it. Up to 500 topics are searched for each source topic, similar
//     names first. Source topics that have copies under their own name share 2,000 searches.
//   - The sample has about 1,000 of the records that the job read last, or about four for each
//     partition if that is more.
//   - Filtering shows as a record without a copy between two records with a copy, as a SQL
//     WHERE, or as an operator that emits fewer records than it receives. Lag and the sink's
//     open transactions do not count.
//   - The isolation level shows in whether aborted source records were copied, if the sample
//     has any.
//   - A second copier shows as two copies of the newest records, if the job's last restart does
//     not explain them, or if another running job reads the topic and may write to Kafka.
//   - Records that are older than the job do not count as lost if the job was started without
//     state, and its metrics show that it has not read them.
//
// Reading ends after one minute for each job, and those shared searches after another 20 seconds.
package assess

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Sentinel errors for [errors.Is].
var (
	// ErrNotRunning means that Flink knows the job, but the job is not RUNNING.
	ErrNotRunning = errors.New("the Flink job is not running")
	// ErrSameCluster means that the source and the target have the same cluster id.
	ErrSameCluster = errors.New("source and target are the same cluster")
)

// A Request names a job and the clusters that it copies between.
type Request struct {
	Flink Flink
	// Job selects the job. A name selects the one job with that name that has not ended.
	Job flinkrest.Job
	// Source and Target configure the Kafka clients. If both are empty, no record is compared,
	// and the verdict is never [Ready].
	Source, Target []kgo.Opt
	// Topics maps source topics to the target topics that the job is known to write. The
	// targets of all other topics are found by their content.
	Topics map[string]string
	// Cluster names the cluster of a DynamicKafkaSource that Source connects to. The partitions
	// of its other clusters are then left out.
	Cluster string
}

// A Result says what a job does, and whether MirrorMaker 2 can replace it.
type Result struct {
	JobID        flinkrest.JobID `json:"jobId"`
	JobName      string          `json:"jobName"`
	FlinkVersion string          `json:"flinkVersion"`
	// Sources is the number of source operators.
	Sources int `json:"sources"`
	// SourceTopics holds the sorted topics of each source that has Kafka metrics, by the id of its vertex.
	SourceTopics map[string][]string `json:"sourceTopics,omitempty"`
	// Parallelism is the highest parallelism of the job's Kafka sources.
	Parallelism int `json:"parallelism"`
	// CheckpointInterval is zero if the job takes no periodic checkpoints.
	CheckpointInterval time.Duration `json:"checkpointIntervalNanos"`
	// SavepointDirectory is the cluster's default. It is empty if there is none. A directory
	// that contains credentials is replaced by [offsetmap.SecretMark].
	SavepointDirectory string `json:"savepointDirectory,omitempty"`
	// Resource is empty unless the Flink Kubernetes Operator runs the job's cluster. It has the form of
	// [flinkrest.Deployment.Resource].
	Resource string `json:"resource,omitempty"`
	// ExactlyOnce means that the sink writes in transactions.
	ExactlyOnce bool `json:"exactlyOnce"`
	// ExactlyOnceUnknown means that neither a metric nor a copied record shows whether it does.
	// Producers have that metric since kafka-clients 3.1.
	ExactlyOnceUnknown bool `json:"exactlyOnceUnknown,omitempty"`
	// Isolation is the isolation level of the job's source. It is empty unless aborted source
	// records have shown it.
	Isolation offsetmap.Isolation `json:"isolation,omitempty"`
	// Operators lists the operators that are named like neither a source nor a sink.
	Operators []Operator `json:"operators,omitempty"`
	// Positions holds the next offsets from Flink's metrics, sorted. They can be 10 seconds
	// old, and must never be used for a cutover. A partition from which the job has read and
	// committed nothing since its start has the marker [offsetmap.Unknown].
	Positions []offsetmap.Position `json:"positions"`
	// Topics is sorted by source topic.
	Topics []Topic `json:"topics"`
	// Backlog is the sum of [Topic.Backlog].
	Backlog int64 `json:"backlog,omitempty"`

	// Verdict is the worst verdict of the Reasons, or [Ready] if there are none.
	Verdict Verdict  `json:"verdict"`
	Reasons []Reason `json:"reasons,omitempty"`
	// Notes says what could not be checked. Notes do not affect the verdict.
	Notes []string `json:"notes,omitempty"`
}

// An Operator is a step between a job's source and its sink.
type Operator struct {
	Name   string `json:"name"`
	Vertex string `json:"vertex"`
	// RecordsIn and RecordsOut count from the job's start. They are zero if Flink has no metrics
	// for the operator, or if the vertex has another operator with the same name.
	RecordsIn  int64 `json:"recordsIn"`
	RecordsOut int64 `json:"recordsOut"`
	// Passive means that Flink adds such an operator to a job that only copies: see
	// [flinkrest.Vertex.BeyondCopying].
	Passive bool `json:"passive,omitempty"`
}

// A Topic says what the job does to the sampled records of one source topic.
type Topic struct {
	// Source is the topic's name. If no broker confirmed it, it is the name in Flink's metrics,
	// which has underscores in place of dots.
	Source string `json:"source"`
	// Target is empty if the target topic was not found.
	Target           string `json:"target,omitempty"`
	SourcePartitions int    `json:"sourcePartitions"`
	TargetPartitions int    `json:"targetPartitions"`
	// Candidates lists the topics that the search for copies has found, and that may therefore be the target.
	Candidates []string `json:"candidates,omitempty"`
	// Compared is the number of source records whose copy was found and compared.
	Compared int `json:"compared"`
	// LargestRecord holds the size in bytes of the largest sampled source record, for each value of a
	// producer's compression.type, including "none". It is nil if no record has more than 16 KiB.
	LargestRecord map[string]int `json:"largestRecord,omitempty"`
	// Compression is the codec of the job's copies on the target. It is empty if they are not compressed.
	Compression string `json:"compression,omitempty"`
	// Backlog is the number of offsets that the job has yet to read. Flink's metrics can be 10
	// seconds old, so it can include what the job has read in that time.
	Backlog int64 `json:"backlog,omitempty"`
	// Unread lists the partitions that have records, but no offset in Flink's metrics.
	Unread []int32 `json:"unread,omitempty"`
	// UnreadBelow holds, by partition, the offset of the first record that is not older than the job. It has
	// only partitions whose older records the job has not read so far. It is nil for a job that was restored from state.
	UnreadBelow map[int32]int64 `json:"unreadBelow,omitempty"`
	// Transactional means that a sampled source record was written in a transaction, or that a transaction
	// is open on the source topic. The job's isolation level then decides which records it copies.
	Transactional bool `json:"transactional,omitempty"`

	// Exact means that records were compared, and that none of the fields from DropsKeys to
	// Transforms is set. A renamed topic can be exact.
	Exact   bool `json:"exact"`
	Renames bool `json:"renames"`
	// DropsKeys, DropsHeaders and DropsTimestamps mean that the copies have none or other ones.
	DropsKeys       bool `json:"dropsKeys"`
	DropsHeaders    bool `json:"dropsHeaders"`
	DropsTimestamps bool `json:"dropsTimestamps"`
	// CreatesKeys means that only the copies have keys, and ReplacesKeys that they have other keys. Both imply DropsKeys.
	CreatesKeys  bool `json:"createsKeys,omitempty"`
	ReplacesKeys bool `json:"replacesKeys,omitempty"`
	// DropsTombstones means that records with a null value are not copied.
	DropsTombstones   bool `json:"dropsTombstones"`
	ChangesPartitions bool `json:"changesPartitions"`
	// MovesKeys means that copies have a key, and are not in the partition that MirrorMaker 2
	// will write that key to.
	MovesKeys bool `json:"movesKeys"`
	// MovedKeys counts the copies that have their original's key, but another partition. A few do not set MovesKeys.
	MovedKeys int `json:"movedKeys,omitempty"`
	// Reencodes means that values have other bytes, but are equal as JSON.
	Reencodes bool `json:"reencodes"`
	// Filters means that source records have no copy, although earlier and later ones do.
	Filters bool `json:"filters"`
	// Transforms means that the target has other values in place of the source's.
	Transforms bool `json:"transforms"`

	// OnOtherCluster means that the job's offsets do not fit the given source.
	//
	// Deprecated: It only joins the packages of this module. Use [Result.Reasons].
	OnOtherCluster bool `json:"-"`
	// CopiedOnce means that the job has read records of the topic since its start, and that no sampled record is on the target twice.
	//
	// Deprecated: It only joins the packages of this module. Use [Result.Reasons].
	CopiedOnce bool `json:"-"`
	// Foreign is the number of recent target records that another producer wrote. It is zero
	// whenever the job could have written them, so zero does not rule out another producer.
	Foreign int64 `json:"foreign"`
	// Changes lists the changes that consumers of the target will see under MirrorMaker 2. Init of package
	// workspace completes them with the workers' guarantee and the consumer groups, as a draft does.
	Changes []string `json:"changes,omitempty"`
	// Findings has the same changes, each with its check and its severity.
	Findings []offsetmap.Finding `json:"-"`
}

// Job assesses a running job. It usually takes a few seconds. It waits up to 12 seconds for the
// metrics of a job that has just started, and reads records for at most 80 seconds.
//
// An error means that Flink or a cluster could not be asked, or is [ErrNotRunning],
// [ErrSameCluster], [flinkrest.ErrJobNotFound] or [flinkrest.ErrAmbiguous]. A topic that could
// not be read or compared is a [Reason] in the result.
func Job(ctx context.Context, req Request) (*Result, error) {
	switch {
	case req.Flink == nil:
		return nil, errors.New("assess: Request.Flink is nil")
	case (len(req.Source) == 0) != (len(req.Target) == 0):
		return nil, errors.New("assess: set both Request.Source and Request.Target, or neither")
	}
	if err := req.Job.Check(); err != nil {
		return nil, err
	}
	r := &Result{Verdict: Ready, Positions: []offsetmap.Position{}, Topics: []Topic{}}
	job, err := r.readJob(ctx, req)
	if err != nil {
		return nil, err
	}
	switch {
	case len(r.Positions) == 0:
	case len(req.Source) == 0:
		for topic, positions := range collect.InOrder(r.positionsByTopic()) {
			r.Topics = append(r.Topics, Topic{Source: topic, SourcePartitions: len(positions)})
		}
		r.decide("", "Assess the job with the brokers of the source and the target.",
			"No records were compared, because no brokers were given. The target topics are unknown.")
	default:
		if err := r.compareTopics(ctx, req, job); err != nil {
			return nil, fmt.Errorf("assess job %q: %w", r.JobName, err)
		}
	}
	r.judgeJob(job)
	return r, nil
}
