// Package alljobs tests a directory of migrations as a user runs it: the built program, real brokers, a
// real worker and real Flink jobs, under load (make all-jobs). It also measures how the commands scale
// with the number of jobs (make bench-all-jobs), and takes connectors in service through their faults (make service).
//
// The package has only tests, and they have the build tag e2e. The test of make service also needs the tag service.
// Those of make yarn need the tag yarn: jobs on YARN and in their own process, a chain of jobs, and a compacted topic.
package alljobs
