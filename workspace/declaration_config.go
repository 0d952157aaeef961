package workspace

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file combines a declaration with what was discovered.

// connector returns the discovered connector with the declared changes, or the pinned one if there is a plan.
func (d *Declaration) connector(known statetopic.Discovered, planned bool, o CompleteOptions) (statetopic.Copy, error) {
	path := filepath.Join(d.Dir(), statedir.Pinned)
	if !planned {
		c := d.overridden(d.forCutover(known.Connector))
		d.leaveOutAdded(&c)
		if o.Update {
			d.addRenames(&c)
		}
		if o.Pin {
			return c, statedir.Write(path, c)
		}
		return c, nil
	}

	wanted, wantedErr := d.regenerated(known)
	var pinned statetopic.Copy
	if have, err := readRecord(path, &pinned); !have {
		return wanted, cmp.Or(err, wantedErr)
	}
	if wanted.Name != pinned.Name {
		d.o.Warnf("a change of connector.name is ignored until a rollback, because the plan was made for connector %s", pinned.Name)
	}
	if !o.Update {
		if !maps.Equal(wanted.Config, pinned.Config) {
			d.o.Warnf("changes to the config of connector %s take effect only when an update is approved", pinned.Name)
		}
		return pinned, nil
	}
	if wantedErr != nil {
		return pinned, wantedErr
	}
	pinned.Config = wanted.Config
	d.addRenames(&pinned)
	if o.Pin {
		return pinned, statedir.Write(path, pinned)
	}
	return pinned, nil
}

// leaveOutAdded removes the declared topics that the job does not read. A cutover has no offsets for them.
func (d *Declaration) leaveOutAdded(c *statetopic.Copy) {
	selected, err := mm2config.CompileJavaList(cmp.Or(c.Config["topics"], ".*"))
	if err != nil {
		return
	}
	added := collect.Without(c.Topics, selected.Matches)
	if len(added) == 0 || len(added) == len(c.Topics) { // the checks refuse a list without any topic of the job
		return
	}
	d.o.Warnf("the cutover leaves out %s, which the job does not read. The first update afterwards adds each of them, and needs no approval with apply", english.Few(added))
	c.Topics = collect.Without(c.Topics, func(topic string) bool { return slices.Contains(added, topic) })
}

// overridden returns a connector with the declared name, topics and keys.
func (d *Declaration) overridden(c statetopic.Copy) statetopic.Copy {
	c.Name = cmp.Or(d.file.Connector.Name, c.Name)
	c.Config = maps.Clone(c.Config)
	maps.Copy(c.Config, d.file.Connector.Config)
	if len(d.file.Topics) > 0 {
		c.Topics = d.file.Topics
	}
	return c
}

// regenerated is overridden for a connector whose job cannot be discovered again. It also sets the keys
// that a discovery would take from the declaration.
func (d *Declaration) regenerated(known statetopic.Discovered) (statetopic.Copy, error) {
	c := known.Connector
	if d.isWhole() {
		c.Config = d.file.Generate.Config
		c.Rename = nil
		known.Adopted = hasLogin(c.Config)
	}
	if len(c.Config) == 0 { // a resource holds the config
		return d.overridden(c), nil
	}
	c.Config = maps.Clone(c.Config)
	g := d.file.Generate
	if g.Tasks > 0 {
		c.Config["tasks.max"] = strconv.Itoa(g.Tasks)
	}
	if g.SourceAlias != "" && !known.Adopted { // an update refuses another alias, and says why
		c.Config[mm2config.KeySourceAlias] = g.SourceAlias
	}
	var p config.Problems
	d.selectTopics(c.Config, &p)
	if d.isWhole() && c.Config["topics"]+d.file.Connector.Config["topics"] == "" {
		p.Add("topics", "missing: generate.config names no topics, so the connector would copy every topic")
	}
	source := config.CheckCluster(new(d.file.Source), "source", &p)
	target := config.CheckCluster(new(d.file.Target), "target", &p)
	connect := func(prefix, field string, cluster config.Cluster, security map[string]string) {
		c.Config[prefix+"bootstrap.servers"] = strings.Join(cluster.Bootstrap, ",")
		if !known.Adopted { // an adopted connector may have a login that is not declared
			maps.DeleteFunc(c.Config, func(key, _ string) bool { return isSecurityKey(key, prefix) })
			security = forConnector(field, cluster, security, &p)
		}
		for key, value := range security {
			c.Config[prefix+key] = value
		}
	}
	connect("source.cluster.", "Setup.Source", source, g.SourceSecurity)
	connect("target.cluster.", "Setup.Target", target, g.TargetSecurity)
	for _, prefix := range mm2config.OverridePrefixes() {
		if c.Config[prefix+mm2config.BootstrapServers] != "" { // the workers belong to another cluster
			connect(prefix, "Setup.Target", target, g.TargetSecurity)
		}
	}
	if len(p) > 0 {
		return d.overridden(known.Connector), config.InFile(d.path, errors.Join(p...))
	}
	return d.overridden(c), nil
}

