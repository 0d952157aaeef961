package proof

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// onFetch calls note with each Fetch request. A response that note returns replaces the broker's.
func (b *brokers) onFetch(note func(*kmsg.FetchRequest) kmsg.Response) {
	b.ControlKey(kmsg.Fetch.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		b.KeepControl()
		resp := note(req.(*kmsg.FetchRequest))
		return resp, nil, resp != nil
	})
}

// copied writes n records to each partition of a new topic on both clusters.
func (c *clusters) copied(topic string, partitions int32, n int) (parts []Partition) {
	c.topic(topic, partitions, nil)
	var rs []*kgo.Record
	for p := range partitions {
		rs = append(rs, records(topic, p, 0, n)...)
		parts = append(parts, c.from(topic, p, 0, int64(n), 0))
	}
	c.source.write(c.t, rs...)
	c.target.write(c.t, copyOf(rs...)...)
	return parts
}

func TestAFaithfulCopyIsProvenByFewRequestsWithoutWaitingForAMeasurement(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topics, each, n = 4, 50, 30
	var parts []Partition
	for i := range topics {
		parts = append(parts, c.copied(fmt.Sprintf("orders-%d", i), each, n)...)
	}
	var requests atomic.Int32
	for _, b := range []*brokers{c.source, c.target} {
		b.onFetch(func(*kmsg.FetchRequest) kmsg.Response { requests.Add(1); return nil })
	}
	o := c.proof(parts...)
	o.Interval = time.Hour
	var last Progress
	o.Progress = func(p Progress) { last = p }
	began := time.Now()
	if r := mustRun(t, o); r.Outcome != Proven || r.Total.Copied != topics*each*n || time.Since(began) >= o.Bound {
		t.Fatalf("%s after %s, %+v", r.Outcome, time.Since(began), r.Total)
	}
	if requests.Load() > each {
		t.Errorf("%d requests for %d partitions", requests.Load(), len(parts))
	}
	if last.Decided != len(parts) || last.Counts.Copied != topics*each*n {
		t.Errorf("the last progress: %+v", last)
	}
}

func TestOnlyAFetchThatLeavesNothingOpenDecidesAPartition(t *testing.T) {
	for _, tt := range []struct {
		name, source, target string
		last                 bool
		measured             int64
		want                 bool
	}{
		{"a faithful copy", "AB", "AB", true, 2, true},
		{"the target has more", "AB", "AB", false, 2, false},
		{"the target had more when it was measured", "AB", "AB", true, 3, false},
		{"a record is pending", "AB", "A", true, 1, false},
		{"the source is not read", "A", "A", true, 1, false},
		{"a record is not classified", "AB", "AB0", true, 3, false},
	} {
		p := partitionWithoutReaders(t, sourceFrom, sourceFrom+2)
		p.evaluate(logRange(0, targetFrom+tt.measured), logRange(0, sourceFrom+2))
		p.take(sourceSide, fetch(tt.source, sourceFrom, 0))
		f := fetch(tt.target, targetFrom, 0)
		f.last = tt.last
		if p.take(targetSide, f); p.isFinished() != tt.want {
			t.Errorf("%s: finished is not %t", tt.name, tt.want)
		}
	}
}

// Each partition claims an end offset that makes it take the most room, so few fit at a time.
func TestPartitionsThatWaitLeaveTheirRoomToOthers(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const fit, topic = admittedRecords / maxWeight, "z"
	c.topic("lags", fit+1, nil)
	c.topic("ill", fit+1, nil)
	var parts []Partition
	for p := range int32(fit + 1) {
		parts = append(parts, c.from("lags", p, 0, maxWeight, 0), c.from("ill", p, 0, maxWeight, 0))
	}
	c.source.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch}, Topic: "ill", Err: kerr.KafkaStorageError, Count: -1})
	o := c.proof(append(parts, c.copied(topic, 1, 10)...)...)
	o.Source.Admin, o.Quiet = sameEndAdmin{o.Source.Admin, maxWeight}, 300*time.Millisecond
	var first atomic.Int32
	c.source.onFetch(func(req *kmsg.FetchRequest) kmsg.Response {
		first.CompareAndSwap(0, int32(len(req.Topics[0].Partitions)))
		return nil
	})
	r := mustRun(t, o)
	if p := r.Partitions[len(parts)]; p.Outcome != PartitionProven || r.Count(PartitionPending) != len(parts) {
		t.Errorf("%d pending; the last partition is %s (%s)", r.Count(PartitionPending), p.Outcome, p.Reason)
	}
	if first.Load() > fit {
		t.Errorf("%d partitions were read at once, want at most %d", first.Load(), fit)
	}
}

