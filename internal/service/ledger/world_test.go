package ledger

import (
	"fmt"
	"slices"
)

// This file has the small world that search_test.go explores: one partition on both clusters, a connector, and two processes.
// The model knows the true logs. The processes see only what brokers and Connect would show them.

const mostRecords, mostCopies, mostElections = 4, 6, 2

// A log has the id of the record at each offset. Ids begin at 1, and the records below start have expired.
type log struct {
	ids        [mostCopies]int8
	start, end int8
	epoch      int8
	epochEnds  [mostElections]int8
}

func (g *log) append(id int8) {
	g.ids[g.end] = id
	g.end++
}

// elect gives the log a new leader, which lacks some of its last records.
func (g *log) elect(lost int8) {
	g.end -= lost
	clear(g.ids[g.end:])
	g.epochEnds[g.epoch] = g.end
	for e := range g.epoch {
		g.epochEnds[e] = min(g.epochEnds[e], g.end)
	}
	g.epoch++
}

// intactBelow is the broker's answer to where an epoch has ended.
func (g *log) intactBelow(epoch int32) int64 {
	if epoch == NoEpoch || epoch == int32(g.epoch) {
		return int64(g.end)
	}
	return int64(g.epochEnds[epoch])
}

// find returns the first offset of a record from an offset on, or -1. It also finds an expired one.
func (g *log) find(id int8, from int64) int64 {
	if i := slices.Index(g.ids[min(from, int64(g.end)):g.end], id); i >= 0 {
		return from + int64(i)
	}
	return -1
}

// A set has record ids.
type set uint16

func (s set) has(id int8) bool    { return s&(1<<id) != 0 }
func (s set) with(id int8) set    { return s | 1<<id }
func (s set) without(id int8) set { return s &^ (1 << id) }

// An origin is what the stored record says about the start of the copy.
type origin uint8

const (
	recorded  origin = iota // it began at the first offsets of both logs
	unlisted                // the partition was added later
	forgotten               // the state was lost
)

// A storedRepair is the last repair, which the record has even if the ledger was not saved.
type storedRepair struct {
	number   int8
	to       [4]int8 // the offsets and the epochs of its position
	accepted [mostRecords]bool
}

type world struct {
	source, target log
	written        int8
	next           int8 // the connector's offset
	isStopped      bool
	isShared       bool // another producer's records keep the processes from counting copies
	isHidden       bool

	origin origin
	repair storedRepair
	stored ledgerID
	// unsaved is the second process's ledger, between its comparison and its save.
	unsaved ledgerID

	// The oracle keeps the rest. first is the first offset of the copy.
	first int8
	// demanded has the records that existed at a saved comparison, and reported the lost ones that it has found.
	demanded, reported, waived set
	// These are the same for the comparison that is not saved yet.
	unsavedDemanded, unsavedReported set
	// hasEarlyCopy says that a saved comparison has found one since the last repair.
	hasEarlyCopy bool
}

func (w *world) String() string {
	show := func(g log) string { return fmt.Sprintf("%v from %d in epoch %d", g.ids[:g.end], g.start, g.epoch) }
	return fmt.Sprintf("source %s, target %s, connector at %d", show(w.source), show(w.target), w.next)
}

// owed returns the offsets of the records that need a copy, including the expired ones.
func (w *world) owed() []int64 { return allOffsets[w.first:w.source.end] }

var allOffsets = [mostRecords]int64{0, 1, 2, 3}

func (w *world) isDelivered(offset int64) bool { return w.target.find(w.source.ids[offset], 0) >= 0 }

// copyNext lets the connector handle one record, and reports whether there was one.
func (w *world) copyNext(skips bool) bool {
	w.next = max(w.next, w.source.start)
	if w.isStopped || w.next >= w.source.end || w.target.end == mostCopies {
		return false
	}
	if !skips {
		id := w.source.ids[w.next]
		w.target.append(id)
		w.reported = w.reported.without(id)
		w.unsavedReported = w.unsavedReported.without(id)
	}
	w.next++
	return true
}

