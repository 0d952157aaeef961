package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// checkSharedTargets validates sharedTargets, and adds its statements to the waivers.
func (m *Migration) checkSharedTargets(p *Problems) {
	for i, topic := range m.SharedTargets {
		field := fmt.Sprintf("sharedTargets[%d]", i)
		switch {
		case !p.Check(field, offsetmap.ValidateTopic(topic)):
		case slices.Contains(m.Accept, offsetmap.SharedTarget(topic)):
		case m.mayWrite(topic):
			m.Accept = append(m.Accept, offsetmap.SharedTarget(topic))
		case !m.inheritsSharedTargets && !m.RollingBack:
			p.Add(field, "the connector writes to no topic %s: remove it, or give the name that the topic has on the target%s", topic, m.exampleTargets())
		}
	}
}

// mayWrite reports whether the connector may write to a target topic, as far as the files show.
func (m *Migration) mayWrite(target string) bool {
	policy, err := mm2config.PolicyOfConfig(m.Config)
	hasOwnRoutes := m.Config["transforms"] != "" && len(m.Rename) == 0 // not every route can be followed backward
	if err != nil || hasOwnRoutes || m.Connector.Resource != "" || m.Config == nil {
		return true
	}
	selected, err := mm2config.CompileJavaList(cmp.Or(m.Config["topics"], ".*"))
	return err != nil || slices.ContainsFunc(policy.Sources(target), selected.Matches)
}

// exampleTargets ends a sentence with the target names of the file's topics, if it lists any.
func (m *Migration) exampleTargets() string {
	policy, err := mm2config.PolicyOfConfig(m.Config)
	if err != nil || len(m.Topics) == 0 {
		return ""
	}
	var targets []string
	for _, topic := range m.Topics {
		targets = append(targets, policy.Target(topic))
	}
	return " (" + english.Few(collect.SortedUnique(targets)) + ")"
}

// warnOfWriterScopes warns of each waiver of target/other-writers with a scope that no finding has.
func (m *Migration) warnOfWriterScopes() {
	for _, a := range m.Accept {
		if a.Check != checkid.TargetOtherWriters || a.Scope == "" || strings.Contains(a.Scope, ":") {
			continue
		}
		tp, err := offsetmap.ParseTopicPartition(a.Scope)
		isPartition := err == nil && m.mayWrite(tp.Topic) && !m.mayWrite(a.Scope)
		if isPartition || offsetmap.ValidateTopic(a.Scope) != nil {
			m.Warnings = append(m.Warnings, fmt.Sprintf("the waiver of %s for %q has no effect, because its scope is not the name of one target topic: "+
				"remove it, and list each topic in sharedTargets", a.Check, a.Scope))
		}
	}
}
