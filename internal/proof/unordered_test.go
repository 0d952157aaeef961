//nolint:dupword // the logs of these tests have equal records
package proof

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/simcopy"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// spansOf returns a span from offset 0 for each end offset.
func spansOf(topic string, ends ...int64) []Span {
	var spans []Span
	for i, end := range ends {
		spans = append(spans, Span{offsetmap.TopicPartition{Topic: topic, Partition: int32(i)}, nextOffset(0), nextOffset(end)})
	}
	return spans
}

// unorderedInMemory compares one source partition with a target that is spread at random
// over the given number of partitions.
func unorderedInMemory(t *testing.T, r *rand.Rand, setup simcopy.Setup, logs [2][]simcopy.Record, end int64, partitions, limit int, latest bool) PartitionReport {
	t.Helper()
	u := newUnordered(Options{OtherWriters: setup.SecondWriter})
	u.addGroup(Group{spansOf("t", end), spansOf("t", make([]int64, partitions)...), latest})
	defer u.entries.close()
	g, stamps := u.groups[0], Kept
	if u.entries.limit, g.timed = limit, !setup.LogAppendTime; !g.timed {
		stamps = Stamped
	}
	for w, log := range logs {
		prints := make([][]Print, len([]logStates{g.source, g.target}[w]))
		for _, rec := range log {
			record := &kgo.Record{Offset: rec.Offset, Key: []byte(rec.Key), Timestamp: time.UnixMilli(rec.Time)}
			if rec.Value != "" {
				record.Value = []byte(rec.Value)
			}
			i := r.IntN(len(prints))
			prints[i] = append(prints[i], u.digester.Print(record, stamps))
		}
		for i, l := range []logStates{g.source, g.target}[w] {
			l.topic.Compacted = latest
			feedLog(u, l, logRange(0, log[len(log)-1].Offset+1), prints[i])
		}
	}
	judgeUntilQuiet(t, u)
	return u.report().Partitions[0]
}

// feedLog measures and reads a log that is in memory.
func feedLog(u *unordered, l *logState, r bounds, log []Print) {
	u.setRange(l, r)
	unread := slices.DeleteFunc(slices.Clone(log), func(p Print) bool { return p.offset < l.at })
	u.take(l, fetched{prints: unread, next: l.readable})
}

// judgeUntilQuiet runs the rounds of a comparison whose logs do not change.
func judgeUntilQuiet(t *testing.T, u *unordered) {
	t.Helper()
	if err := errors.Join(u.judge(t.Context()), u.judge(t.Context()), u.finish(t.Context())); err != nil {
		t.Fatal(err)
	}
}

func naiveContent(setup simcopy.Setup, rec simcopy.Record) simcopy.Record {
	if rec.Offset = 0; setup.LogAppendTime {
		rec.Time = 0
	}
	return rec
}

// naiveMultiset counts the required records and those that have a copy of their own.
func naiveMultiset(setup simcopy.Setup, logs [2][]simcopy.Record, end int64) (required, copied int64) {
	copies := map[simcopy.Record]int{}
	for _, rec := range logs[targetSide] {
		copies[naiveContent(setup, rec)]++
	}
	for _, rec := range logs[sourceSide] {
		if c := naiveContent(setup, rec); rec.Offset < end {
			required++
			if copies[c]--; copies[c] >= 0 {
				copied++
			}
		}
	}
	return required, copied
}

// naiveLatest counts the required keys and those whose latest record on the target is acceptable.
func naiveLatest(setup simcopy.Setup, logs [2][]simcopy.Record, end int64) (required, copied int64) {
	got, acceptable := map[string]simcopy.Record{}, map[string][]simcopy.Record{}
	for _, rec := range logs[targetSide] {
		got[rec.Key] = naiveContent(setup, rec)
	}
	for _, rec := range logs[sourceSide] {
		if rec.Offset < end {
			acceptable[rec.Key] = []simcopy.Record{naiveContent(setup, rec)}
		} else if acceptable[rec.Key] != nil {
			acceptable[rec.Key] = append(acceptable[rec.Key], naiveContent(setup, rec))
		}
	}
	for key, recs := range acceptable {
		if slices.ContainsFunc(recs, func(rec simcopy.Record) bool { return rec == got[key] || rec.Value == "" && got[key].Value == "" }) {
			copied++
		}
	}
	return int64(len(acceptable)), copied
}

