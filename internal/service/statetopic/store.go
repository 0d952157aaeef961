package statetopic

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ErrDenied means that the brokers do not let this login create, read or write the topic.
var ErrDenied = errors.New("this login may not use it")

const (
	recordPrefix = "connector/"
	leasePrefix  = "lease/"

	// requestTimeout limits one write, and the time for which a reading may make no progress.
	requestTimeout = 20 * time.Second
)

// A Store is a copy of the topic in memory. It keeps what the topic loses: see [Store.Restore]. It is safe for concurrent use.
type Store struct {
	topic  string
	client *kgo.Client

	saving      chan struct{} // has an element while progress is saved or restored
	reading     chan struct{} // has an element during a reading, and guards the fields up to mu
	id          offsetmap.TopicID
	epochs      []int32 // of its leader
	next        int64
	newest      time.Time // the largest timestamp that was read
	generation  int       // counts how often the topic was found to be another one
	describedAt time.Time
	deletes     bool
	pieces      pieces

	mu      sync.Mutex
	exists  bool
	denied  error
	entries map[string]entry
	keys    map[string][]string        // of the records, by connector
	parts   map[string]map[string]bool // the keys of the progress, by the key of its record
	unsaved map[string]*Unsaved
}

// An entry is the last value of a key.
type entry struct {
	value      []byte
	offset     int64
	at         time.Time
	generation int
	// lost says that the topic no longer has the entry.
	lost bool
}

// gzipLevel makes the ledgers of a round a tenth smaller than the client's default does.
const gzipLevel = 6

// Open returns an empty store for a topic of the cluster that the options connect to. It contacts no server.
func Open(topic string, options ...kgo.Opt) (*Store, error) {
	client, err := kafkaread.NewClient(slices.Concat(options, []kgo.Opt{
		kgo.DisableIdempotentWrite(), // older brokers need another ACL for it
		kgo.RequiredAcks(kgo.AllISRAcks()),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(10 * time.Millisecond), // so that the values of one write share a batch
		kgo.ProducerBatchCompression(kgo.GzipCompression().WithLevel(gzipLevel)),
		kgo.MetadataMinAge(100 * time.Millisecond), // the first write follows the creation of the topic
		kgo.UnknownTopicRetries(-1),
	})...)
	if err != nil {
		return nil, fmt.Errorf("state topic %s: %w", topic, err)
	}
	return &Store{
		topic: topic, client: client, saving: make(chan struct{}, 1), reading: make(chan struct{}, 1), entries: map[string]entry{},
		keys: map[string][]string{}, parts: map[string]map[string]bool{}, unsaved: map[string]*Unsaved{}, pieces: pieces{},
	}, nil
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
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(requestTimeout, func() { cancel(context.DeadlineExceeded) })
	defer silence.Stop()
	err := s.readToEnd(ctx, func(int) { silence.Reset(requestTimeout) })
	if errors.Is(err, context.Canceled) {
		err = cmp.Or(context.Cause(ctx), err)
	}
	return s.explain("read", err)
}

func (s *Store) readToEnd(ctx context.Context, fetched func(bytes int)) error {
	cluster, err := kafkaread.Topics(ctx, kadm.NewClient(s.client), s.topic)
	if err != nil {
		return err
	}
	topic := cluster.Topics[s.topic]
	if topic.Err != nil && !topic.Missing() {
		return topic.Err
	}
	s.mu.Lock()
	existed := s.exists
	s.exists = !topic.Missing()
	s.mu.Unlock()
	tp := offsetmap.TopicPartition{Topic: s.topic}
	isAnother, err := s.isAnother(ctx, topic)
	if err != nil {
		return err
	}
	if isAnother && existed { // otherwise the producer knows no earlier topic, and may be writing to this one
		s.client.PurgeTopicsFromProducing(s.topic)
	}
	if isAnother {
		s.generation++
	}
	if isAnother || !slices.Equal(cluster.LeaderEpochs[s.topic], s.epochs) {
		s.id, s.epochs = topic.ID, cluster.LeaderEpochs[s.topic]
		s.rewind()
	}
	if topic.Missing() {
		return nil
	}
	bounds, err := kafkaread.Bounds(ctx, s.client, tp)
	if err != nil {
		return err
	}
	start, _ := bounds[tp].Start.Value()
	end, _ := bounds[tp].End.Value()
	if s.next > end {
		s.rewind()
	}
	if start > 0 {
		s.markLost(start)
	}
	if s.next >= end {
		return nil
	}
	read := map[string]entry{}
	reading := kafkaread.Reading{Compacted: true, Bytes: 1 << 20, Fetched: fetched}
	s.next, err = kafkaread.NewFetcher(s.client).Read(ctx, tp, max(start, s.next), end, reading, func(r *kgo.Record) bool {
		s.pieces.note(r)
		if e, isWhole := s.entryOf(r); isWhole {
			read[string(r.Key)] = e
		}
		if r.Timestamp.After(s.newest) {
			s.newest = r.Timestamp
		}
		return true
	})
	s.mu.Lock() // once, so that nobody sees half of a write
	defer s.mu.Unlock()
	for key, e := range collect.InOrder(read) {
		if old := s.entries[key]; !old.lost || !old.outranks(key, e) {
			s.keep(key, e)
		}
	}
	return err
}

