package migration

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file measures the pause of a cutover. It ends when every busy partition has its first copy.
// A partition is busy if the source had records for it when the connector was resumed.

// idlePatience is how long to wait for any record if no partition is busy.
const idlePatience = 2 * time.Second

// firstCopies follows the target's end offsets from the resume on. It reads no record, so that it
// takes little from the brokers while MirrorMaker 2 starts.
type firstCopies struct {
	m       *Migration
	plan    *offsetmap.Plan
	polling sync.WaitGroup
	cancel  context.CancelFunc // nil until the polling has begun
	changed chan struct{}

	// waiting has the end offsets of the target partitions without a copy. Only the polling uses it.
	waiting map[offsetmap.TopicPartition]int64

	mu          sync.Mutex
	busy        map[offsetmap.TopicPartition]awaitedCopy // the busy target partitions without a copy
	first, last time.Time                                // of any partition, and of the slowest busy one
}

// An awaitedCopy holds the source offsets that were waiting at the resume.
type awaitedCopy struct {
	source   offsetmap.TopicPartition
	from, to int64
}

// begin starts the polling. The measurement is the last one before the resume.
func (f *firstCopies) begin(ctx context.Context, measured measuredByPartition) {
	if slices.ContainsFunc(f.plan.Body.Rows, func(r offsetmap.Row) bool { return engine.MayMove(f.plan, r.String()) }) {
		return // a first record may be another producer's
	}
	f.waiting = map[offsetmap.TopicPartition]int64{}
	f.busy = map[offsetmap.TopicPartition]awaitedCopy{}
	f.changed = make(chan struct{}, 1)
	for _, r := range f.plan.Body.Rows {
		now, target := measured[r.TopicPartition], partitionOf(r.TargetTopic, r.Partition)
		f.waiting[target], _ = now.TargetEnd.Value()
		from, _ := r.Next.Value()
		if to, _ := readableEnd(f.plan, now.Range).Value(); to > from {
			f.busy[target] = awaitedCopy{r.TopicPartition, from, to}
		}
	}
	ctx, f.cancel = context.WithCancel(ctx)
	f.polling.Go(func() {
		for fresh := false; ctx.Err() == nil; {
			began := time.Now()
			fresh = f.poll(ctx, fresh)
			// The brokers spend about a tenth of the time on these requests.
			_ = ctxtime.Sleep(ctx, min(max(9*time.Since(began), 10*time.Millisecond), 500*time.Millisecond))
		}
	})
}

// beginUnlessCopied starts the polling for a start that an earlier cutover has sent, if the target still has no copy.
func (f *firstCopies) beginUnlessCopied(ctx context.Context, past *history.View) {
	seen := (&observer{m: f.m, plan: f.plan, goal: engine.Rollback}).observeAfter(ctx, past) // this goal does not ask Flink
	if written, err := engine.WrittenSince(f.plan, seen); err == nil && written == "" {
		f.begin(ctx, valueOf(seen.Measured))
	}
}

// recordedPause returns what the journal knows of the pause of a plan that was resumed, or nil.
func recordedPause(past *history.View, h *history.Plan, savepoint string) *journal.Pause {
	if h.Pause != nil || past.StopOf(savepoint) == nil {
		return h.Pause
	}
	from, _ := past.StoppedAt()
	return &journal.Pause{From: from, To: h.FirstResume.At, AtLeast: true}
}

// poll reads the end offsets once. It reports whether a partition was missing, which the client's
// cached metadata would hide for a while after MirrorMaker 2 has added it.
func (f *firstCopies) poll(ctx context.Context, freshMetadata bool) (missing bool) {
	names := map[string]bool{}
	for tp := range f.waiting {
		names[tp.Topic] = true
	}
	if len(names) == 0 {
		return false
	}
	admin, topics := f.m.target.Admin, collect.SortedKeys(names)
	if freshMetadata {
		_, _ = kafkaread.Topics(ctx, admin, topics...) // after a failure, the partitions keep waiting
	}
	ends, _ := admin.ListEndOffsets(ctx, topics...)
	now := f.m.now()
	f.mu.Lock()
	defer f.mu.Unlock()
	for tp, before := range f.waiting {
		end, listed := ends.Lookup(tp.Topic, tp.Partition)
		missing = missing || !listed
		if !listed || end.Err != nil || end.Offset <= before {
			continue
		}
		delete(f.waiting, tp)
		f.first = cmp.Or(f.first, now)
		if _, busy := f.busy[tp]; busy {
			delete(f.busy, tp)
			f.last = now
		}
	}
	kafkaread.Signal(f.changed)
	return missing
}

func (f *firstCopies) stop() {
	if f.cancel != nil {
		f.cancel()
		f.polling.Wait()
	}
}

// stalled returns the busy partitions without a copy, by their target partition. It also reports
// whether any other partition has a copy.
func (f *firstCopies) stalled() (_ map[offsetmap.TopicPartition]awaitedCopy, othersCopy bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.busy), !f.first.IsZero()
}

