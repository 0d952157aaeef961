package migration_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/schematest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/evidence"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var (
	addedPartition = offsetmap.TopicPartition{Topic: "orders", Partition: 3}
	addedTopic     = offsetmap.TopicPartition{Topic: "orders-eu"}
	aMinute        = migration.WatchOptions{Within: time.Minute}
)

// discovering makes the connector select topics by a pattern, and look for them often.
func discovering(w *fixture) {
	w.changes = map[string]string{"topics": "orders.*", "refresh.topics.interval.seconds": "1"}
	w.steps = w.migration(w.source.admin)
}

// add creates a partition, or a topic with one partition, and writes n records to it.
func (s *side) add(t *testing.T, tp offsetmap.TopicPartition, n int) {
	t.Helper()
	if tp.Partition == 0 {
		if _, err := s.admin.CreateTopic(t.Context(), 1, 1, nil, tp.Topic); err != nil {
			t.Fatal(err)
		}
	} else if r, err := s.admin.UpdatePartitions(t.Context(), int(tp.Partition)+1, tp.Topic); err != nil || r.Error() != nil {
		t.Fatal(err, r.Error())
	}
	s.writeRange(t, tp, 0, n)
}

// writeRange produces the records from..to-1 with a new client, which knows every partition.
func (s *side) writeRange(t *testing.T, tp offsetmap.TopicPartition, from, to int) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(s.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	var records []*kgo.Record
	for i := from; i < to; i++ {
		records = append(records, &kgo.Record{Topic: tp.Topic, Partition: tp.Partition, Value: fmt.Appendf(nil, "added %d", i), Timestamp: began})
	}
	if err := client.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

func (w *fixture) drops(tp offsetmap.TopicPartition, offset int64) {
	w.worker.Inject(connecttest.DropRecord{Topic: tp.Topic, Partition: tp.Partition, Offset: offset})
}

func (w *fixture) proves(o migration.WatchOptions) *migration.Proof {
	w.Helper()
	p, err := w.steps.Watch(w.Context(), w.plan, o)
	if err != nil {
		w.Fatal(err)
	}
	if err := schematest.Check(migration.ProofSchema(), encoded(w.T, p)); err != nil {
		w.Error(err)
	}
	return p
}

func addedIn(t *testing.T, p *migration.Proof, tp offsetmap.TopicPartition) migration.PartitionProof {
	t.Helper()
	if p == nil {
		t.Fatal("there is no proof")
	}
	i := slices.IndexFunc(p.Partitions, func(one migration.PartitionProof) bool { return one.TopicPartition == tp && one.Added })
	if i < 0 {
		t.Fatalf("the proof does not have %s as an added partition: %+v", tp, p.Partitions)
	}
	return p.Partitions[i]
}

// forEachAddition runs a test for an added partition and for a newly selected topic.
func forEachAddition(t *testing.T, test func(*testing.T, *fixture, offsetmap.TopicPartition)) {
	t.Helper()
	for _, tp := range []offsetmap.TopicPartition{addedPartition, addedTopic} {
		t.Run(tp.String(), func(t *testing.T) {
			t.Parallel()
			test(t, started(t, discovering), tp)
		})
	}
}

func TestALossInAnAddedPartitionFailsEveryKindOfWatch(t *testing.T) {
	t.Parallel()
	forEachAddition(t, func(t *testing.T, w *fixture, tp offsetmap.TopicPartition) {
		w.drops(tp, 0)
		w.source.add(t, tp, 25)
		for _, until := range []migration.Until{{}, migration.UntilCaughtUp(), migration.UntilFirst(2), migration.UntilRecords(5)} {
			p, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute, Until: until})
			if one := addedIn(t, p, tp); !errors.Is(err, migration.ErrProofFailed) || one.Missing != 1 {
				t.Errorf("until %s: %v, %+v", until, err, one)
			}
		}
		whole, err := migration.MergeProofs(w.plan, w.shards(2, migration.WatchOptions{})...)
		if err != nil || whole.Outcome != "failed" || addedIn(t, whole, tp).Missing != 1 {
			t.Errorf("the merged shards: %+v, %v", whole, err)
		}
		if _, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{}); err == nil || !strings.Contains(err.Error(), "rollback/proof-failed") {
			t.Errorf("rollback: %v", err)
		}
		back, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{Acceptances: []offsetmap.Acceptance{accept("rollback/proof-failed", "mm2")}})
		if err != nil || !slices.Contains(back.Unproven, tp) || !strings.Contains(back.ProofFailure, "1 missing") {
			t.Errorf("the waived rollback: %+v, %v", back, err)
		}
	})
}

