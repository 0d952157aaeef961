package delay

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/flow"
	"github.com/flinkmm2/flinkmm2/internal/kafkaread/peek"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Options configure the [Look] function. The zero value measures all topics using the local clock.
type Options struct {
	Topics []string // source topics
	Now    func() time.Time
	// Acceptances waive [CheckExpired], [CheckTargetEmpty] and [CheckSkipped].
	// [Partition.Notes] names the scope to use.
	Acceptances []offsetmap.Acceptance
	// HowToAccept returns the text with which a note explains how to waive a finding, so
	// that a program can name its own flag. The default is "waive CHECK for SCOPE".
	HowToAccept func(check, scope string) string
}

// Look takes one sample of a replication flow's delay, which is its lag in time. A partition
// that cannot be measured is [Unknown]. Look fails if it cannot read the topics or the stored
// offsets, if an [offsetmap.Acceptance] (a waiver of a finding) is incomplete, or if ctx ends.
func Look(ctx context.Context, f *flow.Flow, o Options) (Report, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.HowToAccept == nil {
		o.HowToAccept = func(check, scope string) string { return "waive " + check + " for " + scope }
	}
	if err := offsetmap.Blocked(offsetmap.Accept(nil, o.Acceptances)); err != nil {
		return Report{}, err
	}
	topics, err := f.Topics(ctx, o.Topics...)
	if err != nil {
		return Report{}, err
	}
	l := sampler{Options: o, transforms: f.Transforms() != "", clusters: f.Source.Name + "/" + f.Target.Name}
	if f.Stored != nil {
		l.stored, err = f.Stored(ctx)
		if err != nil && !errors.Is(err, connectrest.ErrUnsupported) {
			return Report{}, fmt.Errorf("stored offsets of %s: %w", f.Name, err)
		}
		l.storedKnown = err == nil
	}
	r := Report{Flow: f.Name, Topics: make([]Topic, len(topics)), NotChecked: NotChecked}
	var copies []string
	for i, name := range topics {
		t := &r.Topics[i]
		t.Topic, t.Partitions = name, []Partition{}
		if t.Target, err = f.TargetTopic(name); err != nil {
			t.Note = err.Error()
			continue
		}
		copies = append(copies, t.Target)
	}
	// The source is read last, so that it has every record that was seen on the target.
	targets := peek.Open(ctx, f.Target.Client, kgo.ReadCommitted(), copies...)
	sources := peek.Open(ctx, f.Source.Client, f.Isolation, topics...)
	l.at = o.Now()
	r.At = l.at.UTC()
	var jobs []func()
	for i := range r.Topics {
		t := &r.Topics[i]
		source := sources[t.Topic]
		if source.Err != nil {
			t.Note = source.Err.Error()
		}
		if t.Note != "" {
			continue
		}
		t.Partitions = make([]Partition, len(source.Logs))
		for j, log := range source.Logs {
			jobs = append(jobs, func() {
				p := &t.Partitions[j]
				p.TopicPartition, p.SkippedUnknown = log.TopicPartition, true
				err := l.measure(ctx, p, source, targets[t.Target].Log(p.Partition))
				if errors.Is(err, kerr.OffsetOutOfRange) { // retention has moved a log start since the logs were opened
					p.Notes = nil
					target := peek.Open(ctx, f.Target.Client, kgo.ReadCommitted(), t.Target)[t.Target].Log(p.Partition)
					err = l.measure(ctx, p, peek.Open(ctx, f.Source.Client, f.Isolation, t.Topic)[t.Topic], target)
				}
				if err != nil {
					p.State = Unknown
					p.note("%v", err)
				}
			})
		}
	}
	peek.Each(len(jobs), func(i int) { jobs[i]() })
	for i := range r.Topics {
		r.Topics[i].sum()
	}
	newestTimestamps(ctx, f, r.Topics, targets, o.Now)
	r.Heartbeat = heartbeat(ctx, f, o.Now)
	return r, ctx.Err()
}

type sampler struct {
	Options
	at          time.Time
	stored      flow.Offsets
	storedKnown bool
	transforms  bool
	clusters    string
}

func (p *Partition) note(format string, args ...any) {
	p.Notes = append(p.Notes, fmt.Sprintf(format, args...))
}

func age(now, then time.Time) *float64 {
	return new(float64(now.UnixMilli()-then.UnixMilli()) / 1000)
}

