package proof

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The offsets of a Mark look valid in a log that was truncated and has grown again. Before Kafka 2.8, which has added
// topic ids, they also do in a recreated topic. This file checks a Mark before it is used. The leader epochs say where
// a log has diverged, and the records confirm it: the last source record before a valid position has its copy just before it.

var errRecreated = errors.New("the records that were compared earlier have changed, so the topic or its copy was recreated or truncated: compare again without the saved progress")

// Epochs are the leader epochs in which two logs were compared. An epoch is nil
// if the brokers report none, or if an election has left it unknown.
type Epochs struct {
	Source *int32 `json:"source,omitempty"`
	Target *int32 `json:"target,omitempty"`
}

// A Divergence says where the logs no longer have what was compared. Each offset is -1 if it is not known.
type Divergence struct {
	// Source and Target are the offsets at which each log was truncated.
	Source, Target int64
	// First is a source offset before which every compared record still has its copy.
	First int64
	// MayBeEarlier says that the source may have been truncated before Source and First. The
	// brokers give the log's start as the end of an epoch that retention has removed.
	MayBeEarlier bool
	// CountsExpired says that First is right only if each expired source offset had a record.
	CountsExpired bool
}

// CheckMarks checks the marks of the partitions as [Run] does, and compares nothing else. It returns the divergence
// of each mark that is no longer valid, and the marks that could not be checked, whose reasons are in the error.
func CheckMarks(ctx context.Context, o Options) (_ map[offsetmap.TopicPartition]Divergence, unchecked map[offsetmap.TopicPartition]bool, _ error) {
	unchecked = map[offsetmap.TopicPartition]bool{}
	for _, p := range o.Partitions {
		unchecked[p.Source] = true
	}
	if err := o.validate(); err != nil {
		return nil, unchecked, fmt.Errorf("proof options: %w", err)
	}
	o.setDefaults()
	ctx, cancel := context.WithTimeout(ctx, o.Bound)
	defer cancel()
	r, err := prepare(ctx, &o)
	if err != nil {
		return nil, unchecked, err
	}
	defer r.close()
	for _, p := range r.parts { // a log that ends before its mark cannot be compared, but it can be checked
		p.source.fatal, p.target.fatal = nil, nil
	}
	r.checkMarks(ctx)
	found := map[offsetmap.TopicPartition]Divergence{}
	for _, p := range r.parts {
		if p.isRecreated() {
			found[p.Source] = p.divergence
		} else if p.isUnreadable() {
			err = errors.Join(err, fmt.Errorf("%s: %w", p.Source, p.source.fatal))
			continue
		}
		delete(unchecked, p.Source)
	}
	return found, unchecked, err
}

func (r *runner) leaderEpochs(p *partition) Epochs {
	return Epochs{r.source.fetcher.LeaderEpoch(p.Source), r.target.fetcher.LeaderEpoch(p.Target)}
}

// epochsOf returns the epochs that have not changed since the marks were checked.
func (r *runner) epochsOf(p *partition) Epochs {
	return r.firstEpochs[p.Source].sharedWith(r.leaderEpochs(p))
}

// lacksNeededEpoch reports whether an election has left a partition's progress without an epoch, although only epochs
// could show a later truncation. Records cannot show it if there are no copies, or if compaction may remove them.
func (r *runner) lacksNeededEpoch(p *partition, copies int64) bool {
	needsEpochs := copies == 0 || p.source.compacted || p.target.compacted
	return needsEpochs && r.firstEpochs[p.Source].mayHaveEnded(r.leaderEpochs(p))
}

// mayHaveEnded reports whether a known epoch is not the current one.
func (e Epochs) mayHaveEnded(now Epochs) bool {
	same := e.sharedWith(now)
	sourceChanged := e.Source != nil && same.Source == nil
	targetChanged := e.Target != nil && same.Target == nil
	return sourceChanged || targetChanged
}

func (e Epochs) sharedWith(now Epochs) Epochs {
	unchanged := func(first, now *int32) *int32 {
		if first == nil || now == nil || *first != *now {
			return nil
		}
		return now
	}
	return Epochs{unchanged(e.Source, now.Source), unchanged(e.Target, now.Target)}
}

