package cause

import (
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/sample"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// fewestRecords is how many damaged records it takes to show a habit of the copier.
const fewestRecords = 3

// cause returns a cause of the study's topic, without evidence.
func (t *study) cause(kind Kind) Cause {
	return Cause{Kind: kind, Topic: t.source.Name, TargetTopic: t.target.Name}
}

// note adds a cause if it holds, and reports whether it has.
func (t *study) note(kind Kind, header string, evidence sample.Tally, holds bool) bool {
	if holds = holds && evidence.Count > 0; holds {
		t.causes = append(t.causes, Cause{
			Kind: kind, Topic: t.source.Name, TargetTopic: t.target.Name, Header: header,
			Records: evidence.Count, Sampled: evidence.Of, Partition: evidence.Example.Partition, Offset: evidence.Example.Offset,
		})
	}
	return holds
}

// noteHabit is like note, but also requires more than a few records, and a percentage of them.
func (t *study) noteHabit(kind Kind, header string, evidence sample.Tally, percent int, holds bool) bool {
	return t.note(kind, header, evidence, holds && evidence.Reaches(percent) && evidence.Count >= min(fewestRecords, len(t.pairs)))
}

// explain finds the causes.
func (t *study) explain() {
	d := sample.Compare(t.pairs)
	var times, notation, members, partitions sample.Tally
	stamped := false
	for _, p := range t.pairs {
		r, changed := p.Original, p.Changed()
		if !t.Planned || r.Has(sample.Timestamp) {
			times.Add(r, changed.Has(sample.Timestamp))
		}
		sameMembers := r.Detail.StrictValue == p.Copy.Detail.StrictValue
		notation.Add(r, sameMembers && changed.Has(sample.Encoding))
		members.Add(r, !sameMembers)
		stamped = stamped || p.Copy.Stamped
	}
	var kept sample.Parts // a pair that differs in these may be two unrelated records
	dropsKeys, newTimes := d.DroppedKeys.Reaches(usual), times.Reaches(usual)
	if !dropsKeys {
		kept |= sample.Key
	}
	if !newTimes && times.Of > 0 && !t.IgnoreTimestamps {
		kept |= sample.Timestamp
	}
	for _, p := range t.pairs {
		if changed := p.Changed(); !changed.Has(kept) {
			partitions.Add(p.Original, changed.Has(sample.Partition))
		}
	}
	t.noteHabit(OtherPartitioner, "", partitions, common, !t.IgnorePartition)
	t.noteHabit(DroppedKeys, "", d.DroppedKeys, usual, true)
	t.explainHeaders(d.DroppedHeaders)
	t.noteHabit(NewTimestamps, "", times, usual, !t.IgnoreTimestamps && !stamped)
	t.note(ReencodedJSON, "", notation, !t.Ignore.JSONNotation)
	t.noteHabit(ChangedJSON, "", members, common, true)
	if !t.Planned {
		t.explainStart(d.Partitions)
	}
	t.explainAborted()
	if !t.Planned && !dropsKeys && !newTimes {
		t.explainOlderCopies()
	}
}

// explainOlderCopies notes whether the changed copies of each partition precede its exact copies, as
// they do after a cutover from a job that changed its records.
func (t *study) explainOlderCopies() {
	var older sample.Tally
	hasExact, hasChanged := map[int32]bool{}, map[int32]bool{}
	hasBoth := false
	for _, p := range t.pairs {
		partition := p.Original.Partition
		newTime := p.Changed().Has(sample.Timestamp) && !t.IgnoreTimestamps && !p.Copy.Stamped
		changed := newTime || p.Drops(sample.Key)
		switch {
		case !changed:
			hasExact[partition] = true
			hasBoth = hasBoth || hasChanged[partition]
		case hasExact[partition]:
			return
		default:
			hasChanged[partition] = true
		}
		older.Add(p.Original, changed)
	}
	t.noteHabit(OlderCopies, "", older, common, hasBoth)
}

// headerTallies describes the headers with one name.
type headerTallies struct{ added, lost, changed sample.Tally }

func (t *study) explainHeaders(dropped sample.Tally) {
	var encoded sample.Tally
	named := map[string]headerTallies{}
	for _, p := range t.pairs {
		r := p.Original
		from, to := headersByName(r), headersByName(p.Copy)
		inBase64 := false
		for name, was := range from {
			now := to[name][:min(len(was), len(to[name]))]
			readable := slices.EqualFunc(was, now, func(a, b sample.Header) bool { return a == b || a.Base64 == b.Value })
			if readable && !slices.Equal(was, now) {
				inBase64 = true
			}
			h := named[name]
			h.lost.Add(r, len(now) == 0)
			h.changed.Add(r, len(now) > 0 && !readable)
			named[name] = h
		}
		for name, now := range to {
			h := named[name]
			h.added.Add(r, len(now) > len(from[name]))
			h.added.Of = len(t.pairs) // any copy could have the header
			named[name] = h
		}
		if len(from) > 0 {
			encoded.Add(r, inBase64)
		}
	}
	t.note(Base64Headers, "", encoded, true)
	allLost := t.noteHabit(DroppedHeaders, "", dropped, usual, true)
	for name, h := range collect.InOrder(named) {
		// Ignoring a header that the source also has would hide damage to the source's values.
		mayBeEncoded := h.lost.Of > 0 && encoded.Count > 0
		t.noteHabit(AddedHeader, name, h.added, common, h.lost.Count == 0 && h.changed.Count == 0 && !mayBeEncoded)
		t.noteHabit(LostHeader, name, h.lost, usual, !allLost)
		t.noteHabit(ChangedHeader, name, h.changed, usual, true)
	}
}

func headersByName(r *sample.Record) map[string][]sample.Header {
	named := map[string][]sample.Header{}
	for _, h := range r.Detail.Headers {
		named[h.Name] = append(named[h.Name], h)
	}
	return named
}

// explainAborted notes whether the copier has another isolation level than the comparison.
func (t *study) explainAborted() {
	var copied, skipped sample.Tally
	for _, p := range t.pairs {
		if p.Original.Aborted {
			copied.Add(p.Original, true)
		}
	}
	if t.Isolation == offsetmap.ReadCommitted {
		// Extra records explain neither lag nor loss, unless they take the place of other records.
		displaced := slices.ContainsFunc(t.partitions, func(p proof.PartitionReport) bool {
			return p.Counts.Altered > 0 || p.Outcome == proof.PartitionUnprovable || t.awaitsReplaced(p)
		})
		t.note(AbortedCopied, "", copied, displaced || len(t.causes) > 0)
		return
	}
	for _, p := range t.partitions {
		lacking := []offsetmap.NextOffset{p.Waits}
		for _, e := range p.Examples {
			lacking = append(lacking, e.Source)
		}
		for _, offset := range lacking {
			position := at(p.Source.Partition, offsetOf(offset))
			if r := t.source.first(position); r != nil && r.Position == position {
				skipped.Add(r, r.Aborted && t.absent[r] && !t.lagsAfter(r))
			}
		}
	}
	t.note(AbortedSkipped, "", skipped, copied.Count == 0)
}

// awaitsReplaced reports whether the first pending record of a partition is on the target. A
// comparison of latest values waits for such a record if a later one has its key.
func (t *study) awaitsReplaced(p proof.PartitionReport) bool {
	waits := at(p.Source.Partition, offsetOf(p.Waits))
	return slices.ContainsFunc(t.pairs, func(one sample.Pair) bool { return one.Original.Position == waits })
}

// lagsAfter reports whether the next committed record after r lacks a copy too.
func (t *study) lagsAfter(r *sample.Record) bool {
	for r != nil && r.Aborted {
		r = t.source.first(at(r.Partition, r.Offset+1))
	}
	return t.absent[r]
}
