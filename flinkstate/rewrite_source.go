package flinkstate

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"unicode/utf16"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// rewriting holds the state of one savepoint rewrite.
type rewriting struct {
	sourceRewriting
	store               *store
	snapshot            *Snapshot
	withoutCommittables bool

	metadata  []byte
	operators []operator
	places    []handlePlace
	handles   []int // the operator state handles among them
	topics    *topicTable

	rewritten []*rewrittenState // of the sources that are done
	problems  []RewriteProblem
	splices   []edit // of the metadata
	files     []copiedFile
	names     map[string]bool // file names in the new directory
	dropped   []Transaction
	dropping  map[string]bool // operators whose committables are left out
}

// sourceRewriting is the part of a rewrite that concerns the current source.
type sourceRewriting struct {
	src     *Source
	op      *operator
	cluster string // of src, where it has clusters
	request Rewrite

	// The planned changes to existing splits, and the partitions that get a new split.
	splits map[offsetmap.TopicPartition]*SplitChange
	added  []offsetmap.TopicPartition

	states  []*rewrittenState
	changes []SplitChange
}

func newRewriting(s *store, snap *Snapshot, b []byte, withoutCommittables bool) (*rewriting, error) {
	w := &rewriting{
		store: s, snapshot: snap, metadata: b, withoutCommittables: withoutCommittables,
		names:  map[string]bool{metadataName: true},
		topics: newTopicTable(),
	}
	m, err := visitMetadata(snap.Location, b, func(p handlePlace) { w.places = append(w.places, p) })
	if err != nil {
		return nil, err
	}
	for i := range w.places {
		p := &w.places[i]
		if p.states != nil {
			w.handles = append(w.handles, i)
		}
		if p.stream.kind == streamRelative { // it keeps its name
			w.names[path.Clean(p.stream.path)] = true
		}
	}
	w.operators = m.operators
	return w, nil
}

// begin turns to a source.
func (w *rewriting) begin(src *Source, r Rewrite) {
	i := slices.IndexFunc(w.operators, func(op operator) bool { return op.ID == src.OperatorID })
	w.sourceRewriting = sourceRewriting{src: src, op: &w.operators[i], request: r, splits: map[offsetmap.TopicPartition]*SplitChange{}}
}

// divide returns each source's share of the request. A partition goes to the source that has it,
// or else to the reader of its topic.
func (w *rewriting) divide(r Rewrite, sources Selection) []Rewrite {
	if len(sources) == 1 {
		return []Rewrite{r}
	}
	shares := make([]Rewrite, len(sources))
	holder, readers := map[offsetmap.TopicPartition]*Rewrite{}, map[string][]*Rewrite{}
	for i := range sources {
		shares[i].Next = map[offsetmap.TopicPartition]offsetmap.NextOffset{}
		for _, p := range sources[i].Partitions {
			holder[p.TopicPartition] = &shares[i]
		}
		for _, topic := range sources[i : i+1].Topics() {
			readers[topic] = append(readers[topic], &shares[i])
		}
	}
	shareOf := func(tp offsetmap.TopicPartition) *Rewrite {
		switch named := slices.IndexFunc(sources, func(s Source) bool { return s.OperatorID == r.Readers[tp.Topic] }); {
		case holder[tp] != nil:
			return holder[tp]
		case named >= 0:
			return &shares[named]
		case len(readers[tp.Topic]) == 1:
			return readers[tp.Topic][0]
		}
		w.problem(PartitionNotInState, tp, "the state has no split for this partition, and does not show which of the job's sources would read it: name that source in Rewrite.Readers, or give Flink the rollback offsets in another form")
		return &Rewrite{Next: map[offsetmap.TopicPartition]offsetmap.NextOffset{}}
	}
	for tp, next := range r.Next {
		shareOf(tp).Next[tp] = next
	}
	for _, tp := range r.Kept {
		share := shareOf(tp)
		share.Kept = append(share.Kept, tp)
	}
	for _, tp := range r.Added {
		share := shareOf(tp)
		share.Added = append(share.Added, tp)
	}
	return shares
}

