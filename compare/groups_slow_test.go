//go:build slow

package compare_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/compare"
)

func TestGroupsFarBehindAreFoundByTheirOffsetSyncs(t *testing.T) {
	bubble(t, func(t *testing.T) {
		const n = 251_000
		source, target := start(t, 1), start(t, 1).write(orders(-7, 0))
		for from := 0; from < n; from += 1000 {
			source.write(orders(from, from+1000))
			target.write(orders(from, from+1000))
		}
		check(t, source.broker.CreateTopic(offsetSync(0, 0).Topic, 1, nil))
		check(t, source.client.ProduceSync(t.Context(), offsetSync(0, 7), offsetSync(100, 107), offsetSync(n-1, n+6)).FirstErr())
		source.commit("billing-ahead", 40).commit("billing-behind", 40).commit("billing-new", 40).commit("billing-stale", n-10)
		target.commit("billing-ahead", 50).commit("billing-behind", 17).commit("billing-stale", 7)
		o := withGroups(source, target)
		stale := compare.Group{Name: "billing-stale", Outcome: compare.Proven, Repeated: n - 10}

		// Without a connector there are no syncs, so only the target offset may be that far behind.
		groups := run(t, o, compare.NotProven).Groups
		if !strings.Contains(groups[1].Reason, "no offset sync") || groups[3] != stale {
			t.Errorf("without a connector: %+v; want the second group to lack a sync, and %+v", groups, stale)
		}

		check(t, o.SetStoredOffsets(nil))
		want := []compare.Group{
			{
				Name: "billing-ahead", Outcome: compare.Failed, Skipped: 3, NeedsTranslation: true,
				Reason: "orders-0: the target offset is 50, but only offsets up to 47 are safe",
			},
			{Name: "billing-behind", Outcome: compare.Proven, Repeated: 30},
			{Name: "billing-new", Outcome: compare.NotProven, Reason: "orders-0: the target offset is missing", NeedsTranslation: true},
			stale,
		}
		if groups := run(t, o, compare.Failed).Groups; !slices.Equal(groups, want) {
			t.Errorf("got %+v, want %+v", groups, want)
		}

		late := o
		late.Since = at(1000)
		if g := run(t, late, compare.NotProven).Groups[1]; g.Outcome != compare.NotProven {
			t.Errorf("%+v; want it not proven, because some of its unread records were not compared", g)
		}

		check(t, source.broker.DeleteTopic(offsetSync(0, 0).Topic))
		if g := run(t, o, compare.NotProven).Groups[3]; g != stale {
			t.Errorf("without the offset-syncs topic: %+v, want %+v", g, stale)
		}

		for from := 0; from < n; from += 1000 {
			target.write(orders(from, from+1000))
		}
		target.commit("billing-stale", n+5)
		if g := run(t, o, compare.NotProven).Groups[3]; g.Skipped != 0 || !g.NeedsTranslation {
			t.Errorf("after a rewind of the copier: %+v; want no certain skip, because the duplicates follow", g)
		}
	})
}