// markCheck is what the logs say about a Mark.
type markCheck uint8

const (
	markValid   markCheck = iota // on each side, the record is the same or has expired
	markUnknown                  // the records that could tell are gone
	markStale
)

// checkMarks checks the marks from which the partitions continue. A partition whose mark is stale, or cannot be checked, is read no further.
func (r *runner) checkMarks(ctx context.Context) {
	checked := slices.DeleteFunc(slices.Clone(r.parts), func(p *partition) bool { return !p.checksMarks() || p.isUnreadable() })
	for _, c := range r.sides() {
		if slices.ContainsFunc(checked, func(p *partition) bool { return p.From != nil || c.fetcher.LeaderEpoch(p.name(c.side)) == nil }) {
			c.fetcher.Prepare(ctx, c.names...)
		}
	}
	r.firstEpochs = map[offsetmap.TopicPartition]Epochs{}
	for _, p := range checked {
		r.firstEpochs[p.Source] = r.leaderEpochs(p)
	}
	parallel.Each(len(checked), rereadConcurrency, func(i int) {
		p := checked[i]
		from := p.From
		if from == nil && p.StartEpochs.mayHaveEnded(r.firstEpochs[p.Source]) {
			from = &Mark{Source: offsetOf(p.Next), Target: offsetOf(p.TargetEnd), Epochs: p.StartEpochs}
		}
		if from == nil {
			return
		}
		l := r.logsOf(p)
		found, divergence := l.checkMark(ctx, from)
		p.mu.Lock()
		defer p.mu.Unlock()
		p.unchecked = p.NoTopicID && (found == markUnknown || l.err != nil)
		switch {
		case l.err != nil:
			p.source.fatal = fmt.Errorf("check the records that were compared earlier: %w", l.err)
		case found == markStale:
			p.mark = p.From
			p.source.fatal = errRecreated
			p.divergence = divergence
		}
	})
}

// checkMark compares a Mark with the logs. The results are valid only if l has no error.
func (l *brokerLogs) checkMark(ctx context.Context, m *Mark) (markCheck, Divergence) {
	source, target := l.source.bounds(l.p.Source), l.target.bounds(l.p.Target)
	d := Divergence{First: -1}
	if min(source.start, source.end, target.start, target.end) < 0 {
		l.err = errors.New("the offsets of the logs could not be read")
		return markUnknown, d
	}
	d.Source = l.truncatedAt(ctx, sourceSide, m.Epochs.Source, m.Source)
	d.Target = l.truncatedAt(ctx, targetSide, m.Epochs.Target, m.Target)
	d.MayBeEarlier = d.Source > 0 && d.Source <= source.start
	at := position{source: m.Source, target: m.Target, timestamp: m.Timestamp, mayFollow: m.Read - m.Copied + m.OutOfOrder}
	if d.Source < 0 && d.Target < 0 {
		if same := m.Epochs.sharedWith(l.leaderEpochs(l.p)); l.Incremental && !l.p.NoTopicID && same.Source != nil && same.Target != nil {
			return markValid, d
		}
		return l.confirm(ctx, m, at), d
	}
	if l.disproves(ctx, m, d) {
		return markValid, Divergence{Source: -1, Target: -1, First: -1}
	}
	// Each lost target offset held at most one copy, and the copies of lost source records remain.
	at.timestamp = 0
	if d.Source >= 0 {
		at.source = d.Source
	}
	if d.Target >= 0 {
		lacking := m.Target - d.Target
		if d.Target < l.p.GivenUpBelow {
			lacking += l.p.GivenUp
		}
		at.source = min(at.source, l.recordsBack(ctx, min(m.Source, source.readable), lacking))
		d.CountsExpired = at.source < source.start
		at.target = d.Target
	}
	at.mayFollow += m.Source - at.source
	if l.confirm(ctx, m, at) != markStale { // a replica may have diverged at an earlier election already
		d.First = at.source
	}
	return markStale, d
}

