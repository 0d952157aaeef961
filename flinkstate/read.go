package flinkstate

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/internal/files/localfs"
	"github.com/flinkmm2/flinkmm2/internal/files/memory"
)

// metadataName is the file that makes a directory a savepoint or checkpoint
// (AbstractFsCheckpointStorageAccess.METADATA_FILE_NAME).
const metadataName = "_metadata"

const defaultMaxFileSize = 1 << 30

// Option changes how a savepoint is read.
type Option func(*options)

type options struct {
	pathMap   map[string]string
	maxBytes  int64
	sinkFiles bool
	readers   int
	noHashes  bool
}

// WithPathMap locates files that the state references by absolute URI. Each key is a
// URI prefix, and each value is the directory that now holds those files. For [Read]
// the directory is inside the fs.FS, and for [ReadDir] it is local.
//
// The longest prefix that ends at a path segment is used. file:/a, file:///a and /a are
// the same location. For user-info in a URI, only its presence is compared.
//
// Without a matching entry, such a file gives [ErrMissingFiles]. Savepoints from Flink
// 1.11 on have no absolute URIs. Checkpoints with merged files or entropy injection do.
func WithPathMap(m map[string]string) Option {
	return func(o *options) { o.pathMap = m }
}

// WithMaxFileSize limits the size in bytes of each file that is read. The default is 1
// GiB.
func WithMaxFileSize(bytes int64) Option {
	return func(o *options) { o.maxBytes = bytes }
}

// WithReaders limits how many state files are open and in memory at once. It does not
// affect the result. With 1, the fs.FS is never used concurrently.
//
// The default is 4, and for [ReadDir] at most GOMAXPROCS. A directory on a network file
// system may benefit from more.
func WithReaders(n int) Option {
	return func(o *options) { o.readers = n }
}

// WithSinkFiles also opens the state files of sinks, up to 1 MiB each, for
// [Snapshot.Sinks]. It also opens the files that identify an Apache Beam reader. An
// unreadable file is not an error: for a sink, [State.NotRead] gives the reason.
//
// By default, such state is read only if it is inline in the metadata, or shares a file
// with positions.
func WithSinkFiles() Option {
	return func(o *options) { o.sinkFiles = true }
}

// WithoutHashes skips the SHA-256 of each file, which takes about half of the total
// time. Use it only for inspection. [File.SHA256] is then empty, and the snapshot
// cannot be used for a plan, because a plan identifies its input files by their hashes.
func WithoutHashes() Option {
	return func(o *options) { o.noHashes = true }
}

// Read reads the savepoint or retained checkpoint in the directory dir of fsys. dir may
// also name the metadata file itself. State files are opened concurrently: see
// [WithReaders]. A nil fsys stands for the local disk, as in [ReadDir].
//
// The error is [ErrNoMetadata], [ErrNoPosition], [ErrUnsupported], [ErrCorrupt],
// [ErrMissingFiles], or an error from fsys. It wraps migration.ErrMemory if the state
// does not fit in memory.
func Read(fsys fs.FS, dir string, opts ...Option) (snap *Snapshot, err error) {
	err = inFS(fsys, dir, opts, func(s *store, name string) (err error) {
		snap, _, err = read(s, name)
		return err
	})
	return snap, escapeError(err)
}

// A storeUser gets an open store, and the name of the metadata file in it.
type storeUser func(s *store, name string) error

