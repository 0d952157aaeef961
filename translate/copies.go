package translate

import (
	"cmp"
	"math"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/proof"
)

// noCopy is the offset of a copy that does not exist. It is greater than every real offset.
const noCopy = math.MaxInt64

func (l log) records(from, to int64) ([]fingerprint, error) {
	var all []fingerprint
	seen := map[string]bool{}
	err := l.read(from, to, func(f fingerprint) bool {
		f.repeated, seen[f.Content] = seen[f.Content], true
		all = append(all, f)
		return true
	})
	return all, err
}

// indexFrom returns the index of the first record at or after an offset.
func indexFrom(records []fingerprint, offset int64) int {
	i, _ := slices.BinarySearchFunc(records, offset, func(f fingerprint, at int64) int { return cmp.Compare(f.Offset, at) })
	return i
}

func oldest(records []fingerprint) fingerprint {
	return slices.MinFunc(records, func(a, b fingerprint) int { return cmp.Compare(a.Timestamp, b.Timestamp) })
}

// earliest returns an offset below which the target has no copy of any of the originals.
func (l log) earliest(originals []fingerprint) (int64, error) {
	if len(originals) == 0 {
		return l.watermark, nil
	}
	since := oldest(originals).Timestamp
	if l.stamped || since < 0 {
		return l.start, nil
	}
	at, err := l.since(since)
	if at < 0 {
		return l.end, err
	}
	return at, err
}

// follow returns the offsets of the originals' copies in from..to-1, in order, up to the
// first original that is not found. Other records may be between the copies.
func (l log) follow(originals []fingerprint, from, to int64) ([]int64, error) {
	if len(originals) == 0 {
		return nil, nil
	}
	var places []int64
	others := 0
	err := l.read(from, to, func(f fingerprint) bool {
		if f.copies(originals[len(places)]) {
			places = append(places, f.Offset)
		} else {
			others++
		}
		return len(places) < len(originals) && others < searchLimit
	})
	return places, err
}

// firsts holds the first offset of each record in a range of the target, under every key by
// which an original can be looked up. It matches records as [fingerprint.copies] does.
type firsts map[lookupKey]int64

type lookupKey struct {
	content   string
	timestamp int64
	stamped   bool
}

func (l log) firsts(from, to int64) (firsts, error) {
	all := firsts{}
	return all, l.read(from, to, func(f fingerprint) bool { all.add(f); return true })
}

func (all firsts) add(f fingerprint) {
	own := lookupKey{content: f.Content, timestamp: f.Timestamp}
	old := lookupKey{content: f.Content, timestamp: proof.OldTimestamp(f.Timestamp)}
	if f.stamped {
		own = lookupKey{content: f.Content, stamped: true}
		old = own
	}
	for _, k := range []lookupKey{own, old, {content: f.Content, timestamp: -1}} {
		if _, seen := all[k]; !seen {
			all[k] = f.Offset
		}
	}
}

// of returns the first offset that may hold a copy of one of the originals, or nowhere.
func (all firsts) of(originals ...fingerprint) int64 {
	first := int64(noCopy)
	for _, f := range originals {
		for _, k := range []lookupKey{{content: f.Content, timestamp: max(-1, f.Timestamp)}, {content: f.Content, stamped: true}} {
			if at, ok := all[k]; ok {
				first = min(first, at)
			}
		}
	}
	return first
}
