package workspace_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func TestInit_WritesAnAdoptionWithoutSecrets(t *testing.T) {
	s := newClone(t)
	live := s.live()
	for _, client := range []string{"source.cluster", "source.consumer", "target.cluster"} {
		live[client+".ssl.key.password"] = "hunter2"
	}
	_, err := s.workers.ReplaceConfig(t.Context(), s.name, live)
	s.must(err)
	s.loseStateTopic()
	s.must(os.RemoveAll(filepath.Dir(s.path)))
	s.must(os.WriteFile(filepath.Join(s.Set.Dir, "shared.yaml"), []byte("flink: {savepointDir: /savepoints}\n"), 0o600))

	setup := s.Setup()
	setup.Attest = nil
	setup.Connector = "order"
	_, err = workspace.Init(t.Context(), s.path, setup, workspace.Options{})
	if migration.ExitStatus(err) != 2 || !strings.Contains(err.Error(), "they have orders") {
		t.Errorf("got %v for a mistyped name, want a usage error with the right one", err)
	}
	setup.Connector = "orders"
	setup.Source.ConnectorSecurity = map[string]string{"ssl.key.password": "${env:SOURCE_KEY}"}
	found, err := workspace.Init(t.Context(), s.path, setup, workspace.Options{})
	s.must(err)
	file := filepath.Join(filepath.Dir(s.path), "connector.json")
	text, err := os.ReadFile(file)
	s.must(err)
	const missing = "target.cluster.ssl.key.password"
	if strings.Contains(string(text), "hunter2") || !slices.Equal(found.MissingSecrets, []string{missing}) {
		t.Errorf("%q are missing, want only %s, and no secret in:\n%s", found.MissingSecrets, missing, text)
	}
	if _, err := workspace.Open(s.path, workspace.Options{}); err == nil || !strings.Contains(err.Error(), missing) {
		t.Errorf("got %v, want a refusal of the TODO", err)
	}

	s.Edit(file, config.MissingSecret, "${env:TARGET_KEY}")
	if draft, _ := s.approve(migration.UpdateOptions{}); !slices.Contains(draft.Actions, "adopt") {
		t.Errorf("the update has the actions %q, want the adoption", draft.Actions)
	}
	s.write("orders", 3)
	s.prove()
}
