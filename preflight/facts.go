package preflight

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
)

// Facts is the live state of the clusters, the connector and Flink at one moment.
type Facts struct {
	At     time.Time
	Name   string   // the connector's name
	Topics []string // the source topics of the migration, sorted

	Source offsetmap.Fact[Cluster]
	Target offsetmap.Fact[Cluster]
	// Ranges holds every partition of Topics that the source has. A bound that
	// could not be measured is none.
	Ranges map[offsetmap.TopicPartition]offsetmap.Range
	// Earlier holds every source partition of [Probe.Earlier]. It is absent if there are no
	// earlier topics.
	Earlier offsetmap.Fact[map[offsetmap.TopicPartition]offsetmap.Measured]
	// TargetTails holds every partition of the target topics that exist, under
	// the target's names. A bound that could not be measured is none.
	TargetTails map[offsetmap.TopicPartition]Tail
	// Open lists the open transactions of the partitions in Ranges whose last stable offset
	// is below the end offset. It is absent if there is no such partition.
	Open offsetmap.Fact[[]OpenTransaction]
	// TargetOpen is like Open, for the partitions in TargetTails.
	TargetOpen offsetmap.Fact[[]OpenTransaction]

	// GroupID names the Flink job's consumer group. It is empty if no group is configured.
	GroupID string
	// Group holds the group's committed offsets for Topics. It is absent if the group does
	// not exist or has no offsets for those topics.
	Group offsetmap.Fact[map[offsetmap.TopicPartition]offsetmap.NextOffset]
	GroupFacts

	// FlinkJob identifies the job that was queried.
	FlinkJob flinkrest.Job
	// Flink is what the Flink server reports about the job. It is absent if no server is configured.
	Flink offsetmap.Fact[flinkrest.Evidence]
	// Predecessor is the last reading of [Probe.Predecessor]. It is absent if there is none.
	Predecessor offsetmap.Fact[predecessor.Reading]

	Worker  offsetmap.Fact[connectrest.WorkerInfo]
	Plugins offsetmap.Fact[[]connectrest.PluginInfo]
	// Connector holds the config and the ids of the tasks. Absent: the worker
	// says that it has no connector of that name.
	Connector offsetmap.Fact[connectrest.ConnectorInfo]
	Status    offsetmap.Fact[connectrest.Status]
	// Active lists the topics that the connector has written since they were
	// last reset (KIP-558). Absent: there is no connector, or the worker does not
	// track them.
	Active offsetmap.Fact[[]string]
	// Stored lists the Connect offsets under the connector's name, raw. Absent:
	// there is no connector.
	Stored offsetmap.Fact[[]connectrest.Offset]

	// Resource is the resource through which Strimzi owns the connector. A [Probe] does not read it.
	// It is nil if the migration names none.
	Resource *offsetmap.Fact[ConnectorResource]

	// ProducerReached is the id of the cluster that the data producer writes to.
	ProducerReached offsetmap.Fact[string]
	// SourceReached is the id of the cluster that the connector's consumer reads from.
	SourceReached offsetmap.Fact[string]

	// Surroundings is set by [Probe.Survey]. It is nil after [Probe.Observe].
	Surroundings *Surroundings

	// adminReached is the id of the cluster whose topics the connector lists. It is not read
	// when the source admin client has the consumer's addresses.
	adminReached offsetmap.Fact[string]

	unmeasured, unfinishedStates *kafkaread.UnmeasuredError
	given                        connectrest.Config // see config
	assumed                      bool               // the connector does not exist yet: see assumeConnector
	noGroup                      error              // why Group is absent
	measuredAt                   time.Time          // when the end offsets were read
}

// config returns the connector's config, or the intended config if there is no connector.
// It returns nil if neither is known.
func (f Facts) config() connectrest.Config {
	if info, ok := f.Connector.Get(); ok {
		return info.Config
	}
	if f.Connector.IsAbsent() {
		return f.given
	}
	return nil
}

// settings returns the config of the existing connector. It is empty if the connector is absent or unknown.
func (f Facts) settings() mm2config.Settings {
	return mm2config.Settings{Config: valueOf(f.Connector).Config}
}

