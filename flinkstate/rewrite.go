package flinkstate

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Rewrite gives the offsets from which a job's Kafka sources will resume in a new savepoint.
// See [PrepareRewrite].
//
// Every partition of the selected sources must be in [Rewrite.Next] or in [Rewrite.Kept]. A forgotten
// partition would resume from its old offset and duplicate the records copied since then.
type Rewrite struct {
	// Source selects a source, as in [Snapshot.Select]. By default, all are rewritten.
	Source string
	// Readers says which source gets the added partitions of a topic, by operator id. It is needed
	// only if several sources are rewritten, and not exactly one of them has that topic.
	Readers map[string]string
	// Cluster selects the cluster of a DynamicKafkaSource: see [Snapshot.InCluster].
	// Partitions of other clusters are not changed.
	Cluster string
	// Next holds the rollback offset, the new next offset to read, for each partition to change.
	Next map[offsetmap.TopicPartition]offsetmap.NextOffset
	// Kept lists the partitions to leave unchanged.
	Kept []offsetmap.TopicPartition
	// Deleted lists the topics of Kept that no longer exist. Their splits are removed, so that the job does not
	// ask for them. They stay in a source that has no other topic, in a DynamicKafkaSource, and in a KafkaSource of Flink 1.12.
	Deleted []string
	// Added lists the partitions of Next that may be added to the state if no reader
	// holds them, because the job never read them or had finished them. Otherwise the
	// restored job would treat such a partition as new and read it from its earliest
	// record.
	Added []offsetmap.TopicPartition
	// WithoutCommittables removes the prepared transactions from the committers of a
	// KafkaSink. On restore, Flink commits them again. That is harmless until the
	// brokers expire a transactional id (transactional.id.expiration.ms, 7 days by
	// default). From then on, every restore fails with InvalidPidMappingException. The
	// transactions of a FlinkKafkaProducer are never removed.
	//
	// Set this only if the transactions are known to be committed, or records before the next offset
	// are lost. They are committed after a stop with savepoint that Flink reported as
	// FINISHED.
	WithoutCommittables bool
}

// ChangeKind says how a rewrite changes one split.
type ChangeKind string

const (
	// SplitMoved means that the split gets a different offset.
	SplitMoved ChangeKind = "moved"
	// SplitUnchanged means that the split already has the requested offset.
	SplitUnchanged ChangeKind = "unchanged"
	// SplitFromMarker means that an offset replaces a marker such as earliest.
	SplitFromMarker ChangeKind = "from-marker"
	// SplitFromEnumerator means that the split is not assigned yet. The enumerator will
	// assign it with the new offset.
	SplitFromEnumerator ChangeKind = "from-enumerator"
	// SplitAdded means that the split is added to a reader.
	SplitAdded ChangeKind = "added"
	// SplitKept means that the partition is listed in [Rewrite.Kept].
	SplitKept ChangeKind = "kept"
	// SplitRemoved means that the topic is listed in [Rewrite.Deleted].
	SplitRemoved ChangeKind = "removed"
)

// A SplitChange describes the change to one split. If a FlinkKafkaConsumer holds a
// partition in several subtasks, each has its own SplitChange.
type SplitChange struct {
	offsetmap.TopicPartition
	// Cluster is set for a DynamicKafkaSource.
	Cluster string     `json:"cluster,omitempty"`
	How     ChangeKind `json:"how"`
	// From is the old offset. It is unset if the split had a marker or did not exist.
	From   offsetmap.NextOffset `json:"from"`
	Marker offsetmap.Marker     `json:"marker,omitzero"`
	// To is the new next offset (the rollback offset). It is unset for a removed split, and for a kept one without an offset.
	To offsetmap.NextOffset `json:"to"`
	// Stop is the exclusive stopping offset of the split, if it has one.
	Stop offsetmap.NextOffset `json:"stop,omitzero"`
	// Subtask is the reader's subtask, or -1 for the enumerator.
	Subtask int `json:"subtask"`
}

// A PreparedRewrite is a validated new savepoint that has not been written yet.
type PreparedRewrite struct {
	snapshot *Snapshot
	sources  map[string][]SplitChange // by operator id
	metadata []byte
	files    []copiedFile
	dropped  []Transaction
	dropping map[string]bool // ids of the operators that had them
	maxBytes int64
	// reopen opens the old savepoint's store again and passes it to use.
	reopen func(storeUser) error
}

