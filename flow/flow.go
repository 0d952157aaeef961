package flow

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/mm2record"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// Connector is one of the three connectors of MirrorMaker 2.
type Connector struct {
	Name    string
	Config  connectrest.Config
	Version connectrest.Version // of MirrorMaker 2; defaults differ between versions
	// Connect and Status are zero if there is no REST API: for a planned connector, and in
	// dedicated mode.
	Connect *connectrest.Client
	Status  connectrest.Status
}

// Held reports whether the connector is PAUSED or STOPPED.
func (c Connector) Held() bool {
	state := c.Status.Connector.State
	return state == connectrest.StatePaused || state == connectrest.StateStopped
}

// On returns the value of a boolean connector setting. The argument def is the default, "true"
// or "false".
func (c Connector) On(key, def string) (bool, error) {
	return preflight.ConfigFlag(c.Config, key, def)
}

// Transforms is the list of the connector's transforms, if they may change or drop single
// records or write to unknown topics. It is empty if there are none, or if they only choose
// the target topic in a way that [Flow.TargetTopic] and [Flow.Copies] follow.
func (c Connector) Transforms() string {
	if p, err := mm2config.PolicyOf(mm2config.Settings{Config: c.Config}); err == nil && p.HasRoutes() {
		return ""
	}
	return userfile.Trim(c.Config["transforms"])
}

// Offsets are the source offsets that a flow has stored.
type Offsets = map[offsetmap.TopicPartition]offsetmap.SourceOffset

// Flow is a MirrorSourceConnector between two clusters. Make one with [New].
type Flow struct {
	Connector
	// Target is the cluster that the producer writes to, even if
	// target.cluster.bootstrap.servers names another.
	Source, Target           *Cluster
	SourceAlias, TargetAlias string
	// Copies says whether a source topic is copied, and why.
	Copies    preflight.Filter
	Isolation kgo.IsolationLevel // of the replication consumer
	// Stored reads the flow's source offsets. It is nil if they cannot be read.
	Stored func(context.Context) (Offsets, error)
}

// New describes the flow of a MirrorSourceConnector, which need not exist yet. It fails for
// a custom replication policy or topic filter, because their behavior is unknown.
func New(c Connector, source, target *Cluster) (*Flow, error) {
	if source == nil || target == nil {
		return nil, errors.New("a flow needs a source and a target cluster")
	}
	copies, err := preflight.TopicFilter(c.Config, c.Version)
	if err != nil {
		return nil, err
	}
	from, fromErr := preflight.ConfigValue(c.Config, "source.cluster.alias", "")
	to, toErr := preflight.ConfigValue(c.Config, "target.cluster.alias", "target")
	isolation, isolationErr := preflight.ConsumerValue(c.Config, "isolation.level")
	enabled, enabledErr := c.On("enabled", "true")
	if err := errors.Join(fromErr, toErr, isolationErr, enabledErr); err != nil {
		return nil, err
	}
	f := &Flow{Connector: c, Source: source, Target: target, SourceAlias: from, TargetAlias: to, Copies: copies}
	if !enabled {
		f.Copies = func(string) (bool, string) { return false, "the connector has enabled=false" }
	}
	if strings.EqualFold(isolation, "read_committed") {
		f.Isolation = kgo.ReadCommitted()
	}
	if c.Connect != nil {
		f.Stored = func(ctx context.Context) (Offsets, error) {
			all, err := c.Connect.Offsets(ctx, c.Name)
			if err != nil {
				return nil, err
			}
			if from == "" {
				view, err := connectrest.EmptyAliasOffsets(all)
				return view.Stored, err
			}
			view, err := connectrest.MirrorSourceOffsets(from, all)
			return view.Stored, err
		}
	}
	return f, nil
}

// TargetTopic returns the name of a source topic's copy. See [preflight.TargetTopic].
func (f *Flow) TargetTopic(topic string) (string, error) {
	return preflight.TargetTopic(f.Config, topic)
}

// Topics lists the existing source topics that the flow copies, sorted. If topics are
// named it returns those, or an error for each that is missing or not copied.
func (f *Flow) Topics(ctx context.Context, named ...string) ([]string, error) {
	all, err := f.Source.Topics(ctx)
	if err != nil {
		return nil, err
	}
	var wrong []error
	for _, topic := range named {
		if !slices.Contains(all, topic) {
			wrong = append(wrong, fmt.Errorf("%s has no topic %s", f.Source.Name, topic))
		} else if copied, why := f.Copies(topic); !copied {
			wrong = append(wrong, fmt.Errorf("%s does not copy %s: %s", f.Name, topic, why))
		}
	}
	if len(wrong) > 0 {
		return nil, errors.Join(wrong...)
	}
	return slices.DeleteFunc(all, func(topic string) bool {
		copied, _ := f.Copies(topic)
		unwanted := len(named) > 0 && !slices.Contains(named, topic)
		return !copied || unwanted
	}), nil
}

// OffsetSyncs returns the cluster and topic to which the flow writes its offset syncs.
// The cluster is nil if the flow writes none.
func (f *Flow) OffsetSyncs() (*Cluster, string, error) {
	syncs, err := preflight.OffsetSyncsOf(f.Config, f.Version)
	switch {
	case err != nil || syncs.Topic == "":
		return nil, "", err
	case syncs.OnTarget:
		return f.Target, syncs.Topic, nil
	}
	return f.Source, syncs.Topic, nil
}

// IsHeartbeats reports whether a topic is the "heartbeats" topic, or a copy of it under the default
// separator.
func IsHeartbeats(topic string) bool {
	return topic == "heartbeats" || strings.HasSuffix(topic, ".heartbeats")
}

// OnlyHeartbeats reports whether topics contains only heartbeats topics. A flow copies
// heartbeats regardless of its filter, so they do not show that the filter matches anything.
func OnlyHeartbeats(topics []string) bool {
	return !slices.ContainsFunc(topics, func(topic string) bool { return !IsHeartbeats(topic) })
}

// IsHeartbeat reports whether a record is a MirrorMaker 2 heartbeat. The topic name is not
// enough: device.heartbeats may belong to an application, and the separator is configurable.
func IsHeartbeat(r *kgo.Record) bool {
	if !strings.HasSuffix(r.Topic, "heartbeats") {
		return false
	}
	_, err := mm2record.DecodeHeartbeat(r.Key, r.Value)
	return err == nil
}
