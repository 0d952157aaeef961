package preflight_test

import (
	"context"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// follows makes the lab's migration take over from a predecessor, using a first reading of it.
func (l *lab) follows(read predecessor.Reader) {
	l.t.Helper()
	first, err := read(l.t.Context())
	l.must(err)
	a := l.question.Attestations
	a.FlinkStopped, a.SinkGuarantee, a.Confirm.FlinkVersions, a.Confirm.SinkEvidence = nil, nil, nil, nil
	a.PredecessorStopped = attest(true)
	l.question = preflight.Question{Origin: offsetmap.FromPredecessor, Predecessor: first.Of, Positions: first.In(l.probe.Topics), Attestations: a}
	l.probe.Predecessor, l.probe.Flink = read, nil
}

// followsGroup takes over from a group that has committed the lab's positions.
func (l *lab) followsGroup() {
	l.t.Helper()
	l.oldCommits("orders", 0, 5)
	l.oldCommits("orders", 1, 10)
	l.follows(predecessor.Group(l.probe.Source, "mm1"))
}

func (l *lab) oldCommits(topic string, partition int32, c int64) {
	l.t.Helper()
	var offsets kadm.Offsets
	offsets.AddOffset(topic, partition, c, -1)
	l.must(kadm.NewClient(l.from).CommitAllOffsets(l.t.Context(), "mm1", offsets))
}

// followsConnector takes over from a STOPPED connector that holds the lab's positions.
func (l *lab) followsConnector(more connectrest.Config) {
	l.t.Helper()
	ctx, config := l.t.Context(), maps.Clone(l.config)
	maps.Copy(config, more)
	_, err := l.client.Create(ctx, connectrest.CreateRequest{Name: "old", Config: config, InitialState: connectrest.StateStopped})
	l.must(err)
	_, err = l.client.AwaitStopped(ctx, "old")
	l.must(err)
	offsets, err := predecessor.ConnectOffsets(offsetmap.Predecessor{SourceAlias: "source"}, l.question.Positions)
	l.must(err)
	l.must(l.client.AlterOffsets(ctx, "old", offsets))
	l.follows(predecessor.Connector(l.client, "old", "the same workers"))
}

func predecessorBreakages() map[string]breakage {
	return map[string]breakage{
		"attest/predecessor-stopped": func(l *lab) func() {
			l.followsGroup()
			l.question.Attestations.PredecessorStopped = nil
			return l.followsGroup
		},
		"predecessor/unknown": func(l *lab) func() {
			l.followsConnector(nil)
			return l.refuse("/connectors/old/status")
		},
		"predecessor/running": func(l *lab) func() {
			l.followsGroup()
			return l.join("mm1")
		},
		"predecessor/moved": func(l *lab) func() {
			l.followsGroup()
			l.watch(time.Minute, func() { l.oldCommits("orders", 0, 6) })
			return func() { l.follows(l.probe.Predecessor) }
		},
		"predecessor/contradicted": func(l *lab) func() {
			l.followsConnector(connectrest.Config{"source.consumer.isolation.level": "read_committed"})
			return func() { l.question.Attestations.Isolation = attest(offsetmap.ReadCommitted) }
		},
		"predecessor/topics-left": func(l *lab) func() {
			l.create(l.source, "refunds", 1)
			l.oldCommits("refunds", 0, 0)
			l.followsGroup()
			return func() { l.question.Earlier = earlier(wrote("refunds", 0, "null")) }
		},
		"predecessor/unconfirmed": func(l *lab) func() {
			l.followsGroup()
			return func() { l.enableDeliverySearch(preflight.DeliveryBounds{}) }
		},
	}
}

func TestAPreviousReplicatorIsCheckedWithoutFlink(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.follows(predecessor.Given("ends", map[offsetmap.TopicPartition]offsetmap.NextOffset{tp("orders", 0): next(10), tp("orders", 1): next(10)}))
	l.want(l.judge(), "warn predecessor/running ends")

	l.followsGroup()
	l.enableDeliverySearch(preflight.DeliveryBounds{})
	report := l.whole()
	l.want(report)
	if r := result(t, report, "predecessor/moved"); r.State != preflight.Passed || !strings.Contains(strings.Join(r.Saw, ""), "consumer group") {
		t.Errorf("%+v", r)
	}
	for _, r := range report.Results {
		if r.State != preflight.NotAsked && strings.Contains(r.Check, "flink") {
			t.Errorf("%s is %s", r.Check, r.State)
		}
	}
}

func TestAPreviousReplicatorsConfigIsComparedWithTheAttestations(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.followsGroup()
	l.enableDeliverySearch(preflight.DeliveryBounds{})
	facts := l.observe()
	now, _ := facts.Predecessor.Get()
	now.Config = connectrest.Config{"transforms": "mask", "consumer.isolation.level": "${env:LEVEL}"}
	facts.Predecessor = offsetmap.Known(now)
	l.want(preflight.Judge(facts, l.question), "block predecessor/contradicted transforms", "block predecessor/contradicted isolation.level")
}

func TestAPreviousReplicatorIsComparedWithThePlan(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	type ends = map[offsetmap.TopicPartition]offsetmap.NextOffset
	planned := ends{tp("orders", 0): next(5), tp("orders", 1): next(10)}
	l.follows(predecessor.Given("ends", planned))
	plan := &offsetmap.Plan{Body: offsetmap.Body{Predecessor: &l.question.Predecessor, Rows: l.whole().Rows}}
	against := func(read predecessor.Reader, want ...string) []offsetmap.Finding {
		t.Helper()
		l.probe.Predecessor = read
		found := l.probe.Observe(t.Context()).AgainstPlan(plan)
		l.want(preflight.Report{Findings: found}, want...)
		return found
	}
	running := func(is offsetmap.Fact[bool]) predecessor.Reader {
		return func(ctx context.Context) (predecessor.Reading, error) {
			r, err := predecessor.Given("ends", planned)(ctx)
			r.Running = is
			return r, err
		}
	}
	against(predecessor.Given("ends", planned))
	against(nil, "block predecessor/unknown ends")
	against(predecessor.Given("others", planned), "block predecessor/unknown ends")
	against(running(offsetmap.Fact[bool]{}), "block predecessor/unknown ends")
	against(predecessor.Given("ends", ends{tp("orders", 0): next(4), tp("payments", 0): next(1), tp("refunds", 0): next(1)}),
		"block predecessor/moved orders-0", "block predecessor/moved orders-1", "block predecessor/moved payments-0")
	for _, f := range against(running(offsetmap.Known(true)), "block predecessor/running ends") {
		if !preflight.JobRuns(f) {
			t.Error("an earlier wave would go on beside it")
		}
	}
}

func TestResumingRequiresUnchangedOffsetsOfThePreviousReplicator(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	type ends = map[offsetmap.TopicPartition]offsetmap.NextOffset
	planned := ends{tp("orders", 0): next(5), tp("orders", 1): next(10)}
	l.follows(predecessor.Given("ends", planned))
	plan := &offsetmap.Plan{Body: offsetmap.Body{Predecessor: &l.question.Predecessor, Rows: l.whole().Rows}}
	against := func(read predecessor.Reader, want ...string) []offsetmap.Finding {
		t.Helper()
		l.probe.Predecessor = read
		found := l.probe.Observe(t.Context()).AgainstWave(plan)
		l.want(preflight.Report{Findings: found}, want...)
		return found
	}
	against(predecessor.Given("ends", planned))
	against(nil, "block predecessor/unknown ends")
	against(func(ctx context.Context) (predecessor.Reading, error) {
		r, err := predecessor.Given("ends", planned)(ctx)
		r.Running = offsetmap.Known(true)
		return r, err
	}, "block predecessor/running ends")
	acceptable := map[string]offsetmap.Acceptable{"orders-0:7": offsetmap.Exact, "orders-1": offsetmap.ByScope}
	for _, f := range against(predecessor.Given("ends", ends{tp("orders", 0): next(7)}),
		"block continue/predecessor-moved orders-0:7", "block continue/predecessor-moved orders-1") {
		if f.Acceptable != acceptable[f.Scope] {
			t.Errorf("%s is acceptable as %v, want %v", f.Scope, f.Acceptable, acceptable[f.Scope])
		}
	}
}

// If Replicator stored the next offset instead of the last, C would be one too high.
func TestConfluentReplicatorsOffsetsAreVerifiedOnTheTarget(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.enableDeliverySearch(preflight.DeliveryBounds{})
	for kind, more := range map[offsetmap.PredecessorKind][]string{offsetmap.PredecessorCSV: nil, offsetmap.PredecessorReplicator: {"block predecessor/unconfirmed orders-0"}} {
		l.follows(func(context.Context) (predecessor.Reading, error) {
			return predecessor.Reading{
				Of: offsetmap.Predecessor{Kind: kind, Name: "old"}, Running: offsetmap.Known(false),
				Positions: []offsetmap.Position{at("orders", 0, 6), at("orders", 1, 10), at("payments", 0, 0)},
			}, nil
		})
		l.question.Acceptances = []offsetmap.Acceptance{{Check: "boundary/not-delivered", Scope: "orders-0:1", By: "ann", Reason: "in a hurry"}}
		l.want(l.judge(), append(more, "warn boundary/not-delivered orders-0:1")...)
	}
}

func TestAPreviousReplicatorThatRanBlocksWithoutASecondReading(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	l.follows(predecessor.Given("ends", map[offsetmap.TopicPartition]offsetmap.NextOffset{tp("orders", 0): next(10), tp("orders", 1): next(10)}))
	facts := l.observe()
	l.question.PredecessorRan = true
	l.want(preflight.Judge(facts, l.question), "block predecessor/running ends")

	facts.Predecessor = offsetmap.NotKnown[predecessor.Reading](context.DeadlineExceeded)
	l.question.Acceptances = []offsetmap.Acceptance{{Check: "predecessor/unknown", Scope: "ends", By: "ann", Reason: "its workers are gone"}}
	l.want(preflight.Judge(facts, l.question), "block predecessor/running ends", "warn predecessor/unknown ends")
	l.question.PredecessorRan = false
	l.want(preflight.Judge(facts, l.question), "warn predecessor/unknown ends")
}
