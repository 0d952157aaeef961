package life

import (
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file tests a process that watches for many rounds.

const every = 20 * time.Second

// A watcher runs watch --follow --apply in the background.
type watcher struct {
	last atomic.Pointer[migration.Round]
	stop func()
}

func (l *life) startWatcher(o migration.FollowOptions, otherDirs ...string) *watcher {
	l.network.program.Store(&process{})
	ctx, cancel := context.WithCancel(l.ctx)
	var running sync.WaitGroup
	w := &watcher{stop: func() { cancel(); running.Wait() }}
	l.t.Cleanup(w.stop)
	set := workspace.Set{Dir: filepath.Dir(l.dir), Only: []string{filepath.Base(l.dir)}, Options: programOptions()}
	for _, dir := range otherDirs {
		set.Only = append(set.Only, filepath.Base(dir))
	}
	keepOwn := func(all []migration.Round) {
		w.last.Store(&all[slices.IndexFunc(all, func(r migration.Round) bool { return r.Name == set.Only[0] })])
	}
	running.Go(func() {
		if _, err := set.Watch(ctx, workspace.WatchOptions{Follow: &o, Apply: true, Rounds: keepOwn}); err != nil {
			l.t.Error(err)
		}
	})
	time.Sleep(o.Every / 2)
	return w
}

// after returns the last of some more rounds.
func (w *watcher) after(rounds int) *migration.Round {
	time.Sleep(time.Duration(rounds) * every)
	return w.last.Load()
}

// lowestFetch returns a function that gives the lowest source offset that the program has fetched since its last call, or -1.
func (l *life) lowestFetch() func() int64 {
	var lowest atomic.Int64
	lowest.Store(-1)
	l.source.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		fetch := r.(*kmsg.FetchRequest)
		isOfProgram := fetch.MinBytes == 0 && fetch.MaxWaitMillis > 0
		for _, topic := range fetch.Topics {
			for _, p := range topic.Partitions {
				if isOfProgram && (lowest.Load() < 0 || p.FetchOffset < lowest.Load()) {
					lowest.Store(p.FetchOffset)
				}
			}
		}
		return nil, nil, false
	})
	return func() int64 { return lowest.Swap(-1) }
}

func TestWatcher_ReadsBackOnlyForARecordThatDoesNotMatch(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.write("orders", 50)
		w := l.startWatcher(migration.FollowOptions{Every: every})
		defer w.stop()
		fetched, saved := l.lowestFetch(), l.target.PartitionInfo(stateTopic, 0).HighWatermark
		r := w.after(3)
		written := l.target.PartitionInfo(stateTopic, 0).HighWatermark - saved
		if from := fetched(); from >= 0 || written != 3 || r.Proof.Outcome != "proven" || r.Proof.Plan == "" || time.Since(r.Status.LastProofAt) > 2*every {
			t.Errorf("three idle rounds fetch from %d, write %d records, and give %+v", from, written, r.Proof)
		}
		end := l.source.PartitionInfo("orders", 0).HighWatermark
		l.write("orders", 3)
		if later, from := w.after(1), fetched(); from != end || later.Proof.Copied != r.Proof.Copied+3*partitions {
			t.Errorf("a round with new records from %d fetches from %d, and gives %+v", end, from, later.Proof)
		}
		l.worker.Inject(connecttest.RepeatRecord{Topic: "orders", Offset: end + 4})
		l.write("orders", 3)
		if later, from := w.after(2), fetched(); from >= end || later.Proof.Repeated != 1 || later.Status.Stage != migration.StageProven {
			t.Errorf("a round with a duplicate fetches from %d, and gives %+v", from, later.Proof)
		}
	})
}

func TestWatcher_ReportsThatItFallsBehindAndCatchesUp(t *testing.T) {
	afterCutover(t, func(l *life) {
		w := l.startWatcher(migration.FollowOptions{Every: every, BytesPerSecond: 4000})
		defer w.stop()
		l.configure(l.source, "orders", "retention.ms", "-1")
		for range 100 {
			l.must(l.produce("orders", 400)) // about twice as much
			time.Sleep(4 * time.Second)
		}
		if s := w.after(0).Status; s.Failure != migration.FailureComparisonBehind || s.LastProof != "outdated" || !strings.Contains(s.Next.Why, "--bytes-per-second") {
			t.Errorf("got %+v, want a comparison that is behind", s)
		}
		l.configure(l.source, "orders", "retention.ms", "400000")
		if why := fmt.Sprint(w.after(2).Status.Why); !strings.Contains(why, "half of the retention") {
			t.Errorf("got %s, want the threat of retention", why)
		}
		l.configure(l.source, "orders", "retention.ms", "-1")
		if r := w.after(60); r.Status.Stage != migration.StageProven || r.Proof.Copied < 100*400*partitions {
			t.Errorf("got %+v and %+v after the load, want every record proven", r.Status, r.Proof)
		}
	})
}

