package connectrest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"math"
	"math/bits"
	"runtime"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// ErrDuplicatePartition means that a partition appears twice in a list of offsets. A
// worker would silently use the last entry.
var ErrDuplicatePartition = errors.New("duplicate partition")

// offsetTable finds the entry of a partition in a list of offsets. It holds
// hashes and places and no copy of any text, so that a list of 100,000 entries
// is not in memory twice.
type offsetTable struct {
	offsets []Offset
	seed    maphash.Seed
	// Each slot holds half of a canonical partition's hash in its high bits, and the
	// entry's index plus 1 in its low bits. An empty slot is 0.
	slots []uint64
	b     []byte // scratch of a lookup
}

// checkEntries fails if an entry cannot be written, or a partition appears twice.
func checkEntries(offsets []Offset) error {
	for i, o := range offsets {
		if err := checkEntry(o); err != nil {
			return fmt.Errorf("entry %d: partition %s: %w", i, entryText(o.Partition), err)
		}
	}
	_, err := newOffsetTable(offsets)
	return err
}

// checkEntry requires that the partition is an object, and the offset an object or an explicit null.
func checkEntry(o Offset) error {
	switch err := checkObject(o.Partition); {
	case err != nil:
		return err
	case len(o.Offset) == 0:
		return errors.New("the offset is not set; write null to delete what is stored")
	case o.IsNull():
		return nil
	}
	if err := checkObject(o.Offset); err != nil {
		return fmt.Errorf("offset %s: %w", entryText(o.Offset), err)
	}
	return nil
}

// checkObject requires a JSON object without duplicate keys.
func checkObject(raw json.RawMessage) error {
	var buffer [maxPlain]plainMember
	_, err := membersOf(buffer[:0], raw)
	return err
}

// plainAscending is a fast check that all entries are writable and unique. It returns
// true if the partitions are plain objects with the same members, in ascending order by
// their last member, then by the one before, and so on. A list sorted by topic and
// partition qualifies. False means only that the full check is needed.
//
// Large lists are checked in parallel, because nothing is sent until the check ends.
func plainAscending(offsets []Offset) bool {
	const enough = 10_000 // for a goroutine to be worth it
	stretch := max(enough, len(offsets)/runtime.GOMAXPROCS(0)+1)
	if len(offsets) <= stretch {
		return ascends(offsets)
	}
	ascending := make([]bool, (len(offsets)+stretch-1)/stretch)
	parallel.Each(len(ascending), len(ascending), func(i int) {
		// Each stretch begins with the last entry of the one before.
		ascending[i] = ascends(offsets[max(i*stretch-1, 0):min((i+1)*stretch, len(offsets))])
	})
	return !slices.Contains(ascending, false)
}

func ascends(offsets []Offset) bool {
	var a, b [maxPlain]plainMember
	last, next := a[:0], b[:0]
	for i, o := range offsets {
		var ok bool
		next, ok = plainMembers(next[:0], o.Partition)
		if !ok {
			return false
		}
		sortMembers(next)
		inOrder := i == 0 || after(next, last)
		hasOffset := len(o.Offset) > 0 && (o.IsNull() || checkObject(o.Offset) == nil)
		if !inOrder || !hasOffset {
			return false
		}
		last, next = next, last
	}
	return true
}

