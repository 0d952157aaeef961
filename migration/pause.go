package migration

import (
	"cmp"
	"context"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flinkstate/flinkrest"
	"github.com/flinkmm2/flinkmm2/internal/sample/delivery"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file keeps the pause of a cutover short.

// priorReads holds what a cutover has already read, so that its steps need not read it again in the
// pause. With the zero value, a step reads everything itself.
type priorReads struct {
	job        flinkrest.Job            // the job that was found running, with its id and name
	beforeStop *preflight.Facts         // from just before the stop
	baseline   *journal.Baseline        // also from just before the stop
	delivery   preflight.DeliveryReader // holds the records that were read ahead
	connect    Connect                  // a client that remembers the last offsets
	recent     *recentFacts
	// unknownTargets are the source topics whose target an earlier assessment has not found. The config only guesses it.
	unknownTargets []string
}

// probeAfter returns a probe that leaves out what was read before. With askOldJob, the probe also
// asks Flink or the predecessor.
func (m *Migration) probeAfter(prior priorReads, topics []string, askOldJob bool) preflight.Probe {
	probe := m.probe(topics)
	probe.Connect = m.connectAfter(prior)
	probe.Concurrent = prior.allowConcurrency()
	if askOldJob {
		probe.Flink = m.flinkServer()
		probe.FlinkJob = cmp.Or(prior.job, m.flinkJob)
		probe.Predecessor = m.predecessor
	}
	return probe
}

func (m *Migration) connectAfter(prior priorReads) Connect {
	return cmp.Or(prior.connect, m.connect)
}

// allowConcurrency reports whether independent requests are sent at the same time. That shortens
// the pause, but holds both clusters' responses in memory, so a very large migration does without.
func (p priorReads) allowConcurrency() bool {
	const mostPartitions = 20_000
	return p.beforeStop != nil && len(p.beforeStop.Ranges) <= mostPartitions
}

// recentFacts lets consecutive steps of a cutover share one observation. Planning and the check
// before the write share one. The read-back and the final check before the resume share another.
// A nil *recentFacts shares nothing.
type recentFacts struct {
	facts   preflight.Facts
	until   time.Time // when the facts become too old; zero if there are none
	entries int       // the length of the journal before they were read
}

// sharedFor is how long an observation is shared.
const sharedFor = time.Second

func (r *recentFacts) keep(facts preflight.Facts, now time.Time, entries int) {
	if r != nil {
		*r = recentFacts{facts, now.Add(sharedFor), entries}
	}
}

func (r *recentFacts) forget() {
	if r != nil {
		*r = recentFacts{}
	}
}

// gatherFacts returns the recent facts if the journal shows no change since, and otherwise new ones.
func (m *Migration) gatherFacts(ctx context.Context, probe preflight.Probe, r *recentFacts) preflight.Facts {
	if r == nil {
		return probe.Observe(ctx)
	}
	past := m.readJournal(ctx)
	if m.now().Before(r.until) && past.Err == nil && !past.Since(r.entries).HasWrites() {
		return r.facts
	}
	facts := probe.Observe(ctx)
	r.forget()
	// The offsets of a running connector soon exceed the end offsets of an earlier observation.
	if valueOf(facts.Status).Connector.State == connectrest.StateStopped {
		r.keep(facts, m.now(), len(past.Entries))
	}
	return facts
}

// rememberingConnect confirms offsets with one read if they equal those of the previous read.
// Two equal reads are what [connectrest.Client.AwaitStableOffsets] requires too.
type rememberingConnect struct {
	Connect
	last []connectrest.Offset
	read bool
}

// Unwrap is for [preflight.ExactlyOnceWorkers].
func (c *rememberingConnect) Unwrap() preflight.Connect { return c.Connect }

func (c *rememberingConnect) AwaitOffsets(
	ctx context.Context, name string, want func([]connectrest.Offset) error, within time.Duration,
) (_ []connectrest.Offset, err error) {
	c.last, err = c.Connect.AwaitOffsets(ctx, name, want, within)
	c.read = err == nil
	return c.last, err
}

func (c *rememberingConnect) AwaitStableOffsets(ctx context.Context, name string, quiet, within time.Duration) (_ []connectrest.Offset, err error) {
	if before := c.last; c.read {
		if now, err := c.AwaitOffsets(ctx, name, anyOffsets, within); err == nil && connectrest.DiffOffsets(before, now) == nil {
			return now, nil
		}
	}
	c.last, err = c.Connect.AwaitStableOffsets(ctx, name, quiet, within)
	c.read = err == nil
	return c.last, err
}

// readAhead reads the last records of both clusters while the job runs, so that the search for
// delivered records after the stop fetches only those that are written from now on.
func (c *cutover) readAhead(ctx context.Context) {
	reader, builtIn := c.m.delivery.(*delivery.Reader)
	if !builtIn {
		return
	}
	session, err := reader.Open()
	if err != nil {
		return // the search reports it
	}
	c.prior.delivery = session
	c.closeDelivery = session.Close
	rows := c.Draft.Body.Rows
	request := c.m.deliveryRequest(ctx, engine.TargetsOf(rows), c.Draft.Body.Isolation)
	for _, row := range rows {
		request.Positions = append(request.Positions, offsetmap.Position{TopicPartition: row.TopicPartition})
	}
	session.CatchUp(ctx, request)
}
