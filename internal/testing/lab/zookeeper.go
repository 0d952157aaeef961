package lab

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
)

// StartWithZooKeeper starts a source and a target broker of a release before KRaft, such as
// 2.4.1, and returns their addresses. They share one ZooKeeper, and end with t.
func StartWithZooKeeper(t testing.TB, version string) (source, target string) {
	t.Helper()
	java, err := FindJava()
	if err != nil {
		RequireParts(t, JVM, err.Error())
	}
	dir, classPath := t.TempDir(), filepath.Join(jarsFor(t, version, zooKeeperJars), "*")
	write := func(name string, text []byte) string {
		file := filepath.Join(dir, name+".properties")
		if err := os.WriteFile(file, text, 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	logConfig, logFlag := logging(2, filepath.Join(dir, "logging.properties"))
	write("logging", []byte(logConfig))
	// A server is ready when it listens and has logged the text.
	start := func(name, main, ready string, settings func(port, address string) Properties) (address string) {
		p, err := StartDaemon(t.Context(), dir, Daemon{
			Name: name, Ports: 1,
			Command: func(ports []int) []string {
				port := strconv.Itoa(ports[0])
				address = net.JoinHostPort("127.0.0.1", port)
				config := write(name, settings(port, address).render())
				return slices.Concat([]string{java, tempDirFlag(dir)}, jvmFlags(), []string{logFlag, "-cp", classPath, main, config})
			},
			Ready: func(ctx context.Context) bool {
				return logFile(filepath.Join(dir, name+".log")).serves(ctx, 0, ready, address)
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			showLogIfFailed(t, p, 0)
			p.Close()
		})
		return address
	}
	zooKeeper := start("zookeeper", "org.apache.zookeeper.server.ZooKeeperServerMain", "binding to port", func(port, _ string) Properties {
		return Properties{"clientPort": port, "clientPortAddress": "127.0.0.1", "dataDir": filepath.Join(dir, "zookeeper-data"), "admin.enableServer": "false"}
	})
	broker := func(name string) string {
		return start(name, "kafka.Kafka", "started (KafkaServer)", func(_, address string) Properties {
			return Properties{
				"broker.id": "1", "listeners": "PLAINTEXT://" + address, "log.dirs": filepath.Join(dir, name+"-data"),
				"zookeeper.connect": zooKeeper + "/" + name, "zookeeper.session.timeout.ms": "60000",
				"auto.create.topics.enable": "false", "log.cleaner.dedupe.buffer.size": "4194304",
			}
		})
	}
	return broker("source"), broker("target")
}