// sameEndAdmin is an admin client that reports the same end offset for every partition.
type sameEndAdmin struct {
	Admin
	end int64
}

func (c sameEndAdmin) ListEndOffsets(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
	listed, err := c.Admin.ListEndOffsets(ctx, topics...)
	listed.Each(func(o kadm.ListedOffset) {
		o.Offset = c.end
		listed[o.Topic][o.Partition] = o
	})
	return listed, err
}

func TestARunIsNotQuietWhileItIsThrottled(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	o := c.proof(c.copied("orders", 1, 10)...)
	o.Quiet = 100 * time.Millisecond
	throttled := 0
	c.target.onFetch(func(req *kmsg.FetchRequest) kmsg.Response {
		if throttled++; throttled > 2 {
			return nil
		}
		resp := req.ResponseKind().(*kmsg.FetchResponse)
		resp.ThrottleMillis = 250
		return resp
	})
	if outcome, p := onlyPartition(t, o); outcome != Proven {
		t.Errorf("%s (%s)", outcome, p.Reason)
	}
}

func TestAnotherWriterDoesNotKeepARunAlive(t *testing.T) {
	t.Parallel()
	c := startClusters(t)
	const topic = "orders"
	c.topic(topic, 1, nil)
	rs := records(topic, 0, 0, 10)
	c.source.write(t, rs...)
	c.target.write(t, slices.Concat(records(topic, 0, 100, 50), copyOf(rs[:5]...))...)
	o := c.proof(c.from(topic, 0, 0, 10, 0))
	o.Quiet = 300 * time.Millisecond
	n := 1000
	o.Progress = func(Progress) {
		n++
		c.target.write(t, records(topic, 0, n, 1)...)
	}
	began := time.Now()
	if _, p := onlyPartition(t, o); p.Counts.Copied != 5 || time.Since(began) >= o.Bound {
		t.Errorf("after %s: %+v", time.Since(began), p.Counts)
	}
}

// Its read positions no longer advance, so they say nothing about a backlog.
func TestAPartitionThatHasAllItsRecordsDoesNotKeepARunAlive(t *testing.T) {
	p := partitionWithoutReaders(t, sourceFrom, sourceFrom+3)
	p.limitTo(1)
	p.evaluate(logRange(0, targetFrom+3), logRange(0, sourceFrom+3))
	p.take(sourceSide, fetch("ABC", sourceFrom, 0))
	p.take(targetSide, fetch("ABC", targetFrom, 0))
	if p.hasBacklog(true); !p.limitReached() || p.hasBacklog(false) {
		t.Errorf("over: %t; target: %+v", p.limitReached(), p.target)
	}
}

func TestAPassingErrorIsForgottenByTheNextFetch(t *testing.T) {
	p := partitionWithoutReaders(t, sourceFrom, sourceFrom+1)
	p.failedToRead(targetSide, errors.New("the token endpoint is down"), false)
	if p.target.fatal != nil || p.target.err == nil || p.target.expectsRecords() {
		t.Errorf("%+v", p.target)
	}
	if p.take(targetSide, fetched{next: targetFrom}); p.target.err != nil || !p.target.expectsRecords() {
		t.Errorf("%+v", p.target)
	}
}
