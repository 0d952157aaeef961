// Package tables writes the tables that people read. Cells end with tabs, for a tabwriter to align.
package tables

import (
	"fmt"
	"io"
	"math"
	"reflect"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

// Line writes one table row. Its last argument may be the result of [IfWide].
func Line(w io.Writer, cells ...any) {
	var shown []any
	for _, cell := range cells {
		more, optional := cell.(WideCells)
		if !optional {
			shown = append(shown, cell)
		} else if IsWide(w) {
			shown = append(shown, more...)
		}
	}
	fmt.Fprintln(w, Row(shown...))
}

// WideCells are cells that [Line] writes only under -o wide.
type WideCells []any

// IfWide marks cells that [Line] writes only under -o wide.
func IfWide(cells ...any) WideCells { return cells }

// Lines writes one line for each text. The prefix may have tabs, and is not escaped.
func Lines(w io.Writer, prefix string, texts []string) {
	for _, text := range texts {
		fmt.Fprintln(w, prefix+escape.Line(text))
	}
}

// Field writes a row of two cells: a label and a text. It writes nothing if the text is empty.
func Field(w io.Writer, label, text string) {
	if text != "" {
		Line(w, label, text)
	}
}

// Row returns one table row, without the end of the line. A cell's content cannot end the row or split the cell.
func Row(cells ...any) string {
	texts := make([]string, len(cells))
	for i, c := range cells {
		texts[i] = escape.Line(fmt.Sprint(c))
	}
	return strings.Join(texts, "\t")
}

// Fieldf writes a row of two cells: a label and a formatted text.
func Fieldf(w io.Writer, label, format string, args ...any) {
	Line(w, label, fmt.Sprintf(format, args...))
}

// Dash returns "-" for the zero value, and v otherwise.
func Dash(v any) any {
	if v == nil || reflect.ValueOf(v).IsZero() {
		return "-"
	}
	return v
}

// Wide is the writer of a table under -o wide.
type Wide struct{ io.Writer }

// IsWide reports whether w is the writer of a table under -o wide.
func IsWide(w io.Writer) bool {
	_, wide := w.(Wide)
	return wide
}

// Limit is how many items of a kind a table lists: most, or all under -o wide.
func Limit(w io.Writer, most int) int {
	if IsWide(w) {
		return math.MaxInt
	}
	return most
}

// First returns the items that a table lists, as limited by [Limit], and how many it leaves out.
func First[T any](w io.Writer, items []T, most int) (shown []T, more int) {
	n := min(len(items), Limit(w, most))
	return items[:n], len(items) - n
}
