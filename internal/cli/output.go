package cli

import (
	"bytes"
	"fmt"
	"io"
	"text/tabwriter"

	"sigs.k8s.io/yaml"

	"github.com/flinkmm2/flinkmm2/internal/cli/term"
	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// header begins each JSON document that has a schema.
type header struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
}

func headerOf(kind string) header { return header{offsetmap.APIVersion, kind} }

// print writes a document to stdout as JSON, as YAML, or as a table whose cells end with tabs. It calls
// encode only for JSON and YAML, because encoding many partitions takes longer than all the rest.
func (a *app) print(encode func() ([]byte, error), table func(w io.Writer)) error {
	return a.printAligned(encode, func(out io.Writer) {
		w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
		table(a.tableTo(w))
		_ = w.Flush() // out keeps its own errors
	})
}

// printAligned is like print, for a table that is already aligned.
func (a *app) printAligned(encode func() ([]byte, error), table func(w io.Writer)) error {
	if a.output != "json" && a.output != "yaml" {
		out := &legible{to: a.out}
		table(a.tableTo(out))
		return out.flush()
	}
	document, err := encode()
	if err != nil {
		return err
	}
	document = escape.JSON(document)
	if a.output == "yaml" {
		if document, err = yaml.JSONToYAML(document); err != nil {
			return err
		}
	}
	_, err = a.out.Write(document)
	return err
}

// legible escapes terminal control characters. The output contains text from clusters,
// savepoints and files, which cannot be trusted. It also buffers, because a table has a write
// for each cell, of which there may be a million.
type legible struct {
	to       io.Writer
	buffered []byte
	err      error // of the first write that failed
}

func (l *legible) Write(p []byte) (int, error) {
	l.buffered = append(l.buffered, p...)
	if len(l.buffered) >= 1<<16 && bytes.HasSuffix(p, []byte("\n")) { // no character is split at the end of a line
		return len(p), l.flush()
	}
	return len(p), nil
}

func (l *legible) flush() error {
	if l.err == nil {
		_, l.err = io.WriteString(l.to, escape.Text(string(l.buffered)))
	}
	l.buffered = l.buffered[:0]
	return l.err
}

// printValue is like print, for a value without its own encoding.
func (a *app) printValue(v any, table func(w io.Writer)) error {
	return a.print(func() ([]byte, error) { return jsonfile.Encode(v) }, table)
}

// printAs is like printValue, for a table that needs only the value.
func printAs[T any](a *app, v T, table func(io.Writer, T)) error {
	return a.printValue(v, func(w io.Writer) { table(w, v) })
}

// conclude prints the result of a step, and then the next command.
func (a *app) conclude(v any, table func(w io.Writer), next ...string) error {
	err := a.printValue(v, table)
	if err == nil {
		a.next(next...)
	}
	return err
}

// printPage prints a page for a person, unless the output is one JSON or YAML document.
func (a *app) printPage(page func(io.Writer)) error {
	if a.output != "table" {
		return nil
	}
	return a.print(nil, page)
}

// textf returns the table of a result that is only a text.
func textf(format string, args ...any) func(io.Writer) {
	return func(w io.Writer) { fmt.Fprintf(w, format, args...) }
}

// printEach prints each item on its own line.
func printEach[T any](w io.Writer, items []T) {
	for _, item := range items {
		fmt.Fprintln(w, item)
	}
}

// named returns a cell for a user-defined name, or a dash if the name is empty.
func named(name string) any {
	if name == "" {
		return "-"
	}
	return escape.Name(name)
}

// tableTo marks w, so that each part of a table can detect -o wide.
func (a *app) tableTo(w io.Writer) io.Writer {
	if a.wide {
		return tables.Wide{Writer: w}
	}
	return w
}

// asides returns the writer for messages that --quiet suppresses.
func (a *app) asides() io.Writer {
	if a.quiet {
		return io.Discard
	}
	return a.errs
}

func (a *app) progress() *term.Progress { return term.NewProgress(a.asides()) }
