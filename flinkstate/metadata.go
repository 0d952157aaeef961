package flinkstate

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/files/memory"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

const (
	metadataMagic    = 0x4960672d // Checkpoints.HEADER_MAGIC_NUMBER
	masterStateMagic = 0xc96b1696 // MetadataV2V3SerializerBase.MASTER_STATE_MAGIC_NUMBER
	oldestMetadata   = 2
	newestMetadata   = 6
)

// metadata is what a _metadata file holds, with slices into its bytes.
type metadata struct {
	version      int32
	checkpointID int64
	kind         SnapshotKind
	kindReason   string // why the kind is not known
	operators    []operator
}

// operator is one operator as the metadata describes it.
type operator struct {
	Operator
	file          string // path of the metadata file
	at            int64  // byte of the metadata file at which it starts
	coordinator   []byte // nil when there is none
	coordinatorAt int64  // byte of the metadata file at which it starts
	readers       []stateHandle
	legacy        []stateHandle // of a FlinkKafkaConsumer

	beam     string        // the class name, if the state is a Beam reader's
	optional []stateHandle // states that a Kafka sink or a Beam reader may have stored
	raw      bool          // raw operator state
	channels int
	warnings []Warning
}

// headSize is one tar block, which is enough to recognize every format of archives.
const headSize = 512

// archives are the formats in which people pass a savepoint around.
var archives = []struct {
	name  string
	at    int
	magic string
}{
	{"gzip", 0, "\x1f\x8b"},
	{"zip", 0, "PK\x03\x04"},
	{"bzip2", 0, "BZh"},
	{"xz", 0, "\xfd7zXZ\x00"},
	{"zstd", 0, "\x28\xb5\x2f\xfd"},
	{"7z", 0, "7z\xbc\xaf\x27\x1c"},
	{"rar", 0, "Rar!\x1a\x07"},
	{"tar", 257, "ustar"},
}

// checkMagic returns an error unless head is the beginning of a metadata file.
func checkMagic(file string, head []byte) error {
	if len(head) < 4 || binary.BigEndian.Uint32(head) == metadataMagic {
		return nil // parseMetadata reports a file that is too short
	}
	for _, a := range archives {
		if len(head) > a.at && bytes.HasPrefix(head[a.at:], []byte(a.magic)) {
			return fmt.Errorf("%w: %s is an archive (%s): unpack it, and use the directory that contains %s", ErrUnsupported, escape.Name(file), a.name, metadataName)
		}
	}
	_, err := parseMetadata(file, head)
	return err
}

// parseMetadata reads the bytes of a whole metadata file
// (org.apache.flink.runtime.checkpoint.Checkpoints.loadCheckpointMetadata).
func parseMetadata(file string, b []byte) (*metadata, error) { return visitMetadata(file, b, nil) }

// visitMetadata is like parseMetadata, and also reports the position of each handle.
func visitMetadata(file string, b []byte, visit func(handlePlace)) (*metadata, error) {
	c := newCursor(file, 0, b)
	if m := c.i32("magic number"); m != metadataMagic {
		c.corrupt(0, "magic number", "%#08x, but a metadata file starts with %#08x: this is not the _metadata file of a savepoint, or it is damaged", uint32(m), metadataMagic)
	}
	m := &metadata{version: c.i32("version")}
	switch {
	case m.version < oldestMetadata:
		c.unsupported(4, "version", "metadata version %d, which Flink 1.3 and later also reject (versions %d to %d are supported)", m.version, oldestMetadata, newestMetadata)
	case m.version > newestMetadata:
		c.unsupported(4, "version", "metadata version %d is too new (versions %d to %d are supported)", m.version, oldestMetadata, newestMetadata)
	}
	m.checkpointID = c.i64("checkpoint id")
	if m.checkpointID < 0 {
		c.corrupt(c.off-8, "checkpoint id", "%d is negative", m.checkpointID)
	}
	for range c.count(8, "master states") {
		c.magic(masterStateMagic, "master state")
		c.sized("master state")
	}
	n := c.count(28, "operators")
	if err := memory.CheckPartitions(n); err != nil { // an operator takes about as much
		return nil, fmt.Errorf("%s declares %d operators: %w", file, n, err)
	}
	m.operators = make([]operator, 0, n)
	p := metadataParser{cursor: c, version: m.version, visit: visit}
	for i := 0; i < n && c.err == nil; i++ {
		m.operators = append(m.operators, p.operatorState())
	}
	c.operator = ""
	m.kind, m.kindReason = p.end()
	if c.err != nil {
		return nil, c.err
	}
	slices.SortStableFunc(m.operators, func(a, b operator) int { return cmp.Compare(a.ID, b.ID) })
	for i := 1; i < len(m.operators); i++ {
		if id := m.operators[i].ID; id == m.operators[i-1].ID {
			c.corrupt(int(m.operators[i].at), "operators", "operator %s appears twice", id)
			return nil, c.err
		}
	}
	return m, nil
}

