package proof

import (
	"context"
	"fmt"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The pause between two readings of the last stable offsets doubles from the first value to the second.
const firstStablePoll, slowestStablePoll = 10 * time.Millisecond, time.Second

// AwaitStable waits until open transactions no longer hide the given offsets, at most for wait or until
// ctx is done. Each run begins at a last stable offset and ends at a high watermark. AwaitStable
// advances the start of each run, so what remains is still hidden. The ends do not move, so a producer
// that always has some transaction open does not prolong the wait.
func AwaitStable(ctx context.Context, admin Admin, hidden map[offsetmap.TopicPartition]OffsetRun, wait time.Duration) {
	deadline := time.Now().Add(wait)
	for pause := firstStablePoll; time.Now().Before(deadline); pause = min(2*pause, slowestStablePoll) {
		var topics []string
		for tp, run := range hidden {
			if run.From < run.To {
				topics = append(topics, tp.Topic)
			}
		}
		if len(topics) == 0 || ctxtime.Sleep(ctx, min(pause, time.Until(deadline))) != nil {
			return
		}
		// A partition that cannot be measured stays hidden.
		listed, _ := kafkaread.List(ctx, admin, "last stable offset", admin.ListCommittedOffsets, topics...)
		for tp, run := range hidden {
			hidden[tp] = OffsetRun{min(max(run.From, offsetOf(listed[tp].Offset)), run.To), run.To}
		}
	}
}

// HiddenIn returns the offsets of a log that an open transaction hides at an isolation level.
func HiddenIn(r offsetmap.Range, i offsetmap.Isolation) OffsetRun { return boundsOf(r, i).hidden() }

// HiddenReason says why offsets were not compared, after a wait for them.
func HiddenReason(hidden OffsetRun, wait time.Duration) string {
	return fmt.Sprintf("an open transaction on the source hides %s from offset %d on, and did not end within %s",
		english.Count(hidden.To-hidden.From, "offset"), hidden.From, wait.Round(time.Millisecond))
}
