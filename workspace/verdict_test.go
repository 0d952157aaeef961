package workspace_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/advice"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/service/ledger"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/testing/fakekafka"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file tests the verdicts in situations that the generated lives do not have.

// passOver moves the saved position of partition 0 beyond its fault, as the repair of an earlier release could.
func (s *service) passOver(topic string) {
	ctx := s.t.Context()
	s.write(topic, 1500) // more than the check of a position reads
	source := s.sourceEnd(topic)
	s.awaitTargetEnd(source - 1)
	store, err := statetopic.Open(statetopic.Default, kgo.SeedBrokers(s.Target.ListenAddrs()...))
	s.must(err)
	defer store.Close()
	s.must(store.Read(ctx))
	record := store.AllRecords()[0]
	progress, err := store.Progress(record)
	s.must(err)
	end := statetopic.Position{Source: source, Target: source - 1}
	at := progress.Topics[topic].Partitions[0]
	passed := ledger.Comparison{Start: at.Ledger.Position(), To: source, Reached: new(end.In(statetopic.LeaderEpochs{}))}
	progress.Topics[topic].Partitions[0] = at.With(at.Ledger.Compared(passed))
	s.must(store.SaveProgress(ctx, record.Key, progress))
}

func TestWatch_FindsAPassedGapFromTheStart(t *testing.T) {
	s := newClone(t)
	lost := s.lose("orders")
	s.passOver("orders")
	s.prove()

	again := workspace.WatchOptions{FromStart: true, Within: time.Minute}
	for _, o := range []workspace.WatchOptions{again, {}} {
		if _, err := s.open().Watch(t.Context(), o); !errors.Is(err, migration.ErrProofFailed) {
			t.Fatalf("a watch with FromStart=%t gives %v, want the gap", o.FromStart, err)
		}
	}
	s.wantRepairFrom(lost)
}

func TestRollback_NeedsAWaiverIfItCannotCompare(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	unreadable := &kgo.Record{Topic: statetopic.Default, Key: []byte("progress/orders/orders"), Value: []byte("{")}
	s.must(s.client(s.Target).ProduceSync(t.Context(), unreadable).FirstErr())
	_, err := s.open().Rollback(t.Context(), workspace.RollbackOptions{})
	if text := fmt.Sprint(err); !strings.Contains(text, "rollback/unverified") || !strings.Contains(text, "was not stopped") {
		t.Fatalf("got %v, want a refusal before the stop", err)
	}
	for _, check := range []string{"rollback/proof-failed", "rollback/unverified"} { // the first is not needed
		s.must(s.open().Waive(offsetmap.Acceptance{Check: check, Scope: "orders", By: "li", Reason: "it is urgent"}))
	}
	done, err := s.open().Rollback(t.Context(), workspace.RollbackOptions{})
	s.must(err)
	if !strings.Contains(done.RolledBack.Unverified, "waiver") {
		t.Errorf("got %+v, want the reason for an unknown loss", done.RolledBack)
	}
}

// newIdleClone returns a clone whose records are all verified.
func newIdleClone(t *testing.T) *service {
	t.Helper()
	s := newClone(t)
	s.Idle("orders")
	s.write("orders", 1)
	s.prove()
	return s
}

func (s *service) client(c *kfake.Cluster) *kgo.Client {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	s.must(err)
	s.t.Cleanup(client.Close)
	return client
}

// truncate removes the records of partition 0 of the orders from an offset on, by an unclean leader election.
func (s *service) truncate(c *kfake.Cluster, offset int64) {
	_, err := fakekafka.ElectUncleanly(s.t.Context(), c, s.client(c), "orders", 0, offset)
	s.must(err)
}

func (s *service) awaitTargetEnd(end int64) {
	harness.Await(s.t, "the copies", func() bool { return s.Target.PartitionInfo("orders", 0).HighWatermark >= end })
}

