//go:build volume && linux

package volume

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var turns = flag.Int("copy.turns", 3, "how often the job and the connector each copy a backlog")

type distance struct {
	name           string
	source, target time.Duration
}

var (
	nearTarget = distance{"target-3ms", 0, 3 * time.Millisecond}
	farSource  = distance{"source-40ms", far, 0}
	farTarget  = distance{"target-40ms", 0, far}
)

type backlog struct {
	topic                         string
	records, partitions, replicas int
	hot                           bool
	// warmUps is the number of turns that do not count. On two busy cores, a JVM needs several to compile its code.
	warmUps   int
	distances []distance
}

// The replicas come last, because the target remembers their brokers.
var backlogs = []backlog{
	{topic: "even", records: 2_000_000, partitions: 12, replicas: 1, warmUps: 4, distances: []distance{nearTarget, farSource, farTarget}},
	{topic: "hot", records: 1_000_000, partitions: 12, replicas: 1, hot: true, distances: []distance{farSource, farTarget}},
	{topic: "wide", records: 1_000_000, partitions: 1000, replicas: 1, distances: []distance{farTarget}},
	{topic: "replicated", records: 1_500_000, partitions: 12, replicas: 3, warmUps: 2, distances: []distance{nearTarget, farTarget}},
}

func BenchmarkCopy(b *testing.B)            { benchmarkCopy(b, offsetmap.SinkAtLeastOnce) }
func BenchmarkCopyExactlyOnce(b *testing.B) { benchmarkCopy(b, offsetmap.SinkExactlyOnce) }

func benchmarkCopy(b *testing.B, guarantee offsetmap.SinkGuarantee) {
	s := newStage(b, guarantee)
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	defer table.Flush()
	fmt.Fprintln(table, "JOB / CONNECTOR\tTASKS\tRECORDS A SECOND\tRATIO\tPROCESSOR SECONDS A MILLION\tBYTES A RECORD\tHEAP IN MiB")
	b.Run("quiet", s.compareLatency)
	for _, load := range backlogs {
		b.Run(load.topic, func(b *testing.B) {
			setHeap(b, 768)
			for range load.replicas - 1 {
				s.site.StartNode(b, s.site.Target, deleteAtOnce)
			}
			w := s.source.writer(b, load.topic, load.partitions)
			w.hot = load.hot
			w.write(b, load.records)
			b.Run("default", func(b *testing.B) { s.compare(b, load, s.defaultJob(load.topic), table) })
			b.Run("tuned", func(b *testing.B) { s.compare(b, load, s.tunedJob(load.topic), table) })
			s.source.admin.DeleteTopic(b.Context(), load.topic)
			s.target.admin.DeleteTopic(b.Context(), load.topic)
		})
	}
}

// compare adds a row for each distance.
func (s *stage) compare(b *testing.B, load backlog, job flinklab.Copy, table *tabwriter.Writer) {
	s.target.recreate(b, load.topic, load.partitions, load.replicas)
	id := s.flink.Submit(b, job)
	await(b, "the job to catch up", func() bool { return s.target.count(b, load.topic) >= load.records })
	s.checkpoint(b, id)
	dir := b.TempDir()
	s.initialize(b, dir, id)
	s.flink.Cancel(b, id)
	config := readConfig(b, dir)

	for range load.warmUps {
		s.turn(b, load, distance{}, &copier{pid: s.flink.PID(), start: func() func() { return s.startJob(b, job) }})
		s.turn(b, load, distance{}, &copier{pid: s.worker.PID(), start: func() func() { return s.startConnector(b, config) }})
	}
	for _, d := range load.distances {
		b.Run(d.name, func(b *testing.B) {
			flink := &copier{pid: s.flink.PID(), start: func() func() { return s.startJob(b, job) }}
			worker := &copier{pid: s.worker.PID(), start: func() func() { return s.startConnector(b, config) }}
			for range *turns {
				s.turn(b, load, d, flink)
				s.turn(b, load, d, worker)
			}
			ratio := harness.Median(worker.rates) / harness.Median(flink.rates)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(ratio, "connector/job")
			b.Logf("records a second of the job %.0f, and of the connector %.0f", flink.rates, worker.rates)
			fmt.Fprintf(table, "%s\t%s\t%.0f / %.0f\t%.2f\t%.1f / %.1f\t%.0f / %.0f\t%d / %d\n",
				strings.TrimPrefix(b.Name(), "Benchmark"), config["tasks.max"], harness.Median(flink.rates), harness.Median(worker.rates), ratio,
				harness.Median(flink.seconds), harness.Median(worker.seconds), harness.Median(flink.bytes), harness.Median(worker.bytes), flink.heap, worker.heap)
		})
	}
}

// A copier is the job or the connector, with the figures of its turns.
type copier struct {
	pid   int
	start func() (stop func())

	rates, seconds, bytes []float64
	heap                  int
}

