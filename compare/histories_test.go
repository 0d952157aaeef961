package compare_test

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/testing/simcopy"
)

// This file runs compare on histories that are drawn from a seed, on a virtual clock. The oracle of
// internal/testing/simcopy, which shares no code with the comparison, judges each result.
//
//	go test ./compare -count=1 -v -run TestRunAgreesWithTheOracle -oracle.seed 2 -oracle.histories 20000
//
// The histories vary in these ways:
//
//   - Records have few or many values, and equal or unordered timestamps. There are tombstones, and
//     aborted or open transactions.
//   - The copier starts late, lags or is rewound. It loses, swaps or alters records, sets new timestamps,
//     or has another partitioner. Its stored offsets are known or not.
//   - Either side is trimmed or compacted. The target has LogAppendTime, older records or a second writer.
//   - The brokers answer late, without records, or with a passing error. Their search by time misses
//     records after an emptied or purged segment, as Kafka's does.
//
// The oracle requires "failed" for a loss that the logs show beyond doubt, and "proven" for an exact copy.
// Where the logs leave a doubt, it allows "not-proven" or a lower count. These are examples of a doubt:
//
//   - Another writer can have overwritten the copy of a key.
//   - An open transaction on the target can hide the copy of any record, if order is not compared.
//   - A rewound copier can still copy the records that it has not reached again.
//   - Without timestamps, scattered matches can be copies of equal records from before the comparison.
//   - Only offsets tell equal records apart, and the offsets of a log with transactions do not count its records.
//
// A coincidence can still make a result inexact: see [simcopy.IsInexact]. The test tolerates two such results,
// and one more for every 2,000 histories. It never tolerates "proven" for an incomplete copy, or "failed" for
// a complete one.
//
// lives_test.go compares mirrors three times each, also in resumed and sharded runs. Between the runs, both
// sides delete records by time, by size or by a purge.

var (
	oracleSeed      = flag.Uint64("oracle.seed", 1, "the seed of the generated histories")
	oracleHistories = flag.Int("oracle.histories", 640, "how many histories to generate")
	oracleExamples  = flag.Int("oracle.examples", 2, "how many histories to print for each kind of wrong result")
)

// scenarios returns the comparisons by name. Each gets an equal share of the histories.
func scenarios() map[string]simcopy.Scenario {
	all := map[string]simcopy.Scenario{}
	for name, s := range map[string]simcopy.Scenario{
		"plain-1":                 {},
		"plain-2":                 {},
		"plain-3":                 {},
		"restamped":               {Restamped: true},
		"repartitioned":           {Repartitioned: true},
		"repartitioned-restamped": {Repartitioned: true, Restamped: true},
		"uncommitted":             {Uncommitted: true},
		"other-writers":           {OtherWriters: true},
		"with-offsets":            {StoredOffsets: true},
		"with-offsets-restamped":  {StoredOffsets: true, Restamped: true},
	} {
		all[name+",all"] = s
		s.Since = true
		all[name+",since"] = s
	}
	return all
}

func TestRunAgreesWithTheOracle(t *testing.T) {
	t.Parallel()
	compareWithOracle(t, *oracleHistories)
}

func compareWithOracle(t *testing.T, histories int) {
	found := &findings{counts: map[string]int{}, wrong: map[string][]string{}}
	t.Cleanup(func() { found.report(t, 2+histories/2000) })
	all := scenarios()
	for i, name := range slices.Sorted(maps.Keys(all)) {
		for j, brokers := range []string{"reliable", "unreliable"} {
			t.Run(name+","+brokers, func(t *testing.T) {
				t.Parallel()
				// The clock of the bubble makes the waits free, and independent of the machine's load.
				synctest.Test(t, func(t *testing.T) {
					r := rand.New(rand.NewPCG(*oracleSeed, uint64(2*i+j)))
					copies := make([]*simcopy.Copy, max(1, histories/(2*len(all))))
					for n := range copies {
						copies[n] = simcopy.Draw(r, all[name])
					}
					for n, p := range compareCopies(t, r, copies, j == 1) {
						found.judge(t.Name(), copies[n], p)
					}
					time.Sleep(time.Minute) // the brokers' delayed responses end
				})
			})
		}
	}
}

