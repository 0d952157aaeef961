package preflight

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// workerChecks cover the worker that answered.
var workerChecks = judges{
	checkid.WorkerUnknown:          func(c *Case, r *Reporter) { requires(r, c.Facts.Worker) },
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

// mirrorSource is the class of the connector.
const mirrorSource = mm2config.SourceClass

func workerVersion(c *Case, r *Reporter) {
	c.Facts.reportWorkerVersion(r)
	if c.hasPlugin() {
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
		r.Info(scope, "the worker is %s, which cannot create a STOPPED connector: the connector is created with enabled=false and no matching topics, "+
			"then stopped, and then given its real config", w.Version)
	}
}

// tooOld reports a version that blocks.
func tooOld(r *Reporter, scope, what string, v connectrest.Version, err error) bool {
	switch {
	case !r.ran(scope, err):
	case !v.AtLeast(3, 6):
		r.Block(scope, "%s is %s, older than 3.6", what, v)
	default:
		return false
	}
	return true
}

func (c *Case) hasPlugin() bool {
	return slices.ContainsFunc(valueOf(c.Facts.Plugins), func(p connectrest.PluginInfo) bool { return p.Class == mirrorSource })
}

func workerPlugin(c *Case, r *Reporter) {
	if !requires(r, c.Facts.Plugins) {
		return
	}
	if !c.hasPlugin() {
		r.Block("", "the worker has no plugin %s", mirrorSource)
		return
	}
	w := valueOf(c.Facts.Worker)
	v, err := c.Facts.MirrorVersion()
	if err == nil && w.Version.Known() && v.Compare(w.Version) != 0 {
		r.Warn("", "the plugin is %s, but the worker is %s: MirrorMaker 2 behaves as %s", v, w.Version, v)
	}
}

func producerCluster(c *Case, r *Reporter) {
	source, target, ok := c.clusters()
	if !ok || !isKnown(c.Facts.Connector) {
		return // source/unknown, target/unknown, connector/absent
	}
	switch id := valueOf(c.Facts.ProducerReached); {
	case !requires(r, c.Facts.ProducerReached):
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
	own := cmp.Or(valueOf(c.Facts.Worker).KafkaClusterID, "unknown")
	id := cmp.Or(valueOf(c.Facts.ProducerReached), "an unknown cluster")
	r.Info(mm2config.KeyProducerBootstrap, "the data producer writes to %s; the worker's own cluster, which stores offsets and configs, is %s. "+
		"The worker's connector.client.config.override.policy must allow this override", id, own)
}

func notAnswering(_ *Case, s *Surroundings, r *Reporter) {
	all, _ := needs(r, "", s.Workers)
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
	all, _ := needs(r, "", s.Workers)
	for _, w := range all.Workers {
		switch {
		case w.Health == nil: // the worker has no such endpoint, or worker/not-answering reports it
		case w.Health.Status == connectrest.HealthHealthy:
			r.Saw(w.URL, "healthy")
		case w.Health.Status == connectrest.HealthStarting || w.Health.Status == connectrest.HealthUnhealthy:
			r.Block(w.URL, "the worker reports that it is %s: %s", w.Health.Status, w.Health.Message)
		default:
			r.unmadef(w.URL, "GET %s/health: %s: %s", w.URL, w.Health.Status, w.Health.Message)
		}
	}
}

func viewsDiffer(_ *Case, s *Surroundings, r *Reporter) {
	all, _ := needs(r, "", s.Workers)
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
	group := valueOf(s.ConnectGroup).First
	all := valueOf(s.Workers)
	for _, f := range all.Findings {
		switch f.Kind {
		case connectrest.ProbeLoopback:
			for _, a := range all.Advertised {
				if connectrest.IsLoopback(a) {
					block(a, "%s", f)
				}
			}
		case connectrest.ProbeSharedAddress: // it may also be that one worker has all the work
			if len(group.Members) < 2 { // otherwise the members' addresses decide
				r.Warn(strings.Join(all.Advertised, ","), "%s", f)
			}
		}
	}
	if group.State != groupStable {
		return // brokers return member metadata only for a stable group; worker/rebalancing reports an unknown or unstable group
	}
	byAddress := map[string][]string{}
	allLoopback := true // the workers run on one machine, where a loopback address is right
	for _, m := range group.Members {
		a := hostPort(m.URL)
		allLoopback = allLoopback && connectrest.IsLoopback(a)
		byAddress[a] = append(byAddress[a], m.ID)
		r.Saw(a, "member of group %s", group.ID)
	}
	if len(group.Members) < 2 {
		return
	}
	for a, members := range byAddress {
		switch {
		case a == "":
			block("", "members %q of group %s advertise no address", members, group.ID)
		case len(members) > 1:
			block(a, "%d workers of group %s advertise the same address", len(members), group.ID)
		case connectrest.IsLoopback(a) && !allLoopback:
			block(a, "a worker of group %s advertises this loopback address, which other hosts cannot reach", group.ID)
		}
	}
}

// needsWorkers wraps a check that needs the workers. The check is skipped if no worker
// answered, because worker/unknown then blocks and cannot be waived.
func needsWorkers(judge surveyFunc) checkFunc {
	return needsFacts(func(f Facts) bool { return isKnown(f.Worker) }, judge)
}
