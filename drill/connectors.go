package drill

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/checks/checkid"
	"github.com/flinkmm2/flinkmm2/internal/text/english"
	"github.com/flinkmm2/flinkmm2/migration"
	"github.com/flinkmm2/flinkmm2/migration/journal"
	"github.com/flinkmm2/flinkmm2/offsetmap"
	"github.com/flinkmm2/flinkmm2/predecessor"
	"github.com/flinkmm2/flinkmm2/preflight"
	"github.com/flinkmm2/flinkmm2/translate"
)

// stopped also returns true for a connector that does not exist.
func (s *side) stopped(ctx context.Context) (bool, error) {
	// A missing status is not enough: a connector that is just starting has no status either.
	if _, err := s.Connect.Config(ctx, s.Connector); errors.Is(err, connectrest.ErrNotFound) {
		return true, nil
	}
	status, err := s.Connect.Status(ctx, s.Connector)
	return status.Connector.State == connectrest.StateStopped && len(status.Tasks) == 0, err
}

func (r *run) expectStopped(ctx context.Context, s *side) error {
	if stopped, err := s.stopped(ctx); stopped || err != nil {
		return err
	}
	return r.judge(block(checkConnector, offsetmap.Never, s.Connector, "the connector must be STOPPED and have no tasks"))
}

// expectRunning accepts tasks that are still starting, because the proof shows whether they
// copy.
func (r *run) expectRunning(ctx context.Context) error {
	status, err := r.from.Connect.Status(ctx, r.from.Connector)
	if err != nil {
		return err
	}
	failed := 0
	for _, task := range status.Tasks {
		if task.State == connectrest.StateFailed {
			failed++
		}
	}
	if status.Connector.State != connectrest.StateRunning || failed > 0 {
		return r.judge(block(checkConnector, offsetmap.Never, r.from.Connector, "the connector must be copying, but is %s with %d of %s FAILED",
			status.Connector.State, failed, english.Count(len(status.Tasks), "task")))
	}
	return r.expectStopped(ctx, r.to)
}

// migration returns a migration that starts a side's connector at given offsets. The gate
// Copied replaces the check of the earlier records, which this connector never copied.
func (r *run) migration(from, to *side, connect migration.Connect, at map[offsetmap.TopicPartition]offsetmap.NextOffset, more ...migration.Option) (*migration.Migration, error) {
	return migration.New(migration.Config{
		Source:  migration.Cluster{Admin: from.admin, Options: from.Client},
		Target:  migration.Cluster{Admin: to.admin, Options: to.Client},
		Connect: connect, Connector: from.Connector, ConnectorConfig: from.Config, Topics: r.cfg.Topics,
		Journal: journal.NewFile(r.path("journal-from-" + from.name + ".jsonl")),
	}, slices.Concat(from.Options, more, []migration.Option{
		migration.WithDeliveryReader(nil), migration.WithPredecessor(predecessor.Given("the ends of the "+from.name+" at the switch", at)),
	})...)
}

// request omits the attestations about Flink, and adds what the drill has observed itself.
func (r *run) request(s *side) migration.PlanRequest {
	a := s.Attestations
	a.FlinkStopped, a.SinkGuarantee, a.Checkpointing, a.Confirm.FlinkVersions, a.Confirm.SinkEvidence = nil, nil, nil, nil, nil
	a.PredecessorStopped = offsetmap.Attest(true, "drill", "the opposite connector is seen STOPPED before this one starts")
	waivers := slices.DeleteFunc(slices.Concat(s.Acceptances, r.consent.Acceptances), func(a offsetmap.Acceptance) bool {
		return hasPrefix(a.Check, "drill/", "translate/") || isLoopCheck(a.Check)
	})
	if s.flow.SyncsTopic != "" {
		waivers = append(waivers, offsetmap.Acceptance{
			Check: checkid.ConfigOffsetSyncs,
			Scope: "emit.offset-syncs.enabled", By: "drill", Reason: "groups are translated by offset syncs",
		})
	}
	return migration.PlanRequest{Attestations: a, Acceptances: waivers}
}

// runningConnector lets preflight inspect a running connector, whose offsets never become stable.
// It is never used to make a plan.
type runningConnector struct{ *connectrest.Client }

func (c runningConnector) AwaitStableOffsets(ctx context.Context, name string, _, _ time.Duration) ([]connectrest.Offset, error) {
	return c.Offsets(ctx, name)
}

// obstacles returns the preflight findings that stopping the applications will not fix.
// The operator needs them before the outage begins.
func (r *run) obstacles(ctx context.Context, from, to *side, logs ranges) error {
	at := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
	for tp, l := range logs {
		at[tp] = l.Stable
	}
	m, err := r.migration(from, to, runningConnector{from.Connect}, at, migration.WithObservationWindow(0))
	if err != nil {
		return err
	}
	report, err := m.Preflight(ctx, r.request(from))
	if err == nil {
		err = preflight.Blocked(slices.DeleteFunc(report.Findings, func(f offsetmap.Finding) bool {
			return hasPrefix(f.Check, checkid.ConnectorAbsent, checkid.ConnectorState, checkid.OffsetsSkip, checkid.OffsetsRewind, checkid.WorkerRebalancing,
				checkid.SourceOpenTransaction, checkid.TargetOpenTransaction, checkid.TargetOtherWriters) ||
				f.Check == checkid.ConnectorReverseFlow && f.Scope == to.Connector
		}))
	}
	if err != nil {
		return fmt.Errorf("connector %s does not pass preflight: %w", from.Connector, err)
	}
	return nil
}

