package delivery_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/sample/delivery"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func (env *testEnv) open() *delivery.Session {
	env.t.Helper()
	session, err := env.reader().Open()
	env.source.must(err)
	env.t.Cleanup(session.Close)
	return session
}

// readAhead reads ahead at the end of the first partitions.
func (env *testEnv) readAhead(session *delivery.Session, partitions int32) {
	var ends []offsetmap.Position
	for p := range partitions {
		ends = append(ends, offsetmap.Position{TopicPartition: tp(p)})
	}
	session.ReadAhead(env.t.Context(), env.request(ends))
}

// measureTails passes the target's current end offsets to the following searches.
func (env *testEnv) measureTails() {
	env.t.Helper()
	admin := kadm.NewClient(env.target.client)
	described, err := kafkaread.Topics(env.t.Context(), admin, orders)
	env.target.must(err)
	tails, err := kafkaread.TailsOf(env.t.Context(), admin, []kafkaread.Topic{described.Topics[orders]})
	env.target.must(err)
	env.tails = map[offsetmap.TopicPartition]preflight.Tail{}
	maps.Copy(env.tails, tails)
}

// watchReads returns a function that lists the partitions that were fetched, or looked up by
// timestamp, since the call of watchReads.
func (s *side) watchReads() func() []int32 {
	var mu sync.Mutex
	read := map[int32]bool{}
	s.fake.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
		s.fake.KeepControl()
		mu.Lock()
		defer mu.Unlock()
		switch req := req.(type) {
		case *kmsg.FetchRequest:
			for _, p := range req.Topics[0].Partitions {
				read[p.Partition] = true
			}
		case *kmsg.ListOffsetsRequest:
			for _, p := range req.Topics[0].Partitions {
				read[p.Partition] = read[p.Partition] || p.Timestamp >= 0
			}
		}
		return nil, nil, false
	})
	return func() []int32 {
		mu.Lock()
		defer mu.Unlock()
		maps.DeleteFunc(read, func(_ int32, was bool) bool { return !was })
		return slices.Sorted(maps.Keys(read))
	}
}

func TestReadAheadLeavesOnlyThePartitionsThatHaveGrown(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		compacted bool
		meanwhile func(*testEnv)
		want      []int32
	}{
		"one partition has grown": {want: []int32{1}},
		"compacted topics":        {compacted: true, want: []int32{0, 1, 2}},
		"another has a new leader": {want: []int32{1, 2}, meanwhile: func(env *testEnv) {
			for _, s := range []*side{env.source, env.target} {
				s.must(s.fake.MoveTopicPartition(orders, 2, 1-s.fake.LeaderFor(orders, 2)))
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			env := newTestEnv(t, 3)
			env.compacted = c.compacted
			copyAll := func(rs []*kgo.Record) { env.source.write(rs...); env.target.write(rs...) }
			copyAll(slices.Concat(records(0, 0, 100), records(1, 0, 98), records(2, 0, 3)))
			session := env.open()
			env.readAhead(session, 3)
			copyAll(records(1, 98, 100))
			if c.meanwhile != nil {
				c.meanwhile(env)
			}
			source, target := env.source.watchReads(), env.target.watchReads()
			for tp, d := range env.checkWith(session, at(t, 0, 100), at(t, 1, 100), at(t, 2, 3)) {
				if d.Outcome != preflight.Delivered {
					t.Errorf("%s: got %+v, want it delivered", tp, d)
				}
			}
			if !slices.Equal(source(), c.want) || !slices.Equal(target(), c.want) {
				t.Errorf("read partitions %v of the source and %v of the target, want %v", source(), target(), c.want)
			}
		})
	}
}

func TestReadAheadDoesNotHideALaterLoss(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		lose func(*side)
		want preflight.DeliveryOutcome
	}{
		"the records are deleted": {func(s *side) { s.deleteBefore(0, 28) }, preflight.CannotTell},
		"the topic is recreated": {func(s *side) {
			_, err := kadm.NewClient(s.client).DeleteTopic(s.t.Context(), orders)
			s.must(err)
			s.create(1, nil)
			s.client = s.connect()
			s.write(records(0, 100, 130)...)
		}, preflight.NotDelivered},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			env := newTestEnv(t, 1)
			env.source.write(records(0, 0, 30)...)
			env.target.write(records(0, 0, 30)...)
			session := env.open()
			env.readAhead(session, 1)
			c.lose(env.target)
			if got := env.checkWith(session, at(t, 0, 30))[tp(0)]; got.Outcome != c.want {
				t.Errorf("got %+v, want %s", got, c.want)
			}
		})
	}
}

