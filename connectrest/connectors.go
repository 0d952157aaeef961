package connectrest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
)

// ConnectorInfo is the response of GET /connectors/NAME and POST /connectors. It does
// not include the connector's state: see [Status].
type ConnectorInfo struct {
	Name   string `json:"name"`
	Config Config `json:"config"`
	// Tasks lists the configured tasks. A worker alters offsets only when this list is
	// empty.
	Tasks []TaskID `json:"tasks"`
	// Type is "source" or "sink", or "unknown" for a moment after a worker's
	// restart.
	Type string `json:"type"`
}

// LogValue returns the connector with its configuration redacted.
func (c ConnectorInfo) LogValue() slog.Value {
	return slog.GroupValue(slog.String("name", c.Name), slog.Any("config", c.Config), slog.Int("tasks", len(c.Tasks)), slog.String("type", c.Type))
}

// TaskID names one task of a connector.
type TaskID struct {
	Connector string `json:"connector"`
	Task      int    `json:"task"`
}

// TaskInfo is one task with the configuration that the connector gave it, from
// GET /connectors/NAME/tasks.
type TaskInfo struct {
	ID     TaskID `json:"id"`
	Config Config `json:"config"`
}

// LogValue returns the task with its configuration redacted.
func (t TaskInfo) LogValue() slog.Value {
	return slog.GroupValue(slog.String("connector", t.ID.Connector), slog.Int("task", t.ID.Task), slog.Any("config", t.Config))
}

// Connectors lists the names of all connectors, sorted.
func (c *Client) Connectors(ctx context.Context) ([]string, error) {
	names, err := fetch[[]string](ctx, c, request{path: []string{"connectors"}})
	slices.Sort(names)
	return names, err
}

// Connector returns a connector's configuration and task ids. Use it to check whether a
// connector exists: it returns [ErrNotFound] if the worker confirms that the connector
// does not.
func (c *Client) Connector(ctx context.Context, name string) (ConnectorInfo, error) {
	return fetch[ConnectorInfo](ctx, c, request{}.on(name))
}

func (c ConnectorInfo) check(name string) error {
	// A missing list of tasks would read as none.
	return cmp.Or(sameConnector(c.Name, name), missing(c.Config == nil, "config"), missing(c.Tasks == nil, "list of tasks"))
}

func sameConnector(got, want string) error {
	if got != want {
		return fmt.Errorf("the response is for connector %q, not %q", got, want)
	}
	return nil
}

// Config returns a connector's configuration.
func (c *Client) Config(ctx context.Context, name string) (Config, error) {
	out, err := fetch[storedConfig](ctx, c, request{}.on(name, "config"))
	return Config(out), err
}

// Status returns the states of a connector and its tasks, as last seen by the worker
// that responds. It returns [ErrNoStatus] just after the connector was created or the
// worker restarted, and also if the connector does not exist. Use [Client.Connector] to
// check for existence.
func (c *Client) Status(ctx context.Context, name string) (Status, error) {
	return fetch[Status](ctx, c, request{}.on(name, "status"))
}

func (s *Status) check(name string) error {
	return cmp.Or(sameConnector(s.Name, name), missing(s.Connector.State == "", "connector state"), missing(s.Tasks == nil, "list of tasks"))
}

// TaskStatus returns the state of one task, as last seen by the worker that responds.
// It returns [ErrNoStatus] if the connector or the task has no status.
func (c *Client) TaskStatus(ctx context.Context, name string, task int) (TaskStatus, error) {
	var out TaskStatus
	err := c.do(ctx, request{out: &out, valid: func() error {
		if out.State != "" && out.ID != task {
			return fmt.Errorf("the response is for task %d, not %d", out.ID, task)
		}
		return missing(out.State == "", "state")
	}}.onTask(name, task, "status"))
	return out, err
}

// onTask directs the request to a path under one task.
func (r request) onTask(name string, task int, under string) request {
	r = r.on(name, "tasks", strconv.Itoa(task), under)
	if task < 0 && r.invalid == nil {
		r.invalid = fmt.Errorf("%w: task %d of connector %q: task ids start at 0", ErrBadRequest, task, name)
	}
	return r
}

// Tasks returns the configurations of a connector's tasks. For a
// MirrorSourceConnector they say which partitions are copied: see
// [MirrorSourceAssigned].
func (c *Client) Tasks(ctx context.Context, name string) ([]TaskInfo, error) {
	return fetch[[]TaskInfo](ctx, c, request{}.on(name, "tasks"))
}

// ActiveTopics returns the sorted topics that a connector has written to since it was
// created or the list was reset (KIP-558). The list may lag. It is empty if the
// connector does not exist. The error is [ErrUnsupported] if the worker does not track
// topics.
func (c *Client) ActiveTopics(ctx context.Context, name string) ([]string, error) {
	var out map[string]struct {
		Topics []string `json:"topics"`
	}
	err := c.do(ctx, request{out: &out, valid: func() error {
		return missing(out[name].Topics == nil, "topics of "+name)
	}}.on(name, "topics"))
	topics := out[name].Topics
	slices.Sort(topics)
	return topics, err
}

// An Expansion selects what [Client.ListConnectors] reads for each connector (KIP-465).
type Expansion string

// The expansions that workers support. Workers silently ignore other values.
const (
	ExpandStatus Expansion = "status"
	ExpandInfo   Expansion = "info"
)

// ListedConnector is one entry of a [ConnectorList]. Fields that were not requested are
// zero.
type ListedConnector struct {
	Status Status        `json:"status"`
	Info   ConnectorInfo `json:"info"`
}

// ConnectorList is all connectors of a cluster by name.
type ConnectorList map[string]ListedConnector

// Sorted returns the connectors in the order of their names.
func (l ConnectorList) Sorted() iter.Seq2[string, ListedConnector] { return sorted(l) }

// ListConnectors lists all connectors with the given expansions, in one request. With
// no expansion given, it requests all of them.
//
// The worker silently omits a connector that is being deleted or has no status yet. A
// missing entry therefore does not prove that the connector does not exist: use
// [Client.Connector] for that.
func (c *Client) ListConnectors(ctx context.Context, expand ...Expansion) (ConnectorList, error) {
	if len(expand) == 0 {
		expand = []Expansion{ExpandStatus, ExpandInfo}
	}
	query := url.Values{}
	for _, e := range expand {
		if e != ExpandStatus && e != ExpandInfo {
			return nil, fmt.Errorf("%w: list of connectors: %q is not a valid expansion: want %s or %s", ErrBadRequest, e, ExpandStatus, ExpandInfo)
		}
		query.Add("expand", string(e))
	}
	var out ConnectorList
	err := c.do(ctx, request{path: []string{"connectors"}, query: query, out: &out, list: true, valid: func() error {
		for name, one := range out.Sorted() {
			if err := one.Status.check(name); err != nil && slices.Contains(expand, ExpandStatus) {
				return err
			}
			if err := one.Info.check(name); err != nil && slices.Contains(expand, ExpandInfo) {
				return err
			}
		}
		return missing(out == nil, "object")
	}})
	return out, err
}

func (l ConnectorList) clean(scrub func(string) string) {
	for name, one := range l {
		one.Status.clean(scrub)
		l[name] = one
	}
}

// sorted iterates over m in the order of its keys.
func sorted[V any](m map[string]V) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		for _, k := range slices.Sorted(maps.Keys(m)) {
			if !yield(k, m[k]) {
				return
			}
		}
	}
}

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
