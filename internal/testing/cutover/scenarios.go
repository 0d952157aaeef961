package cutover

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Scenario is one way that a migration can go.
type Scenario struct {
	Name string
	// Alone marks a scenario that kills the worker, so no other scenario may run at the same time.
	Alone bool
	run   func(context.Context, *testEnv) error
}

// Scenarios returns every scenario of the suite.
func Scenarios() []Scenario {
	all := []Scenario{
		{Name: "all steps", run: allSteps},
		{Name: "shapes at the boundary, read uncommitted", run: shapesAtTheBoundary(offsetmap.ReadUncommitted)},
		{Name: "shapes at the boundary, read committed", run: shapesAtTheBoundary(offsetmap.ReadCommitted)},
		{Name: "transaction open across C, read uncommitted", run: openAcrossC},
		{Name: "transaction open from C on, read committed", run: openFromC},
		{Name: "compacted topic", run: compactedTopic},
		{Name: "worker killed while it copies", Alone: true, run: workerKilled},
		{Name: "partition added after the start", run: addedAfterTheStart},
		{Name: "added partition and topic are compared", run: addedAreCompared},
		{Name: "duplicates of a killed worker are acknowledged", Alone: true, run: duplicatesAcknowledged},
		{Name: "topic recreated after the start", run: recreatedAfterTheStart},
		{Name: "rollback before the start", run: rollbackBeforeStart},
		{Name: "rollback to the group", run: rollbackToGroup},
		{Name: "second migration after a rollback", run: migrateRollBackMigrate},
		{Name: "rollback to an older offset", run: rollbackToOlderOffset},
		{Name: "from another connector, and back", run: fromAnotherConnector},
		{Name: "two waves under load", run: twoWaves},
		{Name: "renamed topic", run: renamedTopic},
		{Name: "backup restored", run: backupRestored},
		{Name: "nothing copied", run: nothingCopied},
		{Name: "lock by a transactional id", run: lockedByKafka},
		{Name: "plan edited in memory", run: editedInMemory},
		{Name: "readers on the wrong cluster", run: readersOnWrongCluster},
		{Name: "offset written by hand, then rollback", run: writtenByHand},
		{Name: "connector deleted by hand, then rollback", run: deletedByHand},
	}
	for _, step := range []string{"apply", "start"} {
		for _, m := range moves {
			all = append(all, Scenario{Name: m.name + " before " + step, run: movedBefore(step, m)})
		}
	}
	return all
}

// Run runs the scenario on a stage, and returns an error for anything unexpected. It uses t for a
// directory and a name, and does not fail t.
func (s Scenario) Run(t testing.TB, stage Stage) error {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	env := newTestEnv(t, stage)
	env.scenario = s.Name
	if s.Alone {
		env.scenario += fmt.Sprintf(", seed %d", stage.Seed)
	}
	defer func() { env.stop(context.WithoutCancel(ctx)) }()
	return s.run(ctx, env)
}
