package proof

import "sync"

// memory passes the buffers of decided partitions on to the next ones. With thousands of short
// partitions, allocating and collecting them would take a fifth of the time.
type memory struct {
	sums  spares[sum]
	parts spares[parts]
	items spares[item]
}

// spares holds unused slices. A nil *spares holds none.
type spares[T any] struct{ pool sync.Pool }

// get returns an empty slice with room for at least a chunk, or nil.
func (s *spares[T]) get() []T {
	if s != nil {
		if spare, some := s.pool.Get().(*[]T); some {
			return *spare
		}
	}
	return nil
}

func (s *spares[T]) put(unused []T) {
	if s != nil && cap(unused) >= chunk {
		s.pool.Put(new(unused[:0]))
	}
}

// share makes the Comparer use the memory.
func (c *Comparer) share(m *memory) {
	c.src.sums.spares, c.src.parts.spares, c.queue.spares = &m.sums, &m.parts, &m.items
}

// recycle gives up the Comparer's buffers. It must not be used afterwards.
func (c *Comparer) recycle() {
	c.src.sums.recycle()
	c.src.parts.recycle()
	c.queue.spares.put(c.queue.items)
}

func (l *list[T]) recycle() {
	for _, c := range l.chunks {
		l.spares.put(c)
	}
}