// wantRepairFrom approves a repair, and requires that it begins at an offset and leaves no gap.
func (s *service) wantRepairFrom(offset int64) {
	s.t.Helper()
	if draft, _ := s.approve(repair); len(draft.Rewinds) != 1 || draft.Rewinds[0].Next.String() != strconv.FormatInt(offset, 10) {
		s.t.Errorf("got the rewinds %+v, want one to offset %d", draft.Rewinds, offset)
	}
	_, err := s.open().Watch(s.t.Context(), workspace.WatchOptions{FromStart: true})
	s.must(err)
	if why := s.expect(migration.StageProven, 0, "").Why; strings.Contains(fmt.Sprint(why), "--from-start") {
		s.t.Errorf("got %q, want no advice to compare again", why)
	}
}

func TestRepair_CoversTheTruncationOfACompactedCopy(t *testing.T) {
	s := newIdleClone(t)
	for _, c := range []*kfake.Cluster{s.Source, s.Target} {
		_, err := s.admin(c).AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "cleanup.policy", Value: new("compact")}}, "orders")
		s.must(err)
	}
	producer := s.client(s.Source)
	write := func(keys string) {
		for i, key := range strings.Fields(keys) {
			s.must(producer.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Key: []byte(key), Value: fmt.Append(nil, i)}).FirstErr())
		}
	}
	write("first")
	s.prove()
	position := s.sourceEnd("orders") // a comparison of the latest values does not move it
	write("a b a b a c")
	end := s.sourceEnd("orders")
	s.awaitTargetEnd(end)
	s.Source.Compact()
	write("x y z")
	s.prove()
	s.truncate(s.Target, end)
	if status, err := s.open().Status(t.Context()); err != nil || status.Stage == migration.StageProven {
		t.Errorf("got %+v and %v, want a copy that is no longer proven", status, err)
	}
	s.wantRepairFrom(position)
}

// adoptAgain loses the state topic, and adopts the connector with files that have no job.
func (s *service) adoptAgain() {
	s.removeJob()
	s.loseStateTopic()
	s.approve(migration.UpdateOptions{})
}

func (s *service) removeJob() {
	text, err := os.ReadFile(s.path)
	s.must(err)
	s.must(os.WriteFile(s.path, regexp.MustCompile(`(?m)^(?:flink|positions):\n(?:[ #].*\n)*`).ReplaceAll(text, nil), 0o600))
}

// adoptWithBacklog adopts the connector again while partition 0 is stuck. It returns the function that ends the stall.
func (s *service) adoptWithBacklog() (release func()) {
	stall := s.Worker.Inject(connecttest.SilencePartition{Topic: "orders"})
	s.write("orders", 50)
	s.adoptAgain()
	return stall.Remove
}

