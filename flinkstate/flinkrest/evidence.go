package flinkrest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Job selects a job by id, by name or by both. If both are set, they must refer to
// the same job.
type Job struct {
	ID   JobID
	Name string
}

// Check returns [ErrJobID] if the id is invalid, and another error if both the id and
// the name are empty.
func (job Job) Check() error {
	if job.ID == "" && job.Name == "" {
		return errors.New("no Flink job was specified: give a job id or a job name")
	}
	if job.ID == "" {
		return nil
	}
	_, err := ParseJobID(string(job.ID))
	return err
}

// String returns the id, the name in quotes, or both.
func (job Job) String() string {
	switch {
	case job.Name == "":
		return string(job.ID)
	case job.ID == "":
		return strconv.Quote(job.Name)
	default:
		return fmt.Sprintf("%s (%q)", job.ID, job.Name)
	}
}

// ServerKind is the type of a Flink server.
type ServerKind string

const (
	// JobManager knows the running and recently ended jobs of its cluster.
	JobManager ServerKind = "jobmanager"
	// HistoryServer knows the jobs that ended and were archived.
	HistoryServer ServerKind = "history-server"
	// UnknownServer is an older Flink server that reports neither its type nor any task
	// managers.
	UnknownServer ServerKind = ""
)

// Server describes the Flink server at the base URL.
type Server struct {
	Kind ServerKind
	// FlinkVersion is the reported version, such as "1.20.5".
	FlinkVersion string
	// Refresh is the maximum age of a cached response about a job.
	Refresh time.Duration
	// NoSubmission is true if the server does not accept new jobs, as in application mode.
	NoSubmission bool
}

// Before reports whether the server is known to run a Flink version before major.minor.
func (s Server) Before(major, minor int) bool {
	var a, b int
	_, err := fmt.Sscanf(s.FlinkVersion, "%d.%d", &a, &b)
	return err == nil && (a < major || a == major && b < minor)
}

// Evidence holds what a Flink server reports about a job. A value that could not be determined
// has an error that says why.
type Evidence struct {
	// From names the server, without credentials.
	From string
	// At is the time of the last response, by the client's clock.
	At     time.Time
	Server offsetmap.Fact[Server]
	// Job is absent if the server knows no such job, which does not prove that the job
	// has ended. If several jobs have the name, Job is unknown with an
	// [*AmbiguousError].
	Job offsetmap.Fact[JobSummary]
	// Namesakes lists the other jobs with the same name, newest first. They may be
	// restored or restarted runs with a new id. A known empty list means that the
	// server has no such job. If the requested id and name do not match, the job with
	// that id is listed here, so that [Evidence.Running] still considers it.
	Namesakes offsetmap.Fact[[]JobSummary]

	// Vertices and the following facts are absent if Job is absent.
	Vertices         offsetmap.Fact[[]Vertex]
	Checkpoints      offsetmap.Fact[Checkpoints]
	CheckpointConfig offsetmap.Fact[CheckpointConfig]
	// RestartStrategy is Flink's description of the strategy, such as "Restart
	// deactivated.". It may say only that the cluster's default applies.
	RestartStrategy offsetmap.Fact[string]

	// Owner is nil unless the Flink Kubernetes Operator is known to own the job. [Client.Evidence] does
	// not set it.
	Owner *Owner
}

// Running returns the jobs with this name that have not ended, including the requested
// job. Only a known, empty list shows that none is running.
//
// The result is unknown if the job list could not be read, if a job's state is neither
// [State.Alive] nor [State.Ended], or if the server may be a history server.
func (e Evidence) Running() offsetmap.Fact[[]JobSummary] { return fact(e.running()) }

