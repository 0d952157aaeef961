package report

import (
	"bufio"
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/flinkmm2/flinkmm2/internal/escape"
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
	text, err := json.MarshalIndent(head, "", "  ")
	if err != nil {
		return fmt.Errorf("report: %w", err)
	}
	const end = "[]\n}" // the partitions come last
	before, found := bytes.CutSuffix(text, []byte(end))
	if !found {
		return errors.New("report: the partitions are not the last field of the JSON document")
	}
	out := bufio.NewWriterSize(w, 1<<16)
	_, _ = out.Write(escape.JSON(before)) // Flush reports any error
	_ = out.WriteByte('[')
	for i, p := range d.Partitions {
		row, err := json.Marshal(p)
		if err != nil {
			return fmt.Errorf("report: %s: %w", p.TopicPartition, err)
		}
		if i > 0 {
			_ = out.WriteByte(',')
		}
		_, _ = out.WriteString("\n    ")
		_, _ = out.Write(escape.JSON(row))
	}
	_, _ = out.WriteString("\n  ]\n}\n")
	if err := out.Flush(); err != nil {
		return fmt.Errorf("report: %w", err)
	}
	return nil
}
