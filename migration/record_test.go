package migration_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// findEntry returns the journal entry of an operation and phase. The entry must exist.
func (w *fixture) findEntry(op string, phase journal.Phase) journal.Entry {
	w.Helper()
	entries, err := w.journal.Read(w.Context())
	if err != nil {
		w.Fatal(err)
	}
	i := slices.IndexFunc(entries, func(e journal.Entry) bool { return e.Act == op && e.Phase == phase })
	if i < 0 {
		w.Fatalf("the journal has no %s that is %s", op, phase)
	}
	return entries[i]
}

func TestJournalSaysWhoSentWhatAndWhatWasFound(t *testing.T) {
	t.Parallel()
	index := 0
	job := &journal.JobIdentity{Namespace: "kafka", Name: "migrate", Pod: "migrate-0-x", UID: "u", Index: &index}
	w := prepared(t)
	w.options = []migration.Option{migration.WithJob(job), migration.WithActor("li"), migration.WithTool("runbook", "v1")}
	w.steps = w.migration(w.source.admin)
	ctx := t.Context()
	positions, err := migration.Export(w.requestFrom("20", "32").Snapshot).Encode()
	if err != nil {
		t.Fatal(err)
	}
	if err := w.steps.RecordPositions(ctx, positions); err != nil {
		t.Fatal(err)
	}
	if _, err := w.steps.Create(ctx); err != nil {
		t.Fatal(err)
	}
	if w.plan, err = w.planFrom(w.steps, "20", "32"); err != nil {
		t.Fatal(err)
	}
	if _, err := w.steps.Verify(ctx, w.plan); !errors.Is(err, migration.ErrDrift) {
		t.Fatalf("nothing was applied: %v", err)
	}
	w.applyAndStart("ana")
	proof, err := w.steps.Watch(ctx, w.plan, migration.WatchOptions{Within: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	proofFile, err := proof.Encode()
	if err != nil {
		t.Fatal(err)
	}

	host, _ := os.Hostname()
	all, err := w.journal.Read(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range all {
		if e.By != "li" || e.Host != host || e.Job == nil || e.Job.Pod != job.Pod || *e.Tool != (offsetmap.Tool{Name: "runbook", Version: "v1"}) {
			t.Errorf("who did it is lacking: %+v", e)
		}
		if sends := slices.Contains([]string{"create", "apply", "resume"}, e.Act) && e.Phase == journal.PhaseBegin; sends != (e.Request != nil) {
			t.Errorf("%s %s: request %+v", e.Act, e.Phase, e.Request)
		}
	}
	body := `{"offsets":[{"partition":{"cluster":"source","topic":"orders","partition":0},"offset":{"offset":19}},` +
		`{"partition":{"cluster":"source","topic":"orders","partition":1},"offset":{"offset":31}}]}` // orders-2 has no offset, and is to have none
	digest, err := offsetmap.Digest([]byte(body))
	if err != nil {
		t.Fatal(err)
	}
	for op, want := range map[string]journal.Request{
		"create": {Method: "POST", Path: "/connectors", BodyDigest: w.plan.Body.Connector.Config},
		"apply":  {Method: "PATCH", Path: "/connectors/mm2/offsets", BodyDigest: digest, Partitions: 2},
		"resume": {Method: "PUT", Path: "/connectors/mm2/resume"},
	} {
		if got := *w.findEntry(op, journal.PhaseBegin).Request; got != want {
			t.Errorf("%s: %+v, want %+v", op, got, want)
		}
	}
	if e := w.findEntry("positions", journal.PhaseDone); e.File != fmt.Sprintf("sha256:%x", sha256.Sum256(positions)) || e.Plan != "" {
		t.Errorf("%+v", e)
	}
	if e := w.findEntry("watch", journal.PhaseDone); e.File != fmt.Sprintf("sha256:%x", sha256.Sum256(proofFile)) || e.Plan != w.plan.Digest || e.Outcome != "proven" || !strings.HasPrefix(e.Detail, "proven: 30 of 30 records copied; 0 missing") {
		t.Errorf("%+v", e)
	}
	if e := w.findEntry("verify", journal.PhaseFailed); e.Plan != w.plan.Digest || !strings.Contains(e.Detail, "offsets/not-applied") {
		t.Errorf("%+v", e)
	}
}

func TestRecordPositionsRefusesOtherFiles(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	for _, bad := range []string{"", "{", `{"apiVersion":"flinkmm2/v1","kind":"Plan"}`, `{"kind":"Positions"}`} {
		if err := w.steps.RecordPositions(t.Context(), []byte(bad)); err == nil {
			t.Errorf("%q was recorded", bad)
		}
	}
	if entries, err := w.journal.Read(t.Context()); len(entries) > 0 || err != nil {
		t.Errorf("%v, %v", entries, err)
	}
}

// busyJournal is a journal to which other processes append their observations whenever a
// request is about to be sent.
type busyJournal struct {
	journal.Journal
	entered int
}

func (j *busyJournal) Append(ctx context.Context, e journal.Entry) error {
	if e.Phase == journal.PhaseBegin {
		for _, op := range []string{"verify", "watch", "positions", "plan"} {
			quiet := journal.Entry{At: e.At, Act: op, Phase: journal.PhaseDone, Connector: e.Connector, Plan: e.Plan, By: "mo"}
			if err := j.Journal.Append(ctx, quiet); err != nil {
				return err
			}
			j.entered++
		}
	}
	return j.Journal.Append(ctx, e)
}

func TestReadOnlyOperationsCauseNoConflict(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	journal := &busyJournal{Journal: w.journal}
	w.steps = w.migrationWith(w.source.admin, journal)
	w.applyAndStart("ana")
	if journal.entered != 2*4 {
		t.Errorf("%d lines of others: apply and resume were decided more than once", journal.entered)
	}
}

// fullJournal is a journal that has run out of space.
type fullJournal struct{ journal.Journal }

func (fullJournal) Append(context.Context, journal.Entry) error { return errors.New("no space left") }

func TestAJournalErrorIsReportedWithTheOutcome(t *testing.T) {
	t.Parallel()
	w := started(t)
	w.steps = w.migrationWith(w.source.admin, fullJournal{w.journal})
	proof, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute})
	if proof == nil || proof.Outcome != "proven" || !errors.Is(err, migration.ErrNotJournaled) {
		t.Errorf("%+v, %v", proof, err)
	}
	if _, err := w.steps.Verify(t.Context(), w.plan); !errors.Is(err, migration.ErrNotJournaled) || !errors.Is(err, migration.ErrDrift) {
		t.Errorf("the refusal is lost: %v", err)
	}
}

// databaseJournal is a journal that returns its entries as a database might.
type databaseJournal struct {
	journal.Journal
	view func([]journal.Entry) []journal.Entry
}

func (j databaseJournal) Read(ctx context.Context) ([]journal.Entry, error) {
	all, err := j.Journal.Read(ctx)
	return j.view(all), err
}

func eachEntry(change func(*journal.Entry)) func([]journal.Entry) []journal.Entry {
	return func(all []journal.Entry) []journal.Entry {
		for i := range all {
			change(&all[i])
		}
		return all
	}
}

func TestAJournalMayKeepTimeToTheMicrosecond(t *testing.T) {
	t.Parallel()
	w := planned(t)
	w.options = append(w.options, migration.WithActor("not UTF-8: \xff"))
	w.steps = w.migrationWith(w.source.admin, databaseJournal{w.journal, eachEntry(func(e *journal.Entry) {
		e.At, e.Prev = e.At.Round(time.Microsecond).In(time.FixedZone("east", 3600)), ""
	})})
	w.must(w.apply())
	w.must(w.start())
	w.must(w.rollback())
}

func TestAJournalThatReturnsOtherEntriesFailsAtOnce(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		view func([]journal.Entry) []journal.Entry
		says string
	}{
		"main columns": {eachEntry(func(e *journal.Entry) { e.Tool, e.Request = nil, nil }), "tool"},
		"whole hours":  {eachEntry(func(e *journal.Entry) { e.At = e.At.Truncate(time.Hour) }), "differs in at"},
		"newest first": {func(all []journal.Entry) []journal.Entry { slices.Reverse(all); return all }, "oldest first"},
		"nothing":      {func([]journal.Entry) []journal.Entry { return nil }, "oldest first"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := planned(t)
			g := newGate(t, w.connect.String(), nil)
			w.steps = w.throughWithJournal(g, databaseJournal{w.journal, c.view})
			_, planning := w.planFrom(w.steps, "20", "32")
			for step, err := range map[string]error{"plan": planning, "apply": w.apply(), "rollback": w.rollback()} {
				if !errors.Is(err, journal.ErrInconsistent) || errors.Is(err, migration.ErrNotJournaled) || !strings.Contains(err.Error(), c.says) {
					t.Errorf("%s: %v", step, err)
				}
			}
			sent := g.writes
			if all, err := w.journal.Read(t.Context()); err != nil || len(all) > 8 || len(sent) > 0 {
				t.Errorf("%d entries, %v; sent: %v", len(all), err, sent)
			}
		})
	}
}

