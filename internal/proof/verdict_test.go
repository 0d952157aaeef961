package proof

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/simcopy"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var histories = flag.Uint64("proof.histories", 1000, "how many histories of each setup the verdict is checked on")

// memoryLogs are the two logs of a partition, indexed by side.
type memoryLogs [2][]Print

func (l memoryLogs) scan(_ context.Context, w sideID, from, to int64, _ int32, fn func(Print) bool) {
	for _, p := range l[w] {
		if p.offset >= from && (p.offset >= to || fn(p)) {
			break
		}
	}
}

func (l memoryLogs) since(_ context.Context, w sideID, timestamp, otherwise int64) int64 {
	i := slices.IndexFunc(l[w], func(p Print) bool { return p.parts.time >= timestamp })
	if i < 0 {
		return otherwise
	}
	return l[w][i].offset
}

func (l memoryLogs) end(w sideID) int64 { return l[w][len(l[w])-1].offset + 1 }

// memoryProof is a partition whose logs are in memory.
type memoryProof struct {
	simcopy.Setup
	source, target   []simcopy.Record
	start, next, end int64 // of the source; a zero end is the end of the log
	aborted          int64 // offsets of an aborted transaction at the target's end
	from             *Mark
	window           extent // zero is the default
}

// run drives the partition as a runner does, in an order that r decides.
func (m memoryProof) run(t *testing.T, r *rand.Rand) (PartitionReport, *Mark) {
	t.Helper()
	stamps := Kept
	if m.LogAppendTime {
		stamps = Stamped
	}
	var logs memoryLogs
	d := NewDigester(Ignore{})
	for w, log := range [][]simcopy.Record{m.source, m.target} {
		for _, rec := range log {
			k := kgo.Record{Offset: rec.Offset, Key: []byte(rec.Key), Timestamp: time.UnixMilli(1000 + rec.Time)}
			if rec.Value != "" {
				k.Value = []byte(rec.Value)
			}
			logs[w] = append(logs[w], d.Print(&k, stamps))
		}
	}
	tp := offsetmap.TopicPartition{Topic: "doors"}
	o := &Options{Partitions: []Partition{{
		Source: tp, Target: tp, Next: nextOffset(m.next), End: nextOffset(cmp.Or(m.end, logs.end(sourceSide))), TargetEnd: nextOffset(0),
		OtherWriters: m.SecondWriter, From: m.from,
	}}}
	o.setDefaults()
	o.Source.Topics = map[string]Topic{tp.Topic: {Compacted: m.SourceCompacted}}
	o.Target.Topics = map[string]Topic{tp.Topic: {Compacted: m.TargetCompacted, Timestamps: stamps}}
	p := newPartition(o.Partitions[0], o, o.Source.Topics[tp.Topic], o.Target.Topics[tp.Topic])
	p.hold, p.release = func(sideID) {}, func(sideID) {}
	if w := m.window; w.before > 0 {
		p.limit = w.ahead
		withWindow(w.before, w.ahead)(p.cmp)
	}
	ranges := [2]bounds{logRange(m.start, logs.end(sourceSide)), logRange(0, logs.end(targetSide)+m.aborted)}
	p.begin(ranges[sourceSide], ranges[targetSide], 100)

	var unread memoryLogs
	for w := range unread {
		unread[w] = slices.DeleteFunc(slices.Clone(logs[w]), func(rec Print) bool { return rec.offset < p.side(sideID(w)).position })
	}
	var background []func() // searches and rechecks
	for idle := 0; idle < 12 || len(background) > 0; idle++ {
		for _, w := range []sideID{sourceSide, targetSide} {
			n := min(len(unread[w]), 1+r.IntN(8))
			if n == 0 || p.side(w).held {
				continue
			}
			if idle = 0; r.IntN(3) == 0 {
				continue
			}
			p.take(w, fetched{prints: unread[w][:n], next: unread[w][n-1].offset + 1, logStart: ranges[w].start})
			if unread[w] = unread[w][n:]; w == targetSide && len(unread[w]) == 0 && m.aborted > 0 {
				p.take(w, fetched{next: logs.end(w) + m.aborted, markers: 1})
			}
		}
		if p.leaveOrder() || p.evaluate(ranges[targetSide], ranges[sourceSide]) {
			break
		}
		if x, from, to, due := p.startSearch(); due {
			background = append(background, func() {
				logs.scan(t.Context(), sourceSide, from, to, 0, x.See)
				p.searchDone(x, true, nil)
			})
		}
		if job := p.takeRecheck(); job != nil {
			job.batch = max(1+r.IntN(10), len(m.source)/4)
			background = append(background, func() {
				job.run(t.Context(), logs)
				p.recheckDone(job, 0, nil)
			})
		}
		if len(background) > 0 && r.IntN(3) == 0 {
			background[0]()
			background, idle = background[1:], 0
		}
	}
	if !p.decided {
		p.decide()
	}
	report := p.report
	for again := p.needsLatest(&report); again; {
		u := newUnordered(*o)
		p.addTo(u, report.End, unmeasured)
		g := u.groups[0]
		for w, log := range logs {
			feedLog(u, []logStates{g.source, g.target}[w][0], ranges[w], log)
		}
		judgeUntilQuiet(t, u)
		again = !p.takeLatest(&report, g)
	}
	p.nameCompaction(&report)
	return report, p.mark
}

