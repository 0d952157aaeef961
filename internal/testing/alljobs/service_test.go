//go:build e2e && service

package alljobs

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A site is a directory of connectors in service, with its servers and its watching process.
type site struct {
	*stage
	second         *lab.Worker
	connect        *connectrest.Client // for changes by hand
	source, target *kadm.Client
	routes         []route
	flink          map[string]*flinktest.Cluster // by migration

	metrics string
	watcher *daemon
}

const password = "correct-horse"

// TestConnectorsInService takes one directory through the events of a first year. After each, all alerts must end, no
// other alert may have fired, and a plain consumer must find every record. Each event also runs alone.
func TestConnectorsInService(t *testing.T) {
	s := startSite(t, 1)
	defer s.holdServers()
	s.cutOver(100_000)
	for _, name := range []string{"orders", "payments", "clicks"} {
		s.deleteState(name)
	}
	s.goThrough(t, []event{
		{"fresh clone", (*operator).useFreshClone},
		{"renamed migration", (*operator).renameMigration},
		{"copied migration", (*operator).copyMigration},
		{"missing files", (*operator).loseFiles},
		{"canceled rollback", (*operator).cancelRollback},
		{"recreated topic", (*operator).recreateTopic},
		{"deleted topic and lost records", (*operator).deleteTopic},
		{"failed task", (*operator).failTaskOnce},
		{"task that keeps failing", (*operator).failTaskAlways},
		{"deleted connector", (*operator).deleteConnector},
		{"new copy until its end", (*operator).startAndEndCopy},
		{"new topic with reset to latest", (*operator).addTrimmedTopic},
		{"wrong password", (*operator).changePassword},
		{"old job at another address", (*operator).restartOldJob},
		{"dead worker", (*operator).killWorker},
		{"dead workers", (*operator).killAllWorkers},
	})
}

type event struct {
	name   string
	handle func(*operator)
}

// goThrough starts the watching process, and lets an operator handle each event.
func (s *site) goThrough(t *testing.T, events []event) {
	s.restartWatcher("--apply")
	p := startPrometheus(t, s.metrics, s.scaledRules())
	p.await("the proven migrations", `count(flinkmm2_stage{stage="proven"}) == 4`)
	began := time.Now()
	for _, event := range events {
		isRepaired := true
		t.Run(event.name, func(t *testing.T) {
			isRepaired = false
			own := *s.stage
			own.T = t
			o := &operator{stage: &own, site: s, prometheus: prometheus{t, p.url}, began: began}
			event.handle(o)
			o.checkAlerts()
			began = time.Now()
			o.checkCount()
			isRepaired = true
		})
		if !isRepaired {
			break // the fault would raise alerts during the next event
		}
	}
	t.Logf("$ flinkmm2 -f %s watch --follow --apply\n%s", directory, s.watcher.output())
}

// startSite starts two workers, and two clusters in which each broker has a replica of every partition.
func startSite(t *testing.T, brokers int) *site {
	lab.Require(t, lab.Promtool)
	replicas := strconv.Itoa(brokers)
	// The rebalance delay is longer than the wait of the alert about a lost worker, so that this alert can be seen.
	worker := lab.Properties{
		"session.timeout.ms": "6000", "heartbeat.interval.ms": "1000", "scheduled.rebalance.max.delay.ms": "35000", "offset.flush.timeout.ms": "2000",
		"config.storage.replication.factor": replicas, "offset.storage.replication.factor": replicas, "status.storage.replication.factor": replicas,
	}
	broker := lab.Properties{
		"default.replication.factor": replicas, "offsets.topic.replication.factor": replicas,
		"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
	}
	s := newSite(t, lab.Options{
		Worker: worker, OffsetFlushInterval: round,
		Users: map[string]string{"mm2": password, "rotated": password}, Source: broker, Target: broker, ExtraNodes: brokers - 1,
	})
	s.second = s.StartWorker(t, lab.WorkerOptions{Properties: worker, OffsetFlushInterval: round})
	return s
}

// newSite starts the servers, and allows their users to do everything with the source topics.
func newSite(t *testing.T, o lab.Options) *site {
	s := &site{stage: newStage(t, o), metrics: harness.ClosedAddress(t), flink: map[string]*flinktest.Cluster{}}
	var err error
	s.connect, err = connectrest.New(s.Worker.RESTURL)
	must(t, err)
	s.source = kadm.NewClient(client(t, s.Source))
	s.target = kadm.NewClient(client(t, s.Target))
	t.Cleanup(s.source.Close)
	t.Cleanup(s.target.Close)
	principals := []string{"User:ANONYMOUS"}
	for user := range o.Users {
		principals = append(principals, "User:"+user)
	}
	s.permit(t, kadm.NewACLs().Topics("*").Allow(principals...).Operations(kadm.OpAll))
	return s
}

