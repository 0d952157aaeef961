// Package translate moves consumer groups from the source of a MirrorSourceConnector to
// its target, each to the copy of the very record that it would have read next.
//
//	recording, err := translate.Record(ctx, source, target, flow, translate.RecordOptions{})
//	plan, err := translate.MakePlan(ctx, target, recording, translate.PlanOptions{})
//	written, err := translate.Apply(ctx, target, plan, time.Now())
//
// Only [Record] reads the source. Call it regularly and keep its result at the other site:
// everything else works when the source is gone. It needs nothing but committed offsets, so
// it serves consumers that have neither group membership nor interceptors.
//
// # How an offset is translated
//
//  1. The last offset sync at or before the group's next record, and the sync after it,
//     enclose the copy. The first is checked against the records that it names.
//  2. Where both offsets moved equally between them, and the record at the same distance
//     on the target is the right one, that is the answer: [BySyncs].
//  3. Otherwise it is the record between them with the same key, value, headers and
//     timestamp: [ByContent]. Equal records are told apart by counting them from the sync.
//     Without a sync, a record that differs from its neighbours is found by the time index.
//  4. Where several places remain, or none, it is the lowest at which the copy can lie:
//     [LowerBound], with the number of records that may be read again.
//  5. The syncs vouch for the records from the first of them to the last. [Record] looks
//     for the other unread ones on the target. If one lies before the answer, because a
//     restarted task has not caught up or an earlier copier put it elsewhere, the answer
//     is lowered to it.
//  6. Anything else blocks the plan. No group is ever sent to "latest".
//
// # What is guaranteed
//
// From its translated offset on, a group gets every record that it had not read on the
// source, provided that the connector copies every record unchanged. The package does not
// prove that, and cannot bring back what was not copied when the source was lost.
// docs/translation.md has the remaining limits.
package translate