func TestTheVerdictAgreesWithTheOracle(t *testing.T) {
	t.Parallel()
	for i, setup := range simcopy.Setups() {
		var proven, failed int
		for seed := range *histories {
			r := rand.New(rand.NewPCG(seed, uint64(i)))
			h := simcopy.Generate(r, setup, 3+r.IntN(30))
			source, target := h.Source, h.Target
			if setup.SourceCompacted {
				source = simcopy.Compact(source, r.IntN(len(source)+1))
			}
			if setup.TargetCompacted {
				target = simcopy.Compact(target, r.IntN(len(target)+1))
			}
			window := extent{100, 100}
			if seed%2 == 1 {
				window = extent{1 + r.IntN(8), 1 + r.IntN(4)}
			}
			p, _ := memoryProof{Setup: setup, source: source, target: target, window: window}.run(t, r)
			v := simcopy.Verdict{Proven: p.Outcome == PartitionProven, Failed: p.Outcome == PartitionFailed, Duplicates: p.Counts.Repeated, SmallWindow: seed%2 == 1}
			v.LatestValues = slices.Contains(p.Limits, Limit{Kind: LimitLatestValues})
			if err := h.Check(source, target, v); err != nil {
				t.Errorf("%+v, seed %d, window %v: %v\nsource %v\ntarget %v\n%s (%s) %+v", setup, seed, window, err, source, target, p.Outcome, p.Reason, p.Counts)
				break
			}
			if setup.SourceCompacted && !v.Proven && !h.Lost && !h.Lagging && !setup.SecondWriter && (!v.SmallWindow || h.Duplicates == 0) {
				t.Errorf("%+v, seed %d: the copy is complete, but %s (%s)\nsource %v\ntarget %v", setup, seed, p.Outcome, p.Reason, source, target)
				break
			}
			if v.Proven {
				proven++
			}
			if v.Failed {
				failed++
			}
		}
		// Without timestamps, a second writer's records cannot be told from copies.
		if proven == 0 || failed == 0 && (!setup.SecondWriter || !setup.LogAppendTime) {
			t.Errorf("%+v: %d histories were proven and %d failed, want some of each", setup, proven, failed)
		}
	}
}

func rec(offset int64, key, value string, time int64) simcopy.Record {
	return simcopy.Record{Offset: offset, Key: key, Value: value, Time: time}
}

// distinctRecords returns n records that cycle through so many keys.
func distinctRecords(n, keys int64) (log []simcopy.Record) {
	for i := range n {
		log = append(log, rec(i, fmt.Sprint("k", i%keys), fmt.Sprint("v", i), 10*i))
	}
	return log
}

// copiedLog returns a target that holds the parts one after the other.
func copiedLog(parts ...[]simcopy.Record) []simcopy.Record {
	log := slices.Concat(parts...)
	for i := range log {
		log[i].Offset = int64(i)
	}
	return log
}

