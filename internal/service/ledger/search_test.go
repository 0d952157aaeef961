package ledger

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

var depth = flag.Int("ledger.depth", defaultDepth, "the length of the longest sequence of events")

// An event reports whether it could happen.
type event struct {
	name   string
	happen func(*world) bool
}

var events = []event{
	{"write", func(w *world) bool {
		if w.source.end == mostRecords {
			return false
		}
		w.written++
		w.source.append(w.written)
		return true
	}},
	{"copy", func(w *world) bool { return w.copyNext(false) }},
	{"skip", func(w *world) bool { return w.copyNext(true) }},
	{"stop or resume", func(w *world) bool { w.isStopped = !w.isStopped; return true }},
	{"the connector rewinds itself", func(w *world) bool {
		if w.isStopped || w.next <= w.first {
			return false
		}
		w.next--
		return true
	}},
	{"source retention", func(w *world) bool { return expire(&w.source) }},
	{"target retention", func(w *world) bool { return expire(&w.target) }},
	{"source election", func(w *world) bool { return w.electSource(0) }},
	{"source truncation", func(w *world) bool { return w.electSource(1) }},
	{"target election", func(w *world) bool { return w.electTarget(0) }},
	{"target truncation", func(w *world) bool { return w.electTarget(1) }},
	{"watch while the topic is hidden", func(w *world) bool {
		w.isHidden = true
		w.watch(false, nil)
		w.isHidden = false
		return true
	}},
	{"watch", func(w *world) bool { w.watch(false, nil); return true }},
	{"watch from the start", func(w *world) bool { w.watch(true, nil); return true }},
	{"watch during an election", func(w *world) bool { w.watch(false, func() bool { return w.electTarget(0) }); return true }},
	{"a comparison finds an early copy", func(w *world) bool {
		l := w.inspect(w.load(ledgers.get(w.stored)))
		w.stored = ledgers.id(l.Compared(Comparison{Start: l.Position(), Early: 1}))
		w.hasEarlyCopy = true
		return w.first > 0
	}},
	{"repair", func(w *world) bool { return w.approveRepair(nil) }},
	{"repair during a truncation", func(w *world) bool { return w.approveRepair(func() bool { return w.electTarget(1) }) }},
	{"watch with the record from before the repair", func(w *world) bool {
		repair := w.repair
		if int(repair.number) <= ledgers.get(w.stored).Repairs() {
			return false
		}
		w.repair = storedRepair{}
		w.stored = ledgers.id(w.verify(ledgers.get(w.stored), false, nil))
		w.repair = repair
		return true
	}},
	{"a second process compares", func(w *world) bool {
		l := w.verify(ledgers.get(w.stored), false, nil)
		w.unsaved = ledgers.id(l)
		w.unsavedDemanded, w.unsavedReported = w.observe(l)
		return true
	}},
	{"it saves", func(w *world) bool {
		w.stored = ledgers.id(Merge(w.load(ledgers.get(w.stored)), ledgers.get(w.unsaved)))
		w.demanded |= w.unsavedDemanded
		w.reported |= w.unsavedReported
		return w.crash()
	}},
	{"it crashes", (*world).crash},
	{"the state is lost", func(w *world) bool {
		w.origin, w.repair, w.stored = forgotten, storedRepair{}, 0
		w.demanded, w.reported, w.hasEarlyCopy = 0, 0, false
		w.crash()
		return true
	}},
	{"the ledger is lost", func(w *world) bool {
		w.stored = 0
		w.demanded, w.reported, w.hasEarlyCopy = 0, 0, false
		return true
	}},
}

func expire(g *log) bool {
	g.start++
	return g.start <= g.end
}

func (w *world) electSource(lost int8) bool {
	if w.source.epoch == mostElections || w.source.end-lost < w.source.start {
		return false
	}
	w.source.elect(lost)
	w.first = min(w.first, w.source.end)
	return true
}

// electTarget keeps the copies of the old job, which have no source offsets in the ledger.
func (w *world) electTarget(lost int8) bool {
	if w.target.epoch == mostElections || w.target.end-lost < max(w.target.start, w.first) {
		return false
	}
	w.target.elect(lost)
	return true
}

