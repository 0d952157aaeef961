package workspace_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/advice"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

const (
	codecKey    = "producer.override.compression.type"
	passwordKey = "source.cluster.ssl.truststore.password"
)

// A service is a migration that is cut over, and whose connector copies a busy topic.
type service struct {
	*settest.Env
	t          *testing.T
	name, path string
	flink      *flinktest.Cluster
	workers    *connectrest.Client
	cutover    migration.Approval
}

func (s *service) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func newService(t *testing.T, env *settest.Env, topic string) *service {
	t.Helper()
	s := &service{Env: env, t: t, name: topic}
	s.flink, s.path = env.AddMigration(topic)
	var err error
	s.workers, err = connectrest.New(env.Worker.URL)
	s.must(err)
	t.Cleanup(s.workers.CloseIdleConnections)
	s.cutOver()
	return s
}

func (s *service) cutOver() {
	s.t.Helper()
	w := s.open()
	draft, err := w.DryRun(s.t.Context())
	s.must(err)
	s.cutover = migration.Approval{Digest: draft.Digest, By: "li"}
	_, err = w.Cutover(s.t.Context(), workspace.CutoverOptions{Approval: s.cutover})
	s.must(err)
}

// open reads the files again.
func (s *service) open(o ...workspace.Options) *workspace.Workspace {
	s.t.Helper()
	w, err := workspace.Open(s.path, append(o, s.Set.Options)[0])
	s.must(err)
	s.t.Cleanup(w.Close)
	return w
}

// edit sets keys in connector.json, and returns the function that undoes that.
func (s *service) edit(pairs ...string) (undo func()) {
	s.t.Helper()
	path := filepath.Join(filepath.Dir(s.path), "connector.json")
	before, err := os.ReadFile(path)
	s.must(err)
	var config map[string]string
	s.must(json.Unmarshal(before, &config))
	for pair := range slices.Chunk(pairs, 2) {
		config[pair[0]] = pair[1]
	}
	after, err := json.Marshal(config)
	s.must(err)
	s.must(os.WriteFile(path, after, 0o600))
	return func() { s.must(os.WriteFile(path, before, 0o600)) }
}

func (s *service) live() map[string]string {
	s.t.Helper()
	config, err := s.workers.Config(s.t.Context(), s.name)
	s.must(err)
	return config
}

// changeByHand changes the connector as curl would.
func (s *service) changeByHand(key, value string) {
	s.t.Helper()
	config := s.live()
	config[key] = value
	_, err := s.workers.ReplaceConfig(s.t.Context(), s.name, config)
	s.must(err)
}

func (s *service) dryRun(want migration.UpdateState) *migration.Update {
	s.t.Helper()
	u, err := s.open().DryRunUpdate(s.t.Context())
	if err != nil || u.State != want {
		s.t.Fatalf("the dry run gives %+v and %v, want the state %s", u, err, want)
	}
	return u
}

func (s *service) update(o ...workspace.Options) (*migration.Update, error) {
	s.t.Helper()
	return s.open(o...).Update(s.t.Context(), migration.Approval{Digest: s.dryRun(migration.UpdatePending).Digest, By: "li"})
}

func (s *service) apply() *migration.Update {
	s.t.Helper()
	u, err := s.update()
	if err != nil || u.State != migration.UpdateApplied {
		s.t.Fatalf("the update gives %+v and %v, want it applied", u, err)
	}
	return u
}

func (s *service) wantStatus(next string, drift ...string) {
	s.t.Helper()
	status, err := s.open().Status(s.t.Context())
	if s.must(err); (status.Err() != nil) != (drift != nil) {
		s.t.Errorf("the status has the error %v, want one only for drifted keys", status.Err())
	}
	if got := strings.Join(status.Next.Command, " "); got != next || !slices.Equal(status.DriftedKeys, drift) {
		s.t.Errorf("status advises %q with the drifted keys %q, want %q with %q: %q", got, status.DriftedKeys, next, drift, status.Why)
	}
}

func (s *service) repeatCutover() error {
	_, err := s.open().Cutover(s.t.Context(), workspace.CutoverOptions{Approval: s.cutover})
	return err
}

