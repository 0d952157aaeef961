package config

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// BenchmarkRead reads one migration of a directory that init --all has written.
func BenchmarkRead(b *testing.B) {
	dir := b.TempDir()
	if _, err := WriteShared(dir, &ShortAttest{By: "li"}); err != nil {
		b.Fatal(err)
	}
	g := Generated[struct{}]{
		File: File{
			Shared: "../shared.yaml",
			Source: ClusterSection{Bootstrap: []string{"a:9092"}}, Target: ClusterSection{Bootstrap: []string{"b:9092"}},
			Connect: ConnectSection{URLs: []string{"http://connect:8083"}}, Connector: ConnectorSection{Name: "copy-pay"}, Topics: []string{"pay"},
			Flink: FlinkSection{REST: "http://flink:8081", Job: "5e1f0c3a9b7d4e62a8c4d0f1b2a39876", Name: "copy-pay"},
		},
		Template: preflight.Template{Isolation: offsetmap.ReadUncommitted}, FlushTimeout: 30 * time.Second,
		Attest: &ShortAttest{}, Assessment: &assess.Result{},
	}
	const converter = "org.apache.kafka.connect.converters.ByteArrayConverter"
	path := filepath.Join(dir, "copy-pay", "migration.yaml")
	err := g.Write(path, map[string]string{
		"connector.class":                   "org.apache.kafka.connect.mirror.MirrorSourceConnector",
		"emit.offset-syncs.enabled":         "false",
		"errors.tolerance":                  "none",
		"header.converter":                  converter,
		"heartbeats.replication.enabled":    "false",
		"key.converter":                     converter,
		"refresh.topics.enabled":            "true",
		"refresh.topics.interval.seconds":   "60",
		"replication.factor":                "1",
		"replication.policy.class":          "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
		"source.cluster.alias":              "source",
		"source.cluster.bootstrap.servers":  "a:9092",
		"source.consumer.auto.offset.reset": "earliest",
		"source.consumer.isolation.level":   "read_uncommitted",
		"sync.topic.acls.enabled":           "false",
		"sync.topic.configs.enabled":        "false",
		"target.cluster.alias":              "target",
		"target.cluster.bootstrap.servers":  "b:9092",
		"tasks.max":                         "1",
		"topics":                            "pay",
		"value.converter":                   converter,
	})
	if err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		if _, err := Read(path); err != nil {
			b.Fatal(err)
		}
	}
}
