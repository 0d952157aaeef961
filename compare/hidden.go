package compare

import (
	"context"
	"errors"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ErrOpenTransaction accompanies [ErrNotProven] if an open transaction on the source hides offsets for
// longer than [Options.Wait].
var ErrOpenTransaction = hint.Sentinel(hint.NotProven, "open transaction",
	"[[compare again||run the same command]] when the transaction has ended, or with a longer [[Options.Wait||--wait]]; "+
		"kafka-transactions.sh find-hanging finds one that never ends")

// hiddenError matches [ErrOpenTransaction], and keeps its own message.
type hiddenError struct{ error }

func (hiddenError) Unwrap() error { return ErrOpenTransaction }

// awaitTransactions extends the source's logs up to their high watermarks at the start of the round, as
// far as the open transactions end in time. It does not wait again for one that outlasted an earlier wait.
func (r *round) awaitTransactions(ctx context.Context) {
	awaited := map[offsetmap.TopicPartition]proof.OffsetRun{}
	for _, p := range r.report.Partitions {
		tp := p.source()
		s := r.source.logs[tp]
		earlier, waited := r.hidden[tp]
		if outlasted := waited && earlier.From >= s.end; s.hidesRecords() && !outlasted {
			awaited[tp] = proof.OffsetRun{From: s.end, To: s.written}
			r.outdated = true
		}
	}
	proof.AwaitStable(ctx, r.source.engine.Admin, awaited, r.transactionWait)
	r.hidden = map[offsetmap.TopicPartition]proof.OffsetRun{}
	for tp, s := range r.source.logs {
		s.end = max(s.end, awaited[tp].From)
		if s.hidesRecords() {
			r.hidden[tp] = proof.OffsetRun{From: s.end, To: s.written}
		}
		s.from = min(s.from, s.end)
		r.source.logs[tp] = s
	}
}

// hidesRecords reports whether an open transaction hides offsets that are to be compared.
func (s span) hidesRecords() bool { return max(s.from, s.end) < s.written }

// explainHidden adds the offsets that stayed hidden to a partition's result.
func (r *round) explainHidden(p *Partition) {
	hidden, some := r.hidden[p.source()]
	if !some {
		return
	}
	p.Limits = append(p.Limits, Limit{Kind: LimitHidden, Count: hidden.To - hidden.From})
	if p.isComplete() {
		p.Outcome = NotProven
		p.Reason = proof.HiddenReason(hidden, r.transactionWait)
		p.skipped = hiddenError{errors.New(p.Reason)}
	}
}
