//go:build e2e

package onecommand

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/testing/flinklab"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var everyVersion = flag.Bool("onecommand.all", false, "run each case on both Flink versions")

// sideBySide is how many cases run at once. They spend most of their time waiting.
const sideBySide = 4

func TestInitAndCutover(t *testing.T) {
	const flink1, flink2 = flinklab.Flink1Tables, flinklab.Flink2
	cases := []struct {
		name, version string
		job           flinklab.Copy
		application   bool
		do            func(*migration)
	}{
		{"application", flink2, flinklab.Copy{Kind: flinklab.ValueOnly}, true, approveInAdvance},
		{"application-killed", flink1, flinklab.Copy{}, true, killAfterTheStop},
		{"value-only", flink1, flinklab.Copy{Kind: flinklab.ValueOnly}, false, approveInAdvance},
		{"sql-raw", flink2, flinklab.Copy{Kind: flinklab.SQLRaw}, false, approveAtTheHalt},
		{"sql-json", flink1, flinklab.Copy{Kind: flinklab.SQLJSON}, false, approveInAdvance},
		{"renaming", flink2, flinklab.Copy{To: "_dr"}, false, approveInAdvance},
		{"exactly-once", flink1, flinklab.Copy{Guarantee: offsetmap.SinkExactlyOnce}, false, approveInAdvance},
		{"killed", flink2, flinklab.Copy{Guarantee: offsetmap.SinkExactlyOnce}, false, killAfterTheStop},
		{"failed-savepoint", flink1, flinklab.Copy{}, false, failTheSavepoint},
		{"filter", flink2, flinklab.Copy{Kind: flinklab.Filter}, false, refuseJob},
	}
	s := newStage(t)
	sessions := map[string]*flinklab.Session{flink1: flinklab.StartSession(t, flink1), flink2: flinklab.StartSession(t, flink2)}
	var wg sync.WaitGroup
	defer wg.Wait()
	turns := make(chan struct{}, sideBySide)
	for _, c := range cases {
		for _, version := range flinklab.TableVersions() {
			if version != c.version && !*everyVersion {
				continue
			}
			turns <- struct{}{}
			wg.Go(func() { // t.Parallel would allow only one case for each core
				defer func() { <-turns }()
				t.Run(c.name+"/"+version, func(t *testing.T) {
					m := &migration{user: s.user(t), job: c.job}
					topic := c.name + "-" + version[:1]
					m.job.Name, m.job.From, m.job.To = "copy-"+topic, topic, topic+c.job.To
					m.job.Source, m.job.Target = s.Source.Bootstrap, s.Target.Bootstrap
					createTopic(t, s.Source, m.job.From, 6)
					createTopic(t, s.Target, m.job.To, 6)
					m.stopLoad = load{topic: topic, partitions: 6, backlog: 100, perSecond: 100, every: 200 * time.Millisecond}.start(t, s.Source)
					if c.application {
						m.flink = flinklab.StartApplication(t, version, m.job).URL
					} else {
						m.flink = sessions[version].URL
						sessions[version].Submit(t, m.job)
					}
					m.awaitCopying()
					c.do(m)
				})
			})
		}
	}
}

// A migration is one running job, and the user who replaces it.
type migration struct {
	*user
	job      flinklab.Copy
	flink    string // the URL of the REST API
	stopLoad func()
}

func approveInAdvance(m *migration) {
	m.finish(m.draft())
}

func approveAtTheHalt(m *migration) {
	m.initialize(m.flink, m.job.Name)
	halt := m.run(3, cutover()...)
	m.expect(halt.stderr, "the plan needs a person's approval", "flink run --fromSavepoint")
	m.finish(m.digest(halt))
}

func killAfterTheStop(m *migration) {
	ctx, kill := context.WithCancel(m.t.Context())
	defer kill()
	var stops atomic.Int32
	dead := make(chan struct{})
	m.interceptStop(func(_ string, send func()) {
		send()
		if stops.Add(1) == 1 {
			kill()
			<-dead
		}
	})
	draft := m.draft()
	func() {
		defer close(dead)
		m.runUntil(ctx, killed, cutover("--approve", draft)...)
	}()
	m.finish(draft)
	if n := stops.Load(); n != 1 {
		m.t.Errorf("Flink received %d stop requests, want 1", n)
	}
}

func failTheSavepoint(m *migration) {
	var once sync.Once
	m.interceptStop(func(directory string, send func()) {
		once.Do(func() { // Flink cannot create the directory if a file has its name
			if err := os.WriteFile(strings.TrimPrefix(directory, "file://"), nil, 0o600); err != nil {
				m.t.Error(err)
			}
		})
		send()
	})
	draft := m.draft()
	m.expect(m.run(1, cutover("--approve", draft)...).stderr, "the Flink job was not stopped", "still copies records")
	m.awaitCopying()
	m.finish(draft)
}

func refuseJob(m *migration) {
	flags := m.jobFlags(m.flink, m.job.Name)
	m.expect(m.run(3, append([]string{"assess"}, flags...)...).stdout, "cannot be replaced")
	m.run(3, append([]string{"init", "--connect", m.Worker.RESTURL}, flags...)...)
	if files, err := os.ReadDir(m.dir); err != nil || len(files) > 0 {
		m.t.Errorf("init wrote %v (%v), want no file", files, err)
	}
}

// draft runs init and a dry run, and returns the draft's digest.
func (m *migration) draft() string {
	m.t.Helper()
	m.initialize(m.flink, m.job.Name)
	return m.digest(m.run(0, cutover("--dry-run")...))
}

// finish approves the digest, and checks the result.
func (m *migration) finish(digest string) {
	m.t.Helper()
	m.expect(m.run(0, cutover("--approve", digest)...).stdout, "The cutover is done and proven. Copying paused for")
	m.run(0, "audit", "state/evidence.tar")
	m.awaitCopying()
	m.stopLoad()
	m.compare()
}

func (m *migration) expect(text string, phrases ...string) {
	m.t.Helper()
	for _, phrase := range phrases {
		if !strings.Contains(text, phrase) {
			m.t.Errorf("the output does not say %q", phrase)
		}
	}
}

// interceptStop puts a proxy in front of Flink. It passes each stop request to handle, which must
// call send to forward it. The program gets Flink's response when handle returns.
func (m *migration) interceptStop(handle func(directory string, send func())) {
	flink, err := url.Parse(m.flink)
	must(m.t, err)
	proxy := httputil.NewSingleHostReverseProxy(flink)
	// Like an application cluster that has exited, the proxy then gives no response.
	proxy.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/stop") {
			proxy.ServeHTTP(w, r)
			return
		}
		var stop struct{ TargetDirectory string }
		body, err := io.ReadAll(r.Body)
		if err = cmp.Or(err, json.Unmarshal(body, &stop)); err != nil {
			m.t.Errorf("the stop request: %v", err)
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		response := httptest.NewRecorder()
		handle(stop.TargetDirectory, func() { proxy.ServeHTTP(response, r) })
		w.Header().Set("Content-Type", response.Header().Get("Content-Type"))
		w.WriteHeader(response.Code)
		w.Write(response.Body.Bytes())
	}))
	m.t.Cleanup(server.Close)
	m.flink = server.URL
}
