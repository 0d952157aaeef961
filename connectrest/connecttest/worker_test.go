package connecttest_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
)

// A worker on the source cluster that keeps topic names copies records back into the same
// topic, forever. The target stays empty and everything is RUNNING.
func TestWorkerOnTheSourceEchoes(t *testing.T) {
	t.Parallel()
	s := &stage{source: broker(t, sourceID), target: broker(t, targetID), version: "4.3.1", client: httpClient(t)}
	w, err := connecttest.NewWorker(t.Context(), s.source)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Close)
	s.url = w.URL
	topic(t, s.source, "orders", 1)
	topic(t, s.target, "orders", 1)
	produce(t, s.source, numbered("orders", 0, 0, 10)...)
	if info := decode[map[string]string](t, s.must(t, 200, "GET", "/", nil)); info["kafka_cluster_id"] != sourceID {
		t.Errorf("kafka_cluster_id = %s, want that of the worker's brokers", info["kafka_cluster_id"])
	}
	s.create(t, "mm2", "", s.config())
	await(t, "the echo", func() (any, bool) {
		end := ends(t, s.source, "orders")[0]
		return end, end >= 100
	})
	s.awaitStates(t, "mm2", "RUNNING/RUNNING")
	s.must(t, http.StatusNoContent, "PUT", "/connectors/mm2/stop", nil)
	s.awaitStates(t, "mm2", "STOPPED")
	if end := ends(t, s.target, "orders")[0]; end != 0 {
		t.Errorf("the target has %d records, want none", end)
	}
}

// producer.override.bootstrap.servers sends the records elsewhere; the source
// offsets stay with the worker.
func TestProducerOverrideRedirects(t *testing.T) {
	t.Parallel()
	s := &stage{source: broker(t, sourceID), target: broker(t, targetID), version: "4.3.1", client: httpClient(t)}
	third := broker(t, "dGhpcmQtY2x1c3Rlci0xMQ")
	w, err := connecttest.NewWorker(t.Context(), third)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Close)
	s.url = w.URL
	topic(t, s.source, "orders", 1)
	produce(t, s.source, numbered("orders", 0, 0, 10)...)
	s.create(t, "mm2", "", s.config(conf{"producer.override.bootstrap.servers": strings.Join(s.target, ",")}))
	awaitValues(t, s.target, "orders", 0, expected("orders", 0, 0, 10))
	if names := topics(t, third); slices.Contains(names, "orders") {
		t.Errorf("topics of the worker's own cluster: %v", names)
	}
	s.must(t, http.StatusNoContent, "PUT", "/connectors/mm2/stop", nil)
	s.awaitOffsets(t, "mm2", map[string]string{"source/orders/0": `{"offset":9}`})
}

func TestOverridePolicyNoneRefusesOverrides(t *testing.T) {
	t.Parallel()
	s, _ := embedded(t, connecttest.WithOverridePolicy(connecttest.OverrideNone))
	s.check(t, "mm2", row{
		method: "POST", path: "/connectors", status: 400,
		body: map[string]any{"name": "mm2", "config": s.config(conf{"producer.override.bootstrap.servers": "x:1"})},
		message: "Connector configuration is invalid and contains the following 1 error(s):\n" +
			"The 'None' policy does not allow 'bootstrap.servers' to be overridden in the connector configuration." + alsoAt,
	})
}

// After a crash, copying resumes from the last committed offsets. Later records are
// duplicated, and none is lost.
func TestKillRepeatsWhatWasNotCommitted(t *testing.T) {
	t.Parallel()
	s, w := embedded(t, connecttest.WithOffsetFlushInterval(time.Hour))
	topic(t, s.source, "orders", 1)
	produce(t, s.source, numbered("orders", 0, 0, 20)...)
	s.create(t, "mm2", "STOPPED", s.config())
	s.must(t, http.StatusOK, "PATCH", "/connectors/mm2/offsets", entries(at("orders", 0, 4)))
	s.must(t, http.StatusAccepted, "PUT", "/connectors/mm2/resume", nil)
	awaitValues(t, s.target, "orders", 0, expected("orders", 0, 5, 15))

	w.Kill()
	harness.KeepClosed(t, w.URL)
	if _, err := s.try(t.Context(), "GET", "/", nil); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a worker that was killed: %v, want connection refused", err)
	}
	w.Kill() // does nothing
	if err := w.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.awaitStates(t, "mm2", "RUNNING/RUNNING")
	awaitValues(t, s.target, "orders", 0, slices.Concat(expected("orders", 0, 5, 15), expected("orders", 0, 5, 15)))
	if got := s.offsets(t, "mm2")["source/orders/0"]; got != `{"offset":4}` {
		t.Errorf("offset = %s, want that of the last commit", got)
	}
}

