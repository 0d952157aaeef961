package verify

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const connector = "copy"

var orders = offsetmap.TopicPartition{Topic: "orders"}

// A world is two clusters and a worker on a virtual clock. A connector in service copies orders from its first record.
type world struct {
	t              *testing.T
	network        kfake.VirtualNetwork
	source, target cluster
	worker         *connecttest.Worker
	connect        *connectrest.Client
	config         connectrest.Config
	waivers        []offsetmap.Acceptance
	written        int
}

type cluster struct {
	*kfake.Cluster
	access service.Cluster
}

// inWorld runs a test in a world whose two topics have some settings.
func inWorld(t *testing.T, settings map[string]string, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t}
		w.source = w.startCluster("source", 9001, settings)
		w.target = w.startCluster("target", 9002, settings)
		w.startWorker()
		w.startConnector()
		test(w)
	})
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) startCluster(id string, port int, settings map[string]string) cluster {
	c, err := fakekafka.NewCluster(kfake.Ports(port), kfake.ClusterID(id), kfake.ListenFn(w.network.Listen))
	w.must(err)
	w.t.Cleanup(c.Close)
	w.must(c.CreateTopic(orders.Topic, 1, settings))
	options := []kgo.Opt{kgo.SeedBrokers(c.ListenAddrs()...), kgo.Dialer(w.network.DialContext)}
	client, err := kgo.NewClient(append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	w.must(err)
	w.t.Cleanup(client.Close)
	return cluster{c, service.Cluster{Admin: kadm.NewClient(client), Options: options, Client: client}}
}

func (w *world) startWorker() {
	listen := func(network, _ string) (net.Listener, error) { return w.network.Listen(network, "localhost:8083") }
	var err error
	w.worker, err = connecttest.NewWorker(w.t.Context(), w.target.ListenAddrs(), connecttest.WithListen(listen),
		connecttest.WithKafkaOptions(kgo.Dialer(w.network.DialContext)),
		connecttest.WithOffsetFlushInterval(time.Second), connecttest.WithTopicRefreshInterval(5*time.Second))
	w.must(err)
	w.t.Cleanup(w.worker.Close)
	transport := &http.Transport{DialContext: w.network.DialContext, DisableKeepAlives: true}
	w.connect, err = connectrest.New(w.worker.URL, connectrest.WithHTTPClient(&http.Client{Transport: transport}))
	w.must(err)
}

func (w *world) startConnector() {
	const bytes = "org.apache.kafka.connect.converters.ByteArrayConverter"
	w.config = connectrest.Config{
		"name":                             connector,
		"connector.class":                  "org.apache.kafka.connect.mirror.MirrorSourceConnector",
		"topics":                           orders.Topic,
		"source.cluster.alias":             "source",
		"target.cluster.alias":             "target",
		"source.cluster.bootstrap.servers": w.source.ListenAddrs()[0],
		"target.cluster.bootstrap.servers": w.target.ListenAddrs()[0],
		"replication.policy.class":         "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
		"emit.offset-syncs.enabled":        "false",
		"key.converter":                    bytes,
		"value.converter":                  bytes,
		"header.converter":                 bytes,
	}
	_, err := w.connect.Create(w.t.Context(), connectrest.CreateRequest{Name: connector, Config: w.config})
	w.must(err)
	w.must(w.process().Store.SaveRecord(w.t.Context(), statetopic.Record{
		Key: connector + "/orders", Connector: connector, Phase: statetopic.Running, ChangedAt: time.Now(), Origin: "plan", Config: w.config.Redacted(),
		Topics: map[string]statetopic.Topic{orders.Topic: {Target: orders.Topic, Epoch: "plan", Start: map[int32]statetopic.Position{0: {}}}},
	}))
	time.Sleep(time.Second)
}

// process returns the connector as a new process has it, which knows only what the servers store.
func (w *world) process() *service.Connector {
	source, target := w.source.access, w.target.access
	store, err := statetopic.Open(statetopic.Default, target.Options...)
	w.must(err)
	w.t.Cleanup(store.Close)
	return &service.Connector{
		Name: connector, Config: w.config, State: statetopic.Running, Waivers: w.waivers,
		Source: source, Target: target, Connect: w.connect, Store: store, Files: new(statetopic.Files),
		Actor: "a test", Log: slog.New(slog.DiscardHandler), Now: time.Now, Sleep: ctxtime.Sleep,
	}
}

// write writes n records with new keys to a partition of orders, and waits until the worker has committed their offsets.
func (w *world) write(c cluster, partition int32, n int) {
	for range n { // each in its own batch, so that a log can be cut at any offset
		w.written++
		record := &kgo.Record{Topic: orders.Topic, Partition: partition, Key: fmt.Append(nil, "key ", w.written), Value: fmt.Append(nil, "value ", w.written)}
		w.must(c.access.Client.ProduceSync(w.t.Context(), record).FirstErr())
	}
	time.Sleep(2 * time.Second)
}

// writeWithGaps writes n records to orders-0, and makes the connector skip some offsets once.
func (w *world) writeWithGaps(n int, skipped ...int64) {
	for _, offset := range skipped {
		fault := w.worker.Inject(connecttest.DropRecord{Record: connecttest.Record{Topic: orders.Topic, Offset: offset}})
		defer fault.Remove()
	}
	w.write(w.source, 0, n)
}

func (w *world) waive(check, scope string) {
	w.waivers = append(w.waivers, offsetmap.Acceptance{Check: check, Scope: scope, Reason: "a test", By: "li"})
}
