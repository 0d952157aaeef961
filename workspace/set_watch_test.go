package workspace_test

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

type roundsByName = map[string]migration.Round

func byName(rounds []migration.Round) roundsByName {
	all := roundsByName{}
	for _, r := range rounds {
		all[r.Name] = r
	}
	return all
}

func problemOf(r migration.Round) error {
	if r.Unreadable != nil || r.Status == nil {
		return r.Unreadable
	}
	return r.Status.Err()
}

// A setWatcher is a running Set.Watch that makes each round only when the test has taken the one before.
type setWatcher struct {
	*settest.Env
	t      *testing.T
	rounds chan roundsByName
	log    bytes.Buffer // valid after stop
	stop   func()
	ahead  atomic.Int64 // of the watcher's clock
	// foreign is how many of the next rounds are each preceded by another producer's record in orders.
	foreign atomic.Int64
}

func startSetWatcher(t *testing.T) *setWatcher {
	t.Helper()
	return startSetWatcherEvery(t, 50*time.Millisecond)
}

func startSetWatcherEvery(t *testing.T, every time.Duration) *setWatcher {
	t.Helper()
	t.Parallel()
	w := &setWatcher{Env: settest.Start(t, connecttest.WithOffsetFlushInterval(100*time.Millisecond)), t: t, rounds: make(chan roundsByName)}
	set := w.Set
	set.Options.Logger = slog.New(slog.NewTextHandler(&w.log, nil))
	set.Options.Steps = []migration.Option{migration.WithClock(func() time.Time { return time.Now().Add(time.Duration(w.ahead.Load())) }, ctxtime.Sleep)}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	go func() {
		defer close(w.rounds)
		afterRound := func(r []migration.Round) {
			w.rounds <- byName(r)
			if w.foreign.Load() > 0 {
				w.foreign.Add(-1)
				w.WriteForeign("orders")
			}
		}
		_, err := set.Watch(ctx, workspace.WatchOptions{Follow: &migration.FollowOptions{Every: every}, Rounds: afterRound})
		if err != nil {
			t.Errorf("Watch has ended with %v, want no error", err)
		}
	}()
	w.stop = func() {
		cancel()
		for range w.rounds { // it waits for the end
		}
	}
	t.Cleanup(w.stop)
	return w
}

func (w *setWatcher) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// until returns the first round that has what the test waits for.
func (w *setWatcher) until(what string, has func(roundsByName) bool) (last roundsByName) {
	w.t.Helper()
	for last = range w.rounds {
		if has(last) {
			return last
		}
	}
	w.t.Fatalf("no round shows %s; the last is %+v", what, last)
	return nil
}

// proven waits for a round that proves more than the given number of records, and has no problem.
func (w *setWatcher) proven(name string, above int64) migration.Round {
	w.t.Helper()
	return w.until("a proof of "+name, func(all roundsByName) bool {
		r := all[name]
		return problemOf(r) == nil && r.Proof != nil && r.Proof.Outcome == "proven" && r.Proof.Records > above
	})[name]
}

func (w *setWatcher) stateFile(name, file string) string {
	w.t.Helper()
	text, err := os.ReadFile(filepath.Join(w.Set.Dir, name, "state", file))
	w.must(err)
	return string(text)
}

