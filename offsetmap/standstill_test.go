package offsetmap

import (
	"math"
	"strings"
	"testing"
)

func TestAStandstillNeedsTheRecordsAfterItsOffsets(t *testing.T) {
	t.Parallel()
	const none = -1
	at, ours, other := TopicPartition{Topic: "a"}, TopicID{1}, TopicID{2}
	log := func(id TopicID, start, end int64) map[TopicPartition]Measured {
		m := Measured{TopicID: id}
		m.Range.Start, _ = Next(start)
		m.Range.End, _ = Next(end)
		return map[TopicPartition]Measured{at: m}
	}
	for name, c := range map[string]struct {
		id     TopicID
		stored int64
		now    map[TopicPartition]Measured
		want   string
	}{
		"within the log":            {ours, 4, log(ours, 0, 9), ""},
		"at its start and end":      {ours, 4, log(ours, 5, 5), ""},
		"one has expired":           {ours, 4, log(ours, 6, 9), "expired a-0:1"},
		"cut by one":                {ours, 4, log(ours, 0, 4), "other a-0"},
		"no offset can follow":      {ours, math.MaxInt64, log(ours, 0, 9), "other a-0"},
		"created again":             {ours, 4, log(other, 0, 9), "other a-0"},
		"its id was not known":      {TopicID{}, 4, log(other, 0, 9), ""},
		"gone":                      {ours, 4, nil, "other a-0"},
		"gone, and never copied":    {ours, none, nil, ""},
		"expired, and never copied": {ours, none, log(ours, 3, 9), "expired a-0:3"},
		"its start is not measured": {ours, 4, log(ours, none, 9), "source/range-unknown a-0"},
	} {
		m, _ := Source(c.stored)
		s := Standstill{Topics: map[string]TopicID{"a": c.id}, Stored: map[TopicPartition]SourceOffset{at: m}}
		var got []string
		for _, f := range s.Recheck("other", "expired", c.now) {
			got = append(got, f.Check, f.Scope)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestAStandstillHasTheFirstIDThatIsKnown(t *testing.T) {
	t.Parallel()
	of := func(id TopicID) EarlierPlan {
		return EarlierPlan{Partitions: []EarlierPartition{{Topic: "a", TopicID: id}}}
	}
	if got := EarlierTopics([]EarlierPlan{of(TopicID{}), of(TopicID{1}), of(TopicID{2})}); got["a"] != (TopicID{1}) {
		t.Error(got)
	}
}
