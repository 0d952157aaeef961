package proof

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// reader reads one side of all partitions with one client.
type reader struct {
	conn    Connection
	fetcher *kafkaread.Fetcher
	stream  *kafkaread.Stream
}

const (
	// A log that was read to its end is polled pollsPerInterval times in each Interval, and
	// at least once in slowestPoll.
	pollsPerInterval = 4
	slowestPoll      = 250 * time.Millisecond
)

func (r *runner) newReader(w sideID) (*reader, error) {
	taker := func() func(int, *kafkaread.Piece) { return r.taker(w) }
	return openReader(w, *r.cluster(w), r.pace, r.Interval, taker, func(id int, err error, stopped bool) {
		p := r.attempts.of(id)
		p.failedToRead(w, err, stopped)
		r.update(p)
	})
}

// openReader connects to one side. The callbacks are those of [kafkaread.Streaming].
func openReader(w sideID, c Cluster, pace *pace, interval time.Duration, taker func() func(int, *kafkaread.Piece), failed func(int, error, bool)) (*reader, error) {
	conn, err := c.connect(w, pace)
	if err != nil {
		return nil, err
	}
	o := kafkaread.Streaming{
		Isolation: isolation(c.Isolation), Poll: min(interval/pollsPerInterval, slowestPoll),
		Taker: taker, Failed: failed,
	}
	if pace != nil {
		o.Wait = pace.wait
	}
	return &reader{conn: conn, fetcher: conn.Fetcher, stream: conn.Fetcher.Stream(o)}, nil
}

func isolation(i offsetmap.Isolation) kgo.IsolationLevel {
	if i == offsetmap.ReadCommitted {
		return kgo.ReadCommitted()
	}
	return kgo.ReadUncommitted()
}

// taker returns a function that feeds one side of the partitions, for one goroutine.
func (r *runner) taker(w sideID) func(int, *kafkaread.Piece) {
	var prints []Print
	return func(id int, piece *kafkaread.Piece) {
		p := r.attempts.of(id)
		if w == sourceSide && r.StampsUntimed && p.timestamps == Kept && p.meetsUntimed(piece.Records) {
			r.update(p)
			return
		}
		prints = slices.Grow(prints[:0], len(piece.Records))[:len(piece.Records)]
		for i := range piece.Records {
			r.digester.digest(&prints[i], &piece.Records[i], p.timestamps)
		}
		p.take(w, fetched{prints: prints, next: piece.Next, markers: piece.Markers, logStart: piece.LogStart, last: piece.Last})
		r.update(p)
	}
}

// meetsUntimed asks for a restart if a source record from C on has no timestamp. It reports whether
// the partition will be restarted, and must therefore read no further.
func (p *partition) meetsUntimed(records []kafkaread.Record) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range records {
		if records[i].Timestamp < 0 && records[i].Offset >= p.next {
			p.again = &hindsight{untimed: true, searched: p.hindsight.searched}
			break
		}
	}
	return p.again != nil
}

// failedToRead notes a stream's error. An out-of-range offset is checked against fresh bounds.
// Any other error that stops the stream ends the partition.
func (p *partition) failedToRead(w sideID, err error, stopped bool) {
	if errors.Is(err, kerr.OffsetOutOfRange) {
		p.outOfRange(w)
		return
	}
	p.fail(w, err, stopped)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.side(w).failing = true
}

// scan calls fn with each readable record of one side at [from, to), in order, until fn asks to
// stop. Each fetch is limited to the given number of bytes.
func (r *runner) scan(ctx context.Context, p *partition, w sideID, from, to int64, most int32, fn func(Print) (over bool)) error {
	_, err := r.readers[w].fetcher.Scan(ctx, p.name(w), from, to, kafkaread.Reading{
		Isolation: isolation(r.cluster(w).Isolation), Bytes: most,
		Ahead: func() error {
			r.pace.wait(ctx)
			return ctx.Err()
		},
	}, func(rec *kafkaread.Record) bool { return !fn(r.digester.printOf(rec, p.timestamps)) })
	return err
}
