package preflight

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// workerChecks cover the worker that answered.
var workerChecks = judges{
	checkid.WorkerUnknown: func(c *Case, r *Reporter) {
		if _, ok := c.Facts.Worker.Get(); !ok {
			r.Unknown("", c.Facts.Worker.Err())
		}
	},
	checkid.WorkerPlugin:           workerPlugin,
	checkid.WorkerProducerCluster:  producerCluster,
	checkid.WorkerProducerOverride: withConfig(producerOverride),
	checkid.WorkerVersion:          workerVersion,
}.observing(sawWorker)

// workersProbeChecks compare the responses of all configured workers.
var workersProbeChecks = judges{
	checkid.WorkerNotAnswering: needsWorkers(notAnswering),
	checkid.WorkerUnhealthy:    needsWorkers(unhealthy),
	checkid.WorkerViewsDiffer:  needsWorkers(viewsDiffer),
	checkid.WorkerForwarding:   needsWorkers(forwarding),
	checkid.WorkerAdvertised:   needsWorkers(advertised),
}.observing(sawWorkers)

// workerStateChecks cover the workers' group and internal topics.
var workerStateChecks = judges{
	checkid.WorkerRebalancing: needsWorkers(rebalancing),
	checkid.WorkerInternalTopics: needsWorkers(func(c *Case, s *Surroundings, r *Reporter) {
		if _, _, known := c.clusters(); !known { // source/unknown, target/unknown
			r.NotAsked()
			return
		}
		topics, ok := s.InternalTopics.Get()
		switch {
		case s.InternalTopics.IsAbsent():
			r.Info("", "not proven: connect.topics does not name the workers' internal topics, and no API shows them")
		case errors.Is(s.InternalTopics.Err(), errGroupUnseen):
			r.Info("", "not proven: %v", s.InternalTopics.Err())
		case !ok:
			r.Unmade("", s.InternalTopics.Err())
		}
		for _, name := range slices.Sorted(maps.Keys(topics)) {
			topics[name].judge(r)
		}
	}),
}

// mirrorSource is the class of the connector.
const mirrorSource = mm2config.SourceClass

func workerVersion(c *Case, r *Reporter) {
	c.Facts.reportWorkerVersion(r)
	if _, ok := c.Facts.Plugins.Get(); ok && c.hasPlugin() {
		v, err := c.Facts.MirrorVersion()
		tooOld(r, "plugin", "the plugin MirrorSourceConnector", v, err)
	}
}

// WorkerVersion runs the check worker/version on the worker only, without the plugin. Use it
// before creating the connector.
func (f Facts) WorkerVersion() []offsetmap.Finding {
	r := reporterOf(checkid.WorkerVersion)
	f.reportWorkerVersion(r)
	return r.findings
}

func (f Facts) reportWorkerVersion(r *Reporter) {
	const scope = "worker"
	w, ok := f.Worker.Get()
	if !ok {
		return // worker/unknown
	}
	var err error
	if !w.Version.Known() {
		_, err = connectrest.ParseVersion(w.Version.String())
	}
	if !tooOld(r, scope, "the worker", w.Version, err) && !w.Version.AtLeast(3, 7) {
		r.Info(scope, "the worker is %s, which cannot create a STOPPED connector: the connector is created with enabled=false and no matching topics, then stopped, and then given its real config", w.Version)
	}
}

// tooOld reports a version that blocks.
func tooOld(r *Reporter, scope, what string, v connectrest.Version, err error) bool {
	switch {
	case err != nil:
		r.Unmade(scope, err)
	case !v.AtLeast(3, 6):
		r.Block(scope, "%s is %s, older than 3.6", what, v)
	default:
		return false
	}
	return true
}

func (c *Case) hasPlugin() bool {
	plugins, _ := c.Facts.Plugins.Get()
	return slices.ContainsFunc(plugins, func(p connectrest.PluginInfo) bool { return p.Class == mirrorSource })
}

func workerPlugin(c *Case, r *Reporter) {
	if _, ok := c.Facts.Plugins.Get(); !ok {
		r.Unknown("", c.Facts.Plugins.Err())
		return
	}
	if !c.hasPlugin() {
		r.Block("", "the worker has no plugin %s", mirrorSource)
		return
	}
	w, ok := c.Facts.Worker.Get()
	v, err := c.Facts.MirrorVersion()
	if ok && err == nil && w.Version.Known() && v.Compare(w.Version) != 0 {
		r.Warn("", "the plugin is %s, but the worker is %s: MirrorMaker 2 behaves as %s", v, w.Version, v)
	}
}

