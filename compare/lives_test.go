package compare_test

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/testing/simcopy"
)

func TestRunAgreesWithTheOracleWhileRecordsAreDeleted(t *testing.T) {
	t.Parallel()
	compareLives(t, *oracleHistories/2)
}

// A way is how all lives of one test are compared.
type way struct {
	resumed, repartitioned bool
	shards                 int
}

func compareLives(t *testing.T, lives int) {
	ways := []way{{shards: 1}, {shards: 3}, {resumed: true, shards: 1}, {resumed: true, shards: 2}, {repartitioned: true, shards: 1}, {resumed: true, repartitioned: true, shards: 2}}
	for i, w := range ways {
		inBubble(t, fmt.Sprintf("%+v", w), func(t *testing.T) {
			w.compare(t, rand.New(rand.NewPCG(*oracleSeed, uint64(i))), max(1, lives/len(ways)))
			time.Sleep(time.Minute) // the brokers' delayed responses end
			synctest.Wait()
		})
	}
}

// compare gives each of n lives a topic, and compares them all after each stage.
func (w way) compare(t *testing.T, r *rand.Rand, n int) {
	o := compare.Options{Topics: map[string]string{}, Shards: w.shards}
	partitions := 1
	if w.repartitioned {
		o.Ignore, partitions = compare.IgnorePartition, 2
	}
	lives := map[string]*simcopy.Life{}
	var sources, targets [simcopy.Stages][]simcopy.Topic
	for i := range n {
		name, life := fmt.Sprintf("life-%05d", i), simcopy.DrawLife(r, partitions)
		o.Topics[name], lives[name] = name, life
		for stage := range simcopy.Stages {
			topic := simcopy.Topic{Name: name, Compacted: life.Compacted, Retention: life.Retention, Partitions: []*simcopy.Log{life.Source[stage]}}
			sources[stage] = append(sources[stage], topic)
			topic.LogAppendTime, topic.Partitions = life.LogAppendTime, life.Target[stage]
			targets[stage] = append(targets[stage], topic)
		}
	}
	source, err := simcopy.StartBroker(t.Context(), r, false, sources[0])
	check(t, err)
	defer source.Close()
	target, err := simcopy.StartBroker(t.Context(), r, false, targets[0])
	check(t, err)
	defer target.Close()
	o.Source, o.Target = source.Options, target.Options

	dir, counts := t.TempDir(), map[string]int{}
	for stage := range simcopy.Stages {
		source.Serve(r, false, sources[stage])
		target.Serve(r, false, targets[stage])
		var results []compare.Partition
		for o.Shard = range w.shards {
			if w.resumed {
				o.Checkpoint = filepath.Join(dir, strconv.Itoa(o.Shard))
			}
			report, err := compare.Run(t.Context(), o)
			if report == nil {
				t.Fatal(err)
			}
			results = append(results, report.Partitions...)
		}
		if len(results) != n {
			t.Fatalf("the shards have %d partitions, want %d", len(results), n)
		}
		for _, p := range results {
			counts[string(p.Outcome)]++
			if p.NotFound > 0 {
				counts["with records that were not found"]++
			}
			if err := lives[p.Topic].Judge(stage, w.resumed, resultOf(p)); err != nil {
				t.Fail()
				if counts[err.Error()]++; counts[err.Error()] <= *oracleExamples {
					t.Logf("%s: %v\n%s\n%s from offset %d (%s) %+v", p.Topic, err, lives[p.Topic].Describe(stage), p.Outcome, p.From, p.Reason, p.Counts)
				}
			}
		}
	}
	t.Log(counts)
}
