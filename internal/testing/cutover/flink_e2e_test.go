//go:build e2e

package cutover

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var flinkVersions = flag.String("cutover.flink", strings.Join(lab.Matrix(flinklab.Flink1, flinklab.Flink2), ","), "releases of Flink that savepoints are restored on, with commas between")

// TestFlink carries the progress of real Flink jobs over to a real worker.
// Every record has an id, and the ids on the target say what became of it.
// Canceling a job after a savepoint leaves the sink's transaction open, and its records before
// C are lost when it aborts.
func TestFlink(t *testing.T) {
	flinklab.Require(t)
	stage := jvms(t, jvm.Get(t))
	stage.Patience = 2 * time.Minute
	stage.Figures = &Figures{}
	defer func() { keep(t, "Flink\n"+stage.Figures.String()) }()
	runAllVersions(t, strings.Split(*flinkVersions, ","), func(t *testing.T, version string) {
		for _, guarantee := range []offsetmap.SinkGuarantee{offsetmap.SinkExactlyOnce, offsetmap.SinkAtLeastOnce} {
			t.Run(string(guarantee)+"/stopped with savepoint", func(t *testing.T) {
				stoppedWithSavepoint(t, newTestEnv(t, stage), version, guarantee)
			})
		}
		t.Run("native savepoint, there and back", func(t *testing.T) {
			migrateAndRollBack(t, newTestEnv(t, stage), version, "native")
		})
		t.Run("savepoint and cancel", func(t *testing.T) {
			savepointAndCancel(t, newTestEnv(t, stage), version)
		})
	})
}

// stoppedWithSavepoint runs a whole migration while producers write continuously. Flink copies the
// records before the savepoint, and MirrorMaker 2 the rest.
func stoppedWithSavepoint(t *testing.T, env *testEnv, version string, guarantee offsetmap.SinkGuarantee) {
	ctx := t.Context()
	defer env.stop(context.WithoutCancel(ctx))
	env.scenario = "Flink " + version + ", " + string(guarantee)
	orders, payments := env.topic("orders"), env.topic("payments")
	must(t, errors.Join(env.create(ctx, 3, orders), env.create(ctx, 2, payments)))
	quiet := topicPartition{Topic: payments, Partition: 1} // no record before the start
	busy := []topicPartition{{Topic: orders, Partition: 0}, {Topic: orders, Partition: 1}, {Topic: orders, Partition: 2}, {Topic: payments, Partition: 0}}
	producers := env.produceContinuously(ctx, 0, 2, 50*time.Millisecond, busy...)
	defer producers.stop()

	o := env.job(version, guarantee, orders, payments)
	o.Name, o.Keep = "copy "+env.prefix, true
	job := flinklab.Start(t, o)
	m := env.askingFlink(t, job.REST(t), o.Name, orders, payments)
	_, err := m.Create(ctx)
	must(t, err)
	// With transactions, a visible record comes from a completed checkpoint.
	env.awaitEnds(t, kgo.ReadCommitted(), 100, busy...)
	snap, err := flinkstate.ReadDir(job.Savepoint(t, env.dir))
	must(t, err)
	_, err = planWhenStable(ctx, m, flinkRequest(snap, guarantee, offsetmap.StoppedWithSavepoint))
	expectBlockedBy(t, err, "flink/job-running ", "flink/stop-contradicted ")

	snap, err = flinkstate.ReadDir(job.StopWithSavepoint(t, env.dir))
	must(t, err)
	c := positionsOf(t, snap)
	for _, tp := range busy {
		if c[tp] < 100 {
			t.Errorf("the savepoint has C = %d for %s, of which the target showed 100 records before it", c[tp], tp)
		}
	}
	expectIDs(t, env, "what Flink copied", c, busy...)

	_, err = planWhenStable(ctx, m, flinkRequest(snap, guarantee, offsetmap.Canceled))
	expectBlockedBy(t, err, "flink/end-contradicted ", "flink/unclean-stop ")
	plan, err := planWhenStable(ctx, m, flinkRequest(snap, guarantee, offsetmap.StoppedWithSavepoint))
	must(t, err)
	if !slices.ContainsFunc(plan.Body.Findings, func(f offsetmap.Finding) bool {
		return f.Check == "flink/job-evidence" && strings.Contains(f.Detail, "FINISHED") && strings.Contains(f.Detail, "stopped with savepoint")
	}) {
		t.Errorf("the plan does not say that Flink has shown the stop: %v", plan.Body.Findings)
	}
	plan, err = env.throughAFile(plan)
	must(t, err)
	must(t, env.applyTwiceAndVerify(ctx, m, plan, len(busy)))
	before, err := env.ends(ctx, orders, payments)
	must(t, err)
	_, err = m.Start(ctx, plan, migration.Approval{Digest: plan.Digest, By: "suite"})
	must(t, err)
	must(t, produce(ctx, env.source, quiet, 0, 50))
	// MirrorMaker copies what waited for it, and also what comes while it runs.
	env.awaitRecordsAfter(t, before, 100, busy...)
	all, err := producers.stop()
	must(t, err)
	all[quiet] = 50

	want, total := map[topicPartition][2]int{}, 0
	for tp, n := range all {
		want[tp] = [2]int{int(c[tp]), n}
		total += n - int(c[tp])
	}
	must(t, env.expectCopied(ctx, before, want))
	expectIDs(t, env, "everything", ends(all), append(busy, quiet)...)

	proof, err := m.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience})
	must(t, err)
	if proof.Records != int64(total) || proof.Missing != 0 || proof.Repeated != 0 || len(proof.Partitions) != len(all) {
		t.Errorf("the proof counts %d records, want %d; %d missing, %d repeated, %d partitions", proof.Records, total, proof.Missing, proof.Repeated, len(proof.Partitions))
	}
	for _, p := range proof.Partitions {
		if first, known := p.First.Value(); !known || first != c[p.TopicPartition] {
			t.Errorf("%s: the first record copied is that at %s, and C = %d", p.TopicPartition, p.First, c[p.TopicPartition])
		}
	}
	t.Logf("Flink %s copied %v, MirrorMaker 2 %d records from there on", version, c, total)

	if guarantee == offsetmap.SinkExactlyOnce {
		o.Name, o.Keep = "", false
		rollBackFromSavepoint(t, env, m, plan, o, all)
	}
}

