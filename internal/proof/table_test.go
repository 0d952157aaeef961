package proof

import (
	"fmt"
	"math"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// tableRecords makes a record of each word. "a=1" has a value, "a" is a tombstone, and "=1" has no key.
// The suffix "@5" makes a record five minutes newer than the others.
func tableRecords(topic, words string) (rs []*kgo.Record) {
	for word := range strings.FieldsSeq(words) {
		word, minutes, _ := strings.Cut(word, "@")
		later, _ := time.ParseDuration(minutes + "m")
		r := &kgo.Record{Topic: topic, Timestamp: written.Add(later)}
		key, value, hasValue := strings.Cut(word, "=")
		if key != "" {
			r.Key = []byte(key)
		}
		if hasValue {
			r.Value = []byte(value)
		}
		rs = append(rs, r)
	}
	return rs
}

func wholeTable(topic string) Table {
	tp := offsetmap.TopicPartition{Topic: topic}
	return Table{Source: tp, Target: tp, From: math.MaxInt64}
}

func TestCompareTable(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	compacted := Topic{Compacted: true}
	deletes := Topic{Compacted: true, Deletes: true}
	for i, tt := range []struct {
		name, source, target string
		topic                Topic
		start, from          int64
		otherWriters         bool
		want                 TableReport
	}{
		{name: "empty logs"},
		{name: "equal tables", source: "a=1 b=1 a=2 b c=", target: "a=2 c= b=1 b c="},
		{name: "a truncated source", source: "a=1 b=1 c=1", target: "a=1 b=1 a=2 b c=1", want: TableReport{Outdated: 2}},
		{name: "the latest source record is the first to copy again", source: "a=1 b=1 c=1 b a=2", target: "a=1 b=1 c=1", want: TableReport{Outdated: 2, First: 3}},
		{name: "an empty value is no tombstone", source: "a=1 b=", target: "a=1 b", want: TableReport{Outdated: 1, First: 1}},
		{name: "purged tombstones that the target has lost", source: "c=1", target: "a=1 b=1 c=1 a=2", want: TableReport{Stale: 2, StaleSum: 4, Examples: []int64{1, 3}}},
		{
			name: "sorted examples", target: "a=1 b=1 c=1 d=1 e=1 f=1 g=1 h=1 i=1 j=1 k=1 l=1",
			want: TableReport{Stale: 12, StaleSum: 66, Examples: []int64{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11}},
		},
		{name: "a tombstone that only the source has purged", source: "b=1", target: "a=1 b=1 a"},
		{name: "a key that the target lacks", source: "a=1 b=1", target: "b=1"},
		{name: "records without a key", source: "=1 a=1", target: "a=1 =2"},
		{name: "other timestamps", source: "a=1", target: "a=1@5"},
		{name: "a record that is still to be copied", source: "a=1 b=2 a=2", target: "a=1 b=1", from: 2, want: TableReport{Outdated: 1, First: 1}},
		{name: "another producer", source: "a=1", target: "a=2 b=1", otherWriters: true},
		{
			name: "retention explains only an older key", topic: deletes, start: 1, source: "a=1 b=1@1", target: "a=1 b=1@1 c=1@2",
			want: TableReport{Stale: 1, StaleSum: 2, Examples: []int64{2}},
		},
		{name: "retention explains a copy with a later timestamp", topic: deletes, start: 1, source: "a=1 b=1@1", target: "a=1@5 b=1@6"},
		{name: "retention has emptied the source", topic: deletes, start: 1, source: "a=1", target: "a=1"},
		{
			name: "a key is older than the retention", topic: Topic{Compacted: true, Deletes: true, Retention: 30 * time.Minute},
			start: 1, source: "a=1@2 b=1", target: "a=1@2 b=1 c=1@45", want: TableReport{Stale: 1, StaleSum: 2, Examples: []int64{2}},
		},
		{name: "retention has deleted nothing", topic: deletes, source: "b=1@1", target: "a=1 b=1@1", want: TableReport{Stale: 1, Examples: []int64{0}}},
		{name: "the source has no retention", topic: compacted, start: 1, source: "a=1 b=1@1", target: "a=1 b=1@1", want: TableReport{Stale: 1, Examples: []int64{0}}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			topic := fmt.Sprint("table-", i)
			c.source.create(t, topic, 1, nil)
			c.target.create(t, topic, 1, nil)
			c.source.write(t, tableRecords(topic, tt.source)...)
			copies := tableRecords(topic, tt.target)
			for _, r := range copies {
				r.Headers = []kgo.RecordHeader{{Key: "added-by-the-job"}}
			}
			c.target.write(t, copies...)
			c.source.deleteBefore(t, topic, tt.start)
			o := c.proof()
			o.Source.Topics = map[string]Topic{topic: tt.topic}
			table := wholeTable(topic)
			table.OtherWriters = tt.otherWriters
			if tt.from > 0 {
				table.From = tt.from
			}
			if got, err := CompareTable(t.Context(), o, table); err != nil || !reflect.DeepEqual(got, tt.want) {
				t.Errorf("got %+v and the error %v, want %+v", got, err, tt.want)
			}
		})
	}
}

