package lint

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
)

// DriverFlow has the fields of preflight.DriverFlow, which documents them.
type DriverFlow struct {
	Source, Target                   string
	Enabled                          bool
	Copying, Checkpoints, Heartbeats connectrest.Config
}

// Prefix returns what the flow's own properties begin with, such as "A->B.".
func (f DriverFlow) Prefix() string { return f.Source + "->" + f.Target + "." }

// The limits of a file. Each pair of clusters may be a flow, and each flow is derived from all keys.
const (
	maxClusters = 500
	maxFlows    = 10_000
	maxFlowKeys = 10_000_000 // flows times keys
)

var errTooLarge = errors.New("the file is too large to check: the limits are 500 clusters, 10,000 flows, and 10 million for flows times keys; " +
	"each pair of clusters is a flow unless emit.heartbeats.enabled is false; check a copy of the file that has fewer clusters")

// NewDriver parses the properties as the version does.
func NewDriver(properties map[string]string, v connectrest.Version) *Driver {
	d := &Driver{properties: properties, defined: mm2config.KeysOf(v)}
	d.clusters = slices.DeleteFunc(mm2config.SplitList(properties["clusters"]), func(a string) bool { return a == "" })
	if len(d.clusters) > maxClusters {
		return &Driver{tooLarge: true}
	}
	d.Flows = d.pairs()
	if len(d.Flows) > maxFlows || len(d.Flows)*len(properties) > maxFlowKeys {
		return &Driver{tooLarge: true}
	}
	for i := range d.Flows {
		f := &d.Flows[i]
		f.Copying = d.connector(*f, "MirrorSourceConnector")
		f.Checkpoints = d.connector(*f, "MirrorCheckpointConnector")
		f.Heartbeats = d.connector(*f, "MirrorHeartbeatConnector")
		// Once a flow runs, its connector decides. The connector trims the value, and inherits a top-level one.
		f.Enabled, _ = mm2config.Settings{Config: f.Copying}.Flag("enabled", "false")
	}
	return d
}

// A Driver is the parsed properties file of dedicated mode.
type Driver struct {
	properties map[string]string
	clusters   []string
	defined    mm2config.DefinedKeys
	tooLarge   bool // the other fields are then empty

	// Flows lists the flows that would run, sorted.
	Flows []DriverFlow
}

// isOn behaves like Java's Boolean.parseBoolean.
func (d *Driver) isOn(key string, def bool) bool {
	if v, set := d.properties[key]; set {
		return strings.EqualFold(v, "true")
	}
	return def
}

// runs reports whether dedicated mode starts the workers of the flow with a prefix (MirrorMakerConfig.clusterPairs).
func (d *Driver) runs(flow string) bool {
	const heartbeats = "emit.heartbeats.enabled"
	return d.isOn(flow+"enabled", false) || d.isOn(flow+heartbeats, d.isOn(heartbeats, true))
}

// pairs returns the flows that run, without their configs.
func (d *Driver) pairs() (out []DriverFlow) {
	aliases := collect.SortedUnique(d.clusters)
	for _, source := range aliases {
		for _, target := range aliases {
			if f := (DriverFlow{Source: source, Target: target}); source != target && d.runs(f.Prefix()) {
				out = append(out, f)
			}
		}
	}
	return out
}

// connector follows MirrorMakerConfig.connectorBaseConfig. It takes the top-level connector
// keys, then the keys of both clusters with prefixes added, then the keys of the flow.
func (d *Driver) connector(f DriverFlow, class string) connectrest.Config {
	config := connectrest.Config{}
	for key, value := range d.properties {
		if d.passesOn(key) || hasPrefix(key, "config.providers", "replication.policy") {
			config[key] = value
		}
	}
	for side, alias := range map[string]string{"source.": f.Source, "target.": f.Target} {
		for key, value := range d.Cluster(alias) {
			if isClient(key) {
				config[side+key] = value
			} else {
				config[side+"cluster."+key] = value
			}
		}
	}
	for key, value := range map[string]string{
		"name": class, "connector.class": mm2config.PolicyPackage + class, "enabled": "false",
		mm2config.KeySourceAlias: f.Source, mm2config.KeyTargetAlias: f.Target,
	} {
		setDefault(config, key, value)
	}
	maps.Copy(config, withPrefix(d.properties, f.Prefix()))
	return config
}

// Cluster follows MirrorMakerConfig.clusterProps. It returns the properties prefixed with the
// alias, and copies the common client settings to each kind of client.
func (d *Driver) Cluster(alias string) map[string]string {
	out := withPrefix(d.properties, alias+".")
	own := maps.Clone(out)
	for _, from := range []map[string]string{own, d.properties} {
		for key, value := range from {
			if !d.ofEveryClient(key) {
				continue
			}
			for _, kind := range []string{"producer.", "consumer.", "admin.", ""} {
				setDefault(out, kind+key, value)
			}
		}
	}
	return out
}

