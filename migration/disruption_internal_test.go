package migration

import (
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestOtherWritersLeavesOutForeignRecordsThatAreExpected(t *testing.T) {
	t.Parallel()
	planned := offsetmap.TopicPartition{Topic: "orders"}
	for name, c := range map[string]struct {
		report proof.PartitionReport
		waiver offsetmap.Acceptance
		want   int64
	}{
		"an unknown producer":        {report: proof.PartitionReport{Source: planned}, want: 3},
		"a waiver for another topic": {proof.PartitionReport{Source: planned}, offsetmap.Acceptance{Check: "target/other-writers", Scope: "audit"}, 3},
		"a waiver for the topic":     {proof.PartitionReport{Source: planned}, offsetmap.Acceptance{Check: "target/other-writers", Scope: "orders"}, 0},
		"a waiver for moved ends":    {proof.PartitionReport{Source: planned}, offsetmap.Acceptance{Check: "target/ends-moved", Scope: "*", By: "li", Reason: "audits"}, 0},
		"a compacted source":         {report: proof.PartitionReport{Source: planned, Compacted: true}},
		"an expired source":          {report: proof.PartitionReport{Source: planned, SourceExpired: 3}},
		"an added partition":         {report: proof.PartitionReport{Source: offsetmap.TopicPartition{Topic: "orders", Partition: 1}}},
	} {
		plan := new(offsetmap.Plan)
		plan.Body.Rows, plan.Body.Acceptances = []offsetmap.Row{{TopicPartition: planned, TargetTopic: "orders"}}, []offsetmap.Acceptance{c.waiver}
		c.report.Target, c.report.Counts.Foreign = c.report.Source, 3
		if got, _ := proofOf(plan, proof.Report{Partitions: []proof.PartitionReport{c.report}}).otherWriters(); got != c.want {
			t.Errorf("%s: %d records of another writer, want %d", name, got, c.want)
		}
	}
}