// savepointAndCancel takes a savepoint and cancels the job. That looks like a clean stop, but the
// savepoint counts records that never become visible.
func savepointAndCancel(t *testing.T, env *testEnv, version string) {
	ctx := t.Context()
	defer env.stop(context.WithoutCancel(ctx))
	orders := env.topic("orders")
	must(t, env.create(ctx, 2, orders))
	both := []topicPartition{{Topic: orders, Partition: 0}, {Topic: orders, Partition: 1}}
	for _, tp := range both {
		must(t, produce(ctx, env.source, tp, 0, 200))
	}
	o := env.job(version, offsetmap.SinkExactlyOnce, orders)
	o.CheckpointInterval = time.Hour // the savepoint is the only one
	job := flinklab.Start(t, o)
	env.awaitEnds(t, kgo.ReadUncommitted(), 200, both...)
	savepoint := job.Savepoint(t, env.dir)
	job.Cancel(t)
	snap, err := flinkstate.ReadDir(savepoint)
	must(t, err)
	copied := map[topicPartition]int64{both[0]: 200, both[1]: 200}
	if diff := cmp.Diff(copied, positionsOf(t, snap)); diff != "" {
		t.Errorf("positions of the savepoint (-want +got):\n%s", diff)
	}
	expectIDs(t, env, "after the cancel", nil, both...)

	m, err := env.migration([]string{orders})
	must(t, err)
	_, err = m.Create(ctx)
	must(t, err)
	scopes := openScopes(t, env, both...)
	var open []string
	for _, scope := range scopes {
		open = append(open, "target/open-transaction "+scope)
	}
	var prepared []string // as the state and the coordinators say, whatever is attested
	for _, sink := range snap.Sinks {
		for _, t := range sink.Transactions {
			prepared = append(prepared, "flink/sink-transactions "+t.TransactionalID)
		}
	}
	slices.Sort(prepared)
	prepared = slices.Compact(prepared)
	must(t, check(len(prepared) > 0, "the savepoint names no prepared transaction"))
	// What the open transactions may hold is not proven either way.
	prepared = append([]string{"boundary/unproven " + offsetmap.TopicScope(both[0].Topic)}, prepared...)
	silent, damaged := *snap, *snap // silent as files of before metadata version 4 are
	silent.Kind, silent.MetadataVersion = flinkstate.KindUnknown, 3
	damaged.Kind = flinkstate.KindUnknown
	for _, told := range []struct {
		what string
		end  offsetmap.FlinkEnd
		snap *flinkstate.Snapshot
		want []string
	}{
		{"the truth", offsetmap.Canceled, snap, slices.Concat(prepared, []string{"flink/unclean-stop "}, open)},
		{"a stop that was none", offsetmap.StoppedWithSavepoint, snap, slices.Concat(prepared, []string{"flink/stop-contradicted "}, open)},
		{"a stop that was none, and the savepoint does not say", offsetmap.StoppedWithSavepoint, &silent, slices.Concat(prepared, open)},
		{"a stop that was none, and what the savepoint says is damaged", offsetmap.StoppedWithSavepoint, &damaged, slices.Concat(prepared, []string{"flink/stop-contradicted kind-unknown"}, open)},
	} {
		must(t, env.expectNothingHappens(ctx, []string{orders}, func() error {
			_, err := planWhenStable(ctx, m, flinkRequest(told.snap, offsetmap.SinkExactlyOnce, told.end))
			if got := blockers(err); !slices.Equal(got, told.want) {
				return fmt.Errorf("%s is attested: blocked by %q, want %q: %w", told.what, got, told.want, err)
			}
			return check(strings.Contains(err.Error(), "restore the job from the savepoint"), "the refusal does not tell what to do: %w", err)
		}))
	}
	// A savepoint that contradicts the attestations cannot be waived.
	contradicted := flinkRequest(snap, offsetmap.SinkExactlyOnce, offsetmap.StoppedWithSavepoint)
	for _, scope := range scopes {
		contradicted.Acceptances = append(contradicted.Acceptances, offsetmap.Acceptance{Check: "target/open-transaction", Scope: scope, Reason: "never mind", By: "suite"})
	}
	_, err = planWhenStable(ctx, m, contradicted)
	if got := blockers(err); !slices.Equal(got, append(prepared, "flink/stop-contradicted ")) {
		t.Errorf("a false attestation whose open transactions were accepted is blocked by %q: %v", got, err)
	}

	// The fix that the refusal suggests is enough.
	o.Restore = savepoint
	snap, err = flinkstate.ReadDir(flinklab.Start(t, o).StopWithSavepoint(t, env.dir))
	must(t, err)
	if diff := cmp.Diff(copied, positionsOf(t, snap)); diff != "" {
		t.Errorf("positions after the stop (-want +got):\n%s", diff)
	}
	expectIDs(t, env, "after the stop", copied, both...)
	_, err = planWhenStable(ctx, m, flinkRequest(snap, offsetmap.SinkExactlyOnce, offsetmap.StoppedWithSavepoint))
	must(t, err)
}

