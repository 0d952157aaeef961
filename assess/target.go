package assess

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/sample"
)

const (
	// maxCandidates limits the target topics that are searched for one source topic, and
	// concurrentCandidates is how many are read at a time.
	maxCandidates, concurrentCandidates = 500, 16
	// lastRecords is how many of a partition's records are read whatever their age, in the second attempt.
	lastRecords = 20
	// rivalSearches is how many target topics [findRivals] searches for a whole job, and leastRivals is the
	// smallest share of one source topic.
	rivalSearches, leastRivals = 2000, 4
	// rivalTime limits that search.
	rivalTime = 20 * time.Second
)

// findTarget sets the target topic, or lists the candidates if there are several. The second attempt
// waits for records in flight, and also reads topics without a timestamp in the sampled period.
func (s *topicStudy) findTarget(ctx context.Context) error {
	err := s.findCandidates(ctx, 0)
	if err == nil && len(s.Candidates) == 0 {
		err = s.findCandidates(ctx, lastRecords)
	}
	switch {
	case len(s.Candidates) == 1:
		s.Target = s.Candidates[0]
	case err != nil || len(s.Candidates) > 1:
	case s.target.Partitions(s.Source) > 0:
		s.Target = s.Source
	default:
		s.targetHidden = errors.Is(whyUnlisted(ctx, s.target, s.Source), kerr.TopicAuthorizationFailed)
	}
	return err
}

// findCandidates looks for the source's values in the topic with the same name, and then in the
// other topics of the target. If the first has copies, it leaves the others to [findRivals].
func (s *topicStudy) findCandidates(ctx context.Context, last int64) error {
	if len(s.originals.Records) == 0 {
		return nil
	}
	if last > 0 {
		_ = ctxtime.Sleep(ctx, rereadPause) // the reads report a canceled context
	}
	originals := sample.NewIndex(s.originals.Records, sample.ValueOnly)
	sameNameIsActive := false
	if s.target.Partitions(s.Source) > 0 {
		found, active, err := s.holdsCopies(ctx, originals, s.Source, last)
		if err != nil || found {
			s.Candidates = []string{s.Source}
			return err
		}
		sameNameIsActive = active
	}
	s.search(ctx, s.otherTopics(), maxCandidates, last)
	// The job may transform the records into the topic with the same name, while another
	// program copies them.
	if len(s.Candidates) > 0 && sameNameIsActive {
		s.Candidates = append(s.Candidates, s.Source)
	}
	return ctx.Err()
}

// findRivals searches the other target topics for each topic whose copies were found under its own name, because
// something else may have made those copies. If another topic has copies too, the target is unknown: no
// record shows who wrote it. The search has its own time limit, so it takes no time from the comparisons.
func findRivals(ctx context.Context, studies []*topicStudy) {
	ctx, cancel := context.WithTimeout(ctx, rivalTime)
	defer cancel()
	var guessed []*topicStudy
	taken := map[string]bool{}
	for _, s := range studies {
		taken[s.Target] = true
		if s.err == nil && slices.Equal(s.Candidates, []string{s.Source}) {
			guessed = append(guessed, s)
		}
	}
	parallel.Each(len(guessed), 4, func(i int) {
		s := guessed[i]
		others := slices.DeleteFunc(s.otherTopics(), func(topic string) bool { return taken[topic] })
		s.search(ctx, others, max(rivalSearches/len(guessed), leastRivals), lastRecords)
		if len(s.Candidates) > 1 { // the comparison may describe the records of another copier
			s.Target = ""
			s.TargetPartitions = 0
			s.Compression = ""
			s.Foreign = 0
			s.unexplained = 0
			s.comparison = comparison{repeats: s.repeats}
		}
	})
}

// search adds the topics that hold copies to the candidates. It reads only the first limit topics.
func (s *topicStudy) search(ctx context.Context, topics []string, limit int, last int64) {
	originals := sample.NewIndex(s.originals.Records, sample.ValueOnly)
	searched := topics[:min(len(topics), limit)]
	found, failed := make([]bool, len(searched)), make([]error, len(searched))
	parallel.Each(len(searched), concurrentCandidates, func(i int) { found[i], _, failed[i] = s.holdsCopies(ctx, originals, searched[i], last) })
	s.unsearched = len(topics) - len(searched)
	for i, topic := range searched {
		if failed[i] != nil {
			s.unsearched++
		} else if found[i] {
			s.Candidates = append(s.Candidates, topic)
		}
	}
}

// holdsCopies reports whether a target topic has values of the originals, and whether it has any record in
// the sampled period. It reads that period, and at least the last records of each partition.
func (s *topicStudy) holdsCopies(ctx context.Context, originals *sample.Index, topic string, last int64) (found, active bool, err error) {
	w, err := openWindow(ctx, s.target, topic, s.sampleStart)
	if err != nil {
		return false, false, err
	}
	spans := w.Spans(func(log peek.Log) (from, to int64) {
		active = active || w.begin(log) < log.High
		return min(w.begin(log), log.High-last), log.High
	})
	got, err := w.Read(ctx, sample.Shorten(spread(spans, 16), sampleSize/2)...)
	var copies sample.Tally
	for _, r := range got.Records {
		copies.Add(r, r.Value != 0 && originals.Has(r))
	}
	return copies.Reaches(5), active, err // unrelated topics can share a few trivial values
}

// otherTopics lists the target's other topics. Names that resemble the source's come first.
func (s *topicStudy) otherTopics() []string {
	var alike, rest []string
	for name, topic := range collect.InOrder(s.target.Metadata.Topics) {
		switch {
		case name == s.Source || topic.Internal:
		case strings.Contains(name, s.Source) || strings.Contains(s.Source, name):
			alike = append(alike, name)
		default:
			rest = append(rest, name)
		}
	}
	return append(alike, rest...)
}
