package engine

import (
	"crypto/sha256"
	"fmt"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// resumeWave decides for Continue. A started wave that was stopped to add another wave resumes at
// the offsets that it had reached.
func (d *decider) resumeWave() Action {
	h, journal := d.history()
	if journal {
		d.checkWaveStarted(h, checkid.ContinueNotStarted, "the plan was never started, so there is no copying to resume: start the plan")
	}
	d.checkClusters()
	d.seen.OtherConfig = nil // the wave resumes with its approved config, and an update applies the caller's later
	d.checkConfig()
	c, exists := d.seen.Connector.Get()
	switch {
	case !exists || c.State != "RUNNING" || d.refused():
	case h.ResumedSinceStop:
		return Done
	default:
		d.find(Moved, checkid.ConnectorState, "",
			"connector %s is RUNNING, but the journal has no resume of the plan since the connector was stopped: another client resumed it, from offsets that were not checked", d.name())
		return refuse
	}
	if exists && c.State == stateStopped && !d.refused() && h.ResumedSinceStop && !d.seen.StayedStopped {
		return AwaitResume
	}
	tasks := d.checkStopped()
	d.checkWaveOffsets()
	d.checkReadable()
	if stored, ok := d.seen.Stored.Get(); ok {
		d.checkOffsetsUnchanged(h.OffsetsAtStop, DigestByTopic(stored.Offsets))
	}
	d.checkTargetUnchanged(h)
	d.checkFlinkForWave()
	return d.onceSettled(tasks, Resume)
}

// checkTargetUnchanged compares the target end offsets with those recorded when the connector
// stopped. A change may come from Flink, after a rollback in another journal. The check
// does not apply where the plan waives other writers.
func (d *decider) checkTargetUnchanged(h History) {
	now, measured := MeasuredWaves(d.plan, d.seen).Get()
	if !measured {
		return // checkReadable has reported it
	}
	for tp, m := range now { // of the wave, and of those before it
		was, recorded := h.EndsAtStop[tp]
		switch {
		case !recorded || was.IsNone() || m.TargetEnd == was || MayMove(d.plan, tp.String()):
		case m.TargetEnd.IsNone():
			d.findUnreadEnd(tp, m.TargetTopic)
		default:
			f := blocking(checkid.ContinueTargetMoved, tp.String(), offsetmap.Exact,
				"the end offset of target partition %s-%d is %s, but was %s when the connector stopped: "+
					"another producer is writing, possibly Flink after a rollback recorded in another journal", m.TargetTopic, tp.Partition, m.TargetEnd, was)
			if !d.waive(f) {
				d.add(Moved, f)
			}
		}
	}
}

// checkFlinkForWave adds Flink's findings about running jobs. A job for other topics can be
// waived by name.
func (d *decider) checkFlinkForWave() {
	for _, f := range d.seen.Flink {
		if !planWaives(d.plan, f) && !d.waive(f) {
			d.addObserved(f)
		}
	}
}

// checkOffsetsUnchanged compares the Connect offsets of the wave and its earlier waves with those
// that the journal recorded at the stop. An offset that was moved forward would skip
// records.
func (d *decider) checkOffsetsUnchanged(was, is map[string]string) {
	for topic := range WaveTopics(d.plan) {
		if w, recorded := was[topic]; recorded && w != is[topic] {
			d.find(Moved, checkid.ContinueOffsetsChanged, topic, "the topic's Connect offsets were changed after the connector was stopped")
		}
	}
}

// checkReadable checks that the source still has the records after each offset of the wave and
// its earlier waves, in the same log.
func (d *decider) checkReadable() {
	now, ok := known(d, MeasuredWaves(d.plan, d.seen), checkid.SourceRangeUnknown, "measurement of the source")
	stored, read := d.seen.Stored.Get()
	if !ok || !read {
		return
	}
	at := offsetmap.Standstill{Topics: offsetmap.EarlierTopics(d.plan.Body.Earlier), Stored: stored.Offsets}
	for _, r := range d.plan.Body.Rows {
		at.Topics[r.Topic] = r.TopicID
	}
	for _, f := range at.Recheck(checkid.ContinueOtherLog, checkid.ContinueOffsetExpired, now) {
		if !d.waive(f) {
			d.addObserved(f)
		}
	}
}

// waive reports whether the caller's waivers waive the finding.
func (d *decider) waive(f offsetmap.Finding) bool {
	if isWaived(d.seen.Acceptances, f) {
		d.waived = append(d.waived, offsetmap.Accept([]offsetmap.Finding{f}, d.seen.Acceptances)[0])
		return true
	}
	return false
}

// DigestByTopic returns a digest of each topic's stored offsets. The journal records these
// digests for a stopped connector.
func DigestByTopic(stored Offsets) map[string]string {
	lines := map[string][]byte{}
	for _, tp := range collect.KeysInOrder(stored) {
		lines[tp.Topic] = fmt.Appendf(lines[tp.Topic], "%d=%s\n", tp.Partition, stored[tp])
	}
	digests := map[string]string{}
	for topic, text := range lines {
		digests[topic] = fmt.Sprintf("sha256:%x", sha256.Sum256(text))
	}
	return digests
}
