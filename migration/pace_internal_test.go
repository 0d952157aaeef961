package migration

import (
	"strings"
	"testing"
	"time"
)

func TestJudgePace(t *testing.T) {
	type task struct{ lag, sourceRate, copyRate int64 }
	for name, c := range map[string]struct {
		tasks []task
		want  string
	}{
		"a lag of one second":              {[]task{{1000, 1000, 1000}}, "The connector has caught up."},
		"a backlog that shrinks":           {[]task{{70_000, 1000, 2000}, {0, 5, 5}}, "The connector is 60000 records behind, and will catch up in about 1m0s."},
		"a backlog of an idle source":      {[]task{{2000, 0, 100}}, "will catch up in about 10s."},
		"a small lag that grows":           {[]task{{100, 1000, 900}}, "The connector falls behind: the target lacks 1100 records."},
		"a large lag that grows slowly":    {[]task{{200_000, 50_000, 49_500}}, "falls behind"},
		"a stall after a burst":            {[]task{{500, 0, 0}}, "falls behind"},
		"a hot task among those that gain": {[]task{{900_000, 1000, 21_000}, {90_000, 22_000, 20_000}}, "Task 1 of the connector falls behind"},
	} {
		var samples []paceSample
		for second := range int64(11) {
			s := paceSample{tasks: map[int]paceCounts{}, sourceAt: time.Unix(second, 0), targetAt: time.Unix(second, 0)}
			for id, task := range c.tasks {
				written, copied := task.lag+second*task.sourceRate, second*task.copyRate
				s.tasks[id] = paceCounts{written, copied, written - copied}
				s.paceCounts = s.plus(s.tasks[id])
			}
			samples = append(samples, s)
		}
		if got := judgePace(samples).String(); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
