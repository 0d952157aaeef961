package engine

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// resumeWave decides for Continue. A started wave that was stopped to add another wave resumes at
// the offsets that it had reached.
func (d *decider) resumeWave() Decision {
	h, journal := known(d, d.seen.History, "journal/unreadable", "journal")
	if journal {
		d.wave(h, "continue/not-started", "the plan was never started, so there is no copying to resume: start the plan")
	}
	d.clusters()
	d.config()
	c, there := d.seen.Connector.Get()
	switch {
	case !there || c.State != "RUNNING" || d.refused():
	case h.Again:
		return Decision{Act: Done}
	default:
		d.find(Moved, "connector/state", "", "connector %s is RUNNING, but the journal has no resume of the plan since the connector was stopped: another client resumed it, from offsets that were not checked", d.plan.Body.Connector.Name)
		return d.refusal()
	}
	if there && c.State == "STOPPED" && !d.refused() && h.Again && !d.seen.StoodStill {
		return Decision{Act: AwaitResume}
	}
	tasks := d.stopped()
	d.holdsItsWaves()
	d.readable()
	if stored, ok := d.seen.Stored.Get(); ok && journal {
		d.offsetsUnchanged(h.Stood, StoodAt(stored.Offsets))
	}
	d.targetUnchanged(h)
	d.flinkStopped()
	return d.onceStill(tasks, Resume)
}

// targetUnchanged compares the target end offsets with those recorded when the connector
// stopped. A change may come from Flink, after a rollback in another journal. The check
// does not apply where the plan accepts other writers.
func (d *decider) targetUnchanged(h History) {
	now, measured := MeasuredWaves(d.plan, d.seen).Get()
	if !measured {
		return // readable has reported it
	}
	for tp, m := range now { // of the wave, and of those before it
		was, recorded := h.StoodEnds[tp]
		switch {
		case !recorded || was.IsNone() || m.TargetEnd == was || MayMove(d.plan, tp.String()):
		case m.TargetEnd.IsNone():
			d.find(Unknown, OtherWriters, tp.String(), "could not read the end offset of target partition %s-%d", m.TargetTopic, tp.Partition)
		default:
			f := offsetmap.Finding{
				Check: "continue/target-moved", Severity: offsetmap.Block, Scope: tp.String(), Acceptable: offsetmap.Exact,
				Detail: fmt.Sprintf("the end offset of target partition %s-%d is %s, but was %s when the connector stopped: another producer is writing, possibly Flink after a rollback recorded in another journal", m.TargetTopic, tp.Partition, m.TargetEnd, was),
			}
			if !d.lets(f) {
				d.add(Moved, f)
			}
		}
	}
}

// flinkStopped adds Flink's findings about running jobs. A job for other topics can be
// accepted by name.
func (d *decider) flinkStopped() {
	for _, f := range d.seen.Flink {
		switch {
		case accepts(d.plan, f) || d.lets(f):
		case f.Unmade:
			d.add(Unknown, f)
		default:
			d.add(Moved, f)
		}
	}
}

// offsetsUnchanged compares the Connect offsets of the wave and its earlier waves with those
// that the journal recorded at the stop. An offset that was moved forward would skip
// records.
func (d *decider) offsetsUnchanged(was, is map[string]string) {
	for _, topic := range d.topics() {
		if w, recorded := was[topic]; recorded && w != is[topic] {
			d.find(Moved, "continue/offsets-changed", topic, "the topic's Connect offsets were changed after the connector was stopped")
		}
	}
}

// readable checks that the source still has the records after each offset of the wave and
// its earlier waves, in the same log.
func (d *decider) readable() {
	now, ok := known(d, MeasuredWaves(d.plan, d.seen), "source/range-unknown", "measurement of the source")
	stored, read := d.seen.Stored.Get()
	if !ok || !read {
		return
	}
	at := offsetmap.Standstill{Topics: offsetmap.EarlierTopics(d.plan.Body.Earlier), Stored: stored.Offsets}
	for _, r := range d.plan.Body.Rows {
		at.Topics[r.Topic] = r.TopicID
	}
	for _, f := range at.Recheck("continue/other-log", "continue/offset-expired", now) {
		switch {
		case d.lets(f):
		case f.Unmade:
			d.add(Unknown, f)
		default:
			d.add(Moved, f)
		}
	}
}

// lets reports whether the caller's acceptances waive the finding.
func (d *decider) lets(f offsetmap.Finding) bool {
	if covered(d.seen.Acceptances, f) {
		d.let = append(d.let, offsetmap.Accept([]offsetmap.Finding{f}, d.seen.Acceptances)[0])
		return true
	}
	return false
}

// StoodAt returns a digest of each topic's stored offsets. The journal records these
// digests for a stopped connector.
func StoodAt(stored map[offsetmap.TopicPartition]offsetmap.SourceOffset) map[string]string {
	order := slices.SortedFunc(maps.Keys(stored), offsetmap.TopicPartition.Compare)
	out := map[string]string{}
	for from := 0; from < len(order); {
		sum, topic := sha256.New(), order[from].Topic
		for ; from < len(order) && order[from].Topic == topic; from++ {
			sum.Write(fmt.Appendf(nil, "%d=%s\n", order[from].Partition, stored[order[from]]))
		}
		out[topic] = "sha256:" + hex.EncodeToString(sum.Sum(nil))
	}
	return out
}
