//go:build kubernetes && linux

package helmchart

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// operations is a release with one entry, whose operator meets the rarer tasks and mistakes. It has a Kafka user
// and a state topic of its own, because it breaks both.
type operations struct {
	*release
	orders, late *records
}

const operationsState = "mm2-operations.internal"

func runOperations(t *testing.T, n *tenant) {
	o := &operations{release: n.newRelease(t, "ops", root+"/chart", loginListener)}
	o.sync = strings.ReplaceAll(helmSync, "RELEASE", o.name)
	stage(t, "a cutover with the values of its draft", o.install)
	t.Parallel()
	stage(t, "a second cutover after an added topic", o.cutOverAgain)
	stage(t, "a skipped record", o.skipRecord)
	stage(t, "a rotated Secret", o.rotateSecret)
	stage(t, "a lost name", o.loseName)
	stage(t, "a deleted state topic", o.loseStateTopic)
	stage(t, "a removed last entry", o.removeLastEntry)
	stage(t, "a move to other workers", o.move)
	o.orders.count(t)
	o.late.count(t)
	o.requireNoFailedJob()
}

func (o *operations) setPassword(secret string) {
	o.servers.setPassword(o.t, o.name, secret)
	o.setLogin(o.t, o.name, secret)
}

func (o *operations) install() {
	o.setPassword("the-first-secret")
	o.orders = o.startCopy("ops-orders")
	o.edit(withoutDelay)
	o.edit(onOneBroker) // for the workers of another group
	o.edit("{images: {runbook: %s}, followEvery: 5s, workers: {replicas: 1, minReadySeconds: 0}, state: {topic: %s}}", runbookImage, operationsState)
	o.commit("migrations: {orders: {flink: {job: copy-ops-orders}}}").want("orders/draft")
	o.edit("%s", o.awaitStatus("orders.values", "connector.class"))
	o.says(o.follow(o.status("orders.draft"), "approve").want("orders/approve"), cutoverProven)
}

func (o *operations) cutOverAgain() {
	o.late = startRecords(o.t, o.servers.Lab, "ops-late")
	o.commit("migrations: {orders: {topics: [ops-orders, ops-late]}}").want()
	o.late.count(o.t)
	o.awaitSettled("orders")
	_, savepoint := o.rollBack("orders")
	o.resumeFlink(o.orders, savepoint)
	o.follow(o.awaitStatus("orders", "copying: flink", "problem: ", o.late.topic, "next: "), "draft").want("orders/draft")
	o.says(o.follow(o.status("orders.draft"), "approve").want("orders/approve"), cutoverProven)
	o.awaitSetting("orders", "topics", "ops-orders,ops-late")
	o.orders.count(o.t)
	o.late.count(o.t)
}

func (o *operations) skipRecord() {
	o.late.mayRepeat = true // it has the same task
	scope := fmt.Sprintf("%s-0@%d:skip", o.orders.topic, o.orders.writeTooLarge(o.t))
	o.awaitStatus("orders", "check: connector/records-lost", scope)
	o.commit("migrations: {orders: {accept: [{check: connector/records-lost, scope: %q, reason: it is too large}]}}", scope).want()
	o.follow(o.awaitStatus("orders", "needs an approval: ", "--repair"), "update --approve").want("orders/update")
	o.awaitSettled("orders")
	o.says(o.status("orders"), "accepted loss: 1 offset")
	o.orders.count(o.t)
}

func (o *operations) rotateSecret() {
	o.setPassword("the-second-secret")
	status := o.awaitStatus("orders", "SASL", "next: ")
	o.requireLiveWatcher()
	before := o.workers()
	o.follow(status, "restart").want()
	await(o.t, "the old worker to end", func() bool { return !strings.Contains(fmt.Sprint(o.workers()), before[0]) })
	o.orders.count(o.t)
	o.awaitSettled("orders")
}

func (o *operations) loseName() {
	workers := o.workers()
	o.edit("name: null")
	refusal := o.says(o.shell("! "+o.sync), "nothing was changed", "the copies of orders")

	// helm template cannot look the release up. Another scenario has the workers of the default name.
	const render = "helm template ops ./chart -f values.yaml --set name=other | kubectl "
	other := *o.release
	other.name = "other"
	o.shell(render + "apply -f -")
	other.awaitStatus("orders", "name or workers.groupId has changed", "set {name: ops, workers: {groupId: ops-connect}}")
	// If Helm itself has installed the mistake, it accepts the upgrade that corrects it.
	o.shell("kubectl annotate configmap other-connect other-status meta.helm.sh/release-name=ops")
	o.shell("helm upgrade ops ./chart -f values.yaml --set name=ops --dry-run=server >/dev/null")
	o.shell(render + "delete --wait=false -f -")

	o.follow(refusal, "name").want()
	o.requireKept(workers, o.workers())
	o.awaitSettled("orders")
}

// loseStateTopic deletes the topic while no watching process can write it back. Only the values know the setting to revert to.
func (o *operations) loseStateTopic() {
	before := o.connectors()["orders"].Info.Config
	o.commit("connector: {config: {tasks.max: 3}}").want()
	o.awaitSetting("orders", "tasks.max", "3")
	o.shell("kubectl delete deployment ops-watch --cascade=foreground")
	c, err := kgo.NewClient(kgo.SeedBrokers(o.servers.Target.Bootstrap))
	must(o.t, err)
	defer c.Close()
	_, err = kadm.NewClient(c).DeleteTopic(o.t.Context(), operationsState)
	must(o.t, err)
	o.commit("connector: null").want()
	await(o.t, "the setting to be reverted", func() bool { return o.connectors()["orders"].Info.Config["tasks.max"] == before["tasks.max"] })
	await(o.t, "a status from after that update", func() bool {
		status := o.status("orders") // the one from before the loss does not name the setting either
		return strings.Contains(status, "1 missing") && !strings.Contains(status, "tasks.max")
	})
	// The records are verified again, and the approval of the skipped record was lost with the state topic.
	o.follow(o.awaitStatus("orders", "1 missing", "is skipped", "--repair"), "update --approve").want("orders/update")
	o.awaitSettled("orders")
	o.says(o.status("orders"), "accepted loss: 1 offset")
	o.requireConfig("orders", before)
}

func (o *operations) removeLastEntry() {
	values := o.shell("cat values.yaml")
	watchers := o.watcherPods()
	o.commit("migrations: null").want()
	o.awaitStatus("orders", "has no entry", "next: restore its entry")
	o.edit("%s", values)
	o.says(o.apply(o.sync).want("orders/update"), alreadyDone)
	o.awaitSettled("orders")
	o.requireKept(watchers, o.watcherPods())
}

// move follows the refusal of another group.
func (o *operations) move() {
	o.says(o.shell("! "+o.sync+" --set workers.groupId=ops-moved"), "first set connector.state to stopped")
	o.commit("migrations: {orders: {connector: {state: stopped}}}").want()
	o.awaitStatus("orders", "stage: suspended")
	o.commit("workers: {groupId: ops-moved}").want()
	o.commit("migrations: {orders: {connector: null}}").want()
	o.follow(o.awaitStatus("orders", "needs an approval: start"), "update --approve").want("orders/update")
	o.awaitSettled("orders")
}
