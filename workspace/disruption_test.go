package workspace_test

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/workspace"
	"github.com/flinkmm2/flinkmm2/workspace/workspacetest"
)

// afterCutover returns a proven migration whose worker stores its offsets at the given interval.
func afterCutover(t *testing.T, flush time.Duration) (*fixture, *workspace.Workspace) {
	t.Helper()
	f := startJob(t, workspacetest.WithWorker(connecttest.WithOffsetFlushInterval(flush)))
	f.initialize(f.setup())
	w := f.open()
	f.cutover(w, workspace.CutoverOptions{})
	return f, w
}

// idleAfterCutover returns a proven migration whose source gets no more records, and its proof.
func idleAfterCutover(t *testing.T) (*fixture, *workspace.Workspace, *migration.Proof) {
	t.Helper()
	f, w := afterCutover(t, 100*time.Millisecond)
	f.StopLoad()
	f.must(f.Produce(t.Context(), 1))
	proof, err := w.Watch(t.Context(), workspace.WatchOptions{})
	f.must(err)
	return f, w, proof
}

// follow calls round with each proof until it returns true.
func (f *fixture) follow(w *workspace.Workspace, round func(*migration.Proof, error) bool) {
	f.t.Helper()
	enough := errors.New("enough")
	_, err := w.Watch(f.t.Context(), workspace.WatchOptions{Follow: &migration.FollowOptions{
		Every: 100 * time.Millisecond, For: 2 * time.Minute,
		Round: func(p *migration.Proof, verdict error) error {
			if round(p, verdict) {
				return enough
			}
			return nil
		},
	}})
	if !errors.Is(err, enough) {
		f.t.Fatalf("Follow has ended with %v, want it to continue", err)
	}
}

// followUntil follows until two proven rounds have exactly the disruptions with these causes.
func (f *fixture) followUntil(w *workspace.Workspace, causes ...migration.DisruptionCause) {
	f.t.Helper()
	rounds := 0
	f.follow(w, func(p *migration.Proof, verdict error) bool {
		if errors.Is(verdict, migration.ErrDisrupted) != (len(p.Disruptions) > 0) {
			f.t.Errorf("a round has the verdict %v and the disruptions %v", verdict, p.Disruptions)
		}
		if p.Outcome == "proven" && slices.EqualFunc(p.Disruptions, causes, func(d migration.Disruption, c migration.DisruptionCause) bool { return d.Cause == c }) {
			rounds++
		}
		return rounds == 2
	})
}

func (f *fixture) wantStatus(w *workspace.Workspace, stage migration.Stage, exit int) *migration.Status {
	f.t.Helper()
	s, err := w.Status(f.t.Context())
	f.must(err)
	if s.Stage != stage || migration.ExitStatus(s.Err()) != exit {
		f.t.Errorf("the stage is %s with %v, want %s with the exit status %d", s.Stage, s.Err(), stage, exit)
	}
	return s
}

// accept returns the error, and why each open criterion is open. The named criteria are attested.
func (f *fixture) accept(w *workspace.Workspace, attested ...migration.AcceptanceID) (map[migration.AcceptanceID]string, error) {
	f.t.Helper()
	req := migration.AcceptanceRequest{Between: time.Millisecond, Attested: map[migration.AcceptanceID]offsetmap.Attestation[string]{}}
	for _, id := range attested {
		req.Attested[id] = *offsetmap.Attest("it is fine", "ana", "checked")
	}
	list, err := w.Accept(f.t.Context(), req)
	if list == nil {
		f.t.Fatal(err)
	}
	open := map[migration.AcceptanceID]string{}
	for _, p := range list.Points {
		if p.State == migration.NotProven {
			open[p.ID] = strings.Join(p.Open, "\n")
		}
	}
	return open, err
}

// wantDisrupted requires that Watch, Status, Accept and Cutover all report one disruption.
func (f *fixture) wantDisrupted(w *workspace.Workspace, stage migration.Stage, criterion migration.AcceptanceID, text string) {
	f.t.Helper()
	_, err := w.Watch(f.t.Context(), workspace.WatchOptions{})
	if f.wantError(err, migration.ErrDisrupted, text); migration.ExitStatus(err) != migration.ExitDrift {
		f.t.Errorf("Watch: %v, want the exit status 4", err)
	}
	f.wantError(f.wantStatus(w, stage, migration.ExitDrift).Err(), migration.ErrDisrupted, text)
	open, err := f.accept(w, migration.AcceptRestart, migration.AcceptOneWriter)
	if !errors.Is(err, migration.ErrDisrupted) || !strings.Contains(open[criterion], text) {
		f.t.Errorf("Accept: %v, want %q in the criterion %s", err, text, criterion)
	}
	_, err = w.Cutover(f.t.Context(), workspace.CutoverOptions{})
	f.wantError(err, migration.ErrDisrupted, text)
}

