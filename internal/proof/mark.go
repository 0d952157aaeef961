package proof

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
)

// Mark is the saved progress of a comparison, from which another run can resume. It holds
// offsets and counts, but no record contents. A resumed run rereads the records that it
// needs, because digests from different runs cannot be compared.
type Mark struct {
	Source int64 `json:"source"` // source records below this offset are compared
	Window int64 `json:"window"` // those from here on are read again
	Target int64 `json:"target"` // target records below this offset are classified
	Read   int64 `json:"read"`   // how many of them there were

	Copied     int64 `json:"copied"`
	Missing    int64 `json:"missing"`
	Altered    int64 `json:"altered"`
	Unprovable int64 `json:"unprovable"`
	OutOfOrder int64 `json:"outOfOrder"`
	Repeated   int64 `json:"repeated"`
	Early      int64 `json:"early"`
	Foreign    int64 `json:"foreign"`
	Older      int64 `json:"older"`
	Expired    int64 `json:"expired"` // source offsets that were gone before they could be read

	// Timestamp is that of the last compared source record. It is set only for a topic without an id.
	Timestamp int64 `json:"timestamp,omitempty"`
	// Untimed says that timestamps were not compared, because a source record has none.
	Untimed bool `json:"untimed,omitempty"`
	// Trusted counts the source records that another process has compared; see [Mark.Trust].
	Trusted int64 `json:"-"`

	First    First       `json:"first"`
	Gaps     []GapRun    `json:"gaps"`    // skipped records, which may still arrive late
	Repeats  []RepeatRun `json:"repeats"` // duplicated records within the window
	Examples []Example   `json:"examples"`
}

// GapRun is a run of skipped records, at the offsets From to To.
type GapRun struct {
	From    int64    `json:"from"`
	To      int64    `json:"to"`
	State   GapState `json:"state"`
	Covered bool     `json:"covered"` // not used; stored marks have it
}

// GapState is the current classification of a skipped record.
type GapState string

// The states of skipped records.
const (
	GapMissing    GapState = "missing"
	GapUnprovable GapState = "unprovable"
	GapAltered    GapState = "altered"
)

// RepeatRun is a run of records, at the offsets From to To, that each have Times
// duplicates on the target.
type RepeatRun struct {
	From  int64  `json:"from"`
	To    int64  `json:"to"`
	Times uint32 `json:"times"`
}

// maxRuns limits the number of runs in a Mark. Gaps that do not fit keep their current
// classification. Duplicates that do not fit are forgotten, the oldest first.
const maxRuns = 1000

var gapStates = map[state]GapState{missing: GapMissing, unprovable: GapUnprovable, altered: GapAltered}

// Mark returns the progress at the latest point where a Mark could hold the whole state:
// directly after a record that arrived in order. It returns false before the first such
// record.
func (c *Comparer) Mark() (Mark, bool) {
	if c.canMark() {
		c.marks.last, c.marks.some = c.capture(), true
		c.marks.wanted = false
	} else {
		c.marks.wanted = true
	}
	return c.marks.last, c.marks.some
}

// marks is what Mark keeps.
type marks struct {
	wanted bool
	last   Mark
	some   bool

	resumed  *Mark // the Mark that this comparison resumed from
	repeated []resumedRepeat
}

type resumedRepeat struct {
	position int
	times    uint32
}

// canMark reports whether a Mark can hold the whole current state.
func (c *Comparer) canMark() bool {
	s := &c.unmatched
	if c.queue.len() > 0 && c.queue.front().hole == 0 && c.queue.front().record.offset < c.classifiedTo {
		return false // the records that a search returned are not reclassified yet
	}
	if c.needsRecheck() || c.faultsAreAmbiguous && !c.faultIsConfirmed {
		return false
	}
	return !c.first.Target.IsNone() && len(c.others) == 0 && len(c.pairs) == 0 && c.hole == 0 &&
		s.arrived == 0 && !c.skippingToMatch() && len(c.uncertain.records) == 0 && len(c.marks.repeated) == 0 &&
		(c.head > 0 || c.marks.resumed != nil) && !c.done
}

