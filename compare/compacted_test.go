package compare_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/compare"
)

func TestACompactedTargetOfASourceThatIsNotCompacted(t *testing.T) {
	t.Parallel()
	mismatch := compare.Limit{Kind: compare.LimitCompactedTarget}
	// The older record keeps kfake from moving the log start when it compacts.
	older := changed(orders(-1, 0), func(_ int, r *kgo.Record) { r.Key = []byte("older") })
	for name, ignore := range map[string]compare.Ignore{"in order": 0, "in any partition": compare.IgnorePartition} {
		inBubble(t, name, func(t *testing.T) {
			source := start(t, 1).write(orders(0, 1001))
			target := start(t, 1, "cleanup.policy=compact").write(older, orders(0, 1000)).write(orders(1000, 1001))
			o := options(source, target)
			o.Ignore, o.OtherWriters = ignore, true
			if p := run(t, o, compare.Proven).Partitions[0]; p.Copied != 1001 || !slices.Contains(p.Limits, mismatch) {
				t.Errorf("before compaction: want every record, and the mismatch as a limit: %+v", p)
			}

			target.broker.Compact()
			p := run(t, o, compare.NotProven).Partitions[0]
			if p.Records != 1001 || p.Unprovable < 990 || p.Missing > 0 || !strings.HasPrefix(p.Reason, mismatch.String()) {
				t.Errorf("after compaction: want unprovable records, and the mismatch as the reason: %+v", p)
			}

			since := o
			since.Since = at(500)
			if p := run(t, since, compare.NotProven).Partitions[0]; p.Missing > 0 || !strings.HasPrefix(p.Reason, mismatch.String()) {
				t.Errorf("with Since: want no missing record, and the mismatch as the reason: %+v", p)
			}

			o.LatestValues = true
			if p := run(t, o, compare.Proven).Partitions[0]; p.Method != compare.LatestValue || p.Copied != 7 || !slices.Contains(p.Limits, mismatch) {
				t.Errorf("with LatestValues: want 7 keys, and the mismatch as a limit: %+v", p)
			}
		})
	}
}
