package config

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/config/strictyaml"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/kube/strimzi"
)

// IBM Event Streams has Strimzi's resources in an API group of its own.
var strimziAPI = regexp.MustCompile(`(?m)^[^#\n]*\bapiVersion"?\s*:\s*["']?(?:kafka\.strimzi\.io|(eventstreams\.ibm\.com))\\?/`)

// A resource is one document of a manifest.
type resource struct {
	Kind     string     `json:"kind"`
	Items    []resource `json:"items"`
	Metadata struct {
		Name string `json:"name"`
	} `json:"metadata"`
	Spec json.RawMessage `json:"spec"`
}

// readStrimzi returns the configs that Strimzi's operator gives the MirrorMaker 2 connectors
// of a manifest. It passes over other resources.
func readStrimzi(text string) (ConnectorFile, error) {
	documents, warnings, err := strictyaml.Documents([]byte(text))
	if err != nil {
		return ConnectorFile{}, err
	}
	f := ConnectorFile{Form: Strimzi, Warnings: warnings, eventStreams: strimziAPI.FindStringSubmatch(text)[1] != ""}
	for i, document := range documents {
		var top resource
		if json.Unmarshal(document, &top) != nil {
			return ConnectorFile{}, fmt.Errorf("document %d is not a Kubernetes resource", i+1)
		}
		for _, r := range append(top.Items, top) {
			specs, err := strimzi.Specs(kube.Kind(strings.ToLower(r.Kind)), r.Metadata.Name, r.Spec)
			if err != nil {
				return ConnectorFile{}, fmt.Errorf("%s %s: spec: %w", r.Kind, r.Metadata.Name, err)
			}
			for _, s := range specs {
				if strings.Contains(s.Config["connector.class"], "Mirror") {
					addWorkersConverters(s)
					f.Configs = append(f.Configs, s.Config)
				}
			}
		}
	}
	if len(f.Configs) == 0 {
		return ConnectorFile{}, errors.New("these resources of Strimzi run no MirrorMaker 2 connector: want a KafkaConnector with such a class, or a KafkaMirrorMaker2 with a sourceConnector")
	}
	return f, nil
}

// addWorkersConverters adds the converters that a connector inherits from the workers of a KafkaMirrorMaker2.
func addWorkersConverters(s strimzi.Spec) {
	if s.Workers == nil {
		return
	}
	for _, key := range []string{"key.converter", "value.converter", "header.converter"} {
		s.Config[key] = cmp.Or(s.Config[key], s.Workers[key], "org.apache.kafka.connect.converters.ByteArrayConverter")
	}
}

// CheckConnectorResource parses connector.resource, if it is set. A KafkaConnector gives the connector its name.
func (m *Migration) CheckConnectorResource(p *Problems) {
	c := &m.Connector
	if c.Resource == "" {
		return
	}
	ref, err := strimzi.ParseRef(c.Resource)
	m.ConnectorRef = ref
	if !p.Check("connector.resource", err) || ref.Kind != kube.KafkaConnector {
		return
	}
	if c.Name = cmp.Or(c.Name, ref.Name); c.Name != ref.Name {
		p.Add("connector.name", "is %q, but Strimzi names the connector %q, like its resource: leave the name out", c.Name, ref.Name)
	}
}
