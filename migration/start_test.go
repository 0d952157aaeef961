package migration_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// fakeFlink is a fake Flink server. Packages flinkrest and preflight test the responses of real
// servers. The tests here check when the server is queried.
type fakeFlink struct {
	evidence flinkrest.Evidence
	asked    int
}

func (w *fakeFlink) Evidence(context.Context, flinkrest.Job) (flinkrest.Evidence, error) {
	w.asked++
	return w.evidence, nil
}

const (
	oldJob = flinkrest.JobID("96ac6d96725be483de33215c981eb99c")
	newJob = flinkrest.JobID("00112233445566778899aabbccddeeff")
)

// stopped is the evidence of a job that was stopped with the savepoint of w, before
// any plan.
func (w *fixture) stopped() flinkrest.Evidence {
	const plain = "savepoint-test"
	end := w.now().Add(-time.Hour)
	return flinkrest.Evidence{
		From:      "http://flink:8081",
		Server:    offsetmap.Known(flinkrest.Server{Kind: flinkrest.JobManager, FlinkVersion: "2.2.1"}),
		Job:       offsetmap.Known(flinkrest.JobSummary{ID: oldJob, Name: "copy", State: flinkrest.Finished, Start: end.Add(-time.Hour), End: offsetmap.Known(end)}),
		Namesakes: offsetmap.Known([]flinkrest.JobSummary{}),
		Vertices:  offsetmap.Known([]flinkrest.Vertex{{ID: "v", Name: "Source: copy -> Sink: Writer -> Sink: Committer"}}),
		Checkpoints: offsetmap.Known(flinkrest.Checkpoints{
			Completed: offsetmap.Absent[flinkrest.CompletedCheckpoint](),
			Savepoint: offsetmap.Known(flinkrest.CompletedCheckpoint{ID: w.checkpoint, Type: flinkrest.SyncSavepoint, IsSavepoint: true, Path: offsetmap.Known(plain)}),
		}),
	}
}

// forgotten is the server's response an hour later: the job is unknown, and no job with its
// name is running.
func forgotten(e flinkrest.Evidence) flinkrest.Evidence {
	return flinkrest.Evidence{
		From: e.From, Server: e.Server, Job: offsetmap.Absent[flinkrest.JobSummary](), Namesakes: e.Namesakes,
		Vertices: offsetmap.Absent[[]flinkrest.Vertex](), Checkpoints: offsetmap.Absent[flinkrest.Checkpoints](),
	}
}

func withSameNameJob(e flinkrest.Evidence, state flinkrest.State, start time.Time) flinkrest.Evidence {
	e.Namesakes = offsetmap.Known([]flinkrest.JobSummary{{ID: newJob, Name: "copy", State: state, Start: start}})
	return e
}

