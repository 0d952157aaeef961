package cutover

import (
	"context"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
)

// load is a producer that never pauses.
type load struct {
	cancel   context.CancelFunc
	done     chan struct{}
	err      error                  // valid once done is closed
	produced map[topicPartition]int // likewise
}

// produceContinuously produces to each partition, after its existing records, until it is stopped. Each
// round writes at least n records, and a different number to each partition.
func (env *testEnv) produceContinuously(ctx context.Context, held, n int, pause time.Duration, to ...topicPartition) *load {
	ctx, cancel := context.WithCancel(ctx)
	l := &load{cancel: cancel, done: make(chan struct{}), produced: map[topicPartition]int{}}
	for _, tp := range to {
		l.produced[tp] = held
	}
	go func() {
		defer close(l.done)
		for ctx.Err() == nil {
			for i, tp := range to {
				from := l.produced[tp]
				l.produced[tp] += n + 3*i
				// Finish a write that has begun, so that the counts match the source.
				l.err = produce(context.WithoutCancel(ctx), env.source, tp, from, l.produced[tp])
				if l.err != nil {
					return
				}
			}
			_ = ctxtime.Sleep(ctx, pause) // the loop checks ctx
		}
	}()
	return l
}

// stop ends the load and returns how many records each partition has. It may be
// called again.
func (l *load) stop() (map[topicPartition]int, error) {
	l.cancel()
	<-l.done
	return l.produced, l.err
}
