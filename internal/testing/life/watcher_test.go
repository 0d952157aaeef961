package life

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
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

func (l *life) startWatcher(o migration.FollowOptions) *watcher {
	l.network.program.Store(&process{})
	ctx, cancel := context.WithCancel(l.ctx)
	var running sync.WaitGroup
	w := &watcher{stop: func() { cancel(); running.Wait() }}
	l.t.Cleanup(w.stop)
	set := workspace.Set{Dir: filepath.Dir(l.dir), Only: []string{filepath.Base(l.dir)}, Options: programOptions()}
	running.Go(func() {
		if _, err := set.Watch(ctx, workspace.WatchOptions{Follow: &o, Apply: true, Rounds: func(all []migration.Round) { w.last.Store(&all[0]) }}); err != nil {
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
		l.worker.Inject(connecttest.RepeatRecord{Record: connecttest.Record{Topic: "orders", Offset: end + 4}})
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
		for range 100 {
			l.must(l.produce("orders", 400)) // about twice as much
			time.Sleep(4 * time.Second)
		}
		if s := w.after(0).Status; s.Failure != migration.FailureComparisonBehind || s.LastProof != "outdated" || !strings.Contains(s.Next.Why, "--bytes-per-second") {
			t.Errorf("got %+v, want a comparison that is behind", s)
		}
		if r := w.after(60); r.Status.Stage != migration.StageProven || r.Proof.Copied < 100*400*partitions {
			t.Errorf("got %+v and %+v after the load, want every record proven", r.Status, r.Proof)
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
	})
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
		setPolicy := func(policy string) {
			_, err := kadm.NewClient(l.oracle.target).AlterTopicConfigs(l.ctx, []kadm.AlterConfig{{Name: "cleanup.policy", Value: &policy}}, stateTopic)
			l.must(err)
		}
		setPolicy("delete")
		want(migration.FailureStateTopic, "--add-config cleanup.policy=compact")
		setPolicy("compact")
		refusal := l.target.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Topic: stateTopic, Err: kerr.InvalidRecord, Count: -1})
		want(migration.FailureStateTopic, "cannot be saved")
		refusal.Remove()
		want("", "found every record")
	})
}
