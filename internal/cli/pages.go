package cli

import (
	"fmt"
	"io"
	"reflect"
	"strings"
	"sync"
	"text/template"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/internal/tables"
)

// page returns a function that prints a text template. A template only lays out what Go code has decided. It
// escapes nothing by itself, so a text from outside the program goes through row, line, name or argument.
func page[T any](text string) func(io.Writer, T) {
	parsed := sync.OnceValue(func() *template.Template {
		return template.Must(template.New("").Funcs(pageFunctions(io.Discard)).Parse(text))
	})
	return func(w io.Writer, data T) {
		t := template.Must(parsed().Clone()).Funcs(pageFunctions(w))
		// w keeps its own errors. A fault of the template must not pass as the end of the page.
		if err := t.Execute(w, data); err != nil {
			fmt.Fprintln(w, err)
		}
	}
}

// pageFunctions returns the functions of a page that is printed to w.
func pageFunctions(w io.Writer) template.FuncMap {
	_, wide := w.(tables.Wide)
	return template.FuncMap{
		"row": tables.Row, "line": tables.Row, "name": escape.Name, "names": escape.Names, "argument": escape.Argument,
		"dash": tables.Dash, "named": named, "called": called, "join": strings.Join, "atLeast": atLeast,
		"tool": program.Shown, "content": content, "stopped": stoppedText, "stateSize": stateSize,
		"wide":    func() bool { return wide },
		"count":   func(n reflect.Value, noun string) string { return english.Count(n.Int(), noun) },
		"seconds": func(millis int64) string { return fmt.Sprintf("%.1fs", float64(millis)/1000) },
		"listed":  func(topics []string) string { return listed(w, topics) },

		// for the manual
		"replace": strings.ReplaceAll, "literally": literally.Replace, "fenced": fenced,
		"description": description, "localFlags": localFlags, "flagRow": flagRow,
	}
}
