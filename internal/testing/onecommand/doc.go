// Package onecommand tests init and cutover as a user runs them: the built program, real brokers,
// a real worker and real Flink jobs, under load. It also measures the pause (make bench-pause).
//
// The package has only tests, and they have the build tag e2e.
package onecommand
