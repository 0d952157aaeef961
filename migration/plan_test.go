package migration_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A plan must expire before its records do, or it could be started after they are deleted.
func TestAPlanExpiresBeforeRetentionDeletesItsRecords(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.setRetention("3h")
	plan, err := w.steps.MakePlan(t.Context(), w.requestFrom("20", "32"))
	if err != nil {
		t.Fatal(err)
	}
	life := plan.Body.ExpiresAt.Sub(plan.Body.CreatedAt.Time)
	if life > 3*time.Hour || life < 2*time.Hour+30*time.Minute {
		t.Errorf("it lives %s, and its first record 3h", life)
	}
	var said []offsetmap.Finding
	for _, f := range plan.Body.Findings {
		if f.Check == offsetmap.CheckPlanLifetime {
			said = append(said, f)
		}
	}
	if len(said) != 1 || said[0].Severity != offsetmap.Info || said[0].Scope != "orders-0" || !strings.Contains(said[0].Detail, "retention.ms = 3h0m0s keeps the records from offset 20 onward at least until then") {
		t.Errorf("findings %v", said)
	}

	w.clock.ahead += 3 * time.Hour
	_, err = w.steps.Apply(t.Context(), plan)
	if err == nil || !strings.Contains(err.Error(), "expired at "+plan.Body.ExpiresAt.String()+" (orders-0: the plan expires at ") {
		t.Errorf("after its end: %v", err)
	}
	if !errors.Is(plan.CheckExpiry(plan.Body.ExpiresAt.Time), offsetmap.ErrExpired) {
		t.Error("it has not ended")
	}
}

func TestAPlanExpiresAfterADayWithLongRetention(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.setRetention("48h")
	plan, err := w.steps.MakePlan(t.Context(), w.requestFrom("20", "32"))
	if err != nil {
		t.Fatal(err)
	}
	if life := plan.Body.ExpiresAt.Sub(plan.Body.CreatedAt.Time); life != offsetmap.DefaultLifetime {
		t.Errorf("it lives %s", life)
	}
}

// A plan that waives the retention finding gets the minimum lifetime of one hour.
func TestAPlanExpiresAfterAnHourIfShortRetentionIsWaived(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.setRetention((time.Since(began) + 10*time.Minute).String()) // the records are as old as the test binary
	req := w.requestFrom("20", "32")
	if _, err := w.steps.MakePlan(t.Context(), req); err == nil || !strings.Contains(err.Error(), "source/retention") {
		t.Fatalf("records that go within the hour do not block: %v", err)
	}
	for _, id := range []string{"source/retention", "source/rollback-until"} {
		req.Acceptances = append(req.Acceptances, offsetmap.Acceptance{Check: id, Scope: "orders-0", By: "ann", Reason: "they can be read again"})
	}
	plan, err := w.steps.MakePlan(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	if life := plan.Body.ExpiresAt.Sub(plan.Body.CreatedAt.Time); life != time.Hour {
		t.Errorf("it lives %s", life)
	}
}

// setRetention sets the retention time on both clusters.
func (w *fixture) setRetention(d string) {
	w.Helper()
	age, err := time.ParseDuration(d)
	if err != nil {
		w.Fatal(err)
	}
	ms := strconv.FormatInt(age.Milliseconds(), 10)
	for _, s := range []*side{w.source, w.target} {
		done, err := s.admin.AlterTopicConfigs(w.Context(), []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "retention.ms", Value: &ms}}, "orders")
		if err != nil || done[0].Err != nil {
			w.Fatal(err, done)
		}
	}
}