// inFS calls use with the store and the name of the metadata file.
func inFS(fsys fs.FS, dir string, opts []Option, use storeUser) error {
	if fsys == nil {
		return inDir(dir, opts, use)
	}
	dir = path.Clean(strings.TrimRight(dir, "/"))
	if !fs.ValidPath(dir) {
		return fmt.Errorf("%q is not a path inside an fs.FS: it is absolute or leads outside the file system", dir)
	}
	in := func(d string) (place, error) {
		d = path.Clean(d)
		if !fs.ValidPath(d) {
			return place{}, fmt.Errorf("%q is not a path inside the fs.FS", d)
		}
		return place{fsys, d, d}, nil
	}
	o, maps, err := newOptions(opts, defaultReaders, in)
	if err != nil {
		return err
	}
	from := func(dir, name string) error {
		s := &store{maps: maps, full: func(p string) string { return p }, options: o}
		s.home, _ = in(dir)
		s.near = []place{s.home}
		if dir != "." {
			parent, _ := in(path.Dir(dir))
			s.near = append(s.near, parent)
		}
		return use(s, name)
	}
	if path.Base(dir) == metadataName {
		return from(path.Dir(dir), metadataName)
	}
	if err = from(dir, metadataName); err != nil {
		// dir may be a renamed metadata file. This is checked last, so that the normal
		// case opens only the state files.
		if info, err := fs.Stat(fsys, dir); err == nil && info.Mode().IsRegular() {
			return from(path.Dir(dir), path.Base(dir))
		}
	}
	return err
}

// ReadDir is like [Read] for a local directory. dir is a path or a file: URI, and may
// end with a slash or /_metadata. ReadDir reads nothing outside that directory and the
// targets of [WithPathMap], even through symbolic links.
func ReadDir(dir string, opts ...Option) (*Snapshot, error) { return Read(nil, dir, opts...) }

// inDir is inFS for a local directory, which is open while use runs.
func inDir(dir string, opts []Option, use storeUser) error {
	var dirs []localfs.Dir
	defer func() {
		for _, d := range dirs {
			_ = d.Close()
		}
	}()
	in := func(d string) (place, error) {
		d, err := localPath(d)
		if err != nil {
			return place{}, err
		}
		r, err := localfs.Open(d)
		if errors.Is(err, fs.ErrNotExist) {
			return place{}, fmt.Errorf("%w%s", err, likelyMistake(d))
		}
		if err != nil {
			return place{}, err
		}
		dirs = append(dirs, r)
		return place{r, ".", d}, nil
	}
	o, maps, err := newOptions(opts, localReaders(), in)
	if err != nil {
		return err
	}
	if dir, err = localPath(dir); err != nil {
		return err
	}
	if !utf8.ValidString(dir) {
		return fmt.Errorf("the path %q is not valid UTF-8, so a plan cannot store it: copy or link the directory under a different name", dir)
	}
	name := metadataName
	if info, err := os.Stat(dir); err == nil && !info.IsDir() || filepath.Base(dir) == metadataName {
		dir, name = filepath.Dir(dir), filepath.Base(dir)
	}
	home, err := in(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %s: the directory does not exist%s", ErrNoMetadata, fullPath(filepath.Join(dir, name)), likelyMistake(dir))
	}
	if err != nil {
		return err
	}
	near := []place{home}
	// The parent is used only to suggest where a missing file may be.
	if parent, err := in(filepath.Join(dir, "..")); err == nil {
		near = append(near, parent)
	}
	return use(&store{home: home, maps: maps, near: near, full: fullPath, options: o}, name)
}

// fullPath makes a local path absolute, if possible.
func fullPath(p string) string {
	if abs, err := filepath.Abs(p); err == nil {
		return abs
	}
	return p
}

func newOptions(opts []Option, readers int, open func(string) (place, error)) (options, []mapping, error) {
	o := options{maxBytes: defaultMaxFileSize, readers: readers}
	for _, opt := range opts {
		opt(&o)
	}
	if o.maxBytes <= 0 || o.maxBytes > math.MaxInt-1 {
		return o, nil, fmt.Errorf("a file size limit of %d bytes is not between 1 and %d", o.maxBytes, math.MaxInt-1)
	}
	if o.readers < 1 {
		return o, nil, fmt.Errorf("the number of readers is %d, it must be at least 1 (WithReaders)", o.readers)
	}
	maps, err := newMappings(o.pathMap, open)
	return o, maps, err
}

