package preflight

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight/internal/probe"
)

// A Deadline is the time until which a start or a rollback is possible, with the reason.
type Deadline struct {
	// At is the time until which nothing that was checked expires. The actual deletion
	// may happen later, because record ages are measured in steps and brokers delete
	// whole segments.
	At offsetmap.Time
	// Why says what happens at that time. Scope is the affected partition or topic, if
	// there is one.
	Why, Scope string
	// Estimated means that At is based on the partition's current growth rate.
	Estimated bool
	// Unknown lists the limits that could not be determined, which may expire earlier. It
	// is empty if all limits are known.
	Unknown string
}

// deadlines tracks the earliest of several deadlines.
type deadlines struct {
	first   *Deadline
	reasons []string // why a limit is unknown
}

func (d *deadlines) add(at time.Time, scope, why string, estimated bool) {
	if d.first == nil || at.Before(d.first.At.Time) {
		d.first = &Deadline{At: offsetmap.At(at), Why: why, Scope: scope, Estimated: estimated}
	}
}

func (d *deadlines) unknown(format string, args ...any) {
	d.reasons = append(d.reasons, oneLine(fmt.Sprintf(format, args...)))
}

func (d *deadlines) fact() offsetmap.Fact[Deadline] {
	text := firstClauses(d.reasons)
	switch {
	case d.first != nil:
		out := *d.first
		out.Unknown = text
		return offsetmap.Known(out)
	case text != "":
		return offsetmap.NotKnown[Deadline](errors.New(text))
	default:
		return offsetmap.Absent[Deadline]()
	}
}

// bisections is how many times countDown halves the step in which the first record expires.
const bisections = 4

// countDown looks up more timestamps to narrow down when the first record from C onward
// expires. It adds the probe's spans, and then bisects the step that contains the expiry.
func (p Probe) countDown(ctx context.Context, reader *probe.AgeReader, f Facts, s *Surroundings, configs map[string]Settings) {
	retention := map[string]int64{}
	for topic, config := range configs {
		rule, err := config.cleanup()
		if err == nil && rule.ms >= 0 {
			retention[topic] = rule.ms
		}
	}
	s.spans = slices.Clone(margins)
	ask := func(span time.Duration) {
		if span <= 0 || slices.Contains(s.spans, span) {
			return
		}
		wanted := probe.Queries{}
		for topic, ms := range retention {
			if moment, ok := probe.Before(f.At.Add(span), ms); ok {
				wanted.Add(moment, topic)
				for asked := range s.ages[moment].ByTopic {
					wanted.Add(moment, asked)
				}
			}
		}
		maps.Copy(s.ages, reader.Read(ctx, wanted))
		s.spans = append(s.spans, span)
		slices.Sort(s.spans)
	}
	for _, span := range p.Spans {
		ask(span)
	}
	c := newCase(f, Question{Positions: p.Positions})
	for range bisections {
		i := slices.IndexFunc(s.spans, func(span time.Duration) bool { return c.expiresWithin(s.ages, retention, span) })
		if i <= 0 {
			return
		}
		ask((s.spans[i-1] + (s.spans[i]-s.spans[i-1])/2).Truncate(time.Second))
	}
}

// expiresWithin reports whether any record from C onward reaches its topic's retention time within the
// span.
func (c *Case) expiresWithin(ages probe.Ages, retention map[string]int64, span time.Duration) bool {
	for topic, ms := range retention {
		for _, at := range c.startPositions(topic) {
			if step, _, err := c.expiry(ages, ms, at, span); step == 0 && err == nil {
				return true
			}
		}
	}
	return false
}

// latestStart returns the time until which the source is certain to retain the records from
// C onward, including those written from now on.
func (c *Case) latestStart() offsetmap.Fact[Deadline] {
	var d deadlines
	c.addRecords(&d, c.resumedTopics())
	return d.fact()
}

func (c *Case) addRecords(d *deadlines, topics []string) {
	s := c.Facts.Surroundings
	if s == nil {
		d.unknown("the brokers' retention settings were not read")
		return
	}
	configs, ok := s.SourceConfigs.Get()
	if !ok {
		d.unknown("settings of the source's topics: %v", s.SourceConfigs.Err())
		return
	}
	for _, topic := range topics {
		config := configs[topic]
		if config == nil {
			continue // source/topic-missing
		}
		rule, err := config.cleanup()
		if err != nil {
			d.unknown("topic %s: %v", topic, err)
			continue
		}
		c.addTopic(d, s, topic, rule)
	}
}