func TestUpdate_DoesNotEndACopyWithABacklogFromBeforeItsAdoption(t *testing.T) {
	s := newIdleClone(t)
	s.adoptWithBacklog()
	s.setState("absent")
	if _, err := s.open().UpdateWith(t.Context(), migration.UpdateOptions{Unattended: true}); !errors.Is(err, migration.ErrNotProven) {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestWatch_DoesNotProveFromTheStartIfAnAdoptedCopyLacksItsFirstRecords(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(connecttest.Record) connecttest.Fault{
		"missing": func(r connecttest.Record) connecttest.Fault { return connecttest.DropRecord{Record: r} },
		"altered": func(r connecttest.Record) connecttest.Fault { return connecttest.AlterRecord{Record: r} },
	} {
		t.Run(name, func(t *testing.T) {
			s := newClone(t)
			s.Idle("orders")
			first := s.damageFirstRecords(5, fault)
			s.adoptAgain()

			fromStart := workspace.WatchOptions{FromStart: true}
			for range 2 {
				_, err := s.open().Watch(t.Context(), fromStart)
				if !errors.Is(err, migration.ErrNotProven) || !strings.Contains(err.Error(), "first 5 source offsets") {
					t.Fatalf("got %v, want the first records named, and no proof", err)
				}
				if step := hint.Of(err).Next.Step(); !slices.Contains(step, "--from-start") {
					t.Errorf("the next step is %q, want another comparison from the start", step)
				}
			}
			s.write("orders", 1)
			s.prove()
			if why := s.expect(migration.StageProven, 0, "").Why; !strings.Contains(fmt.Sprint(why), "5 source offsets were not compared") {
				t.Errorf("got %q, want the first records counted", why)
			}

			s.Edit(s.path, "\nconnector:", "\nconnector:\n  start: latest")
			s.wantFirstOffsetsLeftOut(5)
			s.Edit(s.path, "start: latest", "start: earliest")
			if _, err := s.open().Watch(t.Context(), fromStart); !errors.Is(err, migration.ErrProofFailed) {
				t.Fatalf("with the start in the files, got %v, want the fault", err)
			}
			s.wantRepairFrom(first)
			s.Edit(s.path, "\n  start: earliest", "")
			_, err := s.open().Watch(t.Context(), fromStart)
			s.must(err)
		})
	}
}

func TestWatch_LeadsToTheRepairOfTheFirstRecordsAfterAllStateIsLost(t *testing.T) {
	s := newClone(t)
	s.Idle("orders")
	first := s.damageFirstRecords(5, func(r connecttest.Record) connecttest.Fault { return connecttest.DropRecord{Record: r} })
	s.loseStateTopic()
	fromStart := workspace.WatchOptions{FromStart: true}
	if _, err := s.open().Watch(t.Context(), fromStart); !errors.Is(err, migration.ErrNotProven) || !strings.Contains(err.Error(), "remove the sections flink and positions") {
		t.Fatalf("got %v, want no proof, and the way to a repair", err)
	}
	s.removeJob()
	s.Edit(s.path, "\nconnector:", "\nconnector:\n  start: earliest")
	if _, err := s.open().Watch(t.Context(), fromStart); !errors.Is(err, migration.ErrProofFailed) {
		t.Fatalf("with the start in the files, got %v, want the fault", err)
	}
	s.wantRepairFrom(first)
}

func TestWatch_KeepsCountingTheFirstRecordsThatExpireBeforeTheirRepair(t *testing.T) {
	s := newIdleClone(t)
	first := s.damageFirstRecords(5, func(r connecttest.Record) connecttest.Fault { return connecttest.DropRecord{Record: r} })
	s.adoptAgain()
	watch := func(want error) {
		t.Helper()
		if _, err := s.open().Watch(t.Context(), workspace.WatchOptions{FromStart: true}); !errors.Is(err, want) {
			t.Fatalf("got %v, want %v", err, want)
		}
	}
	watch(migration.ErrNotProven)
	s.expire("orders", first+3)
	s.Edit(s.path, "\nconnector:", "\nconnector:\n  start: earliest")
	watch(migration.ErrProofFailed)
	s.wantRepairFrom(first + 3)
	watch(nil)
	why := fmt.Sprint(s.expect(migration.StageProven, 0, "").Why)
	if !strings.Contains(why, "except as noted") || !strings.Contains(why, "3 source offsets were not compared") {
		t.Errorf("got %q, want the expired records counted", why)
	}
}

func TestRepair_CopiesAGapAgainWhoseNeighborsTheTargetHasDeleted(t *testing.T) {
	s := newIdleClone(t)
	s.prove()
	first := s.sourceEnd("orders")
	drop := s.Worker.Inject(connecttest.DropRecord{Topic: "orders", Offset: first})
	targetEnd := func() int64 {
		ends, err := s.admin(s.Target).ListEndOffsets(t.Context(), "orders")
		s.must(err)
		return ends["orders"][0].Offset
	}
	copied := targetEnd() + 9
	s.write("orders", 10)
	harness.Eventually(t, func() error {
		if end := targetEnd(); end != copied {
			return fmt.Errorf("the target ends at %d, want %d", end, copied)
		}
		return nil
	})
	drop.Remove()
	s.must(s.Target.DeleteRecords("orders", 0, copied))
	s.write("orders", 5)
	if _, err := s.open().Watch(t.Context(), workspace.WatchOptions{Within: time.Minute}); !errors.Is(err, migration.ErrProofFailed) {
		t.Fatalf("got %v, want the fault", err)
	}
	s.wantRepairFrom(first)
	if status := s.expect(migration.StageProven, 0, ""); status.Uncompared != 0 {
		t.Errorf("got %q, want every record compared", status.Why)
	}
}

// damageFirstRecords leaves only new records in partition 0 of the source, and gives the first n copies a fault. It returns the first offset.
func (s *service) damageFirstRecords(n int64, fault func(connecttest.Record) connecttest.Fault) int64 {
	s.prove()
	first := s.sourceEnd("orders")
	s.expire("orders", first)
	var faults []*connecttest.Injected
	for i := range n {
		faults = append(faults, s.Worker.Inject(fault(connecttest.Record{Topic: "orders", Offset: first + i})))
	}
	s.write("orders", 2*int(n))
	if _, err := s.open().Watch(s.t.Context(), workspace.WatchOptions{Within: time.Minute}); !errors.Is(err, migration.ErrProofFailed) {
		s.t.Fatalf("got %v, want the fault", err)
	}
	for _, f := range faults {
		f.Remove()
	}
	return first
}

func TestWatch_CountsTheFirstRecordsOfAnAdoptedCopyThatTheTargetHasDeleted(t *testing.T) {
	s := newIdleClone(t)
	s.must(s.Target.DeleteRecords("orders", 0, 3))
	s.adoptAgain()
	s.wantFirstOffsetsLeftOut(3)

	s.expire("orders", 3)
	s.write("orders", 1)
	_, err := s.open().Watch(t.Context(), workspace.WatchOptions{FromStart: true})
	s.must(err)
	if why := s.expect(migration.StageProven, 0, "").Why; !strings.Contains(fmt.Sprint(why), "3 source offsets were not compared") {
		t.Errorf("after those records have expired, got %q, want them still counted", why)
	}
}

// wantFirstOffsetsLeftOut requires a proof from the start that counts n offsets of partition 0 as not compared.
func (s *service) wantFirstOffsetsLeftOut(n int64) {
	s.t.Helper()
	p, err := s.open().Watch(s.t.Context(), workspace.WatchOptions{FromStart: true})
	s.must(err)
	if !slices.ContainsFunc(p.Partitions[0].Limits, func(l migration.Limit) bool { return l.Kind == migration.LimitDeletedStart && l.Count == n }) {
		s.t.Errorf("got the limits %q, want %d offsets that were not compared", p.Limits(), n)
	}
}

func TestRepair_WarnsOfTheConfigIfCopiesAreAltered(t *testing.T) {
	s := newIdleClone(t)
	const converter = "org.apache.kafka.connect.storage.SimpleHeaderConverter"
	s.changeByHand("header.converter", converter)
	s.edit("header.converter", converter)
	s.adoptAgain()
	s.Worker.Inject(connecttest.AlterRecord{Topic: "orders", Offset: s.sourceEnd("orders") + 1})
	s.write("orders", 3)
	s.awaitTargetEnd(s.sourceEnd("orders"))

	var log strings.Builder
	options := s.Set.Options
	options.Logger = slog.New(slog.NewTextHandler(&log, nil))
	draft, err := s.open(options).UpdateWith(t.Context(), repair)
	s.must(err)
	if len(draft.Rewinds) != 1 || !strings.Contains(log.String(), "header.converter") {
		t.Errorf("got the rewinds %+v and the log %q, want one rewind and a warning of the converter", draft.Rewinds, &log)
	}
}

func TestRepair_FindsATruncationFromBeforeTheAdoption(t *testing.T) {
	s := newIdleClone(t)
	end := s.sourceEnd("orders")
	s.write("orders", 5)
	s.awaitTargetEnd(end + 5)
	release := s.adoptWithBacklog()
	s.truncate(s.Target, end)
	release()
	s.wantRepairFrom(end)
}

func TestRepair_FindsATruncationFromBeforeAnEarlierRepairOfAnAdoptedCopy(t *testing.T) {
	s := newIdleClone(t)
	s.adoptAgain()
	adopted := s.sourceEnd("orders")
	s.must(s.Source.DeleteRecords("orders", 0, adopted))
	s.write("orders", 5)
	s.prove()
	s.lose("orders")
	s.approve(repair)
	s.truncate(s.Target, adopted)
	s.wantRepairFrom(adopted)
}

func TestRepair_NeedsAWaiverForLostCopiesOfTheOldJob(t *testing.T) {
	s := newIdleClone(t)
	s.truncate(s.Target, 1)
	s.waiveBlocking(repair, "connector/records-lost")
	s.approve(repair)
	if why := s.expect(migration.StageProven, 0, "").Why; !strings.Contains(fmt.Sprint(why), "accepted the loss") {
		t.Errorf("got %q, want the accepted loss", why)
	}
}

func TestStatus_NoticesATruncationOfWhatWasCopiedJustBeforeAStop(t *testing.T) {
	s := newIdleClone(t)
	end := s.sourceEnd("orders")
	s.write("orders", 20)
	s.awaitTargetEnd(end + 20)
	s.setState("stopped")
	s.apply()
	s.truncate(s.Source, end)
	s.write("orders", 30)
	s.expect(migration.StageFailed, migration.ExitProof, "update --dry-run --repair")
}

func TestStatus_NoticesAStuckBackfillAfterATransaction(t *testing.T) {
	s := newIdleClone(t)
	s.WriteCommitted(&kgo.Record{Topic: "orders", Value: []byte("committed")})
	s.write("orders", 2)
	s.prove()
	s.Worker.Inject(connecttest.SilencePartition{Topic: "orders"})
	s.must(s.client(s.Source).ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Timestamp: time.Now().Add(-time.Hour)}).FirstErr())
	s.letAnHourPass()
	s.expect(migration.StageFailed, migration.ExitNoProgress, "watch")
}

