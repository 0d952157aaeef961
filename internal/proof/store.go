package proof

import (
	"slices"
	"sort"
	"sync"
)

// source holds what is known of the source records of one partition, by their
// position in the sequence: 40 bytes a record, and more once the target departs
// from the sequence and the index is built. Records are appended at the end and dropped
// from the front, so a position identifies a record and is never a length.
type source struct {
	sums    list[sum]
	parts   list[parts]
	offsets offsets
	index   index
	prefix  prefixRepeats
}

func (s *source) len() int { return s.sums.n }

func (s *source) push(p Print) {
	s.prefix.see(s.len(), p)
	s.sums.push(p.sum)
	s.parts.push(p.parts)
	s.offsets.push(p.offset)
}

// record returns the record at a position.
func (s *source) record(i int) Print {
	return Print{offset: s.offsets.at(i), sum: *s.sums.at(i), parts: *s.parts.at(i)}
}

// find returns the first position in [from, to) with the sum. The index is built on first
// use, so it is never built if the target has exactly the source's sequence.
func (s *source) find(want sum, from, to int) (int, bool) {
	s.index.cover(&s.sums, from, to)
	return s.index.find(&s.sums, want)
}

// forget drops the positions below the given one, a chunk at a time.
func (s *source) forget(below int) {
	if below < s.sums.oldest()+chunk {
		return
	}
	s.index.shrink(&s.sums, below)
	s.sums.drop(below)
	s.parts.drop(below)
	s.offsets.drop(below)
}

// list is a growing array stored in chunks. Growing copies little and wastes little
// capacity, and the front can be dropped.
type list[T any] struct {
	chunks [][]T
	first  int // the number of chunks dropped from the front
	n      int
	spare  []T // the memory of the chunk that was dropped last
	spares *spares[T]
}

const chunk = 512

func (l *list[T]) push(v T) {
	last := len(l.chunks) - 1
	switch {
	case last < 0 || len(l.chunks[last]) == chunk:
		c := l.spare
		if l.spare = nil; c == nil {
			c = l.spares.get()
		}
		if c == nil && l.first+last >= 0 { // the first chunk of a short sequence stays short
			c = make([]T, 0, chunk)
		}
		l.chunks = append(l.chunks, append(c, v))
	default:
		l.chunks[last] = append(l.chunks[last], v)
	}
	l.n++
}

func (l *list[T]) at(i int) *T { return &l.chunks[i/chunk-l.first][i%chunk] }

// oldest returns the lowest position that is still there.
func (l *list[T]) oldest() int { return l.first * chunk }

// drop frees the chunks that hold only positions below the given one.
func (l *list[T]) drop(below int) {
	for len(l.chunks) > 1 && (l.first+1)*chunk <= below {
		l.spares.put(l.spare)
		l.spare = l.chunks[0][:0]
		l.chunks[0] = nil
		l.chunks = l.chunks[1:]
		l.first++
	}
}

// startAt empties the list and sets its first position.
func (l *list[T]) startAt(position int) {
	var c []T
	if len(l.chunks) > 0 && cap(l.chunks[0]) >= chunk {
		c = l.chunks[0]
	} else {
		c = make([]T, 0, chunk)
	}
	clear(l.chunks)
	l.chunks = append(l.chunks[:0], c[:position%chunk])
	l.first = position / chunk
	l.n = position
}

// offsets maps positions to offsets. Offsets without holes between them need
// one entry.
type offsets struct {
	runs []run
	n    int
}

type run struct {
	position int
	offset   int64
}

func (o *offsets) push(offset int64) {
	if last := len(o.runs) - 1; last < 0 || offset != o.runs[last].offset+int64(o.n-o.runs[last].position) {
		o.runs = append(o.runs, run{o.n, offset})
	}
	o.n++
}

func (o *offsets) at(position int) int64 {
	i := sort.Search(len(o.runs), func(i int) bool { return o.runs[i].position > position }) - 1
	return o.runs[i].offset + int64(position-o.runs[i].position)
}

// position returns the first position whose offset is at least the given one, or the
// number of positions if there is none.
func (o *offsets) position(offset int64) int {
	i := sort.Search(len(o.runs), func(i int) bool { return o.runs[i].offset > offset }) - 1
	if i < 0 {
		if len(o.runs) == 0 {
			return o.n
		}
		return o.runs[0].position
	}
	end := o.n
	if i+1 < len(o.runs) {
		end = o.runs[i+1].position
	}
	return min(end, o.runs[i].position+int(offset-o.runs[i].offset))
}

// has reports whether the offset is among them.
func (o *offsets) has(offset int64) bool {
	i := o.position(offset)
	return i < o.n && o.at(i) == offset
}

