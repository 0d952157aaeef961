// Package flinktest runs a Flink cluster in memory. Its job really copies records between two
// Kafka clusters, and writes savepoints that package flinkstate reads. Its REST API answers as
// that of Flink 1.20 was measured to:
//
//   - A stop that repeats a trigger id has the result of the first one.
//   - A second, different stop makes both fail, and restarts the job.
//   - A failed savepoint is reported as COMPLETED.
//   - A job's details and checkpoints are cached.
//   - An application cluster exits when the result of the stop has been read once.
package flinktest

import (
	"cmp"
	"context"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// JobName is the name of every job.
const JobName = "copy-orders"

// Config describes a cluster and its job.
type Config struct {
	// Source and Target are the addresses of the brokers.
	Source, Target []string
	// Topics are the source topics. They must exist on both clusters.
	Topics []string
	// Change may alter a copy or its topic, and reports whether it is written. By default,
	// copies are exact.
	Change func(*kgo.Record) bool

	// SavepointDir is the cluster's default directory. By default, there is none.
	SavepointDir string
	// Application selects application mode. By default, the cluster is a session cluster.
	Application bool
	// Version is "1.20.3" by default.
	Version string
	// Refresh is how long answers are cached: 20 ms by default.
	Refresh time.Duration
}

// A Cluster is a JobManager with at most one running job. Its methods may be called concurrently.
type Cluster struct {
	// URL is the address of the REST API. An application cluster that has exited closes every
	// connection without an answer, but keeps the port, so that no other test can get it.
	URL string

	tb    testing.TB
	cfg   Config
	tasks sync.WaitGroup

	mu         sync.Mutex
	jobs       []*job // oldest first
	operations map[string]*operation
	cache      map[string]cached
	stops      []string
	held       chan struct{} // closed unless stops are held
	failStop   bool
	exited     bool
}

// Start starts a cluster whose job copies from the earliest offsets. Both end with the test.
func Start(tb testing.TB, cfg Config) *Cluster {
	tb.Helper()
	cfg.Version, cfg.Refresh = cmp.Or(cfg.Version, "1.20.3"), cmp.Or(cfg.Refresh, 20*time.Millisecond)
	c := &Cluster{tb: tb, cfg: cfg, operations: map[string]*operation{}, cache: map[string]cached{}, held: make(chan struct{})}
	close(c.held)
	server := httptest.NewServer(c.handler())
	c.URL = server.URL
	tb.Cleanup(func() {
		server.Close()
		c.tasks.Wait() // they end with the test's context
	})
	c.Submit(nil)
	return c
}

// Submit starts a new job with a new id, at the given next offsets. Other partitions start at
// their earliest offset. The previous job must have ended.
func (c *Cluster) Submit(from map[offsetmap.TopicPartition]int64) {
	c.tb.Helper()
	if c.Running() {
		c.tb.Fatal("a Flink job is already running")
	}
	j, err := c.newJob(from)
	if err != nil {
		c.tb.Fatalf("submit the Flink job: %v", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cfg.Application {
		c.jobs, c.exited = nil, false
		clear(c.operations)
	}
	c.jobs = append(c.jobs, j)
}

// Restore is like Submit, with the offsets of a savepoint.
func (c *Cluster) Restore(savepoint string) {
	c.tb.Helper()
	snapshot, err := flinkstate.ReadDir(savepoint)
	if err != nil {
		c.tb.Fatal(err)
	}
	from := map[offsetmap.TopicPartition]int64{}
	for _, p := range snapshot.Sources[0].Partitions {
		if next, ok := p.Next.Value(); ok {
			from[p.TopicPartition] = next
		}
	}
	c.Submit(from)
}

// latest returns the latest job, or nil. The caller holds c.mu.
func (c *Cluster) latest() *job {
	if len(c.jobs) == 0 {
		return nil
	}
	return c.jobs[len(c.jobs)-1]
}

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
	return c.latest() != nil && c.latest().state == running
}

// CatchUp waits until the job has copied the records that the source has now.
func (c *Cluster) CatchUp() {
	c.tb.Helper()
	c.mu.Lock()
	j := c.latest()
	c.mu.Unlock()
	ctx, cancel := context.WithTimeout(c.tb.Context(), time.Minute)
	defer cancel()
	if err := j.catchUp(ctx); err != nil {
		c.tb.Fatalf("the Flink job has not caught up: %v", err)
	}
}

// Savepoint does what `flink savepoint` does, and returns the location.
func (c *Cluster) Savepoint(dir string) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.latest().savepoint(dir, false)
}

// Stop does what `flink stop` does, and returns the location of the savepoint.
func (c *Cluster) Stop(dir string) (string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stops = append(c.stops, randomHex(16))
	location, err := c.latest().savepoint(dir, true)
	c.exited = c.cfg.Application && err == nil
	return location, err
}

// Cancel ends the job without a savepoint.
func (c *Cluster) Cancel() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.latest().finish("CANCELED")
	c.exited = c.cfg.Application
}

// Stops returns the different trigger ids of all stops so far.
func (c *Cluster) Stops() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.stops)
}

// FailNextStop makes the savepoint of the next stop through the REST API fail. The job runs on.
func (c *Cluster) FailNextStop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failStop = true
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
	c.exited = c.cfg.Application && c.latest().state != running
}
