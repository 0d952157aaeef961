package cli

import (
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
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
	var entries, flags []string
	needsFile := a.file != "" // --path-map cannot take a path with =
	for from, to := range collect.InOrder(offers) {
		entries = append(entries, fmt.Sprintf("%q: %q", from, to))
		flags = append(flags, "--path-map "+escape.Argument(from+"="+to))
		needsFile = needsFile || strings.Contains(from+to, "=")
	}
	again, dir := a.again(command), commonDirectory(e.Files)
	switch {
	case mapped:
		return again + ", after you put the files at the listed paths"
	case len(offers) > 0 && needsFile:
		where := "a migration file"
		if a.file != "" {
			where = a.reader().Sprintf("%s", hint.File(escape.Argument(a.file)))
		}
		return fmt.Sprintf("add to positions.pathMap of %s %s%s; then %s", where, strings.Join(entries, " and "), afterChecking, again)
	case len(offers) > 0:
		return again + " with " + strings.Join(flags, " ") + afterChecking
	case needsFile, strings.Contains(dir, "="):
		if a.file == "" {
			again = program.Name + " -f migration.yaml " + command
		}
		return again + ", after you map " + escape.Argument(dir) + " to its current location in positions.pathMap"
	}
	return again + " with --path-map " + escape.Argument(dir+"=FOLDER") + ", where FOLDER is the current location of those files" + afterChecking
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
