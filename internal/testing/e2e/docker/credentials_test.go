package docker

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/testing/e2e/containers"
)

// leavesNoCredential runs a connector that logs in to both clusters, and searches for the password wherever it could leak.
func leavesNoCredential(t *testing.T, s *containers.Environment, w *containers.Worker) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	const name, topic = "logs-in", "credentials"
	createOnBoth(ctx, t, s, topic, 1)
	target, connect := admin(t, s.Target.Plain), client(t, w)
	config := mirror(s, topic)
	s.LogIn(config)
	if _, err := connect.Create(ctx, connectrest.CreateRequest{Name: name, Config: config}); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = connect.Delete(context.WithoutCancel(ctx), name) }()
	producer, err := kgo.NewClient(kgo.SeedBrokers(s.Source.Plain))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	if err := producer.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte("copied")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	for {
		ends, err := target.ListEndOffsets(ctx, topic)
		if err != nil {
			t.Fatal(err)
		}
		if end, ok := ends.Lookup(topic, 0); ok && end.Offset == 1 {
			break
		}
		select {
		case <-ctx.Done():
			t.Fatal("the connector copied nothing, so nothing below would show anything")
		case <-time.After(200 * time.Millisecond):
		}
	}

	seen := map[string]string{}
	for _, path := range []string{
		"/", "/connectors?expand=info&expand=status", "/connectors/" + name, "/connectors/" + name + "/config", "/connectors/" + name + "/tasks",
		"/connectors/" + name + "/tasks-config", "/connectors/" + name + "/status", "/admin/loggers",
	} {
		seen["GET "+path] = get(ctx, t, w.URL+path)
	}
	if !strings.Contains(seen["GET /connectors/"+name+"/config"], "${env:MM2_SOURCE_SASL_JAAS_CONFIG}") {
		t.Error("the config of the connector does not name the variable")
	}
	logs, stderr, _ := containers.Docker(t, "logs", w.GetContainerID())
	seen["logs"] = logs + stderr
	if !strings.Contains(seen["logs"], "Kafka Connect started") {
		t.Error("the worker does not log to stdout")
	}
	inspected, _, _ := containers.Docker(t, "inspect", "--format", "{{json .Path}}{{json .Args}}{{json .Config.Labels}}{{json .Config.Cmd}}{{json .Config.Entrypoint}}{{json .Mounts}}", w.GetContainerID())
	seen["docker inspect, but for the given environment"] = inspected
	processes, _, _ := containers.Docker(t, "exec", w.GetContainerID(), "/bin/bash", "-c", "cat /proc/[0-9]*/cmdline | tr '\\0' '\\n'")
	seen["command lines"] = processes
	// Its own file system is read only and holds the image; what it writes is on the volume.
	written, _, _ := containers.Docker(t, "exec", w.GetContainerID(), "grep", "-rlF", s.Password, "/tmp", "/opt/mm2", "/opt/kafka/config", "/etc", "/var")
	if written != "" {
		t.Errorf("files that hold the password: %s", written)
	}
	seen["Connect's topic of configs"] = topicContents(ctx, t, s.Target.Plain, s.Group+"-configs")
	for where, text := range seen {
		if text == "" {
			t.Errorf("%s: nothing was seen", where)
		}
		if strings.Contains(text, s.Password) {
			t.Errorf("%s: the password is there", where)
		}
	}
}

// mirror is the config of a connector that copies a topic.
func mirror(s *containers.Environment, topic string) connectrest.Config {
	return connectrest.Config{
		"connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "topics": topic, "tasks.max": "1",
		"source.cluster.alias": "source", "target.cluster.alias": "target",
		"source.cluster.bootstrap.servers": s.Source.Plain, "target.cluster.bootstrap.servers": s.Target.Plain,
		"replication.policy.class":  "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
		"emit.offset-syncs.enabled": "false", "sync.topic.acls.enabled": "false", "sync.topic.configs.enabled": "false",
	}
}

// createOnBoth creates a topic on both clusters.
func createOnBoth(ctx context.Context, t testing.TB, s *containers.Environment, topic string, partitions int32) {
	t.Helper()
	for _, bootstrap := range []string{s.Source.Plain, s.Target.Plain} {
		if _, err := admin(t, bootstrap).CreateTopic(ctx, partitions, 1, nil, topic); err != nil {
			t.Fatal(err)
		}
	}
}

func client(t testing.TB, w *containers.Worker) *connectrest.Client {
	t.Helper()
	c, err := connectrest.New(w.URL)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func admin(t testing.TB, bootstrap string) *kadm.Client {
	t.Helper()
	a, err := kadm.NewOptClient(kgo.SeedBrokers(bootstrap))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.Close)
	return a
}

func get(ctx context.Context, t *testing.T, url string) string {
	t.Helper()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}

// topicContents returns the records of a topic, keys and values, one after the other.
func topicContents(ctx context.Context, t *testing.T, bootstrap, topic string) string {
	t.Helper()
	ends, err := admin(t, bootstrap).ListEndOffsets(ctx, topic)
	if err != nil {
		t.Fatal(err)
	}
	end, _ := ends.Lookup(topic, 0)
	c, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().AtStart()}}))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var out strings.Builder
	for next := int64(0); next < end.Offset; {
		fetches := c.PollFetches(ctx)
		if err := fetches.Err0(); err != nil {
			t.Fatal(err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			next = r.Offset + 1
			out.Write(r.Key)
			out.Write(r.Value)
			out.WriteByte('\n')
		})
	}
	return out.String()
}
