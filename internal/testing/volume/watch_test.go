//go:build volume && linux

package volume

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

var (
	every  = flag.Duration("watch.every", time.Minute, "the interval of watch --follow")
	rounds = flag.Int("watch.rounds", 3, "how many rounds are measured")
	peer   = flag.String("watch.peer", "6185811e", "the commit whose program is measured too, or nothing")
)

// A fleet is many connectors that copy nothing, because the benchmark writes both logs. Each has one topic of its own name.
type fleet struct {
	*stage
	worker     *connecttest.Worker
	topics     []string
	partitions []topicPartition // the first busyPartitions are those of the first topic
	producers  [2]*kgo.Client   // of the source and the target
	values     [][]byte
	written    int
	losesOne   atomic.Bool
}

type topicPartition struct {
	topic     string
	partition int32
}

const busyPartitions = 43

func BenchmarkWatch(b *testing.B) {
	f := newFleet(b)
	f.grow(b)
	b.Run("bytes", f.measureBytes)
	b.Run("scale", f.measureScale)
}

func newFleet(b *testing.B) *fleet {
	f := &fleet{stage: newBrokers(b, deleteAtOnce)}
	var err error
	f.worker, err = connecttest.NewWorker(b.Context(), []string{f.target.Bootstrap},
		connecttest.WithTopicRefreshInterval(time.Hour), connecttest.WithKafkaOptions(kgo.WithHooks(stall(b.Context().Done()))))
	must(b, err)
	b.Cleanup(f.worker.Close)
	f.connect, err = connectrest.New(f.worker.URL)
	must(b, err)
	for i, c := range []*cluster{f.source, f.target} {
		f.producers[i] = c.client(b, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.Lz4Compression()),
			kgo.ProducerBatchMaxBytes(64<<10), kgo.ManualFlushing(), kgo.MaxBufferedRecords(1<<20))
	}
	for range 100_003 {
		f.values = append(f.values, shipment())
	}
	return f
}

// A stall keeps the worker's tasks from receiving a record until it is closed.
type stall <-chan struct{}

func (s stall) OnFetchBatchRead(_ kgo.BrokerMetadata, topic string, _ int32, _ kgo.FetchBatchMetrics) {
	if strings.HasPrefix(topic, "copy-") {
		<-s
	}
}

// grow adds 30 connectors with 1,000 partitions.
func (f *fleet) grow(b *testing.B) {
	for i, partitions := 0, int32(busyPartitions); i < 30; i, partitions = i+1, 33 {
		topic := fmt.Sprintf("copy-%02d", len(f.topics))
		f.topics = append(f.topics, topic)
		for _, c := range []*cluster{f.source, f.target} {
			_, err := c.admin.CreateTopic(b.Context(), partitions, 1, nil, topic)
			must(b, err)
		}
		for p := range partitions {
			f.partitions = append(f.partitions, topicPartition{topic, p})
		}
	}
	f.source.count(b, f.topics...)
	f.target.count(b, f.topics...)
	for _, topic := range f.topics[len(f.topics)-30:] {
		f.create(b, topic, f.config(topic))
	}
}

func (f *fleet) config(topic string) map[string]string {
	const bytes = "org.apache.kafka.connect.converters.ByteArrayConverter"
	return map[string]string{
		"name": topic, "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "topics": topic, "tasks.max": "1",
		"source.cluster.alias": "source", "source.cluster.bootstrap.servers": f.source.Bootstrap, "target.cluster.bootstrap.servers": f.target.Bootstrap,
		"replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy", "emit.offset-syncs.enabled": "false",
		"key.converter": bytes, "value.converter": bytes, "header.converter": bytes,
	}
}

// write writes records to the source, and then to the target. If skewed is set, the first topic gets four fifths of them.
func (f *fleet) write(b *testing.B, records int, skewed bool) {
	now, losesOne := time.Now(), f.losesOne.Swap(false)
	done := func(_ *kgo.Record, err error) {
		if err != nil {
			b.Errorf("produce: %v", err)
		}
	}
	for side, producer := range f.producers {
		for n := f.written; n < f.written+records; n++ {
			to := f.partitions[n%len(f.partitions)]
			if skewed && n%5 > 0 {
				to = f.partitions[n%busyPartitions]
			} else if skewed {
				to = f.partitions[busyPartitions+n/5%(len(f.partitions)-busyPartitions)]
			}
			if side == 1 && losesOne && to.topic == f.topics[0] {
				losesOne = false
				continue
			}
			key := strconv.AppendInt(nil, int64(n), 10)
			producer.Produce(context.Background(), &kgo.Record{Topic: to.topic, Partition: to.partition, Timestamp: now, Key: key, Value: f.values[n%len(f.values)]}, done)
		}
		producer.Flush(context.Background())
	}
	f.written += records
}

