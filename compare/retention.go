package compare

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The two sides delete their first records at different moments, so each may still have records that the other has deleted.
//
// The engine excuses no record. Instead, a partition begins after the records that need no copy, and one that
// a deletion overtakes is compared again from a later offset. Two kinds of offsets are left out, and both are counted:
//
//   - Those that the source has deleted, for whatever reason. Nothing can show whether they were copied.
//   - The source's records before the one with whose copy the target begins, if the target can have deleted their copies.

const (
	// mostRetries limits the passes over a partition whose target keeps deleting records.
	mostRetries = 3
	// headRecords is how many of the target's first records are looked for in the source.
	headRecords = 64
)

// byPartition holds an offset or a timestamp for each partition.
type byPartition = map[offsetmap.TopicPartition]int64

// horizon returns the timestamp below which a topic's retention.ms lets a record be deleted. Zero says that it lets none.
func horizon(t proof.Topic) int64 {
	if t.Retention == 0 {
		return 0
	}
	return max(0, time.Now().Add(-t.Retention).UnixMilli())
}

// isOvertaken reports whether a deletion may be what keeps a partition from being proven.
func (p *Partition) isOvertaken() bool {
	if p.Outcome != NotProven || p.faults() != "" {
		return false
	}
	lacksRecords := p.found.Outcome == proof.PartitionUnprovable || p.hasWaitedInVain()
	return p.found.SourceExpired > 0 || lacksRecords && p.retries < mostRetries
}

// hasWaitedInVain reports whether the last pass has read records whose copies did not arrive.
func (p *Partition) hasWaitedInVain() bool {
	return p.found.Outcome == proof.PartitionPending && p.Pending > 0
}

// A prefix is the first source records of a partition.
type prefix struct {
	end     int64 // the offset after them
	records int64
	newest  int64  // their largest timestamp; a record without one is newer than any other
	next    digest // the record after them, if the target has its copy
}

func (x *prefix) add(r digest) {
	x.end = r.offset + 1
	x.records++
	x.newest = max(x.newest, r.timestamp)
	if r.timestamp < 0 {
		x.newest = math.MaxInt64
	}
}

// skipDeleted moves the start of each partition past the offsets that need no copy. It returns the
// units (see [round.unit]) in which a start has moved.
func (r *round) skipDeleted(ctx context.Context, due []*Partition) map[offsetmap.TopicPartition]bool {
	excused := r.excusedPrefixes(ctx, due)
	needed := byPartition{} // by unit: the deleted offsets of the target that the excuses take
	for i, p := range due {
		needed[r.unit(p)] += excused[i].records
	}
	moved := map[offsetmap.TopicPartition]bool{}
	for i, p := range due {
		p.deletedOnTarget = r.deletedOnTarget(p)
		if needed[r.unit(p)] > p.deletedOnTarget {
			excused[i] = prefix{}
		}
		logStart := min(r.source.logs[p.source()].start, p.To)
		from := max(logStart, excused[i].end)
		// A record that was seen to have no copy is not excused by its deletion on the source.
		if p.hasWaitedInVain() && (excused[i].records == 0 || logStart > p.From) {
			continue
		}
		// A further pass is useless unless it leaves out as many offsets as the last one has lacked.
		if from <= p.next || from-p.From < p.Unprovable {
			continue
		}
		p.deleted += max(0, logStart-max(p.next, offsetOf(p.progress.Complete)))
		p.moveStart(from, logStart, excused[i].records)
		moved[r.unit(p)] = true
	}
	return moved
}

// deletedOnTarget returns how many offsets the target has deleted of the partitions that may have the copies.
func (r *round) deletedOnTarget(p *Partition) (offsets int64) {
	for _, tp := range r.targetsOf(p) {
		offsets += r.target.logs[tp].start
	}
	return offsets
}

// excusedPrefixes returns the excused prefix of each partition. If a log cannot be read, every record needs a copy.
func (r *round) excusedPrefixes(ctx context.Context, due []*Partition) []prefix {
	excused, errs := make([]prefix, len(due)), make([]error, len(due))
	isOvertaken := func(err error) bool { return errors.Is(err, kerr.OffsetOutOfRange) }
	for attempt := 0; ; attempt++ {
		parallel.Each(len(due), logsAtOnce, func(i int) {
			if attempt == 0 || isOvertaken(errs[i]) {
				excused[i], errs[i] = r.excusedPrefix(ctx, due[i])
			}
		})
		if attempt == mostRetries || !slices.ContainsFunc(errs, isOvertaken) || r.measure(ctx) != nil {
			return excused
		}
	}
}

