package migration

import (
	"context"
	"fmt"
	"slices"

	"github.com/flinkmm2/flinkmm2/flinkstate"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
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
//   - the source has all records from the cutover offset onward, and the job would not skip
//     them for a marker such as "latest", unless rollback/savepoint-expired is waived;
//   - the journal has no failback of this plan in another mode, and no later failback of
//     another plan for the same topics (rollback/another-form).
//
// Unmet conditions are listed in an [*offsetmap.BlockedError]. The error wraps [ErrDrift]
// if the clusters or the connector changed since the rollback.
func (m *Migration) Failback(ctx context.Context, plan *offsetmap.Plan, b *FailbackOffsets, h Failback) (*FailbackResult, error) {
	f := &failback{
		m: m, plan: plan, goal: engine.ManualFailback, to: history.Destination{Form: h.Form},
		offsets: b, flinkStopped: h.FlinkStopped, waivers: h.Acceptances,
	}
	if h.Form == journal.FormOldSavepoint {
		f.goal, f.offsets = engine.OldSavepoint, nil
	}
	return lockedStep(ctx, m, "hand-back", plan, func(ctx context.Context) (*FailbackResult, error) {
		out, err := f.toStartingOffsets(ctx, h)
		return out, inOperation(f.goal, err)
	})
}

// toStartingOffsets only writes to the journal, because the operator gives the offsets to Flink.
func (f *failback) toStartingOffsets(ctx context.Context, h Failback) (*FailbackResult, error) {
	if err := h.Check(); err != nil {
		return nil, err
	}
	out := &FailbackResult{Digest: f.plan.Digest, Form: h.Form, FlinkStopped: *h.FlinkStopped}
	var kept []offsetmap.Finding
	var err error
	restores := f.goal == engine.OldSavepoint
	if restores {
		kept, err = f.checkSavepointRestorable(ctx, h)
	} else {
		err = checkRollbackOffsets(f.plan, f.offsets)
	}
	if err == nil {
		err = f.check(ctx, kept)
	}
	if err != nil {
		return nil, err
	}
	since := f.last.earlier.Since
	if since.IsZero() {
		since = f.m.now()
		err := f.perform(ctx, journal.Entry{}, "nothing was returned to Flink", func(context.Context) error {
			f.reached = true
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	out.Since, out.Findings, out.ResumePending = offsetmap.At(since), f.findings, f.resumePending()
	if restores { // the connector cannot make C out of date, and the plan never starts again
		out.Savepoint = f.plan.Body.Savepoint.Location
		for _, row := range f.plan.Body.Rows {
			out.Partitions = append(out.Partitions, StartingOffset{row.TopicPartition, row.Next})
		}
		return out, nil
	}
	out.Partitions = f.offsets.flinkOffsets()
	return out, f.checkStillStopped(ctx, "the journal records that Flink resumes "+f.to.String(), "")
}

// checkSavepointRestorable returns the findings against restoring the plan's savepoint that do not depend
// on the clusters. A restored job reads every partition of the savepoint from its old offset.
func (f *failback) checkSavepointRestorable(ctx context.Context, h Failback) (kept []offsetmap.Finding, err error) {
	plan := f.plan
	if err := checkFlinkPlan(plan); err != nil {
		return nil, err
	}
	if plan.Body.Savepoint == nil {
		return nil, blockedBy(blocking(checkid.RollbackSavepointChanged, "", "the plan was made from group %s, so no savepoint of the job is known. "+
			"If the plan was started, commit the rollback offsets to a group; if not, the job can resume from the group's current offsets", plan.Body.Group.ID))
	}
	past := f.m.readJournal(ctx)
	if past.Err != nil {
		return nil, blockedBy(unreadableJournalFinding(past.Err))
	}
	savepoint, planned := history.SavepointID(plan.Body.Savepoint), cutoverOffsets(plan)
	started := past.StartedFrom(savepoint, plan.Digest)
	for tp, other := range started {
		if _, own := planned[tp]; !own {
			kept = append(kept, waivable(checkid.RollbackPartitionKept, tp.String(),
				"plan %s was made from the same savepoint and was started: the restored job also reads "+
					"this partition from the savepoint's offset, and duplicates the records that the connector has copied or is still copying", other))
		}
	}
	if h.Savepoint == nil {
		unread := waivable(checkid.RollbackPartitionKept, savepoint,
			"the savepoint was not read, so it is unknown whether the restored job would read partitions that are not in the plan")
		unread.Unmade = true
		return append(kept, unread), nil
	}
	sources, others, err := plannedSources(f.goal, plan, h.Savepoint, h.Cluster)
	uncopied := notReplaced(plan)
	for _, p := range sources.Positions() {
		if _, own := planned[p.TopicPartition]; !own && started[p.TopicPartition] == "" && !uncopied[p.Topic] {
			kept = append(kept, waivable(checkid.RollbackPartitionKept, p.String(), "the partition is in the savepoint but not in the plan: "+
				"the restored job reads it from the savepoint's offset, and duplicates any records that were copied since"))
		}
	}
	return append(kept, others...), err
}

// cutoverOffsets returns the plan's C of each partition.
func cutoverOffsets(plan *offsetmap.Plan) history.Ends {
	out := make(history.Ends, len(plan.Body.Rows))
	for _, row := range plan.Body.Rows {
		out[row.TopicPartition] = row.Next
	}
	return out
}

// expiredSince reports the records that a job that resumes at C could no longer read, or would skip.
func expiredSince(plan *offsetmap.Plan, seen engine.Observed) []offsetmap.Finding {
	const check = checkid.RollbackSavepointExpired
	measured := valueOf(seen.Measured)
	out := deletedTopics(plan, seen, nil)
	deleted := distinct(out, func(f offsetmap.Finding) string { return f.Scope })
	for _, row := range plan.Body.Rows {
		if slices.Contains(deleted, row.Topic) {
			continue
		}
		now, found := measured[row.TopicPartition]
		if history.SkipsOnRestore(row) && now.Range.End != row.Next {
			out = append(out, waivable(check, row.String(), "the savepoint has the marker %q in place of an offset, and the partition has records from offset %s on: "+
				"the restored job can begin after them, and the target has only those that MirrorMaker 2 copied", row.Found.Unread, row.Next))
		}
		switch expired, truncated, known := countUnreadable(row, now.Range); {
		case !found || now.TopicID != row.TopicID:
			out = append(out, blocking(check, row.String(), "the partition was deleted, or its topic was recreated, so the savepoint's offset is no longer valid"))
		case !known:
			out = append(out, unchecked(check, row.String(), "the log start offset or the end offset could not be read"))
		case expired > 0:
			out = append(out, waivable(check, fmt.Sprintf("%s:%d", row, expired),
				"the savepoint is at offset %s, but the log starts at %s: %s expired, and the target has only those that MirrorMaker 2 copied",
				row.Next, now.Range.Start, english.Phrase(expired, "offset has", "offsets have")))
		case truncated > 0:
			out = append(out, waivable(check, fmt.Sprintf("%s:%d", row, truncated),
				"the savepoint is at offset %s, but the log ends at %s: the log was truncated, and the job would skip the next %s written",
				row.Next, now.Range.End, english.Phrase(truncated, "offset that is", "offsets that are")))
		}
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
