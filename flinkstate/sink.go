package flinkstate

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/english"
)

// SinkKind names the kind of a sink.
type SinkKind string

const (
	// KafkaSink is the sink of flink-connector-kafka since Flink 1.14
	// (org.apache.flink.connector.kafka.sink.KafkaSink).
	KafkaSink SinkKind = "KafkaSink"
	// FlinkKafkaProducer is the sink that KafkaSink replaced.
	FlinkKafkaProducer SinkKind = "FlinkKafkaProducer"
)

// A Sink describes the target transactions in the state of one operator. From Flink
// 1.15 on, the writer and the committer of a KafkaSink are separate operators, and each
// has its own Sink.
type Sink struct {
	// OperatorID, UID and Name identify the operator. A committer's uid is "Sink
	// Committer: " followed by the uid of its sink.
	OperatorID string   `json:"operatorId"`
	UID        string   `json:"uid,omitempty"`
	Name       string   `json:"name,omitempty"`
	Kind       SinkKind `json:"kind"`
	// TransactionalIDPrefixes holds the prefixes of the transactional ids that
	// writers of a KafkaSink use, sorted. An id is PREFIX-SUBTASK-N.
	TransactionalIDPrefixes []string `json:"transactionalIdPrefixes,omitempty"`
	// TransactionalIDs holds the ids in the pool of a FlinkKafkaProducer, sorted.
	TransactionalIDs []string `json:"transactionalIds,omitempty"`
	// Transactions lists the transactions that were prepared or open when the state was
	// written, sorted by transactional id. The state cannot show whether they were
	// committed later. A stop with savepoint commits them. From Flink 1.15 on, a
	// savepoint without a stop does not (FLIP-203).
	Transactions []Transaction `json:"transactions,omitempty"`
}

const (
	noProducerID   = -1 // RecordBatch.NO_PRODUCER_ID
	noEpoch        = -1 // RecordBatch.NO_PRODUCER_EPOCH
	unknownSubtask = -1
)

// Transaction is one transaction of a sink.
type Transaction struct {
	TransactionalID string `json:"transactionalId"`
	// ProducerID and Epoch are -1 if the state holds only the transactional id.
	ProducerID int64 `json:"producerId"`
	Epoch      int16 `json:"epoch"`
	// CheckpointID is the checkpoint that prepared the transaction. It is 0 if unknown,
	// and the largest int64 if the input had ended (CommittableMessage.EOI).
	CheckpointID int64 `json:"checkpointId,omitempty"`
	// Subtask is the writer's subtask, or -1 if unknown.
	Subtask int `json:"subtask"`
	// Open means that a FlinkKafkaProducer began the transaction at the snapshot. It was not
	// prepared, and holds no record from before the snapshot's positions.
	Open bool `json:"open,omitempty"`
}

// maxSinkState is the size in bytes of the largest sink state that is read. A KafkaSink stores a
// few hundred bytes per subtask. Other sinks may store gigabytes under the same names.
const maxSinkState = 1 << 20

// sinkReader collects the sink state of one operator's subtasks. Sink state holds no
// positions, so a failure to read it is only noted in the inventory.
type sinkReader struct {
	op   *operator
	sink Sink
	good map[string]bool   // states with at least one parsed element
	bad  map[string]string // states that could not be parsed, and why
}

func newSinkReader(op *operator) *sinkReader {
	return &sinkReader{
		op: op, good: map[string]bool{}, bad: map[string]string{},
		sink: Sink{OperatorID: op.ID, UID: op.UID, Name: op.Name, Kind: KafkaSink},
	}
}

// fail records why a state could not be parsed. It keeps the first reason for each state.
func (r *sinkReader) fail(h *stateHandle, err error) error {
	if _, known := r.bad[h.name]; !known {
		r.bad[h.name] = err.Error()
	}
	return nil
}

func (r *sinkReader) fork(int) stateReader { return newSinkReader(r.op) }

