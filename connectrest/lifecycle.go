package connectrest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// Stop requests state STOPPED (KIP-875) and returns when the worker has accepted the
// request. Tasks may keep running for a moment: see [Client.AwaitStopped]. Stop
// succeeds if the connector is already stopped.
func (c *Client) Stop(ctx context.Context, name string) error {
	seen := c.stateSeen(name, StateStopped)
	r := request{method: http.MethodPut, needs: featureStop}.on(name, "stop")
	return c.settle(ctx, 2*stopsInReadBack, r, func(ctx context.Context, within time.Duration) error { return seen(ctx, within/stopsInReadBack) })
}

// stopsInReadBack is how often a stop is sent within one read-back period. The
// connector keeps copying until a stop arrives, and a worker that has just lost its
// leader rejects stops for only a few seconds.
const stopsInReadBack = 6

// Pause requests state PAUSED and returns when the worker has accepted the request. A
// paused connector keeps its tasks, so its offsets cannot be altered: use [Client.Stop]
// for that. Pause also moves a STOPPED connector to PAUSED.
func (c *Client) Pause(ctx context.Context, name string) error {
	return c.settle(ctx, 2, request{method: http.MethodPut}.on(name, "pause"), c.stateSeen(name, StatePaused))
}

// Resume requests state RUNNING and returns when the worker has accepted the request.
// Use [Client.Status] to see the result.
//
// The request is retried only if no connection was made. If the response is lost,
// Resume reads the status. If the status does not show a start, Resume returns
// [ErrOutcomeUnknown], and the connector may still start later.
func (c *Client) Resume(ctx context.Context, name string) error {
	// Only these states show that the connector was resumed. Tasks are no evidence: a PAUSED
	// connector keeps them, and they remain briefly after a stop. RESTARTING is no evidence either,
	// because a restart also sets it on a STOPPED connector.
	seen := c.stateSeen(name, StateRunning, StateFailed)
	return c.settle(ctx, 1, request{method: http.MethodPut, once: true, noReadBack: true}.on(name, "resume"), seen)
}

// stateSeen is the read-back of a change of state, which is asynchronous.
func (c *Client) stateSeen(name string, states ...State) func(context.Context, time.Duration) error {
	return func(ctx context.Context, within time.Duration) error {
		last, err := c.pollStatus(ctx, name, within, func(_ context.Context, s Status) (bool, error) {
			return slices.Contains(states, s.Connector.State), nil
		})
		if errors.Is(err, errExpired) && last.Connector.State != "" {
			return fmt.Errorf("%w: the state is %s", errNotSeen, last.Connector.State)
		}
		return err
	}
}

// pollStatus polls a connector's status until done reports true. It returns the last status that it has read.
func (c *Client) pollStatus(
	ctx context.Context, name string, within time.Duration, done func(context.Context, Status) (bool, error),
) (last Status, err error) {
	err = c.poll(ctx, within, func(ctx context.Context) (bool, error) {
		s, err := c.withoutRetries().Status(ctx, name)
		if err != nil {
			return false, err
		}
		last = s
		return done(ctx, s)
	})
	return last, err
}

// Delete deletes a connector. Its offsets remain, and a new connector with the same
// name resumes from them. To remove the offsets, call [Client.ResetOffsets] before
// Delete.
func (c *Client) Delete(ctx context.Context, name string) error {
	lost := false
	err := c.settle(ctx, 2, request{method: http.MethodDelete}.on(name), func(ctx context.Context, within time.Duration) error {
		lost = true
		return c.absenceSeen(ctx, name, within)
	})
	if lost && errors.Is(err, ErrNotFound) {
		// The first request, whose response was lost, deleted the connector.
		return nil
	}
	return err
}

func (c *Client) absenceSeen(ctx context.Context, name string, within time.Duration) error {
	seen := false
	err := c.poll(ctx, within, func(ctx context.Context) (bool, error) {
		_, err := c.withoutRetries().Connector(ctx, name)
		if errors.Is(err, ErrNotFound) {
			return true, nil
		}
		seen = seen || err == nil
		return false, err
	})
	if errors.Is(err, errExpired) && seen {
		return fmt.Errorf("%w: the connector still exists", errNotSeen)
	}
	return err
}