// excusedPrefix returns the first records that the source still has, and whose copies the target can have deleted.
func (r *round) excusedPrefix(ctx context.Context, p *Partition) (none prefix, err error) {
	p.unexcused = ""
	deleted, settings := r.deletedOnTarget(p), r.target.engine.Topics[p.TargetTopic]
	cleanerMayLoseRecords := settings.Compacted && p.Method != LatestValue
	isUnchanged := p.hasWaitedInVain() && deleted == p.deletedOnTarget
	if deleted == 0 || !settings.Deletes || cleanerMayLoseRecords || isUnchanged || !r.mayLackStart(p) {
		return none, nil
	}
	var head []digest // the first records of each target partition that has deleted some
	isEmpty := true
	for _, tp := range r.targetsOf(p) {
		log := r.reader(r.target, tp, p)
		records, err := log.first(ctx, log.start, headRecords)
		if err != nil {
			return none, err
		}
		isEmpty = isEmpty && len(records) == 0
		if log.start > 0 {
			head = append(head, records...)
		}
	}
	source := r.reader(r.source, p.source(), p)
	source.end = p.To
	var skipped prefix
	switch {
	case isEmpty:
		skipped, err = r.expiredPrefix(ctx, p, source)
	case len(head) == 0:
	case len(r.targetsOf(p)) == 1 && len(r.source.Topics[p.Topic].Partitions) == 1, p.Ignored&IgnorePartition == 0:
		skipped, err = r.prefixBefore(ctx, p, source, head)
	}
	if err == nil && skipped.records == 0 && len(head) > 0 && p.found.TrimmedBelow > 0 {
		skipped, err = prefixBelow(ctx, p, source)
	}
	deleted -= p.progress.earlierCopies(p.next, source.start)
	switch {
	case err != nil:
		return none, err
	case skipped.records == 0 && isEmpty:
		p.unexcused = "it is empty, and they are not known to be older than its retention.ms"
	case skipped.records == 0:
		p.unexcused = "it does not begin with the copy of a later record"
	case skipped.records > deleted:
		p.unexcused = "it has deleted fewer offsets than that"
	case isEmpty || r.targetCanDelete(p, skipped, head[0]):
		return skipped, nil
	case settings.RetentionBytes > 0:
		isFull, err := r.targetMayBeFull(ctx, p)
		if err != nil {
			return none, err
		}
		if isFull {
			return skipped, nil
		}
		p.unexcused = "it is far below its retention.bytes, and its retention.ms does not explain that"
	case source.timestamps == proof.Stamped && settings.Retention > 0:
		p.unexcused = "the copies have timestamps of their own, so their age is not known"
	default:
		p.unexcused = "it has no retention.bytes, and its retention.ms does not explain that"
	}
	return none, nil
}

// mayLackStart reports whether the target's first records are worth reading. If a first pass is wrong about that, a second one follows.
func (r *round) mayLackStart(p *Partition) bool {
	if p.retries > 0 {
		return true
	}
	var offsets int64
	for _, tp := range r.targetsOf(p) {
		offsets += r.target.logs[tp].end - r.target.logs[tp].start
	}
	if mark := p.progress.Mark; mark != nil {
		return r.deletedOnTarget(p) > mark.Target
	}
	return offsets < p.To-max(p.next, r.source.logs[p.source()].start)
}

// expiredPrefix returns the records whose copies retention.ms can have deleted from a target that is empty.
// Retention by size leaves some records, and nothing tells when a copy got a timestamp of its own.
func (r *round) expiredPrefix(ctx context.Context, p *Partition, source logReader) (expired prefix, err error) {
	if source.timestamps == proof.Stamped {
		return prefix{}, nil
	}
	below := horizon(r.target.engine.Topics[p.TargetTopic])
	err = source.scan(ctx, p.next, func(record digest) bool {
		isOld := record.timestamp >= 0 && record.timestamp < below
		if isOld {
			expired.add(record)
		}
		return isOld
	})
	return expired, err
}

