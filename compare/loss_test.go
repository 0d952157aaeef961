package compare_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
)

// exportedOffsets returns the offsets of the records that WriteMissing writes.
func exportedOffsets(t *testing.T, r *compare.Report, source *cluster) (offsets []int64) {
	t.Helper()
	var out bytes.Buffer
	_, err := r.WriteMissing(t.Context(), &out, source.options)
	check(t, err)
	for line := range bytes.Lines(out.Bytes()) {
		var record struct{ Offset int64 }
		check(t, json.Unmarshal(line, &record))
		offsets = append(offsets, record.Offset)
	}
	return offsets
}

// updates makes records from words such as "a=1@5", which has the timestamp 5, and "a=@5" for a tombstone.
func updates(text string) (log []kgo.Record) {
	for word := range strings.FieldsSeq(text) {
		word, stamp, _ := strings.Cut(word, "@")
		key, value, _ := strings.Cut(word, "=")
		n, _ := strconv.Atoi(stamp)
		r := kgo.Record{Key: []byte(key), Timestamp: at(n)}
		if value != "" {
			r.Value = []byte(value)
		}
		log = append(log, r)
	}
	return log
}

func TestRunTellsLossFromLagOnACleanedTopicWithFewKeys(t *testing.T) {
	t.Parallel()
	// The first key keeps kfake from moving the log start when it compacts.
	records := []string{"first=1@0"}
	for n := 1; n < 200; n++ {
		records = append(records, fmt.Sprintf("%c=%d@%d", 'a'+n%10, n, n))
	}
	history := strings.Join(records, " ")
	const five = " b=x@301 c=x@302 d=x@303 e=x@304 f=x@305"
	const fiveAtOnce = " b=x@300 c=x@300 d=x@300 e=x@300 f=x@300"
	for _, tt := range []struct {
		name, source, target string
		lost                 []int64
	}{
		{"a lost tombstone", "a=@300" + five, five, []int64{200}},
		{"a lost value", "a=x@300" + five, five, []int64{200}},
		{"a loss within one millisecond", "a=@300" + fiveAtOnce, fiveAtOnce, []int64{200}},
		{"lag", "a=@300" + five, "", nil},
		{"an unfinished replay", "a=@300" + five, "a=@300" + five + " a=190@190", nil},
		{"lag before a batch that is sent again", five + " a=@306" + five, five, nil},
		{"lag before a batch that is sent again at once", fiveAtOnce + " a=@300" + fiveAtOnce, fiveAtOnce, nil},
		{"lag before a backdated record", five + " a=@100" + five, five, nil},
		{"lag before a record that is sent again", "b=x@301 a=@300 b=x@301", "b=x@301", nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				compacted := func(text string) *cluster {
					c := start(t, 1)
					check(t, c.broker.DeleteTopic("orders"))
					check(t, c.broker.CreateTopic("orders", 1, map[string]string{"cleanup.policy": "compact"}))
					return c.write(updates(history + " " + text))
				}
				// kfake does not clean the last batch. The target lacks it.
				source, target := compacted(tt.source).write(updates("last=1@400")), compacted(tt.target)
				source.broker.Compact()
				want := compare.NotProven
				if tt.lost != nil {
					want = compare.Failed
				}
				r := run(t, options(source, target), want)
				if got := exportedOffsets(t, r, source); !slices.Equal(got, tt.lost) || r.Missing != int64(len(tt.lost)) {
					t.Errorf("%d missing, and exported the offsets %v; want %v", r.Missing, got, tt.lost)
				}
			})
		})
	}
}

func TestRunTakesAReloadAfterTheStoredOffsetForLag(t *testing.T) {
	bubble(t, func(t *testing.T) {
		first, table := updates("first=1@0"), changed(orders(10, 110), func(_ int, r *kgo.Record) { r.Key = r.Value })
		source := start(t, 1, "cleanup.policy=compact").write(first, table, updates("new=1@5"), table).write(updates("last=1@400"))
		source.broker.Compact()
		o := options(source, start(t, 1, "cleanup.policy=compact").write(first, table))
		check(t, o.SetStoredOffsets(map[string]int64{"orders": 100}))
		run(t, o, compare.NotProven)
		check(t, o.SetStoredOffsets(map[string]int64{"orders": 201}))
		run(t, o, compare.Failed)
	})
}

func TestRunTellsALostTombstoneFromAnotherProducersValue(t *testing.T) {
	t.Parallel()
	for copied, want := range map[string]compare.Outcome{"a=1@1 b=1@4": compare.Failed, "a=1@1 a=@2 a=other@3 b=1@4": compare.NotProven} {
		inBubble(t, copied, func(t *testing.T) {
			o := options(start(t, 1, compacted).write(updates("a=1@1 a=@2 b=1@4")), start(t, 1, compacted).write(updates(copied)))
			o.OtherWriters = true
			run(t, o, want)
		})
	}
}

func TestRunTellsALostLatestValueFromAnAlteredOne(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, source, target string
		ignore               compare.Ignore
		missing, altered     int64
	}{
		{name: "a lost value in the same millisecond", source: "a=1@1 a=2@1", target: "a=1@1", missing: 1},
		{name: "a lost tombstone without timestamps", source: "a=1@1 a=@2", target: "a=1@9", ignore: compare.IgnoreTimestamp, missing: 1},
		{name: "a changed value", source: "a=1@1 a=2@2", target: "a=1@1 a=x@2", altered: 1},
		{name: "a later value", source: "a=1@1", target: "a=1@1 a=x@2", altered: 1},
	} {
		inBubble(t, tt.name, func(t *testing.T) {
			const later = " b=1@10 c=1@11 d=1@12"
			o := options(start(t, 1, "cleanup.policy=compact").write(updates(tt.source+later)), start(t, 1, "cleanup.policy=compact").write(updates(tt.target+later)))
			o.Ignore = tt.ignore
			if r := run(t, o, compare.Failed); r.Missing != tt.missing || r.Altered != tt.altered {
				t.Errorf("%d missing and %d altered, want %d and %d", r.Missing, r.Altered, tt.missing, tt.altered)
			}
		})
	}
}

