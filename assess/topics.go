package assess

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	readTime = time.Minute
	// sampleSize is the number of source records to compare for each topic.
	sampleSize = 1000
	// depth is the least number of records that are probed in a partition.
	depth = 8
	// maxCandidates limits the target topics that are searched for one source topic.
	maxCandidates = 500
	// rereads is how often the target is read again, after rereadPause, for copies that the
	// job's producer may not have sent yet.
	rereads, rereadPause = 3, 400 * time.Millisecond
	// recent is the greatest age of a record that shows an active producer.
	recent = 15 * time.Minute
)

// A topicStudy collects what the samples of one source topic show.
type topicStudy struct {
	Topic
	source, target *cluster
	jobStart       int64
	positions      []offsetmap.Position

	// logs holds the bounds of the source's partitions.
	logs []bounds
	// next holds the job's position in each partition, or the log start if it has none.
	next []int64
	// sampleStart is the timestamp at which the samples begin.
	sampleStart int64
	window      window
	originals   sample
	// candidates lists the topics that may be the target, if there are several.
	candidates []string
	// unsearched counts the target topics that the search skipped or could not read.
	unsearched int
	// targetHidden means that no target was found, and that ACLs hide some of the target's topics.
	targetHidden bool
	comparison
	// unexplained counts the recent target records that were not found on the source, if the
	// job cannot be ruled out as their producer.
	unexplained int
	err         error
}

// compareTopics fills in everything that the brokers show.
func (r *Result) compareTopics(ctx context.Context, req Request, job *flinkJob) error {
	reading, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	hash := proof.NewHasher()
	source, err := connect(reading, "source", req.Source, hash)
	if err != nil {
		return err
	}
	defer source.client.Close()
	target, err := connect(reading, "target", req.Target, hash)
	if err != nil {
		return err
	}
	defer target.client.Close()
	if source.ClusterID == target.ClusterID {
		return fmt.Errorf("%w, %s", ErrSameCluster, source.ClusterID)
	}

	names := map[string]string{}
	for name := range source.Topics {
		names[inMetrics(name)] = name
	}
	for i, p := range r.Positions {
		r.Positions[i].Topic = cmp.Or(names[p.Topic], p.Topic)
	}
	sortPositions(r.Positions)
	var studies []*topicStudy
	for topic, positions := range byTopic(r.Positions) {
		studies = append(studies, &topicStudy{
			Topic:  Topic{Source: topic, Target: req.Topics[topic], SourcePartitions: len(source.Topics[topic].Partitions)},
			source: source, target: target, jobStart: job.Start.UnixMilli(), positions: positions,
			err: context.DeadlineExceeded, // until the topic gets its turn
		})
	}
	// A failure or the time limit is reported for each topic that it affects.
	_ = parallel.Try(reading, len(studies), 4, func(ctx context.Context, i int) error {
		studies[i].err = studies[i].run(ctx)
		return nil
	})
	if err := ctx.Err(); err != nil {
		return err
	}
	for _, topic := range slices.Sorted(maps.Keys(req.Topics)) {
		if !slices.ContainsFunc(studies, func(s *topicStudy) bool { return s.Source == topic }) {
			r.decide(topic, fmt.Sprintf("Flink's metrics do not show that the job reads topic %s.", escape.Name(topic)), "Check the topic's name.")
		}
	}
	// Flink refreshes its metrics only on request, so the first ones can be very old.
	latest, err := job.readPositions(ctx)
	if err != nil {
		return err
	}
	for _, s := range studies {
		s.measureBacklog(latest)
	}
	r.judgeTopics(studies, job)
	return nil
}

// measureBacklog compares the job's positions with the ends of the source's partitions.
func (s *topicStudy) measureBacklog(positions map[offsetmap.TopicPartition]offsetmap.Position) {
	for p, log := range s.logs {
		position, listed := positions[offsetmap.TopicPartition{Topic: inMetrics(s.Source), Partition: int32(p)}]
		next, known := position.Next.Value()
		if listed {
			s.Backlog += max(log.end-max(next, log.start), 0)
		}
		if listed && !known && log.start < log.end {
			s.Unread = append(s.Unread, int32(p))
		}
	}
}

