package flinkstate

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"sort"
	"strconv"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// copiedFile is a file of the new savepoint.
type copiedFile struct {
	name     string // relative to the new metadata
	from     string // the file's name in the old state
	operator string // one operator that needs the file
	stream   stream
	content  []byte // set if it differs from the old file
}

// oldestRelative is the first metadata version whose handles can be relative, as they are from
// Flink 1.11 on.
const oldestRelative = 3

// placeOf finds the operator state handle that contains a state.
func (w *rewriting) placeOf(h *stateHandle) *handlePlace {
	i := sort.Search(len(w.handles), func(i int) bool { return w.places[w.handles[i]].to > int(h.at) })
	return &w.places[w.handles[i]]
}

// streamOf reads the bytes that a state is in.
func (w *rewriting) streamOf(s *rewrittenState) (bytesAt, error) {
	st := &s.handle.stream
	if st.kind == streamBytes {
		return bytesAt{w.snapshot.Location, st.at, st.inline}, nil
	}
	f, err := w.store.locate(st)
	if err != nil {
		return bytesAt{}, fmt.Errorf("state file %s: %w", escape.Name(st.path), err)
	}
	b, err := readWhole(f, nil, w.store.maxBytes, nil)
	if err != nil {
		return bytesAt{}, fmt.Errorf("state file %s: %w", f.path, err)
	}
	part, err := st.part(b)
	return bytesAt{f.path, st.start, part}, err
}

// rewriteHandles updates every handle for the new savepoint, and lists the files to
// copy.
func (w *rewriting) rewriteHandles() error {
	if len(w.problems) > 0 {
		return nil
	}
	changed := map[*handlePlace]*rewrittenState{}
	for _, s := range w.rewritten {
		if s.changed {
			changed[s.place] = s
		}
	}
	handles := map[copyKey]int{}
	for i := range w.places {
		if key, ok := w.places[i].key(); ok {
			handles[key]++
		}
	}
	copied := map[copyKey]string{}
	for i := range w.places {
		p := &w.places[i]
		s := changed[p]
		if key, ok := p.key(); ok && s != nil && handles[key] > 1 { // the other handles would keep stale offsets
			w.problem(FormNotWritten, offsetmap.TopicPartition{}, "operator %s, subtask %d: state file %q is referenced by several handles", p.operator, p.subtask, p.stream.path)
			continue
		}
		switch {
		case s != nil && p.stream.kind == streamBytes:
			content, offsets := s.rewritten()
			w.offsets(p, offsets)
			at := int(p.stream.at)
			w.splices = append(w.splices, edit{at - 4, at + len(p.stream.inline), lengthAnd(content)})
		case p.stream.kind == streamRelative:
			w.relative(p, s, copied)
		case p.stream.kind == streamFile, p.stream.kind == streamSegment:
			w.movable(p, s, copied)
		}
	}
	return w.missing()
}

// missing checks that all files to copy exist, and reports all missing ones together.
func (w *rewriting) missing() error {
	e := &MissingFilesError{Metadata: w.snapshot.Location}
	for i := range w.files {
		f := &w.files[i]
		if f.content != nil {
			continue
		}
		at, err := w.store.locate(&f.stream)
		if err == nil {
			_, err = fs.Stat(at.fsys, at.name)
			if err == nil {
				continue // copying the file will reveal the problem
			}
		}
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, errUnmapped) {
			return fmt.Errorf("state file %s: %w", escape.Name(f.from), err)
		}
		e.Files = append(e.Files, w.store.missing(&f.stream, at, f.operator))
	}
	if len(e.Files) == 0 {
		return nil
	}
	slices.SortFunc(e.Files, func(a, b MissingFile) int { return cmp.Compare(a.Name, b.Name) })
	return e
}

// copyKey identifies the data to copy, because a file may hold several segments.
type copyKey struct {
	path        string
	start, size int64
}

// key returns false if the handle names no file.
func (p *handlePlace) key() (copyKey, bool) {
	switch st := p.stream; st.kind {
	case streamRelative:
		return copyKey{path: path.Clean(st.path)}, true
	case streamFile:
		return copyKey{path: st.path}, true
	case streamSegment:
		return copyKey{st.path, st.start, st.size}, true
	default:
		return copyKey{}, false
	}
}

// relative copies a file that the old savepoint has in its own directory.
func (w *rewriting) relative(p *handlePlace, s *rewrittenState, copied map[copyKey]string) {
	st := p.stream
	key, _ := p.key()
	_, there := copied[key]
	switch {
	case !fs.ValidPath(key.path) || key.path == metadataName:
		w.problem(FormNotWritten, offsetmap.TopicPartition{}, "operator %s: state file %q is not in the savepoint's directory", p.operator, st.path)
		return
	case !there:
		copied[key] = key.path
		w.files = append(w.files, copiedFile{name: key.path, from: st.path, operator: p.operator, stream: st})
	}
	if s == nil {
		return
	}
	content, offsets := s.rewritten()
	w.offsets(p, offsets)
	w.files[len(w.files)-1].content = content
	if int64(len(content)) != st.size { // the size is the handle's last field
		w.splices = append(w.splices, edit{p.to - 8, p.to, binary.BigEndian.AppendUint64(nil, uint64(len(content)))})
	}
}

