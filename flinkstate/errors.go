package flinkstate

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

var (
	// ErrNoMetadata means that the directory has no metadata file. The error gives the
	// full path and lists what the directory contains.
	ErrNoMetadata = hint.Sentinel(hint.Failure, "no savepoint or checkpoint metadata", "{again}, after you set [[the path||{set:positions.savepoint}]] to the directory that contains _metadata")

	// ErrNoPosition means that the state is valid but has no position of a Kafka
	// source. The error is a [*NoPositionError].
	ErrNoPosition = hint.Sentinel(hint.Finding, "no position is stored", "[[read the Operators of the NoPositionError||{the:inspect}, which shows what is stored]]")

	// ErrUnsupported means that the state uses an unsupported format, so the result
	// would be incomplete. The error is then an [*UnsupportedError]. ErrUnsupported is
	// also returned for an unsupported location.
	ErrUnsupported = errors.New("not supported")

	// ErrCorrupt means that the state violates its format or is inconsistent. The error
	// is a [*CorruptError].
	ErrCorrupt = errors.New("corrupt state")

	// ErrMissingFiles means that required state files do not exist. The error is a
	// [*MissingFilesError].
	ErrMissingFiles = hint.Sentinel(hint.Failure, "state files are missing", "{again}, after you put the files at the listed paths, or map their directory in {set:positions.pathMap}")

	// ErrSelector means that a selector matches no source or several sources. The error
	// is a [*SelectorError].
	ErrSelector = hint.Sentinel(hint.Finding, "cannot select one source", "")
)

// A CorruptError says where and why the state is invalid. It matches [ErrCorrupt].
type CorruptError struct {
	// File is the path of the file.
	File string
	// Offset is the byte in File at which the invalid structure or value starts. In
	// compressed state, it is the start of the chunk.
	Offset int64
	// Structure says what was being read, from the operator down.
	Structure string
	// Reason says what is wrong.
	Reason string
}

func (e *CorruptError) Error() string {
	return escape.Line(fmt.Sprintf("%v: %s, byte %d: %s: %s", ErrCorrupt, escape.Name(e.File), e.Offset, e.Structure, e.Reason))
}

// Is reports whether target is ErrCorrupt.
func (e *CorruptError) Is(target error) bool { return target == ErrCorrupt }

// An UnsupportedError describes an unsupported format. It matches [ErrUnsupported].
type UnsupportedError struct {
	// File is the path of the file.
	File string
	// Offset is the byte in File at which the unsupported structure starts.
	Offset int64
	// Structure says what was being read, from the operator down.
	Structure string
	// What names the unsupported structure, with its version or type.
	What string
}

func (e *UnsupportedError) Error() string {
	return escape.Line(fmt.Sprintf("%v: %s, byte %d: %s: %s", ErrUnsupported, escape.Name(e.File), e.Offset, e.Structure, e.What))
}

// Is reports whether target is ErrUnsupported.
func (e *UnsupportedError) Is(target error) bool { return target == ErrUnsupported }

// A spot is a structure in a file, about which an error may be reported.
type spot struct {
	file      string
	offset    int64
	structure string
}

func (s spot) corrupt(format string, args ...any) error {
	return &CorruptError{s.file, s.offset, s.structure, fmt.Sprintf(format, args...)}
}

func (s spot) unsupported(format string, args ...any) error {
	return &UnsupportedError{s.file, s.offset, s.structure, fmt.Sprintf(format, args...)}
}

// A MissingFilesError lists every required state file that does not exist. It matches
// [ErrMissingFiles].
type MissingFilesError struct {
	// Metadata is the path of the metadata file that names them.
	Metadata string
	// Files is sorted by name.
	Files []MissingFile
}

// MissingFile is a state file that the metadata refers to, but that does not exist.
type MissingFile struct {
	// Name is the file's relative path or URI in the state. User-info is replaced by
	// [offsetmap.SecretMark].
	Name string
	// Path is the path that was tried. It is empty for a URI that matches no path map
	// entry.
	Path string
	// OperatorID is one operator that needs it.
	OperatorID string
	// From and To suggest a path map entry that would find a file with the same name
	// near the metadata. They are empty if there is no such file. The user must confirm
	// that it is the right file.
	From, To string
}

func (e *MissingFilesError) Error() string {
	var files []string
	for _, f := range e.Files {
		where := "an absolute path that matches no path map entry"
		if f.Path != "" {
			where = "looked for at " + escape.Name(f.Path)
		}
		found := ""
		if f.From != "" {
			found = fmt.Sprintf("; a file of that name is found when %s is mapped to %s", escape.Name(f.From), escape.Name(f.To))
		}
		files = append(files, fmt.Sprintf("%s (%s, needed by operator %s%s)", escape.Name(f.Name), where, f.OperatorID, found))
	}
	return fmt.Sprintf("%v (%d of those named in %s)%s", ErrMissingFiles, len(e.Files), escape.Name(e.Metadata), listed(files, "; "))
}

