package offsetmap

import "errors"

// A Fact is the result of reading some live state. It is known (it has a value), absent
// (the thing does not exist), or unknown (the read failed). Unknown is not the same as
// absent.
//
// The zero value is unknown: nothing was read.
type Fact[T any] struct {
	value T
	state factState
	err   error
}

type factState uint8

const (
	factUnknown factState = iota
	factAbsent
	factKnown
)

var errNotChecked = errors.New("not checked")

// Known returns a fact with a value.
func Known[T any](v T) Fact[T] { return Fact[T]{value: v, state: factKnown} }

// Absent returns a fact for something that does not exist.
func Absent[T any]() Fact[T] { return Fact[T]{state: factAbsent} }

// NotKnown returns a [Fact] whose value could not be read because of err.
func NotKnown[T any](err error) Fact[T] { return Fact[T]{err: err} }

// Get returns the value, and false unless it is known.
func (f Fact[T]) Get() (T, bool) { return f.value, f.state == factKnown }

// IsAbsent reports whether the thing is known not to exist.
func (f Fact[T]) IsAbsent() bool { return f.state == factAbsent }

// Err returns why the fact is unknown, nil when it is known or absent.
func (f Fact[T]) Err() error {
	switch {
	case f.state != factUnknown:
		return nil
	case f.err == nil:
		return errNotChecked
	default:
		return f.err
	}
}
