package strimzi

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Spec is what a resource says about one of its connectors.
type Spec struct {
	// Config has the settings that the operator gives the connector, including its name. For a
	// KafkaMirrorMaker2, the operator adds more, such as the credentials.
	Config connectrest.Config
	// Workers is the config of a KafkaMirrorMaker2's workers.
	Workers connectrest.Config
	// State is [Running], [Stopped] or "paused".
	State string

	mirror    string // the JSON pointer of the connector's mirror; empty for a KafkaConnector
	path      string // the JSON pointer of the connector's spec
	hasConfig bool
	hasTasks  bool
	// clusterFields maps each key that an entry of spec.clusters sets to the field that sets it.
	clusterFields map[string]string
}

// These are the states that a migration gives a resource.
const (
	Running = "running"
	Stopped = "stopped"
)

type connectorSpec struct {
	Class    string          `json:"class"`
	TasksMax json.Number     `json:"tasksMax"`
	Version  string          `json:"version"`
	State    string          `json:"state"`
	Pause    bool            `json:"pause"` // v1beta2
	Config   json.RawMessage `json:"config"`
}

type mirrorMakerSpec struct {
	Clusters []clusterSpec `json:"clusters"`       // v1beta2
	Connect  string        `json:"connectCluster"` // v1beta2
	Target   *clusterSpec  `json:"target"`         // v1
	Mirrors  []mirrorSpec  `json:"mirrors"`
}

type clusterSpec struct {
	Alias          string          `json:"alias"`
	Bootstrap      string          `json:"bootstrapServers"`
	Config         json.RawMessage `json:"config"`
	TLS            *struct{}       `json:"tls"`
	Authentication *struct {
		Type string `json:"type"`
	} `json:"authentication"`
}

type mirrorSpec struct {
	SourceCluster   string         `json:"sourceCluster"` // v1beta2
	TargetCluster   string         `json:"targetCluster"` // v1beta2
	Source          *clusterSpec   `json:"source"`        // v1
	Topics          *string        `json:"topicsPattern"`
	TopicsExclude   *string        `json:"topicsExcludePattern"`
	TopicsBlacklist *string        `json:"topicsBlacklistPattern"`
	Groups          *string        `json:"groupsPattern"`
	GroupsExclude   *string        `json:"groupsExcludePattern"`
	GroupsBlacklist *string        `json:"groupsBlacklistPattern"`
	Copying         *connectorSpec `json:"sourceConnector"`
	Checkpoints     *connectorSpec `json:"checkpointConnector"`
	Heartbeats      *connectorSpec `json:"heartbeatConnector"`
}

// Specs returns the connectors in the spec of a resource, which is given as JSON. Kinds other than
// KafkaConnector and KafkaMirrorMaker2 have none. Unknown fields are ignored.
func Specs(kind kube.Kind, name string, spec json.RawMessage) ([]Spec, error) {
	switch kind {
	case kube.KafkaConnector:
		var c connectorSpec
		if err := decode(spec, &c); err != nil {
			return nil, err
		}
		one, err := c.spec(name, c.Class, "/spec")
		return []Spec{one}, err
	case kube.KafkaMirrorMaker2:
		var s mirrorMakerSpec
		if err := decode(spec, &s); err != nil {
			return nil, err
		}
		var all []Spec
		for i := range s.Mirrors {
			some, err := s.connectors(i)
			if err != nil {
				return nil, fmt.Errorf("mirrors[%d]: %w", i, err)
			}
			all = append(all, some...)
		}
		return all, nil
	default:
		return nil, nil
	}
}

func decode(document json.RawMessage, v any) error {
	if document == nil {
		return errors.New("missing")
	}
	d := json.NewDecoder(bytes.NewReader(document))
	d.UseNumber()
	err := d.Decode(v)
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		found, _, _ := strings.Cut(e.Value, " ")
		return fmt.Errorf("%s cannot be a value of type %s", cmp.Or(e.Field, "it"), found)
	}
	return err
}

// settings reads a config section, whose numbers and booleans need no quotes.
func settings(section json.RawMessage) (connectrest.Config, error) {
	var values map[string]any
	if section != nil {
		if err := decode(section, &values); err != nil {
			return nil, fmt.Errorf("config: %w", err)
		}
	}
	config := connectrest.Config{}
	for _, key := range collect.SortedKeys(values) {
		switch value := values[key].(type) {
		case string, json.Number, bool:
			config[key] = fmt.Sprint(value)
		default:
			if value == nil && !mm2config.KnownKey(key) { // the key may be a secret that follows a stray comma
				return nil, errors.New("config: a key has no value: add the value, or put a value that contains a comma in quotes")
			}
			return nil, fmt.Errorf("config: %q must be a string, a number or a boolean", userfile.KeyName(key))
		}
	}
	return config, nil
}

func (c connectorSpec) spec(name, class, path string) (Spec, error) {
	config, err := settings(c.Config)
	if err != nil {
		return Spec{}, err
	}
	s := Spec{Config: config, State: cmp.Or(c.State, Running), path: path, hasConfig: len(config) > 0, hasTasks: c.TasksMax != ""}
	if c.State == "" && c.Pause {
		s.State = "paused"
	}
	config["name"], config["connector.class"] = name, class
	if s.hasTasks {
		config["tasks.max"] = c.TasksMax.String()
	}
	if c.Version != "" {
		config["connector.plugin.version"] = c.Version
	}
	return s, nil
}