// Tail holds the end offsets of one partition, as [offsetmap.NextOffset] values. End is the high
// watermark. Stable is the last stable offset, read after End. If Stable is less than End, an open
// transaction has a record before End.
type Tail = kafkaread.Tail

// PluginVersion returns the version of the MirrorSourceConnector plugin as the worker
// reports it. This version determines the connector's behavior, and may differ from the
// worker's version. If the worker has several versions (KIP-891), the connector's status
// identifies the one in use. The error says why the version is unknown.
func (f Facts) PluginVersion() (string, error) {
	plugins, ok := f.Plugins.Get()
	if !ok {
		return "", f.Plugins.Err()
	}
	var versions []string
	for _, p := range plugins {
		if p.Class == mirrorSource && !slices.Contains(versions, p.Version) {
			versions = append(versions, p.Version)
		}
	}
	status := valueOf(f.Status)
	switch {
	case len(versions) == 0:
		return "", errors.New("the worker does not list the plugin " + mirrorSource)
	case len(versions) == 1:
		return versions[0], nil
	case status.Connector.Version != "":
		return status.Connector.Version, nil
	default:
		return "", fmt.Errorf("the worker has the plugin %s in the versions %q, but does not report which one the connector uses",
			mirrorSource, versions)
	}
}

// MirrorVersion parses [Facts.PluginVersion] as a Kafka version. It returns
// [connectrest.ErrVersion] for a vendor's version that is not a Kafka version.
func (f Facts) MirrorVersion() (connectrest.Version, error) {
	text, err := f.PluginVersion()
	if err != nil {
		return connectrest.Version{}, err
	}
	return connectrest.ParseVersion(text)
}

// measured separates the measured values from the errors for the other partitions.
func measured[T any](m byPartition[T], err error) (byPartition[T], *kafkaread.UnmeasuredError) {
	var unmeasured *kafkaread.UnmeasuredError
	errors.As(err, &unmeasured) // the only error that kafkaread returns with a map
	return m, unmeasured
}

// Cluster holds the metadata of a Kafka cluster and its topics.
type Cluster struct {
	ClusterID string
	Brokers   []int32 // their node ids, sorted
	// Topics holds all topics that the client may describe. It also holds the topics that
	// were requested by name but are missing or unreadable: see [Topic.Err].
	Topics map[string]Topic
	// LeaderEpochs has the leader epoch of each partition, by the name of its topic. An epoch is -1 if the brokers report none.
	LeaderEpochs map[string][]int32
}

// Topic is one topic of a Cluster.
type Topic struct {
	Name string
	// ID is zero if the brokers do not support topic ids (before Kafka 2.8, KIP-516).
	ID         offsetmap.TopicID
	Internal   bool    // an internal topic, such as __consumer_offsets
	Partitions []int32 // sorted
	Leaderless []int32 // those of Partitions that have no leader, sorted
	// Replicas holds the assigned brokers for each entry of Partitions, in the same order. InSync
	// holds the in-sync replicas.
	Replicas, InSync [][]int32
	// Err says why the topic could not be read. It is kerr.UnknownTopicOrPartition if the topic
	// does not exist.
	Err error
}

// Missing reports whether the brokers said that the topic does not exist.
func (t Topic) Missing() bool { return kafkaread.Topic(t).Missing() }

// isRead reports whether the topic exists, and could be read.
func (t Topic) isRead() bool { return t.Name != "" && t.Err == nil }

func (t Topic) countPartitions() string { return english.Count(len(t.Partitions), "partition") }

// replicas returns the brokers that hold a partition, and those in sync.
func (t Topic) replicas(partition int32) (all, inSync []int32) {
	i, found := slices.BinarySearch(t.Partitions, partition)
	if !found || i >= len(t.Replicas) || i >= len(t.InSync) {
		return nil, nil
	}
	return t.Replicas[i], t.InSync[i]
}

// existing returns the given names that exist as topics on the cluster.
func (c Cluster) existing(names []string) []string {
	return collect.Without(names, func(name string) bool {
		t, there := c.Topics[name]
		return !there || t.Err != nil
	})
}

