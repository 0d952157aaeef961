package translate

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// expect plans for group g, and checks its offsets and any reason why it may skip records.
func expect(t *testing.T, topic []*model, parts []*partition, doubt string, offsets ...int64) {
	t.Helper()
	b := planTopic(topic, parts, PlanOptions{Groups: []string{"g"}})
	var got []int64
	for _, row := range b.Rows {
		got = append(got, number(row.Translated))
	}
	var details []string
	for _, f := range b.Findings {
		if f.Check == CheckMaySkip && f.Acceptable == offsetmap.Exact {
			details = append(details, f.Detail)
		}
	}
	said := strings.Join(details, "; ")
	if !slices.Equal(got, offsets) || !strings.Contains(said, doubt) || doubt == "" && said != "" {
		t.Errorf("%v and %q, want %v and %q: %+v", got, said, offsets, doubt, b.Rows)
	}
}

func (m *model) expect(t *testing.T, part *partition, doubt string, offset int64) {
	t.Helper()
	expect(t, []*model{m}, []*partition{part}, doubt, offset)
}

func TestAReplayThatEndsAfterTheRecordingCostsNothing(t *testing.T) {
	m := &model{}
	m.distinct(30)
	m.mirror(0, 30, 0)
	m.mirror(15, 25, 15)
	recorded := m.record(20)
	m.mirror(25, 29)
	m.expect(t, recorded, "", 20)
	m.mirror(29, 30)
	m.expect(t, recorded, "", 35)
}

func TestALongStampedTargetNeedsAnEarlierRecordingOrACompleteCopy(t *testing.T) {
	m := &model{target: memory{stamped: true, end: long}}
	m.distinct(30)
	m.mirror(0, 25, 0, 20)
	first := m.record(10)
	m.expect(t, first, "too many to search", long+10)
	m.distinct(30)
	m.mirror(25, 55, 50)
	m.expect(t, first, "", long+10)
	m.expect(t, m.record(40), "", long+40)
}

func TestWhatCannotBeComparedBlocks(t *testing.T) {
	for doubt, do := range map[string]func(*model){
		"ahead of the last offset sync": func(m *model) { m.mirror(0, 30, 10); m.source.end += searchLimit },
		"have no offset sync":           func(m *model) { m.mirror(0, 30); m.source.end += searchLimit },
		"too long to search":            func(m *model) { m.mirror(0, 20); m.distinct(1); m.foreign(1); m.target.end += searchLimit },
		"some may have no copy":         func(m *model) { m.mirror(0, 15); m.mirror(16, 30, 20) },
		"expired on the source":         func(m *model) { m.mirror(0, 30, 10); m.source.expire(30) },
	} {
		m := &model{}
		m.distinct(30)
		do(m)
		m.expect(t, m.record(10), doubt, 10)
	}
}

// Record 6 of partition 0 went to partition 1, where the group is far beyond it.
func TestAnUnreadRecordInAnotherPartitionIsRead(t *testing.T) {
	a, b := &model{}, &model{source: memory{start: 100, end: 100}}
	a.distinct(20)
	b.distinct(20)
	a.mirror(0, 6)
	b.mirror(100, 103)
	b.target.add(a.source.entries[6])
	a.mirror(7, 20, 10)
	b.mirror(103, 120, 110)
	topic, at := []*model{a, b}, func(offset int64) groupsAt { return groupsAt{offset: {"g"}} }
	expect(t, topic, recordTopic(topic, at(4), at(115)), "", 4, 3)
	expect(t, topic, recordTopic(topic, at(7), at(115)), "", 6, 16)
	expect(t, topic, recordTopic(topic, at(4)), "which does not exist on the source", 4)
	expect(t, topic, recordTopic(topic, at(-1), at(115)), "", 0, 3)
	b.target.expire(5)
	a.syncs = nil
	expect(t, topic, recordTopic(topic, at(4), at(115)), "some may have no copy", 4, 16)
}

// The copy of record 2 is compacted away, and no sync distinguishes it from its twin.
func TestATwinWithoutASyncHidesNothing(t *testing.T) {
	for _, late := range []bool{false, true} {
		m := &model{target: memory{compacted: true}}
		m.distinct(2 * neighbors)
		recorded, want := m.record(2), int64(0)
		m.write(2, 2)
		m.mirror(0, m.source.end)
		m.target.remove(func(e entry) bool { return e.Offset == 2 })
		if late {
			recorded, want = m.record(2), 3
		}
		m.expect(t, recorded, "", want)
	}
}

