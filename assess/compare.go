package assess

import (
	"math"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// index maps each value to the records that have it.
func index(records []record) map[uint64][]*record {
	values := make(map[uint64][]*record, len(records))
	for i := range records {
		values[records[i].value] = append(values[records[i].value], &records[i])
	}
	return values
}

// A tally counts the records that have some property, and those whose copy differs in it.
type tally struct{ of, changed int }

func (t *tally) add(has, changed bool) {
	if has {
		t.of++
		if changed {
			t.changed++
		}
	}
}

// differs tolerates a few changes, because a record can be paired with the copy of an older
// record that has the same value.
func (t *tally) differs() bool { return t.changed*20 > t.of }

// A comparison is the result of looking for a source sample in a target sample.
type comparison struct {
	// found counts the originals with a copy.
	found int
	// missing counts the originals without a copy that lie between two with a copy. Neither lag
	// nor the job's starting offset explains them.
	missing, missingTombstones int
	// early counts the originals without a copy that may precede the job's starting offset.
	early int
	// pending counts all other originals without a copy. overdue counts those of them that
	// the job has read.
	pending, overdue int
	// unmatched counts the target records that copy no original. It covers only the second
	// half of the period in which copies were found: the originals of earlier records can
	// precede the sample, and those of later records can have arrived since.
	unmatched int
	// partial means that a missing copy may only be missing from the sample.
	partial bool

	oldestCopy, newestCopy int64

	keys, headers, timestamps, partitions, keyedPartitions tally
	reencoded, transactional                               bool
	isolation                                              offsetmap.Isolation
}

// lagging reports whether too many of the records that the job has read have no copy yet.
func (c *comparison) lagging() bool { return c.overdue > c.found }

func (s *topicStudy) compare(copies sample) comparison {
	c := comparison{partial: copies.partial, oldestCopy: math.MaxInt64, newestCopy: s.sampleStart}
	originals, targets := index(s.originals.records), index(copies.records)
	distinct := 0
	for _, same := range originals {
		if len(same) == 1 {
			distinct++
		}
	}
	var gap []record // the originals without a copy since the partition's last copy
	copied, skipsAborted := false, false
	for i, r := range s.originals.records {
		same := targets[r.value]
		// A producer that retries an aborted transaction writes the same values again.
		unique := len(originals[r.value]) == 1
		switch {
		case len(same) == 0:
			gap = append(gap, r)
		case r.aborted && unique:
			c.isolation = offsetmap.ReadUncommitted
		case !r.aborted:
			// Only a unique value proves that the job has reached this very record.
			if unique && r.value != 0 {
				skipsAborted = s.countGap(&c, gap, copied, true) || skipsAborted
				gap, copied = gap[:0], true
			}
			c.found++
			if unique || distinct == 0 && r.offset < s.next[r.partition] {
				c.pair(r, same)
			}
		}
		if i+1 == len(s.originals.records) || s.originals.records[i+1].partition != r.partition {
			s.countGap(&c, gap, copied, false)
			gap, copied = gap[:0], false
		}
	}
	if c.isolation == "" && skipsAborted && c.missing == 0 && !c.partial {
		c.isolation = offsetmap.ReadCommitted
	}
	for _, r := range copies.records {
		if len(originals[r.value]) == 0 && r.timestamp >= s.sampleStart+(c.newestCopy-s.sampleStart)/2 && (c.found == 0 || r.timestamp < c.newestCopy) {
			c.unmatched++
		}
	}
	return c
}

// countGap counts consecutive originals without a copy. before and after say whether a copied
// record precedes and follows them. It reports whether the job has skipped an aborted record.
func (s *topicStudy) countGap(c *comparison, gap []record, before, after bool) (skipsAborted bool) {
	for _, r := range gap {
		switch {
		case r.aborted:
			skipsAborted = skipsAborted || before && after
		case before && after && r.value == 0:
			c.missingTombstones++
		case before && after:
			c.missing++
		case !before && r.timestamp < s.jobStart && r.offset < s.next[r.partition]:
			c.early++
		default:
			c.pending++
			if r.offset < s.next[r.partition] {
				c.overdue++
			}
		}
	}
	return skipsAborted
}

// pair compares an original with the target records that have its value. A property counts as
// kept if any of them has kept it.
func (c *comparison) pair(r record, same []*record) {
	var bytes, key, headers, timestamp, partition, keyed bool
	newest := int64(math.MinInt64)
	for _, t := range same[:min(len(same), 2*sampleSize)] {
		bytes, key, headers = bytes || t.bytes == r.bytes, key || t.key == r.key, headers || t.headers == r.headers
		timestamp, partition = timestamp || t.timestamp == r.timestamp, partition || t.partition == r.partition
		keyed, c.transactional = keyed || t.key != 0, c.transactional || t.transactional
		newest = max(newest, t.timestamp)
	}
	c.oldestCopy, c.newestCopy = min(c.oldestCopy, newest), max(c.newestCopy, newest)
	c.reencoded = c.reencoded || !bytes
	c.keys.add(r.key != 0 || keyed, !key)
	c.headers.add(r.headers != 0 || !headers, !headers)
	c.timestamps.add(true, !timestamp)
	c.partitions.add(true, !partition)
	c.keyedPartitions.add(keyed, !partition)
}
