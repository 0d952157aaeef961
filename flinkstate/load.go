package flinkstate

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"runtime"
	"slices"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// want is the state of one subtask that is to be read.
type want struct {
	op     *operator
	handle *stateHandle
	// source takes the elements. It is nil for an optional state, which holds no positions. What is
	// found out about such a state goes to handle.content.
	source *sourceReader
}

// read reads the elements of the state, whose stream is src.
func (w want) read(src bytesAt) error {
	if w.source == nil {
		return w.fail(w.handle.inspect(w.op.ID, src))
	}
	return w.source.read(w.handle, src)
}

// fail returns err if the state is required. For an optional state, it only records err.
func (w want) fail(err error) error {
	if w.source != nil {
		return err
	}
	w.handle.content.err = err
	return nil
}

func (w want) spot(file string, at int64) spot {
	return spot{file, at, structure(w.op.ID, w.handle.subtask, w.handle.name)}
}

// wants adds the operator's states that may hold positions, and the optional ones that are small enough to be read.
func (r *sourceReader) wants(all []want) []want {
	for _, required := range [][]stateHandle{r.op.readers, r.op.legacy} {
		for i := range required {
			all = append(all, want{r.op, &required[i], r})
		}
	}
	for i := range r.op.optional {
		h := &r.op.optional[i]
		h.content = &optionalState{}
		if size := h.stream.size; size > maxSinkState {
			h.content.err = fmt.Errorf("the state has %d bytes; the limit for sink state is %d", size, maxSinkState)
		} else {
			all = append(all, want{op: r.op, handle: h})
		}
	}
	return all
}

// wantedFile is a file with all the states to read from it.
type wantedFile struct {
	file  file
	name  string // in the state
	wants []want

	// The result of reading the file:
	read   *File // nil if it could not be read
	err    error
	failed want // the state that caused err
}

// optional reports whether nothing in the file must be read.
func (f *wantedFile) optional() bool {
	return !slices.ContainsFunc(f.wants, func(w want) bool { return w.source != nil })
}

// disjoint checks that no byte of a file belongs to two subtasks. Flink never writes
// that, and a crafted small file could otherwise be parsed many times. States of the
// same subtask do share a stream.
func (f *wantedFile) disjoint() error {
	if len(f.wants) < 2 {
		return nil
	}
	byStart := slices.Clone(f.wants)
	slices.SortStableFunc(byStart, func(a, b want) int {
		return cmp.Compare(a.handle.stream.start, b.handle.stream.start)
	})
	last := byStart[0]
	for _, w := range byStart[1:] {
		st, before := &w.handle.stream, &last.handle.stream
		sameStream := st.kind == before.kind && st.start == before.start && st.size == before.size
		switch {
		case sameStream && w.op == last.op && w.handle.subtask == last.handle.subtask:
		case st.start < before.end():
			return w.spot(w.op.file, w.handle.at).corrupt("bytes %d to %d of %q also belong to the state of subtask %d of operator %s",
				st.start, st.end(), st.path, last.handle.subtask, last.op.ID)
		case st.end() > before.end():
			last = w
		}
	}
	return nil
}

// end returns the first byte after the stream in its file. It saturates on overflow.
func (st *stream) end() int64 { return saturate(st.start, st.size) }

// fill passes every element of every wanted state to its reader. Each file is opened
// once, even if it holds the state of several subtasks (file merging). All missing
// files are reported together.
func (s *store) fill(metadata string, wants []want) error {
	wanted := map[string]*wantedFile{}
	missing := map[string]MissingFile{}
	for _, w := range wants {
		h := w.handle
		var err error
		switch kind := h.stream.kind; {
		case h.count() == 0: // no part of it is needed
		case kind == streamBytes:
			err = w.read(bytesAt{metadata, h.stream.at, h.stream.inline})
		case kind == streamNull, kind == streamEmptySegment:
			err = w.fail(w.spot(metadata, h.at).corrupt(
				"%s, but the stream that should hold them is empty", english.Count(h.count(), "element")))
		case kind == streamKeyGroups:
			err = w.fail(w.spot(metadata, h.at).unsupported("stream handle type %d for operator state", kind))
		default:
			err = s.assign(w, wanted, missing)
		}
		if err != nil {
			return err
		}
	}
	var files []*wantedFile
	for _, f := range collect.InOrder(wanted) {
		err := f.disjoint()
		if f.optional() && !s.sinkFiles {
			err = errNotOpened
		}
		if err == nil {
			files = append(files, f)
			continue
		}
		for _, w := range f.wants {
			if w.fail(err) != nil {
				return err
			}
		}
	}
	s.readAll(files)
	var first error
	for _, f := range files {
		if f.read != nil {
			s.files = append(s.files, *f.read)
		}
		if errors.Is(f.err, fs.ErrNotExist) {
			missing[f.name] = s.missing(&f.failed.handle.stream, f.file, f.failed.op.ID)
		}
		first = cmp.Or(first, f.err)
	}
	return cmp.Or(missingFiles(metadata, slices.Collect(maps.Values(missing))), first)
}

