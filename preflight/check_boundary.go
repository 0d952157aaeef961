package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// boundaryChecks say which records around C are on the target.
var boundaryChecks = judges{
	checkid.BoundaryNotLookedAt: needsSurroundings(func(_ *Case, s *Surroundings, r *Reporter) {
		if s.Delivery.IsAbsent() {
			r.Warn("", "not proven: the target was not searched for the records around the cutover offset")
		}
	}),
	checkid.BoundaryDeliveredEvidence: boundary(deliveredEvidence),
	checkid.BoundaryNotDelivered:      boundary(byTopic(notDelivered)),
	checkid.BoundaryDeliveredBeyond:   boundary(byTopic(deliveredBeyond)),
	checkid.BoundaryUnproven:          boundary(byTopic(unproven)),
	checkid.BoundaryCannotTell:        boundary(byTopic(cannotTell)),
	checkid.BoundaryContentChanged:    boundary(byTopic(contentChanged)),
	checkid.BoundaryReEncoded:         boundary(reencoded),
	checkid.BoundaryNotCarried:        boundary(notPreserved),
	checkid.BoundaryKeyOrder:          boundary(keyOrder),
}.observing(sawBoundary)

// errNoNames means that the target name of a source topic is unknown.
var errNoNames = errors.New("the target topic names are unknown without the connector's config")

// deliverySurvey searches the target for the records around each position, if all facts
// that the search needs are known. The tails are [DeliveryRequest.TargetTails].
func (p Probe) deliverySurvey(ctx context.Context, f Facts, s *Surroundings, tails map[offsetmap.TopicPartition]Tail) {
	s.Delivery = offsetmap.Absent[map[offsetmap.TopicPartition]Delivery]()
	if p.Delivery == nil {
		return
	}
	unknown := func(err error) { s.Delivery = offsetmap.NotKnown[map[offsetmap.TopicPartition]Delivery](err) }
	info, ok := f.Connector.Get()
	if !ok {
		unknown(cmp.Or(f.Connector.Err(), errNoNames))
		return
	}
	for _, known := range []error{f.Source.Err(), f.Target.Err()} {
		if known != nil {
			unknown(known)
			return
		}
	}
	names := map[string]string{}
	var there []offsetmap.Position
	for _, at := range f.searchPositions(p.Positions, p.Isolation) {
		name, err := TargetTopic(info.Config, at.Topic)
		if err != nil {
			unknown(err)
			return
		}
		names[at.Topic] = name
		there = append(there, at)
	}
	s.Delivery = fact(p.Delivery.Deliveries(ctx, DeliveryRequest{
		Positions: there, Ranges: f.Ranges, TargetTails: tails, TargetTopic: func(topic string) string { return names[topic] }, Isolation: p.Isolation, Sample: p.Sample, Running: p.Running,
		MayBeCompacted: mayBeCompacted(s.TargetConfigs), SourceMayBeCompacted: mayBeCompacted(s.SourceConfigs),
	}))
}

// searchPositions returns the positions that can be searched for, plus a position without C for
// each source partition that has none.
func (f Facts) searchPositions(positions []offsetmap.Position, level offsetmap.Isolation) []offsetmap.Position {
	named := map[offsetmap.TopicPartition]bool{}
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
	c, read := p.Next.Value()
	end, measured := readable.Value()
	return exists && (!read || measured && c <= end)
}

// mayBeCompacted treats a topic whose cleanup.policy is unknown as compacted.
func mayBeCompacted(settings offsetmap.Fact[map[string]Settings]) func(string) bool {
	topics, _ := settings.Get()
	return func(topic string) bool {
		policy, told := topics[topic]["cleanup.policy"]
		return !told || strings.Contains(policy, "compact")
	}
}

// delivery holds the search results for one partition.
type delivery struct {
	offsetmap.TopicPartition
	Delivery
}

