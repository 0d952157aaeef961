package workspace_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

func (f *fixture) client(brokers []string, opts ...kgo.Opt) *kgo.Client {
	f.t.Helper()
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(brokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic(workspacetest.Topic))...)
	f.must(err)
	f.t.Cleanup(client.Close)
	return client
}

// duringPause returns options that call do after the job has stopped, and then approve the plan.
func duringPause(do func()) workspace.CutoverOptions {
	return workspace.CutoverOptions{
		ConfirmDraft: func(context.Context, *migration.Draft) (migration.Approval, error) { return migration.Approval{}, nil },
		ConfirmPlan: func(_ context.Context, halted *migration.CutoverResult) (migration.Approval, error) {
			do()
			return migration.Approval{Digest: halted.Plan.Digest, By: "ana"}, nil
		},
	}
}

// busyAtStart returns options under which every partition has waiting records at the start.
func (f *fixture) busyAtStart() workspace.CutoverOptions {
	return duringPause(func() { f.must(f.Produce(f.t.Context(), 1)) })
}

func (f *fixture) wantError(err, kind error, text string) {
	f.t.Helper()
	if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
		f.t.Fatalf("got %v, want %v with %q", err, kind, text)
	}
}

// skippingClock lets long waits pass at once, and calls each before them.
func skippingClock(atLeast time.Duration, each func()) migration.Option {
	var ahead atomic.Int64
	return migration.WithClock(func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }, func(ctx context.Context, d time.Duration) error {
		if d < atLeast {
			return ctxtime.Sleep(ctx, d)
		}
		each()
		ahead.Add(int64(d))
		return ctxtime.Sleep(ctx, 10*time.Millisecond)
	})
}

func TestCutoverPausesUntilTheSlowestBusyPartitionIsCopied(t *testing.T) {
	f, w := initialized(t)
	silence := f.Worker.Inject(connecttest.SilencePartition{Topic: workspacetest.Topic, Partition: 1})
	var polls atomic.Int64
	f.TargetCluster.ControlKey(kmsg.ListOffsets.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		polls.Add(1)
		return nil, nil, false
	})
	end := func(partition int32) int64 {
		return f.TargetCluster.PartitionInfo(workspacetest.Topic, partition).HighWatermark
	}
	var released time.Time
	var releasing sync.WaitGroup
	t.Cleanup(releasing.Wait)
	done, err := w.Cutover(t.Context(), duringPause(func() {
		f.must(f.Produce(t.Context(), 1))
		first, third := end(0), end(2)
		releasing.Go(func() {
			defer silence.Remove()
			err := new(harness.Waiter).Poll(t.Context(), func() error {
				if end(0) == first || end(2) == third {
					polls.Store(0)
					return errors.New("the other partitions have no copies")
				}
				if polls.Load() < 5 {
					return errors.New("the cutover has not seen the other partitions' copies")
				}
				return nil
			})
			if err != nil {
				t.Error(err)
			}
			released = time.Now()
		})
	}))
	f.must(err)
	releasing.Wait()
	if p := done.Pause; p == nil || p.AtLeast || p.To.Before(released) {
		t.Errorf("the pause is %+v, want one that ends after %s", p, released)
	}
}

func TestCutoverNamesAStalledPartition(t *testing.T) {
	f := startJob(t)
	f.initialize(f.setup())
	// Only the wait for the first copies is in real time, so only that wait can reach the timeout.
	began := time.Now()
	slow := migration.WithClock(func() time.Time { return began.Add(time.Since(began) / 100) }, nil)
	silence := f.Worker.Inject(connecttest.SilencePartition{Topic: workspacetest.Topic, Partition: 1})
	done, err := f.open(slow, migration.WithStartTimeout(time.Second)).Cutover(t.Context(), f.busyAtStart())
	f.wantError(err, migration.ErrNoProgress, "orders-1")
	if p := done.Pause; done.Stage != migration.StageStarted || p == nil || !p.AtLeast || p.Stalled == 0 {
		t.Errorf("stage %q and pause %+v, want a started cutover and a lower bound", done.Stage, p)
	}
	silence.Remove()
	done, err = f.open().Cutover(t.Context(), workspace.CutoverOptions{})
	f.must(err)
	if p := done.Report.Pause; done.Stage != migration.StageProven || p == nil || p.Stalled == 0 {
		t.Errorf("stage %q and reported pause %+v, want a proof and the lower bound", done.Stage, p)
	}
}

