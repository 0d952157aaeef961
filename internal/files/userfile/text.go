package userfile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

const byteOrderMark = "\uFEFF"

// Text returns the text of a file in UTF-8 or UTF-16, without a byte order mark, and with
// "\n" for every line end. The error for another encoding names the first line that has it.
func Text(data []byte) (string, error) {
	text, err := Decode(data)
	if err != nil || utf8.ValidString(text) {
		return text, err
	}
	line := 1
	for one := range strings.Lines(text) {
		if !utf8.ValidString(one) {
			break
		}
		line++
	}
	return "", fmt.Errorf("line %d: the text is not UTF-8: save the file as UTF-8", line)
}

// Decode is like [Text], but keeps bytes that are not UTF-8. It is for formats whose comments
// may have any encoding. It fails for a binary file.
func Decode(data []byte) (string, error) {
	text := string(data)
	if order := utf16Order(data); order != nil {
		if len(data)%2 != 0 {
			return "", errors.New("the file begins as UTF-16, but has an odd number of bytes: save it as UTF-8")
		}
		units := make([]uint16, len(data)/2)
		_, _ = binary.Decode(data, order, units) // the sizes are equal
		text = string(utf16.Decode(units))
	}
	text = strings.TrimLeft(text, byteOrderMark)
	text = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
	if before, _, found := strings.Cut(text, "\x00"); found {
		return "", fmt.Errorf("line %d: there is a NUL byte, so this is not a text file in UTF-8 or UTF-16", strings.Count(before, "\n")+1)
	}
	return text, nil
}

// utf16Order recognizes UTF-16 by its byte order mark, or by two ASCII characters at the
// start. It returns nil for other data.
func utf16Order(data []byte) binary.ByteOrder {
	ascii := func(unit uint16) bool { return unit >= '\t' && unit < utf8.RuneSelf }
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if len(data) >= 2 && order.Uint16(data) == 0xFEFF || len(data) >= 4 && ascii(order.Uint16(data)) && ascii(order.Uint16(data[2:])) {
			return order
		}
	}
	return nil
}

// Trim is Java's String.trim, which Kafka applies to config values. Unlike
// [strings.TrimSpace], it keeps spaces above U+0020, such as U+00A0 and U+3000.
func Trim(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return r <= ' ' })
}

// Lookalike describes the first character of s that is invisible or resembles ASCII
// punctuation, such as "the full-width character U+FF1A in place of ':'". It returns "" if
// there is none. It never describes a letter or a digit, which may be part of a secret.
func Lookalike(s string) string {
	for _, r := range s {
		plain := r - 0xFEE0 // Unicode has the full-width forms in the order of ASCII
		switch {
		case r < utf8.RuneSelf:
		case plain > ' ' && plain <= '~' && !unicode.IsLetter(plain) && !unicode.IsDigit(plain):
			return fmt.Sprintf("the full-width character %U in place of %q", r, plain)
		case r == '。':
			return "the full-width character U+3002 in place of '.'"
		case r == '、':
			return "the full-width character U+3001 in place of ','"
		case unicode.IsSpace(r):
			return fmt.Sprintf("the non-ASCII space %U", r)
		case unicode.Is(unicode.Cf, r):
			return fmt.Sprintf("the invisible character %U", r)
		case unicode.Is(unicode.Quotation_Mark, r):
			return fmt.Sprintf("the typographic quote %U", r)
		case unicode.Is(unicode.Dash, r):
			return fmt.Sprintf("the dash %U in place of '-'", r)
		}
	}
	return ""
}

// LikelyMistake names a common cause of an invalid value, as a suffix for the error.
func LikelyMistake(value string) string {
	switch odd := Lookalike(value); {
	case odd != "":
		return ": it contains " + odd
	case strings.Contains(value, "#"):
		return ": put a comment on a line of its own"
	case strings.ContainsAny(value, `"'`):
		return ": remove the quotes"
	default:
		return ""
	}
}

var afterSeparator = regexp.MustCompile(`(?s)(\S[=:＝：\s])(?:[^/]|/[^/]).*`)

// KeyName returns a key of JSON or YAML for use in an error. If a separator was mistyped, the key
// includes its value, which may be a secret. That part is replaced with "...".
func KeyName(key string) string {
	if !strings.ContainsFunc(key, mayBeSeparator) { // the search below is slow, and decoders name every key
		return key
	}
	return afterSeparator.ReplaceAllString(key, "$1...")
}

func mayBeSeparator(r rune) bool { return r == '=' || r == ':' || r <= ' ' || r >= utf8.RuneSelf }
