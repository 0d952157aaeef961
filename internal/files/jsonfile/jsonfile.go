// Package jsonfile encodes the JSON files of a migration.
package jsonfile

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
)

// ErrNil is the error for a nil value.
var ErrNil = errors.New("there is nothing to encode: it is nil")

// Encode returns v in the format of a migration's files: indented, with a final newline.
func Encode(v any) ([]byte, error) {
	if IsNil(v) {
		return nil, ErrNil
	}
	out, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return nil, err
	}
	return append(out, '\n'), nil
}

// IsNil reports whether part is nil, or holds a nil pointer such as a failed constructor returns.
func IsNil(part any) bool {
	v := reflect.ValueOf(part)
	return part == nil || v.Kind() == reflect.Pointer && v.IsNil()
}

// Sum returns the SHA-256 of a file's content, as "sha256:" followed by hexadecimal digits.
func Sum(content []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(content)) }

// WriteWithRows writes head as [Encode] does, but with the rows in its last list, each on one line. That
// list must be empty in head, and only closing braces may follow it. Each part is passed through escape.
func WriteWithRows[T any](w io.Writer, head any, rows []T, escape func([]byte) []byte) error {
	text, err := Encode(head)
	if err != nil {
		return err
	}
	at := bytes.LastIndex(text, []byte("[]")) + 1
	indent := "\n" + strings.Repeat("  ", bytes.Count(text[at:], []byte("}")))
	_, err = w.Write(escape(text[:at]))
	for i, row := range rows {
		line, invalid := json.Marshal(row)
		end := ","
		if i == len(rows)-1 {
			end = indent
		}
		_, unwritten := fmt.Fprintf(w, "%s  %s%s", indent, escape(line), end)
		err = cmp.Or(err, invalid, unwritten)
	}
	_, unwritten := w.Write(text[at:])
	return cmp.Or(err, unwritten)
}
