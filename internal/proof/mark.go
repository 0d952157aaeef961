package proof

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/offsetmap"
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

	// Timestamp is that of the last compared source record. It is set only if the Mark is to be checked.
	Timestamp int64 `json:"timestamp,omitempty"`
	// Untimed says that timestamps were not compared, because a source record has none.
	Untimed bool `json:"untimed,omitempty"`
	// Epochs are set only if the Mark is to be checked.
	Epochs Epochs `json:"epochs,omitzero"`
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

var gapStates = []GapState{missing: GapMissing, unprovable: GapUnprovable, altered: GapAltered}

// Mark returns the progress at the latest point where a Mark could hold the whole state:
// directly after a record that arrived in order. It returns false before the first such
// record.
func (c *Comparer) Mark() (Mark, bool) {
	c.marks.wanted = true
	c.markIfWanted()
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
	q := &c.queue
	switch {
	case c.done, c.first.Target.IsNone(), !c.hasBegun(), len(c.marks.repeated) > 0:
		return false
	case len(c.others) > 0, len(c.pairs) > 0, c.hole != 0, c.unmatched.arrived > 0, c.skippingToMatch(), len(c.uncertain.records) > 0:
		return false // something has happened since the last record in order
	case c.needsRecheck(), c.faultsAreAmbiguous && !c.faultIsConfirmed:
		return false
	}
	// The records that a search has returned must be reclassified first.
	return q.len() == 0 || q.front().hole > 0 || q.front().record.offset >= c.classifiedTo
}

func (c *Comparer) capture() Mark {
	t := &c.tally
	n := t.ofBothZones()
	m := Mark{
		Source: c.headOffset(), Target: c.classifiedTo, Read: t.read - int64(c.queue.records),
		Copied: n[copied], Missing: n[missing], Altered: n[altered], Unprovable: n[unprovable], OutOfOrder: n[reordered],
		Repeated: n[repeated], Early: t.early, Foreign: t.foreign, Older: t.older,
		First: c.first, Gaps: c.gapRuns(), Repeats: c.repeatRuns(), Examples: collect.NonNil(c.examples.sorted()),
	}
	if c.head > 0 {
		m.Window = c.src.offsets.at(c.windowStart())
		m.Timestamp = c.src.parts.at(c.head - 1).time
	} else {
		m.Window = m.Source
		m.Timestamp = c.marks.resumed.Timestamp
	}
	if c.lacksWindow {
		m.Window = max(c.marks.resumed.Window, m.Window-int64(max(0, c.window.before-c.head)))
	}
	return m
}

func (c *Comparer) gapRuns() []GapRun {
	runs := []GapRun{}
	for id := c.gaps.oldest; id != none; id = c.gaps.at(id).next {
		p := c.gaps.at(id)
		if last := len(runs) - 1; last >= 0 && runs[last].To+1 == p.offset && runs[last].State == gapStates[p.state] {
			runs[last].To++
		} else {
			runs = append(runs, GapRun{From: p.offset, To: p.offset, State: gapStates[p.state]})
		}
	}
	return runs[max(0, len(runs)-maxRuns):]
}

func (c *Comparer) repeatRuns() []RepeatRun {
	runs := []RepeatRun{}
	x := &c.src.index
	for i := max(x.from, c.windowStart()); c.hasDuplicates && i < min(x.to, c.head); i++ {
		times := x.links.at(i).repeats
		if times == 0 {
			continue
		}
		at := c.src.offsets.at(i)
		if last := len(runs) - 1; last >= 0 && runs[last].To+1 == at && runs[last].Times == times {
			runs[last].To++
		} else {
			runs = append(runs, RepeatRun{at, at, times})
		}
	}
	return runs[max(0, len(runs)-maxRuns):]
}

// markIfWanted is called after a record that arrived in order.
func (c *Comparer) markIfWanted() {
	if c.marks.wanted && c.canMark() {
		c.marks.last = c.capture()
		c.marks.some = true
		c.marks.wanted = false
	}
}

