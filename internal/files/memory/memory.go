// Package memory decides whether a file fits in the memory that the process may use.
//
// It counts only hard limits. Its estimates for stored files are lower bounds, so that it refuses
// none that would fit. GOMEMLIMIT is a soft limit, and does not count.
package memory

import (
	"errors"
	"fmt"
	"runtime/debug"
	"runtime/metrics"
)

// ErrNotEnough is wrapped by the error of [Check].
var ErrNotEnough = errors.New("not enough memory")

// Check returns an error that wraps [ErrNotEnough] if the process cannot allocate need more bytes.
// It collects garbage before it refuses.
func Check(need int64) error {
	err := check(need)
	if err != nil {
		debug.FreeOSMemory()
		err = check(need)
	}
	return err
}

func check(need int64) error {
	const mib = 1 << 20
	heap := metric("/memory/classes/heap/objects:bytes")
	for _, l := range limits() {
		used := l.reserved + min(heap, l.touched)
		if need == 0 || need <= l.bytes-used {
			continue
		}
		// The advice leaves room for the garbage collector, and for what the estimate leaves out.
		enough := used + need + need/4 + 64*mib
		return fmt.Errorf("%w: it needs at least %d MiB, but only %d MiB are left of %s, which is %d MiB: %s at least %d MiB, and try again",
			ErrNotEnough, (need+mib-1)/mib, max(l.bytes-used, 0)/mib, l.name, l.bytes/mib, l.remedy, (enough+mib-1)/mib)
	}
	return nil
}

// SoftLimit returns a value for [debug.SetMemoryLimit] that makes the garbage collector run before
// the process reaches a hard limit. It returns false if no limit is known.
func SoftLimit() (bytes int64, known bool) {
	all := limits()
	if len(all) == 0 {
		return 0, false
	}
	return max(all[0].room(), 0) / 100 * 85, true
}

func metric(name string) int64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}
