package engine

import (
	"errors"
	"testing"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Spent refuses what both Apply and Start refuse because of the journal, and nothing that
// either allows. A plan that was already started continues through Start.
func TestAPlanIsSupersededIfTheJournalForbidsApplyAndStart(t *testing.T) {
	const other = "sha256:other"
	for name, c := range map[string]struct {
		change func(*History)
		want   string // empty if the plan may proceed
	}{
		"planned":                         {func(*History) {}, ""},
		"applied":                         {func(h *History) { h.Written = true }, ""},
		"started":                         {func(h *History) { h.Written, h.Resumed, h.Stopped = true, true, true }, ""},
		"a rollback was begun":            {func(h *History) { h.RolledBack = true }, "journal/rolled-back"},
		"rolled back":                     {func(h *History) { h.RolledBack, h.RollbackDone = true, true }, "journal/rolled-back"},
		"another was started since":       {func(h *History) { h.OtherStarted = other }, "journal/other-plan"},
		"another may be written yet":      {func(h *History) { h.OtherWriting = other }, "journal/other-plan"},
		"a backup was restored since":     {func(h *History) { h.Restored = true }, "journal/restored"},
		"a boundary was committed before": {func(h *History) { h.OtherReturned = other }, "journal/handed-back"},
	} {
		t.Run(name, func(t *testing.T) {
			p := plan(t, offsetmap.SourceOffset{})
			w := applied(t, p)
			history(&w, c.change)
			got := JournalRefusal(w.History)
			if c.want == "" {
				if got != nil {
					t.Errorf("refused: %+v", got)
				}
				return
			}
			if got == nil {
				t.Fatal("it goes forward")
			}
			wantRefusal(t, Decision{Refusal: got}, Moved, c.want)
			wantRefusal(t, Next(Apply, p, w), Moved, c.want)
			wantRefusal(t, Next(Start, p, w), Moved, c.want)
		})
	}
	unread := JournalRefusal(offsetmap.NotKnown[History](errors.New("input/output error")))
	if unread == nil {
		t.Fatal("a journal that cannot be read lets it go forward")
	}
	wantRefusal(t, Decision{Refusal: unread}, Unknown, "journal/unreadable")
}