// Resume continues a comparison from m. The required records must extend at least to
// m.Source. Call Known for the source records that m needs, in order, before calling
// Source. Calls to Target begin at m.Target.
func (c *Comparer) Resume(m Mark) {
	c.tally = tally{read: m.Read, early: m.Early, foreign: m.Foreign, older: m.Older}
	c.tally.byState[required] = zoneCounts{
		copied: m.Copied, missing: m.Missing, altered: m.Altered, unprovable: m.Unprovable, reordered: m.OutOfOrder, repeated: m.Repeated,
	}
	c.first = m.First
	c.classifiedTo = m.Target
	c.faultIsConfirmed = m.HasFaults()
	c.faultsAreFinal = c.faultsAreFinal || m.HasFaults()
	c.runs = inOrderRuns{interrupted: m.Read > m.Copied, first: math.MaxInt, longest: int(min(m.Copied, certainRun))}
	for _, e := range m.Examples {
		c.examples.add(e)
	}
	c.marks = marks{resumed: &m, last: m, some: true}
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
		if !c.gaps.full() {
			c.gaps.add(skippedRecord{Print: p, position: position, state: state(slices.Index(gapStates, m.Gaps[i].State))})
		}
		return
	}
	i := sort.Search(len(m.Repeats), func(i int) bool { return m.Repeats[i].To >= p.offset })
	if position >= 0 && i < len(m.Repeats) && m.Repeats[i].From <= p.offset {
		c.marks.repeated = append(c.marks.repeated, resumedRepeat{position, m.Repeats[i].Times})
	}
}

// restoreRepeats restores the Mark's duplicate counts, once the window is read.
func (c *Comparer) restoreRepeats() {
	for _, r := range c.marks.repeated {
		if r.position < c.windowStart() {
			continue
		}
		first, known := c.findInWindow(*c.src.sums.at(r.position))
		if known && first == r.position {
			c.src.index.links.at(first).repeats += r.times
			c.hasDuplicates = true
		}
	}
	c.marks.repeated = nil
}

// validate returns an error if the Mark is not valid for the partition.
func (m *Mark) validate(p Partition) error {
	if m.Source > offsetOf(p.End) {
		return fmt.Errorf("the source offset %d is above the end offset %s", m.Source, p.End)
	}
	return m.Validate(p.Next, p.TargetEnd)
}

// Validate returns an error if the Mark contradicts itself, or the offsets at which its comparison
// began; see [Partition.Next] and [Partition.TargetEnd].
func (m *Mark) Validate(next, targetEnd offsetmap.NextOffset) error {
	switch {
	case m.Window < offsetOf(next) || m.Window > m.Source:
		return fmt.Errorf("the source offset %d and the window start %d are inconsistent with each other or with the cutover offset %d",
			m.Source, m.Window, offsetOf(next))
	case m.Target < offsetOf(targetEnd):
		return fmt.Errorf("the target offset %d is below the recorded end offset %s", m.Target, targetEnd)
	case m.First.Source.IsNone() || m.First.Target.IsNone():
		return errors.New("the first record is not recorded")
	case min(m.Read, m.Copied, m.Missing, m.Altered, m.Unprovable, m.OutOfOrder, m.Repeated, m.Early, m.Foreign, m.Older, m.Expired) < 0:
		return errors.New("a count is negative")
	case m.Read != m.Copied+m.Altered+m.Repeated+m.Early+m.Foreign+m.Older:
		return fmt.Errorf("the counts do not add up to %d target records", m.Read)
	}
	skipped := map[GapState]int64{}
	lowest := offsetOf(next)
	for _, r := range m.Gaps {
		if r.From < lowest || r.To < r.From || r.To >= m.Source {
			return fmt.Errorf("the skipped offsets %d to %d are not in order, or not below %d", r.From, r.To, m.Source)
		}
		if r.State == "" || !slices.Contains(gapStates, r.State) {
			return fmt.Errorf("gaps %d to %d: unknown state %q", r.From, r.To, r.State)
		}
		skipped[r.State] += r.To - r.From + 1
		lowest = r.To + 1
	}
	if skipped[GapMissing] > m.Missing || skipped[GapAltered] > m.Altered {
		return fmt.Errorf("%d skipped records are missing and %d altered, more than the %d and %d that are counted",
			skipped[GapMissing], skipped[GapAltered], m.Missing, m.Altered)
	}
	lowest = m.Window
	for _, r := range m.Repeats {
		if r.From < lowest || r.To < r.From || r.To >= m.Source {
			return fmt.Errorf("the duplicated offsets %d to %d are not in order, or not in the comparison window", r.From, r.To)
		}
		lowest = r.To + 1
	}
	return nil
}

// Trust notes that the Mark was read from a file. Reports then say how many records an earlier run has verified.
func (m *Mark) Trust() { m.Trusted = m.compared() }

// compared counts the source records below Source.
func (m *Mark) compared() int64 { return m.Copied + m.Missing + m.Altered + m.Unprovable }

// HasFaults reports whether any record fails the proof; see [Counts.Faults].
func (m *Mark) HasFaults() bool { return max(m.Missing, m.Altered, m.OutOfOrder, m.Early) > 0 }
