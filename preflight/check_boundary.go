package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// boundaryChecks say which records around C are on the target.
var boundaryChecks = judges{
	checkid.BoundaryNotLookedAt: func(c *Case, r *Reporter) {
		if c.Facts.Surroundings == nil {
			r.Warn("", "not proven: the facts are from Probe.Observe, so the checks against lost and expiring records were skipped")
		} else if !c.Facts.searched() {
			r.Warn("", "not proven: the target was not searched for the records around the cutover offset")
		}
	},
	checkid.BoundaryDeliveredEvidence: boundary(deliveredEvidence),
	checkid.BoundaryNotDelivered:      byTopic(boundary(notDelivered)),
	checkid.BoundaryDeliveredBeyond:   byTopic(boundary(deliveredBeyond)),
	checkid.BoundaryUnproven:          byTopic(boundary(unproven)),
	checkid.BoundaryCannotTell:        byTopic(boundary(blockOutcome(CannotTell))),
	checkid.BoundaryContentChanged:    contentChanged,
	checkid.BoundaryReEncoded:         reportChanges,
	checkid.BoundaryNotCarried:        reportChanges,
	checkid.BoundaryKeyOrder:          keyOrder,
}.observing(sawBoundary)

// errNoNames means that the target name of a source topic is unknown.
var errNoNames = errors.New("the target topic names are unknown without the connector's config")

// deliverySurvey searches the target for the records around each position, if all facts
// that the search needs are known. The tails are [DeliveryRequest.TargetTails].
func (p Probe) deliverySurvey(ctx context.Context, f Facts, s *Surroundings, tails byPartition[Tail]) {
	setAbsent(&s.Delivery)
	if p.Delivery == nil {
		return
	}
	info, exists := f.Connector.Get()
	err := cmp.Or(f.Source.Err(), f.Target.Err())
	if !exists {
		err = cmp.Or(f.Connector.Err(), errNoNames)
	}
	positions, names := f.searchPositions(p.Positions, p.Isolation), map[string]string{}
	for _, at := range positions {
		if err == nil {
			names[at.Topic], err = TargetTopic(info.Config, at.Topic)
		}
	}
	var found byPartition[Delivery]
	if err == nil {
		found, err = p.Delivery.Deliveries(ctx, DeliveryRequest{
			Positions: positions, Ranges: f.Ranges, Isolation: p.Isolation, Sample: p.Sample, Running: p.Running,
			TargetTails: tails, TargetTopic: func(topic string) string { return names[topic] },
			MayBeCompacted: mayBeCompacted(s.TargetConfigs), SourceMayBeCompacted: mayBeCompacted(s.SourceConfigs),
		})
	}
	s.Delivery = fact(found, err)
}

// searchPositions returns the positions that can be searched for, plus a position without C for
// each source partition that has none.
func (f Facts) searchPositions(positions []offsetmap.Position, level offsetmap.Isolation) []offsetmap.Position {
	named := byPartition[bool]{}
	var out []offsetmap.Position
	for _, p := range positions {
		if !named[p.TopicPartition] && f.canSearch(p, level) {
			out = append(out, p)
		}
		named[p.TopicPartition] = true
	}
	for tp := range f.Ranges {
		if !named[tp] {
			out = append(out, offsetmap.Position{TopicPartition: tp})
		}
	}
	slices.SortFunc(out, func(a, b offsetmap.Position) int { return a.Compare(b.TopicPartition) })
	return out
}

// canSearch reports whether the source has or had the records before a position. Any
// other position is reported by a rule that cannot be waived.
func (f Facts) canSearch(p offsetmap.Position, level offsetmap.Isolation) bool {
	r, exists := f.Ranges[p.TopicPartition]
	readable := r.End
	if level == offsetmap.ReadCommitted {
		readable = r.Stable
	}
	return exists && p.Next.Compare(readable) <= 0 // no offset is before every offset
}

// mayBeCompacted treats a topic whose cleanup.policy is unknown as compacted.
func mayBeCompacted(settings offsetmap.Fact[map[string]Settings]) func(string) bool {
	topics := valueOf(settings)
	return func(topic string) bool {
		policy, told := topics[topic]["cleanup.policy"]
		return !told || strings.Contains(policy, "compact")
	}
}

// partitionDelivery holds the search results for one partition.
type partitionDelivery struct {
	offsetmap.TopicPartition
	Delivery
}

