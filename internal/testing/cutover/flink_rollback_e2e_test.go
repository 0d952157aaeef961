//go:build e2e

package cutover

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// migrateAndRollBack takes a job to MirrorMaker 2 and back by a savepoint in a format.
func migrateAndRollBack(t *testing.T, env *testEnv, version, format string) {
	ctx := t.Context()
	defer env.stop(context.WithoutCancel(ctx))
	env.scenario = "Flink " + version + ", " + format
	orders := env.topic("orders")
	must(t, env.create(ctx, 3, orders))
	tps := []topicPartition{{Topic: orders}, {Topic: orders, Partition: 1}}
	for _, tp := range tps {
		must(t, produce(ctx, env.source, tp, 0, 100))
	}
	o := env.job(version, offsetmap.SinkExactlyOnce, orders)
	o.Format = format
	job := flinklab.Start(t, o)
	env.awaitEnds(t, kgo.ReadCommitted(), 100, tps...)
	snap, err := flinkstate.ReadDir(job.StopWithSavepoint(t, env.dir))
	must(t, err)
	m, err := env.migration([]string{orders})
	must(t, err)
	_, err = m.Create(ctx)
	must(t, err)
	plan, err := planWhenStable(ctx, m, flinkRequest(snap, offsetmap.SinkExactlyOnce, offsetmap.StoppedWithSavepoint))
	must(t, err)
	must(t, env.applyTwiceAndVerify(ctx, m, plan, len(tps)))
	before, err := env.ends(ctx, orders)
	must(t, err)
	_, err = m.Start(ctx, plan, migration.Approval{Digest: plan.Digest, By: "suite"})
	must(t, err)
	all := map[topicPartition]int{{Topic: orders}: 160, {Topic: orders, Partition: 1}: 100, {Topic: orders, Partition: 2}: 30}
	must(t, errors.Join(produce(ctx, env.source, tps[0], 100, 160), produce(ctx, env.source, topicPartition{Topic: orders, Partition: 2}, 0, 30)))
	env.awaitRecordsAfter(t, before, 60, tps[0])
	env.awaitRecordsAfter(t, before, 30, topicPartition{Topic: orders, Partition: 2})
	rollBackFromSavepoint(t, env, m, plan, o, all)
}

// rollBackFromSavepoint stops MirrorMaker 2, and resumes the job from its savepoint rewritten to
// C'. The job must begin at C' in every partition, and the target must have every record once.
func rollBackFromSavepoint(t *testing.T, env *testEnv, m *migration.Migration, plan *offsetmap.Plan, o flinklab.Options, all map[topicPartition]int) {
	ctx := t.Context()
	back, err := m.Rollback(ctx, plan, migration.RollbackOptions{})
	must(t, err)
	r := flinkstate.Rewrite{Source: "source", Next: map[topicPartition]offsetmap.NextOffset{}}
	for _, p := range back.Boundary.Partitions {
		r.Next[p.TopicPartition] = p.Next
		if c, _ := p.Next.Value(); c != int64(all[p.TopicPartition]) {
			t.Errorf("%v: C' = %v of a partition with %d records, all of them copied", p.TopicPartition, p.Next, all[p.TopicPartition])
		}
	}
	p, err := flinkstate.PrepareRewriteDir(filepath.Dir(plan.Body.Savepoint.Location), r)
	must(t, err)
	to := filepath.Join(env.dir, "rewritten")
	rewritten, err := p.WriteDir(ctx, to)
	must(t, err)
	before, err := env.ends(ctx, topicsOf(keys(all))...)
	must(t, err)

	// Before the job runs, so that one which began at the end of the log would miss them.
	for tp, n := range all {
		must(t, produce(ctx, env.source, tp, n, n+40))
		all[tp] = n + 40
	}
	o.Restore = rewritten.Location
	job := flinklab.Start(t, o)
	env.awaitRecordsAfter(t, before, 40, keys(all)...)
	snap, err := flinkstate.ReadDir(job.StopWithSavepoint(t, env.dir))
	must(t, err)
	for tp, c := range positionsOf(t, snap) {
		if c != int64(all[tp]) {
			t.Errorf("%v: the restored job stands at %d of %d", tp, c, all[tp])
		}
	}
	expectIDs(t, env, "after the way back", ends(all), keys(all)...)
	seen, err := env.ids(ctx, keys(all)...)
	must(t, err)
	for tp, next := range r.Next {
		c, _ := next.Value()
		if at := slices.Index(seen[tp], fmt.Sprintf("%s/%d", tp, c)); int64(at) != c {
			t.Errorf("%v: the record at C' = %d is not the first behind those of MirrorMaker 2, it stands at %d", tp, c, at)
		}
	}
}

func keys(m map[topicPartition]int) []topicPartition {
	var out []topicPartition
	for tp := range m {
		out = append(out, tp)
	}
	return out
}
