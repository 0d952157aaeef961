package service

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/virtual"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var orders = offsetmap.TopicPartition{Topic: virtual.Topic}

// In a world, both clusters have orders with two partitions. Nothing copies records.
type world struct {
	*virtual.Servers
	// cutover is what the journal says. Partition 0 starts at source offset 100 and target offset 40, and partition 1 at 0.
	cutover Cutover
}

// inWorld runs a test on a virtual clock, after a cutover has put a connector in service.
func inWorld(t *testing.T, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{Servers: virtual.Start(t, 2, nil)}
		w.Config["topics"] = "orders.*"
		w.cutover.Record = statetopic.Record{
			Phase: statetopic.Running, Origin: "plan", Config: w.Config,
			Topics: map[string]statetopic.Topic{
				orders.Topic: {Target: orders.Topic, Epoch: "plan", Start: map[int32]statetopic.Position{0: {Source: 100, Target: 40}, 1: {}}},
			},
		}
		w.Must(w.process().Enter(t.Context()))
		test(w)
	})
}

func access(c virtual.Cluster) Cluster {
	return Cluster{Admin: kadm.NewClient(c.Client), Options: c.Options, Client: c.Client}
}

// process returns the connector as a new process has it, which knows only the journal and what the servers store.
func (w *world) process() *Connector {
	return &Connector{
		Name: virtual.Connector, Config: w.cutover.Config, State: statetopic.Running, Cutover: new(w.cutover),
		Source: access(w.Source), Target: access(w.Target), Connect: w.Connect, Store: w.OpenStore(), Files: new(statetopic.Files),
		Log: slog.New(slog.DiscardHandler), Now: time.Now,
	}
}

// read returns what a new process reads, and its view of orders.
func (w *world) read() (*Snapshot, *Topic) {
	w.T.Helper()
	time.Sleep(time.Minute) // the clients cache the list of topics
	s, err := w.process().Read(w.T.Context())
	w.Must(err)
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
