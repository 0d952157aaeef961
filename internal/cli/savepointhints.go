package cli

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/program"
)

// missingFilesHint says how to continue when state files of a savepoint are missing. It offers
// path map entries that lead to files with the same names.
func (a *app) missingFilesHint(command string, e *flinkstate.MissingFilesError) string {
	const afterChecking = ", after you have checked that those are the right files"
	offers, mapped := map[string]string{}, true
	for _, f := range e.Files {
		if f.From != "" {
			offers[f.From] = f.To
		}
		mapped = mapped && f.Path != ""
	}
	again := a.again(command)
	switch inFile := a.file != "" || strings.Contains(strings.Join(slices.Concat(slices.Collect(maps.Keys(offers)), slices.Collect(maps.Values(offers))), ""), "="); {
	case mapped:
		return again + ", after you put the files at the listed paths"
	case len(offers) == 0 && a.file == "" && strings.Contains(commonDirectory(e.Files), "="):
		return program.Name + " -f migration.yaml " + command + ", after you map " + escape.Argument(commonDirectory(e.Files)) + " to its current location in positions.pathMap"
	case len(offers) == 0 && a.file == "":
		return again + " with --path-map " + escape.Argument(commonDirectory(e.Files)+"=FOLDER") + ", where FOLDER is the current location of those files" + afterChecking
	case len(offers) == 0:
		return again + ", after you map " + escape.Argument(commonDirectory(e.Files)) + " to its current location in positions.pathMap"
	case inFile:
		var lines []string
		for _, from := range slices.Sorted(maps.Keys(offers)) {
			lines = append(lines, strconv.Quote(from)+": "+strconv.Quote(offers[from]))
		}
		where := "a migration file"
		if a.file != "" {
			where = escape.Argument(a.file)
		}
		return "add to positions.pathMap of " + where + " " + strings.Join(lines, " and ") + afterChecking + "; then " + again
	default:
		var flags strings.Builder
		for _, from := range slices.Sorted(maps.Keys(offers)) {
			flags.WriteString(" --path-map " + escape.Argument(from+"="+offers[from]))
		}
		return again + " with" + flags.String() + afterChecking
	}
}

// commonDirectory returns the deepest directory that contains all unmapped files, as the state
// names them. Such files have usually moved together. It returns "FROM" if there is none.
func commonDirectory(files []flinkstate.MissingFile) string {
	shared, first := "", true
	for _, f := range files {
		if f.Path != "" {
			continue
		}
		dir := f.Name[:strings.LastIndex(f.Name, "/")+1]
		if first {
			shared, first = dir, false
		}
		for !strings.HasPrefix(dir, shared) {
			shared = shared[:strings.LastIndex(strings.TrimSuffix(shared, "/"), "/")+1]
		}
	}
	shared = strings.TrimSuffix(shared, "/")
	if shared == "" || strings.HasSuffix(shared, "/") || strings.HasSuffix(shared, ":") { // no more than a scheme
		return "FROM"
	}
	return shared
}
