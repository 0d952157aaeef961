package flinkstate_test

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/fstest"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/flinkmm2/flinkmm2/flinkstate"
)

// countingFS records the files and directories that are opened.
type countingFS struct {
	fs.FS
	mu     *sync.Mutex
	opened map[string]int
}

func counting(fsys fs.FS) countingFS {
	return countingFS{fsys, new(sync.Mutex), map[string]int{}}
}

func (c countingFS) Open(name string) (fs.File, error) {
	c.mu.Lock()
	c.opened[name]++
	c.mu.Unlock()
	return c.FS.Open(name)
}

// State files that hold only keyed state, a sink's state or channel state are
// never opened, and the others once.
func TestOnlyFilesWithSplitsAreOpened(t *testing.T) {
	files := 0
	for _, e := range fixtures(t) {
		if e.Source != "kafka" {
			continue
		}
		c := counting(os.DirFS(path.Join(fixtureDir, e.Name)))
		snap, err := flinkstate.Read(c, e.Pointer, flinkstate.WithPathMap(e.PathMap))
		if err != nil {
			continue
		}
		for name, n := range c.opened {
			if n != 1 {
				t.Errorf("%s: %s was opened %d times", e.Name, name, n)
			}
		}
		if len(c.opened) != len(snap.Files) {
			t.Errorf("%s: opened %v, but Files has %v", e.Name, c.opened, snap.Files)
		}
		files += len(c.opened) - 1
		for name := range c.opened {
			b, err := fs.ReadFile(c.FS, name)
			if err != nil {
				t.Fatal(err)
			}
			if path.Base(name) != "_metadata" && !strings.Contains(string(b), readerState) {
				t.Errorf("%s: %s was opened and holds no splits", e.Name, name)
			}
		}
	}
	if files < 20 {
		t.Errorf("only %d state files were opened", files)
	}
}

// Gigabytes of another operator's state cost nothing, because the files are never accessed.
func TestKeyedStateFilesNeedNotExist(t *testing.T) {
	j := oneSource(t, assigned("orders", 0), reader(split("orders", 0, 5, noStop)))
	j.operators[0].subtasks[0].keyed = put(int8(3), 0, 1, int64(0), relative("gone-keyed", 1<<40))
	j.operators = append(j.operators, jobOp{id: otherID, parallelism: 1, subtasks: []jobSubtask{{
		managed: handle(absolute("s3://gone/list", 1<<40), listState{"window-contents", 0, []int64{0, 9}}),
	}}})
	snap, err := flinkstate.Read(j.fsys(nil), "sp")
	if err != nil {
		t.Fatal(err)
	}
	if len(snap.Files) != 1 {
		t.Errorf("files: %v", snap.Files)
	}
}

func TestFilesHoldNameSizeAndHash(t *testing.T) {
	e := fixture(t, "flink-1.20-checkpoint-file-merging")
	snap, err := e.read()
	if err != nil {
		t.Fatal(err)
	}
	if len(snap.Files) != 3 {
		t.Fatalf("files: %v", snap.Files)
	}
	for _, f := range snap.Files {
		name := path.Join(e.Pointer, f.Name)
		for from, to := range e.PathMap {
			if rest, ok := strings.CutPrefix(f.Name, from); ok {
				name = path.Join(to, rest)
			}
		}
		b, err := os.ReadFile(path.Join(fixtureDir, e.Name, name))
		if err != nil {
			t.Fatal(err)
		}
		sum := sha256.Sum256(b)
		want := flinkstate.File{Name: f.Name, Size: int64(len(b)), SHA256: hex.EncodeToString(sum[:])}
		if f != want {
			t.Errorf("got %+v, want %+v", f, want)
		}
	}
	if !slices.IsSortedFunc(snap.Files, func(a, b flinkstate.File) int { return strings.Compare(a.Name, b.Name) }) {
		t.Errorf("not sorted: %v", snap.Files)
	}
}

