package preflight

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
)

// DriverFlow is one replication direction of MirrorMaker 2 in dedicated mode
// (connect-mirror-maker.sh), with the configs of its connectors.
type DriverFlow struct {
	Source, Target string // aliases
	// Enabled is true if the flow copies records. A disabled flow runs only to emit
	// heartbeats (MirrorMakerConfig.clusterPairs).
	Enabled bool
	// Copying, Checkpoints and Heartbeats are the configs of MirrorSourceConnector,
	// MirrorCheckpointConnector and MirrorHeartbeatConnector.
	Copying, Checkpoints, Heartbeats connectrest.Config
}

// LintDriver checks the properties of MirrorMaker 2 in dedicated mode (mm2.properties). It
// returns the flows that would run, sorted, and the findings. The driver/ findings are about
// the file itself. The others come from running [Lint] on each enabled flow as an ordinary
// mirror, and their scope is the key prefixed with the flow, as in "A->B.topics".
//
// Dedicated mode has no REST API for setting offsets, so it cannot be the destination of a
// migration. The findings are useful when converting the file with [ConvertFlow].
func LintDriver(properties map[string]string, v connectrest.Version) ([]DriverFlow, []offsetmap.Finding) {
	c := driverCase(properties, v)
	d, flows := c.driver, c.driver.running
	findings := driverChecks.run(c)
	for _, f := range flows {
		if !f.Enabled {
			continue
		}
		o := LintOptions{Version: v, Mirror: true, Checkpoints: f.Checkpoints, checkpointsByDefault: !MentionsGroups(f.Checkpoints), workerConfig: d.cluster(f.Target)}
		for _, finding := range Lint(d.withWorkerConverters(f.Copying), o) {
			flow := f.Source + "->" + f.Target + "."
			if d.ofConnect(flow, finding) {
				continue
			}
			finding.Scope = strings.TrimSuffix(flow+finding.Scope, ".")
			findings = append(findings, finding)
		}
	}
	slices.SortStableFunc(findings, offsetmap.Finding.Compare)
	return flows, findings
}

func driverCase(properties map[string]string, v connectrest.Version) *Case {
	d := &driver{properties: properties, version: v}
	d.clusters = slices.DeleteFunc(mm2config.SplitList(properties["clusters"]), func(a string) bool { return a == "" })
	c := &Case{driver: d}
	c.Facts.Plugins = offsetmap.Known([]connectrest.PluginInfo{{Class: mirrorSource, Type: "source", Version: v.String()}})
	c.defined = fact(c.definedKeys())
	d.defined, _ = c.defined.Get()
	d.keys = connectorKeys(d.defined)
	d.running = d.flows()
	return c
}

// driver is the parsed properties file of dedicated mode.
type driver struct {
	properties map[string]string
	version    connectrest.Version
	clusters   []string
	defined    mm2config.DefinedKeys
	keys       map[string]bool // of its connectors, in this version
	running    []DriverFlow
}

// isOn behaves like Java's Boolean.parseBoolean.
func (d *driver) isOn(key, def string) bool {
	v, set := d.properties[key]
	if !set {
		v = def
	}
	return strings.EqualFold(v, "true")
}

// flows follows MirrorMakerConfig.clusterPairs, and adds the configs of connectorBaseConfig.
func (d *driver) flows() []DriverFlow {
	const heartbeats = "emit.heartbeats.enabled"
	everywhere := "false"
	if d.isOn(heartbeats, "true") {
		everywhere = "true"
	}
	var out []DriverFlow
	aliases := slices.Compact(slices.Sorted(slices.Values(d.clusters)))
	for _, source := range aliases {
		for _, target := range aliases {
			flow := source + "->" + target + "."
			f := DriverFlow{Source: source, Target: target, Enabled: d.isOn(flow+"enabled", "false")}
			if source == target || !f.Enabled && !d.isOn(flow+heartbeats, everywhere) {
				continue
			}
			f.Copying = d.connector(f, "MirrorSourceConnector")
			f.Checkpoints = d.connector(f, "MirrorCheckpointConnector")
			f.Heartbeats = d.connector(f, "MirrorHeartbeatConnector")
			out = append(out, f)
		}
	}
	return out
}

