package cli

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/pflag"
)

// This file parses the command line that the Helm chart gives a pod, and says what the command does.

// A stepCommand is a parsed command line.
type stepCommand struct {
	name  string // such as "proof merge"
	flags map[string]string
	args  []string
}

// parseStep parses a command line without running it. It returns what it has read even with an error.
func parseStep(words []string) (stepCommand, error) {
	root := (&app{out: io.Discard, errs: io.Discard}).root()
	cmd, rest, err := root.Find(words)
	c := stepCommand{name: strings.TrimPrefix(cmd.CommandPath(), root.Name()+" "), flags: map[string]string{}}
	if err != nil {
		return c, err
	}
	if cmd == root || cmd.Name() == "job" {
		return c, errors.New("want a command, such as status")
	}
	err = cmd.ParseFlags(rest)
	cmd.Flags().Visit(func(f *pflag.Flag) { c.flags[f.Name] = f.Value.String() })
	c.args = cmd.Flags().Args()
	if err == nil && c.flags["file"] != "" {
		err = errors.New("leave out -f, because the chart's values describe the migration")
	}
	return c, err
}

// isDryRun reports whether the command prints a digest for the value approve.
func (c stepCommand) isDryRun() bool {
	if c.name == "update" {
		return c.flags["approve"] == ""
	}
	return c.name == "cutover" && c.flags["dry-run"] == "true"
}

// approvalAction is the action of an approval, without its digest.
const approvalAction = "cutover --approve="

// isApproval reports whether the value approve can run the command.
func (c stepCommand) isApproval() bool { return c.action() == approvalAction+c.flags["approve"] }

// changes reports whether the command may stop or start something, or records a person's decision.
func (c stepCommand) changes() bool {
	switch c.name {
	case "accept", "acls", "assess", "audit", "compare", "evidence", "explain", "inspect", "lint", "preflight", "proof merge", "report", "show", "status", "verify", "version":
		return false
	case "watch":
		return c.flags["acknowledge-duplicates"] != ""
	case "rollback":
		return c.flags["choices"] != "true"
	default:
		return !c.isDryRun()
	}
}

// action identifies what the command decides. Another name or time limit does not make it a new decision.
// The chart runs an update as a cutover, because one value approves both.
func (c stepCommand) action() string {
	if c.isDryRun() {
		return "cutover --dry-run"
	}
	var flags []string
	for name, value := range c.flags {
		if !slices.Contains([]string{"by", "reason", "within", "output", "quiet"}, name) {
			flags = append(flags, fmt.Sprintf("--%s=%s", name, value))
		}
	}
	slices.Sort(flags)
	return strings.Join(slices.Concat([]string{either(c.name == "update", "cutover", c.name)}, flags, c.args), " ")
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