// A clean restart commits first, so copying resumes without duplicates.
func TestRestartOfARunningWorkerRepeatsNothing(t *testing.T) {
	t.Parallel()
	s, w := running(t, connecttest.WithOffsetFlushInterval(time.Hour))
	s.create(t, "other", "STOPPED", s.config())
	if err := w.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	if s.url != w.URL {
		t.Errorf("URL = %s after the restart, want %s", w.URL, s.url)
	}
	produce(t, s.source, numbered("orders", 0, 10, 5)...)
	awaitValues(t, s.target, "orders", 0, expected("orders", 0, 0, 15))
	s.awaitStates(t, "other", "STOPPED")
}

// After a clean shutdown the status topic says UNASSIGNED until the connector
// runs again.
func TestStatusAfterRestartIsOldForAMoment(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T) {
		s, w := running(t, connecttest.WithSettleTime(300*time.Millisecond))
		if err := w.Restart(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := s.status(t, "mm2").states(); got != "UNASSIGNED/UNASSIGNED" {
			t.Errorf("status after the restart = %s", got)
		}
		w.Kill()
		if err := w.Restart(t.Context()); err != nil {
			t.Fatal(err)
		}
		s.awaitStates(t, "mm2", "RUNNING/RUNNING")
	})
}

func TestRestartAfterCloseIsRefused(t *testing.T) {
	t.Parallel()
	_, w := embedded(t)
	w.Close()
	w.Close()
	if err := w.Restart(t.Context()); err == nil {
		t.Error("a closed worker was started again")
	}
	w.Kill()
}

