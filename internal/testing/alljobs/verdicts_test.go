//go:build e2e && service

package alljobs

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// TestVerdictsWithReplicas is like TestConnectorsInService, for the faults that Connect does not report. The watching
// process has a clone without state directories, which must get the same verdicts as the directory of the cutover.
func TestVerdictsWithReplicas(t *testing.T) {
	s := startSite(t, 3)
	defer s.holdServers()
	s.cutOver(50)
	must(t, os.CopyFS(filepath.Join(s.Dir, "original"), os.DirFS(filepath.Join(s.Dir, directory))))
	for name := range s.flink {
		s.deleteState(name)
	}
	s.goThrough(t, []event{
		{"truncated target", (*operator).truncateTarget},
		{"truncated target without a watcher", (*operator).truncateUnwatchedTarget},
		{"truncated source of a stopped connector", (*operator).truncateIdleSource},
		{"truncated source of a running connector", (*operator).truncateBusySource},
		{"sign-off with a gap", (*operator).signOffGap},
		{"deleted state topic", (*operator).deleteStateTopic},
		{"hanging transaction", (*operator).hangTransaction},
		{"rollback over an unknown gap", (*operator).rollBackOverGap},
		{"growing lag", (*operator).slowDown},
		{"rolling restarts", (*operator).restartServers},
		{"revoked login", (*operator).revokeLogin},
		{"duplicates", (*operator).exceedDuplicates},
		{"rollback without a job", (*operator).forgetToStartJob},
		{"expired state", (*operator).expireState},
	})
}

const repair = "update --dry-run --repair"

// original returns the name by which a migration is found in the directory of the cutover.
func original(name string) string { return filepath.Join("..", "original", name) }

// wantHintInBoth is wantHint for the clone and the directory of the cutover.
func (o *operator) wantHintInBoth(name string, exit int, command string) {
	o.T.Helper()
	o.wantHint(name, exit, command)
	o.wantHint(original(name), exit, command)
}

// tolerateOutage is for a broker that is down. Its seconds count as minutes for the scaled rules.
func (o *operator) tolerateOutage() {
	for _, file := range o.migrations(directory) {
		name := filepath.Base(filepath.Dir(file))
		o.tolerate(name, lagAlerts...)
		o.tolerate(name, "MirrorMigrationUnreadable", "ConnectRequestsFail", "MirrorWatcherStopped")
	}
	o.tolerate("", "MirrorWatcherStopped")
}

// awaitPartitions waits until a condition holds for each partition of the topics, or of all topics.
func (o *operator) awaitPartitions(cluster *kadm.Client, holds func(kadm.PartitionDetail) bool, topics ...string) {
	o.T.Helper()
	await(o.T, fmt.Sprint("the partitions of ", topics), func() bool {
		details, err := cluster.ListTopicsWithInternal(o.T.Context(), topics...)
		all := err == nil
		details.EachPartition(func(p kadm.PartitionDetail) { all = all && holds(p) })
		return all
	})
}

func isInSync(p kadm.PartitionDetail) bool { return p.Leader >= 0 && len(p.ISR) == len(p.Replicas) }

func (o *operator) reassign(cluster *kadm.Client, topic string, brokers ...int32) {
	var request kadm.AlterPartitionAssignmentsReq
	for partition := range int32(partitions) {
		request.Assign(topic, partition, brokers)
	}
	altered, err := cluster.AlterPartitionAssignments(o.T.Context(), request)
	must(o.T, err)
	must(o.T, altered.Error())
	o.awaitPartitions(cluster, func(p kadm.PartitionDetail) bool { return slices.Equal(p.Replicas, brokers) && isInSync(p) }, topic)
}

