package translate

import (
	"slices"
	"strings"
	"testing"
)

func TestEachCaseHasItsAnswer(t *testing.T) {
	type step = func(*model)
	distinct := func(m *model) { m.distinct(30) }
	equal := func(m *model) {
		for range 30 {
			m.write(7, 7)
		}
	}
	transactions := func(m *model) { // 0-4, 6-10, 12-16, 18-22, 24-28
		for range 5 {
			m.distinct(5)
			m.source.end++
		}
	}
	mirror := func(from, to int64, synced ...int64) step { return func(m *model) { m.mirror(from, to, synced...) } }
	all := mirror(0, 30, 0, 20)
	stamped := func(m *model) { m.target.stamped = true }
	other := func(m *model) { m.foreign(2) }
	among := func(offsets ...int64) func(entry) bool {
		return func(e entry) bool { return slices.Contains(offsets, e.origin) }
	}
	compactSource := func(m *model) { m.source.remove(among(3, 4, 9, 15)) }
	compactTarget := func(m *model) { m.target.compacted = true; m.target.remove(among(3, 4, 9, 15)) }
	for name, c := range map[string]struct {
		steps           []step
		committed       int64
		method          Method
		offset, repeats int64
		note            string
	}{
		"even syncs":                      {[]step{distinct, all}, 10, BySyncs, 110, 0, ""},
		"syncs that are even by accident": {[]step{transactions, mirror(0, 10, 0), other, mirror(10, 30, 12)}, 8, ByContent, 107, 0, ""},
		"after the last sync":             {[]step{distinct, all}, 25, ByContent, 125, 0, ""},
		"equal records":                   {[]step{equal, all}, 10, BySyncs, 110, 0, "by counting"},
		"equal records after the last":    {[]step{equal, all}, 25, ByContent, 125, 0, "by counting"},
		"equal records, another writer":   {[]step{equal, mirror(0, 5, 0), other, mirror(5, 30, 20)}, 10, ByContent, 112, 0, "by counting"},
		"equal records copied twice":      {[]step{equal, mirror(0, 5, 0), mirror(2, 30, 20)}, 10, LowerBound, 110, 3, "4 records match"},
		"LogAppendTime":                   {[]step{stamped, transactions, all}, 10, ByContent, 109, 0, "LogAppendTime"},
		"compacted before the copy":       {[]step{distinct, compactSource, all}, 9, ByContent, 107, 0, ""},
		"compacted on both sides":         {[]step{distinct, all, compactSource, compactTarget}, 10, BySyncs, 110, 0, ""},
		"the copy is compacted away":      {[]step{distinct, all, compactTarget}, 9, LowerBound, 109, 0, "removed"},
		"on a transaction marker":         {[]step{transactions, all}, 11, ByContent, 110, 0, ""},
		"at the end, behind a marker":     {[]step{transactions, all}, 30, ByContent, 125, 0, ""},
		"at the end":                      {[]step{distinct, all}, 30, ByContent, 130, 0, ""},
		"at the end of the copy":          {[]step{distinct, mirror(0, 25, 0, 20)}, 25, ByContent, 125, 0, ""},
		"ahead of the copy":               {[]step{distinct, mirror(0, 21, 0, 20)}, 28, LowerBound, 121, 7, "ahead of the connector"},
		"restarted task, second copy":     {[]step{distinct, all, mirror(15, 30, 15, 29)}, 22, BySyncs, 137, 0, ""},
		"restarted task, before it":       {[]step{distinct, all, mirror(15, 30, 15, 29)}, 10, BySyncs, 110, 0, "15 more offsets"},
		"restarted task, its sync lost":   {[]step{distinct, mirror(0, 12, 0), mirror(8, 30, 20)}, 10, LowerBound, 110, 4, "2 records match"},
		"expired on the source":           {[]step{distinct, all, func(m *model) { m.source.expire(25) }}, 10, LowerBound, 101, 9, "expired"},
		"a dropped record":                {[]step{distinct, mirror(0, 10, 0), mirror(11, 30, 20)}, 10, LowerBound, 101, 9, "dropped"},
		"no sync":                         {[]step{distinct, mirror(0, 30, 29)}, 10, ByContent, 110, 0, "no offset sync"},
		"no sync, equal records":          {[]step{equal, mirror(0, 30, 29)}, 10, "", 0, 0, "no offset sync"},
		"no sync, LogAppendTime":          {[]step{stamped, distinct, mirror(0, 30)}, 10, "", 0, 0, "no offset sync"},
		"before the copy began":           {[]step{distinct, mirror(20, 30, 20)}, 10, "", 0, 0, "no offset sync"},
		"a sync of another flow":          {[]step{distinct, all, func(m *model) { m.syncs = syncLog{{10, 115}} }}, 10, "", 0, 0, "does not match the records"},
		"beyond the source's end":         {[]step{distinct, all}, 31, "", 0, 0, "beyond"},
		"no commit":                       {[]step{distinct, all}, -1, "", 0, 0, "committed nothing"},
		"an empty partition":              {nil, 0, LogStart, 0, 0, "empty"},
	} {
		m := &model{}
		m.foreign(100)
		for _, do := range c.steps {
			do(m)
		}
		a, _ := m.answer(m.record(c.committed))
		if a.method != c.method || a.offset != c.offset || a.repeats != c.repeats || !strings.Contains(strings.Join(a.notes, ";"), c.note) {
			t.Errorf("%s: %+v, want %s, offset %d, %d repeats, %q", name, a, c.method, c.offset, c.repeats, c.note)
		}
	}
}