func producerCluster(c *Case, r *Reporter) {
	source, target, ok := c.clusters()
	_, exists := c.Facts.Connector.Get()
	if !ok || !exists {
		return // source/unknown, target/unknown, connector/absent
	}
	id, known := c.Facts.ProducerReached.Get()
	switch {
	case !known:
		r.Unknown("", c.Facts.ProducerReached.Err())
	case id == source.ClusterID:
		r.Block("", "the data producer writes to the source cluster %s: every record would be copied back to the source in an endless loop", id)
	case id != target.ClusterID:
		r.Block("", "the data producer writes to cluster %s, but the target is %s", id, target.ClusterID)
	}
}

func producerOverride(c *Case, s mm2config.Settings, r *Reporter) {
	if s.Config[mm2config.KeyProducerBootstrap] == "" {
		return
	}
	own := "unknown"
	if w, ok := c.Facts.Worker.Get(); ok {
		own = w.KafkaClusterID
	}
	id, ok := c.Facts.ProducerReached.Get()
	if !ok {
		id = "an unknown cluster"
	}
	r.Info(mm2config.KeyProducerBootstrap, "the data producer writes to %s; the worker's own cluster, which stores offsets and configs, is %s. The worker's connector.client.config.override.policy must allow this override", id, own)
}

func notAnswering(_ *Case, s *Surroundings, r *Reporter) {
	all, ok := needs(r, "", s.Workers)
	if !ok {
		return
	}
	for _, w := range all.Workers {
		r.Saw(w.URL, "version %s", w.Info.Version)
	}
	for _, f := range all.Findings {
		if f.Kind == connectrest.ProbeNoAnswer {
			r.Warn(strings.Join(f.Workers, ","), "%s", f)
		}
	}
}

func unhealthy(_ *Case, s *Surroundings, r *Reporter) {
	all, ok := needs(r, "", s.Workers)
	if !ok {
		return
	}
	for _, w := range all.Workers {
		switch {
		case w.Health == nil: // the worker has no such endpoint, or worker/not-answering reports it
		case w.Health.Status == connectrest.HealthHealthy:
			r.Saw(w.URL, "healthy")
		case w.Health.Status == connectrest.HealthStarting || w.Health.Status == connectrest.HealthUnhealthy:
			r.Block(w.URL, "the worker reports that it is %s: %s", w.Health.Status, w.Health.Message)
		default:
			r.Unmade(w.URL, fmt.Errorf("GET %s/health: %s: %s", w.URL, w.Health.Status, w.Health.Message))
		}
	}
}

func viewsDiffer(_ *Case, s *Surroundings, r *Reporter) {
	all, ok := needs(r, "", s.Workers)
	if !ok {
		return
	}
	scopes := map[connectrest.ProbeKind]string{connectrest.ProbeOtherCluster: "cluster", connectrest.ProbeOtherVersion: "version", connectrest.ProbeOtherView: "connectors"}
	for _, f := range all.Findings {
		if scope := scopes[f.Kind]; scope != "" {
			r.Block(scope, "%s", f)
		}
	}
}

func forwarding(_ *Case, s *Surroundings, r *Reporter) {
	all, ok := needs(r, "", s.Workers)
	if !ok {
		return
	}
	if len(all.Workers) < 2 {
		r.NotAsked()
		return
	}
	for _, w := range all.Workers {
		switch {
		case w.Err != nil: // worker/not-answering
		case w.ForwardErr == nil:
			r.Saw(w.URL, "reaches the leader")
		case errors.Is(w.ForwardErr, connectrest.ErrUnauthorized), errors.Is(w.ForwardErr, connectrest.ErrForbidden): // a read-only user
			r.Unmade(w.URL, w.ForwardErr)
		case errors.Is(w.ForwardErr, connectrest.ErrUnsupported): // worker/version
		default:
			r.Block(w.URL, "the worker cannot forward a request to the leader: %v", w.ForwardErr)
		}
	}
}

