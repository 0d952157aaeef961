package migration_test

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// failback runs a failback of the plan in the given mode.
func (w *fixture) failback(form journal.FailbackMode, accepted ...offsetmap.Acceptance) (*migration.FailbackResult, error) {
	return w.failbackToSavepoint(form, w.requestFrom("20", "32").Snapshot, accepted...)
}

// failbackToSavepoint is like failback, and also passes the savepoint that was read.
func (w *fixture) failbackToSavepoint(form journal.FailbackMode, s *flinkstate.Snapshot, accepted ...offsetmap.Acceptance) (*migration.FailbackResult, error) {
	b := w.offsets
	if form == journal.FormOldSavepoint {
		b = nil
	}
	return w.steps.Failback(w.Context(), w.plan, b, migration.Failback{
		Form: form, FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "ana", "flink list is empty"), Acceptances: accepted, Savepoint: s,
	})
}

func startsAt(h *migration.FailbackResult) string {
	var out []string
	for _, p := range h.Partitions {
		out = append(out, p.Next.String())
	}
	return strings.Join(out, "/")
}

// Starting offsets are returned in one form, which the journal records. Only that form can
// be repeated.
// If Flink were given the rollback offsets in two forms, two jobs could copy the same records.
func TestFailbackReturnsStartingOffsets(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	for form, other := range map[journal.FailbackMode]journal.FailbackMode{
		journal.FormInitializer: journal.FormSQL, journal.FormLegacy: journal.FormInitializer, journal.FormSQL: journal.FormOldSavepoint,
	} {
		w := w.forSubtest(t)
		got, err := w.failback(form)
		if err != nil || startsAt(got) != "50/32/0" || got.Form != form || got.FlinkStopped.By != "ana" {
			t.Fatalf("%s: %+v, %v", form, got, err)
		}
		again, err := w.failback(form)
		if err != nil || again.Since != got.Since || !slices.Equal(w.failbackPhases(), []string{"begin", "done"}) {
			t.Errorf("%s again: %+v, %v, journal %v", form, again, err, w.failbackPhases())
		}
		_, err = w.failback(other)
		w.wantRefused(err, migration.ExitBlocked, "rollback/another-form "+string(form))
		_, err = w.commitToGroup("g")
		w.wantRefused(err, migration.ExitBlocked, "rollback/another-form "+string(form))
		if got, err := w.failback(other, accept("rollback/another-form", string(form))); err != nil || len(got.Findings) != 1 {
			t.Errorf("%s, then %s accepted: %+v, %v", form, other, got, err)
		}
		w.noPlanFromTheOldSavepoint()
	}
}

// noPlanFromTheOldSavepoint checks that no new plan can be made from the plan's savepoint.
func (w *fixture) noPlanFromTheOldSavepoint() {
	w.Helper()
	_, err := w.steps.MakePlan(w.Context(), w.requestFrom("20", "32"))
	if err == nil || !strings.Contains(err.Error(), "journal/handed-back") {
		w.Errorf("a plan from the old savepoint: %v", err)
	}
}

// The rollback's result must still be valid when starting offsets are returned.
func TestStartingOffsetsAreRefusedAfterDrift(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	w.alter(0, 39)
	_, err := w.failback(journal.FormInitializer)
	w.wantRefused(err, migration.ExitDrift, "rollback/boundary-changed orders-0")
	w.alter(0, 49)
	if err := w.connect.Resume(t.Context(), "mm2"); err != nil {
		t.Fatal(err)
	}
	w.await(connectrest.StateRunning)
	for _, form := range []journal.FailbackMode{journal.FormSQL, journal.FormOldSavepoint} {
		_, err = w.failback(form)
		w.wantRefused(err, migration.ExitDrift, "connector/state")
	}
	if len(w.failbackPhases()) > 0 {
		t.Errorf("journal %v", w.failbackPhases())
	}
}

// A failback to the old savepoint is journaled, so no new plan can be made from that savepoint.
// Records that the source has lost since the savepoint need a waiver.
func TestFailbackToTheOldSavepoint(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	if err := w.source.DeleteRecords("orders", 0, 25); err != nil {
		t.Fatal(err)
	}
	_, err := w.failback(journal.FormOldSavepoint)
	w.wantRefused(err, migration.ExitBlocked, "rollback/savepoint-expired orders-0:5")
	got, err := w.failback(journal.FormOldSavepoint, accept("rollback/savepoint-expired", "orders-0:5"))
	if err != nil || startsAt(got) != "20/32/0" || got.Savepoint == "" {
		t.Fatalf("%+v, %v", got, err)
	}
	if got.Savepoint != w.plan.Body.Savepoint.Location || !slices.Equal(w.failbackPhases(), []string{"begin", "done"}) {
		t.Errorf("%+v, journal %v", got, w.failbackPhases())
	}
	w.noPlanFromTheOldSavepoint()
}

