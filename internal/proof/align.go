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
			s.oldest = r.parts.time
			s.newest = r.parts.time
		}
		s.oldest = min(s.oldest, r.parts.time)
		s.newest = max(s.newest, r.parts.time)
	}
	return s
}

// see returns the longest run of the sample's first records that ends with r.
func (s *sample) see(r Print) sampleRun {
	at := s.positions[r.sum]
	s.runs = (s.runs<<1 | 1) & at
	s.twice |= s.once & at
	s.once |= at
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
	hasTargetRecords := c.queue.len() > 0 || p.target.last
	hasSourceSample := c.src.len() >= certainRun || p.ended
	if p.alignment != alignByFetches || !hasTargetRecords || !hasSourceSample {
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
		isPastSample := p.next == 0 && q.front().record.parts.time > s.newest
		if p.passed > alignPatience || q.front().hole > 0 || isPastSample {
			p.alignment = alignDue
			return
		}
	}
	n := min(len(first), c.queue.len())
	if n < len(first) && !p.target.last {
		return
	}
	queued := c.queue.waiting()[:n]
	beginsWithSample := n > 0 && slices.EqualFunc(queued, first[:n], func(t item, r Print) bool { return t.record.sum == r.sum })
	logsAreWhole := p.next == 0 && p.targetRange.start == 0
	sampleIsUnique := n == len(first) && s.isUnique()
	recordsAreUnique := p.timestamps == Kept && !s.hasEqualRecords()
	isOnlyStart := logsAreWhole || sampleIsUnique || recordsAreUnique
	if !beginsWithSample || !isOnlyStart || p.learned.sourceRepeats {
		p.alignment = alignDue
		return
	}
	p.targetEnd = queued[0].record.offset
	p.firstRead = p.targetEnd
	p.Start.Target = p.targetEnd
	p.TargetEnd = nextOffset(p.targetEnd)
	p.alignment = aligned
	p.Align = false
	c.paused = false
	c.drain()
}

// copyStart says where the copy begins on the target, and what makes that uncertain.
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

// aligner finds the start of a copy by reading both logs. An index counts the target's records, and
// the offsets before searchFrom.
type aligner struct {
	logs
	stamped       bool
	sourceRepeats bool  // see [restartFacts]
	earlierBelow  int64 // see [Options.Since]
	// from..end-1 are the compared source offsets. The others are the bounds of the readable logs.
	from, end                                      int64
	sourceStart, sourceEnd, targetStart, targetEnd int64

	// The steps of run fill in the rest.
	source, target *sample // the first records of each log
	searchFrom     int64   // the target offset from which the source's sample is sought
	earlierRecords int64   // how many source records precede the compared ones, if they were counted
	likelyIndex    int64   // where an exact copy begins by that count
	matches        sampleMatches
	copyStart
}

// sampleMatches is what the target has of the source's sample. An offset that was not found is unknownOffset.
type sampleMatches struct {
	best       sampleRun // the most likely copy of the sample's first records
	bestIndex  int64
	isRepeated bool // best is not the first whole run
	atEnd      bool // best ends with the target's last record

	first     int64 // the first copy of the sample's first record
	atLikely  int64 // the copy of that record at the likely index
	implied   int64 // the start that the first copy of any sample record implies
	position  int   // of that record in the sample
	lastIndex int64 // of the last copy of any sample record
	adjacent  bool  // two records of the sample follow each other
}

// run finds the start of the copy. The result is valid only if the logs could be read.
func (a *aligner) run(ctx context.Context) copyStart {
	a.Source = a.from
	a.earlierStart = unknownOffset
	if a.source = a.sample(ctx, sourceSide, max(a.from, a.sourceStart), a.end); len(a.source.records) == 0 {
		a.Target = a.targetEnd // no target record is needed
		return a.copyStart
	}
	if a.target = a.sample(ctx, targetSide, a.targetStart, a.targetEnd); len(a.target.records) == 0 {
		return a.copyStart
	}
	a.narrowSearch(ctx)
	a.findSample(ctx)
	a.hasEqualRecords = a.source.hasEqualRecords()
	a.sharesTimestamp = !a.stamped && a.source.records[0].parts.time == a.source.newest
	if a.countDecides() {
		a.beginAt(a.matches.atLikely)
		a.hasEqualRecords = true
		a.Guessed = true
		return a.copyStart
	}
	a.hasWholeSample = a.source.isWhole(a.matches.best)
	a.hasSampleTwice = a.matches.isRepeated
	mayRepeatEarlier := a.findSampleInEarlierRecords(ctx) || a.sourceRepeats
	if !a.findTargetInSource(ctx) {
		a.chooseStart()
		a.noteDoubts(mayRepeatEarlier)
	}
	return a.copyStart
}

