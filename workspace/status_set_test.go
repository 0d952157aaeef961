package workspace_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

type statusRows = map[string]workspace.Result[*migration.Status]

func statusRowsOf(t *testing.T, e *settest.Env) (statusRows, error) {
	t.Helper()
	results, err := e.Set.Status(t.Context())
	rows := statusRows{}
	for _, r := range results {
		rows[r.Name] = r
	}
	return rows, err
}

// awaitLag returns the row of a migration once its lag is known and is what ok wants.
func awaitLag(t *testing.T, e *settest.Env, name string, ok func(seconds float64) bool) workspace.Result[*migration.Status] {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		rows, _ := statusRowsOf(t, e)
		row := rows[name]
		if row.Value != nil && row.Value.LagSeconds != nil && ok(*row.Value.LagSeconds) {
			return row
		}
		if time.Now().After(deadline) {
			t.Fatalf("%s never had the wanted lag: %+v, %v", name, row.Value, row.Err)
		}
	}
}

func noLag(seconds float64) bool { return seconds == 0 }

func statusAlone(t *testing.T, path string) *migration.Status {
	t.Helper()
	w, err := workspace.Open(path, workspace.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	status, err := w.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return status
}

func TestSet_Status_HasARowForEachMigration(t *testing.T) { //nolint:tparallel // each subtest changes the same servers
	t.Parallel()
	e := settest.Start(t)
	busyJob, busy := e.AddMigration("busy")
	idleJob, idle := e.AddMigration("idle")
	waitingJob, _ := e.AddMigration("waiting")
	e.Idle("idle")
	e.Idle("waiting")
	e.ReplaceUntil(busy, "")
	e.ReplaceUntil(idle, migration.StageStarted)
	idleJob.Close() // which is normal after the cutover
	broken := filepath.Join(e.Set.Dir, "a <b>", "migration.yaml")
	if err := errors.Join(os.Mkdir(filepath.Dir(broken), 0o700), os.WriteFile(broken, []byte("source: ["), 0o600)); err != nil {
		t.Fatal(err)
	}

	awaitLag(t, e, "idle", noLag)
	rows, err := statusRowsOf(t, e)
	if migration.ExitStatus(err) != 2 || rows["a <b>"].Value != nil || rows["a <b>"].Err == nil {
		t.Errorf("want the broken file named, with status 2: %v", err)
	}
	for name, want := range map[string]string{
		"busy": "proven mirrormaker2 proven", "idle": "running mirrormaker2  watch", "waiting": "no-connector flink  cutover --dry-run",
	} {
		s := rows[name].Value
		got := strings.Join(append([]string{string(s.Stage), s.Copying, s.LastProof}, s.Next.Command...), " ")
		if got != want || rows[name].Err != nil {
			t.Errorf("%s is %q with %v, want %q", name, got, rows[name].Err, want)
		}
	}
	if lag := rows["busy"].Value.LagSeconds; lag == nil || *lag > 30 || rows["waiting"].Value.LagSeconds != nil {
		t.Errorf("want a small lag of the busy copy, and none before a cutover: %v", lag)
	}

	t.Run("the requests are shared", func(t *testing.T) {
		e.Idle("busy")
		awaitLag(t, e, "busy", noLag)
		var metadata atomic.Int64
		e.Set.Options.SourceKafka = []kgo.Opt{kgo.WithHooks(requestCounter{kmsg.Metadata, &metadata})}
		asked := e.Worker.Inject(connecttest.Delay{Path: "/connectors/busy/*"})
		defer asked.Remove()
		_, _ = statusRowsOf(t, e)
		if asked.Hits() > 0 || metadata.Load() > 5 {
			t.Errorf("%d requests for one connector and %d for metadata, want none and a few", asked.Hits(), metadata.Load())
		}
	})
	t.Run("the index links to the reports", func(t *testing.T) {
		results, err := e.Set.Report(t.Context())
		if len(results) != 4 || results[1].Value == nil || results[3].Err != nil || err == nil {
			t.Fatalf("want two reports, and an error only for the broken file: %+v, %v", results, err)
		}
		page, _ := os.ReadFile(filepath.Join(e.Set.Dir, "state", "index.html"))
		for _, want := range []string{`<a href="../busy/state/report.html">busy</a>`, `"row">waiting</th>`, "a &lt;b&gt;", "<td>0.0 s</td>"} {
			if !strings.Contains(string(page), want) || strings.Contains(string(page), "<b>") {
				t.Errorf("want %s, and only escaped names:\n%s", want, page)
			}
		}
	})
	t.Run("a stopped connector lags", func(t *testing.T) {
		workers, _ := connectrest.New(e.Worker.URL)
		if err := workers.Stop(t.Context(), "idle"); err != nil {
			t.Fatal(err)
		}
		if _, err := workers.AwaitStopped(t.Context(), "idle"); err != nil {
			t.Fatal(err)
		}
		e.WriteCommitted(&kgo.Record{Topic: "idle", Partition: 1})
		row := awaitLag(t, e, "idle", func(seconds float64) bool { return seconds > 0 })
		if !errors.Is(row.Err, migration.ErrDisrupted) || row.Value.Copying != "nothing" {
			t.Errorf("want a disruption, and nothing copying: %s, %v", row.Value.Copying, row.Err)
		}
	})
	t.Run("a job that runs again is found", func(t *testing.T) {
		if err := errors.Join(busyJob.Submit(t.Context(), nil), busyJob.CatchUp(t.Context())); err != nil {
			t.Fatal(err)
		}
		if rows, _ := statusRowsOf(t, e); rows["busy"].Value.Copying != "both" || !errors.Is(rows["busy"].Err, migration.ErrDisrupted) {
			t.Errorf("want both copying, and a disruption: %+v", rows["busy"].Value)
		}
		busyJob.Cancel()
		rows, _ := statusRowsOf(t, e)
		if row := rows["busy"]; row.Value.Failure != migration.FailureUnexplained || row.Value.LastProof != "outdated" {
			t.Errorf("want the job's duplicates to replace the proof: %+v", row.Value)
		}
		e.Edit(busy, "\nflink:\n", "\naccept: [{check: target/other-writers, scope: busy, reason: the job is canceled}]\nflink:\n")
	})
	t.Run("a change behind the journal is named", func(t *testing.T) {
		workers, _ := connectrest.New(e.Worker.URL)
		config, err := workers.Config(t.Context(), "busy")
		if err != nil {
			t.Fatal(err)
		}
		config["producer.override.linger.ms"] = "7"
		if _, err := workers.ReplaceConfig(t.Context(), "busy", config); err != nil {
			t.Fatal(err)
		}
		rows, _ := statusRowsOf(t, e)
		if row := rows["busy"]; !errors.Is(row.Err, migration.ErrDrift) || strings.Join(row.Value.DriftedKeys, " ") != "producer.override.linger.ms" {
			t.Errorf("want a drift in only that key: %q, %v", row.Value.DriftedKeys, row.Err)
		}
	})
	t.Run("only a server that is down is named", func(t *testing.T) {
		check := func(name string, want ...string) {
			t.Helper()
			began := time.Now()
			rows, _ := statusRowsOf(t, e)
			for _, s := range []*migration.Status{rows[name].Value, statusAlone(t, rows[name].Path)} {
				if len(s.Down) != len(want) || len(s.Unknown) > 1 || !errors.Is(s.Err(), migration.ErrNotKnown) {
					t.Fatalf("%s: down are %q and unknown %v, want only %q", name, s.Down, s.Unknown, want)
				}
				for i, down := range s.Down {
					if !strings.HasPrefix(down, want[i]) || strings.Count(s.Err().Error(), want[i]) != 1 {
						t.Errorf("%s: want %q named once: %v", name, want[i], s.Err())
					}
				}
			}
			if took := time.Since(began); took > 30*time.Second {
				t.Errorf("two calls took %s, want seconds", took)
			}
			t.Log(time.Since(began))
		}
		waitingJob.Close()
		harness.KeepClosed(t, waitingJob.URL)
		check("waiting", "Flink")
		e.Worker.Kill()
		harness.KeepClosed(t, e.Worker.URL)
		check("busy", "Kafka Connect")
		harness.CloseBrokers(t, e.Target)
		check("busy", "the target cluster", "Kafka Connect")
	})
}

func TestSet_Status_MeasuresTheLagByTimestamps(t *testing.T) {
	t.Parallel()
	e := settest.Start(t, connecttest.WithOffsetFlushInterval(100*time.Millisecond))
	_, path := e.AddMigration("orders")
	e.ReplaceUntil(path, "")
	var fetches atomic.Int64
	counter := []kgo.Opt{kgo.WithHooks(requestCounter{kmsg.Fetch, &fetches})}
	e.Set.Options.SourceKafka = counter
	awaitLag(t, e, "orders", func(seconds float64) bool { return seconds < 5 })
	e.Idle("orders")
	awaitLag(t, e, "orders", noLag)
	if fetches.Load() > 0 {
		t.Errorf("%d fetches for a copy that keeps up, want none", fetches.Load())
	}

	// The marker is newer than the target, and stays so.
	e.WriteCommitted(&kgo.Record{Topic: "orders", Timestamp: time.Now().Add(-time.Hour)})
	awaitLag(t, e, "orders", func(seconds float64) bool { return seconds == 0 && fetches.Load() > 0 })

	// A copied record from the future hides no stall.
	e.WriteCommitted(&kgo.Record{Topic: "orders", Partition: 1, Timestamp: time.Now().Add(30 * time.Minute)})
	awaitLag(t, e, "orders", noLag)
	e.Worker.Inject(connecttest.SilencePartition{Topic: "orders", Partition: 1})
	e.WriteCommitted(&kgo.Record{Topic: "orders", Partition: 1, Timestamp: time.Now().Add(-time.Hour)})
	awaitLag(t, e, "orders", func(seconds float64) bool { return seconds >= 3599 })
}

// requestCounter counts the requests of one kind that clients send.
type requestCounter struct {
	kind kmsg.Key
	n    *atomic.Int64
}

func (c requestCounter) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == c.kind.Int16() {
		c.n.Add(1)
	}
}