// permit creates ACLs on the source.
func (s *site) permit(t testing.TB, acls *kadm.ACLBuilder) {
	created, err := s.source.CreateACLs(t.Context(), acls.ResourcePatternType(kadm.ACLPatternLiteral))
	must(t, err)
	must(t, created[0].Err)
}

// flags returns the flags of init that name the clusters and both workers.
func (s *site) flags() []string { return append(s.clusterFlags(), "--connect", s.second.RESTURL) }

// startJob runs a job on an in-memory Flink cluster of its own.
func (s *stage) startJob(j *job, atLatest bool) *flinktest.Cluster {
	cluster, err := flinktest.NewCluster(s.T.Context(), flinktest.Config{
		Name: j.sources()[0], Source: []string{s.Source.Bootstrap}, Target: []string{s.Target.Bootstrap}, Topics: j.sources(),
		SavepointDir: s.T.TempDir(), StartAtLatest: atLatest,
		Change: func(r *kgo.Record) bool {
			if j.To != "" {
				r.Topic = j.To
			}
			return true
		},
	})
	must(s.T, err)
	s.T.Cleanup(cluster.Close)
	must(s.T, cluster.CatchUp(s.T.Context()))
	return cluster
}

// cutOver replaces four jobs. The rollback window of the clicks has passed, and the ledger has its own limit on duplicates.
func (s *site) cutOver(ledgerDuplicates int) {
	jobs := []*job{
		{From: "orders", To: "orders_dr"},
		{Topics: []string{"payments", "refunds"}},
		{From: "clicks"},
		{From: "ledger"},
	}
	s.prepare(tick, jobs...)
	s.routes = routesOf(jobs...)
	args := []string{"-f", directory, "init", "--all"}
	for _, j := range jobs {
		cluster := s.startJob(j, false)
		s.flink[j.sources()[0]] = cluster
		args = append(args, "--flink", cluster.URL)
	}
	s.Run(0, append(args, s.flags()...)...)
	shared := filepath.Join(directory, "shared.yaml")
	s.Attest(shared)
	s.Edit(shared, "maxDuplicates: {value: ", "maxDuplicates: {value: 100000} # instead of ")
	s.Write(shared, s.Read(shared)+"window: 1s\n")
	for _, file := range s.migrations(directory) {
		s.Edit(file, "flushTimeout: 30s", "flushTimeout: 2s")
	}
	s.Edit(fileOf("clicks"), "  isolation: {", "  rollbackWindow: {value: 1s}\n  isolation: {")
	s.Edit(fileOf("ledger"), "  isolation: {", fmt.Sprintf("  maxDuplicates: {value: %d}\n  isolation: {", ledgerDuplicates))
	s.configure("payments", map[string]string{"tasks.max": "4"}) // so that both workers have some
	s.Run(0, "-f", directory, "cutover", "--by", "li", "--approve", s.Digest(s.Run(0, "-f", directory, "cutover", "--dry-run")))
}

func (s *stage) deleteState(name string) {
	must(s.T, os.RemoveAll(filepath.Join(s.Dir, pathOf(name), "state")))
}

func (s *site) restartWatcher(flags ...string) {
	if s.watcher != nil {
		s.watcher.stop()
	}
	s.watcher = s.watchAt(s.metrics, directory, round, flags...)
}

// checkCount requires every record at least once.
func (o *operator) checkCount() {
	o.T.Helper()
	got := o.count(o.site.routes)
	o.T.Logf("independent count: %d target topics, %+v", len(o.site.routes), got)
	if got.foreign > 0 {
		o.T.Errorf("the target has %d foreign records, want none", got.foreign)
	}
}

// drain ends the load of a topic, and returns when the connector has copied and the watching process has compared it.
func (o *operator) drain(topic string) {
	o.load.end(topic)
	o.awaitRounds(1)
	o.checkCount()
	o.awaitRounds(2)
}

func (o *operator) stopByHand(name string) {
	must(o.T, o.site.connect.Stop(o.T.Context(), name))
	_, err := o.site.connect.AwaitStopped(o.T.Context(), name)
	must(o.T, err)
}

