package preflight

import (
	"cmp"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/lint"
)

// configChecks compare the connector's config with the source and with the attestations. Package lint has
// the other checks of the config.
var configChecks = judges{
	checkid.ConfigSourceCluster:   withConfig(sourceCluster),
	checkid.ConfigTopicsUnplanned: withConfig(topicsUnplanned),
	checkid.ConfigIsolation:       withConfig(isolation),
}

// lintJudges adapts checks of package lint.
func lintJudges(tables ...map[string]func(*lint.Connector)) judges {
	js := judges{}
	for _, table := range tables {
		for id, check := range table {
			js[id] = withConfig(func(c *Case, s mm2config.Settings, r *Reporter) { check(c.linted(s, r)) })
		}
	}
	return js
}

// linted returns the input of a check of package lint.
func (c *Case) linted(s mm2config.Settings, r *Reporter) *lint.Connector {
	if c.connector == nil {
		c.connector = c.describeConnector()
	}
	c.connector.Settings = s
	c.connector.Reporter = r
	return c.connector
}

func (c *Case) describeConnector() *lint.Connector {
	f := c.Facts
	out := &lint.Connector{
		Options: c.lint, Policy: c.policy, Topics: f.Topics, Earlier: c.earlierTopics(),
		WorkerVersion: valueOf(f.Worker).Version, Partitions: len(c.measured), Cleared: c.clearedPartitions,
	}
	_, selector, err := f.selectorOf(f.config())
	out.Selection = fact(selector, err)
	out.Version, out.VersionErr = f.MirrorVersion()
	out.Defined = mm2config.KeysOf(out.Version)
	out.ExactlyOnceWorkers = f.around().ExactlyOnce
	out.WritesToWorkersCluster = f.writesToWorkersCluster()
	out.SetWorkerKeys(f.around().KnownKeys)
	if f.Resource != nil {
		out.Generated = valueOf(*f.Resource).Generated
	}
	if target, known := f.Target.Get(); known {
		out.TargetBrokers = offsetmap.Known(len(target.Brokers))
		policy, named := c.policy.Get()
		for _, topic := range f.Topics {
			if _, exists := target.Topics[policy.Target(topic)]; named && !exists && !policy.Routed(topic) {
				out.Uncreated = append(out.Uncreated, policy.Target(topic))
			}
		}
	}
	return out
}

func sourceCluster(c *Case, s mm2config.Settings, r *Reporter) {
	source, ok := c.Facts.Source.Get()
	if !ok {
		return // source/unknown
	}
	compare := func(client mm2config.Client, reached offsetmap.Fact[string]) {
		addresses, key := s.Bootstrap(client)
		if userfile.Trim(addresses) == "" {
			return // config/source-bootstrap
		}
		if id, known := needs(r, key, reached); known && id != source.ClusterID {
			r.Block(key, "%s points to cluster %s, but the source is %s", key, id, source.ClusterID)
		}
	}
	compare(mm2config.SourceConsumer, c.Facts.SourceReached)
	if s.SeparateSourceAdmin() {
		compare(mm2config.SourceAdmin, c.Facts.adminReached)
	}
}

// otherSource reports source clients that are known to reach another cluster. Addresses that
// cannot be resolved now are left out, because the plan has already checked or waived them.
func (f Facts) otherSource() []offsetmap.Finding {
	r := reporterOf(checkid.ConfigSourceCluster)
	withConfig(sourceCluster)(&Case{Facts: f}, r)
	return slices.DeleteFunc(r.findings, func(found offsetmap.Finding) bool { return found.Unmade })
}

func isolation(c *Case, s mm2config.Settings, r *Reporter) {
	attested := c.Question.isolation()
	if attested == "" {
		return // attest/isolation
	}
	v, key, err := s.Consumer(mm2config.KeyIsolation)
	from := key
	if key == "" {
		v, from, key = string(offsetmap.ReadUncommitted), "Kafka's default", "source.consumer.isolation.level"
	}
	switch {
	case !r.ran(key, err):
	case v != string(attested):
		r.Block(key, "the connector uses %s (%s), but the old job's attested level is %s", v, from, attested)
	}
}

// clearedPartitions lists the partitions whose stored offset the plan clears, sorted.
// If the rules block and there are no rows, it lists every partition that might be cleared.
func (c *Case) clearedPartitions() []offsetmap.TopicPartition {
	planned := c.planned()
	return collect.Without(collect.KeysInOrder(c.Facts.Ranges), func(tp offsetmap.TopicPartition) bool {
		return cmp.Or(planned[tp], c.Facts.Ranges[tp].Start) != offset0
	})
}

func topicsUnplanned(c *Case, s mm2config.Settings, r *Reporter) {
	source, ok := c.Facts.Source.Get()
	if !ok {
		return // source/unknown
	}
	selection, ok := c.linted(s, r).Selected()
	if !ok {
		return
	}
	planned := c.plannedTopics()
	for name, t := range source.Topics {
		if planned[name] || t.Internal { // Admin.listTopics leaves internal ones out
			continue
		}
		if copied, reason := selection.Select(name); copied {
			r.Block(name, "the connector would copy the topic %s, which is not in the migration: %s", name, reason)
		}
	}
}