// memory copies a fixture into memory, where it can be damaged.
func memory(t testing.TB, name string) fstest.MapFS {
	t.Helper()
	m := fstest.MapFS{}
	root := os.DirFS(path.Join(fixtureDir, name))
	err := fs.WalkDir(root, ".", func(p string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		b, err := fs.ReadFile(root, p)
		m[p] = &fstest.MapFile{Data: b}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func missingFiles(t *testing.T, err error) *flinkstate.MissingFilesError {
	t.Helper()
	var m *flinkstate.MissingFilesError
	if !errors.Is(err, flinkstate.ErrMissingFiles) || !errors.As(err, &m) {
		t.Fatalf("got %v, want an ErrMissingFiles", err)
	}
	return m
}

// A missing state file is an error, not a result with fewer partitions. All missing files are
// listed.
func TestMissingStateFilesAreAllListed(t *testing.T) {
	e := fixture(t, "flink-1.20-all-files-p2")
	snap, err := e.read()
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, f := range snap.Files {
		if f.Name != "_metadata" {
			names = append(names, f.Name)
		}
	}
	for _, gone := range [][]string{names[:1], names[1:], names} {
		m := memory(t, e.Name)
		for _, n := range gone {
			// A relative path is not looked for elsewhere: no map would help.
			m[n] = m[path.Join(e.Pointer, n)]
			delete(m, path.Join(e.Pointer, n))
		}
		snap, err := flinkstate.Read(m, e.Pointer)
		if snap != nil {
			t.Errorf("without %v: positions were given", gone)
		}
		var want []flinkstate.MissingFile
		for _, n := range gone {
			want = append(want, flinkstate.MissingFile{Name: n, Path: path.Join(e.Pointer, n), OperatorID: testSource})
			if !strings.Contains(err.Error(), n) {
				t.Errorf("error does not name %s: %v", n, err)
			}
		}
		if d := gocmp.Diff(want, missingFiles(t, err).Files); d != "" {
			t.Errorf("without %v (-want +got):\n%s", gone, d)
		}
	}
}

// Absolute paths point to a location that no longer exists. Each file is listed, and the error
// suggests a working path map entry for a file with the same name near the metadata.
func TestAbsolutePathsToAMissingDirectoryGetASuggestion(t *testing.T) {
	e := fixture(t, "flink-1.20-checkpoint-s3-entropy")
	_, err := flinkstate.Read(os.DirFS(path.Join(fixtureDir, e.Name)), e.Pointer)
	m := missingFiles(t, err)
	if len(m.Files) != 2 {
		t.Fatalf("%d files, want 2: %v", len(m.Files), err)
	}
	for _, f := range m.Files {
		if !strings.HasPrefix(f.Name, "s3://my-bucket/") || f.Path != "" || f.From != "" {
			t.Errorf("got %+v, want a name on s3 that was looked for nowhere", f)
		}
	}

	// All files are moved next to the metadata, as users often do.
	fsys := memory(t, e.Name)
	for name := range maps.Clone(fsys) {
		fsys[path.Join(e.Pointer, path.Base(name))] = fsys[name]
	}
	_, err = flinkstate.Read(fsys, e.Pointer)
	offers := map[string]string{}
	for _, f := range missingFiles(t, err).Files {
		if !strings.Contains(err.Error(), f.From) {
			t.Errorf("the error does not offer %s: %v", f.From, err)
		}
		offers[f.From] = f.To
	}
	snap, err := flinkstate.Read(fsys, e.Pointer, flinkstate.WithPathMap(offers))
	if err != nil {
		t.Fatalf("with what was offered, %v: %v", offers, err)
	}
	if d := gocmp.Diff(e.held(t, testSource), snap.Sources[0].Partitions, offsets); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}

// The files of a checkpoint with merged files are next to its chk-N directory, so the error
// suggests the job's directory.
func TestMergedFilesOfAMovedCheckpointAreOffered(t *testing.T) {
	e := fixture(t, "flink-2.2-checkpoint-file-merging")
	dir := filepath.Join(fixtureDir, e.Name, filepath.FromSlash(e.Pointer))
	_, err := flinkstate.ReadDir(dir)
	offers := map[string]string{}
	for _, f := range missingFiles(t, err).Files {
		offers[f.From] = f.To
	}
	if len(offers) != 1 {
		t.Fatalf("offers: %v", offers)
	}
	if _, err := flinkstate.ReadDir(dir, flinkstate.WithPathMap(offers)); err != nil {
		t.Errorf("with what was offered, %v: %v", offers, err)
	}
}

func TestStateFileOfAnotherSizeIsCorrupt(t *testing.T) {
	e := fixture(t, "flink-1.20-all-files-p2")
	snap, err := e.read()
	if err != nil {
		t.Fatal(err)
	}
	name := path.Join(e.Pointer, snap.Files[0].Name)
	whole := memory(t, e.Name)[name].Data
	for _, b := range [][]byte{{}, whole[:len(whole)-1], append(slices.Clone(whole), 0)} {
		m := memory(t, e.Name)
		m[name].Data = b
		_, err := flinkstate.Read(m, e.Pointer)
		if !errors.Is(err, flinkstate.ErrCorrupt) || !strings.Contains(err.Error(), name) || !strings.Contains(err.Error(), "the metadata says") {
			t.Errorf("%d bytes instead of %d: got %v, want an ErrCorrupt that names the file", len(b), len(whole), err)
		}
	}
}

// A file without elements is not opened: nothing of it is needed.
func TestFileWithoutSplitsNeedNotExist(t *testing.T) {
	j := oneSource(t, assigned("orders", 0), reader(split("orders", 0, 5, noStop)),
		handle(relative("gone", 234), listState{readerState, 0, nil}))
	if snap, err := flinkstate.Read(j.fsys(nil), "sp"); err != nil || len(snap.Files) != 1 {
		t.Errorf("got %v, %v", snap, err)
	}
}

// Hashes are computed during parsing, in reused buffers.
func TestHashesOfManyFiles(t *testing.T) {
	fsys, _ := bigJob(t, 20_000, 10, true, 0)
	snap, err := flinkstate.Read(fsys, "sp")
	if err != nil {
		t.Fatal(err)
	}
	if len(snap.Files) != 11 {
		t.Errorf("%d files, want 11", len(snap.Files))
	}
	for _, f := range snap.Files {
		if sum := sha256.Sum256(fsys["sp/"+f.Name].Data); f.SHA256 != hex.EncodeToString(sum[:]) {
			t.Errorf("%s: hash %s, want %x", f.Name, f.SHA256, sum)
		}
	}
}

// growingFS returns files with more or fewer bytes than their declared size.
type growingFS struct {
	fs.FS
	by int64
}

type growingFile struct {
	fs.File
	by int64
}

type grownInfo struct {
	fs.FileInfo
	by int64
}

func (f growingFS) Open(name string) (fs.File, error) {
	file, err := f.FS.Open(name)
	return growingFile{file, f.by}, err
}

func (f growingFile) Stat() (fs.FileInfo, error) {
	info, err := f.File.Stat()
	return grownInfo{info, f.by}, err
}

func (i grownInfo) Size() int64 { return i.FileInfo.Size() - i.by }

func TestFileThatChangesWhileItIsReadIsRefused(t *testing.T) {
	e := fixture(t, "flink-1.20-stop-p2")
	for _, by := range []int64{1, 100, -1} {
		_, err := flinkstate.Read(growingFS{os.DirFS(path.Join(fixtureDir, e.Name)), by}, e.Pointer)
		if err == nil || !strings.Contains(err.Error(), "the file's size is") {
			t.Errorf("%d bytes more: got %v, want an error about the size", by, err)
		}
	}
}

func TestFilesAboveTheLimitAreRefused(t *testing.T) {
	e := fixture(t, "flink-1.20-all-files-p2")
	fsys := os.DirFS(path.Join(fixtureDir, e.Name))
	if _, err := flinkstate.Read(fsys, e.Pointer, flinkstate.WithMaxFileSize(100)); err == nil || !strings.Contains(err.Error(), "limit of 100") {
		t.Errorf("got %v, want an error that names the limit", err)
	}
	if _, err := flinkstate.Read(fsys, e.Pointer, flinkstate.WithMaxFileSize(0)); err == nil {
		t.Error("a limit of 0 is taken")
	}
}

func TestWithoutHashesLeavesOutNothingElse(t *testing.T) {
	fsys, _ := bigJob(t, 500, 20, true, 2)
	hashed, err := flinkstate.Read(fsys, "sp")
	if err != nil {
		t.Fatal(err)
	}
	plain, err := flinkstate.Read(fsys, "sp", flinkstate.WithoutHashes())
	if err != nil {
		t.Fatal(err)
	}
	if len(hashed.Files) != 21 {
		t.Fatalf("%d files were opened, want 21", len(hashed.Files))
	}
	for i := range hashed.Files {
		if len(hashed.Files[i].SHA256) != 64 || plain.Files[i].SHA256 != "" {
			t.Errorf("hashes %q and %q", hashed.Files[i].SHA256, plain.Files[i].SHA256)
		}
		hashed.Files[i].SHA256 = ""
	}
	if d := gocmp.Diff(hashed, plain, offsets); d != "" {
		t.Errorf("(-with hashes +without):\n%s", d)
	}
}

// concurrencyFS counts how many state files are open at once.
type concurrencyFS struct {
	fs.FS
	open, most *atomic.Int32
}

func (c concurrencyFS) Open(name string) (fs.File, error) {
	f, err := c.FS.Open(name)
	if err != nil {
		return nil, err
	}
	n := c.open.Add(1)
	for m := c.most.Load(); n > m && !c.most.CompareAndSwap(m, n); m = c.most.Load() {
	}
	return concurrencyFile{f, c.open}, nil
}

type concurrencyFile struct {
	fs.File
	open *atomic.Int32
}

func (f concurrencyFile) Close() error {
	f.open.Add(-1)
	return f.File.Close()
}

// Buffers are reused while other files are parsed and hashed. The result must equal that of
// reading one file at a time.
func TestReadersChangeNothingButTheTime(t *testing.T) {
	fsys, _ := bigJob(t, 1000, 37, true, 0)
	alone, err := flinkstate.Read(fsys, "sp", flinkstate.WithReaders(1))
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range []int{2, 3, 4, 36, 37, 1000} {
		c := concurrencyFS{fsys, new(atomic.Int32), new(atomic.Int32)}
		snap, err := flinkstate.Read(c, "sp", flinkstate.WithReaders(n))
		if err != nil {
			t.Fatal(err)
		}
		if d := gocmp.Diff(alone, snap, offsets); d != "" {
			t.Errorf("%d readers (-1 reader +%d):\n%s", n, n, d)
		}
		if most := int(c.most.Load()); most > n {
			t.Errorf("%d files were open at once with %d readers", most, n)
		}
	}
}

// For every kind of source or sink, each lane may see only part of the state.
func TestReadersChangeNothingOfAnyState(t *testing.T) { compareReaderCounts(t, 5) }

// compareReaderCounts reads every step-th fixture with several numbers of readers.
func compareReaderCounts(t *testing.T, step int) {
	for i, e := range fixtures(t) {
		if i%step != 0 {
			continue
		}
		alone, wrong := e.Open(flinkstate.WithSinkFiles(), flinkstate.WithReaders(1))
		for _, n := range []int{2, 3, 100} {
			snap, err := e.Open(flinkstate.WithSinkFiles(), flinkstate.WithReaders(n))
			if (err == nil) != (wrong == nil) || err != nil && err.Error() != wrong.Error() {
				t.Errorf("%s: %d readers: got %v, want %v", e.Name, n, err, wrong)
			}
			if d := gocmp.Diff(alone, snap, offsets); d != "" {
				t.Errorf("%s (-1 reader +%d):\n%s", e.Name, n, d)
			}
		}
	}
}

func TestOneReaderOpensOneFileAtATime(t *testing.T) {
	fsys, _ := bigJob(t, 500, 20, true, 0)
	c := concurrencyFS{fsys, new(atomic.Int32), new(atomic.Int32)}
	if _, err := flinkstate.Read(c, "sp", flinkstate.WithReaders(1)); err != nil {
		t.Fatal(err)
	}
	if most := c.most.Load(); most != 1 {
		t.Errorf("%d files were open at once", most)
	}
}

// The first file in order is reported, whichever was read first.
func TestErrorDoesNotDependOnTheReaders(t *testing.T) {
	for name, damage := range map[string]func(m fstest.MapFS, file string){
		"corrupt": func(m fstest.MapFS, file string) {
			b := []byte(strings.Clone(string(m[file].Data)))
			b[0] = 9
			m[file] = &fstest.MapFile{Data: b}
		},
		"truncated": func(m fstest.MapFS, file string) {
			m[file] = &fstest.MapFile{Data: m[file].Data[:len(m[file].Data)/2]}
		},
		"missing": func(m fstest.MapFS, file string) { delete(m, file) },
	} {
		t.Run(name, func(t *testing.T) {
			m, _ := bigJob(t, 500, 20, true, 0)
			for _, i := range []int{5, 6, 17} {
				damage(m, fmt.Sprintf("sp/c0ffee00-0000-4000-8000-%012d", i))
			}
			_, want := flinkstate.Read(m, "sp", flinkstate.WithReaders(1))
			if want == nil || !strings.Contains(want.Error(), "000000000005") {
				t.Fatalf("got %v, want an error that names the first damaged file", want)
			}
			for _, n := range []int{2, 4, 20} {
				if _, err := flinkstate.Read(m, "sp", flinkstate.WithReaders(n)); err == nil || err.Error() != want.Error() {
					t.Errorf("%d readers: got %v, want %v", n, err, want)
				}
			}
		})
	}
}

func TestFewerThanOneReaderIsRefused(t *testing.T) {
	fsys, _ := bigJob(t, 1, 1, true, 0)
	for _, n := range []int{0, -1} {
		if _, err := flinkstate.Read(fsys, "sp", flinkstate.WithReaders(n)); err == nil || !strings.Contains(err.Error(), "WithReaders") {
			t.Errorf("%d readers: got %v, want an error that names the option", n, err)
		}
	}
}

// meteredFS counts the bytes read from each file. A file that is only opened counts 0.
type meteredFS struct {
	fs.FS
	mu   *sync.Mutex
	read map[string]int64
}

type meteredFile struct {
	fs.File
	count func(n int)
}

func metered(fsys fs.FS) meteredFS { return meteredFS{fsys, &sync.Mutex{}, map[string]int64{}} }

func (m meteredFS) Open(name string) (fs.File, error) {
	f, err := m.FS.Open(name)
	if err != nil {
		return nil, err
	}
	count := func(n int) {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.read[name] += int64(n)
	}
	count(0)
	return meteredFile{f, count}, nil
}

func (f meteredFile) Read(p []byte) (int, error) {
	n, err := f.File.Read(p)
	f.count(n)
	return n, err
}

// windows is the state of an operator with windows in all the forms in which keyed
// and other large state is stored: every handle names a file of its own, of size
// bytes. The files' names are returned.
func windows(size int) (op jobOp, files []string) {
	file := func(stream func(name string, n int) []byte, name string) []byte {
		files = append(files, name)
		return stream(name, size)
	}
	gone := func(name string, n int) []byte { return absolute("file:/flink/shared/"+name, n) }
	segments := func(name string, n int) []byte { return segment("file:/flink/taskowned/"+name, 0, n) }
	keyGroups := func(stream []byte) []byte { return put(int8(3), 0, 1, int64(0), stream) }
	incremental := put(int8(11), int64(7), "backend", 0, 128, int64(size), file(relative, "incremental-meta"),
		1, "000042.sst", file(gone, "000042"), 1, "MANIFEST", file(relative, "manifest"), "id")
	keyed := [][]byte{
		keyGroups(file(relative, "keyed-savepoint")),
		keyGroups(file(gone, "keyed-absolute")),
		keyGroups(file(segments, "keyed-merged")),
		incremental,
		put(int8(14), 0, 128, int64(size), 1, incremental, 1, put(int8(13), 0, 128, 1, int64(0), file(relative, "changelog"), int64(size), int64(size), "id", "storage"), int64(1), int64(2), "id"),
	}
	op = jobOp{id: otherID, parallelism: len(keyed)}
	for i, k := range keyed {
		op.subtasks = append(op.subtasks, jobSubtask{index: i, keyed: k, managed: handle(file(relative, "lists-"+string(rune('a'+i))),
			listState{"window-contents", 0, []int64{0, 1 << 20}}, listState{"broadcast", 2, []int64{2 << 20}})})
	}
	return op, files
}

// Only kilobytes are read from a savepoint with gigabytes of window state. The window state
// files exist, 2 GiB each, but none is opened.
func TestGigabytesOfWindowStateAreNotTouched(t *testing.T) {
	const size = 2 << 30
	dir := t.TempDir()
	stream, at := plainStream(split("orders", 0, 5, noStop), split("orders", 1, 6, noStop))
	j := oneSource(t, assigned("orders", 0, 1), handle(relative("splits", len(stream)), listState{readerState, 0, at}))
	op, files := windows(size)
	j.operators = append(j.operators, op)
	write := func(name string, content []byte) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	metadata := j.bytes()
	write("_metadata", metadata)
	write("splits", stream)
	for _, name := range files {
		write(name, nil)
		if err := os.Truncate(filepath.Join(dir, name), size); err != nil {
			t.Skipf("no sparse files here: %v", err)
		}
	}

	m := metered(os.DirFS(dir))
	snap, err := flinkstate.Read(m, ".", flinkstate.WithSinkFiles(), flinkstate.WithPathMap(map[string]string{"file:/flink/shared": ".", "file:/flink/taskowned": "."}))
	if err != nil {
		t.Fatal(err)
	}
	if d := gocmp.Diff(map[string]int64{"_metadata": int64(len(metadata)), "splits": int64(len(stream))}, m.read); d != "" {
		t.Errorf("bytes read (-want +got):\n%s", d)
	}
	if n := len(snap.Sources[0].Partitions); n != 2 {
		t.Errorf("%d partitions, want 2", n)
	}
	i := slices.IndexFunc(snap.Operators, func(o flinkstate.Operator) bool { return o.ID == otherID })
	if o := snap.Operators[i]; !o.Keyed || o.Bytes.Keyed < 8*size || o.Bytes.Operator != 5*size {
		t.Errorf("the inventory has %+v", o)
	}
	if _, err := flinkstate.ReadDir(dir); err != nil {
		t.Errorf("as a local folder: %v", err)
	}
	t.Logf("%d bytes read beside %d files of %d", slices.Max(slices.Collect(maps.Values(m.read))), len(files), int64(size))
}
