// Package hint defines errors that say what the operator should do next. The program prints
// that advice. An error's text leaves it out, because it names commands, flags and YAML fields,
// which a Go caller does not use.
package hint

import "fmt"

// A UsageError reports a wrong setting: a flag, an option or, if InFile is set, a field of the
// migration file.
type UsageError struct {
	Err    error
	InFile bool
}

func (e *UsageError) Error() string { return e.Err.Error() }
func (e *UsageError) Unwrap() error { return e.Err }

// Usagef formats a [UsageError].
func Usagef(format string, args ...any) error { return &UsageError{Err: fmt.Errorf(format, args...)} }

// A BlockedError reports that a step needs something else first, such as an earlier step or the
// operator's decision.
type BlockedError struct {
	Err  error
	Next []string // the arguments of the next command; nil if there is none
}

func (e *BlockedError) Error() string { return e.Err.Error() }
func (e *BlockedError) Unwrap() error { return e.Err }

// A NextError adds the next command to an error, and does not change its exit status.
type NextError struct {
	Err  error
	Next []string // the arguments of the command
	When string   // what to do first, or what the command does; it may be empty
}

func (e *NextError) Error() string { return e.Err.Error() }
func (e *NextError) Unwrap() error { return e.Err }

// A FixError adds to an error how to fix it with a flag or in the migration file.
type FixError struct {
	Err error
	Fix string
}

func (e *FixError) Error() string { return e.Err.Error() }
func (e *FixError) Unwrap() error { return e.Err }

// WithFix returns a [FixError].
func WithFix(err error, fix string) error { return &FixError{err, fix} }
