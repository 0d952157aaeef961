package kubernetes

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
)

// These tests hold that the values are enough to run the connectors, and that no omission in them goes unnoticed.

// takeValues merges the values that the status offers for an entry.
func (r *release) takeValues(entry string) {
	r.t.Helper()
	var offered tree
	must(r.t, yaml.Unmarshal([]byte(r.awaitStatus(entry+".values", "connector.class", "!bootstrap")), &offered))
	merge(r.values, offered)
}

func merge(values, change tree) {
	for key, value := range change {
		if old, isTree := values[key].(tree); isTree {
			merge(old, value.(tree))
		} else {
			values[key] = value
		}
	}
}

func (r *release) config(connector string) connectrest.Config {
	r.t.Helper()
	config, err := r.workers().Config(r.t.Context(), connector)
	must(r.t, err)
	return config
}

// loseStateTopic deletes the state topic while no watching process can write it back.
func (r *release) loseStateTopic() {
	r.endWatcher()
	r.DeleteTopic(r.Target, statetopic.Default)
}

func TestValues_OfADraftRecreateTheConfigWithoutTheStateTopic(t *testing.T) {
	r := newRelease(t)
	r.add("orders")
	r.follow(r.run("orders draft", 0, "commit these values with the approval", `^ +connector\.class: `))
	r.takeValues("orders")
	r.run("orders approve", 0, "done and proven", "!warning")
	r.awaitStatus("orders", settled...)
	r.awaitStatus("orders.values", `\A\z`)
	matches(t, r.watcher.log(), "!updated")
	drafted, revert := r.config("orders"), r.snapshot()

	r.commit("", "connector: {config: {tasks.max: 2}}")
	r.awaitSetting("orders", "tasks.max", "2")
	r.loseStateTopic()
	r.rebuild()
	revert()
	r.run("orders approve", 0, "the connector is in service")
	r.awaitSetting("orders", "tasks.max", "1")
	r.awaitStatus("orders", settled...)
	if diff := cmp.Diff(drafted, r.config("orders")); diff != "" {
		t.Errorf("the config differs from the draft's:\n%s", diff)
	}
	r.commit("orders", "topics: []")
	r.awaitStatus("orders", "topics: missing")
	r.CheckCopy("orders", r.Target, "orders")
}

func TestValues_AreOfferedForAnEntryThatOutlivesItsKeyAndTheStateTopic(t *testing.T) {
	r := newRelease(t)
	r.migrate("orders")
	r.commit("orders", "connector: {config: {tasks.max: 2}}")
	r.awaitSetting("orders", "tasks.max", "2")
	r.set("", "connect: {urls: [%q], flushTimeout: 200ms}", strings.Replace(r.Worker.URL, "127.0.0.1", "localhost", 1))
	r.commit("orders", "connector: {}")
	r.awaitSetting("orders", "tasks.max", "1")

	r.loseStateTopic()
	r.apply(nil)
	r.watcher.await("updated: adopt")
	before := r.config("orders")
	r.takeValues("orders")
	r.apply(nil)
	r.awaitStatus("orders.values", `\A\z`)
	r.awaitStatus("orders", settled...)
	if diff := cmp.Diff(before, r.config("orders")); diff != "" {
		t.Errorf("the offered values have changed the config:\n%s", diff)
	}

	// The Job has the journal, and the watching process does not.
	must(t, r.workers().Stop(t.Context(), "orders"))
	r.follow(r.awaitStatus("orders", "^needs an approval: start the connector"))
	r.run("orders update", 0, "updated")
	r.awaitStatus("orders", settled...)
}

func TestApply_ReportsTheConnectorOfTheLastEntry(t *testing.T) {
	r := newRelease(t)
	r.AddTopic("audit")
	r.commit("audit", "{topics: [audit], connector: {start: earliest}}")
	r.awaitStatus("audit", settled...)
	must(t, r.workers().Stop(t.Context(), "audit"))
	r.awaitStatus("audit", "^needs an approval: start the connector")
	r.commit("audit", "connector: {start: earliest, config: {tasks.max: 2}}")
	r.follow(r.awaitStatus("audit", "^needs an approval: .*tasks.max"))
	r.run("audit update", 0, "updated")

	revert := r.snapshot()
	delete(r.values, "migrations")
	r.endWatcher()
	r.apply(nil)
	r.awaitStatus("audit", "has no entry")
	r.awaitMetrics(`^flinkmm2_stage\{migration="audit",stage="failed"\} 1`)
	revert()
	r.run("audit update", 0, "nothing left to do", "!undone")
	r.awaitStatus("audit", settled...)
}

func TestApply_TurnedOffLeavesNoUpdatePending(t *testing.T) {
	r := newRelease(t)
	r.migrate("orders")
	r.commit("orders", "connector: {config: {tasks.max: 2}}")
	r.awaitStatus("orders.update", "^updated: ")
	r.endWatcher()
	r.set("", "apply: false")
	r.run("orders approve", 0, "no difference")
	r.watcher = r.watch()
	r.awaitMetrics(`^flinkmm2_update_pending\{migration="orders"\} 0`)
	matches(t, r.watcher.log(), "!warning")
}

func TestApply_CutsOverAgainAfterAnAddedTopic(t *testing.T) {
	r := newRelease(t)
	flink := r.migrate("orders")
	r.takeValues("orders")
	r.AddTopic("late")
	r.CreateTopic(r.Target, "dr.late")
	r.commit("orders", "{topics: [orders, late], rename: {late: dr.late}}")
	r.awaitStatus("orders.update", "^updated: ")
	r.awaitStatus("orders", settled...)

	r.set("orders", "rollback: {by: li}")
	log := r.run("orders rollback", 0)
	must(t, flink.Restore(t.Context(), find(t, `start the Flink job from savepoint (\S+)`, log)[0]))
	r.recreate()
	r.run("orders rollback", 0, "nothing left to do", "!undone")
	r.follow(r.awaitStatus("orders", "^copying: flink", "^problem: .*late", "^next: .*attempt: 2"))
	r.follow(r.run("orders draft", 0, "the cutover leaves out late"))
	r.run("orders approve", 0, "done and proven")
	r.awaitSetting("orders", "topics", "orders,late")
	r.awaitStatus("orders", settled...)
	r.CheckCopy("orders", r.Target, "orders")
	r.CheckCopy("late", r.Target, "dr.late")
}
