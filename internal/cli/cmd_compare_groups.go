package cli

import (
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
)

// suggestTranslation prints the command that plans new offsets for the groups that need them.
func (a *app) suggestTranslation(f *copyFlags, groups []compare.Group) {
	var names []string
	var waiver string
	for _, g := range groups {
		if g.NeedsTranslation {
			names = append(names, regexp.QuoteMeta(g.Name))
		}
		if g.Skipped > 0 { // only a rewind repairs a skip; the plan lists each one for approval
			waiver = " --accept 'translate/rewind=*' --reason 'compare found skipped records'"
		}
	}
	if names != nil {
		a.note("hint: unless the groups have already moved to the target, stop any checkpoint connector that syncs them, "+
			"and plan the repair: {program} translate %s --groups %s%s", f.typed, escape.Argument(strings.Join(names, "|")), waiver)
	}
}

// printGroups lists the groups that are not proven, or all under -o wide, and then the totals.
func printGroups(w io.Writer, groups []compare.Group) {
	var rows [][]any
	var checked int
	var skipped, repeated int64
	for _, g := range groups {
		if !strings.HasPrefix(g.Reason, "not checked") {
			checked++
		}
		skipped += g.Skipped
		repeated += g.Repeated
		if tables.IsWide(w) || g.Reason != "" {
			rows = append(rows, []any{g.Name, g.Skipped, g.Repeated, g.Reason})
		}
	}
	screenOfRows(w, []any{"GROUP", "SKIPS", "REPEATS", "PROBLEM"}, rows)
	if len(groups) > 0 && groups[0].Name != "*" {
		fmt.Fprintf(w, "groups: %d checked; records that they are known to skip: %d, to read again: %d (-o wide lists each group)\n", checked, skipped, repeated)
	}
}
