package migration

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/flinkmm2/flinkmm2/internal/hint"
	"github.com/flinkmm2/flinkmm2/internal/steps/engine"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// Applied is the result of [Migration.Apply] and [Migration.Verify].
type Applied struct {
	Digest     string                     `json:"digest"`
	Partitions int                        `json:"partitions"`
	Written    []offsetmap.TopicPartition `json:"written"` // sorted; empty when everything was there already
}

// Apply writes the plan's offsets to Connect and reads all of them back. It skips offsets
// that already match the plan, so a second call changes nothing. The connector stays
// STOPPED. Before the plan's first write, Apply passes the current offsets to the function
// set by [WithBackup].
//
// Apply returns a [*RefusedError] without writing if the clusters or the connector changed
// since planning. It also refuses a plan that was started or rolled back, so an old plan
// can never rewind the connector.
func (m *Migration) Apply(ctx context.Context, plan *offsetmap.Plan) (*Applied, error) {
	return m.apply(ctx, goalInput{plan: plan, saveBackup: m.saveBackup}, m.windows.rebalance)
}

func (m *Migration) apply(ctx context.Context, in goalInput, rebalanceWindow time.Duration) (*Applied, error) {
	return lockedStep(ctx, m, "apply", in.plan, func(ctx context.Context) (*Applied, error) {
		if err := m.validate(engine.Apply, in); err != nil {
			return nil, err
		}
		if err := m.checkNoRebalance(ctx, in.plan, rebalanceWindow); err != nil {
			return nil, fmt.Errorf("apply: %w", err)
		}
		r, err := m.reachGoal(ctx, engine.Apply, in)
		return applied(in.plan, r, err)
	})
}

// applied returns the result of a step that has ended with err.
func applied(plan *offsetmap.Plan, r goalResult, err error) (*Applied, error) {
	if err != nil {
		return nil, err
	}
	out := &Applied{Digest: plan.Digest, Partitions: len(plan.Body.Rows), Written: []offsetmap.TopicPartition{}}
	for _, c := range r.written {
		out.Written = append(out.Written, c.TopicPartition)
	}
	return out, nil
}

// Verify checks that Connect stores exactly the plan's offsets, that the connector is
// STOPPED and has the planned config, and that the source still has every record from
// the cutover offset onward. It changes nothing on the clusters, and records the result
// in the journal. A mismatch is a [*RefusedError].
func (m *Migration) Verify(ctx context.Context, plan *offsetmap.Plan) (*Applied, error) {
	return m.verify(ctx, goalInput{plan: plan})
}

func (m *Migration) verify(ctx context.Context, in goalInput) (*Applied, error) {
	return observedStep(ctx, m, "verify", in.plan, func(ctx context.Context) (*Applied, error) {
		if err := m.validate(engine.Verify, in); err != nil {
			return nil, err
		}
		r, err := m.reachGoal(ctx, engine.Verify, in)
		return applied(in.plan, r, m.record(ctx, journal.Entry{Act: journal.OpVerify, Plan: in.plan.Digest}, err))
	})
}

// An Approval authorizes a start or a restore. Digest identifies the plan or backup, and By
// names the approver. The name is recorded but not authenticated, and may be the same as
// in [WithActor]. The caller must enforce any two-person rule.
type Approval struct {
	Digest string
	By     string
}

func (a Approval) check(plan *offsetmap.Plan) error {
	if plan == nil {
		return plan.Check()
	}
	return a.checkDigest("plan", plan.Digest)
}

// errNoApprover reports an approval without a name.
var errNoApprover = hint.Fix(fmt.Errorf("%w: the approval has no name", ErrApproval), "set {set:Approval.By} to the approver's name")

// checkDigest checks that the approval has a name and is for digest.
func (a Approval) checkDigest(what, digest string) error {
	switch {
	case strings.TrimSpace(a.By) == "":
		return errNoApprover
	case a.Digest != digest:
		return fmt.Errorf("%w: the approval is for digest %q, but this %s has digest %s", ErrApproval, a.Digest, what, digest)
	}
	return nil
}

// CheckApplicable checks whether the journal still allows the plan to be applied and
// started. It returns:
//
//   - a [*RefusedError] if the plan was rolled back, another plan was started or is being
//     applied on the connector, or rollback offsets were returned to Flink since planning;
//   - an error that wraps [ErrDrift] if the plan is for another connector;
//   - an error that wraps [ErrNotKnown] if the journal cannot be read.
//
// It does not contact the clusters or the worker, so Apply or Start may still refuse. It
// does not check expiry; see [offsetmap.Plan.CheckExpiry].
func (m *Migration) CheckApplicable(ctx context.Context, plan *offsetmap.Plan) error {
	if err := m.checkPlan(plan); err != nil {
		return err
	}
	if r := engine.JournalRefusal(m.readJournal(ctx).History(plan.Digest)); r != nil {
		return newRefusedError(engine.Apply, r, nil)
	}
	return nil
}

// checkPlan checks that the plan is unmodified and is for this connector.
func (m *Migration) checkPlan(plan *offsetmap.Plan) error {
	if err := plan.Check(); err != nil {
		return err
	}
	if is := plan.Body.Connector.Name; is != m.connector {
		return fmt.Errorf("%w: the plan is for connector %q, this migration is for %q", ErrDrift, is, m.connector)
	}
	return nil
}