// forgetEmpty makes the partitions idle whose waiting offsets hold only transaction markers and
// aborted records, or were emptied by compaction. A partition that cannot be read stays busy.
func (f *firstCopies) forgetEmpty(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, copiedReadTimeout)
	defer cancel()
	client, err := kgo.NewClient(f.m.source.Options...)
	if err != nil {
		return
	}
	defer client.Close()
	reading := kafkaread.Reading{Isolation: kafkaread.Level(f.plan.Body.Isolation), Compacted: true, Bytes: 16 << 10}
	fetcher := kafkaread.NewFetcher(client)
	stalled, _ := f.stalled()
	targets := collect.KeysInOrder(stalled)
	_ = parallel.Try(ctx, len(targets), 4, func(ctx context.Context, i int) error { // it fails only if ctx ends
		a, found := stalled[targets[i]], false
		_, err := fetcher.Read(ctx, a.source, a.from, a.to, reading, func(*kgo.Record) bool { found = true; return false })
		if err == nil && !found {
			f.mu.Lock()
			defer f.mu.Unlock()
			delete(f.busy, targets[i])
		}
		return nil
	})
}

// await returns when every busy partition has its first copy. The error wraps [ErrNoProgress] if a
// task fails, or if no further partition gets its first copy within the start timeout. It waits in
// real time, as the comparison does.
func (f *firstCopies) await(ctx context.Context) error {
	if f.cancel == nil {
		return nil
	}
	m, tick := f.m, time.NewTicker(time.Second)
	defer tick.Stop()
	began := time.Now()
	progressed, before, checked, warned := began, -1, false, false
	for {
		f.mu.Lock()
		busy, copies := len(f.busy), !f.first.IsZero()
		f.mu.Unlock()
		if waited := copies || time.Since(began) >= idlePatience; waited && busy == 0 {
			return nil
		}
		if busy != before {
			before, progressed = busy, time.Now()
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-f.changed:
			continue
		case <-tick.C:
		}
		if busy == 0 || time.Since(progressed) < time.Second/2 {
			continue
		}
		if !checked {
			f.forgetEmpty(ctx)
			checked = true
			continue
		}
		if tasks, err := m.readTasks(ctx); err == nil && tasks.failed {
			return fmt.Errorf("start: %w: %s", ErrNoProgress, tasks.problem)
		}
		quiet := time.Since(progressed)
		if warn := !warned && quiet >= warnAfter; !warn && quiet < m.startWait {
			continue
		}
		switch text := f.describeStall(ctx); {
		case text == "":
		case quiet >= m.startWait:
			return fmt.Errorf("start: %w: after %s, %s", ErrNoProgress, time.Since(began).Round(time.Second), text)
		default:
			warned = true
			m.log.WarnContext(ctx, "not every partition is being copied", "connector", m.connector, "detail", text)
		}
	}
}

// describeStall names the busy partitions without a copy, and the likely cause. It returns "" if there are none.
func (f *firstCopies) describeStall(ctx context.Context) string {
	var names []offsetmap.TopicPartition
	stalled, othersCopy := f.stalled()
	for _, a := range stalled {
		names = append(names, a.source)
	}
	if len(names) == 0 {
		return ""
	}
	slices.SortFunc(names, offsetmap.TopicPartition.Compare)
	return fmt.Sprintf("%s waiting records, but no copy yet: %s\n  %s",
		english.Phrase(len(names), "partition has", "partitions have"), english.List(names, 5), f.m.explainStall(ctx, f.plan, othersCopy))
}

// pause returns the time from the stop to the first copy of the slowest busy partition. If none is busy,
// the first copy of any partition ends the pause. It returns nil if the stop or the end is not known.
func (f *firstCopies) pause(past *history.View, savepoint string) *journal.Pause {
	f.stop()
	end, stalled := cmp.Or(f.last, f.first), len(f.busy)
	if stalled > 0 {
		end = f.m.now()
	}
	if past.StopOf(savepoint) == nil || end.IsZero() {
		return nil
	}
	from, exact := past.StoppedAt()
	return &journal.Pause{From: from, To: end.UTC().Truncate(time.Microsecond), AtLeast: !exact || stalled > 0, Stalled: stalled}
}

// readableEnd returns the end of a source partition at the plan's isolation level.
func readableEnd(plan *offsetmap.Plan, r offsetmap.Range) offsetmap.NextOffset {
	if plan.Body.Isolation == offsetmap.ReadCommitted {
		return r.Stable
	}
	return r.End
}

// readAt returns the cluster as a comparison reads it, at an isolation level.
func (c Cluster) readAt(isolation offsetmap.Isolation) proof.Cluster {
	return proof.Cluster{Options: c.Options, Isolation: isolation, Admin: c.Admin}
}
