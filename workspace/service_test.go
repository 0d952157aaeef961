package workspace_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/advice"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest/flinktest"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/settest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file tests the life of a connector after its cutover.

// newClone returns a service whose state directory was lost after the cutover.
func newClone(t *testing.T) *service {
	t.Helper()
	t.Parallel()
	s := newService(t, settest.Start(t, connecttest.WithOffsetFlushInterval(100*time.Millisecond)), "orders")
	s.loseState()
	return s
}

func (s *service) stateDir() string { return filepath.Join(filepath.Dir(s.path), "state") }

func (s *service) loseState() { s.must(os.RemoveAll(s.stateDir())) }

func (s *service) admin(c *kfake.Cluster) *kadm.Client {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...))
	s.must(err)
	s.t.Cleanup(client.Close)
	return kadm.NewClient(client)
}

func (s *service) sourceEnd(topic string) int64 {
	ends, err := s.admin(s.Source).ListEndOffsets(s.t.Context(), topic)
	s.must(err)
	return ends[topic][0].Offset
}

// write writes n records to partition 0 of a source topic.
func (s *service) write(topic string, n int) {
	client, err := kgo.NewClient(kgo.SeedBrokers(s.Source.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	s.must(err)
	defer client.Close()
	var records []*kgo.Record
	for i := range n {
		records = append(records, &kgo.Record{Topic: topic, Value: fmt.Append(nil, time.Now().UnixNano(), i)})
	}
	s.must(client.ProduceSync(s.t.Context(), records...).FirstErr())
}

// expire deletes the records of partition 0 of a source topic below an offset.
func (s *service) expire(topic string, below int64) {
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, below, -1)
	_, err := s.admin(s.Source).DeleteRecords(s.t.Context(), offsets)
	s.must(err)
}

// lose makes the connector drop one new record of partition 0, and returns its offset.
func (s *service) lose(topic string) int64 {
	s.Idle(topic)
	offset := s.sourceEnd(topic) + 2
	drop := s.Worker.Inject(connecttest.DropRecord{Topic: topic, Offset: offset})
	s.write(topic, 10)
	if _, err := s.open().Watch(s.t.Context(), workspace.WatchOptions{}); !errors.Is(err, migration.ErrProofFailed) {
		s.t.Fatalf("the watch gives %v, want the lost record", err)
	}
	drop.Remove()
	return offset
}

func (s *service) setState(state string) {
	s.t.Helper()
	text, err := os.ReadFile(s.path)
	s.must(err)
	for _, old := range []string{"running", "stopped", "absent"} {
		text = []byte(strings.Replace(string(text), "\n  state: "+old, "", 1))
	}
	s.must(os.WriteFile(s.path, text, 0o600))
	s.Edit(s.path, "\nconnector:", "\nconnector:\n  state: "+state)
}

func (s *service) stopByHand() {
	s.must(s.workers.Stop(s.t.Context(), s.name))
	_, err := s.workers.AwaitStopped(s.t.Context(), s.name)
	s.must(err)
}

func (s *service) resumeByHand() {
	s.must(s.workers.Resume(s.t.Context(), s.name))
	for status := (connectrest.Status{}); len(status.Tasks) == 0 || status.Connector.State != connectrest.StateRunning; time.Sleep(10 * time.Millisecond) {
		var err error
		status, err = s.workers.Status(s.t.Context(), s.name)
		s.must(err)
	}
}

// expect returns the status once it has the stage, and requires its exit status and its next command.
func (s *service) expect(stage migration.Stage, exit int, next string) (status *migration.Status) {
	s.t.Helper()
	harness.Waiter{Patience: time.Minute}.Eventually(s.t, func() (err error) {
		w := s.open()
		status, err = w.Status(s.t.Context())
		w.Close()
		s.must(err)
		got := migration.ExitStatus(status.Err())
		if status.Stage == stage && got == exit && strings.Join(status.Next.Command, " ") == next {
			return nil
		}
		return fmt.Errorf("got the stage %s, status %d and %q; want %s, status %d and %q: %q", status.Stage, got, status.Next.Command, stage, exit, next, status.Why)
	})
	return status
}

// approve runs the dry run with the options, and then its approval. It returns both results.
func (s *service) approve(o migration.UpdateOptions) (draft, done *migration.Update) {
	s.t.Helper()
	draft, err := s.open().UpdateWith(s.t.Context(), o)
	s.must(err)
	o.Approval = migration.Approval{Digest: draft.Digest, By: "li"}
	done, err = s.open().UpdateWith(s.t.Context(), o)
	if err != nil || done.State != migration.UpdateApplied {
		s.t.Fatalf("the update gives %+v and %v, want it applied", done, err)
	}
	return draft, done
}

// waiveBlocking requires that the dry run is blocked by one check, and waives its findings.
func (s *service) waiveBlocking(o migration.UpdateOptions, checks ...string) {
	s.t.Helper()
	_, err := s.open().UpdateWith(s.t.Context(), o)
	blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
	if !ok {
		s.t.Fatalf("the dry run gives %v, want %s", err, checks)
	}
	for _, f := range blocked.Findings {
		if !slices.Contains(checks, f.Check) {
			s.t.Fatalf("got %s, want only %s", f, checks)
		}
		s.must(s.open().Waive(offsetmap.Acceptance{Check: f.Check, Scope: f.Scope, By: "li", Reason: "the test wants it"}))
	}
}

func (s *service) prove() *migration.Proof {
	s.t.Helper()
	proof, err := s.open().Watch(s.t.Context(), workspace.WatchOptions{Within: time.Minute})
	s.must(err)
	return proof
}

var repair = migration.UpdateOptions{Repair: true}

func TestStatus_NeedsNoStateDirectory(t *testing.T) {
	s := newClone(t)
	first := s.expect(migration.StageProven, 0, "")
	s.edit("tasks.max", "3")
	s.expect(migration.StageProven, 0, "update --dry-run")
	s.apply()
	s.prove()
	if later := s.expect(migration.StageProven, 0, ""); !later.LastProofAt.After(first.LastProofAt) {
		t.Errorf("the last proof is of %s, want the time of the watch", later.LastProofAt)
	}
	if _, err := os.Stat(s.stateDir()); err == nil {
		t.Error("the state directory was created again")
	}
	if _, err := s.open().DryRun(t.Context()); migration.ExitStatus(err) != migration.ExitBlocked || !strings.Contains(advice.Of(err).Next, "Status") {
		t.Errorf("a new cutover gives %v, want a refusal that points to the status", err)
	}
	s.CheckCopy("orders", s.Target, "orders")
}

func TestSet_DryRunNeedsNoDraftForAConnectorInService(t *testing.T) {
	s := newClone(t)
	if results, digest, err := s.Set.DryRun(t.Context()); err != nil || digest != "" {
		t.Errorf("got %+v, the digest %q and %v; want nothing to cut over", results, digest, err)
	}
	s.must(s.workers.Delete(t.Context(), s.name)) // the state topic now has a connector that these workers lack
	if results, _, err := s.Set.DryRun(t.Context()); err == nil || !strings.Contains(fmt.Sprint(results[0].Err), "If this is another job") {
		t.Errorf("got %+v and %v, want a refusal of the connector's name", results, err)
	}
}

// answerWorkersGroup makes the target describe a stable Connect group with one member, at the URL that is stored.
func (s *service) answerWorkersGroup(url *atomic.Pointer[string]) {
	s.Target.ControlKey(int16(kmsg.ListGroups), func(req kmsg.Request) (kmsg.Response, error, bool) {
		s.Target.KeepControl()
		response := req.ResponseKind().(*kmsg.ListGroupsResponse)
		response.Groups = []kmsg.ListGroupsResponseGroup{{Group: "workers", ProtocolType: "connect"}}
		return response, nil, true
	})
	s.Target.ControlKey(int16(kmsg.DescribeGroups), func(req kmsg.Request) (kmsg.Response, error, bool) {
		s.Target.KeepControl()
		joined := kmsg.ConnectMemberMetadata{Version: 2, URL: *url.Load()}
		member := kmsg.DescribeGroupsResponseGroupMember{ProtocolMetadata: joined.AppendTo(nil), MemberAssignment: new(kmsg.ConnectMemberAssignment).AppendTo(nil)}
		response := req.ResponseKind().(*kmsg.DescribeGroupsResponse)
		response.Groups = []kmsg.DescribeGroupsResponseGroup{{
			Group: "workers", State: "Stable", ProtocolType: "connect", Members: []kmsg.DescribeGroupsResponseGroupMember{member},
		}}
		return response, nil, true
	})
}

func TestStatus_NoticesTheTasksOfADeadWorker(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	survivor, err := s.Worker.StartFollower()
	s.must(err)
	s.Edit(s.path, s.Worker.URL, s.Worker.URL+`", "`+survivor.URL)
	var member atomic.Pointer[string]
	member.Store(&survivor.URL)
	s.answerWorkersGroup(&member)
	for range 2 { // with the state directory, and without it
		if status := s.expect(migration.StageFailed, migration.ExitNoProgress, "status"); status.Copying != "nothing" || status.Failure != migration.FailureStalled {
			t.Errorf("got %+v, want a stall in which nothing copies", status)
		}
		s.loseState()
	}
	member.Store(&s.Worker.URL)
	s.expect(migration.StageProven, 0, "")
}

func TestUpdate_AdoptsARunningConnector(t *testing.T) {
	s := newClone(t)
	s.loseStateTopic()
	const file = "source: {bootstrap: [%q]}\ntarget: {bootstrap: [%q]}\nconnect: {urls: [%q]}\nconnector: {name: orders, file: connector.json}\n"
	config, err := json.Marshal(s.live())
	s.must(err)
	s.must(os.WriteFile(filepath.Join(filepath.Dir(s.path), "connector.json"), config, 0o600))
	s.must(os.WriteFile(s.path, fmt.Appendf(nil, file, s.Source.ListenAddrs()[0], s.Target.ListenAddrs()[0], s.Worker.URL), 0o600))
	s.expect(migration.StageRunning, 0, "update --dry-run")
	if draft, _ := s.approve(migration.UpdateOptions{}); !slices.Equal(draft.Actions, []string{"adopt"}) {
		t.Errorf("the update has the actions %q, want only the adoption", draft.Actions)
	}
	s.write("orders", 3)
	s.prove()
	s.expect(migration.StageProven, 0, "")
	s.lose("orders")
}

func TestUpdate_StopsEndsAndRestartsACopy(t *testing.T) {
	s := newClone(t)
	unattended := func(state string, stage migration.Stage) {
		t.Helper()
		s.setState(state)
		u, err := s.open().UpdateWith(t.Context(), migration.UpdateOptions{Unattended: true})
		if err != nil || u.State != migration.UpdateApplied {
			t.Fatalf("the update to %s gives %+v and %v", state, u, err)
		}
		s.expect(stage, 0, "")
	}
	unattended("stopped", migration.StageSuspended)
	if proof, err := s.open().Watch(t.Context(), workspace.WatchOptions{}); proof != nil || err != nil {
		t.Errorf("the watch of a stopped connector gives %+v and %v, want neither", proof, err)
	}
	unattended("running", migration.StageProven)
	unattended("absent", migration.StageEnded)
	if _, err := s.workers.Connector(t.Context(), s.name); !errors.Is(err, connectrest.ErrNotFound) {
		t.Errorf("got %v, want no connector", err)
	}
	unattended("running", migration.StageProven)
	s.CheckCopy("orders", s.Target, "orders")
}

func TestStatus_WarnsAStoppedConnectorOfRetention(t *testing.T) {
	s := newClone(t)
	s.setState("stopped")
	s.apply()
	s.write("orders", 5)
	s.Idle("orders")
	_, err := s.admin(s.Source).AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: "retention.ms", Value: new("3600000")}}, "orders")
	s.must(err)
	s.expect(migration.StageSuspended, 0, "")
	s.Set.Options.Steps = []migration.Option{migration.WithClock(func() time.Time { return time.Now().Add(40 * time.Minute) }, nil)}
	if status := s.expect(migration.StageFailed, migration.ExitNoProgress, "update --dry-run"); status.Failure != migration.FailureRetention {
		t.Errorf("got %q, want the retention", status.Why)
	}
}

