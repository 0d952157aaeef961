package loops

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// probes is how many of a partition's newest records are searched for among its older records.
	probes = 100
	// loopCopies is the number of copies that indicates a loop. A restarted writer explains two.
	loopCopies = 3
	// burst is the time around the first sample in which identical records prove nothing: a
	// producer may have sent them in one millisecond, some before the sample and some after.
	burst = time.Second
)

// WatchOptions configure [Watch].
type WatchOptions struct {
	// Window waits between the two samples. It is required, and must be longer than a
	// record takes to pass through the loop once.
	Window flow.Window
	// ProducersStopped states that no application writes to the source topics, so that any
	// new record there is a finding. Heartbeats are exempt.
	ProducersStopped bool
}

// Watch samples the source topics of the flows before and after an observation window. It finds
// old records that were written again during the window, growth while producers are stopped,
// and Replicator's provenance headers on either cluster. It fails if [WatchOptions.Window] is
// nil, or if the window or ctx ends early.
func Watch(ctx context.Context, flows []*flow.Flow, o WatchOptions) ([]offsetmap.Finding, error) {
	if o.Window == nil {
		return nil, errors.New("watching for loops needs a window")
	}
	var out findings
	var watches []watch
	for _, f := range flows {
		topics, err := f.Topics(ctx)
		if err != nil {
			out.couldNotRun(Returned, f.Name, err)
			continue
		}
		before := peek.Open(ctx, f.Source.Client, f.Isolation, topics...)
		watches = append(watches, watch{o, f, topics, before, time.Now()})
	}
	if err := o.Window(ctx); err != nil {
		return nil, err
	}
	for _, w := range watches {
		out = append(out, w.finish(ctx)...)
	}
	return out.sorted(), ctx.Err()
}

type watch struct {
	WatchOptions
	flow   *flow.Flow
	topics []string
	before map[string]peek.Topic
	began  time.Time
}

func (w watch) finish(ctx context.Context) findings {
	var out findings
	var logs []peek.Log
	var copies []string
	topics, err := w.flow.Topics(ctx) // a loop may have created new topics
	if err != nil {
		out.couldNotRun(Returned, w.flow.Name, err)
	}
	for name, t := range peek.Open(ctx, w.flow.Source.Client, w.flow.Isolation, append(topics, w.topics...)...) {
		target, err := w.flow.TargetTopic(name)
		if err := errors.Join(t.Err, err); err != nil {
			out.couldNotRun(Returned, w.flow.Source.Name+"/"+name, err)
			continue
		}
		for _, l := range t.Logs {
			logs, copies = append(logs, l), append(copies, target)
		}
	}
	targets := peek.Open(ctx, w.flow.Target.Client, kgo.ReadCommitted(), copies...)
	each := make([]findings, len(logs))
	peek.Each(len(logs), func(i int) {
		scope := w.flow.Source.Name + "/" + logs[i].String()
		if err := w.partition(ctx, &each[i], scope, logs[i], targets[copies[i]].Log(logs[i].Partition)); err != nil {
			each[i].couldNotRun(Returned, scope, err)
		}
	})
	return append(out, slices.Concat(each...)...)
}

func (w watch) partition(ctx context.Context, out *findings, scope string, log, target peek.Log) error {
	before := w.before[log.Topic].Log(log.Partition)
	records, err := log.Newest(ctx, probes)
	if err := errors.Join(before.Err, err); err != nil {
		return err
	}
	if log.High < before.High {
		return fmt.Errorf("the end offset decreased from %d to %d: the topic was truncated or recreated", before.High, log.High)
	}
	copied, err := target.Newest(ctx, probes)
	if err != nil {
		out.couldNotRun(Provenance, scope, "the target partition cannot be read: "+err.Error())
	}
	out.provenance(w.flow.Source, records)
	out.provenance(w.flow.Target, copied)

	beats := len(records) > 0 && !slices.ContainsFunc(records, func(r *kgo.Record) bool { return !flow.IsHeartbeat(r) })
	records = slices.DeleteFunc(records, func(r *kgo.Record) bool { return r.Offset < before.End })
	// Compare high watermarks, or a producer with an open transaction would be missed.
	if w.ProducersStopped && log.High > before.High && !beats {
		out.add(Growth, offsetmap.Block, scope, "the partition grew from offset %d to %d although its producers are stopped", before.High, log.High)
	}
	timestamps := proof.Kept
	if slices.ContainsFunc(records, peek.Stamped) || slices.ContainsFunc(copied, peek.Stamped) {
		timestamps = proof.Stamped
	} else {
		records = slices.DeleteFunc(records, func(r *kgo.Record) bool { return r.Timestamp.Sub(w.began).Abs() < burst })
	}
	if len(records) == 0 {
		return nil
	}
	at, err := mostRepeated(ctx, log, before.End, records, timestamps)
	if len(at) == 0 {
		return err
	}
	const seen = "the record at offset %d was written again at %d during the observation window (%d copies seen)"
	first, last := slices.Min(at), slices.Max(at)
	switch {
	case timestamps == proof.Stamped:
		out.add(Returned, offsetmap.Warn, scope,
			seen+": a loop, or a producer that sends identical records; with LogAppendTime the two look the same", first, last, len(at))
		return nil // more copies would not change the result
	case len(at) < loopCopies:
		out.add(Returned, offsetmap.Warn, scope, seen+": a loop, or a writer that restarted", first, last, len(at))
	default:
		out.add(Returned, offsetmap.Block, scope, seen+", with the same key, value, headers and timestamp", first, last, len(at))
		return nil
	}
	return err // the rest of the search might have found more copies
}

// mostRepeated returns the offsets of the new record with the most copies. It considers only
// records that the log already held below oldEnd.
func mostRepeated(ctx context.Context, log peek.Log, oldEnd int64, records []*kgo.Record, timestamps proof.Timestamps) ([]int64, error) {
	content := peek.Content(timestamps)
	offsets := map[proof.Print][]int64{}
	for _, r := range records {
		c := content(r)
		offsets[c] = append(offsets[c], r.Offset)
	}
	from := oldEnd - 10*probes
	if timestamps == proof.Kept {
		// The time index finds the original regardless of how many records are looping.
		var err error
		if from, err = log.Since(ctx, slices.MinFunc(records, func(a, b *kgo.Record) int { return a.Timestamp.Compare(b.Timestamp) })); err != nil || from >= oldEnd {
			return nil, err
		}
	}
	var most []int64
	old := map[proof.Print]bool{}
	err := log.Read(ctx, from, records[0].Offset, func(r *kgo.Record) bool {
		c := content(r)
		isOld := r.Offset < oldEnd || old[c]
		if offsets[c] != nil && isOld {
			old[c], offsets[c] = true, append(offsets[c], r.Offset)
			if len(offsets[c]) > len(most) {
				most = offsets[c]
			}
		}
		return r.Offset < oldEnd || len(old) > 0
	})
	return most, err
}
