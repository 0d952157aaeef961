package proof

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
)

// noteMark saves the partition's progress.
func (p *partition) noteMark() {
	m, some := p.cmp.Mark()
	if !some || p.isRecreated() || p.skipsHandled || p.expiredAfterEnd && m.Source > p.end {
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
			m.Epochs = p.From.Epochs
			m.Timestamp = p.From.Timestamp // only the run that compared the record can vouch for it
		}
	}
	p.mark = &m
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
		if p.mark != nil && !r.lacksNeededEpoch(p, p.mark.Copied) {
			if !p.isUnreadable() {
				p.mark.Epochs = r.epochsOf(p)
			}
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
	r.checkMarks(ctx)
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

// resume continues the comparison of an earlier run.
func (p *partition) resume(m *Mark) {
	p.cmp.Resume(*m)
	if targetHasGaps := m.Target-p.targetEnd > m.Read; p.target.compacted && targetHasGaps && !p.LatestAgreed {
		p.noteTargetCleaned()
	}
	p.from = m.Source
	p.targetEnd = m.Target
	p.expired = m.Expired
	if p.LatestAgreed {
		p.latest.agreedAdditional = m.Repeated + m.Foreign
	}
	if expiredUntimed := m.Expired > 0 && p.timestamps == Stamped; p.source.compacted || expiredUntimed {
		p.noteSourceRemoved(m.Source - p.next - m.compared())
	}
}
