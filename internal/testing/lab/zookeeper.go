package lab

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// This file holds what the brokers of a release before KRaft need.

// startZooKeeper starts the server that both brokers share, each under a path of its own.
func (l *Lab) startZooKeeper(ctx context.Context, rel release) error {
	p, config := l.newProcess("zookeeper"), filepath.Join(l.dir, "zookeeper.properties")
	p.configure = func() error {
		ports, err := p.ports.take(1)
		if err != nil {
			return err
		}
		port := strconv.Itoa(ports[0])
		l.zooKeeper = net.JoinHostPort("127.0.0.1", port)
		settings := Properties{"clientPort": port, "clientPortAddress": "127.0.0.1", "dataDir": filepath.Join(l.dir, "zookeeper-data"), "admin.enableServer": "false"}
		return os.WriteFile(config, settings.render(), 0o600)
	}
	p.probe = func(ctx context.Context) bool { return p.log.serves(ctx, p.since, "binding to port", l.zooKeeper) }
	if err := p.configure(); err != nil {
		return err
	}
	return l.java(rel, "org.apache.zookeeper.server.ZooKeeperServerMain", config).start(ctx, p)
}

// useZooKeeper turns the properties of a KRaft node into those of a broker with ZooKeeper.
func (p Properties) useZooKeeper(connect string) {
	for _, key := range []string{"process.roles", "node.id", "controller.quorum.voters", "controller.listener.names"} {
		delete(p, key)
	}
	isController := func(listener string) bool { return strings.HasPrefix(listener, "CONTROLLER:") }
	p["listeners"] = strings.Join(slices.DeleteFunc(strings.Split(p["listeners"], ","), isController), ",")
	p["broker.id"] = "1"
	p["zookeeper.connect"] = connect
	p["zookeeper.session.timeout.ms"] = "60000"
	p["zookeeper.connection.timeout.ms"] = "60000"
	if p["authorizer.class.name"] != "" {
		p["authorizer.class.name"] = "kafka.security.authorizer.AclAuthorizer"
	}
}

// RunScripts runs scripts of Kafka 2.8, which work with brokers of any release, and also with ZooKeeper.
// Each command is a main class and its arguments. They share one JVM.
func RunScripts(t testing.TB, commands ...[]string) {
	t.Helper()
	java, err := FindJava17()
	fatalIf(t, err)
	var lines []string
	for _, command := range commands {
		lines = append(lines, strings.Join(command, "\t"))
	}
	file := filepath.Join(t.TempDir(), "commands")
	fatalIf(t, os.WriteFile(file, []byte(strings.Join(lines, "\n")), 0o600))
	classPath := filepath.Join(jarsFor(t, "2.8.2", zooKeeperJars), "*")
	runTool(t, nil, java, append(jvmFlags(), "-cp", classPath, writeSource(t, "Scripts.java"), file)...)
}
