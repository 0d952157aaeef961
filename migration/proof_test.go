package migration_test

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestUntilIsReadAsItIsWritten(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]migration.Until{
		"end":        {},
		"boundary":   migration.UntilFirst(1),
		"boundary=3": migration.UntilFirst(3),
		"records=7":  migration.UntilRecords(7),
		"caught-up":  migration.UntilCaughtUp(),
	} {
		got, err := migration.ParseUntil(text)
		if err != nil || got != want || got.String() != text {
			t.Errorf("%s: %s, %v", text, got, err)
		}
		raw, err := json.Marshal(want)
		var back migration.Until
		if err := errors.Join(err, json.Unmarshal(raw, &back)); err != nil || back != want {
			t.Errorf("%s: %s, %v", raw, back, err)
		}
	}
	for _, text := range []string{"", "never", "records", "records=", "records=0", "records=-1", "boundary=x", "end=1", "caught-up=1", "records=99999999999999999999"} {
		if u, err := migration.ParseUntil(text); err == nil {
			t.Errorf("%q is read as %s", text, u)
		}
	}
	if _, err := json.Marshal(migration.UntilFirst(0)); err != nil {
		t.Error(err)
	}
}

func TestWatchStopsAtItsUntilCondition(t *testing.T) {
	t.Parallel()
	w := started(t)
	for p := range int32(3) {
		w.source.produce(t, p, 20)
	}
	for _, tt := range []struct {
		until migration.Until
		most  int64 // records of a partition
	}{
		{migration.UntilFirst(1), 1},
		{migration.UntilFirst(4), 4},
		{migration.UntilRecords(5), 1 << 30},
		{migration.UntilCaughtUp(), 1 << 30},
	} {
		proof, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Until: tt.until, Within: time.Minute})
		if err != nil || proof.Until != tt.until {
			t.Fatalf("until %s: %v, %+v", tt.until, err, proof)
		}
		for _, p := range proof.Partitions {
			if p.Records > tt.most || p.Pending != 0 {
				t.Errorf("until %s: %s has %d records, %d pending", tt.until, p.TopicPartition, p.Records, p.Pending)
			}
		}
		if n := len(proof.Lag); n == 0 || n > 512 || proof.Lag[n-1].Copied != proof.Copied {
			t.Errorf("until %s: lag %+v, and %d copied", tt.until, proof.Lag, proof.Copied)
		}
	}
	for _, u := range []migration.Until{migration.UntilFirst(0), migration.UntilRecords(-2)} {
		if proof, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Until: u}); err == nil || proof != nil {
			t.Errorf("until %s: it was watched", u)
		}
	}
}

// The first records from C can be proven while the rest are pending. The whole range cannot.
func TestWatchProvesTheFirstRecordsWhileTheRestArePending(t *testing.T) {
	t.Parallel()
	w := started(t)
	if err := w.connect.Stop(t.Context(), "mm2"); err != nil {
		t.Fatal(err)
	}
	w.await("STOPPED")
	w.source.produce(t, 0, 5)
	o := migration.WatchOptions{Until: migration.UntilFirst(1), Within: time.Minute}
	if proof, err := w.steps.Watch(t.Context(), w.plan, o); migration.ExitStatus(err) != migration.ExitDrift || proof.Outcome != "proven" {
		t.Errorf("got %v, want a proof of the first records that names the stopped connector", err)
	}
	o = migration.WatchOptions{Until: migration.UntilCaughtUp(), Within: time.Minute, Quiet: time.Second}
	proof, err := w.steps.Watch(t.Context(), w.plan, o)
	if !errors.Is(err, migration.ErrNotProven) || proof.Pending != 5 || !slices.ContainsFunc(proof.Lag, func(p migration.LagPoint) bool { return p.Lag == 5 }) {
		t.Errorf("%v, %+v", err, proof)
	}
}

func withMaxDuplicates(most *offsetmap.Attestation[int64]) func(*fixture) {
	return func(w *fixture) { w.maxDuplicates = most }
}