// electUncleanly stops a follower of some topics, calls meanwhile, kills the leader, and elects the follower. The topics then lack
// what they have received in between. The first broker has no replica of them, because it is the only controller.
func (o *operator) electUncleanly(broker *lab.Broker, cluster *kadm.Client, topics []string, meanwhile func()) {
	o.tolerateOutage()
	leader, follower := broker.Nodes[0], broker.Nodes[1]
	for _, topic := range topics {
		o.reassign(cluster, topic, leader.ID, follower.ID)
		o.setTopicConfig(cluster, topic, "unclean.leader.election.enable", "true")
	}
	follower.Stop(o.T)
	meanwhile()
	leader.Kill(o.T)
	follower.Start(o.T)
	o.awaitPartitions(cluster, func(p kadm.PartitionDetail) bool { return p.Leader == follower.ID }, topics...)
	leader.Start(o.T)
	o.awaitPartitions(cluster, isInSync)
	for _, topic := range topics {
		o.setTopicConfig(cluster, topic, "unclean.leader.election.enable", "false")
	}
}

// truncated is how many records an unclean election removes at least.
const truncated = 100

func (o *operator) truncateTarget() {
	o.electUncleanly(o.Target, o.site.target, []string{"orders_dr"}, func() {
		o.load.write(truncated, "orders")
		o.awaitStage("orders", "proven")
	})
	o.awaitAlert("orders", "MirrorProofFailed")
	o.wantHintInBoth("orders", 7, repair)
	o.followHints("orders")
}

// truncateUnwatchedTarget lets the target grow beyond the saved position before anything looks at it.
func (o *operator) truncateUnwatchedTarget() {
	o.electUncleanly(o.Target, o.site.target, []string{"refunds"}, func() {
		o.load.write(truncated, "refunds")
		o.awaitStage("payments", "proven")
		o.site.watcher.stop()
	})
	o.load.write(5*truncated, "refunds")
	o.Run(7, "-f", fileOf(original("payments")), "watch", "--until", "caught-up", "--within", "1m")
	o.wantHintInBoth("payments", 7, repair)
	o.followHints("payments")
	o.site.restartWatcher("--apply")
}

func (o *operator) truncateIdleSource() {
	o.electUncleanly(o.Source, o.site.source, []string{"orders"}, func() {
		o.load.write(truncated, "orders")
		o.drain("orders")
		o.setState("orders", "stopped")
		o.awaitStage("orders", "suspended")
	})
	o.awaitAlert("orders", "MirrorProofFailed")
	o.load.write(5*truncated, "orders")
	o.load.keepWriting(tick, "orders")
	o.awaitRounds(3)
	o.wantHint("orders", 7, repair)
	o.setState("orders", "running")
	o.tolerate("orders", "MirrorUpdatePending")
	o.followHints("orders")
	o.awaitStage("orders", "proven")
}

// startCopy starts a new copy of a topic that has earlier records, which it must not copy.
func (o *operator) startCopy(topic string, config map[string]string) {
	createTopics(o.T, o.Source, topic)
	createTopics(o.T, o.Target, topic)
	for partition := range int32(partitions) { // the count reports these as foreign
		must(o.T, o.load.producer.ProduceSync(o.T.Context(), &kgo.Record{Topic: topic, Partition: partition, Value: []byte("{}")}).FirstErr())
	}
	o.initCopy(topic, "latest", topic)
	o.configure(filepath.Join("..", topic), config)
	o.move(topic, pathOf(topic))
	o.awaitStage(topic, "running")
	o.load.keepWriting(tick, topic)
	o.awaitStage(topic, "proven")
	o.site.routes = append(o.site.routes, route{from: topic, to: topic})
}

// truncateBusySource needs no repair, because the consumer of a running task notices the truncation, and rewinds itself.
func (o *operator) truncateBusySource() {
	o.startCopy("sensors", nil)
	o.load.write(10*truncated, "sensors")
	o.electUncleanly(o.Source, o.site.source, []string{"sensors"}, func() {
		o.load.write(truncated, "sensors")
		o.drain("sensors")
	})
	o.load.write(3*truncated, "sensors")
	o.load.keepWriting(tick, "sensors")
	o.awaitRounds(3)
	o.awaitStage("sensors", "proven")
	o.wantText(o.Run(0, "-f", fileOf("sensors"), "status"), "the source of sensors was truncated")
	if got := o.count([]route{{from: "sensors", to: "sensors"}}); got.missing > 0 || got.duplicated >= truncated {
		o.T.Errorf("got %+v, want every record, and no repair", got)
	}
}

