package history

import (
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// SentFailbacks is for a caller that has no view: see [View.ReturnedSinceStop].
func SentFailbacks(entries []journal.Entry) []int { return Of(entries, "").failbacks }
