package workspace

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file holds what Init does differently for a connector that already runs.

// namesOnlyConnector reports whether the setup names a connector, and nothing that it should copy or replace.
func (s Setup) namesOnlyConnector() bool {
	origin := s.Flink + s.FlinkResource + s.Job + s.Savepoint + s.Group + s.Start + s.TopicPattern
	namesConnector := s.Connector != "" || s.ConnectorResource != ""
	namesTopics := len(s.Topics) > 0 || len(s.Rename) > 0
	return namesConnector && !namesTopics && origin == ""
}

// checkAdoption validates the setup of an adoption.
func (n *initializer) checkAdoption(p *config.Problems) {
	n.m.NoPositions = true
	n.m.Positions = config.PositionsSection{}
	n.refuseJob(p, "an adopted connector")
	hasAlias := n.template.SourceAlias != defaultAlias
	if hasAlias || n.Isolation != "" || n.Naming != "" || n.Tasks != 0 {
		p.Add("Setup.Connector", "without a job or {set:Setup.Start}, this connector is adopted with the config that it has: "+
			"leave out {set:Setup.Isolation}, {set:Setup.Naming}, {set:Setup.SourceAlias} and {set:Setup.Tasks}")
	}
	for field, c := range collect.InOrder(map[string]Cluster{"Setup.Source.ConnectorSecurity": n.Source, "Setup.Target.ConnectorSecurity": n.Target}) {
		if n.ConnectorResource != "" && len(c.ConnectorSecurity) > 0 {
			p.Add(field, "the connector's resource holds its login: leave this out")
		} else if keys := secretKeys(c.ConnectorSecurity); len(keys) > 0 {
			p.Add(field, "init writes no secret to a file: give %s as a reference to a config provider", english.Join(keys))
		}
	}
}

// fromConnector completes the Discovery from the running connector. The update checks its config.
func (n *initializer) fromConnector(ctx context.Context) error {
	if n.ConnectorResource != "" && n.existing == nil {
		return hint.Usagef("{set:Setup.ConnectorResource}: %s does not exist, so there is no connector to adopt", n.ConnectorResource)
	}
	workers, err := n.ImpatientWorkers(n.m.Connect)
	if err != nil {
		return err
	}
	defer workers.CloseIdleConnections()
	live, err := mirrorConfig(ctx, workers, n.m.Connector.Name)
	if err != nil {
		return err
	}
	plugins, err := workers.Plugins(ctx)
	if err != nil {
		return err
	}
	n.template.Version, err = preflight.Facts{Plugins: offsetmap.Known(plugins)}.MirrorVersion()
	if err != nil {
		return err
	}
	d := n.found
	d.Kafka = n.template.Version.String()
	d.Findings = []offsetmap.Finding{}
	d.Connector = generatedConfig{Config: live.Redacted(), Reasons: map[string]string{}, Left: map[string]string{}}
	if n.existing == nil {
		d.Connector.Config, d.MissingSecrets = n.withoutSecrets(live)
	} else { // no file needs these values
		maps.DeleteFunc(d.Connector.Config, mm2config.MayBeSecret)
	}
	return n.findCopiedTopics(ctx, live)
}

// mirrorConfig returns the config of a MirrorSourceConnector, without the keys that a worker adds.
func mirrorConfig(ctx context.Context, workers *connectrest.Client, name string) (connectrest.Config, error) {
	info, err := workers.Connector(ctx, name)
	if errors.Is(err, connectrest.ErrNotFound) {
		others := ""
		if names, _ := workers.Connectors(ctx); len(names) > 0 { // they only help to find a typo
			others = "; they have " + english.List(escape.Names(names), 10)
		}
		return nil, hint.Fix(hint.Usagef("{set:Setup.Connector}: the workers have no connector %s to adopt%s", name, others),
			"correct the name, or give {set:Setup.Flink} and {set:Setup.Job} to replace a job, or {set:Setup.Start} to begin a new copy")
	}
	if err != nil {
		return nil, err
	}
	if class := info.Config["connector.class"]; !connectrest.IsMirrorSource(class) {
		return nil, hint.Usagef("{set:Setup.Connector}: connector %s has the class %q: name a MirrorSourceConnector", name, class)
	}
	restapi.DropWorkerKeys(info.Config)
	return info.Config, mm2config.CheckSecretsApart(info.Config)
}

