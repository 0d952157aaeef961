package migration_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
)

// gate is a proxy in front of a worker. It records the requests, and gives hostile responses
// to some reads.
type gate struct {
	URL string

	mu     sync.Mutex
	reads  []string // each once, in order
	writes []string
}

// responseRewriter returns the body that replaces the worker's.
type responseRewriter func(body []byte) string

func newGate(t *testing.T, worker string, instead responseRewriter, reads ...string) *gate {
	t.Helper()
	g := &gate{}
	transport := &http.Transport{DisableKeepAlives: true} // without which net/http may send a request again
	server := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, req *http.Request) {
		g.note(req)
		forward, err := http.NewRequestWithContext(req.Context(), req.Method, worker+req.URL.RequestURI(), req.Body)
		if err != nil {
			panic(err)
		}
		forward.Header, forward.ContentLength = req.Header, req.ContentLength
		res, err := transport.RoundTrip(forward)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		status := res.StatusCode
		if slices.Contains(reads, req.Method+" "+req.URL.Path) {
			status, body = http.StatusOK, []byte(instead(body))
		}
		rw.Header().Set("Content-Type", res.Header.Get("Content-Type"))
		rw.WriteHeader(status)
		_, _ = rw.Write(body)
	}))
	t.Cleanup(server.Close)
	g.URL = server.URL
	return g
}

func (g *gate) note(req *http.Request) {
	g.mu.Lock()
	defer g.mu.Unlock()
	what := req.Method + " " + req.URL.Path
	switch {
	case strings.HasSuffix(what, "/config/validate"): // that PUT only asks
	case req.Method != http.MethodGet:
		g.writes = append(g.writes, what)
	case !slices.Contains(g.reads, what):
		g.reads = append(g.reads, what)
	}
}

// quick is a clock whose sleepers wake at once.
type quick struct{ *clock }

func (q quick) Now() time.Time { return q.now() }

func (q quick) Sleep(ctx context.Context, d time.Duration) error {
	q.mu.Lock()
	q.ahead += d
	q.mu.Unlock()
	return ctx.Err()
}

// through returns a migration that uses the gate and a copy of the fixture's journal.
func (w *fixture) through(g *gate) *migration.Migration {
	w.Helper()
	journal := journal.NewFile(filepath.Join(w.TempDir(), "journal.jsonl"))
	entries, err := w.journal.Read(w.Context())
	if err != nil {
		w.Fatal(err)
	}
	for _, e := range entries {
		if err := journal.Append(w.Context(), e); err != nil {
			w.Fatal(err)
		}
	}
	return w.throughWithJournal(g, journal, connectrest.WithClock(quick{w.clock}))
}

// throughWithJournal returns a migration that uses the gate and the given journal.
func (w *fixture) throughWithJournal(g *gate, journal journal.Journal, opts ...connectrest.Option) *migration.Migration {
	w.Helper()
	client, err := connectrest.New(g.URL, opts...)
	if err != nil {
		w.Fatal(err)
	}
	v := *w
	v.connect = client
	return v.migrationWith(w.source.admin, journal)
}

// sensible are the hostile responses that are well-formed for some reads.
var sensible = map[string]bool{"no member": true, "numbers for texts": true}

// workerResponds reports whether the worker itself gives this response, which is then not hostile.
func (w *fixture) workerResponds(read string, instead responseRewriter) bool {
	w.Helper()
	req, err := http.NewRequestWithContext(w.Context(), http.MethodGet, w.connect.String()+strings.TrimPrefix(read, "GET "), nil)
	if err != nil {
		w.Fatal(err)
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		w.Fatal(err)
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		w.Fatal(err)
	}
	return res.StatusCode == http.StatusOK && instead(body) == string(body)
}

var textMember = regexp.MustCompile(`:"[^"]*"`)

// hostile are answers with status 200 that no worker gives.
var hostile = map[string]responseRewriter{
	"cut":            func(body []byte) string { return string(body[:len(body)-1]) },
	"nothing":        func([]byte) string { return "" },
	"a page":         func([]byte) string { return "<!DOCTYPE html><html><body>Sign in</body></html>" },
	"a number":       func([]byte) string { return "7" },
	"a text":         func([]byte) string { return `"STOPPED"` },
	"null":           func([]byte) string { return "null" },
	"a huge number":  func([]byte) string { return "1" + strings.Repeat("0", 400) },
	"10,000 deep":    func([]byte) string { return strings.Repeat(`[`, 10_000) + strings.Repeat("]", 10_000) },
	"10,000 objects": func([]byte) string { return strings.Repeat(`{"a":`, 10_000) + "1" + strings.Repeat("}", 10_000) },
	"two answers":    func(body []byte) string { return string(body) + string(body) },
	"another's":      func(body []byte) string { return string(bytes.ReplaceAll(body, []byte(`"mm2"`), []byte(`"other"`))) },
	"the other kind": func(body []byte) string {
		if bytes.HasPrefix(body, []byte("[")) {
			return "{}"
		}
		return "[]"
	},
	"no member": func(body []byte) string {
		if bytes.HasPrefix(body, []byte("[")) {
			return "[{}]"
		}
		return "{}"
	},
	"numbers for texts": func(body []byte) string { return string(textMember.ReplaceAll(body, []byte(`:17`))) },
}

