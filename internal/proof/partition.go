package proof

import (
	"errors"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// partition is one partition under comparison. Two readers feed it and one
// loop decides it, so mu guards every field after mu.
type partition struct {
	Partition
	next, end, targetEnd int64
	from                 int64 // source records from C up to here are compared
	timestamps           Timestamps
	id                   int        // of the cursors
	previous             *partition // the attempt that this one has replaced
	learned              restartFacts
	// targetEndAtStart is the target's readable end offset at the start of the run.
	targetEndAtStart int64

	// limit is how many target records may wait for the source to be read; hold
	// and release stop and restart reading a side. They are called with mu held,
	// so that the calls cannot be reordered.
	limit         int
	hold, release func(sideID)
	cursors       []*kafkaread.Cursor // by side
	weight        int64               // see admission

	mu          sync.Mutex
	restartWith *restartFacts // set when the partition must be restarted
	alignment   alignState
	passed      int   // target records that alignByFirstFetches has passed
	firstRead   int64 // the lowest target offset that is compared
	cmp         *Comparer
	source      logSide
	target      logSide
	ended       bool // all source records up to End were fed
	expired     int64
	holes       int64 // target offsets that were gone before they were read
	barrier     *barrier
	stall       stallState
	rechecks    rechecks
	latest      latestState
	backlog     backlog
	admitted    bool // the partition takes room in the admission
	// lookback is the first offset that is read before C.
	lookback    int64
	mark        *Mark
	markedStart Alignment // belongs to mark
	// divergence is set if the mark is stale, and unchecked says that its check was inconclusive.
	divergence Divergence
	unchecked  bool
	// The most recently measured log bounds.
	sourceRange, targetRange bounds

	moving              bool  // the end offset advances during the run
	stopsAtLastRequired bool  // nothing is read after the last required record
	due                 int64 // source records still to be added before the end, if their number is limited
	reached             bool  // the target had every record up to the end offset, which may still advance

	handled      int64 // see [Options.Handled]
	skipsHandled bool  // the wait is over, and the records below handled are skipped as they are read
	// expiredAfterEnd says that source offsets after the end were removed. They are not counted, so no mark may pass them.
	expiredAfterEnd bool

	complete bool // nothing more needs to be read
	decided  bool
	report   PartitionReport
	// lastShift is the result of shift when the partition was decided.
	lastShift int64
}

// logSide is how far one side of a partition was read.
type logSide struct {
	position   int64 // every readable record below was fed
	last       bool  // the latest fetch found nothing readable after the position
	failing    bool  // the latest fetch failed
	outOfRange bool  // the broker does not have the position
	held       bool  // reading is paused until the other side advances
	compacted  bool
	err        error // the last transient error
	fatal      error // an error after which reading cannot continue
}

func newPartition(spec Partition, o *Options, source, target Topic) *partition {
	if spec.From != nil && spec.From.Older > 0 {
		spec.From = nil // only a comparison from C can count those records
	}
	c := NewComparer(o.share())
	p := &partition{
		Partition:           spec,
		next:                offsetOf(spec.Next),
		from:                offsetOf(spec.Next),
		end:                 offsetOf(spec.End),
		targetEnd:           offsetOf(spec.TargetEnd),
		timestamps:          target.Timestamps,
		limit:               maxWaiting,
		cmp:                 c,
		source:              logSide{compacted: source.Compacted},
		target:              logSide{compacted: target.Compacted},
		sourceRange:         unmeasured,
		targetRange:         unmeasured,
		latest:              newLatestState(spec, o, source, target),
		handled:             o.Handled[spec.Source],
		moving:              o.moving(),
		stopsAtLastRequired: o.Until.Kind == TotalRecords,
	}
	p.Start.Source = p.next
	p.Start.Target = p.targetEnd
	if o.Until.Kind == FirstRecords {
		p.limitTo(o.Until.Records)
	}
	c.endMoves = p.moving
	c.otherWriters = spec.OtherWriters
	c.sourceIsCompacted = source.Compacted
	c.faultsAreFinal = p.stopsAtLastRequired && !source.Compacted
	c.hasUnreadEarlier = p.next > 0 && o.Lookback == 0
	if spec.OtherWriters && target.Timestamps == Stamped {
		c.unsureFrom = 0 // without timestamps, even an equal record may be another producer's
	}
	if spec.Align {
		p.alignment = alignByFetches
		c.paused = true
	}
	if spec.From != nil {
		p.resume(spec.From)
	}
	return p
}

// sideID identifies the source or the target side of a partition.
type sideID uint8

const (
	sourceSide sideID = iota
	targetSide
)

func (w sideID) String() string { return [...]string{"source", "target"}[w] }

func (p *partition) side(w sideID) *logSide {
	if w == sourceSide {
		return &p.source
	}
	return &p.target
}

func (p *partition) name(w sideID) offsetmap.TopicPartition {
	if w == sourceSide {
		return p.Source
	}
	return p.Target
}

// begin sets the first offset to read on each side, given the current log bounds. An
// unknown bound is discovered later, when a position turns out to be out of range.
func (p *partition) begin(source, target bounds, lookback int64) {
	if source.endsBelow(max(p.next, p.end)) {
		p.source.fatal = fmt.Errorf("the log ends at %d, below the planned offset (%d) or the proof's end offset (%d): "+truncated,
			source.end, p.next, p.end)
	}
	p.lookback = max(p.next-lookback, source.start, 0)
	p.source.position = p.lookback
	if m := p.From; p.cmp.lacksWindow {
		p.source.position = max(m.Source, source.start)
	} else if m != nil && m.Window > p.next {
		p.source.position = max(m.Window, source.start)
	}
	p.noteRemoved(sourceSide, p.next, source.start)
	p.endBefore(p.source.position)

	if target.endsBelow(p.targetEnd) {
		p.target.fatal = fmt.Errorf("the log ends at %d, below the recorded end offset %d: "+truncated, target.end, p.targetEnd)
	}
	p.target.position = max(p.targetEnd, target.start)
	if p.firstRead = p.Start.Target; p.From == nil {
		p.firstRead = p.target.position
	}
	p.noteRemoved(targetSide, p.targetEnd, target.start)
}

const truncated = "the log was truncated, or the topic was recreated"

// noteRemoved notes that the offsets from..to-1, if any, were removed before they were read.
// Offsets that an earlier run compared count as read. If the end offset can advance,
// removed offsets beyond it are counted immediately.
func (p *partition) noteRemoved(w sideID, from, to int64) {
	switch {
	case to <= from:
	case w == targetSide:
		p.holes += to - from
		p.cmp.Hole(to - from)
		// Without timestamps, only an aligner can tell which records the hole had.
		if holeIsUnknown := p.timestamps == Stamped && !p.cmp.skippingToMatch(); p.target.compacted || holeIsUnknown {
			p.noteTargetCleaned()
		}
	default:
		if !p.moving && to > p.end {
			to, p.expiredAfterEnd = p.end, true
		}
		n := max(0, to-max(from, p.from))
		p.expired += n
		if p.timestamps == Stamped { // with timestamps, the copy of an expired record equals no later one
			p.noteSourceRemoved(n)
		}
	}
}

func (p *partition) noteSourceRemoved(n int64) {
	if n > 0 {
		p.noteCleaned()
		p.cmp.Removed(n)
	}
}

func (p *partition) noteTargetCleaned() {
	p.noteCleaned()
	p.latest.targetCleaned = true
	p.cmp.Cleaned()
}

// compactedAway notes that a compacted log has no records at the offsets from..to-1.
func (p *partition) compactedAway(w sideID, from, to int64) {
	switch {
	case !p.side(w).compacted, to <= from:
	case w == targetSide:
		p.noteTargetCleaned()
	case p.next < to && to <= p.from:
		p.latest.cleanedBeforeMark = true
		p.cmp.Removed(0) // a replay may have copied those records again
	default:
		p.noteSourceRemoved(to - max(from, p.from))
	}
}

// fetched is the result of one fetch for one partition.
type fetched struct {
	prints   []Print // readable records, no control records
	next     int64   // every offset below was read
	last     bool    // nothing was readable after next
	markers  int64   // control records
	logStart int64
}

// take feeds what was fetched.
func (p *partition) take(w sideID, f fetched) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.side(w)
	if p.decided || s.fatal != nil || p.limitReached() {
		return
	}
	if s.failing || f.next > s.position {
		s.err = nil
	}
	s.last = f.last
	s.failing = false
	first := f.next
	if len(f.prints) > 0 {
		first = f.prints[0].offset
	}
	if first < s.position && len(f.prints) > 0 {
		s.fatal = fmt.Errorf("offset %d was fetched again after the log was read up to %d: "+truncated, first, s.position)
		return
	}
	p.noteRemoved(w, s.position, min(first, f.logStart))
	at := max(s.position, min(first, f.logStart))
	holes := f.next-at > int64(len(f.prints))+f.markers
	if waitsForSource := p.cmp.queue.len() > 0 || p.cmp.Ahead() == 0; w == targetSide && waitsForSource {
		p.cmp.queue.reserve(max(len(f.prints), int(min(p.targetRange.end-at, int64(p.limit)))))
	}
	for _, r := range f.prints {
		if holes {
			p.compactedAway(w, at, r.offset)
			at = r.offset + 1
		}
		switch {
		case w == targetSide:
			p.cmp.Target(r)
		case r.offset < p.next:
			p.cmp.Before(r)
		case r.offset < p.from:
			p.cmp.Known(r)
		default:
			p.endBefore(r.offset)
			p.cmp.Source(r)
			p.countRequired(r.offset)
		}
		if p.limitReached() {
			p.advance(w, r.offset+1)
			return
		}
	}
	if holes {
		p.compactedAway(w, at, f.next)
		if w == sourceSide {
			p.cmp.removed = max(0, p.cmp.removed-f.markers) // they were never records
		}
	}
	p.advance(w, f.next)
	p.alignByFirstFetches()
	p.throttle()
}

