package connecttest_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
	"github.com/flinkmm2/flinkmm2/internal/testing/harness"
	"github.com/flinkmm2/flinkmm2/internal/testing/lab"
)

// The conformance suite is one table of cases that knows only base URLs and two
// clusters. It runs on connecttest always, and on real workers with the tag e2e.
// Where they differ, connecttest is wrong.

// realWorkers are brokers of the newest release for the workers of all versions.
var realWorkers = lab.Shared{Options: lab.Options{OffsetFlushInterval: time.Second}}

func TestMain(m *testing.M) {
	harness.Setup(6)
	goleak.VerifyTestMain(realWorkers.Main(m))
}

// conformanceCase is one thing that every worker does.
type conformanceCase struct {
	name  string
	since string // first version that does; empty: all
	run   func(*testing.T, *stage)
	// before checks what an older version does instead, and describes it.
	before func(*testing.T, *stage) string
	// alone is set for a case whose topics would interfere with other cases.
	alone bool
}

type conformanceGroup struct {
	name  string
	cases []conformanceCase
}

// conformanceGroups returns the cases in groups that do not depend on each other.
func conformanceGroups() []conformanceGroup {
	return []conformanceGroup{
		{"rest", restCases()},
		{"http", httpCases()},
		{"bodies", bodyCases()},
		{"offsets", offsetCases()},
		{"lifecycle", lifecycleCases()},
		{"copy", copyCases()},
		{"client", clientCases()},
		{"workers", workerCases()}, // last: the leader does not survive them
	}
}

func conformanceCases() []conformanceCase {
	var all []conformanceCase
	for _, g := range conformanceGroups() {
		all = append(all, g.cases...)
	}
	return all
}

// Most of a case is waiting, so all groups run at once, each on its own worker and
// brokers. With the tag e2e, TestConformance runs the cases in order on one worker.
func TestFakeWorkerConforms(t *testing.T) {
	t.Parallel()
	var wg sync.WaitGroup
	for _, v := range []string{lab.Newest3, lab.DefaultVersion} {
		for _, g := range conformanceGroups() {
			wg.Go(func() {
				t.Run(v+"/"+g.name, func(t *testing.T) {
					conform(t, embeddedPair(t, v), g.cases, new(sync.RWMutex))
				})
			})
		}
	}
	wg.Wait()
}

// conform runs the cases in order, and returns the table cell of each one that passed.
// A case that must be alone waits on sharing for other runs that use the same brokers.
func conform(t *testing.T, s *stage, cases []conformanceCase, sharing *sync.RWMutex) map[string]string {
	passed := make(map[string]string)
	for _, c := range cases {
		cell := ""
		done := t.Run(c.name, func(t *testing.T) {
			if c.alone {
				sharing.Lock()
				defer sharing.Unlock()
			} else {
				sharing.RLock()
				defer sharing.RUnlock()
			}
			switch {
			case s.atLeast(c.since):
				c.run(t, s)
				cell = "pass"
			case c.before == nil:
				t.Fatalf("begins with %s, and nothing says what %s does instead", c.since, s.version)
			default:
				cell = c.before(t, s)
			}
		})
		if done {
			passed[c.name] = cell
		}
	}
	return passed
}

