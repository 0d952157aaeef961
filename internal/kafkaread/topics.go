package kafkaread

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ErrNoClusterID means that the brokers reported no cluster id. Brokers report one
// since Kafka 0.10.1 (KIP-78).
var ErrNoClusterID = errors.New("the brokers report no cluster id")

// Cluster holds the contents of one Metadata response.
type Cluster struct {
	ClusterID string
	Brokers   []int32 // their node ids, sorted
	Leaders   []int32 // the brokers that lead a partition of Topics, sorted
	// Topics holds every topic that was asked for, also those that do not exist
	// or could not be read: see Topic.Err.
	Topics map[string]Topic
	// LeaderEpochs has the epoch of each partition, by topic. It is -1 if the brokers report none.
	LeaderEpochs map[string][]int32
}

// AllPartitions returns the partitions of all topics, in no order.
func (c Cluster) AllPartitions() (all []offsetmap.TopicPartition) {
	for name, t := range c.Topics {
		for _, partition := range t.Partitions {
			all = append(all, offsetmap.TopicPartition{Topic: name, Partition: partition})
		}
	}
	return all
}

// Topic is one topic of a Cluster.
type Topic struct {
	Name string
	// ID is zero where the brokers know no topic ids (before Kafka 2.8, KIP-516).
	ID         offsetmap.TopicID
	Internal   bool    // the brokers' own, such as __consumer_offsets
	Partitions []int32 // sorted
	Leaderless []int32 // those of Partitions that have no leader, sorted
	// Replicas holds the brokers that each of Partitions is assigned to, in their order,
	// and InSync those of them that are in sync.
	Replicas, InSync [][]int32
	// Err says why nothing is known of the topic. It is
	// kerr.UnknownTopicOrPartition for one that does not exist.
	Err error
}

// Missing reports whether the brokers said that the topic does not exist.
func (t Topic) Missing() bool { return errors.Is(t.Err, kerr.UnknownTopicOrPartition) }

// Has reports whether the topic has the partition.
func (t Topic) Has(partition int32) bool {
	_, found := slices.BinarySearch(t.Partitions, partition)
	return found
}

// Topics reads the cluster's id and the named topics, or all topics that the
// client may see when none is named. No topic is created by asking for it.
//
// An error means that nothing was read, except for [ErrNoClusterID], which is returned
// together with the topics. An error that affects only one topic is in that topic's Err.
func Topics(ctx context.Context, admin Admin, topics ...string) (Cluster, error) {
	meta, err := metadata(ctx, admin, topics...)
	if _, denied := errors.AsType[*kadm.AuthError](err); denied && len(topics) > 1 {
		// kadm fails the whole request when one topic is denied. Separate requests show
		// which topics are denied.
		meta, err = oneByOne(ctx, admin, topics)
	}
	if err != nil {
		return Cluster{}, err
	}
	return clusterOf(meta)
}

// TopicErrors asks for topics by name, and returns why each one that is not described is not. Only that shows
// a denial, because a list of all topics leaves out the denied ones.
func TopicErrors(ctx context.Context, admin Admin, topics ...string) map[string]error {
	errs := map[string]error{}
	if len(topics) == 0 {
		return errs
	}
	answer, err := Topics(ctx, admin, topics...)
	for _, name := range topics {
		errs[name] = cmp.Or(answer.Topics[name].Err, err)
	}
	return errs
}

// Updated returns a copy of a list of all topics, in which the named ones are read again.
func (c Cluster) Updated(ctx context.Context, admin Admin, names []string) (Cluster, error) {
	if len(names) == 0 {
		return c, nil
	}
	now, err := Topics(ctx, admin, collect.SortedUnique(names)...)
	if err != nil { // a list of all topics leaves out one that is denied
		return Topics(ctx, admin)
	}
	c.Topics, c.LeaderEpochs = maps.Clone(c.Topics), maps.Clone(c.LeaderEpochs)
	for name, t := range now.Topics {
		c.Topics[name], c.LeaderEpochs[name] = t, now.LeaderEpochs[name]
		if t.Missing() || errors.Is(t.Err, kerr.TopicAuthorizationFailed) {
			delete(c.Topics, name)
		}
	}
	return c, nil
}

// metadata repeats a Metadata request after a transient error.
func metadata(ctx context.Context, admin Admin, topics ...string) (meta kadm.Metadata, err error) {
	retry(ctx, func() (wait time.Duration) {
		// franz-go retries every other transient error of a whole request, on other brokers too.
		meta, err = admin.Metadata(uncached(ctx), topics...)
		if errors.Is(err, kerr.SaslAuthenticationFailed) {
			return briefWait
		}
		for _, t := range meta.Topics {
			if Transient(t.Err) && !errors.Is(t.Err, kerr.UnknownTopicOrPartition) {
				wait = max(wait, briefWait, patientWait(ctx, t.Err))
			}
		}
		return wait
	})
	if err != nil {
		err = fmt.Errorf("read metadata: %w", err)
	}
	return meta, err
}

func clusterOf(meta kadm.Metadata) (Cluster, error) {
	c := Cluster{ClusterID: meta.Cluster, Brokers: slices.Sorted(slices.Values(meta.Brokers.NodeIDs())), Topics: make(map[string]Topic, len(meta.Topics))}
	c.LeaderEpochs = make(map[string][]int32, len(meta.Topics))
	leaders := map[int32]bool{}
	for name, d := range meta.Topics {
		t := Topic{Name: name, ID: offsetmap.TopicID(d.ID), Internal: d.IsInternal, Err: d.Err}
		n := len(d.Partitions)
		t.Replicas, t.InSync = slices.Grow(t.Replicas, n), slices.Grow(t.InSync, n)
		for _, p := range d.Partitions.Sorted() {
			t.Partitions = append(t.Partitions, p.Partition)
			t.Replicas = append(t.Replicas, p.Replicas)
			c.LeaderEpochs[name] = append(c.LeaderEpochs[name], p.LeaderEpoch)
			t.InSync = append(t.InSync, p.ISR)
			// Other errors of a partition, such as REPLICA_NOT_AVAILABLE, leave it
			// with a leader.
			if p.Leader < 0 || errors.Is(p.Err, kerr.LeaderNotAvailable) {
				t.Leaderless = append(t.Leaderless, p.Partition)
			} else {
				leaders[p.Leader] = true
			}
		}
		c.Topics[name] = t
	}
	if c.Leaders = collect.SortedKeys(leaders); c.ClusterID == "" {
		return c, ErrNoClusterID
	}
	return c, nil
}

func oneByOne(ctx context.Context, admin Admin, topics []string) (all kadm.Metadata, _ error) {
	details := kadm.TopicDetails{}
	for _, name := range topics {
		meta, err := metadata(ctx, admin, name)
		switch _, denied := errors.AsType[*kadm.AuthError](err); {
		case denied:
			details[name] = kadm.TopicDetail{Err: err}
		case err != nil:
			return all, err
		default:
			all = meta
			details[name] = meta.Topics[name]
		}
	}
	all.Topics = details
	return all, nil
}