// PrepareRewrite reads the savepoint in the directory dir of fsys, like [Read], and
// prepares a copy with the offsets in r. Nothing is written until
// [PreparedRewrite.WriteDir].
//
// The new savepoint differs from the old one only as r requests. It is self-contained,
// so its directory can be moved or uploaded. The package comment describes the changes
// in detail.
//
// If the rewrite could lose or duplicate records, or its result is uncertain, the error
// is a [*RewriteError] that lists every problem. Other errors are those of [Read].
func PrepareRewrite(fsys fs.FS, dir string, r Rewrite, opts ...Option) (p *PreparedRewrite, err error) {
	open := func(use storeUser) error { return inFS(fsys, dir, opts, use) }
	err = open(func(s *store, name string) (err error) {
		s.noHashes = false // the copied files are verified against the hashes
		p, err = s.prepare(name, r)
		return err
	})
	if err != nil {
		return nil, escapeError(err)
	}
	p.reopen = open
	return p, nil
}

// PrepareRewriteDir is like [PrepareRewrite] for a local directory: see [ReadDir].
func PrepareRewriteDir(dir string, r Rewrite, opts ...Option) (*PreparedRewrite, error) {
	return PrepareRewrite(nil, dir, r, opts...)
}

// Snapshot returns the old savepoint as it was read.
func (p *PreparedRewrite) Snapshot() *Snapshot { return p.snapshot }

// Changes returns the change to each split of the selected sources, sorted by partition.
func (p *PreparedRewrite) Changes() []SplitChange {
	var all []SplitChange
	for _, changes := range p.sources {
		all = append(all, changes...)
	}
	slices.SortFunc(all, func(a, b SplitChange) int {
		return cmp.Or(a.Compare(b.TopicPartition), cmp.Compare(a.Subtask, b.Subtask))
	})
	return all
}

// Committables returns the transactions that [Rewrite.WithoutCommittables] removes.
func (p *PreparedRewrite) Committables() []Transaction { return slices.Clone(p.dropped) }

// SHA256 returns the hash of the new _metadata in lower-case hex. A plan made from the
// new savepoint records this hash. If the positions are in separate files, the hash
// equals that of the old _metadata: use [PreparedRewrite.Digest] to tell the savepoints
// apart.
func (p *PreparedRewrite) SHA256() string {
	sum := sha256.Sum256(p.metadata)
	return hex.EncodeToString(sum[:])
}

// Digest returns a SHA-256, in lower-case hex, of the new _metadata and all changed
// files. Rewrites of a savepoint to different positions have different digests.
func (p *PreparedRewrite) Digest() string {
	h := sha256.New()
	for _, f := range p.allFiles() {
		if f.content != nil {
			_, _ = fmt.Fprintf(h, "%q %d\n", f.name, len(f.content)) // writing to a hash never fails
			h.Write(f.content)
		}
	}
	return hex.EncodeToString(h.Sum(nil))
}

// allFiles returns the files of the new savepoint, the metadata first.
func (p *PreparedRewrite) allFiles() []copiedFile {
	return append([]copiedFile{{name: metadataName, content: p.metadata}}, p.files...)
}

func (s *store) prepare(name string, r Rewrite) (*PreparedRewrite, error) {
	s.sinkFiles = s.sinkFiles || r.WithoutCommittables
	snap, b, err := read(s, name)
	if err != nil {
		return nil, err
	}
	whole := snap
	if r.Cluster != "" {
		if snap, err = snap.InCluster(r.Cluster); err != nil {
			return nil, err
		}
	}
	selected, err := snap.Select(r.Source)
	if err != nil {
		return nil, err
	}
	w, err := newRewriting(s, whole, b)
	if err != nil {
		return nil, err
	}
	sources := map[string][]SplitChange{}
	for i, share := range w.divide(r, selected) {
		w.begin(&selected[i], share)
		w.decide()
		if err := w.rewriteSource(); err != nil {
			return nil, err
		}
		sources[w.src.OperatorID] = w.changes
	}
	if r.WithoutCommittables {
		w.dropCommittables()
	}
	if err := w.rewriteHandles(); err != nil {
		return nil, err
	}
	if len(w.problems) > 0 {
		return nil, w.refusal()
	}
	return &PreparedRewrite{
		snapshot: whole, sources: sources,
		metadata: splice(b, w.splices), files: w.files, dropped: w.dropped, dropping: w.dropping, maxBytes: s.maxBytes,
	}, nil
}

