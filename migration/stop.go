package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/flink/savepointdir"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/hint/outcome"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/kube/flinkoperator"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A Stopper stops a Flink job with a savepoint, for [Migration.Cutover]. Implement it if the job
// must be stopped through YARN or your own platform. For the Flink Kubernetes Operator, use [WithFlinkOperator].
type Stopper interface {
	// Stop returns the location of the final savepoint once the job has finished. Its error
	// must wrap [ErrNotStopped] only if the job is certain to keep running. After any other
	// error, the next cutover calls Stop with Repeated set.
	Stop(ctx context.Context, req StopRequest) (savepoint string, err error)
}

// StopFunc is a function that implements [Stopper].
type StopFunc func(context.Context, StopRequest) (string, error)

// Stop calls f.
func (f StopFunc) Stop(ctx context.Context, req StopRequest) (string, error) { return f(ctx, req) }

// A StopRequest tells a [Stopper] what to stop.
type StopRequest struct {
	// ID identifies the stop with 32 hex digits. It stays the same when Repeated is set.
	ID string
	// Job is empty without [WithFlink].
	Job flinkrest.Job
	// Repeated means that an earlier call was interrupted. Wait for the result of that call. Do
	// not send another stop, because two concurrent stops both fail and restart the job.
	Repeated bool
	// ClusterExits means that the cluster exits with the job, so it cannot be asked for the savepoint.
	ClusterExits bool
}

// ErrNotStopped means that the stop of the Flink job failed, so there was no cutover.
var ErrNotStopped = errors.New("the Flink job was not stopped")

// A StoppedError means that a cutover could not continue after the Flink job had stopped, and
// that the connector was not resumed. Nothing copies records until the cutover is run again,
// or the job is restarted from Savepoint.
type StoppedError struct {
	Savepoint string
	Err       error
	// Resume is the command that restarts the job. If it is empty, the text gives flink run.
	Resume string
}

// Error says first how to restart the job, and then why the cutover could not continue.
func (e *StoppedError) Error() string {
	return fmt.Sprintf("the Flink job is stopped, and nothing is being copied. To resume copying with Flink, restart the job from its savepoint:\n"+
		"  %s\nThe cutover could not continue: %v", cmp.Or(e.Resume, flinkRun(e.Savepoint)), e.Err)
}

// Unwrap returns the reason why the cutover could not continue.
func (e *StoppedError) Unwrap() error { return e.Err }

// jobManager is the part of [*flinkrest.Client] that a cutover needs beyond [preflight.Flink].
type jobManager interface {
	Savepoint(context.Context, flinkrest.SavepointRequest) (string, error)
	SavepointDirectory(context.Context) (string, error)
	Stop(context.Context, flinkrest.SavepointRequest) (string, error)
	StopResult(context.Context, flinkrest.SavepointRequest) (string, error)
	EvidenceAfter(context.Context, flinkrest.Stopped) (flinkrest.Evidence, error)
	Jobs(context.Context) ([]flinkrest.JobSummary, error)
}

// flinkServer returns what the checks ask about the job, or nil without [WithFlink].
func (m *Migration) flinkServer() preflight.Flink {
	if m.flink == nil {
		return nil
	}
	return journaledFlink{m}
}

// journaledFlink answers from the journal's record of a stop where it can. Flink's own answers
// are stale for seconds after a stop, and an application cluster gives none at all.
type journaledFlink struct{ m *Migration }

func (f journaledFlink) Evidence(ctx context.Context, job flinkrest.Job) (flinkrest.Evidence, error) {
	m := f.m
	var stop *journal.Entry
	if past := m.readJournal(ctx); past.StopState == history.StopDone { // otherwise journal/unreadable may block
		stop = past.Stop
	}
	if m.operator != nil {
		return m.ownedEvidence(ctx, job, stop)
	}
	e, err := m.askFlink(ctx, job, stop)
	var resource string
	if _, known := e.Job.Get(); isStopOf(stop, job) {
		resource = stop.Stop.Resource
	} else if known {
		resource = m.clusterConfig(ctx).Deployment().Resource
	}
	if resource != "" {
		e.Owner = &flinkrest.Owner{Resource: resource, State: offsetmap.Absent[flinkrest.OwnerState]()}
	}
	return e, err
}

