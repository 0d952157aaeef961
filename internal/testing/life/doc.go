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
//   - The state topic is denied, deleted or expires, with or without a running watcher. Unless the files
//     describe an adoption, all that the source still has must then be verified again.
//   - A partition is added, or records expire before they are copied or compared: see retention_test.go.
//   - The program loses its ACLs on a source topic, and the connector keeps its own: see acl_test.go.
//   - Another producer writes to the target, also while records are lost or wait: see shared_test.go.
//   - A compacted topic is added, and either cluster truncates it. The oracle compares the latest
//     values of its keys: see table_test.go.
//
// After each event, the commands are asked about the copy: see questions_test.go. The other
// tests are lives whose events are written out.
//
// The default tests run one variant of most written-out cases, and the slow tests run all.
// The default tests run the first 6 seeds, and the slow tests run 24. "make life" runs 1,000 fresh
// seeds. This command runs one life, and prints its history:
//
//	go test ./internal/testing/life -count=1 -v -life.seed 17 -life.count 1
package life
