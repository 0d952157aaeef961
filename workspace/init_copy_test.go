package workspace_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func TestInit_WritesANewCopyWithoutAJob(t *testing.T) {
	f := startJob(t)
	setup := workspace.Setup{
		Start: "earliest", Connector: "audit", TopicPattern: ".*",
		Connect: []string{f.Connect}, Source: workspace.Cluster{Bootstrap: f.Source}, Target: workspace.Cluster{Bootstrap: f.Target},
	}
	found, err := workspace.Init(t.Context(), f.path, setup, workspace.Options{})
	f.must(err)
	asksOnlyAboutTheUsedTarget := strings.Count(f.text(), "TODO") == 1 && strings.Contains(f.text(), `# sharedTargets: ["orders"] # TODO`)
	if found.Assessment != nil || len(found.Topics) != 1 || !asksOnlyAboutTheUsedTarget {
		t.Errorf("got %+v and this file, want one topic, no assessment and only the TODO of sharedTargets:\n%s", found, f.text())
	}
	m, err := config.Read(f.path)
	f.must(err)
	if m.Connector.Start != "earliest" || m.Config["tasks.max"] != "1" || m.Config[config.IsolationKey] != "read_committed" {
		t.Errorf("got %+v and %v, want a copy of committed records from the earliest one, with one task", m.Connector, m.Config)
	}
	_, err = f.open().DryRun(t.Context())
	if migration.ExitStatus(err) != 2 || !strings.Contains(err.Error(), "replaces no job") {
		t.Errorf("the dry run of a cutover returned %v, want a usage error about the missing job", err)
	}
}

func TestInit_RefusesAJobForANewCopy(t *testing.T) {
	f := startJob(t)
	setup := f.setup()
	setup.Start = "latest"
	_, err := workspace.Init(t.Context(), f.path, setup, workspace.Options{})
	for _, want := range []string{"Setup.Attest: a copy", "Setup.Flink: a copy", "Setup.Job: a copy", "Setup.Connector: missing", "Setup.Topics: missing"} {
		if migration.ExitStatus(err) != 2 || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a usage error with %q", err, want)
		}
	}
}

func TestDeclaration_Complete_KeepsTheStateAndTheStart(t *testing.T) {
	f := startJob(t)
	const declaration = `
source: {bootstrap: %q}
target: {bootstrap: %q}
connect: {urls: [%q]}
connector: {name: audit, state: stopped, start: 2026-03-01T08:00:00Z}
topics: [orders]
state: {dir: %q, topic: mm2-audit.internal}
`
	text := fmt.Appendf(nil, declaration, f.Source[0], f.Target[0], f.Connect, filepath.Dir(f.path))
	f.must(os.WriteFile(f.path, text, 0o600))
	declared, err := workspace.ReadDeclaration(f.path, workspace.Options{})
	f.must(err)
	completed, _, err := declared.Complete(t.Context(), workspace.CompleteOptions{})
	f.must(err)
	m, err := config.Read(completed)
	f.must(err)
	got := []string{m.Connector.State, m.Connector.Start, m.State.Topic, m.Config["topics"]}
	want := []string{"stopped", "2026-03-01T08:00:00Z", "mm2-audit.internal", "orders"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
