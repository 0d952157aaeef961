package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service/judge"
	"github.com/flinkmm2/flinkmm2/internal/service/statetopic"
	"github.com/flinkmm2/flinkmm2/internal/service/verify"
	"github.com/flinkmm2/flinkmm2/internal/steps/history"
	"github.com/flinkmm2/flinkmm2/internal/steps/stage"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// A DuplicatesError reports that the target has every record, but more duplicates than the
// limit allows. It wraps [ErrTooManyDuplicates].
type DuplicatesError struct {
	// Counted is the number to give to [Migration.AcknowledgeDuplicates].
	Counted int64
	// Limit is the plan's maxDuplicates, or the number that was last acknowledged.
	Limit DuplicateLimit

	where string // lines that name the partitions
}

func (e *DuplicatesError) Error() string {
	return fmt.Sprintf("%v: %s counted, and %s allowed %d. No record is missing, so the duplicates can be acknowledged%s",
		ErrTooManyDuplicates, english.Phrase(e.Counted, "duplicate was", "duplicates were"), e.Limit.By, e.Limit.MaxDuplicates, e.where)
}

// Unwrap returns [ErrTooManyDuplicates].
func (e *DuplicatesError) Unwrap() error { return ErrTooManyDuplicates }

// Is matches nothing. It gives the next step to package advice.
func (e *DuplicatesError) Is(target error) bool {
	const next = "%s, if the old job does not run again and the consumers tolerate the duplicates; otherwise {run:rollback}"
	return hint.Offer(target, hint.Hint{Kind: hint.ProofFailed, Usual: hint.Textf(next, hint.Step(e.Command()))})
}

// Command returns the arguments of the flinkmm2 command that acknowledges the duplicates.
func (e *DuplicatesError) Command() []string { return stage.Acknowledge(e.Counted).Command }

// AcknowledgeDuplicates records in the journal that a named person tolerates the
// duplicates that proofs of the plan have counted. The value must be exactly that number,
// as a [DuplicatesError] gives it; for shards it is their sum. It then replaces the plan's
// maxDuplicates for Watch, Follow, AcceptanceList, Status and audits, so any further
// duplicate needs another acknowledgement. Repeating an acknowledgement changes nothing.
// With [WithService], the state topic records it too, and the plan may be nil.
//
// Only duplicates can be acknowledged. While a proof has found missing, altered or
// reordered records, the error is an [ErrProofFailed]. If the value is not the counted
// number, the error is a [DuplicatesError], or an [ErrNotProven] if no proof has counted
// more duplicates than the limit.
func (m *Migration) AcknowledgeDuplicates(ctx context.Context, plan *offsetmap.Plan, counted offsetmap.Attestation[int64]) (err error) {
	defer addPrefix(&err, "acknowledge duplicates")
	if err := errors.Join(m.checkOptionalPlan(plan), counted.Check()); err != nil {
		return err
	}
	past := m.readJournal(ctx)
	if past.Err != nil {
		return fmt.Errorf("%w: the journal: %w", ErrNotKnown, past.Err)
	}
	c, done := m.inService(plan, past)
	defer done()
	var now duplicateCount
	if plan != nil {
		h := past.Plan(plan.Digest).Proofs
		now = duplicateCount{counted: h.Counted(), limit: duplicateLimit(h, plan), failure: h.Failure()}
	}
	if c.Store != nil { // it has the later comparisons
		status, err := judge.Health(ctx, c)
		if err != nil {
			return err
		}
		// A proof from the cutover offsets also counts the duplicates of the repairs that earlier releases have made.
		if isOfProof := now.exceedsLimit() && now.counted == counted.Value && now.counted > status.Duplicates; status.Managed && !isOfProof {
			now = duplicatesIn(status)
		}
	}
	switch {
	case now.failure != "":
		return fmt.Errorf("%w: only duplicates can be acknowledged, and %s", ErrProofFailed, now.failure)
	case !now.exceedsLimit() && now.limit != nil && now.limit.MaxDuplicates == counted.Value && counted.Value > 0:
		return nil
	case !now.exceedsLimit():
		return fmt.Errorf("%w: there is no proof that found every record and more duplicates than the limit; watch the copy to count them", ErrNotProven)
	case now.counted != counted.Value:
		return fmt.Errorf("%d is not the number that was counted: %w", counted.Value, &DuplicatesError{Counted: now.counted, Limit: *now.limit})
	}
	limit := statetopic.Limit{Count: counted.Value, By: counted.By, Reason: counted.Reason}
	if err := verify.Acknowledge(ctx, c, limit); plan == nil || err != nil && !errors.Is(err, statetopic.ErrDenied) {
		return err
	}
	return m.record(ctx, m.acknowledgement(plan, limit), nil)
}

