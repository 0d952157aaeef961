// Package settest runs several Flink jobs on in-memory servers, for the tests of a directory of migrations.
package settest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// Partitions is the number of partitions of every topic.
const Partitions = 2

// An Env is two Kafka clusters, a Connect worker, a producer and any number of jobs.
type Env struct {
	Source, Target *kfake.Cluster
	Worker         *connecttest.Worker
	// Set is an empty directory.
	Set workspace.Set
	// EveryJob changes the config of each job that is added.
	EveryJob []func(*flinktest.Config)

	t        testing.TB
	producer *kgo.Client
	mu       sync.Mutex
	produced map[string]int // records in each partition, by topic
	busy     map[string]bool
	keyed    bool
	// sinkWrites counts the unfinished writes to the extra sinks of jobs. Each takes a round trip for one record,
	// so on a slow machine those jobs would fall ever further behind a load that did not wait for them.
	sinkWrites atomic.Int32
}

// Start starts the servers and the load, which end with the test.
func Start(t testing.TB, worker ...connecttest.Option) *Env {
	t.Helper()
	e := &Env{t: t, Set: workspace.Set{Dir: t.TempDir()}, produced: map[string]int{}, busy: map[string]bool{}}
	e.Source, e.Target = e.Kafka("source-cluster"), e.Kafka("target-cluster")
	var err error
	e.Worker, err = connecttest.NewWorker(t.Context(), e.Target.ListenAddrs(), worker...)
	e.must(err)
	t.Cleanup(e.Worker.Close)
	e.producer = e.client(e.Source, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))
	var load sync.WaitGroup
	t.Cleanup(load.Wait)
	load.Go(func() {
		for ctxtime.Sleep(t.Context(), 50*time.Millisecond) == nil {
			if e.sinkWrites.Load() > 0 {
				continue
			}
			e.mu.Lock()
			for topic := range e.busy {
				e.produce(topic, 1)
			}
			e.mu.Unlock()
		}
	})
	return e
}

func (e *Env) must(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatal(err)
	}
}

// Kafka starts a cluster.
func (e *Env) Kafka(id string) *kfake.Cluster {
	c, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(id))
	e.must(err)
	fakekafka.WithoutAuthorizer(c)
	e.t.Cleanup(c.Close)
	return c
}

func (e *Env) client(c *kfake.Cluster, opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.ListenAddrs()...))...)
	e.must(err)
	e.t.Cleanup(client.Close)
	return client
}

// CreateTopic creates an empty topic on a cluster.
func (e *Env) CreateTopic(c *kfake.Cluster, topic string) {
	_, err := kadm.NewClient(e.client(c)).CreateTopic(e.t.Context(), Partitions, 1, nil, topic)
	e.must(err)
}

// DeleteTopic deletes a topic of a cluster.
func (e *Env) DeleteTopic(c *kfake.Cluster, topic string) {
	_, err := kadm.NewClient(e.client(c)).DeleteTopic(e.t.Context(), topic)
	e.must(err)
}

// AddTopic creates a topic on the source, writes 20 records to each partition, and adds it to the load.
func (e *Env) AddTopic(topic string) {
	e.CreateTopic(e.Source, topic)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.produce(topic, 20)
	e.busy[topic] = true
}

// Idle takes a topic out of the load.
func (e *Env) Idle(topic string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.busy, topic)
}

// SourceEnd returns the end offset of each partition of a topic that only the load writes to.
func (e *Env) SourceEnd(topic string) int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return int64(e.produced[topic])
}

func value(topic string, partition int32, n int) string {
	return fmt.Sprintf("%s %d-%d", topic, partition, n)
}

// produce writes n records to each partition. The caller holds the mutex.
func (e *Env) produce(topic string, n int) {
	var records []*kgo.Record
	for range n {
		for p := range int32(Partitions) {
			r := &kgo.Record{Topic: topic, Partition: p, Value: []byte(value(topic, p, e.produced[topic]))}
			if e.keyed {
				r.Key = fmt.Appendf(nil, "key-%d", p)
			}
			records = append(records, r)
		}
		e.produced[topic]++
	}
	if err := e.producer.ProduceSync(context.WithoutCancel(e.t.Context()), records...).FirstErr(); err != nil && e.t.Context().Err() == nil {
		e.t.Errorf("produce to %s: %v", topic, err)
	}
}

