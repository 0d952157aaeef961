package compare

import (
	"context"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// SetStoredOffsets gives the options a connector without workers, which keeps the names of the topics.
// It has stored the offsets for partition 0, except negative ones.
func (o *Options) SetStoredOffsets(byTopic map[string]int64) error {
	stored := flow.Offsets{}
	for topic, last := range byTopic {
		if offset, err := offsetmap.Source(last); err == nil {
			stored[offsetmap.TopicPartition{Topic: topic}] = offset
		}
	}
	version, err := connectrest.ParseVersion("3.9.2")
	if err != nil {
		return err
	}
	connector := flow.Connector{Version: version, Config: connectrest.Config{
		"topics": ".*", "source.cluster.alias": "source", "source.consumer.isolation.level": "read_committed",
		"replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
	}}
	if o.flow, err = flow.New(connector, &flow.Cluster{}, &flow.Cluster{}); err == nil {
		o.flow.Stored = func(context.Context) (flow.Offsets, error) { return stored, nil }
	}
	return err
}
