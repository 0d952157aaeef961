package proof

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var compactedTopic = map[string]string{"cleanup.policy": "compact"}

// hotKeys returns the updates from..to-1 of 53 keys. Update 0 has a key of its own, because kfake
// would otherwise move the log start when it compacts.
func hotKeys(topic string, from, to int) []*kgo.Record {
	rs := records(topic, 0, from, to-from)
	for i, r := range rs {
		if r.Key = fmt.Append(nil, "hot ", (from+i)%53); from+i == 0 {
			r.Key = []byte("first")
		}
	}
	return rs
}

func provenByLatestValues(p PartitionReport) bool {
	return p.Outcome == PartitionProven && slices.Contains(p.Limits, Limit{Kind: LimitLatestValues})
}

func TestHotKeysAreProvenInEveryRoundWhileBothCleanersRun(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic, step = "prices", 120
	c.source.create(t, topic, 1, compactedTopic)
	c.target.create(t, topic, 1, compactedTopic)
	end := 0
	produce := func(cleaners ...*brokers) {
		for range 2 { // the last batch is never cleaned
			c.source.write(t, hotKeys(topic, end, end+step)...)
			c.target.write(t, hotKeys(topic, end, end+step)...)
			end += step
		}
		for _, b := range cleaners {
			b.Compact()
		}
	}
	produce()
	cleaners := [][]*brokers{{c.target}, {c.source}, nil, {c.source, c.target}, {c.target}}
	var marks []*Mark
	for i := range cleaners {
		produce(cleaners[i]...)
		for _, from := range slices.Concat([]*Mark{nil}, marks) {
			o := c.proof(c.from(topic, 0, 0, int64(end), 0))
			o.Partitions[0].From, o.Until = from, []Until{{}, {Kind: CaughtUp}}[i%2]
			o.Marks = func(all []PartitionMark) {
				for _, m := range all {
					marks = []*Mark{&m.Mark}
				}
			}
			outcome, p := onlyPartition(t, o)
			if n := p.Counts; outcome != Proven || !provenByLatestValues(p) || n.Source != 54 || n.Copied != 54 || n.additional() > 0 || p.First.Source != nextOffset(0) {
				t.Fatalf("run %d from %+v: %s, want 54 keys proven by their latest values: %+v", i, from, outcome, p)
			}
		}
	}
}

// No run has a Quiet, so each verdict also shows that it needs no wait.
func TestLatestValuesAfterACutover(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const cutover, end = 10, 400
	cold := func(topic, value string) []*kgo.Record {
		r := &kgo.Record{Topic: topic, Key: []byte("cold"), Timestamp: written}
		if value != "" {
			r.Value = []byte(value)
		}
		return []*kgo.Record{r}
	}
	purging := map[string]string{"cleanup.policy": "compact", "delete.retention.ms": "0"}
	tests := []struct {
		name, before, value string // the cold key's values before and after the cutover
		lost, replayed      bool
		target              map[string]string
		want                PartitionOutcome
		faults, duplicates  int64
	}{
		{name: "lost-value", before: "1", value: "2", lost: true, target: compactedTopic, want: PartitionFailed, faults: 1},
		{name: "lost-tombstone", before: "1", lost: true, target: compactedTopic, want: PartitionFailed, faults: 1},
		{name: "tombstone-purged-on-the-target", before: "1", target: purging, want: PartitionProven},
		{name: "replay", before: "1", value: "2", replayed: true, target: compactedTopic, want: PartitionProven, duplicates: 20},
	}
	var partitions []Partition
	for _, tt := range tests {
		c.source.create(t, tt.name, 1, compactedTopic)
		c.target.create(t, tt.name, 1, tt.target)
		for _, b := range []*brokers{c.source, c.target} {
			b.write(t, slices.Concat(hotKeys(tt.name, 0, cutover-1), cold(tt.name, tt.before))...)
			if b == c.source || !tt.lost {
				b.write(t, cold(tt.name, tt.value)...)
			}
			b.write(t, hotKeys(tt.name, cutover+1, 200)...)
			b.write(t, hotKeys(tt.name, 200, 300)...)
		}
		partitions = append(partitions, c.from(tt.name, 0, cutover, end, cutover))
	}
	c.source.Compact()
	c.target.Compact()
	for _, tt := range tests {
		c.source.write(t, hotKeys(tt.name, 300, end)...)
		c.target.write(t, hotKeys(tt.name, 300, end)...)
		if tt.replayed {
			c.target.write(t, hotKeys(tt.name, end-20, end)...)
		}
	}
	found := map[string]PartitionReport{}
	for _, p := range mustRun(t, c.proof(partitions...)).Partitions {
		found[p.Source.Topic] = p
	}
	for _, tt := range tests {
		if p := found[tt.name]; p.Outcome != tt.want || p.Counts.Faults() != tt.faults || p.Counts.Repeated != tt.duplicates {
			t.Errorf("%s: want %s with %d faults and %d duplicates: %+v", tt.name, tt.want, tt.faults, tt.duplicates, p)
		}
	}
}

