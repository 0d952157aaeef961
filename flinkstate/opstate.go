package flinkstate

import (
	"encoding/binary"
	"slices"
	"sort"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// Versions of the operator state backend's format (OperatorBackendSerializationProxy). Flink 1.3
// to 1.17 write versions 2 to 5, which differ only in serializer snapshots. Flink 1.18 and later
// write version 6, which adds a byte that says whether the elements are compressed.
const (
	backendOldest     = 2
	backendPlain      = 5
	backendCompressed = 6
)

const headerWhat = "operator state header"

// bytesAt is a byte range of a file.
type bytesAt struct {
	file string
	base int64 // byte of the file at which data starts
	data []byte
}

// elementFunc receives one element of a list state, its byte offset in the file, and its index
// in the subtask.
type elementFunc func(b []byte, at int64, i int)

// framed reports whether each element has a length prefix, as in states with a
// BytePrimitiveArraySerializer. Other elements end where the next one starts.
func (h *stateHandle) framed() bool {
	return h.name == readerState || h.name == writerState || h.name == committerState
}

// elementReader finds the elements of one state in its stream.
type elementReader struct {
	*cursor
	h    *stateHandle
	each elementFunc
}

// bad reports that the elements are corrupt.
func (r elementReader) bad(at int, format string, args ...any) {
	r.corrupt(at, r.h.name+" element", format, args...)
}

// last requires that the stream ends after the last element, unless other states share it.
func (r elementReader) last() {
	if len(r.h.others) == 0 {
		r.exhausted(r.h.name+" element", "the last element")
	}
}

// elements calls each for every element of h, whose stream is src. It finds the
// elements by the offsets in the metadata. This avoids parsing the header, whose
// serializer snapshots have open-ended formats
// (DefaultOperatorStateBackendSnapshotStrategy).
func (h *stateHandle) elements(operator string, src bytesAt, each elementFunc) error {
	if len(h.offsets) == 0 {
		return nil
	}
	c := newCursor(src.file, src.base, src.data)
	c.operator = operator
	c.subtask = h.subtask
	compressed := false
	switch v := c.i32(headerWhat); {
	case backendOldest <= v && v <= backendPlain:
	case v == backendCompressed:
		compressed = c.flag("operator state header, compression flag")
	case v < 0 || v > 1<<8:
		c.corrupt(0, headerWhat, "%d is not a valid operator state version", v)
	default:
		c.unsupported(0, headerWhat, "operator state version %d (versions %d to %d are supported)", v, backendOldest, backendCompressed)
	}
	switch r := (elementReader{c, h, each}); {
	case c.err != nil:
	case compressed:
		r.compressed()
	case h.framed():
		r.plain()
	default:
		r.extents(func(i, from, to int) { each(c.buf[from:to:to], c.base+int64(from), i) })
	}
	return c.err
}

func (h *stateHandle) count() int { return h.offsets.len() }

// plain reads uncompressed elements. Flink writes the states of a stream without gaps, so a gap
// would be an element that is missing from the metadata. plain checks for gaps wherever no other
// state is between the elements.
func (r elementReader) plain() {
	b := r.buf
	end := 0
	for i := range r.h.count() {
		off := r.h.offsets.at(i)
		if off < int64(r.off) || off > int64(len(b)-4) {
			r.bad(0, "element %d starts at %d, outside the %s of the stream", i, off, english.Count(len(b), "byte"))
			return
		}
		at := int(off)
		if end != 0 && at != end {
			r.bad(at, "element %d starts here, but the one before ends at byte %d", i, r.base+int64(end))
			return
		}
		n := int(int32(binary.BigEndian.Uint32(b[at:])))
		if n < 0 || n > len(b)-at-4 {
			r.bad(at, "a length of %d does not fit into the remaining %s", n, english.Count(len(b)-at-4, "byte"))
			return
		}
		end = at + 4 + n
		r.each(b[at+4:end:end], r.base+int64(at), i)
	}
	r.off = end
	r.last()
}

// compressed reads elements from a Snappy framing stream.
//
// Usually each element starts a chunk. Flink 1.18.0 and 1.18.1 did not flush before
// recording an offset (FLINK-34063). Their offsets repeat, so only the count is usable,
// and the elements are read in sequence from the decompressed data.
func (r elementReader) compressed() {
	first := r.h.offsets.at(0)
	for _, o := range r.h.others {
		first = min(first, o.at(0))
	}
	const id = len(snappyStreamID)
	if first < int64(r.off+id) || first > int64(len(r.buf)) || string(r.buf[first-int64(id):first]) != snappyStreamID {
		r.bad(0, "no Snappy framing stream starts before the first offset, %d of %d", first, len(r.buf))
		return
	}
	const unflushed = "compressed by Flink 1.18.0 or 1.18.1 (FLINK-34063)"
	switch flushed := r.h.flushed(); {
	case flushed && r.h.framed():
		r.chunks()
	case flushed:
		r.unframedChunks()
	case !r.h.framed() && r.h.name != legacyState:
		r.unsupported(0, r.h.name+" element", "%s, and the elements do not store their length", unflushed)
	case len(r.h.others) > 0 && !r.firstInHeader():
		r.unsupported(0, r.h.name+" element",
			"%s after another state in the same stream, so the start of the elements cannot be found", unflushed)
	default:
		r.off = int(first)
		r.sequence()
	}
}

// flushed reports whether each offset is the start of a chunk. In that case, no two elements of
// the stream have the same offset.
func (h *stateHandle) flushed() bool {
	n := h.count()
	for i := 1; i < n; i++ {
		if h.offsets.at(i) <= h.offsets.at(i-1) {
			return false
		}
	}
	for _, o := range h.others {
		for j := range o.len() {
			v := o.at(j)
			if i := sort.Search(n, func(i int) bool { return h.offsets.at(i) >= v }); i < n && h.offsets.at(i) == v {
				return false
			}
		}
	}
	return true
}

// firstInHeader reports whether the header lists this state first. The header lists
// states in stream order, and the first name comes before any field of unknown length.
func (r elementReader) firstInHeader() bool {
	return r.i16(headerWhat) > 0 && string(r.raw(headerWhat)) == r.h.name && r.err == nil
}

// chunks reads elements that each start and end at a chunk boundary.
func (r elementReader) chunks() {
	var b []byte
	for i := range r.h.count() {
		off := r.h.offsets.at(i)
		if off < 0 || off > int64(len(r.buf)) || i > 0 && int(off) != r.off {
			r.bad(r.off, "element %d starts at byte %d, but the one before ends at %d of %d", i, off, r.off, len(r.buf))
			return
		}
		r.off = int(off)
		b = r.snappyChunk(b[:0])
		for r.err == nil && (len(b) < 4 || len(b)-4 < int(binary.BigEndian.Uint32(b))) {
			b = r.snappyChunk(b)
		}
		if r.err != nil {
			return
		}
		if n := binary.BigEndian.Uint32(b); len(b)-4 != int(n) {
			r.bad(int(off), "element %d is %s long, but its chunks hold %d", i, english.Count(n, "byte"), len(b)-4)
			return
		}
		r.each(b[4:], r.base+off, i)
	}
	r.last()
}

// sequence decompresses all chunks from the cursor on and reads the elements in order.
func (r elementReader) sequence() {
	at := r.off
	// Growing the buffer step by step would use several times as much memory.
	b := make([]byte, 0, snappySize(r.buf[at:]))
	for r.err == nil && r.left() > 0 {
		b = r.snappyChunk(b)
	}
	if r.err != nil {
		return
	}
	for i := range r.h.count() {
		n := r.h.size(b)
		if n < 0 {
			r.bad(at, "the decompressed data ends inside element %d of %d, or that element is invalid", i, r.h.count())
			return
		}
		body := b[:n:n]
		if r.h.framed() {
			body = body[4:]
		}
		r.each(body, r.base+int64(at), i)
		b = b[n:]
	}
	if len(r.h.others) == 0 && len(b) > 0 {
		r.bad(at, "%s the last of %s in the decompressed data",
			english.Phrase(len(b), "byte follows", "bytes follow"), english.Count(r.h.count(), "element"))
	}
}

// size returns the length of the element that b starts with, -1 when b does not
// hold a whole one.
func (h *stateHandle) size(b []byte) int {
	switch {
	case !h.framed():
		return new(legacyElement).read(b)
	case len(b) < 4 || uint64(binary.BigEndian.Uint32(b)) > uint64(len(b)-4):
		return -1
	default:
		return 4 + int(binary.BigEndian.Uint32(b))
	}
}

// ends returns, in order, every byte offset at which an element may end: the start of another
// element of any state, or the end of the stream.
func (h *stateHandle) ends(size int) []int64 {
	ends := []int64{int64(size)}
	for _, o := range append([]offsetList{h.offsets}, h.others...) {
		for i := range o.len() {
			ends = append(ends, o.at(i))
		}
	}
	slices.Sort(ends)
	return ends
}

// extents calls each with the byte range of every element, for a state without length
// prefixes. Flink leaves no gaps between elements, so the parser must reject an element
// that does not fill its range.
func (r elementReader) extents(each func(i, from, to int)) {
	ends := r.h.ends(len(r.buf))
	last := int64(r.off) - 1
	for i := range r.h.count() {
		from := r.h.offsets.at(i)
		if from <= last || from >= int64(len(r.buf)) {
			r.bad(0, "element %d starts at %d, outside the %s of the stream or before the previous element", i, from, english.Count(len(r.buf), "byte"))
			return
		}
		last = from
		next, _ := slices.BinarySearch(ends, from+1)
		to := ends[next]
		if to > int64(len(r.buf)) {
			r.bad(int(from), "the element after it starts at %d, outside the %s of the stream", to, english.Count(len(r.buf), "byte"))
			return
		}
		if each(i, int(from), int(to)); r.err != nil {
			return
		}
	}
}

// unframedChunks reads such elements where each starts a chunk.
func (r elementReader) unframedChunks() {
	var b []byte
	r.extents(func(i, from, to int) {
		b = b[:0]
		r.off = from
		for r.err == nil && r.off < to {
			b = r.snappyChunk(b)
		}
		if r.off != to {
			r.bad(from, "the chunks of element %d end at %d, but the next element starts at %d", i, r.off, to)
		}
		if r.err == nil {
			r.each(b, r.base+int64(from), i)
		}
	})
}
