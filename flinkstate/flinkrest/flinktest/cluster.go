package flinktest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// JobName is the default name of a job.
const JobName = "copy-orders"

// Config describes a cluster and its job.
type Config struct {
	// Source and Target are the brokers of each Kafka cluster, as HOST:PORT. Both are required.
	Source, Target []string
	// KafkaOptions are added to the options of every Kafka client, for example a dialer.
	KafkaOptions []kgo.Opt
	// SinkOptions are added to the options of the job's producer, for example to compress large records.
	SinkOptions []kgo.Opt
	// Name is the name of the job. By default, [JobName].
	Name string
	// Topics are the topics of the job's source. At least one is required, and each must exist on both clusters.
	Topics []string
	// Pattern makes that source also read the topics that it matches, including later ones.
	Pattern *regexp.Regexp
	// MoreSources has the topics of each further source. Each source has its own vertex and sink,
	// as in a SQL statement set.
	MoreSources [][]string
	// Union makes all sources write to one sink, which has a vertex of its own.
	Union bool
	// StartAtLatest makes a job without state skip the records that the source has when the job
	// starts. By default, it starts at the earliest offsets.
	StartAtLatest bool
	// ReadCommitted gives the sources isolation.level=read_committed. By default, the job also copies
	// the records of open and aborted transactions.
	ReadCommitted bool
	// LegacySource makes each source a FlinkKafkaConsumer, which only Flink 1 has. By default, each
	// is a KafkaSource.
	LegacySource bool
	// Change may alter a copy or its topic, and reports whether it is written. By default,
	// copies are exact.
	Change func(*kgo.Record) bool

	// SavepointDir is the cluster's default savepoint directory, as an absolute path or a
	// file: URI. By default, there is none.
	SavepointDir string
	// Application selects application mode. By default, the cluster is a session cluster.
	Application bool
	// Settings are added to the configuration that the JobManager reports. If
	// execution.shutdown-on-application-finish is false, an application cluster stays after its job has ended.
	Settings map[string]string
	// Version is the version of Flink, from 1.13 on: see the package comment. By default, 1.20.3.
	Version string
	// Refresh is web.refresh-interval, how long responses are cached. By default, 20 ms.
	Refresh time.Duration
	// Listen opens the REST port, so that a test can stay off the network. By default, [net.Listen].
	Listen func(network, address string) (net.Listener, error)
}

// A Cluster is a JobManager with at most one running job. Its methods may be called concurrently.
type Cluster struct {
	// URL is the address of the REST API. An application cluster that has exited closes every
	// connection without an answer, but keeps the port, so that no other test can get it.
	URL string

	cfg     Config
	release release
	server  *http.Server
	tasks   sync.WaitGroup
	closed  chan struct{}

	mu         mutex
	jobs       []*job // oldest first; never empty once NewCluster has returned
	operations map[string]*operation
	cache      map[string]cached
	stops      []string
	held       chan struct{} // closed unless stops are held
	failStop   bool
	dieInStop  bool
	exited     bool
	failure    error
}

// NewCluster starts a cluster with a running job. It fails if the source
// is unreachable or lacks a topic. ctx limits only the start. The caller must call [Cluster.Close].
func NewCluster(ctx context.Context, cfg Config) (*Cluster, error) {
	if len(cfg.Source) == 0 || len(cfg.Target) == 0 || len(cfg.Topics) == 0 {
		return nil, errors.New("flinktest: Config.Source, Config.Target and Config.Topics are required")
	}
	cfg.Version, cfg.Refresh = cmp.Or(cfg.Version, "1.20.3"), cmp.Or(cfg.Refresh, 20*time.Millisecond)
	if cfg.LegacySource && releaseOf(cfg.Version) > 20 {
		return nil, fmt.Errorf("flinktest: Flink %s has no FlinkKafkaConsumer", cfg.Version)
	}
	if cfg.Listen == nil {
		cfg.Listen = net.Listen
	}
	listener, err := cfg.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("flinktest: %w", err)
	}
	c := &Cluster{
		URL: "http://" + listener.Addr().String(), cfg: cfg, release: releaseOf(cfg.Version), closed: make(chan struct{}),
		operations: map[string]*operation{}, cache: map[string]cached{}, held: make(chan struct{}),
	}
	close(c.held)
	if err := c.Submit(ctx, nil); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	c.server = &http.Server{Handler: c.handler(), ReadHeaderTimeout: time.Minute}
	c.tasks.Go(func() { _ = c.server.Serve(listener) }) // it returns when the server is closed
	return c, nil
}

