package tables

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/mm2config"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// plainStages replaces the names that the JSON of a status must keep.
var plainStages = map[migration.Stage]migration.Stage{"overtaken": "conflict", "carried": "adopted", "spent": "superseded", "astray": "drifted"}

// PlainStage returns the name under which a stage is printed.
func PlainStage(s migration.Stage) migration.Stage { return cmp.Or(plainStages[s], s) }

// Overview returns the cells of a migration in the overview of a directory: the name, the topics, the stage, what
// is copying, the lag, the last proof and the next step. The status is nil if the migration cannot be read.
func Overview(w io.Writer, name string, s *migration.Status) []any {
	if s == nil {
		return []any{name, "-", "unreadable", "unknown", "-", "-", "-"}
	}
	topics := cutList(mm2config.Readable(s.Selects), Limit(w, 40))
	return []any{name, topics, PlainStage(s.Stage), s.Copying, Lag(s), Dash(LastProof(s)), Dash(strings.Join(s.Next.Command, " "))}
}

// cutList cuts a comma-separated list that is wider than width, if possible after a whole entry, and marks the cut.
func cutList(list string, width int) string {
	runes := []rune(list)
	if len(runes) <= width {
		return list
	}
	shown := string(runes[:width])
	if comma := strings.LastIndex(shown, ","); comma >= 0 {
		shown = shown[:comma+1]
	}
	return shown + "... (-o wide)"
}

// Lag returns the lag of a status. It is a dash if the connector should not be copying.
func Lag(s *migration.Status) string {
	bound := ""
	if s.LagIsUpperBound {
		bound = "at most "
	}
	switch {
	case s.LagSeconds != nil && *s.LagSeconds >= time.Hour.Seconds():
		return fmt.Sprintf("%s%.1f h", bound, *s.LagSeconds/time.Hour.Seconds())
	case s.LagSeconds != nil:
		return fmt.Sprintf("%s%.1f s", bound, *s.LagSeconds)
	case s.Topics != nil || s.Stage == migration.StageUnknown:
		return "unknown"
	default:
		return "-"
	}
}

// LastProof returns the outcome and the time of the last comparison, or "". It adds what the comparison leaves out.
func LastProof(s *migration.Status) string {
	const unverified = " (connector.verify is false)"
	if s.LastProof == "" && s.Unverified {
		return "none" + unverified
	}
	if s.LastProof == "" {
		return ""
	}
	text := fmt.Sprint(s.LastProof, " ", offsetmap.At(s.LastProofAt))
	if !s.ProvenSince.IsZero() {
		text += fmt.Sprintf(" (since %s)", offsetmap.At(s.ProvenSince))
	}
	if s.Lost > 0 {
		text += fmt.Sprintf(" (accepted loss: %s)", english.Count(s.Lost, "offset"))
	}
	if s.Uncompared > 0 {
		text += fmt.Sprintf(" (never compared: %s)", english.Count(s.Uncompared, "offset"))
	}
	if len(s.PartlyCompared) > 0 {
		text += fmt.Sprintf(" (without the last records of %s)", english.Few(s.PartlyCompared))
	}
	if s.Unverified {
		text += unverified
	}
	return text
}
