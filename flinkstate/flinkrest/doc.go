// Package flinkrest reads the status of a job from Flink's REST API or history server, takes
// savepoints, and stops a job with a savepoint.
//
// [Client.Evidence] reports whether the job has ended, whether it was stopped with a
// savepoint, where that savepoint is, and whether another job with the same name is running.
//
//	client, err := flinkrest.New("http://jobmanager:8081")
//	...
//	evidence, err := client.Evidence(ctx, flinkrest.Job{Name: "copy orders"})
//	...
//	if savepoint, ok := evidence.StoppedWithSavepoint().Get(); ok {
//		fmt.Println(savepoint.Path)
//	}
//
// Each field of [Evidence] is an offsetmap.Fact: known, absent or unknown. A failure to
// read one fact does not affect the others. In the zero Evidence, and in the Evidence
// from an unreachable server, every fact is unknown.
//
// # Calls that change something
//
// [Client.Stop] and [Client.Cancel] end the job, and [Client.Savepoint] makes Flink write a savepoint.
// [Client.StopResult] sends no stop, but an application cluster exits once the result of its
// stop has been read. All other calls only read.
//
// # Limits
//
// The responses cannot prove everything:
//
//   - A job that the server does not know may still be running. The JobManager forgets
//     finished jobs after jobstore.expiration-time (one hour by default), and an
//     application cluster shuts down with its job. Query the server just after the
//     stop, or query the history server.
//   - A server knows only the jobs of its own cluster. No call can show that the job is
//     not running elsewhere, or that a scheduler will not restart it.
//   - The history server knows only archived jobs, so it cannot list running jobs: see
//     [Evidence.Running]. It keeps one run for each job id. A restored job can keep its
//     id (application mode with high availability), so the archived run and its
//     savepoint may not be the latest.
//
// # Cached responses
//
// A JobManager caches a job's details and checkpoints for web.refresh-interval (3 s by
// default). Just after a stop, these responses still show RUNNING and no savepoint,
// while the job list is already correct (seen with Flink 1.20.5 and 2.2.1).
//
// [Client.Evidence] trusts the job list. If the job has just ended, it waits for one
// refresh interval and reads again. A fact that still contradicts the list is unknown.
// For a running job, the facts may be one interval old.
//
// The checkpoint cache can have its own timeout
// (rest.cache.checkpoint-statistics.timeout), which no response reveals. If that
// timeout is longer, a new savepoint may be missing from the result. A savepoint is
// never reported wrongly.
//
// # Errors
//
// Requests are retried while the JobManager is electing a leader or is unreachable, until
// the context ends or the [RetryPolicy] is used up. Flink ignores a repeated stop, because it
// has the same trigger id. Before Flink 1.15, a stop is not retried. A repeated savepoint request may write a second savepoint.
//
// Use [errors.Is] with [ErrJobNotFound], [ErrUnauthorized] and the other sentinel errors. Use
// [errors.As] with [*Error] to get the URL, status, text and number of attempts. Only
// the first line of a Flink error is kept, without the stack trace.
//
// # Secrets
//
// Credentials come from [WithBasicAuth], [WithBearerToken] or the user-info of the base
// URL. They are sent only to that scheme and host, and never appear in an error, log
// line or printed value. Of a job's configuration, only the restart strategy is returned, and of
// the cluster's configuration only the savepoint directory and the deployment mode.
//
// The test data are responses of the JobManager and history server of Flink 1.20.5 and
// 2.2.1. The tests with real jobs query both releases.
package flinkrest
