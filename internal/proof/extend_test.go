package proof

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

// targetWord draws a target that most often follows the beginning of an alphabet.
func targetWord(t *rapid.T) string {
	return string(rapid.SliceOfN(rapid.SampledFrom([]byte("ABCDEFGHabc012")), 0, 60).Draw(t, "target"))
}

// An end that advances to the last record gives the same result as an end that was there
// from the beginning.
func TestAnEndThatMovesOnIsTheLastOne(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		source := sourceWord(t)
		target := targetWord(t)
		s, g := word(source, sourceFrom), word(target, targetFrom)
		moved, fixed := comparerWith(withMovingEnd), comparerWith(withMovingEnd)
		ended := false
		for i, fed := 0, 0; i < len(s) || fed < len(g); {
			switch {
			case ended && rapid.Bool().Draw(t, "extend"):
				moved.Extend()
				ended = false
			case !ended && rapid.Bool().Draw(t, "end"):
				moved.End()
				ended = true
			}
			if i < len(s) && (fed == len(g) || rapid.Bool().Draw(t, "source first")) {
				moved.Source(s[i])
				fixed.Source(s[i])
				i++
			} else {
				moved.Target(g[fed])
				fixed.Target(g[fed])
				fed++
			}
		}
		if ended {
			moved.Extend()
		}
		for _, c := range []*Comparer{moved, fixed} {
			c.End()
			c.Settle(everything)
		}
		if d := cmp.Diff(fixed.Result(), moved.Result(), places); d != "" {
			t.Fatalf("source %q, target %q (-fixed +moved):\n%s", source, target, d)
		}
	})
}