// targetBeginsEarlier reports whether the target's first record is older than the source's sample.
func (a *aligner) targetBeginsEarlier() bool { return a.target.records[0].parts.time < a.source.oldest }

// narrowSearch finds where the search on the target begins, and where an exact copy would.
func (a *aligner) narrowSearch(ctx context.Context) {
	a.searchFrom = a.targetStart
	if a.targetBeginsEarlier() && a.source.oldest >= 0 { // a copy keeps its timestamp, so the time index leads close to it
		a.searchFrom = min(a.targetEnd, a.since(ctx, targetSide, a.source.oldest, a.targetEnd))
	}
	if mayOccurTwice := a.sourceRepeats || !a.source.isUnique(); a.from == 0 || !mayOccurTwice {
		return
	}
	a.earlierRecords = a.from
	if needsExactCount := a.stamped || a.sourceRepeats; needsExactCount && a.from > a.sourceStart {
		a.earlierRecords = a.sourceStart + a.count(ctx, sourceSide, a.sourceStart, a.from)
	}
	source := a.count(ctx, sourceSide, max(a.from, a.sourceStart), a.sourceEnd)
	target := a.count(ctx, targetSide, a.searchFrom, a.targetEnd)
	a.likelyIndex = min(a.earlierRecords, a.searchFrom+target-source)
}

// findSample searches the target for the source's sample. Of several whole runs, it takes the last one
// up to the likely index.
func (a *aligner) findSample(ctx context.Context) {
	s := a.source
	m := sampleMatches{first: unknownOffset, implied: unknownOffset, atLikely: unknownOffset}
	var previous uint64
	var newer int // records in a row that are newer than the sample
	a.scan(ctx, targetSide, a.searchFrom, a.targetEnd, alignBytes, func(r Print) bool {
		index := a.searchFrom + int64(s.seen)
		positions := s.positions[r.sum]
		if positions != 0 {
			m.lastIndex = index
			if m.implied < 0 {
				m.position = bits.TrailingZeros64(positions)
				m.implied = max(a.searchFrom, r.offset-int64(m.position))
			}
		}
		if equalsFirst := positions&1 != 0; equalsFirst {
			if index == a.likelyIndex {
				m.atLikely = r.offset
			}
			if m.first < 0 {
				m.first = r.offset
			}
		}
		run := s.see(r)
		runIndex := index + 1 - int64(run.length)
		isLikelier := s.isWhole(run) && runIndex <= a.likelyIndex
		if m.atEnd = run.length > m.best.length || isLikelier; m.atEnd {
			m.isRepeated = s.isWhole(m.best)
			m.best = run
			m.bestIndex = runIndex
		}
		m.adjacent = m.adjacent || previous<<1&positions != 0
		previous = positions
		if newer++; r.parts.time <= s.newest {
			newer = 0
		}
		switch {
		case s.isWhole(m.best):
			return m.bestIndex >= a.likelyIndex || runIndex > a.likelyIndex
		case a.from == 0:
			isFirstCopy := a.targetStart == 0 && positions != 0
			return newer > 0 || isFirstCopy
		}
		return newer > alignPatience
	})
	a.matches = m
}

// countDecides reports whether the number of earlier records decides the start. Every repetition of a
// sequence has the sample, so content cannot. The target must have enough records for that.
func (a *aligner) countDecides() bool {
	repeats := a.sourceRepeats || a.source.isPeriodic()
	hasAllEarlier := a.earlierRecords > 0 && a.likelyIndex == a.earlierRecords
	return repeats && hasAllEarlier && a.matches.atLikely != unknownOffset && a.matches.bestIndex != a.likelyIndex
}

