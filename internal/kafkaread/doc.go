// Package kafkaread reads current topic ids, partition sets and log offsets from a Kafka
// cluster, for use just before a decision, a write or a start.
//
// A kadm client serves Metadata from its kgo client's cache (kgo.MetadataMinAge, 5 s by
// default), and its List*Offsets methods take the partition set from that cache. A topic
// that was just recreated then silently shows its old id, and one that was just expanded
// its old partitions. This package is the only place that bypasses the cache. It also
// reads records, and says how far a log was read ([Fetcher], [Stream]), and waits for a
// coordinator that is still being created ([Coordinated]).
//
// Results are only as current as the brokers that responded: a controller's change takes
// a moment to reach every broker.
//
// A request for log offsets is repeated for 30 seconds while an unreachable leader is replaced. A
// partition without a leader, or a cluster without a reachable broker, is reported without that
// wait.
//
// # Fetches
//
// A [Stream] treats a cluster as distant if its fastest fetch takes at least 10 ms. These limits apply
// to each cluster:
//
//	                                         near     distant
//	responses in flight or not yet decoded   20 MiB   24 MiB
//	requests in flight to one broker         3        16
//	connections for fetches to one broker    1        up to 8
//	ranges of one partition in flight        1        several
//
// With [Streaming.Lean], it fetches 6 MiB ahead, over up to 16 connections.
//
// A partition gets several ranges only if its share of the memory has room for two, which means that
// at most four partitions are being read. A range begins at an estimated offset, and overlaps the
// previous range by about one batch. A wrong estimate wastes the fetch, so a partition gets only as
// many ranges as its earlier answers have justified. A log whose record sizes vary widely is read with
// one fetch of up to 12 MiB at a time instead.
//
// A response that takes two seconds halves the sizes, so that a slow link does not time out. With
// [Streaming.Wait], which limits the read rate, only one fetch from a near cluster is in flight. The
// constants are in schedule.go and connections.go.
package kafkaread

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
)

// Admin is the part of a Kafka admin client that this package needs. *kadm.Client satisfies it.
type Admin interface {
	Metadata(ctx context.Context, topics ...string) (kadm.Metadata, error)
	ListStartOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error)
	ListEndOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error)
	// ListCommittedOffsets lists the last stable offsets.
	ListCommittedOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error)
}

// uncached sends a kadm client's Metadata request to a broker. The cache has no
// authorized operations, so kadm bypasses it when they are requested (kadm v1.20,
// Client.metadata). The response also replaces the cached metadata, so the following
// ListOffsets goes to the current leaders.
func uncached(ctx context.Context) context.Context {
	return kadm.WithAuthorizedOps(ctx)
}