// A restored job reads every partition of the savepoint, not only the plan's.
func TestFailbackToTheOldSavepointChecksAllOfItsPartitions(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	_, err := w.failbackToSavepoint(journal.FormOldSavepoint, nil)
	w.wantRefused(err, migration.ExitBlocked, "rollback/partition-kept sha256:"+w.plan.Body.Savepoint.Files[0].SHA256)
	other := w.requestFrom("20", "32").Snapshot
	other.Files[0].SHA256 = strings.Repeat("cd", 32)
	_, err = w.failbackToSavepoint(journal.FormOldSavepoint, other)
	w.wantRefused(err, migration.ExitDrift, "rollback/savepoint-changed _metadata")

	more := w.requestFrom("20", "32").Snapshot
	for _, topic := range []string{"pay", "refunds"} {
		more.Sources[0].Partitions = append(more.Sources[0].Partitions, offsetmap.Position{Topic: topic, Next: offset(t, "6")})
	}
	_, err = w.failbackToSavepoint(journal.FormOldSavepoint, more, accept("rollback/partition-kept", "pay-0"))
	w.wantRefused(err, migration.ExitBlocked, "rollback/partition-kept refunds-0")
	if len(w.failbackPhases()) > 0 {
		t.Errorf("journal %v", w.failbackPhases())
	}
	if _, err := w.failbackToSavepoint(journal.FormOldSavepoint, more, accept("rollback/partition-kept", "pay-0"), accept("rollback/partition-kept", "refunds-0")); err != nil {
		t.Error(err)
	}
}

// truncated is a source whose orders-0 log ends at a given offset, as after an unclean
// leader election.
type truncated struct {
	migration.Admin
	end int64
}

func (c truncated) ListEndOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
	return c.cut(c.Admin.ListEndOffsets(ctx, topics...))
}

func (c truncated) ListCommittedOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
	return c.cut(c.Admin.ListCommittedOffsets(ctx, topics...))
}

func (c truncated) cut(all kadm.ListedOffsets, err error) (kadm.ListedOffsets, error) {
	if o, there := all.Lookup("orders", 0); there {
		o.Offset = c.end
		all["orders"][0] = o
	}
	return all, err
}

// If a log was truncated below C, a restored job skips the next records.
func TestFailbackToTheOldSavepointWithATruncatedLog(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	w.steps = w.migration(truncated{w.source.admin, 17})
	_, err := w.failback(journal.FormOldSavepoint)
	w.wantRefused(err, migration.ExitBlocked, "rollback/savepoint-expired orders-0:3")
	got, err := w.failback(journal.FormOldSavepoint, accept("rollback/savepoint-expired", "orders-0:3"))
	if err != nil || len(got.Findings) != 1 {
		t.Errorf("%+v, %v", got, err)
	}
	choices, err := w.steps.RollbackChoices(t.Context(), w.plan, migration.ChoicesOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(choices.Forms, func(f migration.FormChoice) bool { return f.Form == journal.FormOldSavepoint && f.Lost == 3 }) {
		t.Error("what would be skipped is not counted beforehand")
	}
}

// Before the start nothing was copied, but Flink may still be restored from the savepoint.
func TestFailbackToTheOldSavepointBeforeTheStart(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	if _, err := w.steps.Apply(t.Context(), w.plan); err != nil {
		t.Fatal(err)
	}
	_, err := w.failback(journal.FormOldSavepoint)
	w.wantRefused(err, migration.ExitBlocked, "rollback/not-done")
	if len(w.failbackPhases()) > 0 {
		t.Errorf("journal %v", w.failbackPhases())
	}
	back, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{})
	if err != nil || !back.Deleted {
		t.Fatalf("%+v, %v", back, err)
	}
	if _, err := w.failback(journal.FormOldSavepoint); err != nil {
		t.Fatal(err)
	}
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.noPlanFromTheOldSavepoint()
}

