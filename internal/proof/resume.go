package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/parallel"
)

// noteMark saves the partition's progress.
func (p *partition) noteMark() {
	m, some := p.cmp.Mark()
	if !some || p.isRecreated() || p.skipsHandled {
		return
	}
	m.Expired = p.expired
	m.Untimed = p.learned.hasUntimedRecords
	if !p.checksMarks() || p.timestamps == Stamped {
		m.Timestamp = 0
	}
	if p.From != nil {
		m.Trusted = p.From.Trusted
		if m.Source == p.From.Source {
			m.Timestamp = p.From.Timestamp // only the run that compared the record can vouch for it
		}
	}
	p.mark = &m
	p.markToCheck = cmp.Or(p.markToCheck, &m)
	p.markedStart = p.startOfCopy()
}

func (p *partition) checksMarks() bool { return p.ChecksMark || p.NoTopicID }

func (p *partition) isRecreated() bool { return errors.Is(p.source.fatal, errRecreated) }

// reportMarks reports the progress of the partitions, if the caller wants it.
func (r *runner) reportMarks() {
	if r.Marks != nil {
		r.Marks(r.noteMarks())
	}
}

// noteMarks saves and returns the progress of the partitions.
func (r *runner) noteMarks() (marks []PartitionMark) {
	for _, p := range r.parts {
		p.mu.Lock()
		if !p.decided {
			p.noteMark()
		}
		if p.mark != nil {
			marks = append(marks, PartitionMark{p.Source, *p.mark, p.markedStart})
		}
		p.mu.Unlock()
	}
	return marks
}

// rereadConcurrency bounds the partitions whose old records are read at once, and
// rereadBytes is the size of one fetch.
const (
	rereadConcurrency = 64
	rereadBytes       = 64 << 10
)

// reread reads the records that the resumed partitions need.
func (r *runner) reread(ctx context.Context) error {
	if err := r.checkMarks(ctx); err != nil {
		return err
	}
	return r.eachPartition(func(p *partition) error {
		if p.isUnreadable() {
			return nil
		}
		if err := r.readKnown(ctx, p); err != nil {
			return fmt.Errorf("source %s: reread the records of the earlier run: %w", p.Source, err)
		}
		return nil
	})
}

// eachPartition calls read for several partitions at a time, and returns all errors.
func (r *runner) eachPartition(read func(*partition) error) error {
	errs := make([]error, len(r.parts))
	parallel.Each(len(errs), rereadConcurrency, func(i int) { errs[i] = read(r.parts[i]) })
	return errors.Join(errs...)
}

// readKnown reads the records that a resumed partition needs and that its stream will not
// fetch: those before C, and the skipped records before the window.
func (r *runner) readKnown(ctx context.Context, p *partition) error {
	if p.From == nil {
		return nil
	}
	l := r.logsOf(p)
	read := func(from, below int64, add func(Print)) {
		// Offsets below the lookback were removed, or are not needed.
		l.scan(ctx, sourceSide, max(from, p.lookback), below, rereadBytes, func(record Print) bool {
			add(record)
			return false
		})
		if errors.Is(l.err, kerr.OffsetOutOfRange) {
			l.err = nil // the records were removed in the meantime
		}
	}
	if p.From.Window > p.next {
		read(p.lookback, p.next, p.cmp.Before)
	}
	for _, g := range p.From.Gaps {
		read(g.From, min(g.To+1, p.From.Window), p.cmp.Known)
	}
	return l.err
}

// The offsets of a Mark look valid in a log that was truncated and has grown again. Before Kafka 2.8, which has
// added topic ids, they also do in a recreated topic. The records tell the difference: the source record before the Mark
// must have the timestamp that the Mark holds, and its copy must be where the Mark's counts put it.

var errRecreated = errors.New("the records that were compared earlier have changed, so the topic or its copy was recreated or truncated: compare again without the saved progress")

// markCheck is what the logs say about a Mark.
type markCheck uint8

const (
	markValid   markCheck = iota // on each side, the record is the same or has expired
	markUnknown                  // the records that could tell are gone
	markStale
)