// findSampleInEarlierRecords searches the source before the compared records, if records there may
// equal the sample's. It reports whether they have the whole sample.
func (a *aligner) findSampleInEarlierRecords(ctx context.Context) bool {
	s := a.source
	mayBeEqual := !a.hasWholeSample && s.oldest < a.earlierBelow
	if a.stamped {
		mayBeEqual = !a.hasWholeSample || len(s.records) < certainRun
	}
	if !mayBeEqual {
		return false
	}
	from := a.sourceStart
	if !a.stamped && s.oldest >= 0 { // an equal record has the same timestamp
		from = max(from, a.since(ctx, sourceSide, s.oldest, from))
	}
	run := a.longest(ctx, s, from, a.from, 0)
	a.hasEqualRecords = a.hasEqualRecords || s.once != 0
	a.mayBeEarlierCopy = !a.hasWholeSample && run.length >= max(1, a.matches.best.length)
	return s.isWhole(run)
}

// findTargetInSource reports whether the target begins in the middle of the source, and notes where.
func (a *aligner) findTargetInSource(ctx context.Context) bool {
	best := a.matches.best
	beginsLater := best.length == 0 && a.target.records[0].parts.time > a.source.oldest
	if mayLackStart := a.targetStart > 0 || beginsLater; a.hasWholeSample || !mayLackStart {
		return false
	}
	// A start that is too late makes more records unprovable. One that is too early shows a false loss.
	run := a.longest(ctx, a.target, max(a.from, a.sourceStart), a.end, a.targetStart)
	if run.length < max(1, best.length) || run.offset <= a.source.records[0].offset {
		return false
	}
	a.firstCopied = run.offset
	a.hasEqualRecords = a.hasEqualRecords || a.target.twice != 0
	a.Guessed = a.hasEqualRecords && run.length < certainRun && a.mayFollowRecords()
	return true
}

// mayFollowRecords reports whether either log has or had records before those that were sampled.
func (a *aligner) mayFollowRecords() bool { return a.from > 0 || a.targetStart > 0 }

// chooseStart sets the target offset from which the logs are compared.
func (a *aligner) chooseStart() {
	m := a.matches
	isFirstMatch := m.implied == m.best.offset && m.first == m.implied
	isUnfinished := a.stamped && m.atEnd
	othersMayBeEarlierCopies := a.from > 0 && (a.hasEqualRecords || isUnfinished)
	isConvincing := a.hasWholeSample || isFirstMatch || othersMayBeEarlierCopies
	firstCopiesMayHaveExpired := a.targetStart > 0 && !a.targetBeginsEarlier()
	switch {
	case m.best.length > 0 && isConvincing:
		a.beginAt(m.best.offset)
		if a.source.isPeriodic() && a.Target == a.target.records[0].offset {
			a.maxTooEarly = a.targetStart
		}
	case firstCopiesMayHaveExpired:
		if m.position > 0 && !a.hasEqualRecords {
			a.firstCopied = a.source.records[m.position].offset
		}
	default:
		a.Target = max(a.searchFrom, m.implied)
	}
}

// beginAt starts the comparison at a copy of the source's first record.
func (a *aligner) beginAt(offset int64) {
	a.Target = offset
	if a.matches.first < offset {
		a.earlierStart = a.matches.first
	}
}

// noteDoubts says whether another start is possible than the one that chooseStart has set.
func (a *aligner) noteDoubts(mayRepeatEarlier bool) {
	m := a.matches
	if a.hasWholeSample {
		// A run that follows as many records as the source had before is not the copy of earlier ones.
		a.Ambiguous = mayRepeatEarlier && m.bestIndex < a.earlierRecords
		a.Guessed = a.Ambiguous
		return
	}
	nothingMatches := a.from > 0 && m.implied < 0
	matchesMayBeExpiredRecords := a.stamped && !m.adjacent && m.lastIndex < a.sourceStart
	mayHaveOnlyEarlierCopies := nothingMatches || matchesMayBeExpiredRecords
	mayMatchEqualRecords := a.hasEqualRecords && a.mayFollowRecords()
	a.mayBeEarlierCopy = a.mayBeEarlierCopy || mayHaveOnlyEarlierCopies
	a.Guessed = mayMatchEqualRecords || mayHaveOnlyEarlierCopies
}

func (a *aligner) sample(ctx context.Context, w sideID, from, to int64) *sample {
	return newSample(firstRecords(ctx, a, w, from, to, alignBytes, certainRun))
}

// firstRecords returns at most n readable records of a log.
func firstRecords(ctx context.Context, l logs, w sideID, from, to int64, fetchBytes int32, n int) (records []Print) {
	l.scan(ctx, w, from, to, fetchBytes, func(r Print) bool {
		records = append(records, r)
		return len(records) == n
	})
	return records
}

