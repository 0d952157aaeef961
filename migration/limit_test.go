package migration_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// hidingThree returns a started read_committed migration whose orders-0 ends with three hidden offsets,
// and the function that commits their transaction.
func hidingThree(t *testing.T) (w *fixture, commit func()) {
	t.Helper()
	w = preparedOn(t, newestWorker, map[string]string{"source.consumer.isolation.level": "read_committed"})
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	request := w.requestFrom("20", "32")
	request.Attestations.Isolation.Value = offsetmap.ReadCommitted
	var err error
	if w.plan, err = w.steps.MakePlan(t.Context(), request); err != nil {
		t.Fatal(err)
	}
	w.applyAndStart("test")
	producer, err := kgo.NewClient(kgo.SeedBrokers(w.source.ListenAddrs()...), kgo.TransactionalID("open"), kgo.TransactionTimeout(10*time.Minute), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(producer.Close)
	if err := errors.Join(producer.BeginTransaction(), producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("open")}).FirstErr()); err != nil {
		t.Fatal(err)
	}
	w.source.produce(t, 0, 2)
	return w, func() {
		if err := producer.EndTransaction(t.Context(), kgo.TryCommit); err != nil {
			t.Error(err)
		}
	}
}

const threeHidden = "an open transaction hides 3 source offsets"

func TestWatchNamesHiddenOffsetsAndProvesThemOnceTheyAreVisible(t *testing.T) {
	t.Parallel()
	w, commit := hidingThree(t)
	p, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Hour, VisibleOnly: true})
	if err != nil || !slices.Equal(p.Limits(), []string{threeHidden}) {
		t.Fatalf("got %+v and %v, want a proof at once that names the hidden offsets", p, err)
	}
	p, err = w.watchUntil(map[string]string{"orders-0": "waits-for-open-transaction"})
	if !errors.Is(err, migration.ErrNotProven) || !strings.Contains(err.Error(), "hides 3 offsets from offset 50 on") || !slices.Equal(p.Limits(), []string{threeHidden}) {
		t.Errorf("got the limits %q and %v, want no proof of the hidden offsets", p.Limits(), err)
	}
	committed := make(chan struct{})
	time.AfterFunc(200*time.Millisecond, func() { commit(); close(committed) })
	p, err = w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: 5 * time.Minute})
	if <-committed; err != nil || p.Copied != 33 || len(p.Limits()) > 0 {
		t.Errorf("got %+v and %v, want 33 proven records without a limit", p, err)
	}
}

func TestFollowStopsProvingWhileATransactionStaysOpenTooLong(t *testing.T) {
	t.Parallel()
	w, commit := hidingThree(t)
	enough, stage := errors.New("enough"), 0
	_, err := w.steps.Follow(t.Context(), w.plan, migration.FollowOptions{Every: 100 * time.Millisecond, For: 2 * time.Minute, Round: func(p *migration.Proof, _ error) error {
		named := slices.Contains(p.Limits(), threeHidden)
		switch outcome := p.Partitions[0].Outcome; {
		case outcome == "proven" && p.Copied == 33:
			return enough
		case stage == 0 && outcome == "proven" && named:
			w.mu.Lock()
			w.ahead, stage = w.ahead+5*time.Minute, 1
			w.mu.Unlock()
		case stage == 1 && outcome == "waits-for-open-transaction" && named:
			commit()
			stage = 2
		case stage < 2 && outcome == "proven":
			return errors.New("hidden offsets are proven")
		}
		return nil
	}})
	if !errors.Is(err, enough) || stage != 2 {
		t.Errorf("Follow has ended at stage %d with %v", stage, err)
	}
}

func TestAResumedWatchNamesWhatItTrustsAndThatItIgnoresTimestamps(t *testing.T) {
	t.Parallel()
	w, store := started(t), &memoryCheckpoint{}
	want := func(limits ...string) {
		t.Helper()
		p, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute, Checkpoint: store})
		if err != nil || !slices.Equal(p.Limits(), limits) {
			t.Fatalf("got %+v and %v, want the limits %q", p, err, limits)
		}
	}
	want()
	want("30 records verified by an earlier run")
	// An earlier run has met a record without a timestamp, which this one does not read.
	store.text = strings.Replace(store.text, `"first":`, `"untimed":true,"first":`, 1)
	for range 2 {
		want("compared without timestamp", "30 records verified by an earlier run")
	}
}

// The old job runs again at another address. The connector copies more records after it has stopped.
func TestEveryRoundNamesAJobThatCopiesWithoutKeys(t *testing.T) {
	t.Parallel()
	w, store := started(t), &memoryCheckpoint{}
	write := func(to *side, from, below int, keyed bool) {
		var all []*kgo.Record
		for n := from; n < below; n++ {
			r := &kgo.Record{Topic: "orders", Value: fmt.Append(nil, "late order ", n), Timestamp: began.Add(time.Duration(100+n) * time.Millisecond)}
			if keyed {
				r.Key = fmt.Append(nil, n%7)
			}
			all = append(all, r)
		}
		if err := to.client.ProduceSync(t.Context(), all...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	follow := func(store migration.CheckpointStore, records, foreign int64) *migration.Proof {
		t.Helper()
		enough, rounds := errors.New("enough"), 0
		last, err := w.steps.Follow(t.Context(), w.plan, migration.FollowOptions{Every: 200 * time.Millisecond, For: 5 * time.Minute, Checkpoint: store, Round: func(p *migration.Proof, _ error) error {
			if p.Outcome != "proven" {
				return nil
			}
			named := slices.Contains(p.Limits(), fmt.Sprintf("another producer wrote %d target records", foreign))
			if p.Copied != records || p.OtherWriterRecords() != foreign || named != (foreign > 0) {
				t.Errorf("a round has %+v and the limits %q, want %d copies and %d records of another producer", p.ProofCounts, p.Limits(), records, foreign)
			}
			if rounds++; rounds == 2 {
				return enough
			}
			return nil
		}})
		if !errors.Is(err, enough) {
			t.Fatalf("Follow has ended with %v", err)
		}
		return last
	}
	const copies = 45288
	write(w.source, 0, copies, true)
	follow(store, 30+copies, 0)
	write(w.target, 0, copies, false)
	write(w.source, copies, copies+10, true)
	follow(store, 40+copies, copies)
	follow(store, 40+copies, copies)
	list, _ := w.steps.AcceptanceList(t.Context(), w.plan, migration.AcceptanceRequest{Proof: follow(nil, 40+copies, copies), Between: time.Millisecond})
	if !slices.ContainsFunc(list.Points, func(c migration.Criterion) bool {
		return c.ID == migration.AcceptOneWriter && c.State == migration.NotProven
	}) || list.OtherWriterRecords != copies {
		t.Errorf("got %+v, want the criterion one-writer to be open", list)
	}
}
