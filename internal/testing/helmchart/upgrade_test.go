//go:build kubernetes && linux

package helmchart

import (
	"crypto/x509"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"software.sslmate.com/src/go-pkcs12"
)

// upgradeDuringMigration halts a cutover on the released chart, and approves its plan on this one. It runs values-production.yaml.
func upgradeDuringMigration(t *testing.T, n *tenant) {
	const (
		files = " secure ./chart -f chart/values-production.yaml -f values.yaml"
		set   = "helm upgrade secure ./chart --reuse-values --set "
	)
	r := n.newRelease(t, "secure", filepath.Join(releasedDir(t), "chart"), tlsListener)
	r.createCertificates()
	// The cluster has one node, and no object store.
	r.edit(`
name: secure
images: {runbook: %s}
flink: {job: copy-invoices, savepointDir: "file://%s"}
connect: {calm: 5s}
jobs: {envFrom: []}
workers: {antiAffinity: preferred}
`, releasedImage, savepointDir)
	invoices := r.startCopy("invoices")

	var plan string
	stage(t, "the released chart, up to the halt", func() {
		r.apply("helm install" + files).want("draft")
		plan = r.apply(set + "step='cutover --no-start'").want("cutover")
	})
	requireKept := r.remember()
	r.useChart(root + "/chart")
	stage(t, "an upgrade with --reuse-values", func() {
		r.says(r.apply("helm upgrade secure ./chart --reuse-values").want("cutover"), alreadyDone)
		requireKept()
	})
	stage(t, "an upgrade with -f and the new image, and the approval", func() {
		r.edit("{images: {runbook: %s}, valuesFiles: [chart/values-production.yaml, values.yaml]}", runbookImage)
		// The file lacks the step that --set gave, so the dry run finds a stopped job. The cutover offers the same plan again.
		refusal := r.says(r.apply("helm upgrade"+files).want("draft fails"), "the job has already stopped")
		halt := r.says(r.follow(refusal, "cutover").want("cutover fails"), r.find(plan, `(approve=sha256:\w+)`))
		r.says(r.follow(halt, "approve").want("approve"), cutoverProven)
		invoices.count(t)
		requireKept()
	})
	stage(t, "a restart of the workers, and its proof", func() {
		mark := r.apply(set + "step='watch --mark-restart'").want("watch")
		r.restartWorkers("statefulset")
		r.says(r.follow(mark, "watch --after-restart").want("watch"), watchProven, "restarted")
	})
	stage(t, "the proof in four shards", func() {
		r.apply(set + "step='watch --shard auto/4 --resume'").want("watch")
		r.says(r.apply(set+"step='proof merge'").want("proof"), watchProven)
	})
	r.find(r.shell("kubectl get --raw /api/v1/namespaces/"+n.namespace+"/pods/secure-connect-0:18088/proxy/metrics"), `(?m)^(kafka_connect_\w+)`)
	r.shell("kubectl get prometheusrule/secure-rules")
	invoices.count(t)
}

// upgradeAfterMigration finishes a migration on the released chart, and adds the next one on this chart.
func upgradeAfterMigration(t *testing.T, n *tenant) {
	const set = "helm upgrade mm2 ./chart --reuse-values --set "
	r := n.newRelease(t, "flink-mm2", filepath.Join(releasedDir(t), "chart"), loginListener)
	r.edit("{images: {runbook: %s}, flink: {job: copy-clicks}, workers: {replicas: 1}}", releasedImage)
	clicks := r.startCopy("clicks")
	watcher := r.observeWatcher()

	var done string
	stage(t, "a migration with the released chart", func() {
		draft := r.apply("helm install mm2 ./chart -f values.yaml").want("draft")
		done = r.says(r.follow(draft, "approve").want("approve"), cutoverProven)
		clicks.count(t)
	})
	approval := r.find(r.shell("helm status mm2"), `REVISION: (\d+)`)
	requireKept := r.remember()
	r.useChart(root + "/chart")
	stage(t, "an upgrade with --reuse-values", func() {
		r.says(r.follow(done, "follow").want("approve"), alreadyDone)
		watcher.awaitProof("")
		requireKept()
	})
	var views *records
	stage(t, "an upgrade with -f, the new image and an entry", func() {
		views = r.startCopy("views")
		r.edit("{images: {runbook: %s}, followEvery: 5s, migrations: {views: {flink: {job: copy-views}}}}", runbookImage)
		drafts := r.apply(r.find(r.shell("cat chart/README.md"), `(?m)^(helm upgrade .*)`))
		r.says(drafts.want("draft", "views/draft"), "no difference")
		r.shell(r.find(r.shell("helm get notes mm2"), `(.*kubectl logs .*job/.*)`))
		r.says(r.follow(drafts.log("views/draft"), "approve").want("views/approve"), cutoverProven)
		watcher.awaitProof(topLevel, "views")
		clicks.count(t)
		requireKept()
	})
	stage(t, "a rollback of the first job, with kubectl cp", func() {
		log := r.apply(set + "step=rollback").want("rollback")
		proposed, _ := r.rewriteTarget(log) // The savepoints' volume is read-only.
		r.says(r.follow(log, "rollback --rewrite-savepoint", proposed, "/state/migration/back").want("rollback"), "written and read back")
		notes := r.shell(set + "files=true")
		r.shell(r.find(notes, `(kubectl rollout status .*)`) + " && " + r.find(notes, `(kubectl cp .*)`))
		r.resumeFlink(clicks, filepath.Join(r.home, "state", "migration", "back"))
	})
	stage(t, "helm rollback to the approval", func() {
		r.says(r.apply("helm rollback mm2 "+approval).want("approve fails"), refusedRepeat)
		r.requireConnector("copy-clicks", "STOPPED")
		clicks.count(t) // The load's last records arrive only if Flink still runs.
		views.count(t)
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

// remember returns a check that the release still has its present objects, workers' pods and journal entries.
func (r *release) remember() (requireKept func()) {
	const kinds = "deployments,statefulsets,services,configmaps,serviceaccounts,roles,rolebindings,pdb,pvc,networkpolicies,leases,podmonitors,servicemonitors"
	objects, workers, journal := r.objects(kinds), r.workers(), r.journal(topLevel)
	return func() {
		r.t.Helper()
		r.requireKept(objects, r.objects(kinds))
		r.requireKept(workers, r.workers())
		if now := r.journal(topLevel); !strings.HasPrefix(now, journal) {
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