func (s *service) syncCriterion() migration.Criterion {
	s.t.Helper()
	list, err := s.open().Accept(s.t.Context(), migration.AcceptanceRequest{Between: time.Millisecond})
	if list == nil {
		s.t.Fatal(err)
	}
	return list.Points[slices.IndexFunc(list.Points, func(p migration.Criterion) bool { return p.ID == migration.AcceptNoSynchronisation })]
}

// state returns the contents of all files in the state directory.
func (s *service) state() string {
	var all bytes.Buffer
	s.must(filepath.WalkDir(filepath.Join(filepath.Dir(s.path), "state"), func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && !strings.Contains(d.Name(), "lock") {
			text, _ := os.ReadFile(path)
			all.Write(text)
		}
		return err
	}))
	return all.String()
}

func (s *service) wantRefused(what string) {
	s.t.Helper()
	before := s.live()
	u, err := s.open().DryRunUpdate(s.t.Context())
	if migration.ExitStatus(err) != migration.ExitBlocked || !strings.Contains(err.Error(), what) {
		s.t.Errorf("the dry run gives %v, want status 3 with %q", err, what)
	}
	_, err = s.open().Update(s.t.Context(), migration.Approval{Digest: u.Digest, By: "li"})
	if migration.ExitStatus(err) != migration.ExitBlocked || !maps.Equal(before, s.live()) {
		s.t.Errorf("%s: the approval gives %v, want status 3 and no change", what, err)
	}
}

func fastFlush() connecttest.Option {
	return connecttest.WithOffsetFlushInterval(time.Second)
}

// impatient shortens the time after which a config counts as not copying.
func impatient(more ...migration.Option) workspace.Options {
	return workspace.Options{Steps: append(more, migration.WithStartTimeout(4*time.Second))}
}

func TestUpdate_ChangesSettingsAndAddsATopic(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t, fastFlush()), "orders")
	before := s.state()
	s.dryRun(migration.UpdateUnchanged)
	if _, err := s.open().Update(t.Context(), migration.Approval{Digest: "any", By: "li"}); err != nil || s.state() != before {
		t.Fatalf("without a difference: %v, want success and no write", err)
	}

	s.AddTopic("payments")
	s.edit("tasks.max", "3", "topics", "orders,payments", "emit.offset-syncs.enabled", "true", "offset-syncs.topic.replication.factor", "1")
	s.wantStatus("update --dry-run")
	s.must(s.repeatCutover())
	before = s.state()
	draft := s.dryRun(migration.UpdatePending)
	if len(draft.Changes) != 4 || !slices.Equal(draft.Added, []string{"payments"}) || s.state() != before {
		t.Errorf("the dry run gives %+v, want four changes, the new topic and no write", draft)
	}
	if _, err := s.open().Update(t.Context(), s.cutover); !errors.Is(err, migration.ErrApproval) {
		t.Errorf("another digest gives %v, want ErrApproval", err)
	}
	began := time.Now()
	if u := s.apply(); !u.Copied || s.live()["tasks.max"] != "3" || time.Since(began) < 2*time.Second {
		t.Errorf("the update gives %+v after %s, want copies with three tasks that were observed for two seconds", u, time.Since(began))
	}
	if u, err := s.open().Update(t.Context(), migration.Approval{Digest: draft.Digest, By: "li"}); err != nil || u.State != migration.UpdateUnchanged {
		t.Errorf("the same approval again gives %+v and %v, want no change", u, err)
	}

	s.wantStatus("watch")
	proof, err := s.open().Watch(t.Context(), workspace.WatchOptions{})
	if s.must(err); len(proof.Partitions) != 2*settest.Partitions || proof.Repeated > 0 {
		t.Errorf("the proof has %d partitions and %d duplicates, want both topics and none", len(proof.Partitions), proof.Repeated)
	}
	s.must(s.repeatCutover())
	if c := s.syncCriterion(); c.State != migration.Verified {
		t.Errorf("accept gives %+v, want the approved offset syncs verified", c)
	}
	s.CheckCopy("payments", s.Target, "payments")
	s.CheckCopy("orders", s.Target, "orders")

	var log bytes.Buffer
	s.edit("tasks.max", "4") // an edit that is not applied does not hold up the rollback
	w := s.open(workspace.Options{Logger: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))})
	back, err := w.Rollback(t.Context(), workspace.RollbackOptions{
		NewSavepoint: filepath.Join(t.TempDir(), "back"), FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "li", "it has finished"),
	})
	if s.must(err); len(back.Offsets.Partitions) != settest.Partitions || !strings.Contains(log.String(), "payments: the rollback stops their copy") {
		t.Errorf("the rollback returns %+v and logs %q, want only orders, and a warning about payments", back.Offsets.Partitions, &log)
	}
	s.dryRun(migration.UpdateNotCopying)
	report, err := w.Report(t.TempDir())
	s.must(err)
	text, err := json.Marshal(report)
	s.must(err)
	if !bytes.Contains(text, []byte("config updated, approved by li")) {
		t.Error("the report lacks the update")
	}
	bundle, err := w.Evidence(filepath.Join(t.TempDir(), "evidence.tar"))
	s.must(err)
	if _, err := bundle.Audit(); errors.Is(err, migration.ErrEvidence) {
		t.Error(err)
	}
}