// A proof needs the target end offsets, which only the start record has.
func TestAJournalThatDropsTheTargetsEndsStartsNothing(t *testing.T) {
	t.Parallel()
	w := planned(t)
	w.steps = w.migrationWith(w.source.admin, databaseJournal{w.journal, eachEntry(func(e *journal.Entry) { e.Ends = nil })})
	w.must(w.apply())
	if err := w.start(); !errors.Is(err, journal.ErrInconsistent) || !strings.Contains(err.Error(), "targetEnds") {
		t.Error(err)
	}
	w.await(connectrest.StateStopped)
}

// journalWithTwinIntent is a journal in which another run by the same actor began the same operation
// first, in the same microsecond.
type journalWithTwinIntent struct{ journal.Journal }

func (j journalWithTwinIntent) Append(ctx context.Context, e journal.Entry) error {
	if e.Phase == journal.PhaseBegin {
		if err := j.Journal.Append(ctx, e); err != nil {
			return err
		}
	}
	return j.Journal.Append(ctx, e)
}

// Two runs of one actor can journal identical intents at the same instant. If both acted, the
// later write could rewind the offsets.
func TestAnEqualIntentOfAnotherRunIsNotTakenForOnesOwn(t *testing.T) {
	t.Parallel()
	w := rolledBack(t)
	w.steps = w.migrationWith(w.source.admin, journalWithTwinIntent{w.journal})
	_, err := w.commitToGroup("g")
	if held, _ := w.groupOffsets("g"); !errors.Is(err, migration.ErrConflict) || held != "-/-/-" {
		t.Errorf("%v; the group holds %s", err, held)
	}
}