func TestAProofFromBeforeAPartitionWasAddedIsNotAccepted(t *testing.T) {
	t.Parallel()
	forEachAddition(t, func(t *testing.T, w *fixture, tp offsetmap.TopicPartition) {
		old := w.proves(aMinute)
		w.source.add(t, tp, 25)
		state := func(p *migration.Proof) migration.Criterion {
			list, _ := w.steps.AcceptanceList(t.Context(), w.plan, migration.AcceptanceRequest{Proof: p, Between: time.Second})
			return point(t, list, migration.AcceptNothingMissing)
		}
		if got := state(old); got.State != migration.NotProven || !strings.Contains(got.Open[0], tp.String()) {
			t.Errorf("with the old proof: %+v", got)
		}
		if s := w.wantStatus(w.plan, migration.StageRunning, "watch"); !strings.Contains(s.Why[0], "partition of "+tp.Topic+" has") {
			t.Errorf("status: %v", s.Why)
		}
		now := w.proves(aMinute)
		if got := state(now); got.State != migration.Verified || addedIn(t, now, tp).Copied != 25 {
			t.Errorf("with the new proof: %+v", got)
		}
		w.wantStatus(w.plan, migration.StageProven, "accept")
	})
}

func TestAPartitionThatAppearsDuringAWatchIsCompared(t *testing.T) {
	t.Parallel()
	forEachAddition(t, func(t *testing.T, w *fixture, tp offsetmap.TopicPartition) {
		add := sync.OnceFunc(func() { w.source.add(t, tp, 25) })
		p := w.proves(migration.WatchOptions{Within: time.Minute, Until: migration.UntilCaughtUp(), Progress: func(migration.WatchProgress) { add() }})
		if one := addedIn(t, p, tp); one.Copied != 25 || p.Copied != 55 {
			t.Errorf("%d copied in all, %+v", p.Copied, one)
		}
	})
}

func TestFollowComparesWhatIsAddedMeanwhile(t *testing.T) {
	t.Parallel()
	forEachAddition(t, func(t *testing.T, w *fixture, tp offsetmap.TopicPartition) {
		w.drops(tp, 10)
		rounds := 0
		p, err := w.steps.Follow(t.Context(), w.plan, migration.FollowOptions{Every: 500 * time.Millisecond, For: 2 * time.Minute, Round: func(p *migration.Proof, _ error) error {
			if rounds++; rounds == 1 {
				w.source.add(t, tp, 25)
			} else if p.Outcome == "proven" {
				t.Errorf("round %d is proven", rounds)
			}
			return nil
		}})
		if one := addedIn(t, p, tp); !errors.Is(err, migration.ErrProofFailed) || one.Missing != 1 || p.Copied-one.Copied != 30 {
			t.Errorf("%v, %+v", err, p)
		}
	})
}

// Without a checkpoint, records that retention has deleted cannot be compared.
func TestACheckpointRemembersAddedPartitions(t *testing.T) {
	t.Parallel()
	forEachAddition(t, func(t *testing.T, w *fixture, tp offsetmap.TopicPartition) {
		store := &memoryCheckpoint{}
		resumed := migration.WatchOptions{Within: time.Minute, Checkpoint: store}
		w.proves(resumed)
		w.source.add(t, tp, 25)
		w.proves(resumed)
		if err := schematest.Check(migration.CheckpointSchema(), []byte(store.text)); err != nil {
			t.Error(err)
		}
		w.source.expire(t, tp, 10)
		w.source.writeRange(t, tp, 25, 30)
		if one := addedIn(t, w.proves(resumed), tp); one.Copied != 30 {
			t.Errorf("from the checkpoint: %+v", one)
		}
		p, err := w.steps.Watch(t.Context(), w.plan, aMinute)
		if one := addedIn(t, p, tp); !errors.Is(err, migration.ErrNotProven) || one.Outcome != "unprovable" || one.Copied != 20 {
			t.Errorf("without the checkpoint: %v, %+v", err, one)
		}
	})
}

