package migration_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// withoutInitialStates is the newest Kafka release line that does not support initial states.
const withoutInitialStates = "3.6.2"

// on36 is a migration before its first step, on a worker without initial states.
func on36(t *testing.T) *fixture {
	t.Helper()
	return preparedOn(t, withoutInitialStates, map[string]string{
		"emit.offset-syncs.enabled": "", "offset-syncs.topic.location": "target", "offset-syncs.topic.replication.factor": "1",
	})
}

// paced is a clock with short sleeps, which still give an in-memory worker time to act.
type paced struct{ *clock }

func (p paced) Now() time.Time                                   { return p.now() }
func (p paced) Sleep(ctx context.Context, d time.Duration) error { return p.sleep(ctx, d) }

var errGone = errors.New("the program is gone")

// killableTransport simulates a program that is killed after a number of writes. The last write may
// or may not take effect. All later requests fail.
type killableTransport struct {
	http.RoundTripper
	carryLast bool

	mu     sync.Mutex
	left   int
	dead   bool
	writes []string
}

func (l *killableTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.dead {
		return nil, errGone
	}
	if req.Method == http.MethodGet {
		return l.RoundTripper.RoundTrip(req)
	}
	l.writes = append(l.writes, req.Method+" "+req.URL.Path)
	if l.left--; l.left > 0 {
		return l.RoundTripper.RoundTrip(req)
	}
	l.dead = true
	if l.carryLast {
		resp, err := l.RoundTripper.RoundTrip(req)
		if err != nil {
			return nil, err
		}
		_, _ = io.Copy(io.Discard, resp.Body)
		_ = resp.Body.Close()
	}
	return nil, errGone
}

// killableMigration returns a migration that uses the lifeline and the fixture's journal.
func (w *fixture) killableMigration(l *killableTransport) *migration.Migration {
	w.Helper()
	l.RoundTripper = &http.Transport{DisableKeepAlives: true}
	client, err := connectrest.New(w.connect.String(), connectrest.WithTransport(l), connectrest.WithClock(paced{w.clock}))
	if err != nil {
		w.Fatal(err)
	}
	v := *w
	v.connect = client
	return v.migrationWith(w.source.admin, w.journal)
}

const always = 1 << 30

// wantCreated checks that the connector is as Create promises, and that nothing was copied.
func (w *fixture) wantCreated(what string) {
	w.Helper()
	ctx := w.Context()
	info, err := w.connect.Connector(ctx, "mm2")
	if err != nil || info.Config["topics"] != "orders" || info.Config["enabled"] != "" || len(info.Tasks) > 0 {
		w.Errorf("%s: the connector is %+v: %v", what, info, err)
	}
	if status, err := w.connect.Status(ctx, "mm2"); err != nil || status.Connector.State != connectrest.StateStopped || len(status.Tasks) > 0 {
		w.Errorf("%s: its status is %+v: %v", what, status, err)
	}
	if written, err := w.connect.ActiveTopics(ctx, "mm2"); err != nil || len(written) > 0 {
		w.Errorf("%s: it wrote to %q: %v", what, written, err)
	}
	ends, err := w.target.admin.ListEndOffsets(ctx, "orders")
	if err != nil {
		w.Fatal(err)
	}
	for p, want := range []int64{20, 32, 0} {
		if end, _ := ends.Lookup("orders", int32(p)); end.Offset != want {
			w.Errorf("%s: target partition %d ends at %d, want %d", what, p, end.Offset, want)
		}
	}
}