// boundary wraps a check of the search results. If a fact that the search needs is
// missing, the check is skipped, and the check for that fact blocks without a waiver.
func boundary(judge func(*Case, []delivery, *Reporter)) func(*Case, *Reporter) {
	return needsSurroundings(func(c *Case, s *Surroundings, r *Reporter) {
		_, source := c.Facts.Source.Get()
		_, target := c.Facts.Target.Get()
		_, config := c.Facts.Connector.Get()
		_, named := c.policy.Get()
		if s.Delivery.IsAbsent() || !source || !target || !config || !named {
			r.NotAsked()
			return
		}
		found, _ := s.Delivery.Get()
		all := make([]delivery, 0, len(found))
		for _, tp := range slices.SortedFunc(maps.Keys(found), offsetmap.TopicPartition.Compare) {
			all = append(all, delivery{tp, found[tp]})
		}
		judge(c, all, r)
	})
}

func deliveredEvidence(_ *Case, all []delivery, r *Reporter) {
	n := map[DeliveryOutcome]int{}
	var looked int64
	type read struct{ records, bytes int64 }
	topics := map[string]read{}
	for _, d := range all {
		n[d.Outcome]++
		if d.Outcome == Delivered {
			looked += d.Looked
		}
		topics[d.Topic] = read{d.ReadRecords, d.ReadBytes}
	}
	for _, topic := range slices.Sorted(maps.Keys(topics)) {
		r.Saw(topic, "read %s (%s) around the cutover offset from the source and the target",
			english.Count(topics[topic].records, "record"), english.Count(topics[topic].bytes, "byte"))
	}
	if n[Delivered] > 0 {
		r.Info("", "in %d of %s, the last records before the cutover offset (%d in total) were found on the target; %s no record before that offset",
			n[Delivered], english.Count(len(all), "partition"), looked, english.Phrase(n[NothingBefore], "partition has", "partitions have"))
	}
}

