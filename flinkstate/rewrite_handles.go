package flinkstate

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io/fs"
	"path"
	"slices"
	"sort"
	"strconv"

	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// copiedFile is a file of the new savepoint.
type copiedFile struct {
	name string // relative to the new metadata

	operator string // one operator that needs the file
	stream   stream // in the old state
	content  []byte // set if it differs from the old file
}

// oldestRelative is the first metadata version whose handles can be relative, as they are from
// Flink 1.11 on.
const oldestRelative = 3

// placeOf finds the operator state handle that contains a state.
func (w *rewriting) placeOf(h *stateHandle) *handlePlace {
	return &w.places[sort.Search(len(w.places), func(i int) bool { return w.places[i].to > int(h.at) })]
}

// streamOf reads the bytes that a state is in.
func (w *rewriting) streamOf(st *stream) (bytesAt, error) {
	if st.kind == streamBytes {
		return bytesAt{w.snapshot.Location, st.at, st.inline}, nil
	}
	f, err := w.store.locate(st)
	if err != nil {
		return bytesAt{}, stateFileError(st.path, err)
	}
	b, err := readWhole(f, nil, w.store.maxBytes, nil)
	if err != nil {
		return bytesAt{}, stateFileError(f.path, err)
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
	handles := map[copyKey]int{}
	for i := range w.places {
		if key, ok := w.places[i].key(); ok {
			handles[key]++
		}
	}
	copied := map[copyKey]string{}
	for i := range w.places {
		p := &w.places[i]
		s := w.changed[p]
		switch key, inFile := p.key(); {
		case inFile && s != nil && handles[key] > 1: // the other handles would keep stale offsets
			w.refuse(FormNotWritten, "operator %s, subtask %d: state file %q is referenced by several handles", p.operator, p.subtask, p.stream.path)
		case inFile:
			w.copyFile(p, key, copied)
		case s != nil:
			w.replaceInline(p.stream.at, p.stream.inline, w.restate(s))
		}
	}
	return w.missing()
}

// missing checks that all files to copy exist, and reports all missing ones together.
func (w *rewriting) missing() error {
	var missing []MissingFile
	for _, f := range w.files {
		if f.content != nil {
			continue
		}
		at, err := w.store.locate(&f.stream)
		if err == nil {
			_, err = fs.Stat(at.fsys, at.name)
		}
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errUnmapped) {
			missing = append(missing, w.store.missing(&f.stream, at, f.operator))
		} else if err != nil {
			return stateFileError(f.stream.path, err)
		}
	}
	return missingFiles(w.snapshot.Location, missing)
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

// copyFile gives the new directory the file, or file segment, of a handle, and makes the handle relative.
// A file of the old savepoint's own directory keeps its name.
func (w *rewriting) copyFile(p *handlePlace, key copyKey, copied map[copyKey]string) {
	st := p.stream
	relative := st.kind == streamRelative
	switch {
	case relative && (!fs.ValidPath(key.path) || key.path == metadataName):
		w.refuse(FormNotWritten, "operator %s: state file %q is not in the savepoint's directory", p.operator, st.path)
		return
	case !relative && w.snapshot.MetadataVersion < oldestRelative:
		w.refuse(HandleNotMovable,
			"operator %s, subtask %d: %s is referenced by an absolute URI, and metadata version %d (Flink 1.10 and older) does not support relative paths: %s",
			p.operator, p.subtask, escape.Name(st.path), w.snapshot.MetadataVersion, inAnotherForm)
		return
	case !relative && p.states == nil:
		w.refuse(HandleNotMovable,
			"operator %s: its %s is stored in a file that other checkpoints share: %s, or restore the checkpoint in Flink and take a savepoint in canonical format",
			p.operator, p.what, inAnotherForm)
		return
	}
	name, there := copied[key]
	if !there {
		name = key.path
		if !relative {
			name = w.newName(path.Base(canonicalURI(st.path)))
		}
		copied[key] = name
		w.files = append(w.files, copiedFile{name: name, operator: p.operator, stream: st})
	}
	size := st.size
	if s := w.changed[p]; s != nil {
		content := w.restate(s)
		w.files[len(w.files)-1].content = content
		size = int64(len(content))
	}
	sizeField := binary.BigEndian.AppendUint64(nil, uint64(size)) // the last field of a relative handle
	switch handle := append(appendUTF([]byte{streamRelative}, name), sizeField...); st.kind {
	case streamRelative:
		w.replace(p.to-8, p.to, sizeField)
	case streamSegment: // no FileMergingOperatorStreamStateHandle any more
		w.replace(p.from, p.from+1, []byte{operatorStream})
		w.replace(p.rest, p.to, handle)
	default:
		w.replace(int(st.at), p.to, handle)
	}
}

const inAnotherForm = "give Flink the rollback offsets in another form"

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

// replace replaces a range of the metadata.
func (w *rewriting) replace(from, to int, with []byte) {
	w.splices = append(w.splices, edit{from, to, with})
}

// replaceInline replaces a state that is stored in the metadata at a byte, after its length.
func (w *rewriting) replaceInline(at int64, old, with []byte) {
	w.replace(int(at)-4, int(at)+len(old), lengthAnd(with))
}

// replaceOffsets replaces the element offsets of a state, and their count.
func (w *rewriting) replaceOffsets(state opState, offsets []int64) {
	list := binary.BigEndian.AppendUint32(nil, uint32(len(offsets)))
	for _, o := range offsets {
		list = binary.BigEndian.AppendUint64(list, uint64(o))
	}
	// The state's name and mode come first.
	at := state.at + 2 + int(binary.BigEndian.Uint16(w.metadata[state.at:])) + 1
	w.replace(at, at+4+len(state.offsets), list)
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
