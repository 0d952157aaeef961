package proof

import "slices"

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
		q.items, q.from = q.items[:n], 0
	}
}

// trim frees the memory that no waiting item uses.
func (q *queue) trim() {
	all := q.items
	q.items, q.from = append([]item(nil), all[q.from:]...), 0
	q.spares.put(all)
}
