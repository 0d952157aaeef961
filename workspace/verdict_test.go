package workspace_test

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file tests what the generated lives do not: the ways around a saved verdict.

// passOver moves the saved position of partition 0 beyond its fault, as the repair of an earlier release could.
func (s *service) passOver(topic string) {
	ctx := s.t.Context()
	s.write(topic, 1500) // more than the check of a position reads
	source := s.sourceEnd(topic)
	for s.Target.PartitionInfo(topic, 0).HighWatermark < source-1 {
		time.Sleep(10 * time.Millisecond)
	}
	store, err := statetopic.Open(statetopic.Default, kgo.SeedBrokers(s.Target.ListenAddrs()...))
	s.must(err)
	defer store.Close()
	s.must(store.Read(ctx))
	key := store.AllRecords()[0].Key
	progress, err := store.Progress(key)
	s.must(err)
	end := statetopic.Position{Source: source, Target: source - 1}
	partitions := progress.Topics[topic].Partitions
	partitions[0] = statetopic.PartitionProgress{From: partitions[0].From, Position: end, Base: end, NextBase: end, Verified: source, Window: source}
	s.must(store.SaveProgress(ctx, key, progress))
}

func TestWatch_FindsAPassedGapFromTheStart(t *testing.T) {
	s := newClone(t)
	lost := s.lose("orders")
	s.passOver("orders")
	s.prove()

	again := workspace.WatchOptions{FromStart: true, Within: time.Minute}
	for _, o := range []workspace.WatchOptions{again, {}} {
		if _, err := s.open().Watch(t.Context(), o); !errors.Is(err, migration.ErrProofFailed) {
			t.Fatalf("a watch with FromStart=%t gives %v, want the gap", o.FromStart, err)
		}
	}
	if draft, _ := s.approve(repair); len(draft.Rewinds) != 1 || draft.Rewinds[0].Next.String() != strconv.FormatInt(lost, 10) {
		t.Errorf("got the rewinds %+v, want one to offset %d", draft.Rewinds, lost)
	}
	_, err := s.open().Watch(t.Context(), again)
	s.must(err)
	s.expect(migration.StageProven, 0, "")
}

func TestRollback_NeedsAWaiverIfItCannotCompare(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	client, err := kgo.NewClient(kgo.SeedBrokers(s.Target.ListenAddrs()...))
	s.must(err)
	defer client.Close()
	unreadable := &kgo.Record{Topic: statetopic.Default, Key: []byte("progress/orders/orders"), Value: []byte("{")}
	s.must(client.ProduceSync(t.Context(), unreadable).FirstErr())
	_, err = s.open().Rollback(t.Context(), workspace.RollbackOptions{})
	if text := fmt.Sprint(err); !strings.Contains(text, "rollback/unverified") || !strings.Contains(text, "was not stopped") {
		t.Fatalf("got %v, want a refusal before the stop", err)
	}
	s.must(s.open().Waive(offsetmap.Acceptance{Check: "rollback/unverified", Scope: "orders", By: "li", Reason: "it is urgent"}))
	done, err := s.open().Rollback(t.Context(), workspace.RollbackOptions{})
	s.must(err)
	if !strings.Contains(done.RolledBack.Unverified, "waiver") {
		t.Errorf("got %+v, want the reason for an unknown loss", done.RolledBack)
	}
}
