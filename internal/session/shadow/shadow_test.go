package shadow

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

const (
	name    Name = Prefix + "0123456789ab"
	scratch      = string(name) + ".orders"
	mirror       = "org.apache.kafka.connect.mirror.MirrorSourceConnector"
)

// world has a real topic, orders, which no test may delete.
type world struct {
	*testing.T
	Site
	admin     *kadm.Client
	bootstrap string
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{T: t, Ledger: filepath.Join(t.TempDir(), "ledger.json"), FlushTimeout: time.Millisecond}
	cluster, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
	w.must(err)
	t.Cleanup(cluster.Close)
	w.Target, err = kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
	w.must(err)
	t.Cleanup(w.Target.Close)
	worker, err := connecttest.NewWorker(t.Context(), cluster.ListenAddrs())
	w.must(err)
	t.Cleanup(worker.Close)
	w.Connect, err = connectrest.New(worker.URL)
	w.must(err)
	w.Workers, w.admin, w.bootstrap = []string{worker.URL}, kadm.NewClient(w.Target), cluster.ListenAddrs()[0]
	return w
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) create() error {
	return w.Create(w.Context(), name, []Topic{{Name: scratch, Partitions: 1, Replicas: 1}})
}

func (w *world) topic(topic string) {
	_, err := w.admin.CreateTopic(w.Context(), 1, 1, nil, topic)
	w.must(err)
}

func (w *world) connector(alias Name) {
	_, err := w.Connect.Create(w.Context(), connectrest.CreateRequest{Name: string(name), InitialState: connectrest.StateStopped, Config: connectrest.Config{
		"connector.class": mirror, "source.cluster.alias": string(alias), "source.cluster.bootstrap.servers": w.bootstrap, "target.cluster.bootstrap.servers": w.bootstrap,
	}})
	w.must(err)
	_, err = w.Connect.AwaitStopped(w.Context(), string(name))
	w.must(err)
}

func (w *world) edit(change func(*ledger)) {
	l, err := readLedger(w.Ledger)
	w.must(err)
	change(l)
	w.must(statedir.Write(w.Ledger, l))
}

func (w *world) holds(want ...string) {
	w.Helper()
	all, err := kafkaread.Topics(w.Context(), w.admin)
	w.must(err)
	got, err := w.Connect.Connectors(w.Context())
	w.must(err)
	if got = append(got, slices.Sorted(maps.Keys(all.Topics))...); !slices.Equal(got, append(want, "orders")) {
		w.Errorf("connectors and topics: %q, want %q and orders", got, want)
	}
}

func TestRemoveDeletesOnlyWhatWasCreated(t *testing.T) {
	t.Parallel()
	unanswered := func(l *ledger) { l.Topics[0] = entry{Name: scratch} }
	for title, c := range map[string]struct {
		then    func(*world)
		refusal string
		left    []string
	}{
		"killed before the brokers answered": {then: func(w *world) { w.edit(unanswered) }},
		"killed after the deletion":          {then: func(w *world) { w.admin.DeleteTopic(w.Context(), scratch) }},
		"never confirmed, and with records": {func(w *world) {
			w.edit(unanswered)
			w.must(w.Target.ProduceSync(w.Context(), &kgo.Record{Topic: scratch}).FirstErr())
		}, "not deleted", []string{scratch}},
		"created again by another":   {func(w *world) { w.admin.DeleteTopic(w.Context(), scratch); w.topic(scratch) }, "not deleted", []string{scratch}},
		"another topic of the name":  {func(w *world) { w.topic(name.Topic("more")) }, "not deleted", []string{name.Topic("more")}},
		"another rehearsal":          {func(w *world) { w.topic(Prefix + "ffffffffffff.orders") }, "", []string{Prefix + "ffffffffffff.orders"}},
		"another connector":          {func(w *world) { w.connector("source") }, "not deleted", []string{string(name), scratch}},
		"other workers":              {func(w *world) { w.Workers = []string{"http://elsewhere"} }, "names none of them", []string{scratch}},
		"another cluster":            {func(w *world) { w.edit(func(l *ledger) { l.Target = "elsewhere" }) }, "on cluster elsewhere", []string{scratch}},
		"a real topic in the ledger": {func(w *world) { w.edit(func(l *ledger) { l.Topics[0] = entry{Name: "orders"} }) }, "not a scratch topic", []string{scratch}},
		"a real name in the ledger":  {func(w *world) { w.edit(func(l *ledger) { l.Name = "flink-to-mm2" }) }, "not the name of a rehearsal", []string{scratch}},
		"a real id in the ledger": {then: func(w *world) {
			all, _ := kafkaread.Topics(w.Context(), w.admin)
			w.edit(func(l *ledger) { l.Topics[0].ID = all.Topics["orders"].ID })
			w.admin.DeleteTopic(w.Context(), scratch)
		}},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.must(w.create())
			c.then(w)
			_, err := w.Remove(t.Context())
			if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("error %v, want %q", err, c.refusal)
			}
			if _, gone := os.Stat(w.Ledger); (gone == nil) == (err == nil) {
				t.Errorf("the ledger after the error %v: %v", err, gone)
			}
			w.holds(c.left...)
		})
	}
}

