package migration

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

type measuredByPartition = map[offsetmap.TopicPartition]offsetmap.Measured

// probe returns a probe for the migration of the topics.
func (m *Migration) probe(topics []string) preflight.Probe {
	return preflight.Probe{
		Source: m.source.Admin, Target: m.target.Admin, Connect: m.connect,
		SourceOptions: m.source.Options, TargetOptions: m.target.Options,
		Connector: m.connector, Topics: topics,
		ResolveProducer: m.resolveProducer, ResolveSource: m.resolveSource, Now: m.now,
		Principals: m.principals, ConnectTopics: m.connectTopics,
	}
}

func (m *Migration) connectorInfo(ctx context.Context) (connectrest.ConnectorInfo, error) {
	if listed := m.shared().Connector(); listed != nil {
		return listed.Info, m.shared().ConnectErr
	}
	return m.connect.Connector(ctx, m.connector)
}

func (m *Migration) connectorStatus(ctx context.Context) (connectrest.Status, error) {
	if listed := m.shared().Connector(); listed != nil {
		return listed.Status, m.shared().ConnectErr
	}
	return m.connect.Status(ctx, m.connector)
}

// observer reads the live state for the engine. Between observations it tracks how long
// that state has been stable.
type observer struct {
	m     *Migration
	plan  *offsetmap.Plan
	goal  engine.Goal
	wave  wave
	prior priorReads
	// replaced says that the connector has replaced the job. Flink may then be gone, and blocks no step.
	replaced bool

	facts   preflight.Facts   // from the last observation
	targets map[string]string // the name of each source topic on the target
	// waveFindings is the result of flinkFindings for the goal Continue. It is always computed, because
	// Status learns only from the observation that Continue is the next step.
	waveFindings []offsetmap.Finding

	// Times are taken at the end of an observation and compared with the beginning of a later
	// one. An observation can take as long as the wait, and reads each fact at an unknown time.
	stoppedSince time.Time // when the connector was first seen STOPPED; zero if it is not STOPPED
	entries      int       // length of the journal at the last observation
	stopAccepted bool      // the worker accepted a stop request for this goal
	stableSince  time.Time
	stored       history.Offsets
	ends         history.Ends
	lastChanges  []string                   // the most recent changes that were observed
	movedTargets []offsetmap.TopicPartition // the target partitions among them, sorted

	sawTasks bool // an observation showed the connector with tasks, or not STOPPED
}

// observe reads the journal and the live state once. It never fails: a fact that cannot be
// read is unknown, with the reason.
func (o *observer) observe(ctx context.Context) engine.Observed {
	// Read the journal first, so that any later entry invalidates this observation.
	return o.observeAfter(ctx, o.m.readJournal(ctx))
}

// observeAfter is observe for a journal that has just been read.
func (o *observer) observeAfter(ctx context.Context, past *history.View) engine.Observed {
	o.entries = len(past.Entries)
	seen := o.m.readState(ctx, o)
	seen.History = past.WithoutFailbacks(o.plan.Digest, o.wave.aborted.Has).History(o.plan.Digest)
	if h, known := seen.History.Get(); known {
		h.StoppedNow = o.stopAccepted
		h.Created = h.Created && o.m.resource == nil // an operator would recreate a deleted connector, possibly running
		seen.History = offsetmap.Known(h)
		seen.Earlier = past.EarlierHistories(o.plan.Body.Earlier)
	}
	if undoes(o.goal) {
		leaveOutAddedTopics(o.plan, past.Plan(o.plan.Digest), seen)
	}
	seen.WantedConfig = o.wave.wantedConfig
	seen.AbortedTopics = o.wave.aborted.Topics()
	seen.Acceptances = o.wave.acceptances
	waited, recorded := o.settled(seen), o.settledEarlier(past, seen) // both update the observer
	seen.Settled = waited || recorded
	seen.StayedStopped = o.stayedStopped(seen)
	return seen
}

