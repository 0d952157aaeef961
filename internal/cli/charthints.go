package cli

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/workspace"
)

// This file words the output for a user of the Helm chart, who cannot run the program directly.
// The chart's values have the names of the migration file's fields, so few fixes need translation.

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
func (j *chartJob) command(args []string) string {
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

// offered matches a command in a text that does not come from [app.command]: one in quotes, or explain.
var offered = regexp.MustCompile(`([\x60"])(?:flinkmm2|runbook) (?:-f \S+ )?([a-z][^\x60"\n]*)[\x60"]|\b(?:flinkmm2|runbook) (explain(?: CHECK| [a-z-]+/[a-z0-9-]+)?)`)

// configDigest matches the digest of a connector's config, which must not look like one to approve.
var configDigest = regexp.MustCompile(`config sha256:([0-9a-f]{12})[0-9a-f]{52}`)

// migrationFile matches the names of the files that the chart and [workspace.Declaration] write.
var migrationFile = regexp.MustCompile(`the migration file|(/[\w./-]*/)?migration(-[0-9a-f]{12})?\.yaml`)

// volumeFixes adds the values that mount a volume to the fixes for a directory that a Job cannot use.
var volumeFixes = strings.NewReplacer(
	"set flink.savepointDir to a directory that this program can read; if there is a stop command, give it the same directory",
	"for savepoints on a volume, set savepoints.claim, and set savepoints.mountPath to where Flink mounts it; for an object store, set jobs.envFrom",
	"give a directory that this program can write", "give a directory below /state, or add savepoints.writable=true",
)

var helmEscapes = strings.NewReplacer(`\`, `\\`, ",", `\,`)

// reword replaces the commands in a text, and its references to the migration file.
func (j *chartJob) reword(text string) string {
	text = offered.ReplaceAllStringFunc(text, func(found string) string {
		m := offered.FindStringSubmatch(found)
		words, err := splitWords(m[2] + m[3])
		if _, unknown := parseStep(words); err != nil || unknown != nil {
			return found
		}
		return m[1] + j.command(words) + m[1]
	})
	text = volumeFixes.Replace(text)
	text = configDigest.ReplaceAllString(text, "config $1")
	return migrationFile.ReplaceAllString(text, "the values file")
}

// rewording returns a writer that rewords each line, while applies returns true.
func (j *chartJob) rewording(to io.Writer, applies func() bool) *lineFilter {
	return &lineFilter{to: to, change: func(text string) string {
		if !applies() {
			return text
		}
		return j.reword(text)
	}}
}

// A lineFilter changes whole lines before it writes them.
type lineFilter struct {
	to     io.Writer
	change func(string) string

	mu   sync.Mutex
	rest []byte // the beginning of a line
}

func (f *lineFilter) Write(p []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.rest = append(f.rest, p...)
	end := bytes.LastIndexByte(f.rest, '\n') + 1
	if end == 0 {
		return len(p), nil
	}
	lines := string(f.rest[:end])
	f.rest = f.rest[end:]
	_, err := io.WriteString(f.to, f.change(lines))
	return len(p), err
}

// flush ends an incomplete last line.
func (f *lineFilter) flush() {
	if len(f.rest) > 0 {
		_, _ = f.Write([]byte("\n"))
	}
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
