// Package remedy gives the fixes for findings. It words each remedy of package catalog for a reader,
// and fills its placeholders, such as <TOPIC>, so that its commands can be pasted.
package remedy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/checks/catalog"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/checks/sharing"
	"github.com/flinkmm2/flinkmm2/internal/flink/jobgraph"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// ProgramName begins the commands of the program in a remedy.
const ProgramName = "flinkmm2"

// Program words remedies for a user of the program. A [Filler] then puts in the name under which the
// program was called, and its file.
var Program = hint.Program(ProgramName, "<MIGRATION>")

// A Remedy has the fields of preflight.Remedy, which documents them.
type Remedy struct {
	Check    string   `json:"check"`
	Scopes   []string `json:"scopes"`
	Text     string   `json:"text"`
	Commands []string `json:"commands"`
}

// ByCheck returns the remedies for the findings by check id, with placeholders unfilled.
func ByCheck(findings []offsetmap.Finding, reader hint.Reader) map[string]string {
	out := map[string]string{}
	for i, text := range worded(findings, reader) {
		f := findings[i]
		if earlier := out[f.Check]; f.Check == checkid.FlinkNotReplaced && earlier != "" && earlier != text {
			entry, _ := catalog.Lookup(f.Check) // it covers every scope
			text = reader.Expand(entry.Remedy)
		}
		replaces := out[f.Check] == "" || !f.Unmade
		if text != "" && replaces {
			out[f.Check] = text
		}
	}
	return out
}

// For returns the filled remedies for the findings, in order. Findings with the same check and the
// same text share one.
func (f Filler) For(findings []offsetmap.Finding, reader hint.Reader) []Remedy {
	type key struct{ check, text string }
	out, at := []Remedy{}, map[key]int{}
	texts := worded(findings, reader)
	for n, finding := range findings {
		text := texts[n]
		if text == "" {
			continue
		}
		text = f.fillFinding(text, finding)
		i, known := at[key{finding.Check, text}]
		if !known {
			i = len(out)
			at[key{finding.Check, text}] = i
			out = append(out, Remedy{Check: finding.Check, Text: text, Commands: commands(text)})
		}
		out[i].Scopes = append(out[i].Scopes, finding.Scope)
	}
	return out
}

// worded returns the remedy of each finding in the reader's words, or "" if it has none.
// A started plan has a running connector and new offsets. Those findings need no fix, unless
// the journal reports another problem.
func worded(findings []offsetmap.Finding, reader hint.Reader) []string {
	ofJournal := map[string]bool{}
	for _, f := range findings {
		if strings.HasPrefix(f.Check, "journal/") {
			ofJournal[f.Check] = true
		}
	}
	onlyStarted := len(ofJournal) == 1 && ofJournal[checkid.JournalStarted]
	texts := make([]string, len(findings))
	expanded := map[string]string{} // there may be one finding for each partition
	for i, f := range findings {
		causedByStart := f.Check == checkid.ConnectorState || strings.HasPrefix(f.Check, "offsets/")
		entry, _ := catalog.Lookup(f.Check)
		isDrain := f.Check == checkid.BoundaryDrain || f.Check == checkid.BoundaryKeyOrder
		switch {
		case onlyStarted && causedByStart:
			continue
		case f.Unmade && slices.Contains(abortingChecks, f.Check):
			entry.Remedy = retryRemedy
		case isDrain && f.Severity == offsetmap.Warn && f.Accepted == nil && !f.Unmade: // it only announces the drain
			continue
		case f.Check == checkid.BoundaryDrain && f.Scope == "hidden-groups":
			entry.Remedy = hiddenGroupsRemedy
		case f.Check == checkid.BoundaryDrain && f.Scope == "limit":
			entry.Remedy = "Lower {set:drain}, or raise the retention of the source topic."
		case f.Check == checkid.TargetOtherWriters && strings.Contains(f.Scope, sharing.Twice):
			entry.Remedy = secondCopierRemedy
		case f.Check == checkid.FlinkNotReplaced:
			entry.Remedy = cmp.Or(sinkRemedies[f.Scope], sourceRemedy)
		case f.Check == checkid.WorkerVersion && f.Severity == offsetmap.Block:
			entry.Remedy = versionRemedy(f)
		case f.Check == checkid.TargetMaxMessageBytes && strings.HasPrefix(f.Scope, "producer.override."):
			entry.Remedy = producerSizeRemedy
		}
		if expanded[entry.Remedy] == "" {
			expanded[entry.Remedy] = reader.Expand(entry.Remedy)
		}
		texts[i] = expanded[entry.Remedy]
	}
	return texts
}