// drop frees the runs that hold only positions below the given one.
func (o *offsets) drop(below int) {
	gone := sort.Search(len(o.runs), func(i int) bool { return o.runs[i].position > below }) - 1
	if gone > 0 {
		o.runs = o.runs[:copy(o.runs, o.runs[gone:])]
	}
}

// memory passes the buffers of decided partitions on to the next ones. With thousands of short
// partitions, allocating and collecting them would take a fifth of the time.
type memory struct {
	sums  spares[sum]
	parts spares[parts]
	items spares[item]
}

// spares holds unused slices. A nil *spares holds none.
type spares[T any] struct{ pool sync.Pool }

// get returns an empty slice with room for at least a chunk, or nil.
func (s *spares[T]) get() []T {
	if s != nil {
		if spare, some := s.pool.Get().(*[]T); some {
			return *spare
		}
	}
	return nil
}

func (s *spares[T]) put(unused []T) {
	if s != nil && cap(unused) >= chunk {
		s.pool.Put(new(unused[:0]))
	}
}

// share makes the Comparer use the memory.
func (c *Comparer) share(m *memory) {
	c.src.sums.spares = &m.sums
	c.src.parts.spares = &m.parts
	c.queue.spares = &m.items
}

// recycle gives up the Comparer's buffers. It must not be used afterwards.
func (c *Comparer) recycle() {
	c.src.sums.recycle()
	c.src.parts.recycle()
	c.queue.spares.put(c.queue.items)
}

func (l *list[T]) recycle() {
	for _, c := range l.chunks {
		l.spares.put(c)
	}
}

// index finds the first position with a given sum in a range of positions. It is a hash
// table with open addressing and linear probing. Positions with equal sums are chained, so
// a million equal records use one slot. When the first of them is dropped, the next takes
// its place. The range advances on demand.
type index struct {
	slots    []slot
	used     int
	from, to int // positions that are indexed
	links    list[link]
}

// slot holds the first and the last position of a sum, as codes; 0 is free.
type slot struct{ first, last uint32 }

// link is what is kept of an indexed position.
type link struct {
	next    uint32 // the code of the next position with the same sum; 0 is none
	repeats uint32 // how often the target has repeated the record
}

// A code is a position modulo codes, plus one. Every range is shorter than codes.
const codes = 1<<32 - 1

func encode(position int) uint32 { return uint32(position%codes) + 1 }

// decode returns the first position with the code, counting from the start of the range.
func (x *index) decode(code uint32) int {
	ahead := (int(code) - 1 - x.from%codes + codes) % codes
	return x.from + ahead
}

// cover makes [from, to) the range. Neither end moves back.
func (x *index) cover(sums *list[sum], from, to int) {
	x.shrink(sums, from)
	for ; x.to < to; x.to++ {
		if 4*(x.used+1) > 3*len(x.slots) {
			x.grow(sums)
		}
		x.links.push(link{})
		at, found := x.slot(sums, *sums.at(x.to))
		code := encode(x.to)
		if !found {
			x.slots[at] = slot{code, code}
			x.used++
			continue
		}
		x.links.at(x.decode(x.slots[at].last)).next = code
		x.slots[at].last = code
	}
}

// shrink drops the positions below the given one.
func (x *index) shrink(sums *list[sum], below int) {
	if below <= x.from {
		return
	}
	if below >= x.to {
		clear(x.slots)
		x.used = 0
		x.from = below
		x.to = below
		x.links.startAt(below)
		return
	}
	for x.from < below {
		at, _ := x.slot(sums, *sums.at(x.from))
		if next := x.links.at(x.from).next; next != 0 {
			x.slots[at].first = next
		} else {
			x.free(sums, at)
		}
		x.from++
	}
	x.links.drop(below)
}

func (x *index) find(sums *list[sum], want sum) (int, bool) {
	if x.used == 0 {
		return 0, false
	}
	at, found := x.slot(sums, want)
	if !found {
		return 0, false
	}
	return x.decode(x.slots[at].first), true
}

// slot returns where the sum is, or where it would be put.
func (x *index) slot(sums *list[sum], want sum) (int, bool) {
	mask := len(x.slots) - 1
	for i := homeSlot(want, mask); ; i = (i + 1) & mask {
		switch first := x.slots[i].first; {
		case first == 0:
			return i, false
		case *sums.at(x.decode(first)) == want:
			return i, true
		}
	}
}

func homeSlot(s sum, mask int) int { return int(s.b & uint64(mask)) }

