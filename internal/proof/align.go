package proof

import (
	"cmp"
	"context"
	"math/bits"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The copy of a partition's first records is found by its content. Usually it is obvious from
// the first fetches of both logs; see [partition.alignByFirstFetches]. Otherwise an aligner reads
// them separately, and the partition is restarted with the result.
//
// An alignment only leaves out a prefix of the target, so it cannot hide a missing record. One
// that is wrong cannot fail a complete copy either; see [firstSkip].

// Alignment is a pair of offsets from which both logs are compared.
type Alignment struct {
	Source int64 `json:"source"`
	// Target is below the log start if copies may have expired.
	Target int64 `json:"target"`
	// Ambiguous says that copies of earlier source records may stand in for the compared ones.
	Ambiguous bool `json:"ambiguous"`
	// Guessed says that equal records allow other alignments, and that the logs do not agree for
	// long enough to rule those out.
	Guessed bool `json:"guessed"`
	// Begins is unused. Checkpoints of earlier releases have it.
	Begins int64 `json:"begins"`
}

// alignState says how far the alignment of a partition is.
type alignState uint8

const (
	aligned alignState = iota
	alignByFetches
	alignDue
	alignRunning
)

const (
	alignConcurrency = 64
	alignBytes       = 64 << 10
	// alignPatience is how many target records an alignment passes before it tries another way.
	alignPatience = 1024
)

// sample is the first records of a log, at most certainRun. It finds them in another log with the
// Shift-And algorithm.
type sample struct {
	records        []Print
	positions      map[sum]uint64 // one bit for each position with the sum
	oldest, newest int64          // timestamps

	runs        uint64 // bit n is set if the records seen last are the first n+1 of the sample
	once, twice uint64 // the positions whose records were seen at least that often
	seen        int
	offsets     [certainRun]int64 // of the records seen last
}

func newSample(records []Print) *sample {
	s := &sample{records: records, positions: make(map[sum]uint64, len(records))}
	for i, r := range records {
		s.positions[r.sum] |= 1 << i
		if i == 0 {
			s.oldest, s.newest = r.parts.time, r.parts.time
		}
		s.oldest, s.newest = min(s.oldest, r.parts.time), max(s.newest, r.parts.time)
	}
	return s
}

// see returns the longest run of the sample's first records that ends with r.
func (s *sample) see(r Print) sampleRun {
	at := s.positions[r.sum]
	s.runs, s.once, s.twice = (s.runs<<1|1)&at, s.once|at, s.twice|s.once&at
	s.offsets[s.seen%certainRun] = r.offset
	s.seen++
	n := bits.Len64(s.runs)
	return sampleRun{n, s.offsets[(s.seen-n)%certainRun]}
}

// sampleRun is a run of a sample's first records in another log.
type sampleRun struct {
	length int
	offset int64
}

func (s *sample) isWhole(m sampleRun) bool { return m.length == len(s.records) }

func (s *sample) hasEqualRecords() bool { return len(s.positions) < len(s.records) }

// isPeriodic reports whether the sample repeats a shorter sequence.
func (s *sample) isPeriodic() bool {
	n := len(s.records)
	for period := 1; 2*period <= n && s.hasEqualRecords(); period++ {
		if slices.EqualFunc(s.records[period:], s.records[:n-period], func(a, b Print) bool { return a.sum == b.sum }) {
			return true
		}
	}
	return false
}

// isUnique reports whether the whole sample is unlikely to occur twice in a log.
func (s *sample) isUnique() bool { return len(s.records) == certainRun && !s.isPeriodic() }

// alignByFirstFetches aligns the partition if the target's first records leave no doubt: after a
// few that are not in the source's sample, they begin with the sample.
func (p *partition) alignByFirstFetches() {
	c := p.cmp
	if p.alignment != alignByFetches || c.queue.len() == 0 && !p.target.last || c.src.len() < certainRun && !p.ended {
		return
	}
	first := make([]Print, min(c.Required(), certainRun))
	for i := range first {
		first[i] = c.src.record(i)
	}
	s := newSample(first)
	for q := &c.queue; q.len() > 0 && s.positions[q.front().record.sum] == 0; q.pop() {
		p.passed++
		c.tally.read--
		if p.passed > alignPatience || q.front().hole > 0 || p.next == 0 && q.front().record.parts.time > s.newest {
			p.alignment = alignDue
			return
		}
	}
	n := min(len(first), c.queue.len())
	if n < len(first) && !p.target.last {
		return
	}
	queued := c.queue.items[c.queue.from:][:n]
	targetStart, _ := p.targetRange.Start.Value()
	certain := p.next == 0 && targetStart == 0 || n == len(first) && s.isUnique() || p.timestamps == Kept && !s.hasEqualRecords()
	if n == 0 || !certain || p.learned.sourceRepeats || !slices.EqualFunc(queued, first[:n], func(t item, r Print) bool { return t.record.sum == r.sum }) {
		p.alignment = alignDue
		return
	}
	p.targetEnd, p.firstRead = queued[0].record.offset, queued[0].record.offset
	p.alignment, p.Align, p.Start.Target, p.TargetEnd = aligned, false, p.targetEnd, nextOffset(p.targetEnd)
	c.paused = false
	c.drain()
}

// aligner finds the start of a copy by reading both logs.
type aligner struct {
	logs
	stamped       bool
	sourceRepeats bool  // see [restartFacts]
	earlierBelow  int64 // see [Options.Since]
	// from..end-1 are the compared source offsets. The others are the bounds of the readable logs.
	from, end                                      int64
	sourceStart, sourceEnd, targetStart, targetEnd int64
}

// copyStart is the result of an aligner.
type copyStart struct {
	Alignment
	// firstCopied is the source offset of the target's first copy, if it is not that of the first record.
	firstCopied int64
	// earlierStart is an earlier target offset at which the copy may begin, or unknownOffset.
	earlierStart int64
	// hasEqualRecords says that the source has equal records near the start.
	hasEqualRecords bool
	// sharesTimestamp says that the timestamps of the first source records do not rise, so earlier ones may have them too.
	sharesTimestamp bool
	// hasWholeSample says that the target has the source's sample without an interruption.
	hasWholeSample bool
	// hasSampleTwice says that the target has the whole sample before the start too.
	hasSampleTwice bool
	// mayBeEarlierCopy says that the target's first run may be the copy of earlier records.
	mayBeEarlierCopy bool
	// maxTooEarly is how many records the start may be too early, because the source repeats a sequence,
	// and the target has lost so many offsets before it.
	maxTooEarly int64
}

func (a aligner) sample(ctx context.Context, w sideID, from, to int64) (*sample, error) {
	var records []Print
	err := a.scan(ctx, w, from, to, alignBytes, func(r Print) bool {
		records = append(records, r)
		return len(records) == certainRun
	})
	return newSample(records), err
}

// longest returns the longest run of a sample in a part of the source. Of several whole runs, it
// takes the last one that follows at most so many records. It leaves in the sample which of its
// records it has seen.
func (a aligner) longest(ctx context.Context, s *sample, from, to, most int64) (best sampleRun, err error) {
	s.runs, s.once, s.twice, s.seen = 0, 0, 0, 0
	err = a.scan(ctx, sourceSide, from, to, searchBytes, func(r Print) bool {
		run := s.see(r)
		before := int64(s.seen - run.length)
		if run.length > best.length || s.isWhole(run) && before <= most {
			best = run
		}
		return s.isWhole(best) && before > most
	})
	return best, err
}

// longestEarlier returns the longest run of a sample before the compared source records.
func (a aligner) longestEarlier(ctx context.Context, s *sample) (sampleRun, error) {
	from := a.sourceStart
	if !a.stamped && s.oldest >= 0 { // an equal record has the same timestamp
		offset, _, err := a.since(ctx, sourceSide, s.oldest)
		if err != nil {
			return sampleRun{}, err
		}
		from = max(from, offset)
	}
	return a.longest(ctx, s, from, a.from, 0)
}

// count returns the number of readable records at the offsets from..to-1.
func (a aligner) count(ctx context.Context, w sideID, from, to int64) (n int64, err error) {
	err = a.scan(ctx, w, from, to, searchBytes, func(Print) bool {
		n++
		return false
	})
	return n, err
}

// sampleMatches is what the target has of the source's sample. An index counts the target's records, and
// the offsets before the search.
type sampleMatches struct {
	best      sampleRun // the most likely copy of the sample's first records
	bestIndex int64
	atEnd     bool  // best ends with the target's last record
	first     int64 // the first copy of the sample's first record, or unknownOffset
	implied   int64 // the start that the first copy of any sample record implies, or unknownOffset
	position  int   // of that record in the sample
	lastIndex int64 // of the last copy of any sample record
	adjacent  bool  // two records of the sample follow each other

	isRepeated bool  // best is not the first whole run
	atLikely   int64 // the offset at the likely index, if it has the sample's first record, or unknownOffset
}

// findSample searches the target for the source's sample, from an offset on. Of several whole runs, it
// takes the last one up to the index likely.
func (a aligner) findSample(ctx context.Context, s *sample, from, likely int64) (sampleMatches, error) {
	x := sampleMatches{first: unknownOffset, implied: unknownOffset, atLikely: unknownOffset}
	var previous uint64
	var newer int // records in a row that are newer than the sample
	err := a.scan(ctx, targetSide, from, a.targetEnd, alignBytes, func(r Print) bool {
		at, run := s.positions[r.sum], s.see(r)
		index := from + int64(s.seen-run.length)
		if at != 0 {
			x.lastIndex = from + int64(s.seen) - 1
		}
		if at != 0 && x.implied < 0 {
			x.position = bits.TrailingZeros64(at)
			x.implied = max(from, r.offset-int64(x.position))
		}
		if at&1 != 0 && from+int64(s.seen)-1 == likely {
			x.atLikely = r.offset
		}
		if at&1 != 0 && x.first < 0 {
			x.first = r.offset
		}
		if x.atEnd = run.length > x.best.length || s.isWhole(run) && index <= likely; x.atEnd {
			x.isRepeated, x.best, x.bestIndex = s.isWhole(x.best), run, index
		}
		x.adjacent, previous = x.adjacent || previous<<1&at != 0, at
		if newer++; r.parts.time <= s.newest {
			newer = 0
		}
		switch {
		case s.isWhole(x.best):
			return x.bestIndex >= likely || index > likely
		case a.from == 0:
			return newer > 0 || a.targetStart == 0 && at != 0
		}
		return newer > alignPatience
	})
	return x, err
}

// likelyStart returns the index at which an exact copy begins, and how many source records precede the
// compared ones. The target is counted from an offset on.
func (a aligner) likelyStart(ctx context.Context, from int64) (index, earlier int64, err error) {
	var readable int64
	if earlier = a.from; (a.stamped || a.sourceRepeats) && a.from > a.sourceStart {
		readable, err = a.count(ctx, sourceSide, a.sourceStart, a.from)
		earlier = a.sourceStart + readable
	}
	source, sourceErr := a.count(ctx, sourceSide, max(a.from, a.sourceStart), a.sourceEnd)
	target, targetErr := a.count(ctx, targetSide, from, a.targetEnd)
	return min(earlier, from+target-source), earlier, cmp.Or(err, sourceErr, targetErr)
}

func (a aligner) run(ctx context.Context) (copyStart, error) {
	out := copyStart{Alignment: Alignment{Source: a.from, Target: a.targetEnd}, earlierStart: unknownOffset}
	from := max(a.from, a.sourceStart)
	s, err := a.sample(ctx, sourceSide, from, a.end)
	if err != nil || len(s.records) == 0 {
		return out, err
	}
	target, err := a.sample(ctx, targetSide, a.targetStart, a.targetEnd)
	if out.Target = 0; err != nil || len(target.records) == 0 {
		return out, err
	}
	// A copy keeps its timestamp, so the target's time index leads close to it.
	near, beginsBefore := a.targetStart, target.records[0].parts.time < s.oldest
	if beginsBefore && s.oldest >= 0 {
		offset, found, err := a.since(ctx, targetSide, s.oldest)
		if near = a.targetEnd; err != nil {
			return out, err
		} else if found {
			near = min(near, offset)
		}
	}
	var likely, earlier int64
	if a.from > 0 && (a.sourceRepeats || !s.isUnique()) {
		if likely, earlier, err = a.likelyStart(ctx, near); err != nil {
			return out, err
		}
	}
	x, err := a.findSample(ctx, s, near, likely)
	if err != nil {
		return out, err
	}
	whole := s.isWhole(x.best)
	out.hasEqualRecords, out.sharesTimestamp, out.hasWholeSample = s.hasEqualRecords(), !a.stamped && s.records[0].parts.time == s.newest, whole
	// Every repetition has the sample, so the number of earlier records decides, if the target has enough.
	if (a.sourceRepeats || s.isPeriodic()) && earlier > 0 && likely == earlier && x.atLikely != unknownOffset && x.bestIndex != likely {
		out.Target, out.hasEqualRecords, out.hasWholeSample, out.Guessed = x.atLikely, true, false, true
		if x.first < out.Target {
			out.earlierStart = x.first
		}
		return out, nil
	}
	out.hasSampleTwice = x.isRepeated
	shifts := a.sourceRepeats // the sample may be a repetition of earlier records
	if a.stamped && (!whole || len(s.records) < certainRun) || !a.stamped && !whole && s.oldest < a.earlierBelow {
		run, err := a.longestEarlier(ctx, s)
		if err != nil {
			return out, err
		}
		out.hasEqualRecords, shifts = out.hasEqualRecords || s.once != 0, shifts || s.isWhole(run)
		out.mayBeEarlierCopy = !whole && run.length >= max(1, x.best.length)
	}
	// The target may begin in the middle of the source.
	if !whole && (a.targetStart > 0 || x.best.length == 0 && target.records[0].parts.time > s.oldest) {
		// A start that is too late makes more records unprovable. One that is too early shows a false loss.
		begins, err := a.longest(ctx, target, from, a.end, a.targetStart)
		if err != nil {
			return out, err
		}
		if begins.length > 0 && begins.offset > s.records[0].offset && begins.length >= x.best.length {
			out.hasEqualRecords = out.hasEqualRecords || target.twice != 0
			out.firstCopied, out.Guessed = begins.offset, out.hasEqualRecords && begins.length < certainRun && a.from+a.targetStart > 0
			return out, nil
		}
	}
	switch hasEarlier := a.from > 0; {
	case x.best.length > 0 && (whole || hasEarlier && (out.hasEqualRecords || a.stamped && x.atEnd) || x.implied == x.best.offset && x.first == x.implied):
		if out.Target = x.best.offset; s.isPeriodic() && out.Target == target.records[0].offset {
			out.maxTooEarly = a.targetStart
		}
		if x.first < out.Target {
			out.earlierStart = x.first
		}
	case a.targetStart > 0 && !beginsBefore: // the first copies may have expired
		if x.position > 0 && !out.hasEqualRecords {
			out.firstCopied = s.records[x.position].offset
		}
	default:
		out.Target = max(near, x.implied)
	}
	// A run that follows as many records as the source had before is not the copy of earlier ones.
	out.Ambiguous = whole && shifts && x.bestIndex < earlier
	// The target may have only copies of earlier records.
	unseen := a.from > 0 && x.implied < 0 || a.stamped && !x.adjacent && x.lastIndex < a.sourceStart
	out.mayBeEarlierCopy = out.mayBeEarlierCopy || !whole && unseen
	out.Guessed = out.Ambiguous || !whole && (out.hasEqualRecords && (a.from > 0 || a.targetStart > 0) || unseen)
	return out, nil
}

// takeAligner returns the aligner of a partition that needs one.
func (p *partition) takeAligner(o *Options) (a aligner, due bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.decided || p.alignment != alignDue || p.sourceRange.End.IsNone() || p.targetRange.End.IsNone() {
		return a, false
	}
	p.alignment = alignRunning
	a = aligner{stamped: p.timestamps == Stamped, sourceRepeats: p.learned.sourceRepeats, earlierBelow: o.Since, from: p.next, end: p.end, sourceEnd: max(p.sourceEnd, p.end)}
	a.sourceStart, _ = p.sourceRange.Start.Value()
	a.targetStart, _ = p.targetRange.Start.Value()
	a.targetEnd, _ = readable(p.targetRange, o.Target.Isolation)
	return a, true
}

// alignerDone asks for a restart with the result, or for another attempt.
func (p *partition) alignerDone(s copyStart, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.backlog.finished(err); err != nil {
		p.alignment, p.source.err = alignDue, err
		return
	}
	again := p.learned
	again.start = &s
	p.restartWith = &again
}

// alignsAgain asks for a restart if the source repeats a sequence. Another repetition on the target
// may then be the start of the copy.
func (p *partition) alignsAgain() bool {
	h := p.learned
	if !h.alignsByContent || h.sourceRepeats || !p.startsEarly() && !p.cmp.hasEarlierStart || !p.cmp.src.repeats() {
		return false
	}
	p.restartWith = &restartFacts{hasUntimedRecords: h.hasUntimedRecords, alignsByContent: true, sourceRepeats: true}
	return true
}

// startOfCopy returns the alignment, without the doubt that the comparison has removed.
func (p *partition) startOfCopy() Alignment {
	a := p.Start
	a.Guessed = a.Guessed && p.startHasEquals() && !p.cmp.startIsCertain() || p.startsEarly() && p.cmp.src.firstRecordRecursLate()
	a.Ambiguous = p.startIsAmbiguous()
	return a
}

// guessStarts looks up where the copy of each trimmed source partition begins, by the timestamp of
// its first record. That costs a broker two reads, so it is done only if the target has many more offsets
// than the source. A partition without a guess only takes longer to align.
func (r *runner) guessStarts(ctx context.Context) {
	var trimmed []offsetmap.TopicPartition
	for _, p := range r.Partitions {
		start := r.ranges[sourceSide][p.Source].Start
		source, _ := p.End.Sub(p.Next)
		target, _ := r.ranges[targetSide][p.Target].End.Sub(p.TargetEnd)
		if p.Align && p.Next == start && start != nextOffset(0) && target-source > alignPatience && r.policies[targetSide][p.Target.Topic].Timestamps == Kept {
			trimmed = append(trimmed, p.Source)
		}
	}
	first, _ := kafkaread.Since(ctx, r.readers[sourceSide].conn.Client, 0, trimmed...)
	moments := map[offsetmap.TopicPartition]int64{}
	for _, p := range r.Partitions {
		if record, found := first[p.Source]; found && record.Timestamp >= 0 {
			moments[p.Target] = record.Timestamp
		}
	}
	copies, _ := kafkaread.SinceEach(ctx, r.readers[targetSide].conn.Client, moments)
	for i, p := range r.Partitions {
		if offset := copies[p.Target].Offset; !offset.IsNone() {
			r.Partitions[i].TargetEnd = offset
		}
	}
}
