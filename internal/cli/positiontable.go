package cli

import (
	"io"
	"strconv"
	"unicode/utf8"

	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/tables"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

var positionHeads = []any{"PARTITION", "NEXT (C)", "COMMENT", "STOPS AT"}

// positionRows writes positions in columns. It avoids tabwriter, which holds every cell in memory.
// With hundreds of thousands of partitions, tabwriter takes longer than reading the savepoint.
func positionRows(w io.Writer, rows []offsetmap.Position) {
	var t positionTable
	for i, head := range positionHeads[:len(t.widths)] {
		t.widths[i] = len(head.(string))
	}
	for i := range rows {
		t.fit(&rows[i])
	}
	for i, head := range positionHeads {
		t.line = append(t.line, head.(string)...)
		t.end(i, len(head.(string)))
	}
	for i := range rows {
		if t.row(&rows[i]); len(t.line) > 1<<15 {
			_, _ = w.Write(t.line) // w keeps the error
			t.line = t.line[:0]
		}
	}
	_, _ = w.Write(t.line)
}

// positionTable formats lines of positions. All columns but the last are padded with spaces.
type positionTable struct {
	widths [3]int // in characters
	line   []byte // what is to be written
}

// fit makes the columns width enough for a row.
func (t *positionTable) fit(r *offsetmap.Position) {
	partition := len(r.Topic) + len("-") + digits(int64(r.Partition))
	if r.Cluster != "" {
		partition = utf8.RuneCount(appendPartition(nil, r))
	}
	t.widths[0] = max(t.widths[0], partition)
	if v, ok := r.Next.Value(); ok {
		t.widths[1] = max(t.widths[1], digits(v))
	}
	if !r.Unread.IsNone() || !r.State.IsNone() {
		t.widths[2] = max(t.widths[2], len(positionComment(r)))
	}
}

// digits returns the number of decimal digits in a non-negative number.
func digits(v int64) int {
	n := 1
	for ; v >= 1000; v /= 1000 {
		n += 3
	}
	switch {
	case v >= 100:
		return n + 2
	case v >= 10:
		return n + 1
	default:
		return n
	}
}

func (t *positionTable) row(r *offsetmap.Position) {
	from := len(t.line)
	t.line = appendPartition(t.line, r)
	width := len(t.line) - from
	if r.Cluster != "" {
		width = utf8.RuneCount(t.line[from:])
	}
	t.end(0, width)
	from = len(t.line)
	t.line = appendOffset(t.line, r.Next)
	t.end(1, len(t.line)-from)
	from = len(t.line)
	if r.Unread.IsNone() && r.State.IsNone() {
		t.line = append(t.line, '-')
	} else {
		t.line = append(t.line, positionComment(r)...)
	}
	t.end(2, len(t.line)-from)
	t.line = appendOffset(t.line, r.Stop)
	t.end(3, 0)
}

// end pads a cell of the given length to the width of its column.
func (t *positionTable) end(column, width int) {
	const spaces = "                                                                "
	if column == len(t.widths) {
		t.line = append(t.line, '\n')
		return
	}
	for fill := t.widths[column] + 2 - width; fill > 0; fill -= len(spaces) {
		t.line = append(t.line, spaces[:min(fill, len(spaces))]...)
	}
}

// appendPartition does not escape the topic: every source of positions gives legal topic names.
func appendPartition(b []byte, r *offsetmap.Position) []byte {
	b = append(b, r.Topic...)
	b = append(b, '-')
	b = strconv.AppendInt(b, int64(r.Partition), 10)
	if r.Cluster != "" {
		b = append(b, " of "...)
		b = append(b, escape.Name(r.Cluster)...)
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
	return []any{string(appendPartition(nil, &r)), orDash(r.Next), tables.Dash(positionComment(&r)), orDash(r.Stop)}
}

func orDash(c offsetmap.NextOffset) any {
	if c.IsNone() {
		return "-"
	}
	return c
}
