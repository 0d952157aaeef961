package cli

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/compare"
	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/cli/term"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/escape"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/program"
	"github.com/flinkmm2/flinkmm2/internal/restapi"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/statedir"
	"github.com/flinkmm2/flinkmm2/internal/tables"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/lock"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/report"
	"github.com/flinkmm2/flinkmm2/translate"
)

// exitUsage is the exit status of a usage error.
const exitUsage = 2

// notStarted points to show, not to a start command that could be pasted. Typing the digest
// confirms that the operator has reviewed the plan.
func notStarted(err error) error {
	return hint.Next(err, "{run:show}: %s", readFirst)
}

const readFirst = "review the plan, then start it with the digest that the show command prints"

const afterDisruption = ", after you fix what disrupts the cutover"

// errInterrupted reports that a signal ended a command. It does not change the exit status, which
// still distinguishes a write with an unknown outcome from an interrupted read.
var errInterrupted = errors.New("interrupted")

// exitStatus extends the library's exit statuses with those of this program.
func exitStatus(err error) int {
	switch status := migration.ExitStatus(err); {
	case errors.Is(err, errPodEnded):
		return exitPodEnded
	case status == exitUsage, hint.Of(err).Kind == hint.Waiting:
		return status
	case errors.Is(err, compare.ErrFailed):
		return migration.ExitProof
	case errors.Is(err, compare.ErrNotProven):
		return migration.ExitNotProven
	case errors.Is(err, report.ErrSources):
		return migration.ExitDrift
	case errors.Is(err, translate.ErrIncomplete):
		return migration.ExitUnknown
	case errors.Is(err, translate.ErrMoved):
		return migration.ExitDrift
	default:
		return status
	}
}

// report prints an error, which includes the fixes of its findings, and the exact next
// command.
func (a *app) report(w io.Writer, command string, err error) {
	term.Tell(w, program.Name+": "+a.fitted(err))
	if fix := a.reader(command).Advice(err).Fix; fix != "" {
		term.Tell(w, "  -> "+escape.Line(fix))
	}
	a.printWaivers(w, err)
	if next := a.hintFor(command, err); next != "" {
		term.Tell(w, "hint: "+escape.Line(next))
	}
}

// A printedError only sets the exit status, because the command's output has explained it.
type printedError struct{ error }

func (e printedError) Unwrap() error { return e.error }

// blocking returns the findings for which a step was refused.
func blocking(err error) []offsetmap.Finding {
	if blocked, ok := errors.AsType[*offsetmap.BlockedError](err); ok {
		return blocked.Findings
	}
	if refused, ok := errors.AsType[*migration.RefusedError](err); ok {
		return refused.Findings
	}
	return nil
}

// printWaivers prints the YAML that waives an error's findings. Checks outside the catalog are
// left out, because their commands may take waivers as flags.
func (a *app) printWaivers(w io.Writer, err error) {
	findings := slices.DeleteFunc(slices.Clone(blocking(err)), func(f offsetmap.Finding) bool {
		_, known := preflight.Explain(f.Check)
		return !known
	})
	if a.read == nil || len(findings) == 0 {
		return
	}
	items := preflight.Waivers(findings, a.names())
	if len(items) == 0 {
		return
	}
	if more := len(items) - tables.MostOfACheck; more > 0 && !a.wide {
		items = append(items[:tables.MostOfACheck], fmt.Sprintf("# and %d more: -o wide lists all", more))
	}
	term.Tell(w, `to accept a finding instead of fixing it, add its line to the migration file and fill in "by" and "reason":`+"\naccept:\n  "+strings.Join(items, "\n  "))
}

// reader words advice for this run of the program, in which command has failed.
func (a *app) reader(command string) hint.Reader {
	r := hint.Program(program.Name, a.file)
	if a.chart != nil {
		r = hint.Reader{Audience: hint.ForChart, Command: func(s hint.Step) string { return a.chart.command(s) }}
	}
	if a.retry != nil {
		r.Again = a.command(a.retry...)
	} else if command != "" {
		r.Again = a.again(command)
	}
	return r
}

