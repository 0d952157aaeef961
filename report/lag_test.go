package report_test

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/report"
)

// lagOfProof moves the lag of a whole report into the proof, where a watch stores it.
func lagOfProof(s *report.Sources) {
	for _, p := range s.Lag {
		s.Proof.Lag = append(s.Proof.Lag, migration.LagPoint{At: p.At, MeasuredAt: p.At.Time, Lag: p.Lag})
	}
	s.Lag = nil
}

const lagSentence = "the highest of 41 measurements was 11,200, and the last was 7 at 2026-03-01T12:59:00Z"

func TestTheLagOfAProofIsDrawnAndReported(t *testing.T) {
	t.Parallel()
	s := whole(t)
	lagOfProof(&s)
	for form, text := range readable(t, newDocument(t, s)) {
		if !strings.Contains(text, lagSentence) {
			t.Errorf("%s does not say %q", form, lagSentence)
		}
	}
}

func TestTheChartBeginsAtTheStop(t *testing.T) {
	t.Parallel()
	d := newDocument(t, cutOver(t))
	var got []int64
	for _, p := range d.Lag {
		got = append(got, p.Lag)
	}
	if diff := cmp.Diff([]int64{2260, 2400, 3000, 1500, 0}, got); diff != "" {
		t.Errorf("the plan, the start, the first copy and the watch (-want +got)\n%s", diff)
	}
	// The axis has 4.2 s in 420 pixels from x = 70, and 3,000 records in 170 pixels from y = 190.
	page := written(t, d.WriteHTML)
	for _, want := range []string{`<polyline points="120.0,61.9 150.0,54.0 195.0,20.0 290.0,105.0 490.0,190.0">`, `<rect class="pause" x="70.0" y="20" width="125.0"`} {
		if !strings.Contains(page, want) {
			t.Errorf("the page has no %s", want)
		}
	}
}

// The first release stored the progress of the comparison under the name lag.
func TestTheProgressOfAComparisonIsNotChartedAsLag(t *testing.T) {
	t.Parallel()
	const released = "../internal/testing/compat/testdata/544b173/"
	plan, err := migration.ReadPlan(released + "plan.json")
	if err != nil {
		t.Fatal(err)
	}
	proof, err := migration.ReadProof(released + "proof.json")
	if err != nil || len(proof.Lag) < 2 {
		t.Fatal(err, proof)
	}
	raw, err := os.ReadFile(released + "report.json")
	if err != nil {
		t.Fatal(err)
	}
	var stored report.Document
	if err := offsetmap.DecodeKind(raw, report.Kind, &stored); err != nil {
		t.Fatal(err)
	}
	for _, d := range []*report.Document{&stored, newDocument(t, report.Sources{Plan: plan, Proof: proof, At: made})} {
		for form, text := range readable(t, d) {
			if strings.Contains(text, "<polyline") || strings.Contains(text, "Replication lag") {
				t.Errorf("%s shows a lag that was not measured", form)
			}
		}
	}
}
