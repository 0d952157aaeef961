//go:build kubernetes && linux

package helmchart

import (
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
)

func TestChart(t *testing.T) {
	dir := os.Getenv(nodeDirEnv)
	if dir == "" {
		runInNamespaces(t)
		return
	}
	var n *node
	var s *servers
	stage(t, "Kubernetes and the images", func() { n = startNode(t, dir) })
	stage(t, "Kafka and Flink", func() { s = startServers(t) })
	t.Run("defaults", func(t *testing.T) { migrateAndRollBack(newMigration(t, n, s, "orders", loginListener)) })
	t.Run("production", func(t *testing.T) { haltAndApprove(newMigration(t, n, s, "payments", tlsListener)) })
}

// migration is a release for one topic, which a Flink job copies under load.
type migration struct {
	*release
	servers *servers
	records *records
	state   string // the directory of the volume that the chart claims
}

// newMigration prepares what a user has before the first command: the job, the volumes, the Secret and values.yaml.
func newMigration(t *testing.T, n *node, s *servers, topic, listener string) *migration {
	m := &migration{release: n.newRelease(t), servers: s, records: startRecords(t, s.Lab, topic), state: filepath.Join(n.dir, topic)}
	stage(t, "the Flink job", func() {
		s.startJob(t, topic, "")
		m.records.count(t)
	})
	n.addVolume(t, topic+"-state", m.state, "")
	n.addVolume(t, topic+"-savepoints", savepointDir, "savepoints")
	must(t, n.Apply(t.Context(), fmt.Sprintf(`
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: savepoints, namespace: %[1]s}
spec: {storageClassName: savepoints, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Secret
metadata: {name: mm2-connect-auth, namespace: %[1]s}
stringData: {sasl-jaas-config: %[2]q, source-sasl-jaas-config: %[2]q}`,
		m.namespace, flinklab.SCRAM(mechanism, "mm2", password)["sasl.jaas.config"])))

	protocol := map[string]string{loginListener: "SASL_PLAINTEXT", tlsListener: "SASL_SSL"}[listener]
	m.writeFile("values.yaml", fmt.Appendf(nil, `
images: {worker: %s, runbook: %s}
flink: {rest: %q, job: copy-%s}
source: {bootstrap: %q, security: &login {security.protocol: %s, sasl.mechanism: %s}}
target: {bootstrap: %q, security: *login}
savepoints: {claim: savepoints, mountPath: %s}
attest: {by: li, isolation: {value: read_uncommitted}, autoRestartOff: {value: true}, maxDuplicates: {value: 10000}}
# With the default of five minutes, a restart of the workers takes 16 minutes.
workers: {properties: {scheduled.rebalance.max.delay.ms: 5000}}
`, workerImage, runbookImage, m.servers.flinkURL(), topic,
		s.Source.Listeners[listener], protocol, mechanism, s.Target.Listeners[listener], savepointDir))
	return m
}

func (m *migration) writeFile(name string, content []byte) {
	must(m.t, os.WriteFile(filepath.Join(m.home, name), content, 0o600))
}

// approve runs the README's second command with the digest that a log offers. After a halt, it also clears step.
func (m *migration) approve(log string) {
	digest := m.find(log, `--set approve=(sha256:[0-9a-f]{64}),by=NAME`)
	rest := m.find(log, `--set approve=\S+,by=NAME(\S*)`)
	m.step(strings.NewReplacer("DIGEST", digest, "NAME", "li"+rest).Replace(m.readme("helm upgrade")), complete)
	m.records.count(m.t)
}

func migrateAndRollBack(m *migration) {
	t := m.t
	var draft string
	stage(t, "helm install: topics, workers and the dry run", func() { draft = m.step(m.readme("helm install"), complete) })
	stage(t, "helm upgrade: stop, start and prove", func() { m.approve(draft) })
	approval := m.find(m.shell("helm status mm2"), `REVISION: (\d+)`)

	stage(t, "a restart of the workers, and its proof", func() { m.restartWorkers("deployment") })
	stage(t, "the proof in four shards", func() {
		m.set("step='watch --shard auto/4 --resume'")
		m.set("step='proof merge'")
	})
	stage(t, "follow", m.follow)
	stage(t, "the rollback", func() {
		m.set("step=rollback,approve=")
		m.set("follow=false,approve=," + rewriteSavepoint("/state/migration/back"))
		notes := m.shell(upgrade + "files=true")
		m.shell(m.find(notes, `(kubectl rollout status .*)`) + " && " + m.find(notes, `(kubectl cp .*)`))
		m.resumeFlink(filepath.Join(m.home, "state", "back"))
	})
	stage(t, "helm rollback to the approval", func() {
		m.find(m.step("helm rollback mm2 "+approval, failed), "(nothing was changed)")
		m.requireStoppedConnector()
		m.records.count(t) // The load's last records arrive only if Flink still runs.
	})
	stage(t, "helm uninstall", func() {
		journal := filepath.Join(m.state, "migration", "journal.jsonl")
		before := m.shell("cat " + journal)
		m.shell("helm uninstall mm2 --wait")
		if phase := m.shell("kubectl get pvc flink-mm2-migration-state -o jsonpath={.status.phase}{.metadata.deletionTimestamp}"); phase != "Bound" {
			t.Errorf("the journal's claim is %s, want Bound", phase)
		}
		if after := m.shell("cat " + journal); before == "" || after != before {
			t.Errorf("the journal has changed from:\n%s\nto:\n%s", before, after)
		}
	})
}

