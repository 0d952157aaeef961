package migration

import (
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
)

// A Limit is one reason why the outcome of a [PartitionProof] says less than "the target is an exact
// copy of the source from C on, and this watch has read all of it". It has the fields Kind, Count and
// Detail, and its String method describes it.
type Limit = proof.Limit

// A LimitKind identifies the kind of a [Limit]. Later versions may add kinds.
type LimitKind = proof.LimitKind

// The kinds of limits.
const (
	// LimitHidden means that an open transaction hides Count source offsets after the compared ones.
	LimitHidden = proof.LimitHidden
	// LimitOtherWriter means that another producer wrote Count target records.
	LimitOtherWriter = proof.LimitOtherWriter
	// LimitUnmatched means that Count target records equal no compared source record. They may be
	// another producer's, or copies of the source records that Detail names, such as expired ones.
	LimitUnmatched = proof.LimitUnmatched
	// LimitIgnored means that the parts of a record that Detail names were not compared.
	LimitIgnored = proof.LimitIgnored
	// LimitLatestValues means that only the latest value of each key was compared.
	LimitLatestValues = proof.LimitLatestValues
	// LimitCompactedTarget means that the target is compacted and the source is not, so the target
	// keeps only the latest record of each key.
	LimitCompactedTarget = proof.LimitCompactedTarget
	// LimitResumed means that Count records were not read, because an earlier watch has compared them.
	LimitResumed = proof.LimitResumed
	// LimitRepaired means that the duplicates that a repair has caused are not counted.
	LimitRepaired = proof.LimitRepaired
	// LimitAdopted means that duplicates from before an adoption, or before the loss of the state topic, are not counted.
	LimitAdopted = proof.LimitAdopted
	// LimitDeletedStart means that Count of the source's first offsets were not compared, usually because retention had removed them.
	LimitDeletedStart = proof.LimitDeletedStart
	// LimitUnchecked means that a topic that was recreated after an earlier watch or round would go
	// unnoticed. The brokers have no topic ids, and the records that could tell are gone.
	LimitUnchecked = proof.LimitUnchecked
)

// Limits describes the limits of all partitions, each once, as clauses for a verdict line.
func (p *Proof) Limits() []string {
	var all proof.LimitSummary
	for _, one := range p.Partitions {
		all.Add(one.Topic, one.Limits)
	}
	return all.Clauses()
}

// limitsOf returns all limits of a partition's report.
func limitsOf(r proof.PartitionReport, foreign verify.Explanation) (limits []Limit) {
	if r.Untimed {
		limits = append(limits, Limit{Kind: LimitIgnored, Detail: "timestamp"})
	}
	limits = append(limits, r.Limits...)
	switch n := r.Counts.Foreign; {
	case n == 0:
	case r.Compacted:
		limits = append(limits, Limit{Kind: LimitUnmatched, Count: n, Detail: "compacted records"})
	case r.SourceExpired > 0, foreign == verify.EarlierCopies:
		limits = append(limits, Limit{Kind: LimitUnmatched, Count: n, Detail: "expired records"})
	default:
		limits = append(limits, Limit{Kind: LimitOtherWriter, Count: n})
	}
	return limits
}