func (o *operator) signOffGap() {
	o.loseRecords("ledger")
	o.wantHintInBoth("ledger", 7, repair)
	file, state := fileOf(original("ledger")), filepath.Join(pathOf(original("ledger")), "state")
	o.Run(0, "-f", file, "report")
	if !strings.Contains(o.Read(filepath.Join(state, "report.md")), "failed in ledger-0") {
		o.T.Error("the report does not name the gap")
	}
	o.Run(0, "-f", file, "evidence")
	if audit := o.Run(lab.AnyStatus, "audit", filepath.Join(state, "evidence.tar")); audit.Status == 0 {
		o.T.Error("the evidence passes the audit")
	} else {
		o.wantText(audit, "failed in ledger-0")
	}
	o.wantText(o.Run(8, "-f", file, "accept", "--between", "1s"), "not-proven nothing-missing")
	o.followHints(original("ledger"))
}

func (o *operator) stateTopic() string {
	topics, err := o.site.target.ListTopics(o.T.Context())
	must(o.T, err)
	names := topics.Names()
	return names[slices.IndexFunc(names, func(name string) bool { return strings.Contains(name, "flinkmm2") })]
}

// awaitRestore calls lose, and waits until the watching process has written its state back.
func (o *operator) awaitRestore(lose func()) {
	before := len(o.site.watcher.output())
	lose()
	await(o.T, "the restored state", func() bool { return strings.Contains(o.site.watcher.output()[before:], "so they were written back") })
	o.awaitRounds(3)
}

func (o *operator) deleteStateTopic() {
	o.loseRecords("payments")
	o.awaitRestore(func() {
		_, err := o.site.target.DeleteTopic(o.T.Context(), o.stateTopic())
		must(o.T, err)
	})
	o.awaitAlert("payments", "MirrorProofFailed")
	o.wantHintInBoth("payments", 7, repair)
	o.followHints("payments")
}

func (o *operator) connectorExists(name string) bool {
	return slices.Contains(get[[]string](o.T, o.Worker.RESTURL+"/connectors"), name)
}

func (o *operator) hangTransaction() {
	o.startCopy("bookings", map[string]string{"source.consumer.isolation.level": "read_committed"})
	producer := client(o.T, o.Source, kgo.TransactionalID("hangs"), kgo.TransactionTimeout(15*time.Minute))
	defer producer.Close()
	must(o.T, producer.BeginTransaction())
	must(o.T, producer.ProduceSync(o.T.Context(), &kgo.Record{Topic: "bookings", Value: []byte("{}")}).FirstErr())
	o.load.end("bookings")
	o.load.write(backlog, "bookings")
	o.tolerate("bookings", lagAlerts...)
	o.wantText(o.Run(8, "-f", fileOf("bookings"), "watch", "--within", "10s"), "open transaction")
	o.Run(0, "-f", fileOf("bookings"), "status")
	o.tolerate("bookings", "MirrorProofStands") // its scaled rule is shorter than this wait
	time.Sleep(5 * time.Minute)                 // a younger transaction is no problem
	o.awaitAlert("bookings", "MirrorRecordsWaiting")
	o.wantHint("bookings", 8, "watch")
	o.setState("bookings", "absent")
	o.awaitAlert("bookings", "MirrorUpdatePending")
	if !o.connectorExists("bookings") {
		o.T.Fatal("the connector was deleted before it had copied the committed records")
	}
	must(o.T, producer.EndTransaction(o.T.Context(), kgo.TryAbort))
	o.awaitStage("bookings", "ended")
}

