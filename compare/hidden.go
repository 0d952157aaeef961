package compare

import (
	"context"
	"errors"

	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ErrOpenTransaction accompanies [ErrNotProven] if an open transaction on the source hides offsets for
// longer than [Options.Wait].
var ErrOpenTransaction = errors.New("open transaction")

// hiddenError matches [ErrOpenTransaction], and keeps its own message.
type hiddenError struct{ error }

func (hiddenError) Unwrap() error { return ErrOpenTransaction }

// awaitTransactions extends the source's logs up to their high watermarks at the start of the round, as
// far as the open transactions end in time. It does not wait again for one that outlasted an earlier wait.
func (r *round) awaitTransactions(ctx context.Context) {
	awaited, hidden := map[offsetmap.TopicPartition]proof.OffsetRun{}, map[offsetmap.TopicPartition]proof.OffsetRun{}
	for _, p := range r.report.Partitions {
		tp := p.source()
		if s := r.source.logs[tp]; s.end < s.written && s.from < s.written {
			if earlier, waited := r.hidden[tp]; !waited || earlier.From < s.end {
				awaited[tp] = proof.OffsetRun{From: s.end, To: s.written}
			}
		}
	}
	if len(awaited) > 0 {
		r.forgetRanges()
	}
	proof.AwaitStable(ctx, r.source.engine.Admin, awaited, r.transactionWait)
	for tp, s := range r.source.logs {
		s.end = max(s.end, awaited[tp].From)
		if s.end < s.written && s.from < s.written {
			hidden[tp] = proof.OffsetRun{From: s.end, To: s.written}
		}
		s.from = min(s.from, s.end)
		r.source.logs[tp] = s
	}
	r.hidden = hidden
}

// explainHidden adds the offsets that stayed hidden to a partition's result.
func (r *round) explainHidden(p *Partition) {
	hidden, some := r.hidden[p.source()]
	if !some {
		return
	}
	p.Limits = append(p.Limits, Limit{Kind: LimitHidden, Count: hidden.To - hidden.From})
	if p.Outcome == Proven || p.Outcome == Empty {
		p.Outcome, p.Reason = NotProven, proof.HiddenReason(hidden, r.transactionWait)
		p.skipped = hiddenError{errors.New(p.Reason)}
	}
}