// Kafka 3.6 has no initial states: the connector starts idle, is stopped, and then gets
// its config. The program may be killed at any write, before or after that write takes
// effect. The next run must finish the creation.
func TestCreateOnAWorkerWithoutInitialStatesIsKilledBetweenItsWrites(t *testing.T) {
	t.Parallel()
	ways := []string{"POST /connectors", "PUT /connectors/mm2/stop", "PUT /connectors/mm2/config"}
	for n := 1; n <= len(ways); n++ {
		for _, carry := range []bool{false, true} {
			w := on36(t)
			what := fmt.Sprintf("killed at %s, carried out %t", ways[n-1], carry)
			doomed := &killableTransport{left: n, carryLast: carry}
			_, err := w.killableMigration(doomed).Create(t.Context())
			if !errors.Is(err, errGone) || !slices.Equal(doomed.writes, ways[:n]) {
				t.Fatalf("%s: sent %q: %v", what, doomed.writes, err)
			}
			again := &killableTransport{left: always}
			out, err := w.killableMigration(again).Create(t.Context())
			if err != nil {
				t.Errorf("%s: the next run: %v", what, err)
				continue
			}
			// Of the completed requests, only the stop is sent again, which changes nothing.
			done := n
			if !carry {
				done--
			}
			var want []string
			switch done {
			case 0:
				want = ways
			case 1, 2:
				want = ways[1:]
			}
			if diff := cmp.Diff(want, again.writes); diff != "" || out.Existed != (done == 3) {
				t.Errorf("%s: the next run finds it there %t, and sends (-want +got):\n%s", what, out.Existed, diff)
			}
			w.wantCreated(what)
			if out, err := w.killableMigration(again).Create(t.Context()); err != nil || !out.Existed {
				t.Errorf("%s: a run after that: %+v, %v", what, out, err)
			}
		}
	}
}

// The remaining steps work as on any other worker, and the plan records how the connector
// was created.
func TestMigrationOnAWorkerWithoutInitialStates(t *testing.T) {
	t.Parallel()
	w := on36(t)
	ctx := t.Context()
	if _, err := w.killableMigration(&killableTransport{left: always}).Create(ctx); err != nil {
		t.Fatal(err)
	}
	w.wantCreated("created")
	w.makePlan()
	var found []string
	for _, f := range w.plan.Body.Findings {
		if f.Severity == offsetmap.Info && f.Check == "worker/version" || f.Severity == offsetmap.Warn && f.Check == "config/offset-syncs-unavoidable" {
			found = append(found, f.Check)
		}
	}
	slices.Sort(found)
	if diff := cmp.Diff([]string{"config/offset-syncs-unavoidable", "worker/version"}, found); diff != "" {
		t.Errorf("findings of the plan (-want +got):\n%s", diff)
	}
	if _, err := w.steps.Apply(ctx, w.plan); err != nil {
		t.Fatal(err)
	}
	if _, err := w.steps.Start(ctx, w.plan, migration.Approval{Digest: w.plan.Digest, By: "test"}); err != nil {
		t.Fatal(err)
	}
	proof, err := w.steps.Watch(ctx, w.plan, migration.WatchOptions{Within: time.Minute})
	if err != nil || proof.Missing != 0 || proof.Records != 30 {
		t.Errorf("%d records, missing %d: %v", proof.Records, proof.Missing, err)
	}
}

// unassigned reports, for a number of reads, the state that a connector has until the
// worker applies a config change.
type unassigned struct {
	http.RoundTripper
	left int
}

func (u *unassigned) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := u.RoundTripper.RoundTrip(req)
	if err != nil || !strings.HasSuffix(req.URL.Path, "/status") || u.left == 0 {
		return resp, err
	}
	u.left--
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, err
	}
	text := strings.Replace(string(body), `"STOPPED"`, `"UNASSIGNED"`, 1)
	resp.Body, resp.ContentLength = io.NopCloser(strings.NewReader(text)), int64(len(text))
	return resp, nil
}

