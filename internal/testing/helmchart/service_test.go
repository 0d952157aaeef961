//go:build kubernetes && linux

package helmchart

import (
	"path/filepath"
	"strings"
	"testing"
)

// argoSync applies the values as Argo CD does: it renders the chart, applies the objects, and prunes the others.
const argoSync = "helm template service ./chart -n NAMESPACE -f values.yaml | kubectl apply -f - --prune -l app.kubernetes.io/instance=service" +
	" --prune-allowlist=batch/v1/Job --prune-allowlist=apps/v1/Deployment --prune-allowlist=apps/v1/StatefulSet --prune-allowlist=core/v1/ConfigMap"

// service is a release that changes only by edits of its values file.
type service struct {
	*release
	watcher                   *watcher
	orders, payments, refunds *records
}

func runService(t *testing.T, n *tenant) {
	s := &service{release: n.newRelease(t, "service", root+"/chart", loginListener)}
	s.sync = strings.Replace(argoSync, "NAMESPACE", n.namespace, 1)
	s.watcher = s.observeWatcher()
	stage(t, "the workers alone", s.installWorkers)
	workers := s.workers()
	stage(t, "two jobs, approved in one edit", s.migrateTwoJobs)
	stage(t, "a sync that recreates an approval's Job", s.recreateApproval)
	stage(t, "a third job", s.addThirdJob)
	stage(t, "a changed setting", s.changeSetting)
	stage(t, "a rollback", s.returnOrdersToFlink)
	stage(t, "a second cutover", s.cutOverAgain)
	s.requireKept(workers, s.workers())
	stage(t, "a restart of the workers, and the sign-off", s.restartAndSignOff)
	stage(t, "a second rollback", s.returnOrdersToFlink)
	s.watcher.awaitProof("payments", "refunds")
	s.payments.count(t)
	s.refunds.count(t)
	stage(t, "the other methods of a rollback", s.tryOtherMethods)
}

func (s *service) installWorkers() {
	s.commit(`
migrations: null
images: {runbook: %s}
followEvery: 5s
savepoints: {writable: true}
metrics: {enabled: true}
# OpenShift assigns such ids.
jobs: {podSecurityContext: &ids {runAsNonRoot: true, runAsUser: 1000680000, runAsGroup: 0, fsGroup: 1000680000,
  fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}}
workers:
  podSecurityContext: *ids
  properties: {config.storage.replication.factor: 1, offset.storage.replication.factor: 1, status.storage.replication.factor: 1}
`, runbookImage).want()
	s.orders = s.startCopy("orders")
	s.payments = s.startCopy("payments")
	s.shell("kubectl rollout status deployment/service-connect")
	if others := s.shell("kubectl get deployments,pvc -l app.kubernetes.io/name=service-migration -o name"); others != "" {
		s.t.Errorf("a release without a migration has %s", others)
	}
}

func (s *service) migrateTwoJobs() {
	drafts := s.commit("migrations: {orders: {flink: {job: copy-orders}}, payments: {flink: {job: copy-payments}}}")
	s.take(drafts.want("orders/draft", "payments/draft"), "approve")
	approvals := s.follow(drafts.log("payments/draft"), "approve")
	s.says(approvals.want("orders/approve", "payments/approve"), cutoverProven)
	s.says(approvals.log("payments/approve"), cutoverProven)
	s.orders.count(s.t)
	s.payments.count(s.t)
	s.watcher.awaitProof("orders", "payments")
	s.shell("kubectl get prometheusrule/service-rules podmonitor/service-migration servicemonitor/service-connect configmap/service-dashboard")
}

func (s *service) recreateApproval() {
	s.apply(s.sync).want()
	const dir = "migrations/orders/state"
	before := s.journal(dir)
	s.shell("kubectl delete job -l flink-mm2/migration=orders")
	s.says(s.apply(s.sync).want("orders/approve"), alreadyDone, "no difference")
	if after := s.journal(dir); after != before {
		s.t.Errorf("the journal has changed from:\n%s\nto:\n%s", before, after)
	}
}