func TestUpdate_RefusesWhatLosesOrMisplacesRecords(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	other := strings.Join(s.Kafka("other-cluster").ListenAddrs(), ",")
	s.CreateTopic(s.Source, "filled")
	s.CreateTopic(s.Target, "filled")
	s.CreateTopic(s.Source, "payments")
	producer, err := kgo.NewClient(kgo.SeedBrokers(s.Target.ListenAddrs()...))
	s.must(err)
	defer producer.Close()
	s.must(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "filled"}).FirstErr())

	isolation := map[bool]string{true: "read_uncommitted", false: "read_committed"}[s.live()["source.consumer.isolation.level"] == "read_committed"]
	for _, c := range [][3]string{
		{"source.cluster.alias", "another", "connector/unsafe-update source.cluster.alias"},
		{"connector.class", "org.apache.kafka.connect.mirror.MirrorHeartbeatConnector", "connector/unsafe-update connector.class"},
		{"offsets.storage.topic", "elsewhere", "connector/unsafe-update offsets.storage.topic"},
		{"replication.policy.class", "org.apache.kafka.connect.mirror.DefaultReplicationPolicy", "other target names"},
		{"source.cluster.bootstrap.servers", other, "points to cluster other-cluster"},
		{"target.cluster.bootstrap.servers", other, "points to cluster other-cluster"},
		{"producer.override.bootstrap.servers", other, "writes to cluster other-cluster"},
		{"source.consumer.isolation.level", isolation, "config/isolation"},
		{"topics", "payments", "connector/topic-removed orders"},
		{"topics", "orders,filled", "the target topic filled already has records"},
		{"topics.exclud", "audit", "config/unknown-key"},
		{"tasks.max", "many", "tasks.max"},
	} {
		undo := s.edit(c[0], c[1])
		s.wantRefused(c[2])
		undo()
	}

	s.Edit(s.path, "\nflink:\n", "\nrename: {orders: other}\nflink:\n")
	s.wantRefused("other target names")
	undo := s.edit("topics", "orders,payments")
	s.Edit(s.path, "{orders: other}", "{payments: paid}")
	if text, _ := os.ReadFile(s.path); bytes.Contains(text, []byte("\ntopics:")) {
		s.Edit(s.path, "\ntopics: [", "\ntopics: [payments, ")
	}
	s.wantRefused("its target topic paid does not exist")
	s.CreateTopic(s.Target, "paid")
	s.dryRun(migration.UpdatePending)

	s.must(s.workers.Stop(t.Context(), s.name))
	_, err = s.workers.AwaitStopped(t.Context(), s.name)
	s.must(err)
	if _, err := s.open().UpdateWith(t.Context(), migration.UpdateOptions{Unattended: true}); !errors.Is(err, migration.ErrApproval) {
		t.Errorf("an unattended update of a stopped connector gives %v, want ErrApproval", err)
	}
	next, _ := offsetmap.Next(5)
	write, _ := next.Write()
	stale, err := connectrest.MirrorSourceWrites(s.live()["source.cluster.alias"], map[offsetmap.TopicPartition]offsetmap.Write{{Topic: "payments"}: write})
	s.must(err)
	s.must(s.workers.AlterOffsetsInParts(t.Context(), s.name, stale))
	s.must(s.workers.Resume(t.Context(), s.name))
	for status := (connectrest.Status{}); status.Connector.State != connectrest.StateRunning; time.Sleep(10 * time.Millisecond) {
		status, err = s.workers.Status(t.Context(), s.name)
		s.must(err)
	}
	s.wantRefused("stale offsets")

	undo()
	s.Edit(s.path, "rename: {payments: paid}\n", "")
	s.Edit(s.path, strings.Join(s.Source.ListenAddrs(), ","), other)
	undo = s.edit("source.cluster.bootstrap.servers", other)
	s.wantRefused("connect to cluster other-cluster")
	undo()
	s.Edit(s.path, "\nconnector:\n  name: \"", "\nconnector:\n  name: \"another-")
	s.edit("name", "another-orders")
	s.wantRefused(`the plan is for connector "orders"`)
}

