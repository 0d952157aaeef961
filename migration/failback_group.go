package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/internal/history"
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
	return preflight.Blocked(r.findings())
}

func (r GroupFailback) form() history.Destination {
	return history.Destination{Form: journal.FormGroup, Group: r.Group}
}

func (r GroupFailback) findings() []offsetmap.Finding { return checkFlinkEnded(r.FlinkStopped) }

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
	return lockedStep(ctx, m, "commit-boundary", plan, func(ctx context.Context) (*CommittedBoundary, error) {
		return m.commitRollbackOffsetsLocked(ctx, plan, b, r)
	})
}

func (m *Migration) commitRollbackOffsetsLocked(ctx context.Context, plan *offsetmap.Plan, b *FailbackOffsets, r GroupFailback) (*CommittedBoundary, error) {
	first, err := m.checkBeforeCommit(ctx, plan, b, r)
	if err != nil {
		return nil, inOperation(engine.CommitToGroup, err)
	}
	result, err := m.reachRollbackGoal(ctx, engine.CommitToGroup, plan, r.Acceptances)
	if err != nil {
		return nil, err
	}
	out, err := m.recheckAndCommit(ctx, plan, b, r, result, first)
	if err != nil {
		return nil, inOperation(engine.CommitToGroup, err)
	}
	return out, nil
}

// checkBeforeCommit runs the checks that need no wait, and returns the first sample of the groups.
func (m *Migration) checkBeforeCommit(ctx context.Context, plan *offsetmap.Plan, b *FailbackOffsets, r GroupFailback) (groupSamples, error) {
	if err := CheckGroup(r.Group); err != nil {
		return groupSamples{}, err
	}
	if err := checkRollbackOffsets(plan, b); err != nil {
		return groupSamples{}, err
	}
	earlier, err := m.failbackDestination(ctx, plan.Digest, r.form())
	if err != nil {
		return groupSamples{}, &RefusedError{Act: string(engine.CommitToGroup), Findings: []offsetmap.Finding{unreadableJournalFinding(err)}, kind: ErrNotKnown}
	}
	sample := m.sampleGroups(ctx, r.Group, plan, b)
	if err := ctx.Err(); err != nil { // report the cancellation, not the reads that it broke
		return sample, err
	}
	findings := slices.Concat(r.findings(), sample.findings(plan, b.flinkOffsets(), earlier), earlier.Findings(r.form()))
	return sample, preflight.Blocked(offsetmap.Accept(findings, r.Acceptances))
}

