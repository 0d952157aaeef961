package containers

import (
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// BaseImageEnv names another base image than the Dockerfile's, for machines that reach no registry.
const BaseImageEnv = "FLINKMM2_BASE_IMAGE"

// AgentVersion is the release of io.prometheus.jmx:jmx_prometheus_javaagent that the images of [Build] hold.
const AgentVersion = "1.0.1"

//go:embed broker
var brokerFiles embed.FS

// Images are the images of one Kafka release, by their names.
type Images struct {
	Version string
	MM2     string // docker/mm2, with the agent
	Bare    string // docker/mm2 without the agent
	Broker  string // a broker of the same release, for modules/kafka
}

var built = struct {
	sync.Mutex
	of map[string]Images
}{of: map[string]Images{}}

// Build returns the images of a Kafka release, which it builds from docker/mm2 once in a test binary. Docker's cache makes
// the next build short where nothing changed.
func Build(t testing.TB, version string) Images {
	t.Helper()
	Require(t)
	built.Lock()
	defer built.Unlock()
	if images, ok := built.of[version]; ok {
		return images
	}
	images, err := build(t.Context(), t.TempDir(), version, lab.Jars(t, version), lab.Agent(t, AgentVersion))
	if err != nil {
		t.Fatalf("images of Kafka %s: %v", version, err)
	}
	built.of[version] = images
	return images
}

func build(ctx context.Context, dir, version, jars, agent string) (Images, error) {
	release := filepath.Join(dir, releaseName(version))
	f, err := os.Create(release)
	if err != nil {
		return Images{}, err
	}
	sum := sha512.New()
	if err := writeRelease(io.MultiWriter(f, sum), version, jars); err != nil {
		return Images{}, err
	}
	if err := f.Close(); err != nil {
		return Images{}, err
	}
	text, err := os.ReadFile(agent)
	if err != nil {
		return Images{}, err
	}
	if err := os.WriteFile(filepath.Join(dir, filepath.Base(agent)), text, 0o600); err != nil {
		return Images{}, err
	}
	url, stop, err := serve(ctx, dir)
	if err != nil {
		return Images{}, err
	}
	defer stop()
	agentSum := sha256.Sum256(text)
	images := Images{Version: version, MM2: "flinkmm2/mm2:" + version, Bare: "flinkmm2/mm2:" + version + "-bare", Broker: "flinkmm2/broker:" + version}
	args := onBaseImage(map[string]string{
		"KAFKA_URL": url + releaseName(version), "KAFKA_SHA512": hex.EncodeToString(sum.Sum(nil)), "VERSION": version,
	})
	mm2, err := imageDir("mm2")
	if err != nil {
		return Images{}, err
	}
	if err := dockerBuild(ctx, mm2, images.Bare, args); err != nil {
		return Images{}, err
	}
	args["JMX_EXPORTER_URL"], args["JMX_EXPORTER_SHA256"] = url+filepath.Base(agent), hex.EncodeToString(agentSum[:])
	if err := dockerBuild(ctx, mm2, images.MM2, args); err != nil {
		return Images{}, err
	}
	broker := filepath.Join(dir, "broker")
	files, err := fs.Sub(brokerFiles, "broker")
	if err != nil {
		return Images{}, err
	}
	if err := os.CopyFS(broker, files); err != nil {
		return Images{}, err
	}
	return images, dockerBuild(ctx, broker, images.Broker, map[string]string{"BASE_IMAGE": images.Bare})
}

// BuildRunbook builds docker/runbook around a binary of examples/runbook, as make images does, and returns its name.
func BuildRunbook(t testing.TB) string {
	t.Helper()
	Require(t)
	docker, err := imageDir("runbook")
	if err != nil {
		t.Fatal(err)
	}
	const tag = "flinkmm2/runbook:test"
	dir := filepath.Dir(harness.Build(t, harness.Root(t), "examples/runbook", "CGO_ENABLED=0"))
	text, err := os.ReadFile(filepath.Join(docker, "Dockerfile"))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(
		os.WriteFile(filepath.Join(dir, "Dockerfile"), text, 0o600),
		dockerBuild(t.Context(), dir, tag, onBaseImage(map[string]string{"VERSION": "test", "BUILDER_PLATFORM": "linux/" + runtime.GOARCH})),
	); err != nil {
		t.Fatal(err)
	}
	return tag
}

// onBaseImage adds the base image to build arguments, where another one than the Dockerfile's is named.
func onBaseImage(args map[string]string) map[string]string {
	if base := os.Getenv(BaseImageEnv); base != "" {
		args["BASE_IMAGE"] = base
	}
	return args
}

// dockerBuild builds a directory on the host's network, because the downloads come from a server of the test.
func dockerBuild(ctx context.Context, dir, tag string, args map[string]string) error {
	command := []string{"build", "--network=host", "--quiet", "--tag", tag}
	for _, name := range slices.Sorted(maps.Keys(args)) {
		command = append(command, "--build-arg", name+"="+args[name])
	}
	if err := run(ctx, append(command, dir)...); err != nil {
		return fmt.Errorf("%s: %w", tag, err)
	}
	return nil
}

func tail(s string, lines int) string {
	all := strings.Split(strings.TrimSpace(s), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

// serve serves a directory on the loopback address until stop is called.
func serve(ctx context.Context, dir string) (url string, stop func(), err error) {
	var listen net.ListenConfig
	l, err := listen.Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, err
	}
	server := &http.Server{Handler: http.FileServer(http.Dir(dir)), ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(l) }() // ends with Close
	return "http://" + l.Addr().String() + "/", func() { _ = server.Close() }, nil
}

// imageDir searches upward from the working directory for the directory of an image.
func imageDir(image string) (string, error) {
	at, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; at != filepath.Dir(at); at = filepath.Dir(at) {
		if dir := filepath.Join(at, "docker", image); isFile(filepath.Join(dir, "Dockerfile")) {
			return dir, nil
		}
	}
	return "", fmt.Errorf("no directory above this test has docker/%s/Dockerfile", image)
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
