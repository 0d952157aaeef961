// Package faults injects faults into whole migrations on real brokers and workers, and counts
// the records that arrive.
//
// A [Case] is one fault at one point of a migration. The program runs as its own process. Its
// requests to Connect pass through a [Proxy], and its connections to the brokers through a [Link].
// After the fault, the same command runs again, as a Kubernetes Job would retry it. The oracle of
// internal/testing/cutover then counts the records by their ids. A case fails if a record is lost,
// if a Connect offset is rewound, or if there are more duplicates than records that were copied but
// not committed when a worker or a broker died.
//
// Most faults meet the command cutover and the rollbacks. Its Flink job runs in memory, copies
// between the real brokers, and must get exactly one stop. The single steps are killed, and meet a full disk.
//
// The faults are injected as follows:
//
//   - The program gets SIGKILL before a request reaches the worker, after half of the response, or
//     after the whole response. A case without a fault checks that the list of writes is complete.
//   - Workers and brokers get SIGKILL and restart with the same address and data, or get SIGSTOP.
//   - Toxiproxy cuts, resets or delays connections for up to 30 seconds.
//   - A response is truncated, dropped or delayed beyond the program's timeout, or a request is
//     sent twice or late.
//   - RLIMIT_FSIZE simulates a full disk. The error is EFBIG and not ENOSPC.
//   - The program is built with a time.Now that jumps by an hour. Its monotonic clock does not jump.
//
// TestMatrix runs one case of each family except the clock's; -faults.seed picks other cases.
// "make faults" runs all cases, or those that match FAULTS, and prints the outcome of each.
package faults
