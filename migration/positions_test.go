package migration_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
)

// plannedFromGroup is a migration that is planned only from the old group's committed offsets.
func plannedFromGroup(t *testing.T, at ...int64) *fixture {
	t.Helper()
	w := prepared(t)
	w.options = append(w.options, migration.WithGroupWindow(2*time.Minute))
	w.steps = w.migration(w.source.admin)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.commit(oldGroup, at...)
	return w
}

func (w *fixture) fromGroup() migration.PlanRequest {
	a := attested()
	a.FlinkStopped = offsetmap.Attest(offsetmap.Canceled, "test", "it was canceled")
	a.Checkpointing = offsetmap.Attest("1m", "test", "read its config")
	return migration.PlanRequest{Origin: offsetmap.FromGroup, Group: oldGroup, Attestations: a}
}

func TestAPlanFromAGroupIsAppliedAndCopied(t *testing.T) {
	t.Parallel()
	w := plannedFromGroup(t, 20, 32)
	plan, err := w.steps.MakePlan(t.Context(), w.fromGroup())
	if err != nil {
		t.Fatal(err)
	}
	if plan.Body.Savepoint != nil || plan.Body.Group == nil || plan.Body.Group.ID != oldGroup {
		t.Errorf("savepoint %v, group %v", plan.Body.Savepoint, plan.Body.Group)
	}
	for i, want := range []struct{ next, origin string }{{"20", "group"}, {"32", "group"}, {"0", "none"}} {
		if r := plan.Body.Rows[i]; r.Next.String() != want.next || string(r.Origin) != want.origin {
			t.Errorf("%s: C = %s from %s, want %s from %s", r.TopicPartition, r.Next, r.Origin, want.next, want.origin)
		}
	}
	if _, err := w.steps.Apply(t.Context(), plan); err != nil {
		t.Fatal(err)
	}
	if differs, err := w.steps.DiffPlan(t.Context(), plan, w.fromGroup()); err != nil || differs != "" {
		t.Errorf("differs in %q, %v", differs, err)
	}
	if _, err := w.steps.Start(t.Context(), plan, migration.Approval{Digest: plan.Digest, By: "ana"}); err != nil {
		t.Fatal(err)
	}
	// No savepoint is known to belong to the job, so none can be restored.
	w.plan = plan
	_, err = w.failback(journal.FormOldSavepoint)
	if w.wantRefused(err, migration.ExitBlocked, "rollback/savepoint-changed"); !strings.Contains(err.Error(), "commit the rollback offsets to a group") {
		t.Error(err)
	}
	proof, err := w.steps.Watch(t.Context(), plan, migration.WatchOptions{Within: time.Minute})
	if err != nil || proof.Copied != 30 || proof.Early != 0 {
		t.Errorf("%v: %+v", err, proof)
	}
}

func TestAPlanFromAGroupIsRefusedWithTheCheckID(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		at     []int64
		change func(*fixture, *migration.PlanRequest)
		want   string
	}{
		"ahead of the target":   {[]int64{22, 32}, nil, "boundary/not-delivered orders-0:2"},
		"behind the target":     {[]int64{18, 32}, nil, "boundary/delivered-beyond orders-0:2"},
		"without an offset":     {[]int64{20}, nil, "source/group-missing orders-1"},
		"looked at for a short": {[]int64{20, 32}, func(_ *fixture, r *migration.PlanRequest) { r.Attestations.Checkpointing.Value = "5m" }, "source/group-unproven " + oldGroup},
		"checkpoints unknown":   {[]int64{20, 32}, func(_ *fixture, r *migration.PlanRequest) { r.Attestations.Checkpointing = nil }, "attest/checkpointing"},
		"the target is not searched": {[]int64{20, 32}, func(w *fixture, _ *migration.PlanRequest) {
			w.options = append(w.options, migration.WithDeliveryReader(nil))
			w.steps = w.migration(w.source.admin)
		}, "flink/group-only"},
		"its plan was returned to Flink": {[]int64{20, 32}, func(w *fixture, _ *migration.PlanRequest) {
			w.writeJournal(journal.Entry{Act: "commit-boundary", Phase: journal.PhaseBegin, Plan: "sha256:1", Group: oldGroup, Savepoint: "sha256:2"})
			w.writeJournal(journal.Entry{Act: "commit-boundary", Phase: journal.PhaseDone, Plan: "sha256:1", Group: oldGroup, Savepoint: "sha256:2"})
		}, "journal/handed-back"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := plannedFromGroup(t, c.at...)
			r := w.fromGroup()
			if c.change != nil {
				c.change(w, &r)
			}
			plan, err := w.steps.MakePlan(t.Context(), r)
			var blocked *offsetmap.BlockedError
			if plan != nil || !errors.As(err, &blocked) || !strings.Contains(err.Error(), c.want) || migration.ExitStatus(err) != migration.ExitBlocked {
				t.Errorf("%v, want %s", err, c.want)
			}
		})
	}
}

