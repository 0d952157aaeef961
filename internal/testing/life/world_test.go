package life

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file holds the servers and the files of a life.

const (
	connector  = "copy"
	partitions = 2
	codecKey   = "producer.override.compression.type"

	running, stopped, absent = "running", "stopped", "absent"
)

// allTopics are the topics of the source. The first one is copied in every life, and is never gone for good.
var allTopics = []string{"orders", "payments", "refunds"}

// A commit is what the files say.
type commit struct {
	topics              []string
	tasks, codec, state string
}

// A life is one connector, with its servers, its files and what has happened to it.
type life struct {
	t      *testing.T
	ctx    context.Context //nolint:containedctx // it ends with the life
	random *rand.Rand
	began  time.Time
	story  []string

	network        *network
	source, target *kfake.Cluster
	servers
	worker   *connecttest.Worker
	connect  *connectrest.Client
	flink    *flinktest.Cluster // nil for a new copy
	producer *kgo.Client
	oracle   *oracle
	written  int
	added    map[string]int32 // counts the partitions that were added to each topic

	dir     string
	commits []commit // the last one is in the files

	window       time.Duration // of the rollback; the seed draws it by default
	windowEnd    time.Time     // zero for a new copy
	rollingBack  bool
	returned     bool // to Flink
	workerIsDown bool
	poison       []*connecttest.Injected // records on which a task fails
	waivedLosses []waivedLoss
	brake        brake
	shared       map[string]bool // the topics whose target may have another producer
	hidden       *hiddenTopic    // nil if the program may describe every topic
	table        *table          // nil if the connector copies no compacted topic

	start          string // of a new copy
	readsCommitted bool
	isOpaque       bool // only Java can evaluate which topics the connector selects
	isAdopted      bool // the files describe an adoption
	usesPattern    bool // the connector selects its topics with a pattern
	maxDuplicates  int64
	endsAtStart    map[string]int64 // by side and partition
	// mayLackState says that the state topic is denied, or was lost. beforeFirstCopy then has the records that
	// preceded the first copy on the target, which need none if the start of the copy is not known.
	mayLackState    bool
	beforeFirstCopy map[*record]bool
	// Only after an adoption may a status leave out the earlier records of a topic. verifiedSince has the times that the last status has given for that.
	verifiedSince map[string]time.Time
	// reported has the missing records of each partition from when a comparison last reported its loss.
	// uncompared has the missing records that a status has counted instead.
	reported   map[partition][]*record
	uncompared map[*record]bool

	cutoverUntil migration.Stage // by default, the cutover includes its proof
	// everCopied has the topics that the connector has ever selected, unless that was only by hand while it did not run.
	everCopied map[string]bool
	// approved has the topics whose present logs were copied when a cutover or an update ended. The program
	// cannot know the earlier log of any other topic, such as one that was added by hand.
	approved map[string]bool
	// unreported has the recreated topics for which no repair was approved. unrepaired also has those whose repair may not have finished.
	unreported, unrepaired map[string]bool
	// formerEnds has the highest end offset that each source partition had before an election.
	formerEnds map[partition]int64
}

func (l *life) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// note adds a line to the story that a failure prints.
func (l *life) note(format string, args ...any) {
	text := strings.ReplaceAll(fmt.Sprintf(format, args...), "\n", "\n            ")
	l.story = append(l.story, fmt.Sprintf("%7.1fs %s", time.Since(l.began).Seconds(), text))
}

func (l *life) oneIn(n int) bool { return l.random.IntN(n) == 0 }

func pick[T any](l *life, from ...T) T { return from[l.random.IntN(len(from))] }

