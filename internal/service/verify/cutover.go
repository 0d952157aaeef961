package verify

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/collect"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Comparison is a proof that the caller has made from the cutover offsets.
type Comparison struct {
	proof.Report
	Marks []proof.PartitionMark
	// At is when the source's end offsets were read. Whole is false if the comparison has ended before them.
	At    time.Time
	Whole bool
	// Hidden has the partitions in which an open transaction has kept the comparison from reaching them.
	Hidden map[offsetmap.TopicPartition]statetopic.Hidden
	// IsRound says that another comparison follows, which shows whether duplicates keep arriving.
	IsRound bool
}

// Note saves what a proof of the cutover has found, as if [Run] had found it.
func Note(ctx context.Context, c *service.Connector, done Comparison) error {
	s, err := c.Read(ctx)
	switch {
	case err != nil:
		return err
	case s.IsManaged():
		s.SaveQuietly(ctx, s.SaveKnown(ctx))
	case s.Record.Origin == "" || s.Record.Origin != c.Cutover.Origin:
		return nil
	}
	return noteProof(ctx, s, done)
}

func noteProof(ctx context.Context, s *service.Snapshot, done Comparison) error {
	topics := slices.DeleteFunc(s.Topics(s.Effective()), func(t *service.Topic) bool { return t.Adopted || t.Replacement() != "" })
	p := newPass(s, topics, NewGoal(done.At), Options{})
	if err := CheckPositions(ctx, s, topics, lag.Read(ctx, s.Connector, topics).Ends); err != nil {
		return err
	}
	byName, behind := TopicsByName(topics), map[string]*service.Topic{}
	var taken, complete []proof.PartitionReport
	for _, r := range done.Partitions {
		t := byName[r.Source.Topic]
		if t == nil || r.Recreated {
			continue
		}
		if IsComplete(r) && done.Whole && !r.MustRepeat {
			complete = append(complete, r)
		}
		switch at, found := t.Progress.Partitions[r.Source.Partition]; {
		case r.TargetEnd.IsNone(), r.Outcome == proof.PartitionUnread:
		case canTake(s, t, r, done.Whole):
			if !found {
				at = service.StartAt(statetopic.Position{Source: service.ValueOf(r.Next), Target: service.ValueOf(r.TargetEnd)})
			}
			if done.Whole {
				at.Hidden = done.Hidden[r.Source]
			}
			t.SetProgress(r.Source.Partition, at)
			if !done.Whole && IsComplete(r) {
				r.Outcome = proof.PartitionPending
			}
			taken = append(taken, r)
		default:
			isResumed := slices.ContainsFunc(r.Limits, func(l proof.Limit) bool { return l.Kind == proof.LimitResumed })
			if _, isRepaired := t.Repaired[r.Source.Partition]; found && (!isResumed || !isRepaired) { // a checkpoint keeps the faults from before a repair
				noteWhole(s, t, r)
			}
			if done.Whole && s.Store != nil {
				behind[t.Name] = t
			}
		}
	}
	passesRemoved := func(m proof.PartitionMark) bool { return m.Mark.Expired+m.Mark.Unprovable > 0 } // a later comparison judges those records
	p.note(taken, bySource(collect.Without(done.Marks, passesRemoved)))
	p.noteProven(complete)
	if len(behind) > 0 { // the status compares the end offsets with the progress
		if _, err := Compare(ctx, s, slices.Collect(maps.Values(behind)), NewGoal(s.Now()), Options{Round: true}, service.QuietPass); err != nil {
			return err
		}
	}
	s.SaveProgress(ctx, topics)
	if p.mayBeDoubled && !done.IsRound && done.Whole && done.Outcome == proof.Proven {
		if _, err := verifyWhile(ctx, s, Options{Within: service.DoubledWait, VisibleOnly: true}, service.DoubledPatience); err != nil {
			return err
		}
	}
	if doubt := doubtOf(done.Report); done.Whole && doubt != s.Progress.Doubt {
		s.Progress.Doubt = doubt
		s.SaveProgress(ctx, nil)
	}
	return nil
}

// canTake reports whether the report of a proof continues a partition's progress. It does not if its counts
// have another start or lack records, or if it has a fault that a comparison from the position would not find.
func canTake(s *service.Snapshot, t *service.Topic, r proof.PartitionReport, whole bool) bool {
	at := t.Progress.Partitions[r.Source.Partition]
	start, hasStart := t.Start[r.Source.Partition]
	switch {
	case hasStart && start != statetopic.Position{Source: service.ValueOf(r.Next), Target: service.ValueOf(r.TargetEnd)}:
		return false
	case r.Outcome == proof.PartitionUnprovable, service.IsSticky(at.Fault), r.MustRepeat && !IsFault(r):
		return false
	case at.Copied == 0:
		return true
	case IsFault(r):
		return lacksRecords(r) && FirstLacking(r) >= at.Source && r.SourceExpired == 0
	default:
		return whole && r.SourceExpired == 0 && r.Counts.Copied >= at.Copied
	}
}