// load writes at a steady rate. stop returns the rate that was reached.
func (f *fleet) load(b *testing.B, perSecond int, skewed bool) (stop func() float64) {
	ctx, cancel := context.WithCancel(b.Context())
	began, first := time.Now(), f.written
	var reached float64
	var writing sync.WaitGroup
	writing.Go(func() {
		for tick := time.Tick(500 * time.Millisecond); ctx.Err() == nil; {
			<-tick
			seconds := time.Since(began).Seconds()
			f.write(b, min(int(seconds*float64(perSecond))-(f.written-first), 2*perSecond), skewed)
			reached = float64(f.written-first) / seconds
		}
	})
	b.Cleanup(writing.Wait)
	return func() float64 {
		cancel()
		writing.Wait()
		return reached
	}
}

// adopt returns a directory with the files of all connectors, after a program has put them into a new state topic.
func (f *fleet) adopt(b *testing.B, program, stateTopic string) string {
	dir := b.TempDir()
	for _, topic := range f.topics {
		must(b, os.Mkdir(filepath.Join(dir, topic), 0o700))
		config, err := json.Marshal(f.config(topic))
		must(b, err)
		must(b, os.WriteFile(filepath.Join(dir, topic, "connector.json"), config, 0o600))
		must(b, os.WriteFile(filepath.Join(dir, topic, "migration.yaml"), fmt.Appendf(nil,
			"source: {bootstrap: [%q]}\ntarget: {bootstrap: [%q]}\nconnect: {urls: [%q]}\nconnector: {name: %s, file: connector.json}\nstate: {topic: %s}\n",
			f.source.address, f.target.address, f.worker.URL, topic, stateTopic), 0o600))
	}
	user := lab.Site{T: b, Program: program}
	draft := user.Run(0, "-f", dir, "update", "--dry-run")
	user.Run(0, "-f", dir, "update", "--approve", user.Digest(draft))
	return dir
}

// A watcher is a running watch --follow --apply.
type watcher struct {
	pid   int
	url   string
	began time.Time
	stop  func()
}

func watch(b *testing.B, program, dir string, flags ...string) *watcher {
	args := append([]string{"-f", dir, "watch", "--follow", "--apply", "--every", every.String(), "--metrics-addr", "127.0.0.1:0"}, flags...)
	cmd := exec.CommandContext(b.Context(), program, args...)
	cmd.Env = append(os.Environ(), "GOGC=", "GOMEMLIMIT=")
	log, err := cmd.StderrPipe()
	must(b, err)
	must(b, cmd.Start())
	line, err := bufio.NewReader(log).ReadString('\n')
	must(b, err)
	var rest strings.Builder
	var reading sync.WaitGroup
	reading.Go(func() { io.Copy(&rest, log) })
	w := &watcher{pid: cmd.Process.Pid, url: find(b, `http://\S+`, line), began: time.Now(), stop: sync.OnceFunc(func() {
		cmd.Process.Kill()
		reading.Wait()
		cmd.Wait()
		if b.Failed() {
			fmt.Println(rest.String())
		}
	})}
	b.Cleanup(w.stop)
	return w
}

// skip waits until just before the start of the nth next round.
func (w *watcher) skip(n int) {
	early := *every / 50
	time.Sleep(time.Duration(n)**every - (time.Since(w.began)+early)%*every)
}

// values returns those of the series that match a pattern.
func (w *watcher) values(b *testing.B, series string) (all []float64) {
	answer, err := http.Get(w.url)
	must(b, err)
	defer answer.Body.Close()
	metrics, err := io.ReadAll(answer.Body)
	must(b, err)
	for _, match := range regexp.MustCompile(`\nflinkmm2_`+series+`\S* (\S+)`).FindAllStringSubmatch(string(metrics), -1) {
		value, err := strconv.ParseFloat(match[1], 64)
		must(b, err)
		all = append(all, value)
	}
	return all
}

// proven returns the number of connectors in that stage.
func (w *watcher) proven(b *testing.B) int { return len(w.values(b, `stage\{\S*stage="proven"`)) }

const mega = 1e6

