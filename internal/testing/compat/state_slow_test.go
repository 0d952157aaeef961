//go:build slow

package compat_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/migration"
)

// storedState is like storedSite, and also has the keys and values of its state topic. Each job was cut over at offset 10.
//
//   - orders is proven.
//   - clicks lacks a record. Its journal, its checkpoints and the state topic know that.
//   - payments lacks a record. Only the state topic knows that, because a clone has found it.
const storedState = "testdata/58bca5b2"

// lostOffset is the record of partition 0 that clicks and payments lack.
const lostOffset = 13

func stateRecords(t *testing.T, stored string) (all []*kgo.Record) {
	t.Helper()
	for line := range bytes.Lines(read(t, filepath.Join(stored, "state-topic.tsv"))) {
		key, value, _ := bytes.Cut(bytes.TrimSpace(line), []byte("\t"))
		all = append(all, &kgo.Record{Topic: statetopic.Default, Key: key, Value: value})
	}
	return all
}

func restoreState(t *testing.T, program string, records []*kgo.Record) *site {
	t.Helper()
	s := startSite(t, program, storedState)
	client := must(kgo.NewClient(kgo.SeedBrokers(s.target.ListenAddrs()...)))
	defer client.Close()
	s.check(client.ProduceSync(t.Context(), records...).FirstErr())
	for _, name := range []string{"clicks", "payments"} {
		defer s.worker.Inject(connecttest.DropRecord{Topic: name, Offset: lostOffset}).Remove()
	}
	for _, name := range []string{"orders", "clicks", "payments"} {
		var config connectrest.Config
		s.check(json.Unmarshal(read(t, filepath.Join(s.dir, "migrations", name, "connector.json")), &config))
		s.produce(s.source, name, 0, storedRecords)
		s.startConnector(name, config)
	}
	return s
}

// expire deletes all records of a source topic, so that only the stored files can know about them.
func (s *site) expire(topic string) {
	admin := must(kadm.NewOptClient(kgo.SeedBrokers(s.source.ListenAddrs()...)))
	defer admin.Close()
	s.check(must(admin.DeleteRecords(s.t.Context(), must(admin.ListEndOffsets(s.t.Context(), topic)).Offsets())).Error())
}

// The progress is converted when it is read, so [TestStoredGapsStayKnown] checks that.
func TestAStoredRecordOpensWhole(t *testing.T) {
	t.Parallel()
	for _, r := range stateRecords(t, storedState) {
		if bytes.HasPrefix(r.Key, []byte("progress/")) {
			continue
		}
		var record statetopic.Record
		if err := json.Unmarshal(r.Value, &record); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(string(r.Value), string(must(json.Marshal(record)))); diff != "" {
			t.Errorf("%s (-stored +written back):\n%s", r.Key, diff)
		}
	}
}

//nolint:tparallel // the subtests' brokers have fixed ports
func TestStoredGapsStayKnown(t *testing.T) {
	t.Parallel()
	program := harness.Program(t)

	t.Run("with the state topic and the journals", func(t *testing.T) {
		s := restoreState(t, program, stateRecords(t, storedState))
		s.wantProgressKept()
		s.exits(migration.ExitBlocked, "-f", "migrations/payments", "rollback")
		s.wantRepair("clicks")
		s.wantRepair("payments")
	})
	t.Run("with only the state topic", func(t *testing.T) {
		s := restoreState(t, program, stateRecords(t, storedState))
		for _, dir := range must(filepath.Glob(s.state("*", ""))) {
			s.check(os.RemoveAll(dir))
		}
		s.wantProgressKept()
		s.wantRepair("clicks")
		s.expire("payments")
		s.exits(migration.ExitProof, "-f", "migrations/payments", "watch")
	})
	t.Run("with only the journals and their checkpoints", func(t *testing.T) {
		s := restoreState(t, program, nil)
		s.wantProgressKept()
		s.wantRepair("clicks")
	})
	t.Run("with the checkpoint of compare", func(t *testing.T) {
		s := restoreState(t, program, nil)
		s.expire("clicks")
		out := s.exits(migration.ExitNotProven, "compare", "--source", s.source.ListenAddrs()[0], "--target", s.target.ListenAddrs()[0],
			"--topic", "orders,clicks", "--resume", "compare.checkpoint.json")
		if !bytes.Contains(out, []byte("an earlier run did not find about 1 record")) {
			t.Error("the output does not name the gap")
		}
	})
}

// wantProgressKept requires that the orders stay proven after the records that the release has compared have expired.
func (s *site) wantProgressKept() {
	s.t.Helper()
	s.wantStage("orders", migration.StageProven)
	s.expire("orders")
	s.produce(s.source, "orders", storedRecords, storedRecords+1)
	if p := result[migration.Proof](s, "orders", "watch", "--resume"); p.Outcome != "proven" || p.Copied != 12 {
		s.t.Errorf("the proof is %s with %d records copied, want proven with 12", p.Outcome, p.Copied)
	}
}

// wantRepair requires that the status knows a gap without a comparison, and that a repair begins there.
func (s *site) wantRepair(name string) {
	s.t.Helper()
	s.exits(migration.ExitProof, "-f", "migrations/"+name, "status")
	draft := s.update(name, "--dry-run", "--repair")
	if len(draft.Rewinds) != 1 || draft.Rewinds[0].Next.String() != strconv.Itoa(lostOffset) {
		s.t.Fatalf("the repair of %s has the rewinds %+v, want one to offset %d", name, draft.Rewinds, lostOffset)
	}
	s.update(name, "--repair", "--approve", draft.Digest)
	s.wantStage(name, migration.StageProven)
}
