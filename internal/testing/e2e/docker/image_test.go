package docker

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/internal/testing/e2e/containers"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// minimalEnv has the variables that a worker needs to start. No broker listens at the address.
var minimalEnv = map[string]string{
	"CONNECT_BOOTSTRAP_SERVERS": "127.0.0.1:9", "CONNECT_GROUP_ID": "flink-mm2-connect",
	"CONNECT_CONFIG_STORAGE_TOPIC": "flink-mm2-connect-configs", "CONNECT_OFFSET_STORAGE_TOPIC": "flink-mm2-connect-offsets",
	"CONNECT_STATUS_STORAGE_TOPIC": "flink-mm2-connect-status", "POD_IP": "10.0.0.1",
	"CONNECT_SASL_JAAS_CONFIG": `org.apache.kafka.common.security.plain.PlainLoginModule required username="connect" password="not-to-be-seen";`,
}

func TestImageRefusesInvalidSettings(t *testing.T) {
	images := containers.Build(t, lab.DefaultVersion)
	restricted := append([]string{"--tmpfs=/tmp:exec"}, containers.RestrictedFlags...)
	for _, tc := range []struct {
		name   string
		image  string
		change map[string]string // of enough; empty: not set
		docker []string          // in the place of restricted
		args   []string
		want   []string
	}{
		{name: "nothing is set", change: map[string]string{
			"CONNECT_BOOTSTRAP_SERVERS": "", "CONNECT_GROUP_ID": "", "CONNECT_CONFIG_STORAGE_TOPIC": "", "CONNECT_OFFSET_STORAGE_TOPIC": "",
			"CONNECT_STATUS_STORAGE_TOPIC": "", "CONNECT_SASL_JAAS_CONFIG": "", "POD_IP": "",
		}, want: []string{
			"CONNECT_BOOTSTRAP_SERVERS is not set", "CONNECT_CONFIG_STORAGE_TOPIC is not set", "CONNECT_GROUP_ID is not set",
			"CONNECT_OFFSET_STORAGE_TOPIC is not set", "CONNECT_SASL_JAAS_CONFIG is not set", "CONNECT_STATUS_STORAGE_TOPIC is not set", "POD_IP is not set",
		}},
		{name: "the login is missing", change: map[string]string{"CONNECT_SASL_JAAS_CONFIG": ""}, want: []string{"CONNECT_SASL_JAAS_CONFIG is not set"}},
		{name: "the port is no number", change: map[string]string{"CONNECT_REST_PORT": "rest"}, want: []string{"CONNECT_REST_PORT is no port"}},
		{name: "the port is too large", change: map[string]string{"CONNECT_REST_PORT": "65536"}, want: []string{"CONNECT_REST_PORT is no port"}},
		{name: "the port is Kubernetes' own variable of a Service", change: map[string]string{"CONNECT_REST_PORT": "tcp://10.0.0.9:8088"}, want: []string{"CONNECT_REST_PORT is no port"}},
		{name: "exactly-once is not a stage", change: map[string]string{"CONNECT_EXACTLY_ONCE": "true"}, want: []string{"CONNECT_EXACTLY_ONCE must be"}},
		{name: "the agent is missing", image: images.Bare, change: map[string]string{"JMX_EXPORTER_PORT": "18088"}, want: []string{"no jmx_prometheus_javaagent*.jar is in /opt/kafka/libs"}},
		{name: "the agent's port is no number", change: map[string]string{"JMX_EXPORTER_PORT": "0"}, want: []string{"JMX_EXPORTER_PORT is no port"}},
		{name: "two listeners on one port", change: map[string]string{"JMX_EXPORTER_PORT": "8088"}, want: []string{"must be two ports"}},
		{name: "the agent's rules are missing", change: map[string]string{"JMX_EXPORTER_PORT": "18088", "JMX_EXPORTER_CONFIG": "/no.yaml"}, want: []string{"/no.yaml cannot be read"}},
		{name: "the properties are missing", change: map[string]string{"CONNECT_PROPERTIES": "/no.properties"}, want: []string{"/no.properties cannot be read"}},
		{name: "an address that only the pod itself reaches", change: map[string]string{"POD_IP": "127.0.0.1"}, want: []string{"POD_IP is an address at which no other worker"}},
		{name: "an address with a port", change: map[string]string{"POD_IP": "http://10.0.0.1:8088"}, want: []string{"POD_IP is no address"}},
		{name: "two topics are one", change: map[string]string{"CONNECT_STATUS_STORAGE_TOPIC": "flink-mm2-connect-offsets"}, want: []string{"must be three topics"}},
		{name: "a connector is to be started", args: []string{"connector.json"}, want: []string{"takes no arguments"}},
		{name: "no volume for temporary files", docker: []string{"--read-only"}, want: []string{"/tmp cannot be written to"}},
		{name: "native libraries could not be loaded", docker: []string{"--read-only", "--tmpfs=/tmp:noexec"}, want: []string{"/tmp is mounted noexec"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			args := []string{"run", "--rm", "--network=none"}
			if tc.docker == nil {
				tc.docker = restricted
			}
			args = append(args, tc.docker...)
			env := maps.Clone(minimalEnv)
			maps.Copy(env, tc.change)
			for _, name := range slices.Sorted(maps.Keys(env)) {
				if env[name] != "" {
					args = append(args, "--env="+name+"="+env[name])
				}
			}
			if tc.image == "" {
				tc.image = images.MM2
			}
			stdout, stderr, status := containers.Docker(t, append(append(args, tc.image), tc.args...)...)
			lines := strings.Split(strings.TrimSpace(stderr), "\n")
			if status != 2 || stdout != "" || len(lines) != len(tc.want) {
				t.Fatalf("exit status %d, stdout %q, want 2, nothing and %d lines on stderr:\n%s", status, stdout, len(tc.want), stderr)
			}
			for i, want := range tc.want {
				if !strings.HasPrefix(lines[i], "docker-entrypoint.sh: ") || !strings.Contains(lines[i], want) {
					t.Errorf("line %d: %s\nwant %q in it", i+1, lines[i], want)
				}
			}
			if strings.Contains(stderr, "not-to-be-seen") {
				t.Errorf("a secret is printed:\n%s", stderr)
			}
		})
	}
}