// ErrRewrite means that a savepoint cannot be rewritten as requested. The error is a
// [*RewriteError].
var ErrRewrite = errors.New("the savepoint cannot be rewritten")

// A RewriteError lists every reason why a savepoint cannot be rewritten. It matches
// [ErrRewrite].
type RewriteError struct {
	// Metadata is the path of the metadata file.
	Metadata string
	// Problems is sorted by code and partition.
	Problems []RewriteProblem
}

// A RewriteProblem is one reason why a savepoint cannot be rewritten.
type RewriteProblem struct {
	Code RewriteCode
	// Partition is the affected partition. Its topic is empty if the problem affects
	// the whole savepoint.
	Partition offsetmap.TopicPartition
	// Text says what was found, and what to do.
	Text string
}

// RewriteCode is the type of a [RewriteProblem].
type RewriteCode string

const (
	// PartitionNotNamed means that the source has a partition that is in neither Next
	// nor Kept.
	PartitionNotNamed RewriteCode = "partition-not-named"
	// PartitionNotInState means that the state lacks a partition of Kept, or a
	// partition of Next that is not in Added.
	PartitionNotInState RewriteCode = "partition-not-in-state"
	// PartitionShared means that another source of the job also reads the partition.
	PartitionShared RewriteCode = "partition-shared"
	// PositionRewound means that the rollback offset is below the offset in the state. So the
	// rollback offset does not belong to a migration that started from this savepoint.
	PositionRewound RewriteCode = "position-rewound"
	// SplitFinishedAlready means that the source had finished the partition, and Added
	// does not list it.
	SplitFinishedAlready RewriteCode = "split-finished"
	// SplitStops means that the split's stopping offset is not above the rollback offset, so the job
	// would finish the partition immediately.
	SplitStops RewriteCode = "split-stops"
	// DiscoveryNotOver means that the initial partition discovery had not finished. The
	// restored job would treat every partition missing from the state as new.
	DiscoveryNotOver RewriteCode = "discovery-unfinished"
	// StateInFlight means that an unaligned checkpoint holds records that were read but
	// not yet written to the target.
	StateInFlight RewriteCode = "records-in-flight"
	// HandleNotMovable means that an absolute URI cannot be made relative. This affects
	// keyed state of incremental checkpoints and changelogs, and metadata version 2
	// (Flink 1.10 and older).
	HandleNotMovable RewriteCode = "handle-not-movable"
	// FormNotWritten means that the package can read this form of state but cannot make
	// the requested change to it.
	FormNotWritten RewriteCode = "form-not-written"
	// RewriteContradicts means that the [Rewrite] is inconsistent.
	RewriteContradicts RewriteCode = "rewrite-contradicts"
)

// maxProblems limits the problems in an error's text, because each partition may have one.
const maxProblems = 10

func (e *RewriteError) Error() string {
	var problems []string
	for _, p := range e.Problems[:min(len(e.Problems), maxProblems)] {
		where := ""
		if p.Partition.Topic != "" {
			where = p.Partition.String() + ": "
		}
		problems = append(problems, fmt.Sprintf("%s %s%s", p.Code, where, escape.Line(p.Text)))
	}
	if more := len(e.Problems) - maxProblems; more > 0 {
		problems = append(problems, fmt.Sprintf("and %d more", more))
	}
	return fmt.Sprintf("%v: %s%s", ErrRewrite, escape.Name(e.Metadata), listed(problems, "; "))
}

// Is reports whether target is ErrRewrite.
func (e *RewriteError) Is(target error) bool { return target == ErrRewrite }

// problem records a problem with one partition.
func (w *rewriting) problem(code RewriteCode, tp offsetmap.TopicPartition, format string, args ...any) {
	w.problems = append(w.problems, RewriteProblem{code, tp, fmt.Sprintf(format, args...)})
}

// refuse records a problem that affects the whole savepoint.
func (w *rewriting) refuse(code RewriteCode, format string, args ...any) {
	w.problem(code, offsetmap.TopicPartition{}, format, args...)
}

func (w *rewriting) refusal() error {
	slices.SortFunc(w.problems, func(a, b RewriteProblem) int {
		return cmp.Or(cmp.Compare(a.Code, b.Code), a.Partition.Compare(b.Partition), cmp.Compare(a.Text, b.Text))
	})
	return &RewriteError{Metadata: w.snapshot.Location, Problems: slices.Compact(w.problems)}
}

