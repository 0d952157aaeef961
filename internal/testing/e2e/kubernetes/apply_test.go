package kubernetes

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	core "k8s.io/api/core/v1"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
)

// These tests edit one values file with apply, and follow only the status ConfigMap.

const codec = "producer.override.compression.type"

// settled are the patterns of an entry whose connector is as the values say.
var settled = []string{"^stage: proven", "!problem|pending|not applied|next"}

// commit changes the values, and requires that this creates no Job.
func (r *release) commit(entry, format string, args ...any) {
	r.t.Helper()
	r.set(entry, format, args...)
	r.apply(nil)
}

// migrate replaces a new Flink job.
func (r *release) migrate(name string) *flinktest.Cluster {
	r.t.Helper()
	flink := r.add(name)
	r.approveDraft(name)
	return flink
}

func (r *release) approveDraft(name string) {
	r.t.Helper()
	r.run(name+" draft", 0)
	r.follow(r.status()[name+".draft"])
	r.run(name+" approve", 0, "done and proven")
	r.awaitStatus(name, settled...)
}

func (r *release) awaitSetting(connector, key, want string) {
	r.t.Helper()
	workers := r.workers()
	r.await(func() bool {
		config, _ := workers.Config(r.t.Context(), connector) // it may not exist yet
		return config != nil && config[key] == want
	}, func() string { return key + "=" + want + "; the status is:\n" + r.status()[connector] })
}

func (r *release) awaitMetrics(patterns ...string) {
	r.t.Helper()
	r.await(func() bool { return len(mismatches(r.watcher.metrics(), patterns)) == 0 }, r.watcher.metrics)
}

func TestApply_OneCommitChangesEveryConnectorAndARevertReverts(t *testing.T) {
	r := newRelease(t)
	r.migrate("orders")
	r.migrate("payments")
	matches(t, r.status()["orders"], `^final savepoint: file:.*savepoint-`)
	if result := r.status()["orders.draft"]; result != "" {
		t.Errorf("the approval has left the draft's result:\n%s", result)
	}
	before, revert := r.setting("orders", codec), r.snapshot()

	r.commit("orders", "connector: {config: {tasks.max: 2}}")
	r.awaitSetting("orders", "tasks.max", "2")
	r.commit("", "connector: {config: {%s: gzip}}", codec)
	r.awaitSetting("orders", codec, "gzip")
	r.awaitSetting("payments", codec, "gzip")
	revert()
	r.apply(nil)
	r.awaitSetting("orders", "tasks.max", "1")
	r.awaitSetting("orders", codec, before)
	r.awaitSetting("payments", codec, before)

	r.commit("orders", "generate: {sourceAlias: other}")
	r.awaitStatus("orders", "^not applied: ", "source.cluster.alias")
	r.awaitMetrics(`^flinkmm2_update_pending\{migration="orders"\} 1`, `^flinkmm2_update_failed\{migration="orders"\} 1`)
	matches(t, r.watcher.log(), "!runbook -f|helm")
	r.commit("orders", "{generate: {}, rename: {unknown: other}}")
	r.awaitStatus("orders", "^stage: unreadable", "^problem: .*rename")
	revert()
	r.apply(nil)
	r.awaitStatus("orders", settled...)

	r.commit("payments", "connector: {state: stopped}")
	r.awaitStatus("payments", "^stage: suspended", "!problem")
	revert()
	r.apply(nil)
	r.awaitStatus("payments", settled...)
	r.CheckCopy("payments", r.Target, "payments")

	delete(r.values["migrations"].(tree), "payments")
	r.apply(nil)
	r.awaitStatus("payments", "has no entry", "^next: restore its entry")
	revert()
	r.set("payments", "connector: {state: absent}")
	r.run("payments approve", 0, "nothing left to do")
	r.awaitStatus("payments", "^stage: ended")
	if _, err := r.workers().Connector(t.Context(), "payments"); !errors.Is(err, connectrest.ErrNotFound) {
		t.Errorf("got %v, want the connector deleted", err)
	}
	delete(r.values["migrations"].(tree), "payments")
	r.apply(nil)
	r.awaitStatus("payments", `\A\z`)
	r.CheckCopy("orders", r.Target, "orders")
}

