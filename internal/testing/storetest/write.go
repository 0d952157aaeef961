package storetest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/stores"
)

// RunWrites runs only the tests of [stores.WriteSavepoint], as subtests of t.
func (c Suite) RunWrites(t *testing.T) {
	t.Run("SavepointIsWrittenOnce", c.testSavepointIsWrittenOnce)
	t.Run("InterruptedWriteContinues", c.testInterruptedWriteContinues)
	t.Run("NothingIsOverwritten", c.testNothingIsOverwritten)
	t.Run("AbsoluteHandlesBecomeRelative", c.testAbsoluteHandlesBecomeRelative)
}

// isWrite reports whether a line of [Wire.Requests] changes the store.
func isWrite(request string) bool {
	return !strings.HasPrefix(request, "GET ") && !strings.HasPrefix(request, "HEAD ")
}

// WritesAs copies a local savepoint to a new location, twice, and requires that it reads the same there.
func WritesAs(t *testing.T, local, at string, opts ...stores.Option) {
	t.Helper()
	want, err := flinkstate.ReadDir(local)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := stores.WriteSavepoint(t.Context(), at, "plan", os.DirFS(local), opts...); err != nil {
			t.Fatal(err)
		}
	}
	ReadsAs(t, want, at, opts...)
}

func (c Suite) testSavepointIsWrittenOnce(t *testing.T) {
	s, local := c.Start(t), c.Fixtures+"flink-1.20-all-files-p2/savepoint"
	const key = "my flink/ü+1/savepoint-1-rollback"
	if err := stores.WriteSavepoint(t.Context(), s.At(key), "plan", nil, s.Options...); err != nil {
		t.Fatal(err)
	}
	store := open(t, s, key)
	if _, err := store.Stat(store.Dir()); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("after the reservation: %v, want no directory", err)
	}
	WritesAs(t, local, s.At(key)+"/", s.Options...)
	want, _ := os.ReadDir(local)
	got, err := store.ReadDir(store.Dir())
	if err != nil || !slices.EqualFunc(got, want, func(a, b fs.DirEntry) bool { return a.Name() == b.Name() }) {
		t.Errorf("the directory has %v, want %v: %v", got, want, err)
	}
	s.Wire.reset(nil)
	WritesAs(t, local, s.At(key), s.Options...)
	if i := slices.IndexFunc(s.Wire.Requests, isWrite); i >= 0 {
		t.Errorf("a repeated call sent %s, want no write", s.Wire.Requests[i])
	}
}

// The call ends after each of its writes in turn, as if the process was killed.
func (c Suite) testInterruptedWriteContinues(t *testing.T) {
	s := c.Start(t)
	files := fstest.MapFS{"0": {Data: []byte("before")}, "_metadata": {Data: []byte("last")}, "keyed/state": {Data: make([]byte, 1<<20)}}
	for last := 1; ; last++ {
		key := fmt.Sprintf("flink/%d", last)
		ctx, kill := context.WithCancel(t.Context())
		writes := 0
		s.Wire.reset(func(r *http.Request, _ *http.Response) {
			if isWrite(r.Method + " ") {
				if writes++; writes == last {
					kill()
				}
			}
		})
		interrupted := stores.WriteSavepoint(ctx, s.At(key), "plan", files, s.Options...)
		kill()
		s.Wire.reset(nil)
		store := open(t, s, key)
		requireAll := func(when string) {
			for name, want := range files {
				if got, err := fs.ReadFile(store, store.Dir()+"/"+name); err != nil || !slices.Equal(got, want.Data) {
					t.Errorf("%s write %d: %s has %d bytes, want %d: %v", when, last, name, len(got), len(want.Data), err)
				}
			}
		}
		if _, err := store.Stat(store.Dir() + "/_metadata"); err == nil {
			requireAll("_metadata exists after")
		}
		if err := stores.WriteSavepoint(t.Context(), s.At(key), "plan", files, s.Options...); err != nil {
			t.Fatalf("the retry after write %d: %v", last, err)
		}
		requireAll("the retry after")
		if interrupted == nil {
			if last <= len(files)+1 {
				t.Errorf("the call succeeded although it ended after write %d", last)
			}
			return
		}
	}
}

func (c Suite) testNothingIsOverwritten(t *testing.T) {
	s := c.Start(t)
	files := fstest.MapFS{"a": {Data: []byte("new")}, "_metadata": {Data: []byte("new")}}
	s.Put(t, "original/_metadata", []byte("old"))
	s.Put(t, "file", []byte("old"))
	s.Put(t, "of another.flinkmm2", []byte("another plan"))
	s.Put(t, "changed.flinkmm2", []byte("plan"))
	s.Put(t, "changed/a", []byte("old"))
	s.Wire.reset(nil)
	for _, key := range []string{"original", "original/inside", "file", "of another", "changed", ""} {
		if err := stores.WriteSavepoint(t.Context(), s.At(key), "plan", files, s.Options...); !errors.Is(err, fs.ErrExist) {
			t.Errorf("%q: got %v, want fs.ErrExist", key, err)
		}
	}
	if i := slices.IndexFunc(s.Wire.Requests, isWrite); i >= 0 {
		t.Errorf("sent %s, want no write", s.Wire.Requests[i])
	}
}

// A checkpoint with entropy injection names its files by absolute URI. Its rewritten copy needs none of them.
func (c Suite) testAbsoluteHandlesBecomeRelative(t *testing.T) {
	const fixture = "flink-1.20-checkpoint-s3-entropy"
	s := c.Start(t)
	s.Upload(t, c.Fixtures+fixture+"/state", "old")
	store := open(t, s, "old/checkpoints/3c8a4a5485be4302371a62c817c1dc2d/chk-1")
	paths, err := store.PathMap(map[string]string{"s3://my-bucket/flink/" + fixture: s.At("old")})
	if err != nil {
		t.Fatal(err)
	}
	old, err := flinkstate.Read(store, store.Dir(), paths)
	if err != nil {
		t.Fatal(err)
	}
	next, _ := offsetmap.Next(1_000_000)
	rewrite := flinkstate.Rewrite{Next: map[offsetmap.TopicPartition]offsetmap.NextOffset{}}
	for _, p := range old.Sources[0].Partitions {
		rewrite.Next[p.TopicPartition] = next
	}
	prepared, err := flinkstate.PrepareRewrite(store, store.Dir(), rewrite, paths)
	local := filepath.Join(t.TempDir(), "new")
	if err == nil {
		_, err = prepared.WriteDir(t.Context(), local)
	}
	if err != nil {
		t.Fatal(err)
	}
	WritesAs(t, local, s.At("new"), s.Options...)
}