func (o *operator) rollBackOverGap() {
	o.site.watcher.stop()
	o.tolerate("", "MirrorWatcherStopped")
	o.stopByHand("payments")
	o.load.write(20*partitions, "payments")
	o.resumeBehindEnd("payments", 0)
	file := fileOf(original("payments"))
	choices := decode[struct{ Forms []struct{ Lost int } }](o.T, []byte(o.Run(0, "-f", file, "rollback", "--choices", "-o", "json").Stdout))
	if lost := choices.Forms[0].Lost; lost < 20 {
		o.T.Errorf("the rewritten savepoint is said to lose %d records, want at least 20", lost)
	}
	o.wantText(o.Run(3, "-f", file, "rollback"), "rollback/proof-failed")
	o.awaitTask("payments", connectrest.StateRunning)
	o.wantHintInBoth("payments", 7, repair)
	o.followHints("payments")
	o.site.restartWatcher("--apply")
}

// exceedDuplicates first stops and starts the connector, which must not end the limit.
func (o *operator) exceedDuplicates() {
	o.load.write(2*backlog, "ledger")
	o.setState("ledger", "stopped")
	o.awaitStage("ledger", "suspended")
	o.setState("ledger", "running")
	o.awaitStage("ledger", "proven")
	o.drain("ledger")
	earlier := decode[struct{ Repeated int }](o.T, []byte(o.Run(0, "-f", fileOf("ledger"), "watch", "-o", "json").Stdout)).Repeated // a killed broker causes a few
	o.stopByHand("ledger")
	o.tolerate("ledger", "MirrorConnectorStopped", "MirrorMigrationFailed")
	o.resumeBehindEnd("ledger", 100)
	o.awaitAlert("ledger", "MirrorTooManyRepeated")
	o.load.keepWriting(tick, "ledger")
	o.awaitRounds(2)
	o.wantHintInBoth("ledger", 7, fmt.Sprintf("watch --acknowledge-duplicates %d --reason WHY", earlier+100))
	o.followHints("ledger")
	o.Run(0, "-f", fileOf(original("ledger")), "watch")
}

// slowDown lets the connector fetch one batch a second from each partition, which receives five.
func (o *operator) slowDown() {
	file := filepath.Join(pathOf("orders"), "connector.json")
	fast := o.Read(file)
	o.configure("orders", map[string]string{
		"source.consumer.fetch.min.bytes": "1000000", "source.consumer.fetch.max.wait.ms": "1000", "source.consumer.max.partition.fetch.bytes": "200",
	})
	o.tolerate("orders", lagAlerts...)
	o.tolerate("orders", "MirrorProofStands") // its scaled rule is shorter than this wait
	time.Sleep(3 * time.Minute)               // a lag under two minutes is no problem
	o.awaitAlert("orders", "MirrorFallsBehind")
	o.wantHintInBoth("orders", 6, "update --dry-run")
	o.wantText(o.Run(8, "-f", fileOf(original("orders")), "accept", "--between", "1s"), "falls behind")
	o.Write(file, fast)
	o.awaitStage("orders", "proven")
}

func (o *operator) restartServers() {
	released := startPrometheus(o.T, o.site.metrics, monitoring)
	began := time.Now()
	for _, broker := range []*lab.Process{o.Target.Nodes[0].Process, o.Target.Nodes[1].Process, o.Target.Process} {
		broker.Stop(o.T)
		broker.Start(o.T)
		o.awaitPartitions(o.site.target, isInSync)
	}
	for _, worker := range []*lab.Worker{o.Worker, o.site.second} {
		worker.Stop(o.T)
		worker.Start(o.T)
		o.checkCount()
	}
	o.awaitSeries(`absent(flinkmm2_stage{stage!~"proven|ended"})`)
	if fired := released.query(firedSince(began)); fired != nil {
		o.T.Errorf("got the alerts %q, want none", fired)
	}
	o.awaitSeries("absent(" + alerts + ")")
	o.began = time.Now() // for the scaled rules, each restart has taken minutes
}

