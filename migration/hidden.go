package migration

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// hiddenOffsets says that a watch waits for the source offsets below end, which an open transaction hides.
type hiddenOffsets struct {
	end   int64
	since time.Time
	wait  time.Duration
	over  bool // the wait has passed
}

// awaitTransactions moves the ends of the partitions up to their high watermarks, as far as the open
// transactions end in time. It returns how long it has waited, which is at most wait.
func (w *watcher) awaitTransactions(ctx context.Context, partitions []proof.Partition, wait time.Duration) time.Duration {
	if w.isRound {
		return 0
	}
	everywhere := !w.o.VisibleOnly && w.o.Until.reachesEnd()
	awaited := map[offsetmap.TopicPartition]proof.OffsetRun{}
	var names english.ListBuilder
	for _, p := range partitions {
		if p.Hidden.From < p.Hidden.To && (everywhere || p.End.Compare(p.Next) <= 0) {
			awaited[p.Source] = p.Hidden
			names.Add("%s", p.Source)
		}
	}
	if len(awaited) == 0 {
		return 0
	}
	began, wait := time.Now(), min(wait, cmp.Or(max(w.o.Quiet, 0), wait))
	w.m.log.InfoContext(ctx, LogWait, "for", "the end of an open transaction in "+names.String(), "duration", wait, "limit", true)
	proof.AwaitStable(ctx, w.m.source.Admin, awaited, wait)
	for i, p := range partitions {
		if run, some := awaited[p.Source]; some {
			partitions[i].Hidden = run
			partitions[i].End, _ = offsetmap.Next(run.From) // an offset that the broker has reported
			if everywhere {
				w.hidden[p.Source] = hiddenOffsets{end: run.To, wait: wait, over: true}
			}
		}
	}
	return min(time.Since(began), wait)
}

// judgeHidden withdraws the proof of each partition whose offsets have stayed hidden for too long. Follow
// does not pause for a transaction, so it gives one as much time, over its rounds, as Watch does by default.
func (w *watcher) judgeHidden(r *proof.Report) {
	found := false
	w.stillHidden = map[offsetmap.TopicPartition]statetopic.Hidden{}
	for i, p := range r.Partitions {
		at := slices.IndexFunc(p.Limits, func(l Limit) bool { return l.Kind == LimitHidden })
		if at < 0 {
			continue
		}
		end, _ := p.End.Value()
		hidden, h := proof.OffsetRun{From: end, To: end + p.Limits[at].Count}, w.hidden[p.Source]
		if end >= h.end {
			h = hiddenOffsets{end: hidden.To, since: w.m.now(), wait: defaultWatchTimeout / 2}
			w.hidden[p.Source] = h
		}
		isOverdue := h.over || w.m.now().Sub(h.since) >= h.wait
		if isOverdue || w.o.VisibleOnly { // otherwise the transaction has begun after the proof
			w.stillHidden[p.Source] = statetopic.Hidden{End: h.end, Since: w.began, Overdue: isOverdue}
		}
		if p.Outcome == proof.PartitionProven && isOverdue {
			found = true
			r.Partitions[i].Outcome, r.Partitions[i].Reason = proof.PartitionWaiting, proof.HiddenReason(hidden, h.wait)
		}
	}
	if found {
		*r = proof.Conclude(r.Partitions)
	}
}
