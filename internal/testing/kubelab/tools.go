package kubelab

import (
	"fmt"
	"os/exec"
	"path/filepath"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// Find returns the path of etcd, coredns, helm or a program of Kubernetes, such as kubectl. The pinned version in the tool cache
// comes before PATH. The error names the command that installs the program.
func Find(name string) (string, error) {
	cache, err := lab.CacheDir()
	if err != nil {
		return "", err
	}
	for _, candidate := range []string{filepath.Join(cache, "tools", "kubernetes", "bin", name), name} {
		if path, err := exec.LookPath(candidate); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("%s is neither in the tool cache nor in PATH: run .ci/kubernetes-tools.sh", name)
}
