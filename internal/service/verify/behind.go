package verify

import (
	"context"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/lag"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file finds out whether the rounds of the comparison keep up with the copy.

const (
	// longestSetback is how long the comparison may be behind without catching up.
	longestSetback = 5 * time.Minute
	// MostDoublings limits how often the time of a round is doubled.
	MostDoublings = 6
)

// noteBehind records how many copies a pass has left uncompared for lack of time.
func (p *pass) noteBehind(ctx context.Context, due []proof.Partition, reports []proof.PartitionReport) {
	isUnread := func(r proof.PartitionReport) bool { return r.Outcome == proof.PartitionUnread }
	isInconclusive := !p.isCutShort && slices.ContainsFunc(slices.Concat(reports, p.skipped), isUnread)
	if !p.o.reachesEnd() || isInconclusive {
		return
	}
	began := map[offsetmap.TopicPartition]int64{}
	for _, one := range due {
		began[one.Source] = service.ValueOf(one.TargetEnd)
		if one.From != nil {
			began[one.Source] = one.From.Target
		}
	}
	var now statetopic.Behind
	var largest int64
	isStuck, isThreatened, isOvertaken := false, false, false
	for _, r := range reports {
		progress := p.byName[r.Source.Topic].Progress
		at := progress.Partitions[r.Source.Partition]
		source, target := p.source[r.Source], p.target[r.Target]
		left := service.ValueOf(target.Stable) - at.Target
		if !p.isCutShort || r.Outcome != proof.PartitionPending || left <= 0 {
			continue
		}
		now.Offsets += left
		p.goal.unfinished[r.Source] = p.o.Round
		if wasRead := service.ValueOf(r.TargetRead) != began[r.Source]; wasRead && left > largest {
			largest, isStuck = left, at.Target == began[r.Source]
		}
		isOvertaken = isOvertaken || at.Ledger.Settled() < service.ValueOf(source.Start)
		since := max(at.Timestamp, progress.ComparedAt.UnixMilli())
		sources, targets := p.settings(ctx)
		isThreatened = isThreatened || lag.IsHalfExpired(p.Snapshot, sources[r.Source.Topic], source, at.Source, since) ||
			lag.IsHalfExpired(p.Snapshot, targets[r.Target.Topic], target, at.Target, since)
	}
	before := p.Progress.Behind
	if isPartial := p.o.Only != nil || len(p.topics) < len(p.Selected(p.Effective())); isPartial { // the other partitions may be behind
		if isStuck && p.o.Round {
			p.Progress.Behind.Doublings = min(before.Doublings+1, MostDoublings)
		}
		return
	}
	if now.Offsets == 0 {
		p.Progress.Behind = now
		return
	}
	if !p.o.Round { // a person's comparison may have had little time
		return
	}
	now.Sample, now.SampledAt, now.Growing = before.Sample, before.SampledAt, before.Growing
	shrinks := before.Offsets == 0 || now.Offsets < before.Sample
	if p.Now().Sub(before.SampledAt) >= longestSetback {
		now.Sample, now.SampledAt, now.Growing = now.Offsets, p.Now(), !shrinks
	}
	now.Expiring = isOvertaken || isThreatened && (!shrinks || before.Expiring)
	// The position cannot move inside a run of duplicates, so one round must get through all of it.
	now.Doublings = max(0, before.Doublings-1)
	if isStuck {
		now.Doublings = min(before.Doublings+1, MostDoublings)
	}
	p.Progress.Behind = now
}
