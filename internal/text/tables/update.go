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
		line("%s", rewindLine(r))
	}
	return append(lines, u.Notes...)
}

// rewindLine says what is wrong with a partition, and what the repair does about it.
func rewindLine(r migration.Rewind) string {
	text := fmt.Sprintf("%s-%d: ", r.Topic, r.Partition)
	if r.Skipped == 0 {
		text += escape.Line(r.Reason) + "; "
	}
	if mayCopyNothingAgain := r.Lost > 0 && r.Duplicates == 0; mayCopyNothingAgain || r.Skipped > 0 {
		text += fmt.Sprintf("the next offset to copy is %s", r.Next)
	} else {
		text += fmt.Sprintf("it is copied again from offset %s", r.Next)
	}
	if r.Duplicates > 0 {
		text += ", which duplicates at least " + english.Count(r.Duplicates, "record")
	}
	if r.Lost > 0 {
		text += "; up to " + english.Phrase(r.Lost, "earlier offset is", "earlier offsets are") + " lost"
	}
	return text
}

func quoteSetting(value string) string {
	if value == "" {
		return "(not set)"
	}
	return strconv.Quote(value)
}
