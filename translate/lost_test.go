package translate

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// stride keeps the offsets of a topic's partitions apart, so that an origin names one record.
const stride = 1000

// The source is lost at a random moment, and nothing more is copied. A group must get all of its
// unread records that the target holds, in any partition.
func TestNothingIsSkippedWhenTheSourceIsLost(t *testing.T) {
	for name, c := range map[string]loss{
		"restarted tasks":   {partitions: 1},
		"no syncs":          {partitions: 1, noSyncs: true},
		"an earlier copier": {partitions: 2, earlier: 8},
		"both":              {partitions: 2, earlier: 8, noSyncs: true},
	} {
		t.Run(name, rapid.MakeCheck(func(t *rapid.T) {
			kind := drawHistory(t)
			for range 10 {
				c.check(t, kind)
			}
		}))
	}
}

type loss struct {
	partitions int
	earlier    int // how many records of each partition something else has copied, at most
	noSyncs    bool
}

func (c loss) check(t *rapid.T, kind scenario) {
	var all []*scenario
	var topic []*model
	for i := range int64(c.partitions) {
		h := kind
		h.source.start, h.source.end = i*stride, i*stride
		for range h.IntN(c.earlier + 1) {
			h.produce()
		}
		h.copied = h.source.end
		all, topic = append(all, &h), append(topic, &h.model)
	}
	kind.scatter(topic)
	var parts []*partition
	for range 1 + kind.IntN(2) {
		var groups []groupsAt
		for i, h := range all {
			h.advance(h.IntN(80))
			if h.syncs = h.syncs[h.IntN(2)*h.IntN(len(h.syncs)+1):]; c.noSyncs { // their topic is compacted
				h.syncs = nil
			}
			first, at := int64(i)*stride, groupsAt{}
			for g := range 8 {
				offset := first + h.Int64N(h.source.end-first+1)
				if h.IntN(10) == 0 {
					offset = -1
				}
				at[offset] = append(at[offset], strconv.Itoa(g))
			}
			groups = append(groups, at)
		}
		parts = recordTopic(topic, groups...)
	}
	for _, h := range all {
		h.advance(h.IntN(2) * 20)
	}
	byTime := kind.IntN(4) == 0
	b := planTopic(topic, parts, PlanOptions{TimestampOnly: byTime})
	rows := map[string][]Row{}
	for _, row := range b.Rows {
		rows[row.Group] = append(rows[row.Group], row)
	}
	for g := range 8 {
		group := strconv.Itoa(g)
		doubted, told := map[int]bool{}, map[int]bool{}
		for _, f := range b.Findings {
			if f.Acceptable != offsetmap.Exact || !strings.HasPrefix(f.Scope, group+"/") {
				continue
			}
			// A stray that equals a record in flight looks as if the copy had left out those before.
			if ambiguous := kind.equal && c.earlier > 0 && strings.Contains(f.Detail, "some may have no copy"); !kind.retention && !ambiguous {
				t.Fatalf("blocked, though all records can be compared: %v", f)
			}
			for i := range topic {
				doubted[i] = doubted[i] || f.Check == CheckMaySkip && strings.HasPrefix(f.Detail, fmt.Sprintf("partition %d:", i))
				told[i] = told[i] || f.Check == CheckExpired && strings.HasPrefix(f.Scope, rows[group][i].scope()+":")
			}
		}
		if c.earlier == 0 && !byTime {
			all[0].checkExact(t, parts[0], rows[group][0])
		}
		if lost := skipped(topic, parts, rows[group], doubted, told); len(lost) > 0 {
			for i, m := range topic {
				row := rows[group][i]
				t.Logf("%s to %s by %s %q\nsource %v\ntarget %v\nexpired %v\nsyncs %v, recorded %d to %d", row.Committed, row.Translated, row.Method, row.Notes, m.source.entries, m.target.entries, m.target.expired, parts[i].Syncs, parts[i].Start, parts[i].End)
			}
			t.Fatalf("skipped: %v", lost)
		}
	}
}

