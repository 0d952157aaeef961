// Package migration replaces a Flink job that only copies Kafka topics with a
// MirrorMaker 2 MirrorSourceConnector, and proves that no record was lost.
//
// # Offsets
//
// C is the next offset that the stopped Flink job would have read from a partition.
// Package [flinkstate] reads C from a savepoint. M is the offset that Kafka Connect
// stores for the partition: the last offset that was copied. The cutover writes
// M = C - 1. A rollback returns the offsets C' = M + 1 to Flink.
//
// # Cutover
//
// [New] returns a [Migration]. [Migration.Cutover] checks everything while the job runs, stops
// the job, and runs the steps below.
//
// # Steps
//
// A Migration also has one method for each step of the cutover.
// Every step can be run again.
//
//  1. [Migration.Create] creates the connector in the STOPPED state.
//  2. [Migration.MakePlan] runs all checks and returns a plan that has the offset of
//     every partition. A digest identifies the plan. [Migration.Preflight] runs the
//     same checks without making a plan.
//  3. [Migration.Apply] writes the plan's offsets to Connect and reads them back.
//  4. [Migration.Verify] reads the offsets back without writing.
//  5. [Migration.Start] checks the plan again and resumes the connector. It requires
//     an [Approval].
//  6. [Migration.Watch] compares source and target record by record, starting at C,
//     and returns a [Proof].
//
// The steps record what they do in a [journal.Journal]. [Migration.Status] reports the
// current stage and the next step. Topics can be moved to one connector in several
// waves, each with its own plan; see [Migration.Reconfigure].
//
// # Rollback
//
// Before the start, [Migration.Rollback] restores the offsets that Connect had before
// Apply. After the start, it stops the connector and computes C'. One of three methods
// then returns C' to Flink:
//
//   - [Migration.CommitBoundary] commits the offsets to a consumer group.
//   - [Migration.RewriteSavepoint] writes a savepoint that contains them.
//   - [Migration.Failback] returns them as starting offsets.
//
// [Migration.RollbackChoices] counts in advance how many duplicates each choice causes.
//
// # Guarantees
//
//   - C is never guessed, clamped or replaced by "latest".
//   - A plan migrates all of its partitions or none.
//   - Every step checks before it writes.
//   - Only Start and [Migration.ResumeWave] resume a connector. Start requires that the
//     stored offsets, config, topic IDs, partitions and log ranges match the plan.
//   - If the response to a write is lost, the outcome is unknown until it is read back.
//
// The package does not start Flink, create topics, produce records, or write to
// Connect's internal topics.
//
// # Errors
//
// An [*offsetmap.BlockedError] lists every finding that blocks a step. An error wraps
// [ErrDrift] if the clusters or a file no longer match the plan. [ExitStatus] maps an
// error to an exit status.
//
// # Examples
//
// The program in examples/quickstart/demo runs a whole migration in one process and
// needs only Go. The program in examples/embed adds custom checks with [WithChecks] and
// telemetry with [WithObserver].
package migration