// abortingChecks are the checks whose remedy aborts a transaction and so loses its records.
// That remedy is given only for a transaction that was actually observed.
var abortingChecks = []string{
	checkid.FlinkSinkTransactions, checkid.FlinkSinkTransactionsOpen, checkid.TargetOpenTransaction, checkid.SourceOpenTransaction,
	checkid.SourceHangingTransaction, checkid.TargetHangingTransaction,
}

const retryRemedy = `The transactions could not be read, so do not change them or the job yet. ` +
	`If a broker or a coordinator is unavailable, wait for it or restore it. ` +
	"If access is denied, grant the ACLs that `{run:acls}` lists. Then run the step again."

// versionRemedy returns the part of the remedy of worker/version that fits a finding. The checks of a plan give no scope.
func versionRemedy(f offsetmap.Finding) string {
	switch {
	case f.Scope == "" && f.Unmade:
		return "Check that the workers answer, and run the step again."
	case f.Scope == "":
		return "A plan is valid only for the versions that it was made with. When all workers have the same version, make a new plan with `{run:plan --replace}`."
	case f.Unmade:
		return "Find out which Kafka version your vendor's version is based on. If that is 3.6 or later, waive the finding."
	default:
		return "Use workers and a connect-mirror plugin of Kafka 3.6 or later. You need not upgrade the brokers or these workers: " +
			"start a separate Connect cluster with its own group.id and internal topics, and give its address in {set:connect.urls}."
	}
}

const hiddenGroupsRemedy = `Allow this user to describe the group "*" on the target, as {run:acls} shows. With a waiver, only the visible groups are awaited.`

const secondCopierRemedy = "Find the other job or replicator that copies this topic. " +
	"If it runs beside the job that you are replacing, stop it, and check again when your job has copied a new record. " +
	"If a new copy is to replace it, use a cutover instead, because a new copy cannot continue where the other one stops. " +
	"A waiver accepts the duplicates. Before a cutover, they must be 15 minutes old for that."

const producerSizeRemedy = `Set "<SCOPE>" in the connector's config to the size that the finding asks for. If you know that the largest record fits, waive the scope.`

// together says how the migrations of one job are cut over.
const together = "[[ with workspace.Set||: run cutover --dry-run with -f DIRECTORY, the directory that holds them" +
	"||: give each its own entry under migrations, with the same flink and its own rename]]. "

// sinkRemedies holds the parts of the remedy of flink/not-replaced by scope. sourceRemedy is the part for all other scopes.
var sinkRemedies = map[string]string{
	"sinks": "Check in the job's code or SQL where each sink writes. " +
		"If a source is written to two topics or two clusters, make a migration for each copy in one directory, " +
		"and cut them over together" + together +
		"If something else takes over the other sinks, if nobody needs them, or if the sinks only divide the topics among themselves, waive the finding.",
	jobgraph.Unproven: "Check in the job's code or SQL where the sink writes, and waive the finding only if it writes to the target.",
}

const sourceRemedy = "Migrate all sources, and list each topic both in the migration's topics and in the connector's. " +
	"If another migration in the same directory copies it, cut them over together" + together +
	"If the job has gained the topic since init, run init again in a new directory, with the job's topic pattern if it has one. " +
	"If something else takes over that part of the job, or if nobody needs it, waive the finding by its scope."

// WithCommands gives another command line to each step in a stored text, which has the form that
// [Program] writes. It returns the text unchanged if command is nil.
func WithCommands(text string, command func(hint.Step) string) string {
	parts := strings.Split(text, "`")
	for i, part := range parts {
		if args, isStep := strings.CutPrefix(part, Program.Command(nil)+" "); isStep && command != nil {
			parts[i] = command(strings.Fields(args))
		}
	}
	return strings.Join(parts, "`")
}

// commands returns the distinct commands between backticks in a remedy.
func commands(text string) []string {
	out := []string{}
	parts := strings.Split(text, "`")
	for i := 1; i < len(parts)-1; i += 2 {
		if !slices.Contains(out, parts[i]) {
			out = append(out, parts[i])
		}
	}
	return out
}

// Lines divides a long remedy into lines of whole sentences. A command stays on one line, so that it can be pasted.
func Lines(text string) []string {
	const longestWhole, width = 400, 200
	if len(text) <= longestWhole {
		return []string{text}
	}
	var lines []string
	line := ""
	for sentence := range strings.SplitAfterSeq(text, ". ") {
		inCommand := strings.Count(line, "`")%2 == 1
		if line != "" && !inCommand && len(line)+len(sentence) > width {
			lines = append(lines, strings.TrimSpace(line))
			line = ""
		}
		line += sentence
	}
	return append(lines, line)
}
