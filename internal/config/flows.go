package config

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/config/strictyaml"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// FlowsFile is flows.yaml, which lists the clusters and workers on which MirrorMaker 2 runs.
// docs/diagnostics.md has a sample.
type FlowsFile struct {
	Clusters map[string]flowsCluster `json:"clusters"`
	Workers  []flowsWorkers          `json:"workers"`
	Configs  []FlowsConfig           `json:"configs"`
	Copiers  []flowsCopier           `json:"copiers"`
}

type flowsCluster struct {
	ClusterSection
	// Addresses are further names that connector configs have for the cluster.
	Addresses []string        `json:"addresses"`
	Registry  registrySection `json:"registry"`
}

// flowsWorkers is one Connect cluster.
type flowsWorkers struct {
	URLs []string `json:"urls"`
	Access
}

// FlowsConfig is a connector's config or mm2.properties.
type FlowsConfig struct {
	File  string `json:"file"`
	Kafka string `json:"kafka"`
}

type flowsCopier struct {
	Name   string            `json:"name"`
	From   string            `json:"from"`
	To     string            `json:"to"`
	Topics map[string]string `json:"topics"`
}

// ReadFlows reads flows.yaml, or takes clusters and workers from a migration file.
func ReadFlows(path string) (f FlowsFile, _ error) {
	if path == "" {
		return f, hint.Usagef("no file: name clusters and workers with -f flows.yaml")
	}
	text, err := userfile.Read(path, userfile.ConfigFile)
	if err != nil {
		return f, NotRead(path, errors.Unwrap(err))
	}
	var members map[string]json.RawMessage
	if strictyaml.Unmarshal(text, &members) == nil && members["source"] != nil {
		m, err := Read(path)
		if err != nil {
			return f, err
		}
		return FlowsFile{Workers: []flowsWorkers{{m.Connect.URLs, m.Connect.Access}}, Clusters: map[string]flowsCluster{
			"source": {ClusterSection: m.Source},
			"target": {ClusterSection: m.Target},
		}}, nil
	}
	if err := strictyaml.Unmarshal(text, &f); err != nil {
		return f, NotRead(path, err)
	}
	dir := filepath.Dir(path)
	for name, c := range f.Clusters {
		resolveIn(dir, &c.Properties)
		c.Registry.Resolve(dir)
		f.Clusters[name] = c
	}
	for i := range f.Workers {
		f.Workers[i].Resolve(dir)
	}
	for i := range f.Configs {
		resolveIn(dir, &f.Configs[i].File)
	}
	return f, nil
}

// Check adds the problems of the copier to p.
func (c flowsCopier) Check(field string, f FlowsFile, p *Problems) {
	p.Require(field+".name", c.Name, "a name for this replicator, used in findings")
	for _, name := range []string{c.From, c.To} {
		if _, known := f.Clusters[name]; !known {
			p.Add(field, "the fields from and to must name listed clusters, and %q is not listed", name)
		}
	}
	if len(c.Topics) == 0 {
		p.Add(field+".topics", "missing: each source topic with the name of its copy")
	}
	for from, to := range collect.InOrder(c.Topics) {
		p.Check(field+".topics", cmp.Or(offsetmap.ValidateTopic(from), offsetmap.ValidateTopic(to)))
	}
}

// registrySection says how a cluster's schema registry is reached.
type registrySection struct {
	URL string `json:"url"`
	Access
}

// Open returns a client, and what closes its connections.
func (r registrySection) Open() (*sr.Client, func(), error) {
	if r.URL == "" {
		return nil, nil, errors.New("missing: the url of the cluster's schema registry, in a flows file")
	}
	if err := fillPassword(&r.URL); err != nil {
		return nil, nil, fmt.Errorf("url: %w", err)
	}
	if _, err := restapi.ParseBase(r.URL, ""); err != nil {
		return nil, nil, fmt.Errorf("url: %w", err)
	}
	config, secret, err := r.load(r.URL)
	if err != nil {
		return nil, nil, err
	}
	transport := restapi.Transport(config)
	opts := []sr.ClientOpt{
		sr.URLs(strings.TrimSuffix(r.URL, "/")), sr.UserAgent(userAgent),
		sr.HTTPClient(&http.Client{Transport: boundedAnswers{transport}, CheckRedirect: restapi.CheckRedirect, Timeout: 30 * time.Second}),
	}
	if r.User != "" {
		opts = append(opts, sr.BasicAuth(r.User, secret))
	} else if r.TokenFile != "" {
		opts = append(opts, sr.BearerToken(secret))
	}
	client, err := sr.NewClient(opts...)
	return client, transport.CloseIdleConnections, err
}

// maxSchemaBytes is far above the 1 MB of a record in which a registry stores a schema.
const maxSchemaBytes = 16 << 20

// boundedAnswers limits the size of a decompressed response, because sr.Client reads it all into
// memory.
type boundedAnswers struct{ next http.RoundTripper }

func (b boundedAnswers) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := b.next.RoundTrip(req)
	if err == nil {
		resp.Body = http.MaxBytesReader(nil, resp.Body, maxSchemaBytes)
	}
	return resp, err
}
