package connecttest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/flinkmm2/flinkmm2/internal/base/ctxtime"
)

// Worker is a Kafka Connect worker. Its methods may be called concurrently.
type Worker struct {
	// URL is the base URL of the REST API: http://HOST:PORT, without a trailing slash.
	// It stays the same across Kill and Restart.
	URL string

	opts      *options
	bootstrap string
	address   string // of the REST port
	clusterID string
	faults    *faultSet
	offsets   *offsetStore
	levels    *logLevels

	lifecycle sync.Mutex // held by Close, Kill and Restart
	closed    bool
	process   *process // nil while the worker is down

	// What a worker keeps in its config and status topics: it outlives the
	// process.
	mu         sync.Mutex
	connectors map[string]*connector
	followers  []*Follower
	changed    chan struct{} // closed and replaced when anything under mu changed
}

// process is one run of the worker, from a start to a shutdown or a kill.
type process struct {
	// live is canceled when the worker is asked to stop. hard is canceled when the
	// worker must not write any more.
	live context.Context //nolint:containedctx // the process is what lives that long
	stop context.CancelFunc
	hard context.Context //nolint:containedctx // see above
	kill context.CancelFunc

	server *httptest.Server

	connectors sync.WaitGroup // their drivers
	tasks      sync.WaitGroup // and what they leave behind

	// ending holds the deleted connectors that are still stopping. A recreated
	// connector with the same name waits for the old one. The worker's mu guards it.
	ending map[string]<-chan struct{}
}

// wait waits for the connector drivers and then ends the remaining tasks. Abandoned
// tasks do not commit once the process exits.
func (p *process) wait() {
	p.connectors.Wait()
	p.kill()
	p.tasks.Wait()
}

// connectTimeout bounds how long NewWorker waits for the brokers.
const connectTimeout = 10 * time.Second

// NewWorker starts a worker whose bootstrap.servers are the given brokers, each
// HOST:PORT. It asks them for their cluster id, so they must be reachable. The
// caller must call [Worker.Close].
func NewWorker(ctx context.Context, bootstrap []string, opts ...Option) (*Worker, error) {
	o := defaultOptions()
	if len(bootstrap) == 0 {
		return nil, errors.New("start a connect worker: no brokers are given")
	}
	for i, opt := range opts {
		if opt == nil {
			return nil, fmt.Errorf("start a connect worker: option %d is nil", i+1)
		}
		if err := opt(o); err != nil {
			return nil, fmt.Errorf("start a connect worker: %w", err)
		}
	}
	if o.shownVersion == "" {
		o.shownVersion = o.version.String()
	}
	o.keys = o.version.configKeys()
	w := &Worker{
		opts:       o,
		bootstrap:  strings.Join(bootstrap, ","),
		faults:     newFaultSet(),
		offsets:    newOffsetStore(),
		levels:     newLogLevels(),
		connectors: make(map[string]*connector),
		changed:    make(chan struct{}),
	}
	var err error
	if w.clusterID, err = o.clusterID(ctx, w.bootstrap); err != nil {
		return nil, fmt.Errorf("start a connect worker: read the cluster id from %s: %w", w.bootstrap, err)
	}
	l, err := o.listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("start a connect worker: open the REST port: %w", err)
	}
	w.address = l.Addr().String()
	w.URL = "http://" + w.address
	w.start(l)
	return w, nil
}

// advertised returns the worker's advertised address, which is also its id.
func (w *Worker) advertised() string { return cmp.Or(w.opts.advertised, w.address) }

// clusterID asks the brokers for the id of their cluster.
func (o *options) clusterID(ctx context.Context, bootstrap string) (string, error) {
	cl, err := o.newClient(bootstrap, "connecttest", kgo.RetryTimeout(connectTimeout))
	if err != nil {
		return "", err
	}
	defer cl.Close()
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{} // none: only the cluster
	resp, err := req.RequestWith(ctx, cl)
	if err != nil {
		return "", err
	}
	if resp.ClusterID == nil {
		return "", errors.New("the brokers name no cluster id")
	}
	return *resp.ClusterID, nil
}