// hintFor returns the command to run next, or where to look.
func (a *app) hintFor(command string, err error) string {
	h, r := hint.Of(err), a.reader(command)
	usage := h.Kind == hint.Misuse
	var again *againError
	var blocked *offsetmap.BlockedError
	var refused *migration.RefusedError
	var missing *flinkstate.MissingFilesError
	var selector *flinkstate.SelectorError
	var unread *unreadGroupError
	var unreached *net.OpError
	var connect *config.ConnectError
	var duplicates *migration.DuplicatesError
	switch {
	case errors.Is(err, errInterrupted) && a.read != nil:
		return a.command("status") + ", which shows the current stage and the next step"
	case errors.As(err, &connect):
		return connect.Hint + "; the file is " + connect.File
	case errors.As(err, &again):
		return a.asTyped() + again.when
	case !h.Next.IsZero():
		return r.Text(h.Next)
	case usage && a.chart != nil:
		return a.asTyped() + ", after you fix the values or the command; the chart's values.yaml explains each value"
	case errors.Is(err, config.ErrNoMigration):
		return program.Name + " init --help, if you have no migration file yet"
	case usage && !h.Usual.IsZero():
		return r.Text(h.Usual)
	case usage && !errors.Is(err, compare.ErrNoTopic):
		return strings.TrimSpace(program.Name+" "+command) + " --help"
	case command == "compare":
		return compareHint(err)
	case h.Kind == hint.Waiting:
		return ""
	case errors.Is(err, session.ErrNoVersion) && command == "lint":
		return "the same command with --kafka VERSION"
	case errors.As(err, &selector):
		return a.selectorHint(command, selector)
	case errors.As(err, &missing):
		return a.missingFilesHint(command, missing)
	case errors.Is(err, flinkstate.ErrNoMetadata):
		return a.noMetadataHint(command)
	case errors.Is(err, flinkstate.ErrNoPosition) && strings.Contains(err.Error(), "SeaTunnel's Kafka source"):
		return program.Name + " init --group GROUP without --flink and --savepoint, which writes positions.from: group"
	case errors.Is(err, flinkstate.ErrNoPosition):
		return a.noPositionHint()
	case errors.Is(err, predecessor.ErrNoPosition),
		a.read != nil && a.read.Positions.OfPredecessor() && (errors.Is(err, flinkstate.ErrNoGroup) || errors.Is(err, flinkstate.ErrNoCommit)):
		return a.command("offsets") + ", after you set positions and topics in the migration file to match the previous replicator"
	case errors.Is(err, flinkstate.ErrNoGroup), errors.Is(err, flinkstate.ErrNoCommit):
		return a.names().Fill("`kafka-consumer-groups.sh --bootstrap-server <SOURCE> --list`") + " shows the groups; the offsets may also have expired: " + flinkstate.OffsetExpiry
	case errors.As(err, &unread):
		return a.names().Fill(unread.hint())
	case command == "status" && (errors.Is(err, migration.ErrDisrupted) || errors.Is(err, migration.ErrProofFailed) || errors.Is(err, migration.ErrNoProgress) || errors.Is(err, migration.ErrTooManyDuplicates)):
		return "" // status has printed what to do
	case command == "audit": // the migration may be long gone
		return ""
	case errors.Is(err, lock.ErrLocked) && a.read.Lock.Kafka:
		return a.again(command) + ", after the lock holder has finished; if it was killed, first run " + a.command("unlock")
	case errors.Is(err, lock.ErrLocked):
		return a.again(command) + ", after the lock holder has finished"
	case errors.Is(err, migration.ErrDisrupted):
		return a.command("watch") + afterDisruption + "; or " + a.command("rollback")
	case errors.Is(err, migration.ErrProofFailed), errors.Is(err, migration.ErrProgressWithoutRecords):
		return a.command("rollback")
	case errors.As(err, &duplicates):
		return a.command(duplicates.Command()...) + ", if the old job does not run again and the consumers tolerate the duplicates; otherwise " + a.command("rollback")
	case errors.Is(err, migration.ErrNoProgress):
		return a.command("watch") + ", after you check the worker's log; or " + a.command("rollback")
	case errors.Is(err, migration.ErrNotProven):
		return a.command("watch")
	case errors.Is(err, migration.ErrOutcomeUnknown), errors.Is(err, connectrest.ErrOutcomeUnknown), errors.Is(err, connectrest.ErrReadBack):
		if slices.Contains(resumable, command) {
			return a.again(command) + ", which checks the current state and completes the operation"
		}
		return a.command("verify")
	case errors.Is(err, migration.ErrApproval):
		return a.command("show") + ", and start with the digest that it prints"
	case errors.Is(err, offsetmap.ErrPlan), errors.Is(err, offsetmap.ErrEdited), errors.Is(err, offsetmap.ErrExpired):
		return a.command("plan", "--replace")
	case errors.As(err, &blocked):
		if slices.ContainsFunc(blocked.Findings, func(f offsetmap.Finding) bool { return f.Check == checkid.ConnectorTopicsWidened }) {
			return a.command("widen")
		}
		for _, f := range blocked.Findings {
			switch f.Check {
			case checkid.ConnectorAbsent:
				return a.command("create")
			case checkid.JournalStarted:
				return a.command("status") + ": this plan was already started"
			case checkid.ConnectorOtherConfig:
				return a.holdHint()
			}
		}
		if isAboutFailback(blocked.Findings) {
			return program.Name + " explain " + blocked.Findings[0].Check
		}
		if command == "rollback" {
			return a.again(command) + ", after you fix the findings, or accept them in the migration file where that is allowed"
		}
		if _, known := preflight.Explain(blocked.Findings[0].Check); known {
			return program.Name + " explain " + blocked.Findings[0].Check
		}
		return a.again(command) + ", after you fix the findings"
	case errors.As(err, &refused):
		return a.refusalHint(command, refused)
	case errors.Is(err, migration.ErrNotJournaled):
		again := a.asTyped() + ", after you make the journal in state.dir writable"
		if command == "offsets" { // the job may still be running
			return again
		}
		return again + "; the command detects what was already done. Leave Flink stopped"
	case accessHint(command, err) != "":
		return accessHint(command, err)
	case errors.As(err, &unreached) && (a.read == nil || !a.read.Positions.OfPredecessor()) && (command == "offsets" || command == "inspect"):
		return program.Name + " offsets --help, which explains how to set the storage endpoint and credentials"
	case errors.As(err, &unreached) && unreached.Op == "dial":
		return "check that address and the network, then run the same command again"
	case errors.Is(err, fs.ErrPermission):
		return "check the permissions of state.dir and of the savepoint"
	default:
		return ""
	}
}

