package preflight

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/internal/text/usertime"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// sourceGroupChecks cover the Flink job's consumer group.
var sourceGroupChecks = judges{
	checkid.SourceGroupAhead: groupAhead,
	checkid.SourceGroupUnknown: func(c *Case, r *Reporter) {
		if isKnown(c.Facts.Source) && c.Facts.GroupID != "" && c.Facts.Group.Err() != nil { // source/unknown reports an unknown source
			r.Unmade(c.Facts.GroupID, c.Facts.Group.Err())
		}
	},
	checkid.SourceGroupAbsent: func(c *Case, r *Reporter) {
		if c.Facts.GroupID != "" && c.Facts.Group.IsAbsent() {
			r.Block(c.Facts.GroupID, "%s", c.Facts.noCommit())
		}
	},
	checkid.SourceGroupCompared: groupCompared,
	checkid.SourceGroupMoved:    groupMoved,
	checkid.SourceGroupUnproven: groupUnproven,
	checkid.SourceGroupMissing:  groupMissing,
	checkid.SourceGroupActive:   groupActive,
}.observing(sawGroup)

// GroupLook configures how the Flink job's consumer group is read. The zero value reads
// the group once and does not explain differences from the positions.
type GroupLook struct {
	// Window is the time between two samples of the group's offsets. It must be longer
	// than the job's checkpoint interval, because a running job commits at each
	// checkpoint. Zero takes one sample, which cannot detect a running job.
	Window time.Duration
	// Options configure a client for the source: seed brokers, TLS, SASL. The client
	// requests committed offsets by partition ([flinkstate.WithRequestor]). If the group
	// differs from Positions by a few offsets, the client also reads that range to
	// distinguish transaction markers from records. Nil disables both.
	Options []kgo.Opt
	// Positions holds the Flink job's offsets, and Isolation its isolation level. Both
	// are needed to explain a difference.
	Positions []offsetmap.Position
	Isolation offsetmap.Isolation
	// Sleep waits for a duration. The default uses a real timer.
	Sleep func(context.Context, time.Duration) error
}

// GroupFacts holds what was read about the Flink job's consumer group, other than its
// offsets.
type GroupFacts struct {
	// GroupDescribed holds the group's type and members. It is absent or unknown
	// whenever [Facts.Group] is.
	GroupDescribed offsetmap.Fact[flinkstate.GroupDescription]
	// GroupMovement is the result of two samples taken [GroupLook.Window] apart.
	GroupMovement flinkstate.Movement

	explained   flinkstate.Comparison // includes what the differing ranges contain
	unexplained byPartition[error]
}

var errNoTopic = errors.New("none of the migration's topics can be read")

func (p Probe) observeGroup(ctx context.Context, f *Facts) {
	source, ok := f.Source.Get()
	if p.Group == "" || !ok {
		return
	}
	group, err := p.watchGroup(ctx, f, source.existing(f.Topics))
	switch {
	case err == nil:
		f.Group = offsetmap.Known(group.Committed())
		f.GroupDescribed = offsetmap.Known(group.GroupDescription)
	case errors.Is(err, flinkstate.ErrNoGroup), errors.Is(err, flinkstate.ErrNoCommit), errors.Is(err, flinkstate.ErrNotConsumerGroup):
		setAbsent(&f.Group)
		f.noGroup = err
		setAbsent(&f.GroupDescribed)
	default:
		setUnknown(&f.Group, err)
		setUnknown(&f.GroupDescribed, err)
	}
}

func (p Probe) watchGroup(ctx context.Context, f *Facts, topics []string) (*flinkstate.Group, error) {
	if len(topics) == 0 { // without topics, Read would read all of them
		return nil, errNoTopic
	}
	options := p.GroupLook
	opts := []flinkstate.GroupOption{flinkstate.WithGroupClock(p.Now, options.Sleep)}
	var client *kgo.Client
	if len(options.Options) > 0 {
		var err error
		if client, err = sameSource(ctx, *f, options.Options); err != nil {
			return nil, fmt.Errorf("reading the consumer group: %w", err)
		}
		defer client.Close()
		opts = append(opts, flinkstate.WithRequestor(client))
	}
	group, movement, err := flinkstate.NewGroupReader(p.Source, opts...).Watch(ctx, options.Window, p.Group, topics...)
	f.GroupMovement = movement
	if err != nil || client == nil || options.Isolation == "" {
		return group, err
	}
	f.explained, err = flinkstate.Compare(options.Positions, group.Committed()).Explain(ctx, client, options.Isolation)
	if failed, ok := errors.AsType[*flinkstate.UnexplainedError](err); ok { // its only error
		f.unexplained = failed.Reasons
	}
	return group, nil
}

// sameSource returns a client for options. It fails if the options connect to a cluster
// other than the source.
func sameSource(ctx context.Context, f Facts, options []kgo.Opt) (*kgo.Client, error) {
	source := valueOf(f.Source)
	id, err := ClusterID(ctx, options...)
	switch {
	case err != nil:
		return nil, fmt.Errorf("connecting with the source client options: %w", err)
	case id != source.ClusterID:
		return nil, fmt.Errorf("the source client options connect to cluster %s, but the source is %s", id, source.ClusterID)
	}
	return kgo.NewClient(options...)
}

// noCommit explains why the group is absent.
func (f Facts) noCommit() string {
	if f.noGroup == nil {
		return fmt.Sprintf("consumer group %s has no committed offsets for the topics", f.GroupID)
	}
	return f.noGroup.Error()
}

// comparison compares the group with the savepoint. It returns false if no group was
// read, or if the positions come from the group, in which case source/group-moved applies.
func (c *Case) comparison() (flinkstate.Comparison, bool) {
	committed, known := c.Facts.Group.Get()
	if !known || c.Question.Origin != offsetmap.FromSavepoint {
		return nil, false
	}
	return flinkstate.Compare(c.Question.Positions, committed).WithBetween(c.Facts.explained), true
}

