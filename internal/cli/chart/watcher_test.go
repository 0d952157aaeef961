package chart

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestIsStuck_OnlyIfARoundIsOverdue(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var p Pod
		for _, c := range []struct {
			after time.Duration
			want  bool
		}{{time.Hour + longestRound, false}, {3 * time.Hour, true}, {0, false}} {
			p.expectRound(time.Hour)
			time.Sleep(c.after)
			if got := p.IsStuck(); got != c.want {
				t.Errorf("%s after an hourly round: got %t, want %t", c.after, got, c.want)
			}
		}
	})
}