// isStopOf reports whether a completed stop, which may be nil, is that of the job.
func isStopOf(e *journal.Entry, job flinkrest.Job) bool {
	if e == nil || e.Stop.Job == "" {
		return false
	}
	sameID := job.ID == "" || string(job.ID) == e.Stop.Job
	sameName := job.Name == "" || job.Name == e.Stop.Name
	return sameID && sameName
}

// askFlink asks Flink about the job. stop is the journal's last completed stop, or nil.
func (m *Migration) askFlink(ctx context.Context, job flinkrest.Job, stop *journal.Entry) (e flinkrest.Evidence, _ error) {
	defer m.dropOtherJobs(ctx, &e, stop)
	if !isStopOf(stop, job) {
		return m.flink.Evidence(ctx, job)
	}
	server, ok := m.flink.(jobManager)
	if !ok {
		return m.flink.Evidence(ctx, jobOf(stop.Stop))
	}
	// Flink confirms a savepoint that the user reported, until it forgets the job.
	if s := stop.Stop; !s.IsOwn() && !s.ExitsWithJob && !m.hasExited(ctx, s) {
		if now, err := m.flink.Evidence(ctx, jobOf(s)); err != nil || !now.Job.IsAbsent() {
			return now, err
		}
	}
	return server.EvidenceAfter(ctx, stoppedJob(stop))
}

// stoppedJob returns what the journal has recorded about a job at its stop.
func stoppedJob(e *journal.Entry) flinkrest.Stopped {
	s := e.Stop
	job := flinkrest.Stopped{
		Job:       flinkrest.JobSummary{ID: flinkrest.JobID(s.Job), Name: s.Name, State: flinkrest.Finished, Start: s.Submitted, End: offsetmap.Known(e.At)},
		Server:    flinkrest.Server{Kind: flinkrest.JobManager, FlinkVersion: s.FlinkVersion},
		Savepoint: s.Savepoint, Application: s.Application,
	}
	if s.CancelAt != "" {
		job.Job.State = flinkrest.Canceled
	}
	for id, name := range collect.InOrder(s.Vertices) {
		job.Vertices = append(job.Vertices, flinkrest.Vertex{
			ID: id, Name: name, Inputs: s.Inputs[id], OnlySelects: slices.Contains(s.OnlySelects, id),
		})
	}
	return job
}

// A JobState says whether the Flink job runs. If Running is false and Savepoint is empty, the
// job ended without a savepoint, or its state is not known.
type JobState struct {
	Running bool
	// Job identifies the running job.
	Job flinkrest.Job
	// Savepoint is the location of the savepoint with which the job was stopped.
	Savepoint string
}

// JobState asks the journal and the server of [WithFlink] whether the job runs. It fails if
// a configured server does not answer or does not know the job, or if the job was restarted
// with another id than the configured one.
func (m *Migration) JobState(ctx context.Context) (none JobState, _ error) {
	if m.flink == nil {
		past := m.readJournal(ctx)
		if past.StopState == history.StopDone && !past.ReturnedSinceStop() {
			return JobState{Savepoint: past.Stop.Stop.Savepoint}, nil
		}
		return none, past.Err
	}
	if m.operator != nil {
		if state, _ := m.operator.State(ctx); state.Savepoint != "" { // the evidence reports a failure
			return JobState{Savepoint: state.Savepoint}, nil
		}
	}
	e, err := m.flinkServer().Evidence(ctx, m.flinkJob)
	if errors.Is(e.Checkpoints.Err(), flinkrest.ErrContradiction) { // the job ended between two requests
		e, err = m.flinkServer().Evidence(ctx, m.flinkJob)
	}
	if err != nil {
		return none, err
	}
	job, found := e.Job.Get()
	switch running := valueOf(e.Running()); {
	case found && !job.State.Ended():
		return JobState{Running: true, Job: flinkrest.Job{ID: job.ID, Name: job.Name}}, nil
	case len(running) == 1 && m.flinkJob.ID == "":
		return JobState{Running: true, Job: flinkrest.Job{ID: running[0].ID, Name: running[0].Name}}, nil
	case len(running) == 1:
		return none, hint.Fix(&outcome.RestartedError{OldID: string(m.flinkJob.ID), NewID: string(running[0].ID)},
			"set {set:flink.job} to %s", running[0].ID)
	case e.Job.IsAbsent():
		return none, hint.Fix(fmt.Errorf("the Flink server at %s does not know job %s", e.From, m.selectedJob(ctx)), "correct {set:flink.rest} or {set:flink.job}")
	case !found && m.operator != nil:
		return none, hint.Fix(fmt.Errorf("the state of the job of %s %w: %w", m.operator.Ref, ErrNotKnown, e.Job.Err()),
			"outside Kubernetes, run kubectl port-forward to the JobManager's Service, and set {set:flink.rest}")
	case !found:
		return none, fmt.Errorf("the state of Flink job %s %w: %w", m.flinkJob, ErrNotKnown, e.Job.Err())
	}
	last := m.readJournal(ctx).Stop // an unreadable journal blocks the plan
	canceledByCutover := last != nil && last.Stop.CancelAt != "" && last.Stop.Job == string(job.ID) && last.Stop.Submitted.Equal(job.Start)
	if canceledByCutover && job.State == flinkrest.Canceled {
		return JobState{Savepoint: last.Stop.Savepoint}, nil
	}
	stopped := e.StoppedWithSavepoint()
	if err := stopped.Err(); err != nil {
		return none, fmt.Errorf("job %s has ended, but its final savepoint %w: %w", job.ID, ErrNotKnown, err)
	}
	return JobState{Savepoint: pathOf(stopped)}, nil
}

