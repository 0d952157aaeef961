package cli

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/checks/remedy"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// An error is printed in full up to these limits, and summarized beyond them.
const (
	mostErrorLines = 40
	mostErrorBytes = 8000
)

// fitted shortens an error's text to one screen, and names a file with the full text. If the
// file cannot be written, fitted returns the full text.
func (a *app) fitted(err error) string {
	whole := a.message(err, a.allFindings)
	text := whole
	_, shown := errors.AsType[shownError](err)
	if shown {
		text = a.message(err, func(*offsetmap.BlockedError) string { return "" })
	}
	fits := len(whole) <= mostErrorBytes && strings.Count(whole, "\n") < mostErrorLines
	if fits || a.wide {
		return text
	}
	path, notKept := a.keepError([]byte(escape.Text(whole) + "\n"))
	if notKept != nil {
		return fmt.Sprintf("%s\nthe full list could not be written to a file: %v", whole, notKept)
	}
	if !shown {
		text = a.message(err, a.firstFindings)
	}
	return abridged(text) + "\nfull list: " + escape.Argument(path)
}

// message words an error for this run of the program. list gives the lines for its findings.
func (a *app) message(err error, list func(*offsetmap.BlockedError) string) string {
	text := a.findingsReader(list).Message(err)
	if errors.Is(err, errInterrupted) { // the text already begins with that cause
		return strings.TrimSuffix(text, ": "+context.Canceled.Error())
	}
	return text
}

// findingsReader is like reader, and words the findings of an error with list.
func (a *app) findingsReader(list func(*offsetmap.BlockedError) string) hint.Reader {
	r := a.reader()
	r.Word = func(err error) (string, bool) {
		switch e := err.(type) { //nolint:errorlint // the reader calls this for each wrapped error
		case *offsetmap.BlockedError:
			return "blocked by " + english.Count(len(e.Findings), "finding") + list(e), true
		case *migration.RefusedError:
			head := *e
			head.Findings = nil
			return head.Error() + list(&offsetmap.BlockedError{Findings: e.Findings}), true
		}
		return "", false
	}
	return r
}

// allFindings lists every finding, with the migration's names in the commands.
func (a *app) allFindings(e *offsetmap.BlockedError) string {
	var b strings.Builder
	b.WriteString(a.worded(e.Findings).List())
	for _, f := range e.Unused {
		b.WriteString("\n  " + f.String())
	}
	return b.String()
}

// firstFindings lists the first finding of each check, and counts the others.
func (a *app) firstFindings(e *offsetmap.BlockedError) string {
	const withRemedy, mostChecks = 3, 8
	all := a.worded(e.Findings)
	var b strings.Builder
	rest := all.Findings
	for listed := 0; listed < mostChecks && len(rest) > 0; listed++ {
		first, before := rest[0], len(rest)
		rest = slices.DeleteFunc(rest, func(f offsetmap.Finding) bool { return f.Check == first.Check })
		b.WriteString((&offsetmap.BlockedError{Findings: []offsetmap.Finding{first}}).List())
		if more := before - len(rest) - 1; more > 0 {
			fmt.Fprintf(&b, "\n  and %d more of %s", more, first.Check)
		}
		if fix := all.Remedies[first.Check]; fix != "" && listed < withRemedy {
			b.WriteString("\n    -> " + fix)
		}
	}
	if len(rest) > 0 {
		fmt.Fprintf(&b, "\n  and %d more of other kinds", len(rest))
	}
	return b.String()
}

// worded returns a copy of the findings with the program's remedies. If the findings of one check
// need different commands, the part that differs stays a placeholder.
func (a *app) worded(findings []offsetmap.Finding) *offsetmap.BlockedError {
	out := &offsetmap.BlockedError{Findings: slices.Clone(findings), Remedies: map[string]string{}}
	for _, r := range a.remedies(findings) {
		if _, several := out.Remedies[r.Check]; several {
			r = a.remedies([]offsetmap.Finding{{Check: r.Check}})[0]
		}
		out.Remedies[r.Check] = strings.Join(remedy.Lines(r.Text), "\n       ")
	}
	n := a.names()
	n.Program = "" // a detail offers no command of the program, and may quote a user's text
	for i, f := range findings {
		if strings.Contains(f.Detail, "<") { // Fill is slow for thousands of findings
			out.Findings[i].Detail = n.Fill(f.Detail)
		}
	}
	return out
}

// keepError prefers state.dir, which outlives a Job's pod. The file is named after its content, so
// shards can fail concurrently, and a retry leaves no second copy.
func (a *app) keepError(text []byte) (string, error) {
	if a.read != nil && a.read.State.Dir != "" {
		sum := sha256.Sum256(text)
		path := filepath.Join(a.read.State.Dir, fmt.Sprintf("error-%x.txt", sum[:6]))
		if migration.WriteFile(path, text) == nil {
			return path, nil
		}
	}
	f, err := os.CreateTemp("", program.Name+"-error-*.txt")
	if err != nil {
		return "", err
	}
	_, err = f.Write(text)
	return f.Name(), errors.Join(err, f.Close())
}

// abridged cuts the middle out of a long text, and out of each long line, because the cause comes last.
func abridged(text string) string {
	const mostLines, head, tail, end = 22, 10, 5, 400
	lines := strings.Split(text, "\n")
	if len(lines) > mostLines {
		lines = slices.Replace(lines, head, len(lines)-tail, fmt.Sprintf("  [%d lines left out]", len(lines)-head-tail))
	}
	for i, line := range lines {
		if r := []rune(line); len(r) > 3*end {
			lines[i] = fmt.Sprintf("%s [%d characters left out] %s", string(r[:end]), len(r)-2*end, string(r[len(r)-end:]))
		}
	}
	return strings.Join(lines, "\n")
}
