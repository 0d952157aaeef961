package config

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/assess"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

func TestGenerated_WriteEscapesControlCharactersInTheJobsName(t *testing.T) {
	const name = "\u00e5\u008d\u0095 \u007f \u0085 \u202e"
	path := filepath.Join(t.TempDir(), "migration.yaml")
	g := Generated[any]{
		File: File{
			Source: ClusterSection{Bootstrap: []string{"a:9092"}}, Target: ClusterSection{Bootstrap: []string{"b:9092"}},
			Connect: ConnectSection{URLs: []string{"http://connect:8083"}}, Connector: ConnectorSection{Name: "copy"}, Topics: []string{"orders"},
			Flink: FlinkSection{REST: "http://flink:8081", Job: "5e1f0c3a9b7d4e62a8c4d0f1b2a39876", Name: name},
		},
		Template: preflight.Template{Isolation: offsetmap.ReadUncommitted}, FlushTimeout: time.Second, Assessment: &assess.Result{},
	}
	if err := g.Write(path, map[string]string{"topics": "orders"}); err != nil {
		t.Fatal(err)
	}
	m, err := Read(path)
	if err != nil {
		t.Fatal(err)
	}
	if m.Flink.Name != name {
		t.Errorf("the job's name is read as %q, want %q", m.Flink.Name, name)
	}
	if text, err := os.ReadFile(path); err != nil || bytes.ContainsRune(text, '\u202e') {
		t.Errorf("the file has a raw U+202E, or cannot be read: %v", err)
	}
}
