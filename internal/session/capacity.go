package session

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/capacity"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// AdviseHeap logs how much heap the workers of the sessions need for all their connectors. The connectors
// of the sessions count as their files describe them, even if they do not exist yet.
func (o Options) AdviseHeap(ctx context.Context, sessions ...*Session) {
	o.advise(ctx, sessions, false)
}

// AdviseHeapAndTuning also logs the settings that the connectors of the sessions lack for their load.
func (o Options) AdviseHeapAndTuning(ctx context.Context, sessions ...*Session) {
	o.advise(ctx, sessions, true)
}

// A HeapNeed carries the figures of [Options.AdviseHeap] to a handler that knows the workers' heap. Other handlers see nothing.
type HeapNeed struct{ capacity.Need }

// LogValue returns an empty group, which a handler leaves out.
func (HeapNeed) LogValue() slog.Value { return slog.GroupValue() }

// A sizedConnector is a connector that runs or will run on some workers.
type sizedConnector struct {
	name    string
	config  connectrest.Config
	running connectrest.Config // nil unless the connector has tasks
	session *Session           // whose clusters are sampled
	reviews bool
	// refusesOverrides means that the workers reject the tuning of the producer.
	refusesOverrides bool
	isTransactional  bool

	load     capacity.Load
	findings []offsetmap.Finding
}

func (o Options) advise(ctx context.Context, sessions []*Session, reviews bool) {
	if o.Logger == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	var round Round
	defer round.Close()
	byWorkers := map[string][]*Session{}
	for _, s := range sessions {
		key := strings.TrimSuffix(slices.Min(s.Connect.URLs), "/")
		byWorkers[key] = append(byWorkers[key], s)
	}
	for url, group := range collect.InOrder(byWorkers) {
		where := ""
		if len(byWorkers) > 1 {
			where = offsetmap.RedactSetting("location", url) + ": "
		}
		connectors, err := o.connectorsOf(ctx, group, reviews)
		if err != nil {
			o.Notef("note: %sthe heap that the workers need is not known: %v", where, err)
			continue
		}
		parallel.Each(len(connectors), 32, func(i int) { connectors[i].observe(ctx, &round) })
		var need capacity.Need
		for _, c := range connectors {
			c.load.IsTransactional = c.isTransactional
			need.Add(c.load, c.config)
		}
		o.logTuning(connectors)
		if need.Connectors > 0 {
			o.loggerOf(FromWorkspace).InfoContext(ctx, "note: "+where+need.String(), "heap", HeapNeed{need}) //nolint:sloglint // see FromWorkspace
		}
	}
}

// logTuning logs the findings. The connectors that have the same suggestion share one line.
func (o Options) logTuning(connectors []*sizedConnector) {
	suggestions := map[string][]string{}
	for _, c := range connectors {
		for _, f := range c.findings {
			if f.Severity == offsetmap.Warn {
				o.Warnf("%s: %s", escape.Name(c.name), f.Detail)
			} else {
				suggestions[f.Detail] = append(suggestions[f.Detail], escape.Name(c.name))
			}
		}
	}
	for detail, names := range collect.InOrder(suggestions) {
		o.Notef("note: %s: %s", strings.Join(names, ", "), detail)
	}
}

// connectorsOf returns the connectors of sessions that share their workers, and the other copies that run there.
func (o Options) connectorsOf(ctx context.Context, sessions []*Session, reviews bool) (all []*sizedConnector, _ error) {
	workers, err := o.ImpatientWorkers(sessions[0].Connect)
	if err != nil {
		return nil, err
	}
	defer workers.CloseIdleConnections()
	listed, err := workers.ListConnectors(ctx, connectrest.ExpandInfo, connectrest.ExpandStatus)
	if err != nil {
		return nil, err
	}
	for _, s := range sessions {
		name, config := s.Connector.Name, s.Config
		if s.Connector.Resource != "" || config == nil {
			config = connectrest.Config{}
			maps.Copy(config, listed[name].Info.Config)
			maps.Copy(config, s.Settings)
		}
		var running connectrest.Config
		if len(listed[name].Info.Tasks) > 0 {
			running = listed[name].Info.Config
		}
		delete(listed, name)
		if state := statetopic.Phase(s.Connector.State); state != statetopic.Stopped && state != statetopic.Absent {
			all = append(all, &sizedConnector{name: name, config: config, running: running, session: s, reviews: reviews})
		}
	}
	if reviews && len(all) > 0 { // the workers have one policy for all connectors
		refuses := service.RefusesOverrides(ctx, workers, all[0].name, all[0].config)
		for _, c := range all {
			c.refusesOverrides = refuses
		}
	}
	for name, other := range listed.Sorted() {
		if tasks := len(other.Info.Tasks); tasks > 0 && !mm2config.IsTrial(other.Info.Config) && connectrest.IsMirrorSource(other.Info.Config["connector.class"]) {
			all = append(all, &sizedConnector{name: name, config: other.Info.Config, session: sessions[0], load: capacity.Load{Partitions: tasks}})
		}
	}
	isTransactional, _ := preflight.ExactlyOnceWorkers(ctx, workers) // without an answer, the advice is for Kafka's default
	for _, c := range all {
		c.isTransactional = isTransactional
	}
	return all, nil
}

// observe sets the load. If the topics cannot be read, the connector has no sample, and the advice says so.
func (c *sizedConnector) observe(ctx context.Context, round *Round) {
	source, err := round.askKafka(ctx, c.session.SourceCluster)
	if err != nil {
		return
	}
	target, err := round.askKafka(ctx, c.session.TargetCluster)
	if err != nil {
		return
	}
	policy, _ := mm2config.PolicyOfConfig(c.config) // a policy of the user's own selects about the same topics
	selector, err := mm2config.NewSelector(mm2config.Settings{Config: c.config}, policy, mm2config.Newest())
	if err != nil {
		return
	}
	var topics []string
	for name, topic := range source.Topics {
		if !topic.Internal && selector.Copies(name) {
			topics = append(topics, name)
		}
	}
	if len(topics) == 0 {
		return
	}
	clusters := capacity.Clusters{Source: source.client, Target: target.client}
	if !c.reviews {
		if load, err := clusters.Sample(ctx, topics); err == nil {
			c.load = load
		}
		return
	}
	if load, err := clusters.Observe(ctx, c.config, topics); err == nil {
		load.RefusesOverrides = c.refusesOverrides
		load.IsTransactional = c.isTransactional
		c.load = load
		principals := c.session.Connect.Principals()
		quotas := capacity.ReadQuotas(ctx, kadm.NewClient(source.client), kadm.NewClient(target.client), principals.Source, principals.Target)
		c.findings = append(load.Review(c.config), load.ReviewQuotas(c.config, quotas)...)
		if c.running != nil && c.running[mm2config.KeyBatchSize] != c.config[mm2config.KeyBatchSize] {
			c.findings = append(c.findings, load.ReviewRestart(c.running)...)
		}
	}
}
