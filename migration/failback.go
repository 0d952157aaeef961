package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/checkid"
	"github.com/flinkmm2/flinkmm2/internal/engine"
	"github.com/flinkmm2/flinkmm2/internal/english"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/preflight"
)

// A Failback is a request to return the job to Flink with [Migration.Failback].
type Failback struct {
	// Form is [journal.FormInitializer], [journal.FormLegacy], [journal.FormSQL] or
	// [journal.FormOldSavepoint]. The other modes have their own methods.
	Form journal.FailbackMode
	// FlinkStopped attests how the Flink job ended and that it is not running now. The
	// plan's attestation is too old to be used.
	FlinkStopped *offsetmap.Attestation[offsetmap.FlinkEnd]
	// Savepoint is the savepoint that FormOldSavepoint restores. Read it again, with all
	// clusters, because a restored job reads all of its partitions and not only the plan's.
	// A nil Savepoint causes a finding. For Cluster, see [SavepointFailback.Cluster].
	Savepoint *flinkstate.Snapshot
	Cluster   string
	// Acceptances are waivers, as in [RollbackOptions].
	Acceptances []offsetmap.Acceptance
}

// Check returns an error if [Migration.Failback] does not support Form. It returns an
// [*offsetmap.BlockedError] if FlinkStopped is missing or incomplete. Check does no I/O, so
// a program can call it before it changes anything. Migration.Failback also calls it.
func (h Failback) Check() error {
	if !slices.Contains([]journal.FailbackMode{journal.FormInitializer, journal.FormLegacy, journal.FormSQL, journal.FormOldSavepoint}, h.Form) {
		return fmt.Errorf("unsupported failback form %q: want %s, %s, %s or %s", h.Form, journal.FormInitializer, journal.FormLegacy, journal.FormSQL, journal.FormOldSavepoint)
	}
	return preflight.Blocked(checkFlinkEnded(h.FlinkStopped))
}

func (h Failback) goal() engine.Goal {
	if h.Form == journal.FormOldSavepoint {
		return engine.OldSavepoint
	}
	return engine.ManualFailback
}

// FailbackResult is the result of [Migration.Failback].
type FailbackResult struct {
	Digest       string                                    `json:"digest"`
	Form         journal.FailbackMode                      `json:"form"`
	FlinkStopped offsetmap.Attestation[offsetmap.FlinkEnd] `json:"flinkStopped"`
	// Since is when this call or an earlier one recorded the failback in the journal.
	Since offsetmap.Time `json:"since"`
	// Savepoint is the location of the plan's savepoint. Only FormOldSavepoint sets it.
	Savepoint string `json:"savepoint"`
	// Partitions has the offsets at which Flink resumes, sorted: C', or C with FormOldSavepoint.
	Partitions []StartingOffset    `json:"partitions"`
	Findings   []offsetmap.Finding `json:"findings"` // warnings and waived findings, sorted
	// ResumePending means that the connector must be deleted before Flink starts; see
	// [RolledBack.ResumePending].
	ResumePending bool `json:"resumePending"`
}

// A StartingOffset is the offset at which Flink resumes one partition.
type StartingOffset struct {
	offsetmap.TopicPartition
	Next offsetmap.NextOffset `json:"next"`
}

// Failback records in the journal that Flink resumes from the rollback offsets, given as
// starting offsets, or from the plan's savepoint. After that, any other failback mode is
// blocked, and no plan can be made from an older savepoint. A second call changes
// nothing. Failback does not start Flink or resume the connector. The journal and [Step]
// call this operation "hand-back".
//
// For starting offsets, b is [RolledBack.Boundary]. The conditions are those of
// [Migration.CommitBoundary], except those on the group that is committed to.
//
// [journal.FormOldSavepoint] does not use b, so it also works after a rollback that
// computed no offsets, such as one before the start. It requires that:
//
//   - a rollback of this plan has begun, so the plan can never start again;
//   - the connector is STOPPED with no tasks, or the rollback deleted it;
//   - [Failback.FlinkStopped] attests how Flink ended, and nothing contradicts it;
//   - the plan was made from [Failback.Savepoint];
//   - the plan has every partition of the savepoint's source, unless rollback/partition-kept
//     is waived;
//   - the source has all records from the cutover offset onward, unless
//     rollback/savepoint-expired is waived;
//   - the journal has no failback of this plan in another mode, and no later failback of
//     another plan for the same topics (rollback/another-form).
//
// Unmet conditions are listed in an [*offsetmap.BlockedError]. The error wraps [ErrDrift]
// if the clusters or the connector changed since the rollback.
func (m *Migration) Failback(ctx context.Context, plan *offsetmap.Plan, b *FailbackOffsets, h Failback) (*FailbackResult, error) {
	return lockedStep(ctx, m, "hand-back", plan, func(ctx context.Context) (*FailbackResult, error) { return m.failbackLocked(ctx, plan, b, h) })
}

