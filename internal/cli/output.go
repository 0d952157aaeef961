package cli

import (
	"bufio"
	"encoding/binary"
	"io"
	"text/tabwriter"
	"unicode/utf8"

	"sigs.k8s.io/yaml"

	"github.com/flinkmm2/flinkmm2/internal/cli/term"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/tables"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// header begins each JSON document that has a schema.
type header struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
}

func headerOf(kind string) header { return header{offsetmap.APIVersion, kind} }

// print writes a document to stdout as JSON, as YAML, or as a table whose cells end with tabs.
func (a *app) print(document []byte, table func(w io.Writer)) error {
	return a.printAligned(document, func(out io.Writer) {
		w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
		table(a.tableTo(w))
		_ = w.Flush() // out keeps its own errors
	})
}

// printAligned is like print, for a table that is already aligned. The document is ignored if the
// output format is table.
func (a *app) printAligned(document []byte, table func(w io.Writer)) error {
	switch a.output {
	case "json":
		_, err := a.out.Write(escape.JSON(document))
		return err
	case "yaml":
		text, err := yaml.JSONToYAML(escape.JSON(document))
		if err != nil {
			return err
		}
		_, err = a.out.Write(text)
		return err
	default:
		// The table has a write for each cell, of which there may be a million.
		out := bufio.NewWriterSize(&legible{to: a.out}, 1<<16)
		table(a.tableTo(out))
		return out.Flush()
	}
}

// legible escapes terminal control characters. The output contains text from clusters,
// savepoints and files, which cannot be trusted.
type legible struct {
	to   io.Writer
	rest []byte // the beginning of a character
}

func (l *legible) Write(p []byte) (int, error) {
	if len(l.rest) == 0 && plain(p) {
		return l.to.Write(p)
	}
	text := append(l.rest, p...)
	whole := len(text)
	for i := len(text) - 1; i >= 0 && i >= len(text)-utf8.UTFMax; i-- {
		if utf8.RuneStart(text[i]) {
			if !utf8.FullRune(text[i:]) {
				whole = i
			}
			break
		}
	}
	_, err := io.WriteString(l.to, escape.Text(string(text[:whole])))
	l.rest = append([]byte(nil), text[whole:]...)
	return len(p), err
}

// plain reports whether a text has only printable ASCII and newlines, as most texts do. It checks
// eight bytes at a time, so it is fast enough for megabytes.
func plain(p []byte) bool {
	const each, high = 0x0101010101010101, 0x8080808080808080
	for ; len(p) >= 8; p = p[8:] {
		v := binary.NativeEndian.Uint64(p)
		// The high bit of a byte is set where it is 0x80 or more, where it is less
		// than a space, or where it is more than a tilde.
		if (v|(v-each*' ')|(v+each))&high != 0 && !plainBytes(p[:8]) {
			return false
		}
	}
	return plainBytes(p)
}

func plainBytes(p []byte) bool {
	for _, c := range p {
		if (c < ' ' || c > '~') && c != '\n' {
			return false
		}
	}
	return true
}

// printValue is like print, for a value without its own encoding.
func (a *app) printValue(v any, table func(w io.Writer)) error {
	document, err := jsonfile.Encode(v)
	if err != nil {
		return err
	}
	return a.print(document, table)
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