// startServers starts both clusters and the worker.
func (l *life) startServers() {
	l.source = l.startKafka("source")
	l.target = l.startKafka("target")
	l.producer = l.client(l.source, kgo.MaxVersions(kversion.V2_7_0()), // without topic ids, it writes to a recreated topic too
		kgo.DisableIdempotentWrite(), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()))
	l.oracle = &oracle{source: l.client(l.source), target: l.client(l.target), histories: map[partition]*history{}}

	flushInterval := cmp.Or(l.flushInterval, pick(l, time.Second, 10*time.Second, time.Minute))
	var err error
	l.worker, err = connecttest.NewWorker(l.ctx, l.target.ListenAddrs(),
		connecttest.WithListen(l.network.listenAs("connect")), connecttest.WithKafkaOptions(kgo.Dialer(dialAsCopier), kgo.WithHooks(&l.brake)),
		connecttest.WithOffsetFlushInterval(flushInterval), connecttest.WithTopicRefreshInterval(5*time.Second))
	l.must(err)
	l.t.Cleanup(l.worker.Close)
	l.connect, err = connectrest.New(l.worker.URL, connectrest.WithHTTPClient(&http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}))
	l.must(err)
	for _, topic := range allTopics {
		l.must(l.source.CreateTopic(topic, partitions, nil))
		l.write(topic, 5)
	}
}

func (l *life) startKafka(name string) *kfake.Cluster {
	c, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(name), kfake.ListenFn(l.network.listenAs(name)), fakekafka.Offering(l.oldBrokers))
	l.must(err)
	fakekafka.WithoutAuthorizer(c)
	l.t.Cleanup(c.Close)
	return c
}

func (l *life) client(c *kfake.Cluster, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.ListenAddrs()...), kgo.Dialer(dial))...)
	l.must(err)
	l.t.Cleanup(client.Close)
	return client
}

// partitionsOf returns the partitions that the topics have from the start.
func partitionsOf(topics ...string) (all []partition) {
	for _, topic := range topics {
		for index := range int32(partitions) {
			all = append(all, partition{topic, index})
		}
	}
	return all
}

// width returns the number of a topic's partitions.
func (l *life) width(topic string) int32 { return partitions + l.added[topic] }

// allPartitions is like partitionsOf, and includes the added partitions.
func (l *life) allPartitions(topics ...string) (all []partition) {
	for _, topic := range topics {
		for index := range l.width(topic) {
			all = append(all, partition{topic, index})
		}
	}
	return all
}

// produce writes n records to each partition of a source topic.
func (l *life) produce(topic string, n int) error {
	var records []*kgo.Record
	for _, p := range l.allPartitions(topic) {
		for range n {
			l.written++
			records = append(records, &kgo.Record{Topic: topic, Partition: p.index, Value: fmt.Append(nil, "record ", l.written)})
		}
	}
	return l.producer.ProduceSync(l.ctx, records...).FirstErr()
}

// write is like produce, and shows the records to the oracle.
func (l *life) write(topic string, n int) {
	l.must(l.produce(topic, n))
	l.observe(topic)
}

func (l *life) observe(topics ...string) {
	time.Sleep(time.Millisecond) // so that an earlier verdict has an earlier time
	for _, p := range l.allPartitions(topics...) {
		l.must(l.oracle.observe(l.ctx, p))
	}
}

// sourceTopics returns those of the topics that the source has.
func (l *life) sourceTopics(topics []string) []string {
	return slices.DeleteFunc(slices.Clone(topics), func(topic string) bool { return l.source.TopicInfo(topic) == nil })
}

// pass lets a moment pass, in which most topics receive records.
func (l *life) pass() {
	for _, topic := range l.sourceTopics(allTopics) {
		if n := l.random.IntN(4); n > 0 {
			l.write(topic, n)
		}
	}
	time.Sleep(time.Second)
	live := l.live()
	for _, topic := range live.topics {
		l.everCopied[topic] = l.everCopied[topic] || live.isRunning || slices.Contains(l.files().topics, topic)
	}
}

// A liveConnector is what the worker says about the connector. It is zero if the worker is down.
type liveConnector struct {
	config connectrest.Config // nil if there is no connector
	topics []string
	// isRunning says that it was told to copy, and allTasksRun that it does.
	isRunning, allTasksRun bool
}

func (l *life) live() liveConnector {
	if l.workerIsDown {
		return liveConnector{}
	}
	config, err := l.connect.Config(l.ctx, connector)
	if errors.Is(err, connectrest.ErrNotFound) {
		return liveConnector{}
	}
	l.must(err)
	c := liveConnector{config: config}
	for _, topic := range allTopics {
		if strings.Contains(config["topics"], topic) {
			c.topics = append(c.topics, topic)
		}
	}
	status, err := l.connect.Status(l.ctx, connector)
	if errors.Is(err, connectrest.ErrNoStatus) {
		return c
	}
	l.must(err)
	c.isRunning = status.Connector.State == connectrest.StateRunning
	c.allTasksRun = c.isRunning && len(status.Tasks) > 0
	for _, task := range status.Tasks {
		c.allTasksRun = c.allTasksRun && task.State == connectrest.StateRunning
	}
	return c
}