func TestNewWorkerRefuses(t *testing.T) {
	t.Parallel()
	b := broker(t, targetID)
	for _, c := range []struct {
		name    string
		brokers []string
		opt     connecttest.Option
		want    string
	}{
		{"a version that is none", b, connecttest.WithVersion("4.3"), `version "4.3": want three numbers, as in 4.3.1`},
		{"a vendor's version", b, connecttest.WithVersion("3.9.0-cp1"), "want three numbers"},
		{"a version that was never seen", b, connecttest.WithVersion("3.3.2"), "version 3.3.2: connecttest imitates only Kafka 3.4.0 to 4.x"},
		{"a version to come", b, connecttest.WithVersion("5.0.0"), "version 5.0.0"},
		{"topic tracking of another kind", b, connecttest.WithTopicTracking("off"), `topic tracking "off": want "enabled", "reset disabled" or "disabled"`},
		{"an empty version string", b, connecttest.WithVersionString(""), "version string: it is empty"},
		{"no flush interval", b, connecttest.WithOffsetFlushInterval(0), "offset flush interval 0s: it is not positive"},
		{"a negative refresh interval", b, connecttest.WithTopicRefreshInterval(-1), "topic refresh interval -1ns"},
		{"an unknown policy", b, connecttest.WithOverridePolicy("Some"), `override policy "Some"`},
		{"an advertised address without a port", b, connecttest.WithAdvertisedAddress("worker-1"), `advertised address "worker-1": want HOST:PORT`},
		{"an advertised address without a host", b, connecttest.WithAdvertisedAddress(":8083"), "want HOST:PORT"},
		{"an advertised port that is none", b, connecttest.WithAdvertisedAddress("worker-1:http"), "want HOST:PORT"},
		{"no logger", b, connecttest.WithLogger(nil), "logger: it is nil"},
		{"no listen function", b, connecttest.WithListen(nil), "listen function: it is nil"},
		{"no brokers", nil, connecttest.WithVersion("4.3.1"), "no brokers are given"},
		{"an empty broker", []string{""}, connecttest.WithVersion("4.3.1"), "no resolvable bootstrap urls"},
		{"an option that is nil", b, nil, "option 1 is nil"},
		{"a Kafka option that is nil", b, connecttest.WithKafkaOptions(nil), "kafka options: one of them is nil"},
		{"a broker without a port", []string{"localhost"}, connecttest.WithVersion("4.3.1"), "invalid url in bootstrap.servers: localhost"},
	} {
		w, err := connecttest.NewWorker(t.Context(), c.brokers, c.opt)
		if err == nil {
			w.Close()
			t.Errorf("%s: no error", c.name)
			continue
		}
		if !strings.HasPrefix(err.Error(), "start a connect worker: ") || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
}

func TestNewWorkerNeedsItsBrokers(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if w, err := connecttest.NewWorker(ctx, []string{"127.0.0.1:1"}); err == nil {
		w.Close()
		t.Error("a worker started without brokers")
	}
}

// lockedBuffer is a log that several goroutines write.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}

func TestLoggerAndVersionString(t *testing.T) {
	t.Parallel()
	var log lockedBuffer
	s, _ := embedded(t, connecttest.WithLogger(slog.New(slog.NewTextHandler(&log, nil))), connecttest.WithVersionString("4.3.1-vendor.7"))
	if info := decode[map[string]string](t, s.must(t, 200, "GET", "/", nil)); info["version"] != "4.3.1-vendor.7" {
		t.Errorf("version = %q", info["version"])
	}
	s.create(t, "mm2", "", s.config(conf{"topics": "["}))
	s.awaitStates(t, "mm2", "FAILED")
	if !strings.Contains(log.String(), "connector failed to start") {
		t.Errorf("log = %s", log.String())
	}
}

// Nothing is left when a worker was closed in the middle of its work.
func TestCloseLeavesNoGoroutine(t *testing.T) {
	s := &stage{source: broker(t, sourceID), target: broker(t, targetID), version: "4.3.1", client: httpClient(t)}
	topic(t, s.source, "orders", 4)
	produce(t, s.source, numbered("orders", 0, 0, 1000)...)
	before := goleak.IgnoreCurrent()
	w, err := connecttest.NewWorker(t.Context(), s.target)
	if err != nil {
		t.Fatal(err)
	}
	s.url = w.URL
	w.Inject(connecttest.SlowStop{For: time.Hour})
	w.Inject(connecttest.StragglingCommit{Connector: "late", After: time.Hour})
	s.create(t, "mm2", "", s.config())
	s.create(t, "late", "", s.config())
	s.create(t, "unreachable", "", s.config(conf{"source.cluster.bootstrap.servers": "127.0.0.1:1", "admin.timeout.ms": "100"}))
	s.create(t, "off", "", s.config(conf{"enabled": "false"}))
	s.create(t, "bad", "", s.config(conf{"topics": "["}))
	s.must(t, http.StatusNoContent, "PUT", "/connectors/late/stop", nil)
	w.Kill()
	if err := w.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.Close()
	s.client.CloseIdleConnections()
	// The brokers start a goroutine for each read of the clients that this test has.
	brokers := goleak.IgnoreAnyFunction("github.com/twmb/franz-go/pkg/kfake.(*clientConn).read.func1")
	if err := goleak.Find(before, brokers); err != nil {
		t.Error(err)
	}
}

// Everything may be called at once.
func TestConcurrentUse(t *testing.T) {
	t.Parallel()
	s, w := embedded(t, connecttest.WithOffsetFlushInterval(5*time.Millisecond), connecttest.WithTopicRefreshInterval(10*time.Millisecond), connecttest.WithSettleTime(time.Millisecond))
	topic(t, s.source, "orders", 3)
	produce(t, s.source, numbered("orders", 0, 0, 100)...)
	var all sync.WaitGroup
	for i := range 4 {
		name := fmt.Sprintf("c%d", i%3)
		all.Go(func() {
			for j := range 15 {
				for _, r := range []row{
					{method: "PUT", path: "/connectors/" + name + "/config", body: s.config()},
					{method: "GET", path: "/connectors?expand=status&expand=info"},
					{method: "PUT", path: "/connectors/" + name + "/pause"},
					{method: "POST", path: "/connectors/" + name + "/restart?includeTasks=true"},
					{method: "PUT", path: "/connectors/" + name + "/resume"},
					{method: "PUT", path: "/connectors/" + name + "/stop"},
					{method: "PATCH", path: "/connectors/" + name + "/offsets", body: entries(at("orders", j%3, int64(j)))},
					{method: "GET", path: "/connectors/" + name + "/offsets"},
					{method: "GET", path: "/connectors/" + name + "/topics"},
					{method: "DELETE", path: "/connectors/" + name},
				} {
					if reply, err := s.try(t.Context(), r.method, r.path, r.body); err != nil || reply.status >= 500 {
						t.Errorf("%s %s: %s %v", r.method, r.path, reply, err)
					}
				}
			}
		})
	}
	all.Go(func() {
		for range 30 {
			injected := w.Inject(connecttest.DropRecord{Topic: "orders"})
			injected.Hits()
			injected.Remove()
		}
	})
	all.Wait()
}

func TestSecondWorkerIsIndependent(t *testing.T) {
	t.Parallel()
	s, _ := running(t)
	w, err := connecttest.NewWorker(t.Context(), s.target)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	other := &stage{url: w.URL, client: s.client}
	if r := other.call(t, "GET", "/connectors/mm2/offsets", nil); r.status != http.StatusNotFound {
		t.Errorf("a worker of its own knows the connector: %s", r)
	}
}

// What a version has shows in its answers.
func TestVersionsDecideWhatThereIs(t *testing.T) {
	t.Parallel()
	type gates struct {
		Stop, GetOffsets, PatchOffsets, InitialState, PatchConfig, Health, TasksConfig int
	}
	for version, want := range map[string]gates{
		"3.4.1": {404, 404, 404, 500, 405, 404, 200},
		"3.5.1": {204, 200, 405, 500, 405, 404, 200},
		"3.6.2": {204, 200, 200, 500, 405, 404, 200},
		"3.7.2": {204, 200, 200, 201, 405, 404, 200},
		"3.8.1": {204, 200, 200, 201, 200, 404, 200},
		"3.9.2": {204, 200, 200, 201, 200, 200, 200},
		"4.0.2": {204, 200, 200, 201, 200, 200, 404},
		"4.3.1": {204, 200, 200, 201, 200, 200, 404},
	} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			s, _ := embedded(t, connecttest.WithVersion(version))
			s.version = version
			s.create(t, "mm2", "", s.config(conf{"topics": "nothing"}))
			status := func(method, path string, body any) int { return s.call(t, method, path, body).status }
			got := gates{
				Stop:         status("PUT", "/connectors/mm2/stop", nil),
				GetOffsets:   status("GET", "/connectors/mm2/offsets", nil),
				PatchOffsets: status("PATCH", "/connectors/mm2/offsets", entries(at("orders", 0, 1))),
				InitialState: status("POST", "/connectors", map[string]any{"name": "new", "initial_state": "STOPPED", "config": s.config()}),
				PatchConfig:  status("PATCH", "/connectors/mm2/config", conf{"a": "b"}),
				Health:       status("GET", "/health", nil),
				TasksConfig:  status("GET", "/connectors/mm2/tasks-config", nil),
			}
			diff(t, "answers", want, got)
			if want.InitialState == 500 {
				if r := s.call(t, "GET", "/connectors/new", nil); r.status != http.StatusNotFound {
					t.Errorf("a connector with a refused initial state exists: %s", r)
				}
			}
		})
	}
}

