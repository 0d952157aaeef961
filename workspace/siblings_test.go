package workspace_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/flink/jobgraph"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

const replacedWhole = "The job is replaced whole by the migrations a, b together"

// twoSiblings writes the migrations a and b for a job that copies orders, and has a second sink.
func twoSiblings(e *settest.Env, second settest.Sink) (flink *flinktest.Cluster, a, b string) {
	flink = e.AddJobWithSinks("orders", second)
	return flink, e.AddSibling("a", flink, e.Sink("orders", "orders")), e.AddSibling("b", flink, second)
}

func openAlone(t *testing.T, path string, o workspace.Options) *workspace.Workspace {
	t.Helper()
	w, err := workspace.Open(path, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Close)
	return w
}

func cutOverSet(t *testing.T, e *settest.Env) []workspace.Result[*workspace.CutoverResult] {
	t.Helper()
	results, err := e.Set.Cutover(t.Context(), approveSet(t, e))
	for _, r := range results {
		err = errors.Join(err, r.Err)
	}
	if err != nil {
		t.Fatal(err)
	}
	return results
}

func rollbackTo(savepoint string) workspace.RollbackOptions {
	return workspace.RollbackOptions{NewSavepoint: savepoint, FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "li", "the cutover stopped it")}
}

func TestSiblings_ReplaceAJobWholeAndRollBackTogether(t *testing.T) {
	t.Parallel()
	for name, sinkOf := range map[string]func(*settest.Env) settest.Sink{
		"two topics":                     func(e *settest.Env) settest.Sink { return e.Sink("orders", "archive") },
		"two clusters":                   func(e *settest.Env) settest.Sink { return e.SinkElsewhere("orders") },
		"a statement set to two targets": func(e *settest.Env) settest.Sink { return e.SinkElsewhere("payments") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := settest.Start(t)
			second := sinkOf(e)
			flink, a, b := twoSiblings(e, second)
			for _, r := range cutOverSet(t, e) {
				body := r.Value.Plan.Body
				said := strings.Join(tables.SinkLines(body, jobgraph.Together), "")
				if !strings.Contains(said, replacedWhole) || !strings.Contains(r.Value.Report.Summary, replacedWhole) || r.Value.NotReplaced() != nil {
					t.Errorf("%s: the plan says %q, and the report %q; want both to say %q", r.Name, said, r.Value.Report.Summary, replacedWhole)
				}
				if unproven := tables.SinkLines(body, jobgraph.Unproven); unproven != nil {
					t.Errorf("%s: unproven sinks %q, want none", r.Name, unproven)
				}
			}

			// With the source at rest, both connectors stop at the same offsets, so the job repeats nothing.
			e.CheckCopy("orders", e.Target, "orders")
			e.CheckCopy(second.From, second.Cluster, second.Topic)
			savepoint := filepath.Join(t.TempDir(), "new")
			if _, err := openAlone(t, a, workspace.Options{}).Rollback(t.Context(), rollbackTo(savepoint)); err != nil {
				t.Fatal(err)
			}
			if err := flink.Restore(t.Context(), savepoint); err != nil {
				t.Fatal(err)
			}
			e.CheckCopy("orders", e.Target, "orders")
			e.CheckCopy(second.From, second.Cluster, second.Topic)
			if state := connectorState(t, second, "b"); state != connectrest.StateStopped {
				t.Errorf("the connector of %s is %s, want STOPPED", b, state)
			}
		})
	}
}