// haltAndApprove runs values-production.yaml, with the halt for approval.
func haltAndApprove(m *migration) {
	t := m.t
	for _, kind := range []string{"PodMonitor", "ServiceMonitor"} {
		must(t, m.Define(t.Context(), "monitoring.coreos.com", kind, "v1"))
	}
	service := "flink-mm2-connect." + m.namespace + ".svc"
	own := m.servers.authority.Issue(t, "workers", service, "*.flink-mm2-connect-workers."+m.namespace+".svc")
	authority, err := x509.ParseCertificate(m.servers.authority.DER())
	must(t, err)
	keys, keysErr := pkcs12.Modern2023.Encode(own.Private, own.Leaf, nil, password)
	trusted, trustedErr := pkcs12.Modern2023.EncodeTrustStore([]*x509.Certificate{authority}, password)
	must(t, errors.Join(keysErr, trustedErr))
	m.writeFile("keystore.p12", keys)
	m.writeFile("truststore.p12", trusted)
	m.writeFile("ca.crt", []byte(m.servers.authority.PEM))
	m.shell("kubectl create secret generic mm2-connect-tls --from-file=keystore.p12,truststore.p12,ca.crt")
	m.shell("kubectl create secret generic mm2-connect-tls-password --from-literal=password=" + password)

	stage(t, "helm install with values-production.yaml", func() {
		// The cluster has one small node, and no object store.
		m.step("helm install mm2 ./chart -f chart/values-production.yaml -f values.yaml --set-json 'jobs.envFrom=[]' --set workers.groupId=production"+
			",workers.antiAffinity=preferred,workers.resources.requests.cpu=100m,flink.savepointDir=file://"+savepointDir, complete)
	})
	var plan string
	stage(t, "the halt for approval", func() { plan = m.set("step='cutover --no-start'") })
	stage(t, "the approval of the plan", func() { m.approve(plan) })
	stage(t, "a restart of the workers, and its proof", func() { m.restartWorkers("statefulset") })
	stage(t, "the workers' metrics", func() {
		m.find(m.scrape("app.kubernetes.io/name=flink-mm2-connect", "18088"), `(?m)^(kafka_connect_\w+)`)
	})
	stage(t, "a rollback that writes to the savepoints' volume", func() {
		const dir = savepointDir + "/rollback"
		m.shell("install -d -o 10001 " + dir)
		m.set("savepoints.writable=true,approve=," + rewriteSavepoint(dir+"/back"))
		m.resumeFlink(dir + "/back")
	})
}

func rewriteSavepoint(dir string) string {
	return "step='rollback --rewrite-savepoint " + dir + ` --flink-stopped stopped-with-savepoint --reason "flink list is empty" --by li'`
}

func (m *migration) resumeFlink(savepoint string) {
	m.servers.startJob(m.t, m.records.topic, "file://"+savepoint)
	m.records.count(m.t)
}

func (m *migration) restartWorkers(kind string) {
	m.set("step='watch --mark-restart'")
	const uids = "kubectl get pods -l app.kubernetes.io/name=flink-mm2-connect -o jsonpath={.items[*].metadata.uid}"
	before := strings.Fields(m.shell(uids))
	m.shell("kubectl rollout restart " + kind + "/flink-mm2-connect && kubectl rollout status " + kind + "/flink-mm2-connect")
	await(m.t, "the old workers to end", func() bool {
		now := m.shell(uids)
		return !slices.ContainsFunc(before, func(uid string) bool { return strings.Contains(now, uid) })
	})
	m.set("step='watch --after-restart'")
	m.records.count(m.t)
}

// follow leaves its Job running, as a user would until the rollback.
func (m *migration) follow() {
	m.helm(upgrade + "follow=true")
	proven := fmt.Sprintf("flinkmm2_proof_partitions{outcome=\"proven\"} %d\n", partitions)
	await(m.t, "the metric "+proven, func() bool { return strings.Contains(m.scrape("flink-mm2/step=follow", "9464"), proven) })
}

// scrape returns the metrics of the first pod with a label, or why there are none yet.
func (m *migration) scrape(label, port string) string {
	pod, _ := try("kubectl", "get", "pods", "-l", label, "-o", "jsonpath={.items[0].metadata.name}")
	out, _ := try("kubectl", "get", "--raw", "/api/v1/namespaces/"+m.namespace+"/pods/"+pod+":"+port+"/proxy/metrics")
	return out + "\n"
}

func (m *migration) requireStoppedConnector() {
	type status struct{ Connector struct{ State string } }
	connectors := get[map[string]struct{ Status status }](m.release, "--raw /api/v1/namespaces/"+m.namespace+"/services/flink-mm2-connect:rest/proxy/connectors?expand=status")
	if all := slices.Collect(maps.Values(connectors)); len(all) != 1 || all[0].Status.Connector.State != "STOPPED" {
		m.t.Fatalf("the connectors are %+v, want one that is STOPPED", connectors)
	}
}
