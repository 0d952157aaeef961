// Package catalog describes every built-in check in words. The file AREA.txt has an entry for each
// id AREA/NAME, sorted by id, with an empty line between two entries:
//
//	id:       the value of the check's constant in package checkid
//	title:    what the check requires, as a statement
//	severity: the highest that it reports: block, warn or info
//	waiver:   how a blocking finding can be waived: never, exact or scope
//	examines: the values that it examines, and the scope of its findings
//	why:      what could go wrong
//	remedy:   how to fix a finding. A line that is indented by ten spaces
//	          continues the line before it.
//
// A remedy names steps and settings by the references of package hint, such as {run:plan} and
// {set:flink.job}, and values by the placeholders of package remedy, such as <TOPIC>. A command is
// between backticks.
//
// # Adding a check
//
//  1. Add its id to package checkid, and its description to AREA.txt in this directory.
//  2. Add its function to a table of judges in preflight/check_AREA*.go, or in preflight/internal/lint for a config.
//     Choose a table with Survey in its name if only Probe.Survey reads its facts. Collect new facts in preflight/probe*.go.
//  3. Add a breakage to the area's test. It triggers the check, and returns its fix.
//  4. If the check can block, decide in migration/halts.go whether it halts an approved cutover.
//
// This command then says what is missing, and writes docs/checks.md:
//
//	go test ./preflight -run 'TestEveryCheck|TestTheChecksPage' -update
package catalog

import (
	"embed"
	"io/fs"
	"strings"
	"sync"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

//go:embed *.txt
var files embed.FS

// An Entry describes a check. Remedy still has its references.
type Entry struct {
	ID, Title             string
	Severity              offsetmap.Severity
	Waiver                offsetmap.Acceptable
	Examines, Why, Remedy string
}

// IDs returns the ids of all checks, sorted.
func IDs() []string { return collect.SortedKeys(entries()) }

// Lookup returns the entry of a check, and whether there is one.
func Lookup(id string) (Entry, bool) {
	e, known := entries()[id]
	return e, known
}

// continuation begins a line that continues a value.
const continuation = "\n          "

// entries reads the files. It reports no errors, because a test checks their format.
var entries = sync.OnceValue(func() map[string]Entry {
	all := map[string]Entry{}
	names, _ := fs.Glob(files, "*")
	for _, name := range names {
		text, _ := files.ReadFile(name)
		for entry := range strings.SplitSeq(string(text), "\n\n") {
			f := map[string]string{}
			for line := range strings.Lines(strings.ReplaceAll(entry, continuation, " ")) {
				field, value, _ := strings.Cut(line, ":")
				f[field] = strings.TrimSpace(value)
			}
			all[f["id"]] = Entry{
				ID: f["id"], Title: f["title"], Severity: offsetmap.Severity(f["severity"]), Waiver: offsetmap.Acceptable(f["waiver"]),
				Examines: f["examines"], Why: f["why"], Remedy: f["remedy"],
			}
		}
	}
	return all
})