func (o *operator) resumeByHand(name string) {
	must(o.T, o.site.connect.Resume(o.T.Context(), name))
	o.awaitTask(name, connectrest.StateRunning)
}

// awaitTask waits until Connect reports a task in a state.
func (o *operator) awaitTask(name string, state connectrest.State) {
	await(o.T, fmt.Sprintf("a %s task of %s", state, name), func() bool {
		status, err := o.site.connect.Status(o.T.Context(), name)
		return err == nil && slices.ContainsFunc(status.Tasks, func(t connectrest.TaskStatus) bool { return t.State == state })
	})
}

// loseRecords makes the connector of a topic's name skip some records of partition 0, as a wrong offset by hand does.
func (o *operator) loseRecords(name string) {
	o.stopByHand(name)
	o.awaitAlert(name, "MirrorConnectorStopped")
	o.resumeBehindEnd(name, 0)
	o.awaitAlert(name, "MirrorProofFailed")
	o.tolerate(name, lagAlerts...)
}

// resumeBehindEnd resumes the stopped connector of a topic's name so many offsets before the end of partition 0.
func (o *operator) resumeBehindEnd(name string, behind int64) {
	ends, err := o.site.source.ListEndOffsets(o.T.Context(), name)
	must(o.T, err)
	next, err := offsetmap.Next(ends[name][0].Offset - behind)
	must(o.T, err)
	write, err := next.Write()
	must(o.T, err)
	offsets, err := connectrest.MirrorSourceWrites("source", map[offsetmap.TopicPartition]offsetmap.Write{{Topic: name}: write})
	must(o.T, err)
	must(o.T, o.site.connect.AlterOffsetsInParts(o.T.Context(), name, offsets))
	o.resumeByHand(name)
}

func (o *operator) setTopicConfig(cluster *kadm.Client, topic, key, value string) {
	altered, err := cluster.AlterTopicConfigs(o.T.Context(), []kadm.AlterConfig{{Name: key, Value: &value}}, topic)
	must(o.T, err)
	must(o.T, altered[0].Err)
}

func (o *operator) awaitConfig(name, key, value string) {
	o.awaitStage(name, "proven")
	if live := get[map[string]string](o.T, o.Worker.RESTURL+"/connectors/"+name+"/config"); live[key] != value {
		o.T.Fatalf("%s has %s=%s, want %s", name, key, live[key], value)
	}
}

func (o *operator) useFreshClone() {
	o.wantHint("orders", 0, "")
	refusal := o.Run(3, "-f", fileOf("orders"), "cutover", "--dry-run")
	o.wantText(refusal, "connector orders")
	o.wantText(refusal, "status")
	o.configure("orders", map[string]string{"tasks.max": "2"})
	o.awaitConfig("orders", "tasks.max", "2")
}

func (o *operator) renameMigration() {
	o.move(pathOf("orders"), pathOf("shop"))
	must(o.T, os.MkdirAll(filepath.Join(o.Dir, pathOf("shop"), "state"), 0o700))
	o.awaitStage("shop", "proven")
	o.wantText(o.Run(3, "-f", fileOf("shop"), "cutover", "--dry-run"), "connector orders")
	o.Run(0, "-f", directory, "cutover", "--dry-run")
	o.wantHint("shop", 0, "")
	o.deleteState("shop")
	o.move(pathOf("shop"), pathOf("orders"))
	o.awaitStage("orders", "proven")
}

func (o *operator) copyMigration() {
	backup := filepath.Join(o.Dir, pathOf("orders.bak"))
	must(o.T, os.CopyFS(backup, os.DirFS(filepath.Join(o.Dir, pathOf("orders")))))
	o.awaitAlert("orders", "MirrorMigrationUnreadable")
	o.awaitAlert("orders.bak", "MirrorMigrationUnreadable")
	o.wantText(o.Run(3, "-f", directory, "update", "--dry-run"), "both describe connector orders")
	must(o.T, os.RemoveAll(backup))
	o.awaitStage("orders", "proven")
}

func (o *operator) loseFiles() {
	misnamed := filepath.Join(pathOf("orders"), "migration.yml")
	o.move(fileOf("orders"), misnamed)
	o.awaitAlert("orders", "MirrorMigrationUnreadable")
	o.wantText(o.Run(3, "-f", directory, "status"), "no migration of the directory names it")
	o.move(misnamed, fileOf("orders"))
	o.awaitStage("orders", "proven")
}

