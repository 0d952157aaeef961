package history

import (
	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// Replay is [View.Plan] for a caller that has no view.
func Replay(entries []journal.Entry, connector, digest string, _ bool) engine.History {
	return Of(entries, connector).Plan(digest).History
}

// SentFailbacks is for a caller that has no view: see [View.ReturnedSinceStop].
func SentFailbacks(entries []journal.Entry) []int { return Of(entries, "").failbacks }
