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

// mirrorSource is the class of the connector.
const mirrorSource = "org.apache.kafka.connect.mirror.MirrorSourceConnector"

func workerChecks() []Check {
	return []Check{{
		ID:         checkid.WorkerUnknown,
		Title:      "The Connect worker answers",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "GET / of the worker",
		Why:        "The plan records the worker's version and cluster.",
		Remedy:     "Check the worker's URL, credentials and network. A worker that is starting needs a few seconds before it answers.",
		Judge: func(c *Case, r *Reporter) {
			if _, ok := c.Facts.Worker.Get(); !ok {
				r.Unknown("", c.Facts.Worker.Err())
			}
		},
	}, workerVersionCheck(), {
		ID:         checkid.WorkerPlugin,
		Title:      "The worker has a MirrorSourceConnector plugin of the same version",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "GET /connector-plugins",
		Why:        "Without the plugin, nothing is copied. If the versions differ, the plugin's version determines the defaults and the valid keys.",
		Remedy:     "Put Kafka's connect-mirror and connect-mirror-client jars on the worker's classpath or plugin.path; prefer those of the worker's version.",
		Judge:      workerPlugin,
	}, {
		ID:         checkid.WorkerProducerCluster,
		Title:      "The data producer writes to the target cluster",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "kafka_cluster_id in GET /, or the cluster id at producer.override.bootstrap.servers, compared with the target's id",
		Why:        "The worker's producer writes the records. Only the admin client uses target.cluster.bootstrap.servers. A producer that writes to the source creates an endless loop: in a test, 10 records became 24,662 in 5 s.",
		Remedy:     `Use a worker whose bootstrap.servers is the target, or set "producer.override.bootstrap.servers" and its security settings in the connector's config.`,
		Judge:      producerCluster,
	}, {
		ID:         checkid.WorkerProducerOverride,
		Title:      "The worker allows the producer override",
		Severity:   offsetmap.Info,
		Acceptable: offsetmap.Never,
		Looks:      "producer.override.bootstrap.servers",
		Why:        "connector.client.config.override.policy must allow bootstrap.servers. All, the default since 3.0, allows it. None and Principal reject the config with HTTP 400. Offsets and configs are still stored in the worker's own cluster.",
		Remedy:     "No action is needed. The policy is set in the worker's properties file, which no API shows.",
		Judge:      withConfig(producerOverride),
	}}
}

func workerVersionCheck() Check {
	return Check{
		ID:         checkid.WorkerVersion,
		Title:      "Worker and MirrorMaker 2 are Kafka 3.6 or later",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Never,
		Looks:      "the version in GET /, which determines the REST API, and the MirrorSourceConnector plugin's version, which determines how records are copied",
		Why:        "Offsets cannot be altered before 3.6 (KIP-875). A connector cannot be created STOPPED before 3.7 (KIP-980), so on 3.6 it must start once with a config that copies nothing. Up to 3.6.1, MirrorMaker 2 starts a partition without a stored offset at 0 and ignores auto.offset.reset (KAFKA-13988). That gives the same result for the offsets that a plan clears.",
		Remedy:     "Upgrade a worker that is older than 3.6. On 3.6 no action is needed: the create command starts the connector with a config that copies nothing, stops it, and then sets the real config. If a vendor's version is not recognized, find out which Kafka version it is based on, and accept the finding by its check and scope. A plan is valid only for the versions that it was made with, so make a new plan after an upgrade.",
		Judge:      workerVersion,
	}
}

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
	r := Reporter{check: workerVersionCheck()}
	f.reportWorkerVersion(&r)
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

