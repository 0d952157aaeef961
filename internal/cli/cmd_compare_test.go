package cli

import (
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/compare"
)

func TestTheHintOfAFailedComparisonFitsItsFaults(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		missing int64
		differs []string
		want    string
	}{
		{0, []string{"timestamp", "headers", "timestamp"}, "if the copy is meant to differ, add --ignore headers,timestamp"},
		{0, []string{"key", "value"}, "if the copy is meant to differ, add --since"},
		{0, nil, "if the copy is meant to differ, add --since"},
		{1, []string{"timestamp"}, "--export-missing FILE"},
	} {
		r := &compare.Report{Counts: compare.Counts{Missing: c.missing}, Partitions: []compare.Partition{{Faults: []compare.Fault{{Kind: "altered", Differs: c.differs}}}}}
		if got := differsHint(r, false); !strings.HasPrefix(got, c.want) {
			t.Errorf("%d missing, %v differ: got the hint %q, want %q", c.missing, c.differs, got, c.want)
		}
	}
}
