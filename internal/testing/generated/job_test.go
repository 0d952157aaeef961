//go:build slow

package generated

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
)

// patience limits every wait.
const patience = 2 * time.Minute

// pattern matches the topics of the first source.
const pattern = `s0\..*`

// A job is what is drawn from a seed: a Flink job, and what its owner does with it.
type job struct {
	sources [][]topic
	version string
	// follows means that the first source has a topic pattern, and told that init is given it.
	follows, told              bool
	legacy, application, large bool
	stop                       string // rest, command or manual
	// omits means that the owner leaves the last topic out of the migration by mistake.
	omits, rollsBack bool
}

type topic struct {
	from, to   string
	partitions int32
}

func draw(seed uint64) job {
	r := rand.New(rand.NewPCG(seed, 0))
	oneIn := func(n int) bool { return r.IntN(n) == 0 }
	j := job{
		version: []string{"1.13.6", "1.14.6", "1.15.4", "1.17.2", "1.18.1", "1.20.3", "2.2.1"}[r.IntN(7)],
		stop:    []string{"rest", "rest", "command", "manual"}[r.IntN(4)],
		follows: oneIn(3), application: oneIn(3), large: oneIn(4), rollsBack: oneIn(2),
	}
	j.told, j.legacy = j.follows && !oneIn(3), oneIn(3) && j.version < "2"
	for s := range 1 + r.IntN(3) {
		var topics []topic
		for i := range 1 + r.IntN(2) {
			one := topic{from: fmt.Sprintf("s%d.topic-%d", s, i), partitions: 1 + r.Int32N(3)}
			one.to = one.from
			if oneIn(3) && !j.follows {
				one.to += "_dr"
			}
			topics = append(topics, one)
		}
		j.sources = append(j.sources, topics)
	}
	j.omits = oneIn(5) && len(j.topics()) > 1 && !j.told
	return j
}

func (j job) topics() []topic { return slices.Concat(j.sources...) }

func names(topics []topic) (from []string) {
	for _, t := range topics {
		from = append(from, t.from)
	}
	return from
}

// A world is a running job, with its clusters and its load. It uses none of the product's code.
type world struct {
	job
	t              *testing.T
	source, target *kgo.Client
	brokers        [2][]string
	flink          *flinktest.Cluster
	worker         *connecttest.Worker
	stopLoad       func()

	mu      sync.Mutex
	loaded  []topic
	written map[topic]int // records in each partition
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func largeRecords() []kgo.Opt {
	return []kgo.Opt{kgo.ProducerBatchMaxBytes(8 << 20), kgo.ProducerBatchCompression(kgo.GzipCompression())}
}

func (j job) start(t *testing.T) *world {
	w := &world{job: j, t: t, written: map[topic]int{}}
	var sink []kgo.Opt
	if j.large {
		sink = largeRecords()
	}
	for i, client := range []**kgo.Client{&w.source, &w.target} {
		cluster, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.ClusterID([]string{"source", "target"}[i]))
		w.must(err)
		t.Cleanup(cluster.Close)
		fakekafka.WithoutAuthorizer(cluster)
		w.brokers[i] = cluster.ListenAddrs()
		*client, err = kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(w.brokers[i]...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0)}, sink...)...)
		w.must(err)
		t.Cleanup((*client).Close)
	}
	targets := map[string]string{}
	for _, one := range j.topics() {
		w.create(w.target, one.to, one.partitions)
		w.add(one)
		targets[one.from] = one.to
	}
	w.must(w.write(j.large))

	var err error
	w.worker, err = connecttest.NewWorker(t.Context(), w.brokers[1], connecttest.WithTopicRefreshInterval(100*time.Millisecond))
	w.must(err)
	t.Cleanup(w.worker.Close)
	cfg := flinktest.Config{
		Source: w.brokers[0], Target: w.brokers[1], Topics: names(j.sources[0]), SavepointDir: "file://" + t.TempDir(),
		Version: j.version, Application: j.application, LegacySource: j.legacy, SinkOptions: sink,
		Change: func(r *kgo.Record) bool {
			r.Topic = cmp.Or(targets[r.Topic], r.Topic)
			return true
		},
	}
	for _, topics := range j.sources[1:] {
		cfg.MoreSources = append(cfg.MoreSources, names(topics))
	}
	if j.follows {
		cfg.Pattern = regexp.MustCompile("^" + pattern + "$")
	}
	w.flink, err = flinktest.NewCluster(t.Context(), cfg)
	w.must(err)
	t.Cleanup(w.flink.Close)
	w.must(w.flink.CatchUp(t.Context()))
	w.startLoad()
	return w
}

