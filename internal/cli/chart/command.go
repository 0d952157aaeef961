package chart

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// A Command is a parsed command line of the program.
type Command struct {
	Name  string // such as "proof merge"
	Flags map[string]string
	Args  []string
}

// isDryRun reports whether the command prints a digest to approve.
func (c Command) isDryRun() bool {
	if c.Name == "update" {
		return c.Flags["approve"] == ""
	}
	return c.Name == "cutover" && c.Flags["dry-run"] == "true"
}

// isDraft reports whether the command is the dry run that a migration gets without a step.
func (c Command) isDraft() bool {
	return c.isDryRun() && c.Flags["repair"] == "" && c.Flags["cancel-rollback"] == ""
}

// approvalAction is the action of an approval, without its digest.
const approvalAction = "cutover --approve="

// isApproval reports whether the value approve can run the command.
func (c Command) isApproval() bool { return c.action() == approvalAction+c.Flags["approve"] }

// changes reports whether the command may stop or start something, or records a person's decision.
func (c Command) changes() bool {
	switch c.Name {
	case "accept", "acls", "assess", "audit", "compare", "evidence", "explain", "inspect", "lint", "preflight", "proof merge", "report", "show", "status", "verify", "version":
		return false
	case "watch":
		return c.Flags["acknowledge-duplicates"] != ""
	case "rollback":
		return c.Flags["choices"] != "true"
	default:
		return !c.isDryRun()
	}
}

// takesTurns reports whether the command's checks or its rebalance could disturb another migration's cutover.
func (c Command) takesTurns() bool {
	return c.Name == "cutover" || c.Name == "update" || c.Name == "rehearse"
}

// namesPerson reports whether the command records a decision under a person's name.
func (c Command) namesPerson() bool {
	return c.changes() && c.Flags["approve"]+c.Flags["digest"]+c.Flags["flink-stopped"]+c.Flags["acknowledge-duplicates"] != ""
}

// action identifies what the command decides. Another name or time limit does not make it a new decision.
// An update counts as a cutover, because one value can approve both.
func (c Command) action() string {
	if c.isDraft() {
		return "cutover --dry-run"
	}
	var flags []string
	for name, value := range c.Flags {
		if !slices.Contains([]string{"by", "reason", "within", "output", "quiet"}, name) {
			flags = append(flags, fmt.Sprintf("--%s=%s", name, value))
		}
	}
	slices.Sort(flags)
	name := c.Name
	if name == "update" {
		name = "cutover"
	}
	return strings.Join(slices.Concat([]string{name}, flags, c.Args), " ")
}

// splitWords splits a command line at white space. As in a shell, quotes keep a word together, and
// a backslash outside single quotes takes the next character literally.
func splitWords(line string) (words []string, _ error) {
	var word strings.Builder
	var quote rune
	begun, escaped := false, false
	for _, r := range line + " " {
		switch {
		case escaped:
			word.WriteRune(r)
			escaped = false
		case r == '\\' && quote != '\'':
			begun, escaped = true, true
		case quote != 0 && r == quote:
			quote = 0
		case quote == 0 && (r == '"' || r == '\''):
			begun, quote = true, r
		case quote != 0 || !unicode.IsSpace(r):
			word.WriteRune(r)
			begun = true
		case begun:
			words, begun = append(words, word.String()), false
			word.Reset()
		}
	}
	if begun {
		return nil, errors.New("a quote is not closed, or a backslash ends the command")
	}
	return words, nil
}

// joinWords is the inverse of splitWords. It uses double quotes, which need no escape inside a shell's single quotes.
func joinWords(words []string) string {
	quoted := slices.Clone(words)
	for i, word := range words {
		if word == "" || strings.ContainsAny(word, `"'\`) || strings.ContainsFunc(word, unicode.IsSpace) {
			quoted[i] = `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(word) + `"`
		}
	}
	return strings.Join(quoted, " ")
}