func (e Evidence) running() ([]JobSummary, error) {
	server, ok := e.Server.Get()
	if !ok {
		return nil, fmt.Errorf("cannot tell whether the server is a JobManager: %w", reason(e.Server))
	}
	switch server.Kind {
	case JobManager:
	case HistoryServer:
		return nil, errors.New("a history server does not list running jobs")
	default:
		return nil, errors.New("the server may be a history server, which does not list running jobs")
	}
	all, ok := e.Namesakes.Get()
	if !ok {
		return nil, fmt.Errorf("other jobs with the same name: %w", reason(e.Namesakes))
	}
	job, ok := e.Job.Get()
	switch {
	case ok:
		all = append([]JobSummary{job}, all...)
	case !e.Job.IsAbsent() && !errors.Is(e.Job.Err(), ErrAmbiguous):
		return nil, e.Job.Err()
	}
	running := []JobSummary{}
	for _, j := range all {
		switch {
		case j.State.Alive():
			running = append(running, j)
		case !j.State.Ended():
			return nil, fmt.Errorf("job %s is %s, so it is not known whether the job has ended", j.ID, j.State)
		}
	}
	return running, nil
}

// StoppedWithSavepoint returns the savepoint with which the job was stopped. The result
// is:
//
//   - known if the job is FINISHED and its latest checkpoint is the savepoint of a
//     stop.
//   - absent if the job is running or ended in another way. It may have been canceled
//     (even after a savepoint), failed, or reached the end of its input.
//   - unknown in all other cases, in particular if the server does not know the job.
//
// From a history server, the result describes the archived run, which may not be the
// latest run with that id.
func (e Evidence) StoppedWithSavepoint() offsetmap.Fact[CompletedCheckpoint] {
	notKnown := offsetmap.NotKnown[CompletedCheckpoint]
	job, ok := e.Job.Get()
	switch {
	case !ok:
		return notKnown(reason(e.Job))
	case job.State.Alive(), job.State == Canceled, job.State == Failed:
		return offsetmap.Absent[CompletedCheckpoint]()
	case job.State != Finished:
		return notKnown(fmt.Errorf("the job is %s", job.State))
	}
	cp, ok := e.Checkpoints.Get()
	if !ok {
		return notKnown(reason(e.Checkpoints))
	}
	savepoint, ok := cp.Savepoint.Get()
	completed, hasCompleted := cp.Completed.Get()
	switch {
	case cp.Savepoint.IsAbsent():
		return offsetmap.Absent[CompletedCheckpoint]()
	case !ok:
		return notKnown(cp.Savepoint.Err())
	case cp.Completed.Err() != nil:
		return notKnown(cp.Completed.Err())
	case hasCompleted && completed.ID > savepoint.ID:
		// The job kept running after that savepoint. A stop can fail after its
		// savepoint is complete.
		return offsetmap.Absent[CompletedCheckpoint]()
	case savepoint.Type == "":
		return notKnown(errors.New("this Flink version does not report whether the savepoint was taken by a stop with savepoint"))
	case savepoint.Type != SyncSavepoint:
		return offsetmap.Absent[CompletedCheckpoint]()
	default:
		return offsetmap.Known(savepoint)
	}
}

// reason says why a fact has no value, whether it is unknown or absent.
func reason[T any](f offsetmap.Fact[T]) error { return cmp.Or(f.Err(), ErrJobNotFound) }

// maxRefresh limits the wait for a server's cache to expire.
const maxRefresh = time.Minute

// Evidence collects what the server reports about a job, in about six requests. If the job ended
// within the server's refresh interval, Evidence waits for one interval. The only error
// is that of [Job.Check]. Other failures are recorded in the fields of the [Evidence].
func (c *Client) Evidence(ctx context.Context, job Job) (Evidence, error) {
	if err := job.Check(); err != nil {
		return Evidence{}, err
	}
	job.ID = JobID(strings.ToLower(string(job.ID)))
	e := Evidence{From: c.base, Server: fact(c.Server(ctx))}
	var jobs []JobSummary
	err := e.Server.Err()
	// After these two errors, further requests would only repeat the same retries and fail too.
	if !errors.Is(err, ErrUnreachable) && !errors.Is(err, ErrUnauthorized) {
		jobs, err = c.Jobs(ctx)
	}
	e.Job, e.Namesakes = job.pick(jobs, err)
	if listed, ok := e.Job.Get(); ok {
		c.details(ctx, &e, listed)
		c.rereadJobs(ctx, &e, job, listed)
	} else {
		err := e.Job.Err()
		setNoValue(&e.Vertices, err)
		setNoValue(&e.Checkpoints, err)
		setNoValue(&e.CheckpointConfig, err)
		setNoValue(&e.RestartStrategy, err)
	}
	e.At = c.clock.Now()
	return e, nil
}