func TestUnorderedAgreesWithANaiveComparison(t *testing.T) {
	t.Parallel()
	outcomes := map[string]int{}
	for seed := range uint64(6400) {
		r, setup := rand.New(rand.NewPCG(seed, 0)), simcopy.Setups()[seed%16]
		h := simcopy.Generate(r, setup, 30)
		logs := [2][]simcopy.Record{h.Source, h.Target}
		for w, compacted := range []bool{setup.SourceCompacted, setup.TargetCompacted} {
			if compacted {
				logs[w] = simcopy.Compact(logs[w], r.IntN(len(logs[w])+1))
			}
		}
		end := int64(len(h.Source) - r.IntN(2)*r.IntN(len(h.Source)))
		latest, partitions, naive := true, 1, naiveLatest
		if !setup.SourceCompacted && !setup.TargetCompacted {
			latest, partitions, naive = false, 1+r.IntN(3), naiveMultiset
		}
		limit := spillEntries
		if r.IntN(20) == 0 {
			limit = 8
		}
		p := unorderedInMemory(t, r, setup, logs, end, partitions, limit, latest)
		outcomes[fmt.Sprint(latest, p.Outcome)]++
		required, copied := naive(setup, logs, end)
		c, listed := p.Counts, int64(0)
		for _, run := range p.Missing {
			listed += run.To - run.From
		}
		var wrong string
		switch {
		case c.Source != required || c.Copied != copied:
			wrong = fmt.Sprintf("want %d of %d copied", copied, required)
		case c.Source != c.Copied+c.Missing+c.Altered+c.Unprovable+c.Pending || listed != c.Faults():
			wrong = "the counts do not add up"
		case !latest && c.Target != c.Copied+c.Repeated+c.Foreign+c.Later:
			wrong = "the target's counts do not add up"
		case p.Outcome == PartitionProven && copied < required:
			wrong = "proven, but a copy is absent"
		case p.Outcome == PartitionFailed && !h.Lost:
			wrong = "failed, but no record was lost"
		case p.Outcome != PartitionProven && !h.Lost && !h.Lagging && !setup.SecondWriter:
			wrong = "not proven, but the copy is complete"
		}
		if wrong != "" {
			t.Fatalf("seed %d, %+v, end %d: %s\n%+v\nsource %v\ntarget %v", seed, setup, end, wrong, p, logs[sourceSide], logs[targetSide])
		}
	}
	for _, latest := range []bool{false, true} {
		for _, o := range []PartitionOutcome{PartitionProven, PartitionFailed, PartitionPending} {
			if outcomes[fmt.Sprint(latest, o)] < 20 {
				t.Errorf("too few histories are %s with latest %t: %v", o, latest, outcomes)
			}
		}
	}
}

// keyValues makes records from words such as "a=1", "a=" for a tombstone, and "a=1@2" for
// partition 2. Equal words give equal records.
func keyValues(topic, text string) (rs []*kgo.Record, ends []int64) {
	ends = make([]int64, 3)
	for word := range strings.FieldsSeq(text) {
		r := &kgo.Record{Topic: topic, Timestamp: written}
		word, partition, moved := strings.Cut(word, "@")
		if moved {
			r.Partition = int32(partition[0] - '0')
		}
		key, value, _ := strings.Cut(word, "=")
		if key != "" {
			r.Key = []byte(key)
		}
		if value != "" {
			r.Value = []byte(value)
		}
		ends[r.Partition]++
		rs = append(rs, r)
	}
	return rs, ends
}

// wholeTopic writes a topic with three partitions to both clusters, and returns its group.
func (c *clusters) wholeTopic(topic, source, target string, latest bool) Group {
	c.topic(topic, 3, nil)
	originals, ends := keyValues(topic, source)
	copies, _ := keyValues(topic, target)
	c.source.write(c.t, originals...)
	c.target.write(c.t, copies...)
	return Group{spansOf(topic, ends...), spansOf(topic, 0, 0, 0), latest}
}