// truncatedAt returns where a log was truncated below an offset that it had in an epoch, or -1. The epoch may be nil.
func (l *brokerLogs) truncatedAt(ctx context.Context, w sideID, epoch *int32, offset int64) int64 {
	c, tp := l.sides()[w], l.p.name(w)
	end := c.bounds(tp).end
	if now := c.fetcher.LeaderEpoch(tp); epoch != nil && (now == nil || *now != *epoch) && l.err == nil {
		var epochEnd int64
		if epochEnd, l.err = c.fetcher.EpochEnd(ctx, tp, *epoch); epochEnd >= c.bounds(tp).start {
			end = min(end, epochEnd)
		}
	}
	if end >= offset {
		return -1
	}
	return end
}

// maxDisputed limits the records that are read to disprove a truncation. So many do not return to their offsets by chance.
const maxDisputed = 10_000

// disproves reports whether the records show that nothing was truncated before a Mark. Some brokers report too low an
// end for an epoch. The last record is not enough, because a producer's retry or a rewound copier can put it at its old
// offset. So each source record that the truncation would concern must have its copy, in order, and the last copy must be
// directly before the Mark. Records that are gone disprove nothing.
func (l *brokerLogs) disproves(ctx context.Context, m *Mark, d Divergence) bool {
	source, target := l.source.bounds(l.p.Source), l.target.bounds(l.p.Target)
	if m.Copied == 0 || d.MayBeEarlier || source.readable < m.Source || target.readable < m.Target || l.err != nil {
		return false
	}
	defer func() {
		if errors.Is(l.err, kerr.OffsetOutOfRange) { // retention has removed the records during the check
			l.err = nil
		}
	}()
	var disputed int64
	if d.Source >= 0 {
		disputed = m.Source - d.Source
	}
	if d.Target >= 0 {
		disputed = max(disputed, m.Target-d.Target)
	}
	disputed = min(disputed, maxDisputed)
	first := offsetOf(m.First.Source)
	sourceLow := max(source.start, first)
	targetLow := max(target.start, offsetOf(m.First.Target))

	last := l.lastRecords(ctx, sourceSide, sourceLow, m.Source, 1)
	lastCopy := l.lastRecords(ctx, targetSide, targetLow, m.Target, 1)
	if len(last) == 0 || !l.hasCopies(last, lastCopy) {
		return false
	}
	timed := m.Timestamp != 0 && l.timestamps == Kept
	if timed && !isTimestampOf(m.Timestamp, last[0]) {
		return false
	}
	// Where records repeat, later ones can take the place of those that were lost.
	originals := l.lastRecords(ctx, sourceSide, sourceLow, m.Source, disputed+certainRun)
	isLast := func(p Print) bool { return p.sum == last[0].sum }
	isUnique := len(originals) > 0 && slices.IndexFunc(originals, isLast) == len(originals)-1
	someExpired := int64(len(originals)) < disputed && source.start > first
	if !isUnique || someExpired {
		return false
	}
	originals = originals[max(0, len(originals)-int(disputed)):]
	additional := min(m.Read-m.Copied, maxDisputed)
	return l.hasCopies(originals, l.lastRecords(ctx, targetSide, targetLow, m.Target, disputed+additional))
}

// isTimestampOf reports whether a Mark's timestamp is that of a record.
func isTimestampOf(saved int64, record Print) bool {
	return saved == record.parts.time || saved == OldTimestamp(record.parts.time)
}

// OldTimestamp returns a record's timestamp as releases up to 6185811e saved it. They converted it
// to nanoseconds, which overflows after the year 2262.
func OldTimestamp(millis int64) int64 {
	return time.Unix(0, millis*int64(time.Millisecond)).UnixMilli()
}

// lastRecords returns the last n readable records from an offset up to another, or all of them if there are fewer.
func (l *brokerLogs) lastRecords(ctx context.Context, w sideID, from, to, n int64) (records []Print) {
	for step := n; to > from && int64(len(records)) < n && l.err == nil; step = min(2*step, maxDisputed) {
		var earlier []Print
		l.scan(ctx, w, max(from, to-step), to, rereadBytes, func(record Print) bool {
			earlier = append(earlier, record)
			return false
		})
		records = append(earlier, records...)
		to -= step
	}
	return records[max(0, len(records)-int(n)):]
}

