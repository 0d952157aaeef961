package flinkstate_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/flinkmm2/flinkmm2/flinkstate"
)

// Overwriting any four bytes of a file must not cause a panic. Memory use must depend on the
// bytes present, not on a declared count or length.
func TestWildNumbersTakeNoMemory(t *testing.T) { readWildNumbers(t, 8) }

// readWildNumbers overwrites each position in every step-th block of 64 bytes.
func readWildNumbers(t *testing.T, step int) {
	for _, name := range []string{"flink-1.14-all-files-p2", "flink-1.20-compressed", "flink-2.2-unaligned-inflight"} {
		e := fixture(t, name)
		m := memory(t, name)
		for _, file := range opened(t, e) {
			whole := m[file].Data
			b := slices.Clone(whole)
			m[file].Data = b
			at, reads, before := 0, uint64(0), allocated()
			for ; at+4 <= len(b); at++ {
				if at/64%step != 0 {
					continue
				}
				for _, v := range []uint32{0x7fffffff, uint32(len(b))} {
					binary.BigEndian.PutUint32(b[at:], v)
					_, _ = flinkstate.Read(m, e.Pointer, flinkstate.WithPathMap(e.PathMap))
					reads++
				}
				copy(b[at:], whole[at:at+4])
				if at%64 == 63 || at+4 == len(b) {
					if n := allocated() - before; n > reads*64<<10 {
						t.Fatalf("%s: %d reads of %s with wild numbers up to byte %d took %d bytes of memory", name, reads, file, at, n)
					}
					reads, before = 0, allocated()
				}
			}
			m[file].Data = whole
		}
	}
}

// The worst memory cost per byte: a crafted file that packs operators, and partitions with a
// short topic name, as tightly as the format allows.
func TestMemoryIsAMultipleOfTheFile(t *testing.T) {
	operators := oneSource(t, nil, reader(split("a", 0, 5, noStop)))
	for i := range 20_000 {
		operators.operators = append(operators.operators, jobOp{id: fmt.Sprintf("%032x", i), parallelism: 1})
	}
	o := new(out).put(20_000)
	for i := range 20_000 {
		o.put("a", i)
	}
	partitions := oneSource(t, enumerator(1, o.Bytes()), reader())
	var last [][]byte
	for i := range 20_000 {
		last = append(last, kryoElement([]byte{2}, 0, "a", int32(i), int64(i)))
	}
	offsets := oneSource(t, nil, legacy(last...))
	// The enumerator of a DynamicKafkaSource: clusters, and topics of one.
	o = new(out).put(1, "", 20_000)
	for i := range 20_000 {
		o.put(fmt.Sprintf("%x", i), 0, "")
	}
	o.put(2, 1, "c", sized(1, "a", 0, 0, int8(1)))
	clusters := oneSource(t, enumerator(1, o.Bytes()), reader())
	o = new(out).put(1, "", 1, "c", 20_000)
	for i := range 20_000 {
		o.put(fmt.Sprintf("%x", i))
	}
	o.put("", 2, 1, "c", sized(1, "a", 0, 0, int8(1)))
	topics := oneSource(t, enumerator(1, o.Bytes()), reader())
	// A sink's transactions, and a state for each of few elements.
	o = new(out).put("p", 0, 1, 0, 20_000)
	for i := range 20_000 {
		o.put(fmt.Sprintf("%x", i), int64(1))
	}
	sink := oneSource(t, nil, reader(split("a", 0, 5, noStop)))
	sink.operators = append(sink.operators, jobOp{id: otherID, parallelism: 1, subtasks: []jobSubtask{{managed: inState(writerState, sinkElement(2, o.Bytes()))}}})
	for name, j := range map[string]job{
		"operators": operators, "partitions": partitions, "last offsets": offsets,
		"clusters": clusters, "topics of a cluster": topics, "transactions": sink,
	} {
		fsys := j.fsys(nil)
		size := uint64(len(fsys["sp/_metadata"].Data))
		before := allocated()
		if _, err := flinkstate.Read(fsys, "sp"); err != nil {
			t.Fatal(err)
		}
		if n := allocated() - before; n > 48*size {
			t.Errorf("%s: %d bytes took %d bytes of memory", name, size, n)
		} else {
			t.Logf("%s: %d times its size", name, n/size)
		}
	}
}

