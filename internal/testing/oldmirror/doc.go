// Package oldmirror builds a mirror that looks as if it had been running for a year: real brokers, and real
// MirrorMaker 2 with its checkpoint connector. The brokers' own retention and log cleaner have worked on both sides,
// at different segment borders, and keep working while producers write.
//
// Further tests compare a mirror in dedicated mode, logs with a segment that the cleaner has emptied, and a truncated target.
//
// The mirror needs the build tag e2e. The tests also need the tag oldmirror (make old-mirror), and make bench-proof measures it.
package oldmirror
