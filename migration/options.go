package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// An Option configures a [Migration]. A nil Option is ignored.
type Option func(*Migration)

// These are the messages that the steps log at level Info. All other messages are warnings, or
// have level Debug.
const (
	// LogAct is logged before each change. Its attributes are name, connector, plan and
	// detail.
	LogAct = "act"
	// LogWait is logged before a step waits. Its attributes are for (a description) and
	// duration. It also has connector if the connector is STOPPED during the wait, and
	// limit (true) if the wait can end before the duration has passed.
	LogWait = "wait"
	// LogProgress is logged periodically during long work. Its attributes are what (a
	// description), done, total and connector.
	LogProgress = "progress"
)

// WithLogger sets the logger of the steps.
// By default, nothing is logged.
func WithLogger(l *slog.Logger) Option { return func(m *Migration) { m.log = cmp.Or(l, m.log) } }

// WithActor sets the operator's name for the journal. [New] rejects a blank name.
// By default, it is the name of the operating system user.
func WithActor(by string) Option { return func(m *Migration) { m.actor = by } }

// WithJob records the Kubernetes Job in each journal entry; see [journal.JobFromEnv].
// By default, or with nil, no Job is recorded.
func WithJob(job *journal.JobIdentity) Option { return func(m *Migration) { m.job = job } }

// WithTool sets the program name and version that plans and the journal record.
// By default, they are "flinkmm2" and "devel".
func WithTool(name, version string) Option {
	return func(m *Migration) { m.tool = offsetmap.Tool{Name: name, Version: version} }
}

// WithLifetime sets how long after planning a plan can be applied and started.
// By default, it is [offsetmap.DefaultLifetime]. Any other lifetime also replaces the 14 days in which a [Draft] can be approved.
func WithLifetime(d time.Duration) Option { return func(m *Migration) { m.lifetime = d } }

// WithFlushTimeout sets how long a stopped task may still commit an offset. Set it to
// the worker's offset.flush.timeout.ms, which the REST API does not report. If the
// connector may have run, its offsets are final only after they have stayed unchanged
// for longer than d. The journal records that, so only one step waits after each stop.
// By default, 30 seconds.
func WithFlushTimeout(d time.Duration) Option { return func(m *Migration) { m.flushTimeout = d } }

// WithReadBackTimeout sets how long a step retries reading until the result matches
// what it wrote. A worker's first response may be incomplete.
// By default, one minute.
func WithReadBackTimeout(d time.Duration) Option { return func(m *Migration) { m.readBack = d } }

// WithStopTimeout sets how long to wait for the tasks of a stopped connector to end.
// By default, two minutes.
func WithStopTimeout(d time.Duration) Option { return func(m *Migration) { m.stopWait = d } }

// WithStartTimeout sets how long to wait for the tasks of a resumed connector. Tasks
// normally appear within a second, and not at all if the source is unreachable. After an
// interrupted start, the next Start waits for d before it concludes that the resume
// request was never sent. A cutover also waits for d for the next partition's first copy.
// The proof of a restart waits at most d for each rebalance of the workers to end.
// Less than a minute also shortens the measurement of [Migration.MeasurePace], which can then miss a growing lag.
// By default, one minute.
func WithStartTimeout(d time.Duration) Option { return func(m *Migration) { m.startWait = d } }

// WithProducerResolver sets how to identify the cluster at the connector's
// producer.override.bootstrap.servers.
// By default, those servers are queried with the client options of [Config.Target].
func WithProducerResolver(r preflight.Resolver) Option {
	return func(m *Migration) { m.resolveProducer = r }
}

// WithSourceResolver sets how to identify the cluster at the connector's
// source.cluster.bootstrap.servers. Use it if only the worker can reach those addresses.
// With nil, the check cannot run and blocks until it is waived.
// By default, those servers are queried with the client options of [Config.Source].
func WithSourceResolver(r preflight.Resolver) Option {
	return func(m *Migration) { m.resolveSource = r }
}

// WithFlink sets the server that reports the state of the Flink job, usually a
// [*flinkrest.Client] for a JobManager or a history server. Preflight, MakePlan and Start
// query it. Start queries it again just before the resume, to detect a restarted job.
// CommitBoundary is refused while the job is running. If job has both an ID and a name,
// Start also works after the server has dropped the job from its history.
// By default, Flink is not queried, and the plan notes that the job is not proven to have ended.
func WithFlink(server preflight.Flink, job flinkrest.Job) Option {
	return func(m *Migration) { m.flink, m.flinkJob = server, job }
}

// WithDeliveryBounds limits how much [Migration.Preflight] and [Migration.MakePlan] read
// around each cutover offset, on the source and on the target.
// By default, the limits are those documented in [preflight.DeliveryBounds].
func WithDeliveryBounds(b preflight.DeliveryBounds) Option {
	return func(m *Migration) { m.deliveryBounds = b }
}

// WithDeliveryReader replaces the reader that searches the target for the records around
// each cutover offset. Pass nil if the program is not allowed to read records. Each plan
// then has the warning boundary/not-looked-at, because the Flink job's output was not checked.
// By default, records are read with the client options of [Config.Source] and [Config.Target].
func WithDeliveryReader(r preflight.DeliveryReader) Option {
	return func(m *Migration) { m.delivery, m.deliverySet = r, true }
}