// A run is killed just after it sets the config. The next run may begin before the worker
// has applied that config.
func TestCreateWaitsForTheStateOfAConnectorThatGotItsConfig(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	if _, err := w.steps.Create(t.Context()); err != nil {
		t.Fatal(err)
	}
	for left, works := range map[int]bool{3: true, always: false} {
		seen := &unassigned{RoundTripper: &http.Transport{DisableKeepAlives: true}, left: left}
		client, err := connectrest.New(w.connect.String(), connectrest.WithTransport(seen), connectrest.WithClock(paced{w.clock}))
		if err != nil {
			t.Fatal(err)
		}
		v := *w
		v.connect = client
		if works { // three reads can take long on a busy machine
			v.options = []migration.Option{migration.WithReadBackTimeout(time.Hour)}
		}
		out, err := v.migrationWith(w.source.admin, w.journal).Create(t.Context())
		if works && (err != nil || !out.Existed || seen.left != 0) {
			t.Errorf("for %d reads: %+v, %v", left, out, err)
		}
		if !works && (err == nil || !strings.Contains(err.Error(), "is UNASSIGNED with 0 tasks;")) {
			t.Errorf("for ever: %v", err)
		}
	}
}

// Create must not change a connector that another client has modified meanwhile.
func TestCreateWithoutInitialStatesLeavesAForeignConnectorUnchanged(t *testing.T) {
	t.Parallel()
	w := on36(t)
	ctx := t.Context()
	doomed := &killableTransport{left: 2} // at the stop, which is not carried out
	if _, err := w.killableMigration(doomed).Create(ctx); !errors.Is(err, errGone) {
		t.Fatal(err)
	}
	info, err := w.connect.Connector(ctx, "mm2")
	if err != nil {
		t.Fatal(err)
	}
	info.Config["tasks.max"] = "7"
	if _, err := w.connect.ReplaceConfig(ctx, "mm2", info.Config); err != nil {
		t.Fatal(err)
	}
	again := &killableTransport{left: always}
	_, err = w.killableMigration(again).Create(ctx)
	blocked, ok := errors.AsType[*offsetmap.BlockedError](err)
	if !ok || len(again.writes) > 0 || !strings.Contains(blocked.Error(), "connector/other-config") || !strings.Contains(blocked.Error(), "connector/state") {
		t.Errorf("sent %q: %v", again.writes, err)
	}
}

// A worker's lack of support is detected before any write is sent.
func TestCreateIsRefusedBeforeTheFirstWriteByVersion(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		version string
		changes map[string]string
		says    string
		is      func(error) bool
	}{
		"offsets cannot be altered": {"3.5.1", nil, "worker/version", func(err error) bool {
			_, ok := errors.AsType[*offsetmap.BlockedError](err)
			return ok && migration.ExitStatus(err) == migration.ExitBlocked
		}},
		"a class that may not be idle": {
			withoutInitialStates,
			map[string]string{"connector.class": "org.example.OtherConnector"},
			"in an initial state (KIP-980)",
			func(err error) bool { return errors.Is(err, connectrest.ErrUnsupported) },
		},
	} {
		w := preparedOn(t, c.version, c.changes)
		l := &killableTransport{left: always}
		_, err := w.killableMigration(l).Create(t.Context())
		if err == nil || !c.is(err) || !strings.Contains(err.Error(), c.says) || len(l.writes) > 0 {
			t.Errorf("%s: sent %q: %v", name, l.writes, err)
		}
		if _, err := w.connect.Connector(t.Context(), "mm2"); !errors.Is(err, connectrest.ErrNotFound) {
			t.Errorf("%s: the connector is there: %v", name, err)
		}
	}
}

// A creation that was interrupted on an older worker can be finished on a newer one.
func TestCreateResumesAfterTheWorkerWasUpgraded(t *testing.T) {
	t.Parallel()
	w := prepared(t)
	config := w.config()
	if _, err := w.connect.Create(t.Context(), connectrest.CreateRequest{Name: "mm2", Config: connectrest.MirrorSourceIdle(config)}); err != nil {
		t.Fatal(err)
	}
	l := &killableTransport{left: always}
	out, err := w.killableMigration(l).Create(t.Context())
	if err != nil || out.Existed || !slices.Equal(l.writes, []string{"PUT /connectors/mm2/stop", "PUT /connectors/mm2/config"}) {
		t.Errorf("%+v, sent %q: %v", out, l.writes, err)
	}
	w.wantCreated("upgraded")
}
