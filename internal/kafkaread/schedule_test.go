package kafkaread_test

import (
	"context"
	"math"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
)

const roundTrip = 40 * time.Millisecond

// link makes a cluster distant, and counts the fetches. A connection carries one response in each
// round trip, as it does when the broker's send buffer is the limit.
type link struct {
	fetches, bytes atomic.Int64
	perByte        time.Duration
}

func (l *link) OnBrokerRead(_ kgo.BrokerMetadata, key int16, bytes int, _, _ time.Duration, _ error) {
	time.Sleep(roundTrip + time.Duration(bytes)*l.perByte)
	if key == int16(kmsg.Fetch) {
		l.fetches.Add(1)
		l.bytes.Add(int64(bytes))
	}
}

// bubble is a cluster in a test whose clock advances only while every goroutine waits, so times
// count round trips.
type bubble struct {
	*kfake.Cluster
	network kfake.VirtualNetwork
}

func inBubble(t *testing.T, test func(*testing.T, *bubble)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := new(bubble)
		var err error
		if b.Cluster, err = kfake.NewCluster(kfake.Ports(9092, 9093), kfake.ListenFn(b.network.Listen)); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			b.Close()
			time.Sleep(time.Hour) // the link may still hold a response
		})
		test(t, b)
	})
}

func (b *bubble) connect(t *testing.T, opts ...kgo.Opt) *kgo.Client {
	t.Helper()
	return connect(t, b.Cluster, append(opts, kgo.Dialer(b.network.DialContext), kgo.DisableClientMetrics())...)
}

// stream reads partitions of orders from offset 0 to their ends. The calls of take do not overlap.
func stream(t *testing.T, cl *kgo.Client, partitions int, room int64, take func(id int, c *kafkaread.Cursor, p *kafkaread.Piece)) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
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
		cursors[id].Start(0, -1)
	}
	if s.Run(ctx); left > 0 || s.Buffered() != 0 {
		t.Errorf("%d partitions were not read to their ends, and %d bytes are still counted", left, s.Buffered())
	}
}

// fill writes records of one size to each partition of orders, in batches of 64 KB.
func fill(t *testing.T, c *bubble, partitions, records, size int) {
	t.Helper()
	create(t, c.Cluster, "orders", int32(partitions))
	all, value := make([]*kgo.Record, partitions*records), make([]byte, size)
	for i := range all {
		all[i] = &kgo.Record{Topic: "orders", Partition: int32(i / records), Value: value}
	}
	cl := c.connect(t, kgo.ProducerBatchMaxBytes(64<<10), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MaxBufferedRecords(len(all)))
	if err := cl.ProduceSync(t.Context(), all...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

func TestFetchesAreSizedInBytesAndPausesWasteNone(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *bubble) {
		const records = 50_000
		fill(t, c, 1, records, 4)
		var l link
		var wg sync.WaitGroup
		n := 0
		stream(t, c.connect(t, kgo.WithHooks(&l)), 1, 0, func(_ int, c *kafkaread.Cursor, p *kafkaread.Piece) {
			n += len(p.Records)
			c.Pause()
			wg.Go(c.Resume)
		})
		if wg.Wait(); n != records || l.fetches.Load() != 1 {
			t.Errorf("%d records in %d requests, want %d in one", n, l.fetches.Load(), records)
		}
	})
}

// With one fetch in flight, the 48 MB would take 16 round trips after the 5 before the first fetch.
func TestSeveralRangesOfADistantPartitionAreFetchedAtOnce(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *bubble) {
		const records, size = 12_000, 4000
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
			next, began := int64(0), time.Now()
			read(c.connect(t, kgo.WithHooks(&l)), func(r *kafkaread.Record) bool {
				if r.Offset != next {
					t.Errorf("%s: offset %d, want %d", name, r.Offset, next)
				}
				next = r.Offset + 1
				return true
			})
			trips := int(time.Since(began) / roundTrip)
			if next != records || trips > 17 || l.fetches.Load() > 45 || l.bytes.Load() > records*size*9/8 {
				t.Errorf("%s: %d records in %d round trips, with %d requests and %d bytes", name, next, trips, l.fetches.Load(), l.bytes.Load())
			}
		}
	})
}

