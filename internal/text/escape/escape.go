// Package escape makes untrusted text safe to display: operator names, paths,
// transactional ids, and errors that contain them. Terminal control characters, line
// breaks and invisible characters are escaped as in a Go string literal.
//
// Documents keep every text exactly: [JSON] changes only the encoding.
package escape

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Name returns a name unchanged if all its characters are visible, and quoted otherwise,
// so that different names look different. A name with quotes or backslashes is also
// quoted, so that it cannot imitate another quoted name.
func Name(s string) string {
	q := strconv.Quote(s)
	if len(q) == len(s)+2 && s == strings.TrimSpace(s) && s != "" {
		return s
	}
	return q
}

// Names applies [Name] to each name.
func Names(all []string) []string {
	out := make([]string, 0, len(all))
	for _, s := range all {
		out = append(out, Name(s))
	}
	return out
}

// Line escapes line breaks and terminal control characters. Visible characters, including
// quotes and backslashes, are unchanged.
func Line(s string) string { return escaped(s, false) }

// Text is like [Line], but keeps newlines.
func Text(s string) string { return escaped(s, true) }

func escaped(s string, lines bool) string {
	clean := func(r rune, size int) bool {
		return (r != utf8.RuneError || size > 1) && strconv.IsPrint(r) || lines && r == '\n'
	}
	var b strings.Builder
	from := 0
	for i := 0; i < len(s); {
		r, size := utf8.DecodeRuneInString(s[i:])
		if !clean(r, size) {
			b.WriteString(s[from:i])
			q := strconv.Quote(s[i : i+size])
			b.WriteString(q[1 : len(q)-1])
			from = i + size
		}
		i += size
	}
	if from == 0 {
		return s
	}
	b.WriteString(s[from:])
	return b.String()
}

// JSON escapes the terminal controls that encoding/json does not: DEL, the C1 controls,
// and the bidirectional text marks. In JSON, these can occur only in strings. It also escapes
// the C0 controls other than tab and newline, so it suits an HTML page as well.
func JSON(document []byte) []byte {
	var out []byte
	from := 0
	for i, b := range document {
		if b <= '~' && (b >= ' ' || b == '\n' || b == '\t') {
			continue
		}
		if r, size := utf8.DecodeRune(document[i:]); unicode.In(r, unicode.Cc, unicode.Bidi_Control) {
			out = fmt.Appendf(append(out, document[from:i]...), `\u%04x`, r)
			from = i + size
		}
	}
	if from == 0 {
		return document
	}
	return append(out, document[from:]...)
}
