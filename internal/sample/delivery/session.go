package delivery

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// The default [Bounds]. Those of a topic grow with its partitions, because each partition is read
	// around its own C.
	defaultSamples                  = 5
	minRecords, recordsPerPartition = 100_000, 2_000
	minBytes, bytesPerPartition     = 256 << 20, 4 << 20
	minTimeLimit                    = 5 * time.Minute

	// readAheadLimit limits each call of [Session.ReadAhead], which delays the stop of the job.
	readAheadLimit = 10 * time.Second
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
func New(source, target []kgo.Opt, bounds Bounds) *Reader { return &Reader{source, target, bounds} }

// Deliveries is [Session.Deliveries] in a session of its own.
func (r *Reader) Deliveries(ctx context.Context, req Request) (map[offsetmap.TopicPartition]Result, error) {
	s, err := r.Open()
	if err != nil {
		return nil, err
	}
	defer s.Close()
	return s.Deliveries(ctx, req)
}

// A Session is a [Reader] that keeps its connections, and can read ahead of a search.
// It is not safe for concurrent use.
type Session struct {
	sample.Clusters
	bounds Bounds
	// secret is part of the hashes by which keys are shown.
	secret string
	// sourceCache and targetCache hold what [Session.ReadAhead] has read.
	sourceCache, targetCache cache
}

// Open returns a session, which the caller must close. It does not contact the clusters.
func (r *Reader) Open() (*Session, error) {
	clusters, err := sample.Connect(r.source, r.target, sample.Options{})
	if err != nil {
		return nil, err
	}
	return &Session{Clusters: clusters, bounds: r.bounds, secret: rand.Text()}, nil
}

// orDefault returns a bound, or its default if the bound is not positive.
func orDefault[N ~int | ~int64](bound, usual N) N {
	if bound > 0 {
		return bound
	}
	return usual
}

func (s *Session) timeLimit(req Request) time.Duration {
	return orDefault(s.bounds.Within, kafkaread.TimeFor(len(req.Positions), minTimeLimit))
}

// CatchUp repeats [Session.ReadAhead] for as long as that becomes quicker. Each call reads what was written during
// the one before it, and so does the search after the last one.
func (s *Session) CatchUp(ctx context.Context, req Request) {
	const mostCalls, quickEnough = 6, 50 * time.Millisecond
	began := time.Now()
	var before time.Duration
	for call := 1; ; call++ {
		from := time.Now()
		s.ReadAhead(ctx, req)
		took := time.Since(from)
		hasSettled := call > 1 && (took > before*9/10 || time.Since(began) > readAheadLimit)
		if hasSettled || took < quickEnough || call == mostCalls {
			return
		}
		before = took
	}
}

// ReadAhead reads what a search would read first if the job stopped now, and remembers it in place
// of what an earlier call has read. A later search has the same result as without it, but fetches
// only the records that are not remembered. A failure therefore only costs that search time.
//
// ReadAhead measures the ranges itself. A position without an offset stands for the end of its
// partition, which is where a job without a backlog will stop.
func (s *Session) ReadAhead(ctx context.Context, req Request) {
	ctx, cancel := context.WithTimeout(ctx, min(readAheadLimit, s.timeLimit(req)))
	defer cancel()
	req.Sample = nil
	req.Running = false
	p, err := s.begin(ctx, req)
	if err != nil {
		return
	}
	parallel.Do(func() { p.source.measure(ctx, nil) }, func() { p.target.measure(ctx, nil) })
	p.source.learned = cache{}
	p.target.learned = cache{}
	parallel.Each(len(p.topics), maxConcurrentReads, func(i int) {
		positions := p.positions[p.topics[i]]
		for n, at := range positions {
			end := p.source.ranges[at.TopicPartition].Stable
			if p.source.Uncommitted {
				end = p.source.ranges[at.TopicPartition].End
			}
			positions[n].Next = cmp.Or(at.Next, end)
		}
		if p.startCheck(ctx, p.topics[i], false).leavesJSON() {
			p.startCheck(ctx, p.topics[i], true)
		}
	})
	s.sourceCache = p.source.learned
	s.targetCache = p.target.learned
}

