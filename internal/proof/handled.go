package proof

import (
	"fmt"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The last records of a partition have no later record that shows their loss. The copier's own
// offset shows it instead; see [Options.Handled].

// skipHandled calls [partition.skipHandled] for each partition, and reports whether any has skipped a record.
func (r *runner) skipHandled() (skipped bool) {
	for _, p := range r.parts {
		p.mu.Lock()
		skipped = p.skipHandled() || skipped
		p.mu.Unlock()
	}
	return skipped
}

// skipHandled skips the pending records that the copier has handled, and reports whether there were any.
//
// The target must be classified up to its high watermark. An exactly-once copier commits its offset and
// its records in one transaction, but the offset can become visible first.
func (p *partition) skipHandled() bool {
	if p.decided || p.target.compacted { // the cleaner can have removed any copy
		return false
	}
	c := p.cmp
	to := min(c.src.offsets.position(p.handled), c.Required())
	targetIsRead := p.targetRange.hasEnds() && p.target.position >= p.targetRange.end
	targetIsClassified := targetIsRead && c.Waiting() == 0 && !c.targetWaits()
	if to <= c.head || !targetIsClassified || !c.hasBegun() {
		return false
	}
	p.noteMark() // the last one, so that a resumed run looks for these records again
	p.skipsHandled = true
	c.faultIsConfirmed = true
	for c.head < to {
		c.skipWithoutMatch(min(to, c.windowEnd()), Print{})
	}
	p.throttle()
	return true
}

// WaitsForRecords reports whether all that keeps a partition from being proven is records that are not on the target.
func WaitsForRecords(p PartitionReport) bool {
	return p.Outcome == PartitionPending && !p.Waits.IsNone() && p.Counts.Undecided == 0
}

// FindWithoutRecords gives the outcome [PartitionWithoutRecords] to each partition where Connect stores the offset
// of a record, or of a later one, that the target lacks. It reports whether there is one.
//
// A worker stores the offset of a record only when the producer has acknowledged it, or a transform or the error
// handling has dropped it (AbstractWorkerSourceTask, SubmittedRecords). So every record delivered up to a stored offset
// is below a target end offset that is read afterwards. Once the proof has read to that end offset, no such record can still arrive.
func FindWithoutRecords(parts []PartitionReport, stored map[offsetmap.TopicPartition]offsetmap.SourceOffset, targets map[offsetmap.TopicPartition]offsetmap.Range) (found bool) {
	for i, p := range parts {
		at, some := stored[p.Source].Value()
		first, _ := p.Waits.Value()
		end := targets[p.Target]
		if !WaitsForRecords(p) || !some || at < first || end.End != p.TargetRead || end.Stable != p.TargetRead {
			continue
		}
		found = true
		parts[i].Outcome = PartitionWithoutRecords
		parts[i].Reason = fmt.Sprintf("Connect stores the source offset %d as copied, and the record at %d is not on the target: "+
			"the offset was moved past it, a transform drops it, errors.tolerance skips it, or the producer writes elsewhere", at, first)
		parts[i].Reason += earlierLoss(p.MayBeMissing, first)
	}
	return found
}
