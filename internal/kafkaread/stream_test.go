package kafkaread_test

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// streamed is what a Stream passed on for orders-0.
type streamed struct {
	offsets              []int64
	next                 int64
	passing, isPermanent error
}

// streamOrders reads orders-0, one batch for each fetch, until offset 10 or an error that done
// accepts. It calls halfway after the fifth record.
func streamOrders(t *testing.T, c *kfake.Cluster, halfway func(), done func(error) bool, opts ...kgo.Opt) (got streamed) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	s := kafkaread.NewFetcher(connect(t, c, append(opts, kgo.FetchMaxBytes(1))...)).Stream(kafkaread.Streaming{
		Poll: time.Millisecond,
		Taker: func() func(int, *kafkaread.Piece) {
			return func(_ int, p *kafkaread.Piece) {
				for _, r := range p.Records {
					if got.offsets = append(got.offsets, r.Offset); len(got.offsets) == 5 {
						halfway()
					}
				}
				if got.next = p.Next; p.Next == 10 && p.Last {
					cancel()
				}
			}
		},
		Failed: func(_ int, err error, stopped bool) {
			if stopped {
				got.isPermanent = err
			} else {
				got.passing = err
			}
			if stopped || done != nil && done(err) {
				cancel()
			}
		},
	})
	s.Add(0, tp("orders", 0)).Start(0, -1)
	s.Run(ctx)
	return got
}

func (s streamed) expectAll(t *testing.T) {
	t.Helper()
	if s.isPermanent != nil || !slices.Equal(s.offsets, []int64{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}) {
		t.Errorf("%+v", s)
	}
}

// orders starts a cluster whose broker 1 has ten batches in orders-0.
func orders(t *testing.T, opts ...kfake.Opt) *kfake.Cluster {
	t.Helper()
	c, cl, _ := cluster(t, opts...)
	create(t, c, "orders", 1)
	if err := c.MoveTopicPartition("orders", 0, 1); err != nil {
		t.Fatal(err)
	}
	produce(t, cl, "orders", 0, 10)
	return c
}

func TestAStreamSurvivesTheSameFailuresAsAConsumer(t *testing.T) {
	t.Parallel()
	for name, disturb := range disturbances() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := orders(t)
			streamOrders(t, c, func() {
				if err := disturb(t, c); err != nil {
					t.Error(err)
				}
			}, nil).expectAll(t)
		})
	}
	t.Run("brokers without topic ids", func(t *testing.T) {
		t.Parallel()
		c := orders(t, kfake.MaxVersions(kversion.V2_4_0()))
		streamOrders(t, c, c.ShufflePartitionLeaders, nil).expectAll(t)
	})
	t.Run("a failed login", func(t *testing.T) {
		t.Parallel()
		c, _, _ := cluster(t, kfake.EnableSASL(), kfake.Superuser("PLAIN", "reader", "right"))
		create(t, c, "orders", 1)
		login := kgo.SASL(plain.Auth{User: "reader", Pass: "right"}.AsMechanism())
		produce(t, connect(t, c, login), "orders", 0, 10)
		var logins atomic.Int32
		c.ControlKey(int16(kmsg.SASLAuthenticate), func(r kmsg.Request) (kmsg.Response, error, bool) {
			c.KeepControl()
			resp := r.ResponseKind().(*kmsg.SASLAuthenticateResponse)
			resp.ErrorCode = kerr.SaslAuthenticationFailed.Code
			n := logins.Add(1)
			return resp, nil, n == 1 || n == 3 // for metadata, and for the first fetch
		})
		got := streamOrders(t, c, func() {}, nil, login)
		if got.expectAll(t); !errors.Is(got.passing, kerr.SaslAuthenticationFailed) {
			t.Errorf("the failure was not reported: %v", got.passing)
		}
	})
}

func TestAStreamStopsAtWhatWillNotClear(t *testing.T) {
	t.Parallel()
	for say, disturb := range map[string]func(*testing.T, *kfake.Cluster) error{
		"recreated": func(t *testing.T, c *kfake.Cluster) error {
			err := errors.Join(c.DeleteTopic("orders"), c.CreateTopic("orders", 1, nil))
			produce(t, connect(t, c), "orders", 0, 10)
			return err
		},
		"truncated from 5 to 3": func(_ *testing.T, c *kfake.Cluster) error {
			c.ControlKey(int16(kmsg.OffsetForLeaderEpoch), func(r kmsg.Request) (kmsg.Response, error, bool) {
				resp := r.ResponseKind().(*kmsg.OffsetForLeaderEpochResponse)
				resp.Topics = []kmsg.OffsetForLeaderEpochResponseTopic{{Topic: "orders", Partitions: []kmsg.OffsetForLeaderEpochResponseTopicPartition{{EndOffset: 3}}}}
				return resp, nil, true
			})
			return c.MoveTopicPartition("orders", 0, 0)
		},
		"OFFSET_OUT_OF_RANGE": func(_ *testing.T, c *kfake.Cluster) error { return c.DeleteRecords("orders", 0, 7) },
		"TOPIC_AUTHORIZATION_FAILED": func(_ *testing.T, c *kfake.Cluster) error {
			c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch}, Topic: "orders", Err: kerr.TopicAuthorizationFailed})
			return nil
		},
		"decode the batch": func(_ *testing.T, c *kfake.Cluster) error {
			answerEmpty(c, 1, func(r *kmsg.FetchResponse) {
				r.Topics[0].Partitions[0].RecordBatches = (&kmsg.RecordBatch{Length: 49, Magic: 9}).AppendTo(nil)
			})
			return nil
		},
	} {
		t.Run(say, func(t *testing.T) {
			t.Parallel()
			c := orders(t)
			got := streamOrders(t, c, func() {
				if err := disturb(t, c); err != nil {
					t.Error(err)
				}
			}, nil)
			if got.next != 5 || got.isPermanent == nil || !strings.Contains(got.isPermanent.Error(), say) {
				t.Errorf("%+v", got)
			}
		})
	}
}

