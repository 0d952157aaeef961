package service

import (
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
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var orders = offsetmap.TopicPartition{Topic: "orders"}

// A world is two clusters and a worker on a virtual clock. Both have orders with two partitions. Nothing copies records.
type world struct {
	t              *testing.T
	network        kfake.VirtualNetwork
	source, target cluster
	connect        *connectrest.Client
	// cutover is what the journal says. Partition 0 starts at source offset 100 and target offset 40, and partition 1 at 0.
	cutover Cutover
}

type cluster struct {
	*kfake.Cluster
	access Cluster
}

// inWorld runs a test after a cutover has put a connector in service.
func inWorld(t *testing.T, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t}
		w.source = w.startCluster("source", 9001)
		w.target = w.startCluster("target", 9002)
		w.startWorker()
		w.cutover.Record = statetopic.Record{
			Phase: statetopic.Running, Origin: "plan",
			Config: map[string]string{
				"connector.class":          "org.apache.kafka.connect.mirror.MirrorSourceConnector",
				"topics":                   "orders.*",
				"source.cluster.alias":     "source",
				"target.cluster.alias":     "target",
				"replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
			},
			Topics: map[string]statetopic.Topic{
				orders.Topic: {Target: orders.Topic, Epoch: "plan", Start: map[int32]statetopic.Position{0: {Source: 100, Target: 40}, 1: {}}},
			},
		}
		w.must(w.process().Enter(t.Context()))
		test(w)
	})
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) startCluster(id string, port int) cluster {
	c, err := fakekafka.NewCluster(kfake.Ports(port), kfake.ClusterID(id), kfake.ListenFn(w.network.Listen))
	w.must(err)
	w.t.Cleanup(c.Close)
	w.must(c.CreateTopic(orders.Topic, 2, nil))
	options := []kgo.Opt{kgo.SeedBrokers(c.ListenAddrs()...), kgo.Dialer(w.network.DialContext)}
	client, err := kgo.NewClient(options...)
	w.must(err)
	w.t.Cleanup(client.Close)
	return cluster{c, Cluster{Admin: kadm.NewClient(client), Options: options, Client: client}}
}

func (w *world) startWorker() {
	listen := func(network, _ string) (net.Listener, error) { return w.network.Listen(network, "localhost:8083") }
	worker, err := connecttest.NewWorker(w.t.Context(), w.target.ListenAddrs(), connecttest.WithListen(listen), connecttest.WithKafkaOptions(kgo.Dialer(w.network.DialContext)))
	w.must(err)
	w.t.Cleanup(worker.Close)
	transport := &http.Transport{DialContext: w.network.DialContext, DisableKeepAlives: true}
	w.connect, err = connectrest.New(worker.URL, connectrest.WithHTTPClient(&http.Client{Transport: transport}))
	w.must(err)
}

// process returns the connector as a new process has it, which knows only the journal and what the servers store.
func (w *world) process() *Connector {
	store, err := statetopic.Open(statetopic.Default, w.target.access.Options...)
	w.must(err)
	w.t.Cleanup(store.Close)
	return &Connector{
		Name: "copy", Config: w.cutover.Config, State: statetopic.Running, Cutover: new(w.cutover),
		Source: w.source.access, Target: w.target.access, Connect: w.connect, Store: store, Files: new(statetopic.Files),
		Log: slog.New(slog.DiscardHandler), Now: time.Now,
	}
}

// read returns what a new process reads, and its view of orders.
func (w *world) read() (*Snapshot, *Topic) {
	w.t.Helper()
	time.Sleep(time.Minute) // the clients cache the list of topics
	s, err := w.process().Read(w.t.Context())
	w.must(err)
	return s, s.Topic(orders.Topic, s.Effective())
}

// compare notes a comparison of a partition up to a source offset, which has found every record but the missing ones.
func compare(t *Topic, partition int32, to int64, missing ...ledger.Range) {
	at := t.Partition(partition)
	start := at.Ledger.Position()
	reached := start
	reached.Source = to
	reached.Target += to - start.Source
	t.SetPartition(partition, at.With(at.Ledger.Compared(ledger.Comparison{Start: start, To: to, Missing: missing, Reached: &reached}).Demanded(to)))
}

// verdictOf judges a partition by logs that have grown, and have the same leaders.
func verdictOf(at statetopic.PartitionProgress) ledger.Verdict {
	return at.Ledger.Verdict(ledger.Logs{AreSeen: true, SourceEnd: 1000, TargetEnd: 1000, Epochs: at.Ledger.Position().Epochs})
}
