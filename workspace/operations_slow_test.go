//go:build slow

package workspace_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file tests the rarer tasks of an operator.

func wantNote(t *testing.T, notes []string, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(notes), want) {
		t.Errorf("got %q, want %q", notes, want)
	}
}

func TestRepair_SkipsARecordThatTheTargetRefuses(t *testing.T) {
	s := newCopy(t, "earliest")
	s.edit("producer.override.max.request.size", "100000")
	s.approve(migration.UpdateOptions{})
	offset := s.sourceEnd(s.name)
	s.must(s.client(s.Source).ProduceSync(t.Context(), &kgo.Record{Topic: s.name, Value: make([]byte, 200_000)}).FirstErr())
	s.expect(migration.StageFailed, migration.ExitNoProgress, "update --dry-run --repair")
	s.write(s.name, 5)
	s.waiveBlocking(repair, "connector/records-lost")
	draft, _ := s.approve(repair)
	wantNote(t, draft.Notes, fmt.Sprintf("offset %d of audit-0 is skipped", offset))
	s.wantTargetEnd(offset + 5)
	whole, err := s.open().Watch(t.Context(), workspace.WatchOptions{FromStart: true})
	s.must(err)
	if p := whole.Partitions[0]; p.Copied != offset+5 || p.Foreign > 0 {
		t.Errorf("got %+v, want %d copies and no other record", p, offset+5)
	}
	status := s.expect(migration.StageProven, 0, "")
	wantNote(t, status.Why, fmt.Sprintf("skipped with a waiver: audit-0@%d", offset))
	if status.Lost != 1 {
		t.Errorf("the status has %d lost offsets, want 1", status.Lost)
	}
}

func TestRepair_SkipsARecordWhileItsRestartedTaskIsRunning(t *testing.T) {
	s := newCopy(t, "earliest")
	s.edit("producer.override.max.request.size", "100000")
	s.approve(migration.UpdateOptions{})
	s.must(s.client(s.Source).ProduceSync(t.Context(), &kgo.Record{Topic: s.name, Value: make([]byte, 200_000)}).FirstErr())
	s.expect(migration.StageFailed, migration.ExitNoProgress, "update --dry-run --repair")
	s.waiveBlocking(repair, "connector/records-lost")
	before, err := s.open().UpdateWith(t.Context(), repair)
	s.must(err)
	s.Worker.Inject(connecttest.SilencePartition{Topic: s.name})
	_, err = s.open().UpdateWith(t.Context(), migration.UpdateOptions{Unattended: true, OnlyRestart: true})
	s.must(err)
	if after, err := s.open().UpdateWith(t.Context(), repair); err != nil || after.Digest != before.Digest {
		t.Errorf("got %+v and %v, want the same repair as before the restart", after, err)
	}
}

func TestRepair_SkipsOnlyTheRecordThatAWaiverNames(t *testing.T) {
	s := newIdleClone(t)
	second := s.sourceEnd("orders") + 6
	drop := s.Worker.Inject(connecttest.DropRecord{Topic: "orders", Offset: second})
	first := s.lose("orders")
	drop.Remove()
	s.must(s.open().Waive(offsetmap.Acceptance{Check: "connector/records-lost", Scope: fmt.Sprint("orders-0@", first, ":skip"), By: "li", Reason: "nobody needs it"}))
	s.wantRepairFrom(second)
}

func TestUpdate_NamesTheWaitingRecordsOfAStoppedCopyThatEnds(t *testing.T) {
	s := newCopy(t, "latest")
	s.setState("STOPPED")
	s.approve(migration.UpdateOptions{})
	s.write(s.name, 7)
	s.Edit(s.path, "state: STOPPED", "state: absent")
	draft, _ := s.approve(migration.UpdateOptions{})
	wantNote(t, draft.Notes, "7 waiting records")
}

func TestUpdate_RefusesAStartInTheFuture(t *testing.T) {
	s := newCopy(t, "latest")
	s.Edit(s.path, `start: "latest"`, fmt.Sprint("start: ", time.Now().Add(time.Hour).UnixMilli()))
	if err := s.keepUp(); migration.ExitStatus(err) != migration.ExitBlocked || !strings.Contains(err.Error(), "in the future") {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestUpdate_MovesAStoppedConnectorExactly(t *testing.T) {
	s := newCopy(t, "earliest")
	s.approve(migration.UpdateOptions{})
	s.setState("stopped")
	s.approve(migration.UpdateOptions{})
	s.write(s.name, 5)
	other, err := connecttest.NewWorker(t.Context(), s.Target.ListenAddrs())
	s.must(err)
	t.Cleanup(other.Close)
	s.Edit(s.path, s.Worker.URL, other.URL)
	s.setState("running")
	draft, _ := s.approve(migration.UpdateOptions{})
	wantNote(t, draft.Notes, "exactly where it was stopped")
	s.wantTargetEnd(s.sourceEnd(s.name))

	s.setState("stopped")
	s.approve(migration.UpdateOptions{})
	s.Edit(s.path, other.URL, s.Worker.URL)
	s.setState("running")
	draft, _ = s.approve(migration.UpdateOptions{})
	wantNote(t, draft.Notes, "outdated offsets")
	s.wantTargetEnd(s.sourceEnd(s.name))
}

func TestStatus_ReportsATopicThatARollbackLeavesUntilAConnectorContinuesIt(t *testing.T) {
	t.Parallel()
	for _, isNewCopy := range []bool{true, false} {
		t.Run(fmt.Sprint("new copy: ", isNewCopy), func(t *testing.T) {
			heir := newCopy(t, "latest")
			s := newService(t, heir.Env, "orders")
			s.edit("topics", "orders,audit")
			s.approve(migration.UpdateOptions{})
			_, err := s.open().Rollback(t.Context(), rollbackTo(filepath.Join(t.TempDir(), "new")))
			s.must(err)
			s.WriteForeign("orders") // as if the old job ran elsewhere
			s.write("audit", 5)
			wantNote(t, s.expect(migration.StageHandedBack, migration.ExitNotProven, "status").Why, "nothing has copied topic audit")
			s.loseState()
			s.expect(migration.StageHandedBack, migration.ExitNotProven, "status")
			if !isNewCopy {
				s.AddTopic("refunds")
				heir.edit("topics", "refunds")
				heir.approve(migration.UpdateOptions{})
				heir.edit("topics", "refunds,audit")
			}
			heir.approve(migration.UpdateOptions{})
			heir.prove()
			heir.wantTargetEnd(s.sourceEnd("audit"))
			s.expect(migration.StageHandedBack, 0, "")
		})
	}
}
