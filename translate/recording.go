package translate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/mm2record"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Recording holds the source data that translation needs: the offset syncs, the groups'
// offsets, and fingerprints of the records at those offsets. A short record can be guessed
// from its fingerprint, so protect a recording as you protect the topics.
type Recording struct{ body recorded }

type recorded struct {
	At     offsetmap.Time `json:"at"`
	Source string         `json:"sourceClusterId"`
	Target string         `json:"targetClusterId"`
	Flow   Flow           `json:"flow"`
	// Serial numbers the recordings in a series. A recording without a serial was made by a version
	// that did not account for all unread records.
	Serial int64 `json:"serial,omitempty"`
	// SyncsRead is the offset up to which the offset-syncs topic with SyncsID has been read.
	SyncsID    offsetmap.TopicID   `json:"syncsTopicId"`
	SyncsRead  int64               `json:"syncsRead"`
	Findings   []offsetmap.Finding `json:"findings"`
	Partitions []partition         `json:"partitions"`
}

type partition struct {
	offsetmap.TopicPartition
	SourceID  offsetmap.TopicID `json:"sourceTopicId"`
	TargetID  offsetmap.TopicID `json:"targetTopicId"`
	Start     int64             `json:"start"`
	Readable  int64             `json:"readable"` // the end for the connector's isolation level
	End       int64             `json:"end"`
	Compacted bool              `json:"compacted"`       // on the source
	TargetEnd int64             `json:"targetEnd"`       // measured before the source was read
	Began     *pair             `json:"began,omitempty"` // see RecordOptions
	Syncs     syncLog           `json:"syncs"`
	Positions []position        `json:"positions"`
	Ends      []ends            `json:"ends,omitempty"` // of this and earlier recordings
	// Uncopied is the result of a search: no record from Up on has a copy below Down.
	Uncopied *pair    `json:"uncopied,omitempty"`
	Awaited  *awaited `json:"awaited,omitempty"`
	// Strays says, by group, where the target partition has the first unread record of
	// another source partition.
	Strays map[string]int64 `json:"strays,omitempty"`
}

// Summary describes the contents of a [Recording].
type Summary struct {
	At      offsetmap.Time `json:"at"`
	Groups  int            `json:"groups"`
	Offsets int            `json:"offsets"`
	Syncs   int            `json:"syncs"`
	// Findings are about groups of the source. They become part of a plan.
	Findings []offsetmap.Finding `json:"findings"`
}

// Summary returns counts of the recording's contents.
func (r *Recording) Summary() Summary {
	s, groups := Summary{At: r.body.At, Findings: slices.Clone(r.body.Findings)}, map[string]bool{}
	for _, part := range r.body.Partitions {
		s.Syncs += len(part.Syncs)
		for _, p := range part.Positions {
			s.Offsets += len(p.Groups)
			for _, g := range p.Groups {
				groups[g] = true
			}
		}
	}
	s.Groups = len(groups)
	return s
}

// A Landmark pairs a source offset with a target offset. Every source record from that offset
// onward was copied at or after the target offset.
type Landmark struct {
	offsetmap.TopicPartition
	Source offsetmap.NextOffset `json:"source"`
	Target offsetmap.NextOffset `json:"target"`
}

// Landmarks returns, for each partition, the last offset sync before all groups' offsets, or
// offset 0 of both logs if there is none. The records at a landmark may have expired.
func (r *Recording) Landmarks() (all []Landmark) {
	for _, part := range r.body.Partitions {
		slowest, at := part.End, pair{}
		for _, p := range part.Positions {
			slowest = min(slowest, p.offset())
		}
		if i := part.Syncs.anchor(slowest); i >= 0 {
			at = part.Syncs[i]
		}
		all = append(all, Landmark{part.TopicPartition, place(at.Up), place(at.Down)})
	}
	return all
}

