package compare

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	// window is how many source records the engine remembers, over all partitions.
	window = 1 << 19
	// unbounded leaves the time limit to the context.
	unbounded = 10 * 365 * 24 * time.Hour
)

// round is one comparison up to the source's end offsets.
type round struct {
	*comparison
	report  *Report
	results map[offsetmap.TopicPartition]*Partition // the elements of report.Partitions
	handled map[offsetmap.TopicPartition]int64      // see [proof.Options.Handled]

	// The reads outside the engine share these.
	digester *proof.Digester
	paced    kafkaread.Reading

	began         time.Time
	firstOfTarget map[offsetmap.TopicPartition]offsetmap.Range // its first measurement
	// outdated says that a wait or a comparison has passed since the logs were measured.
	outdated bool
}

// round returns a report unless nothing could be compared. With a report, an error says why the
// round is incomplete.
func (c *comparison) round(ctx context.Context) (*Report, error) {
	r := &round{comparison: c, began: time.Now(), report: &Report{
		Since: c.Since, Shard: c.Shard, Shards: max(c.Shards, 1),
		IgnoredHeaders: c.ignoredHeaders(), EqualJSON: c.EqualJSON, Partitions: []Partition{},
	}}
	var dialing sync.WaitGroup
	defer dialing.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	if err := r.survey(ctx, &dialing); err != nil {
		return nil, err
	}
	r.firstOfTarget = r.target.engine.Ranges
	r.digester = proof.NewDigester(r.ignored())
	r.paced = proof.Paced(ctx, r.BytesPerSecond)
	r.awaitTransactions(ctx)
	r.includeUncopied(ctx)
	ordered, unordered := r.divide()
	err := r.compareRetained(ctx, ordered, r.compareInOrder)
	if err == nil {
		err = r.compareRetained(ctx, unordered, r.compareWithoutOrder)
	}
	if i := slices.IndexFunc(r.report.Partitions, func(p Partition) bool { return p.found.Recreated && r.lacksTopicIDs(&p) }); i >= 0 {
		return nil, r.progress.recreated(r.report.Partitions[i].Topic)
	}
	r.explain(ctx, err != nil)
	if saveErr := r.progress.save(); saveErr != nil {
		err = saveErr // a deadline must not hide the failure to save
	}
	// The report says that the groups were not checked, even if an error has ended the round.
	if groupsErr := r.checkGroups(ctx); err == nil {
		err = groupsErr
	}
	r.report.conclude()
	r.report.noOtherShardCompares = !r.anotherShardCompares()
	if err == nil {
		r.findCauses(ctx)
		r.findStall(ctx)
	}
	return r.report, err
}

// anotherShardCompares reports whether a partition of another shard has source records. If this shard's copies were not
// found, that partition's target must have records too, because otherwise every shard could pass without a single copy.
func (r *round) anotherShardCompares() bool {
	for tp, source := range r.source.logs {
		if r.selects(tp) || source.from >= source.end {
			continue
		}
		other := Partition{Topic: tp.Topic, Partition: tp.Partition, TargetTopic: r.Topics[tp.Topic]}
		if r.report.NotFound == 0 || r.targetHasRecords(&other) {
			return true
		}
	}
	return false
}

// survey describes and measures both clusters, and lists the source partitions. It also begins to
// open the connections that the round will need.
func (r *round) survey(ctx context.Context, dialing *sync.WaitGroup) error {
	ctx = kafkaread.WithPatience(ctx, r.Wait)
	topics := collect.SortedKeys(r.Topics)
	var sourceErr, targetErr, measureErr error
	var stored flow.Offsets
	parallel.Do(
		func() { stored = r.readStored(ctx) },
		func() { sourceErr = r.source.describe(ctx, topics) },
		func() { targetErr = r.target.describe(ctx, slices.Sorted(maps.Values(r.Topics))) },
	)
	if err := errors.Join(sourceErr, targetErr); err != nil {
		return err
	}
	r.source.dial(ctx, dialing)
	r.target.dial(ctx, dialing)
	parallel.Do(
		func() { sourceErr = r.source.readSettings(ctx) },
		func() { targetErr = r.target.readSettings(ctx) },
		func() { measureErr = r.measure(ctx) },
	)
	if err := errors.Join(sourceErr, targetErr); err != nil {
		return err
	}
	for _, topic := range topics {
		if err := r.list(topic); err != nil {
			return err
		}
	}
	r.handled = r.handledBelow(stored)
	return measureErr
}

