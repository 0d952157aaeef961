//go:build slow

package workspace_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

func TestCutover_AcceptsAWorkerNewerThanTheTestedOnes(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"4.4.0", "5.0.0"} {
		t.Run(version, func(t *testing.T) {
			f := startJob(t, workspacetest.WithWorker(connecttest.WithVersionString(version)))
			f.initialize(f.setup())
			w := f.open()
			for _, found := range f.cutover(w, workspace.CutoverOptions{}).Plan.Body.Findings {
				area, _, _ := strings.Cut(found.Check, "/")
				if isOfVersion := area == "config" || strings.Contains(found.Detail, version); isOfVersion && found.Severity != offsetmap.Info {
					t.Errorf("got %v, want no warning about the version or the config", found)
				}
			}
			f.rollBack(w)
		})
	}
}

func TestRelease_MovesAConnectorOnceAllWorkersHaveTheNewGroup(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	e := settest.Start(t)
	e.AddTopic("audit")
	release := workspace.Release{Name: "mm2", Dir: t.TempDir()}
	path := filepath.Join(t.TempDir(), "migration.yaml")
	// answering is the worker to which the Service leads.
	declare := func(group string, answering *connecttest.Worker, state string) error {
		must(os.WriteFile(filepath.Join(release.Dir, "audit.yaml"), fmt.Appendf(nil, `
source: {bootstrap: %q}
target: {bootstrap: %q}
connect: {urls: [%q], flushTimeout: 200ms}
workers: {group: %s, count: 2}
connector: {name: audit, start: earliest, state: %s}
topics: [audit]
state: {dir: %q}
window: 100ms
`, e.Source.ListenAddrs()[0], e.Target.ListenAddrs()[0], answering.URL, group, state, t.TempDir()), 0o600))
		return release.Complete(ctx, "audit", path)
	}
	// The in-memory worker joins no group, so a consumer stands in for each member.
	e.CreateTopic(e.Target, "members")
	join := func() {
		member, err := kgo.NewClient(kgo.SeedBrokers(e.Target.ListenAddrs()...), kgo.ConsumerGroup("new"), kgo.ConsumeTopics("members"), kgo.HeartbeatInterval(100*time.Millisecond))
		must(err)
		t.Cleanup(member.Close)
		harness.Await(t, "a worker to join", func() bool {
			_, generation := member.GroupMetadata()
			return generation > 0
		})
	}
	for _, state := range []string{"running", "stopped"} {
		must(declare("old", e.Worker, state))
		approveUpdate(t, e.OpenAlone(path))
	}

	replaced, err := connecttest.NewWorker(ctx, e.Target.ListenAddrs())
	must(err)
	t.Cleanup(replaced.Close)
	join()
	for _, answering := range []*connecttest.Worker{e.Worker, replaced} {
		if err := declare("new", answering, "stopped"); !strings.Contains(fmt.Sprint(err), "waits until all workers are replaced") {
			t.Fatalf("with one of two workers replaced: got %v, want a wait for the other", err)
		}
	}
	join()
	harness.Eventually(t, func() error { return declare("new", replaced, "running") })
	approveUpdate(t, e.OpenAlone(path))
	e.CheckCopy("audit", e.Target, "audit")
}

func TestUpdate_ANewCopyReplacesARepairFromAnOffsetThatCannotBeDeleted(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	e := settest.Start(t)
	e.AddTopic("audit")
	worker, err := connecttest.NewWorker(ctx, e.Source.ListenAddrs(), connecttest.WithExactlyOnce())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(worker.Close)
	copyTo := func(target string) *workspace.Workspace {
		t.Helper()
		e.CreateTopic(e.Target, target)
		path := filepath.Join(t.TempDir(), "migration.yaml")
		setup := workspace.Setup{
			Source: e.Setup().Source, Target: e.Setup().Target, Connect: []string{worker.URL}, WorkersOnSource: true, FlushTimeout: 200 * time.Millisecond,
			Connector: target, Start: "earliest", Rename: map[string]string{"audit": target},
		}
		if _, err := workspace.Init(ctx, path, setup, workspace.Options{}); err != nil {
			t.Fatal(err)
		}
		w := e.OpenAlone(path)
		approveUpdate(t, w)
		return w
	}
	loss := worker.Inject(connecttest.DropRecord{Topic: "audit"})
	_, err = copyTo("audit").UpdateWith(ctx, migration.UpdateOptions{Repair: true})
	if !strings.Contains(fmt.Sprint(err), "make a new copy from earliest into a new target topic") {
		t.Fatalf("the dry run of the repair has returned %v, want the advice to make a new copy", err)
	}
	loss.Remove()
	copyTo("audit-2")
	e.CheckCopy("audit", e.Target, "audit-2")
}

func approveUpdate(t *testing.T, w *workspace.Workspace) {
	t.Helper()
	pending, err := w.DryRunUpdate(t.Context())
	if err == nil {
		_, err = w.Update(t.Context(), migration.Approval{Digest: pending.Digest, By: "li"})
	}
	if err != nil {
		t.Fatal(err)
	}
}
