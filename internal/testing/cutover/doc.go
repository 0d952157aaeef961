// Package cutover tests whole migrations. The suite runs unchanged on every [Stage]: embedded
// brokers with an in-memory worker, or real brokers and workers.
//
// A scenario is a function that returns an error, so a test can plant a bug in the connector and
// check that the suite detects it. The suite's oracle reads the target record by record, without
// the library's proof, so each checks the other. Every record has an id: its partition and offset
// on the source.
//
// # Stages and versions
//
// TestEmbedded runs all scenarios. TestJVM runs them on Kafka 4.3.1 (see lab.Matrix), with brokers and
// workers of the same version. Flags select any other version that the lab can start, the seed
// that decides when workers are killed, and the number of kills:
//
//	make versions
//	make versions VERSIONS=3.7.2,3.8.1 TESTFLAGS="-cutover.seed 7 -cutover.kills 5"
//
// These commands print the oracle's counts for each partition: C, the offset of the first record
// copied, the missing records, and the duplicates.
//
// # What an embedded stage cannot do
//
// Compaction in kfake moves the log start offset to the first remaining record. Real brokers do
// not, so only real brokers test a compacted partition whose first record is gone.
//
// TestFlink needs both lab.JVM and lab.Flink: it runs real Flink jobs on real brokers.
//
// # Comparisons on real servers
//
// TestVerdictsOnARealWorker gives compare and watch the copies that are easy to misjudge. They
// include a cleaned target, an open transaction, equal records, a rewound copier, a late start,
// MirrorMaker 1, and headers in base64.
//
// TestHardCopies (make hard-copies) needs servers of its own. On Kafka 2.4.1, compare must notice a
// recreated topic without topic ids. It must also read the remote storage of Kafka 3.7.2, and
// continue after a leader is killed.
//
// # Where the tests run
//
// The check of each push runs only TestVerdictsOnARealWorker/copies on real servers. "make nightly"
// runs the other tests with the build tag e2e, except TestHardCopies. "make matrix" adds Kafka 3.9
// and a second version of Flink.
package cutover
