package strictyaml

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
)

var (
	yamlError     = regexp.MustCompile(`(?s)^yaml: (?:line (\d+): )?(.*)`)
	parserProblem = regexp.MustCompile(`^did not find expected (<document start>|node content|key|'-' indicator|',' or '[]}]')`)
	unknownAnchor = regexp.MustCompile(`^unknown anchor '(.*)' referenced`)
	badEscape     = regexp.MustCompile(`^(found unknown escape character|did not find expected hexdecimal number)`)
	jsonObject    = regexp.MustCompile(`^\s*\{\s*"`)
	slashComment  = regexp.MustCompile(`(?m)^[ \t]*// `)
	tightColon    = regexp.MustCompile(`^[A-Za-z][\w.-]*:[^\s/]`)
)

// slips are common causes of a syntax error. The library reports them without naming the
// character, and often in another line.
var slips = []struct {
	pattern       *regexp.Regexp
	repair, cause string // without a cause, the character is described
}{
	{regexp.MustCompile(`(?m)^( *)\t[ \t]*`), "$1  ", "a tab indents this line: YAML allows only spaces"},
	{regexp.MustCompile(`(?m)^( *(?:- )?"?[\w.-]+"? *)(?:：|:[\x{A0}\x{3000}])`), "$1: ", ""},
	{regexp.MustCompile(`(?m)^( *)[\x{A0}\x{3000}][ \x{A0}\x{3000}]*`), "$1  ", ""},
	{regexp.MustCompile(`(?m)(["'] *)，`), "$1,", ""},
	{regexp.MustCompile(`(?m)^( *[A-Za-z][\w.-]*):([^\s:])`), "$1: $2", "a space is missing after the colon"},
	{regexp.MustCompile("(?m)^```.*"), "", "this is a code fence of Markdown: remove it"},
}

// explain returns a syntax error with its line and, if possible, its cause.
func explain(source string, err error) error {
	lineAt := func(offset int) int { return strings.Count(source[:min(max(offset, 0), len(source))], "\n") + 1 }
	if at := strings.IndexFunc(source, func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }); at >= 0 {
		return fmt.Errorf("line %d: remove the control character %U", lineAt(at), []rune(source[at:min(at+2, len(source))])[0])
	}
	if at := slashComment.FindStringIndex(source); at != nil {
		return fmt.Errorf("line %d: a // comment is neither JSON nor YAML: remove the line", lineAt(at[0]))
	}
	if jsonObject.MatchString(source) && !errors.Is(err, errSecondDocument) {
		if e, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(source), new(json.RawMessage))); ok {
			at := max(int(e.Offset)-1, 0)
			cause := "check the commas, quotes, brackets and backslashes up to here; JSON has no comments"
			if odd := userfile.Lookalike(source[max(at-2, 0):min(at+3, len(source))]); odd != "" {
				cause = "found " + odd
			}
			return fmt.Errorf("line %d: invalid JSON: %s", lineAt(at), cause)
		}
	}
	for _, slip := range slips {
		at := slip.pattern.FindStringIndex(source)
		if at == nil {
			continue
		}
		found := source[at[0]:at[1]]
		if _, after := yamlDocument(source[:at[0]] + slip.pattern.ReplaceAllString(found, slip.repair) + source[at[1]:]); after == nil || after.Error() != err.Error() {
			return fmt.Errorf("line %d: %s", lineAt(at[0]), cmp.Or(slip.cause, "found "+userfile.Lookalike(found)))
		}
	}
	if errors.Is(err, errSecondDocument) {
		return err
	}
	line, problem := locate(err)
	if m := unknownAnchor.FindStringSubmatch(problem); m != nil { // the name may be a password
		return fmt.Errorf("line %d: a value begins with *, but is not the alias of an anchor: put it in quotes", lineAt(strings.Index(source, "*"+m[1])))
	}
	if badEscape.MatchString(problem) {
		return fmt.Errorf("line %d: in double quotes, a backslash begins an escape: double the backslash, or use single quotes", line)
	}
	return fmt.Errorf("line %d: invalid YAML in or after this line: %s", line, problem)
}

// locate splits an error of YAML's library, whose parser counts lines from 0 and whose
// scanner counts them from 1.
func locate(err error) (line int, problem string) {
	m := yamlError.FindStringSubmatch(err.Error())
	if m == nil {
		return 1, err.Error()
	}
	line, _ = strconv.Atoi(m[1]) // absent for the first line
	if line == 0 || parserProblem.MatchString(m[2]) {
		line++
	}
	return line, m[2]
}