func (s *service) letAnHourPass() {
	later := func() time.Time { return time.Now().Add(time.Hour) }
	s.Set.Options.Steps = []migration.Option{migration.WithClock(later, func(context.Context, time.Duration) error { return nil })}
}

func TestStatus_SeesThatTransactionsWithOldEventTimesAreCopiedBeforeConnectCommits(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t, connecttest.WithOffsetFlushInterval(time.Hour)), "orders")
	s.loseState()
	s.Idle("orders")
	end := s.sourceEnd("orders")
	for i := range int64(3) {
		s.WriteCommitted(&kgo.Record{Topic: "orders", Value: fmt.Append(nil, i), Timestamp: time.Now().Add(-120 * time.Hour)})
		if s.awaitTargetEnd(end + i + 1); i == 0 {
			s.prove()
		}
	}
	s.letAnHourPass()
	if lag := s.expect(migration.StageProven, 0, "").LagSeconds; lag == nil || *lag != 0 {
		t.Errorf("got the lag %v, want 0", lag)
	}
}

func TestWatch_ReportsWhatExpiresWhileTheConnectorIsStopped(t *testing.T) {
	s := newIdleClone(t)
	s.setState("stopped")
	s.apply()
	s.write("orders", 5)
	s.expire("orders", s.sourceEnd("orders"))
	if _, err := s.open().Watch(t.Context(), workspace.WatchOptions{}); !errors.Is(err, migration.ErrProofFailed) {
		t.Errorf("got %v, want the loss", err)
	}
}