func (o *operator) cancelRollback() {
	o.Run(0, "-f", fileOf("ledger"), "rollback")
	o.resumeByHand("ledger")
	o.wantHint("ledger", 4, "update --dry-run --cancel-rollback")
	o.awaitAlert("ledger", "MirrorMigrationFailed")
	o.followHints("ledger")
	o.configure("ledger", map[string]string{"tasks.max": "2"})
	o.awaitConfig("ledger", "tasks.max", "2")
	o.deleteState("ledger")
	o.wantHint("ledger", 0, "")
}

// recreateTopic reloads a topic beyond the stored offsets, while the watching process compares none of its records.
func (o *operator) recreateTopic() {
	o.drain("clicks")
	o.site.restartWatcher()
	o.stopByHand("clicks")
	o.tolerate("clicks", "MirrorConnectorStopped")
	_, err := o.site.source.DeleteTopic(o.T.Context(), "clicks")
	must(o.T, err)
	createTopics(o.T, o.Source, "clicks")
	o.load.producer.PurgeTopicsFromProducing("clicks") // it remembers the old id
	o.load.write(10_000, "clicks")
	o.load.keepWriting(tick, "clicks")
	o.resumeByHand("clicks")
	o.awaitAlert("clicks", "MirrorProofFailed")
	if proofs := o.prometheus.query(`flinkmm2_proof_records{migration="clicks"}`); proofs != nil {
		o.T.Errorf("got %q, want no comparison after the rollback window", proofs)
	}
	if s := o.wantHint("clicks", 7, "update --dry-run --repair"); s.LastProof == "proven" {
		o.T.Error("the status still calls the last proof proven")
	}
	o.followHints("clicks")
	o.site.restartWatcher("--apply")
	o.awaitStage("clicks", "proven")
}

// deleteTopic loses records of one topic, after the connector's other topic was deleted.
func (o *operator) deleteTopic() {
	o.drain("refunds")
	_, err := o.site.source.DeleteTopic(o.T.Context(), "refunds")
	must(o.T, err)
	o.awaitAlert("payments", "MirrorMigrationFailed")
	o.wantHint("payments", 4, "update --dry-run")
	o.loseRecords("payments")
	o.wantHint("payments", 7, "update --dry-run --repair")
	o.configure("payments", map[string]string{"topics": "payments"})
	o.followHints("payments")
	o.awaitConfig("payments", "topics", "payments")
}

// rejectRecords makes a target topic reject every record, which fails the task. It returns the function that ends this.
func (o *operator) rejectRecords(topic string) (undo func()) {
	const key = "message.timestamp.before.max.ms"
	o.setTopicConfig(o.site.target, topic, key, "0")
	return func() { o.setTopicConfig(o.site.target, topic, key, "86400000") }
}

func (o *operator) failTaskOnce() {
	o.site.watcher.stop() // it must not restart the task before the cause is gone
	undo := o.rejectRecords("clicks")
	o.awaitTask("clicks", connectrest.StateFailed)
	undo()
	o.site.restartWatcher("--apply")
	o.awaitSeries(`flinkmm2_restarts{migration="clicks"} == 1`)
	o.awaitStage("clicks", "proven")
}

func (o *operator) failTaskAlways() {
	undo := o.rejectRecords("orders_dr")
	o.awaitAlert("orders", "MirrorMigrationTasksFailed")
	o.tolerate("orders", lagAlerts...)
	o.awaitSeries(`flinkmm2_restarts{migration="orders"} >= 2`)
	o.awaitTask("orders", connectrest.StateFailed)
	undo()
	o.awaitStage("orders", "proven")
}

// deleteConnector deletes the connector whose topic is renamed.
func (o *operator) deleteConnector() {
	_, err := call(o.T.Context(), http.MethodDelete, o.Worker.RESTURL+"/connectors/orders")
	must(o.T, err)
	o.awaitAlert("orders", "MirrorConnectorDeleted")
	o.wantHint("orders", 4, "update --dry-run")
	o.followHints("orders")
	topics, err := o.site.target.ListTopics(o.T.Context())
	must(o.T, err)
	if topics.Has("orders") {
		o.T.Error("the target has the topic orders, want only orders_dr")
	}
}

// initCopy writes a new copy outside the directory, as a branch that is not merged yet.
func (o *operator) initCopy(name, start string, topics ...string) {
	args := []string{"-f", filepath.Join(name, "migration.yaml"), "init", "--start", start, "--name", name, "--topics", strings.Join(topics, ",")}
	o.Run(0, append(args, o.site.flags()...)...)
}

