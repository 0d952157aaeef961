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
	if !some || p.isRecreated() {
		return
	}
	m.Expired, m.Untimed = p.expired, p.learned.hasUntimedRecords
	if !p.NoTopicID || p.timestamps == Stamped {
		m.Timestamp = 0
	}
	if p.From != nil {
		m.Trusted = p.From.Trusted
		if m.Source == p.From.Source {
			m.Timestamp = p.From.Timestamp // only the run that compared the record can vouch for it
		}
	}
	p.mark, p.markToCheck, p.markedStart = &m, cmp.Or(p.markToCheck, &m), p.startOfCopy()
}

func (p *partition) isRecreated() bool { return errors.Is(p.source.fatal, errRecreated) }

// Trust notes that the Mark was read from a file. Reports then say how many records they take on trust.
func (m *Mark) Trust() { m.Trusted = m.Copied + m.Missing + m.Altered + m.Unprovable }

// reportMarks reports the progress of the partitions to the caller.
func (r *runner) reportMarks() { r.Marks(r.noteMarks()) }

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
	rereadConcurrency = 8
	rereadBytes       = 64 << 10
)

// reread reads the records that a resumed partition needs and that its reader will not
// fetch: those before C, and the skipped records before the window.
func (r *runner) reread(ctx context.Context) error {
	if err := r.checkMarks(ctx); err != nil {
		return err
	}
	errs := make([]error, len(r.parts))
	parallel.Each(len(r.parts), rereadConcurrency, func(i int) {
		p := r.parts[i]
		if p.From == nil || p.source.fatal != nil || p.target.fatal != nil {
			return
		}
		if err := r.readKnown(ctx, p); err != nil {
			errs[i] = fmt.Errorf("source %s: reread the records of the earlier run: %w", p.Source, err)
		}
	})
	return errors.Join(errs...)
}

func (r *runner) readKnown(ctx context.Context, p *partition) error {
	read := func(from, below int64, to func(Print)) error {
		from = max(from, p.lookback) // lower offsets were removed, or are not needed
		if from >= below {
			return nil
		}
		err := r.scan(ctx, p, sourceSide, from, below, rereadBytes, func(record Print) (over bool) {
			to(record)
			return false
		})
		if errors.Is(err, kerr.OffsetOutOfRange) {
			return nil // the records were removed in the meantime
		}
		return err
	}
	if p.From.Window > p.next {
		if err := read(p.lookback, p.next, p.cmp.Before); err != nil {
			return err
		}
	}
	for _, g := range p.From.Gaps {
		if err := read(g.From, min(g.To+1, p.From.Window), p.cmp.Known); err != nil {
			return err
		}
	}
	return nil
}

// Brokers before Kafka 2.8 have no topic ids, so the offsets of a Mark look valid in a topic that was
// deleted and created again. The records tell the difference: the source record before the Mark
// must have the timestamp that the Mark holds, and its copy must be where the Mark's counts put it.

var errRecreated = errors.New("the records that were compared earlier have changed, so the topic or its copy was recreated or truncated: compare again without the saved progress")

// markCheck is what the logs say about a Mark.
type markCheck uint8

const (
	markValid   markCheck = iota // on each side, the record is the same or has expired
	markUnknown                  // the records that could tell are gone
	markStale
)

// checkMarks checks the marks from which the partitions without topic ids continued, and keeps the
// current ones for the next call. A partition with a stale mark is read no further.
func (r *runner) checkMarks(ctx context.Context) error {
	errs := make([]error, len(r.parts))
	parallel.Each(len(r.parts), rereadConcurrency, func(i int) {
		p := r.parts[i]
		p.mu.Lock()
		skip := !p.NoTopicID || p.decided || p.source.fatal != nil || p.target.fatal != nil
		earlier, current := p.markToCheck, cmp.Or(p.mark, p.markToCheck) // a resumed run has no mark of its own yet
		p.mu.Unlock()
		if skip {
			return
		}
		found := markValid
		if earlier != nil {
			if found, errs[i] = r.checkMark(ctx, p, earlier); errs[i] != nil {
				errs[i] = fmt.Errorf("%s: check the records that were compared earlier: %w", p.Source, errs[i])
				found, current = markUnknown, earlier
			}
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.markToCheck, p.unchecked = current, found == markUnknown
		if found == markStale {
			p.mark, p.source.fatal = earlier, errRecreated
		}
	})
	return errors.Join(errs...)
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

func (r *runner) checkMark(ctx context.Context, p *partition, m *Mark) (found markCheck, err error) {
	sourceStart, known := r.ranges[sourceSide][p.Source].Start.Value()
	targetStart, knownTarget := r.ranges[targetSide][p.Target].Start.Value()
	if !known || !knownTarget {
		return markUnknown, errors.New("the log start offsets could not be read")
	}
	defer func() {
		if errors.Is(err, kerr.OffsetOutOfRange) { // retention has overtaken the check
			found, err = markUnknown, nil
		}
	}()
	var original *Print
	expired, timed := sourceStart >= m.Source, m.Timestamp != 0 && p.timestamps == Kept
	if !expired {
		err = r.scan(ctx, p, sourceSide, m.Source-1, m.Source, rereadBytes, func(record Print) bool {
			original = &record
			return true
		})
	}
	isCopy := func(t Print) bool { return t.parts.time == m.Timestamp }
	switch {
	case err != nil:
		return markUnknown, err
	case original == nil && !expired && p.source.compacted:
		return markUnknown, nil
	case original == nil && !expired, original != nil && timed && original.parts.time != m.Timestamp:
		return markStale, nil
	case original != nil:
		isCopy = func(t Print) bool {
			if r.StampsUntimed && original.parts.time < 0 {
				t.parts.time = original.parts.time
			}
			return t.parts == original.parts
		}
	case !timed && targetStart < m.Target:
		return markUnknown, nil
	}
	copied, gone, err := r.findCopy(ctx, p, m, targetStart, isCopy)
	switch {
	case copied, gone && (expired || timed):
		return markValid, err
	case gone, p.source.compacted, p.target.compacted:
		return markUnknown, err
	}
	return markStale, err
}

// findCopy reads the target backwards from a Mark, as far as the copy of the Mark's last source record
// can be: only records that are not copies in order can follow it. Gone says that it may have expired.
func (r *runner) findCopy(ctx context.Context, p *partition, m *Mark, logStart int64, isCopy func(Print) bool) (found, gone bool, err error) {
	first, _ := m.First.Target.Value()
	low, mayFollow := max(first, logStart), m.Read-m.Copied+m.OutOfOrder
	for to, step := m.Target, int64(16); to > low && mayFollow >= 0 && !found && err == nil; to, step = to-step, 2*step {
		var follow int64
		err = r.scan(ctx, p, targetSide, max(low, to-step), to, rereadBytes, func(t Print) bool {
			if follow++; isCopy(t) {
				found, follow = true, 0
			}
			return false
		})
		mayFollow -= follow
	}
	return found && mayFollow >= 0, !found && mayFollow >= 0 && logStart > first, err
}
