package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// readWith reads a file that has the clusters, the connector and the given sections.
func readWith(t *testing.T, sections string) (*Migration, error) {
	t.Helper()
	const rest = `
source: {bootstrap: a:9092}
target: {bootstrap: b:9092}
connect: {urls: ["http://connect:8083"]}
connector: {name: copy, config: {topics: pay}}
positions: {from: savepoint, savepoint: /savepoint}
state: {dir: state}
`
	path := filepath.Join(t.TempDir(), FileName)
	if err := os.WriteFile(path, []byte(sections+rest), 0o600); err != nil {
		t.Fatal(err)
	}
	return Read(path)
}

func TestRead_TakesAnAttestationAsOnlyItsValue(t *testing.T) {
	m, err := readWith(t, "attest: {by: li, maxDuplicates: 5, autoRestartOff: true, rollbackWindow: P7D}")
	if err != nil {
		t.Fatal(err)
	}
	if a := m.Attest; a.MaxDuplicates.Value != 5 || a.MaxDuplicates.By != "li" || !a.AutoRestartOff.Value || a.RollbackWindow.Value != "P7D" {
		t.Errorf("got %v, %v and %v, want the values of the file, by li", a.MaxDuplicates, a.AutoRestartOff, a.RollbackWindow)
	}
	for field, want := range map[string]string{"maxDuplicates: many": "want a whole number", "confirm: {image: no}": "want a text"} {
		if _, err := readWith(t, "attest: {by: li, "+field+"}"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", field, err, want)
		}
	}
}

func TestRead_TakesEverySpellingOfFlinksAddress(t *testing.T) {
	const path = "/proxy/application_1_2"
	want := []string{"http://rm1:8088" + path, "http://rm2:8088" + path}
	for _, rest := range []string{
		"[http://rm1:8088PATH, http://rm2:8088PATH]", "[rm1:8088PATH, rm2:8088PATH]",
		"http://rm1:8088;rm2:8088PATH", "http://rm1:8088PATH， http://rm2:8088PATH", "rm1:8088,rm2:8088PATH",
	} {
		m, err := readWith(t, "flink:\n  job: copy\n  rest: "+strings.ReplaceAll(rest, "PATH", path))
		if err != nil {
			t.Fatalf("%s: %v", rest, err)
		}
		if got := yarn.Each(m.Flink.REST); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", rest, got, want)
		}
		if err := m.SetJob("5e1f0c3a9b7d4e62a8c4d0f1b2a39876", "flink:8081"); err != nil || m.Flink.REST != "http://flink:8081" {
			t.Errorf("%s: SetJob gives %s and %v, want the new address", rest, m.Flink.REST, err)
		}
	}
	if _, err := readWith(t, "flink: {job: copy, rest: flink:8081, tokenFile: token}"); err == nil || !strings.Contains(err.Error(), "https://") {
		t.Errorf("with a token, got %v, want a request for the scheme", err)
	}
}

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
