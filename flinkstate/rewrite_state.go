package flinkstate

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sort"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// rewrittenState is the state of one subtask that holds splits.
type rewrittenState struct {
	handle   *stateHandle
	place    *handlePlace
	src      bytesAt
	form     form
	elements []stateElement
}

// stateElement is one element of a list state, without the length before it.
type stateElement struct {
	from, to int // the bytes of the stream that it replaces
	body     []byte
	changed  bool
	removed  bool
}

// form says how the elements of a stream are encoded.
type form uint8

const (
	plainForm     form = iota
	chunkForm          // each starts a Snappy chunk
	unflushedForm      // like chunkForm, but the start offsets are not stored (FLINK-34063)
)

// load reads the elements of a state, with their byte ranges.
func (w *rewriting) load(h *stateHandle) (*rewrittenState, error) {
	src, err := w.streamOf(&h.stream)
	if err != nil {
		return nil, err
	}
	s := &rewrittenState{handle: h, place: w.placeOf(h), src: src, elements: make([]stateElement, 0, h.count())}
	ends := h.ends(len(src.data))
	err = h.elements(w.op.ID, src, func(b []byte, _ int64, i int) {
		s.elements = append(s.elements, stateElement{from: int(h.offsets.at(i)), body: bytes.Clone(b)})
	})
	switch {
	case err != nil:
		return nil, err
	case binary.BigEndian.Uint32(src.data) != backendCompressed || src.data[4] == 0:
		s.form = plainForm
	case h.flushed():
		s.form = chunkForm
	default:
		s.form = unflushedForm
	}
	for i := range s.elements {
		e := &s.elements[i]
		if s.form != unflushedForm {
			next, _ := slices.BinarySearch(ends, int64(e.from)+1)
			e.to = int(ends[next])
			continue
		}
		// Such a stream is written as later releases write it, with separate chunks for each element.
		// The first element replaces all old chunks, and the others follow it.
		e.to = len(src.data)
		e.changed = true
		if i > 0 {
			e.from = e.to
		}
	}
	return s, nil
}

// restate returns the stream of a state with all changes and additions. It updates the element
// offsets of all states in that stream.
func (w *rewriting) restate(s *rewrittenState) []byte {
	var edits []edit
	var own []int64
	grown := []int64{0} // how much the stream has grown after each number of edits
	for _, e := range s.elements {
		before := grown[len(edits)]
		if !e.removed {
			own = append(own, int64(e.from)+before)
		}
		if e.changed {
			with := s.encode(e)
			edits = append(edits, edit{e.from, e.to, with})
			grown = append(grown, before+int64(len(with)-(e.to-e.from)))
		}
	}
	for _, state := range s.place.states {
		dropped := state.name == committerState && w.dropping[s.place.operator]
		if state.name == s.handle.name {
			w.replaceOffsets(state, own)
		} else if !dropped {
			moved := make([]int64, state.offsets.len())
			for i := range moved {
				old := state.offsets.at(i)
				moved[i] = old + grown[sort.Search(len(edits), func(j int) bool { return int64(edits[j].to) > old })]
			}
			w.replaceOffsets(state, moved)
		}
	}
	return splice(s.src.data, edits)
}

// encode returns an element as it is stored in a stream.
func (s *rewrittenState) encode(e stateElement) []byte {
	if e.removed {
		return nil
	}
	body := e.body
	if s.handle.framed() {
		body = lengthAnd(body)
	}
	if s.form == plainForm {
		return body
	}
	return snappyChunks(body)
}

// rewriteSource gives the splits of the source their new offsets.
func (w *rewriting) rewriteSource() error {
	handles := w.op.readers
	if w.src.Kind == FlinkKafkaConsumer {
		handles = w.op.legacy
	}
	for i := range handles {
		h := &handles[i]
		if h.count() == 0 {
			continue
		}
		s, err := w.load(h)
		if err != nil {
			return err
		}
		for j := range s.elements {
			if err := w.rewriteElement(s, &s.elements[j]); err != nil {
				return err
			}
		}
		w.states = append(w.states, s)
	}
	if err := w.rewriteEnumerator(); err != nil {
		return err
	}
	for _, s := range w.states { // an addition also changes a state
		if h := s.handle; w.changed[s.place] != nil && len(h.others) > 0 && s.form == unflushedForm {
			w.refuse(FormNotWritten,
				"subtask %d: the elements of several states were compressed by Flink 1.18.0 or 1.18.1 (FLINK-34063), so they cannot be located",
				h.subtask)
		}
	}
	if tps := w.notFound(); len(tps) > 0 && len(w.problems) == 0 {
		return w.op.spot().corrupt("%s missing when the state was read again; the first is %v",
			english.Phrase(len(tps), "of its partitions was", "of its partitions were"), tps[0])
	}
	return nil
}

// rewriteElement changes the offset in one element, or removes it, if that is planned.
func (w *rewriting) rewriteElement(s *rewrittenState, e *stateElement) error {
	tp, cluster, at, ok := w.splitOf(e.body)
	if !ok {
		return w.op.spot().corrupt("subtask %d: an element was not a valid split when the state was read again", s.handle.subtask)
	}
	if cluster != w.cluster {
		return nil
	}
	change := w.markFound(tp, s.handle.subtask)
	if change == nil {
		return nil
	}
	e.removed = change.How == SplitRemoved
	to, _ := change.To.Value()
	if w.src.Kind == FlinkKafkaConsumer {
		to-- // it stores the last offset that was read
	}
	binary.BigEndian.PutUint64(e.body[at:], uint64(to))
	e.changed = true
	w.changed[s.place] = s
	return nil
}

// splitOf returns an element's partition and the byte position of its offset.
func (w *rewriting) splitOf(b []byte) (tp offsetmap.TopicPartition, cluster string, at int, ok bool) {
	if w.src.Kind == FlinkKafkaConsumer {
		var e legacyElement
		ok = e.parse(b)
		return offsetmap.TopicPartition{Topic: string(e.topic), Partition: e.partition}, "", len(b) - 8, ok
	}
	var s split
	switch {
	case len(b) < 8:
		return tp, "", 0, false
	case w.src.Kind == DynamicKafkaSource:
		ok = s.parseDynamic(b[8:], w.topics)
	default:
		ok = s.parse(b[8:], w.topics)
	}
	if !ok {
		return tp, "", 0, false
	}
	cluster, _ = decodeUTF([]byte(w.topics.clusterOf(s.topic)))
	return offsetmap.TopicPartition{Topic: w.topics.names[s.topic], Partition: s.partition}, cluster, len(b) - 16, true
}
