package service

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/testing/virtual"
)

// deny makes the brokers treat a topic as one that the login may not describe. The list of all topics then lacks it.
func deny(c virtual.Cluster, topic string) *kfake.FaultHandle {
	return c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Metadata}, Topic: topic, Err: kerr.TopicAuthorizationFailed, Count: -1})
}

func TestRead_TellsAHiddenTopicFromADeletedOne(t *testing.T) {
	for name, c := range map[string]struct {
		happen                func(*world)
		hidden                string // how the description begins
		isDeleted, isReplaced bool
		partitions            []int32
	}{
		"both are visible":      {happen: func(*world) {}, partitions: []int32{0, 1}},
		"the source is denied":  {happen: func(w *world) { deny(w.Source, orders.Topic) }, hidden: "source topic orders", partitions: []int32{0, 1}},
		"the target is denied":  {happen: func(w *world) { deny(w.Target, orders.Topic) }, hidden: "target topic orders", partitions: []int32{0, 1}},
		"the source is deleted": {happen: func(w *world) { w.Must(w.Source.DeleteTopic(orders.Topic)) }, isDeleted: true},
		"the target is deleted": {happen: func(w *world) { w.Must(w.Target.DeleteTopic(orders.Topic)) }, isReplaced: true, partitions: []int32{0, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				c.happen(w)
				_, topic := w.read()
				if topic.IsHidden != (c.hidden != "") || topic.IsDeleted() != c.isDeleted || (topic.Replacement() != "") != c.isReplaced {
					w.T.Errorf("got hidden %t, deleted %t and the replacement %q, want %+v", topic.IsHidden, topic.IsDeleted(), topic.Replacement(), c)
				}
				if got := topic.DescribeHidden(); !strings.HasPrefix(got, c.hidden) {
					w.T.Errorf("got %q, want it to name %s", got, c.hidden)
				}
				if got := topic.Partitions(); !slices.Equal(got, c.partitions) {
					w.T.Errorf("got the partitions %v, want %v", got, c.partitions)
				}
			})
		})
	}
}

func TestRead_DoesNotProveAHiddenTopic(t *testing.T) {
	inWorld(t, func(w *world) {
		s, topic := w.read()
		compare(topic, 0, 150)
		compare(topic, 1, 50, ledger.Between(20, 22))
		s.SaveProgress(w.T.Context(), []*Topic{topic})
		want := func(verdicts ...ledger.Verdict) {
			w.T.Helper()
			_, topic := w.read()
			var got []ledger.Verdict
			for _, partition := range topic.Partitions() {
				got = append(got, topic.Partition(partition).Ledger.Verdict(topic.Logs(partition, 1000, 1000)))
			}
			if !slices.Equal(got, verdicts) {
				w.T.Errorf("got the verdicts %v, want %v", got, verdicts)
			}
		}

		denial := deny(w.Source, orders.Topic)
		want(ledger.NotSeen, ledger.Damaged)
		denial.Remove()
		want(ledger.Proven, ledger.Damaged)
	})
}

func TestAddHidden_AddsOnlyTheDeniedTopicsThatTheConnectorSelects(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, name := range []string{"orders-denied", "payments"} {
			w.Must(w.Source.CreateTopic(name, 1, nil))
			deny(w.Source, name)
		}
		s, _ := w.read()
		added := s.addHidden(w.T.Context(), Offsets{orders: {}, {Topic: "orders-denied"}: {}, {Topic: "orders-deleted"}: {}, {Topic: "payments"}: {}})
		var names []string
		for _, topic := range added {
			names = append(names, topic.Name)
		}
		if !slices.Equal(names, []string{"orders-denied"}) {
			w.T.Fatalf("got %v, want only orders-denied", names)
		}

		s.SaveProgress(w.T.Context(), added)
		later, _ := w.read()
		if !slices.ContainsFunc(later.AllTopics(), func(t *Topic) bool { return t.Name == "orders-denied" && t.IsHidden }) {
			w.T.Error("another process does not list orders-denied, want it as a hidden topic")
		}
	})
}

func TestGaps_OfADeletedTopicStayWhileItsTargetIsHidden(t *testing.T) {
	inWorld(t, func(w *world) {
		s, topic := w.read()
		compare(topic, 1, 50, ledger.Between(20, 22))
		s.SaveProgress(w.T.Context(), []*Topic{topic})
		w.Must(w.Source.DeleteTopic(orders.Topic))
		deny(w.Target, orders.Topic)
		s, topic = w.read()
		if gaps := s.Gaps(topic); len(gaps) != 1 || gaps[0].Scope() != "orders-1@20" || !topic.IsDeleted() {
			w.T.Errorf("got the gaps %v and deleted %t, want the gap of the deleted topic", gaps, topic.IsDeleted())
		}
	})
}

func TestGap_AdviceOffersNoRepairOfARecreatedSource(t *testing.T) {
	recreated := &Topic{}
	recreated.ID[0] = 1
	recreated.SourceTopic.ID[0] = 2
	recreated.SourceTopic.Name = orders.Topic
	if got := (Gap{}).Advice(recreated); !strings.Contains(got, "no repair copies") {
		t.Errorf("got %q, want only the waiver", got)
	}
}