func notDelivered(_ *Case, all []delivery, r *Reporter) {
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

func withCount(d delivery, n int64) string { return fmt.Sprintf("%s:%d", d.TopicPartition, n) }

func deliveredBeyond(c *Case, all []delivery, r *Reporter) {
	var sum int64
	for _, d := range all {
		sum += d.Beyond
	}
	most := sum // the upper bound for all partitions, if the search reached its limits
	if f := c.forecast(); f != nil {
		most = f.AtMost
	}
	allowed := c.Question.Attestations.MaxDuplicates
	for _, d := range all {
		if d.Beyond == 0 {
			continue
		}
		many := fmt.Sprintf("%d of the first %s from the cutover offset onward (%s)", d.Beyond, english.Count(d.Ahead, "record"), english.Count(d.BeyondBytes, "byte"))
		if d.BeyondAtLeast {
			many = fmt.Sprintf("at least the first %s from the cutover offset onward (%s)", english.Count(d.Ahead, "record"), english.Count(d.BeyondBytes, "byte"))
		}
		text := many + " of " + d.String() + " are already on the target and would be duplicated"
		scope := withCount(d, d.Beyond)
		switch {
		case allowed == nil:
			r.Block(scope, "%s; maxDuplicates is not attested", text)
		case d.BeyondAtLeast && most > allowed.Value:
			r.Block(scope, "%s; the total for all partitions is at most %d, and maxDuplicates allows %d", text, most, allowed.Value)
		case d.BeyondAtLeast:
			r.Warn(scope, "%s; the total for all partitions is at most %d, and maxDuplicates allows %d", text, most, allowed.Value)
		case sum > allowed.Value:
			r.Block(scope, "%s; the total for all partitions is %d, and maxDuplicates allows %d", text, sum, allowed.Value)
		default:
			r.Warn(scope, "%s; the total for all partitions is %d, and maxDuplicates allows %d", text, sum, allowed.Value)
		}
	}
}

func unproven(c *Case, all []delivery, r *Reporter) {
	if err := c.Facts.Surroundings.Delivery.Err(); err != nil {
		r.Unmade("", err)
	}
	found := map[offsetmap.TopicPartition]bool{}
	for _, d := range all {
		found[d.TopicPartition] = true
		switch d.Outcome {
		case Delivered, NothingBefore, NotDelivered, ContentChanged, CannotTell:
		case Unproven:
			r.Unmade(d.String(), errors.New(d.Reason))
		default:
			r.Unmade(d.String(), fmt.Errorf("the search returned the unknown outcome %q", d.Outcome))
		}
	}
	if c.Facts.Surroundings.Delivery.Err() != nil {
		return
	}
	for _, p := range c.Facts.searchPositions(c.Question.Positions, c.Question.isolation()) {
		if !found[p.TopicPartition] {
			r.Unmade(p.String(), errors.New("the search for copies on the target returned no result for this partition"))
		}
	}
}

func cannotTell(_ *Case, all []delivery, r *Reporter) { blockOutcome(all, CannotTell, r) }

func contentChanged(_ *Case, all []delivery, r *Reporter) { blockOutcome(all, ContentChanged, r) }

// blockOutcome reports each partition with the outcome.
func blockOutcome(all []delivery, outcome DeliveryOutcome, r *Reporter) {
	for _, d := range all {
		if d.Outcome == outcome {
			r.Block(d.String(), "%s", d.Reason)
		}
	}
}

func reencoded(_ *Case, all []delivery, r *Reporter) {
	warned := map[string]bool{}
	for _, d := range all {
		if d.Reencoded && !warned[d.Topic] {
			warned[d.Topic] = true
			r.Warn(d.Topic, "the Flink job re-encodes the values of %s: its copies are equal as JSON, but not as bytes; under MirrorMaker 2, consumers will see the source's bytes", d.Topic)
		}
	}
}

func notPreserved(_ *Case, all []delivery, r *Reporter) {
	parts := map[string][]string{}
	for _, d := range all {
		if len(d.NotCarried) > 0 {
			parts[d.Topic] = d.NotCarried
		}
	}
	for _, topic := range slices.Sorted(maps.Keys(parts)) {
		r.Warn(topic, "the Flink job's copies of %s do not preserve the original %s; MirrorMaker 2's copies will", topic, strings.Join(parts[topic], ", "))
	}
}

func keyOrder(_ *Case, all []delivery, r *Reporter) {
	type moved struct {
		keyed int64
		keys  []string
	}
	topics := map[string]moved{}
	for _, d := range all {
		m := topics[d.Topic]
		m.keyed += d.Keyed
		m.keys = append(m.keys, d.Moved...)
		topics[d.Topic] = m
	}
	for _, topic := range slices.Sorted(maps.Keys(topics)) {
		m := topics[topic]
		keys := sortedUnique(m.keys)
		r.Saw(topic, "%s with a key", english.Count(m.keyed, "record"))
		if len(keys) > 0 {
			r.Block(topic, "among %s with a key, %s in a different target partition than MirrorMaker 2 will use: %s",
				english.Count(m.keyed, "sampled record"), english.Phrase(len(keys), "key is", "keys are"), english.List(keys, maxListed))
		}
	}
}

// downgradeSinkNone lowers the finding that the sink has no delivery guarantee to a warning
// if the last records before each C were found on the target.
func (c *Case) downgradeSinkNone(findings []offsetmap.Finding) {
	i := slices.IndexFunc(findings, func(f offsetmap.Finding) bool { return f.Check == offsetmap.CheckSinkNone })
	switch s := c.Facts.Surroundings; {
	case i < 0 || s == nil || s.Delivery.IsAbsent():
	case c.Question.Attestations.SinkGuarantee.By == offsetmap.ByObservation:
		// The guarantee is unknown, not none. The search blocks for each partition in doubt.
		findings[i].Severity, findings[i].Detail = offsetmap.Info, "Flink does not show the sink's delivery guarantee, so the boundary/ checks decide whether the job delivered its last records"
	case c.allDelivered():
		findings[i].Severity = offsetmap.Warn
		findings[i].Detail = "the sink has no delivery guarantee, but the last records before each cutover offset were found on the target"
	}
}

// allDelivered reports whether every partition of the migration was searched and no
// record before C is in doubt.
func (c *Case) allDelivered() bool {
	if c.Facts.Surroundings == nil {
		return false
	}
	found, known := c.Facts.Surroundings.Delivery.Get()
	if !known {
		return false
	}
	for tp := range c.measured {
		if d := found[tp]; d.Outcome != Delivered && d.Outcome != NothingBefore {
			return false
		}
	}
	return len(c.measured) > 0
}
