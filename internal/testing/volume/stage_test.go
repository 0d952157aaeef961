//go:build volume && linux

package volume

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// patience limits every wait for a server.
	patience = 5 * time.Minute
	smallLag = 5 * time.Second
	far      = 40 * time.Millisecond
)

// TestDownload fills the caches from which the other tests start, because they have no network.
func TestDownload(t *testing.T) {
	lab.Jars(t, lab.DefaultVersion)
	flinklab.FetchCluster(t, flinklab.Flink1Tables)
	harness.Program(t)
	harness.ProgramAt(t, *peer)
}

var await = harness.Waiter{Patience: patience}.Await

// A stage is a site whose brokers are behind links with a delay.
type stage struct {
	site           lab.Site
	source, target *cluster
	flink          *flinklab.Session
	worker         *lab.Worker
	connect        *connectrest.Client
	// guarantee is that of the jobs and of the workers.
	guarantee offsetmap.SinkGuarantee
}

// newBrokers returns a stage without Flink and without a worker.
func newBrokers(t testing.TB, target lab.Properties) *stage {
	t.Helper()
	runtime.GOMAXPROCS(runtime.NumCPU() + 4) // the links never wait for another goroutine
	s := &stage{}
	toSource, toTarget := newLink(t, "TOSOURCE", 1), newLink(t, "TOTARGET", 2)
	setHeap(t, 768)
	s.site = lab.StartSite(t, lab.Options{
		Java17:      true,
		BrokersOnly: true, Listeners: []lab.Listener{toSource.Listener, toTarget.Listener}, Source: deleteAtOnce, Target: target,
	})
	s.source = newCluster(t, s.site.Source, toSource)
	s.target = newCluster(t, s.site.Target, toTarget)
	return s
}

func newStage(t testing.TB, guarantee offsetmap.SinkGuarantee) *stage {
	t.Helper()
	s := newBrokers(t, deleteAtOnce)
	s.guarantee = guarantee
	setHeap(t, 2048)
	s.flink = flinklab.StartSession(t, flinklab.Flink1Tables)
	s.startFirstWorker(t)
	return s
}

func (s *stage) startFirstWorker(t testing.TB) {
	t.Helper()
	s.setWorkerHeap(t, 2048)
	s.worker = s.startWorker(t)
	var err error
	s.connect, err = connectrest.New(s.worker.RESTURL)
	must(t, err)
}

func (s *stage) isExactlyOnce() bool { return s.guarantee == offsetmap.SinkExactlyOnce }

func (s *stage) startWorker(t testing.TB) *lab.Worker {
	t.Helper()
	// The timeouts are those of docker/mm2.
	properties := lab.Properties{"offset.flush.timeout.ms": "30000", "task.shutdown.graceful.timeout.ms": "45000", "scheduled.rebalance.max.delay.ms": "0"}
	if s.isExactlyOnce() {
		properties["exactly.once.source.support"] = "enabled"
	}
	return s.site.StartWorker(t, lab.WorkerOptions{Bootstrap: s.target.address, Properties: properties})
}

var deleteAtOnce = lab.Properties{"log.segment.delete.delay.ms": "200", "log.initial.task.delay.ms": "1000"}

// setHeap gives the JVMs that start from now on a heap, and undoes the lab's flags for a quick start.
func setHeap(t testing.TB, mebibytes int) {
	const ofImage = "-XX:+ExitOnOutOfMemoryError -XX:+UnlockDiagnosticVMOptions -XX:GCLockerRetryAllocationCount=100" // see docker/mm2
	t.Setenv("_JAVA_OPTIONS", fmt.Sprintf("-Xms%dm -Xmx%[1]dm -XX:-UseSerialGC -XX:+UseG1GC -XX:TieredStopAtLevel=4 ", mebibytes)+ofImage)
}

