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
func (r *sourceReader) source(m *metadata) (*Source, error) {
	op := r.op
	switch plain := len(op.readers) == 0 && op.coordinator == nil; {
	case op.FullyFinished:
		op.warn(OperatorFinished, "all subtasks have finished and no state is stored; if the operator was a source, its positions are lost")
		return op.skip(skippedFinished)
	case len(op.legacy) > 0:
		return r.legacySource(m)
	case plain && op.beam != "":
		return op.skip(fmt.Sprintf(skippedBeam, op.beam))
	case plain:
		return op.skip(skippedNoSource)
	}
	kafka := r.splits.len() - r.dynamic
	switch {
	case kafka > 0 && r.dynamic+r.other > 0:
		return nil, r.notLikeTheOthers("KafkaSource split", kafka)
	case r.dynamic > 0 && r.other > 0:
		return nil, op.spot().corrupt("%s, but %s not",
			english.Phrase(r.dynamic, "of its splits is a valid DynamicKafkaSource split", "of its splits are valid DynamicKafkaSource splits"),
			english.Phrase(r.other, "is", "are"))
	}
	ix, err := r.index()
	if err != nil {
		return nil, err
	}
	if r.other == 0 { // the operator is a source, unless its enumerator state shows otherwise
		ix.begin()
		defer ix.filling.Wait()
	}
	e := r.enumerator(ix)
	switch {
	case r.other > 0:
		return r.foreignSource(e)
	case r.splits.len() > 0 && e.err != nil:
		return nil, e.err
	case kafka > 0 && e.kind == enumDynamic, r.dynamic > 0 && e.kind == enumKafka:
		return nil, op.spot().corrupt("the readers' splits and the enumerator belong to different types of source")
	case r.dynamic > 0, e.kind == enumDynamic && len(e.splits) > 0:
		return r.enumeratedSource(DynamicKafkaSource, e, ix)
	case kafka > 0, e.kind == enumKafka:
		return r.enumeratedSource(KafkaSource, e, ix)
	case len(op.readers) == 0:
		return op.skip(skippedNoSource)
	case e.kind == enumNone:
		return op.unidentified(skippedNoEnum)
	case e.kind == enumDynamic:
		return op.unidentified(skippedDynamic)
	case e.kind == enumOther:
		return op.unidentified(skippedUnknownEnum)
	case e.discovery == DiscoveryUnfinished:
		return op.unidentified(skippedUnidentified + "; if it is a KafkaSource, its initial discovery had not finished")
	default:
		return op.unidentified(skippedUnidentified)
	}
}

// foreignSource classifies an operator whose readers hold only splits of an unknown format.
func (r *sourceReader) foreignSource(e enumState) (*Source, error) {
	switch {
	case r.newer != nil:
		return nil, r.newer.spot(r.op).unsupported(
			"split serializer version %d, in an element that looks like a Kafka split (version 0 of the KafkaSource and 1 of the DynamicKafkaSource are supported)",
			r.newer.version)
	case e.kind == enumKafka, e.kind == enumDynamic:
		return nil, r.first.spot(r.op).corrupt("unknown split format, version %d, although the enumerator belongs to a Kafka source", r.first.version)
	case r.hybrid:
		return r.op.unidentified(skippedHybrid)
	case r.seaTunnel:
		return r.op.unidentified(skippedSeaTunnel)
	default:
		return r.op.skip(skippedOther)
	}
}

// notLikeTheOthers returns the error for the first element that is invalid among valid ones.
func (r *sourceReader) notLikeTheOthers(what string, valid int) error {
	return r.first.spot(r.op).corrupt("not a valid %s, although %s",
		what, english.Phrase(valid, "other element of the operator is", "other elements of the operator are"))
}

// skip records why the operator is not among the sources, and returns no source.
func (op *operator) skip(why string) (*Source, error) {
	op.Skipped = why
	return nil, nil
}

// unidentified is like skip, with a warning: the operator may read Kafka.
func (op *operator) unidentified(why string) (*Source, error) {
	op.warn(SourceUnidentified, "the operator %s", why)
	return op.skip(why)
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
func (r *sourceReader) enumeratedSource(kind Kind, e enumState, ix *splitIndex) (*Source, error) {
	held := r.splits.len()
	if len(e.splits) > 0 {
		for i := range e.splits {
			r.splits.add(&e.splits[i])
		}
		var err error
		if ix, err = r.index(); err != nil {
			return nil, err
		}
	}
	s := r.op.source(kind, ix)
	s.Discovery = e.discovery
	s.Clusters = e.clusters
	r.warnAbout(e, held)
	return s, nil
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

// warnAbout records the warnings about a source that has an enumerator.
func (r *sourceReader) warnAbout(e enumState, held int) {
	op := r.op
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
		op.warn(SourceFinished,
			"no reader holds a split; partitions that the enumerator had assigned: %d; they reached their stopping offsets, or their readers finished, and their last offsets are not stored", gone)
	case gone > 0:
		op.warn(SplitsFinished,
			"partitions that the enumerator had assigned and no reader holds: %d; they reached their stopping offsets, or their readers finished, and their last offsets are not stored%s",
			gone, foreign)
	}
	if bounded > 0 {
		op.warn(SplitsBounded, "splits with a stopping offset, at which the job would have ended: %d", bounded)
	}
	if n := len(op.FinishedSubtasks); n > 0 {
		op.warn(SubtasksFinished, "finished subtasks, which hold no split any more: %d of %d", n, op.Parallelism)
	}
	if n := op.Parallelism - len(op.FinishedSubtasks) - len(op.readers); n > 0 {
		op.warn(SubtaskMissing, "subtasks that have neither finished nor stored their splits: %d of %d", n, op.Parallelism)
	}
	switch {
	case e.kind == enumNone:
		op.warn(EnumeratorMissing, "there is no enumerator state, so partitions that no reader holds are not known")
	case e.discovery == DiscoveryUnfinished:
		op.warn(DiscoveryNotFinished, "the initial partition discovery had not finished, so the state may not list all partitions")
	}
}

func (op *operator) warn(code WarningCode, format string, args ...any) {
	op.warnings = append(op.warnings, Warning{code, op.ID, op.UID, op.Name, fmt.Sprintf(format, args...)})
}

func (op *operator) spot() spot {
	return spot{op.file, op.at, "operator " + label(op.ID, op.UID, op.Name)}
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
			a = a[k:]
			b = b[l:]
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
	wrapped := c.sized("wrapped split")
	if version == 1 {
		c.i8("finished")
	}
	return kafka && c.err == nil && c.left() == 0 && new(split).parse(wrapped, newTopicTable())
}
