package migration_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/internal/testing/schematest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestShardsAreReadAsTheyAreWritten(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"0/1", "0/4", "3/4"} {
		if s, err := migration.ParseShard(text); err != nil || s.String() != text {
			t.Errorf("%s: %s, %v", text, s, err)
		}
	}
	for _, text := range []string{"", "1", "4/4", "-1/4", "0/0", "a/4", "1/b", "1/4/2", "auto"} {
		if s, err := migration.ParseShard(text); err == nil {
			t.Errorf("%q is read as %s", text, s)
		}
	}
	if got := (migration.Shard{}).String(); got != "all" {
		t.Error(got)
	}
}

// shards watches a plan in shards, and passes the proofs through files.
func (w *fixture) shards(of int, o migration.WatchOptions) (parts []*migration.Proof) {
	w.Helper()
	for i := range of {
		o.Within, o.Shard = time.Minute, migration.Shard{Index: i, Of: of}
		proof, err := w.steps.Watch(w.Context(), w.plan, o)
		if proof == nil {
			w.Fatal(err)
		}
		raw, err := proof.Encode()
		path := filepath.Join(w.TempDir(), "proof.json")
		if err := errors.Join(err, os.WriteFile(path, raw, 0o600)); err != nil {
			w.Fatal(err)
		}
		if err := schematest.Check(migration.ProofSchema(), raw); err != nil {
			w.Errorf("%v\n%s", err, raw)
		}
		read, err := migration.ReadProof(path)
		if err != nil {
			w.Fatal(err)
		}
		parts = append(parts, read)
	}
	return parts
}

func TestShardsTogetherAreTheWhole(t *testing.T) {
	t.Parallel()
	w := started(t)
	w.target.produce(t, 2, 1) // of another writer
	first, err := migration.MergeProofs(w.plan, w.shards(2, migration.WatchOptions{})...)
	w.must(err)
	if err := first.Err(); !errors.Is(err, migration.ErrDisrupted) || first.Outcome != "proven" || !strings.Contains(err.Error(), "1 record to the target in orders-2") {
		t.Fatalf("got %v, want a proof of every record that names the other writer", err)
	}
	// The record is not new to any later proof, whatever its shards are.
	whole, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute})
	w.must(err)
	for _, of := range []int{1, 2, len(w.plan.Body.Rows)} {
		merged, err := migration.MergeProofs(w.plan, w.shards(of, migration.WatchOptions{})...)
		if err != nil {
			t.Fatal(err)
		}
		merged.CreatedAt = whole.CreatedAt
		if n := len(merged.Lag); n == 0 || merged.Lag[n-1].Copied != whole.Copied {
			t.Errorf("lag %+v", merged.Lag)
		}
		merged.Lag = whole.Lag
		places := cmp.Comparer(func(a, b offsetmap.NextOffset) bool { return a == b })
		if d := cmp.Diff(whole, merged, places, cmp.AllowUnexported(migration.Until{})); d != "" {
			t.Errorf("of %d (-whole +merged):\n%s", of, d)
		}
	}
	if _, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Shard: migration.Shard{Index: 90, Of: 99}}); err == nil || !strings.Contains(err.Error(), "has no partition") {
		t.Errorf("%v", err)
	}
	if _, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Shard: migration.Shard{Index: 2, Of: 2}}); err == nil || !strings.Contains(err.Error(), "no shard 2 of 2") {
		t.Errorf("%v", err)
	}
}