func TestUpdate_RemovesATopicAndRevertsThat(t *testing.T) {
	s := newClone(t)
	s.AddTopic("payments")
	s.edit("topics", "orders,payments")
	s.apply()
	revert := s.edit("topics", "orders")
	s.waiveBlocking(migration.UpdateOptions{}, "connector/topic-removed")
	if u := s.apply(); !slices.Equal(u.Removed, []string{"payments"}) {
		t.Errorf("got %+v, want payments removed", u)
	}
	s.prove()
	s.expect(migration.StageProven, 0, "")
	revert()
	if u := s.apply(); !slices.Equal(u.Resumed, []string{"payments"}) {
		t.Errorf("got %+v, want payments resumed", u)
	}
	s.prove()
	s.CheckCopy("payments", s.Target, "payments")
}

func TestStatus_JudgesEachTopicAlone(t *testing.T) {
	s := newClone(t)
	s.AddTopic("refunds")
	s.edit("topics", "orders,refunds")
	s.apply()
	s.prove()
	s.Idle("refunds")
	_, err := s.admin(s.Source).DeleteTopic(t.Context(), "refunds")
	s.must(err)
	s.expect(migration.StageFailed, migration.ExitDrift, "update --dry-run")
	s.lose("orders")
	s.edit("topics", "orders")
	s.approve(repair)
	s.expect(migration.StageProven, 0, "")
}

