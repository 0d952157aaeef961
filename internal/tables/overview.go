package tables

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// plainStages replaces the names that the JSON of a status must keep.
var plainStages = map[migration.Stage]migration.Stage{"overtaken": "conflict", "carried": "adopted", "spent": "superseded", "astray": "drifted"}

// PlainStage returns the name under which a stage is printed.
func PlainStage(s migration.Stage) migration.Stage { return cmp.Or(plainStages[s], s) }

// Overview returns the cells of a migration in the overview of a directory: the name, the topics, the stage, what
// is copying, the lag, the last proof and the next step. The status is nil if the migration cannot be read.
func Overview(name string, s *migration.Status) []any {
	if s == nil {
		return []any{name, "-", "unreadable", "unknown", "-", "-", "-"}
	}
	lag, proof := "-", "-"
	if s.LagSeconds != nil {
		lag = fmt.Sprintf("%.1f s", *s.LagSeconds)
	} else if s.Topics != nil {
		lag = "unknown"
	}
	if s.LastProof != "" {
		proof = fmt.Sprint(s.LastProof, " ", offsetmap.At(s.LastProofAt))
	}
	topics := strings.ReplaceAll(s.Selects, `\.`, ".") // a connector's topics are patterns, but most are plain names
	return []any{name, fmt.Sprintf("%.40s", topics), PlainStage(s.Stage), s.Copying, lag, proof, Dash(strings.Join(s.Next.Command, " "))}
}
