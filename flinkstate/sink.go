package flinkstate

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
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

// optionalState is what was found in the optional state of one subtask. Such a state holds no
// positions, so a failure to read it is only noted in the inventory.
type optionalState struct {
	prefixes     []string
	ids          []string // of a FlinkKafkaProducer's pool
	transactions []Transaction
	beam         string // the class of an Apache Beam reader
	parsed       bool   // at least one element is valid
	err          error
}

func (s *optionalState) add(more optionalState) {
	s.prefixes = append(s.prefixes, more.prefixes...)
	s.ids = append(s.ids, more.ids...)
	s.transactions = append(s.transactions, more.transactions...)
	s.beam = cmp.Or(more.beam, s.beam)
}

// javaObjectStart precedes the class name of a serialized object (ObjectStreamConstants: magic, version,
// TC_OBJECT and TC_CLASSDESC).
const javaObjectStart = "\xac\xed\x00\x05sr"

var beamClass = regexp.MustCompile(`^org\.apache\.beam\.[\w.$]{0,496}$`)

// beamClassOf returns the class of the Apache Beam object with which b starts, or "". Beam's reader
// stores its positions in the default state, as pairs of a serialized source and its progress
// (org.apache.beam.runners.flink UnboundedSourceWrapper.stateForCheckpoint). Only the class name
// is read, because the rest is specific to Beam and the job.
func beamClassOf(b []byte) string {
	rest, ok := bytes.CutPrefix(b, []byte(javaObjectStart))
	if !ok {
		return ""
	}
	return string(beamClass.Find(newCursor("", 0, rest).raw("class")))
}

// inspect reads the elements of an optional state into h.content.
func (h *stateHandle) inspect(operator string, src bytesAt) error {
	if isProducerHint(h.name) {
		h.content.parsed = true // only counters, which do not need to be parsed
		return nil
	}
	var failed error
	err := h.elements(operator, src, func(b []byte, at int64, i int) {
		if h.name == legacyOldState {
			h.content.add(optionalState{beam: beamClassOf(b)})
			return
		}
		c := newCursor(src.file, at, b)
		c.operator = operator
		c.subtask = h.subtask
		c.within = elementName(h.name, i) + ", "
		if s := parseSink(h.name, c); c.err == nil {
			h.content.add(s)
			h.content.parsed = true
		}
		failed = cmp.Or(failed, c.err)
	})
	return cmp.Or(err, failed)
}

// sinkContents says what the states of Kafka sinks hold.
var sinkContents = map[string]string{
	writerState:     "writers of a KafkaSink",
	committerState:  "transactions that a KafkaSink has prepared",
	producerState:   "transactions of a FlinkKafkaProducer",
	producerHint:    "transactional id counters of a FlinkKafkaProducer",
	producerOldHint: "transactional id counters of a FlinkKafkaProducer",
	endOfInputState: "whether the input of a sink has ended",
}

// summarize records in the inventory what the optional states hold, after all of them are read.
// It returns the operator's sink, or nil if nothing is known about one.
func (op *operator) summarize() *Sink {
	var all optionalState
	kind := KafkaSink
	failures := map[string]error{} // by state
	for _, h := range op.optional {
		all.add(*h.content)
		if h.name == producerState && h.content.parsed {
			kind = FlinkKafkaProducer
		}
		switch state := op.state(h.name); {
		case h.name == legacyOldState:
		case h.content.err != nil:
			if earlier := failures[h.name]; earlier == nil || errors.Is(earlier, errNotOpened) { // any other reason says more
				failures[h.name] = h.content.err
				state.NotRead = h.content.err.Error()
				state.Holds = ""
			}
		case h.content.parsed && state.NotRead == "":
			state.Holds = sinkContents[h.name]
		}
	}
	if op.beam = all.beam; op.beam != "" {
		op.state(legacyOldState).Holds = fmt.Sprintf("positions of %s, an Apache Beam reader", op.beam)
	}
	if len(all.prefixes)+len(all.ids)+len(all.transactions) == 0 {
		return nil
	}
	slices.SortFunc(all.transactions, func(a, b Transaction) int {
		return cmp.Or(cmp.Compare(a.TransactionalID, b.TransactionalID), cmp.Compare(a.ProducerID, b.ProducerID),
			cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.CheckpointID, b.CheckpointID), cmp.Compare(a.Subtask, b.Subtask))
	})
	return &Sink{
		OperatorID: op.ID, UID: op.UID, Name: op.Name, Kind: kind,
		TransactionalIDPrefixes: sortedSet(all.prefixes), TransactionalIDs: sortedSet(all.ids), Transactions: slices.Compact(all.transactions),
	}
}

// sortedSet sorts names in place, and removes duplicates.
func sortedSet(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}

// errNotOpened explains why a sink's state is not read by default.
var errNotOpened = errors.New("the state is in a separate file, which was not opened (WithSinkFiles)")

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

// parseSink parses one complete element of a sink's state.
func parseSink(name string, c *cursor) optionalState {
	var s optionalState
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
	c.exhausted("end", "the element")
	return s
}

// versioned enters what SimpleVersionedSerialization wrote.
func (c *cursor) versioned(what string) int32 {
	v := c.i32(what)
	at := c.off
	if n := int(c.i32(what)); n != c.left() {
		c.corrupt(at, what, "a length of %d, but %s left", n, english.Phrase(c.left(), "byte is", "bytes are"))
	}
	return v
}

// transactionalID reads a transactional id, which is never empty.
func (c *cursor) transactionalID(what string) string {
	at := c.off
	id := c.utf(what)
	if id == "" {
		c.corrupt(at, what, "it is empty")
	}
	return id
}

// writer reads the state of a KafkaSink's writer (KafkaWriterStateSerializer).
func (c *cursor) writer() (s optionalState) {
	v := c.versioned("writer state")
	if v != 1 && v != 2 {
		c.unsupported(0, "writer state", "version %d (1 and 2 are supported)", v)
	}
	s.prefixes = []string{c.transactionalID("prefix of transactional ids")}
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
func (c *cursor) committer() (s optionalState) {
	v := c.versioned("committer state")
	c.magic(committerMagic, "committer state")
	switch v {
	case 1:
		version := c.i32("version of committables")
		for range c.count(4, "committables") {
			s.transactions = append(s.transactions, c.committable(version))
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
		in := c.nested(what)
		each(version, &in)
		in.exhausted(what, "the entry")
		if c.err = in.err; c.err != nil {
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
			t := c.committable(c.i32("version of the committable"))
			t.CheckpointID = id
			t.Subtask = subtask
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
func (c *cursor) committable(version int32) Transaction {
	in := c.nested("committable")
	if version != 1 {
		in.unsupported(0, "committable", "version %d (1 is supported)", version)
	}
	t := Transaction{Epoch: in.i16("epoch"), ProducerID: in.i64("producer id"), TransactionalID: in.transactionalID("transactional id"), Subtask: unknownSubtask}
	if t.Epoch < 0 || t.ProducerID < 0 || in.left() > 0 {
		in.corrupt(0, "committable", "not a valid KafkaSink committable")
	}
	c.err = in.err
	return t
}

// producer reads the state of a FlinkKafkaProducer (TwoPhaseCommitSinkFunction.StateSerializer).
// From Flink 1.15 on, a leading byte says whether a transaction is open.
func (c *cursor) producer() optionalState {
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

func (c *cursor) producerState(optional bool) (s optionalState) {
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
func (c *cursor) producerTransaction(s *optionalState, open bool) {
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
