package history

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/migration/journal"
)

func TestWhatTheJournalSaysAboutASettledConnector(t *testing.T) {
	t.Parallel()
	offsets := map[string]string{"orders": "sha256:01"}
	const ran = "create done, resume begin, resume done, stop begin, stop done, "
	for _, c := range []struct {
		entries      string // an asterisk marks an entry with settled offsets
		settled, own bool
	}{
		{"plan done", false, false},
		{"create begin, create unknown", false, false},
		{"create begin, create done", true, false},
		{ran + "create done", false, false},
		{ran + "rollback done", false, false},
		{ran + "rollback done *", true, true},
		{ran + "rollback done *, stop begin", false, false},
		{ran + "rollback done *, stop begin, stop done, rollback failed *", true, true},
		{"apply begin *, apply done, stop begin, stop done, rollback failed *", true, false},
		{ran + "rollback failed *", true, false},
		{ran + "rollback failed *, hand-back begin, hand-back done", true, true},
		{"apply begin *", true, true},
		{"apply begin *, apply failed", false, false},
		{"apply begin *, apply done, resume begin", false, false},
		{"apply begin *, apply done, resume begin, resume unknown", false, false},
		{"apply begin *, apply done, resume begin, resume failed", true, true},
		{"apply begin *, apply done, resume begin, resume begin, resume failed", false, false},
		{"restore-backup begin *, restore-backup done", true, false},
	} {
		var entries []journal.Entry
		for text := range strings.SplitSeq(c.entries, ", ") {
			words := strings.Fields(text)
			e := journal.Entry{Connector: "mm2", Act: words[0], Phase: journal.Phase(words[1]), Form: journal.FormOldSavepoint}
			if len(words) > 2 {
				e.Settled = &journal.Settled{Offsets: offsets}
			}
			entries = append(entries, e)
		}
		settled, own := len(Of(entries, "mm2").Settled()) > 0, len(Of(entries, "mm2").OwnOffsets(offsets)) > 0
		if settled != c.settled || own != c.own {
			t.Errorf("%s: settled %v and own offsets %v, want %v and %v", c.entries, settled, own, c.settled, c.own)
		}
		if got := Of(entries, "another").Settled(); len(got) > 0 {
			t.Errorf("%s: another connector is settled: %v", c.entries, got)
		}
	}
}
