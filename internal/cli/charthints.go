package cli

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file turns a step into the helm command for a user of the chart, who cannot run the program directly.

// A chartJob is a Job of the Helm chart.
type chartJob struct {
	upgrade string   // the helm command, without its values
	attempt int      // the chart's value
	words   []string // the Job's command
	dir     string   // state.dir
	claims  string   // as in [workspace.Request]
	proving func()   // if not nil, is called repeatedly during the proof of a cutover
}

// namePlaceholder stands for a person's name in a hint.
const namePlaceholder = "NAME"

// command returns the helm command that makes a Job run the program with the arguments.
func (j *chartJob) command(args hint.Step) string {
	c, _ := parseStep(args) // a placeholder need not be a valid value
	own, _ := parseStep(j.words)
	attempt := 0 // unchanged
	if c.changes() {
		if last, _ := (workspace.Request{Dir: j.dir, Claims: j.claims, Action: c.action()}).LastAttempt(); last > 0 { // the Job reports a file that cannot be read
			attempt = last + 1
		}
	} else if c.action() == own.action() { // the same values would create no new Job
		attempt = j.attempt + 1
	}
	if i := slices.Index(args, "--by"); i >= 0 && i+1 < len(args) { // each decision names its own person
		args = slices.Delete(slices.Clone(args), i, i+2)
	}
	if c.flags["approve"]+c.flags["digest"]+c.flags["flink-stopped"]+c.flags["acknowledge-duplicates"] != "" && c.changes() {
		args = append(slices.Clone(args), "--by", namePlaceholder)
	}
	values := "step=" + helmEscapes.Replace(joinWords(args))
	switch action := c.action(); {
	case action == "cutover --approve="+c.flags["approve"] && attempt == 0:
		values = "approve=" + c.flags["approve"] + ",by=" + namePlaceholder
		if own.changes() { // the halt must not stay in the release's values
			values += ",step="
		}
	case c.name == "watch" && c.flags["follow"] == "true":
		values, attempt = "follow=true", 0
	case c.isDryRun():
		values = "step=,approve="
	case c.changes():
		values += ",approve="
	}
	if attempt > 0 {
		values += ",attempt=" + strconv.Itoa(attempt)
	}
	if rest := strings.ReplaceAll(values, "=", ""); escape.Argument(rest) != rest {
		values = escape.Argument(values)
	}
	return j.upgrade + " --reuse-values --set " + values
}

var helmEscapes = strings.NewReplacer(`\`, `\\`, ",", `\,`)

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
