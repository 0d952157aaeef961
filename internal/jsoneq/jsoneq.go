// Package jsoneq recognizes a JSON value after a Flink job has parsed and written it again.
package jsoneq

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// maxDepth is the deepest nesting that Flink's JSON parser accepts by default.
const maxDepth = 1000

// Canonical returns bytes that are the same for two values exactly if the values are equal as JSON.
//
// It ignores what Flink SQL's json format changes: the order of members, white space, escapes, the
// notation of numbers (1, 1.0 and 1E0 are equal; no digit is rounded), and whether a member is null or
// absent. Of two members with one name, the last counts. An unpaired surrogate escape reads as U+FFFD.
//
// ok is false unless value is one JSON value in UTF-8, at most 1,000 levels deep, whose exponents fit in 32 bits.
func Canonical(value []byte) (canonical []byte, ok bool) {
	if !json.Valid(value) || !utf8.Valid(value) {
		return nil, false
	}
	decoder := json.NewDecoder(bytes.NewReader(value))
	decoder.UseNumber()
	var parsed any
	if err := decoder.Decode(&parsed); err != nil {
		return nil, false
	}
	return appendValue(make([]byte, 0, len(value)), parsed, 0)
}

func appendValue(out []byte, value any, depth int) (_ []byte, ok bool) {
	if depth > maxDepth {
		return nil, false
	}
	switch v := value.(type) {
	case map[string]any:
		out = append(out, '{')
		for _, name := range slices.Sorted(maps.Keys(v)) {
			if v[name] == nil {
				continue
			}
			out = append(strconv.AppendQuote(out, name), ':')
			if out, ok = appendValue(out, v[name], depth+1); !ok {
				return nil, false
			}
			out = append(out, ',')
		}
		return append(out, '}'), true
	case []any:
		out = append(out, '[')
		for _, element := range v {
			if out, ok = appendValue(out, element, depth+1); !ok {
				return nil, false
			}
			out = append(out, ',')
		}
		return append(out, ']'), true
	case json.Number:
		return appendNumber(out, string(v))
	case string:
		return strconv.AppendQuote(out, v), true
	case bool:
		return strconv.AppendBool(out, v), true
	default:
		return append(out, "null"...), true
	}
}

// appendNumber writes the significant digits and a power of ten. It never expands the exponent.
func appendNumber(out []byte, number string) (_ []byte, ok bool) {
	var exponent int64
	if i := strings.IndexAny(number, "eE"); i >= 0 {
		var err error
		if exponent, err = strconv.ParseInt(number[i+1:], 10, 32); err != nil {
			return nil, false
		}
		number = number[:i]
	}
	number, negative := strings.CutPrefix(number, "-")
	whole, fraction, _ := strings.Cut(number, ".")
	digits := strings.TrimLeft(whole+fraction, "0")
	significant := strings.TrimRight(digits, "0")
	if significant == "" {
		return append(out, '0'), true
	}
	if negative {
		out = append(out, '-')
	}
	out = append(append(out, significant...), 'e')
	return strconv.AppendInt(out, exponent+int64(len(digits)-len(significant)-len(fraction)), 10), true
}
