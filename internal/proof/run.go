package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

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
	if err := r.reread(bounded); err != nil {
		r.close()
		return Report{}, err
	}
	stopped := r.watch(bounded)
	var parts []PartitionReport
	for _, p := range r.parts {
		p.mu.Lock()
		if !p.decided {
			p.endAtTargetPosition()
			p.decide(&o)
		}
		parts = append(parts, p.report)
		p.mu.Unlock()
	}
	if o.Marks != nil {
		r.reportMarks()
	}
	if o.Round != nil {
		cancel() // only rounds wait for latest values
	}
	r.concludeByKey(bounded, parts)
	report := Conclude(parts)
	if o.Until.kind == untilCaughtUp && !r.caughtUp && report.Outcome == Proven {
		report.Outcome = NotProven
	}
	if stopped != nil {
		return report, stopped
	}
	if err := ctx.Err(); err != nil {
		return report, fmt.Errorf("the comparison was stopped: %w", err)
	}
	return report, nil
}

// runner is one run.
type runner struct {
	*Options
	parts          []*partition
	memory         memory
	attempts       attempts
	policies       [2]map[string]Topic
	restarts       chan struct{} // signals that a partition needs an aligner or a restart
	readers        [2]*reader
	topics         [2][]string
	ranges         [2]map[offsetmap.TopicPartition]offsetmap.Range
	admission      admission
	undecided      atomic.Int64
	finished       chan struct{} // closed when every partition is decided
	lagged         bool          // the latest replication lag was not zero
	measuredAtEnd  bool          // every partition was decided before the latest measurement
	progressed     int64
	lastProgressed time.Time
	lastProgress   Progress
	pace           *pace
	digester       *Digester
	rounds
}

func (r *runner) cluster(w sideID) *Cluster {
	if w == sourceSide {
		return &r.Source
	}
	return &r.Target
}

// prepare reads the log offsets, describes the topics and creates the clients.
func prepare(ctx context.Context, o *Options) (*runner, error) {
	r := &runner{Options: o, lastProgressed: time.Now(), progressed: -1, finished: make(chan struct{}), restarts: make(chan struct{}, 1)}
	r.topics[sourceSide] = topicsOf(o.Partitions, func(p Partition) offsetmap.TopicPartition { return p.Source })
	r.topics[targetSide] = topicsOf(o.Partitions, func(p Partition) offsetmap.TopicPartition { return p.Target })
	var unmeasured [2]error
	for _, w := range []sideID{targetSide, sourceSide} {
		var err error
		if r.policies[w], err = describe(ctx, w, *r.cluster(w), r.topics[w]); err != nil {
			return nil, err
		}
		r.ranges[w], unmeasured[w] = r.cluster(w).measure(ctx, r.topics[w])
		if unmeasured[w] != nil && len(r.ranges[w]) == 0 {
			return nil, fmt.Errorf("%s log ends: %w", w, unmeasured[w])
		}
	}
	r.pace = newPace(o.BytesPerSecond)
	r.digester = NewDigester(o.Ignore)
	for _, w := range []sideID{sourceSide, targetSide} {
		var err error
		if r.readers[w], err = r.newReader(w); err != nil {
			r.close()
			return nil, err
		}
	}
	r.guessStarts(ctx)
	r.parts, r.attempts = make([]*partition, len(o.Partitions)), make(attempts, len(o.Partitions))
	for i, spec := range o.Partitions {
		r.admission.enqueue(r.newAttempt(i, spec, restartFacts{hasUntimedRecords: spec.From != nil && spec.From.Untimed}, nil))
	}
	r.note(sourceSide, unmeasured[sourceSide])
	r.note(targetSide, unmeasured[targetSide])
	r.undecided.Store(int64(len(r.parts)))
	return r, nil
}

func (r *runner) close() {
	for _, reader := range r.readers {
		if reader != nil {
			reader.conn.close()
		}
	}
}