// revokeLogin measures the time to the alert with the released rules and the default interval.
func (o *operator) revokeLogin() {
	o.reassign(o.site.source, "clicks", 1) // only that broker accepts logins
	o.useLogin()
	o.site.watcher.stop()
	o.site.watcher = o.site.watchAt(o.site.metrics, directory, time.Minute, "--apply")
	released := startPrometheus(o.T, o.site.metrics, monitoring)
	denial := kadm.NewACLs().Topics("clicks").Deny("User:mm2").DenyHosts("*").Operations(kadm.OpRead)
	o.site.permit(o.T, denial)
	began := time.Now()
	released.await("the alert", `ALERTS{alertstate="firing", alertname="MirrorRecordsWaiting", migration="clicks"}`) // for at most five minutes
	o.T.Logf("MirrorRecordsWaiting fires after %.0f s", time.Since(began).Seconds())
	o.awaitTask("clicks", connectrest.StateRunning)
	o.wantHint("clicks", 6, "watch")
	o.wantText(o.Run(6, "-f", fileOf(original("clicks")), "status"), "records are waiting")
	_, err := o.site.source.DeleteACLs(o.T.Context(), denial)
	must(o.T, err)
	o.followHints("clicks")
	o.site.restartWatcher("--apply")
	o.awaitRounds(2)
	o.awaitSeries("absent(" + alerts + ")")
	o.began = time.Now() // for the scaled rules, the rounds were too rare
}

func (o *operator) forgetToStartJob() {
	savepoint := filepath.Join(o.T.TempDir(), "rollback")
	o.Run(0, "-f", fileOf(original("ledger")), "rollback", "--rewrite-savepoint", savepoint, "--flink-stopped", "stopped-with-savepoint", "--reason", "Flink lists no job")
	o.awaitAlert("ledger", "MirrorNothingCopies")
	o.wantHintInBoth("ledger", 6, "")
	must(o.T, o.site.flink["ledger"].Restore(o.site.T.Context(), savepoint))
	o.Run(0, "-f", fileOf("ledger"), "status")
	o.Run(0, "-f", fileOf(original("ledger")), "status")
}

// expireState deletes the records of the state topic after a new copy's connector was deleted: first under a
// watching process, and then without one.
func (o *operator) expireState() {
	o.startCopy("visits", nil)
	_, err := call(o.T.Context(), http.MethodDelete, o.Worker.RESTURL+"/connectors/visits")
	must(o.T, err)
	o.awaitAlert("visits", "MirrorConnectorDeleted")
	o.tolerate("visits", lagAlerts...)
	expire := func() {
		o.setTopicConfig(o.site.target, o.stateTopic(), "cleanup.policy", "delete")
		defer o.setTopicConfig(o.site.target, o.stateTopic(), "cleanup.policy", "compact")
		await(o.T, "the deletion", func() bool { // the new policy takes a moment
			ends, err := o.site.target.ListEndOffsets(o.T.Context(), o.stateTopic())
			must(o.T, err)
			deleted, err := o.site.target.DeleteRecords(o.T.Context(), ends.Offsets())
			return err == nil && deleted.Error() == nil
		})
	}
	o.awaitRestore(expire)
	o.wantHint("visits", 4, "update --dry-run")

	o.site.watcher.stop()
	expire()
	o.site.restartWatcher("--apply")
	o.awaitRounds(2)
	for _, name := range []string{"clicks", "orders", "payments", "sensors"} { // they are adopted first, one at a time
		o.awaitSeries(fmt.Sprintf("absent(flinkmm2_update_pending{migration=%q} > 0)", name))
	}
	o.awaitAlert("visits", "MirrorUpdatePending")
	if status, err := o.site.connect.Status(o.T.Context(), "visits"); err == nil && len(status.Tasks) > 0 {
		o.T.Fatal("the connector was started without an approval")
	}
	o.tolerate("visits", "MirrorConnectorStopped")
	o.followHints("visits")
	o.awaitStage("visits", "proven")
}