// recheckAndCommit samples the groups again after the offsets were stable, and commits.
func (m *Migration) recheckAndCommit(ctx context.Context, plan *offsetmap.Plan, b *FailbackOffsets, r GroupFailback, result goalResult, first groupSamples) (*CommittedBoundary, error) {
	earlier, err := m.failbackDestination(ctx, plan.Digest, r.form())
	if err != nil {
		return nil, err
	}
	second := m.sampleGroups(ctx, r.Group, plan, b)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	rows, blockers := reverseOffsets(plan, result.seen, r.Acceptances)
	var moved []offsetmap.Finding
	if rows != nil {
		moved = m.checkOffsetsCurrent(ctx, plan, b, rows, result.seen)
	}
	findings := slices.Concat(r.findings(), second.findings(plan, b.flinkOffsets(), earlier), earlier.Findings(r.form()), first.changesUntil(second), result.operator, blockers, moved)
	findings = offsetmap.Accept(findings, r.Acceptances)
	if err := preflight.Blocked(findings); err != nil {
		if len(moved) > 0 {
			return nil, &RefusedError{Act: string(engine.CommitToGroup), Findings: blocking(findings), kind: ErrDrift}
		}
		return nil, err
	}
	out := &CommittedBoundary{Digest: plan.Digest, Group: r.Group, FlinkStopped: *r.FlinkStopped, Findings: findings, Partitions: make([]CommittedOffset, 0, len(rows))}
	want := make(history.Ends, len(rows))
	for _, row := range b.flinkOffsets() {
		want[row.TopicPartition] = row.Next
		out.Partitions = append(out.Partitions, CommittedOffset{row.TopicPartition, row.Next, second.destination.committed[row.TopicPartition]})
	}
	out.ResumePending = result.resumePending()
	settings := m.offsetSettings(ctx)
	since := earlier.Since
	if since.IsZero() || !hasCommitted(second.destination.committed, want) {
		since, out.Written = m.now(), true
		if err := m.commit(ctx, plan, r, result.entries, settings.commitMetadata(plan.Digest), second.destination.committed, want); err != nil {
			return nil, err
		}
	}
	out.Expiry = settings.expiry(since)
	var done []string
	if out.Written {
		done = []string{"commit"}
	}
	if err := m.checkStillStopped(ctx, plan, result.seen, groupFailbackWording, done); err != nil {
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
	return b.checkPlan(plan)
}

// checkPlan checks that the rollback offsets belong to the plan.
func (b *FailbackOffsets) checkPlan(plan *offsetmap.Plan) error {
	for _, c := range []struct{ what, have, want string }{
		{"plan", b.Plan, plan.Digest},
		{"source cluster", b.SourceID, plan.Body.Source.ID},
		{"connector", b.Connector, plan.Body.Connector.Name},
	} {
		if c.have != c.want {
			return &RefusedError{Act: string(engine.CommitToGroup), kind: ErrDrift, Findings: []offsetmap.Finding{
				offsetsChangedFinding("", "the rollback offsets are for %s %q, but this plan has %q", c.what, c.have, c.want),
			}}
		}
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
			out = append(out, offsetsChangedFinding(row.String(), "the given rollback offset is %s (Connect offset %s, lost %d), but it is now %s (Connect offset %s, lost %d): the connector has run since, another process wrote its offsets, or the file was edited",
				p.Next, p.Stored, p.Lost, row.Next, row.Stored, row.Lost))
		}
	}
	for tp := range had {
		out = append(out, offsetsChangedFinding(tp.String(), "the partition is in the rollback offsets but not in the plan's topics"))
	}
	return out
}

func offsetsChangedFinding(scope, format string, args ...any) offsetmap.Finding {
	return offsetmap.Finding{
		Check: checkid.RollbackBoundaryChanged, Severity: offsetmap.Block, Scope: scope,
		Detail: fmt.Sprintf(format, args...), Acceptable: offsetmap.Never,
	}
}

func blocking(findings []offsetmap.Finding) []offsetmap.Finding {
	return slices.DeleteFunc(slices.Clone(findings), func(f offsetmap.Finding) bool { return f.Severity != offsetmap.Block })
}

// hasCommitted reports whether all wanted offsets are committed.
func hasCommitted(committed, want history.Ends) bool {
	for tp, next := range want {
		if committed[tp] != next {
			return false
		}
	}
	return true
}

// topicsOf lists the topics of a plan.
func topicsOf(plan *offsetmap.Plan) []string {
	all := map[string]bool{}
	for _, r := range plan.Body.Rows {
		all[r.Topic] = true
	}
	return slices.Sorted(maps.Keys(all))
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
	brokers, err := preflight.ReadBrokerSettings(ctx, m.cfg.Source.Admin)
	if err != nil {
		err = fmt.Errorf("the source: %w", err)
		return offsetSettings{retention: offsetmap.NotKnown[int64](err), maxMetadata: offsetmap.NotKnown[int64](err)}
	}
	return parseOffsetSettings(brokers)
}

func parseOffsetSettings(brokers map[int32]preflight.Settings) offsetSettings {
	least := func(key string) offsetmap.Fact[int64] {
		v, err := preflight.SmallestSetting(brokers, key)
		if err != nil {
			return offsetmap.NotKnown[int64](err)
		}
		return offsetmap.Known(v)
	}
	return offsetSettings{retention: least(preflight.KeyOffsetsRetention), maxMetadata: least("offset.metadata.max.bytes")}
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
