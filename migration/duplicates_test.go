package migration_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/evidence"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func (w *fixture) acknowledge(n int64) error {
	return w.steps.AcknowledgeDuplicates(w.Context(), w.plan, *offsetmap.Attest(n, "ana", "the consumers are idempotent"))
}

func TestAnAcknowledgementCoversExactlyTheCountedDuplicates(t *testing.T) {
	t.Parallel()
	w, journal, _ := keptInFiles(t)
	w, _ = copied(t, w)
	if err := w.acknowledge(3); !errors.Is(err, migration.ErrNotProven) {
		t.Errorf("before any was counted: %v", err)
	}
	w.target.duplicateLast(t, 0, 3)
	counted, err := w.steps.Watch(t.Context(), w.plan, aMinute)
	if e, ok := errors.AsType[*migration.DuplicatesError](err); !ok || e.Counted != 3 {
		t.Fatal(err)
	}
	if s := w.wantStatus(w.plan, migration.StageFailed, "watch --acknowledge-duplicates 3 --reason WHY"); !errors.Is(s.Err(), migration.ErrTooManyDuplicates) {
		t.Error(s.Err())
	}
	if got := w.auditedProof(journal, counted); got.State != evidence.AuditNotShown {
		t.Errorf("the audit before: %+v", got)
	}
	for _, wrong := range []int64{2, 4} {
		if err := w.acknowledge(wrong); !errors.Is(err, migration.ErrTooManyDuplicates) || !strings.Contains(err.Error(), "3 duplicates were counted") {
			t.Errorf("%d: %v", wrong, err)
		}
	}
	if err := w.steps.AcknowledgeDuplicates(t.Context(), w.plan, offsetmap.Attestation[int64]{Value: 3, Reason: "no name"}); err == nil {
		t.Error("an acknowledgement without a name was taken")
	}
	if err := errors.Join(w.acknowledge(3), w.acknowledge(3)); err != nil {
		t.Fatal(err)
	}

	w.wantStatus(w.plan, migration.StageProven, "accept")
	list, err := w.steps.AcceptanceList(t.Context(), w.plan, migration.AcceptanceRequest{Proof: counted, Attested: criterionAttestations(), Between: time.Second})
	if err != nil || !strings.Contains(strings.Join(point(t, list, migration.AcceptNothingMissing).Evidence, "\n"), "ana acknowledged 3 duplicates: the consumers are idempotent") {
		t.Errorf("accept: %v, %+v", err, list)
	}
	later := w.proves(aMinute)
	if *later.Bearable != (migration.DuplicateLimit{MaxDuplicates: 3, By: "ana"}) {
		t.Errorf("%+v", later.Bearable)
	}
	for _, p := range []*migration.Proof{counted, later} {
		if got := w.auditedProof(journal, p); got.State != evidence.AuditShown {
			t.Errorf("the audit of the proof that says %s: %+v", p.Outcome, got)
		}
	}

	w.target.duplicateLast(t, 0, 1)
	if _, err := w.steps.Watch(t.Context(), w.plan, aMinute); !errors.Is(err, migration.ErrTooManyDuplicates) || !strings.Contains(err.Error(), "4 duplicates were counted") {
		t.Errorf("one more duplicate: %v", err)
	}
}

func TestTheDuplicatesOfShardsAreAcknowledgedTogether(t *testing.T) {
	t.Parallel()
	w, journal, _ := keptInFiles(t)
	w, _ = copied(t, w)
	w.target.duplicateLast(t, 0, 2)
	w.target.wrote[1] = 33
	w.target.produce(t, 1, 2)
	parts := w.shards(2, migration.WatchOptions{})
	if err := w.acknowledge(4); err != nil {
		t.Fatal(err)
	}
	whole, err := migration.MergeProofs(w.plan, parts...)
	entries, unread := w.journal.Read(t.Context())
	if err := errors.Join(err, unread); err != nil {
		t.Fatal(err)
	}
	whole = whole.WithJournal(w.plan, entries)
	if got := w.auditedProof(journal, whole, parts...); whole.Err() != nil || got.State != evidence.AuditShown {
		t.Errorf("%v, the audit: %+v", whole.Err(), got)
	}
}