func TestCompareTable_FindsAKeyThatTheCleanerMovesPastTheMeasuredEnd(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic = "prices"
	c.source.create(t, topic, 1, map[string]string{"cleanup.policy": "compact"})
	c.target.create(t, topic, 1, nil)
	for _, r := range tableRecords(topic, "b=1 a=1") {
		c.source.write(t, r)
		c.target.write(t, copyOf(r)...)
	}
	fetching, cleaned := make(chan struct{}), make(chan struct{})
	c.source.ControlKey(int16(kmsg.Fetch), func(kmsg.Request) (kmsg.Response, error, bool) {
		c.source.DropControl()
		close(fetching)
		c.source.SleepControl(func() { <-cleaned })
		return nil, nil, false
	})
	go func() {
		defer close(cleaned)
		<-fetching
		for _, r := range tableRecords(topic, "a=2 c=1") {
			c.source.client.ProduceSync(t.Context(), r)
		}
		c.source.Compact()
	}()
	table := wholeTable(topic)
	table.From = 2
	if got, err := CompareTable(t.Context(), c.proof(), table); err != nil || !reflect.DeepEqual(got, TableReport{}) {
		t.Errorf("got %+v and the error %v, want no finding", got, err)
	}
}

func TestCompareTable_FailsIfALogIsNotReadInTime(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic = "prices"
	c.topic(topic, 1, nil)
	c.source.write(t, tableRecords(topic, "a=1")...)
	c.target.write(t, tableRecords(topic, "a=1")...)
	c.source.ControlKey(int16(kmsg.Fetch), func(kmsg.Request) (kmsg.Response, error, bool) {
		c.source.KeepControl()
		return nil, nil, true
	})
	o := c.proof()
	o.Bound = 300 * time.Millisecond
	if got, err := CompareTable(t.Context(), o, wholeTable(topic)); err == nil || !reflect.DeepEqual(got, TableReport{}) {
		t.Errorf("got %+v and the error %v, want only an error", got, err)
	}
}

func TestTableComparison_JudgesATableThatWasSpilled(t *testing.T) {
	t.Parallel()
	c := tableComparison{
		Table: wholeTable("prices"), entries: &spill{limit: 64},
		source: &clusterReader{Cluster: &Cluster{}},
	}
	defer c.entries.close()
	const keys = 5000
	hasher := NewHasher()
	add := func(w sideID, key, offset int64, value uint64) {
		c.entries.add(entry{sum: sum{a: value}, key: hasher.Bytes(fmt.Append(nil, key)), offset: offset, log: uint32(w)})
	}
	for key := range int64(keys) {
		add(targetSide, key, key, 1)
	}
	for key := int64(1); key < keys; key++ {
		add(sourceSide, key, key, 1)
	}
	add(sourceSide, 7, keys, 2)
	want := TableReport{Outdated: 1, First: keys, Stale: 1, Examples: []int64{0}}
	if got, err := c.judge(t.Context()); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v and the error %v, want %+v", got, err, want)
	}
}
