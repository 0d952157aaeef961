// Package engine decides the next operation of a migration, without I/O.
//
// [Next] takes a plan and the observed live state, and returns one operation or a refusal.
// The caller performs the operation, observes again and calls Next again, until the result
// is [Done] or a refusal. Every decision therefore depends on the current state, and never
// on memory. That keeps a program safe when it is killed, run twice or run concurrently.
// The journal is one of the observations.
//
// Every fact is known, absent or unknown: see [offsetmap.Fact]. If a decision needs an
// unknown fact, Next refuses.
package engine
