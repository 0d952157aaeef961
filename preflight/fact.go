package preflight

import (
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
