package flinklab

import (
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// The newest release of each line whose artifacts are published together with a Kafka connector built for it.
const (
	Flink1 = "1.20.5"
	Flink2 = "2.2.1"
)

// FlinkNewest has no Kafka connector built for it yet. It runs with that of Flink2, where a test asks for it.
const FlinkNewest = "2.3.0"

// Flink1Tables is the newest release in the line of Flink1 that also has published SQL table
// artifacts. Flink2 has them too.
const Flink1Tables = "1.20.3"

// Older releases, which run only in [StartSession] and [StartApplication]. Flink113 has no
// KafkaSink, so its jobs write with FlinkKafkaProducer, and its SQL tables read with FlinkKafkaConsumer.
const (
	Flink113 = "1.13.6"
	Flink115 = "1.15.4"
)

// ClusterVersions returns the releases that a [Cluster] can run, the oldest first.
func ClusterVersions() []string { return []string{Flink113, Flink115, Flink1Tables, Flink2} }

// Versions returns the releases that a job can run on, the oldest first.
func Versions() []string { return []string{Flink1, Flink2} }

// TableVersions returns the releases that a job of SQL tables can run on, the oldest first.
func TableVersions() []string { return []string{Flink1Tables, Flink2} }

// connector returns the release of flink-connector-kafka that goes with a Flink release.
func connector(version string) (string, error) {
	switch version {
	case Flink113, Flink115:
		return version, nil
	case Flink1, Flink1Tables:
		return "3.4.0-1.20", nil
	case Flink2, FlinkNewest:
		return "5.0.0-2.2", nil
	default:
		return "", fmt.Errorf("flink version %q: want one of %q", version, []string{Flink113, Flink115, Flink1Tables, Flink1, Flink2, FlinkNewest})
	}
}

// The script is embedded, because a test binary may run far away from the source tree.
//
//go:embed jars/fetch.sh jars/pom.xml jars/*.java
var jarsFS embed.FS

// Require fails t, with the reason, unless jobs of all [Versions] can run on this machine. It
// checks for Java and, if the jars are not cached, for the tools that fetch them.
func Require(t testing.TB) {
	t.Helper()
	lab.RequireParts(t, lab.Flink, missing()...)
}

func missing() []string {
	var out, absent []string
	if _, err := lab.FindJava17(); err != nil {
		out = append(out, err.Error())
	}
	for _, version := range Versions() {
		if _, cached, err := releaseDir(version, noTables); err != nil {
			return append(out, err.Error()) // the same for every version
		} else if !cached {
			absent = append(absent, version)
		}
	}
	if len(absent) == 0 {
		return out
	}
	for _, tool := range []string{"mvn", "bash"} {
		if _, err := exec.LookPath(tool); err != nil {
			out = append(out, fmt.Sprintf("%s: not found in PATH (it fetches the jars of Flink %s, which are not cached yet)", tool, strings.Join(absent, " and ")))
		}
	}
	return out
}

// profile returns the profile of jars/pom.xml. It is empty for a job without tables.
type profile string

const (
	noTables profile = ""
	tables   profile = "table"
)

// releaseDir returns the directory of a release's jars and classes, and whether it exists. The name
// matches the one that jars/fetch.sh uses.
func releaseDir(version string, with profile) (dir string, cached bool, err error) {
	connector, err := connector(version)
	if err != nil {
		return "", false, err
	}
	cache, err := lab.CacheDir()
	if err != nil {
		return "", false, err
	}
	digest := sha256.New()
	sources, err := fs.Glob(jarsFS, "jars/*.java") // sorted
	if err != nil {
		return "", false, err
	}
	for _, name := range append([]string{"jars/pom.xml"}, sources...) {
		text, err := jarsFS.ReadFile(name)
		if err != nil {
			return "", false, err
		}
		digest.Write(text)
	}
	name := version + "-" + connector
	if with != noTables {
		name += "-" + string(with)
	}
	dir = filepath.Join(cache, "flink", name+"-"+hex.EncodeToString(digest.Sum(nil))[:12])
	switch _, err := os.Stat(dir); {
	case err == nil:
		return dir, true, nil
	case os.IsNotExist(err):
		return dir, false, nil
	default:
		return "", false, err
	}
}

// fetch returns the directory of a release, and runs jars/fetch.sh first if it is missing. scratch
// is a directory that the caller removes.
func fetch(ctx context.Context, version string, with profile, scratch string) (string, error) {
	dir, cached, err := releaseDir(version, with)
	if err != nil || cached {
		return dir, err
	}
	connector, err := connector(version)
	if err != nil {
		return "", err
	}
	scripts, err := fs.Sub(jarsFS, "jars")
	if err != nil {
		return "", err
	}
	got, err := lab.RunScript(ctx, scripts, scratch, version, connector, string(with))
	if err != nil {
		return "", fmt.Errorf("making the job for Flink %s: %w", version, err)
	}
	if got != dir {
		return "", fmt.Errorf("making the job for Flink %s: the script filled %q, and %q was expected", version, got, dir)
	}
	return dir, nil
}