// secretKeys returns the sorted keys whose values are plaintext secrets, or are hidden by the workers.
func secretKeys(c connectrest.Config) []string {
	keys := preflight.PlaintextSecrets(c)
	for key, value := range c {
		if mm2config.IsMask(value) {
			keys = append(keys, key)
		}
	}
	return collect.SortedUnique(keys)
}

// withoutSecrets returns a config with the setup's security settings, and the keys of the secrets that are left for a person to fill in.
func (n *initializer) withoutSecrets(live connectrest.Config) (_ connectrest.Config, missing []string) {
	out := maps.Clone(live)
	secrets := preflight.PlaintextSecrets(live)
	// A login is often repeated for single clients of its cluster.
	replace := func(side, client string, settings map[string]string) {
		for setting, value := range settings {
			own := side + "cluster." + setting
			out[own] = value
			for _, key := range secrets {
				isOfSide := strings.HasPrefix(key, side) || strings.HasPrefix(key, client)
				isSame := live[key] == live[own] && !mm2config.IsMask(live[key])
				if isOfSide && isSame && strings.HasSuffix(key, "."+setting) {
					out[key] = value
				}
			}
		}
	}
	replace("source.", "consumer.", n.Source.ConnectorSecurity)
	replace("target.", "producer.", n.Target.ConnectorSecurity)
	missing = secretKeys(out)
	var unknown []string
	for key, value := range collect.InOrder(out) {
		if slices.Contains(missing, key) {
			out[key] = config.MissingSecret
		} else if mm2config.MayBeSecret(key, value) {
			unknown = append(unknown, key)
		}
	}
	if len(unknown) > 0 {
		n.Warnf("before you commit %s, check that these unknown keys hold no secret: %s", config.ConnectorFileName, english.Join(escape.Names(unknown)))
	}
	return out, missing
}

// findCopiedTopics identifies both clusters, and lists the topics that a config selects, unless only Java can evaluate it.
func (n *initializer) findCopiedTopics(ctx context.Context, live connectrest.Config) error {
	n.LogProperties(n.m.SourceCluster, n.m.TargetCluster)
	source, err := allTopics(ctx, n.m.SourceCluster)
	if err != nil {
		return err
	}
	target, err := allTopics(ctx, n.m.TargetCluster)
	if err != nil {
		return err
	}
	if source.ClusterID == target.ClusterID {
		return hint.Usagef("source and target are the same cluster, %s", source.ClusterID)
	}
	d := n.found
	d.SourceID = source.ClusterID
	d.TargetID = target.ClusterID
	d.Topics = []discoveredTopic{}
	var selector *mm2config.Selector
	policy, err := mm2config.PolicyOfConfig(live)
	if err == nil {
		selector, _ = mm2config.NewSelector(mm2config.Settings{Config: live}, policy, n.template.Version)
	}
	for name, topic := range collect.InOrder(source.Topics) {
		if selector != nil && !topic.Internal && selector.Copies(name) {
			to := policy.Target(name)
			d.Topics = append(d.Topics, discoveredTopic{name, len(topic.Partitions), to, len(target.Topics[to].Partitions)})
		}
	}
	return nil
}

func allTopics(ctx context.Context, c config.Cluster) (found kafkaread.Cluster, err error) {
	err = c.Ask(ctx, func(admin *kadm.Client) error {
		found, err = kafkaread.Topics(ctx, admin)
		return err
	})
	return found, err
}
