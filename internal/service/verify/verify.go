// Package verify compares the records that a running connector has copied with their originals, and saves its progress.
package verify

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/outcome"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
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
	// Round makes a single pass, which reads only the new records, and none of a partition with a known fault. It implies VisibleOnly.
	Round bool
	// VisibleOnly does not wait for an open transaction on the source.
	VisibleOnly bool
	// Committed ends at Connect's offsets, so that there is nothing to wait for.
	Committed bool
	// FromStart also compares again all earlier records that the source still has. Within does not limit that.
	FromStart bool
	// BeforeAdoption does the same for the topics whose earlier records were never compared.
	BeforeAdoption bool
	Pace           *proof.Pace // may be nil
	Progress       func(proof.Progress)

	// OffsetsOnly reads no records of a partition without a known fault.
	OffsetsOnly bool
	// repeats counts how often elections have made the pass start again.
	repeats int
}

func (o Options) rereads(t *service.Topic) bool {
	return o.FromStart || o.BeforeAdoption && isPartial(t)
}

// A Result is the result of [Run]. Its counts include those of earlier comparisons.
type Result struct {
	proof.Report
	Record statetopic.Record
	// Idle says that the connector is stopped or deleted on purpose, or that its files turn the comparison off.
	Idle bool
	// Expected has the source partitions whose foreign records do not show another producer.
	Expected map[offsetmap.TopicPartition]bool
	// Removed has the last reports of the topics that the connector no longer selects.
	Removed []proof.PartitionReport
	// TopicIDs has the ids of the source topics.
	TopicIDs map[string]offsetmap.TopicID
	// Uncompared counts the offsets that retention removed before they were compared.
	Uncompared int64
	// Uncovered describes the topics that should be copied, and that the report lacks.
	Uncovered []string

	isDoubled, mayBeDoubled bool // see pass
}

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

// Run compares the records that are new since the last comparison, each topic by itself, and saves how far it has come.
// A source topic that was deleted is left out. The error says why nothing could be compared. It is
// [outcome.ErrNotInService] if the files do not govern the connector.
func Run(ctx context.Context, c *service.Connector, o Options) (*Result, error) {
	s, err := c.Read(ctx)
	if err != nil {
		return nil, err
	}
	if !s.IsManaged() {
		return nil, outcome.ErrNotInService
	}
	s.SaveQuietly(ctx, s.SaveKnown(ctx))
	isIdle := !s.IsActive() && s.Phase() != statetopic.Running
	if isIdle && !s.Exists {
		return &Result{Idle: true}, nil
	}
	o.Committed = o.Committed || isIdle
	o.OffsetsOnly = c.Unverified && !o.FromStart
	if o.Round {
		o.Within = min(o.Within<<s.Progress.Behind.Doublings, max(o.Within, o.Longest))
	}
	v, err := Verify(ctx, s, o)
	if err != nil {
		return nil, err
	}
	v.Idle = isIdle || c.Unverified
	return v, nil
}

// Verify is [Run] for a connector that was read already.
func Verify(ctx context.Context, s *service.Snapshot, o Options) (*Result, error) {
	v, err := verifyWhile(ctx, s, o, 0)
	if err != nil {
		return nil, err
	}
	for _, t := range s.AllTopics() {
		for partition := range collect.InOrder(t.Progress.Partitions) {
			if t.Removed && t.Replacement() == "" {
				v.Removed = append(v.Removed, verifiedReport(t, partition))
			}
		}
	}
	found, _ := s.Uncovered(ctx)
	for _, p := range found {
		v.Uncovered = append(v.Uncovered, p.Detail)
	}
	if isWhole := v.Outcome == proof.Proven || v.Outcome == proof.NothingToCopy; isWhole && len(v.Uncovered) > 0 {
		v.Outcome = proof.NotProven
	}
	if limit := s.Record.MaxDuplicates; limit != nil && v.Total.Repeated > limit.Count && v.Count(proof.PartitionProven)+v.Count(proof.PartitionNothingToCopy) == len(v.Partitions) {
		v.Outcome = TooManyRepeated
	}
	return v, nil
}

// verifyWhile makes passes until every record has arrived, and it is known whether duplicates keep arriving.
// patience is how many passes may still show that.
func verifyWhile(ctx context.Context, s *service.Snapshot, o Options, patience int) (*Result, error) {
	deadline := time.Now().Add(o.Within)
	g := awaitTransactions(ctx, s, o)
	for copied, arrived := int64(-1), time.Now(); ; {
		topics := s.Topics(s.Effective())
		within := max(time.Until(deadline), service.QuietPass)
		if o.Patient {
			within = service.LongestPass
		}
		v, err := Compare(ctx, s, topics, g, o, within)
		if err != nil {
			return nil, err
		}
		o.FromStart, o.BeforeAdoption = false, false
		waits := v.Count(proof.PartitionPending)+v.Count(proof.PartitionHidden) > 0
		if patience--; v.mayBeDoubled {
			patience = service.DoubledPatience
		}
		hasFault := slices.ContainsFunc(v.Partitions, IsFault)
		isUnsure := len(g.writers) == 0 && (v.isDoubled || patience > 0)
		if v.Total.Copied > copied {
			copied, arrived = v.Total.Copied, time.Now()
		}
		isQuiet := o.Quiet > 0 && time.Since(arrived) >= o.Quiet
		isOver := o.Round || o.OffsetsOnly || isQuiet || time.Until(deadline) < service.PassInterval || s.IsIdle() || g.rereading || hasFault
		isLast := isOver || !waits && !isUnsure
		hasGivenUp := isLast && !o.Round
		switch {
		case o.Committed:
		case o.OffsetsOnly: // the last proof must not count again when the comparison is turned on
			s.Progress.Doubt = string(proof.NotProven)
		case !waits, hasGivenUp:
			s.Progress.Doubt = doubtOf(v.Report)
		}
		if isLast {
			lag.NoteBacklogs(ctx, s, pendingTopics(topics, v.Report))
		}
		s.SaveProgress(ctx, topics)
		if isLast {
			return v, nil
		}
		if err := s.Sleep(ctx, service.PassInterval); err != nil {
			return nil, err
		}
		if !waits {
			g = NewGoal(s.Now())
		}
		// The connector may have been stopped, or may have created a target partition.
		again, err := s.Read(ctx)
		if err != nil {
			return nil, err
		}
		s.TargetCluster, s.Exists, s.Status = again.TargetCluster, again.Exists, again.Status
	}
}

