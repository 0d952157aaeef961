package kafkaread

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var (
	// ErrNoBatch says that the broker returned no batch at an offset below the end of a read.
	// That does not prove that the offset holds no record.
	ErrNoBatch = errors.New("the broker returned no batch")
	// errBeyondEnd says that the broker also reported that the readable log ends at the offset.
	errBeyondEnd = fmt.Errorf("%w", ErrNoBatch)
)

// aheadAfter is how much a Scan reads at least before it fetches ahead.
const aheadAfter = 256 << 10

// TimeFor returns the default time limit for reading around one offset in each of the given
// number of partitions. The limit is 200 ms for each partition, with the argument "least" as
// its minimum.
func TimeFor(partitions int, least time.Duration) time.Duration {
	return max(least, time.Duration(partitions)*200*time.Millisecond)
}

// Level converts an isolation level for franz-go.
func Level(i offsetmap.Isolation) kgo.IsolationLevel {
	if i == offsetmap.ReadCommitted {
		return kgo.ReadCommitted()
	}
	return kgo.ReadUncommitted()
}

// A Producer is the producer id and the epoch of a record.
type Producer struct {
	ID    int64
	Epoch int16
}

// Reading configures [Fetcher.Read]. The functions may be nil.
type Reading struct {
	Isolation kgo.IsolationLevel
	// Compacted says that compaction may have removed the last batches of the log, as Kafka does
	// before 3.9.2. The read then counts offsets as empty if the broker keeps returning no batch
	// for them for about a second, and says that they are not in tiered storage. That is too little
	// for a proof. It is for the other callers, which must not fail after a job has stopped.
	Compacted bool
	// Bytes is the size limit of one fetch. A fetch still returns at least one batch.
	Bytes int32
	// Ahead is called before each fetch. Its error ends the read.
	Ahead func() error
	// Fetched is told the size of each response.
	Fetched func(bytes int)
	// Skipped is told the offset of each transaction marker and aborted record that the read
	// passes. Any other offset without a record was removed by compaction.
	Skipped func(offset int64)
	// Aborted is also told the producer of each aborted record.
	Aborted func(Producer)
}

// Read passes the readable records at offsets from..to-1 to the function "each", in order,
// until that function returns false. It returns the offset up to which everything was read, and
// the error that ended the read early, if any.
//
// It retries what a [Stream] retries, but gives up after the client's [kgo.RetryTimeout] without
// progress, or after a second if the partition or the offset does not exist. It waits out quotas
// for as long as ctx allows.
func (f *Fetcher) Read(ctx context.Context, tp offsetmap.TopicPartition, from, to int64, r Reading, each func(*kgo.Record) bool) (int64, error) {
	return f.read(ctx, tp, from, to, r, true, func(p *Piece, record *Record) bool {
		if p.kind == readableRecord {
			owned := p.own(record)
			owned.Topic = tp.Topic
			owned.Partition = tp.Partition
			return each(owned)
		}
		if r.Skipped != nil {
			r.Skipped(record.Offset)
		}
		if r.Aborted != nil && p.kind == abortedRecord {
			r.Aborted(Producer{p.batch.ProducerID, p.batch.ProducerEpoch})
		}
		return true
	})
}

// Scan is a faster [Fetcher.Read] whose records are valid only during the call of each. It calls
// neither Skipped nor Aborted. A long scan fetches ahead, in larger fetches, by up to twice as much
// as it has read. Ahead is then called before a response is used.
func (f *Fetcher) Scan(ctx context.Context, tp offsetmap.TopicPartition, from, to int64, r Reading, each func(*Record) bool) (int64, error) {
	return f.read(ctx, tp, from, to, r, false, func(_ *Piece, record *Record) bool { return each(record) })
}

// caller is the state of a cursor that Read or Scan decodes. The Stream's mutex guards it.
type caller struct {
	to, bytes int64
	compacted bool
	wake      chan struct{}

	ahead   int64 // how many bytes may be fetched before they are needed
	waits   bool
	err     error // the last failure
	stopped bool
}