func isSecurityKey(key, prefix string) bool {
	return key == prefix+"security.protocol" || strings.HasPrefix(key, prefix+"ssl.") || strings.HasPrefix(key, prefix+"sasl.")
}

// selectTopics gives a config the declared topics and pattern. If neither is declared, the discovered ones stay.
func (d *Declaration) selectTopics(settings map[string]string, p *config.Problems) {
	topics, pattern := d.file.Topics, d.file.Generate.TopicPattern
	if len(topics) == 0 && pattern == "" {
		return
	}
	if len(topics) == 0 { // the job may have read topics that its pattern does not match
		topics, _ = mm2config.NamesAndPrefixes(settings["topics"])
	}
	entries, err := mm2config.TopicEntries(pattern, topics)
	if !p.Check("generate.topicPattern", err) {
		return
	}
	// Another order of the same entries is not worth a restart of the tasks.
	if !slices.Equal(collect.SortedUnique(slices.Clone(entries)), collect.SortedUnique(strings.Split(settings["topics"], ","))) {
		settings["topics"] = strings.Join(entries, ",")
	}
}

// addRenames adds the declared target names, and removes the discovered ones of topics that are no longer selected.
func (d *Declaration) addRenames(c *statetopic.Copy) {
	if d.file.Connector.Resource != "" { // its config has the transforms
		return
	}
	renamed := map[string]string{}
	selected, unknown := mm2config.CompileJavaList(cmp.Or(c.Config["topics"], ".*"))
	for topic, target := range c.Rename {
		if unknown != nil || selected.Matches(topic) {
			renamed[topic] = target
		}
	}
	for topic, target := range collect.InOrder(d.file.Rename) {
		// The transforms of an adopted connector are part of its config.
		given, _ := preflight.TargetTopic(c.Config, topic)
		isWaived := func(a offsetmap.Acceptance) bool { return a.Check == checkid.ConnectorTopicRemoved && a.Scope == topic }
		isRemoved := unknown == nil && !selected.Matches(topic) && slices.ContainsFunc(d.file.Accept, isWaived)
		if isRemoved || target == cmp.Or(renamed[topic], given, topic) {
			continue
		}
		renamed[topic] = target
		if len(c.Topics) > 0 && !slices.Contains(c.Topics, topic) { // a migration file must list each topic that it renames
			c.Topics = append(slices.Clip(c.Topics), topic)
		}
	}
	c.Rename = nil
	if len(renamed) > 0 {
		c.Rename = renamed
	}
}

// inService returns the connector that the declaration asks for after the cutover.
func (d *Declaration) inService(known statetopic.Discovered) (statetopic.Copy, error) {
	c, err := d.regenerated(known)
	if err != nil {
		return c, err
	}
	c.Topics = nil // only a cutover needs them
	d.addRenames(&c)
	return c, nil
}

// merged returns the fields of the migration file.
func (d *Declaration) merged(known statetopic.Discovered, c statetopic.Copy) fields {
	f := maps.Clone(d.tree)
	f.set("connector", "name", c.Name)
	f.set("connector", "config", c.Config)
	f["topics"], f["rename"] = encoded(c.Topics), encoded(c.Rename)
	// A name stands for the job that was running when it was discovered.
	if job := cmp.Or(d.file.Flink.Job, d.file.Flink.Name); known.Job != "" && (job == known.Job || job == known.JobName) {
		f.set("flink", "job", known.Job)
		f.set("flink", "name", known.JobName)
	}
	if rest := d.setup().Flink; known.Application != "" && rest != "" && !yarn.IsTrackingURL(rest) {
		hosts, _ := yarn.Join(rest)
		resourceManager, _ := yarn.SplitAddress(cmp.Or(hosts, rest))
		f.set("flink", "rest", yarn.TrackingURL(resourceManager, known.Application))
	}
	return f
}

// fields is a YAML mapping, with its values as JSON.
type fields map[string]json.RawMessage

// set sets a field of a section.
func (f fields) set(section, field string, value any) {
	var members fields
	_ = json.Unmarshal(f[section], &members) // the section was validated, or is absent
	if members == nil {
		members = fields{}
	}
	members[field] = encoded(value)
	f[section] = encoded(members)
}

func encoded(value any) json.RawMessage {
	text, _ := json.Marshal(value) //nolint:errchkjson // only strings, valid JSON, and maps and lists of them
	return text
}