func TestSetWatch_FollowsAMigrationThroughARollbackAndASecondCutover(t *testing.T) {
	w := startSetWatcher(t)
	w.until("an empty directory", func(all roundsByName) bool { return len(all) == 0 })
	flink, path := w.AddMigration("orders")
	alone := w.StartAlone(path)
	first := w.proven("orders", 0)
	journal, proof := w.stateFile("orders", "journal.jsonl"), w.stateFile("orders", "proof.json")
	later := w.proven("orders", w.proven("orders", first.Proof.Records).Proof.Records)
	if w.stateFile("orders", "journal.jsonl") != journal || w.stateFile("orders", "proof.json") != proof {
		t.Error("a round without news has changed the journal or the proof")
	}
	if !strings.Contains(strings.Join(later.Proof.Limits(), ""), "verified by an earlier run") || later.Status.Stage != migration.StageProven || len(later.Offsets) != settest.Partitions {
		t.Errorf("got %+v with the limits %q, want a continued proof, the stage proven and the stored offsets", later, later.Proof.Limits())
	}

	_, err := alone.Rollback(t.Context(), workspace.RollbackOptions{})
	w.must(err)
	w.until("that the unfinished rollback leaves nothing copying", func(all roundsByName) bool {
		r := all["orders"]
		return r.Status.Stage == migration.StageRolledBack && r.Status.Copying == "nothing" && r.Unreadable == nil
	})
	back, err := alone.Rollback(t.Context(), workspace.RollbackOptions{
		NewSavepoint: filepath.Join(t.TempDir(), "savepoint"), FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "ana", "the cutover stopped it"),
	})
	w.must(err)
	w.WriteForeign("orders") // as a job that changes its records would
	w.must(flink.Restore(t.Context(), back.Savepoint.Location))
	w.until("that the plan is left alone", func(all roundsByName) bool {
		r := all["orders"]
		if r.Proof != nil && r.Proof.Foreign+r.Proof.Altered+r.Proof.Missing > 0 {
			t.Errorf("the plan was judged after its rollback: %+v", r.Proof)
		}
		return r.Status.Stage == migration.StageHandedBack && r.Status.Copying != "nothing" && r.Proof == nil && problemOf(r) == nil
	})
	if results, err := w.Set.Watch(t.Context(), workspace.WatchOptions{}); err != nil || len(results) != 1 || results[0].Value != nil {
		t.Errorf("a single watch gives %+v, %v; want no proof and no error", results, err)
	}
	if w.stateFile("orders", "proof.json") != proof {
		t.Error("the proof was replaced after the rollback")
	}

	w.must(alone.SetJob(flink.JobID(), ""))
	w.StartAlone(path)
	if second := w.proven("orders", 0); second.Proof.Plan == first.Proof.Plan || !strings.Contains(w.stateFile("orders", "proof.json"), second.Proof.Plan) {
		t.Errorf("the proof is of plan %s, want a saved proof of the second plan", second.Proof.Plan)
	}
	w.must(os.Rename(path, path+".old"))
	w.until("that the connector has no files", func(all roundsByName) bool {
		status := all["orders"].Status // a round that the rename has interrupted has none
		return status != nil && status.Failure == migration.FailureNoFiles
	})
	w.stop()
	if !strings.Contains(w.log.String(), "the connector is rolled back, and nothing has taken its place") {
		t.Errorf("the log does not mention the rollback:\n%s", &w.log)
	}
}

func TestSetWatch_ComparesAfterTheRollbackWindowOnlyIfAskedTo(t *testing.T) {
	w := startSetWatcher(t)
	_, path := w.AddMigration("orders")
	w.StartAlone(path)
	w.proven("orders", 0)
	w.ahead.Store(int64(1000 * time.Hour))
	r := w.until("no proof", func(all roundsByName) bool { return all["orders"].Proof == nil })["orders"]
	if problemOf(r) != nil || r.Status.ConnectorState != "RUNNING" || r.Status.LagSeconds == nil || len(r.Offsets) == 0 {
		t.Errorf("got %+v, want the state, the lag and the stored offsets", r)
	}
	w.stop()

	w.Set.Options.Steps = []migration.Option{migration.WithClock(func() time.Time { return time.Now().Add(1000 * time.Hour) }, ctxtime.Sleep)}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err := w.Set.Watch(ctx, workspace.WatchOptions{Follow: &migration.FollowOptions{For: time.Hour}, Rounds: func(all []migration.Round) {
		r = all[0]
		cancel()
	}})
	if err != nil || r.Proof == nil {
		t.Errorf("with For: got %+v and %v, want a proof", r, err)
	}
}

func TestSetWatch_RecordsInFlightAreNoProblem(t *testing.T) {
	w := startSetWatcher(t)
	_, path := w.AddMigration("orders")
	w.StartAlone(path)
	w.proven("orders", 0)
	journal := w.stateFile("orders", "journal.jsonl")
	w.Worker.Inject(connecttest.SilencePartition{Topic: "orders"})
	r := w.until("pending records", func(all roundsByName) bool { return all["orders"].Proof.Pending > 0 })["orders"]
	if problemOf(r) != nil || w.stateFile("orders", "journal.jsonl") != journal {
		t.Errorf("got %v, want no error and no entry in the journal", problemOf(r))
	}
}

