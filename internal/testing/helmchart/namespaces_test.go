//go:build kubernetes && linux

package helmchart

import (
	"cmp"
	"context"
	"flag"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/kubelab"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

const (
	root = "../../.."
	// nodeDirEnv is set inside the namespaces. It names the directory with all files of the node.
	nodeDirEnv  = "FLINKMM2_NODE_DIR"
	nodeAddress = "10.244.0.1"
	cgroups     = "/sys/fs/cgroup"
)

// runInNamespaces does everything that needs the machine's network, and then runs the test binary again in the node's namespaces.
func runInNamespaces(t *testing.T) {
	requireTools(t)
	// The name is short because sockets are stored below it. It is also the name of the pods' cgroup.
	dir, err := os.MkdirTemp("", "flinkmm2-node-") //nolint:usetesting // see above
	must(t, err)
	defer func() { must(t, os.RemoveAll(dir)) }()
	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	lab.Jars(t, lab.DefaultVersion)
	lab.Agent(t, agentVersion)
	flinklab.FetchCluster(t, flinkVersion)
	run(t, "cp", harness.Build(t, harness.Root(t), "examples/runbook", "CGO_ENABLED=0"), dir)
	buildRelease(t, *releasedCommit)
	buildRelease(t, serviceCommit)
	defer createCgroup(t, filepath.Base(dir))()

	cache, err := lab.CacheDir()
	must(t, err)
	kubectl, err := kubelab.Find("kubectl")
	must(t, err)
	cmd := exec.CommandContext(ctx, "./node.sh", slices.Concat([]string{nodeAddress, kubelab.ServiceRange}, os.Args)...)
	cmd.Env = []string{
		nodeDirEnv + "=" + dir, "HOME=" + dir, "TMPDIR=" + dir, "FLINKMM2_CACHE=" + cache,
		"JAVA_HOME=" + os.Getenv("JAVA_HOME"), "JAVA17_HOME=" + os.Getenv("JAVA17_HOME"),
		"PATH=" + filepath.Dir(kubectl) + ":" + os.Getenv("PATH"),
	}
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID, Pdeathsig: syscall.SIGKILL}
	runtime.LockOSThread() // The kernel sends Pdeathsig when the starting thread ends.
	defer runtime.UnlockOSThread()
	if err := cmd.Run(); err != nil {
		t.Fatalf("the test in the node's namespaces failed: %v", err)
	}
}

// releasedCommit has the chart and the program from which a release is upgraded.
var releasedCommit = flag.String("helmchart.released", "6364410e", "the commit from which a release is upgraded; 9153ab63 runs only upgrade-after")

// serviceCommit is the first release whose chart has the value apply.
const serviceCommit = "58bca5b2"

// releasedDir is a directory of the cache with the program "runbook" and the directory "chart" of a commit.
func releasedDir(t *testing.T, commit string) string {
	cache, err := lab.CacheDir()
	must(t, err)
	return filepath.Join(cache, "released-"+commit)
}

// buildRelease fills releasedDir from the repository's history, unless an earlier run has done so.
func buildRelease(t *testing.T, commit string) {
	dir := releasedDir(t, commit)
	if _, err := os.Stat(filepath.Join(dir, "runbook")); err == nil {
		return
	}
	source := harness.Export(t, commit)
	must(t, os.MkdirAll(dir, 0o755))
	run(t, "cp", "-R", source+"/chart", dir)
	run(t, "cp", harness.Build(t, source, "examples/runbook", "CGO_ENABLED=0"), dir)
}

func requireTools(t *testing.T) {
	var missing []string
	if os.Geteuid() != 0 {
		missing = append(missing, "the kubelet needs root")
	}
	for _, name := range []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy", "coredns", "kubectl", "helm"} {
		if _, err := kubelab.Find(name); err != nil {
			missing = append(missing, err.Error())
		}
	}
	for program, debian := range map[string]string{
		"containerd": "containerd", "runc": "runc", cniPlugins + "/bridge": "containernetworking-plugins",
		"iptables": "iptables", "conntrack": "conntrack", "ip": "iproute2", "busybox": "busybox-static",
	} {
		if _, err := exec.LookPath(program); err != nil {
			missing = append(missing, program+" is missing: apt-get install "+debian)
		}
	}
	lab.RequireParts(t, lab.Kubernetes, missing...)
}

// createCgroup creates the pods' parent in every hierarchy of cgroups, so that the kubelet leaves other containers alone.
func createCgroup(t *testing.T, name string) (remove func()) {
	hierarchies := []string{cgroups}
	if _, err := os.Stat(cgroups + "/cgroup.controllers"); err != nil { // cgroup v1
		hierarchies, err = filepath.Glob(cgroups + "/*")
		must(t, err)
	}
	for _, hierarchy := range hierarchies {
		must(t, os.MkdirAll(filepath.Join(hierarchy, name), 0o755))
		// On a busy machine, all pods together would get the processor time of one thread. They get that of eight.
		for file, weight := range map[string]string{"cpu.weight": "800", "cpu.shares": "8192"} {
			path := filepath.Join(hierarchy, name, file)
			if _, err := os.Stat(path); err == nil {
				must(t, os.WriteFile(path, []byte(weight), 0o600))
			}
		}
	}
	return func() {
		for _, hierarchy := range hierarchies {
			var dirs []string
			_ = filepath.WalkDir(filepath.Join(hierarchy, name), func(path string, entry fs.DirEntry, err error) error {
				if err == nil && entry.IsDir() {
					dirs = append(dirs, path)
				}
				return nil
			})
			for _, dir := range slices.Backward(dirs) {
				if err := os.Remove(dir); err != nil {
					t.Error(err)
				}
			}
		}
	}
}

// run returns what a program prints, and fails the test unless the program succeeds.
func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := try(program, args...)
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, out)
	}
	return out
}

func try(program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	path, _ := kubelab.Find(program)
	cmd := exec.CommandContext(ctx, cmp.Or(path, program), args...)
	cmd.WaitDelay = time.Minute // The children of a killed shell keep its output open.
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// patience limits every wait and every command. It exceeds the ten minutes that Helm is given.
const patience = 12 * time.Minute

// await polls slowly, because most conditions start kubectl.
var await = harness.Waiter{Patience: patience, Every: time.Second}.Await

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