func TestAcceptAfterACutoverLacksOnlyTheRestart(t *testing.T) {
	f, w := afterCutover(t, 3*time.Second) // Accept waits for the first flush
	f.must(f.Produce(t.Context(), 1))
	_, err := w.Watch(t.Context(), workspace.WatchOptions{Until: migration.UntilCaughtUp(), Resume: true})
	f.must(err)
	proof, err := w.Watch(t.Context(), workspace.WatchOptions{Until: migration.UntilCaughtUp(), Resume: true})
	f.must(err)
	if slices.ContainsFunc(proof.Partitions, func(p migration.PartitionProof) bool { return p.TargetGaps }) {
		t.Errorf("a resumed proof sees gaps on a target that has none: %+v", proof.Partitions)
	}
	if open, _ := f.accept(w); len(open) != 1 || open[migration.AcceptRestart] == "" {
		t.Errorf("the open criteria are %v, want only the restart", open)
	}
}

func TestAJobThatRunsAgainIsReportedWhileTheSourceIsIdle(t *testing.T) {
	f, w, proof := idleAfterCutover(t)
	ends := map[offsetmap.TopicPartition]int64{}
	for _, p := range proof.Partitions {
		ends[p.TopicPartition], _ = p.End.Value()
	}
	f.must(f.JobManager.Submit(t.Context(), ends))
	f.followUntil(w, migration.CauseJobRunning)
	f.wantDisrupted(w, migration.StageDrifted, migration.AcceptOneWriter, "cancel job "+f.JobManager.JobID())
	if report, err := w.Report(""); err != nil || report.Verdict != "not-proven" || !strings.Contains(report.Summary, "is drifted: the old job runs again") {
		t.Errorf("got the report %+v and %v, want the disruption first", report, err)
	}

	f.JobManager.Cancel()
	f.followUntil(w)
	f.wantStatus(w, migration.StageProven, 0)
}

func TestAConnectorThatIsPausedStoppedOrDeletedIsReportedWhileTheSourceIsIdle(t *testing.T) {
	f, w, proof := idleAfterCutover(t)
	ctx, name := t.Context(), proof.Connector
	workers, err := connectrest.New(f.Connect)
	f.must(err)

	f.must(workers.Pause(ctx, name))
	f.followUntil(w, migration.CauseConnectorStopped)
	f.wantDisrupted(w, migration.StageStopped, migration.AcceptRunning, "is PAUSED, so nothing is copied")

	f.must(workers.Resume(ctx, name))
	f.followUntil(w)

	f.must(workers.Stop(ctx, name))
	f.followUntil(w, migration.CauseConnectorStopped)
	f.wantDisrupted(w, migration.StageStopped, migration.AcceptRunning, "is STOPPED, so nothing is copied")

	f.must(workers.Delete(ctx, name))
	f.followUntil(w, migration.CauseConnectorDeleted)
	f.wantDisrupted(w, migration.StageNoConnector, migration.AcceptRunning, "has been deleted")
}

// warningCounter is a log handler that counts warnings.
type warningCounter struct{ n *atomic.Int64 }

func (warningCounter) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelWarn }
func (c warningCounter) Handle(context.Context, slog.Record) error  { c.n.Add(1); return nil }
func (c warningCounter) WithAttrs([]slog.Attr) slog.Handler         { return c }
func (c warningCounter) WithGroup(string) slog.Handler              { return c }

