package translate

import "testing"

// jump is a replay that finds records 20 to 24 expired, and resumes after them.
func (m *model) jump(others int, synced ...int64) {
	m.mirror(0, 30, 0)
	m.mirror(15, 20, 15)
	m.foreign(others)
	m.source.expire(25)
	m.mirror(25, 30, synced...)
}

func TestARecordThatMayBeSkippedBlocks(t *testing.T) {
	for name, c := range map[string]struct {
		do                func(*model)
		committed, offset int64
		doubt             string
	}{
		"a replay jumps":               {func(m *model) { m.jump(0) }, 17, 31, "expired on the source"},
		"between two syncs":            {func(m *model) { m.jump(0, 27) }, 17, 31, "expired on the source"},
		"another writer fills the gap": {func(m *model) { m.jump(5, 27) }, 17, 31, "expired on the source"},
		"a group behind the jump":      {func(m *model) { m.jump(0) }, 26, 36, ""},
		"expired on the target":        {func(m *model) { m.mirror(0, 30); m.target.expire(15) }, 10, 15, "some may have no copy"},
		"all expired on the target":    {func(m *model) { m.mirror(0, 30); m.target.expire(30) }, 10, 30, "some may have no copy"},
		"expired, with a twin":         {func(m *model) { m.write(29, 29); m.mirror(0, 31); m.target.expire(30) }, 29, 30, "some may have no copy"},
		"left out":                     {func(m *model) { m.mirror(0, 15); m.mirror(16, 30) }, 10, 10, "some may have no copy"},
		"in flight":                    {func(m *model) { m.mirror(0, 20); m.target.expire(5) }, 10, 10, ""},
		"in flight, with a twin":       {func(m *model) { m.mirror(0, 29); m.write(28, 28) }, 10, 10, ""},
	} {
		t.Run(name, func(t *testing.T) {
			m := &model{}
			m.distinct(30)
			c.do(m)
			m.expect(t, m.record(c.committed), c.doubt, c.offset)
		})
	}
}

func TestWhatArrivesSaysNothingOfExpiredRecords(t *testing.T) {
	m := &model{}
	m.distinct(30)
	m.mirror(0, 30, 0)
	m.mirror(15, 20, 15)
	m.source.expire(25)
	recorded := m.record(17)
	m.expect(t, recorded, "expired on the source", 25)
	m.mirror(25, 30)
	m.expect(t, recorded, "expired on the source", 31)
}

func TestATaskThatFallsBehindRetentionHidesNothingFromAGroupAhead(t *testing.T) {
	m := &model{}
	m.distinct(30)
	m.mirror(0, 10, 0)
	recorded := m.record(20)
	m.source.expire(25)
	m.mirror(25, 30)
	m.expect(t, recorded, "", 10)
}

const long = 2 * searchLimit

// busy has copied records 0 to 9 to 0, and much later 10 to 29 to long+10.
func busy(synced ...int64) *model {
	m := &model{}
	m.distinct(30)
	m.mirror(0, 10)
	m.target.end += long
	m.mirror(10, 30, synced...)
	return m
}

func TestAnOddTimestampWithoutSyncsBlocksNoGroup(t *testing.T) {
	for name, odd := range map[string]int64{"old": 0, "none": -1} {
		t.Run(name, func(t *testing.T) {
			a, b := busy(), busy()
			topic, at := []*model{a, b}, groupsAt{25: {"g"}}
			for range 200 {
				b.target.end += searchLimit / 2
				recordTopic(topic, at, at)
			}
			a.write(77, odd)
			expect(t, topic, recordTopic(topic, at, at), "", long+25, long+25)
			if len(a.last.Ends) > 40 {
				t.Errorf("%d ends are kept", len(a.last.Ends))
			}
		})
	}
}

func TestAnAbandonedGroupBlocksNoOther(t *testing.T) {
	m := busy()
	m.distinct(3)
	m.target.expire(5)
	parts := recordTopic([]*model{m}, groupsAt{2: {"abandoned"}, 20: {"g"}})
	m.expect(t, parts[0], "", long+20)
	if parts[0].Positions[0].Unchecked == "" {
		t.Error("the abandoned group passes")
	}
}

func TestACopyThatIsFarBehind(t *testing.T) {
	replay := func(m *model) { m.mirror(30, 3000); m.mirror(15, 25, 15) }
	for name, c := range map[string]struct {
		do                func(*model)
		committed, offset int64
		doubt             string
	}{
		"a group within the copy": {func(*model) {}, 20, long + 20, ""},
		"a group ahead of it":     {func(*model) {}, 2000, long + 30, ""},
		"a replay":                {replay, 20, long + 20, ""},
		"ahead of a replay":       {replay, 2000, long + 24 + neighbors, ""},
		"first copies expire":     {func(m *model) { replay(m); m.target.expire(long + 2000) }, 20, long + 3005, "may have expired"},
		"compacted":               {func(m *model) { m.target.compacted = true }, 20, long + 20, "ahead of the last offset sync"},
	} {
		t.Run(name, func(t *testing.T) {
			m := busy(10)
			m.distinct(3000)
			m.source.end += long
			c.do(m)
			m.expect(t, m.record(c.committed), c.doubt, c.offset)
		})
	}
}

func TestAStampedTargetIsSearchedFromWhereTheLastSearchEnded(t *testing.T) {
	m := &model{target: memory{stamped: true}}
	m.distinct(30)
	m.source.end += long
	for i := range int64(5) {
		m.target.end += searchLimit / 2
		m.mirror(i, i+1, i)
		m.expect(t, m.record(i), "", m.target.end-1)
	}
}

func TestManyRecordsInFlightAreAwaitedToTheLast(t *testing.T) {
	m := &model{target: memory{stamped: true, end: long}}
	m.distinct(10_000)
	m.mirror(0, 25, 0, 20)
	recorded := m.record(10)
	if n := len(recorded.Awaited.Records); n > keptAwaited/100 {
		t.Errorf("%d records are kept for one of 100 partitions", n)
	}
	m.mirror(25, 9999)
	m.expect(t, recorded, "too many to search", long+10)
	m.mirror(9999, 10_000)
	m.expect(t, recorded, "", long+10)
}

// Record 6 went to partition 1, and its twin is the one that is missed.
func TestAStrayIsOlderThanTheTwinThatIsMissed(t *testing.T) {
	a, b := &model{}, &model{source: memory{start: 100, end: 100}}
	a.distinct(7)
	b.distinct(20)
	a.mirror(0, 6)
	b.target.add(a.source.entries[6])
	b.mirror(100, 120, 110)
	topic, at := []*model{a, b}, []groupsAt{{4: {"g"}}, {115: {"g"}}}
	recordTopic(topic, at...)
	a.write(6, 6)
	a.mirror(7, 8)
	expect(t, topic, recordTopic(topic, at...), "", 4, 0)
}
