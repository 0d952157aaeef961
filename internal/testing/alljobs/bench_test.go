//go:build e2e

package alljobs

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

var (
	jobCount       = flag.Int("alljobs.jobs", 20, "how many real jobs the benchmark cuts over at once")
	migrationCount = flag.Int("alljobs.migrations", 100, "how many migrations the benchmark gives to status and watch")
	trials         = flag.Int("alljobs.trials", 3, "how often the benchmark cuts over one job alone")
)

// BenchmarkAllJobs compares the commands on a directory with those on one migration.
//
// The real jobs run on one Flink cluster, and each copies 10 records a second in two partitions. While status
// and watch run, each topic gets 2 records a second. All servers share this machine, so the figures include
// neither network latency nor a heavy load.
//
// The single jobs run first, on servers that are less warm. A shorter pause in the directory therefore does
// not mean that a directory shortens the pause.
func BenchmarkAllJobs(b *testing.B) {
	m := &measurement{stage: newStage(b, lab.Options{}), stops: map[string]time.Time{}}
	defer m.holdServers()
	m.flink = m.startFlink(flinklab.Flink1Tables, m.onStop)

	var alone, pausesAlone, statusOfOne, statusOfSetOfOne []float64
	for i, j := range plainJobs("alone", 1+*trials) {
		dir := filepath.Join(j.From, j.From)
		took, pauses := m.cutOver(dir, []*job{j}, func() {
			m.Run(0, append([]string{"-f", filepath.Join(dir, "migration.yaml"), "init", "--flink", m.flink.proxy, "--job", j.id}, m.clusterFlags()...)...)
			m.Attest(filepath.Join(dir, "migration.yaml"))
		})
		if i > 0 { // the first one warms up the servers
			alone = append(alone, took)
			pausesAlone = append(pausesAlone, pauses...)
		}
		if i == *trials {
			statusOfOne = m.timeStatus(dir)
			statusOfSetOfOne = m.timeStatus(j.From)
		}
		m.load.end(j.From)
		_, err := call(b.Context(), http.MethodDelete, m.Worker.RESTURL+"/connectors/copy-"+j.From)
		must(b, err)
	}
	jobs := plainJobs("real", *jobCount)
	together, pauses := m.cutOver(directory, jobs, func() {
		m.initAll(directory, m.flink.proxy)
		m.Attest(filepath.Join(directory, "shared.yaml"))
	})
	row := func(what string, one, many []float64) string {
		return fmt.Sprintf("| %s | %s | %s | %.1f |", what, spread(one), spread(many), harness.Median(many)/harness.Median(one))
	}
	table := []string{
		"| | One | All | Ratio |", "|---|---|---|---:|",
		row(fmt.Sprintf("Dry run and cutover of %d jobs", len(jobs)), alone, []float64{together}),
		row("Pause of each job", pausesAlone, pauses),
	}

	m.addInMemoryJobs(jobs)
	count := len(m.migrations(directory))
	statusOfAll := m.timeStatus(directory)
	table = append(table,
		row(fmt.Sprintf("`status` of %d migrations, and of one", count), statusOfOne, statusOfAll),
		row("The same, and `status` of a directory with one", statusOfSetOfOne, statusOfAll))
	fmt.Printf("\nMedian (least to most):\n\n%s\n\nPeak memory of watching %d migrations: %d MiB\n", strings.Join(table, "\n"), count, m.watchMemory(count))
	b.ReportMetric(0, "ns/op")
}

func spread(seconds []float64) string {
	if len(seconds) == 1 {
		return fmt.Sprintf("%.2f s", seconds[0])
	}
	return fmt.Sprintf("%.2f s (%.2f to %.2f)", harness.Median(seconds), slices.Min(seconds), slices.Max(seconds))
}

// A measurement is one run of the benchmark.
type measurement struct {
	*stage
	flink *flink

	mu    sync.Mutex
	stops map[string]time.Time // by job id
}

func (m *measurement) onStop(jobID string, send func()) {
	m.mu.Lock()
	m.stops[jobID] = time.Now()
	m.mu.Unlock()
	send()
}

// cutOver starts jobs, lets initialize write their migrations, and replaces them. It returns the seconds that the dry
// run and the cutover took together. A pause lasts from the stop request to MirrorMaker 2's first record on the target.
func (m *measurement) cutOver(dir string, jobs []*job, initialize func()) (took float64, pauses []float64) {
	m.prepare(tick, jobs...)
	for _, j := range jobs {
		m.submit(m.flink, j)
	}
	routes := routesOf(jobs...)
	m.count(routes)
	must(m.T, os.MkdirAll(filepath.Join(m.Dir, dir), 0o700))
	initialize()

	takeovers := m.observe(routes)
	dryRun := m.Run(0, "-f", dir, "cutover", "--dry-run")
	cutover := m.Run(0, "-f", dir, "cutover", "--by", "li", "--approve", m.Digest(dryRun))
	first := takeovers()
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, j := range jobs {
		pause := first[j.From].Sub(m.stops[j.id]).Seconds()
		if pause <= 0 {
			m.T.Fatalf("%s got no record from MirrorMaker 2 after the stop:\n%s%s", j.From, cutover.Stdout, cutover.Stderr)
		}
		pauses = append(pauses, pause)
	}
	fmt.Printf("%s: dry run %.1f s, cutover %.1f s, pauses %.2f, %+v\n", dir, dryRun.Took.Seconds(), cutover.Took.Seconds(), pauses, m.count(routes))
	return (dryRun.Took + cutover.Took).Seconds(), pauses
}

