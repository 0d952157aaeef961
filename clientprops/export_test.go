package clientprops

import "time"

// WithClock sets the clock by which tickets expire.
func WithClock(now func() time.Time) Option { return func(r *reader) { r.now = now } }
