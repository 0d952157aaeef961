package report

import (
	"bufio"
	_ "embed"
	"io"

	"github.com/flinkmm2/flinkmm2/internal/files/jsonfile"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
)

//go:embed schema.json
var schema string

// Schema returns the JSON schema (draft 2020-12) of report files.
func Schema() []byte { return []byte(schema) }

// WriteJSON writes the document as indented JSON. Each partition takes one line, so that a large
// report stays readable and small.
func (d *Document) WriteJSON(w io.Writer) error {
	head := *d
	head.Partitions = []Partition{}
	return buffered(w, func(out *bufio.Writer) error { return jsonfile.WriteWithRows(out, head, d.Partitions, escape.JSON) })
}
