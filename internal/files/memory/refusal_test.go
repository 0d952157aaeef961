package memory_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/files/memory"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/evidence"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// The limit belongs to the process, so the tests of all readers are here, and none is parallel.

const released = "../../testing/compat/testdata/544b173/"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// container returns a cgroup with a limit, in which the process has not used any memory.
func container(limit int64) fstest.MapFS {
	return fstest.MapFS{
		"proc/meminfo":             {Data: []byte("SwapTotal: 0 kB\n")},
		"proc/self/status":         {Data: []byte("RssAnon:\t0 kB\nVmSwap:\t0 kB\n")},
		"proc/self/cgroup":         {Data: []byte("0::/\n")},
		"sys/fs/cgroup/memory.max": {Data: fmt.Appendf(nil, "%d\n", limit)},
	}
}

func fromFile[T any](read func(*os.File) (T, error)) func(string) error {
	return func(path string) error {
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		_, err = read(f)
		return errors.Join(err, f.Close())
	}
}

func TestAStoredFileOpensOrIsRefusedForMemory(t *testing.T) {
	plan, err := migration.ReadPlan(released + "plan.json")
	must(t, err)
	text, err := (&migration.Draft{APIVersion: plan.APIVersion, Kind: migration.DraftKind, Digest: plan.Digest, Body: plan.Body}).Encode()
	must(t, err)
	draft := filepath.Join(t.TempDir(), "draft.json")
	must(t, os.WriteFile(draft, text, 0o600))
	before := debug.SetMemoryLimit(-1)
	for name, c := range map[string]struct {
		path string
		read func(string) error
	}{
		"plan":      {released + "plan.json", func(path string) error { _, err := migration.ReadPlan(path); return err }},
		"open plan": {released + "plan.json", fromFile(func(f *os.File) (*offsetmap.Plan, error) { return offsetmap.ReadPlan(f) })},
		"draft":     {draft, func(path string) error { _, err := migration.ReadDraft(path); return err }},
		"proof":     {released + "proof.json", func(path string) error { _, err := migration.ReadProof(path); return err }},
		"archive":   {released + "evidence.tar", fromFile(func(f *os.File) (*evidence.Bundle, error) { return evidence.Read(f) })},
	} {
		t.Run(name, func(t *testing.T) {
			info, err := os.Stat(c.path)
			must(t, err)
			inject(t, container(info.Size()/2))
			if err := c.read(c.path); !errors.Is(err, migration.ErrMemory) || migration.ExitStatus(err) != migration.ExitFailed {
				t.Errorf("got %v, want a refusal that does not blame the file", err)
			}
			inject(t, container(2*info.Size()))
			debug.SetMemoryLimit(1)
			defer debug.SetMemoryLimit(before)
			if err := c.read(c.path); err != nil {
				t.Errorf("got %v, want the file to open, whatever the soft limit is", err)
			}
		})
	}
}

func TestAnInputWithVeryManyPartitionsIsRefusedForMemory(t *testing.T) {
	const many = 200_001
	// Flink's layout up to the operators: magic number, version, checkpoint id and master states.
	const head = "\x49\x60\x67\x2d\x00\x00\x00\x03" + "\x00\x00\x00\x00\x00\x00\x00\x01" + "\x00\x00\x00\x00"
	next := map[offsetmap.TopicPartition]int64{}
	for p := range int32(many) {
		next[offsetmap.TopicPartition{Topic: "t", Partition: p}] = 5
	}
	savepoint := func(metadata []byte) error {
		_, err := flinkstate.Read(fstest.MapFS{"_metadata": {Data: metadata}}, ".")
		return err
	}
	export := func(text []byte) error {
		_, err := predecessor.ParseCSV(text, "")
		return err
	}
	for name, c := range map[string]struct {
		input []byte
		read  func([]byte) error
	}{
		"200001 lines":     {bytes.Repeat([]byte("t,0,5\n"), many), export},
		"200001 splits":    {flinktest.Metadata(next), savepoint},
		"200001 operators": {append(binary.BigEndian.AppendUint32([]byte(head), many), make([]byte, 28*many)...), savepoint},
		"read _metadata":   {append([]byte(head), make([]byte, 17<<20)...), savepoint},
	} {
		inject(t, container(16<<20))
		if err := c.read(c.input); !errors.Is(err, migration.ErrMemory) || !strings.Contains(err.Error(), name) {
			t.Errorf("got %v, want a refusal with %q", err, name)
		}
		inject(t, container(256<<20))
		if err := c.read(c.input); errors.Is(err, migration.ErrMemory) {
			t.Errorf("%s: got %v, want no refusal of what fits", name, err)
		}
	}
}