// movable creates a file in the new directory from a file, or file segment, that the old
// savepoint references by absolute URI.
func (w *rewriting) movable(p *handlePlace, s *rewrittenState, copied map[copyKey]string) {
	st := p.stream
	whole := offsetmap.TopicPartition{}
	switch {
	case w.snapshot.MetadataVersion < oldestRelative:
		w.problem(HandleNotMovable, whole, "operator %s, subtask %d: %s is referenced by an absolute URI, and metadata version %d (Flink 1.10 and older) does not support relative paths: give Flink the rollback offsets in another form", p.operator, p.subtask, escape.Name(st.path), w.snapshot.MetadataVersion)
		return
	case p.states == nil:
		w.problem(HandleNotMovable, whole, "operator %s: its %s is stored in a file that other checkpoints share: give Flink the rollback offsets in another form, or restore the checkpoint in Flink and take a savepoint in canonical format", p.operator, p.what)
		return
	}
	key, _ := p.key()
	name, there := copied[key]
	if !there {
		name = w.newName(path.Base(canonicalURI(st.path)))
		copied[key] = name
		w.files = append(w.files, copiedFile{name: name, from: st.path, operator: p.operator, stream: st})
	}
	size := st.size
	if s != nil {
		content, offsets := s.rewritten()
		w.offsets(p, offsets)
		w.files[len(w.files)-1].content, size = content, int64(len(content))
	}
	handle := appendUTF([]byte{streamRelative}, name)
	handle = binary.BigEndian.AppendUint64(handle, uint64(size))
	if st.kind == streamSegment { // no FileMergingOperatorStreamStateHandle any more
		w.splices = append(w.splices, edit{p.from, p.from + 1, []byte{operatorStream}}, edit{p.rest, p.to, handle})
		return
	}
	w.splices = append(w.splices, edit{int(st.at), p.to, handle})
}

// newName returns a name that no file of the new directory has.
func (w *rewriting) newName(base string) string {
	if !fs.ValidPath(base) || base == "." {
		base = "state"
	}
	name := base
	for i := 1; w.names[name]; i++ {
		name = strconv.Itoa(i) + "-" + base
	}
	w.names[name] = true
	return name
}

// offsets writes the new element offsets of each state in a handle.
func (w *rewriting) offsets(p *handlePlace, offsets [][]int64) {
	for i, state := range p.states {
		if w.drops(p, state) {
			continue
		}
		list := binary.BigEndian.AppendUint32(nil, uint32(len(offsets[i])))
		for _, o := range offsets[i] {
			list = binary.BigEndian.AppendUint64(list, uint64(o))
		}
		w.splices = append(w.splices, w.offsetsOf(state, list))
	}
}

// offsetsOf returns the edit that replaces a state's element offsets, which follow
// their count.
func (w *rewriting) offsetsOf(state opState, with []byte) edit {
	// The state's name and mode come first.
	at := state.at + 2 + int(binary.BigEndian.Uint16(w.metadata[state.at:])) + 1
	return edit{at, at + 4 + len(state.offsets), with}
}

func lengthAnd(b []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...)
}

// edit replaces a range of bytes.
type edit struct {
	from, to int
	with     []byte
}

// splice applies edits, which must not overlap.
func splice(b []byte, edits []edit) []byte {
	slices.SortStableFunc(edits, func(a, b edit) int { return a.from - b.from })
	var out bytes.Buffer
	at := 0
	for _, e := range edits {
		out.Write(b[at:e.from])
		out.Write(e.with)
		at = e.to
	}
	out.Write(b[at:])
	return out.Bytes()
}

// rewrittenState is the state of one subtask that holds splits.
type rewrittenState struct {
	handle   *stateHandle
	place    *handlePlace
	src      bytesAt
	elements []stateElement
	changed  bool
	added    [][]byte // elements
}

// stateElement is one element of a list state, without the length before it.
type stateElement struct {
	from, to int // bytes of the stream
	body     []byte
	changed  bool
}

// form says how the elements of a stream are encoded.
type form uint8

const (
	plainForm     form = iota
	chunkForm          // each starts a Snappy chunk
	unflushedForm      // like chunkForm, but the start offsets are not stored (FLINK-34063)
)

func (h *stateHandle) form(stream []byte) form {
	switch {
	case binary.BigEndian.Uint32(stream) != backendCompressed || stream[4] == 0:
		return plainForm
	case h.flushed():
		return chunkForm
	default:
		return unflushedForm
	}
}

