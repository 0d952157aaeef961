package flinkrest

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ErrSavepointFailed means that Flink refused a savepoint or reported that it failed. The job
// was not stopped, although it may have restarted. Any other error leaves the outcome unknown.
var ErrSavepointFailed = errors.New("the savepoint failed")

// ErrNoSuchStop means that a job is running, and Flink knows no stop with the trigger id.
var ErrNoSuchStop = errors.New("the stop request has not reached Flink")

// A SavepointRequest asks for a savepoint of a running job.
type SavepointRequest struct {
	Job JobID
	// Directory is where Flink creates the savepoint. By default, the cluster's savepoint
	// directory is used.
	Directory string
	// TriggerID identifies a stop: see [NewTriggerID]. Flink ignores a request that repeats
	// an id. [Client.Stop] requires it, and [Client.Savepoint] does not use it.
	TriggerID string
}

// NewTriggerID returns a random id for [SavepointRequest.TriggerID].
func NewTriggerID() string {
	var id [16]byte
	_, _ = rand.Read(id[:]) // never returns an error
	return hex.EncodeToString(id[:])
}

// Savepoint takes a savepoint while the job keeps running, and returns its location.
func (c *Client) Savepoint(ctx context.Context, req SavepointRequest) (string, error) {
	trigger, err := c.trigger(ctx, req.Job, "/savepoints", struct {
		Directory string `json:"target-directory,omitempty"`
		Cancel    bool   `json:"cancel-job"`
	}{Directory: req.Directory})
	if err != nil {
		return "", err
	}
	return c.awaitSavepoint(ctx, req.Job, trigger)
}

// Stop stops a job with a savepoint, and returns the savepoint's location once the job has
// finished. It needs Flink 1.15 or later.
//
// Two different stops of one job make both fail, and restart the job. Store the request before
// you call Stop, and repeat the same request after any error other than [ErrSavepointFailed].
// Stop then returns the result of the first request, if Flink received it.
//
// An application cluster exits as soon as the result has been read. Store the location at once.
func (c *Client) Stop(ctx context.Context, req SavepointRequest) (string, error) {
	if location, err := c.StopResult(ctx, req); !errors.Is(err, ErrNoSuchStop) {
		return location, err
	}
	if _, err := c.trigger(ctx, req.Job, "/stop", struct {
		Directory string `json:"targetDirectory,omitempty"`
		TriggerID string `json:"triggerId"`
		Drain     bool   `json:"drain"`
	}{Directory: req.Directory, TriggerID: req.TriggerID}); err != nil {
		return "", err
	}
	return c.awaitSavepoint(ctx, req.Job, req.TriggerID)
}

// StopResult waits for the result of an earlier [Client.Stop], and sends no stop itself. It
// returns [ErrNoSuchStop] if there is nothing to wait for.
func (c *Client) StopResult(ctx context.Context, req SavepointRequest) (string, error) {
	if _, err := ParseJobID(req.TriggerID); err != nil { // both have 32 hex digits
		return "", fmt.Errorf("the trigger id %q is not 32 hex digits", req.TriggerID)
	}
	location, err := c.awaitSavepoint(ctx, req.Job, req.TriggerID)
	if e, ok := errors.AsType[*Error](err); !ok || e.StatusCode != http.StatusNotFound {
		return location, err
	}
	// Flink never received the request, or has forgotten its result after five minutes.
	jobs, err := c.Jobs(ctx)
	if err != nil {
		return "", err
	}
	listed, _ := Job{ID: req.Job}.pick(jobs)
	if job, ok := listed.Get(); ok && !job.State.Ended() {
		return "", ErrNoSuchStop
	}
	return c.stoppedAt(ctx, req.Job)
}

// stoppedAt returns the savepoint of a job that has already ended.
func (c *Client) stoppedAt(ctx context.Context, id JobID) (string, error) {
	e, err := c.Evidence(ctx, Job{ID: id})
	if err != nil {
		return "", err
	}
	stopped := e.StoppedWithSavepoint()
	savepoint, _ := stopped.Get()
	if path, ok := savepoint.Path.Get(); ok {
		return path, nil
	}
	if stopped.IsAbsent() {
		return "", fmt.Errorf("job %s has ended without a stop with savepoint", id)
	}
	return "", fmt.Errorf("the savepoint of job %s is not known: %w", id, reason(stopped))
}

// trigger starts a savepoint operation, and returns its id.
func (c *Client) trigger(ctx context.Context, id JobID, below string, request any) (string, error) {
	if _, err := ParseJobID(string(id)); err != nil {
		return "", err
	}
	body, err := json.Marshal(request)
	if err != nil {
		return "", err
	}
	var out struct {
		ID string `json:"request-id"`
	}
	err = c.send(ctx, http.MethodPost, "/jobs/"+string(id)+below, body, &out, func() error {
		if _, err := ParseJobID(out.ID); err != nil {
			return errors.New(`the response has no valid "request-id"`)
		}
		return nil
	})
	// After a retry, the first attempt may still have arrived.
	if e, ok := errors.AsType[*Error](err); ok && e.StatusCode/100 == 4 && e.Attempts == 1 {
		return "", fmt.Errorf("%w: %w", ErrSavepointFailed, err)
	}
	return out.ID, err
}

