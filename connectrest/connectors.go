package connectrest

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"log/slog"
	"net/url"
	"slices"
	"strconv"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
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
func (l ConnectorList) Sorted() iter.Seq2[string, ListedConnector] { return collect.InOrder(l) }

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
