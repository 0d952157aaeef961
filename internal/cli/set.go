package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/cli/chart"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file holds what the commands share if -f names a directory of migrations.

// settleFile replaces the directory of one migration with its file, and notes any other directory.
func (a *app) settleFile() {
	if info, err := os.Stat(a.file); err != nil || !info.IsDir() {
		return
	}
	own := filepath.Join(a.file, config.FileName)
	if _, err := os.Lstat(own); err == nil {
		a.file = own
	} else {
		a.isSet = true
	}
}

// set returns the directory of -f.
func (a *app) set() workspace.Set {
	o := a.workspaceOptions()
	o.Logger = slog.New(router{app: a, shared: &patience{to: a.errs, now: time.Now}})
	return workspace.Set{Dir: a.file, Options: o, Only: a.only}
}

// errIsSet refuses a directory for a command that works on one migration.
func (a *app) errIsSet() error {
	return hint.Next(hint.Usagef("%s is a directory without a %s, and %s works on one migration: give -f %s",
		a.file, config.FileName, a.running, filepath.Join(a.file, "NAME")), "{run:status}, which lists the migrations")
}

// about returns a copy of the app that words its hints for one migration of the set.
func (a *app) about(path string) *app {
	one := *a
	one.file = path
	one.isSet = false
	one.inList = true
	if path == "" { // a connector without files
		one.file = a.file
		return &one
	}
	one.entry = chart.NameOf(path)
	return &one
}

// resultDocument is a [workspace.Result] in JSON.
type resultDocument[T any] struct {
	Name   string `json:"name"`
	File   string `json:"file,omitempty"`
	Result T      `json:"result,omitzero"`
	Error  string `json:"error,omitempty"`
	// Status is the exit status of the error.
	Status int `json:"status"`
}

// documentsOf prepares results for JSON.
func documentsOf[T any](a *app, results []workspace.Result[T]) []resultDocument[T] {
	documents := make([]resultDocument[T], len(results))
	for i, r := range results {
		documents[i] = resultDocument[T]{Name: r.Name, File: r.Path, Result: r.Value, Status: migration.ExitStatus(r.Err)}
		if r.Err != nil {
			one := a.about(r.Path)
			documents[i].Error = one.message(r.Err, one.allFindings)
		}
	}
	return documents
}

// explainEach prints the error of each result with its fixes and its next step, as a command on that migration would.
// If several migrations fail for one cause, it prints only the error of the first.
func explainEach[T any](a *app, w io.Writer, results []workspace.Result[T]) {
	var causes []string
	names, texts := map[string][]string{}, map[string]string{}
	for _, r := range results {
		if r.Err == nil {
			continue
		}
		cause := causeOf(r.Err, filepath.Dir(r.Path))
		if names[cause] == nil {
			var text strings.Builder
			one := a.about(r.Path)
			one.errs = &text
			if r.Path != "" {
				_ = one.readFile() // for the names in the fixes; if it fails, that is the error
			}
			one.report(a.running, r.Err)
			causes = append(causes, cause)
			texts[cause] = text.String()
		}
		names[cause] = append(names[cause], escape.Name(r.Name))
	}
	for _, cause := range causes {
		fmt.Fprintf(w, "\n%s:\n", english.List(names[cause], 5))
		for line := range strings.Lines(texts[cause]) {
			fmt.Fprint(w, "  ", line)
		}
	}
}

// causeOf returns a key that the errors of two migrations share if one fix ends both. dir is the migration's directory.
func causeOf(err error, dir string) string {
	if unreached, ok := errors.AsType[*net.OpError](err); ok {
		return unreached.Error()
	}
	var key strings.Builder
	for _, f := range blocking(err) {
		if f.Unmade {
			key.WriteString(f.Check)
		} else {
			key.WriteString(f.String())
		}
	}
	return cmp.Or(key.String(), strings.ReplaceAll(err.Error(), dir+string(filepath.Separator), ""))
}