// watch reads until nothing more needs to be read or the context ends. An error
// comes from a round.
func (r *runner) watch(ctx context.Context) error {
	reading, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	for _, reader := range r.readers {
		wg.Go(func() { reader.stream.Run(reading) })
	}
	searches, rechecks := make(chan struct{}, searchConcurrency), make(chan struct{}, recheckConcurrency)
	aligners := make(chan struct{}, alignConcurrency)
	defer func() {
		stop()
		wg.Wait()
		r.close()
	}()
	marked := time.Now()
	r.measuredAt = marked
	tick := time.NewTicker(r.Interval)
	defer tick.Stop()
	for room := int64(admittedRecords); ; room = 0 {
		done := r.evaluateAll()
		if done && r.lagged && !r.measuredAtEnd { // the target was completed after the last measurement
			r.measureAll(reading)
			r.evaluateAll()
		}
		if r.isQuiet() || done {
			return nil
		}
		r.admission.admit(room)
		if done, err := r.advanceRun(reading); done || err != nil {
			return err
		}
		r.resolve()
		r.search(reading, &wg, searches)
		r.recheck(reading, &wg, rechecks)
		for woken := true; woken; {
			r.restart(reading, &wg, aligners)
			select {
			case <-ctx.Done():
				return nil
			case <-r.restarts:
			case <-r.finished:
				woken = false
			case <-tick.C:
				woken = false
			}
		}
		if r.Marks != nil && time.Since(marked) >= r.MarkInterval {
			r.reportMarks()
			marked = time.Now()
		}
		r.measure(reading)
	}
}

// measure reads the log end offsets, the target's first: see barrier. It seldom queries the
// brokers while no partition needs them. It discards the earlier end offsets, so that no
// decision uses stale values.
func (r *runner) measure(ctx context.Context) {
	r.ranges = [2]map[offsetmap.TopicPartition]offsetmap.Range{}
	if !r.lagIsDue() && !slices.ContainsFunc(r.parts, (*partition).needsEndOffsets) {
		return
	}
	// A measurement takes eight round trips, and the readers may decide the last partition meanwhile.
	ctx, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	if r.undecided.Load() > 0 {
		wg.Go(func() {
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
	r.measuredAt, r.measuredAtEnd = time.Now(), r.undecided.Load() == 0
	for _, w := range []sideID{targetSide, sourceSide} {
		var err error
		r.ranges[w], err = kafkaread.Ranges(ctx, r.cluster(w).Admin, r.topics[w]...)
		if ctx.Err() == nil {
			r.note(w, err)
		}
	}
}

var errNoPartition = errors.New("the partition does not exist")

// note records in each partition why its log end offsets are unknown.
func (r *runner) note(w sideID, err error) {
	var unmeasured *kafkaread.UnmeasuredError
	errors.As(err, &unmeasured)
	for _, p := range r.parts {
		if reason := unmeasured.Reason(p.name(w)); reason != nil {
			p.fail(w, reason, false)
		} else if _, there := r.ranges[w][p.name(w)]; !there {
			p.fail(w, errNoPartition, false)
		}
	}
}

// update decides a partition that is finished, and passes on the room that it no longer needs.
// The readers call it too, so that neither waits for the next measurement.
func (r *runner) update(p *partition) {
	p.mu.Lock()
	decided := p.leaveOrder(r.Options) && !p.moving || !p.decided && p.isFinished(r.Options) && p.finish(r.Options)
	room := p.releaseRoom()
	restarts := !p.decided && (p.restartWith != nil || p.alignment == alignDue && p.backlog.jobs < backlogJobs)
	p.mu.Unlock()
	if restarts {
		select {
		case r.restarts <- struct{}{}:
		default:
		}
	}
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
		if p.evaluate(r.Options, r.ranges[targetSide][p.Target], r.ranges[sourceSide][p.Source]) {
			r.noteDecided()
		}
		r.update(p)
		s := p.progressState()
		progress.Counts = progress.Counts.Plus(s.counts)
		progress.Lag, progress.Unread = progress.Lag+s.lag, progress.Unread+s.unread
		progressed += s.counts.Copied + s.counts.Altered + s.counts.Repeated + s.counts.Early + s.read
		if s.decided {
			progress.Decided++
		} else {
			progress.WaitsFor = cmp.Or(progress.WaitsFor, p.Source)
		}
	}
	works := progressed != r.progressed
	for _, p := range r.parts {
		works = p.hasBacklog(r.Options, progressed != r.progressed) || works
	}
	if works {
		r.progressed, r.lastProgressed = progressed, time.Now()
	}
	r.judged = progress.Counts.Source - progress.Counts.Pending
	if r.Progress != nil {
		progress.ReplicationLag, progress.Measured = r.replicationLag()
		r.lagged = progress.ReplicationLag > 0 || r.lagged && !progress.Measured
		r.lastProgress = progress
		r.Progress(progress)
	}
	return progress.Decided == len(r.parts)
}

func (r *runner) isQuiet() bool {
	return r.endsWait(time.Since(r.lastProgressed))
}

// resolve resumes the partitions whose position is out of range.
func (r *runner) resolve() {
	for _, p := range r.parts {
		for w, cursor := range p.cursors {
			if at, ok := p.resolve(sideID(w), r.ranges[w][p.name(sideID(w))]); ok {
				cursor.Start(at)
			}
		}
	}
}

// reader reads one side of all partitions with one client.
type reader struct {
	conn    Connection
	fetcher *kafkaread.Fetcher
	stream  *kafkaread.Stream
}

const (
	// A log that was read to its end is polled pollsPerInterval times in each Interval, and
	// at least once in slowestPoll.
	pollsPerInterval = 4
	slowestPoll      = 250 * time.Millisecond
)

func (r *runner) newReader(w sideID) (*reader, error) {
	taker := func() func(int, *kafkaread.Piece) { return r.taker(w) }
	return openReader(w, *r.cluster(w), r.pace, r.Interval, taker, func(id int, err error, stopped bool) {
		p := r.attempts.of(id)
		p.failedToRead(w, err, stopped)
		r.update(p)
	})
}

// openReader connects to one side. The callbacks are those of [kafkaread.Streaming].
func openReader(w sideID, c Cluster, pace *pace, interval time.Duration, taker func() func(int, *kafkaread.Piece), failed func(int, error, bool)) (*reader, error) {
	conn, err := c.connect(w, pace)
	if err != nil {
		return nil, err
	}
	o := kafkaread.Streaming{
		Isolation: isolation(c.Isolation), Poll: min(interval/pollsPerInterval, slowestPoll),
		Taker: taker, Failed: failed,
	}
	if pace != nil {
		o.Wait = pace.wait
	}
	return &reader{conn: conn, fetcher: conn.Fetcher, stream: conn.Fetcher.Stream(o)}, nil
}

func isolation(i offsetmap.Isolation) kgo.IsolationLevel {
	if i == offsetmap.ReadCommitted {
		return kgo.ReadCommitted()
	}
	return kgo.ReadUncommitted()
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
		prints = slices.Grow(prints[:0], len(piece.Records))[:len(piece.Records)]
		for i := range piece.Records {
			r.digester.digest(&prints[i], &piece.Records[i], p.timestamps)
		}
		p.take(w, fetched{prints: prints, next: piece.Next, markers: piece.Markers, logStart: piece.LogStart, last: piece.Last})
		r.update(p)
	}
}

// meetsUntimed asks for a restart if a source record from C on has no timestamp. It reports whether
// the partition will be restarted, and must therefore read no further.
func (p *partition) meetsUntimed(records []kafkaread.Record) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range records {
		if records[i].Timestamp < 0 && records[i].Offset >= p.next {
			p.restartWith = &restartFacts{hasUntimedRecords: true, alignsByContent: p.learned.alignsByContent}
			break
		}
	}
	return p.restartWith != nil
}