// Up to 3.6.1 a partition without an offset is read from 0 whatever
// auto.offset.reset says; later the consumer decides.
func TestPartitionWithoutOffsetByVersion(t *testing.T) {
	t.Parallel()
	for version, want := range map[string][]string{
		"3.6.1": expected("orders", 0, 0, 11),
		"3.6.2": expected("orders", 0, 10, 1),
	} {
		s, _ := embedded(t, connecttest.WithVersion(version))
		s.version = version
		topic(t, s.source, "orders", 1)
		produce(t, s.source, numbered("orders", 0, 0, 10)...)
		s.create(t, "mm2", "", s.config(conf{"source.consumer.auto.offset.reset": "latest", "source.consumer.group.id": "unused"}))
		s.awaitStates(t, "mm2", "RUNNING/RUNNING")
		await(t, "the task to have its position in "+version, func() (any, bool) {
			// A task that waits at the end copies the first record that comes.
			produce(t, s.source, numbered("orders", 0, len(read(t, s.source, "orders", 0)), 1)...)
			got := values(t, s.target, "orders", 0)
			return got, len(got) > 0
		})
		if got := values(t, s.target, "orders", 0); got[0] != want[0] && version == "3.6.1" {
			t.Errorf("%s: first record copied = %s, want %s", version, got[0], want[0])
		} else if version == "3.6.2" && slices.Contains(expected("orders", 0, 0, 10), got[0]) {
			t.Errorf("%s: first record copied = %s, want one after the end", version, got[0])
		}
	}
}

