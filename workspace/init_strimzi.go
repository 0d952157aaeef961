package workspace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/kube"
	"github.com/flinkmm2/flinkmm2/kube/strimzi"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// newMirror says how to add a mirror safely. Init cannot write a KafkaMirrorMaker2: that resource
// also describes the workers, and creates none while its reconciliation is paused.
const newMirror = `give the KafkaMirrorMaker2 a mirror with topicsPattern: "no-such-topic" and sourceConnector: {state: stopped}, and run init again, which prints the rest. ` +
	"Do not name the real topics yet: Strimzi before 1.2.0 runs a new connector for a moment"

// readConnectorResource takes the connector's name and aliases from its resource, if that exists.
func (n *initializer) readConnectorResource(ctx context.Context) error {
	m, ref := n.m, n.m.ConnectorRef
	if n.ConnectorResource == "" {
		return nil
	}
	api, err := n.KubernetesOf(m, "Setup.ConnectorResource")
	if err != nil {
		return err
	}
	n.kube = api
	m.Kube.Context = api.Context()
	r, err := strimzi.Read(ctx, api, ref, n.Connector)
	switch missing := errors.Is(err, kube.ErrNotFound); {
	case missing && ref.Kind == kube.KafkaConnector:
		return nil
	case missing, errors.Is(err, strimzi.ErrNoConnector) && ref.Kind == kube.KafkaMirrorMaker2:
		return hint.Usagef("{set:Setup.ConnectorResource}: %v\n  -> if it has several mirrors, choose one with {set:Setup.Connector}. Otherwise %s", err, newMirror)
	case err != nil:
		return hint.Errorf("{set:Setup.ConnectorResource}: %w", err)
	}
	n.existing, m.Connector.Name = r, r.Config["name"]
	if alias := r.Config[mm2config.KeySourceAlias]; alias != "" {
		n.template.SourceAlias, n.template.TargetAlias = alias, r.Config[mm2config.KeyTargetAlias]
	}
	return nil
}

// fitStrimzi checks the connector's resource, or generates it. If the setup names none, it warns
// about signs of Strimzi. workersCluster is the id of the workers' Kafka cluster.
func (n *initializer) fitStrimzi(ctx context.Context, workersCluster string) error {
	m, d := n.m, n.found
	generated, err := preflight.Renamed(d.Connector.Config, m.Rename)
	if err != nil {
		return err
	}
	if n.existing != nil {
		return n.adoptResource(ctx, generated)
	}
	home := m.TargetCluster
	if workersCluster == d.SourceID {
		home = m.SourceCluster
	}
	var found []preflight.StrimziCluster
	if err := home.Ask(ctx, func(admin *kadm.Client) error {
		found = preflight.FindStrimzi(ctx, n.workers, admin)
		return nil
	}); err != nil {
		return err
	}
	if n.ConnectorResource != "" {
		return n.generateManifest(ctx, found, generated)
	}
	if len(found) > 0 {
		d.StrimziResource = found[0].Resource(m.Connector.Name)
		n.Warnf("the address %s shows that Strimzi runs the workers, so the cutover blocks until the connector's resource is named", found[0].Address)
	}
	return nil
}

// generateManifest writes a KafkaConnector for the cluster that the workers' addresses show.
func (n *initializer) generateManifest(ctx context.Context, found []preflight.StrimziCluster, config connectrest.Config) error {
	ref := n.m.ConnectorRef
	connect := kube.Ref{Namespace: ref.Namespace, Kind: kube.KafkaConnect, Name: "name-of-the-kafkaconnect"}
	switch i := slices.IndexFunc(found, func(c preflight.StrimziCluster) bool {
		return c.Kind == preflight.KafkaConnect && (c.Namespace == "" || c.Namespace == ref.Namespace)
	}); {
	case i >= 0:
		connect.Name = found[i].Name
	case len(found) > 0:
		return hint.Usagef("{set:Setup.ConnectorResource}: the workers at %s cannot run %s: name %s", found[0].Address, ref, found[0].Resource(ref.Name))
	default:
		n.Warnf("the workers' addresses do not show their KafkaConnect: put its name into the label strimzi.io/cluster before you create the resource")
	}
	config = maps.Clone(config)
	maps.Copy(config, n.overrides)
	n.found.Manifest = strimzi.Manifest(strimzi.APIVersion(ctx, n.kube, connect, n.template.Version), ref, connect.Name, config)
	return nil
}

// adoptResource checks the config of an existing resource. If that config cannot replace the job, the
// error has the patch that gives it the generated settings.
func (n *initializer) adoptResource(ctx context.Context, generated connectrest.Config) error {
	r := n.existing
	n.found.Connector = generatedConfig{Config: r.Config.Redacted(), Reasons: map[string]string{}, Left: map[string]string{}}
	if r.State != strimzi.Stopped {
		n.Warnf("%s has the state %s, and a cutover needs it stopped: %s", r.Ref, r.State, r.Command(r.SetState(strimzi.Stopped)))
	}
	err := errors.Join(n.lint(ctx, r.Config), n.checkSameCopy(r.Config, generated))
	if err == nil {
		return nil
	}
	missing := maps.Clone(generated)
	maps.DeleteFunc(missing, func(key, value string) bool {
		has, set := r.Config[key]
		// The workers may reach the brokers at other addresses, and with other credentials.
		connection := strings.HasPrefix(key, "source.cluster.") || strings.HasPrefix(key, "target.cluster.")
		ofWorkers := connection && r.Ref.Kind == kube.KafkaMirrorMaker2
		_, isTuning := n.tuned[key]
		mayDiffer := connection || isTuning || key == "connector.class"
		kept := set && mayDiffer
		return has == value || ofWorkers || kept
	})
	if len(missing) == 0 {
		return fmt.Errorf("the config of %s: %w", r.Ref, err)
	}
	return hint.Blockedf("the config of %s cannot replace the job yet. This command gives the stopped connector the settings that it needs; then try again:\n  %s",
		r.Ref, r.Command(r.SetConfig(missing)))
}

// checkSameCopy requires that a config writes each topic to the same target as the generated config,
// with the same isolation level.
func (n *initializer) checkSameCopy(config, generated connectrest.Config) error {
	for _, topic := range n.m.Topics {
		want, _ := preflight.TargetTopic(generated, topic) // its lint has passed
		if got, err := preflight.TargetTopic(config, topic); err == nil && got != want {
			return fmt.Errorf("it copies topic %s to %s, but the job copies it to %s", topic, got, want)
		}
	}
	if level, err := preflight.ConsumerValue(config, "isolation.level"); err == nil && cmp.Or(offsetmap.Isolation(level), offsetmap.ReadUncommitted) != n.template.Isolation {
		return fmt.Errorf("its isolation.level is not the job's, %s", n.template.Isolation)
	}
	return nil
}
