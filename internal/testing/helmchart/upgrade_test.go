//go:build kubernetes && linux

package helmchart

import (
	"crypto/x509"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"software.sslmate.com/src/go-pkcs12"
)

// withoutDelay lets the workers of a released chart be replaced quickly.
const withoutDelay = "workers: {properties: {scheduled.rebalance.max.delay.ms: 1000}}"

// onOneBroker lets the workers create their internal topics themselves.
const onOneBroker = "workers: {properties: {config.storage.replication.factor: 1, offset.storage.replication.factor: 1, status.storage.replication.factor: 1}}"

// upgradeDuringMigration halts a cutover on the released chart, and approves its plan on this one. It runs values-production.yaml.
func upgradeDuringMigration(t *testing.T, n *tenant) {
	r := n.newRelease(t, "secure", filepath.Join(releasedDir(t, *releasedCommit), "chart"), tlsListener)
	r.sync = "helm upgrade --install secure ./chart -f chart/values-production.yaml -f values.yaml"
	r.createCertificates()
	r.edit(withoutDelay)
	r.edit(onOneBroker)
	// The cluster has one node, and no object store.
	r.edit(`
name: secure
images: {runbook: %s}
followEvery: 10s
flink: {savepointDir: "file://%s"}
migrations: null
connect: {calm: 5s}
jobs: {envFrom: []}
# The two charts' files differ in the memory, and a change of it replaces the workers.
workers: {antiAffinity: preferred, resources: {requests: {memory: 2Gi}, limits: {memory: 2Gi}}}
`, releasedImage, savepointDir)
	invoices := r.startCopy("invoices")

	var plan string
	stage(t, "the released chart, up to the halt", func() {
		// With connect.calm, the draft refuses any rebalance, so the workers are installed first.
		r.apply(r.sync).want()
		r.awaitStableWorkers()
		r.commit("migrations: {invoices: {flink: {job: copy-invoices}}}").want("invoices/draft")
		plan = r.commit("migrations: {invoices: {step: cutover --no-start}}").want("invoices/cutover")
	})
	t.Parallel()
	requireKept := r.remember("migrations/invoices/state")
	r.useChart(root + "/chart")
	stage(t, "an upgrade with --reuse-values", func() {
		r.says(r.apply("helm upgrade secure ./chart --reuse-values").want("invoices/cutover"), alreadyDone)
		requireKept()
	})
	stage(t, "an upgrade with the new image and apply, and the approval", func() {
		r.edit("{images: {runbook: %s}, apply: true}", runbookImage)
		r.says(r.follow(plan, "approve").want("invoices/approve"), cutoverProven)
		invoices.count(t)
		r.awaitSettled("invoices")
		requireKept()
	})
	stage(t, "a restart of the workers, its proof and the sign-off", func() {
		mark := r.commit("migrations: {invoices: {step: watch --mark-restart}}").want("invoices/watch")
		r.restartWorkers("statefulset")
		proof := r.says(r.follow(mark, "watch --after-restart").want("invoices/watch"), watchProven, "restarted")
		r.follow(r.follow(proof, "accept").want("invoices/accept"), "report").want("invoices/report")
		r.shell("test -s " + filepath.Join(r.state, "migrations/invoices/state/report.html"))
	})
	stage(t, "the proof in four shards", func() {
		r.commit("migrations: {invoices: {step: watch --shard auto/4 --resume}}").want("invoices/watch")
		r.says(r.commit("migrations: {invoices: {step: proof merge}}").want("invoices/proof"), watchProven)
	})
	r.find(r.shell("kubectl get --raw /api/v1/namespaces/"+n.namespace+"/pods/secure-connect-0:18088/proxy/metrics"), `(?m)^(kafka_connect_\w+)`)
	r.shell("kubectl get prometheusrule/secure-rules")
	invoices.count(t)
	r.requireNoFailedJob()
}

