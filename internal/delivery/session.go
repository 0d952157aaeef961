package delivery

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ReadsAhead is how often a cutover calls [Session.ReadAhead]. The second call is short, and reads
// what was written during the first.
const ReadsAhead = 2

// readAheadLimit limits each call of [Session.ReadAhead], which delays the stop of the job.
const readAheadLimit = 10 * time.Second

// A Session is a [Reader] that keeps its connections, and can read ahead of a search.
// It is not safe for concurrent use.
type Session struct {
	reader         *Reader
	hash           hasher
	source, target connection
}

// connection is what a session keeps of one cluster.
type connection struct {
	side   string
	client *kgo.Client
	known  *memory
}

// Open returns a session, which the caller must close. It does not contact the clusters.
func (r *Reader) Open() (*Session, error) {
	source, err := connect("source", r.source)
	if err != nil {
		return nil, err
	}
	target, err := connect("target", r.target)
	if err != nil {
		source.client.Close()
		return nil, err
	}
	return &Session{reader: r, hash: newHasher(), source: source, target: target}, nil
}

func connect(side string, opts []kgo.Opt) (connection, error) {
	// The caller's options must not turn this client into a consumer.
	client, err := kgo.NewClient(append(slices.Clone(opts), kgo.ConsumeTopics(), kgo.DisableClientMetrics())...)
	if err != nil {
		return connection{}, fmt.Errorf("%s client: %w", side, err)
	}
	return connection{side: side, client: client, known: newMemory()}, nil
}

// Close closes the session's clients.
func (s *Session) Close() {
	s.source.client.Close()
	s.target.client.Close()
}

// ReadAhead reads what a search would read first if the job stopped now, and remembers it in place
// of what an earlier call has read. A later search has the same result as without it, but fetches
// only the records that are not remembered. A failure therefore only costs that search time.
//
// ReadAhead measures the ranges itself. A position without an offset stands for the end of its
// partition, which is where a job without a backlog will stop.
func (s *Session) ReadAhead(ctx context.Context, req Request) {
	ctx, cancel := context.WithTimeout(ctx, min(readAheadLimit, s.reader.within(len(req.Positions))))
	defer cancel()
	req.Ranges, req.TargetTails, req.Sample, req.Running = nil, nil, nil, false
	p, err := s.begin(ctx, req)
	if err != nil {
		return
	}
	parallel.Do(func() { p.source.measure(ctx, nil) }, func() { p.target.measure(ctx, nil) })
	p.source.learned, p.target.learned = newMemory(), newMemory()
	parallel.Each(len(p.topics), maxConcurrentReads, func(i int) {
		positions := p.positions[p.topics[i]]
		for n, at := range positions {
			if end, measured := p.source.readable(p.source.ranges[at.TopicPartition]); measured && at.Next.IsNone() {
				positions[n].Next, _ = offsetmap.Next(end)
			}
		}
		if p.start(ctx, i, false).leavesJSON() {
			p.start(ctx, i, true)
		}
	})
	s.source.known, s.target.known = p.source.learned, p.target.learned
}

// Deliveries checks the topics concurrently.
func (s *Session) Deliveries(ctx context.Context, req Request) (map[offsetmap.TopicPartition]Result, error) {
	out := make(map[offsetmap.TopicPartition]Result, len(req.Positions))
	if len(req.Positions) == 0 {
		return out, nil
	}
	bounded, cancel := context.WithTimeout(ctx, s.reader.within(len(req.Positions)))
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
	checks := make([]*topicCheck, len(p.topics))
	check := func(i int) {
		checks[i] = searchTopic(bounded, func(asJSON bool) *topicCheck { return p.start(bounded, i, asJSON) })
	}
	parallel.Each(len(checks), maxConcurrentReads, check)
	if req.Running {
		awaitInFlight(bounded, p.target, checks, check)
	}
	for _, l := range checks { // one at a time, because this calls req.Sample
		l.found = l.results(bounded)
	}
	for _, l := range checks { // with the time that is left after every topic was checked
		l.continueCount(bounded, p.source, p.target)
	}
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("search for delivered records: %w", err)
	}
	for _, l := range checks {
		for tp, d := range l.found {
			d.ReadRecords, d.ReadBytes = l.budget.usedRecords.Load(), l.budget.usedBytes.Load()
			d.Reencoded = l.reencoded
			out[tp] = d
		}
	}
	return out, nil
}

// pass is one call of a session.
type pass struct {
	session        *Session
	request        Request
	until          time.Time
	source, target *cluster
	topics         []string // sorted
	positions      map[string][]offsetmap.Position
}

// begin describes the topics of a request on both clusters. The context must have a deadline.
func (s *Session) begin(ctx context.Context, req Request) (*pass, error) {
	isolation := offsetmap.ReadCommitted
	if req.Running { // an exactly-once sink commits at its next checkpoint
		isolation = offsetmap.ReadUncommitted
	}
	p := &pass{session: s, request: req, source: newCluster(s.source, req.Isolation), target: newCluster(s.target, isolation), positions: map[string][]offsetmap.Position{}}
	p.until, _ = ctx.Deadline()
	for _, at := range req.Positions {
		p.positions[at.Topic] = append(p.positions[at.Topic], at)
	}
	p.topics = slices.Sorted(maps.Keys(p.positions))
	targets := map[string]bool{}
	for _, topic := range p.topics {
		targets[req.TargetTopic(topic)] = true
	}
	var sourceErr, targetErr error
	parallel.Do(
		func() { sourceErr = p.source.describe(ctx, p.topics) },
		func() { targetErr = p.target.describe(ctx, slices.Sorted(maps.Keys(targets))) },
	)
	return p, errors.Join(sourceErr, targetErr)
}

// start begins the check of the ith topic.
func (p *pass) start(ctx context.Context, i int, asJSON bool) *topicCheck {
	name, reader := p.topics[i], p.session.reader
	partitions := max(len(p.positions[name]), len(p.target.described[p.request.TargetTopic(name)].Partitions))
	l := &topicCheck{request: p.request, samples: reader.bounds.Samples, hash: p.session.hash, name: name, positions: p.positions[name], budget: reader.budget(partitions, p.until)}
	l.hash.asJSON = asJSON
	l.start(ctx, p.source, p.target)
	return l
}
