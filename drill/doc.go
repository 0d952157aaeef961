// Package drill fails topics and their consumer groups over to a standby cluster and back.
// Each step is a gate that must pass before the next step runs.
//
//	d, err := drill.New(config)
//	report, err := d.Switch(ctx, drill.There, drill.Consent{})
//
// [Drill.Switch] passes as many gates as it can. An [*offsetmap.BlockedError] then says what
// the operator must do, or an [*ApprovalError] names a plan to review. Call Switch again,
// from any process, to continue. [Drill.Rehearse] changes neither a production group nor a
// connector.
//
// Failover and failback have the same gates:
//
//  1. [Ready]: one connector runs, the reverse connector does not, and both pass preflight.
//     Neither loops or clashes with other flows; the last gate checks that again.
//  2. [WritesStopped]: the end offsets do not change for a window, and no transaction is open.
//  3. [Copied]: the other cluster has the records up to those offsets, compared one by one.
//  4. [GroupsTranslated]: an approved translation plan is applied and read back.
//  5. [CopyStopped]: the connector is STOPPED, and the other cluster's end offsets are recorded.
//  6. [ConsumersSwitched]: the groups are active only on the other cluster.
//  7. [CopyReversed]: an approved offset plan starts the reverse connector at the recorded
//     end offsets, so that it copies only new records.
//
// The two connectors never run at the same time: topics keep their names, so records would
// loop. Both clusters must be available; if the source is lost, use package [translate].
// The drill does not start or stop applications.
//
// # Late writes
//
// Brokers cannot show a connected but idle producer. Before [CopyStopped], a late record
// reopens the earlier gates. Before [CopyReversed], it is the finding drill/late-writes. After
// that, the failback reports it as a foreign record.
//
// # What is compared
//
// The failover's proof compares every record from the last offset sync before the slowest
// group. A recording of package [translate] keeps the syncs that shorten it. Without such a
// sync, the proof compares the whole partition. The failback's proof compares everything that
// was written on the standby.
package drill
