package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A GroupFailback is a request to commit the rollback offsets to a consumer group with
// [Migration.CommitBoundary].
type GroupFailback struct {
	// Group is the group.id that Flink's source will have.
	Group string
	// FlinkStopped attests how the Flink job ended and that it is not running now. The
	// plan's attestation is too old to be used. The group's state is no evidence either:
	// Flink's source never joins its group, so the group looks empty and accepts commits
	// while the job runs.
	FlinkStopped *offsetmap.Attestation[offsetmap.FlinkEnd]
	// Acceptances are waivers, as in [RollbackOptions].
	Acceptances []offsetmap.Acceptance
}

// Check returns an error if [CheckGroup] rejects Group. It returns an
// [*offsetmap.BlockedError] if FlinkStopped is missing or incomplete. Check does no I/O, so
// a program can call it before it changes anything. CommitBoundary makes the same checks.
func (r GroupFailback) Check() error {
	if err := CheckGroup(r.Group); err != nil {
		return err
	}
	return preflight.Blocked(checkFlinkEnded(r.FlinkStopped))
}

// checkFlinkEnded validates the attestation that the Flink job has stopped.
func checkFlinkEnded(attestation *offsetmap.Attestation[offsetmap.FlinkEnd]) []offsetmap.Finding {
	var out []offsetmap.Finding
	for _, f := range (offsetmap.Attestations{FlinkStopped: attestation}).Check() {
		if f.Check == checkid.AttestFlinkStopped {
			f.Check = checkid.RollbackFlinkEnd
			out = append(out, f)
		}
	}
	return out
}

// CommittedBoundary is the result of [Migration.CommitBoundary].
type CommittedBoundary struct {
	Digest       string                                    `json:"digest"`
	Group        string                                    `json:"group"`
	FlinkStopped offsetmap.Attestation[offsetmap.FlinkEnd] `json:"flinkStopped"`
	// Written is false if an earlier call had committed the offsets and none has changed.
	Written    bool                `json:"written"`
	Partitions []CommittedOffset   `json:"partitions"` // every partition of the rollback offsets, sorted
	Expiry     OffsetExpiry        `json:"expiry"`
	Findings   []offsetmap.Finding `json:"findings"` // warnings and waived findings, sorted
	// ResumePending means that the connector must be deleted before Flink starts; see
	// [RolledBack.ResumePending].
	ResumePending bool `json:"resumePending"`
}

// CommittedOffset is one offset of a group, read back.
type CommittedOffset struct {
	offsetmap.TopicPartition
	Next   offsetmap.NextOffset `json:"next"`   // C', the committed offset
	Before offsetmap.NextOffset `json:"before"` // the previous committed offset; null if there was none
}