// allocated returns the cumulative bytes allocated.
func allocated() uint64 {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.TotalAlloc
}

// A chain of handles inside handles ends in an error, not in a deep stack.
func TestNestedHandlesAreBounded(t *testing.T) {
	keyed := bytes.Repeat(put(int8(14), 0, 1, int64(0), 1), 100_000)
	stream := bytes.Repeat(put(int8(3), 0, 0), 100_000)
	for name, h := range map[string][]byte{"keyed": keyed, "stream": append(put(int8(3), 0, 0), stream...)} {
		j := oneSource(t, nil, reader(split("orders", 0, 5, noStop)))
		j.operators[0].subtasks[0].keyed = h
		_, err := flinkstate.Read(j.fsys(nil), "sp")
		if !errors.Is(err, flinkstate.ErrCorrupt) || !strings.Contains(err.Error(), "nested more than") {
			t.Errorf("%s: got %v, want an ErrCorrupt", name, err)
		}
	}
}

// The memory limit in doc.go holds for each structure in a file that packs its most expensive
// form, whether the file is accepted or refused.
func TestMemoryIsAMultipleOfEachStructure(t *testing.T) {
	const many = 20_000
	short := func(i int) string { return fmt.Sprintf("%x", i) }
	inFile := func(stream []byte, states ...listState) (job, map[string][]byte) {
		return oneSource(t, nil, handle(relative("x", len(stream)), states...)), map[string][]byte{"sp/x": stream}
	}
	listOf := func(count int, element func(i int) []byte) (stream []byte, at []int64) {
		var all [][]byte
		for i := range count {
			all = append(all, element(i))
		}
		return plainStream(all...)
	}
	noEnumerator := func(body ...any) (job, map[string][]byte) {
		return oneSource(t, enumerator(3, body...), reader(split("a", 0, 5, noStop))), nil
	}
	for name, built := range map[string]func() (job, map[string][]byte){
		"metadata: names of operators": func() (job, map[string][]byte) {
			j := oneSource(t, nil, reader(split("a", 0, 5, noStop)))
			for i := range many {
				j.operators = append(j.operators, jobOp{id: fmt.Sprintf("%032x", i), uid: short(i), name: short(i), parallelism: 1})
			}
			j.version = 6
			return j, nil
		},
		"metadata: finished subtasks": func() (job, map[string][]byte) {
			j := oneSource(t, nil, reader(split("a", 0, 5, noStop)))
			for i := range 8 {
				op := jobOp{id: fmt.Sprintf("%032x", i), parallelism: 1 << 15}
				for s := range 1 << 15 {
					op.subtasks = append(op.subtasks, jobSubtask{index: s, finished: true})
				}
				j.operators = append(j.operators, op)
			}
			return j, nil
		},
		"metadata: states": func() (job, map[string][]byte) {
			var states []listState
			for i := range 4096 {
				states = append(states, listState{name: short(i)})
			}
			j := oneSource(t, nil, reader(split("a", 0, 5, noStop)))
			j.operators = append(j.operators, jobOp{id: otherID, parallelism: 1, subtasks: []jobSubtask{{managed: handle(put(int8(0)), states...)}}})
			return j, nil
		},
		"metadata: subtasks with state": func() (job, map[string][]byte) {
			var handles [][]byte
			for range many {
				handles = append(handles, handle(inline(nil), listState{readerState, 0, nil}, listState{"x", 0, nil}))
			}
			return oneSource(t, assigned("a", 0), handles...), nil
		},
		"operator state: empty elements": func() (job, map[string][]byte) {
			stream, at := listOf(many, func(int) []byte { return nil })
			return inFile(stream, listState{readerState, 0, at})
		},
		"splits: a topic each": func() (job, map[string][]byte) {
			stream, at := listOf(many, func(i int) []byte { return split(short(i), 0, 5, noStop) })
			return inFile(stream, listState{readerState, 0, at})
		},
		"splits of a DynamicKafkaSource: a cluster each": func() (job, map[string][]byte) {
			stream, at := listOf(many, func(i int) []byte { return dynamicSplit(short(i), "a", 0, 5) })
			return inFile(stream, listState{readerState, 0, at})
		},
		"enumerator, version 3": func() (job, map[string][]byte) {
			o := new(out).put(many, 0)
			for i := range many {
				o.put(sized(short(i), 1, int64(5), int64(noStop)), 0)
			}
			return noEnumerator(o.Bytes(), int8(1))
		},
		"last offsets: a topic each": func() (job, map[string][]byte) {
			var last [][]byte
			for i := range many {
				last = append(last, kryoElement([]byte{2}, 0, "t"+short(i), 0, int64(i)))
			}
			stream, at := unframed(false, last...)
			return inFile(stream, listState{legacyState, 1, at})
		},
		"sink: prefixes": func() (job, map[string][]byte) {
			var all [][]byte
			for i := range many {
				all = append(all, sinkElement(1, short(i)))
			}
			j := oneSource(t, nil, reader(split("a", 0, 5, noStop)))
			j.operators = append(j.operators, jobOp{id: otherID, parallelism: 1, subtasks: []jobSubtask{{managed: inState(writerState, all...)}}})
			return j, nil
		},
		// A block of zeros expands 21 times. Each chunk is an invalid element.
		"compressed, a chunk for each element": func() (job, map[string][]byte) {
			stream, states := compressedStream(map[string][][]byte{readerState: zeros(200)}, readerState)
			return inFile(stream, states...)
		},
		"compressed by Flink 1.18.1": func() (job, map[string][]byte) {
			stream, states := unflushedStream(map[string][][]byte{readerState: zeros(200)}, readerState)
			return inFile(stream, states...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			defer debug.SetGCPercent(debug.SetGCPercent(-1))
			j, files := built()
			fsys := j.fsys(files)
			size := uint64(0)
			for _, f := range fsys {
				size += uint64(len(f.Data))
			}
			before := allocated()
			_, err := flinkstate.Read(fsys, "sp", flinkstate.WithSinkFiles(), flinkstate.WithReaders(1))
			n := allocated() - before
			if err != nil && !errors.Is(err, flinkstate.ErrCorrupt) && !errors.Is(err, flinkstate.ErrNoPosition) {
				t.Fatal(err)
			}
			t.Logf("%d bytes, %d times that in memory (%v)", size, n/size, err != nil)
			if n > 48*size {
				t.Errorf("%d bytes took %d bytes of memory, %d times as many", size, n, n/size)
			}
		})
	}
}

