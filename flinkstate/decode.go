package flinkstate

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math/bits"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/internal/english"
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
	within   string // structure around the one that failed
}

func newCursor(file string, base int64, buf []byte) *cursor {
	return &cursor{buf: buf, file: file, base: base, subtask: -1}
}

func (c *cursor) left() int { return len(c.buf) - c.off }

func (c *cursor) structure(what string) string {
	return structure(c.operator, c.subtask, c.within, what)
}

// structure names a place in the state from the operator down.
func structure(operator string, subtask int, within, what string) string {
	s := ""
	if operator != "" {
		s = "operator " + operator + ", "
	}
	if subtask >= 0 {
		s += fmt.Sprintf("subtask %d, ", subtask)
	}
	if within != "" {
		s += within + ", "
	}
	return s + what
}

func (c *cursor) corrupt(at int, what, format string, args ...any) {
	if c.err == nil {
		c.err = &CorruptError{
			File: c.file, Offset: c.base + int64(at),
			Structure: c.structure(what), Reason: fmt.Sprintf(format, args...),
		}
	}
}

func (c *cursor) unsupported(at int, what, format string, args ...any) {
	if c.err == nil {
		c.err = &UnsupportedError{
			File: c.file, Offset: c.base + int64(at),
			Structure: c.structure(what), What: fmt.Sprintf(format, args...),
		}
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
func (c *cursor) count(size int, what string) int {
	at := c.off
	n := int(c.i32(what))
	if c.err == nil && (n < 0 || n > c.left()/size) {
		c.corrupt(at, what, "a count of %d does not fit into the remaining %s", n, english.Count(c.left(), "byte"))
	}
	if c.err != nil {
		return 0
	}
	return n
}

// sized reads an i32 length and that many bytes.
func (c *cursor) sized(what string) []byte {
	at := c.off
	n := int(c.i32(what))
	if c.err == nil && (n < 0 || n > c.left()) {
		c.corrupt(at, what, "a length of %d does not fit into the remaining %s", n, english.Count(c.left(), "byte"))
	}
	return c.take(n, what)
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
	plain := true
	for _, x := range b {
		if x >= utf8.RuneSelf {
			plain = false
			break
		}
	}
	if plain {
		return string(b), true
	}
	out := make([]byte, 0, len(b))
	for i := 0; i < len(b); {
		u, n := utf16Unit(b[i:])
		if n == 0 {
			return "", false
		}
		i += n
		r := rune(u)
		if 0xd800 <= u && u < 0xdc00 {
			low, m := utf16Unit(b[i:])
			if m == 0 || low < 0xdc00 || low >= 0xe000 {
				return "", false
			}
			i += m
			r = (rune(u)-0xd800)<<10 + rune(low) - 0xdc00 + 0x10000
		} else if 0xdc00 <= u && u < 0xe000 {
			return "", false
		}
		out = utf8.AppendRune(out, r)
	}
	return string(out), true
}

// utf16Unit decodes one Java char and returns its length in bytes, or 0 if b is
// invalid.
func utf16Unit(b []byte) (uint16, int) {
	follows := func(i int) bool { return i < len(b) && b[i]&0xc0 == 0x80 }
	switch {
	case len(b) == 0:
		return 0, 0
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
	h1, h2 = murmurFinal(h1), murmurFinal(h2)
	h1 += h2
	h2 += h1

	var sum [16]byte
	binary.LittleEndian.PutUint64(sum[:], h1)
	binary.LittleEndian.PutUint64(sum[8:], h2)
	return hex.EncodeToString(sum[:])
}

func murmurFinal(k uint64) uint64 {
	k ^= k >> 33
	k *= 0xff51afd7ed558ccd
	k ^= k >> 33
	k *= 0xc4ceb9fe1a85ec53
	return k ^ k>>33
}