func TestImageBuildRefusesAWrongChecksum(t *testing.T) {
	containers.Require(t)
	for want, sum := range map[string]string{"did NOT match": strings.Repeat("0", 128), "KAFKA_SHA512: build argument": ""} {
		args := []string{"build", "--network=host", "--force-rm", "--build-arg=KAFKA_URL=file:///etc/passwd", "--build-arg=KAFKA_SHA512=" + sum}
		if base := os.Getenv(containers.BaseImageEnv); base != "" {
			args = append(args, "--build-arg=BASE_IMAGE="+base)
		}
		stdout, stderr, status := containers.Docker(t, append(args, "--target=kafka", "../../../../docker/mm2")...)
		if status == 0 || !strings.Contains(stdout+stderr, want) {
			t.Errorf("checksum %q: exit status %d, want a failure with %q:\n%s", sum, status, want, stderr)
		}
	}
}

func TestImageConfigAndFiles(t *testing.T) {
	images := containers.Build(t, lab.DefaultVersion)
	out, stderr, status := containers.Docker(t, "image", "inspect", images.MM2)
	if status != 0 {
		t.Fatal(stderr)
	}
	var inspected []struct {
		Config struct {
			User         string
			ExposedPorts map[string]struct{}
			Entrypoint   []string
			Cmd, Volumes any
			Labels       map[string]string
			StopSignal   string
			Healthcheck  struct{ Test []string }
		}
	}
	if err := json.Unmarshal([]byte(out), &inspected); err != nil {
		t.Fatal(err)
	}
	c := inspected[0].Config
	got := map[string]any{
		"user": c.User, "ports": slices.Collect(maps.Keys(c.ExposedPorts)), "entrypoint": c.Entrypoint, "cmd": c.Cmd, "volumes": c.Volumes, "stop": c.StopSignal,
		"health": c.Healthcheck.Test, "version": c.Labels["org.opencontainers.image.version"], "licenses": c.Labels["org.opencontainers.image.licenses"],
	}
	want := map[string]any{
		"user": "10001:10001", "ports": []string{"8088/tcp"}, "entrypoint": []string{"/opt/mm2/bin/docker-entrypoint.sh"}, "cmd": nil, "volumes": nil, "stop": "SIGTERM",
		"health": []string{"CMD", "/opt/mm2/bin/healthcheck.sh"}, "version": images.Version, "licenses": "Apache-2.0",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error("the image (-want +got):\n", diff)
	}
	// All jars of the release are there, none that its user may write, and no other plugin.
	listing, _, status := containers.Docker(t, "run", "--rm", "--network=none", "--entrypoint=/bin/bash", images.MM2, "-c",
		"ls /opt/kafka/libs | wc -l; find / -xdev -writable -not -type l -not -path '/proc/*' -not -path '/dev/*' -not -path /tmp -not -path /var/tmp -not -path /run/lock 2>/dev/null; true")
	lines := strings.Split(strings.TrimSpace(listing), "\n")
	if status != 0 || lines[0] == "0" {
		t.Fatalf("status %d: %s", status, listing)
	}
	if len(lines) > 1 {
		t.Errorf("what user 10001 may write in the image: %s", lines[1:])
	}
}