// zeros are elements with Snappy's best compression ratio.
func zeros(n int) [][]byte {
	all := make([][]byte, n)
	for i := range all {
		all[i] = make([]byte, 60<<10)
	}
	return all
}

// Flink gives each subtask its own bytes. Shared bytes would put one position in two places, and
// a small crafted file could take forever to read.
func TestOverlappingStateIsCorrupt(t *testing.T) {
	a, atA := plainStream(split("orders", 0, 5, noStop))
	b, atB := plainStream(split("orders", 1, 6, noStop))
	both := append(append([]byte{}, a...), b...)
	subtask := func(stream []byte, at []int64) []byte { return handle(stream, listState{readerState, 0, at}) }
	merged := func(start, n int) []byte { return segment("file:/x/merged", start, n) }
	mapped := flinkstate.WithPathMap(map[string]string{"file:/x": "sp", "file:/y": "sp"})
	read := func(handles ...[]byte) error {
		j := oneSource(t, assigned("orders", 0, 1), handles...)
		_, err := flinkstate.Read(j.fsys(map[string][]byte{"sp/merged": both, "sp/a": a}), "sp", mapped)
		return err
	}
	if err := read(subtask(merged(0, len(a)), atA), subtask(merged(len(a), len(b)), atB)); err != nil {
		t.Errorf("side by side: %v", err)
	}
	for name, handles := range map[string][][]byte{
		"a byte":                      {subtask(merged(0, len(a)), atA), subtask(merged(len(a)-1, len(b)+1), atB)},
		"the same bytes":              {subtask(merged(0, len(a)), atA), subtask(merged(0, len(a)), atA)},
		"the smaller first":           {subtask(merged(len(a), len(b)), atB), subtask(merged(0, len(both)), atA)},
		"the whole file, twice":       {subtask(relative("a", len(a)), atA), subtask(relative("a", len(a)), atA)},
		"by two names":                {subtask(relative("a", len(a)), atA), subtask(absolute("file:/y/a", len(a)), atA)},
		"a file and a part of it":     {subtask(relative("merged", len(both)), atA), subtask(merged(len(a), len(b)), atB)},
		"a length beyond every count": {subtask(merged(0, 1<<62), atA), subtask(merged(len(a), 1<<62), atB)},
	} {
		err := read(handles...)
		if c, ok := errors.AsType[*flinkstate.CorruptError](err); !ok || !strings.Contains(c.Reason, "also belong to the state of subtask") || !strings.Contains(c.Structure, "subtask ") || c.File != "sp/_metadata" {
			t.Errorf("%s: got %v, want an ErrCorrupt that says which two", name, err)
		}
	}
}