// read does what Read and ReadDir have in common. It also returns what the metadata
// file holds.
func read(s *store, name string) (*Snapshot, []byte, error) {
	f, err := s.home.at(name)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", name, err)
	}
	b, err := readWhole(f, nil, s.maxBytes, func(head []byte) error { return checkMagic(f.path, head) })
	if errors.Is(err, ErrCorrupt) || errors.Is(err, ErrUnsupported) {
		return nil, nil, err
	}
	if err != nil {
		return nil, nil, s.noMetadata(f, err)
	}
	var meta File
	var hashing sync.WaitGroup
	hashing.Go(func() { meta = *s.describe(name, b) })
	snap, err := s.snapshot(f.path, b)
	hashing.Wait()
	files := append([]File{meta}, s.files...)
	slices.SortFunc(files, func(a, b File) int { return strings.Compare(a.Name, b.Name) })
	if none, ok := errors.AsType[*NoPositionError](err); ok {
		none.Snapshot.Files = files
	}
	if err != nil {
		return nil, nil, err
	}
	snap.Files = files
	return snap, b, nil
}

// snapshot builds a Snapshot from the bytes of the metadata file and the files that it names.
func (s *store) snapshot(file string, b []byte) (*Snapshot, error) {
	m, err := parseMetadata(file, b)
	if err != nil {
		return nil, err
	}
	splits := 0
	for i := range m.operators {
		splits += m.operators[i].splits()
	}
	if err := memory.CheckPartitions(splits); err != nil {
		return nil, fmt.Errorf("%s declares %d splits: %w", file, splits, err)
	}
	readers := make([]*sourceReader, len(m.operators))
	var wants []want
	for i := range m.operators {
		readers[i] = newSourceReader(&m.operators[i])
		wants = readers[i].wants(wants)
	}
	if err := s.fill(file, wants); err != nil {
		return nil, err
	}
	var errs []error
	snap := &Snapshot{
		Location:        file,
		MetadataVersion: int(m.version),
		CheckpointID:    m.checkpointID,
		Kind:            m.kind,
		KindReason:      m.kindReason,
		Operators:       make([]Operator, 0, len(m.operators)),
		Warnings:        []Warning{},
	}
	for _, r := range readers {
		if sink := r.op.summarize(); sink != nil {
			snap.Sinks = append(snap.Sinks, *sink)
		}
		src, err := r.source(m)
		if err != nil {
			errs = append(errs, err)
		}
		if src != nil {
			snap.Sources = append(snap.Sources, *src)
		}
		r.op.completeInventory(src)
		snap.add(r.op)
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	snap.Warnings = append(snap.Warnings, amongSources(snap.Sources)...)
	sortWarnings(snap.Warnings)
	if len(snap.Sources) == 0 {
		return nil, &NoPositionError{Metadata: file, Operators: snap.Operators, Warnings: snap.Warnings, Snapshot: snap}
	}
	return snap, nil
}

// add records an operator with its in-flight records and its warnings.
func (s *Snapshot) add(op *operator) {
	if size := op.Bytes.Channels; op.channels > 0 {
		s.InFlight = append(s.InFlight, InFlight{OperatorID: op.ID, UID: op.UID, Name: op.Name, Handles: op.channels, Bytes: size})
		op.warn(RecordsInFlight,
			"an unaligned checkpoint: %d bytes of in-flight records were read by the sources but not written to the target", size)
	}
	s.Operators = append(s.Operators, op.Operator)
	s.Warnings = append(s.Warnings, op.warnings...)
}

// sourceReader collects the splits of one operator's readers. The kind of source is known only
// after all elements are read.
type sourceReader struct {
	op     *operator
	topics *topicTable
	splits splitList

	dynamic   int      // splits of a DynamicKafkaSource
	hybrid    bool     // an element wraps a split of a KafkaSource
	seaTunnel bool     // an element is a split of SeaTunnel's Kafka source
	newer     *foreign // the first that may be a split of a newer connector
	other     int      // elements of anything else
	first     *foreign // the first of dynamic and other
}

// foreign is an element that is neither a KafkaSource split nor a FlinkKafkaConsumer offset.
type foreign struct {
	state   string
	file    string
	at      int64
	subtask int
	index   int
	version int32
}

func newSourceReader(op *operator) *sourceReader {
	r := &sourceReader{op: op}
	if len(op.readers) == 0 && len(op.legacy) == 0 && op.coordinator == nil {
		return r // nothing will be read, and there may be thousands
	}
	r.topics = newTopicTable()
	r.splits = newSplitList(op.splits())
	return r
}

// splits returns the number of elements in the operator's states that may hold positions.
func (op *operator) splits() (n int) {
	for _, handles := range [][]stateHandle{op.readers, op.legacy} {
		for i := range handles {
			n += handles[i].count()
		}
	}
	return n
}

// read takes the elements of one subtask from the stream that holds them.
func (r *sourceReader) read(h *stateHandle, src bytesAt) error {
	each := func(b []byte, at int64, i int) { r.element(b, src.file, at, h.subtask, i) }
	if h.name == legacyState {
		each = func(b []byte, at int64, i int) { r.legacyElement(b, src.file, at, h.subtask, i) }
	}
	return h.elements(r.op.ID, src, each)
}

// join adds the results of a fork, whose files come after those of r.
func (r *sourceReader) join(f *sourceReader) {
	r.splits.join(&f.splits, r.topics.join(f.topics))
	r.dynamic += f.dynamic
	r.other += f.other
	r.hybrid = r.hybrid || f.hybrid
	r.seaTunnel = r.seaTunnel || f.seaTunnel
	r.first = cmp.Or(r.first, f.first)
	r.newer = cmp.Or(r.newer, f.newer)
}

// element takes one element: a version, a length and a split
// (SimpleVersionedSerialization.writeVersionAndSerialize).
func (r *sourceReader) element(b []byte, file string, at int64, subtask, i int) {
	if len(b) < 8 || int(binary.BigEndian.Uint32(b[4:])) != len(b)-8 {
		r.foreign(&foreign{readerState, file, at, subtask, i, -1}, nil)
		return
	}
	version := int32(binary.BigEndian.Uint32(b))
	if version == 0 && r.topics.cluster == "" && r.splits.usual() && r.usual(b[8:], int32(subtask)) {
		return
	}
	s := split{subtask: int32(subtask), state: splitHeld}
	switch {
	case version == 0 && r.topics.cluster == "" && s.parse(b[8:], r.topics):
		r.splits.add(&s)
		return
	case version == 1 && s.parseDynamic(b[8:], r.topics):
		r.splits.add(&s)
		r.dynamic++
		if r.first == nil {
			r.first = &foreign{readerState, file, at, subtask, i, version}
		}
		return
	}
	r.foreign(&foreign{readerState, file, at, subtask, i, version}, b[8:])
}

// usual is the fast path for a version 0 split without a stopping offset. It returns
// false for anything else.
func (r *sourceReader) usual(b []byte, subtask int32) bool {
	if len(b) < splitFixed {
		return false
	}
	n := len(b) - splitFixed
	fixed := b[2+n:]
	partition, stop := int32(binary.BigEndian.Uint32(fixed)), int64(binary.BigEndian.Uint64(fixed[12:]))
	if int(binary.BigEndian.Uint16(b)) != n || partition < 0 || stop != noStop {
		return false
	}
	topic, ok := r.topics.id(b[2 : 2+n])
	if ok {
		r.splits.addUsual(splitFields{int64(binary.BigEndian.Uint64(fixed[4:])), topic, partition}, subtask)
	}
	return ok
}

func (r *sourceReader) foreign(f *foreign, b []byte) {
	r.first = cmp.Or(r.first, f)
	r.other++
	r.hybrid = r.hybrid || hybridWrapsKafka(f.version, b)
	r.seaTunnel = r.seaTunnel || bytes.Contains(b, []byte(seaTunnelSplit))
	if r.newer == nil && (isNewerSplit(f.version, b) || isNextDynamicSplit(f.version, b)) {
		r.newer = f
	}
}

func (f *foreign) spot(op *operator) spot {
	return spot{f.file, f.at, structure(op.ID, f.subtask, elementName(f.state, f.index))}
}

// elementName names an element of a state for an error.
func elementName(state string, i int) string { return fmt.Sprintf("%s element %d", state, i) }
