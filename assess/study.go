package assess

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/capacity"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/sample"
)

const (
	// sampleSize is the number of source records to compare for each topic.
	sampleSize = 1000
	// longestBacklog is the most records after the job's positions that are sampled whole.
	longestBacklog = 40_000
	// scanTime limits the search for originals that the sample lacks.
	scanTime = 15 * time.Second
	// depth is the least number of records that are probed in a partition.
	depth = 8
	// rereads is how often the target is read again, after rereadPause, for copies that the
	// job's producer may not have sent yet.
	rereads, rereadPause = 3, 400 * time.Millisecond
	// recent is the greatest age of a record that shows an active producer.
	recent = 15 * time.Minute
)

// A window is a measured topic, and where its records since some time begin.
type window struct {
	*sample.Topic
	firsts map[int32]sample.First
}

func openWindow(ctx context.Context, c *sample.Cluster, topic string, moment int64) (w window, err error) {
	if w.Topic, err = c.Open(ctx, topic); err == nil {
		w.firsts, err = w.Since(ctx, moment, w.Logs)
	}
	return w, err
}

// begin returns the offset at which the window begins in a partition.
func (w window) begin(log peek.Log) int64 { return min(w.firsts[log.Partition].Offset, log.High) }

// spread returns at most n evenly spaced spans.
func spread(all []sample.Span, n int) (some []sample.Span) {
	n = min(n, len(all))
	for i := range n {
		some = append(some, all[i*len(all)/n])
	}
	return some
}

// readOriginals samples the source: every record from the moment at which about the last
// wanted records that the job has read begin. It reads nothing if the job has read nothing.
func (s *topicStudy) readOriginals(ctx context.Context) error {
	topic, err := s.source.Open(ctx, s.Source)
	if err != nil {
		return err
	}
	s.next = map[int32]int64{}
	for _, p := range s.positions {
		s.next[p.Partition], _ = p.Next.Value()
		if int(p.Partition) >= len(topic.Logs) || s.next[p.Partition] > topic.Log(p.Partition).High {
			return misfitError(fmt.Sprintf("the job has read %s beyond its end on the source", p.TopicPartition))
		}
	}
	s.logs = topic.Logs
	read := topic.Spans(func(log peek.Log) (from, to int64) { return 0, s.next[log.Partition] })
	last := spread(read, 32)
	for i := range last {
		last[i].From = max(last[i].From, last[i].To-int64(max(2*sampleSize/len(read), depth)))
	}
	probe, err := topic.Read(ctx, last...)
	isOpen := func(log peek.Log) bool { return log.End < log.High }
	s.Transactional = slices.ContainsFunc(topic.Logs, isOpen) || slices.ContainsFunc(probe.Records, sample.IsTransactional)
	if err != nil || len(probe.Records) == 0 {
		return err
	}
	slices.SortFunc(probe.Records, sample.ByTime)
	slices.Reverse(probe.Records)
	// A few records of each partition are needed to tell filtering from lag. The period is
	// shortened if idle partitions have stretched it too far for the busy ones.
	for n := min(max(sampleSize*len(last)/len(read), depth/2*len(last)), len(probe.Records)-1); ; n /= 4 {
		s.sampleStart = probe.Records[n].Time
		if s.window, err = openWindow(ctx, s.source, s.Source, s.sampleStart); err != nil {
			return err
		}
		sampled := s.window.Spans(func(log peek.Log) (from, to int64) { return s.window.begin(log), s.next[log.Partition] })
		if n > 0 && sample.Total(sampled) > int64(max(10*sampleSize, depth*len(read))) {
			continue
		}
		backlog := s.window.Spans(func(log peek.Log) (from, to int64) { return s.next[log.Partition], log.High })
		s.isBusy = sample.Total(backlog) > longestBacklog
		if s.isBusy { // the samples of both clusters would lack their middles, and their ends would not overlap
			for i, span := range backlog {
				backlog[i].To = min(span.To, span.From+int64(max(sampleSize/len(backlog), depth)))
			}
		}
		var sizes capacity.Sizes
		s.window.Inspect = sizes.Add
		s.window.MarkAborted = true
		s.originals, err = s.window.Read(ctx, append(sampled, backlog...)...)
		s.LargestRecord = sizes.Largest()
		s.Transactional = s.Transactional || slices.ContainsFunc(s.originals.Records, sample.IsTransactional)
		return err
	}
}

// readCopies samples the target from moment on, after a pause. It adds pad earlier records, for clocks
// that differ and for jobs that take the timestamp from the value.
func (s *topicStudy) readCopies(ctx context.Context, pause time.Duration, moment, pad int64) (copies sample.Sample, err error) {
	if err := ctxtime.Sleep(ctx, pause); err != nil {
		return copies, err
	}
	w, err := openWindow(ctx, s.target, s.Target, moment)
	if err != nil {
		return copies, err
	}
	var sizes capacity.Sizes
	w.Inspect = sizes.Add
	copies, err = w.Read(ctx, w.Spans(func(log peek.Log) (from, to int64) { return w.begin(log) - pad/int64(len(w.Logs)), log.High })...)
	s.Compression = cmp.Or(s.Compression, sizes.Codec)
	expired := func(log peek.Log) bool { return log.Start > 0 && log.Start < log.High && w.begin(log) <= log.Start }
	copies.Partial = copies.Partial || slices.ContainsFunc(w.Logs, expired)
	return copies, err
}