// An operator who reads such an error as "nothing happened" would start Flink while the
// connector is running.
func TestAnOperationWhoseEndIsNotJournaledSaysWhatWasDone(t *testing.T) {
	t.Parallel()
	applied := func(t *testing.T) *fixture { w := planned(t); w.must(w.apply()); return w }
	running := func(t *testing.T) *fixture { return started(t) }
	create := func(w *fixture) error { _, err := w.steps.Create(w.Context()); return err }
	failback := func(w *fixture) error { _, err := w.failback(journal.FormInitializer); return err }
	for _, c := range []struct {
		op    string
		state func(*testing.T) *fixture
		step  func(*fixture) error
		says  string
	}{
		{"create", prepared, create, "connector mm2 was created"},
		{"apply", planned, (*fixture).apply, "the plan's offsets were written to connector mm2"},
		{"resume", applied, (*fixture).start, "connector mm2 was resumed and may be copying, so Flink must stay stopped"},
		{"restore", applied, (*fixture).rollback, "the backup's offsets were written to connector mm2"},
		{"delete", applied, (*fixture).rollback, "connector mm2 was deleted"},
		{"stop", running, (*fixture).rollback, "connector mm2 was told to stop and may still be copying"},
		{"rollback", running, (*fixture).rollback, "connector mm2 was rolled back"},
		{"hand-back", rolledBack, failback, "the job was cleared to return to Flink"},
	} {
		t.Run(c.op, func(t *testing.T) {
			t.Parallel()
			w := c.state(t)
			w.steps = w.migrationWith(w.source.admin, failingJournal{w.journal, func(e journal.Entry) bool { return e.Act == c.op && e.Phase != journal.PhaseBegin }})
			err := c.step(w)
			if !errors.Is(err, migration.ErrNotJournaled) || migration.ExitStatus(err) != migration.ExitFailed {
				t.Fatalf("status %d: %v", migration.ExitStatus(err), err)
			}
			for _, want := range []string{c.says, "run this again", "no space left"} {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("no %q in: %v", want, err)
				}
			}
			if c.op == "resume" {
				w.await(connectrest.StateRunning)
			}
			w.steps = w.migration(w.source.admin)
			w.must(c.step(w))
		})
	}
}

