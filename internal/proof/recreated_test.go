package proof

import (
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
)

// The new source is longer than the old one, and the copier continues at its old offset.
func TestAResumedRunNoticesASourceThatWasRecreatedWithoutTopicIDs(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic = "orders"
	c.topic(topic, 1, nil)
	old, later := records(topic, 0, 0, 50), records(topic, 0, 1000, 100)
	c.source.write(t, old...)
	c.target.write(t, copyOf(old...)...)
	o := c.proof(c.from(topic, 0, 0, 50, 0))
	o.Source.Options = append(o.Source.Options, kgo.MaxVersions(kversion.V2_4_0()))
	o.Partitions[0].NoTopicID = true
	o.Partitions[0].From = marked(t, o, 50)
	if _, err := c.source.admin.DeleteTopic(t.Context(), topic); err != nil {
		t.Fatal(err)
	}
	c.source.create(t, topic, 1, nil)
	connect(t, c.source.seed).write(t, later...)
	c.target.write(t, copyOf(later[50:]...)...)
	if _, p := onlyPartition(t, o); p.Outcome != PartitionUnread || !p.Recreated {
		t.Errorf("got %+v, want an unread partition that was recreated", p)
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

func TestACompactedPartitionGetsNoMarkAcrossAnElection(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic = "orders"
	c.topic(topic, 1, map[string]string{"cleanup.policy": "compact"})
	rs := records(topic, 0, 0, 20)
	c.source.write(t, rs...)
	c.target.write(t, copyOf(rs[:10]...)...)
	o := c.proof(c.from(topic, 0, 0, 20, 0))
	o.Partitions[0].ChecksMark = true
	o.MarkInterval = time.Millisecond
	elect := sync.OnceFunc(func() {
		c.target.ShufflePartitionLeaders()
		c.target.write(t, copyOf(rs[10:]...)...)
	})
	var last Mark
	o.Marks = func(marks []PartitionMark) {
		for _, m := range marks {
			if last = m.Mark; last.Source == 10 {
				elect()
			}
		}
	}
	if outcome, _ := onlyPartition(t, o); outcome != Proven || last.Source != 10 || last.Epochs.Target == nil {
		t.Errorf("got %s with the mark %+v, want a proof with the mark from before the election", outcome, last)
	}
}

func TestARunNoticesATruncationBelowItsStart(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic = "orders"
	c.topic(topic, 1, nil)
	rs := records(topic, 0, 0, 20)
	c.source.write(t, rs[:5]...)
	c.source.write(t, rs[5:10]...)
	o := c.proof(c.from(topic, 0, 10, 15, 0))
	o.Partitions[0].ChecksMark = true
	o.Partitions[0].StartEpochs.Source = new(c.source.PartitionInfo(topic, 0).Epoch)
	if _, err := fakekafka.ElectUncleanly(t.Context(), c.source.Cluster, c.source.client, topic, 0, 5); err != nil {
		t.Fatal(err)
	}
	c.source.write(t, rs[10:]...)
	c.target.write(t, copyOf(rs[15:]...)...)
	if _, p := onlyPartition(t, o); !p.Recreated || p.Divergence.Source != 5 {
		t.Errorf("got %+v, want a source that was truncated at offset 5", p)
	}
}

func TestAMarkWithTheOverflowedTimestampOfAnEarlierReleaseStaysValid(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic = "orders"
	const microseconds, overflowed = 1_800_000_000_000_000, -7_780_919_223_537 // given as milliseconds, and as 6185811e saved that
	c.topic(topic, 1, nil)
	rs := records(topic, 0, 0, 10)
	for _, r := range rs {
		r.Timestamp = time.UnixMilli(microseconds)
	}
	c.source.write(t, rs...)
	c.target.write(t, copyOf(rs...)...)
	o := c.proof(c.from(topic, 0, 0, 10, 0))
	o.Partitions[0].NoTopicID = true
	mark := marked(t, o, 10)
	if mark.Timestamp != microseconds {
		t.Fatalf("the mark has the timestamp %d", mark.Timestamp)
	}
	o.Partitions[0].From = mark
	for saved, wantStale := range map[int64]bool{microseconds: false, overflowed: false, overflowed + 1: true} {
		mark.Timestamp = saved
		if found, _, err := CheckMarks(t.Context(), o); err != nil || len(found) > 0 != wantStale {
			t.Errorf("timestamp %d: got %+v and the error %v, want a stale mark: %t", saved, found, err, wantStale)
		}
	}
}