// Before 3.9 MirrorMaker always makes its offset-syncs topic, by default on the
// source; later only unless it is told not to.
func TestOffsetSyncsTopicByVersion(t *testing.T) {
	t.Parallel()
	const onSource, onTarget = "mm2-offset-syncs.target.internal", "mm2-offset-syncs.source.internal"
	for _, c := range []struct {
		version        string
		change         conf
		source, target bool
	}{
		{"3.8.1", nil, true, false},
		{"3.8.1", conf{"emit.offset-syncs.enabled": "false"}, true, false},
		{"3.8.1", conf{"offset-syncs.topic.location": "target"}, false, true},
		{"3.9.2", nil, false, false},
		{"3.9.2", conf{"emit.offset-syncs.enabled": "", "offset-syncs.topic.replication.factor": "1"}, true, false},
	} {
		t.Run(fmt.Sprint(c.version, c.change), func(t *testing.T) {
			t.Parallel()
			s, _ := embedded(t, connecttest.WithVersion(c.version))
			s.version = c.version
			topic(t, s.source, "orders", 1)
			produce(t, s.source, numbered("orders", 0, 0, 5)...)
			s.create(t, "mm2", "", s.config(c.change))
			awaitValues(t, s.target, "orders", 0, expected("orders", 0, 0, 5))
			if got := slices.Contains(topics(t, s.source), onSource); got != c.source {
				t.Errorf("%s on the source: %t, want %t", onSource, got, c.source)
			}
			if got := slices.Contains(topics(t, s.target), onTarget); got != c.target {
				t.Errorf("%s on the target: %t, want %t", onTarget, got, c.target)
			}
		})
	}
}

// A made-up version would teach a test what no worker does.
func TestVersionThatWasNeverReleasedIsRefused(t *testing.T) {
	t.Parallel()
	b := broker(t, targetID)
	for version, says := range map[string]string{
		"3.10.0": "version 3.10.0: no such Kafka release exists; 4.0 follows 3.9", "3.99.1": "no such Kafka release exists", "03.9.1": "want three numbers", "3.09.1": "want three numbers",
	} {
		w, err := connecttest.NewWorker(t.Context(), b, connecttest.WithVersion(version))
		if err == nil {
			w.Close()
		}
		if err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: got %v, want %q in it", version, err, says)
		}
	}
}

