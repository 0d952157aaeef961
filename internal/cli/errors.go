package cli

import (
	"cmp"
	"errors"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/base/program"
	"github.com/flinkmm2/flinkmm2/internal/config"
	"github.com/flinkmm2/flinkmm2/internal/files/userfile"
	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/session"
	"github.com/flinkmm2/flinkmm2/internal/steps/statedir"
	"github.com/flinkmm2/flinkmm2/internal/text/escape"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// notStarted points to show, not to a start command that could be pasted. Typing the digest
// confirms that the operator has reviewed the plan.
func notStarted(err error) error {
	return hint.Next(err, "{run:show}: review the plan, then start it with the digest that the show command prints")
}

// errInterrupted reports that a signal ended a command. It does not change the exit status, which
// still distinguishes a write with an unknown outcome from an interrupted read.
var errInterrupted = errors.New("interrupted")

// A printedError only sets the exit status, because the command's output has explained it.
type printedError struct{ error }

func (e printedError) Unwrap() error { return e.error }

// shownError wraps findings that the output has already listed with their fixes. They are only
// counted, because repeating them would push that list off the screen.
type shownError struct{ error }

func (e shownError) Unwrap() error { return e.error }

// A guidedError is the error of a cutover that the run command has started.
type guidedError struct{ error }

func (e guidedError) Unwrap() error { return e.error }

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

// report prints an error, which includes the fixes of its findings, and the exact next command.
func (a *app) report(command string, err error) {
	a.tell(program.Name + ": " + userfile.HideDefaults(a.fitted(err)))
	if fix := a.reader().Advice(err).Fix; fix != "" {
		a.tell("  -> " + escape.Line(fix))
	}
	a.printWaivers(err)
	if next := a.nextAfter(command, err); next != "" {
		a.tell("hint: " + escape.Line(next))
	}
}

// nextAfter chooses the next step after a command has failed. The first matching case wins. By default,
// it returns the error's own next step.
func (a *app) nextAfter(command string, err error) string {
	h, r := hint.Of(err), a.failureReader(command)
	misuse := h.Kind == hint.Misuse
	missing, _ := errors.AsType[*flinkstate.MissingFilesError](err)
	_, unreached := errors.AsType[*net.OpError](err)
	_, guided := errors.AsType[guidedError](err)
	ofPredecessor := a.read != nil && a.read.Positions.OfPredecessor()
	readsSavepoint := command == "offsets" || command == "inspect"
	isStage := h.Kind == hint.ProofFailed || h.Kind == hint.NoProgress || errors.Is(err, migration.ErrDisrupted)
	isStage = isStage && (!a.inList || h.Next.IsZero()) // a row of a directory has no line with its command
	switch {
	case command == "status" && isStage: // status has said what to do
		return ""
	case guided && slices.Contains(h.Next.Step(), "cutover"): // a user of the run command must repeat that command
		return r.Expand("{run:run}, after you fix the cause")
	case !h.Next.IsZero():
	case errors.Is(err, errInterrupted) && a.read != nil:
		return r.Expand("{run:status}, which shows the current stage and the next step")
	case misuse && a.pod != nil:
		return r.Again + ", after you fix the values or the command; the chart's values.yaml explains each value"
	case misuse && h.Usual.IsZero():
		return strings.TrimSpace(program.Name+" "+command) + " --help"
	case command == "compare":
		return a.compareHint(err)
	case misuse:
	case command == "audit": // the migration may be long gone
		return ""
	case command == "lint" && errors.Is(err, session.ErrNoVersion):
		return "the same command with --kafka VERSION"
	case missing != nil:
		return a.missingFilesHint(command, missing)
	case unreached && readsSavepoint && !ofPredecessor && h.Usual.IsZero():
		return program.Name + " offsets --help, which explains how to set the storage endpoint and credentials"
	}
	return r.Advice(err).Next
}

// reader words advice for this run of the program.
func (a *app) reader() hint.Reader {
	if a.pod != nil {
		return hint.Reader{Audience: hint.ForChart, Name: program.Name, Command: a.hints().Command, Facts: map[string]string{"values": a.hints().Values()}}
	}
	r := hint.Program(program.Name, a.file)
	r.NoFile = a.file == ""
	if plain := r.Command; a.translated.typed != "" {
		r.Command = func(step hint.Step) string {
			if slices.Contains(step, "translate") {
				return plain(step) + " " + a.translated.typed
			}
			return plain(step)
		}
	}
	return r
}

// failureReader is like reader, and also knows the command that has failed and the migration.
func (a *app) failureReader(command string) hint.Reader {
	r := a.reader()
	r.Again = a.again(command)
	r.Facts = map[string]string{"inspect": program.Name + " inspect with the same flags", "values": r.Facts["values"]}
	if a.file != "" {
		r.Facts["inspect"] = a.command("inspect")
		r.Facts["file"] = cmp.Or(r.Facts["values"], escape.Argument(a.file))
	}
	if a.read != nil {
		r.Facts["source"] = sourceArguments(a.read)
		r.Facts["plan"] = filepath.Join(a.read.State.Dir, statedir.Plan)
		r.Facts["put-config"] = a.read.HoldCommand()
	}
	return r
}

// sourceArguments returns what follows --bootstrap-server in a command of Kafka's tools for the source.
func sourceArguments(m *config.Migration) string {
	return strings.Trim(preflight.Names{Source: m.Source.Brokers()}.Fill("`<SOURCE>`"), "`")
}

// again returns the command that has failed, with its flags: without them, a dry run would become a real one.
func (a *app) again(command string) string {
	switch {
	case a.retry != nil:
		return a.command(a.retry...)
	case a.pod != nil:
		return a.command(a.pod.Words()...)
	case a.file == "", command == "config generate", slices.ContainsFunc(a.typed, isSecurityFlag): // the flags may hold secrets
		return "the same command"
	}
	words := make([]string, len(a.typed))
	for i, arg := range a.typed {
		words[i] = offsetmap.RedactSetting("location", arg)
	}
	return hint.Program(program.Name, "").Command(words)
}

func isSecurityFlag(arg string) bool {
	return strings.HasPrefix(arg, "--source-security") || strings.HasPrefix(arg, "--target-security")
}

// command returns the command line that runs a subcommand on the same file.
func (a *app) command(args ...string) string { return a.reader().Command(args) }