// end reads what follows the operators. From version 4 on, that is the checkpoint's properties,
// which give the kind. Earlier versions have nothing there.
func (p *metadataParser) end() (kind SnapshotKind, reason string) {
	kind = KindUnknown
	reason = fmt.Sprintf("metadata version %d does not store the snapshot kind (it is stored from Flink 1.16, version %d)", p.version, KindVersion)
	if p.err == nil && p.version >= KindVersion {
		kind, reason = snapshotKind(p.javaStream("checkpoint properties"))
	}
	p.exhausted("end of the metadata", "the last structure")
	return kind, reason
}

// metadataParser is a cursor that knows the metadata version
// (MetadataV2Serializer to MetadataV6Serializer).
type metadataParser struct {
	*cursor
	version int32
	names   []string  // state names met so far
	states  []opState // of the handle that is being read
	number  uint32    // of the operator that is being read, from 1
	seen    []uint32  // by subtask, the last operator that has it
	bytes   int64     // of the streams that were read since addBytes
	visit   func(handlePlace)
}

func (p *metadataParser) operatorState() operator {
	op := operator{file: p.file, at: int64(p.off)}
	if p.version >= 5 {
		op.Name = p.utf("operator name")
		op.UID = p.utf("operator uid")
	}
	op.ID = hex.EncodeToString(p.take(16, "operator id"))
	p.operator = op.ID
	op.Parallelism = int(p.i32("parallelism"))
	if op.Parallelism < 0 || op.Parallelism > maxParallelism {
		p.corrupt(p.off-4, "parallelism", "%d is not between 0 and %d", op.Parallelism, maxParallelism)
	}
	op.MaxParallelism = int(p.i32("max parallelism"))
	if p.version == 2 {
		p.i32("chain length")
	} else {
		p.coordinator(&op)
	}
	at := p.off
	n := int(p.i32("number of subtasks"))
	switch {
	case p.err != nil:
		return op
	case n == -1 && p.version > 2:
		op.FullyFinished = true
		if op.coordinator != nil {
			p.corrupt(at, "number of subtasks", "a fully finished operator has coordinator state")
		}
		return op
	case n < 0 || n > p.left()/4:
		p.corrupt(at, "number of subtasks", "%d %s not fit into the remaining %s", n, english.Agree(n, "does", "do"), english.Count(p.left(), "byte"))
		return op
	}
	p.number++
	if more := op.Parallelism - len(p.seen); more > 0 {
		p.seen = append(p.seen, make([]uint32, more)...)
	}
	for i := 0; i < n && p.err == nil; i++ {
		p.subtaskState(&op)
	}
	p.subtask = -1
	slices.Sort(op.FinishedSubtasks)
	slices.SortFunc(op.States, func(a, b State) int { return cmp.Compare(a.Name, b.Name) })
	return op
}

// maxParallelism is the maximum number of subtasks of a Flink operator
// (KeyGroupRangeAssignment.UPPER_BOUND_MAX_PARALLELISM).
const maxParallelism = 1 << 15

// coordinator reads the state of the operator's coordinator, which Flink writes
// inline however big it is.
func (p *metadataParser) coordinator(op *operator) {
	at := p.off
	s := p.streamHandle("coordinator state", 0)
	switch {
	case p.err != nil || s.kind == streamNull:
	case s.kind != streamBytes:
		p.unsupported(at, "coordinator state", "handle type %d (Flink writes it inline)", s.kind)
	default:
		op.coordinator = s.inline
		op.coordinatorAt = s.at
		op.Bytes.Coordinator = int64(len(s.inline))
	}
}

func (p *metadataParser) subtaskState(op *operator) {
	at := p.off
	i := p.i32("subtask index")
	finished := i < 0 && p.version > 2
	if finished {
		i = -(i + 1)
	}
	switch {
	case p.err != nil:
		return
	case i < 0 || int(i) >= op.Parallelism:
		p.corrupt(at, "subtask index", "subtask %d is not one of the %d subtasks", i, op.Parallelism)
		return
	case p.seen[i] == p.number:
		p.corrupt(at, "subtask index", "subtask %d appears twice", i)
		return
	}
	p.seen[i] = p.number
	if finished {
		op.FinishedSubtasks = append(op.FinishedSubtasks, int(i))
		return
	}
	p.subtask = int(i)
	if p.version == 2 {
		p.i64("duration")
		if n := p.i32("legacy states"); n != 0 {
			p.unsupported(p.off-4, "legacy states", "state of Flink 1.1, which Flink itself no longer reads")
		}
	}
	p.bytes = 0
	if p.i32("managed operator state") != 0 {
		p.managedState(op)
	}
	p.addBytes(&op.Bytes.Operator)
	if p.i32("raw operator state") != 0 {
		if s := p.operatorHandle("raw operator state"); s.kind != streamNull && s.kind != streamEmptySegment {
			op.raw = true
		}
	}
	p.addBytes(&op.Bytes.Raw)
	for _, what := range []string{"managed keyed state", "raw keyed state"} {
		if p.keyedHandle(what, 0) {
			op.Keyed = true
		}
	}
	p.addBytes(&op.Bytes.Keyed)
	if p.version >= 3 {
		for _, what := range []string{"input channel state", "result subpartition state"} {
			for range p.count(1, what) {
				size := p.channelHandle(what)
				if p.err != nil {
					return
				}
				op.channels++
				op.Bytes.Channels = saturate(op.Bytes.Channels, size)
			}
		}
	}
}

