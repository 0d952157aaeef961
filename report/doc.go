// Package report makes one document about a migration, for approval and audit. It begins with
// the job, the topics, the verdict and the measured pause, a timeline and the replication lag.
// It then shows the proof, the approval, the findings and the decision for each partition.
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
package report
