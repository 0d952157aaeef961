//go:build e2e

package cutover

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// One of two workers is killed after the start and never returns. M then lags behind what its task
// has copied. Resuming Flink at M + 1 would duplicate records; resuming at the offset derived from
// the target's end does not. The rollback uses the other worker.
func TestAWorkerIsKilledForGood(t *testing.T) {
	l := jvm.Get(t)
	properties := maps.Clone(labOptions(lab.DefaultVersion).Worker)
	properties["scheduled.rebalance.max.delay.ms"] = "8000" // until then, the killed worker's tasks are not reassigned
	// The first worker leads the group, and is not killed.
	o := lab.WorkerOptions{Group: "killed-for-good", OffsetFlushInterval: time.Minute, Properties: properties}
	stays, goes := l.StartWorker(t, o), l.StartWorker(t, o)
	stage := jvms(t, l)
	stage.Connect = stays.RESTURL
	if err := killedWithoutRestart(t.Context(), newTestEnv(t, stage), strings.TrimPrefix(goes.RESTURL, "http://"), func() { goes.Kill(t) }); err != nil {
		t.Fatal(err)
	}
}

func killedWithoutRestart(ctx context.Context, env *testEnv, worker string, kill func()) error {
	const c = 50
	topic := env.topic("orders")
	parts := []topicPartition{{Topic: topic}, {Topic: topic, Partition: 1}}
	if err := env.create(ctx, 2, topic); err != nil {
		return err
	}
	for _, tp := range parts {
		if err := env.flinkCopied(ctx, tp, 100, c); err != nil {
			return err
		}
	}
	mig, err := env.created(ctx, []string{topic})
	if err != nil {
		return err
	}
	plan, err := planWhenStable(ctx, mig, request(snapshot(positionAt(topic, 0, c), positionAt(topic, 1, c))))
	if err != nil {
		return err
	}
	if _, err := mig.Apply(ctx, plan); err != nil {
		return err
	}
	if err := start(ctx, mig, plan); err != nil {
		return err
	}
	const all = 400
	for _, tp := range parts {
		if err := produce(ctx, env.source, tp, 100, all); err != nil {
			return err
		}
	}
	if err := env.until(ctx, func() (bool, error) {
		ends, err := env.ends(ctx, topic)
		return ends[parts[0]] >= all && ends[parts[1]] >= all, err
	}); err != nil {
		return err
	}
	status, err := env.connect.Status(ctx, env.connector)
	if err != nil {
		return err
	}
	n := 0
	for _, task := range status.Tasks {
		if task.WorkerID == worker {
			n++
		}
	}
	if n != 1 {
		return fmt.Errorf("%d of the tasks %+v are on %s", n, status.Tasks, worker)
	}
	kill()
	defer env.stop(context.WithoutCancel(ctx))
	if mig, err = env.migration([]string{topic}); err != nil {
		return err
	}
	var back *migration.RolledBack
	if err := env.until(ctx, func() (bool, error) {
		back, err = mig.Rollback(ctx, plan, migration.RollbackOptions{})
		if errors.Is(err, migration.ErrOutcomeUnknown) || errors.Is(err, connectrest.ErrOutcomeUnknown) || errors.Is(err, migration.ErrNotKnown) {
			env.log("run again: %v", err)
			return false, nil
		}
		return err == nil, err
	}); err != nil {
		return err
	}
	end, err := offsetmap.Next(all)
	if err != nil {
		return err
	}
	repeated, doubts := back.Boundary.Repeated()
	behind := int64(0)
	for i, tp := range parts {
		n, _ := end.Sub(back.Boundary.Partitions[i].Next)
		behind += n
		if next := back.Boundary.Next(tp); next != end || repeated != 0 || len(doubts) > 0 {
			return fmt.Errorf("%s goes back to %s, of %d records that were copied; %d repeated, doubts %q", tp, next, all, repeated, doubts)
		}
	}
	env.log("M + 1 of both partitions would repeat %d records", behind)
	if behind == 0 {
		return errors.New("nothing was copied beyond M, so the kill shows nothing")
	}
	// Simulate Flink from there, and let the oracle count.
	before, want := map[topicPartition]int64{}, map[topicPartition]expectedRecords{}
	for _, tp := range parts {
		before[tp], want[tp] = c, span(tp, c, all+50)
		if err := errors.Join(produce(ctx, env.source, tp, all, all+50), produce(ctx, env.target, tp, all, all+50)); err != nil {
			return err
		}
	}
	twice, err := env.expectNoLoss(ctx, before, want)
	if err != nil {
		return err
	}
	return check(twice[parts[0]]+twice[parts[1]] == 0, "records came twice: %v", twice)
}