func TestWatcher_CountsTheWaitingRecordsOfADeletedTopicAsMissing(t *testing.T) {
	withoutOracle(t, func(l *life) {
		w := l.startWatcher(migration.FollowOptions{Every: every})
		defer w.stop()
		l.worker.Inject(connecttest.SilencePartition{Topic: "payments"})
		l.write("payments", 7)
		if s := w.after(2).Status; s.Err() != nil {
			t.Errorf("got %v, want no problem while the records wait", s.Err())
		}
		l.must(l.source.DeleteTopic("payments"))
		if s := w.after(2).Status; s.Failure != migration.FailureProof || !strings.Contains(fmt.Sprint(s.Why), "7 offsets") {
			t.Errorf("got %s and %q, want the 7 records that were never copied", s.Stage, s.Why)
		}
	})
}

func (l *life) configure(c *kfake.Cluster, topic, key, value string) {
	_, err := kadm.NewClient(l.client(c)).AlterTopicConfigs(l.ctx, []kadm.AlterConfig{{Name: key, Value: &value}}, topic)
	l.must(err)
}

// withoutOracle is afterCutover without the operator's last visit, for logs that the oracle does not model.
func withoutOracle(t *testing.T, happen func(*life)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { live(t, cutoverSeed, happen) })
}

func TestWatcher_ReadsACompactedCopyOnce(t *testing.T) {
	for _, timestamps := range []string{"CreateTime", "LogAppendTime"} {
		t.Run(timestamps, func(t *testing.T) { readCompactedCopy(t, timestamps) })
	}
}

func readCompactedCopy(t *testing.T, timestamps string) {
	withoutOracle(t, func(l *life) {
		l.configure(l.target, "orders", "message.timestamp.type", timestamps)
		write := func(keys string) {
			for key := range strings.FieldsSeq(keys) {
				l.written++
				l.must(l.producer.ProduceSync(l.ctx, &kgo.Record{Topic: "orders", Key: []byte(key), Value: fmt.Append(nil, l.written)}).FirstErr())
			}
		}
		write("first")
		l.compareRecords()
		l.worker.Inject(connecttest.RepeatRecord{Topic: "orders", Offset: l.source.PartitionInfo("orders", 0).HighWatermark + 5})
		write("a b a b a c d")
		time.Sleep(2 * time.Minute) // the worker commits its offsets
		for _, c := range []*kfake.Cluster{l.source, l.target} {
			l.configure(c, "orders", "cleanup.policy", "compact")
		}
		l.source.Compact()
		w := l.startWatcher(migration.FollowOptions{Every: every})
		defer w.stop()
		fetched := l.lowestFetch()
		for range 3 {
			end := l.source.PartitionInfo("orders", 0).HighWatermark
			write("a d")
			if r, from := w.after(1), fetched(); from != end || r.Proof.Outcome != "proven" {
				t.Errorf("a round with new records from %d fetches from %d, and gives %+v", end, from, r.Proof)
			}
		}
		l.worker.Inject(connecttest.DropRecord{Topic: "orders", Offset: l.source.PartitionInfo("orders", 0).HighWatermark})
		write("e f g h i j k l m n o p")
		if r := w.after(2); r.Proof.Missing != 1 {
			t.Errorf("got %+v, want the lost key", r.Proof)
		}
	})
}

// Without timestamps, no record of such a partition shows where the copier is.
func TestWatcher_ReadsACompactedCopyOfEqualRecordsOnce(t *testing.T) {
	for cleaned, key := range map[string]func(int) int{
		"source":            func(i int) int { return bits.OnesCount(uint(i*i)) % 3 },
		"target":            func(i int) int { return i % 3 },
		"source and target": func(int) int { return 0 },
	} {
		t.Run(cleaned, func(t *testing.T) { withoutOracle(t, func(l *life) { l.readEqualRecords(key, cleaned) }) })
	}
}