func TestAnAddedPartitionThatTheTargetLacksIsPendingOnceItHasRecords(t *testing.T) {
	t.Parallel()
	w := started(t) // its connector looks for new partitions every ten minutes
	w.source.add(t, addedPartition, 0)
	if one := addedIn(t, w.proves(aMinute), addedPartition); one.Outcome != "nothing-to-copy" {
		t.Errorf("while it is empty: %+v", one)
	}
	w.source.writeRange(t, addedPartition, 0, 25)
	p, err := w.steps.Watch(t.Context(), w.plan, migration.WatchOptions{Within: time.Minute, Quiet: 2 * time.Second})
	if one := addedIn(t, p, addedPartition); !errors.Is(err, migration.ErrNotProven) || one.Unread != 25 || !strings.Contains(err.Error(), "refresh.topics.interval.seconds") {
		t.Errorf("%v, %+v", err, one)
	}
}

func TestATopicThatTheConnectorDoesNotSelectIsNotCompared(t *testing.T) {
	t.Parallel()
	w := started(t, discovering)
	w.source.add(t, offsetmap.TopicPartition{Topic: "payments"}, 5)
	if p := w.proves(aMinute); len(p.Partitions) != 3 {
		t.Errorf("%+v", p.Partitions)
	}
}

// startedOnKafka39 has a connector with a pattern, whose MirrorMaker 2 takes orders-internal for an internal topic.
func startedOnKafka39(t *testing.T, topics string, before ...string) *fixture {
	t.Helper()
	w := preparedOn(t, "3.9.2", map[string]string{"topics": topics})
	for _, topic := range before {
		w.source.add(t, offsetmap.TopicPartition{Topic: topic}, 1)
	}
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	w.applyAndStart("test")
	return w
}

func TestATopicThatMatchesAndIsNeverCopiedIsNamed(t *testing.T) {
	t.Parallel()
	const named = "topic orders-internal matches the connector's topics, but is not copied: MirrorMaker 2 3.9.2 treats it as an internal topic"
	w := startedOnKafka39(t, "orders.*")
	wantNamed := func(stage migration.Stage, next string) {
		t.Helper()
		if s := w.wantStatus(w.plan, stage, next); !strings.Contains(strings.Join(s.Why, "\n"), named) {
			t.Errorf("the status says %q, want %q", s.Why, named)
		}
	}
	skipped := offsetmap.TopicPartition{Topic: "orders-internal"}
	w.source.add(t, skipped, 0)
	wantNamed(migration.StageRunning, "watch")
	old := w.proves(aMinute) // no record is missing yet
	wantNamed(migration.StageProven, "accept")

	w.source.writeRange(t, skipped, 0, 1)
	wantNamed(migration.StageFailed, "update --dry-run")
	list, _ := w.steps.AcceptanceList(t.Context(), w.plan, migration.AcceptanceRequest{Proof: old, Between: time.Second})
	if got := point(t, list, migration.AcceptNothingMissing); got.State != migration.NotProven || !strings.Contains(got.Open[0], named) {
		t.Errorf("the sign-off with the old proof: %+v", got)
	}
	p, err := w.steps.Watch(t.Context(), w.plan, aMinute)
	if !errors.Is(err, migration.ErrNotProven) || p.Outcome != "not-proven" || !strings.Contains(err.Error(), named) {
		t.Errorf("got %v, want a proof that is not proven and names the topic", err)
	}

	config := w.config()
	config["topics.exclude"] = skipped.Topic
	if _, err := w.connect.ReplaceConfig(t.Context(), "mm2", config); err != nil {
		t.Fatal(err)
	}
	for hasNewTasks := false; !hasNewTasks; time.Sleep(10 * time.Millisecond) { // the old ones are RUNNING too
		tasks, err := w.connect.Tasks(t.Context(), "mm2")
		if err != nil {
			t.Fatal(err)
		}
		hasNewTasks = len(tasks) > 0 && tasks[0].Config["topics.exclude"] == skipped.Topic
	}
	w.proves(aMinute)
	w.await(connectrest.StateRunning)
	w.wantStatus(w.plan, migration.StageProven, "update --dry-run")
}