func (w *world) crash() bool {
	hadUnsaved := w.unsaved != 0
	w.unsaved, w.unsavedDemanded, w.unsavedReported = 0, 0, 0
	return hadUnsaved
}

// beginnings returns a partition just after a cutover and one that was just added, each with and without another producer.
func beginnings() (all []world) {
	for _, isShared := range []bool{false, true} {
		cutOver := world{written: 2, next: 1, first: 1, isShared: isShared}
		cutOver.source.append(1)
		cutOver.source.append(2)
		cutOver.target.append(1)
		added := world{written: 1, origin: unlisted, isShared: isShared}
		added.source.append(1)
		all = append(all, cutOver, added)
	}
	return all
}

// provenIsTrue holds that a proven copy has each owed record, or counts it, and has no loss that was reported.
// Crashes, lost state and hidden topics are events, so this also holds that forgetting proves nothing.
func provenIsTrue(w world) error {
	l := w.inspect(w.load(ledgers.get(w.stored)))
	if l.Verdict(w.logs()) != Proven {
		return nil
	}
	unseen := w.logs()
	unseen.AreSeen = false
	if l.Verdict(unseen) == Proven {
		return errors.New("the copy is also proven while its topic is hidden")
	}
	if w.hasEarlyCopy {
		return errors.New("the copy is proven, although an early copy was reported")
	}
	for _, offset := range w.owed() {
		id, kind := w.source.ids[offset], kindAt(l, offset)
		isGone := offset < int64(w.source.start) || w.target.start > 0
		switch {
		case w.isDelivered(offset), kind == Accepted && w.waived.has(id):
		case w.reported.has(id):
			return fmt.Errorf("the copy is proven, although the loss of offset %d was reported", offset)
		case w.demanded.has(id) && (kind != Uncompared || !isGone):
			return fmt.Errorf("the copy is proven, but the target lacks offset %d, which is %s", offset, kind)
		}
	}
	if w.stored == 0 {
		return errors.New("the copy is proven without a comparison")
	}
	return nil
}

// uncheckedIsNotProven holds that a ledger proves nothing about logs against which it was not checked.
func uncheckedIsNotProven(w world) error {
	l := w.load(ledgers.get(w.stored))
	if l.Verdict(w.logs()) != Proven {
		return nil
	}
	for _, offset := range w.owed() {
		if kindAt(l, offset) == Matched && !w.isDelivered(offset) {
			return fmt.Errorf("the copy is proven without a check, but the target lacks offset %d", offset)
		}
	}
	return nil
}

// deletionHidesNoLoss holds that a record that a comparison has missed is still a fault, or is counted, after the source topic is deleted.
func deletionHidesNoLoss(w world) error {
	l := w.inspect(w.load(ledgers.get(w.stored))).SourceDeleted()
	for _, offset := range w.owed() {
		isCounted := kindAt(l, offset) == Uncompared || kindAt(l, offset) == Accepted
		if w.demanded.has(w.source.ids[offset]) && !w.isDelivered(offset) && !isCounted && !l.IsDamaged() {
			return fmt.Errorf("after a deletion, the loss of offset %d is forgotten", offset)
		}
	}
	return nil
}

// mergeHasOneResult holds that the order of two ledgers does not matter, and that a ledger adds nothing to itself.
func mergeHasOneResult(w world) error {
	a, b := ledgers.get(w.stored), ledgers.get(w.unsaved)
	if one, other := Merge(a, b), Merge(b, a); !one.Equal(other) {
		return fmt.Errorf("merging gives %+v or %+v", one, other)
	}
	if twice := Merge(a, a); !twice.Equal(a) {
		return fmt.Errorf("merging a ledger with itself gives %+v", twice)
	}
	return nil
}

// positionPrecedesFaults holds that the next comparison covers whatever is not settled.
func positionPrecedesFaults(w world) error {
	if l := w.load(ledgers.get(w.stored)); l.Position().Source > l.Settled() {
		return errors.New("the position has passed an offset that is not settled")
	}
	return nil
}

// catchUp lets the connector copy all that waits, and reports whether the target had room for it.
func (w *world) catchUp() bool {
	w.isStopped = false
	for w.copyNext(false) {
	}
	return w.next >= w.source.end
}

