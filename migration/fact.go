package migration

import "github.com/flinkmm2/flinkmm2/offsetmap"

func factOf[T any](v T, err error) offsetmap.Fact[T] {
	if err != nil {
		return offsetmap.NotKnown[T](err)
	}
	return offsetmap.Known(v)
}

// valueOf returns the value of a fact, or the zero value if the fact is absent or unknown.
func valueOf[T any](f offsetmap.Fact[T]) T {
	v, _ := f.Get()
	return v
}

func mapFact[A, B any](f offsetmap.Fact[A], to func(A) (B, error)) offsetmap.Fact[B] {
	v, ok := f.Get()
	switch {
	case f.IsAbsent():
		return offsetmap.Absent[B]()
	case !ok:
		return offsetmap.NotKnown[B](f.Err())
	}
	return factOf(to(v))
}
