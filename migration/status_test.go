package migration_test

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/schematest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// wantStatus checks a status's stage and next step, and validates it against its schema.
func (w *fixture) wantStatus(plan *offsetmap.Plan, stage migration.Stage, next string) *migration.Status {
	w.Helper()
	s, err := w.steps.Status(w.Context(), plan)
	if err != nil {
		w.Fatal(err)
	}
	if got := strings.Join(s.Next.Command, " "); s.Stage != stage || got != next || len(s.Why) == 0 {
		w.Errorf("%s, next %q; want %s, next %q: %v, blocked by %v, unknown %v", s.Stage, got, stage, next, s.Why, s.Against, s.Unknown)
	}
	raw, err := json.Marshal(s)
	if err != nil {
		w.Fatal(err)
	}
	if err := schematest.Check(migration.StatusSchema(), raw); err != nil {
		w.Error(err)
	}
	return s
}

func formatRollbackPaths(s *migration.Status) string {
	var out []string
	for _, w := range s.LatestRollback {
		out = append(out, w.Way)
	}
	return strings.Join(out, ", ")
}

func TestStatusAtEachStageOfACutover(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	ctx := t.Context()
	w.wantStatus(nil, migration.StageNoConnector, "create")
	if _, err := w.steps.Create(ctx); err != nil {
		t.Fatal(err)
	}
	w.wantStatus(nil, migration.StageCreated, "plan")
	w.makePlan()
	if s := w.wantStatus(nil, migration.StageCreated, "plan"); !strings.Contains(strings.Join(s.Why, "\n"), w.plan.Digest) {
		t.Errorf("without the plan it does not say that there is one: %v", s.Why)
	}
	s := w.wantStatus(w.plan, migration.StagePlanned, "apply")
	if s.LatestStart == nil || s.LatestStart.At == nil || s.LatestStart.At.After(w.plan.Body.ExpiresAt.Time) {
		t.Errorf("latest start %+v, the plan ends at %s", s.LatestStart, w.plan.Body.ExpiresAt)
	}
	if formatRollbackPaths(s) != "savepoint" {
		t.Errorf("ways back: %s", formatRollbackPaths(s))
	}
	if _, err := w.steps.Apply(ctx, w.plan); err != nil {
		t.Fatal(err)
	}
	start := "start --digest " + w.plan.Digest
	w.wantStatus(w.plan, migration.StageApplied, start)
	if _, err := w.steps.Start(ctx, w.plan, migration.Approval{Digest: w.plan.Digest, By: "test"}); err != nil {
		t.Fatal(err)
	}
	if s := w.wantStatus(w.plan, migration.StageRunning, "watch"); s.LatestStart != nil {
		t.Errorf("it was started, and can be started until %+v", s.LatestStart)
	}
	if _, err := w.steps.Watch(ctx, w.plan, migration.WatchOptions{Within: time.Minute}); err != nil {
		t.Fatal(err)
	}
	s = w.wantStatus(w.plan, migration.StageProven, "accept")
	for _, way := range []string{"savepoint", "boundary", "rollbackWindow"} {
		if !slices.Contains(strings.Split(formatRollbackPaths(s), ", "), way) {
			t.Errorf("no %s among the ways back: %s", way, formatRollbackPaths(s))
		}
	}
	back, err := w.steps.Rollback(ctx, w.plan, migration.RollbackOptions{})
	if err != nil {
		t.Fatal(err)
	}
	w.offsets = back.Boundary
	w.wantStatus(w.plan, migration.StageRolledBack, "rollback")
	if _, err := w.commitToGroup("new-copy"); err != nil {
		t.Fatal(err)
	}
	if s := w.wantStatus(w.plan, migration.StageHandedBack, ""); !strings.Contains(formatRollbackPaths(s), "group new-copy") {
		t.Errorf("ways back: %s", formatRollbackPaths(s))
	}
}

// A fact that cannot be read is reported as unknown, and causes no refusal.
func TestStatusWithUnreadableFacts(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	w.steps = w.migrationWith(adminWithoutTopics{w.source.admin}, w.journal)
	s := w.wantStatus(w.plan, migration.StageUnknown, "status")
	if !hasUnknownFact(s, "source/cluster") || !hasUnknownFact(s, "source/range-unknown") {
		t.Errorf("unknown: %v", s.Unknown)
	}
	if s.LatestStart == nil || s.LatestStart.Unknown == "" || len(s.LatestRollback) != 1 || s.LatestRollback[0].Unknown == "" {
		t.Errorf("latest start %+v, rollback %+v", s.LatestStart, s.LatestRollback)
	}
	w.otherConnect = silentConnect{w.client()}
	w.steps = w.migrationWith(w.source.admin, w.journal)
	if s := w.wantStatus(w.plan, migration.StageUnknown, "status"); !hasUnknownFact(s, "connector/state") {
		t.Errorf("unknown: %v", s.Unknown)
	}
	if s := w.wantStatus(nil, migration.StageUnknown, "status"); !hasUnknownFact(s, "connector/state") {
		t.Errorf("unknown: %v", s.Unknown)
	}
}

// silentConnect is a worker that does not report on its connectors.
type silentConnect struct{ migration.Connect }

func (silentConnect) Connector(context.Context, string) (connectrest.ConnectorInfo, error) {
	return connectrest.ConnectorInfo{}, errors.New("connection reset")
}

func (silentConnect) Status(context.Context, string) (connectrest.Status, error) {
	return connectrest.Status{}, errors.New("connection reset")
}

// adminWithoutTopics simulates brokers that do not list their topics.
type adminWithoutTopics struct{ *kadm.Client }