func TestUnorderedVerdicts(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	tests := []struct {
		name, source, target string
		latest               bool
		change               func(g *Group, topic string)
		want                 string // of partition 0
	}{
		{"repartitioned", "a=1 b=1 c=1@1", "b=1@2 c=1 a=1@1 a=1 x=1", false, nil, "proven [] repeated foreign"},
		{"lost", "a=1 b=1 c=1 d=1", "d=1@1 a=1", false, nil, "failed [{1 3}] missing missing"},
		{"another-partition-is-no-evidence", "a=1 b=1 c=1@1 d=1@1 e=1@1", "a=1 c=1 d=1 e=1", false, nil, "pending []"},
		{"an-equal-record-is-no-evidence", "a=1 b=1 a=1", "a=1 a=1", false, nil, "pending []"},
		{"one-copy-for-two-partitions", "a=1 a=1@1", "a=1", false, nil, "unprovable []|pending []"},
		{"target-expired", "a=1 b=1", "a=1 b=1", false, func(_ *Group, topic string) { c.target.deleteBefore(t, topic, 1) }, "unprovable [] unprovable"},
		{"source-expired", "a=1 b=1", "b=1", false, func(_ *Group, topic string) { c.source.deleteBefore(t, topic, 1) }, "unprovable []"},
		{"open-transaction", "a=1 b=1", "b=1@1", false, func(_ *Group, topic string) {
			rs, _ := keyValues(topic, "a=1")
			c.target.open(t, rs...)
		}, "hidden-by-open-transaction []"},
		{"truncated", "a=1", "a=1", false, func(g *Group, _ string) { g.Source[0].To = nextOffset(5) }, "unread []"},
		{"compacted", "a=1 b=1 a=2 b= =1", "a=2 =1", true, nil, "proven []"},
		{"written-since", "a=1 a=2", "a=2", true, func(g *Group, _ string) { g.Source[0].To = nextOffset(1) }, "proven []"},
		{"stale-and-missing", "a=1 a=2 b=1 c=1", "a=1 c=1", true, nil, "failed [{1 3}] missing missing"},
		{"altered-and-missing", "a=1 a=2 b=1 c=1", "a=1 a=3 c=1", true, nil, "failed [{1 3}] missing altered"},
		{"unfinished-replay", "a=1 a=2 b=1", "a=1 a=2 b=1 a=1", true, nil, "pending [] repeated"},
		{"lost-tombstone", "a=1", "x=1 a=1", true, nil, "unprovable [] foreign"},
		{"key-from-before-the-span", "x=1 a=1", "x=1 a=1", true, func(g *Group, _ string) { g.Source[0].From = nextOffset(1) }, "proven [] foreign"},
		{"value-before-the-span", "a=1 a= b=1", "a=1 b=1", true, func(g *Group, _ string) { g.Source[0].From, g.Target[0].From = nextOffset(1), nextOffset(1) }, "failed [{1 2}] missing"},
		{"key-in-two-partitions", "a=1 a=2", "a=1@1 a=2", true, nil, "unprovable [] unprovable"},
	}
	var groups []Group
	for _, tt := range tests {
		g := c.wholeTopic(tt.name, tt.source, tt.target, tt.latest)
		if tt.change != nil {
			tt.change(&g, tt.name)
		}
		groups = append(groups, g)
	}
	o := c.proof()
	o.Quiet, o.Target.Isolation = 50*time.Millisecond, offsetmap.ReadCommitted
	report, err := RunUnordered(t.Context(), o, groups)
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range tests {
		p := report.Partitions[slices.IndexFunc(report.Partitions, func(p PartitionReport) bool { return p.Source.Topic == tt.name })]
		words := []string{fmt.Sprintf("%s %v", p.Outcome, p.Missing)}
		for _, e := range p.Examples {
			words = append(words, string(e.Fault))
		}
		got := strings.Join(words, " ")
		if !slices.Contains(strings.Split(tt.want, "|"), got) {
			t.Errorf("%s: got %q (%s), want %q", tt.name, got, p.Reason, tt.want)
		}
	}
}

