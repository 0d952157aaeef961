package assess

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/internal/peek"
	"github.com/flinkmm2/flinkmm2/internal/sample"
)

const (
	// maxCandidates limits the target topics that are searched for one source topic, and
	// concurrentCandidates is how many are read at a time.
	maxCandidates, concurrentCandidates = 500, 16
	// lastRecords is how many of a partition's records are read whatever their age, in the second attempt.
	lastRecords = 20
)

// findTarget sets the target topic, or lists the candidates if there are several. The second attempt
// waits for records in flight, and also reads topics without a timestamp in the sampled period.
func (s *topicStudy) findTarget(ctx context.Context) error {
	err := s.findCandidates(ctx, 0)
	if err == nil && len(s.candidates) == 0 {
		err = s.findCandidates(ctx, lastRecords)
	}
	switch {
	case len(s.candidates) == 1:
		s.Target = s.candidates[0]
	case err != nil || len(s.candidates) > 1:
	case s.target.Partitions(s.Source) > 0:
		s.Target = s.Source
	default:
		s.targetHidden = errors.Is(whyUnlisted(ctx, s.target, s.Source), kerr.TopicAuthorizationFailed)
	}
	return err
}

// findCandidates looks for the source's values in the topic with the same name, and then in the
// other topics of the target. It reads the sampled period, and at least the last records of each partition.
func (s *topicStudy) findCandidates(ctx context.Context, last int64) error {
	if len(s.originals.Records) == 0 {
		return nil
	}
	if last > 0 {
		_ = ctxtime.Sleep(ctx, rereadPause) // the reads report a canceled context
	}
	originals := sample.NewIndex(s.originals.Records, sample.ValueOnly)
	holdsCopies := func(topic string) (found, active bool, err error) {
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
	sameNameIsActive := false
	if s.target.Partitions(s.Source) > 0 {
		found, active, err := holdsCopies(s.Source)
		if err != nil || found {
			s.candidates = []string{s.Source}
			return err
		}
		sameNameIsActive = active
	}
	others := s.otherTopics()
	searched := others[:min(len(others), maxCandidates)]
	found, failed := make([]bool, len(searched)), make([]error, len(searched))
	parallel.Each(len(searched), concurrentCandidates, func(i int) { found[i], _, failed[i] = holdsCopies(searched[i]) })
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
	return ctx.Err()
}

// otherTopics lists the target's other topics. Names that resemble the source's come first.
func (s *topicStudy) otherTopics() []string {
	topics := s.target.Metadata.Topics
	var alike, rest []string
	for _, name := range slices.Sorted(maps.Keys(topics)) {
		switch {
		case name == s.Source || topics[name].Internal:
		case strings.Contains(name, s.Source) || strings.Contains(s.Source, name):
			alike = append(alike, name)
		default:
			rest = append(rest, name)
		}
	}
	return append(alike, rest...)
}