// longest returns the longest run of a sample in a part of the source. Of several whole runs, it
// takes the last one that follows at most so many records. It leaves in the sample which of its
// records it has seen.
func (a *aligner) longest(ctx context.Context, s *sample, from, to, most int64) (best sampleRun) {
	*s = *newSample(s.records)
	a.scan(ctx, sourceSide, from, to, searchBytes, func(r Print) bool {
		run := s.see(r)
		isTooLate := int64(s.seen-run.length) > most
		if isLaterWholeRun := s.isWhole(run) && !isTooLate; run.length > best.length || isLaterWholeRun {
			best = run
		}
		return s.isWhole(best) && isTooLate
	})
	return best
}

// count returns the number of readable records at the offsets from..to-1.
func (a *aligner) count(ctx context.Context, w sideID, from, to int64) (n int64) {
	a.scan(ctx, w, from, to, searchBytes, func(Print) bool {
		n++
		return false
	})
	return n
}

// takeAligner returns the aligner of a partition that needs one, or nil.
func (p *partition) takeAligner(since int64) *aligner {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.decided || p.alignment != alignDue || !p.sourceRange.hasEnds() || !p.targetRange.hasEnds() {
		return nil
	}
	p.alignment = alignRunning
	return &aligner{
		stamped: p.timestamps == Stamped, sourceRepeats: p.learned.sourceRepeats, earlierBelow: since, from: p.next, end: p.end,
		sourceStart: p.sourceRange.start, sourceEnd: max(p.sourceRange.readable, p.end),
		targetStart: p.targetRange.start, targetEnd: p.targetRange.readable,
	}
}

// alignerDone asks for a restart with the result, or for another attempt.
func (p *partition) alignerDone(start copyStart, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.backlog.finished(err); err != nil {
		p.alignment = alignDue
		p.source.err = err
		return
	}
	p.restartWith = new(p.learned)
	p.restartWith.start = &start
}

// alignsAgain asks for a restart if the source repeats a sequence. Another repetition on the target
// may then be the start of the copy.
func (p *partition) alignsAgain() bool {
	known := p.learned
	mayBeWrongRepetition := p.startsEarly() || p.cmp.hasEarlierStart
	again := known.alignsByContent && !known.sourceRepeats && mayBeWrongRepetition && p.cmp.src.repeats()
	if again {
		p.restartWith = &restartFacts{hasUntimedRecords: known.hasUntimedRecords, alignsByContent: true, sourceRepeats: true}
	}
	return again
}

// startOfCopy returns the alignment, without the doubt that the comparison has removed.
func (p *partition) startOfCopy() Alignment {
	a := p.Start
	isUnconfirmed := a.Guessed && p.startHasEquals() && !p.cmp.startIsCertain()
	mayBeginLater := p.startsEarly() && p.cmp.src.firstRecordRecursLate()
	a.Guessed = isUnconfirmed || mayBeginLater
	a.Ambiguous = p.startIsAmbiguous()
	return a
}

// guessStarts looks up where the copy of each trimmed source partition begins, by the timestamp of
// its first record. That costs a broker two reads, so it is done only if the target has many more offsets
// than the source. A partition without a guess only takes longer to align.
func (r *runner) guessStarts(ctx context.Context) {
	var trimmed []offsetmap.TopicPartition
	for _, p := range r.Partitions {
		start := r.source.ranges[p.Source].Start
		source, _ := p.End.Sub(p.Next)
		target, _ := r.target.ranges[p.Target].End.Sub(p.TargetEnd)
		isTrimmed := p.Next == start && offsetOf(start) != 0
		if p.Align && isTrimmed && target-source > alignPatience && r.Target.Topics[p.Target.Topic].Timestamps == Kept {
			trimmed = append(trimmed, p.Source)
		}
	}
	first, _ := kafkaread.Since(ctx, r.source.fetcher.Client, 0, trimmed...)
	moments := map[offsetmap.TopicPartition]int64{}
	for _, p := range r.Partitions {
		if record, found := first[p.Source]; found && record.Timestamp >= 0 {
			moments[p.Target] = record.Timestamp
		}
	}
	copies, _ := kafkaread.SinceEach(ctx, r.target.fetcher.Client, moments)
	for i, p := range r.Partitions {
		r.Partitions[i].TargetEnd = cmp.Or(copies[p.Target].Offset, p.TargetEnd)
	}
}