// The job runs at another address, and writes its copies without keys.
func TestASecondWriterIsReportedWhileFlinkIsUnreachable(t *testing.T) {
	f, _, _ := idleAfterCutover(t)
	f.JobManager.Close()
	warnings := warningCounter{new(atomic.Int64)}
	w, err := workspace.Open(f.path, workspace.Options{Logger: slog.New(warnings)})
	f.must(err)
	defer w.Close()
	f.followUntil(w)
	if s := f.wantStatus(w, migration.StageProven, 0); len(s.Unknown) > 0 || warnings.n.Load() > 0 {
		t.Errorf("%d warnings and the unknown facts %v, want none about a Flink cluster that is gone", warnings.n.Load(), s.Unknown)
	}

	job, err := kgo.NewClient(kgo.SeedBrokers(f.Target...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	f.must(err)
	defer job.Close()
	write := func() {
		f.must(job.ProduceSync(t.Context(), &kgo.Record{Topic: workspacetest.Topic, Value: []byte("order 0-1")}).FirstErr())
	}
	write()
	if open, _ := f.accept(w); !strings.Contains(open[migration.AcceptOneWriter], "1 record to orders-0") {
		t.Errorf("with a proof from before the record, the open criteria are %v, want one-writer", open)
	}

	write()
	counted := int64(1)
	f.follow(w, func(p *migration.Proof, _ error) bool {
		if p.Foreign == counted {
			return false
		}
		if counted = p.Foreign; !p.Disruptions.Has(migration.CauseOtherWriter) {
			t.Errorf("the round that finds foreign record %d has the disruptions %v, want another writer", counted, p.Disruptions)
		}
		if counted < 3 {
			write()
		}
		return counted == 3
	})
	f.wantError(f.wantStatus(w, migration.StageDrifted, migration.ExitDrift).Err(), migration.ErrDisrupted, "another producer has written 3 records")

	// The writer has stopped. Every later round names it, also after a restart and a resume.
	for _, resume := range []bool{false, true, true} {
		f.must(f.Produce(t.Context(), 1))
		rounds, enough := 0, errors.New("enough")
		_, err = w.Watch(t.Context(), workspace.WatchOptions{Resume: resume, Follow: &migration.FollowOptions{
			Every: 100 * time.Millisecond, For: 2 * time.Minute,
			Round: func(p *migration.Proof, _ error) error {
				if p.Outcome != "proven" {
					return nil
				}
				if !slices.Contains(p.Limits(), "another producer wrote 3 target records") || p.OtherWriterRecords() != 3 {
					t.Errorf("a round has the limits %q, want the other producer", p.Limits())
				}
				if rounds++; rounds == 2 {
					return enough
				}
				return nil
			},
		}})
		f.wantError(err, enough, "")
	}
	_, err = w.Watch(t.Context(), workspace.WatchOptions{Until: migration.UntilFirst(1)})
	f.must(err)
	if open, _ := f.accept(w); !strings.Contains(open[migration.AcceptOneWriter], "3 records that another producer wrote") {
		t.Errorf("after a proof that ends before the records, the open criteria are %v, want the other producer", open)
	}
	_, err = w.Watch(t.Context(), workspace.WatchOptions{})
	f.must(err)
	_, err = w.Watch(t.Context(), workspace.WatchOptions{Shard: migration.Shard{Of: 2}}) // the records are not new to a shard either
	f.must(err)
	f.wantStatus(w, migration.StageProven, 0)
	if open, _ := f.accept(w, migration.AcceptRestart); !strings.Contains(open[migration.AcceptOneWriter], "3 records that another producer wrote") {
		t.Errorf("the open criteria are %v, want one-writer", open)
	}
	_, err = f.accept(w, migration.AcceptRestart, migration.AcceptOneWriter)
	f.must(err)
}

func TestNothingIsDisruptedAfterARollback(t *testing.T) {
	f, w, _ := idleAfterCutover(t)
	back, err := w.Rollback(t.Context(), workspace.RollbackOptions{
		NewSavepoint: filepath.Join(t.TempDir(), "savepoint"), FlinkStopped: offsetmap.Attest(offsetmap.StoppedWithSavepoint, "ana", "the cutover stopped it"),
	})
	f.must(err)
	f.must(f.JobManager.Restore(t.Context(), back.Savepoint.Location))
	f.followUntil(w)
	f.follow(w, func(p *migration.Proof, _ error) bool {
		if !p.RolledBack {
			t.Error("a round does not say that the plan was rolled back")
		}
		return true
	})
	f.wantStatus(w, migration.StageHandedBack, 0)
}

func TestFollowLeavesTheFilesToTheNextPlan(t *testing.T) {
	f, w, _ := idleAfterCutover(t)
	ctx, next := t.Context(), f.open()
	var second *workspace.CutoverResult
	_, err := w.Watch(ctx, workspace.WatchOptions{Resume: true, Follow: &migration.FollowOptions{
		Every: 100 * time.Millisecond, For: 5 * time.Minute,
		Round: func(*migration.Proof, error) error {
			if second != nil {
				return errors.New("the earlier plan is still followed")
			}
			f.rollBack(next)
			f.must(next.SetJob(f.JobManager.JobID(), ""))
			var err error
			second, err = next.Cutover(ctx, f.busyAtStart())
			f.must(err)
			return nil
		},
	}})
	if migration.ExitStatus(err) != 1 || !strings.Contains(err.Error(), "has been replaced") {
		t.Fatalf("Follow has ended with %v, want the exit status 1 for a replaced plan", err)
	}
	if kept, err := migration.ReadProof(filepath.Join(w.Dir(), "proof.json")); err != nil || kept.Plan != second.Plan.Digest {
		t.Errorf("the stored proof is %+v, %v; want that of the second plan", kept, err)
	}
	_, err = next.Watch(ctx, workspace.WatchOptions{Resume: true})
	f.must(err)
}
