// Package flinkstate reads a Flink job's Kafka offsets from a savepoint or checkpoint,
// without a JVM.
//
// Most callers need two calls:
//
//	snap, err := flinkstate.ReadDir("/savepoints/savepoint-2b3ed0-f0c7ba51791f")
//	src, err := snap.Source("orders-source") // by uid, name or operator id
//
// [Read] does the same for an [io/fs.FS]. The [offsetmap.Position] of each partition
// holds C, the next offset to read, or the reason why there is no offset.
// [Snapshot.Kind] says why the state was written. [Snapshot.Sinks] lists the
// transactions that may be open on the target. [Snapshot.Operators] lists all other
// state of the job.
//
// The committed offsets of the job's consumer group are a less reliable source of the
// same information:
//
//	reader := flinkstate.NewGroupReader(kadm.NewClient(client), flinkstate.WithRequestor(client))
//	group, movement, err := reader.Watch(ctx, 2*checkpointInterval, "orders-copy", "orders")
//	compared, err := flinkstate.Compare(src.Partitions, group.Committed()).Explain(ctx, client, isolation)
//
// These calls show the group's members, whether a consumer is committing, and whether
// there are records between a committed offset and C. They cannot show that the job has
// ended, because the group of a KafkaSource is Empty even while the job runs.
//
// [PrepareRewrite] supports rollback. It creates a new savepoint from an old one, with
// new offsets for one source, or for all.
//
// # Supported state
//
// The package reads state from Flink 1.3 to 2.x (metadata versions 2 to 6), and is
// tested from Flink 1.10. It supports savepoints in canonical and native format,
// retained checkpoints of every state backend, inline state and state files, relative
// and absolute paths, merged files (Flink 1.20 and later) and snapshot compression.
//
// It supports every source of flink-connector-kafka up to 5.0: the KafkaSource
// (FLIP-27), the DynamicKafkaSource (see [Snapshot.InCluster]) and the
// FlinkKafkaConsumer. The state does not name the type of a source. So an operator is
// recognized only if every element of its state parses completely.
//
// # Limits
//
// A newer version of any format gives [ErrUnsupported], because a partial result could
// be mistaken for a complete one. The package does not validate positions against the
// brokers. It never merges sources or chooses between them: if there are several,
// select one with [Snapshot.Source].
//
// # Guarantees
//
// The following holds for every read:
//
//   - No partition is silently dropped. Unreadable positions give an error that says
//     where and why. There is no partial result.
//   - A partition that only the enumerator knows is reported without a C
//     ([offsetmap.AssignmentState]).
//   - Positions are reported exactly as stored. Problems such as in-flight records or a
//     finished source are listed in [Snapshot.Warnings]. Check them with
//     [WarningCode.Unfit].
//   - Only _metadata and the files that hold positions are opened, plus sink state with
//     [WithSinkFiles]. Each file is opened once, and only inside the directory of
//     _metadata or a target of [WithPathMap]. Keyed state is not read. Reading never
//     blocks on a file that is not a regular file.
//   - Input may be hostile. Counts and lengths are checked against the remaining bytes.
//     Memory use is about twice the bytes read for a real savepoint with many
//     partitions, and about 40 times for a crafted file. No byte of a file may belong
//     to two subtasks. Java deserialization is never run.
//   - Names in errors are quoted if they contain line breaks or terminal control
//     characters.
//
// # Flink behavior to know
//
// These behaviors can lose or duplicate records:
//
//   - A savepoint followed by a cancel leaves the transaction of an exactly-once sink
//     open. When that transaction aborts, its records before C are lost. Use a stop
//     with savepoint.
//   - From Flink 1.15 on, a stop with savepoint cancels a FlinkKafkaConsumer before its
//     state is written. Its offsets may be stale or missing ([OffsetsMayBeStale],
//     [OffsetsEmpty]).
//   - Flink 1.18.0 and 1.18.1 store wrong element offsets in compressed state
//     (FLINK-34063), so Flink's own reader loses splits. This package reads those
//     elements in sequence instead.
//   - Just after a stop, Flink's REST API may still return RUNNING from its cache: see
//     package flinkrest.
//   - An OffsetFetch for all partitions omits a partition whose first commit is in an
//     open transaction: see [WithRequestor].
//
// # Rewritten savepoints
//
// A KafkaSource and a DynamicKafkaSource store the rollback offset C', the new next offset to
// read. A FlinkKafkaConsumer stores the last offset read, C' - 1. The bytes change as follows:
//
//   - In uncompressed state, only the eight bytes of each changed offset differ.
//   - In compressed state, changed elements are encoded again, and the element offsets
//     in _metadata are adjusted.
//   - State compressed by Flink 1.18.0 or 1.18.1 is encoded again in full, in the form
//     of later releases. Flink 1.18.1 can read that form.
//   - A file with an absolute URI, or a segment of a merged file, becomes a file with a
//     relative path. Only files that the state references are copied.
//
// Partitions are handled as follows:
//
//   - An offset below C', or a marker such as earliest, becomes C'. A stopping offset
//     above C' is kept.
//   - The enumerator's entry for a partition that a reader holds is not changed,
//     because a restored job takes such splits only from the readers.
//   - An unassigned partition gets C' in the enumerator if the enumerator stores
//     offsets (state version 3, connector 5.0). In state version 2 (connectors 3.1 to
//     4.0), the partition is added to a reader and marked as assigned.
//   - A finished or unknown partition is added to a reader only if [Rewrite.Added]
//     lists it. This is not possible for a DynamicKafkaSource or for enumerator state
//     version 0 (Flink 1.12).
//
// The [RewriteCode] constants list the cases that are refused. A sink's prepared
// transactions stay in the state unless [Rewrite.WithoutCommittables] is set.
//
// # Formats
//
// The byte layouts are those of Flink's MetadataV2Serializer to MetadataV6Serializer,
// DefaultOperatorStateBackendSnapshotStrategy, KafkaPartitionSplitSerializer,
// KafkaSourceEnumStateSerializer and their Dynamic counterparts. FlinkKafkaConsumerBase
// writes its partition list with Kryo 2.24.
package flinkstate