func (w *world) logs() Logs {
	if w.isHidden {
		return Logs{}
	}
	return Logs{AreSeen: true, SourceEnd: int64(w.source.end), TargetEnd: int64(w.target.end), Epochs: Epochs{int32(w.source.epoch), int32(w.target.epoch)}}
}

// load is what every command does first: it opens the ledger if there is none, and applies the last repair.
func (w *world) load(l Ledger) Ledger {
	switch {
	case l.IsOpen():
	case w.origin == recorded:
		l = Open(1, Position{Source: 1, Target: 1})
	case w.origin == unlisted:
		l = Open(0, Position{Epochs: Epochs{NoEpoch, NoEpoch}})
	case !w.isHidden:
		l = Open(0, Position{Source: int64(w.source.start), Epochs: w.logs().Epochs})
	default:
		return l
	}
	to := w.repair.to
	r := Repair{Number: int(w.repair.number), To: Position{int64(to[0]), int64(to[1]), Epochs{int32(to[2]), int32(to[3])}}}
	for offset, isAccepted := range w.repair.accepted {
		if isAccepted {
			r.Accepted = append(r.Accepted, Between(int64(offset), int64(offset+1)))
		}
	}
	return l.Repaired(r)
}

// inspect is what a status does. It reads no records but those that locate a truncation.
func (w *world) inspect(l Ledger) Ledger {
	now := w.logs()
	if !now.AreSeen {
		return l
	}
	if at := l.Position(); l.NeedsCheck(now) {
		sourceEnd, targetEnd := w.source.intactBelow(at.Epochs.Source), w.target.intactBelow(at.Epochs.Target)
		if targetEnd < at.Target {
			l = l.TargetTruncated(w.firstLost(l, targetEnd), targetEnd, 0)
		}
		if sourceEnd < at.Source {
			l = l.SourceTruncated(sourceEnd, int64(w.next), at.Target)
		}
		l = l.Checked(now)
	}
	if next := int64(w.next); next > now.SourceEnd && l.Seen() < next {
		l = l.SourceTruncated(min(l.Settled(), now.SourceEnd), next, l.Position().Target)
	}
	if w.isStopped {
		l = l.Idle(int64(w.next), int64(w.source.start))
	}
	return l
}

// firstLost is the promise of package proof: every compared record before this offset has its copy below a target offset.
func (w *world) firstLost(l Ledger, targetEnd int64) int64 {
	for offset := l.Owed(); offset < l.Position().Source; offset++ {
		at := w.target.find(w.source.ids[offset], 0)
		if (at < 0 || at >= targetEnd) && l.Count(Accepted, offset, offset+1) == 0 {
			return offset
		}
	}
	return l.Position().Source
}

// compare is what package proof finds from a position on.
func (w *world) compare(from Position) Comparison {
	c := Comparison{Start: from, Expired: int64(w.source.start)}
	readable := max(from.Target, int64(w.target.start))
	copyOf := func(offset int64) int64 { return w.target.find(w.source.ids[offset], readable) }
	reached := from.Target
	for c.To = max(from.Source, c.Expired); c.To < int64(w.source.end); c.To++ {
		isPassed := c.To < int64(w.next)
		switch at := copyOf(c.To); {
		case at >= 0:
			reached = max(reached, at+1)
		case !isPassed && reached == from.Target:
			return c
		case !isPassed:
			c.Reached = &Position{c.To, reached, w.logs().Epochs}
			return c
		case reached == from.Target && c.Unprovable < readable-from.Target:
			c.Unprovable++
		default:
			if reached == from.Target && c.Missing == nil {
				c.MayBeMissing = []Range{Between(c.To-c.Unprovable, c.To)}
			}
			c.Missing = append(c.Missing, Between(c.To, c.To+1))
		}
	}
	c.Reached = &Position{c.To, int64(w.target.end), w.logs().Epochs}
	return c
}

