// Package sample reads records of a source and a target, matches the originals with their copies,
// and says how the copies differ. It serves every caller that asks what a copier does: the
// assessment of a job, the delivery check and the search for a cause. The callers choose the offsets
// to read and draw the conclusions.
//
// # What a copy is
//
// A copy is a target record, in any partition, with the value of its original. A copier may change
// all other [Parts] of a record.
//
// Values can repeat. The parts that the copier keeps then tell the records apart: a copy also equals
// its original in those. [Kept] finds out which parts they are, and an [Index] looks records up by
// them. If several records remain, the copy is the one that differs in the fewest parts: see
// [Match.Pair]. [Compare] counts how the copies of a sample differ.
//
// # Contents
//
// A [Record] holds hashes, whose seed is new for each call of [Connect]. It has contents only if
// [Options] asks for them. The hashes have 64 bits, which is too few for a proof.
package sample