func TestApply_AddsAndRemovesTopicsAndCopies(t *testing.T) {
	r := newRelease(t)
	r.migrate("orders")
	r.AddTopic("late")
	r.CreateTopic(r.Target, "dr.late")
	r.AddTopic("audit")

	r.set("orders", "{topics: [orders, late], rename: {late: dr.late}}")
	r.commit("audit", "{topics: [audit], connector: {start: earliest}}")
	r.awaitSetting("orders", "topics", "orders,late")
	r.awaitStatus("audit", settled...)
	withTopic := r.snapshot()

	r.commit("orders", "{topics: [orders], rename: {}}")
	r.awaitStatus("orders", "^not applied: ", "check: connector/topic-removed")
	r.commit("orders", "accept: [{check: connector/topic-removed, scope: late, reason: it is retired}]")
	r.awaitSetting("orders", "topics", "orders")
	r.awaitStatus("orders", settled...)

	r.commit("orders", "topics: [orders, late]")
	r.awaitStatus("orders", "^not applied: ", "its target must stay dr.late")
	withTopic()
	r.apply(nil)
	r.CheckCopy("late", r.Target, "dr.late")
	r.CheckCopy("audit", r.Target, "audit")
}

func TestApply_RestartsTasksAndProposesWhatNeedsAPerson(t *testing.T) {
	r := newRelease(t)
	r.keepsJobs = true
	r.migrate("orders")
	record := func() connecttest.Record {
		return connecttest.Record{Topic: "orders", Offset: r.SourceEnd("orders") + 20}
	}

	fault := r.Worker.Inject(connecttest.FailTask{Record: record()})
	r.awaitStatus("orders", "FAILED")
	fault.Remove()
	r.awaitStatus("orders", settled...)

	must(t, r.workers().Stop(t.Context(), "orders"))
	r.follow(r.awaitStatus("orders", "^needs an approval: start the connector", "^next: "))
	r.run("orders update", 0, "updated")
	r.awaitStatus("orders", settled...)

	fault = r.Worker.Inject(connecttest.DropRecord{Record: record()})
	proposal := r.awaitStatus("orders", "^stage: failed", "is copied again from offset", "^next: .*--repair")
	fault.Remove()
	r.follow(proposal)
	r.run("orders update", 0, "proven")
	r.awaitStatus("orders", settled...)
}

func TestApply_CarriesOnInAnEmptyNamespace(t *testing.T) {
	r := newRelease(t)
	r.migrate("orders")
	r.commit("orders", "connector: {config: {tasks.max: 2}}")
	r.awaitSetting("orders", "tasks.max", "2")

	r.rebuild()
	r.run("orders approve", 0, "the connector is in service")
	r.awaitStatus("orders", append(settled, "^final savepoint: ")...)
	r.commit("orders", "connector: {}")
	r.awaitSetting("orders", "tasks.max", "1")
	r.set("orders", "step: status")
	r.run("orders status", 0, `^stage +proven`)

	r.set("orders", `{step: "", rollback: {by: li}}`)
	r.run("orders rollback", 3, "restore the job from its savepoint")

	// A renamed entry must not look like one whose job has to be restarted.
	entries := r.values["migrations"].(tree)
	entries["shop"] = tree{"flink": entries["orders"].(tree)["flink"]}
	delete(entries, "orders")
	r.run("shop draft", 3, "do not restart the job", "set connector.name to orders")
	r.awaitStatus("shop", "do not restart the job")
	r.set("shop", "connector: {name: orders}")
	r.run("shop draft", 0, "the connector is in service")
	r.awaitStatus("shop", settled...)
	r.CheckCopy("orders", r.Target, "orders")
}

// rollBack makes the one commit of a rollback, and starts Flink as the status says.
func (r *release) rollBack(name string, flink *flinktest.Cluster) (result string) {
	r.t.Helper()
	r.run(name+" rollback", 0)
	result = r.status()[name+".rollback"]
	must(r.t, flink.Restore(r.t.Context(), find(r.t, `start the Flink job from savepoint (\S+)`, result)[0]))
	must(r.t, flink.CatchUp(r.t.Context()))
	r.awaitStatus(name, "^copying: flink", "!problem", "!final savepoint")
	r.awaitStatus(name+".rollback", "^done: the Flink job runs again", "!start the Flink job")
	return result
}

