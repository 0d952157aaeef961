// Package verify shows how to verify a migration with go test. Copy this directory into
// your own module; it imports only public packages.
//
//	go test ./examples/verify -v
//
// One test proves a migration from its plan and journal. The other compares two topics and
// needs only the brokers' addresses. Both pass only if every record is on the target, in order
// and unaltered. By default they run against clusters and a Connect worker in memory. The
// comment in TestEveryRecordIsOnTheTarget shows what to change for real clusters.
package verify