// pick finds the job in the list, and the other jobs with its name. It does not choose
// between jobs that share a name, because only the user knows which one wrote the
// savepoint. If the list could not be read, err makes both results unknown.
func (job Job) pick(jobs []JobSummary, err error) (offsetmap.Fact[JobSummary], offsetmap.Fact[[]JobSummary]) {
	if err != nil {
		return offsetmap.NotKnown[JobSummary](err), offsetmap.NotKnown[[]JobSummary](err)
	}
	name := job.Name
	var found []JobSummary
	for _, j := range jobs {
		if job.ID == j.ID || job.ID == "" && j.Name == name {
			found = append(found, j)
		}
	}
	if name == "" && len(found) == 1 {
		name = found[0].Name
	}
	if name == "" {
		// Without the job its name is not known either.
		return offsetmap.Absent[JobSummary](), offsetmap.NotKnown[[]JobSummary](fmt.Errorf("%w: %s; no job name was given", ErrJobNotFound, job.ID))
	}
	others := []JobSummary{}
	for _, j := range jobs {
		if found := len(found) == 1 && j.ID == found[0].ID; found != (j.Name == name) {
			others = append(others, j)
		}
	}
	namesakes := offsetmap.Known(others)
	switch {
	case len(found) == 0:
		return offsetmap.Absent[JobSummary](), namesakes
	case len(found) > 1:
		return offsetmap.NotKnown[JobSummary](&AmbiguousError{Name: name, Jobs: found}), namesakes
	case found[0].Name != name:
		return offsetmap.NotKnown[JobSummary](fmt.Errorf("%w: job %s has the name %q, not %q", ErrContradiction, found[0].ID, found[0].Name, name)), namesakes
	default:
		return offsetmap.Known(found[0]), namesakes
	}
}

// details fills in the facts that are requested by job id.
func (c *Client) details(ctx context.Context, e *Evidence, listed JobSummary) {
	d, err := c.settled(ctx, e, listed)
	if err != nil {
		setNoValue(&e.Vertices, err)
		setNoValue(&e.Checkpoints, err)
	} else {
		e.Vertices = offsetmap.Known(d.Vertices)
		e.Checkpoints = factAt(c.Checkpoints(ctx, listed.ID))
	}
	e.CheckpointConfig = factAt(c.CheckpointConfig(ctx, listed.ID))
	e.RestartStrategy = c.restartStrategy(ctx, listed.ID)
}

// settled returns job details that are not older than the end of the job. When it
// returns, all responses cached before the end have expired.
func (c *Client) settled(ctx context.Context, e *Evidence, listed JobSummary) (*JobDetails, error) {
	d, err := c.Job(ctx, listed.ID)
	if err != nil || !listed.State.Ended() {
		return d, err
	}
	server, ok := e.Server.Get()
	switch {
	case !ok:
		return nil, fmt.Errorf("cannot tell how old the cached data for job %s is: %w", listed.ID, e.Server.Err())
	case server.Kind == HistoryServer:
		// An archive is made once, at the end.
	case server.Refresh > maxRefresh:
		return nil, fmt.Errorf("the cached data for job %s may be %s old, which exceeds the maximum wait (%s)", listed.ID, server.Refresh, maxRefresh)
	default:
		if end, ok := d.End.Get(); !ok || d.now.Sub(end) <= server.Refresh {
			// The wait starts after the list showed the end, so older cache entries
			// expire regardless of the server's clock.
			if err := c.clock.Sleep(ctx, server.Refresh+100*time.Millisecond); err != nil {
				return nil, fmt.Errorf("waiting for the server to refresh its cached data for job %s: %w", listed.ID, err)
			}
			if d, err = c.Job(ctx, listed.ID); err != nil {
				return nil, err
			}
		}
	}
	if d.State != listed.State {
		return nil, fmt.Errorf("%w: job %s is %s in the list of jobs and %s in its details", ErrContradiction, listed.ID, listed.State, d.State)
	}
	return d, nil
}