func TestWatch_SaysThatDuplicatesFromBeforeLostStateAreNotCounted(t *testing.T) {
	s := newIdleClone(t)
	s.loseStateTopic()
	for _, fromStart := range []bool{false, true} {
		p, err := s.open().Watch(t.Context(), workspace.WatchOptions{FromStart: fromStart})
		s.must(err)
		if want := (migration.Limit{Kind: migration.LimitAdopted}); !slices.Contains(p.Partitions[0].Limits, want) {
			t.Errorf("with FromStart %t, got the limits %q, want %q among them", fromStart, p.Limits(), want)
		}
	}
}

func TestUpdate_ApprovesTheStopThatAPersonHasMade(t *testing.T) {
	s := newClone(t)
	s.stopByHand()
	s.setState("stopped")
	if next := s.expect(migration.StageStopped, migration.ExitDrift, "update --dry-run").Next; strings.Contains(next.Why, "connector.state") {
		t.Errorf("got the advice %q, although the files have that setting", next.Why)
	}
	if draft, _ := s.approve(migration.UpdateOptions{}); !strings.Contains(fmt.Sprint(draft.Notes), "stays stopped") {
		t.Errorf("got the notes %q, want what the update approves", draft.Notes)
	}
}

func TestWatch_ReportsTheProblemOfACopyThatIsNotCompared(t *testing.T) {
	s := newIdleClone(t)
	s.Edit(s.path, "\nconnector:", "\nconnector:\n  verify: false")
	wantExit := func(state string, want int) {
		t.Helper()
		for _, follow := range []*migration.FollowOptions{nil, {Every: time.Minute, For: time.Minute}} {
			p, err := s.open().Watch(t.Context(), workspace.WatchOptions{Follow: follow})
			if p != nil || migration.ExitStatus(err) != want {
				t.Errorf("%s, with Follow %v: got %v and %v, want no proof and the exit status %d", state, follow, p, err, want)
			}
		}
	}
	wantExit("healthy", 0)

	s.stopByHand()
	wantExit("stopped by a person", migration.ExitDrift)

	s.resumeByHand()
	s.Worker.Inject(connecttest.FailTask{Topic: "orders", Offset: s.sourceEnd("orders")})
	s.write("orders", 1)
	s.expect(migration.StageFailed, migration.ExitNoProgress, "update --dry-run")
	wantExit("failed", migration.ExitNoProgress)
}

