package migration_test

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/testing/schematest"
	"github.com/flinkmm2/flinkmm2/migration"
)

// memoryCheckpoint is a checkpoint in memory.
type memoryCheckpoint struct {
	text  string
	saves int
	fails error
}

func (k *memoryCheckpoint) Load(context.Context) ([]byte, error) {
	if k.text == "" {
		return nil, fs.ErrNotExist
	}
	return []byte(k.text), nil
}

func (k *memoryCheckpoint) Save(_ context.Context, checkpoint []byte) error {
	k.text = string(checkpoint)
	k.saves++
	return k.fails
}

// The secrets are long, so that no timestamp or digest contains one by chance.
const secretCard, secretPIN = "4711471147114711", "0815081508150815"

// produceSecrets produces records whose contents a checkpoint must not hold.
func (s *side) produceSecrets(t *testing.T, n int) {
	t.Helper()
	for range n {
		if err := s.client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Key: []byte("card-" + secretCard), Value: []byte("pin-" + secretPIN)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAWatchResumesFromItsCheckpoint(t *testing.T) {
	t.Parallel()
	w := started(t)
	store := migration.FileCheckpoint(filepath.Join(t.TempDir(), "proof.checkpoint.json"))
	watch := func(o migration.WatchOptions) (*migration.Proof, error) {
		o.Within, o.Checkpoint = time.Minute, store
		return w.steps.Watch(t.Context(), w.plan, o)
	}
	w.source.produceSecrets(t, 3)
	first, err := watch(migration.WatchOptions{})
	if err != nil {
		t.Fatal(err)
	}
	raw, err := store.Load(t.Context())
	if err := schematest.Check(migration.CheckpointSchema(), raw); err != nil {
		t.Errorf("%v\n%s", err, raw)
	}
	if err != nil || strings.Contains(string(raw), secretCard) || strings.Contains(string(raw), secretPIN) {
		t.Fatalf("%v, %s", err, raw)
	}
	w.source.produceSecrets(t, 5)
	second, err := watch(migration.WatchOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if second.Records != first.Records+5 || second.Copied != second.Records || second.Outcome != "proven" {
		t.Errorf("%d records, then %d, %d copied, %s: want five more, and all of them", first.Records, second.Records, second.Copied, second.Outcome)
	}
	for i, p := range second.Partitions {
		if p.First != first.Partitions[i].First || p.Next != first.Partitions[i].Next {
			t.Errorf("%s: first %s of %s, was %s", p.TopicPartition, p.First, p.Next, first.Partitions[i].First)
		}
	}
	whole, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute})
	if err != nil || whole.ProofCounts != second.ProofCounts {
		t.Errorf("%v: from C on %+v, in two parts %+v", err, whole, second)
	}
}

func TestACheckpointThatIsNotOfThisProofIsRefused(t *testing.T) {
	t.Parallel()
	w := started(t)
	right := &memoryCheckpoint{}
	if _, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute, Checkpoint: right}); err != nil {
		t.Fatal(err)
	}
	if right.saves == 0 {
		t.Fatal("nothing was kept")
	}
	id := right.text[strings.Index(right.text, `"targetTopics":[{"topic":"orders","id":"`)+len(`"targetTopics":[{"topic":"orders","id":"`):][:22]
	for _, tt := range []struct{ name, old, new, say string }{
		{"another plan", w.plan.Digest, "sha256:0", "the file is for plan sha256:0"},
		{"another connector", `"connector":"mm2"`, `"connector":"mm3"`, `connector "mm3"`},
		{"another version", `flinkmm2/v1`, `flinkmm2/v9`, `apiVersion "flinkmm2/v9"`},
		{"another file", migration.CheckpointKind, migration.ProofKind, `kind "Proof"`},
		{"a target topic that was created again", id, "AAAAAAAAAAAAAAAAAAAAAA", "was recreated"},
		{"another target topic", `"topic":"orders","id"`, `"topic":"others","id"`, "the target topic others, but the plan has orders"},
		{"a partition of another topic", `"topic":"orders","partition"`, `"topic":"others","partition"`, "not a partition of the plan"},
		{"half of it", "}]", "", "unexpected end"},
		{"what no version knows", `"kind"`, `"more":1,"kind"`, "more"},
		{"counts that do not add up", `"read":`, `"read":1`, "do not add up"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			if !strings.Contains(right.text, tt.old) {
				t.Fatalf("%q is not in %s", tt.old, right.text)
			}
			wrong := &memoryCheckpoint{text: strings.Replace(right.text, tt.old, tt.new, 1)}
			if tt.name == "half of it" {
				wrong.text = right.text[:len(right.text)/2]
			}
			proof, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute, Checkpoint: wrong})
			if err == nil || proof != nil || !strings.Contains(err.Error(), tt.say) {
				t.Errorf("%v, want %q", err, tt.say)
			}
			if wrong.saves != 0 {
				t.Error("it was replaced")
			}
		})
	}
}

// A proof does not fail because its checkpoint cannot be saved.
func TestAProofSucceedsWhenItsCheckpointCannotBeSaved(t *testing.T) {
	t.Parallel()
	w := started(t)
	full := &memoryCheckpoint{fails: errors.New("disk full")}
	if proof, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute, Checkpoint: full}); err != nil || proof.Outcome != "proven" {
		t.Errorf("%v, %+v", err, proof)
	}
	if full.saves == 0 {
		t.Error("it was not tried")
	}
}