// anySize is between 100 bytes and 900 KB, and each order of magnitude is equally likely.
func anySize(random *rand.Rand) int { return int(100 * math.Pow(9000, random.Float64())) }

// A plain reader takes more than 60 round trips for one partition.
func TestADistantLogCostsLittleMoreThanAPlainReaderFetches(t *testing.T) { //nolint:tparallel // each case holds 60 MB
	t.Parallel()
	const logBytes = 60 << 20
	for name, c := range map[string]struct {
		partitions int32
		trips      int // at most
		add        func(*scriptedLog, *rand.Rand)
	}{
		"equal batches of 16 KB":               {1, 13, func(l *scriptedLog, _ *rand.Rand) { l.add(4, 4000) }},
		"equal batches of 900 KB":              {1, 10, func(l *scriptedLog, _ *rand.Rand) { l.add(100, 9000) }},
		"similar records":                      {1, 20, func(l *scriptedLog, r *rand.Rand) { l.add(4, 2000+r.IntN(4000)) }},
		"equal records in batches of any size": {1, 20, func(l *scriptedLog, r *rand.Rand) { l.add(1+anySize(r)/1000, 1000) }},
		"records of any size":                  {1, 20, func(l *scriptedLog, r *rand.Rand) { l.add(1, anySize(r)) }},
		"records of any size, 3 partitions":    {3, 20, func(l *scriptedLog, r *rand.Rand) { l.add(1, anySize(r)) }},
		"records of any size, 30 partitions":   {30, 20, func(l *scriptedLog, r *rand.Rand) { l.add(1, anySize(r)) }},
		"records that become small": {1, 20, func(l *scriptedLog, _ *rand.Rand) {
			if len(l.data) < 4<<20 {
				l.add(1, 100_000)
			} else {
				l.add(100, 100)
			}
		}},
		"records that become large": {1, 20, func(l *scriptedLog, _ *rand.Rand) {
			if len(l.data)%(30<<20) < 4<<20 {
				l.add(100, 100)
			} else {
				l.add(1, 100_000)
			}
		}},
		"a few huge records": {1, 20, func(l *scriptedLog, r *rand.Rand) {
			for range r.IntN(1000) {
				l.add(1, 100)
			}
			l.add(1, 900_000)
		}},
		"short runs of one size": {1, 20, func(l *scriptedLog, r *rand.Rand) {
			size := anySize(r)
			for range 1 + r.IntN(50) {
				l.add(1, size)
			}
		}},
		"long runs of one size": {1, 20, func(l *scriptedLog, r *rand.Rand) {
			size := anySize(r)
			for until := len(l.data) + 5<<20; len(l.data) < until; {
				l.add(1+10_000/size, size)
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, b *bubble) {
				log, random := newScriptedLog(), rand.New(rand.NewPCG(1, 0))
				log.data = make([]byte, 0, logBytes/c.partitions*9/8)
				for len(log.data) < logBytes/int(c.partitions) {
					c.add(log, random)
				}
				b.serve(t, c.partitions, func(req *kmsg.FetchRequest) *kmsg.FetchResponse {
					return respond(req, func(int32) *scriptedLog { return log })
				})
				var l link
				records, began := int64(0), time.Now()
				stream(t, b.connect(t, kgo.WithHooks(&l)), int(c.partitions), 0, func(_ int, _ *kafkaread.Cursor, p *kafkaread.Piece) {
					records += int64(len(p.Records))
				})
				trips := int(time.Since(began) / roundTrip)
				time.Sleep(time.Minute) // responses that are no longer needed count too
				ratio := float64(l.bytes.Load()) / float64(log.plainBytes()*int64(c.partitions))
				if records != log.end()*int64(c.partitions) || ratio > 1.2 || trips > c.trips {
					t.Errorf("%d records with %.2f times the bytes in %d round trips, want %d in each partition with at most 1.2 times in %d",
						records, ratio, trips, log.end(), c.trips)
				}
			})
		})
	}
}

