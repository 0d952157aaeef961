package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/config/strictyaml"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

func TestPositionsOfAPreviousReplicatorAreChecked(t *testing.T) {
	t.Parallel()
	for positions, want := range map[string]string{
		"{from: csv}":                                              "positions.file: missing",
		"{from: consumer-group}":                                   "positions.group: missing",
		"{from: connector}":                                        "positions.connector: missing",
		"{from: csv, file: a, savepoint: b}":                       "positions.savepoint: this field is not used with positions.from: csv",
		"{from: group, group: g, file: a}":                         "positions.file: this field is not used with positions.from: group",
		"{from: connector, connector: new}":                        "names the new connector",
		"{from: connector, connector: a/b}":                        "positions.connector: ",
		"{from: connector, connector: old, urls: []}":              "positions.urls: ",
		"{from: connector, connector: new, urls: ['http://w:1/']}": "names the new connector",
		"{from: csv, file: a}\nflink: {rest: 'http://flink:8081'}": "there is no Flink job",
	} {
		var m config.Migration
		if err := strictyaml.Unmarshal([]byte("connect: {urls: ['http://w:1']}\nconnector: {name: new}\npositions: "+positions), &m.File); err != nil {
			t.Fatal(err)
		}
		var p config.Problems
		m.CheckPredecessor(&p)
		if err := errors.Join(p...); len(p) != 1 || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: want %q, got %v", positions, want, err)
		}
	}
}

func TestARollbackToAPreviousReplicatorWarnsOfEarlierWaves(t *testing.T) {
	t.Parallel()
	plan := &offsetmap.Plan{Body: offsetmap.Body{Predecessor: &offsetmap.Predecessor{Kind: offsetmap.PredecessorGroup, Name: "mm1"}}}
	if err := json.Unmarshal([]byte(`[{"partitions": [{"topic": "orders"}]}]`), &plan.Body.Earlier); err != nil {
		t.Fatal(err)
	}
	var said strings.Builder
	a := &app{out: io.Discard, errs: &said, output: "json"}
	if err := a.printPredecessorRollback(nil, plan, &workspace.RollbackResult{RolledBack: &migration.RolledBack{}}); err != nil || !strings.Contains(said.String(), "their topics (orders)") {
		t.Errorf("%v: %s", err, &said)
	}
}

// severalClusters returns a DynamicKafkaSource savepoint with one split in another cluster. It
// changes the first cluster name in the readers' state.
func severalClusters(t *testing.T) string {
	t.Helper()
	dir, want := fixture(t, "flink-1.20-dynamic-p2")
	at := t.TempDir()
	if err := os.CopyFS(at, os.DirFS(filepath.Join(dir, want.Pointer))); err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(at, "_metadata")
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	last := bytes.LastIndex(b, []byte("cluster-a"))
	if last < 0 {
		t.Fatal("the fixture names no cluster-a")
	}
	b[last+len("cluster-a")-1] = 'b'
	if err := os.WriteFile(name, b, 0o600); err != nil {
		t.Fatal(err)
	}
	return at
}

// A group belongs to one cluster. If the source has two clusters, a topic that exists in both
// would be compared with the offsets of either.
func TestGroupIsNotComparedWithSeveralClusters(t *testing.T) {
	t.Parallel()
	at := severalClusters(t)
	status, out, errs := ran(t, "offsets", "--savepoint", at)
	if status != 0 || !strings.Contains(out, "of cluster-a") || !strings.Contains(out, "of cluster-b") {
		t.Fatalf("exit status %d, %s%s", status, out, errs)
	}
	compared := []string{"offsets", "--savepoint", at, "--group", "copy-orders", "--bootstrap", "127.0.0.1:1"}
	status, out, errs = ran(t, compared...)
	if status != exitUsage || out != "" || !strings.Contains(errs, "2 clusters (cluster-a, cluster-b)") || !strings.Contains(errs, "--cluster") || !strings.Contains(errs, "positions.cluster") {
		t.Errorf("exit status %d, stdout %q, stderr %q", status, out, errs)
	}
	// After the fix that the refusal suggests, only the broker is missing.
	if status, _, errs = ran(t, append(compared, "--cluster", "cluster-a")...); status == exitUsage || strings.Contains(errs, "2 clusters") {
		t.Errorf("with --cluster: exit status %d, stderr %q", status, errs)
	}
}

// The suggested command keeps the name that was given, not the name of the current user.
func TestCommandOfferedAgainKeepsTheName(t *testing.T) {
	t.Parallel()
	askedWith := func(args ...string) []string {
		var h rollbackFlags
		cmd := &cobra.Command{}
		h.add(cmd)
		if err := cmd.ParseFlags(args); err != nil {
			t.Fatal(err)
		}
		return h.with("--commit-group", h.Group)
	}
	given := askedWith("--commit-group", "g", "--by", "ana")
	if want := []string{"rollback", "--commit-group", "g", "--flink-stopped", "stopped-with-savepoint|canceled|failed", "--reason", "TEXT", "--by", "ana"}; !slices.Equal(given, want) {
		t.Errorf("got %q, want %q", given, want)
	}
	if own := askedWith("--commit-group", "g"); slices.Contains(own, "--by") {
		t.Errorf("without --by: %q", own)
	}
	if blank := askedWith("--commit-group", "g", "--by", " "); blank[len(blank)-1] != "NAME" {
		t.Errorf("with a blank --by: %q", blank)
	}
}