// start begins a new process on an open port.
func (w *Worker) start(l net.Listener) {
	p := &process{ending: make(map[string]<-chan struct{})}
	p.hard, p.kill = context.WithCancel(context.Background())
	p.live, p.stop = context.WithCancel(p.hard)
	p.server = httptest.NewUnstartedServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		w.serveHTTP(p, nil, rw, r)
	}))
	_ = p.server.Listener.Close() // the one that httptest opened for itself
	p.server.Listener = l
	w.process = p
	w.mu.Lock()
	for _, c := range w.connectors {
		w.run(p, c, nil)
	}
	w.mu.Unlock()
	p.server.Start()
}

// run begins to drive a connector, once prev has ended. The caller holds w.mu.
func (w *Worker) run(p *process, c *connector, prev <-chan struct{}) {
	c.done = make(chan struct{})
	done := c.done
	p.connectors.Go(func() {
		defer close(done)
		c.drive(p, prev)
	})
}

// Close shuts the worker down as SIGTERM does: running tasks finish their pending
// writes and commit. Followers are closed first. No goroutine of the worker remains
// when Close returns. A second call does nothing.
func (w *Worker) Close() {
	w.lifecycle.Lock()
	defer w.lifecycle.Unlock()
	w.closed = true
	w.mu.Lock()
	followers := w.followers
	w.followers = nil
	w.mu.Unlock()
	for _, f := range followers {
		f.Close()
	}
	w.shutDown()
}

// Kill ends the worker as SIGKILL does: connections break, and nothing more is
// committed. Records written since the last offset flush are duplicated after
// [Worker.Restart]. Kill does nothing if the worker is already down.
func (w *Worker) Kill() {
	w.lifecycle.Lock()
	defer w.lifecycle.Unlock()
	if w.process == nil {
		return
	}
	w.process.kill()
	w.closeServer()
	w.process.wait()
	w.process = nil
}

// restartTimeout bounds how long Restart waits for the port, which is free
// unless another program took it meanwhile.
const restartTimeout = 5 * time.Second

// Restart starts a killed worker again under the same URL. Connectors keep their target
// states and offsets, and running connectors resume from the last committed offsets.
// A worker that is still running is first shut down, as by [Worker.Close].
func (w *Worker) Restart(ctx context.Context) error {
	w.lifecycle.Lock()
	defer w.lifecycle.Unlock()
	if w.closed {
		return errors.New("restart the connect worker: it is closed")
	}
	w.shutDown()
	ctx, cancel := context.WithTimeout(ctx, restartTimeout)
	defer cancel()
	for {
		l, err := w.opts.listen("tcp", w.address)
		if err == nil {
			w.start(l)
			return nil
		}
		if ctxtime.Sleep(ctx, 20*time.Millisecond) != nil {
			return fmt.Errorf("restart the connect worker: open %s again: %w", w.address, err)
		}
	}
}

func (w *Worker) shutDown() {
	p := w.process
	if p == nil {
		return
	}
	p.stop()
	w.closeServer()
	p.wait()
	w.process = nil
}

// closeServer ends all requests. Connections are broken first: a handler may
// wait for a body that never comes.
func (w *Worker) closeServer() {
	w.process.server.CloseClientConnections()
	w.process.server.Close()
}

// notify wakes all goroutines that wait for a change. The caller holds w.mu.
func (w *Worker) notify() {
	close(w.changed)
	w.changed = make(chan struct{})
}

// version is a Kafka version. The methods below are the one place that says
// what a version has; facts were taken from running workers.
type version struct{ major, minor, patch int }

var versionPattern = regexp.MustCompile(`^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)$`)

// parseVersion parses a version such as "4.3.1". It rejects versions outside the range
// observed on real workers, because guessed behavior would mislead tests.
func parseVersion(s string) (version, error) {
	m := versionPattern.FindStringSubmatch(s)
	if m == nil {
		return version{}, fmt.Errorf("version %q: want three numbers, as in 4.3.1", s)
	}
	var n [3]int
	for i := range n {
		v, err := strconv.Atoi(m[i+1])
		if err != nil {
			return version{}, fmt.Errorf("version %q: %w", s, err)
		}
		n[i] = v
	}
	v := version{n[0], n[1], n[2]}
	if !v.atLeast(3, 4, 0) || v.atLeast(5, 0, 0) {
		return version{}, fmt.Errorf("version %s: connecttest imitates only Kafka 3.4.0 to 4.x", s)
	}
	if v.major == 3 && v.minor > 9 {
		return version{}, fmt.Errorf("version %s: no such Kafka release exists; 4.0 follows 3.9", s)
	}
	return v, nil
}

