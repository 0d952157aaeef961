package connectrest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// ErrStartedAnyway means that a connector created as STOPPED or PAUSED was seen running
// or with tasks.
var ErrStartedAnyway = errors.New("connector started although it must not run")

// A StartedError reports an emergency: a connector started before its offsets were set.
// The client sent a stop request immediately. The error wraps [ErrStartedAnyway].
type StartedError struct {
	Name string
	// Asked is the requested initial state. It is empty for [Client.ReplaceConfig].
	Asked State
	// Status is the observed status.
	Status Status
	// Topics is the value of "topics" in the connector's configuration, if any. Records
	// of these topics may have been copied.
	Topics string
	// Written lists the topics that the worker reports writes to. The list may lag.
	// WrittenErr is set if the list could not be read.
	Written    []string
	WrittenErr error
	// StopErr is nil if the worker accepted the stop request.
	StopErr error
}

// Error describes the observed state, what may have been copied, and whether the stop
// request succeeded.
func (e *StartedError) Error() string {
	how := "was created " + string(e.Asked)
	if e.Asked == "" {
		how = "had been deleted, was recreated by the configuration update,"
	}
	text := fmt.Sprintf("%v: connector %q %s and was seen %s with %s; records of topics %q may have been copied from the beginning",
		ErrStartedAnyway, e.Name, how, cmp.Or(e.Status.Connector.State, "in no state yet"), describeTasks(e.Status.Tasks, nil), e.Topics)
	switch {
	case e.WrittenErr != nil:
		text += "; could not read which topics the connector wrote to: " + e.WrittenErr.Error()
	case len(e.Written) > 0:
		text += "; the worker reports writes to these topics: " + restapi.Bound(english.Join(e.Written), 512)
	}
	if e.StopErr != nil {
		return text + "; STOP THE CONNECTOR MANUALLY, the stop request failed: " + e.StopErr.Error()
	}
	return text + "; a stop request was sent"
}

// Unwrap returns ErrStartedAnyway and the failures.
func (e *StartedError) Unwrap() []error {
	return restapi.NonNil(ErrStartedAnyway, e.WrittenErr, e.StopErr)
}

// Create creates a connector. If req has an InitialState, Create waits until the status
// shows that state and, for STOPPED and PAUSED, no tasks.
//
// The error is:
//
//   - an [*UnsupportedError] if an initial state is set and the worker is older than
//     Kafka 3.7. Nothing is sent. Use [Client.CreateThenStop] instead.
//   - [ErrExists] if a connector with that name exists.
//   - [ErrBadRequest] or [ErrName] if the request or the configuration is invalid.
//   - a [*StartedError] if the connector starts despite its initial state. Create stops
//     it immediately.
//   - [ErrOutcomeUnknown] if the status never shows the initial state. The connector
//     exists and may be running.
//
// Create never replaces a connector. Offsets left by an earlier connector with the same
// name remain stored: see [Client.Offsets].
func (c *Client) Create(ctx context.Context, req CreateRequest) (ConnectorInfo, error) {
	if err := req.check(); err != nil {
		return ConnectorInfo{}, err
	}
	if req.InitialState != "" {
		if err := c.require(ctx, featureInitialState); err != nil {
			return ConnectorInfo{}, err
		}
	}
	return c.createNew(ctx, req)
}

// createNew is Create for a worker that is known to support req.
func (c *Client) createNew(ctx context.Context, req CreateRequest) (ConnectorInfo, error) {
	// Check for existence first. After a lost response, a connector with this name and
	// configuration is then known to be ours.
	switch _, err := c.Connector(ctx, req.Name); {
	case err == nil:
		return ConnectorInfo{}, fmt.Errorf("%w: connector %q at %s", ErrExists, req.Name, c)
	case !errors.Is(err, ErrNotFound):
		return ConnectorInfo{}, err
	}
	info, err := c.create(ctx, req)
	if err != nil || req.InitialState == "" {
		return info, err
	}
	return info, c.proveInitialState(ctx, req)
}

func (r CreateRequest) check() error {
	if err := CheckName(r.Name); err != nil {
		return err
	}
	if r.Config["connector.class"] == "" {
		return r.refuse("the configuration has no connector.class")
	}
	if name, ok := r.Config["name"]; ok && name != r.Name {
		return r.refuse("the configuration sets name to %q", name)
	}
	if err := r.Config.checkValues(); err != nil {
		return r.refuse("%v", err)
	}
	switch r.InitialState {
	case "", StateRunning, StatePaused, StateStopped:
		return nil
	default:
		return r.refuse("%q is not a valid initial state: want STOPPED, PAUSED or RUNNING", r.InitialState)
	}
}

func (r CreateRequest) refuse(format string, args ...any) error {
	return fmt.Errorf("%w: connector %q: %s", ErrBadRequest, r.Name, fmt.Sprintf(format, args...))
}

