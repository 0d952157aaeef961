package config

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

const (
	ownFile = `shared: ../shared.yaml
flink: {rest: "http://flink:8081", job: copy}
connect: {flushTimeout: 7s}
connector: {name: orders, config: {topics: orders}}
topics: [orders]
attest:
  isolation: {value: read_committed}
`
	sharedFile = `source: {bootstrap: "a:9092"}
target: {bootstrap: "b:9092"}
connect: {urls: ["http://connect:8083"], flushTimeout: 1s}
positions: {from: savepoint}
topics: [pay, refunds]
state: {dir: state}
attest: {by: li, maxDuplicates: {value: 5}}
accept: [{check: flink/not-a-copy, scope: orders, reason: reviewed}]
`
)

// writeBoth writes a migration file, and a shared file unless its text is empty. It returns their paths.
func writeBoth(t *testing.T, own, shared string) (ownPath, sharedPath string) {
	t.Helper()
	dir := t.TempDir()
	ownPath, sharedPath = filepath.Join(dir, "orders", FileName), filepath.Join(dir, "shared.yaml")
	err := errors.Join(os.Mkdir(filepath.Dir(ownPath), 0o700), os.WriteFile(ownPath, []byte(own), 0o600))
	if shared != "" {
		err = errors.Join(err, os.WriteFile(sharedPath, []byte(shared), 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	return ownPath, sharedPath
}

func TestRead_TakesFromTheSharedFileWhatTheMigrationLeavesOut(t *testing.T) {
	path, shared := writeBoth(t, ownFile, sharedFile)
	m, err := Read(path)
	if err != nil {
		t.Fatal(err)
	}
	if m.FlushTimeout != 7*time.Second || !slices.Equal(m.Topics, []string{"orders"}) || len(m.Connect.URLs) != 1 {
		t.Errorf("got %+v and topics %q, want the migration's own values and the shared workers", m.Connect, m.Topics)
	}
	if m.Attest.Isolation.By != "li" || m.Attest.MaxDuplicates.Value != 5 || m.SignedIn != shared {
		t.Errorf("got %+v, signed in %s; want the attestations of both files, signed in %s", m.Attest, m.SignedIn, shared)
	}
	if want := filepath.Join(filepath.Dir(path), "state"); m.State.Dir != want {
		t.Errorf("state.dir is %s, want %s", m.State.Dir, want)
	}
}

func TestAddWaiversAndSetJob_LeaveTheSharedFileInEffect(t *testing.T) {
	path, shared := writeBoth(t, ownFile, sharedFile)
	m, err := Read(path)
	if err != nil {
		t.Fatal(err)
	}
	const id = "5e1f0c3a9b7d4e62a8c4d0f1b2a39876"
	waiver := offsetmap.Acceptance{Check: "flink/not-replaced", Scope: "sinks", By: "ana", Reason: "unused"}
	if err := errors.Join(m.AddWaivers([]offsetmap.Acceptance{waiver}), m.SetJob(id, "")); err != nil {
		t.Fatal(err)
	}
	if m, err = Read(path); err != nil || len(m.Accept) != 2 || m.Job.ID != id {
		t.Errorf("got %+v, %v; want the waivers of both files, and the new job", m, err)
	}
	if text, _ := os.ReadFile(shared); string(text) != sharedFile {
		t.Errorf("the shared file has changed:\n%s", text)
	}
}

func TestRead_NamesTheSharedFileInErrors(t *testing.T) {
	for shared, want := range map[string]string{
		"":                                  "shared.yaml does not exist",
		sharedFile + "windows: 1s\n":        "shared.yaml: windows: unknown field",
		sharedFile + "window: soon\n":       `shared.yaml: window: "soon" is not a duration`,
		sharedFile + "shared: other.yaml\n": "shared.yaml: shared: a shared file cannot name another one",
	} {
		path, _ := writeBoth(t, ownFile, shared)
		// A caller takes fs.ErrNotExist to mean that the migration has not been written.
		if _, err := Read(path); err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, fs.ErrNotExist) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