// measure reads the bounds of the logs. In this order, every target record that was measured has its
// original below the source's end.
func (r *round) measure(ctx context.Context) error {
	if err := r.target.measure(ctx, r.Since); err != nil {
		return err
	}
	return r.source.measure(ctx, r.Since)
}

// list adds the shard's partitions of a source topic to the report, as not compared.
func (r *round) list(topic string) error {
	target, t := r.Topics[topic], r.source.Topics[topic]
	switch {
	case t.Missing():
		return hint.Next(invalidf("the source has %w %s", ErrNoTopic, topic),
			"check [[Options.Source and the name in Options.Topics||--source and the name in --topic]]; kafka-topics.sh --list lists the source's topics")
	case r.source.identity(topic) == r.target.identity(target):
		return invalidf("the source and the target are the same topic %s of the same cluster", topic)
	}
	p := Partition{Topic: topic, TargetTopic: target, Ignored: r.Ignore, Method: InOrder, TargetFrom: -1, Outcome: NotProven, topicID: t.ID}
	settings, exists := r.target.engine.Topics[target]
	if r.Ignore&IgnoreTimestamp != 0 || settings.Timestamps == proof.Stamped {
		settings.Timestamps = proof.Stamped
		p.Ignored |= IgnoreTimestamp
	}
	if r.LatestValues && r.target.undescribed[target] != nil {
		settings.Compacted = true
	}
	targetNeedsOnlyLatest := settings.Compacted && r.LatestValues
	latestValuesSuffice := r.source.engine.Topics[topic].Compacted || targetNeedsOnlyLatest
	switch {
	case latestValuesSuffice && r.Ignore&IgnoreKey == 0:
		p.Method = LatestValue
	case r.Ignore&IgnorePartition != 0:
		p.Method = AnyPartition
	}
	for _, partition := range t.Partitions {
		p.Partition = partition
		if r.selects(p.source()) {
			r.report.Partitions = append(r.report.Partitions, p)
		}
	}
	if !exists {
		return nil
	}
	r.target.engine.Topics[target] = settings
	return r.progress.attach(topic, r.source.identity(topic), r.target.identity(target), len(t.Partitions))
}

func (p *Partition) source() offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: p.Topic, Partition: p.Partition}
}

// isComplete reports whether the target has every record that it must have.
func (p *Partition) isComplete() bool { return p.Outcome == Proven || p.Outcome == Empty }

// divide assigns each partition to its method. One that cannot be compared gets the reason.
func (r *round) divide() (ordered, unordered []*Partition) {
	r.results = make(map[offsetmap.TopicPartition]*Partition, len(r.report.Partitions))
	for i := range r.report.Partitions {
		p := &r.report.Partitions[i]
		r.results[p.source()] = p
		p.Reason = "the comparison ended before this partition was read"
		switch err := r.assign(p); {
		case err != nil:
			p.Reason = err.Error()
			p.skipped = err
		case p.Outcome == Empty:
		case p.Method == InOrder:
			ordered = append(ordered, p)
		default:
			unordered = append(unordered, p)
		}
	}
	return ordered, unordered
}

// assign gives a partition its offsets, and the progress of earlier rounds.
func (r *round) assign(p *Partition) error {
	source, err := r.source.log(p.source())
	if err != nil {
		return err
	}
	p.From = source.from
	p.To = source.end
	p.Unread = source.end - source.from
	for _, tp := range r.targetsOf(p) {
		switch _, err := r.target.log(tp); {
		case err != nil && source.end == 0:
			p.Outcome = Empty
			p.Reason = ""
			return nil
		case err != nil:
			return err
		}
	}
	saved := r.progress.Topics[p.Topic].Partitions
	at := &partitionProgress{Start: proof.Alignment{Source: source.from}}
	if earlier := saved[p.Partition]; earlier != nil && p.Method == InOrder {
		at = earlier
		p.resumedAt = at.position()
	} else if earlier != nil {
		at.Lacking, at.Gone = earlier.Lacking, earlier.Gone
	}
	if at.Start.Source > source.from && at.NotFound == 0 { // an earlier release has left out records without counting them
		at.Mark = nil
		p.resumedAt = nil
	}
	saved[p.Partition] = at
	p.progress = at
	if at.Mark == nil {
		// The source offset of an earlier round is kept, so that the offsets that were deleted since are counted.
		at.Start.Source = min(source.from, at.Start.Source)
		if at.Lacking.Records > 0 { // the records may be older than Options.Since
			at.Start.Source = min(at.Start.Source, max(source.start, at.Lacking.First))
		}
		at.NotFound = 0
	}
	p.From = at.Start.Source
	p.next = p.From
	if at.Mark == nil {
		return nil
	}
	p.next = at.Mark.Source
	isTruncated := source.written < at.Mark.Source || r.target.logs[r.targetsOf(p)[0]].written < at.Mark.Target
	if isTruncated && !r.lacksTopicIDs(p) {
		p.forgetMark()
	}
	return nil
}