func TestDryRun_LeadsToTheStatusIfTheConnectorHasReplacedTheJob(t *testing.T) {
	s := newIdleClone(t)
	for _, stateTopic := range []string{"kept", "lost"} {
		if stateTopic == "lost" {
			s.loseStateTopic()
		}
		_, err := s.open().DryRun(t.Context())
		if next := advice.Of(err).Command; !slices.Equal(next, []string{"status"}) {
			t.Errorf("with the state topic %s, got the step %q after %v, want status", stateTopic, next, err)
		}
	}
}

func TestUpdate_StartsAStoppedConnectorWhoseStateIsLost(t *testing.T) {
	s := newIdleClone(t)
	s.stopByHand()
	s.write("orders", 5)
	s.must(s.Target.DeleteTopic(statetopic.Default))
	s.expect(migration.StageStopped, migration.ExitDrift, "update --dry-run")
	_, err := s.open().UpdateWith(t.Context(), migration.UpdateOptions{})
	blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
	if !ok {
		t.Fatalf("got %v, want a finding to waive", err)
	}
	f := blocked.Findings[0]
	s.must(s.open().Waive(offsetmap.Acceptance{Check: f.Check, Scope: f.Scope, By: "li", Reason: "the old job is gone"}))
	if _, err := s.open().UpdateWith(t.Context(), migration.UpdateOptions{Unattended: true}); migration.ExitStatus(err) != migration.ExitBlocked {
		t.Fatalf("an unattended update gives %v, want it to need a person", err)
	}
	s.approve(migration.UpdateOptions{})
	s.awaitTargetEnd(s.sourceEnd("orders"))
	_, err = s.open().Watch(t.Context(), workspace.WatchOptions{FromStart: true})
	s.must(err)
}