// Close cancels the job and shuts the cluster down. It deletes no savepoint. Close the cluster
// before its brokers. A second call does nothing.
func (c *Cluster) Close() {
	c.mu.Lock()
	if !c.isClosed() {
		close(c.closed)
		c.exited = true
		c.latest().finish(canceled)
	}
	c.mu.Unlock()
	_ = c.server.Close() // the only error is that of closing the listener
	c.tasks.Wait()
}

func (c *Cluster) isClosed() bool {
	select {
	case <-c.closed:
		return true
	default:
		return false
	}
}

// Submit starts a new job without state and with a new id, at the given next offsets. Other partitions
// start where [Config.StartAtLatest] says. Submit fails if a job is running, or if the source lacks a topic.
func (c *Cluster) Submit(ctx context.Context, from map[offsetmap.TopicPartition]int64) error {
	return c.submit(ctx, from, nil)
}

// submit starts a job. restored describes its savepoint for the REST API, and is nil if it has none.
func (c *Cluster) submit(ctx context.Context, from offsets, restored object) error {
	ends, err := c.endOffsets(ctx)
	if err != nil {
		return err
	}
	next := offsets{}
	for tp := range ends {
		switch offset, given := from[tp]; {
		case given:
			next[tp] = offset
		case c.cfg.StartAtLatest && restored == nil:
			next[tp] = latest
		default:
			next[tp] = earliest
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.isClosed():
		return errors.New("flinktest: the cluster is closed")
	case len(c.jobs) > 0 && c.latest().state == running:
		return errors.New("flinktest: a job is already running")
	}
	j, err := c.startJob(ctx, next, ends)
	if err != nil {
		return fmt.Errorf("flinktest: start the job: %w", err)
	}
	j.listed = maps.Clone(from)
	j.restored = restored
	if c.cfg.Application {
		c.jobs, c.exited = nil, false
		clear(c.operations)
	}
	c.jobs = append(c.jobs, j)
	return nil
}

// Restore is like [Cluster.Submit], with the offsets of a savepoint. It does what
// `flink run --fromSavepoint` does. A partition that the savepoint lacks starts at its earliest offset.
func (c *Cluster) Restore(ctx context.Context, savepoint string) error {
	snapshot, err := flinkstate.ReadDir(savepoint)
	if err != nil {
		return fmt.Errorf("flinktest: %w", err)
	}
	from := offsets{}
	for _, source := range snapshot.Sources {
		for _, p := range source.Partitions {
			if next, ok := p.Next.Value(); ok {
				from[p.TopicPartition] = next
			} else if p.Unread == offsetmap.Latest {
				from[p.TopicPartition] = latest
			}
		}
	}
	// The REST API counts milliseconds, and the job's first savepoint must be later than this.
	at := time.Now().UnixMilli() - 1
	return c.submit(ctx, from, object{"id": snapshot.CheckpointID, "is_savepoint": true, "restore_timestamp": at, "external_path": savepoint})
}

// endOffsets returns the offsets up to which the job can read its topics on the source.
func (c *Cluster) endOffsets(ctx context.Context) (offsets, error) {
	admin, err := kadm.NewOptClient(append([]kgo.Opt{kgo.SeedBrokers(c.cfg.Source...)}, c.cfg.KafkaOptions...)...)
	if err != nil {
		return nil, fmt.Errorf("flinktest: %w", err)
	}
	defer admin.Close()
	topics := slices.Concat(c.cfg.Topics, slices.Concat(c.cfg.MoreSources...))
	if c.cfg.Pattern != nil {
		all, err := admin.ListTopics(ctx)
		if err != nil {
			return nil, fmt.Errorf("flinktest: list the source's topics: %w", err)
		}
		topics = append(topics, slices.DeleteFunc(all.Names(), func(topic string) bool { return !c.cfg.Pattern.MatchString(topic) })...)
	}
	list := admin.ListEndOffsets
	if c.cfg.ReadCommitted {
		list = admin.ListCommittedOffsets
	}
	listed, err := list(ctx, slices.Compact(slices.Sorted(slices.Values(topics)))...)
	if err := errors.Join(err, listed.Error()); err != nil {
		return nil, fmt.Errorf("flinktest: list the end offsets of %q on the source: %w", topics, err)
	}
	ends := offsets{}
	listed.Each(func(o kadm.ListedOffset) {
		ends[offsetmap.TopicPartition{Topic: o.Topic, Partition: o.Partition}] = o.Offset
	})
	return ends, nil
}

func (c *Cluster) exitsWithJob() bool {
	return c.cfg.Application && c.cfg.Settings["execution.shutdown-on-application-finish"] != "false"
}

// latest returns the latest job. The caller holds c.mu.
func (c *Cluster) latest() *job { return c.jobs[len(c.jobs)-1] }

// JobID returns the id of the latest job.
func (c *Cluster) JobID() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.latest().id
}

