package translate

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestStoreAppliesOnlyAnApprovedPlanAndJournalsIt(t *testing.T) {
	s, ctx := newSites(t), t.Context()
	store := Store{Dir: filepath.Join(t.TempDir(), "translate"), Connector: "dr"}
	if r, err := store.Recording(); r != nil || err != nil {
		t.Fatalf("an empty store: got the recording %v and %v, want neither", r, err)
	}
	if _, err := store.Plan(); !errors.Is(err, ErrNoPlan) {
		t.Fatalf("an empty store: got %v, want ErrNoPlan", err)
	}
	saveErr := store.SaveRecording(s.record(RecordOptions{}))
	recording, err := store.Recording()
	if err := errors.Join(saveErr, err); err != nil {
		t.Fatal(err)
	}
	first, last := s.plan(recording, PlanOptions{}), s.plan(recording, PlanOptions{Prefix: "shadow."})
	if err := errors.Join(store.SavePlan(ctx, first), store.SavePlan(ctx, last)); err != nil {
		t.Fatal(err)
	}
	if got, err := store.Plan(); err != nil || got.Digest != last.Digest {
		t.Fatalf("got %v and %v, want the last plan", got, err)
	}

	if _, _, err := store.Apply(ctx, s.target.client, first.Digest[:30], "li"); !errors.Is(err, offsetmap.ErrPlan) {
		t.Errorf("a partial digest: got %v, want ErrPlan", err)
	}
	if _, _, err := store.Apply(ctx, s.target.client, first.Digest, " "); err == nil {
		t.Error("an approval without a name was accepted")
	}
	_, applied, applyErr := store.Apply(ctx, s.target.client, first.Digest, "li")
	_, restored, err := store.Restore(ctx, s.target.client, first.Digest, "li")
	if err := errors.Join(applyErr, err); err != nil || applied == 0 || restored != applied {
		t.Errorf("applied %d and restored %d offsets with %v, want the same number above 0", applied, restored, err)
	}

	entries, err := journal.NewFile(filepath.Join(store.Dir, "journal.jsonl")).Read(ctx)
	var got []string
	for _, e := range entries {
		got = append(got, e.Act+" "+string(e.Phase)+" "+e.Approved)
	}
	want := []string{"translate done ", "translate done ", "translate-apply begin li", "translate-apply done li", "translate-restore begin li", "translate-restore done li"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got the journal %q and %v, want %q", got, err, want)
	}
}
