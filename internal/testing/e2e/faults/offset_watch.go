package faults

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// offsetWatch polls a connector's offsets. An offset that is lower than before has been rewound.
type offsetWatch struct {
	cancel  context.CancelFunc
	done    chan struct{}
	connect *connectrest.Client
	name    string

	mu        sync.Mutex
	highest   map[offsetmap.TopicPartition]offsetmap.SourceOffset
	suspected map[offsetmap.TopicPartition]offsetmap.SourceOffset // lower at the last poll, and not confirmed yet
	polls     int
	rewound   []string
}

const pollInterval = 250 * time.Millisecond

func watchOffsets(c *connectrest.Client, name string) *offsetWatch {
	ctx, cancel := context.WithCancel(context.Background())
	w := &offsetWatch{cancel: cancel, done: make(chan struct{}), connect: c, name: name, highest: map[offsetmap.TopicPartition]offsetmap.SourceOffset{}, suspected: map[offsetmap.TopicPartition]offsetmap.SourceOffset{}}
	go func() {
		defer close(w.done)
		for ctx.Err() == nil {
			w.poll(ctx)
			_ = ctxtime.Sleep(ctx, pollInterval) // the loop checks ctx
		}
	}()
	return w
}

// stop ends the polling, and keeps the results.
func (w *offsetWatch) stop() {
	w.cancel()
	<-w.done
}

func (w *offsetWatch) poll(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	all, err := w.connect.Offsets(ctx, w.name)
	if err != nil {
		return // the connector does not exist yet, or the worker is down
	}
	view, err := connectrest.MirrorSourceOffsets("source", all)
	if err != nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.polls++
	for tp, m := range view.Stored {
		switch was := w.highest[tp]; {
		case was.IsNone() || m.Compare(was) >= 0:
			w.highest[tp] = m
			delete(w.suspected, tp)
		case w.suspected[tp] == m: // a worker may return a stale offset once
			w.rewound = append(w.rewound, fmt.Sprintf("%s was rewound from %s to %s", tp, was, m))
			w.highest[tp] = m
			delete(w.suspected, tp)
		default:
			w.suspected[tp] = m
		}
	}
}

// rewinds returns the rewinds and the number of successful polls.
func (w *offsetWatch) rewinds() (rewound []string, polls int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return append([]string(nil), w.rewound...), w.polls
}

// allowRewind forgets a rewind that is intended.
func (w *offsetWatch) allowRewind(what string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.rewound = slices.DeleteFunc(w.rewound, func(one string) bool { return one == what })
}

// stored returns the highest Connect offset that was seen for each partition.
func (w *offsetWatch) stored() map[offsetmap.TopicPartition]offsetmap.SourceOffset {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.highest)
}
