package docker

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/cutover"
	"github.com/flinkmm2/flinkmm2/internal/testing/e2e/containers"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// threeWorkers starts a Connect cluster of three, as the Deployment has them.
func threeWorkers(t testing.TB, s *containers.Environment, group string, change map[string]string) (*containers.Environment, []*containers.Worker) {
	t.Helper()
	other := s.WithGroup(t, group)
	workers := make([]*containers.Worker, 3)
	var all sync.WaitGroup
	for i := range workers {
		all.Go(func() {
			workers[i] = other.StartWorker(t, fmt.Sprintf("%s-%d", group, i), nil, containers.Properties(t, change))
		})
	}
	all.Wait()
	if t.Failed() {
		t.FailNow()
	}
	// A plan is refused while workers come and go.
	target := admin(t, s.Target.Plain)
	for {
		described, err := target.DescribeGroups(t.Context(), other.Group)
		if err != nil {
			t.Fatal(err)
		}
		if g := described[other.Group]; g.State == "Stable" && len(g.Members) == len(workers) {
			return other, workers
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// replacedOneAtATime replaces three workers under load, as a rolling update does: the next one goes only when all tasks run
// again.
func replacedOneAtATime(t *testing.T, s *containers.Environment) {
	other, workers := threeWorkers(t, s, "rolling", map[string]string{"scheduled.rebalance.max.delay.ms": "3000"})
	at := suiteConfig(t, other, workers[2])
	cutover.RunAll(t, at, []cutover.Scenario{cutover.Replaced("workers replaced one at a time", func(ctx context.Context, copying func(context.Context) error) error {
		for _, w := range workers {
			if err := errors.Join(stopAndStart(ctx, w), copying(ctx)); err != nil {
				return err
			}
		}
		return nil
	})}, 1, 1)
	t.Log(at.Figures)
}

// allTasksRun waits until every task of every connector is RUNNING by its status.
func allTasksRun(ctx context.Context, connect *connectrest.Client) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		names, err := connect.Connectors(ctx)
		running := err == nil
		for _, name := range names {
			status, err := connect.Status(ctx, name)
			running = running && err == nil && len(status.Tasks) > 0
			for _, task := range status.Tasks {
				running = running && task.State == connectrest.StateRunning
			}
		}
		if running {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("not all tasks run: %w", ctx.Err())
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// BenchmarkRebalanceDelay measures how long copying pauses after a worker has restarted, for two values of
// scheduled.rebalance.max.delay.ms. The tasks usually wait for the whole delay, although a worker is
// available.
func BenchmarkRebalanceDelay(b *testing.B) {
	s := containers.Start(b, containers.Build(b, lab.DefaultVersion))
	runs := 0
	for _, delay := range []time.Duration{4 * time.Second, 20 * time.Second} {
		b.Run(delay.String(), func(b *testing.B) {
			runs++
			group := fmt.Sprintf("delay-%d", runs)
			other, workers := threeWorkers(b, s, group, map[string]string{"scheduled.rebalance.max.delay.ms": strconv.FormatInt(delay.Milliseconds(), 10)})
			gap, down := pauseOfCopying(b, other, workers, group)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(down.Seconds(), "s-away")
			b.ReportMetric(gap.Seconds(), "s-not-copied")
		})
	}
}

var leaderURL = regexp.MustCompile(`leaderUrl='http://([^:']+):`)

// notLeading returns a worker that runs a task of the connector and is not the group's leader. A new leader
// would assign all tasks without the delay.
func notLeading(ctx context.Context, t testing.TB, workers []*containers.Worker, connector string) *containers.Worker {
	t.Helper()
	logs, stderr, _ := containers.Docker(t, "logs", workers[0].GetContainerID())
	found := leaderURL.FindAllStringSubmatch(logs+stderr, -1)
	if found == nil {
		t.Fatal("the log does not tell who leads the group")
	}
	leader := found[len(found)-1][1]
	status, err := client(t, workers[0]).Status(ctx, connector)
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range workers {
		ip, err := w.ContainerIP(ctx)
		if err != nil {
			t.Fatal(err)
		}
		for _, task := range status.Tasks {
			if ip != leader && strings.HasPrefix(task.WorkerID, ip+":") {
				return w
			}
		}
	}
	t.Fatalf("all tasks run on %s, which leads the group: %+v", leader, status.Tasks)
	return nil
}

// pauseOfCopying returns how long after the stop of a worker every partition was copied again, and how long it was away.
func pauseOfCopying(t testing.TB, s *containers.Environment, workers []*containers.Worker, topic string) (gap, down time.Duration) {
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()
	createOnBoth(ctx, t, s, topic, 3)
	target, connect := admin(t, s.Target.Plain), client(t, workers[0])
	config := mirror(s, topic)
	config["tasks.max"] = "3"
	if _, err := connect.Create(ctx, connectrest.CreateRequest{Name: topic, Config: config}); err != nil {
		t.Fatal(err)
	}
	if err := allTasksRun(ctx, connect); err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Second)
	producer, err := kgo.NewClient(kgo.SeedBrokers(s.Source.Plain), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	load, stop := context.WithCancel(ctx)
	var producing sync.WaitGroup
	producing.Go(func() {
		for load.Err() == nil {
			for p := range int32(3) {
				producer.Produce(ctx, &kgo.Record{Topic: topic, Partition: p, Value: []byte("x")}, nil)
			}
			time.Sleep(50 * time.Millisecond)
		}
	})
	defer producing.Wait()
	defer stop()

	victim := notLeading(ctx, t, workers, topic)
	gone := time.Now()
	if err := stopAndStart(ctx, victim); err != nil {
		t.Fatal(err)
	}
	down = time.Since(gone)
	// A task that waits for the delay may still report RUNNING, so each partition's end offset must grow.
	last, moved := map[int32]int64{}, map[int32]bool{}
	for len(moved) < 3 {
		ends, err := target.ListEndOffsets(ctx, topic)
		if err != nil {
			t.Fatal(err)
		}
		ends.Each(func(o kadm.ListedOffset) {
			if before, ok := last[o.Partition]; ok && o.Offset > before {
				moved[o.Partition] = true
			}
			last[o.Partition] = o.Offset
		})
		time.Sleep(50 * time.Millisecond)
	}
	return time.Since(gone), down
}
