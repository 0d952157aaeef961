// Package life tests the whole life of a connector on in-memory Kafka, Connect and Flink, with a virtual clock.
// It has only tests. Each life is drawn from a seed.
//
// A life begins with a cutover, as a new copy, or with the adoption of a connector whose
// selection of topics only Java can evaluate. An operator then comes four times, each time after
// one to three events, and follows every hint literally. An oracle that shares no code with the
// product reads the two logs. The comment in life_test.go lists the properties that must hold.
//
// These are the events:
//
//   - Settings, topics and connector.state are committed or reverted, and watch --follow --apply
//     runs for a few rounds.
//   - A task fails, the worker is killed, an update or a repair is killed at a request, or the state
//     directory is lost.
//   - The connector drops a record, source records expire, or a topic is deleted or recreated.
//   - A person changes the connector's config or state, or restarts the old job.
//   - A rollback is begun, canceled or finished.
//   - Either cluster has an unclean leader election, a transaction hangs, records are duplicated, or
//     the copy is slow or stuck.
//   - The state topic is denied, deleted or expires, with or without a running watcher.
//
// After each event, the commands are asked about the copy: see questions_test.go.
//
// The default tests run the first 6 seeds, and the slow tests run 24. "make life" runs 1,000 fresh
// seeds. This command runs one life, and prints its history:
//
//	go test ./internal/testing/life -count=1 -v -life.seed 17 -life.count 1
package life
