package preflight

import (
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// The job copies 100 records a second, and takes a checkpoint every 30 seconds.
func TestReportDuplicates_EstimatesThemForEachWayToStop(t *testing.T) {
	end, err := offsetmap.Next(1000)
	if err != nil {
		t.Fatal(err)
	}
	facts := Facts{
		Flink: offsetmap.Known(flinkrest.Evidence{CheckpointConfig: offsetmap.Known(flinkrest.CheckpointConfig{Interval: offsetmap.Known(30 * time.Second)})}),
		Surroundings: &Surroundings{
			Delivery: offsetmap.Known(map[offsetmap.TopicPartition]Delivery{}),
			Movement: offsetmap.Known(Movement{Over: 10 * time.Second, Target: map[offsetmap.TopicPartition]Moved{{Topic: "orders"}: {From: offset0, To: end}}}),
		},
	}
	exactlyOnce := []flinkstate.Sink{{TransactionalIDs: []string{"sink-1"}}}
	for _, c := range []struct {
		stop           StopMethod
		sinks          []flinkstate.Sink
		severity, text string
	}{
		{StopByREST, exactlyOnce, "warn", "up to about 200 records"},
		{StopByCancel, nil, "warn", "up to about 200 records"},
		{StopByCancel, exactlyOnce, "block", "up to about 3200 records will be duplicated, but maxDuplicates allows 1000"},
		{StopByOthers, nil, "block", "up to about 3200 records"},
	} {
		q := Question{Running: true, Stop: c.stop, Sinks: c.sinks}
		q.Attestations.MaxDuplicates = offsetmap.Attest(int64(1000), "li", "agreed")
		got, _ := findings(func(r *Reporter) { (&Case{Facts: facts, Question: q}).afterStop().reportDuplicates(r, "", "the cause") })
		if len(got) != 1 || !strings.HasPrefix(got[0], c.severity) || !strings.Contains(got[0], c.text) {
			t.Errorf("stop %q with the sinks %v: got %q, want %s with %q", c.stop, c.sinks, got, c.severity, c.text)
		}
	}
}
