//go:build slow

package generated

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
)

// patience limits every wait.
const patience = 2 * time.Minute

// jobAge is how long a job that is not young has run.
const jobAge = 10 * time.Minute

// A world is a running job, with its clusters and its load. It uses none of the product's code.
type world struct {
	job
	t                     *testing.T
	source, target, third cluster
	load                  *load
	flink                 *flinktest.Cluster
	worker                *connecttest.Worker
	// flinkURL and connectURL are those of the proxies, which the program uses.
	flinkURL, connectURL string
	historyEnd           time.Time // when the running job had started

	other   atomic.Pointer[flinktest.Cluster] // the second job
	emitted [3]atomic.Int64                   // by each source of the running job
	losing  atomic.Bool                       // the sink drops every record
	at      atomic.Int32                      // the latest moment whose events have begun

	happening sync.Mutex // held while events happen
	dangers   []string   // that have been injected
}

type cluster struct {
	brokers []string
	*kgo.Client
}

func (c cluster) admin() *kadm.Client { return kadm.NewClient(c.Client) }

// must ends the test if err is not nil. Only the test's own goroutine may call it.
func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (j job) producerOptions() []kgo.Opt {
	compression := kgo.NoCompression()
	if j.large {
		compression = kgo.GzipCompression()
	}
	return []kgo.Opt{
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
		kgo.ProducerBatchMaxBytes(8 << 20), kgo.ProducerBatchCompression(compression),
	}
}

func (w *world) newClient(brokers []string, opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(slices.Concat(w.producerOptions(), opts, []kgo.Opt{kgo.SeedBrokers(brokers...)})...)
	w.must(err)
	w.t.Cleanup(client.Close)
	return client
}

func (w *world) newCluster(id string) cluster {
	fake, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(id), fakekafka.Offering(w.oldBrokers))
	w.must(err)
	w.t.Cleanup(fake.Close)
	fakekafka.WithoutAuthorizer(fake)
	return cluster{fake.ListenAddrs(), w.newClient(fake.ListenAddrs())}
}

func (c cluster) create(ctx context.Context, topic string, partitions int) error {
	_, err := c.admin().CreateTopic(ctx, int32(partitions), 1, nil, topic)
	return err
}

// run starts the clusters, and plays the job's history up to the present.
func (j job) run(t *testing.T) *world {
	w := &world{job: j, t: t}
	w.source = w.newCluster("source")
	w.target = w.newCluster("target")
	if slices.ContainsFunc(j.further, func(s sink) bool { return s.onThirdCluster }) {
		w.third = w.newCluster("third")
	}
	w.load = &load{
		dice: dice{rand.New(rand.NewPCG(j.seed, 1))}, aborts: j.aborts, records: map[string]*record{},
		plain:        w.source.Client,
		transactions: w.newClient(w.source.brokers, kgo.TransactionalID("short")),
		long:         w.newClient(w.source.brokers, kgo.TransactionalID("long"), kgo.TransactionTimeout(patience)),
	}
	for _, one := range j.topics() {
		w.must(w.target.create(t.Context(), one.to, len(one.partitions)))
		w.add(one)
	}
	for i := range j.further {
		cluster, topic := w.destination(i)
		w.must(cluster.create(t.Context(), topic, 1))
	}
	var err error
	w.worker, err = connecttest.NewWorker(t.Context(), w.target.brokers, connecttest.WithTopicRefreshInterval(200*time.Millisecond))
	w.must(err)
	t.Cleanup(w.worker.Close)
	t.Cleanup(func() {
		if other := w.other.Load(); other != nil {
			other.Close()
		}
	})

	w.startJob()
	w.historyEnd = time.Now()
	w.must(w.startSecondJob(j.second))
	age := jobAge / 2
	if j.young {
		age = 0
	}
	w.must(w.load.write(t.Context(), batch{rounds: 12, age: age}))
	w.must(w.load.write(t.Context(), batch{rounds: 4, large: j.large}))
	w.must(w.catchUp())
	w.startProxies()
	w.startLoad()
	return w
}

// add creates a source topic, which the load then writes to.
func (w *world) add(one topic) {
	w.must(w.source.create(w.t.Context(), one.from, len(one.partitions)))
	w.load.change(func() { w.load.topics = append(w.load.topics, one) })
}

// destination returns where a further sink writes.
func (w *world) destination(further int) (_ cluster, topic string) {
	topic = fmt.Sprint("archive-", further)
	if w.further[further].onThirdCluster {
		return w.third, topic
	}
	return w.target, topic
}

