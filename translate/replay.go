package translate

import (
	"fmt"
	"slices"
)

// A restarted task copies records again. If the source is lost before it has caught up, some
// records exist only as first copies, before the sync that a group is translated by. The syncs
// need not show the restart, so the records decide: up to the last sync, all have a copy behind
// every anchor; of the rest, each that does not follow that sync in order is looked for.

const (
	keptAwaited = 4096 // fingerprints of a partition
	keptEnds    = 64
)

// replay says that a position's unread records may have their only copies from From on.
type replay struct {
	From int64 `json:"from"`
	// Unchecked says why they were not looked for. If it is empty, one was seen.
	Unchecked string `json:"unchecked,omitempty"`
}

// awaited is all that was not yet copied behind the last sync, and from where on it will lie.
type awaited struct {
	From    int64         `json:"from"`
	Records []fingerprint `json:"records"`
}

// noteEnds adds the present ends to those of earlier recordings that are still of use.
func (part *partition) noteEnds() {
	ends := slices.DeleteFunc(slices.Clone(part.Ends), func(e pair) bool { return e.Up > part.End || e.Down > part.TargetEnd }) // truncated
	if n := len(part.Syncs); n > 0 {
		ends = ends[max(0, ends.anchor(part.Syncs[n-1].Up+1)):]
	}
	part.Ends = slices.Concat(ends[:min(len(ends), keptEnds-1)], syncLog{{part.End, part.TargetEnd}})
}

// unwrittenAt returns where the target ended when a source offset did not exist yet. It
// does the work of the time index where the target stamps its own times.
func (part *partition) unwrittenAt(offset int64, target log) int64 {
	if i := part.Ends.anchor(offset); i >= 0 {
		return max(target.start, part.Ends[i].Down)
	}
	return target.start
}

// findReplay marks the positions from which an unfinished replay may hide records.
func (part *partition) findReplay(source, target log) error {
	if len(part.Syncs) == 0 || len(part.Positions) == 0 {
		return nil
	}
	last := part.Syncs[len(part.Syncs)-1]
	if n := source.end - max(source.start, last.Up+1); n > searchLimit {
		why := fmt.Sprintf("the source is %d offsets ahead of the last sync, too many to compare", n)
		part.markBefore(source.end, replay{part.unwrittenAt(last.Up+1, target), why})
		return nil
	}
	tail, err := source.records(last.Up+1, source.end)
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
	missing := tail[len(places):]
	if err := part.markFirstCopies(missing, target, max(last.Down, target.end)); err != nil {
		return err
	}
	if source.start > last.Up+1 && len(places) == 0 {
		part.markBefore(source.start, replay{part.unwrittenAt(last.Up+1, target), "the records after the last sync have expired on the source"})
	}
	if len(missing) > 0 && len(missing) <= keptAwaited && slices.ContainsFunc(part.Positions, func(p position) bool { return p.Replay != nil }) {
		part.Awaited = &awaited{slices.Max(append(places, last.Down)) + 1, slices.Clone(missing)}
	}
	return nil
}

func (part *partition) markBefore(offset int64, r replay) {
	for i := range part.Positions {
		if p := &part.Positions[i]; p.Committed < offset {
			p.Replay = &r
		}
	}
}

func (part *partition) markFirstCopies(missing []fingerprint, target log, below int64) error {
	if len(missing) == 0 {
		return nil
	}
	from, err := target.earliest(missing)
	if err != nil {
		return err
	}
	from = max(from, part.unwrittenAt(missing[0].Offset, target))
	if from < below && (below-from > searchLimit || below > target.end) {
		why := fmt.Sprintf("offsets %d to %d of the target are too many to search, or not all readable", from, below)
		part.markBefore(missing[len(missing)-1].Offset+1, replay{from, why})
		return nil
	}
	copies, err := target.firsts(from, below)
	for i := range part.Positions {
		p := &part.Positions[i]
		if at := copies.of(missing[indexFrom(missing, p.Committed):]...); at != nowhere {
			p.Replay = &replay{From: at}
		}
	}
	return err
}

// beforeReplay lowers an answer to the first copies, unless the task has caught up since
// the recording.
func (part *partition) beforeReplay(p *position, a answer, target log) (answer, error) {
	if p.Replay == nil || max(p.Replay.From, target.start) >= a.offset {
		return a, nil
	}
	if w := part.Awaited; w != nil {
		if places, err := target.follow(w.Records, w.From, target.end); err != nil || len(places) == len(w.Records) {
			return a, err
		}
	}
	if p.Replay.Unchecked != "" {
		a.doubt = "a restarted task may not have caught up with its first copies: " + p.Replay.Unchecked
		return a, nil
	}
	at := p.Replay.From
	// Else the group would get later records before its next one.
	if p.Next != nil {
		from, err := target.earliest([]fingerprint{p.Next.fingerprint})
		if err != nil {
			return a, err
		}
		places, err := target.follow([]fingerprint{p.Next.fingerprint}, max(from, at-searchLimit, part.unwrittenAt(p.Next.Offset, target)), at)
		if err != nil {
			return a, err
		}
		at = slices.Min(append(places, at))
	}
	return a.atMost(at, "a restarted task may not have caught up with its first copies, so the group reads those"), nil
}
