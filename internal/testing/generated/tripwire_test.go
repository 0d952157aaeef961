//go:build slow

package generated

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
)

// A killPoint is a moment of a run: just before one of its requests to Flink or Connect, or just after it, before the answer.
type killPoint struct {
	// nth counts from 1. With ofWrites, it counts only the requests that change something.
	nth             int
	ofWrites, after bool
}

// A tripwire counts the program's requests, and kills the program at one of them.
type tripwire struct {
	mu          sync.Mutex
	all, writes int
	at          killPoint
	kill        func() // returns when the program is gone; nil if there is nothing to kill
	tripped     string // the request of the kill
}

// arm resets the counts. kill may be nil.
func (w *tripwire) arm(at killPoint, kill func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.all, w.writes = 0, 0
	w.at, w.kill = at, kill
}

// counts returns how many requests have come since arm, and the request of the last kill.
func (w *tripwire) counts() (all, writes int, tripped string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.all, w.writes, w.tripped
}

// count notes a request, and returns the kill if it is due at this one.
func (w *tripwire) count(r *http.Request) (kill func(), after bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.all++
	n := w.all
	if r.Method != http.MethodGet {
		w.writes++
	}
	if w.at.ofWrites {
		n = w.writes
	}
	if w.kill == nil || n != w.at.nth {
		return nil, false
	}
	kill, w.kill = w.kill, nil
	w.tripped = fmt.Sprintf("%s %s (after it: %t)", r.Method, r.URL.Path, w.at.after)
	return kill, w.at.after
}

// proxy returns the URL of a server that passes each request on to another one. change, if not nil, edits the answers.
func (w *tripwire) proxy(t *testing.T, url string, change func([]byte) []byte) string {
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		sent, _ := io.ReadAll(r.Body) // the program may be gone
		kill, after := w.count(r)
		if kill != nil && !after {
			kill()
			return
		}
		req, _ := http.NewRequestWithContext(context.WithoutCancel(r.Context()), r.Method, url+r.URL.RequestURI(), bytes.NewReader(sent))
		req.Header = r.Header
		resp, err := http.DefaultClient.Do(req)
		if kill != nil {
			kill()
		}
		if err != nil { // the cluster has exited
			panic(http.ErrAbortHandler)
		}
		defer resp.Body.Close()
		body, _ := io.ReadAll(resp.Body)
		if change != nil {
			body = change(body)
		}
		out.Header().Set("Content-Type", resp.Header.Get("Content-Type"))
		out.WriteHeader(resp.StatusCode)
		_, _ = out.Write(body)
	}))
	t.Cleanup(server.Close)
	return server.URL
}