// Several states of one subtask are one stream.
func TestStatesOfOneSubtaskShareTheirStream(t *testing.T) {
	stream := new(out).put(header(false, readerState, writerState))
	var states []listState
	for _, s := range []struct {
		name    string
		element []byte
	}{{readerState, split("orders", 0, 5, noStop)}, {writerState, sinkElement(1, "prefix")}} {
		states = append(states, listState{s.name, 0, []int64{int64(stream.Len())}})
		stream.put(sized(s.element))
	}
	j := oneSource(t, assigned("orders", 0), handle(relative("x", stream.Len()), states...))
	snap, err := flinkstate.Read(j.fsys(map[string][]byte{"sp/x": stream.Bytes()}), "sp")
	if err != nil || len(snap.Sinks) != 1 {
		t.Errorf("got %+v, %v, want a source and a sink", snap, err)
	}
}

// Overlapping sink state does not affect the positions. The inventory reports it.
func TestOverlappingStateOfASinkIsNamed(t *testing.T) {
	stream := put(header(false, writerState), sized(sinkElement(1, "prefix")))
	at := []int64{int64(len(header(false, writerState)))}
	h := handle(relative("x", len(stream)), listState{writerState, 0, at})
	j := oneSource(t, assigned("orders", 0), reader(split("orders", 0, 5, noStop)))
	j.operators = append(j.operators, jobOp{id: otherID, parallelism: 2, subtasks: []jobSubtask{{managed: h}, {index: 1, managed: h}}})
	snap, err := flinkstate.Read(j.fsys(map[string][]byte{"sp/x": stream}), "sp", flinkstate.WithSinkFiles())
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range snap.Operators {
		if o.ID == otherID && !strings.Contains(o.States[0].NotRead, "also belong to the state of subtask") {
			t.Errorf("the inventory has %+v", o)
		}
	}
}

// onDisk writes a savepoint with one state file and returns its directory. The metadata calls
// the file name, and declares a size of n bytes.
func onDisk(t *testing.T, name string) (dir string, stream []byte) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "sp")
	stream, at := plainStream(split("orders", 0, 5, noStop))
	j := oneSource(t, assigned("orders", 0), handle(relative(name, len(stream)), listState{readerState, 0, at}))
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "_metadata"), j.bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir, stream
}