func advertised(_ *Case, s *Surroundings, r *Reporter) {
	reported := map[string]bool{}
	block := func(address, format string, args ...any) {
		if !reported[address] {
			reported[address] = true
			r.Block(address, format, args...)
		}
	}
	samples, ok := s.ConnectGroup.Get()
	if all, known := s.Workers.Get(); known {
		for _, f := range all.Findings {
			switch f.Kind {
			case connectrest.ProbeLoopback:
				for _, a := range all.Advertised {
					if connectrest.IsLoopback(a) {
						block(a, "%s", f)
					}
				}
			case connectrest.ProbeSharedAddress: // it may also be that one worker has all the work
				if len(samples.First.Members) < 2 { // otherwise the members' addresses decide
					r.Warn(strings.Join(all.Advertised, ","), "%s", f)
				}
			}
		}
	}
	if !ok {
		return // worker/rebalancing reports that the group is unknown
	}
	if samples.First.State != groupStable {
		return // brokers return member metadata only for a stable group; worker/rebalancing blocks
	}
	byAddress := map[string][]string{}
	for _, m := range samples.First.Members {
		a := hostPort(m.URL)
		byAddress[a] = append(byAddress[a], m.ID)
		r.Saw(a, "member of group %s", samples.First.ID)
	}
	if len(samples.First.Members) < 2 {
		return
	}
	for _, a := range slices.Sorted(maps.Keys(byAddress)) {
		switch members := byAddress[a]; {
		case a == "":
			block("", "members %q of group %s advertise no address", members, samples.First.ID)
		case len(members) > 1:
			block(a, "%d workers of group %s advertise the same address", len(members), samples.First.ID)
		case connectrest.IsLoopback(a) && !allLoopback(byAddress):
			block(a, "a worker of group %s advertises this loopback address, which other hosts cannot reach", samples.First.ID)
		}
	}
}

// allLoopback reports whether the workers all run on one machine, where a loopback
// address is right.
func allLoopback(byAddress map[string][]string) bool {
	for a := range byAddress {
		if !connectrest.IsLoopback(a) {
			return false
		}
	}
	return true
}

func rebalancing(c *Case, s *Surroundings, r *Reporter) {
	report, _ := s.Workers.Get()
	for _, name := range unassigned(report) {
		r.Block(name, "the connector or one of its tasks is UNASSIGNED: a rebalance is in progress, or no worker is available")
	}
	_, source := c.Facts.Source.Get()
	_, target := c.Facts.Target.Get()
	if !source || !target { // source/unknown or target/unknown blocks
		r.NotAsked()
		return
	}
	if errors.Is(s.ConnectGroup.Err(), errNoConnectGroup) && errors.Is(c.workersACLs(s).Err(), kerr.SecurityDisabled) {
		r.Saw("", "the brokers have no Connect group and no ACLs that could hide one, so the worker is standalone")
		return
	}
	samples, _ := s.ConnectGroup.Get()
	reportGroup(samples, s.ConnectGroup.Err(), r)
}

// workersACLs returns the ACLs of the cluster that hosts the workers' group.
func (c *Case) workersACLs(s *Surroundings) offsetmap.Fact[[]kadm.DescribedACL] {
	w, _ := c.Facts.Worker.Get()
	if target, _ := c.Facts.Target.Get(); target.ClusterID == w.KafkaClusterID {
		return s.TargetACLs
	}
	return s.SourceACLs
}

func reportGroup(samples ConnectLooks, err error, r *Reporter) {
	switch {
	case errors.Is(err, errOtherCluster): // the user can do nothing about it
		r.Info("", "not proven: %v", err)
		return
	case errors.Is(err, errGroupUnseen):
		r.Warn("", "not proven: %v; brokers with ACLs list a group only to a client that has Describe on it", err)
		return
	case err != nil:
		r.Unmade("", err)
		return
	}
	g := samples.First
	r.Saw("", "group %s is %s with %s", g.ID, g.State, english.Count(len(g.Members), "member"))
	switch {
	case g.State != groupStable:
		r.Block("", "group %s is %s", g.ID, g.State)
		return
	case samples.Over == 0:
		r.Warn("", "not proven: group %s was read only once, and was %s at that time", g.ID, g.State)
	case samples.movedBetween() != "":
		r.Block("", "group %s changed within %s: %s", g.ID, samples.Over, samples.movedBetween())
		return
	default:
		r.Saw("", "the group did not change for %s", samples.Over)
	}
	last := g
	if samples.Over > 0 {
		last = samples.Later
	}
	for _, m := range last.Members {
		if m.Delay > 0 {
			r.Block("", "group %s is waiting for a worker that left: a rebalance reassigns its tasks after %s", g.ID, m.Delay.Round(time.Second))
			return
		}
	}
}