// compareCopies gives each copy a topic, and compares them all in one run.
func compareCopies(t *testing.T, r *rand.Rand, copies []*simcopy.Copy, unreliable bool) []compare.Partition {
	s := copies[0].Scenario
	o := compare.Options{Topics: map[string]string{}, ReadUncommitted: s.Uncommitted, OtherWriters: s.OtherWriters}
	if s.Since {
		o.Since = time.UnixMilli(simcopy.Epoch)
	}
	if s.Restamped {
		o.Ignore |= compare.IgnoreTimestamp
	}
	if s.Repartitioned {
		o.Ignore |= compare.IgnorePartition
	}
	var sources, targets []simcopy.Topic
	last := map[string]int64{}
	for n, c := range copies {
		name := fmt.Sprintf("history-%06d", n)
		o.Topics[name] = name
		last[name] = c.Handled - 1
		sources = append(sources, simcopy.Topic{Name: name, Compacted: c.SourceCompacted, Partitions: []*simcopy.Log{c.Source}})
		targets = append(targets, simcopy.Topic{Name: name, Compacted: c.TargetCompacted, LogAppendTime: c.LogAppendTime, Partitions: c.Target})
	}
	if s.StoredOffsets {
		check(t, o.SetStoredOffsets(last))
	}
	source, err := simcopy.StartBroker(t.Context(), r, unreliable, sources)
	check(t, err)
	defer source.Close()
	target, err := simcopy.StartBroker(t.Context(), r, unreliable, targets)
	check(t, err)
	defer target.Close()
	o.Source, o.Target = source.Options, target.Options
	report, err := compare.Run(t.Context(), o)
	if report == nil || len(report.Partitions) != len(copies) {
		t.Errorf("the error %v, want a result for each of %d histories", err, len(copies))
		return nil
	}
	return report.Partitions
}

func resultOf(p compare.Partition) simcopy.Result {
	return simcopy.Result{
		Outcome: string(p.Outcome), Reason: fmt.Sprint(p.Reason, p.Limits), From: p.From,
		Missing: p.Missing, Altered: p.Altered, Duplicates: p.Duplicates, Pending: p.Pending, NotFound: p.NotFound,
	}
}

// findings collects the oracle's judgements of all scenarios.
type findings struct {
	mu     sync.Mutex
	counts map[string]int      // by outcome, and by doubt
	wrong  map[string][]string // the histories, by kind of error
	// inexact counts the wrong results that are still true about the copy, and untrue the others.
	inexact, untrue int
}

func (f *findings) judge(scenario string, c *simcopy.Copy, p compare.Partition) {
	doubt, err := c.Judge(resultOf(p))
	f.mu.Lock()
	defer f.mu.Unlock()
	f.counts[string(p.Outcome)]++
	if doubt != "" {
		f.counts["accepted: "+string(doubt)]++
	}
	if err != nil {
		if simcopy.IsInexact(err) {
			f.inexact++
		} else {
			f.untrue++
		}
		kind := fmt.Sprintf("%v (%s)", cmp.Or(errors.Unwrap(err), err), p.Method)
		f.wrong[kind] = append(f.wrong[kind], fmt.Sprintf("%s %s: %v\n%s\n%s from target offset %d (%s) %+v", scenario, p.Topic, err, c, p.Outcome, p.TargetFrom, p.Reason, p.Counts))
	}
}

// report prints the counts, and the shortest histories with a wrong result. The oracle knows the history, and
// the comparison only the logs, so a rare coincidence can make a result inexact. A fault makes many.
func (f *findings) report(t *testing.T, mostInexact int) {
	if f.untrue > 0 || f.inexact > mostInexact {
		t.Errorf("%d results are untrue and %d inexact, want none untrue and at most %d inexact", f.untrue, f.inexact, mostInexact)
	}
	for _, what := range slices.Sorted(maps.Keys(f.counts)) {
		t.Logf("%5d %s", f.counts[what], what)
	}
	for _, kind := range slices.Sorted(maps.Keys(f.wrong)) {
		histories := f.wrong[kind]
		t.Logf("%5d WRONG: %s", len(histories), kind)
		slices.SortFunc(histories, func(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) })
		for _, history := range histories[:min(len(histories), *oracleExamples)] {
			t.Log(history)
		}
	}
}