// generatedJob copies generated records, with the habits and faults that a seed selects.
type generatedJob struct {
	*rand.Rand
	env                     *testEnv
	values                  int // how many different ones there are
	json, lossy, valuesOnly bool
	sink                    *kgo.Client // nil unless the sink uses transactions

	clock   time.Time
	records [3][]*kgo.Record
	next    [3]int // the job's offsets
}

func newGeneratedJob(t *testing.T, seed uint64) *generatedJob {
	t.Helper()
	r := rand.New(rand.NewPCG(seed, 0))
	j := &generatedJob{Rand: r, env: newTestEnv(t, 3), clock: began, values: []int{3, 1e9, 1e9}[r.IntN(3)], json: r.IntN(4) == 0, lossy: r.IntN(3) == 0, valuesOnly: r.IntN(4) == 0}
	if r.IntN(3) == 0 {
		j.sink = j.env.target.connect(kgo.TransactionalID("sink"))
	}
	return j
}

// run writes to the source, and lets the job copy most of it.
func (j *generatedJob) run() {
	var written, copies []*kgo.Record
	j.clock = j.clock.Add([]time.Duration{0, time.Second, time.Hour}[j.IntN(3)])
	for p := range int32(len(j.records)) {
		for range []int{0, 2, 9, 90, 300}[j.IntN(5)] {
			j.clock = j.clock.Add(time.Duration(j.IntN(3)) * time.Millisecond)
			r := record(p, j.IntN(j.values))
			if r.Timestamp = j.clock; j.json {
				r.Value = fmt.Appendf(nil, `{"a": %q}`, r.Value)
			}
			j.records[p], written = append(j.records[p], r), append(written, r)
		}
		for end := len(j.records[p]) - []int{0, 0, 0, 3}[j.IntN(4)]; j.next[p] < end; j.next[p]++ {
			if !j.lossy || j.IntN(8) > 0 {
				copies = append(copies, j.copyOf(j.records[p][j.next[p]]))
			}
		}
	}
	j.env.source.write(written...)
	if j.sink == nil {
		j.env.target.write(copies...)
		return
	}
	ctx := j.env.t.Context()
	j.env.target.must(j.sink.BeginTransaction())
	j.env.target.must(j.sink.ProduceSync(ctx, copies...).FirstErr())
	j.env.target.must(j.sink.EndTransaction(ctx, kgo.TransactionEndTry(!j.lossy || j.IntN(2) == 0)))
}

func (j *generatedJob) copyOf(original *kgo.Record) *kgo.Record {
	r := copied(original)
	if j.json {
		r.Value = append(slices.Clone(r.Value), ' ')
	}
	if j.valuesOnly {
		r.Key, r.Headers, r.Timestamp, r.Partition = nil, nil, j.clock, j.Int32N(3)
	}
	return r
}

func TestReadAheadDoesNotChangeTheResult(t *testing.T) {
	t.Parallel()
	for seed := range uint64(40) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			j := newGeneratedJob(t, seed)
			session := j.env.open()
			for range 2 {
				j.run()
				j.env.readAhead(session, 3)
			}
			j.run()
			var positions []offsetmap.Position
			for p, next := range j.next { // a job that has failed is past its checkpoint
				positions = append(positions, at(t, int32(p), int64(max(0, next-[]int{0, 0, 4, 80}[j.IntN(4)]))))
			}
			want := j.env.check(positions...)
			j.env.measureTails()
			for tp, got := range j.env.checkWith(session, positions...) {
				if got, want := verdict(got), verdict(want[tp]); !reflect.DeepEqual(got, want) {
					t.Errorf("%s: got %+v, want %+v", tp, got, want)
				}
			}
		})
	}
}

// verdict returns a delivery without what differs between two searches.
func verdict(d preflight.Delivery) preflight.Delivery {
	d.ReadRecords, d.ReadBytes, d.Moved = 0, 0, make([]string, len(d.Moved))
	return d
}