func TestUpdate_CreatesADeletedConnectorWithItsWholeConfig(t *testing.T) {
	s := newClone(t)
	s.AddTopic("payments")
	s.CreateTopic(s.Target, "paid")
	s.edit("topics", "orders,payments")
	s.Edit(s.path, "\ntopics: [", "\nrename: {payments: paid}\ntopics: [payments, ")
	s.apply()
	whole := s.live()
	s.must(s.workers.Delete(t.Context(), s.name))
	s.expect(migration.StageNoConnector, migration.ExitDrift, "update --dry-run")
	if _, err := s.open().UpdateWith(t.Context(), migration.UpdateOptions{Unattended: true}); !errors.Is(err, migration.ErrApproval) {
		t.Errorf("an unattended update gives %v, want ErrApproval", err)
	}
	if s.apply(); !maps.Equal(s.live(), whole) {
		t.Errorf("got the config %v, want %v", s.live(), whole)
	}
	s.CheckCopy("payments", s.Target, "paid")
}

func TestRepair_CopiesALostRecordAgain(t *testing.T) {
	t.Parallel()
	for _, keepsState := range []bool{false, true} {
		t.Run(fmt.Sprint("with the state directory: ", keepsState), func(t *testing.T) {
			t.Parallel()
			s := newService(t, settest.Start(t), "orders")
			if !keepsState {
				s.loseState()
			}
			lost := s.lose("orders")
			s.expect(migration.StageFailed, migration.ExitProof, "update --dry-run --repair")
			draft, done := s.approve(repair)
			if r := draft.Rewinds; len(r) != 1 || r[0].Next.String() != strconv.FormatInt(lost, 10) || r[0].Duplicates != 7 || done.Proof.Outcome != "proven" {
				t.Errorf("got %+v and the proof %+v, want a rewind to %d with 7 duplicates, and a proof", r, done.Proof, lost)
			}
			s.expect(migration.StageProven, 0, "")
			if keepsState {
				w := s.open()
				plan, err := session.ReadPlan(w.Dir())
				s.must(err)
				steps, err := w.Steps(t.Context())
				s.must(err)
				if choices, err := steps.RollbackChoices(t.Context(), plan, migration.ChoicesOptions{}); err != nil || len(choices.Findings) > 0 {
					t.Errorf("the choices are %+v, with the error %v; want no finding after the repair", choices, err)
				}
				back, err := w.Rollback(t.Context(), rollbackTo(filepath.Join(t.TempDir(), "new"))) // it needs no waiver of the failed proof
				s.must(err)
				if failure := back.RolledBack.ProofFailure; failure != "" {
					t.Errorf("the rollback reports %q, want no loss after the repair", failure)
				}
			}
		})
	}
}

