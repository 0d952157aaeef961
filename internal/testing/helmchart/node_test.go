//go:build kubernetes && linux

package helmchart

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/kubelab"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

const cniPlugins = "/usr/lib/cni"

// node is a Kubernetes cluster of one node. It ends with the test.
type node struct {
	*kubelab.Server
	dir string
}

// startNode returns when pods can run. The private /run and /var/lib give containerd its usual socket.
func startNode(t *testing.T, dir string) *node {
	server, err := kubelab.Start(t.Context(), kubelab.Options{Address: nodeAddress})
	must(t, err)
	t.Cleanup(func() { must(t, server.Close()) })
	t.Setenv("KUBECONFIG", server.Kubeconfig)
	n := &node{server, dir}

	network := n.write(t, "cni/pods.conflist", fmt.Sprintf(`{"cniVersion": "0.4.0", "name": "pods", "plugins": [{
  "type": "bridge", "bridge": "pods", "hairpinMode": true,
  "ipam": {"type": "host-local", "subnet": "10.244.0.0/24", "gateway": %q, "routes": [{"dst": "0.0.0.0/0"}]}}]}`, nodeAddress))
	n.start(t, "containerd", "--config", n.write(t, "containerd.toml", fmt.Sprintf(`version = 2
root = "%s/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = %q
disable_apparmor = true
restrict_oom_score_adj = true
cni = {bin_dir = %q, conf_dir = %q}
`, dir, pauseImage, cniPlugins, filepath.Dir(network))))
	await(t, "containerd", func() bool { _, err := try("ctr", "version"); return err == nil })
	n.importImages(t)

	admin := "--kubeconfig=" + server.Kubeconfig
	n.start(t, "kube-controller-manager", admin, "--secure-port=0", "--leader-elect=false", "--root-ca-file="+server.CAFile,
		"--node-monitor-grace-period="+patience.String(), "--flex-volume-plugin-dir=/var/lib/volume-plugins")
	n.start(t, "kube-scheduler", admin, "--secure-port=0", "--leader-elect=false")
	n.start(t, "kube-proxy", admin, "--hostname-override=node", "--oom-score-adj=0",
		"--conntrack-max-per-core=0") // Any other value would change a limit of the whole machine.
	n.start(t, "coredns", "-conf", n.write(t, "Corefile", fmt.Sprintf(`. {
  bind %s
  errors
  kubernetes cluster.local {
    kubeconfig %s %s
  }
}
`, nodeAddress, server.Kubeconfig, kubelab.Context)))
	n.start(t, "kubelet", admin, "--hostname-override=node", "--node-ip="+nodeAddress, "--root-dir="+dir+"/kubelet",
		"--config", n.write(t, "kubelet.yaml", fmt.Sprintf(`apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupRoot: /%s
clusterDNS: [%s]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: /var/lib/volume-plugins
# Nothing outside the node can reach the kubelet.
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
# The node shares the machine's disk and memory, and cannot pull an image again.
failSwapOn: false
oomScoreAdj: 0
evictionHard: {memory.available: 1Mi}
imageGCHighThresholdPercent: 100
`, filepath.Base(dir), nodeAddress)))
	run(t, "kubectl", "wait", "--for=create", "node/node", "--timeout="+patience.String())
	run(t, "kubectl", "wait", "--for=condition=Ready", "node/node", "--timeout="+patience.String())
	return n
}

// write creates a file in the node's directory and returns its path.
func (n *node) write(t *testing.T, name, text string) string {
	path := filepath.Join(n.dir, name)
	must(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (n *node) start(t *testing.T, name string, args ...string) {
	program, err := kubelab.Find(name)
	must(t, err)
	p, err := lab.StartDaemon(t.Context(), n.dir, lab.Daemon{Name: name, Command: func([]int) []string { return append([]string{program}, args...) }})
	must(t, err)
	t.Cleanup(func() {
		if !p.Running() {
			t.Errorf("%s ended early: %s", name, p.Tail())
		} else if t.Failed() && name == "kubelet" {
			t.Log(p.Tail())
		}
		p.Close()
	})
}

// addVolume offers a directory as the PersistentVolume of a claim.
func (n *node) addVolume(t *testing.T, namespace, claim, path string) {
	must(t, os.MkdirAll(path, 0o755))
	must(t, n.Apply(t.Context(), fmt.Sprintf(`
apiVersion: v1
kind: PersistentVolume
metadata: {name: %[1]s-%[2]s}
spec:
  local: {path: %[3]s}
  claimRef: {namespace: %[1]s, name: %[2]s}
  capacity: {storage: 100Gi}
  accessModes: [ReadWriteOnce]
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}`, namespace, claim, path)))
}