func TestCutoverDoesNotWaitForAPartitionWithOnlyAbortedRecords(t *testing.T) {
	f := startJob(t)
	f.StopLoad()
	setup := f.setup()
	setup.Isolation = offsetmap.ReadCommitted
	f.initialize(setup)
	done, err := f.open().Cutover(t.Context(), duringPause(func() {
		aborting := f.client(f.Source, kgo.TransactionalID("aborts"))
		f.must(aborting.BeginTransaction())
		f.must(aborting.ProduceSync(t.Context(), &kgo.Record{Partition: 1, Value: []byte("aborted")}).FirstErr())
		f.must(aborting.EndTransaction(t.Context(), kgo.TryAbort))
		f.must(f.client(f.Source).ProduceSync(t.Context(), &kgo.Record{Value: []byte("copied")}).FirstErr())
	}))
	f.must(err)
	if p := done.Pause; p == nil || p.AtLeast {
		t.Errorf("the pause is %+v, want an exact one", p)
	}
}

func TestCutoverNamesATaskThatHasNotStarted(t *testing.T) {
	f := startJob(t)
	setup := f.setup()
	setup.Tasks = 2
	f.initialize(setup)
	f.Worker.Inject(connecttest.HideTask{ID: 1})
	_, err := f.open(skippingClock(200*time.Millisecond, func() {})).Cutover(t.Context(), duringPause(func() {
		f.must(f.Produce(t.Context(), 1))
	}))
	f.wantError(err, migration.ErrNoProgress, "only 1 of 2 tasks of connector copy-orders runs: task 1 has not started")
}

func TestCutoverIsNotDoneIfATaskFailsDuringTheProof(t *testing.T) {
	f, w := initialized(t)
	o := f.busyAtStart()
	o.Progress = func(migration.WatchProgress) {
		f.Worker.Inject(connecttest.Answer{
			Path: "/connectors/*/status", Status: 200,
			Body: `{"name":"copy-orders","connector":{"state":"RUNNING"},"tasks":[{"id":0,"state":"FAILED","trace":"RecordTooLargeException"}]}`,
		})
	}
	done, err := w.Cutover(t.Context(), o)
	f.wantError(err, migration.ErrNoProgress, "task 0 FAILED: RecordTooLargeException Set producer.override.max.request.size and producer.override.buffer.memory")
	if done.Stage != migration.StageStarted || done.Proof.Err() != nil {
		t.Errorf("stage %q and proof %v, want a complete proof of a cutover that is not done", done.Stage, done.Proof.Err())
	}
	_, err = w.Cutover(t.Context(), workspace.CutoverOptions{Until: migration.StageStarted})
	f.wantError(err, migration.ErrNoProgress, "task 0 FAILED")
}

