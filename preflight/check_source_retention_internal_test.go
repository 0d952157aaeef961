package preflight

import (
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// Compaction leaves gaps. The old records begin at the first record if that is after C, and
// otherwise at C.
func TestOldRecordsBeginAtTheCutoverOffsetOrAfterAGap(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	tp := offsetmap.TopicPartition{Topic: "orders"}
	offset := func(v int64) offsetmap.NextOffset {
		o, err := offsetmap.Next(v)
		if err != nil {
			t.Fatal(err)
		}
		return o
	}
	listed := func(v int64) probe.FirstRecords {
		return probe.FirstRecords{ByTopic: map[string][]kafkaread.Listed{"orders": {{Offset: offset(v)}}}}
	}
	for _, c := range []struct {
		c, first, young int64
		want            string
	}{
		{c: 3, first: 0, young: 9, want: "from offset 3 to 9"},
		{c: 3, first: 5, young: 9, want: "from offset 5 to 9"},
		{c: 3, first: 3, young: 9, want: "from offset 3 to 9"},
		{c: 3, first: 9, young: 9},
		{c: 3, first: 0, young: 3},
	} {
		keeps := time.Hour.Milliseconds()
		moment, _ := probe.Before(now, keeps)
		asked := &Case{
			Facts:   Facts{At: offsetmap.At(now).Time},
			byTopic: map[string][]startPosition{"orders": {{TopicPartition: tp, next: offset(c.c), rng: offsetmap.Range{End: offset(20)}}}},
		}
		r := Reporter{check: Check{ID: "a/b", Acceptable: offsetmap.Exact}}
		if err := asked.tombstones(&Surroundings{ages: probe.Ages{firstRecordTimestamp: listed(c.first), moment: listed(c.young)}}, "orders", keeps, &r); err != nil {
			t.Fatal(err)
		}
		switch {
		case c.want == "" && len(r.findings) > 0:
			t.Errorf("%+v: %v", c, r.findings)
		case c.want != "" && (len(r.findings) != 1 || !strings.Contains(r.findings[0].Detail, c.want)):
			t.Errorf("%+v: %v", c, r.findings)
		}
	}
}
