package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/base/collect"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// RollbackChoices lists the ways in which Flink could resume, with the duplicates and losses
// of each. If the connector is running, the counts grow as it copies more records.
type RollbackChoices struct {
	Digest string         `json:"digest"`
	At     offsetmap.Time `json:"at"`
	// State is the connector's state. Unless it is STOPPED, the end of the target was not
	// compared, and the records copied since the last commit and the last comparison are unknown.
	State      string            `json:"state"`
	Partitions []PartitionChoice `json:"partitions"` // sorted
	Forms      []FormChoice      `json:"forms"`
	// Unverified says why more records may be lost at the rollback offsets than are counted. It is empty if the count is complete.
	Unverified string `json:"unverified,omitempty"`
	// Repairable says that the target lacks records, and that a repair can copy all of them again.
	Repairable bool `json:"repairable,omitempty"`
	// Siblings names the other migrations of the job that the offsets and the counts include. Package workspace sets it.
	Siblings []string `json:"siblings,omitempty"`
	// Findings are those that would block a rollback or need a waiver, and a warning for each topic that it would leave without a copy.
	Findings []offsetmap.Finding `json:"findings"` // sorted
}

// A PartitionChoice has the offsets at which Flink could resume one partition. Records are
// counted on the source, with the Flink job's isolation level.
type PartitionChoice struct {
	offsetmap.TopicPartition
	C         offsetmap.NextOffset `json:"c"`         // from the savepoint; null for a partition that was added since
	Committed offsetmap.NextOffset `json:"committed"` // M + 1, or the log start offset if that is higher
	Next      offsetmap.NextOffset `json:"next"`      // C'
	// SinceC counts the records from C to C', which the old savepoint would duplicate.
	// SinceCommit counts those from M + 1 to C', which were copied but not committed.
	SinceC      int64 `json:"sinceC"`
	SinceCommit int64 `json:"sinceCommit"`
	// Beyond counts the records from C' onward that the target already has. Every choice
	// duplicates them.
	Beyond int64 `json:"beyond"`
	// Uncounted counts the offsets before C' that were not read. Each may be a record.
	Uncounted int64 `json:"uncounted"`
	// Expired counts the offsets from C onward that the source has deleted. Lost counts
	// those of them that Connect has not recorded as copied.
	Expired int64 `json:"expired"`
	Lost    int64 `json:"lost"`
	// Missing counts the records that the connector has passed, and that the target lacks.
	Missing int64 `json:"missing,omitempty"`
	// Doubt says why there may be more duplicates than counted. It is empty if the count is exact.
	Doubt string `json:"doubt"`
}

// A FormChoice is the cost of one failback mode.
type FormChoice struct {
	Form     journal.FailbackMode `json:"form"`
	Possible bool                 `json:"possible"`
	Why      string               `json:"why"` // why the mode is impossible, or what it requires; may be empty
	// Repeated counts the records that would be duplicated.
	Repeated int64 `json:"repeated"`
	// Certain is true if there would be no other duplicates.
	Certain bool `json:"certain"`
	// Lost counts the offsets that the job would not read, because they have expired or the
	// log was truncated below C. The target has those before M + 1. At the rollback offsets, it also counts the missing records.
	// For every form, it includes the offsets before C whose copies the target lacks.
	Lost int64 `json:"lost"`
}

// ChoicesOptions limits what [Migration.RollbackChoices] reads.
type ChoicesOptions struct {
	// Tail limits the comparison of the end of the target. Its Records and Bytes also limit
	// the counting of each source partition from C onward. Counting takes at most a minute.
	Tail TailBounds
}

