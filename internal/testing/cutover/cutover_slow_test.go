//go:build slow

package cutover

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/simcopy"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const exhaustive = true

// The suite must detect these planted bugs, or its passing proves nothing.
func TestPlantedBugsAreNoticed(t *testing.T) {
	t.Parallel()
	line := scenario(t, "all steps")
	for name, plant := range map[string]func(*testing.T, *connecttest.Worker, *testEnv) *connecttest.Injected{
		"seek to M": func(_ *testing.T, w *connecttest.Worker, _ *testEnv) *connecttest.Injected {
			return w.Inject(connecttest.WrongSeek{By: -1})
		},
		"seek to M+2": func(_ *testing.T, w *connecttest.Worker, _ *testEnv) *connecttest.Injected {
			return w.Inject(connecttest.WrongSeek{By: 1})
		},
		"alias ignored": func(_ *testing.T, _ *connecttest.Worker, s *testEnv) *connecttest.Injected {
			s.client = aliasIgnored{s.connect}
			return nil
		},
		"one record dropped": func(_ *testing.T, w *connecttest.Worker, s *testEnv) *connecttest.Injected {
			return w.Inject(connecttest.DropRecord{Topic: s.topic("orders"), Partition: 0, Offset: 707})
		},
		"one record doubled": func(_ *testing.T, w *connecttest.Worker, s *testEnv) *connecttest.Injected {
			return w.Inject(connecttest.RepeatRecord{Topic: s.topic("orders"), Partition: 1, Offset: 17})
		},
		"one record altered": func(_ *testing.T, w *connecttest.Worker, s *testEnv) *connecttest.Injected {
			return w.Inject(connecttest.AlterRecord{Topic: s.topic("payments"), Partition: 0, Offset: 199})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, judge := range []string{"oracle", "proof"} {
				t.Run(judge, func(t *testing.T) {
					t.Parallel()
					stage, worker := embedded(t)
					stage.Patience = 10 * time.Second // only a complete proof detects a duplicate
					env := newTestEnv(t, stage)
					env.noOracle = judge == "proof"
					fault := plant(t, worker, env)
					err := line.run(context.WithoutCancel(t.Context()), env)
					if err == nil {
						t.Fatalf("the suite came out green with %q planted", name)
					}
					if fault != nil && fault.Hits() == 0 {
						t.Fatalf("%q never took effect; the suite failed for another reason: %v", name, err)
					}
					switch {
					case judge == "oracle" && !strings.HasPrefix(err.Error(), "the oracle: "):
						t.Errorf("noticed by something else than the oracle: %v", err)
					case judge == "proof" && !errors.Is(err, migration.ErrProofFailed) && !errors.Is(err, migration.ErrTooManyDuplicates) && !strings.Contains(err.Error(), "the proof counts"):
						t.Errorf("noticed by something else than the proof: %v", err)
					}
				})
			}
		})
	}
}

// Each partition gets a generated history, which the test writes to both sides while the
// connector is stopped. A third of the partitions are added after the start.
func TestWatchAgreesWithTheOracle(t *testing.T) {
	t.Parallel()
	const planned, partitions = 16, 24
	stage, _, clusters := embeddedClusters(t)
	env, ctx := newTestEnv(t, stage), t.Context()
	config := func(compacted, logAppendTime bool) map[string]*string {
		c := forever()
		if compacted {
			c = compactedTopics()
		}
		if logAppendTime {
			c["message.timestamp.type"] = new("LogAppendTime")
		}
		return c
	}
	var topics []string
	var waivers []offsetmap.Acceptance
	histories := map[topicPartition]simcopy.History{}
	for i, setup := range simcopy.Setups() {
		topic := env.topic(fmt.Sprint("setup-", i))
		topics = append(topics, topic)
		env.createPair(t, topic, planned, config(setup.SourceCompacted, false), config(setup.TargetCompacted, setup.LogAppendTime))
		if setup.SecondWriter {
			waivers = append(waivers, offsetmap.Acceptance{Check: "target/other-writers", Scope: topic, By: "suite", Reason: "the test writes"})
		}
		for p := range int32(partitions) {
			r := rand.New(rand.NewPCG(*seed, uint64(i*partitions)+uint64(p)))
			histories[topicPartition{Topic: topic, Partition: p}] = simcopy.Generate(r, setup, 3+r.IntN(12))
		}
	}
	m, plan := env.startFromZero(t, topics, planned, 1_000_000, waivers...)
	env.stopCopying(t)

	// write returns what is left of each log after compaction.
	write := func(cluster *kfake.Cluster, bootstrap string, log func(simcopy.History) []simcopy.Record) map[topicPartition][]simcopy.Record {
		var head, last []*kgo.Record // kfake never compacts the last batch
		from := map[topicPartition]int64{}
		for tp, h := range histories {
			rs := simulated(tp, log(h))
			head, last, from[tp] = append(head, rs[:len(rs)-1]...), append(last, rs[len(rs)-1]), 0
		}
		producer := client(t, bootstrap)
		must(t, producer.ProduceSync(ctx, head...).FirstErr(), producer.ProduceSync(ctx, last...).FirstErr())
		cluster.Compact()
		got, err := env.read(ctx, bootstrap, from, func(got map[topicPartition][]*kgo.Record) bool {
			for tp, h := range histories {
				if n := len(got[tp]); n == 0 || got[tp][n-1].Offset < int64(len(log(h))-1) {
					return false
				}
			}
			return true
		})
		must(t, err)
		left := map[topicPartition][]simcopy.Record{}
		for tp, rs := range got {
			for _, r := range rs {
				left[tp] = append(left[tp], log(histories[tp])[r.Offset])
			}
		}
		return left
	}
	grownSource, sourceErr := env.admin.source.UpdatePartitions(ctx, partitions, topics...)
	grownTarget, targetErr := env.admin.target.UpdatePartitions(ctx, partitions, topics...)
	must(t, sourceErr, targetErr, grownSource.Error(), grownTarget.Error())
	source := write(clusters[0], env.Source, func(h simcopy.History) []simcopy.Record { return h.Source })
	target := write(clusters[1], env.Target, func(h simcopy.History) []simcopy.Record { return h.Target })

	proof, err := m.Watch(ctx, plan, migration.WatchOptions{Within: time.Minute, Quiet: 5 * time.Second})
	if !errors.Is(err, migration.ErrProofFailed) || proof == nil {
		t.Fatalf("some histories lose records, and Watch returned: %v", err)
	}
	for _, p := range proof.Partitions {
		tp, h := p.TopicPartition, histories[p.TopicPartition]
		delete(histories, tp)
		v := simcopy.Verdict{Proven: p.Outcome == "proven", Failed: p.Outcome == "failed", Duplicates: p.Repeated}
		v.LatestValues = slices.ContainsFunc(p.Limits, func(l migration.Limit) bool { return l.Kind == migration.LimitLatestValues })
		if v.LatestValues && !h.SourceCompacted && !h.TargetCompacted {
			t.Errorf("%s was compared by latest values, although neither side is compacted", tp)
		}
		if err := h.Check(source[tp], target[tp], v); err != nil {
			t.Errorf("%s, %+v: %v\nsource %v\ntarget %v\n%s (%s) %+v", tp, h.Setup, err, source[tp], target[tp], p.Outcome, p.Reason, p.ProofCounts)
		}
	}
	if len(histories) > 0 {
		t.Errorf("%d partitions were not compared", len(histories))
	}
}