func TestSinceHidesOnlyThePurgedTombstonesOfEarlierValues(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source := start(t, 1, "cleanup.policy=compact").write(updates("a=1@1 b=1@10 c=1@30"))
		o := options(source, start(t, 1, "cleanup.policy=compact").write(updates("a=1@1 b=1@10 deleted=1@20 c=1@30")))
		o.Since = at(5)
		if reason := run(t, o, compare.NotProven).Partitions[0].Reason; !strings.Contains(reason, "a tombstone may be lost") {
			t.Errorf("got the reason %q, want it to name the tombstone", reason)
		}
		o.Since = at(25)
		run(t, o, compare.Proven)
	})
}

func TestRunIgnoresTheStoredOffsetIfOnlyTheTargetIsCompacted(t *testing.T) {
	bubble(t, func(t *testing.T) {
		equal := slices.Repeat(updates("a=1@1"), 20)
		target := start(t, 1, "cleanup.policy=compact").write(updates("first=1@0")).write(equal[:10]).write(equal[10:])
		target.broker.Compact()
		o := options(start(t, 1).write(equal), target)
		check(t, o.SetStoredOffsets(map[string]int64{"orders": 19}))
		run(t, o, compare.NotProven)
	})
}

func TestRunCallsARecordLostIfTheStoredOffsetHasPassedIt(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name           string
		copied, stored int
		lost           []int64
	}{
		{"the last record is skipped", 19, 19, []int64{19}},
		{"two records are skipped, and two lag", 16, 17, []int64{16, 17}},
		{"lag", 19, 18, nil},
		{"no stored offset", 19, -1, nil},
		{"an earlier topic's offset beyond the end", 19, 20, nil},
		{"an earlier topic's offset before the first copy", 0, 10, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			eachMethod(t, func(t *testing.T, ignore compare.Ignore, start func() *cluster) {
				source := start().write(orders(0, 20))
				o := options(source, start().write(orders(0, tt.copied)))
				o.Ignore = ignore
				check(t, o.SetStoredOffsets(map[string]int64{"orders": int64(tt.stored)}))
				want := compare.NotProven
				if tt.lost != nil {
					want = compare.Failed
				}
				if got := exportedOffsets(t, run(t, o, want), source); !slices.Equal(got, tt.lost) {
					t.Errorf("exported the offsets %v, want %v", got, tt.lost)
				}
			})
		})
	}
}

// A task that runs while its topic is recreated copies from the start, and stores its offset later.
func TestRunWaitsForRecordsBelowTheStoredOffset(t *testing.T) {
	t.Parallel()
	eachMethod(t, func(t *testing.T, ignore compare.Ignore, start func() *cluster) {
		target := start().write(orders(0, 5))
		o := options(start().write(orders(0, 20)), target)
		o.Ignore = ignore
		check(t, o.SetStoredOffsets(map[string]int64{"orders": 15}))
		defer time.AfterFunc(10*time.Second, func() { target.write(orders(5, 20)) }).Stop()
		run(t, o, compare.Proven)
	})
}

// The offset of an exactly-once worker can be visible before the records of the same transaction.
func TestRunIgnoresTheStoredOffsetWhileATransactionHidesCopies(t *testing.T) {
	t.Parallel()
	eachMethod(t, func(t *testing.T, ignore compare.Ignore, start func() *cluster) {
		target := start().write(orders(0, 19))
		producer, err := kgo.NewClient(append([]kgo.Opt{kgo.TransactionalID("task"), kgo.DisableClientMetrics()}, target.options...)...)
		check(t, err)
		defer producer.Close()
		check(t, producer.BeginTransaction())
		target.client = producer
		o := options(start().write(orders(0, 20)), target.write(orders(19, 20)))
		o.Ignore = ignore
		check(t, o.SetStoredOffsets(map[string]int64{"orders": 19}))
		run(t, o, compare.NotProven)
	})
}

func TestRunIgnoresTheStoredOffsetOfAnotherCopy(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source, target := start(t, 1), start(t, 1).write(orders(0, 19))
		check(t, source.broker.CreateTopic("sales", 1, nil))
		for _, r := range orders(0, 20) {
			r.Topic = "sales"
			check(t, source.client.ProduceSync(t.Context(), &r).FirstErr())
		}
		o := options(source, target)
		o.Topics = map[string]string{"sales": "orders"}
		check(t, o.SetStoredOffsets(map[string]int64{"sales": 19}))
		run(t, o, compare.NotProven)
	})
}

func TestRunFindsALongLossAtTheEndAndResumesAfterARewind(t *testing.T) {
	bubble(t, func(t *testing.T) {
		const partitions, n = 512, 5000 // so many partitions leave each a window below n
		source, target := start(t, partitions), start(t, partitions).write(orders(0, 10))
		for from := 0; from < n; from += 500 {
			source.write(orders(from, from+500))
		}
		o := options(source, target)
		o.Checkpoint = filepath.Join(t.TempDir(), "progress")
		check(t, o.SetStoredOffsets(map[string]int64{"orders": n - 1}))
		r := run(t, o, compare.Failed)
		if exported := len(exportedOffsets(t, r, source)); r.Missing != n-10 || exported != n-10 {
			t.Errorf("%d records are missing and %d exported, want %d", r.Missing, exported, n-10)
		}
		target.write(orders(10, n))
		run(t, o, compare.Proven)
	})
}
