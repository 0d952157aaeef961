package proof

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Run reads the source from the cutover offset to its fixed end, and the target from its
// recorded end on, until every partition is decided, Bound or Quiet has passed,
// or ctx ends. It writes to neither cluster and leaves no goroutine behind.
//
// A partition is decided when the target has every required record and has been read up to
// an end offset that was measured afterwards, so that existing duplicates are counted. A
// partition that fails is read just as far, to complete its counts.
//
// An error means that nothing could be compared: the options are invalid, a cluster is
// unreachable, or a topic cannot be described. An error that wraps ctx's error comes with
// a report of the progress so far. A problem with one partition is in that partition's
// report.
func Run(ctx context.Context, o Options) (Report, error) {
	if err := o.validate(); err != nil {
		return Report{}, fmt.Errorf("proof options: %w", err)
	}
	o.setDefaults()
	bounded, cancel := context.WithTimeout(ctx, o.Bound)
	defer cancel()
	r, err := prepare(bounded, &o)
	if err != nil {
		return Report{}, err
	}
	defer r.close()
	if err := r.reread(bounded); err != nil {
		return Report{}, err
	}
	r.watch(bounded)
	var parts []PartitionReport
	for _, p := range r.parts {
		p.mu.Lock()
		if !p.decided {
			p.endAtTargetPosition()
			p.decide()
		}
		parts = append(parts, p.report)
		p.mu.Unlock()
	}
	r.reportMarks()
	r.concludeByKey(bounded, parts)
	r.markAgreements(ctx, parts)
	for i, p := range r.parts {
		parts[i].Epochs = r.epochsOf(p)
		if r.lacksNeededEpoch(p, parts[i].Counts.Copied) {
			parts[i].MustRepeat = true
			parts[i].Epochs = r.firstEpochs[p.Source]
		}
	}
	report := Conclude(parts)
	if o.Until.Kind == CaughtUp && !r.caughtUp && report.Outcome == Proven {
		report.Outcome = NotProven
	}
	if err := ctx.Err(); err != nil {
		return report, fmt.Errorf("the comparison was stopped: %w", err)
	}
	return report, nil
}

// runner is one call of Run.
type runner struct {
	*Options
	clusterPair
	parts       []*partition
	attempts    attempts
	memory      memory
	admission   admission
	digester    *Digester
	firstEpochs map[offsetmap.TopicPartition]Epochs // by source partition, from before the marks were checked

	running   sync.WaitGroup // every goroutine of watch
	restarts  chan struct{}  // signals that a partition needs an aligner or a restart
	undecided atomic.Int64
	finished  chan struct{} // closed when every partition is decided

	lagged         bool // the latest replication lag was not zero
	measuredAtEnd  bool // every partition was decided before the latest measurement
	progressed     int64
	lastProgressed time.Time
	lastProgress   Progress
	movingEnds
}

// prepare describes the topics, creates the clients and reads the log offsets. The caller closes the runner.
func prepare(ctx context.Context, o *Options) (_ *runner, err error) {
	r := &runner{
		Options: o, digester: NewDigester(o.Ignore), lastProgressed: time.Now(), progressed: -1,
		parts: make([]*partition, len(o.Partitions)), attempts: make(attempts, len(o.Partitions)),
		finished: make(chan struct{}), restarts: make(chan struct{}, 1),
	}
	var names topicNames
	for _, p := range o.Partitions {
		names.add(sourceSide, p.Source.Topic)
		names.add(targetSide, p.Target.Topic)
	}
	if r.clusterPair, err = openClusters(ctx, &o.Source, &o.Target, names, o.readLimit()); err != nil {
		return nil, err
	}
	if err := r.measure(ctx); err != nil {
		r.close()
		return nil, err
	}
	for _, c := range r.sides() {
		c.newStream(o, func() func(int, *kafkaread.Piece) { return r.taker(c.side) }, func(id int, err error, stopped bool) {
			p := r.attempts.of(id)
			p.failedToRead(c.side, err, stopped)
			r.update(p)
		})
	}
	r.guessStarts(ctx)
	for i, spec := range o.Partitions {
		r.admission.enqueue(r.newAttempt(i, spec, restartFacts{hasUntimedRecords: spec.From != nil && spec.From.Untimed}, nil))
	}
	if o.Incremental {
		r.admission.putOldestFirst()
	}
	r.noteUnmeasured()
	r.undecided.Store(int64(len(r.parts)))
	return r, nil
}

