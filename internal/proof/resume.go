package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/parallel"
)

// noteMark saves the partition's progress.
func (p *partition) noteMark() {
	m, some := p.cmp.Mark()
	if !some || p.isRecreated() {
		return
	}
	m.Expired, m.Untimed = p.expired, p.hindsight.untimed
	if !p.NoTopicID || p.timestamps == Stamped {
		m.Timestamp = 0
	}
	if p.From != nil {
		m.Trusted = p.From.Trusted
		if m.Source == p.From.Source {
			m.Timestamp = p.From.Timestamp // only the run that compared the record can vouch for it
		}
	}
	p.mark, p.anchor, p.markedStart = &m, cmp.Or(p.anchor, &m), p.startOfCopy()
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