// received returns the MB that the links have carried from the source and from the target, since its last call.
func (f *fleet) received() (source, target float64) {
	return float64(f.source.link.received.Swap(0)) / mega, float64(f.target.link.received.Swap(0)) / mega
}

// consumer returns a function that reads the source's records from now on with a plain consumer, and returns its MB for each record.
func (f *fleet) consumer(b *testing.B) func() float64 {
	ends, err := f.source.admin.ListEndOffsets(b.Context(), f.topics...)
	must(b, err)
	first := f.written
	return func() float64 {
		f.received()
		client, err := kgo.NewClient(kgo.SeedBrokers(f.source.address), kgo.ConsumePartitions(ends.KOffsets()))
		must(b, err)
		defer client.Close()
		for read := first; read < f.written; {
			fetches := client.PollFetches(b.Context())
			must(b, fetches.Err())
			read += fetches.NumRecords()
		}
		source, _ := f.received()
		return source / float64(max(1, f.written-first))
	}
}

func (f *fleet) measureBytes(b *testing.B) {
	programs := [][2]string{{"current", f.site.Program}}
	if *peer != "" {
		programs = append(programs, [2]string{*peer, harness.ProgramAt(b, *peer)})
	}
	fmt.Printf("\n| Program | Records/s | From the source | From the target | A consumer | Written | Proven |\n|---|---:|---:|---:|---:|---:|---:|\n")
	for _, p := range programs {
		name, program := p[0], p[1]
		f.setRoundTrips(0, 0)
		dir := f.adopt(b, program, "state-"+name)
		user := lab.Site{T: b, Program: program}
		for range 11 { // it fills the window of each partition
			f.write(b, 100_000, false)
		}
		user.Run(0, "-f", dir, "watch")
		f.setRoundTrips(far, 0)
		for _, rate := range []int{0, 100, 25_000} {
			consume, stop := f.consumer(b), f.load(b, rate, rate > 100)
			w := watch(b, program, dir)
			w.skip(2) // the first round has little to read, so its turns end earlier than those of the others
			f.received()
			size := f.target.size(b, "state-"+name)
			w.skip(*rounds)
			source, target := f.received()
			written, proven := f.target.size(b, "state-"+name)-size, w.proven(b)
			w.stop()
			n, records := float64(*rounds), stop()*every.Seconds()
			fmt.Printf("| %s | %d | %.2f MB | %.2f MB | %.2f MB | %.1f KB | %d of %d |\n", name, rate, source/n, target/n, consume()*records, float64(written)/n/1000, proven, len(f.topics))
			user.Run(0, "-f", dir, "watch")
		}
	}
}

func (f *fleet) measureScale(b *testing.B) {
	f.setRoundTrips(0, 0)
	f.grow(b)
	dir := f.adopt(b, f.site.Program, "state-scale")
	f.setRoundTrips(far, 0)
	stop := f.load(b, 100_000, true)
	w := watch(b, f.site.Program, dir)
	w.skip(1)
	began, used := time.Now(), processorTime(b, w.pid)
	w.skip(*rounds)
	cores := float64(processorTime(b, w.pid)-used) / float64(time.Since(began))
	var oldest float64
	reported := w.values(b, "round_timestamp_seconds")[0]
	for _, at := range w.values(b, "verified_timestamp_seconds") {
		oldest = max(oldest, reported-at)
	}
	fmt.Printf("\n%d of %d connectors are proven, up to at most %.0f s before the last round's report, with %.2f cores\n", w.proven(b), len(f.topics), oldest, cores)

	time.Sleep(*every / 4) // the worst moment is just after a turn
	f.losesOne.Store(true)
	began = time.Now()
	for len(w.values(b, `(?:proof_partitions\{\S*"failed"|failure\{\S*"proof")`)) == 0 {
		if time.Sleep(time.Second); time.Since(began) > 5**every {
			b.Fatal("the lost record is not in the metrics after five rounds")
		}
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", w.pid))
	must(b, err)
	fmt.Printf("a lost record is in the metrics after %.1f rounds, and the peak memory is %d MiB\n", float64(time.Since(began))/float64(*every), number(b, find(b, `VmHWM:\s+(\d+)`, string(status)))>>10)
	w.stop()

	const limit = 20
	w = watch(b, f.site.Program, dir, "--bytes-per-second", strconv.Itoa(limit*mega))
	w.skip(1)
	f.received()
	w.skip(1)
	source, target := f.received()
	fmt.Printf("with a limit of %d MB/s, it reads %.1f MB/s; the load was %.0f records a second\n", limit, (source+target)/every.Seconds(), stop())
}