// The target's partition 1 has a record of the source's partition 0.
func TestAStrayRecordOnBrokers(t *testing.T) {
	s := newSites(t)
	s.flow.Topics, s.flow.SyncsTopic = map[string]string{"x": "a.x"}, ""
	put := func(c cluster, topic string, partition int32, value string) {
		client := c.with(kgo.RecordPartitioner(kgo.ManualPartitioner()))
		defer client.Close()
		flowstage.Must(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Partition: partition, Value: []byte(value), Timestamp: time.UnixMilli(1)}).FirstErr())
	}
	_, err := s.target.admin.CreatePartitions(t.Context(), 1, "a.x")
	flowstage.Must(t, err)
	put(s.source, "x", 0, "stray")
	for _, value := range []string{"other", "stray", "read"} {
		put(s.target, "a.x", 1, value)
	}
	only := RecordOptions{Groups: []string{"g"}}
	for scope, passes := range map[string]bool{"*": false, "g/x": true} {
		_, err := MakePlan(t.Context(), s.target.client, s.record(only), PlanOptions{Acceptances: []offsetmap.Acceptance{{Check: CheckMaySkip, Scope: scope, By: "li", Reason: "looked"}}})
		if b, ok := errors.AsType[*offsetmap.BlockedError](err); passes && err != nil || !passes && (!ok || b.Remedies[CheckMaySkip] == "") {
			t.Errorf("accepted for %s: %v", scope, err)
		}
	}
	_, err = s.source.admin.CreatePartitions(t.Context(), 1, "x")
	flowstage.Must(t, err, s.source.admin.CommitAllOffsets(t.Context(), "g", kadm.Offsets{"x": {1: {Topic: "x", Partition: 1, At: 1, LeaderEpoch: -1}}}))
	put(s.source, "x", 1, "read")
	s.apply(s.plan(s.record(only), PlanOptions{}), 2)
	s.target.holds("g:a.x@1 g:a.x@8")
}

// An unfinished replay has compacted the first copy of record 10 away.
func TestASecondCopyThatReplacesTheFirstHidesNothing(t *testing.T) {
	m := &model{target: memory{compacted: true}}
	m.distinct(30)
	m.mirror(0, 5, 0)
	beforeTheCopy := m.record(10)
	m.mirror(5, 20)
	m.mirror(10, 11)
	beforeCompaction := m.record(10)
	m.target.remove(func(e entry) bool { return e.Offset == 10 })
	m.expect(t, beforeTheCopy, "", 10)
	m.expect(t, beforeCompaction, "", 10)
	m.expect(t, m.record(10), "", 11)
}

func TestAcceptingTheLogStartAcceptsNoLoss(t *testing.T) {
	for _, synced := range [][]int64{nil, {10}} {
		m := &model{}
		m.distinct(30)
		m.mirror(0, 30, synced...)
		recorded := m.record(10)
		m.target.expire(15)
		f := planTopic([]*model{m}, []*partition{recorded}, PlanOptions{TimestampOnly: synced != nil}).Findings
		if len(f) != 2 || f[1].Check != CheckExpired || f[1].Scope != "g/t-0:5" {
			t.Error(f)
		}
	}
}

func TestAnOlderRecordingIsContinuedButNotPlannedFrom(t *testing.T) {
	s := newSites(t)
	for _, kept := range [][]ends{nil, {{pair: pair{1, 1}}}} {
		old := s.record(RecordOptions{})
		old.body.Serial = 0
		for i := range old.body.Partitions {
			old.body.Partitions[i].Ends, old.body.Partitions[i].Uncopied = kept, nil
		}
		raw, err := old.Encode()
		flowstage.Must(t, err)
		if text := string(raw); strings.Contains(text, `"serial"`) || strings.Contains(text, `"uncopied"`) || kept == nil && strings.Contains(text, `"ends"`) {
			t.Fatalf("not the older form: %s", raw)
		}
		old, err = ReadRecording(raw)
		flowstage.Must(t, err)
		if _, err := MakePlan(t.Context(), s.target.client, old, PlanOptions{}); err == nil || !strings.Contains(err.Error(), "make a new recording from it") {
			t.Error(err)
		}
		next := s.record(RecordOptions{Previous: old})
		if got, want := next.Summary().Syncs, old.Summary().Syncs; got != want {
			t.Errorf("%d syncs, want %d", got, want)
		}
		s.plan(next, PlanOptions{})
	}
}