// sourceSlack is how many records the source may be read beyond the window, so that it is not
// paused and resumed for every piece.
const sourceSlack = 1 << 13

// throttle keeps the target from being read further than the source explains,
// and the source further than the target needs.
func (p *partition) throttle() {
	c := p.cmp
	waitsForJob := c.paused && p.alignment != alignByFetches
	waitsForRecheck := c.olderIsFull() && c.needsRecheck()
	waits := c.Blocked() || waitsForJob || waitsForRecheck
	p.holdIf(targetSide, c.queue.records > p.limit || waits, c.queue.records <= p.limit/2 && !waits)
	beyond := c.Ahead() - c.window.ahead
	slack := min(c.window.ahead, sourceSlack)
	p.holdIf(sourceSide, beyond >= slack, 2*beyond < slack)
}

func (p *partition) holdIf(w sideID, hold, release bool) {
	switch s := p.side(w); {
	case hold && !s.held:
		s.held = true
		p.hold(w)
	case release && s.held:
		s.held = false
		p.release(w)
	}
}

// advance notes that every record below an offset was fed.
func (p *partition) advance(w sideID, to int64) {
	s := p.side(w)
	s.position = max(s.position, to)
	if w == sourceSide {
		p.endBefore(s.position)
	}
}

// endBefore ends the range of required records, once the source is read up to its end.
func (p *partition) endBefore(offset int64) {
	if !p.ended && offset >= p.end {
		p.ended = true
		p.cmp.End()
	}
}