// refusalHint says how to continue when the live state no longer matches the plan. The
// default advice is to make a new plan.
func (a *app) refusalHint(command string, e *migration.RefusedError) string {
	has := map[string]bool{}
	runs := "" // the check that found the old job running, or restarted
	for _, f := range e.Findings {
		has[f.Check] = true
		switch f.Check {
		case checkid.FlinkJobRunning, checkid.FlinkNamesakeRunning, checkid.FlinkNamesakeRan, checkid.PredecessorRunning:
			runs = f.Check
		}
	}
	switch {
	case command == "continue" && has[checkid.FlinkJobUnknown] && len(has) == 1:
		return a.again(command) + ", when Flink reports the job again; if it never will, accept flink/job-unknown in the migration file"
	case errors.Is(e, migration.ErrNotKnown) && has[checkid.FlinkJobUnknown]:
		return a.again(command) + ", when Flink reports the job again; if it never will, accept flink/job-unknown in the migration file and run " + a.command("plan", "--replace")
	case errors.Is(e, migration.ErrNotKnown):
		return a.again(command) + ", after you fix the cause of the failed read"
	case has[checkid.StartOvertaken]:
		return a.command("rollback") + " now, because the connector is running; then " + program.Name + " explain start/overtaken"
	case isAboutFailback(e.Findings):
		return program.Name + " explain " + e.Findings[0].Check
	case runs != "":
		return program.Name + " explain " + runs
	case has[checkid.JournalOtherPlan] && slices.Contains([]string{"rollback", "commit-boundary", "hand-back", "old-savepoint"}, e.Act):
		return a.command("rollback") + ", after you swap " + filepath.Join(a.read.State.Dir, statedir.Plan) + " with the plan that the finding names; plan --replace keeps replaced plans in the same directory"
	case e.Act == "commit-boundary":
		return a.command("rollback") + ", which computes the rollback offsets again; then commit the new offsets"
	case e.Act == "hand-back":
		return a.command("rollback") + ", which computes the rollback offsets again; then give the new offsets to Flink"
	case e.Act == "old-savepoint":
		return a.command("rollback") + ", which stops the connector; then repeat this command"
	case command == "continue" && has[checkid.ConnectorConfig]:
		return a.command("widen") + ", with that wave's config in the migration file"
	case command == "widen", command == "continue", command == "restore":
		return program.Name + " explain " + e.Findings[0].Check
	case has[checkid.JournalStarted]:
		return a.command("watch")
	case has[checkid.JournalRolledBack]:
		return a.command("plan", "--replace")
	case has[checkid.ConnectorOtherConfig] && len(has) == 1:
		return a.holdHint() + ", and make a new plan: " + a.command("plan", "--replace")
	case has[checkid.ConnectorState]:
		return program.Name + " explain connector/state"
	case has[checkid.OffsetsNotApplied] && len(has) == 1:
		return a.command("apply")
	case command == "rollback", command == "watch":
		return a.command("show")
	default:
		return a.command("plan", "--replace")
	}
}

