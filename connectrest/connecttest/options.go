package connecttest

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Option configures a [Worker].
type Option func(*options) error

type options struct {
	version         version
	keys            []configKey // that the version knows
	shownVersion    string
	kafka           []kgo.Opt
	flushInterval   time.Duration
	refreshInterval time.Duration // 0: what the connector's configuration says
	settleTime      time.Duration
	gracefulTimeout time.Duration
	requestTimeout  time.Duration
	overridePolicy  OverridePolicy
	topicTracking   TopicTracking
	exactlyOnce     bool
	listen          func(network, address string) (net.Listener, error)
	advertised      string // empty: where it listens
	logger          *slog.Logger
}

func defaultOptions() *options {
	return &options{
		version:         version{4, 3, 1},
		flushInterval:   60 * time.Second,
		settleTime:      20 * time.Millisecond,
		gracefulTimeout: 5 * time.Second,
		requestTimeout:  90 * time.Second,
		overridePolicy:  OverrideAll,
		topicTracking:   TrackingEnabled,
		listen:          net.Listen,
		logger:          slog.New(slog.DiscardHandler),
	}
}

// WithVersion sets the Kafka version that the worker imitates, as three numbers.
// [NewWorker] fails for a version before 3.4.0 or after 4.x.
//
// By default, 4.3.1.
func WithVersion(v string) Option {
	return func(o *options) (err error) {
		o.version, err = parseVersion(v)
		return err
	}
}

// WithVersionString sets the version that GET / and the plugins report, as
// vendors' builds do ("3.9.0.redhat-00001"). It changes nothing else.
//
// By default, the version of [WithVersion].
func WithVersionString(s string) Option {
	return func(o *options) error {
		if s == "" {
			return errors.New("version string: it is empty")
		}
		o.shownVersion = s
		return nil
	}
}

// WithKafkaOptions adds options to every Kafka client of the worker and of its
// connectors: a dialer, TLS, SASL, a logger. Addresses, partitions and whatever
// else a connector configures are set after them.
//
// By default, clients connect in plain text.
func WithKafkaOptions(opts ...kgo.Opt) Option {
	return func(o *options) error {
		if slices.Contains(opts, nil) {
			return errors.New("kafka options: one of them is nil")
		}
		o.kafka = append(o.kafka, opts...)
		return nil
	}
}

// WithExactlyOnce sets exactly.once.source.support=enabled. Every task then commits each poll and its
// offsets in one transaction, with the id connect-CONNECTOR-TASK. A change of offsets fences those ids.
//
// By default, it is disabled, as on a real worker.
func WithExactlyOnce() Option {
	return func(o *options) error {
		o.exactlyOnce = true
		return nil
	}
}

// WithOffsetFlushInterval sets how often running tasks commit source offsets,
// offset.flush.interval.ms. What was copied since the last flush is copied again
// after [Worker.Kill]. A stop always commits.
//
// By default, 60 s, as a real worker.
func WithOffsetFlushInterval(d time.Duration) Option {
	return positive("offset flush interval", d, func(o *options) { o.flushInterval = d })
}

// WithTopicRefreshInterval sets how often connectors look for new topics and
// partitions. It overrides refresh.topics.interval.seconds, whose smallest value
// is too slow for a test. refresh.topics.enabled=false still disables the refresh.
//
// By default, the connector's configuration decides.
func WithTopicRefreshInterval(d time.Duration) Option {
	return positive("topic refresh interval", d, func(o *options) { o.refreshInterval = d })
}

// WithSettleTime sets how long the worker takes to apply a change, which is a rebalance
// on a real worker. Until then a new connector has no status, a stopped connector still
// shows its tasks, and a change of offsets waits.
//
// By default, 20 ms.
func WithSettleTime(d time.Duration) Option {
	return positive("settle time", d, func(o *options) { o.settleTime = d })
}