func (l *life) jobRuns() bool { return l.flink != nil && l.flink.Running() }

func (l *life) path() string     { return filepath.Join(l.dir, "migration.yaml") }
func (l *life) stateDir() string { return filepath.Join(l.dir, "state") }
func (l *life) files() commit    { return l.commits[len(l.commits)-1] }

// edit replaces what a pattern matches in the migration file.
func (l *life) edit(pattern, replacement string) {
	text, err := os.ReadFile(l.path())
	l.must(err)
	matcher := regexp.MustCompile(pattern)
	if !matcher.Match(text) {
		l.t.Fatalf("the migration file lacks %s:\n%s", pattern, text)
	}
	l.must(os.WriteFile(l.path(), matcher.ReplaceAll(text, []byte(replacement)), 0o600))
}

func (l *life) commit(c commit) {
	l.note("commit %v", c)
	l.commits = append(l.commits, c)
	l.writeFiles()
}

// writeFiles writes the last commit, and adds the compacted topic if there is one.
func (l *life) writeFiles() {
	c := l.files()
	if l.table != nil {
		c.topics = append(slices.Clone(c.topics), l.table.topic)
	}
	l.edit(`\nconnector:.*\n(  state: \w+\n)?`, "\nconnector:\n  state: "+c.state+"\n")
	path := filepath.Join(l.dir, "connector.json")
	text, err := os.ReadFile(path)
	l.must(err)
	var config map[string]string
	l.must(json.Unmarshal(text, &config))
	config["topics"] = strings.Join(c.topics, ",")
	if l.isOpaque || l.usesPattern {
		config["topics"] = "(" + strings.Join(c.topics, "|") + ").*"
	}
	if l.isOpaque {
		config["replication.policy.separator"] = "${env:SEPARATOR}"
	}
	config["tasks.max"] = c.tasks
	config[codecKey] = c.codec
	text, err = json.Marshal(config)
	l.must(err)
	l.must(os.WriteFile(path, text, 0o600))
}

// run runs a command as a process of its own, which reads the files again.
func (l *life) run(p *process, command func(context.Context, *workspace.Workspace) error) error {
	ctx, cancel := context.WithCancel(l.ctx)
	defer cancel()
	if atKill := p.onKill; atKill != nil {
		p.onKill = func() {
			atKill()
			cancel()
		}
	}
	l.network.program.Store(p)
	defer p.exit()
	w, err := workspace.Open(l.path(), programOptions())
	l.must(err)
	defer w.Close()
	return command(ctx, w)
}

func programOptions() workspace.Options {
	kafka := []kgo.Opt{kgo.Dialer(dialAsProgram)}
	return workspace.Options{SourceKafka: kafka, TargetKafka: kafka, Steps: []migration.Option{migration.WithStartTimeout(15 * time.Second)}}
}

// begin writes the files, and starts the copy with a cutover or as a new one.
func (l *life) begin() {
	first := commit{topics: allTopics[:1+l.random.IntN(2)], tasks: pick(l, "1", "2"), codec: "none", state: running}
	setup := workspace.Setup{
		Source: workspace.Cluster{Bootstrap: l.source.ListenAddrs()}, Target: workspace.Cluster{Bootstrap: l.target.ListenAddrs()},
		Connect: []string{l.worker.URL}, Connector: connector, FlushTimeout: time.Second,
	}
	if l.oneIn(3) {
		setup.Start = pick(l, "earliest", "latest")
		setup.Topics = first.topics
		l.readsCommitted = true
		l.isOpaque = l.oneIn(4)
	} else {
		l.startJob(first.topics)
		setup.Flink = l.flink.URL
		if l.readsCommitted = l.oneIn(2); l.readsCommitted {
			setup.Isolation = offsetmap.ReadCommitted
		}
		setup.Job = l.flink.JobID()
		l.maxDuplicates = pick[int64](l, 5, 10000)
		setup.Attest = &workspace.Attestation{By: "li", AutoRestartOff: true, MaxDuplicates: l.maxDuplicates}
	}
	p := &process{}
	l.network.program.Store(p)
	_, err := workspace.Init(l.ctx, l.path(), setup, programOptions())
	p.exit()
	l.must(err)
	l.commit(first)
	if l.flink != nil {
		l.cutOver()
		return
	}
	if l.isOpaque {
		l.adopt()
		return
	}
	l.start = setup.Start
	l.note("a new copy from %s", setup.Start)
	for _, p := range partitionsOf(first.topics...) {
		l.oracle.giveUp(p, func(*record) bool { return setup.Start == "latest" })
	}
	l.must(l.update(migration.UpdateOptions{}, &process{}))
}

