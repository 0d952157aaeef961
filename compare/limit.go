package compare

import (
	"context"
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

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
	// another producer's, or copies of the source records that Detail names, such as deleted ones.
	LimitUnmatched = proof.LimitUnmatched
	// LimitIgnored means that the parts of a record that Detail names were not compared.
	LimitIgnored = proof.LimitIgnored
	// LimitEqualJSON means that JSON values were compared by content, and not as bytes.
	LimitEqualJSON = proof.LimitEqualJSON
	// LimitLatestValues means that only the latest value of each key was compared.
	LimitLatestValues = proof.LimitLatestValues
	// LimitCompactedTarget means that the target is compacted and the source is not, so the target
	// keeps only the latest record of each key.
	LimitCompactedTarget = proof.LimitCompactedTarget
	// LimitAnyOrder means that the partitions and the order of the records were not compared.
	LimitAnyOrder = proof.LimitAnyOrder
	// LimitEqualRecords means that the target has duplicates, and the source has equal records or may
	// have had them. A duplicate can then stand in for an equal record that was lost.
	LimitEqualRecords = proof.LimitEqualRecords
	// LimitResumed means that Count records were not read, because an earlier run has compared them.
	LimitResumed = proof.LimitResumed
	// LimitDeletedStart means that the source has deleted Count offsets before the compared ones.
	// Nothing shows whether they were copied.
	LimitDeletedStart = proof.LimitDeletedStart
	// LimitNotFound means that the partition has records in [Counts.NotFound].
	LimitNotFound = proof.LimitNotFound
	// LimitUnchecked means that a topic that was recreated after an earlier run or round would go
	// unnoticed. The brokers have no topic ids, and the records that could tell are gone.
	LimitUnchecked = proof.LimitUnchecked
	// LimitUnknownSettings means that the brokers did not report a topic's settings. Detail says
	// what was assumed.
	LimitUnknownSettings = proof.LimitUnknownSettings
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
func (p *Partition) limitsOfMethod(r *Report) (limits []Limit) {
	ignored := p.Ignored
	if p.Method == AnyPartition {
		ignored &^= IgnorePartition // LimitAnyOrder says so
	}
	if ignored != 0 {
		limits = append(limits, Limit{Kind: LimitIgnored, Detail: ignored.String()})
	}
	for _, name := range r.IgnoredHeaders {
		limits = append(limits, Limit{Kind: LimitIgnored, Detail: "the header " + escape.Name(name)})
	}
	if r.EqualJSON {
		limits = append(limits, Limit{Kind: LimitEqualJSON})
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

// explainExtra says who wrote the extra records of a topic's complete partitions. In an incomplete
// partition, they may also be altered or repartitioned copies.
func (r *round) explainExtra(topic []*Partition, hasAbortedCopies bool) {
	var ofTopic []string
	complete := true
	for _, p := range topic {
		ofTopic = append(ofTopic, r.uncompared(p)...)
		complete = complete && p.isComplete()
	}
	ofTopic = collect.SortedUnique(ofTopic)
	for _, p := range topic {
		kinds := r.uncompared(p)
		if p.Ignored&IgnorePartition != 0 {
			kinds = ofTopic
		}
		switch {
		case p.Extra == 0, p.Outcome != Proven && !complete:
		case hasAbortedCopies && p.Method == InOrder && p.Extra <= p.To-p.From-p.Records: // a finding names them
		case len(kinds) == 0:
			p.Limits = append(p.Limits, Limit{Kind: LimitOtherWriter, Count: p.Extra})
		default:
			p.Limits = append(p.Limits, Limit{Kind: LimitUnmatched, Count: p.Extra, Detail: strings.Join(kinds, " or ") + " records"})
		}
	}
}

// uncompared lists the kinds of source records that were not compared, and whose copies count as extra.
func (r *round) uncompared(p *Partition) (kinds []string) {
	log, compacted := r.source.logs[p.source()], r.source.engine.Topics[p.Topic].Compacted
	hasGaps := p.Records < p.To-p.From
	if hasGaps && !r.ReadUncommitted && !compacted && p.Method != LatestValue {
		kinds = append(kinds, "aborted")
	}
	if mayBeCompacted := hasGaps && r.source.undescribed[p.Topic] != nil; compacted || mayBeCompacted {
		kinds = append(kinds, "compacted")
	}
	if p.From > log.start {
		kinds = append(kinds, "earlier")
	}
	if log.start > 0 {
		kinds = append(kinds, "deleted")
	}
	return kinds
}

// explainStart counts what precedes the compared offsets of a partition.
func (r *round) explainStart(p *Partition) {
	if p.progress == nil {
		return
	}
	logStart := r.source.logs[p.source()].start
	p.Expired = p.deleted
	p.NotFound = p.progress.notFoundSince(logStart)
	if p.found.BlamesRemoval && p.unexcused != "" {
		p.Reason = fmt.Sprintf("the target lacks %s, and nothing shows that it has deleted their copies: %s", english.Count(p.Unprovable, "record"), p.unexcused)
		if first := offsetOf(p.found.First.Source); first > p.From {
			p.Reason += fmt.Sprintf("; the target begins at source offset %d", first)
		}
	}
	if p.NotFound > 0 {
		p.Limits = append(p.Limits, Limit{Kind: LimitNotFound})
	}
	beginsAtSince := !r.Since.IsZero() && p.From > logStart
	if deleted := min(logStart, p.From); deleted > 0 && !beginsAtSince {
		p.Limits = append(p.Limits, Limit{Kind: LimitDeletedStart, Count: deleted})
	}
}

// explain completes the counts and the limits of all partitions, once they are compared.
func (r *round) explain(ctx context.Context, isInterrupted bool) {
	byTopic := map[string][]*Partition{}
	for i := range r.report.Partitions {
		p := &r.report.Partitions[i]
		r.explainStart(p)
		r.remember(p, isInterrupted)
		r.explainHidden(p)
		p.Limits = append(p.Limits, r.limitsOfSettings(p)...)
		byTopic[p.Topic] = append(byTopic[p.Topic], p)
	}
	topics := collect.SortedKeys(byTopic)
	hasAbortedCopies := make([]bool, len(topics))
	parallel.Each(len(topics), logsAtOnce, func(i int) { hasAbortedCopies[i] = r.hasAbortedCopies(ctx, byTopic[topics[i]]) })
	for i, topic := range topics {
		r.explainExtra(byTopic[topic], hasAbortedCopies[i])
		r.findDifferences(byTopic[topic])
		r.findAborted(byTopic[topic], hasAbortedCopies[i])
	}
	r.findNotCopied()
}
