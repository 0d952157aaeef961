package migration_test

import (
	"errors"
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
	want("30 records taken on trust from an earlier run")
	// An earlier run has met a record without a timestamp, which this one does not read.
	store.text = strings.Replace(store.text, `"first":`, `"untimed":true,"first":`, 1)
	for range 2 {
		want("compared without timestamp", "30 records taken on trust from an earlier run")
	}
}