// read is Read if detailed is set, and otherwise Scan.
func (f *Fetcher) read(ctx context.Context, tp offsetmap.TopicPartition, from, to int64, r Reading, detailed bool, each func(*Piece, *Record) bool) (int64, error) {
	if from >= to {
		return to, nil
	}
	s := f.shared[r.Isolation]
	defer s.join(ctx)()
	c := &Cursor{stream: s.Stream, tp: tp, caller: &caller{to: to, bytes: int64(r.Bytes), compacted: r.Compacted, wake: make(chan struct{}, 1)}}
	c.Start(from, to)
	defer c.finish(ctx)

	stoppedAt := int64(-1)
	take := func(p *Piece) bool {
		for i := range p.Records {
			if record := &p.Records[i]; record.Offset >= to || !each(p, record) {
				stoppedAt = min(record.Offset+1, to)
				return false
			}
		}
		return true
	}
	var fetched, ahead int64
	for failed := false; c.next < to; {
		if r.Ahead != nil && !failed {
			if err := r.Ahead(); err != nil {
				return c.next, err
			}
		}
		sp, err := c.await(ctx, ahead)
		if errors.Is(err, ErrNoBatch) && r.Compacted && ctx.Err() == nil {
			if c.end >= to && f.isLocal(ctx, tp, c.next) {
				return to, nil
			}
			r.Compacted = false // the batches may still come
			return f.read(ctx, tp, c.next, to, r, detailed, each)
		}
		if errors.Is(err, ErrNoBatch) {
			err = fmt.Errorf("%w below offset %d", err, to)
		}
		if err != nil {
			return c.next, fmt.Errorf("%s from offset %d: %w", tp, c.next, err)
		}
		before, size := c.next, len(sp.answer.batches)
		if r.Fetched != nil && size > 0 {
			r.Fetched(size)
		}
		d, _ := f.decoders.Get().(*decoder)
		d.detailed = detailed
		c.consume(d, sp, func(next int64) bool { return next < to }, take)
		f.decoders.Put(d)
		if stoppedAt >= 0 {
			return stoppedAt, nil
		}
		failed = c.next == before || sp.err != nil
		if fetched += int64(size); !detailed && fetched > max(aheadAfter, int64(r.Bytes)) {
			ahead = 2 * fetched
		}
	}
	return to, nil
}

// isLocal reports whether a partition's leader says that an offset is not only in tiered storage.
// Brokers before Kafka 3.5 have no tiered storage. They refuse the request, or return the log's
// first record, if there is one.
func (f *Fetcher) isLocal(ctx context.Context, tp offsetmap.TopicPartition, offset int64) bool {
	listed, err := query{timestamp: earliestLocal}.send(ctx, f.Client, tp)
	if err != nil {
		return errors.Is(err, kerr.UnsupportedVersion)
	}
	start, some := listed[tp].Offset.Value()
	return !some || start <= offset
}

// await returns the span that the cursor reaches next, and makes the cursor busy.
func (c *Cursor) await(ctx context.Context, ahead int64) (*span, error) {
	s, caller := c.stream, c.caller
	s.mu.Lock()
	defer s.mu.Unlock()
	caller.waits = true
	caller.ahead = ahead
	defer func() { caller.waits = false }()
	for {
		switch sp := c.reached(); {
		case caller.stopped:
			return nil, caller.err
		case ctx.Err() != nil && c.throttled:
			return nil, fmt.Errorf("%w: %w", ctx.Err(), errThrottled)
		case ctx.Err() != nil && !c.failures.since.IsZero():
			return nil, fmt.Errorf("%w: %w", ctx.Err(), caller.err)
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case sp != nil:
			c.busy = true
			s.busy++
			return sp, nil
		}
		Signal(s.wake)
		c.sleep(ctx)
	}
}

// sleep releases the Stream's mutex until something has happened to the caller's cursor.
func (c *Cursor) sleep(ctx context.Context) {
	c.stream.mu.Unlock()
	defer c.stream.mu.Lock()
	select {
	case <-ctx.Done():
	case <-c.caller.wake:
	}
}

// finish closes the cursor and waits for the fetches that it no longer needs. Canceling one would
// break the connection, which others use too.
func (c *Cursor) finish(ctx context.Context) {
	c.Close()
	c.stream.mu.Lock()
	defer c.stream.mu.Unlock()
	for c.flying > 0 && ctx.Err() == nil {
		c.sleep(ctx)
	}
}

// sharedStream is a Stream that runs while any Read or Scan uses it.
type sharedStream struct {
	*Stream
	life  sync.Mutex
	users int
	stop  func()
}

// join adds a user until leave is called.
func (s *sharedStream) join(ctx context.Context) (leave func()) {
	s.life.Lock()
	defer s.life.Unlock()
	if s.users++; s.users == 1 {
		ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
		var wg sync.WaitGroup
		wg.Go(func() { s.Run(ctx) })
		s.stop = func() {
			cancel()
			wg.Wait()
		}
	}
	return func() {
		s.life.Lock()
		defer s.life.Unlock()
		if s.users--; s.users == 0 {
			s.stop()
		}
	}
}
