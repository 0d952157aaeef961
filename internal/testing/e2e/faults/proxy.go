package faults

import (
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"strings"
	"sync"
)

// Proxy forwards the program's requests to a worker, and lets a case intercept them.
type Proxy struct {
	// URL is where the program finds the worker.
	URL string

	server    *httptest.Server
	upstream  string
	connector string

	mu        sync.Mutex
	seen      []string       // the kinds of the requests, in order
	times     map[string]int // the number of requests of each kind
	intercept func(*Exchange) bool
	onResume  func()
}

// Exchange is a request that a [Proxy] has received.
type Exchange struct {
	// Kind is the method and the path. The path has {name} for the case's connector, and {other} for any other connector.
	Kind string
	// Nth counts the requests of this kind, starting at 1.
	Nth int

	proxy *Proxy
	w     http.ResponseWriter
	r     *http.Request
	body  []byte
}

// Response is a worker's response.
type Response struct {
	Status int
	Header http.Header
	Body   []byte
}

// newProxy forwards to the base URL of a worker.
func newProxy(upstream, connector string) *Proxy {
	f := &Proxy{upstream: upstream, connector: connector, times: map[string]int{}}
	f.server = httptest.NewServer(f)
	f.URL = f.server.URL
	return f
}

func (f *Proxy) close() { f.server.Close() }

// Intercept resets the counts, and passes every later request to intercept. If intercept returns false, the
// request is forwarded.
func (f *Proxy) Intercept(intercept func(*Exchange) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.seen, f.times, f.intercept = nil, map[string]int{}, intercept
}

// OnResume makes the proxy call fn before it handles a request to resume the connector.
func (f *Proxy) OnResume(fn func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.onResume = fn
}

// Seen returns the kinds of the requests since Intercept, in order.
func (f *Proxy) Seen() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return append([]string(nil), f.seen...)
}

func (f *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler) // the program has ended
	}
	e := &Exchange{Kind: r.Method + " " + f.path(r), proxy: f, w: w, r: r, body: body}
	f.mu.Lock()
	if e.Kind == resume.kind && f.onResume != nil {
		f.onResume()
	}
	f.times[e.Kind]++
	e.Nth = f.times[e.Kind]
	f.seen = append(f.seen, e.Kind)
	intercept := f.intercept
	f.mu.Unlock()
	if intercept != nil && intercept(e) {
		return
	}
	a, err := e.Forward()
	if err != nil {
		e.Cut() // like a connection to a worker that is down
	}
	e.Reply(a)
}

// ofConnector matches the path of one connector.
var ofConnector = regexp.MustCompile(`^/connectors/[^/]+`)

func (f *Proxy) path(r *http.Request) string {
	return ofConnector.ReplaceAllStringFunc(r.URL.Path, func(path string) string {
		if path == "/connectors/"+f.connector {
			return "/connectors/{name}"
		}
		return "/connectors/{other}"
	})
}

// Forward sends the request to the worker, even if the program no longer waits for it.
func (e *Exchange) Forward() (*Response, error) {
	req, err := http.NewRequest(e.r.Method, e.proxy.upstream+e.r.URL.RequestURI(), strings.NewReader(string(e.body))) //nolint:noctx // the request outlives the program
	if err != nil {
		return nil, err
	}
	req.Header = e.r.Header.Clone()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return &Response{Status: resp.StatusCode, Header: resp.Header, Body: body}, err
}

// Abandoned is closed when the program no longer waits for the response.
func (e *Exchange) Abandoned() <-chan struct{} { return e.r.Context().Done() }

// Reply sends the whole response.
func (e *Exchange) Reply(a *Response) { e.write(a, len(a.Body)) }

// ReplyHalf sends only the first half of the response.
func (e *Exchange) ReplyHalf(a *Response) { e.write(a, len(a.Body)/2) }

func (e *Exchange) write(a *Response, n int) {
	maps.Copy(e.w.Header(), a.Header)
	if a.Status != http.StatusNoContent {
		e.w.Header().Set("Content-Length", strconv.Itoa(len(a.Body)))
	}
	e.w.WriteHeader(a.Status)
	_, _ = e.w.Write(a.Body[:n])                // fails only if the program has ended
	_ = http.NewResponseController(e.w).Flush() // likewise
}

// Cut closes the connection without a response. It does not return.
func (*Exchange) Cut() { panic(http.ErrAbortHandler) }