func TestAnOldRecordingWithOverflowedTimestampsIsTranslated(t *testing.T) {
	const microseconds, asSaved = 1_790_000_000_000_000, 665_824_850_173
	m := &model{}
	m.foreign(100)
	for i := range int64(30) {
		m.write(i, asSaved+i)
	}
	m.mirror(0, 30, 0, 20)
	part := m.record(25)
	for i := range int64(30) {
		m.target.entries[100+i].Timestamp = microseconds + i
	}
	if a, _ := m.answer(part); a.method != ByContent || a.offset != 125 {
		t.Errorf("the answer is %+v, want offset 125 by content", a)
	}
	if all, _ := m.target.log().firsts(0, 130); all.of(part.Positions[0].Next.fingerprint) != 125 {
		t.Error("the copy of the next record is not found at offset 125")
	}
}

func TestTimestampsThatWouldSkipAreRefused(t *testing.T) {
	m := &model{target: memory{stamped: true}}
	for i := range int64(30) {
		m.write(i, copyTime+i+5) // the producer's clock is ahead
	}
	m.mirror(0, 30, 0, 29)
	part := m.record(10)
	best, at := m.answer(part)
	if a, _ := part.timestampOnly(&part.Positions[0], at, best, m.target.log()); at != 15 || a.method != "" {
		t.Errorf("%d: %+v", at, a)
	}
}

// If a counted record is compacted before it is copied, the count would make a translated
// group skip records.
func TestACountedRecordIsCompactedAwayBeforeItIsCopied(t *testing.T) {
	m := &model{source: memory{compacted: true}}
	m.distinct(10)
	m.mirror(0, 2, 0)
	recorded := m.record(6)
	m.source.remove(func(e entry) bool { return e.Offset > 1 && e.Offset < 7 })
	m.mirror(2, 10)
	if a, _ := m.answer(recorded); a.offset != 2 || a.method != LowerBound {
		t.Errorf("%+v", a)
	}
}

func TestALaterEqualRecordIsNotTakenForARemovedCopy(t *testing.T) {
	m := &model{source: memory{compacted: true}, target: memory{compacted: true, stamped: true}}
	m.distinct(10)
	m.mirror(0, 4, 0)
	recorded := m.record(2)
	m.source.remove(func(e entry) bool { return e.Offset > 3 })
	m.write(2, 10)
	m.mirror(4, 11)
	m.target.remove(func(e entry) bool { return e.Offset == 2 })
	if a, _ := m.answer(recorded); a.offset != 2 {
		t.Errorf("%+v", a)
	}
}

func TestThinningKeepsTheSyncsAroundAGroup(t *testing.T) {
	var l syncLog
	for i := range int64(10 * keptSyncs) {
		l = l.add(pair{100 * i, 100 * i})
	}
	kept := l.thinned(5000, []position{{Committed: 150}, {Committed: 77777}})
	for _, at := range []int64{100, 200, 5000, 77700, 77800, l[len(l)-1].Up} {
		if !slices.Contains(kept, pair{at, at}) {
			t.Errorf("the sync at %d is gone", at)
		}
	}
	if len(kept) > keptSyncs+6 || kept[0].Up != 100 {
		t.Errorf("%d syncs from %v", len(kept), kept[0])
	}
}

// The source is lost while a restarted task recopies records, so 25 to 29 have only their first
// copies.
func TestAnUnfinishedReplayHidesNoFirstCopy(t *testing.T) {
	for _, first := range [][]int64{{0, 20}, {28}, {0}, nil} {
		m := &model{}
		m.distinct(30)
		m.mirror(0, 30, first...)
		m.mirror(15, 25, 15)
		for _, committed := range []int64{15, 20, 22, 27} {
			a, _ := m.answer(m.record(committed))
			if a.method != LowerBound || a.offset > committed || a.repeats < committed-a.offset {
				t.Errorf("syncs %v, offset %d: %+v", first, committed, a)
			}
		}
	}
}

func TestTimestampOnlySaysWhatLimitsIt(t *testing.T) {
	for note, do := range map[string]func(*model){
		"replication lag":                   func(m *model) { m.mirror(0, 5, 0) },
		"the same timestamp or a later one": func(m *model) { m.foreign(1); m.mirror(0, 30, 0) },
		"LogAppendTime":                     func(m *model) { m.target.stamped = true; m.mirror(0, 30, 0) },
		// Without a sync, and with an older record after the group's next one.
		"may skip 1 record": func(m *model) { m.source.entries[11].Timestamp = 3; m.mirror(11, 30) },
	} {
		m := &model{}
		m.distinct(30)
		do(m)
		row := planTopic([]*model{m}, []*partition{m.record(10)}, PlanOptions{TimestampOnly: true}).Rows[0]
		if !strings.Contains(strings.Join(row.Notes, ";"), note) {
			t.Errorf("%+v, want %q", row, note)
		}
	}
}