// connector follows MirrorMakerConfig.connectorBaseConfig. It takes the top-level connector
// keys, then the keys of both clusters with prefixes added, then the keys of the flow.
func (d *driver) connector(f DriverFlow, class string) connectrest.Config {
	config := connectrest.Config{}
	for key, value := range d.properties {
		if d.keys[key] && !isAddedBySourceConfig(key) || strings.HasPrefix(key, "config.providers") || strings.HasPrefix(key, "replication.policy") {
			config[key] = value
		}
	}
	for side, alias := range map[string]string{"source.": f.Source, "target.": f.Target} {
		for key, value := range d.cluster(alias) {
			if isClient(key) {
				config[side+key] = value
			} else {
				config[side+"cluster."+key] = value
			}
		}
	}
	for key, value := range map[string]string{
		"name": class, "connector.class": mm2config.PolicyPackage + class, mm2config.KeySourceAlias: f.Source, mm2config.KeyTargetAlias: f.Target,
	} {
		if _, set := config[key]; !set {
			config[key] = value
		}
	}
	flow := f.Source + "->" + f.Target + "."
	for key, value := range d.properties {
		if name, ok := strings.CutPrefix(key, flow); ok {
			config[name] = value
		}
	}
	if _, set := config["enabled"]; !set {
		config["enabled"] = "false"
	}
	return config
}

// cluster follows MirrorMakerConfig.clusterProps. It returns the properties prefixed with the
// alias, and copies the common client settings to each kind of client.
func (d *driver) cluster(alias string) map[string]string {
	out := map[string]string{}
	for key, value := range d.properties {
		if name, ok := strings.CutPrefix(key, alias+"."); ok {
			out[name] = value
		}
	}
	missing := func(key, value string) {
		if _, set := out[key]; !set {
			out[key] = value
		}
	}
	own := maps.Clone(out)
	for _, from := range []map[string]string{own, d.properties} {
		for key, value := range from {
			if !d.ofEveryClient(key) {
				continue
			}
			for _, kind := range []string{"producer.", "consumer.", "admin."} {
				missing(kind+key, value)
			}
			missing(key, value)
		}
	}
	return out
}

// isClient is the pattern that tells a client's properties from a cluster's.
func isClient(key string) bool {
	return strings.HasPrefix(key, "consumer") || strings.HasPrefix(key, "producer") || strings.HasPrefix(key, "admin")
}

// ofEveryClient is MirrorClientConfig.CLIENT_CONFIG_DEF.
func (d *driver) ofEveryClient(key string) bool {
	if strings.HasPrefix(key, "ssl.") || strings.HasPrefix(key, "sasl.") {
		return d.defined.ClientHas(mm2config.Admin, key)
	}
	return key == "bootstrap.servers" || key == "security.protocol"
}

// isAddedBySourceConfig reports whether SourceConnectorConfig adds the key. MirrorMakerConfig.allConfigNames
// lacks those keys, so they reach a connector only with a flow prefix.
func isAddedBySourceConfig(key string) bool {
	return slices.Contains([]string{mm2config.KeyExactlyOnce, "offsets.storage.topic", "topic.creation.groups", "transaction.boundary", "transaction.boundary.interval.ms"}, key)
}

// connectorKeys returns the keys that any of the three connectors defines.
func connectorKeys(defined mm2config.DefinedKeys) map[string]bool {
	out := map[string]bool{}
	for key := range defined.Source {
		out[key] = defined.Has(key)
	}
	for _, of := range []mm2config.Definition{mm2config.Checkpoint, mm2config.Heartbeat} {
		for key := range defined.Clients[of] {
			out[key] = out[key] || defined.ClientHas(of, key)
		}
	}
	return out
}

// withWorkerConverters returns a flow's config with the converters that dedicated mode's workers add. These
// are byte array converters, unless the properties set others
// (MirrorMakerConfig.workerConfig).
func (d *driver) withWorkerConverters(config connectrest.Config) connectrest.Config {
	out := maps.Clone(config)
	for _, key := range []string{"key.converter", "value.converter", "header.converter"} {
		if _, set := out[key]; !set {
			out[key] = "org.apache.kafka.connect.converters.ByteArrayConverter"
		}
	}
	return out
}

// ofConnect reports whether a finding about an unread key applies only to a Connect cluster.
// In dedicated mode the key is either read, or reported by driver/unknown-key.
func (d *driver) ofConnect(flow string, f offsetmap.Finding) bool {
	switch f.Check {
	case checkid.ConfigUnknownKey, checkid.ConfigKeyWithoutEffect, checkid.ConfigWorkerKey:
		return true
	case checkid.ConfigUnreadPrefix:
		_, ofFlow := d.properties[flow+f.Scope]
		return !ofFlow
	}
	return false
}

// ConvertedFlow holds the connector configs that reproduce a [DriverFlow] on a Connect cluster.
type ConvertedFlow struct {
	Copying, Checkpoints, Heartbeats GeneratedConfig
}