// lacksTopicIDs reports whether a truncated log cannot be told from a recreated topic.
func (r *round) lacksTopicIDs(p *Partition) bool {
	return r.source.Topics[p.Topic].ID == offsetmap.TopicID{} || r.target.Topics[p.TargetTopic].ID == offsetmap.TopicID{}
}

// targetsOf returns the target partitions that may have the copies of a source partition.
func (r *round) targetsOf(p *Partition) (targets []offsetmap.TopicPartition) {
	numbers := []int32{p.Partition}
	if all := r.target.Topics[p.TargetTopic].Partitions; r.Ignore&IgnorePartition != 0 && len(all) > 0 {
		numbers = all
	}
	for _, number := range numbers {
		targets = append(targets, offsetmap.TopicPartition{Topic: p.TargetTopic, Partition: number})
	}
	return targets
}

// targetHasRecords reports whether any target partition that may have the copies of a source partition is not empty.
func (r *round) targetHasRecords(p *Partition) bool {
	return slices.ContainsFunc(r.targetsOf(p), func(tp offsetmap.TopicPartition) bool { return r.target.logs[tp].start < r.target.logs[tp].end })
}

// unit is equal for the partitions that can only be compared together.
func (r *round) unit(p *Partition) offsetmap.TopicPartition {
	if r.Ignore&IgnorePartition != 0 {
		return offsetmap.TopicPartition{Topic: p.Topic}
	}
	return p.source()
}

// compareRetained compares partitions without the records that need no copy. It compares those again that a
// deletion has overtaken meanwhile, as long as their start moves towards their fixed end, and those whose mark was wrong.
func (r *round) compareRetained(ctx context.Context, due []*Partition, compare func(context.Context, []*Partition) error) error {
	hasWrongMark := func(p *Partition) bool { return p.found.Recreated && !r.lacksTopicIDs(p) }
	for movable, again := due, false; len(movable) > 0; again = true {
		if r.outdated {
			if err := r.measure(ctx); err != nil {
				return err
			}
		}
		if moved := r.skipDeleted(ctx, movable); again {
			due = collect.Without(due, func(p *Partition) bool { return !moved[r.unit(p)] && !hasWrongMark(p) })
		}
		if len(due) == 0 {
			break
		}
		r.outdated = true
		if err := compare(ctx, due); err != nil {
			return err
		}
		movable = nil
		for _, p := range due {
			switch {
			case hasWrongMark(p):
				p.forgetMark()
			case p.isOvertaken():
				p.next = p.From
				p.retries++
			default:
				continue
			}
			movable = append(movable, p)
		}
	}
	return nil
}

func (r *round) compareWithoutOrder(ctx context.Context, due []*Partition) error {
	var groups []proof.Group
	var units [][]*Partition
	for i, p := range due {
		if i == 0 || r.unit(p) != r.unit(due[i-1]) {
			group := proof.Group{Latest: p.Method == LatestValue}
			for _, tp := range r.targetsOf(p) {
				group.Target = append(group.Target, proof.Span{TopicPartition: tp, From: nextOffset(unorderedStart(r.target.logs[tp]))})
			}
			groups = append(groups, group)
			units = append(units, nil)
		}
		units[len(units)-1] = append(units[len(units)-1], p)
		last := &groups[len(groups)-1]
		last.Source = append(last.Source, proof.Span{TopicPartition: p.source(), From: nextOffset(p.From), To: nextOffset(p.To)})
	}
	o := r.engineOptions(ctx, due)
	o.Expired = r.expiredCopies(ctx, due)
	found, err := proof.RunUnordered(ctx, o, groups)
	r.take(found)
	parallel.Each(len(units), logsAtOnce, func(i int) { r.doubtEarlyCopiesOfTopic(ctx, units[i]) })
	return err
}

// unorderedStart returns the first target offset that a comparison without order needs. A copy
// can be anywhere, because timestamps can be out of order or come from another clock.
func unorderedStart(target span) int64 {
	if target.from == target.start {
		return 0 // copies may have expired below the log start
	}
	return target.start
}

