package proof

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"
)

// The new source is longer than the old one, and the copier continues at its old offset.
func TestARoundNoticesASourceThatWasRecreatedWithoutTopicIDs(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic = "orders"
	c.topic(topic, 1, nil)
	old, later := records(topic, 0, 0, 50), records(topic, 0, 1000, 100)
	c.source.write(t, old...)
	c.target.write(t, copyOf(old...)...)
	o := c.proof(c.from(topic, 0, 0, 50, 0))
	o.Source.Options = append(o.Source.Options, kgo.MaxVersions(kversion.V2_4_0()))
	o.Every, o.Partitions[0].NoTopicID = 200*time.Millisecond, true
	var saved Mark
	o.Marks = func(marks []PartitionMark) {
		for _, p := range marks {
			saved = p.Mark
		}
	}
	enough, recreated := errors.New("enough"), false
	o.Round = func(r Report) error {
		switch p := r.Partitions[0]; {
		case p.Outcome == PartitionProven && recreated:
			return errors.New("the new topic is proven")
		case p.Outcome == PartitionProven:
			recreated = true
			if _, err := c.source.admin.DeleteTopic(t.Context(), topic); err != nil {
				return err
			}
			c.source.create(t, topic, 1, nil)
			connect(t, c.source.seed).write(t, later...)
			c.target.write(t, copyOf(later[50:]...)...)
		case p.Outcome == PartitionUnread:
			return enough
		}
		return nil
	}
	r, err := Run(t.Context(), o)
	if err != nil && !errors.Is(err, enough) || r.Partitions[0].Outcome != PartitionUnread || saved.Source != 50 {
		t.Errorf("got %+v, the mark %+v and %v; want an unread partition whose mark stays at offset 50", r.Partitions, saved, err)
	}
}

func TestAMarkSaysThatTimestampsWereNotCompared(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic = "orders"
	c.topic(topic, 1, nil)
	rs := records(topic, 0, 0, 10)
	c.target.write(t, copyOf(rs...)...)
	rs[0].Timestamp = time.UnixMilli(-1)
	c.source.write(t, rs[0])
	c.source.write(t, rs[1:]...)
	o := c.proof(c.from(topic, 0, 0, 10, 0))
	o.StampsUntimed = true
	o.Partitions[0].From = marked(t, o, 10)
	c.source.deleteBefore(t, topic, 1)
	if outcome, p := onlyPartition(t, o); outcome != Proven || !p.Untimed {
		t.Errorf("got %+v, want a proof that has not compared timestamps", p)
	}
}
