package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/hint"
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
func (a *app) set() workspace.Set { return workspace.Set{Dir: a.file, Options: a.workspaceOptions()} }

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
			documents[i].Error = a.about(r.Path).reader().Message(r.Err)
		}
	}
	return documents
}

// explainEach prints the error of each result with its fixes and its next step, as a command on that migration would.
func explainEach[T any](a *app, w io.Writer, results []workspace.Result[T]) {
	for _, r := range results {
		if r.Err == nil {
			continue
		}
		var text strings.Builder
		one := a.about(r.Path)
		one.errs = &text
		one.report(a.running, r.Err)
		fmt.Fprintf(w, "\n%s:\n", escape.Name(r.Name))
		for line := range strings.Lines(text.String()) {
			fmt.Fprint(w, "  ", line)
		}
	}
}
