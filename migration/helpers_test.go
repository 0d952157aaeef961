package migration_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func TestMain(m *testing.M) {
	harness.Setup(24)
	m.Run()
}

// oldGroup is the group of the old job, whose offsets the plan has recorded.
const oldGroup = "copy-orders"

// fixture is a migration that was started, has copied everything, and is ready for a
// rollback. orders-0 had C = 20 of 50 records, and orders-1 was at its end offset 32.
// orders-2 is empty and was never read.
type fixture struct {
	*testing.T
	source, target *side
	connect        *connectrest.Client
	worker         *connecttest.Worker
	journal        *journal.File
	steps          *migration.Migration
	plan           *offsetmap.Plan
	offsets        *migration.FailbackOffsets
	checkpoint     int64  // of the savepoint that plans are made from
	group          string // the group that plans check
	options        []migration.Option
	changes        map[string]string             // of the connector's config
	otherConnect   migration.Connect             // instead of a client of the worker
	maxDuplicates  *offsetmap.Attestation[int64] // instead of the attested maxDuplicates, which is 0

	*clock
}

// fastConnect shortens the wait for an in-memory worker's offsets to be stable.
type fastConnect struct{ *connectrest.Client }

func (h fastConnect) AwaitStableOffsets(ctx context.Context, name string, _, within time.Duration) ([]connectrest.Offset, error) {
	return h.Client.AwaitStableOffsets(ctx, name, 20*time.Millisecond, within)
}

// clock is a fake clock, so that tests need not wait.
type clock struct {
	mu       sync.Mutex
	ahead    time.Duration
	whenIdle func() // runs once, while a step waits for stable offsets
}

type side struct {
	*kfake.Cluster
	client *kgo.Client
	admin  *kadm.Client
	wrote  map[int32]int // records, by partition
}