// A misfitError says why the job cannot be reading a topic from the given source.
type misfitError string

func (e misfitError) Error() string { return string(e) }

// whyUnlisted asks for a topic by name, because a listing leaves out the topics that the client may
// not describe. It returns nil if the topic does not exist.
func (c *cluster) whyUnlisted(ctx context.Context, topic string) error {
	_, err := kafkaread.Topics(ctx, c.admin, topic)
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		return fmt.Errorf("the %s's ACLs do not let this user describe topic %s (%w)", c.side, escape.Name(topic), restapi.WithText(err, kerr.TopicAuthorizationFailed.Message))
	}
	return err
}

func (s *topicStudy) run(ctx context.Context) error {
	if s.SourcePartitions == 0 {
		return cmp.Or[error](s.source.whyUnlisted(ctx, s.Source), misfitError("the source does not have the topic"))
	}
	if s.Target != "" && len(s.target.Topics[s.Target].Partitions) == 0 {
		return cmp.Or(s.target.whyUnlisted(ctx, s.Target), fmt.Errorf("the target does not have topic %s", escape.Name(s.Target)))
	}
	if err := s.readOriginals(ctx); err != nil {
		return err
	}
	for attempt := 0; s.Target == "" && len(s.candidates) == 0 && len(s.originals.records) > 0 && attempt <= 1; attempt++ {
		if err := s.findTarget(ctx, attempt); err != nil {
			return err
		}
	}
	if s.Target == "" && len(s.candidates) == 0 && len(s.target.Topics[s.Source].Partitions) > 0 {
		s.Target = s.Source
	}
	if s.Target == "" && len(s.candidates) == 0 {
		s.targetHidden = errors.Is(s.target.whyUnlisted(ctx, s.Source), kerr.TopicAuthorizationFailed)
	}
	s.TargetPartitions, s.Renames = len(s.target.Topics[s.Target].Partitions), s.Target != "" && s.Target != s.Source
	if s.Target == "" || len(s.originals.records) == 0 {
		return nil
	}
	return s.compareCopies(ctx)
}

// readOriginals samples the source: every record from the moment at which about the last
// wanted records that the job has read begin. It reads nothing if the job has read nothing.
func (s *topicStudy) readOriginals(ctx context.Context) error {
	all, err := s.source.bounds(ctx, s.Source)
	if err != nil {
		return err
	}
	s.next = make([]int64, len(all))
	for p, b := range all {
		s.next[p] = b.start
	}
	var read []span
	for _, p := range s.positions {
		next, known := p.Next.Value()
		if int(p.Partition) >= len(all) || known && next > all[p.Partition].end {
			return misfitError(fmt.Sprintf("the job has read %s beyond its end on the source", p.TopicPartition))
		}
		if known && next > all[p.Partition].start {
			s.next[p.Partition] = next
			read = append(read, span{p.Partition, all[p.Partition].start, next})
		}
	}
	s.logs = all
	if len(read) == 0 {
		return nil
	}
	last := slices.Clone(spread(read, 32))
	for i := range last {
		last[i].from = max(last[i].from, last[i].to-int64(max(2*sampleSize/len(read), depth)))
	}
	probe, err := s.source.read(ctx, s.Source, last)
	if err != nil || len(probe.records) == 0 {
		return err
	}
	slices.SortFunc(probe.records, func(a, b record) int { return cmp.Compare(b.timestamp, a.timestamp) })
	// A few records of each partition are needed to tell filtering from lag. The period is
	// shortened if idle partitions have stretched it too far for the busy ones.
	for n := min(max(sampleSize*len(last)/len(read), depth/2*len(last)), len(probe.records)-1); ; n /= 4 {
		s.sampleStart = probe.records[n].timestamp
		if s.window, err = s.source.window(ctx, s.Source, s.sampleStart); err != nil {
			return err
		}
		var size int64
		for p, next := range s.next {
			size += max(next-s.window.since[p], 0)
		}
		if n == 0 || size <= int64(max(10*sampleSize, depth*len(read))) {
			break
		}
	}
	var spans []span
	for p, next := range s.next {
		spans = append(spans, span{int32(p), s.window.since[p], next}, span{int32(p), next, s.window.bounds[p].end})
	}
	if s.originals, err = s.source.read(ctx, s.Source, spans); err != nil {
		return err
	}
	s.LargestRecord = s.originals.sizes.byCodec()
	return s.source.markAborted(ctx, s.Source, s.originals.records, s.window.bounds)
}