// watch reads until nothing more needs to be read or the context ends.
func (r *runner) watch(ctx context.Context) {
	ctx, stop := context.WithCancel(ctx)
	defer r.running.Wait()
	defer stop()
	for _, c := range r.sides() {
		r.running.Go(func() { c.stream.Run(ctx) })
	}
	searches := make(slots, searchConcurrency)
	rechecks := make(slots, recheckConcurrency)
	aligners := make(slots, alignConcurrency)
	marked := time.Now()
	r.measuredAt = marked
	halfTime, recheckEarly := marked.Add(r.Bound/2), sync.OnceFunc(r.recheckEarly)
	tick := time.Tick(r.Interval)
	for room := int64(admittedRecords); ; room = 0 {
		if r.Incremental && time.Now().After(halfTime) {
			recheckEarly()
		}
		done := r.evaluateAll()
		if done && r.lagged && !r.measuredAtEnd { // the target was completed after the last measurement
			r.measureAll(ctx)
			r.evaluateAll()
		}
		if waitedInVain := r.endsWait(time.Since(r.lastProgressed)) && !r.skipHandled(); done || waitedInVain {
			return
		}
		r.admission.admit(room)
		if r.advanceRun() {
			return
		}
		r.resolve()
		r.search(ctx, searches)
		r.recheck(ctx, rechecks)
		for woken := true; woken; {
			r.restart(ctx, aligners)
			select {
			case <-ctx.Done():
				return
			case <-r.restarts:
			case <-r.finished:
				woken = false
			case <-tick:
				woken = false
			}
		}
		if time.Since(marked) >= r.MarkInterval {
			r.reportMarks()
			marked = time.Now()
		}
		r.measureIfNeeded(ctx)
	}
}

// slots bounds the jobs of one kind that run at a time. Each of them holds one element.
type slots chan struct{}

// background runs a job once it has a slot.
func (r *runner) background(s slots, job func()) {
	r.running.Go(func() {
		s <- struct{}{}
		job()
		<-s
	})
}

// measureIfNeeded reads the log end offsets, the target's first: see barrier. It seldom queries the
// brokers while no partition needs them. It discards the earlier end offsets, so that no
// decision uses stale values.
func (r *runner) measureIfNeeded(ctx context.Context) {
	r.source.ranges = nil
	r.target.ranges = nil
	if !r.lagIsDue() && !slices.ContainsFunc(r.parts, (*partition).needsEndOffsets) {
		return
	}
	// A measurement takes eight round trips, and the readers may decide the last partition meanwhile.
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	if r.undecided.Load() > 0 {
		r.running.Go(func() {
			select {
			case <-r.finished:
				stop()
			case <-ctx.Done():
			}
		})
	}
	r.measureAll(ctx)
	r.measuredAtEnd = r.measuredAtEnd && ctx.Err() == nil
}

func (r *runner) measureAll(ctx context.Context) {
	r.measuredAt = time.Now()
	r.measuredAtEnd = r.undecided.Load() == 0
	_ = r.measure(ctx) // each partition gets its own reason
	if ctx.Err() == nil {
		r.noteUnmeasured()
	}
}

// noteUnmeasured records in each partition why its log end offsets are unknown.
func (r *runner) noteUnmeasured() {
	for _, p := range r.parts {
		p.mu.Lock()
		p.source.err = cmp.Or(r.source.whyUnmeasured(p.Source), p.source.err)
		p.target.err = cmp.Or(r.target.whyUnmeasured(p.Target), p.target.err)
		p.mu.Unlock()
	}
}

// update decides a partition that is finished, and passes on the room that it no longer needs.
// The readers call it too, so that neither waits for the next measurement.
func (r *runner) update(p *partition) {
	p.mu.Lock()
	if p.skipsHandled {
		p.skipHandled()
	}
	if !p.decided && p.cmp.needsWindow && p.restartWith == nil {
		p.restartWith = new(p.learned)
	}
	// With a moving end, a partition that has left the order still needs its latest values at the last end offset.
	decided := p.leaveOrder() && !p.moving
	if !p.decided && p.isFinished() {
		decided = p.finish()
	}
	room := p.releaseRoom()
	needsAligner := p.alignment == alignDue && p.backlog.jobs < backlogJobs
	if needsRunner := p.restartWith != nil || needsAligner; needsRunner && !p.decided {
		kafkaread.Signal(r.restarts)
	}
	p.mu.Unlock()
	if room > 0 {
		r.admission.admit(room)
	}
	if decided {
		r.noteDecided()
	}
}

func (r *runner) noteDecided() {
	if r.undecided.Add(-1) == 0 {
		close(r.finished)
	}
}

