package translate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/flinkmm2/flinkmm2/internal/base/parallel"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/mm2record"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A Plan lists the offsets to commit to the target's groups. A plan that no longer matches
// its digest, in its file or in memory, is refused.
type Plan struct {
	Digest string // offsetmap.Digest of Body
	Body   Body
}

// Body is the content of a [Plan].
type Body struct {
	CreatedAt  offsetmap.Time      `json:"createdAt"`
	ExpiresAt  offsetmap.Time      `json:"expiresAt"`
	RecordedAt offsetmap.Time      `json:"recordedAt"` // when the groups' offsets were read
	Source     string              `json:"sourceClusterId"`
	Target     string              `json:"targetClusterId"`
	Findings   []offsetmap.Finding `json:"findings"` // warnings, and what was waived
	Rows       []Row               `json:"rows"`     // by group, topic and partition
}

// Row is the translation of one group's offset in one partition.
type Row struct {
	Group     string                   `json:"group"`
	Source    offsetmap.TopicPartition `json:"source"`
	Committed offsetmap.NextOffset     `json:"committed"`

	TargetGroup string                   `json:"targetGroup"`
	Target      offsetmap.TopicPartition `json:"target"`
	TargetID    offsetmap.TopicID        `json:"targetTopicId"`
	Translated  offsetmap.NextOffset     `json:"translated"`

	Method Method `json:"method"`
	// RepeatsAtMost is the maximum number of records before Committed that the group reads
	// again. It excludes duplicates written by the connector, which every consumer sees.
	RepeatsAtMost int64    `json:"repeatsAtMost"`
	Notes         []string `json:"notes,omitempty"`

	// Backup is what TargetGroup had committed when the plan was made.
	Backup         offsetmap.NextOffset `json:"backup"`
	BackupMetadata string               `json:"backupMetadata,omitempty"`

	// Checkpoint and Timestamp are for comparison: the offsets given by MirrorMaker 2's last
	// checkpoint and by a timestamp lookup. Either can be none.
	Checkpoint offsetmap.NextOffset `json:"checkpoint"`
	Timestamp  offsetmap.NextOffset `json:"timestamp"`
}

func (r Row) scope() string { return r.Group + "/" + r.Source.String() }

// PlanOptions configure [MakePlan].
type PlanOptions struct {
	// Groups selects among the recording's groups. By default, all.
	Groups []string
	// Prefix is added to each group's name on the target, to rehearse with shadow groups.
	Prefix string
	// TimestampOnly translates by timestamp lookup only. If that may skip records, the
	// plan is blocked.
	TimestampOnly bool
	Acceptances   []offsetmap.Acceptance
	// Now is the start of the plan's lifetime, [offsetmap.DefaultLifetime]. The default is [time.Now].
	Now time.Time
}

func (o PlanOptions) selects(group string) bool {
	return len(o.Groups) == 0 || slices.Contains(o.Groups, group)
}

// MakePlan translates the recorded offsets of source groups into offsets on the target. It reads only the target, and writes nothing.
//
// It never returns a partial plan: an [*offsetmap.BlockedError] lists every blocking finding.
// The error wraps [ErrMoved] if the target cluster or a topic differs from the recording.
func MakePlan(ctx context.Context, target *kgo.Client, recording *Recording, o PlanOptions) (*Plan, error) {
	if recording == nil || len(recording.body.Partitions) == 0 {
		return nil, errors.New("no recording: make one with Record or ReadRecording")
	}
	if recording.body.Serial == 0 {
		return nil, errors.New("the recording is from an older version, which did not account for all unread records: make a new recording from it, which keeps its offset syncs")
	}
	r, now := recording.body, cmp.Or(o.Now, time.Now())
	b := Body{CreatedAt: offsetmap.At(now), ExpiresAt: offsetmap.At(now.Add(offsetmap.DefaultLifetime)), RecordedAt: r.At, Source: r.Source, Target: r.Target}
	if err := b.translate(ctx, target, r, o); err != nil {
		return nil, fmt.Errorf("target: %w", err)
	}
	b.accountForGroups(r, o)
	if err := b.backUp(ctx, target); err != nil {
		return nil, fmt.Errorf("target: %w", err)
	}
	if err := b.addCheckpoints(ctx, target, r.Flow.CheckpointsTopic); err != nil {
		b.Findings = append(b.Findings, warn(CheckCheckpoints, "", "%v", err))
	}
	b.Findings = offsetmap.Accept(b.Findings, o.Acceptances)
	if err := blocked(b.Findings); err != nil {
		return nil, err
	}
	digest, err := history.DigestOf(b)
	if err != nil {
		return nil, err
	}
	return &Plan{digest, b}, nil
}

func (b *Body) translate(ctx context.Context, client *kgo.Client, r recorded, o PlanOptions) error {
	s, err := measure(ctx, client, offsetmap.ReadCommitted, r.Flow.targets()...)
	if err != nil {
		return err
	}
	if s.ClusterID != r.Target {
		return fmt.Errorf("%w: this is cluster %s, the recording is for %s", ErrMoved, s.ClusterID, r.Target)
	}
	if err := s.describe(ctx, "target"); err != nil {
		return err
	}
	parts := make([]Body, len(r.Partitions))
	err = parallel.Try(ctx, len(parts), maxConcurrent, func(ctx context.Context, i int) error {
		part := &r.Partitions[i]
		tp := r.Flow.target(part.TopicPartition)
		if s.Topics[tp.Topic].ID != part.TargetID {
			return fmt.Errorf("%w: topic %s was recreated since the recording", ErrMoved, tp.Topic)
		}
		l := s.log(ctx, tp)
		for _, p := range part.Positions {
			switch {
			case !slices.ContainsFunc(p.Groups, o.selects):
			case !s.Topics[tp.Topic].Has(tp.Partition):
				parts[i].Findings = []offsetmap.Finding{block(CheckNoPartition, offsetmap.Never, part.String(), "the target has no partition %s", tp)}
			default:
				if err := parts[i].addRows(part, &p, tp, l, o); err != nil {
					return err
				}
			}
		}
		return nil
	})
	for _, part := range parts {
		b.Rows, b.Findings = append(b.Rows, part.Rows...), append(b.Findings, part.Findings...)
	}
	slices.SortStableFunc(b.Rows, func(a, b Row) int { return strings.Compare(a.Group, b.Group) })
	return err
}

