package engine

import (
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Next returns the next operation toward the goal, or a refusal that lists every reason.
func Next(goal Goal, plan *offsetmap.Plan, seen Observed) Decision {
	d := &decider{plan: plan, seen: seen}
	action := d.next(goal)
	slices.SortStableFunc(d.waived, offsetmap.Finding.Compare)
	out := Decision{Action: action, Writes: d.writes, Accepted: d.waived}
	if action == refuse {
		out.Refusal = d.refusal()
	}
	return out
}

// refuse is no action: the rules of a goal return it when their findings forbid every action.
const refuse = Action("")

func (d *decider) next(goal Goal) Action {
	switch goal {
	case Apply, Verify:
		return d.apply(goal)
	case Start:
		return d.start()
	case Rollback:
		return d.rollback()
	case Restore:
		return d.restore()
	case Widen:
		return d.widen()
	case Continue:
		return d.resumeWave()
	case CommitToGroup, RewriteSavepoint, ManualFailback:
		return d.failback()
	case OldSavepoint:
		return d.oldSavepoint()
	default:
		d.find(Blocked, checkid.EngineGoal, "", "no such goal: %q", goal)
		return refuse
	}
}

// decider collects the reasons to refuse an operation. It checks all facts, so that the
// operator sees every reason at once.
type decider struct {
	plan     *offsetmap.Plan
	seen     Observed
	findings []reasoned
	writes   []Change            // for Write
	waived   []offsetmap.Finding // waived by the caller's waivers
}

type reasoned struct {
	offsetmap.Finding
	reason Reason
}

func (d *decider) find(r Reason, check, scope, format string, args ...any) {
	f := blocking(check, scope, offsetmap.Never, format, args...)
	f.Unmade = r == Unknown
	d.add(r, f)
}

// blocking returns a finding that blocks. waiver says which waivers lift it.
func blocking(check, scope string, waiver offsetmap.Acceptable, format string, args ...any) offsetmap.Finding {
	return offsetmap.Finding{Check: check, Severity: offsetmap.Block, Scope: scope, Acceptable: waiver, Detail: fmt.Sprintf(format, args...)}
}

func (d *decider) add(r Reason, f offsetmap.Finding) {
	d.findings = append(d.findings, reasoned{f, r})
}

// addObserved adds a finding about the live state, which has either changed or could not be read.
func (d *decider) addObserved(f offsetmap.Finding) {
	if f.Unmade {
		d.add(Unknown, f)
	} else {
		d.add(Moved, f)
	}
}

// findRows adds a finding for each partition whose offset is not as expected. more follows its description.
func (d *decider) findRows(check string, rows []offsetmap.DiffRow, more string) {
	d.findings = slices.Grow(d.findings, len(rows))
	for _, r := range rows {
		d.find(Moved, check, r.TopicPartition.String(), "%s%s", r, more)
	}
}

// findUnreadEnd adds the finding that the target end offset of a source partition is not known.
func (d *decider) findUnreadEnd(tp offsetmap.TopicPartition, targetTopic string) {
	d.find(Unknown, checkid.TargetEndsMoved, tp.String(), "could not read the end offset of target partition %s-%d", targetTopic, tp.Partition)
}

func (d *decider) refused() bool { return len(d.findings) > 0 }

// refusal sorts the findings and takes the most serious reason. Moved ranks highest,
// because drift is certain even if other facts are unknown.
func (d *decider) refusal() *Refusal {
	rank := []Reason{"", Unknown, Blocked, Moved}
	r := &Refusal{Findings: make([]offsetmap.Finding, 0, len(d.findings))}
	for _, f := range d.findings {
		r.Findings = append(r.Findings, f.Finding)
		if slices.Index(rank, f.reason) > slices.Index(rank, r.Reason) {
			r.Reason = f.reason
		}
	}
	slices.SortStableFunc(r.Findings, offsetmap.Finding.Compare)
	return r
}

// onceSettled returns act if nothing refuses, no task is left and the offsets have settled.
func (d *decider) onceSettled(tasks int, action Action) Action {
	switch {
	case d.refused():
		return refuse
	case tasks > 0:
		return AwaitTasks
	case !d.seen.Settled:
		return Settle
	default:
		return action
	}
}

// known returns the fact's value, or records that it is missing.
func known[T any](d *decider, f offsetmap.Fact[T], check, what string) (T, bool) {
	v, ok := f.Get()
	switch {
	case ok:
	case f.IsAbsent():
		d.find(Moved, check, "", "there is no %s", what)
	default:
		d.find(Unknown, check, "", "%s could not be read: %v", what, f.Err())
	}
	return v, ok
}

// These methods return a fact that a decision requires.

func (d *decider) history() (History, bool) {
	return known(d, d.seen.History, checkid.JournalUnreadable, "journal")
}

func (d *decider) connector() (Connector, bool) {
	return known(d, d.seen.Connector, checkid.ConnectorState, "connector "+d.name())
}

func (d *decider) config() (string, bool) {
	return known(d, d.seen.Config, checkid.ConnectorConfig, "config of connector "+d.name())
}

func (d *decider) stored() (Stored, bool) {
	return known(d, d.seen.Stored, checkid.OffsetsUnknown, "Connect offsets of connector "+d.name())
}

func (d *decider) measured() (Measurements, bool) {
	return known(d, d.seen.Measured, checkid.SourceRangeUnknown, "measurement of source and target")
}

func (d *decider) name() string { return d.plan.Body.Connector.Name }

func plannedEnd(r offsetmap.Row) offsetmap.NextOffset { return r.TargetEnd }

// checkNoOtherPlan requires that no other plan is in progress on the connector. An operation also
// begins only if the journal has not changed since the decision. Together these make two
// plans with one journal mutually exclusive.
func (d *decider) checkNoOtherPlan(h History) {
	d.refuseIfRestored(h)
	if h.OtherStarted != "" {
		d.find(Moved, checkid.JournalOtherPlan, "", "plan %s was started on the connector after this plan was made", h.OtherStarted)
	}
	if h.OtherWriting != "" {
		d.find(Moved, checkid.JournalOtherPlan, "",
			"plan %s began an offset write that may still take effect: apply that plan again, roll it back, or make a new plan", h.OtherWriting)
	}
	if h.OtherReturned != "" {
		d.find(Moved, checkid.JournalHandedBack, "",
			"plan %s was returned to Flink after this plan or its savepoint was made, so Flink may be running: "+
				"the target could have two writers, and the cutover offsets may be out of date", h.OtherReturned)
	}
}

func (d *decider) checkExpiry() {
	if err := d.plan.CheckExpiry(d.seen.Now); err != nil {
		d.find(Moved, checkid.PlanExpired, "", "%v", err)
	}
}

// checkClusters compares the three cluster ids with the plan.
func (d *decider) checkClusters() {
	b := d.plan.Body
	for _, c := range []struct {
		check, what, want string
		fact              offsetmap.Fact[string]
	}{
		{checkid.SourceCluster, "the id of the source cluster", b.Source.ID, d.seen.SourceID},
		{checkid.TargetCluster, "the id of the target cluster", b.Target.ID, d.seen.TargetID},
		{checkid.WorkerProducerCluster, "the id of the cluster that the data producer reaches", b.Worker.ProducerClusterID, d.seen.ProducerID},
	} {
		if id, ok := known(d, c.fact, c.check, c.what); ok && id != c.want {
			d.find(Moved, c.check, "", "%s is %s, but the plan has %s", c.what, id, c.want)
		}
	}
}

// checkVersions compares the worker and plugin versions with the plan. The version affects which
// topics a config selects, and where a partition without an offset starts.
func (d *decider) checkVersions() {
	v, ok := known(d, d.seen.Worker, checkid.WorkerVersion, "the versions of worker and plugin")
	want := Versions{Worker: d.plan.Body.Worker.Version, Plugin: d.plan.Body.Worker.PluginVersion}
	if ok && v != want {
		d.find(Moved, checkid.WorkerVersion, "", "the worker is version %s with MirrorSourceConnector %s, but the plan was made on %s with %s",
			v.Worker, v.Plugin, want.Worker, want.Plugin)
	}
}

func (d *decider) checkConfig() {
	h, _ := d.seen.History.Get()
	if digest, ok := d.config(); ok && digest != h.ConfigOf(d.plan) {
		d.find(Moved, checkid.ConnectorConfig, "", "the connector's config has changed: its digest is %s, but the plan has %s", digest, h.ConfigOf(d.plan))
	}
	for _, f := range d.seen.OtherConfig {
		d.add(Moved, f)
	}
	d.addUnlessWaived(d.seen.Resource)
}

// checkAsPlanned checks everything that must be as it was when the plan was made, both for a write of the
// offsets and for the start. It returns the number of remaining tasks, and how Connect's offsets compare with the plan.
func (d *decider) checkAsPlanned(h History) (tasks int, diff offsetmap.Diff) {
	d.checkNoOtherPlan(h)
	d.checkClusters()
	d.checkVersions()
	d.checkConfig()
	tasks = d.checkStopped()
	d.checkPartitions()
	diff = d.checkStoredOffsets()
	d.checkEarlierWaves()
	return tasks, diff
}

// checkStopped requires the connector to be STOPPED, and returns the number of remaining tasks.
func (d *decider) checkStopped() (tasks int) {
	c, ok := d.connector()
	if ok && c.State != stateStopped {
		d.find(Moved, checkid.ConnectorState, "", "connector %s is %s, but must be STOPPED (PAUSED is not enough)", d.name(), c.State)
	}
	return c.Tasks
}

// checkPartitions checks the current source against the plan. It must have the same topics and
// partitions, and each partition must still be readable at C.
func (d *decider) checkPartitions() {
	now, ok := d.measured()
	if !ok {
		return
	}
	planned := make(map[offsetmap.TopicPartition]bool, len(now))
	for _, r := range d.plan.Body.Rows {
		m, exists := now[r.TopicPartition]
		if !exists {
			d.find(Moved, checkid.SourcePartitionMissing, r.String(), "the partition no longer exists: the topic was deleted or recreated after the plan was made")
			continue
		}
		planned[r.TopicPartition] = true
		for _, f := range r.Recheck(m) {
			d.addObserved(f)
		}
	}
	for tp := range now {
		if !planned[tp] {
			d.find(Moved, checkid.SourcePartitionAdded, tp.String(), "the partition is not in the plan: it was added later, or the topic was recreated")
		}
	}
}

// checkTargetEnds compares the target end offsets with want. A change means that another producer,
// perhaps Flink, is writing, or that the connector has run. The plan may waive other producers.
func (d *decider) checkTargetEnds(since string, want func(offsetmap.Row) offsetmap.NextOffset) {
	now, ok := d.seen.Measured.Get()
	if !ok {
		return // checkPartitions has reported it
	}
	for _, r := range d.plan.Body.Rows {
		m, exists := now[r.TopicPartition]
		w := want(r)
		switch {
		case !exists || m.TargetEnd == w:
		case m.TargetEnd.IsNone():
			d.findUnreadEnd(r.TopicPartition, r.TargetTopic)
		case !MayMove(d.plan, r.String()):
			d.find(Moved, checkid.TargetEndsMoved, r.String(),
				"the end offset of target partition %s-%d is %s, but %s it was %s: another producer is writing, or the connector has run",
				r.TargetTopic, r.Partition, m.TargetEnd, since, w)
		}
	}
}

// checkStoredOffsets compares Connect's offsets with the plan, and adds a finding for each entry that
// the plan cannot explain.
func (d *decider) checkStoredOffsets() offsetmap.Diff {
	stored, ok := d.storedOffsets()
	if !ok {
		return offsetmap.Diff{}
	}
	diff := d.plan.Diff(stored)
	d.findRows(checkid.OffsetsChanged, diff.Only(offsetmap.Moved), "; another client changed the offset, or the connector has run")
	d.findRows(checkid.OffsetsUnplanned, diff.Only(offsetmap.Unplanned), "")
	d.findRows(checkid.OffsetsEarlierRewound, diff.Only(offsetmap.Rewound), "")
	return diff
}

// everRan reports whether the connector may have run before the plan, so that a
// straggling task of it could still commit an old offset.
func (d *decider) everRan() bool {
	active, known := d.seen.Active.Get()
	return !known || len(active) > 0 || len(d.plan.Body.Connector.ActiveTopics) > 0 ||
		slices.ContainsFunc(d.plan.Body.Rows, func(r offsetmap.Row) bool { return !r.Backup.IsNone() })
}

// write decides to make the changes.
func (d *decider) write(changes []Change) Action {
	d.writes = changes
	return Write
}
