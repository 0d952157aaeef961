// Package english formats counts and short lists for messages.
package english

import (
	"fmt"
	"slices"
	"strings"
)

// Integer is the type of a count.
type Integer interface {
	~int | ~int16 | ~int32 | ~int64 | ~uint16 | ~uint32 | ~uint64
}

// Count returns n and a noun whose plural ends in "s": "1 record", "2 records".
func Count[N Integer](n N, noun string) string {
	return Phrase(n, noun, noun+"s")
}

// Phrase returns n and the words that agree with it: "1 batch is", "2 batches are".
func Phrase[N Integer](n N, one, many string) string {
	return fmt.Sprintf("%d %s", n, Agree(n, one, many))
}

// Agree returns only the words that agree with n: "is", "are".
func Agree[N Integer](n N, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// List returns at most limit items, in their order, and counts the rest: "a, b, c and 4 more".
func List[T any](items []T, limit int) string {
	first := make([]string, min(len(items), limit))
	for i := range first {
		first[i] = fmt.Sprint(items[i])
	}
	return join(first, len(items))
}

// Join returns all items, separated by commas.
func Join[T any](items []T) string { return List(items, len(items)) }

// Few is a [List] of at most five distinct names, sorted.
func Few(names []string) string {
	return List(slices.Compact(slices.Sorted(slices.Values(names))), 5)
}

// ListBuilder builds a [List] of at most ten items, and does not format or keep the rest.
// The zero value is an empty list.
type ListBuilder struct {
	// N is the number of items that were added.
	N     int
	first []string
}

// Add adds one item.
func (l *ListBuilder) Add(format string, args ...any) {
	l.N++
	if l.N <= 10 {
		l.first = append(l.first, fmt.Sprintf(format, args...))
	}
}

func (l *ListBuilder) String() string { return join(l.first, l.N) }

func join(first []string, total int) string {
	text := strings.Join(first, ", ")
	if more := total - len(first); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
