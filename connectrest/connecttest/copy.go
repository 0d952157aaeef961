package connecttest

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

// copy polls and writes until the task is asked to stop. What was polled is
// written and acknowledged before the next poll, so that a stop finds nothing in
// flight but one batch.
func (t *task) copy() error {
	if err := t.open(); err != nil {
		return err
	}
	write := t.write
	if t.w.opts.exactlyOnce {
		write = t.writeInTransaction
	}
	for {
		if err := t.awaitUnpause(); err != nil {
			return err
		}
		records, err := t.poll()
		if err != nil {
			return err
		}
		if err := write(records); err != nil {
			return err
		}
	}
}

// poll returns the next records in the order of their partitions. Errors of the
// cluster are swallowed, as MirrorSourceTask.poll does: the task stays RUNNING
// and asks again.
func (t *task) poll() ([]*kgo.Record, error) {
	records := t.releaseSilent()
	if t.source == nil {
		if err := ctxtime.Sleep(t.polling, t.mirror.pollTimeout); err != nil {
			return nil, err
		}
		return records, nil
	}
	timeout := t.mirror.pollTimeout
	if len(records) > 0 {
		timeout = time.Millisecond
	}
	ctx, cancel := context.WithTimeout(t.polling, timeout)
	fetches := t.source.PollRecords(ctx, t.maxPollRecords())
	cancel()
	if err := t.polling.Err(); err != nil {
		return nil, err
	}
	lost := make(map[topicPartition]bool)
	failing := false
	fetches.EachError(func(topic string, partition int32, err error) {
		switch {
		case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
			return
		case errors.Is(err, kerr.OffsetOutOfRange):
			lost[topicPartition{topic, partition}] = true
		case errors.Is(err, kerr.UnknownTopicID):
			// The topic was recreated. This client would never read the new topic,
			// but the Java consumer continues at its old position.
			t.source.PurgeTopicsFromConsuming(topic)
			for tp := range t.next {
				if tp.topic == topic {
					lost[tp] = true
				}
			}
		}
		failing = true
		t.log.Warn("failure during poll", "topic", topic, "partition", partition, "error", err)
	})
	fetches.EachRecord(func(r *kgo.Record) {
		tp := topicPartition{r.Topic, r.Partition}
		t.next[tp] = r.Offset + 1
		if len(t.silent[tp]) > 0 || t.w.faultsOf(t.mirror.raw).silenced(tp) {
			t.silent[tp] = append(t.silent[tp], r)
			return
		}
		records = append(records, r)
	})
	if len(lost) > 0 {
		if err := t.reset(lost); err != nil {
			return nil, err
		}
	} else if failing && len(records) == 0 {
		if err := ctxtime.Sleep(t.polling, retryPause); err != nil {
			return nil, err
		}
	}
	return records, nil
}

// releaseSilent returns the held records of partitions that are no longer silenced.
func (t *task) releaseSilent() []*kgo.Record {
	var records []*kgo.Record
	for tp, held := range t.silent {
		if !t.w.faultsOf(t.mirror.raw).silenced(tp) {
			records = append(records, held...)
			delete(t.silent, tp)
		}
	}
	return records
}

// reset applies auto.offset.reset to partitions whose position left the log.
func (t *task) reset(lost map[topicPartition]bool) error {
	parts := slices.Collect(maps.Keys(lost))
	remove := make(map[string][]int32)
	at := make(map[topicPartition]int64)
	for _, tp := range parts {
		remove[tp.topic] = append(remove[tp.topic], tp.partition)
		at[tp] = t.next[tp]
	}
	t.source.RemoveConsumePartitions(remove)
	for {
		found, err := positions{t, kadm.NewClient(t.source)}.inRange(t.polling, parts, at)
		if err == nil {
			maps.Copy(t.next, found)
			t.source.AddConsumePartitions(startOffsets(found))
			return nil
		}
		t.log.Warn("failure during poll", "error", err)
		if err := ctxtime.Sleep(t.polling, retryPause); err != nil {
			return err
		}
	}
}

