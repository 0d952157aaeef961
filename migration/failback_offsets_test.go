package migration_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// formatOffsets formats the rollback offsets: where Connect stopped, and where Flink resumes.
func formatOffsets(b *migration.FailbackOffsets) string {
	var out []string
	for _, p := range b.Partitions {
		out = append(out, p.Next.String()+">"+b.Next(p.TopicPartition).String())
	}
	n, doubts := b.Repeated()
	if n > 0 || len(doubts) > 0 {
		out = append(out, offsetText(n)+" come again", strings.Join(doubts, "; "))
	}
	return strings.Join(out, " ")
}

// A killed worker's stored offset lags behind what it copied. The target's records show its
// real progress, and every failback mode uses that C'.
func TestFlinkResumesAfterWhatTheTargetHas(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	if got := formatOffsets(w.offsets); got != "50>50 32>32 0>0" {
		t.Fatalf("stopped in order: %s", got)
	}
	w.alter(0, 39)
	w.rollBackAgain()
	if got := formatOffsets(w.offsets); got != "40>50 32>32 0>0" {
		t.Fatalf("the last commit is lost: %s", got)
	}
	sound := *w.offsets

	// The file's claims about the target are validated against the target.
	beyond := sound
	beyond.Delivered = append([]migration.DeliveredPartition{}, sound.Delivered...)
	beyond.Delivered[0].Next = offset(t, "51")
	w.offsets = &beyond
	_, err := w.commitToGroup("g")
	w.wantRefused(err, migration.ExitDrift, "rollback/boundary-changed orders-0")
	if !strings.Contains(err.Error(), "the rollback offsets say that the target has all records before 51, but only those before 50 are confirmed") {
		t.Error(err)
	}

	w.offsets = &sound
	for form, want := range map[journal.FailbackMode]string{journal.FormInitializer: "50/32/0", journal.FormOldSavepoint: "20/32/0"} {
		w := w.forSubtest(t)
		if got, err := w.failback(form); err != nil || startsAt(got) != want {
			t.Errorf("%s: %+v, %v", form, got, err)
		}
	}
	if sql, err := sound.SpecificOffsets("orders"); err != nil || sql != "partition:0,offset:50;partition:1,offset:32;partition:2,offset:0" {
		t.Errorf("%s, %v", sql, err)
	}
	if _, err := w.commitToGroup("g"); err != nil {
		t.Fatal(err)
	}
	if held, _ := w.groupOffsets("g"); held != "50/32/0" {
		t.Errorf("the group holds %s", held)
	}
	again, err := w.commitToGroup("g")
	if err != nil || again.Written {
		t.Errorf("again: %+v, %v", again, err)
	}

	// Any later write to the target invalidates the rollback offsets.
	w.target.produce(t, 0, 1)
	_, err = w.commitToGroup("g")
	w.wantRefused(err, migration.ExitDrift, "rollback/boundary-changed orders-0")
	if !strings.Contains(err.Error(), "the target end offset was 50 and is now 51") {
		t.Error(err)
	}
}

// adminWithoutConfigs simulates brokers that do not describe topic configs. Without those, no record can
// be compared.
type adminWithoutConfigs struct{ migration.Admin }

func (adminWithoutConfigs) DescribeTopicConfigs(context.Context, ...string) (kadm.ResourceConfigs, error) {
	return nil, context.DeadlineExceeded
}

// A failed comparison of the end of the target does not block a rollback, and is reported as a doubt.
func TestWhatCannotBeComparedIsReportedAsUncertain(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	w.alter(0, 39)
	back, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{Tail: migration.TailBounds{Records: 3}})
	if err != nil {
		t.Fatal(err)
	}
	if got := formatOffsets(back.Boundary); !strings.HasPrefix(got, "40>40 32>32 0>0 0 come again orders-0: ") || !strings.Contains(got, "the read limit for the partition was reached: ") {
		t.Error(got)
	}
	unable := w.migration(adminWithoutConfigs{w.source.admin})
	if _, err := unable.Rollback(t.Context(), w.plan, migration.RollbackOptions{}); err == nil || !strings.Contains(err.Error(), "rollback/unverified") {
		t.Errorf("got %v, want a refusal, because a loss would go unnoticed", err)
	}
	back, err = unable.Rollback(t.Context(), w.plan, migration.RollbackOptions{Acceptances: []offsetmap.Acceptance{accept("rollback/unverified", "mm2")}})
	if err != nil {
		t.Fatal(err)
	}
	if got := formatOffsets(back.Boundary); !strings.HasPrefix(got, "40>40 32>32 0>0 0 come again orders-0: describe the configs of the source topics") {
		t.Error(got)
	}
	if _, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{Tail: migration.TailBounds{Bytes: -1}}); err == nil || !strings.Contains(err.Error(), "must not be negative") {
		t.Errorf("bounds below 0: %v", err)
	}
	// The result of a rollback with wider bounds stays valid without those bounds.
	wide, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{Tail: migration.TailBounds{Records: 2_000_000, Within: time.Hour}})
	if err != nil || formatOffsets(wide.Boundary) != "40>50 32>32 0>0" {
		t.Fatalf("%+v, %v", wide, err)
	}
	// Rollback offsets for which the target was not read.
	w.offsets = back.Boundary
	w.offsets.Delivered = nil
	if n, doubts := w.offsets.Repeated(); n != 0 || len(doubts) != 1 {
		t.Errorf("%d, %q", n, doubts)
	}
	if _, err := w.commitToGroup("g"); err != nil {
		t.Fatal(err)
	}
	if held, _ := w.groupOffsets("g"); held != "40/32/0" {
		t.Errorf("the group holds %s", held)
	}
}

// A rewritten savepoint also resumes at C'.
func TestASavepointResumesAfterWhatTheTargetHas(t *testing.T) {
	t.Parallel()
	b := newSavepointFixture(t)
	b.alter(0, 39)
	b.rollBackAgain()
	if _, err := b.write(); err != nil {
		t.Fatal(err)
	}
	if at := b.positions(); at != "50/32/0/0/0" {
		t.Errorf("the savepoint is at %s", at)
	}
}
