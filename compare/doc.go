// Package compare verifies that Kafka topics are copies of others, record by record.
//
//	report, err := compare.Run(ctx, compare.Options{
//		Source: []kgo.Opt{kgo.SeedBrokers("source:9092")},
//		Target: []kgo.Opt{kgo.SeedBrokers("target:9092")},
//		Topics: map[string]string{"orders": "orders_dr"},
//	})
//
// It works with any replicator, because it finds the start of the copy by content and not by
// offset. It writes nothing to either cluster and joins no consumer group. Its clients need
// the Read ACL on the topics. Without DescribeConfigs, the report has [LimitUnknownSettings].
//
// [Options.Select] chooses the topics by a pattern, or from a MirrorSourceConnector.
// [Report.Findings] names the selected topics that are not copied, which keep the result from being
// proven, and warns of aborted records and of settings that would hurt after a failover.
//
// # What is proven
//
// A copy is complete if the source's records are on the target, in order, possibly among
// duplicates. A partition is proven when that holds up to the end offset that the source had when
// the comparison began. Without ReadUncommitted, the transactions that were open then must end
// within [Options.Wait]. Duplicates and records of other producers are counted, but are not faults.
// A record is missing only if a later record of its partition is on the target, or if the stored
// offset of [Selection.Connector] has passed it and it does not arrive within [Options.Wait]. Otherwise it is
// pending, and the result is not proven. The result is also not proven if the target may have
// deleted a copy that is still needed.
//
// Both sides may delete their first records, by time, by size or by a purge. [LimitDeletedStart] counts the offsets
// that the source no longer has. If the target begins with the copy of a later record than the source's first,
// [Counts.NotFound] counts the records before it. They keep the result from being proven unless the target can have
// deleted their copies. A resumed run confirms that the last compared records are still there, and remembers the
// records that lacked a copy, even after the source has deleted them.
//
// If the source is compacted, the latest value of each key is compared instead. If only the target
// is compacted, that needs [Options.LatestValues]. With
// [IgnorePartition], the records of a whole topic are compared, and their order is not. Both
// methods keep digests in temporary files, and read everything again in each run.
//
// Records that are equal in every compared part cannot be told apart. Where they leave the answer
// open, the result is not proven, or has [LimitEqualRecords].
//
// # Excused first records
//
// The source's first records need no copy only if the target has deleted at least as many offsets, and
// if one of these explains the deletion:
//
//   - The records are older than the target's retention.ms. If the copies have timestamps of their
//     own, their age is estimated from the target's first record.
//   - The target has a retention.bytes, and holds at least half of that size or is compacted.
//   - Neither side has a retention and the source was purged, so the target may have been purged too.
//
// Only the first reason applies to an empty target, and only if the copies keep their timestamps.
// Records that are not excused are missing or unprovable. If they were deleted on purpose,
// [Options.Since] selects the rest.
//
// # Evidence for a loss
//
// On a compacted topic, one later record on the target may not show a loss, because it can be the copy
// of an equal record that compaction has removed. Three later records suffice if the timestamps rule
// that out. Without timestamps, the target needs more later records than compaction has removed, which
// works only if it has removed fewer than 64.
//
// A stored offset needs workers of Kafka 3.5 or later. A worker stores its offsets only every
// offset.flush.interval.ms, and until then the loss of the last records looks like lag.
//
// # Open transactions
//
// The comparison waits only for the offsets that existed when it began. A producer that always has some
// transaction open therefore does not prevent a proof.
//
// # Why a copy differs
//
// If the result is not proven, [Report.Causes] says what a sample of the records has in common,
// such as another partitioner or an added header. [Report.Accepting] returns the options that
// accept those causes, except for those that are damage:
//
//	if next, ok := report.Accepting(options); ok {
//		report, err = compare.Run(ctx, next)
//	}
//
// # Consumer groups
//
// With [Options.Groups], each group's unread source records are looked up by content on the target, after
// the comparison. A [Group] counts those whose copies are all before its offsets there.
// For an offset that is more than 250,000 behind, package translate finds the copy of the group's next record
// instead. If the group lags that much on the source, that needs the offset syncs of [Selection.Connector].
// The check is not limited by [Options.BytesPerSecond].
//
// A group fails if it would skip a record. Records that it would read again are counted, but are not faults.
// A group is not proven if its target offset is missing or outside the log, if its unread records are not on
// the target yet, or if its offsets cannot be read. Unread records that the source has deleted are not
// counted. A group that the brokers hide from the login, for lack of the Describe ACL, is not checked.
package compare

// For maintainers: internal/proof does the comparison, and excuses no deleted record. Instead, this package starts each
// partition after the records that need no copy (retention.go), and remembers the faults of earlier rounds (earlier.go).
