package kafkaread_test

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
)

// link delays each fetch response, as a distant cluster does, and counts the fetches.
type link struct {
	sent, answered, bytes atomic.Int64
	// hold, if set, is called with the number of each response before it arrives.
	hold func(n int64)
}

func (l *link) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == int16(kmsg.Fetch) {
		l.sent.Add(1)
	}
}

func (l *link) OnBrokerRead(_ kgo.BrokerMetadata, key int16, bytes int, _, _ time.Duration, _ error) {
	if key != int16(kmsg.Fetch) {
		return
	}
	time.Sleep(kafkaread.DistantLatency)
	l.bytes.Add(int64(bytes))
	if n := l.answered.Add(1); l.hold != nil {
		l.hold(n)
	}
}

// stream reads partitions of orders from offset 0 to their ends. The calls of take do not overlap.
func stream(t *testing.T, cl *kgo.Client, partitions int, room int64, take func(id int, c *kafkaread.Cursor, p *kafkaread.Piece)) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var mu sync.Mutex
	cursors, left := make([]*kafkaread.Cursor, partitions), partitions
	s := kafkaread.NewFetcher(cl).Stream(kafkaread.Streaming{
		Isolation: kgo.ReadCommitted(),
		Failed: func(id int, err error, stopped bool) {
			if stopped {
				t.Errorf("partition %d: %v", id, err)
				cancel()
			}
		},
		Taker: func() func(int, *kafkaread.Piece) {
			return func(id int, p *kafkaread.Piece) {
				mu.Lock()
				defer mu.Unlock()
				if take(id, cursors[id], p); p.Last {
					cursors[id].Close()
					if left--; left == 0 {
						cancel()
					}
				}
			}
		},
	})
	if room > 0 {
		s.SetRoom(room)
	}
	for id := range cursors {
		cursors[id] = s.Add(id, tp("orders", int32(id)))
		cursors[id].Start(0)
	}
	if s.Run(ctx); left > 0 || s.Buffered() != 0 {
		t.Errorf("%d partitions were not read to their ends, and %d bytes are still counted", left, s.Buffered())
	}
}

