// Package hint attaches advice to errors, and words it for its reader: a Go caller, a user of
// the program or a user of the Helm chart. Package advice gives the result to Go callers.
//
// Advice is written once, as a format with references. A [Reader] replaces each reference with
// the name that names.txt gives:
//
//	{run:plan --replace}   a step, written as the program's arguments
//	{again}                the command or the call that has failed
//	{set:flink.rest}       a setting, written as a field of migration.yaml or of workspace.Setup
//	{the:plan}             something of this migration that only the program knows, such as a path
//	{program}              the name under which the program was called, for its help
//	{file}                 the place that holds the settings
//	[[Go||program||chart]] wording that differs by reader; without the third part, the chart reads the second
//
// Only the format has references. Its arguments are never searched, so they may hold a user's text.
// An argument that is a [Step], a [Field], a [File], a [Text] or an error is worded for the same reader.
//
// Attach advice where the cause is known, with [Fix] or [Next]. A [Sentinel] declares its exit status and its usual next step.
package hint

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
)

// A Kind classifies an error for its exit status. If an error has several kinds, the greatest counts.
type Kind int

// The kinds, in rising order of precedence.
const (
	Failure     Kind = iota
	Finding          // a finding blocks, or the state has no offsets to resume from
	Drift            // the clusters or a file changed since planning, or the approval or the lock is missing
	Unknown          // the outcome of a write is unknown
	NotProven        // the proof is incomplete
	NoProgress       // the connector is running but is not copying
	ProofFailed      // the copy is not correct
	Waiting          // a step needs an earlier step or the operator's decision
	Misuse           // a flag, an option or a field is wrong
	Terminated       // Kubernetes has ended the pod
)

// Status returns the exit status of the kind.
func (k Kind) Status() int {
	return [...]int{
		Failure: 1, Misuse: 2, Finding: 3, Waiting: 3, Drift: 4, Unknown: 5, NoProgress: 6, ProofFailed: 7, NotProven: 8,
		Terminated: 143, // as after SIGTERM, which makes a Job retry
	}[k]
}

// A Hint is the advice of an error, before it is worded for a reader.
type Hint struct {
	Kind Kind
	Fix  Text
	// Next is the next step, as given where the cause was known.
	Next Text
	// Usual is the next step for any error of this sort. It applies if Next is empty.
	Usual Text

	message Text // the error's text, if it was made from a format
}

// hintError adds advice to any error.
type hintError struct {
	err  error
	hint Hint
}

func (e *hintError) Error() string { return e.err.Error() }
func (e *hintError) Unwrap() error { return e.err }

// Is matches nothing. It lets [Of] visit each error in a tree, also below a wrapper that hides
// a secret and therefore has no Unwrap method.
func (e *hintError) Is(target error) bool { return Offer(target, e.hint) }

// Offer is the body of an Is method that carries advice, for an error type whose Unwrap method must
// return a sentinel itself. It returns false.
func Offer(target error, h Hint) bool {
	if c, ok := target.(*visitorError); ok { //nolint:errorlint // the target of an Is method is not wrapped
		c.hints = append(c.hints, h)
	}
	return false
}

// A visitorError is the target with which [Of] walks a tree of errors.
type visitorError struct {
	hints []Hint // the outermost first
}

func (*visitorError) Error() string { return "visitor" }

// Of merges the advice of err and of all errors that it wraps. The outermost fix and next step
// count. The usual step is that of the error whose kind counts.
func Of(err error) (merged Hint) {
	var c visitorError
	_ = errors.Is(err, &c)
	for _, h := range c.hints {
		merged.Fix = merged.Fix.or(h.Fix)
		merged.Next = merged.Next.or(h.Next)
		merged.message = merged.message.or(h.message)
		if h.Kind > merged.Kind {
			merged.Kind, merged.Usual = h.Kind, h.Usual
		} else if h.Kind == merged.Kind {
			merged.Usual = merged.Usual.or(h.Usual)
		}
	}
	return merged
}

