package update

import (
	"context"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file searches a target topic for the records that an update is about to copy.

// checkUsedTarget blocks the copy if the target's records come from the same source topic. Other records need the
// statement that the topic is shared.
func (u *updater) checkUsedTarget(ctx context.Context, t *service.Topic) (found []offsetmap.Finding, _ error) {
	originals, targets, err := u.Sample(ctx, t, nil, offsetmap.ReadCommitted)
	if err != nil {
		return nil, err
	}
	exact := sample.NewIndex(targets, sample.Timestamp|sample.Key)
	var copied []int32
	for _, r := range originals {
		if exact.Has(r) && !slices.Contains(copied, r.Partition) {
			copied = append(copied, r.Partition)
		}
	}
	for _, partition := range copied {
		f := unsafe(t.SourceOf(partition).String(), "the target topic %s already has records, and a copy from the start would duplicate them", t.Target)
		if u.isNew {
			f.Detail += "; if a deleted connector of this name has copied them, set connector.start to latest, and it continues from Connect's offsets. " +
				"Under another name, that would skip the records that are not copied yet"
		}
		found = append(found, f)
	}
	if len(found) > 0 {
		return found, nil
	}
	found = append(found, sharing.Finding(t.Target, fmt.Sprintf("the target topic %s already has records; a sample shows no exact copy of %s among them", t.Target, t.Name)))
	hasEqualValue := func(m sample.Match) bool { return m.Unique && m.Original.Value != 0 && len(m.Candidates) > 0 }
	if slices.ContainsFunc(sample.Matches(originals, targets, sample.ValueOnly), hasEqualValue) {
		found = append(found, waivable(checkid.TargetOtherWriters, t.Target+sharing.Twice,
			"the target topic %s has values of %s with other timestamps or keys: if those are copies, a copy from the start would duplicate them", t.Target, t.Name))
	}
	return found, nil
}

// isShared reports whether the files state that a topic is shared, or only its cutover has allowed other producers.
func (u *updater) isShared(t *service.Topic) bool {
	return sharing.IsStated(u.Waivers, t.Target) || t.Shared && !sharing.IsWaivedByHand(u.Waivers, t.Target)
}

// checkSharedTargets blocks the start of a stopped copy if a shared target has records from after Connect's offsets.
// uncommitted is the result of [updater.uncommittedCopies].
func (u *updater) checkSharedTargets(ctx context.Context, topics []*service.Topic, stored service.Offsets, uncommitted map[string]int64) (found []offsetmap.Finding, _ error) {
	for _, t := range topics {
		resumes := u.Exists && !u.copiesNow(t) && !slices.Contains(u.Added, t.Name) && t.Replacement() == ""
		if !resumes || !u.isShared(t) || u.Record.Pending != nil || sharing.IsWaivedByHand(u.Waivers, t.Target) {
			continue
		}
		stopped := map[int32]statetopic.Position{}
		var sum int64 // it ties a waiver to this stop
		for _, partition := range t.TargetTopic.Partitions {
			next := max(service.ValueOf(stored[t.SourceOf(partition)].Next()), 0)
			stopped[partition] = statetopic.Position{Source: next, Target: t.Ends[partition].Target}
			sum += next
		}
		hasCopies, err := u.HasCopies(ctx, t, stopped, offsetmap.ReadCommitted)
		if err != nil {
			return nil, err
		}
		if hasCopies || uncommitted[t.Name] > 0 {
			found = append(found, waivable(checkid.TargetOtherWriters, fmt.Sprintf("%s%s@%d", t.Target, sharing.Twice, sum),
				"topic %s on the target already has records of %s from after the connector's offsets, and the connector would duplicate them: "+
					"make sure that their producer, which may be the old job, has stopped", t.Target, t.Name))
		}
	}
	return found, nil
}

// checkOtherCopier blocks a new copy if a shared target has received copies since it had the given end offsets,
// or if its copier has nothing left to copy.
func (u *updater) checkOtherCopier(ctx context.Context, t *service.Topic, ends map[offsetmap.TopicPartition]int64) ([]offsetmap.Finding, error) {
	from := map[int32]statetopic.Position{}
	for _, partition := range t.TargetTopic.Partitions {
		from[partition] = statetopic.Position{Target: ends[t.TargetOf(partition)]}
	}
	hasCopier, err := u.HasCopies(ctx, t, from, offsetmap.ReadUncommitted)
	if err == nil && !hasCopier {
		hasCopier, err = u.HasNewest(ctx, t)
	}
	if !hasCopier {
		return nil, err
	}
	return []offsetmap.Finding{waivable(checkid.TargetOtherWriters, t.Target+sharing.Twice,
		"the target topic %s already has the newest records of the source topic %s, so another copier seems to be running. "+
			"Beside that copier, the connector would duplicate records. After that copier has stopped, a start at latest would skip records",
		t.Target, t.Name)}, nil
}