func TestRollback_StopsNoSiblingIfOneCannotDrain(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	e.UseKeys()
	second := e.Sink("orders", "archive")
	second.SwapsPartitions = true
	_, a, b := twoSiblings(e, second)
	e.Edit(b, "\nflink:\n", "\ndrain: 2m\nflink:\n")
	var isDown atomic.Bool
	e.Consume("billing", "archive", func() bool { return !isDown.Load() })
	cutOverSet(t, e)

	isDown.Store(true)
	e.Edit(b, "\ndrain: 2m", "\ndrain: 1s")
	_, err := openAlone(t, a, workspace.Options{}).Rollback(t.Context(), workspace.RollbackOptions{})
	wantText(t, fmt.Sprint(err), "the connector was not stopped", "group billing")
	for _, name := range []string{"a", "b"} {
		if state := connectorState(t, second, name); state != connectrest.StateRunning {
			t.Errorf("connector %s is %s, want RUNNING", name, state)
		}
	}
}

func TestRollback_StopsNoSiblingIfOneIsDamagedAfterACancellationElsewhere(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	second := e.Sink("orders", "archive")
	_, a, b := twoSiblings(e, second)
	cutOverSet(t, e)
	if _, err := openAlone(t, a, workspace.Options{}).Rollback(t.Context(), workspace.RollbackOptions{}); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{a, b} {
		s := &service{Env: e, t: t, path: path}
		hidden := filepath.Join(t.TempDir(), "state")
		s.must(os.Rename(s.stateDir(), hidden))
		s.approve(migration.UpdateOptions{CancelRollback: true})
		s.loseState()
		s.must(os.Rename(hidden, s.stateDir()))
	}
	e.DeleteTopic(e.Target, "archive")
	e.CreateTopic(e.Target, "archive")

	_, err := openAlone(t, a, workspace.Options{}).Rollback(t.Context(), workspace.RollbackOptions{})
	wantText(t, fmt.Sprint(err), "the connector was not stopped", "rollback/proof-failed")
	for _, name := range []string{"a", "b"} {
		if state := connectorState(t, second, name); state != connectrest.StateRunning {
			t.Errorf("connector %s is %s, want RUNNING", name, state)
		}
	}
}

func workersOf(t *testing.T, sink settest.Sink) *connectrest.Client {
	t.Helper()
	client, err := connectrest.New(sink.Worker.URL)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.CloseIdleConnections)
	return client
}

func connectorState(t *testing.T, sink settest.Sink, name string) connectrest.State {
	t.Helper()
	status, err := workersOf(t, sink).Status(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	return status.Connector.State
}

func TestSiblings_BlockUnlessTheyExplainEverySink(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		prepare func(*settest.Env)
		want    string
	}{
		"three sinks and two siblings": {func(e *settest.Env) {
			second := e.Sink("orders", "archive")
			flink := e.AddJobWithSinks("orders", second, e.Sink("orders", "audit"))
			e.AddSibling("a", flink, e.Sink("orders", "orders"))
			e.AddSibling("b", flink, second)
		}, "reach 3 sinks"},
		"one target under two addresses": {func(e *settest.Env) {
			flink := e.AddJobWithSinks("orders", e.Sink("orders", "archive"))
			e.AddSibling("a", flink, e.Sink("orders", "orders"))
			address := e.Target.ListenAddrs()[0]
			e.Edit(e.AddSibling("b", flink, e.Sink("orders", "orders")), address, strings.Replace(address, "127.0.0.1", "localhost", 1))
		}, "both write to topic orders of the same cluster"},
		"a target that no sink writes": {func(e *settest.Env) {
			_, _, b := twoSiblings(e, e.Sink("orders", "archive"))
			e.CreateTopic(e.Target, "unused")
			e.Edit(b, `"orders": "archive"`, `"orders": "unused"`)
		}, "migration b replaces another part of it, and is not ready"},
		"a sibling that waives the sinks": {func(e *settest.Env) {
			_, _, b := twoSiblings(e, e.Sink("orders", "archive"))
			e.Edit(b, "\nflink:\n", "\naccept: [{check: flink/not-replaced, scope: sinks, reason: tolerated}]\nflink:\n")
		}, "replaces at most one of these sinks"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := settest.Start(t)
			c.prepare(e)
			results, digest, _ := e.Set.DryRun(t.Context())
			if got := fmt.Sprint(results[0].Err); digest != "" || !strings.Contains(got, c.want) {
				t.Errorf("digest %q, and a fails with %s; want no digest, and %q", digest, got, c.want)
			}
		})
	}
}

