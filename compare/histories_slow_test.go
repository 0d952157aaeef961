//go:build slow && !race

package compare_test

import "testing"

// The race detector would make this test about ten times slower.
func TestManyHistoriesAgreeWithTheOracle(t *testing.T) {
	t.Parallel()
	compareWithOracle(t, 5120)
}

func TestManyLivesAgreeWithTheOracle(t *testing.T) {
	t.Parallel()
	compareLives(t, 2400)
}