// isWhole reports whether the target has the owed records in their order.
func (w *world) isWhole() bool {
	at := int64(0)
	for _, offset := range w.owed() {
		if at = w.target.find(w.source.ids[offset], at); at < 0 {
			return false
		}
	}
	return true
}

// wholeCopyHeals holds that a comparison proves a whole copy, as long as the logs have the records that show it.
func wholeCopyHeals(w world) error {
	if !w.catchUp() || !w.isWhole() || ledgers.get(w.stored).Early() > 0 || w.next > w.source.end || w.source.start+w.target.start > 0 {
		return nil
	}
	if v := w.watch(false, nil).Verdict(w.logs()); v != Proven && !w.hasFaultBeyondItsEnd() {
		return fmt.Errorf("a whole copy has the verdict %d after a comparison", v)
	}
	return nil
}

// hasFaultBeyondItsEnd reports whether a stopped connector was about to skip records that the source does not have yet.
func (w *world) hasFaultBeyondItsEnd() bool {
	return ledgers.get(w.stored).Count(Missing, int64(w.source.end), mostRecords) > 0
}

// repairEndsEveryFault holds that the planned repair, with its waivers, leaves a proven copy.
func repairEndsEveryFault(w world) error {
	if !w.catchUp() {
		return nil
	}
	w.approveRepair(nil)
	if !w.catchUp() {
		return nil
	}
	if v := w.watch(false, nil).Verdict(w.logs()); v != Proven {
		return fmt.Errorf("after a repair and a comparison, the verdict is %d with %+v", v, ledgers.get(w.stored))
	}
	return provenIsTrue(w)
}

// A property is checked once for each view that it has of a world. Many worlds differ only in what it does not read.
type property struct {
	holds func(world) error
	view  func(world) world
}

var properties = []property{
	{provenIsTrue, saved},
	{uncheckedIsNotProven, saved},
	{positionPrecedesFaults, saved},
	{deletionHidesNoLoss, saved},
	{mergeHasOneResult, func(w world) world { return world{stored: w.stored, unsaved: w.unsaved} }},
	{wholeCopyHeals, caughtUp},
	{repairEndsEveryFault, caughtUp},
}

func saved(w world) world {
	w.crash()
	return w
}

// caughtUp leaves out what was demanded, because the next comparison demands everything.
func caughtUp(w world) world {
	w.crash()
	w.catchUp()
	w.demanded = 0
	return w
}

// A state is a world, with the last event of a shortest sequence that leads to it.
type state struct {
	world
	parent int32
	event  int8
}

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // the states stay, so frequent collections free little
	os.Exit(m.Run())
}

func TestEverySequenceOfEventsKeepsTheProperties(t *testing.T) {
	var states []state
	seen := map[world]bool{}
	checked := make([]map[world]bool, len(properties))
	for i := range checked {
		checked[i] = map[world]bool{}
	}
	visit := func(s state) {
		if seen[s.world] {
			return
		}
		seen[s.world] = true
		states = append(states, s)
		for i, p := range properties {
			view := p.view(s.world)
			if checked[i][view] {
				continue
			}
			checked[i][view] = true
			if err := p.holds(view); err != nil {
				t.Fatalf("%v\n%s", err, history(states, s))
			}
		}
	}
	for _, w := range beginnings() {
		visit(state{world: w, parent: -1})
	}
	next := 0
	for range *depth {
		for end := len(states); next < end; next++ {
			for i, e := range events {
				if w := states[next].world; e.happen(&w) {
					visit(state{w, int32(next), int8(i)})
				}
			}
		}
	}
	t.Logf("%d states and %d ledgers within %d events", len(states), len(ledgers.all), *depth)
}

func history(states []state, last state) string {
	var lines []string
	for s := last; ; s = states[s.parent] {
		name := "at first"
		if s.parent >= 0 {
			name = events[s.event].name
		}
		text, _ := ledgers.get(s.stored).MarshalJSON()
		lines = append(lines, fmt.Sprintf("%-28s %s\n%28s %s", name, &s.world, "", text))
		if s.parent < 0 {
			slices.Reverse(lines)
			return strings.Join(lines, "\n")
		}
	}
}
