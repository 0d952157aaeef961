package workspace_test

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func TestRequest_Claim_AdmitsOneOfSeveralRuns(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	var admitted atomic.Int32
	var runs sync.WaitGroup
	for i := range 8 {
		runs.Go(func() {
			_, err := workspace.Request{Dir: dir, Action: "rollback", Attempt: 1, Run: strconv.Itoa(i)}.Claim(t.Context())
			if err == nil {
				admitted.Add(1)
			} else if !errors.Is(err, workspace.ErrSpent) {
				t.Errorf("got %v, want ErrSpent", err)
			}
		})
	}
	runs.Wait()
	if n := admitted.Load(); n != 1 {
		t.Errorf("%d runs were admitted, want 1", n)
	}
}

func TestRequest_Claim_ResumesOnlyTheLastRunThatHasNotEnded(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	claim := func(r workspace.Request, wantResumed bool, want error) {
		t.Helper()
		if resumed, err := r.Claim(t.Context()); resumed != wantResumed || !errors.Is(err, want) {
			t.Errorf("%s, attempt %d: got %t, %v; want %t, %v", r.Action, r.Attempt, resumed, err, wantResumed, want)
		}
	}
	halt := workspace.Request{Dir: dir, Action: "halt", Attempt: 2, Run: "a"}
	claim(halt, false, nil)
	claim(halt, true, nil)
	claim(workspace.Request{Dir: dir, Action: "halt", Attempt: 1, Run: "b"}, false, workspace.ErrSpent)

	rollback := workspace.Request{Dir: dir, Action: "rollback", Attempt: 1, Run: "c"}
	claim(rollback, false, nil)
	claim(halt, false, workspace.ErrSpent)
	if err := rollback.End(t.Context(), errors.New("refused")); err != nil {
		t.Fatal(err)
	}
	claim(rollback, false, workspace.ErrSpent)
}

func TestRequest_Claim_FailsIfTheRecordIsDamaged(t *testing.T) {
	t.Parallel()
	r := workspace.Request{Dir: t.TempDir(), Action: "rollback", Attempt: 1, Run: "a"}
	if _, err := r.Claim(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(r.Dir, statedir.Requests), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Claim(t.Context()); err == nil {
		t.Error("an empty record admitted a run")
	}
}

func TestRequest_Claim_IsSpentForAnotherMigrationWithTheSameClaims(t *testing.T) {
	t.Parallel()
	first := workspace.Request{Dir: t.TempDir(), Claims: t.TempDir(), Action: "halt", Attempt: 1, Run: "a"}
	_, err := first.Claim(t.Context())
	if err := errors.Join(err, first.End(t.Context(), nil)); err != nil {
		t.Fatal(err)
	}
	second := first
	second.Dir, second.Run = t.TempDir(), "b"
	if _, err := second.Claim(t.Context()); !errors.Is(err, workspace.ErrSpent) {
		t.Errorf("got %v, want ErrSpent", err)
	}
	second.Attempt++
	if _, err := second.Claim(t.Context()); err != nil {
		t.Errorf("a new attempt: %v, want it admitted", err)
	}
}

func TestRequest_Claim_CountsOnlyClaimsAfterTheActionThatItConcerns(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for i, c := range []struct {
		action, after string
		want          error
	}{
		{"first", "", nil},
		{"rollback", "first", nil},
		{"rollback", "never claimed", workspace.ErrSpent},
		{"second", "", nil},
		{"rollback", "first", workspace.ErrSpent},
		{"rollback", "", workspace.ErrSpent},
		{"rollback", "second", nil},
		{"rollback", "second", workspace.ErrSpent},
	} {
		r := workspace.Request{Dir: dir, Action: c.action, After: c.after, Attempt: 1, Run: strconv.Itoa(i)}
		if _, err := r.Claim(t.Context()); !errors.Is(err, c.want) {
			t.Errorf("claim %d, %s after %q: got %v, want %v", i, c.action, c.after, err, c.want)
		}
	}
}
