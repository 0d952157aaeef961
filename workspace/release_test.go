package workspace_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func TestRelease_RunsADeclaredCopyFromAnEmptyDirectory(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	e.AddTopic("audit")
	release := workspace.Release{Name: "mm2", Dir: t.TempDir()}
	declare := func(name, fields string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(release.Dir, name+".yaml"), fmt.Appendf(nil, `
source: {bootstrap: %q}
target: {bootstrap: %q}
connect: {urls: [%q], flushTimeout: 200ms}
state: {dir: %q}
window: 100ms
%s
`, e.Source.ListenAddrs()[0], e.Target.ListenAddrs()[0], e.Worker.URL, t.TempDir(), fields), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	watchUntilProven := func() {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		var last []migration.Round
		err := release.Watch(ctx, t.TempDir(), workspace.WatchOptions{Apply: true, Follow: &migration.FollowOptions{Every: 50 * time.Millisecond}, Rounds: func(rounds []migration.Round) {
			last = rounds
			if len(rounds) != 1 {
				t.Errorf("got %+v, want only the copy, because the job has not been saved", rounds)
				cancel()
			} else if s := rounds[0].Status; s != nil && s.Stage == migration.StageProven && !s.UpdatePending {
				cancel()
			}
		}})
		if err != nil || !errors.Is(ctx.Err(), context.Canceled) {
			t.Fatalf("the watch has ended with %v and %+v, want a proven copy", err, last)
		}
	}

	declare("audit", "topics: [audit]\nconnector: {name: audit, start: earliest}")
	declare("orders", "flink: {rest: "+e.AddJob("orders").URL+", job: orders}\npositions: {from: savepoint}")
	watchUntilProven()
	declare("audit", "topics: [audit]\nconnector: {name: audit, start: earliest, config: {tasks.max: '2'}}")
	watchUntilProven()
	e.CheckCopy("audit", e.Target, "audit")

	path := filepath.Join(t.TempDir(), "migration.yaml")
	if err := release.Complete(t.Context(), "orders", path); !errors.Is(err, workspace.ErrNoPlan) {
		t.Errorf("a job that has not been saved: got %v, want ErrNoPlan", err)
	}
	err := release.Complete(t.Context(), "audit", path)
	if text, _ := os.ReadFile(path); err != nil || !strings.Contains(string(text), `"tasks.max": "2"`) {
		t.Errorf("got %v, want the declared config in\n%s", err, text)
	}

	// An adoption would take tasks.max from the connector. Approved is called after the store was read.
	store, err := statetopic.Open(statetopic.Default, kgo.SeedBrokers(e.Target.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	if err := store.Read(t.Context()); err != nil {
		t.Fatal(err)
	}
	for key, discovered := range store.AllDiscovered() {
		if err := store.DeleteDiscovered(t.Context(), key); err != nil {
			t.Fatal(err)
		}
		release.Approved = func(string) bool { return store.SaveDiscovered(t.Context(), key, discovered) == nil }
	}
	declare("audit", "connector: {name: audit}")
	if err := release.Complete(t.Context(), "audit", path); err != nil {
		t.Fatal(err)
	}
	release.Approved = nil
	err = release.Complete(t.Context(), "audit", path) // the next round
	if text, _ := os.ReadFile(path); err != nil || !strings.Contains(string(text), `"tasks.max": "1"`) {
		t.Errorf("got %v, want the config that was saved meanwhile in\n%s", err, text)
	}
}
