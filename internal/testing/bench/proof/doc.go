//go:build linux

// Proof holds BenchmarkCompare (make bench-proof) and its child processes. The benchmark measures
// flinkmm2 compare and other readers on two real brokers. It needs Linux, Java 25, Maven, kcat and
// about 6 GB of disk.
//
// # Cases
//
// A record has a key, one header and a value of 200 bytes, half of which is noise. The numbers are
// those of each cluster. The first four cases have a round trip of 40 ms, and the others use loopback.
//
//   - distant-1 has 1 million uncompressed records in 1 partition.
//   - distant-12 has the same in 12 partitions. It is also compared with --ignore partition.
//   - distant-small has 2 million records of only a 4-byte value, in 1 partition, with zstd.
//   - distant-mixed has 64 MB in 1 partition. The size of the values changes every 5 MB, between
//     100 bytes and 900 KB.
//   - uncompressed has 4 million records in 8 partitions.
//   - lz4 has the same with lz4.
//   - wide has 4 million records in 5,000 partitions, with lz4. The target has 5% more, which the
//     source has deleted.
//   - mirror is the running mirror of internal/testing/oldmirror, with 300 topics. It gets 1 million
//     records, of which retention and compaction remove a part.
//   - long has 40 million records in 8 partitions, with lz4. It runs only if -cases names it, and
//     needs 12 GB of disk.
//
// # Method
//
// Each cluster is one broker on the same machine as the readers, so the readers share the cores with
// the brokers. As in a real copy, the target has other offsets and batch boundaries than the source.
//
// The peer is the faster of kcat and a plain franz-go consumer. Both use their default settings, and
// discard the records. kcat runs once for each cluster at the same time, so its CPU time and its
// memory are sums. The floor only fetches, and reads the header of each batch. Unlike the floor,
// compare checks, decompresses and hashes every record.
//
// Each reader is a whole process. It must read every record of both clusters, except in mirror, whose
// records come and go. The readers alternate, and the figures are medians of five rounds after a
// warm-up. The benchmark prints whether compare meets its targets for speed, memory and fetched bytes.
//
// # The distant link
//
// The link is a proxy on loopback, which each broker advertises on a second listener. It delays every
// byte by 20 ms in each direction, and each new connection by 40 ms more. It also counts the requests
// and the bytes. To count the bytes of a loopback case, kcat and compare run once more through the
// proxy, without the delay.
//
// The link models only latency. It has no bandwidth limit, packet loss, TLS, TCP slow start or TCP
// window. A real connection carries at most one window in each round trip, so every reader is slower
// there if the brokers keep the default socket.send.buffer.bytes of 100 KiB.
//
// # Flags
//
// This command runs two cases with a tenth of the records, for three rounds:
//
//	make bench-proof BENCHFLAGS='-cases distant-12,lz4 -pairs 400000 -rounds 3'
//
// This command only fills the brokers, and prints their direct and delayed addresses for profiling:
//
//	make bench-proof BENCHFLAGS='-cases distant-1 -keep'
//
// # Child processes
//
//	proof floor|consumer TOPIC ADDRESS=RECORDS...
//
// reads RECORDS records from each cluster, all clusters at once, and prints how many it read.
//
//	proof floor-all PATTERN ADDRESS...
//
// does the same for all topics that match, up to their current end offsets, and prints how many offsets it read.
//
//	proof measure FILE PROGRAM ARGUMENT...
//
// runs a program and writes its times and its peak memory to FILE.
package main