func (c *Comparer) capture() Mark {
	n := c.tally.byState[required]
	for s, more := range c.tally.byState[later] {
		n[s] += more
	}
	m := Mark{
		Target: c.classifiedTo, Read: c.tally.read - int64(c.queue.records),
		Copied: n[copied], Missing: n[missing], Altered: n[altered], Unprovable: n[unprovable],
		OutOfOrder: c.tally.outOfOrder[required] + c.tally.outOfOrder[later],
		Repeated:   c.tally.repeated[required] + c.tally.repeated[later],
		Early:      c.tally.early, Foreign: c.tally.others[kindForeign], Older: c.tally.others[kindOlder],
		First: c.first, Examples: c.examples.sorted(),
	}
	if m.Examples == nil {
		m.Examples = []Example{}
	}
	for i := range m.Examples { // another run cannot compare them
		m.Examples[i].SourceDigest, m.Examples[i].TargetDigest = "", ""
	}
	switch {
	case c.head > 0:
		m.Source, m.Window = c.src.offsets.at(c.head-1)+1, c.src.offsets.at(c.windowStart())
		m.Timestamp = c.src.record(c.head - 1).parts.time
	default:
		m.Source, m.Window = c.marks.resumed.Source, c.marks.resumed.Source
		m.Timestamp = c.marks.resumed.Timestamp
	}
	c.captureGaps(&m)
	c.captureRepeats(&m)
	return m
}

func (c *Comparer) captureGaps(m *Mark) {
	m.Gaps = []GapRun{}
	for id := c.gaps.oldest; id != none; id = c.gaps.at(id).next {
		p := c.gaps.at(id)
		r := GapRun{From: p.offset, To: p.offset, State: gapStates[p.state]}
		if n := len(m.Gaps); n > 0 {
			if last := &m.Gaps[n-1]; last.To+1 == r.From && last.State == r.State {
				last.To = r.To
				continue
			}
		}
		m.Gaps = append(m.Gaps, r)
	}
	m.Gaps = m.Gaps[max(0, len(m.Gaps)-maxRuns):]
}

func (c *Comparer) captureRepeats(m *Mark) {
	m.Repeats = []RepeatRun{}
	if !c.hasDuplicates {
		return
	}
	x := &c.src.index
	for i := max(x.from, c.windowStart()); i < min(x.to, c.head); i++ {
		times := x.links.at(i).repeats
		if times == 0 {
			continue
		}
		at := c.src.offsets.at(i)
		if n := len(m.Repeats); n > 0 {
			if last := &m.Repeats[n-1]; last.To+1 == at && last.Times == times {
				last.To = at
				continue
			}
		}
		m.Repeats = append(m.Repeats, RepeatRun{at, at, times})
	}
	m.Repeats = m.Repeats[max(0, len(m.Repeats)-maxRuns):]
}

// markIfWanted is called after a record that arrived in order.
func (c *Comparer) markIfWanted() {
	if c.marks.wanted && c.canMark() {
		c.marks.last, c.marks.some, c.marks.wanted = c.capture(), true, false
	}
}

// Resume continues a comparison from m. The required records must extend at least to
// m.Source. Call Known for the source records that m needs, in order, before calling
// Source. Calls to Target begin at m.Target.
func (c *Comparer) Resume(m Mark) {
	n := &c.tally.byState[required]
	n[copied], n[missing], n[altered], n[unprovable] = m.Copied, m.Missing, m.Altered, m.Unprovable
	c.tally.outOfOrder[required], c.tally.repeated[required] = m.OutOfOrder, m.Repeated
	c.tally.read, c.tally.early = m.Read, m.Early
	c.tally.others[kindForeign], c.tally.others[kindOlder] = m.Foreign, m.Older
	c.first, c.classifiedTo = m.First, m.Target
	c.faultIsConfirmed = m.Missing+m.Altered+m.OutOfOrder+m.Early > 0
	c.faultsAreFinal = c.faultsAreFinal || c.faultIsConfirmed
	c.runs = inOrderRuns{interrupted: m.Read > m.Copied, first: math.MaxInt, longest: int(min(m.Copied, certainRun))}
	for _, e := range m.Examples {
		c.examples.add(e.Fault, func() Example { return e })
	}
	c.marks.resumed, c.marks.last, c.marks.some = &m, m, true
}

