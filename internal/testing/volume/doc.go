// Package volume tests and measures the generated connector at production volume, and over distant links.
// It needs Linux, root, iproute2, Java 25 and 17, Maven, 10 GB of memory and 10 GB in TMPDIR.
//
// Everything runs in a network namespace of its own. Flink, the workers and the program reach each cluster
// through a tun device that delays IP packets. TCP therefore runs from end to end, and socket buffers limit
// a connection as they do on a real link. The links lose no packet, and have no limit on bandwidth.
// The brokers have Kafka's default socket buffers, and the JVMs have G1 and the optimizing compiler.
//
// # make bench-copy
//
// A job with a parallelism of 4 copies a backlog, and init writes its connector. The job and the connector
// then copy that backlog to an empty topic in turns. A turn's rate counts from one second after the first copy,
// or from a tenth of the backlog if that is earlier. It ends five seconds later, or at four fifths of the
// backlog. The processor time is that of the copier's JVM in the same period. The heap is what that JVM
// holds after a full collection, with the target suspended at the end of the last turn.
//
// The rate counts the records that were written in that period, and that a read_committed consumer receives after
// the turn. Transaction markers therefore do not count, and a job's wait for its checkpoint does not count against it.
// The rows of CopyExactlyOnce have an exactly-once sink with a checkpoint every ten seconds, and an exactly-once worker.
//
// The row "quiet" measures latency instead. It sends 200 records a second to 1,000 partitions, and reports the
// median and the highest age of a copy for the tuned job, for its connector, and for that connector without the tuning.
//
// Select rows with, for example, BENCHFLAGS='-bench ExactlyOnce/hot/tuned'.
//
// # make bench-watch
//
// The program watches a directory, with the source 40 ms away. Two cores cannot also run the copy, so the benchmark
// writes both logs, and an in-memory worker only reports running connectors. The records are JSON of 500 bytes, with lz4.
//
// "bytes" has 30 connectors and 1,000 partitions. It prints the mean size of the IP packets from each cluster in a round,
// and the growth of the state topic. A plain consumer then reads the same records at once. "scale" has twice as many
// connectors and partitions, and 100,000 records a second. It needs 20 GB in TMPDIR. Under load, one connector has four fifths.
//
// # make volume
//
// The tests act as a user does, and count the records with a read_committed consumer of their own.
package volume