// ResetActiveTopics clears the list of [Client.ActiveTopics]. It returns
// [ErrUnsupported] if the worker does not allow the reset.
func (c *Client) ResetActiveTopics(ctx context.Context, name string) error {
	return c.settle(ctx, 2, request{method: http.MethodPut}.on(name, "topics", "reset"), func(ctx context.Context, _ time.Duration) error {
		topics, err := c.ActiveTopics(ctx, name)
		if err == nil && len(topics) > 0 {
			err = fmt.Errorf("%w: %s still listed", errNotSeen, english.Phrase(len(topics), "topic is", "topics are"))
		}
		return err
	})
}

// A RestartRequest selects what [Client.Restart] restarts. The zero value restarts only
// the connector, in any state.
type RestartRequest struct {
	// IncludeTasks restarts the tasks too.
	IncludeTasks bool
	// OnlyFailed restarts only what is FAILED.
	OnlyFailed bool
}

// Restart restarts a connector and optionally its tasks, and returns when the worker
// has accepted the request. A STOPPED or PAUSED connector keeps its state.
//
// If a field of r is set, the returned Status shows the affected instances as
// RESTARTING. Otherwise the Status is empty. The fields need Kafka 3.0 (KIP-745). An
// older worker would silently ignore them, so Restart returns [ErrUnsupported].
//
// The status cannot show whether a restart happened. If the response is lost, Restart
// therefore returns [ErrOutcomeUnknown] immediately.
func (c *Client) Restart(ctx context.Context, name string, r RestartRequest) (Status, error) {
	req := request{method: http.MethodPost, noReadBack: true}.on(name, "restart")
	if r == (RestartRequest{}) || req.invalid != nil {
		return Status{}, c.do(ctx, req)
	}
	if err := c.require(ctx, featureRestart); err != nil {
		return Status{}, err
	}
	req.query = url.Values{"includeTasks": {strconv.FormatBool(r.IncludeTasks)}, "onlyFailed": {strconv.FormatBool(r.OnlyFailed)}}
	return fetch[Status](ctx, c, req)
}

// RestartTask restarts one task and returns when the worker has accepted the request.
// It returns [ErrNotFound] if the task does not exist, and [ErrOutcomeUnknown] if the
// response is lost.
func (c *Client) RestartTask(ctx context.Context, name string, task int) error {
	return c.do(ctx, request{method: http.MethodPost, part: fmt.Sprintf("%s-%d", name, task), noReadBack: true}.onTask(name, task, "restart"))
}

// State is a state of a connector or of a task (Kafka's AbstractStatus.State).
// States that this package does not know are kept as the worker wrote them.
type State string

// The states of Kafka 3.7 to 4.3. Only connectors can be STOPPED.
const (
	StateUnassigned State = "UNASSIGNED"
	StateRunning    State = "RUNNING"
	StatePaused     State = "PAUSED"
	StateFailed     State = "FAILED"
	StateRestarting State = "RESTARTING"
	StateStopped    State = "STOPPED"
)

// Status is the response of GET /connectors/NAME/status. The worker reads it from the
// status topic, so it may be slightly stale. For example, just after a stop the
// connector is STOPPED while its tasks are still RUNNING.
type Status struct {
	Name      string          `json:"name"`
	Connector ConnectorStatus `json:"connector"`
	Tasks     []TaskStatus    `json:"tasks"`
	// Type is as in [ConnectorInfo].
	Type string `json:"type"`
}

// clean redacts the client's credentials in the traces, and sanitizes the fields
// that errors quote. Traces may still contain configuration secrets: see
// [Config.Scrub].
func (s *Status) clean(scrub func(string) string) {
	cleanState(scrub, &s.Connector.State, &s.Connector.WorkerID, &s.Connector.Trace)
	for i := range s.Tasks {
		s.Tasks[i].clean(scrub)
	}
}

func (t *TaskStatus) clean(scrub func(string) string) {
	cleanState(scrub, &t.State, &t.WorkerID, &t.Trace)
}

func cleanState(scrub func(string) string, state *State, worker, trace *string) {
	*state = State(sanitizeValue(scrub(string(*state))))
	*worker = sanitizeValue(*worker)
	*trace = scrub(*trace)
}

