package lab

import (
	_ "embed"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

const hadoopVersion = "3.4.1"

//go:embed jars/Hdfs.java
var hdfsSource []byte

// HDFS is a JVM that runs Hadoop's minicluster on 127.0.0.1, one cluster at a time. A cluster has
// two NameNodes, of which the first is on standby.
type HDFS struct{ *Process }

// StartHDFS starts the JVM, which stops when t ends. Each cluster holds the local directory files
// as /flink, and lets every user write to /tmp. For Kerberos, call [StartKDC] first.
func StartHDFS(t testing.TB, files string) HDFS {
	t.Helper()
	jars, dir := jarsFor(t, hadoopVersion, hdfsJars), t.TempDir()
	source := filepath.Join(dir, "Hdfs.java")
	if err := os.WriteFile(source, hdfsSource, 0o600); err != nil {
		t.Fatal(err)
	}
	return HDFS{StartProgram(t, Program{
		Name:  "hdfs",
		Args:  []string{"--add-opens=java.base/java.lang=ALL-UNNAMED", "-Dhadoop.log.dir=" + dir, "-cp", filepath.Join(jars, "*"), source, dir, files},
		Ready: func(log string) bool { return strings.Contains(log, "Hdfs waits") },
	})}
}

// Simple starts a cluster without security, and returns the ports of its NameNodes. The cluster also
// has a file _metadata in each of /encrypted, /striped (erasure-coded) and /private (mode 600).
func (h HDFS) Simple(t testing.TB) (ports []string) {
	t.Helper()
	return h.do(t, "simple")
}

// Kerberos replaces the cluster with one that logs in as principal. settings are NAME=VALUE.
func (h HDFS) Kerberos(t testing.TB, kdc *KDC, principal string, settings ...string) (ports []string) {
	t.Helper()
	return h.do(t, "kerberos", append([]string{principal + "@" + Realm, kdc.Keytabs[principal]}, settings...)...)
}

// Failover makes the first NameNode the active one.
func (h HDFS) Failover(t testing.TB) {
	t.Helper()
	h.do(t, "failover")
}

func (h HDFS) do(t testing.TB, command string, args ...string) (ports []string) {
	t.Helper()
	done, since := regexp.MustCompile(command+` is done: (\d+) (\d+)\.`), h.log.size()
	h.Tell(t, command+"\t"+strings.Join(args, "\t"))
	for end := time.Now().Add(4 * time.Minute); h.Running() && time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if m := done.FindStringSubmatch(h.log.from(since)); m != nil {
			return m[1:]
		}
	}
	t.Fatalf("hdfs: the command %s was not completed", command)
	return nil
}