// after reports whether m comes after prior in the order of plainAscending.
func after(m, prior []plainMember) bool {
	if len(m) != len(prior) {
		return false
	}
	order := 0
	for i := range slices.Backward(m) {
		v, w := m[i].value, prior[i].value
		number := isDigit(v[0])
		if !bytes.Equal(m[i].key, prior[i].key) || number != isDigit(w[0]) {
			return false
		}
		switch {
		case order != 0:
		case number && len(v) != len(w):
			order = len(v) - len(w)
		default:
			order = bytes.Compare(v, w)
		}
	}
	return order > 0
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// newOffsetTable fails if a partition is invalid JSON or appears twice.
func newOffsetTable(offsets []Offset) (*offsetTable, error) {
	t := &offsetTable{offsets: offsets, seed: maphash.MakeSeed(), slots: make([]uint64, 2<<bits.Len(uint(len(offsets))))}
	var p []byte
	for i, o := range offsets {
		var err error
		if p, err = appendCanonical(p[:0], o.Partition); err != nil {
			return nil, fmt.Errorf("entry %d: partition: %w", i, err)
		}
		hash := maphash.Bytes(t.seed, p)
		other, slot := t.at(p, hash)
		if other >= 0 {
			return nil, fmt.Errorf("entry %d: %w: %s", i, ErrDuplicatePartition, entryText(p))
		}
		t.slots[slot] = hash>>32<<32 | uint64(i+1)
	}
	return t, nil
}

// at returns the entry of a canonical partition, or -1 and the slot for it.
func (t *offsetTable) at(p []byte, hash uint64) (entry, slot int) {
	mask := uint64(len(t.slots) - 1)
	for s := hash & mask; ; s = (s + 1) & mask {
		if t.slots[s] == 0 {
			return -1, int(s)
		}
		if t.slots[s]>>32 == hash>>32 {
			i := int(t.slots[s]&math.MaxUint32) - 1
			// This cannot fail: the partition was parsed when it was added.
			t.b, _ = appendCanonical(t.b[:0], t.offsets[i].Partition)
			if bytes.Equal(t.b, p) {
				return i, int(s)
			}
		}
	}
}

// DiffOffsets compares two sets of offsets and returns nil if they are equal. The order
// of entries and keys is ignored, and a null offset counts as absent. Each partition
// may appear only once. The error counts the missing, unexpected and different
// partitions and names the first few.
//
// want must list all offsets of the connector, because any extra partition in got is a
// difference. [Client.AlterOffsetsInParts], in contrast, checks only the offsets that
// it wrote.
func DiffOffsets(want, got []Offset) error {
	w, err := newOffsetTable(want)
	if err != nil {
		return fmt.Errorf("wanted offsets: %w", err)
	}
	if _, err := newOffsetTable(got); err != nil {
		return fmt.Errorf("stored offsets: %w", err)
	}
	check := storedCheck{want: w, exact: true}
	check.reset()
	for _, o := range got {
		if err := check.take(o); err != nil {
			return err
		}
	}
	return check.lacks()
}

// storedCheck compares what is stored with what is wanted, entry by entry, so that
// no list of what is stored need be kept.
type storedCheck struct {
	want  *offsetTable
	exact bool // an offset that want does not list is a difference
	// seen marks the entries of want that have a stored offset, equal or not.
	seen, equal []bool
	diff        differences
	twice       error
	a, b        []byte
}

func (c *storedCheck) reset() {
	n := len(c.want.offsets)
	*c = storedCheck{want: c.want, exact: c.exact, seen: make([]bool, n), equal: make([]bool, n)}
}

func (c *storedCheck) take(o Offset) (err error) {
	if c.a, err = appendCanonical(c.a[:0], o.Partition); err != nil {
		return fmt.Errorf("%w: partition: %w", restapi.ErrShape, err)
	}
	i, _ := c.want.at(c.a, maphash.Bytes(c.want.seed, c.a))
	switch {
	case i < 0 && c.exact:
		_, err = c.compare(o, o.Clear())
	case i < 0:
	case c.seen[i]:
		c.twice = fmt.Errorf("%w: %s", ErrDuplicatePartition, entryText(c.a))
		c.equal[i] = false // whichever of them counts
	default:
		c.seen[i] = true
		c.equal[i], err = c.compare(o, c.want.offsets[i])
	}
	return err
}

// compare reports whether two entries of one partition have the same offset, and records the difference otherwise.
func (c *storedCheck) compare(stored, want Offset) (equal bool, err error) {
	if c.a, err = appendOffset(c.a[:0], stored); err != nil {
		return false, fmt.Errorf("stored offsets: %w", err)
	}
	if c.b, err = appendOffset(c.b[:0], want); err != nil {
		return false, fmt.Errorf("wanted offsets: %w", err)
	}
	if equal = bytes.Equal(c.a, c.b); !equal {
		c.diff.add(want.Partition, c.a, c.b)
	}
	return equal, nil
}

// appendOffset appends the canonical form of an entry's offset, or nothing if it is null.
func appendOffset(dst []byte, o Offset) ([]byte, error) {
	if o.IsNull() {
		return dst, nil
	}
	b, err := appendCanonical(dst, o.Offset)
	if err != nil {
		return dst, fmt.Errorf("partition %s: offset: %w: %w", entryText(o.Partition), restapi.ErrShape, err)
	}
	return b, nil
}

// lacks describes the entries that are not stored as wanted. Call it after the last stored entry.
func (c *storedCheck) lacks() (err error) {
	if c.twice != nil {
		return c.twice
	}
	for i, want := range c.want.offsets {
		if c.seen[i] {
			continue
		}
		if c.equal[i], err = c.compare(Offset{}, want); err != nil {
			return err
		}
	}
	return c.diff.err()
}

// maxEntryText limits the bytes that a message shows of one partition or offset. Both
// are untrusted input.
const maxEntryText = 256

func entryText(b []byte) string { return restapi.Bound(string(b), maxEntryText) }

// differences keeps only the first few differences, in the order of their text.
type differences struct {
	n         int
	first     []string
	partition []byte // buffer, reused for each difference
}

// add records a difference. Only the first few of possibly 100,000 are shown, so add
// does not format one whose partition sorts after those.
func (d *differences) add(partition json.RawMessage, stored, want []byte) {
	const shown = 5
	d.n++
	p, _ := appendCanonical(d.partition[:0], partition) // cannot fail for an entry of a table
	d.partition = p
	if len(d.first) == shown && len(p) <= maxEntryText && string(p) > d.first[shown-1] {
		return
	}
	line := fmt.Sprintf("%s is %s, want %s", entryText(p), cmp.Or(entryText(stored), "missing"), cmp.Or(entryText(want), "none"))
	d.first = append(d.first, line)
	slices.Sort(d.first)
	d.first = d.first[:min(len(d.first), shown)]
}

func (d *differences) err() error {
	if d.n == 0 {
		return nil
	}
	s := strings.Join(d.first, ", ")
	if d.n > len(d.first) {
		s += fmt.Sprintf(", and %d more", d.n-len(d.first))
	}
	return fmt.Errorf("partitions that differ: %d: %s", d.n, s)
}