func TestRollback_IsRefusedForAGapInARemovedTopicAfterAnotherRepair(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	s.AddTopic("payments")
	s.edit("topics", "orders,payments")
	s.apply()
	s.lose("orders")
	s.edit("topics", "payments")
	s.waiveBlocking(migration.UpdateOptions{}, "connector/topic-removed", "connector/records-lost")
	s.apply()
	s.lose("payments")
	s.approve(repair)

	_, err := s.open().Rollback(t.Context(), rollbackTo(filepath.Join(t.TempDir(), "new")))
	if text := fmt.Sprint(err); !strings.Contains(text, "rollback/proof-failed") || !strings.Contains(text, "was not stopped") {
		t.Errorf("got %v, want a refusal before the stop, because Flink would resume orders after its gap", err)
	}
}

func TestAccept_AsksForANewProofAfterARepair(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	s.lose("orders")
	failed, err := migration.ReadProof(filepath.Join(s.stateDir(), "proof.json"))
	s.must(err)
	s.approve(repair)

	_, err = s.open().Accept(t.Context(), migration.AcceptanceRequest{Proof: failed, Between: time.Millisecond})
	if next := strings.Join(advice.Of(err).Command, " "); next != "watch --until caught-up" {
		t.Errorf("got the step %q after %v, want a new proof", next, err)
	}
}

func TestRollback_IsRefusedForARecreatedTargetTopic(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	s.Idle("orders")
	s.prove()
	s.stopByHand()
	s.DeleteTopic(s.Target, "orders")
	s.CreateTopic(s.Target, "orders")
	s.write("orders", 500) // the new log outgrows the old one, so its end offsets show nothing
	s.resumeByHand()

	_, err := s.open().Rollback(t.Context(), rollbackTo(filepath.Join(t.TempDir(), "new")))
	if text := fmt.Sprint(err); !strings.Contains(text, "rollback/proof-failed") || !strings.Contains(text, "was not stopped") {
		t.Errorf("got %v, want a refusal before the stop, because the target lacks the earlier records", err)
	}
	if next := strings.Join(advice.Of(err).Command, " "); next != "update --dry-run --repair" || strings.Contains(fmt.Sprint(err), "CancelRollback") {
		t.Errorf("got the step %q after %v, want a repair that cancels no rollback", next, err)
	}
}

func TestRepair_NeedsAWaiverForRecordsThatHaveExpired(t *testing.T) {
	s := newClone(t)
	s.expire("orders", s.lose("orders")+1)
	if _, err := s.open().Watch(t.Context(), workspace.WatchOptions{}); !errors.Is(err, migration.ErrProofFailed) {
		t.Errorf("after the lost record has expired, the watch gives %v, want the failure still", err)
	}
	s.waiveBlocking(repair, "connector/records-lost")
	if draft, _ := s.approve(repair); len(draft.Rewinds) != 1 || draft.Rewinds[0].Lost != 1 || draft.Rewinds[0].Duplicates != 0 {
		t.Errorf("got %#v, want one lost offset and no duplicates", draft.Rewinds)
	}
	s.write("orders", 1)
	if p := s.prove(); p.Lost != 1 {
		t.Errorf("the proof has %d accepted losses, want 1", p.Lost)
	}

	s.stopByHand()
	s.write("orders", 5)
	s.expire("orders", s.sourceEnd("orders")-2)
	s.expect(migration.StageFailed, migration.ExitProof, "update --dry-run --repair")
	s.wantRefused("needs a repair")
	s.waiveBlocking(repair, "connector/records-lost")
	s.approve(repair)
	s.expect(migration.StageProven, 0, "")
}

