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
// every earlier record was copied. Two kinds of loss are reported: records that the source
// deleted before the flow read them ([Partition.Expired]), and the first records of a
// recreated source topic ([Partition.Skipped]).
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
