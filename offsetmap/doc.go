// Package offsetmap maps the positions of a stopped Flink job to the source offsets of a
// MirrorSourceConnector. It depends on no other module, does no I/O and reads no clock.
//
// Two offsets are easy to confuse, and an off-by-one error silently loses one record per
// partition. Each therefore has its own type. [NextOffset] is C, the next record to read,
// as Flink and consumer groups store it. [SourceOffset] is M, the last record handled, as
// Connect stores it. [NextOffset.Write] is the only conversion from C to M. The zero value
// of both types is none, not offset 0.
//
// Most callers need [Resolve] and [Seal]. Resolve decides C for every partition from the
// old job's state and the brokers' offsets, and blocks if it would have to guess. Seal
// turns the result into a [Plan] with a digest of every decision. [ReadPlan] reads a plan
// file, and rejects one that was edited, has another version or breaks a rule. [PlanSchema]
// describes the file.
//
// [Plan.Diff] compares Connect's offsets with the plan. [Row.Recheck] compares a new
// measurement of a partition with the plan. [Plan.Reverse] computes the offsets for a
// rollback to Flink.
//
// Other packages read savepoints (flinkstate), call Connect (connectrest), and check
// clusters and configs (preflight).
//
// The package guarantees that:
//
//   - No plan that it makes or reads contains a negative offset.
//   - For every C that it accepts, MirrorMaker 2 seeks to exactly C.
//   - Either all partitions are decided, or none is.
package offsetmap
