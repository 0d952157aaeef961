package cutover

import (
	"context"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/connectrest/connecttest"
)

// recorder is a proxy between a migration and its worker that records the requests.
type recorder struct {
	URL string

	mu      sync.Mutex
	writes  []string // "PUT /connectors/NAME/resume", in order
	instead func(http.ResponseWriter, *http.Request) bool
}

func newRecorder(t testing.TB, worker string) *recorder {
	t.Helper()
	to, err := url.Parse(worker)
	if err != nil {
		t.Fatal(err)
	}
	r := &recorder{}
	// Without keep-alive connections, net/http never retries a request.
	transport := &http.Transport{DisableKeepAlives: true}
	proxy := &httputil.ReverseProxy{
		Rewrite:      func(p *httputil.ProxyRequest) { p.SetURL(to) },
		Transport:    transport,
		ErrorLog:     log.New(io.Discard, "", 0), // of answers that a fault cuts
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	}
	s := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, req *http.Request) {
		r.mu.Lock()
		if req.Method != http.MethodGet && !strings.HasSuffix(req.URL.Path, "/config/validate") { // that PUT only asks
			r.writes = append(r.writes, req.Method+" "+req.URL.Path)
		}
		instead := r.instead
		r.mu.Unlock()
		if instead != nil && instead(rw, req) {
			return
		}
		proxy.ServeHTTP(rw, req)
	}))
	t.Cleanup(s.Close)
	r.URL = s.URL
	return r
}

// answer lets f respond in place of the worker, to the requests for which f returns true. With
// nil, the worker handles every request again.
func (r *recorder) answer(f func(http.ResponseWriter, *http.Request) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.instead = f
}

// sent counts the writes that end with the suffix.
func (r *recorder) sent(suffix string) (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, w := range r.writes {
		if strings.HasSuffix(w, suffix) {
			n++
		}
	}
	return n
}

func (r *recorder) all() int { return r.sent("") }

// cell returns an environment with short waits and its own worker, so that a fault affects no other test.
// The brokers are shared.
func cell(t testing.TB, shared Stage, name string, opts ...connecttest.Option) (*testEnv, *connecttest.Worker, *recorder) {
	t.Helper()
	opts = append([]connecttest.Option{
		connecttest.WithOffsetFlushInterval(100 * time.Millisecond), connecttest.WithTopicRefreshInterval(time.Second),
	}, opts...)
	worker, err := connecttest.NewWorker(context.WithoutCancel(t.Context()), strings.Split(shared.Target, ","), opts...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(worker.Close)
	shared.Connect = worker.URL
	env := newTestEnv(t, shared)
	env.prefix += "-" + strings.Trim(notInNames.ReplaceAllString(strings.ToLower(name), "-"), "-")
	env.connector = env.prefix
	r := newRecorder(t, worker.URL)
	env.client = fastRetryClient(t, r.URL, 5*time.Second) // a busy machine can stall for more than a second
	return env, worker, r
}

// fastRetryClient returns a client with short pauses. Its retry rules are unchanged.
func fastRetryClient(t testing.TB, base string, readBack time.Duration) *connectrest.Client {
	t.Helper()
	c, err := connectrest.New(base, connectrest.WithRetry(connectrest.RetryPolicy{
		MinPause: 5 * time.Millisecond, MaxPause: 50 * time.Millisecond, Budget: 300 * time.Millisecond, ReadBack: readBack,
	}))
	if err != nil {
		t.Fatal(err)
	}
	return c
}
