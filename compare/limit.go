package compare

import "github.com/flinkmm2/flinkmm2/internal/proof"

// A Limit is one reason why the outcome of a partition says less than "the target is an exact copy
// of the source, and this run has read all of it". It has the fields Kind, Count and Detail, and
// its String method describes it.
type Limit = proof.Limit

// A LimitKind identifies the kind of a [Limit]. Later versions may add kinds.
type LimitKind = proof.LimitKind

// The kinds of limits.
const (
	// LimitHidden means that an open transaction hides Count source offsets.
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
	// LimitAnyOrder means that the order of the records was not compared.
	LimitAnyOrder = proof.LimitAnyOrder
	// LimitResumed means that Count records were not read, because an earlier run has compared them.
	LimitResumed = proof.LimitResumed
)

// Limits describes the limits of all partitions, each once, as clauses for a verdict line.
func (r *Report) Limits() []string {
	var all proof.LimitSummary
	for _, p := range r.Partitions {
		all.Add(p.Topic, p.Limits)
	}
	return all.Clauses()
}

// limitsOfMethod returns the limits that follow from how the partition is compared.
func (p *Partition) limitsOfMethod() (limits []Limit) {
	if p.Ignored != 0 {
		limits = append(limits, Limit{Kind: LimitIgnored, Detail: p.Ignored.String()})
	}
	switch p.Method {
	case LatestValue:
		limits = append(limits, Limit{Kind: LimitLatestValues})
	case AnyPartition:
		limits = append(limits, Limit{Kind: LimitAnyOrder})
	case InOrder:
	}
	return limits
}