// WithChecks adds custom checks to those of package [preflight]. They run in Preflight
// and MakePlan, but not in Apply or Start. If a condition can change after planning, such
// as a change freeze, test it yourself before you call Apply or Start. A custom check can
// be waived only if its Acceptable is [offsetmap.Exact] or [offsetmap.ByScope]. That
// also applies if the check could not run.
//
// [Migration.Cutover] runs the checks while the job runs, and again after the job has stopped.
// Nothing is copied during that second run, so keep the checks fast. A block or a warning that first
// appears then halts the cutover in the pause, even if its draft was approved. To refuse only while that is
// free, as for a change freeze, let the check return at once unless [preflight.Question.Running] is set
// in its Case: that field is false once the job has stopped. A [Draft] records the ids of the checks, and
// a caller that lacks one of them cannot stop the job with an approval of that draft.
//
// [Migration.UpdateWith] runs them on the new config.
//
// By default, there are none.
func WithChecks(checks ...preflight.Check) Option {
	return func(m *Migration) { m.checks = append(m.checks, checks...) }
}

// WithClock replaces the clock and the sleep function, for tests. A nil argument is ignored.
// By default, package time is used.
func WithClock(now func() time.Time, sleep func(context.Context, time.Duration) error) Option {
	return func(m *Migration) {
		if now != nil {
			m.now = now
		}
		if sleep != nil {
			m.sleep = sleep
		}
	}
}

// WithRebalanceWindow requires the Connect workers to go d without a rebalance.
// Preflight, MakePlan and Apply sample the worker group twice, d apart, and report changes
// as worker/rebalancing. The migration file spells this setting connect.calm.
// By default, planning watches the group during the window of [WithObservationWindow], which a
// cutover does while the job runs, and Apply takes no sample.
func WithRebalanceWindow(d time.Duration) Option {
	return func(m *Migration) { m.windows.rebalance = d }
}

// checkNoRebalance returns an error if the workers rebalance within the window, unless the plan waives that.
// With a window of zero, it takes no sample.
func (m *Migration) checkNoRebalance(ctx context.Context, plan *offsetmap.Plan, window time.Duration) error {
	probe := m.probe(nil)
	probe.Calm = window
	probe.Sleep = func(ctx context.Context, d time.Duration) error {
		m.log.InfoContext(ctx, LogWait, "for", "a second sample of the worker group", "duration", d)
		return m.sleep(ctx, d)
	}
	found := offsetmap.Accept(probe.Rebalancing(ctx), plan.Body.Acceptances)
	if err := ctx.Err(); err != nil {
		return err
	}
	return preflight.Blocked(found)
}

// defaultWindow is long enough to detect a producer of a few records a second, and short
// enough for interactive use.
const defaultWindow = 5 * time.Second

// WithObservationWindow sets the time between the two samples that Preflight and MakePlan
// take of the end offsets, the source's partitions and the connector. If a target end
// offset advances while the connector is STOPPED, target/other-writers blocks.
//
// This wait overlaps those of [WithRebalanceWindow] and [WithGroupWindow], so a step waits
// only for the longest. The window must be shorter than the plan lifetime ([WithLifetime]).
// With zero, one sample is taken, and the plan warns that one sample proves nothing.
// By default, 5 seconds.
func WithObservationWindow(d time.Duration) Option {
	return func(m *Migration) { m.windows.observation = d }
}

// windows are the times between the two samples that the checks take.
type windows struct {
	observation time.Duration // of the end offsets, the source's partitions and the connector
	group       time.Duration // of the job's consumer group
	rebalance   time.Duration // of the workers' group
}

// check rejects a window during which the plan would expire. A plan's age counts from its first sample.
func (w windows) check(lifetime time.Duration) error {
	check := func(option, name string, window time.Duration) error {
		switch {
		case window < 0:
			return fmt.Errorf("the duration passed to %s is negative: %s", option, window)
		case window >= lifetime:
			return fmt.Errorf("the %s window (%s) must be shorter than the plan lifetime (%s), or the plan expires before it can be applied",
				name, window, lifetime)
		}
		return nil
	}
	return errors.Join(
		check("WithGroupWindow", "group", w.group),
		check("WithObservationWindow", "observation", w.observation),
		check("WithRebalanceWindow", "rebalance", w.rebalance),
	)
}

// awaitSecondSample waits until the second sample of the clusters and the workers is due.
// It logs only waits of a second or more.
func (m *Migration) awaitSecondSample(ctx context.Context, d time.Duration) error {
	if d >= time.Second {
		m.log.InfoContext(ctx, LogWait, "for", "a second sample of both clusters and the workers", "duration", d)
	}
	return m.sleep(ctx, d)
}

// WithPrincipals sets the Kafka principals of the connector's and the worker's clients.
// The checks source/rights and target/rights compare them with the ACLs.
// By default, principals come from a PLAIN or SCRAM login in the connector's config, and
// the plan lists the permissions that could not be checked.
func WithPrincipals(p preflight.Principals) Option {
	return func(m *Migration) { m.principals = p }
}

// WithConnectTopics names Connect's internal topics, for the check worker/internal-topics.
// By default, no topics are named, and the plan notes that they were not checked.
func WithConnectTopics(t preflight.ConnectTopics) Option {
	return func(m *Migration) { m.connectTopics = t }
}