func TestMergeProofsRefusesMismatchedShards(t *testing.T) {
	t.Parallel()
	w := started(t)
	watched := w.shards(2, migration.WatchOptions{})
	for _, tt := range []struct {
		say    string
		change func(parts []*migration.Proof) []*migration.Proof
	}{
		{"no proofs were given", func([]*migration.Proof) []*migration.Proof { return nil }},
		{"shard 1/2 is missing", func(p []*migration.Proof) []*migration.Proof { return p[:1] }},
		{"shard 0/2 is given twice", func(p []*migration.Proof) []*migration.Proof { return append(p, p[0]) }},
		{"is the proof of the whole plan", func(p []*migration.Proof) []*migration.Proof { p[1].Shard = nil; return p }},
		{"shard 0/3 is one of 3 shards, but another proof is one of 2", func(p []*migration.Proof) []*migration.Proof {
			p[1].Shard = &migration.Shard{Index: 0, Of: 3}
			return p
		}},
		{"is for plan sha256:0", func(p []*migration.Proof) []*migration.Proof { p[1].Plan = "sha256:0"; return p }},
		{`connector "mm3"`, func(p []*migration.Proof) []*migration.Proof { p[0].Connector = "mm3"; return p }},
		{"was compared until boundary, and another until end", func(p []*migration.Proof) []*migration.Proof {
			p[1].Until = migration.UntilFirst(1)
			return p
		}},
		{"does not have the partitions that the plan assigns to it", func(p []*migration.Proof) []*migration.Proof {
			p[0].Shard.Index, p[1].Shard.Index = 1, 0
			return p
		}},
		{"add up to", func(p []*migration.Proof) []*migration.Proof { p[1].Missing++; return p }},
	} {
		parts := cloneProofs(t, watched)
		merged, err := migration.MergeProofs(w.plan, tt.change(parts)...)
		if !errors.Is(err, migration.ErrShardMismatch) || merged != nil || !strings.Contains(err.Error(), tt.say) {
			t.Errorf("%v, want %q", err, tt.say)
		}
	}
	edited := *w.plan
	edited.Digest = "sha256:0"
	if _, err := migration.MergeProofs(&edited, w.shards(1, migration.WatchOptions{})...); err == nil {
		t.Error("an edited plan is taken")
	}
}

func TestMergeProofsGivesTheOutcomeOfOneWatch(t *testing.T) {
	t.Parallel()
	w := started(t)
	watched := w.shards(2, migration.WatchOptions{})
	parts := func(outcomes ...string) []*migration.Proof {
		all := cloneProofs(t, watched)
		for i, o := range outcomes {
			all[i].Outcome = o
			for k := range all[i].Partitions {
				p := &all[i].Partitions[k]
				p.Outcome = o
				if o == "no-progress" {
					p.Outcome, p.First = "pending", offsetmap.NextOffset{}
					p.Pending, p.Records, p.Copied = 1, 1, 0
				}
			}
			all[i].ProofCounts = migration.ProofCounts{}
			for _, p := range all[i].Partitions {
				all[i].Pending, all[i].Records, all[i].Copied = all[i].Pending+p.Pending, all[i].Records+p.Records, all[i].Copied+p.Copied
			}
		}
		return all
	}
	for want, of := range map[string][]string{
		"proven":                   {"proven", "nothing-to-copy"},
		"failed":                   {"failed", "progress-without-records"},
		"nothing-to-copy":          {"nothing-to-copy", "nothing-to-copy"},
		"progress-without-records": {"proven", "progress-without-records"},
		"no-progress":              {"no-progress", "no-progress"},
		"not-proven":               {"proven", "no-progress"},
	} {
		merged, err := migration.MergeProofs(w.plan, parts(of...)...)
		if err != nil || merged.Outcome != want {
			t.Errorf("%v: %v, %+v, want %s", of, err, merged, want)
		}
	}
	behind := parts("proven", "proven")
	behind[1].Outcome = "not-proven" // the target had not caught up
	if merged, err := migration.MergeProofs(w.plan, behind...); err != nil || merged.Outcome != "not-proven" {
		t.Errorf("%v, %+v", err, merged)
	}
}

// cloneProofs returns deep copies, so that each case can change its own.
func cloneProofs(t *testing.T, proofs []*migration.Proof) (clones []*migration.Proof) {
	t.Helper()
	for _, p := range proofs {
		clone := new(migration.Proof)
		if err := json.Unmarshal(encoded(t, p), clone); err != nil {
			t.Fatal(err)
		}
		clones = append(clones, clone)
	}
	return clones
}
