// Package oldmirror builds a mirror that looks as if it had been running for a year: real brokers, and real
// MirrorMaker 2 with its checkpoint connector. The brokers' own retention and log cleaner have worked on both sides,
// at different segment borders, and keep working while producers write.
//
// Further tests compare a mirror in dedicated mode, logs with a segment that the cleaner has emptied, and a truncated target.
//
// The mirror needs the build tag e2e. The tests also need the tag oldmirror (make old-mirror), and make bench-proof measures it.
//
// Neither the check of each push nor the nightly check runs the tests. This is their short form:
//
//	make old-mirror TOPICS=30 RUNS=3
//
// # The mirror
//
// The 300 topics are idle, empty, live, compacted, compacted with retention, or transactional. Their
// retention is a minute, an hour, a day, a week or unlimited. Their history is written with past
// timestamps. TestOldMirror runs the built program in three steps:
//
//  1. compare runs 20 times while producers write. Each run must exit with status 0, and print at most
//     ten lines.
//  2. compare --groups checks a synced group, a group that is ahead on the target, and a group without
//     offsets there. The statuses must be 0, 7 and 8, and the counts must be those of a real consumer.
//     After the printed repair, no group may skip a record.
//  3. The connector's offsets are moved past records of five topics (damage_test.go). The status must
//     be 7, and compare must name exactly those topics, each with its number of missing records.
//
// TestDedicatedMode requires the same healthy runs in both directions, with retention by time and by
// size, a purged topic, and transactions that are often open. Once that mirror is stopped, the first
// line of the output must say so.
package oldmirror
