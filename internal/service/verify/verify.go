// Package verify compares the records that a connector has copied with their originals, and keeps the ledgers of its partitions.
//
// Every comparison is a series of passes. A pass checks each ledger's position (position.go), reads both logs from there
// (pass.go), turns what it has read into events of the ledger (evidence.go), and reports the ledger's verdict (report.go).
package verify

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Options configure [Run].
type Options struct {
	// Within limits the comparison, including the wait for records that are not on the target yet.
	Within time.Duration
	// Longest limits how far a Round extends Within, after rounds that were too short to make progress.
	Longest time.Duration
	// Quiet, if not zero, ends that wait once no record has arrived for so long.
	Quiet time.Duration
	// Patient makes Within limit only that wait.
	Patient bool
	// Round makes a single pass, which reads only the new records, and seldom those of a damaged partition. It implies VisibleOnly.
	Round bool
	// VisibleOnly does not wait for an open transaction on the source.
	VisibleOnly bool
	// Committed ends at Connect's offsets, so that there is nothing to wait for.
	Committed bool
	// FromStart also compares again all earlier records that the source still has. Within does not limit that.
	FromStart bool
	// BeforeAdoption does the same for the topics whose earlier records were never compared.
	BeforeAdoption bool
	// OffsetsOnly reads no records of a partition that is not damaged.
	OffsetsOnly bool

	// Strict makes the proof of a plan. It excuses no record that has expired, looks for copies of records
	// from before the start, measures the lag, and needs no connector in service.
	Strict bool
	// Only, if not nil, selects the partitions to compare.
	Only func(offsetmap.TopicPartition) bool
	// Ends has source offsets at which the comparison ends at the latest.
	Ends map[offsetmap.TopicPartition]int64
	// Until and Window are those of [proof.Options]. A number of records is counted from the start of the copy.
	Until  proof.Until
	Window int

	Pace     *proof.Pace // may be nil
	Progress func(proof.Progress)
	// Marks, if not nil, is given the progress in the form of a checkpoint, during and after each pass.
	Marks func([]Mark)

	// leavesBacklog says that the caller judges the records after Connect's offsets itself, even if they have expired.
	leavesBacklog bool
}

// A Mark says that a partition was compared from its start up to a position, without a fault.
type Mark struct {
	proof.PartitionMark
	Topic *service.Topic
}

func (o Options) rereads(t *service.Topic) bool {
	return o.FromStart || o.BeforeAdoption && isPartial(t)
}

// isLimited reports whether the comparison ends after a number of records.
func (o Options) isLimited() bool {
	return o.Until.Kind == proof.FirstRecords || o.Until.Kind == proof.TotalRecords
}

// reachesEnd reports whether the comparison is to cover all that the source has.
func (o Options) reachesEnd() bool { return !o.Committed && !o.isLimited() && o.Ends == nil }

// endsAtOffsets reports whether a topic is compared only up to Connect's offsets.
func (o Options) endsAtOffsets(t *service.Topic) bool { return o.Committed || o.Strict && t.Removed }

// partitionsOf returns the partitions of a topic that are compared.
func (o Options) partitionsOf(t *service.Topic) []int32 {
	return collect.Without(t.Partitions(), func(partition int32) bool { return o.Only != nil && !o.Only(t.SourceOf(partition)) })
}

// TooManyRepeated is the outcome of a comparison that has found every record, and more duplicates than the limit.
const TooManyRepeated = "too-many-repeated"

// A Result is the result of [Run]. Its counts include those of earlier comparisons.
type Result struct {
	proof.Report
	Record statetopic.Record
	// Idle says that the connector is stopped or deleted on purpose, or that its files turn the comparison off.
	Idle bool
	// Foreign says what explains the foreign records of each source partition.
	Foreign map[offsetmap.TopicPartition]Explanation
	// Removed has the reports of the partitions that the connector no longer selects, if their ledgers are proven and leave nothing out.
	Removed []proof.PartitionReport
	// StaleOffsets has the first target offsets of the keys that only the target has, in each table that was compared.
	StaleOffsets map[offsetmap.TopicPartition][]int64
	// TopicIDs has the ids of the source topics.
	TopicIDs map[string]offsetmap.TopicID
	// Epochs has the leader epochs in which the start of each source partition was last found intact.
	Epochs map[offsetmap.TopicPartition]statetopic.LeaderEpochs
	// Uncompared counts the offsets that retention removed before they were compared.
	Uncompared int64
	// Uncovered describes the topics that should be copied, and that the report lacks.
	Uncovered []string

	isDoubled, mayBeDoubled, isLagging bool // see pass
}

