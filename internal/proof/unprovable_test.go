package proof

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestWhatRetentionTookFromTheTargetIsUnprovable(t *testing.T) {
	for _, tt := range []struct {
		name   string
		target []any // words and holes
		want   counts
	}{
		{"before the first record", []any{2, "CDE"}, counts{Copied: 3, Unprovable: 2}},
		{"in the middle", []any{"AB", 2, "E"}, counts{Copied: 3, Unprovable: 2}},
		{"no more than it took", []any{"A", 1, "E"}, counts{Copied: 2, Unprovable: 1, Missing: 2}},
		{"other writers' records as well", []any{"AB", 5, "CDE"}, counts{Copied: 5}},
		{"not what is passed over later", []any{"A", 1, "BC", "E"}, counts{Copied: 4, Missing: 1}},
		{"not what a record that differs stands for", []any{"A", 1, "bDE"}, counts{Copied: 3, Altered: 1, Unprovable: 1}},
		{"at the end, behind a record that differs", []any{"ABc", 1}, counts{Copied: 2, Altered: 1, Unprovable: 1, Pending: 1}},
		{"at the end", []any{"ABC", 1}, counts{Copied: 3, Unprovable: 1, Pending: 1}},
		{"a replay after it is not out of order", []any{"A", 2, "DBCDE"}, counts{Copied: 3, Unprovable: 2, Repeated: 3}},
		{"behind a record that waits", []any{"0", 2, "CDE"}, counts{Copied: 3, Unprovable: 2, Foreign: 1}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := comparerWith()
			next := int64(targetFrom)
			for _, x := range tt.target { // target first, so that it waits
				switch x := x.(type) {
				case int:
					c.Hole(int64(x))
					next += int64(x)
				case string:
					for _, p := range word(x, next) {
						c.Target(p)
					}
					next += int64(len(x))
				}
			}
			feed(c, "ABCDE", "", "")
			if d := cmp.Diff(tt.want, short(c.Result().Counts)); d != "" {
				t.Errorf("(-want +got):\n%s", d)
			}
		})
	}
}

func TestAHoleMayEndBetweenEqualRecords(t *testing.T) {
	for _, tt := range []struct {
		name, source string
		hole         int64
		target       string
		want         counts
	}{
		{"next to each other", "ABBC", 2, "BC", counts{Copied: 2, Unprovable: 2}},
		{"with others between them", "ABCBD", 3, "BD", counts{Copied: 2, Unprovable: 3}},
		{"in a repeated sequence", "ABABC", 2, "ABC", counts{Copied: 3, Unprovable: 2}},
		{"at the end", "ABB", 2, "B", counts{Copied: 1, Unprovable: 2}},
		{"unless it is too short", "ABBC", 1, "BC", counts{Copied: 2, Unprovable: 1, Missing: 1}},
		{"which explains nothing after the last of them", "ABBCD", 9, "BD", counts{Copied: 2, Unprovable: 2, Missing: 1}},
		{"or a later loss", "ABBCDE", 9, "BBCE", counts{Copied: 4, Unprovable: 1, Missing: 1}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			sourceFirst := comparerWith()
			sourceFirst.Hole(tt.hole)
			feed(sourceFirst, tt.source, "", tt.target)

			targetFirst := comparerWith()
			targetFirst.Hole(tt.hole)
			for _, p := range word(tt.target, targetFrom) {
				targetFirst.Target(p)
			}
			feed(targetFirst, tt.source, "", "")

			for _, c := range []*Comparer{sourceFirst, targetFirst} {
				if d := cmp.Diff(tt.want, short(c.Result().Counts)); d != "" {
					t.Errorf("(-want +got):\n%s", d)
				}
			}
		})
	}
}

func TestReachedCountsWhatRetentionTookAndWhatIsAltered(t *testing.T) {
	for _, tt := range []struct {
		target string
		hole   int64
		want   bool
	}{
		{"ABC", 0, true},
		{"AB", 0, false},
		{"A", 1, false},
		{"A", 2, true},
		{"", 3, true},
		{"abc", 0, true},
		{"Abc", 0, true},
		{"ab", 0, false},
		{"Ac", 0, false},
		{"ac", 1, false},
	} {
		c := compare("ABC", "", tt.target)
		if c.Hole(tt.hole); c.Reached() != tt.want {
			t.Errorf("target %q and a hole of %d: reached %t", tt.target, tt.hole, c.Reached())
		}
	}
	if c := comparerWith(); c.Reached() {
		t.Error("reached before the end is known")
	}
}
