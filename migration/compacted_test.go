package migration_test

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func (s *side) setCompacted(t *testing.T) {
	t.Helper()
	policy := []kadm.AlterConfig{{Name: "cleanup.policy", Value: new("compact")}}
	if _, err := s.admin.AlterTopicConfigs(t.Context(), policy, "orders"); err != nil {
		t.Fatal(err)
	}
}

// updateKeys writes new values of 53 keys to orders-2, and waits until they are on the target. The
// first record has a key of its own, because kfake would otherwise move the log start when it compacts.
// The last record is copied in a batch of its own, because kfake never compacts the last batch.
func (w *fixture) updateKeys(n int) {
	w.Helper()
	w.copyKeys(n - 1)
	w.copyKeys(1)
}

func (w *fixture) copyKeys(n int) {
	w.Helper()
	for range n {
		i := w.source.wrote[2]
		r := &kgo.Record{Topic: "orders", Partition: 2, Key: fmt.Append(nil, "key ", min(i, 1+i%53)), Value: fmt.Append(nil, i)}
		if err := w.source.client.ProduceSync(w.Context(), r).FirstErr(); err != nil {
			w.Fatal(err)
		}
		w.source.wrote[2]++
	}
	for ; w.Context().Err() == nil; time.Sleep(10 * time.Millisecond) {
		ends, err := w.target.admin.ListEndOffsets(w.Context(), "orders")
		if err != nil {
			w.Fatal(err)
		}
		if ends["orders"][2].Offset == int64(w.source.wrote[2]) {
			return
		}
	}
}

// keyedCutover has started a migration of orders, in which only the partition 2 has records.
func keyedCutover(t *testing.T, compactedSource bool, waivers ...offsetmap.Acceptance) *fixture {
	t.Helper()
	w := preparedEmpty(t, newestWorker, nil)
	if w.target.setCompacted(t); compactedSource {
		w.source.setCompacted(t)
	}
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	request := w.requestFrom("", "")
	request.Acceptances = waivers
	var err error
	if w.plan, err = w.steps.MakePlan(t.Context(), request); err != nil {
		t.Fatal(err)
	}
	w.applyAndStart("test")
	return w
}

func TestWatchAndFollowProveHotKeysByTheirLatestValues(t *testing.T) {
	t.Parallel()
	w := keyedCutover(t, true)
	check := func(p *migration.Proof, err error) {
		t.Helper()
		if err != nil || p.Copied != 54 || p.Repeated+p.Foreign > 0 || !slices.Contains(p.Partitions[2].Limits, migration.Limit{Kind: migration.LimitLatestValues}) {
			t.Fatalf("error %v, want 54 keys proven by their latest values: %+v", err, p)
		}
	}
	for _, cleaner := range []*side{w.target, w.source} {
		w.updateKeys(120)
		cleaner.Compact()
		check(w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute}))
	}
	cleaners, enough := []*side{w.target, w.source}, errors.New("enough")
	_, err := w.steps.Follow(t.Context(), w.plan, migration.FollowOptions{Every: 200 * time.Millisecond, For: time.Minute, Round: func(p *migration.Proof, err error) error {
		if p.Outcome != "proven" && len(cleaners) == 2 && !slices.Contains(p.Partitions[2].Limits, migration.Limit{Kind: migration.LimitLatestValues}) {
			return nil // a slow machine has not read the first gap yet
		}
		if one := p.Partitions[2]; one.Outcome != "proven" || one.Copied != 54 || one.End.String() != strconv.Itoa(w.source.wrote[2]) {
			t.Errorf("error %v, want a round that proves 54 keys up to the end: %+v", err, one)
		}
		if len(cleaners) == 0 {
			return enough
		}
		w.updateKeys(60)
		cleaners[0].Compact()
		cleaners = cleaners[1:]
		return nil
	}})
	if !errors.Is(err, enough) {
		t.Error(err)
	}
}

func TestWatchAcceptsACompactedTargetOnlyWithAWaiver(t *testing.T) {
	t.Parallel()
	const mismatch = "the target is compacted and the source is not"
	waived := keyedCutover(t, false, accept("target/cleanup-policy", "orders"))
	changed := keyedCutover(t, true) // the source's policy changes after the start
	policy := []kadm.AlterConfig{{Name: "cleanup.policy", Value: new("delete")}}
	if _, err := changed.source.admin.AlterTopicConfigs(t.Context(), policy, "orders"); err != nil {
		t.Fatal(err)
	}
	watch := func(w *fixture) (*migration.Proof, error) {
		return w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute})
	}
	for _, w := range []*fixture{waived, changed} {
		w.updateKeys(120)
		if p, err := watch(w); err != nil || p.Copied != 120 || !slices.Equal(p.Limits(), []string{mismatch}) {
			t.Fatalf("before compaction: error %v, want every record, and the mismatch as a limit: %+v", err, p)
		}
		w.target.Compact()
	}
	if p, err := watch(waived); err != nil || p.Copied != 54 || len(p.Limits()) != 2 {
		t.Errorf("with the waiver: error %v, want 54 keys and two limits: %+v", err, p)
	}
	if _, err := watch(changed); !errors.Is(err, migration.ErrNotProven) || !strings.Contains(err.Error(), "orders-2: unprovable: "+mismatch) {
		t.Errorf("without the waiver: %v, want an unprovable partition that names the mismatch", err)
	}
}
