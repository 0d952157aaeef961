// Package flinkmm2 is the root of a library that replaces a Flink job that copies Kafka
// topics with MirrorMaker 2, without losing a record, and proves it.
//
// # The four packages
//
// Each of these does one part of a migration. The program examples/steps uses them for a whole one.
//
//   - [github.com/flinkmm2/flinkmm2/flinkstate] reads a job's Kafka offsets from a savepoint.
//   - [github.com/flinkmm2/flinkmm2/offsetmap] maps them to the offsets of a connector, and seals them in a plan.
//   - [github.com/flinkmm2/flinkmm2/preflight] checks both clusters and the connector before anything is written.
//   - [github.com/flinkmm2/flinkmm2/connectrest] is the client for Kafka Connect.
//
// # Whole migrations
//
//   - [github.com/flinkmm2/flinkmm2/workspace] does what the program cmd/flinkmm2 does, on the same files. Most programs start here.
//   - [github.com/flinkmm2/flinkmm2/migration] runs single steps with your own clients, journal and locks.
//   - [github.com/flinkmm2/flinkmm2/compare] verifies any copy of a topic.
//   - [github.com/flinkmm2/flinkmm2/advice] says what to do about an error.
//
// Most programs need only fifteen names:
//
//   - workspace.Init writes the files for a job, from a workspace.Setup.
//   - workspace.Open reads them, with workspace.Options.
//   - workspace.Workspace.DryRun returns a draft, and a person gives a migration.Approval for its digest.
//   - workspace.Workspace.Cutover takes that approval in its workspace.CutoverOptions, and replaces the job.
//   - workspace.Workspace.Status, workspace.Workspace.Update and workspace.Workspace.Rollback follow the cutover.
//   - workspace.Set does the same for many jobs.
//   - migration.WithChecks adds your own checks.
//   - advice.Of explains an error, and compare.Run compares two topics.
//
// # The other packages
//
//   - Flink: flinkstate/flinkrest, assess and stores.
//   - Records of a migration: report, migration/journal, migration/evidence and migration/lock.
//   - Running mirrors: flow, delay, diagnose, loops, schemaids, translate, drill and mm2record.
//   - Kubernetes: kube and the packages below it.
//   - Logs, traces and metrics: the packages below telemetry.
//   - Servers in memory for your tests: workspace/workspacetest, connectrest/connecttest,
//     flinkstate/flinkrest/flinktest and flow/flowtest.
//   - clientprops reads the properties of a Java client, and predecessor reads the offsets of other replicators.
//
// This package holds only the earlier names of the steps, so that existing programs keep
// working. Each name says what replaces it.
package flinkmm2

//go:generate go run ./internal/testing/compat/genshim
