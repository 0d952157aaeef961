//go:build slow && linux

package inputs

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/evidence"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// released holds real files, whose first partition is repeated to make large ones.
const released = "../../compat/testdata/544b173/"

func partition(i int) offsetmap.TopicPartition {
	return offsetmap.TopicPartition{Topic: fmt.Sprintf("orders-region-%06d", i/10), Partition: int32(i % 10)}
}

func topics(partitions int) (names []string) {
	for i := 0; i < partitions; i += 10 {
		names = append(names, partition(i).Topic)
	}
	return names
}

func encoded(t testing.TB, v any) []byte {
	t.Helper()
	text, err := jsonfile.Encode(v)
	check(t, err)
	return text
}

func migrationFile(_ testing.TB, partitions int) []byte {
	text := `source: {bootstrap: ["127.0.0.1:1"]}
target: {bootstrap: ["127.0.0.1:2"]}
connect: {urls: ["http://127.0.0.1:3"]}
connector: {name: flink-to-mm2, file: connector.json}
positions: {from: csv, file: positions.csv}
state: {dir: state}
`
	if partitions > 0 {
		text += "topics:\n  - " + strings.Join(topics(partitions), "\n  - ") + "\n"
	}
	return []byte(text)
}

func connector(topics string) map[string]string {
	const converter = "org.apache.kafka.connect.converters.ByteArrayConverter"
	return map[string]string{
		"name": "flink-to-mm2", "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "tasks.max": "2", "topics": topics,
		"source.cluster.alias": "source", "source.cluster.bootstrap.servers": "127.0.0.1:1",
		"target.cluster.alias": "target", "target.cluster.bootstrap.servers": "127.0.0.1:2",
		"key.converter": converter, "value.converter": converter, "header.converter": converter,
		"replication.policy.class":          "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
		"source.consumer.auto.offset.reset": "earliest", "source.consumer.isolation.level": "read_uncommitted",
		"emit.offset-syncs.enabled": "false", "sync.topic.acls.enabled": "false", "sync.topic.configs.enabled": "false",
	}
}

func connectorJSON(t testing.TB, partitions int) []byte {
	return encoded(t, connector(strings.Join(topics(partitions), ",")))
}

func connectorProperties(_ testing.TB, partitions int) (text []byte) {
	for key, value := range connector(strings.Join(topics(partitions), ",\\\n  ")) {
		text = fmt.Appendf(text, "%s=%s\n", key, value)
	}
	return text
}

func export(_ testing.TB, partitions int) (text []byte) {
	for i := range partitions {
		text = fmt.Appendf(text, "%s,%d,%d\n", partition(i).Topic, partition(i).Partition, 1_000_003*i)
	}
	return text
}

func savepoint(_ testing.TB, partitions int) []byte {
	next := map[offsetmap.TopicPartition]int64{}
	for i := range partitions {
		next[partition(i)] = 1_000_003 * int64(i)
	}
	return flinktest.Metadata(next)
}

func plan(t testing.TB, partitions int) []byte {
	p, err := migration.ReadPlan(released + "plan.json")
	check(t, err)
	body, row := p.Body, p.Body.Rows[0]
	body.Rows = nil
	for i := range partitions {
		row.TopicPartition, row.TargetTopic = partition(i), partition(i).Topic
		row.TopicID = offsetmap.TopicID{1, byte(i / 10), byte(i / 10 >> 8), byte(i / 10 >> 16)}
		body.Rows = append(body.Rows, row)
	}
	p, err = offsetmap.Seal(body)
	check(t, err)
	text, err := p.Encode()
	check(t, err)
	return text
}

// journalFile has ten entries that list every partition, as the entry of a start does.
func journalFile(t testing.TB, partitions int) []byte {
	e := journal.Entry{At: time.Now(), Act: journal.OpStart, Connector: "flink-to-mm2", By: "li"}
	ends := make([]string, partitions)
	for i := range ends {
		ends[i] = fmt.Sprintf(`{"topic":%q,"partition":%d,"end":%d}`, partition(i).Topic, partition(i).Partition, 1_000_003*i)
	}
	check(t, json.Unmarshal([]byte(`{"phase":"done","targetEnds":[`+strings.Join(ends, ",")+"]}"), &e))
	path := filepath.Join(t.TempDir(), "journal.jsonl")
	for range 10 {
		check(t, journal.NewFile(path).Append(t.Context(), e))
	}
	text, err := os.ReadFile(path)
	check(t, err)
	return text
}

// proof belongs to another plan, so report decodes it and then leaves it out.
func proof(t testing.TB, partitions int) []byte {
	p, err := migration.ReadProof(released + "proof.json")
	check(t, err)
	one := p.Partitions[0]
	p.Partitions = nil
	for i := range partitions {
		one.TopicPartition, one.TargetTopic = partition(i), partition(i).Topic
		p.Partitions = append(p.Partitions, one)
	}
	return encoded(t, p)
}

func archive(t testing.TB, partitions int) []byte {
	bundle, err := evidence.New(offsetmap.Tool{Name: "flinkmm2", Version: "devel"}, evidence.File{Name: "plan.json", Content: plan(t, partitions)})
	check(t, err)
	var out bytes.Buffer
	check(t, bundle.Encode(&out))
	return out.Bytes()
}
