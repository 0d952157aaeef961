package cause

import (
	"cmp"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A tally counts the source records that show a difference, among those that could show it.
type tally struct {
	shown, of int
	example   *record
}

func (t *tally) add(r *record, shows bool) {
	t.of++
	if shows {
		t.shown++
		if t.example == nil {
			t.example = r
		}
	}
}

// isUsual reports whether nine in ten show the difference. The rest allows for coincidences.
func (t *tally) isUsual() bool { return t.shown > 0 && t.shown*10 >= t.of*9 }

// isCommon reports whether one in ten shows the difference.
func (t *tally) isCommon() bool { return t.shown > 0 && t.shown*10 >= t.of }

// fewestRecords is how many damaged records it takes to show a habit of the copier.
const fewestRecords = 3

// note adds a cause if it holds, and reports whether it has.
func (t *study) note(kind Kind, name string, evidence tally, holds bool) bool {
	if holds = holds && evidence.shown > 0; holds {
		t.causes = append(t.causes, Cause{
			Kind: kind, Topic: t.source.topic, TargetTopic: t.target.topic, Header: name,
			Records: evidence.shown, Sampled: evidence.of, Partition: evidence.example.partition, Offset: evidence.example.offset,
		})
	}
	return holds
}

// noteHabit is like note, but also requires more than a few records.
func (t *study) noteHabit(kind Kind, name string, evidence tally, holds bool) bool {
	return t.note(kind, name, evidence, holds && evidence.shown >= min(fewestRecords, len(t.pairs)))
}

// explain finds the causes.
func (t *study) explain() {
	var keys, times, notation, members, partitions tally
	for _, p := range t.pairs {
		if p.from.key != 0 {
			keys.add(p.from, p.to.key == 0)
		}
		if !t.Planned || p.from.time >= 0 {
			times.add(p.from, p.from.time != p.to.time)
		}
		notation.add(p.from, p.from.strict == p.to.strict && p.from.bytes != p.to.bytes)
		members.add(p.from, p.from.strict != p.to.strict)
	}
	for _, p := range t.pairs {
		// A pair with another difference of its own may be two unrelated records.
		if (p.from.key == p.to.key || keys.isUsual()) && (p.from.time == p.to.time || times.isUsual() || times.of == 0 || t.IgnoreTimestamps) {
			partitions.add(p.from, p.from.partition != p.to.partition)
		}
	}
	stamped := slices.ContainsFunc(t.pairs, func(p pair) bool { return p.to.stamped })
	t.noteHabit(OtherPartitioner, "", partitions, partitions.isCommon() && !t.IgnorePartition)
	t.noteHabit(DroppedKeys, "", keys, keys.isUsual())
	t.explainHeaders()
	t.noteHabit(NewTimestamps, "", times, times.isUsual() && !t.IgnoreTimestamps && !stamped)
	t.note(ReencodedJSON, "", notation, true)
	t.noteHabit(ChangedJSON, "", members, members.isCommon())
	if !t.Planned {
		t.explainStart()
	}
	t.explainAborted()
	if !t.Planned && !keys.isUsual() && !times.isUsual() {
		t.explainOlderCopies()
	}
}

// explainOlderCopies notes whether the changed copies of each partition precede its exact copies, as
// they do after a cutover from a job that changed its records.
func (t *study) explainOlderCopies() {
	var older tally
	hasExact := map[int32]bool{}
	var changedIn []int32
	for _, p := range t.pairs { // in the source's order
		changed := p.from.key != 0 && p.to.key == 0 || p.from.time != p.to.time && !t.IgnoreTimestamps && !p.to.stamped
		if changed && hasExact[p.from.partition] {
			return
		}
		if changed {
			changedIn = append(changedIn, p.from.partition)
		} else {
			hasExact[p.from.partition] = true
		}
		older.add(p.from, changed)
	}
	t.noteHabit(OlderCopies, "", older, older.isCommon() && slices.ContainsFunc(changedIn, func(p int32) bool { return hasExact[p] }))
}

// headerTallies describes the headers with one name.
type headerTallies struct{ added, lost, changed tally }

func (t *study) explainHeaders() {
	var none, encoded tally
	named := map[string]*headerTallies{}
	for _, p := range t.pairs {
		if len(p.from.headers) > 0 {
			none.add(p.from, len(p.to.headers) == 0)
		}
		from, to := p.from.headersByName(), p.to.headersByName()
		for _, h := range slices.Concat(p.from.headers, p.to.headers) {
			if named[h.name] == nil {
				named[h.name] = &headerTallies{added: tally{of: len(t.pairs)}}
			}
		}
		inBase64 := false
		for name, was := range from {
			now := to[name]
			kept := len(now) >= len(was) && slices.Equal(was, now[:len(was)])
			isEncoded := !kept && len(now) >= len(was) && slices.EqualFunc(was, now[:len(was)], func(a, b header) bool { return a.base64 == b.value || a == b })
			named[name].lost.add(p.from, len(now) == 0)
			named[name].changed.add(p.from, len(now) > 0 && !kept && !isEncoded)
			inBase64 = inBase64 || isEncoded
		}
		for name, now := range to {
			if added := &named[name].added; len(now) > len(from[name]) {
				added.shown, added.example = added.shown+1, cmp.Or(added.example, p.from)
			}
		}
		if len(from) > 0 {
			encoded.add(p.from, inBase64)
		}
	}
	t.note(Base64Headers, "", encoded, true)
	dropped := t.noteHabit(DroppedHeaders, "", none, none.isUsual())
	for _, name := range slices.Sorted(maps.Keys(named)) {
		h := named[name]
		// Ignoring a header that the source also has would hide damage to the source's values.
		intact := h.lost.shown == 0 && h.changed.shown == 0 && (h.lost.of == 0 || encoded.shown == 0)
		t.noteHabit(AddedHeader, name, h.added, h.added.isCommon() && intact)
		t.noteHabit(LostHeader, name, h.lost, h.lost.isUsual() && !dropped)
		t.noteHabit(ChangedHeader, name, h.changed, h.changed.isUsual())
	}
}

func (r *record) headersByName() map[string][]header {
	named := make(map[string][]header, len(r.headers))
	for _, h := range r.headers {
		named[h.name] = append(named[h.name], h)
	}
	return named
}

// explainAborted notes whether the copier has another isolation level than the comparison.
func (t *study) explainAborted() {
	var copied, skipped tally
	for _, p := range t.pairs {
		if p.from.aborted {
			copied.add(p.from, true)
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
			if r := t.source.records[position{p.Source.Partition, offsetOf(offset)}]; r != nil {
				skipped.add(r, r.aborted && t.absent[r.position()] && !t.lagsAfter(r))
			}
		}
	}
	t.note(AbortedSkipped, "", skipped, copied.shown == 0)
}

// awaitsReplaced reports whether the first pending record of a partition is on the target. A
// comparison of latest values waits for such a record if a later one has its key.
func (t *study) awaitsReplaced(p proof.PartitionReport) bool {
	waits := position{p.Source.Partition, offsetOf(p.Waits)}
	return slices.ContainsFunc(t.pairs, func(one pair) bool { return one.from.position() == waits })
}

// lagsAfter reports whether the next committed record after r lacks a copy too.
func (t *study) lagsAfter(r *record) bool {
	for r != nil && r.aborted {
		r = t.source.first(r.partition, r.offset+1)
	}
	return r != nil && t.absent[r.position()]
}