// decide plans the change to each split, or records why it is impossible.
func (w *rewriting) decide() {
	kept, addable := w.named()
	whole := offsetmap.TopicPartition{}
	for _, f := range w.snapshot.InFlight {
		w.problem(StateInFlight, whole, "operator %s has %d bytes of in-flight records that the sources have already read: rewrite a savepoint or an aligned checkpoint instead", label(f.OperatorID, f.UID, f.Name), f.Bytes)
	}
	if w.src.Discovery == DiscoveryUnfinished {
		w.problem(DiscoveryNotOver, whole, "the initial partition discovery had not finished, so the restored job would treat each partition missing from the state as new and read it from its first record")
	}
	there := map[offsetmap.TopicPartition]bool{}
	for _, p := range w.src.Partitions {
		if there[p.TopicPartition] || w.cluster != "" && p.Cluster != w.cluster {
			w.problem(RewriteContradicts, p.TopicPartition, "the source has this partition in several clusters: set Rewrite.Cluster to one of them")
			return
		}
		there[p.TopicPartition], w.cluster = true, p.Cluster
		w.position(p, kept[p.TopicPartition], addable[p.TopicPartition])
	}
	for tp := range w.request.Next {
		switch {
		case there[tp]:
		case addable[tp]:
			w.added = append(w.added, tp)
		default:
			w.problem(PartitionNotInState, tp, "the state has no split for this partition, so the restored job would read it from its first record: list it in Rewrite.Added to add a split")
		}
	}
	for tp := range kept {
		if !there[tp] {
			w.problem(PartitionNotInState, tp, "the partition is in Rewrite.Kept, but the state has no split for it, so the restored job would read it from its first record")
		}
	}
	slices.SortFunc(w.added, offsetmap.TopicPartition.Compare)
	w.shared()
}

// named checks that the Rewrite is consistent.
func (w *rewriting) named() (kept, addable map[offsetmap.TopicPartition]bool) {
	set := func(tps []offsetmap.TopicPartition) map[offsetmap.TopicPartition]bool {
		m := map[offsetmap.TopicPartition]bool{}
		for _, tp := range tps {
			m[tp] = true
		}
		return m
	}
	kept, addable = set(w.request.Kept), set(w.request.Added)
	for tp, c := range w.request.Next {
		if err := tp.Validate(); err != nil {
			w.problem(RewriteContradicts, offsetmap.TopicPartition{}, "Next: %v", err)
		}
		if c.IsNone() {
			w.problem(RewriteContradicts, tp, "Rewrite.Next has no offset for this partition: list the partition in Rewrite.Kept to leave it unchanged")
		}
		if kept[tp] {
			w.problem(RewriteContradicts, tp, "the partition is in both Rewrite.Next and Rewrite.Kept")
		}
	}
	for tp := range addable {
		if _, ok := w.request.Next[tp]; !ok {
			w.problem(RewriteContradicts, tp, "the partition is in Rewrite.Added, but Rewrite.Next has no offset for it")
		}
	}
	return kept, addable
}

// position plans the change to a partition that is in the state.
func (w *rewriting) position(p offsetmap.Position, kept, addable bool) {
	to, named := w.request.Next[p.TopicPartition]
	from := p.Next
	if !p.State.IsNone() {
		from = p.Start // the offset that the enumerator stores
	}
	change := &SplitChange{TopicPartition: p.TopicPartition, Cluster: p.Cluster, From: from, Marker: p.Unread, To: to, Stop: p.Stop, Subtask: fromEnumerator}
	switch {
	case named && to.IsNone():
		return // already reported
	case !named && !kept:
		w.problem(PartitionNotNamed, p.TopicPartition, "the source has this partition (%s): give its next offset, or list it in Rewrite.Kept", describe(p))
		return
	case !named:
		change.How, change.To = SplitKept, from
	case !from.IsNone() && to.Compare(from) < 0:
		w.problem(PositionRewound, p.TopicPartition, "the state is at offset %v, which is after the rollback offset %v: the rollback offset does not belong to a migration that started from this savepoint", from, to)
		return
	case p.State == offsetmap.Unassigned && w.enumeratorKeepsOffsets():
		change.How = SplitFromEnumerator
	case p.State == offsetmap.Unassigned:
		w.added = append(w.added, p.TopicPartition)
		return
	case !p.State.IsNone() && addable:
		w.added = append(w.added, p.TopicPartition)
		return
	case !p.State.IsNone():
		w.problem(SplitFinishedAlready, p.TopicPartition, "the enumerator had assigned this partition and no reader holds it, so it was finished or never started: list it in Rewrite.Added to make the job read it from offset %v", to)
		return
	case p.Next.IsNone():
		change.How = SplitFromMarker
	case to == p.Next:
		change.How = SplitUnchanged
	default:
		change.How = SplitMoved
	}
	if named && !p.Stop.IsNone() && p.Stop.Compare(to) <= 0 {
		w.problem(SplitStops, p.TopicPartition, "the job stops reading this partition at its stopping offset %v, which is not above the rollback offset %v", p.Stop, to)
	}
	w.splits[p.TopicPartition] = change
}

