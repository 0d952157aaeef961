// Package workspacetest runs everything that a migration needs in memory, for testing a tool
// that is built on package workspace.
//
//	env, err := workspacetest.Start(ctx)
//	...
//	defer env.Close()
//	// Run your tool on env.Flink, env.Job, env.Source, env.Target and env.Connect.
//	err = env.CheckCopy(ctx)
//
// The parts are two kfake clusters, a [connecttest] worker, a [flinktest] job and a producer.
// They listen on the loopback interface, so another process can use them too.
package workspacetest

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
)

const (
	// Topic is the topic that the job copies. It has the same name on both clusters.
	Topic = "orders"
	// Partitions is the number of partitions of Topic.
	Partitions = 3
)

// An Env is a running Flink job that copies [Topic], and a Connect worker without connectors.
// Its methods may be called concurrently.
type Env struct {
	// Source and Target are the brokers of each Kafka cluster, as HOST:PORT.
	Source, Target []string
	// Flink and Connect are the URLs of the REST APIs.
	Flink, Connect string
	// Job is the name of the Flink job.
	Job string
	// Flinks has the URL of each job's cluster, for workspace.Set. The first is Flink: see [WithJobs].
	Flinks []string

	// These are the servers at those addresses. Use them to inject faults, and to restart the
	// job after a rollback.
	SourceCluster, TargetCluster *kfake.Cluster
	JobManager                   *flinktest.Cluster
	Worker                       *connecttest.Worker

	topics      []string // by job
	jobManagers []*flinktest.Cluster
	producer    *kgo.Client
	closers     []func()
	closing     sync.Once

	loading  sync.Mutex
	stopLoad func() // nil unless the load is running

	producing  sync.Mutex
	produced   int   // records in each partition
	produceErr error // after a failure, the content of the source is unknown
}

// An Option configures [Start].
type Option func(*options)

type options struct {
	jobs   int
	worker []connecttest.Option
	flink  []func(*flinktest.Config)
}

// WithJobs starts n jobs instead of one, each on a Flink cluster of its own. The second job is named
// copy-orders-2 and copies the topic orders-2, and so on. The load and [Env.CheckCopy] cover all topics.
func WithJobs(n int) Option { return func(o *options) { o.jobs = n } }

// WithWorker passes options to the Connect worker.
func WithWorker(opts ...connecttest.Option) Option {
	return func(o *options) { o.worker = append(o.worker, opts...) }
}

// WithFlink lets change edit the configuration of each Flink cluster before it starts. By default,
// it is a session cluster that writes savepoints to a temporary directory.
func WithFlink(change func(*flinktest.Config)) Option {
	return func(o *options) { o.flink = append(o.flink, change) }
}

// Start starts all parts, and returns when the job has copied the first 100 records of each
// partition. The load is then running. ctx limits only the start. The caller must call [Env.Close].
func Start(ctx context.Context, opts ...Option) (*Env, error) {
	var o options
	for _, opt := range opts {
		opt(&o)
	}
	e := &Env{Job: flinktest.JobName, topics: []string{Topic}}
	for n := 2; n <= o.jobs; n++ {
		e.topics = append(e.topics, fmt.Sprintf("%s-%d", Topic, n))
	}
	if err := e.start(ctx, o); err != nil {
		e.Close()
		return nil, fmt.Errorf("workspacetest: %w", err)
	}
	e.StartLoad()
	return e, nil
}

func (e *Env) start(ctx context.Context, o options) (err error) {
	if e.SourceCluster, err = e.startKafka("source-cluster"); err != nil {
		return err
	}
	if e.TargetCluster, err = e.startKafka("target-cluster"); err != nil {
		return err
	}
	e.Source, e.Target = e.SourceCluster.ListenAddrs(), e.TargetCluster.ListenAddrs()

	if e.Worker, err = connecttest.NewWorker(ctx, e.Target, o.worker...); err != nil {
		return err
	}
	e.closers, e.Connect = append(e.closers, e.Worker.Close), e.Worker.URL

	e.producer, err = kgo.NewClient(kgo.SeedBrokers(e.Source...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))
	if err != nil {
		return err
	}
	e.closers = append(e.closers, e.producer.Close)
	if err := e.Produce(ctx, 100); err != nil {
		return err
	}
	for _, topic := range e.topics {
		if err := e.startFlink(ctx, o, topic); err != nil {
			return err
		}
	}
	e.JobManager, e.Flink = e.jobManagers[0], e.Flinks[0]
	return nil
}

func (e *Env) startKafka(id string) (*kfake.Cluster, error) {
	c, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(id), kfake.SeedTopics(Partitions, e.topics...))
	if err != nil {
		return nil, err
	}
	fakekafka.WithoutAuthorizer(c)
	e.closers = append(e.closers, c.Close)
	return c, nil
}

func (e *Env) startFlink(ctx context.Context, o options, topic string) error {
	savepoints, err := os.MkdirTemp("", "flinkmm2-savepoints-")
	if err != nil {
		return err
	}
	e.closers = append(e.closers, func() { _ = os.RemoveAll(savepoints) }) // Close cannot report a failure
	cfg := flinktest.Config{Name: "copy-" + topic, Source: e.Source, Target: e.Target, Topics: []string{topic}, SavepointDir: "file://" + savepoints}
	for _, change := range o.flink {
		change(&cfg)
	}
	cluster, err := flinktest.NewCluster(ctx, cfg)
	if err != nil {
		return err
	}
	e.closers = append(e.closers, cluster.Close)
	e.jobManagers = append(e.jobManagers, cluster)
	e.Flinks = append(e.Flinks, cluster.URL)
	return cluster.CatchUp(ctx)
}

// Close stops all parts, and deletes the temporary directory of the savepoints. A second call
// does nothing.
func (e *Env) Close() {
	e.closing.Do(func() {
		e.StopLoad()
		for _, closePart := range slices.Backward(e.closers) {
			closePart()
		}
	})
}
