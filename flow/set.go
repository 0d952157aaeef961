package flow

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Set holds all replicators that copy topics between some clusters. Fill in [Set.Clusters]
// first, then add connectors with [Set.AddConnect], [Set.AddDriver] or [Set.Add].
type Set struct {
	Clusters []*Cluster
	Flows    []*Flow
	// Checkpoints are the MirrorCheckpointConnectors, each read as a flow of its own.
	Checkpoints []*Flow
	// Connectors lists every MirrorMaker 2 connector that was found, including unsupported ones.
	Connectors []Connector
	Copiers    []Copier
	Unread     []Unread
}

// Copier is something other than MirrorMaker 2 that copies topics, such as a Flink job.
type Copier struct {
	Name           string
	Source, Target *Cluster
	Topics         map[string]string // source topic to target topic
}

// Unread is a connector, worker or cluster that could not be read or is not supported.
type Unread struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

func (s *Set) unread(name, reason string) { s.Unread = append(s.Unread, Unread{name, reason}) }

// AddConnect adds the connectors of a Connect cluster. It fails if the workers cannot be read.
// An unsupported connector is listed in [Set.Unread]. A Replicator, or another class with
// MirrorMaker 2 settings, is also listed there unless [Set.Copiers] has an entry with its name.
func (s *Set) AddConnect(ctx context.Context, connect *connectrest.Client) error {
	worker, err := connect.Info(ctx)
	if err != nil {
		return err
	}
	if worker.KafkaClusterID == "" {
		return fmt.Errorf("%s reports no kafka_cluster_id, so the cluster that its connectors write to is unknown", connect)
	}
	plugins, err := connect.Plugins(ctx)
	if err != nil {
		return err
	}
	names, err := connect.Connectors(ctx)
	if err != nil {
		return err
	}
	listed, err := connect.ListConnectors(ctx)
	if err != nil {
		return err
	}
	for _, name := range names {
		if _, ok := listed[name]; !ok {
			s.unread(name, "the connector has no status yet, or is being deleted: try again")
		}
	}
	// Workers without the plugin may run other connectors. New refuses the unknown version.
	version, _ := preflight.Facts{Plugins: offsetmap.Known(plugins)}.MirrorVersion()
	for name, one := range listed.Sorted() {
		s.add(Connector{Name: name, Config: one.Info.Config, Version: version, Connect: connect, Status: one.Status}, worker.KafkaClusterID)
	}
	return nil
}

// AddDriver adds the enabled flows of a dedicated-mode properties file, with names like A->B.
// A flow that MirrorMaker 2 would ignore, such as one with a mistyped arrow, is listed in
// [Set.Unread].
func (s *Set) AddDriver(properties map[string]string, version connectrest.Version) {
	flows, findings := preflight.LintDriver(properties, version)
	for _, f := range findings {
		// A driver/flow finding whose scope is not a key means only that no flow is enabled.
		ignoredFlow := f.Check == checkid.DriverFlow && f.Scope != ""
		if f.Check == checkid.DriverClusters || ignoredFlow {
			s.unread(cmp.Or(f.Scope, "mm2.properties"), f.Detail)
		}
	}
	for _, f := range flows {
		if f.Enabled {
			name := f.Source + "->" + f.Target
			s.Add(Connector{Name: name, Config: f.Copying, Version: version})
			s.Add(Connector{Name: name + " checkpoints", Config: f.Checkpoints, Version: version})
		}
	}
}

// Add adds a connector from its config only, assuming that its workers use the target cluster.
func (s *Set) Add(c Connector) { s.add(c, "") }