// seedBreaker now and then closes the extra connections. Only those fetch from a seed broker.
type seedBreaker struct {
	mu     sync.Mutex
	conns  []net.Conn
	writes int
	broken atomic.Int64
}

func (b *seedBreaker) OnBrokerConnect(meta kgo.BrokerMetadata, _ time.Duration, conn net.Conn, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err == nil && meta.NodeID < 0 {
		b.conns = append(b.conns, conn)
	}
}

func (b *seedBreaker) OnBrokerWrite(meta kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if key != int16(kmsg.Fetch) || meta.NodeID >= 0 {
		return
	}
	if b.writes++; b.writes%12 == 0 {
		for _, conn := range b.conns {
			conn.Close()
		}
		b.broken.Add(1)
	}
}

func TestABrokenExtraConnectionEndsNoRead(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *bubble) {
		const records = 4000
		fill(t, c, 1, records, 4000)
		var breaker seedBreaker
		n := 0
		stream(t, c.connect(t, kgo.WithHooks(new(link), &breaker)), 1, 2<<20, func(_ int, _ *kafkaread.Cursor, p *kafkaread.Piece) { n += len(p.Records) })
		if n != records || breaker.broken.Load() == 0 {
			t.Errorf("%d records after %d failures, want %d after some", n, breaker.broken.Load(), records)
		}
	})
}

// A response that takes more than ten seconds would time out every time.
func TestASlowLinkGetsSmallerResponses(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T, c *bubble) {
		fill(t, c, 1, 2000, 4000)
		l := link{perByte: 20 * time.Microsecond}
		stream(t, c.connect(t, kgo.WithHooks(&l)), 1, 4<<20, func(int, *kafkaread.Cursor, *kafkaread.Piece) {})
		if mean := l.bytes.Load() / l.fetches.Load(); mean > 200<<10 {
			t.Errorf("the mean response has %d bytes, want far less than the first one's 512 KiB", mean)
		}
	})
}

// transactions writes interleaved transactions whose records change in size, so that estimates of
// offsets are wrong. It returns the offsets of the committed records.
func transactions(t *testing.T, c *bubble) (committed []int64) {
	t.Helper()
	create(t, c.Cluster, "orders", 1)
	random := rand.New(rand.NewPCG(1, 2))
	var producers [2]*kgo.Client
	var open [2][]*kgo.Record
	for i, id := range []string{"a", "b"} {
		producers[i] = c.connect(t, kgo.TransactionalID(id), kgo.TransactionTimeout(10*time.Minute), kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()))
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
	inBubble(t, func(t *testing.T, c *bubble) {
		want := transactions(t, c)
		for _, room := range []int64{16 << 10, 40 << 10} {
			var got []int64
			var wg sync.WaitGroup
			pieces := 0
			stream(t, c.connect(t, kgo.WithHooks(new(link))), 1, room, func(_ int, cursor *kafkaread.Cursor, p *kafkaread.Piece) {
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
	})
}

// Each partition pauses at its first record until all have had one, and they do not fit at once.
func TestPausedCursorsGiveWayToThoseThatWait(t *testing.T) {
	t.Parallel()
	const partitions, records = 8, 300
	inBubble(t, func(t *testing.T, c *bubble) {
		fill(t, c, partitions, records, 1000)
		var paused []*kafkaread.Cursor
		var next [partitions]int64
		stream(t, c.connect(t), partitions, 200<<10, func(id int, c *kafkaread.Cursor, p *kafkaread.Piece) {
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
	})
}