func (s *service) addThirdJob() {
	others := s.objects("jobs")
	s.refunds = s.startCopy("refunds")
	// Without a window, the draft has a warning to explain.
	draft := s.commit("migrations: {refunds: {flink: {job: copy-refunds}, window: 0s}}").want("refunds/draft")
	check := s.find(draft, `(?mi)^warn\w*\s+([a-z]+/[a-z-]+)`)
	s.says(s.follow(draft, "explain", "CHECK", check).want("refunds/explain"), check)
	stillReadable := s.shell("kubectl logs --tail=-1 -l flink-mm2/migration=refunds")
	s.says(s.follow(stillReadable, "approve").want("refunds/approve"), cutoverProven)
	s.requireKept(others, s.objects("jobs"))
	s.refunds.count(s.t)
	s.watcher.awaitProof("orders", "payments", "refunds")
}

func (s *service) changeSetting() {
	difference := s.commit("migrations: {payments: {connector: {config: {tasks.max: 3}}}}").want("payments/approve")
	s.says(difference, `"1" -> "3"`)
	if got := s.requireConnector("payments", "RUNNING").Info.Config["tasks.max"]; got != "1" {
		s.t.Errorf("before the approval, tasks.max is %s, want 1", got)
	}
	s.says(s.follow(difference, "approve").want("payments/approve"), "updated, and the tasks copy")
	if c := s.requireConnector("payments", "RUNNING"); c.Info.Config["tasks.max"] != "3" || len(c.Status.Tasks) != 3 {
		s.t.Errorf("after the approval, the connector is %+v, want three tasks", c)
	}
	s.payments.count(s.t)
	s.watcher.awaitProof("payments")
}

func (s *service) rollBack(name string) (log string) {
	log = s.commit("migrations: {%s: {step: rollback}}", name).want(name + "/rollback")
	s.requireConnector(name, "STOPPED")
	return log
}

func (s *service) returnOrdersToFlink() {
	log := s.rollBack("orders")
	s.requireConnector("payments", "RUNNING")
	_, savepoint := s.rewriteTarget(log)
	s.shell("chmod a+w " + filepath.Dir(savepoint)) // as the comment on savepoints.writable asks
	s.says(s.follow(log, "rollback --rewrite-savepoint").want("orders/rollback"), "written and read back")
	s.resumeFlink(s.orders, savepoint)
}

// tryOtherMethods follows the remaining hints of a rollback. It comes last, because the test's Flink jobs resume only from a savepoint.
func (s *service) tryOtherMethods() {
	s.says(s.follow(s.rollBack("payments"), "rollback --form").want("payments/rollback"), "class FlinkMM2Boundary")

	// The comparison ends at the rollback offsets, although the source has later records. The used approval is still in the values.
	comparison := s.follow(s.rollBack("refunds"), "watch --within").log("refunds/watch")
	s.says(comparison, "rolled back (records: proven)", "missing 0, altered 0, out of order 0, duplicates 0")
	status := s.says(s.commit("migrations: {refunds: {step: status}}").log("refunds/status"), "rolled-back")
	s.requireConnector("refunds", "STOPPED")
	again := s.follow(status, "rollback").want("refunds/rollback")
	s.says(s.follow(again, "rollback --commit-group", "GROUP", "resume-refunds").want("refunds/rollback"), "committed and read back")
}

func (s *service) cutOverAgain() {
	// Reverting the commit of the rollback brings the first approval back.
	refusal := s.says(s.commit("migrations: {orders: {step: null}}").want("orders/approve fails"), refusedRepeat)
	s.requireConnector("orders", "STOPPED")
	draft := s.follow(refusal, "draft").want("orders/draft")
	s.says(s.follow(draft, "approve").want("orders/approve"), cutoverProven)
	s.orders.count(s.t)
	s.watcher.awaitProof("orders", "payments", "refunds")
}

func (s *service) restartAndSignOff() {
	mark := s.commit("migrations: {payments: {step: watch --mark-restart}}").want("payments/watch")
	s.restartWorkers("deployment")
	proof := s.says(s.follow(mark, "watch --after-restart").want("payments/watch"), watchProven, "restarted")
	signOff := s.follow(proof, "accept").want("payments/accept")
	s.follow(signOff, "report").want("payments/report")
	s.shell("test -s " + filepath.Join(s.state, "migrations/payments/state/report.html"))
	s.says(s.commit("step: status").want("status"), "orders", "payments", "refunds")
	s.edit("step: null")
}
