package tables_test

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestUpdateLines_SeparatesTheFaultFromWhatTheRepairDoes(t *testing.T) {
	for want, r := range map[string]migration.Rewind{
		"orders-0: 1 missing; it is copied again from offset 598, which duplicates at least 7 records": {Duplicates: 7},
		"orders-0: 1 missing; the next offset to copy is 598; up to 1 earlier offset is lost":          {Lost: 1},
		"orders-0: the next offset to copy is 598":                                                     {Skipped: 1},
	} {
		r.Topic = "orders"
		r.Next, _ = offsetmap.Next(598)
		r.Reason = "1 missing"
		if got := tables.UpdateLines(&migration.Update{Rewinds: []migration.Rewind{r}})[0]; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