// An Explanation says why a target has records that equal no compared source record.
type Explanation int

// These are the explanations.
const (
	Unexplained   Explanation = iota // an unknown producer has written them
	AllowedWriter                    // a waiver allows other producers
	EarlierCopies                    // they may be copies of records that the comparison has not read
)

// Err returns nil unless the target lacks records, or some are not compared yet.
func (v *Result) Err() error {
	var open strings.Builder
	for _, p := range v.Partitions {
		if !IsComplete(p) {
			fmt.Fprintf(&open, "\n  %s: %s: %s", p.Source, p.Outcome, p.Reason)
		}
	}
	switch {
	case slices.ContainsFunc(v.Partitions, IsFault):
		return hint.Next(fmt.Errorf("%w:%s", outcome.ErrProofFailed, &open), "{run:update --dry-run --repair}")
	case open.Len() > 0:
		return fmt.Errorf("%w:%s", outcome.ErrNotProven, &open)
	default:
		return nil
	}
}

const (
	// QuietPass ends a pass in which nothing arrives, so that Connect's offsets can show whether anything still will.
	QuietPass = 2 * time.Second
	// passInterval is the time between two passes.
	passInterval = time.Second
	// longestPass limits a pass that should last for as long as it makes progress.
	longestPass = 24 * time.Hour
	// doubledPatience is how many passes a comparison waits for new records, which alone can show whether duplicates keep arriving.
	doubledPatience = 5
)

// Run compares the records that are new since the last comparison, each topic by itself, and saves how far it has come.
// For a deleted source topic, it reports only the known gaps. The error says why nothing could be compared. It is
// [outcome.ErrNotInService] if the files do not govern the connector, unless the comparison is strict.
func Run(ctx context.Context, c *service.Connector, o Options) (*Result, error) {
	reader := *c
	reader.NeedsNoWorkers = o.Strict
	s, err := reader.Read(ctx)
	switch {
	case err != nil:
		return nil, err
	case s.IsManaged():
		s.SaveQuietly(ctx, s.SaveKnown(ctx))
	case !o.Strict:
		return nil, outcome.ErrNotInService
	}
	if o.Round {
		o.Within = min(o.Within<<s.Progress.Behind.Doublings, max(o.Within, o.Longest))
	}
	if o.Strict {
		return compareAll(ctx, s, o)
	}
	isIdle := !s.IsActive() && s.Phase() != statetopic.Running
	if isIdle && !s.Exists {
		return &Result{Idle: true}, nil
	}
	o.Committed = o.Committed || isIdle
	o.OffsetsOnly = c.Unverified && !o.FromStart
	v, err := compareAll(ctx, s, o)
	if err != nil {
		return nil, err
	}
	v.Idle = isIdle || c.Unverified
	return v, nil
}

// Verify is [Run] for a connector that has been read. Even with an error, it returns a new snapshot with all that it has read and saved.
func Verify(ctx context.Context, before *service.Snapshot, o Options) (*Result, *service.Snapshot, error) {
	s := before.Clone()
	v, err := compareAll(ctx, s, o)
	return v, s, err
}

// compareAll compares the topics, and adds what concerns the whole connector to the result.
func compareAll(ctx context.Context, s *service.Snapshot, o Options) (*Result, error) {
	v, err := makePasses(ctx, s, o)
	if err != nil {
		return nil, err
	}
	if !o.Strict {
		v.Removed = provenOfRemoved(s)
	}
	found, notes := s.Uncovered(ctx)
	for _, omission := range found {
		v.Uncovered = append(v.Uncovered, omission.Detail)
	}
	for _, detail := range notes {
		if o.Strict && !o.Round {
			s.Log.WarnContext(ctx, "an empty topic will not be copied", "connector", s.Name, "detail", detail)
		}
	}
	isWhole := v.Outcome == proof.Proven || v.Outcome == proof.NothingToCopy
	if isWhole && (len(v.Uncovered) > 0 || v.isLagging) {
		v.Outcome = proof.NotProven
	}
	if limit := s.Record.MaxDuplicates; limit != nil && v.Total.Repeated > limit.Count && isWhole {
		v.Outcome = TooManyRepeated
	}
	return v, nil
}