func TestInternalTopicsAndThoseThatTheJobLeftOutAreNotNamed(t *testing.T) {
	t.Parallel()
	w := startedOnKafka39(t, ".*", "old-internal")
	for _, topic := range []string{"__canary", "mm2-offset-syncs.b.internal", "b.checkpoints.internal"} {
		w.source.add(t, offsetmap.TopicPartition{Topic: topic}, 1)
	}
	w.proves(aMinute)
	if s := w.wantStatus(w.plan, migration.StageProven, "accept"); len(s.Why) != 1 {
		t.Errorf("the status says %q, want no topic named", s.Why)
	}
}

func TestNothingIsProvenWhileTheSelectedTopicsAreUnknown(t *testing.T) {
	t.Parallel()
	w := started(t, discovering)
	w.source.add(t, offsetmap.TopicPartition{Topic: "payments"}, 5)
	w.worker.Inject(connecttest.Answer{Method: "GET", Path: "/connectors/mm2", Status: 403, Body: "no", ContentType: "text/plain"})
	p, err := w.steps.Watch(t.Context(), w.plan, aMinute)
	if !errors.Is(err, migration.ErrNotProven) || p.Outcome != "not-proven" || !strings.Contains(err.Error(), "topics that connector mm2 selects") {
		t.Errorf("%v, %+v", err, p)
	}
}

func TestRollbackIncludesAddedPartitions(t *testing.T) {
	t.Parallel()
	forEachAddition(t, func(t *testing.T, w *fixture, tp offsetmap.TopicPartition) {
		w.source.add(t, tp, 25)
		w.awaitTarget(tp, 25)
		back, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if _, doubts := back.Boundary.Repeated(); back.Boundary.Next(tp).String() != "25" || len(doubts) > 0 || len(back.Uncompared) > 0 {
			t.Errorf("%+v, boundary %+v", back, back.Boundary)
		}
		w.proves(aMinute)
		if back, err = w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{}); err != nil || len(back.Uncompared) > 0 {
			t.Fatalf("after a proof: %+v, %v", back, err)
		}
		if tp == addedTopic {
			waived, err := w.forSubtest(t).steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{Acceptances: []offsetmap.Acceptance{accept("rollback/unplanned", tp.String())}})
			if err != nil || !waived.Boundary.Next(tp).IsNone() {
				t.Errorf("a waiver does not leave the topic out: %+v, %v", waived, err)
			}
		}
		w.offsets = back.Boundary
		if _, err := w.commitToGroup("next-job"); err != nil {
			t.Fatal(err)
		}
		if committed, err := w.source.admin.FetchOffsets(t.Context(), "next-job"); err != nil || committed[tp.Topic][tp.Partition].At != 25 {
			t.Errorf("the group has %+v, %v", committed, err)
		}
	})
}

func TestARestartIsProvenAcrossAddedPartitions(t *testing.T) {
	t.Parallel()
	w := started(t, discovering)
	w.source.add(t, addedPartition, 5)
	mark, _, err := w.steps.MarkRestart(t.Context(), w.plan, aMinute)
	if err != nil {
		t.Fatal(err)
	}
	if err := schematest.Check(migration.RestartMarkSchema(), encoded(t, mark)); err != nil {
		t.Error(err)
	}
	w.source.add(t, addedTopic, 7)
	p, err := w.steps.AfterRestart(t.Context(), w.plan, mark, aMinute)
	if addedIn(t, p, addedPartition).Copied != 5 || addedIn(t, p, addedTopic).Copied != 7 || p.Restart.Copied != 7 {
		t.Errorf("%v, %+v", err, p.Restart)
	}
}

// auditedProof audits a proof together with the plan and the journal as it is now.
func (w *fixture) auditedProof(journal string, p *migration.Proof, shards ...*migration.Proof) evidence.AuditPoint {
	w.Helper()
	raw, err := os.ReadFile(journal)
	if err != nil {
		w.Fatal(err)
	}
	files := map[string][]byte{"plan.json": encoded(w.T, w.plan), "journal.jsonl": raw, "proof.json": encoded(w.T, p)}
	for i, shard := range shards {
		files[fmt.Sprintf("proof-%d-of-%d.json", i, len(shards))] = encoded(w.T, shard)
	}
	report, _ := (&packed{w.T, files}).evidence().Audit() // other points lack their files
	return pointOf(w.T, report, evidence.AuditProof)
}