// Deliveries checks the topics concurrently.
func (s *Session) Deliveries(ctx context.Context, req Request) (map[offsetmap.TopicPartition]Result, error) {
	out := make(map[offsetmap.TopicPartition]Result, len(req.Positions))
	if len(req.Positions) == 0 {
		return out, nil
	}
	bounded, cancel := context.WithTimeout(ctx, s.timeLimit(req))
	defer cancel()
	p, err := s.begin(bounded, req)
	if err != nil {
		if ctx.Err() == nil && bounded.Err() != nil {
			err = errTime
		}
		return nil, err
	}
	p.source.ranges = req.Ranges
	p.target.measure(bounded, req.TargetTails)
	checks := p.checkTopics(bounded)
	for _, c := range checks { // one at a time, because this calls req.Sample
		for _, part := range c.parts {
			part.result = c.result(bounded, part)
		}
	}
	for _, c := range checks { // with the time that is left after every topic was checked
		c.continueCount(bounded)
		for _, part := range c.parts {
			part.result.ReadRecords = c.budget.usedRecords.Load()
			part.result.ReadBytes = c.budget.usedBytes.Load()
			part.result.Reencoded = c.reencoded
			out[part.TopicPartition] = part.result
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("search for delivered records: %w", err)
	}
	return out, nil
}

// A pass is one call of a session.
type pass struct {
	*Session
	Request
	samples        int // how many records before each C are searched for
	until          time.Time
	source, target *cluster
	topics         []string // sorted
	positions      map[string][]offsetmap.Position
}

// begin describes the topics of a request on both clusters. The context must have a deadline.
func (s *Session) begin(ctx context.Context, req Request) (*pass, error) {
	p := &pass{
		Session:   s,
		Request:   req,
		samples:   orDefault(s.bounds.Samples, defaultSamples),
		source:    newCluster(*s.Source, s.sourceCache),
		target:    newCluster(*s.Target, s.targetCache),
		positions: map[string][]offsetmap.Position{},
	}
	p.until, _ = ctx.Deadline()
	p.source.Uncommitted = req.Isolation != offsetmap.ReadCommitted
	p.target.Uncommitted = req.Running // an exactly-once sink commits at its next checkpoint
	if req.Sample != nil {
		p.source.ExcerptBytes = MostSampleBytes
	}
	for _, at := range req.Positions {
		p.positions[at.Topic] = append(p.positions[at.Topic], at)
	}
	p.topics = collect.SortedKeys(p.positions)
	targets := map[string]bool{}
	for _, topic := range p.topics {
		targets[req.TargetTopic(topic)] = true
	}
	var sourceErr, targetErr error
	parallel.Do(
		func() { sourceErr = p.source.describe(ctx, p.topics) },
		func() { targetErr = p.target.describe(ctx, collect.SortedKeys(targets)) },
	)
	return p, errors.Join(sourceErr, targetErr)
}

// checkTopics checks every topic. A running job may have read records that its sink has not written
// yet, so its topics with missing records are checked again for as long as their number falls.
func (p *pass) checkTopics(ctx context.Context) []*topicCheck {
	checks := make([]*topicCheck, len(p.topics))
	missing := slices.Repeat([]int{math.MaxInt}, len(checks))
	settled := make([]bool, len(checks))
	for {
		parallel.Each(len(checks), maxConcurrentReads, func(i int) {
			if settled[i] {
				return
			}
			checks[i] = p.checkTopic(ctx, p.topics[i])
			n := 0
			if checks[i].searched() {
				n = len(checks[i].search.missing)
			}
			settled[i] = !p.Running || n == 0 || n >= missing[i]
			missing[i] = n
		})
		if !slices.Contains(settled, false) || ctxtime.Sleep(ctx, inFlight) != nil {
			return checks
		}
		p.target.measure(ctx, nil)
	}
}
