package storetest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/stores"
)

// A Suite holds the tests that every kind of store must pass.
type Suite struct {
	// Start starts an empty store, which stops when the test ends.
	Start func(testing.TB) *Stage
	// Fixtures is the path of flinkstate/testdata/savepoints, with a trailing slash.
	Fixtures string
}

// Run runs the tests as subtests of t.
func (c Suite) Run(t *testing.T) {
	t.Run("EachStoreIsAFileSystem", c.testEachStoreIsAFileSystem)
	t.Run("SavepointsInEachStore", c.testSavepointsInEachStore)
	t.Run("EntropyInjectedCheckpoint", c.testEntropyInjectedCheckpoint)
	t.Run("LocationsAsPeopleHaveThem", c.testLocationsAsPeopleHaveThem)
	t.Run("WhatIsNotThere", c.testWhatIsNotThere)
	t.Run("FoldersOfBuckets", c.testDirectoriesOfBuckets)
	t.Run("Ranges", c.testRanges)
	t.Run("OnlyWhatIsNeededIsAskedFor", c.testOnlyWhatIsNeededIsAskedFor)
	t.Run("CutStreamsAreResumed", c.testTruncatedStreamsAreResumed)
	t.Run("ObjectThatIsReplacedMeanwhile", c.testObjectThatIsReplacedMeanwhile)
	t.Run("ContextEndsReads", c.testContextEndsReads)
	t.Run("SavepointPathsAsPeopleHaveThem", c.testSavepointPathsAsPeopleHaveThem)
	t.Run("SavepointCopiedToAnotherPlace", c.testSavepointCopiedToAnotherPlace)
	t.Run("LargeStateOfOtherOperatorsIsNotFetched", c.testLargeStateOfOtherOperatorsIsNotFetched)
	c.RunWrites(t)
}

// Snapshots compares two snapshots apart from their location.
var Snapshots = cmp.Options{cmpopts.EquateComparable(offsetmap.NextOffset{}), cmpopts.IgnoreFields(flinkstate.Snapshot{}, "Location")}

func (c Suite) testEachStoreIsAFileSystem(t *testing.T) {
	s := c.Start(t)
	files := []string{"a", "b c/d", "b c/e+f/g%20h", "u/ü", "empty"}
	for _, f := range files {
		s.Put(t, "root/"+f, []byte(strings.Repeat(f, 100)))
	}
	s.Put(t, "root/none", nil)
	store := open(t, s, "root")
	sub, err := fs.Sub(store, store.Dir())
	if err != nil {
		t.Fatal(err)
	}
	if err := fstest.TestFS(sub, append(files, "none")...); err != nil {
		t.Error(err)
	}
}

// Every store and location gives the same positions and hashes as a local directory.
func (c Suite) testSavepointsInEachStore(t *testing.T) {
	s := c.Start(t)
	for fixture, dir := range map[string]string{
		"flink-1.20-savepoint-s3": "state/savepoints/savepoint-c9058f-69468bfc834c",
		"flink-1.20-canonical-p1": "savepoint",
		"flink-2.2-stop-p2":       "savepoint",
	} {
		t.Run(fixture, func(t *testing.T) {
			want, err := flinkstate.ReadDir(c.Fixtures + fixture + "/" + dir)
			if err != nil {
				t.Fatal(err)
			}
			key := "flink/" + fixture
			s.Upload(t, c.Fixtures+fixture, key)
			for _, end := range []string{"", "/", "/_metadata"} {
				got, err := stores.ReadSavepoint(t.Context(), s.At(key+"/"+dir)+end, nil, s.Options...)
				if err != nil {
					t.Fatal(err)
				}
				if diff := cmp.Diff(want, got, Snapshots); diff != "" {
					t.Errorf("with %q at the end (-local +store):\n%s", end, diff)
				}
				if loc := s.At(key+"/"+dir) + "/_metadata"; got.Location != loc {
					t.Errorf("location %s, want %s", got.Location, loc)
				}
			}
		})
	}
}

