package translate

import (
	"fmt"
	"slices"
)

// A restarted task copies records again. If the source is lost before the task has caught up,
// some records exist only as first copies, before the sync that is used to translate a group.
// The syncs may not show the restart, so the records are checked instead. Every record up to the
// last sync has a copy after every anchor. A later record is searched for unless it follows that
// sync in order.

// keptAwaited is how many awaited records a recording holds. Its partitions have equal shares.
const keptAwaited = 32_768

// replay says that the only copies of a position's unread records may be at or after From.
type replay struct {
	From int64 `json:"from"`
	// Unchecked says why the copies were not searched for. If it is empty, a copy was found.
	Unchecked string `json:"unchecked,omitempty"`
}

// awaited holds the records after the last sync that were not copied yet, and the lowest offset
// that their copies can have.
type awaited struct {
	From    int64         `json:"from"`
	Records []fingerprint `json:"records"`
}

// await keeps the last missing records, if one of them differs from all earlier records. A task
// that has copied them, at or above their counted offsets, has also passed the others.
func await(missing []fingerprint, from int64, keep int) *awaited {
	n := max(0, len(missing)-keep)
	if n > 0 && !slices.ContainsFunc(missing[n:], func(f fingerprint) bool { return !f.repeated }) {
		return nil
	}
	return &awaited{from + int64(n), slices.Clone(missing[n:])}
}

// markExpired marks the positions with unread records that a replay may have jumped over, because
// they had expired. Counting offsets cannot rule that out: any other record fills the gap.
func (part *partition) markExpired() {
	for i := range part.Positions {
		p := &part.Positions[i]
		if p.Anchor != nil && p.Committed < part.Start && part.noCopyBelow(p.Committed) < p.Anchor.Down {
			p.Unchecked = "unread records have expired on the source, so it is unknown whether they have copies after the offset sync"
		}
	}
}

// findReplay marks the positions from which an unfinished replay may hide records.
func (part *partition) findReplay(source, target log, keep int) error {
	if len(part.Syncs) == 0 || len(part.Positions) == 0 {
		return nil
	}
	last := part.Syncs[len(part.Syncs)-1]
	to := min(source.end, max(source.start, last.Up+1)+searchLimit)
	tail, err := source.records(last.Up+1, to)
	if err != nil {
		return err
	}
	places, err := target.follow(tail, last.Down+1, target.end)
	if err != nil {
		return err
	}
	// A second copy can compact the first away, and is then the one that a search finds.
	for i := range part.Positions {
		p := &part.Positions[i]
		if next := indexFrom(tail, p.Committed); p.offset() > last.Up && next < len(places) {
			p.NotAfter = new(places[next])
		}
	}
	missing, below := tail[len(places):], max(last.Down, target.end)
	if to < source.end {
		if len(missing) > 0 && !source.compacted && !target.compacted {
			return part.markFirstCopies(missing[:min(len(missing), neighbors)], true, target, below)
		}
		why := fmt.Sprintf("the source is %d offsets ahead of the last offset sync, too many to compare", source.end-last.Up-1)
		part.markBefore(source.end, replay{part.noCopyBelow(last.Up + 1), why})
		return nil
	}
	err = part.markFirstCopies(missing, false, target, below)
	if slices.ContainsFunc(part.Positions, func(p position) bool { return p.Replay != nil }) {
		part.Awaited = await(missing, slices.Max(append(places, last.Down))+1, keep)
	}
	return err
}

func (part *partition) markBefore(offset int64, r replay) {
	for i := range part.Positions {
		if p := &part.Positions[i]; p.Committed < offset {
			p.Replay = &r
		}
	}
}

// markFirstCopies searches for the missing records. If more are missing, the last one represents
// the rest, because a task writes its first copies in order and skips none.
func (part *partition) markFirstCopies(missing []fingerprint, more bool, target log, below int64) error {
	if len(missing) == 0 {
		return nil
	}
	from, err := target.earliest(missing)
	if err != nil {
		return err
	}
	floor, end := part.noCopyBelow(missing[0].Offset), missing[len(missing)-1].Offset+1
	from = max(from, floor)
	if more {
		end = part.Readable
	}
	unsearchable := below-from > searchLimit || below > target.end
	switch {
	case from < below && unsearchable:
		part.markBefore(end, replay{from, fmt.Sprintf("offsets %d to %d of the target are too many to search, or not all readable", from, below)})
		return nil
	case more && floor < target.start && from <= target.start:
		part.markBefore(end, replay{from, "the connector lags far behind, and the target records that would reveal a task restart may have expired"})
		return nil
	}
	copies, err := target.firsts(from, below)
	if copies.of(missing...) == noCopy {
		part.Uncopied = &pair{missing[0].Offset, target.end}
	}
	for i := range part.Positions {
		p := &part.Positions[i]
		if at := copies.of(missing[min(indexFrom(missing, p.Committed), len(missing)-1):]...); at != noCopy && p.Committed < end {
			p.Replay = &replay{From: at}
		}
	}
	return err
}

// beforeReplay lowers an answer to the first copies, unless the task has caught up since
// the recording.
func (part *partition) beforeReplay(p *position, a answer, target log) (answer, error) {
	if p.Replay == nil || p.Replay.From >= a.offset {
		return a, nil
	}
	if w := part.Awaited; w != nil {
		if places, err := target.follow(w.Records, w.From, target.end); err != nil || len(places) == len(w.Records) {
			return a, err
		}
	}
	if p.Replay.Unchecked != "" {
		a.doubt = "a restarted task may still be rewriting records that it had already copied: " + p.Replay.Unchecked
		return a, nil
	}
	at := p.Replay.From
	// Otherwise the group would get later records before its next one.
	if p.Next != nil {
		from, err := target.earliest([]fingerprint{p.Next.fingerprint})
		if err != nil {
			return a, err
		}
		places, err := target.follow([]fingerprint{p.Next.fingerprint}, max(from, at-searchLimit, part.noCopyBelow(p.Next.Offset)), at)
		if err != nil {
			return a, err
		}
		at = slices.Min(append(places, at))
	}
	return a.atMost(at, "a restarted task may still be rewriting records that it had already copied, so the group reads the earlier copies"), nil
}