// findTarget looks for the source's values in the topic with the same name, and then in the
// other topics of the target. The second attempt waits for records in flight, and also reads
// topics without a timestamp in the sampled period.
func (s *topicStudy) findTarget(ctx context.Context, attempt int) error {
	if err := ctxtime.Sleep(ctx, time.Duration(attempt)*rereadPause); err != nil {
		return err
	}
	values := index(s.originals.records)
	holdsCopies := func(ctx context.Context, topic string) (found, active bool, err error) {
		w, err := s.target.window(ctx, topic, s.sampleStart)
		if err != nil {
			return false, false, err
		}
		var spans []span
		for p, b := range w.bounds {
			active = active || w.since[p] < b.end
			if from := max(min(w.since[p], b.end-int64(attempt)*20), b.start); from < b.end {
				spans = append(spans, span{int32(p), from, b.end})
			}
		}
		spans, _ = limited(spread(spans, 16), sampleSize/2)
		got, err := s.target.read(ctx, topic, spans)
		copies := 0
		for _, r := range got.records {
			if _, found := values[r.value]; found && r.value != 0 {
				copies++
			}
		}
		// Unrelated topics can share a few trivial values.
		return copies > 0 && copies*20 >= len(got.records), active, err
	}
	sameNameIsActive := false
	if len(s.target.Topics[s.Source].Partitions) > 0 {
		found, active, err := holdsCopies(ctx, s.Source)
		if err != nil || found {
			s.Target = s.Source
			return err
		}
		sameNameIsActive = active
	}
	others := s.otherTopics()
	searched := others[:min(len(others), maxCandidates)]
	found, failed := make([]bool, len(searched)), make([]error, len(searched))
	if err := parallel.Try(ctx, len(searched), readers, func(ctx context.Context, i int) error {
		found[i], _, failed[i] = holdsCopies(ctx, searched[i])
		return nil
	}); err != nil {
		return err
	}
	s.unsearched = len(others) - len(searched)
	for i, topic := range searched {
		if failed[i] != nil {
			s.unsearched++
		} else if found[i] {
			s.candidates = append(s.candidates, topic)
		}
	}
	// The job may transform the records into the topic with the same name, while another
	// program copies them.
	if len(s.candidates) > 0 && sameNameIsActive {
		s.candidates = append(s.candidates, s.Source)
	}
	if len(s.candidates) == 1 {
		s.Target, s.candidates = s.candidates[0], nil
	}
	return nil
}

// otherTopics lists the target's other topics. Names that resemble the source's come first.
func (s *topicStudy) otherTopics() []string {
	var alike, rest []string
	for _, name := range slices.Sorted(maps.Keys(s.target.Topics)) {
		switch {
		case name == s.Source || s.target.Topics[name].Internal:
		case strings.Contains(name, s.Source) || strings.Contains(s.Source, name):
			alike = append(alike, name)
		default:
			rest = append(rest, name)
		}
	}
	return append(alike, rest...)
}

