package cli

import (
	"fmt"
	"io"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// maxRows is how many partitions a table names one by one.
const maxRows = 1000

// topicTotal holds the totals of a topic's rows.
type topicTotal struct {
	partitions, sets, clears, undecided int

	left int64 // offsets from C to the end offset, including markers and gaps
	lost int64
}

func (t *topicTotal) add(r offsetmap.Row) {
	t.partitions++
	switch {
	case r.Write.IsZero():
		t.undecided++
	case r.Write.IsClear():
		t.clears++
	default:
		t.sets++
	}
	if n, ok := r.LogEnd.Sub(r.Next); ok && n > 0 {
		t.left += n
	}
	t.lost += r.Lost
}

func (t *topicTotal) line(w io.Writer, name string) {
	tables.Line(w, name, t.partitions, t.sets, t.clears, t.undecided, t.left, t.lost)
}

// topicsTable prints the totals of each topic and of all topics. The rows must be sorted.
func topicsTable(w io.Writer, rows []offsetmap.Row) {
	tables.Line(w, "TOPIC", "PARTITIONS", "SET", "CLEAR", "UNDECIDED", "C TO END", "LOST")
	var total, one topicTotal
	topics := 0
	for i, r := range rows {
		one.add(r)
		total.add(r)
		if i+1 == len(rows) || rows[i+1].Topic != r.Topic {
			one.line(w, r.Topic)
			one = topicTotal{}
			topics++
		}
	}
	total.line(w, "total of "+english.Count(topics, "topic"))
	fmt.Fprintf(w, "there are more than %d partitions, so they are summed by topic; -o json lists all\n", maxRows)
}
