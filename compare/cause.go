package compare

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/sample/cause"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Cause is one way in which the copy of a topic differs, as a sample of its records shows. Its
// String method describes it. It has these fields:
//
//   - Kind, Topic, and the TargetTopic in which the copies were found;
//   - Header, the name of an added, lost or changed header;
//   - Since, for the late start or shorter retention that begins last: a time from which every copy
//     seems complete. LeftOut counts the source offsets before it. Since is zero if there are other
//     causes, or if it would leave out damaged or pending records. NoSince then gives the reason;
//   - Records and Sampled: how many sampled records show the cause, and how many could have;
//   - Partition and Offset of one such source record, or of the first record that has a copy.
type Cause = cause.Cause

// A CauseKind identifies the kind of a [Cause]. Later versions may add kinds.
type CauseKind = cause.Kind

// The causes that [Report.Accepting] has an option for.
const (
	// CauseOtherTopic means that the copy is in TargetTopic, and not in the topic that was compared.
	CauseOtherTopic = cause.OtherTopic
	// CauseOtherPartitioner means that copies are in partitions with other numbers.
	CauseOtherPartitioner = cause.OtherPartitioner
	// CauseDroppedKeys means that the copies have no keys.
	CauseDroppedKeys = cause.DroppedKeys
	// CauseDroppedHeaders means that the copies have no headers at all.
	CauseDroppedHeaders = cause.DroppedHeaders
	// CauseAddedHeader means that the copier adds Header.
	CauseAddedHeader = cause.AddedHeader
	// CauseNewTimestamps means that the copies have other timestamps.
	CauseNewTimestamps = cause.NewTimestamps
	// CauseReencodedJSON means that values differ only as [Options.EqualJSON] allows.
	CauseReencodedJSON = cause.ReencodedJSON
	// CauseAbortedCopied means that the target has records of aborted transactions.
	CauseAbortedCopied = cause.AbortedCopied
	// CauseAbortedSkipped means that [Options.ReadUncommitted] requires aborted records, which the
	// copier leaves out.
	CauseAbortedSkipped = cause.AbortedSkipped
	// CauseLateStart means that the source's first records were never copied.
	CauseLateStart = cause.LateStart
	// CauseShorterRetention means that the target has deleted its first records and lacks some that the
	// source still has, and that nothing shows that those were among them.
	CauseShorterRetention = cause.ShorterRetention
	// CauseCompactedTarget means that only the target is compacted, and that it lacks records.
	CauseCompactedTarget = cause.CompactedTarget
)

// The causes that are or may be damage, for which no option is suggested.
const (
	// CauseBase64Headers means that header values are in base64, as Connect's default
	// header.converter writes them.
	CauseBase64Headers = cause.Base64Headers
	// CauseLostHeader means that the copies have headers, but not Header.
	CauseLostHeader = cause.LostHeader
	// CauseChangedHeader means that Header has other values in the copies.
	CauseChangedHeader = cause.ChangedHeader
	// CauseChangedJSON means that values differ in JSON members that are null or repeated.
	CauseChangedJSON = cause.ChangedJSON
	// CauseOlderCopies means that only the older copies have other timestamps or no keys, as after
	// a cutover from a job that changed them. A record that counts as missing may then be in
	// another partition. [Options.Since] can leave the older copies out.
	CauseOlderCopies = cause.OlderCopies
)

// Accepting returns the options of a comparison that accepts the report's causes, given the options
// that made the report. Causes that are damage stay faults, and so does every lost record after
// Since. Since is never changed together with another option, so a second call may be needed after
// the next comparison. The result has no Checkpoint, because a checkpoint is bound to its options.
// Accepting returns false if no cause has an option.
func (r *Report) Accepting(o Options) (_ Options, ok bool) {
	o.Topics = maps.Clone(o.Topics)
	o.IgnoredHeaders = slices.Clone(o.IgnoredHeaders)
	o.Checkpoint = ""
	if !r.Since.IsZero() {
		o.Since = r.Since
	}
	for _, c := range r.Causes {
		// An option applies to all topics, so it must not cover the damage of another one.
		if !slices.ContainsFunc(r.Causes, func(damage Cause) bool { return wouldHide(c, damage) }) {
			ok = o.accept(c) || ok
		}
	}
	o.IgnoredHeaders = o.ignoredHeaders()
	return o, ok
}

// wouldHide reports whether the option for a cause also accepts some damage.
func wouldHide(c, damage Cause) bool {
	named := damage.Kind == CauseLostHeader || damage.Kind == CauseChangedHeader
	encoded := damage.Kind == CauseBase64Headers // it may be in a header of any name
	switch c.Kind {
	case CauseDroppedHeaders:
		return encoded || named
	case CauseAddedHeader:
		sameHeader := named && c.Header == damage.Header
		return encoded || sameHeader
	case CauseNewTimestamps, CauseDroppedKeys:
		return damage.Kind == CauseOlderCopies
	}
	return false
}

