package simcopy

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// Scenario is what the user says about all copies in one comparison.
type Scenario struct {
	Since         bool // the comparison begins at the first record at or after [Epoch]
	Restamped     bool // the copier sets new timestamps, and they are ignored
	Repartitioned bool // the copier has another partitioner, and partition numbers are ignored
	Uncommitted   bool // aborted and open transactions are copied, and required
	OtherWriters  bool
	StoredOffsets bool // the comparison knows [Copy.Handled]
}

// Copy is the history of a topic with one partition, and of a copy whose start nobody recorded.
type Copy struct {
	Scenario
	Setup
	Source *Log
	Target []*Log // by partition
	// Handled is the source offset after the last record that the copier has written or dropped in its last pass.
	Handled int64

	lastFault     int64 // the highest source offset that the copier skipped, changed or reordered, or -1
	rewound       bool
	caughtUp      bool
	copiesAborted bool // although the comparison reads only committed records
	scattered     bool // the copier has another partitioner, although partition numbers are compared
}

// Draw generates a copy. One in a hundred has thousands of records.
func Draw(r *rand.Rand, s Scenario) *Copy {
	c := &Copy{Scenario: s, lastFault: -1}
	c.SourceCompacted, c.LogAppendTime, c.SecondWriter = oneIn(r, 5), oneIn(r, 3), s.OtherWriters
	c.TargetCompacted = c.SourceCompacted != oneIn(r, 12)
	n := 1 + r.IntN(1+r.IntN(50))
	if oneIn(r, 100) {
		n = 1500 + r.IntN(3500)
	}
	records := drawRecords(r, n)
	pivot := r.IntN(len(records))
	for i, shift := 0, records[pivot].Time; i < len(records); i++ {
		records[i].Time -= shift
	}
	// The cleaner removes aborted records, so their copies can differ from the source without any fault.
	aborts := !c.SourceCompacted || !s.Uncommitted
	c.Source = producer{transactional: oneIn(r, 5), aborts: aborts, givesUp: true, hangs: oneIn(r, 20)}.write(r, records)
	for i := range c.Source.entries {
		c.Source.entries[i].origin = int64(i)
	}
	if c.SourceCompacted {
		c.Source.clean(r)
	}
	if oneIn(r, 3) {
		c.Source.trim(r)
	}
	c.writeTarget(r, c.runCopier(r))
	return c
}

// drawRecords returns about n records.
func drawRecords(r *rand.Rand, n int) []entry {
	few, keys, step := 1+r.IntN(5), 1+r.IntN(n), 2+r.IntN(n)
	content := [...]func(i int) (key, value int){
		func(i int) (int, int) { return r.IntN(keys), i },
		func(i int) (int, int) { return i, i },
		func(int) (int, int) { return 0, r.IntN(few) },
		func(i int) (int, int) { return i % few, i % few },
		func(int) (int, int) { return r.IntN(few), r.IntN(n) },
	}[r.IntN(5)]
	timestamp := [...]func(i int) int{
		func(i int) int { return i },
		func(i int) int { return i / step * 1000 },
		func(int) int { return 0 },
		func(i int) int { return i + r.IntN(10) },
		func(int) int { return r.IntN(step) },
	}[r.IntN(5)]
	tombstones := oneIn(r, 4)
	records := make([]entry, n)
	for i := range records {
		key, value := content(i)
		records[i].Record = Record{Key: "k" + strconv.Itoa(key), Value: strconv.Itoa(value), Time: int64(timestamp(i))}
		if tombstones && oneIn(r, 5) {
			records[i].Value = ""
		}
	}
	for oneIn(r, 6) { // the source is itself a copy, with a replay
		to := 1 + r.IntN(len(records))
		records = slices.Insert(records, to, slices.Clone(records[r.IntN(to):to])...)
	}
	return records
}

// from returns the first source offset that is compared.
func (c *Copy) from() int64 {
	if c.Since {
		return c.Source.firstAt(0)
	}
	return c.Source.start
}

