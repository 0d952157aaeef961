package cli

import (
	"fmt"
	"io"
	"reflect"
	"strings"
	"text/template"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/internal/tables"
)

// printPage prints a text template. A template only lays out what Go code has decided. It escapes nothing
// by itself, so a text from outside the program goes through row, line, name or argument.
func printPage(w io.Writer, text string, data any) {
	_, wide := w.(tables.Wide)
	functions := template.FuncMap{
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
	// w keeps its own errors. A fault of the template must not pass as the end of the page.
	if err := template.Must(template.New("").Funcs(functions).Parse(text)).Execute(w, data); err != nil {
		fmt.Fprintln(w, err)
	}
}

// page returns a function that prints a template: see [printPage].
func page[T any](text string) func(io.Writer, T) {
	return func(w io.Writer, data T) { printPage(w, text, data) }
}