// boundary wraps a check of the search results. If a fact that the search needs is
// missing, the check is skipped, and the check for that fact blocks without a waiver.
func boundary(judge func(*Case, []partitionDelivery, *Reporter)) checkFunc {
	return needsFacts(Facts.connectorAndClustersKnown, func(c *Case, s *Surroundings, r *Reporter) {
		if s.Delivery.IsAbsent() || !isKnown(c.policy) {
			r.NotAsked()
			return
		}
		found := valueOf(s.Delivery)
		var all []partitionDelivery
		for _, tp := range collect.KeysInOrder(found) {
			d := found[tp]
			if d.Outcome != Delivered && c.Question.reformats(tp.Topic) {
				d.Outcome = reformatted
			}
			all = append(all, partitionDelivery{tp, d})
		}
		judge(c, all, r)
	})
}

// perTopic merges the sorted results into one for each topic, for the fields that describe a whole topic.
func perTopic(all []partitionDelivery) (topics []partitionDelivery) {
	for i, d := range all {
		if i == 0 || d.Topic != all[i-1].Topic {
			d.Moved = slices.Clone(d.Moved)
			topics = append(topics, d)
			continue
		}
		topic := &topics[len(topics)-1]
		topic.Keyed += d.Keyed
		topic.Moved = append(topic.Moved, d.Moved...)
	}
	return topics
}

func deliveredEvidence(_ *Case, all []partitionDelivery, r *Reporter) {
	for _, d := range perTopic(all) {
		r.Saw(d.Topic, "read %s (%s) around the cutover offset from the source and the target",
			english.Count(d.ReadRecords, "record"), english.Count(d.ReadBytes, "byte"))
	}
	n := map[DeliveryOutcome]int{}
	var looked int64
	for _, d := range all {
		n[d.Outcome]++
		if d.Outcome == Delivered {
			looked += d.Looked
		}
	}
	if n[Delivered] > 0 {
		r.Info("", "in %d of %s, the last records before the cutover offset (%d in total) were found on the target; %s no record before that offset",
			n[Delivered], english.Count(len(all), "partition"), looked, english.Phrase(n[NothingBefore], "partition has", "partitions have"))
	}
}

func notDelivered(_ *Case, all []partitionDelivery, r *Reporter) {
	for _, d := range all {
		if d.Outcome != NotDelivered {
			continue
		}
		why := ""
		if d.Reason != "" {
			why = ": " + d.Reason
		}
		r.Block(withCount(d, d.Missing), "of the last %s before the cutover offset in %s, %d %s not on the target%s",
			english.Count(d.Looked, "record"), d.TopicPartition, d.Missing, english.Agree(d.Missing, "is", "are"), why)
	}
}

// withCount returns a scope that includes a number.
func withCount[N int64 | uint64](subject fmt.Stringer, n N) string {
	return fmt.Sprintf("%s:%d", subject, n)
}

func deliveredBeyond(c *Case, all []partitionDelivery, r *Reporter) {
	var sum int64
	for _, d := range all {
		sum += d.Beyond
	}
	most := c.forecast().AtMost // the upper bound for all partitions, if the search reached its limits
	allowed := c.Question.Attestations.MaxDuplicates
	for _, d := range all {
		if d.Beyond == 0 {
			continue
		}
		many, total, bound := fmt.Sprint(d.Beyond, " of"), sum, ""
		if d.BeyondAtLeast {
			many = "at least"
			total = most
			bound = "at most "
		}
		which := many + " the first " + english.Count(d.Ahead, "record")
		if d.Ahead == 1 {
			which = "the first record"
		}
		text := fmt.Sprintf("%s from the cutover offset onward (%s) of %s %s already on the target and would be duplicated",
			which, english.Count(d.BeyondBytes, "byte"), d.TopicPartition, english.Agree(d.Beyond, "is", "are"))
		if scope := withCount(d, d.Beyond); allowed == nil {
			r.Block(scope, "%s; maxDuplicates is not attested", text)
		} else {
			r.blockIf(total > allowed.Value)(scope, "%s; the total for all partitions is %s%d, and maxDuplicates allows %d", text, bound, total, allowed.Value)
		}
	}
}