// fill writes records of one size to each partition of orders, in batches of 64 KB.
func fill(t *testing.T, c *kfake.Cluster, partitions, records, size int) {
	t.Helper()
	create(t, c, "orders", int32(partitions))
	all, value := make([]*kgo.Record, partitions*records), make([]byte, size)
	for i := range all {
		all[i] = &kgo.Record{Topic: "orders", Partition: int32(i / records), Value: value}
	}
	cl := connect(t, c, kgo.ProducerBatchMaxBytes(64<<10), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MaxBufferedRecords(len(all)))
	if err := cl.ProduceSync(t.Context(), all...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

func TestFetchesAreSizedInBytesAndPausesWasteNone(t *testing.T) {
	t.Parallel()
	const records = 100_000
	c, _, _ := cluster(t)
	fill(t, c, 1, records, 4)
	var l link
	var wg sync.WaitGroup
	n := 0
	stream(t, connect(t, c, kgo.WithHooks(&l)), 1, 0, func(_ int, c *kafkaread.Cursor, p *kafkaread.Piece) {
		n += len(p.Records)
		c.Pause()
		wg.Go(c.Resume)
	})
	if wg.Wait(); n != records || l.sent.Load() != 1 {
		t.Errorf("%d records in %d requests, want %d in one", n, l.sent.Load(), records)
	}
}

func TestSeveralRangesOfADistantPartitionAreFetchedAtOnce(t *testing.T) {
	t.Parallel()
	const records, size = 20_000, 1000
	c, _, _ := cluster(t)
	fill(t, c, 1, records, size)
	for name, read := range map[string]func(*kgo.Client, func(*kafkaread.Record) bool){
		"Stream": func(cl *kgo.Client, each func(*kafkaread.Record) bool) {
			stream(t, cl, 1, 0, func(_ int, _ *kafkaread.Cursor, p *kafkaread.Piece) {
				for i := range p.Records {
					each(&p.Records[i])
				}
			})
		},
		"Scan": func(cl *kgo.Client, each func(*kafkaread.Record) bool) {
			if _, err := kafkaread.NewFetcher(cl).Scan(t.Context(), tp("orders", 0), 0, records, kafkaread.Reading{Bytes: 1 << 20}, each); err != nil {
				t.Error(err)
			}
		},
	} {
		var l link
		var most atomic.Int64 // requests in flight
		l.hold = func(n int64) {
			// The client may be slow to write the requests that it has begun.
			for began := time.Now(); n > 1 && l.sent.Load() <= n && most.Load() < 2 && time.Since(began) < 100*time.Millisecond; {
				time.Sleep(time.Millisecond)
			}
			if flying := l.sent.Load() - n + 1; flying > most.Load() {
				most.Store(flying)
			}
		}
		next := int64(0)
		read(connect(t, c, kgo.WithHooks(&l)), func(r *kafkaread.Record) bool {
			if r.Offset == next {
				next++
			} else {
				next = -1
			}
			return true
		})
		if next != records || most.Load() < 2 || l.sent.Load() > 60 || l.bytes.Load() > records*size*5/4 {
			t.Errorf("%s: %d records in order, with %d requests, %d at once, and %d bytes", name, next, l.sent.Load(), most.Load(), l.bytes.Load())
		}
	}
}

// transactions writes interleaved transactions whose records change in size, so that estimates of
// offsets are wrong. It returns the offsets of the committed records.
func transactions(t *testing.T, c *kfake.Cluster) (committed []int64) {
	t.Helper()
	create(t, c, "orders", 1)
	random := rand.New(rand.NewPCG(1, 2))
	var producers [2]*kgo.Client
	var open [2][]*kgo.Record
	for i, id := range []string{"a", "b"} {
		producers[i] = connect(t, c, kgo.TransactionalID(id), kgo.TransactionTimeout(10*time.Minute), kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()))
	}
	end := func(i int) {
		commit := random.IntN(2) == 0
		if err := producers[i].EndTransaction(t.Context(), kgo.TransactionEndTry(commit)); err != nil {
			t.Fatal(err)
		}
		for _, r := range open[i] {
			if commit {
				committed = append(committed, r.Offset)
			}
		}
		open[i] = nil
	}
	for n := range 600 {
		i := random.IntN(2)
		if open[i] == nil {
			if err := producers[i].BeginTransaction(); err != nil {
				t.Fatal(err)
			}
		}
		r := &kgo.Record{Topic: "orders", Value: make([]byte, random.IntN([]int{10, 600, 100}[n/50%3]))}
		if err := producers[i].ProduceSync(t.Context(), r).FirstErr(); err != nil {
			t.Fatal(err)
		}
		if open[i] = append(open[i], r); random.IntN(3) == 0 {
			end(i)
		}
	}
	end(0)
	end(1)
	slices.Sort(committed)
	return committed
}

func TestRangesThatOverlapOrLeaveGapsGiveEachCommittedRecordOnce(t *testing.T) {
	t.Parallel()
	c, _, _ := cluster(t)
	want := transactions(t, c)
	for _, room := range []int64{16 << 10, 40 << 10} {
		var got []int64
		var wg sync.WaitGroup
		pieces := 0
		stream(t, connect(t, c, kgo.WithHooks(new(link))), 1, room, func(_ int, cursor *kafkaread.Cursor, p *kafkaread.Piece) {
			for _, r := range p.Records {
				got = append(got, r.Offset)
			}
			if pieces++; pieces%3 == 0 {
				cursor.Pause()
				wg.Go(cursor.Resume)
			}
			if pieces%11 == 0 {
				c.ShufflePartitionLeaders()
			}
		})
		if wg.Wait(); !slices.Equal(got, want) {
			t.Errorf("room %d: got the offsets %v, want %v", room, got, want)
		}
	}
}

// Each partition pauses at its first record until all have had one, and they do not fit at once.
func TestPausedCursorsGiveWayToThoseThatWait(t *testing.T) {
	t.Parallel()
	const partitions, records = 8, 300
	c, cl, _ := cluster(t)
	fill(t, c, partitions, records, 1000)
	var paused []*kafkaread.Cursor
	var next [partitions]int64
	stream(t, cl, partitions, 200<<10, func(id int, c *kafkaread.Cursor, p *kafkaread.Piece) {
		if next[id] == 0 && len(p.Records) > 0 {
			c.Pause()
			if paused = append(paused, c); len(paused) == partitions {
				for _, c := range paused {
					c.Resume()
				}
			}
		}
		for _, r := range p.Records {
			if r.Offset != next[id] {
				t.Errorf("partition %d: offset %d, want %d", id, r.Offset, next[id])
			}
			next[id] = r.Offset + 1
		}
	})
}
