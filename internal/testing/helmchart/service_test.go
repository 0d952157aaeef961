//go:build kubernetes && linux

package helmchart

import (
	"strings"
	"testing"
)

// These commands apply the values of the release RELEASE, in the namespace of the kubeconfig.
const (
	// helmSync has the options that Flux uses.
	helmSync = "helm upgrade --install RELEASE ./chart -f values.yaml --wait --wait-for-jobs --rollback-on-failure --timeout 10m"
	// kubectlSync renders the chart and prunes nothing, as Argo CD does.
	kubectlSync = "helm template RELEASE ./chart -f values.yaml | kubectl apply -f -"
)

// service is a release that changes only by commits to its values file, and whose user follows only the status.
type service struct {
	*release
	watcher                        *watcher
	orders, payments, late, events *records
}

func runService(t *testing.T, c *cluster, name, sync string) {
	s := &service{release: c.newTenant(t).newRelease(t, name, root+"/chart", loginListener)}
	s.sync = strings.ReplaceAll(sync, "RELEASE", name)
	s.watcher = s.observeWatcher()
	stage(t, "the install, with two drafts", s.install)
	workers, watchers := s.workers(), s.watcherPods()
	stage(t, "two jobs, approved in one commit", s.approveBoth)
	t.Parallel()
	stage(t, "a change of a shared value, and its revert", s.changeAndRevert)
	stage(t, "a topic and a copy are added, and the topic is removed", s.addAndRemove)
	stage(t, "a failed task", s.failTask)
	stage(t, "a rollback, and a second cutover", s.rollBackAndReturn)
	s.requireKept(workers, s.workers())
	s.requireKept(watchers, s.watcherPods())
	stage(t, "a rolling restart of the workers", s.replaceWorkers)
	s.requireNoFailedJob()
	stage(t, "the loss of the namespace and the volume", s.rebuild)
	stage(t, "a copy ends", s.endCopy)
	s.orders.count(t)
	s.payments.count(t)
	s.requireNoFailedJob()
	t.Log(s.shell(strings.ReplaceAll(s.find(s.shell("cat chart/README.md"), `(?m)^(kubectl get configmap .*)`), "mm2-", name+"-")))
}

// topic returns a name that no other release uses. The entries have the same names in all of them.
func (s *service) topic(name string) string { return s.name + "-" + name }

func (s *service) install() {
	s.orders = s.startCopy(s.topic("orders"))
	s.payments = s.startCopy(s.topic("payments"))
	s.commit(`
migrations: {orders: {flink: {job: copy-%s}}, payments: {flink: {job: copy-%s}, attest: {autoRestartOff: {value: false}}}}
images: {runbook: %s}
followEvery: 10s
metrics: {enabled: true}
# OpenShift assigns such ids.
jobs: {podSecurityContext: &ids {runAsNonRoot: true, runAsUser: 1000680000, runAsGroup: 0, fsGroup: 1000680000,
  fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}}
workers: {podSecurityContext: *ids}
`, s.orders.topic, s.payments.topic, runbookImage).want("orders/draft", "payments/draft")
	s.awaitStatus("payments.draft", "has ended with status 3", "autoRestartOff")
	s.commit("migrations: {payments: {attest: null}}").want("payments/draft")
	s.shell("kubectl get prometheusrule/" + s.name + "-rules podmonitor/" + s.name + "-migration servicemonitor/" + s.name + "-connect")
}

func (s *service) approveBoth() {
	s.take(s.status("orders.draft"), "approve")
	approvals := s.follow(s.status("payments.draft"), "approve")
	s.says(approvals.want("orders/approve", "payments/approve"), cutoverProven)
	s.says(approvals.log("payments/approve"), cutoverProven)
	s.awaitStatus("orders", "stage: proven", "final savepoint: file:"+savepointDir)
	s.watcher.awaitProof("orders", "payments")
}

func (s *service) changeAndRevert() {
	s.commit("connector: {config: {tasks.max: 2}}").want()
	s.awaitSetting("orders", "tasks.max", "2")
	s.awaitSetting("payments", "tasks.max", "2")
	s.commit("connector: null").want()
	s.awaitSetting("orders", "tasks.max", "1")
	s.awaitSetting("payments", "tasks.max", "1")
	s.orders.count(s.t)
	s.payments.count(s.t)
}

func (s *service) addAndRemove() {
	s.late = startRecords(s.t, s.servers.Lab, s.topic("late"))
	s.events = startRecords(s.t, s.servers.Lab, s.topic("events"))
	s.commit("migrations: {payments: {topics: [%s, %s]}, events: {topics: [%s], connector: {start: earliest}}}", s.payments.topic, s.late.topic, s.events.topic).want()
	s.late.count(s.t)
	s.events.count(s.t)
	s.awaitSettled("payments")

	s.commit("migrations: {payments: {topics: [%s]}}", s.payments.topic).want()
	s.awaitStatus("payments", "not applied: ", "check: connector/topic-removed")
	s.commit("migrations: {payments: {accept: [{check: connector/topic-removed, scope: %s, reason: it is retired}]}}", s.late.topic).want()
	s.awaitSetting("payments", "topics", s.payments.topic)
	s.late.pause()
}

func (s *service) failTask() {
	s.watcher.failing.Store(true)
	undo := s.payments.reject(s.t)
	s.awaitStatus("payments", "FAILED")
	undo()
	s.awaitSettled("payments")
	s.payments.count(s.t)
}

func (s *service) rollBackAndReturn() {
	result, savepoint := s.rollBack("orders")
	s.requireConnector("orders", "STOPPED")
	s.resumeFlink(s.orders, savepoint)
	s.awaitStatus("orders", "copying: flink")
	s.follow(result, "draft").want("orders/draft")
	s.says(s.follow(s.status("orders.draft"), "approve").want("orders/approve"), cutoverProven)
	s.orders.count(s.t)
	s.watcher.awaitProof("orders")
}

func (s *service) replaceWorkers() {
	s.commit("workers: {podAnnotations: {restart: first}}").want()
	s.shell("kubectl rollout status deployment/" + s.name + "-connect")
	s.orders.count(s.t)
	s.awaitSettled("orders")
}

// rebuild applies the same values in an empty namespace.
func (s *service) rebuild() {
	s.shell("kubectl delete deployments,jobs -l app.kubernetes.io/instance=" + s.name + " --cascade=foreground")
	s.moveTo(s.newTenant(s.t))
	s.watcher = s.observeWatcher()
	s.watcher.failing.Store(true) // the workers start without their tasks
	approvals := s.apply(s.sync)
	s.says(approvals.want("orders/approve", "payments/approve"), alreadyDone)
	s.says(approvals.log("payments/approve"), alreadyDone)
	s.watcher.awaitProof("orders", "payments", "events")
	s.awaitStatus("orders", "final savepoint: file:"+savepointDir)
}

func (s *service) endCopy() {
	s.events.count(s.t)
	s.events.pause()
	s.commit("migrations: {events: {connector: {state: absent}}}").want()
	s.awaitStatus("events", "stage: ended")
	if c, exists := s.connectors()["events"]; exists {
		s.t.Errorf("the connector still exists: %+v", c.Status)
	}
	s.commit("migrations: {events: null}").want()
	await(s.t, "the status to drop the entry", func() bool { return s.status("events") == "" })
}
