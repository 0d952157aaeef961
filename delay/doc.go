// Package delay measures the replication lag of a MirrorMaker 2 flow in time: the age of
// the first source record that is not yet copied. It writes nothing.
//
// [Look] takes one sample. [Report.Since] compares two samples to tell whether a topic is
// idle, keeping up, slow or stalled.
//
// Connect stores source offsets only once a minute by default. The package therefore finds
// the flow's position by searching the source, from the stored offset, for the target's last
// record. If several records match, it takes the earliest. Transaction markers, and aborted
// records that the flow does not read, do not count as lag. Records that an open transaction
// holds back do count.
//
// A delay of zero means that the flow has reached the end offset. It does not prove that
// every earlier record was copied.
//
// # States
//
// A topic has the worst [State] of its partitions. These are the states, with the worst last:
//
//   - idle: there is no backlog, and nothing was written between the samples.
//   - caught-up: a single sample has found no backlog.
//   - keeping-up: the backlog of the first sample has been copied.
//   - held: an open transaction on the source blocks a flow that reads only committed records.
//   - behind: there is a backlog, but only one sample has seen it.
//   - slow: the flow advances, but a part of the first sample's backlog remains.
//   - unknown: a note gives the reason.
//   - stalled: the same record was the next to be copied in both samples.
//
// # Signs of loss
//
// Three findings suggest a loss. Each can be harmless, and [Options.Acceptances] can then waive it.
//
//   - delay/expired: the source has deleted offsets after the stored one ([Partition.Expired]). This
//     cannot be detected once the flow has resumed. It is harmless if they were transaction markers.
//   - delay/target-empty: the stored offset is at the end, but the target partition has never had a
//     record. It is harmless if the flow was set to start there.
//   - delay/skipped: the source topic was recreated, and the flow has kept the old offset
//     ([Partition.Skipped]). It is harmless if the records were copied again later, or if an earlier
//     copier gave its records older timestamps.
//
// # Recreated source topics
//
// [Partition.Skipped] requires target records that are older than the first record of every
// source partition, followed by nothing or by the middle of the source's log. The check works
// before and after the flow resumes, and makes the partition [Unknown]. A recreated topic is
// not detected in these cases:
//
//   - Retention or compaction has removed offset 0 of a source partition, or the old target
//     records.
//   - The new topic's first timestamps are not later than the old topic's.
//   - The flow has transforms that may change records, or another producer wrote to the target
//     at the gap.
//   - The gap has at least as many unused target offsets (compaction, transaction markers) as
//     skipped records.
//   - The target uses LogAppendTime, and the skipped records exceed 16 MiB or equal copied
//     ones.
package delay