// topicsOf returns the topics to compare. The proof of a plan also has those that were removed since.
func topicsOf(s *service.Snapshot, o Options) []*service.Topic {
	all := s.Topics(s.Effective())
	if o.Strict {
		all = s.AllTopics()
	}
	return slices.DeleteFunc(all, func(t *service.Topic) bool { return o.Only != nil && len(o.partitionsOf(t)) == 0 && !t.IsDeleted() })
}

func countPartitions(topics []*service.Topic, o Options) (n int) {
	for _, t := range topics {
		n += len(o.partitionsOf(t))
	}
	return n
}

// makePasses compares until every record has arrived, and it is known whether duplicates keep arriving.
func makePasses(ctx context.Context, s *service.Snapshot, o Options) (*Result, error) {
	deadline := time.Now().Add(o.Within)
	g := awaitTransactions(ctx, s, o)
	patience := 0 // how many passes may still show that duplicates keep arriving
	copied, arrived := int64(-1), time.Now()
	for {
		within := max(time.Until(deadline), QuietPass)
		if o.Patient {
			within = longestPass
		}
		began := time.Now()
		v, topics, err := g.compare(ctx, s, topicsOf(s, o), o, within)
		if err != nil {
			return nil, err
		}
		o.FromStart, o.BeforeAdoption = false, false
		waits := v.Count(proof.PartitionPending)+v.Count(proof.PartitionHidden) > 0
		patience--
		if v.mayBeDoubled {
			patience = doubledPatience
		}
		isUnsure := len(g.writers) == 0 && (v.isDoubled || patience > 0)
		if v.Total.Copied > copied {
			arrived = time.Now()
			if copied < 0 && waits && v.Total.Copied == 0 {
				arrived = began
			}
			copied = v.Total.Copied
		}
		isQuiet := o.Quiet > 0 && time.Since(arrived) >= o.Quiet
		nothingCopies := s.IsIdle() && !s.AreWorkersUnknown()
		isOver := o.Round || o.OffsetsOnly || isQuiet || time.Until(deadline) < passInterval || g.rereading || slices.ContainsFunc(v.Partitions, IsFault)
		isLast := isOver || nothingCopies || !waits && !isUnsure
		if isLast && o.reachesEnd() {
			g.demand(topics, o)
		}
		if isLast && o.Only == nil {
			lag.NoteBacklogs(ctx, s, pendingTopics(topics, v.Report))
		}
		s.SaveProgress(ctx, topics)
		if o.Marks != nil {
			o.Marks(marksOf(topics, o))
		}
		if isLast && (isOver || !o.Strict) {
			return v, nil
		}
		if !isLast {
			if err := ctxtime.Sleep(ctx, passInterval); err != nil {
				return nil, err
			}
		}
		// The connector may have been stopped, or may have created a target partition. The source may have a new one.
		if err := s.Refresh(ctx); err != nil {
			return nil, err
		}
		if isLast && countPartitions(topicsOf(s, o), o) <= countPartitions(topics, o) {
			return v, nil
		}
		if !waits && !isLast {
			g.extend(s.Now())
		}
	}
}

func pendingTopics(topics []*service.Topic, r proof.Report) []*service.Topic {
	pending := map[string]bool{}
	for _, p := range r.Partitions {
		pending[p.Source.Topic] = pending[p.Source.Topic] || p.Outcome == proof.PartitionPending
	}
	return collect.Without(topics, func(t *service.Topic) bool { return !pending[t.Name] })
}