func TestRepair_CopiesARecreatedTopicFromItsStart(t *testing.T) {
	t.Parallel()
	for _, side := range []string{"source", "target"} {
		t.Run(side, func(t *testing.T) {
			s := newClone(t)
			s.Idle("orders")
			s.prove()
			s.stopByHand()
			cluster := map[string]*kfake.Cluster{"source": s.Source, "target": s.Target}[side]
			_, err := s.admin(cluster).DeleteTopic(t.Context(), "orders")
			s.must(err)
			s.CreateTopic(cluster, "orders")
			s.write("orders", 500)
			s.resumeByHand()
			if status := s.expect(migration.StageFailed, migration.ExitProof, "update --dry-run --repair"); status.LastProof == "proven" {
				t.Errorf("got the last proof %q, want it replaced", status.LastProof)
			}
			if _, err := s.open().Watch(t.Context(), workspace.WatchOptions{}); !errors.Is(err, migration.ErrProofFailed) {
				t.Errorf("the watch gives %v, want the recreated topic", err)
			}
			if _, done := s.approve(repair); done.Proof.Copied < 500 {
				t.Errorf("got the proof %+v, want every record of the source", done.Proof)
			}
			s.expect(migration.StageProven, 0, "")
		})
	}
}

func TestUpdate_CancelsARollbackUntilFlinkHasItsOffsets(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t), "orders")
	cancel := migration.UpdateOptions{CancelRollback: true}
	_, err := s.open().Rollback(t.Context(), workspace.RollbackOptions{})
	s.must(err)
	s.dryRun(migration.UpdateNotCopying)
	s.resumeByHand()
	s.expect(migration.StageDrifted, migration.ExitDrift, "update --dry-run --cancel-rollback")
	s.stopByHand()
	s.approve(cancel)
	s.prove()
	s.expect(migration.StageProven, 0, "accept")
	s.CheckCopy("orders", s.Target, "orders")

	_, err = s.open().Rollback(t.Context(), workspace.RollbackOptions{
		NewSavepoint: filepath.Join(t.TempDir(), "back"), FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "li", "it has finished"),
	})
	s.must(err)
	bundle, err := s.open().Evidence(filepath.Join(t.TempDir(), "evidence.tar"))
	s.must(err)
	if _, err := bundle.Audit(); errors.Is(err, migration.ErrEvidence) {
		t.Error(err)
	}
	s.loseState()
	s.expect(migration.StageHandedBack, migration.ExitNoProgress, "") // the job has not been started
	s.dryRun(migration.UpdateNotCopying)
	if _, err := s.open().UpdateWith(t.Context(), cancel); migration.ExitStatus(err) != migration.ExitBlocked {
		t.Errorf("after the return to Flink: got %v, want a refusal", err)
	}
}

func TestUpdate_StartsNoConnectorWhoseTargetHasAnotherWriter(t *testing.T) {
	s := newClone(t)
	s.setState("stopped")
	s.apply()
	s.WriteForeign("orders")
	s.setState("running")
	s.wantRefused("target/other-writers orders:1")
}

func TestUpdate_StartsANewCopy(t *testing.T) {
	t.Parallel()
	env := settest.Start(t)
	for start, want := range map[string]int64{"earliest": 3 + 2*20, "latest": 3, time.Now().Add(-time.Hour).Format(time.RFC3339): 3 + 2*20} {
		name := fmt.Sprint("copy", len(start))
		s := &service{Env: env, t: t, name: name, path: filepath.Join(env.Set.Dir, name, "migration.yaml")}
		env.AddTopic(name)
		env.Idle(name)
		setup := env.Setup()
		setup.Attest, setup.Start, setup.Connector, setup.Topics = nil, start, name, []string{name}
		_, err := workspace.Init(t.Context(), s.path, setup, workspace.Options{})
		s.must(err)
		s.expect(migration.StageNoConnector, 0, "update --dry-run")
		s.apply()
		s.write(name, 3)
		if proof := s.prove(); proof.Copied < want || start == "latest" && proof.Copied != want {
			t.Errorf("from %s: %d records are copied, want %d", start, proof.Copied, want)
		}
		s.expect(migration.StageProven, 0, "")
	}
}

