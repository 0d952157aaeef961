package compare_test

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// letters returns a record for each letter. They all have the same timestamp.
func letters(text string) (log []kgo.Record) {
	for _, letter := range text {
		log = append(log, kgo.Record{Value: []byte{byte(letter)}, Timestamp: at(0)})
	}
	return log
}

// readings returns n records with three different values, and so many of them for each timestamp.
func readings(n, perTimestamp int) (log []kgo.Record) {
	random := rand.New(rand.NewPCG(1, 1))
	for i := range n {
		log = append(log, kgo.Record{Value: fmt.Append(nil, random.IntN(3)), Timestamp: at(i / perTimestamp)})
	}
	return log
}

func TestTheVerdictFollowsTheRule(t *testing.T) {
	t.Parallel()
	type log = []kgo.Record
	join := slices.Concat[log]
	coarse, few := readings(2000, 50), readings(1100, 1)
	periodic := join(letters(strings.Repeat("ABCD", 100)), orders(1, 100))
	replayed := join(orders(0, 100), orders(40, 200))
	for _, tt := range []struct {
		name                       string
		source, target             log
		sourceStart, targetStart   int64
		since                      int
		appendTime                 bool
		outcome                    compare.Outcome
		missing, duplicates, extra int64
		reason                     string
	}{
		{name: "expired records equal later ones", source: letters("ABACB"), sourceStart: 2, target: letters("ABACB"), outcome: compare.Proven},
		{name: "coarse timestamps and a trimmed source", source: coarse, sourceStart: 130, target: coarse, outcome: compare.Proven},
		{name: "coarse timestamps and a lagging copy", source: coarse, sourceStart: 130, target: coarse[:160], outcome: compare.NotProven, reason: "not on the target yet"},
		{name: "coarse timestamps and a trimmed target", source: coarse, target: coarse, targetStart: 130, outcome: compare.NotProven, reason: "the target lacks 130 records"},
		{name: "coarse timestamps and a loss", source: coarse, sourceStart: 130, target: join(coarse[:1020], coarse[1023:]), outcome: compare.Failed, missing: 3},
		{name: "the source holds a replay", source: replayed, sourceStart: 90, target: replayed, outcome: compare.Proven},
		{
			name: "the target begins in a replay that the source holds", source: join(orders(0, 200), orders(50, 300)),
			target: join(orders(0, 200), orders(50, 300)), targetStart: 210, outcome: compare.NotProven, reason: "the target lacks 210 records",
		},
		{name: "everything again after 1,000 records", source: orders(0, 3000), target: join(orders(2000, 3000), orders(0, 3000)), outcome: compare.Proven, duplicates: 1000},
		{name: "everything again after 1,100 records", source: orders(0, 3000), target: join(orders(1900, 3000), orders(0, 3000)), outcome: compare.Proven, duplicates: 1100},
		{name: "rewound over a gap", source: orders(0, 300), target: join(orders(0, 100), orders(105, 200), orders(90, 300)), outcome: compare.Proven, duplicates: 105},
		{name: "rewound over one of two gaps", source: orders(0, 300), target: join(orders(0, 50), orders(51, 100), orders(105, 200), orders(90, 300)), outcome: compare.Failed, missing: 1, duplicates: 105},
		{name: "only the gap is copied again", source: orders(0, 300), target: join(orders(0, 100), orders(105, 300), orders(100, 105)), outcome: compare.Failed, reason: "5 reordered; if the copier was rewound, it has reached source offset 105"},
		{
			name: "a lagging copy of a source that repeats a record from before since", source: join(orders(0, 20), orders(9, 10)), target: orders(0, 10), since: 15,
			outcome: compare.NotProven, missing: 5, reason: "may only look like faults",
		},
		{
			name: "a trimmed target of a source that repeats a sequence", source: periodic, target: periodic, targetStart: 40,
			outcome: compare.NotProven, missing: 40, reason: "may only look like faults",
		},
		{
			name: "copies from before since can stand in for lost ones", source: changed(letters("XABYZABCD"), func(i int, r *kgo.Record) { r.Timestamp = at(i) }), target: letters("XABYCD"), since: 5, appendTime: true,
			outcome: compare.NotProven, extra: 1, reason: "equal records",
		},
		{name: "coarse timestamps and a late start", source: coarse, target: coarse[130:], outcome: compare.Failed, missing: 130, reason: "130 missing; the target begins"},
		{name: "few values and a late start", source: few, target: few[100:], since: 100, appendTime: true, outcome: compare.Proven},
		{name: "few values, a late start and a loss", source: few, target: join(few[100:117], few[120:]), since: 100, appendTime: true, outcome: compare.Failed, missing: 3},
		{name: "few values and a replay", source: few, target: join(few[:700], few[300:]), appendTime: true, outcome: compare.Proven, duplicates: 400},
		{name: "few values and a loss at the end", source: few, target: join(few[:1080], few[1083:]), appendTime: true, outcome: compare.NotProven, duplicates: -1, reason: "equal records"},
		{
			name: "expired records can stand in for lost ones", source: few, sourceStart: 800, target: join(few[:900], few[903:]), appendTime: true,
			outcome: compare.NotProven, duplicates: -1, reason: "equal records",
		},
	} {
		inBubble(t, tt.name, func(t *testing.T) {
			stamps := map[bool]string{false: "message.timestamp.type=CreateTime", true: "message.timestamp.type=LogAppendTime"}
			source, target := start(t, 1).write(tt.source), start(t, 1, stamps[tt.appendTime]).write(tt.target)
			source.expire(tt.sourceStart)
			target.expire(tt.targetStart)
			o := options(source, target)
			if tt.since > 0 {
				o.Since = at(tt.since)
			}
			p := run(t, o, tt.outcome).Partitions[0]
			if p.Missing != tt.missing || tt.duplicates >= 0 && p.Duplicates != tt.duplicates || p.Extra != tt.extra || !strings.Contains(p.Reason, tt.reason) {
				t.Errorf("%+v (%s), want %d missing, %d duplicates, no extra record and the reason %q", p.Counts, p.Reason, tt.missing, tt.duplicates, tt.reason)
			}
		})
	}
}

