package offsetmap

import (
	"bytes"
	"iter"
)

// These functions take a JSON text apart without copying it. The text must be valid, and have no
// white space around it.

// elements yields the elements of an array.
func elements(array []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		rest := bytes.TrimSpace(array[1 : len(array)-1])
		for i := 0; len(rest) > 0; i++ {
			n := valueLength(rest)
			if !yield(i, bytes.TrimSpace(rest[:n])) {
				return
			}
			rest = rest[min(n+1, len(rest)):] // the comma
		}
	}
}

// A span is a member of an object: its name, and the position of its value.
type span struct {
	name       string
	start, end int
}

// members yields the members of an object.
func members(object []byte) iter.Seq[span] {
	return func(yield func(span) bool) {
		for at := 1; ; {
			quote := bytes.IndexByte(object[at:], '"')
			if quote < 0 {
				return
			}
			at += quote
			name := object[at : at+stringLength(object[at:])]
			at += len(name)
			start := len(object) - len(bytes.TrimLeft(object[at:], ": \t\r\n"))
			at = start + valueLength(object[start:])
			if !yield(span{unquote(name), start, start + len(bytes.TrimSpace(object[start:at]))}) {
				return
			}
		}
	}
}

// find returns the position of the value of an object's member.
func find(object []byte, name string) (start, end int, ok bool) {
	for m := range members(object) {
		if m.name == name {
			return m.start, m.end, true
		}
	}
	return 0, 0, false
}

// valueLength returns the length of the value that s begins with.
func valueLength(s []byte) int {
	depth := 0
	for i := 0; i < len(s); i++ {
		switch s[i] {
		case '"':
			i += stringLength(s[i:]) - 1
		case '{', '[':
			depth++
		case '}', ']':
			if depth == 0 {
				return i
			}
			depth--
		case ',':
			if depth == 0 {
				return i
			}
		}
	}
	return len(s)
}

// stringLength returns the length of the string token that s begins with.
func stringLength(s []byte) int {
	i := 1
	for ; s[i] != '"'; i++ {
		if s[i] == '\\' {
			i++
		}
	}
	return i + 1
}