func TestMakePlanPassesItsReportToTheCaller(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	req := w.requestFrom("20", "32")
	var judged []preflight.Report
	req.Judged = func(r preflight.Report) { judged = append(judged, r) }
	plan, err := w.steps.MakePlan(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	if len(judged) != 1 || len(judged[0].Results) < 50 {
		t.Fatalf("%d reports: %+v", len(judged), judged)
	}
	offsets := cmp.Options{
		cmp.Comparer(func(a, b offsetmap.NextOffset) bool { return a == b }), cmp.Comparer(func(a, b offsetmap.SourceOffset) bool { return a == b }),
		cmp.Comparer(func(a, b offsetmap.Write) bool { return a == b }),
	}
	if diff := cmp.Diff(plan.Body.Rows, judged[0].Rows, offsets); diff != "" {
		t.Errorf("(-plan +report)\n%s", diff)
	}
	if diff := cmp.Diff(plan.Body.Findings, judged[0].Findings); diff != "" {
		t.Errorf("(-plan +report)\n%s", diff)
	}
}

func TestMakePlanPassesNoReportWithoutAPlan(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	req := w.requestFrom("20", "33") // beyond the log end
	req.Judged = func(preflight.Report) { t.Error("a report was passed although no plan was made") }
	if plan, err := w.steps.MakePlan(t.Context(), req); err == nil {
		t.Errorf("a plan was made: %s", plan.Digest)
	}
}

func TestWriteFileIsAtomic(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "plan.json")
	for _, content := range []string{"one", "two"} {
		if err := migration.WriteFile(path, []byte(content)); err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(path)
		if err != nil || string(got) != content {
			t.Fatalf("%q, %v", got, err)
		}
	}
	if err := os.Mkdir(filepath.Join(dir, "taken"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "taken", "x"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := migration.WriteFile(filepath.Join(dir, "taken"), []byte("x")); err == nil {
		t.Error("a directory was overwritten")
	}
	left, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	if len(left) != 2 {
		t.Errorf("temporary files were left: %v", left)
	}
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v", info.Mode(), err)
	}
}

// leaderless does not report the end offset of orders-0.
type leaderless struct{ migration.Admin }

func (a leaderless) ListEndOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
	listed, err := a.Admin.ListEndOffsets(ctx, topics...)
	if o, ok := listed.Lookup("orders", 0); ok {
		o.Err, o.Offset = kerr.LeaderNotAvailable, -1
		listed["orders"][0] = o
	}
	return listed, err
}

// A failed measurement reports its reason, both before and after planning.
func TestABoundThatWasNotMeasuredSaysWhy(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	ctx := t.Context()
	if _, err := w.steps.Create(ctx); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	blind := w.migration(leaderless{w.source.admin})
	_, verify := blind.Verify(ctx, w.plan)
	_, plan := w.planFrom(blind, "20", "32")
	for step, err := range map[string]error{"verify": verify, "plan": plan} {
		const want = "source/range-unknown orders-0: "
		_, detail, found := strings.Cut(errText(err), want)
		detail, _, _ = strings.Cut(detail, "\n")
		if !found || !strings.Contains(detail, "LEADER_NOT_AVAILABLE") {
			t.Errorf("%s: %v, want %s and its cause", step, err, want)
		}
	}
}

// Record contents go only to the caller that asks for them.
func TestSampledRecordsAreNeverStored(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	var log bytes.Buffer
	w.options = append(w.options, migration.WithLogger(slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))))
	w.steps = w.migration(w.source.admin)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	var seen []string
	var judged preflight.Report
	req := w.requestFrom("20", "32")
	req.Sample = func(s preflight.DeliverySample) { seen = append(seen, string(s.Value)) }
	req.Judged = func(r preflight.Report) { judged = r }
	plan, err := w.steps.MakePlan(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	if all := strings.Join(seen, "\n"); !strings.Contains(all, "order 0-19") || !strings.Contains(all, "order 0-20") || !strings.Contains(all, "order 1-31") {
		t.Fatalf("the records that were looked for are not among %q", seen)
	}
	kept := map[string]any{"plan": plan, "report": judged}
	if kept["journal"], err = w.journal.Read(t.Context()); err != nil {
		t.Fatal(err)
	}
	for what, v := range kept {
		text, err := json.Marshal(v)
		if err != nil || strings.Contains(string(text), "order 0-") || strings.Contains(string(text), "order 1-") {
			t.Errorf("%s holds a record's value (%v)", what, err)
		}
	}
	if strings.Contains(log.String(), "order 0-") {
		t.Error("the log holds a record's value")
	}
}

// failsOnce answers its first request for metadata with an error.
type failsOnce struct {
	migration.Admin
	hasFailed *atomic.Bool
}

func (a failsOnce) Metadata(ctx context.Context, topics ...string) (kadm.Metadata, error) {
	if a.hasFailed.CompareAndSwap(false, true) {
		return kadm.Metadata{}, context.DeadlineExceeded
	}
	return a.Admin.Metadata(ctx, topics...)
}

// Without the epochs, nothing would find a truncation between the plan and the start.
func TestNoPlanLacksTheLeaderEpochsOfTheSource(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.steps = w.migration(failsOnce{w.source.admin, new(atomic.Bool)})
	if _, err := w.steps.MakePlan(t.Context(), w.requestFrom("20", "32")); !errors.As(err, new(*offsetmap.BlockedError)) {
		t.Errorf("got %v, want a blocked plan", err)
	}
	if _, err := w.steps.MakePlan(t.Context(), w.requestFrom("20", "32")); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(map[string][]int32{"orders": {0, 0, 0}}, w.findEntry(journal.OpPlan, journal.PhaseDone).SourceEpochs); diff != "" {
		t.Errorf("the epochs of the plan (-want +got):\n%s", diff)
	}
}