// evaluateAll decides every partition that can be decided, and reports whether all are.
func (r *runner) evaluateAll() (done bool) {
	progress := Progress{Partitions: len(r.parts)}
	var progressed int64
	for _, p := range r.parts {
		if p.evaluate(r.target.bounds(p.Target), r.source.bounds(p.Source)) {
			r.noteDecided()
		}
		r.update(p)
		progressed += p.addProgress(&progress)
	}
	n := progress.Counts
	progressed += n.Copied + n.Altered + n.Repeated + n.Early
	works := progressed != r.progressed
	for _, p := range r.parts {
		works = p.hasBacklog(progressed != r.progressed) || works
	}
	if works {
		r.progressed = progressed
		r.lastProgressed = time.Now()
	}
	r.judged = n.Source - n.Pending
	if r.Progress != nil {
		if progress.ReplicationLag, progress.Measured = r.replicationLag(); progress.Measured {
			r.lagged = progress.ReplicationLag > 0
		}
		r.lastProgress = progress
		r.Progress(progress)
	}
	return progress.Decided == len(r.parts)
}

// resolve resumes the partitions whose position is out of range.
func (r *runner) resolve() {
	for _, p := range r.parts {
		for _, c := range r.sides() {
			if at, ok := p.resolve(c.side, c.bounds(p.name(c.side))); ok {
				p.cursors[c.side].Start(at, unknownOffset)
			}
		}
	}
}

// taker returns a function that feeds one side of the partitions, for one goroutine.
func (r *runner) taker(w sideID) func(int, *kafkaread.Piece) {
	var prints []Print
	return func(id int, piece *kafkaread.Piece) {
		p := r.attempts.of(id)
		if w == sourceSide && r.StampsUntimed && p.timestamps == Kept && p.meetsUntimed(piece.Records) {
			r.update(p)
			return
		}
		prints = r.digester.digestAll(prints, piece.Records, p.timestamps)
		p.take(w, fetched{prints: prints, next: piece.Next, markers: piece.Markers, logStart: piece.LogStart, last: piece.Last})
		r.update(p)
	}
}

// admission bounds the partitions that are read at full speed. Each of them may hold a whole
// batch of one side until the other side arrives, so reading all at once would take memory in
// proportion to their number.
//
// A partition counts only until it is decided or has to wait for anything but a fetch. It is
// then read on without counting, so that it never keeps another partition from being read.
type admission struct {
	mu      sync.Mutex
	waiting []*partition
	room    int64 // in records
}

const (
	// admittedRecords is the room for all partitions. Each takes as much as it has records, within bounds.
	admittedRecords      = 16 * maxWeight
	minWeight, maxWeight = 64, 1 << 12
)

// enqueue adds a partition that has not been started. A brief partition takes no room, because
// its run may need a first record of every partition.
func (a *admission) enqueue(p *partition) {
	if !p.stopsAtLastRequired {
		p.weight = min(max(p.end-p.source.position, minWeight), maxWeight)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.waiting = append(a.waiting, p)
}

// putOldestFirst sorts the partitions by the time of their last compared record, and else at random.
func (a *admission) putOldestFirst() {
	w, noMark := a.waiting, new(Mark)
	rand.Shuffle(len(w), func(i, j int) { w[i], w[j] = w[j], w[i] })
	slices.SortStableFunc(w, func(p, q *partition) int {
		return cmp.Compare(cmp.Or(p.From, noMark).Timestamp, cmp.Or(q.From, noMark).Timestamp)
	})
}

// admit adds room, and starts the partitions that fit.
func (a *admission) admit(room int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for a.room += room; a.room > 0 && len(a.waiting) > 0; a.waiting = a.waiting[1:] {
		a.room -= a.waiting[0].start()
	}
}

// start begins to read the partition, and returns the room that it takes.
func (p *partition) start() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.decided {
		return 0
	}
	p.cursors[sourceSide].Start(p.source.position, p.sourceRange.end)
	p.cursors[targetSide].Start(p.target.position, p.targetRange.end)
	p.admitted = true
	return p.weight
}

// releaseRoom returns the partition's room, once it no longer needs it.
func (p *partition) releaseRoom() int64 {
	if !p.admitted {
		return 0
	}
	if !p.decided {
		stuck := p.source.failing || p.target.failing
		expectsRecords := p.source.expectsRecords() || p.target.expectsRecords()
		if expectsRecords && !stuck && !p.cmp.Reached() {
			return 0
		}
		p.cmp.queue.trim()
	}
	p.admitted = false
	return p.weight
}

// expectsRecords reports whether more records are on their way.
func (s *logSide) expectsRecords() bool {
	return !s.last && !s.held && !s.failing && !s.outOfRange && s.fatal == nil
}