// upgradeAfterMigration finishes a migration at the top level of the released chart's values, and continues on this chart.
func upgradeAfterMigration(t *testing.T, n *tenant) {
	r := n.newRelease(t, "flink-mm2", filepath.Join(releasedDir(t, *releasedCommit), "chart"), loginListener)
	r.sync = "helm upgrade --install mm2 ./chart -f values.yaml"
	r.edit(withoutDelay)
	r.edit("{name: flink-mm2, images: {runbook: %s}, flink: {job: copy-clicks}, migrations: null, workers: {replicas: 1}}", releasedImage)
	clicks := r.startCopy("clicks")
	watcher := r.observeWatcher()

	stage(t, "a migration with the released chart", func() {
		digest := r.find(r.apply(r.sync).want("draft"), `approve=(sha256:\w+)`)
		r.says(r.commit("{approve: %s, by: li}", digest).want("approve"), cutoverProven)
		clicks.count(t)
	})
	t.Parallel()
	approval := r.find(r.shell("helm status mm2"), `REVISION: (\d+)`)
	requireKept := r.remember(topLevel)
	r.useChart(root + "/chart")
	stage(t, "an upgrade with --reuse-values", func() {
		r.says(r.apply("helm upgrade mm2 ./chart --reuse-values").want("approve"), alreadyDone)
		requireKept()
	})
	stage(t, "an upgrade with the new image, which applies no change without a digest", func() {
		change := r.commit("{images: {runbook: %s}, follow: true, followEvery: 5s, connector: {config: {tasks.max: 2}}}", runbookImage).want("approve")
		r.says(change, `"1" -> "2"`)
		r.shell(r.find(r.shell("helm get notes mm2"), `(.*kubectl logs .*job/.*)`))
		watcher.awaitProof(topLevel)
		if got := r.requireConnector("copy-clicks", "RUNNING").Info.Config["tasks.max"]; got != "1" {
			t.Errorf("before the approval, tasks.max is %s, want 1", got)
		}
		r.says(r.follow(r.status(topLevel+".draft"), "approve").want("approve"), "updated, and the tasks are copying")
		requireKept()
	})
	stage(t, "the removal of the only job without apply", func() {
		watcher.failing.Store(true)
		defer watcher.failing.Store(false)
		values := r.shell("cat values.yaml")
		r.commit("{flink: {job: null}, approve: null, approveAttempt: null, follow: null}").want()
		r.awaitStatus(topLevel, "connector copy-clicks is in service, but has no entry")
		r.edit("%s", values)
		r.says(r.apply(r.sync).want("approve"), alreadyDone)
		r.awaitSettled(topLevel)
	})
	stage(t, "apply", func() {
		r.says(r.commit("{apply: true, connector: {config: null}}").want("approve"), alreadyDone)
		r.awaitStatus(topLevel, "final savepoint: file:")
		await(t, "the old setting", func() bool { return r.connectors()["copy-clicks"].Info.Config["tasks.max"] == "1" })
		r.awaitSettled(topLevel)
		clicks.count(t)
		requireKept()
	})
	stage(t, "a rollback in two steps, with kubectl cp", func() {
		log := r.commit("step: rollback").want("rollback")
		proposed, _ := r.rewriteTarget(log) // The savepoints' volume is read-only.
		r.says(r.follow(log, "rollback --rewrite-savepoint", proposed, "/state/migration/back").want("rollback"), "written and read back")
		r.edit("files: true")
		notes := r.shell(r.sync)
		r.shell(r.find(notes, `(kubectl rollout status .*)`) + " && " + r.find(notes, `(kubectl cp .*)`))
		r.resumeFlink(clicks, filepath.Join(r.home, "state", "back"))
	})
	stage(t, "helm rollback to the released chart's approval", func() {
		r.says(r.apply("helm rollback mm2 "+approval).want("approve fails"), refusedRepeat)
		r.requireConnector("copy-clicks", "STOPPED")
		clicks.count(t) // The load's last records arrive only if Flink still runs.
	})
	stage(t, "helm uninstall", func() {
		before := r.journal(topLevel)
		r.shell("helm uninstall mm2 --wait")
		if phase := r.shell("kubectl get pvc flink-mm2-migration-state -o jsonpath={.status.phase}{.metadata.deletionTimestamp}"); phase != "Bound" {
			t.Errorf("the journal's claim is %s, want Bound", phase)
		}
		if after := r.journal(topLevel); after != before {
			t.Errorf("the journal has changed from:\n%s\nto:\n%s", before, after)
		}
	})
}

