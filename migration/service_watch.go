package migration

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"time"

	"github.com/flinkmm2/flinkmm2/connectrest"
	"github.com/flinkmm2/flinkmm2/internal/ctxtime"
	"github.com/flinkmm2/flinkmm2/internal/history"
	"github.com/flinkmm2/flinkmm2/internal/outcome"
	"github.com/flinkmm2/flinkmm2/internal/proof"
	"github.com/flinkmm2/flinkmm2/internal/service"
	"github.com/flinkmm2/flinkmm2/internal/statetopic"
	"github.com/flinkmm2/flinkmm2/offsetmap"
)

// This file gives the comparisons of a connector in service the form of a migration's proofs.

// governedByService returns the connector's present state if it has outlived the plan, which may be nil. Otherwise it returns nil.
func (m *Migration) governedByService(ctx context.Context, plan *offsetmap.Plan) (*service.Status, error) {
	if m.service == nil {
		return nil, nil //nolint:nilnil // see above
	}
	past := m.readJournal(ctx)
	now, err := m.readService(ctx, plan, past)
	switch {
	case m.serviceGoverns(plan, past, now):
		return now, err
	case plan != nil: // its own comparison reports a server that cannot be read
		return nil, nil //nolint:nilnil // see above
	default:
		return nil, cmp.Or(err, outcome.ErrNotInService)
	}
}

// isIdleOnPurpose reports whether the connector is stopped or deleted, as its files say.
func isIdleOnPurpose(now *service.Status) bool {
	wasResumed := now.Connector.Connector.State == connectrest.StateRunning
	return !wasResumed && (now.Record.Phase == statetopic.Stopped || now.Record.Phase == statetopic.Absent)
}

// verifyInService compares the records that are new since the last comparison. It returns no proof
// for a connector that is stopped or deleted on purpose. before is the state from just before.
func (m *Migration) verifyInService(ctx context.Context, plan *offsetmap.Plan, before *service.Status, o service.VerifyOptions) (*Proof, error) {
	if isIdleOnPurpose(before) {
		return nil, nil //nolint:nilnil // see above
	}
	c, done := m.inService(ctx, plan, m.readJournal(ctx))
	defer done()
	v, err := c.Verify(ctx, o)
	if err != nil {
		return nil, err
	}
	p := m.proofInService(v)
	s := &Status{}
	for _, problem := range before.Problems {
		if problem.Kind != service.OtherWriter {
			s.addProblems([]service.Problem{problem})
		}
	}
	p.Disruptions = s.Disruptions
	if len(v.OtherWriters) > 0 {
		p.Disruptions = append(p.Disruptions, Disruption{CauseOtherWriter, v.OtherWriters[0] + ": stop that producer, which may be the old job at another address"})
	}
	m.notifyProof(ctx, p)
	return p, p.Err()
}

// proofInService converts a comparison of package service. The proof has no plan.
func (m *Migration) proofInService(v *service.Verification) *Proof {
	p := &Proof{
		APIVersion: offsetmap.APIVersion, Kind: ProofKind, CreatedAt: offsetmap.At(m.now()), Connector: m.connector,
		Outcome: string(v.Outcome), ProofCounts: countsOf(v.Total), Lost: v.Lost, Partitions: []PartitionProof{}, Lag: []LagPoint{},
	}
	for _, one := range v.Partitions {
		part := partitionProofOf(one, v.Shared[one.Source])
		part.ForeignExpected = part.Foreign > 0 && v.Shared[one.Source]
		p.Partitions = append(p.Partitions, part)
	}
	return p
}

// watchInService is [Migration.Watch] for a connector in service.
func (m *Migration) watchInService(ctx context.Context, plan *offsetmap.Plan, before *service.Status, o WatchOptions) (*Proof, error) {
	options := service.VerifyOptions{Within: cmp.Or(max(o.Within, 0), defaultWatchTimeout)}
	if o.Progress != nil {
		options.Progress = func(p proof.Progress) {
			o.Progress(WatchProgress{Partitions: p.Partitions, Decided: p.Decided, Unread: p.Unread, WaitsFor: p.WaitsFor, ProofCounts: countsOf(p.Counts)})
		}
	}
	p, err := m.verifyInService(ctx, plan, before, options)
	return p, prefixed("watch", err)
}

// roundInService is [Migration.FollowOnce] for a connector in service. After the rollback window,
// it reads records only if it is asked to, or if only a comparison can clear a problem.
func (m *Migration) roundInService(ctx context.Context, plan *offsetmap.Plan, before *service.Status, o FollowOptions) (*Proof, error) {
	until := before.Record.RollbackUntil
	isDue := o.For > 0 || until.IsZero() || m.now().Before(until) || before.Has(service.Unexplained) || before.Has(service.OtherWriter)
	if !isDue {
		return nil, nil //nolint:nilnil // see [Migration.FollowOnce]
	}
	p, err := m.verifyInService(ctx, plan, before, service.VerifyOptions{Within: cmp.Or(o.Every, defaultEvery), Round: true, BytesPerSecond: o.BytesPerSecond})
	if p != nil {
		return p, nil
	}
	return nil, err
}

// followInService is [Migration.Follow] for a connector in service. Without o.For, it has no end.
func (m *Migration) followInService(ctx context.Context, plan *offsetmap.Plan, now *service.Status, o FollowOptions) (last *Proof, verdict error) {
	every, began := cmp.Or(o.Every, defaultEvery), time.Now()
	o.For = cmp.Or(o.For, math.MaxInt64)
	for {
		due := time.Now().Add(every)
		p, err := m.roundInService(ctx, plan, now, o)
		if err != nil {
			return last, fmt.Errorf("follow: %w", err)
		}
		if p != nil {
			last, verdict = p, p.Err()
		}
		if p != nil && o.Round != nil {
			if err := o.Round(last, verdict); err != nil {
				return last, err
			}
		}
		if isFault(verdict) || due.Sub(began) >= o.For {
			return last, prefixed("follow", verdict)
		}
		if err := ctxtime.Sleep(ctx, time.Until(due)); err != nil {
			return last, err
		}
		if now, err = m.governedByService(ctx, plan); now == nil || err != nil {
			return last, prefixed("follow", cmp.Or(err, outcome.ErrNotInService))
		}
	}
}

// noteInService saves what a proof of the plan has found in the state topic, where every directory sees it.
func (w *watcher) noteInService(ctx context.Context, p *Proof, r proof.Report) {
	m := w.m
	if m.service == nil || w.abandoned || !isCopying(w.past, w.plan) {
		return
	}
	done := service.Comparison{Origin: w.plan.Digest, Report: r, Marks: w.lastMarks(), Whole: p.ReachesEnd()}
	if p.Disruptions.Has(CauseOtherWriter) {
		_, where := p.otherWriters()
		done.OtherWriter = "another producer has written to " + cmp.Or(where, "the target, where new records keep arriving twice")
	}
	if p.Outcome == history.OutcomeTooManyRepeated || r.Count(proof.PartitionUnprovable) > 0 || w.skipped.haveRecords {
		done.Doubt = p.Outcome
	}
	ctx, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	c, closeStore := m.inService(ctx, w.plan, w.past)
	defer closeStore()
	if err := c.Note(ctx, done); err != nil {
		m.log.DebugContext(ctx, "the proof is not noted in the state topic", "connector", m.connector, "error", err)
	}
}

// lastMarks returns how far the watch has compared each partition.
func (w *watcher) lastMarks() (marks []proof.PartitionMark) {
	for _, mark := range w.reached {
		marks = append(marks, mark)
	}
	return marks
}
