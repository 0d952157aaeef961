//go:build kubernetes && linux

package helmchart

import (
	"strings"
	"testing"
)

// runExactlyOnce follows the procedure "Copy exactly once" on workers that already run a connector.
func runExactlyOnce(t *testing.T, n *tenant) {
	r := n.newRelease(t, "once", root+"/chart", loginListener)
	r.sync = strings.ReplaceAll(helmSync, "RELEASE", r.name)
	events := startRecords(t, r.servers.Lab, "once-events")
	orders := r.startCopy("once-orders")
	stage(t, "the install, without exactly-once support", func() {
		r.commit(`
migrations: {events: {topics: [%s], connector: {start: earliest}}, orders: {flink: {job: copy-%s}}}
images: {runbook: %s}
followEvery: 10s
workers: {properties: {scheduled.rebalance.max.delay.ms: 5000}}
`, events.topic, orders.topic, runbookImage).want("orders/draft")
		events.count(t)
	})
	t.Parallel()
	stage(t, "two rolling restarts", func() {
		r.says(r.shell("! "+r.sync+" --set workers.exactlyOnce=enabled 2>&1"), "First set workers.exactlyOnce to preparing")
		r.edit("workers: {exactlyOnce: preparing}")
		r.shell("helm upgrade " + r.name + " ./chart -f values.yaml")
		r.says(r.shell("! "+r.sync+" --set workers.exactlyOnce=enabled 2>&1"), "some workers do not have")
		r.shell("kubectl rollout status deployment/" + r.name + "-connect")
		r.commit("workers: {exactlyOnce: enabled}")
		r.shell("kubectl rollout status deployment/" + r.name + "-connect")
		events.count(t)
	})
	stage(t, "the cutover", func() {
		r.commit("migrations: {orders: {attempt: 2}}").want("orders/draft")
		r.says(r.follow(r.status("orders.draft"), "approve").want("orders/approve"), cutoverProven)
		if config := r.requireConnector("orders", "RUNNING").Info.Config; config["exactly.once.support"] == "" {
			t.Errorf("the connector has the config %v, want exactly.once.support", config)
		}
		orders.count(t)
	})
	stage(t, "a killed worker", func() {
		r.killWorkerOf("orders")
		orders.count(t)
		events.count(t)
		r.awaitSettled("orders")
	})
}

// killWorkerOf sends SIGKILL to the worker that runs a connector's first task. Deleting its pod would let it commit.
func (r *release) killWorkerOf(name string) {
	r.t.Helper()
	address, _, _ := strings.Cut(r.connectors()[name].Status.Tasks[0].Worker, ":")
	read := "kubectl get pods --field-selector status.phase=Running,status.podIP=" + address + " -o jsonpath={.items[0].status.containerStatuses[0]"
	run(r.t, "ctr", "--namespace=k8s.io", "tasks", "kill", "--signal=SIGKILL", strings.TrimPrefix(r.shell(read+".containerID}"), "containerd://"))
	await(r.t, "the killed worker to be restarted", func() bool { return r.shell(read+".lastState.terminated.exitCode}") == "137" })
}
