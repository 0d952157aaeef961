// Package jsoneq recognizes a JSON value after a Flink job has parsed and written it again.
package jsoneq

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// maxDepth is the deepest nesting that Flink's JSON parser accepts by default.
const maxDepth = 1000

// Canonical returns bytes that are the same for a value and for what a Flink job makes of it.
//
// It ignores what Flink SQL's json format changes: the order of members, white space, escapes, the
// notation of numbers (1, 1.0 and 1E0 are equal; no digit is rounded), and whether a member is null or
// absent. Of two members with one name, the last counts. An unpaired surrogate escape reads as U+FFFD.
//
// ok is false unless value is one JSON value in UTF-8, at most 1,000 levels deep, whose exponents fit in 32 bits.
func Canonical(value []byte) (canonical []byte, ok bool) { return rewrite(value, false) }

// Strict is like [Canonical], but keeps every difference that a parser could notice. It keeps null
// members, all members with one name in their order, and the sign of zero. ok is also false for a
// string with both an escape and U+FFFD, which may stand for an unpaired surrogate.
func Strict(value []byte) (canonical []byte, ok bool) { return rewrite(value, true) }

func rewrite(value []byte, strict bool) (canonical []byte, ok bool) {
	if !json.Valid(value) || !utf8.Valid(value) {
		return nil, false
	}
	w := writer{rest: value, out: make([]byte, 0, 2*len(value)+16), strict: strict}
	if !w.value(0) {
		return nil, false
	}
	return w.out, true
}

// writer turns valid JSON into its canonical form in one pass. Decoding it into maps takes
// several times as long, and the delivery check calls it during the pause of a cutover.
type writer struct {
	rest, out []byte
	strict    bool
}

// next skips white space and separators, and returns the first byte of the next token.
func (w *writer) next() byte {
	for w.rest[0] <= ' ' || w.rest[0] == ',' || w.rest[0] == ':' {
		w.rest = w.rest[1:]
	}
	return w.rest[0]
}

// pass copies n bytes unchanged.
func (w *writer) pass(n int) {
	w.out = append(w.out, w.rest[:n]...)
	w.rest = w.rest[n:]
}

func (w *writer) value(depth int) (ok bool) {
	if depth > maxDepth {
		return false
	}
	switch w.next() {
	case '{':
		return w.object(depth)
	case '[':
		for w.pass(1); w.next() != ']'; w.out = append(w.out, ',') {
			if !w.value(depth + 1) {
				return false
			}
		}
		w.pass(1)
	case '"':
		return w.text()
	case 't', 'n':
		w.pass(len("true"))
	case 'f':
		w.pass(len("false"))
	default:
		n := 0
		for n < len(w.rest) && strings.IndexByte("0123456789.-+eE", w.rest[n]) >= 0 {
			n++
		}
		w.out, ok = appendNumber(w.out, string(w.rest[:n]), w.strict)
		w.rest = w.rest[n:]
		return ok
	}
	return true
}

// object writes the members as they come, appends them again in order, and keeps only that copy.
func (w *writer) object(depth int) bool {
	type member struct{ name, value, end int } // positions in out
	members := make([]member, 0, 16)
	w.pass(1)
	begin := len(w.out)
	for w.next() != '}' {
		name := len(w.out)
		if !w.text() {
			return false
		}
		value := len(w.out)
		if !w.value(depth + 1) {
			return false
		}
		members = append(members, member{name, value, len(w.out)})
	}
	byName := func(a, b member) int { return bytes.Compare(w.out[a.name:a.value], w.out[b.name:b.value]) }
	slices.SortStableFunc(members, byName)
	sorted := len(w.out)
	for i, m := range members {
		if replaced := i+1 < len(members) && byName(m, members[i+1]) == 0; w.strict || !replaced && w.out[m.value] != 'n' {
			w.out = append(append(w.out, w.out[m.name:m.end]...), ',')
		}
	}
	w.out = append(w.out[:begin], w.out[sorted:]...)
	w.pass(1)
	return true
}

// text writes a string in which only quotes and backslashes are escaped.
func (w *writer) text() bool {
	n, escaped := 1, false
	for ; w.rest[n] != '"'; n++ {
		if w.rest[n] == '\\' {
			n++
			escaped = true
		}
	}
	if !escaped {
		w.pass(n + 1)
		return true
	}
	var decoded string
	if json.Unmarshal(w.rest[:n+1], &decoded) != nil || w.strict && strings.Contains(decoded, "\uFFFD") {
		return false
	}
	w.out = append(w.out, `"`+escapes.Replace(decoded)+`"`...)
	w.rest = w.rest[n+1:]
	return true
}

var escapes = strings.NewReplacer(`"`, `\"`, `\`, `\\`)

// appendNumber writes the significant digits and a power of ten. It never expands the exponent.
func appendNumber(out []byte, number string, signedZero bool) (_ []byte, ok bool) {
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
	if negative && (significant != "" || signedZero) {
		out = append(out, '-')
	}
	if significant == "" {
		return append(out, '0'), true
	}
	out = append(append(out, significant...), 'e')
	return strconv.AppendInt(out, exponent+int64(len(digits)-len(significant)-len(fraction)), 10), true
}
