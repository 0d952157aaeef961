package config

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/strictyaml"
)

var strimziAPI = regexp.MustCompile(`(?m)^[^#\n]*\bapiVersion"?\s*:\s*["']?kafka\.strimzi\.io\\?/`)

// A resource has the fields of KafkaConnector, KafkaMirrorMaker2 and List that decide the
// connectors' configs. Credentials are left out: no check without a cluster needs them.
type resource struct {
	Kind     string     `json:"kind"`
	Items    []resource `json:"items"`
	Metadata struct {
		Name string `json:"name"`
	} `json:"metadata"`
	Spec json.RawMessage `json:"spec"`
}

type connectorSpec struct {
	Class    string          `json:"class"`
	TasksMax json.Number     `json:"tasksMax"`
	Config   json.RawMessage `json:"config"`
}

type mirrorMakerSpec struct {
	Clusters []clusterSpec `json:"clusters"` // v1beta2
	Target   *clusterSpec  `json:"target"`   // v1
	Mirrors  []mirrorSpec  `json:"mirrors"`
}

type clusterSpec struct {
	Alias     string          `json:"alias"`
	Bootstrap string          `json:"bootstrapServers"`
	Config    json.RawMessage `json:"config"`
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

// readStrimzi returns the configs that Strimzi's operator gives the MirrorMaker 2 connectors
// of a manifest. It passes over other resources.
func readStrimzi(text string) (ConnectorFile, error) {
	documents, warnings, err := strictyaml.Documents([]byte(text))
	if err != nil {
		return ConnectorFile{}, err
	}
	f := ConnectorFile{Form: Strimzi, Warnings: warnings}
	for _, document := range documents {
		var top resource
		if err := decodeResource(document, &top); err != nil {
			return ConnectorFile{}, err
		}
		for _, r := range append(top.Items, top) {
			configs, err := r.connectors()
			if err != nil {
				return ConnectorFile{}, fmt.Errorf("%s %s: spec: %w", r.Kind, r.Metadata.Name, err)
			}
			f.Configs = append(f.Configs, configs...)
		}
	}
	if len(f.Configs) == 0 {
		return ConnectorFile{}, errors.New("these resources of Strimzi run no MirrorMaker 2 connector: want a KafkaConnector with such a class, or a KafkaMirrorMaker2 with a sourceConnector")
	}
	return f, nil
}

// decodeResource ignores unknown fields, which are for Kubernetes to judge.
func decodeResource(document json.RawMessage, v any) error {
	if document == nil {
		return errors.New("missing")
	}
	err := json.Unmarshal(document, v)
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		found, _, _ := strings.Cut(e.Value, " ")
		return fmt.Errorf("%s cannot be a value of type %s", cmp.Or(e.Field, "it"), found)
	}
	return err
}

func (r resource) connectors() ([]connectrest.Config, error) {
	switch r.Kind {
	case "KafkaConnector":
		var spec connectorSpec
		if err := decodeResource(r.Spec, &spec); err != nil || !strings.Contains(spec.Class, "Mirror") {
			return nil, err
		}
		config, err := spec.config(r.Metadata.Name, spec.Class)
		return []connectrest.Config{config}, err
	case "KafkaMirrorMaker2":
		var spec mirrorMakerSpec
		if err := decodeResource(r.Spec, &spec); err != nil {
			return nil, err
		}
		var all []connectrest.Config
		for i, m := range spec.Mirrors {
			configs, err := spec.connectors(m)
			if err != nil {
				return nil, fmt.Errorf("mirrors[%d]: %w", i, err)
			}
			all = append(all, configs...)
		}
		return all, nil
	}
	return nil, nil
}

// settings reads a config section, whose numbers and booleans need no quotes.
func settings(section json.RawMessage) (connectrest.Config, error) {
	config := connectrest.Config{}
	if err := strictyaml.Unmarshal(section, &config); err != nil {
		return nil, fmt.Errorf("config: %w", err)
	}
	return config, nil
}

func (s connectorSpec) config(name, class string) (connectrest.Config, error) {
	config, err := settings(s.Config)
	if err != nil {
		return nil, err
	}
	config["name"], config["connector.class"] = name, class
	if s.TasksMax != "" {
		config["tasks.max"] = s.TasksMax.String()
	}
	return config, nil
}

// cluster returns a cluster that is given in place, or listed under its alias, with its settings.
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

func (s mirrorMakerSpec) connectors(m mirrorSpec) ([]connectrest.Config, error) {
	source, errSource := s.cluster(m.Source, m.SourceCluster)
	target, errTarget := s.cluster(s.Target, m.TargetCluster)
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
	for _, key := range []string{"key.converter", "value.converter", "header.converter"} {
		shared[key] = cmp.Or(target[key], "org.apache.kafka.connect.converters.ByteArrayConverter")
	}
	topics := map[string]*string{"topics": m.Topics, "topics.exclude": cmp.Or(m.TopicsExclude, m.TopicsBlacklist)}
	groups := map[string]*string{"groups": m.Groups, "groups.exclude": cmp.Or(m.GroupsExclude, m.GroupsBlacklist)}
	maps.Copy(groups, topics)
	var all []connectrest.Config
	for _, c := range []struct {
		class    string
		spec     *connectorSpec
		patterns map[string]*string
	}{{"MirrorSourceConnector", m.Copying, topics}, {"MirrorCheckpointConnector", m.Checkpoints, groups}, {"MirrorHeartbeatConnector", m.Heartbeats, nil}} {
		if c.spec == nil {
			continue
		}
		own, err := c.spec.config(source["alias"]+"->"+target["alias"]+"."+c.class, mm2config.PolicyPackage+c.class)
		if err != nil {
			return nil, err
		}
		config := maps.Clone(shared)
		maps.Copy(config, own)
		for key, pattern := range c.patterns {
			if pattern != nil {
				config[key] = *pattern
			}
		}
		all = append(all, config)
	}
	return all, nil
}