// rereadJobs rereads the job list at the end, to detect a job that started or ended in the
// meantime.
func (c *Client) rereadJobs(ctx context.Context, e *Evidence, job Job, listed JobSummary) {
	jobs, err := c.Jobs(ctx)
	// Select by id now, so that a new job with the same name goes into Namesakes.
	e.Job, e.Namesakes = Job{ID: listed.ID, Name: job.Name}.pick(jobs, err)
	if err != nil {
		return
	}
	if now, ok := e.Job.Get(); !ok || now.State.Ended() != listed.State.Ended() {
		err := fmt.Errorf("%w: job %s was %s and changed while it was being read: try again", ErrContradiction, listed.ID, listed.State)
		setNoValue(&e.Vertices, err)
		setNoValue(&e.Checkpoints, err)
	}
}

// Server returns the type, version and refresh interval of the server.
func (c *Client) Server(ctx context.Context) (Server, error) {
	var out struct {
		Version  string `json:"flink-version"`
		Refresh  *int64 `json:"refresh-interval"`
		Features struct {
			History *bool `json:"web-history"`
			Submit  *bool `json:"web-submit"`
		} `json:"features"`
	}
	var s Server
	err := c.get(ctx, "/config", &out, func() error {
		switch {
		case out.Version == "" || out.Refresh == nil:
			return errors.New(`the response has no "flink-version" and "refresh-interval"`)
		case *out.Refresh < 0 || *out.Refresh > int64(24*time.Hour/time.Millisecond):
			return fmt.Errorf("invalid refresh interval of %d ms", *out.Refresh)
		}
		s.FlinkVersion = plainText(out.Version)
		s.Refresh = time.Duration(*out.Refresh) * time.Millisecond
		return nil
	})
	switch {
	case err != nil:
		return Server{}, err
	case out.Features.History == nil:
		s.Kind, err = c.olderKind(ctx)
	case *out.Features.History:
		s.Kind = HistoryServer
	default:
		s.Kind = JobManager
	}
	s.NoSubmission = s.Kind == JobManager && out.Features.Submit != nil && !*out.Features.Submit
	return s, err
}

// olderKind recognizes an older JobManager by its task managers. A history server lists
// none.
func (c *Client) olderKind(ctx context.Context) (ServerKind, error) {
	var out struct {
		TaskManagers []struct{} `json:"taskmanagers"`
	}
	err := c.get(ctx, "/taskmanagers", &out, func() error {
		if out.TaskManagers == nil {
			return errors.New(`it has no "taskmanagers"`)
		}
		return nil
	})
	if e, ok := errors.AsType[*Error](err); ok && e.StatusCode == http.StatusNotFound {
		return UnknownServer, nil
	}
	if err != nil {
		return UnknownServer, err
	}
	return JobManager, nil
}

func factAt[T any](v *T, err error) offsetmap.Fact[T] {
	if err != nil {
		return offsetmap.NotKnown[T](err)
	}
	return offsetmap.Known(*v)
}

func fact[T any](v T, err error) offsetmap.Fact[T] { return factAt(&v, err) }

// setNoValue makes a fact unknown because of err, or absent if err is nil.
func setNoValue[T any](f *offsetmap.Fact[T], err error) {
	*f = offsetmap.Absent[T]()
	if err != nil {
		*f = offsetmap.NotKnown[T](err)
	}
}
