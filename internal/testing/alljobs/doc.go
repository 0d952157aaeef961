// Package alljobs tests a directory of migrations as a user runs it: the built program, real brokers, a
// real worker and real Flink jobs, under load (make all-jobs). It also measures how the commands scale
// with the number of jobs (make bench-all-jobs), and takes connectors in service through their faults (make service).
//
// The package has only tests, and they have the build tag e2e. The test of make service also needs the tag service, and those of make secured the tag secured.
// Those of make yarn need the tag yarn: jobs on YARN and in their own process, a chain of jobs, and a compacted topic.
//
// # All jobs
//
// "make all-jobs" runs TestAllJobsAndLifeAfterTheCutover with 20 jobs on Flink 1.15, 1.20 and 2.2. The
// check of each push runs it with five jobs on Flink 1.20, and with shorter waits. It needs Java 25 and 17,
// Maven, Prometheus, and micromamba to install MinIO. The test requires this:
//
//   - After init --all, the user edits only three lines. A job that filters records keeps running.
//   - At each stop, the connectors of all earlier jobs run.
//   - After SIGKILL in a pause and the same command again, each replaced job has had exactly one stop request.
//   - After an update, the worker has the new configs.
//   - Flink restores a job from the savepoint that a rollback has written to MinIO.
//   - A plain consumer finds every record exactly once, after the cutover and after the rollback.
//   - Prometheus fires no alert on the metrics of watch --follow. A connector that is then stopped makes
//     its alert pending. The workers' own metrics are not scraped.
//
// # YARN, and jobs that are hard to replace
//
// "make yarn" needs Linux, Java 25 and 17, Maven and pip. It has four cases:
//
//   - Three applications have their savepoints on HDFS, and init gets only the ResourceManager's address.
//     One JobManager restarts after init, and the program is killed in a stop. The cutover must lose no
//     record, and add no duplicate.
//   - A job runs in its own process. Its pause may be at most two seconds longer than on a session cluster.
//   - One job copies A to B, and another copies B to C.
//   - Compaction has emptied a segment, so the broker's search by time misses records.
//
// # Old, secured clusters
//
// "make secured" needs Maven, and Java 25 and 17. The source runs Kafka 2.4 with SASL/PLAIN, and the target Kafka 2.8 with TLS and SCRAM.
// Both deny by default, and have only the ACLs that the program prints. The worker commits once a minute. It has six tests:
//
//   - Plain jobs and an exactly-once job are cut over without a waiver, and one is rolled back. That also runs with a
//     target of Kafka 2.4, and on the newest Kafka, whose pause the others may exceed by a factor of two. The nightly check has the first run.
//   - A wrong password, a missing truststore and a source that the workers cannot reach each leave the job running. A start
//     without tasks is recovered, a topic is added, and the target's secret is rotated.
//   - Workers with exactly-once support write to Kafka 2.4. They meet a denied transactional id, a refused record, a stop
//     with a frozen worker and a repair.
//   - Such a worker that belongs to the source replaces a job, and returns it.
//   - The connector's user has a quota below the job's rate.
//   - Under transactions and bursts, status is called for twenty minutes, beside a consumer that measures the delay.
//
// # Connectors in service
//
// "make service" needs Java 25 and 17, Maven and Prometheus. It runs two workers, and deletes all state
// directories but one after the cutover. The faults include lost records, deleted and recreated topics,
// a second writer, failed tasks, dead workers, a deleted connector, and missing or copied files.
// The durations of the alert rules are divided by 30, so that each fault fires its alerts within the test.
//
// Its second test has three brokers in each cluster, and asks both the directory of the cutover and a clone. It has
// unclean leader elections, a lost state topic, a hanging transaction, duplicates, a slow copy and a rollback without
// a job. For a revoked login and for rolling restarts, the alert rules keep their durations.
//
// Its third test skips records, rotates a secret, moves a connector, and cuts over again after an added topic.
//
// Its fourth test, TestDamagedCopies, needs no Prometheus. It has gaps that a lost state topic, a missing ACL or the cleaner
// could hide, and unclean elections that truncate a compacted topic or the source of a running connector.
//
// Neither the check of each push nor the nightly check runs "make yarn" or "make service".
package alljobs
