// Package advice says what to do about an error that any package of this module has returned.
//
// An error's text says what failed, where and why. Its [Advice] says how to continue. The program
// flinkmm2 prints the same advice, with its own commands, flags and YAML fields in place of Go's names.
package advice

import "github.com/flinkmm2/flinkmm2/internal/hint"

// Advice says how to continue after an error. A field is empty if there is nothing to say.
// The wording of Fix and Next may change in any release.
type Advice struct {
	// Fix says how to remove the cause, such as "set CutoverOptions.Savepoint".
	Fix string
	// Next names the step to run next and says when to run it, such as
	// "Migration.Watch, after you check the worker's log".
	Next string
	// Command is the first step of Next as arguments of the program, such as ["plan", "--replace"].
	// It is empty if that step is to repeat the call that failed.
	Command []string
	// Setting is the first option or field that Fix, Next or the error's text names, such as
	// "Setup.SavepointDir". A field that only migration.yaml has is given by its path in that file.
	Setting string
}

// Of returns the advice of err and of the errors that it wraps. It returns the zero Advice for nil,
// and for an error without advice. The fixes of findings are part of the error's text.
func Of(err error) Advice { return Advice(hint.Go.Advice(err)) }
