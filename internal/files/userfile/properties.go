package userfile

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// A PropertyFile is the content of a Java properties file.
type PropertyFile struct {
	Values   map[string]string
	Lines    map[string]int // where each value begins, counted from 1
	Warnings []Warning      // the first 1,000, in the order of the lines; the caller must show them
}

// A Warning is about a line that Kafka's tools do not read as its author probably meant it.
type Warning struct {
	Kind WarningKind
	Line int
	Key  string // empty if the warning is about the whole file
	Text string // never contains a value
}

// String returns the line number and the text.
func (w Warning) String() string { return fmt.Sprintf("line %d: %s", w.Line, w.Text) }

// WarningKind is the cause of a [Warning].
type WarningKind int

// Only Repeated and Malformed lines are read as Java reads them. The other kinds are read as they were meant.
const (
	Repeated  WarningKind = iota + 1 // the key had another value before; the last one counts
	AfterMark                        // Java takes the byte order mark as part of this key, so Kafka ignores the setting
	InUTF8                           // Java reads the setting's UTF-8 as ISO-8859-1
	InUTF16                          // Java reads no setting of this file
	NotJSON                          // the file is valid only as YAML, so a Connect worker refuses it
	Malformed                        // the line is not one well-formed setting, so a part of it is not printed
)

const (
	blanks      = " \t\f"
	maxWarnings = 1000
)

// Properties reads a file as java.util.Properties.load reads an InputStream, which is how
// Kafka's tools read theirs. Comments may have any encoding. The result differs from Java's
// only where a [Warning] says so. It fails for a binary file, for an invalid \u escape
// and beyond [PropertyKeys].
func Properties(data []byte) (PropertyFile, error) {
	text, err := Decode(data)
	if err != nil {
		return PropertyFile{}, err
	}
	f := PropertyFile{Values: map[string]string{}, Lines: map[string]int{}}
	wide := IsUTF16(data)
	if wide {
		f.warn(InUTF16, 1, "", "the file is UTF-16, which Kafka's own tools cannot read: save it as UTF-8 without a byte order mark")
	}
	marked := 0 // the lines that Java joins to the byte order mark, even if the first is a comment
	if bytes.HasPrefix(data, []byte(byteOrderMark)) {
		for line := range strings.SplitSeq(text, "\n") {
			marked++
			if !isContinued(line) {
				break
			}
		}
		for _, line := range logicalLines(byteOrderMark + text) {
			if _, _, err := parseProperty(line); err != nil {
				f.warn(AfterMark, 1, "", "Kafka's own tools refuse this file, because its byte order mark turns this comment into a setting: save the file without the mark")
			}
			break
		}
	}
	for number, line := range logicalLines(text) {
		isUTF8 := utf8.ValidString(line)
		if !isUTF8 {
			line = fromLatin1(line)
		}
		key, value, err := parseProperty(line)
		if err != nil {
			return PropertyFile{}, fmt.Errorf("line %d: %w", number, err)
		}
		if number <= marked {
			f.warn(AfterMark, number, key, "Kafka's own tools ignore this setting, because they take the file's byte order mark as part of the key: save the file without the mark")
		}
		if isUTF8 && !wide && utf8.RuneCountInString(line) < len(line) {
			f.warn(InUTF8, number, key, `the setting has non-ASCII characters, which are read as UTF-8 here but as ISO-8859-1 by Kafka's own tools: write them as \uXXXX`)
		}
		if before, set := f.Values[key]; set && before != value {
			f.warn(Repeated, number, key, fmt.Sprintf("the key has another value in line %d; the last value counts, as in Kafka's own tools", f.Lines[key]))
		}
		f.Values[key] = value
		f.Lines[key] = number
		if len(f.Values) > PropertyKeys {
			return PropertyFile{}, fmt.Errorf("%w: the limit for a properties file is %d keys", ErrTooLarge, PropertyKeys)
		}
	}
	return f, nil
}

func (f *PropertyFile) warn(kind WarningKind, line int, key, text string) {
	if len(f.Warnings) < maxWarnings {
		f.Warnings = append(f.Warnings, Warning{kind, line, key, text})
	}
}

// logicalLines joins continued lines and skips comments. It yields each line with the number
// of its first part.
func logicalLines(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		var joined []byte
		var number, first int
		for line := range strings.SplitSeq(text, "\n") {
			number++
			line = strings.TrimLeft(line, blanks)
			if len(joined) == 0 {
				if line == "" || line[0] == '#' || line[0] == '!' {
					continue
				}
				first = number
			}
			joined = append(joined, line...)
			if isContinued(line) {
				joined = joined[:len(joined)-1]
				continue
			}
			if !yield(first, string(joined)) {
				return
			}
			joined = joined[:0]
		}
		if len(joined) > 0 {
			yield(first, string(joined))
		}
	}
}

// isContinued reports whether a line ends with a backslash that nothing escapes.
func isContinued(line string) bool {
	return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1
}

func fromLatin1(s string) string {
	runes := make([]rune, len(s))
	for i := range len(s) {
		runes[i] = rune(s[i])
	}
	return string(runes)
}

// parseProperty splits a line at the first unescaped =, : or blank. One = or : may follow
// the blanks.
func parseProperty(line string) (key, value string, err error) {
	end := 0
	for ; end < len(line) && strings.IndexByte("=:"+blanks, line[end]) < 0; end++ {
		if line[end] == '\\' && end+1 < len(line) {
			end++
		}
	}
	value = strings.TrimLeft(line[end:], blanks)
	if value != "" && (value[0] == '=' || value[0] == ':') {
		value = strings.TrimLeft(value[1:], blanks)
	}
	key, err = unescape(line[:end])
	if err == nil {
		value, err = unescape(value)
	}
	return key, value, err
}

// unescape works in UTF-16, because two \u escapes may form one character.
func unescape(s string) (string, error) {
	if !strings.Contains(s, `\`) {
		return s, nil
	}
	in := utf16.Encode([]rune(s))
	out := in[:0]
	for i := 0; i < len(in); i++ {
		c := in[i]
		if c == '\\' && i+1 < len(in) {
			i++
			c = in[i]
			if at := strings.IndexRune("tnrf", rune(c)); at >= 0 {
				c = uint16("\t\n\r\f"[at])
			} else if c == 'u' {
				digits := in[i+1 : min(i+5, len(in))]
				n, err := strconv.ParseUint(string(utf16.Decode(digits)), 16, 16)
				if err != nil || len(digits) < 4 {
					return "", errors.New(`\u needs four hexadecimal digits: write a backslash as \\`)
				}
				c = uint16(n)
				i += 4
			}
		}
		out = append(out, c)
	}
	return string(utf16.Decode(out)), nil
}