// RecordOptions configure [Record].
type RecordOptions struct {
	// Groups lists groups on the source. The default is every group that has an offset for
	// the flow's topics and that the client may describe.
	Groups []string
	// Filter, if not nil, narrows the default of Groups to the groups for which it returns true.
	Filter func(group string) bool
	// Previous is the last recording of the flow, and is not modified. Its offset syncs are
	// carried over, because compaction keeps only the newest in MirrorMaker 2's topic.
	Previous *Recording
	// Began holds the source offsets at which the connector was last started, if they were
	// set explicitly, and the target's end offsets at that time. Older syncs are then ignored,
	// and a group at exactly such an offset needs no sync.
	Began []Landmark
	// Now is the time of the recording. By default, time.Now.
	Now time.Time
}

// Record reads the groups' offsets on the source, and the data needed to translate them.
// It writes to neither cluster. The error wraps [ErrMoved] if [RecordOptions.Previous] is a
// recording of other clusters.
func Record(ctx context.Context, source, target *kgo.Client, flow Flow, o RecordOptions) (*Recording, error) {
	if err := flow.check(); err != nil {
		return nil, err
	}
	r := recorded{At: offsetmap.At(cmp.Or(o.Now, time.Now())), Flow: flow, Findings: []offsetmap.Finding{}}
	var before recorded
	if o.Previous != nil {
		before = o.Previous.body
	}
	r.Serial = before.Serial + 1
	// This order ensures that no commit, sync or copy is beyond the measured source end offsets.
	committed, err := r.readGroups(ctx, source, o.Groups, o.Filter)
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	holder := source
	if flow.SyncsOnTarget {
		holder = target
	}
	syncs, err := r.readSyncs(ctx, holder, before)
	if err != nil {
		return nil, fmt.Errorf("offset syncs: %w", err)
	}
	to, err := measure(ctx, target, offsetmap.ReadCommitted, flow.targets()...)
	if err != nil {
		return nil, fmt.Errorf("target: %w", err)
	}
	from, err := measure(ctx, source, flow.Isolation, flow.sources()...)
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	r.Source, r.Target = from.ClusterID, to.ClusterID
	otherClusters := before.Source != r.Source || before.Target != r.Target
	if o.Previous != nil && otherClusters {
		return nil, fmt.Errorf("%w: the previous recording is from cluster %s to %s, this one from %s to %s",
			ErrMoved, before.Source, before.Target, r.Source, r.Target)
	}
	known := map[offsetmap.TopicPartition]partition{}
	for _, part := range before.Partitions {
		known[part.TopicPartition] = part
	}
	began := map[offsetmap.TopicPartition]*pair{}
	for _, l := range o.Began {
		if l.Source.IsNone() || l.Target.IsNone() {
			return nil, fmt.Errorf("the connector's start offsets for %s: %w", l.TopicPartition, offsetmap.ErrOffset)
		}
		began[l.TopicPartition] = &pair{number(l.Source), number(l.Target)}
	}
	for _, topic := range flow.sources() {
		for _, l := range from.logs[topic].Logs {
			tp := l.TopicPartition
			part := partition{TopicPartition: tp, SourceID: from.Topics[topic].ID, TargetID: to.Topics[flow.Topics[topic]].ID}
			if old := known[tp]; old.SourceID == part.SourceID && old.TargetID == part.TargetID {
				part.Syncs, part.Ends, part.Uncopied = slices.Clone(old.Syncs), old.Ends, old.Uncopied
			}
			for _, p := range syncs[tp] {
				part.Syncs = part.Syncs.add(p)
			}
			if part.Began = began[tp]; part.Began != nil {
				part.Syncs = slices.DeleteFunc(part.Syncs, func(p pair) bool { return p.Down < part.Began.Down })
			}
			r.Partitions = append(r.Partitions, part)
		}
	}
	if err := r.survey(ctx, from, to, committed); err != nil {
		return nil, err
	}
	return &Recording{r}, nil
}

