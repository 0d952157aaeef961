//go:build slow

package workspace_test

import (
	"path/filepath"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func TestInit_AnnouncesNoBlockForATopicThatARollbackHasLeft(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	s := newService(t, e, "orders")
	s.AddTopic("audit")
	s.write("audit", 3)
	s.edit("topics", "orders,audit")
	s.approve(migration.UpdateOptions{})
	s.prove()
	_, err := s.open().Rollback(t.Context(), rollbackTo(filepath.Join(t.TempDir(), "new")))
	s.must(err)
	setup := workspace.Setup{
		Start: "earliest", Connector: "heir", Topics: []string{"audit", "orders"}, Connect: []string{e.Worker.URL},
		Source: workspace.Cluster{Bootstrap: e.Source.ListenAddrs()}, Target: workspace.Cluster{Bootstrap: e.Target.ListenAddrs()},
	}
	found, err := workspace.Init(t.Context(), filepath.Join(t.TempDir(), config.FileName), setup, workspace.Options{})
	s.must(err)
	if len(found.Blocking) != 1 || found.Blocking[0].Scope != "orders" {
		t.Errorf("got %v, want a finding only about the topic that was returned to Flink", found.Blocking)
	}
}
