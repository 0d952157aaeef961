package verify

import (
	"context"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// An Account says whether the target has the records that Connect's offsets have passed. Whoever continues from those offsets copies none of them.
type Account struct {
	Record statetopic.Record
	// Faults has what the target lacks, by source partition. A recreated topic is a fault of its first partition.
	Faults map[offsetmap.TopicPartition]statetopic.Fault
	// Uncompared lists the partitions that have records which were never compared, or whose loss a waiver has accepted.
	Uncompared []offsetmap.TopicPartition
	// Verified has the source offset before which each partition needs no more copies, or -1.
	Verified map[offsetmap.TopicPartition]int64
	// Unverified says why there may be other faults.
	Unverified error

	topics map[string]*service.Topic
	ends   Ends
}

// MissingBefore counts the offsets before a source offset whose copies the target lacks, including those that the
// connector's predecessor has made. It also reports whether a repair can copy them, or is copying them.
func (a Account) MissingBefore(tp offsetmap.TopicPartition, offset int64) (n int64, isRepairable bool) {
	t := a.topics[tp.Topic]
	if t == nil || t.SourceIsGone() {
		return 0, false
	}
	canRepair := !t.Removed && !t.IsHidden
	if t.TargetWasReplaced() {
		return offset, offset > 0 && canRepair
	}
	// The target needs records below the offset after a truncation of the source, and while a repair fills a recreated topic.
	needed := t.Needed(tp.Partition)
	if began, known := t.Began(tp.Partition); known && began.Source < offset {
		needed = max(needed, began.Source)
	}
	end, _ := a.ends(t, tp.Partition) // no record is missing after the end of a truncated source
	if end < 0 || end > offset {
		end = offset
	}
	if needed >= 0 {
		n = max(0, end-needed)
	}
	l := t.Partition(tp.Partition).Ledger
	if table := l.Table(); table.First < offset { // some outdated keys have their latest record before the offset
		n += table.Outdated
	}
	truncated := l.Plan(0, offset).Earlier
	return min(offset, n+truncated), n > 0 && canRepair
}

// KnownAccount returns the account of the earlier comparisons, including the topics that were removed from the connector.
// It compares no new records, but checks whether a log was truncated since the last comparison.
func KnownAccount(ctx context.Context, c *service.Connector) (Account, error) {
	s, err := c.Read(ctx)
	if err != nil {
		return Account{}, err
	}
	topics := s.AllTopics()
	logs := lag.Read(ctx, c, topics)
	unchecked := CheckPositions(ctx, s, topics, logs.Ends)
	if unread := logs.Unread(topics); len(unread) > 0 {
		unchecked = fmt.Errorf("the source or target end offsets of %s could not be read", english.List(unread, 5))
	}
	if i := slices.IndexFunc(topics, func(t *service.Topic) bool { return t.IsHidden }); i >= 0 {
		unchecked = fmt.Errorf("topic %s or its target could not be described", topics[i].Name)
	}
	a := accountOf(s, topics, logs.Ends)
	a.Unverified = unchecked
	return a, nil
}

// AccountFor is like [KnownAccount], but first compares what is unverified, for as long as that makes progress.
func AccountFor(ctx context.Context, c *service.Connector) (Account, error) {
	s, err := c.Read(ctx)
	if err != nil {
		return Account{}, err
	}
	if s.IsManaged() {
		s.SaveQuietly(ctx, s.SaveKnown(ctx))
	}
	topics := s.AllTopics()
	_, s, unverified := UpToOffsets(ctx, s, topics, Options{})
	a := accountOf(s, topics, lag.Read(ctx, c, topics).Ends)
	a.Unverified = unverified
	return a, nil
}

// committedPasses is enough for a partition to get a new leader.
const committedPasses = 8

// UpToOffsets compares the topics up to Connect's offsets, and returns a snapshot as [Verify] does.
// The error names what could not be compared, and no fault.
func UpToOffsets(ctx context.Context, before *service.Snapshot, topics []*service.Topic, o Options) (*Result, *service.Snapshot, error) {
	s := before.Clone()
	o.Committed, o.leavesBacklog = true, true
	topics = slices.Concat(topics, s.AddHidden(ctx))
	for g, passes := newGoal(s.Now()), 1; ; passes++ {
		v, err := g.repeat(ctx, s, topics, o, longestPass)
		if err != nil {
			return nil, s, err
		}
		s.SaveProgress(ctx, topics)
		var open english.ListBuilder
		for _, r := range v.Partitions {
			if !isSettled(r) && !IsFault(r) {
				open.Add("%s (%s)", r.Source, r.Reason)
			}
		}
		if open.N == 0 {
			return v, s, nil
		}
		if passes == committedPasses || s.Sleep(ctx, passInterval) != nil {
			return v, s, fmt.Errorf("the comparison has not finished in %s", &open)
		}
	}
}

// accountOf returns the account of the topics, from their saved progress.
func accountOf(s *service.Snapshot, topics []*service.Topic, ends Ends) Account {
	a := Account{Record: s.Record, Faults: map[offsetmap.TopicPartition]statetopic.Fault{}, Verified: map[offsetmap.TopicPartition]int64{}}
	a.topics, a.ends = map[string]*service.Topic{}, ends
	for _, t := range topics {
		a.topics[t.Name] = t
		if detail := t.Replacement(); detail != "" {
			a.Faults[t.SourceOf(0)] = statetopic.Fault{Detail: detail}
			continue
		}
		for _, gap := range s.Gaps(t) {
			if t.IsDeleted() && s.Accepts(gap) { // the old job could still copy the records of a removed topic
				a.Uncompared = append(a.Uncompared, gap.TopicPartition)
			} else {
				a.Faults[gap.TopicPartition] = gap.Fault
			}
		}
		for _, partition := range t.Partitions() {
			a.Verified[t.SourceOf(partition)] = t.Needed(partition)
			if _, isRepaired := t.Repaired[partition]; t.Uncompared(partition) > 0 || isRepaired && s.Record.Lost > 0 {
				a.Uncompared = append(a.Uncompared, t.SourceOf(partition))
			}
		}
	}
	return a
}

// Acknowledge raises the limit on duplicates.
func Acknowledge(ctx context.Context, c *service.Connector, limit statetopic.Limit) error {
	if c.Store == nil {
		return service.ErrNoStore
	}
	s, err := c.Read(ctx)
	switch {
	case err != nil:
		return err
	case s.Record.Phase == "":
		return hint.Next(hint.Blocked(outcome.ErrNotInService), "{run:update --dry-run}, to adopt the connector")
	}
	s.Record.MaxDuplicates = &limit
	return s.Save(ctx)
}