// askingFlink is a migration that asks the cluster at url about the job.
func (env *testEnv) askingFlink(t *testing.T, url, job string, topics ...string) *migration.Migration {
	t.Helper()
	client, err := flinkrest.New(url)
	must(t, err)
	t.Cleanup(client.CloseIdleConnections)
	asking := *env
	asking.options = append(slices.Clone(env.options), migration.WithFlink(client, flinkrest.Job{Name: job}))
	m, err := asking.migration(topics)
	must(t, err)
	return m
}

// expectBlockedBy checks that all the given findings block. Each is a check and a scope prefix.
// The running job may cause other findings too.
func expectBlockedBy(t *testing.T, err error, want ...string) {
	t.Helper()
	got := blockers(err)
	for _, w := range want {
		if !slices.ContainsFunc(got, func(b string) bool { return strings.HasPrefix(b, w) }) {
			t.Errorf("blocked by %q, want %q: %v", got, w, err)
		}
	}
}

// openScopes names the open transactions on the target as findings do, in their
// order.
func openScopes(t *testing.T, env *testEnv, of ...topicPartition) []string {
	t.Helper()
	asked := kadm.TopicsSet{}
	for _, tp := range of {
		asked.Add(tp.Topic, tp.Partition)
	}
	described, err := env.admin.target.DescribeProducers(t.Context(), asked)
	must(t, err)
	var open []offsetmap.Finding
	described.EachProducer(func(p kadm.DescribedProducer) {
		if p.CurrentTxnStartOffset >= 0 {
			open = append(open, offsetmap.Finding{Scope: fmt.Sprintf("%s-%d:%d", p.Topic, p.Partition, p.ProducerID)})
		}
	})
	slices.SortFunc(open, offsetmap.Finding.Compare)
	var scopes []string
	for _, f := range open {
		scopes = append(scopes, f.Scope)
	}
	return scopes
}

// blockers are the findings that block a plan, with their scopes.
func blockers(err error) []string {
	blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
	if !ok {
		return nil
	}
	var out []string
	for _, f := range blocked.Findings {
		out = append(out, f.Check+" "+f.Scope)
	}
	slices.Sort(out)
	return out
}

func (env *testEnv) job(version string, guarantee offsetmap.SinkGuarantee, topics ...string) flinklab.Options {
	return flinklab.Options{
		Version: version, Source: env.Source, Target: env.Target, Topics: topics,
		Group: env.prefix, Guarantee: guarantee, Isolation: offsetmap.ReadUncommitted,
	}
}

func flinkRequest(snap *flinkstate.Snapshot, guarantee offsetmap.SinkGuarantee, end offsetmap.FlinkEnd) migration.PlanRequest {
	r := request(snap)
	r.Source = "source"
	r.Attestations.SinkGuarantee.Value, r.Attestations.FlinkStopped.Value = guarantee, end
	return r
}