func (s *stage) turn(t testing.TB, load backlog, d distance, c *copier) {
	s.target.recreate(t, load.topic, load.partitions, load.replicas)
	s.setRoundTrips(d.source, d.target)
	stop := c.start()
	copyFor := func(limit time.Duration, records int) (ends kadm.ListedOffsets) {
		began := time.Now()
		await(t, "copies", func() bool {
			ends = s.target.ends(t, load.topic)
			return sum(ends) >= records || time.Since(began) >= limit
		})
		return ends
	}
	copyFor(2*patience, 1)
	before := copyFor(time.Second, load.records/10)
	began, used := time.Now(), processorTime(t, c.pid)
	after := copyFor(5*time.Second, load.records*4/5)
	took := time.Since(began)
	used = processorTime(t, c.pid) - used
	if isLast := len(c.rates) == *turns-1; isLast {
		s.target.Suspend(t)
		c.heap = min(liveHeap(t, c.pid), liveHeap(t, c.pid)) // the JVM skips a collection while lz4 runs
		s.target.Continue(t)
	}
	s.setRoundTrips(0, 0)
	stop()
	copied := float64(s.target.countCommitted(t, load.topic, before, after))
	c.rates = append(c.rates, copied/took.Seconds())
	c.seconds = append(c.seconds, used.Seconds()/copied*1e6)
	c.bytes = append(c.bytes, float64(s.target.size(t, load.topic))/float64(s.target.count(t, load.topic)))
}

func (s *stage) startJob(t testing.TB, job flinklab.Copy) (stop func()) {
	job.Group = fmt.Sprint("job-", time.Now().UnixNano()) // it has no earlier transactions to abort
	id := s.flink.Submit(t, job)
	return func() {
		written := s.target.ends(t, job.From)
		s.checkpoint(t, id)
		s.target.awaitStable(t, job.From, written, 0)
		s.flink.Cancel(t, id)
	}
}

// checkpoint saves the wait for a job's next checkpoint, at which an exactly-once job commits.
func (s *stage) checkpoint(t testing.TB, id string) {
	response, err := http.Post(s.flink.URL+"/jobs/"+id+"/checkpoints", "application/json", strings.NewReader("{}"))
	must(t, err)
	must(t, response.Body.Close())
}

// startConnector gives the connector a new name, so that it has no offsets.
func (s *stage) startConnector(t testing.TB, config map[string]string) (stop func()) {
	name := fmt.Sprint("copy-", time.Now().UnixNano())
	s.create(t, name, config)
	return func() {
		must(t, s.connect.Delete(t.Context(), name))
		await(t, "the tasks to end", func() bool {
			threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/comm", s.worker.PID()))
			return !slices.ContainsFunc(threads, func(path string) bool {
				thread, _ := os.ReadFile(path)
				return strings.HasPrefix(string(thread), "task-thread")
			})
		})
	}
}

// compareLatency measures how long a record of 1,000 quiet partitions takes to a distant target.
func (s *stage) compareLatency(b *testing.B) {
	const topic, partitions = "quiet", 1000
	w := s.source.writer(b, topic, partitions)
	s.target.recreate(b, topic, partitions, 1)
	w.write(b, 10*partitions)
	stopLoad := w.start(b, 200)
	s.setRoundTrips(0, far)
	id := s.flink.Submit(b, s.tunedJob(topic))
	dir := b.TempDir()
	s.initialize(b, dir, id)
	b.ReportMetric(0, "ns/op")
	s.reportLatency(b, topic, "job")
	s.flink.Cancel(b, id)
	generated := readConfig(b, dir)
	for range 2 { // the first round warms the worker
		for name, config := range map[string]map[string]string{"connector": generated, "untuned": released(generated)} {
			config["source.consumer.auto.offset.reset"] = "latest"
			stop := s.startConnector(b, config)
			s.reportLatency(b, topic, name)
			stop()
		}
	}
	stopLoad()
	s.setRoundTrips(0, 0)
	s.source.admin.DeleteTopic(b.Context(), topic)
	s.target.admin.DeleteTopic(b.Context(), topic)
}

// reportLatency reports the median and the highest age at which a read_committed consumer of the target receives the next records.
func (s *stage) reportLatency(b *testing.B, topic, copier string) {
	const ignored, counted = 1000, 1000
	client := s.target.client(b, readCommitted, kgo.ConsumeTopics(topic), kgo.ConsumeStartOffset(kgo.NewOffset().AtEnd()))
	defer client.Close()
	var ages []float64
	for len(ages) < ignored+counted {
		fetches := client.PollFetches(b.Context())
		must(b, fetches.Err())
		for r := range fetches.RecordsAll() {
			ages = append(ages, float64(time.Since(r.Timestamp).Milliseconds()))
		}
	}
	b.ReportMetric(harness.Median(ages[ignored:]), copier+"-ms")
	b.ReportMetric(slices.Max(ages[ignored:]), copier+"-max-ms")
}
