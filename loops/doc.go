// Package loops finds replication loops and conflicts between flows. It writes nothing.
//
// [Check] analyzes all flows together; they need not be running. It traces every topic that
// exists or is listed by name, under the names that the flows would give it.
// [Watch] reads the records of running flows, so it also finds a loop that passes through
// an unlisted replicator.
//
// Both return sorted findings. A check that could not run yields a blocking finding with
// Unmade set. [Remedy] says how to fix a finding. No finding contains a record's key or value.
//
// # Checks
//
// [Check] reports:
//
//   - loop/cycle: a topic is copied back into itself, through any number of clusters.
//   - loop/growing-names: a.logs, b.a.logs, a.b.a.logs and so on.
//   - loop/no-topics: a flow selects no visible topic. This is a warning.
//   - clash/offset-syncs: two flows write to one offset-syncs topic.
//   - clash/target-topic: records are duplicated, or two sources are mixed in one topic.
//   - clash/alias: one alias names two clusters, or two aliases name one.
//
// [Watch], which is "flinkmm2 loops --live", reports:
//
//   - loop/returned: an old record is written again. Three copies block, while two copies or
//     LogAppendTime warn.
//   - loop/growth: with --producers-stopped, any new record in a source topic, even from an
//     upstream flow.
//   - loop/provenance: Replicator's __replicator_id header. It blocks if it names the record's
//     own topic and cluster. The header format comes from published output; Replicator itself
//     was not tested.
//
// Watch takes the newest 100 records of each partition, and searches up to 16 MiB for originals
// from before the window. An incomplete search blocks, unless it already found a copy under
// LogAppendTime.
package loops