// failedToRead notes a stream's error. An out-of-range offset is checked against fresh bounds.
// Any other error that stops the stream ends the partition.
func (p *partition) failedToRead(w sideID, err error, stopped bool) {
	if errors.Is(err, kerr.OffsetOutOfRange) {
		p.outOfRange(w)
		return
	}
	p.fail(w, err, stopped)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.side(w).failing = true
}

// scan calls fn with each readable record of one side at [from, to), in order, until fn asks to
// stop. Each fetch is limited to the given number of bytes.
func (r *runner) scan(ctx context.Context, p *partition, w sideID, from, to int64, most int32, fn func(Print) (over bool)) error {
	_, err := r.readers[w].fetcher.Scan(ctx, p.name(w), from, to, kafkaread.Reading{
		Isolation: isolation(r.cluster(w).Isolation), Bytes: most,
		Ahead: func() error {
			r.pace.wait(ctx)
			return ctx.Err()
		},
	}, func(rec *kafkaread.Record) bool { return !fn(r.digester.printOf(rec, p.timestamps)) })
	return err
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
	for w, cursor := range p.cursors {
		if end, known := [...]offsetmap.Range{sourceSide: p.sourceRange, targetSide: p.targetRange}[w].End.Value(); known {
			cursor.Expect(end)
		}
		cursor.Start(p.side(sideID(w)).position)
	}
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
		if !stuck && (p.source.expectsRecords() || p.target.expectsRecords()) && !p.cmp.Reached() {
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