func (adminWithoutTopics) Metadata(context.Context, ...string) (kadm.Metadata, error) {
	return kadm.Metadata{}, errors.New("connection reset")
}

func hasUnknownFact(s *migration.Status, check string) bool {
	return slices.ContainsFunc(s.Unknown, func(f offsetmap.Finding) bool { return f.Check == check && f.Unmade })
}

// A step that would be refused is not the next one.
func TestStatusNamesWhatBlocksTheNextStep(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	if _, err := w.steps.Apply(t.Context(), w.plan); err != nil {
		t.Fatal(err)
	}
	w.ahead = 48 * time.Hour
	s := w.wantStatus(w.plan, migration.StageApplied, "plan --replace")
	if !slices.ContainsFunc(s.Against, func(f offsetmap.Finding) bool { return f.Check == "plan/expired" }) {
		t.Errorf("against it: %v", s.Against)
	}
	if s.LatestStart == nil || s.LatestStart.At == nil || s.LatestStart.At.After(s.At.Time) {
		t.Errorf("the plan is over, and it can be started until %+v", s.LatestStart)
	}
}

func TestStatusOfAnInvalidPlan(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	edited := *w.plan
	edited.Digest = "sha256:" + strings.Repeat("0", 64)
	if _, err := w.steps.Status(t.Context(), &edited); !errors.Is(err, offsetmap.ErrEdited) {
		t.Errorf("an edited plan: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := w.steps.Status(ctx, w.plan); !errors.Is(err, context.Canceled) {
		t.Errorf("canceled: %v", err)
	}
}

// afterRead is a journal that calls a function after each read.
type afterRead struct {
	journal.Journal
	do func()
}

func (j afterRead) Read(ctx context.Context) ([]journal.Entry, error) {
	defer j.do()
	return j.Journal.Read(ctx)
}

func TestStatusReadsAgainIfAStartComesBetweenTheJournalAndTheClusters(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	if _, err := w.steps.Apply(t.Context(), w.plan); err != nil {
		t.Fatal(err)
	}
	other := w.steps
	w.steps = w.migrationWith(w.source.admin, afterRead{w.journal, sync.OnceFunc(func() {
		if _, err := other.Start(t.Context(), w.plan, migration.Approval{Digest: w.plan.Digest, By: "test"}); err != nil {
			t.Error(err)
		}
	})})
	if s := w.wantStatus(w.plan, migration.StageRunning, "watch"); s.Err() != nil || s.NotCopyingSince != nil {
		t.Errorf("got %v and no copying since %v, want a healthy copy", s.Err(), s.NotCopyingSince)
	}

	keepAdding := func(e journal.Entry) {
		w.steps = w.migrationWith(w.source.admin, afterRead{w.journal, func() {
			if err := w.journal.Append(t.Context(), e); err != nil {
				t.Error(err)
			}
		}})
	}
	connector := w.plan.Body.Connector.Name
	for _, harmless := range []journal.Entry{
		{Act: journal.OpWatch, Phase: journal.PhaseDone, Connector: connector, Plan: w.plan.Digest, Outcome: "proven", Shard: "1/40"},
		{Act: journal.OpResume, Phase: journal.PhaseBegin, Connector: "other"},
	} {
		keepAdding(harmless)
		w.wantStatus(w.plan, migration.StageRunning, "watch")
	}
	keepAdding(journal.Entry{Act: journal.OpCreate, Phase: journal.PhaseBegin, Connector: connector})
	if s := w.wantStatus(w.plan, migration.StageUnknown, "status"); !hasUnknownFact(s, "journal/unreadable") {
		t.Errorf("with a journal that keeps growing, unknown is %v", s.Unknown)
	}
}

func TestStatusAfterAKillInThePause(t *testing.T) {
	t.Parallel()
	for point, want := range map[string]migration.Stage{
		"after journal stop-job done #1": migration.StageCreated,
		"after journal apply done #1":    migration.StageApplied,
	} {
		t.Run(point, func(t *testing.T) {
			t.Parallel()
			j, draft := approvedUnderLoad(t, "session")
			status := func() *migration.Status {
				plan, _ := migration.ReadPlan(filepath.Join(j.request.Dir, "plan.json")) // there may be none yet
				s, err := j.process().Status(t.Context(), plan)
				j.must(err)
				return s
			}
			if since := status().NotCopyingSince; since != nil {
				t.Errorf("the job runs, and nothing is copying since %s", since)
			}
			killed := j.process().killedAt(point)
			if _, err := killed.cutover(draft); !killed.dead() {
				t.Fatalf("the cutover was not killed: %v", err)
			}
			s, stop := status(), offsetmap.At(j.entries(journal.OpStopJob, journal.PhaseBegin)[0].At)
			if next := strings.Join(s.Next.Command, " "); s.Stage != want || next != "cutover --approve "+draft+" --by ana" {
				t.Errorf("%s, next %q; want %s and the same command", s.Stage, next, want)
			}
			if err := s.Err(); migration.ExitStatus(err) != migration.ExitBlocked {
				t.Errorf("the status has the error %v, want one with the exit status 3, because nothing is copying", err)
			}
			if s.NotCopyingSince == nil || !s.NotCopyingSince.Equal(stop.Time) {
				t.Errorf("nothing is copying since %v, want %s", s.NotCopyingSince, stop)
			}
			j.process().reach(migration.StageProven, draft)
			if s := status(); s.Stage != migration.StageProven || s.NotCopyingSince != nil {
				t.Errorf("after the same command: %s, and nothing is copying since %v", s.Stage, s.NotCopyingSince)
			}
		})
	}
}