// upgradeService upgrades a release with apply: first its chart, then its image, and then its values.
func upgradeService(t *testing.T, n *tenant) {
	r := n.newRelease(t, "fifth", filepath.Join(releasedDir(t, serviceCommit), "chart"), loginListener)
	r.sync = strings.ReplaceAll(helmSync, "RELEASE", r.name)
	r.edit(withoutDelay)
	r.edit("{images: {runbook: %s}, followEvery: 10s, workers: {replicas: 1}, migrations: {orders: null, views: {flink: {job: copy-views}}}}", serviceImage)
	views := r.startCopy("views")
	watcher := r.observeWatcher()
	stage(t, "a migration with the released chart", func() {
		r.says(r.follow(r.apply(r.sync).want("views/draft"), "approve").want("views/approve"), cutoverProven)
	})
	t.Parallel()
	requireKept := r.remember("migrations/views/state")
	r.useChart(root + "/chart")
	stage(t, "an upgrade with --reuse-values, and a commit that the released image applies", func() {
		r.apply("helm upgrade fifth ./chart --reuse-values --wait").want()
		r.commit("connector: {config: {tasks.max: 2}}").want()
		r.awaitSetting("views", "tasks.max", "2")
		r.requireLiveWatcher()
	})
	stage(t, "the new image, and the values that it offers", func() {
		before := r.connectors()["views"].Info.Config
		r.says(r.commit("images: {runbook: %s}", runbookImage).want("views/approve"), alreadyDone)
		r.commit("%s", r.awaitStatus("views.values", "connector.class")).want()
		await(t, "the offer to end", func() bool { return r.status("views.values") == "" })
		r.awaitSettled("views")
		r.requireConfig("views", before)
	})
	watcher.awaitProof("views")
	views.count(t)
	requireKept()
	r.requireNoFailedJob()
}

// awaitStableWorkers waits until both workers of a StatefulSet are available, and their group has finished rebalancing.
func (r *release) awaitStableWorkers() {
	name := r.name + "-connect"
	r.shell("kubectl wait --timeout=10m --for=jsonpath={.status.availableReplicas}=2 statefulset/" + name)
	c, err := kgo.NewClient(kgo.SeedBrokers(r.servers.Target.Bootstrap))
	must(r.t, err)
	defer c.Close()
	await(r.t, "a stable group of both workers", func() bool {
		groups, err := kadm.NewClient(c).DescribeGroups(r.t.Context(), name)
		return err == nil && groups[name].State == "Stable" && len(groups[name].Members) == 2
	})
}

// remember returns a check that the release still has its present objects, workers' pods and journal entries.
func (r *release) remember(dir string) (requireKept func()) {
	const kinds = "deployments,statefulsets,services,configmaps,serviceaccounts,roles,rolebindings,pdb,pvc,networkpolicies,leases,podmonitors,servicemonitors"
	objects, workers, journal := r.objects(kinds), r.workers(), r.journal(dir)
	return func() {
		r.t.Helper()
		r.requireKept(objects, r.objects(kinds))
		r.requireKept(workers, r.workers())
		if now := r.journal(dir); !strings.HasPrefix(now, journal) {
			r.t.Errorf("the journal has changed from:\n%s\nto:\n%s", journal, now)
		}
	}
}

// createCertificates creates the Secrets for TLS that values-production.yaml names.
func (r *release) createCertificates() {
	suffix := "." + r.namespace + ".svc"
	own := r.servers.authority.Issue(r.t, "workers", r.name+"-connect"+suffix, "*."+r.name+"-connect-workers"+suffix)
	authority, err := x509.ParseCertificate(r.servers.authority.DER())
	must(r.t, err)
	keys, keysErr := pkcs12.Modern2023.Encode(own.Private, own.Leaf, nil, password)
	trusted, trustedErr := pkcs12.Modern2023.EncodeTrustStore([]*x509.Certificate{authority}, password)
	must(r.t, errors.Join(keysErr, trustedErr))
	r.writeFile("keystore.p12", keys)
	r.writeFile("truststore.p12", trusted)
	r.writeFile("ca.crt", []byte(r.servers.authority.PEM))
	r.shell("kubectl create secret generic mm2-connect-tls --from-file=keystore.p12,truststore.p12,ca.crt")
	r.shell("kubectl create secret generic mm2-connect-tls-password --from-literal=password=" + password)
}
