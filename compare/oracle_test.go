package compare_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/testing/simcopy"
)

// histories is the number of partitions for each setup. Each holds one generated history.
const histories = 200

func TestTheVerdictAgreesWithTheOracle(t *testing.T) {
	t.Parallel()
	for i, setup := range simcopy.Setups() {
		inBubble(t, fmt.Sprintf("%+v", setup), func(t *testing.T) { checkVerdicts(t, setup, rand.New(rand.NewPCG(1, uint64(i)))) })
	}
}

func checkVerdicts(t *testing.T, setup simcopy.Setup, random *rand.Rand) {
	policy := map[bool]string{false: "cleanup.policy=delete", true: "cleanup.policy=compact"}
	stamps := map[bool]string{false: "message.timestamp.type=CreateTime", true: "message.timestamp.type=LogAppendTime"}
	source := start(t, histories, policy[setup.SourceCompacted])
	target := start(t, histories, policy[setup.TargetCompacted], stamps[setup.LogAppendTime])
	latest := setup.SourceCompacted || setup.TargetCompacted
	var all []simcopy.History
	var sources, targets [][]simcopy.Record
	var older []kgo.Record // they give the copy other offsets
	for p := range int32(histories) {
		h := simcopy.Generate(random, setup, 3+random.IntN(30))
		all, sources, targets = append(all, h), append(sources, h.Source), append(targets, h.Target)
		older = append(older, changed(orders(-random.IntN(5), 0), func(_ int, r *kgo.Record) { r.Partition = p })...)
	}
	if !latest {
		target.write(older)
	}
	source.fill(sources, random)
	target.fill(targets, random)
	if latest {
		sources, targets = source.remaining(sources), target.remaining(targets)
	}

	o := options(source, target)
	o.OtherWriters, o.LatestValues, o.Wait = setup.SecondWriter, true, 3*time.Second
	r, err := compare.Run(t.Context(), o)
	if r == nil {
		t.Fatal(err)
	}
	outcomes := map[compare.Outcome]int{}
	for n, p := range r.Partitions {
		outcomes[p.Outcome]++
		v := simcopy.Verdict{Proven: p.Outcome == compare.Proven, Failed: p.Outcome == compare.Failed, Duplicates: p.Duplicates, LatestValues: latest}
		if err := all[n].Check(sources[n], targets[n], v); err != nil {
			t.Fatalf("partition %d: %v\nsource %v\ntarget %v\n%+v", n, err, sources[n], targets[n], p)
		}
	}
	// Without timestamps, a second writer's records cannot be told from copies.
	if outcomes[compare.Proven] == 0 || outcomes[compare.Failed] == 0 && (!setup.SecondWriter || !setup.LogAppendTime) {
		t.Errorf("the outcomes are %v, want some proven and some failed", outcomes)
	}
}

// fill writes one log to each partition. If the topic is compacted, a random prefix of each is cleaned.
func (c *cluster) fill(logs [][]simcopy.Record, random *rand.Rand) {
	var parts [2][]kgo.Record
	for p, log := range logs {
		cleaned := random.IntN(len(log) + 1)
		for i, rec := range log {
			r, part := kgo.Record{Partition: int32(p), Key: []byte(rec.Key), Timestamp: at(int(rec.Time))}, 0
			if rec.Value != "" {
				r.Value = []byte(rec.Value)
			}
			if i >= cleaned {
				part = 1
			}
			parts[part] = append(parts[part], r)
		}
	}
	c.write(parts[0]).write(parts[1]).broker.Compact() // it keeps the last batch
}

// remaining returns what compaction has left of the logs.
func (c *cluster) remaining(logs [][]simcopy.Record) [][]simcopy.Record {
	c.client.AddConsumeTopics("orders")
	left := make([][]simcopy.Record, len(logs))
	for complete := 0; complete < len(logs); {
		fetches := c.client.PollFetches(c.t.Context())
		check(c.t, fetches.Err())
		for r := range fetches.RecordsAll() {
			left[r.Partition] = append(left[r.Partition], logs[r.Partition][r.Offset])
			if int(r.Offset) == len(logs[r.Partition])-1 {
				complete++
			}
		}
	}
	return left
}
