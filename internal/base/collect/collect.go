// Package collect has the operations on lists and maps that take several calls of the
// standard library. None of them changes its argument.
package collect

import (
	"cmp"
	"iter"
	"maps"
	"slices"
)

// SortedKeys returns the keys of m in ascending order, or nil if there are none.
func SortedKeys[K cmp.Ordered, V any](m map[K]V) []K {
	if len(m) == 0 {
		return nil
	}
	keys := slices.AppendSeq(make([]K, 0, len(m)), maps.Keys(m))
	slices.Sort(keys)
	return keys
}

// A Key is a type such as a partition, which defines its own order.
type Key[K any] interface {
	comparable
	Compare(K) int
}

// KeysInOrder is like [SortedKeys], for keys that define their own order.
func KeysInOrder[K Key[K], V any](m map[K]V) []K { return slices.SortedFunc(maps.Keys(m), K.Compare) }

// InOrder iterates over m in the ascending order of its keys.
func InOrder[K cmp.Ordered, V any](m map[K]V) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		for _, key := range SortedKeys(m) {
			if !yield(key, m[key]) {
				return
			}
		}
	}
}

// SortedUnique returns each of the names once, in ascending order, or nil if there are none.
func SortedUnique(names []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// Without returns a copy of all without the items for which drop is true.
func Without[T any](all []T, drop func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), drop)
}

// NonNil returns a copy of list that is not nil, so that JSON has [] for an empty one, and not null.
func NonNil[T any](list []T) []T { return append([]T{}, list...) }
