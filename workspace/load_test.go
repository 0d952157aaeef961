package workspace_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

func TestDryRunsGiveTheRateTheHeapAndTheTuning(t *testing.T) {
	f := startJob(t)
	f.initialize(f.setup())
	f.editConfig(func(config map[string]string) { delete(config, "producer.override.buffer.memory") })
	var log bytes.Buffer
	w, err := workspace.Open(f.path, workspace.Options{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	f.must(err)
	defer w.Close()
	want := func(text string, parts ...string) {
		t.Helper()
		for _, part := range parts {
			if !strings.Contains(text, part) {
				t.Errorf("want %q in %s", part, text)
			}
		}
	}
	draft, err := w.DryRun(t.Context())
	f.must(err)
	want(fmt.Sprint(draft.Body.Findings, &log), "connector/capacity", "the job's topics receive about", "producer.override.buffer.memory", "MiB of heap")
	f.cutover(w, workspace.CutoverOptions{Approval: migration.Approval{Digest: draft.Digest, By: "ana"}})
	log.Reset()
	u, err := w.DryRunUpdate(t.Context())
	f.must(err)
	want(fmt.Sprint(u.State, &log), "unchanged", "producer.override.buffer.memory", "MiB of heap")
}

func TestMeasurePace_CountsNeitherMarkersNorAbortedRecords(t *testing.T) {
	t.Parallel()
	t.Run("plain workers", func(t *testing.T) { measurePace(t, startJob(t)) })
	t.Run("exactly-once workers", func(t *testing.T) {
		measurePace(t, startJob(t, workspacetest.WithWorker(connecttest.WithExactlyOnce())))
	})
}

func TestMeasurePace_FindsTheLagBehindManyRecordsOfAnotherProducer(t *testing.T) {
	f := startJob(t)
	f.initialize(f.setup())
	w := f.open()
	f.must(w.Waive(offsetmap.Acceptance{Check: "target/other-writers", Scope: workspacetest.Topic, By: "li", Reason: "a nightly batch"}))
	done := f.cutover(w, workspace.CutoverOptions{})
	f.StopLoad()
	f.must(f.CheckCopy(t.Context()))
	f.Worker.Inject(connecttest.SilencePartition{Topic: workspacetest.Topic, Partition: 0})
	var batch []*kgo.Record
	for range 3000 {
		batch = append(batch, kgo.StringRecord("local"))
	}
	f.must(f.client(f.Target).ProduceSync(t.Context(), batch...).FirstErr())
	f.must(f.client(f.Source).ProduceSync(t.Context(), kgo.StringRecord("waiting")).FirstErr())
	steps, err := f.open(migration.WithStartTimeout(100 * time.Millisecond)).Steps(t.Context())
	f.must(err)
	if pace, err := steps.MeasurePace(t.Context(), done.Plan, done.Proof); !errors.Is(err, migration.ErrNoProgress) || pace.Lag != 1 {
		t.Errorf("got %v and %q, want a lag of one record", err, pace)
	}
}

func measurePace(t *testing.T, f *fixture) {
	t.Helper()
	setup := f.setup()
	setup.Isolation = offsetmap.ReadCommitted
	f.initialize(setup)
	w := f.open()
	done := f.cutover(w, workspace.CutoverOptions{})
	f.StopLoad()
	f.must(f.Produce(t.Context(), 250))
	producer := f.client(f.Source, kgo.TransactionalID("producer"))
	for _, end := range slices.Repeat([]kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort}, 3) {
		f.must(producer.BeginTransaction())
		f.must(producer.ProduceSync(t.Context(), kgo.StringRecord("a")).FirstErr())
		f.must(producer.EndTransaction(t.Context(), end))
	}
	steps, err := w.Steps(t.Context())
	f.must(err)
	if pace, err := steps.MeasurePace(t.Context(), done.Plan, done.Proof); err != nil || !pace.CaughtUp || pace.Lag != 0 {
		t.Errorf("got %v and %q, want no lag", err, pace)
	}
	if pace, err := steps.MeasurePace(t.Context(), done.Plan, nil); err != nil || pace.SourceRate == 0 {
		t.Errorf("between two bursts, got %v and %q, want the source's rate since the plan", err, pace)
	}

	workers, err := connectrest.New(f.Connect)
	f.must(err)
	defer workers.CloseIdleConnections()
	f.must(workers.Stop(t.Context(), done.Plan.Body.Connector.Name))
	_, err = workers.AwaitStopped(t.Context(), done.Plan.Body.Connector.Name)
	f.must(err)
	f.must(f.client(f.Source).ProduceSync(t.Context(), kgo.StringRecord("b")).FirstErr())
	steps, err = f.open(migration.WithStartTimeout(100 * time.Millisecond)).Steps(t.Context())
	f.must(err)
	if pace, err := steps.MeasurePace(t.Context(), done.Plan, done.Proof); !errors.Is(err, migration.ErrNoProgress) || pace.Lag != 1 {
		t.Errorf("got %v and %q, want a lag of one record", err, pace)
	}
}
