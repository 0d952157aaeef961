package mm2config

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

// JavaList is a LIST setting of Java regexes as MirrorMaker 2 uses it
// (MirrorUtils.compilePatternList): the entries are joined with "|" into one
// pattern that must match the whole name.
//
// The zero value is the empty list, which matches nothing.
type JavaList struct {
	re    *regexp.Regexp
	names []string // sorted; replaces re if every entry is a plain name, as in most long lists
	// Go has no lookahead. For the names that a negative one rejects, otherwise replaces re.
	rejected, otherwise *regexp.Regexp
}

// IsPlainName reports whether an entry is a topic name that, as a regex, matches only itself.
func IsPlainName(entry string) bool {
	return entry != "" && strings.Trim(entry, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") == ""
}

// CompileJavaList compiles the value of a LIST setting. Java and Go interpret some regexes
// differently, so only syntax that is known to mean the same in both is compiled. For any
// other syntax, the error gives the position.
func CompileJavaList(value string) (JavaList, error) {
	entries := SplitList(value)
	if !slices.ContainsFunc(entries, func(e string) bool { return !IsPlainName(e) }) {
		slices.Sort(entries)
		return JavaList{names: entries}, nil
	}
	pattern := strings.Join(entries, "|")
	parts := lookahead.FindStringSubmatch(pattern)
	if parts == nil {
		re, err := compileLongest(pattern)
		return JavaList{re: re}, err
	}
	const always, never = `(?:)`, `(?:\b\B)`
	before, ahead, after := parts[1], parts[2], parts[3]
	rejected, errAhead := compileJava("^" + before + "(?:" + ahead + ")")
	re, errRest := compileLongest(before + always + after)
	if err := cmp.Or(errAhead, errRest); err != nil {
		return JavaList{}, err
	}
	otherwise, err := compileLongest(before + never + after)
	return JavaList{re: re, rejected: rejected, otherwise: otherwise}, err
}

// lookahead matches a regex with a negative lookahead after a beginning of fixed length. The lookahead
// then applies at one position only, so it can be evaluated on its own.
var lookahead = regexp.MustCompile(`^(\^?(?:[\w.-]|\\[.-])*)\(\?!((?:[^()]|\([^()]*\))*)\)(.*)$`)

// Matches reports whether the whole name matches, as Java's Matcher.matches does. The
// leftmost-longest match is the whole name exactly when some match is.
func (l JavaList) Matches(name string) bool {
	if l.re == nil {
		_, found := slices.BinarySearch(l.names, name)
		return found
	}
	re := l.re
	if l.rejected != nil && l.rejected.MatchString(name) {
		re = l.otherwise
	}
	at := re.FindStringIndex(name)
	return at != nil && at[0] == 0 && at[1] == len(name)
}

// SplitList is ConfigDef.parseType for LIST: trimmed, then split at commas and
// the white space around them. Empty entries stay; a comma inside a quantifier
// splits too.
func SplitList(value string) []string {
	if value = userfile.Trim(value); value == "" {
		return nil
	}
	entries := strings.Split(value, ",")
	for i, e := range entries {
		entries[i] = strings.Trim(e, " \t\n\v\f\r") // \s of Java
	}
	return entries
}

// compileJava compiles a regex if java.util.regex and Go's regexp interpret it in the same way for
// ASCII names.
func compileJava(p string) (*regexp.Regexp, error) {
	for i, previous := 0, ""; i < len(p); i += len(previous) {
		n, what := element(p[i:], previous)
		if n == 0 {
			return nil, fmt.Errorf("the regex %q has %s at byte %d, which is not supported", p, what, i)
		}
		previous = p[i : i+n]
	}
	re, err := regexp.Compile(p)
	if err != nil {
		return nil, fmt.Errorf("the regex %q cannot be evaluated here: %w", p, err)
	}
	return re, nil
}

// compileLongest is compileJava for [JavaList.Matches], which needs the longest match.
func compileLongest(p string) (*regexp.Regexp, error) {
	re, err := compileJava(p)
	if err == nil {
		re.Longest()
	}
	return re, err
}

// element returns the length of the element that p begins with. The length is 0 if Java and Go may
// interpret the element differently, and the text then names the construct at fault.
func element(p, previous string) (int, string) {
	switch c := p[0]; {
	case previous == "(?i)" && strings.IndexByte("*+?{", c) >= 0:
		return 0, "a quantifier after (?i)"
	case c < ' ' || c > '~':
		return 0, "a character that is not printable ASCII"
	case c == '\\':
		return escapeSequence(p), "an escape other than \\d \\w \\s \\b \\Q...\\E or escaped punctuation"
	case c == '[':
		return class(p)
	case strings.HasPrefix(p, "(?"):
		return len(plainGroup.FindString(p)), "a group other than (...), (?:...), (?i), (?i:...) and one (?!...) after the fixed beginning"
	case c == '{':
		return len(counted.FindString(p)), "a brace that is not part of a quantifier {n}"
	}
	return 1, ""
}

// escapeSequence returns the length of the escape that p begins with, or 0 if Java and Go
// may interpret it differently.
func escapeSequence(p string) int {
	switch {
	case len(p) < 2:
		return 0
	case p[1] == 'Q':
		// In Java, a quantifier after an empty \Q\E has nothing to apply to.
		if end := strings.Index(p, `\E`); end > len(`\Q`) {
			return end + len(`\E`)
		}
		return 0
	case classEscape.MatchString(p), p[1] == 'b', p[1] == 'B':
		return 2
	}
	return 0
}

// class returns the length of the character class that p begins with. If Java and Go may
// interpret the class differently, it returns 0 and the construct at fault. Java supports
// nested classes and intersections.
func class(p string) (int, string) {
	i := 1
	if strings.HasPrefix(p[i:], "^") {
		i++
	}
	if strings.HasPrefix(p[i:], "]") {
		return 0, "a class that begins with ]"
	}
	for i < len(p) {
		switch c := p[i]; {
		case c == ']':
			return i + 1, ""
		case c == '[':
			return 0, "a class inside a class"
		case c < ' ' || c > '~':
			return 0, "a class with a character that is not printable ASCII"
		case strings.HasPrefix(p[i:], "&&"):
			return 0, "an intersection of classes"
		case c == '\\':
			if !classEscape.MatchString(p[i:]) {
				return 0, "a class with an escape other than \\d \\w \\s or escaped punctuation"
			}
			i += 2
		default:
			i++
		}
	}
	return 0, "a class that does not end"
}

// plainGroup and counted match the beginning of a group and the quantifier {n}, as far as they are portable.
var (
	plainGroup = regexp.MustCompile(`^\(\?(?::|i[:)])`)
	counted    = regexp.MustCompile(`^\{\d+\}`)
	// classEscape matches the escapes that are portable in a class too.
	classEscape = regexp.MustCompile(`^\\[dDwWsS[:punct:]]`)
)
