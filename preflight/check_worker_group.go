package preflight

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// workerStateChecks cover the workers' group and internal topics.
var workerStateChecks = judges{
	checkid.WorkerRebalancing: needsWorkers(rebalancing),
	checkid.WorkerInternalTopics: needsWorkers(func(c *Case, s *Surroundings, r *Reporter) {
		if !c.Facts.bothKnown() { // source/unknown, target/unknown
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
		for _, topic := range collect.InOrder(topics) {
			topic.judge(r)
			if topic.Key == keyOffsetsTopic && valueOf(s.ExactlyOnce) {
				topic.judgeSegments(r)
			}
		}
	}),
}

func rebalancing(c *Case, s *Surroundings, r *Reporter) {
	for _, name := range unassigned(valueOf(s.Workers)) {
		r.Block(name, "the connector or one of its tasks is UNASSIGNED: a rebalance is in progress, or no worker is available")
	}
	if !c.Facts.bothKnown() { // source/unknown or target/unknown blocks
		r.NotAsked()
		return
	}
	if errors.Is(s.ConnectGroup.Err(), errNoConnectGroup) && errors.Is(c.workersACLs(s).Err(), kerr.SecurityDisabled) {
		r.Saw("", "the brokers have no Connect group and no ACLs that could hide one, so the worker is standalone")
		return
	}
	reportGroup(valueOf(s.ConnectGroup), s.ConnectGroup.Err(), r)
}

// workersACLs returns the ACLs of the cluster that hosts the workers' group.
func (c *Case) workersACLs(s *Surroundings) offsetmap.Fact[[]kadm.DescribedACL] {
	if valueOf(c.Facts.Target).ClusterID == valueOf(c.Facts.Worker).KafkaClusterID {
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
	case !r.ran("", err):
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
	return collect.SortedUnique(out)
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

func (p Probe) sampleGroupOnce(ctx context.Context) (none ConnectLooks, _ error) {
	f := Facts{Worker: fact(p.Connect.Info(ctx))}
	if err := f.Worker.Err(); err != nil {
		return none, err
	}
	f.Target = fact(readCluster(ctx, p.Target, nil))
	f.Source = fact(readCluster(ctx, p.Source, nil))
	home, err := p.workersHome(f)
	if err != nil {
		return none, err
	}
	report, err := p.Connect.Probe(ctx)
	if err != nil {
		return none, err
	}
	_, _, again, err := p.readWorkerGroup(ctx, home, report, p.Calm)
	if err != nil {
		return none, err
	}
	return again()
}

func (t InternalTopic) judge(r *Reporter) {
	if t.Missing() {
		r.Block(t.Name, "the topic does not exist on the worker's cluster, but it was given as the %s", t.Key)
		return
	}
	policy, err := t.Settings.text(keyCleanup)
	if t.Settings == nil {
		err = errNoSettings
	}
	if !r.ran(t.Name, cmp.Or(t.Err, err)) {
		return
	}
	fewest := t.fewestReplicas()
	r.Saw(t.Name, "%s: cleanup.policy %q, %s, at least %s", t.Key, policy, t.countPartitions(), english.Count(fewest, "replica"))
	switch {
	case !slices.Equal(mm2config.SplitList(policy), []string{onlyCompact}):
		r.Block(t.Name, "cleanup.policy is %q, but must be exactly compact for the %s: otherwise retention deletes old records", policy, t.Key)
	case t.Key == keyConfigTopic && len(t.Partitions) != 1:
		r.Block(t.Name, "%s has %s, and must have one", t.Key, t.countPartitions())
	case len(t.Leaderless) > 0:
		r.Block(t.Name, "%d of its %s %s no leader", len(t.Leaderless), t.countPartitions(), english.Agree(len(t.Leaderless), "has", "have"))
	case fewest == 0:
		r.unmadef(t.Name, "the brokers did not report the topic's replicas")
	case fewest == 1 && t.Brokers > 1:
		r.Block(t.Name, "%s has one replica on a cluster of %d brokers: losing that broker loses the data", t.Key, t.Brokers)
	default:
		before := len(r.findings)
		r.ran(t.Name, t.enoughInSync(t.Settings, t.capsMinISR, r))
		if len(r.findings) == before && fewest < min(defaultStorageReplicas, t.Brokers) {
			r.Warn(t.Name, "%s has %d replicas on a cluster of %d brokers", t.Key, fewest, t.Brokers)
		}
	}
}

func (t InternalTopic) fewestReplicas() (fewest int) {
	for i, p := range t.Partitions {
		if all, _ := t.replicas(p); i == 0 || len(all) < fewest {
			fewest = len(all)
		}
	}
	return fewest
}