func TestAnEmptyAnswerNeverAdvancesAStream(t *testing.T) {
	t.Parallel()
	c, failures := orders(t), 0
	got := streamOrders(t, c, func() { answerEmpty(c, 100, func(*kmsg.FetchResponse) {}) }, func(error) bool {
		failures++
		return failures == 4
	})
	if got.next != 5 || len(got.offsets) != 5 || !errors.Is(got.passing, kafkaread.ErrNoBatch) || got.isPermanent != nil {
		t.Errorf("%+v, want offset 5 and a failure that is retried", got)
	}
}

// A response has room for one batch, so the answers for all other partitions are empty.
func TestAFullResponseEndsNoLog(t *testing.T) {
	t.Parallel()
	const partitions, each = 6, 4
	c, cl, _ := cluster(t)
	create(t, c, "orders", partitions)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	var mu sync.Mutex
	var records, ended int
	var cursors []*kafkaread.Cursor
	s := kafkaread.NewFetcher(connect(t, c, kgo.FetchMaxBytes(1), kgo.FetchMaxPartitionBytes(1))).Stream(kafkaread.Streaming{
		Failed: func(_ int, err error, _ bool) { t.Error(err) },
		Taker: func() func(int, *kafkaread.Piece) {
			return func(id int, p *kafkaread.Piece) {
				mu.Lock()
				defer mu.Unlock()
				if records += len(p.Records); p.Last {
					cursors[id].Close()
					if ended++; ended == partitions {
						cancel()
					}
				}
			}
		},
	})
	for p := range int32(partitions) {
		produce(t, cl, "orders", p, each)
		cursors = append(cursors, s.Add(int(p), tp("orders", p)))
		cursors[p].Start(0, -1)
	}
	if s.Run(ctx); records != partitions*each || ended != partitions {
		t.Errorf("%d records in %d partitions", records, ended)
	}
}

// A request groups its partitions by topic, so an idle partition takes its busy sibling to the
// front. With one processor, the second worker never fetches in between.
func TestABusyTopicDoesNotStarveAnother(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const backlog = 30
	c, cl, _ := cluster(t)
	create(t, c, "busy", 2)
	create(t, c, "other", 1)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	var busy, before atomic.Int64
	before.Store(backlog)
	f := kafkaread.NewFetcher(connect(t, c, kgo.FetchMaxBytes(1), kgo.FetchMaxPartitionBytes(1)))
	s := f.Stream(kafkaread.Streaming{
		Wait:   func(context.Context) { time.Sleep(2 * time.Millisecond) }, // a poll is always due
		Failed: func(_ int, err error, _ bool) { t.Error(err) },
		Taker: func() func(int, *kafkaread.Piece) {
			return func(id int, p *kafkaread.Piece) {
				if id == 1 {
					busy.Store(p.Next)
				} else if len(p.Records) > 0 {
					before.Store(busy.Load())
					cancel()
				}
			}
		},
	})
	all := []offsetmap.TopicPartition{tp("busy", 0), tp("busy", 1), tp("other", 0)}
	for _, p := range all {
		if err := c.MoveTopicPartition(p.Topic, p.Partition, 1); err != nil {
			t.Fatal(err)
		}
	}
	produce(t, cl, "busy", 1, backlog)
	produce(t, cl, "other", 0, 1)
	f.Prepare(ctx, "busy", "other")
	for id, p := range all {
		s.Add(id, p).Start(0, -1)
	}
	if s.Run(ctx); before.Load() > backlog/3 {
		t.Errorf("%d batches of the busy topic came first", before.Load())
	}
}

func TestAScanEndsWhereAReadDoes(t *testing.T) {
	t.Parallel()
	c, cl, _ := cluster(t)
	create(t, c, "orders", 1)
	const n = 1000
	records := make([]*kgo.Record, n)
	for i := range records {
		records[i] = &kgo.Record{Topic: "orders", Value: []byte("v")}
	}
	if err := cl.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	f, reading := kafkaread.NewFetcher(cl), kafkaread.Reading{Bytes: 1}
	for _, tt := range []struct{ from, to, last int64 }{{0, n, n}, {3, 700, n}, {3, 700, 300}, {3, 700, 699}, {5, 5, n}} {
		var read, scanned []int64
		want, readErr := f.Read(t.Context(), tp("orders", 0), tt.from, tt.to, reading, func(r *kgo.Record) bool {
			read = append(read, r.Offset)
			return r.Offset < tt.last
		})
		got, err := f.Scan(t.Context(), tp("orders", 0), tt.from, tt.to, reading, func(r *kafkaread.Record) bool {
			scanned = append(scanned, r.Offset)
			return r.Offset < tt.last
		})
		if got != want || !slices.Equal(scanned, read) || err != nil || readErr != nil {
			t.Errorf("%+v: %d records up to %d (%v), want %d up to %d (%v)", tt, len(scanned), got, err, len(read), want, readErr)
		}
	}
}