// awaitSavepoint polls a savepoint operation until it has completed.
func (c *Client) awaitSavepoint(ctx context.Context, id JobID, trigger string) (string, error) {
	for began := c.clock.Now(); ; {
		var out struct {
			Status struct {
				ID string `json:"id"`
			} `json:"status"`
			Operation struct {
				Location string `json:"location"`
				Failure  *struct {
					Trace string `json:"stack-trace"`
				} `json:"failure-cause"`
			} `json:"operation"`
		}
		err := c.getJob(ctx, id, "/savepoints/"+trigger, &out, func() error {
			if out.Status.ID != "IN_PROGRESS" && out.Operation.Location == "" && out.Operation.Failure == nil {
				return errors.New("the response has neither a savepoint location nor a failure")
			}
			return nil
		})
		switch {
		case err != nil:
			return "", err
		case out.Operation.Failure != nil: // Flink reports a failure as COMPLETED too
			return "", fmt.Errorf("%w: %s", ErrSavepointFailed, causes(c.scrub(out.Operation.Failure.Trace)))
		case out.Operation.Location != "":
			return out.Operation.Location, nil
		}
		// Polling adds at most a tenth to the time that the savepoint takes.
		pause := min(max(c.clock.Now().Sub(began)/10, 10*time.Millisecond), time.Second)
		if err := c.clock.Sleep(ctx, pause); err != nil {
			return "", err
		}
	}
}

// causes returns the first line of a Java stack trace, and its root cause.
func causes(trace string) string {
	const cause = "\nCaused by: "
	text := firstLine(trace)
	if i := strings.LastIndex(trace, cause); i >= 0 {
		text = strings.TrimSuffix(text, ".") + ": " + firstLine(trace[i+len(cause):])
	}
	return text
}

// A Stopped describes a job whose stop with savepoint has completed. The caller fills it in
// from the [Evidence] before the stop, and from the result of the stop.
type Stopped struct {
	Job       JobSummary
	Server    Server
	Vertices  []Vertex
	Savepoint string
	// Application is true if the cluster exits when its only job has ended.
	Application bool
}

// UnknownCheckpoint is the [CompletedCheckpoint.ID] of a savepoint that is known only by its path.
const UnknownCheckpoint = -1

// EvidenceAfter is like [Client.Evidence] for a job whose stop has completed. It does not wait
// for Flink's cache, and it works after an application cluster has exited. It requests only the
// list of jobs, to find out whether the job has been started again.
func (c *Client) EvidenceAfter(ctx context.Context, s Stopped) (Evidence, error) {
	job := Job{ID: s.Job.ID, Name: s.Job.Name}
	jobs, err := c.jobsAfter(ctx, s)
	listed, others := job.pick(jobs)
	now, known := listed.Get()
	if known && (now.State != Finished || !now.Start.Equal(s.Job.Start)) { // a restored job can keep its id
		return c.Evidence(ctx, job)
	}
	if err != nil {
		others = offsetmap.NotKnown[[]JobSummary](err)
	}
	if !known {
		now = s.Job
	}
	return Evidence{
		From: c.base, At: c.clock.Now(), Server: offsetmap.Known(s.Server), Job: offsetmap.Known(now), Namesakes: others,
		Vertices: offsetmap.Known(s.Vertices),
		Checkpoints: offsetmap.Known(Checkpoints{
			Savepoint: offsetmap.Known(CompletedCheckpoint{ID: UnknownCheckpoint, Type: SyncSavepoint, IsSavepoint: true, Path: offsetmap.Known(s.Savepoint)}),
			Completed: offsetmap.Absent[CompletedCheckpoint](),
		}),
	}, nil
}

// exitsWithin is how long an application cluster may take to exit after its job has finished.
const exitsWithin = time.Minute

// jobsAfter lists the jobs. An application cluster has none if it refuses connections, or if it
// fails to answer while it is exiting. A later failure may come from a restarted cluster.
func (c *Client) jobsAfter(ctx context.Context, s Stopped) ([]JobSummary, error) {
	if !s.Application {
		return c.Jobs(ctx)
	}
	once := *c
	once.retry.Budget = -1
	brief, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	jobs, err := once.Jobs(brief)
	end, _ := s.Job.End.Get()
	dial, failed := errors.AsType[*net.OpError](err)
	gone := failed && dial.Op == "dial" || c.clock.Now().Sub(end) < exitsWithin && !errors.Is(err, ErrUnauthorized)
	if gone && ctx.Err() == nil {
		return jobs, nil
	}
	return jobs, err
}
