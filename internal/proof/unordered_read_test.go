package proof

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The leader drops every fetch until the comparison has reported progress several times, which
// it does between rounds too. Another broker then takes over.
func TestUnorderedSurvivesALostLeader(t *testing.T) {
	t.Parallel()
	for _, w := range []sideID{sourceSide, targetSide} {
		cluster, err := fakekafka.NewCluster(kfake.NumBrokers(2))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(cluster.Close)
		failing := connect(t, cluster.ListenAddrs()[0])
		failing.Cluster = cluster
		c := &clusters{t: t, source: failing, target: startBrokers(t)}
		if w == targetSide {
			c.source, c.target = c.target, c.source
		}
		groups := []Group{c.wholeTopic("moved", "a=1 b=1", "b=1 a=1@1", false), c.wholeTopic("keyed", "a=1 a=2", "a=2", true)}
		var dropped atomic.Int64
		var recovered atomic.Bool
		cluster.ControlKey(int16(kmsg.Fetch), func(kmsg.Request) (kmsg.Response, error, bool) {
			if cluster.KeepControl(); recovered.Load() {
				return nil, nil, false
			}
			dropped.Add(1)
			return nil, errNoPartition, true // any error closes the connection
		})
		o, reports := c.proof(), 0
		o.Quiet = time.Minute
		o.Progress = func(p Progress) {
			if dropped.Load() == 0 || recovered.Load() {
				return
			}
			if reports++; p.Decided > 0 {
				t.Errorf("%s: %d partitions were decided without a leader", w, p.Decided)
			}
			if reports == 6 {
				cluster.ShufflePartitionLeaders()
				recovered.Store(true)
			}
		}
		if r, err := RunUnordered(t.Context(), o, groups); err != nil || r.Outcome != Proven || !recovered.Load() {
			t.Errorf("%s: error %v, want proven after the election: %+v", w, err, r)
		}
	}
}

// Aborted records leave gaps in the offsets, as compaction does, but excuse nothing.
func TestUnorderedTellsAbortedRecordsFromCompactedOnes(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic = "prices"
	for b, text := range map[*brokers]string{c.source: "a=1 b=1 c=1", c.target: "a=1 c=1"} {
		b.create(t, topic, 1, compactedTopic)
		aborted, _ := keyValues(topic, "x=1 y=1")
		b.transact(t, kgo.TryAbort, aborted...)
		committed, _ := keyValues(topic, text)
		b.write(t, committed...)
	}
	o := c.proof()
	o.Quiet, o.Source.Isolation, o.Target.Isolation = time.Second, offsetmap.ReadCommitted, offsetmap.ReadCommitted
	r, err := RunUnordered(t.Context(), o, []Group{{spansOf(topic, 6), spansOf(topic, 0), true}})
	if err != nil || r.Total.Missing != 1 || r.Partitions[0].Compacted {
		t.Errorf("error %v, want one missing key, and no compaction: %+v", err, r)
	}
}

func TestUnorderedDoesNotWaitForWhatIsDecided(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	lost := c.wholeTopic("lost", "a=1 b=1 c=1", "a=1 c=1", true)
	lost.Source, lost.Target = lost.Source[:1], lost.Target[:1]
	o := c.proof()
	o.Interval, o.Quiet = time.Hour, time.Hour
	r, err := RunUnordered(t.Context(), o, []Group{c.wholeTopic("complete", "a=1 b=1", "b=1 a=1@1", false), lost})
	if err != nil || r.Count(PartitionProven) != 1 || r.Count(PartitionFailed) != 1 || r.Total.Missing != 1 {
		t.Errorf("error %v, want one proven partition and one with a missing key: %+v", err, r)
	}
}

func TestUnorderedFindsALostTombstoneAfterAFailedMeasurement(t *testing.T) {
	t.Parallel()
	u := newUnordered(Options{})
	u.addGroup(Group{spansOf("t", 1, 0), spansOf("t", 0), true})
	defer u.entries.close()
	keyed := func(offset int64, key string) Print {
		return u.digester.Print(&kgo.Record{Offset: offset, Key: []byte(key), Value: []byte("1"), Timestamp: written}, Kept)
	}
	source, target := u.groups[0].source, u.groups[0].target
	feedLog(u, source[0], logRange(0, 1), []Print{keyed(0, "kept")})
	feedLog(u, target[0], logRange(0, 2), []Print{keyed(0, "deleted"), keyed(1, "kept")})
	source[1].unmeasured = errNoPartition
	if err := u.judge(t.Context()); err != nil {
		t.Fatal(err)
	}
	feedLog(u, source[1], logRange(0, 0), nil)
	judgeUntilQuiet(t, u)
	if p := u.report().Partitions[0]; p.Outcome != PartitionUnprovable {
		t.Errorf("want it unprovable, because only the target has a key: %+v", p)
	}
}