// lacking counts the unknown expired records for which the target has no other record in their place.
func (w *world) lacking(l Ledger, from Position) (n int64) {
	if w.isShared || int64(w.target.start) > from.Target {
		return 0
	}
	for offset := from.Source; offset < int64(w.source.start); offset++ {
		if !w.isDelivered(offset) && kindAt(l, offset) == Unknown {
			n++
		}
	}
	return n
}

// verify is one comparison. during happens after the logs were read, and reports whether it was an election.
func (w *world) verify(l Ledger, fromStart bool, during func() bool) Ledger {
	l = w.inspect(w.load(l))
	if w.isHidden {
		return l
	}
	from := l.Position()
	if fromStart {
		from.Source, from.Target = l.Owed(), 0
	}
	c := w.compare(from)
	c.Lacking = w.lacking(l, from)
	l = l.Demanded(int64(w.source.end))
	if during != nil && during() {
		c.Reached = nil
	}
	return l.Compared(c).TableCompared(Table{})
}

// observe returns the records that a comparison has demanded, and the lost ones that it has found.
func (w *world) observe(l Ledger) (demanded, reported set) {
	if w.isHidden {
		return 0, 0
	}
	for _, offset := range w.owed() {
		demanded = demanded.with(w.source.ids[offset])
		isSkipped := offset < int64(w.next) || offset < int64(w.source.start)
		isCertain := w.isStopped && offset >= int64(w.next) && kindAt(l, offset) != Matched && offset >= w.load(ledgers.get(w.stored)).Seen()
		if isSkipped && !w.isDelivered(offset) && (kindAt(l, offset) == Missing || isCertain) {
			reported = reported.with(w.source.ids[offset])
		}
	}
	return demanded, reported
}

// watch compares, and saves the result.
func (w *world) watch(fromStart bool, during func() bool) Ledger {
	l := w.verify(ledgers.get(w.stored), fromStart, during)
	demanded, reported := w.observe(l)
	w.demanded |= demanded
	w.reported |= reported
	w.stored = ledgers.id(l)
	return l
}

// approveRepair compares, waives what the plan lists, and rewinds the connector. during happens before the record is written.
func (w *world) approveRepair(during func() bool) bool {
	l := w.watch(false, nil)
	if w.isHidden || !l.IsDamaged() {
		return false
	}
	plan := l.Plan(int64(w.source.start), int64(w.source.end))
	if during != nil && !during() {
		return false
	}
	w.repair = storedRepair{number: w.repair.number + 1, to: [4]int8{int8(plan.To), w.target.end, w.source.epoch, w.target.epoch}}
	for _, r := range plan.Lost {
		for offset := r.From; offset < r.To; offset++ {
			w.repair.accepted[offset] = true
			w.waived = w.waived.with(w.source.ids[offset])
		}
	}
	w.next = int8(plan.To)
	w.isStopped = false
	w.reported, w.unsavedReported = 0, 0
	w.hasEarlyCopy = false
	return true
}

func kindAt(l Ledger, offset int64) Kind {
	for _, s := range l.spans {
		if s.From <= offset && offset < s.To {
			return s.Kind
		}
	}
	return Unknown
}

// A ledgerID stands for a ledger, so that a world can be the key of a map. The zero ledger has the zero id.
type ledgerID int32

type ledgerKey struct {
	isOpen         bool
	owed, due      int64
	earlier, early int64
	position       Position
	table          Table
	repairs        int
	spans          [mostRecords + 1]span
}

type ledgerTable struct {
	all []Ledger
	ids map[ledgerKey]ledgerID
}

var ledgers = ledgerTable{all: []Ledger{{}}, ids: map[ledgerKey]ledgerID{{}: 0}}

func (t *ledgerTable) get(id ledgerID) Ledger { return t.all[id] }

func (t *ledgerTable) id(l Ledger) ledgerID {
	key := ledgerKey{isOpen: l.isOpen, owed: l.owed, due: l.due, earlier: l.earlier, early: l.early, position: l.position, table: l.table, repairs: l.repairs}
	copy(key.spans[:], l.spans)
	id, known := t.ids[key]
	if !known {
		id = ledgerID(len(t.all))
		t.all = append(t.all, l)
		t.ids[key] = id
	}
	return id
}