func (l sampler) measure(ctx context.Context, p *Partition, topic peek.Topic, target peek.Log) error {
	source := topic.Log(p.Partition)
	if source.Err != nil {
		return source.Err
	}
	p.End, _ = offsetmap.Next(source.End) // a broker's offset is never negative
	if target.Err == nil {
		p.TargetEnd, _ = offsetmap.Next(target.End)
	}
	if p.Held = source.High - source.End; p.Held > 0 {
		p.note("an open transaction holds back %s of the source", english.Count(p.Held, "offset"))
	}
	next, stored := l.stored[p.TopicPartition].Next().Value()
	if next > source.High {
		return fmt.Errorf("the connector resumes at offset %d, beyond the end offset %d: the topic was truncated or recreated", next, source.High)
	}
	reached, doubt := p.locate(ctx, source, target, next)
	if err := l.checkRecreated(ctx, p, topic, target, reached); err != nil {
		return err
	}
	if stored && reached < source.Start {
		gone := fmt.Sprintf("%s after the connector's stored offset %s deleted from the source, and may never have been copied",
			english.Count(source.Start-reached, "offset"), english.Agree(source.Start-reached, "was", "were"))
		if !l.waived(p, CheckExpired, fmt.Sprintf("%d-%d", reached, source.Start-1), gone, "if no record is missing on the target") {
			p.Expired = source.Start - reached
		}
	}
	first, err := source.First(ctx, reached)
	switch {
	case err != nil:
		return err
	case first == nil:
		return l.caughtUp(ctx, p, source, target)
	case doubt != nil && !l.storedKnown:
		return fmt.Errorf("stored offsets are not available, and %w", doubt)
	case doubt != nil:
		p.note("the connector may be up to one offset.flush.interval.ms ahead of this position: %v", doubt)
	}
	p.State = Behind
	p.Next, _ = offsetmap.Next(first.Offset)
	p.Backlog = source.End - first.Offset
	p.NextBytes = len(first.Key) + len(first.Value)
	p.waitsSince(l.at, first)
	return nil
}

// caughtUp evaluates a partition in which the flow has nothing left to read. That is also
// the case if the records were deleted on either side, or an open transaction hides them.
func (l sampler) caughtUp(ctx context.Context, p *Partition, source, target peek.Log) error {
	if p.Expired > 0 {
		return errors.New("nothing is left to copy: check the target for a gap")
	}
	if target.Err != nil {
		return fmt.Errorf("the target cannot be read: %w", target.Err)
	}
	if target.High == 0 {
		switch kept, err := source.First(ctx, source.Start); {
		case err != nil:
			return err
		case kept == nil:
		case l.transforms:
			p.note("only the stored offset shows that the records were copied: transforms may have renamed the topic")
		case target.Topic == "":
			return errors.New("the stored offset is at the end of the log, but the target's partition is missing")
		case !l.waived(p, CheckTargetEmpty, p.End.String(), "the target's partition has never had a record", "if the connector was set to start at this offset"):
			return errors.New("only the stored offset shows that the records were copied")
		}
	}
	if p.Held == 0 {
		p.State, p.Next, p.Seconds = CaughtUp, p.End, new(0.0)
		return nil
	}
	first, err := source.Uncommitted().First(ctx, source.End)
	if p.State, p.Next = Held, p.End; first != nil {
		p.waitsSince(l.at, first)
	}
	return err
}

func (p *Partition) waitsSince(now time.Time, first *kgo.Record) {
	switch seconds := age(now, first.Timestamp); {
	case first.Timestamp.UnixMilli() < 0:
		p.note("the next record to copy has no timestamp, so its age is unknown")
	case *seconds < 0:
		p.note("the next record to copy has a timestamp %.3f s in the future, so its age is unknown", -*seconds)
	default:
		p.Seconds = seconds
	}
}

// locate advances a stored position to just after the original of the target's last record.
// The position is valid even with an error, which explains why the flow may be further ahead.
func (p *Partition) locate(ctx context.Context, source, target peek.Log, stored int64) (int64, error) {
	newest, err := target.Newest(ctx, 1)
	switch {
	case err != nil:
		return stored, fmt.Errorf("the target cannot be read: %w", err)
	case len(newest) == 0 && target.High > 0:
		return stored, errors.New("the target has no readable record left to compare")
	case len(newest) == 0:
		return stored, nil
	}
	last := newest[0]
	p.stamped = peek.Stamped(last)
	if stored >= source.End {
		return stored, nil
	}
	// Include the stored record as a candidate. Otherwise an identical later record would count as
	// copied.
	from, timestamps := stored-1, proof.Stamped
	if !p.stamped {
		since, err := source.Since(ctx, last)
		if err != nil {
			return stored, fmt.Errorf("the source's time index cannot be read: %w", err)
		}
		from, timestamps = max(from, since), proof.Kept
	} else if stored > 0 {
		if r, err := source.First(ctx, from); err != nil || r == nil || r.Offset != from {
			return stored, errors.Join(errors.New("the record at the stored offset cannot be read, and with LogAppendTime a later record could be mistaken for it"), err)
		}
	}
	content := peek.Content(timestamps)
	want, reached, matches := content(last), stored, 0
	err = source.Read(ctx, from, source.End, func(r *kgo.Record) bool {
		if content(r) == want {
			if matches++; matches == 1 {
				reached = r.Offset + 1
			}
		}
		if matches == 1 { // a twin may follow
			return p.stamped || r.Timestamp.Equal(last.Timestamp)
		}
		return matches == 0
	})
	switch {
	case matches > 1:
		return reached, errors.New("several source records equal the target's last record")
	case err != nil:
		return reached, fmt.Errorf("the search for the target's last record did not finish: %w", err)
	case matches == 0:
		return reached, errors.New("the target's last record was not found on the source (transforms, compaction, another writer or a recreated source topic)")
	}
	return reached, nil
}