func (a *app) holdHint() string {
	return "correct " + escape.Argument(a.file) + ", or give the connector the config in that file: use " + a.command("widen") + " if a plan has started the connector; otherwise, while it is STOPPED, use " + a.read.HoldCommand()
}

// resumable lists the commands that detect what an earlier run has done. verify cannot check
// their results.
var resumable = []string{"widen", "continue", "restore", "rollback", "run"}

// again returns the command as it was typed, for a retry that needs the same flags. Without
// its flags, a dry run of cutover or drill would become a real one.
func (a *app) again(command string) string {
	if !slices.Contains(resumable, command) && command != "cutover" && command != "drill" {
		return a.command(command)
	}
	return a.asTyped()
}

func (a *app) asTyped() string {
	if a.chart != nil {
		return a.command(a.chart.words...)
	}
	parts := []string{program.Name}
	for _, arg := range a.typed {
		parts = append(parts, escape.Argument(offsetmap.RedactSetting("location", arg)))
	}
	return strings.Join(parts, " ")
}

// command returns the command line that runs a subcommand on the same file.
func (a *app) command(args ...string) string {
	if a.chart != nil {
		return a.chart.command(args)
	}
	parts := []string{program.Name}
	if a.file != "" {
		parts = append(parts, "-f", escape.Argument(a.file))
	}
	for _, arg := range args {
		parts = append(parts, escape.Argument(arg))
	}
	return strings.Join(parts, " ")
}

// commandWithoutFile returns the command line of a subcommand that needs no migration file.
func (a *app) commandWithoutFile(args ...string) string {
	return (&app{chart: a.chart}).command(args...)
}

// isAboutFailback reports whether a finding is about the group or savepoint that receives C'.
// Another rollback does not fix such a finding.
func isAboutFailback(findings []offsetmap.Finding) bool {
	return slices.ContainsFunc(findings, func(f offsetmap.Finding) bool {
		return strings.HasPrefix(f.Check, "rollback/group-") || strings.HasPrefix(f.Check, "rollback/another-") ||
			f.Check == checkid.RollbackSavepointChanged || f.Check == checkid.RollbackSavepointExpired || f.Check == checkid.RollbackPartitionKept
	})
}

// shownError wraps findings that the output has already listed with their fixes. Repeating
// them would push that list off the screen.
type shownError struct{ error }

func (e shownError) Error() string {
	text, _, _ := strings.Cut(e.error.Error(), "\n")
	return text
}

func (e shownError) Unwrap() error { return e.error }

// Enabled accepts all levels, because Handle also needs records that are not printed.
func (requestErrors) Enabled(context.Context, slog.Level) bool { return true }

// names returns the names from the migration file and its plan, if the file was read.
func (a *app) names() preflight.Names {
	if a.read == nil {
		return preflight.Names{Program: program.Name}
	}
	if a.topics == nil {
		if plan, err := session.ReadPlan(a.read.State.Dir); err == nil { // otherwise use the migration file's names
			a.topics = map[string]string{}
			for _, r := range plan.Body.Rows {
				a.topics[r.Topic] = r.TargetTopic
			}
		}
	}
	return a.read.Names(a.topics)
}

