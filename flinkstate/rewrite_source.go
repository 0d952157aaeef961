package flinkstate

import (
	"encoding/binary"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// rewriting holds the state of one savepoint rewrite.
type rewriting struct {
	sourceRewriting
	store     *store
	snapshot  *Snapshot
	metadata  []byte
	operators []operator
	places    []handlePlace // in the order of their ends
	topics    *topicTable

	changed  map[*handlePlace]*rewrittenState
	problems []RewriteProblem
	splices  []edit // of the metadata
	files    []copiedFile
	names    map[string]bool // file names in the new directory
	dropped  []Transaction
	dropping map[string]bool // operators whose committables are left out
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

func newRewriting(s *store, snap *Snapshot, b []byte) (*rewriting, error) {
	w := &rewriting{
		store: s, snapshot: snap, metadata: b,
		names:   map[string]bool{metadataName: true},
		topics:  newTopicTable(),
		changed: map[*handlePlace]*rewrittenState{},
	}
	m, err := visitMetadata(snap.Location, b, func(p handlePlace) { w.places = append(w.places, p) })
	if err != nil {
		return nil, err
	}
	for _, p := range w.places {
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
		shares[i].Deleted = r.Deleted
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
		w.problem(PartitionNotInState, tp,
			"the state has no split for this partition, and does not show which of the job's sources would read it: name that source in Rewrite.Readers, or %s",
			inAnotherForm)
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
	for _, f := range w.snapshot.InFlight {
		w.refuse(StateInFlight,
			"operator %s has %d bytes of in-flight records that the sources have already read: rewrite a savepoint or an aligned checkpoint instead",
			label(f.OperatorID, f.UID, f.Name), f.Bytes)
	}
	if w.src.Discovery == DiscoveryUnfinished {
		w.refuse(DiscoveryNotOver,
			"the initial partition discovery had not finished, so the restored job would treat each partition missing from the state as new and read it from its first record")
	}
	if !w.canRemove() {
		w.request.Deleted = nil
	}
	there := map[offsetmap.TopicPartition]bool{}
	for _, p := range w.src.Partitions {
		if there[p.TopicPartition] || w.cluster != "" && p.Cluster != w.cluster {
			w.problem(RewriteContradicts, p.TopicPartition, "the source has this partition in several clusters: set Rewrite.Cluster to one of them")
			return
		}
		there[p.TopicPartition] = true
		w.cluster = p.Cluster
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

// canRemove reports whether the source can do without the splits of the deleted topics. The state of a source without splits would not be recognized.
func (w *rewriting) canRemove() bool {
	stays := func(p offsetmap.Position) bool {
		return p.State.IsNone() && !slices.Contains(w.request.Deleted, p.Topic)
	}
	isWritable := w.src.Kind == FlinkKafkaConsumer || w.src.Kind == KafkaSource && w.enumVersion() > enumBySubtask
	return isWritable && slices.ContainsFunc(w.src.Partitions, stays)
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
	kept = set(w.request.Kept)
	addable = set(w.request.Added)
	for tp, c := range w.request.Next {
		if err := tp.Validate(); err != nil {
			w.refuse(RewriteContradicts, "Next: %v", err)
		}
		if c.IsNone() {
			w.problem(RewriteContradicts, tp, "Rewrite.Next has no offset for this partition: list the partition in Rewrite.Kept to leave it unchanged")
		}
		if kept[tp] {
			w.problem(RewriteContradicts, tp, "the partition is in both Rewrite.Next and Rewrite.Kept")
		}
		if slices.Contains(w.request.Deleted, tp.Topic) {
			w.problem(RewriteContradicts, tp, "the partition is in Rewrite.Next, but its topic is in Rewrite.Deleted")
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
	tp := p.TopicPartition
	to, named := w.request.Next[tp]
	from := p.Next
	if !p.State.IsNone() {
		from = p.Start // the offset that the enumerator stores
	}
	change := &SplitChange{TopicPartition: tp, Cluster: p.Cluster, From: from, Marker: p.Unread, To: to, Stop: p.Stop, Subtask: fromEnumerator}
	switch {
	case named && to.IsNone():
		return // already reported
	case !named && !kept:
		w.problem(PartitionNotNamed, tp, "the source has this partition (%s): give its next offset, or list it in Rewrite.Kept", describe(p))
		return
	case slices.Contains(w.request.Deleted, tp.Topic):
		change.How = SplitRemoved
	case !named:
		change.How = SplitKept
		change.To = from
	case !from.IsNone() && to.Compare(from) < 0:
		w.problem(PositionRewound, tp,
			"the state is at offset %v, which is after the rollback offset %v: the rollback offset does not belong to a migration that started from this savepoint",
			from, to)
		return
	case p.State == offsetmap.Unassigned && w.enumeratorKeepsOffsets():
		change.How = SplitFromEnumerator
	case p.State == offsetmap.Unassigned, !p.State.IsNone() && addable:
		w.added = append(w.added, tp)
		return
	case !p.State.IsNone():
		w.problem(SplitFinishedAlready, tp,
			"the enumerator had assigned this partition and no reader holds it, so it was finished or never started: list it in Rewrite.Added to make the job read it from offset %v", to)
		return
	case p.Next.IsNone():
		change.How = SplitFromMarker
	case to == p.Next:
		change.How = SplitUnchanged
	default:
		change.How = SplitMoved
	}
	if named && !p.Stop.IsNone() && p.Stop.Compare(to) <= 0 {
		w.problem(SplitStops, tp, "the job stops reading this partition at its stopping offset %v, which is not above the rollback offset %v", p.Stop, to)
	}
	w.splits[tp] = change
	if !p.State.IsNone() { // only the enumerator has the partition, so markFound will not see it
		w.changes = append(w.changes, *change)
	}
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

// markFound records that a subtask holds the partition's split. It returns nil if that split stays as it is.
func (w *rewriting) markFound(tp offsetmap.TopicPartition, subtask int) *SplitChange {
	change, ok := w.splits[tp]
	if !ok {
		return nil // there is a problem with it
	}
	change.Subtask = subtask
	w.changes = append(w.changes, *change)
	if change.How == SplitKept || change.How == SplitUnchanged {
		return nil
	}
	return change
}

// notFound returns the partitions with a planned change that were not found in the state.
func (w *rewriting) notFound() []offsetmap.TopicPartition {
	left := maps.Clone(w.splits)
	for i := range w.changes {
		delete(left, w.changes[i].TopicPartition)
	}
	return collect.KeysInOrder(left)
}

// addToReaders adds the new partitions to the reader with the fewest splits, and
// reports whether it succeeded. Any reader would do. A restored job redistributes the
// splits of a KafkaSource, and each subtask of a FlinkKafkaConsumer selects its
// partitions from the whole list.
func (w *rewriting) addToReaders() bool {
	switch {
	case w.src.Kind == DynamicKafkaSource:
		w.refuse(FormNotWritten, "partitions cannot be added to a DynamicKafkaSource: %d requested, the first is %v", len(w.added), w.added[0])
		return false
	case w.src.Kind == KafkaSource && w.op.coordinator == nil:
		w.refuse(FormNotWritten, "there is no enumerator state in which to record the added partitions")
		return false
	case w.src.Kind == KafkaSource && w.enumVersion() == enumBySubtask:
		w.refuse(FormNotWritten, "partitions cannot be added to enumerator state version 0 (Flink 1.12), which stores splits by subtask")
		return false
	}
	var to *rewrittenState
	for _, s := range w.states {
		if to == nil || len(s.elements) < len(to.elements) {
			to = s
		}
	}
	if to == nil {
		w.refuse(FormNotWritten, "partitions cannot be added because no reader holds a split")
		return false
	}
	end := to.elements[len(to.elements)-1].to
	w.changed[to.place] = to
	for _, tp := range w.added {
		next := w.request.Next[tp]
		// A split has a version and a length (SimpleVersionedSerialization.writeVersionAndSerialize).
		body := append(make([]byte, 4), lengthAnd(splitBytes(tp, next))...)
		if w.src.Kind == FlinkKafkaConsumer {
			body = legacyBytes(to.elements[0].body, tp, next)
		}
		to.elements = append(to.elements, stateElement{from: end, to: end, body: body, changed: true})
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
	b, _ := binary.Append(partitionBytes(tp), binary.BigEndian, []int64{start, noStop}) // numbers of a fixed size cannot fail
	return b
}

func partitionBytes(tp offsetmap.TopicPartition) []byte {
	return binary.BigEndian.AppendUint32(appendUTF(nil, tp.Topic), uint32(tp.Partition))
}

// legacyBytes encodes an element of a FlinkKafkaConsumer's list. It copies the class
// prefix from an existing element, because the class id depends on what else the job
// registered.
func legacyBytes(sibling []byte, tp offsetmap.TopicPartition, next offsetmap.NextOffset) []byte {
	k := kryoReader{rest: sibling}
	k.class()
	b := slices.Clone(sibling[:len(sibling)-len(k.rest)])
	var hash int32 // String.hashCode of the topic, which is ASCII
	for _, c := range tp.Topic {
		hash = 31*hash + c
	}
	b = append(b, 1)
	b = binary.AppendVarint(b, int64(31*hash+tp.Partition)) // KafkaTopicPartition.cachedHash
	b = binary.AppendVarint(b, int64(tp.Partition))
	b = append(b, 1)
	b = appendKryoString(b, tp.Topic)
	c, _ := next.Value()
	return binary.BigEndian.AppendUint64(b, uint64(c-1))
}

// appendKryoString writes ASCII as Kryo 2.24 does (Output.writeString).
func appendKryoString(b []byte, s string) []byte {
	if 1 < len(s) && len(s) < 64 {
		b = append(b, s...)
		b[len(b)-1] |= 0x80
		return b
	}
	n := uint64(len(s) + 1)
	if n < 1<<6 {
		return append(append(b, byte(n)|0x80), s...)
	}
	b = append(b, byte(n&0x3f)|0xc0)
	b = binary.AppendUvarint(b, n>>6)
	return append(b, s...)
}

// The enumerator state versions that are written differently.
const (
	enumBySubtask  = 0 // splits by subtask, last written by flink-connector-kafka 1.12
	enumPartitions = 1
	enumStatus     = 2 // partitions with their assignment
	enumSplits     = 3 // splits with their assignment
)

func (w *rewriting) enumVersion() int32 {
	if len(w.op.coordinator) < enumCountAt {
		return -1
	}
	return int32(binary.BigEndian.Uint32(w.op.coordinator[4:]))
}

// enumeratorKeepsOffsets reports whether the enumerator stores a starting offset for
// unassigned partitions.
func (w *rewriting) enumeratorKeepsOffsets() bool {
	return w.src.Kind == KafkaSource && w.enumVersion() == enumSplits
}

// The bytes of a KafkaSource's coordinator state at which the length of the enumerator's state and
// its number of partitions are stored (KafkaSourceEnumStateSerializer).
const (
	enumLengthAt = 8
	enumCountAt  = 12
)

// enumEntries returns the bytes of each partition's entry in the state of a KafkaSource's
// enumerator, and the end of the last entry. The state has already been validated. An entry ends with
// the starting and stopping offsets, if it has them, and then the assignment, if it has one.
func (w *rewriting) enumEntries() (entries map[offsetmap.TopicPartition]edit, end int, err error) {
	c := newCursor(w.op.file, w.op.coordinatorAt, w.op.coordinator)
	c.operator = w.op.ID
	c.within = enumWhat + ", "
	c.off = enumCountAt
	n := c.count(6, "partitions")
	before, after := 0, 0 // the bytes of an entry around its partition
	switch w.enumVersion() {
	case enumStatus:
		after = 4
	case enumSplits:
		c.i32("split version")
		before = 4
		after = 8 + 8 + 4
	}
	entries = map[offsetmap.TopicPartition]edit{}
	for range n {
		from := c.off
		c.take(before, "split length")
		tp := offsetmap.TopicPartition{Topic: c.utf("topic"), Partition: c.i32("partition")}
		c.take(after, "offsets and assignment")
		entries[tp] = edit{from: from, to: c.off}
	}
	return entries, c.off, c.err
}

// rewriteEnumerator sets the offsets that the enumerator stores, and records the
// added and the removed partitions. Partitions that readers already hold are not changed,
// because restored readers have their own splits.
func (w *rewriting) rewriteEnumerator() error {
	var fromHere []*SplitChange
	for _, change := range w.splits {
		if change.How == SplitFromEnumerator || change.How == SplitRemoved {
			fromHere = append(fromHere, change)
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
	entries, end, err := w.enumEntries()
	if err != nil {
		return err
	}
	state := slices.Clone(w.op.coordinator)
	var edits []edit
	for _, change := range fromHere {
		entry, there := entries[change.TopicPartition]
		if change.How == SplitFromEnumerator {
			to, _ := change.To.Value()
			binary.BigEndian.PutUint64(state[entry.to-(8+8+4):], uint64(to))
		} else if there {
			edits = append(edits, entry)
		}
	}
	n := -len(edits)
	assigned := make([]byte, 4)
	for _, tp := range w.added {
		entry, assignment := partitionBytes(tp), assigned
		switch w.enumVersion() {
		case enumPartitions:
			assignment = nil
		case enumSplits:
			entry = lengthAnd(splitBytes(tp, w.request.Next[tp]))
		}
		if old, there := entries[tp]; there {
			copy(state[old.to-len(assignment):], assignment)
		} else {
			edits = append(edits, edit{end, end, append(entry, assignment...)})
			n++
		}
	}
	state = splice(state, edits)
	grow := func(at, by int) {
		binary.BigEndian.PutUint32(state[at:], binary.BigEndian.Uint32(state[at:])+uint32(by))
	}
	grow(enumCountAt, n)
	grow(enumLengthAt, len(state)-len(w.op.coordinator))
	w.replaceInline(w.op.coordinatorAt, w.op.coordinator, state)
	return nil
}

// dropCommittables removes the prepared transactions from KafkaSink committers. Only
// the element offsets are removed: the bytes stay in their files.
func (w *rewriting) dropCommittables() {
	w.dropping = map[string]bool{}
	for _, p := range w.places {
		for _, state := range p.states {
			if state.name != committerState || len(state.offsets) == 0 {
				continue
			}
			if !w.dropping[p.operator] {
				w.dropTransactions(p.operator)
			}
			w.replaceOffsets(state, nil)
		}
	}
}

// dropTransactions records the transactions of a committer as dropped, or why they must stay.
func (w *rewriting) dropTransactions(id string) {
	at := slices.IndexFunc(w.snapshot.Sinks, func(s Sink) bool { return s.OperatorID == id && s.Kind == KafkaSink })
	switch why := w.snapshot.operator(id).state(committerState).NotRead; {
	case at < 0:
		w.refuse(FormNotWritten, "operator %s: the committer state is not recognized as KafkaSink state, so it cannot be removed", id)
	case why != "":
		w.refuse(FormNotWritten,
			"operator %s: part of the committer state could not be read, so its transactions cannot be confirmed as committed: %s", id, why)
	default:
		w.dropping[id] = true
		w.dropped = append(w.dropped, w.snapshot.Sinks[at].Transactions...)
	}
}
