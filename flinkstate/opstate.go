package flinkstate

import (
	"encoding/binary"
	"slices"
	"sort"

	"github.com/flinkmm2/flinkmm2/internal/english"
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

func (h *stateHandle) elementWhat() string { return h.name + " element" }

// framed reports whether each element has a length prefix, as in states with a
// BytePrimitiveArraySerializer. Other elements end where the next one starts.
func (h *stateHandle) framed() bool {
	switch h.name {
	case readerState, writerState, committerState:
		return true
	default:
		return false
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
	c.operator, c.subtask = operator, h.subtask
	compressed := int8(0)
	switch v := c.i32(headerWhat); {
	case c.err != nil:
	case backendOldest <= v && v <= backendPlain:
	case v == backendCompressed:
		compressed = c.i8(headerWhat)
	case v < 0 || v > 1<<8:
		c.corrupt(0, headerWhat, "%d is not a valid operator state version", v)
	default:
		c.unsupported(0, headerWhat, "operator state version %d (versions %d to %d are supported)", v, backendOldest, backendCompressed)
	}
	switch {
	case c.err != nil:
	case compressed == 0 && h.framed():
		h.plain(c, each)
	case compressed == 0:
		h.unframed(c, each)
	case compressed == 1:
		h.compressed(c, each)
	default:
		c.corrupt(4, headerWhat, "compression flag %d is neither 0 nor 1", compressed)
	}
	return c.err
}

func (h *stateHandle) count() int { return len(h.offsets) / 8 }

func (h *stateHandle) offset(i int) int64 {
	return int64(binary.BigEndian.Uint64(h.offsets[8*i:]))
}

// plain reads uncompressed elements. Flink writes the states of a stream without gaps, so a gap
// would be an element that is missing from the metadata. plain checks for gaps wherever no other
// state is between the elements.
func (h *stateHandle) plain(c *cursor, each elementFunc) {
	b := c.buf
	end := 0
	for i := range h.count() {
		off := h.offset(i)
		if off < int64(c.off) || off > int64(len(b)-4) {
			c.corrupt(0, h.elementWhat(), "element %d starts at %d, outside the %s of the stream", i, off, english.Count(len(b), "byte"))
			return
		}
		at := int(off)
		if end != 0 && at != end {
			c.corrupt(at, h.elementWhat(), "element %d starts here, but the one before ends at byte %d", i, c.base+int64(end))
			return
		}
		n := int(int32(binary.BigEndian.Uint32(b[at:])))
		if n < 0 || n > len(b)-at-4 {
			c.corrupt(at, h.elementWhat(), "a length of %d does not fit into the remaining %s", n, english.Count(len(b)-at-4, "byte"))
			return
		}
		end = at + 4 + n
		each(b[at+4:end:end], c.base+int64(at), i)
	}
	if len(h.others) == 0 && end != len(b) {
		c.corrupt(end, h.elementWhat(), "%s the last element", english.Phrase(len(b)-end, "byte follows", "bytes follow"))
	}
}

// compressed reads elements from a Snappy framing stream.
//
// Usually each element starts a chunk. Flink 1.18.0 and 1.18.1 did not flush before
// recording an offset (FLINK-34063). Their offsets repeat, so only the count is usable,
// and the elements are read in sequence from the decompressed data.
func (h *stateHandle) compressed(c *cursor, each elementFunc) {
	first := h.offset(0)
	for _, o := range h.others {
		first = min(first, int64(binary.BigEndian.Uint64(o)))
	}
	const id = len(snappyStreamID)
	if first < int64(c.off+id) || first > int64(len(c.buf)) || string(c.buf[first-int64(id):first]) != snappyStreamID {
		c.corrupt(0, h.elementWhat(), "no Snappy framing stream starts before the first offset, %d of %d", first, len(c.buf))
		return
	}
	switch flushed := h.flushed(); {
	case flushed && h.framed():
		h.chunks(c, each)
		return
	case flushed:
		h.unframedChunks(c, each)
		return
	case !h.framed() && h.name != legacyState:
		c.unsupported(0, h.elementWhat(), "compressed by Flink 1.18.0 or 1.18.1 (FLINK-34063), and the elements do not store their length")
		return
	}
	if len(h.others) > 0 && !h.firstInHeader(c) {
		c.unsupported(0, h.elementWhat(), "compressed by Flink 1.18.0 or 1.18.1 (FLINK-34063) after another state in the same stream, so the start of the elements cannot be found")
		return
	}
	c.off = int(first)
	h.sequence(c, each)
}

// flushed reports whether each offset is the start of a chunk. In that case, no two elements of
// the stream have the same offset.
func (h *stateHandle) flushed() bool {
	n := h.count()
	for i := 1; i < n; i++ {
		if h.offset(i) <= h.offset(i-1) {
			return false
		}
	}
	for _, o := range h.others {
		for ; len(o) > 0; o = o[8:] {
			v := int64(binary.BigEndian.Uint64(o))
			if i := sort.Search(n, func(i int) bool { return h.offset(i) >= v }); i < n && h.offset(i) == v {
				return false
			}
		}
	}
	return true
}

// firstInHeader reports whether the header lists this state first. The header lists
// states in stream order, and the first name comes before any field of unknown length.
func (h *stateHandle) firstInHeader(c *cursor) bool {
	return c.i16(headerWhat) > 0 && string(c.raw(headerWhat)) == h.name && c.err == nil
}

// chunks reads elements that each start and end at a chunk boundary.
func (h *stateHandle) chunks(c *cursor, each elementFunc) {
	var b []byte
	for i := range h.count() {
		off := h.offset(i)
		if off < 0 || off > int64(len(c.buf)) || i > 0 && int(off) != c.off {
			c.corrupt(c.off, h.elementWhat(), "element %d starts at byte %d, but the one before ends at %d of %d", i, off, c.off, len(c.buf))
			return
		}
		c.off = int(off)
		b = c.snappyChunk(b[:0])
		for c.err == nil && (len(b) < 4 || len(b)-4 < int(binary.BigEndian.Uint32(b))) {
			b = c.snappyChunk(b)
		}
		if c.err != nil {
			return
		}
		if n := binary.BigEndian.Uint32(b); len(b)-4 != int(n) {
			c.corrupt(int(off), h.elementWhat(), "element %d is %s long, but its chunks hold %d", i, english.Count(n, "byte"), len(b)-4)
			return
		}
		each(b[4:], c.base+off, i)
	}
	if len(h.others) == 0 && c.left() > 0 {
		c.corrupt(c.off, h.elementWhat(), "%s the last element", english.Phrase(c.left(), "byte follows", "bytes follow"))
	}
}

// sequence decompresses all chunks from the cursor on and reads the elements in order.
func (h *stateHandle) sequence(c *cursor, each elementFunc) {
	at := c.off
	// Growing the buffer step by step would use several times as much memory.
	b := make([]byte, 0, snappySize(c.buf[at:]))
	for c.err == nil && c.left() > 0 {
		b = c.snappyChunk(b)
	}
	if c.err != nil {
		return
	}
	for i := range h.count() {
		n := h.size(b)
		if n < 0 {
			c.corrupt(at, h.elementWhat(), "the decompressed data ends inside element %d of %d, or that element is invalid", i, h.count())
			return
		}
		body := b[:n:n]
		if h.framed() {
			body = body[4:]
		}
		each(body, c.base+int64(at), i)
		b = b[n:]
	}
	if len(h.others) == 0 && len(b) > 0 {
		c.corrupt(at, h.elementWhat(), "%s the last of %s in the decompressed data", english.Phrase(len(b), "byte follows", "bytes follow"), english.Count(h.count(), "element"))
	}
}

// size returns the length of the element that b starts with, -1 when b does not
// hold a whole one.
func (h *stateHandle) size(b []byte) int {
	switch {
	case !h.framed():
		return legacySize(b)
	case len(b) < 4 || uint64(binary.BigEndian.Uint32(b)) > uint64(len(b)-4):
		return -1
	default:
		return 4 + int(binary.BigEndian.Uint32(b))
	}
}

// ends returns, in order, every byte offset at which an element may end: the start of another
// element of any state, or the end of the stream.
func (h *stateHandle) ends(size int) []int64 {
	var ends []int64
	for _, o := range append([][]byte{h.offsets}, h.others...) {
		for ; len(o) > 0; o = o[8:] {
			ends = append(ends, int64(binary.BigEndian.Uint64(o)))
		}
	}
	ends = append(ends, int64(size))
	slices.Sort(ends)
	return ends
}

// extents calls each with the byte range of every element, for a state without length
// prefixes. Flink leaves no gaps between elements, so the parser must reject an element
// that does not fill its range.
func (h *stateHandle) extents(c *cursor, each func(i, from, to int)) {
	ends := h.ends(len(c.buf))
	last := int64(c.off) - 1
	for i := range h.count() {
		from := h.offset(i)
		if from <= last || from >= int64(len(c.buf)) {
			c.corrupt(0, h.elementWhat(), "element %d starts at %d, outside the %s of the stream or before the previous element", i, from, english.Count(len(c.buf), "byte"))
			return
		}
		last = from
		next, _ := slices.BinarySearch(ends, from+1)
		to := ends[next]
		if to > int64(len(c.buf)) {
			c.corrupt(int(from), h.elementWhat(), "the element after it starts at %d, outside the %s of the stream", to, english.Count(len(c.buf), "byte"))
			return
		}
		if each(i, int(from), int(to)); c.err != nil {
			return
		}
	}
}

// unframed reads uncompressed elements that have no length prefix.
func (h *stateHandle) unframed(c *cursor, each elementFunc) {
	h.extents(c, func(i, from, to int) {
		each(c.buf[from:to:to], c.base+int64(from), i)
	})
}

// unframedChunks reads such elements where each starts a chunk.
func (h *stateHandle) unframedChunks(c *cursor, each elementFunc) {
	var b []byte
	h.extents(c, func(i, from, to int) {
		b, c.off = b[:0], from
		for c.err == nil && c.off < to {
			b = c.snappyChunk(b)
		}
		if c.err == nil && c.off != to {
			c.corrupt(from, h.elementWhat(), "the chunks of element %d end at %d, but the next element starts at %d", i, c.off, to)
		}
		if c.err == nil {
			each(b, c.base+int64(from), i)
		}
	})
}