func TestVerdictsOnHardHistories(t *testing.T) {
	compacted, stamped := simcopy.Setup{SourceCompacted: true}, simcopy.Setup{SourceCompacted: true, LogAppendTime: true}
	doors := []simcopy.Record{rec(0, "door1", "open", 0), rec(1, "door1", "closed", 0), rec(2, "door1", "open", 0)}
	tombstones := []simcopy.Record{rec(0, "a", "", 0), rec(1, "b", "1", 0), rec(2, "a", "", 0), rec(3, "a", "", 0)}
	early := []simcopy.Record{rec(0, "x", "1", 0), rec(1, "y", "", 10), rec(2, "a", "1", 20), rec(3, "a", "2", 30)}
	long, updates := distinctRecords(5000, 5000), distinctRecords(1000, 10)
	for _, tt := range []struct {
		name string
		memoryProof
		want       PartitionOutcome
		duplicates int64
	}{
		{"the last of equal updates is lost", memoryProof{Setup: compacted, source: doors[2:], target: doors[:2]}, PartitionPending, 0},
		{"equal updates are all copied", memoryProof{Setup: compacted, source: doors[2:], target: doors}, PartitionProven, 0},
		{"tombstones in one millisecond", memoryProof{Setup: compacted, source: simcopy.Compact(tombstones, 4), target: tombstones}, PartitionProven, 0},
		{"a lost tombstone is gone from the source", memoryProof{Setup: compacted, source: early[3:], target: copiedLog(early[:1], early[3:])}, PartitionUnprovable, 0},
		{"the copy starts before a compacted C", memoryProof{Setup: compacted, source: simcopy.Compact(early, 4), next: 2, target: copiedLog(early[1:])}, PartitionFailed, 0},
		{"a replay after compaction", memoryProof{Setup: stamped, source: long[500:1000], target: copiedLog(long[500:1000], long[600:1000])}, PartitionProven, 400},
		{"a replay before compaction", memoryProof{Setup: compacted, source: updates[990:], target: copiedLog(updates, updates)}, PartitionProven, 1000},
		{"a short replay at the target's end", memoryProof{source: long, end: 3000, target: copiedLog(long[:3000], long[:250]), window: extent{1024, 256}}, PartitionProven, 250},
		{"a long replay at the target's end", memoryProof{source: long, end: 3000, target: copiedLog(long[:3000], long[:1500]), window: extent{1024, 256}}, PartitionProven, 1500},
		{"an aborted transaction on a compacted target", memoryProof{TargetCompacted: true, source: long[:20], target: long[:10], aborted: 11}, PartitionPending, 0},
		{"a second writer is ahead of the copy", memoryProof{SecondWriter: true, source: long[:2], target: []simcopy.Record{long[0], rec(1, "k1", "v1", 999)}}, PartitionPending, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p, _ := tt.run(t, rand.New(rand.NewPCG(1, 1)))
			if p.Outcome != tt.want || p.Counts.Repeated != tt.duplicates {
				t.Errorf("%s (%s), %+v; want %s with %d duplicates", p.Outcome, p.Reason, p.Counts, tt.want, tt.duplicates)
			}
		})
	}
}

func TestAReplayOfWhatIsGoneSinceTheCheckpointDoesNotFail(t *testing.T) {
	log := []simcopy.Record{rec(0, "first", "x", 0), rec(1, "a", "open", 10), rec(2, "b", "1", 20), rec(3, "c", "1", 30), rec(4, "a", "open", 40)}
	for name, m := range map[string]memoryProof{
		"compacted, LogAppendTime": {Setup: simcopy.Setup{SourceCompacted: true, LogAppendTime: true}, source: simcopy.Compact(log, 5), target: copiedLog(log[:3], log[1:])},
		"compacted, lagging":       {Setup: simcopy.Setup{SourceCompacted: true}, source: simcopy.Compact(log, 5), target: copiedLog(log[:3], log[1:3])},
		"expired, lagging":         {source: log[2:], start: 2, target: copiedLog(log[:3], log[1:3])},
	} {
		r := rand.New(rand.NewPCG(1, 1))
		if _, m.from = (memoryProof{Setup: m.Setup, source: log[:3], target: log[:3]}).run(t, r); m.from == nil {
			t.Fatalf("%s: the first run left no checkpoint", name)
		}
		if p, _ := m.run(t, r); p.Outcome == PartitionFailed {
			t.Errorf("%s: %s (%s), %+v", name, p.Outcome, p.Reason, p.Counts)
		}
	}
}

func TestDuplicatesAreCountedWhenSearchesAndRechecksOverlap(t *testing.T) {
	t.Parallel()
	source := distinctRecords(150, 150)
	for seed := range *histories {
		r := rand.New(rand.NewPCG(seed, 1))
		end := min(len(source), 20+r.IntN(260))
		var target []simcopy.Record
		var duplicates int64
		for i, record := range source[:end] {
			if target = append(target, record); r.IntN(30) == 0 {
				replay := source[r.IntN(i+1) : i+1]
				target, duplicates = append(target, replay...), duplicates+int64(len(replay))
			}
			for n := r.IntN(8); n > 0 && (i == end-1 || r.IntN(9) == 0); n-- {
				target = append(target, rec(0, "other", strconv.Itoa(len(target)), 99999))
			}
		}
		m := memoryProof{SecondWriter: true, source: source, end: int64(end), target: copiedLog(target), window: extent{4 + r.IntN(12), 2 + r.IntN(4)}}
		if p, _ := m.run(t, r); p.Outcome != PartitionProven || p.Counts.Repeated != duplicates {
			t.Fatalf("seed %d: %s (%s), %+v; want proven with %d duplicates", seed, p.Outcome, p.Reason, p.Counts, duplicates)
		}
	}
}