// checkExact requires that a row points at the exact copy of its next record, unless something
// prevents that.
func (h *scenario) checkExact(t *rapid.T, part *partition, row Row) {
	at := number(row.Committed)
	i := slices.IndexFunc(h.target.entries, func(e entry) bool { return e.origin >= at })
	if h.equal || h.restarts || h.compaction || h.retention || at < 0 || i < 0 {
		return
	}
	next := h.target.entries[i]
	findable := part.Syncs.anchor(at) >= 0 || !next.stamped && next.Content != h.untimed
	if findable && next.Offset < part.TargetEnd && (number(row.Translated) != next.Offset || row.RepeatsAtMost > 0) {
		t.Fatalf("not exact: %+v, want %v", row, next)
	}
}

// scatter copies what the source holds, some of it to another partition or out of order.
func (h *scenario) scatter(topic []*model) {
	for i, m := range topic {
		entries := slices.Clone(m.source.entries)
		if h.IntN(4) == 0 {
			h.Shuffle(len(entries), func(a, b int) { entries[a], entries[b] = entries[b], entries[a] })
		}
		for _, e := range entries {
			topic[(i+h.IntN(3)/2)%len(topic)].target.add(e)
		}
	}
}

// skipped is the oracle for one group, with a row for each partition. Records whose copies are
// identical cannot be distinguished, so they are counted. A finding excuses only the records
// that it names: those of a doubtful source partition, or those that it reported as expired.
func skipped(topic []*model, parts []*partition, rows []Row, doubted, told map[int]bool) (lost []string) {
	owed, counted := map[string]int{}, map[int64]bool{}
	for i, m := range topic {
		// For a copy that compaction has replaced, the group gets the newer record.
		for n, e := range slices.Concat(m.target.entries, m.target.expired, m.target.replaced) {
			if e.origin < 0 {
				continue
			}
			key := fmt.Sprint(e.Content, "@", e.Timestamp)
			if e.stamped || e.Content == topic[0].untimed {
				key = e.Content
			}
			source := topic[e.origin/stride].source
			due := !source.compacted || slices.ContainsFunc(source.entries, func(s entry) bool { return s.Offset == e.origin })
			// The documented limit: from the last sync on, other partitions are not searched.
			if l := parts[e.origin/stride].Syncs; int(e.origin/stride) != i && len(l) > 0 && e.origin > l[len(l)-1].Up {
				due = false
			}
			from, part := number(rows[e.origin/stride].Committed), parts[e.origin/stride]
			if e.Offset < m.target.start {
				due = due && from >= 0 && e.origin >= part.Start && m.expiryShows(e, part, topic)
			}
			if from < 0 {
				from = part.Start
			}
			if due && !doubted[int(part.Partition)] && n < len(m.target.entries)+len(m.target.expired) && e.origin >= from && !counted[e.origin] {
				counted[e.origin] = true
				owed[key]++
			}
			if e.Offset >= number(rows[i].Translated) || told[i] {
				owed[key]--
			}
		}
	}
	for key, n := range owed {
		if n > 0 {
			lost = append(lost, key)
		}
	}
	slices.Sort(lost)
	return lost
}

// expiryShows excludes the documented limit. A copy that expired before the recording can be
// mistaken for a compacted copy or for an identical record. If no sync or record follows it, it
// can also look as if it was not written yet.
func (m *model) expiryShows(e entry, part *partition, topic []*model) bool {
	if e.Offset >= m.lastStart {
		return true
	}
	var twin, passed bool
	for _, m := range topic {
		for _, o := range slices.Concat(m.target.expired, m.target.entries) {
			if o.Offset >= m.lastStart && o.Offset < m.last.TargetEnd {
				twin = twin || o.origin != e.origin && o.Content == e.Content
				passed = passed || o.origin > e.origin && o.origin < part.End
			}
		}
	}
	if n := len(part.Syncs); n > 0 {
		passed = e.origin <= part.Syncs[n-1].Up
	}
	return passed && !twin && !m.target.compacted
}