// CommitBoundary commits the rollback offsets b to a consumer group on the source cluster.
// A Flink source that starts from that group then resumes where MirrorMaker 2 stopped.
// Call it after [Migration.Rollback], with [RolledBack.Boundary]. It commits all partitions
// in one request and reads them back. A second call leaves unchanged offsets as they are.
//
// CommitBoundary does not start Flink or resume the connector. Start Flink without a
// savepoint, because restored state takes precedence over the group's offsets. Start it
// before the offsets expire; see [OffsetExpiry].
//
// CommitBoundary requires that:
//
//   - the journal has a finished rollback of this plan, b matches what that rollback would
//     compute now, and the source still has the record at every rollback offset;
//   - the connector is STOPPED with no tasks, and its offsets and the target end offsets
//     are stable for longer than the flush timeout;
//   - [GroupFailback.FlinkStopped] attests how Flink ended and, with [WithFlink], Flink does
//     not report the job as running;
//   - the group has no members, and its offsets do not change between two samples;
//   - the group is at the offsets that the plan recorded, or at the rollback offsets
//     from an earlier call;
//   - the job's own group, if it is a different one, has not changed since planning;
//   - the journal has no failback of this plan in another mode (rollback/another-form).
//
// The samples cannot detect a running job that commits less often than they are taken. The
// operator must rule that out.
//
// Unmet conditions are listed in an [*offsetmap.BlockedError]. Other errors wrap:
//
//   - [ErrDrift] if the clusters or the connector changed since the rollback. If the
//     connector ran during the commit, the group has the offsets, but Flink must not start.
//   - [ErrPartlyCommitted] if the brokers refused some partitions, for example for lack of
//     permissions.
//   - [ErrOutcomeUnknown] if the commit could not be read back, or may still take effect.
//
// The journal records a commit as failed only if every partition was permanently refused.
// After any other outcome, later steps assume that Flink may be running.
func (m *Migration) CommitBoundary(ctx context.Context, plan *offsetmap.Plan, b *FailbackOffsets, r GroupFailback) (*CommittedBoundary, error) {
	f := &failback{
		m: m, plan: plan, goal: engine.CommitToGroup, to: history.Destination{Form: journal.FormGroup, Group: r.Group},
		offsets: b, flinkStopped: r.FlinkStopped, waivers: r.Acceptances,
	}
	return lockedStep(ctx, m, "commit-boundary", plan, func(ctx context.Context) (*CommittedBoundary, error) {
		out, err := f.toGroup(ctx)
		return out, inOperation(f.goal, err)
	})
}

func (f *failback) toGroup(ctx context.Context) (*CommittedBoundary, error) {
	if err := CheckGroup(f.to.Group); err != nil {
		return nil, err
	}
	if err := checkRollbackOffsets(f.plan, f.offsets); err != nil {
		return nil, err
	}
	if err := f.check(ctx, checkFlinkEnded(f.flinkStopped)); err != nil {
		return nil, err
	}
	out := &CommittedBoundary{Digest: f.plan.Digest, Group: f.to.Group, FlinkStopped: *f.flinkStopped, Findings: f.findings, ResumePending: f.resumePending()}
	since := f.last.earlier.Since
	out.Written = since.IsZero()
	for _, p := range f.offsets.flinkOffsets() {
		before := f.last.destination.committed[p.TopicPartition]
		out.Partitions = append(out.Partitions, CommittedOffset{p.TopicPartition, p.Next, before})
		out.Written = out.Written || before != p.Next
	}
	settings := f.m.offsetSettings(ctx)
	if out.Written {
		since = f.m.now()
		if err := f.commit(ctx, out.Partitions, settings.commitMetadata(f.plan.Digest)); err != nil {
			return nil, err
		}
	}
	out.Expiry = settings.expiry(since)
	if err := f.checkStillStopped(ctx, "the rollback offsets are committed to the group", "commit"); err != nil {
		return nil, err
	}
	return out, nil
}

// checkRollbackOffsets checks that the plan and the rollback offsets are valid and belong together.
func checkRollbackOffsets(plan *offsetmap.Plan, b *FailbackOffsets) error {
	if b == nil {
		return errors.New("no rollback offsets were given: a rollback before the start has none, so restore Flink from its savepoint")
	}
	if err := checkFlinkPlan(plan); err != nil {
		return err
	}
	if err := b.check(); err != nil {
		return fmt.Errorf("boundary: %w", err)
	}
	if other := cmp.Or(
		contrast("plan %q, but this plan has %q", b.Plan, plan.Digest),
		contrast("source cluster %q, but this plan has %q", b.SourceID, plan.Body.Source.ID),
		contrast("connector %q, but this plan has %q", b.Connector, plan.Body.Connector.Name),
	); other != "" {
		return refused(engine.CommitToGroup, ErrDrift, offsetsChangedFinding("", "the rollback offsets are for %s", other))
	}
	return nil
}

