package statetopic

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ErrDenied means that the brokers do not let this login create, read or write the topic.
var ErrDenied = errors.New("this login may not use it")

const (
	recordPrefix     = "connector/"
	progressPrefix   = "progress/"
	leasePrefix      = "lease/"
	discoveredPrefix = "discovered/"

	// requestTimeout limits one reading or one write.
	requestTimeout = 20 * time.Second
)

// A Store is a copy of the topic in memory. It keeps what the topic loses: see [Store.Restore]. It is safe for concurrent use.
type Store struct {
	topic  string
	client *kgo.Client

	reading chan struct{} // has an element during a reading, and guards the next three fields
	id      offsetmap.TopicID
	epochs  []int32 // of its leader
	next    int64

	mu      sync.Mutex
	exists  bool
	denied  error
	entries map[string]entry
	keys    map[string][]string // of the records, by connector
}

// An entry is the last value of a key.
type entry struct {
	value  []byte
	offset int64
	at     time.Time
	topic  offsetmap.TopicID
	// lost says that the topic no longer has the entry.
	lost bool
}

// Open returns an empty store for a topic of the cluster that the options connect to. It contacts no server.
func Open(topic string, options ...kgo.Opt) (*Store, error) {
	client, err := kafkaread.NewClient(slices.Concat(options, []kgo.Opt{
		kgo.DisableIdempotentWrite(), // older brokers need another ACL for it
		kgo.RequiredAcks(kgo.AllISRAcks()),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0),
		kgo.ProducerBatchMaxBytes(maxMessageBytes),
		kgo.MetadataMinAge(100 * time.Millisecond), // the first write follows the creation of the topic
		kgo.UnknownTopicRetries(-1),
	})...)
	if err != nil {
		return nil, fmt.Errorf("state topic %s: %w", topic, err)
	}
	return &Store{topic: topic, client: client, reading: make(chan struct{}, 1), entries: map[string]entry{}, keys: map[string][]string{}}, nil
}

// Topic returns the name of the topic.
func (s *Store) Topic() string { return s.topic }

// Close closes the connections.
func (s *Store) Close() { s.client.Close() }

// Denied returns an error that wraps [ErrDenied] if the last reading or write was not allowed.
func (s *Store) Denied() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.denied
}

// Refresh is like [Store.Read], but a topic that this login may not read counts as empty too.
func (s *Store) Refresh(ctx context.Context) error {
	if err := s.Read(ctx); !errors.Is(err, ErrDenied) {
		return err
	}
	return nil
}

// Read reads the topic to its end. A topic that does not exist counts as empty.
func (s *Store) Read(ctx context.Context) error {
	s.reading <- struct{}{}
	defer func() { <-s.reading }()
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return s.explain("read", s.readToEnd(ctx))
}

func (s *Store) readToEnd(ctx context.Context) error {
	cluster, err := kafkaread.Topics(ctx, kadm.NewClient(s.client), s.topic)
	if err != nil {
		return err
	}
	topic := cluster.Topics[s.topic]
	if topic.Err != nil && !topic.Missing() {
		return topic.Err
	}
	s.mu.Lock()
	s.exists = !topic.Missing()
	s.mu.Unlock()
	if topic.ID != s.id {
		s.client.PurgeTopicsFromProducing(s.topic)
	}
	if topic.ID != s.id || !slices.Equal(cluster.LeaderEpochs[s.topic], s.epochs) { // reading it again shows what it still has
		s.id = topic.ID
		s.epochs = cluster.LeaderEpochs[s.topic]
		s.next = 0
		s.markLost(math.MaxInt64)
	}
	if topic.Missing() {
		return nil
	}
	tp := offsetmap.TopicPartition{Topic: s.topic}
	bounds, err := kafkaread.Bounds(ctx, s.client, tp)
	if err != nil {
		return err
	}
	start, _ := bounds[tp].Start.Value()
	end, _ := bounds[tp].End.Value()
	if s.next > end { // brokers before 2.8 show no other sign of a recreated topic
		s.next = 0
		s.markLost(math.MaxInt64)
	}
	s.markLost(start)
	if s.next >= end {
		return nil
	}
	reading := kafkaread.Reading{Compacted: true, Bytes: 1 << 20}
	s.next, err = kafkaread.NewFetcher(s.client).Read(ctx, tp, max(start, s.next), end, reading, func(r *kgo.Record) bool {
		s.keep(string(r.Key), entry{value: slices.Clone(r.Value), offset: r.Offset, at: r.Timestamp, topic: s.id})
		return true
	})
	return err
}

// keep makes an entry the last one of its key. An entry without a value deletes the key.
func (s *Store) keep(key string, e entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old := s.entries[key]; old.lost && old.outranks(key, e) {
		return
	}
	if e.value == nil {
		delete(s.entries, key)
		return
	}
	s.entries[key] = e
	rest, isRecord := strings.CutPrefix(key, recordPrefix)
	if cut := strings.LastIndex(rest, "/"); isRecord && cut > 0 {
		if name := rest[:cut]; !slices.Contains(s.keys[name], rest) {
			s.keys[name] = append(s.keys[name], rest)
		}
	}
}

