package containers

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/testcontainers/testcontainers-go"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// Require returns if containers can run here. Otherwise it fails t and says what is missing.
func Require(t testing.TB) {
	t.Helper()
	lab.RequireParts(t, lab.Docker, missing()...)
}

// missing returns the reasons why containers cannot run. It checks once.
var missing = sync.OnceValue(func() []string {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if _, err := exec.LookPath("docker"); err != nil {
		return []string{"docker: not found in PATH (install Docker Engine)"}
	}
	if out, err := exec.CommandContext(ctx, "docker", "version").CombinedOutput(); err != nil {
		return []string{"the Docker daemon does not answer: " + tail(string(out), 1)}
	}
	provider, err := testcontainers.NewDockerProvider()
	if err != nil {
		return []string{fmt.Sprintf("testcontainers: %v", err)}
	}
	defer provider.Close() //nolint:errcheck // nothing hangs on it
	host, err := provider.DaemonHost(ctx)
	if err != nil {
		return []string{fmt.Sprintf("testcontainers: %v", err)}
	}
	if local(os.Getenv("DOCKER_HOST")) && !loopback(ctx, host) {
		// In a container the library takes the gateway for the host of a daemon that is on this very machine.
		return []string{"testcontainers looks for ports of the local daemon at another address: set TESTCONTAINERS_HOST_OVERRIDE=127.0.0.1"}
	}
	return nil
})

func local(dockerHost string) bool { return dockerHost == "" || strings.HasPrefix(dockerHost, "unix:") }

func loopback(ctx context.Context, host string) bool {
	var r net.Resolver
	addresses, err := r.LookupHost(ctx, host)
	if err != nil {
		return false
	}
	for _, a := range addresses {
		if ip := net.ParseIP(a); ip == nil || !ip.IsLoopback() {
			return false
		}
	}
	return true
}