func TestStatus_NamesATopicThatStalls(t *testing.T) {
	t.Parallel()
	e := settest.Start(t)
	e.CreateTopic(e.Target, "renamed")
	flink := e.AddJob("orders", func(c *flinktest.Config) {
		c.Change = func(r *kgo.Record) bool {
			r.Topic = "renamed"
			return true
		}
	})
	path := e.AddSibling("orders", flink, e.Sink("orders", "renamed"))
	e.ReplaceUntil(path, migration.StageStarted)
	e.Idle("orders")
	e.GrowTopic(e.Source, "orders")
	e.WriteCommitted(&kgo.Record{Topic: "orders", Partition: settest.Partitions, Timestamp: time.Now().Add(-time.Hour)})

	row := awaitLag(t, e, "orders", func(seconds float64) bool { return seconds >= 3599 })
	for _, s := range []*migration.Status{row.Value, statusAlone(t, path)} {
		const want = "source topic orders has 3 partitions, but its target topic renamed has 2"
		if err := s.Err(); s.Failure != migration.FailureStalled || !errors.Is(err, migration.ErrNoProgress) || !strings.Contains(err.Error(), want) {
			t.Errorf("failure %q with %v, want a stall: %s", s.Failure, err, want)
		}
	}
	e.GrowTopic(e.Target, "renamed")
	if err := statusAlone(t, path).Err(); err != nil {
		t.Errorf("after the fix: %v", err)
	}
}