// readClusterState reads the clusters, the worker and Flink. It does not fill in History.
func (o *observer) readClusterState(ctx context.Context) engine.Observed {
	o.targets = engine.TargetsOf(o.plan.Body.Rows)
	if undoes(o.goal) {
		o.addLaterTopics(ctx)
	}
	starts := o.goal == engine.Start || o.prior.recent != nil               // the start may use this observation
	askOldJob := starts || o.goal == engine.Continue || o.goal.IsFailback() // a rollback must not wait for Flink
	probe := o.m.probeAfter(o.prior, collect.SortedKeys(o.targets), askOldJob)
	if o.needsEarlierWaves() {
		probe.Earlier = collect.SortedKeys(engine.EarlierResumePoints(o.plan).Topics)
	}
	// Only a start depends on the group. A rollback must not wait for a transaction that
	// blocks the group's offsets.
	if g := o.plan.Body.Group; g != nil && starts {
		probe.Group, probe.GroupLook.Sleep = g.ID, o.m.sleep
	}
	if mayBeGone := o.replaced || o.m.shared().FlinkErr != nil; mayBeGone && probe.Flink != nil {
		probe.Flink = impatientFlink{probe.Flink}
	}
	facts := o.m.gatherFacts(ctx, probe, o.prior.recent)
	o.facts, o.waveFindings = facts, facts.AgainstWave(o.plan)
	clusterID := func(c preflight.Cluster) (string, error) { return c.ClusterID, nil }
	return engine.Observed{
		Now:        facts.At,
		SourceID:   mapFact(facts.Source, clusterID),
		TargetID:   mapFact(facts.Target, clusterID),
		ProducerID: facts.ProducerReached,
		Worker: mapFact(facts.Worker, func(w connectrest.WorkerInfo) (engine.Versions, error) {
			plugin, err := facts.PluginVersion()
			return engine.Versions{Worker: w.Version.String(), Plugin: plugin}, err
		}),
		Connector: mapFact(facts.Status, func(s connectrest.Status) (engine.Connector, error) {
			return engine.Connector{State: string(s.Connector.State), Tasks: len(s.Tasks)}, nil
		}),
		Config: mapFact(facts.Connector, func(c connectrest.ConnectorInfo) (string, error) {
			return offsetmap.ConfigDigest(c.Config)
		}),
		Stored: mapFact(facts.Stored, func(all []connectrest.Offset) (engine.Stored, error) {
			return mirrorOffsets(o.plan.Body.Connector.SourceAlias, all)
		}),
		KeepsOffsets: !starts && service.KeepsOffsets(ctx, o.m.connect, valueOf(facts.Connector).Config),
		OtherConfig:  o.m.configMismatch(facts),
		Resource:     o.resourceFindings(ctx, facts),
		Active:       facts.Active,
		Open:         facts.OpenOnTarget(),
		Group:        facts.Group,
		Flink:        o.flinkFindings(),
		Measured: mapFact(facts.Source, func(preflight.Cluster) (measuredByPartition, error) {
			return facts.Measured(o.targetOf)
		}),
		MeasuredEarlier: facts.Earlier,
	}
}

func (o *observer) targetOf(topic string) string { return o.targets[topic] }

// addLaterTopics adds to o.targets the topics that the connector has begun to select, once the plan
// has been started. If they cannot be found, a rollback still stops the connector, and
// reports the offsets of such topics as rollback/unplanned.
func (o *observer) addLaterTopics(ctx context.Context) {
	past := o.m.readJournal(ctx).Plan(o.plan.Digest)
	if past.Start == nil {
		return
	}
	c, done := o.m.inService(o.plan, o.m.readJournal(ctx))
	defer done()
	c.Store, c.Files = nil, new(statetopic.Files) // a rollback must work without the state
	selected, _ := c.Targets(ctx)
	isOwn := ownsTopic(o.plan, past)
	for topic, target := range selected {
		if _, isKnown := o.targets[topic]; !isKnown && isOwn(topic) {
			o.targets[topic] = target
		}
	}
}

// needsEarlierWaves reports whether the goal needs the state of the earlier waves' topics. A
// restore or failback does not. A rollback records that state after it has sent the stop.
func (o *observer) needsEarlierWaves() bool {
	if o.goal == engine.Rollback {
		return o.stopAccepted
	}
	return o.goal != engine.Restore && !o.goal.IsFailback()
}