// hasCopies reports whether the source records are among the target records, in order.
func (l *brokerLogs) hasCopies(source, target []Print) bool {
	for _, t := range target {
		if len(source) > 0 && l.isCopy(source[0], t) {
			source = source[1:]
		}
	}
	return len(source) == 0
}

func (l *brokerLogs) isCopy(original, t Print) bool {
	if l.StampsUntimed && original.parts.time < 0 {
		t.parts.time = original.parts.time
	}
	return t.parts == original.parts
}

// recordsBack returns a source offset from which there are at least n records before an end offset. An expired offset counts as a record.
func (l *brokerLogs) recordsBack(ctx context.Context, end, n int64) int64 {
	start := l.source.bounds(l.p.Source).start
	for least := int64(1); n > 0 && end > start && l.err == nil; least *= 2 {
		from := max(start, end-max(n, least))
		l.scan(ctx, sourceSide, from, end, 1<<20, func(Print) bool {
			n--
			return false
		})
		end = from
	}
	return max(0, end-max(0, n))
}

// A position is a pair of offsets to confirm.
type position struct {
	source, target int64
	timestamp      int64 // of the source record before it; 0 if it is not known
	mayFollow      int64 // how many target records may follow the copy of that record
}

// confirm checks a position of the comparison that has made a Mark, by its last source record.
func (l *brokerLogs) confirm(ctx context.Context, m *Mark, at position) (found markCheck) {
	defer func() {
		if errors.Is(l.err, kerr.OffsetOutOfRange) { // retention has removed the records during the check
			found, l.err = markUnknown, nil
		}
	}()
	p := l.p
	if m.Copied == 0 || at.source <= offsetOf(m.First.Source) {
		return markValid
	}
	sourceStart := l.source.bounds(p.Source).start
	targetStart := l.target.bounds(p.Target).start
	expired := sourceStart >= at.source
	timed := at.timestamp != 0 && p.timestamps == Kept
	original := l.lastRecord(ctx, max(sourceStart, offsetOf(m.First.Source)), at.source)
	isLast := original != nil && original.offset == at.source-1
	isCopy := func(t Print) bool { return isTimestampOf(at.timestamp, t) }
	switch {
	case !expired && !isLast && p.source.compacted:
		return markUnknown
	case timed && !expired && (!isLast || !isCopy(*original)):
		return markStale
	case original != nil:
		isCopy = func(t Print) bool { return l.isCopy(*original, t) }
	case !timed && targetStart < at.target:
		return markUnknown
	}
	hasCopy, gone := l.findCopy(ctx, at, offsetOf(m.First.Target), targetStart, isCopy)
	switch {
	case hasCopy, gone && expired, gone && timed:
		return markValid
	case gone, p.source.compacted, p.target.compacted:
		return markUnknown
	}
	return markStale
}

// lastRecord returns the last readable source record from an offset up to another. It returns nil if there is none near the end.
func (l *brokerLogs) lastRecord(ctx context.Context, from, to int64) (last *Print) {
	const longestStep = 1 << 16
	for step := int64(1); to > from && last == nil && step <= longestStep; to, step = to-step, 16*step {
		l.scan(ctx, sourceSide, max(from, to-step), to, rereadBytes, func(record Print) bool {
			last = &record
			return false
		})
	}
	return last
}

// findCopy reads the target backwards from a position, as far as the copy of its last source record can
// be. The copy of the partition begins at the offset first. Gone says that the record may have expired.
func (l *brokerLogs) findCopy(ctx context.Context, at position, first, logStart int64, isCopy func(Print) bool) (found, gone bool) {
	low, mayFollow := max(first, logStart), at.mayFollow
	for to, step := at.target, int64(16); to > low && mayFollow >= 0 && !found; to, step = to-step, 2*step {
		var follow int64
		l.scan(ctx, targetSide, max(low, to-step), to, rereadBytes, func(t Print) bool {
			if follow++; isCopy(t) {
				found = true
				follow = 0
			}
			return false
		})
		mayFollow -= follow
	}
	if mayFollow < 0 {
		return false, false
	}
	return found, !found && logStart > first
}