func (m *Migration) failbackLocked(ctx context.Context, plan *offsetmap.Plan, b *FailbackOffsets, h Failback) (*FailbackResult, error) {
	out, err := m.failback(ctx, plan, b, h)
	return out, inOperation(h.goal(), err)
}

func (m *Migration) failback(ctx context.Context, plan *offsetmap.Plan, b *FailbackOffsets, h Failback) (*FailbackResult, error) {
	goal, to := h.goal(), history.Destination{Form: h.Form}
	if err := h.Check(); err != nil {
		return nil, err
	}
	var offsets []offsetmap.Reverse
	var kept []offsetmap.Finding
	if h.Form == journal.FormOldSavepoint {
		if err := checkFlinkPlan(plan); err != nil {
			return nil, err
		}
		var err error
		kept, err = m.checkSavepointRestorable(ctx, plan, h.Savepoint, h.Cluster)
		if err != nil {
			return nil, err
		}
	} else {
		if err := checkRollbackOffsets(plan, b); err != nil {
			return nil, err
		}
		offsets = b.flinkOffsets()
	}
	first, err := m.sampleJob(ctx, goal, plan, offsets, to)
	if err != nil {
		return nil, err
	}
	if err := preflight.Blocked(offsetmap.Accept(slices.Concat(first.findings, kept), h.Acceptances)); err != nil {
		return nil, err
	}
	result, err := m.reachRollbackGoal(ctx, goal, plan, h.Acceptances)
	if err != nil {
		return nil, err
	}
	second, err := m.sampleJob(ctx, goal, plan, offsets, to)
	if err != nil {
		return nil, err
	}
	out := &FailbackResult{Digest: plan.Digest, Form: h.Form, FlinkStopped: *h.FlinkStopped, Partitions: make([]StartingOffset, 0, len(plan.Body.Rows))}
	out.ResumePending = result.resumePending()
	found := slices.Concat(second.findings, kept, result.operator, first.changesUntil(second))
	var moved []offsetmap.Finding
	if h.Form == journal.FormOldSavepoint {
		measured, _ := result.seen.Measured.Get()
		found = append(found, expiredSince(plan, measured)...)
		if plan.Body.Savepoint != nil {
			out.Savepoint = plan.Body.Savepoint.Location
		}
		for _, row := range plan.Body.Rows {
			out.Partitions = append(out.Partitions, StartingOffset{row.TopicPartition, row.Next})
		}
	} else {
		rows, blockers := reverseOffsets(plan, result.seen, h.Acceptances)
		if rows != nil {
			moved = m.checkOffsetsCurrent(ctx, plan, b, rows, result.seen)
		}
		found = slices.Concat(found, blockers, moved)
		for _, p := range offsets {
			out.Partitions = append(out.Partitions, StartingOffset{p.TopicPartition, p.Next})
		}
	}
	out.Findings = offsetmap.Accept(found, h.Acceptances)
	if err := preflight.Blocked(out.Findings); err != nil {
		if len(moved) > 0 {
			return nil, &RefusedError{Act: string(goal), Findings: blocking(out.Findings), kind: ErrDrift}
		}
		return nil, err
	}
	since, err := m.journalFailback(ctx, plan, h, result.entries, second.earlier.Since)
	if err != nil {
		return nil, err
	}
	out.Since = offsetmap.At(since)
	if h.Form == journal.FormOldSavepoint {
		return out, nil // the connector cannot make C out of date, and the plan never starts again
	}
	return out, m.checkStillStopped(ctx, plan, result.seen, failbackWording{string(goal), "the journal records that Flink resumes " + to.String()}, nil)
}