// described returns the named topics that exist, to be measured.
func (c Cluster) described(names []string) (topics []kafkaread.Topic) {
	for _, name := range collect.SortedUnique(c.existing(names)) {
		topics = append(topics, kafkaread.Topic(c.Topics[name]))
	}
	return topics
}

// readCluster reads all topics of a cluster, and then requests any missing names explicitly.
// Brokers omit denied topics from the full list, and report a denial only for a request by
// name.
func readCluster(ctx context.Context, admin Admin, names []string) (Cluster, error) {
	all, err := kafkaread.Topics(ctx, admin)
	if err != nil {
		return Cluster{}, err
	}
	c := Cluster{ClusterID: all.ClusterID, Brokers: all.Brokers, Topics: make(map[string]Topic, len(all.Topics)), LeaderEpochs: all.LeaderEpochs}
	for name, t := range all.Topics {
		c.Topics[name] = Topic(t)
	}
	unlisted := collect.Without(names, func(name string) bool {
		_, listed := c.Topics[name]
		return listed
	})
	if len(unlisted) == 0 {
		return c, nil
	}
	asked, err := kafkaread.Topics(ctx, admin, unlisted...)
	for _, name := range unlisted {
		t, answered := asked.Topics[name]
		if !answered {
			t = kafkaread.Topic{Name: name, Err: err}
		}
		c.Topics[name] = Topic(t)
	}
	maps.Copy(c.LeaderEpochs, asked.LeaderEpochs)
	return c, nil
}

// ClusterID returns the id of the Kafka cluster that a client with the options
// reaches.
func ClusterID(ctx context.Context, opts ...kgo.Opt) (string, error) {
	client, err := kgo.NewClient(opts...)
	if err != nil {
		return "", err
	}
	defer client.Close()
	meta, err := kadm.NewClient(client).BrokerMetadata(ctx)
	if err != nil {
		return "", err
	}
	if meta.Cluster == "" {
		return "", kafkaread.ErrNoClusterID
	}
	return meta.Cluster, nil
}

// Measured returns the topic id, the offset range and the target end offset of every source
// partition of f.Topics. The function target maps a source topic to its target name.
//
// An offset that could not be read is left unset. If the target partition is known not to
// exist, its end offset is 0, where its log will begin. The fields Group and Backup are
// not set.
//
// Topics that do not exist are omitted. The error joins the reasons why other topics could
// not be read, and the rest of the map is still valid. The map is nil if the source's
// metadata is unknown.
func (f Facts) Measured(target func(topic string) string) (map[offsetmap.TopicPartition]offsetmap.Measured, error) {
	source, ok := f.Source.Get()
	if !ok {
		return nil, f.Source.Err()
	}
	out := make(byPartition[offsetmap.Measured], len(f.Ranges))
	add := func(tp offsetmap.TopicPartition) {
		name := target(tp.Topic)
		out[tp] = offsetmap.Measured{
			TopicPartition: tp, TopicID: source.Topics[tp.Topic].ID, Range: f.Ranges[tp],
			TargetTopic: name, TargetEnd: f.targetEnd(partitionOf(name, tp.Partition)),
		}
	}
	var errs []error
	for _, name := range f.Topics {
		t := source.Topics[name]
		if t.Err != nil && !t.Missing() {
			errs = append(errs, fmt.Errorf("source topic %s: %w", name, t.Err))
		}
		for _, p := range t.Partitions {
			add(partitionOf(name, p))
		}
	}
	for tp := range f.Ranges { // includes partitions created after the metadata was read
		add(tp)
	}
	return out, errors.Join(errs...)
}

// targetEnd returns the high watermark of a target partition.
func (f Facts) targetEnd(at offsetmap.TopicPartition) offsetmap.NextOffset {
	tail, measured := f.TargetTails[at]
	target, known := f.Target.Get()
	t, asked := target.Topics[at.Topic]
	lacksPartition := t.Err == nil && !kafkaread.Topic(t).Has(at.Partition)
	lacking := t.Missing() || lacksPartition
	if !measured && known && asked && lacking {
		return offset0
	}
	return tail.End
}

var offset0, _ = offsetmap.Next(0)