// Running reports whether a job is copying.
func (c *Cluster) Running() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.latest().state == running
}

// Err returns the error of the first job that failed to write to the target, or nil.
// Such a job is in the state FAILED.
func (c *Cluster) Err() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.failure
}

// CatchUp waits until the job has copied the records that it can read from the source now. It fails
// if the job ends first.
func (c *Cluster) CatchUp(ctx context.Context) error {
	ends, err := c.endOffsets(ctx)
	if err != nil {
		return err
	}
	for {
		c.mu.Lock()
		j := c.latest()
		state := j.state
		c.mu.Unlock()
		switch {
		case j.reached(ends):
			return nil
		case state != running:
			return errors.Join(fmt.Errorf("flinktest: the job is %s, and has not copied every record", state), c.Err())
		}
		if err := ctxtime.Sleep(ctx, 2*time.Millisecond); err != nil {
			return fmt.Errorf("flinktest: wait for the job to catch up: %w", err)
		}
	}
}

// Savepoint does what `flink savepoint` does, and returns the location. dir is an absolute path
// or a file: URI. Savepoint fails if no job is running, or if it cannot write to dir.
func (c *Cluster) Savepoint(dir string) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.latest().savepoint(dir, false, running)
}

// Stop does what `flink stop` does: it is like [Cluster.Savepoint], and also ends the job.
func (c *Cluster) Stop(dir string) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stops = append(c.stops, randomHex(16))
	location, err := c.stop(c.latest(), dir)
	c.exited = c.exitsWithJob() && c.latest().state != running
	return location, err
}

// stop stops a job with a savepoint. The caller holds c.mu.
func (c *Cluster) stop(j *job, dir string) (string, error) {
	if j.legacy && j.state == running && c.release >= 15 && c.release < 18 { // FLINK-28758
		return "", errors.New("org.apache.flink.streaming.connectors.kafka.internals.Handover$ClosedException")
	}
	if !c.dieInStop {
		return j.savepoint(dir, true, finished)
	}
	c.dieInStop = false
	if c.release < 15 {
		_, err := j.savepoint(dir, true, running)
		j.restored = object{"id": j.taken, "is_savepoint": true, "restore_timestamp": time.Now().UnixMilli(), "external_path": j.last["external_path"]}
		return "", cmp.Or(err, fmt.Errorf("org.apache.flink.util.FlinkException: Inconsistent execution state after stopping with savepoint. "+
			"At least one execution is still in one of the following states: FAILED. A global fail-over is triggered to recover the job %s", j.id))
	}
	location, err := j.savepoint(dir, true, failed)
	return "", cmp.Or(err, fmt.Errorf("org.apache.flink.runtime.scheduler.stopwithsavepoint.StopWithSavepointStoppingException: A savepoint has been created at: %s, "+
		"but the corresponding job %s failed during stopping. The savepoint is consistent, but might have uncommitted transactions", location, j.id))
}

// Cancel ends the job without a savepoint. It does not change the state of a job that has ended.
func (c *Cluster) Cancel() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.latest().finish(canceled)
	c.exited = c.exitsWithJob()
}

// Exit ends the job, and makes an application cluster exit even if it was told to stay. The next
// [Cluster.Submit] starts the cluster again.
func (c *Cluster) Exit() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.latest().finish(canceled)
	c.exited = c.cfg.Application
}

// Stops returns the distinct trigger ids of all stops so far, including those that failed. A
// cancellation through the REST API counts as a stop.
func (c *Cluster) Stops() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.stops)
}

// FailNextStop makes the savepoint of the next stop through the REST API fail. The job keeps running.
func (c *Cluster) FailNextStop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failStop = true
}

// FailJobInNextStop makes the job fail during its next stop, after the savepoint is complete. From
// Flink 1.15 on, the job is then FAILED for good. Older versions restart it from that savepoint.
func (c *Cluster) FailJobInNextStop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dieInStop = true
}

// HoldStops keeps new stops through the REST API IN_PROGRESS until release is called.
func (c *Cluster) HoldStops() (release func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	held := make(chan struct{})
	c.held = held
	return sync.OnceFunc(func() { close(held) })
}

// ExpireResults does what Flink does five minutes after an operation has completed: it forgets
// the result, and an application cluster whose job has ended exits.
func (c *Cluster) ExpireResults() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, op := range c.operations {
		if op.completed() {
			delete(c.operations, id)
		}
	}
	c.exited = c.exitsWithJob() && c.latest().state != running
}
