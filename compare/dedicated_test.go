package compare_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
)

func hasFinding(r *compare.Report, kind compare.FindingKind) bool {
	return slices.ContainsFunc(r.Findings, func(f compare.Finding) bool { return f.Kind == kind })
}

func TestAPatternLeavesOutTheTopicsOfTheOppositeFlow(t *testing.T) {
	bubble(t, func(t *testing.T) {
		source := start(t, 1).withTopics("us.west.orders", "us.west.unused", "us.west.own", "app.orders")
		target := start(t, 1).withTopics("unused", "east.orders").write(orders(0, 10))
		for topic, log := range map[string][]kgo.Record{"us.west.orders": orders(0, 8), "app.orders": orders(20, 30)} {
			for _, r := range log {
				r.Topic = topic
				check(t, source.client.ProduceSync(t.Context(), &r).FirstErr())
			}
		}
		o := compare.Options{Source: source.options, Target: target.options}
		warnings, err := o.Select(t.Context(), compare.Selection{Pattern: ".*", Prefix: "east."})
		check(t, err)
		if len(warnings) != 1 || !strings.HasSuffix(warnings[0], "us.west.orders, us.west.unused") {
			t.Errorf("the warnings are %q, want one that names the topics that are left out", warnings)
		}
		// The name app.orders also ends with a topic of the target, but its records are not those of that topic.
		if want := (topics{"orders": "east.orders", "app.orders": "east.app.orders", "us.west.own": "east.us.west.own"}); !maps.Equal(o.Topics, want) {
			t.Errorf("the topics are %v, want %v", o.Topics, want)
		}
	})
}

func TestAbortedRecordsOnTheTargetAreRecognizedWithoutAConnector(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		extra, retried []kgo.Record
		areAborted     bool
	}{
		"copies of aborted records":        {extra: orders(10, 15), areAborted: true},
		"another producer's records":       {extra: orders(500, 505)},
		"a retry that the copier has seen": {extra: orders(500, 505), retried: orders(10, 15)},
	} {
		inBubble(t, name, func(t *testing.T) {
			source := start(t, 1).write(orders(0, 10)).transact(kgo.TryAbort, orders(10, 15)).write(tt.retried, orders(15, 30))
			r := run(t, options(source, start(t, 1).write(orders(0, 10), tt.extra, tt.retried, orders(15, 30))), compare.Proven)
			blamesProducer := strings.Contains(strings.Join(r.Limits(), ";"), "another producer")
			if hasFinding(r, compare.FindingAbortedCopied) != tt.areAborted || blamesProducer == tt.areAborted {
				t.Errorf("the findings are %+v, and the limits %q", r.Findings, r.Limits())
			}
		})
	}
}

func TestATargetMayBeginWithTheCopyOfAnAbortedRecord(t *testing.T) {
	bubble(t, func(t *testing.T) {
		const bySize = "retention.bytes=300"
		source := start(t, 1, bySize).write(orders(0, 10)).transact(kgo.TryAbort, orders(10, 15)).write(orders(15, 30))
		target := start(t, 1, bySize).write(orders(0, 30))
		target.expire(12)
		if r := run(t, options(source, target), compare.Proven); r.NotFound != 10 || r.Copied != 15 {
			t.Errorf("%+v, want 10 records that were not found, and 15 copied", r.Counts)
		}
	})
}

// The copier reads with read_uncommitted, and the transaction begins after the comparison has measured the source.
func TestTheKeyOfAnOpenTransactionIsNoLostTombstone(t *testing.T) {
	bubble(t, func(t *testing.T) {
		log := changed(recent(0, 21), func(_ int, r *kgo.Record) { r.Key = r.Value })
		source, target := start(t, 1, "cleanup.policy=compact").write(log[:20]), start(t, 1, "cleanup.policy=compact").write(log[:19])
		o := options(source, target)
		o.Progress = func(compare.Progress) {
			if log != nil {
				time.AfterFunc(10*time.Second, source.beginTransaction("app", log[20:]))
				target.write(log[19:])
				log = nil
			}
		}
		run(t, o, compare.Proven)
	})
}

func TestAnEmptyCleanupPolicyWarnsOfTheTargetsRetention(t *testing.T) {
	bubble(t, func(t *testing.T) {
		r := run(t, options(start(t, 1, "cleanup.policy=").write(orders(0, 10)), start(t, 1, oneDay).write(orders(0, 10))), compare.Proven)
		if len(r.Findings) != 1 || !strings.Contains(r.Findings[0].Text, "empty on the source and delete with retention.ms=86400000 on the target") {
			t.Errorf("the findings are %+v", r.Findings)
		}
	})
}