// doubtOf returns the outcome of a comparison that has neither found every record nor a fault. Otherwise it returns "".
func doubtOf(r proof.Report) string {
	if r.Outcome == proof.NotProven || r.Outcome == proof.NoProgress {
		return string(r.Outcome)
	}
	return ""
}

func pendingTopics(topics []*service.Topic, r proof.Report) []*service.Topic {
	pending := map[string]bool{}
	for _, p := range r.Partitions {
		pending[p.Source.Topic] = pending[p.Source.Topic] || p.Outcome == proof.PartitionPending
	}
	return collect.Without(topics, func(t *service.Topic) bool { return !pending[t.Name] })
}

// A Goal is what the passes of one comparison share.
type Goal struct {
	// at is a time before the source's end offsets were read.
	at time.Time
	// ends has the source offset up to which each partition is compared. A pass adds those that it lacks.
	ends map[offsetmap.TopicPartition]int64
	// hidden is nil unless the comparison has waited for open transactions. It has the offsets that stayed hidden.
	hidden map[offsetmap.TopicPartition]proof.OffsetRun
	// writers has the signs of another producer, by topic.
	writers map[string]string
	// rereading says that the earlier records were to be compared again, and that this has not finished.
	rereading bool
}

// NewGoal returns the goal of a comparison that begins now.
func NewGoal(now time.Time) *Goal {
	return &Goal{at: now, ends: map[offsetmap.TopicPartition]int64{}, writers: map[string]string{}}
}

// awaitTransactions returns the goal of a comparison, after it has given the open transactions half of its time to end.
func awaitTransactions(ctx context.Context, s *service.Snapshot, o Options) *Goal {
	g := NewGoal(s.Now())
	if o.Round || o.VisibleOnly || o.Committed || service.IsolationOf(s.Effective()) != offsetmap.ReadCommitted {
		return g
	}
	logs, err := kafkaread.Ranges(ctx, s.Source.Admin, service.SourceNames(s.Topics(s.Effective()))...)
	if err != nil { // the pass reports it
		return g
	}
	g.hidden = map[offsetmap.TopicPartition]proof.OffsetRun{}
	for tp, log := range logs {
		if run := proof.HiddenIn(log, offsetmap.ReadCommitted); run.From < run.To {
			g.hidden[tp] = run
		}
	}
	if len(g.hidden) > 0 {
		wait := min(o.Within/2, cmp.Or(max(o.Quiet, 0), o.Within))
		s.LogWait(ctx, "the end of an open transaction in "+english.List(collect.KeysInOrder(g.hidden), 5), wait)
		proof.AwaitStable(ctx, s.Source.Admin, g.hidden, wait)
	}
	return g
}

// Follow calls round at intervals, until it returns an error, or until the next round would begin after length has passed.
// A length of zero has no end. Before and after each round, it writes back what the stores' topics have lost.
// A value from wake, which may be nil, begins the next round at once.
func Follow(ctx context.Context, every, length time.Duration, wake <-chan struct{}, log *slog.Logger, stores func() []*statetopic.Store, round func() error) error {
	for began := time.Now(); ; {
		due := time.Now().Add(every)
		for _, store := range stores() {
			brief, cancel := context.WithTimeout(ctx, time.Second)
			_ = store.Refresh(brief) // the round reports a target that does not answer
			cancel()
		}
		writeBack(ctx, log, stores())
		if err := round(); err != nil {
			return err
		}
		writeBack(ctx, log, stores())
		if length > 0 && due.Sub(began) >= length {
			return ctx.Err()
		}
		select {
		case <-time.After(time.Until(due)):
		case <-wake:
		case <-ctx.Done():
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
}

func writeBack(ctx context.Context, log *slog.Logger, stores []*statetopic.Store) {
	for _, store := range stores {
		switch restored, err := store.Restore(ctx); {
		case err != nil && ctx.Err() == nil:
			log.WarnContext(ctx, "the state topic has lost its records, and they could not be written back", "error", err)
		case restored > 0:
			log.WarnContext(ctx, "the state topic had lost records, so they were written back: find out who has deleted it, or check that it has cleanup.policy=compact",
				"topic", store.Topic())
		}
	}
}

// TooManyRepeated is the outcome of a comparison that has found every record, and more duplicates than are allowed.
const TooManyRepeated = "too-many-repeated"