// With entropy injection, files are named by absolute URI. They need no path map entry if they are
// in the checkpoint's bucket, and need one otherwise.
func (c Suite) testEntropyInjectedCheckpoint(t *testing.T) {
	const (
		fixture = "flink-1.20-checkpoint-s3-entropy"
		chk     = "checkpoints/3c8a4a5485be4302371a62c817c1dc2d/chk-1"
		written = "s3://my-bucket/flink/" + fixture
	)
	want, err := flinkstate.ReadDir(c.Fixtures+fixture+"/state/"+chk, flinkstate.WithPathMap(map[string]string{written: c.Fixtures + fixture + "/state"}))
	if err != nil {
		t.Fatal(err)
	}
	s := c.Start(t)
	s.Upload(t, c.Fixtures+fixture+"/state", "flink/"+fixture)
	s.Upload(t, c.Fixtures+fixture+"/state", "moved/here")
	var pathMap map[string]string
	if s.Name != "s3" {
		pathMap = map[string]string{written: s.At("flink/" + fixture)}
	}
	for name, read := range map[string]func() (*flinkstate.Snapshot, error){
		"where it was written": func() (*flinkstate.Snapshot, error) {
			return stores.ReadSavepoint(t.Context(), s.At("flink/"+fixture+"/"+chk), pathMap, s.Options...)
		},
		"moved": func() (*flinkstate.Snapshot, error) {
			return stores.ReadSavepoint(t.Context(), s.At("moved/here/"+chk), map[string]string{written: s.At("moved/here")}, s.Options...)
		},
		"files on the local disk": func() (*flinkstate.Snapshot, error) {
			return stores.ReadSavepoint(t.Context(), s.At("moved/here/"+chk), map[string]string{written: c.Fixtures + fixture + "/state"}, s.Options...)
		},
		"metadata on the local disk": func() (*flinkstate.Snapshot, error) {
			return stores.ReadSavepoint(t.Context(), c.Fixtures+fixture+"/state/"+chk, map[string]string{written: s.At("moved/here/")}, s.Options...)
		},
		"all of it on the local disk": func() (*flinkstate.Snapshot, error) {
			return stores.ReadSavepoint(t.Context(), c.Fixtures+fixture+"/state/"+chk, map[string]string{written: c.Fixtures + fixture + "/state"}, s.Options...)
		},
	} {
		got, err := read()
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if diff := cmp.Diff(want, got, Snapshots); diff != "" {
			t.Errorf("%s (-local +store):\n%s", name, diff)
		}
	}
	if s.Name == "s3" {
		return
	}
	_, err = stores.ReadSavepoint(t.Context(), s.At("moved/here/"+chk), nil, s.Options...)
	if !errors.Is(err, flinkstate.ErrMissingFiles) || !strings.Contains(err.Error(), written) {
		t.Errorf("without a path map: %v", err)
	}
}

func (c Suite) testLocationsAsPeopleHaveThem(t *testing.T) {
	s := c.Start(t)
	s.Upload(t, c.Fixtures+"flink-1.20-canonical-p1/savepoint", "my flink/ü/savepoint-1")
	s.Upload(t, c.Fixtures+"flink-1.20-canonical-p1/savepoint", "literal/a%20b")
	s.Upload(t, c.Fixtures+"flink-2.2-stop-p2/savepoint", "literal/a b")
	for _, tc := range []struct {
		at      string
		version int
	}{
		{"my flink/ü/savepoint-1", 4},
		{"my%20flink/%C3%BC/savepoint-1/", 4},
		{"/my%20flink//%C3%BC/savepoint-1/_metadata", 4},
		{"literal/a%20b", 4},
		{"literal/a b", 6},
	} {
		snap, err := stores.ReadSavepoint(t.Context(), s.At(tc.at), nil, s.Options...)
		if err != nil {
			t.Errorf("%s: %v", tc.at, err)
		} else if snap.MetadataVersion != tc.version {
			t.Errorf("%s: metadata version %d, want %d", tc.at, snap.MetadataVersion, tc.version)
		}
	}
}

