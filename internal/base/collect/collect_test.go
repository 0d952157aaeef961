package collect

import (
	"slices"
	"testing"
)

func TestInOrder_SortsTheKeysAndStopsEarly(t *testing.T) {
	var got []int
	for key, value := range InOrder(map[string]int{"c": 3, "a": 1, "b": 2}) {
		if key == "c" {
			break
		}
		got = append(got, value)
	}
	if want := []int{1, 2}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestSortedUniqueAndWithout_KeepTheirArgument(t *testing.T) {
	names := []string{"b", "a", "b"}
	if got, want := SortedUnique(names), []string{"a", "b"}; !slices.Equal(got, want) {
		t.Errorf("SortedUnique: got %q, want %q", got, want)
	}
	if got, want := Without(names, func(name string) bool { return name == "b" }), []string{"a"}; !slices.Equal(got, want) {
		t.Errorf("Without: got %q, want %q", got, want)
	}
	if want := []string{"b", "a", "b"}; !slices.Equal(names, want) {
		t.Errorf("the argument is now %q, want %q", names, want)
	}
}
