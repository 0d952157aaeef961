package cli

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var positionHeads = []any{"PARTITION", "NEXT (C)", "COMMENT", "STOPS AT"}

// positionRows writes positions in columns. It avoids tabwriter, which holds every cell in memory.
// With hundreds of thousands of partitions, tabwriter takes longer than reading the savepoint.
func positionRows(w io.Writer, rows []offsetmap.Position) {
	var widths [3]int // in characters; the last column is not padded
	for i := range rows {
		for column, width := range cellWidths(&rows[i]) {
			widths[column] = max(widths[column], width)
		}
	}
	for column, width := range widths {
		head := fmt.Sprint(positionHeads[column])
		widths[column] = max(width, len(head)) + 2
		fmt.Fprintf(w, "%-*s", widths[column], head)
	}
	fmt.Fprintln(w, positionHeads[len(widths)])
	var line []byte
	for i := range rows {
		line = line[:0]
		for column, width := range widths {
			from := len(line)
			line = appendCell(line, &rows[i], column)
			for range width - utf8.RuneCount(line[from:]) {
				line = append(line, ' ')
			}
		}
		line = append(appendOffset(line, rows[i].Stop), '\n')
		_, _ = w.Write(line) // w keeps the error
	}
}

// cellWidths measures the padded columns of a row. It does not format the usual row, which is faster.
func cellWidths(r *offsetmap.Position) [3]int {
	partition := len(r.Topic) + len("-") + digits(int64(r.Partition))
	if r.Cluster != "" {
		partition = utf8.RuneCount(appendCell(nil, r, 0))
	}
	next, _ := r.Next.Value()
	return [3]int{partition, digits(next), len(positionComment(r))}
}

// digits returns the number of decimal digits in a number that is not negative.
func digits(v int64) int {
	n := 1
	for ; v >= 10; v /= 10 {
		n++
	}
	return n
}

// appendCell appends one of the padded columns. It does not escape the topic: every source of positions
// gives legal topic names.
func appendCell(b []byte, r *offsetmap.Position, column int) []byte {
	switch column {
	case 1:
		return appendOffset(b, r.Next)
	case 2:
		return append(b, cmp.Or(positionComment(r), "-")...)
	}
	b = append(append(b, r.Topic...), '-')
	b = strconv.AppendInt(b, int64(r.Partition), 10)
	if r.Cluster != "" {
		b = append(b, " of "+escape.Name(r.Cluster)...)
	}
	return b
}

func appendOffset(b []byte, c offsetmap.NextOffset) []byte {
	if v, ok := c.Value(); ok {
		return strconv.AppendInt(b, v, 10)
	}
	return append(b, '-')
}

// positionComment explains why a position has no C. It returns "" if the position has one.
func positionComment(r *offsetmap.Position) string {
	switch {
	case r.Unread == offsetmap.Committed:
		return "not read yet, starts at the group's committed offset"
	case r.Unread == offsetmap.Unset:
		return "not read yet, and its starting offset is not stored"
	case r.Unread == offsetmap.Unknown:
		return "unknown: a negative number that Flink never writes"
	case !r.Unread.IsNone():
		return "not read yet, starts at " + r.Unread.String()
	case !r.State.IsNone() && !r.Start.IsNone():
		return unassignedText(r.State) + ", would have started at " + r.Start.String()
	default:
		return unassignedText(r.State)
	}
}

// unassignedText describes the enumerator's state of a partition that no reader holds. It returns
// "" for a partition that a reader holds.
func unassignedText(s offsetmap.AssignmentState) string {
	switch s {
	case offsetmap.Unassigned:
		return "not read yet, not assigned to a reader"
	case offsetmap.FinishedOrUnassigned:
		return "no reader has it: finished, or not assigned yet"
	default:
		return s.String()
	}
}

// positionCells returns the cells of one position, for a table that has further columns.
func positionCells(r offsetmap.Position) []any {
	return []any{string(appendCell(nil, &r, 0)), tables.Dash(r.Next), tables.Dash(positionComment(&r)), tables.Dash(r.Stop)}
}