func (r *sinkReader) join(fork stateReader) {
	f := fork.(*sinkReader)
	for state, why := range f.bad {
		if _, known := r.bad[state]; !known {
			r.bad[state] = why
		}
	}
	maps.Copy(r.good, f.good)
	if f.sink.Kind != KafkaSink {
		r.sink.Kind = f.sink.Kind
	}
	r.sink.TransactionalIDPrefixes = append(r.sink.TransactionalIDPrefixes, f.sink.TransactionalIDPrefixes...)
	r.sink.TransactionalIDs = append(r.sink.TransactionalIDs, f.sink.TransactionalIDs...)
	r.sink.Transactions = append(r.sink.Transactions, f.sink.Transactions...)
}

// read takes the elements of one state of one subtask.
func (r *sinkReader) read(h *stateHandle, src bytesAt) error {
	if isProducerHint(h.name) {
		r.good[h.name] = true // only counters, which do not need to be parsed
		return nil
	}
	var failed error
	err := h.elements(r.op.ID, src, func(b []byte, at int64, i int) {
		c := newCursor(src.file, at, b)
		c.operator, c.subtask, c.within = r.op.ID, h.subtask, elementOf(h, i)
		s := parseSink(h.name, c)
		if c.err != nil {
			failed = cmp.Or(failed, c.err)
			return
		}
		r.take(h.name, s)
	})
	return cmp.Or(err, failed)
}

func (r *sinkReader) take(state string, s sinkState) {
	r.good[state] = true
	if state == producerState {
		r.sink.Kind = FlinkKafkaProducer
	}
	if s.prefix != "" {
		r.sink.TransactionalIDPrefixes = append(r.sink.TransactionalIDPrefixes, s.prefix)
	}
	r.sink.TransactionalIDs = append(r.sink.TransactionalIDs, s.ids...)
	r.sink.Transactions = append(r.sink.Transactions, s.transactions...)
}

// done returns the sink after all states are read, or nil if nothing is known about it.
// It also records in the inventory what each state holds.
func (r *sinkReader) done() *Sink {
	holds := map[string]string{
		writerState: "writers of a KafkaSink", committerState: "transactions that a KafkaSink has prepared",
		producerState: "transactions of a FlinkKafkaProducer", producerHint: "transactional id counters of a FlinkKafkaProducer",
		producerOldHint: "transactional id counters of a FlinkKafkaProducer", endOfInputState: "whether the input of a sink has ended",
	}
	for i := range r.op.States {
		s := &r.op.States[i]
		s.NotRead = r.bad[s.Name]
		if s.NotRead == "" && r.good[s.Name] {
			s.Holds = holds[s.Name]
		}
	}
	sink := &r.sink
	slices.Sort(sink.TransactionalIDPrefixes)
	sink.TransactionalIDPrefixes = slices.Compact(sink.TransactionalIDPrefixes)
	slices.Sort(sink.TransactionalIDs)
	sink.TransactionalIDs = slices.Compact(sink.TransactionalIDs)
	slices.SortFunc(sink.Transactions, func(a, b Transaction) int {
		return cmp.Or(cmp.Compare(a.TransactionalID, b.TransactionalID), cmp.Compare(a.ProducerID, b.ProducerID),
			cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.CheckpointID, b.CheckpointID), cmp.Compare(a.Subtask, b.Subtask))
	})
	sink.Transactions = slices.Compact(sink.Transactions)
	if len(sink.TransactionalIDPrefixes)+len(sink.TransactionalIDs)+len(sink.Transactions) == 0 {
		return nil
	}
	return sink
}

// errNotOpened explains why a sink's state is not read by default.
var errNotOpened = errors.New("the state is in a separate file, which was not opened (WithSinkFiles)")

// tooLarge explains why a large sink state is not opened.
func tooLarge(size int64) error {
	return fmt.Errorf("the state has %d bytes; the limit for sink state is %d", size, maxSinkState)
}

// The state names of a FlinkKafkaProducer. Every TwoPhaseCommitSinkFunction uses
// producerState, so a hint state is also needed to identify the producer.
const (
	producerHint    = "next-transactional-id-hint-v2"
	producerOldHint = "next-transactional-id-hint" // of older releases, and of FlinkKafkaProducer011
	producerState   = "state"
)