// embeddedPair is connecttest, with a follower when one is asked for.
func embeddedPair(t *testing.T, version string) *stage {
	s, w := embedded(t, connecttest.WithVersion(version), connecttest.WithOffsetFlushInterval(200*time.Millisecond))
	s.version = version
	s.kill = func(t *testing.T) {
		w.Kill()
		harness.KeepClosed(t, w.URL)
	}
	s.join = func() *stage {
		// A rebalance takes a moment, and the new worker is ready in the middle of it.
		rebalance := w.Inject(connecttest.Rebalance{Path: "/connectors/*/config"})
		defer rebalance.Remove()
		f, err := w.StartFollower()
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(100 * time.Millisecond)
		second := *s
		second.url, second.kill = f.URL, nil
		return &second
	}
	s.untracked = func() *stage {
		w, err := connecttest.NewWorker(t.Context(), s.target, connecttest.WithVersion(version), connecttest.WithTopicTracking(connecttest.TrackingDisabled))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(w.Close)
		other := *s
		other.url = w.URL
		return &other
	}
	s.misadvertised = func(t *testing.T) *stage {
		w, err := connecttest.NewWorker(t.Context(), s.target, connecttest.WithVersion(version), connecttest.WithAdvertisedAddress("127.0.0.1:1"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(w.Close)
		f, err := w.StartFollower()
		if err != nil {
			t.Fatal(err)
		}
		first, second := *s, *s
		first.url, second.url = w.URL, f.URL
		first.joined = &second
		return &first
	}
	return s
}

// second returns the second worker, which joins on the first call.
func (s *stage) second(t *testing.T) *stage {
	t.Helper()
	if s.joined == nil {
		s.joined = s.join()
	}
	return s.joined
}

func (s *stage) atLeast(version string) bool {
	var have, want [3]int
	_, _ = fmt.Sscanf(s.version, "%d.%d.%d", &have[0], &have[1], &have[2])
	_, _ = fmt.Sscanf(version, "%d.%d.%d", &want[0], &want[1], &want[2])
	for i := range have {
		if have[i] != want[i] {
			return have[i] > want[i]
		}
	}
	return true
}

var names atomic.Int64

// name returns a name that no other case has, for a connector or a topic. It
// has no character that a regular expression reads.
func (s *stage) name(base string) string { return fmt.Sprintf("%s%d", base, names.Add(1)) }

// row is one request and its answer.
type row struct {
	name         string
	method, path string
	body         any
	header       []string // pairs that replace what the request would have; without a value, take away
	status       int
	message      string // the text of the error; with ... at the end, how it begins
	is           string // the body as it is, where it is no error
	page         string // a part of a page of the HTTP server
	since, until string // versions; until is exclusive
}

// check sends the request of a row and compares. NAME in path and texts stands
// for name.
func (s *stage) check(t *testing.T, name string, r row) {
	t.Helper()
	if !s.atLeast(r.since) || (r.until != "" && s.atLeast(r.until)) {
		return
	}
	insert := func(text string) string { return strings.ReplaceAll(text, "NAME", name) }
	if b, ok := r.body.(string); ok {
		r.body = insert(b)
	}
	got := s.call(t, r.method, insert(r.path), r.body, r.header...)
	if got.status != r.status {
		t.Errorf("%s: %s %s: %s, want %d", r.name, r.method, insert(r.path), got, r.status)
		return
	}
	if r.message != "" && !got.says(insert(r.message)) {
		t.Errorf("%s: %s %s: text %q, want %q", r.name, r.method, insert(r.path), got.message(), insert(r.message))
	}
	if r.is != "" && got.body != insert(r.is) {
		t.Errorf("%s: %s %s: %s, want %s", r.name, r.method, insert(r.path), got.body, insert(r.is))
	}
	if r.page != "" && (!strings.HasPrefix(got.header.Get("Content-Type"), "text/html") || !strings.Contains(got.body, r.page)) {
		t.Errorf("%s: %s %s: %s, want a page with %q", r.name, r.method, insert(r.path), got, r.page)
	}
}

// lacks describes a version without a feature: such a version responds as the row says.
func lacks(r row) func(*testing.T, *stage) string {
	return func(t *testing.T, s *stage) string {
		s.check(t, s.name("none"), r)
		return fmt.Sprintf("not served by this version: %d `%s`", r.status, strings.TrimSuffix(r.message, "..."))
	}
}

// The responses of versions that predate a call.
var (
	lacksAlter = lacks(row{
		method: "PATCH", path: "/connectors/NAME/offsets", body: entries(at("a", 0, 1)),
		status: http.StatusMethodNotAllowed, message: "HTTP 405 Method Not Allowed",
	})
	lacksInitialState = lacks(row{
		method: "POST", path: "/connectors", body: `{"name":"NAME","config":{},"initial_state":"STOPPED"}`,
		status: http.StatusInternalServerError, message: `Unrecognized field "initial_state"...`,
	})
	lacksPatchConfig = lacks(row{
		method: "PATCH", path: "/connectors/NAME/config", body: `{"a":"b"}`,
		status: http.StatusMethodNotAllowed, message: "HTTP 405 Method Not Allowed",
	})
	lacksHealth = lacks(row{method: "GET", path: "/health", status: http.StatusNotFound, message: "HTTP 404 Not Found"})
)