func nextOffset(offset int64) offsetmap.NextOffset {
	next, _ := offsetmap.Next(offset) // none for a negative offset, which the engine refuses
	return next
}

// engineOptions returns the options for comparing some of the partitions. The reported
// progress covers all of them.
func (r *round) engineOptions(ctx context.Context, compared []*Partition) proof.Options {
	o := proof.Options{
		Source: r.source.engine, Target: r.target.engine, Bound: unbounded, Quiet: r.Wait, Window: window, Lookback: -1, Since: r.progress.Since,
		Ignore: r.ignored(), Futile: r.futile(ctx, compared), Handled: r.handled, OmitsLag: true,
		BytesPerSecond: r.BytesPerSecond, OtherWriters: r.OtherWriters, Interval: min(time.Second, max(r.Wait/4, 10*time.Millisecond)),
	}
	if r.Progress == nil {
		return o
	}
	others := Progress{Partitions: len(r.results)}
	for _, p := range r.results {
		others.Total += p.To - p.From
		others.Counts = others.plus(p.Counts)
		if p.Unread == 0 {
			others.Decided++
		}
	}
	for _, p := range compared {
		if others.Unread -= p.Unread; p.Unread == 0 {
			others.Decided--
		}
	}
	o.Progress = func(now proof.Progress) {
		all := others
		all.Counts = all.plus(countsOf(now.Counts, now.Unread))
		all.Decided += now.Decided
		all.Done = max(0, all.Total-all.Unread-all.Pending)
		r.Progress(all)
	}
	return o
}

func (r *round) take(found proof.Report) {
	for _, p := range found.Partitions {
		result := r.results[p.Source]
		result.take(p)
		result.excuseCleanedStart()
		r.doubtSettings(result)
	}
}

// excuseCleanedStart withdraws the faults of a compacted target that lacks its first records. The
// comparison began at the first copy that is left, so it has not seen what the cleaner removed.
func (p *Partition) excuseCleanedStart() {
	mismatch := Limit{Kind: LimitCompactedTarget}
	beginsLate := p.found.First.Fault == proof.TooLate && offsetOf(p.found.TargetEnd) != 0
	if p.Outcome != Failed || !beginsLate || !slices.Contains(p.Limits, mismatch) {
		return
	}
	p.Outcome = NotProven
	p.Reason = mismatch.String() + ", so compaction may have removed the first records"
	p.Unprovable += p.Missing + p.Altered
	p.Missing, p.Altered, p.Reordered = 0, 0, 0
	p.Faults = nil
	p.missing = nil
}

// inOrder describes a partition to the engine, with the progress of earlier rounds.
func (r *round) inOrder(p *Partition) proof.Partition {
	at, copied := p.progress, r.targetsOf(p)[0]
	if at.Mark == nil {
		target := r.target.logs[copied]
		at.Start = proof.Alignment{Source: p.From, Target: target.from}
		switch {
		case p.From >= p.To:
			at.Start.Target = target.end
		case p.Ignored&IgnoreTimestamp != 0:
			at.Start.Target = target.start
		}
	}
	return proof.Partition{
		Source: p.source(), Next: nextOffset(p.From), End: nextOffset(p.To),
		Target: copied, TargetEnd: nextOffset(at.Start.Target), OtherWriters: r.OtherWriters,
		Align: at.Mark == nil && p.From < p.To, Start: at.Start, From: at.Mark,
		EndsAtExpiry: at.Mark == nil, ChecksMark: true, NoTopicID: r.lacksTopicIDs(p),
	}
}

func (r *round) compareInOrder(ctx context.Context, due []*Partition) error {
	o := r.engineOptions(ctx, due)
	for _, p := range due {
		o.Partitions = append(o.Partitions, r.inOrder(p))
	}
	o.Marks = func(marks []proof.PartitionMark) {
		r.progress.note(marks)
		_ = r.progress.save() // the last save reports the error
	}
	found, err := proof.Run(ctx, o)
	r.take(found)
	parallel.Each(len(due), logsAtOnce, func(i int) { r.doubtEarlyCopies(ctx, due[i]) })
	for _, p := range found.Partitions {
		result := r.results[p.Source]
		result.TargetFrom = p.Start.Target
		if result.isComplete() {
			result.progress.Complete = p.End
		}
		lacksFirstRecords := p.First.Fault == proof.TooLate || result.Unprovable > 0
		if lacksFirstRecords && offsetOf(p.First.Source) > result.From {
			result.Reason += fmt.Sprintf("; the target begins at source offset %s", p.First.Source)
		}
	}
	return err
}