// ConvertFlow converts one flow of a dedicated-mode properties file, such as "A->B", into
// connector configs for workers of version v. The converters and producer settings that
// dedicated mode sets on its workers become part of the configs. [GeneratedConfig.Left] lists
// plaintext secrets and every other property that is omitted. The flow's behavior is kept, including any mistakes:
// use [Lint] to check the result. ConvertFlow fails if the properties define no such flow.
func ConvertFlow(properties map[string]string, flow string, v connectrest.Version) (ConvertedFlow, error) {
	c := driverCase(properties, v)
	d := c.driver
	f, err := d.flow(flow)
	if err := cmp.Or(c.defined.Err(), err); err != nil {
		return ConvertedFlow{}, err
	}
	from := d.origins(f)
	for _, key := range slices.Sorted(maps.Keys(f.Copying)) {
		// The default of an omitted setting, such as that of topics, would change what is copied.
		if value := f.Copying[key]; mm2config.Withheld(value) != "" && mm2config.Withheld(value) != value && !mm2config.PluginKey(key) {
			return ConvertedFlow{}, fmt.Errorf("%s is %q: fix that line first", from[key], value)
		}
	}
	out := ConvertedFlow{d.convert(f, f.Copying), d.convert(f, f.Checkpoints), d.convert(f, f.Heartbeats)}
	for key := range out.Copying.Config {
		if why := withoutEffect(d.defined, key); why != "" {
			out.Copying.omit(key, from[key], "MirrorSourceConnector does not read it; "+why)
		}
	}
	return out, nil
}

// DriverPredecessor returns where dedicated mode stores the offsets of a flow, such as "A->B",
// given the properties that it ran with (MirrorMakerConfig.workerConfig). It fails if:
//   - the properties define no such flow;
//   - the offsets topic or the group comes from a config provider;
//   - the offsets topic has an invalid name;
//   - the flow has its own offsets topic, or overrides its source alias.
func DriverPredecessor(properties map[string]string, flow string) (predecessor.Flow, error) {
	const topicKey, ownTopicKey = "offset.storage.topic", "offsets.storage.topic"
	d := driverCase(properties, connectrest.KafkaVersion(4, 0)).driver // these properties are the same in all versions
	f, err := d.flow(flow)
	if err != nil {
		return predecessor.Flow{}, err
	}
	worker := d.cluster(f.Target)
	out := predecessor.Flow{
		Source: f.Source, Target: f.Target, Config: f.Copying,
		OffsetsTopic: userfile.Trim(cmp.Or(properties[topicKey], worker[topicKey], "mm2-offsets."+f.Source+".internal")),
		Group:        userfile.Trim(cmp.Or(worker[mm2config.KeyGroup], f.Source+"-mm2")),
	}
	switch ref := mm2config.Reference(out.OffsetsTopic + out.Group); {
	case ref != "":
		return predecessor.Flow{}, fmt.Errorf("%s or %s refers to a config provider (%s): put the value into a copy of the file", topicKey, mm2config.KeyGroup, ref)
	case f.Copying[ownTopicKey] != "":
		return predecessor.Flow{}, fmt.Errorf("%s.%s spreads the flow's offsets over two topics, which is not supported", flow, ownTopicKey)
	case f.Copying[mm2config.KeySourceAlias] != f.Source:
		return predecessor.Flow{}, fmt.Errorf("%s differs from the source alias of flow %s, which is not supported", mm2config.KeySourceAlias, flow)
	}
	return out, offsetmap.ValidateTopic(out.OffsetsTopic)
}

func (d *driver) flow(name string) (DriverFlow, error) {
	var names []string
	for _, f := range d.running {
		is := f.Source + "->" + f.Target
		if is == name {
			return f, nil
		}
		names = append(names, is)
	}
	if clusters := d.properties["clusters"]; describeStrayText(clusters) != "" {
		return DriverFlow{}, fmt.Errorf("the properties define no replication flow %q, because clusters is %q%s", name, clusters, describeStrayText(clusters))
	}
	return DriverFlow{}, fmt.Errorf("the properties define no replication flow %q; the flows are %q", name, names)
}

// origins returns the property that each key of a converted flow comes from. It derives the
// configs from properties whose values are their own keys.
func (d *driver) origins(f DriverFlow) map[string]string {
	named := *d
	named.properties = map[string]string{}
	for key := range d.properties {
		named.properties[key] = key
	}
	from := named.cluster(f.Target) // for the converters
	for key, property := range named.cluster(f.Target) {
		if name, is := strings.CutPrefix(key, "producer."); is {
			from[mm2config.ProducerPrefix+name] = property
		}
	}
	maps.Copy(from, named.connector(f, ""))
	return from
}