// isProducerHint reports whether a state holds the number from which a FlinkKafkaProducer counts
// its transactional ids.
func isProducerHint(name string) bool { return name == producerHint || name == producerOldHint }

// endOfInputState is SinkWriterOperator.END_OF_INPUT_STATE_DESC: one boolean, which
// writers of sinks with a committer have in some releases (1.20.1 and 2.0.0 do,
// 1.20.0, 1.20.2 and 2.0.2 do not).
const endOfInputState = "end_of_input_state"

const committerMagic = 0xb91f252c // CommittableCollectorSerializer.MAGIC_NUMBER

// sinkState is the content of one element of a sink's state.
type sinkState struct {
	prefix       string
	transactions []Transaction
	ids          []string // of a FlinkKafkaProducer's pool
}

// parseSink parses one complete element of the state named by h.
func parseSink(name string, c *cursor) sinkState {
	var s sinkState
	switch name {
	case writerState:
		s = c.writer()
	case committerState:
		s = c.committer()
	case producerState:
		s = c.producer()
	case endOfInputState:
		c.flag("end of input")
	}
	if c.err == nil && c.left() > 0 {
		c.corrupt(c.off, "end", "%s", english.Phrase(c.left(), "byte follows", "bytes follow"))
	}
	return s
}

// versioned enters what SimpleVersionedSerialization wrote.
func (c *cursor) versioned(what string) int32 {
	v := c.i32(what)
	at := c.off
	if n := int(c.i32(what)); c.err == nil && n != c.left() {
		c.corrupt(at, what, "a length of %d, but %s left", n, english.Phrase(c.left(), "byte is", "bytes are"))
	}
	return v
}

// transactionalID reads a transactional id, which is never empty.
func (c *cursor) transactionalID(what string) string {
	at := c.off
	id := c.utf(what)
	if c.err == nil && id == "" {
		c.corrupt(at, what, "it is empty")
	}
	return id
}

// writer reads the state of a KafkaSink's writer (KafkaWriterStateSerializer).
func (c *cursor) writer() (s sinkState) {
	v := c.versioned("writer state")
	if v != 1 && v != 2 {
		c.unsupported(0, "writer state", "version %d (1 and 2 are supported)", v)
	}
	s.prefix = c.transactionalID("prefix of transactional ids")
	if v != 2 {
		return s
	}
	subtask := c.i32("subtask")
	c.i32("number of subtasks")
	c.i32("ownership of transactional ids")
	for range c.count(10, "prepared transactions") {
		s.transactions = append(s.transactions, Transaction{
			TransactionalID: c.transactionalID("transactional id"), ProducerID: noProducerID, Epoch: noEpoch,
			CheckpointID: c.i64("checkpoint id"), Subtask: int(subtask),
		})
	}
	return s
}

// committer reads what a sink's committer holds, version 1 of Flink 1.14 and 2
// of later ones (CommittableCollectorSerializer).
func (c *cursor) committer() (s sinkState) {
	v := c.versioned("committer state")
	if magic := uint32(c.i32("committer state")); c.err == nil && magic != committerMagic {
		c.corrupt(c.off-4, "committer state", "%#08x is not its magic number", magic)
	}
	switch v {
	case 1:
		version := c.i32("version of committables")
		for range c.count(4, "committables") {
			s.transactions = append(s.transactions, c.committable(version, c.sized("committable")))
		}
	case 2:
		c.list("checkpoints", 1, func(version int32, c *cursor) {
			s.transactions = append(s.transactions, c.checkpoint(version)...)
		})
	default:
		c.unsupported(0, "committer state", "version %d (1 and 2 are supported)", v)
	}
	return s
}