// A cutover by hand: the copy starts exactly at C = M + 1 of every partition,
// nothing is missing or copied twice, and after the stop M is the last record.
func TestCutoverStartsEveryPartitionAtTheCutoverOffset(t *testing.T) {
	t.Parallel()
	s, _ := embedded(t)
	topic(t, s.source, "orders", 4)
	topic(t, s.target, "orders", 4)
	for p := range int32(4) {
		produce(t, s.source, numbered("orders", p, 0, 100)...)
	}

	s.create(t, "mm2", "STOPPED", s.config())
	s.awaitStates(t, "mm2", "STOPPED")
	s.must(t, http.StatusOK, "PATCH", "/connectors/mm2/offsets", entries(
		at("orders", 0, 39), // in the middle
		at("orders", 1, -1), // C = 0
		at("orders", 2, 99), // C = end
		at("orders", 3, 0),
	))
	s.awaitOffsets(t, "mm2", map[string]string{
		"source/orders/0": `{"offset":39}`, "source/orders/2": `{"offset":99}`, "source/orders/3": `{"offset":0}`,
	})
	s.must(t, http.StatusAccepted, "PUT", "/connectors/mm2/resume", nil)
	s.awaitStates(t, "mm2", "RUNNING/RUNNING/RUNNING")
	awaitValues(t, s.target, "orders", 0, expected("orders", 0, 40, 60))
	awaitValues(t, s.target, "orders", 1, expected("orders", 1, 0, 100))
	awaitValues(t, s.target, "orders", 3, expected("orders", 3, 1, 99))
	produce(t, s.source, numbered("orders", 2, 100, 5)...)
	awaitValues(t, s.target, "orders", 2, expected("orders", 2, 100, 5))

	// The flush interval is 60 s, so these are still the offsets of the PATCH.
	if got := s.offsets(t, "mm2")["source/orders/0"]; got != `{"offset":39}` {
		t.Errorf("offset while running = %s, want the one from before the resume", got)
	}
	s.must(t, http.StatusNoContent, "PUT", "/connectors/mm2/stop", nil)
	s.awaitStates(t, "mm2", "STOPPED")
	s.awaitOffsets(t, "mm2", map[string]string{
		"source/orders/0": `{"offset":99}`, "source/orders/1": `{"offset":99}`,
		"source/orders/2": `{"offset":104}`, "source/orders/3": `{"offset":99}`,
	})
	awaitValues(t, s.target, "orders", 0, expected("orders", 0, 40, 60))
}

// Offsets outlive their connector, and a new connector with the same name resumes from them.
func TestOffsetsOutliveTheConnector(t *testing.T) {
	t.Parallel()
	s, _ := embedded(t, connecttest.WithOffsetFlushInterval(time.Hour))
	topic(t, s.source, "orders", 1)
	produce(t, s.source, numbered("orders", 0, 0, 10)...)
	s.create(t, "mm2", "", s.config())
	awaitValues(t, s.target, "orders", 0, expected("orders", 0, 0, 10))
	s.must(t, http.StatusNoContent, "DELETE", "/connectors/mm2", nil)
	if r := s.call(t, "GET", "/connectors/mm2/offsets", nil); r.status != http.StatusNotFound {
		t.Errorf("offsets of a deleted connector: %s", r)
	}
	produce(t, s.source, numbered("orders", 0, 10, 10)...)
	s.create(t, "mm2", "", s.config())
	awaitValues(t, s.target, "orders", 0, expected("orders", 0, 0, 20))
}

