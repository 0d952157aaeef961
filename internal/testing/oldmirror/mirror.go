//go:build e2e

package oldmirror

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

const (
	// Connector is the name of the MirrorSourceConnector.
	Connector = "mirror"
	// Pattern matches the whole names of the topics on both clusters.
	Pattern = `^(source\.)?app\..*`

	checkpointConnector = "checkpoints"
	alias               = "source"
	historySteps        = 12
)

// Options say how large the mirror is.
type Options struct {
	// Topics is the number of topics. Thirty have every kind with every retention. A topic has one to three partitions.
	Topics int
	// Records is about the number of records that are written before retention and the cleaner start.
	Records int
	// Front is as in [lab.Options].
	Front func(name, address string) (string, error)
}

// Mirror is a healthy mirror of a whole cluster. It runs until the end of the test.
type Mirror struct {
	*lab.Lab

	topics         []topic
	source, target side
	transactions   *kgo.Client
	connect        *connectrest.Client

	mu       sync.Mutex // is held while records are written
	numbered int64      // the next record of each partition has this number
	// copies counts the records that each partition of the target must have received.
	copies map[partition]int64
}

// A side is one of the clusters.
type side struct {
	*kgo.Client
	admin   *kadm.Client
	address string
	prefix  string // of the topics' names
	number  int    // 0 for the source, and 1 for the target
}

type partition struct {
	topic  string // on the source
	number int32
}

// Start returns when retention and the cleaner have worked on both clusters.
func Start(t testing.TB, o Options) *Mirror {
	t.Helper()
	began := time.Now()
	m := &Mirror{copies: map[partition]int64{}}
	for i := range o.Topics {
		m.topics = append(m.topics, topic{kinds[i%len(kinds)], i / len(kinds)})
	}
	m.Lab = lab.Start(t, lab.Options{Source: brokerSettings(2 * time.Second), Target: brokerSettings(3 * time.Second), Front: o.Front})
	m.source = newSide(t, m.Source.Bootstrap, "", 0)
	m.target = newSide(t, m.Target.Bootstrap, alias+".", 1)
	m.transactions = newClient(t, m.Source.Bootstrap, kgo.TransactionalID("app"))
	var err error
	m.connect, err = connectrest.New(m.Worker.RESTURL)
	must(t, err)
	t.Cleanup(m.connect.CloseIdleConnections)

	for _, s := range m.sides() {
		must(t, s.create(t.Context(), m.topics))
	}
	m.createConnector(t, Connector, "MirrorSourceConnector", connectrest.Config{
		"source.consumer.isolation.level": "read_committed",
		"sync.topic.configs.enabled":      "false", // or the segment borders would be equal
		"sync.topic.acls.enabled":         "false",
		"replication.factor":              "1",

		"offset-syncs.topic.replication.factor": "1",
	})
	m.createConnector(t, checkpointConnector, "MirrorCheckpointConnector", connectrest.Config{
		"groups":                               "synced-.*",
		"refresh.groups.interval.seconds":      "5",
		"emit.checkpoints.interval.seconds":    "3",
		"sync.group.offsets.enabled":           "true",
		"sync.group.offsets.interval.seconds":  "3",
		"checkpoints.topic.replication.factor": "1",
	})
	m.writeHistory(t, o.Records)
	m.keepWriting(t)
	m.age(t)
	t.Logf("Kafka %s: the mirror of %d topics was ready after %s", m.Version, o.Topics, time.Since(began).Round(time.Second))
	return m
}

func brokerSettings(retentionCheck time.Duration) lab.Properties {
	return lab.Properties{
		"log.initial.task.delay.ms":       "1000",
		"log.retention.check.interval.ms": milliseconds(retentionCheck),
		"log.cleaner.backoff.ms":          milliseconds(retentionCheck),
		"log.segment.delete.delay.ms":     "5000",
		"log.index.size.max.bytes":        "65536",
	}
}

