package lint

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
)

// Convert returns the configs with which the connectors of a flow, such as "A->B", run on a Connect cluster.
func (d *Driver) Convert(flow string) (copying, checkpoints, heartbeats GeneratedConfig, err error) {
	f, err := d.flow(flow)
	if err != nil {
		return copying, checkpoints, heartbeats, err
	}
	from := d.origins(f)
	for key, value := range collect.InOrder(f.Copying) {
		// The default of an omitted setting, such as that of topics, would change what is copied.
		mark := mm2config.Withheld(value)
		broken := mark != "" && mark != value && !mm2config.PluginKey(key)
		hidesTopics := slices.Contains(topicLists, key) && hasDefault(value)
		if broken || hidesTopics {
			return copying, checkpoints, heartbeats, fmt.Errorf("%s is %q: fix that line first", from[key], userfile.HideDefaults(value))
		}
	}
	copying = d.convert(f, f.Copying)
	for key := range copying.Config {
		if why := withoutEffect(d.defined, key); why != "" {
			copying.omit(key, from[key], "MirrorSourceConnector does not read it; "+why)
		}
	}
	return copying, d.convert(f, f.Checkpoints), d.convert(f, f.Heartbeats), nil
}

// origins returns the property that each key of a converted flow comes from. It derives the
// configs from properties whose values are their own keys.
func (d *Driver) origins(f DriverFlow) map[string]string {
	named := *d
	named.properties = map[string]string{}
	for key := range d.properties {
		named.properties[key] = key
	}
	from := named.Cluster(f.Target) // for the converters
	for name, property := range withPrefix(named.Cluster(f.Target), "producer.") {
		from[mm2config.ProducerPrefix+name] = property
	}
	maps.Copy(from, named.connector(f, ""))
	return from
}

func (d *Driver) convert(f DriverFlow, config connectrest.Config) GeneratedConfig {
	g := GeneratedConfig{Config: connectrest.Config{}, Reasons: map[string]string{}, Left: map[string]string{}, LeftFrom: map[string][]string{}}
	worker, from := d.Cluster(f.Target), d.origins(f)
	for _, key := range converterKeys {
		g.set(key, cmp.Or(worker[key], byteArrayConverter), "dedicated mode uses this converter; Connect workers may have a different default")
		if _, own := config[key]; !own {
			for name, value := range withPrefix(worker, key+".") {
				g.set(key+"."+name, value, "the workers' converter has this setting in dedicated mode")
			}
		}
	}
	for name, value := range withPrefix(worker, "producer.") {
		g.set(mm2config.ProducerPrefix+name, value, "the data producer uses this setting in dedicated mode; the workers must allow overrides (connector.client.config.override.policy)")
	}
	for key, value := range config {
		switch {
		case key == "name", key == "enabled" && f.Enabled, repeatsCluster(config, key):
		case strings.HasPrefix(key, "config.providers"):
			g.list(key, from[key], "it belongs in the workers' properties file")
			g.Needed = append(g.Needed, key)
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
			g.Needed = append(g.Needed, key)
		}
	}
	for _, key := range PlaintextSecrets(g.Config) {
		g.omit(key, from[key], "this setting is required, but is a plaintext secret or has a shell variable's default: "+
			"add it yourself, with a reference to a config provider on the workers for a secret")
		g.Needed = append(g.Needed, key)
	}
	slices.Sort(g.Needed)
	return g
}

// whyDropped says why a property does not reach a connector of a flow, or returns "" if it does.
func (d *Driver) whyDropped(f DriverFlow, from map[string]string, key string) string {
	flow := f.Prefix()
	source, target, _, ofFlow := flowKey(key)
	_, overridden := d.properties[flow+key]
	switch {
	case key == "name", key == flow+"name":
		return "the connector gets its name when it is created"
	case key == "clusters", hasPrefix(key, flow, f.Source+".", f.Target+"."), from[key] == key:
		return ""
	case d.ofEveryClient(key):
		if d.Cluster(f.Source)[key] == d.properties[key] || d.Cluster(f.Target)[key] == d.properties[key] {
			return ""
		}
		return "both clusters override it"
	case overridden:
		return flow + key + " overrides it"
	case ofFlow && slices.Contains(d.clusters, source) && slices.Contains(d.clusters, target):
		return "it belongs to another flow"
	case slices.ContainsFunc(d.clusters, func(alias string) bool { return hasPrefix(key, alias+".") }):
		return "it belongs to another cluster"
	case !ofFlow && d.reads(key):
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
func (g GeneratedConfig) list(key, property, why string) {
	g.Left[key] = why
	g.LeftFrom[key] = append(g.LeftFrom[key], property)
}

func (g GeneratedConfig) omit(key, property, why string) {
	delete(g.Config, key)
	delete(g.Reasons, key)
	g.list(key, property, why)
}