// Known adds a source record below Mark.Source. The record is in the comparison window,
// or was skipped.
func (c *Comparer) Known(p Print) {
	m := c.marks.resumed
	position := -1
	if p.offset >= m.Window {
		position = c.src.len()
		c.src.push(p)
		c.head = position + 1
	}
	if i := sort.Search(len(m.Gaps), func(i int) bool { return m.Gaps[i].To >= p.offset }); i < len(m.Gaps) && m.Gaps[i].From <= p.offset {
		if r := m.Gaps[i]; !c.gaps.full() {
			s := map[GapState]state{GapMissing: missing, GapUnprovable: unprovable, GapAltered: altered}[r.State]
			c.gaps.add(skippedRecord{sum: p.sum, parts: p.parts, position: position, offset: p.offset, state: s})
		}
		return
	}
	if i := sort.Search(len(m.Repeats), func(i int) bool { return m.Repeats[i].To >= p.offset }); position >= 0 && i < len(m.Repeats) && m.Repeats[i].From <= p.offset {
		c.marks.repeated = append(c.marks.repeated, resumedRepeat{position, m.Repeats[i].Times})
	}
}

// restoreRepeats restores the Mark's duplicate counts, once the window is read.
func (c *Comparer) restoreRepeats() {
	for _, r := range c.marks.repeated {
		if r.position < c.windowStart() {
			continue
		}
		first, known := c.src.find(*c.src.sums.at(r.position), c.windowStart(), min(c.src.len(), c.windowEnd()))
		if known && first == r.position {
			c.src.index.links.at(first).repeats += r.times
			c.hasDuplicates = true
		}
	}
	c.marks.repeated = nil
}

// validate returns an error if the Mark is not valid for the partition.
func (m *Mark) validate(p Partition) error {
	next, _ := p.Next.Value()
	end, _ := p.End.Value()
	targetEnd, _ := p.TargetEnd.Value()
	switch {
	case m.Source < next || m.Window < next || m.Window > m.Source:
		return fmt.Errorf("the source offset %d and the window start %d are inconsistent with each other or with the cutover offset %d", m.Source, m.Window, next)
	case m.Source > end:
		return fmt.Errorf("the source offset %d is above the end offset %d", m.Source, end)
	case m.Target < targetEnd:
		return fmt.Errorf("the target offset %d is below the recorded end offset %d", m.Target, targetEnd)
	case m.First.Source.IsNone() || m.First.Target.IsNone():
		return errors.New("the first record is not recorded")
	case slices.Min([]int64{m.Read, m.Copied, m.Missing, m.Altered, m.Unprovable, m.OutOfOrder, m.Repeated, m.Early, m.Foreign, m.Older, m.Expired}) < 0:
		return errors.New("a count is negative")
	case m.Read != m.Copied+m.Altered+m.Repeated+m.Early+m.Foreign+m.Older:
		return fmt.Errorf("the counts do not add up to %d target records", m.Read)
	}
	var missing, altered int64
	for i, r := range m.Gaps {
		if r.From < next || r.To < r.From || r.To >= m.Source || i > 0 && r.From <= m.Gaps[i-1].To {
			return fmt.Errorf("the skipped offsets %d to %d are not in order, or not below %d", r.From, r.To, m.Source)
		}
		switch r.State {
		case GapMissing:
			missing += r.To - r.From + 1
		case GapAltered:
			altered += r.To - r.From + 1
		case GapUnprovable:
		default:
			return fmt.Errorf("gaps %d to %d: unknown state %q", r.From, r.To, r.State)
		}
	}
	if missing > m.Missing || altered > m.Altered {
		return fmt.Errorf("%d skipped records are missing and %d altered, more than the %d and %d that are counted", missing, altered, m.Missing, m.Altered)
	}
	for i, r := range m.Repeats {
		if r.From < m.Window || r.To < r.From || r.To >= m.Source || i > 0 && r.From <= m.Repeats[i-1].To {
			return fmt.Errorf("the duplicated offsets %d to %d are not in order, or not in the comparison window", r.From, r.To)
		}
	}
	return nil
}
