package delivery

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Default bounds. Those of a topic grow with its partitions, because each partition is read
// around its own C.
const (
	defaultSamples = 5

	minRecords, recordsPerPartition = 100_000, 2_000
	minBytes, bytesPerPartition     = 256 << 20, 4 << 20
	minTimeLimit                    = 5 * time.Minute

	// inFlight is how long a running job is given to deliver more of the records that it has read.
	inFlight = time.Second
)

var errTime = errors.New("the time limit for the search was reached")

// A Reader searches the target for the source records around each cutover offset.
type Reader struct {
	source, target []kgo.Opt
	bounds         Bounds
}

// New returns a Reader for the source and target clusters that the options connect to.
func New(source, target []kgo.Opt, bounds Bounds) *Reader {
	b := bounds
	if b.Samples <= 0 {
		b.Samples = defaultSamples
	}
	return &Reader{source: source, target: target, bounds: b}
}

// within returns the time limit for the given total number of partitions.
func (r *Reader) within(partitions int) time.Duration {
	if r.bounds.Within > 0 {
		return r.bounds.Within
	}
	return kafkaread.TimeFor(partitions, minTimeLimit)
}

// budget returns the read limits for a topic with the given number of partitions.
func (r *Reader) budget(partitions int, until time.Time) *budget {
	b := &budget{records: r.bounds.Records, bytes: r.bounds.Bytes, until: until}
	if b.records <= 0 {
		b.records = max(minRecords, recordsPerPartition*int64(partitions))
	}
	if b.bytes <= 0 {
		b.bytes = max(minBytes, bytesPerPartition*int64(partitions))
	}
	return b
}

// Deliveries is [Session.Deliveries] in a session of its own.
func (r *Reader) Deliveries(ctx context.Context, req Request) (map[offsetmap.TopicPartition]Result, error) {
	s, err := r.Open()
	if err != nil {
		return nil, err
	}
	defer s.Close()
	return s.Deliveries(ctx, req)
}

// awaitInFlight checks a topic with missing records again, for as long as their number falls.
// A running job may have read records that its sink has not written yet.
func awaitInFlight(ctx context.Context, target *cluster, checks []*topicCheck, check func(i int)) {
	missing := slices.Repeat([]int{math.MaxInt}, len(checks))
	for {
		var again []int
		for i, l := range checks {
			if l.search == nil || l.search.err != nil {
				continue
			}
			if n := len(l.search.notFound()); n > 0 && n < missing[i] {
				again, missing[i] = append(again, i), n
			}
		}
		if len(again) == 0 || ctxtime.Sleep(ctx, inFlight) != nil {
			return
		}
		target.measure(ctx, nil)
		parallel.Each(len(again), maxConcurrentReads, func(i int) { check(again[i]) })
	}
}

// topicCheck is the check of one topic, with one way to compare values.
type topicCheck struct {
	request   Request
	samples   int
	hash      hasher
	budget    *budget
	name      string // of the topic on the source
	positions []offsetmap.Position

	parts     []*part // every partition of the topic, even those without samples
	sought    []*part
	search    *search // nil if nothing is sought, or if failure is set
	failure   error
	reencoded bool
	found     map[offsetmap.TopicPartition]Result
}

// sourceTopic returns the checked topic on the source.
func (l *topicCheck) sourceTopic(source *cluster) (*topic, error) {
	t, err := source.topic(l.name, l, l.request.SourceMayBeCompacted(l.name))
	if err == nil {
		t.reveal = l.request.Sample != nil
	}
	return t, err
}

// start reads the source around each C, and begins the search on the target.
func (l *topicCheck) start(ctx context.Context, source, target *cluster) {
	from, err := l.sourceTopic(source)
	if err != nil {
		for _, p := range l.positions {
			l.parts = append(l.parts, &part{tp: p.TopicPartition, err: err})
		}
		return
	}
	l.parts = l.readAround(ctx, from, l.positions)
	for _, p := range l.parts {
		if p.err == nil && len(p.before)+len(p.after) > 0 {
			l.sought = append(l.sought, p)
		}
	}
	if len(l.sought) == 0 {
		return
	}
	s, err := l.newSearch(ctx, target)
	l.failure = err
	if err == nil {
		l.search = s
		s.start(ctx)
	}
}

// finish completes the search, if there is one.
func (l *topicCheck) finish(ctx context.Context) {
	if l.search != nil {
		l.search.finish(ctx)
	}
}

// results returns the result of each partition, including any error.
func (l *topicCheck) results(ctx context.Context) map[offsetmap.TopicPartition]Result {
	out := make(map[offsetmap.TopicPartition]Result, len(l.parts))
	for _, p := range l.parts {
		switch {
		case p.err != nil:
			out[p.tp] = l.unproven(ctx, p.err)
		case p.nothing != "":
			out[p.tp] = Result{Outcome: p.nothing, Reason: p.reason}
		}
	}
	s, err := l.search, l.failure
	for _, p := range l.sought {
		switch {
		case errors.Is(err, kerr.UnknownTopicOrPartition) && p.nothing == "":
			missing := int64(len(p.before))
			out[p.tp] = Result{Outcome: NotDelivered, Reason: "the target has no such topic", Looked: missing, Missing: missing}
			continue
		case errors.Is(err, kerr.UnknownTopicOrPartition):
			continue // nothing before C, and nothing beyond it
		case err != nil:
			out[p.tp] = l.unproven(ctx, err)
			continue
		}
		d := s.judge(p)
		if d.Outcome == Unproven && s.err != nil {
			d.Reason = l.unproven(ctx, s.err).Reason
		}
		out[p.tp] = d
	}
	return out
}

// unproven says why a partition is not proven. After the time limit, it reports the limit
// and not the errors that the limit caused.
func (l *topicCheck) unproven(ctx context.Context, err error) Result {
	switch {
	case ctx.Err() != nil || !time.Now().Before(l.budget.until):
		err = errTime
	case errors.Is(err, errReadLimit):
		err = fmt.Errorf("the topic's read limit was reached after %s and %s",
			english.Count(l.budget.usedRecords.Load(), "record"), english.Count(l.budget.usedBytes.Load(), "byte"))
	}
	return Result{Outcome: Unproven, Reason: err.Error()}
}