// load reads the elements of a state, with their byte ranges.
func (s *rewrittenState) load(operator string) error {
	h := s.handle
	s.elements = make([]stateElement, 0, h.count())
	err := h.elements(operator, s.src, func(b []byte, at int64, _ int) {
		s.elements = append(s.elements, stateElement{from: int(at - s.src.base), body: bytes.Clone(b)})
	})
	if err != nil || h.form(s.src.data) == unflushedForm {
		return err
	}
	ends := h.ends(len(s.src.data))
	for i := range s.elements {
		e := &s.elements[i]
		next, _ := slices.BinarySearch(ends, int64(e.from)+1)
		e.to = int(ends[next])
	}
	return nil
}

// rewritten returns the stream with all changes and additions. It also returns the new
// element offsets of each state, in the order of the handle.
func (s *rewrittenState) rewritten() (stream []byte, offsets [][]int64) {
	h, f := s.handle, s.handle.form(s.src.data)
	if f == unflushedForm {
		return s.flush()
	}
	var edits []edit
	var grown []int64 // total growth of the stream after each edit
	sum := int64(0)
	add := func(e edit) {
		sum += int64(len(e.with) - (e.to - e.from))
		edits, grown = append(edits, e), append(grown, sum)
	}
	for _, e := range s.elements {
		if e.changed {
			add(edit{e.from, e.to, h.encode(f, e.body)})
		}
	}
	moved := func(o int64) int64 { // maps an old byte offset to the new one
		i := sort.Search(len(edits), func(i int) bool { return int64(edits[i].to) > o })
		if i == 0 {
			return o
		}
		return o + grown[i-1]
	}
	var more []int64
	if len(s.added) > 0 {
		end := s.elements[len(s.elements)-1].to
		at := moved(int64(end))
		var with []byte
		for _, body := range s.added {
			more = append(more, at+int64(len(with)))
			with = append(with, h.encode(f, body)...)
		}
		add(edit{end, end, with})
	}
	for _, state := range s.place.states {
		var list []int64
		for o := state.offsets; len(o) > 0; o = o[8:] {
			list = append(list, moved(int64(binary.BigEndian.Uint64(o))))
		}
		if state.name == h.name {
			list = append(list, more...)
		}
		offsets = append(offsets, list)
	}
	return splice(s.src.data, edits), offsets
}

// flush re-encodes a stream from Flink 1.18.0 or 1.18.1 as later releases write it,
// with separate chunks for each element. No other state of the handle has elements.
func (s *rewrittenState) flush() (stream []byte, offsets [][]int64) {
	h := s.handle
	stream = bytes.Clone(s.src.data[:h.offset(0)])
	var list []int64
	for _, e := range s.elements {
		list = append(list, int64(len(stream)))
		stream = append(stream, h.encode(chunkForm, e.body)...)
	}
	for _, body := range s.added {
		list = append(list, int64(len(stream)))
		stream = append(stream, h.encode(chunkForm, body)...)
	}
	for _, state := range s.place.states {
		if state.name == h.name {
			offsets = append(offsets, list)
		} else {
			offsets = append(offsets, nil)
		}
	}
	return stream, offsets
}

// encode returns an element as it is stored in a stream.
func (h *stateHandle) encode(f form, body []byte) []byte {
	b := body
	if h.framed() {
		b = lengthAnd(body)
	}
	if f == plainForm {
		return b
	}
	return snappyChunks(b)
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
		s := &rewrittenState{handle: h, place: w.placeOf(h)}
		var err error
		if s.src, err = w.streamOf(s); err != nil {
			return err
		}
		if err := s.load(w.op.ID); err != nil {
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
		if h := s.handle; s.changed && len(h.others) > 0 && h.form(s.src.data) == unflushedForm {
			w.problem(FormNotWritten, offsetmap.TopicPartition{}, "subtask %d: the elements of several states were compressed by Flink 1.18.0 or 1.18.1 (FLINK-34063), so they cannot be located", h.subtask)
		}
	}
	if tps := w.notFound(); len(tps) > 0 && len(w.problems) == 0 {
		return w.op.corrupt(fmt.Sprintf("%d of its partitions %s missing when the state was read again; the first is %v", len(tps), english.Agree(len(tps), "was", "were"), tps[0]))
	}
	return nil
}

// rewriteElement changes the offset in one element, if a change is planned.
func (w *rewriting) rewriteElement(s *rewrittenState, e *stateElement) error {
	tp, cluster, at, ok := w.splitOf(e.body)
	if !ok {
		return w.op.corrupt(fmt.Sprintf("subtask %d: an element was not a valid split when the state was read again", s.handle.subtask))
	}
	if cluster != w.cluster {
		return nil
	}
	to, known := w.markFound(tp, s.handle.subtask).Value()
	if !known {
		return nil
	}
	if w.src.Kind == FlinkKafkaConsumer {
		to-- // it stores the last offset that was read
	}
	binary.BigEndian.PutUint64(e.body[at:], uint64(to))
	e.changed, s.changed = true, true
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
