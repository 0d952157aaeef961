package flinkstate

import (
	"encoding/binary"
	"fmt"
)

const enumWhat = "enumerator state"

// enumKind says whose enumerator wrote a coordinator's state.
type enumKind uint8

const (
	enumNone    enumKind = iota // there is no state
	enumKafka                   // a KafkaSource's, which names a partition
	enumEmpty                   // lists no partition, so it may belong to any source
	enumDynamic                 // a DynamicKafkaSource's
	enumOther
)

// enumState is what a coordinator's state says.
type enumState struct {
	kind      enumKind
	discovery Discovery
	clusters  []Cluster // of a DynamicKafkaSource
	// splits holds the partitions for which known was false, with state splitAssigned or
	// splitUnassigned.
	splits []split
	listed int   // partitions that a KafkaSource's enumerator lists, whether held or not
	err    error // why it is neither enumKafka nor enumDynamic
}

// knownFunc says whether a reader holds a partition that the enumerator names.
type knownFunc func(topic uint32, partition int32) bool

// parseEnumerator reads the state of a source's coordinator
// (SourceCoordinator.writeCheckpointBytes): two version numbers, then the enumerator's
// state. It omits partitions for which known is true. KafkaSource and
// DynamicKafkaSource enumerators use overlapping version numbers, so dynamic says which
// type of splits the readers hold.
func parseEnumerator(c *cursor, topics *topicTable, known knownFunc, dynamic bool) enumState {
	serde := c.i32("coordinator version")
	version := c.i32("enumerator version")
	in := c.nested(enumWhat)
	switch serde {
	case 0: // the state of Flink's own split assignment tracker follows, which repeats what the readers hold
	case 1:
		c.exhausted("coordinator state", "the enumerator state")
	default:
		c.unsupported(0, "coordinator version", "version %d (0 and 1 are supported)", serde)
	}
	if c.err != nil {
		return enumState{kind: enumOther, discovery: DiscoveryUnknown, err: c.err}
	}
	in.within = fmt.Sprintf("%s version %d, ", enumWhat, version)
	first := func() enumState {
		topics.in(nil)
		return kafkaEnumerator(in, version, topics, known)
	}
	second := func() enumState { return dynamicEnumerator(in, version, topics, known) }
	if dynamic {
		first, second = second, first
	}
	e := first()
	if e.err == nil {
		return e
	}
	if other := second(); other.err == nil {
		return other
	}
	return e
}

// kafkaEnumerator reads the state of a KafkaSource's enumerator to its last byte
// (KafkaSourceEnumStateSerializer).
func kafkaEnumerator(c cursor, version int32, topics *topicTable, known knownFunc) enumState {
	p := enumParser{cursor: &c, topics: topics, known: known, enum: enumState{discovery: DiscoveryUnknown}}
	p.state(version)
	return p.enum.finished(&c, enumKafka, p.enum.listed)
}

// finished completes a state that c has read. The state is of the given kind if it is valid and has entries.
func (e enumState) finished(c *cursor, kind enumKind, entries int) enumState {
	c.exhausted("end", "the state")
	switch e.err = c.err; {
	case e.err != nil:
		e.kind = enumOther
	case entries > 0:
		e.kind = kind
	default:
		e.kind = enumEmpty
	}
	return e
}

// splitStored says that the state of each split follows it.
const splitStored splitState = 0

type enumParser struct {
	*cursor
	topics *topicTable
	known  knownFunc
	enum   enumState
}

// state reads what KafkaSourceEnumStateSerializer writes.
func (p *enumParser) state(version int32) {
	switch version {
	case 0: // SerdeUtils.serializeSplitAssignments: splits by subtask
		n := p.count(8, "subtasks")
		p.splitVersion()
		for range n {
			p.i32("subtask")
			for range p.count(4+splitFixed, "splits") {
				p.split(splitAssigned)
			}
		}
	case 1: // assigned partitions
		for range p.count(6, "partitions") {
			if !p.usual(false) {
				p.partition(splitAssigned)
			}
		}
	case 2: // partitions with their state
		for range p.count(10, "partitions") {
			if !p.usual(true) {
				p.partition(splitStored)
			}
		}
		p.discovery()
	case 3: // splits with their state
		n := p.count(4+splitFixed+4, "splits")
		p.splitVersion()
		for range n {
			p.split(splitStored)
		}
		p.discovery()
	default:
		p.unsupported(0, "version", "enumerator state version %d (0 to 3 are supported)", version)
	}
}

func (p *enumParser) splitVersion() {
	if v := p.i32("split version"); v != 0 {
		p.unsupported(p.off-4, "split version", "split serializer version %d (0 is supported)", v)
	}
}

func (p *enumParser) discovery() {
	p.enum.discovery = DiscoveryUnfinished
	if p.flag("initial discovery") {
		p.enum.discovery = DiscoveryFinished
	}
}

// usual is the fast path that skips an assigned partition that a reader holds. It
// returns false for all other cases, including errors, which partition handles.
func (p *enumParser) usual(stored bool) bool {
	b := p.buf[p.off:]
	if p.err != nil || len(b) < 2 {
		return false
	}
	n := 2 + int(binary.BigEndian.Uint16(b))
	end := n + 4
	if stored {
		end += 4
	}
	if len(b) < end || stored && binary.BigEndian.Uint32(b[n+4:]) != 0 {
		return false
	}
	partition := int32(binary.BigEndian.Uint32(b[n:]))
	topic, ok := p.topics.find(b[2:n]) // the order is that of a Java hash set
	if !ok || partition < 0 || !p.known(topic, partition) {
		return false
	}
	p.off += end
	p.enum.listed++
	return true
}

// partition reads a partition without offsets, and its state unless that is
// given.
func (p *enumParser) partition(st splitState) {
	at := p.off
	name := p.raw("partition")
	partition := p.i32("partition")
	st = p.assignment(st)
	if p.err != nil {
		return
	}
	id, ok := p.topics.id(name)
	if !ok || partition < 0 {
		p.corrupt(at, "partition", "invalid topic name or partition number")
		return
	}
	p.keep(split{topic: id, partition: partition, start: noStart, stop: noStop, subtask: fromEnumerator, state: st})
}

// split reads a partition with its starting and stopping offsets.
func (p *enumParser) split(st splitState) {
	at := p.off
	b := p.sized("split")
	st = p.assignment(st)
	if p.err != nil {
		return
	}
	var s split
	if !s.parse(b, p.topics) {
		p.corrupt(at, "split", "not a valid KafkaSource split")
		return
	}
	s.subtask = fromEnumerator
	s.state = st
	p.keep(s)
}

// assignment reads the state of a split if it is stored, and returns the given one otherwise.
func (p *enumParser) assignment(given splitState) splitState {
	if given != splitStored {
		return given
	}
	switch v := p.i32("assignment"); v {
	case 0:
		return splitAssigned
	case 1:
		return splitUnassigned
	default:
		p.corrupt(p.off-4, "assignment", "status %d is neither assigned (0) nor unassigned (1)", v)
		return splitAssigned
	}
}

func (p *enumParser) keep(s split) {
	p.enum.listed++
	switch {
	case !p.known(s.topic, s.partition):
		p.enum.splits = append(p.enum.splits, s)
	case s.state == splitUnassigned:
		p.corrupt(p.off, "assignment", "%s-%d is unassigned, yet a reader holds it", p.topics.names[s.topic], s.partition)
	}
}