func TestUnorderedWaitsForALaggingCopyUntilItIsCanceled(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	groups := []Group{c.wholeTopic("late", "a=1 b=1 c=1", "a=1 c=1", false), c.wholeTopic("never", "a=1 b=1", "b=1", true)}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o := c.proof()
	late, _ := keyValues("late", "b=1@2")
	o.BytesPerSecond = 1 << 20
	o.Progress = func(p Progress) {
		if p.Decided == 3 {
			cancel()
		} else if p.Counts.Pending == 2 {
			c.target.write(t, late...)
			late = nil
		}
	}
	r, err := RunUnordered(ctx, o, groups)
	if !errors.Is(err, context.Canceled) || r.Partitions[0].Outcome != PartitionProven || r.Partitions[3].Outcome != PartitionPending || r.Total.Pending != 1 {
		t.Errorf("error %v, report %+v", err, r)
	}
}

// The target's a=1 is the copy of the record that compaction removed, so it does not show
// that b=1 was skipped. Two later records are more than one removed record can explain.
func TestUnorderedDistrustsCopiesOfRemovedRecords(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	var groups []Group
	for topic, target := range map[string]string{"lags": "x=1 a=1", "lost": "x=1 a=1 a=1 c=1"} {
		c.source.create(t, topic, 1, map[string]string{"cleanup.policy": "compact"})
		c.target.create(t, topic, 1, nil)
		originals, _ := keyValues(topic, "x=1 a=1 b=1 a=1 c=1")
		for _, r := range originals {
			c.source.write(t, r)
		}
		copies, _ := keyValues(topic, target)
		c.target.write(t, copies...)
		groups = append(groups, Group{spansOf(topic, 5), spansOf(topic, 0), true})
	}
	c.source.Compact()
	o := c.proof()
	o.Quiet = 50 * time.Millisecond
	r, err := RunUnordered(t.Context(), o, groups)
	if err != nil || r.Partitions[0].Outcome != PartitionPending || !slices.Equal(r.Partitions[1].Missing, []OffsetRun{{2, 3}}) || r.Partitions[1].Counts.Repeated != 0 {
		t.Errorf("error %v, report %+v", err, r)
	}
}

func TestUnorderedComparesThousandsOfGroups(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic, n = "orders", 2000
	c.topic(topic, n, map[string]string{"cleanup.policy": "compact"})
	var rs []*kgo.Record
	var groups []Group
	for i, s := range spansOf(topic, slices.Repeat([]int64{2}, n)...) {
		rs = append(rs, records(topic, int32(i), 0, 2)...)
		groups = append(groups, Group{[]Span{s}, []Span{s}, true})
	}
	c.target.write(t, copyOf(rs...)...)
	c.source.write(t, rs...)
	o := c.proof()
	o.Quiet = time.Second
	r, err := RunUnordered(t.Context(), o, groups)
	if err != nil || r.Count(PartitionProven) != n || r.Total.Copied != 2*n {
		t.Errorf("error %v, %d proven, %+v", err, r.Count(PartitionProven), r.Total)
	}
}

func TestSpillKeepsBucketsSmallAndLeavesNoFile(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	s := &spill{limit: 64}
	const n = 20000
	for i := range uint64(n) {
		// Every second entry has the same key, and the others share the first byte of the hash.
		if s.add(entry{key: max(2, i%2*i<<8), offset: int64(i)}); s.err != nil {
			t.Fatal(s.err)
		}
	}
	seen := 0
	err := s.eachBucket(func(scan entryScan) error {
		last := map[uint64]int64{}
		return scan(func(e entry) {
			if seen++; e.offset < last[e.key] || len(last) > s.limit {
				t.Fatalf("offset %d follows %d, in a bucket with %d keys", e.offset, last[e.key], len(last))
			}
			last[e.key] = e.offset
		})
	})
	s.close()
	if left, _ := os.ReadDir(dir); err != nil || seen != n || s.size == 0 || len(left) > 0 {
		t.Errorf("error %v, %d entries, %d bytes spilled, files left: %v", err, seen, s.size, left)
	}
	t.Setenv("TMPDIR", filepath.Join(dir, "absent"))
	s = &spill{limit: 1}
	if s.add(entry{}); s.err == nil || !strings.Contains(s.err.Error(), "set TMPDIR") {
		t.Errorf("without a temporary directory: %v", s.err)
	}
}