func (b *Body) block(check string, how offsetmap.Acceptable, scope, format string, args ...any) {
	b.Findings = append(b.Findings, block(check, how, scope, format, args...))
}

// addRows adds a row for each group at a position. A row with a blocking finding shows what
// happens if the finding is waived.
func (b *Body) addRows(part *partition, p *position, tp offsetmap.TopicPartition, target log, o PlanOptions) error {
	a, err := part.translate(p, target)
	if err != nil {
		return err
	}
	byTime, err := p.byTimestamp(target)
	if err != nil {
		return err
	}
	unread := *cmp.Or(p.NotAfter, &target.start)
	if a.method != "" {
		unread = a.offset
	}
	if o.TimestampOnly && a.method != LogStart {
		if a, err = part.timestampOnly(p, byTime, a, target); err != nil {
			return err
		}
	}
	for _, group := range p.Groups {
		if !o.selects(group) {
			continue
		}
		a, unread := a, unread
		if at, ok := part.Strays[group]; ok {
			unread = min(unread, at)
			a = a.atMost(at, "unread records of another source partition are stored here; records of that partition that the group has already read add to the reported number of duplicates")
		}
		for _, why := range []string{p.Unchecked, a.doubt} {
			if why != "" {
				b.block(CheckMaySkip, offsetmap.Exact, group+"/"+part.Topic, "partition %d: %s", part.Partition, why)
			}
		}
		row := Row{
			Group: group, Source: part.TopicPartition, Committed: place(p.Committed),
			TargetGroup: o.Prefix + group, Target: tp, TargetID: part.TargetID, Translated: place(a.offset),
			Method: a.method, RepeatsAtMost: a.repeats, Notes: a.notes, Timestamp: place(byTime),
		}
		if a.method == "" {
			row.Method, row.Translated, row.RepeatsAtMost = LogStart, place(target.start), max(target.watermark-target.start, p.Committed)
			b.block(CheckUntranslated, offsetmap.ByScope, row.scope(), "%s", strings.Join(a.notes, "; "))
			// The log start is safe only if the unread records are still there.
			a.offset = unread
		}
		if gone := target.start - a.offset; gone > 0 {
			row.Method, row.Translated = LogStart, place(target.start)
			b.block(CheckExpired, offsetmap.Exact, fmt.Sprintf("%s:%d", row.scope(), gone),
				"the translated offset is %d, but the target's log starts at %d: up to %s expired there",
				a.offset, target.start, english.Phrase(gone, "unread record has", "unread records have"))
		}
		b.Rows = append(b.Rows, row)
	}
	return nil
}

// accountForGroups makes sure that every selected group has a row or a finding.
func (b *Body) accountForGroups(r recorded, o PlanOptions) {
	mentioned := map[string]bool{}
	for _, row := range b.Rows {
		mentioned[row.Group] = true
	}
	for _, f := range r.Findings {
		if o.selects(f.Scope) {
			b.Findings, mentioned[f.Scope] = append(b.Findings, f), true
		}
	}
	for _, group := range o.Groups {
		if !mentioned[group] {
			b.block(CheckGroupUnread, offsetmap.ByScope, group, "the group had no offset for these topics at %s", r.At)
		}
	}
	if len(b.Rows) == 0 {
		b.block(CheckGroupUnread, offsetmap.Never, "", "no group has an offset to translate for %s", english.Join(r.Flow.sources()))
	}
}

func (b *Body) backUp(ctx context.Context, client *kgo.Client) error {
	groups, err := readTargetGroups(ctx, client, b.Rows)
	if err != nil {
		return err
	}
	b.Findings = append(b.Findings, activeAmong(groups)...)
	for _, g := range groups {
		for i := range g.rows {
			row := &g.rows[i]
			held := g.committed[row.Target]
			row.Backup, row.BackupMetadata = held.at, held.metadata
			if row.Backup.Compare(row.Translated) > 0 {
				b.block(CheckRewind, offsetmap.ByScope, row.scope(),
					"on the target, group %s would be rewound from %s to %s", g.name, row.Backup, row.Translated)
			}
		}
	}
	return nil
}

func (b *Body) addCheckpoints(ctx context.Context, client *kgo.Client, topic string) error {
	if topic == "" {
		return nil
	}
	s, err := measure(ctx, client, offsetmap.ReadUncommitted, topic)
	if errors.Is(err, kerr.UnknownTopicOrPartition) { // no MirrorCheckpointConnector runs
		return nil
	}
	if err != nil {
		return err
	}
	points := mm2record.Checkpoints{}
	if err := s.readToEnd(ctx, offsetmap.TopicPartition{Topic: topic}, 0, points.Add); err != nil {
		return err
	}
	for i, row := range b.Rows {
		b.Rows[i].Checkpoint = points[row.Group][row.Target].Downstream
	}
	return nil
}
