// Package translate moves consumer groups from the source of a MirrorSourceConnector to its
// target. Each group resumes at the copy of the record that it would have read next.
//
//	recording, err := translate.Record(ctx, source, target, flow, translate.RecordOptions{})
//	plan, err := translate.MakePlan(ctx, target, recording, translate.PlanOptions{})
//	written, err := translate.Apply(ctx, target, plan, time.Now())
//
// Only [Record] reads the source. Call it regularly and store the result at the target's site:
// everything else works after the source is lost. The package needs only committed offsets, so
// it also supports consumers without group membership or interceptors.
//
// # How an offset is translated
//
//  1. The copy is between the last offset sync at or before the group's next record and the
//     following sync. The first of the two syncs is validated against the records it names.
//  2. If both offsets advanced equally between the syncs, and the target record at the same
//     distance matches, its offset is the result: [BySyncs].
//  3. Otherwise the result is the record between the syncs with the same key, value, headers
//     and timestamp: [ByContent]. Identical records are distinguished by counting from the sync.
//     Without a sync, a record that differs from its neighbors is found by its timestamp.
//  4. If several candidates remain, or none, the result is the lowest offset that the copy can
//     have: [LowerBound]. The plan states how many records may be read again.
//  5. If the copy of any unread record precedes the result, the result is lowered to that copy.
//     This happens if a restarted task has not caught up, or an earlier copier moved records.
//  6. Any other case blocks the plan. No group is ever reset to "latest".
//
// # Special cases
//
//   - Identical records are counted from the sync. Of several candidates, the first is the
//     result.
//   - With LogAppendTime, or without timestamps, records are compared without timestamps.
//   - Transaction markers, and records that the isolation level hides, are ignored.
//   - After compaction, the next surviving source record is translated. If its copy may be
//     gone, the result is the first gap where the copy could have been.
//   - After a task has restarted, the result is the last copy that a sync leads to. Until the
//     task catches up, it is the first copy.
//   - If an earlier copier changed the order or the partition, the group resumes in each
//     partition no later than its first unread record.
//   - A group at the end resumes after the copy of the last record.
//   - A group that is ahead of the connector resumes at its record, if the record has arrived.
//     Otherwise it resumes at or before the target's recorded end offset.
//   - If the record has expired on the source, the group resumes just after the sync. The plan
//     is blocked if a copy could precede that offset. Evenly spaced syncs are not trusted here,
//     because gaps and extra records can cancel out.
//
// "make translation" tests these results on real brokers:
//
//   - With identical records, LogAppendTime, compaction or transactions, and at the end of the
//     log, a group receives exactly its unread records.
//   - The same holds after a restarted task has caught up. A group before the restart point
//     also gets the duplicates.
//   - If a restarted task failed halfway and no sync shows the restart, the group receives all
//     first copies of its unread records, and then the duplicates.
//   - A group ahead of the connector receives the records from the target's end offset, and the
//     plan states the repeats.
//
// # Why nothing is skipped
//
// Finding a group's next record says nothing about later records, so each recording accounts
// for all unread records. In a partition without a commit, every source record is unread.
//
//   - From the first sync to the last: a task only advances by one record or rewinds, so it has
//     passed them all. A task does jump over records that have expired on the source, so a
//     group whose offset is among those is blocked.
//   - After the last sync: the copies follow that sync on the target, or no copy precedes the
//     group's offset. Otherwise the group is moved to the first copies, unless the task has
//     caught up when the plan is made.
//   - Before the first sync, or without syncs: the copies are in their own partition, in order.
//     Otherwise all partitions are searched, and in each one the group resumes no later than
//     its first unread record.
//
// If the connector lags by more than 250,000 offsets, only the first 1,000 missing records are
// searched for, because a task writes its first copies in order.
//
// [CheckMaySkip] reports a group whose unread records cannot be accounted for:
//
//   - They have expired on the source. Or they have no sync and no copy, while the target has
//     a later record or has lost all older records to retention.
//   - A group without a sync lags by more than 250,000 offsets. Or the connector lags that much,
//     and the topic is compacted or the first copies may have expired.
//   - Neither the time index nor an earlier recording narrows the search of the target to
//     250,000 offsets. This can happen with LogAppendTime or unusual timestamps, and, without
//     syncs, when one partition stalls while another advances.
//
// With syncs, the last reason ends once the records that were in flight have arrived, if there
// were at most 250,000. To detect that, a recording keeps the last 32,768 of them, divided
// equally among its partitions. If a partition's share cannot hold them all, one record in the
// share must differ from all earlier records since the last sync.
//
// # What is guaranteed
//
// From its translated offset onward, a group receives every record that it had not read on the
// source, provided that the connector copies every record unchanged. The package does not prove
// that condition, and cannot recover records that were not copied when the source was lost.
// docs/failover.md lists the remaining limits.
//
// # Limits of detection
//
//   - Identical records are counted, not distinguished: a group gets at least as many as it had
//     not read. While the connector lags, an earlier one can look like a first copy, which
//     gives a lower bound.
//   - An earlier copier must have stopped before the recording, and must not have taken over
//     between two syncs. If it changed records, that is detected only in an uncompacted
//     partition with a sync.
//   - A copy that expired on the target before the recording can go unreported if no sync leads
//     to it: on a compacted topic, if an identical record remains, or if no later record shows
//     that it was copied. For a partition without a commit, records that expired after a sync
//     are not reported either.
//   - A task that lags beyond the source's retention loses records. If that happens after the
//     recording, a group that was ahead of the connector can be moved to a later, identical
//     record.
//   - A recording keeps about 4,096 syncs per partition, and always those around a group's
//     offset.
//   - With [PlanOptions.TimestampOnly], the accuracy depends on the lag, equal or unordered
//     timestamps, LogAppendTime and the age of the commits.
package translate
