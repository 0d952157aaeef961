package verify

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestMissingBefore_CountsWhatTheLedgerKnows(t *testing.T) {
	const cutover = 100
	intact := ledger.Open(cutover, ledger.Position{Source: cutover})
	truncated := intact.SourceTruncated(90, cutover, 0)
	for name, c := range map[string]struct {
		ledger   ledger.Ledger
		isHidden bool
		want     int64
	}{
		"an intact copy":                         {ledger: intact},
		"a truncated source":                     {ledger: truncated, want: 10},
		"a truncated source that is hidden":      {ledger: truncated, isHidden: true, want: 10},
		"outdated keys from before the cutover":  {ledger: intact.TableCompared(ledger.Table{Outdated: 2, First: 50}), want: 2},
		"outdated keys that the job copies anew": {ledger: intact.TableCompared(ledger.Table{Outdated: 2, First: cutover})},
	} {
		t.Run(name, func(t *testing.T) {
			topic := &service.Topic{Name: "orders", IsHidden: c.isHidden}
			if !c.isHidden {
				topic.SourceTopic.Name = "orders"
			}
			topic.Progress.Partitions = map[int32]statetopic.PartitionProgress{0: {Ledger: c.ledger}}
			topic.Start = map[int32]statetopic.Position{0: {Source: cutover}}
			account := Account{topics: map[string]*service.Topic{"orders": topic}, ends: func(*service.Topic, int32) (_, _ int64) { return -1, -1 }}
			n, isRepairable := account.MissingBefore(offsetmap.TopicPartition{Topic: "orders"}, cutover)
			if n != c.want || isRepairable != (c.want > 0 && !c.isHidden) {
				t.Errorf("got %d missing offsets (repairable: %t), want %d", n, isRepairable, c.want)
			}
		})
	}
}