func (c *Client) create(ctx context.Context, req CreateRequest) (ConnectorInfo, error) {
	var out ConnectorInfo
	var needs feature
	if req.InitialState != "" {
		needs = featureInitialState
	}
	lost := false
	err := c.settle(ctx, 2, request{
		method: http.MethodPost, path: []string{"connectors"}, connector: req.Name,
		body: createBody{req.Name, req.Config, req.InitialState}, secrets: req.Config.secrets(), needs: needs, out: &out,
	}, func(ctx context.Context, _ time.Duration) (err error) {
		lost = true
		out, err = c.createdSeen(ctx, req)
		return err
	})
	if lost && errors.Is(err, ErrExists) {
		// The second request was rejected. The first, whose response was lost, may have
		// taken effect after the read-back.
		var seenErr error
		if out, seenErr = c.createdSeen(ctx, req); seenErr == nil {
			return out, nil
		}
		err = fmt.Errorf("%w; read back: %w", err, seenErr)
	}
	if err != nil {
		return ConnectorInfo{}, err
	}
	return out, nil
}

// createdSeen reads back whether the connector exists as it was asked for.
func (c *Client) createdSeen(ctx context.Context, req CreateRequest) (ConnectorInfo, error) {
	info, err := c.Connector(ctx, req.Name)
	switch {
	case errors.Is(err, ErrNotFound):
		err = fmt.Errorf("%w: %w", errNotSeen, err)
	case err == nil && !maps.Equal(named(req.Config, req.Name), info.Config):
		err = errors.New("a connector with that name exists with a different configuration")
	}
	return info, err
}

// proveInitialState polls the status until it shows the requested state. The response
// to the create request does not include the state.
func (c *Client) proveInitialState(ctx context.Context, req CreateRequest) error {
	idle := req.InitialState != StateRunning
	last, err := c.pollStatus(ctx, req.Name, c.retry.ReadBack, func(_ context.Context, s Status) (bool, error) {
		running := len(s.Tasks) > 0 || s.Connector.State == StateRunning || s.Connector.State == StateRestarting
		if idle && running {
			return false, ErrStartedAnyway
		}
		return s.Connector.State == req.InitialState, nil
	})
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ErrStartedAnyway):
		return c.stopStarted(ctx, req, last)
	case last.Connector.Trace != "":
		line, _, _ := strings.Cut(last.Connector.Trace, "\n")
		err = fmt.Errorf("its state is %s (%s): %w", last.Connector.State, plainText(req.Config.Scrub(line)), err)
	case last.Connector.State != "":
		err = fmt.Errorf("its state is %s: %w", last.Connector.State, err)
	}
	return fmt.Errorf("%w: connector %q was created, but was not seen in state %s: %w", ErrOutcomeUnknown, req.Name, req.InitialState, err)
}

// stopStarted stops a connector that must not run, even if ctx has ended.
func (c *Client) stopStarted(ctx context.Context, req CreateRequest, seen Status) error {
	c.log.ErrorContext(ctx, "kafka connect started a connector that must not run; sending a stop request",
		"connector", req.Name, "state", string(seen.Connector.State), "tasks", len(seen.Tasks))
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), DefaultAttemptTimeout)
	defer cancel()
	seen.clean(req.Config.Scrub) // a trace may repeat a value of the configuration
	e := &StartedError{Name: req.Name, Asked: req.InitialState, Status: seen, Topics: req.Config["topics"]}
	e.StopErr = c.Stop(ctx, req.Name)
	e.Written, e.WrittenErr = c.ActiveTopics(ctx, req.Name)
	return e
}

// mirrorSourceClasses are the full name of MirrorSourceConnector and the aliases that a
// worker accepts: without the package, and without "Connector" (PluginUtils.computeAliases).
var mirrorSourceClasses = []string{"org.apache.kafka.connect.mirror.MirrorSourceConnector", "MirrorSourceConnector", "MirrorSource"}

// IsMirrorSource reports whether a worker resolves class, a value of connector.class,
// to MirrorMaker 2's MirrorSourceConnector.
func IsMirrorSource(class string) bool { return slices.Contains(mirrorSourceClasses, class) }

// MirrorSourceIdle returns an idle configuration for [Client.CreateThenStop]: a
// MirrorSourceConnector starts with it but copies nothing. The result is config with
// two changes. With enabled=false, MirrorSourceConnector.start returns before it
// creates any client. With topics=/, no topic matches.
//
// Other connector classes may not be idle with these keys: see [IsMirrorSource].
func MirrorSourceIdle(config Config) Config {
	idle := Config{}
	maps.Copy(idle, config)
	idle["enabled"] = "false"
	idle["topics"] = "/"
	return idle
}