func describe(p offsetmap.Position) string {
	switch {
	case !p.Next.IsNone():
		return fmt.Sprintf("at %v", p.Next)
	case !p.Unread.IsNone():
		return "unread, " + p.Unread.String()
	default:
		return p.State.String()
	}
}

// shared refuses to change a partition that another source also reads.
func (w *rewriting) shared() {
	for _, other := range w.snapshot.Sources {
		if other.OperatorID == w.src.OperatorID {
			continue
		}
		for _, p := range other.Partitions {
			if _, named := w.request.Next[p.TopicPartition]; named && (w.cluster == "" || p.Cluster == "" || p.Cluster == w.cluster) {
				w.problem(PartitionShared, p.TopicPartition, "source %s of the job also reads this partition, and would keep its old offset", label(other.OperatorID, other.UID, other.Name))
			}
		}
	}
}

// markFound records that a subtask holds the partition's split. It returns the new offset, or
// no offset if the split is kept.
func (w *rewriting) markFound(tp offsetmap.TopicPartition, subtask int) offsetmap.NextOffset {
	change, ok := w.splits[tp]
	if !ok {
		return offsetmap.NextOffset{} // there is a problem with it
	}
	change.Subtask = subtask
	w.changes = append(w.changes, *change)
	if change.How == SplitKept || change.How == SplitUnchanged {
		return offsetmap.NextOffset{}
	}
	return change.To
}

// notFound returns the partitions with a planned change that were not found in the state.
func (w *rewriting) notFound() []offsetmap.TopicPartition {
	left := maps.Clone(w.splits)
	for i := range w.changes {
		delete(left, w.changes[i].TopicPartition)
	}
	return slices.SortedFunc(maps.Keys(left), offsetmap.TopicPartition.Compare)
}

// addToReaders adds the new partitions to the reader with the fewest splits, and
// reports whether it succeeded. Any reader would do. A restored job redistributes the
// splits of a KafkaSource, and each subtask of a FlinkKafkaConsumer selects its
// partitions from the whole list.
func (w *rewriting) addToReaders() bool {
	whole := offsetmap.TopicPartition{}
	switch {
	case w.src.Kind == DynamicKafkaSource:
		w.problem(FormNotWritten, whole, "partitions cannot be added to a DynamicKafkaSource: %d requested, the first is %v", len(w.added), w.added[0])
		return false
	case w.src.Kind == KafkaSource && w.op.coordinator == nil:
		w.problem(FormNotWritten, whole, "there is no enumerator state in which to record the added partitions")
		return false
	case w.src.Kind == KafkaSource && w.enumVersion() == enumBySubtask:
		w.problem(FormNotWritten, whole, "partitions cannot be added to enumerator state version 0 (Flink 1.12), which stores splits by subtask")
		return false
	}
	var to *rewrittenState
	for _, s := range w.states {
		if to == nil || len(s.elements)+len(s.added) < len(to.elements)+len(to.added) {
			to = s
		}
	}
	if to == nil {
		w.problem(FormNotWritten, whole, "partitions cannot be added because no reader holds a split")
		return false
	}
	for _, tp := range w.added {
		next := w.request.Next[tp]
		body := framedSplit(tp, next)
		if w.src.Kind == FlinkKafkaConsumer {
			body = legacyBytes(to.elements[0].body, tp, next)
		}
		to.added = append(to.added, body)
		to.changed = true
		w.changes = append(w.changes, SplitChange{TopicPartition: tp, Cluster: w.cluster, How: SplitAdded, To: next, Subtask: to.handle.subtask})
	}
	return true
}

func appendUTF(b []byte, s string) []byte { // names of topics are ASCII
	return append(binary.BigEndian.AppendUint16(b, uint16(len(s))), s...)
}

// splitBytes is a split without a stopping offset, as KafkaPartitionSplitSerializer
// version 0 writes it.
func splitBytes(tp offsetmap.TopicPartition, next offsetmap.NextOffset) []byte {
	start, _ := next.Value()
	b := appendUTF(nil, tp.Topic)
	b = binary.BigEndian.AppendUint32(b, uint32(tp.Partition))
	b = binary.BigEndian.AppendUint64(b, uint64(start))
	stop := int64(noStop)
	return binary.BigEndian.AppendUint64(b, uint64(stop))
}

// framedSplit is splitBytes with a version and length prefix
// (SimpleVersionedSerialization.writeVersionAndSerialize).
func framedSplit(tp offsetmap.TopicPartition, next offsetmap.NextOffset) []byte {
	s := splitBytes(tp, next)
	b := binary.BigEndian.AppendUint32(make([]byte, 4), uint32(len(s)))
	return append(b, s...)
}