// The whole cutover by this project's client, with a fault at each of its
// writes: whatever the worker answered, the work is done once.
func TestClientCarriesACutoverThroughFaults(t *testing.T) {
	t.Parallel()
	faults := map[string]func(connecttest.Requests) connecttest.Fault{
		"answer lost":  func(r connecttest.Requests) connecttest.Fault { return connecttest.LoseAnswer{Requests: r} },
		"request lost": func(r connecttest.Requests) connecttest.Fault { return connecttest.LoseRequest{Requests: r} },
		"answer cut":   func(r connecttest.Requests) connecttest.Fault { return connecttest.CutAnswer{Requests: r} },
		"rebalance":    func(r connecttest.Requests) connecttest.Fault { r.Times = 2; return connecttest.Rebalance{Requests: r} },
		"forwarding failed on the way back": func(r connecttest.Requests) connecttest.Fault {
			return connecttest.ForwardingFailure{Requests: r, AfterWork: true}
		},
		"timeout, done": func(r connecttest.Requests) connecttest.Fault {
			return connecttest.RequestTimeout{Requests: r, AfterWork: true}
		},
		"a page to sign in at, with 200": func(r connecttest.Requests) connecttest.Fault {
			return connecttest.ProxyPage{Requests: r, Status: http.StatusOK}
		},
		"worker starts": func(r connecttest.Requests) connecttest.Fault { return connecttest.Starting{Requests: r} },
	}
	writes := map[string]connecttest.Requests{
		"create": {Method: "POST", Path: "/connectors", Times: 1},
		"alter":  {Method: "PATCH", Path: "/connectors/*/offsets", Times: 1},
		"stop":   {Method: "PUT", Path: "/connectors/*/stop", Times: 1},
	}
	for fault, inject := range faults {
		for write, requests := range writes {
			t.Run(fmt.Sprintf("%s at %s", fault, write), func(t *testing.T) {
				t.Parallel()
				s, w := embedded(t)
				topic(t, s.source, "orders", 1)
				produce(t, s.source, numbered("orders", 0, 0, 10)...)
				client, err := connectrest.New(w.URL, connectrest.WithRetry(connectrest.RetryPolicy{MinPause: 5 * time.Millisecond, MaxPause: 20 * time.Millisecond, ReadBack: 2 * time.Second}))
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(client.CloseIdleConnections)
				injected := w.Inject(inject(requests))
				must := func(what string, err error) {
					t.Helper()
					if err != nil {
						t.Fatalf("%s: %v", what, err)
					}
				}
				ctx := t.Context()
				_, err = client.Create(ctx, connectrest.CreateRequest{Name: "mm2", Config: connectrest.Config(s.config()), InitialState: connectrest.StateStopped})
				must("create", err)
				_, err = client.AwaitStopped(ctx, "mm2")
				must("await stopped", err)
				want := []connectrest.Offset{{Partition: []byte(`{"cluster":"source","topic":"orders","partition":0}`), Offset: []byte(`{"offset":3}`)}}
				must("alter", client.AlterOffsets(ctx, "mm2", want))
				_, err = client.AwaitOffsets(ctx, "mm2", func(got []connectrest.Offset) error { return connectrest.DiffOffsets(want, got) }, within)
				must("read back", err)
				must("resume", client.Resume(ctx, "mm2"))
				awaitValues(t, s.target, "orders", 0, expected("orders", 0, 4, 6))
				must("stop", client.Stop(ctx, "mm2"))
				_, err = client.AwaitStopped(ctx, "mm2")
				must("await stopped", err)
				s.awaitOffsets(t, "mm2", map[string]string{"source/orders/0": `{"offset":9}`})
				if injected.Hits() == 0 {
					t.Error("the fault never took effect")
				}
			})
		}
	}
}

// The client distinguishes the error texts of a real worker.
func TestClientReadsTheWorkersTexts(t *testing.T) {
	t.Parallel()
	s, w := stopped(t)
	client, err := connectrest.New(w.URL, connectrest.WithRetry(connectrest.RetryPolicy{Budget: -1, ReadBack: time.Millisecond}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.CloseIdleConnections)
	ctx := t.Context()
	offset := func(o string) []connectrest.Offset {
		return []connectrest.Offset{{Partition: []byte(`{"cluster":"source","topic":"orders","partition":0}`), Offset: []byte(o)}}
	}
	s.create(t, "running", "", s.config(conf{"topics": "nothing"}))
	for _, c := range []struct {
		name string
		call func() error
		want error
	}{
		{"no such connector", func() error { _, err := client.Config(ctx, "nobody"); return err }, connectrest.ErrNotFound},
		{"no such connector to stop", func() error { return client.Stop(ctx, "nobody") }, connectrest.ErrNotFound},
		{"name taken", func() error {
			_, err := client.Create(ctx, connectrest.CreateRequest{Name: "mm2", Config: connectrest.Config(s.config()), InitialState: connectrest.StateStopped})
			return err
		}, connectrest.ErrExists},
		{"bad configuration", func() error {
			_, err := client.Create(ctx, connectrest.CreateRequest{Name: "new", Config: connectrest.Config(s.config(conf{"tasks.max": "0"})), InitialState: connectrest.StateStopped})
			return err
		}, connectrest.ErrBadRequest},
		{"negative offset", func() error { return client.AlterOffsets(ctx, "mm2", offset(`{"offset":-1}`)) }, connectrest.ErrRejected},
		{"offset as text", func() error { return client.AlterOffsets(ctx, "mm2", offset(`{"offset":"1"}`)) }, connectrest.ErrRejected},
		{"not stopped", func() error { return client.AlterOffsets(ctx, "running", offset(`{"offset":1}`)) }, connectrest.ErrNotStopped},
	} {
		if err := c.call(); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
	}
}