// journalFailback records the failback, unless another process wrote to the journal after
// it was validated. It returns when the failback was first recorded.
func (m *Migration) journalFailback(ctx context.Context, plan *offsetmap.Plan, h Failback, entries int, since time.Time) (time.Time, error) {
	if !since.IsZero() {
		return since, nil
	}
	since = m.now()
	err := m.performAfter(ctx, entries, journal.Entry{
		Act: journal.OpFailback, Form: h.Form, Plan: plan.Digest, Savepoint: history.SavepointID(plan.Body.Savepoint), Approved: h.FlinkStopped.By,
		Detail: fmt.Sprintf("Flink attested %s: %s", h.FlinkStopped.Value, h.FlinkStopped.Reason),
	}, func(context.Context) error { return nil })
	if errors.Is(err, ErrConflict) {
		return since, fmt.Errorf("%w, nothing was returned to Flink: %w", ErrDrift, err)
	}
	return since, err
}

// jobSample is a sample of the Flink job's activity before a failback.
type jobSample struct {
	group    *groupSample // nil where the plan knows no group of the job
	earlier  history.Failbacks
	findings []offsetmap.Finding
}

func (m *Migration) sampleJob(ctx context.Context, goal engine.Goal, plan *offsetmap.Plan, offsets []offsetmap.Reverse, to history.Destination) (jobSample, error) {
	var sample jobSample
	var err error
	sample.earlier, err = m.failbackDestination(ctx, plan.Digest, to)
	if err != nil {
		return sample, &RefusedError{Act: string(goal), Findings: []offsetmap.Finding{unreadableJournalFinding(err)}, kind: ErrNotKnown}
	}
	sample.findings = sample.earlier.Findings(to)
	if own := plan.Body.Group; own != nil {
		group := m.sampleGroup(ctx, own.ID, topicsOf(plan))
		sample.group = &group
		sample.findings = append(sample.findings, group.checkNoNewCommits(plan, offsets, sample.earlier)...)
	}
	return sample, ctx.Err()
}

func (l jobSample) changesUntil(later jobSample) []offsetmap.Finding {
	if l.group == nil || later.group == nil {
		return nil
	}
	return l.group.changesUntil(*later.group)
}

func (m *Migration) failbackDestination(ctx context.Context, digest string, to history.Destination) (history.Failbacks, error) {
	past := m.readJournal(ctx)
	return past.Failbacks(digest, to), past.Err
}

// checkSavepointRestorable returns the findings against restoring the plan's savepoint that do not depend
// on the clusters. A restored job reads every partition of the savepoint from its old offset.
func (m *Migration) checkSavepointRestorable(ctx context.Context, plan *offsetmap.Plan, snap *flinkstate.Snapshot, cluster string) ([]offsetmap.Finding, error) {
	if plan.Body.Savepoint == nil {
		return nil, preflight.Blocked([]offsetmap.Finding{{
			Check: checkid.RollbackSavepointChanged, Severity: offsetmap.Block, Acceptable: offsetmap.Never,
			Detail: fmt.Sprintf("the plan was made from group %s, so no savepoint of the job is known. If the plan was started, commit the rollback offsets to a group; if not, the job can resume from the group's current offsets", plan.Body.Group.ID),
		}})
	}
	kept, err := m.startedFrom(ctx, plan)
	if err != nil {
		return nil, err
	}
	if snap == nil {
		unread := partitionKept(history.SavepointID(plan.Body.Savepoint), "the savepoint was not read, so it is unknown whether the restored job would read partitions that are not in the plan")
		unread.Unmade = true
		return append(sortedFindings(kept), unread), nil
	}
	sources, others, err := plannedSources(engine.OldSavepoint, plan, snap, cluster)
	if err != nil {
		return nil, err
	}
	named := map[offsetmap.TopicPartition]bool{}
	for _, r := range plan.Body.Rows {
		named[r.TopicPartition] = true
	}
	uncopied := notReplaced(plan)
	for _, p := range sources.Positions() {
		if _, listed := kept[p.TopicPartition]; !listed && !named[p.TopicPartition] && !uncopied[p.Topic] {
			kept[p.TopicPartition] = partitionKept(p.String(), "the partition is in the savepoint but not in the plan: the restored job reads it from the savepoint's offset, and duplicates any records that were copied since")
		}
	}
	return append(sortedFindings(kept), others...), nil
}