// remedies returns the fixes of all findings that are not merely informational.
func remedies(findings []offsetmap.Finding, n preflight.Names) []preflight.Remedy {
	return preflight.RemediesFor(slices.DeleteFunc(slices.Clone(findings), func(f offsetmap.Finding) bool { return f.Severity == offsetmap.Info }), n)
}

// mostRemedies limits the fixes that a table shows for one check, since each topic or
// partition may have its own. Fixes without a command differ only in the scope to waive.
func mostRemedies(r preflight.Remedy) int {
	if len(r.Commands) == 0 {
		return 1
	}
	return 3
}

// remediesTable prints the fixes in the order of the findings.
func remediesTable(w io.Writer, all []preflight.Remedy) {
	if len(all) == 0 {
		return
	}
	fmt.Fprintln(w)
	tables.Line(w, "CHECK", "ABOUT", "FIX")
	told := map[string]int{}
	for _, r := range all {
		if told[r.Check]++; told[r.Check] <= tables.Limit(w, mostRemedies(r)) {
			scopes := make([]string, len(r.Scopes))
			for i, scope := range r.Scopes {
				scopes[i] = cmp.Or(scope, "-")
			}
			tables.Line(w, r.Check, english.List(scopes, 3), r.Text)
		}
	}
	for _, r := range all {
		if more := told[r.Check] - tables.Limit(w, mostRemedies(r)); more > 0 {
			fmt.Fprintf(w, "and %d more similar fixes for %s: -o json lists all\n", more, r.Check)
			told[r.Check] = 0
		}
	}
}

// filled returns an error's text with the program's remedies in place of the library's, and with
// the migration's names filled into their commands. If the findings of one check need different
// commands, the part that differs stays a placeholder.
func (a *app) filled(err error) string {
	findings, n := blocking(err), a.names()
	library, own := preflight.Remedies(findings), map[string]string{}
	for _, r := range preflight.RemediesFor(findings, n) {
		if _, several := own[r.Check]; several {
			r.Text = preflight.RemedyFor(offsetmap.Finding{Check: r.Check}, n)
		}
		own[r.Check] = r.Text
	}
	const arrow = "    -> "
	lines := strings.Split(a.reader("").Message(err), "\n")
	if errors.Is(err, errInterrupted) { // the line already begins with that cause
		lines[0] = strings.TrimSuffix(lines[0], ": "+context.Canceled.Error())
	}
	for i := 1; i < len(lines); i++ {
		if !strings.HasPrefix(lines[i], arrow) {
			continue
		}
		if m := findingLine.FindStringSubmatch(lines[i-1]); m != nil {
			lines[i] = strings.Replace(lines[i], arrow+library[m[1]], arrow+own[m[1]], 1)
		}
	}
	text := strings.Join(lines, "\n")
	var pairs []string
	n.Program = "" // a detail offers no command of the program, and may quote a user's text
	for _, f := range findings {
		if !strings.Contains(f.Detail, "<") {
			continue
		}
		if detail := n.Fill(f.Detail); detail != f.Detail {
			pairs = append(pairs, f.Detail, detail)
		}
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// accessHint names the fields that fix a failed login or TLS handshake. It returns "" for other errors.
func accessHint(command string, err error) string {
	rest := errors.Is(err, connectrest.ErrUnreachable) // brokers speak TLS too
	_, untrusted := errors.AsType[x509.UnknownAuthorityError](err)
	var what, fields, flags string
	switch {
	case errors.Is(err, flinkrest.ErrUnauthorized):
		return "check the credentials next to flink.rest: user and passwordFile, or tokenFile"
	case errors.Is(err, connectrest.ErrUnauthorized):
		what, fields, flags = "check the credentials", "user and passwordFile, or tokenFile", "--connect-user and --connect-password-file, or --connect-token-file"
	case rest && untrusted:
		what, fields, flags = "set the server's CA", "caFile", "--connect-ca-file"
	case rest && restapi.RefusesHandshake(err):
		what, fields, flags = "give a client certificate that the server trusts", "certFile and keyFile", "--connect-cert-file and --connect-key-file"
	default:
		return ""
	}
	if command == "init" || command == "compare" {
		return what + ": " + flags
	}
	return what + " next to connect.urls, or wherever the migration file names this worker: " + fields
}
