package workspace

import (
	"context"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file holds what Init does differently for a new copy, which replaces no job.

// checkNewCopy validates the setup of a new copy, and fills in its defaults.
func (n *initializer) checkNewCopy(p *config.Problems) {
	m, t := n.m, &n.template
	m.NoPositions = true
	m.Positions = config.PositionsSection{}
	n.refuseJob(p, "a copy with {set:Setup.Start}")
	start, err := config.ParseStart(n.Start)
	p.Check("Setup.Start", err)
	m.Connector.Start = start
	if n.ConnectorResource == "" {
		p.Require("Setup.Connector", n.Connector, "the name of the new connector")
	}
	n.checkNewTopics(p)
	if t.Naming == "" {
		t.Naming = preflight.KeepNames
	}
	if t.Isolation == "" {
		t.Isolation = offsetmap.ReadCommitted
	}
}

// refuseJob reports each field of the setup that describes a job.
func (n *initializer) refuseJob(p *config.Problems, subject string) {
	given := map[string]bool{
		"Setup.Attest":        n.Attest != nil,
		"Setup.Flink":         n.Flink != "",
		"Setup.FlinkLogin":    n.FlinkLogin != Login{},
		"Setup.FlinkResource": n.FlinkResource != "",
		"Setup.Group":         n.Group != "",
		"Setup.Job":           n.Job != "",
		"Setup.Operator":      n.Operator != "",
		"Setup.PathMap":       len(n.PathMap) > 0,
		"Setup.Savepoint":     n.Savepoint != "",
		"Setup.SavepointDir":  n.SavepointDir != "",
		"Setup.SourceCluster": n.SourceCluster != "",
	}
	for field, isGiven := range collect.InOrder(given) {
		if isGiven {
			p.Add(field, "%s replaces no job: leave this out", hint.Plain(subject))
		}
	}
}

// checkNewTopics validates the topics of a new copy. A renamed topic need not be listed.
func (n *initializer) checkNewTopics(p *config.Problems) {
	m := n.m
	m.Topics = collect.SortedUnique(slices.Concat(m.Topics, collect.SortedKeys(n.Rename)))
	for _, topic := range m.Topics {
		p.Check("Setup.Topics", offsetmap.ValidateTopic(topic))
	}
	if len(m.Topics) == 0 && n.TopicPattern == "" {
		p.Add("Setup.Topics", "missing: the topics to copy, or {set:Setup.TopicPattern}")
	}
	if len(n.Rename) > 0 && n.TopicPattern != "" {
		p.Add("Setup.TopicPattern", "a connector that renames topics cannot create the later topics of a pattern: leave out either this or {set:Setup.Rename}")
	}
}

// addPatternTopics adds the source topics that the pattern of a new copy selects now.
func (n *initializer) addPatternTopics(ctx context.Context) error {
	m, t := n.m, n.template
	pattern, _, err := mm2config.CompileJobPattern(n.TopicPattern)
	if err != nil {
		return hint.Usagef("{set:Setup.TopicPattern}: %v", err)
	}
	source, err := allTopics(ctx, m.SourceCluster)
	if err != nil {
		return err
	}
	policy := mm2config.Policy{SourceAlias: t.SourceAlias, Separator: ".", InternalSeparator: "."}
	for name, topic := range source.Topics {
		isInternal := topic.Internal || policy.IsInternal(name, true)
		if pattern.Matches(name) && !isInternal {
			m.Topics = append(m.Topics, name)
		}
	}
	m.Topics = collect.SortedUnique(m.Topics)
	if len(m.Topics) == 0 {
		return hint.Usagef("{set:Setup.TopicPattern}: %s matches no topic on the source: it must match a whole name, and at least one topic must exist", n.TopicPattern)
	}
	return nil
}

// warnOfMissingTargets names the target topics and partitions that MirrorMaker 2 will not create.
func (n *initializer) warnOfMissingTargets() error {
	running := n.found.Connector.Config
	if n.existing == nil { // an existing resource has its own transforms
		renamed, err := preflight.Renamed(running, n.m.Rename)
		if err != nil {
			return err
		}
		running = renamed
	}
	for _, topic := range n.found.Topics {
		stall := preflight.MissingPartitions(running, topic.Name, topic.Partitions, topic.TargetPartitions)
		if stall != "" {
			n.Warnf("%s", stall)
		}
	}
	return nil
}