func (l *life) readEqualRecords(key func(int) int, cleaned string) {
	l.compareRecords()
	l.configure(l.target, "orders", "message.timestamp.type", "LogAppendTime")
	end := func() int64 { return l.source.PartitionInfo("orders", 0).HighWatermark }
	writeRounds := func(rounds int) {
		for range rounds * 20 {
			l.written++
			l.must(l.producer.ProduceSync(l.ctx, &kgo.Record{Topic: "orders", Key: fmt.Append(nil, key(l.written)), Value: []byte("up")}).FirstErr())
			time.Sleep(every / 20)
		}
	}
	clusters := map[string]*kfake.Cluster{"source": l.source, "target": l.target}
	writeRounds(1)
	for _, c := range clusters {
		l.configure(c, "orders", "cleanup.policy", "compact")
		c.Compact() // the earlier records have no keys
	}
	writeRounds(4)
	for name, c := range clusters {
		if strings.Contains(cleaned, name) {
			c.Compact()
		}
	}
	writeRounds(4)
	w := l.startWatcher(migration.FollowOptions{Every: every})
	defer w.stop()
	fetched, compared := l.lowestFetch(), end()
	writeRounds(3)
	if r, from := w.after(1), fetched(); from != compared || r.Proof.Outcome != "proven" || r.Proof.Repeated != 0 {
		l.t.Errorf("rounds with new records from %d fetch from %d, and give %+v", compared, from, r.Proof)
	}
	l.worker.Inject(connecttest.RepeatRecord{Topic: "orders", Offset: end()})
	writeRounds(4)
	if r := w.after(1); r.Proof.Repeated != 1 {
		l.t.Errorf("got %+v, want one duplicate", r.Proof)
	}
	l.worker.Inject(connecttest.DropRecord{Topic: "orders", Offset: end()})
	for key := range 12 {
		l.must(l.producer.ProduceSync(l.ctx, &kgo.Record{Topic: "orders", Key: fmt.Append(nil, key), Value: []byte("down")}).FirstErr())
	}
	if r := w.after(5); r.Proof.Err() == nil {
		l.t.Errorf("got %+v, want the lost value", r.Proof)
	}
}

// writeBacklog writes more records than a watcher with slowRate compares in many turns.
func (l *life) writeBacklog() {
	for range 100 {
		l.must(l.produce("orders", 400))
		time.Sleep(100 * time.Millisecond)
	}
}

const slowRate = 20_000

func TestWatcher_ContinuesAfterRetentionHasOvertakenIt(t *testing.T) {
	for _, lost := range []int64{0, 1} {
		withoutOracle(t, func(l *life) {
			l.compareRecords()
			verified := l.source.PartitionInfo("orders", 0).HighWatermark
			if lost > 0 {
				l.worker.Inject(connecttest.DropRecord{Topic: "orders", Offset: verified + 5})
			}
			l.writeBacklog()
			l.must(l.source.DeleteRecords("orders", 0, verified+100))
			w := l.startWatcher(migration.FollowOptions{Every: every, BytesPerSecond: slowRate})
			defer w.stop()
			want := []string{"retention or a purge removed 100 offsets", "no copies of 1 offset"}[lost]
			if why := fmt.Sprint(w.after(6).Status.Why); !strings.Contains(why, want) || lost == 0 && !strings.Contains(why, "behind the copy") {
				t.Errorf("got %s, want %q before the comparison has caught up", why, want)
			}
			if s := w.after(30).Status; !strings.Contains(fmt.Sprint(s.Why), want) || (s.Err() == nil) != (lost == 0) {
				t.Errorf("got %q and %v at the end, want %q", s.Why, s.Err(), want)
			}
		})
	}
}