func TestAuditRequiresTheAddedPartitionsInTheJournal(t *testing.T) {
	t.Parallel()
	w, journal, _ := keptInFiles(t)
	discovering(w)
	w, old := copied(t, w)
	w.source.add(t, addedPartition, 5)
	if got := w.auditedProof(journal, w.proves(aMinute)); got.State != evidence.AuditShown {
		t.Errorf("the new proof: %+v", got)
	}
	if got := w.auditedProof(journal, old); got.State != evidence.AuditNotShown {
		t.Errorf("the old proof: %+v", got)
	}
}

func (w *fixture) awaitTarget(tp offsetmap.TopicPartition, end int64) {
	harness.Await(w, "the target's end offset", func() bool {
		ends, _ := w.target.admin.ListEndOffsets(w.Context(), tp.Topic)
		return ends[tp.Topic][tp.Partition].Offset == end
	})
}

// expire deletes the records of a partition below an offset.
func (s *side) expire(t *testing.T, tp offsetmap.TopicPartition, start int64) {
	t.Helper()
	var before kadm.Offsets
	before.AddOffset(tp.Topic, tp.Partition, start, -1)
	if r, err := s.admin.DeleteRecords(t.Context(), before); err != nil || r.Error() != nil {
		t.Fatal(err, r.Error())
	}
}

// selects replaces the topics of the running connector.
func (w *fixture) selects(topics string) {
	w.Helper()
	config := w.config()
	config["topics"] = topics
	if _, err := w.connect.ReplaceConfig(w.Context(), "mm2", config); err != nil {
		w.Fatal(err)
	}
}

func TestARollbackRefusesARecreatedSelectedTopic(t *testing.T) {
	t.Parallel()
	for name, proven := range map[string]bool{"after a proof": true, "after a rollback alone": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := started(t, discovering)
			w.source.add(t, addedTopic, 25)
			w.awaitTarget(addedTopic, 25)
			if proven {
				w.proves(aMinute)
			}
			w.rollBackAgain()
			if _, err := w.source.admin.DeleteTopic(t.Context(), addedTopic.Topic); err != nil {
				t.Fatal(err)
			}
			w.source.add(t, addedTopic, 40) // none of these is ever copied
			if _, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{}); err == nil || !strings.Contains(err.Error(), "the topic was recreated: its id is ") {
				t.Errorf("rollback: %v", err)
			}
			back, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{Acceptances: []offsetmap.Acceptance{accept("rollback/unplanned", addedTopic.Topic)}})
			if err != nil || !back.Boundary.Next(addedTopic).IsNone() {
				t.Errorf("without the topic: %+v, %v", back, err)
			}
		})
	}
}

func TestARollbackNamesAnAddedPartitionThatWasCopiedBeyondItsProof(t *testing.T) {
	t.Parallel()
	for records, until := range map[int]migration.Until{0: {}, 25: migration.UntilFirst(1)} {
		t.Run(until.String(), func(t *testing.T) {
			t.Parallel()
			w := started(t, discovering)
			w.drops(addedPartition, 10)
			w.source.add(t, addedPartition, records)
			w.proves(migration.WatchOptions{Within: time.Minute, Until: until})
			w.source.writeRange(t, addedPartition, records, 25)
			w.awaitTarget(addedPartition, 24)
			if _, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{}); err == nil || !strings.Contains(err.Error(), "from source offset 10: 1 missing") {
				t.Fatalf("got %v, want a refusal that names the lost record", err)
			}
			back, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{Acceptances: []offsetmap.Acceptance{accept("rollback/unverified", "mm2")}})
			if err != nil || !slices.Contains(back.Uncompared, addedPartition) || back.Unverified == "" {
				t.Errorf("%+v, %v", back, err)
			}
		})
	}
}

// withoutTopic lists topics as a broker does for a principal without Describe on one.
type withoutTopic struct {
	*kadm.Client
	hidden string
}

func (a withoutTopic) Metadata(ctx context.Context, topics ...string) (kadm.Metadata, error) {
	m, err := a.Client.Metadata(ctx, topics...)
	if len(topics) == 0 {
		delete(m.Topics, a.hidden)
	} else if slices.Contains(topics, a.hidden) {
		m.Topics[a.hidden] = kadm.TopicDetail{Topic: a.hidden, Err: kerr.TopicAuthorizationFailed}
	}
	return m, err
}

