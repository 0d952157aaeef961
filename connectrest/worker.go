package connectrest

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
)

// WorkerInfo is the response of GET /.
type WorkerInfo struct {
	Version Version `json:"version"`
	Commit  string  `json:"commit"`
	// KafkaClusterID identifies the cluster in the worker's bootstrap.servers. That
	// cluster holds the internal topics. Source connectors also write to it, unless
	// they set producer.override.bootstrap.servers.
	KafkaClusterID string `json:"kafka_cluster_id"`
}

// HealthStatus is the health that a worker reports (Kafka's WorkerStatus). Unknown
// values are kept unchanged.
type HealthStatus string

// The values that Kafka 3.9 to 4.3 return.
const (
	HealthStarting  HealthStatus = "starting"
	HealthHealthy   HealthStatus = "healthy"
	HealthUnhealthy HealthStatus = "unhealthy"
)

// Health is the response of GET /health. It describes the worker itself, not its
// connectors.
type Health struct {
	Status HealthStatus `json:"status"`
	// Message is the worker's explanation of the status.
	Message string `json:"message"`
}

// PluginInfo is one entry of GET /connector-plugins.
type PluginInfo struct {
	Class string `json:"class"`
	// Type is "source" or "sink", and in lists of all plugins also "converter",
	// "header_converter", "transformation" or "predicate".
	Type string `json:"type"`
	// Version is the plugin's own version, which may differ from the worker's,
	// or "undefined".
	Version string `json:"version"`
}

// Info returns the worker's version and Kafka cluster id. A worker serves this request
// even when it is not ready, so use [Client.Connectors] to check readiness.
func (c *Client) Info(ctx context.Context) (WorkerInfo, error) {
	return fetch[WorkerInfo](ctx, c, request{})
}

func (w *WorkerInfo) check(string) error { return missing(w.Version.text == "", "version") }

// clean sanitizes the version, which error messages include.
func (w *WorkerInfo) clean(scrub func(string) string) {
	w.Version.text = sanitizeValue(scrub(w.Version.text))
}

// Health returns the worker's health (Kafka 3.9, KIP-1017). A starting or unhealthy
// worker is a normal result, not an error. The worker may take 10 s to report that it
// is unhealthy. For an older worker, Health returns [ErrUnsupported]: use
// [Client.Connectors] instead.
func (c *Client) Health(ctx context.Context) (Health, error) {
	return fetch[Health](ctx, c, request{
		path: []string{"health"}, needs: featureHealth, alsoOK: []int{http.StatusInternalServerError, http.StatusServiceUnavailable},
	})
}

func (h *Health) check(string) error { return missing(h.Status == "", "status") }

func (h *Health) clean(scrub func(string) string) { h.Message = plainText(scrub(h.Message)) }

// Plugins lists the connector classes that the worker can run, in its order.
// Their versions may differ from the worker's.
func (c *Client) Plugins(ctx context.Context) ([]PluginInfo, error) {
	return fetch[[]PluginInfo](ctx, c, request{path: []string{"connector-plugins"}})
}

// AllPlugins lists connectors, converters, transformations and predicates (Kafka 3.2,
// KIP-769). An older worker would silently list only connectors, so AllPlugins returns
// [ErrUnsupported] for it.
func (c *Client) AllPlugins(ctx context.Context) ([]PluginInfo, error) {
	if err := c.require(ctx, featurePlugins); err != nil {
		return nil, err
	}
	return fetch[[]PluginInfo](ctx, c, request{path: []string{"connector-plugins"}, query: url.Values{"connectorsOnly": {"false"}}})
}

// PluginConfig lists the keys that a plugin defines, in the worker's order (Kafka 3.2,
// KIP-769). Keys common to all connectors are omitted. It returns [ErrNotFound] if the
// worker does not have the class.
func (c *Client) PluginConfig(ctx context.Context, class string) ([]ConfigKey, error) {
	out, err := fetch[[]keyDefinition](ctx, c, request{
		path: []string{"connector-plugins", class, "config"}, needs: featurePlugins, part: class, invalid: checkPart("plugin class", class),
	})
	keys := make([]ConfigKey, 0, len(out))
	for _, d := range out {
		keys = append(keys, ConfigKey(d))
	}
	return keys, err
}

// Version returns the worker's Kafka version. If the reported version is not
// recognized, it returns the version from [WithAssumedVersion], or else [ErrVersion].
func (c *Client) Version(ctx context.Context) (Version, error) {
	info, err := c.Info(ctx)
	switch {
	case err != nil:
		return Version{}, err
	case info.Version.Known():
		return info.Version, nil
	case c.assumed.Known():
		return c.assumed, nil
	default:
		_, err := ParseVersion(info.Version.String())
		return info.Version, err
	}
}