func TestAMissingRecordCannotBeAcknowledgedAndStatusNamesIt(t *testing.T) {
	t.Parallel()
	w := started(t)
	w.target.duplicateLast(t, 0, 3)
	if _, err := w.steps.Watch(t.Context(), w.plan, aMinute); !errors.Is(err, migration.ErrTooManyDuplicates) {
		t.Fatal(err)
	}
	w.drops(offsetmap.TopicPartition{Topic: "orders", Partition: 1}, 33)
	w.source.produce(t, 1, 5)
	if _, err := w.steps.Watch(t.Context(), w.plan, aMinute); !errors.Is(err, migration.ErrProofFailed) {
		t.Fatal(err)
	}
	if err := w.acknowledge(3); !errors.Is(err, migration.ErrProofFailed) {
		t.Errorf("acknowledge: %v", err)
	}
	s := w.wantStatus(w.plan, migration.StageFailed, "rollback")
	if !errors.Is(s.Err(), migration.ErrProofFailed) || !strings.Contains(s.Why[0], "failed in orders-1") || !strings.Contains(s.Why[0], "1 missing") {
		t.Errorf("%v", s.Err())
	}
}

func TestStatusNamesAFailedTask(t *testing.T) {
	t.Parallel()
	w := started(t)
	w.worker.Inject(connecttest.FailTask{Topic: "orders", Offset: 50})
	w.source.produce(t, 0, 1)
	for failed := false; !failed; time.Sleep(10 * time.Millisecond) {
		status, err := w.connect.Status(t.Context(), "mm2")
		if err != nil {
			t.Fatal(err)
		}
		for _, task := range status.Tasks {
			failed = failed || task.State == connectrest.StateFailed
		}
	}
	s := w.wantStatus(w.plan, migration.StageFailed, "update --dry-run")
	if s.Failure != migration.FailureConnector || !strings.Contains(s.Why[0], " FAILED: ") || !strings.Contains(s.Next.Why, "restart") || migration.ExitStatus(s.Err()) != migration.ExitNoProgress {
		t.Errorf("%+v", s)
	}
}

func TestOnlyACompleteLaterProofSupersedesAFailedOne(t *testing.T) {
	t.Parallel()
	w := started(t)
	w.drops(offsetmap.TopicPartition{Topic: "orders", Partition: 1}, 36)
	w.source.produce(t, 1, 5)
	resumed := migration.WatchOptions{Within: time.Minute, Quiet: time.Second, Checkpoint: &memoryCheckpoint{}}
	for { // until Connect has stored the offset of the dropped record
		_, err := w.steps.Watch(t.Context(), w.plan, resumed)
		if errors.Is(err, migration.ErrProgressWithoutRecords) {
			break
		} else if !errors.Is(err, migration.ErrNotProven) {
			t.Fatal(err)
		}
	}
	w.target.wrote[1] = 36
	w.target.produce(t, 1, 1) // an operator copies it by hand
	for name, o := range map[string]migration.WatchOptions{
		"of the boundary":  {Until: migration.UntilFirst(1)},
		"of another shard": {Shard: migration.Shard{Index: 0, Of: 2}},
	} {
		w.proves(o)
		if s, err := w.steps.Status(t.Context(), w.plan); err != nil || s.Failure != migration.FailureProof {
			t.Errorf("after a proof %s: %+v, %v", name, s, err)
		}
	}
	resumed.Quiet = 0
	if one := w.proves(resumed).Partitions[1]; len(one.Limits) > 0 {
		t.Errorf("got the limits %v, want a partition that is read again in spite of the checkpoint", one.Limits)
	}
	w.wantStatus(w.plan, migration.StageProven, "accept")
	w.rollBackAgain() // the rollback needs no waiver
}
