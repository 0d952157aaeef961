package migration_test

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// expectWaits checks how often the steps wait for late offset commits.
func (w *fixture) expectWaits(want int, what string, steps func()) {
	w.Helper()
	got := 0
	var count func()
	count = func() { got++; w.whenIdle = count }
	w.whenIdle = count
	steps()
	if w.whenIdle = nil; got != want {
		w.Errorf("%s waited %d times for late offset commits, want %d", what, got, want)
	}
}

// expectFindings checks the preflight's findings about the connector's past, as "severity check scope".
func (w *fixture) expectFindings(req migration.PlanRequest, want ...string) {
	w.Helper()
	report, err := w.steps.Preflight(w.Context(), req)
	if err != nil {
		w.Fatal(err)
	}
	var got []string
	for _, f := range report.Findings {
		if f.Severity == offsetmap.Block || f.Check == "offsets/skip" || f.Check == "connector/active-topics" {
			got = append(got, strings.TrimSpace(string(f.Severity)+" "+f.Check+" "+f.Scope))
		}
	}
	if !slices.Equal(got, want) {
		w.Errorf("findings %q, want %q", got, want)
	}
}

// flinkCopies adds records to orders-0 on both clusters, and gives Flink a new savepoint.
func (w *fixture) flinkCopies(n int) {
	w.Helper()
	w.target.wrote[0] = w.source.wrote[0]
	w.source.produce(w.T, 0, n)
	w.target.produce(w.T, 0, n)
	w.checkpoint++
}

func (w *fixture) returnToFlink() {
	w.Helper()
	if _, err := w.commitToGroup("another-group"); err != nil {
		w.Fatal(err)
	}
}

func TestARollbackAndARetryWaitOnce(t *testing.T) {
	t.Parallel()
	w := started(t)
	w.expectWaits(1, "the rollback", w.rollBackAgain)
	w.expectWaits(0, "the return to Flink", w.returnToFlink)
	w.flinkCopies(10)
	w.expectFindings(w.requestFrom("60", "32"), "info offsets/skip orders")
	w.makePlanFrom("60", "32")
	w.expectWaits(0, "the retry", func() { w.applyAndStart("ana") })
	w.source.produce(t, 0, 5)
	w.expectWaits(1, "the second rollback", w.rollBackAgain)
}

func TestARetryIsBlockedUnlessFlinksCopiesAreFound(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	w.source.produce(t, 0, 10)
	w.expectFindings(w.requestFrom("60", "32"), "block boundary/not-delivered orders-0:5", "info offsets/skip orders")

	w.options = []migration.Option{migration.WithDeliveryReader(nil)}
	w.steps = w.migration(w.source.admin)
	w.expectFindings(w.requestFrom("60", "32"), "block offsets/skip orders-0:10")
}

// planWithWaiver makes a plan at offset 60 with a waiver of offsets/skip.
func (w *fixture) planWithWaiver(scope string) {
	w.Helper()
	req := w.requestFrom("60", "32")
	req.Acceptances = []offsetmap.Acceptance{accept("offsets/skip", scope)}
	var err error
	if w.plan, err = w.steps.MakePlan(w.Context(), req); err != nil {
		w.Fatal(err)
	}
}

func TestAnOffsetThatTheJournalDoesNotExplainBlocksAndIsWaitedFor(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	w.flinkCopies(10)
	w.alter(0, 52)
	w.expectFindings(w.requestFrom("60", "32"), "block offsets/skip orders-0:7")
	w.planWithWaiver("orders-0:7")
	w.expectWaits(1, "the retry", func() { w.applyAndStart("ana") })
}

func TestARetryWorksWithAJournalThatDoesNotRecordSettledOffsets(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	entries, err := w.journal.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	w.journal = journal.NewFile(filepath.Join(t.TempDir(), "journal.jsonl"))
	for _, e := range entries {
		e.Settled = nil
		if err := w.journal.Append(t.Context(), e); err != nil {
			t.Fatal(err)
		}
	}
	w.steps = w.migration(w.source.admin)
	w.expectWaits(1, "the return to Flink", w.returnToFlink)
	w.flinkCopies(10)
	w.expectFindings(w.requestFrom("60", "32"), "block offsets/skip orders-0:10", "warn connector/active-topics")
	w.planWithWaiver("orders-0:10")
	w.expectWaits(1, "the retry", func() { w.applyAndStart("ana") })
}