// positionsOf returns C of each partition that the job has read.
func positionsOf(t *testing.T, snap *flinkstate.Snapshot) map[topicPartition]int64 {
	t.Helper()
	src, err := snap.Source("source")
	must(t, err)
	out := map[topicPartition]int64{}
	for _, p := range src.Partitions {
		if c, known := p.Next.Value(); known {
			out[p.TopicPartition] = c
		}
	}
	return out
}

// awaitEnds waits until the end offset of each target partition is at least n.
func (env *testEnv) awaitEnds(t *testing.T, level kgo.IsolationLevel, n int64, of ...topicPartition) {
	t.Helper()
	must(t, env.until(t.Context(), func() (bool, error) {
		now, err := env.endsAt(t.Context(), level, of...)
		for _, end := range now {
			if end < n {
				return false, err
			}
		}
		return true, err
	}))
}

func (env *testEnv) awaitRecordsAfter(t *testing.T, before map[topicPartition]int64, n int64, of ...topicPartition) {
	t.Helper()
	must(t, env.until(t.Context(), func() (bool, error) {
		now, err := env.ends(t.Context(), topicsOf(of)...)
		for _, tp := range of {
			if now[tp] < before[tp]+n {
				return false, err
			}
		}
		return true, err
	}))
}

// endsAt returns the target's end offsets under the isolation level.
func (env *testEnv) endsAt(ctx context.Context, level kgo.IsolationLevel, of ...topicPartition) (map[topicPartition]int64, error) {
	list := env.admin.target.ListEndOffsets
	if level == kgo.ReadCommitted() {
		list = env.admin.target.ListCommittedOffsets
	}
	listed, err := list(ctx, topicsOf(of)...)
	if err := errors.Join(err, listed.Error()); err != nil {
		return nil, err
	}
	out := map[topicPartition]int64{}
	listed.Each(func(o kadm.ListedOffset) {
		if tp := (topicPartition{Topic: o.Topic, Partition: o.Partition}); slices.Contains(of, tp) {
			out[tp] = o.Offset
		}
	})
	return out, check(len(out) == len(of), "%d of %d partitions were listed", len(out), len(of))
}

func topicsOf(tps []topicPartition) []string {
	seen := map[string]bool{}
	for _, tp := range tps {
		seen[tp.Topic] = true
	}
	return slices.Sorted(maps.Keys(seen))
}

func ends(counts map[topicPartition]int) map[topicPartition]int64 {
	out := map[topicPartition]int64{}
	for tp, n := range counts {
		out[tp] = int64(n)
	}
	return out
}

// expectIDs checks that a read_committed consumer sees exactly the first n ids in each target
// partition, each once.
func expectIDs(t *testing.T, env *testEnv, when string, n map[topicPartition]int64, of ...topicPartition) {
	t.Helper()
	seen, err := env.ids(t.Context(), of...)
	must(t, err)
	for _, tp := range of {
		count := map[string]int{}
		for _, id := range seen[tp] {
			count[id]++
		}
		missing, twice := 0, 0
		for i := range n[tp] {
			id := fmt.Sprintf("%s/%d", tp, i)
			switch count[id] {
			case 0:
				missing++
			case 1:
			default:
				twice++
			}
			delete(count, id)
		}
		if missing > 0 || twice > 0 || len(count) > 0 {
			t.Errorf("%s: %s: of %d ids %d are missing and %d came more than once; %d others are there", when, tp, n[tp], missing, twice, len(count))
		}
	}
}

// ids reads the ids of the committed records of target partitions.
func (env *testEnv) ids(ctx context.Context, of ...topicPartition) (map[topicPartition][]string, error) {
	end, err := env.endsAt(ctx, kgo.ReadCommitted(), of...)
	if err != nil {
		return nil, err
	}
	from := map[string]map[int32]kgo.Offset{}
	maps.DeleteFunc(end, func(_ topicPartition, offset int64) bool { return offset == 0 })
	for tp := range end {
		if from[tp.Topic] == nil {
			from[tp.Topic] = map[int32]kgo.Offset{}
		}
		from[tp.Topic][tp.Partition] = kgo.NewOffset().AtStart()
	}
	// Control records are kept because one may be the last before the end.
	c, err := kgo.NewClient(append(clientOptions(env.Target), kgo.ConsumePartitions(from), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())...)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, env.Patience)
	defer cancel()
	got := map[topicPartition][]string{}
	for len(end) > 0 {
		fetches := c.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return nil, fmt.Errorf("reading the target up to %v: %w", end, err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			tp := topicPartition{Topic: r.Topic, Partition: r.Partition}
			if !r.Attrs.IsControl() {
				got[tp] = append(got[tp], idOf(r))
			}
			if r.Offset+1 >= end[tp] {
				delete(end, tp)
			}
		})
	}
	return got, nil
}
