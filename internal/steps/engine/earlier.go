package engine

import (
	"maps"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// checkEarlierWaves checks that the plan's earlier waves can resume, because starting the plan
// resumes them too. Each must have been started and not returned to Flink. Its offsets must
// be unchanged since the plan was made, and the source must still have the records after
// them.
func (d *decider) checkEarlierWaves() {
	waves := d.plan.Body.Earlier
	if len(waves) == 0 {
		return
	}
	resumePoints := EarlierResumePoints(d.plan)
	if _, journal := d.seen.History.Get(); journal { // otherwise already reported
		d.addUnlessWaived(CheckEarlierHistories(waves, d.seen.Earlier))
	}
	if s, ok := d.seen.Stored.Get(); ok {
		d.addUnlessWaived(CheckEarlierOffsets(waves, resumePoints.Topics, d.seen.Earlier, s.Offsets))
		d.findRows(checkid.OffsetsEarlierRaised, d.plan.Diff(s.Offsets).Only(offsetmap.Raised), "")
	}
	if len(resumePoints.Topics) == 0 {
		return
	}
	if now, ok := known(d, d.seen.MeasuredEarlier, checkid.SourceRangeUnknown, "measurement of the topics of earlier waves"); ok {
		d.addUnlessWaived(resumePoints.Recheck(checkid.EarlierOtherLog, checkid.EarlierOffsetExpired, now))
		d.addUnlessWaived(CheckEarlierTargetEnds(waves, d.seen.Earlier, now))
		d.dropRewoundOfOtherLogs()
	}
}

// dropRewoundOfOtherLogs removes offsets/earlier-rewound for partitions that have
// earlier/other-log. Restoring the old offset there would skip records of the new log.
func (d *decider) dropRewoundOfOtherLogs() {
	other := map[string]bool{}
	for _, f := range d.findings {
		if f.Check == checkid.EarlierOtherLog {
			other[f.Scope] = true
		}
	}
	d.findings = slices.DeleteFunc(d.findings, func(f reasoned) bool { return f.Check == checkid.OffsetsEarlierRewound && other[f.Scope] })
}

// EarlierResumePoints returns the offsets from which earlier waves (topics that earlier
// plans moved to the connector) resume when the plan starts. It omits the plan's own topics.
func EarlierResumePoints(plan *offsetmap.Plan) offsetmap.Standstill {
	out := offsetmap.Standstill{Topics: offsetmap.EarlierTopics(plan.Body.Earlier), Stored: offsetmap.EarlierOffsets(plan.Body.Earlier)}
	for _, r := range plan.Body.Rows {
		delete(out.Topics, r.Topic)
	}
	return out
}

// CheckEarlierHistories returns the journal's findings against the earlier plans. histories has
// the history of each plan, by digest. A history includes another plan's operations only if
// they gave Flink the savepoint that the plan was made from.
func CheckEarlierHistories(earlier []offsetmap.EarlierPlan, histories map[string]History) []offsetmap.Finding {
	var out []offsetmap.Finding
	for _, e := range earlier {
		find := func(check string, a offsetmap.Acceptable, format string, args ...any) {
			out = append(out, blocking(check, e.Digest, a, format, args...))
		}
		switch h := histories[e.Digest]; {
		case !h.Planned && !h.Resumed && !h.RolledBack && !h.ReturnedToFlink && h.StartEnds == nil:
			find(checkid.EarlierJournalMissing, offsetmap.Exact,
				"the journal has no entry for this plan, so it cannot show that MirrorMaker 2, and not Flink, copies the plan's topics")
		case h.RolledBack || h.ReturnedToFlink:
			find(checkid.EarlierGoneBack, offsetmap.Never, "the plan was rolled back or returned to Flink: resuming the connector would give the plan's topics two writers")
		case h.OtherReturned != "":
			find(checkid.EarlierGoneBack, offsetmap.Never,
				"plan %s gave Flink the savepoint that this plan was made from, or a rewritten copy; that savepoint includes this plan's topics, so they would have two writers", h.OtherReturned)
		case h.StartEnds == nil || !h.Resumed:
			find(checkid.EarlierNotStarted, offsetmap.Never,
				"the plan was never started: starting another plan would copy this plan's topics for the first time, without a proof for them")
		case h.StartConflict:
			out = append(out, StartConflict(Start, e.Digest, "the check after this plan's resume found a conflict"))
		}
	}
	return out
}

// CheckEarlierOffsets compares the Connect offsets of earlier waves with those that the journal
// recorded at the stop. An offset that was moved forward skips records, even if that
// happened before the later plan was made.
func CheckEarlierOffsets(earlier []offsetmap.EarlierPlan, topics map[string]offsetmap.TopicID, histories map[string]History, stored Offsets) []offsetmap.Finding {
	is, seen := DigestByTopic(stored), map[string]bool{}
	var out []offsetmap.Finding
	for _, e := range earlier {
		for _, p := range e.Partitions {
			was, recorded := histories[e.Digest].OffsetsAtStop[p.Topic]
			_, resumes := topics[p.Topic]
			if !recorded || !resumes || seen[p.Topic] || was == is[p.Topic] {
				continue
			}
			seen[p.Topic] = true
			out = append(out, blocking(checkid.EarlierOffsetsChanged, p.Topic, offsetmap.Exact,
				"the topic's Connect offsets were changed after the connector was stopped; an offset that was moved forward skips records"))
		}
	}
	return out
}

// CheckEarlierTargetEnds compares the target end offsets of earlier waves with those recorded when
// the connector stopped. A change may come from Flink, after a rollback in another journal.
// The findings are sorted.
func CheckEarlierTargetEnds(earlier []offsetmap.EarlierPlan, histories map[string]History, now Measurements) []offsetmap.Finding {
	endsAtStop := Ends{}
	for _, e := range earlier {
		maps.Copy(endsAtStop, histories[e.Digest].EndsAtStop)
	}
	var out []offsetmap.Finding
	for tp, was := range endsAtStop {
		m, exists := now[tp]
		if !exists || was.IsNone() || m.TargetEnd == was {
			continue
		}
		f := blocking(checkid.EarlierTargetMoved, tp.String(), offsetmap.ByScope, "the target end offset is %s, but was %s when the connector stopped: "+
			"another producer is writing, possibly Flink after a rollback recorded in another journal", m.TargetEnd, was)
		if m.TargetEnd.IsNone() {
			f.Unmade, f.Detail = true, "could not read the target end offset of "+f.Scope
		}
		out = append(out, f)
	}
	slices.SortFunc(out, offsetmap.Finding.Compare)
	return out
}

// MeasuredWaves merges the measurements of the plan's topics and its earlier waves' topics.
func MeasuredWaves(plan *offsetmap.Plan, seen Observed) offsetmap.Fact[Measurements] {
	own, ok := seen.Measured.Get()
	earlier, also := seen.MeasuredEarlier.Get()
	switch {
	case !ok || len(EarlierResumePoints(plan).Topics) == 0:
		return seen.Measured
	case !also:
		return seen.MeasuredEarlier
	}
	all := maps.Clone(own)
	maps.Copy(all, earlier)
	return offsetmap.Known(all)
}

// WaveTopics returns the topics of a plan and of its earlier waves.
func WaveTopics(p *offsetmap.Plan) map[string]bool {
	out := EarlierTopics(p)
	for _, r := range p.Body.Rows {
		out[r.Topic] = true
	}
	return out
}

// EarlierTopics returns the topics of a plan's earlier waves.
func EarlierTopics(p *offsetmap.Plan) map[string]bool {
	out := map[string]bool{}
	for topic := range offsetmap.EarlierTopics(p.Body.Earlier) {
		out[topic] = true
	}
	return out
}

// TargetsOf returns the name on the target of each source topic in rows.
func TargetsOf(rows []offsetmap.Row) map[string]string {
	targets := map[string]string{}
	for _, r := range rows {
		targets[r.Topic] = r.TargetTopic
	}
	return targets
}
