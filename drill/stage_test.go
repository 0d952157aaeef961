package drill_test

import (
	"context"
	"errors"
	"os"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/drill"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/internal/testing/flowstage"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/internal/testing/schematest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// The topic has three partitions: one plain, one written in transactions, one never written.
const (
	topic      = "orders"
	plain, txn = 0, 1
)

// cluster is a site. Its worker is the one that writes to it.
type cluster struct {
	alias, bootstrap, worker string
	client                   *kgo.Client
	admin                    *kadm.Client
	fake                     *kfake.Cluster
	embedded                 *connecttest.Worker
}

func (c *cluster) connect(t *testing.T, opts ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(c.bootstrap), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(200*time.Millisecond))...)
	flowstage.Must(t, err)
	t.Cleanup(client.Close)
	return client
}

type stage struct {
	*testing.T
	a, b   *cluster
	config drill.Config
	// written counts the records of each partition. A record's value is its number, and
	// twenty of them share a timestamp.
	written [2]int
	epoch   time.Time
}

func embedded(t *testing.T) *stage {
	t.Parallel()
	start := func(alias, id string) *cluster {
		fake, err := fakekafka.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(id))
		flowstage.Must(t, err)
		t.Cleanup(fake.Close)
		return &cluster{alias: alias, bootstrap: fake.ListenAddrs()[0], fake: fake}
	}
	a, b := start("a", lab.SourceClusterID), start("b", lab.TargetClusterID)
	for _, c := range []*cluster{a, b} {
		w, err := connecttest.NewWorker(t.Context(), []string{c.bootstrap}, connecttest.WithOffsetFlushInterval(200*time.Millisecond))
		flowstage.Must(t, err)
		t.Cleanup(w.Close)
		c.worker, c.embedded = w.URL, w
	}
	return newStage(t, a, b, lab.DefaultVersion, 50*time.Millisecond)
}

func newStage(t *testing.T, a, b *cluster, version string, window time.Duration) *stage {
	s := &stage{T: t, a: a, b: b, epoch: time.Now().Add(-time.Minute)}
	for _, c := range []*cluster{a, b} {
		c.client = c.connect(t)
		c.admin = kadm.NewClient(c.client)
		_, err := c.admin.CreateTopic(t.Context(), 3, 1, nil, topic)
		flowstage.Must(t, err)
	}
	s.config = drill.Config{Primary: s.site(a, b, version, window), Standby: s.site(b, a, version, window), Topics: []string{topic}, Dir: t.TempDir(), Window: window, Within: 2 * time.Minute}
	// Records that have expired on the standby, so that no offset is the same on both sides.
	for range 7 {
		s.stray(b)
	}
	gone, err := b.admin.DeleteRecords(t.Context(), kadm.Offsets{topic: {plain: {Topic: topic, At: 7}}})
	flowstage.Must(t, err, gone.Error())
	p := s.config.Primary
	_, err = p.Connect.Create(t.Context(), connectrest.CreateRequest{Name: p.Connector, Config: p.Config})
	flowstage.Must(t, err)
	s.awaitRunning(p)
	return s
}

func (s *stage) awaitRunning(site drill.Site) {
	harness.Await(s.T, site.Connector+" to run", func() bool {
		status, _ := site.Connect.Status(s.Context(), site.Connector)
		return status.Connector.State == connectrest.StateRunning && len(status.Tasks) == 1 && status.Tasks[0].State == connectrest.StateRunning
	})
}

func stated[T any](v T) *offsetmap.Attestation[T] {
	return offsetmap.Attest(v, "li", "the test made it so")
}

func (s *stage) site(from, to *cluster, version string, window time.Duration) drill.Site {
	v, err := connectrest.ParseVersion(version)
	flowstage.Must(s.T, err)
	made, err := preflight.GenerateConfig(preflight.Template{
		Version: v, SourceAlias: from.alias, TargetAlias: to.alias, SourceBootstrap: []string{from.bootstrap}, TargetBootstrap: []string{to.bootstrap},
		Topics: []string{topic}, Naming: preflight.KeepNames, Isolation: offsetmap.ReadCommitted, Tasks: 1, TargetBrokers: 1,
	})
	flowstage.Must(s.T, err)
	made.Config["emit.offset-syncs.enabled"], made.Config["offset-syncs.topic.replication.factor"] = "true", "1"
	connect, err := connectrest.New(to.worker)
	flowstage.Must(s.T, err)
	return drill.Site{
		Client: []kgo.Opt{kgo.SeedBrokers(from.bootstrap)}, Connect: connect, Connector: from.alias + "-to-" + to.alias, Config: made.Config,
		Options: []migration.Option{migration.WithObservationWindow(window), migration.WithFlushTimeout(window)},
		Attestations: offsetmap.Attestations{
			CopyOnly: stated(true), AutoRestartOff: stated(true), Isolation: stated(offsetmap.ReadCommitted), RollbackWindow: stated("1h"), MaxDuplicates: stated[int64](0),
			Confirm: offsetmap.Confirmations{
				ClustersAndTopics: stated(lab.SourceClusterID + " " + lab.TargetClusterID + " " + topic), TargetNames: stated(offsetmap.SameNames),
				Image: stated("the stage's"), Kubernetes: stated("none"), Limits: stated("none"),
			},
		},
	}
}