func (r *run) ready(ctx context.Context) (string, error) {
	if err := r.expectRunning(ctx); err != nil {
		return "", err
	}
	source, errSource := r.measure(ctx, r.from)
	target, errTarget := r.measure(ctx, r.to)
	if err := errors.Join(errSource, errTarget); err != nil {
		return "", err
	}
	err := errors.Join(r.obstacles(ctx, r.from, r.to, source), r.obstacles(ctx, r.to, r.from, target))
	if err == nil {
		err = r.expectNoLoop(ctx, r.from, r.to)
	}
	if err == nil {
		r.leg.From, err = r.proofStart(ctx, source, target)
	}
	return fmt.Sprintf("%s is running and %s is not; both pass preflight, and neither creates a loop", r.from.Connector, r.to.Connector), err
}

func (r *run) copyStopped(ctx context.Context) (string, error) {
	if err := r.from.Connect.Stop(ctx, r.from.Connector); err != nil {
		return "", err
	}
	bounded, cancel := context.WithTimeout(ctx, r.cfg.Within)
	defer cancel()
	if _, err := r.from.Connect.AwaitStopped(bounded, r.from.Connector); err != nil {
		return "", err
	}
	target, err := r.idleRanges(ctx, r.to)
	if err != nil {
		return "", err
	}
	// Records before these end offsets are never copied back, so all of them must have been compared.
	if slices.ContainsFunc(r.leg.Ends, func(e translate.Landmark) bool { return e.Target != target[e.TopicPartition].End }) {
		if _, err := r.prove(ctx); err != nil {
			return "", err
		}
	}
	late, _, err := r.lateWrites(ctx)
	if err != nil {
		return "", err
	}
	if len(late) > 0 {
		return "", r.judge(block(checkConnector, offsetmap.Never, r.from.Connector,
			"the connector must be resumed, because a producer wrote while it was being stopped: %s", late[0].Detail))
	}
	for i, e := range r.leg.Ends {
		r.leg.Ends[i].Target = target[e.TopicPartition].End
	}
	return fmt.Sprintf("%s is STOPPED; records written to the %s from now on will be copied back", r.from.Connector, r.to.name), nil
}

func (r *run) copyReversed(ctx context.Context) (string, error) {
	if err := r.expectStopped(ctx, r.from); err != nil {
		return "", err
	}
	at := map[offsetmap.TopicPartition]offsetmap.NextOffset{}
	for _, e := range r.leg.Ends {
		at[e.TopicPartition] = e.Target
	}
	m, err := r.migration(r.to, r.from, r.to.Connect, at)
	if err != nil {
		return "", err
	}
	stopped, err := r.to.stopped(ctx)
	if err != nil {
		return "", err
	}
	// Skip these checks if an earlier call started the connector and ended before recording that.
	if stopped || r.leg.AppliedBy == "" {
		if err := r.settleLateWrites(ctx); err != nil {
			return "", err
		}
		if err := r.expectNoLoop(ctx, r.to); err != nil {
			return "", err
		}
		if !r.approved() {
			return "", r.planReverse(ctx, m)
		}
	}
	return r.start(ctx, m)
}

func (r *run) start(ctx context.Context, m *migration.Migration) (string, error) {
	plan, err := migration.ReadPlan(r.pendingFile())
	if err != nil {
		return "", err
	}
	if plan.Digest != r.leg.Pending {
		return "", fmt.Errorf("%s: %w", r.pendingFile(), offsetmap.ErrEdited)
	}
	if r.leg.AppliedBy == "" {
		if _, err := m.Apply(ctx, plan); err != nil {
			return "", err
		}
		r.leg.AppliedBy = r.consent.By
		// Apply may have waited for a long time.
		if err := errors.Join(r.save(), r.expectStopped(ctx, r.from), r.settleLateWrites(ctx), r.expectNoLoop(ctx, r.to)); err != nil {
			return "", err
		}
	}
	if _, err := m.Start(ctx, plan, migration.Approval{Digest: plan.Digest, By: r.leg.AppliedBy}); err != nil {
		return "", err
	}
	r.keepWaived(plan.Body.Findings)
	r.leg.Pending = ""
	return fmt.Sprintf("%s started at the end offsets that the %s had when the applications switched; plan %s", r.to.Connector, r.to.name, plan.Digest), nil
}

func (r *run) planReverse(ctx context.Context, m *migration.Migration) error {
	if _, err := m.Create(ctx); err != nil {
		return err
	}
	request := r.request(r.to)
	plan, err := m.MakePlan(ctx, request)
	// A connector that has run before must skip the records that the opposite connector has written
	// since. Only the findings give the exact scopes.
	if b, ok := errors.AsType[*offsetmap.BlockedError](err); ok {
		given := len(request.Acceptances)
		for _, f := range b.Findings {
			if f.Check == checkid.OffsetsSkip {
				request.Acceptances = append(request.Acceptances,
					offsetmap.Acceptance{Check: f.Check, Scope: f.Scope, By: "drill", Reason: "records from before the switch must not be copied back"})
			}
		}
		if len(request.Acceptances) > given {
			plan, err = m.MakePlan(ctx, request)
		}
	}
	if err != nil {
		return err
	}
	r.leg.AppliedBy = ""
	return r.requestApproval(&ApprovalError{Digest: plan.Digest, Offsets: plan}, plan)
}
