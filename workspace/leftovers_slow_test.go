//go:build slow

package workspace_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/advice"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func (s *service) offsetsOf(topic string) []connectrest.Offset {
	s.t.Helper()
	all, err := s.workers.AwaitStableOffsets(s.t.Context(), s.name, 10*time.Millisecond, 10*time.Second)
	s.must(err)
	return collect.Without(all, func(o connectrest.Offset) bool { return !strings.Contains(string(o.Partition), topic) })
}

func TestCutover_ClearsOnlyWhatItsRollbackHasLeftOfAnAddedTopic(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t, fastFlush()), "orders")
	s.AddTopic("payments")
	s.AddTopic("refunds")
	removePayments := s.edit("topics", "orders,payments,refunds")
	// As in the chart, only the state topic has the update.
	state := filepath.Join(filepath.Dir(s.path), "state")
	aside := filepath.Join(t.TempDir(), "state")
	s.must(os.Rename(state, aside))
	s.apply()
	s.edit("topics", "orders,payments") // Connect keeps the offsets of refunds
	s.must(s.open().Waive(offsetmap.Acceptance{Check: checkid.ConnectorTopicRemoved, Scope: "refunds", By: "li", Reason: "for now"}))
	s.apply()
	s.must(os.RemoveAll(state))
	s.must(os.Rename(aside, state))

	back, err := s.open().Rollback(t.Context(), rollbackTo(filepath.Join(t.TempDir(), "new")))
	s.must(err)
	s.must(s.flink.Restore(t.Context(), back.Savepoint.Location))
	if blocked, _, _ := s.Set.DryRun(t.Context()); !strings.Contains(advice.Of(blocked[0].Err).Fix, "add payments again afterwards") {
		t.Fatalf("got %v, want the advice to remove payments for the cutover", blocked[0].Err)
	}
	removePayments()

	left := s.offsetsOf("payments")
	moved := connectrest.Offset{Partition: left[0].Partition, Offset: []byte(`{"offset":999999}`)}
	s.must(s.workers.AlterOffsetsInParts(t.Context(), s.name, []connectrest.Offset{moved}))
	if _, err := s.open().DryRun(t.Context()); !strings.Contains(fmt.Sprint(err), checkid.OffsetsUnplanned) {
		t.Fatalf("got %v, want another client's offset to block", err)
	}
	s.must(s.workers.AlterOffsetsInParts(t.Context(), s.name, left))

	drafts, digest, err := s.Set.DryRun(t.Context())
	s.must(drafts[0].Err)
	s.must(err)
	announces := func(f offsetmap.Finding) bool { return f.Check == checkid.OffsetsUnplanned && f.Scope == "payments" }
	if found := drafts[0].Value.Body.Findings; !slices.ContainsFunc(found, announces) || len(s.offsetsOf("payments")) != len(left) {
		t.Fatalf("the draft has %v, want a warning about payments, and no write", found)
	}
	done, err := s.Set.Cutover(t.Context(), workspace.CutoverOptions{Approval: migration.Approval{Digest: digest, By: "li"}})
	s.must(done[0].Err)
	s.must(err)
	if rest := s.offsetsOf("payments"); len(rest) > 0 || s.live()["topics"] != "orders" {
		t.Errorf("the connector selects %s and has the offsets %s, want nothing of payments", s.live()["topics"], rest)
	}
	if _, err := done[0].Value.Evidence.Audit(); err != nil {
		t.Error(err)
	}
	s.edit("topics", "orders,payments,refunds")
	s.apply()
	for _, topic := range []string{"orders", "payments", "refunds"} {
		s.CheckCopy(topic, s.Target, topic)
	}
}

func TestCutover_NeedsAnotherConnectorIfItsLeftoversCannotBeCleared(t *testing.T) {
	f, setup := onWorkersOfTheSource(t)
	f.cutover(f.open(), workspace.CutoverOptions{})
	for _, brokers := range [][]string{f.Source, f.Target} {
		_, err := kadm.NewClient(f.client(brokers)).CreateTopic(t.Context(), 1, 1, nil, "audit")
		f.must(err)
	}
	f.must(f.client(f.Source).ProduceSync(t.Context(), &kgo.Record{Topic: "audit", Value: []byte("a login")}).FirstErr())
	f.editConfig(func(config map[string]string) { config["topics"] += ",audit" })
	w := f.open()
	update, err := w.DryRunUpdate(t.Context())
	f.must(err)
	_, err = w.Update(t.Context(), migration.Approval{Digest: update.Digest, By: "li"})
	f.must(err)
	f.rollBack(w)
	if _, err := w.DryRun(t.Context()); !strings.Contains(advice.Of(err).Fix, "another connector name") {
		t.Fatalf("got %v, want the advice to use another connector name", err)
	}

	f.path = filepath.Join(t.TempDir(), "migration.yaml")
	setup.Connector = "second"
	setup.Job = f.JobManager.JobID()
	f.must(f.Produce(t.Context(), 20))
	f.must(f.CheckCopy(t.Context()))
	f.StartLoad()
	f.initialize(setup)
	f.cutover(f.open(), workspace.CutoverOptions{})
	f.StopLoad()
	f.must(f.CheckCopy(t.Context()))
}

func TestCutover_LeavesOutATopicThatTheLastRollbackLeftBehind(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t, fastFlush()), "orders")
	s.AddTopic("payments")
	undo := s.edit("topics", "orders,payments")
	s.apply()
	s.Idle("payments")
	s.prove()
	back, err := s.open().Rollback(t.Context(), rollbackTo(filepath.Join(t.TempDir(), "new")))
	s.must(err)
	s.must(s.flink.Restore(t.Context(), back.Savepoint.Location))
	undo()
	s.must(s.open().Waive(offsetmap.Acceptance{Check: "connector/topic-removed", Scope: "payments", By: "li", Reason: "it is retired"}))
	s.cutOver()

	p, err := s.open().Watch(t.Context(), workspace.WatchOptions{Until: migration.UntilCaughtUp()})
	s.must(err)
	if len(p.Partitions) != settest.Partitions {
		t.Errorf("the proof has %d partitions, want only those of orders", len(p.Partitions))
	}
	choices, err := s.open().RollbackChoices(t.Context())
	if err != nil || len(choices.Findings) > 0 {
		t.Errorf("the choices are %+v and %v, want no finding", choices, err)
	}
}