// ConnectorStatus is the state of the connector itself.
type ConnectorStatus struct {
	State State `json:"state"`
	// WorkerID is the advertised host and port of the worker that runs it.
	WorkerID string `json:"worker_id"`
	// Trace is the stack trace of a FAILED connector.
	Trace string `json:"trace,omitempty"`
	// Version is the version of the connector plugin, from Kafka 4.1 (KIP-891).
	Version string `json:"version,omitempty"`
}

// TaskStatus is the state of one task.
type TaskStatus struct {
	ID       int    `json:"id"`
	State    State  `json:"state"`
	WorkerID string `json:"worker_id"`
	// Trace is the stack trace of a FAILED task.
	Trace string `json:"trace,omitempty"`
	// Version is as in [ConnectorStatus].
	Version string `json:"version,omitempty"`
}

// A NotStoppedError reports that a connector did not reach state STOPPED with no tasks.
// It wraps [ErrNotStopped].
type NotStoppedError struct {
	Name string
	// State is empty when no status was seen.
	State State
	// Tasks come from the last status. Configured comes from the last response of GET
	// /connectors/NAME.
	Tasks      []TaskStatus
	Configured []TaskID
	// Err says why the wait ended.
	Err error
}

// Error names the state and the tasks that are left.
func (e *NotStoppedError) Error() string {
	state := cmp.Or(e.State, "unknown")
	return fmt.Sprintf("%v: connector %q has state %s and %s: %v", ErrNotStopped, e.Name, state, describeTasks(e.Tasks, e.Configured), e.Err)
}

// Unwrap returns ErrNotStopped and the reason.
func (e *NotStoppedError) Unwrap() []error { return []error{ErrNotStopped, e.Err} }

func describeTasks(tasks []TaskStatus, configured []TaskID) string {
	var parts []string
	for _, t := range tasks {
		parts = append(parts, fmt.Sprintf("task %d %s on %s", t.ID, t.State, t.WorkerID))
	}
	if len(parts) == 0 {
		for _, t := range configured {
			parts = append(parts, fmt.Sprintf("task %d configured", t.Task))
		}
	}
	return restapi.Bound(cmp.Or(english.Join(parts), "no task"), 512)
}

// AwaitStopped waits until the connector is STOPPED and has no tasks in either its
// status or its configuration. A worker requires this before it alters offsets.
// AwaitStopped does not send a stop request. It waits until ctx ends, so give ctx a
// deadline.
//
// A [*NotStoppedError] holds the last observed state. A missing connector or another
// permanent error ends the wait immediately.
//
// A task that exceeded task.shutdown.graceful.timeout.ms may still commit an offset
// afterwards, for up to offset.flush.timeout.ms: see [Client.AwaitStableOffsets].
func (c *Client) AwaitStopped(ctx context.Context, name string) (Status, error) {
	return c.awaitStopped(ctx, name, forever)
}

func (c *Client) awaitStopped(ctx context.Context, name string, within time.Duration) (Status, error) {
	var status Status
	var info ConnectorInfo
	err := c.poll(ctx, within, func(ctx context.Context) (bool, error) {
		s, statusErr := c.withoutRetries().Status(ctx, name)
		if statusErr == nil {
			status = s
		} else if !errors.Is(statusErr, ErrNoStatus) {
			return false, statusErr
		}
		// A missing status does not show whether the connector exists, so its error counts second.
		i, err := c.withoutRetries().Connector(ctx, name)
		if err := cmp.Or(err, statusErr); err != nil {
			return false, err
		}
		info = i
		return stoppedWithoutTasks(status, info), nil
	})
	if outOfTime := ctx.Err() != nil || errors.Is(err, errExpired); err != nil && outOfTime {
		err = &NotStoppedError{Name: name, State: status.Connector.State, Tasks: status.Tasks, Configured: info.Tasks, Err: err}
	}
	return status, err
}

func stoppedWithoutTasks(s Status, info ConnectorInfo) bool {
	return s.Connector.State == StateStopped && len(s.Tasks) == 0 && len(info.Tasks) == 0
}
