package migration

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/delivery"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/parallel"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// This file keeps the pause of a cutover short.

// recentFacts lets consecutive steps of a cutover share one observation. Planning and the check
// before the write share one. The read-back and the final check before the resume share another.
// A nil *recentFacts shares nothing.
type recentFacts struct {
	facts   *preflight.Facts
	until   time.Time // when the facts become too old
	entries int       // the length of the journal before they were read
}

// sharedFor is how long an observation is shared.
const sharedFor = time.Second

func (r *recentFacts) keep(facts preflight.Facts, now time.Time, entries int) {
	if r != nil {
		*r = recentFacts{&facts, now.Add(sharedFor), entries}
	}
}

func (r *recentFacts) forget() {
	if r != nil {
		r.facts = nil
	}
}

// gatherFacts returns the recent facts if the journal shows no change since, and otherwise new ones.
func (m *Migration) gatherFacts(ctx context.Context, probe preflight.Probe) preflight.Facts {
	r := m.recent
	if r == nil {
		return probe.Observe(ctx)
	}
	entries, err := m.cfg.Journal.Read(ctx)
	changed := slices.ContainsFunc(entriesAfter(entries, r.entries), func(e journal.Entry) bool { return !history.IsReadOnly(e.Act) && e.Act != journal.OpStart })
	if err == nil && !changed && r.facts != nil && !m.now().After(r.until) {
		return *r.facts
	}
	facts := probe.Observe(ctx)
	r.forget()
	// The offsets of a running connector soon exceed the end offsets of an earlier observation.
	if status, _ := facts.Status.Get(); status.Connector.State == connectrest.StateStopped {
		r.keep(facts, m.now(), len(entries))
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

func (c *rememberingConnect) AwaitOffsets(ctx context.Context, name string, want func([]connectrest.Offset) error, within time.Duration) ([]connectrest.Offset, error) {
	all, err := c.Connect.AwaitOffsets(ctx, name, want, within)
	c.last, c.read = all, err == nil
	return all, err
}

func (c *rememberingConnect) AwaitStableOffsets(ctx context.Context, name string, quiet, within time.Duration) ([]connectrest.Offset, error) {
	if c.read {
		all, err := c.Connect.AwaitOffsets(ctx, name, func([]connectrest.Offset) error { return nil }, within)
		if err == nil && connectrest.DiffOffsets(c.last, all) == nil {
			return all, nil
		}
	}
	all, err := c.Connect.AwaitStableOffsets(ctx, name, quiet, within)
	c.last, c.read = all, err == nil
	return all, err
}

// readAhead reads the last records of both clusters while the job runs, so that the search for
// delivered records after the stop fetches only those that are written from now on.
func (c *cutover) readAhead(ctx context.Context) {
	m := c.m
	reader, builtIn := m.delivery.(*delivery.Reader)
	if !builtIn {
		return
	}
	session, err := reader.Open()
	if err != nil {
		return // the search reports it
	}
	m.delivery = session
	c.closeDelivery = func() {
		m.delivery = reader
		session.Close()
	}
	request, targets := preflight.DeliveryRequest{Isolation: c.Draft.Body.Isolation}, map[string]string{}
	for _, row := range c.Draft.Body.Rows {
		request.Positions = append(request.Positions, offsetmap.Position{TopicPartition: row.TopicPartition})
		targets[row.Topic] = row.TargetTopic
	}
	request.TargetTopic = func(topic string) string { return targets[topic] }
	request.SourceMayBeCompacted = compacted(ctx, m.cfg.Source.Admin, slices.Sorted(maps.Keys(targets)))
	request.MayBeCompacted = compacted(ctx, m.cfg.Target.Admin, slices.Compact(slices.Sorted(maps.Values(targets))))
	for range delivery.ReadsAhead {
		session.ReadAhead(ctx, request)
	}
}

// offsetsPerRequest limits one write of offsets. A cutover sends fewer and larger requests,
// because each has a fixed cost on the worker.
func (m *Migration) offsetsPerRequest() int {
	if m.recent != nil {
		return 5 * connectrest.DefaultPartEntries
	}
	return connectrest.DefaultPartEntries
}

// readsConcurrently reports whether independent requests are sent at the same time. That shortens
// the pause, but holds both clusters' responses in memory, so a very large migration does without.
func (m *Migration) readsConcurrently() bool {
	const mostPartitions = 20_000
	return m.factsBeforeStop != nil && len(m.factsBeforeStop.Ranges) <= mostPartitions
}

// readAll runs independent reads.
func (m *Migration) readAll(reads ...func()) {
	if m.readsConcurrently() {
		parallel.Do(reads...)
		return
	}
	for _, read := range reads {
		read()
	}
}