func TestALostTombstoneThatTheSourceHasPurgedIsNotProven(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	var partitions []Partition
	tests := map[string]struct {
		logStart int64
		lost     bool
		want     PartitionOutcome
	}{
		"copied":         {want: PartitionProven},
		"lost":           {lost: true, want: PartitionUnprovable},
		"trimmed-copied": {logStart: 1, want: PartitionProven},
		"trimmed-lost":   {logStart: 1, lost: true, want: PartitionUnprovable},
	}
	for topic, tt := range tests {
		c.source.create(t, topic, 1, map[string]string{"cleanup.policy": "compact,delete", "retention.ms": "-1", "delete.retention.ms": "0"})
		c.target.create(t, topic, 1, compactedTopic)
		for _, b := range []*brokers{c.source, c.target} {
			text := "old=1 first=1 deleted=1 kept=1 deleted= a=1"
			if b == c.target && tt.lost {
				text = "old=1 first=1 deleted=1 kept=1 a=1"
			}
			rs, _ := keyValues(topic, text)
			for _, r := range rs {
				b.write(t, r)
			}
		}
		if err := c.source.DeleteRecords(topic, 0, tt.logStart); err != nil {
			t.Fatal(err)
		}
		partitions = append(partitions, c.from(topic, 0, 4, 6, 4))
	}
	c.source.Compact()
	for _, p := range mustRun(t, c.proof(partitions...)).Partitions {
		if want := tests[p.Source.Topic].want; p.Outcome != want || want == PartitionProven && !provenByLatestValues(p) {
			t.Errorf("want %s: %+v", want, p)
		}
	}
}

func TestAnUnfinishedReplayOnACompactedTopicIsNotProven(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic = "prices"
	c.source.create(t, topic, 1, compactedTopic)
	c.target.create(t, topic, 1, compactedTopic)
	c.source.write(t, hotKeys(topic, 0, 100)...)
	c.target.write(t, slices.Concat(hotKeys(topic, 0, 100), hotKeys(topic, 1, 2))...)
	o := c.proof(c.from(topic, 0, 0, 100, 0))
	o.Quiet = 200 * time.Millisecond
	if outcome, p := onlyPartition(t, o); outcome == Proven || p.Outcome != PartitionPending {
		t.Errorf("%s, want pending, because a key has an old value: %+v", outcome, p)
	}
	c.target.write(t, hotKeys(topic, 2, 100)...)
	o.Quiet = 0
	if outcome, p := onlyPartition(t, o); outcome != Proven || p.Counts.Copied != 100 || p.Counts.Repeated != 99 || len(p.Limits) > 0 {
		t.Errorf("%s, want every record proven in order, with 99 duplicates: %+v", outcome, p)
	}
}

func TestLatestValuesOfRecordsWithoutATimestamp(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic = "prices"
	c.source.create(t, topic, 1, compactedTopic)
	c.target.create(t, topic, 1, compactedTopic)
	for _, b := range []*brokers{c.source, c.target} {
		b.write(t, hotKeys(topic, 0, 200)...)
		b.write(t, hotKeys(topic, 200, 201)...)
	}
	c.target.Compact()
	untimed := hotKeys(topic, 201, 202)
	c.target.write(t, copyOf(untimed...)...)
	untimed[0].Timestamp = time.UnixMilli(-1)
	c.source.write(t, untimed...)
	o := c.proof(c.from(topic, 0, 0, 202, 0))
	o.StampsUntimed = true
	if _, p := onlyPartition(t, o); !provenByLatestValues(p) || !p.Untimed {
		t.Errorf("want the latest values proven without timestamps: %+v", p)
	}
}

// The comparison reads the source ahead of a copier that lags, so it can see records that the
// cleaner removes before the copier reads them.
func TestRecordsThatWereCompactedBeforeTheCopierReadThemAreNotMissing(t *testing.T) {
	t.Parallel()
	const topic, end = "prices", 201
	for name, until := range map[string]Until{"end": {}, "caught up": {Kind: CaughtUp}, "first": {FirstRecords, end}, "records": {TotalRecords, 10}} {
		for _, lost := range []int{0, 1} {
			t.Run(fmt.Sprintf("%s, %d lost", name, lost), func(t *testing.T) {
				t.Parallel()
				c := startClusters(t)
				c.source.create(t, topic, 1, compactedTopic)
				c.target.create(t, topic, 1, compactedTopic)
				c.source.write(t, hotKeys(topic, 0, end-1)...)
				c.source.write(t, hotKeys(topic, end-1, end)...)
				o, copied := c.proof(c.from(topic, 0, 0, end, 0)), false
				o.Until, o.Progress = until, func(p Progress) {
					if p.Counts.Source == end && !copied {
						copied = true
						c.source.Compact()
						c.target.write(t, slices.Concat(hotKeys(topic, 0, 1), hotKeys(topic, end-54, end-50), hotKeys(topic, end-50+lost, end))...)
					}
				}
				if _, p := onlyPartition(t, o); lost == 0 && !provenByLatestValues(p) || lost > 0 && p.Outcome != PartitionFailed {
					t.Errorf("want it proven unless a latest value is lost, and failed otherwise: %+v", p)
				}
			})
		}
	}
}