// prepare converts a source record into the records to write, and applies any fault.
func (t *task) prepare(r *kgo.Record) ([]*outgoing, error) {
	tp := topicPartition{r.Topic, r.Partition}
	topic, err := t.mirror.destination(r.Topic)
	if err == nil && topic == "" {
		return nil, nil // Connect commits no offset for a filtered record
	}
	var out *kgo.Record
	if err == nil {
		out, err = t.convert(r, topic)
	}
	if err == nil && !legalTopic.MatchString(topic) { // a real broker refuses the name, but kfake does not
		err = &javaError{"org.apache.kafka.common.errors.InvalidTopicException", "Invalid topics: [" + topic + "]", "org.apache.kafka.clients.producer.KafkaProducer.send"}
	}
	switch {
	case err != nil && t.mirror.toleratesErrors:
		// It is left out, and its offset is not committed by itself.
		t.log.Warn("ignoring a record that cannot be converted", "error", err)
		return nil, nil
	case err != nil:
		return nil, err
	}
	list := []*outgoing{{source: r, out: out, ack: r}}
	switch f := t.w.faultsOf(t.mirror.raw).recordFault(Record{r.Topic, r.Partition, r.Offset}).(type) {
	case DropRecord:
		list[0].out = nil
	case RepeatRecord:
		list = []*outgoing{{source: r, out: cleanRecord(out)}, {source: r, out: out, ack: r}}
	case AlterRecord:
		if f.Change != nil {
			f.Change(out)
		} else {
			out.Value = append(slices.Clone(out.Value), '~')
		}
	case SwapRecords:
		t.held[tp] = out
		return nil, nil
	case FailTask:
		return nil, &javaError{
			"org.apache.kafka.connect.errors.ConnectException",
			fmt.Sprintf("injected failure at %s-%d offset %d", r.Topic, r.Partition, r.Offset),
			mirrorPackage + "MirrorSourceTask.poll",
		}
	}
	if h := t.held[tp]; h != nil {
		delete(t.held, tp)
		list[len(list)-1].ack = nil
		list = append(list, &outgoing{source: r, out: h, ack: r})
	}
	return list, nil
}

// convert is MirrorSourceTask.convertRecord and the converters behind it.
func (t *task) convert(r *kgo.Record, topic string) (*kgo.Record, error) {
	out := &kgo.Record{
		Topic:     topic,
		Partition: r.Partition,
		Timestamp: r.Timestamp,
	}
	if r.Timestamp.UnixMilli() < 0 { // the producer stamps a record without a timestamp
		out.Timestamp = time.Now()
	}
	var err error
	if out.Key, err = t.converters.key.data(r.Key, true); err != nil {
		return nil, err
	}
	if out.Value, err = t.converters.value.data(r.Value, false); err != nil {
		return nil, err
	}
	for _, h := range r.Headers {
		out.Headers = append(out.Headers, kgo.RecordHeader{Key: h.Key, Value: t.converters.header.header(h.Value)})
	}
	return out, nil
}

// converters convert the bytes from MirrorSourceTask before they reach the producer.
type converters struct{ key, value, header converter }

// converter is a key, value or header converter class.
type converter struct {
	class   string
	schemas bool // JsonConverter: schemas.enable
}

// readConverters reads the connector's converters. A connector without them has
// the worker's: ByteArrayConverter for keys and values, as every worker that
// runs MirrorMaker 2 is set up, and Connect's default for headers.
func readConverters(c config) (converters, error) {
	read := func(key, fallback string) (converter, error) {
		class := fallback
		if s, ok := c.get(key); ok {
			class = userfile.Trim(s)
		}
		conv := converter{class: class, schemas: true}
		if s, ok := c.get(key + ".schemas.enable"); ok {
			s = userfile.Trim(s)
			conv.schemas = strings.EqualFold(s, "true")
			if class == jsonConverter && !conv.schemas && !strings.EqualFold(s, "false") {
				return conv, configException("Invalid value %s for configuration schemas.enable: Expected value to be either true or false", s)
			}
		}
		switch class {
		case byteArrayConverter, jsonConverter:
			return conv, nil
		case simpleHeaderConverter:
			if key == "header.converter" {
				return conv, nil
			}
		}
		return conv, configException("Invalid value %s for configuration %s: connecttest has no such converter", class, key)
	}
	var cs converters
	var err error
	if cs.key, err = read("key.converter", byteArrayConverter); err != nil {
		return cs, err
	}
	if cs.value, err = read("value.converter", byteArrayConverter); err != nil {
		return cs, err
	}
	cs.header, err = read("header.converter", simpleHeaderConverter)
	return cs, err
}

// data converts a key or a value, whose schema is OPTIONAL_BYTES or BYTES.
func (c converter) data(b []byte, optional bool) ([]byte, error) {
	if c.class != jsonConverter {
		return b, nil
	}
	if b == nil && !optional {
		return nil, &javaError{
			"org.apache.kafka.connect.errors.DataException",
			"Conversion error: null value for field that is required and has no default value",
			"org.apache.kafka.connect.json.JsonConverter.convertToJson",
		}
	}
	return c.json(b, optional), nil
}