// legacyBytes encodes an element of a FlinkKafkaConsumer's list. It copies the class
// prefix from an existing element, because the class id depends on what else the job
// registered.
func legacyBytes(sibling []byte, tp offsetmap.TopicPartition, next offsetmap.NextOffset) []byte {
	k := kryoReader{b: sibling}
	if k.varint() == 1 { // the class by name
		k.varint()
		k.str()
	}
	b := append([]byte(nil), sibling[:k.off]...)
	b = append(b, 1)
	b = appendZigzag(b, 31*javaHash(tp.Topic)+tp.Partition) // KafkaTopicPartition.cachedHash
	b = appendZigzag(b, tp.Partition)
	b = append(b, 1)
	b = appendKryoString(b, tp.Topic)
	c, _ := next.Value()
	return binary.BigEndian.AppendUint64(b, uint64(c-1))
}

func javaHash(s string) int32 {
	h := int32(0)
	for _, u := range utf16.Encode([]rune(s)) {
		h = 31*h + int32(u)
	}
	return h
}

func appendZigzag(b []byte, v int32) []byte { return appendVarint(b, uint32(v)<<1^uint32(v>>31)) }

func appendVarint(b []byte, v uint32) []byte {
	for v > math.MaxInt8 {
		b = append(b, byte(v)|0x80)
		v >>= 7
	}
	return append(b, byte(v))
}

// appendKryoString writes ASCII as Kryo 2.24 does (Output.writeString).
func appendKryoString(b []byte, s string) []byte {
	if 1 < len(s) && len(s) < 64 {
		b = append(b, s...)
		b[len(b)-1] |= 0x80
		return b
	}
	n := uint32(len(s) + 1)
	if n < 1<<6 {
		return append(append(b, byte(n)|0x80), s...)
	}
	b = append(b, byte(n&0x3f)|0xc0)
	b = appendVarint(b, n>>6)
	return append(b, s...)
}

// enumPlaces locates the partitions of a KafkaSource's enumerator in coordinator state
// that has already been validated (KafkaSourceEnumStateSerializer).
type enumPlaces struct {
	version int32
	body    int // first byte of the enumerator's state, after its length
	count   int // byte of the number of partitions
	entries map[offsetmap.TopicPartition]enumEntry
	end     int // first byte after the last partition
}

type enumEntry struct {
	start  int // byte of the starting offset, -1 where there is none
	status int // byte of the assignment, -1 where there is none
}

// The enumerator state versions that are written differently.
const (
	enumBySubtask  = 0 // splits by subtask, last written by flink-connector-kafka 1.12
	enumPartitions = 1
	enumStatus     = 2 // partitions with their assignment
	enumSplits     = 3 // splits with their assignment
)

func (w *rewriting) enumVersion() int32 {
	if len(w.op.coordinator) < 12 {
		return -1
	}
	return int32(binary.BigEndian.Uint32(w.op.coordinator[4:]))
}

// enumeratorKeepsOffsets reports whether the enumerator stores a starting offset for
// unassigned partitions.
func (w *rewriting) enumeratorKeepsOffsets() bool {
	return w.src.Kind == KafkaSource && w.enumVersion() == enumSplits
}

// enumerator locates the entries in the state of a KafkaSource's enumerator.
func (w *rewriting) enumerator() (*enumPlaces, error) {
	c := newCursor(w.op.file, w.op.coordinatorAt, w.op.coordinator)
	c.operator, c.within = w.op.ID, enumWhat
	c.i32("coordinator version")
	p := &enumPlaces{version: c.i32("enumerator version"), entries: map[offsetmap.TopicPartition]enumEntry{}}
	c.i32("length")
	p.body, p.count = c.off, c.off
	n := c.count(6, "partitions")
	if p.version == enumSplits {
		c.i32("split version")
	}
	for range n {
		e := enumEntry{-1, -1}
		if p.version == enumSplits {
			c.i32("split length")
		}
		tp := offsetmap.TopicPartition{Topic: c.utf("topic"), Partition: c.i32("partition")}
		if p.version == enumSplits {
			e.start = c.off
			c.i64("starting offset")
			c.i64("stopping offset")
		}
		if p.version != enumPartitions {
			e.status = c.off
			c.i32("assignment")
		}
		p.entries[tp] = e
	}
	p.end = c.off
	return p, c.err
}

