//go:build kubernetes && linux

package helmchart

import (
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
)

// TestChart runs seven releases at the same time, because each spends most of its time waiting. The last scenario needs the cluster for itself.
//
// A release calls t.Parallel only once it has a connector. The group of empty workers is found only if no other group
// on the target seems empty, and an approval is refused if that has changed since its draft.
func TestChart(t *testing.T) {
	dir := os.Getenv(nodeDirEnv)
	if dir == "" {
		runInNamespaces(t)
		return
	}
	c := &cluster{hints: &hintBook{printed: map[string]string{}, followed: map[string]bool{}}}
	stage(t, "Kubernetes and the images", func() { c.node = startNode(t, dir) })
	stage(t, "Kafka and Flink", func() { c.servers = startServers(t) })
	for _, kind := range []string{"PodMonitor", "ServiceMonitor", "PrometheusRule"} {
		must(t, c.Define(t.Context(), "monitoring.coreos.com", kind, "v1"))
	}
	shared := c.newTenant(t)
	scenarios := map[string]func(*testing.T){
		"helm":            func(t *testing.T) { runService(t, c, "helm", helmSync) },
		"kubectl":         func(t *testing.T) { runService(t, c, "kubectl", kubectlSync) },
		"operations":      func(t *testing.T) { runOperations(t, c.newTenant(t)) },
		"exactly-once":    func(t *testing.T) { runExactlyOnce(t, c.newTenant(t)) },
		"upgrade-service": func(t *testing.T) { upgradeService(t, shared) },
		"upgrade-during":  func(t *testing.T) { upgradeDuringMigration(t, shared) },
		"upgrade-after":   func(t *testing.T) { upgradeAfterMigration(t, shared) },
	}
	var ended atomic.Int64
	t.Run("releases", func(t *testing.T) {
		for name, scenario := range scenarios {
			t.Run(name, func(t *testing.T) {
				scenario(t)
				ended.Add(1)
			})
		}
	})
	t.Run("nodes", func(t *testing.T) {
		runOnSeveralNodes(t, c.newTenant(t))
		if int(ended.Load()) == len(scenarios) { // One scenario follows hints that another only prints.
			c.hints.requireAllFollowed(t)
		}
	})
}

// cluster is what all scenarios share.
type cluster struct {
	*node
	servers *servers
	hints   *hintBook
}

// tenant is a namespace with the restricted Pod Security level, the Secret with the logins, and the claim of Flink's savepoints.
type tenant struct {
	*cluster
	namespace  string
	kubeconfig string // has the namespace as its default
}

func (c *cluster) newTenant(t *testing.T) *tenant {
	n := &tenant{cluster: c, namespace: c.Namespace(t), kubeconfig: filepath.Join(t.TempDir(), "kubeconfig")}
	run(t, "cp", c.Kubeconfig, n.kubeconfig)
	run(t, "kubectl", "--kubeconfig", n.kubeconfig, "config", "set-context", "--current", "--namespace", n.namespace)
	run(t, "kubectl", "label", "namespace", n.namespace, "pod-security.kubernetes.io/enforce=restricted")
	c.addVolume(t, n.namespace, "savepoints", savepointDir)
	must(t, c.Apply(t.Context(), fmt.Sprintf(`
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: savepoints, namespace: %[1]s}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}`, n.namespace)))
	n.setLogin(t, "mm2", password)
	return n
}

// setLogin writes the Secret with the logins.
func (n *tenant) setLogin(t *testing.T, user, secret string) {
	must(t, n.Apply(t.Context(), fmt.Sprintf(`
apiVersion: v1
kind: Secret
metadata: {name: mm2-connect-auth, namespace: %[1]s}
stringData: {sasl-jaas-config: %[2]q, source-sasl-jaas-config: %[2]q}`,
		n.namespace, flinklab.SCRAM(mechanism, user, secret)["sasl.jaas.config"])))
}

// stage runs a part of the test, and prints its time.
func stage(t *testing.T, name string, do func()) {
	t.Helper()
	began := time.Now()
	do()
	t.Logf("=== %4.0f s  %s", time.Since(began).Seconds(), name)
}
