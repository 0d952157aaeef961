package flinkstate

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"runtime"
	"slices"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/escape"
)

// want pairs the state of one subtask with its reader.
type want struct {
	op     *operator
	handle *stateHandle
	reader stateReader
	// optional says that reading can succeed without this state.
	optional bool
}

// read hands the elements of the state, whose stream is src, to a reader.
func (w want) read(r stateReader, src bytesAt) error {
	if err := r.read(w.handle, src); err != nil {
		return r.fail(w.handle, err)
	}
	return nil
}

// wants adds the states that may hold positions.
func (r *sourceReader) wants(all []want) []want {
	for _, of := range [][]stateHandle{r.op.readers, r.op.legacy} {
		for i := range of {
			all = append(all, want{op: r.op, handle: &of[i], reader: r})
		}
	}
	return all
}

// wants adds the states of a sink that are small enough to be read.
func (r *sinkReader) wants(all []want) []want {
	for i := range r.op.sinks {
		h := &r.op.sinks[i]
		if size := h.stream.size; size > maxSinkState {
			_ = r.fail(h, tooLarge(size))
			continue
		}
		all = append(all, want{op: r.op, handle: h, reader: r, optional: true})
	}
	return all
}

// wantedFile is a file with all the states to read from it.
type wantedFile struct {
	file  file
	name  string // in the state
	wants []want
}

// optional reports whether nothing in the file must be read.
func (f *wantedFile) optional() bool {
	return !slices.ContainsFunc(f.wants, func(w want) bool { return !w.optional })
}

// most returns the number of bytes to read from the file, up to limit.
func (f *wantedFile) most(limit int64) int64 {
	if f.optional() {
		return min(limit, maxSinkState)
	}
	return limit
}

func (f *wantedFile) miss(err error) {
	for _, w := range f.wants {
		_ = w.reader.fail(w.handle, err)
	}
}

// fill passes every element of every wanted state to its reader. Each file is opened
// once, even if it holds the state of several subtasks (file merging). All missing
// files are reported together.
func (s *store) fill(metadata string, wants []want) error {
	var (
		wanted  = map[string]*wantedFile{}
		missing = map[string]MissingFile{}
	)
	for _, w := range wants {
		h := w.handle
		if h.count() == 0 {
			continue // no part of it is needed
		}
		inFile, err := w.readInline(metadata)
		if err != nil {
			return err
		}
		if !inFile {
			continue
		}
		f, err := s.locate(&h.stream)
		switch {
		case err != nil && w.optional:
			_ = w.reader.fail(h, fmt.Errorf("state file %s: %w", escape.Name(h.stream.path), err))
		case errors.Is(err, errUnmapped):
			missing[h.stream.path] = s.missing(&h.stream, f, w.op.ID)
		case err != nil:
			return &CorruptError{File: metadata, Offset: h.stream.at, Structure: structure(w.op.ID, h.subtask, "", "state file "+escape.Name(h.stream.path)), Reason: err.Error()}
		case wanted[f.path] == nil:
			wanted[f.path] = &wantedFile{file: f, name: h.stream.path, wants: []want{w}}
		default:
			wanted[f.path].wants = append(wanted[f.path].wants, w)
		}
	}
	var files []*wantedFile
	for _, path := range slices.Sorted(maps.Keys(wanted)) {
		f := wanted[path]
		err := f.disjoint()
		switch {
		case f.optional() && !s.sinkFiles:
			f.miss(errNotOpened)
		case f.optional() && err != nil:
			f.miss(err)
		case err != nil:
			return err
		default:
			files = append(files, f)
		}
	}
	var first error
	for i, o := range s.readAll(files) {
		if o.file != nil {
			s.files = append(s.files, o.file)
		}
		switch {
		case errors.Is(o.err, fs.ErrNotExist):
			missing[files[i].name] = s.missing(&o.want.handle.stream, files[i].file, o.want.op.ID)
		case o.err != nil && first == nil:
			first = o.err
		}
	}
	if len(missing) > 0 {
		e := &MissingFilesError{Metadata: metadata}
		for _, name := range slices.Sorted(maps.Keys(missing)) {
			e.Files = append(e.Files, missing[name])
		}
		return e
	}
	return first
}