// WithGracefulTimeout sets task.shutdown.graceful.timeout.ms, how long the worker
// waits for a stopping task. A task that takes longer is abandoned: it disappears
// from the status, and commits later.
//
// By default, 5 s, as a real worker.
func WithGracefulTimeout(d time.Duration) Option {
	return positive("graceful timeout", d, func(o *options) { o.gracefulTimeout = d })
}

// WithRequestTimeout sets how long a request waits for the connectors before the
// worker responds with 500 "Request timed out".
//
// By default, 90 s, as a real worker.
func WithRequestTimeout(d time.Duration) Option {
	return positive("request timeout", d, func(o *options) { o.requestTimeout = d })
}

// OverridePolicy is a connector.client.config.override.policy.
type OverridePolicy string

const (
	// OverrideAll lets connectors override every client setting.
	OverrideAll OverridePolicy = "All"
	// OverrideNone refuses connectors with producer.override.* and the like.
	OverrideNone OverridePolicy = "None"
)

// WithOverridePolicy sets the worker's connector.client.config.override.policy.
//
// By default, [OverrideAll], as a real worker since 3.0.
func WithOverridePolicy(p OverridePolicy) Option {
	return func(o *options) error {
		if p != OverrideAll && p != OverrideNone {
			return fmt.Errorf("override policy %q: want %s or %s", p, OverrideAll, OverrideNone)
		}
		o.overridePolicy = p
		return nil
	}
}

// TopicTracking sets whether the worker reports the topics that a connector has
// written to (KIP-558).
type TopicTracking string

const (
	// TrackingEnabled reports active topics and allows a reset.
	TrackingEnabled TopicTracking = "enabled"
	// TrackingResetDisabled rejects a reset: topic.tracking.allow.reset=false.
	TrackingResetDisabled TopicTracking = "reset disabled"
	// TrackingDisabled rejects both reads and resets: topic.tracking.enable=false.
	TrackingDisabled TopicTracking = "disabled"
)

// WithTopicTracking sets whether the worker serves GET and reset of active topics.
// A disabled request gets 403.
//
// By default, [TrackingEnabled], as a real worker.
func WithTopicTracking(t TopicTracking) Option {
	return func(o *options) error {
		if t != TrackingEnabled && t != TrackingResetDisabled && t != TrackingDisabled {
			return fmt.Errorf("topic tracking %q: want %q, %q or %q", t, TrackingEnabled, TrackingResetDisabled, TrackingDisabled)
		}
		o.topicTracking = t
		return nil
	}
}

// WithListen sets the function that opens the REST port, so that a test may
// choose the address or stay off the network.
//
// By default, [net.Listen].
func WithListen(listen func(network, address string) (net.Listener, error)) Option {
	return func(o *options) error {
		if listen == nil {
			return errors.New("listen function: it is nil")
		}
		o.listen = listen
		return nil
	}
}

// WithAdvertisedAddress sets rest.advertised.host.name and rest.advertised.port, as
// HOST:PORT. The address is the worker_id in statuses, and a [Follower] forwards to it.
// An unreachable address simulates a common misconfiguration: every worker serves reads,
// but leader-only requests fail on every worker except the leader.
//
// By default, the listening address.
func WithAdvertisedAddress(hostPort string) Option {
	return func(o *options) error {
		host, port, err := net.SplitHostPort(hostPort)
		if n, portErr := strconv.ParseUint(port, 10, 16); err != nil || host == "" || portErr != nil || n == 0 {
			return fmt.Errorf("advertised address %q: want HOST:PORT", hostPort)
		}
		o.advertised = hostPort
		return nil
	}
}

// WithLogger sets the logger for what a real worker would log: connectors and tasks
// that start, stop and fail, topics that are created, and poll failures.
//
// By default, nothing is logged.
func WithLogger(l *slog.Logger) Option {
	return func(o *options) error {
		if l == nil {
			return errors.New("logger: it is nil")
		}
		o.logger = l
		return nil
	}
}

func positive(what string, d time.Duration, set func(*options)) Option {
	return func(o *options) error {
		if d <= 0 {
			return fmt.Errorf("%s %s: it is not positive", what, d)
		}
		set(o)
		return nil
	}
}