// prefixBefore returns the source records before the one with whose copy the target begins.
func (r *round) prefixBefore(ctx context.Context, p *Partition, source logReader, head []digest) (skipped prefix, _ error) {
	if source.timestamps == proof.Stamped && p.retries == 0 {
		return prefix{}, nil // nothing would end the search if the target begins before the source
	}
	index := map[proof.Sum]int{}
	for i, record := range slices.Backward(head) {
		index[record.sum] = i
	}
	skipped.end = max(p.next, source.start)
	deleted, newer, found := r.deletedOnTarget(p), 0, false
	err := source.scan(ctx, skipped.end, func(record digest) bool {
		if _, found = index[record.sum]; found {
			skipped.next = record
			return false
		}
		skipped.add(record)
		newer++
		if p.retries > 0 || record.timestamp <= head[0].timestamp {
			newer = 0
		}
		return newer < newerInARow && skipped.records <= deleted
	})
	if earlier := head[:index[skipped.next.sum]]; found && skipped.records > 0 && len(earlier) > 0 && !r.OtherWriters {
		// If the target has older records, it cannot have deleted any later copy.
		source.end = skipped.next.offset
		found, err = source.explains(ctx, skipped.end, earlier)
	}
	if !found {
		return prefix{}, err
	}
	return skipped, err
}

// prefixBelow is like prefixBefore, for the start that a comparison without order has found.
func prefixBelow(ctx context.Context, p *Partition, source logReader) (skipped prefix, _ error) {
	err := source.scan(ctx, p.next, func(record digest) bool {
		if record.offset >= p.found.TrimmedBelow {
			skipped.next = record
			return false
		}
		skipped.add(record)
		return true
	})
	if p.Method == AnyPartition { // the others have copies in partitions that begin earlier
		skipped.records = min(skipped.records, p.Unprovable)
	}
	return skipped, err
}

// targetMayBeFull reports whether retention.bytes can have trimmed the target. Kafka leaves at least that many bytes,
// unless it also compacts them. Half of them suffice here, because the size is an estimate.
func (r *round) targetMayBeFull(ctx context.Context, p *Partition) (bool, error) {
	settings := r.target.engine.Topics[p.TargetTopic]
	if settings.Compacted {
		return true, nil
	}
	for _, tp := range r.targetsOf(p) {
		if isFull, err := r.reader(r.target, tp, p).mayHold(ctx, settings.RetentionBytes/2); isFull || err != nil {
			return isFull, err
		}
	}
	return false, nil
}

// targetCanDelete reports whether retention.ms or a purge explains why the target lacks the copies of a prefix, and begins with firstCopy.
func (r *round) targetCanDelete(p *Partition, skipped prefix, firstCopy digest) bool {
	source, target := r.source.engine.Topics[p.Topic], r.target.engine.Topics[p.TargetTopic]
	hasNoRetention := source.Retention == 0 && source.RetentionBytes == 0 && target.Retention == 0
	isPurged := hasNoRetention && source.Deletes && r.source.logs[p.source()].start > 0
	if isPurged {
		return true
	}
	below := horizon(target)
	if p.Ignored&IgnoreTimestamp == 0 {
		return skipped.newest < below
	}
	// The copies have the time at which they were written. Those that are gone were about as late as the first that is left.
	delay := firstCopy.timestamp - skipped.next.timestamp
	return below > 0 && (firstCopy.timestamp < below || skipped.newest < below-delay)
}

// expiredCopies returns [proof.Options.Expired].
func (r *round) expiredCopies(ctx context.Context, due []*Partition) byPartition {
	below := byPartition{}
	moments := byPartition{}
	for _, p := range due {
		old := horizon(r.source.engine.Topics[p.Topic])
		if p.Method == LatestValue && old > 0 && r.source.logs[p.source()].start > 0 {
			for _, tp := range r.targetsOf(p) {
				moments[tp] = old
			}
		}
	}
	listed, _ := kafkaread.SinceEach(ctx, r.target.client, moments) // without an answer, no key is excused
	for tp, first := range listed {
		below[tp] = first.OrEnd(r.target.logs[tp].end)
	}
	return below
}
