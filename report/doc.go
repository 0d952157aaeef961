// Package report makes one document about a migration, for approval and audit. It begins with
// the job, the topics, the verdict and the measured pause, a timeline and the replication lag.
// It then shows the proof, the approval, the findings and the decision for each partition.
//
// The timeline comes from the journal, and has the digests of the draft and the plan. The
// report lists separately what a person attested, the checklist that the approver confirmed,
// and what the program observed.
//
// Most callers need [New] and [Document.WriteHTML]. New combines a plan with the journal,
// the proof and the migration's other files. [Document.WriteMarkdown] and
// [Document.WriteJSON] write the same facts for reviews and for programs.
//
// The HTML page is one file, and its content security policy forbids network access. It can
// be mailed, archived, opened from disk and printed. It handles 100,000 partitions, grouped
// by topic and searchable.
//
// The package reads no cluster and makes no decisions. It rejects sources that belong to
// another plan, so a report never mixes two migrations. A report contains no record
// contents, no config and no credentials from URLs.
//
// # The pause
//
// The pause is the time from the stop request until the first copied record was read from the
// target. It is shown as "at least" if the job was not stopped through Flink's REST API,
// because the time then begins when the stop was reported. It is "not measured" if the cutover
// command did not start the connector, or if no record arrived while that command waited for
// one.
//
// # The replication lag
//
// The chart shows the records that are on the source and not yet on the target. The lag is
// measured for the plan, just before the resume, at the end of the pause, and every one to five
// seconds during the last watch. It comes from the end offsets of both clusters, so it does not
// depend on the speed of the comparison. Until a range has been compared, each of its offsets
// counts as one record, including transaction markers and duplicates. Proofs from commit
// 544b173 have no such measurements.
package report