// flinkFindings returns the findings about Flink or the predecessor. For a failback, only a running
// job blocks, because Flink may have dropped the old job from its history.
func (o *observer) flinkFindings() []offsetmap.Finding {
	if o.replaced {
		return nil
	}
	if o.goal == engine.Continue {
		return o.waveFindings
	}
	found := o.facts.AgainstPlan(o.plan)
	if o.goal.IsFailback() {
		found = slices.DeleteFunc(found, func(f offsetmap.Finding) bool { return !preflight.JobRuns(f) })
	}
	return found
}

// settled reports whether no task is left and neither the stored offsets nor the target
// end offsets have changed for longer than the worker's flush timeout: a
// task that was abandoned may commit until then (WorkerSourceTask,
// offset.flush.timeout.ms).
func (o *observer) settled(seen engine.Observed) bool {
	c, ok := seen.Connector.Get()
	stored, read := seen.Stored.Get()
	measured, known := seen.Measured.Get()
	if !ok || !read || !known || !c.IsIdle() {
		o.stored = nil
		return false
	}
	ends := fixedEnds(o.plan, measured)
	if o.stored == nil || !maps.Equal(o.stored, stored.Offsets) || !maps.Equal(o.ends, ends) {
		if o.stored != nil {
			o.lastChanges = slices.Concat(differences("Connect's offset", o.stored, stored.Offsets), differences("the target end offset", o.ends, ends))
			o.movedTargets = nil
			for tp, end := range ends {
				if end != o.ends[tp] {
					o.movedTargets = append(o.movedTargets, partitionOf(measured[tp].TargetTopic, tp.Partition))
				}
			}
			slices.SortFunc(o.movedTargets, offsetmap.TopicPartition.Compare)
		}
		o.stableSince = o.m.now()
		o.stored = stored.Offsets
		o.ends = ends
		return false
	}
	return seen.Now.Sub(o.stableSince) > o.m.flushTimeout
}

// fixedEnds returns the target end offsets, except where the plan waives other producers.
func fixedEnds(plan *offsetmap.Plan, measured measuredByPartition) history.Ends {
	ends := make(history.Ends, len(measured))
	for tp, m := range measured {
		if !engine.MayMove(plan, tp.String()) {
			ends[tp] = m.TargetEnd
		}
	}
	return ends
}

// differences says what moved from before to after.
func differences[V comparable](what string, before, after map[offsetmap.TopicPartition]V) (texts []string) {
	all := maps.Clone(after)
	maps.Copy(all, before)
	for _, tp := range collect.KeysInOrder(all) {
		if before[tp] != after[tp] {
			texts = append(texts, fmt.Sprintf("%s of %s went from %v to %v", what, tp, before[tp], after[tp]))
		}
	}
	return texts
}

// unsettled returns the finding that offsets are still changing. writers may be empty.
func (o *observer) unsettled(writers string) []offsetmap.Finding {
	detail := "the connector's offsets and the target end offsets did not stay unchanged for longer than the flush timeout"
	if len(o.lastChanges) > 0 {
		detail += "; most recently, " + english.List(o.lastChanges, 5)
	}
	if writers != "" {
		detail += "; " + writers
	}
	return []offsetmap.Finding{blocking(checkid.RollbackNotSettled, "", "%s", detail)}
}

// stayedStopped reports whether every observation has shown the connector STOPPED for longer
// than a resume needs to take effect.
func (o *observer) stayedStopped(seen engine.Observed) bool {
	if c, ok := seen.Connector.Get(); !ok || c.State != string(connectrest.StateStopped) {
		o.stoppedSince = time.Time{}
		return false
	}
	if o.stoppedSince.IsZero() {
		o.stoppedSince = o.m.now()
	}
	return seen.Now.Sub(o.stoppedSince) > o.m.startWait
}

// mirrorOffsets splits Connect's offsets into those of the alias and all others.
func mirrorOffsets(alias string, all []connectrest.Offset) (engine.Stored, error) {
	view, err := connectrest.MirrorSourceOffsets(alias, all)
	if err != nil {
		return engine.Stored{}, err
	}
	s := engine.Stored{Offsets: view.Stored}
	for _, f := range view.Foreign {
		s.Foreign = append(s.Foreign, f.String())
	}
	return s, nil
}