func TestAnOperationThatWasNotBegunIsNotReportedAsDone(t *testing.T) {
	t.Parallel()
	w := planned(t)
	w.must(w.apply())
	w.steps = w.migrationWith(w.source.admin, failingJournal{w.journal, func(e journal.Entry) bool { return e.Act == "resume" }})
	if err := w.start(); err == nil || errors.Is(err, migration.ErrNotJournaled) {
		t.Error(err)
	}
	w.await(connectrest.StateStopped)
}

func (w *fixture) appendEntry(e journal.Entry) {
	w.Helper()
	if err := w.journal.Append(w.Context(), e); err != nil {
		w.Fatal(err)
	}
}

// otherControllerFindings returns the preflight findings about other controllers.
func (w *fixture) otherControllerFindings() []offsetmap.Finding {
	w.Helper()
	report, err := w.steps.Preflight(w.Context(), w.requestFrom("20", "32"))
	if err != nil {
		w.Fatal(err)
	}
	return slices.DeleteFunc(report.Findings, func(f offsetmap.Finding) bool { return f.Check != "connector/other-controller" })
}

func TestOperationsOfAnotherProcessAreReported(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	w.options = append(w.options, migration.WithActor("li"))
	w.steps = w.migration(w.source.admin)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	if found := w.otherControllerFindings(); len(found) > 0 {
		t.Errorf("of its own create: %v", found)
	}
	at := time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	entry := func(op, connector string, phase journal.Phase) journal.Entry {
		return journal.Entry{At: at, Act: op, Phase: phase, Connector: connector, By: "ana"}
	}
	w.appendEntry(entry("stop", "another", journal.PhaseDone))
	w.appendEntry(entry("plan", "mm2", journal.PhaseDone))
	w.appendEntry(entry("stop", "mm2", journal.PhaseFailed))
	if found := w.otherControllerFindings(); len(found) > 0 {
		t.Errorf("of what changes nothing here: %v", found)
	}
	w.appendEntry(entry("resume", "mm2", journal.PhaseBegin))
	w.appendEntry(entry("resume", "mm2", journal.PhaseUnknown))
	found := w.otherControllerFindings()
	if len(found) != 1 || found[0].Severity != offsetmap.Warn || found[0].Detail != "another user ran the latest operations: resume by ana at 2026-03-04T05:06:07Z; agree on who continues" {
		t.Errorf("got %v", found)
	}
	mine := entry("stop", "mm2", journal.PhaseDone)
	mine.By = "li"
	w.appendEntry(mine)
	if found := w.otherControllerFindings(); len(found) > 0 {
		t.Errorf("of what came before its own: %v", found)
	}
}

// adminWithHook performs an action while the facts are read.
type adminWithHook struct {
	*kadm.Client
	act func()
}

func (a adminWithHook) DescribeACLs(ctx context.Context, b *kadm.ACLBuilder) (kadm.DescribeACLsResults, error) {
	a.act()
	return a.Client.DescribeACLs(ctx, b)
}

func TestAnOperationWhileStateIsReadBlocks(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	w.options = append(w.options, migration.WithActor("li"))
	w.steps = w.migration(adminWithHook{w.source.admin, func() {
		w.appendEntry(journal.Entry{At: time.Now(), Act: "apply", Phase: journal.PhaseBegin, Connector: "mm2", By: "li"})
	}})
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	found := w.otherControllerFindings()
	if len(found) != 1 || found[0].Severity != offsetmap.Block || found[0].Scope != "journal" || !strings.Contains(found[0].Detail, "apply by li at ") {
		t.Errorf("got %v", found)
	}
}
