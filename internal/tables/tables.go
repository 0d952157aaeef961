// Package tables writes the tables that people read. Cells end with tabs, for a tabwriter to align.
package tables

import (
	"fmt"
	"io"
	"math"
	"reflect"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/escape"
)

// Line writes one table row.
func Line(w io.Writer, cells ...any) { fmt.Fprintln(w, Row(cells...)) }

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

// Limit is how many items of a kind a table lists: most, or all under -o wide.
func Limit(w io.Writer, most int) int {
	if _, wide := w.(Wide); wide {
		return math.MaxInt
	}
	return most
}

// First returns the items that a table lists, as limited by [Limit], and how many it leaves out.
func First[T any](w io.Writer, items []T, most int) (shown []T, more int) {
	n := min(len(items), Limit(w, most))
	return items[:n], len(items) - n
}