func workersProbeChecks() []Check {
	const examines = "each configured worker's responses to the same requests"
	return []Check{{
		ID:         checkid.WorkerNotAnswering,
		Title:      "Every configured worker answers",
		Severity:   offsetmap.Warn,
		Acceptable: offsetmap.Never,
		Looks:      examines,
		Why:        "flinkmm2 continues with another worker. But if the missing worker returns, it causes a rebalance during the cutover.",
		Remedy:     "Check the address (connect.urls) and whether the worker is running. Remove a decommissioned worker from the list.",
		Judge:      needsWorkers(notAnswering),
	}, {
		ID:         checkid.WorkerUnhealthy,
		Title:      "The workers report that they are healthy",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      examines + ": GET /health, in 3.9 and later (KIP-1017). The scope is the worker's URL",
		Why:        "A worker that has not read its config topic or joined its group does not carry out requests.",
		Remedy:     "Wait until the worker has started. If it stays unhealthy, read its log.",
		Judge:      needsWorkers(unhealthy),
	}, {
		ID:         checkid.WorkerViewsDiffer,
		Title:      "The workers form one Connect cluster and have the same version and state",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      examines + ": the Kafka cluster, the version, and the connectors with their states and configs. The scope is the item that differs",
		Why:        "Workers in different Connect clusters do not share state, so both clusters could run the connector. During a rolling upgrade, the connector can move to a worker that interprets its config differently.",
		Remedy:     "Give all workers the same group.id, bootstrap.servers and internal topics (config.storage.topic, offset.storage.topic, status.storage.topic). List only the workers of one cluster in connect.urls. Wait for any upgrade to finish.",
		Judge:      needsWorkers(viewsDiffer),
	}, {
		ID:         checkid.WorkerForwarding,
		Title:      "Every worker reaches the leader",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "if several workers are configured, each worker's response to a request that only the leader handles. The request resets the offsets of a nonexistent connector with a random name, so it changes nothing. The scope is the worker's URL",
		Why:        "Only the leader alters offsets. If forwarding to the leader fails, a worker returns an error, possibly after the change was made.",
		Remedy:     "Give each worker a rest.advertised.host.name and rest.advertised.port that the other workers can reach, and use the same listeners and certificates. Or list only the leader in connect.urls.",
		Judge:      needsWorkers(forwarding),
	}, {
		ID:         checkid.WorkerAdvertised,
		Title:      "Each worker advertises a unique address that the others can reach",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "the advertised addresses of the group's members, and the worker_id of connectors and tasks. The scope is the address",
		Why:        "Workers forward requests to the leader's advertised address. A loopback address or a shared address, such as a load balancer's, reaches the wrong worker. Requests then fail or loop.",
		Remedy:     "Set rest.advertised.host.name to the worker's own address (in Kubernetes the pod's IP, status.podIP), and restart the workers one by one.",
		Judge:      needsWorkers(advertised),
	}}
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

func workerRebalanceChecks() []Check {
	return []Check{{
		ID:         checkid.WorkerRebalancing,
		Title:      "The workers are not rebalancing",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "whether the workers' group rebalances during the observation window or connect.calm, whichever is longer, and whether any connector or task is UNASSIGNED. The scope is the connector, or empty",
		Why:        "During a rebalance, the REST API returns conflicts, and a stopped task may still run on a worker that is leaving. A change may also take effect although its response is lost.",
		Remedy:     "Wait for any rolling restart or autoscaling to finish. If the rebalances never end, look for a worker of another Connect cluster that has the same group.id. Set connect.calm in the migration file to how long the workers must run without a rebalance. `kafka-consumer-groups.sh --bootstrap-server <WORKERS-CLUSTER> --describe --group <CONNECT-GROUP> --state` shows the group.",
		Judge:      needsWorkers(rebalancing),
	}}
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
	r := Reporter{check: workerRebalanceChecks()[0]}
	samples, err := p.sampleGroupOnce(ctx)
	reportGroup(samples, err, &r)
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

// workersSurveyChecks cover the workers and their other connectors.
func workersSurveyChecks() []Check {
	return slices.Concat(withDefaultObservation(sawWorkers, workersProbeChecks()...), workerRebalanceChecks(), withDefaultObservation(sawOthers, otherConnectorChecks()...), internalTopicChecks(), controllerChecks())
}

func internalTopicChecks() []Check {
	return []Check{{
		ID:         checkid.WorkerInternalTopics,
		Title:      "The workers' internal topics are durable",
		Severity:   offsetmap.Block,
		Acceptable: offsetmap.Exact,
		Looks:      "the existence, cleanup.policy, partitions, replicas and min.insync.replicas of the topics in connect.topics, on the worker's cluster. The scope is the topic",
		Why:        "One of these topics stores the connector's offsets. If its records expire or are lost with a broker, the connector copies everything again. A config topic with several partitions has no total order, so workers can disagree. With too few in-sync replicas, offsets cannot be stored.",
		Remedy:     "If the finding says \"not proven\", set connect.topics in the migration file to the worker's config.storage.topic, offset.storage.topic and status.storage.topic. To fix the cleanup policy, run `kafka-configs.sh --bootstrap-server <WORKERS-CLUSTER> --alter --entity-type topics --entity-name <SCOPE> --add-config cleanup.policy=compact`. To add replicas, use kafka-reassign-partitions.sh. If the config topic has several partitions, stop all workers and recreate it with one partition from a copy of its records.",
		Judge: needsWorkers(func(c *Case, s *Surroundings, r *Reporter) {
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
	}}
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
