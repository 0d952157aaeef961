package mm2config

import (
	"errors"
	"iter"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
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

// KeepsTargets reports whether a change to the renamed topics leaves the targets of all topics
// that are already being copied as they are.
func KeepsTargets(topics iter.Seq[string], before, after map[string]string) bool {
	was, errWas := PolicyOf(Settings{Config: before})
	now, errNow := PolicyOf(Settings{Config: after})
	renames := was.HasRoutes() || now.HasRoutes()
	if errors.Join(errWas, errNow, was.Opaque, now.Opaque) != nil || !renames || was.InternalSeparator != now.InternalSeparator {
		return false
	}
	for topic := range topics {
		if was.Target(topic) != now.Target(topic) {
			return false
		}
	}
	return true
}
