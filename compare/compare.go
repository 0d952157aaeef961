package compare

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Run compares the topics once, up to the source's current end offsets. It waits for a
// lagging copy as long as that copy makes progress, and up to [Options.Wait] for open transactions.
//
// With a report, the error is [Report.Err], joined with the cause if the comparison ended
// early or its checkpoint could not be saved. Without a report nothing was compared: the error
// wraps [ErrInvalid], or a cluster could not be read. It is a [*ClusterError] if a cluster
// does not answer.
func Run(ctx context.Context, o Options) (*Report, error) {
	c, err := open(o)
	if err != nil {
		return nil, err
	}
	defer c.close()
	r, err := c.round(ctx)
	if r != nil && r.Outcome == Proven && timedOut(ctx, err) {
		err = nil // the deadline passed just after the last record
	}
	return verdict(r, err)
}

// Follow is like [Run], but starts a new round at every interval, and calls round, if it is
// not nil, after each. A round continues where the previous one ended, and includes new
// partitions. It waits for a stalled copy no longer than the interval, but it waits for
// open transactions as Run does. After the first round,
// an unreachable cluster only makes a round not proven.
//
// Follow ends when a round fails, when round returns an error, at [ErrInvalid], or when ctx is
// done. It returns the last complete report, if there is one. At ctx's deadline, the error is
// that report's [Report.Err].
func Follow(ctx context.Context, o Options, every time.Duration, round func(*Report) error) (*Report, error) {
	if every <= 0 {
		return nil, invalidf("the interval %s is not positive", every)
	}
	c, err := open(o)
	if err != nil {
		return nil, err
	}
	defer c.close()
	c.Wait = min(c.Wait, every)
	var last *Report
	for err == nil {
		next := time.Now().Add(every)
		var r *Report
		switch r, err = c.round(ctx); {
		case err == nil, last == nil, r != nil && r.Outcome == Failed:
			last = r
		case ctx.Err() == nil && !errors.Is(err, ErrInvalid):
			last = last.interrupted(err)
			err = nil
		case errors.Is(err, ErrInvalid): // the earlier rounds may be about a topic that no longer exists
			return last.interrupted(err), err
		}
		if err == nil && round != nil {
			err = round(last)
		}
		if err != nil || last.Outcome == Failed {
			break
		}
		err = ctxtime.Sleep(ctx, time.Until(next))
	}
	if last != nil && timedOut(ctx, err) {
		err = nil
	}
	return verdict(last, err)
}

// timedOut reports whether err is due to ctx's deadline, and not to the timeout of a request.
func timedOut(ctx context.Context, err error) bool {
	return errors.Is(ctx.Err(), context.DeadlineExceeded) && errors.Is(err, context.DeadlineExceeded)
}

func verdict(r *Report, err error) (*Report, error) {
	if r == nil {
		return nil, err
	}
	return r, errors.Join(r.Err(), err)
}

// comparison is the state of one Run or Follow.
type comparison struct {
	Options
	source, target *cluster
	progress       *checkpoint
	// transactionWait is Options.Wait, which Follow does not shorten for open transactions.
	transactionWait time.Duration
	// hidden has the source offsets that open transactions hid after the last wait.
	hidden  map[offsetmap.TopicPartition]proof.OffsetRun
	aborted abortions
}

func open(o Options) (*comparison, error) {
	err := o.validate()
	if err != nil {
		return nil, invalidError{err}
	}
	c := &comparison{Options: o, aborted: abortions{records: map[offsetmap.TopicPartition][]int64{}}}
	if c.progress, err = openCheckpoint(&o); err != nil {
		return nil, err
	}
	c.Since = c.progress.since()
	c.Wait = cmp.Or(o.Wait, defaultWait)
	c.transactionWait = c.Wait
	isolation := offsetmap.ReadCommitted
	if o.ReadUncommitted {
		isolation = offsetmap.ReadUncommitted
	}
	if c.source, err = connect("source", o.Source, isolation); err != nil {
		return nil, err
	}
	c.source.engine.Aborted = c.aborted.add
	if c.target, err = connect("target", o.Target, offsetmap.ReadCommitted); err != nil {
		c.source.close()
		return nil, err
	}
	return c, nil
}

func (c *comparison) close() {
	c.source.close()
	c.target.close()
}