// step is one call by a new Drill, as by a new process. Accepted findings are CHECK=SCOPE.
func (s *stage) step(way drill.Way, digest string, accepted ...string) (report *drill.Report, err error) {
	d, err := drill.New(s.config)
	flowstage.Must(s.T, err)
	defer d.Close()
	c := drill.Consent{By: "li", Digest: digest}
	for _, a := range accepted {
		id, scope, _ := strings.Cut(a, "=")
		c.Acceptances = append(c.Acceptances, offsetmap.Acceptance{Check: id, Scope: scope, By: "li", Reason: "looked"})
	}
	if way == drill.Rehearsal {
		return d.Rehearse(s.Context(), c)
	}
	harness.Await(s.T, "calm workers", func() bool {
		report, err = d.Switch(s.Context(), way, c)
		return err == nil || !strings.Contains(err.Error(), "worker/rebalancing")
	})
	return report, err
}

func (s *stage) stopsAt(want string, way drill.Way, digest string, accepted ...string) {
	s.Helper()
	if _, err := s.step(way, digest, accepted...); err == nil || !strings.Contains(err.Error(), want) {
		s.Fatalf("%s: want %s, got: %v", way, want, err)
	}
}

func (s *stage) asks(way drill.Way, accepted ...string) *drill.ApprovalError {
	s.Helper()
	_, err := s.step(way, "", accepted...)
	asked, ok := errors.AsType[*drill.ApprovalError](err)
	if !ok {
		s.Fatalf("%s: want a plan to approve, got: %v", way, err)
	}
	return asked
}

func (s *stage) reportFollowsItsSchema() {
	schema, errSchema := os.ReadFile("../migration/schema/drill.json")
	raw, err := os.ReadFile(s.config.Dir + "/drill.json")
	flowstage.Must(s.T, errSchema, err, schematest.Check(schema, raw))
	parsed := schematest.New(s.T, schema)
	parsed.SameMembers(s.T, "drill", reflect.TypeFor[drill.Report](), parsed.Root)
}

func (s *stage) stray(c *cluster) {
	flowstage.Must(s.T, c.client.ProduceSync(s.Context(), &kgo.Record{Topic: topic, Value: []byte("stray")}).FirstErr())
}

func (s *stage) write(client *kgo.Client, partition int32, n int) error {
	var batch []*kgo.Record
	for range n {
		id := s.written[partition]
		s.written[partition]++
		batch = append(batch, &kgo.Record{Topic: topic, Partition: partition, Value: []byte(strconv.Itoa(id)), Timestamp: s.epoch.Add(time.Duration(id/20) * time.Millisecond)})
	}
	return client.ProduceSync(s.Context(), batch...).FirstErr()
}

// load writes to a cluster until it is told to stop, and for at least ten rounds. Every fifth
// transaction is aborted.
func (s *stage) load(c *cluster, batch int) (stop func()) {
	transactional := c.connect(s.T, kgo.TransactionalID("load"))
	running, cancel := context.WithCancel(s.Context())
	ended := make(chan error, 1)
	go func() {
		var err error
		for round := 0; err == nil && (round < 10 || running.Err() == nil); round++ {
			commit := round%5 != 3
			err = errors.Join(s.write(c.client, plain, batch), transactional.BeginTransaction(), s.write(transactional, txn, batch),
				transactional.EndTransaction(s.Context(), kgo.TransactionEndTry(commit)))
			if !commit {
				s.written[txn] -= batch
			}
			time.Sleep(50 * time.Millisecond)
		}
		ended <- err
	}()
	return func() {
		cancel()
		flowstage.Must(s.T, <-ended)
	}
}

// offsets is the oracle. It reads a whole partition, requires every record once and in order,
// and returns the offset of each.
func (s *stage) offsets(c *cluster, partition int32) (offsets []int64) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), 2*time.Minute)
	defer cancel()
	client := c.connect(s.T, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {partition: kgo.NewOffset().AtStart()}}))
	defer client.Close()
	for len(offsets) < s.written[partition] {
		fetched := client.PollFetches(ctx)
		flowstage.Must(s.T, fetched.Err())
		for _, r := range fetched.Records() {
			if string(r.Value) != strconv.Itoa(len(offsets)) {
				s.Fatalf("cluster %s, partition %d, offset %d: record %s, want %d", c.alias, partition, r.Offset, r.Value, len(offsets))
			}
			offsets = append(offsets, r.Offset)
		}
	}
	return offsets
}

func (s *stage) commit(c *cluster, group string, partition int32, at int64) {
	var offsets kadm.Offsets
	offsets.AddOffset(topic, partition, at, -1)
	flowstage.Must(s.T, c.admin.CommitAllOffsets(s.Context(), group, offsets))
}
