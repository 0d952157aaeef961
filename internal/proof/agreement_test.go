package proof

import (
	"fmt"
	"math/bits"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestAMarkFollowsTheCopierAmongEqualRecords(t *testing.T) {
	t.Parallel()
	const cleaned, end = 100, 300
	periodic := func(i int) int { return i % 3 }
	irregular := func(i int) int { return bits.OnesCount(uint(i*i)) % 3 }
	uniqueFrom30 := func(i int) int { return max(i, 30) }
	for name, tt := range map[string]struct {
		key                                   func(int) int
		uncommitted, lag, duplicates, skipped int
		hasNoMark                             bool
	}{
		"idle":                                  {key: periodic, skipped: 9},
		"periodic":                              {key: periodic, uncommitted: 50},
		"periodic with duplicates":              {key: periodic, uncommitted: 50, duplicates: 6},
		"less than a period behind":             {key: periodic, uncommitted: 50, lag: 2},
		"several periods behind":                {key: periodic, uncommitted: 50, lag: 9, hasNoMark: true},
		"irregular":                             {key: irregular, uncommitted: 50, lag: 9},
		"irregular with duplicates":             {key: irregular, uncommitted: 50, lag: 9, duplicates: 6},
		"duplicates in a copy of a cleaned log": {key: uniqueFrom30, uncommitted: 50, skipped: 29, duplicates: 6},
		"cleaned ahead of the copier":           {key: irregular, uncommitted: 50, lag: 9, skipped: 20},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startClusters(t)
			const topic = "heartbeats"
			c.source.create(t, topic, 1, compactedTopic)
			c.target.create(t, topic, 1, map[string]string{"cleanup.policy": "compact", "message.timestamp.type": "LogAppendTime"})
			rs := []*kgo.Record{{Topic: topic, Key: []byte("first"), Value: []byte("up")}}
			for i := 1; i < end; i++ {
				rs = append(rs, &kgo.Record{Topic: topic, Key: fmt.Append(nil, tt.key(i)), Value: []byte("up")})
			}
			c.source.write(t, copyOf(rs[:cleaned]...)...)
			c.source.write(t, copyOf(rs[cleaned])...)
			c.source.Compact()
			c.source.write(t, copyOf(rs[cleaned+1:]...)...)
			copier := end - tt.lag
			copies := slices.Concat(rs[:1], rs[1+tt.skipped:60], rs[60-tt.duplicates:copier])
			c.target.write(t, copyOf(copies...)...)

			o := c.proof(c.from(topic, 0, 0, end, 0))
			o.Incremental, o.Lookback = true, -1
			o.Partitions[0].Committed, o.Partitions[0].Written = int64(end-tt.uncommitted), int64(len(copies))
			var marks []PartitionMark
			o.Marks = func(all []PartitionMark) { marks = all }
			_, p := onlyPartition(t, o)
			if !provenByLatestValues(p) || (len(marks) == 0) != tt.hasNoMark {
				t.Fatalf("got %+v and the marks %+v", p, marks)
			}
			if !tt.hasNoMark {
				m := &marks[0].Mark
				if m.Source != int64(copier) || m.Target != int64(len(copies)) || p.Counts.Repeated != int64(tt.duplicates) {
					t.Errorf("got %+v and %+v, want a mark at %d and %d", p.Counts, m, copier, len(copies))
				}
				o.Partitions[0].From, o.Partitions[0].LatestAgreed = m, true
			}
			c.target.write(t, copyOf(rs[copier:]...)...)
			o.Partitions[0].Written += int64(tt.lag)
			if outcome, p := onlyPartition(t, o); outcome != Proven || p.Counts.Repeated != int64(tt.duplicates) {
				t.Errorf("got %+v after the copier has caught up, want %d duplicates", p, tt.duplicates)
			}
		})
	}
}