type step struct {
	name string
	run  func(w *fixture, m *migration.Migration) error
	// spared are the reads that the step can do without. The step continues, and its actions
	// are correct whatever those reads would have returned.
	spared []string
	// may are writes that do not need this read, or come before it.
	may map[string]string
	// undo reverts those writes if they would affect the next run.
	undo func(w *fixture) error
}

func rollback(w *fixture, m *migration.Migration) error {
	_, err := m.Rollback(w.Context(), w.plan, migration.RollbackOptions{})
	return err
}

var (
	create = step{
		name: "create",
		run:  func(w *fixture, m *migration.Migration) error { _, err := m.Create(w.Context()); return err },
		// Only an existing connector can be checked for the STOPPED state.
		may: map[string]string{"GET /connectors/mm2/status": "POST /connectors"},
		undo: func(w *fixture) error {
			if err := w.connect.Delete(w.Context(), "mm2"); !errors.Is(err, connectrest.ErrNotFound) {
				return err
			}
			return nil
		},
	}
	makePlan = step{
		name: "plan",
		run:  func(w *fixture, m *migration.Migration) error { _, err := w.planFrom(m, "20", "32"); return err },
	}
	apply = step{
		name: "apply",
		run:  func(w *fixture, m *migration.Migration) error { _, err := m.Apply(w.Context(), w.plan); return err },
		// A connector that may have run is treated as having run, so apply waits for stable
		// offsets. The journal says whether the connector was started.
		spared: []string{"GET /connectors/mm2/topics"},
	}
	verify = step{
		name:   "verify",
		run:    func(w *fixture, m *migration.Migration) error { _, err := m.Verify(w.Context(), w.plan); return err },
		spared: apply.spared,
	}
	start = step{
		name: "start",
		run: func(w *fixture, m *migration.Migration) error {
			_, err := m.Start(w.Context(), w.plan, migration.Approval{Digest: w.plan.Digest, By: "test"})
			return err
		},
		spared: apply.spared,
	}
	// A worker upgrade since planning must not block a rollback.
	restore = step{name: "rollback before the start", run: rollback, spared: []string{"GET /connector-plugins"}}
	back    = step{
		name: "rollback after the start", run: rollback,
		spared: []string{"GET /connector-plugins", "GET /connectors/mm2/topics"},
		// A stop is right whatever the offsets are.
		may: map[string]string{"GET /connectors/mm2/offsets": "PUT /connectors/mm2/stop"},
	}
)

// TestASampleOfHostileAnswers is the part of TestHostileAnswers that runs without the tag slow.
func TestASampleOfHostileAnswers(t *testing.T) {
	t.Parallel()
	giveHostileAnswers(t, "cut", "no member")
}

func giveHostileAnswers(t *testing.T, answers ...string) {
	for name, way := range map[string][]step{
		"to the start and back": {create, makePlan, apply, verify, start, back},
		"back before the start": {create, makePlan, apply, restore},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			pilot, w := prepared(t), prepared(t)
			for _, s := range way {
				w.hostile(s, pilot.readsOfStep(s), answers)
				w.readsOfStep(s)
			}
		})
	}
}

// readsOfStep runs the step while its spared reads get a page as their response, and returns the
// step's reads.
func (w *fixture) readsOfStep(s step) []string {
	w.Helper()
	g := newGate(w.T, w.connect.String(), hostile["a page"], s.spared...)
	steps := w.throughWithJournal(g, w.journal)
	if s.name == makePlan.name {
		steps = w.through(g)
	}
	if err := s.run(w, steps); err != nil {
		w.Fatalf("%s, when all that it needs is well: %v", s.name, err)
	}
	if s.name == makePlan.name {
		w.makePlan()
	}
	for _, read := range s.spared {
		if !slices.Contains(g.reads, read) {
			w.Errorf("%s does not %s", s.name, read)
		}
	}
	return g.reads
}

func (w *fixture) hostile(s step, reads, answers []string) {
	w.Helper()
	var all sync.WaitGroup
	slots := make(chan struct{}, 4)
	for _, read := range reads {
		if slices.Contains(s.spared, read) {
			continue
		}
		for _, name := range answers {
			if w.workerResponds(read, hostile[name]) {
				continue
			}
			if s.may[read] != "" && s.undo != nil {
				w.hostileOnce(s, read, name)
				if err := s.undo(w); err != nil {
					w.Fatal(err)
				}
				continue
			}
			slots <- struct{}{}
			all.Go(func() {
				w.hostileOnce(s, read, name)
				<-slots
			})
		}
	}
	all.Wait()
}

func (w *fixture) hostileOnce(s step, read, name string) {
	w.Helper()
	g := newGate(w.T, w.connect.String(), hostile[name], read)
	err := s.run(w, w.through(g))
	what := fmt.Sprintf("%s: %s answered with %s", s.name, read, name)
	if status := migration.ExitStatus(err); !slices.Contains([]int{migration.ExitFailed, migration.ExitBlocked, migration.ExitDrift, migration.ExitUnknown}, status) {
		w.Errorf("%s: exit status %d: %v", what, status, err)
	}
	// A well-formed JSON response is refused for its content.
	if url := strings.Replace(read, " ", " "+g.URL, 1); !sensible[name] && !strings.Contains(fmt.Sprint(err), url) {
		w.Errorf("%s: the error does not name %s: %v", what, url, err)
	}
	for _, write := range g.writes {
		if write != s.may[read] {
			w.Errorf("%s: %s was sent", what, write)
		}
	}
}