func TestRemoveLeavesNoOffsets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.create())
	w.connector(name)
	m, _ := offsetmap.Source(7)
	offsets, err := connectrest.MirrorSourceWrites(string(name), map[offsetmap.TopicPartition]offsetmap.Write{{Topic: "orders"}: m.Restore()})
	w.must(errors.Join(err, w.Connect.AlterOffsets(t.Context(), string(name), offsets)))
	_, err = w.Remove(t.Context())
	w.must(err)
	w.holds()
	w.connector(name)
	if left, err := w.Connect.Offsets(t.Context(), string(name)); err != nil || len(left) > 0 {
		t.Errorf("a connector of the same name finds %d offsets: %v", len(left), err)
	}
}

func TestCreateTakesOverNothing(t *testing.T) {
	t.Parallel()
	for there, before := range map[string]func(*world){scratch: func(w *world) { w.topic(scratch) }, string(name): func(w *world) { w.connector(name) }} {
		w := newWorld(t)
		before(w)
		if err := w.create(); err == nil || !strings.Contains(err.Error(), there+" exists already") {
			t.Errorf("beside %s: %v", there, err)
		}
		_, err := w.Remove(t.Context())
		w.must(err)
		w.holds(there)
	}
}

func TestConfigWritesToScratchTopicsAlone(t *testing.T) {
	t.Parallel()
	original := connectrest.Config{
		"connector.class": mirror, "name": "real", "topics": ".*", "source.cluster.alias": "source", "offsets.storage.topic": "real-offsets",
		"replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy", "replication.policy.separator": "_",
		"offset-syncs.topic.location": "source", "sync.topic.acls.enabled": "true", "tasks.max": "7",
	}
	for minor, want := range map[int]connectrest.Config{
		8: {"offset-syncs.topic.location": "target"},
		9: {"offset-syncs.topic.location": "", "emit.offset-syncs.enabled": "false"},
	} {
		got, err := name.Config(original, []string{"orders", "pay.eu"}, connectrest.KafkaVersion(3, minor))
		target, _ := preflight.TargetTopic(got, "orders")
		flow, _ := preflight.FlowTopicsOf(got)
		if err != nil || target != scratch || flow.SyncsOnTarget != name.Syncs() {
			t.Errorf("3.%d writes to %s and %s: %v", minor, target, flow.SyncsOnTarget, err)
		}
		maps.Copy(want, connectrest.Config{"name": "", "topics": `orders,pay\.eu`, "offsets.storage.topic": "", "sync.topic.acls.enabled": "false", "tasks.max": "7"})
		for key, value := range want {
			if got[key] != value {
				t.Errorf("3.%d: %s is %q, want %q", minor, key, got[key], value)
			}
		}
	}
	for _, key := range []string{"connector.class", "transforms", "producer.override.interceptor.classes", "producer.override.transactional.id", "forwarding.admin.class"} {
		config := maps.Clone(original)
		config[key] = "other"
		if _, err := name.Config(config, []string{"orders"}, connectrest.KafkaVersion(4, 0)); err == nil {
			t.Errorf("%s is let through", key)
		}
	}
}
