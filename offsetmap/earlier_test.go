package offsetmap_test

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestOffsetsOfTwoLogsAreNotCompared(t *testing.T) {
	at := offsetmap.TopicPartition{Topic: "orders"}
	for name, c := range map[string]struct {
		was, is offsetmap.TopicID
		want    offsetmap.SourceOffset
	}{
		"the same log":      {offsetmap.TopicID{1}, offsetmap.TopicID{1}, source(399)},
		"created again":     {offsetmap.TopicID{1}, offsetmap.TopicID{2}, source(7)},
		"no id is measured": {offsetmap.TopicID{1}, offsetmap.TopicID{}, source(399)},
		"no id was kept":    {offsetmap.TopicID{}, offsetmap.TopicID{2}, source(399)},
	} {
		before := offsetmap.EarlierPlan{Partitions: []offsetmap.EarlierPartition{{TopicPartition: at, Offset: source(399), TopicID: c.was}}}
		got := before.InLogs(
			map[offsetmap.TopicPartition]offsetmap.SourceOffset{at: source(7)},
			map[offsetmap.TopicPartition]offsetmap.Measured{at: {TopicID: c.is}},
		).Partitions[0]
		if got.Offset != c.want || got.TopicID != c.was || before.Partitions[0].Offset != source(399) {
			t.Errorf("%s: %+v, of %+v", name, got, before)
		}
	}
}