func sortedFindings(found map[offsetmap.TopicPartition]offsetmap.Finding) []offsetmap.Finding {
	return slices.SortedFunc(maps.Values(found), offsetmap.Finding.Compare)
}

// startedFrom finds the partitions of other plans that were made from the same savepoint
// and started.
func (m *Migration) startedFrom(ctx context.Context, plan *offsetmap.Plan) (map[offsetmap.TopicPartition]offsetmap.Finding, error) {
	past := m.readJournal(ctx)
	if past.Err != nil {
		return nil, preflight.Blocked([]offsetmap.Finding{unreadableJournalFinding(past.Err)})
	}
	found := map[offsetmap.TopicPartition]offsetmap.Finding{}
	for tp, other := range past.StartedFrom(history.SavepointID(plan.Body.Savepoint), plan.Digest) {
		found[tp] = partitionKept(tp.String(), "plan "+other+" was made from the same savepoint and was started: the restored job also reads this partition from the savepoint's offset, and duplicates the records that the connector has copied or is still copying")
	}
	for _, r := range plan.Body.Rows {
		delete(found, r.TopicPartition)
	}
	return found, nil
}

// partitionKept reports what a restored job reads in addition to the plan's partitions. The
// scope is a partition, another cluster of the source, or a savepoint that was not read.
func partitionKept(scope, detail string) offsetmap.Finding {
	return offsetmap.Finding{Check: checkid.RollbackPartitionKept, Severity: offsetmap.Block, Scope: scope, Acceptable: offsetmap.Exact, Detail: detail}
}

// expiredSince reports the records that a job that resumes at C could no longer read.
func expiredSince(plan *offsetmap.Plan, measured measuredByPartition) []offsetmap.Finding {
	var out []offsetmap.Finding
	for _, row := range plan.Body.Rows {
		now, found := measured[row.TopicPartition]
		f := offsetmap.Finding{Check: checkid.RollbackSavepointExpired, Severity: offsetmap.Block, Scope: row.String(), Acceptable: offsetmap.Never}
		expired, truncated, known := countUnreadable(row, now.Range)
		switch {
		case !found || now.TopicID != row.TopicID:
			f.Detail = "the partition was deleted, or its topic was recreated, so the savepoint's offset is no longer valid"
		case !known:
			f.Detail, f.Unmade = "the log start offset or the end offset could not be read", true
		case expired > 0:
			f.Scope, f.Acceptable = fmt.Sprintf("%s:%d", row, expired), offsetmap.Exact
			f.Detail = fmt.Sprintf("the savepoint is at offset %s, but the log starts at %s: %s expired, and the target has only those that MirrorMaker 2 copied", row.Next, now.Range.Start, english.Phrase(expired, "offset has", "offsets have"))
		case truncated > 0:
			f.Scope, f.Acceptable = fmt.Sprintf("%s:%d", row, truncated), offsetmap.Exact
			f.Detail = fmt.Sprintf("the savepoint is at offset %s, but the log ends at %s: the log was truncated, and the job would skip the next %s written", row.Next, now.Range.End, english.Phrase(truncated, "offset that is", "offsets that are"))
		default:
			continue
		}
		out = append(out, f)
	}
	return out
}

// countUnreadable counts the expired offsets from C onward, and the offsets between the end of a
// truncated log and C. A job that resumes at C skips both.
func countUnreadable(row offsetmap.Row, log offsetmap.Range) (expired, truncated int64, known bool) {
	expired, begins := log.Start.Sub(row.Next)
	truncated, ends := row.Next.Sub(log.End)
	return max(0, expired), max(0, truncated), begins && ends
}
