// Package proof compares source and target record by record, from the offset at which
// MirrorMaker 2 was to start (C) up to a fixed end offset.
//
//	report, err := proof.Run(ctx, proof.Options{
//		Source:     proof.Cluster{Options: sourceOpts, Admin: sourceAdmin, Isolation: offsetmap.ReadUncommitted},
//		Target:     proof.Cluster{Options: targetOpts, Admin: targetAdmin, Isolation: offsetmap.ReadCommitted},
//		Partitions: partitions, // C, the source's fixed end, the target's end before the start
//		Bound:      10 * time.Minute,
//	})
//
// [Run] reads the partitions concurrently, a bounded number at a time, with one client for each
// cluster. It digests the records inside the fetch responses, and feeds each partition to a
// [Comparer], which compares the two sequences by digest and does no I/O.
//
// # Where a verdict is decided
//
// Start with partition.verdict in verdict.go. It is one switch over named conditions, and its first
// case that applies is the outcome. Each step before it has a file:
//
//	align.go            where the copy begins on the target (aligner.run)
//	comparer.go         what each target record is: a copy, a duplicate or another producer's (Comparer.applyRules)
//	skipped.go          what each skipped source record is: missing, altered or unprovable (Comparer.skipTo)
//	handled.go          whether the last source records are skipped, by the copier's offset (partition.skipHandled)
//	recheck.go          what the window left open, by reading the logs again (recheck.run)
//	verdict.go          when a partition is decided (partition.evaluate), and how (partition.verdict)
//	latest.go           whether the latest values of a compacted partition replace that outcome (partition.takeLatest)
//	unordered_match.go  without order, what each digest or key is (matching.classify, matching.concludeKey)
//	unordered.go        without order, the outcome of a partition (logState.outcome)
//	report.go           the outcome of a run, from those of its partitions ([Conclude])
//
// delivered.go answers a separate question for a rollback: how far a stopped copier got ([Delivered]).
// table.go compares the whole table of a compacted partition whose log was damaged ([CompareTable]).
// cluster.go, run.go and partition.go read the logs, and store.go holds the data structures.
//
// # What is proven
//
// A copy is complete if the source's records are on the target, in order, possibly among
// duplicates. A partition is proven when that holds for every readable source record from C to
// the end offset, and the target from its recorded end offset on.
// The comparison covers the key, the value, the headers and their order, and the
// timestamp unless the target sets its own. Duplicates are counted but are not faults,
// because MirrorMaker 2 delivers at least once. Other producers' records are not faults.
//
// A record is missing only when a later record of its partition is on the target, or when
// [Options.Handled] has passed it. Either shows that the record was skipped. Until then the record is
// pending, and the partition is not proven. A copier that is rewound over a gap completes the copy, so a partition
// fails only when the target has been read as far as it went at the start of the run.
//
// A record that retention or compaction may have removed, on either side, is unprovable.
// It is never reported as missing, and its partition is never reported as proven. The exception
// is a compacted source, whose copy needs only the latest record of each key.
//
// # What is readable
//
// Each side's isolation level decides which records are readable. Control records leave
// gaps in the offsets, and so do aborted records under read_committed. A partition with
// only such gaps after C has nothing to copy. Records are always counted, never derived
// from offset arithmetic.
//
// The clients never reset an offset automatically. When an offset is out of range, the
// log's start and end offsets are read again. Expired offsets are counted. A log that ends
// below what was already read was truncated or recreated, and its partition is
// [PartitionUnread].
//
// # The window
//
// The head is the lowest source record that the target has not reached. The comparison
// keeps only a window of source records around the head: those before it identify
// duplicates and reordering, and those after it identify skipped records. Memory depends
// only on the window size. The source is read at most one window ahead of the target.
//
// A target record that matches nothing in the window is first counted as older. Before
// the verdict, a recheck reads both logs again in bounded memory, and classifies each
// older record as a duplicate or as another producer's. If expired records make that
// impossible, the partition is not proven.
//
// The count of missing records stays exact. Skipped records are kept separately, up to
// the window size, so that a late arrival is recognized. Those that do not fit remain
// missing. If the target continues with records that are not in the window, the rest of
// the source is searched for them. If they are found, all records in between were skipped
// and are counted one by one. A search rereads the source and keeps only the digests of
// target records. After a failed search, the next one waits for twice as many target
// records, so another producer's records cause few searches.
//
// Let m be the number of missing records with an unlimited window, reading equally far.
// Then m <= missing <= m + older + repeated. If all source records differ and none is
// older, missing = m. A window therefore never hides a loss. If identical records are
// further apart than the window, a replay can look like a fault. The recheck detects this,
// and the partition is compared again.
//
// # The start of the copy
//
// With [Partition.Align], the copy of the first source records is found by its content. Equal
// records can allow several starts. A target that has the source's records in order is never
// failed. It is unprovable if it may have fewer records before the start than the source had, and:
//
//   - the source repeats a sequence, however long that is; or
//   - the copy is interrupted, and the source has its first record again after that point or in its
//     second half.
//
// An interrupted copy is also unprovable if its first run may be the copy of earlier records.
//
// A target that lacks records after an uncertain start may just be lagging. It fails only if the logs
// agree for 64 records in a row. It does not fail if the source repeats a sequence, and the start may be
// too early or retention has trimmed the target.
//
// # Compacted topics
//
// A compacted partition is compared in order for as long as the two logs have a common order. Once
// the target was cleaned, or has copies of what the source has lost, the latest value of each key
// decides, and the report has [LimitLatestValues]. Both logs are then read again in each run. A
// compacted target of a source that is not compacted needs [Partition.LatestValues] for that;
// otherwise every record that it lacks is unprovable. If a partition is proven in order and has
// additional records, its latest values must agree too.
//
// A lost tombstone leaves no trace on the source once it is purged. If delete.retention.ms has
// passed since C was written, or since the latest values last agreed, both logs are therefore read
// from their start, and every key with a value on the target must be on the source. That check is
// impossible with other writers, and for values that precede the copies of all that retention has left on the source.
//
// The target can hold copies of records that compaction has since removed from the source, and such
// a copy can equal a later record. Without timestamps, only the additional target records beyond one for
// each removed offset therefore count as duplicates. The count can be too low, also because duplicates that
// the target's cleaner has removed cannot be counted.
//
// # Without order
//
// [RunUnordered] compares a copy that is partitioned differently as a multiset of digests, and
// a compacted copy by the latest record of each key. It files every digest in a hash bucket,
// on disk if necessary, and judges one bucket at a time. It has no window and no marks.
//
// # Resuming an earlier run
//
// A [Mark] is the saved progress of a comparison: the offsets reached in both logs, the
// counts, and the offsets of skipped and duplicated records that may still matter. It has
// no record contents, and no digests, because digests differ between runs. A run that
// resumes from a Mark rereads the source window and each skipped record. It gives the same
// result as an uninterrupted run, even if earlier records have expired, except that a
// record may be counted as foreign in one run and as older in the other.
//
// With [Options.Incremental], the window is left out for as long as each target record equals the
// head, which needs none. At the first other record, the partition begins again with its window.
//
// A log can change behind a Mark, so divergence.go checks each one before it is used.
//
// A Mark can be taken only directly after a record that arrived in order, with nothing
// unresolved: no foreign record or lost offset since then, no unmatched target record, and
// no replay followed by fewer than 64 records in order. Otherwise the previous Mark stays
// valid, and a resumed run rereads a little more.
//
// # Where a run ends
//
// By default each partition has a fixed end offset. It is decided by the fetch that completes
// it, if nothing is left to explain, and otherwise after the next measurement. With [FirstRecords]
// and [TotalRecords], a partition is decided at the last required record. The rest of the target
// is not read, so a later duplicate or record from before C is not detected. With [CaughtUp],
// [Comparer.Extend] moves the end offset and the comparison continues. Every fault found by
// the time an end offset is reached counts, even a fault beyond that offset.
//
// # Limits
//
// The package does not know the plan, check the connector, or explain why a record is
// missing. Reports contain offsets, never record contents. Each run uses new
// random seeds for its digests.
package proof