// Anything else in place of a state file must not block the read, lead outside the directory, or
// give fewer partitions.
func TestWhatIsNoStateFileIsRefused(t *testing.T) {
	for _, tt := range []struct {
		name string
		make func(path string, stream []byte) error
		want string
	}{
		{"nothing", func(string, []byte) error { return nil }, "state files are missing"},
		{"a folder", func(path string, _ []byte) error { return os.Mkdir(path, 0o700) }, "it is a directory"},
		{"an empty file", func(path string, _ []byte) error { return os.WriteFile(path, nil, 0o600) }, "the file has 0 bytes, the metadata says"},
		{"a link out of the folder", func(path string, stream []byte) error {
			other := filepath.Join(filepath.Dir(filepath.Dir(path)), "other")
			return errors.Join(os.WriteFile(other, stream, 0o600), os.Symlink(other, path))
		}, "escapes"},
		{"a link to itself", func(path string, _ []byte) error { return os.Symlink(filepath.Base(path), path) }, "levels of symbolic links"},
		{"a link to nothing", func(path string, _ []byte) error { return os.Symlink("nowhere", path) }, "state files are missing"},
		{"a file that may not be read", func(path string, stream []byte) error {
			if os.Geteuid() == 0 {
				return errors.ErrUnsupported // root may read it
			}
			return os.WriteFile(path, stream, 0)
		}, "permission denied"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir, stream := onDisk(t, "x")
			if err := tt.make(filepath.Join(dir, "x"), stream); errors.Is(err, errors.ErrUnsupported) {
				t.Log("not to be had here")
				return
			} else if err != nil {
				t.Fatal(err)
			}
			snap, err := flinkstate.ReadDir(dir)
			if snap != nil || err == nil || !strings.Contains(err.Error(), tt.want) || !strings.Contains(err.Error(), "x") || !strings.Contains(err.Error(), testSource) {
				t.Errorf("got %v, want an error that says %q, the file and the operator", err, tt.want)
			}
		})
	}
}