func (v version) atLeast(major, minor, patch int) bool {
	return cmp.Or(cmp.Compare(v.major, major), cmp.Compare(v.minor, minor), cmp.Compare(v.patch, patch)) >= 0
}

func (v version) String() string { return fmt.Sprintf("%d.%d.%d", v.major, v.minor, v.patch) }

// hasStop: PUT stop and GET offsets (KIP-875, first part).
func (v version) hasStop() bool { return v.atLeast(3, 5, 0) }

// hasAlterOffsets: PATCH and DELETE offsets (KIP-875, second part).
func (v version) hasAlterOffsets() bool { return v.atLeast(3, 6, 0) }

// hasInitialState: initial_state in POST /connectors (KIP-980).
func (v version) hasInitialState() bool { return v.atLeast(3, 7, 0) }

// hasPatchConfig: PATCH /connectors/{name}/config (KIP-477).
func (v version) hasPatchConfig() bool { return v.atLeast(3, 8, 0) }

// hasHealth: GET /health (KIP-1017).
func (v version) hasHealth() bool { return v.atLeast(3, 9, 0) }

// hasTasksConfig: GET /connectors/{name}/tasks-config, deprecated before.
func (v version) hasTasksConfig() bool { return !v.atLeast(4, 0, 0) }

// hasEmitOffsetSyncs: the key emit.offset-syncs.enabled (KIP-1031).
func (v version) hasEmitOffsetSyncs() bool { return v.atLeast(3, 9, 0) }

// hasHeartbeatsSwitch: the key heartbeats.replication.enabled (KAFKA-17534).
func (v version) hasHeartbeatsSwitch() bool { return v.atLeast(4, 0, 0) }

// showsPluginVersion: "version" in the status of connectors and tasks (KIP-891).
func (v version) showsPluginVersion() bool { return v.atLeast(4, 1, 0) }

// refusesDuplicates: the validators of list keys refuse duplicates and empty
// entries.
func (v version) refusesDuplicates() bool { return v.atLeast(4, 2, 0) }

// badClassIs400: an unknown connector.class is a bad request; before, an
// internal error.
func (v version) badClassIs400() bool { return v.atLeast(4, 1, 0) }

// seeksZero: a partition without an offset is read from offset 0 by a seek.
// Later versions leave it to the consumer (KAFKA-13988).
func (v version) seeksZero() bool { return !v.atLeast(3, 6, 2) }

// strictPaths: Jetty 12 refuses a path with an encoded slash, percent sign or
// dot segment, or with an empty segment, before Connect sees it.
func (v version) strictPaths() bool { return v.atLeast(4, 0, 0) }

// neverCopiesInternal: every topic that ends in .internal or -internal is left
// out; later only MirrorMaker's own are.
func (v version) neverCopiesInternal() bool { return !v.atLeast(4, 0, 0) }

// listsHeaderConverters: a class that converts headers and data is listed as both
// kinds; before, twice as a converter.
func (v version) listsHeaderConverters() bool { return v.atLeast(3, 6, 0) }

// checksConverters: validation reads the settings of the converters too.
func (v version) checksConverters() bool { return v.atLeast(3, 8, 0) }

// hasSchemaContent: JsonConverter's schema.content.
func (v version) hasSchemaContent() bool { return v.atLeast(4, 2, 0) }

// refusesTrailing: text after the JSON value of a body is an error.
func (v version) refusesTrailing() bool { return v.atLeast(3, 7, 0) }

// reportsStage: the response to a timed-out request says what the worker is doing.
func (v version) reportsStage() bool { return v.atLeast(3, 7, 0) }

// hasClusterLoggers: scope=cluster of /admin/loggers and the time of the last
// change (KIP-976).
func (v version) hasClusterLoggers() bool { return v.atLeast(3, 7, 0) }

// hasLog4j2: /admin/loggers uses Log4j 2. Loggers that inherit their level are listed
// too, and the response to a level change omits loggers that already had the level.
func (v version) hasLog4j2() bool { return v.atLeast(4, 0, 0) }

// hasOrderInGroup reports whether the definition of a config key has "order_in_group" in place of "order".
func (v version) hasOrderInGroup() bool { return v.atLeast(4, 3, 0) }
