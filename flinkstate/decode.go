package flinkstate

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"slices"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// cursor reads big-endian values (java.io.DataOutput) from a slice. After the first
// failure every read returns zero, so callers check err once per structure. Counts are
// checked against the remaining bytes, so loops over them are bounded.
type cursor struct {
	buf  []byte
	off  int
	err  error
	file string
	base int64 // byte of the file at which buf starts

	// What is being read, for the error only.
	operator string // id, empty outside an operator
	subtask  int    // -1 outside a subtask
	within   string // the structures around the one that failed, each followed by a comma
}

func newCursor(file string, base int64, buf []byte) *cursor {
	return &cursor{buf: buf, file: file, base: base, subtask: -1}
}

func (c *cursor) left() int { return len(c.buf) - c.off }

// spot names a part of what is being read.
func (c *cursor) spot(at int, what string) spot {
	return spot{c.file, c.base + int64(at), structure(c.operator, c.subtask, c.within+what)}
}

// structure names a place in the state from the operator down.
func structure(operator string, subtask int, what string) string {
	if subtask >= 0 {
		what = fmt.Sprintf("subtask %d, %s", subtask, what)
	}
	if operator != "" {
		what = "operator " + operator + ", " + what
	}
	return what
}

func (c *cursor) corrupt(at int, what, format string, args ...any) {
	if c.err == nil {
		c.err = c.spot(at, what).corrupt(format, args...)
	}
}

func (c *cursor) unsupported(at int, what, format string, args ...any) {
	if c.err == nil {
		c.err = c.spot(at, what).unsupported(format, args...)
	}
}

// take returns the next n bytes without copying them.
func (c *cursor) take(n int, what string) []byte {
	if c.err != nil {
		return nil
	}
	if n < 0 || n > c.left() {
		// Every element of another kind of state may end here, so the message is cheap to format.
		c.corrupt(c.off, what, "too few bytes: %d needed, %d left", n, c.left())
		return nil
	}
	b := c.buf[c.off : c.off+n : c.off+n]
	c.off += n
	return b
}

func (c *cursor) i8(what string) int8 {
	if b := c.take(1, what); b != nil {
		return int8(b[0])
	}
	return 0
}

func (c *cursor) i16(what string) int16 {
	if b := c.take(2, what); b != nil {
		return int16(binary.BigEndian.Uint16(b))
	}
	return 0
}

func (c *cursor) i32(what string) int32 {
	if b := c.take(4, what); b != nil {
		return int32(binary.BigEndian.Uint32(b))
	}
	return 0
}

func (c *cursor) i64(what string) int64 {
	if b := c.take(8, what); b != nil {
		return int64(binary.BigEndian.Uint64(b))
	}
	return 0
}

// count reads an i32 count of items that each take at least size bytes.
func (c *cursor) count(size int, what string) int { return c.fitting("count", size, what) }

// fitting reads an i32 number of items, and returns 0 unless the remaining bytes can hold them.
func (c *cursor) fitting(noun string, size int, what string) int {
	n := int(c.i32(what))
	if n < 0 || n > c.left()/size {
		c.corrupt(c.off-4, what, "a %s of %d does not fit into the remaining %s", noun, n, english.Count(c.left(), "byte"))
		return 0
	}
	return n
}

// sized reads an i32 length and that many bytes.
func (c *cursor) sized(what string) []byte { return c.take(c.fitting("length", 1, what), what) }

// nested reads what sized reads, and returns a cursor over those bytes. The caller passes the
// error of the new cursor on to c.
func (c *cursor) nested(what string) cursor {
	b := c.sized(what)
	in := *c
	in.buf = b
	in.off = 0
	in.base = c.base + int64(c.off-len(b))
	return in
}

// exhausted requires that no byte is left after the structure that last names.
func (c *cursor) exhausted(what, last string) {
	if c.left() > 0 {
		c.corrupt(c.off, what, "%s %s", english.Phrase(c.left(), "byte follows", "bytes follow"), last)
	}
}

// flag reads a boolean.
func (c *cursor) flag(what string) bool {
	b := c.i8(what)
	if b != 0 && b != 1 {
		c.corrupt(c.off-1, what, "%d is neither 0 nor 1", b)
	}
	return b == 1
}