// pathOf returns the location of a snapshot, or "" if it is not known.
func pathOf(snapshot offsetmap.Fact[flinkrest.CompletedCheckpoint]) string {
	return valueOf(valueOf(snapshot).Path)
}

// TakeTrialSavepoint is [Migration.TakeSavepoint] for a savepoint that only serves the checks. It uses the
// subdirectory flinkmm2-trial, so that all of them can be deleted together.
func (m *Migration) TakeTrialSavepoint(ctx context.Context, job flinkrest.Job, dir string) (string, error) {
	server, dir, err := m.savepointsIn(ctx, dir)
	if err != nil {
		return "", err
	}
	return m.takeSavepoint(ctx, server, job, savepointdir.ForTrials(dir))
}

// TakeSavepoint takes a savepoint of a running job, which keeps running, and returns its
// location. If dir is empty, the cluster's savepoint directory is used. It needs [WithFlink]
// with a [*flinkrest.Client].
func (m *Migration) TakeSavepoint(ctx context.Context, job flinkrest.Job, dir string) (string, error) {
	server, dir, err := m.savepointsIn(ctx, dir)
	if err != nil {
		return "", err
	}
	return m.takeSavepoint(ctx, server, job, dir)
}

func (m *Migration) takeSavepoint(ctx context.Context, server jobManager, job flinkrest.Job, dir string) (string, error) {
	m.log.InfoContext(ctx, LogAct, "name", "savepoint", "connector", m.connector, "plan", "", "detail", "job "+job.String())
	location, err := server.Savepoint(ctx, flinkrest.SavepointRequest{Job: job.ID, Directory: dir})
	if refusal, failed := errors.AsType[*flinkrest.Error](err); failed && (refusal.StatusCode == 0 || refusal.StatusCode == http.StatusMethodNotAllowed) {
		return "", hint.Fix(fmt.Errorf("job %s keeps running, but the request for a trial savepoint did not reach its JobManager: %w", job, err),
			"set {set:flink.rest} to an address at which this program can send POST requests to the JobManager")
	}
	if err != nil {
		return "", hint.Fix(fmt.Errorf("job %s keeps running, but a trial savepoint in %s could not be taken: %w; check that Flink can write to that directory", job, withoutUser(dir), err),
			"to use another directory, set {set:flink.savepointDir}")
	}
	return location, nil
}