func TestUpdate_RestoresOrApprovesAChangeByHand(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t, fastFlush()), "orders")
	planned := s.live()
	s.changeByHand(codecKey, "gzip")
	s.wantStatus("update --dry-run", codecKey)
	var log bytes.Buffer
	_, err := s.open(workspace.Options{Logger: slog.New(slog.NewTextHandler(&log, nil))}).Watch(t.Context(), workspace.WatchOptions{})
	if s.must(err); !strings.Contains(log.String(), "differs from the approved one in "+codecKey+`"`) {
		t.Errorf("watch logs %q, want the changed key", &log)
	}
	if c := s.syncCriterion(); len(c.Open) != 1 || !strings.HasSuffix(c.Open[0], " in "+codecKey) || !strings.Contains(c.Next, "update") {
		t.Errorf("accept gives %+v, want only the changed key, and the advice to update", c)
	}
	if next := advice.Of(s.repeatCutover()).Next; !strings.Contains(next, "DryRunUpdate") {
		t.Errorf("a repeated cutover advises %q, want the update", next)
	}
	if u := s.apply(); !slices.Equal(u.Drift, []string{codecKey}) || !maps.Equal(s.live(), planned) {
		t.Errorf("the update gives %+v, want the planned config restored", u)
	}

	s.changeByHand(codecKey, "gzip")
	s.edit(codecKey, "gzip")
	s.Idle("orders")
	if u := s.apply(); len(u.Changes) > 0 {
		t.Errorf("the update gives %+v, want only an approval", u)
	}
	s.wantStatus("accept")

	s.changeByHand("target.cluster.alias", "another")
	s.edit("target.cluster.alias", "another")
	s.wantRefused("connector/unsafe-update target.cluster.alias")
}

func TestUpdate_RestoresTheOldConfigUnlessTheNewOneCopies(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	old := s.live()
	s.AddTopic("payments")
	s.Idle("payments")
	s.edit("topics", "orders,payments")
	silence := s.Worker.Inject(connecttest.SilencePartition{Topic: "payments", Partition: 1})
	_, err := s.update(impatient())
	if !errors.Is(err, migration.ErrNoProgress) || !strings.Contains(err.Error(), "waiting in payments-1,") || !maps.Equal(s.live(), old) {
		t.Fatalf("got %v, want ErrNoProgress for the stalled partition, and the old config", err)
	}
	if status, err := s.workers.Status(t.Context(), s.name); err != nil || len(status.Tasks) == 0 || status.Tasks[0].State != connectrest.StateRunning {
		t.Errorf("got %+v and %v, want the restored tasks to run", status, err)
	}
	s.wantStatus("update --dry-run")

	silence.Remove()
	s.Idle("orders")
	s.apply() // although the first attempt has left records and offsets of the new topic
	s.edit("tasks.max", "4")
	if u := s.apply(); u.Copied {
		t.Error("the update claims to have seen copies of an idle source")
	}
	s.CheckCopy("payments", s.Target, "payments")
	s.CheckCopy("orders", s.Target, "orders")
}

func TestUpdate_RestoresASecretThatDoesNotCopy(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	s.edit(passwordKey, "right")
	s.apply()
	old := s.live()
	s.Worker.Inject(connecttest.SilencePartition{Topic: "orders"})
	s.edit(passwordKey, "wrong")
	if _, err := s.update(impatient()); !errors.Is(err, migration.ErrNoProgress) || !maps.Equal(s.live(), old) {
		t.Errorf("got %v and the config %v, want ErrNoProgress and the old secret", err, s.live())
	}
}

