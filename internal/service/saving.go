package service

import (
	"context"
	"errors"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
)

// This file loads and saves the progress.

// loadProgress returns the saved progress. A later one in the store replaces that of the files, whose ledgers it takes over.
func (s *Snapshot) loadProgress() (statetopic.Progress, error) {
	local, isCurrent, err := s.Files.Progress(s.Record, s.progressTime())
	s.HasLocalProgress = len(local.Topics) > 0
	if u := s.Unsaved(); u != nil {
		local, isCurrent, err = u.Progress.Clone(), u.Replaces.Equal(s.progressTime()), nil
	}
	if isCurrent || err != nil || s.Store == nil {
		return local, err
	}
	stored, err := s.Store.Progress(s.Record)
	for name, t := range local.Topics {
		for partition, own := range t.Partitions {
			at, found := stored.Topics[name].Partitions[partition]
			if found && stored.Topics[name].Epoch == t.Epoch {
				stored.Topics[name].Partitions[partition] = merge(own, at)
			}
		}
	}
	return stored, err
}

// merge joins two states of a partition. If they are of different copies, the one that was saved counts.
func merge(own, saved statetopic.PartitionProgress) statetopic.PartitionProgress {
	if own.Start != saved.Start && own.Ledger.Repairs() == saved.Ledger.Repairs() {
		return saved
	}
	merged := own.Merge(saved)
	merged.Start = own.Start
	if saved.Ledger.Repairs() > own.Ledger.Repairs() {
		merged.Start = saved.Start
	}
	return merged
}

// Unsaved returns the progress that this process could not save, or nil.
func (s *Snapshot) Unsaved() *statetopic.Unsaved {
	if s.Store == nil {
		return nil
	}
	return s.Store.Unsaved(s.Record.Key)
}

func (s *Snapshot) progressTime() time.Time {
	if s.Store == nil {
		return time.Time{}
	}
	return s.Store.ProgressTime(s.Record.Key)
}

// SaveProgress keeps the progress of the topics, and writes it to the store, or to the files if that is denied.
func (s *Snapshot) SaveProgress(ctx context.Context, topics []*Topic) {
	for _, t := range topics {
		ids := t.WithIDs()
		t.Progress.ID, t.Progress.TargetID = ids.ID, ids.TargetID
		s.Progress.Topics[t.Name] = t.Progress
	}
	s.keepOthersWork(ctx)
	s.loaded = s.Progress.Clone()
	err := ErrNoStore
	if s.Store != nil {
		err = s.Store.SaveProgress(ctx, s.Record.Key, s.Progress)
	}
	var unsaved *statetopic.Unsaved
	if err != nil {
		unsaved = &statetopic.Unsaved{Progress: s.Progress.Clone(), Replaces: s.progressTime(), Err: err}
	}
	if errors.Is(err, statetopic.ErrDenied) {
		if err = s.Files.SaveProgress(s.Record.Key, s.progressTime(), s.Progress); err == nil {
			unsaved = nil
		}
	} else if err == nil && s.Stored != nil {
		s.Files.Remove()
	}
	if s.Store != nil {
		s.Store.SetUnsaved(s.Record.Key, unsaved)
	}
	s.SaveQuietly(ctx, err)
}

// keepOthersWork takes over what other processes have saved since the progress was loaded.
func (s *Snapshot) keepOthersWork(ctx context.Context) {
	if s.Store == nil || s.Store.Refresh(ctx) != nil {
		return
	}
	saved, err := s.loadProgress()
	if err != nil {
		return
	}
	if !saved.Restarts.At.Equal(s.loaded.Restarts.At) {
		s.Progress.Restarts = saved.Restarts
	}
	for name, theirs := range saved.Topics {
		ours := s.Progress.Topics[name]
		loaded, wasLoaded := s.loaded.Topics[name]
		if theirs.Epoch != ours.Epoch || ours.Partitions == nil {
			if !wasLoaded && ours.Partitions == nil || theirs.Epoch != loaded.Epoch || theirs.Epoch == ours.Epoch {
				s.Progress.Topics[name] = theirs
			}
			continue
		}
		ours.Reread = ours.Reread || theirs.Reread
		if ours.Omitted == loaded.Omitted {
			ours.Omitted = theirs.Omitted
		}
		ours.Adopted = max(ours.Adopted, theirs.Adopted)
		s.Progress.Topics[name] = ours
		for partition, at := range theirs.Partitions {
			own, isOurs := ours.Partitions[partition]
			switch was := loaded.Partitions[partition]; {
			case at.Ledger.Equal(was.Ledger):
			case !isOurs, own.Ledger.Equal(was.Ledger):
				ours.Partitions[partition] = at
			default:
				ours.Partitions[partition] = merge(own, at)
			}
		}
	}
}

// SaveQuietly logs the error of a write that only saves work later. The status names a store that is denied.
func (s *Snapshot) SaveQuietly(ctx context.Context, err error) {
	if err != nil && !errors.Is(err, statetopic.ErrDenied) && ctx.Err() == nil {
		s.Log.WarnContext(ctx, "the progress of the comparison could not be saved", "connector", s.Name, "error", err)
	}
}