// A job that was restarted between the plan and the start is detected before the resume,
// even if it has copied nothing. A server that knew the job and has since dropped it is
// sufficient evidence. A server that never knew the job is not.
func TestAJobThatWasStartedAgainIsFoundBeforeTheStart(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	w := prepared(t)
	w.checkpoint = 7
	sound := w.stopped()
	flink := &fakeFlink{evidence: sound}
	w.options = []migration.Option{migration.WithFlink(flink, flinkrest.Job{ID: oldJob, Name: "copy"})}
	w.steps = w.migration(w.source.admin)
	if _, err := w.steps.Create(ctx); err != nil {
		t.Fatal(err)
	}
	for want, says := range map[string]flinkrest.Evidence{
		"flink/namesake-running " + string(newJob): withSameNameJob(sound, flinkrest.Running, w.now()),
		"flink/job-unknown " + string(oldJob):      forgotten(sound),
	} {
		flink.evidence = says
		if _, err := w.planFrom(w.steps, "20", "32"); !strings.Contains(errText(err), want) || migration.ExitStatus(err) != migration.ExitBlocked {
			t.Errorf("plan: %v, want %s", err, want)
		}
	}
	flink.evidence = sound
	w.makePlan()
	if !slices.ContainsFunc(w.plan.Body.Findings, func(f offsetmap.Finding) bool {
		return f.Check == "flink/job-evidence" && f.Severity == offsetmap.Info && strings.Contains(f.Detail, "stopped with savepoint")
	}) {
		t.Errorf("the plan does not say what it was judged on: %v", w.plan.Body.Findings)
	}
	before := flink.asked
	if _, err := w.steps.Apply(ctx, w.plan); err != nil {
		t.Fatal(err)
	}
	if flink.asked != before {
		t.Errorf("apply, which makes nothing run, has asked Flink")
	}

	running := sound
	job, _ := sound.Job.Get()
	job.State, job.End = flinkrest.Restarting, offsetmap.Absent[time.Time]()
	running.Job = offsetmap.Known(job)
	unreachable := flinkrest.Evidence{From: sound.From, Job: offsetmap.NotKnown[flinkrest.JobSummary](flinkrest.ErrUnreachable)}
	unlisted := forgotten(sound)
	unlisted.Namesakes = offsetmap.NotKnown[[]flinkrest.JobSummary](errors.New("its name is not given"))
	for want, c := range map[string]struct {
		says   flinkrest.Evidence
		status int
	}{
		"flink/job-running " + string(oldJob):                                                    {running, migration.ExitDrift},
		"flink/namesake-running " + string(newJob):                                               {withSameNameJob(sound, flinkrest.Created, w.now()), migration.ExitDrift},
		"flink/namesake-running " + string(newJob) + ": Flink at":                                {withSameNameJob(forgotten(sound), flinkrest.Running, w.now()), migration.ExitDrift},
		"flink/namesake-ran " + string(newJob):                                                   {withSameNameJob(sound, flinkrest.Finished, w.now()), migration.ExitDrift},
		"flink/namesake-ran " + string(newJob) + ": Flink at":                                    {withSameNameJob(forgotten(sound), flinkrest.Finished, w.now().Add(time.Minute)), migration.ExitDrift},
		"flink/job-unknown " + string(oldJob) + ": could not be":                                 {unreachable, migration.ExitFailed},
		"no longer knows the job, and it is unknown whether a job with the same name is running": {unlisted, migration.ExitFailed},
	} {
		flink.evidence = c.says
		_, err := w.steps.Start(ctx, w.plan, migration.Approval{Digest: w.plan.Digest, By: "test"})
		if !strings.Contains(errText(err), want) || migration.ExitStatus(err) != c.status {
			t.Errorf("start: status %d, %v, want %d and %s", migration.ExitStatus(err), err, c.status, want)
		}
		entries, err := w.journal.Read(ctx)
		if err != nil || slices.ContainsFunc(entries, func(e journal.Entry) bool { return e.Act == "start" || e.Act == "resume" }) {
			t.Errorf("%s: refused, and the journal holds %v, error %v", want, entries, err)
		}
	}

	flink.evidence, flink.asked = forgotten(sound), 0
	if _, err := w.steps.Start(ctx, w.plan, migration.Approval{Digest: w.plan.Digest, By: "test"}); err != nil {
		t.Fatal(err)
	}
	if flink.asked < 2 {
		t.Errorf("Flink was asked %d times: not directly before the resume", flink.asked)
	}

	// A rollback does not wait for Flink. A failback checks whether the job is running.
	flink.evidence, flink.asked = running, 0
	back, err := w.steps.Rollback(ctx, w.plan, migration.RollbackOptions{})
	if err != nil || flink.asked != 0 {
		t.Fatalf("rollback: %v, Flink was asked %d times", err, flink.asked)
	}
	w.offsets = back.Boundary
	if _, err := w.commitToGroup(oldGroup); !strings.Contains(errText(err), "flink/job-running "+string(oldJob)) || migration.ExitStatus(err) != migration.ExitBlocked {
		t.Errorf("handed back to a job that runs: %v", err)
	}
	flink.evidence = unreachable // a new attestation covers this moment
	if _, err := w.commitToGroup(oldGroup); err != nil {
		t.Errorf("handed back: %v", err)
	}
}