func TestSet_UpdateRefusesADirectoryWithoutMigrations(t *testing.T) {
	t.Parallel()
	if _, err := (workspace.Set{Dir: t.TempDir()}).Update(t.Context(), migration.Approval{Digest: "none", By: "li"}); migration.ExitStatus(err) != 2 {
		t.Errorf("an empty directory gives %v, want a usage error", err)
	}
}

func TestUpdate_ApprovesASecretOnlyOnce(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	s.edit(passwordKey, "first")
	s.apply()
	s.edit(passwordKey, "second")
	digest := s.dryRun(migration.UpdatePending).Digest
	s.edit(passwordKey, "third")
	if u := s.apply(); u.Digest != digest {
		t.Error("the digest depends on the secret, so it can be used to guess it")
	}
	s.edit(passwordKey, "fourth")
	if _, err := s.open().Update(t.Context(), migration.Approval{Digest: digest, By: "li"}); !errors.Is(err, migration.ErrApproval) {
		t.Errorf("a used approval gives %v, want ErrApproval", err)
	}
}

func TestSet_UpdateAppliesAllDifferencesWithOneDigest(t *testing.T) {
	t.Parallel()
	env := settest.Start(t)
	a, b, refused := newService(t, env, "a"), newService(t, env, "b"), newService(t, env, "c")
	env.AddMigration("running")
	a.edit("tasks.max", "1", codecKey, "gzip")
	b.edit(codecKey, "gzip", "taks.max", "3")
	undo := refused.edit("source.cluster.alias", "another")
	_, digest, err := env.Set.DryRunUpdate(t.Context())
	if migration.ExitStatus(err) != migration.ExitBlocked {
		t.Fatalf("the dry run gives %v, want status 3", err)
	}
	if _, err := env.Set.Update(t.Context(), a.cutover); !errors.Is(err, migration.ErrApproval) || a.live()[codecKey] == "gzip" {
		t.Fatalf("another digest gives %v, want ErrApproval and no change", err)
	}

	a.apply() // as if the update of the set was killed here
	approval := migration.Approval{Digest: digest, By: "li"}
	var log strings.Builder
	env.Set.Options.Logger = slog.New(slog.NewTextHandler(&log, nil))
	results, err := env.Set.Update(t.Context(), approval)
	if n := strings.Count(log.String(), "taks.max is an unknown key"); n != 1 {
		t.Errorf("got the warning %d times, want it once:\n%s", n, &log)
	}
	var states []migration.UpdateState
	for _, r := range results {
		states = append(states, r.Value.State)
	}
	want := []migration.UpdateState{migration.UpdateUnchanged, migration.UpdateApplied, migration.UpdatePending, migration.UpdateNotCopying}
	if migration.ExitStatus(err) != migration.ExitBlocked || !slices.Equal(states, want) {
		t.Errorf("got %v and %v, want %v and status 3", states, err, want)
	}
	undo()
	if _, err := env.Set.Update(t.Context(), approval); err != nil {
		t.Errorf("the same approval again gives %v, want success", err)
	}
}

func TestUpdate_DryRunKnowsWhatTheWorkersRefuse(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t, fastFlush(), connecttest.WithOverridePolicy(connecttest.OverrideNone)), "orders")
	s.edit("producer.override.linger.ms", "50")
	if _, err := s.open().DryRunUpdate(t.Context()); migration.ExitStatus(err) != migration.ExitBlocked || !strings.Contains(err.Error(), "config/refused") {
		t.Errorf("got %v, want the workers' refusal", err)
	}
}

func TestUpdate_SaysThatTheProducersLoginNeedsARestartOfTheWorkers(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t, fastFlush()), "orders")
	s.edit("flinkmm2.restart", "today")
	if notes := fmt.Sprint(s.dryRun(migration.UpdatePending).Notes); strings.Contains(notes, "restart the workers") {
		t.Errorf("without a login, the notes are %s", notes)
	}
	s.edit("target.cluster.sasl.jaas.config", "${file:/etc/secrets:target}")
	if notes := fmt.Sprint(s.dryRun(migration.UpdatePending).Notes); !strings.Contains(notes, "restart the workers") {
		t.Errorf("with a login, the notes are %s", notes)
	}
}
