package service

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/statetopic"
)

// This file loads and saves the progress, and reports what is wrong with its store.

// loadProgress returns the saved progress. A later one in the store replaces that of the
// files, except for the faults that no comparison from its positions would find again.
func (s *state) loadProgress() (statetopic.Progress, error) {
	local, isCurrent, err := s.Files.Progress(s.record.Key, s.progressTime())
	if u := s.unsaved(); u != nil {
		local, isCurrent, err = u.Progress.Clone(), u.Replaces.Equal(s.progressTime()), nil
	}
	if isCurrent || err != nil || s.Store == nil {
		return local, err
	}
	stored, err := s.Store.Progress(s.record.Key)
	for name, t := range local.Topics {
		for partition, own := range t.Partitions {
			at, found := stored.Topics[name].Partitions[partition]
			if isSameCopy := found && stored.Topics[name].Epoch == t.Epoch && !isRepairedSince(own, at); isSameCopy && isSticky(own.Fault) {
				at.Fault = covering(*own.Fault, at.Fault)
				stored.Topics[name].Partitions[partition] = at
			}
		}
	}
	return stored, err
}

func (s *state) unsaved() *statetopic.Unsaved {
	if s.Store == nil {
		return nil
	}
	return s.Store.Unsaved(s.record.Key)
}

func isRepairedSince(before, now statetopic.PartitionProgress) bool {
	return now.From != before.From || now.Repairs != before.Repairs
}

func (s *state) progressTime() time.Time {
	if s.Store == nil {
		return time.Time{}
	}
	return s.Store.ProgressTime(s.record.Key)
}

// saveProgress keeps the progress of the topics, and writes it to the store, or to the files if that is denied.
func (s *state) saveProgress(ctx context.Context, topics []*topic) {
	for _, t := range topics {
		ids := t.withIDs()
		t.progress.ID, t.progress.TargetID = ids.ID, ids.TargetID
		s.progress.Topics[t.name] = t.progress
	}
	s.keepOthersWork(ctx)
	s.loaded = s.progress.Clone()
	err := errNoStore
	if s.Store != nil {
		err = s.Store.SaveProgress(ctx, s.record.Key, s.progress)
	}
	var unsaved *statetopic.Unsaved
	if err != nil {
		unsaved = &statetopic.Unsaved{Progress: s.progress.Clone(), Replaces: s.progressTime(), Err: err}
	}
	if errors.Is(err, statetopic.ErrDenied) {
		if err = s.Files.SaveProgress(s.record.Key, s.progressTime(), s.progress); err == nil {
			unsaved = nil
		}
	} else if err == nil && s.stored != nil {
		s.Files.Remove()
	}
	if s.Store != nil {
		s.Store.SetUnsaved(s.record.Key, unsaved)
	}
	s.saveQuietly(ctx, err)
}

// keepOthersWork takes over what other processes have saved since the progress was loaded: their
// faults, their repairs, and the partitions that this one has not compared as far.
func (s *state) keepOthersWork(ctx context.Context) {
	if s.Store == nil || s.Store.Refresh(ctx) != nil {
		return
	}
	saved, err := s.loadProgress()
	if err != nil {
		return
	}
	if !saved.Restarts.At.Equal(s.loaded.Restarts.At) {
		s.progress.Restarts = saved.Restarts
	}
	for name, theirs := range saved.Topics {
		ours, loaded := s.progress.Topics[name], s.loaded.Topics[name]
		if theirs.Epoch != ours.Epoch || ours.Partitions == nil {
			if theirs.Epoch != loaded.Epoch {
				s.progress.Topics[name] = theirs
			}
			continue
		}
		ours.Reread = ours.Reread || theirs.Reread
		s.progress.Topics[name] = ours
		for partition, at := range theirs.Partitions {
			was, wasKnown := loaded.Partitions[partition]
			own, isOurs := ours.Partitions[partition]
			hasNewFault := at.Fault != nil && (was.Fault == nil || at.Fault.First < was.Fault.First)
			isRepaired := wasKnown && isRepairedSince(was, at)
			if hasNewFault && !isRepaired && isSticky(own.Fault) {
				at.Fault = covering(*own.Fault, at.Fault)
			}
			isFurther := isOurs && own.Fault == nil && !isRepairedSince(own, at) && at.Verified > max(was.Verified, own.Verified)
			if hasNewFault || isFurther || isRepaired || !isOurs && !wasKnown {
				ours.Partitions[partition] = at
			}
		}
	}
}

// saveQuietly logs the error of a write that only saves work later. The status names a store that is denied.
func (s *state) saveQuietly(ctx context.Context, err error) {
	if err != nil && !errors.Is(err, statetopic.ErrDenied) && ctx.Err() == nil {
		s.Log.WarnContext(ctx, "the progress of the comparison could not be saved", "connector", s.Name, "error", err)
	}
}

// judgeStore adds the problems of the state topic, and says what cannot be known without it.
func (s *state) judgeStore(ctx context.Context, f *Facts) {
	if s.Store == nil {
		return
	}
	if u := s.unsaved(); u != nil && (s.Files.Dir != "" || !errors.Is(u.Err, statetopic.ErrDenied)) {
		f.Found.add(Unsaved, "the progress of the comparison cannot be saved, so no other process sees what it finds: %v", u.Err)
	}
	if s.Store.LosesRecords(ctx) {
		seeds, _ := s.Target.Client.OptValue(kgo.SeedBrokers).([]string)
		f.Found.add(Uncompacted, "retention will delete the records of the state topic, because it does not have cleanup.policy=compact: run "+
			"'kafka-configs.sh --bootstrap-server %s --alter --topic %s --add-config cleanup.policy=compact'", strings.Join(seeds, ","), s.Store.Topic())
	}
	switch {
	case s.stored != nil:
	case s.Store.Denied() != nil:
		f.Notes = append(f.Notes, "the brokers deny the state topic, so what comparisons in other directories have found is unknown")
	default:
		f.Notes = append(f.Notes, "the state topic does not have the connector yet, or has lost it, so what comparisons in other directories have found is unknown")
	}
}