func TestApply_RollsBackInOneCommitAndCutsOverAgain(t *testing.T) {
	r := newRelease(t)
	r.keepsJobs = true
	flink := r.migrate("orders")
	r.commit("orders", "connector: {config: {tasks.max: 2}}")
	r.awaitSetting("orders", "tasks.max", "2")
	r.awaitStatus("orders", settled...)

	r.set("orders", "rollback: {by: li, savepoint: %s}", filepath.Join(os.DevNull, "back"))
	r.run("orders rollback", 1, "nothing was changed", `set \{attempt: 2\} under migrations.orders`)
	r.awaitStatus("orders", settled...)
	r.set("orders", "rollback: {by: li}")
	r.follow(r.rollBack("orders", flink))
	r.approveDraft("orders")

	// The third cutover follows the loss of the volume, while the values still have the rollback.
	r.set("orders", "rollback: {by: li}")
	r.rollBack("orders", flink)
	r.rebuild()
	r.follow(r.run("orders rollback", 0, "the topics were returned to Flink"))
	r.set("orders", "connector: {config: {tasks.max: 3}}")
	r.approveDraft("orders")
	r.awaitSetting("orders", "tasks.max", "3")
	r.set("orders", "rollback: {by: li}")
	r.rollBack("orders", flink)
	r.CheckCopy("orders", r.Target, "orders")
}

func TestApply_RollsBackTheEntriesOfOneJobTogether(t *testing.T) {
	r := newRelease(t)
	flink := r.AddJobWithSinks("orders", r.Sink("orders", "archive"))
	for _, name := range []string{"archive", "orders"} {
		r.set(name, "{flink: {rest: %q, job: orders}, rename: {orders: %s}, generate: {sourceAlias: %[2]s}}", flink.URL, name)
	}
	r.apply(map[string]int{"archive draft": 0, "orders draft": 0})
	r.follow(r.status()["archive.draft"])
	r.run("archive approve", 0)
	r.awaitStatus("archive", settled...)
	r.awaitStatus("orders", settled...)
	r.set("orders", "rollback: {by: li}")
	r.rollBack("orders", flink)
	r.awaitStatus("archive", "^stage: handed-back")
}

func TestApply_AJobFailsOnlyIfNothingCopies(t *testing.T) {
	r := newRelease(t)
	r.keepsJobs = true
	r.add("idle")
	r.Idle("idle")
	orders, payments := r.add("orders"), r.add("payments")
	r.set("orders", "attest: {autoRestartOff: {value: false}}")
	r.apply(map[string]int{"idle draft": 0, "orders draft": 3, "payments draft": 0})
	r.awaitStatus("orders.draft", "has ended with status 3", "autoRestartOff")
	r.awaitStatus("payments", "^copying: flink")
	r.set("orders", "attest: {}")
	r.follow(r.status()["idle.draft"])
	r.apply(map[string]int{"idle approve": 8, "orders draft": 0})

	refusal := r.Worker.Inject(connecttest.Answer{Method: http.MethodPatch, Status: http.StatusForbidden})
	r.follow(r.status()["orders.draft"])
	r.run("orders approve", fails+1)
	result := r.awaitStatus("orders.approve", "needs a person now", "approveAttempt: 2")
	r.awaitStatus("orders", "^copying: nothing")
	r.awaitMetrics(`^flinkmm2_copying\{by="nothing",migration="orders"\} 1`)
	withoutMistake := r.snapshot()
	r.set("orders", "step: rollback --mistake")
	r.run("orders rollback", fails+2)
	withoutMistake()
	refusal.Remove()

	// An approval that is removed while it waits stops no job, although nothing deletes its Job.
	withoutApproval := r.snapshot()
	r.follow(r.status()["payments.draft"])
	waiting := r.sync()["payments approve"]
	waiting.await("nothing copies the topics of migration orders")
	withoutApproval()
	r.apply(nil)
	waiting.wait(0)
	r.awaitStatus("payments.approve", "was withdrawn", "approveAttempt: 2")

	r.follow(result)
	r.run("orders approve", 0, "done and proven")
	r.wantRunning(orders, false)
	r.wantRunning(payments, true)
	r.CheckCopy("orders", r.Target, "orders")
}

