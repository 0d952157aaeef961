package containers

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	mobynetwork "github.com/moby/moby/api/types/network"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/network"
	"github.com/testcontainers/testcontainers-go/wait"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// Worker is a worker in a container.
type Worker struct {
	testcontainers.Container
	// URL and Metrics are the worker's REST API and its metrics as the host reaches them; they outlive a restart. Metrics
	// answer where JMX_EXPORTER_PORT is 18088.
	URL, Metrics string
}

// StartWorker starts a worker as a restricted pod would run it: read-only root, a volume on /tmp, no capability, POD_IP the
// address of its container. env wins over [Environment.Env], and options over all that.
func (s *Environment) StartWorker(t testing.TB, name string, env map[string]string, options ...testcontainers.ContainerCustomizer) *Worker {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), ready)
	defer cancel()
	all := s.Env()
	maps.Copy(all, env)
	// Docker would give a container that is started again other ports.
	rest, metrics := harness.ClosedAddress(t), harness.ClosedAddress(t)
	c, err := testcontainers.Run(ctx, s.Images.MM2, append([]testcontainers.ContainerCustomizer{
		network.WithNetwork([]string{name}, s.network),
		testcontainers.WithEnv(all),
		Restricted,
		// What the Downward API does in Kubernetes. It execs, so the worker is process 1 here too.
		testcontainers.WithEntrypoint("/bin/bash", "-c", "export POD_IP=$(hostname -i) && exec /opt/mm2/bin/docker-entrypoint.sh"),
		testcontainers.WithExposedPorts(RESTPort, MetricsPort),
		testcontainers.WithHostConfigModifier(func(c *container.HostConfig) {
			c.PortBindings = mobynetwork.PortMap{
				mobynetwork.MustParsePort(RESTPort):    bindingTo(rest),
				mobynetwork.MustParsePort(MetricsPort): bindingTo(metrics),
			}
		}),
		// GET / answers before the worker has joined its group.
		testcontainers.WithWaitStrategyAndDeadline(ready,
			wait.ForHTTP("/connectors").WithPort(RESTPort).WithStartupTimeout(ready).WithPollInterval(200*time.Millisecond)),
	}, options...)...)
	testcontainers.CleanupContainer(t, c, testcontainers.StopTimeout(0))
	if err != nil {
		t.Fatalf("worker %s: %v", name, err)
	}
	return &Worker{Container: c, URL: "http://" + rest, Metrics: "http://" + metrics + "/metrics"}
}

// Properties gives a worker the image's properties file with some settings changed.
func Properties(t testing.TB, change map[string]string) testcontainers.CustomizeRequestOption {
	t.Helper()
	dir, err := imageDir("mm2")
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(dir, "connect-mm2.properties"))
	if err != nil {
		t.Fatal(err)
	}
	for name, value := range change {
		line := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(name) + `=.*$`)
		if !line.Match(text) {
			t.Fatalf("connect-mm2.properties does not set %s", name)
		}
		text = line.ReplaceAllLiteral(text, []byte(name+"="+value))
	}
	file := filepath.Join(t.TempDir(), "connect.properties")
	if err := os.WriteFile(file, text, 0o644); err != nil { //nolint:gosec // another user reads it
		t.Fatal(err)
	}
	const inside = "/etc/mm2/connect.properties"
	return func(req *testcontainers.GenericContainerRequest) error {
		req.Env["CONNECT_PROPERTIES"] = inside
		return testcontainers.WithHostConfigModifier(func(c *container.HostConfig) {
			c.Binds = append(c.Binds, file+":"+inside+":ro")
		})(req)
	}
}

// Kill ends the worker as SIGKILL does.
func (w *Worker) Kill(t testing.TB) {
	t.Helper()
	if err := run(t.Context(), "kill", "--signal=KILL", w.GetContainerID()); err != nil {
		t.Fatal(err)
	}
}

// StopGracefully sends SIGTERM, and SIGKILL after the grace period, as Kubernetes does.
func (w *Worker) StopGracefully(ctx context.Context, grace time.Duration) error {
	return run(ctx, "stop", fmt.Sprintf("--time=%d", int(grace.Seconds())), w.GetContainerID())
}

// Restart starts the worker again and returns when it answers.
func (w *Worker) Restart(t testing.TB) {
	t.Helper()
	if err := w.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// Restricted runs a container like a pod of the Pod Security level "restricted", with a read-only root.
var Restricted = testcontainers.WithHostConfigModifier(func(c *container.HostConfig) {
	c.ReadonlyRootfs = true
	c.Tmpfs = map[string]string{"/tmp": "exec"}
	c.CapDrop = []string{"ALL"}
	c.SecurityOpt = []string{"no-new-privileges"}
})

func bindingTo(address string) []mobynetwork.PortBinding {
	host := netip.MustParseAddrPort(address)
	return []mobynetwork.PortBinding{{HostIP: host.Addr(), HostPort: strconv.Itoa(int(host.Port()))}}
}
