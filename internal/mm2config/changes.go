package mm2config

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/collect"
)

// ChangedKeys returns the keys that have different values or are set in only one config, sorted.
func ChangedKeys(a, b map[string]string) []string {
	keys := collect.SortedUnique(slices.Concat(collect.SortedKeys(a), collect.SortedKeys(b)))
	return slices.DeleteFunc(keys, func(key string) bool {
		x, inA := a[key]
		y, inB := b[key]
		return inA == inB && x == y
	})
}
