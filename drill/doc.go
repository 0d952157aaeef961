// Package drill switches topics and their consumer groups to a standby cluster and back,
// with a gate at each step.
//
//	d, err := drill.New(config)
//	report, err := d.Switch(ctx, drill.There, drill.Consent{})
//
// [Drill.Switch] passes as many gates as it can and says what it waits for: an
// *offsetmap.BlockedError names what people have to do, an *[ApprovalError] a plan to review.
// Call it again, from any process, and it goes on. [Drill.Rehearse] touches neither a
// production group nor a connector.
//
// Each leg has the same gates:
//
//  1. [Ready]: one connector runs, the opposite one does not, and both could be planned.
//     Neither makes a loop or a clash with other flows, which the last gate checks again.
//  2. [WritesStopped]: the ends stand still over a window, and no transaction is open.
//  3. [Copied]: the other side has the records up to those ends, compared one by one.
//  4. [GroupsTranslated]: an approved translation plan is applied and read back.
//  5. [CopyStopped]: the connector is STOPPED, and the other side's ends are noted.
//  6. [ConsumersSwitched]: the groups are seen on the other side, and only there.
//  7. [CopyReversed]: by an approved offset plan, the opposite connector starts at the noted
//     ends, so that it copies only what was written there.
//
// The two connectors never run together: topics keep their names, so records would loop.
// Both clusters must be alive; for a lost source, see package translate. The drill starts
// and stops no application.
package drill
