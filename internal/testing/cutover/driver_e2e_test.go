//go:build e2e

package cutover

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// dedicatedDriver lets connect-mirror-maker.sh copy a topic, and moves the flow to the
// stage's worker, with the config and the offsets that its properties lead to.
func dedicatedDriver(t *testing.T, env *testEnv, version string) {
	const topic = "driven"
	ctx, tp := t.Context(), topicPartition{Topic: topic}
	properties := map[string]string{
		"clusters": "A,B", "A.bootstrap.servers": env.Source, "B.bootstrap.servers": env.Target, "A->B.enabled": "true", "A->B.topics": topic,
		"replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
		"emit.heartbeats.enabled":  "false", "emit.checkpoints.enabled": "false", "emit.offset-syncs.enabled": "false",
		"sync.topic.configs.enabled": "false", "sync.topic.acls.enabled": "false",
		"B.offset.flush.interval.ms": "1000", "B.producer.linger.ms": "5", "offset.storage.partitions": "3",
	}
	for _, of := range []string{"", "offset.storage.", "config.storage.", "status.storage.", "heartbeats.topic.", "checkpoints.topic."} {
		properties[of+"replication.factor"] = "1"
	}
	var text []byte
	for key, value := range properties {
		text = fmt.Appendf(text, "%s=%s\n", key, value)
	}
	file := filepath.Join(env.dir, "mm2.properties")
	must(t, os.WriteFile(file, text, 0o600), env.create(ctx, 1, topic), produce(ctx, env.source, tp, 0, 20))
	flow, err := preflight.DriverPredecessor(properties, "A->B")
	must(t, err)
	converted, err := preflight.ConvertFlow(properties, "A->B", env.Version)
	must(t, err)
	read := predecessor.Driver(env.target, flow)
	driver := lab.StartProgram(t, lab.Program{
		Name: "driver", Args: []string{"-Xmx384m", "-cp", lab.Tools(t, version), "org.apache.kafka.connect.mirror.MirrorMaker", file},
		Ready: func(string) bool {
			now, err := read(ctx)
			return err == nil && slices.Equal(now.Positions, []offsetmap.Position{positionAt(topic, 0, 20)})
		},
	})
	mig, err := migration.New(migration.Config{
		Source:  migration.Cluster{Admin: env.admin.source, Options: clientOptions(env.Source)},
		Target:  migration.Cluster{Admin: env.admin.target, Options: clientOptions(env.Target)},
		Connect: env.connect, Connector: env.connector, ConnectorConfig: converted.Copying.Config,
		Journal: journal.NewFile(filepath.Join(env.dir, "journal.jsonl")),
	}, migration.WithPredecessor(read))
	must(t, err)
	defer env.stop(ctx)
	_, err = mig.Create(ctx)
	must(t, err)
	_, err = mig.MakePlan(ctx, withoutFlink())
	_, err = blockedFor(err, "predecessor/running")
	must(t, err)

	driver.Stop(t)
	must(t, produce(ctx, env.source, tp, 20, 50), env.until(ctx, func() (bool, error) {
		now, err := read(ctx)
		runs, _ := now.Running.Get()
		return !runs, err
	}))
	raw, err := kgo.NewClient(append(clientOptions(env.Target), kgo.ConsumeTopics(flow.OffsetsTopic))...)
	must(t, err)
	defer raw.Close()
	text = nil
	raw.PollFetches(ctx).EachRecord(func(r *kgo.Record) { text = fmt.Appendf(text, "%s %s\n", r.Key, r.Value) })
	recordOutput(t, version, "driver-offsets.txt", text)

	plan, err := planWhenStable(ctx, mig, withoutFlink())
	must(t, err)
	_, err = mig.Apply(ctx, plan)
	must(t, err)
	must(t, start(ctx, mig, plan))
	_, err = mig.Watch(ctx, plan, migration.WatchOptions{Within: env.Patience})
	must(t, err, env.expectDelivered(ctx, map[topicPartition]int64{tp: 0}, map[topicPartition]expectedRecords{tp: span(tp, 0, 50)}))
}