// At-least-once delivery causes duplicates. A proof allows no more than the attested limit.
func TestDuplicatesAreComparedWithTheAttestedLimit(t *testing.T) {
	t.Parallel()
	for name, most := range map[string]int64{"none is bearable": 0, "one less is": 2, "as many are": 3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := started(t, withMaxDuplicates(offsetmap.Attest(most, "li", "the consumers drop them")))
			w.target.duplicateLast(t, 0, 3)
			tooMany := most < 3
			p, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute})
			if p == nil || p.Repeated != 3 || p.Missing != 0 || p.Bearable == nil || *p.Bearable != (migration.DuplicateLimit{MaxDuplicates: most, By: "li"}) {
				t.Fatalf("%+v, %v", p, err)
			}
			if errors.Is(err, migration.ErrTooManyDuplicates) != tooMany || (err != nil) != tooMany || (p.Outcome == "too-many-repeated") != tooMany {
				t.Errorf("outcome %s, %v", p.Outcome, err)
			}
			if tooMany {
				for _, part := range []string{"3 duplicates were counted, and li allowed", "can be acknowledged", "orders-0: 3 of", "source offset 40, again at target offset "} {
					if !strings.Contains(err.Error(), part) {
						t.Errorf("%v\nwant %q in it", err, part)
					}
				}
				if got := migration.ExitStatus(err); got != migration.ExitProof {
					t.Errorf("exit status %d", got)
				}
			}
			// Each shard may be within the limit while their sum is not.
			whole, err := migration.MergeProofs(w.plan, w.shards(2, migration.WatchOptions{})...)
			if err != nil || whole.Outcome != p.Outcome {
				t.Errorf("merged: %s, %v, want %s", whole.Outcome, err, p.Outcome)
			}
		})
	}
}

// The attested maxDuplicates applies to the whole plan.
func TestTheDuplicateLimitAppliesToTheSumOfShards(t *testing.T) {
	t.Parallel()
	w := started(t, withMaxDuplicates(offsetmap.Attest(int64(3), "li", "the consumers drop them")))
	from := w.source.wrote[1]
	w.source.produce(t, 1, 5)
	if _, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute}); err != nil {
		t.Fatal(err)
	}
	w.target.duplicateLast(t, 0, 2)
	w.target.wrote[1] = from
	w.target.produce(t, 1, 2)
	parts := w.shards(2, migration.WatchOptions{})
	for _, p := range parts {
		if p.Outcome != "proven" || p.Repeated != 2 {
			t.Fatalf("shard %s: %s, %d repeated", p.Shard, p.Outcome, p.Repeated)
		}
	}
	whole, err := migration.MergeProofs(w.plan, parts...)
	if err != nil || whole.Outcome != "too-many-repeated" || !errors.Is(whole.Err(), migration.ErrTooManyDuplicates) {
		t.Errorf("%s, %v, %v", whole.Outcome, err, whole.Err())
	}
}

// An old or edited proof may say "proven" although it exceeds the plan's attested limit.
// Nothing may rely on that stored outcome.
func TestAProofIsCheckedAgainstThePlansDuplicateLimit(t *testing.T) {
	t.Parallel()
	w := started(t, withMaxDuplicates(offsetmap.Attest(int64(2), "li", "the consumers drop them")))
	w.target.duplicateLast(t, 0, 3)
	p, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute})
	if !errors.Is(err, migration.ErrTooManyDuplicates) {
		t.Fatal(err)
	}
	p.Outcome, p.Bearable = "proven", nil
	list, err := w.steps.AcceptanceList(t.Context(), w.plan, migration.AcceptanceRequest{Proof: p, Between: time.Second})
	if err == nil || !strings.Contains(err.Error(), "ended with too-many-repeated") || list.Complete {
		t.Errorf("accepted: %v", err)
	}
	if p.Outcome != "proven" || p.Bearable != nil {
		t.Error("the proof that was given is changed")
	}
	if held := p.HeldTo(w.plan); held.Outcome != "too-many-repeated" || !errors.Is(held.Err(), migration.ErrTooManyDuplicates) {
		t.Errorf("%+v", held)
	}
}
