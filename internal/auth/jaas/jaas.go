// Package jaas parses sasl.jaas.config as Kafka's JaasConfig does, and JAAS files, with the
// tokens of Java's StreamTokenizer.
package jaas

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

// Login is a login module with its options.
type Login struct {
	Module, Flag string
	Options      map[string]string
}

// Name is the module's class without its package.
func (l Login) Name() string { return l.Module[strings.LastIndexByte(l.Module, '.')+1:] }

// Parse parses a JAAS config with one login module. Errors give a character position and
// never quote the config, because any part of it may be a password.
func Parse(line string) (Login, error) {
	s := &scanner{line: line}
	module := s.next()
	if module.kind == end {
		return Login{}, errors.New("the JAAS config is empty: a login module is expected")
	}
	login, err := s.login(module)
	if err != nil {
		return Login{}, err
	}
	if behind := s.next(); behind.kind != end {
		return Login{}, s.wrong(behind, `unexpected text after the ";": only one login module is allowed`)
	}
	return login, nil
}

// login reads what follows a module's name, up to the ";".
func (s *scanner) login(module token) (Login, error) {
	if module.kind != word {
		return Login{}, s.wrong(module, "a login module is expected")
	}
	flag := s.next()
	login := Login{Module: module.text, Flag: strings.ToLower(flag.text), Options: map[string]string{}}
	switch {
	case flag.is("{") && !s.file:
		return Login{}, s.wrong(flag, "this is the syntax of a JAAS file: keep only the text between the braces")
	case flag.kind != word, !slices.Contains([]string{"required", "requisite", "sufficient", "optional"}, login.Flag):
		return Login{}, s.wrong(flag, `a control flag such as "required" is expected after the login module`)
	}
	for key := s.next(); !key.is(";"); key = s.next() {
		switch {
		case key.kind == end && s.odd == "" && !s.file:
			return Login{}, errors.New(`the JAAS config does not end with ";" (a continued line must end with a backslash, without a blank after it)`)
		case key.is("}"):
			return Login{}, s.wrong(key, `";" is expected after the last option`)
		case key.kind != word:
			return Login{}, s.wrong(key, "the name of an option is expected")
		}
		if equals := s.next(); !equals.is("=") {
			return Login{}, s.wrong(equals, `"=" is expected: an option is written as KEY="VALUE"`)
		}
		value := s.next()
		if value.kind != word {
			return Login{}, s.wrong(value, "a value is expected: quote a value that begins with a digit or contains characters other than letters, digits, dots, - and _")
		}
		if before, twice := login.Options[key.text]; twice && before != value.text {
			return Login{}, s.wrong(key, "an option is given twice")
		}
		login.Options[key.text] = value.text
	}
	return login, nil
}

type kind int

const (
	word    kind = iota // a word or a quoted string
	number              // Java does not accept a number as text
	other               // one character
	invalid             // a quote or a comment that is not closed; the text says which
	end
)

type token struct {
	kind kind
	text string
	at   int // the first byte
}

func (t token) is(mark string) bool { return t.kind == other && t.text == mark }

type scanner struct {
	line string
	file bool // a JAAS file, in which positions are lines and * is part of a word
	at   int
	odd  string // the first invisible or full-width character outside quotes, described
}

// wrong returns the error for an unexpected token.
func (s *scanner) wrong(t token, what string) error {
	switch {
	case t.kind == invalid:
		what = t.text
	case s.odd != "":
		what += "; the text contains " + s.odd
	}
	if t.kind == end {
		return fmt.Errorf(`%s, but the JAAS config ends here (it does not end with ";")`, what)
	}
	if s.file {
		return fmt.Errorf("line %d: %s", strings.Count(s.line[:t.at], "\n")+1, what)
	}
	return fmt.Errorf("character %d: %s", t.at+1, what)
}

func isWord(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= 0x80 || c == '_' || c == '$' || c == '-'
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' || c == '.' }

func (s *scanner) next() token {
	s.blank()
	if s.at >= len(s.line) {
		return token{kind: end}
	}
	from := s.at
	switch c := s.line[from]; {
	case c == '"' || c == '\'':
		return s.quoted(c)
	case c == '/': // blank has skipped every other comment
		return token{invalid, "a comment is not closed", from}
	case isWord(c) && c != '-', s.file && c == '*': // '-' begins a number, or is a token of its own
		text := s.while(func(c byte) bool { return isWord(c) || isDigit(c) || s.file && c == '*' })
		s.odd = cmp.Or(s.odd, userfile.Lookalike(text))
		return token{word, text, from}
	case isDigit(c):
		return token{number, s.while(isDigit), from}
	default:
		s.at++
		return token{other, s.line[from:s.at], from}
	}
}

func (s *scanner) while(part func(byte) bool) string {
	from := s.at
	for s.at < len(s.line) && part(s.line[s.at]) {
		s.at++
	}
	return s.line[from:s.at]
}

// blank skips white space and comments. A single slash also starts a comment, which is
// Java's default. It stops at a comment that is not closed.
func (s *scanner) blank() {
	for s.at < len(s.line) {
		switch c := s.line[s.at]; {
		case c <= ' ':
			s.at++
		case strings.HasPrefix(s.line[s.at:], "/*"):
			length := strings.Index(s.line[s.at+2:], "*/")
			if length < 0 {
				return
			}
			s.at += 2 + length + 2
		case c == '/':
			s.while(func(c byte) bool { return c != '\n' && c != '\r' })
		default:
			return
		}
	}
}

// quoted reads up to the closing quote.
func (s *scanner) quoted(quote byte) token {
	from := s.at
	var b strings.Builder
	for s.at++; s.at < len(s.line); s.at++ {
		switch c := s.line[s.at]; c {
		case quote:
			s.at++
			return token{word, b.String(), from}
		case '\n', '\r':
			return token{invalid, "a quote is not closed on its line", from}
		case '\\':
			s.escaped(&b)
		default:
			b.WriteByte(c)
		}
	}
	return token{invalid, "a quote is not closed", from}
}

// escaped reads the escape sequence after a backslash, and leaves s.at on its last byte.
func (s *scanner) escaped(b *strings.Builder) {
	if s.at+1 >= len(s.line) {
		return
	}
	s.at++
	if digits := octal.FindString(s.line[s.at:]); digits != "" {
		value, _ := strconv.ParseUint(digits, 8, 8)
		b.WriteRune(rune(value))
		s.at += len(digits) - 1
		return
	}
	c := s.line[s.at]
	if i := strings.IndexByte("abfnrtv", c); i >= 0 {
		c = "\a\b\f\n\r\t\v"[i]
	}
	b.WriteByte(c)
}

// octal matches the digits of an escape from \0 to \377.
var octal = regexp.MustCompile(`^[0-3]?[0-7]{1,2}`)
