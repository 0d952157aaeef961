package update

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// wantRewind returns the only rewind of an update, which must be to an offset.
func (w *world) wantRewind(u *Update, to int64) Rewind {
	w.t.Helper()
	if len(u.Rewinds) != 1 || u.Rewinds[0].TopicPartition != orders || u.Rewinds[0].To != to {
		w.t.Fatalf("got the rewinds %+v, want one of %s to offset %d", u.Rewinds, orders, to)
	}
	return u.Rewinds[0]
}

func TestRun_RepairRewindsToTheFirstMissingOffset(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.writeWithGaps(10, 4, 7)
		plan, err := w.dryRunRepair()
		w.must(err)
		if r := w.wantRewind(plan, 4); r.Duplicates != 4 || r.Lost != 0 {
			w.t.Errorf("got %d duplicates and %d lost offsets, want 4 and 0", r.Duplicates, r.Lost)
		}
		if end := w.target.PartitionInfo(orders.Topic, 0).HighWatermark; end != 8 {
			w.t.Errorf("after the dry run, the target has %d records, want 8", end)
		}
		w.repair(plan.Digest)
		if end := w.target.PartitionInfo(orders.Topic, 0).HighWatermark; end != 14 {
			w.t.Errorf("the target has %d records, want the first 8 and the 6 from offset 4 on", end)
		}
	})
}

func TestRun_RepairNeedsAWaiverForMissingRecordsThatHaveExpired(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.writeWithGaps(10, 2, 3, 8)
		plan, err := w.dryRunRepair()
		w.must(err)

		const scope = "orders-0@2"
		for _, logStart := range []int64{5, 7} { // the records that expire meanwhile have copies, so the loss stays the same
			w.must(w.source.DeleteRecords(orders.Topic, 0, logStart))
			u, err := Run(w.t.Context(), w.process(), approved(plan.Digest, true))
			blocked, isBlocked := errors.AsType[*offsetmap.BlockedError](err)
			if !isBlocked || len(blocked.Findings) != 1 || blocked.Findings[0].Check != checkid.ConnectorRecordsLost || blocked.Findings[0].Scope != scope {
				w.t.Fatalf("got %v, want only the finding %s for %s", err, checkid.ConnectorRecordsLost, scope)
			}
			if r := w.wantRewind(u, 8); r.Lost != 2 || u.Applied {
				w.t.Errorf("got %d lost offsets and applied %t, want 2 and no change", r.Lost, u.Applied)
			}
		}

		w.waive(checkid.ConnectorRecordsLost, scope)
		plan, err = w.dryRunRepair()
		w.must(err)
		w.repair(plan.Digest)
		record, err := w.process().ReadRecord(w.t.Context())
		if err != nil || record.Lost != 2 {
			w.t.Errorf("got %d lost offsets in the record and %v, want 2", record.Lost, err)
		}
	})
}

func TestRun_AWaiverDoesNotAcceptAnotherGap(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.writeWithGaps(10, 2, 7)
		_, err := w.dryRunRepair()
		w.must(err)
		w.waive(checkid.ConnectorRecordsLost, "orders-0@2")
		w.must(w.source.DeleteRecords(orders.Topic, 0, 9))
		_, err = w.dryRunRepair()
		if blocked, isBlocked := errors.AsType[*offsetmap.BlockedError](err); !isBlocked || len(blocked.Findings) != 1 || blocked.Findings[0].Scope != "orders-0@7" {
			w.t.Errorf("got %v, want only a finding for the second gap", err)
		}
	})
}

func TestRun_RepairKeepsItsDigestWhenTheCleanerRemovesRecords(t *testing.T) {
	inWorld(t, map[string]string{"cleanup.policy": "compact"}, func(w *world) {
		w.writeWithGaps(10, 3, 6)
		before, err := w.dryRunRepair()
		w.must(err)
		w.wantRewind(before, 3)

		later := &kgo.Record{Topic: orders.Topic, Key: []byte("key 4"), Value: []byte("replaces offset 3")}
		w.must(w.source.access.Client.ProduceSync(w.t.Context(), later).FirstErr())
		w.write(w.source, 0, 1) // the cleaner leaves the last batch
		w.source.Compact()
		time.Sleep(time.Second)

		after, err := w.dryRunRepair()
		w.must(err)
		w.wantRewind(after, 6)
		if after.Digest != before.Digest {
			w.t.Errorf("got the digest %s, want %s as before the cleaner ran", after.Digest, before.Digest)
		}
		w.repair(before.Digest)
	})
}
