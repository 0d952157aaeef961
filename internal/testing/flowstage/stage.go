// Package flowstage gives tests clusters with records, and flows between them.
package flowstage

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// The replication policy's key, and its values.
const (
	Policy   = "replication.policy.class"
	Identity = "org.apache.kafka.connect.mirror.IdentityReplicationPolicy"
	Prefix   = "org.apache.kafka.connect.mirror.DefaultReplicationPolicy"
)

// Site is a cluster of a test.
type Site struct {
	*flow.Cluster
	Admin *kadm.Client
	fake  *kfake.Cluster // nil unless embedded
}

// Must ends the test on an error.
func Must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// Embedded starts a cluster in memory, with topics of one partition.
func Embedded(t testing.TB, name string, topics ...string) Site {
	t.Helper()
	fake, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.ClusterID("id-"+name), kfake.SeedTopics(1, topics...))
	Must(t, err)
	t.Cleanup(fake.Close)
	site := At(t, name, fake.ListenAddrs()[0])
	site.fake = fake
	return site
}

// At connects to a cluster.
func At(t testing.TB, name, address string) Site {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(50*time.Millisecond))
	Must(t, err)
	t.Cleanup(client.Close)
	c, err := flow.NewCluster(t.Context(), name, client)
	Must(t, err)
	return Site{Cluster: c, Admin: kadm.NewClient(client)}
}

// Create makes a topic of one partition.
func (s Site) Create(t testing.TB, topic string) {
	t.Helper()
	_, err := s.Admin.CreateTopic(t.Context(), 1, 1, nil, topic)
	Must(t, err)
	s.Await(t, topic, 0)
}

// Recreate deletes a topic and creates it again with one partition.
func (s Site) Recreate(t testing.TB, topic string) {
	t.Helper()
	_, err := s.Admin.DeleteTopic(t.Context(), topic)
	Must(t, err)
	s.Client.PurgeTopicsFromClient(topic) // the producer has the old topic id
	harness.Eventually(t, func() error {
		_, err := s.Admin.CreateTopic(t.Context(), 1, 1, nil, topic)
		return err
	})
	s.Await(t, topic, 0)
}

// Compact compacts a topic of an embedded cluster.
func (s Site) Compact(t testing.TB, topic string) {
	t.Helper()
	_, err := s.Admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "cleanup.policy", Value: new("compact")}}, topic)
	Must(t, err)
	s.fake.Compact()
}

// Write appends copies of the records to a topic.
func (s Site) Write(t testing.TB, topic string, records ...kgo.Record) {
	t.Helper()
	var all []*kgo.Record
	for _, r := range records {
		r.Topic = topic
		all = append(all, &r)
	}
	Must(t, s.Client.ProduceSync(t.Context(), all...).FirstErr())
}

// LeaveOpen writes a record in a transaction that does not end.
func (s Site) LeaveOpen(t testing.TB, topic string, at time.Time) {
	t.Helper()
	producer, err := kgo.NewClient(kgo.SeedBrokers(s.Addresses[0]), kgo.TransactionalID("open-"+topic))
	Must(t, err)
	t.Cleanup(producer.Close)
	Must(t, producer.BeginTransaction())
	Must(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Timestamp: at}).FirstErr())
}

// End is the end of a topic's first partition, or -1 while it cannot be read.
func (s Site) End(ctx context.Context, topic string) int64 {
	if logs := peek.Open(ctx, s.Client, kgo.ReadUncommitted(), topic)[topic].Logs; len(logs) > 0 && logs[0].Err == nil {
		return logs[0].End
	}
	return -1
}

// Await returns once a topic's first partition has reached an end.
func (s Site) Await(t testing.TB, topic string, end int64) {
	t.Helper()
	harness.Eventually(t, func() error {
		if at := s.End(t.Context(), topic); at < end {
			return fmt.Errorf("%s/%s ends at %d, want %d", s.Name, topic, at, end)
		}
		return nil
	})
}

// Records returns n different records, a second apart.
func Records(from time.Time, n int) []kgo.Record {
	out := make([]kgo.Record, n)
	for i := range out {
		out[i] = kgo.Record{Value: fmt.Appendf(nil, "record %d", i), Timestamp: from.Add(time.Duration(i) * time.Second)}
	}
	return out
}

// Encode writes strings and sized integers as the Kafka protocol does.
func Encode(t testing.TB, fields ...any) []byte {
	t.Helper()
	var out []byte
	for _, f := range fields {
		if s, ok := f.(string); ok {
			out, f = binary.BigEndian.AppendUint16(out, uint16(len(s))), []byte(s)
		}
		var err error
		out, err = binary.Append(out, binary.BigEndian, f)
		Must(t, err)
	}
	return out
}

// Connector is a MirrorSourceConnector that keeps names, with further settings as keys
// and values in turn.
func Connector(from, to Site, settings ...string) flow.Connector {
	const bytes = "org.apache.kafka.connect.converters.ByteArrayConverter"
	config := connectrest.Config{
		"name": from.Name + "-to-" + to.Name, "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", Policy: Identity,
		"source.cluster.alias": from.Name, "source.cluster.bootstrap.servers": from.Addresses[0],
		"target.cluster.alias": to.Name, "target.cluster.bootstrap.servers": to.Addresses[0],
		"producer.override.bootstrap.servers": to.Addresses[0], "key.converter": bytes, "value.converter": bytes, "header.converter": bytes,
		"replication.factor": "1", "offset-syncs.topic.replication.factor": "1", "sync.topic.acls.enabled": "false", "sync.topic.configs.enabled": "false",
	}
	for i := 0; i+1 < len(settings); i += 2 {
		config[settings[i]] = settings[i+1]
	}
	return flow.Connector{Name: config["name"], Config: config, Version: connectrest.KafkaVersion(4, 3)}
}

// Flow is the flow of a [Connector] that runs nowhere.
func Flow(t testing.TB, from, to Site, settings ...string) *flow.Flow {
	t.Helper()
	f, err := flow.New(Connector(from, to, settings...), from.Cluster, to.Cluster)
	Must(t, err)
	return f
}