func TestApply_RefusesAnotherJobInAnEntryThatIsInService(t *testing.T) {
	r := newRelease(t)
	r.migrate("orders")
	original := r.snapshot()
	other := r.AddJob("payments")
	r.set("orders", `{flink: {rest: %q, job: payments}, approve: ""}`, other.URL)
	r.run("orders draft", 2, "belongs to job orders, and not to payments")
	r.awaitStatus("orders", "connector orders belongs to job orders, and not to payments")
	original()
	r.run("orders approve", 0, "the connector is in service")
	r.awaitStatus("orders", settled...)
}

func TestApply_KeepsTheWarningsOfAnUpdateInTheStatus(t *testing.T) {
	r := newRelease(t)
	r.migrate("orders")
	r.commit("orders", "topics: [orders, refnds]")
	r.awaitStatus("orders.update", "it lists topic refnds, which the source does not have", "^updated: topics")
	r.AddTopic("refunds")
	r.commit("orders", "topics: [orders, refunds]")
	r.awaitStatus("orders.update", "!refnds", "^updated: topics")
	r.awaitStatus("orders", settled...)

	r.set("orders", "rollback: {by: li}")
	r.run("orders rollback", 0)
	r.awaitStatus("orders.rollback", "^warning: topics that an update has added are not returned to the old job")
}

func TestApply_TakesOverFromTheJobsOnlyWhenAskedTo(t *testing.T) {
	r := newReleaseWithoutApply(t)
	r.add("orders")
	r.set("orders", "connector: {config: {tasks.max: 2}}")
	r.cutOver("orders")
	r.DeleteTopic(r.Target, statetopic.Default) // as after a release that did not write it

	r.set("orders", "connector: {}")
	r.run("orders approve", 0, `tasks.max +"2" -> "1"`)
	r.awaitStatus("orders.draft", `^next: set \{approve: "sha256:`)
	r.wantSetting("orders", "tasks.max", "2")

	r.set("", "apply: true")
	r.run("orders approve", 0)
	r.awaitSetting("orders", "tasks.max", "1")
	r.awaitStatus("orders", append(settled, "^final savepoint: ")...)
	r.CheckCopy("orders", r.Target, "orders")
}

func TestApply_AdoptsAConnectorWhoseVolumeAndStateAreLost(t *testing.T) {
	r := newReleaseWithoutApply(t)
	r.add("orders")
	r.cutOver("orders")
	r.set("orders", `approve: ""`)
	r.rebuild()
	r.run("orders draft", 3, "do not restart the job", "set apply: true")
	r.DeleteTopic(r.Target, statetopic.Default)
	r.set("", "apply: true")
	r.run("orders draft", 3, "do not restart the job", "remove flink", "!apply: true")

	r.commit("orders", "{flink: {}, connector: {config: {tasks.max: 2}}}")
	r.awaitSetting("orders", "tasks.max", "2")
	r.awaitStatus("orders", settled...)
	r.CheckCopy("orders", r.Target, "orders")
}

func TestApply_WarnsIfTheWorkersLackHeap(t *testing.T) {
	const warning = `^warning: a worker has 120 MiB of heap, .* raise workers\.resources\.limits\.memory`
	r := newRelease(t)
	// The tests' worker is not the chart's, so only the pods are told about a small one.
	small := named[*core.ConfigMap](t, render(t, entries("workers.resources.limits.memory=200Mi")...), "release-migrations")
	r.workersValue = find(t, `("workers":\{.*?\})`, small.Data["jobs"])[0] + ","
	r.add("orders")
	r.run("orders draft", 0, warning)
	r.add("refunds")
	r.run("refunds draft", 0, "when all 2 connectors catch up", "!when the connector catches up")
	r.follow(r.awaitStatus("orders.draft", warning))
	r.run("orders approve", 0)
	r.commit("orders", "connector: {config: {tasks.max: 2}}")
	r.awaitStatus("orders.update", warning)
}