func TestUpdate_RefusesANewTopicThatWouldStartAtItsEnd(t *testing.T) {
	s := newClone(t)
	const key = "source.consumer.auto.offset.reset"
	_, err := s.admin(s.Target).DeleteTopic(t.Context(), statetopic.Default) // so that the setting is adopted
	s.must(err)
	s.changeByHand(key, "latest")
	s.edit(key, "latest", "tasks.max", "3")
	s.expect(migration.StageRunning, 0, "update --dry-run")
	s.apply()
	s.AddTopic("payments")
	s.expire("payments", 5)
	s.edit("topics", "orders,payments")
	s.wantRefused("would skip the records")
}

func TestUpdate_RunsTheCallersChecksAndTakesItsConfig(t *testing.T) {
	s := newClone(t)
	s.AddTopic("secrets")
	forbidden := preflight.Check{ID: "platform/topics", Title: "No secrets", Severity: offsetmap.Block, Judge: func(c *preflight.Case, r *preflight.Reporter) {
		if slices.Contains(c.Facts.Topics, "secrets") {
			r.Block("secrets", "this topic must not leave its cluster")
		}
	}}
	w := s.open(workspace.Options{Steps: []migration.Option{migration.WithChecks(forbidden)}})
	config := s.live()
	config["topics"] = "orders,secrets"
	s.must(w.SetConnector(config, ""))
	if _, err := w.DryRunUpdate(t.Context()); migration.ExitStatus(err) != migration.ExitBlocked || !strings.Contains(err.Error(), "platform/topics") {
		t.Errorf("got %v, want the platform's finding", err)
	}
	if err := w.SetConnector(nil, "paused"); migration.ExitStatus(err) != 2 {
		t.Errorf("an unknown state gives %v, want a usage error", err)
	}
}

func TestSet_ReportsAConnectorWithoutExactlyOneMigration(t *testing.T) {
	t.Parallel()
	env := settest.Start(t)
	a, b := newService(t, env, "a"), newService(t, env, "b")
	problems := func() string {
		results, _ := env.Set.Status(t.Context())
		updates, _, _ := env.Set.DryRunUpdate(t.Context())
		var text strings.Builder
		for i, r := range results {
			if r.Err != nil && updates[i].Err != nil {
				fmt.Fprintf(&text, "%s: %v\n", r.Name, r.Err)
			}
		}
		return text.String()
	}
	backup := filepath.Join(env.Set.Dir, "a.bak")
	a.must(os.CopyFS(backup, os.DirFS(filepath.Dir(a.path))))
	if got := problems(); strings.Count(got, "both describe connector a") != 2 {
		t.Errorf("got %q, want both migrations named", got)
	}
	a.must(errors.Join(os.RemoveAll(backup), os.Rename(b.path, b.path+".old")))
	if got := problems(); !strings.Contains(got, "connector/no-files b") {
		t.Errorf("got %q, want the connector without files", got)
	}
	a.must(a.open().Waive(offsetmap.Acceptance{Check: "connector/no-files", Scope: "b", By: "li", Reason: "another directory has it"}))
	if got := problems(); got != "" {
		t.Errorf("with the waiver: got %q", got)
	}
}

func TestUpdate_WorksAsBeforeIfTheStateTopicIsDenied(t *testing.T) {
	t.Parallel()
	env := settest.Start(t)
	env.Target.ControlKey(int16(kmsg.CreateTopics), func(req kmsg.Request) (kmsg.Response, error, bool) {
		env.Target.KeepControl()
		request := req.(*kmsg.CreateTopicsRequest)
		if request.Topics[0].Topic != statetopic.Default {
			return nil, nil, false
		}
		response := request.ResponseKind().(*kmsg.CreateTopicsResponse)
		response.Topics = []kmsg.CreateTopicsResponseTopic{{Topic: statetopic.Default, ErrorCode: kerr.TopicAuthorizationFailed.Code}}
		return response, nil, true
	})
	s := newService(t, env, "orders")
	if status := s.expect(migration.StageProven, 0, "accept"); !strings.Contains(strings.Join(status.Why, ""), "other directories") {
		t.Errorf("got %q, want what cannot be noticed", status.Why)
	}
	if rows, err := env.Set.Status(t.Context()); err != nil || len(rows[0].Value.Next.Command) > 0 {
		t.Errorf("got %+v and %v, want no sign-off in the directory's row before a restart test", rows[0].Value, err)
	}
	s.edit("tasks.max", "3")
	s.apply()
	s.changeByHand(codecKey, "gzip")
	s.wantStatus("update --dry-run", codecKey)
	if _, err := s.open().UpdateWith(t.Context(), migration.UpdateOptions{Unattended: true}); migration.ExitStatus(err) != migration.ExitBlocked {
		t.Errorf("an unattended update gives %v, want a refusal", err)
	}
	s.apply()
	s.CheckCopy("orders", s.Target, "orders")
}

