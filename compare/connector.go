package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Connector is the MirrorSourceConnector that makes a copy. Make one with [ReadConnector].
type Connector struct {
	// Source and Target are the bootstrap.servers of each cluster in the connector's config, as
	// comma-separated lists. Each is empty if the config has none, or refers to a config
	// provider. [Options.Select] does not connect to them, and uses no credentials of the config.
	Source, Target string

	connector flow.Connector
	// The connector writes to workerCluster, unless its producer has its own brokers.
	workerCluster string
	ownProducer   bool
	notRunning    bool // the connector or one of its tasks is not running
}

// ReadConnector reads a connector for [Selection]. It fails if the workers do not answer the
// first request within ten seconds. The error wraps [ErrInvalid] if the connector does not
// exist, or is not a MirrorSourceConnector.
func ReadConnector(ctx context.Context, connect *connectrest.Client, name string) (*Connector, error) {
	if connect == nil {
		return nil, invalidf("the Connect client is nil")
	}
	first, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	names, err := connect.Connectors(first)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(names, name) {
		return nil, invalidf("there is no connector %q; the workers have %s", name, cmp.Or(english.Few(names), "none"))
	}
	config, err := connect.Config(ctx, name)
	if err != nil {
		return nil, err
	}
	if !connectrest.IsMirrorSource(strings.TrimSpace(config["connector.class"])) {
		return nil, invalidf("connector %s is not a MirrorSourceConnector"+withoutConnector, name)
	}
	plugins, err := connect.Plugins(ctx)
	if err != nil {
		return nil, err
	}
	version, err := preflight.Facts{Plugins: offsetmap.Known(plugins)}.MirrorVersion()
	if err != nil {
		return nil, err
	}
	worker, err := connect.Info(ctx)
	if err != nil {
		return nil, err
	}
	status, statusErr := connect.Status(ctx, name)
	running := status.Connector.State == connectrest.StateRunning
	for _, task := range status.Tasks {
		running = running && task.State == connectrest.StateRunning
	}
	settings := mm2config.Settings{Config: config}
	reads, _ := settings.Bootstrap(mm2config.SourceConsumer)
	writes, _ := settings.Bootstrap(mm2config.DataProducer)
	creates, _ := settings.Bootstrap(mm2config.TargetAdmin)
	return &Connector{
		Source: literal(reads), Target: literal(cmp.Or(writes, creates)),
		connector:     flow.Connector{Name: name, Config: config, Version: version, Connect: connect},
		workerCluster: worker.KafkaClusterID, ownProducer: writes != "", notRunning: statusErr == nil && !running,
	}, nil
}

const withoutConnector = "; name the clusters and the topics instead"

// literal returns a setting's value, or "" if the value refers to a config provider.
func literal(value string) string {
	if mm2config.Reference(value) != "" {
		return ""
	}
	return value
}

func (c *Connector) flow(source, target *flow.Cluster) (*flow.Flow, error) {
	if c.connector.Connect == nil {
		return nil, invalidf("the connector was not read by ReadConnector")
	}
	f, err := flow.New(c.connector, source, target)
	if err != nil {
		return nil, invalidf("connector %s: %s"+withoutConnector, c.connector.Name, c.connector.Config.Scrub(err.Error()))
	}
	return f, nil
}

func (c *Connector) writesElsewhere(target *flow.Cluster) bool {
	return !c.ownProducer && c.workerCluster != target.ID
}

func (c *Connector) warnings(target *flow.Cluster) (all []string) {
	if c.writesElsewhere(target) {
		all = append(all, fmt.Sprintf("the connector writes to its workers' cluster %s, but the target is cluster %s: check the target's brokers", c.workerCluster, target.ID))
	}
	if c.notRunning {
		all = append(all, "the connector or one of its tasks is not running, so new records might not be copied")
	}
	if transforms := c.connector.Transforms(); transforms != "" {
		all = append(all, fmt.Sprintf("the connector has transforms (%s): records that they change or drop count as faults", transforms))
	}
	return all
}

// ofConnect matches the heartbeats topics, and the usual names of Connect's internal topics.
var ofConnect = regexp.MustCompile(`(^|\.)heartbeats$|(^|[-_.])(connect|mirrormaker2)(-cluster)?[-_](configs?|offsets?|status(es)?)$`)

// skippedTopics returns why the flow does not copy each of the topics that somebody expects it to copy.
// Those are the ones that its setting topics matches, or all if a pattern has chosen them.
func skippedTopics(ctx context.Context, f *flow.Flow, topics []string, byPattern bool) (map[string]string, error) {
	policy, _ := mm2config.PolicyOfConfig(f.Config) // flow.New has checked the config
	selector, _ := mm2config.NewSelector(mm2config.Settings{Config: f.Config}, policy, f.Version)
	skips := selector.Skips
	if byPattern {
		skips = selector.Omits
	}
	onTarget, err := f.Target.Topics(ctx)
	if err != nil {
		return nil, err
	}
	skipped := map[string]string{}
	for _, topic := range topics {
		_, original, _ := strings.Cut(topic, policy.TargetAlias+policy.Separator)
		cameFromTarget := policy.IsCycle(topic) && slices.Contains(onTarget, original)
		if reason := skips(topic); reason != "" && !cameFromTarget && !isInternal(topic) && !ofConnect.MatchString(topic) {
			skipped[topic] = reason
		}
	}
	return skipped, nil
}

// topicEntries returns the entries of a connector's setting topics, with plain dots in place of escaped ones.
func topicEntries(f *flow.Flow) []string {
	return collect.SortedUnique(mm2config.SplitList(mm2config.UnescapeDots(f.Config["topics"])))
}

// missingTopics returns the wanted topics that a connector's config spells out, and that were not found. The flow may be nil.
func missingTopics(f *flow.Flow, isWanted func(string) bool, found map[string]string) []string {
	if f == nil {
		return nil
	}
	return slices.DeleteFunc(topicEntries(f), func(topic string) bool {
		_, isFound := found[topic]
		isCopied, _ := f.Copies(topic)
		return isFound || !isCopied || !isWanted(topic) || offsetmap.ValidateTopic(topic) != nil
	})
}

// unlistedTopics returns the topics of a connector that a sorted listing lacks. A listing omits topics
// without the Describe ACL, and a verdict must not silently leave those out. Topics that the connector's
// config or offsets name are therefore returned unless the brokers say that they do not exist.
func unlistedTopics(ctx context.Context, f *flow.Flow, topics []string) ([]string, error) {
	unlisted := map[string]bool{}
	for _, entry := range topicEntries(f) {
		unlisted[entry] = true
	}
	stored, _ := f.Stored(ctx) // workers before Kafka 3.5 do not serve offsets
	for tp := range stored {
		unlisted[tp.Topic] = true
	}
	maps.DeleteFunc(unlisted, func(topic string, _ bool) bool {
		_, listed := slices.BinarySearch(topics, topic)
		copied, _ := f.Copies(topic)
		return listed || !copied || offsetmap.ValidateTopic(topic) != nil
	})
	if len(unlisted) == 0 {
		return nil, nil
	}
	names := collect.SortedKeys(unlisted)
	found, err := kafkaread.Topics(ctx, kadm.NewClient(f.Source.Client), names...)
	if _, denied := errors.AsType[*kadm.AuthError](err); err != nil && !denied {
		return nil, fmt.Errorf("source: %w", err)
	}
	return slices.DeleteFunc(names, func(topic string) bool { return found.Topics[topic].Missing() }), nil
}
