package report

import (
	"io"
	"text/tabwriter"

	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/text/tables"
	"github.com/flinkmm2/flinkmm2/migration"
)

// WriteDraft writes, as plain text, everything that an approval of the draft covers: the job, the
// topics, the attestations, the checklist, the waivers and every warning. Show it to the approver.
func WriteDraft(w io.Writer, d *migration.Draft) error {
	aligned := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	tables.Draft(tables.Wide{Writer: aligned}, d, hint.Program(program.Name, ""))
	return aligned.Flush()
}
