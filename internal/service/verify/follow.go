package verify

import (
	"context"
	"log/slog"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
)

// Follow calls round at intervals, until it returns an error, or until the next round would begin after length has passed.
// A length of zero has no end. Before and after each round, it writes back what the stores' topics have lost.
// A value from wake, which may be nil, begins the next round at once.
func Follow(ctx context.Context, every, length time.Duration, wake <-chan struct{}, log *slog.Logger, stores func() []*statetopic.Store, round func() error) error {
	for began := time.Now(); ; {
		due := time.Now().Add(every)
		for _, store := range stores() {
			brief, cancel := context.WithTimeout(ctx, time.Second)
			_ = store.Refresh(brief) // the round reports a target that does not answer
			cancel()
		}
		writeBack(ctx, log, stores())
		if err := round(); err != nil {
			return err
		}
		writeBack(ctx, log, stores())
		if length > 0 && due.Sub(began) >= length {
			return ctx.Err()
		}
		select {
		case <-time.After(time.Until(due)):
		case <-wake:
		case <-ctx.Done():
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
}

func writeBack(ctx context.Context, log *slog.Logger, stores []*statetopic.Store) {
	for _, store := range stores {
		switch restored, err := store.Restore(ctx); {
		case err != nil && ctx.Err() == nil:
			log.WarnContext(ctx, "the state topic has lost its records, and they could not be written back", "error", err)
		case restored > 0:
			log.WarnContext(ctx, "the state topic had lost records, so they were written back: find out who has deleted it, or check that it has cleanup.policy=compact",
				"topic", store.Topic())
		}
	}
}