// groupCompared records in the plan how well the group confirms the savepoint.
func groupCompared(c *Case, r *Reporter) {
	c = c.observed()
	compared, read := c.comparison()
	if !read {
		return
	}
	text := fmt.Sprintf("group %s: %s", c.Facts.GroupID, compared)
	if d, known := c.Facts.GroupDescribed.Get(); known {
		text += "; it is " + d.State
		if !d.Active() {
			text += ", which is also normal while a KafkaSource runs"
		}
	}
	text += "; " + c.Facts.GroupMovement.String()
	if reason := c.windowTooShort(); reason != "" && c.Facts.GroupMovement.Verdict == flinkstate.StoodStill {
		text += ", which proves nothing: " + reason
	}
	r.Info(c.Facts.GroupID, "%s", text)
}

func groupMoved(c *Case, r *Reporter) {
	m := c.Facts.GroupMovement
	said := byPartition[bool]{}
	if committed := valueOf(c.Facts.Group); c.Question.Origin == offsetmap.FromGroup {
		for _, p := range c.Question.Positions { // the offsetmap rules already report these
			said[p.TopicPartition] = committed[p.TopicPartition] != p.Next
		}
	}
	for _, move := range m.Moved {
		if tp := move.TopicPartition; !said[tp] {
			said[tp] = true
			r.Block(tp.String(), "group %s: %s, within a window of %s; new commits mean that the job is running, regardless of the group's state",
				c.Facts.GroupID, move, m.Window)
		}
	}
}

func groupUnproven(c *Case, r *Reporter) {
	if !isKnown(c.Facts.Group) || c.Question.Origin != offsetmap.FromGroup {
		return
	}
	m := c.Facts.GroupMovement
	group := c.Facts.GroupID
	switch reason := c.windowTooShort(); {
	case m.Verdict == flinkstate.StillnessNotProven:
		r.Block(group, "group %s is %s", group, m)
	case m.Verdict == flinkstate.StoodStill && reason != "":
		r.Block(group, "group %s is not proven to be idle: %s", group, reason)
	}
}

// windowTooShort returns a reason if the window is not longer than the attested checkpoint
// interval.
func (c *Case) windowTooShort() string {
	a := c.Question.Attestations.Checkpointing
	if a == nil {
		return "" // attest/checkpointing
	}
	interval, err := usertime.ParseDuration(a.Value)
	if window := c.Facts.GroupMovement.Window; err == nil && window <= interval {
		return fmt.Sprintf("the group was observed for %s, but the job commits only every %s", window, interval)
	}
	return ""
}

func groupMissing(c *Case, r *Reporter) {
	committed, read := c.Facts.Group.Get()
	if !read {
		return
	}
	if c.Question.Origin == offsetmap.FromGroup {
		for tp, m := range c.measured {
			// A partition that never had a record has no commit, and its C is 0.
			if committed[tp].IsNone() && m.Range.End != offset0 {
				r.Block(tp.String(), "missing: group %s has no committed offset for this partition; it was never read or never committed, or the offset expired: %s",
					c.Facts.GroupID, flinkstate.OffsetExpiry)
			}
		}
		return
	}
	compared, _ := c.comparison()
	var gone []offsetmap.TopicPartition
	for _, p := range compared.Lacking() {
		gone = append(gone, p.TopicPartition)
	}
	if gone != nil {
		r.Info(c.Facts.GroupID, "group %s has no offset for %d of the savepoint's partitions: %s; the offsets were never committed or have expired; "+
			"the cutover offset comes from the savepoint",
			c.Facts.GroupID, len(gone), english.List(gone, maxListed))
	}
}

func groupActive(c *Case, r *Reporter) {
	d, known := c.Facts.GroupDescribed.Get()
	switch {
	case !known || !d.Active():
	case c.Question.Origin == offsetmap.FromGroup:
		r.Block(c.Facts.GroupID, "%s; a KafkaSource never joins its group", d)
	default:
		r.Warn(c.Facts.GroupID, "%s; a KafkaSource never joins its group, so the group's offsets may not be the job's", d)
	}
}

func groupAhead(c *Case, r *Reporter) {
	if c.copiesPastItsOffsets() { // the job also commits past them, and boundary/delivered-beyond counts the records
		r.NotAsked()
		return
	}
	compared, _ := c.comparison()
	for _, p := range compared {
		switch p.Relation {
		case flinkstate.Ahead:
			if !p.Between.Hollow() {
				r.Block(withCount(p.TopicPartition, p.By), "the group has committed %s, %d ahead of the cutover offset %s in the savepoint%s",
					p.Committed, p.By, p.Next, c.whyUnexplained(p))
			}
		case flinkstate.Unread:
			// Every rule for a partition without a position selects the log start offset.
			// If no rule applies, the partition already blocks.
			start := c.measured[p.TopicPartition].Range.Start
			if n, _ := p.Committed.Sub(start); n > 0 {
				r.Block(withCount(p.TopicPartition, n),
					"the savepoint has no position for the partition, as if it was never read, but the group has committed %s, "+
						"%d ahead of the log start offset %s, where copying would begin", p.Committed, n, start)
			}
		}
	}
}

// whyUnexplained says why the range between the two offsets could not be read, if reading
// it was attempted.
func (c *Case) whyUnexplained(p flinkstate.Compared) string {
	if err := c.Facts.unexplained[p.TopicPartition]; err != nil && p.Between == "" {
		return fmt.Sprintf(" (the records in between could not be read: %v)", err)
	}
	return ""
}