// observe notes when each target topic gets the first record of a second producer. The function
// that it returns waits for all of them, and returns the times.
func (m *measurement) observe(routes []route) func() map[string]time.Time {
	var topics []string
	for _, r := range routes {
		topics = append(topics, r.to)
	}
	c := client(m.T, m.Target, kgo.ConsumeTopics(topics...))
	ctx, cancel := context.WithCancel(m.T.Context())
	first := map[string]time.Time{}
	var wg sync.WaitGroup
	wg.Go(func() {
		defer c.Close()
		ofFlink := map[string]int64{} // the producer id of each topic's first record
		for len(first) < len(topics) && ctx.Err() == nil {
			for r := range c.PollFetches(ctx).RecordsAll() {
				if id, known := ofFlink[r.Topic]; !known {
					ofFlink[r.Topic] = r.ProducerID
				} else if id != r.ProducerID && first[r.Topic].IsZero() {
					first[r.Topic] = time.Now()
				}
			}
		}
	})
	return func() map[string]time.Time {
		defer time.AfterFunc(10*time.Second, cancel).Stop()
		defer cancel()
		wg.Wait()
		return first
	}
}

// addInMemoryJobs fills the directory with further migrations. Their jobs run on the in-memory Flink of
// package flinktest, one cluster each, but their topics and connectors are real.
func (m *measurement) addInMemoryJobs(earlier []*job) {
	const interval = time.Second
	for _, j := range earlier {
		m.load.keepWriting(interval, j.From)
	}
	jobs := plainJobs("memory", *migrationCount-len(earlier))
	if len(jobs) == 0 {
		return
	}
	began := time.Now()
	m.prepare(interval, jobs...)
	var urls []string
	for _, j := range jobs {
		cluster, err := flinktest.NewCluster(m.T.Context(), flinktest.Config{
			Name: j.From, Source: []string{m.Source.Bootstrap}, Target: []string{m.Target.Bootstrap}, Topics: j.sources(), SavepointDir: m.T.TempDir(),
		})
		must(m.T, err)
		m.T.Cleanup(cluster.Close)
		must(m.T, cluster.CatchUp(m.T.Context()))
		urls = append(urls, cluster.URL)
	}
	initialized := m.initAll(directory, urls...)
	dryRun := m.Run(0, "-f", directory, "cutover", "--dry-run")
	cutover := m.Run(0, "-f", directory, "cutover", "--by", "li", "--approve", m.Digest(dryRun))
	if running, err := m.runningConnectors(); err != nil || running != *migrationCount {
		m.T.Fatalf("%d connectors run (%v), want %d:\n%s%s", running, err, *migrationCount, dryRun.Stdout, dryRun.Stderr)
	}
	fmt.Printf("%d in-memory jobs in %.0f s: init %.1f s, dry run %.1f s, cutover %.1f s\n",
		len(jobs), time.Since(began).Seconds(), initialized.Took.Seconds(), dryRun.Took.Seconds(), cutover.Took.Seconds())
}

// timeStatus returns the seconds of seven runs, after a warm-up.
func (m *measurement) timeStatus(dir string) (seconds []float64) {
	for range 8 {
		seconds = append(seconds, m.Run(0, "-f", dir, "status").Took.Seconds())
	}
	return seconds[1:]
}

var (
	peakMemory = regexp.MustCompile(`VmHWM:\s*(\d+) kB`)
	lastRound  = regexp.MustCompile(`\nflinkmm2_round_timestamp_seconds (\S+)`)
)

// watchMemory returns the peak resident memory of watch --follow in MiB, after three rounds that have proven every migration.
func (m *measurement) watchMemory(migrations int) int {
	began := time.Now()
	watcher, address := m.watch(directory, 5*time.Second)
	defer watcher.stop()
	rounds := map[string]bool{}
	await(m.T, "three rounds", func() bool {
		time.Sleep(time.Second)
		if !watcher.running() {
			m.T.Fatal("the watching process has ended")
		}
		metrics, _ := call(m.T.Context(), http.MethodGet, "http://"+address+"/metrics")
		if round := lastRound.FindSubmatch(metrics); round != nil && strings.Count(string(metrics), "\nflinkmm2_proof_timestamp_seconds{") == migrations {
			rounds[string(round[1])] = true
		}
		return len(rounds) == 3
	})
	fmt.Printf("three rounds of watch took %.0f s\n", time.Since(began).Seconds())
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", watcher.pid))
	must(m.T, err)
	kib, err := strconv.Atoi(string(peakMemory.FindSubmatch(status)[1]))
	must(m.T, err)
	return kib >> 10
}