// require refuses a worker that lacks f, before anything is written.
func (c *Client) require(ctx context.Context, f feature) error {
	v, err := c.Version(ctx)
	if err != nil && !errors.Is(err, ErrVersion) {
		return err
	}
	if f.in(v) {
		return nil
	}
	if v.Known() || !c.askCapability {
		return f.unsupported(v, nil)
	}
	if has, err := c.capable(ctx, f); !has {
		return f.unsupported(v, err)
	}
	return nil
}

func missing(is bool, what string) error {
	if is {
		return errors.New("the response has no " + what)
	}
	return nil
}

// LoggerLevel is the level of one logger of a worker (KIP-495).
type LoggerLevel struct {
	// Level is a log4j level: TRACE, DEBUG, INFO, WARN, ERROR, FATAL or OFF.
	Level string `json:"level"`
	// LastModified is the time of the last change through this API, in Unix
	// milliseconds. It is nil if there was no change, and before Kafka 3.7 (KIP-976).
	LastModified *int64 `json:"last_modified"`
}

// Modified returns [LoggerLevel.LastModified] as a time, and whether the worker reported it.
func (l LoggerLevel) Modified() (time.Time, bool) {
	if l.LastModified == nil {
		return time.Time{}, false
	}
	return time.UnixMilli(*l.LastModified), true
}

// LoggerLevels are the loggers of one worker by name.
type LoggerLevels map[string]LoggerLevel

// Sorted returns the loggers in the order of their names.
func (l LoggerLevels) Sorted() iter.Seq2[string, LoggerLevel] { return collect.InOrder(l) }

// LoggerScope says on which workers [Client.SetLogger] sets a level.
type LoggerScope string

const (
	// ScopeWorker affects one worker. If the client has several, it is the worker that
	// responds when the call begins.
	ScopeWorker LoggerScope = "worker"
	// ScopeCluster is every worker of the cluster (Kafka 3.7, KIP-976).
	ScopeCluster LoggerScope = "cluster"
)

// Loggers lists one worker's loggers that have a level set. It returns [ErrUnsupported]
// if the admin API is disabled or uses a separate port (admin.listeners). For a
// separate port, create a client for that port.
func (c *Client) Loggers(ctx context.Context) (LoggerLevels, error) {
	return fetch[LoggerLevels](ctx, c, request{path: []string{"admin", "loggers"}})
}

// Logger returns the level of one logger on one worker. The root logger is named
// "root". It returns [ErrNotFound] if the worker has never used the logger.
func (c *Client) Logger(ctx context.Context, logger string) (LoggerLevel, error) {
	return fetch[LoggerLevel](ctx, c, request{path: []string{"admin", "loggers", logger}, part: logger, invalid: checkPart("logger", logger)})
}

func (l LoggerLevel) check(string) error { return missing(l.Level == "", "level") }

// SetLogger sets the level of a logger and its descendants until the worker exits.
//
// With [ScopeWorker], it returns the names of the changed loggers, or nil if the
// response was lost and a read-back confirmed the change. With [ScopeCluster], it
// returns nil, and the workers apply the change a moment later. A worker before Kafka
// 3.7 would silently ignore that scope, so SetLogger returns [ErrUnsupported].
func (c *Client) SetLogger(ctx context.Context, logger, level string, scope LoggerScope) ([]string, error) {
	if err := checkPart("logger", logger); err != nil {
		return nil, err
	}
	if !slices.Contains([]string{"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL", "OFF"}, level) {
		return nil, fmt.Errorf("%w: logger %q: %q is not a valid level: want TRACE, DEBUG, INFO, WARN, ERROR, FATAL or OFF", ErrBadRequest, logger, level)
	}
	var changed []string
	r := request{
		method: http.MethodPut, path: []string{"admin", "loggers", logger}, part: logger,
		body: map[string]string{"level": level},
	}
	switch scope {
	case ScopeWorker:
		one, err := c.pinToResponding(ctx)
		if err != nil {
			return nil, err
		}
		c = one // so that the write and the read-back use the same worker
		r.out = &changed
	case ScopeCluster:
		if err := c.require(ctx, featureLogScope); err != nil {
			return nil, err
		}
		r.query = url.Values{"scope": {string(ScopeCluster)}}
	default:
		return nil, fmt.Errorf("%w: logger %q: %q is not a valid scope: want %s or %s", ErrBadRequest, logger, scope, ScopeWorker, ScopeCluster)
	}
	err := c.settle(ctx, 2, r, func(ctx context.Context, _ time.Duration) error {
		changed = nil
		l, err := c.Logger(ctx, logger)
		if err == nil && !strings.EqualFold(l.Level, level) {
			err = fmt.Errorf("%w: the level is %s", errNotSeen, l.Level)
		}
		return err
	})
	return changed, err
}

// checkPart is [CheckName] for the name of a plugin or a logger.
func checkPart(what, name string) error {
	if err := CheckName(name); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}