// The same in the place of the metadata.
func TestWhatIsNoMetadataFileIsRefused(t *testing.T) {
	for want, fsys := range map[string]fstest.MapFS{
		"it is a directory":                                {"sp/_metadata/x": {}},
		"it is not a regular file (mode p":                 {"sp/_metadata": {Mode: fs.ModeNamedPipe}},
		"it is not a regular file (mode D":                 {"sp/_metadata": {Mode: fs.ModeDevice}},
		"byte 0: magic number: 0x00000005":                 {"sp/_metadata": {Data: []byte("\x00\x00\x00\x05 and so on")}},
		"byte 0: magic number: too few bytes: 4 needed, 0": {"sp/_metadata": {}},
	} {
		if snap, err := flinkstate.Read(fsys, "sp"); snap != nil || err == nil || !strings.Contains(err.Error(), "sp/_metadata") || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// sizedFS has one file with a wrong declared size. Unless fail is nil, reading fails after the
// last byte.
type sizedFS struct {
	content []byte
	says    int64
	fail    error
}

type sizedFile struct {
	fs.File
	of   sizedFS
	rest *bytes.Reader
}

func (s sizedFS) Open(name string) (fs.File, error) {
	if name != "sp/_metadata" {
		return nil, fs.ErrNotExist
	}
	f, err := fstest.MapFS{name: {Data: s.content}}.Open(name)
	return sizedFile{f, s, bytes.NewReader(s.content)}, err
}

func (f sizedFile) Stat() (fs.FileInfo, error) {
	info, err := f.File.Stat()
	return sizedInfo{info, f.of.says}, err
}

func (f sizedFile) Read(p []byte) (int, error) {
	n, err := f.rest.Read(p)
	if err != nil && f.of.fail != nil {
		err = f.of.fail
	}
	return n, err
}

type sizedInfo struct {
	fs.FileInfo
	size int64
}

func (i sizedInfo) Size() int64 { return i.size }

// A size that the store reports must not determine how much memory is allocated.
func TestSizesThatAreNotTrueTakeNoMemory(t *testing.T) {
	content := oneSource(t, assigned("orders", 0), reader(split("orders", 0, 5, noStop))).bytes()
	for _, says := range []int64{-1, math.MinInt64, 0, 1, int64(len(content)) - 1, int64(len(content)) + 1, 1 << 30, math.MaxInt64} {
		before := allocated()
		_, err := flinkstate.Read(sizedFS{content, says, nil}, "sp")
		if err == nil || !strings.Contains(err.Error(), "the file's size is") && !strings.Contains(err.Error(), "more than the limit") {
			t.Errorf("a size of %d: got %v", says, err)
		}
		if n := allocated() - before; n > 64<<20 {
			t.Errorf("a size of %d, and %d bytes: took %d bytes of memory", says, len(content), n)
		}
	}
	// Files above the first guess are read whole.
	large := oneSource(t, assigned("orders", 0), reader(split("orders", 0, 5, noStop)))
	large.operators = append(large.operators, jobOp{id: otherID, parallelism: 1, subtasks: []jobSubtask{{managed: handle(inline(make([]byte, 40<<20)), listState{"x", 0, nil})}}})
	snap, err := flinkstate.Read(large.fsys(nil), "sp")
	if err != nil || snap.Files[0].Size < 40<<20 {
		t.Errorf("of 40 MiB: %v", err)
	}
}

// The error reports why the read ended, not that the declared size was not reached.
func TestErrorsOfAReadAreKept(t *testing.T) {
	content := oneSource(t, assigned("orders", 0), reader(split("orders", 0, 5, noStop))).bytes()
	_, err := flinkstate.Read(sizedFS{content[:40], int64(len(content)), context.Canceled}, "sp")
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want what ended the read", err)
	}
}

// A name from the state is never shown unescaped if it contains terminal controls or line
// breaks, whatever the result of the read.
func TestNamesInErrorsAreQuoted(t *testing.T) {
	const name = "a\n\x1b[2J\u202e\x00b"
	at := func(what func(n int) []byte) fstest.MapFS { return withStateAt(t, "nowhere", what) }
	dir := filepath.Join(t.TempDir(), "sp\n\x1b[31m")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "note\x1b[2J\n"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	inMetadata := func(vs ...any) fstest.MapFS {
		return oneSource(t, nil, put(vs...)).fsys(nil)
	}
	modified := "a\n\x1b[2J\xe2\x80\xae\xc0\x80b" // as Java writes it
	read := func(fsys fs.FS, opts ...flinkstate.Option) error {
		_, err := flinkstate.Read(fsys, "sp", opts...)
		return err
	}
	local := func(dir string, opts ...flinkstate.Option) error {
		_, err := flinkstate.ReadDir(dir, opts...)
		return err
	}
	for where, err := range map[string]error{
		"a file that is missing":      read(at(func(n int) []byte { return relative(modified, n) })),
		"a file without a map":        read(at(func(n int) []byte { return absolute("s3://b/"+modified, n) })),
		"a file out of the folder":    read(at(func(n int) []byte { return relative("../"+modified, n) })),
		"a file of negative size":     read(at(func(int) []byte { return relative(modified, -1) })),
		"a state twice":               read(inMetadata(int8(4), 2, modified, int8(0), 0, modified, int8(0), 0, int8(0))),
		"a state's mode":              read(inMetadata(int8(4), 1, modified, int8(9), 0, int8(0))),
		"the state of no source":      read(inMetadata(int8(4), 1, modified, int8(0), 0, int8(0))),
		"a file that cannot be named": local(func() string { d, _ := onDisk(t, modified); return d }()),
		"a folder without metadata":   local(dir),
		"a folder that is not there":  local(dir + name),
		"a URI":                       local("s3://b/" + name),
		"a file URI of a host":        local("file://host/" + name),
		"a path map":                  read(at(func(n int) []byte { return relative("x", n) }), flinkstate.WithPathMap(map[string]string{name: "sp"})),
		"a target of a path map":      local(dir, flinkstate.WithPathMap(map[string]string{"s3://b/" + name: dir + name})),
	} {
		if err == nil {
			t.Errorf("%s: no error", where)
			continue
		}
		text := err.Error()
		if !strings.Contains(text, `\x1b[`) || strings.ContainsAny(text, "\x00\n\x1b\u202e") {
			t.Errorf("%s: %q", where, text)
		}
	}
	sel := &flinkstate.SelectorError{Selector: name, Reason: name, Choices: []flinkstate.Source{{OperatorID: testSource, UID: name, Name: name}}}
	if text := fmt.Sprint(sel); strings.ContainsAny(text, "\x00\n\x1b\u202e") {
		t.Errorf("a selector: %q", text)
	}
}