func newClient(t testing.TB, address string, more ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(more, kgo.SeedBrokers(address), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.UnknownTopicRetries(-1), kgo.MetadataMinAge(100*time.Millisecond), kgo.MaxBufferedRecords(1<<20))...)
	must(t, err)
	t.Cleanup(client.Close)
	return client
}

func newSide(t testing.TB, address, prefix string, number int) side {
	t.Helper()
	client := newClient(t, address)
	return side{Client: client, admin: kadm.NewClient(client), address: address, prefix: prefix, number: number}
}

func (m *Mirror) sides() []side { return []side{m.source, m.target} }

func (s side) create(ctx context.Context, topics []topic) error {
	return inParallel(topics, func(t topic) error {
		settings := map[string]*string{}
		for name, value := range t.initialSettings(s.number) {
			settings[name] = &value
		}
		_, err := s.admin.CreateTopic(ctx, t.partitions(), 1, settings, s.prefix+t.name())
		return err
	})
}

func (s side) alter(ctx context.Context, topics []topic, settings func(topic) map[string]string) error {
	return inParallel(topics, func(t topic) error {
		var changes []kadm.AlterConfig
		for name, value := range settings(t) {
			changes = append(changes, kadm.AlterConfig{Name: name, Value: &value})
		}
		if len(changes) == 0 {
			return nil
		}
		responses, err := s.admin.AlterTopicConfigs(ctx, changes, s.prefix+t.name())
		for _, r := range responses {
			err = errors.Join(err, r.Err)
		}
		return err
	})
}