func TestWatcher_GivesAQuietConnectorItsTurnBesideABusyOne(t *testing.T) {
	withoutOracle(t, func(l *life) {
		busy := l.dir
		l.dir = filepath.Join(filepath.Dir(busy), "quiet")
		l.network.program.Store(&process{})
		_, err := workspace.Init(l.ctx, l.path(), workspace.Setup{
			Source: workspace.Cluster{Bootstrap: l.source.ListenAddrs()}, Target: workspace.Cluster{Bootstrap: l.target.ListenAddrs()},
			Connect: []string{l.worker.URL}, Connector: "quiet", Start: "earliest", Topics: []string{"refunds"},
		}, programOptions())
		l.must(err)
		l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
			_, err := w.UpdateWith(ctx, migration.UpdateOptions{Unattended: true})
			return err
		}))
		l.writeBacklog()
		w := l.startWatcher(migration.FollowOptions{Every: every, BytesPerSecond: slowRate}, busy)
		defer w.stop()
		for range 5 {
			l.must(l.produce("refunds", 3))
			if p, end := w.after(2).Proof, l.source.PartitionInfo("refunds", 0).HighWatermark; p.Outcome != "proven" || p.Copied != end*partitions {
				t.Errorf("got %+v, want %d proven records in each partition", p, end)
			}
		}
	})
}

func TestWatcher_KeepsTheOtherChecksWithoutAComparison(t *testing.T) {
	afterCutover(t, func(l *life) {
		l.edit(`  state: running\n`, "  state: running\n  verify: false\n")
		fetched := l.lowestFetch()
		w := l.startWatcher(migration.FollowOptions{Every: every})
		defer w.stop()
		l.write("orders", 3)
		r := w.after(2)
		if s := r.Status; fetched() >= 0 || r.Proof != nil || s.Err() != nil || s.Stage != migration.StageRunning || s.LastProof == "proven" || len(s.Next.Command) > 0 {
			t.Errorf("got %+v and %+v, want a healthy copy that is neither read nor proven", s, r.Proof)
		}
		defer l.worker.Inject(connecttest.SilencePartition{Topic: "orders"}).Remove()
		l.write("orders", 3)
		if s := w.after(8).Status; s.Failure != migration.FailureNoProgress {
			t.Errorf("got %+v, want the waiting records", s)
		}
		w.stop()
		l.edit(`  verify: false\n`, "")
		l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
			s, err := w.Status(ctx)
			if err == nil && s.LastProof == "proven" {
				t.Error("the proof from before the comparison was turned off counts again")
			}
			return err
		}))
	})
}

func TestACopyWithoutComparisonsIsNeverProven(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.edit(`  state: running\n`, "  state: running\n  verify: false\n")
		drop := l.worker.Inject(connecttest.DropRecord{Topic: "orders", Offset: l.source.PartitionInfo("orders", 0).HighWatermark})
		l.write("orders", 20)
		time.Sleep(time.Second)
		drop.Remove()
		l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
			draft, err := w.UpdateWith(ctx, migration.UpdateOptions{Repair: true})
			l.must(err)
			u, err := w.UpdateWith(ctx, migration.UpdateOptions{Repair: true, Approval: migration.Approval{Digest: draft.Digest, By: "operator"}})
			l.must(err)
			wantComparedOnce(t, u.Proof)
			s, err := w.Status(ctx)
			if err == nil && !strings.Contains(tables.LastProof(s), "connector.verify is false") {
				t.Errorf("a directory shows %q, want the reason", tables.LastProof(s))
			}
			if err == nil && (len(u.Rewinds) != 1 || s.Stage != migration.StageRunning) {
				t.Errorf("got %+v and the stage %s, want a repair and an unverified copy", u, s.Stage)
			}
			return err
		}))
	})
}

func TestASingleComparisonOfAnUnverifiedCopyIsNoProof(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.edit(`  state: running\n`, "  state: running\n  verify: false\n")
		l.write("orders", 20)
		l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
			for _, o := range []workspace.WatchOptions{
				{FromStart: true}, {Until: migration.UntilCaughtUp()}, {Shard: migration.Shard{Of: 2}}, {Shard: migration.Shard{Index: 1, Of: 2}},
			} {
				p, err := w.Watch(ctx, o)
				l.must(err)
				wantComparedOnce(t, p)
				report, err := w.Report(t.TempDir())
				l.must(err)
				if report.Verdict != "compared-once" {
					t.Errorf("after %+v, the report has the verdict %s: %s", o, report.Verdict, report.Summary)
				}
			}
			return nil
		}))
	})
}

func wantComparedOnce(t *testing.T, p *migration.Proof) {
	t.Helper()
	if text, err := p.Encode(); err != nil || p.Err() != nil || p.Outcome != "compared-once" || strings.Contains(string(text), "proven") {
		t.Errorf("got %v and %s, want a single comparison", cmp.Or(err, p.Err()), text)
	}
}