// compareCopies compares the originals with the target, and again while copies may be in flight.
func (s *topicStudy) compareCopies(ctx context.Context) error {
	first, err := s.readCopies(ctx, 0, s.sampleStart, sampleSize)
	if err != nil {
		return err
	}
	s.compare(first)
	for range rereads {
		mayHaveChanged := s.pending > 0 && !s.isBusy && len(s.suspects(first)) > 0
		secondIsBehind := s.alternating && s.newestTwice == nil
		if inFlight := s.missing > 0 || s.lagging() || mayHaveChanged || secondIsBehind; s.partial || !inFlight {
			break
		}
		again, err := s.readCopies(ctx, rereadPause, min(s.sampleStart, s.oldestCopy), 10*sampleSize)
		if err != nil {
			return err
		}
		s.compare(again)
	}
	return s.findForeign(ctx, first)
}

// suspects returns the recent target records whose values are not in the source's sample.
func (s *topicStudy) suspects(copies sample.Sample) []*sample.Record {
	return s.notSampledSince(copies, max(s.jobStart, time.Now().Add(-recent).UnixMilli()))
}

// findForeign counts the suspects that the job cannot have written.
func (s *topicStudy) findForeign(ctx context.Context, copies sample.Sample) error {
	suspects := s.suspects(copies)
	if len(suspects) == 0 || s.found == 0 || s.missing > 0 {
		return nil
	}
	// The original of a suspect arrived after the source was sampled, or precedes the sample. It
	// cannot precede the job's position by much more than the job has written since.
	now, err := s.source.Open(ctx, s.Source)
	if err != nil {
		return err
	}
	arrived, err := now.Read(ctx, now.Spans(func(log peek.Log) (from, to int64) { return s.window.Log(log.Partition).High, log.High })...)
	if suspects = arrived.Lacks(suspects); err != nil || len(suspects) == 0 {
		return err
	}
	expired := false
	earlier, err := now.Read(ctx, now.Spans(func(log peek.Log) (from, to int64) {
		next, begin := s.next[log.Partition], s.window.begin(log)
		from = min(next-int64(len(copies.Records))-sampleSize, begin)
		expired = expired || log.Start > max(from, 0)
		return from, min(begin, next)
	})...)
	if suspects = earlier.Lacks(suspects); err != nil || len(suspects) == 0 {
		return err
	}
	if s.isBusy || arrived.Partial {
		return s.scanForOriginals(ctx, now, suspects, int64(len(copies.Records)+sampleSize))
	}
	partial := expired || s.originals.Partial || copies.Partial || earlier.Partial || len(now.Logs) != len(s.logs)
	// Each original without a copy, including one that has just arrived, may explain one suspect as its changed copy.
	excess := len(suspects) - s.early - s.pending - s.missingTombstones
	certain := !partial && excess > 0
	uncopied := arrived.Records
	for attempt := 0; certain && len(uncopied) >= excess && attempt < rereads; attempt++ {
		again, err := s.readCopies(ctx, rereadPause, s.sampleStart, sampleSize)
		if err != nil {
			return err
		}
		uncopied = again.Lacks(uncopied)
	}
	if certain && len(uncopied) < excess {
		s.Foreign = int64(excess - len(uncopied))
	} else {
		s.unexplained = len(suspects)
	}
	return nil
}

// scanForOriginals ends [topicStudy.findForeign] for a busy topic. It reads every source record that a suspect could be
// a copy of, and keeps none. No original precedes the job's position by more than reach.
func (s *topicStudy) scanForOriginals(ctx context.Context, source *sample.Topic, suspects []*sample.Record, reach int64) error {
	ctx, cancel := context.WithTimeout(ctx, scanTime)
	defer cancel()
	var firsts map[int32]sample.First
	if keepsTimestamps := s.differences.Timestamps.Count == 0; keepsTimestamps {
		firsts, _ = source.Since(ctx, slices.MinFunc(suspects, sample.ByTime).Time, source.Logs) // it only shortens the search
	}
	expired := false
	likely := source.Spans(func(log peek.Log) (from, to int64) {
		return max(s.next[log.Partition], firsts[log.Partition].Offset), log.High
	})
	earlier := source.Spans(func(log peek.Log) (from, to int64) {
		from = max(s.next[log.Partition]-reach, firsts[log.Partition].Offset)
		expired = expired || log.Start > 0 && log.Start >= from
		return from, s.next[log.Partition]
	})
	spans := slices.Concat(likely, earlier)
	var mu sync.Mutex
	sought := map[uint64]bool{}
	for _, r := range suspects {
		sought[r.Value] = true
	}
	var passed atomic.Int64
	reading := kafkaread.Reading{Bytes: 1 << 20, Skipped: func(int64) { passed.Add(1) }}
	err := parallel.Try(ctx, len(spans), min(len(source.Logs), 16), func(ctx context.Context, i int) error {
		_, err := source.Scan(ctx, spans[i], reading, func(r *sample.Record) bool {
			passed.Add(1)
			mu.Lock()
			defer mu.Unlock()
			delete(sought, r.Value)
			return len(sought) > 0
		})
		return err
	})
	switch compacted := passed.Load() < sample.Total(spans); {
	case len(sought) == 0:
	case ctx.Err() != nil:
		s.tooBusy = true
	case err != nil:
		return err
	case expired || compacted:
		s.unexplained = len(sought)
	default:
		s.Foreign = int64(len(sought))
	}
	return nil
}