// keep runs Set.Watch with Apply until the test ends, and returns a function that waits for a round.
func (s *service) keep() (until func(what string, has func(migration.Round) bool)) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Minute)
	rounds := make(chan migration.Round)
	var watcher sync.WaitGroup
	s.t.Cleanup(func() {
		cancel()
		watcher.Wait()
	})
	watcher.Go(func() {
		_, _ = s.Set.Watch(ctx, workspace.WatchOptions{Apply: true, Follow: &migration.FollowOptions{Every: 200 * time.Millisecond}, Rounds: func(all []migration.Round) {
			select {
			case rounds <- byName(all)[s.name]:
			default:
			}
		}})
	})
	return func(what string, has func(migration.Round) bool) {
		s.t.Helper()
		for last := (migration.Round{}); last.Status == nil || !has(last); {
			select {
			case last = <-rounds:
			case <-ctx.Done():
				s.t.Fatalf("no round shows %s; the last is %+v with %+v", what, last, last.Status)
			}
		}
	}
}

func TestWatch_AppliesTheFilesAndRestartsFailedTasks(t *testing.T) {
	s := newClone(t)
	until := s.keep()
	s.keep() // a second process
	isSettled := func(r migration.Round) bool {
		return problemOf(r) == nil && !r.Status.UpdatePending && r.UpdateErr == nil
	}
	s.edit("tasks.max", "1", codecKey, "gzip")
	until("the change", func(r migration.Round) bool { return s.live()[codecKey] == "gzip" && isSettled(r) })

	undo := s.edit("source.cluster.alias", "another")
	until("the refusal", func(r migration.Round) bool { return migration.ExitStatus(r.UpdateErr) == migration.ExitBlocked })
	undo()

	fail := s.Worker.Inject(connecttest.FailTask{Topic: "orders", Offset: s.sourceEnd("orders") + 20})
	until("the failed task", func(r migration.Round) bool { return r.Status.Failure == migration.FailureConnector })
	fail.Remove()
	until("the restarted task", isSettled)

	s.stopByHand()
	s.edit("tasks.max", "2")
	until("that a person must approve", func(r migration.Round) bool { return errors.Is(r.UpdateErr, migration.ErrApproval) })
	s.expect(migration.StageStopped, migration.ExitDrift, "update --dry-run")
}

func TestWatch_ReportsTheOldJobAtAnotherAddress(t *testing.T) {
	s := newClone(t)
	until := s.keep()
	job, err := flinktest.NewCluster(t.Context(), flinktest.Config{
		Source: s.Source.ListenAddrs(), Target: s.Target.ListenAddrs(), Topics: []string{"orders"}, StartAtLatest: true,
	})
	s.must(err)
	defer job.Close()
	for range 3 { // it stays reported
		until("the other writer", func(r migration.Round) bool { return r.Status.Disruptions.Has(migration.CauseOtherWriter) })
	}
	s.expect(migration.StageFailed, migration.ExitProof, "watch") // its duplicates also exceed the limit
}

func TestUpdate_IsNotUnattendedDuringAnotherPause(t *testing.T) {
	t.Parallel()
	env := settest.Start(t)
	s := newService(t, env, "orders")
	_, path := env.AddMigration("payments")
	env.ReplaceUntil(path, migration.StageApplied)
	s.edit("tasks.max", "3")
	unattended := migration.UpdateOptions{Unattended: true}
	if _, err := s.open().UpdateWith(t.Context(), unattended); err == nil || !strings.Contains(err.Error(), "connector payments") {
		t.Errorf("got %v, want it to wait for the pause", err)
	}
	paused := env.OpenAlone(path)
	if u, err := paused.UpdateWith(t.Context(), unattended); err != nil || u.State != migration.UpdateNotCopying {
		t.Errorf("the connector in its cutover gives %+v and %v, want it left alone", u, err)
	}
	plan, err := paused.Plan()
	s.must(err)
	_, err = paused.Cutover(t.Context(), workspace.CutoverOptions{Approval: migration.Approval{Digest: plan.Digest, By: "li"}})
	s.must(err)
	_, err = s.open().UpdateWith(t.Context(), unattended)
	s.must(err)
}

// keepUp applies the files without a digest.
func (s *service) keepUp() error {
	_, err := s.open().UpdateWith(s.t.Context(), migration.UpdateOptions{Unattended: true})
	return err
}

func (s *service) loseStateTopic() {
	_, err := s.admin(s.Target).DeleteTopic(s.t.Context(), statetopic.Default)
	s.must(err)
}

// newCopy returns the files of a copy of an idle topic, which is not started yet.
func newCopy(t *testing.T, start string) *service {
	t.Helper()
	t.Parallel()
	const name = "audit"
	env := settest.Start(t, connecttest.WithOffsetFlushInterval(100*time.Millisecond))
	s := &service{Env: env, t: t, name: name, path: filepath.Join(env.Set.Dir, name, "migration.yaml")}
	env.AddTopic(name)
	env.Idle(name)
	setup := env.Setup()
	setup.Attest, setup.Start, setup.Connector, setup.Topics = nil, start, name, []string{name}
	_, err := workspace.Init(t.Context(), s.path, setup, workspace.Options{})
	s.must(err)
	return s
}

