package offsetmap

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// compareNames orders two canonical string tokens by their decoded bytes.
func compareNames(a, b []byte) int {
	if bytes.IndexByte(a, '\\') < 0 && bytes.IndexByte(b, '\\') < 0 {
		// Without the quotes: '"' sorts above ' ' and '!'.
		return bytes.Compare(a[1:len(a)-1], b[1:len(b)-1])
	}
	return strings.Compare(unquote(a), unquote(b))
}

// unquote decodes a canonical string token.
func unquote(token []byte) string {
	if bytes.IndexByte(token, '\\') < 0 {
		return string(token[1 : len(token)-1])
	}
	var s string
	_ = json.Unmarshal(token, &s)
	return s
}

// appendString appends the canonical form of a valid JSON string token. It
// returns false when the token has a surrogate without its other half.
func appendString(dst, token []byte) ([]byte, bool) {
	plain := true
	for _, b := range token[1 : len(token)-1] {
		if b == '\\' || b > 0x7e { // valid JSON has no control character here
			plain = false
			break
		}
	}
	if plain {
		return append(dst, token...), true
	}
	dst = append(dst, '"')
	for s := token[1 : len(token)-1]; len(s) > 0; {
		r, n := utf8.DecodeRune(s)
		if r == '\\' {
			r, n = unescape(s)
		}
		if utf16.IsSurrogate(r) {
			return dst, false
		}
		dst = appendRune(dst, r)
		s = s[n:]
	}
	return append(dst, '"'), true
}

// unescape returns the rune and the length of the escape at the start of s. An unpaired
// surrogate is returned unchanged.
func unescape(s []byte) (rune, int) {
	if i := strings.IndexByte("bfnrt", s[1]); i >= 0 {
		return rune("\b\f\n\r\t"[i]), 2
	}
	if s[1] != 'u' {
		return rune(s[1]), 2 // '"', '\\' or '/'
	}
	unit := func(s []byte) rune {
		u, _ := strconv.ParseUint(string(s[2:6]), 16, 16)
		return rune(u)
	}
	r := unit(s)
	if utf16.IsSurrogate(r) && len(s) >= 12 && s[6] == '\\' && s[7] == 'u' {
		if pair := utf16.DecodeRune(r, unit(s[6:])); pair != utf8.RuneError {
			return pair, 12
		}
	}
	return r, 6
}

func appendRune(dst []byte, r rune) []byte {
	if i := strings.IndexRune("\b\f\n\r\t", r); i >= 0 {
		return append(dst, '\\', "bfnrt"[i])
	}
	switch {
	case r == '"' || r == '\\':
		return append(dst, '\\', byte(r))
	case r >= 0x20 && r <= 0x7e:
		return append(dst, byte(r))
	}
	for _, unit := range utf16.AppendRune(make([]uint16, 0, 2), r) {
		dst = hex.AppendEncode(append(dst, '\\', 'u'), []byte{byte(unit >> 8), byte(unit)})
	}
	return dst
}