// isClient is the pattern that tells a client's properties from a cluster's.
func isClient(key string) bool {
	return hasPrefix(key, "consumer", "producer", "admin")
}

// ofEveryClient is MirrorClientConfig.CLIENT_CONFIG_DEF.
func (d *Driver) ofEveryClient(key string) bool {
	if hasPrefix(key, "ssl.", "sasl.") {
		return d.defined.ClientHas(mm2config.Admin, key)
	}
	return key == "bootstrap.servers" || key == "security.protocol"
}

// isAddedBySourceConfig reports whether SourceConnectorConfig adds the key. MirrorMakerConfig.allConfigNames
// lacks those keys, so they reach a connector only with a flow prefix.
func isAddedBySourceConfig(key string) bool {
	return slices.Contains([]string{mm2config.KeyExactlyOnce, "offsets.storage.topic", "topic.creation.groups", "transaction.boundary", "transaction.boundary.interval.ms"}, key)
}

// ofConnector reports whether one of the three connectors has a key in this version.
func (d *Driver) ofConnector(key string) bool {
	return d.defined.Has(key) || d.defined.ClientHas(mm2config.Checkpoint, key) || d.defined.ClientHas(mm2config.Heartbeat, key)
}

// WithWorkerConverters returns a flow's config with the converters that dedicated mode's workers add. These
// are byte array converters, unless the properties set others
// (MirrorMakerConfig.workerConfig).
func WithWorkerConverters(config connectrest.Config) connectrest.Config {
	out := maps.Clone(config)
	for _, key := range converterKeys {
		setDefault(out, key, byteArrayConverter)
	}
	return out
}

// OfConnect reports whether a finding about an unread key applies only to a Connect cluster.
// In dedicated mode the key is either read, or reported by driver/unknown-key.
func (d *Driver) OfConnect(flow DriverFlow, f offsetmap.Finding) bool {
	switch f.Check {
	case checkid.ConfigKeyWithoutEffect, checkid.ConfigWorkerKey:
		return true
	case checkid.ConfigUnreadPrefix:
		_, ofFlow := d.properties[flow.Prefix()+f.Scope]
		return !ofFlow
	}
	return false
}

// Predecessor returns where dedicated mode stores the offsets of a flow (MirrorMakerConfig.workerConfig).
func (d *Driver) Predecessor(flow string) (predecessor.Flow, error) {
	const topicKey, ownTopicKey = "offset.storage.topic", "offsets.storage.topic"
	f, err := d.flow(flow)
	if err != nil {
		return predecessor.Flow{}, err
	}
	worker := d.Cluster(f.Target)
	out := predecessor.Flow{
		Source: f.Source, Target: f.Target, Config: f.Copying,
		OffsetsTopic: userfile.Trim(cmp.Or(d.properties[topicKey], worker[topicKey], "mm2-offsets."+f.Source+".internal")),
		Group:        userfile.Trim(cmp.Or(worker[mm2config.KeyGroup], f.Source+"-mm2")),
	}
	switch ref := mm2config.Reference(out.OffsetsTopic + out.Group); {
	case ref != "":
		return predecessor.Flow{}, fmt.Errorf("%s or group.id refers to a config provider (%s): put the value into a copy of the file", topicKey, ref)
	case f.Copying[ownTopicKey] != "":
		return predecessor.Flow{}, fmt.Errorf("%s.%s spreads the flow's offsets over two topics, which is not supported", flow, ownTopicKey)
	case userfile.Trim(f.Copying[mm2config.KeySourceAlias]) != f.Source:
		return predecessor.Flow{}, fmt.Errorf("source.cluster.alias differs from the source alias of flow %s, which is not supported", flow)
	}
	return out, offsetmap.ValidateTopic(out.OffsetsTopic)
}

func (d *Driver) flow(name string) (DriverFlow, error) {
	if d.tooLarge {
		return DriverFlow{}, errTooLarge
	}
	var names []string
	for _, f := range d.Flows {
		is := f.Source + "->" + f.Target
		if is == name {
			return f, nil
		}
		names = append(names, is)
	}
	if clusters := d.properties["clusters"]; describeStrayText(clusters) != "" {
		return DriverFlow{}, fmt.Errorf("the properties define no replication flow %q, because clusters is %q%s",
			name, clusters, describeStrayText(clusters))
	}
	return DriverFlow{}, fmt.Errorf("the properties define no replication flow %q; the flows are %q", name, names)
}

// passesOn reports whether a top-level property reaches the connectors.
func (d *Driver) passesOn(key string) bool { return d.ofConnector(key) && !isAddedBySourceConfig(key) }

// withPrefix returns the properties that have a prefix, without that prefix.
func withPrefix(properties map[string]string, prefix string) map[string]string {
	out := map[string]string{}
	for key, value := range properties {
		if name, ok := strings.CutPrefix(key, prefix); ok {
			out[name] = value
		}
	}
	return out
}

func setDefault(properties map[string]string, key, value string) {
	if _, set := properties[key]; !set {
		properties[key] = value
	}
}
