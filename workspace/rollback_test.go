package workspace_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/advice"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// writeAt writes one record with a timestamp to partition 0 of orders on each cluster.
func (s *service) writeAt(at time.Time, clusters ...*kfake.Cluster) {
	for _, c := range clusters {
		client, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
		s.must(err)
		s.t.Cleanup(client.Close)
		s.must(client.ProduceSync(s.t.Context(), &kgo.Record{Topic: "orders", Value: fmt.Append(nil, at), Timestamp: at}).FirstErr())
	}
}

func wantText(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("got %q, want %q in it", got, part)
		}
	}
}

func TestWatch_LeadsToTheStatusAfterAnInterruptedRollback(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	s.Idle("orders")
	_, err := s.open().Rollback(t.Context(), workspace.RollbackOptions{})
	s.must(err)
	path := filepath.Join(s.stateDir(), "journal.jsonl")
	text, err := os.ReadFile(path)
	s.must(err)
	entries := slices.Collect(bytes.Lines(text))
	s.must(os.WriteFile(path, slices.Concat(entries[:len(entries)-1]...), 0o600))
	s.expect(migration.StageRollingBack, migration.ExitNoProgress, "rollback")
	s.write("orders", 1)

	_, err = s.open().Watch(t.Context(), workspace.WatchOptions{Within: time.Second})
	if next := advice.Of(err).Command; !slices.Equal(next, []string{"status"}) {
		t.Errorf("got the step %q after %v, want status", next, err)
	}
}

func TestStatus_SaysWhetherTheJobCopiesAfterARollback(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	s.Idle("orders")
	s.prove()
	back, err := s.open().Rollback(t.Context(), rollbackTo(filepath.Join(t.TempDir(), "new")))
	s.must(err)
	if proof, err := s.open().Watch(t.Context(), workspace.WatchOptions{}); proof == nil || err != nil {
		t.Errorf("the watch gives %v, want a proof", err)
	}
	entries := session.History(s.stateDir()).Entries
	stop := entries[slices.IndexFunc(entries, func(e journal.Entry) bool { return e.Act == journal.OpStop && e.Phase == journal.PhaseDone })]
	for range 2 { // with and without the journal
		status := s.expect(migration.StageHandedBack, migration.ExitNoProgress, "")
		wantText(t, status.Next.Why, back.Savepoint.Location)
		wantText(t, status.Err().Error(), "since "+offsetmap.At(stop.At).String())
		s.loseState()
	}

	s.writeAt(time.Now().Add(-time.Hour), s.Source, s.Target)
	wantText(t, fmt.Sprint(s.expect(migration.StageHandedBack, 0, "").Why), "may run elsewhere")
	s.writeAt(time.Now().Add(-time.Hour/2), s.Source)
	wantText(t, s.expect(migration.StageHandedBack, migration.ExitNoProgress, "").Next.Why, "latest checkpoint")
	s.must(s.Target.DeleteRecords("orders", 0, -1)) // retention removes the job's last copy
	wantText(t, s.expect(migration.StageHandedBack, migration.ExitNoProgress, "").Next.Why, "latest checkpoint")

	// The job works through a backlog of records with one timestamp.
	job, err := kgo.NewClient(kgo.SeedBrokers(s.Target.ListenAddrs()...))
	s.must(err)
	defer job.Close()
	loadedAt := time.Now().Add(-time.Hour)
	s.Target.ControlKey(int16(kmsg.ListOffsets), func(kmsg.Request) (kmsg.Response, error, bool) {
		s.Target.SleepControl(func() { job.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Timestamp: loadedAt}) })
		return nil, nil, false
	})
	wantText(t, fmt.Sprint(s.expect(migration.StageHandedBack, 0, "").Why), "may run elsewhere")

	s.DeleteTopic(s.Target, statetopic.Default)
	_, err = s.open().Watch(t.Context(), workspace.WatchOptions{})
	wantText(t, strings.Join(advice.Of(err).Command, " "), "update --dry-run")
}

func TestSet_Status_FailsAfterARollbackBeforeTheStart(t *testing.T) {
	t.Parallel()
	s := &service{Env: settest.Start(t), t: t}
	s.flink, s.path = s.AddMigration("orders")
	s.ReplaceUntil(s.path, migration.StageApplied)
	_, err := s.open().Rollback(t.Context(), workspace.RollbackOptions{})
	s.must(err)
	rows, err := s.Set.Status(t.Context())
	if !errors.Is(err, migration.ErrNoProgress) {
		t.Fatalf("got %v and %+v, want the error that nothing copies", err, rows[0].Value)
	}
	wantText(t, rows[0].Value.Next.Why, "start the old job from savepoint "+rows[0].Value.Savepoint)
	s.must(s.flink.Restore(t.Context(), rows[0].Value.Savepoint))
	s.expect(migration.StageRolledBack, 0, "")
}