func TestSiblings_OneAloneCannotStopTheJobButCanFinish(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	second := e.Sink("orders", "archive")
	flink, a, b := twoSiblings(e, second)
	drafts, digest, err := e.Set.DryRun(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	approvalOf := func(digest string) workspace.CutoverOptions {
		return workspace.CutoverOptions{Approval: migration.Approval{Digest: digest, By: "li"}}
	}
	_, err = openAlone(t, a, workspace.Options{}).Cutover(t.Context(), approvalOf(drafts[0].Value.Digest))
	if err == nil || !strings.Contains(err.Error(), "flink/not-replaced sinks") || !flink.Running() {
		t.Fatalf("a alone: %v; want flink/not-replaced, and a job that keeps running", err)
	}
	if want := "cut them over together with workspace.Set"; !strings.Contains(err.Error(), want) {
		t.Errorf("a alone: %v; want the fix %q", err, want)
	}

	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	o := approvalOf(digest)
	o.Stopper = migration.StopFunc(func(context.Context, migration.StopRequest) (string, error) {
		defer kill()
		return flink.Stop(t.TempDir())
	})
	if _, err := e.Set.Cutover(ctx, o); err == nil || flink.Running() {
		t.Fatalf("the interrupted cutover: %v; want an error, and a stopped job", err)
	}
	for i, path := range []string{a, b} {
		done, err := openAlone(t, path, workspace.Options{}).Cutover(t.Context(), approvalOf(drafts[i].Value.Digest))
		if err != nil || done.NotReplaced() != nil {
			t.Fatalf("%s alone after the stop: %v, not replaced %q; want a proven cutover", path, err, done.NotReplaced())
		}
	}
	e.CheckCopy("orders", e.Target, "archive")
}

func TestRollback_ResumesAtTheLowestOffsetsOfTheSiblings(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	second := e.Sink("orders", "archive")
	flink, a, b := twoSiblings(e, second)
	cutOverSet(t, e)
	e.CheckCopy("orders", e.Target, "archive")
	workers := workersOf(t, second)
	err := workers.Stop(t.Context(), "b")
	if _, waited := workers.AwaitStopped(t.Context(), "b"); err != nil || waited != nil {
		t.Fatal(err, waited)
	}
	e.CheckCopy("orders", e.Target, "orders") // a is now a record ahead in each partition

	var log bytes.Buffer
	w := openAlone(t, a, workspace.Options{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	options := rollbackTo(filepath.Join(t.TempDir(), "new"))
	if err := os.Rename(b, b+".away"); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Rollback(t.Context(), options); !strings.Contains(fmt.Sprint(err), "migration b") || connectorState(t, second, "a") != connectrest.StateRunning {
		t.Fatalf("without b's file: %v; want a refusal that names b, and changes nothing", err)
	}
	if err := os.Rename(b+".away", b); err != nil {
		t.Fatal(err)
	}

	if _, err := w.Rollback(t.Context(), workspace.RollbackOptions{}); err != nil {
		t.Fatal(err)
	}
	choices, choicesErr := w.RollbackChoices(t.Context())
	saved, err := migration.ReadFailbackOffsets(filepath.Join(w.Dir(), "boundary.json"))
	if err := errors.Join(choicesErr, err); err != nil {
		t.Fatal(err)
	}

	back, err := w.Rollback(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	if want := "repeats the last 2 offsets"; !strings.Contains(log.String(), want) {
		t.Errorf("the log lacks %q:\n%s", want, &log)
	}
	ofB := *back.Offsets.Siblings[1]
	ofB.ResumeAt = nil
	lowest := ofB.Positions()
	if saved.ResumeAt[1].Next != lowest[1].Next || choices.Partitions[1].Next != lowest[1].Next || choices.Forms[0].Repeated != 2 {
		t.Errorf("boundary.json has %v and the choices are %+v, want %v with 2 duplicates", saved.ResumeAt, choices, lowest)
	}
	bundle, err := w.Evidence("")
	if err != nil {
		t.Fatal(err)
	}
	if audit, err := bundle.Audit(); errors.Is(err, migration.ErrEvidence) || strings.Contains(fmt.Sprint(audit), "SHA-256 of the boundary") {
		t.Errorf("the audit gives %v and %v, want the journal to explain boundary.json", audit, err)
	}
	sql, _ := back.Offsets.SpecificOffsets("orders")
	var java strings.Builder
	_ = back.Offsets.OffsetsInitializer(&java)
	if !slices.Equal(back.Offsets.Positions(), lowest) || !strings.HasSuffix(sql, "offset:"+lowest[1].Next.String()) ||
		!strings.Contains(java.String(), fmt.Sprintf("1), %sL", lowest[1].Next)) {
		t.Errorf("offsets %v, in SQL %s, in Java\n%s\nwant those of b, %v", back.Offsets.Positions(), sql, &java, lowest)
	}
	if err := flink.Restore(t.Context(), options.NewSavepoint); err != nil {
		t.Fatal(err)
	}
	e.CheckCopy("orders", e.Target, "archive")
}

func TestRollback_RecordsTheReturnToFlinkForEverySibling(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	_, a, b := twoSiblings(e, e.Sink("orders", "archive"))
	cutOverSet(t, e)
	var log bytes.Buffer
	ofA := openAlone(t, a, workspace.Options{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	ofB := openAlone(t, b, workspace.Options{})

	// b's connector runs, so its missing files do not mean that it never ran.
	if err := os.Rename(ofB.Dir(), ofB.Dir()+".away"); err != nil {
		t.Fatal(err)
	}
	if _, err := ofA.Rollback(t.Context(), workspace.RollbackOptions{}); !strings.Contains(fmt.Sprint(err), "do not start Flink yet") {
		t.Errorf("without b's state: %v; want a refusal", err)
	}
	if err := errors.Join(os.RemoveAll(ofB.Dir()), os.Rename(ofB.Dir()+".away", ofB.Dir())); err != nil {
		t.Fatal(err)
	}
	if back, err := ofA.Rollback(t.Context(), workspace.RollbackOptions{}); err != nil || back.Offsets.ResumeAt == nil {
		t.Errorf("error %v; want the offsets of the whole job:\n%s", err, &log)
	}

	options := rollbackTo(filepath.Join(t.TempDir(), "new"))
	for range 2 {
		if _, err := ofA.Rollback(t.Context(), options); err != nil {
			t.Fatal(err)
		}
	}
	if past := session.History(ofB.Dir()); !past.IdleSince.IsZero() || len(past.SentFailbacks(past.LastOfPlan.Plan)) != 1 {
		t.Errorf("b is idle since %v, with the failbacks %v; want one, which ends the pause", past.IdleSince, past.SentFailbacks(past.LastOfPlan.Plan))
	}
	if _, err := ofB.Evidence(""); err != nil {
		t.Errorf("the evidence of b: %v", err)
	}
	options.NewSavepoint, options.Form = "", journal.FormOldSavepoint
	if _, err := ofB.Rollback(t.Context(), options); !strings.Contains(fmt.Sprint(err), "rollback/another-form") {
		t.Errorf("a second method through b: %v; want rollback/another-form", err)
	}
	e.AddMigration("payments")
	if _, digest, err := e.Set.DryRun(t.Context()); digest == "" {
		t.Errorf("the dry run of another job: %v; want a digest", err)
	}
}

func TestRollback_UsesTheFinalSavepointIfASiblingNeverRan(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	second := e.Sink("orders", "archive")
	flink, a, b := twoSiblings(e, second)
	drafts, _, err := e.Set.DryRun(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	final, err := flink.Stop(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	w := openAlone(t, a, workspace.Options{})
	approval := migration.Approval{Digest: drafts[0].Value.Digest, By: "li"}
	if _, err := w.Cutover(t.Context(), workspace.CutoverOptions{Approval: approval, Savepoint: final}); err != nil {
		t.Fatal(err)
	}

	_, err = openAlone(t, b, workspace.Options{}).Rollback(t.Context(), workspace.RollbackOptions{})
	if state := connectorState(t, second, "a"); !errors.Is(err, workspace.ErrNoPlan) || state != connectrest.StateStopped {
		t.Errorf("the rollback of b: %v, and a is %s; want no plan, and STOPPED", err, state)
	}
	if choices, err := w.RollbackChoices(t.Context()); err != nil || choices.Forms[0].Possible || len(choices.Partitions) > 0 {
		t.Errorf("the choices are %+v and %v, want no rollback offsets", choices, err)
	}
	options := rollbackTo(filepath.Join(t.TempDir(), "new"))
	if _, err := w.Rollback(t.Context(), options); !strings.Contains(fmt.Sprint(err), "never ran") {
		t.Errorf("a new savepoint: %v; want a refusal, because b's target lacks what a has copied", err)
	}
	options.NewSavepoint, options.Form = "", journal.FormOldSavepoint
	if _, err := w.Rollback(t.Context(), options); err != nil {
		t.Errorf("the old savepoint: %v", err)
	}
}

func TestRollback_DoesNotAdviseTheSavepointIfASiblingsSourceWasTruncated(t *testing.T) {
	t.Parallel()
	for name, lastAct := range map[string]string{"no plan": "", "never started": journal.OpApply, "started": journal.OpFirstCopy} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := settest.Start(t)
			second := e.SinkElsewhere("payments")
			flink, a, b := twoSiblings(e, second)
			s := &service{Env: e, t: t}
			drafts, _, err := e.Set.DryRun(t.Context())
			s.must(err)
			e.Idle("orders")
			final, err := flink.Stop(t.TempDir())
			s.must(err)
			cutOver := func(i int, lastAct string) {
				ctx, kill := context.WithCancel(t.Context())
				defer kill()
				events := &setEvents{after: func(event string) {
					if event == eventOf(drafts[i].Name, lastAct, journal.PhaseDone) {
						kill()
					}
				}}
				w := openAlone(t, drafts[i].Path, workspace.Options{Steps: []migration.Option{migration.WithObserver(events)}})
				approval := migration.Approval{Digest: drafts[i].Value.Digest, By: "li"}
				if _, err := w.Cutover(ctx, workspace.CutoverOptions{Approval: approval, Savepoint: final}); ctx.Err() == nil {
					t.Fatalf("the cutover has ended before %s: %v", lastAct, err)
				}
			}
			cutOver(0, journal.OpApply)
			if lastAct != "" {
				cutOver(1, lastAct)
			}
			end, err := fakekafka.ElectUncleanly(t.Context(), e.Source, s.client(e.Source), "orders", 0, 1)
			s.must(err)
			w, isStarted := openAlone(t, b, workspace.Options{}), lastAct == journal.OpFirstCopy
			if isStarted {
				_, err = w.Rollback(t.Context(), workspace.RollbackOptions{})
				if state := connectorState(t, second, "b"); !errors.As(err, new(*offsetmap.BlockedError)) || state != connectrest.StateRunning {
					t.Fatalf("without the waiver: %v, and b is %s; want a refusal, and RUNNING", err, state)
				}
			}
			e.Edit(a, "\nflink:\n", "\naccept: [{check: rollback/lost-before-cutover, scope: orders, by: li, reason: the job starts earlier}]\nflink:\n")

			methods := []workspace.RollbackOptions{{}}
			if lastAct == journal.OpApply {
				methods = append(methods, rollbackTo(filepath.Join(t.TempDir(), "new")))
			}
			for _, o := range methods {
				_, err := w.Rollback(t.Context(), o)
				wantText(t, fmt.Sprint(err), "the rollback is done", fmt.Sprintf("orders-0 at offset %d", end))
			}
			if isStarted {
				saved, err := migration.ReadFailbackOffsets(filepath.Join(w.Dir(), "boundary.json"))
				s.must(err)
				if first := saved.ResumeAt[0].Next.String(); first != strconv.FormatInt(end, 10) {
					t.Errorf("boundary.json resumes the job at offset %s, want %d", first, end)
				}
			}
		})
	}
}

func TestRollback_ToTheOldSavepointSavesTheOffsetsOfTheWholeJob(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	_, a, b := twoSiblings(e, e.Sink("orders", "archive"))
	cutOverSet(t, e)
	options := rollbackTo("")
	options.Form = journal.FormOldSavepoint
	if _, err := openAlone(t, a, workspace.Options{}).Rollback(t.Context(), options); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{a, b} {
		w := openAlone(t, path, workspace.Options{})
		if saved, err := migration.ReadFailbackOffsets(filepath.Join(w.Dir(), "boundary.json")); err != nil || len(saved.ResumeAt) != settest.Partitions {
			t.Errorf("boundary.json of %s is %+v, with error %v; want an offset of the job for each partition", path, saved, err)
		}
		if _, err := w.Evidence(""); err != nil {
			t.Errorf("the evidence of %s: %v", path, err)
		}
	}
}

func TestNamesakes_AreToldFromARestart(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	sameName := func(c *flinktest.Config) { c.Name = "copy" }
	orders, payments := e.AddJob("eu.orders", sameName), e.AddJob("payments", sameName)
	e.ShareCluster(orders, payments)
	ofOrders := openAlone(t, e.AddSibling("orders", orders, e.Sink("eu.orders", "eu.orders")), workspace.Options{})
	ofPayments := openAlone(t, e.AddSibling("payments", payments, e.Sink("payments", "payments")), workspace.Options{})
	aboutOther := e.Worker.Inject(connecttest.Delay{Path: "/connectors/orders/topics"})
	var atStop atomic.Int64
	observeSet(e).after = func(event string) {
		switch event {
		case eventOf("payments", journal.OpStopJob, journal.PhaseBegin):
			atStop.Store(int64(aboutOther.Hits()))
		case eventOf("payments", journal.OpFirstCopy, journal.PhaseDone):
			if before := atStop.Load(); before == 0 || int64(aboutOther.Hits()) != before {
				t.Errorf("%d requests about the other connector before the pause, and %d after it; want some, and no more", before, aboutOther.Hits())
			}
		}
	}
	for _, r := range cutOverSet(t, e) {
		for _, f := range r.Value.Plan.Body.Findings {
			if strings.HasPrefix(f.Check, "flink/namesake") || strings.HasPrefix(f.Check, "connector/") || f.SinceDraft != "" {
				t.Errorf("%s: %s; want no finding about the other job or its connector", r.Name, f)
			}
		}
	}
	jobRuns := func() bool {
		status, err := ofOrders.Status(t.Context())
		if status == nil {
			t.Fatal(err)
		}
		return status.Disruptions.Has(migration.CauseJobRunning)
	}
	rollBack := func(w *workspace.Workspace) (string, error) {
		savepoint := filepath.Join(t.TempDir(), "new")
		_, err := w.Rollback(t.Context(), rollbackTo(savepoint))
		return savepoint, err
	}

	savepoint, err := rollBack(ofPayments)
	if err := errors.Join(err, payments.Restore(t.Context(), savepoint)); err != nil {
		t.Fatal(err)
	}
	if jobRuns() {
		t.Error("the restart of the other job disrupts this migration")
	}
	if err := orders.Submit(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if !jobRuns() {
		t.Error("the restart of the job itself is no disruption")
	}
	orders.Cancel()
	if _, err := rollBack(ofOrders); err != nil {
		t.Errorf("a rollback while the other job runs: %v", err)
	}
}