func TestAFailbackNeedsAModeAndAnAttestation(t *testing.T) {
	t.Parallel()
	attestation := offsetmap.Attest(offsetmap.Canceled, "ana", "seen")
	for _, form := range []journal.FailbackMode{"", "group", "savepoint", "SQL"} {
		if err := (migration.Failback{Form: form, FlinkStopped: attestation}).Check(); err == nil || !strings.Contains(err.Error(), "want initializer, legacy, sql or old-savepoint") {
			t.Errorf("%q: %v", form, err)
		}
	}
	err := migration.Failback{Form: journal.FormSQL}.Check()
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); !ok || blocked.Findings[0].Check != "rollback/flink-end" {
		t.Errorf("no word: %v", err)
	}
}

// wide returns rollback offsets for n partitions of two topics.
func wide(t *testing.T, n int) *migration.FailbackOffsets {
	t.Helper()
	b := &migration.FailbackOffsets{APIVersion: offsetmap.APIVersion, Kind: migration.BoundaryKind, Plan: "sha256:ab", SourceID: "s */ \\u002a/"}
	for i := range n {
		topic := "orders"
		if i >= n-1 {
			topic = "payments"
		}
		b.Partitions = append(b.Partitions, offsetmap.Reverse{
			Topic: topic, Partition: int32(i), Next: offset(t, strconv.Itoa(1<<33+i)),
		})
	}
	return b
}

func TestStartingOffsetsAsJava(t *testing.T) {
	t.Parallel()
	var text bytes.Buffer
	must(t, wide(t, 2).OffsetsInitializer(&text))
	if want := `import java.util.HashMap;
import java.util.Map;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.kafka.clients.consumer.OffsetResetStrategy;
import org.apache.kafka.common.TopicPartition;

/**
 * The offsets at which Flink resumes after MirrorMaker 2: the next record to read in each partition.
 * Source cluster s ?/ ?u002a/, plan sha256:ab.
 */
public final class FlinkMM2Boundary {
    private FlinkMM2Boundary() {}

    public static OffsetsInitializer offsets() {
        return OffsetsInitializer.offsets(next(), OffsetResetStrategy.NONE);
    }

    public static Map<TopicPartition, Long> next() {
        Map<TopicPartition, Long> next = new HashMap<>();
        Part0.put(next);
        return next;
    }

    private static final class Part0 {
        static void put(Map<TopicPartition, Long> next) {
            next.put(new TopicPartition("orders", 0), 8589934592L);
            next.put(new TopicPartition("payments", 1), 8589934593L);
        }
    }
}
`; text.String() != want {
		t.Error(cmp.Diff(want, text.String()))
	}
	text.Reset()
	must(t, wide(t, 2).LegacyOffsets(&text))
	if got := text.String(); !strings.Contains(got, `next.put(new KafkaTopicPartition("payments", 1), 8589934593L);`) || strings.Contains(got, "OffsetsInitializer") {
		t.Error(got)
	}
	b := wide(t, 1002)
	var got bytes.Buffer
	must(t, b.OffsetsInitializer(&got))
	if n := strings.Count(got.String(), "next.put("); n != 1002 || !strings.Contains(got.String(), `Part1.put(next);`) || strings.Contains(got.String(), "Part2") {
		t.Errorf("%d partitions", n)
	}
	b.Partitions[0].Topic = `a"b`
	if err := b.OffsetsInitializer(&got); err == nil || !errors.Is(err, offsetmap.ErrTopicName) {
		t.Errorf("a topic that ends a text in Java: %v", err)
	}
	b.Partitions = nil
	if err := b.LegacyOffsets(&got); err == nil {
		t.Error("no partition")
	}
}

func TestStartingOffsetsAsSQL(t *testing.T) {
	t.Parallel()
	b := wide(t, 3)
	for topic, want := range map[string]string{
		"orders": "partition:0,offset:8589934592;partition:1,offset:8589934593", "payments": "partition:2,offset:8589934594",
	} {
		if got, err := b.SpecificOffsets(topic); got != want || err != nil {
			t.Errorf("%s: %q, %v", topic, got, err)
		}
	}
	want := "'topic' = 'payments',\n'scan.startup.mode' = 'specific-offsets',\n'scan.startup.specific-offsets' = 'partition:2,offset:8589934594'\n"
	if got, err := b.TableOptions("payments"); got != want || err != nil {
		t.Errorf("%q, %v", got, err)
	}
	if _, err := b.TableOptions("refunds"); err == nil {
		t.Error("options of a topic that it does not have")
	}
	if _, err := b.SpecificOffsets(""); err == nil || !strings.Contains(err.Error(), "their topics are orders, payments") {
		t.Errorf("no topic: %v", err)
	}
	if next := b.Next(offsetmap.TopicPartition{Topic: "refunds"}); !next.IsNone() {
		t.Errorf("a partition that is not in it: %s", next)
	}
}