func TestWatcher_DoesNotUndoAnotherOne(t *testing.T) {
	afterCutover(t, func(l *life) {
		first := l.startWatcher(migration.FollowOptions{Every: every})
		defer first.stop()
		later := l.files()
		later.tasks = "3"
		var second *watcher
		l.inClone(func() {
			l.commit(later)
			second = l.startWatcher(migration.FollowOptions{Every: every})
		})
		defer second.stop()
		for range 100 {
			if time.Sleep(time.Second); l.live().config["tasks.max"] != later.tasks {
				l.t.Fatal("the later change was undone")
			}
		}
		if err := first.after(0).UpdateErr; !strings.Contains(fmt.Sprint(err), "another watching process") {
			t.Errorf("got %v, want the conflict", err)
		}
		l.commit(later)
		if r := first.after(2); r.UpdateErr != nil || r.Status.UpdatePending {
			t.Errorf("got %v with the same files, want no conflict", r.UpdateErr)
		}
	})
}

func TestWatcher_ReportsWhatIsWrongWithTheStateTopic(t *testing.T) {
	afterCutover(t, func(l *life) {
		w := l.startWatcher(migration.FollowOptions{Every: every})
		defer w.stop()
		want := func(failure migration.Failure, text string) {
			t.Helper()
			if s := w.after(2).Status; s.Failure != failure || !strings.Contains(s.Why[0], text) {
				t.Errorf("got %q and %q, want %q and %q", s.Failure, s.Why, failure, text)
			}
		}
		l.configure(l.target, stateTopic, "cleanup.policy", "delete")
		want(migration.FailureStateTopic, "--add-config cleanup.policy=compact")
		l.configure(l.target, stateTopic, "cleanup.policy", "compact")
		refusal := l.target.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Topic: stateTopic, Err: kerr.InvalidRecord, Count: -1})
		want(migration.FailureStateTopic, "cannot be saved")
		refusal.Remove()
		want("", "found every record")
	})
}

func TestWatcher_WaitsForARollbackToStopTheConnector(t *testing.T) {
	afterCutover(t, func(l *life) {
		var w *watcher
		l.inClone(func() { w = l.startWatcher(migration.FollowOptions{Every: time.Second}) })
		defer w.stop()
		rebalance := l.worker.Inject(connecttest.Rebalance{Path: "/connectors/copy/stop"})
		var beforeStop atomic.Pointer[migration.Round]
		time.AfterFunc(8*time.Second, func() {
			beforeStop.Store(w.last.Load())
			rebalance.Remove()
		})
		l.beginRollback()
		if before, after := beforeStop.Load().Status.Stage, w.after(1).Status.Stage; before != migration.StageProven || after != migration.StageRolledBack {
			t.Errorf("the stage is %s before the stop and %s after it, want proven and rolled-back", before, after)
		}
	})
}

func TestWatcher_EndsAComparisonWhenTheWorkersDie(t *testing.T) {
	withoutOracle(t, func(l *life) {
		l.worker.Inject(connecttest.SilencePartition{Topic: "orders"})
		w := l.startWatcher(migration.FollowOptions{Every: every})
		defer w.stop()
		time.Sleep(every/2 - time.Second/2)
		l.must(l.produce("orders", 3))
		time.Sleep(1500 * time.Millisecond) // the second comparison waits for the records
		l.worker.Kill()
		time.Sleep(every / 2)
		if r := w.after(2); r.OffsetsErr == nil {
			t.Errorf("got %+v, want the failed request of a later turn", r)
		}
	})
}

func TestWatcher_JournalsAnOccasionalProducerOnce(t *testing.T) {
	withoutOracle(t, func(l *life) {
		w := l.startWatcher(migration.FollowOptions{Every: every})
		defer w.stop()
		before := len(session.History(l.stateDir()).Entries)
		for range 2 {
			l.must(l.produceForeign(l.client(l.target), firstOrders, 1))
			if r := w.after(3); len(r.Proof.Disruptions) > 0 {
				t.Errorf("got %v, want no disruption once the producer is quiet", r.Proof.Disruptions)
			}
		}
		if added := len(session.History(l.stateDir()).Entries) - before; added != 1 {
			t.Errorf("the journal has %d new entries, want 1", added)
		}
	})
}