// free empties a slot, and moves back the entries that collisions had placed after it.
func (x *index) free(sums *list[sum], at int) {
	mask := len(x.slots) - 1
	for i := (at + 1) & mask; x.slots[i].first != 0; i = (i + 1) & mask {
		wants := homeSlot(*sums.at(x.decode(x.slots[i].first)), mask)
		if (i-wants)&mask >= (i-at)&mask {
			x.slots[at] = x.slots[i]
			at = i
		}
	}
	x.slots[at] = slot{}
	x.used--
}

func (x *index) grow(sums *list[sum]) {
	old := x.slots
	x.slots = make([]slot, max(16, 2*len(old)))
	for _, s := range old {
		if s.first != 0 {
			at, _ := x.slot(sums, *sums.at(x.decode(s.first)))
			x.slots[at] = s
		}
	}
}

// queue holds target records that cannot be classified yet, and the holes between
// them, in order.
type queue struct {
	items   []item
	from    int // items before are done
	records int // the number of items that are not holes
	spares  *spares[item]
}

type item struct {
	record Print
	hole   int64 // offsets that retention removed; a hole has no record
}

func (q *queue) len() int { return len(q.items) - q.from }

func (q *queue) front() *item { return &q.items[q.from] }

func (q *queue) waiting() []item { return q.items[q.from:] }

func (q *queue) push(it item) {
	q.items = append(q.items, it)
	if it.hole == 0 {
		q.records++
	}
}

// reserve makes room for more items at once, so that the queue is not copied again and again.
func (q *queue) reserve(more int) {
	if cap(q.items) == 0 {
		q.items = q.spares.get()
	}
	if len(q.items)+more > cap(q.items) {
		q.items = slices.Grow(q.items, max(more, len(q.items)))
	}
}

// pop compacts the queue so that finished items use less memory than waiting ones.
func (q *queue) pop() {
	if q.items[q.from].hole == 0 {
		q.records--
	}
	q.from++
	if 2*q.from > len(q.items) {
		n := copy(q.items, q.items[q.from:])
		q.items = q.items[:n]
		q.from = 0
	}
}

// trim frees the memory that no waiting item uses.
func (q *queue) trim() {
	all := q.items
	q.items = append([]item(nil), all[q.from:]...)
	q.from = 0
	q.spares.put(all)
}

// state is the outcome for a source record.
type state uint8

const (
	pending    state = iota // not reached yet
	copied                  // the target has it
	missing                 // skipped
	unprovable              // skipped where the target lost as many offsets to retention
	altered                 // skipped, and a different record is in its place

	// A tally counts these too, although no source record is in such a state.
	repeated  // duplicates on the target
	reordered // copied records that arrived late
	states
)

// gaps holds a bounded number of skipped source records, in order, so that a late
// arrival is recognized.
type gaps struct {
	most   int
	all    []skippedRecord
	unused []int32
	oldest int32
	newest int32
	live   int
	bySum  map[sum]span
}

// span is the first and the last of the gaps with equal sums.
type span struct{ first, last int32 }

// skippedRecord is one skipped record.
type skippedRecord struct {
	Print
	position  int
	state     state
	prev      int32
	next      int32
	nextEqual int32
}

const none int32 = -1

func (g *gaps) full() bool { return g.live >= g.most }

func (g *gaps) at(id int32) *skippedRecord { return &g.all[id] }

// add appends a record.
func (g *gaps) add(p skippedRecord) int32 {
	p.prev = g.newest
	p.next = none
	p.nextEqual = none
	var id int32
	if n := len(g.unused); n > 0 {
		id = g.unused[n-1]
		g.unused = g.unused[:n-1]
		g.all[id] = p
	} else {
		id = int32(len(g.all))
		g.all = append(g.all, p)
	}
	if g.newest != none {
		g.at(g.newest).next = id
	} else {
		g.oldest = id
	}
	g.newest = id
	equal, some := g.bySum[p.sum]
	if some {
		g.at(equal.last).nextEqual = id
		equal.last = id
	} else {
		equal = span{id, id}
	}
	g.bySum[p.sum] = equal
	g.live++
	return id
}

// lowest returns the first gap with the sum.
func (g *gaps) lowest(s sum) (int32, bool) {
	if g.live == 0 {
		return none, false
	}
	equal, some := g.bySum[s]
	return equal.first, some
}

// remove deletes a gap, which must be the first with its sum.
func (g *gaps) remove(id int32) {
	p := g.at(id)
	if p.prev != none {
		g.at(p.prev).next = p.next
	} else {
		g.oldest = p.next
	}
	if p.next != none {
		g.at(p.next).prev = p.prev
	} else {
		g.newest = p.prev
	}
	if p.nextEqual != none {
		g.bySum[p.sum] = span{p.nextEqual, g.bySum[p.sum].last}
	} else {
		delete(g.bySum, p.sum)
	}
	p.state = copied
	g.unused = append(g.unused, id)
	g.live--
}