// readInline reads elements that are stored inline in the metadata, or reports that
// they are in a file.
func (w want) readInline(metadata string) (inFile bool, err error) {
	h := w.handle
	switch h.stream.kind {
	case streamBytes:
		return false, w.read(w.reader, bytesAt{metadata, h.stream.at, h.stream.inline})
	case streamFile, streamRelative, streamSegment:
		return true, nil
	case streamNull, streamEmptySegment:
		return false, w.reader.fail(h, &CorruptError{
			File: metadata, Offset: h.at, Structure: structure(w.op.ID, h.subtask, "", h.name),
			Reason: fmt.Sprintf("%s, but the stream that should hold them is empty", english.Count(h.count(), "element")),
		})
	default:
		return false, w.reader.fail(h, &UnsupportedError{
			File: metadata, Offset: h.at, Structure: structure(w.op.ID, h.subtask, "", h.name),
			What: fmt.Sprintf("stream handle type %d for operator state", h.stream.kind),
		})
	}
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

// stateReader collects the contents of one operator's states with a given name.
type stateReader interface {
	// read takes the elements of the state of one subtask.
	read(h *stateHandle, src bytesAt) error
	// fail records a state that could not be read. It returns the error if the state is
	// required.
	fail(h *stateHandle, err error) error
	// fork returns an empty reader for the same operator, sized for the given number of
	// elements.
	fork(elements int) stateReader
	// join adds the results of a fork. The fork's files come after this reader's files.
	join(fork stateReader)
}

// lane reads, parses and hashes a run of files in sequence. Lanes run in parallel and
// do not communicate, because waking another processor takes longer than reading a
// small file.
type lane struct {
	store    *store
	files    []*wantedFile
	outcomes []outcome
	own      map[stateReader]stateReader // forks, keyed by their parent reader; nil for the first lane
	buf      []byte
}

// outcome is the result of reading a file.
type outcome struct {
	file *File // nil when it could not be read
	want want  // the state that caused err
	err  error
}

// readAll reads the files and returns an outcome for each. The result is deterministic:
// each lane reads a contiguous part of the list, and lanes are joined in list order.
func (s *store) readAll(files []*wantedFile) []outcome {
	lanes := make([]lane, min(s.readers, len(files)))
	outcomes := make([]outcome, len(files))
	var others sync.WaitGroup
	for i := range lanes {
		from, to := i*len(files)/len(lanes), (i+1)*len(files)/len(lanes)
		lanes[i] = lane{store: s, files: files[from:to], outcomes: outcomes[from:to]}
		if i > 0 {
			others.Go(lanes[i].forkAndRun)
		}
	}
	if len(lanes) > 0 {
		lanes[0].run()
	}
	others.Wait()
	for i := range lanes {
		lanes[i].join()
	}
	return outcomes
}

func (l *lane) forkAndRun() {
	elements := map[stateReader]int{}
	for _, f := range l.files {
		for _, w := range f.wants {
			elements[w.reader] += w.handle.count()
		}
	}
	l.own = make(map[stateReader]stateReader, len(elements))
	for r, n := range elements {
		l.own[r] = r.fork(n)
	}
	l.run()
}

func (l *lane) run() {
	for i, f := range l.files {
		l.outcomes[i] = l.next(f)
	}
}

func (l *lane) next(f *wantedFile) outcome {
	b, err := readWhole(f.file, l.buf, f.most(l.store.maxBytes), nil)
	var o outcome
	if err == nil {
		l.buf = b
		o.file = &File{Name: f.name, Size: int64(len(b))}
		l.store.hash(o.file, b)
	}
	for _, w := range f.wants {
		o.err = l.take(f, w, b, err)
		if o.err != nil {
			o.want = w
			break
		}
	}
	return o
}

// take passes the wanted part of a file to its reader. b is the file's content, unless
// err is set.
func (l *lane) take(f *wantedFile, w want, b []byte, err error) error {
	r := w.reader
	if l.own != nil {
		r = l.own[r]
	}
	if err != nil {
		return r.fail(w.handle, fmt.Errorf("state file %s of operator %s: %w", f.file.path, w.op.ID, err))
	}
	part, wrong := w.handle.stream.part(b)
	if wrong != nil {
		return r.fail(w.handle, &CorruptError{
			File: f.file.path, Offset: int64(len(b)),
			Structure: structure(w.op.ID, w.handle.subtask, "", w.handle.name), Reason: wrong.Error(),
		})
	}
	return w.read(r, bytesAt{f.file.path, w.handle.stream.start, part})
}

func (l *lane) join() {
	for r, own := range l.own {
		r.join(own)
	}
}