// readCopies samples the target from moment on. It adds pad earlier records, for clocks that
// differ and for jobs that take the timestamp from the value.
func (s *topicStudy) readCopies(ctx context.Context, moment, pad int64) (sample, error) {
	w, err := s.target.window(ctx, s.Target, moment)
	if err != nil {
		return sample{}, err
	}
	spans, expired := make([]span, len(w.bounds)), false
	for p, b := range w.bounds {
		spans[p] = span{int32(p), max(w.since[p]-pad/int64(len(spans)), b.start), b.end}
		expired = expired || b.start > 0 && b.start < b.end && w.since[p] <= b.start
	}
	copies, err := s.target.read(ctx, s.Target, spans)
	copies.partial = copies.partial || expired
	return copies, err
}

func (s *topicStudy) compareCopies(ctx context.Context) error {
	first, err := s.readCopies(ctx, s.sampleStart, sampleSize)
	if err != nil {
		return err
	}
	s.comparison, s.Compression = s.compare(first), first.sizes.codec
	for attempt := 0; attempt < rereads && !s.partial && (s.missing > 0 || s.lagging() || s.pending > 0 && len(s.suspects(first)) > 0); attempt++ {
		if err := ctxtime.Sleep(ctx, rereadPause); err != nil {
			return err
		}
		again, err := s.readCopies(ctx, min(s.sampleStart, s.oldestCopy), 10*sampleSize)
		if err != nil {
			return err
		}
		s.comparison = s.compare(again)
	}
	return s.findForeign(ctx, first)
}

// suspects returns the recent target records whose values are not in the source's sample. It
// leaves out the older half of the period, whose originals can precede that sample.
func (s *topicStudy) suspects(copies sample) []record {
	values := index(s.originals.records)
	from := max(s.sampleStart+(s.newestCopy-s.sampleStart)/2, s.jobStart, time.Now().Add(-recent).UnixMilli())
	return slices.DeleteFunc(slices.Clone(copies.records), func(r record) bool {
		_, found := values[r.value]
		return found || r.timestamp < from
	})
}

// findForeign counts the suspects that the job cannot have written.
func (s *topicStudy) findForeign(ctx context.Context, copies sample) error {
	suspects := s.suspects(copies)
	if len(suspects) == 0 || s.found == 0 || s.missing > 0 {
		return nil
	}
	// The original of a suspect arrived after the source was sampled, or precedes the sample. It
	// cannot precede the job's position by much more than the job has written since.
	all, err := s.source.bounds(ctx, s.Source)
	if err != nil {
		return err
	}
	var earlier, later []span
	expired := false
	for p, next := range s.next {
		from := min(next-int64(len(copies.records))-sampleSize, s.window.since[p])
		expired = expired || all[p].start > max(from, 0)
		earlier = append(earlier, span{int32(p), max(from, all[p].start), min(s.window.since[p], next)})
		later = append(later, span{int32(p), s.window.bounds[p].end, all[p].end})
	}
	certain := !expired && !s.originals.partial && !copies.partial && len(all) == len(s.next) && s.early+s.pending+s.missingTombstones == 0
	var arrived []record
	for i, spans := range [][]span{later, earlier} {
		more, err := s.source.read(ctx, s.Source, spans)
		if err != nil {
			return err
		}
		values := index(more.records)
		if suspects = slices.DeleteFunc(suspects, func(r record) bool { _, found := values[r.value]; return found }); len(suspects) == 0 {
			return nil
		}
		certain = certain && !more.partial
		if i == 0 {
			arrived = more.records
		}
	}
	// A suspect may be the changed copy of a record that has just arrived.
	for attempt := 0; certain && len(arrived) > 0 && attempt < rereads; attempt++ {
		if err := ctxtime.Sleep(ctx, rereadPause); err != nil {
			return err
		}
		again, err := s.readCopies(ctx, s.sampleStart, sampleSize)
		if err != nil {
			return err
		}
		values := index(again.records)
		arrived = slices.DeleteFunc(arrived, func(r record) bool { _, found := values[r.value]; return found })
	}
	if certain && len(arrived) == 0 {
		s.Foreign = int64(len(suspects))
	} else {
		s.unexplained = len(suspects)
	}
	return nil
}