func (c *Case) addTopic(d *deadlines, s *Surroundings, topic string, rule cleanup) {
	now := c.Facts.surveyedAt()
	_, ends := probe.Before(now, rule.ms) // never without the delete policy
	if ends {
		d.add(now.Add(time.Duration(rule.ms)*time.Millisecond), topic, fmt.Sprintf("retention.ms is %s, also for records that are written from now on",
			formatMillis(rule.ms)), false)
	}
	for _, at := range c.unreadPositions(topic) {
		if ends {
			if step, _, err := c.expiry(s.ages, rule.ms, at, s.spans...); err != nil {
				d.unknown("%s: %v", at, err)
			} else {
				var atLeast time.Duration
				if step > 0 {
					atLeast = s.spans[step-1]
				}
				d.add(now.Add(atLeast), at.String(), fmt.Sprintf("retention.ms = %s keeps the records from offset %s onward at least until then, and possibly longer",
					formatMillis(rule.ms), at.next), false)
			}
		}
		if rule.bytes < 0 {
			continue
		}
		switch size, err := s.sizeOf(at, rule.bytes); {
		case err != nil:
			d.unknown("%s: retention.bytes is %d: %v", at, rule.bytes, err)
		case size.ends:
			d.add(now.Add(size.left), at.String(), size.text, true)
		}
	}
}

// Deadlines reads the retention settings of both clusters and returns the deadlines for a
// start from q's positions and for a rollback to them, as [Judge] does. If records after
// a position are already deleted, the deadline is the time at which the facts were read.
func (p Probe) Deadlines(ctx context.Context, f Facts, q Question) (start, rollback offsetmap.Fact[Deadline]) {
	if d, ok := f.firstDeleted(q.Positions); ok {
		return offsetmap.Known(d), offsetmap.Known(d)
	}
	var s Surroundings
	p.Positions = q.Positions
	p.surveyBrokers(ctx, f, &s)
	f.Surroundings = &s
	c := newCase(f, q)
	return c.latestStart(), c.latestRollback()
}

// firstDeleted returns the first position whose records are already deleted. It ignores
// partitions that were never read or whose offsets are unknown.
func (f Facts) firstDeleted(positions []offsetmap.Position) (Deadline, bool) {
	for _, at := range positions {
		if r := f.Ranges[at.TopicPartition]; !r.Start.IsNone() && !at.Next.IsNone() && at.Next.Compare(r.Start) < 0 {
			return Deadline{
				At: offsetmap.At(f.At), Scope: at.String(),
				Why: fmt.Sprintf("the records from %s to the log start offset %s are already deleted", at.Next, r.Start),
			}, true
		}
	}
	return Deadline{}, false
}

// Latest is a [Deadline], which may be unknown, in the form that is stored and printed.
type Latest struct {
	At        *offsetmap.Time `json:"at"` // null when nothing expires, or nothing is known
	Scope     string          `json:"scope"`
	Why       string          `json:"why"`
	Estimated bool            `json:"estimated"`
	Unknown   string          `json:"unknown"` // limits that could not be determined and may expire earlier
}

// LatestOf converts a [Deadline], which may be unknown, to a [Latest].
func LatestOf(f offsetmap.Fact[Deadline]) Latest {
	d, known := f.Get()
	switch {
	case known:
		return Latest{&d.At, d.Scope, d.Why, d.Estimated, d.Unknown}
	case f.IsAbsent():
		return Latest{}
	default:
		return Latest{Unknown: f.Err().Error()}
	}
}

// Fact is the inverse of [LatestOf].
func (l Latest) Fact() offsetmap.Fact[Deadline] {
	switch {
	case l.At != nil:
		return offsetmap.Known(Deadline{At: *l.At, Why: l.Why, Scope: l.Scope, Estimated: l.Estimated, Unknown: l.Unknown})
	case l.Unknown != "":
		return offsetmap.NotKnown[Deadline](errors.New(l.Unknown))
	default:
		return offsetmap.Absent[Deadline]()
	}
}

// String returns the deadline and its reason, or says that it is unknown.
func (l Latest) String() string {
	text := "no deadline: nothing that is needed expires"
	switch {
	case l.At != nil && l.Scope != "":
		text = fmt.Sprintf("%s, %s: %s", l.At, l.Scope, l.Why)
	case l.At != nil:
		text = fmt.Sprintf("%s: %s", l.At, l.Why)
	case l.Unknown != "":
		return "not known: " + l.Unknown
	}
	if l.At != nil && l.Estimated {
		text += " (estimated from the partition's growth rate)"
	}
	if l.Unknown != "" {
		text += "; not known: " + l.Unknown
	}
	return text
}