// runCopier returns the records that the copier writes. It makes one pass, and one more for each rewind.
func (c *Copy) runCopier(r *rand.Rand) (out []entry) {
	c.copiesAborted = !c.Uncommitted && oneIn(r, 8)
	in := c.Source.written(c.Uncommitted || c.copiesAborted)
	if oneIn(r, 4) { // the cleaner was faster
		in = filter(in, func(e entry) bool { return !e.cleaned })
	}
	if len(in) == 0 {
		return nil
	}
	next := 0
	switch r.IntN(10) {
	case 0:
		next = r.IntN(len(in) + 1)
	case 1: // exactly where the comparison begins
		from := c.from()
		next = len(filter(in, func(e entry) bool { return e.Offset < from }))
	}
	if next > 0 {
		c.lastFault = in[next-1].Offset
	}
	for faulty := oneIn(r, 3); ; faulty = oneIn(r, 8) {
		rewinds, stop := oneIn(r, 4), len(in)
		if oneIn(r, 5) || rewinds && oneIn(r, 2) {
			stop = next + r.IntN(len(in)-next+1)
		}
		pass := slices.Clone(in[next:stop])
		for ; faulty && len(pass) > 1; faulty = oneIn(r, 3) {
			pass = c.damage(r, pass)
		}
		out, c.caughtUp = append(out, pass...), stop == len(in)
		if !rewinds {
			if stop > 0 {
				c.Handled = in[stop-1].Offset + 1
			}
			return out
		}
		if c.rewound, next = true, r.IntN(stop+1); oneIn(r, 3) {
			next = 0
		}
	}
}

// damage loses, reorders or alters records of one pass.
func (c *Copy) damage(r *rand.Rand, pass []entry) []entry {
	i, n := r.IntN(len(pass)-1), 1
	switch r.IntN(8) {
	case 0:
		c.lastFault = max(c.lastFault, pass[i].Offset, pass[i+1].Offset)
		pass[i], pass[i+1] = pass[i+1], pass[i]
		return pass
	case 1:
		c.lastFault = max(c.lastFault, pass[i].Offset)
		pass[i].Value, pass[i].origin = "altered", foreign
		return pass
	case 2, 3:
		n += r.IntN(len(pass) - i)
	}
	for _, e := range pass[i : i+n] {
		c.lastFault = max(c.lastFault, e.Offset)
	}
	return slices.Delete(pass, i, i+n)
}

// writeTarget distributes the copier's records, mixes them with other records, and ages the logs.
func (c *Copy) writeTarget(r *rand.Rand, copies []entry) {
	c.scattered = !c.Repartitioned && oneIn(r, 40)
	partitions := make([][]entry, 1)
	if c.Repartitioned || c.scattered {
		partitions = make([][]entry, 2+r.IntN(2))
	}
	byKey := c.SourceCompacted || c.TargetCompacted || oneIn(r, 2)
	// The target's clock can be behind the producers' clocks.
	clock, delay := int64(-1e6), [...]int64{0, 3, 100_000, -100_000}[r.IntN(4)]
	write := func(e entry) {
		p := r.IntN(len(partitions))
		if byKey {
			p = int(crc32.ChecksumIEEE([]byte(e.Key)) % uint32(len(partitions)))
		}
		if clock = max(clock, e.Time+delay); c.LogAppendTime || c.Restamped {
			e.Time = clock
		}
		partitions[p] = append(partitions[p], e)
	}
	if !c.SourceCompacted && oneIn(r, 4) {
		for i := range 1 + r.IntN(5) {
			write(entry{Key: "older", Value: strconv.Itoa(i), Time: -50_000, origin: foreign})
		}
	}
	for i, e := range copies {
		if c.SecondWriter && oneIn(r, 8) {
			other := Record{Key: "other" + strconv.Itoa(i), Value: "other", Time: e.Time}
			if oneIn(r, 4) { // the same key and value as a record that is still to come
				like := copies[i+r.IntN(len(copies)-i)]
				other = Record{Key: like.Key, Value: like.Value, Time: 50_000 + int64(i)}
			}
			write(entry{Record: other, origin: foreign})
		}
		write(e)
	}
	p := producer{transactional: oneIn(r, 6), aborts: true}
	p.hangs = p.transactional && len(partitions) == 1 && oneIn(r, 5)
	c.caughtUp = c.caughtUp && !p.hangs
	trimmed := oneIn(r, 5)
	for _, records := range partitions {
		l := p.write(r, records)
		if c.TargetCompacted {
			l.clean(r)
		}
		if trimmed {
			l.trim(r)
		}
		c.Target = append(c.Target, l)
	}
}

// String describes the copy in a few lines, for the message of a failed test.
func (c *Copy) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%+v, compared from offset %d, handled below %d\nsource %s", c.Setup, c.from(), c.Handled, c.Source.format(false))
	for _, l := range c.Target {
		fmt.Fprintf(&b, "\ntarget %s", l.format(true))
	}
	return b.String()
}
