package migration

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// firstCopy waits for the first record that the connector writes to the target.
type firstCopy struct {
	cancel   context.CancelFunc
	done     chan struct{}
	at       time.Time     // zero unless a record was seen; set when done is closed
	lag      *int64        // the source offsets from C on at that time; nil if they could not be read
	patience time.Duration // how long to wait once the connector is RUNNING
}

// awaitFirstCopy reads the target from the plan's end offsets.
func (m *Migration) awaitFirstCopy(ctx context.Context, plan *offsetmap.Plan) *firstCopy {
	from, lags := map[string]map[int32]kgo.Offset{}, false
	for _, r := range plan.Body.Rows {
		lags = lags || r.LogEnd.Compare(r.Next) > 0
		if from[r.TargetTopic] == nil {
			from[r.TargetTopic] = map[int32]kgo.Offset{}
		}
		end, _ := r.TargetEnd.Value()
		from[r.TargetTopic][r.Partition] = kgo.NewOffset().At(end)
	}
	ctx, cancel := context.WithCancel(ctx)
	f := &firstCopy{cancel: cancel, done: make(chan struct{}), patience: 2 * time.Second}
	if lags {
		f.patience = 15 * time.Second
	}
	go func() {
		defer close(f.done)
		if slices.ContainsFunc(plan.Body.Acceptances, func(a offsetmap.Acceptance) bool { return a.Check == "target/ends-moved" }) {
			return // the first record may be another producer's
		}
		client, err := kgo.NewClient(append(slices.Clone(m.cfg.Target.Options), kgo.ConsumePartitions(from))...)
		if err != nil {
			return
		}
		defer client.Close()
		for ctx.Err() == nil {
			if client.PollRecords(ctx, 1).NumRecords() > 0 {
				f.at = m.now()
				f.lag = m.currentBacklog(ctx, plan)
				return
			}
		}
	}()
	return f
}

// currentBacklog reads the source's end offsets for [backlog].
func (m *Migration) currentBacklog(ctx context.Context, plan *offsetmap.Plan) *int64 {
	tails, _ := kafkaread.Tails(ctx, m.cfg.Source.Admin, slices.Sorted(maps.Keys(engine.WaveTopics(plan)))...)
	return backlog(plan, func(tp offsetmap.TopicPartition) offsetmap.Range {
		return offsetmap.Range{Stable: tails[tp].Stable, End: tails[tp].End}
	})
}

// backlog counts the readable source offsets from C on. It returns nil if an end is not known.
func backlog(plan *offsetmap.Plan, source func(offsetmap.TopicPartition) offsetmap.Range) *int64 {
	var total int64
	for _, r := range plan.Body.Rows {
		end := source(r.TopicPartition).End
		if plan.Body.Isolation == offsetmap.ReadCommitted {
			end = source(r.TopicPartition).Stable
		}
		if end.IsNone() {
			return nil
		}
		offsets, _ := end.Sub(r.Next)
		total += max(0, offsets)
	}
	return &total
}

func (f *firstCopy) stop() {
	f.cancel()
	<-f.done
}

// pause returns the time from the stop to the first record, or nil if either is not known.
func (f *firstCopy) pause(entries []journal.Entry, stop *journal.Entry) *journal.Pause {
	if f == nil || stop == nil {
		return nil
	}
	defer time.AfterFunc(f.patience, f.cancel).Stop()
	<-f.done
	if f.at.IsZero() {
		return nil
	}
	p := &journal.Pause{From: stop.At, To: f.at.UTC().Truncate(time.Microsecond), AtLeast: true}
	for _, e := range entries {
		if stop.Stop.REST && e.Phase == journal.PhaseBegin && e.Stop != nil && e.Stop.ID == stop.Stop.ID {
			p.From, p.AtLeast = e.At, false
		}
	}
	return p
}