func (c Suite) testWhatIsNotThere(t *testing.T) {
	s := c.Start(t)
	s.Put(t, "flink/savepoint-1/other", []byte("x"))
	store := open(t, s, "flink")
	for _, name := range []string{"savepoint-1/_metadata", "savepoint", "savepoint-1/other/below"} {
		if _, err := store.Open(store.Dir() + "/" + name); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), store.Dir()+"/"+name) {
			t.Errorf("%s: %v", name, err)
		}
	}
	_, err := stores.ReadSavepoint(t.Context(), s.At("flink/savepoint-1"), nil, s.Options...)
	if !errors.Is(err, flinkstate.ErrNoMetadata) || !strings.Contains(err.Error(), "the directory contains other") {
		t.Errorf("a folder without metadata: %v", err)
	}
	_, err = stores.ReadSavepoint(t.Context(), s.At("flink/savepoint-2"), nil, s.Options...)
	if !errors.Is(err, flinkstate.ErrNoMetadata) {
		t.Errorf("no such folder: %v", err)
	}
}

// Buckets have no real directories. A directory is implied by keys, or marked by an empty object.
// Listings are paginated.
func (c Suite) testDirectoriesOfBuckets(t *testing.T) {
	s := c.Start(t)
	if s.Versions {
		s.Put(t, "made/", nil)
	}
	many := 20
	if s.Name == "s3" {
		many = 1100 // more than a page; the emulator of GCS takes a minute for so many
	}
	for i := range many {
		s.Put(t, fmt.Sprintf("many/%04d", i), []byte("x"))
		s.Put(t, fmt.Sprintf("many/%04d/below", i), []byte("x"))
	}
	store := open(t, s, "")
	all, err := fs.ReadDir(store, store.Dir()+"/many")
	// A key can be both an object and a directory; an fs.FS has one name for it.
	if err != nil || len(all) != many || all[0].Name() != "0000" || all[many-1].Name() != fmt.Sprintf("%04d", many-1) {
		t.Errorf("%d entries, %v", len(all), err)
	}
	if !s.Versions {
		return
	}
	if info, err := fs.Stat(store, store.Dir()+"/made"); err != nil || !info.IsDir() {
		t.Errorf("an empty object in the place of a folder: %v, %v", info, err)
	}
	if all, err := fs.ReadDir(store, store.Dir()+"/made"); err != nil || len(all) != 0 {
		t.Errorf("in it: %v, %v", all, err)
	}
}