func unproven(c *Case, all []partitionDelivery, r *Reporter) {
	found, known := needs(r, "", c.Facts.Surroundings.Delivery)
	if !known {
		return
	}
	for _, d := range all {
		switch d.Outcome {
		case Delivered, NothingBefore, NotDelivered, ContentChanged, CannotTell, reformatted:
		case Unproven:
			r.Unmade(d.String(), errors.New(d.Reason))
		default:
			r.unmadef(d.String(), "the search returned the unknown outcome %q", d.Outcome)
		}
	}
	for _, p := range c.Facts.searchPositions(c.Question.Positions, c.Question.isolation()) {
		if _, searched := found[p.TopicPartition]; !searched {
			r.unmadef(p.String(), "the search for copies on the target returned no result for this partition")
		}
	}
}

// blockOutcome returns a check that reports each partition with the outcome.
func blockOutcome(outcome DeliveryOutcome) func(*Case, []partitionDelivery, *Reporter) {
	return func(_ *Case, all []partitionDelivery, r *Reporter) {
		for _, d := range all {
			if d.Outcome == outcome {
				r.Block(d.String(), "%s", d.Reason)
			}
		}
	}
}

// reformatted replaces the outcomes of a topic for which [Question.reformats] is true.
const reformatted DeliveryOutcome = "reformatted"

// reformats reports whether the assessment or a waiver says that the job's format changes the topic's
// values. The search cannot find such copies, so one finding replaces its results.
func (q Question) reformats(topic string) bool {
	return q.assessedReformat(topic) || q.hasWaiver(checkid.BoundaryContentChanged, topic+sample.FormatScope)
}

func (q Question) assessedReformat(topic string) bool {
	return slices.ContainsFunc(q.Assessed, func(f offsetmap.Finding) bool { return f.Scope == topic+sample.FormatScope })
}

func contentChanged(c *Case, r *Reporter) {
	byTopic(boundary(blockOutcome(ContentChanged)))(c, r)
	for _, topic := range c.Facts.Topics {
		if c.Question.reformats(topic) && !c.Question.assessedReformat(topic) {
			r.Block(topic+sample.FormatScope, "the job's format changes the values of %s, so the target cannot show that the job delivered its last records", topic)
		}
	}
}

func keyOrder(c *Case, r *Reporter) {
	for _, topic := range c.Facts.Topics {
		if c.Question.Sampled.Copies[topic].MovesKeys {
			r.Block(topic, "the job writes keys to other target partitions than MirrorMaker 2 will use")
		}
	}
	boundary(lastKeysMoved)(c, r)
}

// lastKeysMoved judges the topics without a large sample by their last records.
func lastKeysMoved(c *Case, all []partitionDelivery, r *Reporter) {
	for _, d := range perTopic(all) {
		if _, sampled := c.Question.Sampled.Copies[d.Topic]; sampled {
			continue
		}
		r.Saw(d.Topic, "%s with a key", english.Count(d.Keyed, "record"))
		if keys := collect.SortedUnique(d.Moved); len(keys) > 0 {
			r.Block(d.Topic, "among %s with a key, %s in a different target partition than MirrorMaker 2 will use: %s",
				english.Count(d.Keyed, "sampled record"), english.Phrase(len(keys), "key is", "keys are"), english.List(keys, maxListed))
		}
	}
}

// downgradeSinkNone lowers the finding that the sink has no delivery guarantee to a warning
// if the last records before each C were found on the target.
func (c *Case) downgradeSinkNone(findings []offsetmap.Finding) {
	i := slices.IndexFunc(findings, isOf(offsetmap.CheckSinkNone))
	switch {
	case i < 0 || !c.Facts.searched():
	case c.Question.Attestations.SinkGuarantee.By == offsetmap.ByObservation:
		// The guarantee is unknown, not none. The search blocks for each partition in doubt.
		findings[i].Severity = offsetmap.Info
		findings[i].Detail = "Flink does not show the sink's delivery guarantee, so the boundary/ checks decide whether the job delivered its last records"
	case c.allDelivered():
		findings[i].Severity = offsetmap.Warn
		findings[i].Detail = "the sink has no delivery guarantee, but the last records before each cutover offset were found on the target"
	}
}

// allDelivered reports whether every partition of the migration was searched and no
// record before C is in doubt.
func (c *Case) allDelivered() bool {
	found := valueOf(c.Facts.around().Delivery) // empty if there was no search, or if it has failed
	for tp := range c.measured {
		if d := found[tp]; d.Outcome != Delivered && d.Outcome != NothingBefore {
			return false
		}
	}
	return len(c.measured) > 0
}
