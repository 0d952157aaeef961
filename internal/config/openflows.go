package config

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/clientprops"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/schemaids"
)

// Flows is a validated flows file, with a client for each cluster and each Connect cluster.
type Flows struct {
	// Without names the connectors that Find excludes.
	Without []string
	// Clusters is sorted by name. Warnings are about the config files.
	Clusters []Cluster
	Warnings []string

	path    string
	file    FlowsFile
	clients map[string]flowsClient
	workers []*connectrest.Client
	configs []func(*flow.Set)
	closers []func()
}

type flowsClient struct {
	*kgo.Client
	props clientprops.Props
}

// OpenFlows checks the whole file and makes clients, which have not connected yet. The Connect
// clients log their retries to log.
func OpenFlows(path string, log *slog.Logger) (*Flows, error) {
	f, err := ReadFlows(path)
	if err != nil {
		return nil, err
	}
	s := &Flows{path: path, file: f, clients: map[string]flowsClient{}}
	var p Problems
	if len(f.Clusters) == 0 {
		p.Add("clusters", "missing: list the Kafka clusters by name, each with bootstrap or properties")
	}
	if len(f.Workers)+len(f.Configs) == 0 {
		p.Add("workers", "missing: list the Connect clusters, each with urls, or list config files under configs")
	}
	for name, section := range collect.InOrder(f.Clusters) {
		c := CheckCluster(new(section.ClusterSection), "clusters."+name, &p)
		if len(p) > 0 {
			continue
		}
		if client, err := kgo.NewClient(c.Options()...); p.Check(c.Side, err) {
			s.Clusters = append(s.Clusters, c)
			s.clients[name] = flowsClient{client, c.Props}
			s.closers = append(s.closers, client.Close)
		}
	}
	for i, w := range f.Workers {
		// Workers that are down become a finding. An operator on call should not wait minutes for it.
		client := w.CheckWorkers(fmt.Sprintf("workers[%d]", i), w.URLs, &p, connectrest.WithLogger(log),
			connectrest.WithRetry(connectrest.RetryPolicy{Budget: 10 * time.Second}), connectrest.WithAttemptTimeout(30*time.Second))
		if client != nil {
			s.workers = append(s.workers, client)
			s.closers = append(s.closers, client.CloseIdleConnections)
		}
	}
	for i, c := range f.Configs {
		s.configs = append(s.configs, s.readConfig(c, fmt.Sprintf("configs[%d]", i), &p))
	}
	for i, c := range f.Copiers {
		c.Check(fmt.Sprintf("copiers[%d]", i), f, &p)
	}
	if len(p) > 0 {
		s.Close()
		return nil, NotRead(path, errors.Join(p...))
	}
	return s, nil
}

// readConfig returns a function that adds the file's flows to a set.
func (s *Flows) readConfig(c FlowsConfig, field string, p *Problems) func(*flow.Set) {
	version, err := connectrest.ParseVersion(c.Kafka)
	if err != nil {
		p.Add(field+".kafka", `want the version of MirrorMaker 2, such as "4.3": %w`, err)
	}
	f, err := ReadConnectors(c.File)
	for _, w := range f.Warnings {
		s.Warnings = append(s.Warnings, fmt.Sprintf("%s: %s", c.File, w))
	}
	switch {
	case err != nil:
		p.Add(field+".file", "%s: %w", c.File, err)
	case f.Form == Dedicated:
		return func(set *flow.Set) { set.AddDriver(f.Configs[0], version) }
	case !slices.ContainsFunc(f.Configs, func(c connectrest.Config) bool {
		return connectrest.IsMirrorSource(userfile.Trim(c["connector.class"]))
	}):
		p.Add(field+".file", "%s is neither the config of a MirrorSourceConnector nor mm2.properties", c.File)
	}
	return func(set *flow.Set) {
		for _, settings := range f.Configs {
			name := filepath.Base(c.File)
			if f.Form == Strimzi {
				name = settings["name"]
			}
			set.Add(flow.Connector{Name: name, Config: settings, Version: version})
		}
	}
}

// Close closes all clients.
func (s *Flows) Close() {
	for _, closeOne := range s.closers {
		closeOne()
	}
}

// Registry returns a client of a cluster's schema registry, which [Flows.Close] closes.
func (s *Flows) Registry(cluster string) (schemaids.Registry, error) {
	client, closeClient, err := s.file.Clusters[cluster].Registry.Open()
	if err != nil {
		return nil, NotRead(s.path, fmt.Errorf("clusters.%s.registry: %w", cluster, err))
	}
	s.closers = append(s.closers, closeClient)
	return client, nil
}

// Find reads the flows again. It lists unreachable clusters and workers in Unread and
// continues, because the rest of the report matters most during an outage.
func (s *Flows) Find(ctx context.Context) (flow.Set, error) {
	set := flow.Set{Unread: []flow.Unread{}}
	byName := map[string]*flow.Cluster{}
	for name, opened := range collect.InOrder(s.clients) {
		one, err := flow.NewCluster(ctx, name, opened.Client)
		if err != nil {
			reason := strings.TrimSuffix(err.Error()+"; "+opened.props.Explain(err), "; ")
			set.Unread = append(set.Unread, flow.Unread{Name: name, Reason: reason})
			continue
		}
		if i := slices.IndexFunc(set.Clusters, func(o *flow.Cluster) bool { return o.ID == one.ID }); i >= 0 {
			return set, hint.Usagef("clusters %s and %s have the same cluster id %s: list each cluster once", set.Clusters[i].Name, name, one.ID)
		}
		one.Addresses = append(one.Addresses, s.file.Clusters[name].Addresses...)
		set.Clusters = append(set.Clusters, one)
		byName[name] = one
	}
	for _, one := range s.file.Copiers {
		if from, to := byName[one.From], byName[one.To]; from != nil && to != nil {
			set.Copiers = append(set.Copiers, flow.Copier{Name: one.Name, Source: from, Target: to, Topics: one.Topics})
		}
	}
	for i, w := range s.workers {
		if err := set.AddConnect(ctx, w); err != nil {
			set.Unread = append(set.Unread, flow.Unread{Name: fmt.Sprintf("workers[%d]", i), Reason: err.Error()})
		}
	}
	for _, add := range s.configs {
		add(&set)
	}
	if err := exclude(&set, s.Without); err != nil {
		return set, hint.Usage(err)
	}
	if len(set.Flows)+len(set.Unread) == 0 {
		return set, errors.New("no replication flow was found: the listed workers and configs have no MirrorSourceConnector")
	}
	return set, ctx.Err()
}

// exclude removes the connectors that --without names.
func exclude(set *flow.Set, names []string) error {
	complete := len(set.Unread) == 0
	for _, name := range collect.SortedUnique(names) {
		if n := len(collect.Without(set.Connectors, func(c flow.Connector) bool { return c.Name != name })); n > 1 {
			return fmt.Errorf("--without %s: %d connectors have that name: remove the workers or the config of one of them from the file instead", name, n)
		}
		if !set.Remove(name) && complete {
			return fmt.Errorf("--without %s: there is no such connector", name)
		}
	}
	return nil
}
