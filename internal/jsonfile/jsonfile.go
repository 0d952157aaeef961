// Package jsonfile encodes the JSON files of a migration.
package jsonfile

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"reflect"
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

// SumText formats a digest as "sha256:" followed by hexadecimal digits.
func SumText(sum [sha256.Size]byte) string { return "sha256:" + hex.EncodeToString(sum[:]) }

// Sum returns the digest of a file's content, in the format of [SumText].
func Sum(content []byte) string { return SumText(sha256.Sum256(content)) }