func (o *Options) accept(c Cause) bool {
	switch c.Kind {
	case CauseOtherTopic:
		if o.Topics != nil {
			o.Topics[c.Topic] = c.TargetTopic
		}
	case CauseOtherPartitioner:
		o.Ignore |= IgnorePartition
	case CauseDroppedKeys:
		o.Ignore |= IgnoreKey
	case CauseDroppedHeaders:
		o.Ignore |= IgnoreHeaders
	case CauseNewTimestamps:
		o.Ignore |= IgnoreTimestamp
	case CauseAddedHeader:
		o.IgnoredHeaders = append(o.IgnoredHeaders, c.Header)
	case CauseReencodedJSON:
		o.EqualJSON = true
	case CauseCompactedTarget:
		o.LatestValues = true
	case CauseAbortedCopied, CauseAbortedSkipped:
		o.ReadUncommitted = c.Kind == CauseAbortedCopied
	case CauseLateStart, CauseShorterRetention:
		if !c.Since.After(o.Since) {
			return false
		}
		o.Since = c.Since
	default:
		return false
	}
	return true
}

// Explanation returns one line for each distinct cause, with its topics and its evidence.
func (r *Report) Explanation() []string { return cause.Describe(r.Causes) }

// Lags reports whether more time may change the outcome: the target lacks the newest records of a
// partition, every log could be read, and no cause keeps copies from matching. The report must come
// from [Run] or [Follow], not from JSON.
func (r *Report) Lags() bool {
	lags := false
	for _, p := range r.Partitions {
		switch {
		case p.Outcome != NotProven:
		case p.skipped != nil || p.found.Outcome == "" || p.found.Outcome == proof.PartitionUnread:
			return false
		case p.found.Outcome == proof.PartitionPending || p.found.Outcome == proof.PartitionHidden:
			lags = true
		}
	}
	return lags && !slices.ContainsFunc(r.Causes, Cause.AffectsEveryRecord)
}

// findCauses explains the partitions that are not proven.
func (r *round) findCauses(ctx context.Context) {
	if r.report.Outcome != Failed && r.report.Outcome != NotProven {
		return
	}
	finder := r.finder()
	finder.Cleaned = map[string]bool{}
	partitions := make([]proof.PartitionReport, len(r.report.Partitions))
	for i, p := range r.report.Partitions {
		// After a failure, a comparison of the latest values could hide the damage.
		if r.report.Outcome == NotProven && p.lostToCompaction() {
			finder.Cleaned[p.Topic] = true
		}
		if partitions[i] = p.found; p.found.Outcome != "" {
			continue
		}
		partitions[i] = p.uncompared()
		if !errors.Is(p.skipped, ErrNoTopic) && !errors.Is(p.skipped, ErrNoPartition) {
			partitions[i].Outcome = proof.PartitionUnread
		}
	}
	r.report.Causes = finder.Find(ctx, partitions)

	// Copies that differ from their originals look like the records of another producer.
	differs := map[string]bool{}
	for _, c := range r.report.Causes {
		if c.AffectsEveryRecord() && c.Kind != CauseOtherTopic {
			differs[c.Topic] = true
		}
	}
	for i := range r.report.Partitions {
		if p := &r.report.Partitions[i]; differs[p.Topic] {
			p.Limits = slices.DeleteFunc(p.Limits, func(l Limit) bool { return l.Kind == LimitOtherWriter || l.Kind == LimitUnmatched })
		}
	}
}

// lostToCompaction reports whether a compacted target lacks records of a source that is not compacted.
func (p *Partition) lostToCompaction() bool {
	return p.Unprovable > 0 && p.Method != LatestValue && p.Ignored&IgnoreKey == 0 && slices.Contains(p.Limits, Limit{Kind: LimitCompactedTarget})
}

// futile returns a function that reports whether the copies of some partitions differ so plainly
// that waiting for more of them is useless. It samples them only once.
func (r *round) futile(ctx context.Context, compared []*Partition) func() bool {
	return sync.OnceValue(func() bool {
		partitions := make([]proof.PartitionReport, len(compared))
		for i, p := range compared {
			partitions[i] = p.uncompared()
		}
		return slices.ContainsFunc(r.finder().Find(ctx, partitions), func(c Cause) bool {
			// Another partitioner moves at least about half of the records.
			return c.AffectsEveryRecord() && 3*c.Records >= c.Sampled
		})
	})
}

func (p *Partition) uncompared() proof.PartitionReport {
	return proof.PartitionReport{
		Source: p.source(), Target: offsetmap.TopicPartition{Topic: p.TargetTopic, Partition: p.Partition},
		Next: nextOffset(p.From), End: nextOffset(p.To),
	}
}

func (r *round) finder() cause.Finder {
	return cause.Finder{
		Source: r.Source, Target: r.Target, SourceTopics: r.source.engine.Topics, TargetTopics: r.target.engine.Topics,
		Isolation: r.source.engine.Isolation, BytesPerSecond: r.BytesPerSecond,
		Ignore: r.ignored(), IgnoreTimestamps: r.Ignore&IgnoreTimestamp != 0, IgnorePartition: r.Ignore&IgnorePartition != 0,
	}
}