func inParallel(topics []topic, do func(topic) error) error {
	errs := make([]error, len(topics))
	var wg sync.WaitGroup
	for i, t := range topics {
		wg.Go(func() {
			if err := do(t); err != nil {
				errs[i] = fmt.Errorf("%s: %w", t.name(), err)
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

func (m *Mirror) createConnector(t testing.TB, name, class string, more connectrest.Config) {
	t.Helper()
	config := connectrest.Config{
		"connector.class":                  "org.apache.kafka.connect.mirror." + class,
		"source.cluster.alias":             alias,
		"source.cluster.bootstrap.servers": m.source.address,
		"target.cluster.bootstrap.servers": m.target.address,
		"header.converter":                 "org.apache.kafka.connect.converters.ByteArrayConverter",
	}
	maps.Copy(config, more)
	_, err := m.connect.Create(t.Context(), connectrest.CreateRequest{Name: name, Config: config})
	must(t, err)
}

// writeHistory writes records with past timestamps. The connector copies each step before the next one.
func (m *Mirror) writeHistory(t testing.TB, records int) {
	t.Helper()
	topics := m.where(func(t topic) bool { return t.kind != empty })
	each := max(records/historySteps/len(partitionsOf(topics)), 1)
	now := time.Now()
	for step := range historySteps {
		must(t, m.write(t.Context(), topics, each, func(t topic, i int) time.Time {
			remaining := historySteps*each - (step*each + i)
			return now.Add(-t.age() / time.Duration(historySteps*each) * time.Duration(remaining))
		}))
		m.awaitCopies(t)
	}
}

// keepWriting writes to the live topics until the test ends.
func (m *Mirror) keepWriting(t testing.TB) {
	ctx, topics := t.Context(), m.where(topic.isLive)
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	wg.Go(func() {
		for ctxtime.Sleep(ctx, 500*time.Millisecond) == nil {
			m.mu.Lock()
			err := m.write(ctx, topics, 1, func(topic, int) time.Time { return time.Now() })
			m.mu.Unlock()
			if err != nil && ctx.Err() == nil {
				t.Errorf("writing to the live topics: %v", err)
				return
			}
		}
	})
}

// write adds n records to each partition. A transactional topic sometimes gets an aborted record after them.
func (m *Mirror) write(ctx context.Context, topics []topic, n int, at func(t topic, i int) time.Time) error {
	var plain, committed, aborted []*kgo.Record
	for _, t := range topics {
		into := &plain
		if t.kind == transactional {
			into = &committed
		}
		for p := range t.partitions() {
			for i := range n {
				*into = append(*into, t.record(p, m.numbered+int64(i), at(t, i)))
			}
			m.copies[partition{t.name(), p}] += int64(n)
			if aborts := m.numbered/int64(n)%4 == 1; aborts && t.kind == transactional {
				aborted = append(aborted, t.record(p, -m.numbered, at(t, n-1)))
			}
		}
	}
	m.numbered += int64(n)
	return errors.Join(m.source.ProduceSync(ctx, plain...).FirstErr(), m.transact(ctx, committed, kgo.TryCommit), m.transact(ctx, aborted, kgo.TryAbort))
}

func (m *Mirror) transact(ctx context.Context, records []*kgo.Record, end kgo.TransactionEndTry) error {
	if len(records) == 0 {
		return nil
	}
	if err := m.transactions.BeginTransaction(); err != nil {
		return err
	}
	if err := m.transactions.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	return m.transactions.EndTransaction(ctx, end)
}

// awaitCopies waits until the target has all that was written. No records may be written meanwhile.
func (m *Mirror) awaitCopies(t testing.TB) {
	t.Helper()
	harness.Eventually(t, func() error {
		ends, err := m.target.admin.ListEndOffsets(t.Context(), m.target.names(m.topics)...)
		if err != nil {
			return err
		}
		for p, want := range m.copies {
			if end, _ := ends.Lookup(m.target.prefix+p.topic, p.number); end.Offset < want {
				return fmt.Errorf("the target has %d records of %s-%d, want %d", end.Offset, p.topic, p.number, want)
			}
		}
		return nil
	})
}

// age lets retention work before the cleaner, which would otherwise merge old segments with recent ones.
func (m *Mirror) age(t testing.TB) {
	t.Helper()
	for _, s := range m.sides() {
		must(t, s.alter(t.Context(), m.topics, topic.retentionSettings))
	}
	for _, s := range m.sides() {
		harness.Eventually(t, func() error { return s.trimmed(t.Context(), m.where(topic.expires)) })
		must(t, s.alter(t.Context(), m.topics, topic.cleanerSettings))
	}
	for _, s := range m.sides() {
		harness.Eventually(t, func() error {
			return s.cleaned(t.Context(), m.where(func(t topic) bool { return t.kind == compacted }))
		})
	}
}

// trimmed returns an error if a partition still starts at offset 0.
func (s side) trimmed(ctx context.Context, topics []topic) error {
	starts, err := s.admin.ListStartOffsets(ctx, s.names(topics)...)
	starts.Each(func(o kadm.ListedOffset) {
		if o.Offset <= 0 {
			err = fmt.Errorf("retention has not trimmed %s-%d", o.Topic, o.Partition)
		}
	})
	return err
}

// cleaned returns an error if a partition still has its first record.
func (s side) cleaned(ctx context.Context, topics []topic) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	consumer, err := kgo.NewClient(kgo.SeedBrokers(s.address), kgo.ConsumeTopics(s.names(topics)...))
	if err != nil {
		return err
	}
	defer consumer.Close()
	seen := map[partition]bool{}
	for len(seen) < len(partitionsOf(topics)) {
		fetches := consumer.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		for _, r := range fetches.Records() {
			if r.Offset == 0 {
				return fmt.Errorf("the cleaner has not compacted %s-%d", r.Topic, r.Partition)
			}
			seen[partition{r.Topic, r.Partition}] = true
		}
	}
	return nil
}

func (m *Mirror) where(holds func(topic) bool) []topic {
	return slices.DeleteFunc(slices.Clone(m.topics), func(t topic) bool { return !holds(t) })
}

func (s side) names(topics []topic) (names []string) {
	for _, t := range topics {
		names = append(names, s.prefix+t.name())
	}
	return names
}

func partitionsOf(topics []topic) (all []partition) {
	for _, t := range topics {
		for p := range t.partitions() {
			all = append(all, partition{t.name(), p})
		}
	}
	return all
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