// Check verifies that the savepoint in the local directory dir matches, byte for byte,
// what [PreparedRewrite.WriteDir] writes. It reads the files of the old savepoint
// again.
func (p *PreparedRewrite) Check(ctx context.Context, dir string) error {
	dir, err := localPath(dir)
	if err == nil {
		err = p.reopen(func(s *store, _ string) error { return p.check(ctx, s, dir) })
	}
	return escapeError(err)
}

func (p *PreparedRewrite) check(ctx context.Context, s *store, dir string) error {
	for _, f := range p.allFiles() {
		want, got := sha256.New(), sha256.New()
		name := filepath.Join(dir, filepath.FromSlash(f.name))
		file, err := os.Open(name)
		if err != nil {
			return err
		}
		_, err = io.Copy(got, contextReader{ctx, file})
		if err := errors.Join(err, file.Close(), s.writeContent(ctx, want, f, "")); err != nil {
			return err
		}
		if !bytes.Equal(got.Sum(nil), want.Sum(nil)) {
			return fmt.Errorf("%s differs from the expected content", escape.Name(name))
		}
	}
	return nil
}

// compare verifies the new savepoint against the old one and the planned changes, and
// returns its files.
func (p *PreparedRewrite) compare(is *Snapshot, err error) ([]File, error) {
	if err != nil {
		return nil, err
	}
	was := p.snapshot
	if len(is.Sources) != len(was.Sources) || is.Kind != was.Kind || is.CheckpointID != was.CheckpointID || is.MetadataVersion != was.MetadataVersion {
		return nil, errors.New("the snapshot kind, checkpoint id or sources differ")
	}
	for i, old := range was.Sources {
		now := is.Sources[i]
		changes, rewritten := p.sources[old.OperatorID]
		if now.OperatorID != old.OperatorID || !rewritten && !reflect.DeepEqual(old, now) {
			return nil, fmt.Errorf("source %s differs", old.OperatorID)
		}
		got, want := now.Partitions, applyChanges(old.Partitions, changes)
		if len(got) != len(want) {
			return nil, fmt.Errorf("the source has %s, not %d", english.Count(len(got), "partition"), len(want))
		}
		for i := range want {
			if got[i] != want[i] {
				return nil, fmt.Errorf("%v is %+v, not %+v", want[i].TopicPartition, got[i], want[i])
			}
		}
	}
	return is.Files, p.compareStates(is)
}

// compareStates verifies the number of elements in every operator's states.
func (p *PreparedRewrite) compareStates(is *Snapshot) error {
	if len(is.Operators) != len(p.snapshot.Operators) {
		return errors.New("the number of operators differs")
	}
	for i, op := range p.snapshot.Operators {
		op.States = slices.Clone(op.States)
		if p.dropping[op.ID] {
			op.state(committerState).Elements = 0
		}
		for _, change := range p.sources[op.ID] {
			more := 0
			if change.How == SplitAdded {
				more = 1
			} else if change.How == SplitRemoved && change.Subtask != fromEnumerator {
				more = -1
			}
			op.state(readerState).Elements += more // a source has only one of the two states
			op.state(legacyState).Elements += more
		}
		now := is.Operators[i]
		if now.ID != op.ID || !slices.EqualFunc(now.States, op.States, func(a, b State) bool { return a.Name == b.Name && a.Elements == b.Elements }) {
			return fmt.Errorf("operator %s has the states %+v, not %+v", op.ID, now.States, op.States)
		}
	}
	return nil
}

// applyChanges returns the expected positions of a source after the rewrite. old is sorted.
func applyChanges(old []offsetmap.Position, changes []SplitChange) []offsetmap.Position {
	ps := slices.Clone(old)
	removed := map[offsetmap.TopicPartition]bool{}
	for _, c := range changes {
		held := offsetmap.Position{TopicPartition: c.TopicPartition, Cluster: c.Cluster, Next: c.To, Stop: c.Stop}
		j, there := slices.BinarySearchFunc(old, held, comparePositions)
		switch {
		case c.How == SplitKept || c.How == SplitUnchanged:
		case c.How == SplitRemoved:
			removed[c.TopicPartition] = true
		case c.How == SplitFromEnumerator:
			ps[j].Start = c.To
			ps[j].Unread = 0
		case there:
			ps[j] = held
		default:
			ps = append(ps, held)
		}
	}
	slices.SortFunc(ps, comparePositions)
	return slices.DeleteFunc(ps, func(p offsetmap.Position) bool { return removed[p.TopicPartition] })
}