// setWorkerHeap is setHeap for workers. Those with exactly-once support also get the collector's options that they have in docker/mm2.
func (s *stage) setWorkerHeap(t testing.TB, mebibytes int) {
	const ofKafka = " -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35"
	const ofImage = " -XX:+UnlockExperimentalVMOptions -XX:G1NewSizePercent=60"
	setHeap(t, mebibytes)
	if s.isExactlyOnce() {
		t.Setenv("_JAVA_OPTIONS", os.Getenv("_JAVA_OPTIONS")+ofKafka+ofImage)
	}
}

// restartWorker starts the worker again. It returns when the records of its earlier run no longer look recent.
func (s *stage) restartWorker(t testing.TB) {
	s.worker.Start(t)
	time.Sleep(smallLag)
}

func (s *stage) setRoundTrips(source, target time.Duration) {
	s.source.link.roundTrip.Store(int64(source))
	s.target.link.roundTrip.Store(int64(target))
}

// defaultJob has the default settings of Kafka's clients.
func (s *stage) defaultJob(topic string) flinklab.Copy {
	return flinklab.Copy{
		From: topic, Source: s.source.address, Target: s.target.address, Parallelism: 4, CheckpointInterval: 10 * time.Second, Guarantee: s.guarantee,
	}
}

// tunedJob has lz4, large batches, and socket buffers that the kernel sizes.
func (s *stage) tunedJob(topic string) flinklab.Copy {
	job := s.defaultJob(topic)
	job.Producer = map[string]string{"compression.type": "lz4", "batch.size": "262144", "linger.ms": "20", "send.buffer.bytes": "-1"}
	job.Consumer = map[string]string{"receive.buffer.bytes": "-1"}
	return job
}

// run runs the program on a directory, and fails the test unless it exits with the status.
func (s *stage) run(t testing.TB, status int, dir string, args ...string) string {
	t.Helper()
	return s.site.In(t, s.site.Dir).Run(status, append([]string{"-f", dir}, args...)...).All()
}

// initialize runs init for a job, and fills in the attestations.
func (s *stage) initialize(t testing.TB, dir, job string) string {
	t.Helper()
	path := filepath.Join(dir, "migration.yaml")
	out := s.run(t, 0, path, "init", "--flink", s.flink.URL, "--job", job,
		"--source-bootstrap", s.source.address, "--target-bootstrap", s.target.address, "--connect", s.worker.RESTURL)
	s.site.In(t, dir).Attest("migration.yaml")
	return out
}

func (s *stage) create(t testing.TB, name string, config map[string]string) {
	t.Helper()
	config["name"] = name
	_, err := s.connect.Create(t.Context(), connectrest.CreateRequest{Name: name, Config: config})
	must(t, err)
}

func readConfig(t testing.TB, dir string) (config map[string]string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "connector.json"))
	must(t, err)
	must(t, json.Unmarshal(text, &config))
	return config
}

// processorTime returns the time that a process has used so far.
func processorTime(t testing.TB, pid int) time.Duration {
	t.Helper()
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	must(t, err)
	fields := strings.Fields(string(stat))
	const tick = 10 * time.Millisecond
	return time.Duration(number(t, fields[13])+number(t, fields[14])) * tick
}

// liveHeap returns the MiB that a JVM holds after a full collection.
func liveHeap(t testing.TB, pid int) int {
	t.Helper()
	cmd := exec.Command("jcmd", strconv.Itoa(pid), "GC.class_histogram")
	cmd.Env = append(os.Environ(), "_JAVA_OPTIONS=")
	out, err := cmd.Output()
	must(t, err)
	return number(t, find(t, `Total +\d+ +(\d+)`, string(out))) >> 20
}

// find returns the last group of a pattern's first match.
func find(t testing.TB, pattern, text string) string {
	t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if found == nil {
		t.Fatalf("want %s in:\n%s", pattern, text)
	}
	return found[len(found)-1]
}

func number(t testing.TB, text string) int {
	t.Helper()
	n, err := strconv.Atoi(text)
	must(t, err)
	return n
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
