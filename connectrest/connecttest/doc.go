// Package connecttest runs an in-memory Kafka Connect worker for tests, as
// net/http/httptest does for HTTP servers.
//
//	worker, err := connecttest.NewWorker(ctx, targetBrokers)
//	...
//	defer worker.Close()
//	client, err := connectrest.New(worker.URL)
//
// The worker serves the Connect REST API over real HTTP with the status codes,
// texts and states of a real distributed worker. Its MirrorSourceConnector
// really copies records between two Kafka clusters: it consumes from the source
// with a Kafka client, starts each partition at M + 1, where M is the source
// offset stored for the partition, and produces to the target. Any broker works;
// github.com/twmb/franz-go/pkg/kfake needs no installation.
//
// # Clusters and offsets
//
// The brokers given to [NewWorker] are the worker's own bootstrap.servers. As on
// a real worker, records are produced to that cluster unless the connector sets
// producer.override.bootstrap.servers; target.cluster.bootstrap.servers does not
// change this. GET / reports that cluster's id as kafka_cluster_id. Give each kfake
// cluster its own id with kfake.ClusterID, or source and target look like one cluster.
//
// Source offsets are stored under the connector's name and the exact partition
// map. They outlive the connector, so a recreated connector with the same name
// finds them. They are kept in memory, not in a topic: read them over HTTP.
//
// # Versions
//
// [WithVersion] selects the Kafka version to imitate, from 3.4.0; the default is
// 4.3.1. The version decides which endpoints, request fields and connector keys exist,
// which topics are never copied, and where a partition without an offset starts.
// A request for a missing feature gets that version's response: 405 for a PATCH of
// offsets on 3.5, and 500 for initial_state before 3.7.
//
// One conformance suite runs against this package and against real workers of 3.5.1,
// 3.6.2, 3.7.2, 3.8.1, 3.9.2, 4.0.2, 4.1.2 and 4.3.1. Any difference is a bug in this
// package. See conformance.md in this directory.
//
// # Several workers
//
// [Worker.StartFollower] adds a worker to the cluster. A follower serves reads itself
// and forwards leader-only requests. Each worker has its own faults, so a test can
// simulate one stale worker, a wrong address ([WithAdvertisedAddress]) or a dead leader.
//
// # Faults
//
// [Worker.Inject] enables a [Fault], either for the requests that [Requests] selects
// or for one record:
//
//   - rebalances and stale configuration: [Rebalance]
//   - an unreachable leader: [ForwardingFailure], or a [Follower] and [Worker.Kill]
//   - lost, truncated, late or timed-out responses: [LoseAnswer], [LoseRequest],
//     [CutAnswer], [Delay], [RequestTimeout]
//   - responses that do not come from Connect: [ProxyPage], [Starting], [Answer]
//   - partial writes, and writes after the response: [PartialWrite],
//     [RequestTimeout] with WorkAfter
//   - stale or failed reads: [StaleOffsets], [ShortOffsets], [UnreadableOffsets]
//   - tasks that keep running after a stop: [SlowStop], [StragglingCommit], [NotStopped]
//   - a connector that runs although it was created stopped: [IgnoreInitialState]
//   - bugs that a test of a migration must notice: [WrongSeek], [IgnoreAlias],
//     [DropRecord], [RepeatRecord], [AlterRecord], [SwapRecords],
//     [SilencePartition], [FailTask], [HideTask]
//
// [Injected.Hits] reports whether a fault took effect. [Worker.Kill] ends the worker
// as SIGKILL does, and [Worker.Restart] starts it again under the same URL.
//
// # Limits
//
//   - There are no elections, and only injected rebalances. Connectors and tasks run
//     on the leader, and a follower never becomes the leader.
//   - MirrorSourceConnector is the only connector. It does not sync topic configs or
//     ACLs, and ignores transaction.boundary. The only transforms are RegexRouter, and
//     Filter with TopicNameMatches.
//   - The REST API has no TLS or authentication. To test those, put an httptest.Server
//     with an httputil.ReverseProxy in front of the worker.
//   - Regular expressions use Go's syntax. Java's lookaround and backreferences fail
//     the connector, with a trace that gives the reason. Only a topic list may have one negative
//     lookahead after a fixed beginning, as in orders-(?!test).*.
//   - A connector's security keys (security.protocol, ssl.*, sasl.*) are ignored.
//     [WithKafkaOptions] configures every client.
//   - Log levels are stored but have no effect.
//   - If a JSON object repeats a member, the last value is used. Real workers reject
//     that in a list of offsets.
package connecttest