// adopt starts the connector by hand, and lets an update adopt it.
func (l *life) adopt() {
	l.note("a connector whose policy depends on a config provider is adopted")
	l.describeAdoption()
	text, err := os.ReadFile(filepath.Join(l.dir, "connector.json"))
	l.must(err)
	request := connectrest.CreateRequest{Name: connector}
	l.must(json.Unmarshal(text, &request.Config))
	_, err = l.connect.Create(l.ctx, request)
	l.must(err)
	time.Sleep(3 * time.Second)
	l.must(l.update(migration.UpdateOptions{}, &process{}))
}

// describeAdoption removes the start of a new copy from the files.
func (l *life) describeAdoption() {
	l.edit(`\n  start: .*`, "")
	l.start = ""
	l.isAdopted = true
}

// noteEndsAtStart notes the end offsets of both clusters just after the copy has started.
func (l *life) noteEndsAtStart() {
	l.endsAtStart = map[string]int64{}
	for side, cluster := range map[string]*kfake.Cluster{"source": l.source, "target": l.target} {
		for _, p := range partitionsOf(allTopics...) {
			if info := cluster.PartitionInfo(p.topic, p.index); info != nil {
				l.endsAtStart[side+p.String()] = info.HighWatermark
			}
		}
	}
}

func (l *life) startJob(topics []string) {
	for _, topic := range topics {
		l.must(l.target.CreateTopic(topic, partitions, nil))
	}
	var err error
	l.flink, err = flinktest.NewCluster(l.ctx, flinktest.Config{
		Source: l.source.ListenAddrs(), Target: l.target.ListenAddrs(), Topics: topics, SavepointDir: "file://" + l.t.TempDir(),
		KafkaOptions: []kgo.Opt{kgo.Dialer(dialAsCopier)}, Listen: l.network.listenAs("flink"),
	})
	l.must(err)
	l.t.Cleanup(l.flink.Close)
	l.must(l.flink.CatchUp(l.ctx))
}

// cutOver replaces the job while its topics receive records.
func (l *life) cutOver() {
	window := cmp.Or(l.window, pick(l, 20*time.Second, 90*time.Second, time.Hour, time.Hour))
	l.note("a cutover with a rollback window of %s", window)
	l.edit(`\nattest:.*\n`, fmt.Sprintf("\nwindow: 1s\nattest:\n  rollbackWindow: {value: %s}\n", window))

	approve := func(_ context.Context, d *migration.Draft) (migration.Approval, error) {
		return migration.Approval{Digest: d.Digest, By: "li"}, nil
	}
	l.underLoad(l.files().topics, func() {
		l.must(l.run(&process{}, func(ctx context.Context, w *workspace.Workspace) error {
			_, err := w.Cutover(ctx, workspace.CutoverOptions{ConfirmDraft: approve, Until: l.cutoverUntil})
			return err
		}))
	})
	l.noteApproved()
	l.windowEnd = time.Now().Add(window)
}

// underLoad calls do while each partition of the topics receives two records a second.
func (l *life) underLoad(topics []string, do func()) {
	defer l.observe(topics...)
	var load sync.WaitGroup
	defer load.Wait()
	done := make(chan struct{})
	defer close(done)
	load.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(500 * time.Millisecond):
			}
			for _, topic := range topics {
				if err := l.produce(topic, 1); err != nil {
					l.t.Error(err)
				}
			}
		}
	})
	do()
}
