package preflight_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/consumers"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// sampled sets what a large sample has shown of the topic orders.
func (l *lab) sampled(c consumers.Copy) (fix func()) {
	l.question.Sampled.Copies = map[string]consumers.Copy{"orders": c}
	return func() { l.question.Sampled = consumers.Job{} }
}

func (l *lab) addTargetPartitions(n int) {
	_, err := kadm.NewClient(l.to).CreatePartitions(l.t.Context(), n, "orders")
	l.must(err)
}

func (l *lab) compactTarget() { l.alter(l.probe.Target, "orders", "cleanup.policy", "compact") }

func consumerBreakages() map[string]breakage {
	return map[string]breakage{
		"consumers/compacted-keys": func(l *lab) func() {
			l.compactTarget()
			l.sampled(consumers.Copy{MovedKeys: 1}) // too few for boundary/key-order
			return func() { l.alter(l.probe.Target, "orders", "cleanup.policy", "delete") }
		},
		"consumers/exactly-once": func(l *lab) func() {
			l.question.Sampled.ExactlyOnce = true
			return l.sampled(consumers.Copy{})
		},
		"consumers/partitions": func(l *lab) func() { return l.sampled(consumers.Copy{OtherPartitions: true, MovesKeys: true}) },
		"consumers/silent-partitions": func(l *lab) func() {
			l.addTargetPartitions(2)
			return l.sampled(consumers.Copy{OtherPartitions: true})
		},
		"consumers/tombstones": func(l *lab) func() { return l.sampled(consumers.Copy{DropsTombstones: true}) },
	}
}

func TestCompactedKeys_BlocksWithoutALargeSampleToo(t *testing.T) {
	t.Parallel()
	for name, job := range map[string]func(*kgo.Record){
		"in other partitions": func(r *kgo.Record) { r.Partition = 1 },
		"other keys":          func(r *kgo.Record) { r.Key = []byte("created") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLab(t, setup{})
			l.enableDeliverySearch(preflight.DeliveryBounds{})
			l.produce("orders", 0, 5, keyed)
			l.setPosition(15)
			l.deliver("orders", 0, 5, 10)
			l.deliver("orders", 0, 10, 15, job)
			l.compactTarget()
			l.waive("boundary/key-order", "*")
			f := l.one("consumers/compacted-keys")
			l.wantDetail(f, name)
			if f.Severity != offsetmap.Block {
				t.Errorf("got %v, want it to block although the order is waived", f)
			}
		})
	}
}