func (d *driver) convert(f DriverFlow, config connectrest.Config) GeneratedConfig {
	g := GeneratedConfig{Config: connectrest.Config{}, Reasons: map[string]string{}, Left: map[string]string{}, LeftFrom: map[string][]string{}}
	worker, from := d.cluster(f.Target), d.origins(f)
	for key, value := range d.withWorkerConverters(connectrest.Config{}) {
		g.set(key, cmp.Or(worker[key], value), "dedicated mode uses this converter; Connect workers may have a different default")
	}
	for key, value := range worker {
		if name, is := strings.CutPrefix(key, "producer."); is {
			g.set(mm2config.ProducerPrefix+name, value, "the data producer uses this setting in dedicated mode; the workers must allow overrides (connector.client.config.override.policy)")
		}
	}
	for key, value := range config {
		switch {
		case key == "name", key == "enabled" && f.Enabled, repeatsCluster(config, key):
		case strings.HasPrefix(key, "config.providers"):
			g.list(key, from[key], "it belongs in the workers' properties file")
		case strings.HasPrefix(key, "target.producer.") && worker[strings.TrimPrefix(key, "target.")] == value: // already converted to an override
			override := mm2config.ProducerPrefix + strings.TrimPrefix(key, "target.producer.")
			if own, set := config[override]; set && own != value {
				g.list(key, from[key], override+" overrides it")
			}
		case whyIgnored(key) != "":
			g.list(key, from[key], whyIgnored(key))
		default:
			g.set(key, value, "the same value as in dedicated mode")
		}
	}
	for key := range d.properties {
		if why := d.whyDropped(f, from, key); why != "" {
			g.list(key, key, why)
		}
	}
	for key, value := range g.Config {
		if mm2config.Withheld(key) != "" || mm2config.Withheld(value) != "" {
			g.omit(key, from[key], "it may contain a secret, so it is not printed: check its line, and add the setting yourself")
		}
	}
	for _, key := range PlaintextSecrets(g.Config) {
		g.omit(key, from[key], "this setting is required, but is a plaintext secret: add it as a reference to a config provider on the workers")
	}
	return g
}

// whyDropped says why a property does not reach a connector of a flow, or returns "" if it does.
func (d *driver) whyDropped(f DriverFlow, from map[string]string, key string) string {
	flow := f.Source + "->" + f.Target + "."
	has := func(prefix string) bool { return strings.HasPrefix(key, prefix) }
	source, target, _, ofFlow := flowKey(key)
	_, overridden := d.properties[flow+key]
	switch {
	case key == "name", key == flow+"name":
		return "the connector gets its name when it is created"
	case key == "clusters", has(flow), has(f.Source + "."), has(f.Target + "."), from[key] == key:
		return ""
	case d.ofEveryClient(key):
		if d.cluster(f.Source)[key] == d.properties[key] || d.cluster(f.Target)[key] == d.properties[key] {
			return ""
		}
		return "both clusters override it"
	case overridden:
		return flow + key + " overrides it"
	case ofFlow && slices.Contains(d.clusters, source) && slices.Contains(d.clusters, target):
		return "it belongs to another flow"
	case slices.ContainsFunc(d.clusters, func(alias string) bool { return has(alias + ".") }):
		return "it belongs to another cluster"
	case !ofFlow && d.reads(d.defined, key):
		return "it configures dedicated mode or its workers, not a connector"
	}
	return "dedicated mode does not read it either" + describeLookalike(key)
}

// repeatsCluster reports whether a key, such as source.admin.bootstrap.servers, repeats the
// value that its client inherits from source.cluster. or target.cluster.
func repeatsCluster(config connectrest.Config, key string) bool {
	side, rest, _ := strings.Cut(key, ".")
	client, name, _ := strings.Cut(rest, ".")
	ofCluster := side + ".cluster." + name
	value, set := config[ofCluster]
	return isClient(client) && set && value == config[key] && whyIgnored(ofCluster) == ""
}

// list says why the config lacks a property, which would have had the given key.
func (g *GeneratedConfig) list(key, property, why string) {
	g.Left[key] = why
	g.LeftFrom[key] = append(g.LeftFrom[key], property)
}

func (g *GeneratedConfig) omit(key, property, why string) {
	delete(g.Config, key)
	delete(g.Reasons, key)
	g.list(key, property, why)
}