// startJob writes the old records, and starts the job as its field start says.
func (w *world) startJob() {
	ctx := w.t.Context()
	submit := func() {
		cfg := w.flinkConfig()
		cfg.SavepointDir = "file://" + w.t.TempDir()
		cfg.Application = w.application
		cfg.StartAtLatest = w.startsAtLatest()
		cfg.Change = w.emit
		var err error
		w.flink, err = flinktest.NewCluster(ctx, cfg)
		w.must(err)
		w.t.Cleanup(w.flink.Close)
	}
	w.load.traffic = w.old
	old := batch{rounds: 8, age: 6 * jobAge, toQuiet: true, skipped: w.start == atLatest, replayed: w.start == replaying}
	if w.start == atEarliest || w.start == atLatest {
		w.must(w.load.write(ctx, old))
		submit()
		w.load.traffic = w.recent
		return
	}

	submit()
	w.must(w.load.write(ctx, old))
	w.must(w.flink.CatchUp(ctx))
	savepoint, err := w.flink.Savepoint(w.t.TempDir())
	w.must(err)
	w.flink.Cancel()
	for i := range w.emitted {
		w.emitted[i].Store(0)
	}
	w.must(w.load.write(ctx, batch{rounds: 3, age: 2 * jobAge, toQuiet: w.start == skipping, skipped: w.start == skipping}))
	if w.start == restored {
		w.must(w.flink.Restore(ctx, savepoint))
	} else {
		w.must(w.flink.Submit(ctx, nil))
	}
	w.load.traffic = w.recent
}

// flinkConfig returns what the job and the second job have in common.
func (w *world) flinkConfig() flinktest.Config {
	cfg := flinktest.Config{
		Source: w.source.brokers, Target: w.target.brokers, Topics: names(w.sources[0]), Union: w.union,
		Version: w.version, LegacySource: w.legacy, ReadCommitted: w.readCommitted, SinkOptions: w.producerOptions(),
	}
	for _, topics := range w.sources[1:] {
		cfg.MoreSources = append(cfg.MoreSources, names(topics))
	}
	if w.follows {
		cfg.Pattern = regexp.MustCompile("^" + pattern + "$")
	}
	return cfg
}

// emit writes a record of the job to its further sinks, and makes it the copy for the target.
func (w *world) emit(r *kgo.Record) bool {
	source := sourceOf(r.Topic)
	w.emitted[source].Add(1)
	for i, s := range w.further {
		if slices.Contains(s.sources, source) {
			cluster, topic := w.destination(i)
			cluster.Produce(w.t.Context(), &kgo.Record{Topic: topic, Key: r.Key, Value: r.Value, Timestamp: r.Timestamp}, nil)
		}
	}
	w.makeCopy(r)
	return !w.losing.Load()
}

func (j job) makeCopy(r *kgo.Record) {
	r.Topic = j.targetOf(r.Topic)
	if j.dropsHeaders {
		r.Headers = nil
	}
	if j.dropsKeys {
		r.Key = nil
	}
}

func (j job) targetOf(source string) (target string) {
	for _, t := range j.topics() {
		if t.from == source {
			target = t.to
		}
	}
	return cmp.Or(target, source)
}

// startSecondJob starts a job that reads the same topics from now on. It replaces an earlier second job.
func (w *world) startSecondJob(does secondJob) error {
	if does == none {
		return nil
	}
	cfg := w.flinkConfig()
	cfg.StartAtLatest = true
	cfg.Change = func(r *kgo.Record) bool {
		w.makeCopy(r)
		return does == copies
	}
	other, err := flinktest.NewCluster(w.t.Context(), cfg)
	if err != nil {
		return err
	}
	if earlier := w.other.Swap(other); earlier != nil {
		earlier.Close()
	}
	if does == copies {
		w.dangers = append(w.dangers, secondJobCopies)
	}
	return nil
}

// catchUp waits until the running jobs have read what they can.
func (w *world) catchUp() error {
	for _, flink := range []*flinktest.Cluster{w.flink, w.other.Load()} {
		if flink == nil || !flink.Running() {
			continue
		}
		if err := flink.CatchUp(w.t.Context()); err != nil && flink.Running() {
			return err
		}
	}
	return nil
}

// startLoad makes records arrive all the time, if the job's load is steady.
func (w *world) startLoad() {
	if !w.steady {
		return
	}
	var writing sync.WaitGroup
	w.t.Cleanup(writing.Wait)
	writing.Go(func() {
		ctx := w.t.Context()
		for tick := time.Tick(100 * time.Millisecond); ; {
			select {
			case <-ctx.Done():
				return
			case <-tick:
			}
			if err := w.load.write(ctx, batch{rounds: 1}); err != nil && ctx.Err() == nil {
				w.t.Errorf("the load: %v", err)
			}
		}
	})
}