// list reads what SimpleVersionedSerialization.writeVersionAndSerializeList
// wrote, of versions up to newest.
func (c *cursor) list(what string, newest int32, each func(version int32, c *cursor)) {
	version := c.i32(what)
	if version < 0 || version > newest {
		c.unsupported(c.off-4, what, "version %d (0 to %d are supported)", version, newest)
	}
	for range c.count(4, what) {
		at := c.off + 4
		in := *c
		in.buf, in.off, in.base = c.sized(what), 0, c.base+int64(at)
		in.err = c.err
		if in.err == nil {
			each(version, &in)
		}
		if in.err == nil && in.left() > 0 {
			in.corrupt(in.off, what, "%s", english.Phrase(in.left(), "byte follows", "bytes follow"))
		}
		c.err = in.err
		if c.err != nil {
			return
		}
	}
}

// checkpoint reads the committables of one checkpoint, by subtask.
func (c *cursor) checkpoint(version int32) (all []Transaction) {
	id := c.i64("checkpoint id")
	if version >= 1 {
		c.i32("number of subtasks")
	}
	c.list("subtasks", 2, func(version int32, c *cursor) {
		subtask := unknownSubtask
		if version >= 1 {
			subtask = int(c.i32("subtask"))
		}
		c.list("requests", 0, func(_ int32, c *cursor) {
			version := c.i32("version of the committable")
			t := c.committable(version, c.sized("committable"))
			t.CheckpointID, t.Subtask = id, subtask
			all = append(all, t)
			c.i32("retries")
			c.i32("state of the request")
		})
		c.i32("committables")
		if version < 2 {
			c.i32("drained committables")
		}
		c.i32("failed committables")
	})
	return all
}

// committable reads a transaction that is prepared and not committed
// (KafkaCommittableSerializer).
func (c *cursor) committable(version int32, b []byte) Transaction {
	in := *c
	in.buf, in.off, in.base = b, 0, c.base+int64(c.off-len(b))
	if version != 1 {
		in.unsupported(0, "committable", "version %d (1 is supported)", version)
	}
	t := Transaction{Epoch: in.i16("epoch"), ProducerID: in.i64("producer id"), TransactionalID: in.transactionalID("transactional id"), Subtask: unknownSubtask}
	if in.err == nil && (t.Epoch < 0 || t.ProducerID < 0 || in.left() > 0) {
		in.corrupt(0, "committable", "not a valid KafkaSink committable")
	}
	c.err = in.err
	return t
}

// producer reads the state of a FlinkKafkaProducer (TwoPhaseCommitSinkFunction.StateSerializer).
// From Flink 1.15 on, a leading byte says whether a transaction is open.
func (c *cursor) producer() sinkState {
	older := *c
	s := c.producerState(true)
	if c.err != nil || c.left() > 0 {
		if t := older.producerState(false); older.err == nil && older.left() == 0 {
			*c = older
			return t
		}
	}
	return s
}

func (c *cursor) producerState(optional bool) (s sinkState) {
	if !optional || c.flag("open transaction") {
		c.producerTransaction(&s, true)
	}
	for range c.count(19, "transactions to commit") {
		c.producerTransaction(&s, false)
	}
	if !c.flag("context") {
		return s
	}
	for range c.count(3, "transactional ids") {
		s.ids = append(s.ids, c.transactionalID("transactional id"))
	}
	return s
}

// producerTransaction reads a transaction and when it began. A producer without
// transactions has neither id.
func (c *cursor) producerTransaction(s *sinkState, open bool) {
	t := Transaction{Subtask: unknownSubtask, Open: open}
	if c.flag("transactional id") {
		t.TransactionalID = c.transactionalID("transactional id")
	}
	t.ProducerID = c.i64("producer id")
	t.Epoch = c.i16("epoch")
	c.i64("start")
	if t.TransactionalID != "" {
		s.transactions = append(s.transactions, t)
	}
}

func (c *cursor) flag(what string) bool {
	b := c.i8(what)
	if c.err == nil && b != 0 && b != 1 {
		c.corrupt(c.off-1, what, "%d is neither 0 nor 1", b)
	}
	return b == 1
}

// elementOf names an element for an error.
func elementOf(h *stateHandle, i int) string { return fmt.Sprintf("%s element %d", h.name, i) }