// startAndEndCopy starts a copy without a job, removes one of its topics, stops it for a while, and ends it.
func (o *operator) startAndEndCopy() {
	j := &job{Topics: []string{"audit", "grants"}}
	o.prepare(tick, j)
	o.site.routes = append(o.site.routes, routesOf(j)...)
	o.initCopy("audit", "earliest", j.Topics...)
	o.move("audit", pathOf("audit"))
	o.awaitStage("audit", "proven")

	o.drain("grants")
	o.configure("audit", map[string]string{"topics": "audit"})
	o.awaitAlert("audit", "MirrorUpdatePending")
	o.addWaivers("audit", o.Run(3, "-f", fileOf("audit"), "update", "--dry-run"))
	o.awaitConfig("audit", "topics", "audit")

	o.setState("audit", "stopped")
	o.awaitStage("audit", "suspended")
	o.awaitSeries(fmt.Sprintf(`flinkmm2_stored_offset_age_seconds{migration="audit"} > %d`, 960/speedUp))
	if pending := o.prometheus.query(`ALERTS{migration="audit"}`); pending != nil {
		o.T.Errorf("the conditions of %q hold, want none for a connector that is stopped on purpose", pending)
	}
	o.wantHint("audit", 0, "")
	o.setTopicConfig(o.site.source, "audit", "retention.ms", "60000")
	o.awaitAlert("audit", "MirrorRecordsExpiring")
	o.setTopicConfig(o.site.source, "audit", "retention.ms", "86400000")
	o.setState("audit", "running")
	o.awaitStage("audit", "proven")

	o.load.end("audit")
	o.setState("audit", "absent")
	o.awaitStage("audit", "ended")
	o.wantHint("audit", 0, "")
}

// addTrimmedTopic adopts a connector that was created by hand with auto.offset.reset=latest. It would skip a new topic's records.
func (o *operator) addTrimmedTopic() {
	const reset = "source.consumer.auto.offset.reset"
	createTopics(o.T, o.Source, "mails", "bounces")
	createTopics(o.T, o.Target, "mails", "bounces")
	o.initCopy("mails", "earliest", "mails")
	file := filepath.Join("..", "mails")
	o.configure(file, map[string]string{reset: "latest"})
	config := decode[connectrest.Config](o.T, []byte(o.Read(filepath.Join("mails", "connector.json"))))
	_, err := o.site.connect.Create(o.T.Context(), connectrest.CreateRequest{Name: "mails", Config: config})
	must(o.T, err)
	o.awaitTask("mails", connectrest.StateRunning)
	o.move("mails", pathOf("mails"))
	o.awaitStage("mails", "running")
	o.load.keepWriting(tick, "mails")
	o.awaitStage("mails", "proven")
	o.configure("mails", map[string]string{"tasks.max": "2"})
	o.awaitConfig("mails", "tasks.max", "2")

	// The load numbers its records from zero again, so that the count does not need the deleted ones.
	o.load.write(10*partitions, "bounces")
	ends, err := o.site.source.ListEndOffsets(o.T.Context(), "bounces")
	must(o.T, err)
	_, err = o.site.source.DeleteRecords(o.T.Context(), ends.Offsets())
	must(o.T, err)
	o.load.forget("bounces")
	o.load.write(backlog, "bounces")
	o.configure("mails", map[string]string{"topics": "mails,bounces"})
	o.wantText(o.Run(3, "-f", fileOf("mails"), "update", "--dry-run"), "would skip the records")
	o.configure("mails", map[string]string{reset: "earliest"})
	o.awaitConfig("mails", "topics", "mails,bounces")
	o.site.routes = append(o.site.routes, route{from: "mails", to: "mails"}, route{from: "bounces", to: "bounces"})
}

func (l *load) forget(topic string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.written, topic)
}

// setLogin writes a login for the source into the files of the clicks.
func (o *operator) setLogin(password string) {
	o.configure("clicks", map[string]string{
		"source.cluster.bootstrap.servers": o.Source.Login,
		"source.cluster.security.protocol": "SASL_PLAINTEXT",
		"source.cluster.sasl.mechanism":    "PLAIN",
		"source.cluster.sasl.jaas.config":  fmt.Sprintf(`org.apache.kafka.common.security.plain.PlainLoginModule required username="mm2" password=%q;`, password),
	})
}