func TestACopiedTopicThatCannotBeListedIsNotProven(t *testing.T) {
	t.Parallel()
	w := started(t, discovering)
	w.steps = w.migration(withoutTopic{w.source.admin, addedTopic.Topic})
	w.source.add(t, addedTopic, 25)
	for stored := false; !stored; time.Sleep(20 * time.Millisecond) {
		offsets, err := w.connect.Offsets(t.Context(), "mm2")
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range offsets {
			stored = stored || strings.Contains(string(o.Partition), addedTopic.Topic)
		}
	}
	if _, err := w.steps.Watch(t.Context(), w.plan, aMinute); !errors.Is(err, migration.ErrNotProven) || !strings.Contains(err.Error(), "source topic orders-eu cannot be seen") {
		t.Errorf("watch: %v", err)
	}
}

func TestAHeartbeatsTopicIsComparedOnlyIfTopicsMatchesIt(t *testing.T) {
	t.Parallel()
	w := started(t, discovering)
	tp := offsetmap.TopicPartition{Topic: "orders.heartbeats"}
	w.drops(tp, 10)
	w.source.add(t, tp, 25)
	w.source.add(t, offsetmap.TopicPartition{Topic: "heartbeats"}, 5)
	p, err := w.steps.Watch(t.Context(), w.plan, aMinute)
	if !errors.Is(err, migration.ErrProofFailed) || addedIn(t, p, tp).Missing != 1 || len(p.Partitions) != 4 {
		t.Errorf("%v, %+v", err, p)
	}
}

func TestATopicCreatedAfterTheRollbackDoesNotBlockTheFailback(t *testing.T) {
	t.Parallel()
	w := started(t, discovering)
	w.rollBackAgain()
	w.source.add(t, addedTopic, 0)
	if _, err := w.commitToGroup("next-job"); err != nil {
		t.Error(err)
	}
}

var unselected = offsetmap.TopicPartition{Topic: "payments"}

func TestATopicFromBeforeTheStartIsComparedFromItsLogStart(t *testing.T) {
	t.Parallel()
	w := started(t, func(w *fixture) { w.source.add(t, unselected, 25) })
	w.source.expire(t, unselected, 10)
	w.selects("orders,payments")
	resumed := migration.WatchOptions{Within: time.Minute, Checkpoint: &memoryCheckpoint{}}
	if one := addedIn(t, w.proves(resumed), unselected); one.Copied != 15 {
		t.Errorf("%+v", one)
	}

	w.source.expire(t, unselected, 20) // the connector has begun by now, so it had to copy these
	p, err := w.steps.Watch(t.Context(), w.plan, aMinute)
	if one := addedIn(t, p, unselected); !errors.Is(err, migration.ErrNotProven) || one.Outcome != "unprovable" {
		t.Errorf("%v, %+v", err, one)
	}
	w.wantStatus(w.plan, migration.StageRunning, "update --dry-run")
	w.proves(resumed)
	w.wantStatus(w.plan, migration.StageProven, "update --dry-run")
}

func TestRecordsThatExpiredInATopicFromAfterTheStartAreUnprovable(t *testing.T) {
	t.Parallel()
	w := started(t)
	w.source.add(t, unselected, 25)
	w.source.expire(t, unselected, 10)
	w.selects("orders,payments")
	p, err := w.steps.Watch(t.Context(), w.plan, aMinute)
	if one := addedIn(t, p, unselected); !errors.Is(err, migration.ErrNotProven) || one.Reason != "10 source offsets expired before they were read" {
		t.Errorf("%v, %+v", err, one)
	}
	list, _ := w.steps.AcceptanceList(t.Context(), w.plan, migration.AcceptanceRequest{Proof: p, Between: time.Second})
	if got := point(t, list, migration.AcceptNothingMissing); !strings.Contains(got.Next, "another comparison cannot") {
		t.Errorf("accept: %+v", got)
	}
	if back, err := w.steps.Rollback(t.Context(), w.plan, migration.RollbackOptions{}); err != nil || !slices.Contains(back.Unproven, unselected) {
		t.Errorf("rollback: %+v, %v", back, err)
	}
}