// A goal is what the passes of one comparison share.
type goal struct {
	// at is a time before the source's end offsets were first read, and extendedAt a time before they were last read.
	at, extendedAt time.Time
	// ends has the source offset up to which each partition is compared. A pass adds those that it lacks.
	ends map[offsetmap.TopicPartition]int64
	// trusted counts the records of each partition that earlier comparisons have found.
	trusted map[offsetmap.TopicPartition]int64
	// hidden is nil unless the comparison has waited for open transactions. It has the offsets that stayed hidden.
	hidden map[offsetmap.TopicPartition]proof.OffsetRun
	// overdue has the partitions in which a transaction has been waited for in vain.
	overdue map[offsetmap.TopicPartition]bool
	// unfinished has the partitions whose copies a round has had no time to read. Their last verdict stays.
	unfinished map[offsetmap.TopicPartition]bool
	// writers has the signs of another producer, by topic.
	writers map[string]string
	// duplicates has the examples that the passes have found.
	duplicates map[offsetmap.TopicPartition][]proof.Example
	// staleOffsets becomes [Result.StaleOffsets].
	staleOffsets map[offsetmap.TopicPartition][]int64
	// rereading says that the earlier records were to be compared again, and that this has not finished.
	rereading bool
}

func newGoal(now time.Time) *goal {
	return &goal{
		at: now, extendedAt: now, ends: map[offsetmap.TopicPartition]int64{}, trusted: map[offsetmap.TopicPartition]int64{},
		overdue: map[offsetmap.TopicPartition]bool{}, unfinished: map[offsetmap.TopicPartition]bool{},
		writers: map[string]string{}, duplicates: map[offsetmap.TopicPartition][]proof.Example{}, staleOffsets: map[offsetmap.TopicPartition][]int64{},
	}
}

// extend lets the next pass compare up to later end offsets, and check the open transactions again.
func (g *goal) extend(now time.Time) {
	g.extendedAt = now
	clear(g.ends)
	clear(g.overdue)
}

// demand makes the ledgers require all that the comparison was to cover, whether it has found it or not.
func (g *goal) demand(topics []*service.Topic, o Options) {
	for _, t := range topics {
		if t.SourceWasRecreated() { // the ledgers are those of the deleted topic
			continue
		}
		for _, partition := range o.partitionsOf(t) {
			at, tp := t.Partition(partition), t.SourceOf(partition)
			end, isMeasured := g.ends[tp]
			if g.overdue[tp] {
				end = at.Hidden.End
			}
			if isMeasured && at.Ledger.IsOpen() && !o.endsAtOffsets(t) && !g.unfinished[tp] {
				t.SetPartition(partition, at.With(at.Ledger.Demanded(end)))
			}
		}
	}
}

// awaitTransactions returns the goal of a comparison, after it has given the open transactions half of its time to end.
// A comparison of only the visible records waits only in the partitions that have no visible record to compare.
func awaitTransactions(ctx context.Context, s *service.Snapshot, o Options) *goal {
	g := newGoal(s.Now())
	isEverywhere := !o.VisibleOnly && o.reachesEnd()
	if o.Round || !isEverywhere && !o.Strict || service.IsolationOf(s.Effective()) != offsetmap.ReadCommitted {
		return g
	}
	topics := topicsOf(s, o)
	logs, err := kafkaread.Ranges(ctx, s.Source.Admin, service.SourceNames(topics)...)
	if err != nil { // the pass reports it
		return g
	}
	awaited := map[offsetmap.TopicPartition]proof.OffsetRun{}
	for _, t := range topics {
		for _, partition := range o.partitionsOf(t) {
			began, _ := t.Began(partition)
			run := proof.HiddenIn(logs[t.SourceOf(partition)], offsetmap.ReadCommitted)
			if run.From < run.To && (isEverywhere || run.From <= began.Source) {
				awaited[t.SourceOf(partition)] = run
			}
		}
	}
	if len(awaited) > 0 {
		wait := min(o.Within/2, cmp.Or(max(o.Quiet, 0), o.Within))
		s.LogWait(ctx, "the end of an open transaction in "+english.List(collect.KeysInOrder(awaited), 5), wait)
		proof.AwaitStable(ctx, s.Source.Admin, awaited, wait)
	}
	if isEverywhere {
		g.hidden = awaited
	}
	return g
}