func (o *operator) useLogin() {
	o.setLogin(password)
	o.addWaivers("clicks", o.Run(3, "-f", fileOf("clicks"), "update", "--dry-run")) // the program itself has no login for that address
	o.awaitConfig("clicks", "source.cluster.sasl.mechanism", "PLAIN")
}

func (o *operator) changePassword() {
	o.useLogin()
	o.site.restartWatcher()
	o.setLogin("wrong-horse")
	digest := o.Digest(o.Run(0, "-f", fileOf("clicks"), "update", "--dry-run"))
	failure := o.Run(6, "-f", fileOf("clicks"), "update", "--by", "li", "--approve", digest)
	o.wantText(failure, "login")
	if failure.Took > 30*time.Second {
		o.T.Errorf("the update has failed after %s, want seconds", failure.Took)
	}
	if strings.Contains(failure.Stdout+failure.Stderr, "-horse") {
		o.T.Error("the update prints a password")
	}
	o.site.restartWatcher("--apply")
	o.awaitAlert("clicks", "MirrorUpdatePending")
	o.setLogin(password)
	o.awaitStage("clicks", "proven")
}

func (o *operator) restartOldJob() {
	cluster := o.startJob(&job{From: "orders", To: "orders_dr"}, true)
	o.awaitAlert("orders", "MirrorOtherWriter")
	if s := o.wantHint("orders", 4, "watch"); s.LastProof == "proven" {
		o.T.Error("the status still calls the last proof proven")
	}
	cluster.Cancel()
	o.awaitRounds(1)
	o.followHints("orders")
}

// follower returns the worker that does not lead the group.
func (o *operator) follower() *lab.Worker {
	groups, err := o.site.target.DescribeGroups(o.T.Context(), o.Worker.Group)
	must(o.T, err)
	assignment, isConnect := groups[o.Worker.Group].Members[0].Assigned.AsConnect()
	if !isConnect {
		o.T.Fatal("the workers' group has no assignment")
	}
	if strings.TrimSuffix(assignment.LeaderURL, "/") == o.Worker.RESTURL {
		return o.site.second
	}
	return o.Worker
}

// killWorker stalls every connector that has a task on one worker. It spares the leader, whose tasks would be moved without a delay.
func (o *operator) killWorker() {
	worker := o.follower()
	all, err := o.site.connect.ListConnectors(o.T.Context())
	must(o.T, err)
	var stalled []string
	for name, c := range all {
		if slices.ContainsFunc(c.Status.Tasks, func(t connectrest.TaskStatus) bool { return "http://"+t.WorkerID == worker.RESTURL }) {
			stalled = append(stalled, name)
			o.tolerate(name, lagAlerts...)
		}
	}
	if len(stalled) == 0 {
		o.T.Fatal("the worker has no task")
	}
	worker.Kill(o.T)
	o.logRoundsUntil(fmt.Sprintf(`count(flinkmm2_failure{reason="stalled"}) == %d`, len(stalled)))
	o.wantText(o.Run(6, "-f", fileOf(stalled[0]), "status"), "worker")
	for _, name := range stalled {
		o.awaitAlert(name, "MirrorCopyStalled")
	}
	worker.Start(o.T)
	for _, name := range stalled {
		o.awaitStage(name, "proven")
	}
}

func (o *operator) killAllWorkers() {
	o.Worker.Kill(o.T)
	o.site.second.Kill(o.T)
	files := o.migrations(directory)
	o.logRoundsUntil(fmt.Sprintf(`sum(flinkmm2_unreadable) == %d`, len(files)))
	for _, file := range files {
		name := filepath.Base(filepath.Dir(file))
		o.awaitAlert(name, "MirrorMigrationUnreadable")
		o.tolerate(name, lagAlerts...)
		o.tolerate(name, "ConnectRequestsFail")
	}
	o.Worker.Start(o.T)
	o.site.second.Start(o.T)
	o.checkCount()
}

// logRoundsUntil waits until an expression selects a series, and logs how many rounds have ended meanwhile.
func (o *operator) logRoundsUntil(expression string) {
	o.T.Helper()
	began := time.Now()
	o.awaitSeries(expression)
	took := time.Since(began)
	rounds := o.prometheus.labels(fmt.Sprintf(`count_values("n", changes(flinkmm2_round_timestamp_seconds[%dms]))`, (took + time.Second).Milliseconds()))
	o.T.Logf("%s holds after %.1f s and %s rounds", expression, took.Seconds(), rounds[0]["n"])
}
