package tables_test

import (
	"io"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
)

func TestOverview_MarksACutListOfTopics(t *testing.T) {
	const topics = "ship.Alarms,ship.berth-state,ship.scans_v2,crane.log"
	for _, c := range []struct {
		w             io.Writer
		selects, want string
	}{
		{io.Discard, "orders,audit", "orders,audit"},
		{io.Discard, topics, "ship.Alarms,ship.berth-state,... (-o wide)"},
		{io.Discard, strings.Repeat("a", 41), strings.Repeat("a", 40) + "... (-o wide)"},
		{tables.Wide{Writer: io.Discard}, topics, topics},
	} {
		if got := tables.Overview(c.w, "harbour", &migration.Status{Selects: c.selects})[1]; got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