func TestRollback_DeletesTheTrialOfAKilledCutover(t *testing.T) {
	t.Parallel()
	s := &service{Env: settest.Start(t), t: t}
	_, s.path = s.AddMigration("orders")
	draft, err := s.open().DryRun(t.Context())
	s.must(err)
	deletes := s.Worker.Inject(connecttest.Answer{Method: "DELETE", Status: 400})
	_, err = s.open().Cutover(t.Context(), workspace.CutoverOptions{Approval: migration.Approval{Digest: draft.Digest, By: "li"}})
	wantText(t, fmt.Sprint(err), "delete the temporary connector")
	deletes.Remove()

	_, err = s.open().Rollback(t.Context(), workspace.RollbackOptions{})
	wantText(t, fmt.Sprint(err), "nothing to roll back")
	workers, err := connectrest.New(s.Worker.URL)
	s.must(err)
	defer workers.CloseIdleConnections()
	if left, err := workers.ListConnectors(t.Context()); err != nil || len(left) > 0 {
		t.Errorf("the worker has %v, with the error %v; want no connector", left, err)
	}
}

func TestRollback_LeavesOutADeletedTopicWithAWaiver(t *testing.T) {
	t.Parallel()
	s := &service{Env: settest.Start(t, fastFlush()), t: t}
	s.AddTopic("refunds")
	s.CreateTopic(s.Target, "refunds")
	s.flink, s.path = s.AddMigration("orders", func(c *flinktest.Config) { c.Pattern = regexp.MustCompile("refunds") })
	s.cutOver()
	s.Idle("refunds")
	s.prove()
	s.DeleteTopic(s.Source, "refunds")
	options := rollbackTo(filepath.Join(t.TempDir(), "new"))
	_, err := s.open().Rollback(t.Context(), options)
	wantText(t, fmt.Sprint(err), "was not stopped", "rollback/topic-deleted refunds")

	s.must(s.open().Waive(offsetmap.Acceptance{Check: "rollback/topic-deleted", Scope: "refunds", By: "li", Reason: "it is retired"}))
	back, err := s.open().Rollback(t.Context(), options)
	s.must(err)
	if topics := back.Offsets.Topics(); !slices.Equal(topics, []string{"orders"}) {
		t.Errorf("the rollback offsets have %q, want only orders", topics)
	}
	_, err = s.open().Watch(t.Context(), workspace.WatchOptions{})
	wantText(t, fmt.Sprint(err), "the topic was deleted")
	wantText(t, strings.Join(advice.Of(err).Command, " "), "status")
	bundle, err := s.open().Evidence("")
	s.must(err)
	_, err = bundle.Audit()
	s.must(err)

	s.must(s.flink.Restore(t.Context(), back.Savepoint.Location))
	s.edit("topics", "orders")
	s.Edit(s.path, `, "refunds"]`, "]")
	s.cutOver()
	s.CheckCopy("orders", s.Target, "orders")
}

func TestRollbackChoices_NamesAddedTopicsAndNoRepairOfRemovedOnes(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	s.AddTopic("payments")
	s.edit("topics", "payments")
	s.waiveBlocking(migration.UpdateOptions{}, "connector/topic-removed")
	s.apply()
	s.DeleteTopic(s.Target, "orders")
	choices, err := s.open().RollbackChoices(t.Context())
	s.must(err)
	wantText(t, fmt.Sprint(choices.Findings), "rollback/proof-failed", "payments: an update has added this topic")
	if choices.Repairable {
		t.Error("the choices advise a repair of a topic that the connector does not select")
	}
	options := rollbackTo("")
	options.Form = journal.FormOldSavepoint
	_, err = s.open().Rollback(t.Context(), options)
	wantText(t, fmt.Sprint(err), "was not stopped", "rollback/lost-before-cutover orders")
	if next := advice.Of(err).Command; slices.Contains(next, "--repair") {
		t.Errorf("got the step %q, want no repair", next)
	}
	s.must(s.open().Waive(offsetmap.Acceptance{Check: "rollback/lost-before-cutover", Scope: "orders", By: "li", Reason: "it was deleted on purpose"}))
	_, err = s.open().Rollback(t.Context(), options)
	s.must(err)
}

func TestRollback_NamesTheOffsetsThatWereNeverCompared(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t, fastFlush()), "orders")
	s.Idle("orders")
	s.prove()
	s.write("orders", 7)
	s.awaitTargetEnd(s.sourceEnd("orders"))
	s.must(s.Target.DeleteRecords("orders", 0, -1))
	s.write("orders", 1)
	s.prove()
	const want = "7 offsets were never compared, in orders-0"

	choices, err := s.open().RollbackChoices(t.Context())
	s.must(err)
	wantText(t, choices.Unverified, want)
	wantText(t, fmt.Sprint(choices.Findings), want)
	back, err := s.open().Rollback(t.Context(), workspace.RollbackOptions{})
	s.must(err)
	wantText(t, fmt.Sprint(back.RolledBack.Unproven), "orders-0")
	back, err = s.open().Rollback(t.Context(), rollbackTo(filepath.Join(t.TempDir(), "new")))
	s.must(err)
	wantText(t, fmt.Sprint(back.Savepoint.Findings), want)

	s.must(s.flink.Restore(t.Context(), back.Savepoint.Location))
	for range 2 { // with and without the journal
		status := s.expect(migration.StageHandedBack, 0, "")
		wantText(t, tables.LastProof(status), "proven", "(never compared: 7 offsets)")
		wantText(t, fmt.Sprint(status.Why), "[the topics were returned to Flink", "7 offsets before they were compared")
		s.loseState()
	}
}