// resolve uses fresh bounds to find where an out-of-range side can resume. That is the
// log start if retention or a deletion removed records before they were read.
func (p *partition) resolve(w sideID, log bounds) (from int64, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.side(w)
	if p.decided || s.fatal != nil || !s.outOfRange || min(log.start, log.end) < 0 {
		return 0, false
	}
	s.outOfRange = false
	s.last = false
	if log.end < s.position {
		s.fatal = fmt.Errorf("the log ends at %d but was read up to %d: "+truncated, log.end, s.position)
		return 0, false
	}
	if log.start > s.position {
		p.noteRemoved(w, s.position, log.start)
		p.advance(w, log.start)
	}
	return s.position, true
}

// failedToRead notes a stream's error. An out-of-range offset is checked against fresh bounds.
// Any other error that stops the stream ends the partition.
func (p *partition) failedToRead(w sideID, err error, stopped bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.side(w)
	switch {
	case errors.Is(err, kerr.OffsetOutOfRange):
		s.outOfRange = true
		return
	case stopped && s.fatal == nil:
		s.fatal = err
	default:
		s.err = err
	}
	s.failing = true
}

// isUnreadable reports whether reading one of the logs cannot continue.
func (p *partition) isUnreadable() bool { return p.source.fatal != nil || p.target.fatal != nil }

// hasReadEnoughSource reports whether the source was read to the end, or as far as the target needs.
func (p *partition) hasReadEnoughSource() bool { return p.ended || p.source.held }

// unreadOffsets is how many offsets up to the end were not read.
func (p *partition) unreadOffsets() int64 { return max(0, p.end-max(p.source.position, p.next)) }

// needsEndOffsets reports whether the partition needs fresh end offsets to continue.
func (p *partition) needsEndOffsets() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	needsBarrier := p.barrier == nil && p.hasReadEnoughSource()
	needed := needsBarrier || p.source.outOfRange || p.target.outOfRange
	return needed && !p.decided
}