// compareWith compares the rollback offsets with those that a rollback computes now.
func (b *FailbackOffsets) compareWith(rows []offsetmap.Reverse) []offsetmap.Finding {
	var out []offsetmap.Finding
	had := make(map[offsetmap.TopicPartition]offsetmap.Reverse, len(b.Partitions))
	for _, p := range b.Partitions {
		had[p.TopicPartition] = p
	}
	for _, row := range rows {
		p, found := had[row.TopicPartition]
		delete(had, row.TopicPartition)
		switch {
		case !found:
			out = append(out, offsetsChangedFinding(row.String(), "the partition is missing from the rollback offsets; its rollback offset is %s", row.Next))
		case p != row:
			out = append(out, offsetsChangedFinding(row.String(), "the given rollback offset is %s (Connect offset %s, lost %d), but it is now %s (Connect offset %s, lost %d): "+
				"the connector has run since, another process wrote its offsets, or the file was edited",
				p.Next, p.Stored, p.Lost, row.Next, row.Stored, row.Lost))
		}
	}
	for tp := range had {
		out = append(out, offsetsChangedFinding(tp.String(), "the partition is in the rollback offsets but not in the plan's topics"))
	}
	return out
}

func offsetsChangedFinding(scope, format string, args ...any) offsetmap.Finding {
	return blocking(checkid.RollbackBoundaryChanged, scope, format, args...)
}

// topicsOf lists the topics of a plan.
func topicsOf(plan *offsetmap.Plan) []string {
	return distinct(plan.Body.Rows, func(r offsetmap.Row) string { return r.Topic })
}

// OffsetExpiry says when the brokers may delete the offsets of an idle group. For a group
// that never had members, that is offsets.retention.minutes after the commit (KIP-211). A
// Flink source that starts after that finds no offsets and applies its reset strategy.
type OffsetExpiry struct {
	// RetentionMinutes is the smallest offsets.retention.minutes of the source's
	// brokers; null when it is not known of all of them.
	RetentionMinutes *int64 `json:"retentionMinutes"`
	// Earliest is the earliest time at which the offsets can expire, by the local clock. It
	// is nil if unknown.
	Earliest *offsetmap.Time `json:"earliest"`
	// Unknown says why Earliest is nil, and is otherwise empty.
	Unknown string `json:"unknown"`
}

// offsetSettings has the smallest value, over all brokers, of each offset setting.
type offsetSettings struct {
	retention   offsetmap.Fact[int64] // offsets.retention.minutes
	maxMetadata offsetmap.Fact[int64] // offset.metadata.max.bytes
}

func (m *Migration) offsetSettings(ctx context.Context) offsetSettings {
	brokers, err := preflight.ReadBrokerSettings(ctx, m.source.Admin)
	if err != nil {
		unknown := offsetmap.NotKnown[int64](prefixed("the source", err))
		return offsetSettings{unknown, unknown}
	}
	return parseOffsetSettings(brokers)
}

func parseOffsetSettings(brokers map[int32]preflight.Settings) offsetSettings {
	return offsetSettings{
		retention:   factOf(preflight.SmallestSetting(brokers, preflight.KeyOffsetsRetention)),
		maxMetadata: factOf(preflight.SmallestSetting(brokers, "offset.metadata.max.bytes")),
	}
}

// commitMetadata returns the commit metadata that identifies the plan, or "" if the brokers might
// refuse it as too long.
func (s offsetSettings) commitMetadata(digest string) string {
	note := "flinkmm2 " + digest[:min(len(digest), len("sha256:")+12)]
	if most, known := s.maxMetadata.Get(); !known || most < int64(len(note)) {
		return ""
	}
	return note
}

func (s offsetSettings) expiry(committed time.Time) OffsetExpiry {
	minutes, known := s.retention.Get()
	if !known {
		return OffsetExpiry{Unknown: s.retention.Err().Error()}
	}
	at := offsetmap.At(preflight.OffsetsKeptUntil(committed, minutes))
	return OffsetExpiry{RetentionMinutes: &minutes, Earliest: &at}
}