// assign adds a state to the file that holds it, or records that no path map entry leads to the file.
func (s *store) assign(w want, wanted map[string]*wantedFile, missing map[string]MissingFile) error {
	st := &w.handle.stream
	f, err := s.locate(st)
	switch {
	case err != nil && w.source == nil:
		return w.fail(stateFileError(st.path, err))
	case errors.Is(err, errUnmapped):
		missing[st.path] = s.missing(st, f, w.op.ID)
		return nil
	case err != nil:
		return spot{w.op.file, st.at, structure(w.op.ID, w.handle.subtask, "state file "+escape.Name(st.path))}.corrupt("%v", err)
	case wanted[f.path] == nil:
		wanted[f.path] = &wantedFile{file: f, name: st.path}
	}
	wanted[f.path].wants = append(wanted[f.path].wants, w)
	return nil
}

func stateFileError(name string, err error) error {
	return fmt.Errorf("state file %s: %w", escape.Name(name), err)
}

// missingFiles returns a [*MissingFilesError], or nil if no file is missing.
func missingFiles(metadata string, files []MissingFile) error {
	if len(files) == 0 {
		return nil
	}
	slices.SortFunc(files, func(a, b MissingFile) int { return cmp.Compare(a.Name, b.Name) })
	return &MissingFilesError{metadata, files}
}

// part returns the bytes of the stream out of its whole file.
func (st *stream) part(b []byte) ([]byte, error) {
	n := int64(len(b))
	switch {
	case st.kind != streamSegment && st.size != n:
		return nil, fmt.Errorf("the file has %s, the metadata says %d", english.Count(n, "byte"), st.size)
	case st.kind != streamSegment:
		return b, nil
	case st.size > n-st.start: // also if it starts after the end
		return nil, fmt.Errorf("the file has %s, but the metadata refers to %s starting at byte %d", english.Count(n, "byte"), english.Count(st.size, "byte"), st.start)
	default:
		return b[st.start : st.start+st.size : st.start+st.size], nil
	}
}

// defaultReaders is how many files are open at once: enough that a remote store
// answers several requests at a time. Each holds one file in memory.
const defaultReaders = 4

// localReaders is the default for a local directory. Reading is CPU-bound there, so
// more goroutines than processors do not help.
func localReaders() int { return min(defaultReaders, runtime.GOMAXPROCS(0)) }

// readAll reads the files in lanes. Lanes run in parallel and do not communicate, because waking
// another processor takes longer than reading a small file. The result is deterministic: each lane
// reads a contiguous part of the list, and lanes are joined in list order.
func (s *store) readAll(files []*wantedFile) {
	lanes := min(s.readers, len(files))
	forks := make([]map[*sourceReader]*sourceReader, lanes)
	var others sync.WaitGroup
	for i := range slices.Backward(forks) {
		part := files[i*len(files)/lanes : (i+1)*len(files)/lanes]
		if i == 0 {
			s.readLane(part)
			break
		}
		others.Go(func() {
			forks[i] = forkReaders(part)
			s.readLane(part)
		})
	}
	others.Wait()
	for _, lane := range forks {
		for r, fork := range lane {
			r.join(fork)
		}
	}
}

// forkReaders gives the required states of the files new, empty readers. It returns them by the reader that they replace.
func forkReaders(files []*wantedFile) map[*sourceReader]*sourceReader {
	shares := map[*sourceReader][]*want{}
	for _, f := range files {
		for i, w := range f.wants {
			shares[w.source] = append(shares[w.source], &f.wants[i])
		}
	}
	delete(shares, nil)
	forks := map[*sourceReader]*sourceReader{}
	for r, wants := range shares {
		fork := &sourceReader{op: r.op, topics: newTopicTable()}
		elements := 0
		for _, w := range wants {
			elements += w.handle.count()
			w.source = fork
		}
		fork.splits = newSplitList(elements)
		forks[r] = fork
	}
	return forks
}

// readLane reads, hashes and parses files in sequence.
func (s *store) readLane(files []*wantedFile) {
	var buf []byte
	for _, f := range files {
		most := s.maxBytes
		if f.optional() {
			most = min(most, maxSinkState)
		}
		b, err := readWhole(f.file, buf, most, nil)
		if err == nil {
			buf = b
			f.read = s.describe(f.name, b)
		}
		for _, w := range f.wants {
			if f.err = w.take(f.file.path, b, err); f.err != nil {
				f.failed = w
				break
			}
		}
	}
}

// take reads the wanted part of a file. b is the file's content, unless err is set.
func (w want) take(file string, b []byte, err error) error {
	if err != nil {
		return w.fail(fmt.Errorf("state file %s of operator %s: %w", file, w.op.ID, err))
	}
	part, err := w.handle.stream.part(b)
	if err != nil {
		return w.fail(w.spot(file, int64(len(b))).corrupt("%v", err))
	}
	return w.read(bytesAt{file, w.handle.stream.start, part})
}