// checkMarks checks the marks from which the partitions continued, and keeps the
// current ones for the next call. A partition with a stale mark is read no further.
func (r *runner) checkMarks(ctx context.Context) error {
	return r.eachPartition(func(p *partition) error {
		p.mu.Lock()
		skip := !p.checksMarks() || p.decided || p.isUnreadable()
		earlier := p.markToCheck
		current := cmp.Or(p.mark, earlier) // a resumed run has no mark of its own yet
		p.mu.Unlock()
		if skip {
			return nil
		}
		found, l := markValid, r.logsOf(p)
		if earlier != nil {
			found = l.checkMark(ctx, earlier)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.unchecked = p.NoTopicID && (found == markUnknown || l.err != nil)
		switch {
		case errors.Is(l.err, kerr.OffsetOutOfRange): // retention has removed the records during the check
		case l.err != nil && !p.NoTopicID && r.Round == nil: // the other partitions can still be compared
			p.source.fatal = fmt.Errorf("check the records that were compared earlier: %w", l.err)
		case l.err != nil:
			p.markToCheck = earlier
			return fmt.Errorf("%s: check the records that were compared earlier: %w", p.Source, l.err)
		case found == markStale:
			p.mark = earlier
			p.source.fatal = errRecreated
		}
		p.markToCheck = current
		return nil
	})
}

// checkMarksOfRound is checkMarks at the end of a round. After an error, the next round checks the same marks.
func (r *runner) checkMarksOfRound(ctx context.Context) {
	if !slices.ContainsFunc(r.parts, func(p *partition) bool { return p.NoTopicID }) {
		return
	}
	r.noteMarks()
	r.measureAll(ctx)
	_ = r.checkMarks(ctx) // the partition's limits say that it is unchecked
}

// checkMark compares a Mark with the logs. The result is valid only if l has no error.
func (l *brokerLogs) checkMark(ctx context.Context, m *Mark) markCheck {
	p := l.p
	sourceStart := l.source.bounds(p.Source).start
	targetStart := l.target.bounds(p.Target).start
	if min(sourceStart, targetStart) < 0 {
		l.err = errors.New("the log start offsets could not be read")
	}
	expired := sourceStart >= m.Source
	timed := m.Timestamp != 0 && p.timestamps == Kept
	var original *Print
	if !expired {
		l.scan(ctx, sourceSide, m.Source-1, m.Source, rereadBytes, func(record Print) bool {
			original = &record
			return true
		})
	}
	vanished := original == nil && !expired
	isCopy := func(t Print) bool { return t.parts.time == m.Timestamp }
	switch {
	case vanished && p.source.compacted:
		return markUnknown
	case vanished, original != nil && timed && !isCopy(*original):
		return markStale
	case original != nil:
		isCopy = func(t Print) bool {
			if l.StampsUntimed && original.parts.time < 0 {
				t.parts.time = original.parts.time
			}
			return t.parts == original.parts
		}
	case !timed && targetStart < m.Target:
		return markUnknown
	}
	found, gone := l.findCopy(ctx, m, targetStart, isCopy)
	switch {
	case found, gone && expired, gone && timed:
		return markValid
	case gone, p.source.compacted, p.target.compacted:
		return markUnknown
	}
	return markStale
}

// findCopy reads the target backwards from a Mark, as far as the copy of the Mark's last source record
// can be: only records that are not copies in order can follow it. Gone says that it may have expired.
func (l *brokerLogs) findCopy(ctx context.Context, m *Mark, logStart int64, isCopy func(Print) bool) (found, gone bool) {
	first := offsetOf(m.First.Target)
	low := max(first, logStart)
	mayFollow := m.Read - m.Copied + m.OutOfOrder
	for to, step := m.Target, int64(16); to > low && mayFollow >= 0 && !found; to, step = to-step, 2*step {
		var follow int64
		l.scan(ctx, targetSide, max(low, to-step), to, rereadBytes, func(t Print) bool {
			if follow++; isCopy(t) {
				found = true
				follow = 0
			}
			return false
		})
		mayFollow -= follow
	}
	if mayFollow < 0 {
		return false, false
	}
	return found, !found && logStart > first
}

// resume continues the comparison of an earlier run.
func (p *partition) resume(m *Mark) {
	p.cmp.Resume(*m)
	if targetHasGaps := m.Target-p.targetEnd > m.Read; p.target.compacted && targetHasGaps {
		p.noteTargetCleaned()
	}
	p.from = m.Source
	p.targetEnd = m.Target
	p.expired = m.Expired
	// Compaction may also have removed records since the earlier run.
	if expiredUntimed := m.Expired > 0 && p.timestamps == Stamped; p.source.compacted || expiredUntimed {
		p.cmp.Removed(0)
		p.noteSourceRemoved(m.Source - p.next - m.compared())
	}
}
