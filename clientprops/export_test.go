package clientprops

import "time"

// WithClock says by which time tickets expire.
func WithClock(now func() time.Time) Option { return func(r *reader) { r.now = now } }