// RollbackChoices counts the records that each failback mode would duplicate or lose. It compares what is
// unverified, and saves only that progress. It does not stop the connector or write to the journal, so it can be called
// at any time after the start. The error wraps [ErrNotKnown] if the connector, the offsets
// or the journal cannot be read.
func (m *Migration) RollbackChoices(ctx context.Context, plan *offsetmap.Plan, o ChoicesOptions) (_ *RollbackChoices, err error) {
	defer addPrefix(&err, "rollback choices")
	if err := m.checkPlan(plan); err != nil {
		return nil, err
	}
	if err := o.Tail.check(); err != nil {
		return nil, err
	}
	past := m.readJournal(ctx)
	seen := (&observer{m: m, plan: plan, goal: engine.Rollback}).observeAfter(ctx, past)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	c, read := seen.Connector.Get()
	_, stored := seen.Stored.Get()
	measured, known := seen.Measured.Get()
	if err := errors.Join(prefixed("the journal", past.Err), seen.Connector.Err(), seen.Stored.Err(), seen.Measured.Err()); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotKnown, err)
	}
	if !read || !stored || !known {
		return nil, fmt.Errorf("the connector's progress %w: connector %s does not exist", ErrNotKnown, m.connector)
	}
	out := &RollbackChoices{Digest: plan.Digest, At: offsetmap.At(m.now()), State: c.State, Partitions: []PartitionChoice{}}
	account, done := m.newAccountant(ctx, plan, nil)
	defer done()
	account.ask(ctx)
	rows, findings := reverseOffsets(plan, seen, account.Record, nil)
	neverCompared := account.neverCompared(ctx)
	out.Findings = collect.NonNil(slices.Concat(findings, account.findings(ctx), account.unknownLoss(neverCompared), account.leftBehind()))
	out.Repairable = account.isRepairable(ctx) && !slices.ContainsFunc(findings, isLostForGood)
	slices.SortStableFunc(out.Findings, offsetmap.Finding.Compare)
	if rows == nil { // the counts help to decide whether to waive the findings
		rows, _ = reverseOffsets(plan, seen, account.Record, waiversOf(findings))
	}
	out.Unverified = cmp.Or(account.doubt(rows), neverCompared)
	if rows != nil {
		tail := account.delivered(rows)
		if c.IsIdle() {
			tail = m.readDelivered(ctx, plan, rows, seen, account.Record, o.Tail)
		}
		out.Partitions, err = m.countChoices(ctx, plan, rows, tail, measured, o)
		if err != nil {
			return nil, err
		}
	}
	for i, p := range out.Partitions {
		if f, failed := account.Faults[p.TopicPartition]; failed {
			out.Partitions[i].Missing = f.Missing + f.Altered
			if f.Missing+f.Altered+f.OutOfOrder == 0 {
				out.Unverified = cmp.Or(out.Unverified, judge.DescribeFault(p.TopicPartition, f))
			}
		}
	}
	out.Forms = formChoices(plan, out, measured, past.Failbacks(plan.Digest, history.Destination{}))
	missing, _ := account.missingBeforeCutover()
	for _, row := range plan.Body.Rows {
		if end, isTruncated := account.truncated[row.TopicPartition]; isTruncated {
			missing[row.Topic] += service.ValueOf(row.Next) - end
		}
	}
	for _, n := range missing {
		for i := range out.Forms {
			out.Forms[i].Lost += n
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return out, nil
}

// waiversOf waives every finding that can be waived, to preview the result.
func waiversOf(findings []offsetmap.Finding) []offsetmap.Acceptance {
	var out []offsetmap.Acceptance
	for _, f := range findings {
		if f.Acceptable != offsetmap.Never {
			out = append(out, offsetmap.Acceptance{Check: f.Check, Scope: f.Scope, By: "nobody", Reason: "counted beforehand"})
		}
	}
	return out
}

// countChoices counts the source's records between C, M + 1 and C'.
func (m *Migration) countChoices(
	ctx context.Context, plan *offsetmap.Plan, rows []offsetmap.Reverse, tail []DeliveredPartition, measured measuredByPartition, o ChoicesOptions,
) ([]PartitionChoice, error) {
	begin := cutoverOffsets(plan)
	out := make([]PartitionChoice, 0, len(rows))
	var spans []proof.Span
	for i, row := range rows {
		p := PartitionChoice{
			TopicPartition: row.TopicPartition, C: begin[row.TopicPartition], Committed: row.Next, Lost: row.Lost,
			Next: tail[i].Next, Beyond: tail[i].Beyond, Doubt: tail[i].Doubt,
		}
		from := p.C
		if row.Added {
			from = firstOffset
		}
		expired, _ := measured[row.TopicPartition].Range.Start.Sub(from)
		p.Expired = max(0, expired)
		spans = append(spans, proof.Span{TopicPartition: row.TopicPartition, From: from, To: p.Committed},
			proof.Span{TopicPartition: row.TopicPartition, From: p.Committed, To: p.Next})
		out = append(out, p)
	}
	counted, err := proof.Count(ctx, m.source.readAt(plan.Body.Isolation), spans, proof.ReadLimits{Records: o.Tail.Records, Bytes: o.Tail.Bytes})
	if err != nil {
		return nil, fmt.Errorf("count the source's records: %w", err)
	}
	for i := range out {
		before, since := counted[2*i], counted[2*i+1]
		out[i].SinceCommit = since.Records
		out[i].SinceC = before.Records + since.Records
		out[i].Uncounted = before.Rest + since.Rest
	}
	return out, nil
}

// formChoices computes whether each failback mode is possible, and its cost.
func formChoices(plan *offsetmap.Plan, found *RollbackChoices, measured measuredByPartition, earlier history.Failbacks) []FormChoice {
	partitions := found.Partitions
	// All modes but the old savepoint resume at the rollback offsets, and so have the same cost.
	atRollbackOffsets, old := FormChoice{Certain: true}, FormChoice{Certain: true}
	for _, p := range partitions {
		atRollbackOffsets.Repeated += p.Beyond
		atRollbackOffsets.Lost += p.Lost + p.Missing
		atRollbackOffsets.Certain = atRollbackOffsets.Certain && p.Doubt == ""
		old.Repeated += p.Beyond + p.SinceC
		old.Certain = old.Certain && p.Doubt == "" && p.Uncounted == 0
		if p.C.IsNone() {
			old.Lost += p.Expired // a partition that was added since counts from its first record
		}
	}
	for _, row := range plan.Body.Rows {
		expired, truncated, _ := countUnreadable(row, measured[row.TopicPartition].Range)
		old.Lost += expired + truncated
	}
	topics := distinct(partitions, func(p PartitionChoice) string { return p.Topic })
	var out []FormChoice
	for _, form := range []journal.FailbackMode{
		journal.FormSavepoint, journal.FormGroup, journal.FormInitializer, journal.FormLegacy, journal.FormSQL, journal.FormOldSavepoint,
	} {
		c := atRollbackOffsets
		if form == journal.FormOldSavepoint {
			c = old
		}
		c.Form, c.Possible = form, true
		needsSavepoint := form == journal.FormSavepoint || form == journal.FormOldSavepoint
		switch {
		case plan.Body.Predecessor != nil:
			c.Possible, c.Why = false, "the plan took over from "+history.Predecessor(plan.Body)+", not from Flink"
		case len(partitions) == 0 && form != journal.FormOldSavepoint:
			c.Possible, c.Certain, c.Why = false, false, "a rollback would be refused, so there are no rollback offsets"
		case plan.Body.Savepoint == nil && needsSavepoint:
			c.Possible, c.Why = false, "the plan was made from a consumer group, so no savepoint of the job is known"
		case losesPlannedTopic(plan, found.Findings):
			c.Possible, c.Certain, c.Why = false, false, "a topic of the savepoint was deleted or recreated"
		case len(partitions) == 0:
			c.Certain, c.Why = false, "the number of duplicates is unknown, because a rollback would be refused"
		case form == journal.FormSQL && len(topics) > 1:
			c.Why = "a table with specific offsets can read only one topic: " + strings.Join(topics, ", ") + " need one table each"
		case form == journal.FormOldSavepoint:
			c.Why = history.RestoreWarning(plan.Body.Rows)
		case form == journal.FormGroup:
			c.Why = "a group's offsets expire after offsets.retention.minutes"
		}
		if len(earlier.Plans) > 0 {
			c.Possible, c.Why = false, "another plan for these topics was already returned to Flink: see rollback/another-form"
		}
		for _, other := range earlier.Others {
			if other.Form != form {
				c.Possible, c.Why = false, "Flink was already told to resume "+other.String()+": see rollback/another-form"
			}
		}
		out = append(out, c)
	}
	return out
}