func (s *Set) add(c Connector, workerCluster string) {
	class := userfile.Trim(c.Config["connector.class"])
	into := &s.Flows
	switch companion, is := preflight.Companion(c.Config); {
	case connectrest.IsMirrorSource(class):
	case companion == "MirrorCheckpointConnector":
		into = &s.Checkpoints
	case is:
		s.Connectors = append(s.Connectors, c)
		return
	case slices.ContainsFunc(s.Copiers, func(o Copier) bool { return o.Name == c.Name }):
		return
	case strings.Contains(class, "ReplicatorSource"):
		s.unread(c.Name, "the connector is a Confluent Replicator: list it with its topics under copiers")
		return
	case c.Config["source.cluster.alias"] != "":
		s.unread(c.Name, "the connector has MirrorMaker 2 settings, but an unknown class: list it with its topics under copiers")
		return
	default:
		return
	}
	s.Connectors = append(s.Connectors, c)
	f, err := s.place(c, workerCluster)
	if err != nil {
		s.unread(c.Name, c.Config.Scrub(err.Error()))
		return
	}
	*into = append(*into, f)
}

func (s *Set) place(c Connector, workerCluster string) (*Flow, error) {
	adminKey, _ := mm2config.SourceAdmin.Key(c.Config, mm2config.BootstrapServers)
	listed, err := s.ClusterAt(c.Config, adminKey)
	if err != nil {
		return nil, err
	}
	consumerKey, _ := mm2config.SourceConsumer.Key(c.Config, mm2config.BootstrapServers)
	source, err := s.ClusterAt(c.Config, consumerKey)
	if err != nil {
		return nil, err
	}
	if source.ID != listed.ID {
		return nil, fmt.Errorf("the connector lists the topics of %s (%s), but reads records from %s (%s)", listed.Name, adminKey, source.Name, consumerKey)
	}
	key, overridden := mm2config.DataProducer.Key(c.Config, mm2config.BootstrapServers)
	if !overridden {
		key = "target.cluster.bootstrap.servers" // in dedicated mode, the workers connect to these
		if workerCluster != "" {
			i := slices.IndexFunc(s.Clusters, func(c *Cluster) bool { return c.ID == workerCluster })
			if i < 0 {
				return nil, fmt.Errorf("the connector writes to its workers' cluster %s, which is not listed under clusters or is unreachable", workerCluster)
			}
			return New(c, source, s.Clusters[i])
		}
	}
	target, err := s.ClusterAt(c.Config, key)
	if err != nil {
		return nil, err
	}
	return New(c, source, target)
}

// ClusterAt returns the cluster that has the broker addresses in config[key]. It fails if the
// addresses match no cluster, or more than one.
func (s *Set) ClusterAt(config connectrest.Config, key string) (*Cluster, error) {
	var found *Cluster
	for address := range strings.SplitSeq(config[key], ",") {
		address = userfile.Trim(address)
		bare := address
		if _, rest, prefixed := strings.Cut(address, "://"); prefixed { // Java clients accept SSL://host:port
			bare = rest
		}
		for _, c := range s.Clusters {
			if !slices.Contains(c.Addresses, address) && !slices.Contains(c.Addresses, bare) {
				continue
			}
			if found != nil && found.ID != c.ID {
				return nil, fmt.Errorf("%s names brokers of both %s and %s", key, found.Name, c.Name)
			}
			found = c
		}
	}
	if found == nil {
		return nil, fmt.Errorf("%s=%s matches no reachable cluster: add the cluster under clusters, or add this value to a cluster's addresses",
			key, offsetmap.RedactSetting(key, config[key]))
	}
	return found, nil
}

// Remove deletes the flows, connectors and [Set.Unread] entries with the given name, and reports
// whether there were any. It keeps clusters and copiers.
func (s *Set) Remove(name string) bool {
	before := len(s.Flows) + len(s.Connectors) + len(s.Unread)
	s.Flows = slices.DeleteFunc(s.Flows, func(f *Flow) bool { return f.Name == name })
	s.Checkpoints = slices.DeleteFunc(s.Checkpoints, func(f *Flow) bool { return f.Name == name })
	s.Connectors = slices.DeleteFunc(s.Connectors, func(c Connector) bool { return c.Name == name })
	s.Unread = slices.DeleteFunc(s.Unread, func(u Unread) bool { return u.Name == name })
	return len(s.Flows)+len(s.Connectors)+len(s.Unread) < before
}
