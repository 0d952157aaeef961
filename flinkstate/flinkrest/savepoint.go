package flinkrest

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/flink/yarn"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ErrSavepointFailed means that Flink refused a savepoint or reported that it failed. The job
// was not stopped, although it may have restarted. Any other error leaves the outcome unknown.
var ErrSavepointFailed = errors.New("the savepoint failed")

// A SavepointRequest asks for a savepoint of a running job.
type SavepointRequest struct {
	Job JobID
	// Directory is where Flink creates the savepoint. By default, the cluster's savepoint
	// directory is used.
	Directory string
	// TriggerID identifies a stop: see [NewTriggerID]. Flink ignores a request that repeats
	// an id. [Client.Stop] requires it, and [Client.Savepoint] does not use it.
	TriggerID string
	// FlinkVersion is [Server.FlinkVersion]. A stop needs it before Flink 1.15, which has no trigger ids.
	FlinkVersion string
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

// trigger starts a savepoint operation, and returns its id.
func (c *Client) trigger(ctx context.Context, id JobID, below string, request any) (string, error) {
	if _, err := ParseJobID(string(id)); err != nil {
		return "", err
	}
	var out struct {
		ID string `json:"request-id"`
	}
	err := c.send(ctx, http.MethodPost, "/jobs/"+string(id)+below, request, &out, func() error {
		if _, err := ParseJobID(out.ID); err != nil {
			return errors.New(`the response has no valid "request-id"`)
		}
		return nil
	})
	if isRefusal(err) {
		return "", fmt.Errorf("%w: %w", ErrSavepointFailed, err)
	}
	return out.ID, err
}

// isRefusal reports whether a request is certain to have had no effect. After a retry, the first
// attempt may still have arrived.
func isRefusal(err error) bool {
	e, ok := errors.AsType[*Error](err)
	if !ok || e.Attempts != 1 {
		return false
	}
	return e.StatusCode/100 == 4 || errors.Is(err, yarn.ErrWithheld)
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
			trace := c.scrub(out.Operation.Failure.Trace)
			return "", cmp.Or(FindJobFailure(trace), fmt.Errorf("%w: %s", ErrSavepointFailed, causes(trace)))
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
	if _, last, found := strings.CutLast(trace, cause); found {
		text = strings.TrimSuffix(text, ".") + ": " + firstLine(last)
	}
	return text
}

// A Stopped describes a job whose stop with savepoint has completed. The caller fills it in
// from the [Evidence] before the stop, and from the result of the stop. If the state of Job is
// [Canceled], the job was canceled after Savepoint.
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
	listed, others := job.pick(c.jobsAfter(ctx, s))
	now, known := listed.Get()
	if known && (now.State != cmp.Or(s.Job.State, Finished) || !now.Start.Equal(s.Job.Start)) { // a restored job can keep its id
		return c.Evidence(ctx, job)
	}
	if known {
		s.Job = now
	}
	e := s.Evidence(c.base, c.clock.Now())
	e.Namesakes = others
	return e, nil
}

// Evidence returns the evidence about a stopped job whose cluster is known to have no other job.
func (s Stopped) Evidence(from string, at time.Time) Evidence {
	kind := SyncSavepoint
	if s.Job.State == Canceled {
		kind = Savepoint
	}
	return Evidence{
		From: from, At: at, Server: offsetmap.Known(s.Server), Job: offsetmap.Known(s.Job), Namesakes: offsetmap.Known([]JobSummary{}),
		Vertices: offsetmap.Known(s.Vertices),
		Checkpoints: offsetmap.Known(Checkpoints{
			Savepoint: offsetmap.Known(CompletedCheckpoint{ID: UnknownCheckpoint, Type: kind, IsSavepoint: true, Path: offsetmap.Known(s.Savepoint)}),
			Completed: offsetmap.Absent[CompletedCheckpoint](),
		}),
	}
}

// exitsWithin is how long an application cluster may take to exit after its job has finished.
const exitsWithin = time.Minute

// jobsAfter lists the jobs. An application cluster that has exited has none. While it exits, it may
// fail in any way.
func (c *Client) jobsAfter(ctx context.Context, s Stopped) ([]JobSummary, error) {
	if !s.Application {
		return c.Jobs(ctx)
	}
	end, _ := s.Job.End.Get()
	asking, exiting := ctx, c.clock.Now().Sub(end) < exitsWithin
	if exiting {
		var cancel context.CancelFunc
		asking, cancel = context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
	}
	jobs, err := c.withBudget(-1).Jobs(asking)
	if ctx.Err() == nil && (hasExited(err) || exiting && !errors.Is(err, ErrUnauthorized)) {
		return jobs, nil
	}
	return jobs, err
}

// hasExited reports whether an error shows that no JobManager is at the address: the address is dead,
// or a proxy answers for it. A JobManager that is slow, or that elects a leader, still exists.
func hasExited(err error) bool {
	e, failed := errors.AsType[*Error](err)
	if !failed || errors.Is(err, yarn.ErrStarting) {
		return false
	}
	timeout, _ := errors.AsType[net.Error](err)
	hungUp := errors.Is(err, ErrNoAnswer) && (timeout == nil || !timeout.Timeout())
	return hungUp || errors.Is(err, ErrUnreachable) || e.StatusCode == http.StatusNotFound || errors.Is(err, ErrNotReady) && !strings.Contains(e.Message, "leader election")
}