// managedState keeps what may hold positions and skips the rest.
func (p *metadataParser) managedState(op *operator) {
	stream := p.operatorHandle("managed operator state")
	if p.err != nil {
		return
	}
	hint := slices.ContainsFunc(p.states, func(s opState) bool { return isProducerHint(s.name) })
	for i, s := range p.states {
		op.list(s)
		if len(op.States) > maxStates {
			p.unsupported(s.at, s.name, "more than %d states in one operator", maxStates)
			return
		}
		var kept *[]stateHandle
		switch s.name {
		case readerState:
			p.mode(s, splitDistribute, "the splits of a source are SPLIT_DISTRIBUTE")
			kept = &op.readers
		case legacyState:
			p.mode(s, union, "the offsets of a FlinkKafkaConsumer are UNION")
			kept = &op.legacy
		case legacyOldState, writerState, committerState, endOfInputState:
			kept = &op.optional
		case producerHint, producerOldHint, producerState:
			if hint {
				kept = &op.optional
			}
		}
		if kept != nil {
			*kept = append(*kept, p.stateHandle(i, stream))
		}
	}
}

// list adds one subtask's part of a state to the inventory.
func (op *operator) list(s opState) {
	if listed := op.state(s.name); listed.Kind != "" {
		listed.Elements += s.offsets.len()
		return
	}
	op.States = append(op.States, State{Name: s.name, Kind: stateKinds[s.mode], Elements: s.offsets.len()})
}

// state returns the entry of a state in the inventory. For a state that the operator lacks, it
// returns an empty entry that is not stored.
func (op *Operator) state(name string) *State {
	for i := range op.States {
		if op.States[i].Name == name {
			return &op.States[i]
		}
	}
	return &State{}
}

var stateKinds = [...]StateKind{splitDistribute: ListState, union: UnionListState, broadcast: BroadcastState}

// addBytes adds the declared sizes of the handles read since the last call to a total.
func (p *metadataParser) addBytes(to *int64) {
	*to = saturate(*to, p.bytes)
	p.bytes = 0
}

// saturate adds two sizes without overflow, because a crafted file can declare any size.
func saturate(a, b int64) int64 { return min(a, math.MaxInt64-b) + b }

func (p *metadataParser) mode(s opState, want int8, why string) {
	if s.mode != want {
		p.corrupt(s.at, s.name, "distribution mode %d, but %s (%d)", s.mode, why, want)
	}
}

// stateHandle builds a handle for one of the states just read, whose elements are in stream.
func (p *metadataParser) stateHandle(i int, stream stream) stateHandle {
	s := p.states[i]
	h := stateHandle{name: s.name, subtask: p.subtask, at: int64(s.at), offsets: s.offsets, stream: stream}
	for j, o := range p.states {
		if j != i && len(o.offsets) > 0 {
			h.others = append(h.others, o.offsets)
		}
	}
	return h
}

// completeInventory completes an operator's inventory. It records what each state holds,
// and which state a job that only copies records would not have. src is the operator's
// source, or nil.
func (op *operator) completeInventory(src *Source) {
	if src != nil {
		op.state(readerState).Holds = "splits of a " + string(src.Kind)
		op.state(legacyState).Holds = "offsets of a " + string(src.Kind)
	}
	note := func(format string, args ...any) {
		op.BeyondCopying = append(op.BeyondCopying, fmt.Sprintf(format, args...))
	}
	if op.Keyed {
		note("keyed state of %d bytes", op.Bytes.Keyed)
	}
	if op.raw {
		note("raw operator state of %d bytes", op.Bytes.Raw)
	}
	for _, s := range op.States {
		switch {
		case s.Name == legacyOldState && op.beam != "":
			note("%s: %d", s.Holds, s.Elements)
		case s.Elements == 0 || s.Holds != "" || s.NotRead != "":
		case s.Name == readerState && op.Skipped == skippedHybrid:
			note("splits of a HybridSource: %d", s.Elements)
		case s.Name == readerState && op.Skipped == skippedSeaTunnel:
			note("splits of SeaTunnel's Kafka source: %d", s.Elements)
		case s.Name == readerState:
			note("splits of a non-Kafka source: %d", s.Elements)
		default:
			note("%s state %q, which does not belong to a Kafka source or sink: elements: %d", s.Kind, s.Name, s.Elements)
		}
	}
}
