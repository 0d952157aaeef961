// Package hint defines errors that say what the operator should do next. The program prints
// the next command. An error's text never contains that command, because a Go caller has no use for it.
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
