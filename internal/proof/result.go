package proof

import (
	"cmp"
	"slices"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Counts classifies the records of a partition. Source records are
// those that the target must have: Source = Copied + Missing + Altered +
// Unprovable + Pending. Target records are those that were read: Target =
// Copied + Altered + Repeated + Early + Foreign + Older + Later + Undecided.
type Counts struct {
	Source     int64 `json:"source"`     // readable source records from C to the end
	Target     int64 `json:"target"`     // readable target records from the recorded end on
	Copied     int64 `json:"copied"`     // source records that the target has
	Missing    int64 `json:"missing"`    // skipped and never seen
	Altered    int64 `json:"altered"`    // replaced on the target by a different record
	OutOfOrder int64 `json:"outOfOrder"` // copied records that arrived after a later record
	Unprovable int64 `json:"unprovable"` // possibly removed by retention or compaction
	Pending    int64 `json:"pending"`    // not on the target yet
	Repeated   int64 `json:"repeated"`   // duplicates on the target
	Early      int64 `json:"early"`      // target records from before C
	Foreign    int64 `json:"foreign"`    // target records of other writers, and copies of what expired on the source
	Older      int64 `json:"older"`      // target records that could not be classified as Repeated or Foreign
	Later      int64 `json:"later"`      // target records from beyond the end
	Undecided  int64 `json:"undecided"`  // target records whose source record may not be read yet
}

// Plus adds up the counts of two partitions.
func (c Counts) Plus(o Counts) Counts {
	return Counts{
		Source: c.Source + o.Source, Target: c.Target + o.Target,
		Copied: c.Copied + o.Copied, Missing: c.Missing + o.Missing, Altered: c.Altered + o.Altered,
		OutOfOrder: c.OutOfOrder + o.OutOfOrder, Unprovable: c.Unprovable + o.Unprovable, Pending: c.Pending + o.Pending,
		Repeated: c.Repeated + o.Repeated, Early: c.Early + o.Early, Foreign: c.Foreign + o.Foreign,
		Older: c.Older + o.Older, Later: c.Later + o.Later, Undecided: c.Undecided + o.Undecided,
	}
}

// Faults returns the number of records that fail the proof. Duplicates are not faults,
// because MirrorMaker 2 delivers at least once.
func (c Counts) Faults() int64 { return c.Missing + c.Altered + c.OutOfOrder + c.Early }

// Fault says what is wrong with a record.
type Fault string

// What can be wrong with a record. Repeated, Foreign and Older do not fail a
// proof, but a partition with Older records is not proven.
const (
	Missing    Fault = "missing"
	Altered    Fault = "altered"
	OutOfOrder Fault = "out-of-order"
	Early      Fault = "early"
	Unprovable Fault = "unprovable"
	Repeated   Fault = "repeated"
	Foreign    Fault = "foreign"
	Older      Fault = "older"
)

// An Example identifies one record without its contents.
type Example struct {
	Fault   Fault                `json:"fault"`
	Source  offsetmap.NextOffset `json:"source"`            // the source record's offset; null when there is none
	Target  offsetmap.NextOffset `json:"target"`            // the target record's offset; null when there is none, or it is not known
	Differs []string             `json:"differs,omitempty"` // altered: key, value, headers, timestamp
}

// StartFault says what is wrong with the first record that was copied.
type StartFault string

// A correct start has no fault: the first copied record is the source record at C,
// or the first readable one after C.
const (
	TooEarly StartFault = "too-early" // it is from before C
	TooLate  StartFault = "too-late"  // it comes after the first expected record
)

// First is the first source record that the target has.
type First struct {
	Source offsetmap.NextOffset `json:"source"` // null when the target has none yet
	Target offsetmap.NextOffset `json:"target"`
	Fault  StartFault           `json:"fault,omitempty"`
}

// Result is what a comparison found.
type Result struct {
	Counts
	First    First
	Waits    offsetmap.NextOffset // the first source record that is pending
	Lag      int64                // readable source records that the target has not reached, those beyond the end included
	Examples []Example
}

// Result ends the comparison and returns the result. No record may be added afterwards.
// Later calls return the same result.
func (c *Comparer) Result() Result {
	if !c.done {
		c.done = true
		c.finish()
	}
	return Result{
		Counts:   c.Counts(),
		First:    c.first,
		Waits:    c.waits,
		Lag:      int64(c.Ahead()),
		Examples: c.examples.sorted(),
	}
}

// Counts returns the counts so far.
func (c *Comparer) Counts() Counts {
	t := &c.tally
	n, beyond := &t.byState[required], &t.byState[later]
	return Counts{
		Source: n[pending] + n[copied] + n[missing] + n[altered] + n[unprovable], Target: t.read,
		Copied: n[copied], Missing: n[missing], Altered: n[altered], OutOfOrder: n[reordered], Unprovable: n[unprovable], Pending: n[pending],
		Repeated: n[repeated], Early: t.early, Foreign: t.foreign, Older: t.older,
		Later: beyond[copied] + beyond[altered] + beyond[repeated], Undecided: int64(c.Waiting()),
	}
}

// finish resolves what is still open, and divides the gaps into missing and unprovable records.
func (c *Comparer) finish() {
	if n := len(c.pairs); n > 0 && !c.pairsInDoubt() && !c.mayReplayEarlier() {
		c.faultIsConfirmed = true
		c.skipWithoutMatch(c.pairs[n-1].position+1, c.pairs[n-1].record)
	}
	for id := c.gaps.oldest; id != none; id = c.gaps.at(id).next {
		c.reportGap(id)
	}
	// The hole at the target's end may have held the copies of as many records.
	due := c.head + int(min(c.hole, int64(max(0, c.Required()-c.head))))
	c.markUnprovable(due)
	if due < c.Required() && !c.targetIsCleaned {
		c.waits = nextOffset(c.src.offsets.at(due))
		if due > c.head {
			c.mayBeMissing = append(c.mayBeMissing, OffsetRun{c.src.offsets.at(c.head), c.src.offsets.at(due)})
		}
	}
}

// reportGap reports a skipped record once nothing more will be compared with it.
func (c *Comparer) reportGap(id int32) {
	switch p := c.gaps.at(id); {
	case p.state == missing && c.isReported(p.position):
		c.addExample(Missing, p.position, p.offset, unknownOffset)
		c.missing = withOffset(c.missing, p.offset)
		if c.continuesHidden(p.position) {
			c.mayBeMissing = append(c.mayBeMissing, c.hidden)
			c.hiddenTo = 0
		}
	case p.state == unprovable:
		c.addExample(Unprovable, p.position, p.offset, unknownOffset)
		if !c.continuesHidden(p.position) {
			c.hidden.From = p.offset
		}
		c.hidden.To, c.hiddenTo = p.offset+1, p.position+1
	}
}

// continuesHidden reports whether the record at a position follows an unprovable one. A few
// may lie between them, which the target's first records have matched only because they are equal.
func (c *Comparer) continuesHidden(position int) bool {
	return c.hiddenTo > 0 && position-c.hiddenTo < maxReach
}

// zone separates the records that the target must have from later ones.
type zone uint8

const (
	required zone = iota
	later
	zones
)

// tally holds the running counts of a comparison.
type tally struct {
	byState     [zones]zoneCounts
	read, early int64
	// These exclude the records that are counted as altered copies.
	foreign, older int64
}

type zoneCounts [states]int64

func (t *tally) ofBothZones() zoneCounts {
	n := t.byState[required]
	for s, more := range t.byState[later] {
		n[s] += more
	}
	return n
}

// countOf returns the count that a record without an equal in the window belongs to.
func (t *tally) countOf(o other) *int64 {
	if o.older {
		return &t.older
	}
	return &t.foreign
}

func (t *tally) add(z zone, s state, n int64) { t.byState[z][s] += n }

const (
	// maxExamples is how many records of each fault a partition's report names.
	maxExamples   = 10
	unknownOffset = -1
)

// nextOffset converts an offset. A negative offset means none.
func nextOffset(offset int64) offsetmap.NextOffset {
	o, _ := offsetmap.Next(offset)
	return o
}

// offsetOf is the inverse of nextOffset.
func offsetOf(o offsetmap.NextOffset) int64 {
	offset, _ := o.Value()
	return offset
}

// addExample names the source record at a position, if its outcome is reported.
func (c *Comparer) addExample(f Fault, position int, source, target int64) {
	if c.isReported(position) {
		c.examples.add(example(f, source, target))
	}
}

func example(f Fault, source, target int64) Example {
	return Example{Fault: f, Source: nextOffset(source), Target: nextOffset(target)}
}

func (e Example) compare(other Example) int {
	return cmp.Or(e.Source.Compare(other.Source), e.Target.Compare(other.Target))
}

// faultOrder is the order in which a reader wants to see examples.
var faultOrder = []Fault{Missing, Altered, OutOfOrder, Early, Unprovable, Repeated, Foreign, Older}

// examples holds at most maxExamples records of each fault.
type examples map[Fault][]Example

func (x examples) hasRoom(f Fault) bool { return len(x[f]) < maxExamples }

// add keeps the first records of each fault.
func (x examples) add(e Example) {
	if x.hasRoom(e.Fault) {
		x[e.Fault] = append(x[e.Fault], e)
	}
}

func (x examples) remove(f Fault, which func(Example) bool) { x[f] = slices.DeleteFunc(x[f], which) }

// removeAt removes the examples of a target record.
func (x examples) removeAt(f Fault, target int64) {
	x.remove(f, func(e Example) bool { return e.Target == nextOffset(target) })
}

func (x examples) sorted() (all []Example) {
	for _, f := range faultOrder {
		all = append(all, slices.SortedStableFunc(slices.Values(x[f]), Example.compare)...)
	}
	return all
}