// The engine has limits for its samples, searches and stretches. A verdict is the same on both sides of each.
func TestTheVerdictDoesNotDependOnDistances(t *testing.T) {
	t.Parallel()
	join := slices.Concat[[]kgo.Record]
	for _, n := range harness.ByTier([]int{1, 65, 4097}, []int{1, 63, 64, 65, 1023, 1024, 1025, 4095, 4096, 4097}) {
		inBubble(t, strconv.Itoa(n), func(t *testing.T) {
			end := 2*n + 10
			source := start(t, 1).write(orders(-5, end))
			source.expire(5)
			for name, tt := range map[string]struct {
				target  []kgo.Record
				missing int
			}{
				"older records":          {target: orders(-n, end)},
				"a replay":               {target: join(orders(0, n), orders(0, end))},
				"everything again":       {target: join(orders(end-n, end), orders(0, end))},
				"rewound over a gap":     {target: join(orders(0, 1), orders(2, n+2), orders(1, end))},
				"a late start":           {orders(n, end), n},
				"a long gap":             {join(orders(0, 1), orders(n+1, end)), n},
				"a loss after a run":     {join(orders(0, n), orders(n+1, end)), 1},
				"a loss before a replay": {join(orders(0, 1), orders(2, n+2), orders(2, end)), 1},
			} {
				want := compare.Proven
				if tt.missing > 0 {
					want = compare.Failed
				}
				r, _ := compare.Run(t.Context(), options(source, start(t, 1).write(tt.target)))
				if r == nil || r.Outcome != want || r.Missing != int64(tt.missing) {
					t.Errorf("%s: the report is %+v, want %s with %d missing", name, r, want, tt.missing)
				}
			}
		})
	}
}

// Among equal records too, no length decides whether a target that has every record is proven.
func TestTheVerdictDoesNotDependOnTheLengthOfARepetition(t *testing.T) {
	t.Parallel()
	join := slices.Concat[[]kgo.Record]
	for _, n := range harness.ByTier([]int{2, 33, 65}, []int{2, 31, 32, 33, 63, 64, 65, 1025, 4097}) {
		inBubble(t, strconv.Itoa(n), func(t *testing.T) {
			cycle, equal, few := slices.Repeat(orders(0, n), 6), letters(strings.Repeat("A", n+3)), readings(n+400, 1)
			expired := 2*n + 1
			for name, tt := range map[string]struct {
				source, target []kgo.Record
				sourceStart    int
				duplicates     int64 // or -1 if the copy is ambiguous
			}{
				"an exact copy of a cycle":          {cycle, cycle, expired, 0},
				"a cycle that lags by one record":   {cycle, cycle[:6*n-1], expired, -1},
				"a cycle that lags by a repetition": {cycle, cycle[:5*n], expired, -1},
				"a cycle that lags by what expired": {cycle, cycle[:4*n], expired, -1},
				"a cycle with a replay":             {cycle, join(cycle[:3*n], cycle[3*n-1:]), expired, 1},
				"a cycle with an early replay":      {cycle, join(cycle[:n+2], cycle[n+1:]), 1, 1},
				"a cycle that lacks a record":       {cycle, join(cycle[:3*n+1], cycle[3*n+2:]), expired, -1},
				"equal records, then others":        {join(equal, orders(0, n+9)), join(equal[3:], orders(0, n+9)), 3, 0},
				"a replay after a full copy":        {few, join(few[:120+n], few[110+n:]), 100, 10},
				"a replay after a late start":       {few, join(few[100:120+n], few[110+n:]), 100, -1},
			} {
				source, target := start(t, 1).write(tt.source), start(t, 1, "message.timestamp.type=LogAppendTime").write(tt.target)
				source.expire(int64(tt.sourceStart))
				r, err := compare.Run(t.Context(), options(source, target))
				if r == nil {
					t.Fatal(err)
				}
				p := r.Partitions[0]
				ambiguous := p.Outcome == compare.NotProven && strings.Contains(p.Reason, "equal records")
				if tt.duplicates < 0 && !ambiguous || tt.duplicates >= 0 && (p.Outcome != compare.Proven || p.Duplicates != tt.duplicates) {
					t.Errorf("%s: %s with %+v (%s), want %d duplicates", name, p.Outcome, p.Counts, p.Reason, tt.duplicates)
				}
			}
		})
	}
}