func TestANewPlanReplacesAnUnstartedOneWithoutAWait(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	if _, err := w.steps.Apply(t.Context(), w.plan); err != nil {
		t.Fatal(err)
	}
	w.target.produce(t, 0, 10) // Flink was restarted, and has stopped again
	w.expectFindings(w.requestFrom("30", "32"), "info offsets/skip orders")
	w.makePlanFrom("30", "32")
	w.expectWaits(0, "the new plan", func() { w.applyAndStart("ana") })
}

// untracked is a worker with topic.tracking.enable=false.
type untracked struct{ fastConnect }

func (untracked) ActiveTopics(context.Context, string) ([]string, error) {
	return nil, connectrest.ErrUnsupported
}

func TestWithoutTopicTrackingOnlyAConnectorOfUnknownOriginIsWaitedFor(t *testing.T) {
	t.Parallel()
	for origin, want := range map[string]int{"this journal": 0, "another journal": 1} {
		t.Run(origin, func(t *testing.T) {
			t.Parallel()
			w := prepared(t)
			w.otherConnect = untracked{fastConnect{w.connect}}
			w.steps = w.migration(w.source.admin)
			creator := w.steps
			if want > 0 {
				creator = w.migrationWith(w.source.admin, journal.NewFile(filepath.Join(t.TempDir(), "journal.jsonl")))
			}
			if _, err := creator.Create(t.Context()); err != nil {
				t.Fatal(err)
			}
			w.makePlan()
			w.expectWaits(want, "apply and start", func() { w.applyAndStart("ana") })
		})
	}
}

// cutOver runs a cutover of a job that stops with orders-0 at offset c. It returns how often the
// cutover waited for late offset commits before the stop, and after it.
func (w *fixture) cutOver(c string, waivers ...offsetmap.Acceptance) (before, after int) {
	w.Helper()
	w.options = []migration.Option{migration.WithObservationWindow(time.Second)} // too short to be counted
	w.steps = w.migration(w.source.admin)
	req := migration.CutoverRequest{PlanRequest: w.requestFrom(c, "32"), Dir: w.TempDir(), Until: migration.StageStarted}
	req.Attestations.FlinkStopped, req.Acceptances = nil, waivers
	req.Confirm = func(_ context.Context, d *migration.Draft) (migration.Approval, error) {
		return migration.Approval{Digest: d.Digest, By: "ana"}, nil
	}
	waits := &before
	req.Stopper = migration.StopFunc(func(context.Context, migration.StopRequest) (string, error) {
		waits = &after
		return req.Snapshot.Location, nil
	})
	var count func()
	count = func() { *waits++; w.whenIdle = count }
	w.whenIdle = count
	if out, err := w.steps.Cutover(w.Context(), req); err != nil || out.Stage != migration.StageStarted {
		w.Fatalf("the cutover reached the stage %q (%s): %v", out.Stage, out.Unapproved, err)
	}
	return before, after
}

func TestACutoverNeverWaitsForLateCommitsAfterTheStop(t *testing.T) {
	t.Parallel()
	t.Run("after a rollback", func(t *testing.T) {
		t.Parallel()
		w := rolledBack(t)
		w.returnToFlink()
		w.flinkCopies(10)
		w.source.produce(t, 0, 5)
		if before, after := w.cutOver("60"); before != 0 || after != 0 {
			t.Errorf("waited %d times before the stop and %d times after it, want no wait", before, after)
		}
	})
	t.Run("over another client's offset", func(t *testing.T) {
		t.Parallel()
		w := prepared(t)
		if _, err := w.steps.Create(t.Context()); err != nil {
			t.Fatal(err)
		}
		w.alter(0, 9)
		if before, after := w.cutOver("20", accept("offsets/skip", "orders-0:10")); before != 1 || after != 0 {
			t.Errorf("waited %d times before the stop and %d times after it, want once before it", before, after)
		}
	})
}
