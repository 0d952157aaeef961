// Package migration replaces a Flink job that only copies Kafka topics with a
// MirrorMaker 2 MirrorSourceConnector, and proves that no record was lost.
//
// This is the lower level, with one method for each step. Package workspace builds on it, and
// also owns the migration file, the locks and the files of a migration's directory.
//
// # Offsets
//
// C is the next offset that the stopped Flink job would have read from a partition.
// Package [flinkstate] reads C from a savepoint. M is the offset that Kafka Connect
// stores for the partition: the last offset that was copied. The cutover writes
// M = C - 1. A rollback returns the offsets C' to Flink. C' is M + 1, or higher
// if the target already has later records.
//
// # Cutover
//
// [New] returns a [Migration]. [Migration.Cutover] checks everything while the job runs, stops
// the job, and runs the steps below.
//
// Unlike the Cutover of a workspace, it stops the job even without an approval, and nothing is then
// copied until it is called with one. It writes no report and no evidence archive.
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
// Any process that has the plan and the journal can run or repeat a step. To keep the journal in your
// database, implement [journal.Journal]. The journal of a workspace is always a file.
//
// A built-in check that could not run can often be waived, so the approver should review the waivers
// in the plan's Body.Acceptances.
//
// # Attestations
//
// [Migration.MakePlan] lists the attestations that [PlanRequest] lacks.
// Confirm.ClustersAndTopics must contain each cluster's id, such as MkU3OEVBNTcwNTJENDM2Qk, and
// not an alias.
//
// # Partitions added after the start
//
// [Migration.Watch] compares every current partition of the planned topics, and every topic
// that the connector has begun to select. This includes those that appear while Watch runs.
// They have "added": true in the proof, and are compared from offset 0 on both clusters. With
// shards, an added partition is assigned to a shard by its name.
//
// A topic may have existed at the start and been selected later. Its partitions are compared
// from their log start offset, if the target begins with that record. This needs topic ids
// (Kafka 2.8).
//
//   - If the target does not have the partition yet, the outcome is nothing-to-copy for an
//     empty partition, and pending otherwise.
//   - If retention deleted the first records before they were compared, the outcome is
//     unprovable, and the rest is compared. [Migration.Follow] with a checkpoint avoids this,
//     unless the records expired before MirrorMaker 2 read them.
//   - If the connector copied a topic that the login cannot list on the source, the topic has
//     no outcome. The proof is not-proven, and names the topic.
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
// # How C' is found
//
// A killed worker leaves records on the target that Connect has not committed. Rollback
// therefore compares the end of the target with the source:
//
//   - If the target has no source record from M + 1 onward, C' is M + 1.
//   - If it has the records from M + 1 to n - 1, C' is n. If it also has k records after the
//     missing record n, those k are duplicated.
//   - If a record could be the copy of either of two identical records, C' is that record's
//     offset. If records may be copies of expired source records, C' is M + 1. In both cases
//     the count of duplicates is a lower bound, as it is with compacted or expired records or
//     an open transaction.
//   - With new writes, an unreadable log or more than the search limit, C' is M + 1 and the
//     number of duplicates is unknown.
//
// The search limit is 1,000,000 records or 256 MiB for each partition. The time limit is 200 ms
// for each partition, and at least five minutes in total. Timestamps narrow the search. With
// LogAppendTime on the target, everything since C is read.
//
// boundary.json stores M + 1 under "partitions" and C' under "delivered". Both are computed
// again before Flink gets them, and a difference is refused (rollback/boundary-changed).
//
// # The wait for late commits
//
// After it stops the connector, Rollback waits until the offsets have settled, and records them
// in the journal. Later steps do not wait again while all of these hold:
//
//   - The journal has no later resume or stop, and the connector is STOPPED with no tasks.
//   - Connect's offsets are the recorded ones, or those that Apply has written since.
//   - The connector has no new active topic.
//
// A connector that Create made and that was never resumed needs no wait either. For any other
// connector that may have run, Cutover waits before it stops Flink. Returning the topics to
// Flink waits again only if Flink may be running: the target has changed since the rollback, or
// Flink was already given offsets.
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
// An [*offsetmap.BlockedError] lists every finding that blocks a step, with its fix.
// An error wraps [ErrDrift] if the clusters or a file no longer match the plan.
// [ExitStatus] maps an error to an exit status. Package advice says how to continue after an error.
//
// # Examples
//
// The program in examples/embed runs a whole migration with package workspace, and needs
// only Go. An example of that package adds a custom check with [WithChecks].
//
// # Testing your own tool
//
// Package workspacetest runs the clusters, a worker and a Flink job in memory. To test the
// single steps without Flink, copy ExampleMigration. It uses franz-go's kfake as the clusters,
// and package connecttest as a worker that really copies.
//
//   - Copy its savepoint, flinkstate/testdata/savepoints/flink-1.20-stop-p2/savepoint, into
//     your test data.
//   - Write the records that the job has read to both clusters. MakePlan looks for them on the
//     target.
//   - Shorten [WithObservationWindow]. By default MakePlan watches for other writers for 5
//     seconds.
package migration

// For maintainers:
//
//   - reconcile.go has the loop of every step. Each write is journaled before and after it happens. Ask history.View
//     what has happened; only code that lists or audits every entry reads the entries themselves.
//   - A cutover has four phases: check, try and create the connector, replace the job, and finish. ReplaceJob in
//     cutover_phases.go shows the order of the pause. A cutover never changes the Migration.
//   - A draft is judged by the checks of a plan, on the facts that the stop will produce (preflight/afterstop.go).
//     The journal keeps the assessment's sample for the checks after the stop (assess.go).
//   - To keep the pause short, a cutover reuses the slow checks, reads the last records ahead, and lets consecutive
//     steps share one observation (pause.go).
//   - leftovers.go clears what a rollback has left in the connector. The draft is checked as if that were done.
//   - A cutover puts its connector in service, and a rollback takes it out (service.go). The proof of a plan is the
//     service's comparison with the option Strict (watch_plan.go). Without WithService, the service's state is in memory.
//   - If an operator owns the job or the connector, each change is a patch of its resource (operator.go, strimzi.go).