// With adds advice to err. It returns nil if err is nil.
func With(err error, h Hint) error {
	if err == nil {
		return nil
	}
	return &hintError{err, h}
}

// Sentinel returns an error for callers to test with [errors.Is]. usual is the format of its next
// step, and may be empty.
func Sentinel(kind Kind, text, usual string) error {
	return With(errors.New(text), Hint{Kind: kind, Usual: Text{format: usual}})
}

func newError(kind Kind, message Text) error {
	return With(fmt.Errorf(Go.format(message.format), message.args...), Hint{Kind: kind, message: message})
}

// Errorf is like [fmt.Errorf], for a format with references.
func Errorf(format string, args ...any) error { return newError(Failure, Textf(format, args...)) }

// Usagef is like [Errorf], and reports a wrong flag, option or field.
func Usagef(format string, args ...any) error { return newError(Misuse, Textf(format, args...)) }

// Blockedf is like [Errorf], and reports that a step needs an earlier step or the operator's decision.
func Blockedf(format string, args ...any) error { return newError(Waiting, Textf(format, args...)) }

// Usage marks err as the result of a wrong flag, option or field.
func Usage(err error) error { return With(err, Hint{Kind: Misuse}) }

// Blocked marks err as waiting for an earlier step or the operator's decision.
func Blocked(err error) error { return With(err, Hint{Kind: Waiting}) }

// Fix adds to err how to remove its cause.
func Fix(err error, format string, args ...any) error {
	return With(err, Hint{Fix: Textf(format, args...)})
}

// Next adds the next step to err, such as "{run:watch}, after you fix the cause".
func Next(err error, format string, args ...any) error {
	return With(err, Hint{Next: Textf(format, args...)})
}

// NoNext hides the next step of err, where it would mislead.
func NoNext(err error) error { return Next(err, "%s", "") }

// Usually replaces the usual next step of err. Unlike with [Next], the step of a joined error of a greater kind still counts first.
func Usually(err error, format string, args ...any) error {
	return With(err, Hint{Kind: Of(err).Kind, Usual: Textf(format, args...)})
}

// Explain returns the step that describes a check.
func Explain(check string) Text { return Textf("%s", Step{"explain", check}) }

// MatchConfig is the next step if the connector has another config than the migration.
const MatchConfig = "correct [[Config.ConnectorConfig||{the:file}||{file}]], or give the connector that config: use {run:update --dry-run} if a plan has started the connector; " +
	"otherwise, while it is STOPPED, use {the:put-config}"

// ReviewUpdate is the next step if the config of a running connector has changed, or is to change.
const ReviewUpdate = "{run:update --dry-run}, which shows the difference; the connector keeps copying during an update"

// foreignAdvice returns the usual step after an error of the network or the file system.
func foreignAdvice(err error) Text {
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "dial" {
		return Textf("check that address and the network, then run the same [[call||command]] again")
	}
	if errors.Is(err, fs.ErrPermission) {
		return Textf("check the permissions of [[the journal||state.dir]] and of the savepoint")
	}
	return Text{}
}

// Advice has the fields of advice.Advice, which documents them.
type Advice struct {
	Fix     string
	Next    string
	Command []string
	Setting string
}

// Advice words the advice of err for the reader.
func (r Reader) Advice(err error) Advice {
	h := Of(err)
	next := h.Next.or(h.Usual)
	if h.Kind == Failure {
		next = next.or(foreignAdvice(err))
	}
	setting := cmp.Or(h.Fix.setting(), next.setting(), h.message.setting())
	return Advice{Fix: r.Text(h.Fix), Next: r.Text(next), Command: next.Step(), Setting: r.setting(setting)}
}

// WaitOrWaive follows the step that continues a drain after its time limit.
const WaitOrWaive = "to wait again; to continue without waiting, add the waiver first"
