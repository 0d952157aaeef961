package service

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/outcome"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// An Account says whether the target has the records that Connect's offsets have passed. Whoever continues from those offsets copies none of them.
type Account struct {
	Record statetopic.Record
	// Faults has what the target lacks, by source partition. A recreated topic is a fault of its first partition.
	Faults map[offsetmap.TopicPartition]statetopic.Fault
	// Uncompared lists the partitions in which retention has removed records before they were compared or repaired.
	Uncompared []offsetmap.TopicPartition
	// Unverified says why there may be other faults.
	Unverified error
}

// KnownAccount returns the account of the earlier comparisons, including the topics that were removed from the connector.
func (c *Connector) KnownAccount(ctx context.Context) (Account, error) {
	s, err := c.read(ctx)
	if err != nil {
		return Account{}, err
	}
	return s.accountOf(s.allTopics()), nil
}

// Account is like [Connector.KnownAccount], but first compares what is unverified, for as long as that makes progress.
func (c *Connector) Account(ctx context.Context) (Account, error) {
	s, err := c.read(ctx)
	if err != nil {
		return Account{}, err
	}
	if s.isManaged() {
		s.saveQuietly(ctx, s.saveKnown(ctx))
	}
	topics := s.allTopics()
	_, unverified := s.verifyCommitted(ctx, topics, VerifyOptions{})
	a := s.accountOf(topics)
	a.Unverified = unverified
	return a, nil
}

// committedPasses is enough for a partition to get a new leader.
const committedPasses = 8

// verifyCommitted compares the topics up to Connect's offsets. The error names what could not be compared, and no fault.
func (s *state) verifyCommitted(ctx context.Context, topics []*topic, o VerifyOptions) (*Verification, error) {
	o.Committed = true
	for g, passes := newGoal(s.Now()), 1; ; passes++ {
		v, err := s.compare(ctx, topics, g, o, longestPass)
		if err != nil {
			return nil, err
		}
		s.saveProgress(ctx, topics)
		var open english.ListBuilder
		for _, r := range v.Partitions {
			if !isSettled(r) && !isFault(r) {
				open.Add("%s (%s)", r.Source, r.Reason)
			}
		}
		if open.N == 0 {
			return v, nil
		}
		if passes == committedPasses || s.Sleep(ctx, passInterval) != nil {
			return v, fmt.Errorf("the comparison has not finished in %s", &open)
		}
	}
}

// allTopics returns the topics that the connector selects, and those that it has selected.
func (s *state) allTopics() (all []*topic) {
	config := s.effective()
	for _, name := range collect.SortedUnique(slices.AppendSeq(s.selected(config), maps.Keys(s.record.Topics))) {
		all = append(all, s.topic(name, config))
	}
	return all
}

func (s *state) accountOf(topics []*topic) Account {
	a := Account{Record: s.record, Faults: map[offsetmap.TopicPartition]statetopic.Fault{}}
	for _, t := range topics {
		if detail := t.replacement(); detail != "" {
			a.Faults[t.sourceOf(0)] = statetopic.Fault{Detail: detail}
			continue
		}
		for partition, at := range collect.InOrder(t.progress.Partitions) {
			if at.Fault != nil && !t.isDeleted() {
				a.Faults[t.sourceOf(partition)] = *at.Fault
			}
			if _, isRepaired := t.Repaired[partition]; at.Uncompared > 0 || isRepaired && s.record.Lost > 0 {
				a.Uncompared = append(a.Uncompared, t.sourceOf(partition))
			}
		}
	}
	return a
}

// Acknowledge raises the limit on duplicates.
func (c *Connector) Acknowledge(ctx context.Context, limit statetopic.Limit) error {
	s, err := c.read(ctx)
	switch {
	case err != nil:
		return err
	case s.record.Phase == "":
		return hint.Next(hint.Blocked(outcome.ErrNotInService), "{run:update --dry-run}, to adopt the connector")
	}
	s.record.MaxDuplicates = &limit
	return s.save(ctx)
}