func errText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func TestAJobWithoutAnIDOrNameIsRefused(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	for _, job := range []flinkrest.Job{{}, {ID: "96ac"}} {
		_, err := migration.New(migration.Config{
			Source:  migration.Cluster{Admin: w.source.admin, Options: w.source.client.Opts()},
			Target:  migration.Cluster{Admin: w.target.admin, Options: w.target.client.Opts()},
			Connect: w.connect, Connector: "mm2", Journal: w.journal,
		}, migration.WithFlink(&fakeFlink{}, job))
		if !strings.Contains(errText(err), "the job passed to WithFlink: ") {
			t.Errorf("job %+v: %v", job, err)
		}
	}
}

// The journal of one connector says nothing of a plan for another.
func TestAPlanOfAnotherConnectorIsNotKept(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	ctx := t.Context()
	if _, err := w.steps.Create(ctx); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	if err := w.steps.CheckApplicable(ctx, w.plan); err != nil {
		t.Error(err)
	}
	body := w.plan.Body
	body.Connector.Name = "another"
	other, err := offsetmap.Seal(body)
	if err != nil {
		t.Fatal(err)
	}
	err = w.steps.CheckApplicable(ctx, other)
	_, differs := w.steps.DiffPlan(ctx, other, migration.PlanRequest{})
	for what, err := range map[string]error{"CheckForward": err, "Differs": differs} {
		if !errors.Is(err, migration.ErrDrift) || !strings.Contains(err.Error(), `for connector "another", this migration is for "mm2"`) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// unstable answers group offset requests as a broker does while an open transaction holds
// the offsets. It counts the requests.
type unstable struct {
	migration.Admin
	asked *atomic.Int64
	open  *atomic.Bool
}

func (a unstable) FetchOffsets(ctx context.Context, group string) (kadm.OffsetResponses, error) {
	a.asked.Add(1)
	fetched, err := a.Admin.FetchOffsets(ctx, group)
	if a.open.Load() {
		if o, ok := fetched.Lookup("orders", 0); ok {
			o.Err, o.At = kerr.UnstableOffsetCommit, -1
			fetched["orders"][0] = o
		}
	}
	return fetched, err
}

// Only a start depends on the offsets of the old job's group. A start waits for an open
// transaction for a limited time, by the given clock. Apply, verify and rollback do not wait.
func TestOnlyAStartWaitsForTheOldGroup(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	w := prepared(t)
	w.commit(oldGroup, 18, 32)
	admin := unstable{w.source.admin, new(atomic.Int64), new(atomic.Bool)}
	w.steps = w.migration(admin)
	if _, err := w.steps.Create(ctx); err != nil {
		t.Fatal(err)
	}
	w.makePlan()
	approval := migration.Approval{Digest: w.plan.Digest, By: "test"}

	admin.open.Store(true)
	admin.asked.Store(0)
	if _, err := w.steps.Apply(ctx, w.plan); err != nil {
		t.Fatal(err)
	}
	if _, err := w.steps.Verify(ctx, w.plan); err != nil {
		t.Fatal(err)
	}
	if n := admin.asked.Load(); n != 0 {
		t.Errorf("apply and verify have asked for the group's offsets %d times", n)
	}
	slept := func() time.Duration {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.ahead
	}
	before, idle := w.now(), slept()
	_, err := w.steps.Start(ctx, w.plan, approval)
	if !errors.Is(err, migration.ErrNotKnown) || !strings.Contains(errText(err), "source/group-unknown "+oldGroup) || !strings.Contains(errText(err), "orders-0") {
		t.Errorf("start: %v", err)
	}
	if waited := w.now().Sub(before); waited < 29*time.Second || slept() == idle {
		t.Errorf("start has waited for the transaction for %s, %s of it by the clock that it was given", waited, slept()-idle)
	}

	admin.open.Store(false)
	if _, err := w.steps.Start(ctx, w.plan, approval); err != nil {
		t.Fatal(err)
	}
	admin.open.Store(true)
	admin.asked.Store(0)
	if _, err := w.steps.Rollback(ctx, w.plan, migration.RollbackOptions{}); err != nil {
		t.Fatal(err)
	}
	if n := admin.asked.Load(); n != 0 {
		t.Errorf("rollback has asked for the group's offsets %d times", n)
	}
}