// cluster returns the settings of a cluster that is given in place, or listed under its alias.
func (s mirrorMakerSpec) cluster(c *clusterSpec, alias string) (connectrest.Config, error) {
	if c == nil {
		i := slices.IndexFunc(s.Clusters, func(c clusterSpec) bool { return c.Alias == alias })
		if i < 0 {
			return nil, fmt.Errorf("clusters has no alias %q", alias)
		}
		c = &s.Clusters[i]
	}
	config, err := settings(c.Config)
	if err != nil {
		return nil, err
	}
	config["alias"], config[mm2config.BootstrapServers] = c.Alias, c.Bootstrap
	return config, nil
}

// addClusterFields records which keys the entry of spec.clusters with an alias gives a connector, and from
// which of its fields. Up to Strimzi 0.48, these keys override the connector's own config. A cluster that is
// given in place needs a later version, in which the connector's config wins.
func (s mirrorMakerSpec) addClusterFields(fields map[string]string, prefix, alias string, config connectrest.Config) {
	i := slices.IndexFunc(s.Clusters, func(c clusterSpec) bool { return c.Alias == alias })
	if i < 0 {
		return
	}
	add := func(field string, keys ...string) {
		for _, key := range keys {
			fields[prefix+key] = fmt.Sprintf("spec.clusters[%d].%s", i, field)
		}
	}
	add("tls or authentication", "security.protocol")
	if s.Clusters[i].TLS != nil {
		add("tls", "ssl.truststore.type", "ssl.truststore.location", "ssl.truststore.password")
	}
	switch login := s.Clusters[i].Authentication; {
	case login == nil:
	case login.Type == "tls":
		add("authentication", "ssl.keystore.type", "ssl.keystore.location", "ssl.keystore.password")
	default:
		add("authentication", "sasl.mechanism", "sasl.jaas.config", "sasl.login.callback.handler.class")
	}
	add("config", collect.SortedKeys(config)...)
	add("alias", "alias")
	add("bootstrapServers", mm2config.BootstrapServers)
}

// connectors returns the connectors of the ith mirror.
func (s mirrorMakerSpec) connectors(i int) ([]Spec, error) {
	m, mirror := s.Mirrors[i], fmt.Sprintf("/spec/mirrors/%d", i)
	source, errSource := s.cluster(m.Source, m.SourceCluster)
	target, errTarget := s.cluster(s.Target, cmp.Or(m.TargetCluster, s.Connect))
	if err := cmp.Or(errSource, errTarget); err != nil {
		return nil, err
	}
	shared := connectrest.Config{}
	for key, value := range source {
		shared["source.cluster."+key] = value
	}
	for key, value := range target {
		if key == "alias" || mm2config.IsConnectionSetting(key) { // the others configure the workers
			shared["target.cluster."+key] = value
		}
	}
	fields := map[string]string{}
	if m.Source == nil && s.Target == nil {
		s.addClusterFields(fields, "source.cluster.", source["alias"], source)
		s.addClusterFields(fields, "target.cluster.", target["alias"], target)
	}
	topics := map[string]*string{"topics": m.Topics, "topics.exclude": cmp.Or(m.TopicsExclude, m.TopicsBlacklist)}
	groups := map[string]*string{"groups": m.Groups, "groups.exclude": cmp.Or(m.GroupsExclude, m.GroupsBlacklist)}
	maps.Copy(groups, topics)
	var all []Spec
	for _, c := range []struct {
		class, field string
		spec         *connectorSpec
		patterns     map[string]*string
	}{
		{"MirrorSourceConnector", "sourceConnector", m.Copying, topics},
		{"MirrorCheckpointConnector", "checkpointConnector", m.Checkpoints, groups},
		{"MirrorHeartbeatConnector", "heartbeatConnector", m.Heartbeats, nil},
	} {
		if c.spec == nil {
			continue
		}
		one, err := c.spec.spec(source["alias"]+"->"+target["alias"]+"."+c.class, mm2config.PolicyPackage+c.class, mirror+"/"+c.field)
		if err != nil {
			return nil, err
		}
		config := maps.Clone(shared)
		maps.Copy(config, one.Config)
		for key, pattern := range c.patterns {
			if pattern != nil {
				config[key] = *pattern
			}
		}
		one.Config, one.Workers, one.mirror = config, target, mirror
		one.clusterFields = fields
		all = append(all, one)
	}
	return all, nil
}

// Differences returns the keys in which a connector's config differs from the one that the operator
// gives it, sorted. Secrets are not compared.
func (s Spec) Differences(has connectrest.Config) []string {
	shown := has
	has, want := has.Redacted(), s.Config.Redacted()
	keys := maps.Clone(want)
	if s.mirror == "" {
		maps.Copy(keys, has)
	} else { // the operator changes these for metrics, tracing and rack awareness
		for _, key := range []string{"metric.reporters", "consumer.interceptor.classes", "producer.interceptor.classes", "consumer.client.rack"} {
			delete(keys, key)
		}
	}
	if !s.hasTasks { // newer operators ignore this key in the config section
		delete(keys, "tasks.max")
	}
	delete(keys, ProbeKey)
	return slices.DeleteFunc(mm2config.ChangedKeys(has, want), func(key string) bool {
		_, compared := keys[key]
		masked := want[key] != "" && has[key] == offsetmap.SecretMark && mm2config.IsMask(shown[key])
		return !compared || masked
	})
}
