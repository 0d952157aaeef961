package session

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/userfile"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// ClusterACLs lists the ACLs that a migration's own clients need on one cluster.
type ClusterACLs struct {
	config.Cluster
	Required []preflight.ToolRight

	bootstrap []string
}

// RequiredACLs returns the ACLs that a migration needs on the source and on the target. topics has
// the source topics as its keys. If it is empty, the topics come from the connector's config.
func RequiredACLs(m *config.Migration, topics map[string]string) []ClusterACLs {
	needs := preflight.ToolNeeds{Topics: maps.Clone(topics), Group: m.Positions.Group}
	if len(needs.Topics) == 0 {
		needs.Topics = plainTopics(m.Config["topics"])
	}
	for topic := range needs.Topics {
		if target, err := preflight.TargetTopic(m.Config, topic); err == nil {
			needs.Topics[topic] = target
		}
	}
	for _, topic := range []string{m.Connect.Topics.Config, m.Connect.Topics.Offset, m.Connect.Topics.Status} {
		if topic != "" {
			needs.ConnectTopics = append(needs.ConnectTopics, topic)
		}
	}
	if m.Lock.Kafka {
		needs.Lock = lock.KafkaID(m.Connector.Name)
	}
	source, target := preflight.ToolRights(needs)
	return []ClusterACLs{{m.SourceCluster, source, m.Source.Bootstrap}, {m.TargetCluster, target, m.Target.Bootstrap}}
}

// plainTopics returns the plain names among the regexes of a connector's topics. Any other
// regex becomes a placeholder for the operator to fill in.
func plainTopics(patterns string) map[string]string {
	out := map[string]string{}
	for one := range strings.SplitSeq(patterns, ",") {
		name := strings.ReplaceAll(userfile.Trim(one), `\.`, ".")
		if offsetmap.ValidateTopic(name) != nil {
			name = "<TOPIC>"
		}
		out[name] = ""
	}
	return out
}

// Missing returns the ACLs that the cluster's user lacks, and those that the brokers do not report.
func (c ClusterACLs) Missing(ctx context.Context) (missing, unreported []preflight.ToolRight, err error) {
	client, err := kgo.NewClient(c.Options(c.bootstrap)...)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", c.Side, err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	missing, unreported, err = preflight.LackingToolRights(ctx, client, c.Required)
	if cause := c.Props.Explain(err); cause != "" {
		return nil, nil, &config.ConnectError{Cluster: c.Cluster, Err: err, Hint: cause}
	} else if err != nil {
		return nil, nil, fmt.Errorf("%s: read the user's permissions: %w", c.Side, err)
	}
	return missing, unreported, nil
}