// savepointsIn returns the JobManager and the directory for its savepoints.
func (m *Migration) savepointsIn(ctx context.Context, dir string) (jobManager, string, error) {
	server, ok := m.flink.(jobManager)
	if !ok {
		return nil, "", hint.Fix(errors.New("a savepoint of the job is needed: configure Flink's REST API, or give a recent savepoint"), "set {set:flink.rest} or {set:positions.savepoint}")
	}
	if m.operator != nil { // a trial savepoint tests the directory of the final one
		state, _ := m.operator.State(ctx) // flink/operator reports a failure
		dir = state.SavepointDir
	}
	if dir == "" {
		var err error
		if dir, err = server.SavepointDirectory(ctx); err != nil {
			return nil, "", err
		}
	}
	if dir == "" {
		return nil, "", hint.Fix(errors.New("the Flink cluster has no default savepoint directory: give one that Flink can write and this program can read"), "set {set:flink.savepointDir}")
	}
	return server, dir, checkRecordable(dir)
}

// checkRecordable refuses a savepoint location that the journal could store only in redacted form.
func checkRecordable(location string) error {
	if withoutUser(location) != location {
		return hint.Fix(fmt.Errorf("the savepoint location %s contains a user name or password, so the journal cannot store it: use a location without one", withoutUser(location)),
			"set {set:flink.savepointDir}")
	}
	return nil
}

// describeStop returns a new stop of the job that the evidence is about.
func (m *Migration) describeStop(ctx context.Context, e flinkrest.Evidence) *journal.JobStop {
	s := &journal.JobStop{ID: flinkrest.NewTriggerID()}
	job, found := e.Job.Get()
	if !found {
		return s
	}
	server := valueOf(e.Server)
	config := m.clusterConfig(ctx)
	mode := config.Deployment()
	*s = journal.JobStop{
		ID: s.ID, Job: string(job.ID), Name: job.Name, Submitted: job.Start, FlinkVersion: server.FlinkVersion,
		Application: mode.Application, ExitsWithJob: mode.ExitsWithJob, Vertices: map[string]string{}, Inputs: map[string]string{},
	}
	for _, v := range valueOf(e.Vertices) {
		s.Vertices[v.ID] = v.Name
		if v.Inputs != "" {
			s.Inputs[v.ID] = v.Inputs
		}
		if v.OnlySelects {
			s.OnlySelects = append(s.OnlySelects, v.ID)
		}
	}
	if e.Owner != nil {
		s.Resource = e.Owner.Resource
	}
	mayEndWithJob := server.NoSubmission || mayBeInProcess(config)
	if manager, ok := m.flink.(jobManager); ok && !s.Application && mayEndWithJob {
		jobs, err := manager.Jobs(ctx)
		s.Application = err == nil && len(jobs) == 1
	}
	return s
}

// mayBeInProcess reports whether a cluster may run inside the program that has started its job, as with python job.py. Flink
// shows such a cluster like a standalone session. Neither has high availability, so no job outlives its JobManager.
func mayBeInProcess(config flinkrest.Config) bool {
	target := config["execution.target"]
	recovery := cmp.Or(config["high-availability.type"], config["high-availability"], "none")
	return config != nil && (target == "" || target == "local") && strings.EqualFold(recovery, "none")
}

// clusterConfig returns nil if the cluster's configuration cannot be read, because a gateway may hide it.
func (m *Migration) clusterConfig(ctx context.Context) (config flinkrest.Config) {
	if cluster, ok := m.flink.(configured); ok {
		config, _ = cluster.Config(ctx)
	}
	return config
}

// configured is the part of [*flinkrest.Client] that reports the cluster's configuration.
type configured interface {
	Config(context.Context) (flinkrest.Config, error)
}

func jobOf(s *journal.JobStop) flinkrest.Job {
	return flinkrest.Job{ID: flinkrest.JobID(s.Job), Name: s.Name}
}