// listed returns the items after a colon, or "" if there are none.
func listed(items []string, separator string) string {
	if len(items) == 0 {
		return ""
	}
	return ": " + strings.Join(items, separator)
}

// Is reports whether target is ErrMissingFiles.
func (e *MissingFilesError) Is(target error) bool { return errors.Is(ErrMissingFiles, target) }

// A NoPositionError lists the operators of a state that has no position. It matches
// [ErrNoPosition].
type NoPositionError struct {
	// Metadata is the path of the metadata file.
	Metadata string
	// Operators holds every operator, sorted by id. [Operator.Skipped] says why each
	// has no position.
	Operators []Operator
	// Warnings holds the warnings about the state.
	Warnings []Warning
	// Snapshot holds everything that was read. It has no source.
	Snapshot *Snapshot
}

func (e *NoPositionError) Error() string {
	var operators []string
	for _, o := range e.Operators {
		var states []string
		for _, s := range o.States {
			states = append(states, escape.Name(s.Name))
		}
		text := label(o.ID, o.UID, o.Name)
		if len(states) > 0 {
			text += " [" + english.Join(states) + "]"
		}
		operators = append(operators, text+" "+escape.Line(o.Skipped))
	}
	return fmt.Sprintf(
		"%v in %s: it has %s, and no Kafka source with a partition (supported: %s, %s and %s of flink-connector-kafka, metadata versions %d to %d)%s",
		ErrNoPosition, escape.Name(e.Metadata), english.Count(len(operators), "operator"),
		KafkaSource, DynamicKafkaSource, FlinkKafkaConsumer, oldestMetadata, newestMetadata, listed(operators, "; "))
}

// Is reports whether target is ErrNoPosition.
func (e *NoPositionError) Is(target error) bool {
	err := ErrNoPosition
	if slices.ContainsFunc(e.Operators, func(o Operator) bool { return o.Skipped == skippedSeaTunnel }) {
		err = hint.Usually(err, "[[use ReadGroup||{run:init --group GROUP} without --flink and --savepoint, which writes positions.from: group]]")
	}
	return errors.Is(err, target)
}

// A SelectorError reports that a selector does not match exactly one source. It matches
// [ErrSelector].
type SelectorError struct {
	// Selector is the requested source or cluster.
	Selector string
	// Reason says what is wrong with it.
	Reason string
	// Choices lists the available sources, without their partitions. It is empty if a
	// cluster was requested and the job has no DynamicKafkaSource.
	Choices []Source
	// Clusters lists the available clusters, sorted, if the requested cluster has no
	// partitions in any source.
	Clusters []string
}

func (e *SelectorError) Error() string {
	text := fmt.Sprintf("%v: %s", ErrSelector, escape.Line(e.Reason))
	if len(e.Clusters) > 0 || len(e.Choices) == 0 {
		return text
	}
	var choices []string
	for _, s := range e.Choices {
		choices = append(choices, label(s.OperatorID, s.UID, s.Name))
	}
	return text + "; choose one by operator id, uid or name" + listed(choices, ", ")
}

// Is reports whether target is ErrSelector.
func (e *SelectorError) Is(target error) bool {
	err := hint.Usually(ErrSelector, "{again}, after you set {set:positions.operator} to one of these[[||; {the:inspect} shows what each source has read]]")
	switch {
	case len(e.Choices) == 0:
		err = hint.Usually(ErrSelector, "{again}, after you remove {set:positions.cluster}")
	case len(e.Clusters) > 0:
		err = hint.Usually(ErrSelector, "{again}, after you set {set:positions.cluster} to one of these")
	}
	return errors.Is(err, target)
}

// label describes an operator by its id, and by its uid and name if known.
func label(id, uid, name string) string {
	if uid != "" {
		id += " uid " + strconv.Quote(uid)
	}
	if name != "" {
		id += " name " + strconv.Quote(name)
	}
	return id
}

// escapeError escapes untrusted names in the text of err. errors.Is and errors.As still
// work on the result.
func escapeError(err error) error {
	if err == nil {
		return nil
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok { // only if err itself is a join; wrapped errors are not inspected
		var all []error
		var texts []string
		for _, e := range joined.Unwrap() {
			all = append(all, escapeError(e))
			texts = append(texts, e.Error())
		}
		if err.Error() == strings.Join(texts, "\n") {
			return errors.Join(all...)
		}
	}
	if text := escape.Line(err.Error()); text != err.Error() {
		return restapi.WithText(err, text)
	}
	return err
}