func TestAReplayOfExpiredRecordsAltersNothing(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := changed(orders(0, 20), func(_ int, r *kgo.Record) { r.Timestamp = at(0) })
		source := start(t, 1).write(log)
		source.expire(10)
		for _, replay := range [][]kgo.Record{log[:12], log[:2]} {
			if r := run(t, options(source, start(t, 1).write(log[:18], replay)), compare.NotProven); r.Pending != 2 {
				t.Errorf("after a replay of %d records: %+v, want 2 pending", len(replay), r.Counts)
			}
		}
	})
}

// The first run cannot tell which repetition is the start, so it must not save one.
func TestAResumedRunLooksAgainForAStartAmongRepetitions(t *testing.T) {
	bubble(t, func(t *testing.T) {
		cycle := slices.Repeat(orders(0, 100), 9)
		source, target := start(t, 1).write(cycle), start(t, 1).write(cycle[:600])
		source.expire(250)
		o := options(source, target)
		o.Checkpoint = filepath.Join(t.TempDir(), "checkpoint.json")
		run(t, o, compare.NotProven)
		target.write(cycle[600:])
		if r := run(t, o, compare.Proven); r.Duplicates != 0 {
			t.Errorf("%+v, want no duplicate", r.Counts)
		}
	})
}

func TestALaggingCopyOfACycleDoesNotFail(t *testing.T) {
	bubble(t, func(t *testing.T) {
		cycle := slices.Repeat(orders(0, 100), 3)
		source := start(t, 1).write(cycle)
		source.expire(78)
		run(t, options(source, start(t, 1).write(cycle[:107])), compare.NotProven)

		trimmed := start(t, 1).write(cycle[:250])
		trimmed.expire(130)
		run(t, options(start(t, 1).write(cycle), trimmed), compare.NotProven)
	})
}

func TestTheCopyOfAnExpiredSnapshotSaysNothingOfTheNextOne(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		earlier                   []kgo.Record
		byContent, inAnyPartition compare.Outcome
	}{
		"the same rows": {orders(0, 100), compare.Proven, compare.NotProven},
		"a new row":     {without(80, 81)(orders(0, 100)), compare.Failed, compare.Failed},
	} {
		inBubble(t, name, func(t *testing.T) {
			published := func(age time.Duration) copier {
				return each(func(_ int, r *kgo.Record) { r.Timestamp = time.Now().Add(-age) })
			}
			yesterday, today := published(24*time.Hour)(tt.earlier), published(time.Hour)(orders(0, 100))
			source, target := start(t, 1).write(yesterday, today), start(t, 1, "message.timestamp.type=LogAppendTime").write(yesterday)
			source.expire(int64(len(yesterday)))
			o := resumable(t, source, target)
			if r := run(t, o, compare.NotProven); r.Pending != 100 || !strings.Contains(r.Partitions[0].Reason, "before their originals") {
				t.Errorf("%+v, want 100 pending records, and the times as the reason", r.Partitions)
			}

			untimed := options(source, target)
			untimed.Ignore = compare.IgnoreTimestamp
			run(t, untimed, tt.byContent)

			unordered := options(source, target)
			unordered.Ignore = compare.IgnorePartition
			run(t, unordered, tt.inAnyPartition)

			target.write(today)
			run(t, unordered, compare.Proven)
			run(t, o, compare.Proven)
		})
	}
}
