package proof

// state is the outcome for a source record.
type state uint8

const (
	open    state = iota // not reached yet
	copied               // the target has it
	gap                  // skipped
	hidden               // skipped where the target lost as many offsets to retention
	altered              // skipped, and a different record is in its place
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
	sum       sum
	parts     parts
	position  int
	offset    int64
	state     state
	prev      int32
	next      int32
	nextEqual int32
}

const none int32 = -1

func (p *skippedRecord) record() Print { return Print{offset: p.offset, sum: p.sum, parts: p.parts} }

func newGaps(most int) gaps {
	return gaps{most: most, oldest: none, newest: none, bySum: map[sum]span{}}
}

func (g *gaps) full() bool { return g.live >= g.most }

func (g *gaps) at(id int32) *skippedRecord { return &g.all[id] }

// add appends a record.
func (g *gaps) add(p skippedRecord) int32 {
	p.prev, p.next, p.nextEqual = g.newest, none, none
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