// explain names the topic in an error, and remembers a refusal by the brokers.
func (s *Store) explain(action string, err error) error {
	if err == nil {
		return nil
	}
	refusals := []error{kerr.TopicAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.PolicyViolation}
	if !slices.ContainsFunc(refusals, func(refusal error) bool { return errors.Is(err, refusal) }) {
		return fmt.Errorf("%s the state topic %s on the target: %w", action, s.topic, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.denied = fmt.Errorf("%s the state topic %s on the target: %w: %w", action, s.topic, ErrDenied, err)
	return s.denied
}

// load decodes the value of a key, and reports whether there is one.
func load[T Record | Progress | Discovered](s *Store, key string) (value T, found bool, _ error) {
	s.mu.Lock()
	e, found := s.entries[key]
	s.mu.Unlock()
	if !found {
		return value, false, nil
	}
	if err := json.Unmarshal(e.value, &value); err != nil {
		return value, false, fmt.Errorf("the state topic %s on the target has an invalid value at offset %d: %w", s.topic, e.offset, err)
	}
	return value, true, nil
}

// Connectors returns the sorted names of the connectors that have a record.
func (s *Store) Connectors() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return collect.SortedKeys(s.keys)
}

// Records returns the records of the connectors with a name. There are several only if several Connect clusters use it.
func (s *Store) Records(connector string) ([]Record, error) {
	s.mu.Lock()
	keys := slices.Clone(s.keys[connector])
	s.mu.Unlock()
	var all []Record
	for _, key := range keys {
		r, found, err := load[Record](s, recordPrefix+key)
		if err != nil {
			return nil, err
		}
		if found {
			r.Key = key
			all = append(all, r)
		}
	}
	return all, nil
}

// AllRecords returns the records of all connectors. It leaves out those that cannot be read.
func (s *Store) AllRecords() (all []Record) {
	for _, name := range s.Connectors() {
		records, _ := s.Records(name) // the connector's own status reports the error
		all = append(all, records...)
	}
	return all
}

// Progress returns the progress of the record with a key. It is empty if nothing was verified yet.
func (s *Store) Progress(key string) (Progress, error) {
	p, _, err := load[Progress](s, progressPrefix+key)
	if p.Topics == nil {
		p.Topics = map[string]TopicProgress{}
	}
	return p, err
}

// ProgressTime returns when the progress of the record with a key was last written to the topic, or the zero time.
func (s *Store) ProgressTime(key string) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.entries[progressPrefix+key].at
}

// Discovered returns what was saved under a key, and reports whether there is anything.
func (s *Store) Discovered(key string) (Discovered, bool, error) {
	return load[Discovered](s, discoveredPrefix+key)
}

// SaveDiscovered writes what was discovered, unless the key has that value.
func (s *Store) SaveDiscovered(ctx context.Context, key string, d Discovered) error {
	value, err := json.Marshal(d)
	if err != nil {
		return err
	}
	s.mu.Lock()
	saved := s.entries[discoveredPrefix+key].value
	s.mu.Unlock()
	if bytes.Equal(saved, value) {
		return nil
	}
	return s.write(ctx, discoveredPrefix+key, value)
}

// SaveRecord writes a record, and creates the topic if needed.
func (s *Store) SaveRecord(ctx context.Context, r Record) error {
	value, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return s.write(ctx, recordPrefix+r.Key, value)
}

// SaveProgress writes the progress of the record with a key. The store keeps it even if the write
// fails, so that a process without the ACLs does not compare the same records again.
func (s *Store) SaveProgress(ctx context.Context, key string, p Progress) error {
	value, err := json.Marshal(p)
	if err != nil {
		return err
	}
	err = s.write(ctx, progressPrefix+key, value)
	if err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		e := s.entries[progressPrefix+key]
		e.value = value
		s.entries[progressPrefix+key] = e
	}
	return err
}

// write appends a value, and reads the topic up to it.
func (s *Store) write(ctx context.Context, key string, value []byte) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err := s.create(ctx); err != nil {
		return s.explain("create", err)
	}
	record := &kgo.Record{Topic: s.topic, Key: []byte(key), Value: value}
	written := make(chan error, 1)
	s.client.Produce(ctx, record, func(_ *kgo.Record, err error) { written <- err })
	select {
	case err := <-written:
		if err != nil {
			return s.explain("write to", err)
		}
	case <-ctx.Done(): // a request that was sent cannot be canceled
		return s.explain("write to", ctx.Err())
	}
	s.reading <- struct{}{}
	defer func() { <-s.reading }()
	if err := s.readToEnd(ctx); err != nil {
		return s.explain("read", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.entries[key].lost { // it outranks the values of other processes, but not this one
		s.entries[key] = entry{value: value, offset: record.Offset, at: record.Timestamp, topic: s.id}
	}
	s.denied = nil
	return nil
}

// maxMessageBytes limits a value before its compression. The brokers' own limit applies after it.
const maxMessageBytes = 32 << 20

// create creates the topic, unless the last reading has found it.
func (s *Store) create(ctx context.Context) error {
	s.mu.Lock()
	exists := s.exists
	s.mu.Unlock()
	if exists {
		return nil
	}
	admin := kadm.NewClient(s.client)
	brokers, err := admin.ListBrokers(ctx)
	if err != nil {
		return err
	}
	configs := map[string]*string{
		"cleanup.policy":         new("compact"),
		"message.timestamp.type": new("LogAppendTime"), // the lease then needs only the brokers' clock
		// Every command reads the whole topic, and the cleaner never compacts the newest segment.
		"segment.ms":                new("600000"),
		"min.cleanable.dirty.ratio": new("0.1"),
		"delete.retention.ms":       new("3600000"),
	}
	_, err = admin.CreateTopic(ctx, 1, int16(min(3, len(brokers))), configs, s.topic)
	if errors.Is(err, kerr.TopicAlreadyExists) {
		return nil
	}
	return err
}