func TestDecodedIsALittleBelowTheSizeOfTheValue(t *testing.T) {
	const partitions = 3000 // more than the samples cover
	plan, err := migration.ReadPlan(released + "plan.json")
	must(t, err)
	proof, err := migration.ReadProof(released + "proof.json")
	must(t, err)
	for _, topic := range []string{"a", strings.Repeat("a", 249)} {
		row, one := plan.Body.Rows[0], proof.Partitions[0]
		row.Topic, row.TargetTopic, one.Topic, one.TargetTopic = topic, topic, topic, topic
		plan.Body.Rows, proof.Partitions = slices.Repeat([]offsetmap.Row{row}, partitions), slices.Repeat([]migration.PartitionProof{one}, partitions)
		const foundAllocated = 48
		ofRow := int(reflect.TypeFor[offsetmap.Row]().Size()) + foundAllocated + len(row.Origin) + len(row.Rule)
		for _, c := range []struct {
			kind   string
			encode func() ([]byte, error)
			each   int
		}{
			{offsetmap.PlanKind, plan.Encode, ofRow},
			{migration.DraftKind, (&migration.Draft{Body: plan.Body}).Encode, ofRow},
			{migration.ProofKind, proof.Encode, int(reflect.TypeFor[migration.PartitionProof]().Size()) + len(one.Outcome)},
		} {
			text, err := c.encode()
			must(t, err)
			got, want := memory.Decoded(c.kind, bytes.NewReader(text), int64(len(text))), int64(partitions*(c.each+2*len(topic)))
			if got > want || got < want*9/10 {
				t.Errorf("a %s with names of %d bytes: got %d bytes, want a little less than %d", c.kind, len(topic), got, want)
			}
		}
	}
}

func TestAPlanIsRefusedOnceAnotherProcessHasReplacedIt(t *testing.T) {
	plan, err := migration.ReadPlan(released + "plan.json")
	must(t, err)
	path := filepath.Join(t.TempDir(), "plan.json")
	must(t, migration.WritePlan(path, plan))
	inject(t, container(1))
	_, err = migration.ReadPlan(path)
	must(t, err)
	must(t, os.WriteFile(path, []byte("not read"), 0o600))
	if _, err := migration.ReadPlan(path); !errors.Is(err, migration.ErrMemory) || !strings.Contains(err.Error(), path) {
		t.Errorf("got %v, want a refusal that names the file", err)
	}
}

func TestReplaceProofKeepsAProofThatDoesNotFit(t *testing.T) {
	proof, err := migration.ReadProof(released + "proof.json")
	must(t, err)
	text, err := proof.Encode()
	must(t, err)
	path := filepath.Join(t.TempDir(), "proof.json")
	must(t, os.WriteFile(path, text, 0o600))
	inject(t, container(1))
	proof.Outcome = "incomplete"
	kept, err := migration.ReplaceProof(path, proof)
	must(t, err)
	// The next process cannot read the incomplete proof either, and must not save it over the first.
	incomplete, err := proof.Encode()
	must(t, err)
	must(t, os.WriteFile(path, append(incomplete, '\n'), 0o600))
	_, err = migration.ReplaceProof(path, proof)
	must(t, err)
	if copied, err := os.ReadFile(kept); err != nil || !bytes.Equal(copied, text) {
		t.Errorf("%q is not the earlier proof: %v", kept, err)
	}
}

func TestACutoverIsNotRefusedAfterTheStop(t *testing.T) {
	env, err := workspacetest.Start(t.Context())
	must(t, err)
	defer env.Close()
	path := filepath.Join(t.TempDir(), "migration.yaml")
	_, err = workspace.Init(t.Context(), path, workspace.Setup{
		Flink: env.Flink, Job: env.Job, Connect: []string{env.Connect}, Source: workspace.Cluster{Bootstrap: env.Source}, Target: workspace.Cluster{Bootstrap: env.Target},
		Attest: &workspace.Attestation{By: "li", AutoRestartOff: true}, FlushTimeout: 200 * time.Millisecond,
	}, workspace.Options{})
	must(t, err)
	text, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, []byte(strings.Replace(string(text), "\nwindow: 5s", "\n", 1)+"window: 100ms\n"), 0o600))
	w, err := workspace.Open(path, workspace.Options{})
	must(t, err)
	defer w.Close()
	inject(t, container(1))
	done, err := w.Cutover(t.Context(), workspace.CutoverOptions{
		ConfirmDraft: func(context.Context, *migration.Draft) (migration.Approval, error) { return migration.Approval{}, nil },
		ConfirmPlan: func(_ context.Context, halted *migration.CutoverResult) (migration.Approval, error) {
			return migration.Approval{Digest: halted.Plan.Digest, By: "ana"}, nil
		},
	})
	if done == nil || done.Stage != migration.StageProven || done.Report == nil {
		t.Fatalf("got %v, want a proven cutover with its report", err)
	}
	// The archive comes last. It holds the journal, to which other processes append too.
	if !errors.Is(err, migration.ErrMemory) || !strings.Contains(err.Error(), "journal.jsonl") {
		t.Errorf("got %v, want only the archive to be refused", err)
	}
}
