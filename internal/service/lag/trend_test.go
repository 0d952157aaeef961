package lag

import (
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
)

var noon = time.Date(2025, 1, 1, 12, 0, 0, 0, time.UTC)

func TestTrendOf(t *testing.T) {
	type moved struct {
		read, written, target int64 // by how much each offset has grown
		shared                bool
	}
	for _, tt := range []struct {
		name   string
		waited time.Duration
		queues []moved
		want   Wait
	}{
		{"a short burst", 119 * time.Second, []moved{{read: 10, written: 50}}, Delayed},
		{"a lag of two minutes that grows", 2 * time.Minute, []moved{{read: 10, written: 50}}, Growing},
		{"a long lag that shrinks", time.Hour, []moved{{read: 50, written: 10}}, Shrinking},
		{"a long lag at equal rates", time.Hour, []moved{{read: 99, written: 100}}, 0},
		{"a pause between the batches of a throttled task", time.Minute, []moved{{written: 50}}, Delayed},
		{"a pause on an idle source", time.Minute, []moved{{}}, 0},
		{"no copy for 90 seconds", 90 * time.Second, []moved{{}}, Stuck},
		{"a task that drains another partition first", time.Hour, []moved{{written: 10}, {read: 50, written: 10}}, Shrinking},
		{"a task that copies records again", time.Hour, []moved{{written: 10, target: 50}}, Shrinking},
		{"only another producer's records", time.Hour, []moved{{written: 10, target: 50, shared: true}}, Stuck},
		{"a slow copy among another producer's records", time.Hour, []moved{{read: 5, written: 10, target: 50, shared: true}}, Growing},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var changes []change
			for _, m := range tt.queues {
				before := statetopic.Backlog{Next: 100, End: 1000, Target: 100}
				now := statetopic.Backlog{Next: before.Next + m.read, End: before.End + m.written, Target: before.Target + m.target}
				changes = append(changes, change{&Queue{shared: m.shared}, before, now, tt.waited})
			}
			if got := trendOf(changes); got != tt.want {
				t.Errorf("got the wait %d, want %d", got, tt.want)
			}
		})
	}
}

func TestHangs_OnlyByTheAgeOfTheTransaction(t *testing.T) {
	for _, tt := range []struct {
		name   string
		seen   statetopic.Hidden
		stable int64
		want   bool
	}{
		{"no comparison has seen it", statetopic.Hidden{}, 10, false},
		{"it is young", statetopic.Hidden{End: 15, Since: noon.Add(-LongestTransaction + time.Second)}, 10, false},
		{"it is five minutes old", statetopic.Hidden{End: 15, Since: noon.Add(-LongestTransaction)}, 10, true},
		{"the old one has ended, and another is open", statetopic.Hidden{End: 15, Since: noon.Add(-time.Hour)}, 16, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := &service.Snapshot{Connector: &service.Connector{Now: func() time.Time { return noon }}}
			q := &Queue{topic: &service.Topic{}, log: peek.Log{End: tt.stable, High: 20}}
			q.topic.SetPartition(0, statetopic.PartitionProgress{Hidden: tt.seen})
			if got := hangs(s, q); got != tt.want {
				t.Errorf("got %v, want %v", got, tt.want)
			}
		})
	}
}
