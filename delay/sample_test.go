package delay_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/delay"
	"github.com/flinkmm2/flinkmm2/flow"
)

func TestSampleCheck(t *testing.T) {
	t.Parallel()
	of := func(topic delay.Topic) delay.Sample {
		topic.Topic = "orders"
		return delay.Sample{Flows: []delay.FlowReport{{Delay: delay.Report{Topics: []delay.Topic{topic}}}}}
	}
	slow := of(delay.Topic{State: delay.Slow, Seconds: new(90.0), Backlog: 3, Partitions: []delay.Partition{{Backlog: 3}}})
	for _, c := range []struct {
		sample delay.Sample
		limit  time.Duration
		want   string
	}{
		{slow, -1, "<nil>"},
		{slow, time.Hour, "<nil>"},
		{slow, time.Minute, "the replication delay of orders is not within 1m0s"},
		{of(delay.Topic{State: delay.Stalled}), -1, "orders is stalled"},
		{of(delay.Topic{State: delay.Idle, Partitions: []delay.Partition{{Expired: 1}}}), -1, "orders may have lost records"},
		{delay.Sample{Unread: []flow.Unread{{Name: "east"}}}, -1, "east could not be read"},
	} {
		if got := fmt.Sprint(c.sample.Check(c.limit)); got != c.want {
			t.Errorf("limit %s: got %q, want %q", c.limit, got, c.want)
		}
	}
}
