// Package alljobs tests a directory of migrations as a user runs it: the built program, real brokers, a
// real worker and real Flink jobs, under load (make all-jobs). It also measures how the commands scale
// with the number of jobs (make bench-all-jobs).
//
// The package has only tests, and they have the build tag e2e.
package alljobs