// survey reads the records of both sides.
func (r *recorded) survey(ctx context.Context, from, to *site, committed map[offsetmap.TopicPartition]groupsAt) error {
	names := r.Flow.sources()
	if err := from.describe(ctx, "source"); err != nil {
		return err
	}
	if err := to.describe(ctx, "target"); err != nil {
		return err
	}
	shared := &round{serial: r.Serial, partitions: len(r.Partitions)}
	left := make([][]*unsynced, len(r.Partitions))
	if err := parallel.Try(ctx, len(left), maxConcurrent, func(ctx context.Context, i int) (err error) {
		tp := r.Partitions[i].TopicPartition
		left[i], err = r.Partitions[i].survey(from.log(ctx, tp), to.log(ctx, r.Flow.target(tp)), committed[tp], shared)
		return err
	}); err != nil {
		return err
	}
	return parallel.Try(ctx, len(names), maxConcurrent, func(ctx context.Context, i int) error {
		var t topicCopy
		var missing []*unsynced
		for n := range r.Partitions {
			if part := &r.Partitions[n]; part.Topic == names[i] {
				t.parts, missing = append(t.parts, part), append(missing, left[n]...)
			}
		}
		for _, l := range to.logs[r.Flow.Topics[names[i]]].Logs {
			t.targets = append(t.targets, to.log(ctx, l.TopicPartition))
		}
		return t.findMisplaced(missing)
	})
}

// round is what the partitions of one recording share.
type round struct {
	serial     int64
	partitions int
	held       atomic.Int64 // towards misplacedLimit
}

// groupsAt lists the groups of one partition by their committed offset.
type groupsAt map[int64][]string

func (part *partition) survey(source, target log, groups groupsAt, r *round) ([]*unsynced, error) {
	part.Start, part.Readable, part.End, part.Positions = source.start, source.end, source.watermark, []position{}
	part.Compacted, part.TargetEnd = source.compacted, target.watermark
	for at, names := range collect.InOrder(groups) {
		p := position{Committed: at, Groups: names}
		if err := p.survey(source, part.Syncs, part.TargetEnd); err != nil {
			return nil, err
		}
		part.Positions = append(part.Positions, p)
	}
	part.noteEnds(r.serial)
	part.markExpired()
	if err := part.findReplay(source, target, max(1, keptAwaited/r.partitions)); err != nil {
		return nil, err
	}
	left, err := part.followUnsynced(source, target, &r.held)
	part.Syncs = part.Syncs.thinned(source.start, part.Positions)
	return left, err
}

// readSyncs returns the syncs that were written since the previous recording.
func (r *recorded) readSyncs(ctx context.Context, client *kgo.Client, before recorded) (map[offsetmap.TopicPartition]syncLog, error) {
	syncs := map[offsetmap.TopicPartition]syncLog{}
	if r.Flow.SyncsTopic == "" {
		return syncs, nil
	}
	s, err := measure(ctx, client, offsetmap.ReadUncommitted, r.Flow.SyncsTopic)
	if err != nil {
		return nil, err
	}
	tp := offsetmap.TopicPartition{Topic: r.Flow.SyncsTopic} // MirrorMaker 2 writes to no other partition
	r.SyncsID, r.SyncsRead = s.Topics[tp.Topic].ID, s.partition(tp).High
	var from int64
	if before.SyncsID == r.SyncsID && before.SyncsRead <= r.SyncsRead && maps.Equal(before.Flow.Topics, r.Flow.Topics) {
		from = before.SyncsRead
	}
	return syncs, s.readToEnd(ctx, tp, from, func(key, value []byte) error {
		one, err := mm2record.DecodeOffsetSync(key, value)
		if errors.Is(err, mm2record.ErrTombstone) {
			return nil
		}
		if _, wanted := r.Flow.Topics[one.Partition.Topic]; wanted {
			syncs[one.Partition] = syncs[one.Partition].add(pair{number(one.Upstream), number(one.Downstream)})
		}
		return err
	})
}