func (w *world) create(cluster *kgo.Client, name string, partitions int32) {
	_, err := kadm.NewClient(cluster).CreateTopic(w.t.Context(), partitions, 1, nil, name)
	w.must(err)
}

// add creates a source topic, which the load then writes to.
func (w *world) add(one topic) {
	w.create(w.source, one.from, one.partitions)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.loaded = append(w.loaded, one)
}

func key(one topic, partition int32, n int) string {
	return fmt.Sprintf("%s %d %d", one.from, partition, n)
}

// write writes one record to each partition. If large is set, the first has 3 MB before compression.
func (w *world) write(large bool) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	var records []*kgo.Record
	for _, one := range w.loaded {
		for p := range one.partitions {
			text := []byte(key(one, p, w.written[one]))
			records = append(records, &kgo.Record{Topic: one.from, Partition: p, Key: text, Value: text})
		}
		w.written[one]++
	}
	if large {
		records[0].Value = append(bytes.Repeat([]byte("."), 3<<20), records[0].Value...)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(w.t.Context()), patience)
	defer cancel()
	return w.source.ProduceSync(ctx, records...).FirstErr()
}

func (w *world) startLoad() {
	running, stop := context.WithCancel(w.t.Context())
	var load sync.WaitGroup
	load.Go(func() {
		for ctxtime.Sleep(running, 100*time.Millisecond) == nil {
			if err := w.write(false); err != nil {
				w.t.Errorf("the load: %v", err)
			}
		}
	})
	w.stopLoad = func() { stop(); load.Wait() }
	w.t.Cleanup(w.stopLoad)
}

// checkCopying writes more records, and checks that the target gets every record of every topic
// in order. It returns the number of duplicates.
func (w *world) checkCopying() (duplicates int) {
	w.t.Helper()
	w.stopLoad()
	defer w.startLoad()
	w.must(errors.Join(w.write(w.large), w.write(false), w.flink.Err()))
	for _, one := range w.loaded {
		duplicates += w.read(one)
	}
	return duplicates
}

func (w *world) read(one topic) (duplicates int) {
	w.t.Helper()
	reader, err := kgo.NewClient(kgo.SeedBrokers(w.brokers[1]...), kgo.ConsumeTopics(one.to), kgo.MetadataMinAge(100*time.Millisecond))
	w.must(err)
	defer reader.Close()
	ctx, cancel := context.WithTimeout(w.t.Context(), *copyWithin)
	defer cancel()
	next, seen := map[int32]int{}, map[string]bool{}
	for want := w.written[one] * int(one.partitions); len(seen) < want; {
		fetches := reader.PollFetches(ctx)
		if ctx.Err() != nil {
			w.t.Fatalf("topic %s is not being copied: the target has %d of %d records", one.from, len(seen), want)
		}
		for r := range fetches.RecordsAll() {
			switch got := strings.TrimLeft(string(r.Value), "."); {
			case seen[got]:
				duplicates++
			case got != key(one, r.Partition, next[r.Partition]):
				w.t.Fatalf("the target has %q in place of %q", got, key(one, r.Partition, next[r.Partition]))
			default:
				seen[got] = true
				next[r.Partition]++
			}
		}
	}
	return duplicates
}
