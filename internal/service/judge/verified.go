package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file reads what the ledgers of a topic say.

// verified returns the verdicts of a topic's ledgers on the present logs. Without logs, it returns those of the last comparison.
func verified(s *service.Snapshot, t *service.Topic, logs *service.Logs) Verified {
	v := Verified{
		Partial: t.Adopted, Reread: t.Progress.Reread, Since: t.Progress.Since, HasRecords: t.Progress.Journaled, Skipped: skippedRecords(t),
		IsForgotten: t.IsForgotten && (t.Progress.Reread || len(t.Progress.Partitions) == 0), Omitted: t.Progress.Omitted,
	}
	if t.Target == "" {
		v.Unknown = service.UnknownTarget
	}
	v.Until = t.Progress.ComparedAt
	if detail := t.Replacement(); detail != "" {
		v.Faults = []string{detail}
		return v
	}
	var times []time.Time
	for _, partition := range t.Partitions() {
		at := t.Partition(partition)
		now := at.Ledger.LastLogs()
		if logs != nil {
			sourceEnd, targetEnd := logs.Ends(t, partition)
			now = t.Logs(partition, sourceEnd, targetEnd)
		}
		v.Verdicts = append(v.Verdicts, at.Ledger.Verdict(now))
		v.HasNewPartition = v.HasNewPartition || !at.Ledger.IsDemanded()
		times = append(times, slices.MaxFunc([]time.Time{at.ComparedAt, t.Progress.ComparedAt}, time.Time.Compare))
		v.HasRecords = v.HasRecords || at.FirstCopy != nil || at.Copied > 0 || at.Ledger.Settled() > at.Source // the position may not have moved yet
		v.Duplicates += at.Duplicates()
		v.Foreign += s.ForeignIn(t, partition)
		v.Orphans += at.Orphans
		v.StaleKeys += t.Repaired[partition].StaleKeys
		v.HasSharedTable = v.HasSharedTable || at.Ledger.Repairs() > 0 && at.Settled != nil && at.Settled.LatestValues && s.WaivesWriters(t)
		v.Uncompared += t.Uncompared(partition)
		if f := at.Fault(); f != nil {
			v.Faults = append(v.Faults, DescribeFault(t.SourceOf(partition), *f))
			v.FailedAt = cmp.Or(f.At, v.FailedAt)
		}
	}
	if len(times) > 0 {
		v.Until = slices.MinFunc(times, time.Time.Compare)
	}
	return v
}

// DescribeFault says where a fault is, and what it is.
func DescribeFault(tp offsetmap.TopicPartition, f statetopic.Fault) string {
	if f.Truncated || f.At.IsZero() {
		return fmt.Sprintf("the copy is damaged in %s, from source offset %d: %s", tp, f.First, f.Detail)
	}
	return fmt.Sprintf("the comparison at %s failed in %s, from source offset %d: %s", offsetmap.At(f.At), tp, f.First, f.Detail)
}

// skippedRecords names the records of a topic that repairs have skipped.
func skippedRecords(t *service.Topic) (names []string) {
	for partition, repaired := range collect.InOrder(t.Repaired) {
		for _, offset := range repaired.Skipped {
			names = append(names, service.ScopeOf(t.SourceOf(partition), offset))
		}
	}
	return names
}