// header converts the value of a header, whose schema is BYTES, or none for
// null.
func (c converter) header(b []byte) []byte {
	if b == nil {
		return nil
	}
	switch c.class {
	case simpleHeaderConverter:
		return []byte(base64.StdEncoding.EncodeToString(b))
	case jsonConverter:
		return c.json(b, false)
	default:
		return b
	}
}

func (c converter) json(b []byte, optional bool) []byte {
	payload := "null"
	if b != nil {
		payload = strconv.Quote(base64.StdEncoding.EncodeToString(b))
	}
	if !c.schemas {
		return []byte(payload)
	}
	return fmt.Appendf(nil, `{"schema":{"type":"bytes","optional":%t},"payload":%s}`, optional, payload)
}

// producerOptions are the settings of Worker.baseProducerConfigs, with the
// overrides that this package reads: max.request.size and compression.type
// (bootstrap.servers is the caller's). The transactional id may be empty.
func producerOptions(overrides map[string]string, transactionalID string) ([]kgo.Opt, error) {
	maxRequest := int64(1 << 20)
	codec := kgo.NoCompression()
	if s, ok := overrides["max.request.size"]; ok {
		n, err := strconv.ParseInt(userfile.Trim(s), 10, 32)
		if err != nil || n < 1024 {
			return nil, configException("Invalid value %s for configuration max.request.size: connecttest needs at least 1024", s)
		}
		maxRequest = n
	}
	if s, ok := overrides["compression.type"]; ok {
		codecs := map[string]kgo.CompressionCodec{
			"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
			"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
		}
		codec, ok = codecs[s]
		if !ok {
			return nil, configException("Invalid value %s for configuration compression.type", s)
		}
	}
	guarantee := kgo.DisableIdempotentWrite()
	if transactionalID != "" {
		guarantee = kgo.TransactionalID(transactionalID)
	}
	return []kgo.Opt{
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		guarantee,
		kgo.MaxProduceRequestsInflightPerBroker(1),
		kgo.RequiredAcks(kgo.AllISRAcks()),
		kgo.ProducerBatchMaxBytes(int32(maxRequest)),
		kgo.BrokerMaxWriteBytes(int32(max(maxRequest*2, 100<<20))),
		kgo.ProducerBatchCompression(codec),
		kgo.UnknownTopicRetries(-1),
		kgo.AllowAutoTopicCreation(),
		kgo.ProducerLinger(0),
	}, nil
}

// outgoing is one record on its way to the target. A source record may become
// none, when a fault drops it, or two.
type outgoing struct {
	source *kgo.Record
	out    *kgo.Record // nil: nothing is written
	ack    *kgo.Record // the source record that is copied once this one is written; nil for none

	// The producer's result, set when the write has finished.
	ended  bool
	err    error
	offset int64 // on the target
}

func (o *outgoing) from() topicPartition {
	return topicPartition{o.source.Topic, o.source.Partition}
}

// write sends records to the target and waits until all are acknowledged. The
// first failure fails the task.
func (t *task) write(records []*kgo.Record) error {
	var batch []*outgoing
	var failed error
	for _, r := range records {
		out, err := t.prepare(r)
		if err != nil {
			failed = err // what came before it is still written
			break
		}
		batch = append(batch, out...)
	}
	batch = t.foldDropped(batch)
	if t.syncs.unproven() && len(batch) > 0 {
		// The callback of the first record waits for the syncs topic.
		if err := t.sendAll(batch[:1]); err != nil {
			return err
		}
		batch = batch[1:]
	}
	if err := t.sendAll(batch); err != nil {
		return err
	}
	return failed
}

// foldDropped removes dropped records from the batch. A dropped record counts as
// copied once the record before it is copied, so that offsets are committed in order.
func (t *task) foldDropped(batch []*outgoing) []*outgoing {
	var kept []*outgoing
	last := make(map[topicPartition]*outgoing)
	for _, o := range batch {
		before := last[o.from()]
		switch {
		case o.out != nil:
			last[o.from()] = o
			kept = append(kept, o)
		case o.ack == nil:
		case before != nil:
			before.ack = o.ack
		default:
			t.acknowledge(o)
		}
	}
	return kept
}

