package flinkstate

import (
	"encoding/binary"
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Reasons for which an operator is not among the sources.
const (
	skippedNoSource     = "has no source splits"
	skippedFinished     = "has fully finished and stores no state, so it is not known whether it was a source"
	skippedOther        = "holds splits of another type of source"
	skippedHybrid       = "is a HybridSource that has switched to Kafka; its splits are not supported"
	skippedSeaTunnel    = "is SeaTunnel's Kafka source, whose splits are not supported: take the offsets from the job's consumer group instead"
	skippedUnknownEnum  = "holds no split and has an unknown enumerator, so its source type is unknown"
	skippedUnidentified = "holds no split and its enumerator lists no partition, so its source type is unknown"
	skippedDynamic      = "is a DynamicKafkaSource whose readers and enumerator list no partition"
	skippedBeam         = "is an Apache Beam reader (%s), whose positions are not supported"
	skippedNoEnum       = "holds no split and has no enumerator, so its source type is unknown"
)

// seaTunnelSplit is the class of the Java objects in which SeaTunnel's Kafka source stores its splits.
const seaTunnelSplit = "org.apache.seatunnel.connectors.seatunnel.kafka.source.KafkaSourceSplit"

// source classifies the operator after all its elements are read. If the operator is
// not a Kafka source, it returns nil and sets op.Skipped.
func (r *sourceReader) source(m *metadata) (*Source, []Warning, error) {
	op := r.op
	switch {
	case op.FullyFinished:
		op.Skipped = skippedFinished
		return nil, []Warning{op.warn(OperatorFinished, "all subtasks have finished and no state is stored; if the operator was a source, its positions are lost")}, nil
	case len(op.legacy) > 0:
		return r.legacySource(m)
	case len(op.readers) == 0 && op.coordinator == nil && op.beam != "":
		op.Skipped = fmt.Sprintf(skippedBeam, op.beam)
		return nil, nil, nil
	case len(op.readers) == 0 && op.coordinator == nil:
		op.Skipped = skippedNoSource
		return nil, nil, nil
	}
	kafka := r.splits.len() - r.dynamic
	switch {
	case kafka > 0 && r.dynamic+r.other > 0:
		return nil, nil, r.first.corrupt(op, fmt.Sprintf("not a valid KafkaSource split, although %s of the operator %s", english.Count(kafka, "other element"), english.Agree(kafka, "is", "are")))
	case r.dynamic > 0 && r.other > 0:
		return nil, nil, op.corrupt(fmt.Sprintf("%d of its splits %s, but %d %s not",
			r.dynamic, english.Agree(r.dynamic, "is a valid DynamicKafkaSource split", "are valid DynamicKafkaSource splits"), r.other, english.Agree(r.other, "is", "are")))
	}
	ix, err := r.index()
	if err != nil {
		return nil, nil, err
	}
	if r.other == 0 { // the operator is a source, unless its enumerator state shows otherwise
		ix.begin()
		defer ix.wait()
	}
	e := r.enumerator(ix)
	known := e.kind == enumKafka || e.kind == enumDynamic
	switch {
	case r.newer != nil:
		return nil, nil, r.newer.unsupported(op, fmt.Sprintf("split serializer version %d, in an element that looks like a Kafka split (version 0 of the KafkaSource and 1 of the DynamicKafkaSource are supported)", r.newer.version))
	case r.other > 0 && known:
		return nil, nil, r.first.corrupt(op, fmt.Sprintf("unknown split format, version %d, although the enumerator belongs to a Kafka source", r.first.version))
	case r.other > 0 && r.hybrid:
		op.Skipped = skippedHybrid
		return nil, []Warning{op.warn(SourceUnidentified, "the operator "+skippedHybrid)}, nil
	case r.other > 0 && r.seaTunnel:
		op.Skipped = skippedSeaTunnel
		return nil, []Warning{op.warn(SourceUnidentified, "the operator "+skippedSeaTunnel)}, nil
	case r.other > 0:
		op.Skipped = skippedOther
		return nil, nil, nil
	case r.splits.len() > 0 && e.err != nil:
		return nil, nil, e.err
	case kafka > 0 && e.kind == enumDynamic, r.dynamic > 0 && e.kind == enumKafka:
		return nil, nil, op.corrupt("the readers' splits and the enumerator belong to different types of source")
	case r.dynamic > 0, e.kind == enumDynamic && len(e.splits) > 0:
		return r.enumeratedSource(DynamicKafkaSource, e, ix)
	case kafka > 0, e.kind == enumKafka:
		return r.enumeratedSource(KafkaSource, e, ix)
	case len(op.readers) == 0:
		op.Skipped = skippedNoSource
		return nil, nil, nil
	}
	return nil, []Warning{r.unidentified(e)}, nil
}

// unidentified is for a source that has found nothing to read.
func (r *sourceReader) unidentified(e enumState) Warning {
	switch {
	case e.kind == enumNone:
		r.op.Skipped = skippedNoEnum
	case e.kind == enumDynamic:
		r.op.Skipped = skippedDynamic
	case e.kind == enumOther:
		r.op.Skipped = skippedUnknownEnum
	case e.discovery == DiscoveryUnfinished:
		r.op.Skipped = skippedUnidentified + "; if it is a KafkaSource, its initial discovery had not finished"
	default:
		r.op.Skipped = skippedUnidentified
	}
	return r.op.warn(SourceUnidentified, "the operator "+r.op.Skipped)
}

// enumerator reads the coordinator's state, omitting the partitions that a reader holds.
func (r *sourceReader) enumerator(ix *splitIndex) enumState {
	if r.op.coordinator == nil {
		return enumState{kind: enumNone, discovery: DiscoveryUnknown}
	}
	c := newCursor(r.op.file, r.op.coordinatorAt, r.op.coordinator)
	c.operator = r.op.ID
	return parseEnumerator(c, r.topics, ix.holds, r.dynamic > 0)
}

// enumeratedSource combines the readers' partitions with those that only the enumerator knows.
func (r *sourceReader) enumeratedSource(kind Kind, e enumState, ix *splitIndex) (*Source, []Warning, error) {
	held := r.splits.len()
	if len(e.splits) > 0 {
		for i := range e.splits {
			r.splits.add(&e.splits[i])
		}
		var err error
		if ix, err = r.index(); err != nil {
			return nil, nil, err
		}
	}
	op := r.op
	s := op.source(kind, ix)
	s.Discovery, s.Clusters = e.discovery, e.clusters
	return s, r.warnings(e, held), nil
}

func (op *operator) source(kind Kind, ix *splitIndex) *Source {
	return &Source{
		OperatorID:       op.ID,
		UID:              op.UID,
		Name:             op.Name,
		Kind:             kind,
		Parallelism:      op.Parallelism,
		FinishedSubtasks: op.FinishedSubtasks,
		Discovery:        DiscoveryUnknown,
		Partitions:       ix.positions(),
	}
}

// warnings returns the warnings about a source that has an enumerator.
func (r *sourceReader) warnings(e enumState, held int) []Warning {
	op := r.op
	var ws []Warning
	add := func(code WarningCode, format string, args ...any) {
		ws = append(ws, op.warn(code, fmt.Sprintf(format, args...)))
	}
	gone, bounded := 0, 0
	for _, state := range r.splits.states {
		if state == splitAssigned {
			gone++
		}
	}
	for i, stop := range r.splits.stops {
		if stop != noStop && (i >= len(r.splits.states) || r.splits.states[i] == splitHeld) {
			bounded++
		}
	}
	foreign := ""
	if n := held - (e.listed - len(e.splits)); n > 0 && e.kind == enumKafka {
		foreign = fmt.Sprintf("; readers hold partitions that the enumerator does not know: %d (a state file may be damaged or belong to another source)", n)
	}
	switch {
	case gone > 0 && held == 0:
		add(SourceFinished, "no reader holds a split; partitions that the enumerator had assigned: %d; they reached their stopping offsets, or their readers finished, and their last offsets are not stored", gone)
	case gone > 0:
		add(SplitsFinished, "partitions that the enumerator had assigned and no reader holds: %d; they reached their stopping offsets, or their readers finished, and their last offsets are not stored%s", gone, foreign)
	}
	if bounded > 0 {
		add(SplitsBounded, "splits with a stopping offset, at which the job would have ended: %d", bounded)
	}
	if n := len(op.FinishedSubtasks); n > 0 {
		add(SubtasksFinished, "finished subtasks, which hold no split any more: %d of %d", n, op.Parallelism)
	}
	if n := op.Parallelism - len(op.FinishedSubtasks) - len(op.readers); n > 0 {
		add(SubtaskMissing, "subtasks that have neither finished nor stored their splits: %d of %d", n, op.Parallelism)
	}
	switch {
	case e.kind == enumNone:
		add(EnumeratorMissing, "there is no enumerator state, so partitions that no reader holds are not known")
	case e.discovery == DiscoveryUnfinished:
		add(DiscoveryNotFinished, "the initial partition discovery had not finished, so the state may not list all partitions")
	}
	return ws
}

func (op *operator) warn(code WarningCode, text string) Warning {
	return Warning{Code: code, OperatorID: op.ID, UID: op.UID, Name: op.Name, Text: text}
}

func (op *operator) unsupported(what string) error {
	return &UnsupportedError{File: op.file, Offset: op.at, Structure: "operator " + label(op.ID, op.UID, op.Name), What: what}
}

func (op *operator) corrupt(reason string) error {
	return &CorruptError{File: op.file, Offset: op.at, Structure: "operator " + label(op.ID, op.UID, op.Name), Reason: reason}
}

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
	e := enumState{discovery: DiscoveryUnknown}
	at := c.off + 4
	body := c.sized(enumWhat)
	if c.err == nil && (serde < 0 || serde > 1) {
		c.unsupported(0, "coordinator version", "version %d (0 and 1 are supported)", serde)
	}
	// Version 0 has the state of Flink's own split assignment tracker at the
	// end, which repeats what the readers hold.
	if c.err == nil && serde == 1 && c.left() > 0 {
		c.corrupt(c.off, "coordinator state", "%s the enumerator state", english.Phrase(c.left(), "byte follows", "bytes follow"))
	}
	e.err = c.err
	if e.err != nil {
		e.kind = enumOther
		return e
	}
	in := *c
	in.buf, in.off, in.base = body, 0, c.base+int64(at)
	in.within = fmt.Sprintf("%s version %d", enumWhat, version)
	plain := func() enumState {
		topics.in(nil)
		return kafkaEnumerator(in, version, topics, known)
	}
	first, second := plain, func() enumState { return dynamicEnumerator(in, version, topics, known) }
	if dynamic {
		first, second = second, first
	}
	e = first()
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
	e := enumState{discovery: DiscoveryUnknown}
	p := enumParser{cursor: &c, topics: topics, known: known, enum: &e}
	p.state(version)
	if p.err == nil && p.left() > 0 {
		p.corrupt(p.off, "end", "%s", english.Phrase(p.left(), "byte follows", "bytes follow"))
	}
	e.err = p.err
	switch {
	case e.err != nil:
		e.kind = enumOther
	case p.seen > 0:
		e.kind, e.listed = enumKafka, p.seen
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
	enum   *enumState
	seen   int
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
	switch b := p.i8("initial discovery"); {
	case p.err != nil:
	case b == 0:
		p.enum.discovery = DiscoveryUnfinished
	case b == 1:
		p.enum.discovery = DiscoveryFinished
	default:
		p.corrupt(p.off-1, "initial discovery", "%d is neither 0 nor 1", b)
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
	p.seen++
	return true
}

// partition reads a partition without offsets, and its state unless that is
// given.
func (p *enumParser) partition(st splitState) {
	at := p.off
	name := p.raw("partition")
	partition := p.i32("partition")
	if st == splitStored {
		st = p.assignment()
	}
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
	if st == splitStored {
		st = p.assignment()
	}
	if p.err != nil {
		return
	}
	var s split
	if !s.parse(b, p.topics) {
		p.corrupt(at, "split", "not a valid KafkaSource split")
		return
	}
	s.subtask, s.state = fromEnumerator, st
	p.keep(s)
}

func (p *enumParser) assignment() splitState {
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
	p.seen++
	held := p.known(s.topic, s.partition)
	switch {
	case !held:
		p.enum.splits = append(p.enum.splits, s)
	case s.state == splitUnassigned:
		p.corrupt(p.off, "assignment", "%s-%d is unassigned, yet a reader holds it", p.topics.names[s.topic], s.partition)
	}
}

// amongSources returns the warnings that involve several sources.
func amongSources(sources []Source) []Warning {
	ws := sharedPartitions(sources)
	for i := range sources {
		s := &sources[i]
		if ids := s.clusterIDs(); len(ids) > 1 {
			ws = append(ws, s.warn(SeveralClusters, "the source holds partitions of %d clusters, %q; positions must come from one cluster", len(ids), ids))
		}
	}
	return ws
}

func (s *Source) warn(code WarningCode, format string, args ...any) Warning {
	return Warning{Code: code, OperatorID: s.OperatorID, UID: s.UID, Name: s.Name, Text: fmt.Sprintf(format, args...)}
}

// sharedPartitions warns about partitions that two sources hold. The job copied them
// twice, and neither offset is a safe cutover offset.
func sharedPartitions(sources []Source) []Warning {
	var ws []Warning
	for i := range sources {
		for j := i + 1; j < len(sources); j++ {
			a, b := &sources[i], &sources[j]
			if n, first := commonPartitions(a.Partitions, b.Partitions); n > 0 {
				ws = append(ws, a.warn(PartitionsShared, "the source shares %s with operator %s (the first is %s); the two sources are not merged",
					english.Count(n, "partition"), label(b.OperatorID, b.UID, b.Name), first))
			}
		}
	}
	return ws
}

// commonPartitions counts the partitions that two sorted lists share. Cluster names are compared
// only if both lists have them.
func commonPartitions(a, b []offsetmap.Position) (n int, first offsetmap.TopicPartition) {
	for len(a) > 0 && len(b) > 0 {
		switch d := a[0].Compare(b[0].TopicPartition); {
		case d < 0:
			a = a[1:]
		case d > 0:
			b = b[1:]
		default:
			k, l := sameTopicPartition(a), sameTopicPartition(b)
			if shareCluster(a[:k], b[:l]) {
				n++
				if n == 1 {
					first = a[0].TopicPartition
				}
			}
			a, b = a[k:], b[l:]
		}
	}
	return n, first
}

// sameTopicPartition counts the positions at the start of a sorted list that have the same topic
// and partition, and differ only in their cluster.
func sameTopicPartition(ps []offsetmap.Position) int {
	n := 1
	for n < len(ps) && ps[n].TopicPartition == ps[0].TopicPartition {
		n++
	}
	return n
}

func shareCluster(a, b []offsetmap.Position) bool {
	seen := make(map[string]bool, len(a))
	for i := range a {
		seen[a[i].Cluster] = true
	}
	for i := range b {
		if b[i].Cluster == "" || seen[""] || seen[b[i].Cluster] {
			return true
		}
	}
	return false
}

// hybridWrapsKafka reports whether b is a HybridSource split (flink-connector-base,
// HybridSourceSplitSerializer versions 0 and 1) that wraps a KafkaSource split. Such
// splits are reported but not used, because the HybridSource may have switched sources
// or be about to.
func hybridWrapsKafka(version int32, b []byte) bool {
	if version != 0 && version != 1 {
		return false
	}
	c := newCursor("", 0, b)
	c.i32("index of the source")
	c.raw("split id")
	kafka := c.i32("wrapped version") == 0
	wrapped := c.take(c.count(1, "wrapped split"), "wrapped split")
	if version == 1 {
		c.i8("finished")
	}
	return kafka && c.err == nil && c.left() == 0 && new(split).parse(wrapped, newTopicTable())
}