func TestCutoverProvesRecordsWithoutATimestamp(t *testing.T) {
	f, w := initialized(t)
	f.StopLoad()
	source := f.client(f.Source)
	done, err := w.Cutover(t.Context(), duringPause(func() {
		f.must(f.Produce(t.Context(), 2))
		f.must(source.ProduceSync(t.Context(), &kgo.Record{Partition: 1, Value: []byte("untimed"), Timestamp: time.UnixMilli(-1)}).FirstErr())
		f.must(f.Produce(t.Context(), 2))
	}))
	f.must(err)
	if reason := done.Proof.Partitions[1].Reason; !strings.Contains(reason, "timestamps were not compared") {
		t.Errorf("the reason is %q, want one that names the timestamps", reason)
	}
	// A wrong copy of such a record still fails.
	ends, err := kadm.NewClient(source).ListEndOffsets(t.Context(), workspacetest.Topic)
	f.must(err)
	f.Worker.Inject(connecttest.AlterRecord{Topic: workspacetest.Topic, Partition: 1, Offset: ends[workspacetest.Topic][1].Offset})
	f.must(source.ProduceSync(t.Context(), &kgo.Record{Partition: 1, Value: []byte("altered"), Timestamp: time.UnixMilli(-1)}).FirstErr())
	f.must(f.Produce(t.Context(), 1))
	_, err = w.Watch(t.Context(), workspace.WatchOptions{})
	f.wantError(err, migration.ErrProofFailed, "orders-1")
}

func TestRollbackGivesUpAndNamesAnotherWriter(t *testing.T) {
	f, w := initialized(t)
	f.cutover(w, workspace.CutoverOptions{})
	other := f.client(f.Target)
	var waits atomic.Int32
	// kfake lists only transactional producers. Producer 7 has stopped writing, and producer 8 has not.
	f.TargetCluster.ControlKey(kmsg.DescribeProducers.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		f.TargetCluster.KeepControl()
		return &kmsg.DescribeProducersResponse{Version: req.GetVersion(), Topics: []kmsg.DescribeProducersResponseTopic{{
			Topic: workspacetest.Topic, Partitions: []kmsg.DescribeProducersResponseTopicPartition{{
				Partition: 2, ActiveProducers: []kmsg.DescribeProducersResponseTopicPartitionActiveProducer{
					{ProducerID: 7, CurrentTxnStartOffset: -1}, {ProducerID: 8, LastSequence: waits.Load(), CurrentTxnStartOffset: -1},
				},
			}},
		}}}, nil, true
	})
	_, err := f.open(skippingClock(time.Second, func() {
		waits.Add(1)
		f.must(other.ProduceSync(t.Context(), &kgo.Record{Partition: 2, Value: []byte("foreign")}).FirstErr())
	})).Rollback(t.Context(), workspace.RollbackOptions{})
	const want = "another producer writes to orders-2 on the target: producer id 8\n"
	if migration.ExitStatus(err) != migration.ExitBlocked || !strings.Contains(err.Error(), want) || waits.Load() != 3 {
		t.Errorf("got %v after %d waits, want a block after 3 that says %q", err, waits.Load(), want)
	}
}

func TestCutoverAcceptsATargetWithMorePartitionsAndHasNoWorkerWarning(t *testing.T) {
	f := startJob(t)
	_, err := kadm.NewClient(f.client(f.Target)).UpdatePartitions(t.Context(), 6, workspacetest.Topic)
	f.must(err)
	f.initialize(f.setup())
	done := f.cutover(f.open(), workspace.CutoverOptions{})
	for _, found := range done.Plan.Body.Findings {
		if found.Severity != offsetmap.Info && (strings.HasPrefix(found.Check, "worker/") || strings.HasPrefix(found.Check, "target/")) {
			t.Errorf("the plan has the finding %s, want no warning", found)
		}
	}
}

func TestInitAndDryRunGiveTheCommandForMissingPartitions(t *testing.T) {
	f := startJob(t)
	_, err := kadm.NewClient(f.client(f.Source)).UpdatePartitions(t.Context(), 6, workspacetest.Topic)
	f.must(err)
	f.initialize(f.setup())
	if want := "kafka-topics.sh --bootstrap-server " + f.Target[0] + " --alter --topic orders --partitions 6"; !strings.Contains(f.text(), want) {
		t.Errorf("the migration file lacks %q:\n%s", want, f.text())
	}
	if _, err := f.open().DryRun(t.Context()); migration.ExitStatus(err) != migration.ExitBlocked || !strings.Contains(err.Error(), "target/partition-count") {
		t.Errorf("got %v, want a block for the missing partitions", err)
	}
}