// sendAll writes a batch and the offset syncs that are due after it.
func (t *task) sendAll(batch []*outgoing) error {
	for len(batch) > 0 {
		batch = t.send(batch)
		if err := firstError(t.failure(), t.writing.Err()); err != nil {
			return err
		}
		if len(batch) == 0 {
			break
		}
		// KafkaProducer.send waits for a partition that is not there for
		// max.block.ms, which Connect sets to the largest long.
		t.log.Warn("target partition does not exist, waiting", "topic", batch[0].out.Topic, "partition", batch[0].out.Partition)
		t.data.ForceMetadataRefresh() // as KafkaProducer.waitOnMetadata does
		if err := ctxtime.Sleep(t.writing, retryPause); err != nil {
			return err
		}
	}
	if err := t.syncs.send(t.writing); err != nil {
		return err
	}
	return t.writing.Err()
}

// send writes a batch and waits for the results. As in SubmittedRecords, offsets
// count in each source partition up to the first unacknowledged record. send returns
// the records whose target partition does not exist, so that they can be retried.
func (t *task) send(batch []*outgoing) []*outgoing {
	var mu sync.Mutex
	queues := make(map[topicPartition][]*outgoing)
	for _, o := range batch {
		queues[o.from()] = append(queues[o.from()], o)
	}
	written := make(map[string]bool)
	var pending sync.WaitGroup
	inFlight := make(map[topicPartition]int)
	for _, o := range batch {
		// This client would fill a batch up to max.request.size, which the target may refuse.
		size := recordSize(o.out)
		if n := inFlight[o.from()]; n > 0 && n+size > batchSize {
			pending.Wait()
			clear(inFlight)
			if queues[o.from()][0] != o { // an earlier record was not written
				break
			}
		}
		inFlight[o.from()] += size
		pending.Add(1)
		t.data.Produce(t.writing, o.out, func(produced *kgo.Record, err error) {
			defer pending.Done()
			mu.Lock()
			defer mu.Unlock()
			o.ended, o.err, o.offset = true, err, produced.Offset
			q := queues[o.from()]
			for len(q) > 0 && t.finish(q[0]) {
				written[q[0].out.Topic] = true
				q = q[1:]
			}
			queues[o.from()] = q
		})
	}
	pending.Wait()
	t.inst.c.markTopics(written)
	var rest []*outgoing
	for _, q := range queues {
		for _, o := range q {
			rest = append(rest, &outgoing{source: o.source, out: cleanRecord(o.out), ack: o.ack})
		}
	}
	return rest
}

// batchSize is the default of the Java producer's batch.size. A larger record has a batch of its own.
const batchSize = 16 << 10

func recordSize(r *kgo.Record) int {
	size := len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += len(h.Key) + len(h.Value)
	}
	return size
}

// sendFailure returns the cause of a failed write as a stack trace shows it.
func sendFailure(err error) string {
	if errors.Is(err, kerr.MessageTooLarge) {
		return "org.apache.kafka.common.errors.RecordTooLargeException: " + err.Error()
	}
	return err.Error()
}

// finish records the result of one write, and reports whether later writes count.
func (t *task) finish(o *outgoing) bool {
	switch {
	case !o.ended, noSuchPartition(o.err), errors.Is(o.err, context.Canceled):
		return false
	case o.err != nil && !t.mirror.toleratesErrors:
		t.fail(&javaError{
			"org.apache.kafka.connect.errors.ConnectException",
			"Unrecoverable exception from producer send callback\nCaused by: " + sendFailure(o.err),
			"org.apache.kafka.connect.runtime.WorkerSourceTask.maybeThrowProducerSendException",
		})
		return false
	case o.err != nil:
		// errors.tolerance=all skips the record, and commits past it.
		t.log.Warn("ignoring failed record send", "error", o.err)
	case o.ack != nil:
		t.syncs.observe(o.from(), o.source.Offset, o.offset)
	}
	t.acknowledge(o)
	return true
}

// acknowledge marks an offset as ready to commit.
func (t *task) acknowledge(o *outgoing) {
	if o.ack == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.acked[o.from()] = o.ack.Offset
}

func (t *task) fail(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.failed == nil {
		t.failed = err
	}
}

func (t *task) failure() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.failed
}

// noSuchPartition reports whether err means that the topic has no such partition.
func noSuchPartition(err error) bool {
	return err != nil && strings.Contains(err.Error(), "invalid record partitioning choice")
}

// cleanRecord copies what can be sent again; the client has filled in the rest.
func cleanRecord(r *kgo.Record) *kgo.Record {
	return &kgo.Record{
		Topic: r.Topic, Partition: r.Partition, Timestamp: r.Timestamp,
		Key: r.Key, Value: r.Value, Headers: r.Headers,
	}
}

// markTopics records the target topics that were written, for GET topics.
func (c *connector) markTopics(topics map[string]bool) {
	if len(topics) == 0 {
		return
	}
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	for topic := range topics {
		c.topics[topic] = true
	}
}