func (s *Store) entryOf(r *kgo.Record) (e entry, isWhole bool) {
	e, isWhole = s.pieces.join(r)
	e.generation = s.generation
	return e, isWhole
}

// keep makes an entry the last one of its key. An entry without a value deletes the key. The caller holds the mutex.
func (s *Store) keep(key string, e entry) {
	part, isPart := parsePart(key)
	if e.value == nil {
		delete(s.entries, key)
		delete(s.parts[part.owner], key)
		return
	}
	s.entries[key] = e
	if isPart {
		if s.parts[part.owner] == nil {
			s.parts[part.owner] = map[string]bool{}
		}
		s.parts[part.owner][key] = true
	}
	rest, isRecord := strings.CutPrefix(key, recordPrefix)
	if name, _ := cutLast(rest); isRecord && name != "" && !slices.Contains(s.keys[name], rest) {
		s.keys[name] = append(s.keys[name], rest)
	}
}

// explain names the topic in an error, and remembers a refusal by the brokers.
func (s *Store) explain(action string, err error) error {
	if err == nil {
		return nil
	}
	if isOneOf(err, kerr.TopicAuthorizationFailed, kerr.ClusterAuthorizationFailed) {
		err = fmt.Errorf("%w: %w", ErrDenied, err)
	}
	err = fmt.Errorf("%s the state topic %s on the target: %w", action, s.topic, err)
	if errors.Is(err, ErrDenied) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.denied = err
	}
	return err
}

func isOneOf(err error, codes ...error) bool {
	return slices.ContainsFunc(codes, func(code error) bool { return errors.Is(err, code) })
}

// load decodes the value of a key, and reports whether there is one.
func load[T Record | Discovered](s *Store, key string) (value T, found bool, err error) {
	s.mu.Lock()
	e, found := s.entries[key]
	s.mu.Unlock()
	value, err = decode[T](s, e)
	return value, found && err == nil, err
}

// decode returns the zero value for the zero entry.
func decode[T Record | Discovered | storedProgress | provenPart | topicPart | storedPartition](s *Store, e entry) (value T, _ error) {
	if err := json.Unmarshal(e.value, &value); err != nil && e.value != nil {
		return value, fmt.Errorf("the state topic %s on the target has an invalid value at offset %d: %w", s.topic, e.offset, err)
	}
	return value, nil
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

// SaveRecord writes a record, and creates the topic if needed.
func (s *Store) SaveRecord(ctx context.Context, r Record) error {
	value, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return s.write(ctx, recordPrefix+r.Key, value)
}

// A keyValue is a record to write. One without a value deletes its key.
type keyValue struct {
	key   string
	value []byte
}

// batchBytes is the size before compression from which a batch takes no more values. With one more, it is still below Kafka's default limit.
const batchBytes = 512 << 10

func (s *Store) write(ctx context.Context, key string, value []byte) error {
	return s.writeAll(ctx, []keyValue{{key, value}})
}

// writeAll appends values in their order, and reads the topic up to them.
func (s *Store) writeAll(ctx context.Context, values []keyValue) error {
	if err := s.writeBatches(ctx, inPieces(values)); err != nil || len(values) == 0 {
		return err
	}
	_ = s.writeBatches(ctx, s.unusedPieces()) // the values are saved, and the next write tries this again
	return nil
}

func (s *Store) writeBatches(ctx context.Context, values []keyValue) error {
	for len(values) > 0 {
		var batch []*kgo.Record
		for size := 0; size < batchBytes && len(values) > 0; values = values[1:] {
			batch = append(batch, &kgo.Record{Topic: s.topic, Key: []byte(values[0].key), Value: values[0].value})
			size += len(values[0].key) + len(values[0].value)
		}
		if err := s.writeBatch(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) writeBatch(ctx context.Context, batch []*kgo.Record) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err := s.create(ctx); err != nil {
		return s.explain("create", err)
	}
	written := make(chan error, 1)
	go func() { written <- s.client.ProduceSync(ctx, batch...).FirstErr() }()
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
	if err := s.readToEnd(ctx, nil); err != nil {
		return s.explain("read", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range batch {
		e, isWhole := s.entryOf(r)
		if !isWhole && !bytes.HasPrefix(r.Key, []byte(piecePrefix)) {
			return fmt.Errorf("the state topic %s on the target has lost a part of %s during the write", s.topic, r.Key)
		}
		if s.entries[string(r.Key)].lost { // it outranks the values of other processes, but not this one
			s.keep(string(r.Key), e)
		}
	}
	s.denied = nil
	return nil
}
