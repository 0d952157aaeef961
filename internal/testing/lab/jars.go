package lab

import (
	"bytes"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

// The script is embedded, because a test binary may run far away from the source tree.
//
//go:embed jars/fetch.sh jars/pom.xml jars/tiered.xml jars/tools.xml jars/agent.xml jars/kdc.xml jars/hdfs.xml jars/yarn.xml jars/zookeeper.xml jars/flink-s3.xml
var jarsFS embed.FS

// fetchWithin is ample for 100 MB, and shorter than the timeout of a test binary.
const fetchWithin = 5 * time.Minute

// The parts of a release, each named by its Maven file.
const (
	stageJars     = "pom.xml"
	tieredJars    = "tiered.xml"
	toolsJars     = "tools.xml"
	zooKeeperJars = "zookeeper.xml"
	agentJars     = "agent.xml"    // of the metrics agent's release, not of Kafka's
	kdcJars       = "kdc.xml"      // of Kerby's release
	hdfsJars      = "hdfs.xml"     // of Hadoop's release
	yarnJars      = "yarn.xml"     // of Hadoop's release
	flinkS3Jars   = "flink-s3.xml" // of Flink's release
)

var versionForm = regexp.MustCompile(`^[0-9]+(\.[0-9]+)+$`)

// majorOf returns the first number of a Kafka version, e.g. 4 of 4.3.1.
func majorOf(version string) (int, error) {
	if !versionForm.MatchString(version) {
		return 0, fmt.Errorf("kafka version %q: want numbers with dots, such as %s", version, DefaultVersion)
	}
	first, _, _ := strings.Cut(version, ".")
	return strconv.Atoi(first)
}

// jarsOf returns the directory for one part of a release's jars, and whether it exists. The name
// matches the one that jars/fetch.sh uses.
func jarsOf(version, part string) (dir string, cached bool, err error) {
	if _, err := majorOf(version); err != nil {
		return "", false, err
	}
	cache, err := CacheDir()
	if err != nil {
		return "", false, err
	}
	pom, err := jarsFS.ReadFile("jars/" + part)
	if err != nil {
		return "", false, err
	}
	digest := sha256.Sum256(pom)
	dir = filepath.Join(cache, "jars", version+"-"+hex.EncodeToString(digest[:])[:12])
	switch _, err := os.Stat(dir); {
	case err == nil:
		return dir, true, nil
	case os.IsNotExist(err):
		return dir, false, nil
	default:
		return "", false, err
	}
}

// CacheDir returns the directory that outlives the tests: FLINKMM2_CACHE, or else flinkmm2 in the
// user's cache directory. The scripts that fill it follow the same rule.
func CacheDir() (string, error) {
	if dir := os.Getenv("FLINKMM2_CACHE"); dir != "" {
		return dir, nil
	}
	if dir := os.Getenv("XDG_CACHE_HOME"); dir != "" {
		return filepath.Join(dir, "flinkmm2"), nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("cache folder: neither FLINKMM2_CACHE nor XDG_CACHE_HOME is set: %w", err)
	}
	return filepath.Join(home, ".cache", "flinkmm2"), nil
}

// fetchJars returns the directory for one part of a release's jars, and runs jars/fetch.sh first
// if it is missing. scratch is a directory that the caller removes.
func fetchJars(ctx context.Context, version, part, scratch string) (string, error) {
	dir, cached, err := jarsOf(version, part)
	if err != nil || cached {
		return dir, err
	}
	scripts, err := fs.Sub(jarsFS, "jars")
	if err != nil {
		return "", err
	}
	got, err := RunScript(ctx, scripts, scratch, version, part)
	if err != nil {
		return "", fmt.Errorf("fetching the jars of Kafka %s: %w", version, err)
	}
	if got != dir {
		return "", fmt.Errorf("fetching the jars of Kafka %s: the script filled %q, and %q was expected", version, got, dir)
	}
	return dir, nil
}

// Jars returns the directory with the jars of a Kafka release: broker, worker and MirrorMaker 2.
// Like [Require], it fails t if the jars are not cached and cannot be fetched.
func Jars(t testing.TB, version string) string {
	t.Helper()
	return jarsFor(t, version, stageJars)
}

// Tools returns the class path of the programs behind the scripts of a Kafka release.
func Tools(t testing.TB, version string) string {
	t.Helper()
	return filepath.Join(Jars(t, version), "*") + string(filepath.ListSeparator) + filepath.Join(jarsFor(t, version, toolsJars), "*")
}

// Agent returns the jar of a release of io.prometheus.jmx:jmx_prometheus_javaagent, which serves a JVM's metrics.
func Agent(t testing.TB, version string) string {
	t.Helper()
	return filepath.Join(jarsFor(t, version, agentJars), "jmx_prometheus_javaagent-"+version+".jar")
}

func jarsFor(t testing.TB, version, part string) string {
	t.Helper()
	dir, err := fetchJars(t.Context(), version, part, t.TempDir())
	if err != nil {
		RequireParts(t, JVM, err.Error())
	}
	return dir
}

// RunScript runs the fetch.sh in scripts, which fills a part of the cache, and returns its output.
// An error includes the script's standard error. scratch is a directory that the caller removes.
func RunScript(ctx context.Context, scripts fs.FS, scratch string, args ...string) (string, error) {
	at, err := os.MkdirTemp(scratch, "fetch-")
	if err != nil {
		return "", err
	}
	if err := os.CopyFS(at, scripts); err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, fetchWithin)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", append([]string{filepath.Join(at, "fetch.sh")}, args...)...)
	// Maven outlives a script that is killed, and keeps its output open.
	cmd.WaitDelay = time.Second
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%w\n%s", err, strings.TrimSpace(stderr.String()))
	}
	return strings.TrimSpace(string(out)), nil
}
