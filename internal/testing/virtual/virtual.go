// Package virtual runs two clusters and a worker in memory, for tests on the virtual clock of package synctest.
package virtual

import (
	"fmt"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Connector is the name of the connector, and Topic that of the topic that both clusters have.
const Connector, Topic = "copy", "orders"

// Servers are two clusters and a worker.
type Servers struct {
	T              *testing.T
	Source, Target Cluster
	Worker         *connecttest.Worker
	Connect        *connectrest.Client
	// Config copies [Topic] under its own name.
	Config  connectrest.Config
	Waivers []offsetmap.Acceptance
	// Written counts the records, whose keys and values have their numbers.
	Written int

	network kfake.VirtualNetwork
}

// A Cluster has one broker. Its client writes each record to the partition that the record names.
type Cluster struct {
	*kfake.Cluster
	Options []kgo.Opt
	Client  *kgo.Client
}

// Start starts the servers in a bubble of package synctest. The settings are those of [Topic] on both clusters.
func Start(t *testing.T, partitions int32, settings map[string]string) *Servers {
	s := &Servers{T: t}
	s.Source = s.startCluster("source", 9001, partitions, settings)
	s.Target = s.startCluster("target", 9002, partitions, settings)
	s.startWorker()
	const bytes = "org.apache.kafka.connect.converters.ByteArrayConverter"
	s.Config = connectrest.Config{
		"name":                             Connector,
		"connector.class":                  "org.apache.kafka.connect.mirror.MirrorSourceConnector",
		"topics":                           Topic,
		"source.cluster.alias":             "source",
		"target.cluster.alias":             "target",
		"source.cluster.bootstrap.servers": s.Source.ListenAddrs()[0],
		"target.cluster.bootstrap.servers": s.Target.ListenAddrs()[0],
		"replication.policy.class":         "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
		"emit.offset-syncs.enabled":        "false",
		"key.converter":                    bytes,
		"value.converter":                  bytes,
		"header.converter":                 bytes,
	}
	return s
}

// Must ends the test unless the error is nil.
func (s *Servers) Must(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Fatal(err)
	}
}

func (s *Servers) startCluster(id string, port int, partitions int32, settings map[string]string) Cluster {
	c, err := fakekafka.NewCluster(kfake.Ports(port), kfake.ClusterID(id), kfake.ListenFn(s.network.Listen))
	s.Must(err)
	s.T.Cleanup(c.Close)
	fakekafka.WithoutAuthorizer(c)
	s.Must(c.CreateTopic(Topic, partitions, settings))
	options := []kgo.Opt{kgo.SeedBrokers(c.ListenAddrs()...), kgo.Dialer(s.network.DialContext)}
	client, err := kgo.NewClient(append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	s.Must(err)
	s.T.Cleanup(client.Close)
	return Cluster{c, options, client}
}

func (s *Servers) startWorker() {
	listen := func(network, _ string) (net.Listener, error) { return s.network.Listen(network, "localhost:8083") }
	var err error
	s.Worker, err = connecttest.NewWorker(s.T.Context(), s.Target.ListenAddrs(), connecttest.WithListen(listen),
		connecttest.WithKafkaOptions(kgo.Dialer(s.network.DialContext)),
		connecttest.WithOffsetFlushInterval(time.Second), connecttest.WithTopicRefreshInterval(5*time.Second))
	s.Must(err)
	s.T.Cleanup(s.Worker.Close)
	transport := &http.Transport{DialContext: s.network.DialContext, DisableKeepAlives: true}
	s.Connect, err = connectrest.New(s.Worker.URL, connectrest.WithHTTPClient(&http.Client{Transport: transport}))
	s.Must(err)
}

// StartConnector creates the connector, and records that it copies partition 0 from its first record.
func (s *Servers) StartConnector() {
	_, err := s.Connect.Create(s.T.Context(), connectrest.CreateRequest{Name: Connector, Config: s.Config})
	s.Must(err)
	s.Must(s.OpenStore().SaveRecord(s.T.Context(), statetopic.Record{
		Key: Connector + "/" + Topic, Connector: Connector, Phase: statetopic.Running, ChangedAt: time.Now(), Origin: "plan", Config: s.Config.Redacted(),
		Topics: map[string]statetopic.Topic{Topic: {Target: Topic, Epoch: "plan", Start: map[int32]statetopic.Position{0: {}}}},
	}))
	time.Sleep(time.Second)
}

// OpenStore returns the state topic as a new process has it.
func (s *Servers) OpenStore() *statetopic.Store {
	store, err := statetopic.Open(statetopic.Default, s.Target.Options...)
	s.Must(err)
	s.T.Cleanup(store.Close)
	return store
}

// Write writes n records with new keys to a partition of [Topic], and waits until the worker has committed their offsets.
func (s *Servers) Write(c Cluster, partition int32, n int) {
	for range n { // each in its own batch, so that a log can be cut at any offset
		s.Written++
		record := &kgo.Record{Topic: Topic, Partition: partition, Key: fmt.Append(nil, "key ", s.Written), Value: fmt.Append(nil, "value ", s.Written)}
		s.Must(c.Client.ProduceSync(s.T.Context(), record).FirstErr())
	}
	time.Sleep(2 * time.Second)
}

// Numbered returns n records for partition 0 of [Topic], one for each of the last n milliseconds. Their values are a name and a number.
func Numbered(name string, n int) (records []kgo.Record) {
	for i := range n {
		records = append(records, kgo.Record{Topic: Topic, Value: fmt.Append(nil, name, " ", i), Timestamp: time.Now().Add(time.Duration(i-n) * time.Millisecond)})
	}
	return records
}

// Produce writes records with timestamps that are later by a delay, and waits as [Servers.Write] does.
func (s *Servers) Produce(c Cluster, records []kgo.Record, delay time.Duration) {
	var batch []*kgo.Record
	for _, r := range records {
		r.Timestamp = r.Timestamp.Add(delay)
		batch = append(batch, &r)
	}
	s.Must(c.Client.ProduceSync(s.T.Context(), batch...).FirstErr())
	time.Sleep(2 * time.Second)
}

// WriteWithGaps writes n records to partition 0 of the source, and makes the connector skip some offsets once.
func (s *Servers) WriteWithGaps(n int, skipped ...int64) {
	for _, offset := range skipped {
		fault := s.Worker.Inject(connecttest.DropRecord{Topic: Topic, Offset: offset})
		defer fault.Remove()
	}
	s.Write(s.Source, 0, n)
}

// Waive adds a waiver.
func (s *Servers) Waive(check, scope string) {
	s.Waivers = append(s.Waivers, offsetmap.Acceptance{Check: check, Scope: scope, Reason: "a test", By: "li"})
}