func TestSetWatch_DoesNotJournalEachRoundWithAnotherProducer(t *testing.T) {
	w := startSetWatcher(t)
	_, path := w.AddMigration("orders")
	w.StartAlone(path)
	w.proven("orders", 0)
	w.Idle("orders")
	const written = 8
	before := strings.Count(w.stateFile("orders", "journal.jsonl"), "\n")
	w.foreign.Store(written)
	w.until("each record of the other producer", func(all roundsByName) bool { return all["orders"].Proof.OtherWriterRecords() == written })
	if added := strings.Count(w.stateFile("orders", "journal.jsonl"), "\n") - before; added >= written/2 {
		t.Errorf("the journal has grown by %d entries, want none for most rounds", added)
	}
	w.ahead.Store(int64(61 * time.Minute))
	if r := w.proven("orders", 0); r.Proof.OtherWriterRecords() != written {
		t.Errorf("got %+v, want all %d records, which are no longer a disruption", r.Proof, written)
	}
}

// The job's records lack the headers or the timestamps of the source's, as is common.
func TestWatch_DoesNotJudgeAPlanOnceFlinkWritesAgain(t *testing.T) {
	f, w, _ := idleAfterCutover(t)
	ctx, other, rounds := t.Context(), f.open(), 0
	target, err := kgo.NewClient(kgo.SeedBrokers(f.Target...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	f.must(err)
	defer target.Close()
	f.follow(w, func(p *migration.Proof, verdict error) bool {
		if rounds == 0 && p.Outcome != "proven" { // on a busy machine, a round ends before it has read everything
			return false
		}
		if rounds++; rounds == 1 {
			f.rollBack(other)
			f.must(target.ProduceSync(ctx, &kgo.Record{Topic: p.Partitions[0].TargetTopic, Value: []byte("changed by the job")}).FirstErr())
			f.must(f.Produce(ctx, 2))
			f.must(f.JobManager.CatchUp(ctx))
		} else if _, final := p.Next(); final || p.Foreign > 0 || !strings.Contains(verdict.Error(), "not judged") {
			t.Errorf("round %d has the verdict %v, want that the plan is not judged", rounds, verdict)
		}
		return rounds == 4
	})
	_, err = w.Watch(ctx, workspace.WatchOptions{})
	f.wantError(err, migration.ErrNotProven, "not judged")
	if kept, err := migration.ReadProof(filepath.Join(w.Dir(), "proof.json")); err != nil || kept.Outcome != "proven" || kept.RolledBack {
		t.Errorf("the stored proof is %+v, %v; want the one from before the rollback", kept, err)
	}
	f.wantStatus(w, migration.StageHandedBack, 0)
}

// A round remembers few records, so it must tell a long replay from another producer by reading the logs again.
func TestSetWatch_CountsALongReplayAsDuplicates(t *testing.T) {
	f, _ := afterCutover(t, time.Hour)
	f.StopLoad()
	const records = 3000
	f.must(f.Produce(t.Context(), records))
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	var last *migration.Proof
	crashed := false
	_, err := workspace.Set{Dir: filepath.Dir(filepath.Dir(f.path))}.Watch(ctx, workspace.WatchOptions{
		Follow: &migration.FollowOptions{Every: 100 * time.Millisecond},
		Rounds: func(all []migration.Round) {
			switch last = all[0].Proof; {
			case last == nil:
			case last.Foreign+last.Missing+last.Altered+last.OutOfOrder > 0 || len(last.Disruptions) > 0:
				t.Errorf("got %+v, want only duplicates", last)
				cancel()
			case !crashed && last.Outcome == "proven":
				crashed = true
				f.Worker.Kill()
				f.must(f.Worker.Restart(ctx))
			case last.Repeated == last.Records:
				cancel()
			}
		},
	})
	if err != nil || last == nil || last.Repeated < records {
		t.Errorf("got %+v and %v, want each record counted as a duplicate", last, err)
	}
}