// sendStop stops the job, or waits for the result of an earlier attempt, and sets s.Savepoint.
// An error wraps ErrNotStopped, ErrJobFailed, ErrOutcomeUnknown or flinkrest.ErrNoSuchStop.
func (c *cutover) sendStop(ctx context.Context, s *journal.JobStop, repeated bool) error {
	m := c.m
	savepoint, err := c.requestStop(ctx, s, repeated)
	savepoint = withoutUser(strings.TrimSpace(savepoint))
	switch failed, jobHasFailed := errors.AsType[*flinkrest.JobFailedError](err); {
	case err == nil && savepoint != "":
		s.Savepoint = savepoint
		return nil
	case jobHasFailed:
		return jobFailed(s, failed.Savepoint, failed)
	case errors.Is(err, flinkrest.ErrSavepointFailed), errors.Is(err, flinkrest.ErrCancelRefused), errors.Is(err, flinkoperator.ErrNotSuspended):
		return m.afterFailedStop(ctx, s, err)
	case errors.Is(err, ErrNotStopped), errors.Is(err, flinkrest.ErrNoSuchStop):
		return err
	case err == nil:
		err = errors.New("no savepoint location was reported")
	}
	if snapshot := m.snapshotOfFailedJob(ctx, jobOf(s)); snapshot != "" {
		return jobFailed(s, snapshot, err)
	}
	where := ""
	if s.CancelAt != "" {
		where = ", which is " + s.CancelAt
	} else if s.REST {
		where = ", which is in " + withoutUser(s.Directory)
	}
	return hint.Fix(fmt.Errorf("%w: the Flink job may have stopped: %w\nRun the cutover again to wait for the result. "+
		"If the job has stopped and Flink no longer answers, the cutover needs the final savepoint%s",
		ErrOutcomeUnknown, err, where), "only if the job has stopped and Flink no longer answers, "+passSavepoint)
}

// requestStop ends the job in the way that s describes, and returns the final savepoint.
func (c *cutover) requestStop(ctx context.Context, s *journal.JobStop, repeated bool) (string, error) {
	m, stopper, job := c.m, c.req.Stopper, jobOf(s)
	server, stops := m.flink.(jobManager)
	canceler, cancels := m.flink.(canceler)
	cancel, suspend := s.CancelAt != "" && cancels, s.Suspend && m.operator != nil
	switch {
	case cancel && repeated:
		return s.CancelAt, canceler.CancelResult(ctx, job.ID)
	case cancel:
		return s.CancelAt, canceler.Cancel(ctx, job.ID, s.ExitsWithJob)
	case s.CancelAt == "" && s.REST && stops:
		return c.stopByREST(ctx, server, s, repeated)
	case suspend && repeated:
		return m.operator.AwaitSuspend(ctx)
	case suspend:
		return m.operator.Suspend(ctx, job.ID)
	case s.IsOwn() || stopper == nil:
		return "", errors.New("the way in which the stop was begun is no longer configured")
	}
	return stopper.Stop(ctx, StopRequest{ID: s.ID, Job: job, Repeated: repeated, ClusterExits: s.ExitsWithJob})
}

// stopByREST stops the job through Flink's REST API. A cluster that ends with its job may exit without an
// answer, so the retries begin only if the stop's own directory has no savepoint.
func (c *cutover) stopByREST(ctx context.Context, server jobManager, s *journal.JobStop, repeated bool) (string, error) {
	req := flinkrest.SavepointRequest{Job: flinkrest.JobID(s.Job), Directory: s.Directory, TriggerID: s.ID, FlinkVersion: s.FlinkVersion}
	send := server.Stop
	if repeated {
		send = server.StopResult
	}
	if !s.Application {
		return send(ctx, req)
	}
	isUnanswered := func(err error) bool {
		_, failed := errors.AsType[*flinkrest.Error](err)
		return failed && !errors.Is(err, flinkrest.ErrSavepointFailed)
	}
	savepoint, err := send(restapi.WithoutRetries(ctx), req)
	if !isUnanswered(err) {
		return savepoint, err
	}
	if found := c.leftBehind(ctx, s); found != "" {
		return found, nil
	}
	if hasNoTriggerID := (flinkrest.Server{FlinkVersion: s.FlinkVersion}).Before(1, 15); hasNoTriggerID {
		send = server.StopResult // a second stop would make both fail
	}
	savepoint, err = send(ctx, req)
	if !isUnanswered(err) {
		return savepoint, err
	}
	if found := c.leftBehind(ctx, s); found != "" {
		return found, nil
	}
	return "", err
}

// leftBehind returns the only complete savepoint in a stop's own directory, if the cluster has exited.
// An application cluster reports the location only once.
func (c *cutover) leftBehind(ctx context.Context, s *journal.JobStop) string {
	_, err := c.req.Read(ctx, s.Directory)
	found := savepointdir.SavepointsIn(err)
	if len(found) != 1 || !c.m.hasExited(ctx, s) || ctx.Err() != nil {
		return ""
	}
	return s.Directory + "/" + found[0]
}