// entry returns the enumerator's entry for a partition that a reader holds.
func (p *enumPlaces) entry(tp offsetmap.TopicPartition, split []byte) []byte {
	o := appendUTF(nil, tp.Topic)
	o = binary.BigEndian.AppendUint32(o, uint32(tp.Partition))
	switch p.version {
	case enumPartitions:
		return o
	case enumStatus:
		return append(o, 0, 0, 0, 0)
	default:
		o = binary.BigEndian.AppendUint32(nil, uint32(len(split)))
		return append(append(o, split...), 0, 0, 0, 0)
	}
}

// rewriteEnumerator sets the offsets that the enumerator stores, and records the
// partitions added to readers. Partitions that readers already hold are not changed,
// because restored readers have their own splits.
func (w *rewriting) rewriteEnumerator() error {
	var fromHere []*SplitChange
	for _, change := range w.splits {
		switch {
		case change.How == SplitFromEnumerator:
			fromHere = append(fromHere, change)
			w.changes = append(w.changes, *change)
		case change.How == SplitKept && w.onlyInEnumerator(change.TopicPartition):
			w.changes = append(w.changes, *change)
		}
	}
	if len(w.problems) > 0 || len(fromHere)+len(w.added) == 0 {
		return nil
	}
	if len(w.added) > 0 && !w.addToReaders() {
		return nil
	}
	if w.src.Kind != KafkaSource {
		return nil
	}
	p, err := w.enumerator()
	if err != nil {
		return err
	}
	state := slices.Clone(w.op.coordinator)
	for _, change := range fromHere {
		to, _ := change.To.Value()
		binary.BigEndian.PutUint64(state[p.entries[change.TopicPartition].start:], uint64(to))
	}
	var more []byte
	n := 0
	for _, tp := range w.added {
		e, there := p.entries[tp]
		switch {
		case !there:
			more = append(more, p.entry(tp, splitBytes(tp, w.request.Next[tp]))...)
			n++
		case e.status >= 0:
			binary.BigEndian.PutUint32(state[e.status:], 0) // assigned
		}
	}
	grow := func(at, by int) {
		binary.BigEndian.PutUint32(state[at:], binary.BigEndian.Uint32(state[at:])+uint32(by))
	}
	grow(p.count, n)
	grow(p.body-4, len(more))
	state = slices.Insert(state, p.end, more...)
	at := int(w.op.coordinatorAt)
	w.splices = append(w.splices, edit{at - 4, at + len(w.op.coordinator), lengthAnd(state)})
	return nil
}

// onlyInEnumerator reports whether only the enumerator has a partition.
func (w *rewriting) onlyInEnumerator(tp offsetmap.TopicPartition) bool {
	i, found := slices.BinarySearchFunc(w.src.Partitions, tp, func(p offsetmap.Position, tp offsetmap.TopicPartition) int {
		return p.TopicPartition.Compare(tp)
	})
	return found && !w.src.Partitions[i].State.IsNone()
}

// dropCommittables removes the prepared transactions from KafkaSink committers. Only
// the element offsets are removed: the bytes stay in their files.
func (w *rewriting) dropCommittables() {
	if !w.withoutCommittables {
		return
	}
	w.dropping = map[string]bool{}
	for i := range w.places {
		p := &w.places[i]
		for _, state := range p.states {
			if state.name != committerState || len(state.offsets) == 0 || w.dropping[p.operator] {
				continue
			}
			at := slices.IndexFunc(w.snapshot.Sinks, func(s Sink) bool { return s.OperatorID == p.operator && s.Kind == KafkaSink })
			if at < 0 {
				w.problem(FormNotWritten, offsetmap.TopicPartition{}, "operator %s: the committer state is not recognized as KafkaSink state, so it cannot be removed", p.operator)
				continue
			}
			if why := w.notRead(p.operator, state.name); why != "" {
				w.problem(FormNotWritten, offsetmap.TopicPartition{}, "operator %s: part of the committer state could not be read, so its transactions cannot be confirmed as committed: %s", p.operator, why)
				continue
			}
			w.dropping[p.operator] = true
			w.dropped = append(w.dropped, w.snapshot.Sinks[at].Transactions...)
		}
	}
	none := make([]byte, 4)
	for i := range w.places {
		for _, state := range w.places[i].states {
			if w.drops(&w.places[i], state) {
				w.splices = append(w.splices, w.offsetsOf(state, none))
			}
		}
	}
}

// notRead says why a state could not be read completely, or returns "".
func (w *rewriting) notRead(operator, state string) string {
	for _, op := range w.snapshot.Operators {
		if op.ID != operator {
			continue
		}
		for _, s := range op.States {
			if s.Name == state {
				return s.NotRead
			}
		}
	}
	return ""
}

func (w *rewriting) drops(p *handlePlace, state opState) bool {
	return state.name == committerState && len(state.offsets) > 0 && w.dropping[p.operator]
}
