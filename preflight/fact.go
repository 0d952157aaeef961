package preflight

import (
	"cmp"
	"errors"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

func fact[T any](v T, err error) offsetmap.Fact[T] {
	if err != nil {
		return offsetmap.NotKnown[T](err)
	}
	return offsetmap.Known(v)
}

// connectorFact converts a response about one connector to a fact. The fact is absent if the
// connector does not exist, and unknown if the worker may not support the request.
func connectorFact[T any](v T, err error) offsetmap.Fact[T] {
	if errors.Is(err, connectrest.ErrNotFound) {
		return offsetmap.Absent[T]()
	}
	return fact(v, err)
}

// derive computes a fact from two others. The result is absent if either is absent, and
// unknown if either is unknown or the computation fails.
func derive[A, B, C any](fa offsetmap.Fact[A], fb offsetmap.Fact[B], work func(A, B) (C, error)) offsetmap.Fact[C] {
	a, okA := fa.Get()
	b, okB := fb.Get()
	switch {
	case okA && okB:
		return fact(work(a, b))
	case fa.IsAbsent() || fb.IsAbsent():
		return offsetmap.Absent[C]()
	default:
		return offsetmap.NotKnown[C](cmp.Or(fa.Err(), fb.Err()))
	}
}

// valueOf returns the value of a fact, or the zero value if the fact is not known.
func valueOf[T any](f offsetmap.Fact[T]) T {
	v, _ := f.Get()
	return v
}

func isKnown[T any](f offsetmap.Fact[T]) bool {
	_, known := f.Get()
	return known
}

func setAbsent[T any](f *offsetmap.Fact[T]) { *f = offsetmap.Absent[T]() }

func setUnknown[T any](f *offsetmap.Fact[T], err error) { *f = offsetmap.NotKnown[T](err) }
