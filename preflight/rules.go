package preflight

import (
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ruleResults returns the results of the rules that package offsetmap applies during planning.
// A rule about partitions is skipped if the source is unknown. A rule that needs a plan is always skipped.
func (c *Case) ruleResults() (results []Result) {
	add := func(saw string, ids ...string) {
		for _, id := range ids {
			r := reporterOf(id)
			r.defaultObservation(saw)
			results = append(results, r.result())
		}
	}
	q, a := c.Question, c.Question.Attestations
	add(attestedAs("copyOnly", a.CopyOnly), checkid.AttestCopyOnly)
	add(attestedAs("flinkStopped", a.FlinkStopped), checkid.AttestFlinkStopped)
	add(attestedAs("predecessorStopped", a.PredecessorStopped), checkid.AttestPredecessorStopped)
	add(attestedAs("autoRestartOff", a.AutoRestartOff), checkid.AttestAutoRestartOff)
	add(attestedAs("sinkGuarantee", a.SinkGuarantee), checkid.AttestSinkGuarantee, checkid.AttestSinkNone)
	add(attestedAs("isolation", a.Isolation), checkid.AttestIsolation, checkid.PlanIsolationUnknown)
	add(attestedAs("checkpointing", a.Checkpointing), checkid.AttestCheckpointing)
	add(attestedAs("rollbackWindow", a.RollbackWindow), checkid.AttestRollbackWindow)
	add(attestedAs("maxDuplicates", a.MaxDuplicates), checkid.AttestMaxDuplicates)
	add("", checkid.SourceTopicRecreated, checkid.SourceLogTruncated)

	saw := func(applies bool, text string) string {
		if isKnown(c.Facts.Source) && applies {
			return text
		}
		return ""
	}
	positions, partitions := english.Count(len(q.Positions), "position"), english.Count(len(c.measured), "source partition")
	add(saw(true, positions+" compared with "+partitions),
		checkid.SourceOffsetExpired, checkid.SourceOffsetBeyondEnd, checkid.SourceOffsetAboveStable, checkid.SourceUnread,
		checkid.SourceUnreadEarliest, checkid.SourceUnreadExpired, checkid.SourceMarkerUnknown, checkid.SourcePositionMissing,
		checkid.SourcePartitionMissing, checkid.SourceNoPartition, checkid.SourceSplitBounded)
	add(saw(true, "offset ranges of "+partitions), checkid.SourceRangeUnknown, checkid.SourceRangeInconsistent, checkid.PlanDuplicatePartition)
	add(saw(true, "end offsets of "+english.Count(len(c.Facts.TargetTails), "target partition")), checkid.TargetEndUnknown)
	add(saw(true, english.Count(len(c.measured), "partition")+" of "+topicsCounted(len(c.Facts.Topics))),
		checkid.PlanPartitionInvalid, checkid.PlanTopicAmbiguous)
	add(saw(true, "positions from a "+string(q.Origin)), checkid.PlanOriginUnknown)
	add(saw(true, positions), checkid.PlanPositionInvalid, checkid.PlanDuplicatePosition)
	add(saw(len(q.Acceptances) > 0, english.Count(len(q.Acceptances), "waiver")), checkid.PlanAcceptanceUnused, checkid.PlanAcceptanceIncomplete)
	add(saw(c.own > 0, english.Count(c.own, "check")), checkid.PlanCheckInvalid)
	return results
}

func attestedAs[T any](name string, a *offsetmap.Attestation[T]) string {
	if a == nil {
		return ""
	}
	return fmt.Sprintf("%s: %v, attested by %s", name, a.Value, brief(a.By))
}
