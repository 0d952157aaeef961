package tables

import (
	"fmt"
	"strconv"

	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration"
)

var actionTexts = map[string]string{
	"adopt":           "put the existing connector in service",
	"cancel-rollback": "cancel the rollback; the old job must stay stopped",
	"create":          "create the connector, which continues from any offsets that Connect has for it",
	"stop":            "stop the connector; its records wait on the source",
	"delete":          "verify the last records, and delete the connector; Connect keeps its offsets",
	"start":           "start the connector",
	"restart":         "restart what has failed",
}

// UpdateLines returns a line for each difference of an update.
func UpdateLines(u *migration.Update) (lines []string) {
	line := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	for _, action := range u.Actions {
		line("%s", actionTexts[action])
	}
	for _, c := range u.Changes {
		line("%s\t%s -> %s", escape.Name(c.Key), quoteSetting(c.Old), quoteSetting(c.New))
	}
	for _, key := range u.Drift {
		line("changed on the connector without an approval: %s", escape.Name(key))
	}
	for _, topic := range u.Added {
		switch u.Start {
		case "", "earliest":
			line("new topic %s: it is copied from its first record", topic)
		case "latest":
			line("new topic %s: only the records after the start are copied", topic)
		default:
			line("new topic %s: it is copied from its first record since %s", topic, u.Start)
		}
	}
	for _, topic := range u.Resumed {
		line("topic %s: its copy continues from where it stopped", topic)
	}
	for _, topic := range u.Removed {
		line("topic %s is removed", topic)
	}
	for _, r := range u.Rewinds {
		lost := ""
		if r.Lost > 0 {
			lost = ", and up to " + english.Phrase(r.Lost, "earlier offset is", "earlier offsets are") + " lost"
		}
		if duplicates := english.Count(r.Duplicates, "duplicate"); r.Skipped > 0 {
			line("%s-%d continues at offset %s, with %s so far%s", r.Topic, r.Partition, r.Next, duplicates, lost)
		} else {
			line("%s-%d is copied again from offset %s, with %s so far%s: %s", r.Topic, r.Partition, r.Next, duplicates, lost, escape.Line(r.Reason))
		}
	}
	return append(lines, u.Notes...)
}

func quoteSetting(value string) string {
	if value == "" {
		return "(not set)"
	}
	return strconv.Quote(value)
}