func TestAPlanFromAGroupTakesNoOtherSourceOfOffsets(t *testing.T) {
	t.Parallel()
	w := plannedFromGroup(t, 20, 32)
	for name, c := range map[string]struct {
		change func(*migration.PlanRequest)
		want   string
	}{
		"a snapshot as well":   {func(r *migration.PlanRequest) { r.Snapshot = &flinkstate.Snapshot{} }, "takes no snapshot"},
		"a source":             {func(r *migration.PlanRequest) { r.Source = "orders" }, "takes no snapshot"},
		"no group":             {func(r *migration.PlanRequest) { r.Group = "" }, "no consumer group was named"},
		"another group":        {func(r *migration.PlanRequest) { r.Group = "copy-order" }, "no such consumer group"},
		"another origin":       {func(r *migration.PlanRequest) { r.Origin = "guess" }, `unknown origin of positions "guess"`},
		"no snapshot, unasked": {func(r *migration.PlanRequest) { r.Origin = "" }, "no snapshot was given"},
	} {
		r := w.fromGroup()
		c.change(&r)
		if plan, err := w.steps.MakePlan(t.Context(), r); plan != nil || err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

// A plan's age counts from its first sample. If a plan were already expired when made, the
// operator would be told to plan again forever.
func TestAWindowThatOutlivesThePlanIsRefused(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	for _, c := range []struct {
		window, lifetime time.Duration
		says             string
	}{
		{0, 0, ""},
		{time.Hour, 0, ""},
		{offsetmap.DefaultLifetime, 0, "must be shorter than the plan lifetime (24h0m0s)"},
		{time.Hour, time.Hour, "must be shorter than the plan lifetime (1h0m0s)"},
		{48 * time.Hour, 72 * time.Hour, ""},
		{-time.Second, 0, "the duration passed to WithGroupWindow is negative: -1s"},
	} {
		_, err := migration.New(migration.Config{
			Source:  migration.Cluster{Admin: w.source.admin, Options: w.source.client.Opts()},
			Target:  migration.Cluster{Admin: w.target.admin, Options: w.target.client.Opts()},
			Connect: w.connect, Connector: "mm2", Journal: w.journal,
		}, migration.WithGroupWindow(c.window), migration.WithLifetime(c.lifetime))
		if (err == nil) != (c.says == "") || !strings.Contains(errText(err), c.says) {
			t.Errorf("window %s, lifetime %s: %v, want %q", c.window, c.lifetime, err, c.says)
		}
	}
}

func TestAnImplausibleGroupNameIsRefused(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	for _, name := range []string{"g", "copy-orders", "a b", "Kopie-Müller", "g{a,b}", "$x", strings.Repeat("g", 1024)} {
		if err := migration.CheckGroup(name); err != nil {
			t.Errorf("%.20q: %v", name, err)
		}
	}
	for name, want := range map[string]string{
		"":                        "no consumer group was named",
		" ":                       `" " is blank`,
		"\t\n":                    `"\t\n" is blank`,
		" copy-orders":            "begins or ends with white space",
		"copy-orders\n":           "begins or ends with white space",
		"copy\norders":            `"copy\norders" contains non-printable characters`,
		"copy\x1b[2Jorders":       "contains non-printable characters",
		"copy\x00orders":          "contains non-printable characters",
		"copy\u200borders":        "contains non-printable characters",
		"copy\u00a0orders":        "contains non-printable characters",
		"copy\xff":                "is not valid UTF-8",
		strings.Repeat("g", 1025): "is longer than 1024 bytes",
	} {
		request := migration.GroupFailback{Group: name, FlinkStopped: offsetmap.Attest(offsetmap.Canceled, "ana", "looked")}
		_, committed := w.steps.CommitBoundary(t.Context(), nil, &migration.FailbackOffsets{}, request)
		for who, err := range map[string]error{"CheckGroup": migration.CheckGroup(name), "GroupReturn.Check": request.Check(), "CommitBoundary": committed} {
			if err == nil || !strings.Contains(err.Error(), want) || len(err.Error()) > 200 {
				t.Errorf("%s of %.20q: %v, want %s", who, name, err, want)
			}
		}
		if name == "" { // the plan then reads no group
			continue
		}
		w.group = name
		if _, err := w.planFrom(w.steps, "20", "32"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a plan with group %.20q: %v, want %s", name, err, want)
		}
	}
}

// Without file hashes, a plan could not be told apart from a plan of another savepoint, and
// a failback of its savepoint could not be detected.
func TestASnapshotWithoutHashesMakesNoPlan(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	const dir = "../flinkstate/testdata/savepoints/flink-1.20-stop-p2/savepoint"
	for says, opts := range map[string][]flinkstate.Option{
		"without flinkstate.WithoutHashes": {flinkstate.WithoutHashes()},
		"":                                 nil,
	} {
		snapshot, err := flinkstate.ReadDir(dir, opts...)
		if err != nil {
			t.Fatal(err)
		}
		req := migration.PlanRequest{Snapshot: snapshot}
		_, planned := w.steps.MakePlan(t.Context(), req)
		_, checked := w.steps.Preflight(t.Context(), req)
		for step, err := range map[string]error{"plan": planned, "preflight": checked} {
			refused := err != nil && strings.Contains(err.Error(), "the SHA-256 of ") && strings.Contains(err.Error(), "_metadata")
			if refused != (says != "") || refused && !strings.Contains(err.Error(), says) {
				t.Errorf("%s, %q wanted: %v", step, says, err)
			}
		}
	}
	entries, err := w.journal.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.Act == "plan" {
			t.Errorf("the journal has %+v", e)
		}
	}
}

func withoutFlink() migration.PlanRequest {
	a := attested()
	a.FlinkStopped, a.SinkGuarantee, a.Confirm.FlinkVersions, a.Confirm.SinkEvidence = nil, nil, nil, nil
	a.PredecessorStopped = offsetmap.Attest(true, "test", "it was stopped")
	return migration.PlanRequest{Attestations: a}
}

func predecessorAt(at ...int64) predecessor.Reader {
	next := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
	for i, c := range at {
		next[offsetmap.TopicPartition{Topic: "orders", Partition: int32(i)}], _ = offsetmap.Next(c)
	}
	return predecessor.Given("ends", next)
}

func TestALateCommitOfThePreviousReplicatorIsWaitedFor(t *testing.T) {
	t.Parallel()
	c := int64(20)
	w, waited := during(t, func(*fixture) { c++ }, migration.WithFlushTimeout(time.Minute),
		migration.WithPredecessor(func(ctx context.Context) (predecessor.Reading, error) {
			r, err := predecessorAt(c, 32)(ctx)
			r.Of.Kind = offsetmap.PredecessorConnector
			return r, err
		}))
	_, err := w.steps.MakePlan(t.Context(), withoutFlink())
	if migration.ExitStatus(err) != migration.ExitBlocked || !strings.Contains(err.Error(), "predecessor/moved orders-0") {
		t.Error(err)
	}
	if !slices.Equal(*waited, []time.Duration{time.Minute}) {
		t.Errorf("waited for %v, want the flush timeout", *waited)
	}
}

// As after a failover: the records before C were never copied in this direction.
func TestAPlanFromACustomPredecessorReader(t *testing.T) {
	t.Parallel()
	w, ctx := prepared(t), t.Context()
	with := func(read predecessor.Reader) *migration.Migration {
		w.options = append(w.options, migration.WithPredecessor(read), migration.WithDeliveryReader(nil))
		return w.migration(w.source.admin)
	}
	w.steps = with(predecessorAt(45, 32))
	_, err := w.steps.Create(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := with(predecessorAt()).MakePlan(ctx, withoutFlink()); !errors.Is(err, predecessor.ErrNoPosition) || migration.ExitStatus(err) != migration.ExitBlocked {
		t.Errorf("without a position: %v", err)
	}
	if _, err := w.steps.MakePlan(ctx, w.requestFrom("20", "32")); err == nil || !strings.Contains(err.Error(), "only from the previous replicator") {
		t.Errorf("with a savepoint too: %v", err)
	}
	if w.plan, err = w.steps.MakePlan(ctx, withoutFlink()); err != nil {
		t.Fatal(err)
	}
	if _, err := w.steps.Apply(ctx, w.plan); err != nil {
		t.Fatal(err)
	}
	approval := migration.Approval{Digest: w.plan.Digest, By: "ana"}
	if _, err := with(nil).Start(ctx, w.plan, approval); !errors.Is(err, migration.ErrNotKnown) || !strings.Contains(err.Error(), "predecessor/unknown") {
		t.Fatalf("a start without reading it: %v", err)
	}
	if _, err := w.steps.Start(ctx, w.plan, approval); err != nil {
		t.Fatal(err)
	}
	if proof, err := w.steps.Watch(ctx, w.plan, migration.WatchOptions{Within: time.Minute}); err != nil || proof.Copied != 5 {
		t.Errorf("%v: %+v", err, proof)
	}
	back, err := with(nil).Rollback(ctx, w.plan, migration.RollbackOptions{})
	if err != nil {
		t.Fatal(err)
	}
	w.offsets = back.Boundary
	for _, form := range []journal.FailbackMode{journal.FormSQL, journal.FormOldSavepoint} {
		if _, err := w.failback(form); err == nil || !strings.Contains(err.Error(), "took over from ends") {
			t.Errorf("%s: %v", form, err)
		}
	}
}

// As in a crash loop: it is down again at the end of the window, and has committed nothing.
func TestThePreviousReplicatorsFirstSampleCounts(t *testing.T) {
	t.Parallel()
	var running offsetmap.Fact[bool]
	w, _ := during(t, func(*fixture) { running = offsetmap.Known(false) },
		migration.WithPredecessor(func(ctx context.Context) (predecessor.Reading, error) {
			r, err := predecessorAt(20, 32)(ctx)
			r.Running = running
			return r, err
		}))
	plan := func() error { _, err := w.steps.MakePlan(t.Context(), withoutFlink()); return err }
	if err := plan(); !errors.Is(err, migration.ErrNotKnown) {
		t.Errorf("it was not known whether it ran: %v", err)
	}
	firesThenPasses(t, []fault{{"predecessor/running", func() { running = offsetmap.Known(true) }, func() {}, plan}})
}
