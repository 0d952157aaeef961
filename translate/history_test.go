package translate

import (
	"flag"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// Each run draws the same histories, unless -rapid.seed or RAPID_SEED asks for others.
func TestMain(m *testing.M) {
	if seed := flag.Lookup("rapid.seed").Value; seed.String() == "0" {
		if err := seed.Set("1"); err != nil {
			panic(err)
		}
	}
	m.Run()
}

// scenario generates a random past for a model. Each kind of fault is on or off for the whole
// history.
type scenario struct {
	model
	*rand.Rand
	equal, sameTime, markers, others, restarts, compaction, retention bool
	reached                                                           int64 // by any task
	copied                                                            int64
}

func (h *scenario) produce() {
	content, timestamp := h.source.end, h.source.end+h.Int64N(4)-1
	if h.equal {
		content = h.Int64N(3)
	}
	if h.sameTime {
		timestamp = 5
	}
	h.write(content, timestamp)
}

func (h *scenario) advance(steps int) {
	for range steps {
		switch n := h.IntN(40); {
		case n < 14:
			h.produce()
		case n < 32 && h.copied < h.source.end:
			h.mirror(h.copied, h.copied+1, h.copied+h.Int64N(6)*min(1, h.copied)) // most syncs are lost
			h.copied++
			h.reached = max(h.reached, h.copied)
		case n == 32 && h.markers:
			h.source.end += 1 + h.Int64N(3)
		case n == 33 && h.markers:
			h.target.end++
		case n == 34 && h.others:
			h.foreign(1 + h.IntN(2))
		case n == 35 && h.restarts:
			h.copied = max(h.source.start, h.copied-h.Int64N(9))
		case n == 36 && h.compaction:
			h.compact(&h.source)
		case n == 37 && h.compaction:
			h.compact(&h.target)
		case n == 38 && h.retention:
			h.source.expire(min(h.source.start+1+h.Int64N(6), max(h.copied, h.reached))) // expiring more would lose records before the connector copies them
			h.copied = max(h.copied, h.source.start)
		case n == 39 && h.retention:
			h.target.expire(min(h.target.start+2, h.target.end))
		}
	}
}

// compact removes a record, and with it all earlier ones of its key.
func (h *scenario) compact(m *memory) {
	if len(m.entries) > 0 {
		gone := m.entries[h.IntN(len(m.entries))]
		m.remove(func(e entry) bool {
			if e.Content != gone.Content || e.Offset > gone.Offset {
				return false
			}
			m.replaced = append(m.replaced, e)
			return true
		})
	}
}

func drawHistory(t *rapid.T) scenario {
	on := func(name string) bool { return rapid.Bool().Draw(t, name) }
	kind := scenario{
		Rand:  rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0)),
		equal: on("equal"), sameTime: on("sameTime"), markers: on("markers"), others: on("others"),
		restarts: on("restarts"), compaction: on("compaction"), retention: on("retention"),
	}
	kind.target = memory{stamped: on("stamped"), compacted: kind.compaction}
	kind.source.compacted = kind.compaction
	return kind
}

// Every offset of a random history is recorded and translated some time later. Once the copy is
// complete, the result is checked against the origins of the target's records.
func TestNothingIsEverSkipped(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		kind := drawHistory(t)
		for range 10 {
			h := kind
			h.check(t)
		}
	})
}

func (h *scenario) check(t *rapid.T) {
	h.advance(h.IntN(120))
	var recorded []*partition
	for committed := range h.source.end + 1 {
		recorded = append(recorded, h.record(committed))
	}
	copiedThen := h.copied
	h.advance(h.IntN(2) * 20)
	var answers []answer
	for _, part := range recorded {
		a, _ := h.answer(part)
		answers = append(answers, a)
	}
	end := h.target.end
	h.mirror(h.copied, h.source.end)
	for i, a := range answers {
		p := recorded[i].Positions[0]
		fail := func(what string) {
			t.Fatalf("%s: offset %d, %+v\n%+v\n%+v\nsource %v\ntarget %v\nsyncs %v", what, i, a, p.Next, p.Previous, h.source.entries, h.target.entries, h.syncs)
		}
		if a.method == "" {
			if p.Anchor != nil {
				fail("no translation in spite of a sync")
			}
			continue
		}
		if a.offset > end {
			fail("beyond the end")
		}
		// Without a sync, an earlier twin that the source no longer has is mistaken for the record.
		unseenTwins := p.Anchor == nil && h.equal && (h.compaction || h.retention)
		gets, repeats := map[int64]bool{}, int64(0)
		for _, e := range h.target.entries {
			if e.Offset >= a.offset && e.origin >= 0 {
				if gets[e.origin] = true; e.origin < p.Committed {
					repeats++
				}
			}
		}
		for _, e := range h.target.entries {
			// The group would not have read records that compaction has replaced on the source.
			due := slices.ContainsFunc(h.source.entries, func(s entry) bool { return s.Offset == e.origin }) || !h.compaction
			if due && e.origin >= p.Committed && !gets[e.origin] && (p.Committed >= recorded[i].Start || p.Unchecked == "") {
				fail("skipped")
			}
		}
		if !h.restarts && !unseenTwins && repeats > a.repeats {
			fail("more repeats than stated")
		}
		// A record that is not copied yet cannot be distinguished from an earlier twin, or traced
		// without a sync.
		provable := p.Committed <= h.copied && (!h.equal || h.copied >= recorded[i].End)
		if p.Anchor == nil {
			provable = p.Committed <= copiedThen && (!h.equal || copiedThen >= recorded[i].End)
		}
		if !h.restarts && !h.compaction && !h.retention && provable && repeats > 0 {
			fail("not exact")
		}
	}
}
