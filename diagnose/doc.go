// Package diagnose finds common faults in running MirrorMaker 2 flows. It writes nothing.
//
// [Run] samples the workers and clusters before and after a window. For each [Symptom] it
// reports a [Verdict], the evidence and a remedy. If something cannot be read, the affected
// symptoms are [Unknown], never [Clear].
//
// The package reads neither JMX nor logs. It shows how slow a flow is, but not whether the
// worker's CPU or the network is the cause. It does not compare the topics record by record,
// so a report without findings does not rule out data loss: see [delay.NotChecked].
//
// # Symptoms
//
// Each symptom has its own evidence. "make diagnose" tests the listed causes on real brokers.
//
//   - failed: the task, the worker and the innermost exception. Tested with a record larger
//     than max.request.size.
//   - no-new-data: the filter that excludes the topic, unassigned partitions, the connector's
//     state, or a producer on the wrong cluster. Tested with the pattern user* for the topic
//     users, a topic newer than the last refresh, and a pause.
//   - stalled: the offset at which a RUNNING task is stuck, the target's leaders and replicas,
//     the heartbeat's age, or a source transaction that has been open for over 15 minutes.
//     Tested with too few target brokers for min.insync.replicas.
//   - growing-delay: the offsets written and copied, the record size and tasks.max. Tested with
//     a producer quota on the target.
//   - topics-exploding: the loop's path, and the topics and records that were copied again.
//     Tested with mismatched aliases, and with the same names in both directions.
//   - groups-not-synced: the failing step, which is the connector, the filter, the offset
//     syncs, the checkpoint or the commit. Tested without a checkpoint connector, with a group
//     that the groups setting omits, with sync disabled, and with a group newer than the last
//     refresh.
//   - prefixed-names: the names and the policy. It is at most noted, because it is Kafka's
//     default. Tested with DefaultReplicationPolicy.
//   - source-recreated: the skipped source offsets. Tested with a topic that is recreated while
//     the connector is stopped.
//
// # Unknown results
//
// These results are [Unknown]:
//
//   - failed, in dedicated mode, which has no REST API.
//   - prefixed-names and topics-exploding, for a connector whose transforms do more than rename
//     topics.
//   - stalled, if an open transaction's first record is over 15 minutes old and the coordinator
//     does not report its start. The transaction may hang, or the caller lacks Describe on its
//     transactional id.
//   - A named group that is ahead of its checkpoint on the target.
package diagnose
