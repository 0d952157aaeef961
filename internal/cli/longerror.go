package cli

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/migration"
)

// An error is printed in full up to these limits, and summarized beyond them.
const (
	mostErrorLines = 40
	mostErrorBytes = 8000
)

func overlong(text string) bool {
	return len(text) > mostErrorBytes || strings.Count(text, "\n") >= mostErrorLines
}

// fitted shortens an error's text to one screen, and names a file with the full text. If the
// file cannot be written, fitted returns the full text.
func (a *app) fitted(err error) string {
	text := a.filled(err)
	whole := text
	if e, ok := errors.AsType[shownError](err); ok { // a table has shown the first of each check
		whole = a.filled(e.error)
	}
	if a.wide || !overlong(whole) {
		return text
	}
	path, err := a.keepError([]byte(escape.Text(whole) + "\n"))
	if err != nil {
		return fmt.Sprintf("%s\nthe full list could not be written to a file: %v", whole, err)
	}
	return summedUp(text) + "\nfull list: " + escape.Argument(path)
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

// errorGroup holds the lines of an error that report the same problem for different partitions.
type errorGroup struct {
	first  string
	detail string // the remedy, or else the first line below first
	check  string // empty where the lines are no findings
	count  int
}

var (
	findingLine = regexp.MustCompile(`^  ([a-z-]+/[a-z0-9-]+)[ :]`)
	particulars = regexp.MustCompile(`[\w.-]*\d[\w.-]*|"[^"]*"`) // partitions, offsets, names
)

// groupsOf groups the items of an error by their text, so it works for every error that is a list.
// Each line is an item. A line indented by four spaces belongs to the item above.
func groupsOf(lines []string) (all []*errorGroup) {
	byKey := map[string]*errorGroup{}
	var g *errorGroup
	for _, l := range lines {
		if g != nil && strings.HasPrefix(l, "    ") {
			if strings.HasPrefix(l, "    -> ") || g.count == 1 && g.detail == "" {
				g.detail = l
			}
			continue
		}
		var key, check string
		if m := findingLine.FindStringSubmatch(l); m != nil {
			key, check = m[1], m[1]
		} else {
			key = particulars.ReplaceAllString(l, "#")
		}
		g = byKey[key]
		if g == nil {
			g = &errorGroup{first: l, check: check}
			byKey[key], all = g, append(all, g)
		}
		g.count++
	}
	return all
}

// summedUp shows the first item of each group and counts the others.
func summedUp(text string) string {
	const withDetail, mostGroups = 3, 8
	lines := strings.Split(text, "\n")
	out := []string{abridged(lines[0])}
	groups := groupsOf(lines[1:])
	for i, g := range groups[:min(len(groups), mostGroups)] {
		out = append(out, abridged(g.first))
		switch {
		case g.count > 1 && g.check != "":
			out = append(out, fmt.Sprintf("  and %d more of %s", g.count-1, g.check))
		case g.count > 1:
			out = append(out, fmt.Sprintf("  and %d more like it", g.count-1))
		}
		if i < withDetail && g.detail != "" {
			at := len(out)
			if g.check == "" && g.count > 1 { // the detail belongs to the first item only
				at--
			}
			out = slices.Insert(out, at, abridged(g.detail))
		}
	}
	if len(groups) > mostGroups {
		rest := 0
		for _, g := range groups[mostGroups:] {
			rest += g.count
		}
		out = append(out, fmt.Sprintf("  and %d more of other kinds", rest))
	}
	return strings.Join(out, "\n")
}

var partitionList = regexp.MustCompile(`(?:[\w.-]+-\d+, ){10,}[\w.-]+-\d+`)

// abridged replaces the partitions listed in a line with their count. If the line is still too
// long, abridged cuts the middle, because the cause comes last.
func abridged(l string) string {
	const end = 400
	l = partitionList.ReplaceAllStringFunc(l, func(list string) string { return english.List(strings.Split(list, ", "), 3) })
	r := []rune(l)
	if len(r) <= 3*end {
		return l
	}
	return fmt.Sprintf("%s [%d characters left out] %s", string(r[:end]), len(r)-2*end, string(r[len(r)-end:]))
}