// A file is read from the byte that is asked for, and no further than needed.
func (c Suite) testRanges(t *testing.T) {
	s := c.Start(t)
	content := make([]byte, 4<<20)
	for i := range content {
		content[i] = byte(i * 7 >> 3)
	}
	s.Put(t, "big", content)
	store := open(t, s, "big")
	s.Wire.reset(nil)
	f, err := store.Open(store.Dir())
	if err != nil {
		t.Fatal(err)
	}
	p := make([]byte, 1000)
	for _, off := range []int64{0, 1, 3 << 20, int64(len(content)) - 1000} {
		if n, err := f.(io.ReaderAt).ReadAt(p, off); n != 1000 || err != nil && !errors.Is(err, io.EOF) || !bytes.Equal(p, content[off:off+1000]) {
			t.Errorf("at %d: %d bytes, %v", off, n, err)
		}
	}
	if s.Wire.bytes > 16_000 {
		t.Errorf("4 ranges of 1000 bytes made %d over the wire", s.Wire.bytes)
	}
	if n, err := f.(io.ReaderAt).ReadAt(p, int64(len(content))-10); n != 10 || !errors.Is(err, io.EOF) || !bytes.Equal(p[:10], content[len(content)-10:]) {
		t.Errorf("over the end: %d bytes, %v", n, err)
	}
	if _, err := f.(io.ReaderAt).ReadAt(p, int64(len(content))); !errors.Is(err, io.EOF) {
		t.Errorf("behind the end: %v", err)
	}
	if _, err := f.(io.Seeker).Seek(-5000, io.SeekEnd); err != nil {
		t.Error(err)
	}
	if rest, err := io.ReadAll(f); err != nil || !bytes.Equal(rest, content[len(content)-5000:]) {
		t.Errorf("after a seek: %d bytes, %v", len(rest), err)
	}
	if _, err := f.(io.Seeker).Seek(0, io.SeekStart); err != nil {
		t.Error(err)
	}
	if all, err := io.ReadAll(f); err != nil || !bytes.Equal(all, content) {
		t.Errorf("from the start: %d bytes, %v", len(all), err)
	}
	if err := f.Close(); err != nil {
		t.Error(err)
	}
	if _, err := f.Read(p); !errors.Is(err, fs.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}

// State that is not needed is not even asked for.
func (c Suite) testOnlyWhatIsNeededIsAskedFor(t *testing.T) {
	s := c.Start(t)
	s.Upload(t, c.Fixtures+"flink-1.20-savepoint-s3/state", "sp")
	s.Put(t, "sp/savepoints/savepoint-c9058f-69468bfc834c/window-state", make([]byte, 8<<20))
	s.Wire.reset(nil)
	if _, err := stores.ReadSavepoint(t.Context(), s.At("sp/savepoints/savepoint-c9058f-69468bfc834c"), nil, s.Options...); err != nil {
		t.Fatal(err)
	}
	if s.Wire.bytes > 64<<10 {
		t.Errorf("%d bytes over the wire", s.Wire.bytes)
	}
	for _, r := range s.Wire.Requests {
		if strings.Contains(r, "window-state") || !strings.HasPrefix(r, "GET ") && !strings.HasPrefix(r, "HEAD ") {
			t.Errorf("sent %s", r)
		}
	}
}

// truncatedBody ends the body of each answer after some bytes.
type truncatedBody struct {
	io.ReadCloser
	left int
}

func (c *truncatedBody) Read(p []byte) (int, error) {
	if c.left == 0 {
		return 0, errors.New("connection reset by the test")
	}
	n, err := c.ReadCloser.Read(p[:min(len(p), c.left)])
	c.left -= n
	return n, err
}

func (c Suite) testTruncatedStreamsAreResumed(t *testing.T) {
	content := bytes.Repeat([]byte("0123456789"), 10_000)
	s := c.Start(t)
	s.Put(t, "file", content)
	store := open(t, s, "file")
	for _, tc := range []struct {
		after int
		whole bool
	}{{40_000, true}, {1_000, false}} {
		s.Wire.reset(func(_ *http.Request, resp *http.Response) {
			if resp.ContentLength > 1000 || resp.ContentLength < 0 {
				resp.Body = &truncatedBody{resp.Body, tc.after}
			}
		})
		got, err := fs.ReadFile(store, store.Dir())
		if tc.whole && (err != nil || !bytes.Equal(got, content)) {
			t.Errorf("cut after %d: %d bytes, %v", tc.after, len(got), err)
		}
		if !tc.whole && (err == nil || !strings.Contains(err.Error(), "read "+store.Dir()+": byte 4000 of 100000, after 4 attempts: connection reset by the test")) {
			t.Errorf("cut after %d: %v", tc.after, err)
		}
	}
}

func (c Suite) testObjectThatIsReplacedMeanwhile(t *testing.T) {
	s := c.Start(t)
	if !s.Versions {
		return
	}
	s.Put(t, "file", []byte("one"))
	store := open(t, s, "file")
	f, err := store.Open(store.Dir())
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	s.Put(t, "file", []byte("two"))
	if got, err := io.ReadAll(f); err == nil || !strings.Contains(err.Error(), "replaced") {
		t.Errorf("%q, %v", got, err)
	}
}

func (c Suite) testContextEndsReads(t *testing.T) {
	s := c.Start(t)
	s.Put(t, "file", []byte("one"))
	ctx, cancel := context.WithCancel(t.Context())
	store := openCtx(ctx, t, s, "file")
	cancel()
	if _, err := store.Open(store.Dir()); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// Paths as users type them (apache/streampark#3013): with spaces or encoded, with a slash, as a
// directory or a file.
func (c Suite) testSavepointPathsAsPeopleHaveThem(t *testing.T) {
	const (
		fixture = "flink-1.20-all-files-p2/savepoint"
		dir     = "Platform Link Test/savepoint-2b3ed0-f0c7ba51791f"
	)
	want, err := flinkstate.ReadDir(c.Fixtures + fixture)
	if err != nil {
		t.Fatal(err)
	}
	encoded := strings.ReplaceAll(dir, " ", "%20")

	s := c.Start(t)
	s.Upload(t, c.Fixtures+fixture, dir)
	for _, at := range []string{dir, dir + "/", dir + "/_metadata", encoded, encoded + "/", encoded + "/_metadata"} {
		ReadsAs(t, want, s.At("")+"/"+at, s.Options...)
	}
	if s.Name == "s3" {
		for _, scheme := range []string{"s3p", "s3a", "s3n", "S3"} {
			ReadsAs(t, want, strings.Replace(s.At(encoded), "s3", scheme, 1), s.Options...)
		}
	}
	f, err := os.ReadFile(c.Fixtures + fixture + "/0840b077-c1e9-4a48-a3a8-47795669a797")
	if err != nil {
		t.Fatal(err)
	}
	s.Put(t, "left behind/0840b077-c1e9-4a48-a3a8-47795669a797", f)
	for _, at := range []string{"left behind", "left%20behind/", "left behind/_metadata"} {
		LacksMetadata(t, s.Root+"/"+at, s.Root+"/left behind", s.Options...)
	}
}

// A missing state file is an error in every store. The error gives locations in the form that a
// user writes.
func (c Suite) testSavepointCopiedToAnotherPlace(t *testing.T) {
	const fixture = "flink-1.10-legacy-savepoint"
	const written = "file:/flink/flink-1.10-legacy-savepoint/savepoints/savepoint-49aed4-0eafc997ac1d"
	s := c.Start(t)
	s.Upload(t, c.Fixtures+fixture+"/savepoint", "copies/sp")
	snap, err := stores.ReadSavepoint(t.Context(), s.At("copies/sp"), nil, s.Options...)
	m, ok := errors.AsType[*flinkstate.MissingFilesError](err)
	if snap != nil || !ok {
		t.Fatalf("got %v, want an ErrMissingFiles", err)
	}
	if m.Metadata != s.At("copies/sp/_metadata") || len(m.Files) != 1 || m.Files[0].From != written || m.Files[0].To != s.At("copies/sp") || !strings.Contains(err.Error(), written+" is mapped to "+s.At("copies/sp")) {
		t.Errorf("got %+v in %v", m, err)
	}
	offers := map[string]string{m.Files[0].From: m.Files[0].To}
	if _, err := stores.ReadSavepoint(t.Context(), s.At("copies/sp"), offers, s.Options...); err != nil {
		t.Errorf("with what was offered, %v: %v", offers, err)
	}
	content, err := os.ReadFile(c.Fixtures + "flink-1.20-all-files-p2/savepoint/_metadata")
	if err != nil {
		t.Fatal(err)
	}
	s.Put(t, "metadata alone/_metadata", content)
	snap, err = stores.ReadSavepoint(t.Context(), s.At("metadata alone"), nil, s.Options...)
	m, ok = errors.AsType[*flinkstate.MissingFilesError](err)
	if snap != nil || !ok {
		t.Fatalf("got %v, want an ErrMissingFiles", err)
	}
	for _, f := range m.Files {
		if f.Path != s.At("metadata alone/"+f.Name) || !strings.Contains(err.Error(), f.Path) {
			t.Errorf("got %+v in %v", f, err)
		}
	}
}

// State files without positions may be large, so they are not requested. At most twice the needed
// bytes cross the network.
func (c Suite) testLargeStateOfOtherOperatorsIsNotFetched(t *testing.T) {
	for fixture, dir := range map[string]string{
		"flink-1.20-all-files-p2":        "savepoint",
		"flink-2.2-checkpoint-all-files": "checkpoint/chk-2",
		"flink-2.2-all-files-p2":         "savepoint",
	} {
		want, err := flinkstate.ReadDir(c.Fixtures + fixture + "/" + dir)
		if err != nil {
			t.Fatal(err)
		}
		needed, size := map[string]bool{}, int64(0)
		for _, f := range want.Files {
			needed[f.Name], size = true, size+f.Size
		}
		s := c.Start(t)
		t.Run(fixture, func(t *testing.T) {
			large := 0
			local := os.DirFS(c.Fixtures + fixture)
			err := fs.WalkDir(local, ".", func(name string, d fs.DirEntry, err error) error {
				if err != nil || d.IsDir() {
					return err
				}
				content, err := fs.ReadFile(local, name)
				if rest, in := strings.CutPrefix(name, dir+"/"); !in || !needed[rest] {
					content = make([]byte, 4<<20)
					large++
				}
				s.Put(t, path.Join("flink", name), content)
				return err
			})
			if err != nil || large < 2 {
				t.Fatalf("%d files without positions: %v", large, err)
			}
			s.Wire.reset(nil)
			got, err := stores.ReadSavepoint(t.Context(), s.At("flink/"+dir), nil, s.Options...)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, got, Snapshots); diff != "" {
				t.Errorf("(-local +store):\n%s", diff)
			}
			s.Wire.mu.Lock()
			defer s.Wire.mu.Unlock()
			if s.Wire.bytes < size || s.Wire.bytes > 2*size+16<<10 {
				t.Errorf("%d bytes were fetched for %d in %d files", s.Wire.bytes, size, len(needed))
			}
			for _, r := range s.Wire.Requests {
				found := false
				for name := range needed {
					found = found || strings.Contains(r, name)
				}
				if !found {
					t.Errorf("asked for something else: %s", r)
				}
			}
		})
	}
}

// ReadsAs checks that the savepoint at a location equals want.
func ReadsAs(t *testing.T, want *flinkstate.Snapshot, at string, opts ...stores.Option) {
	t.Helper()
	got, err := stores.ReadSavepoint(t.Context(), at, nil, opts...)
	if err != nil {
		t.Errorf("%s: %v", at, err)
	} else if diff := cmp.Diff(want, got, Snapshots); diff != "" {
		t.Errorf("%s (-local +store):\n%s", at, diff)
	}
}

// LacksMetadata checks the error for a copy of flink-1.20-all-files-p2 without its
// _metadata file. full is the location that the error must name.
func LacksMetadata(t *testing.T, at, full string, opts ...stores.Option) {
	t.Helper()
	_, err := stores.ReadSavepoint(t.Context(), at, nil, opts...)
	if !errors.Is(err, flinkstate.ErrNoMetadata) || !strings.Contains(err.Error(), full+"/_metadata does not exist; the directory contains ") || !strings.Contains(err.Error(), "0840b077-c1e9-4a48-a3a8-47795669a797") {
		t.Errorf("%s: got %v, want an ErrNoMetadata that names %s and what is there", at, err, full)
	}
}