// unassigned returns the connectors that are UNASSIGNED or have an UNASSIGNED task, sorted.
func unassigned(report connectrest.ProbeReport) []string {
	var out []string
	for _, w := range report.Workers {
		for name, c := range w.Connectors {
			is := func(state connectrest.State) bool { return state == connectrest.StateUnassigned }
			if is(c.Status.Connector.State) || slices.ContainsFunc(c.Status.Tasks, func(t connectrest.TaskStatus) bool { return is(t.State) }) {
				out = append(out, name)
			}
		}
	}
	return sortedUnique(out)
}

// Rebalancing runs the check worker/rebalancing for a step that is about to write. It reads
// the workers' group twice, [Probe.Calm] apart. It returns nil if Calm is not set.
func (p Probe) Rebalancing(ctx context.Context) []offsetmap.Finding {
	if p.Calm <= 0 {
		return nil
	}
	r := reporterOf(checkid.WorkerRebalancing)
	samples, err := p.sampleGroupOnce(ctx)
	reportGroup(samples, err, r)
	return r.findings
}

func (p Probe) sampleGroupOnce(ctx context.Context) (ConnectLooks, error) {
	var f Facts
	f.Worker = fact(p.Connect.Info(ctx))
	if err := f.Worker.Err(); err != nil {
		return ConnectLooks{}, err
	}
	f.Target, f.Source = fact(readCluster(ctx, p.Target, nil)), fact(readCluster(ctx, p.Source, nil))
	home, err := p.workersHome(f)
	if err != nil {
		return ConnectLooks{}, err
	}
	report, err := p.Connect.Probe(ctx)
	if err != nil {
		return ConnectLooks{}, err
	}
	_, _, again, err := p.readWorkerGroup(ctx, home, report, p.Calm)
	if err != nil {
		return ConnectLooks{}, err
	}
	return again()
}

// needsWorkers wraps a check that needs the workers. The check is skipped if no worker
// answered, because worker/unknown then blocks and cannot be waived.
func needsWorkers(judge func(*Case, *Surroundings, *Reporter)) func(*Case, *Reporter) {
	return needsSurroundings(func(c *Case, s *Surroundings, r *Reporter) {
		if _, ok := c.Facts.Worker.Get(); !ok {
			r.NotAsked()
			return
		}
		judge(c, s, r)
	})
}

func (t InternalTopic) judge(r *Reporter) {
	switch {
	case t.Missing():
		r.Block(t.Name, "the topic does not exist on the worker's cluster, but it was given as the %s", t.Key)
		return
	case t.Err != nil:
		r.Unmade(t.Name, t.Err)
		return
	case t.Settings == nil:
		r.Unmade(t.Name, errNoSettings)
		return
	}
	policy, err := t.Settings.text(keyCleanup)
	if err != nil {
		r.Unmade(t.Name, err)
		return
	}
	fewest := t.fewestReplicas()
	r.Saw(t.Name, "%s: %s %q, %s, at least %s", t.Key, keyCleanup, policy, english.Count(len(t.Partitions), "partition"), english.Count(fewest, "replica"))
	switch {
	case !slices.Equal(mm2config.SplitList(policy), []string{onlyCompact}):
		r.Block(t.Name, "%s is %q, but must be exactly compact for the %s: otherwise retention deletes old records", keyCleanup, policy, t.Key)
	case t.Key == keyConfigTopic && len(t.Partitions) != 1:
		r.Block(t.Name, "%s has %s, and must have one", t.Key, english.Count(len(t.Partitions), "partition"))
	case len(t.Leaderless) > 0:
		r.Block(t.Name, "%d of its %s %s no leader", len(t.Leaderless), english.Count(len(t.Partitions), "partition"), english.Agree(len(t.Leaderless), "has", "have"))
	case fewest == 0:
		r.Unmade(t.Name, errors.New("the brokers did not report the topic's replicas"))
	case fewest == 1 && t.Brokers > 1:
		r.Block(t.Name, "%s has one replica on a cluster of %d brokers: losing that broker loses the data", t.Key, t.Brokers)
	default:
		before := len(r.findings)
		if err := t.enoughInSync(t.Settings, t.capsMinISR, r); err != nil {
			r.Unmade(t.Name, err)
		}
		if len(r.findings) == before && fewest < min(defaultStorageReplicas, t.Brokers) {
			r.Warn(t.Name, "%s has %d replicas on a cluster of %d brokers", t.Key, fewest, t.Brokers)
		}
	}
}

func (t InternalTopic) fewestReplicas() int {
	counts := make([]int, len(t.Partitions))
	for i, p := range t.Partitions {
		all, _ := t.replicas(p)
		counts[i] = len(all)
	}
	if len(counts) == 0 {
		return 0
	}
	return slices.Min(counts)
}