func (s *service) wantTargetEnd(want int64) {
	s.t.Helper()
	ends, err := s.admin(s.Target).ListEndOffsets(s.t.Context(), s.name)
	if got := ends[s.name][0].Offset; err != nil || got != want {
		s.t.Errorf("the target ends at %d (%v), want %d", got, err, want)
	}
}

func TestRepair_IsNotProvenUntilTheRecordHasArrived(t *testing.T) {
	s := newClone(t)
	s.lose("orders")
	s.Worker.Inject(connecttest.SilencePartition{Topic: "orders"})
	impatient := workspace.Options{Steps: []migration.Option{migration.WithStartTimeout(2 * time.Second)}}
	draft, err := s.open().UpdateWith(t.Context(), repair)
	s.must(err)
	approved := migration.UpdateOptions{Repair: true, Approval: migration.Approval{Digest: draft.Digest, By: "li"}}
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
	defer cancel()
	if _, err := s.open(impatient).UpdateWith(ctx, approved); err == nil {
		t.Fatal("the repair has succeeded without the record")
	}
	_, _ = s.open().Watch(t.Context(), workspace.WatchOptions{Within: time.Second}) // the record is pending
	if status, err := s.open().Status(t.Context()); err != nil || status.Stage == migration.StageProven || status.LastProof == "proven" {
		t.Errorf("got %+v and %v, want a copy that is not proven", status, err)
	}
}

func TestUpdate_AnAdoptionElsewhereDoesNotHideAFailedProof(t *testing.T) {
	t.Parallel()
	s := newService(t, settest.Start(t, connecttest.WithOffsetFlushInterval(100*time.Millisecond)), "orders")
	s.lose("orders")
	s.loseStateTopic()
	away := filepath.Join(t.TempDir(), "state")
	s.must(os.Rename(s.stateDir(), away))
	s.must(s.keepUp())
	s.loseState()
	s.must(os.Rename(away, s.stateDir()))
	if _, err := s.open().Watch(t.Context(), workspace.WatchOptions{}); migration.ExitStatus(err) != migration.ExitProof {
		t.Errorf("got %v, want a failed proof", err)
	}
	s.loseState()
	s.expect(migration.StageFailed, migration.ExitProof, "update --dry-run --repair")
}

func TestUpdate_KeepsTheBacklogOfAnAdoptedConnector(t *testing.T) {
	s := newCopy(t, "earliest")
	s.Set.Options = impatient()
	fail := s.Worker.Inject(connecttest.FailTask{Topic: s.name})
	if s.keepUp() == nil {
		t.Fatal("the task has not failed")
	}
	s.loseStateTopic()
	_ = s.keepUp() // it adopts the connector, whose task fails again
	s.setState("stopped")
	s.must(s.keepUp())
	fail.Remove()
	s.setState("running")
	s.must(s.keepUp())
	s.write(s.name, 3)
	s.prove()
	s.wantTargetEnd(s.sourceEnd(s.name))
}

func TestUpdate_ContinuesACopyThatOnlySeemsNew(t *testing.T) {
	s := newCopy(t, "latest")
	before := s.sourceEnd(s.name)
	s.must(s.keepUp())
	s.write(s.name, 3)
	s.prove()
	s.setState("absent")
	s.must(s.keepUp())
	s.write(s.name, 100)
	s.loseStateTopic()
	s.setState("running")
	for range 2 {
		if err := s.keepUp(); !errors.Is(err, migration.ErrApproval) {
			t.Fatalf("an unattended update gives %v, want it to need an approval", err)
		}
	}
	s.expect(migration.StageStopped, migration.ExitDrift, "update --dry-run")
	s.apply()
	s.prove()
	s.wantTargetEnd(s.sourceEnd(s.name) - before)
}

func TestUpdate_DoesNotEndACopyWithAFailedTaskAndABacklog(t *testing.T) {
	s := newClone(t)
	s.Idle("orders")
	s.Worker.Inject(connecttest.FailTask{Topic: "orders", Offset: s.sourceEnd("orders") + 2})
	s.write("orders", 100)
	s.expect(migration.StageFailed, migration.ExitNoProgress, "update --dry-run")
	s.setState("absent")
	if err := s.keepUp(); !errors.Is(err, migration.ErrNotProven) {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestStatus_HasNothingToDoForAnIdleNewCopy(t *testing.T) {
	s := newCopy(t, "latest")
	s.must(s.keepUp())
	_, err := s.open().Watch(t.Context(), workspace.WatchOptions{})
	s.must(err)
	s.expect(migration.StageRunning, 0, "")
}

func TestUpdate_SeesTheCopyOfAShortBacklog(t *testing.T) {
	s := newCopy(t, "earliest")
	if u := s.apply(); !u.Copied || u.Idle {
		t.Errorf("got %+v, want a copy that was seen", u)
	}
}
