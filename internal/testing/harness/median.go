package harness

import "slices"

// Median returns the middle value. Of an even number of values it returns the upper one, as Flink's side
// of the savepoint benchmark does.
func Median[T int64 | float64](all []T) T {
	return slices.Sorted(slices.Values(all))[len(all)/2]
}