func newSide(t *testing.T, id string) *side {
	t.Helper()
	c, err := fakekafka.NewCluster(kfake.NumBrokers(2), kfake.ClusterID(id), kfake.SeedTopics(3, "orders"),
		kfake.BrokerConfigs(map[string]string{"offset.metadata.max.bytes": "4096"}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	client, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.RetryTimeout(time.Second))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return &side{c, client, kadm.NewClient(client), map[int32]int{}}
}

// produce writes the next records of a partition, which are the same on either side.
func (s *side) produce(t *testing.T, partition int32, n int) {
	t.Helper()
	for range n {
		r := &kgo.Record{
			Topic: "orders", Partition: partition, Value: fmt.Appendf(nil, "order %d-%d", partition, s.wrote[partition]),
			Timestamp: began.Add(time.Duration(s.wrote[partition]) * time.Millisecond),
		}
		s.wrote[partition]++
		if err := s.client.ProduceSync(t.Context(), r).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

// began is the time of the first record of each partition.
var began = time.Now()

const flushTimeout = 2 * time.Second

// newestWorker is the version of the worker of most tests.
const newestWorker = "4.3.1"

// prepared is a migration before its first step: both clusters, and a worker.
func prepared(t *testing.T) *fixture {
	t.Helper()
	return preparedOn(t, newestWorker, nil)
}

// preparedOn is prepared on a worker of a version, with changes of the connector's
// config; an empty value removes a key.
func preparedOn(t *testing.T, version string, changes map[string]string, more ...connecttest.Option) *fixture {
	t.Helper()
	w := preparedEmpty(t, version, changes, more...)
	w.source.produce(t, 0, 50)
	w.source.produce(t, 1, 32)
	w.target.produce(t, 0, 20)
	w.target.produce(t, 1, 32)
	return w
}

// preparedEmpty is preparedOn without records.
func preparedEmpty(t *testing.T, version string, changes map[string]string, more ...connecttest.Option) *fixture {
	t.Helper()
	w := &fixture{T: t, clock: &clock{}, changes: changes, source: newSide(t, "the-source"), target: newSide(t, "the-target")}
	worker, err := connecttest.NewWorker(t.Context(), w.target.ListenAddrs(), append(more, connecttest.WithOffsetFlushInterval(50*time.Millisecond), connecttest.WithVersion(version))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(worker.Close)
	w.worker = worker
	if w.connect, err = connectrest.New(worker.URL); err != nil {
		t.Fatal(err)
	}
	w.journal = journal.NewFile(filepath.Join(t.TempDir(), "journal.jsonl"))
	w.steps = w.migration(w.source.admin)
	return w
}

// started brings a migration up to a connector that has copied everything.
func started(t *testing.T, changes ...func(*fixture)) *fixture {
	t.Helper()
	w := prepared(t)
	for _, change := range changes {
		change(w)
	}
	ctx := t.Context()
	if _, err := w.steps.Create(ctx); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	w.applyAndStart("test")
	if _, err := w.steps.Watch(ctx, w.plan, migration.WatchOptions{Within: time.Minute}); err != nil {
		t.Fatal(err)
	}
	return w
}

// applyAndStart applies the plan and starts the connector with an approval.
func (w *fixture) applyAndStart(by string) {
	w.Helper()
	if _, err := w.steps.Apply(w.Context(), w.plan); err != nil {
		w.Fatal(err)
	}
	if _, err := w.steps.Start(w.Context(), w.plan, migration.Approval{Digest: w.plan.Digest, By: by}); err != nil {
		w.Fatal(err)
	}
}

// rolledBack is like started, followed by a rollback.
func rolledBack(t *testing.T) *fixture {
	t.Helper()
	w := started(t)
	w.rollBackAgain()
	return w
}

func (w *fixture) migration(source migration.Admin) *migration.Migration {
	w.Helper()
	return w.migrationWith(source, w.journal)
}

// migrationWith is a Migration over the given client and journal.
func (w *fixture) migrationWith(source migration.Admin, journal journal.Journal) *migration.Migration {
	w.Helper()
	m, err := migration.New(migration.Config{
		Source:  migration.Cluster{Admin: source, Options: w.source.client.Opts()},
		Target:  migration.Cluster{Admin: w.target.admin, Options: w.target.client.Opts()},
		Connect: w.client(), Connector: "mm2", Journal: journal,
		ConnectorConfig: w.config(),
	}, append([]migration.Option{migration.WithClock(w.now, w.sleep), migration.WithFlushTimeout(flushTimeout), migration.WithReadBackTimeout(10 * time.Second)}, w.options...)...)
	if err != nil {
		w.Fatal(err)
	}
	return m
}

// client returns the fixture's Connect client.
func (w *fixture) client() migration.Connect {
	if w.otherConnect != nil {
		return w.otherConnect
	}
	return fastConnect{w.connect}
}

// config returns the connector's config with the fixture's changes.
func (w *fixture) config() connectrest.Config {
	config := mirrorConfig(w.source.ListenAddrs(), w.target.ListenAddrs(), "orders")
	for key, value := range w.changes {
		if config[key] = value; value == "" {
			delete(config, key)
		}
	}
	return config
}

func (w *clock) now() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Now().Add(w.ahead)
}

// sleep advances the clock by d, and sleeps briefly in real time.
func (w *clock) sleep(ctx context.Context, d time.Duration) error {
	w.mu.Lock()
	w.ahead += d
	idle := w.whenIdle
	if d > flushTimeout {
		w.whenIdle = nil
	} else {
		idle = nil
	}
	w.mu.Unlock()
	if idle != nil {
		idle()
	}
	time.Sleep(min(d, 10*time.Millisecond))
	return ctx.Err()
}

func (w *fixture) makePlan() { w.makePlanFrom("20", "32") }

// makePlanFrom makes a plan that records the old group's committed offsets, and uses it as
// the current plan.
func (w *fixture) makePlanFrom(c0, c1 string) {
	w.Helper()
	plan, err := w.planFrom(w.steps, c0, c1)
	if err != nil {
		w.Fatal(err)
	}
	body := plan.Body
	body.Group, body.Rows = &offsetmap.Group{ID: oldGroup}, slices.Clone(body.Rows)
	if w.maxDuplicates != nil {
		body.Attestations.MaxDuplicates = w.maxDuplicates
	}
	body.Rows[0].Group, body.Rows[1].Group = offset(w.T, "18"), offset(w.T, "32")
	if w.plan, err = offsetmap.Seal(body); err != nil {
		w.Fatal(err)
	}
	entries, err := w.journal.Read(w.Context())
	if err != nil {
		w.Fatal(err)
	}
	w.writeJournal(journal.Entry{Act: "plan", Phase: journal.PhaseDone, Plan: w.plan.Digest, Savepoint: entries[len(entries)-1].Savepoint})
}

// planFrom makes a plan by the given steps, from a savepoint that holds c0 and c1.
func (w *fixture) planFrom(steps *migration.Migration, c0, c1 string) (*offsetmap.Plan, error) {
	w.Helper()
	return steps.MakePlan(w.Context(), w.requestFrom(c0, c1))
}

// requestFrom is what a plan is made from, for a savepoint that holds c0 and c1.
func (w *fixture) requestFrom(c0, c1 string) migration.PlanRequest {
	w.Helper()
	position := func(p int32, next string) offsetmap.Position {
		one := offsetmap.Position{Topic: "orders", Partition: p, Unread: offsetmap.Earliest}
		if next != "" {
			one.Next, one.Unread = offset(w.T, next), 0
		}
		return one
	}
	return migration.PlanRequest{
		Group: w.group,
		Snapshot: &flinkstate.Snapshot{
			Location: "savepoint-test/_metadata", MetadataVersion: 4, CheckpointID: w.checkpoint, Kind: flinkstate.KindStopWithSavepoint,
			Files:     []flinkstate.File{{Name: "_metadata", Size: 1, SHA256: fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%d: %s, %s", w.checkpoint, c0, c1)))}},
			Operators: []flinkstate.Operator{{ID: "30198ea1e33432d6307d761dd131f28a", Parallelism: 1, MaxParallelism: 128}},
			Sources: []flinkstate.Source{{
				OperatorID: "30198ea1e33432d6307d761dd131f28a", Kind: flinkstate.KafkaSource, Parallelism: 1, Discovery: flinkstate.DiscoveryFinished,
				Partitions: []offsetmap.Position{position(0, c0), position(1, c1), position(2, "")},
			}},
		},
		Attestations: attested(),
	}
}

func offset(t *testing.T, text string) (o offsetmap.NextOffset) {
	t.Helper()
	if err := o.UnmarshalJSON([]byte(text)); err != nil {
		t.Fatal(err)
	}
	return o
}

// commitToGroup commits the rollback offsets to a group, attesting that Flink has stopped.
func (w *fixture) commitToGroup(group string, accept ...offsetmap.Acceptance) (*migration.CommittedBoundary, error) {
	return w.steps.CommitBoundary(w.Context(), w.plan, w.offsets, migration.GroupFailback{
		Group: group, FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "ana", "flink list is empty"), Acceptances: accept,
	})
}

func accept(check, scope string) offsetmap.Acceptance {
	return offsetmap.Acceptance{Check: check, Scope: scope, By: "ana", Reason: "known"}
}

// commit commits offsets of orders from outside, partition by partition.
func (w *fixture) commit(group string, at ...int64) {
	w.Helper()
	var offsets kadm.Offsets
	for p, o := range at {
		offsets.AddOffset("orders", int32(p), o, -1)
	}
	if err := w.source.admin.CommitAllOffsets(w.Context(), group, offsets); err != nil {
		w.Fatal(err)
	}
}

// groupOffsets returns the group's committed offsets, such as "50/32/0" with "-" for none, and the
// metadata of the first offset.
func (w *fixture) groupOffsets(group string) (offsets, note string) {
	w.Helper()
	fetched, err := w.source.admin.FetchOffsets(w.Context(), group)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		w.Fatal(err)
	}
	var parts []string
	for p := range int32(3) {
		text := "-"
		if o, ok := fetched.Lookup("orders", p); ok && o.At >= 0 {
			text = offsetText(o.At)
		}
		parts = append(parts, text)
	}
	first, _ := fetched.Lookup("orders", 0)
	return strings.Join(parts, "/"), first.Metadata
}

func offsetText(v int64) string {
	o, err := offsetmap.Next(v)
	if err != nil {
		return err.Error()
	}
	return o.String()
}

// wantRefused checks an error's check IDs, scopes and exit status, and that the group's offsets
// are unchanged.
func (w *fixture) wantRefused(err error, status int, want ...string) {
	w.Helper()
	var findings []offsetmap.Finding
	var blocked *offsetmap.BlockedError
	var refusal *migration.RefusedError
	switch {
	case errors.As(err, &blocked):
		findings = blocked.Findings
	case errors.As(err, &refusal):
		findings = refusal.Findings
	}
	var got []string
	for _, f := range findings {
		got = append(got, strings.TrimSpace(f.Check+" "+f.Scope))
	}
	slices.Sort(want)
	slices.Sort(got)
	if !slices.Equal(got, want) {
		w.Errorf("refused for %q, want %q: %v", got, want, err)
	}
	if err == nil || !namesOperationOnce(err.Error()) {
		w.Errorf("the error does not say once whose it is: %v", err)
	}
	if got := migration.ExitStatus(err); got != status {
		w.Errorf("exit status %d, want %d: %v", got, status, err)
	}
}

// namesOperationOnce reports whether an error text names its operation exactly once. Flags that
// a remedy names do not count.
func namesOperationOnce(text string) bool {
	n := 0
	if strings.HasPrefix(text, "old-savepoint") {
		n++
	}
	for _, op := range []string{"commit-boundary", "rewrite-savepoint", "hand-back"} {
		n += strings.Count(strings.ReplaceAll(text, "--"+op, ""), op)
	}
	return n == 1
}

// failbackPhases returns the phases of the journal's failback entries, such as "begin" and "done".
func (w *fixture) failbackPhases() (out []string) {
	w.Helper()
	entries, err := w.journal.Read(w.Context())
	if err != nil {
		w.Fatal(err)
	}
	for _, e := range entries {
		if slices.Contains([]string{"hand-back", "commit-boundary", "rewrite-savepoint"}, e.Act) {
			out = append(out, string(e.Phase))
		}
	}
	return out
}

// forSubtest returns a copy of the fixture for a subtest, with its own copy of the journal.
func (w *fixture) forSubtest(t *testing.T) *fixture {
	t.Helper()
	part := *w
	part.T = t
	entries, err := w.journal.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	part.journal = journal.NewFile(filepath.Join(t.TempDir(), "journal.jsonl"))
	for _, e := range entries {
		if err := part.journal.Append(t.Context(), e); err != nil {
			t.Fatal(err)
		}
	}
	part.steps = part.migration(w.source.admin)
	_, _ = w.source.admin.DeleteGroups(t.Context(), oldGroup) // the group may not exist
	part.commit(oldGroup, 18, 32)                             // as the plan has recorded
	return &part
}

func mirrorConfig(source, target []string, topics string) connectrest.Config {
	const bytes = "org.apache.kafka.connect.converters.ByteArrayConverter"
	return connectrest.Config{
		"connector.class":                   "org.apache.kafka.connect.mirror.MirrorSourceConnector",
		"tasks.max":                         "2",
		"source.cluster.alias":              "source",
		"target.cluster.alias":              "target",
		"source.cluster.bootstrap.servers":  strings.Join(source, ","),
		"target.cluster.bootstrap.servers":  strings.Join(target, ","),
		"topics":                            topics,
		"replication.policy.class":          "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
		"emit.offset-syncs.enabled":         "false",
		"sync.topic.configs.enabled":        "false",
		"sync.topic.acls.enabled":           "false",
		"source.consumer.auto.offset.reset": "earliest",
		"key.converter":                     bytes,
		"value.converter":                   bytes,
		"header.converter":                  bytes,
	}
}

func attested() offsetmap.Attestations {
	const by, reason = "test", "the test made it so"
	return offsetmap.Attestations{
		CopyOnly:       offsetmap.Attest(true, by, reason),
		FlinkStopped:   offsetmap.Attest(offsetmap.StoppedWithSavepoint, by, reason),
		AutoRestartOff: offsetmap.Attest(true, by, reason),
		SinkGuarantee:  offsetmap.Attest(offsetmap.SinkAtLeastOnce, by, reason),
		Isolation:      offsetmap.Attest(offsetmap.ReadUncommitted, by, reason),
		RollbackWindow: offsetmap.Attest("1h", by, reason),
		MaxDuplicates:  offsetmap.Attest(int64(0), by, reason),
		Confirm: offsetmap.Confirmations{
			FlinkVersions:     offsetmap.Attest("Flink 1.20", by, reason),
			SinkEvidence:      offsetmap.Attest("the output of flink stop", by, reason),
			ClustersAndTopics: offsetmap.Attest("the-source to the-target", by, reason),
			TargetNames:       offsetmap.Attest(offsetmap.SameNames, by, reason),
			Image:             offsetmap.Attest("the worker in this process", by, reason),
			Kubernetes:        offsetmap.Attest("none", by, reason),
			Limits:            offsetmap.Attest("a pause of 10m", by, reason),
		},
	}
}