// magic reads a number that identifies a structure.
func (c *cursor) magic(want uint32, what string) {
	if v := uint32(c.i32(what)); v != want {
		c.corrupt(c.off-4, what, "%#08x is not its magic number", v)
	}
}

// raw reads a string of DataOutput.writeUTF without decoding it.
func (c *cursor) raw(what string) []byte {
	n := int(uint16(c.i16(what)))
	return c.take(n, what)
}

// utf reads and decodes a string of DataOutput.writeUTF.
func (c *cursor) utf(what string) string {
	at := c.off
	b := c.raw(what)
	s, ok := decodeUTF(b)
	if !ok {
		c.corrupt(at, what, "not modified UTF-8")
	}
	return s
}

// decodeUTF decodes modified UTF-8 (java.io.DataInput): NUL is C0 80, and a
// character beyond the basic plane is a pair of surrogates of three bytes each.
func decodeUTF(b []byte) (string, bool) {
	if !slices.ContainsFunc(b, func(x byte) bool { return x >= utf8.RuneSelf }) {
		return string(b), true
	}
	units := make([]uint16, 0, len(b))
	for len(b) > 0 {
		unit, n := utf16Unit(b)
		if n == 0 {
			return "", false
		}
		units = append(units, unit)
		b = b[n:]
	}
	runes := utf16.Decode(units) // an unpaired surrogate becomes U+FFFD
	return string(runes), slices.Equal(utf16.Encode(runes), units)
}

// utf16Unit decodes one Java char and returns its length in bytes, or 0 if b is
// invalid.
func utf16Unit(b []byte) (uint16, int) {
	follows := func(i int) bool { return i < len(b) && b[i]&0xc0 == 0x80 }
	switch {
	case b[0] < 0x80:
		return uint16(b[0]), 1
	case b[0]&0xe0 == 0xc0 && follows(1):
		return uint16(b[0]&0x1f)<<6 | uint16(b[1]&0x3f), 2
	case b[0]&0xf0 == 0xe0 && follows(1) && follows(2):
		return uint16(b[0]&0x0f)<<12 | uint16(b[1]&0x3f)<<6 | uint16(b[2]&0x3f), 3
	default:
		return 0, 0
	}
}

// uidHash returns the operator id, as 32 hex digits, that Flink makes of a
// user's uid: murmur3_128 with seed 0 over its UTF-8 bytes
// (StreamGraphHasherV2.generateUserSpecifiedHash with Guava's Hashing).
func uidHash(uid string) string {
	const c1, c2 = 0x87c37b91114253d5, 0x4cf5ad432745937f
	mix1 := func(k uint64) uint64 { return bits.RotateLeft64(k*c1, 31) * c2 }
	mix2 := func(k uint64) uint64 { return bits.RotateLeft64(k*c2, 33) * c1 }

	var h1, h2 uint64
	b := []byte(uid)
	for ; len(b) >= 16; b = b[16:] {
		h1 ^= mix1(binary.LittleEndian.Uint64(b))
		h1 = (bits.RotateLeft64(h1, 27)+h2)*5 + 0x52dce729
		h2 ^= mix2(binary.LittleEndian.Uint64(b[8:]))
		h2 = (bits.RotateLeft64(h2, 31)+h1)*5 + 0x38495ab5
	}
	var tail [16]byte
	copy(tail[:], b)
	h1 ^= mix1(binary.LittleEndian.Uint64(tail[:]))
	h2 ^= mix2(binary.LittleEndian.Uint64(tail[8:]))

	h1 ^= uint64(len(uid))
	h2 ^= uint64(len(uid))
	h1 += h2
	h2 += h1
	h1 = murmurFinal(h1)
	h2 = murmurFinal(h2)
	h1 += h2
	h2 += h1

	return fmt.Sprintf("%016x%016x", bits.ReverseBytes64(h1), bits.ReverseBytes64(h2)) // both are little-endian
}

func murmurFinal(k uint64) uint64 {
	k ^= k >> 33
	k *= 0xff51afd7ed558ccd
	k ^= k >> 33
	k *= 0xc4ceb9fe1a85ec53
	return k ^ k>>33
}
