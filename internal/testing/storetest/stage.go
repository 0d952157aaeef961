// Package storetest holds the tests that package stores must pass against every kind of
// object store. S3 and WebHDFS run them in package stores. GCS runs them in the module
// internal/testing/e2e, because its emulator has many dependencies.
package storetest

import (
	"context"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path"
	"strings"
	"sync"
	"testing"

	"github.com/flinkmm2/flinkmm2/stores"
)

// Bucket is the bucket that a [Stage] of S3 or GCS holds.
const Bucket = "my-bucket"

// Stage is one kind of store, running in this process.
type Stage struct {
	// Name is "s3", "gcs" or "webhdfs".
	Name string
	// Root is the location that keys are below.
	Root string
	Put  func(t testing.TB, key string, content []byte)
	// Options direct a client to this store, through Wire.
	Options []stores.Option
	Wire    *Wire
	// Versions is whether the store can tell that an object was replaced.
	Versions bool
}

// At returns the location of a key.
func (s *Stage) At(key string) string { return strings.TrimRight(s.Root+"/"+key, "/") }

// with returns the stage's options plus the given ones.
func (s *Stage) with(opts ...stores.Option) []stores.Option {
	return append(append([]stores.Option{}, s.Options...), opts...)
}

// Upload stores the files of a local directory under a key.
func (s *Stage) Upload(t testing.TB, dir, key string) {
	t.Helper()
	local := os.DirFS(dir)
	err := fs.WalkDir(local, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := fs.ReadFile(local, name)
		if err == nil {
			s.Put(t, path.Join(key, name), content)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func open(t testing.TB, s *Stage, key string) *stores.Store {
	t.Helper()
	return openCtx(t.Context(), t, s, key)
}

func openCtx(ctx context.Context, t testing.TB, s *Stage, key string, opts ...stores.Option) *stores.Store {
	t.Helper()
	store, err := stores.Open(ctx, s.At(key), s.with(opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(store.Close)
	return store
}

// Wire counts network traffic and injects faults.
type Wire struct {
	*http.Transport
	mu       sync.Mutex
	Requests []string
	bytes    int64
	disturb  func(r *http.Request, resp *http.Response)
}

// NewWire returns a Wire whose connections are closed when the test ends.
func NewWire(t testing.TB) *Wire {
	w := &Wire{Transport: http.DefaultTransport.(*http.Transport).Clone()}
	t.Cleanup(w.CloseIdleConnections)
	return w
}

// RoundTrip records the request and counts the bytes of the response.
func (w *Wire) RoundTrip(r *http.Request) (*http.Response, error) {
	w.mu.Lock()
	w.Requests = append(w.Requests, r.Method+" "+r.URL.String())
	disturb := w.disturb
	w.mu.Unlock()
	resp, err := w.Transport.RoundTrip(r)
	if err == nil {
		resp.Body = &counted{resp.Body, w}
		if disturb != nil {
			disturb(r, resp)
		}
	}
	return resp, err
}

func (w *Wire) reset(disturb func(r *http.Request, resp *http.Response)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.Requests, w.bytes, w.disturb = nil, 0, disturb
}

type counted struct {
	io.ReadCloser
	w *Wire
}

func (c *counted) Read(p []byte) (int, error) {
	n, err := c.ReadCloser.Read(p)
	c.w.mu.Lock()
	c.w.bytes += int64(n)
	c.w.mu.Unlock()
	return n, err
}
