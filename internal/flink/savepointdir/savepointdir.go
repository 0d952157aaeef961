// Package savepointdir describes the directories that hold a job's savepoints.
package savepointdir

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// trials is the subdirectory of the savepoints that only serve the checks.
const trials = "flinkmm2-trial"

// ForTrials returns where trial savepoints are written, so that all of them can be deleted together.
func ForTrials(dir string) string { return strings.TrimSuffix(dir, "/") + "/" + trials }

// TrialsOf returns the directory of the trial savepoints, given one of them or the final savepoint of a cutover,
// which is in a subdirectory flinkmm2-ID. It returns "" for any other savepoint.
func TrialsOf(location string) string {
	parts := ownSavepoint.FindStringSubmatch(location)
	if parts == nil {
		return ""
	}
	return ForTrials(parts[1])
}

var ownSavepoint = regexp.MustCompile(`^(.*)/flinkmm2-(?:trial|[0-9a-f]{8})/savepoint-`)

// A ParentError means that a directory was read as a savepoint, but only has savepoints in its subdirectories.
type ParentError struct {
	Err        error    // names the missing metadata file
	Savepoints []string // the names of those subdirectories
}

func (e *ParentError) Error() string {
	var names []string
	for _, name := range e.Savepoints {
		names = append(names, escape.Name(name+"/"))
	}
	return fmt.Sprintf("%v does not exist; a metadata file was found in the subdirectory %s", e.Err, english.Join(names))
}

func (e *ParentError) Unwrap() error { return e.Err }

// SavepointsIn returns the savepoints that a [*ParentError] in err names.
func SavepointsIn(err error) []string {
	if parent, ok := errors.AsType[*ParentError](err); ok {
		return parent.Savepoints
	}
	return nil
}