// CreateThenStop creates a STOPPED connector, even on Kafka 3.5 and 3.6, which have no
// initial states. req.InitialState must be [StateStopped].
//
// On those versions it creates the connector with the configuration in the argument idle, which must
// copy nothing (see [MirrorSourceIdle]). It then stops the connector, waits until there
// are no tasks, and applies req.Config. On Kafka 3.7 and later it behaves like
// [Client.Create].
//
// If a step fails, the error describes the connector's state. The connector is not
// deleted, because another client may be using it by then. Call CreateThenStop again to
// continue: on any version, it resumes with an existing connector whose configuration equals
// that argument.
//
// The error is:
//
//   - an [*UnsupportedError] if the worker's version is unknown or older than 3.5.
//     Nothing is sent.
//   - a [*StartedError] if the idle connector had a task or wrote to a topic.
//   - [ErrExists] if the connector exists with any other configuration.
func (c *Client) CreateThenStop(ctx context.Context, req CreateRequest, idle Config) (ConnectorInfo, error) {
	if err := req.check(); err != nil {
		return ConnectorInfo{}, err
	}
	way := CreateRequest{Name: req.Name, Config: idle}
	if err := way.check(); err != nil {
		return ConnectorInfo{}, fmt.Errorf("idle configuration: %w", err)
	}
	switch {
	case req.InitialState != StateStopped:
		return ConnectorInfo{}, req.refuse("initial state %q: only STOPPED is supported with an idle configuration", req.InitialState)
	case maps.Equal(named(idle, req.Name), named(req.Config, req.Name)):
		return ConnectorInfo{}, req.refuse("the idle configuration equals the real configuration, so the connector would copy records")
	case idle["connector.class"] != req.Config["connector.class"]:
		return ConnectorInfo{}, req.refuse("the idle configuration is of class %q, not %q", idle["connector.class"], req.Config["connector.class"])
	}
	first := req
	if err := c.require(ctx, featureInitialState); err != nil {
		old, ok := errors.AsType[*UnsupportedError](err)
		switch {
		case !ok || !old.Found.Known():
			return ConnectorInfo{}, err
		case !featureStop.in(old.Found):
			return ConnectorInfo{}, featureStop.unsupported(old.Found, nil)
		}
		first = way
	}
	info, err := c.createNew(ctx, first)
	if errors.Is(err, ErrExists) && !errors.Is(err, ErrOutcomeUnknown) {
		left, readErr := c.Connector(ctx, req.Name)
		switch {
		case readErr != nil:
			return ConnectorInfo{}, fmt.Errorf("%w; could not read the connector's configuration: %w", err, readErr)
		case !maps.Equal(left.Config, named(idle, req.Name)):
			return ConnectorInfo{}, err
		}
		first = way
		err = nil
	}
	if err != nil || first.InitialState != "" {
		return info, err
	}
	return c.stopThenConfigure(ctx, req, way)
}

// stopThenConfigure stops a connector that was created idle and applies its real
// configuration.
func (c *Client) stopThenConfigure(ctx context.Context, req, way CreateRequest) (ConnectorInfo, error) {
	if err := c.stopIdle(ctx, way); err != nil {
		return ConnectorInfo{}, err
	}
	info, err := c.ReplaceConfig(ctx, req.Name, req.Config)
	if err != nil {
		return ConnectorInfo{}, fmt.Errorf("connector %q exists with its idle configuration, STOPPED: %w", req.Name, err)
	}
	// The first status may predate the change. Workers apply the change a moment later,
	// and the state is then briefly UNASSIGNED (seen on 3.6.2).
	for range 2 {
		if err := c.clock.Sleep(ctx, maxPoll); err != nil {
			return info, fmt.Errorf("%w: connector %q was STOPPED and received its configuration, but its state could not be confirmed afterwards: %w", ErrOutcomeUnknown, req.Name, err)
		}
		if err := c.proveInitialState(ctx, req); err != nil {
			return info, err
		}
	}
	return info, nil
}

// stopIdle stops an idle connector and verifies that it had no task and wrote to no
// topic.
func (c *Client) stopIdle(ctx context.Context, way CreateRequest) error {
	var ran Status
	if err := c.Stop(ctx, way.Name); err != nil {
		return fmt.Errorf("connector %q exists with its idle configuration, and may be running: %w", way.Name, err)
	}
	last, err := c.pollStatus(ctx, way.Name, c.retry.ReadBack, func(ctx context.Context, s Status) (bool, error) {
		if len(s.Tasks) > 0 {
			ran = s
		}
		info, err := c.withoutRetries().Connector(ctx, way.Name)
		return stoppedWithoutTasks(s, info), err
	})
	if err != nil {
		return fmt.Errorf("connector %q exists with its idle configuration: %w", way.Name,
			&NotStoppedError{Name: way.Name, State: last.Connector.State, Tasks: last.Tasks, Err: err})
	}
	written, err := c.ActiveTopics(ctx, way.Name)
	if errors.Is(err, ErrUnsupported) {
		err = nil // the worker does not track topics; no task was seen
	}
	if ran.Name != "" || len(written) > 0 {
		if ran.Name == "" {
			ran = last
		}
		return &StartedError{Name: way.Name, Asked: StateStopped, Status: ran, Topics: way.Config["topics"], Written: written, WrittenErr: err}
	}
	if err != nil {
		return fmt.Errorf("connector %q exists with its idle configuration, STOPPED; could not check whether it wrote to a topic: %w", way.Name, err)
	}
	return nil
}
