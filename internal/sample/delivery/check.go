package delivery

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
)

// A topicCheck is the check of one topic, with one way to compare values.
type topicCheck struct {
	*pass
	asJSON      bool // see sample.Options
	budget      *budget
	sourceTopic *topic
	targetName  string

	parts     []*partition // every partition of the topic, even those without samples
	sought    []*partition // those with samples
	search    *search      // nil if nothing is sought, or if failure is set
	failure   error
	reencoded bool
}

// startCheck reads the source around each C of a topic, and begins the search on the target.
func (p *pass) startCheck(ctx context.Context, name string, asJSON bool) *topicCheck {
	positions := p.positions[name]
	c := &topicCheck{pass: p, asJSON: asJSON, targetName: p.TargetTopic(name), parts: make([]*partition, len(positions))}
	c.budget = &budget{until: p.until}
	c.setLimits(0)
	var err error
	c.sourceTopic, err = c.open(p.source, name, p.SourceMayBeCompacted(name))
	parallel.Each(len(positions), maxConcurrentReads, func(i int) {
		part := &partition{TopicPartition: positions[i].TopicPartition, err: err}
		if err == nil {
			part.err = c.readAround(ctx, part, positions[i])
		}
		c.parts[i] = part
	})
	for _, part := range c.parts {
		if part.isSought() {
			c.sought = append(c.sought, part)
		}
	}
	if len(c.sought) > 0 {
		c.search, c.failure = c.startSearch(ctx)
	}
	return c
}

func (c *topicCheck) width() int64 {
	return int64(max(len(c.parts), c.target.Partitions(c.targetName)))
}

func (c *topicCheck) usualRecords() int64 { return max(minRecords, recordsPerPartition*c.width()) }

// setLimits sets the budget. The default leaves room to read some more offsets twice.
func (c *topicCheck) setLimits(offsets int64) {
	const mostOffsets, usualBytes = 5_000_000, 1 << 10
	more := 2 * min(offsets, mostOffsets)
	c.budget.records = orDefault(c.bounds.Records, c.usualRecords()+more)
	c.budget.bytes = orDefault(c.bounds.Bytes, max(minBytes, bytesPerPartition*c.width())+more*usualBytes)
}

// finish completes the search, if there is one. It reads until all records before C are found and
// the copies from C on are counted, or until nothing more can be read.
func (c *topicCheck) finish(ctx context.Context) {
	for c.searched() {
		next := c.search.nextRange()
		if next < 0 {
			return
		}
		c.search.readRange(ctx, next)
	}
}

// searched reports whether there is a search, and all of its reads have succeeded.
func (c *topicCheck) searched() bool { return c.search != nil && c.search.err == nil }

// result returns the result of a partition, including any error.
func (c *topicCheck) result(ctx context.Context, p *partition) Result {
	noTopic := errors.Is(c.failure, kerr.UnknownTopicOrPartition)
	switch {
	case p.err != nil:
		return Result{Outcome: Unproven, Reason: c.whyUnproven(ctx, p.err)}
	case !p.isSought(), noTopic && p.withoutSamples.Outcome != "":
		return p.withoutSamples
	case noTopic:
		missing := int64(len(p.before))
		return Result{Outcome: NotDelivered, Reason: "the target has no such topic", Looked: missing, Missing: missing}
	case c.failure != nil:
		return Result{Outcome: Unproven, Reason: c.whyUnproven(ctx, c.failure)}
	}
	d := c.search.judge(p)
	if d.Outcome == Unproven && c.search.err != nil {
		d.Reason = c.whyUnproven(ctx, c.search.err)
	}
	return d
}

// whyUnproven words the error of a read. After the time limit, it reports the limit and not the errors
// that the limit caused.
func (c *topicCheck) whyUnproven(ctx context.Context, err error) string {
	switch {
	case ctx.Err() != nil || !time.Now().Before(c.until):
		err = errTime
	case errors.Is(err, errReadLimit):
		return fmt.Sprintf("the topic's read limit was reached after %s and %s",
			english.Count(c.budget.usedRecords.Load(), "record"), english.Count(c.budget.usedBytes.Load(), "byte"))
	}
	return err.Error()
}
