package preflight_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/preflight"
)

// deliveredLab is a healthy lab whose job has delivered every record before its positions.
func deliveredLab(t *testing.T) *lab {
	t.Helper()
	l := newLab(t, setup{})
	l.deliver("orders", 0, 0, 5)
	l.deliver("orders", 1, 0, 10)
	return l
}

func (l *lab) followRecipe() preflight.Report {
	return preflight.Judge(l.probe.SurveyFor(l.t.Context(), l.question), l.question)
}

func TestSurveyFor_FindsRecordsThatTheSinkLost(t *testing.T) {
	t.Parallel()
	l := deliveredLab(t)
	if r := l.followRecipe(); r.Err() != nil || len(found(r, "boundary/not-looked-at")) > 0 {
		t.Fatalf("want a complete copy to be searched and to pass: %v", r.Findings)
	}
	l.produce("orders", 0, 55)
	l.setPosition(65)
	if r := l.followRecipe(); r.Err() == nil || r.Rows != nil || len(found(r, "boundary/not-delivered")) != 1 {
		t.Errorf("60 records are lost, want boundary/not-delivered to block: %v", r.Findings)
	}
}

func TestSurveyFor_BlocksIfItCannotSearchTheTarget(t *testing.T) {
	t.Parallel()
	l := deliveredLab(t)
	for want, options := range map[string][]kgo.Opt{"needs Probe.TargetOptions": nil, "reach cluster source-1": l.probe.SourceOptions} {
		l.probe.TargetOptions = options
		r := l.followRecipe()
		if f := found(r, "boundary/unproven"); r.Err() == nil || len(f) != 1 || !strings.Contains(f[0].Detail, want) {
			t.Errorf("want boundary/unproven with %q: %v", want, r.Findings)
		}
	}
}

func TestJudge_WarnsThatObserveSkipsTheChecksAgainstLoss(t *testing.T) {
	t.Parallel()
	l := newLab(t, setup{})
	f := found(preflight.Judge(l.probe.Observe(t.Context()), l.question), "boundary/not-looked-at")
	if len(f) != 1 || !strings.Contains(f[0].Detail, "Probe.Observe") {
		t.Errorf("want one warning that names Probe.Observe: %v", f)
	}
}