// A duplicateCount is what an acknowledgement is checked against. limit may be nil.
type duplicateCount struct {
	counted int64
	limit   *DuplicateLimit
	failure string
}

func (c duplicateCount) exceedsLimit() bool {
	return c.limit != nil && c.counted > c.limit.MaxDuplicates
}

func duplicatesIn(status *judge.Status) duplicateCount {
	c := duplicateCount{counted: status.Duplicates}
	if limit := status.Record.MaxDuplicates; limit != nil {
		c.limit = &DuplicateLimit{MaxDuplicates: limit.Count, By: limit.By}
	}
	if i := slices.IndexFunc(status.Problems, func(p judge.Problem) bool { return p.Kind == judge.Damaged }); i >= 0 {
		c.failure = status.Problems[i].Detail
	}
	return c
}

func (m *Migration) acknowledgement(plan *offsetmap.Plan, limit statetopic.Limit) journal.Entry {
	return journal.Entry{
		Act: journal.OpAcknowledge, Plan: plan.Digest, Approved: limit.By, Duplicates: limit.Count, Topics: m.stateTopics(),
		Detail: fmt.Sprintf("%s: %s", english.Count(limit.Count, "duplicate"), limit.Reason),
	}
}

// journalLimit raises the journal's limit on duplicates by what was acknowledged elsewhere, and by what approved
// repairs have copied again, because a proof from the cutover offsets counts both. It reports whether it did.
func (m *Migration) journalLimit(ctx context.Context, plan *offsetmap.Plan, r statetopic.Record) bool {
	if r.Origin != plan.Digest || r.MaxDuplicates == nil || r.MaxDuplicates.Reason == "" && r.Rewound == 0 {
		return false
	}
	limit := *r.MaxDuplicates
	if r.Rewound > 0 {
		limit.Reason = fmt.Sprintf("%d are allowed, and approved repairs have copied up to %d again", limit.Count, r.Rewound)
		limit.Count += r.Rewound
	}
	recorded := duplicateLimit(m.readJournal(ctx).Plan(plan.Digest).Proofs, plan)
	return recorded != nil && recorded.MaxDuplicates < limit.Count && m.record(ctx, m.acknowledgement(plan, limit), nil) == nil
}

// HeldTo returns a copy of the proof with its outcome recomputed for the plan's limit on
// duplicates, maxDuplicates. It ignores acknowledged duplicates: see [Proof.WithJournal].
func (p *Proof) HeldTo(plan *offsetmap.Plan) *Proof { return p.WithJournal(plan, nil) }

// WithJournal returns a copy of the proof whose outcome follows from the limit on
// duplicates that applies now: the plan's maxDuplicates, or the number that the journal
// acknowledges. A stored proof may be older than an acknowledgement, or edited.
// A nil proof gives nil.
func (p *Proof) WithJournal(plan *offsetmap.Plan, journal []journal.Entry) *Proof {
	if p == nil {
		return nil
	}
	out := *p
	limit := duplicateLimit(history.Of(journal, plan.Body.Connector.Name).Plan(plan.Digest).Proofs, plan)
	out.Bearable = cmp.Or(limit, p.Bearable)
	switch {
	case limit == nil || !history.FoundEveryRecord(p.Outcome):
	case p.Repeated > limit.MaxDuplicates:
		out.Outcome = history.OutcomeTooManyRepeated
	case p.Outcome != history.OutcomeTooManyRepeated || p.engine().Faults()+p.Pending+p.Unprovable > 0:
	case p.Restart != nil && len(p.Restart.Open) > 0:
		out.Outcome = history.OutcomeRestartNotProven
	default:
		out.Outcome = successOf(p.Partitions)
	}
	return &out
}

// tooManyRepeated names the partitions with duplicates, and examples of them.
func (p *Proof) tooManyRepeated() error {
	var b strings.Builder
	for _, one := range p.Partitions {
		if one.Repeated == 0 {
			continue
		}
		fmt.Fprintf(&b, "\n  %s: %d of %d", one.TopicPartition, one.Repeated, one.Records)
		for _, e := range one.Examples {
			if e.Fault == string(proof.Repeated) {
				fmt.Fprintf(&b, "\n    source offset %s, again at target offset %s", e.Source, e.Target)
			}
		}
	}
	return &DuplicatesError{Counted: p.Repeated, Limit: *cmp.Or(p.Bearable, &DuplicateLimit{By: "the plan"}), where: b.String()}
}

// duplicateLimit is how many duplicates are allowed, or nil if the plan sets no limit.
func duplicateLimit(h history.Proofs, plan *offsetmap.Plan) *DuplicateLimit {
	if most := h.DuplicateLimit(plan); most != nil {
		return &DuplicateLimit{MaxDuplicates: most.Value, By: most.By}
	}
	return nil
}
