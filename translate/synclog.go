package translate

import "slices"

// pair is an offset sync: the source record at Up was written to the target at Down.
type pair struct {
	Up   int64 `json:"up"`
	Down int64 `json:"down"`
}

// syncLog holds the syncs of one partition, sorted by Down. Up decreases where a restarted task
// reread records. Any sync may be missing, because MirrorMaker 2 drops syncs under load.
type syncLog []pair

func (l syncLog) add(p pair) syncLog {
	// The target was truncated or recreated, so the syncs at or after this offset are invalid.
	for len(l) > 0 && l[len(l)-1].Down >= p.Down {
		l = l[:len(l)-1]
	}
	return append(l, p)
}

// anchor returns the index of the last sync at or before a source offset, or -1. A task only
// advances by one record or rewinds. So every record at or after that offset has, or will have,
// a copy at or after that sync.
func (l syncLog) anchor(offset int64) int {
	for i, p := range slices.Backward(l) {
		if p.Up <= offset {
			return i
		}
	}
	return -1
}

// surplus counts how many offsets more the target advanced than the source between adjacent
// syncs. They hold duplicates, other writers' records, or transaction markers.
func (l syncLog) surplus() (n int64) {
	for i := 1; i < len(l); i++ {
		n += max(0, l[i].Down-l[i-1].Down-(l[i].Up-l[i-1].Up))
	}
	return n
}

// keptSyncs is about how many syncs of a partition a recording holds. Fewer syncs make a
// search longer, never wrong.
const keptSyncs = 4096

// thinned drops the syncs of expired records. If too many remain, it keeps evenly spaced ones.
// It always keeps the last sync and those around the positions.
func (l syncLog) thinned(logStart int64, positions []position) syncLog {
	pinned := map[int]bool{len(l) - 1: true}
	for _, p := range positions {
		i := l.anchor(p.offset())
		pinned[i], pinned[i+1] = true, true
	}
	first, gap := max(0, l.anchor(logStart)), int64(0)
	if len(l)-first > keptSyncs {
		gap = (l[len(l)-1].Down - l[first].Down) / keptSyncs
	}
	kept := syncLog{}
	for i, p := range l {
		spaced := i > first && p.Down-kept[len(kept)-1].Down >= gap
		if pinned[i] || i == first || spaced {
			kept = append(kept, p)
		}
	}
	return kept
}