// AddJob creates a topic on both clusters, and starts a Flink cluster whose job copies it. The job has the topic's name.
func (e *Env) AddJob(topic string, changes ...func(*flinktest.Config)) *flinktest.Cluster {
	e.t.Helper()
	e.AddTopic(topic)
	e.CreateTopic(e.Target, topic)
	cfg := flinktest.Config{
		Name: topic, Source: e.Source.ListenAddrs(), Target: e.Target.ListenAddrs(), Topics: []string{topic}, SavepointDir: "file://" + e.t.TempDir(),
	}
	for _, change := range append(changes, e.EveryJob...) {
		change(&cfg)
	}
	flink, err := flinktest.NewCluster(e.t.Context(), cfg)
	e.must(err)
	e.t.Cleanup(flink.Close)
	e.must(flink.CatchUp(e.t.Context()))
	return flink
}

// Setup describes the clusters and the attestations.
func (e *Env) Setup() workspace.Setup {
	return workspace.Setup{
		Source: workspace.Cluster{Bootstrap: e.Source.ListenAddrs()}, Target: workspace.Cluster{Bootstrap: e.Target.ListenAddrs()},
		Connect: []string{e.Worker.URL}, Attest: &workspace.Attestation{By: "li", AutoRestartOff: true}, FlushTimeout: 200 * time.Millisecond,
	}
}

// AddMigration is like [Env.AddJob], and also writes the job's migration into the set, with a short observation window.
// It returns the Flink cluster and the migration file.
func (e *Env) AddMigration(topic string, changes ...func(*flinktest.Config)) (*flinktest.Cluster, string) {
	e.t.Helper()
	flink, setup, path := e.AddJob(topic, changes...), e.Setup(), filepath.Join(e.Set.Dir, topic, "migration.yaml")
	setup.Flink, setup.Job, setup.Connector = flink.URL, flink.JobID(), topic
	_, err := workspace.Init(e.t.Context(), path, setup, workspace.Options{})
	e.must(err)
	e.Edit(path, "\nflink:\n", "\nwindow: 100ms\nflink:\n")
	return flink, path
}

// Edit replaces the first occurrence of a text in a file.
func (e *Env) Edit(path, old, replacement string) {
	e.t.Helper()
	text, err := os.ReadFile(path)
	e.must(err)
	if !strings.Contains(string(text), old) {
		e.t.Fatalf("%s lacks %q:\n%s", path, old, text)
	}
	e.must(os.WriteFile(path, []byte(strings.Replace(string(text), old, replacement, 1)), 0o600)) //nolint:gosec // the test's own file
}

// CheckCopy ends a topic's load, writes one more record to each partition, and requires that a topic of a
// cluster gets every record exactly once and in order. It shares no code with the proof.
func (e *Env) CheckCopy(topic string, target *kfake.Cluster, targetTopic string) {
	e.t.Helper()
	e.Idle(topic)
	e.mu.Lock()
	e.produce(topic, 1)
	want := e.produced[topic]
	e.mu.Unlock()
	reader := e.client(target, kgo.ConsumeTopics(targetTopic))
	ctx, cancel := context.WithTimeout(e.t.Context(), time.Minute)
	defer cancel()
	read := map[int32]int{}
	for total := 0; total < Partitions*want; {
		fetches := reader.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			e.t.Fatalf("%s has %d of %d records: %v", targetTopic, total, Partitions*want, err)
		}
		for r := range fetches.RecordsAll() {
			if next := value(topic, r.Partition, read[r.Partition]); string(r.Value) != next {
				e.t.Fatalf("%s-%d has %q at offset %d, want %q", targetTopic, r.Partition, r.Value, r.Offset, next)
			}
			read[r.Partition]++
			total++
		}
	}
}
