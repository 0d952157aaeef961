// Package onecommand tests init and cutover as a user runs them: the built program, real brokers,
// a real worker and real Flink jobs, under load. It also measures the pause (make bench-pause).
//
// The package has only tests, and they have the build tag e2e.
//
// After each cutover, a plain consumer must find every record on the target. Only the duplicates that
// the plan has counted may occur.
//
// "make nightly" runs the usual cases, each on one version of Flink. They include DataStream and SQL
// jobs, a statement set with its rollback, exactly-once, FlinkKafkaConsumer, application mode, a
// killed cutover, a failed savepoint, and a filter that must be refused.
// TestKeyOrder shows what lagging consumers see of a job that hashes keys, with and without a drain.
//
// "make ordinary-jobs" runs each case on all of its versions, from Flink 1.13 to 2.2. It adds
// renamed topics, a topic pattern and large records. On Flink 1.20, it also adds SCRAM with ACLs
// (acls_test.go) and the jobs that could halt an unattended cutover (unattended_test.go).
package onecommand
